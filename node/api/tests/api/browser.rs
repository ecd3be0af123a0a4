//! The explorer's static files and cookie sessions.

use std::borrow::Cow;

use axum::{body::Body, http::Request};
use precinto_api::with_pages;
use serde_json::json;

use crate::{
    fake::genesis,
    session::{PASSWORD, api_with_password},
    support::{AUDITOR, Answer, Api, OFFICER, api},
};

const HOST: (&str, &str) = ("host", "localhost:7001");
const SAME_ORIGIN: (&str, &str) = ("sec-fetch-site", "same-origin");
const HTML: (&str, &str) = ("accept", "text/html,*/*;q=0.8");

/// Sends `route`, which is a method and a path, with the officer's credentials as its body.
async fn send(api: &Api, route: &str, headers: &[(&str, &str)]) -> Answer {
    let (method, path) = route.split_once(' ').unwrap();
    let request = Request::builder().method(method).uri(path);
    let request = request.header("content-type", "application/json");
    let request = headers.iter().fold(request, |request, it| request.header(it.0, it.1));
    let form = json!({ "name": "olga", "password": PASSWORD }).to_string();
    api.send(request.body(Body::from(form)).unwrap()).await
}

/// Files whose content is their name.
fn pages(name: &str) -> Option<Cow<'static, [u8]>> {
    let files = ["index.html", "verify.html", "assets/a1.js", "assets/a1.js.gz"];
    let manual =
        ["manual/index.html", "manual/using/AEO.html", "manual/assets/m1.js", "manual/a.webp"];
    files.into_iter().chain(manual).find(|it| *it == name).map(|it| it.as_bytes().into())
}

#[tokio::test]
async fn pages_are_served_without_hiding_the_api() {
    let mut api = api();
    let bare = api.router.clone();
    api.router = with_pages(bare.clone(), pages);
    for (route, header, file) in [
        ("GET /", HOST, "index.html"),
        ("GET /operators/uy-dna/UY-1?date=2026-01-01", HTML, "index.html"),
        ("GET /v10", HTML, "index.html"),
        ("GET /assets/a1.js", ("accept-encoding", "br, gzip;q=0"), "assets/a1.js"),
        ("GET /assets/a1.js", ("accept-encoding", "br, gzip"), "assets/a1.js.gz"),
    ] {
        let answer = send(&api, route, &[header]).await;
        assert_eq!(answer.body, file.as_bytes(), "{route}");
        let text = |name: &str| answer.headers[name].to_str().unwrap();
        assert_eq!(answer.headers.contains_key("content-encoding"), file.ends_with(".gz"));
        assert_eq!(text("cache-control").contains("immutable"), file.starts_with("assets/"));
        assert_eq!(text("content-type").contains("javascript"), file.starts_with("assets/"));
        assert!(text("content-security-policy").starts_with("default-src 'none'; script-src"));
    }
    let cross_site = ("sec-fetch-site", "cross-site");
    let callback = send(&api, "GET /sso/callback?code=c&state=s", &[HTML, cross_site]).await;
    assert_eq!(callback.body, b"index.html");
    assert_eq!(callback.headers["referrer-policy"], "strict-origin");
    assert_eq!(callback.headers["cache-control"], "no-store");
    let verifier = send(&api, "GET /verify.html", &[]).await;
    assert_eq!(verifier.headers["content-security-policy"], "frame-ancestors 'none'");
    for route in ["GET /v1/nothing", "GET /assets/old.js", "GET /tlog", "POST /", "POST /a"] {
        send(&api, route, &[HTML]).await.problem(404, "unknown-path");
    }
    send(&api, "GET /operators", &[]).await.problem(404, "unknown-path");
    send(&api, "GET /metrics", &[HTML]).await.problem(401, "unauthorized");
    api.router = with_pages(bare, |_| None);
    assert!(String::from_utf8(send(&api, "GET /", &[]).await.body).unwrap().contains("make build"));
    send(&api, "GET /operators", &[HTML]).await.problem(404, "unknown-path");
}

