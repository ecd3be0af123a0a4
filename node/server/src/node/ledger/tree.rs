//! Builds the state tree on all cores, at startup and when a snapshot is loaded.

use std::{
    iter,
    num::NonZero,
    panic::resume_unwind,
    sync::mpsc::{TrySendError, sync_channel},
    thread,
};

use parking_lot::Mutex;
use precinto_execution::{BuiltPart, TreePart};

/// Maximum number of helper threads. More would be idle, because a single thread reads the store
/// and supplies their work.
const MAX_HELPERS: usize = 7;

/// Reads the parts on this thread and builds them on helper threads. This thread also builds a part
/// whenever the helpers' queue is full.
pub(super) fn build_on_all_cores(parts: &mut dyn Iterator<Item = TreePart>) -> Vec<BuiltPart> {
    let cores = thread::available_parallelism().map_or(1, NonZero::get);
    let helper_count = (cores - 1).clamp(1, MAX_HELPERS);
    let (sender, receiver) = sync_channel::<TreePart>(2 * helper_count);
    let receiver = Mutex::new(receiver);
    let run_helper = || -> Vec<BuiltPart> {
        iter::from_fn(|| receiver.lock().recv().ok()).map(TreePart::build).collect()
    };
    thread::scope(|scope| {
        let helpers: Vec<_> = (0..helper_count).map(|_| scope.spawn(run_helper)).collect();
        let mut built = Vec::new();
        for part in parts {
            if let Err(TrySendError::Full(part) | TrySendError::Disconnected(part)) =
                sender.try_send(part)
            {
                built.push(part.build());
            }
        }
        drop(sender);
        for helper in helpers {
            built.extend(helper.join().unwrap_or_else(|panic| resume_unwind(panic)));
        }
        built
    })
}
