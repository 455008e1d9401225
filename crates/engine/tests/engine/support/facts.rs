//! What happened, as golden scripts print it: one line for each fact.

use std::fmt::Write as _;

use engine::*;

use super::print::{node, since};
use super::{Driver, effects};

pub fn text(driver: &Driver, event: &Event) -> String {
    match event {
        Event::Instance(event) => instance(event),
        Event::Variable(event) => variable(event),
        Event::Token(event) => token(driver, event),
        Event::Task(event) => task(driver, event),
        Event::Job(event) => job(driver, event),
        Event::Wait(event) => wait(driver, event),
        Event::Activity(event) => activity(driver, event),
        Event::Call(event) => call(driver, event),
        Event::Throw(event) => throw(driver, event),
        Event::Incident(event) => incident(driver, event),
        Event::Back(event) => back(driver, event),
        Event::Note(event) => note(event),
        Event::Effect(event) => effects::fact(driver, event),
        Event::Rule(event) => super::rules::fact(event),
        Event::Dispatch(DispatchEvent::Opened(DispatchOpened { id, dispatch: it, .. })) => {
            format!("dispatch {id} {} {} to {}", it.phase(), it.event, it.handler)
        }
        Event::Dispatch(DispatchEvent::Changed(it)) => {
            format!("dispatch {} {}", it.id, it.progress.state.as_str())
        }
        Event::Dispatch(DispatchEvent::CardChanged(it)) => format!("card {}", it.id),
    }
}

fn instance(event: &InstanceEvent) -> String {
    match event {
        InstanceEvent::Started(started) => match started.parent {
            Some(parent) => format!("called by {}", parent.instance),
            None => "started".to_owned(),
        },

        InstanceEvent::Finished(InstanceFinished { outcome, conclusion }) => match conclusion {
            Some(conclusion) => format!(
                "concluded {:?} {} by {:?} of {}",
                outcome.class,
                outcome.code,
                conclusion.cause,
                conclusion.operator.as_deref().unwrap_or("nobody")
            ),
            None => "finished".to_owned(),
        },
        InstanceEvent::Reopened(InstanceReopened { generation, by, .. }) => {
            format!("reopened by {by}, round {generation}")
        }
        InstanceEvent::Proposed(_) => "start proposed".to_owned(),
        InstanceEvent::Described(it) => format!("described {:?}", it.title),
        InstanceEvent::PastAccepted(it) => format!("accepted {} debts", it.debts.len()),
        InstanceEvent::Imported(it) => format!("imported {} from {}", it.id, it.source),
        InstanceEvent::CalledAgain(it) => format!("called again by #{}", it.call),
        InstanceEvent::Migrated(it) => format!("migrated to version {}", it.version),
        InstanceEvent::Restarted(it) => format!("round {}", it.generation),
        InstanceEvent::Suspended(suspension) => format!("suspended by {}", suspension.by),
        InstanceEvent::Resumed(InstanceResumed { by, .. }) => format!("resumed by {by}"),
        InstanceEvent::AcknowledgeAwaited(_) => "start to be acknowledged".to_owned(),
        InstanceEvent::StartAcknowledged(_) => "start acknowledged".to_owned(),
        InstanceEvent::CallerPath(path) => format!("may be returned to {}", path.nodes.join(",")),
        InstanceEvent::RootCaller(RootCaller { root }) => format!("of the family of {}", root.0),
    }
}

fn variable(event: &VariableEvent) -> String {
    match event {
        VariableEvent::Set(VariablesSet { variables, .. }) => format!("set {}", names(variables)),
        VariableEvent::Replaced(VariablesReplaced { region, variables }) => format!(
            "region {region} has again{}",
            variables
                .iter()
                .map(|(name, value)| format!(" {name}={}", value.to_json()))
                .collect::<String>()
        ),
        VariableEvent::LocalsSet(LocalsSet { branch, variables }) => {
            format!("b{branch} has {}", names(variables))
        }
        VariableEvent::LocalsCleared(LocalsCleared { branch }) => {
            format!("b{branch} forgets its own variables")
        }
        VariableEvent::ValuesKept(ValuesKept { names, .. }) => {
            format!("kept as it is: {}", names.join(" "))
        }
        VariableEvent::WritesUndone(WritesUndone { writes }) => {
            format!("{} writes are undone", writes.len())
        }
        VariableEvent::GuardedKept(GuardedKept { branch, variables }) => {
            let names: Vec<&str> = variables.keys().map(AsRef::as_ref).collect();
            format!("b{branch} keeps for later {}", names.join(","))
        }
    }
}

