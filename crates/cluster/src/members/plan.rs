//! Chooses the next moves of replicas. It must never ask a node or a disk.
//!
//! Replicas leave nodes that leave, are spread over the zones, and then evenly over the nodes. A move
//! copies to as few nodes as it can, and few moves run at a time.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use engine::Partition;
use raft_store::NodeId;

use super::layout::{Layout, Nodes, Seats};

/// Most partitions of a tenant that are copied at a time.
const COPIES_MAX: usize = 2;

/// What a plan rests on.
#[derive(Debug, Clone, Default)]
pub struct Circumstances {
    /// On how many nodes a partition shall live; 0 for all.
    pub replicas: u8,
    /// The members that do not join.
    pub present: Nodes,
    /// The members that do not leave.
    pub goal: Nodes,
    /// The members that run and vote.
    pub working: Nodes,
    /// The zones that nodes have told.
    pub zones: BTreeMap<NodeId, String>,
    /// Tenants prefer different nodes, by this number.
    pub offset: usize,
}

/// A possible move, with how urgent it is.
type Move = (Urgency, usize, Nodes);

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Urgency {
    /// It evens out nodes whose numbers of replicas are so far apart.
    Load(usize),
    Zones,
    /// The partition has too few or too many replicas on nodes that stay.
    Count,
}

impl Circumstances {
    /// True if there are more nodes than a partition needs.
    pub fn is_spread(&self) -> bool {
        (1..self.goal.len()).contains(&self.replicas.into())
    }
}

impl Layout {
    /// The layout in which the moves of these partitions have ended, and the next ones have begun.
    pub fn planned_for(&self, now: &Circumstances, arrived: &BTreeSet<Partition>) -> Self {
        let mut next = self.clone();
        for (partition, seats) in (0..).map(Partition).zip(&mut next.seats) {
            if let Some(nodes) = seats.next.take_if(|_| arrived.contains(&partition)) {
                *seats = Seats { now: nodes, ..Seats::default() };
            }
        }
        let open = usize::from(self.partitions());
        if !now.is_spread() {
            let placed = next.seats[..open].iter_mut().filter(|it| **it != Seats::default());
            let (mut moving, waiting): (Vec<_>, Vec<_>) = placed.partition(|it| it.next.is_some());
            moving.extend(waiting.into_iter().take(COPIES_MAX.saturating_sub(moving.len())));
            moving.into_iter().for_each(|it| it.turn_to(Nodes::new()));
            return next;
        }
        next.note_zones(now);
        for seats in &mut next.seats[1..open] {
            if seats.now.is_empty() {
                seats.now.clone_from(&now.present);
            }
        }
        for at in 1..open {
            if let Some(nodes) = next.other_goal(&next.seats[at], now) {
                next.seats[at].turn_to(nodes);
            }
        }
        while let Some((_, at, nodes)) = next.best_move(now) {
            next.seats[at].next = Some(nodes);
        }
        next
    }

    /// The layout with so many partitions, each of the new ones with the nodes that found it. None if too
    /// few nodes work.
    pub fn with_partitions(&self, count: u16, now: &Circumstances) -> Option<Self> {
        let mut next = self.clone();
        next.note_zones(now);
        while next.planned() < count {
            let founders = match now.is_spread() {
                true => next.filled(Nodes::new(), now)?,
                false => now.present.clone(),
            };
            next.seats.push(Seats { now: founders, ..Seats::default() });
        }
        Some(next)
    }

    fn note_zones(&mut self, now: &Circumstances) {
        self.zones.extend(now.zones.clone());
        self.zones.retain(|node, zone| now.goal.contains(node) && !zone.is_empty());
    }

    /// Where a partition goes instead, if its move leads to a node that has left or does not work.
    fn other_goal(&self, seats: &Seats, now: &Circumstances) -> Option<Nodes> {
        let next = seats.next.as_ref()?;
        if !next.is_empty()
            && next.is_subset(&now.goal)
            && (next - &seats.now).is_subset(&now.working)
        {
            return None;
        }
        let back = || seats.now.is_subset(&now.goal).then(|| seats.now.clone());
        self.improved(&seats.now, now).map(|it| it.1).or_else(back)
    }

