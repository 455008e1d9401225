//! Serves the pages of the console from the files that the build has packed. They are the same for
//! everybody, so they need no credentials. It must never answer a call of the API.

use axum::body::Body;
use axum::extract::Request;
use axum::http::header::{
    ACCEPT, ACCEPT_ENCODING, CACHE_CONTROL, CONTENT_ENCODING, CONTENT_SECURITY_POLICY,
    CONTENT_TYPE, REFERRER_POLICY, VARY, X_CONTENT_TYPE_OPTIONS,
};
use axum::http::{HeaderName, Method};
use axum::response::{AppendHeaders, IntoResponse, Response};

type Files = [(&'static str, &'static [u8])];

/// Each file is there three times: plain, and with each ending of `PACKINGS`.
const FILES: &Files = include!(concat!(env!("OUT_DIR"), "/console.rs"));
const PACKINGS: [(&str, &str); 2] = [("br", ".br"), ("gzip", ".gz")];
const PAGE: &str = "index.html";

/// The page of a program that was built without the console.
const NOT_BUILT: &str = "<!doctype html><html lang=en><meta charset=utf-8><title>Quorate</title>\
    <h1>This program was built without its console</h1>\
    <p>Install Node 26 or newer with npm. Then run <code>cargo install</code> again with \
    <code>--force</code>, or <code>make build</code> in the checkout. \
    The API works without it: see <a href=\"/reference/api\">its reference</a>.";

/// The viewer of diagrams needs inline styles.
const POLICY: &str = "default-src 'none'; script-src 'self'; connect-src 'self'; img-src 'self' data:; \
    style-src 'self' 'unsafe-inline'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'";

/// False if the program was built without Node.
pub(crate) const IS_BUILT: bool = !FILES.is_empty();

/// The answer, if the request is one for a page or a file of the console. Browsers reach that below `path`.
pub(super) fn answer(request: &Request, path: &str) -> Option<Response> {
    answer_from(FILES, request, path)
}

fn answer_from(files: &Files, request: &Request, path: &str) -> Option<Response> {
    if ![Method::GET, Method::HEAD].contains(request.method()) {
        return None;
    }
    let name = file_of(request)?;
    let find = |ending: &str| files.iter().find(|it| it.0.strip_suffix(ending) == Some(name));
    let is_moved = name == PAGE && !path.is_empty();
    let mut packings =
        PACKINGS.into_iter().filter(|it| !is_moved && accepts(request, ACCEPT_ENCODING, it.0));
    let (packing, content) = match packings.find_map(|it| Some((it.0, find(it.1)?.1))) {
        Some((packing, content)) => (Some((CONTENT_ENCODING, packing)), content),
        None => (None, find("").map(|it| it.1).or((name == PAGE).then_some(NOT_BUILT.as_bytes()))?),
    };
    // The name of a file changes with its content; only that of the page does not.
    let kept = "max-age=31536000, immutable";
    let (media, caching) = match name.rsplit_once('.')?.1 {
        "html" => ("text/html; charset=utf-8", "no-cache"),
        "js" => ("text/javascript; charset=utf-8", kept),
        "css" => ("text/css; charset=utf-8", kept),
        "svg" => ("image/svg+xml", kept),
        _ => return None,
    };
    let headers = [
        (CONTENT_TYPE, media),
        (CACHE_CONTROL, caching),
        (VARY, "accept, accept-encoding"),
        (CONTENT_SECURITY_POLICY, POLICY),
        (X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (REFERRER_POLICY, "same-origin"),
    ];
    // The scripts find each other, and the API, from their own address.
    let content = match is_moved {
        true => {
            Body::from(String::from_utf8_lossy(content).replace("=\"/", &format!("=\"{path}/")))
        }
        false => Body::from(content),
    };
    Some((headers, AppendHeaders(packing), content).into_response())
}

/// A browser gets the page at every path of its own. A program that mistypes a path still gets a refusal.
fn file_of(request: &Request) -> Option<&str> {
    let path = request.uri().path().strip_prefix('/')?;
    match path.split_once('/').unwrap_or((path, "")) {
        ("assets", name) => Some(name),
        ("v1" | "auth" | "inbound" | "apps" | "scim", _) => None,
        _ => (path.is_empty() || accepts(request, ACCEPT, "text/html")).then_some(PAGE),
    }
}

/// True if a header lists the word, and does not give it the weight 0.
fn accepts(request: &Request, header: HeaderName, word: &str) -> bool {
    let said = request.headers().get(header).and_then(|it| it.to_str().ok()).unwrap_or_default();
    said.split(',').any(|it| {
        let (name, weight) = it.split_once(';').unwrap_or((it, ""));
        name.trim() == word && weight.trim().trim_start_matches("q=").parse() != Ok(0.0_f32)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const BUILT: &Files =
        &[("index.html", b"page"), ("a.js", b"plain"), ("a.js.gz", b"gz"), ("a.js.br", b"br")];

    async fn body(files: &Files, path: &str, header: (HeaderName, &str)) -> Option<String> {
        let request = Request::get(path).header(header.0, header.1).body(().into()).unwrap();
        let body = axum::body::to_bytes(answer_from(files, &request, "")?.into_body(), 999).await;
        Some(String::from_utf8(body.unwrap().into()).unwrap())
    }

    #[tokio::test]
    async fn a_browser_gets_the_page_and_the_api_keeps_its_paths() {
        for (path, accept, is_page) in [
            ("/", "*/*", true),
            ("/directory/ann.lee", "text/html,*/*;q=0.8", true),
            ("/instances/7", "*/*", false),
            ("/v1/instances", "text/html", false),
            ("/auth/sign-in", "text/html", false),
            ("/assets/old.js", "text/html", false),
            ("/assets/a.js.br", "*/*", false),
        ] {
            let wanted = is_page.then_some("page");
            assert_eq!(body(BUILT, path, (ACCEPT, accept)).await.as_deref(), wanted, "{path}");
        }
        assert!(body(&[], "/", (ACCEPT, "*/*")).await.unwrap().contains("make build"));
    }

    #[tokio::test]
    async fn below_a_path_the_page_names_its_files_there() {
        let files: &Files = &[("index.html", b"src=\"/assets/a.js\""), ("index.html.gz", b"gz")];
        let request = Request::get("/").header(ACCEPT_ENCODING, "gzip").body(().into()).unwrap();
        let page = answer_from(files, &request, "/desk").unwrap().into_body();
        assert_eq!(axum::body::to_bytes(page, 999).await.unwrap(), "src=\"/desk/assets/a.js\"");
    }

    #[tokio::test]
    async fn a_file_is_packed_as_the_browser_accepts_it() {
        for (accepted, wanted) in [("gzip, br", "br"), ("br;q=0, gzip", "gz"), ("zstd", "plain")] {
            let found = body(BUILT, "/assets/a.js", (ACCEPT_ENCODING, accepted)).await;
            assert_eq!(found.unwrap(), wanted);
        }
    }
}
