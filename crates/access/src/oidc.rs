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
use jsonwebtoken::errors::ErrorKind;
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
/// Most characters of a reason that the provider gives.
const REASON_CHARS_MAX: usize = 500;
/// Most bytes of an ID token that goes back to the provider in the URL of a sign-out.
const HINT_BYTES_MAX: usize = 6_000;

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
    trust_email: bool,
    sign_out: bool,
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
            trust_email: false,
            sign_out: true,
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
    /// The ID token of a sign-in, if the provider wants to see it again at the sign-out.
    pub sign_out_hint: Option<String>,
}

/// Why a token does not count.
#[derive(Debug)]
pub enum OidcFailed {
    /// It is not valid, for this reason.
    Refused(String),
    /// The provider can't be asked.
    Unreachable,
}

/// The `error` and `error_description` of a provider as one short line.
#[must_use]
pub fn provider_reason(error: &str, description: &str) -> String {
    let both =
        if description.is_empty() { error.to_owned() } else { format!("{error}: {description}") };
    both.chars().map(|it| if it.is_control() { ' ' } else { it }).take(REASON_CHARS_MAX).collect()
}

/// The secret of one sign-in of a browser. State, nonce and verifier follow from it.
pub struct CodeFlow(pub String);

impl CodeFlow {
    fn derived(&self, purpose: &str) -> String {
        secret::hex(&secret::fingerprint(format!("{purpose} {}", self.0)))
    }

    /// What the provider must send back.
    #[must_use]
    pub fn state(&self) -> String {
        self.derived("state")
    }

    /// True if the provider answers this very sign-in.
    #[must_use]
    pub fn has_state(&self, state: &str) -> bool {
        secret::fingerprint(state) == secret::fingerprint(self.state())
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

/// A name may be a path, such as `realm_access.roles`.
fn claim<'a>(all: &'a Value, name: &str) -> &'a Value {
    all.get(name).unwrap_or_else(|| name.split('.').fold(all, |it, part| &it[part]))
}

