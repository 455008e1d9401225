//! `quorate.v1.AppService`: the apps at Feishu, DingTalk and WeCom. No answer has a secret.

use endpoints::{ChatPlatform, PermissionTrial};
use proto::v1;
use reads::request::Consistency;

use super::Methods;
use super::credentials::signed_in;
use crate::Api;
use crate::access::CALLBACK;
use crate::access::apps::{self, KeptApp, LastSync, syncing};
use crate::access::rows::{self, Origin, Token};
use crate::error::{Answered, ApiError};

/// The level from which all nodes know apps.
const LEVEL: u32 = 2;

pub(super) fn methods(to: &mut Methods) {
    to.method(list).method(set).method(remove).method(try_app).method(
        async |api: Api, it: v1::SyncAppRequest| {
            syncing::now(&api.unchecked(), platform(&it.platform)?, &it).await
        },
    );
}

/// The platform that a request names.
fn platform(name: &str) -> Answered<ChatPlatform> {
    ChatPlatform::named(name)
        .ok_or_else(|| ApiError::invalid("platform must be feishu, dingtalk or wecom"))
}

async fn list(api: Api, _: v1::ListAppsRequest) -> Answered<v1::ListAppsReply> {
    let mut all = Vec::new();
    for platform in ChatPlatform::ALL {
        all.push(shown(&api, platform).await?);
    }
    Ok(v1::ListAppsReply { apps: all, directory_source: apps::directory_source(&api).await? })
}

async fn shown(api: &Api, platform: ChatPlatform) -> Answered<v1::App> {
    let (config, name) = (&api.local()?.router.config, platform.name());
    let kept = rows::get::<KeptApp>(api, name).await?;
    let it = kept.as_ref().map(KeptApp::settings).transpose()?.unwrap_or_default();
    let secrets = [
        ("secret", it.secret()),
        ("callback_secret", it.callback_secret()),
        ("encryption_secret", it.encryption_secret()),
    ];
    let home_url = apps::address(config, "/");
    let base = config.console.url.trim_end_matches('/');
    Ok(v1::App {
        platform: name.into(),
        is_set_up: kept.is_some(),
        corp_id: it.corp_id().into(),
        app_id: it.app_id().into(),
        card_template: it.card_template().into(),
        stored_secrets: secrets
            .iter()
            .filter(|it| !it.1.is_empty())
            .map(|it| it.0.into())
            .collect(),
        sign_in: it.sign_in(),
        directory: it.directory(),
        cards: it.cards(),
        paused: kept.is_some_and(|it| it.is_paused(config)),
        redirect_url: home_url.as_ref().map(|_| format!("{base}{CALLBACK}")),
        home_url,
        callback_url: apps::callback_url(config, platform),
        last_sync: syncing::last(api, platform).await?,
    })
}

/// A refusal that names the field to correct. It must not repeat the value.
fn invalid(field: &str, why: &str) -> ApiError {
    let mut error = ApiError::new("APP_INVALID", format!("{field} {why}"));
    error.0.missing = vec![field.into()];
    error
}

/// The stored values with those of a request. People paste them, often with a blank at an end.
fn merged(new: v1::SetAppRequest, old: v1::SetAppRequest) -> v1::SetAppRequest {
    let text = |new: Option<String>, old| new.map(|it| it.trim().to_owned()).or(old);
    v1::SetAppRequest {
        platform: new.platform,
        corp_id: text(new.corp_id, old.corp_id),
        app_id: text(new.app_id, old.app_id),
        card_template: text(new.card_template, old.card_template),
        secret: text(new.secret, old.secret),
        callback_secret: text(new.callback_secret, old.callback_secret),
        encryption_secret: text(new.encryption_secret, old.encryption_secret),
        sign_in: new.sign_in.or(old.sign_in),
        directory: new.directory.or(old.directory),
        cards: new.cards.or(old.cards),
    }
}

async fn set(api: Api, request: v1::SetAppRequest) -> Answered<v1::App> {
    let (platform, router) = (platform(&request.platform)?, &api.local()?.router);
    let (config, name) = (&router.config, platform.name());
    if router.groups.first.reader.level().map_err(|it| ApiError::internal(it.to_string()))? < LEVEL
    {
        let message = "apps need level 2; finish the upgrade, and take upgrade.level_max away";
        return Err(ApiError::new("LEVEL_TOO_LOW", message));
    }
    let old = rows::get::<KeptApp>(&api, name).await?.map(|it| it.settings()).transpose()?;
    let it = merged(request, old.unwrap_or_default());
    if it.sign_in() {
        signed_in(&api)?;
        if !config.console.takes_sessions() {
            return Err(invalid(
                "console.url",
                "must be set, with https://, for browsers to come back to",
            ));
        }
    }
    if it.cards() && config.console.url.is_empty() {
        return Err(invalid("console.url", "must be set for the links and buttons of cards"));
    }
    if it.directory() {
        apps::check_source(&api, name).await?;
    }
    let kept = KeptApp::new(&it, config);
    kept.setup(platform, config)?.check().map_err(|(field, why)| match field {
        "callback_token" => invalid("callback_secret", &why),
        "callback_key" => invalid("encryption_secret", &why),
        field => invalid(field, &why),
    })?;
    store(&api, platform, Some(kept)).await
}

async fn remove(api: Api, it: v1::RemoveAppRequest) -> Answered<v1::App> {
    let platform = platform(&it.platform)?;
    rows::get::<KeptApp>(&api, platform.name()).await?.ok_or_else(|| apps::not_found(platform))?;
    store(&api, platform, None).await
}

/// Without a last sync, the leader begins the next one at once.
async fn store(api: &Api, platform: ChatPlatform, kept: Option<KeptApp>) -> Answered<v1::App> {
    let signs_in = kept.as_ref().map(KeptApp::settings).transpose()?.is_some_and(|it| it.sign_in());
    let is_over = |it: &Token| {
        !signs_in && it.made_by == platform.endpoint() && matches!(it.origin, Origin::Provider(_))
    };
    let sessions = rows::fitting(api, is_over).await?.into_iter().map(|it| (it.0, None::<Token>));
    let all = [
        rows::encoded(vec![(platform.name().into(), kept)]),
        rows::encoded(vec![(platform.name().into(), None::<LastSync>)]),
        rows::encoded(sessions.collect()),
    ];
    rows::write_encoded(api, all.concat()).await?;
    apps::take(api.local()?, Consistency::Linearizable).await?;
    shown(&api.unchecked(), platform).await
}

async fn try_app(api: Api, it: v1::TryAppRequest) -> Answered<v1::TryAppReply> {
    let app = apps::newest(&api, platform(&it.platform)?).await?;
    let shown = |PermissionTrial { purpose, permission, failed }| v1::AppPermission {
        purpose: purpose.into(),
        permission: permission.into(),
        failure: failed.map(apps::failure),
    };
    Ok(v1::TryAppReply { permissions: app.trial().await.into_iter().map(shown).collect() })
}
