//! Schedules the requests of closed and open loops.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    thread,
    time::{Duration, Instant},
};

use tokio::sync::Semaphore;

/// Longest single sleep of the pacer thread, so that it exits soon after the clients are gone.
const MAX_SLEEP: Duration = Duration::from_millis(100);

/// A client's permission to send one request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Turn {
    /// The client may send immediately.
    Now,
    /// The request was scheduled for this time, from which its latency counts.
    Due(Instant),
}

/// The schedule of requests, which all clients share.
#[derive(Debug)]
pub(crate) enum Pace {
    /// A closed loop that ends at this time.
    Until(Instant),
    /// A closed loop with this many requests remaining.
    Requests(AtomicU64),
    /// An open loop with a fixed schedule.
    Open(Arc<Slots>),
}

impl Pace {
    /// Returns a closed loop that runs for `time`.
    pub(crate) fn closed(time: Duration) -> Pace {
        Pace::Until(Instant::now() + time)
    }

    /// Returns a closed loop of `count` requests.
    pub(crate) fn requests(count: u64) -> Pace {
        Pace::Requests(count.into())
    }

    /// Returns an open loop with the rate `per_second` that runs for `time`. The pacer thread
    /// sleeps for at least `tick` at a time.
    pub(crate) fn open(per_second: f64, time: Duration, clients: usize, tick: Duration) -> Pace {
        let slots = Slots {
            began: Instant::now(),
            every: 1.0 / per_second,
            count: (per_second * time.as_secs_f64()) as u64,
            free: Semaphore::new(0),
            next: AtomicU64::new(0),
        };
        let slots = Arc::new(slots);
        let pacer = slots.clone();
        // Use a thread, because tokio's timers have a resolution of only one millisecond.
        thread::spawn(move || pacer.release(clients, tick));
        Pace::Open(slots)
    }

    /// Waits for the next turn. Returns `None` when the run is over.
    pub(crate) async fn turn(&self) -> Option<Turn> {
        match self {
            Pace::Until(end) => (Instant::now() < *end).then_some(Turn::Now),
            Pace::Requests(left) => {
                let less = |left: u64| left.checked_sub(1);
                let taken = left.try_update(Ordering::Relaxed, Ordering::Relaxed, less);
                taken.is_ok().then_some(Turn::Now)
            }
            Pace::Open(slots) => slots.take().await.map(Turn::Due),
        }
    }
}

/// The scheduled times of an open loop. If no client is free, a request is sent late.
#[derive(Debug)]
pub(crate) struct Slots {
    began: Instant,
    /// Seconds between two requests.
    every: f64,
    count: u64,
    /// One permit for each slot that is due and not yet taken.
    free: Semaphore,
    next: AtomicU64,
}

impl Slots {
    fn due(&self, slot: u64) -> Instant {
        self.began + Duration::from_secs_f64(slot as f64 * self.every)
    }

    /// Releases each slot when it is due. Then adds one permit per client, so that every client
    /// wakes and stops.
    fn release(self: Arc<Slots>, clients: usize, tick: Duration) {
        for slot in 0..self.count {
            loop {
                let wait = self.due(slot).saturating_duration_since(Instant::now());
                if wait.is_zero() {
                    break;
                }
                if Arc::strong_count(&self) == 1 {
                    return;
                }
                thread::sleep(wait.min(MAX_SLEEP).max(tick));
            }
            self.free.add_permits(1);
        }
        self.free.add_permits(clients);
    }

    async fn take(&self) -> Option<Instant> {
        self.free.acquire().await.expect("it is never closed").forget();
        let slot = self.next.fetch_add(1, Ordering::Relaxed);
        (slot < self.count).then(|| self.due(slot))
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    #[tokio::test]
    async fn an_open_loop_has_all_its_turns_however_slow_its_client() {
        let began = Instant::now();
        let pace = Pace::open(1_000.0, Duration::from_millis(50), 1, Duration::ZERO);
        let mut due = Vec::new();
        while let Some(Turn::Due(at)) = pace.turn().await {
            if due.is_empty() {
                tokio::time::sleep(Duration::from_millis(30)).await;
            }
            due.push(at);
        }
        assert_eq!(due.len(), 50);
        // The times follow the schedule, regardless of when the client was free.
        let first = due[0];
        let last = due[49];
        assert_eq!((last - first).as_micros(), 49_000);
        assert!(first >= began && began.elapsed() >= Duration::from_millis(49));
        assert_matches!(pace, Pace::Open(_));
    }

    #[tokio::test]
    async fn a_counted_loop_has_so_many_turns() {
        let pace = Pace::requests(2);
        assert_eq!(pace.turn().await, Some(Turn::Now));
        assert_eq!(pace.turn().await, Some(Turn::Now));
        assert_eq!(pace.turn().await, None);
        assert_eq!(pace.turn().await, None);
    }
}
