//! Random walks through the processes that the prover calls sound. They know nothing of its borders, kinds
//! and bounds: any person acts with any value, and takes detour after detour.
//!
//! An oracle that reads only the facts judges them, on the process with its rules and without them.

use std::collections::BTreeSet;

use bpmn::{DeadlineAction, ElementKind, FieldType, FormField, RangeUnit, RequestRule, RuleKind};
use engine::{
    ActOnInstance, ActOnItem, ActivityState, BackTo, ChildNews, Command, CompleteTask, Event,
    HearChild, IncidentEvent, Instance, InstanceAction, InstanceEvent, ItemChange, Key, LocalId,
    Millis, Operator, Outcome, OutcomeClass, Partition, Person, Position, Resubmission, ReturnTask,
    SiblingPolicy, Signature, SignatureKind, StartInstance, TaskEvent, TaskRef, VariableEvent,
    Variables, WorkAction, step,
};
use expr::Value;
use serde_json::{Value as Json, json};

use super::changed;
use super::fixture::{Firm, NOW, changes, company, list, template};

/// Most commands of one walk.
const COMMANDS_MAX: usize = 120;

pub(super) struct Dice(pub(super) u64);

impl Dice {
    pub(super) fn below(&mut self, count: usize) -> usize {
        self.0 =
            self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) as usize % count.max(1)
    }

    pub(super) fn one_of<T: Clone>(&mut self, all: &[T]) -> Option<T> {
        all.get(self.below(all.len())).cloned()
    }
}

struct Walk<'a> {
    firm: &'a Firm,
    dice: &'a mut Dice,
    people: Vec<&'a String>,
    state: Instance,
    now: Millis,
    facts: Vec<Event>,
    commands: Vec<Command>,
    /// Detours that it may still take, and the commands before the first.
    detours: usize,
    calm: usize,
}

