//! Explores the requests of one day.
//!
//! A state stands for many requests: it holds a set of initiators and a set of samples for each group of
//! fields. One of these requests is played. When a step enters an element that tells the others from
//! it, the set is divided, and the rest is played again from the start. So the work grows with the sum
//! of the choices, and not with their product. A state is dropped if an earlier one has the same
//! fingerprint and all its choices, as far as the way ahead can tell them apart.
//!
//! States are explored by their detours and then by their moves, so each case is a shortest one.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, BinaryHeap};
use std::rc::Rc;

use bpmn::ElementIndex;

use super::acts::{Act, Listing};
use super::bits::Bits;
use super::findings::{Cost, Notes, Sign};
use super::people::Look;
use super::print::{Print, Scene};
use super::report::{FindingKind, GapKind, ProofBounds, ProofCoverage, ProofProgress, ProofReport};
use super::stage::{Stage, place};
use super::states::{Attempt, Course, Seen, State};
use super::world::{Halt, Log, World, start_of};
use crate::rejection::Rejection;
use crate::view::ahead::{Case, Expectation};

/// Most moves of a case. A trial takes no more.
const MOVES_MAX: usize = 200;
/// What a world, a state and one set of a state hold, roughly.
const WORLD_BYTES: usize = 16 << 10;
const STATE_BYTES: usize = 400;
const SET_BYTES: usize = 48;

/// Worlds by their state and the options of their start.
type Worlds = BTreeMap<(usize, Vec<usize>), Rc<World>>;

/// A search that is under way.
pub(super) struct Search<'a> {
    pub(super) stage: Stage<'a>,
    bounds: ProofBounds,
    states: Vec<State>,
    queue: BinaryHeap<Reverse<(Cost, usize, Turn)>>,
    /// The acts that are still to be played for the state whose turn it is.
    todo: Vec<Attempt>,
    /// The starts of the requests whose values change. They wait until those without a detour are done.
    changing: Vec<Attempt>,
    seen: BTreeMap<u128, Seen>,
    /// The same for steps in which requests have parted, such as the last vote before a gateway.
    partings: BTreeMap<u128, Seen>,
    /// See [`Act::ending`]. These have ended their request, so they need not be played again.
    endings: BTreeSet<u128>,
    /// The worlds of the states that wait for their first turn, as far as a quarter of the memory takes them.
    waiting: BTreeMap<usize, Rc<World>>,
    /// Worlds that were played lately. When the first half has an eighth of the memory, the second is dropped.
    worlds: [Worlds; 2],
    notes: Notes,
    explored: usize,
    steps: u64,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Turn {
    Ordinary,
    Detours,
}

impl<'a> Search<'a> {
    pub(super) fn new(stage: Stage<'a>, bounds: ProofBounds) -> Self {
        let sets = Vec::from_iter(stage.axes().map(|it| Bits::from_iter(0..it.size)));
        let start = Attempt { from: None, sets, course: Course::default(), is_rest: false };
        let mut changing = Vec::new();
        for axis in (1..start.sets.len())
            .filter(|it| bounds.detours_max > 0 && stage.dimension(*it).steers())
        {
            for option in start.sets[axis].iter() {
                let mut it = Attempt {
                    course: Course { detours: 1, focus: Some(axis), ..start.course },
                    ..start.clone()
                };
                it.sets[axis] = Bits::from_iter([option]);
                changing.push(it);
            }
        }
        changing.reverse();
        Self {
            stage,
            bounds,
            states: Vec::new(),
            queue: BinaryHeap::new(),
            todo: vec![start],
            changing,
            seen: BTreeMap::new(),
            partings: BTreeMap::new(),
            endings: BTreeSet::new(),
            waiting: BTreeMap::new(),
            worlds: Default::default(),
            notes: Notes::default(),
            explored: 0,
            steps: 0,
        }
    }

    /// Goes on for about so many steps of the engine. True if it is over: nothing is left, or its memory is full.
    pub(super) fn advance(&mut self, steps: u64) -> bool {
        let (until, mut turns) = (self.steps.saturating_add(steps), 0);
        while self.steps + turns < until && !self.is_over() {
            let is_first_round = self.queue.peek().is_some_and(|it| it.0.0.0 == 0);
            if let Some(attempt) = self.todo.pop() {
                self.attempt(attempt);
            } else if !is_first_round && !self.changing.is_empty() {
                self.todo = std::mem::take(&mut self.changing);
            } else if let Some(Reverse((_, state, turn))) = self.queue.pop() {
                self.take_turn(state, turn);
                turns += 1;
            }
        }
        self.is_over()
    }

