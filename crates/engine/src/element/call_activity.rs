//! Call activity: runs another definition as a separate instance, and waits for news from it.
//!
//! The flow only goes on after a completed called instance: see the table in `docs/integrate/approvals.md`.

use bpmn::{Binding, CallActivity, ElementIndex};
use expr::Value;

use super::{boundary_event, compensation, io_mapping, repetition};
use crate::account::combined::verdicts;
use crate::account::{called, rests, words};
use crate::back;
use crate::command::{DefinitionRef, Variables};
use crate::ctx::{Automatism, Ctx, Move};
use crate::data::evaluate::{self, optional, text};
use crate::event::{
    CallCompleted, CallOpened, Cause, ChildNews, ChildWorked, IncidentCode, LocalsSet, Outcome,
    OutcomeClass, Parcel,
};
use crate::flow::region;
use crate::flow::signal::{self, Origin};
use crate::flow::throw::{self, Kind, Thrown};
use crate::instance::{
    ActivityState, Call, DECISION, Holder, Instance, OUTCOME_VARIABLES, Occasion, stands_for,
};
use crate::key::LocalId;
use crate::library::Pick;

pub(super) fn work(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex, call: &CallActivity) {
    match prepare(ctx, branch, call) {
        Ok((definition, business_key, variables)) => {
            let activity = ctx.next_id();
            let (key, version) = (definition.key.clone(), definition.version);
            ctx.emit(CallOpened { activity, branch, element, definition, at: ctx.now });
            let caller_path = back::caller_path(ctx, branch, element);
            ctx.post(Parcel::StartChild {
                call: activity,
                definition: key,
                version,
                business_key,
                variables,
                caller_path,
            });
            boundary_event::arm_all(ctx, activity, branch, element);
        }
        Err((code, message)) => ctx.park(branch, element, code, message),
    }
}

type Prepared = (DefinitionRef, Option<String>, Variables);

pub(crate) fn prepare(
    ctx: &Ctx<'_>,
    branch: LocalId,
    call: &CallActivity,
) -> Result<Prepared, (IncidentCode, String)> {
    let failed = |message| (IncidentCode::ExpressionFailed, message);
    let depth_max = ctx.limits.call_depth_max;
    if ctx.state().parent().is_some_and(|parent| parent.depth >= depth_max) {
        let message = format!(
            "{depth_max} calls stand above this one, which is the limit; look for a process that \
             calls itself, mend it, and terminate instance {}",
            ctx.state().family()
        );
        return Err((IncidentCode::CallFailed, message));
    }
    let key = text(ctx, branch, &call.called).map_err(failed)?;
    let pick = pick(ctx, branch, &call.binding).map_err(failed)?;
    let version = ctx.library.definition(&key, &pick).ok_or_else(|| {
        let message = format!(
            "no deployed definition {key} fits ({pick}); deploy it and resolve the incident"
        );
        (IncidentCode::CallFailed, message)
    })?;
    let named = optional(call.business_key.as_ref(), |it| text(ctx, branch, it)).map_err(failed)?;
    // Everything that belongs to a business object can be found by its key, however deeply it was
    // called.
    let business_key = named.or_else(|| ctx.state().business_key().map(str::to_owned));
    let own = &ctx.state().branch(branch).locals;
    let mut variables = match (call.all_in, call.own.hands_over) {
        (true, _) => verdicts::with_own(ctx, branch, ctx.state().variables_seen(branch)),
        (false, true) => own.clone(),
        (false, false) => Variables::new(),
    };
    variables.extend(evaluate::mappings_over(ctx, own, &call.own.inputs).map_err(failed)?);
    variables.extend(io_mapping::evaluated(ctx, branch, &call.inputs).map_err(failed)?);
    let definition = DefinitionRef { key: key.as_str().into(), version };
    Ok((definition, business_key, variables))
}

/// The version that a binding selects.
pub(crate) fn pick(ctx: &Ctx<'_>, branch: LocalId, binding: &Binding) -> Result<Pick, String> {
    Ok(match binding {
        Binding::Latest => Pick::Latest,
        Binding::Deployment => Pick::DeployedWith(ctx.state().definition().clone()),
        Binding::Version(version) => {
            let found = evaluate::number(ctx, branch, version)?;
            Pick::Version(u32::try_from(found).map_err(|_| format!("{found} is no version"))?)
        }
        Binding::VersionTag(tag) => Pick::Tag(text(ctx, branch, tag)?),
    })
}

