//! People leave, come back, are away and hand work on at any moment of a vote. No order of these events makes the
//! vote easier than the most lenient directory on the way would have made it.
//!
//! A case that fails is printed as a script.

use std::collections::BTreeSet;

use engine::{ClosedHow, Event, ItemState, Task, TaskEvent, VotePart, WorkItem};
use proptest::prelude::*;
use proptest::sample::{select, subsequence};

use crate::support::{Driver, model, script};

/// The managers above the initiator, nearest first.
const CHAIN: [&str; 4] = ["m1", "m2", "m3", "m4"];
const MEMBERS: [&str; 2] = ["g1", "g2"];
/// Those who may leave or be away.
const CAST: [&str; 8] = ["m1", "m2", "m3", "ann", "bob", "g1", "g2", "boss"];
/// Those who may get work from others.
const HELPERS: [&str; 7] = ["m2", "m3", "m4", "ann", "g1", "x", "y"];

#[derive(Debug, Clone, Copy)]
enum Named {
    User(&'static str),
    Leader(usize),
    UpTo(usize),
    Group,
    OneOfGroup,
    Assistant,
    Lead,
    Skipped,
    Superior,
}

impl Named {
    fn written(self) -> String {
        match self {
            Self::User(user) => format!("who={user}"),
            Self::Leader(level) => format!("who.leader={level}"),
            Self::UpTo(level) => format!("who.leadersUpTo={level}"),
            Self::Group => "who.groups=g".to_owned(),
            Self::OneOfGroup => "who.groups=g/asOne".to_owned(),
            Self::Assistant => "who=help!assist".to_owned(),
            Self::Lead => "who=boss!lead".to_owned(),
            Self::Skipped => "who=ines +onSelf=skip".to_owned(),
            Self::Superior => "who=ines +onSelf=superior".to_owned(),
        }
    }

    /// Whom it gives a vote, by the manual.
    fn means(self, left: &BTreeSet<&str>) -> Vec<&'static str> {
        match self {
            Self::User(user) => vec![user],
            Self::Leader(level) => vec![leader(level, left)],
            Self::UpTo(level) => (1..=level).map(|it| leader(it, left)).collect(),
            Self::Group => MEMBERS.into_iter().filter(|it| !left.contains(it)).collect(),
            Self::OneOfGroup => vec!["one of g"],
            Self::Superior => vec![leader(1, left)],
            Self::Assistant | Self::Lead | Self::Skipped => Vec::new(),
        }
    }
}

fn leader(level: usize, left: &BTreeSet<&str>) -> &'static str {
    CHAIN[level - 1..].iter().find(|it| !left.contains(*it)).expect("the head stays")
}

