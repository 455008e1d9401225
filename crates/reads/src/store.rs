//! What the actors and the reads find in the store of a partition.

use std::sync::Arc;

use actors::ports::{Due, DueKind, JobOffer, KeyHolder, Shared, Store, StoreError};
use engine::mailbox::{Address, ScheduleRow, Shelf, SignalRow};
use engine::{
    DefinitionRow, Digest, Directory, DirectoryChange, Dispatch, DispatchLane, FirstReply,
    Instance, Key, Millis, Variables,
};
use raft_store::{ReadError, StateReader};
use uuid::Uuid;

/// The committed state of one group.
pub struct GroupStore(pub StateReader);

type Answered<T> = Result<T, StoreError>;

fn store_error(error: ReadError) -> StoreError {
    StoreError(error.to_string())
}

impl Store for GroupStore {
    fn level(&self) -> Answered<u32> {
        self.0.level().map_err(store_error)
    }

    fn partition_counts(&self) -> Answered<Vec<u16>> {
        self.0.partition_counts().map_err(store_error)
    }

    fn instance(&self, key: Key) -> Answered<Option<Instance>> {
        let found = self.0.instance(key).map_err(store_error)?;
        Ok(found.map(Arc::unwrap_or_clone))
    }

    fn definition(&self, key: &str, version: u32) -> Answered<Option<DefinitionRow>> {
        self.0.definition(key, version).map_err(store_error)
    }

    fn file(&self, digest: Digest) -> Answered<Option<Vec<u8>>> {
        self.0.file(digest).map_err(store_error)
    }

    fn latest(&self, key: &str) -> Answered<Option<u32>> {
        self.0.latest(key).map_err(store_error)
    }

    fn directory(&self) -> Answered<Arc<Directory>> {
        self.0.directory().map_err(store_error)
    }

    fn undistributed(&self) -> Answered<Vec<Shared>> {
        let definitions = self.0.undistributed().map_err(store_error)?.into_iter();
        let definitions = definitions.map(|(key, version)| Shared::Definition { key, version });
        let changes = self.0.undistributed_changes().map_err(store_error)?.into_iter();
        let changes = changes.map(|revision| Shared::Directory { revision });
        Ok(definitions.chain(changes).collect())
    }

    fn directory_change(&self, revision: u64) -> Answered<Option<DirectoryChange>> {
        self.0.directory_change(revision).map_err(store_error)
    }

    fn business_key(&self, definition: &str, key: &str) -> Answered<Option<KeyHolder>> {
        let row = self.0.business_key(definition, key).map_err(store_error)?;
        Ok(row.map(|row| KeyHolder {
            instance: row.instance,
            digest: row.digest,
            freed: row.freed,
            withdrawn: row.withdrawn,
        }))
    }

    fn imported(&self, source: &str, id: &str) -> Answered<Option<engine::OldName>> {
        self.0.imported(source, id).map_err(store_error)
    }

    fn is_reserved(&self, source: &str, sequence: u64) -> Answered<bool> {
        self.0.is_reserved(source, sequence).map_err(store_error)
    }

    fn proposed(&self, proposal: Uuid) -> Answered<Option<Key>> {
        self.0.proposed(proposal).map_err(store_error)
    }

    fn dispatch(&self, key: Key) -> Answered<Option<(Dispatch, String)>> {
        let dispatch = self.0.dispatch(key).map_err(store_error)?;
        Ok(dispatch.zip(self.0.dispatch_request(key).map_err(store_error)?))
    }

    fn calling(&self, count_max: usize) -> Answered<Vec<(DispatchLane, Vec<Key>)>> {
        self.0.calling(count_max).map_err(store_error)
    }

    fn request(&self, id: Uuid) -> Answered<Option<FirstReply>> {
        self.0.request(id).map_err(store_error)
    }

    fn last_sequence(&self) -> Answered<u64> {
        let next = self.0.next_sequence().map_err(store_error)?;
        Ok(next.saturating_sub(1))
    }

    fn due(&self, until: Millis, count_max: usize) -> Answered<Vec<Due>> {
        let due = self.0.due(until, count_max).map_err(store_error)?;
        let row = |due: raft_store::Due| Due {
            at: due.at,
            key: due.key,
            kind: match due.kind {
                raft_store::DueKind::Timer => DueKind::Timer,
                raft_store::DueKind::JobLease | raft_store::DueKind::JobRetry => DueKind::Job,
                raft_store::DueKind::Loop => DueKind::Loop,
            },
        };
        Ok(due.into_iter().map(row).collect())
    }

    fn next_due(&self) -> Answered<Option<Millis>> {
        self.0.next_due().map_err(store_error)
    }

    fn offered(
        &self,
        job_type: &str,
        after: Option<JobOffer>,
        count_max: usize,
    ) -> Answered<Vec<JobOffer>> {
        self.0.offered_jobs(job_type, after, count_max).map_err(store_error)
    }

    fn newest(&self, after: Option<&str>, count_max: usize) -> Answered<Vec<DefinitionRow>> {
        self.0.newest(after, count_max).map_err(store_error)
    }

    fn versions(&self, key: &str, count_max: usize) -> Answered<Vec<DefinitionRow>> {
        self.0.versions(key, count_max).map_err(store_error)
    }

    fn parcels(&self, after: (Key, Key), count_max: usize) -> Answered<Vec<(Key, Key)>> {
        self.0.parcels(after, count_max).map_err(store_error)
    }

    fn family(&self, root: Key) -> Answered<u32> {
        self.0.family(root).map_err(store_error)
    }

    fn signal_subscriptions(
        &self,
        name: &str,
        after: Option<Key>,
        count_max: usize,
    ) -> Answered<Vec<(Key, Millis)>> {
        self.0.signal_subscriptions(name, after, count_max).map_err(store_error)
    }

    fn mailbox(&self) -> Answered<(u64, u64)> {
        let row = self.0.mailbox().map_err(store_error)?;
        Ok((row.revision, row.last_number))
    }

    fn shelf(&self, at: &Address) -> Answered<Shelf> {
        self.0.shelf(at).map_err(store_error)
    }

    fn mail_variables(&self, number: u64) -> Answered<Option<Variables>> {
        self.0.mail_variables(number).map_err(store_error)
    }

    fn open_mails(&self, after: u64, count_max: usize) -> Answered<Vec<(u64, Address)>> {
        self.0.open_mails(after, count_max).map_err(store_error)
    }

    fn mail_deadlines(&self, count_max: usize) -> Answered<Vec<(Millis, Address)>> {
        self.0.mail_deadlines(count_max).map_err(store_error)
    }

    fn signals(&self, count_max: usize) -> Answered<Vec<SignalRow>> {
        self.0.signals(count_max).map_err(store_error)
    }

    fn schedules(&self, after: Option<&str>, count_max: usize) -> Answered<Vec<ScheduleRow>> {
        self.0.schedules(after, count_max).map_err(store_error)
    }
}
