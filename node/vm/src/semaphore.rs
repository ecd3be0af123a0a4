//! Bounds how many calls run at a time.

use parking_lot::{Condvar, Mutex};

/// A counting semaphore: a call waits for a free instance instead of failing.
pub(crate) struct Semaphore {
    free: Mutex<u32>,
    freed: Condvar,
}

impl Semaphore {
    pub(crate) fn new(permits: u32) -> Semaphore {
        Semaphore { free: Mutex::new(permits), freed: Condvar::new() }
    }

    /// Waits for a permit, which is released when the returned `Permit` is dropped.
    pub(crate) fn acquire(&self) -> Permit<'_> {
        let mut free = self.free.lock();
        self.freed.wait_while(&mut free, |free| *free == 0);
        *free -= 1;
        Permit(self)
    }
}

pub(crate) struct Permit<'a>(&'a Semaphore);

impl Drop for Permit<'_> {
    fn drop(&mut self) {
        *self.0.free.lock() += 1;
        self.0.freed.notify_one();
    }
}