    /// How far it has come.
    pub(super) fn progress(&self) -> ProofProgress {
        let waiting = self.todo.iter().chain(&self.changing).map(|it| it.course.detours);
        let next = waiting.chain(self.queue.peek().map(|it| it.0.0.0)).min();
        ProofProgress {
            steps: self.steps,
            states: self.explored,
            waiting: self.queue.len() + self.changing.len(),
            bytes: self.bytes(),
            detours: next.unwrap_or(self.bounds.detours_max.saturating_add(1)),
            findings: self.notes.count(),
        }
    }

    /// What is known now. If the search has not come to its end, `cut` says why; by default it is the time.
    pub(super) fn report(&self, cut: Option<GapKind>) -> ProofReport {
        let why = if self.is_full() { GapKind::Memory } else { cut.unwrap_or(GapKind::Time) };
        let (detours_max, states, steps) = (self.bounds.detours_max, self.explored, self.steps);
        let covered = ProofCoverage { detours_max, states, steps, ..ProofCoverage::default() };
        self.notes.report(&self.stage, (!self.is_done()).then_some(why), covered)
    }

    pub(super) fn is_done(&self) -> bool {
        self.todo.is_empty() && self.queue.is_empty() && self.changing.is_empty()
    }

    fn is_full(&self) -> bool {
        self.bytes() > self.bounds.bytes_max
    }

    fn is_over(&self) -> bool {
        self.is_done() || self.is_full()
    }

    fn bytes(&self) -> usize {
        let sets = self.states.first().map_or(0, |it| {
            it.attempt.sets.len() * SET_BYTES + it.attempt.sets[0].words().len() * 8
        });
        (self.states.len() + self.todo.len()) * (STATE_BYTES + sets)
            + (self.explored + self.partings.len()) * sets
            + (self.worlds[0].len() + self.worlds[1].len() + self.waiting.len()) * WORLD_BYTES
            + self.stage.outlook_bytes()
    }

    /// Lists the acts of a state, unless an earlier one covers it.
    fn take_turn(&mut self, id: usize, turn: Turn) {
        let kept = self.waiting.remove(&id);
        if turn == Turn::Ordinary && !self.admit(id) {
            return;
        }
        let witness = self.states[id].attempt.witness();
        let Some(world) = kept.or_else(|| self.world(id, &witness)) else { return };
        self.remember((id, witness), world.clone());
        let State { attempt, moves, passed, is_covered, .. } = &self.states[id];
        let (course, moves, mut signs) = (attempt.course, *moves, Vec::new());
        let (acts, listing) = world.read(&self.stage, |here| {
            let mut listing = here.ordinary();
            let acts = match turn {
                Turn::Ordinary => next_acts(here, &mut listing, course, &mut signs),
                Turn::Detours => {
                    let next = Course { detours: course.detours + 1, ..course };
                    let all = here.detours(&listing, is_covered.then_some(passed)).into_iter();
                    let late = listing
                        .escalations
                        .drain(..)
                        .filter(|_| !course.has_escalated && !is_covered);
                    let late = late.map(|it| (it, Course { has_escalated: true, ..next }));
                    all.map(|it| (it, next)).chain(late).collect()
                }
            };
            (acts, listing)
        });
        let is_open = |it: &(Act, Course)| it.0.ending.is_none_or(|it| !self.endings.contains(&it));
        for (act, course) in acts.into_iter().filter(is_open).rev() {
            let (from, sets) = (Some((id, act)), attempt.sets.clone());
            self.todo.push(Attempt { from, sets, course, is_rest: false });
        }
        if turn == Turn::Ordinary && !course.is_due && course.detours < self.bounds.detours_max {
            self.queue.push(Reverse(((course.detours + 1, moves), id, Turn::Detours)));
        }
        self.notes.has_cut_orders |= listing.is_cut;
        listing
            .unplayed
            .iter()
            .for_each(|it| self.notes.gap(&self.stage, GapKind::NotPlayed, *it, None));
        if !signs.is_empty() {
            self.tell(&signs, &self.states[id].attempt.clone(), moves);
        }
    }

