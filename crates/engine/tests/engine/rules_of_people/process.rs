//! Random processes with rules about people, and a random directory, in the notation of golden
//! scripts.

use std::fmt::{self, Write as _};

use proptest::prelude::*;
use proptest::{bool::weighted, option};

/// Who can take part, the initiator last.
pub(crate) const PEOPLE: [&str; 7] = ["u1", "u2", "u3", "u4", "u5", "u6", "ines"];
/// Groups of which some seats are one vote.
pub(crate) const GROUPS: [&str; 2] = ["law", "fin"];
/// An hour: after it deadlines fire, and absences begin and end with hours.
pub(crate) const HOUR: u64 = 3_600_000;

/// How the votes of a task become its decision.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum How {
    Any,
    All,
    Count(u32),
    Percent(u32),
    Weight(u32),
}

impl How {
    /// True if so many approvals, of this weight, pass a vote of `all`.
    pub(crate) fn is_enough(self, count: u32, weight: u32, all: u32) -> bool {
        match self {
            Self::Any => count > 0,
            Self::All => count == all,
            Self::Count(least) => count >= least,
            Self::Percent(least) => count * 100 >= least * all,
            Self::Weight(least) => weight >= least,
        }
    }
}

/// What a participant does.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Part {
    Voter,
    Lead,
    Assist,
}

/// What happens where a participant is the initiator.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum OnSelf {
    Approve,
    Skip,
    Superior,
}

/// One participant of a task: a person, or a group that is one vote.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Seat {
    /// Index in `PEOPLE`, behind them in `GROUPS`.
    who: usize,
    weight: u32,
    part: Part,
}

impl Seat {
    fn name(self) -> &'static str {
        PEOPLE.get(self.who).copied().unwrap_or_else(|| GROUPS[self.who - PEOPLE.len()])
    }
}

/// The rules of a task.
#[derive(Debug, Clone)]
pub(crate) struct Rules {
    pub(crate) how: How,
    in_turn: bool,
    seats: Vec<Seat>,
    pub(crate) veto: Option<&'static str>,
    pub(crate) is_guarded: bool,
    pub(crate) only_dissenters: bool,
    pub(crate) dedupe: &'static str,
    on_self: OnSelf,
    /// A reject leaves by the lines, whatever reads it.
    pub(crate) by_line: bool,
    goes_straight: bool,
    /// It may return out of the parallel region, and this becomes of the other branches.
    siblings: Option<&'static str>,
    deadline: Option<&'static str>,
    /// The field `cost` must have a value before the task is approved.
    pub(crate) needs_cost: bool,
}

/// Tasks that follow one after the other, or beside each other, and whether a gateway reads their
/// decision.
#[derive(Debug, Clone)]
pub(crate) struct Stage {
    pub(crate) tasks: Vec<Rules>,
    pub(crate) is_read: bool,
}

/// A process: the initiator drafts, then stage after stage decides.
#[derive(Clone)]
pub(crate) struct Process {
    pub(crate) stages: Vec<Stage>,
}

/// A person in the directory.
#[derive(Debug, Clone, Default)]
pub(crate) struct Person {
    pub(crate) is_off: bool,
    /// Substitute, first and last hour.
    pub(crate) away: Option<(usize, u64, u64)>,
    leader: Option<usize>,
    groups: [bool; 2],
}

/// The directory when the process starts, in the order of `PEOPLE`.
#[derive(Clone)]
pub(crate) struct People(pub(crate) Vec<Person>);

impl fmt::Debug for People {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let lines = PEOPLE.iter().zip(&self.0).map(|(name, person)| person.text(name));
        write!(f, "{}", lines.collect::<Vec<_>>().join("; "))
    }
}

impl fmt::Debug for Process {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "\n{}", self.text())
    }
}

/// Name of a task by its place.
pub(crate) fn name_of(stage: usize, task: usize) -> String {
    format!("{}{}", ["a", "b", "c", "d"][stage], task + 1)
}

impl Process {
    /// The rules of a node, and the number of its stage; none for the draft.
    pub(crate) fn rules(&self, node: &str) -> Option<(&Rules, usize)> {
        let stages = self.stages.iter().enumerate();
        let mut all = stages.flat_map(|(at, stage)| {
            stage.tasks.iter().enumerate().map(move |(task, rules)| (name_of(at, task), rules, at))
        });
        all.find(|(name, ..)| name == node).map(|(_, rules, at)| (rules, at))
    }

    pub(crate) fn nodes(&self) -> Vec<String> {
        let stages = self.stages.iter().enumerate();
        stages
            .flat_map(|(at, stage)| (0..stage.tasks.len()).map(move |it| name_of(at, it)))
            .collect()
    }

