//! Reads the applied state of one partition. It never blocks writers and never changes anything.
//!
//! A read sees what this node has applied. The caller decides whether that is new enough. While a
//! snapshot replaces the partition's rows, every read is refused.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use engine::mailbox::{Address, Mail, ScheduleRow, Shelf, SignalRow};
use engine::{
    DefinitionRow, Digest, Directory, DirectoryChange, Dispatch, DispatchLane, Finished,
    FirstReply, Instance, Key, Millis, OldName, OrderItem, Partition, Undoer, Variables,
};
use tokio::sync::futures::Notified;
use uuid::Uuid;

use super::{StateShared, lock};
use crate::error::{ReadError, Result};
use crate::keys::RowKey;
use crate::rows::Rows;
use crate::tables::business_key::BusinessKeyRow;
use crate::tables::counts::Counts;
use crate::tables::done::DoneRow;
use crate::tables::due::Due;
use crate::tables::feed::FeedRow;
use crate::tables::history::HistoryRow;
use crate::tables::mailbox::MailboxRow;
use crate::tables::newest::ListPlace;
use crate::tables::work_item::{self, ItemRow, ListedItem, TasksOf};
use crate::tables::{
    PAGE_ROWS_MAX, Page, access, business_key, copy, counts, definition, directory, dispatch, done,
    done_since, due, family, feed, finished, growth, history, imported, instance, job_offer, mail,
    mailbox, meta, number, order, parcel, remarks, request, schedule, signal, signal_subscription,
    unacknowledged, waiting,
};
use crate::types::{LogId, StoredMembership};
use crate::{Card, CardKind, Catalogue, Level, Mark, OrderRow, Usage, codec};

/// Keys of work items, each with the value of its row.
type Listed = Vec<(Key, bytes::Bytes)>;

/// Reads one partition.
#[derive(Clone)]
pub struct StateReader {
    partition: Partition,
    shared: Arc<StateShared>,
}

/// Every read fails with [`ReadError::Installing`] while a snapshot is installed, and with
/// [`ReadError::Damaged`] if the disk fails or a row can't be decoded. [`ReadError::Corrupt`] is for a
/// damaged file, and for every read of a halted state. Pages are limited to
/// [`crate::PAGE_ROWS_MAX`] rows.
impl StateReader {
    pub(crate) fn new(partition: Partition, shared: Arc<StateShared>) -> Self {
        Self { partition, shared }
    }