impl Walk<'_> {
    fn send(&mut self, command: &Command) {
        let firm = self.firm;
        if let Ok(mut done) =
            step(&firm.models[0], firm, &self.state, command, self.now, &firm.limits)
        {
            // An approval is also for the values that come with it.
            done.events.sort_by_key(|it| !matches!(it, Event::Variable(_)));
            self.facts.extend(done.events);
            self.state = done.after;
            self.commands.push(command.clone());
        }
    }

    fn detour(&mut self, command: &Command) {
        let before = self.commands.len();
        if self.detours > 0 && before >= self.calm {
            self.send(command);
            self.detours -= self.commands.len() - before;
        }
    }

    fn anybody(&mut self) -> String {
        self.dice.one_of(&self.people).unwrap().clone()
    }

    fn value(&mut self, field: &FormField) -> Json {
        let (size, days) = (10_usize.pow(self.dice.below(10) as u32), self.dice.below(12));
        match field.kind {
            FieldType::Money => serde_json::from_str(&format!(
                "{}.{:02}",
                self.dice.below(size),
                self.dice.below(100)
            ))
            .unwrap(),
            FieldType::Number => json!(1 + self.dice.below(40)),
            FieldType::YesNo => json!(self.dice.below(2) == 0),
            FieldType::Choice => json!(self.dice.one_of(&field.options).unwrap().value),
            FieldType::Date => json!(format!("2026-01-{}", 18 + days)),
            FieldType::People => json!(self.anybody()),
            FieldType::Files => json!([{"name": "a.png", "reference": "a"}]),
            FieldType::Range if field.counting.unit == RangeUnit::Hours => {
                json!({"start": "2026-02-02T08:00", "end": format!("2026-02-02T{}:{}", 10 + days, 10 + self.dice.below(50))})
            }
            FieldType::Range => {
                json!({"start": "2026-02-10", "end": format!("2026-02-{}", 10 + days)})
            }
            FieldType::Table | FieldType::Request => Json::Null,
            _ => json!(format!("1234567{days}")),
        }
    }

    /// New values for the fields of the start, or for those that are entered later: for each with one chance in so many.
    fn values(&mut self, are_later: bool, chances: usize) -> Variables {
        let mut all = Variables::new();
        for field in self.firm.models[0].definition().form.iter().filter(|it| it.later == are_later)
        {
            if self.dice.below(chances) == 0 {
                all.insert(
                    field.name.as_str().into(),
                    Value::from_json(&self.value(field)).unwrap(),
                );
            }
        }
        all
    }

    fn act(&mut self) {
        let open = Vec::from_iter(self.state.activities().iter().map(|(id, it)| (*id, it.clone())));
        let Some((id, activity)) = self.dice.one_of(&open) else { return };
        let command = match &activity.state {
            ActivityState::Task(task) => {
                let items = Vec::from_iter(task.open_items().map(|it| it.0));
                return self.dice.one_of(&items).into_iter().for_each(|it| self.work(it));
            }
            ActivityState::Timer(it) if it.host.is_none() || self.dice.below(4) == 0 => {
                self.now = self.now.max(it.due);
                let fire = Command::FireTimer { timer: id, due: it.due };
                let ElementKind::UserTask(task) =
                    &self.firm.models[0].definition().element(activity.element).kind
                else {
                    return self.send(&fire);
                };
                if task.rules().deadlines.iter().any(|it| it.action == DeadlineAction::Escalate) {
                    return self.detour(&fire);
                }
                fire
            }
            ActivityState::Call(call) => {
                let outcome = Outcome {
                    class: OutcomeClass::Completed,
                    code: "admitted".into(),
                    end_node: None,
                    at: self.now,
                };
                let news = ChildNews::Finished { outcome, variables: Variables::new() };
                Command::ChildNews(HearChild { call: id, child: call.child, news, decided: true })
            }
            _ => return,
        };
        self.send(&command);
    }

    fn work(&mut self, item: LocalId) {
        let (data, people) =
            (self.state.item(item).unwrap().1.data.clone(), &self.firm.directory.people);
        let members = people
            .iter()
            .filter(|it| it.1.groups.iter().any(|it| data.candidate_groups.contains(it)));
        let offered = Vec::from_iter(members.map(|it| it.0).chain(&data.candidate_users).cloned());
        let user = data
            .assignee
            .or_else(|| self.dice.one_of(&offered))
            .unwrap_or_else(|| "admin".to_owned());
        let (operator, task) =
            (Operator { user, groups: data.candidate_groups }, TaskRef::Task(item));
        let (to, note, reason) = (self.anybody(), None, Some("so".to_owned()));
        let action = match self.dice.below(16) {
            0 => WorkAction::Transfer { to, note },
            1 => WorkAction::Delegate { to, note },
            2 | 3 => WorkAction::Resolve { opinion: None, variables: self.values(false, 4) },
            4 => {
                let position = self
                    .dice
                    .one_of(&[Position::Before, Position::After, Position::Parallel])
                    .unwrap();
                WorkAction::AddApprover { users: vec![to], position, note }
            }
            5 | 6 => {
                let resubmit =
                    self.dice.one_of(&[Resubmission::Replay, Resubmission::StraightBack]);
                let (siblings, variables) = (Some(SiblingPolicy::Cancel), Variables::new());
                WorkAction::Return(ReturnTask {
                    to: BackTo::Initiator,
                    reason,
                    siblings,
                    resubmit,
                    variables,
                })
            }
            7 => return self.retract(),
            _ => return self.decide(item, operator),
        };
        self.send(&Command::ClaimTask { task: task.clone(), operator: operator.clone() });
        let gives_back = matches!(action, WorkAction::Resolve { .. });
        let work = Command::Work(ActOnItem {
            task,
            operator,
            action,
            expected_version: None,
            dry_run: false,
        });
        if gives_back { self.send(&work) } else { self.detour(&work) }
    }

    fn retract(&mut self) {
        let Some(last) = self.state.decisions().last() else { return };
        let operator = Operator { user: last.operator.clone(), groups: Vec::new() };
        let action = InstanceAction::Retract { task: TaskRef::Task(last.task) };
        self.detour(&Command::Govern(ActOnInstance {
            operator,
            action,
            reason: None,
            expected_version: None,
            dry_run: false,
        }));
    }

    fn decide(&mut self, item: LocalId, operator: Operator) {
        let mut variables = self.values(true, 1);
        variables.extend(self.values(false, 3));
        let element = self.state.activities()[&self.state.item(item).unwrap().0].element;
        let (model, task) = (&self.firm.models[0], TaskRef::Task(item));
        let is_later =
            |name: &str| model.definition().form.iter().any(|it| it.name == name && it.later);
        let is_submit = Some(element) == model.definition().start;
        variables.retain(|name, _| {
            engine::fields_of(model, element).access(name).may_write()
                && !(is_submit && is_later(name))
        });
        let word = if self.dice.below(30) == 0 { "reject" } else { "approve" };
        let signature = Signature {
            kind: SignatureKind::Picture,
            reference: "a".into(),
            digest: None,
            form: None,
        };
        self.send(&Command::CompleteTask(CompleteTask {
            task,
            operator,
            decision: Some(word.to_owned()),
            opinion: Some("so".to_owned()),
            signature: Some(signature),
            variables,
            expected_version: None,
            batch: false,
            dry_run: false,
        }));
    }
}

