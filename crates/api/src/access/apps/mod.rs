//! The apps of a tenant at Feishu, DingTalk and WeCom: what is stored of them, and how each node follows it.
//!
//! A stored app has secrets. Nothing here may put them into an answer or a log.

mod people;
pub mod syncing;

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use cluster::codec;
use cluster::config::Config;
use endpoints::{AppFailed, AppSetup, ChatApp, ChatPlatform};
use engine::{Directory, Partition, Person};
use prost::Message;
use proto::v1;
use reads::queries::{ListAccessRows, ReadAnswer};
use reads::request::{Consistency, Freshness};
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use super::call::broken;
use super::rows::{self, Row};
use crate::error::{Answered, ApiError};
use crate::{Api, Local};

/// How often a node looks at its own rows. That is less than a change of them waits for its answer.
const LOOK: Duration = Duration::from_millis(200);
/// How long a new leader waits for the first partition. After that, the rows of its own node count.
const PATIENCE: Duration = Duration::from_secs(3);

/// An app, under the name of its platform.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct KeptApp {
    /// A `SetAppRequest` with all values. In that encoding, fields can be added.
    settings: Vec<u8>,
    /// The generation of the cluster in which it was set.
    generation: u64,
}

/// The `AppSync` of the last sync.
#[derive(Serialize, Deserialize)]
pub(crate) struct LastSync(Vec<u8>);

impl Row for KeptApp {
    const PREFIX: &str = "app/";
}

impl Row for LastSync {
    const PREFIX: &str = "app-sync/";
}

impl KeptApp {
    pub(crate) fn new(settings: &v1::SetAppRequest, config: &Config) -> Self {
        Self { settings: settings.encode_to_vec(), generation: config.cluster.generation }
    }

    pub(crate) fn settings(&self) -> Answered<v1::SetAppRequest> {
        Message::decode(&*self.settings).map_err(broken)
    }

    /// A restored cluster may be an exercise, which must not reach real people.
    pub(crate) fn is_paused(&self, config: &Config) -> bool {
        self.generation != config.cluster.generation
    }

    pub(crate) fn setup(&self, platform: ChatPlatform, config: &Config) -> Answered<AppSetup> {
        let it = self.settings()?;
        Ok(AppSetup {
            platform,
            url: config.app(platform).url,
            corp_id: it.corp_id().into(),
            app_id: it.app_id().into(),
            secret: it.secret().into(),
            callback_token: it.callback_secret().into(),
            callback_key: it.encryption_secret().into(),
            callback_url: callback_url(config, platform).unwrap_or_default(),
            card_template: it.card_template().into(),
            sign_in: it.sign_in(),
            directory: it.directory(),
            cards: it.cards() && !self.is_paused(config),
        })
    }
}

/// What a node knows about the apps, beside the apps themselves.
#[derive(Default)]
pub struct AppsHere {
    /// The position in the first partition of the rows that it has taken.
    position: Mutex<u64>,
    /// True once it has heard of all apps that were set before it started.
    is_known: watch::Sender<bool>,
    /// Whoever syncs holds it.
    syncing: tokio::sync::Mutex<()>,
}

impl AppsHere {
    /// Waits until the node knows its apps. A command that is decided earlier would send no card.
    pub async fn known(&self) {
        if *self.is_known.borrow() {
            return;
        }
        let mut is_known = self.is_known.subscribe();
        let _is_late = tokio::time::timeout(PATIENCE, is_known.wait_for(|it| *it)).await.is_err();
        self.is_known.send_replace(true);
    }
}

/// Keeps the apps of this node equal to the stored ones, for ever.
pub async fn follow(local: Arc<Local>) {
    let (mut has_asked, mut last_error) = (false, None);
    loop {
        let mut taken = take(&local, Consistency::Stale).await;
        if !has_asked {
            taken = take(&local, Consistency::Linearizable).await;
            has_asked = !taken.as_ref().is_err_and(ApiError::is_passing);
            local.apps.is_known.send_modify(|it| *it |= has_asked);
        }
        let error = taken.err().filter(|it| !it.is_passing()).map(|it| it.0.message);
        if error.is_some() && error != last_error {
            tracing::error!(event = "apps_not_taken", error, "the apps stay as they were");
        }
        last_error = error;
        tokio::time::sleep(LOOK).await;
    }
}

