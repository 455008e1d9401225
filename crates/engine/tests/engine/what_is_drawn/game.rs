//! What is open, as the documents tell it and with nothing of the engine: a token game over the drawing.

mod flow;

use std::collections::BTreeSet;

use super::drawing::{Event, Kind, Maker, Net, WAYS, Work};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum At {
    /// Waits at the node on top of its path until something happens.
    Open,
    /// In what it opened there: the ways of a fork, a sub-process, the runs of an activity.
    Inside,
    /// At a join, to which it has not come in yet.
    Arrived(usize),
    Gone,
}

/// One entry of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Visit {
    number: usize,
    node: usize,
    /// Of a choice: where it led.
    led: Option<usize>,
    /// How often each value had changed by then.
    changes: [usize; WAYS],
}

#[derive(Debug, Clone)]
struct Token {
    group: usize,
    /// What counts of its way, the newest last.
    path: Vec<Visit>,
    at: At,
    /// The visit beside which an event began it.
    beside: Option<usize>,
    /// Beside the flow: how it ends says nothing about the whole.
    is_aside: bool,
    /// Skips what comes now, if that would be as before.
    straight: Vec<Visit>,
    /// Came to an end that refuses the whole.
    refuses: bool,
    /// What it came to was undone.
    is_undone: bool,
}

/// The tokens of one passing of a fork, one opening of a sub-process or the runs of an activity.
#[derive(Debug, Clone)]
struct Group {
    /// The token that opened it, with the visit; none for the process.
    parent: Option<(usize, usize)>,
    /// The join was passed without those that are still in here.
    is_passed: bool,
    /// Of the runs of an activity: how many began.
    begun: usize,
    /// Of a sub-process: what it was given as it began.
    given: bool,
}

/// A running process.
#[derive(Debug, Clone)]
pub(crate) struct Game<'n> {
    net: &'n Net,
    tokens: Vec<Token>,
    groups: Vec<Group>,
    /// The item of a token that is a run.
    items: Vec<Option<usize>>,
    visits: usize,
    given: [bool; WAYS],
    made: [bool; WAYS],
    /// How often each given value has changed.
    changes: [usize; WAYS],
    /// Events that happen once, and did: with the visit or group that they watch.
    happened: BTreeSet<(usize, usize)>,
    /// Somebody refused, which ended the whole.
    is_ended: bool,
}

/// Something that can happen: a node, with the items of the runs it is in, outermost first.
pub(crate) type Open = (usize, Vec<usize>);

impl<'n> Game<'n> {
    pub(crate) fn start(net: &'n Net, given: [bool; WAYS]) -> Self {
        let mut new = Self {
            net,
            tokens: Vec::new(),
            groups: vec![Group { parent: None, is_passed: false, begun: 0, given: false }],
            items: Vec::new(),
            visits: 0,
            given,
            made: [false; WAYS],
            changes: [0; WAYS],
            happened: BTreeSet::new(),
            is_ended: false,
        };
        let first = new.token(0, None, false);
        new.enter(first, 0);
        new.settle();
        new
    }

    /// What waits for somebody or something.
    pub(crate) fn works(&self) -> Vec<Open> {
        let open = (0..self.tokens.len()).filter(|token| self.tokens[*token].at == At::Open);
        let mut works: Vec<Open> =
            open.map(|token| (self.last(token).node, self.items_of(token))).collect();
        works.sort();
        works
    }

    pub(crate) fn is_over(&self) -> bool {
        self.tokens.iter().all(|token| token.at == At::Gone)
    }

    /// Of several ends a refusal wins.
    pub(crate) fn is_refused(&self) -> bool {
        self.is_ended || self.tokens.iter().any(|token| token.refuses && !token.is_undone)
    }

    /// Events that watch something: boundary events and those of sub-processes.
    pub(crate) fn events(&self) -> Vec<Open> {
        let mut found: Vec<Open> =
            self.armed().into_iter().map(|(event, token)| (event, self.items_of(token))).collect();
        found.sort();
        found
    }

