//! A receiver that keeps only events equals the engine: open work, decisions that count, variables.

#![allow(clippy::disallowed_methods, reason = "the test reads the golden scripts")]

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use bpmn::{EventName, Handler, HandlerOptions, Receiver};
use engine::{Command, DispatchEvent, Event, Holder, Instance, Step};
use serde_json::{Map, Value as Json, json};

use super::{Case, handler};
use crate::support::{Driver, model, script};

const DECISIONS: &str = "task.submitted, task.decision_undone, task.decision_restored";

#[derive(Default)]
struct Books {
    work: BTreeMap<String, Json>,
    decisions: BTreeMap<String, Json>,
    variables: Map<String, Json>,
}

impl Books {
    fn hear(&mut self, step: &Step) {
        for fact in &step.events {
            if let Event::Dispatch(DispatchEvent::Opened(it)) = fact {
                self.enter(&serde_json::from_str(&it.request).unwrap());
            }
        }
    }

    fn enter(&mut self, it: &Json) {
        let text = |name: &str| it[name].as_str().unwrap_or_default().to_owned();
        let (item, decision) = (text("task_id"), text("decision_id"));
        let holder = json!([it["assignee"], it["candidate_users"], it["candidate_groups"]]);
        match text("event").as_str() {
            "task.assigned" => assert_eq!(self.work.insert(item, holder), None),
            "task.holder_changed" => drop(self.work.entry(item).and_modify(|it| *it = holder)),
            "task.cancelled" => assert!(self.work.remove(&item).is_some()),
            "task.submitted" | "task.returned" | "task.approver_removed" => {
                self.work.remove(&item);
            }
            "task.decision_undone" => return assert!(self.decisions.remove(&decision).is_some()),
            "process.variables_changed" => {
                self.variables = it["variables"].as_object().unwrap().clone();
            }
            _ => {}
        }
        if !decision.is_empty() {
            let made = json!([it["task_id"], it["operator"], it["decision"]]);
            assert_eq!(self.decisions.insert(decision, made), None);
        }
    }

    fn compare(&self, instance: &Instance, place: &str) {
        let key = |id| instance.key().with_local(id).to_string();
        let tasks = instance.activities().keys().filter_map(|id| instance.task(*id));
        let work = tasks.flat_map(engine::Task::open_items).map(|(id, it)| {
            (key(id), json!([it.data.assignee, it.data.candidate_users, it.data.candidate_groups]))
        });
        assert_eq!(self.work, work.collect(), "{place}");
        for it in instance.decisions().iter() {
            let counts =
                it.undone.is_none().then(|| json!([key(it.task), it.operator, it.decision]));
            assert_eq!(self.decisions.get(&it.revision.to_string()), counts.as_ref(), "{place}");
        }
        let held = instance.held_by(Holder::Region(Instance::ROOT_REGION)).into_iter().flatten();
        let variables = held.map(|(name, value)| (name.to_string(), value.to_json()));
        // 2 and 2.0 are one value.
        let [copy, real] = [self.variables.clone(), variables.collect()]
            .map(|it| expr::Value::from_json(&Json::Object(it)).unwrap());
        assert_eq!(copy, real, "{place}");
    }

    /// Hears what a command would tell a handler of all post-events. The script goes on without that
    /// handler, whose dispatches would take the ids that the script names.
    fn follow(&mut self, driver: &mut Driver, command: &Command, place: &str) {
        let events = EventName::ALL.iter().copied().filter(|it| !it.is_pre_event()).collect();
        let receiver = Receiver::Endpoint("erp".into());
        let all = Handler { receiver, events, options: HandlerOptions::default() };
        let plain = driver.library.directory.clone();
        Arc::make_mut(&mut driver.library.directory).handlers.insert(String::new(), vec![all]);
        let Driver { model, library, instance, now, limits, .. } = &*driver;
        let limits = engine::Limits { step_bytes_max: usize::MAX, ..limits.clone() };
        let told = engine::step(model, library, instance, command, *now, &limits);
        driver.library.directory = plain;
        if driver.command(command).is_ok() {
            self.hear(&told.expect("a post-event refuses nothing"));
            self.compare(&driver.instance, place);
        }
    }
}

