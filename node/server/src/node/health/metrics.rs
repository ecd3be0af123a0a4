//! The node's Prometheus metrics. `docs/operating/METRICS.md` gives the meaning, the healthy values
//! and the remedy for each; a test compares that table with the names here.

mod clock;
mod ledger;
mod model;
mod network;
mod raft;
mod register;
mod storage;

use std::{sync::Arc, time::Duration};

use precinto_ports::{Partner, problems::Code};
use precinto_protocol::{identity::NodeId, registry::Identity};
use prometheus::{GaugeVec, IntCounter, IntCounterVec, IntGauge, IntGaugeVec, Registry};

use self::{
    clock::ClockMetrics, ledger::LedgerMetrics, model::ModelMetrics, network::NetworkMetrics,
    raft::RaftMetrics, register::Registrar, storage::StorageMetrics,
};
use super::problems::Problems;

/// Kinds of alarms, exported as zero from the start so that Prometheus sees the first one as an
/// increase.
pub(super) const ALARMS: [&str; 21] = [
    "raft-message",
    "block",
    "two-blocks",
    "stalled",
    "snapshot",
    "no-snapshot",
    "history", // fetching the blocks before a snapshot failed
    "contradiction",
    "misconduct",
    "split",
    "seal",
    "missing-module",
    "bad-checkpoint",
    "checkpoint-within-block",
    "malformed-gossip",
    "disk-full",
    "clock",
    "record",
    "quota",
    "reading", // a partner's access report is missing, or shows unusually many reads
    "vault",
];

/// Age at which an undelivered record is overdue. The node reports a problem only after records
/// have been overdue for this long too, so it reports a stuck record at twice this age.
const DELIVERY_GRACE: Duration = Duration::from_secs(3600);

/// A key is reported as a problem this many days before it expires.
const KEY_WARNING_DAYS: f64 = 30.0;

const DAY_MS: f64 = 24.0 * 60.0 * 60.0 * 1000.0;

/// The Prometheus metrics and the reported problems of one channel.
pub(in crate::node) struct Metrics {
    /// Endorsement requests to this node, by reply.
    pub endorsements: IntCounterVec,
    /// Alarms by kind.
    pub alarms: IntCounterVec,
    /// The conditions and recent alarms that need a node operator's attention.
    pub problems: Problems,
    /// Start time of the last good backup.
    pub last_backup_time: IntGauge,
    /// Checkpoints that this node has signed since it started.
    pub checkpoints: IntCounter,
    /// Documents that the in-memory indexes have decrypted.
    pub indexed_documents: IntCounter,
    /// Number of log leaves that enough members have attested.
    pub attested_size: IntGauge,
    /// Whether a change of the signer set cannot be sealed.
    pub seal_stuck: IntGauge,
    /// Time of the last cosignature by an external witness.
    pub last_witnessed_time: IntGauge,
    /// Configured witnesses that did not cosign in the latest round.
    pub witnesses_missing: IntGauge,
    /// Kinds of misconduct for which this node holds evidence, by node and member.
    pub misconduct: IntGaugeVec,
    /// Submissions at this node, by result.
    pub submissions: IntCounterVec,
    /// Private records that this node received, by result of their verification.
    pub received_records: IntCounterVec,
    /// Private records that this node delivered to other members' nodes.
    pub delivered_records: IntCounter,
    /// Bytes of the delivered records and of their files.
    pub delivered_bytes: IntCounter,
    /// Counts this member's records that are missing from the vault, and damaged records and files.
    pub vault_defects: IntGaugeVec,
    /// Counts the active risk model's training records. The label `uncovered` counts those that
    /// were withdrawn or erased, or are no longer shared under an agreement.
    model_records: IntGaugeVec,
    pub(in crate::node) model: ModelMetrics,
    /// Transactions that this node has accepted and that have no outcome yet.
    pub pending: IntGauge,
    /// Metrics of blocks and transactions.
    pub ledger: LedgerMetrics,
    /// Metrics of the Raft replica.
    pub raft: RaftMetrics,
    /// Metrics of the peers.
    pub network: NetworkMetrics,
    /// Metrics of the databases and the disk.
    pub storage: StorageMetrics,
    /// Metrics of clock offsets.
    pub clock: ClockMetrics,
    outstanding_records: IntGaugeVec,
    outstanding_since: IntGaugeVec,
    identity_days_left: GaugeVec,
    info: IntGaugeVec,
}