    /// An event with the token whose visit it watches.
    fn armed(&self) -> Vec<(usize, usize)> {
        let mut found = Vec::new();
        for (token, it) in self.tokens.iter().enumerate() {
            if !matches!(it.at, At::Open | At::Inside) || self.items[token].is_some() {
                continue;
            }
            let visit = self.last(token);
            found.extend(self.net.nodes[visit.node].event.map(|event| (event, token)));
        }
        for (token, it) in self.tokens.iter().enumerate() {
            if it.at != At::Inside
                || !matches!(self.net.nodes[self.last(token).node].kind, Kind::Sub(_))
            {
                continue;
            }
            let inner = self.group_of(token);
            let node = self.last(token).node;
            let handler = self
                .net
                .nodes
                .iter()
                .position(|it| it.parent == Some(node) && matches!(it.kind, Kind::Handler(..)));
            // An interrupting one stands in place of the flow: nothing else is heard.
            let stands = |handler: usize| {
                let interrupts = matches!(self.net.nodes[handler].kind, Kind::Handler(_, false, _));
                interrupts
                    && self.tokens.iter().any(|it| {
                        Some(it.group) == inner
                            && it.at != At::Gone
                            && it.path.iter().any(|it| it.node == handler)
                    })
            };
            if let Some(handler) = handler.filter(|handler| !stands(*handler)) {
                found.push((handler, token));
            }
        }
        let happened = |(event, token): &(usize, usize)| {
            self.happened.contains(&(*event, self.last(*token).number))
        };
        found.retain(|it| !happened(it));
        found
    }

    /// Work is done, with what somebody gave, and what a worker found. All that may have come of it.
    pub(crate) fn complete(
        &self,
        open: &Open,
        given: Option<[bool; WAYS]>,
        found: bool,
    ) -> Vec<Self> {
        let tokens = self.tokens_at(open).into_iter();
        tokens.flat_map(|token| self.clone().complete_one(token, given, found)).collect()
    }

    fn complete_one(mut self, token: usize, given: Option<[bool; WAYS]>, found: bool) -> Vec<Self> {
        let node = self.last(token).node;
        self.give(given);
        if let Kind::Make(_, way) = self.net.nodes[node].kind {
            self.made[way] = found;
        }
        let plan = std::mem::take(&mut self.tokens[token].straight);
        let mut straight = self.clone();
        let fits = straight.skip(token, &plan);
        if fits == Some(true) {
            return vec![straight];
        }
        let is_signal = self.net.nodes[node].kind == Kind::Work(Work::Event(Event::Signal));
        let all: Vec<usize> = match is_signal {
            // All who wait for a signal hear it.
            true => (0..self.tokens.len()).filter(|it| self.is_at(*it, node)).collect(),
            false => vec![token],
        };
        for token in all {
            self.leave(token);
        }
        self.settle();
        if fits.is_none() { vec![self, straight] } else { vec![self] }
    }

    fn give(&mut self, given: Option<[bool; WAYS]>) {
        for (way, given) in given.into_iter().flatten().enumerate() {
            self.changes[way] += usize::from(self.given[way] != given);
            self.given[way] = given;
        }
    }

    fn is_at(&self, token: usize, node: usize) -> bool {
        self.tokens[token].at == At::Open && self.last(token).node == node
    }

    /// Goes straight back to the last of these visits. False if that would skip something that would be
    /// otherwise now, nothing if this game cannot say it.
    fn skip(&mut self, token: usize, plan: &[Visit]) -> Option<bool> {
        let [_, between @ .., last] = plan else { return Some(false) };
        let mut is_known = true;
        for visit in between {
            let node = &self.net.nodes[visit.node];
            match node.kind {
                Kind::Make(Maker::Script | Maker::Decision, way) => {
                    let has_changed = self.changes[way] != visit.changes[way];
                    if has_changed && self.made[way] == self.given[way] {
                        return Some(false);
                    }
                }
                Kind::Split(reads) => {
                    if Some(node.next[usize::from(!self.is_true(token, reads))]) != visit.led {
                        return Some(false);
                    }
                }
                Kind::Work(Work::Task) | Kind::Merge => {}
                _ => is_known = false,
            }
        }
        self.tokens[token].path.extend(between);
        self.hold_again(between);
        self.enter(token, last.node);
        self.settle();
        is_known.then_some(true)
    }

