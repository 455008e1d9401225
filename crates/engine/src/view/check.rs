//! Checks what must always be true of an instance between two steps. Tests run this after every
//! step.

use bpmn::{ElementKind, SubProcessKind};

use crate::account;
use crate::approval::{self, lost_refusals, valid_decisions};
use crate::element::{compensation, waiting};
use crate::event::{IncidentCode, Parcel, Purpose, Wait};
use crate::flow::join;
use crate::instance::{ActivityState, Instance, Place, Status};
use crate::key::LocalId;
use crate::model::Model;
use crate::view::standing;

/// Everything that is wrong with `state`. Empty if it is correct.
#[must_use]
pub fn check(model: &Model, state: &Instance) -> Vec<String> {
    let mut wrong = Vec::new();
    // A start that is only proposed has nothing but dispatches.
    if state.proposal().is_some() {
        return wrong;
    }
    ids(state, &mut wrong);
    tokens(model, state, &mut wrong);
    regions(model, state, &mut wrong);
    aside(state, &mut wrong);
    activities(state, &mut wrong);
    watchers(model, state, &mut wrong);
    loops(state, &mut wrong);
    leftovers(model, state, &mut wrong);
    ending(state, &mut wrong);
    waking(state, &mut wrong);
    work_items(model, state, &mut wrong);
    decisions(model, state, &mut wrong);
    if standing::current(model, state, usize::MAX).len() != standing::current_count(model, state) {
        wrong.push("the standing counts other places than it lists".to_owned());
    }
    wrong
}

/// A decision is marked as undone exactly if no valid visit and no open task has it.
fn decisions(model: &Model, state: &Instance, wrong: &mut Vec<String>) {
    let held = valid_decisions::held(model, state);
    for decision in state.decisions().iter() {
        if held.contains_key(&decision.revision) == decision.undone.is_some() {
            wrong.push(format!("what undid it, if anything did, is not known of {decision:?}"));
        }
    }
    let newest = state.last_transition().map(|newest| newest.revision);
    if newest != held.last_key_value().map(|(revision, _)| *revision) {
        wrong.push(format!("{newest:?} is not the newest decision that holds"));
    }
    // People who decided a visit alone take part in it only by that decision.
    for (_, visit) in state.visits_that_stand() {
        let Some(done) = visit.done.as_deref().filter(|done| done.automatic.is_none()) else {
            continue;
        };
        let by = |name: &String| visit.decided.iter().any(|decision| decision.operator == *name);
        // A person from a temporary step may appear next to a person who was skipped.
        let is_plain = done.vote.is_none() && visit.steps.is_empty();
        if is_plain && !done.handlers.iter().all(by) {
            wrong.push(format!("{:?} have decided at a visit without a decision", done.handlers));
        }
    }
}

fn ids(state: &Instance, wrong: &mut Vec<String>) {
    let known = state.activities().keys().chain(state.branches().keys());
    let known = known.chain(state.regions().keys()).chain(state.incidents().keys());
    for id in known.chain(state.parcels().keys()) {
        if *id >= state.next_id() {
            wrong.push(format!("id {id} was never given out"));
        }
    }
}

/// Every living branch has one token, and the place of the token knows the branch.
fn tokens(model: &Model, state: &Instance, wrong: &mut Vec<String>) {
    for (id, branch) in state.branches().iter() {
        match branch.at {
            Place::Moving => wrong.push(format!("branch {id} is still on the move")),
            Place::Activity(activity) => match state.activity(activity) {
                None => wrong.push(format!("branch {id} is at closed activity {activity}")),
                Some(it) if it.branch != *id => {
                    wrong.push(format!("activity {activity} belongs to another branch than {id}"));
                }
                Some(_) => {}
            },
            Place::Forked(region) => {
                if !state.regions().get(&region).is_some_and(|region| region.open) {
                    wrong.push(format!("branch {id} waits for closed region {region}"));
                }
            }
            Place::Arrived(join, flow) => {
                let gateway = model.definition().element(join);
                if !join::is_join(gateway) || !gateway.incoming.contains(&flow) {
                    wrong.push(format!("branch {id} waits at {}, which is no join", gateway.id));
                }
            }
            Place::Merged(_) | Place::Ended | Place::Away => {
                // A compensation handler inside a run of a repeated activity sees the variables of
                // the run.
                let region = state.region(branch.region);
                let run = region.element.filter(|_| region.activity.is_some());
                let can_be_undone = run.is_some_and(|element| {
                    model.definition().element(element).extras().compensated_by.is_some()
                });
                let names = run.and_then(|element| model.run_names(element));
                let is_copy = |name: &str| names.is_some_and(|names| !names.is_own(name));
                if !branch.locals.keys().all(|it| is_copy(it)) && !can_be_undone {
                    wrong.push(format!("branch {id} holds nothing but variables of its own"));
                }
            }
        }
        let open = state.regions().get(&branch.region).is_some_and(|region| region.open);
        if branch.at.is_leaf() && !open {
            wrong.push(format!("branch {id} lives in closed region {}", branch.region));
        }
    }
}

