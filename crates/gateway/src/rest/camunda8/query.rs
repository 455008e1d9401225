//! A search of Camunda 8: its filter, order and page.
//!
//! The lists of the API narrow the rows as far as they can. Every condition is then checked on the rows as
//! the caller gets them, so none is ignored, and none finds what the caller may not see.

use std::cmp::Ordering;

use axum::response::Response;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use proto::v1;
use serde_json::{Map, Value, json};
use tonic::Status;

use crate::definition::named_by;
use crate::engine::{Answered, Engine, key};
use crate::rest::members::Members;
use crate::rest::{json, millis, time};

/// Most rows that one search reads.
const ROWS_MAX: usize = 10_000;
/// Most rows whose variables one search reads.
const LOOKUPS_MAX: usize = 1_000;
/// Most conditions and sort fields of one search, and most values of one condition.
const CONDITIONS_MAX: usize = 64;
const VALUES_MAX: usize = 1_000;
/// Longest pattern of `$like`.
const PATTERN_BYTES_MAX: usize = 256;
const PAGE_ROWS: usize = 100;
/// An empty page costs something too.
const READ_ROWS_MIN: usize = 10;
/// The largest page of a list of the API.
const LIST_ROWS: u32 = 1_000;

/// What is searched.
pub(super) struct Kind {
    /// The field with the key of a row.
    pub(super) key: &'static str,
    /// The field in whose order the API lists the rows. Empty if there is none.
    pub(super) time: &'static str,
    /// The other fields to filter and sort by, with blanks between them.
    pub(super) fields: &'static str,
    /// Further fields, only to filter by.
    pub(super) filters: &'static str,
    /// The filter on variables. Empty if there is none.
    pub(super) variables: &'static str,
    /// States that no row has, because only open things are listed.
    pub(super) closed: &'static [&'static str],
}

impl Kind {
    /// Refuses a field that is neither one of all searches of this kind, nor among `more`.
    fn check(&self, what: &str, field: &str, more: &str) -> Answered<()> {
        let all = [self.key, self.time, self.fields, more].into_iter();
        let all = Vec::from_iter(all.flat_map(str::split_whitespace));
        all.contains(&field).then_some(()).ok_or_else(|| {
            invalid(format!(
                "the {what} {field} is not supported here; there are {}",
                all.join(", ")
            ))
        })
    }
}

struct Condition {
    field: String,
    operator: String,
    values: Vec<Value>,
}

pub(super) struct Query {
    kind: &'static Kind,
    conditions: Vec<Condition>,
    /// Their field is the name of a variable, and their values are JSON as text.
    on_variables: Vec<Condition>,
    /// Fields, each with true if it descends. The last is the key.
    order: Vec<(String, bool)>,
    /// The place behind which the page begins.
    after: Option<Vec<Value>>,
    /// The place before which it ends.
    before: Option<Vec<Value>>,
    from: usize,
    limit: usize,
    /// The rows that fit so far.
    rows: Vec<Value>,
    read: usize,
    looked_up: usize,
    /// True if the list has more rows than were read.
    is_cut: bool,
}

fn invalid(message: impl Into<String>) -> Status {
    Status::invalid_argument(message)
}

impl Query {
    pub(super) fn of(kind: &'static Kind, mut members: Members) -> Answered<Self> {
        let (mut conditions, mut on_variables) = (Vec::new(), Vec::new());
        for (field, value) in members.object("filter")? {
            if value.is_null() || value.as_array().is_some_and(Vec::is_empty) {
                continue;
            }
            if field != kind.variables || field.is_empty() {
                kind.check("filter", &field, kind.filters)?;
                conditions.extend(Condition::all_of(&field, value, is_time(&field))?);
                continue;
            }
            let wrong = || invalid(format!("{field} must be a list of names and values"));
            for it in value.as_array().ok_or_else(wrong)? {
                let name =
                    it["name"].as_str().filter(|_| !it["value"].is_null()).ok_or_else(wrong)?;
                on_variables.extend(Condition::all_of(name, it["value"].clone(), false)?);
            }
        }
        let (order, mut page) = (order_of(kind, &mut members)?, members.nested("page")?);
        if conditions.len() + on_variables.len() + order.len() > CONDITIONS_MAX {
            return Err(invalid(format!(
                "send at most {CONDITIONS_MAX} conditions and sort fields"
            )));
        }
        let query = Self {
            kind,
            conditions,
            on_variables,
            after: place_in(&mut page, "after", order.len())?,
            before: place_in(&mut page, "before", order.len())?,
            order,
            from: page.or_default("from")?,
            limit: page.optional("limit")?.unwrap_or(PAGE_ROWS),
            rows: Vec::new(),
            read: 0,
            looked_up: 0,
            is_cut: false,
        };
        page.end()?;
        members.end()?;
        query.check_states()?;
        Ok(query)
    }