    fn best_move(&self, now: &Circumstances) -> Option<Move> {
        let copies = |it: &Seats| !it.wanted().is_subset(&it.now);
        let may_copy = self.seats.iter().filter(|it| copies(it)).count() < COPIES_MAX;
        let open = self.seats.iter().enumerate().take(self.partitions().into()).skip(1);
        let resting = open.filter(|(_, it)| it.next.is_none());
        let moves = resting.filter_map(|(at, seats)| {
            let (urgency, nodes) = self.improved(&seats.now, now)?;
            (may_copy || nodes.is_subset(&seats.now)).then_some((urgency, at, nodes))
        });
        // The newest partitions have the least to copy.
        moves.max_by_key(|(urgency, at, _)| (*urgency, *at))
    }

    /// Better nodes for a partition that lives on these.
    fn improved(&self, nodes: &Nodes, now: &Circumstances) -> Option<(Urgency, Nodes)> {
        let (staying, wanted) = (nodes & &now.goal, usize::from(now.replicas));
        if staying.len() > wanted {
            let fewer = Circumstances { goal: staying, ..now.clone() };
            return Some((Urgency::Count, self.filled(Nodes::new(), &fewer)?));
        }
        if staying.len() < wanted || staying != *nodes {
            return Some((Urgency::Count, self.filled(staying, now)?));
        }
        // While one of its nodes is down, a partition needs the others where they are.
        let others = now.goal.intersection(&now.working).filter(|it| !nodes.contains(it));
        let others = others.filter(|_| nodes.is_subset(&now.working));
        let swaps = others.flat_map(|to| nodes.iter().map(move |from| (*from, *to)));
        let better = swaps.filter_map(|(from, to)| {
            let swapped =
                Nodes::from_iter(nodes.iter().copied().filter(|it| *it != from).chain([to]));
            let gap = self.load(from).saturating_sub(self.load(to));
            let urgency = match self.crowding(&swapped).cmp(&self.crowding(nodes)) {
                std::cmp::Ordering::Less => Urgency::Zones,
                std::cmp::Ordering::Equal if gap > 1 => Urgency::Load(gap),
                _ => return None,
            };
            Some(((urgency, gap, Reverse(rank(to, now))), swapped))
        });
        better.max_by_key(|it| it.0).map(|((urgency, ..), nodes)| (urgency, nodes))
    }

    /// These nodes, and the best of those that work until they are enough.
    fn filled(&self, mut nodes: Nodes, now: &Circumstances) -> Option<Nodes> {
        while nodes.len() < now.replicas.into() {
            let others = now.goal.intersection(&now.working).filter(|it| !nodes.contains(it));
            let best = others.min_by_key(|it| {
                (self.crowding(&(&nodes | &Nodes::from([**it]))), self.load(**it), rank(**it, now))
            });
            nodes.insert(*best?);
        }
        Some(nodes)
    }

    /// The replicas that a node has once all moves are over.
    fn load(&self, node: NodeId) -> usize {
        self.seats.iter().filter(|it| it.wanted().contains(&node)).count()
    }

    /// The pairs among these nodes that share a zone, each counted twice.
    fn crowding(&self, nodes: &Nodes) -> usize {
        let zones = Vec::from_iter(nodes.iter().filter_map(|it| self.zones.get(it)));
        zones.iter().map(|zone| zones.iter().filter(|it| *it == zone).count() - 1).sum()
    }
}

