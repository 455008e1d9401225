//! Who may do what.
//!
//! `door.rs` reads the credentials of a request, and the `keeper.rs` of their tenant says whose they are.
//! `call.rs` checks the right of the method, `guard.rs` that for each instance or definition which the call
//! reaches, and `censor.rs` takes out of the reply what the caller may not see.

mod door;
mod keeper;
mod newcomers;
mod strangers;
mod sites;
mod call;
mod groups;
mod guard;
mod censor;
mod kept;
mod process_draft;
pub(super) mod audit;
mod browser;
pub mod rows;
pub(crate) mod sync;
pub mod ldap;
pub mod apps;

pub(super) use browser::CALLBACK;
pub(super) use call::{Asked, Call, Rule, guarded};
pub use door::{Door, Visitor};
pub(super) use groups::Groupless;
pub use keeper::Keeper;
pub(super) use keeper::{Pass, PasswordKind, Proof, root_token_of, settle};
pub(super) use kept::Listener;
pub(super) use process_draft::Part;
pub use sites::refuse_other_site;

use crate::error::ApiError;

/// The answer to credentials that are missing or do not count.
fn unauthenticated(why: &str) -> ApiError {
    let how = "Send `Authorization: Bearer TOKEN`, or set QUORATE_TOKEN for the command line. A token comes from `quorate token create`, `quorate sign-in`, or your identity provider";
    ApiError::new("UNAUTHENTICATED", format!("{why}. {how}"))
}

/// One answer for all of these, so that nobody learns which tokens, people or tenants there are.
fn not_valid() -> ApiError {
    unauthenticated("the credentials are wrong, have expired, or were revoked")
}

/// The answer to a caller without a right.
pub(super) fn lacks(user: &str, right: &str) -> ApiError {
    ApiError::new(
        "NOT_AUTHORIZED",
        format!(
            "{user} lacks the right {right}. Whoever has manage-people can give it, with `quorate role set` or `quorate token create`"
        ),
    )
}

/// The answer to a caller who has used up a rate.
pub(super) fn too_often(what: &str, wait: std::time::Duration) -> ApiError {
    let retry_after_ms = wait.as_millis().max(1) as u64;
    let mut error = ApiError::from(actors::request::Failure::Overloaded { retry_after_ms });
    error.0.message = format!("too many {what}; try again in {retry_after_ms} ms");
    error
}
