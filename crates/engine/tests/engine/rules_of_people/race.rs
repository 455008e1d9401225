//! One vote between a draft and a last step: the engine and the reference model on the same way.

use std::collections::BTreeSet;
use std::fmt::{self, Write as _};

use engine::{Event, Status, TaskDecided, TaskEvent, step};
use proptest::bool::weighted;
use proptest::prelude::*;

use super::model::{Seat, Unit, Vote};
use super::process::{HOUR, How};
use super::walk::{Deed, Deeds};
use crate::support::script::{command, due};
use crate::support::{Driver, approvals, model};

/// Where the process stands.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum At {
    Draft,
    Vote,
    Behind,
}

/// Rules of the vote, as the file says them.
#[derive(Clone)]
pub(crate) struct Plan {
    how: How,
    weights: Vec<u32>,
    in_turn: bool,
    is_guarded: bool,
    only_dissenters: bool,
    goes_straight: bool,
    passes_in_time: bool,
}

pub(crate) fn plans() -> impl Strategy<Value = Plan> {
    let how = prop_oneof![
        2 => Just(How::All),
        4 => (1_u32..4).prop_map(How::Count),
        1 => (1_u32..101).prop_map(How::Percent),
        1 => (1_u32..6).prop_map(How::Weight),
    ];
    let weights = prop::collection::vec(1_u32..3, 2..5);
    let choices = (weighted(0.2), weighted(0.25), weighted(0.3), weighted(0.6), weighted(0.2));
    (how, weights, choices).prop_map(|(how, weights, choices)| {
        let how = match how {
            How::Count(least) => How::Count(least.min(weights.len() as u32)),
            How::Weight(least) => How::Weight(least.min(weights.iter().sum())),
            other => other,
        };
        let (in_turn, is_guarded, only_dissenters, goes_straight, passes_in_time) = choices;
        Plan { how, weights, in_turn, is_guarded, only_dissenters, goes_straight, passes_in_time }
    })
}

impl fmt::Debug for Plan {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "\n{}", self.text())
    }
}

impl Plan {
    fn text(&self) -> String {
        let how = match self.how {
            How::Any => "+mode=any".to_owned(),
            How::All => "+mode=all".to_owned(),
            How::Count(least) => format!("+mode=vote +passAt={least}"),
            How::Percent(least) => format!("+mode=vote +passAt={least}%"),
            How::Weight(least) => format!("+mode=vote +passAt=weight~{least}"),
        };
        let mut rules = format!("{how} +onReject=line");
        for (at, weight) in self.weights.iter().enumerate() {
            let _ = write!(rules, " who=u{}*{weight}", at + 1);
        }
        for (is_so, text) in [
            (self.in_turn, " +order=sequential"),
            (self.is_guarded, " +guarded=amount"),
            (self.only_dissenters, " back.onlyDissenters=true"),
            (self.goes_straight, " back.resubmit=straight_back"),
            (self.passes_in_time, " deadline=PT1H/pass"),
        ] {
            rules += if is_so { text } else { "" };
        }
        let straight = if self.goes_straight { " back.resubmit=straight_back" } else { "" };
        format!(
            "start s -> draft\nuser draft assignee=ines -> a\nuser a {rules} -> b\n\
             user b who=zoe{straight} -> e\nend e\n"
        )
    }

    /// The vote as the file says it.
    fn vote(&self, amount: i64) -> Vote {
        let units = self.weights.iter().enumerate().map(|(at, weight)| Unit {
            weight: *weight,
            seats: vec![Seat::new(&format!("u{}", at + 1))],
        });
        Vote {
            how: self.how,
            in_turn: self.in_turn,
            is_guarded: self.is_guarded,
            only_dissenters: self.only_dissenters,
            units: units.collect(),
            amount,
        }
    }
}

pub(crate) struct Race {
    plan: Plan,
    driver: Driver,
    told: String,
    vote: Vote,
    /// The vote as it stood when somebody returned to the draft.
    interrupted: Vote,
    /// The vote that the initiator has ended by taking her submit back.
    retracted: Option<Vote>,
    at: At,
    /// Where the next submit leads: into a new vote, or straight back.
    straight: Option<At>,
    amount: i64,
    /// What the amount was when somebody returned to the draft.
    returned_with: i64,
    /// Who voted, oldest first, since anything else happened.
    voters: Vec<String>,
    /// Nothing happened since the initiator submitted.
    just_submitted: bool,
    added: usize,
    /// Who has left.
    gone: BTreeSet<String>,
    /// The rest can't be told.
    is_over: bool,
}

