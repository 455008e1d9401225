//! Reads from the facts of a step which events happen, and finds their handlers.

use bpmn::{ElementIndex, EventName, FlowIndex, Handler};
use serde_json::{Value as Json, json};

use super::request::{self, Data};
use crate::APPROVE;
use crate::command::{
    ActOnInstance, ActOnItem, Command, InstanceAction, SetVariables, Variables, WorkAction,
};
use crate::ctx::Ctx;
use crate::directory::Directory;
use crate::event::{
    ActivityEvent, AssignedHow, Automatic, BackEvent, BackKind, Cause, ChildNews, ClosedHow,
    Dispatch, DispatchKind, Event, IncidentEvent, InstanceEvent, InstanceFinished, ItemChange,
    ItemChanged, NewItem, Parcel, Purpose, TaskEvent, TokenEvent, Undone, WaitEvent, WentBack,
};
use crate::instance::{ActivityState, Instance};
use crate::key::LocalId;

/// One event of a step.
#[derive(Clone)]
pub(super) struct Happening {
    /// The post-event.
    pub(super) event: EventName,
    /// Index of its fact in the step.
    pub(super) fact: usize,
    pub(super) branch: LocalId,
    /// That branch and those around it, innermost first.
    pub(super) branches: Vec<LocalId>,
    /// The node and its visit.
    pub(super) visit: Option<(ElementIndex, u32)>,
    pub(super) item: Option<LocalId>,
    flow: Option<FlowIndex>,
    /// The only handler that is called, if the event is the time of a timeout listener.
    timeout_of: Option<usize>,
    /// The person in whose name it happens.
    pub(super) person: Option<String>,
    /// Set for a submit without a person.
    pub(super) automatic: Option<Automatic>,
    /// True for the event that the command itself asks for.
    pub(super) is_own: bool,
    /// The ids that handlers get.
    pub(super) identity: Data,
    /// What else they get.
    pub(super) details: Data,
    pub(super) variables: Variables,
    /// The handlers of its pre-event.
    pub(super) asked: Vec<Named>,
    /// The handlers of the post-event.
    pub(super) told: Vec<Named>,
}

/// A handler with the name that its dispatches have.
#[derive(Clone)]
pub(super) struct Named {
    pub(super) name: String,
    pub(super) handler: Handler,
}

impl Named {
    /// A dispatch to this handler. It gets its key and its times when it opens.
    pub(super) fn dispatch(
        &self,
        happening: &Happening,
        event: EventName,
        kind: DispatchKind,
    ) -> Dispatch {
        let Handler { receiver, options, .. } = self.handler.clone();
        request::dispatch(
            event.as_str(),
            &happening.identity,
            self.name.clone(),
            receiver,
            options,
            kind,
        )
    }
}

impl Happening {
    fn new(event: EventName) -> Self {
        Self {
            event,
            branch: Instance::ROOT_BRANCH,
            branches: Vec::new(),
            fact: 0,
            visit: None,
            item: None,
            flow: None,
            timeout_of: None,
            person: None,
            automatic: None,
            is_own: false,
            identity: Data::new(),
            details: Data::new(),
            variables: Variables::new(),
            asked: Vec::new(),
            told: Vec::new(),
        }
    }

    fn by(self, person: Option<&String>) -> Self {
        Self { person: person.cloned(), ..self }
    }

    fn with(mut self, details: Json) -> Self {
        self.details.extend(request::object(details));
        self
    }

    /// The text of a detail.
    pub(super) fn detail(&self, name: &str) -> Option<&str> {
        self.details.get(name)?.as_str()
    }
}

/// A branch and those around it, innermost first.
pub(super) fn branches_around(state: &Instance, branch: LocalId) -> impl Iterator<Item = LocalId> {
    std::iter::successors(Some(branch), |id| {
        state.regions().get(&state.branches().get(id)?.region)?.parent
    })
}

/// The event that a command asks for, and the variables that it brings.
pub(super) fn own(command: &Command) -> Option<(EventName, Option<&Variables>)> {
    Some(match command {
        Command::Start(start) => (EventName::Started, Some(&start.variables)),
        Command::CompleteTask(complete) => (EventName::Submitted, Some(&complete.variables)),
        Command::Work(ActOnItem { action: WorkAction::Return(back), .. }) => {
            (EventName::Returned, Some(&back.variables))
        }
        Command::Govern(ActOnInstance { action, .. }) => match action {
            InstanceAction::Retract { .. } => (EventName::Retracted, None),
            InstanceAction::Withdraw => (EventName::Withdrawn, None),
            InstanceAction::Terminate => (EventName::Terminated, None),
            _ => return None,
        },
        _ => return None,
    })
}

