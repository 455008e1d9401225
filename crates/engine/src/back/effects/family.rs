//! The effects of a called instance are effects of its callers too.
//!
//! Each instance undoes its own. A caller only says what it wants, and tries its parcels out, so that its
//! reply can name what they will bring about.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use bpmn::Compensate;

use super::{is_writable, warnings, write_fate};
use crate::account::calls;
use crate::command::{Command, DefinitionRef, HearChild};
use crate::ctx::Ctx;
use crate::directory::Directory;
use crate::event::{CallEvent, CallerOrder, ChildNews, Event, Fate, OutcomeClass, Parcel};
use crate::instance::{ActivityState, Doer, EffectRecord, EffectState, Instance, VisitId};
use crate::key::Key;
use crate::library::{Decision, Library, Pick};
use crate::model::Model;
use crate::step::{Terms, step_with};

/// Most steps of other instances that are tried out for one reply.
const FORESEEN_STEPS_MAX: usize = 200;

/// True if the file of the instance compensates on this occasion, or that of a caller.
pub(super) fn says(ctx: &Ctx<'_>, word: Compensate) -> bool {
    let has_it = |model: &Model| model.definition().policies.compensate.contains(&word);
    let caller = |it: &Instance| ctx.library.instance(it.parent()?.instance);
    has_it(ctx.model)
        || std::iter::successors(caller(ctx.state()), caller)
            .any(|it| ctx.library.model(it.definition()).is_some_and(|it| has_it(&it)))
}

/// What the caller wants for the effects of this instance, whose call it has ended.
pub(super) fn fate_of_call(ctx: &Ctx<'_>) -> Fate {
    let wanted = || {
        let parent = ctx.state().parent()?;
        let caller = ctx.library.instance(parent.instance)?;
        let mut records = caller.effects().records().values();
        records.find(|it| matches!(it.work, Doer::Call(call, _) if call == parent.call))?.fate
    };
    wanted().unwrap_or(Fate::Stays)
}

/// The instances of a call that have not been removed.
pub(super) fn called(ctx: &Ctx<'_>, record: &EffectRecord) -> Vec<(Arc<Model>, Instance)> {
    let Doer::Call(_, children) = &record.work else { return Vec::new() };
    let found = children.iter().filter_map(|it| ctx.library.instance(*it));
    found.filter_map(|it| Some((ctx.library.model(it.definition())?, it))).collect()
}

/// A call no longer counts, and no handler of the caller undoes it. Its instances are told, if they have
/// effects or may get some before they hear of it.
pub(super) fn drop_call(ctx: &mut Ctx<'_>, visit: VisitId, fate: Fate) {
    let state = ctx.state();
    let Some(record) = state.effects().get(visit) else { return };
    let Doer::Call(_, children) = &record.work else { return };
    let may_send = record.state != EffectState::Done && calls::sends(ctx, visit.0);
    let has_effects = |child: Key| {
        ctx.library.instance(child).is_some_and(|it| !it.effects().records().is_empty())
    };
    // A return may lead into the called instance. That knows then what is undone.
    let goes_on = |child: Key| {
        let mut open = state.activities().values();
        open.any(|it| matches!(&it.state, ActivityState::Call(call) if call.child == Some(child)))
    };
    let concerns = |child: &Key| (may_send || has_effects(*child)) && !goes_on(*child);
    let told: Vec<Key> = children.iter().copied().filter(concerns).collect();
    if !is_writable(ctx) || (told.is_empty() && !(may_send && children.is_empty())) {
        return;
    }
    // What an earlier order has undone is not done again by this one.
    if record.fate != Some(Fate::Undone) {
        write_fate(ctx, visit, fate);
    }
    for child in told {
        ctx.post(Parcel::ToChild { child, order: CallerOrder::Drop(fate) });
    }
}