impl Race {
    pub(crate) fn new(plan: &Plan) -> Self {
        let text = plan.text();
        let driver = Driver::new(model(&text));
        Self {
            plan: plan.clone(),
            driver,
            told: format!("{text}---\n"),
            vote: plan.vote(1),
            interrupted: plan.vote(1),
            retracted: None,
            at: At::Draft,
            straight: None,
            amount: 1,
            returned_with: 1,
            voters: Vec::new(),
            just_submitted: false,
            added: 0,
            gone: BTreeSet::new(),
            is_over: false,
        }
    }

    /// Does what it is told. If only one kind of command is looked at, a case ends where the model and
    /// the engine part because of another.
    pub(crate) fn run(mut self, deeds: &Deeds, only: Option<&str>) -> Result<(), String> {
        self.say("start by=ines $amount=1")?;
        for deed in &deeds.0 {
            let acted = self.act(*deed);
            // Somebody who is needed has left, and an administrator is asked for.
            self.is_over |= !self.gone.is_empty() && !self.driver.instance.incidents().is_empty();
            let done = acted.and_then(|()| if self.is_over { Ok(()) } else { self.compare() });
            if let Err(wrong) = done {
                let last = self.told.lines().next_back().unwrap_or_default();
                let counts = only.is_none_or(|only| last.starts_with(only));
                return if counts { Err(wrong) } else { Ok(()) };
            }
            if self.is_over {
                break;
            }
        }
        Ok(())
    }

    fn say(&mut self, line: &str) -> Result<(), String> {
        let _ = writeln!(self.told, "{line}");
        let words: Vec<&str> = line.split_whitespace().collect();
        let asked = command(&self.driver, &words).map_err(|it| format!("{it}\n\n{}", self.told))?;
        self.carry_out(&asked).map_err(|it| format!("{line} is refused: {it}\n\n{}", self.told))
    }

    fn carry_out(&mut self, asked: &engine::Command) -> Result<(), String> {
        let Driver { model, library, instance, now, limits, .. } = &self.driver;
        let step = step(model, library, instance, asked, *now, limits);
        let step = step.map_err(|refusal| refusal.to_string())?;
        self.driver.instance = step.after;
        self.driver.events.extend(step.events);
        Ok(())
    }

    fn act(&mut self, [what, which, a, b, _]: Deed) -> Result<(), String> {
        let changes = if b % 8 == 7 { i64::from(b / 8 % 4) + 1 } else { self.amount };
        let set =
            if changes == self.amount { String::new() } else { format!(" $amount={changes}") };
        match self.at {
            At::Draft | At::Behind if what % 16 == 15 => self.leave(which),
            At::Draft => self.submit(changes, &set),
            At::Behind => match what % 8 {
                0..=2 => {
                    self.say("return b user=zoe to=a")?;
                    self.vote.again();
                    (self.at, self.straight) = (At::Vote, None);
                    self.voters.clear();
                    self.reopen()
                }
                3..=4 => self.back_to_draft("b", "zoe", a),
                _ => self.take_back(which),
            },
            At::Vote if self.just_submitted && what % 8 == 7 => {
                // Where the flow went straight back, it does so again.
                self.say("retract draft user=ines")?;
                (self.at, self.just_submitted) = (At::Draft, false);
                self.retracted = Some(self.vote.clone());
                Ok(())
            }
            At::Vote => {
                let turns = self.vote.turns();
                let who = turns[usize::from(which) % turns.len()].clone();
                match what % 16 {
                    0..=8 => self.decide(&who, a % 8 < 5, changes, &set),
                    9..=10 => self.take_back(which),
                    11..=12 => self.back_to_draft(&self.item(&who), &who, a),
                    13 => self.add(&who, a),
                    14 => self.transfer(&who),
                    _ => self.wait(),
                }
            }
        }
    }

    fn submit(&mut self, amount: i64, set: &str) -> Result<(), String> {
        self.say(&format!("complete draft user=ines{set}"))?;
        self.amount = amount;
        // Nothing goes straight back to or past a task whose guarded variable changed (F-33).
        let mut back =
            self.straight.filter(|_| !self.plan.is_guarded || amount == self.returned_with);
        // Without a guard, what the initiator changes voids the votes that saw it.
        let mut interrupted = self.interrupted.clone();
        if amount != self.returned_with && interrupted.void_who_saw_another(amount) {
            back = back.filter(|at| *at == At::Vote);
        }
        let promised = self.straight.map(|_| self.interrupted.clone());
        let is_retracted = self.retracted.is_some();
        match back {
            Some(at) => (self.vote, self.at) = (interrupted, at),
            None => (self.vote, self.at) = (self.plan.vote(amount), At::Vote),
        }
        if let Some(earlier) = self.retracted.take().or(promised).filter(|_| back.is_none()) {
            self.vote.keep_added(&earlier, is_retracted);
        }
        self.vote.amount = amount;
        self.just_submitted = self.at == At::Vote;
        self.voters.clear();
        if self.at == At::Vote { self.reopen() } else { Ok(()) }
    }

