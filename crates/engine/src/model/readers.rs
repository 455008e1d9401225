//! The expressions of a file that can read a decision, and whether a token can still come to one.
//!
//! This says only what may happen. Whether a refusal was read is found out by evaluating the lines;
//! see [`crate::account::refusals`].

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{Definition, Element, ElementIndex, ElementKind, Expression};
use expr::{Program, Value};

use super::sources::{Chooser, Role, choosers, results_of_calls};
use super::{Model, ModelProblem};
use crate::account::Point;
use crate::command::Variables;
use crate::data::evaluate::DECISIONS;
use crate::flow::reach;
use crate::instance::{DECISION, OUTCOME_VARIABLES};
use crate::limits::Limits;
use crate::{APPROVE, REJECT, is_refusal};

/// An expression that reads a decision, or a variable that is computed from one.
#[derive(Debug)]
pub(crate) struct Reader {
    pub(crate) at: Point,
    pub(crate) role: Role,
    pub(crate) expression: Expression,
    /// True if it reads `decision`.
    reads_last: bool,
    /// False if it has the same value for a refusal as for an approval, whatever the variables are.
    can_tell: bool,
    /// The entries of `decisions` that it reads. None if it may read any.
    nodes: Option<BTreeSet<String>>,
    /// The variables that it reads and that are computed from decisions.
    pub(crate) computed: Vec<Arc<str>>,
    /// The texts with which it compares decisions and those variables.
    texts: Vec<String>,
}

impl Reader {
    /// True if it reads the decision of a node. `is_last` says whether that is `decision` here.
    pub(crate) fn reads(&self, node: &Element, is_last: bool) -> bool {
        (is_last && self.reads_last) || self.nodes.as_ref().is_none_or(|it| it.contains(&node.id))
    }

    /// True if it reads `decision`, and has this word among its texts if there is one.
    pub(crate) fn reads_word(&self, word: Option<&str>) -> bool {
        self.reads_last && word.is_none_or(|word| self.texts.iter().any(|it| it == word))
    }

    /// True if it reads no entry of `decisions` but that of this node.
    pub(crate) fn names_only(&self, node: &Element) -> bool {
        self.nodes.as_ref().is_some_and(|it| it.iter().all(|id| *id == node.id))
    }

    /// True if it reads the decision of a node, and its value may depend on whether that is a refusal.
    pub(crate) fn tells(&self, node: &Element, is_last: bool) -> bool {
        self.can_tell && self.reads(node, is_last)
    }
}

/// All readers of decisions in a file, by their places.
pub(super) fn of_decisions(model: &Model, limits: &Limits) -> Vec<Reader> {
    of(model, limits, choosers(&model.definition), [DECISION, DECISIONS])
}

/// Likewise, the readers of how calls have ended.
pub(super) fn of_ends(model: &Model, limits: &Limits) -> Vec<Reader> {
    let [mut all, collected] = results_of_calls(&model.definition);
    all.extend(choosers(&model.definition).into_iter().chain(collected));
    of(model, limits, all, OUTCOME_VARIABLES)
}

fn of(model: &Model, limits: &Limits, all: Vec<Chooser<'_>>, sources: [&str; 2]) -> Vec<Reader> {
    let mut computed: BTreeSet<Arc<str>> = BTreeSet::new();
    let is_source = |name: &Arc<str>| sources.contains(&&**name);
    loop {
        let before = computed.len();
        for it in &all {
            if let Role::Computes(Some(name)) = &it.role
                && model.read_by(it.expression).any(|it| is_source(it) || computed.contains(it))
            {
                computed.insert(name.clone());
            }
        }
        if computed.len() == before {
            break;
        }
    }
    let readers = all.into_iter().filter_map(|it| {
        let (program, names) = (model.program(it.expression), || model.read_by(it.expression));
        let computed: Vec<_> = names().filter(|it| computed.contains(*it)).cloned().collect();
        let is_meant =
            |name: &str| sources.contains(&name) || computed.iter().any(|it| **it == *name);
        let texts = program.texts_compared_with(is_meant).into_iter().map(str::to_owned).collect();
        (names().any(is_source) || !computed.is_empty()).then(|| Reader {
            at: if it.at_exit { Point::Out(it.element) } else { Point::In(it.element) },
            role: it.role,
            expression: it.expression.clone(),
            reads_last: names().any(|it| &**it == DECISION),
            can_tell: can_tell(program, limits),
            nodes: program.entries_of(DECISIONS),
            computed,
            texts,
        })
    });
    let mut readers: Vec<Reader> = readers.collect();
    // Mappings are evaluated before the lines of their element.
    readers.sort_by_key(|it| (it.at, !matches!(it.role, Role::Computes(_))));
    readers
}

