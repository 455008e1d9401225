//! The kinds of initiators. An initiator brings the people around them: leaders, heads and a stand-in.

use std::collections::BTreeMap;

use super::super::bits::Axis;
use super::super::print::Print;
use super::super::stage::Ground;
use super::seats::Seats;
use super::{Cast, POOL_MAX};
use crate::people::starters::may_start;

/// The places around an initiator. The leaders and the heads count on from theirs, nearest first.
pub(super) const HERSELF: u16 = 0;
pub(super) const STAND_IN: u16 = 1;
/// Somebody whom the initiator leads.
pub(super) const BELOW: u16 = 2;
/// Somebody whose stand-in the initiator is.
pub(super) const REPLACED: u16 = 3;
pub(super) const CHAIN: u16 = 10;
const HEADS: u16 = 100;

/// An initiator and the people around them, by their places. One person may have several.
pub(super) struct Circle {
    places: Vec<(u16, String)>,
    /// True if the initiator's absence is left out of sight.
    is_present: bool,
}

impl Circle {
    pub(super) fn initiator(&self) -> &str {
        &self.places[0].1
    }

    pub(super) fn at(&self, slot: u16) -> Option<&str> {
        self.people().find(|it| it.0 == slot).map(|it| it.1)
    }

    /// The first place of a person.
    pub(super) fn slot_of(&self, id: &str) -> Option<u16> {
        self.people().find(|it| it.1 == id).map(|it| it.0)
    }

    pub(super) fn people(&self) -> impl Iterator<Item = (u16, &str)> {
        self.places.iter().map(|(slot, id)| (*slot, id.as_str()))
    }
}

struct Sorter<'a> {
    ground: &'a Ground<'a>,
    cast: &'a Cast,
    /// One person for each leader, if a task asks the leader of somebody who is picked.
    below: BTreeMap<&'a str, &'a str>,
    /// One absent person for each stand-in, if a task lets the initiator decide.
    replaced: BTreeMap<&'a str, &'a str>,
    /// The labels of tasks that ask one after the other. There, the order of the ids counts.
    in_order: super::super::bits::Bits,
}

/// One circle of each kind, how the views divide them, and how many people may start.
pub(super) fn kinds(ground: &Ground<'_>, cast: &Cast, ids: &[&str]) -> (Vec<Circle>, Axis, usize) {
    let directory = &*ground.directory;
    let present = Vec::from_iter(ids.iter().copied().filter(|it| directory.is_reachable(it)));
    let may = |id: &&str| may_start(&ground.model.definition().starters, directory, Some(id), &[]);
    let mut starters = Vec::from_iter(present.iter().copied().filter(may));
    // A process that nobody may start is called by others, with any initiator.
    if starters.is_empty() {
        starters = if present.is_empty() { vec![super::STRANGERS[0]] } else { present.clone() };
    }
    let led = present.iter().filter(|_| cast.seats.values().any(|it| it.follows_a_pick));
    let below = led.filter_map(|it| Some((directory.leader_of(it)?, *it))).collect();
    let absent = cast.stand_ins.iter().filter(|_| cast.asks_initiator);
    let replaced = absent.map(|(absent, stand_in)| (stand_in.as_str(), absent.as_str())).collect();
    let sorter =
        Sorter { ground, cast, below, replaced, in_order: cast.labels(&|it| it.is_sequential) };
    let (mut rough, mut fine) = (BTreeMap::new(), BTreeMap::new());
    let mut all: Vec<(usize, Circle, BTreeMap<usize, u128>)> = Vec::new();
    starters.sort_by_key(|it| cast.stand_ins.contains_key(*it));
    for id in &starters {
        let circle = sorter.circle(id);
        let at = *rough.entry(sorter.rough(&circle)).or_insert_with(|| {
            if let Some(known) = sorter.as_if_present(id).and_then(|it| fine.get(&it)) {
                return *known;
            }
            let seen = sorter.seen(&circle);
            *fine.entry(seen.clone()).or_insert_with(|| {
                all.push((0, circle, seen));
                all.len() - 1
            })
        });
        all[at].0 += 1;
    }
    all.sort_by_key(|it| std::cmp::Reverse(it.0));
    let axis = Axis::of(&Vec::from_iter(all.iter().map(|it| &it.2)));
    (all.into_iter().map(|it| it.1).collect(), axis, starters.len())
}

