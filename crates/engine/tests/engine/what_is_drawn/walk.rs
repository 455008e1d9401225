//! A walk: the engine and the game side by side.

mod words;

use std::fmt::Write as _;
use std::panic::{AssertUnwindSafe, catch_unwind};

use engine::{
    ADMIN_GROUP, ActOnInstance, ActOnItem, ActivityEvent, ActivityState, BackTo, ChildNews,
    Command, CompleteTask, CorrectInstance, Event, HearChild, InstanceAction, LocalId, LoopRunDone,
    Millis, NodeEntered, Operator, Outcome, OutcomeClass, Rejection, ReopenInstance, RerouteTokens,
    Resubmission, ReturnTask, SiblingPolicy, Status, Step, TaskRef, TokenEvent, Variables, Wait,
    WorkAction, returnable,
};
use proptest::prelude::*;

use super::drawing::{Block, Kind, Net, WAYS, Work};
use super::game::Open;
use super::games::Games;
use super::laws::Laws;
use crate::support::{Driver, model, variables};
use words::line;

/// Commands at random before the rest is done.
const COMMANDS_MAX: usize = 24;
/// Steps that any of these processes ends with, from wherever it is.
const STEPS_MAX: usize = 600;

/// What the drawings call and ask.
const DEPLOYED: [&str; 2] = ["child=1", "opposite.dmn"];

/// What somebody does, and the values that come with it.
#[derive(Debug, Clone)]
pub(crate) struct Deed {
    pick: usize,
    what: What,
    given: [bool; WAYS],
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum What {
    /// Work is done; a worker may find something, and a run may give an answer.
    Complete {
        found: bool,
        answers: bool,
    },
    /// An event happens that watches something.
    Happen,
    Reject,
    /// To one of the nodes that may be returned to.
    Return {
        to: usize,
        straight: bool,
        keeps: bool,
    },
    /// The last decision is taken back.
    Retract,
    /// Nothing moves, until it goes on.
    Pause,
    /// The business is at a task of the main line, be it over or not.
    Correct,
    /// A token moves anywhere.
    Reroute {
        to: usize,
        keeps: bool,
    },
    /// The business is anywhere.
    CorrectTo {
        to: usize,
        whole: bool,
    },
}

/// Deeds that the game knows, or all.
pub(crate) fn deeds(all: bool) -> impl Strategy<Value = Vec<Deed>> {
    let complete = (any::<bool>(), any::<bool>())
        .prop_map(|(found, answers)| What::Complete { found, answers });
    let back = (any::<usize>(), any::<bool>(), any::<bool>())
        .prop_map(move |(to, straight, keeps)| What::Return { to, straight, keeps: keeps && all });
    let strange = prop_oneof![
        (any::<usize>(), any::<bool>()).prop_map(|(to, keeps)| What::Reroute { to, keeps }),
        (any::<usize>(), any::<bool>()).prop_map(|(to, whole)| What::CorrectTo { to, whole }),
    ];
    let what = prop_oneof![
        16 => complete,
        8 => Just(What::Happen),
        1 => Just(What::Reject),
        6 => back,
        2 => Just(What::Retract),
        1 => Just(What::Pause),
        1 => Just(What::Correct),
        (if all { 3 } else { 0 }) => strange,
    ];
    let deed = (any::<usize>(), what, any::<[bool; WAYS]>());
    let deed = deed.prop_map(|(pick, what, given)| Deed { pick, what, given });
    prop::collection::vec(deed, 1..COMMANDS_MAX)
}

/// What is open in the engine: an activity, and what the drawing calls it.
type Found = (LocalId, Open);

pub(crate) struct Walk<'n> {
    net: &'n Net,
    driver: Driver,
    /// The commands so far, as in a golden script.
    story: String,
    games: Games<'n>,
    /// Before the last decision of a person, with its node.
    before: Option<(Games<'n>, Open)>,
    laws: Laws<'n>,
}

impl<'n> Walk<'n> {
    /// Walks a drawing, and then to its end. Gives whether the game knew all along what is open.
    pub(crate) fn of(row: &[Block], deeds: &[Deed]) -> Result<bool, TestCaseError> {
        let net = Net::of(row);
        let mut driver = Driver::new(model(&net.text()));
        driver.library.deploy(&DEPLOYED).expect("deploys");
        let given = [false; WAYS];
        let made = (0..WAYS).map(|way| format!("made{way}=false"));
        let start: Vec<String> = pairs(given).into_iter().chain(made).collect();
        let start: Vec<&str> = start.iter().map(String::as_str).collect();
        driver.start(&start).expect("starts");
        let story = format!("deploy {}\nstart by=ines ${}\n", DEPLOYED.join(" "), start.join(" $"));
        let games = Games::start(&net, given);
        let laws = Laws::of(&net);
        let mut walk = Walk { net: &net, driver, story, games, before: None, laws };
        let walked = catch_unwind(AssertUnwindSafe(|| walk.walk(deeds)));
        let walked = walked.unwrap_or_else(|_| Err(TestCaseError::fail("panics, see above")));
        walked.map_err(|why| TestCaseError::fail(format!("{why}\n{}", walk.script())))?;
        Ok(walk.games.are_known())
    }