/// Open regions have living branches, and form a tree.
fn regions(model: &Model, state: &Instance, wrong: &mut Vec<String>) {
    for (id, region) in state.regions().iter() {
        if region.open && !state.is_alive(*id) && !may_be_empty(model, state, *id) {
            wrong.push(format!("region {id} is open but nothing lives in it"));
        }
        if let Some(parent) = region.parent {
            match state.branches().get(&parent) {
                Some(branch) if branch.region < *id => {}
                _ => wrong.push(format!("region {id} does not hang below an older one")),
            }
            let held_by = state.branches().get(&parent).map(|branch| branch.at);
            let is_held = match region.activity {
                Some(activity) => {
                    let holder = state.activity(activity).map(|it| it.state.region());
                    held_by == Some(Place::Activity(activity)) && holder == Some(Some(*id))
                }
                // The branch that forked is further back and will come again.
                None if state.is_aside(*id) => held_by.is_some_and(|at| !at.is_over()),
                // A complex gateway has gone on with the branch that forked.
                None if !region.passed.is_empty() => true,
                None => held_by == Some(Place::Forked(*id)),
            };
            if region.open && !is_held {
                wrong.push(format!("region {id} is open but its parent does not wait for it"));
            }
        }
        for branch in &region.branches {
            if state.branches().get(branch).is_none_or(|branch| branch.region != *id) {
                wrong.push(format!("region {id} names branch {branch} of another region"));
            }
        }
    }
}

/// A region visit is set aside exactly if a token went back out of it and will come again.
fn aside(state: &Instance, wrong: &mut Vec<String>) {
    for (id, region) in state.regions().iter() {
        let is_away = |branch: &LocalId| state.branch(*branch).at == Place::Away;
        if region.branches.iter().any(is_away) != state.is_aside(*id) {
            wrong.push(format!("region {id} waits for a token that does not come, or the reverse"));
        }
        if !region.open && state.kept().contains_key(id) {
            wrong.push(format!("region {id} is closed, but would be entered again"));
        }
    }
}

/// An open ad-hoc sub-process may have no tokens while it waits for activities to be started, and
/// so may a paused loop before its first runs.
fn may_be_empty(model: &Model, state: &Instance, region: LocalId) -> bool {
    if region == Instance::ROOT_REGION {
        return is_stopped_at_its_end(state);
    }
    let visit = state.region(region);
    let Some(activity) = visit.activity.and_then(|id| state.activity(id)) else { return false };
    let kind = &model.definition().element(activity.element).kind;
    let is_ad_hoc = matches!(kind, ElementKind::SubProcess { kind: SubProcessKind::AdHoc(_), .. });
    match &activity.state {
        ActivityState::SubProcess { .. } => is_ad_hoc,
        ActivityState::Loop(state) => state.paused.is_some(),
        _ => false,
    }
}

/// Open work always belongs to a living token.
fn activities(state: &Instance, wrong: &mut Vec<String>) {
    for (id, activity) in state.activities().iter() {
        if let Some(host) = activity.state.host() {
            let scope = state.regions().get(&host).is_some_and(|region| region.open);
            if state.activity(host).is_none() && !scope {
                wrong.push(format!("activity {id} watches {host}, which is closed"));
            }
            continue;
        }
        let held = state.branches().get(&activity.branch).map(|branch| branch.at);
        if held != Some(Place::Activity(*id)) {
            wrong.push(format!("activity {id} is open but no token is there"));
        }
        let holds = matches!(
            activity.state,
            ActivityState::SubProcess { .. }
                | ActivityState::Loop(_)
                | ActivityState::Compensation { .. }
        );
        if holds
            && !activity
                .state
                .region()
                .is_some_and(|region| state.regions().get(&region).is_some_and(|r| r.open))
        {
            wrong.push(format!("activity {id} is open but its region is not"));
        }
    }
}

