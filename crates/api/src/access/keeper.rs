//! The keeper of a tenant says whose credentials these are, and what their owner may do.
//!
//! It remembers that, but only trusts its memory for a short lease after it has asked the leader. A change is
//! answered when all such leases have ended. So a node that is cut off can't take a revoked token.

use std::collections::{BTreeSet, HashMap};
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use access::secret::{self, Fingerprint};
use access::{OidcFailed, Provider, Rate, Right, Rights};
use actors::ports::Clock;
use actors::request::Failure;
use engine::{folded_name, is_admin_group, is_same_name};
use proto::v1;

use super::rows::{self, Origin, Password, Role, SignOutHint, Token};
use super::{not_valid, too_often};
use crate::error::{Answered, ApiError};
use crate::{Api, check};
use cluster::config::Config;
use cluster::exit_error::Coded;
use reads::queries::{GetAccessRevision, MeantPerson};

/// How long a node trusts what it knows, and how long a call trusts its pass.
pub(super) const LEASE: Duration = Duration::from_millis(200);
/// How long a caller is remembered. After that, a key that the provider has dropped no longer counts.
const MEMORY: Duration = Duration::from_secs(60);
const CALLERS_MAX: usize = 10_000;
/// Attempts a minute at the password of one person, on one node.
const GUESSES_MAX: u32 = 10;
/// Refusals a minute of one caller that the audit takes. Further requests of this kind are not looked at.
const REFUSALS_MAX: u32 = 120;
/// Expired tokens that a new one removes.
const SWEPT_MAX: usize = 16;
/// What the tokens of this program begin with. Tenant, id and secret follow, each behind a dot.
pub(super) const MARK: &str = "quorate.";

/// A new root token of a created tenant. It names the tenant, so that one which sleeps can be found.
pub(crate) fn root_token_of(tenant: &str) -> String {
    format!("{MARK}{tenant}.root.{}", secret::random())
}

/// Waits until no node, and no open stream, trusts what it knew before.
pub(crate) async fn settle() {
    tokio::time::sleep(LEASE.mul_f32(2.25)).await;
}

/// What a caller has shown.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) enum Proof {
    Root,
    /// The key in the link for the first administrator.
    Setup,
    /// The id of a token, and the fingerprint of all of it.
    Token(String, Fingerprint),
    Provider(String),
    /// The name in a certificate that TLS has checked.
    Certificate(String),
    /// A person whose password was right, and the fingerprint of its hash.
    Password(String, Fingerprint),
    /// A chat platform, and the person who has pressed a button on their card there.
    Card(&'static str, String),
}

/// Somebody who has signed in.
#[derive(Clone, PartialEq)]
pub(crate) struct Caller {
    pub(crate) user: String,
    pub(crate) groups: Vec<String>,
    pub(crate) rights: Rights,
    /// Set if they have signed in with a password of this server.
    pub(crate) password: Option<PasswordKind>,
    expires_ms: u64,
}

/// Who has made a password.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum PasswordKind {
    Own,
    /// An administrator has seen it, so it gives no rights and must be replaced.
    First,
}

impl Caller {
    fn root(rights: Rights) -> Self {
        Self {
            user: "root".into(),
            groups: Vec::new(),
            rights,
            password: None,
            expires_ms: u64::MAX,
        }
    }
}

/// Says that credentials were valid, and of which tenant. Only a keeper makes one, so a request can't name a tenant.
#[derive(Clone)]
pub(crate) struct Pass {
    keeper: Arc<Keeper>,
    pub(crate) proof: Arc<Proof>,
    pub(crate) caller: Arc<Caller>,
    pub(crate) address: SocketAddr,
    at: Instant,
}

pub struct Keeper {
    pub(crate) config: Arc<Config>,
    /// It serves the node itself, so nothing is checked.
    pub(crate) api: Api,
    pub(super) root: Option<Fingerprint>,
    /// The fingerprint of the key for the first administrator.
    pub(super) setup: Option<Fingerprint>,
    /// Whoever makes the first administrator holds it.
    pub(crate) setting_up: tokio::sync::Mutex<()>,
    pub(super) provider: Option<Provider>,
    pub(super) clock: Arc<dyn Clock>,
    pub(super) requests: Rate,
    pub(super) refusals: Rate,
    guesses: Rate,
    known: Mutex<Known>,
    /// Whoever asks the leader holds it.
    asking: tokio::sync::Mutex<()>,
}

