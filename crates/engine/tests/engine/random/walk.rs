//! One walk through a random process.

use std::collections::BTreeSet;

use engine::{
    ActOnItem, BackTo, BranchesJoined, Command, CompleteTask, CorrectInstance, DefinitionRef,
    Event, IncidentCode, InstanceAction, LocalId, Operator, Place, RegionOpened, Rejection,
    RerouteTokens, ReturnTask, SetVariables, SiblingPolicy, Standing, StartInstance, Status, Step,
    Task, TaskRef, TokenEvent, Variables, VotePart, WaitsFor, WorkAction, returnable,
};
use proptest::prelude::*;

use super::blocks::Block;
use super::writer::process;
use crate::support::player::{Choice, choices};
use crate::support::{Driver, model, variables};

/// Picks after which only what brings the process nearer to its end may happen.
const FREE_STEPS: usize = 80;
/// Every how many steps a variable may change of its own accord.
const FREE_SETS: usize = 5;
/// Every how many steps an administrator or handler moves tokens, where they do.
const MOVES: usize = 3;
/// Picks after which nobody moves tokens any more.
const MOVES_MAX: usize = 30;
/// Steps after which a process is said not to end.
const STEPS_MAX: usize = 1_000;

/// Nodes and a line that are never reached, and give all others another index.
const NEVER: &str = r#"<subProcess id="never0" triggeredByEvent="true"><startEvent id="never1" isInterrupting="false">
    <escalationEventDefinition escalationRef="never"/></startEvent><endEvent id="never2" quorate:outcome="never"/>
    <sequenceFlow id="never3" sourceRef="never1" targetRef="never2"/></subProcess>"#;

/// A process on its way.
pub(crate) struct Walk {
    text: String,
    driver: Driver,
    picks: Vec<u16>,
    steps: usize,
    forked: u64,
    joined: u64,
    /// True if tokens are moved where no flow leads them.
    moves: bool,
    /// People return tasks as well.
    returns: bool,
    /// Nothing in it runs several times beside itself.
    is_calm: bool,
    /// The command that began it.
    start: Option<Command>,
}

impl Walk {
    pub(crate) fn new(block: &Block, truths: [bool; 3], picks: &[u16]) -> Self {
        Self::start(process(block), truths, picks, false)
    }

    /// A process in which people return tasks, every other one also out of parallel regions.
    pub(crate) fn returning(block: &Block, truths: [bool; 3], picks: &[u16]) -> Self {
        let (text, counters) = process(block);
        let rules =
            "<extensionElements><quorate:return outOfParallel=\"true\"/></extensionElements>";
        let mut users = 0;
        let mut lines: Vec<String> = Vec::new();
        for line in text.lines() {
            users += usize::from(line.starts_with("<userTask "));
            let tag = line.split_once('>').filter(|_| line.starts_with("<userTask "));
            lines.push(match (tag.filter(|_| users % 2 == 0), line.strip_prefix("end ")) {
                (Some((tag, inside)), _) => format!("{tag}>{rules}{inside}"),
                // A process with rules names its outcomes.
                (_, Some(end)) => {
                    let id = end.split(' ').next().unwrap_or_default();
                    format!("end {end} outcome={id}")
                }
                _ => line.to_owned(),
            });
        }
        Self::start((lines.join("\n"), counters), truths, picks, true)
    }

    fn start(
        (text, counters): (String, Vec<String>),
        truths: [bool; 3],
        picks: &[u16],
        returns: bool,
    ) -> Self {
        let mut driver = Driver::new(model(&text));
        driver.library.deploy(&["child=1"]).expect("deploys");
        // Few, so that loops pause.
        driver.limits.loop_runs_per_step_max = 3;
        let picks = picks.to_vec();
        let (steps, forked, joined) = (0, 0, 0);
        let (moves, is_calm) = (false, false);
        let mut walk = Self {
            text,
            driver,
            picks,
            steps,
            forked,
            joined,
            moves,
            returns,
            is_calm,
            start: None,
        };
        let mut pairs = counters;
        pairs.extend((0..3).map(|at| format!("v{at}={}", truths[at])));
        let pairs: Vec<&str> = pairs.iter().map(String::as_str).collect();
        let start = Command::Start(StartInstance {
            generation: 1,
            key: walk.driver.instance.key(),
            definition: DefinitionRef { key: "test".into(), version: 1 },
            business_key: None,
            initiator: returns.then(|| "ines".to_owned()),
            variables: variables(&pairs),
            at: None,
            parent: None,
            caller_path: None,
            root_caller: None,
        });
        let step = walk.driver.command(&start).expect("starts");
        walk.count(&step);
        Self { start: Some(start), ..walk }
    }