    fn walk(&mut self, deeds: &[Deed]) -> Result<(), TestCaseError> {
        self.compare()?;
        for deed in deeds {
            match self.driver.instance.status() {
                Status::Running => self.carry_out(deed)?,
                Status::Finished if deed.what == What::Correct => self.reopen(deed.pick),
                _ => continue,
            }
            self.compare()?;
        }
        self.go_to_the_end()?;
        // Nothing is over for good.
        let last = deeds.last().map_or(0, |deed| deed.pick);
        if last.is_multiple_of(4) {
            self.reopen(last / 4);
            self.compare()?;
            self.go_to_the_end()?;
        }
        Ok(())
    }

    fn node(&self, element: bpmn::ElementIndex) -> usize {
        let id = &self.driver.model.definition().element(element).id;
        id[1..].parse().expect("a letter and a number")
    }

    /// What waits for work or events, and what is watched by events.
    fn open(&self) -> (Vec<Found>, Vec<Found>) {
        let instance = &self.driver.instance;
        let (mut works, mut events) = (Vec::new(), Vec::new());
        for (id, activity) in instance.activities().iter() {
            let node = self.node(activity.element);
            let seen = instance.variables_seen(activity.branch);
            let items = seen.iter().filter(|(name, _)| name.starts_with("item"));
            let mut items: Vec<(usize, usize)> = items
                .map(|(name, item)| {
                    let item = item.to_json().as_u64().expect("a number");
                    (name[4..].parse().expect("a number"), item as usize)
                })
                .collect();
            items.sort_unstable();
            let found = (*id, (node, items.into_iter().map(|(_, item)| item).collect()));
            match &activity.state {
                ActivityState::Task(_) | ActivityState::Job(_) | ActivityState::Call(_) => {
                    works.push(found);
                }
                ActivityState::Timer(timer) if timer.host.is_none() => works.push(found),
                ActivityState::Subscription(it) if it.host.is_none() => works.push(found),
                ActivityState::Timer(_) | ActivityState::Subscription(_) => {
                    let (id, (node, items)) = found;
                    // The event of a sub-process stands at the start inside it.
                    let around = self.net.nodes[node]
                        .parent
                        .filter(|_| self.net.nodes[node].kind == Kind::Start);
                    events.push((id, (around.unwrap_or(node), items)));
                }
                ActivityState::Loop(_)
                | ActivityState::SubProcess { .. }
                | ActivityState::Gate
                | ActivityState::Compensation { .. }
                | ActivityState::Parked { .. } => {}
            }
        }
        (works, events)
    }

    /// The walk so far as a golden script, for whoever looks into a failure.
    fn script(&self) -> String {
        format!("{}---\n{}", self.net.text(), self.story)
    }

    fn command(&mut self, command: &Command) -> Result<Step, Rejection> {
        self.driver.now.0 += 1;
        let story = self.story.len();
        let _ = writeln!(self.story, "{}", line(command));
        let done = self.driver.command(command);
        if done.is_err() {
            self.story.truncate(story);
        }
        if let Ok(step) = &done {
            for event in &step.events {
                if let Event::Token(TokenEvent::Entered(NodeEntered { element, .. })) = event {
                    self.laws.came_to(self.node(*element));
                }
            }
        }
        done
    }

    /// The same is open in both.
    fn compare(&mut self) -> Result<(), TestCaseError> {
        let incident = self.driver.instance.incidents().values().next();
        prop_assert!(incident.is_none(), "{:?}", incident);
        let (works, events) = self.open();
        let works = named(works);
        self.laws.are_open(&works)?;
        self.games.see(&works, &named(events))
    }