/// A timer or subscription that watches something is an event of that open activity or scope.
fn watchers(model: &Model, state: &Instance, wrong: &mut Vec<String>) {
    let definition = model.definition();
    for (id, activity) in state.activities().iter() {
        let Some(host) = activity.state.host() else { continue };
        if is_acknowledge(&activity.state) && host == Instance::ROOT_REGION {
            continue;
        }
        let element = definition.element(activity.element);
        let watched = state.activity(host);
        let fits = match (&element.kind, watched) {
            (ElementKind::UserTask(task), Some(open)) => {
                let deadline = deadline_of(&activity.state);
                let is_timeout = matches!(&activity.state, ActivityState::Timer(timer) if matches!(timer.purpose, Purpose::Timeout(_)));
                open.element == activity.element
                    && matches!(open.state, ActivityState::Task(_))
                    && (is_timeout || deadline.is_some_and(|it| it < task.rules().deadlines.len()))
            }
            (ElementKind::BoundaryEvent { host, .. }, Some(open)) => open.element == *host,
            (ElementKind::StartEvent(_), None) => {
                let scope = state.regions().get(&host);
                let event = element.parent.map(|parent| definition.element(parent));
                scope.is_some_and(|scope| event.is_some_and(|event| event.parent == scope.element))
            }
            (ElementKind::CatchEvent(_) | ElementKind::ReceiveTask { .. }, Some(open)) => {
                open.state == ActivityState::Gate
            }
            _ => false,
        };
        if !fits {
            wrong.push(format!("{} watches {host} as {id}, which is not its place", element.id));
        }
        if let ActivityState::Subscription(subscription) = &activity.state
            && let Wait::Condition { trigger } = subscription.wait
            && model.condition_of(activity.element, trigger).is_none()
        {
            wrong.push(format!("{id} waits for a condition that {} does not have", element.id));
        }
    }
}

/// The timer for the acknowledgement of the start watches the whole process.
fn is_acknowledge(state: &ActivityState) -> bool {
    matches!(state, ActivityState::Timer(timer) if timer.purpose == Purpose::Acknowledge)
}

/// The deadline of a task that a timer is for, if it is for one.
fn deadline_of(state: &ActivityState) -> Option<usize> {
    match state {
        ActivityState::Timer(timer) => match timer.purpose {
            Purpose::Deadline(index) => usize::try_from(index).ok(),
            Purpose::Event | Purpose::Acknowledge | Purpose::Timeout(_) => None,
        },
        _ => None,
    }
}

/// The runs of a loop are the branches of its region visit. Each is open or done.
fn loops(state: &Instance, wrong: &mut Vec<String>) {
    for (id, activity) in state.activities().iter() {
        let ActivityState::Loop(found) = &activity.state else { continue };
        let runs = found.region.and_then(|region| state.regions().get(&region));
        let Some(runs) = runs.map(|region| &region.branches) else { continue };
        let lives = |run: &&LocalId| state.branch(**run).at.is_leaf();
        let living = runs.iter().filter(lives).count();
        if living + found.done as usize != runs.len() {
            let done = found.done;
            let made = runs.len();
            wrong.push(format!("loop {id} made {made} runs: {living} live, {done} are done"));
        }
        if found.plan.total.is_some_and(|total| runs.len() > total as usize) {
            wrong.push(format!("loop {id} made more runs than it plans"));
        }
        if found.plan.sequential && living > 1 {
            wrong.push(format!("loop {id} makes one run at a time, but {living} live"));
        }
        if found.outputs.keys().any(|index| *index as usize >= runs.len()) {
            wrong.push(format!("loop {id} has a result of a run that was never made"));
        }
    }
}

