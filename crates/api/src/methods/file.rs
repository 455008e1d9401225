//! `quorate.v1.FileService`: stores uploads and gives them back.
//!
//! An upload goes through the log of partition 0 in small pieces, one after the other. It counts when all
//! pieces are there. If S3 keeps the content, the log only says whose it is and that it is whole.
//!
//! References are checked when they are written, because a check at download could not follow one into a called
//! process. Each owner has a copy of a file, so nothing counts references.

use access::secret;
use actors::ports::Clock;
use actors::request::{Ask, Failure};
use bytes::Bytes;
use endpoints::Bucket;
use engine::{KeptChange, PIECE_BYTES, UPLOAD_BYTES_MAX, Upload, UploadRoom};
use proto::v1;
use uuid::Uuid;

use super::Methods;
use crate::error::{Answered, ApiError};
use crate::{Api, check};
use reads::queries::{GetOwnUpload, GetPiece, GetWholeUpload, ListUploads};
use reads::request::{REFERENCE, is_digest};

/// Most uploads that one caller has under way on one node.
const UPLOADS_MAX: usize = 8;
const DAY_MS: u64 = 24 * 60 * 60 * 1_000;

pub(super) fn methods(to: &mut Methods) {
    to.method(put).method(get);
}

async fn put(api: Api, it: v1::PutFileRequest) -> Answered<v1::StoredFile> {
    let content = Bytes::from(it.content);
    if content.len() > UPLOAD_BYTES_MAX {
        return Err(ApiError::too_large("the file", content.len(), UPLOAD_BYTES_MAX));
    }
    let caller = api.call.as_ref().map(|it| &*it.pass.caller.user);
    let (own, local) = (api.unchecked(), api.local()?);
    let _seat = caller.map(|it| local.uploads.take(it, "uploads", UPLOADS_MAX)).transpose()?;
    let upload = begin(&own, caller, &content).await?;
    if upload.in_bucket && upload.missing > 0 {
        bucket(&api)?.put(&object(&api, &upload)?, content.clone()).await.map_err(bucket_failed)?;
    }
    let mut pieces = content.chunks(PIECE_BYTES).filter(|_| !upload.in_bucket);
    for number in 0..piece_count(&upload) {
        let content = pieces.next().unwrap_or_default();
        if upload.missing & (1 << number) > 0 {
            let (of, content) = ((upload.digest.clone(), upload.id), content.to_vec());
            let _turn = local.piece_turn.acquire().await;
            own.ask(Ask::Kept(KeptChange::Piece { of, number, content })).await?;
        }
    }
    let query =
        GetOwnUpload { owner: caller.unwrap_or_default().to_owned(), digest: upload.digest };
    own.find(query).await?.filter(|it| it.missing == 0).map(shown).ok_or_else(removed)
}

/// The caller's upload of this content. One that broke off goes on.
async fn begin(api: &Api, caller: Option<&str>, content: &Bytes) -> Answered<Upload> {
    let (local, owner) = (api.local()?, caller.unwrap_or_default().to_owned());
    let files = &local.router.config.files;
    let room = UploadRoom {
        day: local.router.accounts.clock.now().0 / DAY_MS,
        // Where nobody signs in, all callers are one.
        day_bytes_max: if caller.is_some() { files.day_bytes_max } else { u64::MAX },
        bytes_max: files.bytes_max,
    };
    let mut upload = Upload {
        digest: digest_of(content.clone()).await?,
        id: Uuid::now_v7(),
        bytes: content.len() as u64,
        in_bucket: local.outside.bucket.is_some(),
        missing: 0,
    };
    upload.missing = (1 << piece_count(&upload)) - 1;
    let query = GetOwnUpload { owner: owner.clone(), digest: upload.digest.clone() };
    api.ask(Ask::Kept(KeptChange::Begin(owner, upload, room))).await?;
    api.find(query).await?.ok_or_else(removed)
}

