//! Load shedding of write requests.

use std::{convert::Infallible, iter::repeat_with, net::SocketAddr, time::Duration};

use axum::{
    body::Body,
    http::{Request, StatusCode, header},
};
use futures::{FutureExt, stream};
use precinto_api::{
    limits::{BACKLOG_FLOOR_FEW_WRITES, MAX_BODY_BYTES, MAX_WRITES},
    pause_before_idle,
};
use precinto_client::{Client, types::BatchMode};
use serde_json::json;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpStream},
    time::sleep,
};
use tower::ServiceExt;

use crate::support::{ADMIN, Api, OFFICER, api, transaction};

const PATH: &str = "/v1/transactions";

fn overloaded_api() -> Api {
    let api = api();
    api.node.seen().backlog.unfinished = BACKLOG_FLOOR_FEW_WRITES;
    api
}

async fn listen(api: &Api) -> SocketAddr {
    let listener = TcpListener::bind(SocketAddr::from(([127, 0, 0, 1], 0))).await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(precinto_api::serve(listener, api.router.clone(), std::future::pending()));
    address
}

#[tokio::test]
async fn an_overloaded_node_refuses_only_bulk_writes_and_recovers() {
    let api = overloaded_api();
    // The body is malformed, so any other error shows that it was parsed.
    for path in [PATH, "/v1/aeo/authorizations/batch", "/v1/records/aeo"] {
        let refused = api.post(path, json!(7)).await;
        refused.problem(503, "overloaded");
        assert_eq!(refused.headers[header::RETRY_AFTER], "1");
    }
    api.post_as("nobody", PATH, json!(7)).await.problem(401, "unauthorized");
    api.post_as(ADMIN, "/v1/proposals", json!(7)).await.problem(400, "malformed-body");
    api.post_as(ADMIN, PATH, json!(7)).await.problem(400, "malformed-body");
    let metrics = String::from_utf8(api.get("/metrics").await.body).unwrap();
    assert!(metrics.contains("precinto_http_writes_shed_total 3\n"), "{metrics}");

    let encoded = transaction(1).encode();
    let submit = || api.post_bytes(OFFICER, PATH, "application/octet-stream", encoded.clone());
    api.node.health.lock().unwrap().leader_known = false;
    assert_eq!(submit().await.status, StatusCode::ACCEPTED, "no leader is not overload");
    api.node.health.lock().unwrap().leader_known = true;
    api.node.seen().backlog.unfinished = 0;
    for _ in 0..=MAX_WRITES {
        assert_eq!(submit().await.status, StatusCode::ACCEPTED, "finished requests do not count");
    }
}

#[tokio::test]
async fn a_thread_pauses_only_after_a_refusal_among_very_many_writes() {
    let api = overloaded_api();
    api.post(PATH, json!(7)).await.problem(503, "overloaded");
    assert_eq!(pause_before_idle(), None, "a few large writes");

    api.node.seen().backlog.unfinished = 0;
    let unfinished_upload = || {
        let body = Body::from_stream(stream::pending::<Result<Vec<u8>, Infallible>>());
        let request =
            Request::post(PATH).header(header::AUTHORIZATION, format!("Bearer {OFFICER}"));
        Box::pin(api.router.clone().oneshot(request.body(body).unwrap()))
    };
    let mut uploads: Vec<_> = repeat_with(unfinished_upload).take(MAX_WRITES).collect();
    assert!(uploads.iter_mut().all(|it| it.now_or_never().is_none()));
    assert_eq!(pause_before_idle(), None, "no refusal");
    api.post(PATH, json!(7)).await.problem(503, "overloaded");
    assert!(pause_before_idle().is_some());
    assert_eq!(pause_before_idle(), None, "one pause");
}

#[tokio::test]
async fn the_client_repeats_a_refused_command() {
    let api = overloaded_api();
    let client = Client::new(&format!("http://{}", listen(&api).await), OFFICER).unwrap();
    let recover = async {
        while !String::from_utf8(api.get("/metrics").await.body).unwrap().contains("shed_total 1") {
            sleep(Duration::from_millis(5)).await;
        }
        api.node.seen().backlog.unfinished = 0;
    };
    let (filed, ()) =
        tokio::join!(client.file_records("aeo", &[], BatchMode::Check, None), recover);
    // The repetition reached the handler, which refuses an empty batch.
    let error = filed.unwrap_err();
    assert!(!error.retryable(), "{error}");
}

#[tokio::test]
async fn the_connection_of_a_refused_write_stays_usable() {
    let api = overloaded_api();
    let address = listen(&api).await;
    let body = "x".repeat(MAX_BODY_BYTES);
    let requests = format!(
        "POST {PATH} HTTP/1.1\r\nhost: n\r\nauthorization: Bearer {OFFICER}\r\n\
         content-length: {MAX_BODY_BYTES}\r\n\r\n{body}\
         GET /livez HTTP/1.1\r\nhost: n\r\nconnection: close\r\n\r\n"
    );
    let mut stream = TcpStream::connect(address).await.unwrap();
    stream.write_all(requests.as_bytes()).await.unwrap();
    let mut responses = String::new();
    stream.read_to_string(&mut responses).await.unwrap();
    assert!(responses.starts_with("HTTP/1.1 503"), "{responses}");
    assert!(responses.contains("HTTP/1.1 200 OK"), "{responses}");
}
