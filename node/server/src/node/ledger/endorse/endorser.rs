//! Serves endorsement requests from peers.

use std::{sync::Arc, time::Duration};

use minicbor::bytes::ByteVec;
use precinto_execution::{PrecheckedItem, SimulatedTransaction, Simulation, SimulationError};
use precinto_member::store::Siblings;
use precinto_protocol::{
    keys::SigningKey,
    transaction::{Endorsement, endorsement_digest},
};
use tokio::sync::{Semaphore, watch};

use super::{Rules, Simulator};
use crate::node::{
    health::{halt::Halt, metrics::Metrics},
    ledger::raft::RaftHandle,
    messages::{EndorseReply, EndorseRequest},
    owner,
};

/// Maximum number of transactions in one request. Each must be simulated before the reply is sent.
pub(super) const MAX_TRANSACTIONS: usize = 64;

/// Maximum number of concurrent simulations in one channel, for peers' requests and this node's own
/// transactions together. The contract engine allows 32 concurrent calls, and queries may use 16 of
/// them. This limit leaves some of the other 16 for the apply thread. That thread has to wait for
/// the engine only if several channels simulate at full load.
pub(super) const SIMULATION_SLOTS: usize = 8;

/// Maximum time that a request waits for a simulation slot, and for this node to reach the
/// requester's height.
const READY_TIMEOUT: Duration = Duration::from_secs(1);

/// Code of a refusal by the member's own rules.
pub(super) const REFUSED_BY_RULE: &str = "refused-by-rule";

/// Endorses with the node's identity, in the name of its member. Clones share everything.
#[derive(Clone)]
pub(in crate::node) struct Endorser {
    simulator: Simulator,
    key: Arc<SigningKey>,
    rules: Rules,
    /// The member's other nodes, whose rules apply too.
    siblings: Siblings,
    heights: watch::Receiver<u64>,
    raft: RaftHandle,
    halt: Halt,
    simulation_slots: Arc<Semaphore>,
    metrics: Arc<Metrics>,
}

impl Endorser {
    /// Creates an endorser that signs with the node's identity `key`, unless `rules` refuse a call.
    pub(in crate::node) fn new(
        simulator: Simulator,
        (key, rules): (SigningKey, Rules),
        siblings: Siblings,
        (heights, raft): (watch::Receiver<u64>, RaftHandle),
        halt: Halt,
        metrics: Arc<Metrics>,
    ) -> Endorser {
        let key = Arc::new(key);
        let slots = Arc::new(Semaphore::new(SIMULATION_SLOTS));
        Endorser {
            simulator,
            key,
            rules,
            siblings,
            heights,
            raft,
            halt,
            simulation_slots: slots,
            metrics,
        }
    }

    /// Returns the semaphore of simulation slots, which the collector shares. The collector
    /// gathers endorsements for this node's own transactions.
    pub(super) fn simulation_slots(&self) -> &Arc<Semaphore> {
        &self.simulation_slots
    }

    /// Returns the Raft handle. The collector uses it to wait until this node has caught up.
    pub(super) fn raft(&self) -> &RaftHandle {
        &self.raft
    }

    /// Returns one reply per transaction, in order. Returns `None` if this node cannot validate the
    /// request now: it accepts no writes, is behind the requester, or is overloaded.
    pub(in crate::node) async fn handle_request(
        &self,
        request: EndorseRequest,
    ) -> Option<Vec<EndorseReply>> {
        let EndorseRequest { height, transactions } = request;
        let is_write_stopped = |transaction: &ByteVec| self.halt.refusal(transaction).is_some();
        if transactions.len() > MAX_TRANSACTIONS || transactions.iter().any(is_write_stopped) {
            return None;
        }
        let mut heights = self.heights.clone();
        let ready = self.raft.with_replication_timeout(READY_TIMEOUT, async {
            // Wait for the requester's height, so that the simulation includes every change that
            // the requester has seen.
            heights.wait_for(|executed| *executed >= height).await.ok()?;
            self.simulation_slots.clone().acquire_owned().await.ok()
        });
        let permit = ready.await??;
        let endorser = self.clone();
        let work = move || {
            let _permit = permit;
            endorser.endorse_all(&transactions)
        };
        owner::blocking(work).await
    }

    fn endorse_all(&self, transactions: &[ByteVec]) -> Option<Vec<EndorseReply>> {
        let items = self.simulator.precheck(transactions.iter().map(|it| it.as_slice()));
        let answers = self.simulator.simulate(|simulation, _| {
            items.iter().map(|item| self.endorse(simulation, item)).collect::<Option<_>>()
        });
        answers.unwrap_or_else(|error| {
            tracing::error!(%error, "failed to read the state for endorsement");
            None
        })
    }

    fn endorse(
        &self,
        simulation: &mut Simulation<'_>,
        item: &PrecheckedItem,
    ) -> Option<EndorseReply> {
        let answer = match simulation.run(item) {
            Ok(simulated) => self.sign_unless_refused(&simulated),
            Err(SimulationError::Fatal(error)) => {
                tracing::error!(%error, "failed to simulate a transaction");
                return None;
            }
            Err(refused) => EndorseReply::refused(refused.code(), &refused.to_string()),
        };
        let label = match answer {
            EndorseReply::Endorsed(_) => "endorsed",
            EndorseReply::Refused { .. } => "refused",
        };
        self.metrics.endorsements.with_label_values(&[label]).inc();
        Some(answer)
    }

    fn sign_unless_refused(&self, simulated: &SimulatedTransaction) -> EndorseReply {
        let statement = &simulated.transaction.statement;
        let call = statement.call();
        let author = &simulated.signers[0].member;
        let rules = self.rules.with_sibling_rules(&self.siblings.safeguards().refuse);
        if let Some(rule) = rules.refusing_rule(&call.contract, &call.method, author) {
            let message = format!("this member does not endorse {rule}");
            return EndorseReply::refused(REFUSED_BY_RULE, &message);
        }
        let digest = endorsement_digest(&statement.id(), call.contract_version);
        let signature = self.simulator.tools.keys.sign(&self.key, digest.as_bytes());
        tracing::debug!(id = %statement.id(), %author, method = call.method, "endorsed");
        EndorseReply::Endorsed(Endorsement { key_id: self.key.key_id(), signature })
    }
}
