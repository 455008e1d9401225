//! Secrets. A configuration only says where they are, and their type can't be printed.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

/// Where a secret is.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(
    untagged,
    deny_unknown_fields,
    expecting = "write a secret as { file = \"PATH\" } or { env = \"NAME\" }"
)]
pub enum SecretSource {
    /// In a file.
    File {
        /// Its path.
        file: PathBuf,
    },
    /// In a variable of the environment.
    Env {
        /// Its name.
        env: String,
    },
}

#[derive(Clone, PartialEq)]
pub(crate) struct Secret(pub(crate) String);

/// A shorter secret is not searched in answers, because it may be an ordinary word there.
const HIDDEN_BYTES_MIN: usize = 8;

impl SecretSource {
    pub(crate) fn read(&self) -> Result<Secret, String> {
        let text = match self {
            Self::File { file } => std::fs::read_to_string(file)
                .map_err(|error| format!("{} can't be read: {error}", file.display()))?,
            Self::Env { env } => {
                std::env::var(env).map_err(|_| format!("the variable {env} is not set"))?
            }
        };
        let text = text.trim_start_matches('\u{feff}').trim();
        if text.is_empty() || text.contains(char::is_control) {
            return Err("it must be one line that is not empty".to_owned());
        }
        Ok(Secret(text.to_owned()))
    }
}

/// A text from outside without the secrets that it repeats.
pub(crate) fn hidden<'a>(text: String, secrets: impl IntoIterator<Item = &'a Secret>) -> String {
    let long = secrets.into_iter().filter(|secret| secret.0.len() >= HIDDEN_BYTES_MIN);
    long.fold(text, |text, secret| {
        let in_url: String = url::form_urlencoded::byte_serialize(secret.0.as_bytes()).collect();
        text.replace(&secret.0, "***").replace(&in_url, "***")
    })
}