fn token(driver: &Driver, event: &TokenEvent) -> String {
    match event {
        TokenEvent::FlowTaken(FlowTaken { branch, flow }) => {
            format!("b{branch} takes {}", line(driver, *flow))
        }
        TokenEvent::Entered(NodeEntered { branch, element, .. }) => {
            format!("b{branch} enters {}", node(driver, *element))
        }
        TokenEvent::Decided(RouteDecided { element, inputs, flows, .. }) => {
            let flows: Vec<&str> = flows.iter().map(|flow| line(driver, *flow)).collect();
            format!(
                "decided at {} by {}: {}",
                node(driver, *element),
                names(inputs),
                flows.join(" ")
            )
        }
        TokenEvent::RegionOpened(RegionOpened { region, element, branches, .. }) => {
            let with = if branches.is_empty() { "" } else { " with " };
            format!("region {region} of {}{with}{}", node(driver, *element), ids(branches))
        }
        TokenEvent::BranchOpened(BranchOpened { region, branch }) => {
            format!("b{branch} in region {region}")
        }
        TokenEvent::BeganBeside(BeganBeside { branch, element, visit }) => {
            format!("b{branch} began beside {}.{visit}", node(driver, *element))
        }
        TokenEvent::Arrived(JoinReached { branch, element, .. }) => {
            format!("b{branch} waits at join {}", node(driver, *element))
        }
        TokenEvent::Joined(BranchesJoined { element, branches, survivor, .. }) => {
            format!("joined at {}: {} go on as b{survivor}", node(driver, *element), ids(branches))
        }
        TokenEvent::GatewayPassed(GatewayPassed { element, region }) => {
            format!("{} goes on without the rest of region {region}", node(driver, *element))
        }
        TokenEvent::BranchEnded(BranchEnded { branch }) => format!("b{branch} ended"),
        TokenEvent::RegionClosed(RegionClosed { region }) => format!("region {region} closed"),
    }
}

fn task(driver: &Driver, event: &TaskEvent) -> String {
    match event {
        TaskEvent::Opened(opened) => task_opened(driver, opened),
        TaskEvent::Claimed(TaskClaimed { task, user }) => format!("task #{task} claimed by {user}"),
        TaskEvent::Unclaimed(TaskUnclaimed { task, user }) => {
            format!("task #{task} given back by {user}")
        }
        TaskEvent::ZoneUsed(it) => format!("task #{} has its dates in {}", it.task, it.zone),
        TaskEvent::FollowUp(TaskFollowUp { task, follow_up }) => {
            format!("task #{task} follow-up at {}", since(*follow_up))
        }
        TaskEvent::SkipFailed(it) => format!("task {} not skipped: {}", it.task, it.reason),
        TaskEvent::Named(TaskNamed { task, name }) => format!("task #{task} is called {name:?}"),
        TaskEvent::ItemsAdded(ItemsAdded { task, items, by, .. }) => {
            let items: Vec<String> = items.iter().map(item_text).collect();
            format!("task #{task} gets from {by}: {}", items.join("; "))
        }
        TaskEvent::ItemChanged(ItemChanged { item, change, by, .. }) => {
            let by = by.as_ref().map(|by| format!(" by {by}")).unwrap_or_default();
            format!("item #{item} {}{by}", change_text(change))
        }
        TaskEvent::Decided(TaskDecided { task, decision, by, is_vote: true, .. }) => format!(
            "task #{task} completed by {}{}",
            by.as_deref().unwrap_or("nobody"),
            decision.as_ref().map(|it| format!(": {it}")).unwrap_or_default()
        ),
        TaskEvent::Decided(TaskDecided { task, decision, by, automatic, .. }) => format!(
            "task #{task} decided {}{}{}",
            decision.as_deref().unwrap_or("-"),
            by.as_ref().map(|by| format!(" by {by}")).unwrap_or_default(),
            automatic.as_ref().map(|why| format!(" because {why:?}")).unwrap_or_default(),
        ),
        TaskEvent::NodePassed(NodePassed { branch, element, automatic, .. }) => {
            format!("b{branch} passes {} because {automatic:?}", node(driver, *element))
        }
        TaskEvent::StepInserted(StepInserted { step, inserted }) => format!(
            "step #{step} {} {} for {}",
            if inserted.before { "before" } else { "behind" },
            node(driver, inserted.element),
            inserted.users.join(",")
        ),
        TaskEvent::StepRemoved(StepRemoved { step, by }) => {
            format!("step #{step} is removed by {by}")
        }
        TaskEvent::StepTaken(StepTaken { step, .. }) => format!("step #{step} is taken"),
    }
}

