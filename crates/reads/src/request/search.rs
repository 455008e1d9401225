//! Searches, and their results.

use std::cmp::Ordering;

use engine::Key;
use expr::{Date, Decimal, Value};
use proto::v1;
use raft_store::{CardKind, Scale, Term};
use serde::{Deserialize, Serialize};

use super::{Narrow, Rank};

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
    /// Only the instances in which this person has open work.
    pub held_by: Option<String>,
    /// Conditions of the list of the filter's initiator.
    pub own: Option<Narrow>,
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
                if value.contains(['<', '=', '>']) || (sign != "=" && is_unclear(value.trim())) =>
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
        // A date is kept in one spelling, and a text as it was typed. Both must be inside.
        let term = |it: &Self, open| {
            let both = [iso_date(&it.value).unwrap_or_else(|| it.value.clone()), it.value.clone()];
            let end = if open == '<' { both.iter().min() } else { both.iter().max() };
            Term::field(&it.name, end.expect("there are two"))
        };
        let bound = |open| {
            let mut same = std::iter::once(self).chain(all).filter(|it| it.name == self.name);
            let closing = same.find(|it| !it.sign.contains(open));
            closing.map_or_else(|| term(self, open).any_value(), |it| term(it, open))
        };
        (bound('<'), bound('>'))
    }

    /// Numbers are compared with numbers, and texts with texts. The text `007` does not equal 7.
    /// A date is compared with a date however that is spelled.
    pub(crate) fn holds(&self, found: &Value) -> bool {
        let text = found.to_text();
        let is_date = |_: &String| text.get(..10).is_some_and(|it| it.parse::<Date>().is_ok());
        let date = iso_date(&self.value).filter(is_date);
        let order = match (text.parse::<Decimal>(), self.value.parse::<Decimal>()) {
            _ if date.is_some() => Some(&text).cmp(&date.as_ref()),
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

/// True for what is meant as a number or date, but would be compared as a text: `1,000`, `¥500`,
/// `1万`, or `1/2/2027`, whose day and month may be either way round.
fn is_unclear(text: &str) -> bool {
    let bare = text.replace([',', '，', ' ', '¥', '￥', '$', '€', '£', '%', '万', '元'], "");
    let is_date = match date_parts(text.split(' ').next().unwrap_or(text))[..] {
        [_, _, year] if year.len() == 4 => true,
        [year, _, _] if year.len() == 4 => iso_date(text).is_none() && !text.contains('-'),
        [_, _, _] | [_, _] => text.contains(['/', '年', '月']),
        _ => false,
    };
    is_date || (bare != text && bare.parse::<Decimal>().is_ok())
}

/// The numbers of a text that has nothing else but the signs of dates.
fn date_parts(text: &str) -> Vec<&str> {
    let parts =
        Vec::from_iter(text.trim_end_matches(['日', '月']).split(['/', '.', '-', '年', '月']));
    let is_number =
        |it: &&str| matches!(it.len(), 1..=4) && it.bytes().all(|it| it.is_ascii_digit());
    if parts.iter().all(is_number) { parts } else { Vec::new() }
}

/// A date that begins with its year, such as `2027/1/1` or `2027年1月1日`, as `2027-01-01`.
fn iso_date(text: &str) -> Option<String> {
    let [year, month, day] = date_parts(text)[..] else { return None };
    let iso = format!("{year}-{month:0>2}-{day:0>2}");
    (year.len() == 4 && iso.parse::<Date>().is_ok()).then_some(iso)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_date_is_found_however_it_is_spelled() {
        let holds = |text, found: &str| FieldComparison::parse(text).unwrap().holds(&found.into());
        for text in ["day>=2027/1/1", "day=2027.3.5", "day<2027年10月1日", "day<=2027-3-5"] {
            assert!(holds(text, "2027-03-05"), "{text}");
        }
        assert!(!holds("day>=2027/3/6", "2027-03-05"));
        assert!(holds("release=2027.3.5", "2027.3.5"), "a text is still found as it was typed");
        let (first, last) = FieldComparison::parse("day=2027/3/5").unwrap().terms(&[]);
        assert_eq!([first, last], ["2027-03-05", "2027/3/5"].map(|it| Term::field("day", it)));
    }

    #[test]
    fn what_would_be_compared_as_a_text_by_mistake_is_refused() {
        for value in
            ["1/2/2027", "01.02.2027", "2027/2/30", "2027/1", "2027/1/1 9:00", "1,000", "1万"]
        {
            assert_eq!(FieldComparison::parse(&format!("x>={value}")), None, "{value}");
        }
        for value in ["2027-01", "1.5", "2027-01-01T09:00", "\"1/2/2027\"", "1.2.3"] {
            assert!(FieldComparison::parse(&format!("x>={value}")).is_some(), "{value}");
        }
    }
}
