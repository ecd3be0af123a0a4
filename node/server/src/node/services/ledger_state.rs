//! [`LedgerState`]: reads records and agreements from one consistent state of the ledger.

mod erasures;
mod expiry;
mod grants;
mod signed;

pub(in crate::node) use expiry::last_month;
pub(in crate::node) use grants::{is_for_recognition, is_limited_by_authorization};

use std::{
    collections::BTreeMap,
    sync::{Arc, OnceLock},
};

use minicbor::{Decode, Encode};
use parking_lot::Mutex;
use precinto_core::{LedgerCell, StatePort};
use precinto_execution::{Registry, StateView};
use precinto_ports::NodeError;
use precinto_protocol::{
    aeo::{self, AUTHORIZATION, Authorization, NUMBER},
    agreements::{
        self, AGREEMENT, Agreement, READING, Reading, RecordRef,
        annex::{ANNEX, Annex},
        reading::PERIOD_MS,
    },
    cbor,
    documents::{self, Document},
    governance::{Change, ProposalStatus, Subject},
    hash::Hash,
    identity::{MemberId, NodeId},
    outcome::code,
    records::{HISTORY, RECORD, RecordId, Version, model},
    registry::parameter,
    state::{RecordLogEntry, StateKey},
    tables::{self, Table, TableVersion},
    transaction::TransactionId,
};
use precinto_records::{Facts, RecordType, contract, decode_version};
use precinto_storage::LedgerView;

pub(in crate::node) use self::signed::{SignedAgreements, shares_photos};
use super::cursor::{RecordKey, bad_cursor};
use crate::node::port::internal;

/// Maximum number of entries in one scan of the state.
const PAGE_SIZE: usize = 1000;

/// Maximum number of versions that a search through one record's history reads.
const MAX_EARLIER_VERSIONS: usize = 1000;

/// A version on the ledger, and the transaction that recorded it.
pub(in crate::node) type RecordedVersion = (Version<Facts>, TransactionId);

/// A reader of the records and agreements in one consistent ledger state.
pub(in crate::node) struct LedgerState {
    state: StatePort,
    /// Ids of the contracts that were looked up in this state, by name.
    contracts: Mutex<BTreeMap<&'static str, Option<u32>>>,
    /// All mutual recognition arrangements, cached on first use.
    arrangements: OnceLock<Vec<aeo::Mra>>,
    /// Caches the last authorization found. Deciding whether an operator's details are shared reads
    /// it up to three times.
    last_authorization: Mutex<Option<Authorization>>,
    /// Whether any member has ordered the erasure of received copies, cached on first use.
    has_copy_orders: OnceLock<bool>,
    /// The cutoffs of the owners and types that were looked up.
    cutoffs: Mutex<Vec<Arc<expiry::Cutoffs>>>,
}

impl LedgerState {
    /// Creates a reader of the newest state.
    pub(in crate::node) fn newest(ledger: &LedgerCell) -> Result<LedgerState, NodeError> {
        LedgerState::from_view(ledger.view())
    }

    /// Creates a reader of the state of `view`.
    pub(in crate::node) fn from_view(view: LedgerView) -> Result<LedgerState, NodeError> {
        Ok(LedgerState {
            state: StatePort(view),
            contracts: Mutex::default(),
            arrangements: OnceLock::new(),
            last_authorization: Mutex::default(),
            has_copy_orders: OnceLock::new(),
            cutoffs: Mutex::default(),
        })
    }

    /// Returns the underlying view of the whole ledger.
    pub(in crate::node) fn view(&self) -> &LedgerView {
        &self.state.0
    }

    /// Returns the newest version of a record.
    pub(in crate::node) fn version(
        &self,
        record: &RecordRef,
    ) -> Result<Option<Version<Facts>>, NodeError> {
        let Some(key) = self.record_key(RECORD, record)? else { return Ok(None) };
        let version = |bytes: Vec<u8>| or_internal(decode_version(record.record_type, &bytes));
        or_internal(self.state.get(&key))?.map(version).transpose()
    }

    /// Returns the newest version of a record, with the transaction that recorded it.
    pub(in crate::node) fn newest_with_transaction(
        &self,
        record: &RecordRef,
    ) -> Result<Option<RecordedVersion>, NodeError> {
        let Some(key) = self.record_key(HISTORY, record)? else { return Ok(None) };
        let Some(log) = or_internal(self.state.record_log(&key))? else { return Ok(None) };
        self.version_in_history(record.record_type, &key, log.size() - 1)
    }