impl Known {
    fn endpoint(&self, name: &str) -> &str {
        self.discovery[name].as_str().unwrap_or_default()
    }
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
        let keys = known.keys.iter().filter(|(id, _)| header.kid.is_none() || *id == header.kid);
        let mut why = "no key of the provider has signed it";
        for (_, key) in keys {
            why = match jsonwebtoken::decode(token, key, &rules).map_err(|it| it.into_kind()) {
                Ok(valid) => return Ok(valid.claims),
                Err(ErrorKind::ExpiredSignature) => "it has expired; compare the clocks",
                Err(ErrorKind::ImmatureSignature) => "it is not valid yet; compare the clocks",
                Err(ErrorKind::InvalidIssuer) => "it is from another issuer",
                Err(ErrorKind::InvalidAudience) => "it is for another audience",
                Err(ErrorKind::MissingRequiredClaim(_)) => "it lacks exp, iss or aud",
                Err(ErrorKind::InvalidClaimFormat(_)) => "its exp or nbf is no time",
                Err(_) => why,
            };
        }
        Err(refused(format!("the token does not count: {why}")))
    }

    fn claims(&self, all: &Value) -> Result<Claims, OidcFailed> {
        let OidcConfig { user_claim, groups_claim, .. } = &self.config;
        let user = claim(all, user_claim).as_str().ok_or_else(|| {
            refused(format!(
                "the token has no claim {user_claim}; see oidc.user_claim and oidc.scopes"
            ))
        })?;
        // Entra ID has no `email_verified`, but can be told to send `xms_edov`.
        let verified = all.get("email_verified").or(all.get("xms_edov"));
        let is_verified =
            verified.map_or(self.config.trust_email, |it| *it == true || *it == "true");
        if user_claim == "email" && !is_verified {
            return Err(refused(
                "the token does not say that its email is verified; see oidc.trust_email",
            ));
        }
        if self.lacks_many_groups(all) {
            tracing::warn!(
                event = "oidc_groups_left_out",
                user,
                "the person has too many groups for a token, so only those of the directory count; \
                 have the provider send only the groups that are assigned to this application"
            );
        }
        Ok(Claims {
            user: user.to_owned(),
            groups: texts(claim(all, groups_claim)).map(str::to_owned).collect(),
            expires_ms: (all["exp"].as_f64().unwrap_or_default() * 1_000.0) as u64,
            sign_out_hint: None,
        })
    }

    /// Beyond 200 groups, Entra ID only says that there are some.
    fn lacks_many_groups(&self, all: &Value) -> bool {
        let name = self.config.groups_claim.as_str();
        claim(all, name).is_null()
            && (all["_claim_names"].get(name).is_some() || all.get("hasgroups").is_some())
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
                None,
            )
            .await?;
        if discovery["issuer"] != *issuer {
            return Err(format!(
                "it calls itself {}; write oidc.issuer exactly so",
                discovery["issuer"]
            ));
        }
        let set =
            self.fetch(discovery["jwks_uri"].as_str().unwrap_or_default(), None, None).await?;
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

    /// Gets a document, or posts a form. The error has the reason that the provider gives.
    async fn fetch(
        &self,
        url: &str,
        authorization: Option<String>,
        form: Option<String>,
    ) -> Result<Value, String> {
        let mut request =
            Request::get(safe_url(url)?.as_str()).header("accept", "application/json");
        if form.is_some() {
            request =
                request.method("POST").header("content-type", "application/x-www-form-urlencoded");
        }
        if let Some(authorization) = authorization {
            request = request.header("authorization", authorization);
        }
        let answer = async {
            let response = self.http.request(request.body(form.unwrap_or_default())?).await?;
            let status = response.status();
            let body = Limited::new(response.into_body(), ANSWER_BYTES_MAX).collect().await?;
            Ok::<_, Box<dyn std::error::Error + Send + Sync>>((status, body.to_bytes()))
        };
        let (status, body) = tokio::time::timeout(FETCH_TIMEOUT, answer)
            .await
            .unwrap_or_else(|late| Err(late.into()))
            .map_err(|error| {
                let first: &dyn std::error::Error = &*error;
                let causes = std::iter::successors(Some(first), |it| it.source());
                causes.fold(url.to_string(), |text, cause| format!("{text}: {cause}"))
            })?;
        let document = serde_json::from_slice::<Value>(&body).ok().filter(Value::is_object);
        let said = |names: [&str; 2]| {
            let text = names.iter().find_map(|name| document.as_ref()?[*name].as_str());
            let text = text.unwrap_or_default();
            self.client_secret.as_ref().map_or(text.to_owned(), |it| text.replace(it, "…"))
        };
        // The second names are those of Okta.
        let reason = provider_reason(
            &said(["error", "errorCode"]),
            &said(["error_description", "errorSummary"]),
        );
        match document {
            _ if !reason.is_empty() => Err(format!("{url} answers {status}: {reason}")),
            Some(document) if status.is_success() => Ok(document),
            None if status.is_success() => Err(format!("{url} answers with no JSON object")),
            _ => Err(format!("{url} answers {status}")),
        }
    }

    /// Where a browser signs in. The provider then sends it to `back`. With `asks_again`, a session that the
    /// provider still has is not enough.
    ///
    /// # Errors
    /// See [`OidcFailed`].
    pub async fn sign_in_url(
        &self,
        flow: &CodeFlow,
        back: &str,
        asks_again: bool,
    ) -> Result<String, OidcFailed> {
        let known = self.known(None).await?;
        let mut url = safe_url(known.endpoint("authorization_endpoint")).map_err(refused)?;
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
        url.query_pairs_mut().extend_pairs(asks_again.then_some(("prompt", "login")));
        Ok(url.into())
    }

    /// Where a browser ends its session at the provider, which then sends it to `back`. None if there is no
    /// such place.
    pub async fn sign_out_url(&self, hint: Option<&str>, back: &str) -> Option<String> {
        self.config.sign_out.then_some(())?;
        let mut url =
            safe_url(self.known(None).await.ok()?.endpoint("end_session_endpoint")).ok()?;
        url.query_pairs_mut()
            .extend_pairs(hint.map(|it| ("id_token_hint", it)))
            .append_pair("client_id", &self.config.client_id)
            .append_pair("post_logout_redirect_uri", back);
        Some(url.into())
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
        let known = self.known(None).await?;
        let (authorization, client) = self.credentials(&known.discovery);
        let form = form_urlencoded::Serializer::new(String::new())
            .extend_pairs([
                ("grant_type", "authorization_code"),
                ("code", code),
                ("redirect_uri", back),
                ("code_verifier", &flow.derived("verifier")),
            ])
            .extend_pairs(client)
            .finish();
        let tokens = self
            .fetch(known.endpoint("token_endpoint"), authorization, Some(form))
            .await
            .map_err(refused)?;
        let id_token = tokens["id_token"]
            .as_str()
            .ok_or_else(|| refused("the provider has sent no ID token"))?;
        let mut claims = self.signed(id_token, &self.config.client_id).await?;
        if claims["nonce"] != flow.derived("nonce") {
            return Err(refused("the token belongs to another sign-in"));
        }
        if let Some(access_token) = tokens["access_token"].as_str() {
            self.complete(&mut claims, known.endpoint("userinfo_endpoint"), access_token).await;
        }
        let is_wanted = self.config.sign_out
            && !known.endpoint("end_session_endpoint").is_empty()
            && id_token.len() <= HINT_BYTES_MAX;
        Ok(Claims {
            sign_out_hint: is_wanted.then(|| id_token.to_owned()),
            ..self.claims(&claims)?
        })
    }

    /// The header or the fields by which the client names itself. Okta refuses a request that has both.
    fn credentials(&self, discovery: &Value) -> (Option<String>, Vec<(&'static str, &str)>) {
        let id = self.config.client_id.as_str();
        let Some(secret) = self.client_secret.as_deref() else {
            return (None, vec![("client_id", id)]);
        };
        let takes =
            |way| texts(&discovery["token_endpoint_auth_methods_supported"]).any(|it| it == way);
        if takes("client_secret_post") && !takes("client_secret_basic") {
            return (None, vec![("client_id", id), ("client_secret", secret)]);
        }
        let pair = [id, secret]
            .map(|it| String::from_iter(form_urlencoded::byte_serialize(it.as_bytes())));
        (Some(format!("Basic {}", BASE64_STANDARD.encode(pair.join(":")))), Vec::new())
    }

    /// Asks for the claims that an ID token lacks. Okta, for one, may leave the groups and the profile out.
    async fn complete(&self, claims: &mut Value, url: &str, access_token: &str) {
        let OidcConfig { user_claim, groups_claim, .. } = &self.config;
        let lacks = |name: &str| !name.is_empty() && claim(claims, name).is_null();
        let is_thin = lacks(user_claim)
            || (lacks(groups_claim) && !self.lacks_many_groups(claims))
            || (user_claim == "email" && lacks("email_verified"));
        if url.is_empty() || !is_thin {
            return;
        }
        let more = self.fetch(url, Some(format!("Bearer {access_token}")), None).await;
        if let Err(error) = more.and_then(|more| add_claims(claims, more)) {
            tracing::warn!(event = "oidc_userinfo_failed", error, "only the ID token counts");
        }
    }
}

/// What the ID token says stays. An address is verified only by the document that has the same address.
fn add_claims(claims: &mut Value, more: Value) -> Result<(), String> {
    let (Value::Object(claims), Value::Object(mut more)) = (claims, more) else { return Ok(()) };
    if claims.get("sub").is_none_or(|it| Some(it) != more.get("sub")) {
        return Err("it is about another person".to_owned());
    }
    if claims.get("email").is_some_and(|it| Some(it) != more.get("email")) {
        more.remove("email_verified");
    }
    for (name, value) in more {
        claims.entry(name).or_insert(value);
    }
    Ok(())
}

#[cfg(test)]
mod tests;
