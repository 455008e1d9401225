//! What is always true, whatever people do: told from facts and states, and from a list of who
//! decided what that is kept here. Nothing is predicted.

use std::collections::{BTreeMap, BTreeSet};

use engine::{
    Automatic, BackEvent, BackKind, ClosedHow, Event, Instance, ItemChange, ItemState, LocalId,
    Model, NodeEntered, OutcomeClass, RouteDecided, Task, TaskDecided, TaskEvent, TaskOrigin,
    TokenEvent, VotePart, WentBack, WorkItem,
};

use super::process::{Person, Process, Rules};
use super::steps::Steps;

/// A law that was broken: its name, and how.
pub(crate) type Wrong = (&'static str, String);

/// A decision that somebody made, or that stands for one.
#[derive(Debug, Clone)]
pub(crate) struct Vote {
    pub(crate) who: String,
    pub(crate) node: String,
    pub(crate) visit: u32,
    pub(crate) is_yes: bool,
    /// What `amount` was.
    pub(crate) saw: i64,
    /// Not as somebody who drafts or assists.
    pub(crate) as_approver: bool,
    /// Somebody went back to before it.
    pub(crate) is_undone: bool,
    /// It was given at a temporary step of the node.
    pub(crate) in_step: bool,
    /// The person was asked; else an earlier vote stands for it.
    pub(crate) was_asked: bool,
}

/// What is known beside the state.
pub(crate) struct Scene<'a> {
    pub(crate) model: &'a Model,
    pub(crate) people: &'a BTreeMap<&'static str, Person>,
    /// Milliseconds since the beginning.
    pub(crate) now: u64,
    /// Who asked for the step; nobody for a timer.
    pub(crate) user: &'a str,
    /// An administrator did, who may what holders may not.
    pub(crate) by_right: bool,
}

impl Scene<'_> {
    pub(crate) fn is_off(&self, user: &str) -> bool {
        self.people.get(user).is_some_and(|person| person.is_off)
    }

    /// Who gets the work of somebody who is away, along a chain of substitutes.
    pub(crate) fn substitute(&self, user: &str) -> Option<&'static str> {
        let next = |user: &str| self.people.get(user)?.substitute(self.now);
        let mut at = next(user)?;
        for _ in 0..self.people.len() {
            let Some(further) = next(at) else { return Some(at) };
            at = further;
        }
        None
    }
}

/// The laws, and what they remember.
pub(crate) struct Laws {
    pub(crate) process: Process,
    pub(crate) votes: Vec<Vote>,
    steps: Steps,
    /// Somebody went back, so that not all that was approved stands.
    pub(crate) went_back: bool,
    /// Work items whose holder has a veto.
    rights: BTreeSet<LocalId>,
    /// Who held them when the node was last worked on.
    had_right: BTreeMap<String, BTreeSet<String>>,
    /// Who assists at a node.
    assists: BTreeSet<(String, String)>,
    /// Who had a vote at a node when it was last worked on.
    deciders: BTreeMap<String, Vec<String>>,
    /// Nodes that were left, and whether they were rejected.
    pub(crate) decided: BTreeMap<String, bool>,
    /// A return went straight back, so what it skipped counts again.
    goes_straight: bool,
    pub(crate) amount: i64,
    pub(crate) has_cost: bool,
    pub(crate) wrong: Vec<Wrong>,
}

/// The person whose part a work item is: whoever decided it, asked for help with it, or has it.
pub(crate) fn owner(item: &WorkItem) -> Option<&str> {
    match &item.state {
        ItemState::Decided { by, .. } => Some(by),
        ItemState::Closed(_) => None,
        _ => item.duties.first().map(|it| it.owner.as_str()).or(item.data.assignee.as_deref()),
    }
}

pub(crate) fn name<'a>(scene: &Scene<'a>, element: bpmn::ElementIndex) -> &'a str {
    &scene.model.definition().element(element).id
}

pub(crate) fn tasks(
    state: &Instance,
) -> impl Iterator<Item = (LocalId, &Task, bpmn::ElementIndex)> {
    let all = state.activities().iter();
    all.filter_map(|(id, activity)| Some((*id, state.task(*id)?, activity.element)))
}

