//! Figures about a definition. Those of partitions, and of portions of instances, are added up.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The work of people in some instances.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Report {
    /// How many instances were read.
    pub instances: u32,
    /// True if some were left out.
    pub capped: bool,
    /// The nodes, by id.
    pub steps: BTreeMap<String, NodeWork>,
    /// The people, by name.
    pub people: BTreeMap<String, Figures>,
}

/// The work at one node.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct NodeWork {
    /// The newest version in which it had work. Its place and its name are those of that version.
    pub version: u32,
    /// Its place in the file.
    pub place: u32,
    /// Its name.
    pub name: Option<String>,
    /// Its work items.
    pub figures: Figures,
}

/// Sums over work items.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub struct Figures {
    /// Decisions and returns.
    pub done: u32,
    /// The rejects among them.
    pub rejected: u32,
    /// The returns among them.
    pub returned: u32,
    /// Those that came after the due date.
    pub late: u32,
    /// Open work items.
    pub open: u32,
    /// Those whose due date has passed.
    pub overdue: u32,
    /// The time that all decisions and returns took.
    pub total_ms: u64,
    /// The time that the slowest took.
    pub longest_ms: u64,
}

impl Figures {
    fn add(&mut self, more: &Self) {
        self.done += more.done;
        self.rejected += more.rejected;
        self.returned += more.returned;
        self.late += more.late;
        self.open += more.open;
        self.overdue += more.overdue;
        self.total_ms = self.total_ms.saturating_add(more.total_ms);
        self.longest_ms = self.longest_ms.max(more.longest_ms);
    }
}

impl Report {
    /// Counts work for its node and its person.
    pub(crate) fn count(&mut self, node: &str, person: Option<String>, figures: &Figures) {
        self.steps.entry(node.to_owned()).or_default().figures.add(figures);
        if let Some(person) = person {
            self.people.entry(person).or_default().add(figures);
        }
    }

    pub(crate) fn add_step(&mut self, node: String, step: NodeWork) {
        let known = self.steps.entry(node).or_default();
        known.figures.add(&step.figures);
        if step.version > known.version {
            *known = NodeWork { figures: known.figures, ..step };
        }
    }

    /// The report on the instances of both.
    pub fn and(mut self, more: Self) -> Self {
        self.instances += more.instances;
        self.capped |= more.capped;
        for (node, step) in more.steps {
            self.add_step(node, step);
        }
        for (person, figures) in more.people {
            self.people.entry(person).or_default().add(&figures);
        }
        self
    }
}

/// Numbers of instances.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct VersionCounts {
    /// The number for each version that has some.
    pub by_version: BTreeMap<u32, u32>,
    /// The number at each node that has some, by version.
    #[serde(default)]
    pub by_node: BTreeMap<u32, BTreeMap<String, u32>>,
    /// True if there are more than were counted.
    pub capped: bool,
}

impl VersionCounts {
    /// The numbers of both together.
    pub(crate) fn and(mut self, more: Self) -> Self {
        self.capped |= more.capped;
        for (version, nodes) in more.by_node {
            for (node, count) in nodes {
                *self.by_node.entry(version).or_default().entry(node).or_default() += count;
            }
        }
        for (version, count) in more.by_version {
            *self.by_version.entry(version).or_default() += count;
        }
        self
    }
}
