//! Where a backup is: a folder on this machine, or one in S3. It knows nothing of the files in it.

use std::fmt;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use bytes::Bytes;
use endpoints::Bucket;
use tokio::fs;
use tokio::io::AsyncWriteExt;

use cluster::exit_error::Coded;

/// Most bytes of a file that is read from S3. The manifest of the largest backups needs so many.
const FILE_BYTES_MAX: usize = 1024 * 1024 * 1024;
/// Files that are read or written at a time.
pub(super) const TRANSFERS_MAX: usize = 4;

/// A folder for one backup.
pub(super) enum Place {
    Folder(PathBuf),
    /// With its address.
    S3(String, Box<Bucket>),
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Folder(folder) => write!(f, "{}", folder.display()),
            Self::S3(address, _) => f.write_str(address),
        }
    }
}

impl Place {
    /// Reads a path or `s3://BUCKET/FOLDER`. It opens nothing.
    pub(super) fn of(address: &str) -> Result<Self, Coded> {
        let bucket = match address.split_once("://") {
            None if !address.is_empty() && !address.starts_with("s3:") => {
                return Ok(Self::Folder(address.into()));
            }
            Some(("s3", path)) if path.starts_with(|it| it != '/') => Bucket::of_environment(path),
            _ => Err("name a folder, or s3://BUCKET/FOLDER".to_owned()),
        };
        let bucket = bucket.map_err(|why| Coded::config("BACKUP_PLACE_INVALID", why))?;
        Ok(Self::S3(address.trim_end_matches('/').to_owned(), Box::new(bucket)))
    }

    /// True if a backup may be written here. In S3, only these names are looked for.
    pub(super) async fn is_free(&self, names: &[&str]) -> Result<bool, Coded> {
        if let Self::Folder(folder) = self {
            return is_empty(folder).map_err(|error| self.failed("", error));
        }
        for name in names {
            if self.read(name).await?.is_some() {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// The content of a file. None if there is no such file.
    pub(super) async fn read(&self, name: &str) -> Result<Option<Bytes>, Coded> {
        let found = match self {
            Self::Folder(folder) => match fs::read(folder.join(name)).await {
                Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
                read => read.map(|it| Some(it.into())).map_err(|error| error.to_string()),
            },
            Self::S3(_, bucket) => bucket.find(name, FILE_BYTES_MAX).await,
        };
        found.map_err(|why| self.failed(name, why))
    }

    /// Writes a file. It is whole and durable, or it is not there.
    pub(super) async fn write(&self, name: &str, content: Bytes) -> Result<(), Coded> {
        let written = match self {
            Self::Folder(folder) => {
                write(folder, name, &content).await.map_err(|it| it.to_string())
            }
            Self::S3(_, bucket) => bucket.put(name, content).await,
        };
        written.map_err(|why| self.failed(name, why))
    }

    /// Removes a file.
    pub(super) async fn remove(&self, name: &str) -> Result<(), Coded> {
        let removed = match self {
            Self::Folder(folder) => {
                fs::remove_file(folder.join(name)).await.map_err(|it| it.to_string())
            }
            Self::S3(_, bucket) => bucket.delete(name).await,
        };
        removed.map_err(|why| self.failed(name, why))
    }

    fn failed(&self, name: &str, why: impl fmt::Display) -> Coded {
        let message = format!(
            "{self}/{name} can't be read or written: {why}; check the place, its room and its permissions, and try again"
        );
        Coded::unavailable("BACKUP_PLACE_FAILED", message)
    }
}

/// True if a folder is not there, or has only what a new file system has.
pub(super) fn is_empty(folder: &Path) -> io::Result<bool> {
    match std::fs::read_dir(folder) {
        Ok(mut all) => Ok(all.all(|it| it.is_ok_and(|it| it.file_name() == "lost+found"))),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(true),
        Err(error) => Err(error),
    }
}

/// Writes a file that only its owner can read. It gets its name when it is on disk.
pub(super) async fn write(folder: &Path, name: &str, content: &[u8]) -> io::Result<()> {
    fs::create_dir_all(folder).await?;
    let new = folder.join(format!("{name}.new"));
    let mut file = fs::File::options().write(true).create_new(true).mode(0o600).open(&new).await?;
    file.write_all(content).await?;
    // Only this reports the failure of the last write.
    file.flush().await?;
    file.sync_all().await?;
    fs::rename(new, folder.join(name)).await?;
    fs::File::open(folder).await?.sync_all().await
}
