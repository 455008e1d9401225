//! The small processes that are searched, in families. The amount is 100 or 900.
//!
//! `GUARD` stands for `guarded="amount"` or for nothing, and such a process is searched both ways.
//! `CALL` is a call activity `c` that hands all variables in and out.

use std::sync::Arc;

use engine::Model;

use crate::support::{model_of_file, notation};

/// A process in the notation, and the one that it calls.
pub(super) struct Process {
    pub(super) name: &'static str,
    text: &'static str,
    called: Option<&'static str>,
}

pub(super) const SEQUENCES: &[Process] = &[
    alone(
        "sequence",
        "start s -> a
         user a assignee=ann GUARD -> b
         user b assignee=bob -> pay
         job pay -> e
         end e",
    ),
    alone(
        "skip",
        "start s -> a
         user a assignee=ann +autoSkip==amount<500 GUARD -> b
         user b assignee=bob -> pay
         job pay -> e
         end e",
    ),
    alone(
        "people by amount",
        "start s -> a
         user a assignee==if~amount<500~then~\"ann\"~else~\"cy\" GUARD -> b
         user b assignee=bob -> pay
         job pay -> e
         end e",
    ),
    alone(
        "line by amount",
        "start s -> x
         xor x -> a [= amount > 500], b default
         user a assignee=ann GUARD -> b
         user b assignee=bob -> pay
         job pay -> e
         end e",
    ),
    alone(
        "reject that is read for large amounts only",
        "start s -> a
         user a assignee=ann -> b
         user b assignee=bob -> x
         xor x -> no [= amount > 500 and decisions.a = \"reject\"], pay default
         job pay -> e
         end e outcome=paid
         end no outcome=refused rejected",
    ),
    alone(
        "any, and a signature of the same person",
        "start s -> a
         user a who=ann,bob +onReject=initiator -> b
         user b who=ann +dedupe=adjacent +signatureFor=approve -> pay
         job pay -> e
         end e",
    ),
    alone(
        "repeated approver",
        "start s -> a
         user a assignee=ann -> b
         user b assignee=bob -> c
         user c who=ann +dedupe=all +guarded=amount -> e
         end e",
    ),
    alone(
        "escalation by a timer",
        "start s -> a
         user a assignee=ann GUARD -> pay
         boundary late on=a duration=PT1H -> b
         user b assignee=bob GUARD -> pay
         job pay -> e
         end e",
    ),
];

pub(super) const FORKS: &[Process] = &[
    alone(
        "fork",
        "start s -> f
         and f -> a, b
         user a assignee=ann GUARD back.outOfParallel=true -> j
         user b assignee=bob back.outOfParallel=true -> j
         and j -> pay
         job pay -> e
         end e",
    ),
    alone(
        "approver behind a fork",
        "start s -> f
         and f -> a, b
         user a assignee=ann GUARD -> j
         user b assignee=bob -> j
         and j -> c
         user c assignee=cy -> pay
         job pay -> e
         end e",
    ),
    alone(
        "reject beside a worker",
        "start s -> f
         and f -> a, w
         user a assignee=ann GUARD back.outOfParallel=true -> j
         job w -> j
         and j -> x
         xor x -> no [= decision = \"reject\" or decision = \"rejected\"], pay default
         job pay -> e
         end e outcome=paid
         end no outcome=refused rejected",
    ),
    alone(
        "payment beside the line that reads a reject",
        "start s -> a
         user a assignee=ann GUARD -> f
         and f -> b, pay
         user b assignee=bob -> x
         xor x -> no [= decisions.a = \"reject\"], other default
         job pay -> e
         end e outcome=paid
         end other outcome=checked
         end no outcome=refused rejected",
    ),
];

/// Forks whose branches do not all meet at one join.
pub(super) const JOINS: &[Process] = &[
    alone(
        "joins in two stages",
        "start s -> f
         and f -> a, b, c
         user a assignee=ann GUARD back.outOfParallel=true -> first
         user b assignee=bob -> first
         and first -> j
         user c assignee=cy back.outOfParallel=true -> j
         and j -> x
         xor x -> no [= decision = \"reject\" or decision = \"rejected\"], pay default
         job pay -> e
         end e outcome=paid
         end no outcome=refused rejected",
    ),
    alone(
        "approver between two joins",
        "start s -> f
         and f -> a, w, b
         user a assignee=ann GUARD -> first
         job w -> first
         and first -> c
         user c assignee=cy back.outOfParallel=true -> j
         user b assignee=bob -> j
         and j -> pay
         job pay -> e
         end e",
    ),
    alone(
        "branches that cross",
        "start s -> f
         and f -> a, g
         user a assignee=ann GUARD -> first
         and g -> b, c
         user b assignee=bob back.outOfParallel=true -> first
         and first -> j
         user c assignee=cy -> j
         and j -> pay
         job pay -> e
         end e",
    ),
    alone(
        "branches by amount",
        "start s -> f
         or f -> a [= amount > 500], b [= amount > 0]
         user a assignee=ann GUARD -> j
         user b assignee=bob back.outOfParallel=true -> j
         or j -> pay
         job pay -> e
         end e",
    ),
];

pub(super) const VOTES: &[Process] = &[
    alone(
        "all in order, with a deadline",
        "start s -> v
         user v who=ann,bob +mode=all +order=sequential +waitAll=true deadline=PT1H/pass GUARD -> pay
         job pay -> e
         end e",
    ),
    alone(
        "vote",
        "start s -> v
         user v who=ann,bob,cy +mode=vote +passAt=2 GUARD -> pay
         job pay -> e
         end e",
    ),
];

pub(super) const CALLS: &[Process] = &[
    Process {
        name: "call",
        text: "start s -> a
               user a assignee=ann GUARD -> c
               CALL
               flow c -> pay
               job pay -> e
               end e",
        called: Some(
            "start s -> b
             user b assignee=bob GUARD -> e
             end e",
        ),
    },
    Process {
        name: "call beside an approver",
        text: "start s -> f
               and f -> a, c
               user a assignee=ann +guarded=amount back.outOfParallel=true -> j
               CALL
               flow c -> j
               and j -> x
               xor x -> no [= decision = \"reject\"], e default
               end e outcome=paid
               end no outcome=refused rejected",
        called: Some(
            "start s -> b
             user b assignee=bob -> e
             end e",
        ),
    },
    Process {
        name: "payment in the called process",
        text: "start s -> a
               user a assignee=ann GUARD -> c
               CALL
               flow c -> e
               end e",
        called: Some(
            "start s -> b
             user b assignee=bob -> pay
             job pay -> e
             end e",
        ),
    },
    Process {
        name: "approver behind a call",
        text: "start s -> c
               CALL
               flow c -> a
               user a assignee=ann -> e
               end e",
        called: Some(
            "start s -> b
             user b assignee=bob GUARD -> e
             end e",
        ),
    },
    Process {
        name: "call that a timer ends",
        text: "start s -> c
               CALL
               flow c -> pay
               boundary late on=c duration=PT1H -> a
               user a assignee=ann GUARD -> pay
               job pay -> e
               end e",
        called: Some(
            "start s -> b
             user b assignee=bob -> e
             end e",
        ),
    },
];

pub(super) const LOOPS: &[Process] = &[
    alone(
        "loop",
        "start s -> draft
         user draft assignee==initiator -> a
         user a assignee=ann GUARD -> x
         xor x -> draft [= decision = \"reject\"], pay default
         job pay -> e
         end e",
    ),
    alone(
        "rework",
        "start s -> a
         user a assignee=ann GUARD -> b
         user b assignee=bob -> x
         xor x -> a [= decision = \"reject\"] rework, pay default
         job pay -> e
         end e",
    ),
];

const CALL: &str = "<callActivity id=\"c\"><extensionElements>\
    <zeebe:calledElement processId=\"called\" propagateAllChildVariables=\"true\"/>\
    </extensionElements></callActivity>";

pub(super) const fn alone(name: &'static str, text: &'static str) -> Process {
    Process { name, text, called: None }
}

pub(super) const fn calling(
    name: &'static str,
    text: &'static str,
    called: &'static str,
) -> Process {
    Process { name, text, called: Some(called) }
}

/// One way to read a process.
pub(super) struct Variant {
    pub(super) name: String,
    pub(super) text: String,
    pub(super) model: Arc<Model>,
    pub(super) called: Vec<Arc<Model>>,
}

/// The variant with this name, of any family.
pub(super) fn variant(name: &str) -> Variant {
    let all = [SEQUENCES, FORKS, JOINS, VOTES, CALLS, LOOPS].into_iter().flatten();
    let named = all.filter(|it| name.starts_with(it.name));
    named.flat_map(Process::variants).find(|it| it.name == name).expect("a process of that name")
}

impl Process {
    /// With the guard first, if it may have one.
    pub(super) fn variants(&self) -> impl Iterator<Item = Variant> {
        let may_guard =
            self.text.contains("GUARD") || self.called.is_some_and(|it| it.contains("GUARD"));
        let guards = [(", guarded", "+guarded=amount"), ("", "")].into_iter();
        guards.skip(usize::from(!may_guard)).map(|(suffix, guard)| {
            let written = |text: &str| {
                let words =
                    [("GUARD", guard), ("CALL", CALL)].into_iter().chain(super::ledger::WORDS);
                words.fold(text.to_owned(), |text, (word, meaning)| text.replace(word, meaning))
            };
            let compiled = |text: &str, key: &str| {
                let xml = notation::to_xml(&written(text));
                model_of_file(&xml.replace("id=\"test\"", &format!("id=\"{key}\"")))
            };
            Variant {
                name: format!("{}{suffix}", self.name),
                text: written(self.text).lines().map(str::trim).collect::<Vec<_>>().join("\n"),
                model: compiled(self.text, "test"),
                called: self.called.iter().map(|text| compiled(text, "called")).collect(),
            }
        })
    }
}
