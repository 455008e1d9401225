//! What handlers and endpoints get. A test plays the third party, and keeps every request.

mod copy;
mod keys;
mod synchronous;
mod variables;

use std::collections::BTreeMap;

use engine::{
    AttemptFailed, Attempted, Command, DispatchAction, DispatchEvent, DispatchState, Event,
    Instance, LocalId, Rejection, Step, Terms, step_with,
};
use serde_json::Value as Json;

use crate::support::{Driver, model, script};

type Answer = Result<String, AttemptFailed>;

const PASS: Answer = Ok(String::new());
const RESERVES: &str = "confirm='true' cancel='true'";
const SUBMIT: &str = "task.before_submit";

fn says(body: &str) -> Answer {
    Ok(body.to_owned())
}

fn is_silent(_: &Json) -> Answer {
    Err("no answer in time".to_owned().into())
}

fn handler(events: &str, options: &str) -> String {
    format!("<quorate:handler endpoint='erp' events='{events}' {options}/>")
}

/// An instance and its third party.
struct Case {
    driver: Driver,
    rule: fn(&Json) -> Answer,
    /// The requests as the store keeps them.
    stored: BTreeMap<LocalId, Json>,
    /// The request of every key.
    contents: BTreeMap<String, Json>,
    calls: Vec<Json>,
}

impl Case {
    /// `of_process` are the extension elements of the process.
    fn new(of_process: &str, nodes: &str) -> Self {
        let text = format!("<extensionElements>{of_process}</extensionElements>\n{nodes}");
        let (stored, contents, calls) = Default::default();
        Self { driver: Driver::new(model(&text)), rule: |_| PASS, stored, contents, calls }
    }

    /// Sends lines of a script that must be accepted.
    #[track_caller]
    fn run(&mut self, lines: &str) -> &mut Self {
        for line in lines.split(';') {
            self.send(line).unwrap_or_else(|refusal| panic!("{line}: {refusal}"));
        }
        self
    }

    fn send(&mut self, line: &str) -> Result<Step, Rejection> {
        let words: Vec<&str> = line.split_whitespace().collect();
        let command = script::command(&self.driver, &words).expect("a command");
        self.command(&command, words.iter().find_map(|it| it.strip_prefix("ack=")))
    }

    /// Repeats a command while it waits, as its actor does.
    fn command(&mut self, command: &Command, ack_token: Option<&str>) -> Result<Step, Rejection> {
        let mut awaited = Vec::new();
        loop {
            let step =
                self.step(command, &Terms { awaited: &awaited, ack_token, ..Terms::default() })?;
            while let Some(answer) = self.next_answer() {
                self.driver.advance(7);
                self.step(&answer, &Terms::default()).expect("the answer is taken");
            }
            match step.awaits {
                Some(id) => awaited.push(id),
                None => return Ok(step),
            }
        }
    }

    fn step(&mut self, command: &Command, terms: &Terms<'_>) -> Result<Step, Rejection> {
        let Driver { model, library, instance, now, limits, .. } = &self.driver;
        let step = step_with(model, library, instance, command, *now, limits, terms)?;
        for fact in &step.events {
            if let Event::Dispatch(DispatchEvent::Opened(it)) = fact {
                let request: Json = serde_json::from_str(&it.request).unwrap();
                let first = self.contents.entry(it.dispatch.key.to_string());
                assert_eq!(*first.or_insert(request.clone()), request, "a key has one content");
                self.stored.insert(it.id, request);
            }
        }
        self.driver.instance = step.after.clone();
        Ok(step)
    }

    fn next_answer(&mut self) -> Option<Command> {
        let mut open = self.driver.instance.dispatches().iter();
        let (id, it) = open.find(|(_, it)| it.progress.state == DispatchState::Calling)?;
        self.calls.push(self.stored[id].clone());
        let (fence, answer) = (it.progress.fence, (self.rule)(&self.stored[id]));
        let attempt = Attempted { fence, owner: "node 1".into(), took_ms: 7, answer };
        Some(Command::Dispatch(*id, DispatchAction::Answer(attempt)))
    }

    /// Lets an hour pass.
    fn wait(&mut self) -> &mut Self {
        self.wait_for(3_600_000)
    }

    fn wait_for(&mut self, ms: u64) -> &mut Self {
        self.driver.advance(ms);
        while let Some(timer) = self.due() {
            self.command(&timer, None).expect("it is due");
        }
        self
    }

    /// The next timer that is due, or the end of a reservation.
    fn due(&self) -> Option<Command> {
        let Driver { instance, now, .. } = &self.driver;
        let reserved = instance.dispatches().iter().filter(|(_, it)| it.reservation().is_some());
        let end = reserved.filter_map(|(id, it)| Some((it.progress.until?, *id))).min();
        let end = end.filter(|(due, _)| due <= now);
        script::due(instance, *now).or(end.map(|(due, timer)| Command::FireTimer { timer, due }))
    }

    /// Resolves the only incident.
    fn resolve(&mut self, variables: &str) -> Step {
        let id = *self.instance().incidents().keys().next().expect("an incident");
        self.send(&format!("resolve #{} {variables}", id.0)).expect("it is resolved")
    }

    fn instance(&self) -> &Instance {
        &self.driver.instance
    }

    /// These members of all calls so far. `variables/amount` is one inside another.
    fn seen(&self, members: &str) -> Vec<String> {
        let word = |call: &Json, name| match call.pointer(&format!("/{name}")) {
            Some(Json::String(text)) => text.clone(),
            other => other.map_or_else(|| "-".to_owned(), Json::to_string),
        };
        let line = |call| members.split(' ').map(|it| word(call, it)).collect::<Vec<_>>().join(" ");
        self.calls.iter().map(line).collect()
    }

    /// For each call, the number of the first call that has the same value in this member.
    fn same(&self, member: &str) -> Vec<usize> {
        let all = self.seen(member);
        all.iter().filter_map(|it| all.iter().position(|first| first == it)).collect()
    }
}

fn warnings(step: &Step) -> Vec<&str> {
    step.warnings.iter().map(|it| it.code.as_str()).collect()
}