    fn decide(&mut self, who: &str, is_yes: bool, amount: i64, set: &str) -> Result<(), String> {
        let word = if is_yes { "approve" } else { "reject" };
        self.say(&format!("complete {} user={who} decision={word}{set}", self.item(who)))?;
        self.vote.decide(who, is_yes, amount);
        self.amount = amount;
        self.voters.push(who.to_owned());
        self.just_submitted = false;
        if self.vote.outcome().is_some() {
            self.at = At::Behind;
            return Ok(());
        }
        self.reopen()
    }

    /// The newest voter can take the vote back. Before it is over so can everybody who votes beside
    /// the others.
    fn take_back(&mut self, which: u8) -> Result<(), String> {
        let own = if self.at == At::Behind || self.vote.in_turn || self.added > 0 { 1 } else { 9 };
        let newest: Vec<String> = self.voters.iter().rev().take(own).cloned().collect();
        let Some(who) = newest.get(usize::from(which) % newest.len().max(1)).cloned() else {
            return Ok(());
        };
        let mut seats = self.vote.units.iter().flat_map(|unit| &unit.seats);
        if self.gone.contains(&who) || seats.any(|seat| seat.who == who && seat.vote.is_none()) {
            // Somebody changed what was guarded, so there is nothing to take back.
            return Ok(());
        }
        self.say(&format!("retract a user={who}"))?;
        self.vote.take_back(&who);
        self.voters.retain(|it| *it != who);
        (self.at, self.just_submitted) = (At::Vote, false);
        self.reopen()
    }

    fn register(&mut self, name: &str, how: &str) {
        let line = format!("person {name}{how}");
        let _ = writeln!(self.told, "{line}");
        let words: Vec<&str> = line.split(' ').collect();
        approvals::directory(&mut self.driver, &words).expect("a line of the directory");
    }

    /// The name of somebody new.
    fn somebody(&mut self) -> String {
        self.added += 1;
        let new = format!("n{}", self.added);
        if !self.gone.is_empty() {
            self.register(&new, "");
        }
        new
    }

    /// Somebody who has nothing open leaves.
    fn leave(&mut self, which: u8) -> Result<(), String> {
        let who = format!("u{}", usize::from(which) % self.plan.weights.len() + 1);
        if self.gone.is_empty() {
            // Whoever takes part from now on has to be known.
            let seats = self.vote.units.iter().flat_map(|unit| &unit.seats);
            let mut known: Vec<String> = seats.map(|seat| seat.who.clone()).collect();
            known.extend((1..=self.plan.weights.len()).map(|at| format!("u{at}")));
            known.extend(["zoe".to_owned(), "ines".to_owned()]);
            known.iter().for_each(|name| self.register(name, ""));
        }
        self.register(&who, " off");
        self.gone.insert(who);
        Ok(())
    }

    /// The vote opens where some have left. What it comes to if nobody is left to ask is not said; but
    /// a vote that cannot pass is an incident, and a place that is owed keeps the vote open.
    fn reopen(&mut self) -> Result<(), String> {
        if self.vote.is_owed_by(&self.gone) {
            self.is_over = true;
            if matches!(self.vote.how, How::All) && self.driver.nodes() != ["a"] {
                return Err(format!("it went on without somebody who has left\n\n{}", self.told));
            }
            return Ok(());
        }
        if !self.vote.leave_out(&self.gone) {
            return Ok(());
        }
        let is_open = !self.vote.turns().is_empty() && self.vote.outcome().is_none();
        let counts = matches!(self.vote.how, How::Count(_) | How::Weight(_));
        let is_stuck = !self.vote.turns().is_empty() && !self.vote.can_pass();
        self.is_over = !is_open || is_stuck;
        // In a sequence it is known as the turn comes to who has left.
        if counts && is_stuck && !self.plan.in_turn && self.driver.instance.incidents().is_empty() {
            return Err(format!("it cannot pass, and no incident says so\n\n{}", self.told));
        }
        Ok(())
    }

    fn back_to_draft(&mut self, task: &str, who: &str, a: u8) -> Result<(), String> {
        let (word, straight) = match a % 3 {
            0 => ("", self.plan.goes_straight),
            1 => (" resubmit=straight_back", true),
            _ => (" resubmit=replay", false),
        };
        self.say(&format!("return {task} user={who} to=draft{word}"))?;
        self.straight = straight.then_some(self.at);
        self.interrupted = self.vote.clone();
        (self.at, self.returned_with, self.just_submitted) = (At::Draft, self.amount, false);
        self.voters.clear();
        Ok(())
    }

