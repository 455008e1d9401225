//! A plain HTTP client for REST. An error status is an answer, not an error.

use std::time::Duration;

use proto::http;
use serde_json::Value;

/// Largest body that is read.
const BODY_BYTES_MAX: u64 = 64 * 1024 * 1024;

/// An answer.
#[derive(Debug, Clone)]
pub struct Answer {
    /// HTTP status.
    pub status: u16,
    /// Media type.
    pub media: String,
    /// Body as text.
    pub text: String,
    /// Body as JSON. Null if it is not JSON.
    pub json: Value,
}

/// Sends a GET request.
///
/// # Errors
/// If there was no answer.
pub fn get(url: &str) -> Result<Answer, String> {
    read("GET", url, agent().get(url).call())
}

/// Sends a GET request with a token.
///
/// # Errors
/// If there was no answer.
pub fn get_as(url: &str, token: &str) -> Result<Answer, String> {
    read("GET", url, agent().get(url).header("authorization", format!("Bearer {token}")).call())
}

/// Sends JSON in a POST request.
///
/// # Errors
/// If there was no answer.
pub fn post(url: &str, body: &Value) -> Result<Answer, String> {
    read("POST", url, agent().post(url).send_json(body))
}

/// Sends bytes of a media type in a POST request.
///
/// # Errors
/// If there was no answer.
pub fn post_bytes(url: &str, media: &str, body: &[u8]) -> Result<Answer, String> {
    read("POST", url, agent().post(url).header("content-type", media).send(body))
}

fn agent() -> ureq::Agent {
    ureq::Agent::config_builder()
        .http_status_as_error(false)
        .timeout_global(Some(Duration::from_secs(10)))
        .build()
        .new_agent()
}

fn read(
    verb: &str,
    url: &str,
    answer: Result<ureq::http::Response<ureq::Body>, ureq::Error>,
) -> Result<Answer, String> {
    let mut answer = answer.map_err(|error| error.to_string())?;
    let media = answer.headers().get("content-type").and_then(|value| value.to_str().ok());
    let media = media.unwrap_or_default().to_owned();
    let body = answer.body_mut().with_config().limit(BODY_BYTES_MAX);
    let text = body.read_to_string().map_err(|error| error.to_string())?;
    let json: Value = serde_json::from_str(&text).unwrap_or(Value::Null);
    let status = answer.status().as_u16();
    if status >= 400 {
        check_described(verb, url, json["code"].as_str().unwrap_or_default());
    }
    Ok(Answer { status, media, text, json })
}

/// Every refusal that a test gets must be one that the `.proto` files promise for its method.
fn check_described(verb: &str, url: &str, code: &str) {
    let path = url.split_once("://").map_or(url, |(_, rest)| rest);
    let path = path.split('?').next().unwrap_or_default();
    let parts: Vec<&str> = path.split('/').skip(1).collect();
    let is_at = |route: &http::Route| {
        let wanted: Vec<&str> = route.path.split('/').skip(1).collect();
        let is_same = |(wanted, part): (&&str, &&str)| wanted.starts_with('{') || wanted == part;
        route.verb == verb && wanted.len() == parts.len() && wanted.iter().zip(&parts).all(is_same)
    };
    let mut found: Vec<http::Route> =
        http::routes().iter().filter(|route| is_at(route)).cloned().collect();
    // A path without names goes before one with them.
    found.sort_by_key(|route| route.fields().len());
    let Some(route) = found.first() else { return };
    let codes = http::refusals(&http::same_as(&route.method).unwrap_or(route.method.clone()));
    let is_known = http::CODES.contains(&code) || codes.iter().any(|known| known == code);
    let is_of_http = ["UNSUPPORTED_MEDIA_TYPE", "METHOD_NOT_ALLOWED"].contains(&code);
    let name = route.method.name();
    assert!(is_known || is_of_http, "{name} refuses with {code}, which its option `refuses` lacks");
}

#[cfg(test)]
mod tests {
    use super::check_described;

    const CLAIM: &str = "http://127.0.0.1:7400/v1/tasks/17/claim";

    #[test]
    fn a_refusal_that_is_described_is_fine() {
        check_described("POST", CLAIM, "ALREADY_CLAIMED");
        check_described("POST", CLAIM, "INVALID_ARGUMENT");
    }

    #[test]
    #[should_panic(expected = "ClaimTask refuses with DEFINITION_INVALID")]
    fn a_refusal_that_is_not_described_is_noticed() {
        check_described("POST", CLAIM, "DEFINITION_INVALID");
    }
}
