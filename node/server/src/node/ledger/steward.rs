//! The governance task runner ([`Steward`]). Every node checks whether a task ([`Duty`]) needs a call of the governance
//! contract. The leader submits the call; the other nodes do so only if the task stays pending.

use std::{sync::Arc, time::Duration};

use precinto_core::{LedgerCell, prove::ProveError};
use precinto_protocol::{governance, identity::NodeId};
use precinto_storage::LedgerView;
use tokio::time::interval;

use super::{own_calls::OwnCalls, raft::RaftHandle};
use crate::node::owner;

/// Interval between checks for a pending governance task.
const LOOK_EVERY: Duration = Duration::from_secs(1);

/// Looks after which a node does it that does not lead: the leader may not want to. And after which the same
/// is asked again.
const PATIENCE: u32 = 15;

/// Looks that something better is waited for.
const GRACE: u32 = 3;

/// Something that any node can see to.
pub(in crate::node) trait Duty: Send + Sync + 'static {
    /// What is due as of `view`, the newest state.
    fn due(&self, view: &LedgerView) -> Result<Due, ProveError>;
}

/// Whether there is something to do.
pub(in crate::node) enum Due {
    /// No.
    Nothing,
    /// Yes, when others have done their part.
    NotYet,
    /// Yes: this call of the governance contract, unless there is a better one in a moment.
    Soon(GovernanceCall),
    /// Yes: this call of the governance contract.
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

/// What it takes to see to duties.
pub(in crate::node) struct Steward {
    /// This node.
    pub node: NodeId,
    /// Makes the calls.
    pub calls: OwnCalls,
    /// Whose state says what is due.
    pub ledger: LedgerCell,
    /// Tells who leads.
    pub raft: RaftHandle,
}

impl Steward {
    /// Sees to `duty` until the node ends.
    pub(in crate::node) async fn run(self: Arc<Self>, duty: impl Duty) {
        let duty = Arc::new(duty);
        let mut timer = interval(LOOK_EVERY);
        let (mut due_for, mut asked) = (0, None);
        loop {
            timer.tick().await;
            let (looking, view) = (duty.clone(), self.ledger.view());
            let due = owner::blocking(move || looking.due(&view)).await;
            match due {
                Ok(Due::Nothing) => {
                    (due_for, asked) = (0, None);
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
