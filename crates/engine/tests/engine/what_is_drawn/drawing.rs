//! Random drawings: blocks that are entered at one node and left at one, as a net and as text for the
//! engine. Events may lead out of a block into the join around it.

mod text;

use std::collections::BTreeSet;

use proptest::prelude::*;

/// Variables that people set, and as many that are made of them.
pub(crate) const WAYS: usize = 2;

/// What waits until something outside of the instance happens.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Work {
    /// A task of a person.
    Task,
    Job,
    Call,
    Event(Event),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Event {
    Message,
    Signal,
    /// Happens once.
    Timer,
}

/// Who makes a value of what people gave.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Maker {
    Script,
    Decision,
    /// A worker, by an output mapping.
    Job,
}

/// What a gateway reads.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reads {
    Given(usize),
    Made(usize),
    /// What the sub-process around it was given as it began; its node, once it is drawn.
    Mapped(usize),
}

/// Where the branch of a boundary event leads.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Leads {
    ToAnEnd,
    /// Into the inclusive or complex join around it.
    ToTheJoin,
    /// To what follows its host.
    Behind,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Runs {
    pub(crate) count: usize,
    pub(crate) one_by_one: bool,
}

/// What an event watches.
#[derive(Debug, Clone)]
pub(crate) enum Host {
    Work(Work),
    Sub(Vec<Block>),
}

#[derive(Debug, Clone)]
pub(crate) enum Block {
    Work(Work),
    Make(Maker, usize),
    /// The first way if what it reads is true.
    Choice(Reads, Vec<Block>, Vec<Block>),
    /// Refuses the whole if what it reads is true.
    Refusal(Reads),
    All(Vec<Vec<Block>>),
    /// The first way always, each other one if what it reads is true.
    Some(Vec<(Reads, Vec<Block>)>),
    /// All ways beside each other; the first one goes on.
    First(Vec<Vec<Block>>),
    Sub(Vec<Block>),
    /// A sub-process with an event inside it.
    Handled(Vec<Block>, Event, Keeps, Vec<Block>),
    Watched(Host, Event, Keeps, Vec<Block>, Leads),
    Each(Host, Runs),
}

/// True if an event lets go on what it watches.
type Keeps = bool;

fn events() -> impl Strategy<Value = Event> {
    prop_oneof![Just(Event::Message), Just(Event::Signal), Just(Event::Timer)]
}

fn reads() -> impl Strategy<Value = Reads> {
    prop_oneof![
        2 => (0..WAYS).prop_map(Reads::Given),
        2 => (0..WAYS).prop_map(Reads::Made),
        1 => Just(Reads::Mapped(0)),
    ]
}

fn works() -> impl Strategy<Value = Work> {
    prop_oneof![
        6 => Just(Work::Task),
        1 => Just(Work::Job),
        1 => Just(Work::Call),
        1 => events().prop_map(Work::Event),
    ]
}

fn hosts(row: impl Strategy<Value = Vec<Block>>) -> impl Strategy<Value = Host> {
    let work = works().prop_map(|work| match work {
        Work::Event(_) => Host::Work(Work::Task),
        work => Host::Work(work),
    });
    prop_oneof![2 => work, 1 => row.prop_map(Host::Sub)]
}