    /// Enters a state among the explored. False if nothing about it is new.
    fn admit(&mut self, id: usize) -> bool {
        let state = &mut self.states[id];
        let seen = self.seen.entry(state.print).or_default();
        state.is_covered = seen.covers(&state.attempt.sets);
        if state.is_covered {
            state.passed = state.passed.without(&seen.passed);
        } else {
            seen.covers.push(state.widened(&state.attempt.sets));
            self.explored += 1;
        }
        seen.passed.add(&state.passed);
        !state.is_covered || !state.passed.is_empty()
    }

    /// Plays one act with one request. Those that the step has told from it get an attempt of their own.
    fn attempt(&mut self, mut attempt: Attempt) {
        let (witness, mut log) = (attempt.witness(), Log::default());
        let (before, played) = match &attempt.from {
            None => (None, World::start(&self.stage, &witness, &mut log)),
            Some((id, act)) => {
                let Some(before) = self.world(*id, &witness) else { return };
                let played = before.after(&self.stage, act, &mut log);
                (Some(before), played)
            }
        };
        self.steps += log.steps.max(1);
        let moves = attempt.from.as_ref().map_or(0, |it| self.states[it.0].moves) + log.moves.len();
        let whole = attempt.sets.clone();
        let rests = self.divide(&mut attempt, &log.entered, played.as_ref());
        let worlds = before.as_deref().zip(played.as_ref().ok()).filter(|_| !rests.is_empty());
        if worlds.is_none_or(|it| self.parts_anew(&attempt, &whole, it, &log.entered)) {
            self.todo.extend(rests);
        }
        let world = match played {
            Ok(world) => world,
            Err(halt) => return self.halted(&attempt, &halt, moves),
        };
        self.notes.reached.add(&log.entered);
        let act = attempt.from.as_ref().map(|it| &it.1);
        act.iter().for_each(|it| *self.notes.acts.entry(it.name).or_default() += 1);
        let ending = act.and_then(|it| it.ending);
        if let Some((axis, sample)) = act.and_then(|it| it.change) {
            attempt.course = Course {
                focus: None,
                is_due: false,
                changed: Some((axis, witness[axis])),
                ..attempt.course
            };
            attempt.sets[axis] = Bits::from_iter([sample]);
        }
        let has_ended = world.state.outcome().is_some() && log.entered.is_empty();
        self.endings.extend(ending.filter(|_| has_ended));
        let signs = self.notes.signs(&self.stage, &world);
        self.tell(&signs, &attempt, moves);
        if world.state.outcome().is_none() {
            self.reach(attempt, world, moves);
        }
    }

    /// False if the same requests have parted in the same way before. Many orders of votes end alike.
    fn parts_anew(
        &mut self,
        attempt: &Attempt,
        whole: &[Bits],
        (before, after): (&World, &World),
        entered: &Bits,
    ) -> bool {
        let (stage, course, mut print) = (&self.stage, attempt.course, Print::default());
        let from = attempt.from.as_ref().filter(|it| !attempt.is_rest && it.1.change.is_none());
        let Some((id, act)) = from else { return true };
        // The played request may have ended or overwritten what the others still need.
        print.part(before.read(stage, |it| it.beside(Some(act.element), course.focus)));
        let after = after.with_outlook(stage, before.outlook.clone());
        print.part(after.read(stage, |it| it.state(course.focus)));
        [act.name, act.word.as_deref().unwrap_or_default()].iter().for_each(|it| print.text(it));
        print.bits(entered);
        print.flags([act.fills, course.is_due]);
        let (passed, state) = (self.passed(&after, course), &self.states[*id]);
        let seen = self.partings.entry(print.end()).or_default();
        let is_new = !seen.covers(whole) || !passed.is_within(&seen.passed);
        seen.covers.extend(is_new.then(|| state.widened(whole)));
        seen.passed.add(&passed);
        is_new
    }

