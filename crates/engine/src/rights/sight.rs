//! Says what a person sees of an instance, and what they may send.
//!
//! Everybody who sees it at all sees the variables that no form hides. Work at a node adds what its form shows.
//! Copies and temporary steps add nothing, because a participant could send them to anybody.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::Map;

use super::{Shown, Work};
use crate::command::{Operator, TaskRef, Variables};
use crate::data::evaluate::INITIATOR;
use crate::data::form::fields_of;
use crate::event::TaskData;
use crate::instance::Instance;
use crate::key::LocalId;
use crate::model::Model;

/// What one person has to do with one instance.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Sight {
    /// The key of its definition.
    pub definition: String,
    /// Its open work items and their tasks, each with what its form shows.
    pub forms: BTreeMap<LocalId, Shown>,
    /// True if the file names a group of the person as administrators.
    pub administers: bool,
    /// True if the person started it, has or had work in it, or got a copy.
    pub takes_part: bool,
    /// What no form hides, and what the forms of the person's work show.
    pub shown: Shown,
    /// The values that the initiator has written, as JSON.
    pub own: BTreeSet<(String, String)>,
    /// The tasks and work items, also past ones, whose form alone says what their holder may write.
    pub with_form: BTreeSet<LocalId>,
    /// What the person may write in any other: in a temporary step, or when they submit again.
    pub writes: Shown,
    /// What they may send back there without a change. A table has only the columns that they see.
    pub unchanged: Variables,
    /// Who has started it.
    pub initiator: Option<String>,
    /// The variable in which its file keeps that name.
    pub initiator_variable: Option<String>,
}

/// A variable that a person who has signed in may not send.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Denied {
    /// It would name somebody else as the initiator.
    OtherInitiator(String),
    /// No form of their work lets them write it.
    Locked(String),
}

impl Sight {
    /// What an instance is, for nobody in particular.
    #[must_use]
    pub fn of(model: &Model, instance: &Instance) -> Self {
        let mut sight =
            Self { definition: instance.definition().key.to_string(), ..Self::default() };
        for (id, activity) in instance.activities().iter() {
            let Some(task) = instance.task(*id) else { continue };
            let shown = Shown::by(fields_of(model, activity.element));
            sight.forms.extend(task.items.keys().chain([id]).map(|id| (*id, shown.clone())));
        }
        sight
    }

    /// What a person may read, if the state alone tells: they have started it, have decided in it or
    /// have open work there, and no form hides anything. It allows no writes.
    #[must_use]
    pub fn of_reader(instance: &Instance, open_to_all: Shown, person: &Operator) -> Option<Self> {
        let takes_part = instance.initiator() == Some(&person.user)
            || instance.decisions().iter().any(|it| it.operator == person.user)
            || offered(instance, person).next().is_some();
        (takes_part && open_to_all == Shown::ALL).then(|| Self {
            definition: instance.definition().key.to_string(),
            takes_part,
            shown: open_to_all,
            ..Self::default()
        })
    }

    /// What it is for one person. `open_to_all` has what every form shows, and what every form lets
    /// its holder write, in all versions of the instance and of its callers.
    #[must_use]
    pub fn of_person(
        model: &Model,
        instance: &Instance,
        work: &Work,
        open_to_all: [Shown; 2],
        person: &Operator,
    ) -> Self {
        let (mut sight, [shown, writes]) = (Self::of(model, instance), open_to_all);
        sight.initiator_variable.clone_from(&model.definition().initiator_variable);
        sight.initiator = instance.initiator().map(str::to_owned);
        let own: Vec<_> = work
            .held
            .iter()
            .filter(|it| it.0 == person.user)
            .map(|it| &it.1)
            .chain(offered(instance, person))
            .collect();
        sight.administers =
            model.definition().policies.admins.iter().any(|it| person.groups.contains(it));
        sight.takes_part = !own.is_empty()
            || work.people(instance).any(|it| it == person.user)
            || work.offers.iter().any(|it| names(it, person));
        // Open work has the form of the present version.
        let forms = own
            .iter()
            .filter_map(|id| work.forms.get(id).map(|old| sight.forms.get(id).unwrap_or(&old[0])));
        sight.shown = forms.fold(shown, |all, it| all.or(it));
        if instance.initiator() == Some(&person.user) {
            sight.own.clone_from(&work.submitted);
            let (mut still_own, _) = seen_and_hidden(instance, Instance::ROOT_BRANCH, &sight);
            still_own.retain(|name, _| !sight.shown.has(name));
            sight.unchanged = still_own;
        }
        sight.writes = writes;
        work.allow_writes(instance, model, &own, &mut sight);
        sight
    }

