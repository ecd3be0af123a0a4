//! Shows the state of a contract that the verifier cannot interpret: its keys and values, in the
//! JSON notation of CBOR. A *listing* in a proof holds all entries of the state under one key
//! prefix.

use std::collections::BTreeMap;

use minicbor::bytes::ByteVec;
use precinto_protocol::{
    cbor,
    hash::sha256,
    proof::{Listing, ProofBundle, Record, RecordValue},
    registry::{ContractEntry, GOVERNANCE_CONTRACT, RegistryKey},
    state::RecordLogEntry,
};
use precinto_wire::notation::{key_to_json, to_json, to_line};
use serde::Serialize;
use serde_json::Value;

use super::record::encoded_values;
use crate::output;

/// All keys of a contract under one prefix.
#[derive(Debug, Serialize)]
pub(super) struct ShownState {
    contract: String,
    contract_id: u32,
    contract_version: u32,
    code_hash: String,
    prefix: Value,
    entries: Vec<ShownEntry>,
    /// A digest of the keys and values. It is part of the answer, so the answer changes whenever a
    /// value changes. A report compares answers to find the files that newer data has made
    /// outdated.
    #[serde(skip)]
    fingerprint: String,
}

#[derive(Debug, Serialize)]
#[serde(untagged)]
enum ShownEntry {
    Plain { key: Value, value: Value },
    Log { key: Value, log: Vec<ShownLogEntry> },
}

#[derive(Debug, Serialize)]
struct ShownLogEntry {
    transaction: String,
    member: String,
    time_ms: u64,
    value: Value,
}

/// If `listing` proves exactly one contract's entry in the registry, returns that entry. Returns
/// `None` for the governance contract.
pub(super) fn registry_entry(listing: &Listing) -> Option<ContractEntry> {
    let [Record { value: RecordValue::Plain(value), .. }] = listing.records() else { return None };
    let entry: ContractEntry = cbor::decode(value).ok()?;
    let is_registry_key = RegistryKey::contract(&entry.name).ok()? == listing.prefix;
    (is_registry_key && entry.id != GOVERNANCE_CONTRACT).then_some(entry)
}

/// Returns contracts by id. A contract is included if the bundle proves both its entry in the
/// registry, which has its name, and some of its state.
pub(super) fn proven_contracts(bundle: &ProofBundle) -> BTreeMap<u32, ContractEntry> {
    let has_state = |id: u32| bundle.listings().any(|it| it.prefix.contract() == id);
    let entries = bundle.listings().filter_map(registry_entry);
    entries.filter(|it| has_state(it.id)).map(|it| (it.id, it)).collect()
}

impl ShownState {
    pub(super) fn new(listing: &Listing, contract: &ContractEntry) -> ShownState {
        let content = Vec::from_iter(listing.records().iter().map(|record| {
            let values = encoded_values(record).into_iter().map(|it| ByteVec::from(it.to_vec()));
            (&record.key, Vec::from_iter(values))
        }));
        ShownState {
            contract: contract.name.clone(),
            contract_id: contract.id,
            contract_version: contract.version,
            code_hash: contract.code_hash.to_hex(),
            prefix: key_to_json(listing.prefix.components()),
            entries: listing.records().iter().map(shown_entry).collect(),
            fingerprint: sha256(&[&cbor::encode(&content)]).to_hex(),
        }
    }

    pub(super) fn subject(&self) -> String {
        format!("state of contract {}", output::plain(&self.contract))
    }

    pub(super) fn answer(&self) -> String {
        let prefix = to_line(&self.prefix);
        let fingerprint = output::short(&self.fingerprint);
        match self.entries.len() {
            0 => format!("ABSENT: no key begins with {prefix}"),
            count => format!("Keys that begin with {prefix}: {count} (fingerprint {fingerprint})"),
        }
    }

    pub(super) fn print(&self) {
        let contract = output::plain(&self.contract);
        let prefix = to_line(&self.prefix);
        let count = self.entries.len();
        output::line(format_args!(
            "All keys of contract {contract} that begin with {prefix}: {count}"
        ));
        self.entries.iter().for_each(print_entry);
        output::line(format_args!(
            "At the time of the proof, {contract} had version {} and the module {}",
            self.contract_version, self.code_hash
        ));
    }
}

fn shown_entry(record: &Record) -> ShownEntry {
    let key = key_to_json(record.key.components());
    let shown_log_entry = |entry: &RecordLogEntry| ShownLogEntry {
        transaction: entry.transaction.to_hex(),
        member: entry.member.clone(),
        time_ms: entry.time_ms,
        value: to_json(&entry.payload),
    };
    match &record.value {
        RecordValue::Plain(value) => ShownEntry::Plain { key, value: to_json(value) },
        RecordValue::Log(entries) => {
            ShownEntry::Log { key, log: entries.iter().map(shown_log_entry).collect() }
        }
    }
}

fn print_entry(entry: &ShownEntry) {
    match entry {
        ShownEntry::Plain { key, value } => {
            output::line(format_args!("  {} = {}", to_line(key), to_line(value)));
        }
        ShownEntry::Log { key, log } => {
            output::line(format_args!("  {} is a record log:", to_line(key)));
            for ShownLogEntry { member, time_ms, value, .. } in log {
                let time = output::time(*time_ms);
                output::line(format_args!("    {time} UTC, {member}: {}", to_line(value)));
            }
        }
    }
}
