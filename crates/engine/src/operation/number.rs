//! Says which number a request gets. The number becomes its business key.
//!
//! Nothing is counted here: partition 0 counts for the whole cluster, so that no number is given twice.

use bpmn::{NumberPart, NumberRule};
use jiff::Timestamp;
use jiff::civil::Date;

use super::start;
use crate::command::{Command, StartInstance};
use crate::ctx::Ctx;
use crate::instance::Instance;
use crate::key::Millis;
use crate::library::Library;
use crate::limits::Limits;
use crate::model::Model;
use crate::record::NumberSeries;
use crate::rejection::Rejection;

/// The series from which a start takes its business key. None if it brings one, or if its process has no
/// rule.
///
/// # Errors
/// What the start itself would be refused for, so that a form with a mistake uses up no number. A
/// business key that looks like a number of the rule is refused too, because another request may get it.
pub fn series_for(
    model: &Model,
    library: &dyn Library,
    command: StartInstance,
    now: Millis,
    limits: &Limits,
) -> Result<Option<NumberSeries>, Rejection> {
    let Some(rule) = &model.definition().policies.number else { return Ok(None) };
    match &command.business_key {
        // A called instance shares the number of its caller.
        Some(key) if command.parent.is_none() && is_number(model, key) => {
            let reason = format!(
                "the business key {key} looks like a number that {} gives out; send another one, or none",
                command.definition.key
            );
            return Err(Rejection::StartNotPossible { reason });
        }
        Some(_) => return Ok(None),
        None => {}
    }
    let today = today(library, now).map_err(|reason| Rejection::StartNotPossible { reason })?;
    let series = series_on(rule, today);
    let command = StartInstance { business_key: Some(series.number(1)), ..command };
    let (unborn, tried) = (Instance::unborn(command.key), Command::Start(command.clone()));
    start::start(&mut Ctx::new(model, library, &unborn, now, limits, &tried), &command)?;
    Ok(Some(series))
}

/// True if a business key has the form of the numbers that a process gives out.
#[must_use]
pub fn is_number(model: &Model, key: &str) -> bool {
    model.definition().policies.number.as_ref().is_some_and(|rule| fits(rule, key))
}

fn fits(rule: &NumberRule, key: &str) -> bool {
    let are_digits = |text: &str| text.bytes().all(|it| it.is_ascii_digit());
    let counter = rule.parts.iter().try_fold(key, |rest, part| {
        let digits = match part {
            NumberPart::Text(text) => return rest.strip_prefix(text.as_str()),
            NumberPart::Year => 4,
            NumberPart::ShortYear | NumberPart::Month | NumberPart::Day => 2,
        };
        rest.split_at_checked(digits).filter(|it| are_digits(it.0)).map(|it| it.1)
    });
    counter.is_some_and(|it| it.len() >= usize::from(rule.digits) && are_digits(it))
}

/// The day in the zone of the calendar.
fn today(library: &dyn Library, now: Millis) -> Result<Date, String> {
    let zone = library.directory().calendar.zone()?;
    let at = i64::try_from(now.0).ok().and_then(|it| Timestamp::from_millisecond(it).ok());
    Ok(zone.to_datetime(at.ok_or("the time has no date")?).date())
}

fn series_on(rule: &NumberRule, day: Date) -> NumberSeries {
    let parts = rule.parts.iter().map(|part| match part {
        NumberPart::Text(text) => text.clone(),
        NumberPart::Year => format!("{:04}", day.year()),
        NumberPart::ShortYear => format!("{:02}", day.year() % 100),
        NumberPart::Month => format!("{:02}", day.month()),
        NumberPart::Day => format!("{:02}", day.day()),
    });
    NumberSeries { beginning: parts.collect(), digits: rule.digits }
}