    fn check_states(&self) -> Answered<()> {
        let on_state = Vec::from_iter(self.conditions.iter().filter(|it| it.field == "state"));
        let is_asked = |state: &&&str| on_state.iter().all(|it| it.holds(&Value::from(**state)));
        match self.kind.closed.iter().find(is_asked).filter(|_| !on_state.is_empty()) {
            Some(state) => Err(invalid(format!(
                "the filter state can't find {state}, because only open ones are listed; \
                 GET /v1/done and /v1/instances/KEY/trace have the past"
            ))),
            None => Ok(()),
        }
    }

    /// The value that a field must have, if the filter names one.
    pub(super) fn equal(&self, field: &str) -> Option<String> {
        let is_it = |it: &&Condition| {
            it.field == field && matches!(&*it.operator, "$eq" | "$in") && it.values.len() == 1
        };
        Some(text_of(&self.conditions.iter().find(is_it)?.values[0])).filter(|it| !it.is_empty())
    }

    /// Takes a flag out of the filter, because no row has it.
    pub(super) fn take_flag(&mut self, field: &str) -> bool {
        let is_set = self.equal(field).is_some_and(|it| it == "true");
        self.conditions.retain(|it| it.field != field);
        is_set
    }

    /// The conditions that all lists of the API know. None if nothing can fit.
    pub(super) async fn filter(&self, engine: &Engine) -> Answered<Option<v1::Filter>> {
        let mut filter =
            v1::Filter { definition_key: self.equal("processDefinitionId"), ..Default::default() };
        if let Some(number) = self.equal("processDefinitionKey").and_then(|it| it.parse().ok()) {
            match named_by(engine, number, true).await {
                Ok((id, version)) => (filter.definition_key, filter.version) = (Some(id), version),
                Err(status) if status.code() == tonic::Code::NotFound => return Ok(None),
                Err(status) => return Err(status),
            }
        }
        if let Some(text) = self.equal("processInstanceKey").or_else(|| self.equal(self.kind.key)) {
            let Some(key) = text.parse().ok().and_then(|it| key(it).ok()) else { return Ok(None) };
            filter.instance_key = Some(super::variable::instance_of(key));
        }
        (filter.since_ms, filter.before_ms) = self.span();
        Ok(Some(filter))
    }

    /// The time since which and the time before which the rows lie.
    pub(super) fn span(&self) -> (Option<i64>, Option<i64>) {
        let bound = |operators: [&str; 2]| {
            let is_it =
                |it: &&Condition| it.field == self.kind.time && operators.contains(&&*it.operator);
            self.conditions.iter().find(is_it).and_then(|it| millis(it.values[0].as_str()?))
        };
        let (mut since, mut before) =
            (bound(["$gt", "$gte"]), bound(["$lt", "$lte"]).map(|it| it + 1));
        // A later page need not read the earlier ones again.
        if let Some(descends) = self.direction()
            && let Some(at) = self.after.as_ref().and_then(|it| millis(it[0].as_str()?))
        {
            if descends { before = Some(at + 1) } else { since = Some(at) }
        }
        (since.map(|it| it.max(0)), before.map(|it| it.max(1)))
    }

    /// If the API lists the rows in the order that is asked for: whether that descends.
    fn direction(&self) -> Option<bool> {
        match &self.order[..] {
            [(field, descends), _] if field == self.kind.time => Some(*descends),
            _ => None,
        }
    }

    pub(super) fn sorting(&self) -> v1::Sorting {
        v1::Sorting { descending: self.direction() == Some(true), ..Default::default() }
    }

    /// True if a row fits the filter, apart from its variables.
    pub(super) fn fits(&self, row: &Value) -> bool {
        self.conditions.iter().all(|it| it.holds(&row[&it.field]))
    }

    /// True if the variables of the next row must be read.
    pub(super) fn needs_variables(&mut self) -> Answered<bool> {
        self.looked_up += usize::from(!self.on_variables.is_empty());
        if self.looked_up > LOOKUPS_MAX {
            return Err(invalid(format!(
                "the filter {} looks into at most {LOOKUPS_MAX} rows; add other filters, or use \
                 `conditions` on searchable variables under /v1",
                self.kind.variables
            )));
        }
        Ok(!self.on_variables.is_empty())
    }

    pub(super) fn fits_variables(&self, variables: &Map<String, Value>) -> bool {
        let as_text =
            |name: &str| variables.get(name).map_or(Value::Null, |it| it.to_string().into());
        self.on_variables.iter().all(|it| it.holds(&as_text(&it.field)))
    }