pub(crate) fn is_assist(task: &Task, item: LocalId) -> bool {
    task.unit_of(item).is_some_and(|unit| unit.part == VotePart::Assist)
}

impl Laws {
    pub(crate) fn new(process: &Process) -> Self {
        Self {
            process: process.clone(),
            votes: Vec::new(),
            steps: Steps::default(),
            went_back: false,
            rights: BTreeSet::new(),
            had_right: BTreeMap::new(),
            assists: BTreeSet::new(),
            deciders: BTreeMap::new(),
            decided: BTreeMap::new(),
            goes_straight: false,
            amount: 1,
            has_cost: false,
            wrong: Vec::new(),
        }
    }

    pub(crate) fn broken(&mut self, law: &'static str, how: String) {
        self.wrong.push((law, how));
    }

    /// Looks at a step, fact by fact, and at the state it led to.
    pub(crate) fn follow(&mut self, scene: &Scene<'_>, before: &Instance, events: &[Event]) {
        self.remember(scene, before);
        let mut at = before.clone();
        let mut vetoed = Vec::new();
        let mut refused = Vec::new();
        for event in events {
            let broken = self.steps.follow(scene, &at, event, &self.votes);
            self.wrong.extend(broken);
            match event {
                Event::Task(TaskEvent::ItemChanged(it)) => {
                    let by = it.by.as_deref().unwrap_or("nobody");
                    vetoed.extend(self.change(scene, &at, it.item, &it.change, by));
                }
                Event::Task(TaskEvent::Decided(it)) if !it.is_vote => {
                    let rejects = it.decision.as_deref() == Some(engine::REJECT);
                    let (by, automatic) = (it.by.as_deref(), it.automatic.as_ref());
                    refused.extend(self.decide(scene, &at, it.task, rejects, by, automatic));
                }
                Event::Task(event) => self.follow_task(scene, &at, event),
                Event::Token(TokenEvent::Entered(NodeEntered { element, .. })) => {
                    self.decided.remove(name(scene, *element));
                }
                Event::Back(BackEvent::WentBack(went)) => self.go_back(scene, went),
                Event::Back(BackEvent::StraightBackPlanned(_)) => self.goes_straight = true,
                Event::Token(TokenEvent::Decided(RouteDecided { element, inputs, .. })) => {
                    let read = inputs.get("decision").map(expr::Value::to_json);
                    self.gateway(name(scene, *element), read.as_ref());
                }
                _ => {}
            }
            at.apply(event);
        }
        for (task, node) in vetoed {
            if at.task(task).is_some() {
                self.broken("veto", format!("{node} is still open after a veto"));
            }
        }
        for node in refused {
            if at.outcome().map(|it| it.class) != Some(OutcomeClass::Rejected) {
                self.broken("refusal", format!("{node} is rejected, and the instance goes on"));
            }
        }
        self.look(scene, before, &at);
    }

    fn follow_task(&mut self, scene: &Scene<'_>, at: &Instance, event: &TaskEvent) {
        match event {
            TaskEvent::Opened(it) if it.items.iter().all(|new| new.id != it.task) => {
                let node = name(scene, it.element);
                // Without somebody who has left, the rules may find all people and parts anew.
                if !self.deciders.get(node).is_some_and(|it| it.iter().any(|it| scene.is_off(it))) {
                    self.keep_parts(node, &it.items, &it.units, &it.origin);
                }
                self.give_rights(node, &it.items, &it.units, &it.origin);
            }
            TaskEvent::Decided(TaskDecided { task, by: Some(user), is_vote: true, .. }) => {
                self.submit(scene, at, *task, user);
            }
            TaskEvent::NodePassed(it) => {
                let node = name(scene, it.element);
                let rejects = it.decision.as_deref() == Some(engine::REJECT);
                self.decided.insert(node.to_owned(), rejects);
                let visit = at.visits(it.element);
                if let (Some(by), Automatic::Repeated { element, .. }) = (&it.by, &it.automatic) {
                    self.stands(node, visit, by, name(scene, *element));
                }
            }
            _ => {}
        }
    }

