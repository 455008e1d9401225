//! The active path as the requirements tell it, in as few words as possible and with nothing of the
//! engine: tokens, each with the stack of nodes it came by.

use std::collections::{BTreeMap, BTreeSet};

use super::net::{Kind, Net, WAYS};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum At {
    /// At the task on top of its stack.
    Task,
    /// In the tokens that hang below it.
    Inside,
    /// At the join of its fork.
    Arrived,
    /// Back before its fork, whose other tokens are kept.
    Away,
    Gone,
}

#[derive(Debug)]
struct Token {
    /// The token that forked, or that entered the sub-process.
    parent: Option<usize>,
    /// The passing of a fork that it belongs to; none for the first token of a sub-process.
    fork: Option<usize>,
    /// Nodes it came by, the newest last.
    path: Vec<usize>,
    /// What the sub-processes on its path came by that have ended, by their places there.
    ended: BTreeMap<usize, Ended>,
    at: At,
}

/// The stack of the first token of a sub-process that has ended.
#[derive(Debug, Clone)]
struct Ended {
    path: Vec<usize>,
    ended: BTreeMap<usize, Ended>,
}

/// A node to return to, the token that came by it, and its place on the stack of that. Further places
/// lead through sub-processes that have ended.
type Target = (usize, usize, Vec<usize>);

/// One passing of a fork.
#[derive(Debug)]
struct Fork {
    node: usize,
    parent: usize,
    /// One for each way.
    tokens: Vec<usize>,
    /// While a token of it is back before it: so many nodes on the path of the parent stand before
    /// what is walked again.
    aside: Option<usize>,
}

/// A running process.
#[derive(Debug)]
pub(crate) struct Reference<'n> {
    net: &'n Net,
    tokens: Vec<Token>,
    forks: Vec<Fork>,
    ways: [bool; WAYS],
    again: bool,
    /// Joins that fired.
    pub(crate) joins: usize,
}

impl<'n> Reference<'n> {
    pub(crate) fn start(net: &'n Net, ways: [bool; WAYS]) -> Self {
        let (tokens, forks) = (Vec::new(), Vec::new());
        let mut new = Self { net, tokens, forks, ways, again: false, joins: 0 };
        let root = new.open(None, None);
        new.enter(root, 0);
        new
    }

    /// Tasks that are open.
    pub(crate) fn tasks(&self) -> BTreeSet<usize> {
        let open = self.tokens.iter().filter(|token| token.at == At::Task);
        open.map(|token| *token.path.last().expect("it stands at a task")).collect()
    }

    pub(crate) fn is_over(&self) -> bool {
        self.tokens.iter().all(|token| token.at == At::Gone)
    }

    /// A person completes a task.
    pub(crate) fn complete(&mut self, task: usize, again: bool, ways: [bool; WAYS]) {
        (self.again, self.ways) = (again, ways);
        let token = self.token_at(task);
        self.go(token, self.net.nodes[task].next[0]);
        self.give_up();
    }

    /// Where a task may return to, nearest first.
    pub(crate) fn returnable(&self, task: usize) -> Vec<usize> {
        self.targets(task).into_iter().map(|(node, _, _)| node).collect()
    }