impl Metrics {
    /// Creates all metrics and registers them in `registry`.
    pub(in crate::node) fn register(registry: &Registry) -> prometheus::Result<Arc<Metrics>> {
        let registrar = Registrar(registry);
        let alarms = registrar.counters("precinto_alarms_total", "Alarms by kind.", &["kind"])?;
        for kind in ALARMS {
            alarms.with_label_values(&[kind]);
        }
        let endorsements = registrar.counters(
            "precinto_endorsements_total",
            "Endorsement requests to this node, by answer.",
            &["answer"],
        )?;
        let received_records = registrar.counters(
            "precinto_received_records_total",
            "Private records received from other nodes, by result: verified, or the defect.",
            &["result"],
        )?;
        // Export these as zero from the start, so that Prometheus sees the first increase.
        endorsements.with_label_values(&["endorsed"]);
        received_records.with_label_values(&["verified"]);
        #[cfg(target_os = "linux")]
        registrar
            .0
            .register(Box::new(prometheus::process_collector::ProcessCollector::for_self()))?;
        Ok(Arc::new(Metrics {
            alarms,
            problems: Problems::default(),
            last_backup_time: registrar.gauge("precinto_backup_time_seconds", "Start of the node's last good backup; 0 if none.")?,
            checkpoints: registrar.counter("precinto_checkpoints_total", "Checkpoints signed since startup.")?,
            attested_size: registrar.gauge(
                "precinto_attested_size",
                "Leaves covered by checkpoints of enough members.",
            )?,
            seal_stuck: registrar.gauge("precinto_seal_stuck", "1 while a change of the signer set cannot be sealed.")?,
            last_witnessed_time: registrar.gauge(
                "precinto_witnessed_time_seconds",
                "Time of the last cosignature by an external witness; 0 if none.",
            )?,
            witnesses_missing: registrar.gauge(
                "precinto_witnesses_missing",
                "Configured external witnesses that did not cosign in the latest round.",
            )?,
            misconduct: registrar.gauges(
                "precinto_misconduct",
                "Kinds of misconduct for which this node holds evidence.",
                &["node", "member"],
            )?,
            submissions: registrar.counters(
                "precinto_submissions_total",
                "Submissions at this node, by result: accepted, or the error code.",
                &["result"],
            )?,
            received_records,
            delivered_records: registrar.counter(
                "precinto_given_records_total",
                "Private records delivered to other members' nodes.",
            )?,
            delivered_bytes: registrar.counter(
                "precinto_given_bytes_total",
                "Bytes of private records delivered to other members' nodes, including files.",
            )?,
            indexed_documents: registrar.counter(
                "precinto_indexed_documents_total",
                "Private records decrypted for the in-memory indexes, such as the rates of a risk model.",
            )?,
            model_records: registrar.gauges(
                "precinto_model_training_records",
                "Training records of the active or approved model with the largest uncovered share: all, and those that are no longer covered.",
                &["state"],
            )?,
            vault_defects: registrar.gauges(
                "precinto_vault_defects",
                "Own records missing from the vault, and records and files found damaged.",
                &["kind"],
            )?,
            pending: registrar.gauge("precinto_pending_transactions", "Unfinished transactions accepted by this node.")?,
            model: ModelMetrics::register(&registrar)?,
            ledger: LedgerMetrics::register(&registrar)?,
            raft: RaftMetrics::register(&registrar)?,
            network: NetworkMetrics::register(&registrar)?,
            storage: StorageMetrics::register(&registrar)?,
            clock: ClockMetrics::register(&registrar)?,
            outstanding_records: registrar.gauges(
                "precinto_outstanding_records",
                "Private records by partner and state: owed (pending delivery) or lacking (not yet received).",
                &["partner", "state"],
            )?,
            outstanding_since: registrar.gauges(
                "precinto_outstanding_time_seconds",
                "When the ledger recorded the oldest outstanding record; 0 if none.",
                &["partner", "state"],
            )?,
            identity_days_left: registrar.float_gauges(
                "precinto_identity_days_left",
                "Days until a key of this node's member expires.",
                &["key", "roles"],
            )?,
            info: registrar.gauges(
                "precinto_info",
                "Always 1; the labels identify version, network, node and member.",
                &["version", "network", "node", "member"],
            )?,
            endorsements,
        }))
    }

