//! `quorate.v1.TenantService`: creates and removes tenants. The nodes start and end them by themselves.

use std::time::Duration;

use access::secret;
use cluster::config::is_tenant_name;
use cluster::router::Router;
use engine::Millis;
use proto::v1;
use reads::convert;
use tokio::time::timeout;

use super::Methods;
use crate::access::{Proof, root_token_of, settle};
use crate::error::{Answered, ApiError};
use crate::{Api, check};

/// Well below the time after which a client tries again.
const FOUNDING_WAIT: Duration = Duration::from_secs(1);

pub(super) fn methods(to: &mut Methods) {
    to.method(async |api: Api, it: v1::CreateTenantRequest| {
        let (router, root_token) = (server(&api, &it.name)?, root_token_of(&it.name));
        let count = check::partitions("partitions", it.partitions.unwrap_or(1))?;
        router.create_tenant(&it.name, count, secret::fingerprint(&root_token)).await?;
        // The token must not be lost with an error, or with a caller that gives up. If the tenant is late,
        // its first requests wait for it.
        let _late = timeout(FOUNDING_WAIT, api.local()?.created()?.wake(&it.name)).await;
        Ok(v1::TenantRoot { name: it.name, root_token })
    })
    .method(async |api: Api, it: v1::RenewTenantRequest| {
        let (router, root_token) = (server(&api, &it.name)?, root_token_of(&it.name));
        router.renew_tenant(&it.name, secret::fingerprint(&root_token)).await?;
        settle().await;
        Ok(v1::TenantRoot { name: it.name, root_token })
    })
    .method(async |api: Api, it: v1::RemoveTenantRequest| {
        server(&api, &it.name)?.remove_tenant(&it.name).await?;
        settle().await;
        list(&api).await
    })
    .method(async |api: Api, _: v1::ListTenantsRequest| list(&api).await);
}

/// Whoever keeps the people of a tenant can get each of its rights, so no right is enough for this.
pub(super) fn check_root(api: &Api) -> Answered<&Router> {
    let router = &api.local()?.router;
    let is_root = api.call.as_ref().is_none_or(|call| *call.pass.proof == Proof::Root);
    if is_root && router.config.source.tenant.is_empty() {
        return Ok(router);
    }
    Err(ApiError::new("NOT_AUTHORIZED", "tenants are kept with the root token of the server"))
}

fn server<'a>(api: &'a Api, name: &str) -> Answered<&'a Router> {
    let router = check_root(api)?;
    let wrong = || ApiError::invalid("name must be 1 to 32 small letters, digits and hyphens");
    is_tenant_name(name).then_some(router).ok_or_else(wrong)
}

async fn list(api: &Api) -> Answered<v1::ListTenantsReply> {
    let (all, here) = (check_root(api)?.created_tenants().await?, api.local()?.created()?);
    let tenants = all.by_name.into_values().map(|it| v1::TenantEntry {
        awake: here.is_awake(&it.name),
        created_at_ms: convert::millis(Millis(it.created_at_ms)),
        name: it.name,
    });
    Ok(v1::ListTenantsReply { tenants: tenants.collect() })
}
