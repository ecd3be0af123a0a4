//! Publishes evidence against nodes: as a file for the operator, a metric for alerts, and a governance call.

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
    roster::Registered,
    steward::{Due, Duty, GovernanceCall},
};
use crate::{files, node::health::metrics::Metrics};

/// What evidence shows that convicts nobody, or not yet.
const CONTRADICTION: &str = "contradiction";

/// What reporting needs of the node.
pub(in crate::node) struct Reporter {
    /// Genesis hash.
    pub channel: Hash,
    /// All nodes of the channel.
    pub nodes: Registered,
    /// Where the files go.
    pub directory: PathBuf,
    /// What was found so far, for whoever asks.
    pub docket: watch::Sender<Docket>,
    /// Figures.
    pub metrics: Arc<Metrics>,
}

/// The evidence that this node keeps, each piece read and verified once.
#[derive(Clone, Default)]
pub(in crate::node) struct Docket {
    /// Whom it was verified against: with other nodes it may convict others.
    nodes: Arc<Vec<Node>>,
    /// Number of the last piece that was read.
    read: u64,
    /// In the order in which it came.
    pub exhibits: Vec<Exhibit>,
    /// Active nodes that this evidence, or a report on the ledger, convicts.
    pub convicted: Vec<NodeId>,
}

/// A piece of evidence, and what has come of it.
#[derive(Clone)]
pub(in crate::node) struct Exhibit {
    /// Its number at this node.
    pub number: u64,
    /// Ledger time when it came, milliseconds since 1970.
    pub noticed_ms: u64,
    /// Length of its file.
    pub bytes: usize,
    /// Against whom.
    pub node: NodeId,
    /// Of what it convicts the node. `None`: only this node's ledger speaks against it.
    pub misconduct: Option<&'static str>,
    /// Height of the block in which such misconduct of the node was put on the ledger.
    pub notarized: Option<u64>,
    /// What puts it there, until it is; `None` also if it is larger than an entry there may be.
    report: Option<Vec<u8>>,
}

impl Duty for Reporter {
    fn due(&self, view: &LedgerView) -> Result<Due, ProveError> {
        let nodes = self.nodes.borrow().clone();
        let mut docket = self.docket.borrow().clone();
        if !Arc::ptr_eq(&docket.nodes, &nodes) {
            docket = Docket { nodes, ..Docket::default() };
        }
        for stored in view.evidence(docket.read, MAX_READ_ITEMS)? {
            docket.read = stored.number;
            docket.exhibits.extend(self.examine(&stored, &docket.nodes));
        }
        let mut due = Due::Nothing;
        for exhibit in &mut docket.exhibits {
            if let (Some(misconduct), None) = (exhibit.misconduct, exhibit.notarized) {
                exhibit.notarized = evidence::notarized(view, exhibit.node, misconduct)?;
                if exhibit.notarized.is_some() {
                    exhibit.report = None;
                } else if let Some(args) = exhibit.report.clone() {
                    due = Due::Call(GovernanceCall { method: "report", args });
                }
            }
        }
        docket.convicted.clear();
        for node in docket.nodes.iter().filter(|it| it.is_active()) {
            let convicts = |it: &Exhibit| it.node == node.id && it.misconduct.is_some();
            if docket.exhibits.iter().any(convicts) || evidence::is_reported(view, node.id)? {
                docket.convicted.push(node.id);
            }
        }
        self.count(&docket);
        self.docket.send_replace(docket);
        Ok(due)
    }
}

impl Reporter {
    /// Verifies new evidence, and writes its file unless it is there.
    fn examine(&self, stored: &StoredEvidence, nodes: &[Node]) -> Option<Exhibit> {
        let StoredEvidence { number, noticed_ms, bytes } = stored;
        let evidence = Evidence::decode(bytes).ok()?;
        let accused = evidence.verify(&self.channel, nodes).ok().flatten();
        let misconduct = accused.map(|_| evidence.misconduct.code());
        let what = misconduct.unwrap_or(CONTRADICTION);
        let file = self.directory.join(format!("node-{}-{what}.precinto", evidence.node));
        if !file.exists() {
            let name = file.display();
            if let Err(error) = write(&self.directory, &file, bytes) {
                tracing::error!(%error, file = %name, number, "failed to write an evidence file");
            }
            if let Some(Node { id, member, .. }) = accused {
                self.metrics.alarm("misconduct");
                tracing::error!(node = id, member, misconduct = what, file = %name, "evidence proves misconduct by a node");
            }
        }
        let report = accused.map(|_| cbor::encode(&evidence));
        Some(Exhibit {
            number: *number,
            noticed_ms: *noticed_ms,
            bytes: bytes.len(),
            node: evidence.node,
            misconduct,
            notarized: None,
            report: report.filter(|args| args.len() <= MAX_STATE_VALUE_BYTES),
        })
    }

    fn count(&self, docket: &Docket) {
        let mut convictions: BTreeMap<NodeId, i64> = BTreeMap::new();
        for exhibit in docket.exhibits.iter().filter(|it| it.misconduct.is_some()) {
            *convictions.entry(exhibit.node).or_default() += 1;
        }
        for node in docket.nodes.iter() {
            let labels = [&node.id.to_string(), &node.member];
            if node.is_active() {
                let convictions = convictions.get(&node.id).copied().unwrap_or_default();
                self.metrics.misconduct.with_label_values(&labels).set(convictions);
            } else {
                // Its member has replaced it: there is nothing left to do. It may never have had a figure.
                let _ = self.metrics.misconduct.remove_label_values(&labels);
            }
        }
    }
}

/// A file that is there is complete.
fn write(directory: &Path, file: &Path, bytes: &[u8]) -> io::Result<()> {
    fs::create_dir_all(directory)?;
    let draft = file.with_extension("draft");
    fs::write(&draft, bytes)?;
    files::publish(&draft, file)
}