fn task_opened(driver: &Driver, opened: &TaskOpened) -> String {
    let (task, node) = (opened.task, node(driver, opened.element));
    match opened.items.as_slice() {
        [plain] if plain.id == task => {
            let data = &plain.item.data;
            format!(
                "task #{task} {node}{}{}{}",
                data.assignee.as_ref().map(|it| format!(" for {it}")).unwrap_or_default(),
                list(" users", &data.candidate_users),
                list(" groups", &data.candidate_groups),
            )
        }
        items => {
            let items: Vec<String> = items.iter().map(item_text).collect();
            format!("task #{task} {node} {:?}: {}", opened.origin, items.join("; "))
        }
    }
}

fn change_text(change: &ItemChange) -> String {
    match change {
        ItemChange::Assigned(assigned) => {
            let owed = assigned.duties.iter().map(|duty| format!(", owed to {}", duty.owner));
            let to = assigned.assignee.as_deref().unwrap_or("candidates");
            format!("{:?} to {to}{}", assigned.how, owed.collect::<String>())
        }
        ItemChange::Decided { decision, .. } => {
            format!("decided {}", decision.as_deref().unwrap_or("-"))
        }
        ItemChange::Drafted(draft) => {
            format!("draft {}", if draft.is_some() { "saved" } else { "dropped" })
        }
        ItemChange::Signed { decision, signature } => format!(
            "signs {} with {:?} {} for form {}",
            decision.as_deref().unwrap_or("-"),
            signature.kind,
            signature.reference,
            signature.form.as_deref().unwrap_or("-")
        ),
        ItemChange::Inherited(it) => {
            format!("stands for {} too{}", it.from, if it.has_veto { ", with a veto" } else { "" })
        }
        ItemChange::Passed(why) => format!("passed because {why:?}"),
        other => format!("{other:?}"),
    }
}

fn job(driver: &Driver, event: &JobEvent) -> String {
    match event {
        JobEvent::Created(JobCreated { job, element, job_type, handler: Some(_), .. }) => {
            format!("handler job #{job} {} of type {job_type}", node(driver, *element))
        }
        JobEvent::Created(JobCreated { job, element, job_type, attempts_max, .. }) => format!(
            "job #{job} {} of type {job_type}, {attempts_max} attempts",
            node(driver, *element)
        ),

        JobEvent::Activated(JobActivated { job, attempt, worker, .. }) => {
            format!("job #{job} attempt {attempt} by {worker}")
        }
        JobEvent::Released(JobReleased { job }) => format!("job #{job} offered again"),
        JobEvent::Failed(JobFailed { job, attempts_left, message, .. }) => {
            format!("job #{job} failed, {attempts_left} attempts left: {message}")
        }
        JobEvent::Scheduled(it) => format!("job {} is due", it.job),
        JobEvent::Updated(it) => format!("job {} is updated", it.job),
        JobEvent::Retried(JobRetried { job, attempts_left }) => {
            format!("job #{job} has {attempts_left} attempts again")
        }
        JobEvent::Completed(JobCompleted { job, .. }) => format!("job #{job} completed"),
    }
}

fn wait(driver: &Driver, event: &WaitEvent) -> String {
    match event {
        WaitEvent::TimerArmed(armed @ TimerArmed { timer, element, due, purpose, .. }) => {
            let zone = armed.time_zone().filter(|it| *it != "UTC");
            let zone = zone.map(|it| format!(" in {it}")).unwrap_or_default();
            let purpose = match purpose {
                Purpose::Event => String::new(),
                other => format!(" {other:?}"),
            };
            format!("timer #{timer} {}{purpose} at {}{zone}", node(driver, *element), since(*due))
        }

        WaitEvent::TimerFired(TimerFired { timer, .. }) => format!("timer #{timer} fired"),
        WaitEvent::SubscriptionOpened(SubscriptionOpened {
            subscription, element, wait, ..
        }) => {
            let wait = match wait {
                Wait::Message { name, correlation_key } => {
                    format!("message {name} with key {correlation_key}")
                }
                Wait::Signal { name } => format!("signal {name}"),
                Wait::Condition { .. } => "condition".to_owned(),
            };
            format!("#{subscription} {} waits for {wait}", node(driver, *element))
        }
        WaitEvent::SubscriptionFired(SubscriptionFired { subscription, stays, .. }) => {
            format!("#{subscription} happened{}", if *stays { ", stays open" } else { "" })
        }
        WaitEvent::ConditionChanged(ConditionChanged { subscription, holds }) => {
            format!("#{subscription} is {holds} now")
        }
        WaitEvent::GateOpened(GateOpened { activity, element, .. }) => {
            format!("gate #{activity} {}", node(driver, *element))
        }
        WaitEvent::GatePassed(GatePassed { activity, .. }) => format!("gate #{activity} passed"),
    }
}

