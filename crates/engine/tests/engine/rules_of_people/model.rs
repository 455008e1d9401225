//! The reference model of one vote: a list of units with votes. Taking back, going straight back and
//! asking only dissenters are operations on that list. It knows no work items, visits or paths.

use std::collections::BTreeSet;

use super::process::How;

/// A person in a unit.
#[derive(Debug, Clone)]
pub(crate) struct Seat {
    pub(crate) who: String,
    /// What the person said, and which amount was seen.
    pub(crate) vote: Option<(bool, i64)>,
    /// The vote was given in an earlier round.
    is_old: bool,
    /// Another participant has added the seat.
    is_added: bool,
}

/// People who act one after the other and have one vote together.
#[derive(Debug, Clone)]
pub(crate) struct Unit {
    pub(crate) weight: u32,
    pub(crate) seats: Vec<Seat>,
}

/// A vote, open or closed.
#[derive(Debug, Clone)]
pub(crate) struct Vote {
    pub(crate) how: How,
    pub(crate) in_turn: bool,
    pub(crate) is_guarded: bool,
    pub(crate) only_dissenters: bool,
    pub(crate) units: Vec<Unit>,
    pub(crate) amount: i64,
}

impl Seat {
    pub(crate) fn new(who: &str) -> Self {
        Self { who: who.to_owned(), vote: None, is_old: false, is_added: false }
    }

    pub(crate) fn added(who: &str) -> Self {
        Self { is_added: true, ..Self::new(who) }
    }

    fn ask(&mut self) {
        (self.vote, self.is_old) = (None, false);
    }
}

impl Unit {
    /// One no is the no of all; they approve when all have.
    fn vote(&self) -> Option<bool> {
        let no = self.seats.iter().any(|seat| seat.vote.is_some_and(|vote| !vote.0));
        let all = self.seats.iter().all(|seat| seat.vote.is_some());
        if no { Some(false) } else { all.then_some(true) }
    }
}

impl Vote {
    fn seats(&mut self) -> impl Iterator<Item = &mut Seat> {
        self.units.iter_mut().flat_map(|unit| &mut unit.seats)
    }

    /// Whose turn it is.
    pub(crate) fn turns(&self) -> Vec<String> {
        let pending = self.units.iter().filter(|unit| unit.vote().is_none());
        let next = pending.filter_map(|unit| unit.seats.iter().find(|seat| seat.vote.is_none()));
        let next = next.map(|seat| seat.who.clone());
        next.take(if self.in_turn { 1 } else { usize::MAX }).collect()
    }

    /// What it has come to, as soon as nothing can change it. After a return somebody has to speak
    /// first, even if the votes that stand would do.
    pub(crate) fn outcome(&self) -> Option<bool> {
        let seats = || self.units.iter().flat_map(|unit| &unit.seats);
        if seats().any(|seat| seat.is_old) && !seats().any(|it| it.vote.is_some() && !it.is_old) {
            return None;
        }
        // Who was added has to decide, and never makes up for those whom the file names.
        let mut named = self.clone();
        named.units.retain(|unit| !unit.seats.iter().all(|seat| seat.is_added));
        let named = if named.units.is_empty() { self } else { &named };
        let is_refused =
            self.how == How::Any && self.units.iter().any(|unit| unit.vote() == Some(false));
        if is_refused || !self.can_pass() || !named.can_pass() {
            return Some(false);
        }
        let mut open =
            self.units.iter().filter(|unit| unit.vote().is_none()).flat_map(|unit| &unit.seats);
        let is_owed = open.any(|seat| seat.is_added && seat.vote.is_none());
        (!is_owed && self.is_enough(&[Some(true)]) && named.is_enough(&[Some(true)]))
            .then_some(true)
    }

    /// A deadline approves for those whose turn it is.
    pub(crate) fn pass_in_silence(&mut self) {
        for who in self.turns() {
            self.decide(&who, true, self.amount);
        }
    }

    /// True if it passes once everybody who is still to speak approves.
    pub(crate) fn can_pass(&self) -> bool {
        self.is_enough(&[Some(true), None])
    }

