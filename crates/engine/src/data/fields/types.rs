//! Which values the type of a field takes. No message here quotes a value.

use bpmn::{FieldFormat, FieldType, FormField, RangeUnit};
use expr::{Date, Rounding, Value};

use super::range::{self, RANGE_DAYS_MAX};

/// Most rows of a table, and most items of another list.
pub(crate) const ROWS_MAX: usize = 1_000;
/// The members of an attachment. The last one may be missing.
pub(crate) const OF_FILE: [&str; 3] = ["name", "reference", "digest"];
/// The members of an option that the file does not list. The last one may be missing.
pub(crate) const OF_OPTION: [&str; 2] = ["value", "label"];
/// The ends of the names of pictures that browsers show.
const PICTURES: [&str; 7] = ["jpg", "jpeg", "png", "gif", "webp", "avif", "bmp"];
/// Decimals of money.
const MONEY_DECIMALS: i32 = 2;

/// True for a value that does not fill a field in.
pub(crate) fn is_empty(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::String(text) => text.trim().is_empty(),
        _ => matches!(value, Value::List(items) if items.is_empty()),
    }
}

/// The items of a list, or the value itself. Null has none.
pub(crate) fn items(value: &Value) -> &[Value] {
    match value {
        Value::Null => &[],
        Value::List(items) => items,
        one => std::slice::from_ref(one),
    }
}

/// The member of a row or of an attachment. It is null if it is missing.
pub(crate) fn member<'v>(row: &'v Value, name: &str) -> &'v Value {
    match row {
        Value::Context(members) => members.get(name).unwrap_or(&Value::Null),
        _ => &Value::Null,
    }
}

/// True if a value has the type of a field. This does not look at the cells of a table.
pub(crate) fn fits(field: &FormField, value: &Value) -> bool {
    let is_list = field.multiple || matches!(field.kind, FieldType::Files | FieldType::Table);
    match value {
        Value::Null => true,
        Value::List(all) => {
            is_list && all.len() <= ROWS_MAX && all.iter().all(|it| fits_one(field, it))
        }
        one => !is_list && fits_one(field, one),
    }
}

fn fits_one(field: &FormField, value: &Value) -> bool {
    let is_text = |value: &Value| matches!(value, Value::String(_));
    let has_type = match field.kind {
        FieldType::Text | FieldType::LongText | FieldType::Choice => is_text(value),
        // The form of a node has checks of its own.
        FieldType::Time | FieldType::DateTime if field.is_foreign => is_text(value),
        FieldType::Time => matches!(value, Value::String(text) if is_time(text)),
        FieldType::DateTime => matches!(value, Value::String(text) if is_moment(text)),
        FieldType::Note => field.is_foreign,
        FieldType::Any => true,
        FieldType::Range => range::bounds(field, value).is_some(),
        FieldType::Lookup | FieldType::Request => is_option(value),
        FieldType::People | FieldType::Department => is_text(value) && !is_empty(value),
        FieldType::Number => matches!(value, Value::Number(_)),
        FieldType::Money => matches!(value, Value::Number(_)) && rounded(value) == *value,
        FieldType::YesNo => matches!(value, Value::Bool(_)),
        FieldType::Date => match value {
            Value::String(text) => text.len() == "2027-12-31".len() && text.parse::<Date>().is_ok(),
            other => matches!(other, Value::Date(_)),
        },
        FieldType::Files => {
            let [name, reference, digest] = OF_FILE.map(|it| member(value, it));
            [name, reference].iter().all(|it| is_text(it) && !is_empty(it))
                && (is_text(digest) || *digest == Value::Null)
        }
        FieldType::Table => {
            let is_column = |name: &str| field.columns.iter().any(|it| it.name == name);
            matches!(value, Value::Context(row) if row.keys().all(|name| is_column(name)))
        }
    };
    has_type && field.format.is_none_or(|format| has_format(format, value))
}

fn is_time(text: &str) -> bool {
    text.parse::<jiff::civil::Time>().is_ok_and(|it| it.strftime("%R").to_string() == text)
}

/// True for a date and a time with seconds and an offset, which `date and time` reads too.
fn is_moment(text: &str) -> bool {
    text.parse::<jiff::Timestamp>().is_ok() && text.parse::<expr::DateTime>().is_ok()
}

/// True for an object with a value, perhaps a label, and nothing else.
pub(super) fn is_option(option: &Value) -> bool {
    let [value, label] = OF_OPTION.map(|it| member(option, it));
    matches!(value, Value::String(text) if !text.is_empty())
        && matches!(label, Value::String(_) | Value::Null)
        && matches!(option, Value::Context(all) if all.keys().all(|it| OF_OPTION.contains(&&**it)))
}