    /// The tokens that this may be: events beside the flow bring several to one node.
    fn tokens_at(&self, open: &Open) -> Vec<usize> {
        let is_there =
            |token: &usize| self.is_at(*token, open.0) && self.items_of(*token) == open.1;
        (0..self.tokens.len()).filter(is_there).collect()
    }

    /// An event happens that watches something; a signal happens to all that it watches.
    pub(crate) fn happen(&self, open: &Open, is_signal: bool) -> Vec<Self> {
        let armed = self.armed().into_iter().filter(|(event, token)| {
            *event == open.0 && (is_signal || self.items_of(*token) == open.1)
        });
        let armed: Vec<(usize, usize)> = armed.collect();
        let happened = |all: &[(usize, usize)]| {
            let mut new = self.clone();
            all.iter().for_each(|(event, host)| new.begin(*event, *host));
            new.settle();
            new
        };
        armed.chunks(if is_signal { armed.len().max(1) } else { 1 }).map(happened).collect()
    }

    fn begin(&mut self, event: usize, host: usize) {
        let visit = self.last(host).number;
        match self.net.nodes[event].kind {
            Kind::Boundary(what, keeps) => {
                if !keeps {
                    self.end_below(host, None);
                    // Who returned to the work does not get it back from here.
                    self.tokens[host].straight = Vec::new();
                    self.enter(host, event);
                } else {
                    if what == Event::Timer {
                        self.happened.insert((event, visit));
                    }
                    let group = self.tokens[host].group;
                    let new = self.token(group, Some(visit), true);
                    self.enter(new, event);
                }
            }
            Kind::Handler(what, keeps, _) => {
                if keeps && what == Event::Timer {
                    self.happened.insert((event, visit));
                }
                let group = self.group_of(host).expect("it is open");
                if !keeps {
                    self.end_below(host, Some(group));
                }
                let new = self.token(group, None, keeps);
                self.enter(new, event);
            }
            _ => unreachable!("only these are armed"),
        }
    }

    /// Somebody who decides about the flow refuses; nothing in these drawings reads that.
    pub(crate) fn refuse(&self, open: &Open, given: [bool; WAYS]) -> Vec<Self> {
        let refused = |token: usize| {
            let mut new = self.clone();
            if self.is_aside(token) {
                return new.complete_one(token, Some(given), false);
            }
            new.give(Some(given));
            new.is_ended = true;
            new.tokens.iter_mut().for_each(|token| token.at = At::Gone);
            vec![new]
        };
        self.tokens_at(open).into_iter().flat_map(refused).collect()
    }

    /// A task is returned to a node on its way. The others of the forks that it leaves end; what happens
    /// where they are kept, other tests know.
    pub(crate) fn go_back(&self, open: &Open, to: usize, straight: bool, keeps: bool) -> Vec<Self> {
        let tokens = self.tokens_at(open).into_iter();
        let back = tokens.filter_map(|token| self.clone().go_back_one(token, to, straight, keeps));
        back.flatten().collect()
    }

