//! Says whether a drawer or a card fits a filter.

use std::collections::BTreeSet;

use actors::request::Failure;
use engine::{DefinitionRef, Operator};
use expr::Value;
use raft_store::{Card, CardKind, Drawer, Thing};

use super::Searching;
use crate::convert;
use crate::queries::narrow::folded;
use crate::queries::summary::holders;
use crate::queries::unreadable;
use crate::queries::{Answered, Reading, definitions};
use crate::request::{Search, Shown};

/// Most versions that are searched for the names in a filter.
const VERSIONS_MAX: usize = 100;
/// Most names that a refusal lists.
const NAMES_MAX: usize = 30;

fn is(wanted: &Option<String>, found: Option<&str>) -> bool {
    wanted.is_none() || wanted.as_deref() == found
}

impl Reading<'_> {
    /// Refuses nodes and variables that no version of the definition has.
    pub(super) fn check_names(&self, search: &Search) -> Answered<()> {
        let mut ids: Vec<_> = search.ids.iter().chain(&search.filter.node).collect();
        let mut fields: Vec<_> = search.comparisons.iter().map(|it| &it.name).collect();
        let Some(key) = search.filter.definition_key.as_deref() else {
            return Ok(());
        };
        let newest = definitions::resolve(self.reader, key, None)?;
        if let Some(version) = search.filter.version {
            definitions::row(self.reader, &DefinitionRef { version, ..newest.clone() })?;
        }
        let mut models = Vec::new();
        for version in (1..=newest.version).rev().take(VERSIONS_MAX) {
            let model = self.model(&DefinitionRef { version, ..newest.clone() })?;
            ids.retain(|id| !model.definition().has(id));
            fields.retain(|name| !model.definition().policies.searchable.contains(name));
            if ids.is_empty() && fields.is_empty() {
                return Ok(());
            }
            models.push(model);
        }
        let versions = models.iter().map(|it| it.definition());
        let (what, name, known): (_, _, BTreeSet<_>) = match ids.first() {
            Some(id) => {
                ("node", id, versions.flat_map(|it| &it.elements).map(|it| &it.id).collect())
            }
            None => (
                "searchable variable",
                &fields[0],
                versions.flat_map(|it| &it.policies.searchable).collect(),
            ),
        };
        let known: Vec<_> = known.into_iter().take(NAMES_MAX).cloned().collect();
        let known = if known.is_empty() {
            "none: name them in searchable of quorate:policies".to_owned()
        } else {
            known.join(", ")
        };
        Err(Failure::Invalid { message: format!("{key} has no {what} `{name}`; it has {known}") })
    }
}

