//! Whatever people have changed, returned and retracted: when the payment goes out, each guard whom a new request
//! with the same values would meet has approved what that request would show.
//!
//! The processes are random, and the test computes their values by itself.

mod process;

use std::collections::BTreeMap;

use engine::{ActivityState, Variables};
use proptest::prelude::*;

use self::process::{Numbers, Picks, Process, Task, make};
use crate::one_account::Family;
use crate::support::Driver;

/// After its random acts, a walk approves so often at most.
const APPROVALS: usize = 60;

struct Walk {
    process: Process,
    family: Family,
    /// The values that the last decision of each guard has approved.
    approved: BTreeMap<String, Vec<Option<f64>>>,
    /// The instance, the node and the person of the newest decision.
    last: Option<(usize, String, String)>,
    /// True once the move of an administrator has said that it waives something.
    is_waived: bool,
    /// The files and the commands so far.
    told: String,
}

/// Open work: its instance, its node, and the variables that it sees.
type Open = (usize, String, Numbers);

fn numbers(variables: &Variables) -> Numbers {
    let all = variables.iter().map(|(name, it)| Some((name.to_string(), it.to_json().as_f64()?)));
    all.flatten().collect()
}

impl Walk {
    fn new(shape: &[u16]) -> Self {
        let picks = &mut Picks(shape.iter());
        let start = format!("start by=ines $amount={} $qty=2", picks.one(&[100, 2000]));
        let process = Process::of(picks);
        let [caller, called] = process.files();
        let mut family = Family::of(&caller, &called);
        family.members[0].may_stop = true;
        let told = format!("{caller}\n---\n{called}\n---\n");
        let mut walk =
            Self { process, family, approved: BTreeMap::new(), last: None, is_waived: false, told };
        walk.send(0, &start);
        walk
    }

    /// True unless the command was refused.
    fn send(&mut self, at: usize, command: &str) -> bool {
        // A called instance whose first script fails has not started, and nobody here tells its caller.
        if self.family.members[1..].iter().any(|it| !it.instance.has_started()) {
            return false;
        }
        self.told += &format!("[{}] {command}\n", at + 1);
        let printed = self.family.run(at, command);
        self.is_waived |= command.contains("admin") && printed.contains("WAIVED");
        !printed.starts_with('!')
    }

    fn open(&self) -> Vec<Open> {
        let of = |(at, it): (usize, &Driver)| {
            let all = it.instance.activities().values();
            let work =
                all.filter(|it| matches!(it.state, ActivityState::Task(_) | ActivityState::Job(_)));
            Vec::from_iter(work.map(|work| {
                let node = it.model.definition().element(work.element).id.clone();
                (at, node, numbers(&it.instance.variables_seen(work.branch)))
            }))
        };
        self.family.members.iter().enumerate().flat_map(of).collect()
    }

    /// The task of a node, or the one whose work the initiator mends there.
    fn task(&self, node: &str) -> Option<Task> {
        self.process.tasks.iter().find(|it| it.id == node.trim_start_matches("fix")).cloned()
    }

    /// A new amount or quantity, under its name at a node.
    fn change(&self, node: &str, picks: &mut Picks<'_>) -> (String, f64) {
        let names = self.task(node).filter(|it| it.id == node || it.input.is_none());
        let [amount, qty] = names.map_or(["amount", "qty"].map(String::from), |it| it.sources);
        match picks.below(3) {
            0 | 1 => (amount, picks.one(&[2000.0, 100.0, 200.0, 4000.0])),
            _ => (qty, picks.one(&[1.0, 2.0, 16.0, 0.0])),
        }
    }

    fn complete(&mut self, (at, node, mut seen): Open, change: Option<(String, f64)>, word: &str) {
        let sent = change.as_ref().map(|(name, it)| format!(" ${name}={it}")).unwrap_or_default();
        if node.starts_with('j') {
            self.send(at, &format!("complete-job {node} ${node}=2{sent}"));
            return;
        }
        let Some(task) = self.task(&node).filter(|it| it.id == node) else {
            self.send(at, &format!("complete {node} user=ines{sent}"));
            return;
        };
        let command = |user| format!("complete {node} user={user} decision={word}{sent}");
        let Some(user) = task.people().into_iter().find(|it| self.send(at, &command(it.clone())))
        else {
            return;
        };
        let mut values = Vec::new();
        // Whoever sends a value approves what follows from it.
        if let Some((name, value)) = change {
            seen.insert(name, value);
            let sources = task.sources.iter().zip(["amount", "qty"]);
            let request =
                sources.filter_map(|(own, name)| Some((name.to_owned(), *seen.get(own)?)));
            values.extend(self.process.shown(request.collect()).remove(&node));
        }
        make(&mut seen, &task.output);
        values.push(task.guarded(&seen));
        values.retain(|_| word == "approve");
        self.approved.insert(user.clone(), values);
        self.last = Some((at, node, user));
    }