    /// A person returns a task. The other tokens of the forks that it leaves end, or are kept until
    /// the fork is passed again.
    pub(crate) fn go_back(&mut self, task: usize, to: usize, keeps: bool) {
        let target = self.targets(task).into_iter().find(|(node, _, _)| *node == to);
        let (_, mut token, places) = target.expect("the caller has asked");
        let mut index = places[0];
        let mut way: Vec<usize> = Vec::new();
        let mut left = self.token_at(task);
        while left != token {
            way.push(left);
            left = self.tokens[left].parent.expect("the target is further out");
        }
        let leaves = self.leaves(&way, keeps);
        for ended in way.iter().filter(|token| !leaves.contains(token)) {
            if let Some(fork) = self.tokens[*ended].fork {
                self.end_fork(fork);
            }
        }
        for left in &leaves {
            self.end_below(*left);
            self.cut(*left, 0);
            self.tokens[*left].at = At::Away;
            let fork = self.tokens[*left].fork.expect("it is in a fork");
            self.forks[fork].aside.get_or_insert(usize::MAX);
        }
        let stands_there = self.tokens[token].path.len() == index + 1;
        if stands_there && self.tokens[token].at == At::Task && !way.is_empty() {
            return;
        }
        self.end_below(token);
        for place in &places[1..] {
            let Ended { path, ended } = self.tokens[token].ended[&index].clone();
            self.cut(token, index + 1);
            self.tokens[token].ended.remove(&index);
            self.tokens[token].at = At::Inside;
            (token, index) = (self.open(Some(token), None), *place);
            (self.tokens[token].path, self.tokens[token].ended) = (path, ended);
        }
        self.cut(token, index);
        if to == 0 {
            // The initiator submits again.
            self.tokens[token].path.push(to);
            self.tokens[token].at = At::Task;
        } else {
            self.enter(token, to);
        }
        self.give_up();
    }

    /// Tokens on a way out that leave others in their forks, innermost first. A sub-process on the
    /// way ends with all that is in it.
    fn leaves(&self, way: &[usize], keeps: bool) -> Vec<usize> {
        let inner = way.iter().rposition(|token| self.tokens[*token].fork.is_none());
        let forked = way[inner.map_or(0, |inner| inner + 1)..].iter().copied();
        let has_others = |token: &usize| {
            let fork = &self.forks[self.tokens[*token].fork.expect("it is in a fork")];
            fork.tokens.iter().any(|it| it != token && self.tokens[*it].at != At::Away)
        };
        forked.skip_while(|token| !keeps || !has_others(token)).collect()
    }

    /// Nodes a task may return to.
    fn targets(&self, task: usize) -> Vec<Target> {
        let leaves_forks = matches!(self.net.nodes[task].kind, Kind::Task { leaves_forks: true });
        let (mut seen, mut found) = (BTreeSet::from([task]), Vec::new());
        let mut token = self.token_at(task);
        let mut is_inner = false;
        loop {
            let Token { path, ended, .. } = &self.tokens[token];
            let own = self.on_stack((path, ended), is_inner, &mut seen).into_iter();
            found.extend(own.map(|(node, places)| (node, token, places)));
            let Some(parent) = self.tokens[token].parent else { return found };
            if self.tokens[token].fork.is_some() && !leaves_forks {
                return found;
            }
            (token, is_inner) = (parent, true);
        }
    }

    /// Those on one stack, nearest first. If the task is inside its last node, that `holds` it.
    fn on_stack(
        &self,
        (path, ended): (&[usize], &BTreeMap<usize, Ended>),
        holds: bool,
        seen: &mut BTreeSet<usize>,
    ) -> Vec<(usize, Vec<usize>)> {
        let mut found = Vec::new();
        for (index, node) in path.iter().enumerate().rev() {
            let may = match self.net.nodes[*node].kind {
                Kind::Task { .. } => true,
                Kind::Sub(_) => !holds || index + 1 < path.len(),
                Kind::Start => *node == 0,
                _ => false,
            };
            if seen.insert(*node) && may {
                if let Some(it) = ended.get(&index) {
                    let inner = self.on_stack((&it.path, &it.ended), false, seen).into_iter();
                    found
                        .extend(inner.map(|(node, places)| (node, [vec![index], places].concat())));
                }
                found.push((*node, vec![index]));
            }
        }
        found
    }

    fn token_at(&self, task: usize) -> usize {
        let is_there = |token: &Token| token.at == At::Task && token.path.last() == Some(&task);
        self.tokens.iter().position(is_there).expect("the task is open")
    }

    fn hangs_below(&self, token: usize, above: usize) -> bool {
        token == above || self.tokens[token].parent.is_some_and(|it| self.hangs_below(it, above))
    }

