//! Converts the calendar between the API, files and the directory.

use std::collections::BTreeMap;

use engine::{Calendar, EntryProblem, WEEKDAYS, problems_of_calendar, weekday};
use proto::v1;

/// The calendar in the form of the API.
pub(crate) fn calendar(calendar: Calendar) -> v1::Calendar {
    let week = WEEKDAYS.iter().zip(calendar.week).filter(|(_, works)| *works);
    let weekdays = week.map(|(name, _)| (*name).to_owned()).collect();
    let (workdays, holidays): (Vec<_>, Vec<_>) =
        calendar.dates.into_iter().partition(|(_, works)| *works);
    let names = |dates: Vec<(String, bool)>| dates.into_iter().map(|(date, _)| date).collect();
    let (holidays, workdays) = (names(holidays), names(workdays));
    v1::Calendar { time_zone: calendar.time_zone, weekdays, holidays, workdays }
}

/// The calendar of a file, or everything that is wrong with it.
pub(super) fn calendar_of(given: v1::Calendar) -> Result<Calendar, Vec<EntryProblem>> {
    let mut wrong = Vec::new();
    let mut week = [false; 7];
    for name in &given.weekdays {
        match weekday(name) {
            Some(day) => week[day] = true,
            None => {
                let message = format!("weekdays has {name:?}; write {}", WEEKDAYS.join(", "));
                wrong.push(EntryProblem::new("value-unknown", &["weekdays", name], message));
            }
        }
    }
    let mut dates = BTreeMap::new();
    let holidays = given.holidays.into_iter().map(|date| (date, false));
    for (date, works) in holidays.chain(given.workdays.into_iter().map(|date| (date, true))) {
        if dates.insert(date.clone(), works) == Some(!works) {
            let message = format!("{date} is a holiday and a workday; leave it in one list");
            wrong.push(EntryProblem::new("date-twice", &[&date], message));
        }
    }
    let calendar = Calendar { time_zone: given.time_zone, week, dates };
    wrong.extend(problems_of_calendar(&calendar));
    if wrong.is_empty() { Ok(calendar) } else { Err(wrong) }
}
