//! Owner threads: each one owns some mutable state, which no other thread accesses. The term is
//! unrelated to the owner of a record. A panic in such a thread leaves its state unreliable, so the
//! process ends immediately. Everything that was acknowledged is already on disk.

use std::{
    any::Any,
    future::pending,
    mem,
    panic::{AssertUnwindSafe, catch_unwind, resume_unwind},
    thread::{Builder, JoinHandle},
};

use futures::{FutureExt, future::BoxFuture};
use parking_lot::Mutex;
use tokio::task::spawn_blocking;
use tracing::{Instrument, Span};

/// Stack size of an owner thread. Contracts run on the apply thread, and need native stack frames.
pub const STACK_BYTES: usize = 16 * 1024 * 1024;

/// The owner threads of this process.
static THREADS: Mutex<Vec<JoinHandle<()>>> = Mutex::new(Vec::new());

/// Starts an owner thread. It inherits the caller's tracing span, so its log lines include the
/// channel's name.
pub(super) fn spawn(name: &'static str, body: impl FnOnce() + Send + 'static) {
    let span = Span::current();
    let run = move || {
        let _span_guard = span.entered();
        if catch_unwind(AssertUnwindSafe(body)).is_err() {
            tracing::error!(thread = name, "a critical thread panicked; aborting the process");
            std::process::abort();
        }
    };
    let thread = Builder::new()
        .name(name.into())
        .stack_size(STACK_BYTES)
        .spawn(run)
        .expect("failed to start an owner thread");
    THREADS.lock().push(thread);
}

/// Starts an essential task. If the task panics, the process aborts, as for an owner thread: a node
/// that silently stops receiving from its peers is worse than a stopped node.
pub(super) fn spawn_task(name: &'static str, body: impl Future<Output = ()> + Send + 'static) {
    spawn_boxed_task(name, body.boxed());
}

/// Spawns a boxed task. Tokio's code is compiled once per task type, so all tasks share this type.
fn spawn_boxed_task(name: &'static str, body: BoxFuture<'static, ()>) {
    let task = async move {
        if AssertUnwindSafe(body).catch_unwind().await.is_err() {
            abort_process(&format!("the task {name} panicked"));
        }
    };
    tokio::spawn(task.in_current_span());
}

/// Runs blocking work for a task. If the node is stopping, the work may never start. The future
/// then never completes, and the task is dropped with all other tasks.
pub(super) async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> T {
    let result = blocking_boxed(Box::new(move || Box::new(work()))).await;
    *result.downcast().expect("the result has the type that `work` returns")
}

/// Runs boxed work. Tokio's code is compiled once per type of work and of result, so both are
/// boxed.
async fn blocking_boxed(
    work: Box<dyn FnOnce() -> Box<dyn Any + Send> + Send>,
) -> Box<dyn Any + Send> {
    match spawn_blocking(work).await {
        Ok(result) => result,
        Err(error) if error.is_cancelled() => pending().await,
        Err(error) => resume_unwind(error.into_panic()),
    }
}

/// Waits until every owner thread has ended. A thread ends once the Raft thread is stopped and the
/// runtime's tasks are dropped, because no sender can then reach it.
///
/// Call this last, before the process exits. A thread that closes RocksDB during the exit would
/// find RocksDB's statics already destroyed, and abort.
pub fn join_all() {
    let threads = mem::take(&mut *THREADS.lock());
    for thread in threads {
        // The join cannot fail, because a panic in the thread aborts the process.
        let _ = thread.join();
    }
}

/// Logs the reason and aborts the process. Used when continuing would violate a guarantee.
pub(super) fn abort_process(reason: &str) -> ! {
    tracing::error!(reason, "halt");
    std::process::abort()
}
