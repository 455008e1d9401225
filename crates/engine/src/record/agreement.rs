//! Says whether people have agreed to a publication, from the instance in which they were asked.
//!
//! That is an ordinary instance, whose key the one record of the publication holds. A service task would let anybody
//! publish who can start that process.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use expr::Value;
use serde_json::json;

use super::process_draft::{NamedPeople, Publication, PublicationResult};
use crate::command::Variables;
use crate::event::OutcomeClass;
use crate::view::standing::Standing;
use crate::{APPROVE, REJECT};

/// The key of the process in `agreement.bpmn`.
pub const BUILT_IN_AGREEMENT: &str = "quorate-publication";
/// The variables that tell people what they agree to.
const FIXED_VARIABLES: [&str; 3] = ["definition_key", "draft_version", "changes"];

/// The rejections of one instance that nobody has retracted. A line may lead from one to an ordinary end, or to
/// another round; but the draft is the same in each round. The result of a step counts, not a single vote.
#[derive(Debug, Default)]
pub struct Objections(BTreeSet<(String, u32)>);

impl Objections {
    /// A visit of a node has ended with this decision. Each run of a repeated step is a visit of its own.
    pub fn decided(&mut self, node: String, visit: u32, decision: Option<&str>) {
        if decision == Some(REJECT) {
            self.0.insert((node, visit));
        }
    }

    /// A retract has undone a visit of a node.
    pub fn retracted(&mut self, node: String, visit: u32) {
        self.0.remove(&(node, visit));
    }
}

/// An instance in which people were asked, once it is over.
#[derive(Debug)]
pub struct Agreement<'a> {
    /// Where it stands.
    pub standing: &'a Standing,
    /// Its variables.
    pub variables: &'a Variables,
    /// Its objections, and those of each instance that it has called.
    pub objections: &'a [Objections],
}

impl Publication {
    /// The variables of the instance in which people agree to a publication of the process `key`. They come
    /// only from what can't change while the publication waits.
    #[must_use]
    pub fn variables(&self, key: &str) -> Variables {
        let list = |all: &[String]| {
            Value::List(Vec::from_iter(all.iter().map(|it| Value::from(it.as_str()))).into())
        };
        let all = [
            ("definition_key", Value::from(key)),
            ("draft_version", Value::from(i64::from(self.draft_version))),
            ("name", Value::from(self.name.as_str())),
            ("note", Value::from(self.note.as_str())),
            ("changes", Value::from(self.changes.join("\n").as_str())),
            ("approvers", list(&self.approvers.users)),
            ("approver_groups", list(&self.approvers.groups)),
        ];
        all.into_iter().map(|(name, value)| (name.into(), value)).collect()
    }

    /// Checks that people have agreed to this publication of the process `key`.
    ///
    /// # Errors
    /// How the publication ends if they have not.
    pub fn check_agreed(&self, key: &str, it: &Agreement<'_>) -> Result<(), PublicationResult> {
        let is_unopposed = it.objections.iter().all(|it| it.0.is_empty());
        match it.standing.outcome.as_ref().map(|it| it.class) {
            Some(OutcomeClass::Completed) if is_unopposed => check_words(it.standing)
                .and_then(|()| check_unchanged(it.variables, &self.variables(key)))
                .map_err(PublicationResult::Failed),
            Some(OutcomeClass::Withdrawn) => Err(PublicationResult::Withdrawn),
            Some(
                OutcomeClass::Completed
                | OutcomeClass::Rejected
                | OutcomeClass::Terminated
                | OutcomeClass::Revoked
                | OutcomeClass::Voided
                | OutcomeClass::TimedOut
                | OutcomeClass::Abandoned,
            )
            | None => Err(PublicationResult::Rejected),
        }
    }
}

/// The built-in agreement has no use for other words, so one of them may have been meant as a refusal.
fn check_words(standing: &Standing) -> Result<(), String> {
    if *standing.definition.key != *BUILT_IN_AGREEMENT {
        return Ok(());
    }
    for it in standing.decisions.iter().filter(|it| it.undone.is_none()) {
        if let Some(word) = it.decision.as_deref().filter(|word| *word != APPROVE) {
            return Err(format!(
                "{} has decided `{word}`, and only `approve` agrees; publish again",
                it.operator
            ));
        }
    }
    Ok(())
}

/// Refuses an agreement in which people have read something else than what would be published.
fn check_unchanged(held: &Variables, given: &Variables) -> Result<(), String> {
    // A form may send an empty text back as null.
    let words = |value: Option<&Value>| match value.map(Value::to_json) {
        None | Some(serde_json::Value::Null) => String::new(),
        Some(serde_json::Value::String(text)) => text.trim().to_owned(),
        Some(other) => other.to_string(),
    };
    match FIXED_VARIABLES.into_iter().find(|it| words(held.get(*it)) != words(given.get(*it))) {
        None => Ok(()),
        Some(name) => {
            Err(format!("the variable {name} was changed during the agreement; publish again"))
        }
    }
}

/// The people whose approvals count, in their order. To submit again at the node `start` is no approval.
#[must_use]
pub fn agreed_by(standing: &Standing, start: Option<&str>) -> Vec<String> {
    let mut people = Vec::new();
    for it in &standing.decisions {
        let counts = it.undone.is_none() && start != Some(it.node.as_str());
        if counts && it.decision.as_deref() != Some(REJECT) && !people.contains(&it.operator) {
            people.push(it.operator.clone());
        }
    }
    people
}

/// The file of the built-in agreement. The names stand in it and not in variables, which an initiator or a
/// system could change.
#[must_use]
pub fn built_in_agreement(approvers: &NamedPeople) -> String {
    let users = approvers.users.iter().map(|it| ("users", it, false));
    let groups = approvers.groups.iter().map(|it| ("groups", it, true));
    let mut participants = String::new();
    for (kind, name, as_one) in users.chain(groups) {
        // A text of JSON is a text of FEEL too. So no name is read as an expression.
        let text = json!(name).to_string().replace('&', "&amp;");
        let text = text.replace('<', "&lt;").replace('\'', "&apos;");
        // A string takes any text.
        let _ = write!(participants, "<quorate:participant {kind}='= {text}' asOne='{as_one}'/>");
    }
    include_str!("agreement.bpmn").replace("<!-- participants -->", &participants)
}
