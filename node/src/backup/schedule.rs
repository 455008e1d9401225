//! `[backup]`: the leader of the server's partition 0 takes the backups and ships the log.
//!
//! A leader remembers nothing: it reads from the archive what is due. Leadership only saves work.
//! Nothing may rely on it, because a former leader may still be writing.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use actors::ports::Clock;
use actors::request::Failure;
use endpoints::Bucket;
use engine::Upload;
use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, EncodeMetric};
use prometheus_client::metrics::MetricType;
use prometheus_client::metrics::counter::ConstCounter;
use prometheus_client::metrics::gauge::ConstGauge;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use super::archive::{Archive, BACKUPS, GENERATION, Kept};
use super::base::Taker;
use super::manifest::{File, sha256};
use super::place::{Place, blocking};
use super::ship::{Hold, Shipper};
use cluster::config::{BackupConfig, CREATED};
use cluster::exit_error::Coded;
use cluster::router::Source;

/// Pause between two looks at who leads, and at what is due.
const LOOK_PAUSE: Duration = Duration::from_millis(100);
/// Pause between two looks at whether somebody else has changed the archive.
const RECHECK_PAUSE: Duration = Duration::from_secs(60);
/// Pause after a first failure. It doubles with each further one.
const RETRY_PAUSE_FIRST: Duration = Duration::from_millis(500);
/// Longest pause before the archive is opened again.
const OPEN_PAUSE_MAX: Duration = Duration::from_secs(8);
/// Longest pause before a backup that has failed is tried again.
const RETRY_PAUSE_MAX: Duration = Duration::from_secs(120);

/// For so long a tenant that could sleep waits for a place that fails.
const FAILING_MS_MAX: u64 = 20_000;

/// What this node knows of the backups, for the metrics. Only the leader learns anything new.
#[derive(Debug, Clone)]
pub(crate) struct BackupFigures {
    config: BackupConfig,
    newest_ms: Arc<AtomicU64>,
    pub(super) shipped_ms: Arc<AtomicU64>,
    pub(super) gaps: Arc<AtomicU64>,
    /// True while attempts fail.
    fails: Arc<AtomicBool>,
    /// Failed attempts. Created tenants count with the server, because a scrape of their own would wake them.
    failures: Arc<AtomicU64>,
    /// The created tenant, if these are its figures.
    tenant: Option<String>,
}

/// What the backups and the log share while this node leads.
pub(super) struct Shift {
    pub(super) tenants: Arc<[Source]>,
    pub(super) archive: Archive,
    pub(super) figures: BackupFigures,
    /// The chain that the log goes into, once that is known.
    pub(super) chain: watch::Sender<Option<String>>,
    pub(super) newest: watch::Sender<Option<Kept>>,
}

/// What has become of an upload that S3 keeps.
pub(super) enum Fetched {
    Content(bytes::Bytes),
    Lost,
    /// It is lost, or the key may not read it.
    Denied(Coded),
}

/// Works for ever, if there is a place.
pub(crate) async fn run(tenants: Arc<[Source]>, figures: BackupFigures) {
    let first = tenants[0].router.groups.first.clone();
    let until_leading = |is_wanted: bool| {
        let first = first.clone();
        async move {
            while first.actors().is_some() != is_wanted {
                sleep(LOOK_PAUSE).await;
            }
        }
    };
    while !figures.config.place.is_empty() {
        until_leading(true).await;
        tokio::select! {
            () = Box::pin(lead(&tenants, &figures)) => {}
            () = until_leading(false) => {}
        }
    }
}

async fn lead(tenants: &Arc<[Source]>, figures: &BackupFigures) {
    let _hold = (figures.config.log_every_ms > 0).then(|| Hold::new(tenants.clone()));
    let (mut pause, mut said) = (RETRY_PAUSE_FIRST, None);
    loop {
        figures.report(&mut said, Box::pin(work(tenants, figures)).await.err());
        sleep(pause).await;
        pause = OPEN_PAUSE_MAX.min(pause * 2);
    }
}