    fn carry_out(&mut self, deed: &Deed) -> Result<(), TestCaseError> {
        let (works, events) = self.open();
        let picked = works.get(deed.pick % works.len().max(1)).cloned();
        let before = self.before.take();
        match (&deed.what, picked) {
            (What::Complete { found, answers }, Some(work)) => {
                self.complete(&work, deed.given, *found, *answers)?;
            }
            (What::Happen, _) if !events.is_empty() => {
                self.happen(&events[deed.pick % events.len()]);
            }
            // Nothing goes out behind a reject beside the flow; a script shows how its branch ends.
            (What::Reject, Some((_, open)))
                if self.net.nodes[open.0].is_beside && self.has_work_beside() => {}
            (What::Reject, Some((id, open))) if self.is_task(open.0) => {
                self.decide(id, Some(engine::REJECT), deed.given, false);
                if !self.net.nodes[open.0].is_beside && !self.laws.is_moved() {
                    let class = self.driver.instance.outcome().map(|outcome| outcome.class);
                    prop_assert_eq!(class, Some(OutcomeClass::Rejected), "refused");
                }
                self.games.play(|game| game.refuse(&open, deed.given));
            }
            (What::Return { to, straight, keeps }, Some((id, open))) if self.is_task(open.0) => {
                self.go_back(id, &open, *to, *straight, *keeps);
            }
            (What::Retract, _) => {
                if let Some((games, open)) = before {
                    let task = TaskRef::Node(self.net.id(open.0));
                    if self.govern(InstanceAction::Retract { task }).is_ok() {
                        self.laws.went_back();
                        self.games.take_back(games, &open);
                    }
                }
            }
            (What::Pause, picked) => {
                self.govern(InstanceAction::Suspend { timers_run: false }).expect("it runs");
                if let Some((id, _)) = picked.filter(|(_, open)| self.is_task(open.0)) {
                    let refused = self.command(&completion(id, None, Variables::new()));
                    prop_assert!(refused.is_err(), "a task was completed in a suspended instance");
                }
                self.govern(InstanceAction::Resume).expect("it was suspended");
            }
            (What::Correct, _) => {
                if let Some(to) = self.main_task(deed.pick) {
                    self.correct(to, true).expect("it is a task of the main line");
                    self.laws.was_bent();
                    self.games.play(|game| game.correct(to));
                }
            }
            // One token moves, where events have not brought several to the node.
            (What::Reroute { to, keeps }, Some((_, open)))
                if works.iter().filter(|(_, it)| it.0 == open.0).count() == 1 =>
            {
                let siblings = if *keeps { SiblingPolicy::Keep } else { SiblingPolicy::Cancel };
                let moved = self.govern(InstanceAction::Reroute(RerouteTokens {
                    from: vec![self.net.id(open.0)],
                    to: self.net.id(to % self.net.nodes.len()),
                    siblings: Some(siblings),
                    variables: Variables::new(),
                }));
                self.was_moved(moved.is_ok());
            }
            (What::CorrectTo { to, whole }, _) => {
                let moved = self.correct(to % self.net.nodes.len(), *whole);
                self.was_moved(moved.is_ok());
            }
            _ => {}
        }
        Ok(())
    }

    fn was_moved(&mut self, is_moved: bool) {
        if is_moved {
            self.laws.was_moved();
            self.games.forget();
        }
    }

    /// A task of the main line.
    fn main_task(&self, pick: usize) -> Option<usize> {
        let all = 0..self.net.nodes.len();
        let tasks: Vec<usize> =
            all.filter(|node| self.net.nodes[*node].is_main && self.is_task(*node)).collect();
        tasks.get(pick % tasks.len().max(1)).copied()
    }

    /// What is over runs again, at a task of the main line.
    fn reopen(&mut self, pick: usize) {
        let Some(to) = self.main_task(pick) else { return };
        let action = InstanceAction::Reopen(ReopenInstance {
            node: self.net.id(to),
            variables: Variables::new(),
        });
        self.govern(action).expect("it is over, and may run again at a task");
        self.laws.was_bent();
        self.games.play(|game| game.reopen(to));
    }

    fn is_task(&self, node: usize) -> bool {
        self.net.nodes[node].kind == Kind::Work(Work::Task)
    }