/// The called instance of an open call activity has sent news.
pub(crate) fn news(ctx: &mut Ctx<'_>, id: LocalId, call: &Call, news: &ChildNews) {
    let activity = ctx.state().activity(id).expect("the caller has seen that it is open");
    let (branch, element) = (activity.branch, activity.element);
    if let Some(why) = ctx.stopped.get(&Automatism::News) {
        let text = format!(
            "the called process may not end this one or send it back: {why}; resolve this incident to call it again"
        );
        close(ctx, id);
        return ctx.park(branch, element, IncidentCode::PreEventBlocked, text);
    }
    match news {
        ChildNews::Returned { to, operator, reason } => {
            back::child_returned(ctx, id, to, operator, reason.as_deref());
        }
        ChildNews::Finished { outcome, variables } => ended(ctx, id, call, outcome, variables),
        ChildNews::Error { code, message, variables } => {
            let thrown = Thrown {
                kind: Kind::Error,
                code: code.clone(),
                message: message.clone(),
                variables: variables.clone(),
            };
            if !throw::throw(ctx, branch, element, &thrown) {
                close(ctx, id);
                let text = throw::not_caught(code);
                ctx.park(branch, element, IncidentCode::ErrorNotCaught, text);
            }
        }
        ChildNews::Results { variables } => results(ctx, id, variables),
        ChildNews::Worked => ctx.emit(ChildWorked { activity: id }),
        ChildNews::Escalation { code, variables } => {
            throw::escalate(ctx, branch, element, code.clone(), variables.clone());
        }
        ChildNews::Signal { name, variables } => {
            signal::tell_caller(ctx, name, variables);
            signal::deliver(ctx, name, variables, Origin::Inside);
        }
        ChildNews::NotStarted { message } => {
            close(ctx, id);
            let text = format!("{} could not be started: {message}", call.definition.key);
            ctx.park(branch, element, IncidentCode::CallFailed, text);
        }
    }
}

/// The called instance has an outcome. If it did not complete, an error event that names the
/// outcome handles it. After a rejection, later elements may also read it. Otherwise this instance
/// is rejected too.
fn ended(ctx: &mut Ctx<'_>, id: LocalId, call: &Call, outcome: &Outcome, variables: &Variables) {
    let activity = ctx.state().activity(id).expect("the caller has seen that it is open");
    let (branch, element) = (activity.branch, activity.element);
    if outcome.class != OutcomeClass::Completed {
        if is_caught(ctx, branch, element, outcome) {
            return;
        }
        let is_rejected = outcome.class == OutcomeClass::Rejected;
        if !is_rejected || !reads_outcome(ctx, branch, element) {
            return not_completed(ctx, id, call, outcome);
        }
    }
    finished(ctx, id, outcome, variables);
}

/// True if an error event that names the outcome, by its code or class, has caught it.
fn is_caught(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex, outcome: &Outcome) -> bool {
    [outcome.code.as_str(), outcome.class.as_str()].into_iter().any(|code| {
        let (code, message) =
            (code.to_owned(), format!("the called process ended: {}", outcome.code));
        let thrown = Thrown { kind: Kind::Ending, code, message, variables: Variables::new() };
        throw::throw(ctx, branch, element, &thrown)
    })
}

/// The called instance did not complete, and nothing in the file says what follows.
fn not_completed(ctx: &mut Ctx<'_>, id: LocalId, call: &Call, outcome: &Outcome) {
    let activity = ctx.state().activity(id).expect("the caller has seen that it is open");
    let (branch, element) = (activity.branch, activity.element);
    let (called, class) = (&call.definition.key, outcome.class.as_str());
    close(ctx, id);
    if outcome.class == OutcomeClass::Rejected && !compensation::is_handler(ctx.state(), branch) {
        let (class, cause) = (OutcomeClass::Rejected, Cause::Reject);
        let reason = format!("the called process {called} was rejected");
        return back::finish_with(ctx, class, &outcome.code, cause, None, Some(&reason));
    }
    let message = format!(
        "{called} was not completed but {class}; resolve the incident to call it again, or move the \
         token on; an error event with the code {class} would handle it"
    );
    ctx.park(branch, element, IncidentCode::CallFailed, message);
}

/// True if the file itself handles how this call ended. For a repeated call, the lines after it do
/// not concern a single run.
fn reads_outcome(ctx: &Ctx<'_>, branch: LocalId, element: ElementIndex) -> bool {
    let is_run = repetition::is_run(ctx.state(), branch, element);
    ctx.model.reads_behind(element, !is_run, &OUTCOME_VARIABLES)
}

