//! The threads that serve clients.
//!
//! A request reads storage, runs contracts and checks signatures on the thread that accepted it, because a switch to
//! another thread and back costs as much as a query of one record. These threads may therefore block. Nothing else runs
//! on them, so clients never delay peers.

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

/// Threads beyond one per core, so that the cores stay busy while a request waits for the disk. More would take the
/// cores from the apply thread, for which every write waits.
const SPARE_THREADS: usize = 1;

/// Threads at most. The engine has room for 32 calls of contracts: the apply thread must never wait
/// for a place.
const MAX_THREADS: usize = 16;

/// Transactions of one request that are worked on at once: in some milliseconds. More are left to
/// another thread, so that small requests get their turn.
const AT_ONCE: usize = 32;

/// How long a request that blocks may hold up the end of the node.
const END_WITHIN: Duration = Duration::from_secs(5);

/// The HTTP server and its threads.
pub(super) struct Clients {
    runtime: Runtime,
    server: JoinHandle<()>,
    stop: watch::Sender<bool>,
}

impl Clients {
    /// Listens on `address` and serves `router` until [`Clients::stop`]; `stop` is set to true then,
    /// and who watches it may end what waits.
    pub(super) async fn serve(
        address: SocketAddr,
        tls: Option<Tls>,
        router: Router,
        stop: watch::Sender<bool>,
    ) -> anyhow::Result<Clients> {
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
        let bound = runtime.spawn(TcpListener::bind(address)).await?;
        let listener = match bound {
            Ok(listener) => listener,
            Err(error) => {
                runtime.shutdown_background();
                return Err(error).with_context(|| format!("cannot listen on {address}"));
            }
        };
        let mut stopping = stop.subscribe();
        let stopped = async move {
            // A dropped sender means the node is gone: stop, too.
            let _ = stopping.wait_for(|stop| *stop).await;
        };
        let server = runtime.spawn(precinto_api::serve_with(listener, tls, router, stopped));
        Ok(Clients { runtime, server, stop })
    }

    /// Ends it: open requests first, then the threads.
    pub(super) async fn stop(self) {
        let Clients { runtime, server, stop } = self;
        stop.send_replace(true);
        if let Err(error) = server.await {
            tracing::error!(%error, "the HTTP server failed");
        }
        let ended = spawn_blocking(move || runtime.shutdown_timeout(END_WITHIN)).await;
        ended.expect("ending threads does not panic");
    }
}

/// Does what a request asks for each of its `count` transactions.
pub(super) async fn for_each_of<T: Send + 'static>(
    count: usize,
    work: impl FnOnce() -> T + Send + 'static,
) -> T {
    if count <= AT_ONCE {
        return work();
    }
    owner::blocking(work).await
}
