//! What every call to one receiver passes: its limit, its circuit breaker, the rest that it has asked
//! for, and the timeout.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::Semaphore;
use tokio::time::{Instant, timeout_at};

/// Calls in a row that do not reach the receiver, after which the breaker opens.
const FAILURES_MAX: u32 = 5;

/// How long an open breaker lets no call through. Then it lets one try.
const OPEN: Duration = Duration::from_secs(1);

/// Longest time for which the `Retry-After` of one call holds back the first attempts of all others.
const REST_MAX: Duration = Duration::from_secs(300);

/// Why a call has no answer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CallFailed {
    /// The reason.
    pub message: String,
    /// True if the same call would fail again.
    pub is_final: bool,
    /// The receiver wants no repeat before so many milliseconds have passed.
    pub retry_after_ms: u64,
    /// True if the receiver seems to be down for all calls.
    pub(crate) is_down: bool,
    /// How far the call came.
    pub trouble: CallTrouble,
}

/// How far a failed call came.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CallTrouble {
    /// It was not made, to spare the receiver.
    HeldBack,
    /// There was no connection, or the server did not let us in.
    Unreachable,
    /// No answer came in time.
    TimedOut,
    /// The receiver did not take it. It may have said so with a status of HTTP or SMTP.
    Refused(Option<u16>),
}

impl CallFailed {
    /// This call failed, and the next one may not.
    pub fn once(message: impl Into<String>) -> Self {
        let (message, trouble) = (message.into(), CallTrouble::Refused(None));
        Self { message, is_final: false, retry_after_ms: 0, is_down: false, trouble }
    }

    pub(crate) fn down(message: impl Into<String>) -> Self {
        Self { is_down: true, trouble: CallTrouble::Unreachable, ..Self::once(message) }
    }

    /// Another attempt would fail too.
    pub fn for_good(message: impl Into<String>) -> Self {
        Self { is_final: true, ..Self::once(message) }
    }

    /// The same failure, with the wait that the headers of its answer ask for.
    pub(crate) fn with_wait_of(self, headers: &hyper::HeaderMap) -> Self {
        Self { retry_after_ms: crate::retry_after::asked_ms(headers), ..self }
    }

    /// The same failure, with the status of its answer.
    pub(crate) fn with_status(self, status: u16) -> Self {
        Self { trouble: CallTrouble::Refused(Some(status)), ..self }
    }

    /// The connection failed. The innermost error says best why.
    pub(crate) fn unreachable(error: &(dyn std::error::Error + 'static)) -> Self {
        let cause = std::iter::successors(Some(error), |it| it.source()).last().unwrap_or(error);
        Self::down(format!("no connection: {cause}"))
    }
}

/// How long a call may take.
#[derive(Debug, Clone, Copy, Default)]
pub struct Patience {
    /// Its time, if that is not the time of its endpoint.
    pub timeout_ms: Option<u64>,
    /// True if the wait for room counts too, because a person waits.
    pub is_urgent: bool,
}

/// Counts of one endpoint on this node.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct EndpointFigures {
    /// Calls that were answered.
    pub answered: u64,
    /// Calls that were made and failed.
    pub failed: u64,
    /// Calls that were not made, because the breaker was open or there was no room in time.
    pub turned_away: u64,
    /// Time of all calls that were made.
    pub seconds: f64,
    /// Calls under way.
    pub under_way: u64,
    /// Open breakers.
    pub open_breakers: u64,
}

pub(crate) struct Gate {
    timeout_ms: u64,
    pub(crate) calls_max: usize,
    room: Semaphore,
    /// While the breaker is open, only the call that holds this may try.
    probe: tokio::sync::Mutex<()>,
    outage: Mutex<Option<Outage>>,
    /// The receiver has asked to be left alone until then.
    rests_until: Mutex<Option<Instant>>,
    pub(crate) counts: Arc<Mutex<EndpointFigures>>,
}

/// Calls in a row that did not reach the receiver.
#[derive(Clone)]
struct Outage {
    failures: u32,
    last_at: Instant,
    last_message: String,
}