    fn entry(&self, stage: usize) -> String {
        match self.stages.get(stage).map(|it| it.tasks.len()) {
            None => "e".to_owned(),
            Some(1) => name_of(stage, 0),
            Some(_) => format!("fork{stage}"),
        }
    }

    /// The process in the notation.
    pub(crate) fn text(&self) -> String {
        let mut out =
            format!("start s -> draft\nuser draft assignee=${{initiator}} -> {}\n", self.entry(0));
        for (at, stage) in self.stages.iter().enumerate() {
            let behind = self.entry(at + 1);
            let next = if stage.is_read { format!("g{at}") } else { behind.clone() };
            let names: Vec<String> = (0..stage.tasks.len()).map(|it| name_of(at, it)).collect();
            let is_forked = names.len() > 1;
            let after = if is_forked { format!("join{at}") } else { next.clone() };
            if is_forked {
                let _ = writeln!(out, "and fork{at} -> {}", names.join(", "));
            }
            for (name, rules) in names.iter().zip(&stage.tasks) {
                let _ = writeln!(out, "user {name}{} -> {after}", rules.text());
            }
            if is_forked {
                let _ = writeln!(out, "and join{at} -> {next}");
            }
            if stage.is_read {
                let _ =
                    writeln!(out, "xor g{at} -> no [= decision = \"reject\"], {behind} default");
            }
        }
        out.push_str("end e outcome=approved\n");
        if self.stages.iter().any(|stage| stage.is_read) {
            out.push_str("end no outcome=refused rejected\n");
        }
        out
    }
}

impl Rules {
    /// The initiator does not decide.
    pub(crate) fn bars_initiator(&self) -> bool {
        self.on_self != OnSelf::Approve
    }

    fn text(&self) -> String {
        let mut out = String::new();
        let _ = match self.how {
            How::Any => write!(out, " +mode=any"),
            How::All => write!(out, " +mode=all"),
            How::Count(count) => write!(out, " +mode=vote +passAt={count}"),
            How::Percent(percent) => write!(out, " +mode=vote +passAt={percent}%"),
            How::Weight(weight) => write!(out, " +mode=vote +passAt=weight~{weight}"),
        };
        for seat in &self.seats {
            let part = match seat.part {
                Part::Voter => "voter",
                Part::Lead => "lead",
                Part::Assist => "assist",
            };
            let (name, weight) = (seat.name(), seat.weight);
            let _ = if seat.who < PEOPLE.len() {
                write!(out, " who={name}*{weight}!{part}")
            } else {
                write!(out, " who.groups={name}/asOne/weight:{weight}/part:{part}")
            };
        }
        let mut put = |is_so: bool, text: &str| {
            if is_so {
                let _ = write!(out, " {text}");
            }
        };
        put(self.in_turn, "+order=sequential");
        put(self.is_guarded, "+guarded=amount");
        put(self.dedupe != "none", &format!("+dedupe={}", self.dedupe));
        put(self.on_self == OnSelf::Skip, "+onSelf=skip");
        put(self.on_self == OnSelf::Superior, "+onSelf=superior");
        put(self.by_line, "+onReject=line");
        put(self.veto.is_some(), &format!("+veto={}", self.veto.unwrap_or_default()));
        put(self.only_dissenters, "back.onlyDissenters=true");
        put(self.goes_straight, "back.resubmit=straight_back");
        put(self.siblings.is_some(), "back.outOfParallel=true");
        put(
            self.siblings.is_some(),
            &format!("back.siblings={}", self.siblings.unwrap_or_default()),
        );
        put(
            self.deadline.is_some(),
            &format!("deadline=PT1H/{}", self.deadline.unwrap_or_default()),
        );
        put(self.needs_cost, "field=cost:required");
        out
    }
}

impl Person {
    pub(crate) fn groups(&self) -> Vec<&'static str> {
        GROUPS.into_iter().zip(self.groups).filter(|it| it.1).map(|it| it.0).collect()
    }

    /// The line of the directory.
    pub(crate) fn text(&self, name: &str) -> String {
        let mut out = format!("person {name}");
        let groups = self.groups();
        if !groups.is_empty() {
            let _ = write!(out, " groups={}", groups.join(","));
        }
        if let Some(leader) = self.leader {
            let _ = write!(out, " leader={}", PEOPLE[leader]);
        }
        if let Some((substitute, from, until)) = self.away {
            let substitute = PEOPLE[substitute];
            let _ = write!(out, " away={substitute}:{}:{}", from * HOUR, until * HOUR);
        }
        if self.is_off {
            out.push_str(" off");
        }
        out
    }

    /// Who gets this person's work at an hour.
    pub(crate) fn substitute(&self, now: u64) -> Option<&'static str> {
        let covers = |it: &(usize, u64, u64)| (it.1 * HOUR..it.2 * HOUR).contains(&now);
        self.away.filter(covers).map(|(substitute, ..)| PEOPLE[substitute])
    }
}

