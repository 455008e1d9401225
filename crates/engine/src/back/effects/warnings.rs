//! Says in the reply what becomes of the effects that a step drops: one warning for each instance, node and fate.

use std::collections::{BTreeMap, BTreeSet};

use bpmn::Compensate;

use super::{family, recall};
use crate::ctx::{Ctx, Warning};
use crate::element::compensation::has_own_handler;
use crate::event::{Done, Fate, OutcomeClass};
use crate::instance::{Doer, EffectRecord, EffectState, Instance, Visit, VisitId};
use crate::is_yes;
use crate::key::Key;

const UNDONE: &str = "EFFECT_UNDONE";
const STAYS: &str = "EFFECT_STAYS";
const PAYS_NO_MORE: &str = "if the flow comes to a payment again, it stops for an administrator";
const MISSING: &str = "EFFECT_MISSING";

/// Most keys that one warning lists.
const KEYS_MAX: usize = 3;

/// Most other instances that get a warning of their own for one node and fate.
const INSTANCES_MAX: usize = 10;

/// What the reply says of an effect.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Told {
    /// The handler of this visit undoes it. That may have to wait for its answer.
    Undone {
        by: VisitId,
        waits: bool,
    },
    Stays(Why),
    /// It was undone, and the flow goes on behind it.
    Missing,
}

/// Why an effect stays.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Why {
    NoHandler,
    NoAnswer,
    NotSaid(Compensate),
    Caller,
    Corrected,
    Outdated,
    Migrated,
    BrokenOff,
    Refused,
    Level,
}

impl Why {
    /// The reason for work that no handler can undo.
    pub(super) fn without_handler(record: &EffectRecord) -> Self {
        if record.state == EffectState::Lost(None) { Self::NoAnswer } else { Self::NoHandler }
    }

    fn text(self) -> String {
        match self {
            Self::NoHandler => "no compensation handler undoes it",
            Self::NoAnswer => "it has no answer, so only its receiver knows whether it was done",
            Self::NotSaid(word) => {
                return format!("the file does not say compensate=\"{}\"", word.as_str());
            }
            Self::Caller => "its caller does not have it undone",
            Self::Corrected => "a correction to an end undoes nothing",
            Self::Outdated => "its branch was kept, but other values were approved since",
            Self::Migrated => "the new version has its node in another place, or other work",
            Self::BrokenOff => "its undoing is broken off",
            Self::Refused => "its compensation handler has ended with a refusal",
            Self::Level => "it can't be undone before the upgrade of the cluster is complete",
        }
        .to_owned()
    }
}

pub(super) fn is_of_effect(warning: &Warning) -> bool {
    [UNDONE, STAYS, MISSING].contains(&warning.code.as_str())
}

/// Warns of these effects, which are in the order of their visits.
pub(super) fn tell(ctx: &mut Ctx<'_>, mut all: Vec<(VisitId, Told)>) {
    all.sort_by_key(|(visit, told)| (visit.0, code(*told)));
    for same in all.chunk_by(|a, b| (a.0.0, code(a.1)) == (b.0.0, code(b.1))) {
        let (visit, told) = same[0];
        let node = &ctx.element(visit.0).id;
        let what = format!("the work of {node}{}", keys(ctx, same));
        let message = match told {
            Told::Undone { by, waits } => {
                let with = Some(by).filter(|by| *by != visit).map(|by| &ctx.element(by.0).id);
                let when = if waits { " once its answer has come" } else { "" };
                format!("{what} is undone by the handler of {}{when}", with.unwrap_or(node))
            }
            Told::Stays(why) if why == Why::Outdated || ctx.state().outcome().is_some() => {
                format!("{what} stays: {}", why.text())
            }
            Told::Stays(why) if ctx.element(visit.0).extras().pays == Some(true) => {
                format!("{what} stays: {}; {PAYS_NO_MORE}", why.text())
            }
            Told::Stays(why) => format!(
                "{what} stays: {}; it is done again if the flow comes to {node} again",
                why.text()
            ),
            Told::Missing if !has_undone(ctx, ctx.state().effects().get(visit)) => continue,
            Told::Missing => format!("{what} was undone, and the flow goes on behind it"),
        };
        add(ctx, Warning { code: code(told).to_owned(), message, node: Some(node.clone()) });
    }
}

