//! OpenID Connect: checks the tokens of a provider, and signs browsers in by the code flow with PKCE.

use std::path::PathBuf;
use std::sync::{Arc, PoisonError, RwLock};
use std::time::{Duration, Instant};

use base64::prelude::{BASE64_STANDARD, BASE64_URL_SAFE_NO_PAD, Engine};
use http_body_util::{BodyExt, Limited};
use hyper::Request;
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use jsonwebtoken::jwk::Jwk;
use jsonwebtoken::{Algorithm, DecodingKey, Validation};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use url::{Url, form_urlencoded};

use crate::{secret, tls};

/// Keys are fetched again at this age.
const KEYS_AGE: Duration = Duration::from_secs(5 * 60);
/// While the provider is down, its keys count up to this age.
const KEYS_AGE_MAX: Duration = Duration::from_secs(24 * 60 * 60);
/// Shortest pause between two fetches, however many unknown keys are named.
const FETCH_PAUSE: Duration = Duration::from_secs(2);
const FETCH_TIMEOUT: Duration = Duration::from_secs(5);
const ANSWER_BYTES_MAX: usize = 1024 * 1024;
/// How far the clock of the provider may be ahead.
const LEEWAY_SECONDS: u64 = 30;

/// `[oidc]`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct OidcConfig {
    /// The provider. Empty if there is none.
    pub issuer: String,
    /// What its tokens for this tenant have in `aud`.
    pub audience: String,
    algorithms: Vec<String>,
    user_claim: String,
    groups_claim: String,
    authority: PathBuf,
    /// The client under which browsers sign in. Empty if they don't.
    pub client_id: String,
    client_secret_file: PathBuf,
    scopes: Vec<String>,
}

impl Default for OidcConfig {
    fn default() -> Self {
        Self {
            issuer: String::new(),
            audience: String::new(),
            algorithms: vec!["RS256".into(), "ES256".into()],
            user_claim: "sub".into(),
            groups_claim: "groups".into(),
            authority: PathBuf::new(),
            client_id: String::new(),
            client_secret_file: PathBuf::new(),
            scopes: vec!["openid".into(), "profile".into()],
        }
    }
}

/// What a valid token says.
pub struct Claims {
    /// The person or system.
    pub user: String,
    /// Their groups.
    pub groups: Vec<String>,
    /// When the token ends, in milliseconds since 1970.
    pub expires_ms: u64,
}

/// Why a token does not count.
#[derive(Debug)]
pub enum OidcFailed {
    /// It is not valid, for this reason.
    Refused(String),
    /// The provider can't be asked.
    Unreachable,
}

/// The secret of one sign-in of a browser. State, nonce and verifier follow from it.
pub struct CodeFlow(pub String);

impl CodeFlow {
    fn derived(&self, purpose: &str) -> String {
        secret::hex(&secret::fingerprint(format!("{purpose} {}", self.0)))
    }

    /// True if the provider answers this very sign-in.
    #[must_use]
    pub fn has_state(&self, state: &str) -> bool {
        secret::fingerprint(state) == secret::fingerprint(self.derived("state"))
    }
}

/// A provider of OpenID Connect.
pub struct Provider {
    config: OidcConfig,
    algorithms: Vec<Algorithm>,
    client_secret: Option<String>,
    http: Client<HttpsConnector<HttpConnector>, String>,
    known: RwLock<Option<Arc<Known>>>,
    /// The time of the last fetch. Whoever fetches holds it.
    fetched: tokio::sync::Mutex<Option<Instant>>,
}

struct Known {
    at: Instant,
    discovery: Value,
    keys: Vec<(Option<String>, DecodingKey)>,
}

fn safe_url(text: &str) -> Result<Url, String> {
    let is_safe = |it: &Url| {
        it.password().is_none()
            && (it.scheme() == "https" || (it.scheme() == "http" && tls::is_local(it)))
    };
    text.parse().ok().filter(is_safe).ok_or_else(|| {
        "an address of the provider must begin with https://, unless it is on loopback".to_owned()
    })
}

fn refused(why: impl ToString) -> OidcFailed {
    OidcFailed::Refused(why.to_string())
}

/// The texts of a claim that is one text or a list.
fn texts(claim: &Value) -> impl Iterator<Item = &str> {
    claim
        .as_array()
        .map_or(std::slice::from_ref(claim), Vec::as_slice)
        .iter()
        .filter_map(Value::as_str)
}

