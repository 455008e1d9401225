//! The door of the client port: finds the tenant of a request by its credentials, before its body is read.

mod callback;

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use access::certificate::Certified;
use access::{Rate, Right, secret};

use axum::extract::Request;
use axum::http::header::{AUTHORIZATION, CACHE_CONTROL, CONTENT_TYPE, ORIGIN};
use axum::http::request::Parts;
use axum::http::{HeaderValue, Uri};
use axum::response::{IntoResponse, Response};
use base64::prelude::{BASE64_STANDARD, Engine};
use futures::FutureExt;
use futures::future::BoxFuture;
use proto::{ApiRequest, v1};
use tonic::Status;
use tower::ServiceExt;

use super::keeper::{Keeper, MARK, Pass, Proof};
use super::{audit, browser, lacks, newcomers, not_valid, strangers, too_often, unauthenticated};
use crate::check;
use crate::error::{Answered, ApiError};
use crate::overload::Permits;
use crate::rest::problem::problem;

/// Failed attempts a minute to sign in from one address, on one node.
const SIGN_INS_MAX: u32 = 120;
/// Paths that tell nothing about a tenant, and so need no credentials.
const OPEN: [&str; 3] = ["/grpc.health.v1.Health/", "/grpc.reflection.", "/v1/openapi.json"];

/// The other end of a connection.
pub struct Visitor {
    pub address: SocketAddr,
    /// Whom its certificate names, if it has shown one.
    pub certified: Option<Certified>,
    /// Set by its first request that may come in. Without one, the connection soon ends.
    pub may_stay: AtomicBool,
}

type Service = Box<dyn Fn(Request) -> BoxFuture<'static, Response> + Send + Sync>;

/// Answers a request for a page of the console, which needs no credentials. The text is the path under which
/// browsers reach the console.
pub(crate) type Pages = fn(&Request, &str) -> Option<Response>;

pub struct Door {
    pages: Pages,
    /// The path of `console.url` of each tenant.
    paths: Vec<String>,
    /// That of the server itself comes first.
    tenants: Vec<(Arc<Keeper>, Service)>,
    pub(super) sign_ins: Rate,
    permits: Arc<Permits>,
}

fn is_grpc(request: &Parts) -> bool {
    request
        .headers
        .get(CONTENT_TYPE)
        .is_some_and(|it| it.as_bytes().starts_with(b"application/grpc"))
}

fn refusal(error: ApiError, request: &Parts) -> Response {
    if is_grpc(request) {
        Status::from(error).into_http()
    } else {
        problem(&error.into(), request.uri.path().to_owned())
    }
}

/// The `user:password` of basic credentials. Empty if they can't be read.
fn decoded(pair: &str) -> String {
    BASE64_STANDARD.decode(pair).ok().and_then(|it| String::from_utf8(it).ok()).unwrap_or_default()
}

/// Takes the path of a console off the front of an address, and returns it. If the address has none, a proxy may
/// have taken it off, and the first one counts.
fn take_path<'a>(paths: &'a [String], uri: &mut Uri) -> &'a str {
    let is_below = |path: &&String| {
        let rest = uri.path().strip_prefix(path.as_str());
        !path.is_empty() && rest.is_some_and(|it| it.is_empty() || it.starts_with('/'))
    };
    let Some(path) = paths.iter().filter(is_below).max_by_key(|it| it.len()) else {
        return &paths[0];
    };
    let rest = &uri.path_and_query().expect("it has a path").as_str()[path.len()..];
    let rest = format!("/{}", rest.strip_prefix('/').unwrap_or(rest));
    *uri = Uri::builder().path_and_query(rest).build().expect("the end of a path is a path");
    path
}

