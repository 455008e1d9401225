//! Reads who may start what.

use bpmn::Starters;
use engine::{DefinitionRef, Operator, may_start};
use proto::v1;
use serde::{Deserialize, Serialize};

use super::definitions::{self, Kind};
use super::query::{Query, Subject, queries};
use super::{Answered, Reading, unreadable};
use crate::request::DefinitionName;

queries!(ListStartable, GetStarters);

/// Definitions that a person may start.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct StartablePage {
    pub definitions: Vec<v1::Startable>,
    /// The last one that was looked at, if there are more.
    pub last: Option<v1::Definition>,
}

/// Those of a page of definitions that a person may start.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ListStartable {
    pub person: Operator,
    /// The key and version of the last one of the previous page.
    pub after: Option<(String, u32)>,
    pub definitions_max: u32,
}

impl Query for ListStartable {
    type Answer = StartablePage;

    fn subject(&self) -> Subject<'_> {
        Subject::Tenant
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.startable(&self.person, self.after.as_ref(), self.definitions_max as usize)
    }
}

/// Who may start a definition.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GetStarters {
    pub which: DefinitionName,
    /// Whether to name the members of groups too.
    pub expand: bool,
}

impl Query for GetStarters {
    type Answer = v1::GetStartersReply;

    fn subject(&self) -> Subject<'_> {
        match &self.which {
            DefinitionName::Key { key, .. } => Subject::definition(Some(key)),
            DefinitionName::OfInstance(_) => Subject::Tenant,
        }
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.starters(&self.which, self.expand)
    }
}

impl Reading<'_> {
    fn startable(
        &self,
        person: &Operator,
        after: Option<&(String, u32)>,
        count_max: usize,
    ) -> Answered<StartablePage> {
        let directory = self.reader.directory().map_err(unreadable)?;
        let page = definitions::newest(
            self.reader,
            Kind::Process,
            after.map(|it| it.0.clone()),
            count_max,
        )?;
        let (last, mut found) = (page.get(count_max - 1).cloned(), Vec::new());
        for it in page.into_iter().filter(|it| !it.switched_off) {
            let model =
                self.model(&DefinitionRef { key: it.key.as_str().into(), version: it.version })?;
            let starters = &model.definition().starters;
            if model.definition().start_by_key().is_some()
                && may_start(starters, &directory, Some(&person.user), &person.groups)
            {
                let listing = &model.definition().policies.listing;
                found.push(v1::Startable {
                    definition: Some(it),
                    unrestricted: *starters == Starters::default(),
                    group: listing.group.clone(),
                    icon: listing.icon.map(str::to_owned),
                    description: listing.description.clone(),
                });
            }
        }
        Ok(StartablePage { definitions: found, last })
    }

    fn starters(&self, which: &DefinitionName, expand: bool) -> Answered<v1::GetStartersReply> {
        let (model, directory) =
            (self.model(&self.name(which)?)?, self.reader.directory().map_err(unreadable)?);
        let starters = &model.definition().starters;
        let (Starters { mut users, groups }, unrestricted) =
            (starters.clone(), *starters == Starters::default());
        if expand && !unrestricted {
            users.extend(
                directory
                    .people
                    .keys()
                    .filter(|it| may_start(starters, &directory, Some(it), &[]))
                    .cloned(),
            );
        }
        users.sort();
        users.dedup();
        Ok(v1::GetStartersReply { users, groups, unrestricted, ..Default::default() })
    }
}
