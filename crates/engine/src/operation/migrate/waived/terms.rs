//! What has begun stays as it is: a task keeps its people and votes, a call its process, a script its result. The
//! migration does not judge whether the new version would be stricter there. It names each node whose terms differ.

use std::fmt::Debug;

use bpmn::{
    DeadlineAction, Definition, ElementIndex, ElementKind, FieldRole, FormField, OnReject,
    UserTask, Who,
};

use super::{Nodes, Told, Waiver, is_task, past, reached};
use crate::account::interrupted::throws_of;
use crate::event::DebtKind;
use crate::operation::migrate::waits::{Versions, words};
use crate::{Instance, Model, model};

impl Versions<'_> {
    /// The waivers at nodes of the new version. `state` is the instance before the migration.
    pub(super) fn with_other_terms(&self, state: &Instance) -> Vec<Waiver> {
        let (old, new) = (self.old.definition(), self.new.definition());
        let pairs =
            begun(old, state).into_iter().filter_map(|it| Some((it, self.indexes.element(it)?)));
        let told: Told = |id| {
            format!(
                "{id} has begun under other rules than the new version has for it, and does not begin anew"
            )
        };
        pairs
            .filter(|it| self.has_other_terms(it.0, it.1))
            .map(|it| waiver(new, state, it.1, told))
            .collect()
    }

    /// True if a node of the old version has other terms in the new one, or guards less.
    pub(super) fn has_other_terms(&self, was: ElementIndex, is: ElementIndex) -> bool {
        let (old, new) = (self.old.definition(), self.new.definition());
        let computes = model::results(old.element(was)).next().is_some();
        let asked_again = handlers(old, was).map(|it| self.indexes.element(it));
        let pays = (old.element(was).extras().pays, new.element(is).extras().pays);
        terms(self.old, was, computes) != terms(self.new, is, computes)
            || asked_again.ne(handlers(new, is).map(Some))
            || guarded(self.old, was).iter().any(|it| !guarded(self.new, is).contains(it))
            || unguarded(new, is).iter().any(|it| !unguarded(old, was).contains(it))
            || (self.old.on_reject(was) != OnReject::Line
                && self.new.on_reject(is) == OnReject::Line)
            || old.element(was).extras().pays_for != new.element(is).extras().pays_for
            || old.element(was).extras().pays_part != new.element(is).extras().pays_part
            || matches!(pays, (Some(true), None) | (Some(true) | None, Some(false)))
    }

    /// The waivers at nodes of the old version that have computed a value, and are gone.
    pub(super) fn without_terms(&self, state: &Instance) -> Vec<Waiver> {
        let old = self.old.definition();
        let gone = begun(old, state).into_iter().filter(|it| self.indexes.element(*it).is_none());
        let told: Told =
            |id| format!("the new version lacks {id}, so its result no longer follows a change");
        gone.filter(|it| past::computes(self.old, *it))
            .map(|it| waiver(old, state, it, told))
            .collect()
    }
}

/// No decision has the revision of the migration, so the account still asks for all that it did.
pub(super) fn waiver(
    file: &Definition,
    state: &Instance,
    node: ElementIndex,
    told: Told,
) -> Waiver {
    Waiver::of(file, (DebtKind::Decision, node, state.revision() + 1), told)
}

/// The nodes that have done their work, and the open ones that have people or a scope.
pub(super) fn begun(file: &Definition, state: &Instance) -> Nodes {
    let visits = state.visits_that_stand().into_iter().map(|it| it.1);
    let done = visits.filter(|it| it.left > 0 || it.done.is_some()).map(|it| it.element);
    let open = state.occupied().into_iter().filter(|it| holds_people(file, *it));
    done.chain(open).collect()
}

fn holds_people(file: &Definition, node: ElementIndex) -> bool {
    is_task(file, node) || matches!(file.element(node).kind, ElementKind::SubProcess { .. })
}