/// Whether a walk was approved, or what is wrong with it.
fn walk(
    firm: &Firm,
    rules: &[RequestRule],
    detours: usize,
    dice: &mut Dice,
) -> Result<bool, String> {
    let key = Key::instance_of(Partition(0), 1);
    let people = firm.directory.people.iter().filter(|it| !it.1.disabled).map(|it| it.0).collect();
    let (state, facts, commands) = (Instance::unborn(key), Vec::new(), Vec::new());
    let calm = dice.below(12);
    let mut it = Walk { firm, dice, people, state, now: NOW, facts, commands, detours, calm };
    let (initiator, variables) = (it.anybody(), it.values(false, 1));
    it.send(&Command::Start(StartInstance {
        key,
        definition: firm.process().1,
        business_key: None,
        initiator: Some(initiator.clone()),
        variables,
        at: None,
        parent: None,
        caller_path: None,
        root_caller: None,
        generation: 1,
    }));
    (0..COMMANDS_MAX).for_each(|_| it.act());
    judge(firm, rules, &initiator, &it.facts)
        .map_err(|fault| it.commands.iter().fold(fault, |all, it| format!("{all}\n{it:?}")))
}

/// What the facts show to be wrong, and whether the request was approved.
fn judge(
    firm: &Firm,
    rules: &[RequestRule],
    initiator: &str,
    facts: &[Event],
) -> Result<bool, String> {
    let (file, mut values) = (firm.models[0].definition(), Variables::new());
    let (mut approvals, mut submits) = (Vec::new(), BTreeSet::new());
    let mut tasks = BTreeSet::new();
    let approves_nothing =
        |it| Some(it) == file.start || file.element(it).extras().pays == Some(true);
    for fact in facts {
        if let Event::Task(TaskEvent::Opened(it)) = fact {
            tasks.insert(it.task);
        }
        let (item, by, word) = match fact {
            Event::Variable(VariableEvent::Set(it)) => {
                values.extend(it.variables.clone());
                continue;
            }
            Event::Task(TaskEvent::Opened(it)) if approves_nothing(it.element) => {
                submits.extend(it.items.iter().map(|it| it.id).chain([it.task]));
                continue;
            }
            Event::Task(TaskEvent::ItemsAdded(it)) if submits.contains(&it.task) => {
                submits.extend(it.items.iter().map(|it| it.id));
                continue;
            }
            Event::Incident(IncidentEvent::Raised(it))
                if it.code.is_of_last_check()
                    || it.activity.is_none_or(|id| !tasks.contains(&id)) =>
            {
                return Err(it.message.clone());
            }
            Event::Instance(InstanceEvent::Finished(it))
                if it.outcome.class == OutcomeClass::Completed =>
            {
                let broken =
                    rules.iter().find(|it| !is_met(firm, it, initiator, &values, &approvals));
                return broken.map_or(Ok(true), |it| {
                    Err(format!("{} is not met for {initiator} and {values:?}", it.id))
                });
            }
            Event::Task(TaskEvent::Decided(it)) if it.is_vote => (it.task, &it.by, &it.decision),
            Event::Task(TaskEvent::ItemChanged(it)) => match &it.change {
                ItemChange::Decided { decision, .. } => (it.item, &it.by, decision),
                _ => continue,
            },
            _ => continue,
        };
        if word.as_deref() == Some("approve") && !submits.contains(&item) {
            approvals.extend(by.clone().map(|by| (by, values.clone())));
        }
    }
    Ok(false)
}

