//! A bucket of S3 that keeps uploads or backups. `credentials.rs` signs the requests.
//!
//! Only the operator names the bucket, so it may be in any network.

mod credentials;

pub use credentials::BucketCredentials;

use std::time::Duration;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::Bytes;
use hyper::{Method, Request};
use md5::{Digest as _, Md5};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use ring::digest;
use tonic::body::Body;
use url::{Position, Url};

use self::credentials::{Signer, variable};
use crate::config::Kind;
use crate::gate::CallFailed;
use crate::network::Network;
use crate::protocol::http::{Client, SYSTEM_ROOTS, client};

/// Longest time for one request with its answer.
const TIMEOUT: Duration = Duration::from_secs(30);
/// Most bytes of an answer that is no object.
const ERROR_BYTES_MAX: usize = 64 * 1024;
/// Most bytes of one page of a list.
const PAGE_BYTES_MAX: usize = 8 * 1024 * 1024;
/// What a value in a query must escape.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');
/// Longest pauses before a request of a backup is sent again. S3 fails now and then, and expects that.
const BACKUP_PAUSES_MS: [u64; 4] = [400, 1_000, 3_000, 8_000];
/// The same for any other request. Somebody waits for it.
const PAUSES_MS: [u64; 2] = [100, 400];
/// Beginnings of the codes of failures that pass, although their status blames the request.
const PASSING_CODES: [&str; 10] = [
    "RequestTimeout",
    "PriorRequestNotComplete",
    "BadDigest",
    "OperationAborted",
    "SlowDown",
    "Throttl",
    "RequestThrottled",
    "RequestLimitExceeded",
    "BandwidthLimitExceeded",
    "TooManyRequests",
];
/// Hosts that want the bucket in front of their name, by its beginning and its end: OSS, OBS and COS.
const VIRTUAL_HOSTS: [(&str, &str); 4] = [
    ("oss-", ".aliyuncs.com"),
    ("s3.oss-", ".aliyuncs.com"),
    ("obs.", ".myhuaweicloud.com"),
    ("cos.", ".myqcloud.com"),
];
/// The code for a missing object, and what stands for it where S3 names only the right to list.
const MISSING: &str = "NoSuchKey";
/// The end of the reason if S3 denies an object without saying which right is missing.
const DENIED: &str =
    "AccessDenied; without the right to list, it says that of a missing object too";

/// A folder in a bucket.
#[derive(Clone)]
pub struct Bucket {
    /// The address of the bucket, without a slash at its end. That of [`Self::new`] includes its folder.
    url: String,
    /// Empty, or with a slash at its end.
    folder: String,
    signer: Signer,
    client: Client,
    /// One for each repeat of a request that has failed.
    pauses_ms: &'static [u64],
}

/// Why a request has failed.
enum Failed {
    /// A repeat would fail too.
    Refused(String),
    /// A repeat may succeed.
    ThisTime(String),
}

impl Bucket {
    /// Why [`Self::list`] fails if the right is missing.
    pub const UNLISTED: &str = "the credentials may not list the bucket";

    /// Checks the settings. It does not call the bucket.
    ///
    /// # Errors
    /// Which setting is wrong. The text never repeats a value.
    pub fn new(url: &str, region: &str, credentials: BucketCredentials) -> Result<Self, String> {
        let is_fine = |it: &Url| {
            ["http", "https"].contains(&it.scheme())
                && it[Position::BeforeUsername..Position::BeforeHost].is_empty()
                && is_plain(&it[Position::BeforePath..])
        };
        let url = Url::parse(url).ok().filter(is_fine).ok_or(
            "files.s3_url must be like https://HOST/BUCKET/FOLDER, without a password, and with only letters, digits and -_. in its path",
        )?;
        if region.is_empty() || !is_plain(region) {
            return Err("files.s3_region and files.s3_key_id must be one word each".to_owned());
        }
        let everywhere = Network::with(&["0.0.0.0/0".to_owned(), "::/0".to_owned()])?;
        let client = client(&everywhere, SYSTEM_ROOTS.clone(), Kind::Http);
        let signer = Signer::new(credentials, region, client.clone());
        let url = url.as_str().trim_end_matches('/').to_owned();
        Ok(Self { url, folder: String::new(), signer, client, pauses_ms: &PAUSES_MS })
    }

