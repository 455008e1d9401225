//! Serves the calls of other nodes.

use std::sync::Arc;

use actors::request::Failure;
use bytes::Bytes;
use engine::Partition;
use reads::queries::Read;
use reads::tagged;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::Router;

use crate::peer::{Call, Kind};
use crate::raft::{self, Founding};

impl Router {
    /// Serves one call. The error is a text for the other node.
    pub async fn serve(self: &Arc<Self>, founding: &Founding, call: Call) -> Result<Bytes, String> {
        match call.kind {
            Kind::State => return Ok(founding.state().await),
            Kind::Found => return founding.agree(&call.payload).await,
            Kind::Votes => return Ok(raft::tell_votes(&self.groups, &founding.voter)),
            Kind::Account => return self.accounts.answer(&call.payload),
            Kind::Lead => return Ok(answer(&call, |ask| self.lead_here(ask)).await),
            Kind::Members => {
                let change = |change| async move { self.change_members_here(&change).await };
                return Ok(answer(&call, change).await);
            }
            Kind::Move => {
                let moved = |to| async move { self.move_node_here(&to).await };
                return Ok(answer(&call, moved).await);
            }
            _ => {}
        }
        let partition = Partition(call.partition);
        if partition.0 >= Partition::COUNT_MAX {
            return Err(format!("PEER_PROTOCOL: there is no partition {partition}"));
        }
        let group = || {
            self.groups
                .replica(partition)
                .ok_or_else(|| format!("this node does not hold partition {partition}"))
        };
        match call.kind {
            Kind::Ask => Ok(answer(&call, |ask| self.ask_here(partition, ask)).await),
            Kind::Replica => Box::pin(self.serve_replica(&call)).await.map(Bytes::from),
            Kind::Read => Ok(Bytes::from(match Read::decode(&call.payload) {
                Ok(read) => {
                    read.query.encode_answer(self.serve_read(partition, &read, call.timeout).await)
                }
                Err(refusal) => tagged::encode_failure(&refusal),
            })),
            Kind::Backup => Ok(answer(&call, |ask| self.backup_here(partition, ask)).await),
            Kind::AwaitJob => self.serve_await_job(&*group()?, &call.payload, call.timeout).await,
            Kind::Differs => super::sameness::witness(self, &*group()?, &call.payload),
            _ => {
                let is_newest = |leader| self.accounts.is_newest(partition, leader);
                raft::serve(&*group()?, &founding.voter, is_newest, &call).await
            }
        }
    }
}

/// Reads a request, lets `work` carry it out, and encodes the answer.
async fn answer<R: Serialize + DeserializeOwned, A: Serialize, F>(
    call: &Call,
    work: impl FnOnce(R) -> F,
) -> Bytes
where
    F: Future<Output = Result<A, Failure>>,
{
    let working = tagged::decode_request(&call.payload).map(work);
    Bytes::from(match working {
        Ok(working) => tagged::encode_answer(&working.await),
        Err(refusal) => tagged::encode_failure(&refusal),
    })
}