    /// The same walk from its start, on a variant of its process.
    fn on(mut self, marks: u64, is_shifted: bool) -> Self {
        let mut xml = crate::support::notation::to_xml(&self.text);
        if is_shifted {
            let process = xml.find("<process").expect("a process");
            xml.insert_str(process + xml[process..].find('>').expect("its tag ends") + 1, NEVER);
            xml.insert_str(process, r#"<escalation id="never" escalationCode="never"/>"#);
        }
        let mut definition = crate::support::model_of_file(&xml).definition().clone();
        for (at, element) in (0..).zip(definition.elements.iter_mut().rev()) {
            let (bits, marked) = (
                marks.rotate_right(3 * at),
                &mut element.extras.get_or_insert_default().continuation,
            );
            (marked.before, marked.after) = (bits & 3 == 3, bits & 6 == 6);
            marked.each_run = bits & 5 == 4;
        }
        self.driver.model =
            engine::Model::new(definition, &self.driver.limits).expect("it parses").into();
        self.driver.instance = engine::Instance::unborn(self.driver.instance.key());
        self.driver.command(self.start.as_ref().expect("it has begun")).expect("starts");
        self
    }

    /// Walks until the instance has finished.
    pub(crate) fn go_to_the_end(&mut self) -> Result<(), TestCaseError> {
        while self.driver.instance.status() == Status::Running {
            self.waits_for_something()?;
            // A join does without what an administrator moved elsewhere.
            prop_assert!(
                !self.is_stuck() || self.is_terminating(),
                "a join waits for what cannot come:\n{}",
                self.text
            );
            prop_assert!(!self.is_calm || self.is_safe(), "runs twice:\n{}", self.text);
            if self.moves && self.steps < MOVES_MAX && self.steps.is_multiple_of(MOVES) {
                self.steps += 1;
                self.move_tokens();
                continue;
            }
            let choice = self.pick()?;
            self.carry_out(&choice)?;
            self.steps += 1;
            prop_assert!(self.steps < STEPS_MAX, "does not end:\n{}", self.text);
        }
        let late = Command::CompleteTask(CompleteTask {
            task: TaskRef::Task(LocalId(3)),
            operator: Operator { user: "anna".into(), groups: vec![] },
            decision: None,
            opinion: None,
            variables: Variables::new(),
            expected_version: None,
            signature: None,
            batch: false,
            dry_run: false,
        });
        prop_assert!(matches!(self.driver.command(&late), Err(Rejection::InstanceFinished(_))));
        Ok(())
    }

    /// What an instance waits for is listed, and one of it can happen without anybody's mending.
    fn waits_for_something(&self) -> Result<(), TestCaseError> {
        let standing = Standing::of(&self.driver.model, &self.driver.instance);
        let wakes = |waits_for: &WaitsFor| {
            !matches!(waits_for, WaitsFor::Branches | WaitsFor::Events | WaitsFor::Repair)
        };
        let is_listed = standing.current.iter().any(|current| wakes(&current.waits_for));
        let is_known = is_listed || !standing.incidents.is_empty();
        prop_assert!(is_known, "waits for nothing:\n{}\n{standing:#?}", self.text);
        for incident in self.driver.instance.incidents().values() {
            let is_expected = match incident.code {
                IncidentCode::ErrorNotCaught | IncidentCode::JobExhausted => true,
                IncidentCode::StuckJoin => self.moves || self.is_terminating(),
                _ => false,
            };
            prop_assert!(is_expected, "{}\n{incident:?}", self.text);
        }
        Ok(())
    }

    /// True if a token waits at an async terminate end. Until it goes on, a join rightly misses it.
    fn is_terminating(&self) -> bool {
        self.driver.nodes().iter().any(|node| {
            let drawn = format!("end {node} ");
            self.text.lines().any(|line| line.starts_with(&drawn) && line.contains(" terminate"))
        })
    }

    /// True if a join waits for a token that cannot come.
    fn is_stuck(&self) -> bool {
        let mut incidents = self.driver.instance.incidents().values();
        incidents.any(|incident| incident.code == IncidentCode::StuckJoin)
    }

    /// True if no node is open twice, and no line has brought two tokens to a join.
    fn is_safe(&self) -> bool {
        let instance = &self.driver.instance;
        let mut open = BTreeSet::new();
        let mut waiting = BTreeSet::new();
        instance.activities().values().all(|activity| open.insert(activity.element))
            && instance.branches().values().all(|branch| match branch.at {
                Place::Arrived(join, flow) => waiting.insert((join, flow)),
                _ => true,
            })
    }

    /// Moves tokens to any node, or takes a decision back; where that is refused nothing happens.
    fn move_tokens(&mut self) {
        let pick = usize::from(self.picks[self.steps % self.picks.len()]) / 7 + self.steps;
        let elements = &self.driver.model.definition().elements;
        let to = elements[pick % elements.len()].id.clone();
        let variables = Variables::new();
        let siblings = match pick % 3 {
            0 => None,
            1 => Some(SiblingPolicy::Keep),
            _ => Some(SiblingPolicy::Cancel),
        };
        let nodes = self.driver.nodes();
        let action = match pick / 3 % 5 {
            0 => InstanceAction::Retract { task: TaskRef::Node(to) },
            1 => InstanceAction::Correct(CorrectInstance {
                to,
                whole: pick.is_multiple_of(2),
                reopen: false,
                variables,
            }),
            2 => InstanceAction::Correct(CorrectInstance {
                to,
                whole: false,
                reopen: false,
                variables,
            }),
            3 => InstanceAction::Reroute(RerouteTokens { from: vec![], to, siblings, variables }),
            _ => {
                let from = vec![nodes[pick % nodes.len()].clone()];
                InstanceAction::Reroute(RerouteTokens { from, to, siblings, variables })
            }
        };
        if let Ok(step) = self.driver.govern(action) {
            self.count(&step);
        }
    }

    fn pick(&self) -> Result<Choice, TestCaseError> {
        let mut choices = choices(&self.driver, &Variables::new());
        if self.returns {
            choices.extend(self.returns());
        }
        if self.steps >= FREE_STEPS {
            choices.retain(|choice| choice.is_progress);
        }
        let is_free = self.steps < FREE_STEPS && self.steps.is_multiple_of(FREE_SETS);
        for name in ["v0", "v1", "v2"] {
            let root = self.driver.instance.variables();
            let is_true = root.get(name) == Some(&expr::Value::Bool(true));
            // A condition waits until its variable is true.
            if is_free || (choices.iter().all(|choice| !choice.is_progress) && !is_true) {
                choices.push(Choice { command: set(name, !is_true), is_progress: !is_true });
            }
        }
        let nothing = choices.is_empty();
        prop_assert!(!nothing, "running, but nothing can happen:\n{}", self.text);
        let pick = usize::from(self.picks[self.steps % self.picks.len()]);
        let pick = pick + self.steps / self.picks.len();
        Ok(choices[pick % choices.len()].clone())
    }

    /// Returns to the nearest and to the farthest node that may be returned to, with and without the
    /// branches beside.
    fn returns(&self) -> Vec<Choice> {
        let instance = &self.driver.instance;
        let tasks = instance.activities().keys().filter_map(|id| Some((id, instance.task(*id)?)));
        // Who assists does not decide about the flow.
        let votes =
            |task: &Task, id| task.unit_of(id).is_some_and(|unit| unit.part != VotePart::Assist);
        let items =
            tasks.flat_map(|(_, task)| task.open_items().filter(move |(id, _)| votes(task, *id)));
        let mut found = Vec::new();
        for (id, item) in items.filter(|(_, item)| item.duties.is_empty()) {
            let list = returnable(&self.driver.model, instance, id).expect("the item is open");
            let ends = [list.allowed.first(), list.allowed.last()].into_iter().flatten();
            let both = [SiblingPolicy::Cancel, SiblingPolicy::Keep];
            for (target, siblings) in ends.flat_map(|end| both.map(|siblings| (end, siblings))) {
                let action = WorkAction::Return(ReturnTask {
                    to: BackTo::Node(target.node.clone()),
                    reason: None,
                    siblings: Some(siblings),
                    resubmit: None,
                    variables: Variables::new(),
                });
                let data = &item.data;
                let named = data.assignee.as_ref().or(data.candidate_users.first());
                let user = named.cloned().unwrap_or_else(|| "anna".into());
                let command = Command::Work(ActOnItem {
                    task: TaskRef::Task(id),
                    operator: Operator { user, groups: data.candidate_groups.clone() },
                    action,
                    expected_version: None,
                    dry_run: false,
                });
                found.push(Choice { command, is_progress: false });
            }
        }
        found
    }

    fn carry_out(&mut self, choice: &Choice) -> Result<(), TestCaseError> {
        let command = &choice.command;
        if let Command::FireTimer { due, .. } | Command::ReleaseJob { due, .. } = command {
            self.driver.now = self.driver.now.max(*due);
        }
        match self.driver.command(command) {
            Ok(step) => self.count(&step),
            // A person may throw only what is caught.
            Err(Rejection::ErrorNotCaught { .. }) => return Ok(()),
            Err(refused) => prop_assert!(false, "{command:?}: {refused}\n{}", self.text),
        }
        if is_done_once(command) {
            let again = self.driver.command(command);
            prop_assert!(again.is_err(), "the same command twice: {command:?}\n{}", self.text);
        }
        Ok(())
    }

    fn count(&mut self, step: &Step) {
        for event in &step.events {
            match event {
                Event::Token(TokenEvent::RegionOpened(RegionOpened { activity: None, .. })) => {
                    self.forked += 1
                }
                // An inclusive join of a split that took one way closes nothing.
                Event::Token(TokenEvent::Joined(BranchesJoined { closed, .. })) => {
                    self.joined += closed.len() as u64
                }
                _ => {}
            }
        }
    }
}

/// True for what is over once it has happened.
fn is_done_once(command: &Command) -> bool {
    matches!(
        command,
        Command::CompleteTask(_)
            | Command::CompleteJob { .. }
            | Command::FireTimer { .. }
            | Command::ResolveIncident { .. }
            | Command::ParcelDelivered { .. }
            | Command::CompleteAdHoc { .. }
    )
}

fn set(name: &str, value: bool) -> Command {
    Command::SetVariables(SetVariables {
        activity: None,
        local: false,
        variables: variables(&[&format!("{name}={value}")]),
        expected_version: None,
    })
}

/// Walks a process in which tokens are moved where no flow leads them. A complex gateway does not
/// wait for the branches of its fork, so nothing can promise that a moved one is still awaited.
pub(crate) fn moved(block: &Block, truths: [bool; 3], picks: &[u16]) -> Result<(), TestCaseError> {
    let mut walk = Walk::new(block, truths, picks);
    prop_assume!(!walk.text.contains("\ncomplex "), "a complex gateway");
    walk.moves = true;
    walk.go_to_the_end()
}

/// Walks a process in which nothing is interrupted and people return tasks: no node ever has two
/// tokens, whoever was sent back and whoever stayed.
pub(crate) fn returning_calmly(
    block: &Block,
    truths: [bool; 3],
    picks: &[u16],
) -> Result<(), TestCaseError> {
    let mut walk = Walk::returning(block, truths, picks);
    walk.is_calm = true;
    walk.go_to_the_end()
}

/// Walks a process in which nothing is interrupted.
pub(crate) fn calm(block: &Block, truths: [bool; 3], picks: &[u16]) -> Result<(), TestCaseError> {
    let mut walk = Walk::new(block, truths, picks);
    walk.go_to_the_end()?;
    prop_assert_eq!(walk.joined, walk.forked, "each passed fork joins once:\n{}", walk.text);
    Ok(())
}

/// Walks a process with async nodes and returns twice: on a second version, and on a first one from which it is
/// migrated. Both walks must be in the same state then, and the migrated one must come to its end.
pub(crate) fn migrated(
    block: &Block,
    truths: [bool; 3],
    picks: &[u16],
    marks: u64,
) -> Result<(), TestCaseError> {
    let [mut old, mut new] =
        [false, true].map(|is_shifted| Walk::returning(block, truths, picks).on(marks, is_shifted));
    while old.steps < picks.len() / 3 && old.driver.outcome().is_none() {
        for walk in [&mut old, &mut new] {
            walk.carry_out(&walk.pick()?)?;
            walk.steps += 1;
        }
    }
    if old.driver.outcome().is_none() {
        let model = new.driver.model.clone();
        for walk in [&mut old, &mut new] {
            let facts = walk.driver.migrate(model.clone()).map(|step| step.events.len());
            prop_assert_eq!(facts, Ok(1), "everything fits:\n{}", walk.text);
        }
        prop_assert_eq!(&old.driver.instance, &new.driver.instance);
    }
    old.go_to_the_end()
}

/// Migrates a walk to any other process, whose nodes share ids with its own. If that is accepted, no step may
/// break what is always true.
pub(crate) fn migrated_anywhere(
    blocks: &(Block, Block),
    truths: [bool; 3],
    picks: &[u16],
) -> Result<(), TestCaseError> {
    let [mut walk, other] =
        [&blocks.0, &blocks.1].map(|block| Walk::returning(block, truths, picks));
    let mut is_migrated = false;
    while walk.steps < FREE_STEPS
        && walk.driver.outcome().is_none()
        && let Ok(choice) = walk.pick()
    {
        walk.carry_out(&choice)?;
        walk.steps += 1;
        is_migrated = is_migrated || walk.driver.migrate(other.driver.model.clone()).is_ok();
    }
    Ok(())
}