    /// Leaves in an attempt the requests that go the way of the played one, and returns the others.
    fn divide(
        &self,
        attempt: &mut Attempt,
        entered: &Bits,
        played: Result<&World, &Halt>,
    ) -> Vec<Attempt> {
        let (stage, mut asked, mut rests) = (&self.stage, entered.clone(), Vec::new());
        let (ground, act) = (&stage.ground, attempt.from.as_ref().map(|it| &it.1));
        if act.is_none() {
            asked.insert(ground.start_view());
            asked.add(&ground.model.event_starts(None).iter().copied().map(place).collect());
        }
        match (played, act.and_then(|it| it.change)) {
            // A step that is refused leaves no facts of where it has been.
            (Err(Halt::Refused(Rejection::ServiceFailed { element, .. })), _) => {
                let from = act.map(|it| it.element).or(ground.model.definition().start_by_key());
                from.into_iter()
                    .chain([*element])
                    .for_each(|it| asked.add(&ground.near(place(it))));
            }
            // The account asks where the choices that were made would lead with the new value.
            (Ok(world), Some((axis, _))) => {
                let readers =
                    stage.axis(axis).views.keys().copied().filter(|it| *it < ground.start_view());
                readers
                    .filter(|it| world.state.visits(ElementIndex(*it as u32)) > 0)
                    .for_each(|it| asked.add(&ground.near(it)));
            }
            _ => {}
        }
        for view in stage.views(&asked).iter() {
            for axis in stage.divided.get(&view).into_iter().flatten().copied() {
                let alike = stage.axis(axis).views[&view].around(attempt.sets[axis].first());
                if !attempt.sets[axis].is_within(alike) {
                    let mut rest = Attempt { is_rest: true, ..attempt.clone() };
                    rest.sets[axis] = attempt.sets[axis].without(alike);
                    attempt.sets[axis] = attempt.sets[axis].and(alike);
                    rests.push(rest);
                }
            }
        }
        rests
    }

    fn halted(&mut self, attempt: &Attempt, halt: &Halt, moves: usize) {
        let act = attempt.from.as_ref().map(|it| &it.1);
        let start = self.stage.ground.model.definition().start_by_key();
        let element = act.map(|it| it.element).or(start).unwrap_or(ElementIndex(0));
        match halt {
            Halt::Unlike if act.and_then(|it| it.other).is_some_and(Look::may_be_missing) => {}
            Halt::Unlike => self.notes.gap(&self.stage, GapKind::Unlike, element, None),
            Halt::Refused(Rejection::RuleBroken { .. }) => {}
            Halt::Refused(_) if act.is_some_and(|it| !it.is_plain()) => {}
            Halt::Refused(refusal @ Rejection::ServiceFailed { element, .. }) => {
                self.tell(
                    &[Sign::new(FindingKind::Stops, *element, Some(refusal.code()))],
                    attempt,
                    moves,
                );
            }
            Halt::Refused(refusal) => self.notes.gap(
                &self.stage,
                GapKind::Refused,
                element,
                Some(refusal.code().to_owned()),
            ),
        }
    }

    /// Queues a state, unless an explored one covers it.
    fn reach(&mut self, attempt: Attempt, world: World, moves: usize) {
        let (state, course) = (&world.state, attempt.course);
        if let Some(node) = state.current_nodes().first().filter(|_| moves >= MOVES_MAX) {
            return self.notes.gap(
                &self.stage,
                GapKind::Length,
                *node,
                Some(MOVES_MAX.to_string()),
            );
        }
        // It matters who has decided so far, and only such a request may escalate again for free.
        let goes_further = course.has_escalated && world.company.is_watched();
        let flags = u128::from(course.is_due) | u128::from(goes_further) << 1;
        let print = world.read(&self.stage, |here| here.state(course.focus)) ^ flags;
        let passed = self.passed(&world, course);
        if self
            .seen
            .get(&print)
            .is_some_and(|it| it.covers(&attempt.sets) && passed.is_within(&it.passed))
        {
            return;
        }
        let (id, outlook, is_watched) =
            (self.states.len(), world.outlook.clone(), world.company.is_watched());
        self.queue.push(Reverse(((course.detours, moves), id, Turn::Ordinary)));
        if self.waiting.len() < self.bounds.bytes_max / 4 / WORLD_BYTES {
            self.waiting.insert(id, Rc::new(world));
        }
        self.states.push(State {
            attempt,
            moves,
            print,
            outlook,
            is_watched,
            passed,
            is_covered: false,
        });
    }