    /// Checks what the person sends with a task. A participant can give anybody a temporary step, or
    /// return to the initiator, and that must not unlock a field. It takes out the tables that come back
    /// as they were shown, because they lack their hidden cells.
    ///
    /// # Errors
    /// The first variable that they may not send.
    pub fn check_writes(&self, task: &TaskRef, variables: &mut Variables) -> Result<(), Denied> {
        for name in self.initiator_variable.as_deref().into_iter().chain([INITIATOR]) {
            if variables.get(name) != self.unchanged.get(name) {
                check_names(variables, name, self.initiator.as_deref())?;
            }
        }
        if matches!(task, TaskRef::Task(id) if self.with_form.contains(id)) {
            return Ok(());
        }
        variables.retain(|name, value| {
            self.shown.has_whole(name)
                || self.writes.has_whole(name)
                || self.unchanged.get(name) != Some(&*value)
        });
        let mut locked = variables.iter().filter(|(name, _)| !self.writes.has_whole(name));
        match locked.find(|(name, value)| self.unchanged.get(*name) != Some(value)) {
            Some((name, _)) => Err(Denied::Locked(name.to_string())),
            None => Ok(()),
        }
    }

    /// The first of these tried values that would be a guess at something hidden.
    #[must_use]
    pub fn first_guess<'v>(&self, tried: &'v Variables) -> Option<&'v str> {
        // What the initiator has written is no secret to them, until somebody else changes it.
        let is_own = |name: &str| {
            self.own.iter().any(|it| it.0 == name) && self.unchanged.contains_key(name)
        };
        let is_hidden = |name: &str, value| match self.shown.part_of(name, value) {
            Some(part) => {
                let held = self.unchanged.get(name);
                part != *value && !held.is_some_and(|it| it == value || self.writes.has_whole(name))
            }
            None => !is_own(name),
        };
        tried.iter().find(|&(name, value)| is_hidden(name, value)).map(|(name, _)| &**name)
    }
}

/// The open work items that a person may take.
fn offered<'a>(instance: &'a Instance, person: &'a Operator) -> impl Iterator<Item = &'a LocalId> {
    let tasks = instance.activities().keys().filter_map(|id| instance.task(*id));
    let open = tasks.flat_map(|it| &it.items).filter(|(_, it)| it.is_open());
    open.filter(|(_, it)| it.data.is_open_to_all() || names(&it.data, person)).map(|it| it.0)
}

/// Checks the variables of a start that a person makes in their own name.
///
/// # Errors
/// If they name somebody else as the initiator.
pub fn check_own_start(variables: &Variables, user: &str) -> Result<(), Denied> {
    check_names(variables, INITIATOR, Some(user))
}

/// Expressions read a variable with that name in the place of the real initiator.
fn check_names(variables: &Variables, name: &str, real: Option<&str>) -> Result<(), Denied> {
    let is_true = variables.get(name).is_none_or(|it| Some(it) == real.map(Into::into).as_ref());
    is_true.then_some(()).ok_or_else(|| Denied::OtherInitiator(name.to_owned()))
}

impl Work {
    /// Adds what the holder of these work items may write where no form of a node says it.
    fn allow_writes(
        &self,
        instance: &Instance,
        model: &Model,
        own: &[&LocalId],
        sight: &mut Sight,
    ) {
        sight.with_form = self.forms.keys().copied().collect();
        // A request that is sent again must lose the same tables, although its task is closed.
        if !own.is_empty() {
            add_parts(&seen_and_hidden(instance, Instance::ROOT_BRANCH, sight).1, sight);
        }
        for id in own {
            let task = instance.item(**id).and_then(|it| instance.activity(it.0));
            if let Some(past) = self.forms.get(id) {
                let present = task.map(|it| Shown::writable(fields_of(model, it.element)));
                sight.writes = sight.writes.or(present.as_ref().unwrap_or(&past[1]));
            }
            let Some(task) = task else { continue };
            let (seen, hidden) = seen_and_hidden(instance, task.branch, sight);
            sight.unchanged.extend(seen);
            add_parts(&hidden, sight);
            if self.resubmits.contains(id) {
                sight.writes = sight
                    .writes
                    .or(&Shown::all_but(hidden.keys().map(ToString::to_string).collect()));
                let draft =
                    self.drafts.get(id).and_then(|it| serde_json::from_str::<Map<_, _>>(it).ok());
                sight.own.extend(
                    draft.into_iter().flatten().map(|(name, value)| (name, value.to_string())),
                );
            }
        }
    }
}

/// The variables of a branch that a person sees whole, and the others.
fn seen_and_hidden(instance: &Instance, branch: LocalId, sight: &Sight) -> (Variables, Variables) {
    instance.variables_seen(branch).into_iter().partition(|(name, value)| {
        sight.shown.has_whole(name)
            || sight.own.contains(&(name.to_string(), value.to_json().to_string()))
    })
}

/// Lets a person send back the columns that they see of these variables.
fn add_parts(hidden: &Variables, sight: &mut Sight) {
    for (name, value) in hidden {
        let part = sight.shown.part_of(name, value);
        sight.unchanged.extend(part.map(|part| (name.clone(), part)));
    }
}

fn names(offer: &TaskData, person: &Operator) -> bool {
    offer.assignee.is_none()
        && (offer.candidate_users.contains(&person.user)
            || offer.candidate_groups.iter().any(|it| person.groups.contains(it)))
}