    /// Who has a right or assists, for when the node opens again.
    fn remember(&mut self, scene: &Scene<'_>, before: &Instance) {
        for (_, task, element) in tasks(before) {
            let items = task.items.iter().filter(|(id, _)| self.rights.contains(id));
            let owners: BTreeSet<String> =
                items.filter_map(|(_, item)| owner(item)).map(str::to_owned).collect();
            if !owners.is_empty() {
                self.had_right.insert(name(scene, element).to_owned(), owners);
            }
        }
        for (_, task, element) in tasks(before) {
            // Who had a vote that was passed over has one in the next round, too.
            let deciding = task.items.iter().filter(|(id, _)| !is_assist(task, **id));
            let holders = deciding.filter_map(|(_, it)| owner(it).or(it.data.assignee.as_deref()));
            let deciders: Vec<String> = holders.map(str::to_owned).collect();
            self.deciders.insert(name(scene, element).to_owned(), deciders.clone());
            for item in task.items.values() {
                let Some(who) = owner(item) else { continue };
                let part = (name(scene, element).to_owned(), who.to_owned());
                if !deciders.contains(&part.1) {
                    self.assists.insert(part);
                } else {
                    self.assists.remove(&part);
                }
            }
        }
    }

    /// Who assisted still assists after somebody went back.
    fn keep_parts(
        &mut self,
        node: &str,
        items: &[engine::NewItem],
        units: &[engine::ItemUnit],
        origin: &TaskOrigin,
    ) {
        for unit in units.iter().filter(|unit| unit.part != VotePart::Assist) {
            let items = items.iter().filter(|item| unit.items.contains(&item.id));
            // Who stands in for a voter votes.
            let own = items.filter(|it| it.item.substituted_from.is_none());
            for who in own.filter_map(|it| owner(&it.item)).map(str::to_owned) {
                let decided =
                    |vote: &Vote| vote.who == who && vote.node == node && vote.as_approver;
                let assists = self.assists.contains(&(node.to_owned(), who.clone()))
                    && !self.votes.iter().any(decided);
                if matches!(origin, TaskOrigin::Back(_)) && assists {
                    self.broken("part", format!("{who} assisted at {node}, and decides it now"));
                }
            }
        }
    }

    /// Rights belong to work items: those of a visit that begins anew by name, and those of one that
    /// somebody went back to by who had them.
    fn give_rights(
        &mut self,
        node: &str,
        items: &[engine::NewItem],
        units: &[engine::ItemUnit],
        origin: &TaskOrigin,
    ) {
        let Some(veto) = self.process.rules(node).and_then(|it| it.0.veto) else { return };
        let named = BTreeSet::from([veto.to_owned()]);
        let had = self.had_right.get(node).filter(|_| matches!(origin, TaskOrigin::Back(_)));
        let names = had.unwrap_or(&named);
        if matches!(origin, TaskOrigin::Inserted { .. }) {
            return;
        }
        for item in items {
            let unit = units.iter().find(|unit| unit.items.contains(&item.id));
            let holders = [&item.item.data.assignee, &item.item.substituted_from];
            let has = holders.into_iter().flatten().any(|it| names.contains(it));
            let votes = unit.is_some_and(|it| it.part != VotePart::Assist);
            if votes && (has || veto == "everybody") {
                self.rights.insert(item.id);
            }
        }
    }