#[derive(Default)]
struct Known {
    /// When the leader was asked that answered with `revision`.
    asked: Option<Instant>,
    revision: u64,
    callers: HashMap<Arc<Proof>, (Instant, Arc<Caller>)>,
    /// The ids of people in whose name somebody has acted, and who have not left, by that name.
    active: HashMap<String, String>,
}

impl Pass {
    pub(crate) fn keeper(&self) -> &Keeper {
        &self.keeper
    }

    /// The same pass, if its credentials still count.
    pub(super) async fn renewed(self) -> Answered<Self> {
        if self.at.elapsed() < LEASE {
            return Ok(self);
        }
        Box::pin(self.keeper.admit(self.proof, self.address)).await
    }

    /// What was shown, in words for the audit.
    pub(crate) fn credentials(&self) -> String {
        match &*self.proof {
            Proof::Root => "root token".to_owned(),
            Proof::Setup => "setup link".to_owned(),
            Proof::Token(id, _) => format!("token {id}"),
            Proof::Provider(_) => "oidc".to_owned(),
            Proof::Certificate(_) => "certificate".to_owned(),
            Proof::Password(..) => "password".to_owned(),
            Proof::Card(platform, _) => format!("{platform} card"),
        }
    }
}

impl From<OidcFailed> for ApiError {
    fn from(failed: OidcFailed) -> Self {
        match failed {
            OidcFailed::Refused(why) => {
                tracing::debug!(event = "oidc_refused", why);
                not_valid()
            }
            OidcFailed::Unreachable => Failure::Unavailable {
                message: "the identity provider can't be reached; try again".into(),
            }
            .into(),
        }
    }
}

impl Keeper {
    pub fn new(config: Arc<Config>, api: Api, clock: Arc<dyn Clock>) -> Result<Arc<Self>, Coded> {
        let [refusals, guesses] =
            [REFUSALS_MAX, GUESSES_MAX].map(|it| Rate::new(it, Duration::from_secs(60)));
        let root = config.root_token()?;
        Ok(Arc::new(Self {
            root,
            setup: root.map(|it| secret::fingerprint(secret::setup_key(&it))),
            setting_up: Default::default(),
            provider: config.provider()?,
            requests: Rate::new(config.limits.requests_per_s, Duration::from_secs(1)),
            config,
            api,
            clock,
            refusals,
            guesses,
            known: Mutex::default(),
            asking: Default::default(),
        }))
    }

    /// The name of its tenant. That of the server itself has none.
    pub(crate) fn tenant(&self) -> &str {
        &self.config.source.tenant
    }

    fn known(&self) -> MutexGuard<'_, Known> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Makes a pass, if the credentials count now.
    pub(super) async fn admit(
        self: &Arc<Self>,
        proof: Arc<Proof>,
        address: SocketAddr,
    ) -> Answered<Pass> {
        let at = Instant::now();
        // The root token works without a majority, so that an operator can look at a broken cluster.
        if *proof != Proof::Root && !self.was_asked(at, LEASE / 2) {
            Box::pin(self.catch_up(at)).await?;
        }
        let known =
            self.known().callers.get(&proof).filter(|it| at < it.0 + MEMORY).map(|it| it.1.clone());
        let caller = match known {
            Some(caller) => caller,
            None => Box::pin(self.learn(&proof)).await?,
        };
        if caller.expires_ms <= self.clock.now().0 {
            return Err(not_valid());
        }
        Ok(Pass { keeper: self.clone(), proof, caller, address, at })
    }

