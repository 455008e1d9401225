//! Where a handler keeps its answers.

use std::collections::BTreeMap;
use std::sync::Arc;

use tokio::sync::{Mutex, OwnedMutexGuard};

use crate::error::ApplicationError;

/// Keeps one text for each event key. With a table of your database, the answer and your booking
/// are one transaction.
pub trait AnswerStore {
    /// What your function gets to book with. Dropping it must roll back.
    type Transaction: Send;

    /// Begins a transaction that locks the key, also if it is new. Returns the stored text too.
    fn begin(
        &self,
        key: &str,
    ) -> impl Future<Output = Result<(Self::Transaction, Option<String>), ApplicationError>> + Send;

    /// Stores the text under the key, and commits.
    fn commit(
        &self,
        transaction: Self::Transaction,
        key: &str,
        text: String,
    ) -> impl Future<Output = Result<(), ApplicationError>> + Send;
}

type Entry = Arc<Mutex<Option<String>>>;

/// For tests: it keeps every key, until the process ends.
#[derive(Debug, Default)]
pub struct MemoryAnswers(Mutex<BTreeMap<String, Entry>>);

/// The lock of a key of [`MemoryAnswers`].
#[derive(Debug)]
pub struct MemoryTransaction(OwnedMutexGuard<Option<String>>);

impl AnswerStore for MemoryAnswers {
    type Transaction = MemoryTransaction;

    async fn begin(
        &self,
        key: &str,
    ) -> Result<(MemoryTransaction, Option<String>), ApplicationError> {
        let entry = Arc::clone(self.0.lock().await.entry(key.to_owned()).or_default());
        let locked = entry.lock_owned().await;
        let stored = (*locked).clone();
        Ok((MemoryTransaction(locked), stored))
    }

    async fn commit(
        &self,
        mut transaction: MemoryTransaction,
        _key: &str,
        text: String,
    ) -> Result<(), ApplicationError> {
        *transaction.0 = Some(text);
        Ok(())
    }
}
