//! The filters of a topic. No operation leases by them, so this looks into the list of jobs, leases
//! enough to get some that fit, and gives the others back.

use std::time::Duration;

use proto::v1;
use tokio::time::Instant;
use tonic::Code;

use super::definition_id;
use crate::engine::{Answered, Engine, is_passing, refusal};
use crate::job::Unsent;
use crate::rest::members::Members;
use crate::wire;

/// Most other jobs that one poll leases to get those that fit.
const JOBS_MAX: usize = 100;
/// The largest page of the list of jobs.
const LIST_ROWS: u32 = 1_000;
/// Pause between two looks of a long poll.
const PAUSE: Duration = Duration::from_secs(1);

/// A job fits if it is in each of these lists.
pub(super) struct Choice {
    business_key: Option<String>,
    keys: Vec<Vec<String>>,
    ids: Vec<Vec<String>>,
}

impl Choice {
    /// None if the topic has no filter.
    pub(super) fn take(members: &mut Members) -> Answered<Option<Self>> {
        let business_key = members.optional::<String>("businessKey")?.filter(|it| !it.is_empty());
        let mut lists = |name: &str| -> Answered<Vec<Vec<String>>> {
            let one = members.optional::<String>(name)?.filter(|it| !it.is_empty());
            let lists = [Vec::from_iter(one), members.or_default(&format!("{name}In"))?];
            Ok(lists.into_iter().filter(|it| !it.is_empty()).collect())
        };
        let (keys, ids) = (lists("processDefinitionKey")?, lists("processDefinitionId")?);
        let chooses = business_key.is_some() || !keys.is_empty() || !ids.is_empty();
        Ok(chooses.then_some(Self { business_key, keys, ids }))
    }

    fn fits(&self, key: &str, version: u32, business_key: Option<&str>) -> bool {
        let is_in = |lists: &[Vec<String>], text: &str| {
            lists.iter().all(|list| list.iter().any(|it| it == text))
        };
        self.business_key.as_deref().is_none_or(|it| Some(it) == business_key)
            && is_in(&self.keys, key)
            && is_in(&self.ids, &definition_id(key, version))
    }

    /// Leases jobs that fit. None if there are none within the time of the poll.
    pub(super) async fn lease(
        &self,
        engine: &Engine,
        asked: wire::Poll,
    ) -> Answered<Option<Unsent>> {
        let until = Instant::now() + Duration::from_millis(asked.wait_ms.max(0).cast_unsigned());
        let room = usize::try_from(asked.jobs_max).unwrap_or(0);
        loop {
            if let Some(jobs_max) = self.reach(engine, &asked.job_type, room).await? {
                let poll = wire::Poll { jobs_max, wait_ms: -1, ..asked.clone() };
                let mut unsent = Unsent::first(engine.clone(), poll).await?;
                let mut taken = 0;
                unsent.keep(|it| {
                    let fits = self.fits(
                        &it.definition_key,
                        it.definition_version,
                        it.business_key.as_deref(),
                    );
                    taken += usize::from(fits);
                    fits && taken <= room
                });
                if !unsent.jobs.is_empty() {
                    return Ok(Some(unsent));
                }
            }
            if Instant::now() >= until {
                return Ok(None);
            }
            tokio::time::sleep_until(until.min(Instant::now() + PAUSE)).await;
        }
    }

    /// How many jobs to lease. None if no job that is offered fits.
    async fn reach(&self, engine: &Engine, topic: &str, room: usize) -> Answered<Option<i32>> {
        let request = v1::ListJobsRequest {
            filter: Some(v1::Filter { job_type: Some(topic.to_owned()), ..Default::default() }),
            sorting: Some(v1::Sorting { sort: v1::SortBy::Priority.into(), descending: true }),
            page: Some(v1::Page { page_size: LIST_ROWS, cursor: None }),
            freshness: None,
        };
        let mut found = match engine.call(request).await {
            // As in a plain poll, there are no jobs without a leader.
            Err(status) if is_passing(&status) => return Ok(None),
            found => found?,
        };
        found.jobs.retain(|it| matches!(it.state.as_str(), "offered" | "unserved"));
        let fitting = found.jobs.iter().filter(|it| {
            self.fits(&it.definition_key, it.definition_version, it.business_key.as_deref())
        });
        let fitting = fitting.count();
        let others = found.jobs.len() - fitting;
        if others >= JOBS_MAX && (fitting > 0 || found.truncated) && !self.is_near(&found.jobs) {
            let message = format!(
                "{JOBS_MAX} or more tasks of the topic {topic} that the filter leaves out come first; \
                 start their worker, or give these tasks a topic of their own"
            );
            return Err(refusal(Code::FailedPrecondition, "JOB_NOT_AVAILABLE", message));
        }
        // The partitions take turns, so any of the others may come first.
        let jobs = others.min(JOBS_MAX) + fitting.min(room);
        Ok((fitting > 0).then(|| i32::try_from(jobs).unwrap_or(i32::MAX)))
    }

    /// True if one of the first of these jobs fits.
    fn is_near(&self, jobs: &[v1::JobItem]) -> bool {
        jobs.iter().take(JOBS_MAX).any(|it| {
            self.fits(&it.definition_key, it.definition_version, it.business_key.as_deref())
        })
    }
}