/// Blocks one behind the other.
pub(crate) fn blocks() -> impl Strategy<Value = Vec<Block>> {
    let makers = prop_oneof![Just(Maker::Script), Just(Maker::Decision), Just(Maker::Job)];
    let leaf = prop_oneof![
        6 => works().prop_map(Block::Work),
        2 => (makers, 0..WAYS).prop_map(|(maker, way)| Block::Make(maker, way)),
        1 => reads().prop_map(Block::Refusal),
    ];
    let nested = leaf.clone().prop_recursive(4, 24, 4, |inner| {
        let row = prop::collection::vec(inner, 1..3);
        let ways = prop::collection::vec(row.clone(), 2..4);
        let leads =
            prop_oneof![1 => Just(Leads::ToAnEnd), 3 => Just(Leads::ToTheJoin), 1 => Just(Leads::Behind)];
        let runs = (0..4usize, any::<bool>())
            .prop_map(|(count, one_by_one)| Runs { count, one_by_one });
        prop_oneof![
            2 => (reads(), row.clone(), row.clone())
                .prop_map(|(reads, one, other)| Block::Choice(reads, one, other)),
            2 => ways.clone().prop_map(Block::All),
            4 => prop::collection::vec((reads(), row.clone()), 2..4).prop_map(Block::Some),
            1 => ways.prop_map(Block::First),
            1 => row.clone().prop_map(Block::Sub),
            1 => (row.clone(), events(), any::<bool>(), row.clone())
                .prop_map(|(body, event, keeps, then)| Block::Handled(body, event, keeps, then)),
            4 => (hosts(row.clone()), events(), any::<bool>(), row.clone(), leads).prop_map(
                |(host, event, keeps, then, leads)| Block::Watched(host, event, keeps, then, leads)
            ),
            2 => (hosts(row), runs).prop_map(|(host, runs)| Block::Each(host, runs)),
        ]
    });
    prop::collection::vec(prop_oneof![1 => leaf, 3 => nested], 1..4)
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    Start,
    End {
        refuses: bool,
    },
    Work(Work),
    Make(Maker, usize),
    Split(Reads),
    Merge,
    /// Opens a way for each of its lines that is to be taken.
    Fork,
    /// Waits for all that can come.
    Join,
    /// An inclusive one.
    JoinOfSome,
    /// Lets the first one pass, and ends the others.
    First,
    /// A sub-process, with its start.
    Sub(usize),
    /// An event of a sub-process, with the start of what it does.
    Handler(Event, Keeps, usize),
    Boundary(Event, Keeps),
}

#[derive(Debug, Clone)]
pub(crate) struct Node {
    pub(crate) kind: Kind,
    pub(crate) next: Vec<usize>,
    /// Of an inclusive fork: what the lines behind the first one read.
    pub(crate) reads: Vec<Reads>,
    /// The sub-process it stands in.
    pub(crate) parent: Option<usize>,
    /// The boundary event that watches it.
    pub(crate) event: Option<usize>,
    /// Of a join: its fork.
    pub(crate) fork: Option<usize>,
    pub(crate) runs: Option<Runs>,
    /// In no fork, no sub-process and no branch of an event.
    pub(crate) is_main: bool,
    /// An event that goes on beside the flow leads here, maybe several times.
    pub(crate) is_beside: bool,
}

/// Where a block stands.
#[derive(Debug, Clone, Copy)]
struct Inside {
    parent: Option<usize>,
    /// The nearest join that does not need each of its lines.
    join: Option<usize>,
    /// A token may end here.
    may_end: bool,
    /// In no sub-process, and no branch of an event beside the flow.
    is_outermost: bool,
    /// In no fork either.
    is_main: bool,
}

/// A process. The first node is its start.
#[derive(Debug, Clone, Default)]
pub(crate) struct Net {
    pub(crate) nodes: Vec<Node>,
}

impl Net {
    pub(crate) fn of(blocks: &[Block]) -> Self {
        let mut net = Self::default();
        let start = net.add(Kind::Start, None);
        let inside =
            Inside { parent: None, join: None, may_end: true, is_outermost: true, is_main: true };
        let last = net.row(blocks, start, inside);
        net.behind(last, Kind::End { refuses: false }, None);
        net
    }

    /// Id of a node.
    pub(crate) fn id(&self, node: usize) -> String {
        let letter = match self.nodes[node].kind {
            Kind::Start => "s",
            Kind::End { .. } => "e",
            Kind::Work(Work::Task) => "t",
            Kind::Work(Work::Job) | Kind::Make(..) => "k",
            Kind::Work(Work::Call) => "c",
            Kind::Work(Work::Event(_)) => "w",
            Kind::Split(_) => "x",
            Kind::Merge => "m",
            Kind::Fork => "a",
            Kind::Join | Kind::JoinOfSome | Kind::First => "j",
            Kind::Sub(_) => "p",
            Kind::Handler(..) => "h",
            Kind::Boundary(..) => "b",
        };
        format!("{letter}{node}")
    }