    fn add(&mut self, who: &str, a: u8) -> Result<(), String> {
        if !who.starts_with('u') {
            // Who was added may not add others.
            return Ok(());
        }
        let new = self.somebody();
        let word = ["before", "after", "parallel"][usize::from(a) % 3];
        self.say(&format!("add {} user={who} at={word} who={new}", self.item(who)))?;
        let mut units = self.vote.units.iter().enumerate();
        let place = units
            .find_map(|(at, unit)| Some((at, unit.seats.iter().position(|seat| seat.who == who)?)));
        let (unit, seat) = place.expect("takes part");
        match a % 3 {
            0 => self.vote.units[unit].seats.insert(seat, Seat::added(&new)),
            1 => self.vote.units[unit].seats.push(Seat::added(&new)),
            _ => {
                let beside = Unit { weight: 1, seats: vec![Seat::added(&new)] };
                self.vote.units.insert(unit + 1, beside);
            }
        }
        self.just_submitted = false;
        Ok(())
    }

    fn transfer(&mut self, who: &str) -> Result<(), String> {
        let new = self.somebody();
        self.say(&format!("transfer {} user={who} to={new}", self.item(who)))?;
        let mut seats = self.vote.units.iter_mut().flat_map(|unit| &mut unit.seats);
        seats.find(|seat| seat.who == who).expect("takes part").who = new;
        // A vote that was asked for again is nobody's to take back.
        self.voters.retain(|it| it != who);
        self.just_submitted = false;
        Ok(())
    }

    /// The deadline passes the task; who had not spoken is asked in the next round.
    fn wait(&mut self) -> Result<(), String> {
        // Whether a task may be returned to in which nobody spoke in time, is not said.
        let mut seats = self.vote.units.iter().flat_map(|unit| &unit.seats);
        if !self.plan.passes_in_time || seats.all(|seat| seat.vote.is_none()) {
            return Ok(());
        }
        // It does not speak for those who come later. Scripts show how they go on.
        let mut silent = self.vote.clone();
        silent.pass_in_silence();
        if silent.outcome().is_none() {
            return Ok(());
        }
        let _ = writeln!(self.told, "wait {HOUR}");
        self.driver.advance(HOUR);
        while let Some(timer) = due(&self.driver.instance, self.driver.now) {
            self.carry_out(&timer).map_err(|it| format!("{it}\n\n{}", self.told))?;
        }
        self.at = At::Behind;
        self.voters.clear();
        self.just_submitted = false;
        Ok(())
    }

    /// The work item of somebody at the vote.
    fn item(&self, who: &str) -> String {
        let task = self.driver.open("a").and_then(|it| self.driver.instance.task(it));
        let mut items = task.into_iter().flat_map(engine::Task::open_items);
        let found = items.find(|(_, item)| item.data.assignee.as_deref() == Some(who));
        found.map_or_else(|| "a".to_owned(), |(id, _)| format!("#{id}"))
    }

    fn compare(&self) -> Result<(), String> {
        let wrong = |what: String| Err(format!("{what}\n\n{}", self.told));
        if self.driver.instance.status() != Status::Running {
            return wrong("it has ended".to_owned());
        }
        let node = match self.at {
            At::Draft => "draft",
            At::Vote => "a",
            At::Behind => "b",
        };
        let nodes = self.driver.nodes();
        if nodes != [node] {
            return wrong(format!("it is at {nodes:?} and should be at {node}: {:?}", self.vote));
        }
        let task = self.driver.open("a").and_then(|it| self.driver.instance.task(it));
        let Some(task) = task else { return self.compare_decision() };
        let items = task.open_items().filter_map(|(_, item)| item.data.assignee.clone());
        let (mut open, mut turns): (Vec<String>, _) = (items.collect(), self.vote.turns());
        open.sort();
        turns.sort();
        if open == turns { Ok(()) } else { wrong(format!("{open:?} are asked, not {turns:?}")) }
    }

    fn compare_decision(&self) -> Result<(), String> {
        let (At::Behind, Some(passes)) = (self.at, self.vote.outcome()) else { return Ok(()) };
        let mut events = self.driver.events.iter().rev();
        let newest = events.find_map(|event| match event {
            Event::Task(TaskEvent::Decided(TaskDecided { decision, by, .. }))
                if by.as_deref() != Some("ines") =>
            {
                Some(decision.as_deref())
            }
            _ => None,
        });
        let expected = if passes { "approve" } else { "reject" };
        if self.voters.is_empty() || newest == Some(Some(expected)) {
            return Ok(());
        }
        Err(format!("it came to {newest:?} and should be {expected}\n\n{}", self.told))
    }
}