impl Provider {
    /// Checks the settings. None if there are none. The provider is not called yet.
    ///
    /// # Errors
    /// If a setting is missing or not safe.
    pub fn new(config: &OidcConfig) -> Result<Option<Self>, String> {
        if *config == OidcConfig::default() {
            return Ok(None);
        }
        if [&config.issuer, &config.audience, &config.user_claim].iter().any(|it| it.is_empty())
            || config.algorithms.is_empty()
        {
            return Err("[oidc] needs issuer, audience, user_claim and algorithms".to_owned());
        }
        safe_url(&config.issuer).map_err(|why| format!("oidc.issuer: {why}"))?;
        if !config.scopes.iter().any(|it| it == "openid") {
            return Err("oidc.scopes must have openid".to_owned());
        }
        if config.client_id.is_empty() && !config.client_secret_file.as_os_str().is_empty() {
            return Err("oidc.client_secret_file needs oidc.client_id".to_owned());
        }
        let algorithm = |name: &String| {
            name.parse().ok().filter(|_| !name.starts_with("HS")).ok_or_else(|| format!("oidc.algorithms has `{name}`; name signatures with a public key, such as RS256, PS256, ES256 or EdDSA"))
        };
        let connector = HttpsConnectorBuilder::new()
            .with_tls_config(tls::trusting("oidc.authority", &config.authority)?)
            .https_or_http()
            .enable_http1()
            .build();
        Ok(Some(Self {
            config: config.clone(),
            algorithms: config.algorithms.iter().map(algorithm).collect::<Result<_, _>>()?,
            client_secret: secret::read("oidc.client_secret_file", &config.client_secret_file)?,
            http: Client::builder(TokioExecutor::new()).pool_max_idle_per_host(0).build(connector),
            known: RwLock::default(),
            fetched: Default::default(),
        }))
    }

    /// True if a token says that it is from this provider and for this tenant. That proves nothing.
    #[must_use]
    pub fn is_named_in(&self, token: &str) -> bool {
        let claims = token.split('.').nth(1).and_then(|it| {
            serde_json::from_slice::<Value>(&BASE64_URL_SAFE_NO_PAD.decode(it).ok()?).ok()
        });
        claims.is_some_and(|it| {
            it["iss"] == self.config.issuer
                && texts(&it["aud"]).any(|it| it == self.config.audience)
        })
    }

    /// Checks an access token.
    ///
    /// # Errors
    /// See [`OidcFailed`].
    pub async fn verify(&self, token: &str) -> Result<Claims, OidcFailed> {
        self.claims(&self.signed(token, &self.config.audience).await?)
    }

    async fn signed(&self, token: &str, audience: &str) -> Result<Value, OidcFailed> {
        let header =
            jsonwebtoken::decode_header(token).ok().filter(|it| self.algorithms.contains(&it.alg));
        let header = header.ok_or_else(|| refused("its algorithm is not allowed"))?;
        let mut rules = Validation::new(header.alg);
        rules.set_issuer(&[&self.config.issuer]);
        rules.set_audience(&[audience]);
        rules.set_required_spec_claims(&["exp", "iss", "aud"]);
        (rules.validate_nbf, rules.leeway) = (true, LEEWAY_SECONDS);
        let known = self.known(header.kid.as_ref()).await?;
        let mut keys =
            known.keys.iter().filter(|(id, _)| header.kid.is_none() || *id == header.kid);
        let valid = keys.find_map(|(_, key)| jsonwebtoken::decode(token, key, &rules).ok());
        valid.map(|it| it.claims).ok_or_else(|| refused("its signature or its time is wrong"))
    }

    fn claims(&self, all: &Value) -> Result<Claims, OidcFailed> {
        // A name may be a path, such as realm_access.roles.
        let claim = |name: &str| {
            all.get(name).unwrap_or_else(|| name.split('.').fold(all, |it, part| &it[part]))
        };
        let OidcConfig { user_claim, groups_claim, .. } = &self.config;
        if user_claim == "email" && all["email_verified"] != true {
            return Err(refused("its email is not verified"));
        }
        Ok(Claims {
            user: claim(user_claim)
                .as_str()
                .ok_or_else(|| refused(format!("it has no claim {user_claim}")))?
                .to_owned(),
            groups: texts(claim(groups_claim)).map(str::to_owned).collect(),
            expires_ms: (all["exp"].as_f64().unwrap_or_default() * 1_000.0) as u64,
        })
    }

    /// What the provider says of itself. It is asked again if that is old, or lacks the key `wanted`.
    async fn known(&self, wanted: Option<&String>) -> Result<Arc<Known>, OidcFailed> {
        let kept = || {
            self.known
                .read()
                .unwrap_or_else(PoisonError::into_inner)
                .clone()
                .filter(|it| it.at.elapsed() < KEYS_AGE_MAX)
        };
        let fitting = kept()
            .filter(|it| wanted.is_none() || it.keys.iter().any(|(id, _)| id.as_ref() == wanted));
        if let Some(known) =
            fitting.filter(|it| it.at.elapsed() < KEYS_AGE || self.fetched.try_lock().is_err())
        {
            return Ok(known);
        }
        let mut fetched = self.fetched.lock().await;
        if fetched.is_none_or(|at| at.elapsed() > FETCH_PAUSE) {
            // It counts even if the caller goes away.
            *fetched = Some(Instant::now());
            match self.discover().await {
                Ok(new) => {
                    *self.known.write().unwrap_or_else(PoisonError::into_inner) =
                        Some(Arc::new(new))
                }
                Err(error) => {
                    tracing::warn!(event = "oidc_unreachable", issuer = self.config.issuer, error)
                }
            }
            *fetched = Some(Instant::now());
        }
        kept().ok_or(OidcFailed::Unreachable)
    }

