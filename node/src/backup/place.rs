//! Where backups are: a folder on this machine, or one in S3. It knows nothing of the files in it.

use std::fmt;
use std::io::{self, ErrorKind};
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use bytes::Bytes;
use endpoints::Bucket;
use tokio::fs;
use tokio::io::AsyncWriteExt;
use uuid::Uuid;

use super::seal::{FILE_BYTES_MAX, Seal, Unopened};
use cluster::config::BackupConfig;
use cluster::exit_error::Coded;

/// Files that are read or written at a time.
pub(super) const TRANSFERS_MAX: usize = 4;

/// A folder. The names of its files may lead into folders below it.
#[derive(Clone)]
pub(super) struct Place {
    address: String,
    bucket: Option<Box<Bucket>>,
    /// Set if its files are packed.
    seal: Option<Box<Seal>>,
    /// The device and the inode that its folder must keep.
    pin: Option<(u64, u64)>,
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.address)
    }
}

impl Place {
    /// Reads a path or `s3://BUCKET/FOLDER`. It opens nothing.
    pub(super) fn of(address: &str, config: &BackupConfig) -> Result<Self, Coded> {
        let bucket = config.bucket(address);
        let bucket = bucket.map_err(|why| Coded::config("BACKUP_PLACE_INVALID", why))?;
        let short = Some(address.trim_end_matches('/')).filter(|it| !it.is_empty());
        let address = short.unwrap_or(address).to_owned();
        Ok(Self { address, bucket: bucket.map(Box::new), seal: None, pin: None })
    }

    /// A folder in it.
    pub(super) fn within(&self, folder: &str) -> Self {
        let folder = folder.trim_end_matches('/');
        let bucket = self.bucket.as_ref().map(|it| Box::new(it.within(folder)));
        Self { address: format!("{self}/{folder}"), bucket, seal: self.seal.clone(), pin: None }
    }

    /// The same with packed files.
    pub(super) fn sealed(self, seal: Seal) -> Self {
        Self { seal: Some(Box::new(seal)), ..self }
    }

    /// Makes its folder, and writes into no other of that name. The files of a backup build on each other, so they
    /// must not be spread over a mount and what lies below it.
    pub(super) async fn pinned(mut self) -> Result<Self, Coded> {
        if self.bucket.is_none() {
            let made = async {
                make_folder(self.folder()).await?;
                self.identity().await
            };
            self.pin = Some(made.await.map_err(|error| self.failed("", error))?);
        }
        Ok(self)
    }

    /// Fails if its name now leads to another folder, or to none.
    pub(super) async fn check_pin(&self) -> Result<(), Coded> {
        if self.pin.is_none() || self.identity().await.ok() == self.pin {
            return Ok(());
        }
        let message = format!(
            "{self} is gone or is another folder now, so the backups go on from what is there; check that the place is mounted"
        );
        Err(Coded::unavailable("BACKUP_PLACE_FAILED", message))
    }

    async fn identity(&self) -> io::Result<(u64, u64)> {
        fs::metadata(self.folder()).await.map(|it| (it.dev(), it.ino()))
    }

    /// A name for the content with this checksum.
    pub(super) fn name_of(&self, sha256: &str) -> String {
        self.seal.as_ref().map_or_else(|| sha256.to_owned(), |it| it.name_of(sha256))
    }

