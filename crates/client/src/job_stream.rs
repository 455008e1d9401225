//! Jobs and their results over one stream.

use bytes::Bytes;
use futures::channel::mpsc::UnboundedSender;
use prost::Message;
use proto::v1;
use tonic::{Status, Streaming};

use crate::{Client, Error};

/// A stream of jobs from one node. If it is dropped, the jobs that were not reported are offered again.
#[derive(Debug)]
pub struct JobStream {
    reports: UnboundedSender<Bytes>,
    replies: Streaming<Bytes>,
}

impl Client {
    /// Opens a stream of jobs. It never has more than `jobs_max` jobs that are not reported.
    ///
    /// # Errors
    /// As [`Client::call`].
    pub async fn stream_jobs(&self, wanted: v1::ActivateJobsRequest) -> Result<JobStream, Error> {
        let first = v1::StreamJobsRequest { open: Some(wanted), report: None }.encode_to_vec();
        let (reports, replies) =
            self.nodes.duplex(proto::STREAM_JOBS, first.into(), self.patience(false, 0)).await?;
        Ok(JobStream { reports, replies })
    }
}

impl JobStream {
    /// Waits for jobs, or for the receipts of results.
    ///
    /// # Errors
    /// If the stream has ended. Open a new one. Results without a receipt can be sent again.
    pub async fn receive(&mut self) -> Result<v1::StreamJobsReply, Error> {
        let reply = self
            .replies
            .message()
            .await
            .and_then(|it| it.ok_or_else(|| Status::unavailable("it has ended")));
        Message::decode(reply.map_err(|status| Error::of_status(&status, "the stream"))?)
            .map_err(Error::unreadable)
    }

    /// Sends results. Each is durable once its receipt has come.
    pub fn report(&self, results: Vec<v1::JobResult>) {
        if !results.is_empty() {
            let report = Some(v1::ReportJobsRequest { request_id: None, results });
            // If the stream has ended, `receive` says so.
            let _ended = self.reports.unbounded_send(
                v1::StreamJobsRequest { open: None, report }.encode_to_vec().into(),
            );
        }
    }
}
