//! Reads who may start what.

use bpmn::Starters;
use engine::{DefinitionRef, Operator, may_start};
use proto::v1;

use super::definitions::{self, Kind};
use super::{Answered, Reading, unreadable};
use crate::request::{DefinitionName, Found};

impl Reading<'_> {
    pub(super) fn startable(
        &self,
        person: &Operator,
        after: Option<&(String, u32)>,
        count_max: usize,
    ) -> Answered<Found> {
        let directory = self.reader.directory().map_err(unreadable)?;
        let page = definitions::newest(
            self.reader,
            Kind::Process,
            after.map(|it| it.0.clone()),
            count_max,
        )?;
        let (last, mut found) = (page.get(count_max - 1).cloned(), Vec::new());
        for it in page {
            let model =
                self.model(&DefinitionRef { key: it.key.as_str().into(), version: it.version })?;
            let starters = &model.definition().starters;
            if model.definition().start_by_key().is_some()
                && may_start(starters, &directory, Some(&person.user), &person.groups)
            {
                found.push(v1::Startable {
                    definition: Some(it),
                    unrestricted: *starters == Starters::default(),
                });
            }
        }
        Ok(Found::Startable(found, last))
    }

    pub(super) fn starters(&self, which: &DefinitionName, expand: bool) -> Answered<Found> {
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
        Ok(Found::Starters(v1::GetStartersReply { users, groups, unrestricted, position: None }))
    }
}
