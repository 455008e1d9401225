//! Names every type that is stored or sent in bincode. A test compares them with those of the last
//! release. A new value that is encoded on its own gets a line here. Requests and answers between
//! nodes are tagged, and are not among them.

use cluster::raft::{AppendEntriesResponse, VoteRequest};
use openraft::raft::{
    AppendEntriesRequest, SnapshotResponse, TransferLeaderRequest, TransferLeaderResponse,
    VoteResponse,
};
use raft_store::{Formats, Held, NodeId, TypeConfig};

use api::access::rows::{Hold, Password, Role, Token};

/// Shows the types of the store, of the actors and of the node.
pub fn formats(to: &mut impl Formats) {
    raft_store::formats(to);
    to.add::<engine::Reply>("reply");
    to.add::<actors::MailReply>("mail-reply");
    to.add::<api::HandoverPart>("handover");
    to.add::<(Token, Role, Password, Hold, proto::v1::AuditEntry)>("access");
    to.add::<(AppendEntriesRequest<TypeConfig>, AppendEntriesResponse)>("append");
    to.add::<(VoteRequest, VoteResponse<TypeConfig>)>("vote");
    to.add::<(TransferLeaderRequest<TypeConfig>, TransferLeaderResponse<TypeConfig>)>("transfer");
    to.add::<(cluster::raft::SnapshotPart, Option<SnapshotResponse<TypeConfig>>)>("chunk");

    to.add::<((NodeId, Vec<Held>), cluster::node_reports::Account)>("account");
    to.add::<(cluster::members::Roster, cluster::members::Change)>("roster");

    to.add::<(NodeId, cluster::raft::Checksums)>("differs");
}