    /// A change of a work item; gives the task if it was a veto.
    fn change(
        &mut self,
        scene: &Scene<'_>,
        at: &Instance,
        item: LocalId,
        change: &ItemChange,
        by: &str,
    ) -> Option<(LocalId, String)> {
        let (id, _) = at.item(item)?;
        let (activity, task) = (at.activity(id)?, at.task(id)?);
        let node = name(scene, activity.element);
        let rules = self.process.rules(node).map(|it| it.0.clone());
        match change {
            // A vote that counts again after going back is no new one.
            ItemChange::Decided { decision, .. } if by == scene.user => {
                let is_yes = decision.as_deref() != Some(engine::REJECT);
                let as_approver = (rules.is_some() || by != "ines") && !is_assist(task, item);
                let barred = rules.as_ref().is_some_and(Rules::bars_initiator);
                if as_approver && barred && by == "ines" {
                    self.broken(
                        "initiator",
                        format!("ines decides about the own request at {node}"),
                    );
                }
                self.votes.push(Vote {
                    who: by.to_owned(),
                    node: node.to_owned(),
                    visit: activity.visit,
                    is_yes,
                    saw: self.amount,
                    as_approver,
                    is_undone: false,
                    in_step: matches!(task.origin, TaskOrigin::Inserted { .. }),
                    was_asked: true,
                });
                (!is_yes && self.rights.contains(&item)).then(|| (id, node.to_owned()))
            }
            ItemChange::Opened | ItemChange::Waits => {
                // The vote was taken back, or is asked for again.
                let state = &at.item(item)?.1.state;
                let ItemState::Decided { by, .. } = state else { return None };
                let own = |vote: &&mut Vote| vote.who == *by && vote.node == node;
                self.votes.iter_mut().rev().find(own)?.is_undone = true;
                None
            }
            ItemChange::Passed(Automatic::Repeated { element, .. }) => {
                self.stands(node, activity.visit, by, name(scene, *element));
                None
            }
            _ => None,
        }
    }

    /// The draft was submitted. That approves nothing; what it means if the initiator has given it to
    /// somebody else is not said.
    fn submit(&mut self, scene: &Scene<'_>, at: &Instance, task: LocalId, user: &str) {
        let Some(activity) = at.activity(task) else { return };
        self.votes.push(Vote {
            who: user.to_owned(),
            node: name(scene, activity.element).to_owned(),
            visit: activity.visit,
            is_yes: true,
            saw: self.amount,
            as_approver: user != "ines",
            is_undone: false,
            in_step: false,
            was_asked: true,
        });
    }

    /// An approval stands because of an earlier one, at `source`.
    fn stands(&mut self, node: &str, visit: u32, who: &str, source: &str) {
        let own = |vote: &&Vote| vote.who == who;
        let found = self.votes.iter().rposition(|it| it.who == who && it.node == source);
        let Some(at) = found else {
            let how = format!("{who} approved nothing at {source}, which stands at {node}");
            return self.broken("dedupe_nothing", how);
        };
        let vote = self.votes[at].clone();
        let since = self.votes[at + 1..].iter().filter(own);
        let no_since = since.filter(|it| !it.is_undone && it.as_approver && !it.is_yes).count() > 0;
        let is_guarded = self.process.rules(node).is_some_and(|it| it.0.is_guarded);
        let (law, why) = if !vote.as_approver && self.process.rules(source).is_none() {
            ("dedupe_draft", "submitted the own request")
        } else if !vote.as_approver {
            ("dedupe_assist", "only assisted")
        } else if !vote.is_yes {
            ("dedupe_reject", "rejected")
        } else if vote.is_undone && !self.goes_straight {
            ("dedupe_undone", "approved in a pass that is undone")
        } else if no_since {
            ("dedupe_reject", "has rejected since")
        } else if is_guarded && vote.saw != self.amount {
            ("dedupe_guard", "saw another amount")
        } else {
            ("", "")
        };
        if !law.is_empty() {
            self.broken(law, format!("{source} stands at {node}, where {who} {why}"));
        }
        let node = node.to_owned();
        self.votes.push(Vote { node, visit, was_asked: false, ..vote });
    }

    fn go_back(&mut self, scene: &Scene<'_>, went: &WentBack) {
        self.went_back = true;
        if went.from == Some(went.to) {
            // Inside the task, to who decided before.
            return;
        }
        for undone in &went.path {
            let node = name(scene, undone.element);
            self.decided.remove(node);
            let keeps = self.process.rules(node).is_some_and(|it| it.0.only_dissenters);
            for vote in &mut self.votes {
                let others = undone.is_target
                    && (keeps || went.kind == BackKind::Retract && vote.who != went.operator);
                let is_it = vote.node == node && vote.visit == undone.visit;
                vote.is_undone |= is_it && !others;
            }
        }
    }