impl Searching<'_> {
    /// True if the filter asks for something that drawers say.
    pub(super) fn names_drawers(&self) -> bool {
        let it = &self.search.filter;
        [&it.definition_key, &it.state, &it.node, &it.code, &it.cause, &it.job_type, &it.receiver]
            .iter()
            .any(|it| it.is_some())
            || it.due_before_ms.is_some()
            || self.search.definitions.is_some()
    }

    pub(super) fn fits(&self, drawer: &Drawer) -> Answered<bool> {
        let (filter, version) = (&self.search.filter, drawer.definition.version);
        let runs = matches!(&*drawer.state, "running" | "suspended");
        let has_state = filter.state.as_deref().is_none_or(|state| match state {
            "running" => runs,
            "finished" => !runs,
            "incident" => !drawer.detail.is_empty(),
            "unserved" => self.reading.job_state(&drawer.state, &drawer.detail) == state,
            // Only the card of an assigned task says whether its holder can be reached.
            "unassigned" => drawer.state == state || !self.directory.people.is_empty(),
            _ => state == drawer.state,
        });
        let fits = has_state
            && self
                .search
                .definitions
                .as_ref()
                .is_none_or(|all| all.iter().any(|it| **it == *drawer.definition.key))
            && is(&filter.definition_key, Some(&drawer.definition.key))
            && filter.version.is_none_or(|it| it == version)
            && self.search.not_version != Some(version)
            && [&filter.code, &filter.job_type, &filter.receiver]
                .iter()
                .all(|it| is(it, Some(&drawer.detail)))
            && filter
                .cause
                .as_ref()
                .is_none_or(|it| u32::from_str_radix(it, 16) == Ok(drawer.cause))
            && (filter.due_before_ms.is_none() || drawer.on_scale[raft_store::Scale::Due as usize]);
        Ok(fits
            && match (&filter.node, drawer.element) {
                (None, _) => true,
                (Some(node), Some(element)) => {
                    self.reading.model(&drawer.definition)?.definition().element(element).id
                        == *node
                }
                // The card of a dispatch names its node.
                (Some(_), None) => drawer.kind == CardKind::Dispatch,
            })
    }

    /// Nothing is found by what is hidden: a task by its own form, and for most callers by any form.
    fn shown(&self, card: &Card) -> Answered<Shown> {
        let model = || self.reading.model(&card.head().1.definition);
        Ok(match &card.thing {
            _ if self.search.respects_forms => {
                match self.reading.reader.instance(card.key).map_err(unreadable)? {
                    Some(instance) => self.reading.open_to_all(&instance, Shown::by)?,
                    None => Shown::default(),
                }
            }
            Thing::Task(row) => Shown::by(engine::fields_of(&*model()?, row.element)),
            _ => Shown::ALL,
        })
    }

    fn asks_for_hidden(&self, card: &Card) -> Answered<bool> {
        if self.search.comparisons.is_empty() {
            return Ok(false);
        }
        let shown = self.shown(card)?;
        Ok(self.search.comparisons.iter().any(|it| !shown.has_whole(&it.name)))
    }

    /// True unless the filter has a text that the card does not show.
    fn has_text(&self, card: &Card) -> Answered<bool> {
        let Some(wanted) = &self.search.filter.text else { return Ok(true) };
        let (about, wanted) = (card.head().1, folded(wanted));
        let (has, description) =
            (|text: &str| folded(text).contains(&wanted), about.description.iter());
        let title = description.clone().flat_map(|it| &it.title);
        // Pages show the key of an instance that has no business key.
        let is_key = about.business_key.is_none() && wanted.parse() == Ok(card.key.instance());
        if is_key || title.chain(&about.business_key).any(|it| has(it)) {
            return Ok(true);
        }
        let fields = description.flat_map(|it| &it.fields);
        let fitting: Vec<_> =
            fields.filter(|(_, value)| matches!(value, Value::String(text) if has(text))).collect();
        if fitting.is_empty() {
            return Ok(false);
        }
        let shown = self.shown(card)?;
        Ok(fitting.iter().any(|(name, _)| shown.has_whole(name)))
    }

    /// Checks the conditions that no card answers.
    fn has_fitting_instance(&self, card: &Card) -> Answered<bool> {
        if let Some(holder) = &self.search.held_by {
            let instance = self.reading.reader.instance(card.key).map_err(unreadable)?;
            if !instance.is_some_and(|it| holders(&it).any(|it| it == holder)) {
                return Ok(false);
            }
        }
        let (Some(own), Some(user)) = (&self.search.own, &self.search.filter.initiator) else {
            return Ok(true);
        };
        let (of_card, rest) = own.clone().split();
        let person = Operator { user: user.clone(), groups: Vec::new() };
        Ok(of_card.has_card(card) && self.reading.passes(card.key, &rest, &person)?)
    }

    pub(super) fn accepts(&self, card: &Card) -> Answered<bool> {
        let (filter, about, at) = (&self.search.filter, card.head().1, convert::millis(card.at));
        let is_wanted = match &card.thing {
            Thing::Instance(_, it) => !self.search.only_roots || it.parent.is_none(),
            Thing::Task(row) => {
                let is_held = |holder: &String| self.directory.is_reachable(holder);
                let wants_unheld = filter.state.as_deref() == Some("unassigned");
                is(&filter.holder, row.data.assignee.as_deref())
                    && !(wants_unheld && row.data.assignee.as_ref().is_some_and(is_held))
                    && filter.offered_to.as_ref().is_none_or(|it| {
                        row.data.assignee.is_none() && row.data.candidate_groups.contains(it)
                    })
                    && filter
                        .due_before_ms
                        .is_none_or(|it| row.data.due.is_some_and(|due| convert::millis(due) < it))
            }
            Thing::Job(.., job) => {
                is(&filter.holder, job.lease.as_ref().map(|it| it.worker.as_str()))
                    && self.search.ticket.is_none_or(|ticket| {
                        job.lease.as_ref().is_some_and(|it| it.ticket == ticket)
                    })
            }
            Thing::Dispatch(_, it) => is(&filter.node, it.node.as_deref()),
            Thing::Incident(..) => true,
        };
        let field = |name: &str| about.description.as_ref()?.fields.get(name);
        let is_wanted = is_wanted
            && filter.key.is_none_or(|it| it == convert::key(card.key))
            && filter.since_ms.is_none_or(|it| at >= it)
            && filter.before_ms.is_none_or(|it| at < it)
            && is(&filter.initiator, about.initiator.as_deref())
            && is(&filter.business_key, about.business_key.as_deref())
            && filter.business_key_prefix.as_ref().is_none_or(|it| {
                about.business_key.as_ref().is_some_and(|key| key.starts_with(it))
            })
            && self
                .search
                .comparisons
                .iter()
                .all(|it| field(&it.name).is_some_and(|value| it.holds(value)))
            && self.has_text(card)?
            && !self.asks_for_hidden(card)?
            && self.has_fitting_instance(card)?;
        if !is_wanted || !self.names_drawers() {
            return Ok(is_wanted);
        }
        card.drawers().iter().try_fold(false, |fits, drawer| Ok(fits || self.fits(drawer)?))
    }
}