/// Sets the results of the called instance, and how it ended if the file reads that.
fn finished(ctx: &mut Ctx<'_>, id: LocalId, outcome: &Outcome, variables: &Variables) {
    let activity = ctx.state().activity(id).expect("the caller has seen that it is open");
    let (branch, element) = (activity.branch, activity.element);
    let bpmn::ElementKind::CallActivity(rules) = &ctx.element(element).kind else { return };
    // The mappings read a word as the lines of this file do.
    let mut mapped_from = variables.clone();
    if let Some(Value::String(word)) = mapped_from.get_mut(DECISION) {
        *word = words::as_read(ctx.model, word).into();
    }
    let mut seen = mapped_from.clone();
    if reads_outcome(ctx, branch, element) {
        let words = [outcome.code.as_str(), outcome.class.as_str()].map(Value::from);
        let told: Variables = OUTCOME_VARIABLES.map(Into::into).into_iter().zip(words).collect();
        seen.extend(told.clone());
        if repetition::is_run(ctx.state(), branch, element) {
            ctx.emit(LocalsSet { branch, variables: told });
        } else {
            ctx.set_variables_around(branch, &told);
        }
    }
    // Output mappings see all variables of the called instance. Variables that they do not map stay
    // with the call.
    let mut back = match (ctx.results_stay_local(element), rules.all_out) {
        (true, _) => mapped_from,
        (false, true) => handed_back(ctx, id, variables),
        (false, false) => Variables::new(),
    };
    let outputs = evaluate::mappings_over(ctx, &seen, &rules.outputs);
    let own = evaluate::mappings_over(ctx, &seen, &rules.own.outputs);
    match outputs.and_then(|outputs| Ok((outputs, own?))) {
        Ok((mapped, own)) => {
            back.extend(mapped);
            leave_out_unchanged(ctx, id, &mut back);
            keep_own(ctx, branch, rules, variables, own);
        }
        // A failed output mapping must not turn a rejection into an approval.
        Err(message) if outcome.class != OutcomeClass::Completed => {
            close(ctx, id);
            let message = format!("{message}; the process is called again once this is resolved");
            return ctx.park(branch, element, IncidentCode::ExpressionFailed, message);
        }
        Err(message) => {
            leave_out_unchanged(ctx, id, &mut back);
            // The called instance has ended and can't send its results again. The variables that
            // came back by name are kept.
            close(ctx, id);
            ctx.bring(branch, element, &back);
            let code = IncidentCode::ExpressionFailed;
            let message = format!("{message}; its mappings are passed over once this is resolved");
            return ctx.stop(branch, element, crate::Stage::Finishing, code, message);
        }
    }
    close(ctx, id);
    ctx.bring(branch, element, &back);
    ctx.push(Move::Leave { branch, element });
}

/// What a call hands back by name. If its instance was opened again, and has taken back a value that the caller has
/// from it, that is null now. What it has only received is no write, which would keep a return from restoring it.
fn handed_back(ctx: &Ctx<'_>, id: LocalId, variables: &Variables) -> Variables {
    let (state, mut back) = (ctx.state(), variables.clone());
    let Some(open) = state.activity(id) else { return back };
    let ActivityState::Call(Call { child: Some(child), .. }) = &open.state else { return back };
    let now = |name: &str| state.variable(open.branch, name);
    called::inside(ctx, *child, |there| {
        let there = there.state();
        if ctx.model.gives_back() {
            back.retain(|name, value| {
                there.has_changed_since_start(name) || now(name) != Some(value)
            });
        }
        let undone = there.account().changes_since(0).filter(|it| {
            it.occasion == Occasion::Undo && it.holder == Holder::Region(Instance::ROOT_REGION)
        });
        for (name, lost) in undone.flat_map(|it| &it.before) {
            let is_held = lost.as_ref().zip(now(name)).is_some_and(|it| stands_for(it.0, it.1));
            if !variables.contains_key(name) && is_held {
                back.insert(name.clone(), Value::Null);
            }
        }
    });
    back
}

/// A call hands back only what it has changed. Otherwise its old copy would undo what others have
/// changed meanwhile.
fn leave_out_unchanged(ctx: &Ctx<'_>, id: LocalId, back: &mut Variables) {
    let Some(call) = ctx.state().activity(id) else { return };
    for it in rests::changed(ctx.state(), call.branch, call.revision, 0) {
        if back.get(&it.name).is_some_and(|value| it.was(value)) {
            back.remove(&it.name);
        }
    }
}

/// Sets the variables that a call keeps for its own output parameters.
fn keep_own(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    rules: &CallActivity,
    all: &Variables,
    mapped: Variables,
) {
    let mut variables = if rules.own.all_out { all.clone() } else { Variables::new() };
    variables.extend(mapped);
    if !variables.is_empty() {
        ctx.emit(LocalsSet { branch, variables });
    }
}

/// The variables of a called instance that throws an error or escalation. The catching event sees
/// those that the call maps. Missing ones are null.
fn results(ctx: &mut Ctx<'_>, id: LocalId, variables: &Variables) {
    let activity = ctx.state().activity(id).expect("the caller has seen that it is open");
    let (branch, element) = (activity.branch, activity.element);
    let bpmn::ElementKind::CallActivity(rules) = &ctx.element(element).kind else { return };
    let mut back = if rules.all_out { handed_back(ctx, id, variables) } else { Variables::new() };
    for mapping in &rules.outputs {
        let mapped = evaluate::mappings_over(ctx, variables, std::slice::from_ref(mapping));
        back.extend(mapped.unwrap_or_default());
    }
    leave_out_unchanged(ctx, id, &mut back);
    ctx.bring(branch, element, &back);
}

/// The call has ended, because its called instance has.
pub(crate) fn close(ctx: &mut Ctx<'_>, id: LocalId) {
    ctx.emit(CallCompleted { activity: id, at: ctx.now });
    region::close_attached(ctx, id);
}
