//! Credentials that open only a few paths: the link for the first administrator, and a first password.

use proto::{ApiRequest, v1};

use super::{Pass, PasswordKind, Proof};
use crate::error::{Answered, ApiError};

const WHO_AM_I: [&str; 2] = [v1::WhoAmIRequest::PATH, "/v1/me"];
const SET_UP: [&str; 2] = [v1::CreateFirstAdministratorRequest::PATH, "/v1/first-administrator"];
/// What paths begin with that open and end sessions, and set passwords. Without rights, one can set only one's own.
const CHOOSE_PASSWORD: [&str; 6] = [
    v1::SignInRequest::PATH,
    v1::SignOutRequest::PATH,
    v1::SetPasswordRequest::PATH,
    "/v1/sessions",
    "/v1/users/",
    "/auth/",
];

/// Refuses a path that such credentials are not for.
pub(super) fn check_path(pass: &Pass, path: &str) -> Answered<()> {
    let refused = |why: &str| Err(ApiError::new("NOT_AUTHORIZED", why));
    if WHO_AM_I.contains(&path) {
        return Ok(());
    }
    if *pass.proof == Proof::Setup && !SET_UP.contains(&path) {
        return refused("this key only makes the first administrator; open its link in a browser");
    }
    let is_first = pass.caller.password == Some(PasswordKind::First);
    if is_first && !CHOOSE_PASSWORD.iter().any(|it| path.starts_with(it)) {
        return refused(
            "this is a first password; choose your own, in the console or with SetPassword",
        );
    }
    Ok(())
}