    /// The tasks that a request could go back to with the detours that it has left.
    fn passed(&self, World { state, .. }: &World, course: Course) -> Bits {
        if course.detours >= self.bounds.detours_max || course.is_due {
            return Bits::default();
        }
        let last = state.decisions().iter().rfind(|it| it.undone.is_none());
        let visited = |it: &usize| state.visits(ElementIndex(*it as u32)) > 0;
        self.stage.targets.iter().filter(visited).chain(last.map(|it| place(it.element))).collect()
    }

    /// The world of a state for one of its requests. What the cache lacks is played again.
    fn world(&mut self, id: usize, witness: &[usize]) -> Option<Rc<World>> {
        let (mut way, mut key, mut world) = (Vec::new(), (id, witness.to_vec()), None);
        loop {
            world = world.or_else(|| self.worlds.iter().find_map(|it| it.get(&key)).cloned());
            way.extend(world.is_none().then_some(key.0));
            match &self.states[key.0].attempt.from {
                Some((before, _)) if world.is_none() => key.0 = *before,
                _ => break,
            }
        }
        for id in way.into_iter().rev() {
            let (act, mut log) =
                (self.states[id].attempt.from.as_ref().map(|it| &it.1), Log::default());
            let played = match world.zip(act) {
                Some((before, act)) => before.after(&self.stage, act, &mut log),
                None => World::start(&self.stage, witness, &mut log),
            };
            self.steps += log.steps;
            let Ok(played) = played.map(Rc::new) else {
                self.notes.gap(
                    &self.stage,
                    GapKind::Unlike,
                    act.map_or(ElementIndex(0), |it| it.element),
                    None,
                );
                return None;
            };
            self.remember((id, witness.to_vec()), played.clone());
            world = Some(played);
        }
        world
    }

    fn remember(&mut self, key: (usize, Vec<usize>), world: Rc<World>) {
        if self.worlds[0].len() >= self.bounds.bytes_max / 8 / WORLD_BYTES {
            self.worlds = [BTreeMap::new(), std::mem::take(&mut self.worlds[0])];
        }
        self.worlds[0].insert(key, world);
    }

    /// Keeps the signs of an attempt for which it is the shortest case so far.
    fn tell(&mut self, signs: &[Sign], attempt: &Attempt, moves: usize) {
        for sign in signs {
            if self.notes.wants(&self.stage, sign, attempt.cost(moves)) {
                let case = self.case(attempt);
                self.notes.keep(&self.stage, sign, attempt.cost(moves), case);
            }
        }
    }

    /// Plays the request of an attempt from its start, and notes the moves.
    fn case(&mut self, attempt: &Attempt) -> Case {
        let links = std::iter::successors(attempt.from.as_ref(), |it| {
            self.states[it.0].attempt.from.as_ref()
        });
        let (acts, witness, mut log) = (Vec::from_iter(links), attempt.witness(), Log::default());
        let mut world = World::start(&self.stage, &witness, &mut log);
        for (_, act) in acts.into_iter().rev() {
            world = world.and_then(|it| it.after(&self.stage, act, &mut log));
        }
        self.steps += log.steps;
        Case {
            start: start_of(&self.stage, &witness),
            moves: log.moves,
            expect: Expectation::default(),
        }
    }
}

/// The acts of a state that cost no further detour, each with the course behind it.
fn next_acts(
    here: &Scene<'_>,
    listing: &mut Listing,
    course: Course,
    signs: &mut Vec<Sign>,
) -> Vec<(Act, Course)> {
    signs
        .extend(listing.unmanned.iter().map(|it| Sign::new(FindingKind::NobodyDecides, *it, None)));
    let is_explained = !signs.is_empty()
        || !listing.unplayed.is_empty()
        || !here.world.state.incidents().is_empty();
    if listing.acts.is_empty() && listing.escalations.is_empty() && !is_explained {
        signs.extend(here.stuck_at().map(|it| Sign::new(FindingKind::Deadlock, it, None)));
    }
    let late = listing.escalations.drain(..).filter(|_| course.has_escalated);
    let ordinary = listing.acts.drain(..).chain(late).filter(|_| !course.is_due);
    let mut all = Vec::from_iter(ordinary.map(|it| (it, course)));
    if let Some(axis) = course.focus {
        all.extend(here.changes(listing, axis, course.is_due).into_iter().map(|it| (it, course)));
        let returns = here.returns_for_change(listing).into_iter().filter(|_| !course.is_due);
        all.extend(returns.map(|it| (it, Course { is_due: true, ..course })));
    }
    all
}