#[tokio::test]
async fn the_manual_needs_no_login_and_a_missing_page_is_not_the_explorer() {
    let mut api = api();
    api.router = with_pages(api.router.clone(), pages);
    for (path, file, media_type) in [
        ("/manual/", "manual/index.html", "text/html"),
        ("/manual/using/AEO.html", "manual/using/AEO.html", "text/html"),
        ("/manual/assets/m1.js", "manual/assets/m1.js", "text/javascript"),
        ("/manual/a.webp", "manual/a.webp", "image/webp"),
    ] {
        let answer = send(&api, &format!("GET {path}"), &[HTML]).await;
        assert_eq!(answer.body, file.as_bytes(), "{path}");
        let text = |name: &str| answer.headers[name].to_str().unwrap();
        assert!(text("content-type").starts_with(media_type), "{path}");
        assert_eq!(text("cache-control").contains("immutable"), file.contains("assets/"));
        assert!(text("content-security-policy").starts_with("default-src 'none'; script-src"));
    }
    assert_eq!(send(&api, "GET /manual", &[HTML]).await.headers["location"], "/manual/");
    for route in ["GET /manual/using/GONE.html", "GET /manual/using/", "POST /manual/"] {
        send(&api, route, &[HTML]).await.problem(404, "unknown-path");
    }
}

#[tokio::test]
async fn a_cookie_is_a_session_for_the_own_origin_only() {
    const LOGIN: &str = "POST /v1/session/cookie";
    let api = api_with_password().await;
    let other_port = ("origin", "http://localhost:7002");
    for header in [HTML, other_port, ("origin", "null"), ("sec-fetch-site", "none")] {
        send(&api, LOGIN, &[HOST, header]).await.problem(403, "cross-origin");
    }
    let secure = send(&api, LOGIN, &[HOST, ("origin", "https://localhost:7001")]).await;
    assert!(secure.headers["set-cookie"].to_str().unwrap().ends_with("; Secure"));
    let login = send(&api, LOGIN, &[HOST, SAME_ORIGIN]).await;
    assert!(login.json().get("token").is_none());
    let (cookie, flags) = login.headers["set-cookie"].to_str().unwrap().split_once("; ").unwrap();
    assert_eq!(flags, "HttpOnly; SameSite=Strict; Path=/");
    let cookies = format!("precinto-session-7002=x; {cookie}");
    let cookie = ("cookie", cookies.as_str());

    let who = send(&api, "GET /v1/session", &[HOST, cookie]).await.json();
    let accounts = api.get("/v1/pseudonyms").await.json()["accounts"].clone();
    let own = json!({ "name": "olga", "pseudonym": who["pseudonym"] });
    assert!(accounts.as_array().unwrap().contains(&own), "{accounts}");
    let bearer = format!("Bearer {AUDITOR}");
    let both = send(&api, "GET /v1/session", &[HOST, cookie, ("authorization", &bearer)]).await;
    assert_eq!(both.json()["name"], "aldo");
    let token = format!("precinto-session-7001={OFFICER}");
    send(&api, "GET /v1/session", &[HOST, ("cookie", &token)]).await.problem(401, "unauthorized");
    let same_site = [HOST, cookie, ("sec-fetch-site", "same-site")];
    send(&api, "GET /v1/session", &same_site).await.problem(403, "cross-origin");
    for header in [HTML, other_port] {
        send(&api, "DELETE /v1/session", &[HOST, cookie, header])
            .await
            .problem(403, "cross-origin");
    }

    let logout = send(&api, "DELETE /v1/session", &[HOST, cookie, SAME_ORIGIN]).await;
    assert!(logout.headers["set-cookie"].to_str().unwrap().ends_with("Max-Age=0"));
    send(&api, "GET /v1/session", &[HOST, cookie]).await.problem(401, "unauthorized");
}

#[tokio::test]
async fn the_trust_file_is_that_of_the_genesis() {
    let trust = api().get("/v1/trust").await.json();
    assert_eq!(trust["channel"], genesis().hash().to_hex());
    assert_eq!(trust["signers"].as_array().unwrap().len(), genesis().nodes.len());
    assert_eq!(trust["contracts"]["aeo"], 2, "installed after the genesis");
}