fn can_tell(program: &Program, limits: &Limits) -> bool {
    let with = |word: &str| {
        let said = Variables::from([(DECISION.into(), Value::from(word))]);
        expr::evaluate(program, &said, &limits.expr).ok()
    };
    let mut refusals = program.texts().filter(|it| is_refusal(it)).chain([REJECT]);
    program.names().iter().any(|it| &**it != DECISION)
        || refusals.any(|it| with(it) != with(APPROVE))
}

/// A token on its way, and how it carries the decision of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Carrier {
    pub(crate) at: Point,
    /// True until people decide again.
    pub(crate) is_last: bool,
    /// True once a variable was computed from it.
    pub(crate) is_computed: bool,
}

impl Carrier {
    /// The token that leaves the node itself.
    pub(crate) fn behind(node: ElementIndex) -> Self {
        Self { at: Point::Out(node), is_last: true, is_computed: false }
    }
}

/// Shows each reader that these tokens can come to, until `ends` is true. True if it was.
fn search<'m>(
    model: &'m Model,
    node: ElementIndex,
    mut todo: Vec<Carrier>,
    mut ends: impl FnMut(&'m Reader, Carrier) -> bool,
) -> bool {
    let (definition, mut seen) = (&model.definition, BTreeSet::new());
    let node = definition.element(node);
    let is_named = model.readers.iter().any(|it| it.reads(node, false));
    while let Some(mut token) = todo.pop() {
        let carries = token.is_last || token.is_computed || is_named;
        if !carries || model.readers.is_empty() || !seen.insert(token) {
            continue;
        }
        let here = model.readers_at(token.at);
        let has = |role: fn(&Role) -> bool| {
            here.iter().any(|it| role(&it.role) && it.reads(node, token.is_last))
        };
        let may_skip = has(|it| *it == Role::Skip);
        token.is_computed |= has(|it| matches!(it, Role::Computes(_)));
        if here.iter().any(|it| ends(it, token)) {
            return true;
        }
        let is_task =
            matches!(definition.element(token.at.element()).kind, ElementKind::UserTask(_));
        token.is_last &= may_skip || !is_task || matches!(token.at, Point::Out(_));
        todo.extend(token.at.next(definition).into_iter().map(|at| Carrier { at, ..token }));
    }
    false
}

fn can_read(model: &Model, node: ElementIndex, it: &Reader, token: Carrier) -> bool {
    matches!(it.role, Role::Line | Role::Choice | Role::Again)
        && (it.tells(model.definition.element(node), token.is_last)
            || (token.is_computed && !it.computed.is_empty()))
}

/// True if one of these tokens can come to a choice that may read the refusal of a node.
pub(crate) fn may_read(model: &Model, node: ElementIndex, tokens: Vec<Carrier>) -> bool {
    may_read_at(model, node, tokens, |_| true)
}

/// Likewise, if only the choices at some places count.
pub(crate) fn may_read_at(
    model: &Model,
    node: ElementIndex,
    tokens: Vec<Carrier>,
    counts: impl Fn(Point) -> bool,
) -> bool {
    search(model, node, tokens, |it, token| counts(it.at) && can_read(model, node, it, token))
}

/// The texts with which expressions can compare the decision of a node, or what is computed from it.
pub(crate) fn words_behind(model: &Model, node: ElementIndex) -> BTreeSet<&str> {
    words_of_readers(model, node, true)
}

/// Those of the expressions that read the decision itself.
pub(crate) fn words_in_lines(model: &Model, node: ElementIndex) -> BTreeSet<&str> {
    words_of_readers(model, node, false)
}

fn words_of_readers(model: &Model, node: ElementIndex, with_computed: bool) -> BTreeSet<&str> {
    let (mut words, source) = (BTreeSet::new(), model.definition.element(node));
    search(model, node, vec![Carrier::behind(node)], |it, token| {
        let is_fed = with_computed && token.is_computed && !it.computed.is_empty();
        if it.reads(source, token.is_last) || is_fed {
            words.extend(it.texts.iter().map(String::as_str));
        }
        false
    });
    words
}

