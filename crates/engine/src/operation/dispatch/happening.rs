//! Finds the events of a step, and their handlers.
//!
//! What a receiver keeps a copy of is told from the difference of two states, so no operation can change
//! it in silence: `work_items.rs` compares the open work, and `changes.rs` the decisions that count and the
//! variables. Only what leaves no such trace, like a line that is taken, is read from its fact.
//!
//! Events and effects come from comparing states: a list of facts or of moves would miss cases, and the copy of a
//! receiver would drift. The key of a call is a digest of its request, so it never has two contents, even after a restore.

mod changes;
mod work_items;

use bpmn::{ElementIndex, EventName, FlowIndex, Handler};
use serde_json::{Value as Json, json};

use super::request::{self, Data};
use crate::approval::valid_decisions::Held;
use crate::command::{
    ActOnInstance, ActOnItem, Command, InstanceAction, SetVariables, Variables, WorkAction,
};
use crate::ctx::Ctx;
use crate::directory::Directory;
use crate::event::{
    Automatic, BackEvent, BackKind, Cause, ChildNews, Dispatch, DispatchKind, Event, IncidentEvent,
    InstanceEvent, InstanceFinished, Parcel, Purpose, TaskEvent, TokenEvent, Undone, VariableEvent,
    WaitEvent, WentBack,
};
use crate::instance::{ActivityState, DECISION, Holder, Instance};
use crate::key::LocalId;
use crate::model::Model;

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
    /// True if a deadline submits once for several people, any of whom could have done it.
    pub(super) is_for_anybody: bool,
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
            is_for_anybody: false,
            is_own: false,
            identity: Data::new(),
            details: Data::new(),
            variables: Variables::new(),
            asked: Vec::new(),
            told: Vec::new(),
        }
    }

    /// The call of a job, as a part of the submit `own`.
    pub(super) fn of_job(ctx: &Ctx<'_>, own: &Self, job: LocalId) -> Option<Self> {
        let (state, activity) = (ctx.state(), ctx.state().activity(job)?);
        let (branch, visit) = (activity.branch, Some((activity.element, activity.visit)));
        Some(Self {
            branch,
            branches: branches_around(state, branch).collect(),
            visit,
            item: own.item,
            identity: request::identity(ctx, state, visit, own.item),
            variables: state.variables_seen(branch),
            ..Self::new(own.event).by(own.person.as_ref())
        })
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

/// The events of a step that have handlers or a pre-event, in order. `since` is the instance before the
/// whole command, with its model; it is none if a later step of the command tells what has changed.
pub(super) fn of(
    ctx: &Ctx<'_>,
    before: &Instance,
    command: &Command,
    since: Option<(&Model, &Instance)>,
) -> Vec<Happening> {
    if since.map_or(before, |(_, it)| it).version() == ctx.state().version() {
        return Vec::new();
    }
    let (definition, directory) = (ctx.model.definition(), ctx.library.directory());
    let is_set = |key: &str| directory.handlers.get(key).is_some_and(|it| !it.is_empty());
    if definition.handlers.is_empty()
        && !is_set(&definition.key)
        && !is_set("")
        && before.dispatches().is_empty()
        && !super::synchronous::is_reached(ctx)
    {
        return Vec::new();
    }
    let mut reader = Reader {
        ctx,
        before,
        directory: &directory,
        state: before.clone(),
        next: before.clone(),
        fact: 0,
        own: own(command),
        timeout: work_items::timeout(ctx, before),
        decided: Held::new(),
        found: Vec::new(),
        returned: None,
    };
    for fact in ctx.events() {
        reader.next.apply(fact);
        reader.read(fact);
        reader.compare_items(fact);
        reader.state.apply(fact);
        reader.fact += 1;
    }
    if let Command::SetVariables(SetVariables { activity: Some(id), .. }) = command {
        let task = before.item(*id).map_or(*id, |(task, _)| task);
        reader.for_open_items(task, EventName::Updated, None);
    }
    if let Some((model, instance)) = since {
        reader.compare_with(model, instance);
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
    /// The instance after it.
    next: Instance,
    /// Index of that fact.
    fact: usize,
    /// The command's own event, until it is found.
    own: Option<(EventName, Option<&'a Variables>)>,
    /// What a deadline decides in this step.
    timeout: Option<work_items::Timeout<'a>>,
    /// The decisions that people have made in this step.
    decided: Held,
    /// A work item whose return was told, and that is about to close.
    returned: Option<LocalId>,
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
        it.variables = self.variables(it.branch, &it.branches);
        // A word that comes as a variable is stored as the decision, and hides the one before it.
        let word = own.and_then(|(_, brought)| brought?.get_key_value(DECISION));
        if let Some((name, word)) = word.filter(|_| it.event == EventName::Submitted) {
            let word = it.detail("decision").map_or_else(|| word.clone(), Into::into);
            it.variables.insert(name.clone(), word);
        }
        self.found.push(it);
    }

    /// What a branch sees at this fact, with all that is written before a token makes its next move. So an
    /// event has what its operation writes, and nothing of what the flow does after that.
    fn variables(&self, branch: LocalId, around: &[LocalId]) -> Variables {
        let (state, facts, moves) = (&self.state, self.ctx.events(), &self.ctx.moves);
        let next_move = moves.get(moves.partition_point(|before| *before <= self.fact));
        let is_seen = |region: LocalId| {
            region == Instance::ROOT_REGION
                || around
                    .iter()
                    .filter_map(|it| state.branches().get(it))
                    .any(|it| it.region == region)
        };
        let mut seen = state.variables_seen(branch);
        for fact in &facts[self.fact..next_move.map_or(facts.len(), |at| *at)] {
            let written = match fact {
                Event::Variable(VariableEvent::Set(it)) if is_seen(it.region) => &it.variables,
                Event::Variable(VariableEvent::LocalsSet(it)) if around.contains(&it.branch) => {
                    &it.variables
                }
                Event::Variable(VariableEvent::Replaced(it)) if is_seen(it.region) => {
                    let holder = Some(Holder::Region(it.region));
                    seen.retain(|name, _| state.holder_of(branch, name) != holder);
                    &it.variables
                }
                _ => continue,
            };
            seen.extend(written.iter().map(|(name, value)| (name.clone(), value.clone())));
        }
        seen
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
        let task = [&self.state, &self.next, self.before]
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
        let newest = self.next.item(item).or_else(|| self.state.item(item));
        let holder = newest.map(|(_, it)| request::holder(&it.data));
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
            Event::Task(TaskEvent::NodePassed(it)) => {
                let passed =
                    self.at_node(EventName::Submitted, it.branch, it.element).by(it.by.as_ref());
                self.passed(passed, &it.automatic, it.decision.as_deref());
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
                self.returned = Some(item);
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
}