    fn go_back_one(
        mut self,
        returner: usize,
        to: usize,
        straight: bool,
        keeps: bool,
    ) -> Option<Vec<Self>> {
        let mut token = returner;
        // Where all others of a fork have ended, its last token may stand for the one that forked.
        let mut way = self.tokens[returner].path.clone();
        let mut is_last = true;
        let index = loop {
            let path = &self.tokens[token].path;
            // Not to itself.
            let before = path.len() - usize::from(token == returner);
            if let Some(index) = path[..before].iter().rposition(|it| it.node == to) {
                break index;
            }
            let group = &self.groups[self.tokens[token].group];
            let others = |it: &Token| it.group == self.tokens[token].group && it.at != At::Gone;
            let fork = self.opener(self.tokens[token].group).map(|node| self.net.nodes[node].kind);
            is_last &= fork == Some(Kind::Fork);
            is_last &= self.tokens.iter().filter(|it| others(it)).count() == 1;
            token = group.parent.filter(|_| !keeps && !group.is_passed)?.0;
            way.splice(0..0, self.tokens[token].path.iter().copied());
        };
        let skipped = way[index..].to_vec();
        self.cut(token, index);
        if to == 0 {
            // The initiator submits again.
            self.stand(token, to);
        } else {
            self.enter(token, to);
        }
        self.settle();
        let mut straight_back = self.clone();
        straight_back.tokens[token].straight = skipped;
        Some(match straight && is_last {
            true if token == returner => vec![straight_back],
            true => vec![self, straight_back],
            false => vec![self],
        })
    }

    /// The state before a decision, which is taken back: the work opens anew, and what events began beside
    /// it ends. What was given stays given.
    pub(crate) fn taken_back(&self, before: &Self, open: &Open) -> Vec<Self> {
        let (given, made, changes) = (self.given, self.made, self.changes);
        let back = |token: usize| {
            let mut back = Self { given, made, changes, ..before.clone() };
            // A sub-process that was over opens again, and reads again what it is given.
            for group in 0..back.groups.len() {
                let is_open = |game: &Self| game.is_busy(group);
                if is_open(before) && !is_open(self) {
                    back.groups[group].given = given[0];
                }
            }
            let straight = back.tokens[token].straight.clone();
            back.cut(token, back.tokens[token].path.len() - 1);
            back.stand(token, open.0);
            back.tokens[token].straight = straight;
            back
        };
        before.tokens_at(open).into_iter().map(back).collect()
    }

    /// Waits at a node.
    fn stand(&mut self, token: usize, node: usize) {
        self.visits += 1;
        self.tokens[token].path.push(Visit {
            number: self.visits,
            node,
            led: None,
            changes: self.changes,
        });
        self.tokens[token].at = At::Open;
    }

    /// An administrator says that the business is at a node in no fork or sub-process.
    pub(crate) fn correct(&self, to: usize) -> Vec<Self> {
        // What is said twice is true once.
        let is_there = self.tokens[0].at == At::Open && self.works() == [(to, vec![])];
        vec![if is_there { self.clone() } else { self.clone().stand_alone(to) }]
    }

    fn stand_alone(mut self, to: usize) -> Self {
        // The flow of the process, which is its first token.
        let index = self.tokens[0].path.iter().rposition(|it| it.node == to);
        let before = self.tokens[0].path.len() - usize::from(!self.has_done_the_last());
        // What was left behind is undone; what was done in a fork on the way stays.
        for other in 0..self.tokens.len() {
            let is_late = self.groups[self.tokens[other].group].is_passed;
            if is_late && self.tokens[other].at != At::Gone {
                self.end_whole(other);
            }
            self.tokens[other].at = At::Gone;
        }
        self.cut(0, index.unwrap_or(before));
        self.tokens[0].refuses = false;
        // Going straight back later restores what its return undid, and nothing that is undone by now.
        self.tokens.iter_mut().for_each(|token| token.refuses &= !token.is_undone);
        self.enter(0, to);
        self.settle();
        self
    }

    /// False if the last visit of the flow of the process does not stand once it goes on elsewhere: it is not
    /// over, or it is the end.
    fn has_done_the_last(&self) -> bool {
        let node = &self.net.nodes[self.last(0).node];
        match self.tokens[0].at {
            At::Open => false,
            At::Inside => node.kind == Kind::Fork && node.runs.is_none(),
            At::Arrived(_) => true,
            At::Gone => !matches!(node.kind, Kind::End { .. }),
        }
    }

