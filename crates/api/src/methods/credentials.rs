//! `quorate.v1.AccessService`: tokens, roles, passwords, sessions and the audit.

use access::{Right, Rights, secret};
use proto::v1;

use super::Methods;
use crate::access::rows::{self, Origin, Password, Role, Row, Token};
use crate::access::{Call, PasswordKind, Proof, lacks};
use crate::error::{Answered, ApiError};
use crate::{Api, check};
use reads::queries::ReadAudit;

pub(super) const DAY_MS: u64 = 24 * 60 * 60 * 1_000;
const PASSWORD_CHARS_MIN: usize = 12;
const PASSWORD_BYTES_MAX: usize = 1_024;

/// Most bytes of a role as JSON. The audit has room for all of it.
const ROLE_BYTES_MAX: usize = 32 * 1024;

pub(super) fn methods(to: &mut Methods) {
    to.method(who_am_i)
        .method(sign_in)
        .method(sign_out)
        .method(create_token)
        .method(list_tokens)
        .method(set_role)
        .method(list_roles)
        .method(set_password)
        .method(list_users)
        .method(read_audit)
        .method(async |api, it: v1::RevokeTokenRequest| {
            rows::remove::<Token>(&api, "token", it.token_id).await
        })
        .method(async |api, it: v1::RemoveRoleRequest| {
            rows::remove::<Role>(&api, "role", it.name).await
        })
        .method(async |api, it: v1::RemoveUserRequest| {
            rows::remove::<Password>(&api, "user", it.person_id).await
        });
}

/// While anybody is anybody, nobody may plant credentials for later.
pub(super) fn signed_in(api: &Api) -> Answered<&Call> {
    api.call.as_deref().ok_or_else(|| {
        ApiError::new(
            "SIGN_IN_OFF",
            "nobody signs in at this server; set access.root_token_file, as docs/operate/secure.md shows",
        )
    })
}

fn rights(api: &Api, words: Vec<String>) -> Answered<Rights> {
    let rights = Rights::parse(&check::groups("rights", words)?).map_err(ApiError::invalid)?;
    // A node of release 0.1.0 could not read the row.
    if rights.has_somewhere(Right::Waive) {
        let level = api.local()?.router.groups.first.reader.level();
        if level.map_err(|it| ApiError::internal(it.to_string()))? < engine::RuleEvent::LEVEL {
            let message =
                "waive needs level 2; finish the upgrade, and take upgrade.level_max away";
            return Err(ApiError::new("LEVEL_TOO_LOW", message));
        }
    }
    Ok(rights)
}

async fn who_am_i(api: Api, _: v1::WhoAmIRequest) -> Answered<v1::WhoAmIReply> {
    let pass = &signed_in(&api)?.pass;
    Ok(v1::WhoAmIReply {
        user: pass.caller.user.clone(),
        groups: pass.caller.groups.clone(),
        rights: pass.caller.rights.words(),
        credentials: pass.credentials(),
        tenant: Some(pass.keeper().tenant().to_owned()).filter(|it| !it.is_empty()),
        password_kind: pass.caller.password.map(|it| match it {
            PasswordKind::Own => "own".to_owned(),
            PasswordKind::First => "first".to_owned(),
        }),
    })
}

async fn sign_in(api: Api, _: v1::SignInRequest) -> Answered<v1::NewToken> {
    let pass = &signed_in(&api)?.pass;
    // Otherwise a session could renew itself for ever.
    let Proof::Password(user, hash) = &*pass.proof else {
        return Err(ApiError::invalid(
            "a session begins with a password; send it as `Authorization: Basic`",
        ));
    };
    pass.keeper().open_session(user, Origin::Password(*hash), None).await
}

async fn sign_out(api: Api, _: v1::SignOutRequest) -> Answered<v1::AccessChanged> {
    let pass = &signed_in(&api)?.pass;
    let Proof::Token(id, _) = &*pass.proof else {
        return Err(ApiError::invalid(
            "this server has not made these credentials, so it can't end them",
        ));
    };
    rows::write::<Token>(&pass.keeper().api, vec![(id.clone(), None)]).await
}

async fn create_token(api: Api, it: v1::CreateTokenRequest) -> Answered<v1::NewToken> {
    if it.lasts_ms == Some(0) {
        return Err(ApiError::invalid("the token would expire at once; give it a time"));
    }
    let lasts_ms =
        check::number("lasts_ms", it.lasts_ms.unwrap_or(0), 90 * DAY_MS, 3_660 * DAY_MS)?;
    let (call, owner) = (signed_in(&api)?, check::id("owner", it.owner)?);
    let origin = Origin::Made(rights(&api, it.rights)?);
    let made = call
        .pass
        .keeper()
        .make_token(&owner, &call.pass.caller.user, origin, lasts_ms, None)
        .await?;
    call.effect.get_or_init(|| {
        serde_json::json!({"token": made.token.as_ref().map(|it| &it.id)}).to_string()
    });
    Ok(made)
}