async fn get(api: Api, it: v1::GetFileRequest) -> Answered<v1::GetFileReply> {
    if !is_digest(it.digest.as_bytes()) {
        return Err(ApiError::invalid("digest must be 64 lower-case hexadecimal digits"));
    }
    check::optional_id("name", it.name)?;
    let instance = it.instance_key.map(|it| check::instance_key("instance_key", it)).transpose()?;
    let (own, digest) = (api.unchecked(), it.digest);
    // One answer for a file that is not there, and for one that the caller may not have.
    let missing = || {
        let message = "there is no such file, or you have not stored it; name an instance in which you see it with instance_key";
        ApiError::new("FILE_NOT_FOUND", message)
    };
    let owner = match (&api.call, instance) {
        (None, _) => None,
        (Some(call), Some(instance)) if call.uploads_seen(instance).await?.contains(&digest) => {
            None
        }
        (Some(call), _) => Some(call.pass.caller.user.clone()),
    };
    let (position, upload) = match owner {
        Some(owner) => own.read(GetOwnUpload { owner, digest }, None).await?,
        None => own.read(GetWholeUpload { digest }, None).await?,
    };
    let upload = upload.filter(|it| it.missing == 0).ok_or_else(missing)?;
    let content = if upload.in_bucket {
        let name = object(&api, &upload)?;
        bucket(&api)?.get(&name, upload.bytes as usize).await.map_err(bucket_failed)?
    } else {
        pieces(&own, &upload, position).await?.ok_or_else(missing)?
    };
    if digest_of(content.clone()).await? != upload.digest {
        return Err(ApiError::internal("the stored content of the file does not have its digest"));
    }
    Ok(v1::GetFileReply { content: content.into() })
}

/// Reads the content from the state of this node, once that has come to `position`. None if it was just removed.
async fn pieces(
    api: &Api,
    upload: &Upload,
    position: Option<v1::Position>,
) -> Answered<Option<Bytes>> {
    let freshness = v1::Freshness {
        consistency: v1::Consistency::Stale.into(),
        at_least: Vec::from_iter(position),
    };
    let mut content = Vec::with_capacity(upload.bytes as usize);
    for number in 0..piece_count(upload) {
        let query = GetPiece { upload: upload.id, number };
        let Some(piece) = api.read(query, Some(freshness.clone())).await?.1 else {
            return Ok(None);
        };
        content.extend_from_slice(&piece);
        tokio::task::yield_now().await;
    }
    Ok(Some(content.into()))
}

/// All uploads of a person. The caller was checked.
pub(super) async fn of(api: &Api, owner: &str) -> Answered<Vec<Upload>> {
    let (api, mut all) = (api.unchecked(), Vec::<Upload>::new());
    loop {
        let after = all.last().map(|it| it.digest.clone()).unwrap_or_default();
        let query = ListUploads { owner: owner.to_owned(), after };
        let page = api.find(query).await?;
        if page.is_empty() {
            return Ok(all);
        }
        all.extend(page);
    }
}

/// Removes an upload. Its row goes last, so a repeat finds what is left.
pub(super) async fn remove(api: &Api, owner: &str, upload: Upload) -> Answered<()> {
    if upload.in_bucket {
        bucket(api)?.delete(&object(api, &upload)?).await.map_err(bucket_failed)?;
    }
    let change = KeptChange::Remove(owner.to_owned(), upload.digest);
    api.unchecked().ask(Ask::Kept(change)).await.map(drop)
}

pub(super) fn shown(Upload { digest, bytes, .. }: Upload) -> v1::StoredFile {
    v1::StoredFile { reference: format!("{REFERENCE}{digest}"), digest, size: bytes }
}

fn piece_count(upload: &Upload) -> u8 {
    if upload.in_bucket { 1 } else { upload.bytes.div_ceil(PIECE_BYTES as u64).max(1) as u8 }
}

pub(super) async fn digest_of(content: Bytes) -> Answered<String> {
    let digest = tokio::task::spawn_blocking(move || secret::hex(&secret::fingerprint(content)));
    digest.await.map_err(|error| ApiError::internal(error.to_string()))
}

fn removed() -> ApiError {
    let message = "the file was removed while it was stored; send it again".into();
    Failure::Unavailable { message }.into()
}

fn bucket(api: &Api) -> Answered<&Bucket> {
    let bucket = api.local()?.outside.bucket.as_ref();
    bucket.ok_or_else(|| bucket_failed("this node has no files.s3_url".to_owned()))
}

fn object(api: &Api, upload: &Upload) -> Answered<String> {
    let local = api.local()?;
    Ok(local.outside.object(&object_name(&local.router.config.source.tenant, upload)))
}

/// The name of an upload in a backup, and in the cluster's folder of the bucket.
pub fn object_name(tenant: &str, upload: &Upload) -> String {
    let name = format!("{}-{}", upload.digest, upload.id.simple());
    match tenant {
        "" => name,
        tenant => format!("tenants/{tenant}/{name}"),
    }
}

pub(super) fn bucket_failed(why: String) -> ApiError {
    tracing::warn!(event = "bucket_failed", why);
    let message = format!("the bucket of S3 that keeps the files has failed: {why}");
    Failure::Unavailable { message }.into()
}