    /// The id of the person whom a name means. None for one who is disabled or was removed.
    pub(super) async fn active_id(&self, user: &str) -> Answered<Option<String>> {
        let now = Instant::now();
        if !self.was_asked(now, LEASE / 2) {
            self.catch_up(now).await?;
        }
        let revision = {
            let known = self.known();
            if let Some(id) = known.active.get(user) {
                return Ok(Some(id.clone()));
            }
            known.revision
        };
        let MeantPerson { id, groups } = rows::person(&self.api, user).await?;
        let mut known = self.known();
        if groups.is_some() && known.revision == revision {
            known.active.insert(user.to_owned(), id.clone());
        }
        Ok(groups.map(|_| id))
    }

    fn was_asked(&self, now: Instant, within: Duration) -> bool {
        self.known().asked.is_some_and(|at| now < at + within)
    }

    /// Asks the leader whether anything has changed. While the lease lasts, nobody waits for another who asks.
    async fn catch_up(&self, now: Instant) -> Answered<()> {
        if self.was_asked(now, LEASE) && self.asking.try_lock().is_err() {
            return Ok(());
        }
        let silent = || {
            ApiError::from(Failure::Unavailable {
                message:
                    "this node reaches no majority, so it can't check credentials; nothing was done"
                        .into(),
            })
        };
        let _asking = tokio::time::timeout(self.config.request_timeout(), self.asking.lock())
            .await
            .map_err(|_| silent())?;
        if !self.was_asked(now, LEASE / 2) {
            let asked = Some(Instant::now());
            let revision = self.api.find(GetAccessRevision {}).await?;
            let mut known = self.known();
            if known.revision != revision || known.callers.len() >= CALLERS_MAX {
                known.callers.clear();
            }
            if known.revision != revision || known.active.len() >= CALLERS_MAX {
                known.active.clear();
            }
            (known.asked, known.revision) = (asked, revision);
        }
        Ok(())
    }

    async fn learn(&self, proof: &Arc<Proof>) -> Answered<Arc<Caller>> {
        let revision = self.known().revision;
        let caller = Arc::new(match &**proof {
            Proof::Root => Caller::root(Rights::all()),
            Proof::Setup if rows::is_set_up(&self.api).await? => return Err(not_valid()),
            Proof::Setup => Caller::root(Rights::of([Right::ManagePeople])),
            Proof::Token(id, secret) => {
                let token = rows::get::<Token>(&self.api, id)
                    .await?
                    .filter(|it| it.secret == *secret)
                    .ok_or_else(not_valid)?;
                self.caller(token.owner, token.origin, token.expires_ms).await?
            }
            Proof::Provider(token) => {
                let claims = self.provider.as_ref().ok_or_else(not_valid)?.verify(token).await?;
                let origin = Origin::Provider(claims.groups);
                self.caller_at_provider(claims.user, origin, claims.expires_ms).await?
            }
            Proof::Certificate(name) | Proof::Card(_, name) => {
                self.caller(name.clone(), Origin::Provider(Vec::new()), u64::MAX).await?
            }
            Proof::Password(user, hash) => {
                self.caller(user.clone(), Origin::Password(*hash), u64::MAX).await?
            }
        });
        let mut known = self.known();
        if known.revision == revision {
            known.callers.insert(proof.clone(), (Instant::now(), caller.clone()));
        }
        Ok(caller)
    }

    /// Adds the groups of the directory, and the rights of the roles.
    pub(super) async fn caller(
        &self,
        user: String,
        origin: Origin,
        mut expires_ms: u64,
    ) -> Answered<Caller> {
        let name = check::id("user", user).map_err(|_| not_valid())?;
        let MeantPerson { id: user, groups: listed } = rows::person(&self.api, &name).await?;
        let (mut groups, mut rights) =
            (BTreeSet::from_iter(listed.ok_or_else(not_valid)?), Rights::default());
        let mut password = None;
        let mut roles = if let Origin::Made(_) = origin {
            Vec::new()
        } else {
            rows::all::<Role>(&self.api).await?
        };
        match origin {
            Origin::Made(own) => rights = own,
            Origin::Provider(claimed) => {
                groups.extend(claimed.into_iter().filter_map(|it| check::id("group", it).ok()))
            }
            Origin::Password(hash) => {
                let kept = rows::get::<Password>(&self.api, &name)
                    .await?
                    .filter(|it| secret::fingerprint(&it.0) == hash)
                    .ok_or_else(not_valid)?;
                password = Some(PasswordKind::Own);
                if let Some(until_ms) = secret::first_until_ms(&kept.0) {
                    (password, expires_ms) = (Some(PasswordKind::First), expires_ms.min(until_ms));
                    roles.clear();
                }
            }
        }
        for (_, role) in roles {
            if role.groups.iter().any(|it| it == "*" || groups.contains(it))
                || self.is_among(&user, &role.people).await?
            {
                rights.merge(&role.rights);
            }
        }
        Ok(Caller {
            user,
            groups: groups.into_iter().filter(|it| !is_admin_group(it)).collect(),
            rights,
            password,
            expires_ms,
        })
    }