/// Hands the stored apps to the connections, unless these have newer ones. It works before the node is ready.
pub(crate) async fn take(local: &Local, consistency: Consistency) -> Answered<()> {
    let query = ListAccessRows {
        prefix: KeptApp::PREFIX.into(),
        from: String::new(),
        rows_max: usize::MAX,
    };
    let freshness = Freshness { consistency, ..Freshness::default() };
    let ReadAnswer { positions, found } = local.router.query(query, freshness).await?;
    let mut setups = Vec::new();
    for (name, bytes) in found {
        let Some(platform) = ChatPlatform::named(&name) else { continue };
        let kept: KeptApp = codec::decode(&bytes).map_err(ApiError::internal)?;
        setups.push(kept.setup(platform, &local.router.config)?);
    }
    let position = positions.iter().find(|it| it.0 == Partition(0)).map_or(0, |it| it.1);
    let mut taken = local.apps.position.lock().unwrap_or_else(PoisonError::into_inner);
    if position >= *taken {
        local.outside.connections.set_apps(&setups).map_err(ApiError::internal)?;
        *taken = position;
    }
    Ok(())
}

/// The app of a platform, as it is stored just now.
pub(crate) async fn newest(api: &Api, platform: ChatPlatform) -> Answered<Arc<ChatApp>> {
    let local = api.local()?;
    take(local, Consistency::Linearizable).await?;
    local.outside.connections.app(platform).ok_or_else(|| not_found(platform))
}

pub(crate) fn not_found(platform: ChatPlatform) -> ApiError {
    let name = platform.name();
    ApiError::new("APP_NOT_FOUND", format!("there is no app at {name}; see `quorate app set`"))
}

/// The address at which browsers and platforms reach a path of this tenant. None without `console.url`.
pub(crate) fn address(config: &Config, path: &str) -> Option<String> {
    let base = Some(config.console.url.trim_end_matches('/')).filter(|it| !it.is_empty())?;
    Some(match config.source.tenant.as_str() {
        "" => format!("{base}{path}"),
        tenant => format!("{base}{path}?tenant={tenant}"),
    })
}

pub(crate) fn callback_url(config: &Config, platform: ChatPlatform) -> Option<String> {
    address(config, &format!("/apps/{}/callback", platform.name()))
}

/// What the directory follows: `ldap`, or a platform.
pub(crate) async fn directory_source(api: &Api) -> Answered<Option<String>> {
    if !api.local()?.router.config.ldap.url.is_empty() {
        return Ok(Some("ldap".into()));
    }
    for (name, kept) in rows::all::<KeptApp>(&api.unchecked()).await? {
        if kept.settings()?.directory() {
            return Ok(Some(name));
        }
    }
    Ok(None)
}

/// Refuses a source while the directory follows another one. They would undo each other's changes.
pub(crate) async fn check_source(api: &Api, name: &str) -> Answered<()> {
    let Some(other) = directory_source(api).await?.filter(|it| it != name) else { return Ok(()) };
    let message = format!("the directory follows {other}; switch that off before {name} fills it");
    Err(ApiError::new("DIRECTORY_HAS_SOURCE", message))
}

pub(crate) fn failure(failed: AppFailed) -> v1::AppFailure {
    let AppFailed { cause, code, message, .. } = failed;
    v1::AppFailure { cause: cause.name().into(), code, message, count: None }
}

/// The address of a person at a platform.
fn address_of(platform: ChatPlatform, person: &Person) -> Option<&str> {
    person.contact.addresses().into_iter().find(|it| it.0 == platform.name())?.1
}

/// An address as it is compared. WeCom ignores the letter case.
fn compared(platform: ChatPlatform, address: &str) -> String {
    match platform {
        ChatPlatform::WeCom => address.to_ascii_lowercase(),
        ChatPlatform::Feishu | ChatPlatform::DingTalk => address.to_owned(),
    }
}

/// The people who have an address.
pub(super) fn people_at<'a>(
    directory: &'a Directory,
    platform: ChatPlatform,
    address: &str,
) -> Vec<(&'a String, &'a Person)> {
    let wanted = compared(platform, address);
    let has_it = |it| address_of(platform, it).is_some_and(|own| compared(platform, own) == wanted);
    directory.people.iter().filter(|it| has_it(it.1)).collect()
}
