//! Keeps the pages of other sites away from a node on loopback where nobody signs in. Every page in a browser
//! of that machine can send it a form, and one whose name comes to mean 127.0.0.1 can read its answers too.

use std::net::IpAddr;

use axum::extract::Request;
use axum::http::Version;
use axum::http::header::{CONTENT_TYPE, HOST, ORIGIN};
use axum::response::Response;

use crate::error::ApiError;
use crate::rest::problem::problem;

/// The refusal, if a request is from or for another site. `console` is the origin of `console.url`.
#[must_use]
pub fn refuse_other_site(console: &str, request: &Request) -> Option<Response> {
    let message = format!(
        "nobody signs in at this node, so it does not answer {}; open it as localhost or 127.0.0.1, \
         or name the address of its proxy in console.url",
        other_site(console, request)?
    );
    let error = ApiError::new("NOT_AUTHORIZED", message);
    Some(problem(&error.into(), request.uri().path().to_owned()))
}

fn other_site(console: &str, request: &Request) -> Option<String> {
    let header =
        |name: &str| request.headers().get(name).map(|it| String::from_utf8_lossy(it.as_bytes()));
    let origin = header(ORIGIN.as_str());
    // No page can send gRPC without its origin, and a webhook is signed.
    let is_grpc = request.version() == Version::HTTP_2
        && header(CONTENT_TYPE.as_str()).is_some_and(|it| it.starts_with("application/grpc"));
    if origin.is_none() && (is_grpc || request.uri().path().starts_with("/inbound/")) {
        return None;
    }
    let host =
        request.uri().authority().map(|it| it.as_str().into()).or_else(|| header(HOST.as_str()));
    let host = host.unwrap_or_default().to_ascii_lowercase();
    let name = name_in(&host);
    if !is_local(name) && name != name_in(authority_of(console)) {
        return Some(format!("under the name {name}"));
    }
    if let Some(origin) = origin {
        let is_own = (!console.is_empty() && origin == console)
            || (!host.is_empty() && authority_of(&origin) == host);
        return (!is_own).then(|| format!("a page of {origin}"));
    }
    // A picture or a script has no origin. A link may lead here from anywhere.
    let is_embedded = header("sec-fetch-site").is_some_and(|it| it.ends_with("-site"))
        && header("sec-fetch-dest").is_none_or(|it| it != "document");
    is_embedded.then(|| "a page of another site".to_owned())
}

fn authority_of(origin: &str) -> &str {
    origin.split_once("://").map_or("", |it| it.1)
}

/// A host without its port.
fn name_in(host: &str) -> &str {
    let without_port =
        host.rsplit_once(':').filter(|it| it.1.bytes().all(|it| it.is_ascii_digit()));
    without_port.map_or(host, |it| it.0)
}

fn is_local(name: &str) -> bool {
    let address = name.trim_matches(['[', ']']).parse::<IpAddr>().map(|it| it.to_canonical());
    address.is_ok_and(|it| it.is_loopback() || it.is_unspecified())
        || name.is_empty()
        || name.trim_end_matches('.').rsplit('.').next() == Some("localhost")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_its_own_pages_and_programs_are_answered() {
        for (headers, is_answered) in [
            ("host=127.0.0.1:7400", true),
            ("host=[::1]", true),
            ("host=LocalHost:7400 origin=http://localhost:7400", true),
            ("host=127.0.0.1:7400 origin=https://work.example", true),
            ("host=work.example origin=https://work.example", true),
            ("host=localhost sec-fetch-site=cross-site sec-fetch-dest=document", true),
            ("host=localhost sec-fetch-site=same-origin sec-fetch-dest=empty", true),
            ("host=other.example:7400", false),
            ("host=other.example:7400 origin=http://other.example:7400", false),
            ("host=localhost.other.example", false),
            ("host=127.0.0.1.other.example", false),
            ("host=other.example content-type=application/grpc", false),
            ("host=localhost:7400 origin=https://other.example", false),
            ("host=localhost:7400 origin=http://localhost:3000", false),
            ("host=localhost:7400 origin=null", false),
            ("host=localhost sec-fetch-site=cross-site sec-fetch-dest=image", false),
        ] {
            let pairs = headers.split(' ').filter_map(|it| it.split_once('='));
            let request = pairs
                .fold(Request::get("/v1/directory"), |it, (name, value)| it.header(name, value));
            let refusal =
                refuse_other_site("https://work.example", &request.body(().into()).unwrap());
            assert_eq!(
                refusal.map(|it| it.status().as_u16()),
                (!is_answered).then_some(403),
                "{headers}"
            );
        }
    }
}
