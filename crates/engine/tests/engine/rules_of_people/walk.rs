//! A random walk: people do what they can and what they may not, and the laws look at every step.

use std::collections::BTreeMap;
use std::fmt::{self, Write as _};

use engine::{
    ActivityState, Command, CompleteTask, Instance, LocalId, Millis, Status, VotePart, check,
    returnable, step,
};
use proptest::prelude::*;

use super::laws::{Laws, Scene, Wrong};
use super::process::{HOUR, PEOPLE, People, Person, Process};
use crate::support::script::{command, due};
use crate::support::{Driver, EPOCH, approvals, model};

/// What somebody does, as numbers that choose among what is there.
pub(crate) type Deed = [u8; 5];

/// One after the other.
#[derive(Clone)]
pub(crate) struct Deeds(pub(crate) Vec<Deed>);

impl fmt::Debug for Deeds {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} of them", self.0.len())
    }
}

pub(crate) fn deeds() -> impl Strategy<Value = Deeds> {
    prop::collection::vec(any::<Deed>(), 1..50).prop_map(Deeds)
}

/// An open work item.
#[derive(Clone)]
struct Work {
    item: LocalId,
    node: String,
    /// Who has it, or the first of those to whom it is offered.
    who: String,
    offered: Vec<String>,
    is_claimed: bool,
    /// Somebody helps with it.
    helps: bool,
    assists: bool,
}

pub(crate) struct Walk {
    process: Process,
    driver: Driver,
    people: BTreeMap<&'static str, Person>,
    laws: Laws,
    /// What was done, as a golden script.
    told: String,
    /// Only what breaks this law counts; every law if there is none.
    only: Option<String>,
}

impl Walk {
    pub(crate) fn new(process: &Process, people: People, only: Option<String>) -> Self {
        let text = process.text();
        let mut walk = Self {
            process: process.clone(),
            driver: Driver::new(model(&text)),
            people: PEOPLE.into_iter().zip(people.0).collect(),
            laws: Laws::new(process),
            told: format!("{text}---\n"),
            only,
        };
        for name in PEOPLE {
            walk.register(name);
        }
        walk
    }

    /// Tells the directory how a person is now.
    fn register(&mut self, name: &'static str) {
        let line = self.people[name].text(name);
        let _ = writeln!(self.told, "{line}");
        let words: Vec<&str> = line.split_whitespace().collect();
        approvals::directory(&mut self.driver, &words).expect("a line of the directory");
    }

    /// Walks until the deeds are done, and then brings the instance to its end by right.
    pub(crate) fn go(mut self, deeds: &Deeds) -> Result<(), String> {
        self.say("start by=ines $amount=1", "", false)?;
        for deed in &deeds.0 {
            if self.driver.instance.status() != Status::Running {
                return Ok(());
            }
            self.act(*deed)?;
        }
        if self.driver.instance.status() != Status::Running {
            return Ok(());
        }
        if self.driver.instance.suspension().is_some() {
            self.say("resume user=root groups=admin", "root", true)?;
        }
        let ends = self.say("terminate user=root groups=admin reason=over", "root", true)?;
        if !ends {
            self.fail(vec![("by_right", "an administrator cannot end it".to_owned())])?;
        }
        Ok(())
    }

    /// Carries out a line of a script; false if it is refused, which changes nothing and is not
    /// told.
    fn say(&mut self, line: &str, user: &str, by_right: bool) -> Result<bool, String> {
        let words: Vec<&str> = line.split_whitespace().collect();
        let asked = command(&self.driver, &words).map_err(|error| format!("{line}: {error}"))?;
        let before = self.told.len();
        let _ = writeln!(self.told, "{line}");
        let done = self.carry_out(&asked, user, by_right)?;
        if !done {
            self.told.truncate(before);
        }
        Ok(done)
    }

    fn carry_out(&mut self, asked: &Command, user: &str, by_right: bool) -> Result<bool, String> {
        let Driver { model, library, instance, now, limits, .. } = &self.driver;
        let Ok(step) = step(model, library, instance, asked, *now, limits) else {
            return Ok(false);
        };
        if let Command::CompleteTask(CompleteTask { variables, .. }) = asked {
            let amount = variables.get("amount").and_then(|it| it.to_json().as_i64());
            self.laws.amount = amount.unwrap_or(self.laws.amount);
            self.laws.has_cost |= variables.contains_key("cost");
        }
        let now = now.0 - EPOCH.0;
        let scene = Scene { model, people: &self.people, now, user, by_right };
        self.laws.follow(&scene, instance, &step.events);
        let unsound = check(model, &step.after).into_iter().map(|it| ("sound", it));
        let mut wrong: Vec<Wrong> = unsound.collect();
        wrong.append(&mut self.laws.wrong);
        self.driver.instance = step.after;
        self.fail(wrong)?;
        Ok(true)
    }