    /// Adds a row that fits.
    pub(super) fn keep(&mut self, row: Value) {
        self.rows.push(row);
    }

    /// Adds those of the rows that fit.
    pub(super) fn offer(&mut self, rows: impl IntoIterator<Item = Value>) {
        for row in rows {
            if self.fits(&row) {
                self.keep(row);
            }
        }
    }

    pub(super) fn first_page() -> v1::Page {
        v1::Page { page_size: LIST_ROWS, cursor: None }
    }

    /// The page of the list to read next, after one with so many rows. `is_by_time` says whether the list has
    /// the order of `sorting`.
    pub(super) fn next_page(
        &mut self,
        rows: usize,
        cursor: Option<String>,
        is_by_time: bool,
    ) -> Answered<Option<v1::Page>> {
        self.read += rows.max(READ_ROWS_MIN);
        if cursor.is_none() {
            return Ok(None);
        }
        let is_in_order = is_by_time && self.direction().is_some() && self.before.is_none();
        let found = self.rows.iter().filter(|it| self.is_behind(it)).count();
        if is_in_order && found > self.from.saturating_add(self.limit) {
            self.is_cut = true;
            return Ok(None);
        }
        if self.read >= ROWS_MAX {
            return Err(invalid(format!(
                "this search would read more than {ROWS_MAX} rows; filter by processDefinitionId or a time, \
                 or keep the default order and go on with page.after"
            )));
        }
        Ok(Some(v1::Page { cursor, ..Self::first_page() }))
    }

    fn place_of(&self, row: &Value) -> Vec<Value> {
        self.order.iter().map(|(field, _)| row[field].clone()).collect()
    }

    /// What has no value comes last, in either direction.
    fn compare(&self, one: &[Value], other: &[Value]) -> Ordering {
        let by_field = |((field, descends), (one, other)): (&(String, bool), (&Value, &Value))| {
            let order = compare(field, one, other);
            let order = if *descends { order.reverse() } else { order };
            one.is_null().cmp(&other.is_null()).then(order)
        };
        let mut orders = self.order.iter().zip(one.iter().zip(other)).map(by_field);
        orders.find(|it| it.is_ne()).unwrap_or(Ordering::Equal)
    }

    fn is_behind(&self, row: &Value) -> bool {
        self.after.as_ref().is_none_or(|it| self.compare(&self.place_of(row), it).is_gt())
    }

    /// The rows of the page, and what Camunda says about it.
    pub(super) fn page(mut self) -> (Vec<Value>, Value) {
        let all = std::mem::take(&mut self.rows);
        let total = all.len();
        let rows = all.into_iter().filter(|it| self.is_behind(it));
        let mut rows = Vec::from_iter(rows.map(|it| (self.place_of(&it), it)));
        rows.sort_by(|one, other| self.compare(&one.0, &other.0));
        if let Some(before) = &self.before {
            rows.retain(|it| self.compare(&it.0, before).is_lt());
            rows.drain(..rows.len().saturating_sub(self.limit));
        }
        let (places, rows): (Vec<_>, Vec<_>) =
            rows.into_iter().skip(self.from).take(self.limit).unzip();
        let is_resumed = self.after.is_some() && self.direction().is_some();
        let mut page = json!({"totalItems": total, "hasMoreTotalItems": self.is_cut || is_resumed});
        for (name, place) in [("startCursor", places.first()), ("endCursor", places.last())] {
            if let Some(place) = place {
                page[name] = BASE64_STANDARD.encode(json!(place).to_string()).into();
            }
        }
        (rows, page)
    }

    pub(super) fn reply(self) -> Response {
        let (rows, page) = self.page();
        reply(&rows, &page)
    }
}

pub(super) fn reply(rows: &[Value], page: &Value) -> Response {
    json(&json!({"items": rows, "page": page}))
}

/// A row without the members that are null, as Camunda 8.8 writes it.
pub(super) fn row(mut members: Value) -> Value {
    if let Some(members) = members.as_object_mut() {
        members.retain(|_, it| !it.is_null());
    }
    members
}

pub(super) fn date(ms: i64) -> String {
    time(ms, "Z")
}

fn order_of(kind: &Kind, members: &mut Members) -> Answered<Vec<(String, bool)>> {
    let mut order = Vec::new();
    for mut it in members.list("sort")? {
        let field: String = it.required("field")?;
        kind.check("sort field", &field, "")?;
        let descends = match it.or_default::<String>("order")?.to_lowercase().as_str() {
            "" | "asc" => false,
            "desc" => true,
            _ => return Err(it.wrong("order", "must be ASC or DESC")),
        };
        it.end()?;
        order.push((field, descends));
    }
    if order.is_empty() && !kind.time.is_empty() {
        order.push((kind.time.to_owned(), false));
    }
    order.push((kind.key.to_owned(), order.last().is_some_and(|it| it.1)));
    Ok(order)
}

