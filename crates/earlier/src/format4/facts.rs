//! Turns the facts of one step of format 4 into today's.
//!
//! Every old fact becomes one new fact, and no id changes. What today's engine records in addition is
//! put between them, so a revision never falls. Nothing is decided again.

use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind, Text};
use engine::{
    ActivityState, BeganBeside, EffectKeyKept, Event, Holder, Instance, ItemState, ItemUnit,
    ItemsAdded, Job, Key, LocalId, Millis, Model, NewItem, Parcel, PastAccepted, Readmission,
    RootCaller, StepRemoved, StepTaken, StraightBack, Subscription, Task, TaskData, TaskOrigin,
    ValuesKept, Visit, Wait, WentStraightBack, WorkItem, earlier,
};
use serde_json::{Value, json};

use super::schema::{list, number, text, today, variant};
use super::{Reason, digest_of};

/// The operator of facts that nobody has asked for.
const UPGRADE: &str = "upgrade-data";

/// New work items, and all units of their task.
type Seats = (Vec<NewItem>, Vec<ItemUnit>);

/// One step, as far as it is converted.
pub(super) struct NewStep<'a> {
    model: &'a Model,
    pub(super) after: Instance,
    pub(super) events: Vec<Event>,
    /// The branch of the newest fact that has one.
    acting: Option<LocalId>,
    has_gone_back: bool,
    /// The visits that the last cut has taken off a path.
    cut: Vec<Visit>,
}

impl<'a> NewStep<'a> {
    /// `root` is the root of the family, for the start of a called instance.
    pub(super) fn of(
        model: &'a Model,
        before: &Instance,
        (now, facts): (Millis, &[Value]),
        root: Option<Key>,
    ) -> Result<Self, Reason> {
        let (after, events, cut) = (before.clone(), Vec::new(), Vec::new());
        let mut step = Self { model, after, events, acting: None, has_gone_back: false, cut };
        step.acting = facts.iter().find_map(|it| step.branch_of(variant(it).1));
        for (name, fact) in facts.iter().map(variant) {
            step.acting = step.branch_of(fact).or(step.acting);
            step.convert(before, name, fact.clone())?;
            if let Some(root) = root.filter(|_| name == "Instance.Started.called") {
                step.emit(RootCaller { root });
            }
        }
        for event in earlier::facts_behind(model, before, &step.events, now) {
            step.emit(event);
        }
        Ok(step)
    }

    /// Adds what an instance needs to go on after its last old step. Returns what its past lacks.
    pub(super) fn end(&mut self) -> Result<Vec<String>, Reason> {
        self.keep_job_keys();
        let (debts, notices): (Vec<_>, Vec<_>) = match self.after.outcome() {
            None => earlier::debts_left_behind(self.model, &self.after).into_iter().unzip(),
            Some(_) => Default::default(),
        };
        if !debts.is_empty() {
            self.emit(PastAccepted { debts });
        }
        match engine::check(self.model, &self.after).first() {
            None => Ok(notices),
            Some(wrong) => Err(format!("today's engine could not go on with it: {wrong}")),
        }
    }

