//! Publishes evidence against nodes: as a file for the node operator, a metric for alerts, and a
//! governance call.

use std::{
    collections::BTreeMap,
    fs, io,
    path::{Path, PathBuf},
    sync::Arc,
};

use precinto_core::{evidence, prove::ProveError};
use precinto_protocol::{
    cbor, evidence::Evidence, hash::Hash, identity::NodeId, limits::MAX_STATE_VALUE_BYTES,
    registry::Node,
};
use precinto_storage::{LedgerView, MAX_READ_ITEMS, StoredEvidence};
use tokio::sync::watch;

use super::{
    allow_list::RegisteredNodes,
    task_runner::{GovernanceCall, GovernanceTask, TaskAction},
};
use crate::{files, node::health::metrics::Metrics};

/// The label for evidence that does not prove any misconduct so far. In the name of the evidence
/// file, this label takes the place of the misconduct's code.
const CONTRADICTION: &str = "contradiction";

/// The governance task that publishes this node's evidence.
pub(in crate::node) struct Reporter {
    /// Genesis hash.
    pub channel: Hash,
    /// All nodes of the channel.
    pub nodes: RegisteredNodes,
    /// The directory for evidence files.
    pub directory: PathBuf,
    /// Publishes the evidence found so far to other tasks.
    pub evidence_store: watch::Sender<EvidenceStore>,
    /// The node's metrics.
    pub metrics: Arc<Metrics>,
}

/// The evidence store: this node's evidence, with each entry read and verified once.
#[derive(Clone, Default)]
pub(in crate::node) struct EvidenceStore {
    /// The node list that the evidence was verified against. When the list changes, all evidence is
    /// verified again.
    nodes: Arc<Vec<Node>>,
    /// Number of the last entry that was read.
    last_read_number: u64,
    /// The evidence entries, in order of arrival.
    pub entries: Vec<EvidenceEntry>,
    /// Active nodes whose misconduct is proven by this evidence or by a report on the ledger.
    pub proven_faulty: Vec<NodeId>,
}

/// An evidence entry and its status.
#[derive(Clone)]
pub(in crate::node) struct EvidenceEntry {
    /// The entry's number at this node.
    pub number: u64,
    /// Ledger time at which the evidence arrived, as Unix time in milliseconds.
    pub noticed_ms: u64,
    /// Size of the evidence file, in bytes.
    pub size_bytes: usize,
    /// The accused node.
    pub node: NodeId,
    /// The code of the proven misconduct. `None` if the accused only contradicts this node's
    /// ledger.
    pub misconduct: Option<&'static str>,
    /// The block height at which the ledger recorded this kind of misconduct for the accused node,
    /// if it has.
    pub notarized_height: Option<u64>,
    /// The arguments of the `report` call. `None` if no misconduct is proven, if it is already on
    /// the ledger, or if the evidence exceeds the size limit of a state value.
    report: Option<Vec<u8>>,
}

impl GovernanceTask for Reporter {
    fn next_action(&self, view: &LedgerView) -> Result<TaskAction, ProveError> {
        let nodes = self.nodes.borrow().clone();
        let mut evidence_store = self.evidence_store.borrow().clone();
        if !Arc::ptr_eq(&evidence_store.nodes, &nodes) {
            evidence_store = EvidenceStore { nodes, ..EvidenceStore::default() };
        }
        for stored in view.evidence(evidence_store.last_read_number, MAX_READ_ITEMS)? {
            evidence_store.last_read_number = stored.number;
            evidence_store.entries.extend(self.examine(&stored, &evidence_store.nodes));
        }
        let mut action = TaskAction::Nothing;
        for entry in &mut evidence_store.entries {
            if let (Some(misconduct), None) = (entry.misconduct, entry.notarized_height) {
                entry.notarized_height = evidence::report_height(view, entry.node, misconduct)?;
                if entry.notarized_height.is_some() {
                    entry.report = None;
                } else if let Some(args) = entry.report.clone() {
                    action = TaskAction::Call(GovernanceCall { method: "report", args });
                }
            }
        }
        evidence_store.proven_faulty.clear();
        for node in evidence_store.nodes.iter().filter(|it| it.is_active()) {
            let proves_misconduct =
                |entry: &EvidenceEntry| entry.node == node.id && entry.misconduct.is_some();
            if evidence_store.entries.iter().any(proves_misconduct)
                || evidence::is_reported(view, node.id)?
            {
                evidence_store.proven_faulty.push(node.id);
            }
        }
        self.update_metrics(&evidence_store);
        self.evidence_store.send_replace(evidence_store);
        Ok(action)
    }
}

impl Reporter {
    /// Verifies new evidence, and writes its file unless the file exists.
    fn examine(&self, stored: &StoredEvidence, nodes: &[Node]) -> Option<EvidenceEntry> {
        let StoredEvidence { number, noticed_ms, bytes } = stored;
        let evidence = Evidence::decode(bytes).ok()?;
        let accused = evidence.verify(&self.channel, nodes).ok().flatten();
        let misconduct = accused.map(|_| evidence.misconduct.code());
        let label = misconduct.unwrap_or(CONTRADICTION);
        let file = self.directory.join(format!("node-{}-{label}.precinto", evidence.node));
        if !file.exists() {
            let name = file.display();
            if let Err(error) = write(&self.directory, &file, bytes) {
                tracing::error!(%error, file = %name, number, "failed to write an evidence file");
            }
            if let Some(Node { id, member, .. }) = accused {
                self.metrics.raise_alarm("misconduct");
                tracing::error!(node = id, member, misconduct = label, file = %name, "evidence proves misconduct by a node");
            }
        }
        let report = accused.map(|_| cbor::encode(&evidence));
        Some(EvidenceEntry {
            number: *number,
            noticed_ms: *noticed_ms,
            size_bytes: bytes.len(),
            node: evidence.node,
            misconduct,
            notarized_height: None,
            report: report.filter(|args| args.len() <= MAX_STATE_VALUE_BYTES),
        })
    }

    fn update_metrics(&self, evidence_store: &EvidenceStore) {
        let mut misconduct_counts: BTreeMap<NodeId, i64> = BTreeMap::new();
        for entry in evidence_store.entries.iter().filter(|it| it.misconduct.is_some()) {
            *misconduct_counts.entry(entry.node).or_default() += 1;
        }
        for node in evidence_store.nodes.iter() {
            let labels = [&node.id.to_string(), &node.member];
            if node.is_active() {
                let count = misconduct_counts.get(&node.id).copied().unwrap_or_default();
                self.metrics.misconduct.with_label_values(&labels).set(count);
            } else {
                // Remove the series of a retired node, so that its alert ends. Ignore the error if
                // the series does not exist.
                let _ = self.metrics.misconduct.remove_label_values(&labels);
            }
        }
    }
}

/// Writes the file atomically, so that an existing file is always complete.
fn write(directory: &Path, file: &Path, bytes: &[u8]) -> io::Result<()> {
    fs::create_dir_all(directory)?;
    let temporary_file = file.with_extension("draft");
    fs::write(&temporary_file, bytes)?;
    files::sync_and_rename(&temporary_file, file)
}