    async fn discover(&self) -> Result<Known, String> {
        let issuer = &self.config.issuer;
        let discovery = self
            .fetch(
                &format!("{}/.well-known/openid-configuration", issuer.trim_end_matches('/')),
                None,
            )
            .await?;
        if discovery["issuer"] != *issuer {
            return Err(format!(
                "it calls itself {}; write oidc.issuer exactly so",
                discovery["issuer"]
            ));
        }
        let set = self.fetch(discovery["jwks_uri"].as_str().unwrap_or_default(), None).await?;
        let keys = set["keys"]
            .as_array()
            .into_iter()
            .flatten()
            .filter(|it| it["use"] != "enc")
            .filter_map(|it| {
                let key = Jwk::deserialize(it).ok()?;
                Some((key.common.key_id.clone(), DecodingKey::from_jwk(&key).ok()?))
            });
        Ok(Known { at: Instant::now(), discovery, keys: keys.collect() })
    }

    /// Gets a document, or posts a form as the client.
    async fn fetch(&self, url: &str, form: Option<String>) -> Result<Value, String> {
        let mut request = Request::get(safe_url(url)?.as_str());
        if form.is_some() {
            request =
                request.method("POST").header("content-type", "application/x-www-form-urlencoded");
            if let Some(secret) = &self.client_secret {
                let pair = [&self.config.client_id, secret]
                    .map(|it| String::from_iter(form_urlencoded::byte_serialize(it.as_bytes())));
                request = request.header(
                    "authorization",
                    format!("Basic {}", BASE64_STANDARD.encode(pair.join(":"))),
                );
            }
        }
        let answer = async {
            let response = self.http.request(request.body(form.unwrap_or_default())?).await?;
            if !response.status().is_success() {
                return Err(response.status().to_string().into());
            }
            let body = Limited::new(response.into_body(), ANSWER_BYTES_MAX).collect().await?;
            Ok::<_, Box<dyn std::error::Error + Send + Sync>>(serde_json::from_slice(
                &body.to_bytes(),
            )?)
        };
        tokio::time::timeout(FETCH_TIMEOUT, answer)
            .await
            .unwrap_or_else(|late| Err(late.into()))
            .map_err(|error| format!("{url}: {error:?}"))
    }

    /// Where a browser signs in. The provider then sends it to `back`.
    ///
    /// # Errors
    /// See [`OidcFailed`].
    pub async fn sign_in_url(&self, flow: &CodeFlow, back: &str) -> Result<String, OidcFailed> {
        let known = self.known(None).await?;
        let mut url =
            safe_url(known.discovery["authorization_endpoint"].as_str().unwrap_or_default())
                .map_err(refused)?;
        url.query_pairs_mut().extend_pairs([
            ("response_type", "code"),
            ("client_id", &self.config.client_id),
            ("redirect_uri", back),
            ("scope", &self.config.scopes.join(" ")),
            ("state", &flow.derived("state")),
            ("nonce", &flow.derived("nonce")),
            (
                "code_challenge",
                &BASE64_URL_SAFE_NO_PAD.encode(secret::fingerprint(flow.derived("verifier"))),
            ),
            ("code_challenge_method", "S256"),
        ]);
        Ok(url.into())
    }

    /// Learns who has signed in, from the code that the browser has brought back.
    ///
    /// # Errors
    /// See [`OidcFailed`].
    pub async fn redeem(
        &self,
        flow: &CodeFlow,
        back: &str,
        code: &str,
    ) -> Result<Claims, OidcFailed> {
        let form = form_urlencoded::Serializer::new(String::new())
            .extend_pairs([
                ("grant_type", "authorization_code"),
                ("code", code),
                ("redirect_uri", back),
                ("client_id", &self.config.client_id),
                ("code_verifier", &flow.derived("verifier")),
            ])
            .finish();
        let known = self.known(None).await?;
        let tokens = self
            .fetch(known.discovery["token_endpoint"].as_str().unwrap_or_default(), Some(form))
            .await
            .map_err(refused)?;
        let claims = self
            .signed(tokens["id_token"].as_str().unwrap_or_default(), &self.config.client_id)
            .await?;
        if claims["nonce"] != flow.derived("nonce") {
            return Err(refused("it belongs to another sign-in"));
        }
        self.claims(&claims)
    }
}
