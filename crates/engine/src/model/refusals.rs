//! Finds tasks whose reject ends the instance although the file does not say what a reject does. If
//! no line reads a refusal, it would be lost otherwise.

use std::collections::BTreeSet;

use bpmn::{Definition, Element, ElementIndex, ElementKind, FlowIndex, OnReject, SubProcessKind};

use super::sources::{Chooser, choosers};
use super::{Model, ModelProblem, names_word};
use crate::data::evaluate::DECISIONS;
use crate::flow::reach;
use crate::instance::DECISION;
use crate::{APPROVE, REJECT};

/// What happens after refusals, if the file does not say it.
#[derive(Debug, Default)]
pub(super) struct Refusals {
    /// Tasks whose decision nothing reads: a reject ends the instance.
    unread: BTreeSet<ElementIndex>,
    /// Tasks whose decision is read on some ways only. A reject ends the instance once it has left
    /// these ways.
    on_the_way: BTreeSet<ElementIndex>,
    /// For each element, whether a line reads `decision` from there on, before people decide again.
    is_read_from: Vec<bool>,
    /// The same, from its exit on.
    is_read_behind: Vec<bool>,
    /// The elements of the main flow. Elsewhere a reject ends nothing by itself.
    main: BTreeSet<ElementIndex>,
}

impl Refusals {
    pub(super) fn of(model: &Model) -> Self {
        let definition = &model.definition;
        let all = choosers(definition);
        let reads = |it: &Chooser<'_>, name: &str| {
            let names = model.program(it.expression).names();
            names.iter().any(|read| &**read == name)
        };
        // A variable that is computed from a decision counts if a line reads that variable.
        let counts = |it: &Chooser<'_>| {
            it.makes.is_none_or(|name| all.iter().any(|it| it.makes.is_none() && reads(it, name)))
        };
        let by_node: Vec<&Chooser<'_>> =
            all.iter().filter(|it| reads(it, DECISIONS) && tells(it) && counts(it)).collect();
        let readers: Vec<&Chooser<'_>> =
            all.iter().filter(|it| reads(it, DECISION) && tells(it) && counts(it)).collect();
        let lines = readers.iter().copied().filter(|it| it.makes.is_none());
        let (is_read_from, is_read_behind) = ahead(definition, lines);
        let (_, is_kept_behind) =
            ahead(definition, readers.iter().copied().filter(|it| it.makes.is_some()));
        let (mut unread, mut on_the_way) = (BTreeSet::new(), BTreeSet::new());
        let main = main_flow(definition);
        for task in main.iter().copied().filter(|it| is_unsaid(definition.element(*it))) {
            let (at, id) = (task.0 as usize, definition.element(task).id.as_str());
            let is_named = by_node.iter().any(|it| it.expression.source.contains(id));
            if is_named || is_kept_behind[at] {
                continue;
            }
            if is_read_behind[at] { &mut on_the_way } else { &mut unread }.insert(task);
        }
        Self { unread, on_the_way, is_read_from, is_read_behind, main }
    }

    pub(super) fn is_unread(&self, task: ElementIndex) -> bool {
        self.unread.contains(&task)
    }
}

/// True if an expression can tell a refusal from an approval. It can't if it only compares with
/// other words.
fn tells(chooser: &Chooser<'_>) -> bool {
    let source = &chooser.expression.source;
    chooser.makes.is_some()
        || !source.contains(['"', '\''])
        || [REJECT, APPROVE].iter().any(|word| names_word(source, word))
}

/// For each element, whether a token that enters it, or leaves it, will reach one of these before
/// people decide again.
fn ahead<'a>(
    definition: &Definition,
    looked_for: impl Iterator<Item = &'a Chooser<'a>>,
) -> (Vec<bool>, Vec<bool>) {
    let mut from_entry = vec![false; definition.elements.len()];
    let mut from_exit = from_entry.clone();
    for it in looked_for {
        let side = if it.at_exit { &mut from_exit } else { &mut from_entry };
        side[it.element.0 as usize] = true;
    }
    let mut inside = vec![Vec::new(); definition.elements.len()];
    for (at, element) in definition.elements.iter().enumerate() {
        let begins = element.incoming.is_empty()
            && !matches!(element.kind, ElementKind::BoundaryEvent { .. });
        if let Some(parent) = element.parent.filter(|_| begins) {
            inside[parent.0 as usize].push(at);
        }
    }
    loop {
        let mut has_changed = false;
        for (at, element) in definition.elements.iter().enumerate().rev() {
            let mut next = reach::successors(definition, ElementIndex(at as u32));
            let around = element.parent.filter(|_| element.outgoing.is_empty());
            let exit = from_exit[at]
                || next.any(|it| from_entry[it.0 as usize])
                || around.is_some_and(|it| from_exit[it.0 as usize]);
            // A sub-process is left from the inside.
            let is_ad_hoc = matches!(
                element.kind,
                ElementKind::SubProcess { kind: SubProcessKind::AdHoc(_), .. }
            );
            let passes = !matches!(element.kind, ElementKind::UserTask(_))
                && (inside[at].is_empty() || is_ad_hoc);
            let entry = from_entry[at]
                || (passes && exit)
                || inside[at].iter().any(|inner| from_entry[*inner]);
            has_changed |= exit != from_exit[at] || entry != from_entry[at];
            (from_exit[at], from_entry[at]) = (exit, entry);
        }
        if !has_changed {
            return (from_entry, from_exit);
        }
    }
}

