//! The order in which states are tried.
//!
//! Few states have a detour to spare. They wait in a queue, by depth, and are made again from their
//! acts when their turn comes, so that millions fit in memory. From all other states only ordinary
//! acts lead on. These are followed to their ends at once, while the state is at hand.
//!
//! So a long failure may be found before a short one. The search then goes on to that length.

use std::collections::BTreeMap;

use super::acts::{self, Act};
use super::fingerprint::Fingerprint;
use super::world::{Stage, World};
use super::{Bounds, Breach, Counterexample, Explored, Law, NotSearchable, script};

pub(super) fn all(stage: &Stage<'_>, bounds: Bounds) -> Result<Explored, NotSearchable> {
    let mut search = Search {
        stage,
        bounds,
        queue: Vec::new(),
        seen: BTreeMap::new(),
        way: Vec::new(),
        print: Fingerprint::default(),
        failures: BTreeMap::new(),
        report: Explored::default(),
    };
    search.run()?;
    let is_complete = !search.is_full() && search.failures.len() < bounds.failures_max;
    let mut failures = Vec::from_iter(search.failures.into_values());
    failures.sort_by(|one, other| one.0.cmp(&other.0));
    let failures = failures.into_iter().take(bounds.failures_max).map(|it| it.1).collect();
    Ok(Explored { states: search.seen.len(), is_complete, failures, ..search.report })
}

/// How a state is reached.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Link {
    /// The place in the queue of the last state before it that has one.
    parent: Option<u32>,
    /// The index of its act among those of the state before, or of its start.
    act: u16,
    spent: Spent,
}

/// What a sequence has used up of its bounds.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Spent {
    detours: u8,
    acts: u8,
}

/// A state on the way to the present one.
struct Stop {
    link: Link,
    world: World,
    acts: Vec<Act>,
}

/// What failures have in common if only one of them is told: law, node and kinds of detours.
type Kind = (Law, String, Vec<&'static str>);

/// The length of a sequence, and the indexes of its start and its acts.
type Rank = (usize, Vec<u16>);

struct Search<'a> {
    stage: &'a Stage<'a>,
    /// Its `acts_max` falls once there are enough failures.
    bounds: Bounds,
    /// The states with a detour to spare. Those that were tried stay, as the way to the others.
    queue: Vec<Link>,
    /// The fingerprints, each with the least that has led to it.
    seen: BTreeMap<u128, Spent>,
    /// From a start to the state whose acts are tried.
    way: Vec<Stop>,
    print: Fingerprint,
    failures: BTreeMap<Kind, (Rank, Counterexample)>,
    report: Explored,
}

