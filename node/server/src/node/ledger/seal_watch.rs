//! Detects a change of the signer set that waits too long for its *seal*: the proof with which the
//! old signers hand over to the new ones. Writes continue meanwhile, so the problem would otherwise
//! go unnoticed.

use std::{sync::Arc, time::Duration};

use precinto_core::{LedgerCell, StatePort};
use precinto_execution::{Registry, ViewError};
use precinto_network::NetworkHandle;
use precinto_ports::PendingSeal;
use precinto_protocol::identity::NodeId;
use tokio::{
    sync::watch,
    time::{Instant, sleep},
};

use crate::node::{health::metrics::Metrics, owner};

const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Starts the monitoring task. The returned receiver holds the signer set change that awaits its
/// seal, if any.
pub(in crate::node) fn start(
    node: NodeId,
    ledger: LedgerCell,
    network: NetworkHandle,
    metrics: Arc<Metrics>,
) -> watch::Receiver<Option<PendingSeal>> {
    let (sender, receiver) = watch::channel(None::<PendingSeal>);
    owner::spawn_task("seal watch", async move {
        let mut pending_since = Instant::now();
        loop {
            sleep(POLL_INTERVAL).await;
            let peers = network.peers().into_iter().filter(|it| it.connected);
            let connected: Vec<NodeId> = peers.map(|it| it.node).chain([node]).collect();
            let state = StatePort(ledger.view());
            let mut seal = match owner::blocking(move || pending_seal(&state, &connected)).await {
                Ok(seal) => seal,
                Err(error) => {
                    tracing::error!(%error, "failed to read the signer set");
                    continue;
                }
            };
            if let Some(seal) = &mut seal {
                let previous_seal = sender.borrow().clone().filter(|it| it.version == seal.version);
                if previous_seal.is_none() {
                    pending_since = Instant::now();
                }
                seal.stuck = pending_since.elapsed() >= seal.overdue_after();
                if seal.stuck && !previous_seal.is_some_and(|it| it.stuck) {
                    metrics.raise_alarm("seal");
                    tracing::error!(
                        ?seal,
                        "failed to seal the next signer set; `precinto status` names the remedy"
                    );
                }
            }
            metrics.seal_stuck.set(seal.as_ref().is_some_and(|it| it.stuck).into());
            sender.send_replace(seal);
        }
    });
    receiver
}

fn pending_seal(state: &StatePort, connected: &[NodeId]) -> Result<Option<PendingSeal>, ViewError> {
    let registry = Registry::new(state);
    if registry.next_signer_set()?.is_none() {
        return Ok(None);
    }
    Ok(Some(PendingSeal::for_configuration(&registry.configuration()?, connected)))
}
