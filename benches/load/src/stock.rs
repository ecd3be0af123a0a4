//! Generates certifications, and tracks the committed ones that clients can query.

use std::sync::atomic::{AtomicU64, Ordering};

use precinto_cluster_tests::{Author, Network, now_ms};

/// Lifetime of a transaction. It exceeds any commit latency, but is short, because the ledger
/// stores each replay entry for this long.
pub(crate) const EXPIRES_AFTER_MS: u64 = 20_000;

/// A record on the ledger.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Record {
    /// The member that granted the authorization.
    pub(crate) member: String,
    /// Its number.
    pub(crate) number: String,
}

/// The authorizations of one node's member.
#[derive(Debug)]
struct Lane {
    node: u64,
    author: Author,
    /// Number of signed certifications.
    made: AtomicU64,
    /// Number of certifications, counted from the first, that are certainly committed.
    known: AtomicU64,
}

impl Lane {
    fn identifier(&self, number: u64) -> String {
        format!("{}{number}", self.author.member.replace('-', "").to_uppercase())
    }
}

/// The authorizations of all members.
#[derive(Debug)]
pub(crate) struct Stock {
    lanes: Vec<Lane>,
}

impl Stock {
    /// Enrols an officer of each running node's member.
    pub(crate) async fn new(network: &Network) -> Stock {
        let mut lanes = Vec::new();
        for node in network.running() {
            let author = Author::enrol(network, node).await;
            lanes.push(Lane { node, author, made: 0.into(), known: 0.into() });
        }
        Stock { lanes }
    }

    /// A new certification, signed by the officer of a node's member, encoded.
    pub(crate) fn certification(&self, node: u64) -> Vec<u8> {
        let lane = self.lanes.iter().find(|lane| lane.node == node).expect("the node was started");
        let identifier = lane.identifier(lane.made.fetch_add(1, Ordering::Relaxed));
        let mut call = lane.author.certification(&lane.author.operator(&identifier));
        call.expires_ms = now_ms() + EXPIRES_AFTER_MS;
        lane.author.signer.sign(call).encode()
    }

    /// Certifications that were signed so far.
    pub(crate) fn made(&self) -> u64 {
        self.lanes.iter().map(|lane| lane.made.load(Ordering::Relaxed)).sum()
    }

    /// Marks all signed certifications as committed, so that clients can query them.
    pub(crate) fn all_is_known(&self) {
        for lane in &self.lanes {
            lane.known.store(lane.made.load(Ordering::Relaxed), Ordering::Relaxed);
        }
    }

    /// Returns the number of records that clients can query.
    pub(crate) fn known(&self) -> u64 {
        self.lanes.iter().map(|lane| lane.known.load(Ordering::Relaxed)).sum()
    }

    /// Returns the record for a rank below [`Stock::known`]. Ranks are assigned round-robin to the
    /// members that have records.
    pub(crate) fn record(&self, rank: u64) -> Record {
        let known = |lane: &Lane| lane.known.load(Ordering::Relaxed);
        let lanes = self.lanes.len() as u64;
        let (before, from) = self.lanes.split_at((rank % lanes) as usize);
        // In a small data set, some members may have no records.
        let lane = from.iter().chain(before).find(|lane| known(lane) > 0).unwrap_or(&from[0]);
        let number = (rank / lanes) % known(lane).max(1);
        // Must match the format of `Operator::number`.
        let number = format!("T-{}", lane.identifier(number));
        Record { member: lane.author.member.clone(), number }
    }
}