impl Search<'_> {
    fn run(&mut self) -> Result<(), NotSearchable> {
        for (act, variables) in (0u16..).zip(&self.stage.cast.starts) {
            let started = World::start(self.stage, variables);
            let link = Link { parent: None, act, spent: Spent { detours: 0, acts: 0 } };
            match started.map_err(|why| NotSearchable::StartRefused(why.to_string()))? {
                Ok(world) => self.reach(world, link),
                Err(breach) => self.fail(breach, Some(act)),
            }
        }
        let mut next = 0;
        while self.queue.get(next as usize).is_some_and(|link| self.goes_on(*link)) {
            self.go_to(next);
            self.try_acts(Some(next));
            next += 1;
        }
        Ok(())
    }

    fn is_full(&self) -> bool {
        self.seen.len() >= self.bounds.states_max
    }

    fn goes_on(&self, link: Link) -> bool {
        link.spent.acts < self.bounds.acts_max && !self.is_full()
    }

    /// Makes a state of the queue again. Its neighbours there share a part of its way.
    fn go_to(&mut self, place: u32) {
        let link_at = |place: u32| self.queue[place as usize];
        let links = std::iter::successors(Some(link_at(place)), |it| it.parent.map(link_at));
        let mut links = Vec::from_iter(links);
        links.reverse();
        let shared = self.way.iter().zip(&links).take_while(|(stop, link)| stop.link == **link);
        let shared = shared.count();
        self.way.truncate(shared);
        for link in links.split_off(shared) {
            let act = usize::from(link.act);
            let world = match self.way.last() {
                Some(stop) => stop.world.after(self.stage, &stop.acts[act]),
                None => World::start(self.stage, &self.stage.cast.starts[act]),
            };
            let world = world.ok().and_then(Result::ok).expect("it has led to a state before");
            let acts = acts::possible(self.stage, &world, true);
            self.way.push(Stop { link, world, acts });
        }
    }

    /// Tries the acts of the last state of the way.
    fn try_acts(&mut self, parent: Option<u32>) {
        let here = self.way.len() - 1;
        let before = self.way[here].link.spent;
        let mut has_ordinary = false;
        for index in 0..self.way[here].acts.len() {
            let Stop { world, acts, .. } = &self.way[here];
            let act = &acts[index];
            let Ok(judged) = world.after(self.stage, act) else {
                self.report.refused += 1;
                continue;
            };
            *self.report.carried_out.entry(act.kind).or_default() += 1;
            has_ordinary |= !act.is_detour;
            let detours = before.detours + u8::from(act.is_detour);
            let spent = Spent { detours, acts: before.acts + 1 };
            let act = u16::try_from(index).expect("a state has fewer acts");
            match judged {
                Ok(world) => self.reach(world, Link { parent, act, spent }),
                Err(breach) => self.fail(breach, Some(act)),
            }
        }
        let world = &self.way[here].world;
        if !has_ordinary && world.outside.is_some() && !world.is_over() {
            self.fail(world.stands_still(self.stage), None);
        }
    }

    /// A state counts once. It is tried again if it is reached with more detours or acts to spare.
    fn reach(&mut self, world: World, link: Link) {
        self.report.approvals += u64::from(world.is_approved());
        let has_refund = world.outside.as_ref().is_some_and(|it| it.party.ledger.refunds() > 0);
        self.report.refunds += u64::from(has_refund);
        let (spent, mut was_tried) = (link.spent, true);
        let least = self.seen.entry(world.fingerprint(&mut self.print)).or_insert_with(|| {
            self.report.depth = self.report.depth.max(spent.acts);
            was_tried = false;
            spent
        });
        was_tried &= least.detours <= spent.detours && least.acts <= spent.acts;
        *least = spent.min(*least);
        if (was_tried && self.bounds.skips_seen) || !self.goes_on(link) {
            return;
        }
        if spent.detours < self.bounds.detours_max {
            return self.queue.push(link);
        }
        let acts = acts::possible(self.stage, &world, false);
        self.way.push(Stop { link, world, acts });
        self.try_acts(link.parent);
        self.way.pop();
    }

    /// Keeps the present way as a failure, with this act or start at its end.
    fn fail(&mut self, breach: Breach, last: Option<u16>) {
        let indexes = Vec::from_iter(self.way.iter().map(|it| it.link.act).chain(last));
        let taken = self.way.iter().zip(&indexes[1..]);
        let taken: Vec<(&World, &Act)> =
            taken.map(|(it, act)| (&it.world, &it.acts[usize::from(*act)])).collect();
        let detours = taken.iter().filter(|(_, act)| act.is_detour).map(|(_, act)| act.kind);
        let Breach { law, node, message } = breach;
        let kind = (law, node.clone(), detours.collect());
        let start = &self.stage.cast.starts[usize::from(indexes[0])];
        let rank = (taken.len(), indexes);
        if self.failures.get(&kind).is_some_and(|(known, _)| *known <= rank) {
            return;
        }
        let rest = taken.iter().map(|(world, act)| script::line(self.stage, world, act));
        let acts = [script::start(self.stage.cast, start)].into_iter().chain(rest).collect();
        self.failures.insert(kind, (rank, Counterexample { law, node, message, acts }));
        let mut lengths = Vec::from_iter(self.failures.values().map(|((length, _), _)| *length));
        lengths.sort_unstable();
        if let Some(enough) = lengths.get(self.bounds.failures_max.saturating_sub(1)) {
            self.bounds.acts_max = u8::try_from(*enough).expect("no sequence is longer");
        }
    }
}
