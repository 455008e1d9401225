//! One call of a method by somebody who has signed in: its right, and the person in whose name it is made.

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, LazyLock, Mutex, OnceLock};

use access::Right;
use actors::SpanCause;
use engine::{ADMIN_GROUP, ADMIN_OF, Key, is_admin_group, is_same_name};
use futures::FutureExt;
use futures::future::{BoxFuture, ready};

use proto::reflect::{DynamicMessage, MethodDescriptor};
use proto::{NamedPerson, http};

use super::keeper::LEASE;
use super::{Groupless, Pass, audit, censor, groups, lacks, too_often, unauthenticated};
use crate::error::{Answered, ApiError};
use crate::{Api, check};
use reads::request::Sight;

/// What the `.proto` file says about the right of a method.
pub(crate) struct Rule {
    pub(super) method: MethodDescriptor,
    /// One of these is enough.
    pub(super) rights: Vec<Right>,
    /// True if everybody may call it for their own work.
    pub(super) is_for_self: bool,
    pub(super) changes: bool,
}

impl Rule {
    pub(crate) fn of(path: &str) -> &'static Self {
        static ALL: LazyLock<HashMap<String, Rule>> = LazyLock::new(|| {
            let rule = |method| {
                let needs = http::needs(&method);
                let rights: Vec<_> = needs
                    .iter()
                    .filter(|it| *it != "self")
                    .map(|it| Right::named(it).expect("the option names rights"))
                    .collect();
                (
                    http::path_of(&method),
                    Rule {
                        is_for_self: rights.len() < needs.len(),
                        rights,
                        changes: !http::only_reads(&method),
                        method,
                    },
                )
            };
            http::methods().map(rule).collect()
        });
        &ALL[path]
    }
}

pub(crate) struct Call {
    pub(crate) pass: Pass,
    pub(super) rule: &'static Rule,
    /// The person whom the caller has named. It is empty for a start without an initiator.
    pub(super) acts_for: Option<String>,
    /// True if the request has a field for the person who acts.
    pub(super) has_person: bool,
    /// True if that person acts as an administrator.
    is_by_admin: bool,
    /// True if it only asks what would happen. Like a read, that is no act for the audit.
    is_dry_run: bool,
    /// Why the call is refused.
    refusal: Option<ApiError>,
    /// What the audit says beside the request, as JSON.
    pub(crate) effect: OnceLock<String>,
    /// The instances that it has reached.
    pub(super) sights: Mutex<BTreeMap<Key, Option<Arc<Sight>>>>,
}

/// Carries a request out, and encodes its reply.
type Work = Box<dyn FnOnce(Api) -> BoxFuture<'static, Answered<Vec<u8>>> + Send>;

/// A request of any method, with the function that answers it.
pub(crate) trait Asked: Send {
    /// The person in whose name it is made, if it has a field for one.
    fn person(&mut self) -> Option<NamedPerson<'_>>;
    fn groupless(&self) -> Option<Groupless>;
    fn is_dry_run(&self) -> bool;
    /// True if it may wait for something to happen.
    fn waits(&self) -> bool;
    fn encode(&self) -> Vec<u8>;
    /// Carries it out, and encodes the reply.
    fn answer(self: Box<Self>, api: Api) -> BoxFuture<'static, Answered<Vec<u8>>>;
}

/// Answers a request as far as its credentials allow.
pub(crate) async fn guarded(
    api: Api,
    pass: Option<Pass>,
    rule: &'static Rule,
    mut request: Box<dyn Asked>,
) -> Answered<Vec<u8>> {
    let call =
        if api.is_guarded { Some(Call::begin(pass, rule, request.person()).await?) } else { None };
    if !rule.changes {
        Box::pin(groups::add(&api, call.as_ref(), &mut *request)).await?;
    }
    match call.map(|call| Call { is_dry_run: request.is_dry_run(), ..call }) {
        Some(call) if !call.is_plain() || request.waits() => {
            let asked = request.encode();
            watched(api, call, asked, Box::new(move |api| request.answer(api))).await
        }
        call => request.answer(Api { call: call.map(Arc::new), ..api }).await,
    }
}

pub(super) fn broken(error: impl ToString) -> ApiError {
    ApiError::internal(error.to_string())
}

