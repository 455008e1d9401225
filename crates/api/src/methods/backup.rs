//! `quorate.v1.BackupService`: sends everything that the cluster holds. It never writes a backup itself.

use std::sync::Arc;
use std::time::Duration;

use actors::ports::Clock;
use axum::body::Body;
use endpoints::Bucket;
use engine::Upload;
use futures::{Stream, StreamExt, TryStreamExt, stream};
use proto::v1;
use proto::v1::backup_part::Part;
use tokio::sync::mpsc;
use tonic::{Response, Status};
use tower::service_fn;

use super::file::{bucket_failed, digest_of, object_name};
use super::tenant::check_root;
use super::{Handler, Methods, grpc};
use crate::Api;
use crate::access::{Pass, Proof, Rule};
use crate::error::{Answered, ApiError};
use cluster::config::CreatedTenant;
use cluster::outside::NodeOutside;
use cluster::router::{Content, CreatedTenants, Source, View, cut, unavailable};
use reads::convert;

/// Most backups that one node sends at a time.
const BACKUPS_MAX: usize = 2;
/// A backup ends if its caller takes nothing for this long, because it holds old rows on disk.
const STALL_TIMEOUT: Duration = Duration::from_secs(120);
/// Uploads that are fetched from S3 at a time.
const FETCHES_MAX: usize = 4;

type Parts = mpsc::Sender<Answered<v1::BackupPart>>;

pub(super) fn methods(to: &mut Methods) {
    let api = to.api.clone();
    let handler: Handler = Arc::new(move |request| {
        let api = api.clone();
        let opened = service_fn(move |request: tonic::Request<v1::TakeBackupRequest>| {
            let opened = Box::pin(open(
                api.clone(),
                request.extensions().get().cloned(),
                request.into_inner(),
            ));
            async move { Ok::<_, Status>(Response::new(opened.await?.map_err(Status::from).boxed())) }
        });
        Box::pin(async move { grpc().server_streaming(opened, request).await.map(Body::new) })
    });
    to.handlers.insert(proto::TAKE_BACKUP.to_owned(), handler);
}

async fn open(
    api: Api,
    pass: Option<Pass>,
    request: v1::TakeBackupRequest,
) -> Answered<impl Stream<Item = Answered<v1::BackupPart>>> {
    let check = |api: &Api| tenants(api).map(drop);
    let api = api.for_audited_stream(pass, Rule::of(proto::TAKE_BACKUP), check).await?;
    let local = api.local()?;
    let (tenants, awake) = wanted(&api, &request).await?;
    let has_all = tenants[0].router.config.check_no_tenant_is_left_out();
    has_all.map_err(|why| ApiError::new("OPERATION_NOT_POSSIBLE", why))?;
    let seat = local.backups.take("", "backups", BACKUPS_MAX)?;
    let (views, stops) = (cut(&tenants).await?, local.router.draining.clone());
    // After the cut this node has applied the list that the backup contains.
    let created = if awake.is_none() { created(&api, &request)? } else { Vec::new() };
    let created = created.iter().map(CreatedTenant::folder).collect();
    let (parts, mut receiver) = mpsc::channel(1);
    // A task of its own lets go of the rows even if nobody reads the stream.
    tokio::spawn(async move {
        let sent = tokio::select! {
            sent = send_all(head(&tenants, &views, created), &tenants, views, &parts) => sent,
            error = api.revoked() => Err(error),
            () = stops.cancelled() => Err(ApiError::not_ready()),
        };
        drop((seat, tenants, awake));
        match sent {
            Ok(()) => tracing::info!(event = "backup_sent"),
            Err(error) => {
                tracing::warn!(event = "backup_broke_off", why = error.refusal().message);
                // A caller who does not get this misses the end.
                let _ = parts.send_timeout(Err(error), STALL_TIMEOUT).await;
            }
        }
    });
    Ok(stream::poll_fn(move |context| receiver.poll_recv(context)))
}

/// The created tenants that this node knows of, if the caller may have them and will ask for them.
fn created(api: &Api, request: &v1::TakeBackupRequest) -> Answered<Vec<CreatedTenant>> {
    let all =
        CreatedTenants::read(&api.local()?.router.groups.first.reader, 0).map_err(unavailable)?;
    let all = Vec::from_iter(all.unwrap_or_default().by_name.into_values());
    if !all.is_empty() {
        check_root(api)?;
        let message = "this client would leave the created tenants out; use a newer one";
        request
            .created_tenant
            .as_ref()
            .ok_or_else(|| ApiError::new("OPERATION_NOT_POSSIBLE", message))?;
    }
    Ok(all)
}

/// What the backup is of. A created tenant stays awake as long as the second value is kept.
async fn wanted(
    api: &Api,
    request: &v1::TakeBackupRequest,
) -> Answered<(Arc<[Source]>, Option<Box<dyn Send + Sync>>)> {
    let (configured, folder) = (Source::founded(&tenants(api)?), request.created_tenant());
    if folder.is_empty() {
        return Ok((configured, None));
    }
    let tenant =
        created(api, request)?.into_iter().find(|it| it.folder() == folder).ok_or_else(|| {
            ApiError::new(
                "OPERATION_NOT_POSSIBLE",
                "there is no such tenant any more; take the backup again",
            )
        })?;
    let (source, awake) = api.local()?.created()?.wake(&tenant.name).await?;
    Ok(([source].into(), Some(awake)))
}

