//! `[telemetry]`: where spans go, and for how many requests they are recorded.

use axum::http::Uri;
use serde::{Deserialize, Serialize};

use super::Config;
use super::check::need;
use crate::exit_error::Coded;

/// `[telemetry]`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct TelemetryConfig {
    /// The collector that takes spans by OTLP over gRPC. Empty if none are recorded.
    pub collector: String,
    /// One in so many requests without a `traceparent` is recorded. With 0, none of them is.
    pub sample_one_in: u64,
}

impl Default for TelemetryConfig {
    fn default() -> Self {
        Self { collector: String::new(), sample_one_in: 100 }
    }
}

pub(super) fn check(config: &Config) -> Result<(), Coded> {
    let collector = &config.telemetry.collector;
    let is_plain = |uri: Uri| {
        uri.scheme_str() == Some("http")
            && uri.port().is_some()
            && uri.path_and_query().is_none_or(|it| it == "/")
            && !collector.contains('@')
    };
    need(
        collector.is_empty() || collector.parse().is_ok_and(is_plain),
        "CONFIG_TELEMETRY",
        "telemetry.collector must be http://host:port, the port for OTLP over gRPC (usually 4317); for TLS, run a collector beside the node",
    )
}