fn has_format(format: FieldFormat, value: &Value) -> bool {
    let is_made_of =
        |counts: fn(&char) -> bool, range: std::ops::RangeInclusive<usize>, others: &str| {
            let text = value.to_text();
            is_empty(value)
                || (text.chars().all(|it| counts(&it) || others.contains(it))
                    && range.contains(&text.chars().filter(counts).count()))
        };
    match format {
        FieldFormat::Address | FieldFormat::Capitals => true,
        FieldFormat::Phone => is_made_of(char::is_ascii_digit, 5..=20, " +-()"),
        FieldFormat::Account => is_made_of(char::is_ascii_alphanumeric, 6..=34, " -"),
        FieldFormat::Pictures => {
            let name = member(value, OF_FILE[0]).to_text().to_ascii_lowercase();
            name.rsplit_once('.').is_some_and(|(_, end)| PICTURES.contains(&end))
        }
    }
}

/// The rule that a value breaks if it does not fit a field.
pub(super) fn rule_of(field: &FormField) -> &'static str {
    match (field.kind, field.format) {
        (FieldType::Range, _) => "range",
        (_, Some(FieldFormat::Phone)) => "phone",
        (_, Some(FieldFormat::Account)) => "account",
        (_, Some(FieldFormat::Pictures)) => "picture",
        _ => "type",
    }
}

/// The row and the column of each cell of a table that has the wrong type.
pub(super) fn wrong_cells(table: &FormField, value: &Value) -> Vec<(usize, usize)> {
    let entered = || table.columns.iter().enumerate().filter(|(_, it)| it.calculate.is_none());
    let rows = items(value).iter().enumerate();
    let cells = rows.flat_map(|row| entered().map(move |column| (row, column)));
    let wrong = cells.filter(|((_, row), (_, column))| !fits(column, member(row, &column.name)));
    wrong.map(|((row, _), (column, _))| (row, column)).collect()
}

/// False for a choice with a value that is none of its options.
pub(super) fn is_offered(field: &FormField, value: &Value) -> bool {
    let is_option = |value: &Value| matches!(value, Value::String(text) if field.options.iter().any(|it| it.value == **text));
    field.kind != FieldType::Choice || items(value).iter().all(is_option)
}

/// True if a value has the type of a field and is among its options, also in all cells.
pub(crate) fn takes(field: &FormField, value: &Value) -> bool {
    let takes_row = |row| field.columns.iter().all(|it| takes(it, member(row, &it.name)));
    fits(field, value) && is_offered(field, value) && items(value).iter().all(takes_row)
}

/// The result of a calculation as a value of its field. It is null if it is none.
pub(super) fn of_result(field: &FormField, result: Value) -> Value {
    let value = match result {
        Value::Number(_) if field.kind == FieldType::Money => rounded(&result),
        Value::DateTime(_) if field.kind == FieldType::DateTime => {
            Value::from(result.to_text().as_str())
        }
        Value::Date(_) => Value::from(result.to_text().as_str()),
        other => other,
    };
    if takes(field, &value) { value } else { Value::Null }
}

fn rounded(money: &Value) -> Value {
    match money {
        Value::Number(it) => {
            it.rounded(MONEY_DECIMALS, Rounding::HalfUp).map_or(Value::Null, Value::Number)
        }
        _ => Value::Null,
    }
}

/// What a field takes, in words.
pub(crate) fn expected(field: &FormField) -> String {
    let one = match field.kind {
        _ if field.format == Some(FieldFormat::Phone) => "a phone number with 5 to 20 digits",
        _ if field.format == Some(FieldFormat::Account) => {
            "an account number with 6 to 34 digits and letters"
        }
        _ if field.format == Some(FieldFormat::Pictures) => {
            "the file of a picture, such as a JPG or PNG"
        }
        FieldType::Range => {
            let like = match field.counting.unit {
                RangeUnit::Days => "2027-12-31",
                RangeUnit::HalfDays => "2027-12-31, with am or pm as start_half and end_half",
                RangeUnit::Hours => "2027-12-31T09:30",
            };
            return format!(
                "a start and an end such as {like}, in order and at most {RANGE_DAYS_MAX} days apart"
            );
        }
        FieldType::Lookup | FieldType::Request => "an object with a text as its value",
        FieldType::Note if !field.is_foreign => "nothing, because it is a note",
        FieldType::Text | FieldType::LongText => "a text",
        FieldType::Number => "a number",
        FieldType::Money => "a number with at most two decimals",
        FieldType::Date => "a date such as 2027-12-31",
        FieldType::Time => "a time such as 09:30",
        FieldType::DateTime => "a date and a time such as 2027-12-31T09:30:00Z",
        FieldType::Note | FieldType::Any => "a value",
        FieldType::YesNo => "true or false",
        FieldType::Choice => "the value of an option",
        FieldType::People => "the id of a person",
        FieldType::Department => "the id of a department",
        FieldType::Files => "an object with a name and a reference",
        FieldType::Table if field.is_foreign => "an object",
        FieldType::Table => "an object with no other members than the columns",
    };
    if field.multiple || matches!(field.kind, FieldType::Files | FieldType::Table) {
        format!("a list of at most {ROWS_MAX} items, each {one}")
    } else {
        one.to_owned()
    }
}
