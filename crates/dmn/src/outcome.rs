//! The outcome of a decision, and how a process can take it.

use std::collections::BTreeMap;
use std::sync::Arc;

use expr::Value;

use crate::error::{Answer, DecisionError, DecisionErrorCode, Failure};

/// The outcome of a decision.
#[derive(Debug, Clone, PartialEq)]
pub struct DecisionOutcome {
    /// Id of the decision.
    pub decision: Arc<str>,
    /// The value. A table with one output gives the output itself. Several outputs become a
    /// context. It is a list of such values if the hit policy gives one for each matching rule.
    pub value: Value,
    /// The rules that made the value, table by table. Tables of required decisions come first.
    pub matched: Vec<TableHits>,
    /// Everything that failed: why the value or a part of it is null, and inputs of tables that
    /// their cells cannot test.
    pub failures: Vec<DecisionError>,
    /// True if the value is a list with one result for each matching rule.
    pub is_list: bool,
    /// False if the value is null because no rule matched.
    pub has_result: bool,
    /// The name of the output, if a result is a single output and no context.
    pub entry: Option<Arc<str>>,
}

impl DecisionOutcome {
    /// The outcome, if nothing failed. Use it if a null by mistake must not be accepted.
    ///
    /// # Errors
    ///
    /// The first failure.
    pub fn sound(self) -> Result<Self, DecisionError> {
        match self.failures.first() {
            None => Ok(self),
            Some(failure) => Err(failure.clone()),
        }
    }
}

/// The rules that made the value of one table.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TableHits {
    /// Id of the decision with the table.
    pub decision: Arc<str>,
    /// Id of the table. It may be empty.
    pub table: Arc<str>,
    /// Numbers of the rules, from 1, in the order of the value. Empty if no rule matched. A
    /// PRIORITY table has only its best rule here.
    pub rules: Vec<u32>,
}

/// How the result of a decision becomes a variable: `camunda:mapDecisionResult`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum ResultMapping {
    /// The value as it is. Camunda 8 does this, and Flowable for JSON.
    AsIs,
    /// `singleEntry`: the only entry of the only result. Null if there is no result.
    SingleEntry,
    /// `singleResult`: the only result, as a context of its entries. Null if there is none.
    SingleResult,
    /// `collectEntries`: a list with the only entry of each result.
    CollectEntries,
    /// `resultList`: a list with each result as a context of its entries. The default of Camunda 7.
    ResultList,
}

impl ResultMapping {
    /// The mapping with this name in a BPMN file of Camunda 7.
    #[must_use]
    pub fn from_camunda(name: &str) -> Option<Self> {
        match name {
            "singleEntry" => Some(Self::SingleEntry),
            "singleResult" => Some(Self::SingleResult),
            "collectEntries" => Some(Self::CollectEntries),
            "resultList" => Some(Self::ResultList),
            _ => None,
        }
    }
}

/// One result as Camunda 7 sees it: one entry for each output, by name.
type Entries = BTreeMap<Arc<str>, Value>;

/// Brings the value of a decision into the form that a process wants.
///
/// It needs the whole outcome. A value alone does not say what its output is called, or whether a
/// list is one result or several.
///
/// # Errors
///
/// [`DecisionErrorCode::MappingFailed`] if there are several results where one is wanted, or
/// several entries where one is wanted.
pub fn map_result(
    outcome: &DecisionOutcome,
    mapping: ResultMapping,
) -> Result<Value, DecisionError> {
    mapped(outcome, mapping).map_err(|failure| failure.in_decision(&outcome.decision))
}

fn mapped(outcome: &DecisionOutcome, mapping: ResultMapping) -> Answer {
    match mapping {
        ResultMapping::AsIs => Ok(outcome.value.clone()),
        ResultMapping::SingleEntry => match single(outcome)? {
            Some(entries) => entry(entries),
            None => Ok(Value::Null),
        },
        ResultMapping::SingleResult => {
            Ok(single(outcome)?.map_or(Value::Null, |entries| Value::Context(Arc::new(entries))))
        }
        ResultMapping::CollectEntries => {
            let values: Answer<Vec<Value>> = results(outcome).into_iter().map(entry).collect();
            Ok(Value::List(Arc::new(values?)))
        }
        ResultMapping::ResultList => {
            let contexts = results(outcome).into_iter().map(Arc::new).map(Value::Context);
            Ok(Value::List(Arc::new(contexts.collect())))
        }
    }
}

/// The results, one for each matching rule.
fn results(outcome: &DecisionOutcome) -> Vec<Entries> {
    match &outcome.value {
        Value::List(items) if outcome.is_list => {
            items.iter().map(|item| entries_of(outcome, item)).collect()
        }
        _ if !outcome.has_result => Vec::new(),
        value => vec![entries_of(outcome, value)],
    }
}

fn entries_of(outcome: &DecisionOutcome, value: &Value) -> Entries {
    match (&outcome.entry, value) {
        (None, Value::Context(entries)) => (**entries).clone(),
        (Some(name), value) => BTreeMap::from([(name.clone(), value.clone())]),
        (None, value) => BTreeMap::from([(outcome.decision.clone(), value.clone())]),
    }
}

fn single(outcome: &DecisionOutcome) -> Answer<Option<Entries>> {
    let mut results = results(outcome);
    match results.len() {
        0 | 1 => Ok(results.pop()),
        count => {
            let message = format!("it has {count} results where one is wanted");
            Err(Failure::new(DecisionErrorCode::MappingFailed, message))
        }
    }
}

/// The only entry of a result.
fn entry(entries: Entries) -> Answer {
    let count = entries.len();
    let mut values = entries.into_values();
    match (values.next(), count) {
        (None, _) => Ok(Value::Null),
        (Some(value), 1) => Ok(value),
        (Some(_), _) => {
            let message = format!("a result has {count} entries where one is wanted");
            Err(Failure::new(DecisionErrorCode::MappingFailed, message))
        }
    }
}