    /// Another spelling counts, unless the directory has another person who is spelt so.
    async fn is_among(&self, user: &str, names: &[String]) -> Answered<bool> {
        for name in names {
            if name == user
                || (is_same_name(name, user) && rows::person(&self.api, name).await?.id == user)
            {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// The password that a name means, and the name under which it is kept.
    pub(super) async fn password_of(&self, name: &str) -> Answered<Option<(String, Password)>> {
        // All is read for every name, because the time would tell who exists.
        let id = rows::person(&self.api, name).await?.id;
        let own = rows::get::<Password>(&self.api, name).await?.map(|it| (name.to_owned(), it));
        let of_person = rows::get::<Password>(&self.api, &id).await?.map(|it| (id, it));
        Ok(own.or(of_person))
    }

    /// The proof of a password, if it is right.
    pub(crate) async fn try_password(
        &self,
        user: &str,
        password: String,
    ) -> Answered<Option<Proof>> {
        self.guesses
            .take(&folded_name(user))
            .map_err(|wait| too_often("attempts at this password", wait))?;
        let kept = self.password_of(user).await?;
        let is_right =
            secret::is_password(password, kept.as_ref().map(|(_, it)| it.0.clone())).await;
        Ok(kept
            .filter(|_| is_right)
            .map(|(user, it)| Proof::Password(user, secret::fingerprint(it.0))))
    }

    pub(super) fn session_seconds(&self) -> u64 {
        self.config.access.session_hours * 60 * 60
    }

    pub(crate) async fn open_session(
        &self,
        user: &str,
        origin: Origin,
        sign_out_hint: Option<String>,
    ) -> Answered<v1::NewToken> {
        self.make_token(user, user, origin, self.session_seconds() * 1_000, sign_out_hint).await
    }

    pub(crate) async fn make_token(
        &self,
        owner: &str,
        made_by: &str,
        origin: Origin,
        lasts_ms: u64,
        sign_out_hint: Option<String>,
    ) -> Answered<v1::NewToken> {
        let (letter, now) = (Token::letter(!matches!(origin, Origin::Made(_))), self.clock.now().0);
        let expires_ms = now + lasts_ms;
        let id = format!(
            "{letter}{expires_ms:011x}{}",
            secret::hex(&secret::fingerprint(secret::random())[..4])
        );
        let text = format!("{MARK}{}.{id}.{}", self.tenant(), secret::random());
        let token = Token {
            secret: secret::fingerprint(&text),
            owner: owner.into(),
            made_by: made_by.into(),
            expires_ms,
            origin,
        };
        let shown = token.clone().shown(id.clone());
        let expired = rows::page::<Token>(&self.api, letter, SWEPT_MAX)
            .await?
            .into_iter()
            .filter(|it| it.1.expires_ms < now);
        let hint =
            sign_out_hint.map(|it| (id.clone(), Some(SignOutHint(secret::seal(&text, &it)))));
        let mut changes =
            rows::encoded(expired.map(|it| (it.0, None)).chain([(id, Some(token))]).collect());
        changes.extend(rows::encoded(Vec::from_iter(hint)));
        rows::write_encoded(&self.api, changes).await?;
        Ok(v1::NewToken { secret: text, token: Some(shown) })
    }
}