/// Warns of what people have paid at tasks without a handler, if a step has undone these or has ended the request.
pub(super) fn tell_of_people(ctx: &mut Ctx<'_>, before: &Instance) {
    let (model, state) = (ctx.model, ctx.state());
    let is_dropped = before.outcome().is_none_or(|it| it.class == OutcomeClass::Completed)
        && state.outcome().is_some_and(|it| it.class != OutcomeClass::Completed);
    let has_moved = state.account().cut_at() > before.revision();
    if !(is_dropped || has_moved) || before.definition() != state.definition() {
        return;
    }
    let paid = before.visits_that_stand().into_iter().map(|it| it.1).filter(|it| {
        let is_done =
            |done: &Done| !done.handlers.is_empty() && done.decision.as_deref().is_none_or(is_yes);
        ctx.element(it.element).extras().pays == Some(true)
            && it.done.as_deref().is_some_and(is_done)
            && !has_own_handler(model, it.element)
    });
    let stands = |visit: &Visit| {
        let mut visits = state.visits_that_stand().into_iter().map(|it| it.1);
        visits.any(|it| (it.gave, it.number) == (visit.gave, visit.number))
    };
    let dropped = Vec::from_iter(paid.filter(|it| is_dropped || !stands(it)));
    for visit in dropped {
        let node = ctx.element(visit.element).id.clone();
        let again = if is_dropped { String::new() } else { format!("; {PAYS_NO_MORE}") };
        let message =
            format!("the payment at {node} stays: no compensation handler undoes it{again}");
        add(ctx, Warning { code: STAYS.to_owned(), message, node: Some(node) });
    }
}

/// Adds the warnings that later steps of the family will have. Unless `is_all`, there may be more.
pub(super) fn tell_of_family(ctx: &mut Ctx<'_>, found: &[(Key, Warning)], is_all: bool) {
    let mut instances: BTreeMap<_, BTreeSet<Key>> = BTreeMap::new();
    for (key, warning) in found {
        let message = format!("in instance {key}, {}", warning.message);
        let told = Warning { message, ..warning.clone() };
        if *key == ctx.state().key() {
            add(ctx, told);
            continue;
        }
        let same = instances.entry((&warning.code, &warning.node)).or_default();
        if same.insert(*key) && same.len() <= INSTANCES_MAX {
            ctx.warnings.push(told);
        }
    }
    for ((code, node), all) in instances.into_iter().filter(|(_, it)| it.len() > INSTANCES_MAX) {
        let (id, more) = (node.as_deref().unwrap_or_default(), all.len() - INSTANCES_MAX);
        let bound = if is_all { "" } else { "at least " };
        let message =
            format!("the same holds for the work of {id} in {bound}{more} more instances");
        ctx.warnings.push(Warning { code: code.clone(), message, node: node.clone() });
    }
}

/// Adds a warning, unless the reply has one with its code for its node.
fn add(ctx: &mut Ctx<'_>, warning: Warning) {
    if !ctx.warnings.iter().any(|it| (&it.code, &it.node) == (&warning.code, &warning.node)) {
        ctx.warnings.push(warning);
    }
}

fn code(told: Told) -> &'static str {
    match told {
        Told::Undone { .. } => UNDONE,
        Told::Stays(_) => STAYS,
        Told::Missing => MISSING,
    }
}

fn keys(ctx: &Ctx<'_>, visits: &[(VisitId, Told)]) -> String {
    // Earlier replies may have named the older ones.
    let newest = &visits[visits.len().saturating_sub(KEYS_MAX)..];
    let keys = newest.iter().filter_map(|(it, _)| recall::key_of(ctx, *it));
    let keys = keys.map(|it| it.to_string()).collect::<Vec<_>>().join(", ");
    match visits.len() {
        _ if keys.is_empty() => String::new(),
        1 => format!(" (key {keys})"),
        ..=KEYS_MAX => format!(" (keys {keys})"),
        all => format!(" (keys {keys} and {} more)", all - KEYS_MAX),
    }
}

/// True if a handler has undone the work of a record. A call may have left that to instances without any.
fn has_undone(ctx: &Ctx<'_>, record: Option<&EffectRecord>) -> bool {
    let Some(record) = record.filter(|it| it.fate == Some(Fate::Undone)) else { return false };
    let inside = || {
        family::called(ctx, record).iter().any(|(_, child)| {
            child.effects().records().values().any(|it| has_undone(ctx, Some(it)))
        })
    };
    !matches!(record.work, Doer::Call(..)) || record.is_compensable || inside()
}