fn rank(node: NodeId, now: &Circumstances) -> usize {
    (now.goal.range(..node).count() + now.offset) % now.goal.len()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn nodes(ids: impl IntoIterator<Item = NodeId>) -> Circumstances {
        let all = Nodes::from_iter(ids);
        let (present, working) = (all.clone(), all.clone());
        Circumstances { replicas: 3, present, working, goal: all, ..Circumstances::default() }
    }

    /// Lets every move arrive until none begins. Returns the number of replicas that were copied.
    fn settle(layout: &mut Layout, now: &Circumstances) -> usize {
        let mut copied = 0;
        for _ in 0..1_000 {
            let next = layout.planned_for(now, &(0..layout.planned()).map(Partition).collect());
            if next == *layout {
                return copied;
            }
            let new = next.seats.iter().map(|it| (it.wanted() - &it.now).len());
            assert!(new.clone().filter(|it| *it > 0).count() <= COPIES_MAX);
            copied += new.sum::<usize>();
            *layout = next;
        }
        panic!("the moves never end: {layout:?}");
    }

    fn loads(layout: &Layout, now: &Circumstances) -> (usize, usize) {
        let all = || now.goal.iter().map(|it| layout.load(*it));
        (all().min().unwrap(), all().max().unwrap())
    }

    #[test]
    fn three_nodes_need_no_layout() {
        let layout = Layout::founded(4, 1);
        assert_eq!(layout.planned_for(&nodes(1..=3), &BTreeSet::new()), layout);
    }

    #[test]
    fn each_new_node_takes_its_share_and_nothing_else_moves() {
        let mut layout = Layout::founded(16, 1);
        for last in 4..=9 {
            let now = Circumstances { present: (1..last).collect(), ..nodes(1..=last) };
            assert_eq!(settle(&mut layout, &now), layout.load(last));
            let (least, most) = loads(&layout, &now);
            assert!(most - least <= 1, "{layout:?}");
        }
        assert_eq!(loads(&layout, &nodes(1..=9)), (5, 5));
        assert_eq!(layout.seats[0], Seats::default());
    }

    #[test]
    fn a_dead_node_keeps_its_replicas_until_it_is_removed() {
        let mut layout = Layout::founded(11, 1);
        settle(&mut layout, &nodes(1..=5));
        let (before, dead) =
            (layout.clone(), Circumstances { working: (1..=4).collect(), ..nodes(1..=5) });
        settle(&mut layout, &dead);
        assert_eq!(layout, before);
        settle(&mut layout, &Circumstances { goal: (1..=4).collect(), ..dead });
        assert_eq!(layout.load(5), 0);
        assert!(layout.seats[1..].iter().all(|it| it.now.len() == 3));
        settle(&mut layout, &nodes(1..=3));
        assert!(layout.seats.iter().all(|it| *it == Seats::default()));
    }

    #[test]
    fn a_move_to_a_node_that_dies_turns_elsewhere_and_is_not_forgotten() {
        let mut layout = Layout::founded(2, 1);
        layout.seats[1] =
            Seats { now: [1, 2, 5].into(), next: Some([1, 2, 4].into()), ..Seats::default() };
        let now =
            Circumstances { goal: (1..=4).collect(), working: [1, 2, 3, 5].into(), ..nodes(1..=5) };
        let seats = layout.planned_for(&now, &BTreeSet::new()).seats.remove(1);
        assert_eq!(seats.next, Some([1, 2, 3].into()));
        assert!(seats.names(4) && !seats.is_steady(4) && !seats.is_steady(5));
    }

    #[test]
    fn zones_come_before_even_loads() {
        let zones =
            [(1, "a"), (2, "a"), (3, "a"), (4, "b"), (5, "c")].map(|(node, it)| (node, it.into()));
        let now = Circumstances { zones: zones.into(), present: (1..=3).collect(), ..nodes(1..=5) };
        let mut layout = Layout::founded(7, 1);
        settle(&mut layout, &now);
        assert_eq!([1, 2, 3, 4, 5].map(|it| layout.load(it)), [2, 2, 2, 6, 6]);
    }

    #[test]
    fn new_partitions_begin_on_the_emptiest_nodes_and_leaders_are_spread() {
        let (mut layout, now) = (Layout::founded(4, 1), nodes(1..=5));
        settle(&mut layout, &now);
        layout = layout.with_partitions(11, &now).unwrap();
        layout.counts.push(11);
        assert_eq!((settle(&mut layout, &now), loads(&layout, &now)), (0, (6, 6)));
        let leaders = layout.preferred_leaders(&[1, 2, 3, 4, 5], 0);
        let leads = |node| leaders.iter().filter(|it| **it == Some(node)).count();
        assert!((1..=5).all(|it| (1..=3).contains(&leads(it))), "{leaders:?}");
    }

    #[test]
    fn a_restored_cluster_has_the_open_partitions_on_all_nodes() {
        let (mut layout, now) = (Layout::founded(4, 1), nodes(1..=5));
        settle(&mut layout, &now);
        let json = serde_json::to_string(&layout.with_partitions(8, &now)).unwrap();
        assert_eq!(Layout::read(&json, 1).unwrap().planned(), 8);
        assert_eq!(Layout::read(&json, 2).unwrap().seats, Layout::founded(4, 2).seats);
    }

    #[test]
    fn a_document_that_is_no_layout_is_an_error() {
        for json in ["", "{}", r#"{"counts":[4],"seats":7}"#] {
            let error = Layout::read(json, 1).unwrap_err().to_string();
            assert!(error.contains("the layout is not valid"), "{json}: {error}");
        }
    }
}