/// Returns if the archive is not as this node has left it, or if a tenant is founded.
async fn work(all: &[Source], figures: &BackupFigures) -> Result<(), Coded> {
    let tenants = Source::founded(all);
    let (server, config) = (&tenants[0].router, &figures.config);
    // A restored cluster, or an exercise, never touches the backups that it came from.
    let founding = server.links.members.roster().founding.unwrap_or_default().as_u128() as u32;
    let folder = format!("{GENERATION}{}-{founding:08x}", server.config.cluster.generation);
    let mut place = Place::of(&config.place, config)?.within(&folder);
    if let Some(tenant) = &server.config.created {
        place = place.within(CREATED).within(&tenant.folder());
    }
    let place = place.pinned().await?;
    let shift = Shift {
        tenants: tenants.clone(),
        archive: Archive::new(place, config.key()?.as_deref()),
        figures: figures.clone(),
        chain: watch::Sender::new(None),
        newest: watch::Sender::new(None),
    };
    let newest = shift.archive.newest().await?;
    shift.note_newest(newest.as_ref().map(|it| it.own.clone()));
    let shipping = async {
        if config.log_every_ms == 0 {
            drop(newest);
            return std::future::pending().await;
        }
        Shipper::resume(&shift, newest).await?.run().await
    };
    let watching = async {
        loop {
            sleep(LOOK_PAUSE).await;
            shift.archive.0.check_pin().await?;
        }
    };
    tokio::select! {
        ended = Box::pin(shipping) => ended,
        ended = Box::pin(watching) => ended,
        () = Box::pin(shift.take_backups(all)) => Ok(()),
    }
}

impl Shift {
    pub(super) fn config(&self) -> &BackupConfig {
        &self.figures.config
    }

    async fn take_backups(&self, all: &[Source]) {
        let (mut taker, mut checked) = (Taker::new(self), Instant::now());
        let (mut pause, mut said) = (RETRY_PAUSE_FIRST, None);
        loop {
            sleep(LOOK_PAUSE).await;
            if Source::founded(all).len() != self.tenants.len() {
                return;
            }
            if checked.elapsed() > RECHECK_PAUSE {
                let ids = self.archive.ids(BACKUPS).await;
                let own = self.newest.borrow().as_ref().map(|it| it.id.clone());
                if ids.is_ok_and(|it| it.last() != own.as_ref()) {
                    return;
                }
                checked = Instant::now();
            }
            if !self.is_due() {
                continue;
            }
            match Box::pin(taker.take()).await {
                Ok(true) => (pause, said) = (RETRY_PAUSE_FIRST, None),
                Ok(false) => return,
                Err(error) => {
                    self.figures.report(&mut said, Some(error));
                    sleep(pause).await;
                    pause = RETRY_PAUSE_MAX.min(pause * 2);
                }
            }
        }
    }

    /// A chain of the log is of no use until it has a backup.
    fn is_due(&self) -> bool {
        let (chain, now) = (self.chain.borrow(), self.tenants[0].router.accounts.clock.now());
        if self.config().log_every_ms > 0 && chain.is_none() {
            return false;
        }
        self.newest.borrow().as_ref().is_none_or(|newest| {
            now.0.abs_diff(newest.at_ms) / 1_000 >= self.config().every_seconds
                || chain.as_ref().is_some_and(|it| *it != newest.chain)
        })
    }

    pub(super) fn note_newest(&self, newest: Option<Kept>) {
        self.figures.newest_ms.store(newest.as_ref().map_or(0, |it| it.at_ms), Ordering::Relaxed);
        self.newest.send_replace(newest);
    }

    /// Fails if the data folder has a tenant that a backup would lack.
    pub(super) fn check_tenants(&self) -> Result<(), Coded> {
        self.tenants[0].router.config.check_no_tenant_is_left_out().map_err(failed)
    }
}

pub(super) fn failed(why: impl ToString) -> Coded {
    Coded::unavailable("BACKUP_FAILED", why.to_string())
}

pub(super) fn refused(failure: Failure) -> Coded {
    match failure {
        Failure::Unavailable { message } => failed(message),
        other => failed(format!("{other:?}")),
    }
}

/// Reads an upload from the bucket of its tenant.
pub(super) async fn fetch(source: &Source, upload: &Upload) -> Result<Fetched, Coded> {
    let bucket = source.outside.bucket.clone().map(Bucket::patient);
    let bucket = bucket.ok_or_else(|| failed("uploads are in S3; set files.s3_url"))?;
    let name = api::object_name(&source.router.config.source.tenant, upload);
    let of_bucket = |why| failed(format!("the bucket of files.s3_url has failed: {why}"));
    let content = match bucket.find(&source.outside.object(&name), engine::UPLOAD_BYTES_MAX).await {
        Ok(Some(content)) => content,
        Ok(None) => return Ok(Fetched::Lost),
        Err(why) if Bucket::is_denial(&why) => return Ok(Fetched::Denied(of_bucket(why))),
        Err(why) => return Err(of_bucket(why)),
    };
    let (digest, content) = blocking(move || (sha256(&content), content)).await;
    Ok(if digest == upload.digest { Fetched::Content(content) } else { Fetched::Lost })
}

