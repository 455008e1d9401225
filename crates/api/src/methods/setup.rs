//! What a new company needs: its first administrator, its name, and first passwords for its people.

use std::collections::{BTreeMap, BTreeSet};

use access::{Right, Rights, secret};
use engine::{Millis, folded_name};
use proto::v1;
use serde_json::json;

use super::Methods;
use super::credentials::{DAY_MS, check_password, signed_in};
use super::directory::{aside, import, stored};
use crate::access::rows::{self, CompanyText, Password, Role};
use crate::error::{Answered, ApiError};
use crate::{Api, check};
use reads::convert;

/// Most people in one request for first passwords.
const INVITED_MAX: usize = 1_000;
/// How long a first password lasts.
const FIRST_PASSWORD_DAYS: u64 = 30;
/// What the first administrator may do: all but the work of systems.
const OF_ADMINS: [Right; 7] = [
    Right::Start,
    Right::Administer,
    Right::Deploy,
    Right::Operate,
    Right::ManagePeople,
    Right::Audit,
    Right::Backup,
];
/// The row with the name of the company.
const NAME: &str = "name";

pub(super) fn methods(to: &mut Methods) {
    to.method(create_first_administrator)
        .method(invite_people)
        .method(get_company)
        .method(set_company);
}

impl Api {
    /// False while the first administrator can be made. None if the node can't tell just now.
    pub async fn is_set_up(&self) -> Option<bool> {
        rows::is_set_up(self).await.ok()
    }
}

async fn create_first_administrator(
    api: Api,
    it: v1::CreateFirstAdministratorRequest,
) -> Answered<v1::AccessChanged> {
    let keeper = signed_in(&api)?.pass.keeper();
    let name = check::id("person_id", it.person_id)?;
    check_password(&name, &it.password)?;
    let _alone = keeper.setting_up.lock().await;
    if rows::is_set_up(&keeper.api).await? {
        let message = "this server is set up already; an administrator can make further ones";
        return Err(ApiError::new("NOT_AUTHORIZED", message));
    }
    let id = rows::person(&keeper.api, &name).await?.id;
    match stored(&keeper.api).await?.1.people.get(&id).map(|it| it.disabled) {
        Some(true) => return Err(has_no_entry(&id)),
        Some(false) => {}
        None => {
            let shown = check::optional_id("name", it.name)?;
            let content = json!({"people": [{"id": id, "name": shown}]}).to_string().into_bytes();
            let request = v1::ImportDirectoryRequest { content, ..Default::default() };
            Box::pin(import(api.clone(), request)).await?;
        }
    }
    let admins =
        Role { rights: Rights::of(OF_ADMINS), groups: Vec::new(), people: vec![id.clone()] };
    let everybody =
        Role { rights: Rights::of([Right::Start]), groups: vec!["*".into()], people: Vec::new() };
    let mut roles = Vec::new();
    for (name, role) in [("admins", admins), ("everybody", everybody)] {
        if rows::get::<Role>(&keeper.api, name).await?.is_some() {
            let message = format!("there is a role {name} already; remove it first");
            return Err(ApiError::invalid(message));
        }
        roles.push((name.to_owned(), Some(role)));
    }
    // One write, so that the link never ends without an administrator who can sign in.
    let password = Password(secret::hash_password(it.password).await);
    let all = [rows::encoded(roles), rows::encoded(vec![(id, Some(password))])];
    rows::write_encoded(&keeper.api, all.concat()).await
}

fn has_no_entry(id: &str) -> ApiError {
    let message = format!("{id} is not in the directory, or is disabled; add or enable them first");
    ApiError::new("PERSON_NOT_FOUND", message)
}

async fn invite_people(api: Api, it: v1::InvitePeopleRequest) -> Answered<v1::InvitePeopleReply> {
    let own = &signed_in(&api)?.pass.keeper().api;
    check::count("people", "ids", it.people.len(), INVITED_MAX)?;
    let people = BTreeSet::from_iter(check::groups("people", it.people)?);
    let (_, directory) = stored(own).await?;
    for id in &people {
        if directory.people.get(id).is_none_or(|it| it.disabled) {
            return Err(has_no_entry(id));
        }
        if id.contains([':', '/']) {
            let message = format!("{id} can't sign in with a password, as the id has : or /");
            return Err(ApiError::invalid(message));
        }
    }
    // A password may be kept under another spelling of the id. Such a one is replaced too.
    let mut old = BTreeMap::<String, Vec<(String, Password)>>::new();
    for row in rows::fitting::<Password>(own, |_| true).await? {
        old.entry(folded_name(&row.0)).or_default().push(row);
    }
    let until_ms = api.now()?.0 + FIRST_PASSWORD_DAYS * DAY_MS;
    let (reply, changes) = aside(move || {
        let expires_at_ms = convert::millis(Millis(until_ms));
        let mut reply = v1::InvitePeopleReply { expires_at_ms, ..Default::default() };
        let mut changes = Vec::new();
        for person_id in people {
            let alike = old.get(&folded_name(&person_id)).into_iter().flatten();
            let is_theirs =
                |name: &String| *name == person_id || !directory.people.contains_key(name);
            let theirs = Vec::from_iter(alike.filter(|row| is_theirs(&row.0)));
            if !it.replace
                && theirs.iter().any(|(_, hash)| secret::first_until_ms(&hash.0).is_none())
            {
                reply.kept.push(person_id);
                continue;
            }
            let (password, hash) = secret::first_password(until_ms);
            changes.extend(theirs.iter().map(|row| (row.0.clone(), None)));
            changes.push((person_id.clone(), Some(Password(hash))));
            reply.invitations.push(v1::Invitation { person_id, password });
        }
        Ok((reply, changes))
    })
    .await?;
    rows::write(own, changes).await?;
    Ok(reply)
}

async fn get_company(api: Api, _: v1::GetCompanyRequest) -> Answered<v1::Company> {
    let name = rows::get::<CompanyText>(&api.unchecked(), NAME).await?;
    Ok(v1::Company { name: name.map(|it| it.0) })
}

async fn set_company(api: Api, it: v1::SetCompanyRequest) -> Answered<v1::Company> {
    let name = check::optional_id("name", it.name)?;
    rows::write(&api, vec![(NAME.to_owned(), name.clone().map(CompanyText))]).await?;
    Ok(v1::Company { name })
}
