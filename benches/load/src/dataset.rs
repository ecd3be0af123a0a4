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
struct Issuer {
    node: u64,
    author: Author,
    /// Number of signed certifications.
    generated: AtomicU64,
    /// Number of certifications, counted from the first, that are certainly committed.
    known: AtomicU64,
}

impl Issuer {
    fn identifier(&self, number: u64) -> String {
        format!("{}{number}", self.author.member.replace('-', "").to_uppercase())
    }
}

/// The authorizations of all members.
#[derive(Debug)]
pub(crate) struct Dataset {
    issuers: Vec<Issuer>,
}

impl Dataset {
    /// Enrols an officer of each running node's member.
    pub(crate) async fn new(network: &Network) -> Dataset {
        let mut issuers = Vec::new();
        for node in network.running() {
            let author = Author::enrol(network, node).await;
            issuers.push(Issuer { node, author, generated: 0.into(), known: 0.into() });
        }
        Dataset { issuers }
    }

    /// A new certification, signed by the officer of a node's member, encoded.
    pub(crate) fn certification(&self, node: u64) -> Vec<u8> {
        let issuer =
            self.issuers.iter().find(|issuer| issuer.node == node).expect("the node was started");
        let identifier = issuer.identifier(issuer.generated.fetch_add(1, Ordering::Relaxed));
        let mut call = issuer.author.certification(&issuer.author.operator(&identifier));
        call.expires_ms = now_ms() + EXPIRES_AFTER_MS;
        issuer.author.signer.sign(call).encode()
    }

    /// Certifications that were signed so far.
    pub(crate) fn generated(&self) -> u64 {
        self.issuers.iter().map(|issuer| issuer.generated.load(Ordering::Relaxed)).sum()
    }

    /// Marks all signed certifications as committed, so that clients can query them.
    pub(crate) fn mark_all_committed(&self) {
        for issuer in &self.issuers {
            issuer.known.store(issuer.generated.load(Ordering::Relaxed), Ordering::Relaxed);
        }
    }

    /// Returns the number of records that clients can query.
    pub(crate) fn known(&self) -> u64 {
        self.issuers.iter().map(|issuer| issuer.known.load(Ordering::Relaxed)).sum()
    }

    /// Returns the record for a rank below [`Dataset::known`]. Ranks are assigned round-robin to
    /// the members that have records.
    pub(crate) fn record(&self, rank: u64) -> Record {
        let known = |issuer: &Issuer| issuer.known.load(Ordering::Relaxed);
        let issuers = self.issuers.len() as u64;
        let (before, from) = self.issuers.split_at((rank % issuers) as usize);
        // In a small data set, some members may have no records.
        let issuer = from.iter().chain(before).find(|issuer| known(issuer) > 0).unwrap_or(&from[0]);
        let number = (rank / issuers) % known(issuer).max(1);
        // Must match the format of `Operator::number`.
        let number = format!("T-{}", issuer.identifier(number));
        Record { member: issuer.author.member.clone(), number }
    }
}
