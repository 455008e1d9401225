//! `[files]`: how much people may upload, and where it is kept.

use std::path::PathBuf;

use endpoints::{Bucket, BucketCredentials};
use serde::{Deserialize, Serialize};

use super::Config;
use super::check::need;
use crate::exit_error::Coded;

const CODE: &str = "CONFIG_FILES";

/// `[files]`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct FilesConfig {
    /// Most bytes of all uploads in the data folder.
    pub bytes_max: u64,
    /// Most bytes that one caller uploads in a day.
    pub day_bytes_max: u64,
    /// Bucket and folder for new uploads. Empty if the nodes keep them.
    pub s3_url: String,
    /// The region of the bucket.
    pub s3_region: String,
    /// Where its credentials come from: `key`, `environment` or `instance`.
    pub s3_credentials: String,
    /// The id of the access key.
    pub s3_key_id: String,
    /// The file with its secret.
    pub s3_secret_file: PathBuf,
}

impl Default for FilesConfig {
    fn default() -> Self {
        Self {
            bytes_max: 10 * 1024 * 1024 * 1024,
            day_bytes_max: 256 * 1024 * 1024,
            s3_url: String::new(),
            s3_region: "us-east-1".into(),
            s3_credentials: "key".into(),
            s3_key_id: String::new(),
            s3_secret_file: PathBuf::new(),
        }
    }
}

impl Config {
    /// The bucket of `[files]`, if there is one.
    pub fn bucket(&self) -> Result<Option<Bucket>, Coded> {
        let FilesConfig { s3_url, s3_region, s3_key_id, s3_secret_file, .. } = &self.files;
        let source = self.files.s3_credentials.as_str();
        let has_no_key = s3_key_id.is_empty() && s3_secret_file.as_os_str().is_empty();
        if s3_url.is_empty() {
            return need(
                has_no_key && source == "key",
                CODE,
                "files.s3_url is missing; name the bucket",
            )
            .map(|()| None);
        }
        let credentials = match source {
            "key" => BucketCredentials::key(s3_key_id, s3_secret_file),
            "environment" if has_no_key => BucketCredentials::of_environment(s3_region),
            "instance" if has_no_key => Ok(BucketCredentials::instance()),
            _ => Err("files.s3_credentials is key, environment or instance; only key takes files.s3_key_id and files.s3_secret_file".to_owned()),
        };
        let bucket = credentials.and_then(|it| Bucket::new(s3_url, s3_region, it));
        bucket.map(Some).map_err(|why| Coded::config(CODE, why))
    }
}
