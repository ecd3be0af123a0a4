//! The HTTP server, built on hyper. Unlike `axum::serve`, it supports TLS, limits the number of
//! connections, and disconnects clients that are too slow to send headers or to read a response.

use std::{io, net::SocketAddr, sync::Arc};

use axum::{Router, body::Body, extract::ConnectInfo, http::header, response::IntoResponse};
use hyper::{Request, body::Incoming, rt, server::conn::http1, service::service_fn};
use hyper_util::rt::{TokioIo, TokioTimer};
use precinto_ports::codes;
use tokio::{
    net::{TcpListener, TcpStream},
    sync::{Semaphore, watch},
    task::JoinSet,
    time::{sleep, timeout},
};
use tokio_rustls::{TlsAcceptor, server::TlsStream};
use tower::ServiceExt;

use crate::{
    error::ApiError,
    http::{
        limits::{HEADER_TIMEOUT, MAX_CONNECTIONS, SHUTDOWN_GRACE, WRITE_TIMEOUT},
        tls::Tls,
        write_timeout::WriteTimeout,
    },
};

/// Pause after a failed accept, usually for lack of file descriptors: an immediate retry would
/// occupy a core.
const ACCEPT_PAUSE: std::time::Duration = std::time::Duration::from_millis(100);

/// First byte of every TLS connection: the content type of a handshake record.
const TLS_HANDSHAKE: u8 = 22;

/// A TCP connection with a deadline for writes. TLS is layered on top, so its flushes have the
/// deadline too.
type Socket = WriteTimeout<TokioIo<TcpStream>>;

/// Serves `router` until `shutdown` completes, then gives open requests [`SHUTDOWN_GRACE`] to
/// finish.
pub async fn serve(listener: TcpListener, router: Router, shutdown: impl Future<Output = ()>) {
    serve_with(listener, None, router, shutdown).await;
}

/// Serves as [`serve`] does; with `tls`, serves HTTPS only and reloads the certificate when its
/// files change.
pub async fn serve_with(
    listener: TcpListener,
    tls: Option<Tls>,
    router: Router,
    shutdown: impl Future<Output = ()>,
) {
    // Builds the services of all routes once; axum would otherwise build some for each request.
    let router: Router = router.with_state(());
    // A `JoinSet` aborts its tasks when it is dropped, so reloading stops when this function
    // returns.
    let mut tls_reload_task = JoinSet::new();
    if let Some(tls) = &tls {
        tls_reload_task.spawn(tls.clone().reload_periodically());
    }
    let connection_slots = Arc::new(Semaphore::new(MAX_CONNECTIONS));
    let (stop_sender, stop_signal) = watch::channel(());
    let mut connections = JoinSet::new();
    tokio::pin!(shutdown);
    loop {
        let accept = async {
            let permit = connection_slots.clone().acquire_owned().await;
            (listener.accept().await, permit.expect("the semaphore is never closed"))
        };
        tokio::select! {
            () = &mut shutdown => break,
            Some(_) = connections.join_next(), if !connections.is_empty() => {}
            (accepted, permit) = accept => match accepted {
                Ok((stream, peer)) => {
                    let tls = tls.as_ref().map(Tls::acceptor);
                    let connection = serve_connection(stream, peer, tls, router.clone(), stop_signal.clone());
                    connections.spawn(async move {
                        connection.await;
                        drop(permit);
                    });
                }
                Err(error) => pause_after_accept_error(&error).await,
            },
        }
    }
    drop(listener);
    drop(stop_sender);
    let all_done = async { while connections.join_next().await.is_some() {} };
    if timeout(SHUTDOWN_GRACE, all_done).await.is_err() {
        tracing::info!("closing HTTP connections that did not end in time");
    }
}

async fn pause_after_accept_error(error: &io::Error) {
    tracing::warn!(%error, "failed to accept an HTTP connection");
    sleep(ACCEPT_PAUSE).await;
}

async fn serve_connection(
    stream: TcpStream,
    peer: SocketAddr,
    tls: Option<TlsAcceptor>,
    router: Router,
    mut stop_signal: watch::Receiver<()>,
) {
    // Disable Nagle's algorithm, so that small responses do not wait for the client's
    // acknowledgement.
    if let Err(error) = stream.set_nodelay(true) {
        tracing::debug!(%error, "TCP_NODELAY");
    }
    let Some(tls) = tls else { return serve_http(socket(stream), peer, router, stop_signal).await };
    let handshake_result = tokio::select! {
        handshake_result = timeout(HEADER_TIMEOUT, handshake(stream, tls)) => handshake_result,
        _ = stop_signal.changed() => return,
    };
    match handshake_result {
        Ok(Ok(Connection::Tls(stream))) => {
            serve_http(TokioIo::new(stream), peer, router, stop_signal).await
        }
        Ok(Ok(Connection::Plain(stream))) => {
            let router = Router::new().fallback(tls_required);
            serve_http(socket(stream), peer, router, stop_signal).await;
        }
        Ok(Err(error)) => tracing::debug!(%peer, %error, "TLS handshake failed"),
        Err(_) => tracing::debug!(%peer, "TLS handshake timed out"),
    }
}

fn socket(stream: TcpStream) -> Socket {
    WriteTimeout::new(TokioIo::new(stream), WRITE_TIMEOUT)
}

/// A new connection to the TLS port.
enum Connection {
    Tls(Box<TlsStream<TokioIo<Socket>>>),
    /// The client did not start a handshake.
    Plain(TcpStream),
}

async fn handshake(stream: TcpStream, tls: TlsAcceptor) -> io::Result<Connection> {
    let mut first_byte = [0];
    stream.peek(&mut first_byte).await?;
    if first_byte != [TLS_HANDSHAKE] {
        return Ok(Connection::Plain(stream));
    }
    Ok(Connection::Tls(Box::new(tls.accept(TokioIo::new(socket(stream))).await?)))
}

/// Refuses a plain HTTP request on the TLS port. With a redirect instead, the client would keep
/// working, and would keep sending its token unencrypted.
async fn tls_required() -> impl IntoResponse {
    let detail = "this port serves HTTPS, but the request was plain HTTP";
    ([(header::CONNECTION, "close")], ApiError::new(codes::TLS_REQUIRED, detail))
}

async fn serve_http(
    stream: impl rt::Read + rt::Write + Unpin + Send + 'static,
    peer: SocketAddr,
    router: Router,
    mut stop_signal: watch::Receiver<()>,
) {
    let service = service_fn(move |mut request: Request<Incoming>| {
        request.extensions_mut().insert(ConnectInfo(peer));
        router.clone().oneshot(request.map(Body::new))
    });
    let connection = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(HEADER_TIMEOUT)
        .serve_connection(stream, service);
    tokio::pin!(connection);
    let result = tokio::select! {
        result = connection.as_mut() => result,
        // The server signals shutdown by dropping the sender, which completes `changed`.
        _ = stop_signal.changed() => {
            connection.as_mut().graceful_shutdown();
            connection.await
        }
    };
    if let Err(error) = result {
        tracing::debug!(%peer, %error, "HTTP connection ended");
    }
}
