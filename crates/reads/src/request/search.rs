//! Searches, and their results.

use std::cmp::Ordering;

use engine::Key;
use expr::{Decimal, Value};
use proto::v1;
use raft_store::{CardKind, Scale, Term};
use serde::{Deserialize, Serialize};

use super::Rank;

/// A search through the cards of one kind.
#[derive(Debug, Default, Clone, PartialEq, Serialize, Deserialize)]
pub struct Search {
    /// The kind.
    pub kind: CardKind,
    /// The filter. It fits the kind.
    pub filter: v1::Filter,
    /// The conditions of the filter, parsed.
    pub comparisons: Vec<FieldComparison>,
    /// The only instance that can have a result.
    pub instance: Option<Key>,
    /// Ids that some version of the definition must have.
    pub ids: Vec<String>,
    /// Only the jobs that were leased with this ticket.
    pub ticket: Option<u64>,
    /// Leaves out called instances.
    pub only_roots: bool,
    /// Leaves out this version.
    pub not_version: Option<u32>,
    /// The only definitions that the caller may see, unless these are all.
    pub definitions: Option<Vec<String>>,
    /// True if the caller may not search by what some form hides.
    pub respects_forms: bool,
    /// What it is sorted by, before the time.
    pub scale: Option<Scale>,
    /// True if the list is read from its end.
    pub backwards: bool,
    /// Most results.
    pub items_max: u32,
    /// The position to continue after.
    pub behind: Option<Rank>,
}

/// One result of a search.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Hit {
    /// An instance.
    Instance(Box<v1::InstanceSummary>),
    /// A work item.
    Task(Box<v1::Task>),
    /// A job.
    Job(Box<v1::JobItem>),
    /// An incident.
    Incident(Box<v1::IncidentItem>),
    /// A dispatch.
    Dispatch(Box<v1::Dispatch>),
}

/// A condition on a searchable variable.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FieldComparison {
    pub(crate) name: String,
    sign: String,
    value: String,
}

impl FieldComparison {
    /// Reads a text such as `amount>=100`.
    pub fn parse(text: &str) -> Option<Self> {
        let signs = ['<', '=', '>', '!'];
        let (name, rest) = text.split_at(text.find(signs)?);
        let value = rest.trim_start_matches(signs);
        let sign = &rest[..rest.len() - value.len()];
        let value = match serde_json::from_str(value) {
            Ok(quoted) => quoted,
            Err(_)
                if value.contains(['<', '=', '>']) || (sign != "=" && is_grouped(value.trim())) =>
            {
                return None;
            }
            Err(_) => value.trim().to_owned(),
        };
        ["=", "<", "<=", ">", ">="].contains(&sign).then(|| Self {
            name: name.trim().to_owned(),
            sign: sign.to_owned(),
            value,
        })
    }

    /// The first and the last term that can fit. Another one of `all` may close an open end.
    pub(crate) fn terms(&self, all: &[Self]) -> (Term, Term) {
        let term = |it: &Self| Term::field(&it.name, &it.value);
        let bound = |open| {
            let mut same = std::iter::once(self).chain(all).filter(|it| it.name == self.name);
            same.find(|it| !it.sign.contains(open)).map_or_else(|| term(self).any_value(), term)
        };
        (bound('<'), bound('>'))
    }

    /// Numbers are compared with numbers, and texts with texts. The text `007` does not equal 7.
    pub(crate) fn holds(&self, found: &Value) -> bool {
        let text = found.to_text();
        let order = match (text.parse::<Decimal>(), self.value.parse::<Decimal>()) {
            _ if self.sign == "=" && !matches!(found, Value::Number(_)) => text.cmp(&self.value),
            (Ok(found), Ok(wanted)) => found.cmp(&wanted),
            (Err(_), Err(_)) => text.cmp(&self.value),
            _ => return false,
        };
        self.sign.contains(match order {
            Ordering::Less => '<',
            Ordering::Equal => '=',
            Ordering::Greater => '>',
        })
    }
}

/// True for a number such as `1,000`, which would be compared as a text.
fn is_grouped(text: &str) -> bool {
    text.contains(',') && text.replace(',', "").parse::<Decimal>().is_ok()
}
