//! The admin port: health and metrics. Read-only.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::State;
use axum::http::request::Parts;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use axum::{Extension, Json, Router};
use futures::FutureExt;
use prometheus_client::registry::Registry;
use tower::ServiceExt;

use super::port::Answer;
use super::ready::{Readiness, Report};
use super::tenant::Running;
use api::access::{Door, Visitor};

struct Admin {
    door: Arc<Door>,
    readiness: Vec<Arc<Readiness>>,
    /// By the name of the tenant.
    registries: BTreeMap<String, Arc<Registry>>,
}

pub(super) fn answer(door: Arc<Door>, tenants: &[Running]) -> Answer {
    let readiness = tenants.iter().map(|it| it.readiness.clone()).collect();
    let registries = tenants
        .iter()
        .map(|it| (it.router.config.source.tenant.clone(), it.registry.clone()))
        .collect();
    let routes = Router::new()
        .route("/health/live", get(|| async { "live\n" }))
        .route("/health/ready", get(ready))
        .route("/metrics", get(metrics))
        .with_state(Arc::new(Admin { door, readiness, registries }));
    Box::new(move |visitor, mut request| {
        request.extensions_mut().insert(visitor.clone());
        routes.clone().oneshot(request).map(IntoResponse::into_response).boxed()
    })
}

/// What a node answers that heals before it opens its groups. A supervisor must not take it for dead.
pub(super) fn while_healing() -> Answer {
    let ready = async || {
        let missing = vec!["the node heals its damaged data folder; see the log".to_owned()];
        (StatusCode::SERVICE_UNAVAILABLE, Json(Report { ready: false, missing }))
    };
    let routes = Router::new()
        .route("/health/live", get(async || "live\n"))
        .route("/health/ready", get(ready));
    Box::new(move |_, request| {
        routes.clone().oneshot(request).map(IntoResponse::into_response).boxed()
    })
}

async fn ready(State(admin): State<Arc<Admin>>) -> Response {
    let report = super::ready::report(&admin.readiness);
    let status = if report.ready { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE };
    (status, Json(report)).into_response()
}

async fn metrics(
    State(admin): State<Arc<Admin>>,
    Extension(visitor): Extension<Arc<Visitor>>,
    request: Parts,
) -> Response {
    let registry = match admin.door.operated_by(&visitor, &request).await {
        Ok(tenant) => &admin.registries[&tenant],
        Err(refusal) => return refusal,
    };
    let mut text = String::new();
    match prometheus_client::encoding::text::encode(&mut text, registry) {
        Ok(()) => {
            let kind = "application/openmetrics-text; version=1.0.0; charset=utf-8";
            ([(header::CONTENT_TYPE, kind)], text).into_response()
        }
        Err(error) => (StatusCode::INTERNAL_SERVER_ERROR, error.to_string()).into_response(),
    }
}
