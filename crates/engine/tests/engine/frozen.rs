//! Events are frozen once they are released: these bytes are on the disks of clusters, and every
//! replica must make the same of them for ever.
//!
//! `tests/frozen/` holds whole histories as they were encoded, and the states they led to. If a test fails, a released event or its `apply` arm was changed: put it back and add a new
//! variant at the end of the enum instead. A file is written only where there is none; the states in it
//! are written anew with `UPDATE_STATES=1`, together with a new layout of checkpoints in the store.

#![allow(clippy::disallowed_methods, reason = "the test reads the recorded histories")]

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::path::Path;

use engine::{
    ActivityState, Attempted, Command, CompleteTask, DispatchAction, Event, FailJob, Instance, Key,
    Millis, Operator, Partition, StartInstance, Step, TaskRef,
};

use crate::support::{self, Driver, variables};

/// Scripts whose histories hold, with those below, every event.
const SCRIPTS: &[&str] = &[
    "boundary_event/p_42_escalation_ends_with_a_task_that_is_left_behind",
    "boundary_event/p_42_escalation_ends_with_a_task_that_is_returned",
    "return_task/p_36_the_other_branch_keeps_what_it_wrote",
    "return_task/p_36_variables_of_a_sub_process_and_of_its_caller",
    "return_task/p_36_what_an_earlier_return_kept_is_given_back_too",
    "retract/p_45_listeners_that_did_not_run_block_nothing",
    "retract/p_45_one_after_the_other",
    "retract/p_45_one_of_a_repeated_task",
    "retract/p_45_one_who_ended_the_others",
    "retract/p_45_the_last_task_of_a_sub_process",
    "retract/p_45_the_last_task_of_one_run",
    "rules/p_21_a_handover_takes_steps_along_and_says_what_it_leaves",
    "steps/step_that_is_returned_comes_again",
    "acknowledge/start_that_is_not_acknowledged_ends_it",
    "suspend/f_40_timer_due_while_suspended_fires_once_after_resume",
    "copies/receiver_reads_and_answers",
    "approval/added_before",
    "people/f_50_unchanged_amount_is_not",
    "relocate/f_41_reopen_inside_a_fork",
    "return_task/s2_32_variables_are_restored_or_kept",
    "return_task/s2_19_nearest_before_the_first_task_is_the_callers",
    "runs/one_more_of_a_number",
    "return_task/f_33_straight_back_keeps_the_decisions_between",
    "form/f_64_a_signature_is_bound_to_the_task_the_decision_and_the_form",
    "return_task/s2_19_called_instance_undoes_what_it_did",
    "return_task/s2_20_caller_returns_and_its_child_undoes",
    "return_task/s2_20_child_undoes_for_its_caller",
    "user_task/name_is_computed",
    "call_activity/child_knows_its_family",
    "return_task/s2_14_siblings_stay_and_the_join_fires_once",
    "retract/p_37_not_once_somebody_has_worked_in_a_called_process",
    "call_activity/child_tells_its_caller_how_it_ended",
    "call_activity/called_process_by_expression_and_version",
    "business_rule_task/decision_of_camunda_8",
    "io_mapping/lists_and_maps_of_camunda_7",
    "catch_event/first_of_several_is_the_timer",
    "catch_event/message_without_a_key_takes_the_own_key",
    "catch_event/condition_that_is_true_is_passed_at_once",
    "event_based_gateway/condition_that_is_true_is_passed_at_once",
    "repetition/paused_loop_is_interrupted",
    "repetition/long_loop_without_waits_pauses_between_its_steps",
    "compensation/handler_that_fails",
    "end_event/error_in_a_called_process_ends_it",
    "end_event/escalation_in_a_called_process_goes_to_its_caller",
    "end_event/message_is_sent",
    "handler/throws_an_error_that_its_element_catches",
    "user_task/due_and_follow_up_are_shown",
    "complex_gateway/late_token_before_the_rest_is_done",
];