/// Who approves at a node or is spared by it, which values it is given, and how it computes others.
fn terms(model: &Model, node: ElementIndex, computes: bool) -> String {
    let file = model.definition();
    let (element, extras) = (file.element(node), file.element(node).extras());
    let own = match &element.kind {
        ElementKind::UserTask(task) => of_task(file, task),
        ElementKind::StartEvent(_) if element.parent.is_none() => {
            let preset = file.data_objects.iter().filter(|it| it.default.is_some());
            words(&(formulas(&file.form), Vec::from_iter(preset), &file.initiator_variable))
        }
        ElementKind::EndEvent(end) => words(&(&end.throws, end.rejected)),
        kind if computes || holds_people(file, node) || ends_waiting(model, node) => words(kind),
        // Of a payment, only the mappings below count.
        _ if extras.pays == Some(true) && !extras.inputs.is_empty() => String::new(),
        _ => return String::new(),
    };
    let forms = file.node_forms.iter().filter(|it| it.node == element.id);
    let fields = forms.flat_map(|it| it.fields.iter());
    let fields = fields.filter(|it| matches!(it.role, FieldRole::Calculated(_)));
    let fields = Vec::from_iter(fields.map(|it| (&it.field.name, &it.role)));
    own + &words(&(fields, &extras.inputs, &extras.outputs, &extras.repeat, &extras.skip))
}

/// True for a join or an event that can let the flow go on without some people. A reminder can't.
pub(super) fn ends_waiting(model: &Model, node: ElementIndex) -> bool {
    let file = model.definition();
    let goes_on = || {
        let behind = reached(file, vec![node], |_| false);
        behind.into_iter().any(|it| model.is_main(it) || reaches_out(model, it))
    };
    let is_for_events = |scope| model.start_of_event_sub_process(scope).is_some();
    match &file.element(node).kind {
        ElementKind::BoundaryEvent { host, interrupting, .. } => {
            holds_people(file, *host) && (*interrupting || goes_on())
        }
        ElementKind::StartEvent(start) => {
            file.element(node).parent.is_some_and(is_for_events)
                && (start.interrupting || goes_on())
        }
        kind => matches!(kind, ElementKind::ComplexGateway { .. }),
    }
}

/// True for a node that pays, computes a value that the file uses, or throws something.
pub(super) fn reaches_out(model: &Model, node: ElementIndex) -> bool {
    let element = model.definition().element(node);
    !throws_of(element).is_empty()
        || element.extras().pays == Some(true)
        || past::computes(model, node)
}

/// All rules of a task, except those that only say how people are told, or that are compared apart.
fn of_task(file: &Definition, task: &UserTask) -> String {
    let mut rules = task.rules().clone();
    rules.deadlines.retain(|it| it.action != DeadlineAction::Remind);
    rules.copies.clear();
    rules.guarded.clear();
    rules.unguarded.clear();
    let assigned = (&task.assignee, &task.candidate_users, &task.candidate_groups);
    let of_process = (&file.policies.words, file.policies.merge);
    words(&(assigned, rules, &task.verdict, &task.form, of_process))
}

/// What the fields of a form calculate and check.
fn formulas(form: &[FormField]) -> Vec<impl Debug> {
    let all = form.iter().chain(form.iter().flat_map(|it| &it.columns));
    let all = all.filter(|it| it.calculate.is_some() || it.check.is_some());
    all.map(|it| (&it.name, &it.calculate, &it.check)).collect()
}

/// The nodes whose people a task asks again.
fn handlers(file: &Definition, node: ElementIndex) -> impl Iterator<Item = ElementIndex> {
    let people = match &file.element(node).kind {
        ElementKind::UserTask(task) => &task.rules().participants[..],
        _ => &[],
    };
    people.iter().filter_map(|it| if let Who::Handler(node) = it.who { node } else { None })
}

/// The names that a task guards, and behind `*` the fields of the start.
fn guarded(model: &Model, node: ElementIndex) -> Vec<&str> {
    let file = model.definition();
    let ElementKind::UserTask(task) = &file.element(node).kind else { return Vec::new() };
    let mut names = Vec::from_iter(task.rules().guarded.iter().map(String::as_str));
    if names.contains(&"*") {
        names.extend(file.form.iter().filter(|it| !it.later).map(|it| it.name.as_str()));
    }
    names
}

fn unguarded(file: &Definition, node: ElementIndex) -> &[String] {
    match &file.element(node).kind {
        ElementKind::UserTask(task) => &task.rules().unguarded,
        _ => &[],
    }
}