fn is_met(
    firm: &Firm,
    rule: &RequestRule,
    initiator: &str,
    values: &Variables,
    approvals: &[(String, Variables)],
) -> bool {
    let limits = &firm.limits.expr;
    let when =
        expr::parse(expr::Language::Feel, rule.when.as_deref().unwrap_or("true"), limits).unwrap();
    let fresh = approvals
        .iter()
        .filter(|(_, then)| when.names().iter().all(|it| then.get(it) == values.get(it)));
    let (fresh, people) =
        (BTreeSet::from_iter(fresh.map(|it| it.0.as_str())), &firm.directory.people);
    let is_replaced = |it: &Person| it.absences.iter().any(|it| fresh.contains(&*it.substitute));
    let listed =
        people.iter().filter(|it| fresh.contains(&**it.0) || (rule.stand_ins && is_replaced(it.1)));
    let mut listed = listed.map(|it| it.1);
    expr::evaluate(&when, values, limits).unwrap() == Value::Bool(false)
        || match rule.kind {
            RuleKind::Approval | RuleKind::ApprovalBeforePayment => listed.any(|it| {
                it.roles.iter().any(|it| rule.roles.contains(it))
                    || it.groups.iter().any(|it| rule.groups.contains(it))
            }),
            RuleKind::NotInitiator => {
                let stand_ins = people[initiator].absences.iter().map(|it| it.substitute.as_str());
                stand_ins.chain([initiator]).all(|it| !fresh.contains(it))
            }
            RuleKind::DifferentPeople => fresh.len() >= rule.count as usize,
            // The engine keeps an approver from the payment, so this shows only as an incident.
            RuleKind::ApproverDoesNotPay => true,
        }
}

/// The number of approved requests among so many walks, or the first fault.
pub(super) fn walks(
    files: &[String],
    count: usize,
    detours: usize,
    dice: &mut Dice,
) -> Result<usize, String> {
    let (people, mut bare) = (company(0), files.to_vec());
    let ruled = Firm::of(files, &people);
    let rules = Vec::from_iter(ruled.models[0].definition().rules.iter().map(|it| it.rule.clone()));
    let (from, to) =
        (bare[0].find("<quorate:rule ").unwrap(), bare[0].find("<form:fields>").unwrap());
    bare[0].replace_range(from..to, "");
    let firms = [Firm::of(&bare, &people), ruled];
    firms
        .iter()
        .cycle()
        .take(count)
        .map(|it| walk(it, &rules, detours, dice).map(usize::from))
        .sum()
}

fn find_nothing(count: usize) {
    let dice = &mut Dice(seeds::seed(43));
    for (name, it) in changes()["templates"].as_object().unwrap() {
        let approved = walks(&template(it, true), count, usize::MAX, dice)
            .unwrap_or_else(|fault| panic!("{name}: {fault}"));
        println!("{name}: {approved} of {count} approved");
        assert!(approved > count / 10, "{name}: only {approved} walks came to an approval");
    }
}

#[test]
fn walks_find_nothing_where_the_rules_hold() {
    find_nothing(30);
}

#[test]
#[ignore = "long"]
fn long_walks_find_nothing_where_the_rules_hold() {
    find_nothing(3_000);
}

#[test]
fn walks_find_what_a_change_breaks() {
    let all = changes();
    for name in [
        "a way straight back passes the approver",
        "the work may be transferred",
        "the sign is turned",
    ] {
        let change = list(&all["changes"]).iter().find(|it| it["name"] == name).unwrap();
        assert!(walks(&changed(&all, change), 3_000, usize::MAX, &mut Dice(1)).is_err(), "{name}");
    }
}
