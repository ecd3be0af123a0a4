//! Submits the seal that activates the registry's new signer set, once enough members have signed a
//! state that contains the new set.

use std::time::Duration;

use precinto_core::{
    StatePort,
    provable::Provable,
    prove::{ProveError, Sealing},
};
use precinto_execution::Registry;
use precinto_protocol::{
    cbor,
    governance::{CONTRACT, START_SIGNING},
    identity::MemberId,
    proof::Seal,
};
use precinto_storage::LedgerView;
use tokio::time::sleep;

use super::{
    own_calls::OwnCalls,
    task_runner::{GovernanceCall, GovernanceTask, TaskAction},
};
use crate::node::owner;

const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// Pause before a call that had no effect is repeated.
const RETRY_AFTER: Duration = Duration::from_secs(5);

/// The governance task that seals a new signer set.
pub(in crate::node) struct Sealer {
    /// The states that members have signed.
    pub provable: Provable,
}

impl GovernanceTask for Sealer {
    fn next_action(&self, view: &LedgerView) -> Result<TaskAction, ProveError> {
        let call = |seal: &Seal| GovernanceCall { method: "seal", args: cbor::encode(seal) };
        Ok(match Sealing::determine(view, &self.provable)? {
            Sealing::NoPendingSet => TaskAction::Nothing,
            Sealing::AwaitingSignatures => TaskAction::NotYet,
            Sealing::SignedByMajority(seal) => TaskAction::CallSoon(call(&seal)),
            Sealing::SignedByAll(seal) => TaskAction::Call(call(&seal)),
        })
    }
}

/// Makes a new member a signer. The registry lists a member as *awaited* until one of its nodes
/// runs and calls [`START_SIGNING`]. This task submits that call whenever `member` is awaited. Runs
/// until the node stops.
pub(in crate::node) async fn start_signing(member: MemberId, calls: OwnCalls) {
    loop {
        let member = member.clone();
        let calls = calls.clone();
        let check = move || match Registry::new(&StatePort(calls.ledger.view())).awaited_members() {
            Ok(awaited) if awaited.contains(&member) => {
                calls.submit(CONTRACT, START_SIGNING, cbor::encode(&()));
                RETRY_AFTER
            }
            Ok(_) => POLL_INTERVAL,
            Err(error) => {
                tracing::error!(%error, "failed to read the awaited members");
                RETRY_AFTER
            }
        };
        sleep(owner::blocking(check).await).await;
    }
}
