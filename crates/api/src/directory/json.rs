//! A directory as JSON. Entries are read one by one, so that an error in one does not hide errors
//! in others, and lists are counted while they are read.

#[path = "../../../earlier/included/absences.rs"]
mod earlier_absences;

use std::marker::PhantomData;

use engine::{DEPARTMENTS_MAX, EntryProblem, PEOPLE_MAX};
use proto::json::Typed;
use proto::text::line_ends;
use serde::de::{Error, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::Value;
use serde_json::value::RawValue;

use super::calendar::{calendar, calendar_of};
use super::file::Entries;
use crate::input::Unreadable;

/// Most bytes of a person, a department or the calendar.
const ENTRY_BYTES_MAX: usize = 1536 * 1024;
/// The case of all that the reader of JSON refuses.
const INVALID: &str = "json-invalid";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Document<'a> {
    #[serde(default)]
    operator: Option<Operator>,
    #[serde(default)]
    replace: bool,
    #[serde(default, borrow)]
    people: Counted<&'a RawValue, PEOPLE_MAX>,
    #[serde(default, borrow)]
    departments: Counted<&'a RawValue, DEPARTMENTS_MAX>,
    #[serde(default)]
    removed_people: Counted<String, PEOPLE_MAX>,
    #[serde(default)]
    removed_departments: Counted<String, PEOPLE_MAX>,
    #[serde(default, borrow)]
    calendar: Option<&'a RawValue>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Operator {
    user: String,
    #[serde(default)]
    groups: Counted<String, PEOPLE_MAX>,
}

pub(super) fn read(entries: &mut Entries, text: &str) -> Result<(), Unreadable> {
    let document: Document<'_> = serde_json::from_str(text).map_err(|error| {
        let line = u32::try_from(error.line()).unwrap_or(u32::MAX);
        Unreadable::at(line, INVALID, format!("not as expected: {error}"))
    })?;
    for (line, value) in values(text, &document.departments.0) {
        if let Some(department) = entry(entries, value?, line) {
            entries.department(department, line);
        }
    }
    entries.asked.edit.people.reserve_exact(document.people.0.len());
    for (line, value) in values(text, &document.people.0) {
        let value = earlier_absences::as_today(value?, false);
        let keeps_absences = value.get("absences").is_none_or(Value::is_null);
        if let Some(person) = entry(entries, value, line) {
            entries.person(person, keeps_absences, line);
        }
        if entries.is_full() {
            break;
        }
    }
    for (line, value) in values(text, document.calendar.as_slice()) {
        entries.asked.edit.calendar = whole_calendar(entries, value?, line);
    }
    let asked = &mut entries.asked;
    asked.edit.replace = document.replace;
    asked.edit.removed_people = document.removed_people.0;
    asked.edit.removed_departments = document.removed_departments.0;
    asked.operator = document.operator.map(|it| (it.user, it.groups.0));
    Ok(())
}

/// Parts of a text as values, each with the line where it begins.
fn values(
    text: &str,
    parts: &[&RawValue],
) -> impl Iterator<Item = (u32, Result<Value, Unreadable>)> {
    let (mut counted, mut line) = (0, 1);
    parts.iter().map(move |part| {
        let part = part.get();
        let start = part.as_ptr().addr() - text.as_ptr().addr();
        (counted, line) = (start, line + line_ends(&text.as_bytes()[counted..start]));
        let value = match part.len() {
            ..=ENTRY_BYTES_MAX => serde_json::from_str(part).map_err(|it| it.to_string()),
            bytes => Err(format!("the entry has {bytes} bytes, the limit is {ENTRY_BYTES_MAX}")),
        };
        (line, value.map_err(|message| Unreadable::at(line, INVALID, message)))
    })
}

fn entry<T: Typed>(entries: &mut Entries, value: Value, line: u32) -> Option<T> {
    let id = value.get("id").and_then(Value::as_str).map(str::to_owned);
    typed(value).map_err(|problem| entries.wrong(id.as_deref(), line, problem)).ok()
}

fn typed<T: Typed>(value: Value) -> Result<T, EntryProblem> {
    proto::json::typed(value).map_err(|message| EntryProblem::new(INVALID, &[], message))
}

fn whole_calendar(entries: &mut Entries, value: Value, line: u32) -> Option<engine::Calendar> {
    // Missing members get the values of a directory without a calendar.
    let mut whole = proto::json::value(&calendar(engine::Calendar::default()));
    if let (Value::Object(whole), Value::Object(given)) = (&mut whole, value) {
        whole.extend(given);
    }
    let read = typed(whole).map_err(|problem| vec![problem]).and_then(calendar_of);
    let tell = |problem| entries.wrong(Some("calendar"), line, problem);
    read.map_err(|wrong| wrong.into_iter().for_each(tell)).ok()
}

/// A list that is refused at the first entry beyond `MAX`.
struct Counted<T, const MAX: usize>(Vec<T>);

impl<T, const MAX: usize> Default for Counted<T, MAX> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<'de, T: Deserialize<'de>, const MAX: usize> Deserialize<'de> for Counted<T, MAX> {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        from.deserialize_seq(Counting(PhantomData))
    }
}

struct Counting<T, const MAX: usize>(PhantomData<T>);

impl<'de, T: Deserialize<'de>, const MAX: usize> Visitor<'de> for Counting<T, MAX> {
    type Value = Counted<T, MAX>;

    fn expecting(&self, to: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        to.write_str("a list")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Self::Value, A::Error> {
        let mut all = Vec::new();
        while let Some(next) = list.next_element()? {
            if all.len() == MAX {
                return Err(A::Error::custom(format!("more entries than the limit of {MAX}")));
            }
            all.push(next);
        }
        Ok(Counted(all))
    }
}
