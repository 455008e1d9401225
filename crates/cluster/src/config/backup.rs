//! `[backup]`: where the cluster keeps its backups and its log, and how often it writes them.

use std::path::{Path, PathBuf};

use endpoints::{Bucket, BucketCredentials};
use serde::{Deserialize, Serialize};

use super::Config;
use super::check::need;
use crate::exit_error::Coded;

const CODE: &str = "CONFIG_BACKUP";
/// A key is not stretched as a password would be, so it must be long.
const KEY_BYTES_MIN: usize = 32;

/// `[backup]`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct BackupConfig {
    /// A folder, or `s3://BUCKET/FOLDER`. Empty if the cluster takes no backups by itself.
    pub place: String,
    /// Time between two backups.
    pub every_seconds: u64,
    /// Number of backups that are kept.
    pub keep: usize,
    /// Time between two shipments of the log; 0 ships none.
    pub log_every_ms: u64,
    /// The file with the key. Empty if nothing is encrypted.
    pub key_file: PathBuf,
    /// The server of S3. If it is empty, the environment names it.
    pub s3_server: String,
    /// Its region. If it is empty, the environment names it.
    pub s3_region: String,
    /// Where the credentials come from: `environment`, `key` or `instance`.
    pub s3_credentials: String,
    /// The id of the access key.
    pub s3_key_id: String,
    /// The file with its secret.
    pub s3_secret_file: PathBuf,
}

impl Default for BackupConfig {
    fn default() -> Self {
        Self {
            place: String::new(),
            every_seconds: 24 * 60 * 60,
            keep: 7,
            log_every_ms: 2_000,
            key_file: PathBuf::new(),
            s3_server: String::new(),
            s3_region: String::new(),
            s3_credentials: "environment".into(),
            s3_key_id: String::new(),
            s3_secret_file: PathBuf::new(),
        }
    }
}

impl BackupConfig {
    /// The key, if there is one.
    pub fn key(&self) -> Result<Option<String>, Coded> {
        let key = access::secret::read("backup.key_file or --key-file", &self.key_file);
        let key = key.map_err(|why| Coded::config(CODE, why))?;
        let message = format!(
            "the key of backups needs at least {KEY_BYTES_MIN} characters; make one with `openssl rand -base64 32`"
        );
        need(key.as_ref().is_none_or(|it| it.len() >= KEY_BYTES_MIN), CODE, message).map(|()| key)
    }

    /// The bucket of an address, or None for a folder. The settings of S3 hold for `place` and below
    /// it, or everywhere if that is empty.
    pub fn bucket(&self, address: &str) -> Result<Option<Bucket>, String> {
        let path = match address.split_once("://") {
            None if !address.is_empty() && !address.starts_with("s3:") => return Ok(None),
            Some(("s3", path)) if path.starts_with(|it| it != '/') => path,
            _ => return Err("name a folder, or s3://BUCKET/FOLDER".to_owned()),
        };
        let rest = address.strip_prefix(self.place.trim_end_matches('/'));
        let is_own =
            self.place.is_empty() || rest.is_some_and(|it| it.is_empty() || it.starts_with('/'));
        let own = if is_own { self } else { &Self::default() };
        let has_no_key = own.s3_key_id.is_empty() && own.s3_secret_file.as_os_str().is_empty();
        let credentials = |region: &str| {
            match own.s3_credentials.as_str() {
            "key" => BucketCredentials::key(&own.s3_key_id, &own.s3_secret_file)
                .map_err(|why| why.replace("files.", "backup.")),
            "environment" if has_no_key => BucketCredentials::of_environment(region),
            "instance" if has_no_key => Ok(BucketCredentials::instance()),
            _ => Err("backup.s3_credentials is key, environment or instance; only key takes backup.s3_key_id and backup.s3_secret_file".to_owned()),
        }
        };
        Bucket::at(path, &own.s3_server, &own.s3_region, credentials).map(Some).map_err(|why| {
            match is_own || self.s3_credentials == "environment" {
                true => why,
                false => format!("{why}; the settings of [backup] hold only for {}", self.place),
            }
        })
    }
}

pub(super) fn check(config: &Config) -> Result<(), Coded> {
    let backup = &config.backup;
    need(backup.every_seconds > 0, CODE, "backup.every_seconds must be at least 1")?;
    need((1..=1_000).contains(&backup.keep), CODE, "backup.keep must be 1 to 1000")?;
    let message = "backup.log_every_ms must be 100 to 60000, or 0 to ship no log";
    need(matches!(backup.log_every_ms, 0 | 100..=60_000), CODE, message)?;
    backup.key()?;
    if backup.place.is_empty() {
        return Ok(());
    }
    let bucket = backup.bucket(&backup.place);
    bucket.map_err(|why| Coded::config(CODE, format!("backup.place: {why}")))?;
    let is_folder = !backup.place.starts_with('~') && !Path::new(&backup.place).is_file();
    need(is_folder, CODE, "backup.place is a file, or begins with ~; write the path of a folder")?;
    let [place, data] = [backup.place.as_ref(), config.node.data.as_path()]
        .map(|it| std::path::absolute(it).unwrap_or_else(|_| it.to_owned()));
    let message = "backup.place is inside node.data, and would be lost with it; name another one";
    need(backup.place.contains("://") || !place.starts_with(data), CODE, message)
}