    /// What was broken, with the command that did it.
    fn fail(&self, wrong: Vec<Wrong>) -> Result<(), String> {
        let last = self.told.lines().next_back().and_then(|line| line.split(' ').next());
        let only = self.only.as_ref().map(|only| only.split_once('/').unwrap_or((only, "")));
        let counts = |law: &str| {
            only.is_none_or(|(only, by)| only == law && (by.is_empty() || Some(by) == last))
        };
        let wrong: Vec<String> = wrong
            .into_iter()
            .filter(|(law, _)| counts(law))
            .map(|(law, how)| format!("{law}: {how}"))
            .collect();
        if wrong.is_empty() {
            return Ok(());
        }
        Err(format!("{}\n\n{}", wrong.join("\n"), self.told))
    }

    /// Those who may claim a work item.
    fn offered(&self, data: &engine::TaskData) -> Vec<String> {
        let groups = &data.candidate_groups;
        let members = self.people.iter().filter(|(_, person)| {
            person.groups().iter().any(|group| groups.iter().any(|it| it == group))
        });
        let members = members.map(|(name, _)| (*name).to_owned());
        data.candidate_users.iter().cloned().chain(members).collect()
    }

    /// Who acts, with the groups that the calling system vouches for.
    fn operator(&self, user: &str) -> String {
        let groups = self.people.get(user).map(Person::groups).unwrap_or_default();
        if groups.is_empty() {
            return format!("user={user}");
        }
        format!("user={user} groups={}", groups.join(","))
    }

    fn work(&self) -> Vec<Work> {
        let mut found = Vec::new();
        for (id, activity) in self.driver.instance.activities().iter() {
            let Some(task) = self.driver.instance.task(*id) else { continue };
            let node = &self.driver.model.definition().element(activity.element).id;
            for (item, state) in task.open_items() {
                let offered = self.offered(&state.data);
                let who = state.data.assignee.clone().or_else(|| offered.first().cloned());
                let part = task.unit_of(item).map(|unit| unit.part);
                found.push(Work {
                    item,
                    node: node.clone(),
                    who: who.unwrap_or_else(|| "u6".to_owned()),
                    offered,
                    is_claimed: state.data.assignee.is_some(),
                    helps: !state.duties.is_empty(),
                    assists: part == Some(VotePart::Assist),
                });
            }
        }
        found
    }

    fn act(&mut self, deed: Deed) -> Result<(), String> {
        let [what, which, a, b, c] = deed;
        let somebody = PEOPLE[usize::from(a) % PEOPLE.len()];
        let work = self.work();
        let Some(own) = work.get(usize::from(which) % work.len().max(1)).cloned() else {
            return self.wait(u64::from(a) % 3 + 1);
        };
        let (item, user) = (own.item, own.who.clone());
        let stands = self.driver.instance.suspension().is_some();
        let line = match what % 40 {
            0..=9 if stands => "resume user=root groups=admin".to_owned(),
            0..=17 => return self.complete(&own, a, b, c),
            18..=21 => return self.go_back(&own, a, b, c),
            22..=24 => return self.take_back(which),
            25..=26 => format!("transfer #{item} user={user} to={somebody}"),
            27 => format!("delegate #{item} user={user} to={somebody}"),
            28 => format!("give-back #{item} user={user}"),
            29..=30 => {
                let at = ["before", "after", "parallel"][usize::from(b) % 3];
                format!("add #{item} user={user} at={at} who={somebody}")
            }
            31 => format!("remove #{item} user=root groups=admin who={somebody}"),
            32 => {
                let offered = own.offered.get(usize::from(a) % own.offered.len().max(1));
                format!("claim #{item} {}", self.operator(offered.unwrap_or(&user)))
            }
            33 => format!("reassign #{item} user=root groups=admin reason=r to={somebody}"),
            34 => {
                format!("handover user=root groups=admin reason=r from={user} to={somebody}")
            }
            35 => return self.insert(&own, somebody, b, c),
            36 => return self.wait(u64::from(a) % 3 + 1),
            37 => "suspend user=root groups=admin reason=r".to_owned(),
            38 => return self.change_person(a, b, c),
            _ => {
                let line = format!("terminate user={user} reason=r dry");
                return self.only_by_right(&line, &user);
            }
        };
        let user = line.split(' ').find_map(|it| it.strip_prefix("user=")).unwrap_or_default();
        self.say(&line, user, user == "root").map(|_| ())
    }

    /// The holder decides, or somebody of those to whom it is offered.
    fn complete(&mut self, own: &Work, a: u8, b: u8, c: u8) -> Result<(), String> {
        let user = match own.offered.get(usize::from(c / 2) % own.offered.len().max(1)) {
            Some(candidate) if !own.is_claimed => candidate,
            _ => &own.who,
        };
        let operator = self.operator(user);
        let mut line = format!("complete #{} {operator}", own.item);
        let rejects = matches!(a % 16, 8..=12);
        line += match a % 16 {
            0..=7 => " decision=approve",
            8..=12 => " decision=reject",
            13 => " decision=ok",
            _ => "",
        };
        // The initiator submits; a draft that is rejected is nothing that the rules speak of.
        if own.node == "draft" {
            line = format!("complete #{} {operator}", own.item);
        }
        if b % 8 > 5 {
            let _ = write!(line, " $amount={}", b % 8);
        }
        let needs_cost = self.process.rules(&own.node).is_some_and(|it| it.0.needs_cost);
        if needs_cost && c % 2 == 1 {
            line += " $cost=5";
        }
        let has_left = self.people.get(user.as_str()).is_some_and(|person| person.is_off);
        let may = !has_left && own.is_claimed && !own.helps && (!needs_cost || rejects);
        let stands = self.driver.instance.suspension().is_some();
        let user = user.to_owned();
        let done = self.say(&line, &user, false)?;
        if may && !stands && !done {
            let how = format!("{user} has {} and may not decide it: {line}", own.node);
            self.fail(vec![("holder", how)])?;
        }
        if has_left && done {
            self.fail(vec![("left", format!("{user} has left, and decides: {line}"))])?;
        }
        Ok(())
    }