/// Until 0.1.0 is released the recording may be thrown away and made anew: delete the file and run the test.
#[test]
fn recorded_histories_lead_to_the_recorded_states() {
    let mut seen = replay("events.txt", || {
        let mut out = record(SCRIPTS);
        people(&mut out);
        workers(&mut out);
        times(&mut out);
        troubles(&mut out);
        out
    });
    seen.extend(replay("dispatches.txt", dispatches));
    seen.extend(replay("mending.txt", mending));
    seen.extend(replay("waivers.txt", || record(&["earned/a_move_names_what_it_waives"])));
    seen.extend(replay("inherited.txt", || {
        record(&["rules/p_59_the_next_leader_takes_the_turn_of_one_who_left_meanwhile"])
    }));
    seen.extend(replay("called_again.txt", || record(&["return_task/into_an_ended_call"])));
    seen.extend(replay("straight_back.txt", || {
        record(&["return_task/f_33_not_straight_back_into_a_region_that_ended"])
    }));
    seen.extend(replay("effects.txt", || {
        record(&["effects/a_job_under_way_is_awaited_and_undone"])
    }));
    seen.extend(replay("renamed.txt", || history(&crate::effects::paid_and_renamed())));
    seen.extend(replay("imported.txt", || history(&crate::transfer::cases::half_signed())));
    seen.extend(replay("zones.txt", || {
        record(&["user_task/dates_are_in_the_zone_of_the_calendar"])
    }));
    seen.extend(replay("cards.txt", || history(&crate::cards::sent_and_closed())));
    seen.extend(replay("rules.txt", || {
        record(&["request_rules/a_waiver_holds_for_its_values"])
            + &history(&crate::request_rules::paid_by_a_call())
    }));
    let missing: Vec<String> = facts().into_iter().filter(|name| !seen.contains(name)).collect();
    assert!(missing.is_empty(), "every fact is recorded, but for {missing:?}");
}

/// The names of all facts, as the source declares them in groups: `Opened(TaskOpened at task),`.
fn facts() -> Vec<String> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/event");
    let mut names = Vec::new();
    for file in std::fs::read_dir(folder).expect("a folder") {
        let source = std::fs::read_to_string(file.expect("an entry").path()).expect("readable");
        let Some((_, group)) = source.split_once("\nfacts! {") else { continue };
        let group = group.split_once("\n}").expect("its end").0;
        let facts = group.lines().filter_map(|line| line.strip_suffix("),")?.split_once('('));
        names.extend(facts.map(|(_, fact)| fact.split(' ').next().expect("a name").to_owned()));
    }
    assert!(names.len() > 70, "{names:?}");
    names
}

/// Applies the recorded histories of a file, and gives the names of the events in it. A file that is
/// not there is recorded first.
fn replay(file: &str, record: impl Fn() -> String) -> BTreeSet<String> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/frozen").join(file);
    if !path.exists() {
        std::fs::create_dir_all(path.parent().expect("a folder")).expect("writable");
        std::fs::write(&path, record()).expect("writable");
    }
    let recorded = std::fs::read_to_string(&path).expect("readable");
    if std::env::var_os("UPDATE_STATES").is_some() {
        // Tests that run beside this one read the file: it is there as a whole or not yet.
        let new = path.with_extension(format!("{:?}", std::thread::current().id()));
        std::fs::write(&new, with_states_of_now(&recorded)).expect("writable");
        std::fs::rename(&new, &path).expect("writable");
    }
    let recorded = std::fs::read_to_string(&path).expect("readable");
    let mut seen = BTreeSet::new();
    let mut state = Instance::unborn(Key::instance_of(Partition(0), 1));
    for line in recorded.lines() {
        let (name, hex) = line.split_once(' ').expect("name and bytes");
        let bytes = unhex(hex);
        if name == "=" {
            let expected: Instance = decode(&bytes);
            assert_eq!(state, expected, "the history leads to another state now");
            assert_eq!(encode(&state), bytes, "the state is encoded in another way now");
            state = Instance::unborn(Key::instance_of(Partition(0), 1));
            continue;
        }
        let event: Event = decode(&bytes);
        assert_eq!(variant(&event), name);
        assert_eq!(encode(&event), bytes, "{name} is encoded in another way now");
        state.apply(&event);
        seen.insert(name.to_owned());
    }
    seen
}

/// The recorded events with the states they lead to now. A state may be encoded in another way with a
/// new format of the data folder; events never are.
fn with_states_of_now(recorded: &str) -> String {
    let unborn = || Instance::unborn(Key::instance_of(Partition(0), 1));
    let (mut out, mut state) = (String::new(), unborn());
    for line in recorded.lines() {
        let (name, bytes) = line.split_once(' ').expect("name and bytes");
        if name == "=" {
            let _ = writeln!(out, "= {}", hex(&encode(&std::mem::replace(&mut state, unborn()))));
        } else {
            state.apply(&decode::<Event>(&unhex(bytes)));
            let _ = writeln!(out, "{line}");
        }
    }
    out
}