    fn correct(&mut self, to: usize, whole: bool) -> Result<Step, Rejection> {
        let (to, variables) = (self.net.id(to), Variables::new());
        self.govern(InstanceAction::Correct(CorrectInstance {
            to,
            whole,
            reopen: false,
            variables,
        }))
    }

    fn govern(&mut self, action: InstanceAction) -> Result<Step, Rejection> {
        self.command(&Command::Govern(ActOnInstance {
            operator: Operator { user: "ines".into(), groups: vec![ADMIN_GROUP.to_owned()] },
            action,
            reason: Some("to see what happens".to_owned()),
            expected_version: None,
            dry_run: false,
        }))
    }

    fn go_back(&mut self, id: LocalId, open: &Open, to: usize, straight: bool, keeps: bool) {
        let list = returnable(&self.driver.model, &self.driver.instance, id).expect("it is open");
        let Some(target) = list.allowed.get(to % list.allowed.len().max(1)) else { return };
        let to: usize = target.node[1..].parse().expect("a letter and a number");
        let siblings = if keeps { SiblingPolicy::Keep } else { SiblingPolicy::Cancel };
        // What opens others at its node is not submitted by anybody.
        let straight =
            straight && (to == 0 || self.is_task(to)) && self.net.nodes[to].runs.is_none();
        let resubmit = if straight { Resubmission::StraightBack } else { Resubmission::Replay };
        let action = WorkAction::Return(ReturnTask {
            to: BackTo::Node(target.node.clone()),
            reason: None,
            siblings: Some(siblings),
            resubmit: Some(resubmit),
            variables: Variables::new(),
        });
        let (task, operator) = (TaskRef::Task(id), ines());
        let command = Command::Work(ActOnItem {
            task,
            operator,
            action,
            expected_version: None,
            dry_run: false,
        });
        self.command(&command).expect("it was offered");
        let takes_others = self.net.nodes.iter().any(|node| !node.reads.is_empty());
        if keeps && takes_others {
            self.laws.was_bent();
        }
        if keeps {
            self.laws.went_back_alone();
        } else {
            self.laws.went_back();
        }
        self.games.play(|game| game.go_back(open, to, straight, keeps));
    }

    fn has_work_beside(&self) -> bool {
        let mut beside = self.net.nodes.iter().enumerate().filter(|(_, it)| it.is_beside);
        beside
            .any(|(at, it)| matches!(it.kind, Kind::Work(_) | Kind::Make(..)) && !self.is_task(at))
    }

    fn decide(
        &mut self,
        id: LocalId,
        decision: Option<&str>,
        given: [bool; WAYS],
        answers: bool,
    ) -> Step {
        let mut variables = set(given);
        if answers {
            variables.extend(answer(id));
        }
        let command = completion(id, decision, variables);
        self.command(&command).expect("an open task can be completed")
    }

    fn complete(
        &mut self,
        (id, open): &Found,
        given: [bool; WAYS],
        found: bool,
        answers: bool,
    ) -> Result<(), TestCaseError> {
        // Only the runs of an activity are asked: elsewhere it would be a variable of the process.
        let answers = answers && !open.1.is_empty();
        self.laws.was_done(open)?;
        let state = self.driver.instance.activity(*id).expect("it is open").state.clone();
        let is_call = matches!(state, ActivityState::Call(_));
        let step = match state {
            ActivityState::Task(_) => {
                self.before = Some((self.games.clone(), open.clone()));
                self.decide(*id, None, given, answers)
            }
            ActivityState::Job(_) => self.work(*id, given, found, answers),
            ActivityState::Call(call) => {
                let (class, code) = (OutcomeClass::Completed, "end".to_owned());
                let outcome = Outcome { class, code, end_node: None, at: Millis(0) };
                let news = ChildNews::Finished { outcome, variables: Variables::new() };
                let command = Command::ChildNews(HearChild {
                    call: *id,
                    child: call.child,
                    news,
                    decided: false,
                });
                self.command(&command).expect("the call is open")
            }
            _ => self.occur(*id),
        };
        if self.net.nodes[open.0].runs.is_some() {
            let answer = answer(*id).into_values().next().filter(|_| answers && !is_call);
            self.gives(&step, open, &answer.unwrap_or(expr::Value::Null))?;
        }
        let gives =
            matches!(self.net.nodes[open.0].kind, Kind::Start | Kind::Work(Work::Task | Work::Job));
        self.games.play(|game| game.complete(open, gives.then_some(given), found));
        Ok(())
    }