    fn add(&mut self, kind: Kind, parent: Option<usize>) -> usize {
        let (next, reads) = (Vec::new(), Vec::new());
        self.nodes.push(Node {
            kind,
            next,
            reads,
            parent,
            event: None,
            fork: None,
            runs: None,
            is_main: false,
            is_beside: false,
        });
        self.nodes.len() - 1
    }

    /// Adds blocks behind a node; gives the last node.
    fn row(&mut self, blocks: &[Block], before: usize, inside: Inside) -> usize {
        blocks.iter().fold(before, |before, block| self.block(block, before, inside))
    }

    fn behind(&mut self, before: usize, kind: Kind, parent: Option<usize>) -> usize {
        let node = self.add(kind, parent);
        self.nodes[before].next.push(node);
        node
    }

    fn block(&mut self, block: &Block, before: usize, inside: Inside) -> usize {
        let parent = inside.parent;
        match block {
            Block::Work(work) => {
                let node = self.behind(before, Kind::Work(*work), parent);
                self.nodes[node].is_main = inside.is_main;
                node
            }
            Block::Make(maker, way) => self.behind(before, Kind::Make(*maker, *way), parent),
            Block::Choice(reads, one, other) => {
                let split = self.behind(before, Kind::Split(self.drawn(*reads, parent)), parent);
                let merge = self.add(Kind::Merge, parent);
                for way in [one, other] {
                    let last = self.row(way, split, inside);
                    self.nodes[last].next.push(merge);
                }
                merge
            }
            Block::Refusal(reads) if inside.may_end && inside.is_outermost => {
                let split = self.behind(before, Kind::Split(self.drawn(*reads, parent)), parent);
                self.behind(split, Kind::End { refuses: true }, parent);
                self.behind(split, Kind::Merge, parent)
            }
            Block::Refusal(_) => self.behind(before, Kind::Work(Work::Task), parent),
            Block::All(ways) => {
                let alone = Inside { join: None, may_end: false, ..inside };
                self.fork(ways.iter(), Kind::Join, before, alone)
            }
            Block::Some(ways) => {
                let fork = self.nodes.len();
                let join =
                    self.fork(ways.iter().map(|way| &way.1), Kind::JoinOfSome, before, inside);
                let others = ways[1..].iter().map(|way| self.drawn(way.0, parent));
                self.nodes[fork].reads = others.collect();
                join
            }
            Block::First(ways) => self.fork(ways.iter(), Kind::First, before, inside),
            Block::Sub(body) => self.sub(body, before, parent, None),
            Block::Handled(body, event, keeps, then) => {
                self.sub(body, before, parent, Some((*event, *keeps, then)))
            }
            Block::Watched(host, event, keeps, then, leads) => {
                let host = self.host(host, before, parent);
                self.watch(host, (*event, *keeps), then, *leads, inside)
            }
            Block::Each(host, runs) => {
                let host = self.host(host, before, parent);
                self.nodes[host].runs = Some(*runs);
                host
            }
        }
    }

    /// What a gateway reads where it stands.
    fn drawn(&self, reads: Reads, parent: Option<usize>) -> Reads {
        let around = |node: &usize| self.nodes[*node].parent;
        let is_sub = |node: &usize| matches!(self.nodes[*node].kind, Kind::Sub(_));
        match (reads, std::iter::successors(parent, around).find(is_sub)) {
            (Reads::Mapped(_), Some(sub)) => Reads::Mapped(sub),
            (Reads::Mapped(_), None) => Reads::Given(0),
            _ => reads,
        }
    }