/// A mode, and how many approvals it needs of so many places.
type Mode = (&'static str, fn(usize) -> usize);

const MODES: [Mode; 5] = [
    ("+mode=all", |all| all),
    ("+mode=all", |all| all),
    ("+mode=vote +passAt=67%", |all| (all * 67).div_ceil(100)),
    ("+mode=vote +passAt=2", |_| 2),
    ("+mode=any", |_| 1),
];

type Deed = (u8, usize, usize);

struct Walk {
    driver: Driver,
    told: String,
    named: Vec<Named>,
    needs: fn(usize) -> usize,
    has_veto: bool,
    left: BTreeSet<&'static str>,
    /// The fewest places that the rules have meant so far.
    fewest: usize,
    /// How many approvers an administrator has removed.
    removed: usize,
}

fn holder(item: &WorkItem) -> Option<&str> {
    item.data.assignee.as_deref()
}

/// The work items that count and were not added.
fn places(task: &Task, part: VotePart) -> impl Iterator<Item = &WorkItem> {
    let units = task.units.iter().filter(move |it| it.part == part);
    units.flat_map(|it| &it.items).map(|it| &*task.items[it]).filter(|it| it.added.is_none())
}

impl Walk {
    fn new(named: Vec<Named>, (mode, needs): Mode, more: &[&str]) -> Self {
        let who = Vec::from_iter(named.iter().map(|it| it.written())).join(" ");
        let process = format!(
            "start s -> d\nuser d who=ines -> a\nuser a {who} {mode} +guarded=amount {} -> b\n\
             user b who=zed -> e\nend e",
            more.join(" ")
        );
        let (driver, told) = (Driver::new(model(&process)), format!("{process}\n---\n"));
        let has_veto = more.contains(&"+veto=m1")
            && named.iter().any(|it| matches!(it, Named::Leader(1) | Named::UpTo(_)));
        let (left, fewest, removed) = (BTreeSet::new(), usize::MAX, 0);
        let mut walk = Self { driver, told, named, needs, has_veto, left, fewest, removed };
        CAST.into_iter().chain(["m4", "ines"]).for_each(|it| walk.enter(it, ""));
        walk.play("start by=ines $amount=0");
        walk
    }

    /// Writes a person into the directory.
    fn enter(&mut self, user: &'static str, how: &str) {
        let above = CHAIN.iter().position(|it| *it == user).map(|at| at + 1);
        let above = above.or((user == "ines").then_some(0)).and_then(|at| CHAIN.get(at));
        let above = above.map(|it| format!("leader={it}")).unwrap_or_default();
        let groups = if MEMBERS.contains(&user) { "groups=g" } else { "" };
        self.left.remove(user);
        self.left.extend((how == "off").then_some(user));
        let meant = BTreeSet::from_iter(self.named.iter().flat_map(|it| it.means(&self.left)));
        self.fewest = self.fewest.min(meant.len());
        self.play(&format!("person {user} {above} {groups} {how}"));
    }

    fn vote(&self) -> Option<&Task> {
        self.driver.instance.task(self.driver.open("a")?)
    }

    /// Carries a line out, and checks the laws. False if it is refused.
    fn play(&mut self, line: &str) -> bool {
        let (before, known) = (self.vote().cloned(), self.driver.events.len());
        let words = Vec::from_iter(line.split_whitespace());
        self.told.push_str(&format!("{line}\n"));
        self.driver.may_stop = true;
        if script::carry_out(&mut self.driver, &words).is_ok_and(|it| !it.starts_with('!')) {
            self.removed += usize::from(words[0] == "remove");
        } else {
            self.told.truncate(self.told.len() - line.len() - 1);
            return false;
        }
        let mut incidents = self.driver.instance.incidents().values();
        let has_fired = incidents.any(|it| it.code == engine::IncidentCode::NotEarned);
        assert!(!has_fired, "the last check has fired\n{}", self.told);
        let is_decided = |it: &Event| matches!(it, Event::Task(TaskEvent::Decided(_)));
        let has_ended = self.driver.events[known..].iter().any(is_decided);
        if let Some(before) = before {
            self.judge(&before, &words, has_ended);
        }
        true
    }

    fn judge(&self, before: &Task, words: &[&str], has_ended: bool) {
        let user = words.iter().find_map(|it| it.strip_prefix("user="));
        let is_by_user =
            |it: &WorkItem| words[0] == "complete" && it.is_open() && holder(it) == user;
        let rejects = words.contains(&"decision=reject");
        if has_ended && self.driver.nodes() == ["b"] {
            let approves = |it: &&WorkItem| match &it.state {
                ItemState::Decided { decision, .. } => decision.as_deref() == Some("approve"),
                _ => is_by_user(it) && !rejects,
            };
            let is_here = |it: &WorkItem| it.state != ItemState::Closed(ClosedHow::Removed);
            if places(before, VotePart::Lead).any(is_here) && words[0] != "remove" {
                let has_lead = places(before, VotePart::Lead).any(|it| approves(&it));
                return assert!(has_lead, "no lead has approved\n{}", self.told);
            }
            let approvals = places(before, VotePart::Voter).filter(approves).count();
            let needed = (self.needs)(self.fewest.saturating_sub(self.removed));
            assert!(
                approvals >= needed || (self.removed > 0 && approvals + self.removed >= needed),
                "{approvals} of {needed} approvals\n{}",
                self.told
            );
        }
        let is_owner =
            self.has_veto && self.removed == 0 && places(before, VotePart::Voter).count() > 1;
        let is_lost = !before.items.values().any(|it| it.has_veto);
        if is_owner && is_lost && rejects && places(before, VotePart::Voter).any(is_by_user) {
            let is_heir = self.left.contains("m1") && user == Some(leader(1, &self.left));
            assert!(!is_heir || has_ended, "the veto is lost\n{}", self.told);
        }
    }

    /// One of those who can act at the vote. A candidate claims the work first.
    fn actor(&mut self, choice: usize) -> Option<String> {
        let open = Vec::from_iter(self.vote()?.open_items().map(|(id, it)| (id, it.data.clone())));
        let (id, data) = open.get(choice % open.len().max(1))?;
        let members = MEMBERS.iter().filter(|_| !data.candidate_groups.is_empty());
        let mut candidates =
            data.candidate_users.iter().cloned().chain(members.map(|it| (*it).to_owned()));
        let claims = |it: &String| self.play(&format!("claim #{} user={it} groups=g", id.0));
        data.assignee.clone().or_else(|| candidates.find(claims))
    }

    fn does(&mut self, (kind, one, other): Deed) {
        let (person, helper) = (CAST[one % CAST.len()], HELPERS[other % HELPERS.len()]);
        let admin = "user=root groups=admin reason=so";
        let back = ["to=d resubmit=straight_back", "to=d", "to=a", "to=a"][other % 4];
        let line = match (kind, self.driver.nodes().first().map(String::as_str)) {
            (0..=4, _) => return self.enter(person, "off"),
            (5, _) => return self.enter(person, ""),
            (6 | 7, _) => return self.enter(person, &format!("away={helper}:0:999999999")),
            (8, _) => format!("handover from={person} to={helper} {admin}"),
            (9, _) => format!("retract a user={person}"),
            (10..=13, Some("d")) => format!("complete d user=ines $amount={}", other % 2),
            (_, Some("d")) => "complete d user=ines".to_owned(),
            (10..=12, Some("b")) => format!("complete b user=zed $amount={other}"),
            (13, Some("b")) => format!("reroute to=a {admin}"),
            (_, Some("b")) => format!("return b user=zed {back}"),
            (10, _) => format!("remove a who={person} {admin}"),
            _ => match (kind, self.actor(one)) {
                (_, None) => format!("reassign a to={helper} {admin}"),
                (11 | 12, Some(user)) => format!("transfer a user={user} to={helper}"),
                (13, Some(user)) => {
                    let at = ["before", "after", "beside"][one % 3];
                    format!("add a user={user} who={helper} at={at}")
                }
                (14..=16, Some(user)) => {
                    format!("return a user={user} to=d resubmit=straight_back")
                }
                (17, Some(user)) => format!("complete a user={user} decision=reject"),
                (_, Some(user)) => format!("complete a user={user} decision=approve"),
            },
        };
        self.play(&line);
    }

    /// Everybody who is asked approves, and an administrator fills the vacant places.
    fn finish(&mut self) {
        self.play("complete d user=ines");
        for turn in 0..12 {
            let user = self.actor(turn).filter(|it| !self.left.contains(it.as_str()));
            self.play(&match user {
                Some(user) => format!("complete a user={user} decision=approve"),
                None => format!("reassign a to=z{turn} user=root groups=admin reason=so"),
            });
        }
        self.play("complete b user=zed");
    }
}

fn participants() -> impl Strategy<Value = Vec<Named>> {
    use Named::{Assistant, Group, Lead, Leader, OneOfGroup, Skipped, Superior, UpTo, User};
    let all = vec![User("ann"), User("bob"), Leader(1), Leader(2), UpTo(2), UpTo(3), Group];
    let last = prop::option::of(select(vec![OneOfGroup, Assistant, Lead, Skipped, Superior]));
    (subsequence(all, 1..=3).prop_shuffle(), last).prop_map(|(mut named, last)| {
        named.retain(|it| !matches!((it, last), (Group, Some(OneOfGroup))));
        named.extend(last);
        named
    })
}

proptest! {
    #![proptest_config(seeds::config(3_000))]

    #[test]
    fn no_absence_makes_a_vote_easier(
        named in participants(),
        mode in 0..MODES.len(),
        more in subsequence(vec!["+order=sequential", "+veto=m1", "back.onlyDissenters=true"], 0..=3),
        deeds in prop::collection::vec((0u8..25, 0usize..24, 0usize..28), 4..22),
    ) {
        let mut walk = Walk::new(named, MODES[mode], &more);
        deeds.into_iter().for_each(|it| walk.does(it));
        walk.finish();
    }
}
