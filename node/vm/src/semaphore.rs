//! Bounds how many contract calls run at a time.

use parking_lot::{Condvar, Mutex};

/// A counting semaphore: a call waits for a free WASM instance instead of failing.
pub(crate) struct Semaphore {
    free_permits: Mutex<u32>,
    permit_released: Condvar,
}

impl Semaphore {
    pub(crate) fn new(permits: u32) -> Semaphore {
        Semaphore { free_permits: Mutex::new(permits), permit_released: Condvar::new() }
    }

    /// Waits for a permit, which is released when the returned `Permit` is dropped.
    pub(crate) fn acquire(&self) -> Permit<'_> {
        let mut free_permits = self.free_permits.lock();
        self.permit_released.wait_while(&mut free_permits, |count| *count == 0);
        *free_permits -= 1;
        Permit { semaphore: self }
    }
}

pub(crate) struct Permit<'a> {
    semaphore: &'a Semaphore,
}

impl Drop for Permit<'_> {
    fn drop(&mut self) {
        *self.semaphore.free_permits.lock() += 1;
        self.semaphore.permit_released.notify_one();
    }
}