    /// True if a backup may be written here. In S3, only these names are looked for.
    pub(super) async fn is_free(&self, names: &[&str]) -> Result<bool, Coded> {
        if self.bucket.is_none() {
            return is_empty(self.folder()).map_err(|error| self.failed("", error));
        }
        for name in names {
            if self.read(name).await?.is_some() {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// The names in a folder, in order. The name of a folder ends with a slash, or is empty for this one.
    pub(super) async fn list(&self, folder: &str) -> Result<Vec<String>, Coded> {
        let listed = match &self.bucket {
            None => {
                let path = self.folder().join(folder);
                blocking(move || list(&path)).await.map_err(|it| it.to_string())
            }
            Some(bucket) => bucket.list(folder).await,
        };
        let mut names = listed.map_err(|why| self.failed(folder, why))?;
        self.check_pin().await?;
        names.sort();
        Ok(names)
    }

    /// The content of a file. None if there is no such file.
    pub(super) async fn read(&self, name: &str) -> Result<Option<Bytes>, Coded> {
        let found = match &self.bucket {
            None => match fs::read(self.folder().join(name)).await {
                Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
                read => read.map(|it| Some(it.into())).map_err(|error| error.to_string()),
            },
            Some(bucket) => bucket.find(name, FILE_BYTES_MAX).await,
        };
        match (found.map_err(|why| self.failed(name, why))?, self.seal.clone()) {
            (Some(file), Some(seal)) => {
                let own = name.to_owned();
                let content = blocking(move || seal.unpack(&own, &file)).await;
                content.map(|it| Some(it.into())).map_err(|why| self.unopened(name, &why))
            }
            (found, _) => Ok(found),
        }
    }

    /// The content of a file that must be there.
    pub(super) async fn need(&self, name: &str) -> Result<Bytes, Coded> {
        self.read(name).await?.ok_or_else(|| self.damaged(name, "is missing"))
    }

    /// Writes a file. It is whole and durable, or it is not there.
    pub(super) async fn write(&self, name: &str, mut content: Bytes) -> Result<(), Coded> {
        if content.len() > FILE_BYTES_MAX {
            return Err(self.failed(name, "it would be too large to be read back"));
        }
        if let Some(seal) = self.seal.clone() {
            let name = name.to_owned();
            content = blocking(move || seal.pack(&name, &content)).await.into();
        }
        self.check_pin().await?;
        let written = match &self.bucket {
            None => write(self.folder(), name, &content).await.map_err(|it| it.to_string()),
            Some(bucket) => bucket.put(name, content).await,
        };
        written.map_err(|why| self.failed(name, why))?;
        self.check_pin().await
    }

    /// Removes a file, if it is there.
    pub(super) async fn remove(&self, name: &str) -> Result<(), Coded> {
        self.check_pin().await?;
        let removed = match &self.bucket {
            None => match fs::remove_file(self.folder().join(name)).await {
                Err(error) if error.kind() != ErrorKind::NotFound => Err(error.to_string()),
                _ => Ok(()),
            },
            Some(bucket) => bucket.delete(name).await,
        };
        removed.map_err(|why| self.failed(name, why))
    }

    /// Removes a folder if it is empty. S3 has no empty folders.
    pub(super) async fn remove_if_empty(&self, folder: &str) {
        if self.bucket.is_none() {
            let _has_files = fs::remove_dir(self.folder().join(folder)).await;
        }
    }

    pub(super) fn damaged(&self, name: &str, what: &str) -> Coded {
        let message =
            format!("{self}/{name} {what}; use another copy of this file, or another backup");
        Coded::data("BACKUP_DAMAGED", message)
    }

    fn folder(&self) -> &Path {
        self.address.as_ref()
    }

    fn unopened(&self, name: &str, why: &Unopened) -> Coded {
        let of_key = |what| Coded::config("BACKUP_KEY_WRONG", format!("{self}/{name} {what}"));
        match why {
            Unopened::Damaged => self.damaged(name, "does not match its checksum"),
            Unopened::TooNew => {
                let message = format!("{self}/{name} has a newer format; use the newer program");
                Coded::data("BACKUP_TOO_NEW", message)
            }
            Unopened::KeyMissing => {
                of_key("is encrypted; name its key with backup.key_file or --key-file")
            }
            Unopened::KeyWrong => {
                of_key("is encrypted with another key; a new key needs a new place")
            }
            Unopened::NotEncrypted => {
                of_key("is not encrypted, but a key is given; a new key needs a new place")
            }
        }
    }

    fn failed(&self, name: &str, why: impl fmt::Display) -> Coded {
        let message = format!(
            "{self}/{name} can't be read or written: {why}; check the place, its room and its permissions, and try again"
        );
        Coded::unavailable("BACKUP_PLACE_FAILED", message)
    }
}

/// Does work that would hold up commands on a thread for such work.
pub(super) async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    match tokio::task::spawn_blocking(work).await.map_err(|it| it.try_into_panic()) {
        Ok(done) => done,
        Err(Ok(panic)) => std::panic::resume_unwind(panic),
        // The program ends.
        Err(Err(_)) => std::future::pending().await,
    }
}

/// True if a folder is not there, or has only what a new file system has.
pub(super) fn is_empty(folder: &Path) -> io::Result<bool> {
    Ok(list(folder)?.iter().all(|it| it == "lost+found/"))
}

fn list(folder: &Path) -> io::Result<Vec<String>> {
    let named = |entry: io::Result<std::fs::DirEntry>| {
        let entry = entry?;
        let end = if entry.file_type().is_ok_and(|it| it.is_dir()) { "/" } else { "" };
        Ok(format!("{}{end}", entry.file_name().display()))
    };
    match std::fs::read_dir(folder) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
        all => all?.map(named).collect(),
    }
}

/// Makes a folder and those above it, and brings their names to the disk.
async fn make_folder(folder: &Path) -> io::Result<()> {
    let folder = std::path::absolute(folder)?;
    let mut changed = Vec::new();
    for it in folder.ancestors() {
        if fs::try_exists(it).await? {
            break;
        }
        changed.extend(it.parent());
    }
    fs::create_dir_all(&folder).await?;
    for parent in changed {
        fs::File::open(parent).await?.sync_all().await?;
    }
    Ok(())
}

/// Writes a file that only its owner can read. It gets its name when it is on disk.
pub(super) async fn write(folder: &Path, name: &str, content: &[u8]) -> io::Result<()> {
    let path = std::path::absolute(folder.join(name))?;
    let parent = path.parent().unwrap_or(folder);
    make_folder(parent).await?;
    let new = folder.join(format!("{name}.{}.new", Uuid::new_v4().simple()));
    let mut file = fs::File::options().write(true).create_new(true).mode(0o600).open(&new).await?;
    let written = async {
        file.write_all(content).await?;
        // Only this reports the failure of the last write.
        file.flush().await?;
        file.sync_all().await?;
        fs::rename(&new, &path).await
    };
    if let Err(error) = written.await {
        // Attempts at a full disk must not add up. The first error says more than a second one.
        let _ = fs::remove_file(&new).await;
        return Err(error);
    }
    fs::File::open(parent).await?.sync_all().await
}
