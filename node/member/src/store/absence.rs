//! Notices that this node was frozen or cut off, and so may have missed a sibling's decisions.
//!
//! An update that arrives after such an absence may have waited in the network, and the sibling may
//! have decided more since. Only the reply to a later request therefore ends the doubt.

use std::time::Duration;

use precinto_protocol::identity::NodeId;
use tokio::time::{Instant, sleep, timeout, timeout_at};

use super::siblings::{Link, Siblings, State};

/// Interval at which the process notes that it is running.
const TICK: Duration = Duration::from_millis(200);

/// A longer time between two ticks is a freeze. This is shorter than a sibling's wait for a
/// confirmation, so no write can complete during a freeze that is not noticed.
const FROZEN_AFTER: Duration = Duration::from_millis(1500);

/// A sibling that is down cannot start and decide anything during a shorter freeze.
const MIN_START_TIME: Duration = Duration::from_secs(5);

/// Siblings exchange an update every second. After a longer silence, updates may have been lost.
const SILENT_AFTER: Duration = Duration::from_secs(3);

/// Maximum time after a freeze for which requests wait for the siblings' changes.
const WAKE_WAIT: Duration = Duration::from_secs(5);

/// Number of consecutive checks that must show a broken link. A sibling that is starting or failing
/// can be heard by another node a moment earlier or longer.
const BROKEN_CHECKS: u32 = 3;

impl Link {
    fn is_missed(&self) -> bool {
        self.complete_at.is_none() || self.doubted_at.is_some()
    }
}

impl State {
    /// Doubts the siblings that are silent while this node is cut off from the ledger.
    pub(super) fn note_cut_off(&mut self) {
        for link in self.links.values_mut() {
            if link.complete_at.is_some_and(|it| it.elapsed() > SILENT_AFTER) {
                link.doubted_at = Some(Instant::now());
            }
        }
    }
}

impl Siblings {
    /// Notices each freeze of this process. Never returns.
    pub async fn watch_for_freezes(self) {
        self.state.send_modify(|state| state.running_at = Some(Instant::now()));
        loop {
            sleep(TICK).await;
            self.note_running();
        }
    }

    /// Notes that this process is running, and doubts the siblings if it was frozen until now.
    fn note_running(&self) {
        self.state.send_if_modified(|state| {
            let now = Instant::now();
            let Some(running_at) = &mut state.running_at else { return false };
            let began = std::mem::replace(running_at, now);
            if now - began <= FROZEN_AFTER {
                return false;
            }
            for link in state.links.values_mut() {
                let was_down = link.complete_at.is_some_and(|it| it + SILENT_AFTER < began);
                if !was_down || now - began > MIN_START_TIME {
                    link.doubted_at = Some(now);
                    state.woke_at = Some(now);
                }
            }
            true
        });
    }

    /// Records that until `time`, this node heard a sibling, or that no node heard it.
    pub fn record_sound_link(&self, node: NodeId, time: Instant) {
        self.state.send_modify(|state| {
            if let Some(link) = state.links.get_mut(&node) {
                link.sound_until = link.sound_until.max(Some(time));
                link.broken_checks = 0;
            }
        });
    }

    /// Records that only other nodes hear a sibling. Repeated records make that sibling
    /// [missed](Self::missed).
    pub fn record_broken_link(&self, node: NodeId) {
        self.state.send_modify(|state| {
            let Some(link) = state.links.get_mut(&node) else { return };
            link.broken_checks += 1;
            if link.broken_checks >= BROKEN_CHECKS {
                tracing::warn!(node, "a sibling is running, but the link to it is broken");
                link.broken_checks = 0;
                link.doubted_at = Some(Instant::now());
            }
        });
    }

    /// Waits at most `limit` until [`missed`](Self::missed) is right about all decisions that were
    /// made before this call, and returns whether it is. A link can have broken a moment ago.
    pub async fn await_link_checks(&self, limit: Duration) -> bool {
        let began = Instant::now();
        let are_checked = |state: &State| {
            state.links.iter().all(|(id, link)| {
                link.sound_until >= Some(began) || link.is_missed() || self.is_outdated(*id)
            })
        };
        timeout(limit, self.state.subscribe().wait_for(are_checked)).await.is_ok()
    }

    /// Returns the siblings whose decisions this node may have missed: it has not reached them
    /// since its start, since it was cut off or frozen, or since their link broke. A sibling that
    /// fails while this node keeps running is not among them, because it had passed on every
    /// decision that it confirmed.
    pub fn missed(&self) -> Vec<NodeId> {
        self.note_running();
        let state = self.state.borrow();
        let links = state.links.iter();
        let missed = links.filter(|(_, it)| it.is_missed());
        let mut nodes = state.awaited.clone();
        nodes.extend(missed.map(|(id, _)| *id));
        drop(state);
        nodes.into_iter().filter(|node| !self.is_outdated(*node)).collect()
    }

    /// Waits for a limited time after a freeze, until this node has the siblings' changes. A
    /// request that has waited during the freeze may have been repeated at a sibling, or its
    /// account may have been disabled.
    pub async fn await_changes_after_freeze(&self) {
        self.note_running();
        let Some(woke_at) = self.state.borrow().woke_at.filter(|it| it.elapsed() < WAKE_WAIT)
        else {
            return;
        };
        let has_changes = |state: &State| {
            state.links.iter().all(|(id, link)| link.doubted_at.is_none() || self.is_outdated(*id))
        };
        timeout_at(woke_at + WAKE_WAIT, self.state.subscribe().wait_for(has_changes)).await.ok();
    }
}