    fn convert(&mut self, before: &Instance, name: &str, mut fact: Value) -> Result<(), Reason> {
        let (branch, waiting) = (self.acting.unwrap_or_default(), self.after.inserted().clone());
        match name {
            "Variable.Set" => self.keep_values(&fact)?,
            "Token.Entered" => self.before_entering(branch, &fact)?,
            "Task.Opened.plain" => {
                fact["items"] =
                    json!([new_item(&json!({"id": fact["task"], "data": fact["data"]}))]);
                fact["units"] = json!([ItemUnit::of(today(&fact["task"])?)]);
            }
            "Task.Opened" | "Task.ItemsAdded" => {
                fact["items"] = list(&fact["items"]).iter().map(new_item).collect();
            }
            // The reject of a step did not decide its node. The vote itself keeps the word.
            "Task.Decided" if fact["decision"] == engine::REJECT && self.is_step(&fact)? => {
                fact["decision"] = Value::Null;
            }
            "Task.StepRemoved" if fact["by"].is_null() => {
                self.emit(StepTaken { step: today(&fact["step"])?, branch });
                return Ok(());
            }
            "Job.Created.listener" => self.renumber_listener(&mut fact)?,
            "Call.ParcelQueued" => rename_parcel(&mut fact["content"]),
            "Incident.Stopped.parked" => {
                fact["stage"] = if fact["leaving"] == true { "Leaving" } else { "Entering" }.into();
            }
            "Back.WentBack" => self.has_gone_back = true,
            "Back.PathCut" => {
                let path = &self.after.branch(branch).path;
                let kept = walked(path).get(today::<usize>(&fact["kept"])?).copied();
                self.cut = path[kept.unwrap_or(path.len())..].to_vec();
                fact["kept"] = (path.len() - self.cut.len()).into();
            }
            "Back.Readmitted" => {
                let (old, people) = (&fact["readmission"], list(&fact["readmission"]["people"]));
                let vote = (!people.is_empty()).then(|| task_of(people));
                fact["readmission"] = json!(Readmission { kind: today(&old["kind"])?, vote });
            }
            "Back.StraightBackPlanned" => fact["plan"] = json!(self.plan(before, branch, &fact)?),
            _ => {}
        }
        let path = Vec::from_iter(name.split('.').take(2));
        let event = path.into_iter().rfold(fact, |inner, name| Value::from_iter([(name, inner)]));
        self.emit(today::<Event>(&event)?);
        // Today a step that was taken comes again when its visit is undone. It did not then.
        if name == "Back.PathCut" {
            let again = self.after.inserted().keys().filter(|it| !waiting.contains_key(it));
            for step in Vec::from_iter(again.copied()) {
                self.emit(StepRemoved { step, by: UPGRADE.into() });
            }
        }
        Ok(())
    }

    fn emit(&mut self, fact: impl Into<Event>) {
        let event = fact.into();
        self.after.apply(&event);
        self.events.push(event);
    }

    fn branch_of(&self, fact: &Value) -> Option<LocalId> {
        let id = |name: &str| fact[name].as_u64().and_then(|it| it.try_into().ok()).map(LocalId);
        let of_item = id("item").and_then(|it| Some(self.after.item(it)?.0));
        let activity =
            ["task", "job", "timer", "subscription", "activity"].into_iter().find_map(id);
        id("branch").or_else(|| Some(self.after.activity(activity.or(of_item)?)?.branch))
    }

    fn is_step(&self, fact: &Value) -> Result<bool, Reason> {
        let task = self.after.task(today(&fact["task"])?);
        Ok(task.is_some_and(|it| matches!(it.origin, TaskOrigin::Inserted { .. })))
    }

    /// The old program kept all variables when a task opened. Today each write is kept instead.
    fn keep_values(&mut self, fact: &Value) -> Result<(), Reason> {
        let mut kinds = self.model.definition().elements.iter().map(|it| &it.kind);
        if kinds.any(|it| matches!(it, ElementKind::UserTask(task) if task.rules().back.restore)) {
            let names = fact["variables"].as_object().into_iter().flatten();
            let names = names.map(|(name, _)| name.as_str().into()).collect();
            let holder = Holder::Region(today(&fact["region"])?);
            self.emit(ValuesKept { by: self.acting, holder, names });
        }
        Ok(())
    }

    /// Says how a token has come to an element without a line, where that had no fact of its own.
    fn before_entering(&mut self, branch: LocalId, fact: &Value) -> Result<(), Reason> {
        let (definition, element) = (self.model.definition(), today(&fact["element"])?);
        if let Some(flow) = today(&fact["flow"]).ok().map(|it| definition.flow(it)) {
            let numbered = format!("its file is numbered in another way today, at {}", flow.id);
            return if flow.target == element { Ok(()) } else { Err(numbered) };
        }
        let own = self.after.branch(branch);
        if let ElementKind::BoundaryEvent { host, .. } = definition.element(element).kind
            && own.path.is_empty()
        {
            let others = self.after.region(own.region).branches.iter();
            let others = others.map(|it| self.after.branch(*it)).filter(|it| !it.at.is_over());
            if let Some(it) = others.filter_map(|it| it.path.last()).rfind(|it| it.element == host)
            {
                self.emit(BeganBeside { branch, element: host, visit: it.number });
            }
        } else if let Some(plan) = own.path.last().and_then(|it| it.straight_back.as_ref())
            && !self.has_gone_back
            && plan.between.last().is_some_and(|it| it.element == element)
        {
            self.emit(WentStraightBack { branch });
        }
        Ok(())
    }

