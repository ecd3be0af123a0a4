//! The threads that serve clients.
//!
//! A request reads storage, runs contracts and checks signatures on the thread that accepted it,
//! because a switch to another thread and back costs as much as a query of one record. These
//! threads may therefore block. Nothing else runs on them, so clients never delay peers.

use std::{net::SocketAddr, num::NonZero, thread, time::Duration};

use anyhow::Context;
use precinto_api::{Router, Tls};
use tokio::{
    net::TcpListener,
    runtime::{Builder, Runtime},
    sync::watch,
    task::{JoinHandle, spawn_blocking},
};

use super::owner;

/// The server has one thread per core plus this many, so that the cores stay busy while a request
/// waits for the disk. More threads would take CPU time from the apply thread, which executes
/// blocks, and so would slow down every write.
const SPARE_THREADS: usize = 1;

/// Maximum number of threads. The WebAssembly engine has 32 slots for concurrent contract calls,
/// and each of these threads can occupy one. Slots must remain for the apply thread, which must
/// never wait for one.
const MAX_THREADS: usize = 16;

/// A request with at most this many transactions is processed inline, which takes a few
/// milliseconds. A larger request moves to another thread, so that it does not delay small
/// requests.
const MAX_INLINE_TRANSACTIONS: usize = 32;

/// Maximum time for which a blocked request may delay the node's shutdown.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(5);

/// The HTTP server and its threads.
pub(super) struct HttpServer {
    runtime: Runtime,
    server: JoinHandle<()>,
    stop: watch::Sender<bool>,
}

impl HttpServer {
    /// Listens on `address` and serves `router` until [`HttpServer::stop`] is called. That call
    /// sets `stop` to true, so that its receivers can end requests that are waiting.
    pub(super) async fn serve(
        address: SocketAddr,
        tls: Option<Tls>,
        router: Router,
        stop: watch::Sender<bool>,
    ) -> anyhow::Result<HttpServer> {
        let cores = thread::available_parallelism().map_or(1, NonZero::get);
        let runtime = Builder::new_multi_thread()
            .worker_threads((cores + SPARE_THREADS).min(MAX_THREADS))
            .thread_name("clients")
            .on_thread_park(|| {
                if let Some(pause) = precinto_api::pause_before_idle() {
                    thread::sleep(pause);
                }
            })
            .enable_all()
            .build()
            .context("failed to start the HTTP server's threads")?;
        let bind_result = runtime.spawn(TcpListener::bind(address)).await?;
        let listener = match bind_result {
            Ok(listener) => listener,
            Err(error) => {
                runtime.shutdown_background();
                return Err(error).with_context(|| format!("cannot listen on {address}"));
            }
        };
        let mut stopping = stop.subscribe();
        let stopped = async move {
            // A dropped sender means that the node has stopped, so the server stops too.
            let _ = stopping.wait_for(|stop| *stop).await;
        };
        let server = runtime.spawn(precinto_api::serve_with(listener, tls, router, stopped));
        Ok(HttpServer { runtime, server, stop })
    }

    /// Stops the server: waits for the open requests, and then shuts down the threads.
    pub(super) async fn stop(self) {
        let HttpServer { runtime, server, stop } = self;
        stop.send_replace(true);
        if let Err(error) = server.await {
            tracing::error!(%error, "the HTTP server failed");
        }
        let shutdown = spawn_blocking(move || runtime.shutdown_timeout(SHUTDOWN_TIMEOUT)).await;
        shutdown.expect("shutting down the runtime does not panic");
    }
}

/// Runs `work`, which processes the `count` transactions of a request: inline if they are few, and
/// otherwise on a blocking thread.
pub(super) async fn run_batch<T: Send + 'static>(
    count: usize,
    work: impl FnOnce() -> T + Send + 'static,
) -> T {
    if count <= MAX_INLINE_TRANSACTIONS {
        return work();
    }
    owner::blocking(work).await
}