    fn open(&mut self, parent: Option<usize>, fork: Option<usize>) -> usize {
        self.tokens.push(Token {
            parent,
            fork,
            path: Vec::new(),
            ended: BTreeMap::new(),
            at: At::Inside,
        });
        self.tokens.len() - 1
    }

    fn cut(&mut self, token: usize, kept: usize) {
        self.tokens[token].path.truncate(kept);
        self.tokens[token].ended.retain(|index, _| *index < kept);
        for fork in self.forks.iter_mut().filter(|fork| fork.parent == token) {
            fork.aside = fork.aside.map(|aside| aside.min(kept));
        }
    }

    /// Ends what a token is inside of; not the forks that are kept for it.
    fn end_below(&mut self, token: usize) {
        for below in 0..self.tokens.len() {
            if self.tokens[below].parent == Some(token) {
                match self.tokens[below].fork {
                    Some(fork) if self.forks[fork].aside.is_some() => {}
                    _ => self.end_whole(below),
                }
            }
        }
    }

    fn end_fork(&mut self, fork: usize) {
        self.forks[fork].aside = None;
        for token in self.forks[fork].tokens.clone() {
            self.end_whole(token);
        }
    }

    fn end_whole(&mut self, token: usize) {
        for below in 0..self.tokens.len() {
            if self.hangs_below(below, token) {
                self.tokens[below].at = At::Gone;
                self.tokens[below].path.clear();
            }
        }
        let tokens = &self.tokens;
        for fork in self.forks.iter_mut().filter(|fork| tokens[fork.parent].at == At::Gone) {
            fork.aside = None;
        }
    }

    /// A token comes to a node.
    fn go(&mut self, token: usize, node: usize) {
        match self.net.nodes[node].kind {
            Kind::Join => self.wait(token, node),
            Kind::First if self.is_passed(token, node) => self.end(token),
            _ => self.enter(token, node),
        }
    }

    /// What is kept for a fork that no token can come to as before ends.
    fn give_up(&mut self) {
        for fork in 0..self.forks.len() {
            let it = &self.forks[fork];
            let Some(since) = it.aside else { continue };
            let path = &self.tokens[it.parent].path;
            let last = path.last().copied().unwrap_or_else(|| self.way_in(it.parent));
            let from = [path.first(), path.get(since)].map(|from| from.copied().unwrap_or(last));
            let is_closed = |node: usize| {
                self.net.nodes[node].kind == Kind::First && self.is_passed(it.parent, node)
            };
            let comes = |token: usize| {
                let is_away = token == it.parent && self.tokens[token].at == At::Away;
                let at = self.tokens[token].path.last().copied();
                (is_away || self.stands_below(token, it.parent))
                    && self.net.is_before(it.node, at.unwrap_or(last), from, is_closed)
            };
            if !(0..self.tokens.len()).any(comes) {
                self.end_fork(fork);
            }
        }
    }

    /// Where a token of a fork begins.
    fn way_in(&self, token: usize) -> usize {
        let fork = &self.forks[self.tokens[token].fork.expect("it is in a fork")];
        let way = fork.tokens.iter().position(|it| *it == token).expect("it is one of its tokens");
        self.net.nodes[fork.node].next[way]
    }

    /// True for a token that has not forked, in the same process or sub-process as the one that it
    /// hangs below, and not in a fork that is kept.
    fn stands_below(&self, mut token: usize, above: usize) -> bool {
        let it = &self.tokens[token];
        let has_forked =
            || it.path.last().is_some_and(|node| self.net.nodes[*node].kind == Kind::Fork);
        if matches!(it.at, At::Gone | At::Away) || (it.at == At::Inside && has_forked()) {
            return false;
        }
        while token != above {
            match (self.tokens[token].fork, self.tokens[token].parent) {
                (Some(fork), Some(parent)) if self.forks[fork].aside.is_none() => token = parent,
                _ => return false,
            }
        }
        true
    }

    /// True if a token beside this one has come by the node.
    fn is_passed(&self, token: usize, node: usize) -> bool {
        let around = |it: usize| self.hangs_below(token, it);
        let beside = |it: usize| !around(it) && self.tokens[it].path.contains(&node);
        (0..self.tokens.len()).any(beside)
    }