/// The place that a cursor names.
fn place_in(page: &mut Members, name: &str, fields: usize) -> Answered<Option<Vec<Value>>> {
    let Some(text) = page.optional::<String>(name)? else { return Ok(None) };
    let bytes = BASE64_STANDARD.decode(text).unwrap_or_default();
    let place = serde_json::from_slice::<Vec<Value>>(&bytes).ok().filter(|it| it.len() == fields);
    place.map(Some).ok_or_else(|| page.wrong(name, "is no cursor of this search and order"))
}

fn is_time(field: &str) -> bool {
    field.ends_with("Date") || field.ends_with("Time")
}

fn text_of(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// Keys and numbers are compared as numbers, and all else as text.
fn compare(field: &str, one: &Value, other: &Value) -> Ordering {
    let are_numbers = field.ends_with("Key") || one.is_number();
    let (one, other) = (text_of(one), text_of(other));
    match (one.parse::<i64>(), other.parse::<i64>()) {
        (Ok(one), Ok(other)) if are_numbers => one.cmp(&other),
        _ => one.cmp(&other),
    }
}

impl Condition {
    /// The conditions on one field: a plain value, or an object of operators.
    fn all_of(field: &str, value: Value, is_time: bool) -> Answered<Vec<Self>> {
        let operators = match value {
            Value::Object(operators) => operators,
            plain => Map::from_iter([("$eq".to_owned(), plain)]),
        };
        // The Java client sends an empty list for each operator that was not used.
        let is_used = |it: &(String, Value)| !it.1.is_null() && it.1 != json!([]);
        let of = |(operator, value): (String, Value)| {
            let wrong = || invalid(format!("the filter {field} can't take this {operator}"));
            let is_plain = |it: &Value| it.is_string() || it.is_number() || it.is_boolean();
            let mut values = match (operator.as_str(), value) {
                ("$in" | "$notIn", Value::Array(all)) if all.len() <= VALUES_MAX => all,
                ("$exists", it @ Value::Bool(_))
                | ("$eq" | "$neq" | "$gt" | "$gte" | "$lt" | "$lte", it) => vec![it],
                ("$like", Value::String(it)) if it.len() <= PATTERN_BYTES_MAX && !is_time => {
                    vec![it.into()]
                }
                _ => return Err(wrong()),
            };
            for it in &mut values {
                if is_time && operator != "$exists" {
                    *it = date(it.as_str().and_then(millis).ok_or_else(wrong)?).into();
                }
                is_plain(it).then_some(()).ok_or_else(wrong)?;
            }
            Ok(Self { field: field.to_owned(), operator, values })
        };
        operators.into_iter().filter(is_used).map(of).collect()
    }

    /// A list fits if one of its items does.
    fn holds(&self, found: &Value) -> bool {
        let found = match found {
            Value::Null => &[][..],
            Value::Array(items) => &items[..],
            one => std::slice::from_ref(one),
        };
        let any = |is_wanted: fn(Ordering) -> bool| {
            let fits =
                |it| self.values.iter().any(|value| is_wanted(compare(&self.field, it, value)));
            found.iter().any(fits)
        };
        match self.operator.as_str() {
            "$exists" => self.values[0] != found.is_empty(),
            "$neq" | "$notIn" => !any(Ordering::is_eq),
            "$gt" => any(Ordering::is_gt),
            "$gte" => any(Ordering::is_ge),
            "$lt" => any(Ordering::is_lt),
            "$lte" => any(Ordering::is_le),
            "$like" => found.iter().any(|it| is_like(&text_of(it), &text_of(&self.values[0]))),
            _ => any(Ordering::is_eq),
        }
    }
}

/// In a pattern, `*` stands for any text and `?` for one character, unless a backslash stands before it.
fn is_like(text: &str, pattern: &str) -> bool {
    let (text, mut pattern) = (Vec::from_iter(text.chars()), pattern.chars());
    // For each length: whether the pattern so far fits that much of the text.
    let mut fits = vec![false; text.len() + 1];
    fits[0] = true;
    while let Some(sign) = pattern.next() {
        if sign == '*' {
            let first = fits.iter().position(|it| *it).unwrap_or(fits.len());
            fits[first..].fill(true);
            continue;
        }
        let wanted = if sign == '\\' { pattern.next().unwrap_or(sign) } else { sign };
        for at in (0..text.len()).rev() {
            fits[at + 1] = fits[at] && (sign == '?' || text[at] == wanted);
        }
        fits[0] = false;
    }
    fits[text.len()]
}
