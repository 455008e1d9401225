//! Serves the calls of other nodes.

use actors::request::{Answer, Ask, Failure};
use bytes::Bytes;

use super::Router;
use super::read::PartFound;
use crate::codec;
use crate::peer::{Call, Kind};
use crate::raft::{self, Founding};
use reads::request::Read;

impl Router {
    /// Serves one call. The error is a text for the other node.
    pub(crate) async fn serve(&self, founding: &Founding, call: Call) -> Result<Bytes, String> {
        match call.kind {
            Kind::State => return Ok(founding.state().await),
            Kind::Found => return founding.agree(&call.payload).await,
            Kind::Account => return self.accounts.answer(&call.payload),
            Kind::Lead => {
                let answer = self.lead_here(codec::decode(&call.payload)?).await;
                return Ok(codec::encode_answer(&answer));
            }
            Kind::Members => {
                let answer = self.change_members_here(&codec::decode(&call.payload)?).await;
                return Ok(codec::encode_answer(&answer));
            }
            _ => {}
        }
        let group = self.groups.get(usize::from(call.partition));
        let missing = || format!("PEER_PROTOCOL: there is no partition {}", call.partition);
        let group = group.ok_or_else(missing)?;
        match call.kind {
            Kind::Ask => {
                let ask: Ask = codec::decode(&call.payload)?;
                let answer: Result<Answer, Failure> = self.ask_here(group, ask).await;
                Ok(codec::encode_answer(&answer))
            }
            Kind::Read => {
                let read: Read = codec::decode(&call.payload)?;
                let answer: Result<PartFound, Failure> = self.read_here(group, &read).await;
                Ok(codec::encode_answer(&answer))
            }
            Kind::Backup => {
                let answer = self.backup_here(group, codec::decode(&call.payload)?).await;
                Ok(codec::encode_answer(&answer))
            }
            Kind::AwaitJob => self.serve_await_job(group, &call.payload, call.timeout).await,
            Kind::Differs => super::sameness::witness(self, group, &call.payload),
            _ => {
                let is_newest = |leader| self.accounts.is_newest(group.partition, leader);
                raft::serve(group, &founding.voter, is_newest, &call).await
            }
        }
    }
}