    /// A task of one person comes back to that person. The votes of a larger one were not kept, so all its
    /// people are asked again.
    fn plan(
        &self,
        before: &Instance,
        branch: LocalId,
        fact: &Value,
    ) -> Result<StraightBack, Reason> {
        let open = before.activities().iter().filter(|(_, it)| it.branch == branch);
        let mut tasks = open.filter_map(|(id, _)| before.task(*id));
        let is_of_one = !tasks.any(|it| it.items.len() > 1) && fact["plan"]["returner"] != "";
        let bare = |it: &Visit| Visit { straight_back: None, ..it.clone() };
        Ok(StraightBack {
            between: self.cut.iter().map(bare).collect(),
            vote: is_of_one.then(|| task_of(std::slice::from_ref(&fact["plan"]["returner"]))),
            guarded: today(&fact["plan"]["guarded"])?,
        })
    }

    /// A job names its listener by a number, and today's engine runs other listeners as jobs.
    fn renumber_listener(&self, fact: &mut Value) -> Result<(), Reason> {
        let (element, job_type) = (today(&fact["element"])?, text(&fact["job_type"]));
        let types = self.listener_types(element);
        let old = types.get(usize::try_from(number(&fact["handler"])).unwrap_or(usize::MAX));
        if old != Some(&Some(job_type))
            && old != Some(&None)
            && let Some(at) = types.iter().position(|it| *it == Some(job_type))
        {
            fact["handler"] = at.into();
        }
        Ok(())
    }

    /// The job types of an element's listeners. None stands for one that is computed.
    fn listener_types(&self, element: ElementIndex) -> Vec<Option<&'a str>> {
        let listeners = self.model.definition().element(element).extras().handlers.iter();
        let types = listeners.map(|it| match &it.job.job_type {
            Text::Literal(name) => Some(name.as_str()),
            Text::Expression(_) => None,
        });
        types.collect()
    }

    /// The old program opened a vote again for some of its people, and counted among these. Today `passAt`
    /// holds, so the others of an earlier round are asked too. Returns the nodes of such votes.
    pub(super) fn fill_votes(
        &mut self,
        now: Millis,
        history: impl Fn() -> Result<Vec<Value>, Reason>,
    ) -> Result<Vec<&'a str>, Reason> {
        let (state, mut nodes) = (self.after.clone(), Vec::new());
        for (id, open) in state.activities().iter() {
            let is_short = earlier::is_out_of_reach(self.model, &state, *id);
            let Some(task) = state.task(*id).filter(|_| is_short) else { continue };
            for round in history()?.iter().rev().filter_map(|it| it.get("Task.Opened")) {
                if today::<ElementIndex>(&round["element"])? == open.element
                    && let Some((items, units)) = left_out(task, round, self.after.next_id())?
                {
                    self.emit(ItemsAdded { task: *id, items, units, by: UPGRADE.into(), at: now });
                    nodes.push(self.model.definition().element(open.element).id.as_str());
                    break;
                }
            }
        }
        Ok(nodes)
    }

    /// Refuses work that today's engine would finish in another way.
    pub(super) fn check_work_under_way(&self) -> Result<(), Reason> {
        for (id, open) in self.after.activities().iter() {
            let is_listener =
                |job: &Job, at: u32| match self.listener_types(open.element).get(at as usize) {
                    Some(known) => known.is_none_or(|it| it == &*job.job_type),
                    None => job.job_type.starts_with("resolver:"),
                };
            let is_sent = |own: &Arc<str>| {
                let mut parcels = self.after.parcels().values();
                parcels.any(|it| matches!(it, Parcel::Signal { name, .. } if name == own))
            };
            let what = match &open.state {
                ActivityState::Job(job) if job.handler.is_some_and(|at| !is_listener(job, at)) => {
                    "the job of a listener that is no job today"
                }
                // Today an instance hears its own signal before the parcel leaves.
                ActivityState::Subscription(Subscription {
                    wait: Wait::Signal { name }, ..
                }) if is_sent(name) => "a signal that it has sent itself",
                _ if earlier::is_out_of_reach(self.model, &self.after, *id) => {
                    "a vote that has opened again for other and fewer people than it needs"
                }
                _ => continue,
            };
            let node = &self.model.definition().element(open.element).id;
            return Err(format!("{node} waits for {what}"));
        }
        Ok(())
    }

    /// A worker may have paid under the idempotency key of an open job, so later attempts keep that key.
    fn keep_job_keys(&mut self) {
        let state = self.after.clone();
        for (id, open) in state.activities().iter() {
            if let Some((element, visit)) = earlier::visit_of_attempt(&state, *id) {
                let node = &self.model.definition().element(open.element).id;
                let parts = (state.key(), state.generation(), node, open.visit, id);
                let key = digest_of(&raft_store::encode(&parts)[1..]);
                self.emit(EffectKeyKept { element, visit, key });
            }
        }
    }
}

