//! The governance task runner ([`TaskRunner`]). Every node checks whether a task
//! ([`GovernanceTask`]) needs a call of the governance contract. The leader submits the call; the
//! other nodes do so only if the task stays pending.

use std::{sync::Arc, time::Duration};

use precinto_core::{LedgerCell, prove::ProveError};
use precinto_protocol::{governance, identity::NodeId};
use precinto_storage::LedgerView;
use tokio::time::interval;

use super::{own_calls::OwnCalls, raft::RaftHandle};
use crate::node::owner;

/// Interval between checks for a pending governance task.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// If a task is still pending after this many checks, followers submit its call too, in case the
/// leader does not. An unchanged call is also resubmitted at this interval.
const TAKEOVER_CHECKS: u32 = 15;

/// A [`TaskAction::CallSoon`] call is held back for this many checks.
const GRACE_CHECKS: u32 = 3;

/// A governance task that any node can perform.
pub(in crate::node) trait GovernanceTask: Send + Sync + 'static {
    /// Returns the action that the task needs in `view`, the newest state.
    fn next_action(&self, view: &LedgerView) -> Result<TaskAction, ProveError>;
}

/// The action that a governance task needs.
pub(in crate::node) enum TaskAction {
    /// No action is needed.
    Nothing,
    /// A call is needed, but others must act first.
    NotYet,
    /// This call is valid, but is held back briefly because it may still improve. For example, a
    /// seal may gain more signatures.
    CallSoon(GovernanceCall),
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
pub(in crate::node) struct TaskRunner {
    /// This node.
    pub node: NodeId,
    /// Submits the calls.
    pub calls: OwnCalls,
    /// The ledger whose state determines which tasks are due.
    pub ledger: LedgerCell,
    /// Reports the leader.
    pub raft: RaftHandle,
}

impl TaskRunner {
    /// Checks `task` periodically and submits its calls, until the node stops.
    pub(in crate::node) async fn run(self: Arc<Self>, task: impl GovernanceTask) {
        let task = Arc::new(task);
        let mut timer = interval(POLL_INTERVAL);
        let mut checks_while_pending = 0;
        let mut last_submitted = None;
        loop {
            timer.tick().await;
            let shared_task = task.clone();
            let view = self.ledger.view();
            let action = owner::blocking(move || shared_task.next_action(&view)).await;
            match action {
                Ok(TaskAction::Nothing) => {
                    checks_while_pending = 0;
                    last_submitted = None;
                    continue;
                }
                Ok(TaskAction::NotYet) => {}
                Ok(TaskAction::CallSoon(_)) if checks_while_pending < GRACE_CHECKS => {}
                Ok(TaskAction::Call(call) | TaskAction::CallSoon(call)) => {
                    let may_submit = checks_while_pending >= TAKEOVER_CHECKS
                        || self.raft.status().leader == Some(self.node);
                    if may_submit
                        && (checks_while_pending % TAKEOVER_CHECKS == 0
                            || last_submitted.as_ref() != Some(&call))
                    {
                        last_submitted = Some(call.clone());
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
            checks_while_pending += 1;
        }
    }
}