fn activity(driver: &Driver, event: &ActivityEvent) -> String {
    match event {
        ActivityEvent::SubProcessOpened(SubProcessOpened { activity, element, .. }) => {
            format!("sub-process #{activity} {}", node(driver, *element))
        }
        ActivityEvent::SubProcessCompleted(SubProcessCompleted { activity }) => {
            format!("sub-process #{activity} completed")
        }
        ActivityEvent::LoopOpened(LoopOpened { activity, element, plan, .. }) => {
            let total = plan.total.map_or("some".to_owned(), |total| total.to_string());
            format!("loop #{activity} {} with {total} runs", node(driver, *element))
        }
        ActivityEvent::LoopRunDone(LoopRunDone { activity, index, output }) => format!(
            "loop #{activity} run {index} done{}",
            output.as_ref().map(|it| format!(": {}", it.to_json())).unwrap_or_default()
        ),
        ActivityEvent::LoopPaused(LoopPaused { activity, .. }) => {
            format!("loop #{activity} pauses")
        }
        ActivityEvent::LoopContinued(LoopContinued { activity }) => {
            format!("loop #{activity} goes on")
        }
        ActivityEvent::LoopCompleted(LoopCompleted { activity }) => {
            format!("loop #{activity} completed")
        }
        ActivityEvent::RunAdded(RunAdded { activity, by, .. }) => {
            format!("loop #{activity} gets a run from {by}")
        }
        ActivityEvent::DecisionEvaluated(DecisionEvaluated {
            decision, version, result, ..
        }) => {
            format!("decision {decision} version {version} gave {}", result.to_json())
        }
        ActivityEvent::Cancelled(ActivityCancelled { activity }) => {
            format!("#{activity} cancelled")
        }
    }
}

fn call(driver: &Driver, event: &CallEvent) -> String {
    match event {
        CallEvent::Opened(CallOpened { activity, element, definition, .. }) => format!(
            "call #{activity} {} of {} version {}",
            node(driver, *element),
            definition.key,
            definition.version
        ),
        CallEvent::ChildStarted(ChildStarted { activity, child }) => {
            format!("call #{activity} runs as {child}")
        }
        CallEvent::ChildWorked(ChildWorked { activity }) => {
            format!("call #{activity} is worked in")
        }
        CallEvent::Completed(CallCompleted { activity, .. }) => {
            format!("call #{activity} completed")
        }
        CallEvent::ParcelQueued(ParcelQueued { parcel, content, .. }) => {
            format!("parcel #{parcel}: {}", parcel_text(content))
        }
        CallEvent::ParcelDelivered(ParcelDelivered { parcel }) => {
            format!("parcel #{parcel} delivered")
        }
    }
}

fn throw(driver: &Driver, event: &ThrowEvent) -> String {
    match event {
        ThrowEvent::Error(ErrorThrown { element, code, caught_by, .. }) => format!(
            "error {code} thrown by {}, caught by {}",
            node(driver, *element),
            caught_by.map_or("nothing here", |it| node(driver, it))
        ),
        ThrowEvent::Escalation(EscalationThrown { element, code, caught_by, .. }) => format!(
            "escalation {code} thrown by {}, caught by {}",
            node(driver, *element),
            caught_by.map_or("nothing here", |it| node(driver, it))
        ),
        ThrowEvent::Compensable(ActivityCompensable { element, visit, .. }) => {
            format!("{} visit {visit} can be undone", node(driver, *element))
        }
        ThrowEvent::CompensationOpened(CompensationOpened { activity, element, .. }) => {
            format!("compensation #{activity} by {}", node(driver, *element))
        }
        ThrowEvent::Compensating(Compensating { element, visit, .. }) => {
            format!("undoing {} visit {visit}", node(driver, *element))
        }
        ThrowEvent::CompensationCompleted(CompensationCompleted { activity, .. }) => {
            format!("compensation #{activity} completed")
        }
    }
}