/// The places on a path that the old program had too. It did not put visits back that a token skipped by
/// going straight back.
pub(super) fn walked(path: &[Visit]) -> Vec<usize> {
    let place = |it: &Visit| (it.element, it.number);
    let next = |at: &usize| {
        let skipped = match path[*at].straight_back.as_ref().map(|it| it.between.as_slice()) {
            Some([_, skipped @ .., _]) => skipped,
            _ => &[],
        };
        let behind = path[at + 1..].iter().take(skipped.len()).map(place);
        let count = if behind.eq(skipped.iter().map(place)) { skipped.len() } else { 0 };
        Some(at + 1 + count).filter(|it| *it < path.len())
    };
    std::iter::successors((!path.is_empty()).then_some(0), next).collect()
}

/// Two kinds of parcels have become one.
pub(super) fn rename_parcel(parcel: &mut Value) {
    if let Some(content) = parcel.get_mut("CallChild").map(Value::take) {
        *parcel = json!({ "StartChild": content });
    }
}

fn new_item(old: &Value) -> Value {
    let state = if old["waits"] == true { "Waiting" } else { "Open" };
    json!({"id": old["id"], "item": {
        "data": old["data"], "state": state, "duties": [], "has_veto": false,
        "substituted_from": old["substituted_from"], "added": old["added"],
    }})
}

/// The work items of an earlier `round` that a task lacks, and its units with them. None if it lacks nobody,
/// or has somebody whose place in that round is not known.
fn left_out(task: &Task, round: &Value, next: LocalId) -> Result<Option<Seats>, Reason> {
    let old: Vec<NewItem> = today(&list(&round["items"]).iter().map(new_item).collect())?;
    let units: Vec<ItemUnit> = today(&round["units"])?;
    let first = |unit: &ItemUnit| old.iter().find(|it| unit.items.first() == Some(&it.id));
    let mut places = Vec::from_iter(units.iter().filter_map(|it| Some((it, &first(it)?.item))));
    let is_in_turn = places.iter().any(|(_, item)| item.state == ItemState::Waiting);
    for item in task.items.values().filter(|it| it.added.is_none()) {
        let is_own = |it: &WorkItem| it.owner().is_some() && it.owner() == item.owner();
        let Some(own) = places.iter().position(|(_, it)| is_own(it)) else { return Ok(None) };
        places.remove(own);
    }
    let (mut items, mut units) = (Vec::new(), task.units.clone());
    for (id, (unit, item)) in (next.0..).map(LocalId).zip(places) {
        let state = if is_in_turn { ItemState::Waiting } else { ItemState::Open };
        items.push(NewItem { id, item: WorkItem { state, ..item.clone() } });
        units.push(ItemUnit { items: vec![id], ..unit.clone() });
    }
    Ok((!items.is_empty()).then_some((items, units)))
}

/// A task in which each of these people has one vote.
fn task_of(people: &[Value]) -> Arc<Task> {
    let item =
        |it| WorkItem::of(TaskData { assignee: Some(text(it).into()), ..TaskData::default() });
    let items: Vec<_> =
        (1..).map(LocalId).zip(people.iter().map(|it| Arc::new(item(it)))).collect();
    let units = items.iter().map(|(id, _)| ItemUnit::of(*id)).collect();
    Arc::new(Task { items: items.into_iter().collect(), units, origin: TaskOrigin::Flow })
}