    /// A gateway reads what the stage before it came to.
    fn gateway(&mut self, gate: &str, read: Option<&serde_json::Value>) {
        let Some(stage) = gate.strip_prefix('g').and_then(|it| it.parse::<usize>().ok()) else {
            return;
        };
        let nodes = (0..self.process.stages[stage].tasks.len())
            .map(|task| super::process::name_of(stage, task));
        let rejected: Vec<String> =
            nodes.filter(|node| self.decided.get(node) == Some(&true)).collect();
        let reads = read.and_then(serde_json::Value::as_str) == Some(engine::REJECT);
        if reads == rejected.is_empty() {
            let how = format!("{gate} reads {read:?}, and rejected are {rejected:?}");
            self.broken("decision", how);
        }
    }

    /// A task is over; gives its node if that has to end the instance.
    fn decide(
        &mut self,
        scene: &Scene<'_>,
        at: &Instance,
        task: LocalId,
        rejects: bool,
        by: Option<&str>,
        automatic: Option<&Automatic>,
    ) -> Option<String> {
        let element = at.activity(task)?.element;
        let task = at.task(task)?;
        let node = name(scene, element).to_owned();
        let (rules, stage) = self.process.rules(&node)?;
        let (rules, is_read) = (rules.clone(), self.process.stages[stage].is_read);
        *self.decided.entry(node.clone()).or_default() |= rejects;
        let is_own = !matches!(task.origin, TaskOrigin::Inserted { .. });
        let by_people = !matches!(
            automatic,
            Some(Automatic::Deadline | Automatic::Nobody | Automatic::Skipped)
        );
        if !rejects && is_own {
            if by_people {
                self.threshold(&node, &rules, task);
            }
            if rules.needs_cost && !self.has_cost {
                self.broken("field", format!("{node} is approved without its cost"));
            }
        }
        if let (Some(by), None) = (by, automatic) {
            let own = task.items.iter().find(
                |(_, item)| matches!(&item.state, ItemState::Decided { by: it, .. } if it == by),
            );
            let has_lead = task.units.iter().any(|unit| unit.part == VotePart::Lead);
            if has_lead && own.is_some_and(|(id, _)| is_assist(task, *id)) {
                self.broken("lead", format!("{by} only assists, and decides {node}"));
            }
        }
        (rejects && !rules.by_line && !is_read).then_some(node)
    }

    /// As many different people as the rules say approve, each of them what is there now.
    fn threshold(&mut self, node: &str, rules: &Rules, task: &Task) {
        if task.units.iter().any(|unit| unit.part == VotePart::Lead) {
            return;
        }
        let (mut all, mut seen) = (0, BTreeSet::new());
        let (mut now, mut ever, mut old) = ((0, 0), (0, 0), Vec::new());
        for unit in task.units.iter().filter(|unit| unit.part == VotePart::Voter) {
            let items = unit.items.iter().filter_map(|id| task.items.get(id));
            let gone = |item: &WorkItem| matches!(item.state, ItemState::Closed(how) if how != ClosedHow::Superseded);
            let items: Vec<&WorkItem> = items.map(|it| &**it).filter(|it| !gone(it)).collect();
            all += u32::from(!items.is_empty());
            let people: Vec<&str> = items.iter().filter_map(|item| owner(item)).collect();
            let approves = !items.is_empty() && items.iter().all(|item| approves(item));
            if !approves || people.iter().any(|who| !seen.insert(*who)) {
                continue;
            }
            let saw_another = |who: &&&str| {
                let newest = self.votes.iter().rev().find(|it| it.who == **who && it.node == node);
                rules.is_guarded && newest.is_some_and(|vote| vote.saw != self.amount)
            };
            ever = (ever.0 + 1, ever.1 + unit.weight);
            if people.iter().any(|who| saw_another(&who)) {
                old.extend(people);
            } else {
                now = (now.0 + 1, now.1 + unit.weight);
            }
        }
        let is_enough = |(count, weight)| rules.how.is_enough(count, weight, all);
        if !is_enough(ever) {
            let how = format!("{node}: {} of {all} approve, not {:?}", ever.0, rules.how);
            self.broken("threshold", how);
        } else if !is_enough(now) {
            let how = format!("{node}: {old:?} approved another amount than {}", self.amount);
            self.broken("guard", how);
        }
    }
}

fn approves(item: &WorkItem) -> bool {
    matches!(&item.state, ItemState::Decided { decision, .. }
        if decision.as_deref() != Some(engine::REJECT))
}
