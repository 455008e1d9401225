//! Absences as release 65b7468 wrote them in JSON: with `from_ms` and `until_ms`.

use serde_json::Value;

/// Gives the absences of a person today's members `from` and `until`. If an absence has both forms,
/// `old_wins` says which counts. What is no number stays, so that it is refused under its name.
pub(crate) fn as_today(mut person: Value, old_wins: bool) -> Value {
    let absences = person.get_mut("absences").and_then(Value::as_array_mut);
    for absence in absences.into_iter().flatten().filter_map(Value::as_object_mut) {
        for (old, new) in [("from_ms", "from"), ("until_ms", "until")] {
            let Some(millis) = absence.get(old).and_then(Value::as_u64) else { continue };
            absence.remove(old);
            if old_wins || absence.get(new).is_none_or(Value::is_null) {
                // A time beyond the calendar stood for an absence without end.
                let time = i64::try_from(millis).ok().map(jiff::Timestamp::from_millisecond);
                let time = time.and_then(Result::ok).unwrap_or(jiff::Timestamp::MAX);
                absence.insert(new.to_owned(), time.to_string().into());
            }
        }
    }
    person
}