/// A page of the rows whose names begin with `first`, and the cursor behind it.
async fn page<R: Row>(
    api: &Api,
    first: &str,
    page: Option<v1::Page>,
) -> Answered<(Vec<(String, R)>, Option<String>)> {
    let v1::Page { page_size, cursor } = page.unwrap_or_default();
    let (from, size) = (
        cursor.filter(|it| !it.is_empty()).map_or(first.to_owned(), |it| it + "\0"),
        check::page_size(page_size)? as usize,
    );
    let mut rows = rows::page(api, &from, size).await?;
    rows.retain(|it| it.0.starts_with(first));
    let next = rows.get(size - 1).map(|it| it.0.clone());
    Ok((rows, next))
}

async fn list_tokens(api: Api, it: v1::ListTokensRequest) -> Answered<v1::ListTokensReply> {
    let (rows, next_cursor) = page::<Token>(&api, Token::letter(it.sessions), it.page).await?;
    Ok(v1::ListTokensReply {
        tokens: rows.into_iter().map(|(id, it)| it.shown(id)).collect(),
        next_cursor,
    })
}

async fn set_role(api: Api, it: v1::SetRoleRequest) -> Answered<v1::AccessChanged> {
    signed_in(&api)?;
    if serde_json::json!([it.rights, it.groups, it.people]).to_string().len() > ROLE_BYTES_MAX {
        return Err(ApiError::new(
            crate::error::TOO_LARGE,
            format!("the role has more than {ROLE_BYTES_MAX} bytes as JSON; give it to a group"),
        ));
    }
    let role = Role {
        rights: rights(&api, it.rights)?,
        groups: check::groups("groups", it.groups)?,
        people: check::groups("people", it.people)?,
    };
    rows::put_among_few(&api, check::id("name", it.name)?, role).await
}

async fn list_roles(api: Api, _: v1::ListRolesRequest) -> Answered<v1::ListRolesReply> {
    let shown = |(name, Role { rights, groups, people })| v1::SetRoleRequest {
        name,
        rights: rights.words(),
        groups,
        people,
    };
    Ok(v1::ListRolesReply { roles: rows::all(&api).await?.into_iter().map(shown).collect() })
}

/// Refuses a password that is too short or too long, and an id that nobody could sign in with.
pub(super) fn check_password(user: &str, password: &str) -> Answered<()> {
    if password.chars().count() < PASSWORD_CHARS_MIN
        || password.len() > PASSWORD_BYTES_MAX
        || user.contains([':', '/'])
    {
        return Err(ApiError::invalid(format!(
            "a password has at least {PASSWORD_CHARS_MIN} characters and at most {PASSWORD_BYTES_MAX} bytes, and its user has no : or / in the id"
        )));
    }
    Ok(())
}

async fn set_password(api: Api, it: v1::SetPasswordRequest) -> Answered<v1::AccessChanged> {
    let (call, user) = (signed_in(&api)?, check::id("person_id", it.person_id)?);
    let (keeper, caller) = (call.pass.keeper(), &call.pass.caller.user);
    if !call.has(Right::ManagePeople, None) && (user != *caller || it.old_password.is_none()) {
        return Err(lacks(
            caller,
            "manage-people, so can only change their own password, with the old one",
        ));
    }
    check_password(&user, &it.password)?;
    let is_first = call.pass.caller.password == Some(PasswordKind::First);
    if is_first && it.old_password.as_ref() == Some(&it.password) {
        return Err(ApiError::invalid("others have seen the first password; choose another one"));
    }
    if let Some(old) = it.old_password {
        keeper.try_password(&user, old).await?.ok_or_else(|| {
            ApiError::new(
                "NOT_AUTHORIZED",
                "the old password is wrong; whoever has manage-people can set a new one",
            )
        })?;
    }
    let hash = Password(secret::hash_password(it.password).await);
    rows::write(&keeper.api, vec![(user, Some(hash))]).await
}

async fn list_users(api: Api, it: v1::ListUsersRequest) -> Answered<v1::ListUsersReply> {
    let (rows, next_cursor) = page::<Password>(&api, "", it.page).await?;
    let invited = rows.iter().filter(|(_, it)| secret::first_until_ms(&it.0).is_some());
    let invited = invited.map(|it| it.0.clone()).collect();
    Ok(v1::ListUsersReply {
        users: rows.into_iter().map(|it| it.0).collect(),
        next_cursor,
        invited,
    })
}

async fn read_audit(api: Api, it: v1::ReadAuditRequest) -> Answered<v1::ReadAuditReply> {
    let query =
        ReadAudit { after: it.after, entries_max: check::page_size(it.page_size)? as usize };
    Ok(v1::ReadAuditReply { entries: api.find(query).await? })
}