impl Door {
    /// `around` is put around the API of each tenant. It sees only requests that were let in.
    pub fn new(
        keepers: Vec<Arc<Keeper>>,
        pages: Pages,
        around: &dyn Fn(Service) -> Service,
    ) -> Self {
        let served = |keeper: Arc<Keeper>| {
            let service = keeper.api.clone().into_service();
            (
                keeper,
                around(Box::new(move |request| {
                    service.clone().oneshot(request).map(IntoResponse::into_response).boxed()
                })),
            )
        };
        Self {
            pages,
            paths: keepers.iter().map(|it| it.config.console.path()).collect(),
            permits: Permits::new(keepers[0].config.limits.requests_at_once as usize),
            tenants: keepers.into_iter().map(served).collect(),
            sign_ins: Rate::new(SIGN_INS_MAX, Duration::from_secs(60)),
        }
    }

    /// The door of a created tenant. Its requests take turns with those of this one.
    #[must_use]
    pub fn beside(&self, keeper: Arc<Keeper>, around: &dyn Fn(Service) -> Service) -> Self {
        Self { permits: self.permits.clone(), ..Self::new(vec![keeper], self.pages, around) }
    }

    /// The tenant that the credentials of a request name. Nothing is checked.
    pub fn tenant_named_in(request: &Parts) -> Option<String> {
        let of_token =
            |token: &str| Some(token.trim().strip_prefix(MARK)?.split_once('.')?.0.to_owned());
        let Some(header) = request.headers.get(AUTHORIZATION) else {
            return of_token(browser::session(request)?);
        };
        let (scheme, shown) = header.to_str().ok()?.split_once(' ')?;
        if !scheme.eq_ignore_ascii_case("basic") {
            return of_token(shown);
        }
        let pair = decoded(shown);
        let (user, password) = pair.split_once(':')?;
        of_token(password).or_else(|| Some(user.split_once('/')?.0.to_owned()))
    }

    /// The answer to a request whose tenant did not wake in time.
    pub fn not_awake(failure: actors::request::Failure, request: &Parts) -> Response {
        refusal(failure.into(), request)
    }

    /// An answer that holds something until it is sent to its end.
    pub fn holding(answer: Response, held: impl Send + Unpin + 'static) -> Response {
        answer.map(|body| strangers::Seated::around(body, held))
    }

    fn is_guarded(&self) -> bool {
        self.tenants[0].0.api.is_guarded
    }

    /// The one keeper that fits. Credentials that fit two tenants count for none.
    pub(super) fn keeper(&self, fits: impl Fn(&Keeper) -> bool) -> Option<&Arc<Keeper>> {
        let mut fitting = self.tenants.iter().map(|it| &it.0).filter(|it| fits(it));
        fitting.next().filter(|_| fitting.next().is_none())
    }