/// Elements that the flow reaches, without branches that events start in parallel to it.
pub(super) fn main_flow(definition: &Definition) -> BTreeSet<ElementIndex> {
    let is_of_host = |it: &Element| matches!(it.kind, ElementKind::BoundaryEvent { .. });
    let begins = |it: &Element| {
        it.incoming.is_empty() && !it.extras().is_for_compensation && !is_of_host(it)
    };
    let is_beside = |it: &Element| {
        let of_event = it.parent.is_some_and(|it| definition.element(it).is_event_sub_process());
        of_event && matches!(&it.kind, ElementKind::StartEvent(start) if !start.interrupting)
    };
    let all = definition.indexed();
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

/// Those of some readers that are at a place.
pub(crate) fn at_place(readers: &[Reader], at: Point) -> &[Reader] {
    &readers[readers.partition_point(|it| it.at < at)..readers.partition_point(|it| it.at <= at)]
}

impl Model {
    /// The readers of decisions at a place.
    pub(crate) fn readers_at(&self, at: Point) -> &[Reader] {
        at_place(&self.readers, at)
    }

    /// The readers of how calls have ended.
    pub(crate) fn end_readers(&self) -> &[Reader] {
        &self.end_readers
    }

    /// True for a variable that is computed from a decision, or from the end of a call.
    pub(crate) fn is_computed_from_result(&self, name: &str) -> bool {
        self.computing(name).next().is_some()
    }

    /// True for one that is made of decisions alone, so that a later decision only takes the place of an earlier.
    pub(crate) fn stands_for_decisions(&self, name: &str) -> bool {
        let mut read = self.computing(name).flat_map(|it| self.read_by(&it.expression)).peekable();
        read.peek().is_some() && read.all(|it| [DECISION, DECISIONS].contains(&&**it))
    }

    /// The readers that compute such a variable.
    pub(crate) fn computing(&self, name: &str) -> impl Iterator<Item = &Reader> {
        let all = self.readers.iter().chain(&self.end_readers);
        all.filter(move |it| matches!(&it.role, Role::Computes(Some(made)) if **made == *name))
    }

    /// True if an expression compares a decision with this text.
    pub(crate) fn compares_with(&self, word: &str) -> bool {
        self.readers.iter().any(|it| it.texts.iter().any(|it| it == word))
    }

    /// True if an expression compares a variable, or what is made of it, with this text.
    pub(crate) fn asks_for(&self, name: &str, word: &str) -> bool {
        let made = self.made_of(name);
        let mut all = self.feel.values().chain(self.uel.values());
        all.any(|it| it.texts_compared_with(|it| made.contains(it)).contains(&word))
    }

    /// True if it is written in any expression.
    pub(crate) fn has_text(&self, word: &str) -> bool {
        self.feel.values().chain(self.uel.values()).any(|it| it.texts().any(|it| it == word))
    }

    /// True if an expression reads the decision of a task in `decisions`.
    pub(crate) fn reads_by_name(&self, task: &Element) -> bool {
        self.readers.iter().any(|it| it.reads(task, false))
    }

    /// True if a line behind a task can tell its reject from an approval.
    pub(crate) fn is_reject_read(&self, task: ElementIndex) -> bool {
        may_read(self, task, vec![Carrier::behind(task)])
    }

    /// True if any expression that chooses or computes reads `decision`.
    pub(crate) fn reads_decision(&self) -> bool {
        self.readers.iter().any(|it| it.reads_last)
    }

    /// False for an element of a branch that an event starts beside the flow.
    pub(crate) fn is_main(&self, element: ElementIndex) -> bool {
        self.main.contains(&element)
    }

    /// The notice that names those of some tasks whose reject may end the instance. None if there are none.
    pub(super) fn refusals(&self, mut tasks: Vec<ElementIndex>) -> Option<ModelProblem> {
        tasks.retain(|it| self.has_way_unread(*it));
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
            about: Box::new(bpmn::Particulars {
                elements: nodes.iter().map(|it| (*it).to_owned()).collect(),
                ..bpmn::Particulars::default()
            }),
            hint: "If that is meant, say onReject=\"finish\". Otherwise let a condition read `decision`, or say onReject=\"line\" where the flow is to go on after a reject."
                .to_owned(),
        })
    }

    /// True if no line reads the decision of a task, or if a choice can lead away from those that do.
    fn has_way_unread(&self, task: ElementIndex) -> bool {
        let source = self.definition.element(task);
        let (mut todo, mut seen) = (vec![Carrier::behind(task)], BTreeSet::new());
        let is_read = |token: &Carrier| may_read(self, task, vec![*token]);
        if !self.is_reject_read(task) {
            return true;
        }
        while let Some(mut token) = todo.pop() {
            let here = self.readers_at(token.at);
            token.is_computed |= here.iter().any(|it| it.reads(source, token.is_last));
            if !seen.insert(token) || here.iter().any(|it| can_read(self, task, it, token)) {
                continue;
            }
            let next =
                token.at.next(&self.definition).into_iter().map(|at| Carrier { at, ..token });
            let (read, unread): (Vec<Carrier>, Vec<Carrier>) = next.partition(is_read);
            let element = self.definition.element(token.at.element());
            let is_line = |it: &Carrier| {
                element
                    .outgoing
                    .iter()
                    .any(|flow| Point::In(self.definition.flow(*flow).target) == it.at)
            };
            if !matches!(element.kind, ElementKind::ParallelGateway) && unread.iter().any(is_line) {
                return true;
            }
            todo.extend(read);
        }
        false
    }
}