/// What happens in these scripts, and the states it leads to.
fn record(scripts: &[&str]) -> String {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/scripts");
    let mut out = String::new();
    for name in scripts {
        let script = std::fs::read_to_string(folder.join(name)).expect("readable");
        let driver = support::script::run(&script, |_, _| {}).expect("a sound script");
        for event in &driver.events {
            let _ = writeln!(out, "{} {}", variant(event), hex(&encode(event)));
        }
        let _ = writeln!(out, "= {}", hex(&encode(&driver.instance)));
    }
    out
}

/// A second start under one key that waits for its pre-event, and a skip that finds no way.
fn dispatches() -> String {
    let file = r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:q="https://quorate.dev/bpmn">
      <process id="test" isExecutable="true"><extensionElements>
        <q:handler endpoint="erp" events="process.before_start, process.started" confirm="true"/></extensionElements>
      <startEvent id="s"/><endEvent id="e"/><sequenceFlow sourceRef="s" targetRef="a"/>
      <userTask id="a" q:assignee="anna"><extensionElements><q:approval autoSkip="= true"/></extensionElements></userTask>
      <sequenceFlow sourceRef="a" targetRef="e"><conditionExpression>= way = 1</conditionExpression></sequenceFlow>
      </process></definitions>"#;
    let mut driver = Driver::new(support::model_of_file(file));
    let start = Command::Start(StartInstance { generation: 2, ..driver.start_of(&["way=0"]) });
    let id = driver.command(&start).expect("it asks").awaits.expect("it waits");
    let answer =
        Attempted { fence: 1, owner: "node 1".into(), took_ms: 3, answer: Ok("{}".into()) };
    driver.command(&Command::Dispatch(id, DispatchAction::Answer(answer))).expect("it is answered");
    driver.command(&start).expect("it starts");
    history(&driver)
}

/// A continuation that fails, is mended, and moves to a version with other indexes.
fn mending() -> String {
    let model = |ends: [&str; 2]| {
        support::model_of_file(&format!(
            r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:q="https://quorate.dev/bpmn">
        <process id="test" isExecutable="true"><extensionElements><q:policies title="A" searchable="n"/></extensionElements>
        {}<startEvent id="s"/><serviceTask id="a" q:async="true" q:expression="${{missing}}"/>{}
        <sequenceFlow sourceRef="s" targetRef="a"/><sequenceFlow sourceRef="a" targetRef="e"/></process></definitions>"#,
            ends[0], ends[1]
        ))
    };
    let end = r#"<endEvent id="e" q:outcome="e"/>"#;
    let mut driver = Driver::new(model(["", end]));
    driver.start(&["n=1"]).expect("it starts");
    let job = driver.open("a").expect("it waits");
    let update = engine::UpdateJob { job, attempt: None, lease_ms: None, attempts_left: Some(1) };
    driver.command(&Command::UpdateJob(update)).expect("it is changed");
    driver.command(&Command::ReleaseJob { job, due: driver.now }).expect("it is tried");
    driver.migrate(model([end, ""])).expect("it fits");
    let incident = *driver.instance.incidents().keys().next().expect("it has failed");
    let skip = engine::Mending { skips: true, variables: variables(&[]) };
    driver.govern(engine::InstanceAction::Mend(incident, skip)).expect("it is skipped");
    history(&driver)
}

fn history(driver: &Driver) -> String {
    let events =
        driver.events.iter().map(|event| format!("{} {}\n", variant(event), hex(&encode(event))));
    events.chain([format!("= {}\n", hex(&encode(&driver.instance)))]).collect()
}

struct Recorder<'a> {
    out: &'a mut String,
    driver: Driver,
}

impl<'a> Recorder<'a> {
    fn new(out: &'a mut String, model: &str, pairs: &[&str]) -> Self {
        let mut recorder = Self { out, driver: Driver::new(support::model(model)) };
        let step = recorder.driver.start(pairs).expect("starts");
        recorder.write(&step);
        recorder
    }

    fn write(&mut self, step: &Step) {
        for event in &step.events {
            let _ = writeln!(self.out, "{} {}", variant(event), hex(&encode(event)));
        }
    }

    fn command(&mut self, command: &Command) {
        let step = self.driver.command(command).expect("carried out");
        self.write(&step);
    }

    fn complete(&mut self, node: &str, pairs: &[&str]) {
        self.command(&Command::CompleteTask(CompleteTask {
            task: TaskRef::Node(node.into()),
            operator: anna(),
            decision: Some("approve".into()),
            opinion: Some("fine".into()),
            variables: variables(pairs),
            expected_version: None,
            signature: None,
            batch: false,
            dry_run: false,
        }));
    }

    fn fire(&mut self, node: &str) {
        let timer = self.driver.open(node).expect("an armed timer");
        let activity = self.driver.instance.activity(timer).expect("open");
        let ActivityState::Timer(state) = &activity.state else { panic!("{node} is no timer") };
        let due = state.due;
        self.driver.now = due;
        self.command(&Command::FireTimer { timer, due });
    }

