//! Reads a contract's record log from the state, without running the contract.

use precinto_core::StatePort;
use precinto_execution::{Registry, StateView};
use precinto_protocol::{
    cbor,
    state::{RecordLogEntry, StateKey},
};
use precinto_storage::LedgerView;

/// Returns the length of a record log, and its entries from `since_ms` on, newest first. A caller
/// that needs only the length passes `u64::MAX`, and then no entry is read.
pub(super) fn read(
    view: LedgerView,
    contract: &str,
    key: &[Vec<u8>],
    since_ms: u64,
) -> anyhow::Result<(u64, Vec<RecordLogEntry>)> {
    let state = StatePort(view);
    let Some(contract) = Registry::new(&state).contract(contract)? else {
        return Ok((0, Vec::new()));
    };
    let key = key.iter().try_fold(StateKey::new(contract.id), |key, part| key.component(part))?;
    let length = state.record_log(&key)?.map_or(0, |it| it.size());
    let mut entries = Vec::new();
    for index in (0..length).rev().take_while(|_| since_ms < u64::MAX) {
        let entry = state.0.record_log_entry(key.as_bytes(), index)?;
        entries.extend(entry.map(|bytes| cbor::decode::<RecordLogEntry>(&bytes)).transpose()?);
    }
    entries.retain(|it| it.time_ms >= since_ms);
    Ok((length, entries))
}