    fn go_back(&mut self, own: &Work, a: u8, b: u8, c: u8) -> Result<(), String> {
        let list = returnable(&self.driver.model, &self.driver.instance, own.item);
        let allowed = list.map(|list| list.allowed).unwrap_or_default();
        let to = match (a % 8, allowed.get(usize::from(b) % allowed.len().max(1))) {
            (0, _) => "initiator",
            (1, _) => "previous",
            (2 | 3, _) => "signer",
            (_, Some(target)) => &target.node,
            _ => "draft",
        };
        let mut line = format!("return #{} user={} to={to}", own.item, own.who);
        line += ["", " siblings=cancel", " siblings=keep"][usize::from(b) % 3];
        line += ["", " resubmit=straight_back", " resubmit=replay"][usize::from(c) % 3];
        self.of_deciders(&line, own)
    }

    /// Somebody takes one of the newest decisions back.
    fn take_back(&mut self, which: u8) -> Result<(), String> {
        let decisions = self.driver.instance.decisions();
        let newest = decisions.iter().rev().nth(usize::from(which) % 3);
        let Some(decision) = newest else { return Ok(()) };
        let node = &self.driver.model.definition().element(decision.element).id;
        let user = decision.operator.clone();
        self.say(&format!("retract {node} user={user}"), &user, false).map(|_| ())
    }

    fn insert(&mut self, own: &Work, who: &str, b: u8, c: u8) -> Result<(), String> {
        let nodes = self.process.nodes();
        let (node, at) =
            (&nodes[usize::from(b) % nodes.len()], ["before", "after"][usize::from(c) % 2]);
        if c % 4 < 2 {
            let line = format!("insert {at}={node} who={who} user=root groups=admin");
            return self.say(&line, "root", true).map(|_| ());
        }
        let line = format!("insert {at}={node} who={who} user={}", own.who);
        self.only_by_right(&line, &own.who)
    }

    /// Who only assists or helps, in all that the person has, does not decide about the flow.
    fn only_by_right(&mut self, line: &str, user: &str) -> Result<(), String> {
        let own: Vec<Work> =
            self.work().into_iter().filter(|it| it.is_claimed && it.who == user).collect();
        let decides = own.iter().any(|it| !it.helps && !it.assists);
        if self.say(line, user, false)? && !decides {
            let how = format!("{user} decides nothing here, and this is done: {line}");
            self.fail(vec![("flow", how)])?;
        }
        Ok(())
    }

    fn of_deciders(&mut self, line: &str, own: &Work) -> Result<(), String> {
        if self.say(line, &own.who, false)? && (own.helps || own.assists) {
            let how = format!("{} does not decide {}, and this is done: {line}", own.who, own.node);
            self.fail(vec![("flow", how)])?;
        }
        Ok(())
    }

    /// Somebody leaves, comes back, or is away for a while.
    fn change_person(&mut self, a: u8, b: u8, c: u8) -> Result<(), String> {
        let name = PEOPLE[usize::from(a) % (PEOPLE.len() - 1)];
        let hour = (self.driver.now.0 - EPOCH.0) / HOUR;
        let substitute = usize::from(c) % PEOPLE.len();
        let person = self.people.get_mut(name).expect("is known");
        match b % 2 {
            0 => person.is_off = !person.is_off,
            _ if PEOPLE[substitute] == name => return Ok(()),
            _ => person.away = Some((substitute, hour, hour + 2)),
        }
        self.register(name);
        Ok(())
    }

    /// Time passes, and what is due happens.
    fn wait(&mut self, hours: u64) -> Result<(), String> {
        let _ = writeln!(self.told, "wait {}", hours * HOUR);
        self.driver.now = Millis(self.driver.now.0 + hours * HOUR);
        while let Some(command) = due(&self.driver.instance, self.driver.now) {
            let timers = |it: &Instance| {
                it.activities()
                    .values()
                    .filter(|it| matches!(it.state, ActivityState::Timer(_)))
                    .count()
            };
            let before = timers(&self.driver.instance);
            if !self.carry_out(&command, "", false)? {
                let how = format!("with {before} timers a due one is refused: {command:?}");
                return self.fail(vec![("timer", how)]);
            }
        }
        Ok(())
    }
}