    /// Counts an alarm, and lists it as a problem.
    pub(in crate::node) fn raise_alarm(&self, kind: &str) {
        self.alarms.with_label_values(&[kind]).inc();
        self.problems.record_alarm(kind);
    }

    /// Sets `precinto_info`, whose labels identify this node.
    pub(in crate::node) fn set_info(&self, network: &str, node: NodeId, member: &str) {
        let node = node.to_string();
        let labels = [env!("CARGO_PKG_VERSION"), network, &node, member];
        self.info.with_label_values(&labels).set(1);
    }

    /// Sets the gauges that count a model's training records.
    pub(in crate::node) fn set_training_records(&self, all: u64, uncovered: u64) {
        for (state, count) in [("all", all), ("uncovered", uncovered)] {
            self.model_records.with_label_values(&[state]).set(count as i64);
        }
    }

    /// Updates the metrics of records that await delivery to or from each partner. Reports a
    /// problem if any are overdue.
    pub(in crate::node) fn set_outstanding_records(&self, partners: &[Partner]) {
        // Check the age of the oldest record, not the count: on a busy node, some record is always
        // in transit.
        let cutoff_ms =
            super::clock::wall_clock_ms().saturating_sub(DELIVERY_GRACE.as_millis() as u64);
        let is_late = |partner: &&Partner| {
            [partner.total.owed_since_ms, partner.total.lacking_since_ms]
                .into_iter()
                .flatten()
                .any(|since_ms| since_ms < cutoff_ms)
        };
        let late_partners: Vec<_> =
            partners.iter().filter(is_late).map(|it| it.member.as_str()).collect();
        let detail = (!late_partners.is_empty())
            .then(|| format!("records for or from {} are not delivered", late_partners.join(", ")));
        self.problems.set_with_grace(Code::RecordsOutstanding, detail, DELIVERY_GRACE);
        for Partner { member, total, .. } in partners {
            let to_deliver = ("owed", total.owed, total.owed_since_ms);
            let to_receive = ("lacking", total.lacking, total.lacking_since_ms);
            for (state, records, since_ms) in [to_deliver, to_receive] {
                let labels = [member.as_str(), state];
                let since_seconds = since_ms.unwrap_or(0) / 1000;
                self.outstanding_records.with_label_values(&labels).set(records as i64);
                self.outstanding_since.with_label_values(&labels).set(since_seconds as i64);
            }
        }
    }

    /// Updates the days until each of the member's keys expires, as of `now_ms`. Reports a problem
    /// if a key expires soon.
    pub(in crate::node) fn set_key_expiries(&self, identities: &[Identity], now_ms: u64) {
        self.identity_days_left.reset();
        let mut expiring = Vec::new();
        for identity in identities {
            let key = precinto_protocol::identity::KeyId::of(&identity.public_key).to_string();
            let roles: Vec<String> = identity.roles.iter().map(ToString::to_string).collect();
            let remaining_ms = identity.valid_until_ms as f64 - now_ms as f64;
            // The first 16 hex digits of the id are enough to distinguish a member's keys.
            let labels = [&key[..16], &roles.join("+")];
            self.identity_days_left.with_label_values(&labels).set(remaining_ms / DAY_MS);
            if (0.0..KEY_WARNING_DAYS).contains(&(remaining_ms / DAY_MS)) {
                expiring.push((identity.valid_until_ms, key));
            }
        }
        let detail = expiring.iter().min().map(|(until_ms, key)| {
            let day = precinto_protocol::aeo::Date::of_ms(*until_ms);
            format!("key {key} expires on {day}; keys that expire soon: {}", expiring.len())
        });
        self.problems.set(Code::KeyExpires, detail);
    }
}