/// A call that is refused, audited or censored, or that may outlive its credentials.
fn watched(
    api: Api,
    mut call: Call,
    asked: Vec<u8>,
    work: Work,
) -> BoxFuture<'static, Answered<Vec<u8>>> {
    Box::pin(async move {
        let asked = DynamicMessage::decode(call.rule.method.input(), &*asked).map_err(broken)?;
        if !call.sees_all(None) {
            call.ask_the_file(&asked).await?;
        }
        let is_audited = call.is_audited();
        let refusal = call.refusal.take().or_else(|| (!call.has_right()).then(|| call.lacks(None)));
        let call = Arc::new(call);
        let api = Api { call: Some(call.clone()), ..api };
        let answered = match refusal {
            // The result is recorded even if the caller goes away.
            _ if is_audited => {
                let work = refusal.map_or_else(|| Ok(work(api)), Err);
                let work =
                    SpanCause::within(SpanCause::current(), audited(call.clone(), asked, work));
                tokio::spawn(work).await.map_err(broken)?
            }
            Some(refusal) => return Err(refusal),
            None if !asked.has_field_by_name("wait_ms") => work(api).await,
            None => tokio::select! {
                answered = work(api.clone()) => answered,
                error = api.revoked() => return Err(error),
            },
        };
        if censor::is_needed(&call) { censor::answer(&call, answered).await } else { answered }
    })
}

async fn audited(
    call: Arc<Call>,
    asked: DynamicMessage,
    work: Answered<BoxFuture<'static, Answered<Vec<u8>>>>,
) -> Answered<Vec<u8>> {
    let (keeper, mut entry, caller) =
        (call.pass.keeper(), audit::entry(&call, &asked), &call.pass.caller);
    // Otherwise anybody could fill the disk.
    if work.is_err()
        || !(call.is_by_admin
            || call
                .rule
                .rights
                .iter()
                .chain([&Right::ActFor])
                .any(|it| caller.rights.has_somewhere(*it)))
    {
        keeper
            .refusals
            .take(&caller.user)
            .map_err(|wait| too_often("requests for the audit", wait))?;
    }
    let answered = match work {
        Ok(work) => {
            audit::write(&keeper.api, keeper.clock.now(), &entry, "ASKED").await?;
            work.await
        }
        Err(refusal) => Err(refusal),
    };
    let result = audit::result(&answered);
    entry.effect_json = call.effect.get().filter(|_| answered.is_ok()).cloned();
    if audit::write(&keeper.api, keeper.clock.now(), &entry, result).await.is_err() {
        tracing::warn!(
            event = "audit_without_result",
            act = entry.act,
            user = entry.user,
            operation = entry.operation,
            result
        );
    }
    answered
}

impl Api {
    /// The API for a stream, if its credentials have the right. Answers of streams are not censored, so
    /// `is_allowed` is [`Call::is_plain`] unless the stream itself leaves out what forms hide.
    pub(crate) async fn for_stream(
        self,
        pass: Option<Pass>,
        rule: &'static Rule,
        is_allowed: fn(&Call) -> bool,
    ) -> Answered<Self> {
        if !self.is_guarded {
            return Ok(self);
        }
        let call = Call::begin(pass, rule, None).await?;
        if is_allowed(&call) {
            Ok(Self { call: Some(call.into()), ..self })
        } else {
            Err(call.lacks(None))
        }
    }

    /// The same for a stream that stands in the audit and whose request is empty. `check` may refuse it too.
    pub(crate) async fn for_audited_stream(
        self,
        pass: Option<Pass>,
        rule: &'static Rule,
        check: fn(&Api) -> Answered<()>,
    ) -> Answered<Self> {
        if !self.is_guarded {
            return Ok(self);
        }
        let work: Work = Box::new(move |api| ready(check(&api).map(|()| Vec::new())).boxed());
        let call = Call::begin(pass.clone(), rule, None).await?;
        watched(self.clone(), call, Vec::new(), work).await?;
        Ok(Self { call: Some(Call::begin(pass, rule, None).await?.into()), ..self })
    }

    /// Ends when the credentials or the rights of its call do.
    pub(crate) async fn revoked(self) -> ApiError {
        let Some(call) = self.call else { return std::future::pending().await };
        loop {
            tokio::time::sleep(LEASE).await;
            // A call may have rights that only a draft lends it.
            match Call::begin(Some(call.pass.clone()), call.rule, None).await {
                Ok(now) if now.pass.caller == call.pass.caller => {}
                Ok(_) => {
                    return actors::request::Failure::Unavailable {
                        message: "the caller's rights have changed; ask again".into(),
                    }
                    .into();
                }
                Err(error) => return error,
            }
        }
    }
}

impl Call {
    async fn begin(
        pass: Option<Pass>,
        rule: &'static Rule,
        person: Option<NamedPerson<'_>>,
    ) -> Answered<Self> {
        let pass = pass
            .ok_or_else(|| unauthenticated("the request has no credentials"))?
            .renewed()
            .await?;
        let mut call = Self {
            pass,
            rule,
            acts_for: None,
            has_person: person.is_some(),
            is_by_admin: false,
            is_dry_run: false,
            refusal: None,
            sights: Mutex::default(),
            effect: OnceLock::new(),
        };
        // A trial plays its people. Nobody acts in their name.
        let is_trial = rule.rights == [Right::Deploy] && !rule.changes && !rule.is_for_self;
        if let Some((user, groups)) = person.filter(|_| !is_trial) {
            call.spell(user).await?;
            call.refusal = call.bind(user, groups.unwrap_or(&mut Vec::new())).err();
        }
        call.lend_for_drafts().await?;
        Ok(call)
    }