/// The events of a step that have handlers or a pre-event, in order.
pub(super) fn of(ctx: &Ctx<'_>, before: &Instance, command: &Command) -> Vec<Happening> {
    if !ctx.events().iter().any(Event::is_seen) {
        return Vec::new();
    }
    let (definition, directory) = (ctx.model.definition(), ctx.library.directory());
    let is_set = |key: &str| directory.handlers.get(key).is_some_and(|it| !it.is_empty());
    if definition.handlers.is_empty()
        && !is_set(&definition.key)
        && !is_set("")
        && before.dispatches().is_empty()
    {
        return Vec::new();
    }
    let (state, own, found) = (before.clone(), own(command), Vec::new());
    let mut reader = Reader { ctx, before, directory: &directory, state, fact: 0, own, found };
    for fact in ctx.events() {
        reader.read(fact);
        reader.state.apply(fact);
        reader.fact += 1;
    }
    if let Command::SetVariables(SetVariables { activity: Some(id), .. }) = command {
        let task = before.item(*id).map_or(*id, |(task, _)| task);
        reader.for_open_items(task, EventName::Updated, None);
    }
    reader.found
}

/// Goes through the facts of a step.
struct Reader<'a> {
    ctx: &'a Ctx<'a>,
    before: &'a Instance,
    directory: &'a Directory,
    /// The instance before the fact that is read.
    state: Instance,
    /// Index of that fact.
    fact: usize,
    /// The command's own event, until it is found.
    own: Option<(EventName, Option<&'a Variables>)>,
    found: Vec<Happening>,
}

