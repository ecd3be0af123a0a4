//! Session cookies for browsers, and their protection against cross-site request forgery.

use axum::http::{HeaderMap, HeaderValue, Method, header, uri::Authority};
use precinto_ports::codes;

use crate::{error::ApiError, http::limits::SSO_LOGIN_TIMEOUT};

const SESSION_COOKIE: &str = "precinto-session";
const SSO_ATTEMPT_COOKIE: &str = "precinto-sso";

/// Returns the session token in a request's cookies.
pub(crate) fn session_token(headers: &HeaderMap) -> Option<&str> {
    cookie_value(headers, SESSION_COOKIE)
}

/// Returns the cookie of a single sign-on login that is in progress.
pub(crate) fn sso_attempt(headers: &HeaderMap) -> Option<&str> {
    cookie_value(headers, SSO_ATTEMPT_COOKIE)
}

fn cookie_value<'a>(headers: &'a HeaderMap, base_name: &str) -> Option<&'a str> {
    let prefix = format!("{}=", name(headers, base_name));
    let lines = headers.get_all(header::COOKIE).into_iter();
    // Parse bytes, not text: other applications on the same host may have set cookies that are not
    // ASCII.
    let mut cookies = lines.flat_map(|line| line.as_bytes().split(|byte| *byte == b';'));
    let value = cookies.find_map(|cookie| cookie.trim_ascii().strip_prefix(prefix.as_bytes()))?;
    str::from_utf8(value).ok()
}

/// Returns the `Set-Cookie` value for a session token. If `token` is `None`, it removes the cookie.
pub(crate) fn session_header(request: &HeaderMap, token: Option<&str>) -> HeaderValue {
    set_cookie_header(request, SESSION_COOKIE, token, token.is_none().then_some(0))
}

/// Returns the `Set-Cookie` value for a single sign-on login in progress. If `value` is `None`, it
/// removes the cookie.
pub(crate) fn sso_attempt_header(request: &HeaderMap, value: Option<&str>) -> HeaderValue {
    set_cookie_header(
        request,
        SSO_ATTEMPT_COOKIE,
        value,
        Some(value.map_or(0, |_| SSO_LOGIN_TIMEOUT.as_secs())),
    )
}

fn set_cookie_header(
    request: &HeaderMap,
    base_name: &str,
    value: Option<&str>,
    max_age_s: Option<u64>,
) -> HeaderValue {
    let is_https = header_text(request, "origin").is_some_and(|it| it.starts_with("https://"));
    let cookie = format!(
        "{}={}; HttpOnly; SameSite=Strict; Path=/{}{}",
        name(request, base_name),
        value.unwrap_or_default(),
        if is_https { "; Secure" } else { "" },
        max_age_s.map(|seconds| format!("; Max-Age={seconds}")).unwrap_or_default(),
    );
    HeaderValue::try_from(cookie).expect("names and tokens are printable ASCII")
}

/// Refuses a request that a page of another origin might have caused.
pub(crate) fn check_origin(method: &Method, headers: &HeaderMap) -> Result<(), ApiError> {
    let is_read = matches!(*method, Method::GET | Method::HEAD);
    let detail = match header_text(headers, "sec-fetch-site") {
        Some("same-origin") => return Ok(()),
        // The value `none` means that the user started the request, for example from a bookmark.
        Some("none") | None if is_read => return Ok(()),
        Some(_) => "the browser reports that the request comes from another origin",
        None if origin_matches_host(headers) => return Ok(()),
        None => "the Origin header is missing or does not match the Host header",
    };
    Err(ApiError::new(codes::CROSS_ORIGIN, detail))
}

fn origin_matches_host(headers: &HeaderMap) -> bool {
    let origin = header_text(headers, "origin").and_then(|it| it.split_once("://"));
    let origin_and_host = origin.zip(header_text(headers, "host"));
    origin_and_host.is_some_and(|((_, authority), host)| authority.eq_ignore_ascii_case(host))
}

/// Returns the cookie's name, which includes the port. Browsers share cookies across ports, so
/// nodes on one host would otherwise overwrite each other's cookies.
fn name(headers: &HeaderMap, base_name: &str) -> String {
    let host = header_text(headers, "host").and_then(|it| it.parse::<Authority>().ok());
    match host.and_then(|it| it.port_u16()) {
        Some(port) => format!("{base_name}-{port}"),
        None => base_name.into(),
    }
}

fn header_text<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    headers.get(name).map(|value| value.to_str().unwrap_or_default())
}
