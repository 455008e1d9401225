//! Reads and evaluates deployed decisions.

use actors::decisions::key_of;
use actors::ports::Clock;
use actors::request::Failure;
use engine::{DefinitionRef, DefinitionRow, Variables};
use expr::{Scope, Value};
use proto::v1;
use raft_store::StateReader;
use serde::{Deserialize, Serialize};

use super::definitions::{self, DefinitionPage, DefinitionView, Kind};
use super::query::{Query, Subject, queries};
use super::{Answered, Reading, unreadable};
use crate::convert;
use crate::store::GroupStore;

queries!(GetDecision, ListDecisions, EvaluateDecision);

/// A version of a decision, or `DECISION_NOT_FOUND`.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GetDecision {
    /// Its id or name.
    pub id: String,
    /// None means the newest.
    pub version: Option<u32>,
}

impl Query for GetDecision {
    type Answer = DefinitionView;

    fn subject(&self) -> Subject<'_> {
        Subject::definition(Some(&self.id))
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        one(on.reader, &self.id, self.version)
    }
}

/// The newest version of every decision, or all versions of one, newest first.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ListDecisions {
    /// Return all versions of the decision with this id or name.
    pub id: Option<String>,
    /// The key and version of the last one of the previous page.
    pub after: Option<(String, u32)>,
    pub decisions_max: u32,
}

impl Query for ListDecisions {
    type Answer = DefinitionPage;

    fn subject(&self) -> Subject<'_> {
        Subject::definition(self.id.as_deref())
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        let id = self.id.as_deref().map(|it| id_of(on.reader, it)).transpose()?;
        let (after, count_max) = (self.after.as_ref(), self.decisions_max as usize);
        definitions::list(on.reader, Kind::Decision, id.as_deref(), after, count_max)
    }
}

/// The result of a decision, or `DECISION_NOT_FOUND`.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct EvaluateDecision {
    /// Its id or name.
    pub id: String,
    /// None means the newest.
    pub version: Option<u32>,
    pub variables: Variables,
}

impl Query for EvaluateDecision {
    type Answer = v1::EvaluateDecisionReply;

    fn subject(&self) -> Subject<'_> {
        Subject::definition(Some(&self.id))
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.evaluate(&self.id, self.version, &self.variables)
    }
}

/// The variables and the time of an evaluation.
struct Asked<'a> {
    variables: &'a Variables,
    now_millis: Option<i64>,
    time_zone: &'a str,
}

impl Scope for Asked<'_> {
    fn get(&self, name: &str) -> Option<Value> {
        self.variables.get(name).cloned()
    }

    fn now_millis(&self) -> Option<i64> {
        self.now_millis
    }

    fn time_zone(&self) -> Option<String> {
        Some(self.time_zone.to_owned())
    }

    fn draw(&self) -> Option<Vec<u64>> {
        let (high, low) = uuid::Uuid::new_v4().as_u64_pair();
        Some(vec![high, low])
    }
}

impl Reading<'_> {
    /// Evaluates a decision with the present time.
    fn evaluate(
        &self,
        id_or_name: &str,
        version: Option<u32>,
        variables: &Variables,
    ) -> Answered<v1::EvaluateDecisionReply> {
        let id = id_of(self.reader, id_or_name)?;
        let version = resolve(self.reader, &id, version)?;
        find(self.reader, &id, version)?;
        let definition = DefinitionRef { key: key_of(&id).into(), version };
        let model = self.reads.models.decision(&GroupStore(self.reader.clone()), &definition)?;
        let directory = self.reader.directory().map_err(unreadable)?;
        let now_millis = i64::try_from(self.reads.clock.now().0).ok();
        let asked = Asked { variables, now_millis, time_zone: &directory.calendar.time_zone };
        let outcome = model.decide(&id, &asked, &expr::Limits::default());
        let outcome = outcome.map_err(|error| missing(error.to_string()))?;
        let matched = outcome
            .matched
            .into_iter()
            .map(|it| v1::MatchedRules { decision_id: it.decision.to_string(), rules: it.rules });
        let failures = outcome.failures.into_iter().map(|it| v1::DecisionFailure {
            decision_id: it.decision,
            code: it.code.as_str().to_owned(),
            message: it.message,
        });
        Ok(v1::EvaluateDecisionReply {
            version,
            result_json: convert::json::value_text(&outcome.value),
            matched: matched.collect(),
            failures: failures.collect(),
            position: None,
        })
    }
}

/// Finds an id by id or name. If several decisions have the name, the one that was deployed last
/// counts. An unknown text counts as an id.
fn id_of(reader: &StateReader, id_or_name: &str) -> Answered<String> {
    if reader.latest(&key_of(id_or_name)).map_err(unreadable)?.is_some() {
        return Ok(id_or_name.to_owned());
    }
    let named = definitions::named(reader, Kind::Decision, id_or_name)?;
    let last = named.into_iter().max_by_key(|view| view.deployed_at_ms);
    Ok(last.map_or_else(|| id_or_name.to_owned(), |view| view.key))
}

/// One version, with its file.
fn one(reader: &StateReader, id_or_name: &str, version: Option<u32>) -> Answered<DefinitionView> {
    let id = id_of(reader, id_or_name)?;
    let version = resolve(reader, &id, version)?;
    let row = find(reader, &id, version)?;
    let xml = dmn::own_file(&definitions::file(reader, &row)?).to_vec();
    let DefinitionRow { name, resource, deployed_at, .. } = row;
    let deployed_at_ms = convert::millis(deployed_at);
    let view =
        v1::Definition { key: id, version, name, resource, deployed_at_ms, switched_off: false };
    Ok(DefinitionView { definition: view, file: Some(xml), form: Vec::new(), print: None })
}

fn resolve(reader: &StateReader, id: &str, version: Option<u32>) -> Answered<u32> {
    match version {
        Some(version) => Ok(version),
        None => {
            let latest = reader.latest(&key_of(id)).map_err(unreadable)?;
            latest.ok_or_else(|| missing(format!("there is no decision `{id}`")))
        }
    }
}

fn find(reader: &StateReader, id: &str, version: u32) -> Answered<DefinitionRow> {
    let row = reader.definition(&key_of(id), version).map_err(unreadable)?;
    row.ok_or_else(|| missing(format!("there is no version {version} of decision `{id}`")))
}

fn missing(message: String) -> Failure {
    Failure::NotFound { code: "DECISION_NOT_FOUND".into(), message }
}