pub(crate) fn lock<T>(value: &Mutex<T>) -> MutexGuard<'_, T> {
    value.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Gate {
    pub(crate) fn new(
        config: &crate::config::EndpointConfig,
        counts: Arc<Mutex<EndpointFigures>>,
    ) -> Self {
        let (timeout_ms, calls_max) = (config.attempt_ms(), config.calls_max as usize);
        Self {
            timeout_ms,
            calls_max,
            room: Semaphore::new(calls_max),
            probe: Default::default(),
            outage: Mutex::default(),
            rests_until: Mutex::default(),
            counts,
        }
    }

    /// Adds what is true of this gate now.
    pub(crate) fn add_to(&self, mut figures: EndpointFigures) -> EndpointFigures {
        figures.under_way += (self.calls_max - self.room.available_permits()) as u64;
        figures.open_breakers += u64::from(self.broken().is_some());
        figures
    }

    /// Waits until the receiver wants calls again.
    pub(crate) async fn rested(&self) {
        let end = || lock(&self.rests_until).filter(|it| *it > Instant::now());
        while let Some(end) = end() {
            tokio::time::sleep_until(end).await;
        }
    }

    /// Notes the wait that a failure asks for. A person does not wait for longer than one attempt may take,
    /// and hears the failure instead.
    fn heed(&self, failed: &mut CallFailed, patience: Patience) {
        let timeout_ms = patience.timeout_ms.unwrap_or(self.timeout_ms);
        failed.is_final |= patience.is_urgent && failed.retry_after_ms > timeout_ms;
        let end = Instant::now() + Duration::from_millis(failed.retry_after_ms).min(REST_MAX);
        let mut rests_until = lock(&self.rests_until);
        *rests_until = Some(end).max(*rests_until);
    }

    fn broken(&self) -> Option<Outage> {
        lock(&self.outage).clone().filter(|it| it.failures >= FAILURES_MAX)
    }

    fn turn_away(&self, message: String) -> CallFailed {
        lock(&self.counts).turned_away += 1;
        CallFailed { trouble: CallTrouble::HeldBack, ..CallFailed::once(message) }
    }

    pub(crate) async fn pass(
        &self,
        patience: Patience,
        call: impl Future<Output = Result<String, CallFailed>>,
    ) -> Result<String, CallFailed> {
        let timeout_ms = patience.timeout_ms.unwrap_or(self.timeout_ms);
        let deadline = || Instant::now() + Duration::from_millis(timeout_ms);
        let entry = async {
            let place = self.room.acquire().await;
            let probe = if self.broken().is_some() { Some(self.probe.lock().await) } else { None };
            (place, probe.filter(|_| self.broken().is_some()))
        };
        let until = patience.is_urgent.then(deadline);
        let entered = match until {
            Some(until) => timeout_at(until, entry).await.map_err(|_| {
                self.turn_away(format!(
                    "not called, because other calls left no room within {timeout_ms} ms"
                ))
            })?,
            None => entry.await,
        };
        if let Some(outage) = self.broken().filter(|it| it.last_at.elapsed() < OPEN) {
            drop(entered);
            // Each failure is written to the log. A backlog that fails at full speed would slow all others.
            if !patience.is_urgent {
                tokio::time::sleep(OPEN).await;
            }
            return Err(self.turn_away(format!(
                "not called, because the circuit breaker is open after: {}",
                outage.last_message
            )));
        }
        let since = Instant::now();
        let answer = timeout_at(until.unwrap_or_else(deadline), call).await;
        let mut answer = answer.unwrap_or_else(|_| {
            // One impatient handler must not open the breaker for all others.
            let is_down = timeout_ms >= self.timeout_ms;
            Err(CallFailed {
                is_down,
                trouble: CallTrouble::TimedOut,
                ..CallFailed::once(format!("no answer within {timeout_ms} ms"))
            })
        });
        if let Err(failed) = &mut answer {
            self.heed(failed, patience);
        }
        let (mut counts, mut outage) = (lock(&self.counts), lock(&self.outage));
        counts.seconds += since.elapsed().as_secs_f64();
        counts.answered += u64::from(answer.is_ok());
        counts.failed += u64::from(answer.is_err());
        let failures = outage.as_ref().map_or(1, |it| it.failures + 1);
        let down = answer.as_ref().err().filter(|it| it.is_down);
        *outage = down.map(|it| Outage {
            failures,
            last_at: Instant::now(),
            last_message: it.message.clone(),
        });
        answer
    }
}

#[cfg(test)]
mod tests {
    use futures::future::{join_all, pending};

    use super::*;
    use crate::config::EndpointConfig;

    fn gate(calls_max: u64) -> Gate {
        Gate::new(&EndpointConfig { calls_max, ..Default::default() }, Arc::default())
    }

    #[tokio::test(start_paused = true)]
    async fn an_open_breaker_lets_one_call_try_and_closes_after_its_answer() {
        let gate = gate(10);
        let hang = |count| join_all((0..count).map(|_| gate.pass(Patience::default(), pending())));
        hang(5).await;
        tokio::time::sleep(OPEN).await;
        hang(10).await;
        let counts = gate.add_to(*lock(&gate.counts));
        assert_eq!((counts.failed, counts.turned_away, counts.open_breakers), (6, 9, 1));
        tokio::time::sleep(OPEN).await;
        let answers =
            join_all((0..10).map(|_| gate.pass(Patience::default(), async { Ok(String::new()) })))
                .await;
        assert!(answers.iter().all(Result::is_ok) && gate.broken().is_none());
    }

    #[tokio::test(start_paused = true)]
    async fn a_receiver_gets_the_rest_that_it_asks_for_and_no_person_waits_for_that() {
        for (retry_after_ms, rest_s, is_final) in
            [(0, 0, false), (2_000, 2, false), (8_000, 8, true), (u64::MAX, 300, true)]
        {
            let (gate, since) = (gate(1), Instant::now());
            let busy = async { Err(CallFailed { retry_after_ms, ..CallFailed::once("busy") }) };
            let failed = gate.pass(Patience { timeout_ms: None, is_urgent: true }, busy).await;
            gate.rested().await;
            assert_eq!(
                (since.elapsed().as_secs(), failed.unwrap_err().is_final),
                (rest_s, is_final)
            );
        }
    }

    #[tokio::test(start_paused = true)]
    async fn only_a_mail_server_may_take_minutes() {
        let mail = serde_json::json!({"notices": {"channel": "mail"}});
        for (config, is_patient) in [(mail, true), (serde_json::json!({}), false)] {
            let gate = Gate::new(&serde_json::from_value(config).unwrap(), Arc::default());
            let slow = async {
                tokio::time::sleep(Duration::from_secs(400)).await;
                Ok(String::new())
            };
            assert_eq!(gate.pass(Patience::default(), slow).await.is_ok(), is_patient);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn only_an_urgent_call_loses_time_while_it_waits_for_room() {
        let gate = gate(1);
        let call = |is_urgent| {
            gate.pass(Patience { timeout_ms: None, is_urgent }, async {
                tokio::time::sleep(Duration::from_secs(3)).await;
                Ok(String::new())
            })
        };
        let answers = join_all([false, false, true, false].map(call)).await;
        assert_eq!(
            answers.iter().map(Result::is_ok).collect::<Vec<_>>(),
            [true, true, false, true]
        );
    }
}