    pub fn answer(
        self: &Arc<Self>,
        visitor: &Arc<Visitor>,
        mut request: Request,
    ) -> BoxFuture<'static, Response> {
        let console_path = take_path(&self.paths, request.uri_mut());
        if let Some(platform) = callback::platform(request.uri().path()) {
            return callback::answer(self.clone(), visitor.clone(), platform, request).boxed();
        }
        if let Some(page) = (self.pages)(&request, console_path) {
            return std::future::ready(page).boxed();
        }
        if !self.is_guarded() {
            request
                .extensions_mut()
                .insert(self.permits.share(visitor.address.ip(), visitor.address));
            return self.tenants[0].1(request);
        }
        let path = request.uri().path();
        // The signature of a webhook is its credentials.
        let webhook = path
            .strip_prefix("/inbound/")
            .map(|name| self.tenants.iter().find(|it| it.0.api.inbound.contains_key(name)));
        let is_open = !request.headers().contains_key(AUTHORIZATION)
            && OPEN.iter().any(|it| path.starts_with(it));
        if webhook.is_none() && !is_open {
            return self.clone().let_in(visitor.clone(), request).boxed();
        }
        let Some(seat) = strangers::seat(visitor.address.ip()) else {
            let error =
                too_often("requests without credentials from this address", Duration::from_secs(1));
            return std::future::ready(refusal(error, &request.into_parts().0)).boxed();
        };
        let request = if is_open { request.map(strangers::small) } else { request };
        let (answer, visitor) =
            (webhook.flatten().unwrap_or(&self.tenants[0]).1(request), visitor.clone());
        Box::pin(async move {
            let answer = answer.await;
            visitor.may_stay.fetch_or(!is_open && answer.status().is_success(), Ordering::Relaxed);
            answer.map(|body| strangers::Seated::around(body, seat))
        })
    }

    async fn let_in(self: Arc<Self>, visitor: Arc<Visitor>, request: Request) -> Response {
        let (mut request, body) = request.into_parts();
        let may_be_cached = !is_grpc(&request);
        let mut response = if request.uri.path().starts_with("/auth/") {
            Box::pin(browser::answer(&self, &visitor, &request))
                .await
                .unwrap_or_else(|error| refusal(error, &request))
        } else {
            let pass = match self.pass(&visitor, &request).await {
                Ok(pass) => pass,
                Err(error) => return refusal(error, &request),
            };
            let (keeper, service) = self
                .tenants
                .iter()
                .find(|it| std::ptr::eq(&*it.0, pass.keeper()))
                .expect("a pass comes from a keeper");
            let path = request.uri.path();
            if path.contains(gateway::SERVICE) || gateway::rest::serves(path) {
                request.extensions.insert(gateway::SignedIn(keeper.tenant().into()));
            }
            let caller = (keeper.tenant(), &pass.caller.user);
            request.extensions.insert(self.permits.share(caller, visitor.address));
            request.extensions.insert(pass);
            service(Request::from_parts(request, body)).await
        };
        if may_be_cached {
            response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
        }
        response
    }

    /// The tenant whose metrics a request may read.
    pub async fn operated_by(
        &self,
        visitor: &Visitor,
        request: &Parts,
    ) -> Result<String, Response> {
        if !self.is_guarded() {
            return Ok(String::new());
        }
        match self.pass(visitor, request).await {
            Ok(pass) if pass.caller.rights.has(Right::Operate, None) => {
                Ok(pass.keeper().tenant().to_owned())
            }
            Ok(pass) => Err(refusal(lacks(&pass.caller.user, Right::Operate.name()), request)),
            Err(error) => Err(refusal(error, request)),
        }
    }

    pub(super) async fn pass(&self, visitor: &Visitor, request: &Parts) -> Answered<Pass> {
        let header = request
            .headers
            .get(AUTHORIZATION)
            .map(|it| it.to_str().ok().and_then(|it| it.split_once(' ')).unwrap_or_default());
        let signs_in = || {
            [v1::SignInRequest::PATH, "/v1/sessions", browser::PASSWORD]
                .contains(&request.uri.path())
        };
        let shown = match (header, browser::session(request), &visitor.certified) {
            (Some((scheme, token)), ..) if scheme.eq_ignore_ascii_case("bearer") => {
                self.of_token(token.trim())
            }
            (Some((scheme, pair)), ..) if scheme.eq_ignore_ascii_case("basic") && signs_in() => {
                Some(Box::pin(self.of_password(visitor, pair)).await?)
            }
            // Some clients of Camunda can only send a name and a password. Their password is a token.
            (Some((scheme, pair)), ..)
                if scheme.eq_ignore_ascii_case("basic")
                    && gateway::rest::serves(request.uri.path()) =>
            {
                let pair = decoded(pair);
                let token = pair.split_once(':').and_then(|it| self.of_token(it.1));
                Some(token.ok_or_else(|| unauthenticated("the password is no token"))?)
            }
            (Some(_), ..) => {
                return Err(unauthenticated("the header Authorization has no bearer token"));
            }
            (None, Some(token), _) => {
                browser::check_not_forged(request)?;
                self.of_token(token)
            }
            (None, None, Some(it)) => {
                // A browser shows its certificate for any page.
                if request.headers.contains_key(ORIGIN) {
                    browser::check_not_forged(request)?;
                }
                self.keeper(|keeper| {
                    !it.organization.is_empty()
                        && keeper.config.access.organization == it.organization
                })
                .zip(Some(Proof::Certificate(it.name.clone())))
            }
            (None, None, None) => return Err(unauthenticated("the request has no credentials")),
        };
        let (keeper, proof) = shown.ok_or_else(not_valid)?;
        let pass = keeper.admit(proof.into(), visitor.address).await?;
        newcomers::check_path(&pass, request.uri.path())?;
        visitor.may_stay.store(true, Ordering::Relaxed);
        keeper
            .requests
            .take(&pass.caller.user)
            .map_err(|wait| too_often("requests of this caller", wait))?;
        Ok(pass)
    }

    fn of_token(&self, token: &str) -> Option<(&Arc<Keeper>, Proof)> {
        let fingerprint = secret::fingerprint(token);
        if let Some(keeper) = self.keeper(|it| it.root == Some(fingerprint)) {
            return Some((keeper, Proof::Root));
        }
        if let Some(keeper) = self.keeper(|it| it.setup == Some(fingerprint)) {
            return Some((keeper, Proof::Setup));
        }
        let Some(rest) = token.strip_prefix(MARK) else {
            return Some((
                self.keeper(|it| it.provider.as_ref().is_some_and(|it| it.is_named_in(token)))?,
                Proof::Provider(token.to_owned()),
            ));
        };
        let (tenant, rest) = rest.split_once('.')?;
        Some((
            self.keeper(|it| it.tenant() == tenant)?,
            Proof::Token(rest.split_once('.')?.0.to_owned(), fingerprint),
        ))
    }

    /// Checks `user:password`. A person of a tenant writes `tenant/user`.
    async fn of_password(&self, visitor: &Visitor, pair: &str) -> Answered<(&Arc<Keeper>, Proof)> {
        // It is counted first, so that no burst of guesses passes before the first has failed.
        let address = visitor.address.ip().to_string();
        self.sign_ins.take(&address).map_err(browser::too_many_sign_ins)?;
        let pair = decoded(pair);
        let (name, password) = pair
            .split_once(':')
            .filter(|it| check::id("user", it.0.to_owned()).is_ok())
            .ok_or_else(not_valid)?;
        let of_tenant = name
            .split_once('/')
            .and_then(|(tenant, user)| Some((self.keeper(|it| it.tenant() == tenant)?, user)));
        let (keeper, user) = of_tenant.unwrap_or((&self.tenants[0].0, name));
        let proof = keeper.try_password(user, password.to_owned()).await?;
        // Nobody waits for the audit here, because that time would tell who exists.
        tokio::spawn(audit::password_tried(
            keeper.clone(),
            user.to_owned(),
            visitor.address,
            proof.clone(),
        ));
        let wrong = || {
            ApiError::new(
                "UNAUTHENTICATED",
                format!(
                    "the name or the password is wrong{}",
                    if self.tenants.len() > 1 || name.contains('/') {
                        "; a person of a tenant signs in as TENANT/USER"
                    } else {
                        ""
                    }
                ),
            )
        };
        let proof = proof.ok_or_else(wrong)?;
        self.sign_ins.give_back(&address);
        Ok((keeper, proof))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_path_of_a_console_is_taken_off_and_nothing_else_changes() {
        let paths = ["/desk", "", "/desk/acme"].map(str::to_owned);
        for (sent, path, rest) in [
            ("/desk/v1/a%2Fb?c=d", "/desk", "/v1/a%2Fb?c=d"),
            ("/desk?tenant=a", "/desk", "/?tenant=a"),
            ("/desk/acme/done", "/desk/acme", "/done"),
            ("/desks", "/desk", "/desks"),
            ("/v1/me", "/desk", "/v1/me"),
        ] {
            let mut uri = Uri::from_static(sent);
            assert_eq!([take_path(&paths, &mut uri), &uri.to_string()], [path, rest]);
        }
    }
}