impl Sorter<'_> {
    fn circle(&self, id: &str) -> Circle {
        let (directory, seats) = (&*self.ground.directory, || self.cast.seats.values());
        let mut all = vec![(HERSELF, id.to_owned())];
        if self.cast.bars_initiator {
            all.extend(self.cast.stand_ins.get(id).map(|it| (STAND_IN, it.clone())));
            all.extend(self.replaced.get(id).map(|it| (REPLACED, (*it).to_owned())));
        }
        all.extend(self.below.get(id).map(|it| (BELOW, (*it).to_owned())));
        // The next leader decides in the place of one who has left.
        let mut add = |first: u16, people: Vec<&str>, mut wanted: usize| {
            for (slot, id) in (first..).zip(people) {
                if wanted > 0 {
                    wanted -= usize::from(directory.is_active(id));
                    all.push((slot, id.to_owned()));
                }
            }
        };
        let levels = seats()
            .map(|it| it.levels.max(it.spares_initiator.into()) + it.escalations)
            .max()
            .unwrap_or(0);
        add(CHAIN, if levels > 0 { directory.leaders_above(id) } else { Vec::new() }, levels);
        let heads = seats().map(|it| it.heads).max().unwrap_or(0);
        let department = directory.people.get(id).and_then(|it| it.department.as_deref());
        let departments = Vec::from_iter(
            department.into_iter().filter(|_| heads > 0).flat_map(|it| directory.upward(it)),
        );
        let head = |at: usize| departments[at..].iter().find_map(|it| it.leader.as_deref());
        add(HEADS, (0..departments.len()).map_while(head).collect(), heads);
        Circle { places: all, is_present: false }
    }

    /// What the views would see of an absent initiator who was there. None if the absence can matter: it does not
    /// if her stand-in only submits the request again.
    fn as_if_present(&self, id: &str) -> Option<BTreeMap<usize, u128>> {
        let circle = Circle { is_present: true, ..self.circle(id) };
        let is_idle = !self.cast.asks_initiator
            && circle.at(STAND_IN).is_none()
            && !self.cast.told_apart.contains(id);
        (is_idle && self.cast.stand_ins.contains_key(id)).then(|| self.seen(&circle))
    }

    /// Equal for two circles only if every view sees the same of them. It is quick, and sees too much.
    fn rough(&self, circle: &Circle) -> u128 {
        let mut print = Print::default();
        for (slot, id) in circle.people() {
            self.place(&mut print, circle, (slot, id), true);
            print.number(self.cast.profile_of.get(id).copied().unwrap_or(0));
            print.text(if self.cast.profile(id).labels.meets(&self.in_order) { id } else { "" });
        }
        self.picks(&mut print, circle, self.cast.seats.values().any(|it| it.is_open));
        print.end()
    }

    /// If a kind has few people, the one who is picked of it may be near the initiator.
    fn picks(&self, print: &mut Print, circle: &Circle, are_asked: bool) {
        for pool in self.cast.pools.iter().filter(|_| are_asked) {
            let id = self.cast.one_of(pool, circle);
            for id in [Some(id), self.cast.stand_ins.get(id).map(String::as_str)] {
                print.number(
                    id.and_then(|it| circle.slot_of(it)).map_or(0, |it| usize::from(it) + 1),
                );
            }
        }
    }

    /// A place, and the first places of its person and of their stand-in.
    fn place(&self, print: &mut Print, circle: &Circle, (slot, id): (u16, &str), escalates: bool) {
        let is_present = circle.is_present && id == circle.initiator();
        let stand_in = self.cast.stand_ins.get(id).filter(|_| !is_present);
        for slot in [Some(slot), circle.slot_of(id), stand_in.and_then(|it| circle.slot_of(it))] {
            print.number(slot.map_or(0, |it| usize::from(it) + 1));
        }
        for id in [id].into_iter().chain(stand_in.map(String::as_str)) {
            let (marks, above) = self.cast.marks(id, circle.slot_of(id), escalates);
            print.number(if is_present { 0 } else { marks });
            print.number(above);
        }
    }

    /// What each view sees of a circle.
    fn seen(&self, circle: &Circle) -> BTreeMap<usize, u128> {
        let (ground, cast, mut all) = (self.ground, self.cast, BTreeMap::new());
        let (mut plain, mut close) = (Print::default(), Print::default());
        for (slot, id) in circle.people() {
            if slot < CHAIN {
                self.place(&mut plain, circle, (slot, id), true);
            }
            self.place(&mut close, circle, (slot, id), true);
            // If a kind has few people, it matters that one of them is not free for other parts.
            let (kind, few) = (cast.profile(id).kind, POOL_MAX.min(circle.places.len()));
            let is_rare =
                cast.pools.iter().any(|it| it.len() <= few && it.iter().any(|it| it == id));
            close.number(if is_rare { kind + 1 } else { 0 });
        }
        all.insert(ground.start_view(), plain.end());
        for (at, seats) in &cast.seats {
            all.insert(*at, self.at_task(circle, seats, false));
        }
        if cast.tells_apart() {
            all.insert(ground.closer(ground.start_view()), close.end());
            all.extend(
                cast.seats
                    .iter()
                    .map(|(at, it)| (ground.closer(*at), self.at_task(circle, it, true))),
            );
        }
        all
    }

    /// True if a task goes its way without an initiator, because each of its teams has another member like her.
    fn has_double(&self, initiator: &str, seats: &Seats) -> bool {
        let marks = |id: &str| self.cast.profile(id).marks;
        let has = |team: &String| {
            let pools = self.cast.members(std::slice::from_ref(team));
            let mut members = pools.iter().flatten();
            members.any(|it| it != initiator && marks(it) == marks(initiator))
        };
        seats.spares_initiator
            && seats.escalations == 0
            && !seats.teams.is_empty()
            && seats.teams.iter().all(has)
    }

    fn at_task(&self, circle: &Circle, seats: &Seats, is_close: bool) -> u128 {
        let is_missed = is_close || !self.has_double(circle.initiator(), seats);
        let is_seated = |id: &str| {
            let profile = self.cast.profile(id);
            (profile.labels.meets(&seats.labels) || profile.through.meets(&seats.labels))
                && (is_missed || id != circle.initiator())
        };
        let is_spared = seats.spares_initiator && (seats.is_open || is_seated(circle.initiator()));
        let is_led = seats.levels + seats.heads > 0 || is_spared;
        let mut print = Print::default();
        self.picks(&mut print, circle, seats.is_open);
        for (slot, id) in circle.people() {
            if !is_led && !(is_seated(id) && (is_close || slot < CHAIN)) {
                continue;
            }
            let profile = self.cast.profile(id);
            self.place(&mut print, circle, (slot, id), seats.escalations > 0);
            // Those who are left without the initiator differ by what she is.
            print.number(if is_seated(id) { profile.marks } else { 0 });
            print.number(if is_seated(id) && seats.escalations > 0 { profile.above } else { 0 });
            print.bits(&profile.labels.and(&seats.labels));
            print.bits(&profile.through.and(&seats.labels));
            let (title, is_known, is_placed) = &profile.standing;
            print.text(title.as_deref().filter(|_| !seats.titles.is_empty()).unwrap_or_default());
            print.flags([*is_known, *is_placed]);
            print.number(if is_close && is_seated(id) { profile.kind } else { 0 });
            // A stand-in is asked in the place of a leader, and may be asked again elsewhere.
            print.number(if is_close && !profile.handed_to.is_empty() { profile.kind } else { 0 });
            print.text(if seats.is_sequential && profile.labels.meets(&seats.labels) {
                id
            } else {
                ""
            });
        }
        print.end()
    }
}