/// True for a user task whose file does not say what a reject does.
fn is_unsaid(element: &Element) -> bool {
    matches!(&element.kind, ElementKind::UserTask(task) if task.rules().on_reject == OnReject::Unsaid)
}

/// Elements that the flow reaches, without branches that events start in parallel to it.
fn main_flow(definition: &Definition) -> BTreeSet<ElementIndex> {
    let is_of_host = |it: &Element| matches!(it.kind, ElementKind::BoundaryEvent { .. });
    let begins = |it: &Element| {
        it.incoming.is_empty() && !it.extras().is_for_compensation && !is_of_host(it)
    };
    let is_beside = |it: &Element| {
        let of_event = it.parent.is_some_and(|it| definition.element(it).is_event_sub_process());
        of_event && matches!(&it.kind, ElementKind::StartEvent(start) if !start.interrupting)
    };
    let all = (0u32..).map(ElementIndex).zip(&definition.elements);
    let first = all.filter(|(_, it)| begins(it) && !is_beside(it));
    let mut open: Vec<ElementIndex> = first.map(|(index, _)| index).collect();
    let mut found = BTreeSet::new();
    while let Some(at) = open.pop() {
        if found.insert(at) {
            // If an event interrupts something that runs in parallel to the flow, it does not lead
            // into the flow.
            let next = reach::successors(definition, at);
            open.extend(next.filter(|it| !leaves_its_host(definition.element(*it))));
        }
    }
    let around = |index: &ElementIndex| definition.element(*index).parent;
    let is_main = |index: &ElementIndex| {
        std::iter::successors(Some(*index), around).all(|it| found.contains(&it))
    };
    found.iter().copied().filter(is_main).collect()
}

fn leaves_its_host(event: &Element) -> bool {
    matches!(event.kind, ElementKind::BoundaryEvent { interrupting: false, .. })
}

impl Model {
    /// True if the refusal of this task is lost after these flows, because only other ways read it.
    pub(crate) fn loses_refusal(&self, task: ElementIndex, flows: &[FlowIndex]) -> bool {
        let is_read =
            |flow: &FlowIndex| self.reads_decision_from(self.definition.flow(*flow).target);
        self.refusals.on_the_way.contains(&task) && !flows.iter().any(is_read)
    }

    /// True if a line will read the decision of a token that leaves this element.
    pub(crate) fn reads_decision_behind(&self, element: ElementIndex) -> bool {
        self.refusals.is_read_behind[element.0 as usize]
    }

    /// True if a line will read the decision of a token that enters this element.
    pub(crate) fn reads_decision_from(&self, element: ElementIndex) -> bool {
        self.refusals.is_read_from[element.0 as usize]
    }

    /// False for an element of a branch that an event starts beside the flow.
    pub(crate) fn is_main(&self, element: ElementIndex) -> bool {
        self.refusals.main.contains(&element)
    }

    /// The notice that names these tasks. None if there are none.
    pub(super) fn refusals(&self) -> Option<ModelProblem> {
        let loses = |it: &ElementIndex| self.has_way_unread(*it);
        let sometimes = self.refusals.on_the_way.iter().filter(|it| loses(it));
        let mut tasks: Vec<ElementIndex> =
            self.refusals.unread.iter().chain(sometimes).copied().collect();
        tasks.sort();
        let first = tasks.first()?;
        let id = |index: &ElementIndex| self.definition.element(*index).id.as_str();
        let nodes: Vec<&str> = tasks.iter().map(id).collect();
        Some(ModelProblem {
            rule: ModelProblem::REFUSAL,
            element: Some(id(first).to_owned()),
            position: self.definition.element(*first).position,
            message: format!(
                "no line reads the decision of these tasks, or only on some ways behind them; where none does, \
                 a reject ends the instance as rejected: {}",
                nodes.join(", ")
            ),
            hint: "Say onReject=\"line\" where the flow is to go on, or let a condition read `decision`."
                .to_owned(),
        })
    }

    /// True if, after a task, a choice that does not read its decision can lead away from the line
    /// that does.
    fn has_way_unread(&self, task: ElementIndex) -> bool {
        let is_read = |it: ElementIndex| self.reads_decision_from(it);
        let (mut open, mut seen) = (vec![task], BTreeSet::new());
        while let Some(at) = open.pop().filter(|_| seen.len() < self.definition.elements.len()) {
            if !seen.insert(at) {
                continue;
            }
            let element = self.definition.element(at);
            let flows = element.outgoing.iter().map(|flow| self.definition.flow(*flow));
            let reads = |it: &bpmn::Expression| {
                self.program(it).names().iter().any(|name| &**name == DECISION)
            };
            if flows.clone().any(|flow| flow.condition.as_ref().is_some_and(reads)) {
                continue;
            }
            let forks = matches!(element.kind, ElementKind::ParallelGateway);
            if !forks && flows.clone().any(|flow| !is_read(flow.target)) {
                return true;
            }
            let next = flows.map(|flow| flow.target).filter(|it| is_read(*it));
            let is_person = |it: &ElementIndex| {
                matches!(self.definition.element(*it).kind, ElementKind::UserTask(_))
            };
            open.extend(next.filter(|it| !is_person(it)));
        }
        false
    }
}
