//! Applies facts of a mailbox: rows of messages, subscriptions, signals and schedules.

use engine::mailbox::{Address, Mail, MailFact, MailboxBatch};
use engine::{Applied, Partition};

use super::apply::Memory;
use crate::error::Result;
use crate::rows::Rows;
use crate::tables::mailbox::{self, MailboxRow};
use crate::tables::{mail, schedule, signal, waiting};

/// Writes the facts, unless the mailbox has changed since they were decided. The answer has its
/// revision.
pub(super) fn apply(
    db: &mut Rows<'_>,
    partition: Partition,
    memory: &mut Memory,
    index: u64,
    mailed: &MailboxBatch,
) -> Result<Applied> {
    let before = mailbox::find(db, partition)?;
    if before.revision != mailed.base_revision {
        return Ok(Applied::Stale { revision: before.revision });
    }

    for fact in &mailed.facts {
        write(db, partition, fact)?;
    }
    memory.requests.note(db, partition, (index, mailed.now), &mailed.requests);
    let after = MailboxRow {
        revision: before.revision + 1,
        last_number: before.last_number.max(mailed.last_number),
    };
    mailbox::put(db, partition, &after);
    Ok(Applied::Done { revision: after.revision })
}

fn write(db: &mut Rows<'_>, partition: Partition, fact: &MailFact) -> Result<()> {
    match fact {
        MailFact::Waits { at, waiting: row } => waiting::put(db, partition, at, row),
        MailFact::WaitEnded { at, number } => waiting::delete(db, partition, at, *number),
        MailFact::Kept { at, mail, variables } => {
            put(db, partition, at, mail)?;
            mail::put_variables(db, partition, mail.number, variables);
        }
        MailFact::Changed { at, mail } => put(db, partition, at, mail)?,
        MailFact::Dropped { at, number } => {
            end_deadline(db, partition, at, *number)?;
            mail::delete(db, partition, at, *number);
        }
        MailFact::SignalCame(row) => signal::put(db, partition, row),
        MailFact::SignalDone { number } => signal::delete(db, partition, *number),
        MailFact::Scheduled(row) => schedule::put(db, partition, row),
    }
    Ok(())
}

fn put(db: &mut Rows<'_>, partition: Partition, at: &Address, mail: &Mail) -> Result<()> {
    end_deadline(db, partition, at, mail.number)?;
    mail::put(db, partition, at, mail);
    Ok(())
}

/// Removes the row of a message's deadline, if it has one.
fn end_deadline(db: &mut Rows<'_>, partition: Partition, at: &Address, number: u64) -> Result<()> {
    if let Some(deadline) = mail::find(db, partition, at, number)?.and_then(|it| it.deadline) {
        mail::delete_deadline(db, partition, deadline, number);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use engine::mailbox::{Addressee, Delivered, Posted, Shelf, Turn};
    use engine::{Key, LocalId, Millis, Variables};
    use rand::rngs::StdRng;
    use rand::{RngExt, SeedableRng};
    use rocksdb::{DB, IteratorMode};

    use super::*;
    use crate::keys::table;
    use crate::state::cache::InstanceCache;

    const PARTITION: Partition = Partition(2);

    /// One random change of what is at an address. New entries get the number `now`.
    fn turn(at: &Address, shelf: &mut Shelf, random: &mut StdRng, now: u64) -> Vec<MailFact> {
        let open: Vec<(u64, Arc<str>, Addressee)> = shelf
            .mails()
            .flat_map(|mail| {
                mail.open.iter().map(|(key, to)| (mail.number, key.clone(), to.clone()))
            })
            .collect();
        let mut turn = Turn::new(at, shelf, Millis(now));
        let subscription = |random: &mut StdRng| {
            Key::instance_of(PARTITION, random.random_range(1..6)).with_local(LocalId(1))
        };
        match random.random_range(0..6) {
            0 | 1 => turn.subscribe(now, subscription(random), "a".into()),
            2 => turn.unsubscribe(subscription(random)),
            3 => turn.expire(),
            4 => {
                let posted = Posted {
                    message_id: None,
                    variables: Variables::from([("n".into(), (now as i64).into())]),
                    time_to_live_ms: random.random_range(0..30),
                    asker: None,
                    starts: Vec::new(),
                };
                turn.post(now, posted, 100).expect("the shelf has room");
            }
            _ => {
                if let Some((number, definition, to)) = open.first() {
                    let instance = Key::instance_of(PARTITION, 1);
                    let outcomes = [
                        Delivered::Taken { instance, stays: true },
                        Delivered::Taken { instance, stays: false },
                        Delivered::Refused,
                        Delivered::Declined,
                    ];
                    turn.settle(*number, definition, to, outcomes[random.random_range(0..4)]);
                }
            }
        }
        turn.finish().facts
    }

    fn rows_of(db: &DB, table: u8) -> usize {
        let rows = db.iterator(IteratorMode::Start).map(|row| row.unwrap());
        rows.filter(|(key, _)| key[2] == table).count()
    }

    #[test]
    fn rows_always_say_what_the_shelf_says() {
        let at = Address { name: "paid".into(), key: "k".into() };
        for seed in (0..8).map(seeds::seed) {
            let folder = tempfile::tempdir().unwrap();
            let db = DB::open_default(folder.path()).unwrap();
            let mut memory =
                Memory::load(&Rows::of(&db), PARTITION, InstanceCache::shared(4_000)).unwrap();
            let mut random = StdRng::seed_from_u64(seed);
            let (mut shelf, mut now, mut revision) = (Shelf::default(), 0, 0);
            for _ in 0..200 {
                // Several changes in one record must see each other's rows.
                let mut facts = Vec::new();
                for _ in 0..random.random_range(1..4) {
                    now += 1;
                    facts.extend(turn(&at, &mut shelf, &mut random, now));
                }
                let mailed = MailboxBatch {
                    base_revision: revision,
                    now: Millis(now),
                    last_number: now,
                    facts,
                    requests: Vec::new(),
                };
                let mut rows = Rows::of(&db);
                let applied = apply(&mut rows, PARTITION, &mut memory, now, &mailed);
                revision += 1;
                assert_eq!(applied, Ok(Applied::Done { revision }));
                db.write(rows.batch()).unwrap();
                let again = apply(&mut Rows::of(&db), PARTITION, &mut memory, now, &mailed);
                assert_eq!(again, Ok(Applied::Stale { revision }), "a late record changes nothing");
            }
            let stored = Shelf::of(
                waiting::list(&Rows::of(&db), PARTITION, &at).unwrap(),
                mail::list(&Rows::of(&db), PARTITION, &at).unwrap(),
            );
            assert_eq!(stored, shelf, "seed {seed}");
            let with_deadline = shelf.mails().filter(|mail| mail.deadline.is_some()).count();
            let open = shelf.mails().filter(|mail| !mail.open.is_empty()).count();
            assert_eq!(rows_of(&db, table::MAIL_DEADLINE), with_deadline);
            assert_eq!(rows_of(&db, table::MAIL_OPEN), open);
            assert_eq!(rows_of(&db, table::MAIL_VARIABLES), shelf.mails().count());
            let meta = mailbox::find(&Rows::of(&db), PARTITION).unwrap();
            assert_eq!(meta, MailboxRow { revision, last_number: now });
        }
    }
}