/// Adds the warnings about effects that other instances will have once they get the parcels of this step.
pub(super) fn foresee(ctx: &mut Ctx<'_>) {
    let mut todo: VecDeque<(Key, Command)> = commands(ctx.state(), ctx.events()).collect();
    if todo.is_empty() || ctx.is_preview {
        return;
    }
    let changed = BTreeMap::from([(ctx.state().key(), ctx.state().clone())]);
    let mut family = Foreseen { stored: ctx.library, changed };
    let terms = Terms { calls_nobody: true, ..Terms::default() };
    let mut found = Vec::new();
    for _ in 0..FORESEEN_STEPS_MAX {
        let Some((key, command)) = todo.pop_front() else { break };
        let step = family.instance(key).and_then(|before| {
            let model = family.model(before.definition())?;
            step_with(&model, &family, &before, &command, ctx.now, ctx.limits, &terms).ok()
        });
        let Some(step) = step else { continue };
        todo.extend(commands(&step.after, &step.events));
        found.extend(step.warnings.into_iter().filter(warnings::is_of_effect).map(|it| (key, it)));
        family.changed.insert(key, step.after);
    }
    warnings::tell_of_family(ctx, &found, todo.is_empty());
}

/// The commands that the parcels of a step become, if they can drop anything.
fn commands<'a>(
    sender: &'a Instance,
    events: &'a [Event],
) -> impl Iterator<Item = (Key, Command)> + 'a {
    events.iter().filter_map(|event| {
        let Event::Call(CallEvent::ParcelQueued(queued)) = event else { return None };
        Some(match &queued.content {
            Parcel::CancelChild { child } => (*child, Command::Cancel),
            Parcel::UndoChild { child, operator, reason } => {
                (*child, Command::Undo { operator: operator.clone(), reason: reason.clone() })
            }
            Parcel::ReturnIntoChild { child, back } => (*child, Command::ReturnInto(back.clone())),
            Parcel::ToChild { child, order: order @ CallerOrder::Drop(_) } => {
                (*child, Command::FromCaller(order.clone()))
            }
            Parcel::ToParent { parent, call, news } if may_drop(news) => {
                let (call, child, news) = (*call, Some(sender.key()), news.clone());
                let decided = sender.last_transition().is_some();
                (*parent, Command::ChildNews(HearChild { call, child, news, decided }))
            }
            Parcel::StartChild { .. }
            | Parcel::RedoChild { .. }
            | Parcel::ToChild { .. }
            | Parcel::ToParent { .. }
            | Parcel::Message { .. }
            | Parcel::Subscribe { .. }
            | Parcel::Unsubscribe { .. }
            | Parcel::Signal { .. } => return None,
        })
    })
}

fn may_drop(news: &ChildNews) -> bool {
    match news {
        ChildNews::Finished { outcome, .. } => outcome.class != OutcomeClass::Completed,
        ChildNews::Returned { .. }
        | ChildNews::Error { .. }
        | ChildNews::Escalation { .. }
        | ChildNews::Signal { .. } => true,
        ChildNews::NotStarted { .. } | ChildNews::Results { .. } | ChildNews::Worked => false,
    }
}

/// The library as it will be after the steps that were tried out so far.
struct Foreseen<'a> {
    stored: &'a dyn Library,
    changed: BTreeMap<Key, Instance>,
}

impl Library for Foreseen<'_> {
    fn definition(&self, key: &str, pick: &Pick) -> Option<u32> {
        self.stored.definition(key, pick)
    }

    fn decision(&self, id: &str, pick: &Pick) -> Option<Decision> {
        self.stored.decision(id, pick)
    }

    fn directory(&self) -> Arc<Directory> {
        self.stored.directory()
    }

    fn model(&self, definition: &DefinitionRef) -> Option<Arc<Model>> {
        self.stored.model(definition)
    }

    fn instance(&self, key: Key) -> Option<Instance> {
        self.changed.get(&key).cloned().or_else(|| self.stored.instance(key))
    }

    fn level(&self) -> u32 {
        self.stored.level()
    }

    fn tenant(&self) -> Option<&str> {
        self.stored.tenant()
    }
}
