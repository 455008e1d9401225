//! Reads the settings that only some types of fields have, and how a process is printed.

use xml::Particulars;

use super::{check_attributes, flag, misplaced, refuse};
use crate::definition::{
    Counting, FieldFormat, FieldType, FormField, OptionSource, PrintTemplate, RangeUnit,
};
use crate::dialect::{At, Context, attribute, elements};
use crate::rules;

/// Most parts of a day that a range counts.
const DAY_PARTS_MAX: usize = 4;
const DAY_MINUTES: u16 = 24 * 60;

const UNITS: [(&str, RangeUnit); 3] =
    [("days", RangeUnit::Days), ("halfdays", RangeUnit::HalfDays), ("hours", RangeUnit::Hours)];
const RECORDS: [&str; 3] = ["timeline", "signatures", "none"];

/// Gives a field whose type is known the settings of that type, and reports those of other types.
pub(super) fn read<'a>(context: &mut Context<'a>, at: At<'a>, field: &mut FormField) {
    use FieldType::{Lookup, Money, Note, Range, Request};
    let ((node, spot), kind) = (at, field.kind);
    let text = |name| attribute(node, name).map(str::to_owned);
    field.format = match attribute(node, "type") {
        Some("phone") => Some(FieldFormat::Phone),
        Some("address") => Some(FieldFormat::Address),
        Some("account") => Some(FieldFormat::Account),
        Some("pictures") => Some(FieldFormat::Pictures),
        _ => flag(context, at, "capitals").then_some(FieldFormat::Capitals),
    };
    field.is_unprinted = !context.boolean(spot, "print", attribute(node, "print"), true);
    if kind == Range {
        field.counting = counting(context, at);
    } else if kind == Request {
        let approved = flag(context, at, "approved");
        field.source = Some(OptionSource::Requests { process: text("process"), approved });
    } else if kind == Lookup {
        field.source = text("endpoint").map(OptionSource::Endpoint);
        if field.source.is_none() {
            let hint = "Write the name of a configured endpoint into the attribute endpoint.";
            let message = "This lookup has no endpoint.";
            let about =
                Particulars { detail: Some("endpoint".to_owned()), ..Particulars::default() };
            context.report_about(rules::FORM_OPTION_INVALID, spot, message, hint, about);
        }
    }
    let is_entered = matches!(kind, Range | Lookup | Request);
    let misfits = [
        ("unit", kind != Range, "only a range has a unit"),
        ("everyDay", kind != Range, "only a range counts days"),
        ("hours", field.counting.unit != RangeUnit::Hours, "only a range in hours counts hours"),
        ("capitals", kind != Money, "only money is written in capitals"),
        ("endpoint", kind != Lookup, "only a lookup has an endpoint"),
        ("process", kind != Request, "only a request has a process"),
        ("approved", kind != Request, "only a request is approved"),
        ("default", is_entered, "a person enters such a field"),
        ("calculate", is_entered, "a person enters such a field"),
    ];
    refuse(context, at, &misfits);
    let of_values = ["required", "default", "calculate", "check"];
    refuse(context, at, &of_values.map(|name| (name, kind == Note, "a note has no value")));
}

fn counting<'a>(context: &mut Context<'a>, at: At<'a>) -> Counting {
    let word = attribute(at.0, "unit").unwrap_or("days");
    let unit = UNITS.iter().find(|it| it.0 == word).map(|it| it.1);
    let hours = attribute(at.0, "hours").map_or(Some(Vec::new()), parts_of_day);
    let parts =
        format!("it must be 1 to {DAY_PARTS_MAX} parts in order, such as 09:00-12:00, 13:00-18:00");
    let misfits = [
        ("unit", unit.is_none(), "it must be days, halfdays or hours"),
        ("hours", hours.is_none(), parts.as_str()),
    ];
    refuse(context, at, &misfits);
    let every_day = flag(context, at, "everyDay");
    Counting { unit: unit.unwrap_or_default(), every_day, hours: hours.unwrap_or_default() }
}

/// None if the text is no list of parts that follow each other.
fn parts_of_day(text: &str) -> Option<Vec<(u16, u16)>> {
    let minutes = |time: &str| {
        let (hour, minute) = time.trim().split_once(':')?;
        let (hour, minute) = (hour.parse::<u8>().ok()?, minute.parse::<u8>().ok()?);
        let all = u16::from(hour) * 60 + u16::from(minute);
        (minute < 60 && all <= DAY_MINUTES).then_some(all)
    };
    let part = |part: &str| {
        let (from, to) = part.split_once('-')?;
        Some((minutes(from)?, minutes(to)?)).filter(|(from, to)| from < to)
    };
    let parts: Vec<(u16, u16)> = text.split([',', '，']).map(part).collect::<Option<_>>()?;
    let is_in_order = parts.windows(2).all(|it| it[0].1 <= it[1].0);
    (is_in_order && parts.len() <= DAY_PARTS_MAX).then_some(parts)
}

/// Reads `form:print`.
pub(super) fn print_template<'a>(context: &mut Context<'a>, at: At<'a>) -> PrintTemplate {
    let (node, spot) = at;
    check_attributes(context, at, &["heading", "footer", "record"]);
    elements(node).for_each(|child| misplaced(context, (child, spot)));
    let word = attribute(node, "record").unwrap_or(RECORDS[0]);
    let record = RECORDS.into_iter().find(|it| *it == word);
    refuse(context, at, &[("record", record.is_none(), "it must be timeline, signatures or none")]);
    let text = |name| attribute(node, name).map(str::to_owned);
    let record = record.unwrap_or(RECORDS[0]);
    PrintTemplate { heading: text("heading"), footer: text("footer"), record }
}