fn incident(driver: &Driver, event: &IncidentEvent) -> String {
    match event {
        IncidentEvent::Stopped(BranchStopped { activity, branch, element, stage, .. }) => {
            format!("b{branch} stopped as #{activity} at {} ({stage:?})", node(driver, *element))
        }

        IncidentEvent::Unparked(BranchUnparked { activity }) => format!("#{activity} tries again"),
        IncidentEvent::Raised(IncidentRaised { incident, code, message, .. }) => {
            format!("incident #{incident} {}: {message}", code.as_str())
        }
        IncidentEvent::Mended(it) => format!("{} mends incident {}", it.by, it.incident),
        IncidentEvent::Resolved(IncidentResolved { incident }) => {
            format!("incident #{incident} resolved")
        }
    }
}

fn back(driver: &Driver, event: &BackEvent) -> String {
    match event {
        BackEvent::WentBack(went) => {
            let path = went.path.iter().map(|it| {
                let target = if it.is_target { "!" } else { "" };
                format!("{}.{}{target}", node(driver, it.element), it.visit)
            });
            let path: Vec<String> = path.collect();
            format!(
                "{:?} by {} to {}{}: {}",
                went.kind,
                went.operator,
                node(driver, went.to),
                went.reason.as_ref().map(|it| format!(" ({it})")).unwrap_or_default(),
                path.join(" ")
            )
        }
        BackEvent::PathCut(PathCut { branch, kept }) => format!("b{branch} keeps {kept} visits"),
        BackEvent::Readmitted(BranchReadmitted { branch, readmission }) => {
            let people = readmission.vote.as_deref().map(people).unwrap_or_default();
            format!("b{branch} opens its next task for {people:?}")
        }
        BackEvent::BranchExcused(BranchExcused { region }) => {
            format!("region {region} does without a branch")
        }
        BackEvent::SetAside(BranchSetAside { branch, .. }) => {
            format!("b{branch} comes again, the others stay")
        }
        BackEvent::PassedAgain(ForkPassedAgain { region, lines }) => {
            let lines = lines.iter().map(|(_, branch)| format!(" b{branch}"));
            format!("region {region} goes on with{}", lines.collect::<String>())
        }
        BackEvent::RegionReopened(RegionReopened { region, done, .. }) => {
            format!("region {region} is open again, {done} runs are over")
        }
        BackEvent::StraightBackPlanned(StraightBackPlanned { branch, plan }) => {
            let people = plan.vote.as_deref().map(people).unwrap_or_default();
            format!("b{branch} goes straight back to {}", people.join(","))
        }
        BackEvent::StraightBackMissed(it) => format!("b{} can't go straight back", it.branch),
        BackEvent::WentStraightBack(WentStraightBack { branch }) => {
            format!("b{branch} has passed what it skips")
        }
        BackEvent::DecisionsUndone(told) => undone(driver, told),
        BackEvent::DebtsWaived(waived) => {
            let debts = waived.debts.iter();
            let debts =
                debts.map(|it| format!("{} at {}", it.kind.as_str(), node(driver, it.element)));
            format!("{} waives [{}]", waived.by, debts.collect::<Vec<_>>().join(", "))
        }
    }
}

fn note(event: &NoteEvent) -> String {
    match event {
        NoteEvent::CopySent(copy) => format!("copy to {}", copy.to),
        NoteEvent::CopyRead(CopyRead { user, .. }) => format!("copy read by {user}"),
        NoteEvent::RequestMade(it) => format!("asked by {}", it.by),
        NoteEvent::Commented(Commented { by, text, .. }) => format!("{by} says {text}"),
    }
}

fn line(driver: &Driver, flow: bpmn::FlowIndex) -> &str {
    driver.model.definition().flow(flow).id.as_str()
}

fn names(variables: &Variables) -> String {
    let pairs = variables.iter().map(|(name, value)| format!("{name}={}", value.to_json()));
    pairs.collect::<Vec<_>>().join(" ")
}

fn ids(ids: &[LocalId]) -> String {
    ids.iter().map(|id| format!("b{id}")).collect::<Vec<_>>().join(" ")
}

fn list(label: &str, names: &[String]) -> String {
    if names.is_empty() { String::new() } else { format!("{label} {}", names.join(",")) }
}