    /// Returns version `number` of a record, and the transaction that recorded it.
    pub(in crate::node) fn version_by_number(
        &self,
        record: &RecordRef,
        number: u32,
    ) -> Result<Option<RecordedVersion>, NodeError> {
        let Some(key) = self.record_key(HISTORY, record)? else { return Ok(None) };
        let size = or_internal(self.state.record_log(&key))?.map_or(0, |log| log.size());
        match u64::from(number) {
            number @ 1.. if number <= size => {
                self.version_in_history(record.record_type, &key, number - 1)
            }
            _ => Ok(None),
        }
    }

    /// Returns the versions before `newest`, newest first; at most [`MAX_EARLIER_VERSIONS`].
    pub(in crate::node) fn earlier_versions(
        &self,
        record_type: RecordType,
        newest: &Version<Facts>,
    ) -> impl Iterator<Item = Result<Version<Facts>, NodeError>> + use<'_> {
        let record = RecordKey::of(newest).into_record_ref(record_type);
        let numbers = (1..newest.number).rev().take(MAX_EARLIER_VERSIONS);
        numbers
            .filter_map(move |it| self.version_by_number(&record, it).transpose())
            .map(|result| result.map(|(version, _)| version))
    }

    /// Calls `visit` with the newest version of every record of this type and member. Does nothing
    /// if the type's contract is not installed.
    pub(in crate::node) fn each_record(
        &self,
        record_type: RecordType,
        member: &str,
        mut visit: impl FnMut(Version<Facts>) -> Result<(), NodeError>,
    ) -> Result<(), NodeError> {
        self.each_record_after(record_type, Some(member), None, |version| {
            visit(version).map(|()| true)
        })
    }

    /// Calls `visit` with the newest version of each record, ordered by owner and id. If `member`
    /// is set, visits only that member's records. Starts after the key `after`, and stops when
    /// `visit` returns false.
    pub(in crate::node) fn each_record_after(
        &self,
        record_type: RecordType,
        member: Option<&str>,
        after: Option<&RecordKey>,
        mut visit: impl FnMut(Version<Facts>) -> Result<bool, NodeError>,
    ) -> Result<(), NodeError> {
        let Some(prefix) = self.records_prefix(record_type, member)? else { return Ok(()) };
        let contract = self.required_contract_id(contract_of(record_type))?;
        let after = after.map(|it| key(contract, &[RECORD, it.owner.as_bytes(), &it.id.0]));
        if after.as_ref().is_some_and(|after| !prefix.is_prefix_of(after)) {
            return Err(bad_cursor());
        }
        self.walk_after(&prefix, after, |bytes| {
            visit(or_internal(decode_version(record_type, bytes))?)
        })
    }

    /// Returns the key prefix of the newest versions of a type, of one member or of all; `None` if
    /// the network does not have the type's contract, or the name is too long for a member.
    pub(in crate::node) fn records_prefix(
        &self,
        record_type: RecordType,
        member: Option<&str>,
    ) -> Result<Option<StateKey>, NodeError> {
        let components = Vec::from_iter([RECORD].into_iter().chain(member.map(str::as_bytes)));
        Ok(self.contract_id(contract_of(record_type))?.and_then(|it| try_key(it, &components)))
    }

    /// Returns the newest version of each record of a type that has a lookup tag.
    pub(in crate::node) fn tagged(
        &self,
        record_type: RecordType,
        tag: &Hash,
    ) -> Result<Vec<Version<Facts>>, NodeError> {
        let Some(contract) = self.contract_id(contract_of(record_type))? else {
            return Ok(Vec::new());
        };
        let prefix = key(contract, &[precinto_protocol::records::TAG, tag.as_bytes()]);
        let mut versions = Vec::new();
        let mut after = None;
        loop {
            let page = or_internal(self.state.scan(&prefix, after.as_ref(), PAGE_SIZE))?;
            for (entry, _) in &page {
                // The key continues with the record's owner and id.
                let [owner, id] = &Vec::from_iter(entry.components().skip(2))[..] else { continue };
                let owner = or_internal(String::from_utf8(owner.clone()))?;
                let id = RecordId(or_internal(id[..].try_into())?);
                versions.extend(self.version(&RecordRef { owner, record_type, id })?);
            }
            if page.len() < PAGE_SIZE {
                return Ok(versions);
            }
            after = page.into_iter().last().map(|(key, _)| key);
        }
    }

    /// Returns the id of a member's active model.
    ///
    /// # Errors
    /// `unknown-contract` if the network has no model registry.
    pub(in crate::node) fn active_model(
        &self,
        member: &str,
    ) -> Result<Option<RecordId>, NodeError> {
        self.value(&key(
            self.required_contract_id(model::CONTRACT)?,
            &[model::ACTIVE, member.as_bytes()],
        ))
    }

    /// Returns an owner's tables; none if the network does not have the tables contract.
    pub(in crate::node) fn tables(&self, owner: &str) -> Result<Vec<Table>, NodeError> {
        let Some(contract) = self.contract_id(tables::CONTRACT)? else { return Ok(Vec::new()) };
        self.values_under(&key(contract, &[tables::TABLE, owner.as_bytes()]))
    }

    /// Returns the tables of all owners.
    pub(in crate::node) fn all_tables(&self) -> Result<Vec<Table>, NodeError> {
        let Some(contract) = self.contract_id(tables::CONTRACT)? else { return Ok(Vec::new()) };
        self.values_under(&key(contract, &[tables::TABLE]))
    }

    /// Whether any member ever published a table with this digest.
    pub(in crate::node) fn is_published(&self, file: &Hash) -> Result<bool, NodeError> {
        let Some(contract) = self.contract_id(tables::CONTRACT)? else { return Ok(false) };
        Ok(!or_internal(self.state.scan(
            &key(contract, &[tables::DIGEST, file.as_bytes()]),
            None,
            1,
        ))?
        .is_empty())
    }

    /// Returns the member that published a version of a table.
    pub(in crate::node) fn publisher(&self, version: &TableVersion) -> Result<MemberId, NodeError> {
        let owner = version.owner.as_bytes();
        let name = version.name.as_bytes();
        let log =
            key(self.required_contract_id(tables::CONTRACT)?, &[tables::HISTORY, owner, name]);
        let bytes =
            or_internal(self.state.record_log_entry(&log, version.number))?.unwrap_or_default();
        Ok(or_internal(cbor::decode::<RecordLogEntry>(&bytes))?.member)
    }

    /// Calls `visit` with each version of a table, until `visit` returns false. Skips withdrawn
    /// versions. The version with the latest start date comes first. Does nothing if the network
    /// does not have the tables contract.
    pub(in crate::node) fn each_edition(
        &self,
        owner: &str,
        name: &str,
        mut visit: impl FnMut(TableVersion) -> bool,
    ) -> Result<(), NodeError> {
        self.each_publication(owner, name, |it| it.withdrawn.is_some() || visit(it))
    }

    /// Like [`LedgerState::each_edition`], but includes the withdrawn versions.
    pub(in crate::node) fn each_publication(
        &self,
        owner: &str,
        name: &str,
        mut visit: impl FnMut(TableVersion) -> bool,
    ) -> Result<(), NodeError> {
        let Some(contract) = self.contract_id(tables::CONTRACT)? else { return Ok(()) };
        let prefix = key(contract, &[tables::VERSION, owner.as_bytes(), name.as_bytes()]);
        self.walk(&prefix, |bytes| Ok(visit(or_internal(cbor::decode(bytes))?)))
    }

    /// Returns the number of access reports that a member's node has notarized, one per period;
    /// `None` if the network does not have the agreements contract.
    pub(in crate::node) fn report_count(
        &self,
        node: (&str, NodeId),
    ) -> Result<Option<u64>, NodeError> {
        let Some(key) = self.access_report_key(node)? else { return Ok(None) };
        Ok(Some(or_internal(self.state.record_log(&key))?.map_or(0, |log| log.size())))
    }

    /// Returns a node's notarized access report and its log entry. `index` starts at zero.
    pub(in crate::node) fn notarized_report(
        &self,
        node: (&str, NodeId),
        index: u64,
    ) -> Result<Option<(Reading, RecordLogEntry)>, NodeError> {
        let Some(key) = self.access_report_key(node)? else { return Ok(None) };
        let entry = or_internal(self.state.record_log_entry(&key, index))?;
        let decode_report = |bytes: Vec<u8>| {
            let entry: RecordLogEntry = or_internal(cbor::decode(&bytes))?;
            Ok((or_internal(cbor::decode(&entry.payload))?, entry))
        };
        entry.map(decode_report).transpose()
    }

    fn access_report_key(
        &self,
        (member, node): (&str, NodeId),
    ) -> Result<Option<StateKey>, NodeError> {
        let contract = self.contract_id(agreements::CONTRACT)?;
        Ok(contract.map(|it| key(it, &[READING, member.as_bytes(), &node.to_be_bytes()])))
    }

    /// Returns the length of the period that one access report covers, in milliseconds.
    pub(in crate::node) fn report_period_ms(&self) -> Result<u64, NodeError> {
        let period_ms = Registry::new(&self.state).parameter(parameter::READING_PERIOD_MS);
        Ok(or_internal(period_ms)?.filter(|it| *it > 0).unwrap_or(PERIOD_MS))
    }

    /// Whether `until_ms` is the end of a reporting period. Periods end at multiples of the period
    /// length. Governance can change that length, so this function tries the current length, and
    /// every length that was replaced at or after `until_ms`.
    pub(in crate::node) fn ends_report_period(&self, until_ms: u64) -> Result<bool, NodeError> {
        if until_ms.is_multiple_of(self.report_period_ms()?) {
            return Ok(true);
        }
        let registry = Registry::new(&self.state);
        let matches_old_period = |change: &Change| {
            let old_period_ms = change.before.as_ref().and_then(|it| it.parse::<u64>().ok());
            change.subject == Subject::Parameter
                && change.name == parameter::READING_PERIOD_MS
                && until_ms.is_multiple_of(old_period_ms.filter(|it| *it > 0).unwrap_or(PERIOD_MS))
        };
        for id in (1..=or_internal(registry.proposal_count())?).rev() {
            if or_internal(registry.proposal(id))?.is_some_and(|proposal| {
                proposal.status == ProposalStatus::Enacted
                    && proposal.closed_ms >= Some(until_ms)
                    && proposal.changes.iter().any(matches_old_period)
            }) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns the ledger time, as Unix time in milliseconds.
    pub(in crate::node) fn time_ms(&self) -> Result<u64, NodeError> {
        Ok(or_internal(self.view().head())?.map_or(0, |head| head.block.time_ms))
    }

    /// Returns the agreements that a member has signed; none if the network does not have the
    /// agreements contract.
    ///
    /// Only these agreements give the member rights or obligations, however many others are
    /// proposed. A removed member counts as having left its agreements at the time of its removal.
    pub(in crate::node) fn agreements(&self, member: &str) -> Result<SignedAgreements, NodeError> {
        let Some(contract) = self.contract_id(agreements::CONTRACT)? else {
            return Ok(SignedAgreements::default());
        };
        let former_members = or_internal(Registry::new(&self.state).former_members())?;
        let mut signed = Vec::new();
        self.walk(&key(contract, &[AGREEMENT]), |bytes| {
            let agreement: Agreement = or_internal(cbor::decode(bytes))?;
            if agreement.party(member).is_some_and(|party| party.signed_ms.is_some()) {
                let annex =
                    self.value::<Annex>(&key(contract, &[ANNEX, agreement.id.as_bytes()]))?;
                let clauses = annex.map(|it| it.clauses).unwrap_or_default();
                signed.push((agreement.after_removals(&former_members), clauses));
            }
            Ok(true)
        })?;
        Ok(SignedAgreements::new(signed))
    }

    /// Returns a member's authorization by its authorization number.
    pub(in crate::node) fn authorization(
        &self,
        member: &str,
        number: &str,
    ) -> Result<Option<Authorization>, NodeError> {
        let mut cached = self.last_authorization.lock();
        if cached.as_ref().is_some_and(|it| it.member == member && it.number == number) {
            return Ok(cached.clone());
        }
        let Some(contract) = self.contract_id(aeo::CONTRACT)? else { return Ok(None) };
        let member = member.as_bytes();
        let number = number.as_bytes();
        let Some(operator) = self.value::<Hash>(&key(contract, &[NUMBER, member, number]))? else {
            return Ok(None);
        };
        *cached =
            self.value(&key(contract, &[AUTHORIZATION, operator.as_bytes(), member, number]))?;
        Ok(cached.clone())
    }

    /// Returns the issued document with this digest.
    pub(in crate::node) fn issued_document(
        &self,
        digest: &Hash,
    ) -> Result<Option<Document>, NodeError> {
        let Some(contract) = self.contract_id(documents::CONTRACT)? else { return Ok(None) };
        self.value(&key(contract, &[documents::DOCUMENT, digest.as_bytes()]))
    }

    fn value<T: Encode<()> + for<'b> Decode<'b, ()>>(
        &self,
        key: &StateKey,
    ) -> Result<Option<T>, NodeError> {
        or_internal(self.state.get(key))?.map(|bytes| or_internal(cbor::decode(&bytes))).transpose()
    }

    fn values_under<T: Encode<()> + for<'b> Decode<'b, ()>>(
        &self,
        prefix: &StateKey,
    ) -> Result<Vec<T>, NodeError> {
        let mut values = Vec::new();
        self.walk(prefix, |bytes| {
            values.push(or_internal(cbor::decode(bytes))?);
            Ok(true)
        })?;
        Ok(values)
    }

    /// Passes the values under a prefix to `visit`, until `visit` returns false.
    fn walk(
        &self,
        prefix: &StateKey,
        visit: impl FnMut(&[u8]) -> Result<bool, NodeError>,
    ) -> Result<(), NodeError> {
        self.walk_after(prefix, None, visit)
    }

    fn walk_after(
        &self,
        prefix: &StateKey,
        mut after: Option<StateKey>,
        mut visit: impl FnMut(&[u8]) -> Result<bool, NodeError>,
    ) -> Result<(), NodeError> {
        loop {
            let page = or_internal(self.state.scan(prefix, after.as_ref(), PAGE_SIZE))?;
            for (_, bytes) in &page {
                if !visit(bytes)? {
                    return Ok(());
                }
            }
            if page.len() < PAGE_SIZE {
                return Ok(());
            }
            after = page.into_iter().last().map(|(key, _)| key);
        }
    }

    /// Returns the state key of a record. `component` is the key's first component, such as
    /// `RECORD` or `HISTORY`. Returns `None` if the owner's name is too long for a key, which is
    /// possible because the name may come from a request.
    fn record_key(
        &self,
        component: &[u8],
        record: &RecordRef,
    ) -> Result<Option<StateKey>, NodeError> {
        let contract = self.required_contract_id(contract_of(record.record_type))?;
        Ok(try_key(contract, &[component, record.owner.as_bytes(), &record.id.0]))
    }

    /// Returns the id of a contract; `None` if the network does not have the contract.
    pub(in crate::node) fn contract_id(
        &self,
        name: &'static str,
    ) -> Result<Option<u32>, NodeError> {
        let mut cache = self.contracts.lock();
        if let Some(id) = cache.get(name) {
            return Ok(*id);
        }
        let id = or_internal(Registry::new(&self.state).contract(name))?.map(|it| it.id);
        cache.insert(name, id);
        Ok(id)
    }

    fn required_contract_id(&self, name: &'static str) -> Result<u32, NodeError> {
        self.contract_id(name)?.ok_or_else(|| {
            let message = format!("this network does not have the contract {name}");
            NodeError::new(code::UNKNOWN_CONTRACT, message)
        })
    }

    fn version_in_history(
        &self,
        record_type: RecordType,
        key: &StateKey,
        index: u64,
    ) -> Result<Option<RecordedVersion>, NodeError> {
        let entry = or_internal(self.state.record_log_entry(key, index))?;
        let decode = |bytes: Vec<u8>| {
            let entry: RecordLogEntry = or_internal(cbor::decode(&bytes))?;
            let version = or_internal(decode_version(record_type, &entry.payload))?;
            Ok((version, TransactionId(entry.transaction)))
        };
        entry.map(decode).transpose()
    }
}

fn key(contract: u32, components: &[&[u8]]) -> StateKey {
    try_key(contract, components).expect("member names and ids are short enough for a state key")
}

/// Builds a state key; `None` if the components are too long.
fn try_key(contract: u32, components: &[&[u8]]) -> Option<StateKey> {
    components.iter().try_fold(StateKey::new(contract), |key, it| key.component(it).ok())
}

fn or_internal<T, E: Into<anyhow::Error>>(result: Result<T, E>) -> Result<T, NodeError> {
    result.map_err(|error| internal(&error.into()))
}

/// Returns the contract of a notarized record type. The API accepts no other types.
pub(in crate::node) fn contract_of(record_type: RecordType) -> &'static str {
    contract(record_type).expect("the API accepts only notarized record types")
}

#[cfg(test)]
mod tests;
