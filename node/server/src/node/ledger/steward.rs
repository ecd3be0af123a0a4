//! The governance task runner ([`Steward`]). Every node checks whether a task ([`Duty`]) needs a
//! call of the governance contract. The leader submits the call; the other nodes do so only if the
//! task stays pending.

use std::{sync::Arc, time::Duration};

use precinto_core::{LedgerCell, prove::ProveError};
use precinto_protocol::{governance, identity::NodeId};
use precinto_storage::LedgerView;
use tokio::time::interval;

use super::{own_calls::OwnCalls, raft::RaftHandle};
use crate::node::owner;

/// Interval between checks for a pending governance task.
const LOOK_EVERY: Duration = Duration::from_secs(1);

/// Number of checks after which a non-leader submits the call too, because the leader may withhold
/// it. An unchanged call is also resubmitted at this interval.
const PATIENCE: u32 = 15;

/// Number of checks for which a `Due::Soon` call waits for a better one.
const GRACE: u32 = 3;

/// A governance task that any node can perform.
pub(in crate::node) trait Duty: Send + Sync + 'static {
    /// Returns the action that the task needs in `view`, the newest state.
    fn due(&self, view: &LedgerView) -> Result<Due, ProveError>;
}

/// The action that a governance task needs.
pub(in crate::node) enum Due {
    /// No action is needed.
    Nothing,
    /// A call is needed, but others must act first.
    NotYet,
    /// This call is needed, unless a better one becomes available shortly.
    Soon(GovernanceCall),
    /// This call is needed now.
    Call(GovernanceCall),
}

/// A call of the governance contract.
#[derive(Clone, PartialEq, Eq)]
pub(in crate::node) struct GovernanceCall {
    /// The method.
    pub method: &'static str,
    /// Its encoded arguments.
    pub args: Vec<u8>,
}

/// The governance task runner.
pub(in crate::node) struct Steward {
    /// This node.
    pub node: NodeId,
    /// Submits the calls.
    pub calls: OwnCalls,
    /// The ledger whose state determines which tasks are due.
    pub ledger: LedgerCell,
    /// Reports the leader.
    pub raft: RaftHandle,
}

impl Steward {
    /// Checks `duty` periodically and submits its calls, until the node stops.
    pub(in crate::node) async fn run(self: Arc<Self>, duty: impl Duty) {
        let duty = Arc::new(duty);
        let mut timer = interval(LOOK_EVERY);
        let mut due_for = 0;
        let mut asked = None;
        loop {
            timer.tick().await;
            let looking = duty.clone();
            let view = self.ledger.view();
            let due = owner::blocking(move || looking.due(&view)).await;
            match due {
                Ok(Due::Nothing) => {
                    due_for = 0;
                    asked = None;
                    continue;
                }
                Ok(Due::NotYet) => {}
                Ok(Due::Soon(_)) if due_for < GRACE => {}
                Ok(Due::Call(call) | Due::Soon(call)) => {
                    let mine = due_for >= PATIENCE || self.raft.status().leader == Some(self.node);
                    if mine && (due_for % PATIENCE == 0 || asked.as_ref() != Some(&call)) {
                        asked = Some(call.clone());
                        let this = self.clone();
                        let GovernanceCall { method, args } = call;
                        let submit = move || this.calls.submit(governance::CONTRACT, method, args);
                        owner::blocking(submit).await;
                    }
                }
                Err(error) => {
                    tracing::error!(%error, "failed to determine the pending governance tasks")
                }
            }
            due_for += 1;
        }
    }
}