fn parcel_text(parcel: &Parcel) -> String {
    let names = |variables: &Variables| {
        let pairs = variables.iter().map(|(name, value)| format!(" {name}={}", value.to_json()));
        pairs.collect::<String>()
    };
    match parcel {
        Parcel::StartChild {
            call,
            definition,
            version,
            business_key,
            variables,
            caller_path: path,
        } => {
            let several =
                if path.runs > 1 { format!("; one of {}", path.runs) } else { String::new() };
            let nodes = path.nodes.join(",");
            format!(
                "start {definition} version {version} for #{call}{}{}{}{several}",
                business_key.as_ref().map(|key| format!(" key {key}")).unwrap_or_default(),
                names(variables),
                if nodes.is_empty() { nodes } else { format!("; back to {nodes}") },
            )
        }
        Parcel::CancelChild { child } => format!("cancel {child}"),
        Parcel::UndoChild { child, operator, .. } => format!("undo {child} by {operator}"),
        Parcel::RedoChild { child } => format!("redo {child}"),
        Parcel::ReturnIntoChild { child, back } => {
            format!("return {child} to {} by {}{}", back.to, back.operator, names(&back.variables))
        }
        Parcel::ToChild { child, order } => format!("tell {child}: {}", effects::order(order)),
        Parcel::ToParent { parent, news, .. } => match news {
            ChildNews::Finished { outcome, variables } => {
                format!("tell {parent}: finished {}{}", outcome.code, names(variables))
            }
            ChildNews::Error { code, .. } => format!("tell {parent}: error {code}"),
            ChildNews::Escalation { code, .. } => format!("tell {parent}: escalation {code}"),
            ChildNews::Returned { to, .. } => format!("tell {parent}: returned to {to}"),
            ChildNews::NotStarted { message } => format!("tell {parent}: {message}"),
            ChildNews::Results { variables } => format!("tell {parent}: has{}", names(variables)),
            ChildNews::Signal { name, variables } => {
                format!("tell {parent}: signal {name}{}", names(variables))
            }
            ChildNews::Worked => format!("tell {parent}: worked"),
        },
        Parcel::Message { name, correlation_key, variables, time_to_live_ms } => format!(
            "message {name} with key {correlation_key} for {time_to_live_ms}ms{}",
            names(variables)
        ),
        Parcel::Subscribe { subscription, name, .. } => {
            format!("subscribe #{subscription} to {name}")
        }
        Parcel::Unsubscribe { subscription, name, .. } => {
            format!("unsubscribe #{subscription} from {name}")
        }
        Parcel::Signal { name, variables } => format!("signal {name}{}", names(variables)),
    }
}

fn item_text(new: &NewItem) -> String {
    let item = &new.item;
    let data = &item.data;
    let mut out = format!("#{}", new.id);
    if let Some(assignee) = &data.assignee {
        let _ = write!(out, " {assignee}");
    }
    for (label, names) in [("users", &data.candidate_users), ("groups", &data.candidate_groups)] {
        if !names.is_empty() {
            let _ = write!(out, " {label} {}", names.join(","));
        }
    }
    if let Some(from) = &item.substituted_from {
        let _ = write!(out, " instead of {from}");
    }
    match &item.state {
        ItemState::Open => {}
        ItemState::Waiting => out.push_str(" waits"),
        ItemState::Decided { decision, .. } => {
            let _ = write!(out, " said {}", decision.as_deref().unwrap_or("-"));
        }
        ItemState::Closed(how) => {
            let _ = write!(out, " {how:?}");
        }
    }
    out
}

/// Those who have still to act in a task.
fn people(task: &engine::Task) -> Vec<String> {
    let pending = task.items.values().filter(|item| item.is_pending());
    pending.filter_map(|item| item.owner().map(str::to_owned)).collect()
}

/// Decisions that hold no longer, or again.
fn undone(driver: &Driver, told: &engine::DecisionsUndone) -> String {
    let named = |revisions: &[u64]| {
        let decisions = driver.instance.decisions().iter();
        let named = decisions.filter(|it| revisions.contains(&it.revision));
        let named = named.map(|it| format!("{} at {}", it.operator, node(driver, it.element)));
        named.collect::<Vec<String>>().join(", ")
    };
    let mut parts = Vec::new();
    if !told.undone.is_empty() {
        parts.push(format!("undone by {}: {}", told.operation.as_str(), named(&told.undone)));
    }
    if !told.again.is_empty() {
        parts.push(format!("holds again: {}", named(&told.again)));
    }
    parts.join("; ")
}
