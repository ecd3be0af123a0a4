//! Serves the static files of the explorer and the manual. All other requests pass through to the
//! API.

use std::borrow::Cow;

use axum::{
    Router,
    body::Body,
    extract::{Request, State},
    http::{HeaderMap, HeaderValue, Method, header},
    middleware::{Next, from_fn_with_state},
    response::{IntoResponse, Redirect, Response},
};

use crate::access::sso::CALLBACK_PATH;

/// Returns a file of the explorer by its path, which has no leading slash.
pub type Pages = fn(&str) -> Option<Cow<'static, [u8]>>;

const INDEX: &str = "index.html";

/// The offline verifier's page. It sets its own hash-based Content Security Policy in a meta tag.
const VERIFIER: &str = "verify.html";

const CONTENT_SECURITY_POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; \
    font-src 'self'; connect-src 'self'; img-src 'self' blob:; base-uri 'none'; form-action 'none'; \
    frame-ancestors 'none'";

/// A path that starts with one of these segments is never treated as a deep link into the explorer.
const RESERVED_SEGMENTS: [&str; 8] =
    ["v1", "channels", "tlog", "assets", "manual", "metrics", "livez", "readyz"];

const NO_EXPLORER_NOTICE: &str = "This node serves the Precinto API below /v1. Its binary was built \
    without the explorer. To add the pages, run `make build` and restart the node.\n";

/// Adds the explorer to a router. Requests that are not for a page reach `api` unchanged.
pub fn with_pages(api: Router, pages: Pages) -> Router {
    api.layer(from_fn_with_state(pages, serve))
}

async fn serve(State(pages): State<Pages>, request: Request, next: Next) -> Response {
    let is_read = matches!(*request.method(), Method::GET | Method::HEAD);
    match is_read.then(|| page_response(pages, request.uri().path(), request.headers())).flatten() {
        Some(mut response) => {
            if request.uri().path() == CALLBACK_PATH {
                // The query string holds the authorization code of a single sign-on login, which
                // must not reach a cache or a Referer header.
                let headers = response.headers_mut();
                headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
                headers.insert(header::REFERRER_POLICY, HeaderValue::from_static("strict-origin"));
            }
            response
        }
        None => next.run(request).await,
    }
}

fn page_response(pages: Pages, path: &str, headers: &HeaderMap) -> Option<Response> {
    let path = path.strip_prefix('/')?;
    if path.is_empty() {
        let notice = || respond("notice.txt", NO_EXPLORER_NOTICE.as_bytes().into());
        return Some(file_response(pages, INDEX, headers).unwrap_or_else(notice));
    }
    if pages(&format!("{path}/{INDEX}")).is_some() {
        // Redirect to the path with a trailing slash, so that relative links in the index page
        // work.
        return Some(Redirect::temporary(&format!("/{path}/")).into_response());
    }
    let index = if path.ends_with('/') { INDEX } else { "" };
    file_response(pages, &format!("{path}{index}"), headers).or_else(|| {
        let is_reserved =
            path.split('/').next().is_some_and(|first| RESERVED_SEGMENTS.contains(&first));
        let is_deep_link = !is_reserved && accepts(headers, header::ACCEPT, "text/html");
        is_deep_link.then(|| file_response(pages, INDEX, headers))?
    })
}

fn file_response(pages: Pages, name: &str, headers: &HeaderMap) -> Option<Response> {
    let uncompressed = pages(name)?;
    let accepts_gzip = accepts(headers, header::ACCEPT_ENCODING, "gzip");
    let Some(compressed) = accepts_gzip.then(|| pages(&format!("{name}.gz"))).flatten() else {
        return Some(respond(name, uncompressed));
    };
    let mut response = respond(name, compressed);
    response.headers_mut().insert(header::CONTENT_ENCODING, HeaderValue::from_static("gzip"));
    Some(response)
}

/// Whether a content negotiation header lists `wanted` with a weight above zero.
fn accepts(headers: &HeaderMap, name: header::HeaderName, wanted: &str) -> bool {
    let lists = headers.get_all(name).into_iter().filter_map(|value| value.to_str().ok());
    lists.flat_map(|list| list.split(',')).any(|item| {
        let mut parts = item.split(';').map(str::trim);
        parts.next().is_some_and(|value| value.eq_ignore_ascii_case(wanted))
            && !parts.any(|parameter| {
                parameter.strip_prefix("q=").is_some_and(|q| q.parse() == Ok(0.0_f32))
            })
    })
}

fn respond(name: &str, content: Cow<'static, [u8]>) -> Response {
    let has_content_hash = name.starts_with("assets/") || name.starts_with("manual/assets/");
    let caching = if has_content_hash { "public, max-age=31536000, immutable" } else { "no-cache" };
    let policy = if name == VERIFIER { "frame-ancestors 'none'" } else { CONTENT_SECURITY_POLICY };
    let mut response = Response::new(Body::from(content));
    for (name, value) in [
        (header::CONTENT_TYPE, media_type(name)),
        (header::CACHE_CONTROL, caching),
        (header::CONTENT_SECURITY_POLICY, policy),
        (header::REFERRER_POLICY, "same-origin"),
        (header::VARY, "Accept-Encoding"),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    ] {
        response.headers_mut().insert(name, HeaderValue::from_static(value));
    }
    response
}

fn media_type(name: &str) -> &'static str {
    match name.rsplit('.').next().unwrap_or_default() {
        "html" => "text/html; charset=utf-8",
        "js" => "text/javascript; charset=utf-8",
        "css" => "text/css; charset=utf-8",
        "txt" => "text/plain; charset=utf-8",
        "json" | "map" => "application/json",
        "svg" => "image/svg+xml",
        "png" => "image/png",
        "webp" => "image/webp",
        "woff2" => "font/woff2",
        "woff" => "font/woff",
        _ => "application/octet-stream",
    }
}
