//! The settings of release 65b7468 that today's configuration lacks, and the one setting that
//! chooses that release's meanings. They are taken out before today's sources are checked.

use std::collections::BTreeMap;

use axum::http::Uri;
use serde::{Deserialize, Serialize};
use toml::{Table, Value};

use super::Source;
use crate::exit_error::Coded;

/// Settings of `[raft]` that counted entries, each with the one that counts bytes.
const IN_ENTRIES: [(&str, &str); 2] =
    [("snapshot_entries", "snapshot_bytes"), ("keep_entries", "keep_bytes")];
/// With this size of an entry, the old default of 50,000 entries is about today's 16 MiB.
const ENTRY_BYTES: i64 = 335;
/// Most resolvers of a node.
const RESOLVERS_MAX: usize = 16;

/// Whose meaning holds where two releases give the same request two meanings.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum EarlierRelease {
    /// Today's. What only the first release knows works beside it.
    #[default]
    Beside,
    /// That of release 65b7468.
    First,
    /// Today's, and no request or answer is changed for the first release.
    None,
}

impl EarlierRelease {
    /// The name of the first release.
    pub const FIRST: &'static str = "65b7468";
    /// The setting as a variable. The command line reads it too.
    pub const VARIABLE: &'static str = "QUORATE_EARLIER__RELEASE";

    /// Reads the value of the setting.
    ///
    /// # Errors
    /// If it names no release.
    pub fn parse(text: &str) -> Result<Self, Coded> {
        match text.trim() {
            "" => Ok(Self::Beside),
            Self::FIRST => Ok(Self::First),
            "none" => Ok(Self::None),
            _ => Err(invalid(format!("`earlier.release` is `{text}`; it must be 65b7468 or none"))),
        }
    }
}

/// `[earlier]` and `[resolvers.NAME]`
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct EarlierSettings {
    /// `earlier.release`
    pub release: EarlierRelease,
    /// Services that say who takes part in a task, by the name that models give them.
    pub resolvers: BTreeMap<String, EarlierResolver>,
}

/// `[resolvers.NAME]`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct EarlierResolver {
    /// Where the service is: `http://host:port/path`.
    pub url: String,
    /// How long it may take to answer.
    #[serde(default = "timeout_ms")]
    pub timeout_ms: u64,
}

fn timeout_ms() -> u64 {
    5_000
}

/// `[earlier]`
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Section {
    #[serde(default)]
    release: String,
}

impl EarlierSettings {
    /// Takes these settings out of a file, and returns the other sources without them.
    pub(super) fn take(file: &mut Table, source: &Source) -> Result<(Self, Source), Coded> {
        let mut release = section::<Section>(file, "earlier")?.map(|it| it.release);
        let resolvers = section(file, "resolvers")?.unwrap_or_default();
        check(&resolvers)?;
        let mut rest = source.clone();
        for (given, own) in
            [(&mut rest.env, EarlierRelease::VARIABLE), (&mut rest.flags, "earlier.release")]
        {
            release = given.extract_if(.., |it| it.0 == own).last().map(|it| it.1).or(release);
        }
        for (old, new) in IN_ENTRIES {
            in_bytes(file, &mut rest, old, new)?;
        }
        let release = EarlierRelease::parse(&release.unwrap_or_default())?;
        Ok((Self { release, resolvers }, rest))
    }

    /// True if an HTTP task that may call no host is a job for workers, as it was in that release.
    /// A worker that asks for its job type shows that this is meant.
    pub(crate) fn leaves_http_tasks(&self, is_asked_for: bool) -> bool {
        match self.release {
            EarlierRelease::Beside => is_asked_for,
            EarlierRelease::First => true,
            EarlierRelease::None => false,
        }
    }

    /// Its sections for `config dump`. Empty if none is set.
    pub(super) fn dump(&self) -> String {
        let mut text = match self.release {
            EarlierRelease::Beside => String::new(),
            EarlierRelease::First => "\n[earlier]\nrelease = \"65b7468\"\n".to_owned(),
            EarlierRelease::None => "\n[earlier]\nrelease = \"none\"\n".to_owned(),
        };
        if !self.resolvers.is_empty() {
            let named = BTreeMap::from([("resolvers", &self.resolvers)]);
            text.extend(["\n", &toml::to_string(&named).expect("these are tables")]);
        }
        text
    }
}

fn section<T: for<'a> Deserialize<'a>>(file: &mut Table, name: &str) -> Result<Option<T>, Coded> {
    let read = file.remove(name).map(Value::try_into).transpose();
    read.map_err(|error: toml::de::Error| invalid(format!("[{name}]: {}", error.message())))
}

/// Turns a number of entries into bytes, in every source. Today's setting wins within the file.
fn in_bytes(file: &mut Table, rest: &mut Source, old: &str, new: &str) -> Result<(), Coded> {
    let bytes = |entries: Option<i64>| {
        let bytes = entries.filter(|it| *it >= 0).map(|it| it.saturating_mul(ENTRY_BYTES));
        bytes.ok_or_else(|| invalid(format!("`raft.{old}` must be a whole number")))
    };
    if let Some(raft) = file.get_mut("raft").and_then(Value::as_table_mut)
        && let Some(entries) = raft.remove(old)
    {
        raft.entry(new).or_insert(bytes(entries.as_integer())?.into());
    }
    for (given, prefix) in [(&mut rest.env, "QUORATE_RAFT__"), (&mut rest.flags, "raft.")] {
        let old = format!("{prefix}{old}");
        for it in given.iter_mut().filter(|it| it.0.eq_ignore_ascii_case(&old)) {
            *it = (format!("{prefix}{new}"), bytes(it.1.trim().parse().ok())?.to_string());
        }
    }
    Ok(())
}

fn check(resolvers: &BTreeMap<String, EarlierResolver>) -> Result<(), Coded> {
    let wrong = |message: String| Err(Coded::config("CONFIG_RESOLVER", message));
    if resolvers.len() > RESOLVERS_MAX {
        let count = resolvers.len();
        return wrong(format!(
            "there are {count} resolvers; at most {RESOLVERS_MAX} are supported"
        ));
    }
    let is_plain = |url: Uri| {
        let has_host = url.host().is_some_and(|it| !it.is_empty());
        let has_user = url.authority().is_some_and(|it| it.as_str().contains('@'));
        url.scheme_str() == Some("http") && has_host && !has_user
    };
    for (name, EarlierResolver { url, timeout_ms }) in resolvers {
        if !url.parse().is_ok_and(is_plain) {
            let hint = format!("for TLS or a password, write [endpoints.{name}]");
            return wrong(format!(
                "resolvers.{name}.url must be like http://host:port/path; {hint}"
            ));
        }
        if !(100..=60_000).contains(timeout_ms) {
            let message = format!("resolvers.{name}.timeout_ms is {timeout_ms}");
            return wrong(format!("{message}; it must be 100 to 60000"));
        }
    }
    Ok(())
}

fn invalid(message: String) -> Coded {
    Coded::config("CONFIG_INVALID", message)
}