    fn fork<'b>(
        &mut self,
        ways: impl Iterator<Item = &'b Vec<Block>>,
        end: Kind,
        before: usize,
        inside: Inside,
    ) -> usize {
        let fork = self.behind(before, Kind::Fork, inside.parent);
        let end = self.add(end, inside.parent);
        self.nodes[end].fork = Some(fork);
        let join = (self.nodes[end].kind != Kind::Join).then_some(end);
        for way in ways {
            let last = self.row(way, fork, Inside { join, is_main: false, ..inside });
            self.nodes[last].next.push(end);
        }
        end
    }

    fn host(&mut self, host: &Host, before: usize, parent: Option<usize>) -> usize {
        match host {
            Host::Work(work) => self.behind(before, Kind::Work(*work), parent),
            Host::Sub(body) => self.sub(body, before, parent, None),
        }
    }

    fn sub(
        &mut self,
        body: &[Block],
        before: usize,
        parent: Option<usize>,
        handler: Option<(Event, Keeps, &Vec<Block>)>,
    ) -> usize {
        let sub = self.behind(before, Kind::Sub(0), parent);
        let start = self.scope(body, sub);
        self.nodes[sub].kind = Kind::Sub(start);
        if let Some((event, keeps, then)) = handler {
            let handler = self.add(Kind::Handler(event, keeps, 0), Some(sub));
            let start = self.scope(then, handler);
            self.nodes[handler].kind = Kind::Handler(event, keeps, start);
            self.nodes[handler..].iter_mut().for_each(|node| node.is_beside |= keeps);
        }
        sub
    }

    /// What stands in a sub-process; gives its start.
    fn scope(&mut self, body: &[Block], sub: usize) -> usize {
        let start = self.add(Kind::Start, Some(sub));
        let inside = Inside {
            parent: Some(sub),
            join: None,
            may_end: true,
            is_outermost: false,
            is_main: false,
        };
        let last = self.row(body, start, inside);
        self.behind(last, Kind::End { refuses: false }, Some(sub));
        start
    }

    /// Lets an event watch a host; gives the node that both lead to.
    fn watch(
        &mut self,
        host: usize,
        (event, keeps): (Event, Keeps),
        then: &[Block],
        leads: Leads,
        inside: Inside,
    ) -> usize {
        let boundary = self.add(Kind::Boundary(event, keeps), inside.parent);
        self.nodes[host].event = Some(boundary);
        let target = match (leads, inside.join) {
            (Leads::ToTheJoin, Some(join)) => Some(join),
            // What goes on beside the flow ends for itself, or all behind it would run twice.
            _ if keeps => None,
            (Leads::ToAnEnd, _) if inside.may_end => None,
            _ => Some(self.behind(host, Kind::Merge, inside.parent)),
        };
        let merge = target.filter(|target| self.nodes[host].next.contains(target));
        let is_outermost = inside.is_outermost && !keeps;
        let branch = match target {
            Some(_) => Inside { is_outermost, is_main: false, ..inside },
            None => Inside { join: None, may_end: true, is_outermost, is_main: false, ..inside },
        };
        let last = self.row(then, boundary, branch);
        self.nodes[boundary..].iter_mut().for_each(|node| node.is_beside |= keeps);
        let target =
            target.unwrap_or_else(|| self.add(Kind::End { refuses: false }, inside.parent));
        self.nodes[last].next.push(target);
        merge.unwrap_or(host)
    }

    /// True if a token can come from a node to another one by the lines, or by events on its way, and
    /// does not have to come by the target before.
    pub(crate) fn leads(&self, from: usize, to: usize) -> bool {
        let (mut seen, mut todo) = (BTreeSet::new(), vec![from]);
        while let Some(node) = todo.pop() {
            let next = self.nodes[node].next.iter().chain(&self.nodes[node].event);
            todo.extend(next.filter(|next| seen.insert(**next)));
        }
        seen.contains(&to)
    }
}
