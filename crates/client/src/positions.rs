//! Where a reader of the feed keeps how far it has read.

use std::collections::BTreeMap;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use crate::error::ApplicationError;

/// Keeps an index for each partition.
pub trait PositionStore {
    /// The index after which the partition goes on; 0 if it was never read.
    fn load(
        &mut self,
        partition: u32,
    ) -> impl Future<Output = Result<u64, ApplicationError>> + Send;

    /// Stores that everything up to this index has been handled.
    fn save(
        &mut self,
        partition: u32,
        after: u64,
    ) -> impl Future<Output = Result<(), ApplicationError>> + Send;
}

/// Positions that last as long as the reader.
impl PositionStore for BTreeMap<u32, u64> {
    async fn load(&mut self, partition: u32) -> Result<u64, ApplicationError> {
        Ok(self.get(&partition).copied().unwrap_or_default())
    }

    async fn save(&mut self, partition: u32, after: u64) -> Result<(), ApplicationError> {
        self.insert(partition, after);
        Ok(())
    }
}

/// Positions in a JSON file, for one reader. A crash leaves the old file or the new one.
#[derive(Debug, Clone)]
pub struct FilePositions(pub PathBuf);

impl FilePositions {
    async fn all(&self) -> Result<BTreeMap<u32, u64>, ApplicationError> {
        let read = match tokio::fs::read(&self.0).await {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(BTreeMap::new()),
            read => read.and_then(|bytes| serde_json::from_slice(&bytes).map_err(io::Error::from)),
        };
        read.map_err(|error| format!("{} can't be read: {error}", self.0.display()).into())
    }
}

impl PositionStore for FilePositions {
    async fn load(&mut self, partition: u32) -> Result<u64, ApplicationError> {
        Ok(self.all().await?.get(&partition).copied().unwrap_or_default())
    }

    async fn save(&mut self, partition: u32, after: u64) -> Result<(), ApplicationError> {
        let mut all = self.all().await?;
        all.insert(partition, after);
        let (path, bytes) = (self.0.clone(), serde_json::to_vec(&all)?);
        let written = tokio::task::spawn_blocking(move || replace(&path, &bytes)).await?;
        written.map_err(|error| format!("{} can't be written: {error}", self.0.display()).into())
    }
}

fn replace(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let path = std::path::absolute(path)?;
    let mut draft = tempfile::NamedTempFile::new_in(path.parent().unwrap_or(&path))?;
    draft.write_all(bytes)?;
    draft.as_file().sync_data()?;
    draft.persist(&path)?;
    Ok(())
}