    /// What is over runs again at a node in no fork or sub-process.
    pub(crate) fn reopen(&self, to: usize) -> Vec<Self> {
        let mut new = Self { is_ended: false, ..self.clone() };
        // How it ended before is history.
        new.tokens.iter_mut().for_each(|token| token.refuses = false);
        vec![new.stand_alone(to)]
    }

    /// Takes the visits from here on off a path, with all that hangs on them.
    fn cut(&mut self, token: usize, kept: usize) {
        let visits: Vec<Visit> = self.tokens[token].path.drain(kept..).collect();
        self.tokens[token].straight = Vec::new();
        self.undo(&visits);
    }

    /// Ends what was opened at visits, and what events began beside them.
    fn undo(&mut self, visits: &[Visit]) {
        let is_one = |number: usize| visits.iter().any(|visit| visit.number == number);
        for group in 0..self.groups.len() {
            if self.groups[group].parent.is_some_and(|(_, visit)| is_one(visit)) {
                self.end_group(group);
            }
        }
        for other in 0..self.tokens.len() {
            if self.tokens[other].beside.is_some_and(is_one) {
                self.end_whole(other);
            }
        }
    }

    /// What was opened at visits was not undone after all.
    fn hold_again(&mut self, visits: &[Visit]) {
        for token in 0..self.tokens.len() {
            let opened = self.groups[self.tokens[token].group].parent.map(|(_, visit)| visit);
            if visits.iter().any(|visit| Some(visit.number) == opened) {
                self.tokens[token].is_undone = false;
                self.hold_again(&self.tokens[token].path.clone());
            }
        }
    }

    /// Ends what a token opened at its node, or only what is in one group.
    fn end_below(&mut self, token: usize, only: Option<usize>) {
        let visit = self.last(token).number;
        for group in 0..self.groups.len() {
            let is_it = only.is_none_or(|only| only == group);
            if is_it && self.groups[group].parent == Some((token, visit)) {
                self.end_group(group);
            }
        }
    }

    fn end_group(&mut self, group: usize) {
        for token in 0..self.tokens.len() {
            if self.tokens[token].group == group {
                self.end_whole(token);
            }
        }
    }

    fn end_whole(&mut self, token: usize) {
        (self.tokens[token].at, self.tokens[token].is_undone) = (At::Gone, true);
        self.undo(&self.tokens[token].path.clone());
    }

    fn token(&mut self, group: usize, beside: Option<usize>, is_aside: bool) -> usize {
        let (path, straight) = (Vec::new(), Vec::new());
        let (at, refuses, is_undone) = (At::Inside, false, false);
        self.tokens.push(Token { group, path, at, beside, is_aside, straight, refuses, is_undone });
        self.items.push(None);
        self.tokens.len() - 1
    }

    fn last(&self, token: usize) -> Visit {
        *self.tokens[token].path.last().expect("it stands at something")
    }

    /// What a token opened at its node.
    fn group_of(&self, token: usize) -> Option<usize> {
        let here = Some((token, self.last(token).number));
        self.groups.iter().rposition(|group| group.parent == here)
    }

    /// The node at which a token opened a group.
    fn opener(&self, group: usize) -> Option<usize> {
        let (parent, visit) = self.groups[group].parent?;
        self.tokens[parent].path.iter().find(|it| it.number == visit).map(|it| it.node)
    }

    fn items_of(&self, token: usize) -> Vec<usize> {
        let parent = self.groups[self.tokens[token].group].parent;
        let mut items = parent.map(|(parent, _)| self.items_of(parent)).unwrap_or_default();
        items.extend(self.items[token]);
        items
    }

    fn is_aside(&self, token: usize) -> bool {
        let parent = self.groups[self.tokens[token].group].parent;
        self.tokens[token].is_aside || parent.is_some_and(|(parent, _)| self.is_aside(parent))
    }
}