    /// Writes the name in a request as the directory does. Otherwise one person could be two, and approve
    /// their own request.
    async fn spell(&self, user: &mut String) -> Answered<()> {
        let caller = &self.pass.caller;
        let may_name =
            caller.rights.has_somewhere(Right::ActFor) || is_same_name(user, &caller.user);
        if *user == caller.user || !may_name || check::id("user", user.clone()).is_err() {
            return Ok(());
        }
        match Box::pin(self.pass.keeper().active_id(user)).await {
            Ok(Some(id)) => *user = id,
            Err(error) if self.rule.changes => return Err(error),
            // A stale read needs no majority.
            Ok(None) | Err(_) => {}
        }
        Ok(())
    }

    /// Puts the caller into the request, unless the caller may name somebody else and does.
    fn bind(&mut self, user: &mut String, groups: &mut Vec<String>) -> Answered<()> {
        let caller = self.pass.caller.clone();
        let mut claimed = groups.iter().filter(|it| is_admin_group(it)).peekable();
        self.is_by_admin = claimed.peek().is_some();
        let is_own = (user.is_empty() || *user == caller.user)
            && groups.iter().all(|it| is_admin_group(it) || caller.groups.contains(it));
        // What a system starts in nobody's name has no initiator.
        let is_nobodys = user.is_empty()
            && self.rule.rights == [Right::Start]
            && self.rule.changes
            && caller.rights.has(Right::ActFor, None);
        self.acts_for = (!is_own || is_nobodys).then(|| user.clone());
        if !claimed.all(|it| caller.rights.has(Right::Administer, it.strip_prefix(ADMIN_OF))) {
            return Err(lacks(&caller.user, "administer, which alone gives the group admin"));
        }
        if self.acts_for.is_some() {
            return caller.rights.has_somewhere(Right::ActFor).then_some(()).ok_or_else(|| {
                lacks(
                    &caller.user,
                    "act-for, so a request can't name another person or other groups",
                )
            });
        }
        (*user, *groups) = (caller.user.clone(), caller.groups.clone());
        if caller.rights.has(Right::Administer, None) {
            groups.push(ADMIN_GROUP.to_owned());
        } else {
            let own = caller
                .rights
                .definitions()
                .into_iter()
                .filter(|it| caller.rights.has(Right::Administer, Some(it)));
            groups.extend(own.map(|it| format!("{ADMIN_OF}{it}")));
        }
        self.is_by_admin = groups.len() > caller.groups.len();
        Ok(())
    }

    /// Refuses to act in the name of a person who is disabled or was removed.
    pub(crate) async fn check_has_not_left(&self) -> Answered<()> {
        let Some(person) = self.acts_for.as_deref().filter(|it| !it.is_empty()) else {
            return Ok(());
        };
        if Box::pin(self.pass.keeper().active_id(person)).await?.is_some() {
            return Ok(());
        }
        let message = format!(
            "{person} is disabled or was removed from the directory, so nobody acts in their name; \
             an administrator can hand their work over"
        );
        Err(ApiError::new("NOT_AUTHORIZED", message))
    }

    /// True if the caller may call this method for anything at all.
    pub(crate) fn has_right(&self) -> bool {
        self.rule.is_for_self
            || self.rule.rights.iter().any(|it| self.pass.caller.rights.has_somewhere(*it))
    }

    /// The file of an instance may name its own administrators. They have the right for this call.
    async fn ask_the_file(&mut self, asked: &DynamicMessage) -> Answered<()> {
        let key = censor::named_key(asked).filter(|_| {
            self.rule.rights.is_empty() || self.rule.rights.contains(&Right::Administer)
        });
        if let Some(key) = key
            && let Some(sight) = self.sight(key).await?.filter(|it| it.administers)
            && !asked.has_field_by_name("filter")
        {
            self.is_by_admin = true;
            Arc::make_mut(&mut self.pass.caller).rights.give(Right::Administer, &sight.definition);
        }
        Ok(())
    }

    fn is_audited(&self) -> bool {
        let (all, own) = (&self.rule.rights, &self.pass.caller.rights);
        let used = all
            .iter()
            .filter(|it| own.has_somewhere(**it))
            .max_by_key(|it| it.is_audited())
            .or(all.last());
        // A preference is no act, not even that of an administrator. A draft keeps who has saved it.
        self.rule.changes
            && !matches!(self.rule.method.name(), "SetPreference" | "SaveProcessDraft")
            && !self.is_dry_run
            && (used.is_some_and(|it| it.is_audited())
                || (self.is_by_admin && (all.is_empty() || self.refusal.is_some())))
    }

    pub(crate) fn is_plain(&self) -> bool {
        self.refusal.is_none() && self.has_right() && !self.is_audited() && !censor::is_needed(self)
    }
}