fn follow_script(path: &Path) {
    let text = std::fs::read_to_string(path).unwrap();
    let (head, tail) = text.split_once("\n---\n").unwrap();
    let (mut driver, mut books) = (Driver::new(model(head)), Books::default());
    for line in tail.lines().filter(|it| it.starts_with(char::is_alphabetic)) {
        let words: Vec<&str> = line.split_whitespace().collect();
        let place = format!("{}: {line}", path.display());
        if let ["wait", ms] = words[..] {
            driver.advance(ms.parse().unwrap());
            while let Some(timer) = script::due(&driver.instance, driver.now) {
                books.follow(&mut driver, &timer, &place);
            }
        } else if line.starts_with("limit bytes") {
            // Beyond that limit, events have no variables.
            return;
        } else if let Ok(command) = script::command(&driver, &words) {
            books.follow(&mut driver, &command, &place);
        } else {
            script::carry_out(&mut driver, &words).unwrap();
        }
    }
}

#[test]
fn the_copy_equals_the_engine_after_every_command_of_every_script() {
    let entries = |folder: &Path| std::fs::read_dir(folder).unwrap().map(|it| it.unwrap().path());
    let mut todo = vec![Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/scripts")];
    while let Some(path) = todo.pop() {
        if path.is_dir() { todo.extend(entries(&path)) } else { follow_script(&path) }
    }
}

#[test]
fn a_vote_that_a_guarded_change_voids_is_told() {
    let nodes = "start s -> a\nuser a who=ann,bob +mode=all +guarded=amount -> e\nend e";
    let mut case = Case::new(&handler(DECISIONS, ""), nodes);
    case.run("start $amount=100; complete a user=ann; complete a user=bob $amount=200");
    assert_eq!(
        case.seen("event operator"),
        ["task.submitted ann", "task.submitted bob", "task.decision_undone ann"]
    );
    assert_eq!(case.same("decision_id"), [0, 1, 0]);
}

#[test]
fn a_decision_that_counts_again_is_told() {
    let nodes =
        "start s -> a\nuser a -> b\nuser b -> c\nuser c back.resubmit=straight_back -> e\nend e";
    let mut case = Case::new(&handler(DECISIONS, ""), nodes);
    case.run("start; complete a; complete b; return c to=a; complete a");
    assert_eq!(
        case.seen("event node_id")[2..],
        [
            "task.decision_undone b",
            "task.decision_undone a",
            "task.submitted a",
            "task.decision_restored b"
        ]
    );
}

#[test]
fn work_that_waits_for_an_added_approver_leaves_and_comes_back() {
    let told = handler("task.assigned, task.cancelled", "");
    let mut case = Case::new(&told, "start s -> a\nuser a assignee=ann -> e\nend e");
    case.run("start; add a user=ann who=bob at=before; complete a user=bob");
    let mut seen = case.seen("event assignee cause");
    seen.retain(|it| it.contains("ann"));
    assert_eq!(seen, ["task.assigned ann -", "task.cancelled ann waiting", "task.assigned ann -"]);
}

#[test]
fn a_handler_hears_of_its_own_variables_before_the_end() {
    let told = handler("process.variables_changed, process.finished", "variables='amount'");
    let mut case = Case::new(&told, "start s -> a\nuser a -> e\nend e");
    case.run("start $amount=1; set $note=1; set $amount=1; complete a $amount=2 $note=2");
    assert_eq!(
        case.seen("changed variables"),
        [r#"["amount"] {"amount":1}"#, r#"["amount"] {"amount":2}"#, r#"- {"amount":2}"#]
    );
}

#[test]
fn a_migration_tells_the_decision_that_it_forgets() {
    let told = format!("<extensionElements>{}</extensionElements>\n", handler(DECISIONS, ""));
    let rest = "user b -> c\nuser c -> e\nend e";
    let mut driver = Driver::new(model(&format!("{told}start s -> a\nuser a -> b\n{rest}")));
    let mut books = Books::default();
    books.hear(&driver.start(&[]).unwrap());
    books.hear(&driver.complete("a", &[]).unwrap());
    books.hear(&driver.complete("b", &[]).unwrap());
    assert_eq!(books.decisions.len(), 2);
    books.hear(&driver.migrate(model(&format!("{told}start s -> b\n{rest}"))).unwrap());
    assert_eq!(books.decisions.len(), 1);
}