impl Reader<'_> {
    fn add(&mut self, mut it: Happening) {
        let own = self.own.take_if(|(event, _)| *event == it.event);
        (it.fact, it.is_own) = (self.fact, own.is_some());
        it.told = self.handlers(&it, it.event);
        it.asked = it.event.pre_event().map(|event| self.handlers(&it, event)).unwrap_or_default();
        if it.told.is_empty() && it.asked.is_empty() && it.event.pre_event().is_none() {
            return;
        }
        let named = if self.state.has_started() { &self.state } else { self.ctx.state() };
        it.identity = request::identity(self.ctx, named, it.visit, it.item);
        it.branches = branches_around(&self.state, it.branch).collect();
        it.variables = self.state.variables_seen(it.branch);
        it.variables.extend(own.and_then(|(_, brought)| brought.cloned()).unwrap_or_default());
        self.found.push(it);
    }

    /// The handlers of an event: those of its node or line, of the process, of the definition, and of all.
    fn handlers(&self, it: &Happening, event: EventName) -> Vec<Named> {
        let definition = self.ctx.model.definition();
        let node = it.visit.map(|(element, _)| definition.element(element).position);
        let place = it.flow.map(|flow| definition.flow(flow).position).or(node);
        let in_file = place.map(Some).into_iter().chain([None]).flat_map(|owner| {
            let all = definition.handlers.iter().enumerate();
            all.filter(move |(index, placed)| {
                placed.owner == owner && placed.timer.as_ref().map(|_| *index) == it.timeout_of
            })
        });
        let by_api = [("definition/", definition.key.as_str()), ("all/", "")].into_iter().flat_map(
            |(scope, key)| {
                let handlers = self.directory.handlers.get(key).filter(|_| it.timeout_of.is_none());
                handlers.into_iter().flatten().map(move |handler| (scope, handler))
            },
        );
        let named = |(scope, handler): (&str, &Handler)| {
            let name = handler.options.name.as_deref().unwrap_or(handler.receiver.name());
            Named { name: [scope, name].concat(), handler: handler.clone() }
        };
        let all = in_file.map(|(_, placed)| ("", &placed.handler)).chain(by_api);
        all.filter(|(_, handler)| handler.events.contains(&event)).map(named).collect()
    }

    fn at_node(&self, event: EventName, branch: LocalId, element: ElementIndex) -> Happening {
        Happening {
            branch,
            visit: Some((element, self.state.visits(element))),
            ..Happening::new(event)
        }
    }

    /// An event of a work item or task.
    fn at_item(&self, event: EventName, item: LocalId) -> Happening {
        let task = [&self.state, self.before]
            .into_iter()
            .find_map(|state| state.activity(state.item(item).map_or(item, |(task, _)| task)));
        let branch = task.map_or(Instance::ROOT_BRANCH, |task| task.branch);
        let visit = task.map(|task| (task.element, task.visit));
        Happening { branch, visit, item: Some(item), ..Happening::new(event) }
    }

    fn for_open_items(&mut self, task: LocalId, event: EventName, timeout_of: Option<usize>) {
        let items = self.state.task(task).into_iter().flat_map(|task| task.open_items());
        for item in items.map(|(id, _)| id).collect::<Vec<_>>() {
            self.add(Happening { timeout_of, ..self.held(event, item) });
        }
    }

    /// An event of a work item that names its holder.
    fn held(&self, event: EventName, item: LocalId) -> Happening {
        let holder = self.state.item(item).map(|(_, it)| request::holder(&it.data));
        self.at_item(event, item).with(holder.unwrap_or_default())
    }

    fn read(&mut self, fact: &Event) {
        match fact {
            Event::Instance(InstanceEvent::Started(it)) => {
                self.add(Happening::new(EventName::Started).by(it.initiator.as_ref()))
            }
            Event::Instance(InstanceEvent::Reopened(it)) => {
                self.add(Happening::new(EventName::Reopened).by(Some(&it.by)))
            }
            Event::Instance(InstanceEvent::Finished(finished)) => self.finished(finished),
            Event::Back(BackEvent::WentBack(went)) => self.went_back(went),
            Event::Task(fact) => self.task(fact),
            Event::Activity(ActivityEvent::Cancelled(it)) => {
                self.for_open_items(it.activity, EventName::Cancelled, None)
            }
            Event::Token(TokenEvent::FlowTaken(it)) => {
                let flow = self.ctx.model.definition().flow(it.flow);
                let taken = self.at_node(EventName::LineTaken, it.branch, flow.source);
                let details = json!({"line": flow.id, "to": self.ctx.element(flow.target).id});
                self.add(Happening { flow: Some(it.flow), ..taken.with(details) });
            }
            Event::Wait(WaitEvent::TimerFired(it)) => {
                let Some(ActivityState::Timer(timer)) =
                    self.state.activity(it.timer).map(|it| &it.state)
                else {
                    return;
                };
                match (timer.purpose, timer.host) {
                    (Purpose::Deadline(_), Some(task)) => {
                        self.for_open_items(task, EventName::DeadlinePassed, None)
                    }
                    (Purpose::Timeout(index), Some(task)) => {
                        self.for_open_items(task, EventName::DeadlinePassed, Some(index))
                    }
                    _ => {}
                }
            }
            Event::Incident(IncidentEvent::Raised(it)) => {
                let id = request::key(&self.state, it.incident);
                let details =
                    json!({"incident_id": id, "code": it.code.as_str(), "message": it.message});
                self.add(
                    self.at_node(EventName::IncidentRaised, it.branch, it.element).with(details),
                );
            }
            Event::Incident(IncidentEvent::Resolved(resolved)) => {
                let Some(it) = self.state.incidents().get(&resolved.incident) else { return };
                let id = request::key(&self.state, resolved.incident);
                let details = json!({"incident_id": id, "code": it.code.as_str()});
                self.add(
                    self.at_node(EventName::IncidentResolved, it.branch, it.element).with(details),
                );
            }
            _ => {}
        }
    }

    fn finished(&mut self, InstanceFinished { outcome, conclusion }: &InstanceFinished) {
        let cause = conclusion.as_ref().map_or(Cause::Flow, |it| it.cause);
        let event = match cause {
            Cause::Flow | Cause::Reject | Cause::Deadline | Cause::Correction => {
                EventName::Finished
            }
            Cause::Terminate
            | Cause::Void
            | Cause::Unacknowledged
            | Cause::Return
            | Cause::Caller => EventName::Terminated,
            Cause::Withdraw => EventName::Withdrawn,
            Cause::Revoke => EventName::Revoked,
        };
        let details = json!({
            "outcome": outcome.code,
            "outcome_class": outcome.class.as_str(),
            "cause": cause.as_str(),
            "reason": conclusion.as_ref().map(|it| &it.reason),
        });
        let by = conclusion.as_ref().and_then(|it| it.operator.as_ref());
        let it = Happening::new(event).by(by).with(details);
        self.add(it.clone());
        if self.state.outcome().is_none() {
            self.add(Happening { event: EventName::Ended, ..it });
        }
    }

    fn went_back(&mut self, went: &WentBack) {
        let at = |event, undone: Option<&Undone>, item| {
            let branch = undone.map_or(Instance::ROOT_BRANCH, |it| it.branch);
            Happening {
                branch,
                visit: undone.map(|it| (it.element, it.visit)),
                item,
                ..Happening::new(event)
            }
        };
        let decided_at = |element: Option<ElementIndex>| {
            let mut decisions = self.state.decisions().iter().rev();
            decisions
                .find(|it| {
                    Some(it.element) == element
                        && it.operator == went.operator
                        && it.undone.is_none()
                })
                .map(|it| it.task)
        };
        let it = match (went.kind, went.item) {
            (BackKind::Return | BackKind::ToCaller, Some(item)) => {
                self.at_item(EventName::Returned, item)
            }
            (BackKind::Return | BackKind::ToCaller | BackKind::Rejected, _) => {
                let from = went.path.iter().find(|it| Some(it.element) == went.from);
                at(EventName::Returned, from, decided_at(went.from))
            }
            (BackKind::Retract, _) => at(
                EventName::Retracted,
                went.path.iter().find(|it| it.is_target),
                decided_at(Some(went.to)),
            ),
            (BackKind::Reroute, _) => Happening::new(EventName::Rerouted),
            (BackKind::Correct, _) => Happening::new(EventName::Corrected),
            (BackKind::Reopen | BackKind::ByCaller, _) => return,
        };
        let id = |element| &self.ctx.element(element).id;
        let undone = |it: &Undone| json!({"node_id": id(it.element), "visit": it.visit, "operators": it.operators, "decision": it.decision});
        let undone: Vec<Json> = went.path.iter().map(undone).collect();
        let of_caller = self.ctx.state().parcels().values().find_map(|parcel| match parcel {
            Parcel::ToParent { news: ChildNews::Returned { to, .. }, .. } => Some(to),
            _ => None,
        });
        let to = if went.kind == BackKind::ToCaller { of_caller } else { Some(id(went.to)) };
        let details = json!({"to": to, "reason": went.reason, "undone": undone});
        self.add(it.by(Some(&went.operator).filter(|it| !it.is_empty())).with(details));
    }

    fn task(&mut self, fact: &TaskEvent) {
        match fact {
            TaskEvent::Opened(it) => {
                self.assigned(&self.at_node(EventName::Assigned, it.branch, it.element), &it.items)
            }
            TaskEvent::ItemsAdded(it) => {
                let added = self.at_item(EventName::ApproverAdded, it.task).by(Some(&it.by));
                for new in &it.items {
                    self.add(
                        Happening { item: Some(new.id), ..added.clone() }
                            .with(request::holder(&new.item.data)),
                    );
                }
                self.assigned(&Happening { event: EventName::Assigned, ..added }, &it.items);
            }
            TaskEvent::Claimed(it) => {
                self.holder_changed(it.task, Some(&it.user), None, json!({"assignee": it.user}))
            }
            TaskEvent::Unclaimed(it) => {
                self.holder_changed(it.task, Some(&it.user), None, json!({"assignee": null}))
            }
            TaskEvent::ItemChanged(changed) => self.item_changed(changed),
            TaskEvent::Decided(it) if it.is_vote => {
                let details = json!({"decision": it.decision, "opinion": it.opinion});
                self.add(
                    self.at_item(EventName::Submitted, it.task).by(it.by.as_ref()).with(details),
                );
            }
            TaskEvent::Decided(it) if it.automatic == Some(Automatic::Deadline) => {
                for (item, _) in
                    self.before.task(it.task).into_iter().flat_map(|task| task.open_items())
                {
                    self.passed(
                        self.at_item(EventName::Submitted, item),
                        &Automatic::Deadline,
                        it.decision.as_deref(),
                    );
                }
            }
            TaskEvent::NodePassed(it) => {
                let passed =
                    self.at_node(EventName::Submitted, it.branch, it.element).by(it.by.as_ref());
                self.passed(passed, &it.automatic, it.decision.as_deref());
            }
            _ => {}
        }
    }

    fn assigned(&mut self, task: &Happening, items: &[NewItem]) {
        for new in items.iter().filter(|new| new.item.is_open()) {
            self.add(
                Happening { item: Some(new.id), ..task.clone() }
                    .with(request::holder(&new.item.data)),
            );
        }
    }

    fn holder_changed(
        &mut self,
        item: LocalId,
        by: Option<&String>,
        how: Option<EventName>,
        holder: Json,
    ) {
        let from = self.state.item(item).and_then(|(_, it)| it.data.assignee.clone());
        let it =
            self.held(EventName::Updated, item).by(by).with(holder).with(json!({"from": from}));
        for event in how.into_iter().chain([EventName::HolderChanged, EventName::Updated]) {
            self.add(Happening { event, ..it.clone() });
        }
    }

    /// A submit without a person.
    fn passed(&mut self, it: Happening, why: &Automatic, decision: Option<&str>) {
        let cause = match why {
            Automatic::Repeated { .. } => "repeat",
            Automatic::Initiator => "initiator",
            Automatic::Nobody => "nobody",
            Automatic::Skipped => "skip",
            Automatic::Deadline => "timeout",
        };
        let it = Happening {
            automatic: Some(why.clone()),
            ..it.with(json!({"decision": decision, "cause": cause}))
        };
        self.add(it.clone());
        if crate::approval::is_approval(decision) {
            self.add(Happening { event: EventName::AutoApproved, ..it });
        }
    }

    fn item_changed(&mut self, ItemChanged { item, change, by, .. }: &ItemChanged) {
        let at = |event| self.at_item(event, *item).by(by.as_ref());
        let held = |event| self.held(event, *item).by(by.as_ref());
        match (change, self.own.map(|(event, _)| event)) {
            // A return that is only kept as a vote undoes nothing.
            (ItemChange::Decided { opinion, .. }, Some(EventName::Returned)) => {
                self.add(
                    at(EventName::Returned)
                        .with(json!({"to": null, "reason": opinion, "undone": []})),
                );
            }
            (ItemChange::Decided { decision, opinion }, _) => {
                self.add(
                    at(EventName::Submitted)
                        .with(json!({"decision": decision, "opinion": opinion})),
                );
            }
            (ItemChange::Passed(why), _) => {
                self.passed(at(EventName::Submitted), why, Some(APPROVE))
            }
            (ItemChange::Opened, Some(EventName::Retracted)) => {
                let both = [
                    at(EventName::Retracted).with(json!({"undone": []})),
                    held(EventName::Assigned),
                ];
                both.into_iter().for_each(|it| self.add(it));
            }
            (ItemChange::Opened, _) => self.add(held(EventName::Assigned)),
            (ItemChange::Reminded, _) => self.add(held(EventName::Reminded)),
            (ItemChange::Closed(ClosedHow::Removed), _) => {
                self.add(held(EventName::ApproverRemoved))
            }
            (ItemChange::Closed(ClosedHow::Superseded | ClosedHow::Terminated), _)
                if self.is_cancelled(*item) =>
            {
                self.add(held(EventName::Cancelled));
            }
            (ItemChange::Assigned(new), _) => {
                let how = match new.how {
                    AssignedHow::Delegated => Some(EventName::Delegated),
                    AssignedHow::Resolved => None,
                    _ => Some(EventName::Transferred),
                };
                let holder = json!({
                    "assignee": new.assignee,
                    "candidate_users": new.candidate_users,
                    "candidate_groups": new.candidate_groups,
                    "reason": new.note,
                });
                self.holder_changed(*item, by.as_ref(), how, holder);
            }
            _ => {}
        }
    }

    /// True for a closing work item that somebody had, unless a deadline submits it.
    fn is_cancelled(&self, item: LocalId) -> bool {
        let Some((task, item)) = self.state.item(item) else { return false };
        let times_out = |fact: &Event| matches!(fact, Event::Task(TaskEvent::Decided(it)) if it.task == task && it.automatic == Some(Automatic::Deadline));
        item.is_open() && !self.ctx.events().iter().any(times_out)
    }
}