    /// The folder `BUCKET/FOLDER`. An empty server or region is what the tools of AWS take from the environment.
    ///
    /// # Errors
    /// What it needs. The text never repeats a value.
    pub fn at(
        path: &str,
        server: &str,
        region: &str,
        credentials: impl FnOnce(&str) -> Result<BucketCredentials, String>,
    ) -> Result<Self, String> {
        let named = |own: &str, first, second| {
            Some(own.to_owned())
                .filter(|it| !it.is_empty())
                .or_else(|| variable(first))
                .or_else(|| variable(second))
        };
        let region = named(region, "AWS_REGION", "AWS_DEFAULT_REGION");
        let region = region.unwrap_or_else(|| "us-east-1".to_owned());
        let country = if region.starts_with("cn-") { ".cn" } else { "" };
        let server = named(server, "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL");
        let server =
            server.unwrap_or_else(|| format!("https://s3.{region}.amazonaws.com{country}"));
        let (scheme, host) = server.trim_end_matches('/').split_once("://").unwrap_or_default();
        let is_virtual = match variable("AWS_S3_ADDRESSING_STYLE").as_deref() {
            Some("virtual") => true,
            Some("path") => false,
            Some("auto") | None => VIRTUAL_HOSTS
                .iter()
                .any(|(first, last)| host.starts_with(first) && host.ends_with(last)),
            Some(_) => return Err("AWS_S3_ADDRESSING_STYLE is virtual, path or auto".to_owned()),
        };
        let (bucket, folder) = path.split_once('/').unwrap_or((path, ""));
        let url = match is_virtual {
            true => format!("{scheme}://{bucket}.{host}"),
            false => format!("{scheme}://{host}/{bucket}"),
        };
        let bucket = Self::new(&url, &region, credentials(&region)?);
        let bucket = bucket.ok().filter(|_| is_plain(path)).map(|it| it.within(folder).patient());
        bucket.ok_or_else(|| {
            "S3 needs a path of letters, digits and -_./; the region (AWS_REGION) is one word, and the server (AWS_ENDPOINT_URL) is like https://HOST".to_owned()
        })
    }

    /// A folder in this one.
    #[must_use]
    pub fn within(&self, folder: &str) -> Self {
        let folder = match folder.trim_end_matches('/') {
            "" => self.folder.clone(),
            folder => format!("{}{folder}/", self.folder),
        };
        Self { folder, ..self.clone() }
    }

    /// The same bucket for a backup or a restore: a request that has failed is repeated for longer.
    #[must_use]
    pub fn patient(self) -> Self {
        Self { pauses_ms: &BACKUP_PAUSES_MS, ..self }
    }

    /// Stores an object.
    ///
    /// # Errors
    /// Why the bucket has not confirmed it.
    pub async fn put(&self, name: &str, content: Bytes) -> Result<(), String> {
        self.send(Method::PUT, &self.object(name), content, 0).await.map(drop)
    }

    /// Gets an object that has at most so many bytes.
    ///
    /// # Errors
    /// Why the bucket has not given it.
    pub async fn get(&self, name: &str, bytes_max: usize) -> Result<Bytes, String> {
        self.send(Method::GET, &self.object(name), Bytes::new(), bytes_max).await
    }

    /// The same, but None if there is no such object.
    ///
    /// # Errors
    /// Why the bucket has not said whether it has it.
    pub async fn find(&self, name: &str, bytes_max: usize) -> Result<Option<Bytes>, String> {
        match self.get(name, bytes_max).await {
            Err(why) if why.ends_with(MISSING) => Ok(None),
            found => found.map(Some),
        }
    }

    /// True if a failure of [`Self::find`] means either that the object is missing, or that it may not be read.
    #[must_use]
    pub fn is_denial(why: &str) -> bool {
        why.ends_with(DENIED)
    }

    /// Removes an object, if it is there.
    ///
    /// # Errors
    /// Why the bucket has not confirmed it.
    pub async fn delete(&self, name: &str) -> Result<(), String> {
        self.send(Method::DELETE, &self.object(name), Bytes::new(), 0).await.map(drop)
    }

    /// The names in a folder of a bucket that [`Self::at`] has given. The name of a folder ends with a
    /// slash, or is empty for this one.
    ///
    /// # Errors
    /// Why the bucket has not named them all.
    pub async fn list(&self, folder: &str) -> Result<Vec<String>, String> {
        let (prefix, mut names) = (format!("{}{folder}", self.folder), Vec::new());
        let escaped = utf8_percent_encode(&prefix, ESCAPED).to_string();
        let mut token = String::new();
        loop {
            let url = format!("{}/?{token}delimiter=%2F&list-type=2&prefix={escaped}", self.url);
            let page = match self.send(Method::GET, &url, Bytes::new(), PAGE_BYTES_MAX).await {
                Err(why) if why.ends_with(MISSING) || Self::is_denial(&why) => {
                    return Err(Self::UNLISTED.to_owned());
                }
                page => String::from_utf8_lossy(&page?).into_owned(),
            };
            let found = texts(&page, "Key").into_iter().chain(texts(&page, "Prefix"));
            let found = found.filter_map(|it| it.strip_prefix(&prefix));
            names.extend(found.filter(|it| !it.is_empty()).map(str::to_owned));
            let (ends, next) = (texts(&page, "IsTruncated"), texts(&page, "NextContinuationToken"));
            let next = match (&ends[..], &next[..]) {
                (["false"], _) => return Ok(names),
                (["true"], [next]) => utf8_percent_encode(next, ESCAPED).to_string(),
                _ => return Err("its list does not say how it goes on".to_owned()),
            };
            let next = format!("continuation-token={next}&");
            if std::mem::replace(&mut token, next) == token {
                return Err("its list goes in a circle".to_owned());
            }
        }
    }