    /// A run gives its own answer to what is collected, or null.
    fn gives(&self, step: &Step, open: &Open, answer: &expr::Value) -> Result<(), TestCaseError> {
        let run = step.events.iter().find_map(|event| match event {
            Event::Activity(ActivityEvent::LoopRunDone(LoopRunDone { index, output, .. })) => {
                Some((*index as usize + 1, output.clone()))
            }
            _ => None,
        });
        let expected = open.1.last().map(|item| (*item, Some(answer.clone())));
        prop_assert_eq!(run, expected, "what is collected");
        Ok(())
    }

    fn work(&mut self, job: LocalId, given: [bool; WAYS], found: bool, answers: bool) -> Step {
        let deadline = Millis(self.driver.now.0 + 1_000);
        let activate = Command::ActivateJob { ticket: 0, job, worker: "w".into(), deadline };
        self.command(&activate).expect("it is offered");
        let attempt = self.driver.instance.job(job).map(|job| job.attempt);
        let mut variables = set(given);
        variables.extend(crate::support::variables(&[&format!("found={found}")]));
        if answers {
            variables.extend(answer(job));
        }
        let command = Command::CompleteJob { job, attempt, variables };
        self.command(&command).expect("it is leased")
    }

    /// What a timer or subscription waits for comes.
    fn occur(&mut self, id: LocalId) -> Step {
        let state = self.driver.instance.activity(id).expect("it is awaited").state.clone();
        let variables = Variables::new();
        let command = match state {
            ActivityState::Timer(timer) => {
                self.driver.now = self.driver.now.max(timer.due);
                Command::FireTimer { timer: id, due: timer.due }
            }
            ActivityState::Subscription(it) => match it.wait {
                Wait::Message { name, .. } => {
                    Command::CatchMessage { subscription: id, name: name.to_string(), variables }
                }
                Wait::Signal { name } => Command::CatchSignal { name: name.to_string(), variables },
                Wait::Condition { .. } => unreachable!("none is drawn"),
            },
            _ => unreachable!("only these wait for events"),
        };
        self.command(&command).expect("it is awaited")
    }

    fn happen(&mut self, (id, open): &Found) {
        // A signal is heard by all who wait for it.
        let state = &self.driver.instance.activity(*id).expect("it is awaited").state;
        let is_signal = matches!(
            state,
            ActivityState::Subscription(it) if matches!(it.wait, Wait::Signal { .. })
        );
        self.occur(*id);
        self.games.play(|game| game.happen(open, is_signal));
    }

    fn go_to_the_end(&mut self) -> Result<(), TestCaseError> {
        for step in 0..STEPS_MAX {
            let (works, _) = self.open();
            let Some(work) = works.first() else { break };
            self.complete(work, [false; WAYS], false, step % 2 == 0)?;
            self.compare()?;
        }
        prop_assert_eq!(self.driver.instance.status(), Status::Finished, "does not end");
        let class = self.driver.instance.outcome().expect("it has finished").class;
        self.laws.ended(class)?;
        self.games.end(class == OutcomeClass::Rejected)
    }
}

fn named(found: Vec<Found>) -> Vec<Open> {
    let mut named: Vec<Open> = found.into_iter().map(|(_, open)| open).collect();
    named.sort();
    named
}

fn completion(id: LocalId, decision: Option<&str>, variables: Variables) -> Command {
    Command::CompleteTask(CompleteTask {
        task: TaskRef::Task(id),
        operator: ines(),
        decision: decision.map(str::to_owned),
        opinion: None,
        variables,
        expected_version: None,
        signature: None,
        batch: false,
        dry_run: false,
    })
}

fn ines() -> Operator {
    Operator { user: "ines".into(), groups: vec![] }
}

fn pairs(given: [bool; WAYS]) -> Vec<String> {
    given.iter().enumerate().map(|(at, way)| format!("way{at}={way}")).collect()
}

fn set(given: [bool; WAYS]) -> Variables {
    let pairs = pairs(given);
    variables(&pairs.iter().map(String::as_str).collect::<Vec<&str>>())
}

/// What only this run says.
fn answer(id: LocalId) -> Variables {
    variables(&[&format!("answer={id}")])
}