    /// A token ends, and what it hangs below once all of that has ended.
    fn end(&mut self, token: usize) {
        self.tokens[token].at = At::Gone;
        let Some(parent) = self.tokens[token].parent else { return };
        let fork = self.tokens[token].fork;
        let lives = |it: &Token| it.parent == Some(parent) && it.fork == fork && it.at != At::Gone;
        if self.tokens.iter().any(lives) {
            return;
        }
        let around = *self.tokens[parent].path.last().expect("it came to something");
        match self.net.nodes[around].kind {
            Kind::Sub(_) => {
                let Token { path, ended, .. } = &self.tokens[token];
                let ended = Ended { path: path.clone(), ended: ended.clone() };
                let index = self.tokens[parent].path.len() - 1;
                self.tokens[parent].ended.insert(index, ended);
                // Entered again, it begins anew: nobody has passed anything in there.
                self.end_below(parent);
                self.go(parent, self.net.nodes[around].next[0]);
            }
            _ => self.end(parent),
        }
    }

    fn wait(&mut self, token: usize, node: usize) {
        self.tokens[token].at = At::Arrived;
        let fork = self.tokens[token].fork.expect("a join closes a fork");
        let tokens = self.forks[fork].tokens.clone();
        let mut living = tokens.iter().filter(|it| self.tokens[**it].at != At::Gone);
        if living.all(|it| self.tokens[*it].at == At::Arrived) {
            for it in tokens {
                self.tokens[it].at = At::Gone;
            }
            self.joins += 1;
            self.enter(self.forks[fork].parent, node);
        }
    }

    fn enter(&mut self, token: usize, node: usize) {
        self.tokens[token].path.push(node);
        let next = &self.net.nodes[node].next;
        match self.net.nodes[node].kind {
            Kind::Task { .. } => self.tokens[token].at = At::Task,
            Kind::Start | Kind::Merge | Kind::First | Kind::Join => self.go(token, next[0]),
            Kind::Split(way) => self.go(token, next[usize::from(!self.ways[way])]),
            // The line out stands behind the line back.
            Kind::Again => self.go(token, next[usize::from(!self.again)]),
            Kind::Fork => self.fork(token, node),
            Kind::Sub(start) => {
                self.tokens[token].at = At::Inside;
                let inner = self.open(Some(token), None);
                self.go(inner, start);
            }
            Kind::End => self.end(token),
        }
    }

    /// Passes a fork: anew, or with those that were kept, where only who went back goes on.
    fn fork(&mut self, token: usize, node: usize) {
        self.tokens[token].at = At::Inside;
        for fork in 0..self.forks.len() {
            let Fork { node: of, parent, aside, .. } = self.forks[fork];
            // Who went back has forked on the way here: only one of these could be the one that comes.
            if of == node && aside.is_some() && parent != token && self.hangs_below(token, parent) {
                self.end_fork(fork);
            }
        }
        let is_kept = |it: &Fork| it.parent == token && it.node == node && it.aside.is_some();
        let fork = self.forks.iter().position(is_kept).unwrap_or_else(|| {
            let fork = self.forks.len();
            let ways = self.net.nodes[node].next.len();
            let tokens: Vec<usize> =
                (0..ways).map(|_| self.open(Some(token), Some(fork))).collect();
            tokens.iter().for_each(|inner| self.tokens[*inner].at = At::Away);
            self.forks.push(Fork { node, parent: token, tokens, aside: None });
            fork
        });
        self.forks[fork].aside = None;
        let ways = self.forks[fork].tokens.clone().into_iter().zip(&self.net.nodes[node].next);
        let gone: Vec<(usize, &usize)> =
            ways.filter(|(inner, _)| self.tokens[*inner].at == At::Away).collect();
        for (inner, _) in &gone {
            self.tokens[*inner].at = At::Inside;
        }
        for (inner, next) in gone {
            self.go(inner, *next);
        }
    }
}