    fn object(&self, name: &str) -> String {
        format!("{}/{}{name}", self.url, self.folder)
    }

    async fn send(
        &self,
        method: Method,
        url: &str,
        content: Bytes,
        bytes_max: usize,
    ) -> Result<Bytes, String> {
        let mut pauses_ms = self.pauses_ms.iter();
        loop {
            let attempt = Box::pin(async {
                self.exchange(self.signed(&method, url, content.clone()).await?, bytes_max).await
            });
            let late = |_| Err(Failed::ThisTime(format!("it has not answered within {TIMEOUT:?}")));
            let answer = tokio::time::timeout(TIMEOUT, attempt).await;
            match (answer.unwrap_or_else(late), pauses_ms.next()) {
                (Ok(body), _) => return Ok(body),
                (Err(Failed::ThisTime(_)), Some(ms)) => {
                    // Requests that were turned away together must not come back together.
                    let share = u64::from(uuid::Uuid::new_v4().as_bytes()[15]);
                    tokio::time::sleep(Duration::from_millis(ms / 2 + ms * share / 512)).await;
                }
                (Err(Failed::ThisTime(why) | Failed::Refused(why)), _) => return Err(why),
            }
        }
    }

    async fn exchange(&self, request: Request<Body>, bytes_max: usize) -> Result<Bytes, Failed> {
        let is_get = request.method() == Method::GET;
        let answer = self.client.request(request).await;
        let unreachable = |error| Failed::ThisTime(CallFailed::unreachable(&error).message);
        let (head, body) = answer.map_err(unreachable)?.into_parts();
        let body = Limited::new(body, bytes_max.max(ERROR_BYTES_MAX)).collect().await;
        let broke_off = |error| Failed::ThisTime(format!("its answer broke off: {error}"));
        let body = body.map_err(broke_off)?.to_bytes();
        if head.status.is_success() {
            return Ok(body);
        }
        // The rest of the answer may repeat the request with its signature.
        let text = String::from_utf8_lossy(&body);
        let code = text.split_once("<Code>").and_then(|it| it.1.split_once('<'));
        let code = match code.unwrap_or_default().0 {
            // A GET needs this right only to learn that the object is missing.
            "AccessDenied" if is_get && text.contains("s3:ListBucket") => MISSING,
            "AccessDenied" if is_get => DENIED,
            code => code,
        };
        let why = format!("it answers {} {code:.100}", head.status);
        let passes = matches!(head.status.as_u16(), 408 | 429 | 500 | 502..)
            || PASSING_CODES.iter().any(|it| code.starts_with(it));
        Err(if passes { Failed::ThisTime(why) } else { Failed::Refused(why) })
    }

    async fn signed(
        &self,
        method: &Method,
        url: &str,
        content: Bytes,
    ) -> Result<Request<Body>, Failed> {
        let hash = hex(digest::digest(&digest::SHA256, &content).as_ref());
        let mut request =
            Request::builder().method(method).uri(url).header("x-amz-content-sha256", hash);
        if method == Method::PUT {
            // Object Lock needs a checksum, and some servers refuse the newer ones.
            request = request.header("content-md5", BASE64_STANDARD.encode(Md5::digest(&content)));
        }
        let length = content.len();
        let request = request.body(Body::new(Full::new(content)));
        let invalid = |error| Failed::Refused(format!("the request is not valid: {error}"));
        let (mut head, body) = request.map_err(invalid)?.into_parts();
        self.signer.sign(&mut head).await?;
        // A proxy may change this header, so it is not signed.
        head.headers.insert("content-length", length.into());
        Ok(Request::from_parts(head, body))
    }
}

/// The texts of all elements with a name. Those that are asked for have no characters that XML escapes.
fn texts<'a>(xml: &'a str, name: &str) -> Vec<&'a str> {
    xml.split(&format!("<{name}>")).skip(1).filter_map(|it| Some(it.split_once('<')?.0)).collect()
}

/// True for a text that needs no escapes in a URL.
fn is_plain(text: &str) -> bool {
    text.bytes().all(|it| it.is_ascii_alphanumeric() || b"/-_.".contains(&it))
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|it| format!("{it:02x}")).collect()
}
