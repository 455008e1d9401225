//! How the tokens of the game move along the lines, until all wait.

use super::{At, Game, Group, Token, Visit};
use crate::what_is_drawn::drawing::{Kind, Maker, Reads};

impl Game<'_> {
    pub(super) fn open(&mut self, token: usize) -> usize {
        let parent = Some((token, self.last(token).number));
        let given = self.given[0];
        self.groups.push(Group { parent, is_passed: false, begun: 0, given });
        self.tokens[token].at = At::Inside;
        self.groups.len() - 1
    }

    pub(super) fn enter(&mut self, token: usize, node: usize) {
        self.visits += 1;
        self.tokens[token].path.push(Visit {
            number: self.visits,
            node,
            led: None,
            changes: self.changes,
        });
        if let Some(runs) = self.net.nodes[node].runs {
            let group = self.open(token);
            let at_once = if runs.one_by_one { 1 } else { runs.count };
            if runs.count == 0 {
                return self.leave(token);
            }
            let begun: Vec<usize> = (0..at_once).map(|_| self.begin_run(group, node)).collect();
            begun.into_iter().for_each(|run| self.work(run, node));
            return;
        }
        self.work(token, node);
    }

    /// Begins the next run of an activity.
    fn begin_run(&mut self, group: usize, node: usize) -> usize {
        self.groups[group].begun += 1;
        let run = self.token(group, None, false);
        self.items[run] = Some(self.groups[group].begun);
        self.visits += 1;
        self.tokens[run].path.push(Visit {
            number: self.visits,
            node,
            led: None,
            changes: self.changes,
        });
        run
    }

    fn work(&mut self, token: usize, node: usize) {
        let net = self.net;
        let next = &net.nodes[node].next;
        match net.nodes[node].kind {
            Kind::Work(_) | Kind::Make(Maker::Job, _) => self.tokens[token].at = At::Open,
            Kind::Make(Maker::Script | Maker::Decision, way) => {
                self.made[way] = !self.given[way];
                self.leave(token);
            }
            Kind::Start | Kind::Merge | Kind::Join | Kind::JoinOfSome | Kind::First => {
                self.leave(token);
            }
            Kind::Boundary(..) => self.leave(token),
            Kind::Split(reads) => {
                let led = next[usize::from(!self.is_true(token, reads))];
                self.tokens[token].path.last_mut().expect("it stands there").led = Some(led);
                self.go(token, led);
            }
            Kind::Fork => {
                let reads = &net.nodes[node].reads;
                let is_taken =
                    |at: usize| at == 0 || reads.is_empty() || self.is_true(token, reads[at - 1]);
                let ways: Vec<usize> = (0..next.len()).filter(|at| is_taken(*at)).collect();
                if let [only] = ways[..] {
                    return self.go(token, next[only]);
                }
                let group = self.open(token);
                let tokens: Vec<usize> =
                    ways.iter().map(|_| self.token(group, None, false)).collect();
                for (token, way) in tokens.into_iter().zip(ways) {
                    self.go(token, next[way]);
                }
            }
            Kind::Sub(start) | Kind::Handler(_, _, start) => {
                let group = self.open(token);
                let first = self.token(group, None, false);
                self.enter(first, start);
            }
            Kind::End { refuses } => {
                self.tokens[token].refuses = refuses && !self.is_aside(token);
                self.end(token);
            }
        }
    }

    pub(super) fn is_true(&self, token: usize, reads: Reads) -> bool {
        match reads {
            Reads::Given(way) => self.given[way],
            Reads::Made(way) => self.made[way],
            Reads::Mapped(sub) => {
                let mut group = self.tokens[token].group;
                while self.opener(group) != Some(sub) || self.is_of_runs(group) {
                    let parent = self.groups[group].parent.expect("it is in the sub-process").0;
                    group = self.tokens[parent].group;
                }
                self.groups[group].given
            }
        }
    }

    /// True for the runs of an activity, rather than what one of them opened.
    fn is_of_runs(&self, group: usize) -> bool {
        let runs = self.opener(group).and_then(|node| self.net.nodes[node].runs);
        let parent = self.groups[group].parent;
        runs.is_some() && parent.is_some_and(|(parent, _)| self.items[parent].is_none())
    }

    /// A token has done what there was to do at its node.
    pub(super) fn leave(&mut self, token: usize) {
        self.tokens[token].at = At::Inside;
        let node = self.last(token).node;
        if self.items[token].is_some() || matches!(self.net.nodes[node].kind, Kind::Handler(..)) {
            return self.end(token);
        }
        self.go(token, self.net.nodes[node].next[0]);
    }

    fn go(&mut self, token: usize, node: usize) {
        match self.net.nodes[node].kind {
            Kind::Join | Kind::JoinOfSome | Kind::First if self.is_late(token, node) => {
                self.end(token);
            }
            Kind::Join | Kind::JoinOfSome | Kind::First => {
                self.tokens[token].at = At::Arrived(node);
                // The others are looked at once nothing moves.
                if self.net.nodes[node].kind == Kind::Join && self.is_ready(token, node) {
                    self.fire(token, node);
                }
            }
            _ => self.enter(token, node),
        }
    }

    /// True if a join has gone on without a token of its fork, which came back to before it.
    fn is_late(&self, token: usize, join: usize) -> bool {
        let group = self.tokens[token].group;
        self.groups[group].is_passed && self.opener(group) == self.net.nodes[join].fork
    }

    fn end(&mut self, token: usize) {
        self.tokens[token].at = At::Gone;
        let group = self.tokens[token].group;
        let Some((parent, _)) = self.groups[group].parent else { return };
        let Some(node) = self.opener(group) else { return };
        if let Some(runs) = self.net.nodes[node].runs.filter(|_| self.is_of_runs(group))
            && runs.one_by_one
            && self.groups[group].begun < runs.count
        {
            let run = self.begin_run(group, node);
            return self.work(run, node);
        }
        if self.is_busy(group) {
            return;
        }
        if self.groups[group].is_passed {
            // The flow is elsewhere; a scope may have waited for these only.
            return self.end_around(parent);
        }
        match self.net.nodes[node].kind {
            Kind::Fork => self.end(parent),
            _ => self.leave(parent),
        }
    }

    /// What is around a token ends if that waited for nothing else.
    fn end_around(&mut self, token: usize) {
        if self.tokens[token].at == At::Gone {
            self.end(token);
        }
    }

    /// True if something lives in a group, or in what its tokens left behind.
    pub(super) fn is_busy(&self, group: usize) -> bool {
        let is_in = |token: usize| {
            let mut around = self.tokens[token].group;
            loop {
                if around == group {
                    return true;
                }
                let Some((parent, _)) = self.groups[around].parent else { return false };
                around = self.tokens[parent].group;
            }
        };
        (0..self.tokens.len()).any(|token| self.tokens[token].at != At::Gone && is_in(token))
    }

    /// Lets each join go on that has waited for all that can come to it.
    pub(super) fn settle(&mut self) {
        loop {
            let arrived = self.tokens.iter().enumerate().filter_map(|(token, it)| match it.at {
                At::Arrived(join) => Some((join, token)),
                _ => None,
            });
            let ready = arrived.filter(|(join, token)| self.is_ready(*token, *join));
            // Inclusive ones come last: anything else may still lead to them.
            let next = ready.min_by_key(|it| (self.net.nodes[it.0].kind == Kind::JoinOfSome, *it));
            let Some((join, token)) = next else { return };
            self.fire(token, join);
        }
    }

    /// All that came to a join with a token become one with it.
    fn fire(&mut self, first: usize, join: usize) {
        let group = self.tokens[first].group;
        let all = (0..self.tokens.len()).filter(|it| self.tokens[*it].at == At::Arrived(join));
        let came: Vec<usize> = all.filter(|it| self.belong(*it, first, join)).collect();
        for token in &came {
            self.tokens[*token].at = At::Gone;
        }
        let parent = self.groups[group].parent.map(|(parent, _)| parent);
        match parent.filter(|it| self.net.nodes[join].fork == Some(self.last(*it).node)) {
            Some(parent) => {
                self.groups[group].is_passed = true;
                self.enter(parent, join);
            }
            None => {
                let flow = came.iter().find(|it| !self.tokens[**it].is_aside);
                self.enter(*flow.unwrap_or(&came[0]), join);
            }
        }
    }

    /// True for tokens of one passing of a join's fork: others do not wait for each other.
    fn belong(&self, token: usize, other: usize, join: usize) -> bool {
        let passing = |token: usize| self.passing(token, self.net.nodes[join].fork);
        self.tokens[token].group == self.tokens[other].group && passing(token) == passing(other)
    }

    /// The visit of a fork that was passed by one line only, which opens no group.
    fn passing(&self, token: usize, fork: Option<usize>) -> Option<usize> {
        let it = &self.tokens[token];
        let newest = |path: &[Visit]| {
            path.iter().rev().find(|visit| Some(visit.node) == fork).map(|visit| visit.number)
        };
        newest(&it.path).or_else(|| {
            let mut hosts = self.tokens.iter().enumerate().filter_map(|(host, of)| {
                let at = of.path.iter().position(|visit| Some(visit.number) == it.beside)?;
                Some((host, at))
            });
            let (host, at) = hosts.next()?;
            newest(&self.tokens[host].path[..at]).or_else(|| self.passing(host, fork))
        })
    }

    fn is_ready(&self, first: usize, join: usize) -> bool {
        let comes = |token: &Token| match token.at {
            At::Gone => false,
            At::Arrived(at) => at != join && self.net.leads(at, join),
            At::Open | At::Inside => {
                let at = token.path.last().map(|visit| visit.node);
                // One that has not set out yet may come by any way.
                at.is_none_or(|at| self.net.leads(at, join))
            }
        };
        self.net.nodes[join].kind == Kind::First
            || !self.tokens.iter().enumerate().any(|(token, it)| {
                it.group == self.tokens[first].group && comes(it) && self.belong(token, first, join)
            })
    }
}
