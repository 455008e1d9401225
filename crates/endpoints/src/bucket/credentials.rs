//! Who signs the requests to a bucket. `reqsign` signs them, and fetches and renews temporary credentials.
//!
//! Exactly one source is chosen, and a failure never leads to another. So the metadata service of a
//! cloud's machine is asked only if the operator has chosen it.

use std::path::Path;

use http_body_util::{BodyExt, Full, Limited};
use hyper::body::Bytes;
use hyper::http::request::Parts;
use hyper::{Request, Response};
use reqsign_aws_v4::{
    AssumeRoleWithWebIdentityCredentialProvider, Credential, ECSCredentialProvider,
    IMDSv2CredentialProvider, RequestSigner,
};
use reqsign_core::crypto::CryptoProvider;
use reqsign_core::{Context, Error, FileRead, HttpSend, OsEnv, ProvideCredential};
use ring::{digest, hmac};
use tonic::body::Body;

use super::{ERROR_BYTES_MAX, Failed, is_plain};
use crate::protocol::http::Client;
use crate::secret::SecretSource;

/// Where the credentials for a bucket come from.
#[derive(Debug, Clone)]
pub struct BucketCredentials(Source);

#[derive(Debug, Clone)]
enum Source {
    Key { id: String, secret: SecretSource, session_token: Option<String> },
    WebIdentity(Box<AssumeRoleWithWebIdentityCredentialProvider>),
    Container(ECSCredentialProvider),
    Instance(IMDSv2CredentialProvider),
}

impl BucketCredentials {
    /// A key whose secret is in a file.
    ///
    /// # Errors
    /// Which setting is wrong.
    pub fn key(id: &str, secret_file: &Path) -> Result<Self, String> {
        if id.is_empty() || !is_plain(id) {
            return Err("files.s3_region and files.s3_key_id must be one word each".to_owned());
        }
        let secret = SecretSource::File { file: secret_file.to_owned() };
        secret.read().map_err(|_| NO_SECRET)?;
        Ok(Self(Source::Key { id: id.to_owned(), secret, session_token: None }))
    }

    /// The role of the cloud's machine, from its metadata service.
    #[must_use]
    pub fn instance() -> Self {
        Self(Source::Instance(IMDSv2CredentialProvider::new()))
    }

    /// What the variables of AWS name, in the order of its tools.
    ///
    /// # Errors
    /// If they name nothing.
    pub fn of_environment(region: &str) -> Result<Self, String> {
        let has = |name| variable(name).is_some();
        if let Some(id) = variable("AWS_ACCESS_KEY_ID") {
            let secret = SecretSource::Env { env: "AWS_SECRET_ACCESS_KEY".to_owned() };
            if !is_plain(&id) || secret.read().is_err() {
                return Err(
                    "S3 needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, one word each".into()
                );
            }
            Ok(Self(Source::Key { id, secret, session_token: variable("AWS_SESSION_TOKEN") }))
        } else if has("AWS_WEB_IDENTITY_TOKEN_FILE") && has("AWS_ROLE_ARN") {
            let role = AssumeRoleWithWebIdentityCredentialProvider::new();
            let role = role.with_region(region.to_owned()).with_regional_sts_endpoint();
            Ok(Self(Source::WebIdentity(Box::new(role))))
        } else if has("AWS_CONTAINER_CREDENTIALS_FULL_URI")
            || has("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI")
        {
            Ok(Self(Source::Container(ECSCredentialProvider::new())))
        } else if variable("AWS_EC2_METADATA_DISABLED").is_some_and(|it| it == "false") {
            Ok(Self::instance())
        } else {
            Err("S3 needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or the variables of a web identity or a container; for the role of this machine, set AWS_EC2_METADATA_DISABLED=false".to_owned())
        }
    }
}

const NO_SECRET: &str = "files.s3_secret_file must name a file that can be read, with one line";

/// A variable of the environment. An empty one is not set.
pub(super) fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|it| !it.is_empty())
}

impl ProvideCredential for BucketCredentials {
    type Credential = Credential;

    async fn provide_credential(&self, context: &Context) -> Result<Option<Credential>, Error> {
        match &self.0 {
            Source::Key { id, secret, session_token } => Ok(Some(Credential {
                access_key_id: id.clone(),
                secret_access_key: secret.read().map_err(|_| Error::config_invalid(NO_SECRET))?.0,
                session_token: session_token.clone(),
                expires_in: None,
            })),
            Source::WebIdentity(role) => role.provide_credential(context).await,
            Source::Container(role) => role.provide_credential(context).await,
            Source::Instance(role) => role.provide_credential(context).await,
        }
    }
}

/// Signs requests. Its clones share the temporary credentials.
#[derive(Clone)]
pub(super) struct Signer {
    signer: reqsign_core::Signer<Credential>,
    /// A key is read for each request, so a new secret needs no restart.
    key: Option<BucketCredentials>,
}

impl Signer {
    pub(super) fn new(credentials: BucketCredentials, region: &str, client: Client) -> Self {
        let context = Context::new().with_env(OsEnv).with_crypto(Ring).with_file_read(Files);
        let context = context.with_http_send(Http(client));
        let key = matches!(credentials.0, Source::Key { .. }).then(|| credentials.clone());
        let signer =
            reqsign_core::Signer::new(context, credentials, RequestSigner::new("s3", region));
        Self { signer, key }
    }

    pub(super) async fn sign(&self, head: &mut Parts) -> Result<(), Failed> {
        let mut signer = self.signer.clone();
        if let Some(key) = &self.key {
            signer = signer.with_credential_provider(key.clone());
        }
        signer.sign(head, None).await.map_err(|error| {
            let why = format!("there are no credentials for it: {:.200}", error.to_string());
            if error.is_retryable() { Failed::ThisTime(why) } else { Failed::Refused(why) }
        })
    }
}

#[derive(Debug)]
struct Files;

impl FileRead for Files {
    async fn file_read(&self, path: &str) -> Result<Vec<u8>, Error> {
        Ok(tokio::fs::read(path).await?)
    }
}

#[derive(Debug)]
struct Http(Client);

impl HttpSend for Http {
    async fn http_send(&self, request: Request<Bytes>) -> Result<Response<Bytes>, Error> {
        let answer = self.0.request(request.map(|it| Body::new(Full::new(it)))).await;
        let (head, body) = answer.map_err(|it| Error::unexpected(it.to_string()))?.into_parts();
        let body = Limited::new(body, ERROR_BYTES_MAX).collect().await;
        let body = body.map_err(|it| Error::unexpected(it.to_string()))?;
        Ok(Response::from_parts(head, body.to_bytes()))
    }
}

#[derive(Debug)]
struct Ring;

impl CryptoProvider for Ring {
    fn sha1(&self, input: &[u8]) -> Result<[u8; 20], Error> {
        array(digest::digest(&digest::SHA1_FOR_LEGACY_USE_ONLY, input))
    }

    fn sha256(&self, input: &[u8]) -> Result<[u8; 32], Error> {
        array(digest::digest(&digest::SHA256, input))
    }

    fn hmac_sha1(&self, key: &[u8], input: &[u8]) -> Result<[u8; 20], Error> {
        array(hmac::sign(&hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, key), input))
    }

    fn hmac_sha256(&self, key: &[u8], input: &[u8]) -> Result<[u8; 32], Error> {
        array(hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, key), input))
    }
}

fn array<const N: usize>(digest: impl AsRef<[u8]>) -> Result<[u8; N], Error> {
    digest.as_ref().try_into().map_err(|_| Error::unexpected("a digest has the wrong length"))
}
