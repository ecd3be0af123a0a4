//! Mutual exclusion by key. It makes identical requests run one after the other.

use std::{collections::HashSet, sync::Arc};

use parking_lot::Mutex;
use precinto_protocol::hash::Hash;
use tokio::sync::Notify;

/// A lock for each hash. Only the keys that are held take memory.
#[derive(Default)]
pub struct KeyedLock(Arc<LockState>);

#[derive(Default)]
struct LockState {
    locked_keys: Mutex<HashSet<Hash>>,
    released: Notify,
}

/// Holds keys of a [`KeyedLock`] until it is dropped.
pub struct KeyGuard {
    state: Arc<LockState>,
    keys: Vec<Hash>,
}

impl LockState {
    fn try_take(&self, wanted: &[Hash]) -> bool {
        let mut locked_keys = self.locked_keys.lock();
        let are_free = !wanted.iter().any(|key| locked_keys.contains(key));
        if are_free {
            locked_keys.extend(wanted);
        }
        are_free
    }
}

impl KeyedLock {
    /// Waits until all `keys` are free, and takes them in one step, so that two callers cannot
    /// deadlock.
    pub async fn lock(&self, keys: Vec<Hash>) -> KeyGuard {
        loop {
            // Subscribe before trying the lock, so that no release is missed.
            let released = self.0.released.notified();
            if self.0.try_take(&keys) {
                return KeyGuard { state: self.0.clone(), keys };
            }
            released.await;
        }
    }
}

impl Drop for KeyGuard {
    fn drop(&mut self) {
        let mut locked_keys = self.state.locked_keys.lock();
        for key in &self.keys {
            locked_keys.remove(key);
        }
        self.state.released.notify_waiters();
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    #[test]
    fn a_caller_waits_only_for_its_own_keys() {
        let lock = KeyedLock::default();
        let [a, b, c] = [1, 2, 3].map(|it| Hash([it; 32]));
        let first = lock.lock(vec![a, a]).now_or_never();
        let mut second = Box::pin(lock.lock(vec![b, a]));
        assert!(first.is_some() && (&mut second).now_or_never().is_none());
        assert!(lock.lock(vec![b, c]).now_or_never().is_some());
        drop(first);
        assert!(second.now_or_never().is_some());
    }
}
