//! Owner threads, each with exclusive access to its mutable state. A panic leaves that state unreliable, so it ends the
//! process immediately. Everything that was acknowledged is already on disk.

use std::{
    any::Any,
    future::pending,
    mem,
    panic::{AssertUnwindSafe, catch_unwind, resume_unwind},
    sync::{Mutex, MutexGuard, PoisonError},
    thread::{Builder, JoinHandle},
};

use futures::{FutureExt, future::BoxFuture};
use tokio::task::spawn_blocking;
use tracing::{Instrument, Span};

/// Stack of an owner thread: contracts run on the apply thread, with native frames of their own.
pub const STACK_BYTES: usize = 16 * 1024 * 1024;

/// The owner threads of this process.
static THREADS: Mutex<Vec<JoinHandle<()>>> = Mutex::new(Vec::new());

fn threads() -> MutexGuard<'static, Vec<JoinHandle<()>>> {
    THREADS.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Starts an owner thread. Its log lines name the channel that it is started for.
pub(super) fn spawn(name: &'static str, body: impl FnOnce() + Send + 'static) {
    let span = Span::current();
    let run = move || {
        let _named = span.entered();
        if catch_unwind(AssertUnwindSafe(body)).is_err() {
            tracing::error!(thread = name, "a critical thread panicked; aborting the process");
            std::process::abort();
        }
    };
    let thread = Builder::new()
        .name(name.into())
        .stack_size(STACK_BYTES)
        .spawn(run)
        .expect("a system that cannot start a thread cannot run a node");
    threads().push(thread);
}

/// Starts a task that the node cannot do without. Should it panic, the process ends, as with an
/// owner thread: a node that silently no longer hears its peers is worse than none.
pub(super) fn spawn_task(name: &'static str, body: impl Future<Output = ()> + Send + 'static) {
    spawn_boxed_task(name, body.boxed());
}

/// The runtime's code is compiled once for each type of task, so all tasks have this one type.
fn spawn_boxed_task(name: &'static str, body: BoxFuture<'static, ()>) {
    let task = async move {
        if AssertUnwindSafe(body).catch_unwind().await.is_err() {
            halt(&format!("the task {name} panicked"));
        }
    };
    tokio::spawn(task.in_current_span());
}

/// Does work that may block, for a task. When the node stops it may never begin: then this never ends either, and the
/// task goes with all others.
pub(super) async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    let done = blocking_boxed(Box::new(move || Box::new(work()))).await;
    *done.downcast().expect("the result has the type that `work` returns")
}

/// The runtime's code is compiled once for each type of work and of result, so both are boxed.
async fn blocking_boxed(
    work: Box<dyn FnOnce() -> Box<dyn Any + Send> + Send>,
) -> Box<dyn Any + Send> {
    match spawn_blocking(work).await {
        Ok(done) => done,
        Err(error) if error.is_cancelled() => pending().await,
        Err(error) => resume_unwind(error.into_panic()),
    }
}

/// Waits until every owner thread has ended: each does when the raft thread was stopped and the
/// runtime's tasks are gone, so that nobody can ask it anything any more. The last act of the
/// process, for a thread that closes RocksDB while the process exits would find RocksDB's own
/// statics gone and abort.
pub fn join_all() {
    let threads = mem::take(&mut *threads());
    for thread in threads {
        // Its panic would have ended the process.
        let _ = thread.join();
    }
}

/// Ends the process: going on would break a promise. The reason is logged first.
pub(super) fn halt(reason: &str) -> ! {
    tracing::error!(reason, "halt");
    std::process::abort()
}
