//! The record service ([`RecordService`]): documents in the vault, and their commitments on the
//! ledger. A document is stored before its transaction is sent, and is current only if the ledger's
//! newest version holds its commitment.
//!
//! # From a request to a partner's feed
//! 1. `POST /v1/records/{type}` (`node/api/src/routes/records/filing.rs`) calls
//!    [`RecordsPort::file`](precinto_ports::RecordsPort::file), which [`port`] implements.
//! 2. [`filing`] validates each document with `precinto-records`, compares it with the stored
//!    versions ([`comparing`]), and stores it in the vault (`precinto-exchange`). Some types then
//!    wait for [`approval`].
//! 3. [`sending`] submits the commitment and the public facts through `node::port`, and explains
//!    why retries are safe.
//! 4. `node::ledger` orders and executes the call. The type's contract, such as `control-results`,
//!    adds the version.
//! 5. The partner's node sees that version, and fetches the document into its own vault
//!    (`services::exchange`).
//! 6. There, [`changes`] journals the record, and `precinto_api`'s module `feed` serves it at
//!    `GET /v1/feed`.
//!
//! The module [`finding`] searches the vault. To add a term, see `node/records/src/terms.rs`.
//!
//! The *id keys* are secrets that a member's nodes share, and from which record ids are derived.

mod approval;
mod changes;
mod comparing;
mod erasing;
mod expiring;
mod filing;
mod finding;
mod mentions;
mod opening;
mod photos;
mod port;
mod published_files;
mod publishing;
mod recipients;
mod retention;
mod scans;
mod sending;
mod table_reading;
pub(in crate::node) mod tables;
pub(super) mod unaccepted;

use std::{collections::BTreeSet, sync::Arc};

use parking_lot::Mutex;
use precinto_exchange::VaultError;
use precinto_member::accounts::Accounts;
use precinto_ports::{NodeError, NodePort, codes};
use precinto_protocol::{
    agreements::RecordRef,
    records::{RecordId, Version},
};
use precinto_records::{Checker, Facts, RecordType};
use tokio::sync::watch;
use zeroize::Zeroizing;

pub(in crate::node) use self::scans::Mark;
use self::sending::RecentChanges;
use super::{
    exchange::{Access, AgreementView, Exchange, Subject},
    follower::Live,
    ledger_state::{LedgerState, RecordedVersion, contract_of},
};
use crate::{
    node::{owner, port::internal},
    node_config::NodeConfig,
    vault_key::VaultKey,
};

/// A record's newest version, the requested version, and the readable part of the requested one.
type VersionLookup = (Version<Facts>, RecordedVersion, Option<Access>);

/// The record service of one member. Cheap to clone.
#[derive(Clone)]
pub(in crate::node) struct RecordService(Arc<Inner>);

struct Inner {
    accounts: Accounts,
    node: Arc<dyn NodePort>,
    /// The exchange service, which holds the vault and the ledger.
    exchange: Arc<Exchange>,
    /// The delivery counters.
    status: Arc<super::exchange::Status>,
    changes: Live<changes::Changes>,
    /// The sequence number of the newest received record. Records are numbered in order of arrival.
    newest_arrival: watch::Receiver<u64>,
    /// The key under which the vault is encrypted.
    vault_key: VaultKey,
    /// The published code tables that validation uses.
    code_tables: tables::PublishedTables,
    /// The channel's lookup key.
    lookup_key: Zeroizing<[u8; 32]>,
    /// The record types for which this node's own configuration requires four-eyes approval.
    types_needing_approval: BTreeSet<RecordType>,
    /// Held while a proposal is approved, declined or replaced.
    proposal_lock: Mutex<()>,
    /// Recognizes the repetition of a pending change.
    recent_changes: RecentChanges,
    counted_ages: retention::CountedAges,
}

impl RecordService {
    /// Creates the record service of `node`, using the vault of `exchange`. `newest_arrival` has
    /// the arrival number of the newest received record, and closes when the node stops.
    pub(in crate::node) fn open(
        config: &NodeConfig,
        node: Arc<dyn NodePort>,
        accounts: Accounts,
        exchange: Arc<Exchange>,
        newest_arrival: watch::Receiver<u64>,
    ) -> anyhow::Result<RecordService> {
        Ok(RecordService(Arc::new(Inner {
            node,
            accounts,
            status: super::exchange::Status::start(exchange.clone()),
            changes: Live::new(exchange.clone()),
            code_tables: tables::PublishedTables::new(&exchange.member),
            exchange,
            newest_arrival,
            vault_key: config.vault_key.clone(),
            lookup_key: config.key("lookup.key")?,
            types_needing_approval: config.approval.clone(),
            proposal_lock: Mutex::default(),
            recent_changes: RecentChanges::default(),
            counted_ages: retention::CountedAges::default(),
        })))
    }

    async fn blocking<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Inner) -> T + Send + 'static,
    ) -> T {
        let inner = self.0.clone();
        owner::blocking(move || work(&inner)).await
    }

    /// Runs a read of private records, once the node knows which records were erased.
    async fn read_private<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Inner) -> Result<T, NodeError> + Send + 'static,
    ) -> Result<T, NodeError> {
        self.0.exchange.check_can_show_own_records().await?;
        self.blocking(work).await
    }
}

impl Inner {
    fn rotate_key(&self) -> Result<(), NodeError> {
        self.vault_key.rotate(&self.exchange.vault).map_err(|error| {
            match error.downcast_ref() {
                Some(VaultError::SameKey | VaultError::Rewrapping) => {
                    NodeError::new(codes::KEY_NOT_ROTATED, error.to_string())
                }
                _ => internal(&error),
            }
        })?;
        self.exchange.id_key_store.save(&self.exchange.vault);
        Ok(())
    }

    /// Reloads the published tables. On failure, the previous tables stay in use.
    fn update_tables(&self) {
        let result =
            self.ledger().and_then(|ledger| self.code_tables.update(&ledger, &self.exchange));
        if let Err(error) = result {
            tracing::error!(%error, "failed to read the published code tables");
        }
    }

    /// Returns the checker with the tables that are in force.
    fn checker(&self) -> Arc<Checker> {
        self.update_tables();
        self.code_tables.checker()
    }

    fn ledger(&self) -> Result<LedgerState, NodeError> {
        LedgerState::newest(&self.exchange.ledger)
    }

    /// Returns the reference to a record of this node's member.
    fn own_record_ref(&self, record_type: RecordType, id: RecordId) -> RecordRef {
        RecordRef { owner: self.node.member(), record_type, id }
    }

    /// Looks up version `number` of a record, or the newest version if `number` is `None`.
    fn version(
        &self,
        agreement_view: &AgreementView,
        record: &RecordRef,
        number: Option<u32>,
    ) -> Result<Option<VersionLookup>, NodeError> {
        let Some(newest) = agreement_view.ledger.newest_with_transaction(record)? else {
            return Ok(None);
        };
        let recorded = match number {
            None => Some(newest.clone()),
            Some(number) => agreement_view.ledger.version_by_number(record, number)?,
        };
        let Some(recorded) = recorded else { return Ok(None) };
        let subject =
            Subject { record_type: record.record_type, version: &recorded.0, newest: &newest.0 };
        let entry = self.exchange.readable_entry(&recorded.0.commitment)?;
        let access = entry.map(|it| self.exchange.access(agreement_view, subject, it, None));
        let access = access.transpose()?.flatten();
        Ok(Some((newest.0, recorded, access)))
    }
}