/// How a manifest lists an upload.
pub(super) fn listed(source: &Source, upload: &Upload, name: String) -> File {
    let tenant = source.router.config.source.tenant.clone();
    let object = Some(api::object_name(&tenant, upload));
    File { name, tenant, partition: 0, object, bytes: upload.bytes, sha256: upload.digest.clone() }
}

impl BackupFigures {
    pub(crate) fn new(config: BackupConfig) -> Self {
        let (newest_ms, shipped_ms, gaps, fails, failures) = Default::default();
        Self { config, newest_ms, shipped_ms, gaps, fails, failures, tenant: None }
    }

    /// These figures as those of a created tenant of a server.
    pub(crate) fn of_created(&self, tenant: &str, server: &Self) -> Self {
        Self { failures: server.failures.clone(), tenant: Some(tenant.to_owned()), ..self.clone() }
    }

    /// Logs an error, unless it is the same as the one before.
    pub(super) fn report(&self, said: &mut Option<Coded>, error: Option<Coded>) {
        if let Some(Coded { code, message, .. }) = error.as_ref().filter(|_| error != *said) {
            let tenant = self.tenant.as_deref();
            tracing::warn!(
                event = "backup_failed",
                tenant,
                code,
                why = message,
                "it is tried again"
            );
        }
        self.failures.fetch_add(error.is_some().into(), Ordering::Relaxed);
        self.fails.store(error.is_some(), Ordering::Relaxed);
        *said = error;
    }

    /// True if the leader still has to take a backup, or to ship what was committed up to a time. A place
    /// that keeps failing must not keep all tenants awake, so that counts only for a while.
    pub(crate) fn owes(&self, since_ms: u64, now_ms: u64) -> bool {
        let [newest, shipped] =
            [&self.newest_ms, &self.shipped_ms].map(|it| it.load(Ordering::Relaxed));
        let is_due =
            now_ms.abs_diff(newest) / 1_000 >= self.config.every_seconds && newest < since_ms;
        let has_given_up = self.fails.load(Ordering::Relaxed) && now_ms > since_ms + FAILING_MS_MAX;
        !self.config.place.is_empty()
            && !has_given_up
            && (is_due || self.config.log_every_ms > 0 && shipped < since_ms)
    }
}

impl Collector for BackupFigures {
    fn encode(&self, mut encoder: DescriptorEncoder) -> std::fmt::Result {
        let has_place = !self.config.place.is_empty();
        let ships = has_place && self.config.log_every_ms > 0;
        let seconds = |ms: &AtomicU64| ms.load(Ordering::Relaxed) as f64 / 1e3;
        for (name, help, value) in [
            (
                "backup_every_seconds",
                "Time between two backups; only with `backup.place`",
                has_place.then_some(self.config.every_seconds as f64),
            ),
            (
                "backup_newest_seconds",
                "Time of the newest backup in `backup.place`, since 1970; the highest of all nodes counts",
                has_place.then(|| seconds(&self.newest_ms)),
            ),
            (
                "backup_shipped_seconds",
                "Time up to which a restore from `backup.place` has everything, since 1970; the highest of all nodes counts",
                ships.then(|| seconds(&self.shipped_ms)),
            ),
        ] {
            let metric = encoder.encode_descriptor(name, help, None, MetricType::Gauge)?;
            if let Some(value) = value {
                ConstGauge::new(value).encode(metric)?;
            }
        }
        for (name, help, count) in [
            ("backup_gaps", "Gaps that this node has found in the shipped log", &self.gaps),
            (
                "backup_failures",
                "Failed attempts to take a backup or ship the log, also those of created tenants",
                &self.failures,
            ),
        ] {
            let metric = encoder.encode_descriptor(name, help, None, MetricType::Counter)?;
            ConstCounter::new(count.load(Ordering::Relaxed)).encode(metric)?;
        }
        Ok(())
    }
}
