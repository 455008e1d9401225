//! Advice about a process that can be deployed, but is unlikely to do what its author means. Each piece
//! has fields, so that a designer can say it in its own words. Advice never refuses anything.

mod staffing;
mod branches;
mod rejects;

use std::collections::BTreeMap;

use bpmn::SourcePosition;

use crate::directory::Directory;
use crate::model::Model;
use crate::people::today::StepPeople;

pub use staffing::{VoteCount, votes_today};

/// One piece of advice.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Advice {
    /// Stable id of the rule.
    pub rule: &'static str,
    /// Id of the node or line.
    pub element: String,
    /// Its place in the file.
    pub position: SourcePosition,
    /// What was found.
    pub message: String,
    /// What to do.
    pub hint: &'static str,
    /// The people that it is about.
    pub people: Vec<String>,
    /// Ids of other lines that it is about.
    pub elements: Vec<String>,
    /// How many there are of what the rule counts.
    pub count: Option<u64>,
    /// How many there would have to be.
    pub needed: Option<u64>,
    /// Which case of the rule it is.
    pub detail: Option<&'static str>,
}

impl Advice {
    fn new(
        rule: &'static str,
        (element, position): (&str, SourcePosition),
        message: String,
        hint: &'static str,
    ) -> Self {
        let (element, people, elements) = (element.to_owned(), Vec::new(), Vec::new());
        let (count, needed, detail) = (None, None, None);
        Self { rule, element, position, message, hint, people, elements, count, needed, detail }
    }
}

/// All advice about a process, in document order. `people` and `votes` are what [`crate::people_today`]
/// and [`votes_today`] have found.
#[must_use]
pub fn advice(
    model: &Model,
    directory: &Directory,
    people: &[StepPeople],
    votes: &BTreeMap<String, VoteCount>,
) -> Vec<Advice> {
    let mut all = staffing::advice(model, directory, people, votes);
    all.extend(branches::advice(model));
    all.extend(rejects::advice(model));
    all.sort_by_key(|it| it.position);
    all
}