    fn read<T>(&self, read: impl FnOnce(&Rows<'_>, Partition) -> Result<T>) -> Result<T> {
        let damage = &self.shared.damage;
        if damage.is_halted() {
            return Err(ReadError::Corrupt("it has halted; ask another node".into()));
        }
        let installs = &self.shared.group(self.partition).installs;
        let before = installs.load(Ordering::Acquire);
        if before % 2 == 1 || self.shared.group(self.partition).is_dropped.load(Ordering::Acquire) {
            return Err(ReadError::Installing);
        }
        let gaps = Some(&self.shared.group(self.partition).gaps);
        let found = damage.seen(read(&Rows { gaps, ..Rows::of(&self.shared.db) }, self.partition));
        if installs.load(Ordering::Acquire) == before { found } else { Err(ReadError::Installing) }
    }

    /// A page of lists of open work, with each key once, and where the next page starts.
    fn list(
        &self,
        prefixes: impl IntoIterator<Item = RowKey>,
        after: Option<Key>,
        limit: usize,
    ) -> Result<(Listed, Option<Key>)> {
        let lists = &self.shared.group(self.partition).open_lists;
        let limit = limit.clamp(1, PAGE_ROWS_MAX);
        let mut rows = Listed::new();
        for prefix in prefixes {
            let page =
                self.read(|db, _| lists.page(db, &prefix, after.map(|it| it.0.into()), limit))?;
            rows.extend(page.into_iter().map(|(key, row)| (Key(key as u64), row)));
        }
        rows.sort_by_key(|(key, _)| *key);
        rows.dedup_by_key(|(key, _)| *key);
        rows.truncate(limit);
        let next = rows.get(limit - 1).map(|(key, _)| *key);
        Ok((rows, next))
    }

    /// The partition it reads.
    #[must_use]
    pub fn partition(&self) -> Partition {
        self.partition
    }

    /// Newest applied entry, from memory.
    #[must_use]
    pub fn applied(&self) -> Option<LogId> {
        *lock(&self.shared.group(self.partition).applied)
    }

    /// The latest checksums, oldest first, from memory. The last one is that of the newest applied entry.
    #[must_use]
    pub fn marks(&self) -> Vec<Mark> {
        lock(&self.shared.group(self.partition).marks).0.iter().copied().collect()
    }

    /// The level, which says what may be written.
    pub fn level(&self) -> Result<Level> {
        self.read(meta::level)
    }

    /// The revision and the content of a document, if it is newer than the revision `known`.
    pub fn document(&self, name: &str, known: u64) -> Result<Option<(u64, String)>> {
        self.read(|db, partition| match growth::revision(db, partition, name)? > known {
            true => growth::document(db, partition, name),
            false => Ok(None),
        })
    }

    /// The numbers of partitions that the cluster has had, oldest first. Empty until it grows.
    pub fn partition_counts(&self) -> Result<Vec<u16>> {
        self.read(growth::counts)
    }

    /// The records that give a new partition the directory as it is now.
    pub fn directory_pieces(&self) -> Result<Vec<engine::GrowthChange>> {
        self.read(growth::directory_pieces)
    }

    /// What the instances of each definition take.
    pub fn usage(&self) -> Result<Vec<Usage>> {
        self.read(crate::tables::usage::all)
    }

    /// Members of the group, as applied.
    pub fn membership(&self) -> Result<StoredMembership> {
        self.read(meta::membership)
    }

    /// Sequence number of the next instance, from 1.
    pub fn next_sequence(&self) -> Result<u64> {
        self.read(meta::next_sequence)
    }

    /// Counts of what the partition holds.
    pub fn counts(&self) -> Result<Counts> {
        self.read(counts::counts)
    }

    /// An instance by its key, or by the key of something inside it.
    pub fn instance(&self, key: Key) -> Result<Option<Arc<Instance>>> {
        let key = key.instance();
        self.read(|db, partition| {
            let cached = lock(&self.shared.group(partition).instances).get(key);
            match cached {
                Some(found) => Ok(Some(found)),
                None => Ok(instance::fold(db, key)?.map(|found| found.instance)),
            }
        })
    }

    /// Whether an instance runs, without reading it. None if there is no such instance.
    pub fn runs(&self, key: Key) -> Result<Option<bool>> {
        self.read(|db, _| instance::runs(db, key))
    }

    /// The next finished instances after `after`, oldest first. All are of the same version.
    pub fn finished(&self, after: Option<&Finished>, limit: usize) -> Result<Vec<Finished>> {
        self.read(|db, partition| finished::list(db, partition, after, limit))
    }

    /// The instance that a business key belongs to.
    pub fn business_key(
        &self,
        definition: &str,
        business_key: &str,
    ) -> Result<Option<BusinessKeyRow>> {
        self.read(|db, partition| business_key::find(db, partition, definition, business_key))
    }

    /// A page of the keys of all instances.
    pub fn instance_keys(&self, after: Option<Key>) -> Result<Page> {
        self.read(|db, partition| instance::keys(db, partition, after))
    }

    /// The instance that had this id in a source, if it was imported.
    pub fn imported(&self, source: &str, id: &str) -> Result<Option<OldName>> {
        self.read(|db, partition| imported::find(db, partition, source, id))
    }

    /// The same for all sources.
    pub fn imported_from_any(&self, id: &str) -> Result<Vec<OldName>> {
        self.read(|db, partition| imported::of_id(db, partition, id))
    }

    /// When an instance was imported from another engine, if it was.
    pub fn imported_at(&self, instance: Key) -> Result<Option<Millis>> {
        self.read(|db, _| imported::time(db, instance))
    }

    /// True if a sequence number was set aside for the instances of a source.
    pub fn is_reserved(&self, source: &str, sequence: u64) -> Result<bool> {
        self.read(|db, partition| imported::is_reserved(db, partition, source, sequence))
    }

    /// A page of all kept messages.
    pub fn mails(&self, after: Option<&(Address, u64)>) -> Result<Vec<(Address, Mail)>> {
        self.read(|db, partition| mail::page(db, partition, after))
    }

    /// A page of all requests that were carried out.
    pub fn requests(&self, after: Option<Uuid>) -> Result<Vec<(Uuid, FirstReply)>> {
        self.read(|db, partition| request::page(db, partition, after))
    }

    /// A page of the counters of request numbers, by beginning.
    pub fn counters(&self, after: Option<&str>) -> Result<Vec<(String, u64)>> {
        self.read(|db, partition| number::counters(db, partition, after))
    }

    /// The instance of a start that waits for its pre-events.
    pub fn proposed(&self, proposal: Uuid) -> Result<Option<Key>> {
        self.read(|db, partition| dispatch::proposed(db, partition, proposal))
    }

    /// A dispatch.
    pub fn dispatch(&self, key: Key) -> Result<Option<Dispatch>> {
        self.read(|db, _| dispatch::find(db, key))
    }

    /// The request of a dispatch.
    pub fn dispatch_request(&self, key: Key) -> Result<Option<String>> {
        self.read(|db, _| dispatch::request(db, key))
    }

    /// The cards of all dispatches of an instance, closed ones too.
    pub fn dispatch_cards(&self, instance: &Instance) -> Result<Vec<Card>> {
        self.read(|db, _| dispatch::cards(db, instance))
    }

    /// Lets `search` look through the cards of a kind.
    pub fn catalogue<T>(
        &self,
        kind: CardKind,
        search: impl FnOnce(&Catalogue<'_>) -> T,
    ) -> Result<T> {
        self.read(|db, partition| {
            let (snapshot, damage) = (db.stored.snapshot(), &*self.shared.damage);
            Ok(search(&Catalogue { snapshot, damage, partition, kind }))
        })
    }

    /// All orders, newest first.
    pub fn orders(&self) -> Result<Vec<OrderRow>> {
        self.read(order::list)
    }

    /// An order.
    pub fn order(&self, id: Uuid) -> Result<Option<OrderRow>> {
        self.read(|db, partition| order::find(db, partition, id))
    }

    /// A portion of the items of an order.
    pub fn order_portion(&self, id: Uuid, number: usize) -> Result<Vec<OrderItem>> {
        self.read(|db, partition| order::portion(db, partition, id, number))
    }

    /// A number that grows with every change of the rows about access, or of the directory.
    pub fn access_revision(&self) -> Result<u64> {
        self.read(|db, partition| {
            Ok(access::head(db, partition)?.0 + directory::revision(db, partition)?)
        })
    }

    /// The rows about access whose names begin with `prefix`, each with the rest of its name, from `from` on.
    pub fn access_rows(
        &self,
        prefix: &str,
        from: &str,
        limit: usize,
    ) -> Result<Vec<(String, Vec<u8>)>> {
        self.read(|db, partition| access::rows(db, partition, prefix, from, limit))
    }

    /// Lets `look` read uploads, preferences and the drafts of processes.
    pub fn kept<T>(&self, look: impl FnOnce(&crate::KeptRows<'_>) -> Result<T>) -> Result<T> {
        self.read(|db, partition| look(&crate::KeptRows { db, partition }))
    }

    /// Entries of the audit with their numbers.
    pub fn audit(&self, after: u64, limit: usize) -> Result<Vec<(u64, Vec<u8>)>> {
        self.read(|db, partition| access::audit(db, partition, after, limit))
    }

    /// Ends when an order may have changed since this call.
    pub fn order_changed(&self) -> impl Future<Output = ()> {
        self.rung(&order::prefix(self.partition))
    }

    fn rung(&self, list: &RowKey) -> Notified<'_> {
        self.shared.group(self.partition).open_lists.bell(list.bytes()).notified()
    }

    /// The first dispatches of every lane that can be called.
    pub fn calling(&self, limit: usize) -> Result<Vec<(DispatchLane, Vec<Key>)>> {
        self.read(|db, partition| dispatch::calling(db, partition, limit))
    }

    /// Time of the newest record of an instance or of the mailbox; 0 if there is none.
    pub fn time(&self) -> Result<Millis> {
        self.read(|db, partition| Ok(request::worked(db, partition)?.at))
    }

    /// A request that was carried out.
    pub fn request(&self, id: Uuid) -> Result<Option<FirstReply>> {
        self.read(|db, partition| request::find(db, partition, id))
    }

    /// A version of a definition.
    pub fn definition(&self, key: &str, version: u32) -> Result<Option<DefinitionRow>> {
        self.read(|db, partition| definition::definition(db, partition, key, version))
    }

    /// The file that definitions stand in, by the digest of its bytes.
    pub fn file(&self, digest: Digest) -> Result<Option<Vec<u8>>> {
        self.read(|db, partition| definition::file(db, partition, digest))
    }

    /// Newest version of a definition.
    pub fn latest(&self, key: &str) -> Result<Option<u32>> {
        self.read(|db, partition| definition::latest(db, partition, key))
    }

    /// Versions of definitions in order of key and version.
    pub fn definitions(
        &self,
        after: Option<(&str, u32)>,
        limit: usize,
    ) -> Result<Vec<DefinitionRow>> {
        self.read(|db, partition| definition::list(db, partition, after, limit))
    }

    /// Versions that other partitions may not have yet; partition 0 only.
    pub fn undistributed(&self) -> Result<Vec<(String, u32)>> {
        self.read(definition::undistributed)
    }

    /// The directory. Cheap while it does not change: it is decoded once for all partitions.
    pub fn directory(&self) -> Result<Arc<Directory>> {
        let revision = self.read(directory::revision)?;
        self.shared.directories.get(revision, || self.read(directory::directory))
    }

    /// Revisions of changes of the directory that other partitions may not have yet, in order;
    /// partition 0 only.
    pub fn undistributed_changes(&self) -> Result<Vec<u64>> {
        self.read(directory::undistributed)
    }

    /// A change of the directory that other partitions may not have yet.
    pub fn directory_change(&self, revision: u64) -> Result<Option<DirectoryChange>> {
        self.read(|db, partition| directory::change(db, partition, revision))
    }

    /// Open tasks of a person or group, in the order in which they were created.
    pub fn tasks(&self, of: TasksOf<'_>, after: Option<Key>, limit: usize) -> Result<Page> {
        self.inbox(&[of], after, limit)
    }

    /// Open tasks in any of these lists, each once, in the order in which they were created.
    pub fn inbox(&self, of: &[TasksOf<'_>], after: Option<Key>, limit: usize) -> Result<Page> {
        let prefixes = of.iter().map(|of| work_item::prefix(self.partition, *of));
        self.list(prefixes, after, limit).map(keys_of)
    }

    /// The same with what a list shows of each, and where the next page starts.
    pub fn items(
        &self,
        of: &[TasksOf<'_>],
        after: Option<Key>,
        limit: usize,
    ) -> Result<(Vec<ListedItem>, Option<Key>)> {
        let prefixes = of.iter().map(|of| work_item::prefix(self.partition, *of));
        let (rows, next) = self.list(prefixes, after, limit)?;
        let mut items = Vec::with_capacity(rows.len());
        for (key, mut row) in rows {
            // A row that would be too large is empty.
            if row.is_empty() {
                let found = self.instance(key)?.and_then(|it| ItemRow::of(&it, key.local()));
                let Some(found) = found else { continue };
                row = codec::encode(&found).into();
            }
            items.push(ListedItem::of(key, row)?);
        }
        Ok((items, next))
    }

    /// What a person has decided or returned, newest first.
    pub fn done(
        &self,
        person: &str,
        after: Option<ListPlace>,
        limit: usize,
    ) -> Result<Vec<(ListPlace, DoneRow)>> {
        self.read(|db, partition| done::list(db, partition, person, after, limit))
    }

    /// The card of the instance of such a row, and how the decision was undone. None if only the history
    /// says it.
    pub fn done_since(&self, place: ListPlace) -> Result<Option<(Card, Option<Undoer>)>> {
        self.read(|db, _| done_since::find(db, place))
    }

    /// The instances in which a person did more than decide.
    pub fn remarks(
        &self,
        person: &str,
        after: Option<ListPlace>,
        limit: usize,
    ) -> Result<Vec<ListPlace>> {
        self.read(|db, partition| remarks::list(db, partition, person, after, limit))
    }

    /// Copies that a person got, newest first, or only unread ones. Each place has the instance,
    /// and the number of the copy in that instance.
    pub fn copies(
        &self,
        person: &str,
        unread: bool,
        after: Option<ListPlace>,
        limit: usize,
    ) -> Result<Vec<ListPlace>> {
        self.read(|db, partition| copy::list(db, partition, (person, unread), after, limit))
    }

    /// Running instances whose start is not acknowledged, in the order they were started.
    pub fn unacknowledged(&self, after: Option<Key>, limit: usize) -> Result<Page> {
        self.read(|db, partition| unacknowledged::list(db, partition, after, limit))
    }

    /// Applied steps after the one at log index `after`, in the order of the log.
    pub fn feed(&self, after: u64, limit: usize) -> Result<Vec<FeedRow>> {
        self.read(|db, partition| feed::list(db, partition, after, limit))
    }

    /// The newest log index whose facts the feed has lost to a removal; 0 if there is none.
    pub fn feed_removed_until(&self) -> Result<u64> {
        self.read(feed::removed_until)
    }

    /// Jobs of a type that may be leased now, each after its priority, in the order in which workers get them.
    pub fn offered_jobs(
        &self,
        job_type: &str,
        after: Option<(i64, Key)>,
        limit: usize,
    ) -> Result<Vec<(i64, Key)>> {
        let (lists, prefix) = (
            &self.shared.group(self.partition).open_lists,
            job_offer::prefix(self.partition, job_type),
        );
        let page = self.read(|db, _| {
            lists.page(db, &prefix, after.map(job_offer::place), limit.clamp(1, PAGE_ROWS_MAX))
        })?;
        Ok(page.into_iter().map(|(place, _)| job_offer::at(place)).collect())
    }

    /// Ends when a job of a type may have been offered since this call.
    pub fn job_offered(&self, job_type: &str) -> impl Future<Output = ()> {
        self.rung(&job_offer::prefix(self.partition, job_type))
    }

    /// Everything that is due at or before `until`, oldest first.
    pub fn due(&self, until: Millis, limit: usize) -> Result<Vec<Due>> {
        self.read(|db, partition| due::until(db, partition, until, limit))
    }

    /// When the next thing is due.
    pub fn next_due(&self) -> Result<Option<Millis>> {
        self.read(due::next)
    }

    /// Facts of an instance in order, from the one after revision `after`.
    pub fn history(&self, key: Key, after: u64, limit: usize) -> Result<Vec<HistoryRow>> {
        self.read(|db, _| history::list(db, key.instance(), after, limit))
    }

    /// Newest versions of definitions in order of their keys.
    pub fn newest(&self, after: Option<&str>, limit: usize) -> Result<Vec<DefinitionRow>> {
        self.read(|db, partition| definition::newest(db, partition, after, limit))
    }

    /// Versions of one definition, newest first.
    pub fn versions(&self, key: &str, limit: usize) -> Result<Vec<DefinitionRow>> {
        self.read(|db, partition| definition::versions(db, partition, key, limit))
    }

    /// Parcels that are not delivered, each after the key of its family, sorted by both.
    pub fn parcels(&self, after: (Key, Key), limit: usize) -> Result<Vec<(Key, Key)>> {
        self.read(|db, partition| parcel::list(db, partition, after, limit))
    }

    /// How many called instances run in the family of `root`.
    pub fn family(&self, root: Key) -> Result<u32> {
        self.read(|db, _| family::running(db, root))
    }

    /// Subscriptions to a signal in the order of keys, with the time since when each waits.
    pub fn signal_subscriptions(
        &self,
        name: &str,
        after: Option<Key>,
        limit: usize,
    ) -> Result<Vec<(Key, Millis)>> {
        self.read(|db, partition| signal_subscription::list(db, partition, name, after, limit))
    }

    /// The mailbox as a whole.
    pub fn mailbox(&self) -> Result<MailboxRow> {
        self.read(mailbox::find)
    }

    /// What is at an address: subscriptions that wait and messages that are kept.
    pub fn shelf(&self, at: &Address) -> Result<Shelf> {
        self.read(|db, partition| {
            Ok(Shelf::of(waiting::list(db, partition, at)?, mail::list(db, partition, at)?))
        })
    }

    /// The variables of a kept message.
    pub fn mail_variables(&self, number: u64) -> Result<Option<Variables>> {
        self.read(|db, partition| mail::variables(db, partition, number))
    }

    /// Messages that are being delivered, by number, from the one after `after`.
    pub fn open_mails(&self, after: u64, limit: usize) -> Result<Vec<(u64, Address)>> {
        self.read(|db, partition| mail::open(db, partition, after, limit))
    }

    /// The times at which messages expire, soonest first, each with its address.
    pub fn mail_deadlines(&self, limit: usize) -> Result<Vec<(Millis, Address)>> {
        self.read(|db, partition| mail::deadlines(db, partition, limit))
    }

    /// Signals that are being delivered to the partition's instances, oldest first.
    pub fn signals(&self, limit: usize) -> Result<Vec<SignalRow>> {
        self.read(|db, partition| signal::list(db, partition, limit))
    }

    /// When timer start events fire, in the order of definition keys.
    pub fn schedules(&self, after: Option<&str>, limit: usize) -> Result<Vec<ScheduleRow>> {
        self.read(|db, partition| schedule::list(db, partition, after, limit))
    }
}

fn keys_of((rows, next): (Listed, Option<Key>)) -> Page {
    Page { keys: rows.into_iter().map(|(key, _)| key).collect(), next }
}