fn seats() -> impl Strategy<Value = Vec<Seat>> {
    let who = prop_oneof![8 => 0..PEOPLE.len(), 1 => PEOPLE.len()..PEOPLE.len() + GROUPS.len()];
    let part = prop_oneof![12 => Just(Part::Voter), 1 => Just(Part::Lead), 2 => Just(Part::Assist)];
    let seat = (who, 1_u32..4, part).prop_map(|(who, weight, part)| Seat { who, weight, part });
    prop::collection::vec(seat, 1..5).prop_map(|mut seats| {
        let mut seen = Vec::new();
        seats.retain(|seat| {
            !seen.contains(&seat.who) && {
                seen.push(seat.who);
                true
            }
        });
        if seats.iter().all(|seat| seat.part == Part::Assist) {
            seats[0].part = Part::Voter;
        }
        seats
    })
}

fn how() -> impl Strategy<Value = How> {
    prop_oneof![
        1 => Just(How::Any),
        2 => Just(How::All),
        4 => (1_u32..4).prop_map(How::Count),
        1 => (1_u32..101).prop_map(How::Percent),
        1 => (1_u32..8).prop_map(How::Weight),
    ]
}

/// Rules of a task; those that are rare stand for nothing else than what they say.
fn rules() -> impl Strategy<Value = Rules> {
    let votes = (how(), weighted(0.2), seats(), option::weighted(0.25, 0..5_usize));
    let dedupe = prop_oneof![4 => Just("none"), 2 => Just("all"), 1 => Just("adjacent")];
    let on_self = prop_oneof![
        3 => Just(OnSelf::Approve), 1 => Just(OnSelf::Skip), 2 => Just(OnSelf::Superior)
    ];
    let choices = (weighted(0.25), weighted(0.15), dedupe, on_self, weighted(0.5));
    let siblings = option::weighted(0.4, prop_oneof![Just("cancel"), Just("keep")]);
    let actions = ["remind", "pass", "reject", "escalate", "transfer/u4"];
    let deadline = option::weighted(0.25, prop::sample::select(actions.to_vec()));
    let ways = (weighted(0.4), siblings, deadline, weighted(0.08));
    (votes, choices, ways).prop_map(|(votes, choices, ways)| {
        let (how, in_turn, seats, veto) = votes;
        let (is_guarded, only_dissenters, dedupe, on_self, by_line) = choices;
        let (goes_straight, siblings, deadline, needs_cost) = ways;
        // No threshold is higher than all participants together.
        let voters = seats.iter().filter(|seat| seat.part == Part::Voter);
        let weight: u32 = voters.clone().map(|seat| seat.weight).sum();
        let how = match how {
            How::Count(count) => How::Count(count.min(voters.count() as u32).max(1)),
            How::Weight(least) => How::Weight(least.min(weight).max(1)),
            other => other,
        };
        let person =
            |at: usize| seats.get(at).filter(|it| it.who < PEOPLE.len()).map(|it| it.name());
        let veto = veto.map(|at| person(at).unwrap_or("everybody"));
        Rules {
            how,
            in_turn,
            veto,
            is_guarded,
            only_dissenters,
            dedupe,
            on_self,
            by_line,
            seats,
            goes_straight,
            siblings,
            deadline,
            needs_cost,
        }
    })
}

/// A process of one to three stages.
pub(crate) fn processes() -> impl Strategy<Value = Process> {
    let tasks = prop_oneof![
        3 => prop::collection::vec(rules(), 1..2), 1 => prop::collection::vec(rules(), 2..4)
    ];
    let stage = (tasks, weighted(0.3)).prop_map(|(tasks, is_read)| Stage { tasks, is_read });
    prop::collection::vec(stage, 1..4).prop_map(|stages| Process { stages })
}

/// A directory. The initiator neither leaves nor is away.
pub(crate) fn directories() -> impl Strategy<Value = People> {
    let away = (0..PEOPLE.len(), 0..3_u64, 3..6_u64);
    let person = (
        weighted(0.05),
        option::weighted(0.15, away),
        option::weighted(0.5, 0..PEOPLE.len() - 1),
        any::<[bool; 2]>(),
    );
    let person =
        person.prop_map(|(is_off, away, leader, groups)| Person { is_off, away, leader, groups });
    prop::collection::vec(person, PEOPLE.len()).prop_map(|mut people| {
        for (at, person) in people.iter_mut().enumerate() {
            person.leader = person.leader.filter(|leader| *leader != at);
            person.away = person.away.filter(|away| away.0 != at);
        }
        let initiator = people.last_mut().expect("somebody starts it");
        (initiator.is_off, initiator.away) = (false, None);
        People(people)
    })
}
