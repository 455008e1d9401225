//! `quorate.v1.ClockService`: reads and moves the clock of `quorate dev`.

use std::time::Duration;

use engine::Millis;
use jiff::tz::TimeZone;
use jiff::{Span, Timestamp};
use proto::v1;

use super::Methods;
use crate::error::{Answered, ApiError};
use crate::test_clock::{Goal, Moved, TestClock};
use crate::{Api, check};
use reads::convert::millis;

/// The wait for a handler if a request names none.
const WAIT_MS: u64 = 10_000;
/// Longest wait for a handler.
const WAIT_MS_MAX: u64 = 60_000;
/// The clock runs while a caller thinks, so a time that is only this far back counts as now.
const PAST_MS_MAX: i64 = 10_000;
/// The year 3000 begins. Timers need room behind the present.
const END_MS: i64 = 32_503_680_000_000;
/// Most entries of `open`.
const OPEN_MAX: usize = 20;

pub(super) fn methods(to: &mut Methods) {
    to.method(async |api: Api, _: v1::GetClockRequest| get_clock(&api)).method(advance_clock);
}

fn clock_of(api: &Api) -> Answered<&TestClock> {
    api.serving()?;
    api.local.as_ref().and_then(|it| it.test_clock.as_ref()).ok_or_else(|| {
        let message = "this server keeps the real time; only quorate dev has a clock to move";
        ApiError::new("NO_TEST_CLOCK", message)
    })
}

fn get_clock(api: &Api) -> Answered<v1::Clock> {
    let clock = clock_of(api)?;
    let next_due_ms = clock.backlog()?.next_due.map(millis);
    Ok(v1::Clock { now_ms: millis(clock.now()), next_due_ms })
}

async fn advance_clock(
    api: Api,
    request: v1::AdvanceClockRequest,
) -> Answered<v1::AdvanceClockReply> {
    let clock = clock_of(&api)?;
    let id = check::request_id(request.request_id.as_deref())?;
    let wait = match check::number("wait_ms", request.wait_ms, 0, WAIT_MS_MAX)? {
        0 => Duration::from_millis(WAIT_MS),
        asked => Duration::from_millis(asked),
    };
    let Moved { backlog, shortfall } = match (request.by, request.to_ms) {
        (Some(_), Some(_)) => {
            return Err(ApiError::invalid("by does not go with to; send one of them"));
        }
        (Some(by), None) => {
            clock.advance((id, Goal::By(check::id("by", by)?)), time_of, wait).await?
        }
        (None, Some(to)) => clock.advance((id, Goal::To(to)), time_of, wait).await?,
        (None, None) => clock.settle(wait).await?,
    };
    let mut open = Vec::from_iter(shortfall.into_iter().chain(backlog.unsettled()));
    let settled = open.is_empty();
    open.extend(clock.failed_calls(&backlog)?);
    open.truncate(OPEN_MAX);
    let next_due_ms = backlog.next_due.map(millis);
    Ok(v1::AdvanceClockReply { now_ms: millis(clock.now()), settled, open, next_due_ms })
}

fn time_of(goal: &Goal, now: Millis) -> Answered<Millis> {
    let present = Timestamp::from_millisecond(millis(now)).unwrap_or(Timestamp::MAX);
    let end = match goal {
        Goal::To(to) if *to < millis(now) - PAST_MS_MAX => {
            let message =
                format!("to is in the past; the clock shows {present} and never goes back");
            return Err(ApiError::invalid(message));
        }
        Goal::To(to) => *to,
        Goal::By(by) => {
            let span = by.parse().ok().filter(|it: &Span| !it.is_negative()).ok_or_else(|| {
                let message =
                    format!("by is {by:?}; send a duration forward, such as P2D or PT90M");
                ApiError::invalid(message)
            })?;
            let end = present.to_zoned_datetime(TimeZone::UTC).checked_add(span);
            end.map_or(i64::MAX, |it| it.timestamp().as_millisecond())
        }
    };
    if end >= END_MS {
        return Err(ApiError::invalid("the clock stays before the year 3000; move it less far"));
    }
    Ok(Millis(u64::try_from(end).unwrap_or_default()))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// 2027-01-31T00:00:00Z.
    const NOW: Millis = Millis(1_801_353_600_000);
    const DAY_MS: u64 = 86_400_000;

    fn by(duration: &str) -> Option<u64> {
        time_of(&Goal::By(duration.to_owned()), NOW).ok().map(|end| end.0 - NOW.0)
    }

    #[test]
    fn a_duration_goes_forward_by_the_calendar() {
        assert_eq!(by("P2D"), Some(2 * DAY_MS));
        assert_eq!(by("P1M"), Some(28 * DAY_MS));
        assert_eq!(by("PT0.5S"), Some(500));
        assert_eq!(by("PT0S"), Some(0));
        for wrong in ["-P1D", "soon", "2", "P1000Y", "P19000Y", "P99999999999999999999D"] {
            assert_eq!(by(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn a_time_may_have_only_just_passed() {
        let to = |ms: i64| time_of(&Goal::To(millis(NOW) + ms), NOW).is_ok();
        assert!(to(1) && to(-PAST_MS_MAX));
        assert!(!to(-PAST_MS_MAX - 1) && !to(END_MS));
    }
}