    fn is_enough(&self, wanted: &[Option<bool>]) -> bool {
        let units = self.units.iter().filter(|unit| wanted.contains(&unit.vote()));
        let (count, weight) =
            units.fold((0, 0), |(count, weight), unit| (count + 1, weight + unit.weight));
        self.how.is_enough(count, weight, self.units.len() as u32)
    }

    /// Somebody whose turn it is decides, and may change the amount. Who saw another one is asked
    /// again.
    pub(crate) fn decide(&mut self, who: &str, is_yes: bool, amount: i64) {
        self.amount = amount;
        let seat = self.seats().find(|seat| seat.who == who).expect("takes part");
        (seat.vote, seat.is_old) = (Some((is_yes, amount)), false);
        self.ask_who_saw_another();
    }

    fn ask_who_saw_another(&mut self) {
        if self.is_guarded {
            self.void_who_saw_another(self.amount);
        }
    }

    /// True if somebody did.
    pub(crate) fn void_who_saw_another(&mut self, amount: i64) -> bool {
        let old = self.seats().filter(|seat| seat.vote.is_some_and(|vote| vote.1 != amount));
        let old: Vec<&mut Seat> = old.collect();
        let is_any = !old.is_empty();
        old.into_iter().for_each(Seat::ask);
        is_any
    }

    /// Somebody takes the own vote back: all others stay as they are.
    pub(crate) fn take_back(&mut self, who: &str) {
        self.seats().find(|seat| seat.who == who).expect("takes part").ask();
    }

    /// A later node returned to it: everybody of the last round is asked, or only who did not approve
    /// what is there now; if nobody is left then, everybody.
    pub(crate) fn again(&mut self) {
        let (keeps, is_guarded, amount) = (self.only_dissenters, self.is_guarded, self.amount);
        let stands = |seat: &Seat| {
            keeps && seat.vote.is_some_and(|(is_yes, saw)| is_yes && (!is_guarded || saw == amount))
        };
        let nobody = self.seats().all(|seat| stands(seat));
        for seat in self.seats() {
            if stands(seat) && !nobody { seat.is_old = true } else { seat.ask() }
        }
    }

    /// A retract has ended an earlier vote, or the flow was to come straight back to it.
    /// Whoever was added there takes part again, after a retract only if they had not approved: with the
    /// same person if the file names that one, and otherwise at the end.
    pub(crate) fn keep_added(&mut self, earlier: &Self, is_retracted: bool) {
        for unit in &earlier.units {
            let named = unit.seats.iter().position(|seat| !seat.is_added);
            let is_owed = |it: &(usize, &Seat)| {
                it.1.is_added && !(is_retracted && it.1.vote.is_some_and(|vote| vote.0))
            };
            for (at, seat) in unit.seats.iter().enumerate().filter(is_owed) {
                let is_partner =
                    |it: &Seat| named.is_some_and(|named| unit.seats[named].who == it.who);
                let mut units = self.units.iter_mut();
                let seat = Seat::added(&seat.who);
                match units.find_map(|it| Some((it.seats.iter().position(is_partner)?, it))) {
                    Some((place, own)) if Some(at) < named => own.seats.insert(place, seat),
                    Some((_, own)) => own.seats.push(seat),
                    None => self.units.push(Unit { weight: 1, seats: vec![seat] }),
                }
            }
        }
    }

    /// True if somebody who has left is still to speak, and the vote would pass more easily without.
    pub(crate) fn is_owed_by(&self, gone: &BTreeSet<String>) -> bool {
        let all_count = matches!(self.how, How::All | How::Percent(_));
        let units = self.units.iter().filter(|unit| all_count || unit.seats.len() > 1);
        units.flat_map(|unit| &unit.seats).any(|it| it.vote.is_none() && gone.contains(&it.who))
    }

    /// Who has left is not asked; what the person said before stays said. The threshold stays too.
    /// True if somebody is left out.
    pub(crate) fn leave_out(&mut self, gone: &BTreeSet<String>) -> bool {
        let before = self.seats().count();
        for unit in &mut self.units {
            unit.seats.retain(|seat| seat.vote.is_some() || !gone.contains(&seat.who));
        }
        self.units.retain(|unit| !unit.seats.is_empty());
        self.seats().count() < before
    }
}
