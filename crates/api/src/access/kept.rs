//! Who may read an upload or a preference, and who hears of a change.
//!
//! Whoever sees a reference in an instance gets its file. So a caller may only write a reference if they
//! have the file already.

use std::collections::BTreeSet;

use access::Right;
use actors::request::{Ask, MailAsk};
use engine::Key;

use super::{Call, Pass, unauthenticated};
use crate::Api;
use crate::error::{Answered, ApiError};
use cluster::codec;
use reads::queries::Audience;
use reads::queries::{FindForeignUploads, ListNamedUploads};
use reads::request::{REFERENCE, digests_in};

impl Call {
    /// Refuses the preferences of another person, unless the caller acts for everybody.
    pub(crate) fn check_own_preferences(&self) -> Answered<()> {
        let is_fine = self.acts_for.is_none() || self.has(Right::ActFor, None);
        is_fine.then_some(()).ok_or_else(|| self.lacks(None))
    }

    /// The digests of the uploads that the caller sees in an instance.
    pub(crate) async fn uploads_seen(&self, instance: Key) -> Answered<BTreeSet<String>> {
        let limit = self.instance(instance).await?.map(|it| Box::new((*it).clone()));
        let query = ListNamedUploads { instance, user: self.pass.caller.user.clone(), limit };
        self.pass.keeper().api.find(query).await
    }

    /// Refuses a request with the reference of a file that the caller has neither stored nor sees in its instance.
    pub(crate) async fn check_references(&self, ask: &Ask) -> Answered<()> {
        let caller = &self.pass.caller;
        let writes_no_instance = matches!(
            ask,
            Ask::Deploy { .. }
                | Ask::Directory(_)
                | Ask::Access(_)
                | Ask::Ahead { .. }
                | Ask::Mail(MailAsk::Answered { .. })
        );
        // Who sees every field of every instance may carry a file from one to another.
        if writes_no_instance
            || [Right::ActFor, Right::Administer].iter().any(|it| caller.rights.has(*it, None))
        {
            return Ok(());
        }
        // The encoding has every text as it is. So this finds a reference in each field, also in later ones.
        let written = BTreeSet::from_iter(digests_in(&codec::encode(ask)));
        if written.is_empty() {
            return Ok(());
        }
        let query = FindForeignUploads { owner: caller.user.clone(), digests: written };
        let mut foreign = self.pass.keeper().api.find(query).await?;
        if let (Ask::Command { instance, .. }, false) = (ask, foreign.is_empty()) {
            foreign = &foreign - &self.uploads_seen(instance.instance()).await?;
        }
        foreign.first().map_or(Ok(()), |digest| {
            Err(ApiError::new(
                "FILE_NOT_FOUND",
                format!(
                    "you have not stored {REFERENCE}{digest}, and don't see it in this instance; store the file first"
                ),
            ))
        })
    }
}

/// Whoever has opened a stream of changes.
pub(crate) struct Listener {
    /// None on a server where nobody signs in.
    pub(crate) pass: Option<Pass>,
    pub(crate) audiences: Vec<Audience>,
}

impl Listener {
    pub(crate) fn of(api: &Api, pass: Option<Pass>) -> Answered<Self> {
        if api.is_guarded && pass.is_none() {
            return Err(unauthenticated("the request has no credentials"));
        }
        Ok(Self { audiences: audiences(pass.as_ref()), pass })
    }

    /// Fails if the credentials have ended. True if the groups or the rights have changed.
    pub(crate) async fn renew(&mut self) -> Answered<bool> {
        let Some(old) = &self.pass else { return Ok(false) };
        let new = old.clone().renewed().await?;
        let has_changed = new.caller != old.caller;
        if has_changed {
            self.audiences = audiences(Some(&new));
        }
        self.pass = Some(new);
        Ok(has_changed)
    }
}

/// The same reasons as [`Call::sees`] has.
fn audiences(pass: Option<&Pass>) -> Vec<Audience> {
    let limited = pass.map(|it| &it.caller).filter(|it| !it.rights.has(Right::See, None));
    let Some(caller) = limited else { return vec![Audience::SeesAll] };
    let definitions = caller.rights.definitions().into_iter();
    definitions
        .filter(|it| caller.rights.has(Right::See, Some(it)))
        .map(|it| Audience::Sees(it.to_owned()))
        .chain(caller.groups.iter().cloned().map(Audience::Group))
        .chain([Audience::Person(caller.user.clone()), Audience::Everybody])
        .collect()
}