/// All configured tenants, if the caller may have them. Whoever keeps the people of one tenant can get each of
/// its rights, so no right is enough for the data of the others.
fn tenants(api: &Api) -> Answered<Arc<[Source]>> {
    let is_root = api.call.as_ref().is_none_or(|call| *call.pass.proof == Proof::Root);
    let all = api.local()?.tenants.get().filter(|all| is_root || all.len() == 1);
    all.cloned().ok_or_else(|| {
        let message = "a backup holds all tenants; take it with the root token of the server";
        ApiError::new("NOT_AUTHORIZED", message)
    })
}

async fn send_all(
    head: v1::BackupHead,
    tenants: &[Source],
    views: Vec<View>,
    parts: &Parts,
) -> Answered<()> {
    send(parts, Part::Head(head)).await?;
    let mut end = v1::BackupEnd::default();
    for (source, view) in tenants.iter().zip(views) {
        let tenant = &source.router.config.source.tenant;
        let piece = |partition, object, content| {
            Part::Piece(v1::BackupPiece { tenant: tenant.clone(), partition, object, content })
        };
        let mut contents = view.read(raft_store::Cutting::BySize);
        let uploads = loop {
            let content =
                contents.recv().await.ok_or_else(|| unavailable("its thread has ended"))?;
            match content.map_err(unavailable)? {
                Content::Rows(of, rows) => send(parts, piece(of.0.into(), None, rows)).await?,
                Content::Uploads(uploads) => break uploads,
            }
        };
        let (outside, tenant) = (source.outside.clone(), tenant.clone());
        let fetches = stream::iter(uploads)
            .map(move |upload| fetch(outside.clone(), object_name(&tenant, &upload), upload));
        let mut fetched = fetches.buffered(FETCHES_MAX);
        let (mut may_read, mut denial) = (false, None);
        while let Some((name, found)) = fetched.try_next().await? {
            match found {
                Found::Content(content) => {
                    may_read = true;
                    send(parts, piece(0, Some(name), content)).await?;
                    continue;
                }
                Found::Denied(why) => denial = Some(why),
                Found::Lost => {}
            }
            end.lost_objects.push(name);
        }
        // A denial means a lost upload only if the same key reads others.
        if let Some(why) = denial.filter(|_| !may_read) {
            return Err(bucket_failed(why));
        }
    }
    send(parts, Part::End(end)).await
}

fn head(tenants: &[Source], views: &[View], created_tenants: Vec<String>) -> v1::BackupHead {
    let server = &tenants[0].router;
    let tenant = |(source, view): (&Source, &View)| v1::BackupTenant {
        name: source.router.config.source.tenant.clone(),
        indexes: view.indexes(),
        founded_with: source.router.config.cluster.founded_with(view.points.len()).map(u32::from),
    };
    v1::BackupHead {
        cluster_id: server.config.cluster.id.clone(),
        generation: server.config.cluster.generation,
        taken_at_ms: convert::millis(server.accounts.clock.now()),
        version: env!("CARGO_PKG_VERSION").into(),
        store_format: raft_store::FORMAT_VERSION,
        level: views.iter().map(|it| it.level).max().unwrap_or_default(),
        tenants: tenants.iter().zip(views).map(tenant).collect(),
        created_tenants,
    }
}

/// What the bucket says of an upload.
enum Found {
    Content(Vec<u8>),
    Lost,
    /// It is lost, or the key may not read it.
    Denied(String),
}

/// The name of an upload, and its content unless that is lost. One lost upload must not prevent all backups.
async fn fetch(
    outside: Arc<NodeOutside>,
    name: String,
    upload: Upload,
) -> Answered<(String, Found)> {
    let bucket = outside.bucket.clone().map(Bucket::patient);
    let bucket = bucket.ok_or_else(|| bucket_failed("this node has no files.s3_url".to_owned()))?;
    let found = bucket.find(&outside.object(&name), engine::UPLOAD_BYTES_MAX).await;
    let content = match found {
        Ok(Some(content)) => content,
        Ok(None) => return Ok((name, Found::Lost)),
        Err(why) if Bucket::is_denial(&why) => return Ok((name, Found::Denied(why))),
        Err(why) => return Err(bucket_failed(why)),
    };
    let is_right = digest_of(content.clone()).await? == upload.digest;
    Ok((name, if is_right { Found::Content(content.into()) } else { Found::Lost }))
}

async fn send(parts: &Parts, part: Part) -> Answered<()> {
    let sent = parts.send_timeout(Ok(v1::BackupPart { part: Some(part) }), STALL_TIMEOUT).await;
    sent.map_err(|_| unavailable("the caller no longer reads the backup").into())
}
