//! Serves the pages of the reference below `/reference/`. They are the same for everybody, so they
//! need no credentials. They must never make a browser load anything else.

use std::sync::OnceLock;

use axum::extract::Request;
use axum::http::Method;
use axum::http::header::{
    CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE, X_CONTENT_TYPE_OPTIONS,
};
use axum::response::{IntoResponse, Redirect, Response};
use pulldown_cmark::{Event, HeadingLevel, Options, Parser, Tag, TagEnd};

use super::{anchor, api, errors, settings};

/// The name of a page in its path, its title, and what writes it.
type Page = (&'static str, &'static str, fn() -> String);

const PAGES: [Page; 3] = [
    ("api", "API", api::page),
    ("errors", "Errors", errors::page),
    ("settings", "Settings", settings::page),
];

const POLICY: &str = "default-src 'none'; style-src 'unsafe-inline'; img-src data:; base-uri 'none'; \
    form-action 'none'; frame-ancestors 'none'";

/// Each page is written when somebody first asks for it, so that a node starts sooner.
static WRITTEN: [OnceLock<String>; PAGES.len()] = [const { OnceLock::new() }; _];

/// The answer, if the request is one for a page of the reference.
pub(crate) fn answer(request: &Request) -> Option<Response> {
    if ![Method::GET, Method::HEAD].contains(request.method()) {
        return None;
    }
    let name = match request.uri().path().strip_prefix("/reference")? {
        "" => return Some(Redirect::temporary("reference/api").into_response()),
        "/" => return Some(Redirect::temporary("api").into_response()),
        rest => rest.strip_prefix('/')?,
    };
    let (page, written) = PAGES.into_iter().zip(&WRITTEN).find(|(page, _)| page.0 == name)?;
    let headers = [
        (CONTENT_TYPE, "text/html; charset=utf-8"),
        (CACHE_CONTROL, "no-cache"),
        (CONTENT_SECURITY_POLICY, POLICY),
        (X_CONTENT_TYPE_OPTIONS, "nosniff"),
    ];
    Some((headers, written.get_or_init(|| document(page)).as_str()).into_response())
}

fn document((own, title, write): Page) -> String {
    let markdown = write();
    let mut events = served_links(Parser::new_ext(&markdown, Options::ENABLE_TABLES));
    let contents = name_headings(&mut events);
    let menu = PAGES.map(|(name, title, _)| {
        let (current, below) =
            if name == own { (" aria-current=page", &contents[..]) } else { ("", "") };
        format!("<li><a href=\"{name}\"{current}>{title}</a><ul>{below}</ul>")
    });
    let mut html = format!(
        "<!doctype html><html lang=en><meta charset=utf-8><title>{title} · Quorate</title>\
         <meta name=viewport content=\"width=device-width, initial-scale=1\">\
         <link rel=icon href=\"data:,\"><style>{}</style><nav><p>Quorate {}</p><ul>{}\
         <li><a href=\"../v1/openapi.json\">OpenAPI</a></ul></nav><main>",
        include_str!("style.css"),
        env!("CARGO_PKG_VERSION"),
        menu.concat(),
    );
    pulldown_cmark::html::push_html(&mut html, events.into_iter());
    html + "</main></html>"
}

/// Lets links lead to the pages that are served here. A link to the rest of the manual becomes text
/// that names its file.
fn served_links(events: Parser<'_>) -> Vec<Event<'_>> {
    let mut found = Vec::new();
    let mut elsewhere = None;
    for mut event in events {
        if let Event::Start(Tag::Link { dest_url, .. }) = &mut event
            && let Some((name, part)) = dest_url.split_once(".md")
        {
            if PAGES.iter().all(|page| page.0 != name) {
                let path = format!("reference/{name}").replace("reference/../", "");
                elsewhere = Some(format!(" (docs/{path}.md)"));
                continue;
            }
            *dest_url = format!("{name}{part}").into();
        }
        let file = elsewhere.take_if(|_| event == Event::End(TagEnd::Link));
        found.push(file.map_or(event, |file| Event::Text(file.into())));
    }
    found
}

/// Gives each heading its anchor, and returns a list of links to the main ones.
fn name_headings(events: &mut [Event<'_>]) -> String {
    let mut contents = String::new();
    for at in 1..events.len() {
        if let [Event::Start(Tag::Heading { id, level, .. }), Event::Text(text)] =
            &mut events[at - 1..=at]
        {
            let anchor = anchor(text);
            if *level == HeadingLevel::H2 {
                contents += &format!("<li><a href=\"#{anchor}\">{text}</a>");
            }
            *id = Some(anchor.into());
        }
    }
    contents
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use super::*;

    fn values<'a>(html: &'a str, attribute: &'a str) -> impl Iterator<Item = &'a str> {
        html.split(attribute).skip(1).filter_map(|rest| rest.split('"').next())
    }

    #[test]
    fn every_link_leads_to_one_place_on_this_server() {
        let pages = PAGES.map(|page| (page.0, document(page)));
        let mut ids = BTreeMap::<&str, BTreeSet<&str>>::new();
        for (name, html) in &pages {
            for id in values(html, " id=\"").chain([""]) {
                assert!(ids.entry(name).or_default().insert(id), "{name} has {id} twice");
            }
        }
        for (name, html) in &pages {
            assert!(!html.contains(" src=") && !html.contains("<script"), "{name}");
            let own = values(html, " href=\"");
            for target in own.filter(|it| !["data:,", "../v1/openapi.json"].contains(it)) {
                let (page, id) = target.split_once('#').unwrap_or((target, ""));
                let known = ids.get(if page.is_empty() { name } else { &page });
                assert!(known.is_some_and(|ids| ids.contains(id)), "{name}: {target}");
            }
        }
    }

    #[test]
    fn a_link_to_the_manual_names_its_file() {
        let mut html = String::new();
        let events = served_links(Parser::new("[a](../use/console.md) [b](errors.md#log)"));
        pulldown_cmark::html::push_html(&mut html, events.into_iter());
        assert_eq!(html, "<p>a (docs/use/console.md) <a href=\"errors#log\">b</a></p>\n");
    }

    #[test]
    fn only_its_own_paths_are_answered() {
        for (method, path, status) in [
            ("GET", "/reference/api", Some(200)),
            ("HEAD", "/reference/errors", Some(200)),
            ("GET", "/reference", Some(307)),
            ("POST", "/reference/api", None),
            ("GET", "/reference/other", None),
            ("GET", "/referenceapi", None),
            ("GET", "/v1/instances", None),
        ] {
            let request = Request::builder().method(method).uri(path).body(().into()).unwrap();
            assert_eq!(answer(&request).map(|it| it.status().as_u16()), status, "{path}");
        }
    }
}