    fn act(&mut self, picks: &mut Picks<'_>) {
        let open = self.open();
        let (kind, is_stopped) = (picks.below(18), open.is_empty());
        if is_stopped || kind == 15 {
            return self.retry();
        }
        let open = picks.one(&open);
        let (at, node, change) = (open.0, open.1.clone(), self.change(&open.1, picks));
        let sent = format!(" ${}={}", change.0, change.1);
        // A task with output mappings keeps what they do not hand on.
        let drops_changes = self.task(&node).is_some_and(|it| {
            it.id == node && it.output.is_some() && (it.input.is_none() || change.0 == "qty")
        });
        match kind {
            9..=11 if node.starts_with('t') => {
                let earlier = self.approved.keys().map(|it| it.trim_end_matches('b'));
                let earlier = earlier.chain(["initiator"]);
                let (to, sent) = (picks.one(&Vec::from_iter(earlier)), picks.one(&["", &sent]));
                let way = picks.one(&["replay", "straight_back", "replay siblings=keep"]);
                self.send(at, &format!("return {node} user={node} to={to} resubmit={way}{sent}"));
            }
            12 => {
                if let Some((at, node, user)) = self.last.take()
                    && self.send(at, &format!("retract {node} user={user}"))
                {
                    self.approved.remove(&user);
                }
            }
            13 => {
                let (name, value) = self.change("s", picks);
                self.send(0, &format!("set ${name}={value}"));
            }
            16 if node != "pay" => _ = self.send(at, &format!("set in={node}{sent}")),
            17 if !self.process.tasks.is_empty() => {
                let to = picks.one(&self.process.tasks).id;
                let moves = [format!("reroute to={to}"), format!("correct {to}{sent}")];
                self.send(at, &format!("{} user=root groups=admin reason=so", picks.one(&moves)));
            }
            _ if node == "pay" => {}
            14 if node.starts_with('t') => self.complete(open, None, "reject"),
            4..=8 if !drops_changes => self.complete(open, Some(change), "approve"),
            _ => self.complete(open, None, "approve"),
        }
    }

    fn retry(&mut self) {
        let mut members = self.family.members.iter().enumerate().rev();
        let first =
            members.find_map(|(at, it)| Some((at, *it.instance.incidents().keys().next()?)));
        if let Some((at, incident)) = first {
            self.send(at, &format!("resolve #{}", incident.0));
        }
    }

    /// True if the payment is out.
    fn check(&self) -> Result<bool, String> {
        let Some((.., mut paid)) = self.open().into_iter().find(|it| it.1 == "pay") else {
            return Ok(false);
        };
        let amount = self.process.paid.as_ref().and_then(|it| paid.get(it)).copied();
        paid.extend(amount.map(|it| ("amount".to_owned(), it)));
        for (node, shown) in self.process.shown(paid).into_iter().filter(|_| !self.is_waived) {
            let approved = self.approved.get(&node);
            if !approved.is_some_and(|it| it.contains(&shown)) {
                return Err(format!("{node} has approved {approved:?}, and not {shown:?}"));
            }
        }
        Ok(true)
    }

    /// True if the request is paid in the end.
    fn go(&mut self, acts: &[u16]) -> Result<bool, String> {
        let picks = &mut Picks(acts.iter());
        while picks.0.len() > 0 {
            self.act(picks);
            self.check()?;
        }
        for _ in 0..APPROVALS {
            if self.check()? {
                return Ok(true);
            }
            match self.open().into_iter().next() {
                Some(open) => self.complete(open, None, "approve"),
                None => self.retry(),
            }
        }
        Ok(false)
    }
}

#[test]
fn a_request_that_everybody_approves_is_paid() {
    proptest!(seeds::config(300), |(shape in prop::collection::vec(any::<u16>(), 60))| {
        let mut walk = Walk::new(&shape);
        prop_assert_eq!(walk.go(&[]), Ok(true), "{}", walk.told);
    });
}

proptest! {
    #![proptest_config(seeds::config(2_000))]

    #[test]
    fn what_is_paid_was_approved(
        shape in prop::collection::vec(any::<u16>(), 60),
        acts in prop::collection::vec(any::<u16>(), 1..60),
    ) {
        let mut walk = Walk::new(&shape);
        let found = walk.go(&acts);
        prop_assert!(found.is_ok(), "{found:?}\n{}", walk.told);
    }
}