    fn end(self) {
        let _ = writeln!(self.out, "= {}", hex(&encode(&self.driver.instance)));
    }
}

fn anna() -> Operator {
    Operator { user: "anna".into(), groups: vec!["finance".into()] }
}

fn people(out: &mut String) {
    let model = "start s -> f
        and f -> a, b
        user a groups=finance users=bob due=P1D priority=80 -> j
        user b assignee=anna -> j
        and j -> x
        xor x -> e [= amount > 100], e2 default
        end e outcome=large
        end e2 outcome=small rejected";
    let mut recorder = Recorder::new(out, model, &["amount=250.75", "tags=[\"x\",null,true]"]);
    let task = TaskRef::Node("a".into());
    recorder.command(&Command::ClaimTask { task: task.clone(), operator: anna() });
    recorder.command(&Command::UnclaimTask { task, operator: anna() });
    recorder.complete("a", &["note={\"by\":\"anna\"}"]);
    recorder.complete("b", &[]);
    recorder.end();
}

fn workers(out: &mut String) {
    let model = "start s -> j\njob j type=pay retries=2 exclusive -> e\nend e";
    let mut recorder = Recorder::new(out, model, &[]);
    let job = recorder.driver.open("j").expect("a job");
    for attempt in 1..=2 {
        let (worker, deadline) = ("w".to_owned(), Millis(recorder.driver.now.0 + 1_000));
        recorder.command(&Command::ActivateJob { ticket: 0, job, worker, deadline });
        let message = "down".to_owned();
        let attempt = Some(attempt);
        let (attempts_left, backoff_ms) = (None, 0);
        recorder.command(&Command::FailJob(FailJob {
            variables: engine::Variables::new(),
            job,
            attempt,
            attempts_left,
            backoff_ms,
            message,
        }));
    }
    let incident = *recorder.driver.instance.incidents().keys().next().expect("an incident");
    recorder.command(&Command::ResolveIncident { incident, variables: Default::default() });
    recorder.command(&Command::CompleteJob { job, attempt: None, variables: variables(&["ok=1"]) });
    recorder.end();
}

fn times(out: &mut String) {
    let model = "start s -> p
        sub p -> t {
          start ps -> u
          user u -> pe
          boundary nag on=u cycle=R2/PT1H keep -> n
          user n -> ne
          end ne
          end pe
        }
        boundary late on=p duration=PT5H -> t
        timer t duration=PT10M -> q
        sub q -> e {
          start qs -> qe
          end qe
        }
        end e";
    let mut recorder = Recorder::new(out, model, &[]);
    recorder.fire("nag");
    recorder.fire("late");
    recorder.fire("t");
    recorder.end();
}

fn troubles(out: &mut String) {
    let model = "start s -> x
        xor x -> a [= go], b [= stop]
        user a -> e
        user b -> e
        end e";
    let mut recorder = Recorder::new(out, model, &["go=false", "stop=false"]);
    let incident = *recorder.driver.instance.incidents().keys().next().expect("an incident");
    let variables = variables(&["go=true"]);
    let resolve = Command::ResolveIncident { incident, variables };
    let mut step = recorder.driver.command(&resolve).expect("carried out");
    step.sign(&engine::RequestMade { by: "anna".into(), through: Some("erp".into()) });
    recorder.write(&step);
    recorder.driver.instance = step.after;
    recorder.end();
}

/// The name of a fact: `Task(Opened(TaskOpened { … }))`.
fn variant(event: &Event) -> String {
    let text = format!("{event:?}");
    let fact = text.splitn(3, '(').nth(2).expect("a fact in its group");
    fact.split([' ', '{', '(', ')']).next().expect("a name").to_owned()
}

fn encode<T: serde::Serialize>(value: &T) -> Vec<u8> {
    bincode::serde::encode_to_vec(value, bincode::config::standard()).expect("encodes")
}

fn decode<T: serde::de::DeserializeOwned>(bytes: &[u8]) -> T {
    bincode::serde::decode_from_slice(bytes, bincode::config::standard()).expect("decodes").0
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().fold(String::new(), |mut text, byte| {
        let _ = write!(text, "{byte:02x}");
        text
    })
}

fn unhex(text: &str) -> Vec<u8> {
    let digits: Vec<u32> = text.chars().map(|it| it.to_digit(16).expect("hex")).collect();
    digits.chunks(2).map(|pair| (pair[0] * 16 + pair[1]) as u8).collect()
}