/// Data about ended things belongs to things that existed.
fn leftovers(model: &Model, state: &Instance, wrong: &mut Vec<String>) {
    for (id, region) in state.regions().iter() {
        let is_fork = region.element.is_some() && region.activity.is_none();
        if is_fork && !(region.variables.is_empty() && region.compensable.is_empty()) {
            wrong.push(format!("region {id} of a fork holds what a scope holds"));
        }
        if !is_fork && !region.passed.is_empty() {
            wrong.push(format!(
                "region {id} is no fork, but a join has gone on without a part of it"
            ));
        }
        for gateway in &region.passed {
            if !join::is_join(model.definition().element(*gateway)) {
                wrong.push(format!("region {id} was passed by what is no join"));
            }
        }
        for done in &region.compensable {
            let inner = done.inner.map(|inner| state.regions().get(&inner));
            let is_over = match inner {
                None => true,
                Some(None) => false,
                Some(Some(inner)) => !inner.open && inner.element == Some(done.element),
            };
            if done.visit == 0 || done.visit > state.visits(done.element) || !is_over {
                wrong.push(format!("region {id} would undo what never completed: {done:?}"));
            }
        }
    }
    for (id, activity) in state.activities().iter() {
        if let ActivityState::Compensation { undoing: Some(undoing), .. } = &activity.state
            && state.regions().get(undoing).is_none_or(|region| region.open)
        {
            wrong.push(format!("compensation {id} undoes {undoing}, which is not over"));
        }
    }
    for (id, parcel) in state.parcels() {
        let about = match parcel {
            Parcel::ReturnIntoChild { back, .. } => Some(back.call),
            Parcel::StartChild { call: about, .. }
            | Parcel::Subscribe { subscription: about, .. }
            | Parcel::Unsubscribe { subscription: about, .. } => Some(*about),
            Parcel::CancelChild { .. }
            | Parcel::UndoChild { .. }
            | Parcel::RedoChild { .. }
            | Parcel::ToChild { .. }
            | Parcel::ToParent { .. }
            | Parcel::Message { .. }
            | Parcel::Signal { .. } => None,
        };
        if about.is_some_and(|about| about >= *id) {
            wrong.push(format!("parcel {id} is about something younger than itself"));
        }
        if matches!(parcel, Parcel::ToParent { .. }) && state.parent().is_none() {
            wrong.push(format!("parcel {id} is for a caller that there is not"));
        }
    }
}

/// True if the last check keeps the instance from ending.
fn is_stopped_at_its_end(state: &Instance) -> bool {
    state.incidents().values().any(|it| it.code.is_of_last_check())
}

/// Something is open in a running instance. A finished one may only undo its work.
fn ending(state: &Instance, wrong: &mut Vec<String>) {
    let lives = state.branches().values().any(|branch| branch.at.is_leaf());
    match state.status() {
        Status::Running if !lives && !is_stopped_at_its_end(state) => {
            wrong.push("nothing lives, but there is no outcome".into())
        }
        Status::Running => {}
        Status::Finished if state.undoes_after_its_end() => {
            let mut living = state.branches().iter().filter(|(_, it)| it.at.is_leaf());
            if !living.all(|(id, it)| it.path.is_empty() || compensation::is_handler(state, *id)) {
                wrong.push("finished, but more is open than the undoing of its work".into());
            }
        }
        Status::Finished => {
            if lives || !state.activities().is_empty() || !state.incidents().is_empty() {
                wrong.push("finished, but something is still open".into());
            }
        }
    }
}

/// Everything that waits can be woken by something, and every incident is about something open.
fn waking(state: &Instance, wrong: &mut Vec<String>) {
    let about =
        |id: LocalId| state.incidents().values().any(|incident| incident.activity == Some(id));
    let waits = |id: LocalId| waiting::waits(state, id);
    let goes_on =
        |it: &std::sync::Arc<crate::Branch>| matches!(it.at, Place::Activity(id) if !waits(id));
    let is_stuck = || state.incidents().values().any(|it| it.code == IncidentCode::StuckJoin);
    let is_held = |id: LocalId| waits(id) && (state.branches().values().any(goes_on) || is_stuck());
    for (id, activity) in state.activities().iter() {
        match &activity.state {
            ActivityState::Parked { .. }
                if !about(*id) && !waiting::undoes(state) && !is_held(*id) =>
            {
                wrong.push(format!("activity {id} is parked without a reason"));
            }
            ActivityState::Gate if !watched(state, *id) => {
                wrong.push(format!("gate {id} waits for nothing"));
            }
            ActivityState::Job(job) if job.attempts_left == 0 && !about(*id) => {
                wrong.push(format!("job {id} is exhausted without an incident"));
            }
            ActivityState::Job(job)
                if job.continues.is_some()
                    && job.retry_at.is_none()
                    && !state.is_exclusive_busy() =>
            {
                wrong.push(format!("continuation {id} will never be due"));
            }
            ActivityState::Call(call) if call.child.is_none() && !starts(state, *id) => {
                wrong.push(format!("call {id} has no child and none is being started"));
            }
            ActivityState::Task(_)
            | ActivityState::Job(_)
            | ActivityState::Timer(_)
            | ActivityState::SubProcess { .. }
            | ActivityState::Parked { .. }
            | ActivityState::Subscription(_)
            | ActivityState::Gate
            | ActivityState::Loop(_)
            | ActivityState::Call(_)
            | ActivityState::Compensation { .. } => {}
        }
    }
    for (id, incident) in state.incidents() {
        let open = match incident.activity {
            Some(activity) => {
                state.activity(activity).is_some()
                    || state.regions().get(&activity).is_some_and(|region| region.open)
            }
            None if incident.code.is_of_last_check() => state.outcome().is_none(),
            None => state
                .branches()
                .get(&incident.branch)
                .is_some_and(|branch| matches!(branch.at, Place::Arrived(..))),
        };
        if !open {
            wrong.push(format!("incident {id} is about nothing that is open"));
        }
    }
    let works = state.branches().values().any(|branch| matches!(branch.at, Place::Activity(_)));
    let told = state.incidents().values().any(|incident| incident.activity.is_none());
    if state.status() == Status::Running && !works && !told {
        wrong.push("every branch waits at a join and no incident says so".into());
    }
}

fn starts(state: &Instance, call: LocalId) -> bool {
    state.parcels().values().any(|parcel| match parcel {
        Parcel::StartChild { call: of, .. } => *of == call,
        _ => false,
    })
}

fn watched(state: &Instance, host: LocalId) -> bool {
    state.activities().values().any(|activity| activity.state.host() == Some(host))
}

/// A task is open as long as its votes do not decide it. Each of its work items is in one unit, and
/// the items whose turn it is are open.
fn work_items(model: &Model, state: &Instance, wrong: &mut Vec<String>) {
    let mut own_ids = 0;
    for (id, activity) in state.activities().iter() {
        let ActivityState::Task(task) = &activity.state else { continue };
        own_ids += task.items.keys().filter(|item| *item != id).count();
        for item in task.items.keys() {
            let holders = task.units.iter().flat_map(|unit| &unit.items).filter(|it| *it == item);
            if holders.count() != 1 {
                wrong.push(format!("work item {item} of task {id} is not in one unit"));
            }
            if state.item(*item).map(|(task, _)| task) != Some(*id) {
                wrong.push(format!("work item {item} is not known to be of task {id}"));
            }
        }
        let in_units: usize = task.units.iter().map(|unit| unit.items.len()).sum();
        if in_units != task.items.len() || task.units.iter().any(|unit| unit.items.is_empty()) {
            wrong.push(format!("the units of task {id} are empty or name what it does not have"));
        }
        if task.open_items().next().is_none() {
            wrong.push(format!("task {id} waits for nobody"));
        }
        let rules = approval::rules_of(model, activity);
        if let Some(verdict) = approval::verdict(rules, task) {
            let word = verdict.decision.as_deref().unwrap_or(crate::APPROVE);
            // What an earlier instance of a call has lost is not known here, nor who has changed a value in a call.
            let may_wait = state.parent().is_some()
                || (model.has_calls() && state.has_had_objection(activity.element))
                || account::reading(model, state, |ctx| lost_refusals::is_awaited(ctx, *id));
            if crate::is_refusal(word) || !may_wait {
                wrong.push(format!("task {id} is open, but its votes decide it as `{word}`"));
            }
        }
        let turns = approval::turns(model.definition().element(activity.element), rules, task);
        for (item, opens) in &turns {
            if task.items[item].is_open() != *opens {
                wrong.push(format!("work item {item} of task {id} is open out of turn, or not in"));
            }
        }
        if turns.len() != task.items.values().filter(|item| item.is_pending()).count() {
            wrong.push(format!("a unit of task {id} has decided, but somebody of it is to act"));
        }
    }
    if own_ids != state.items_with_ids() {
        wrong.push("a work item is known that no open task has".into());
    }
}
