//! The host side of one contract call. It gives the contract its state and the call's context, and
//! collects the contract's writes and events.

use precinto_protocol::{
    call::CallContext,
    cbor,
    host::{MAX_SCAN_BYTES, MAX_SCAN_ITEMS, Refusal, StateItem},
    log::Frontier,
    outcome::Event,
    state::{EntryKind, RecordLogEntry, StateKey},
};
use precinto_vm::{Host, HostError};

use crate::{
    overlay::{Changes, Overlay},
    view::{StateView, ViewError},
};

/// The host interface for one contract call. Every key that the contract passes is prefixed with
/// the contract's id, so the contract cannot access other keys.
pub(crate) struct CallHost<'a> {
    context: CallContext,
    /// The contract's name. Its numeric id is `context.contract`.
    contract: &'a str,
    overlay: Overlay<'a>,
    events: Vec<Event>,
}

impl<'a> CallHost<'a> {
    pub(crate) fn new(
        context: CallContext,
        contract: &'a str,
        state: &'a dyn StateView,
    ) -> CallHost<'a> {
        CallHost { context, contract, overlay: Overlay::new(state), events: Vec::new() }
    }

    /// Returns the call's state changes and events.
    pub(crate) fn into_effects(self) -> (Changes, Vec<Event>) {
        (self.overlay.into_changes(), self.events)
    }

    fn with_contract_prefix(&self, suffix: &[u8]) -> Result<StateKey, HostError> {
        StateKey::from_suffix(self.context.contract, suffix)
            .map_err(|_| HostError::Refused(Refusal::KeyInvalid))
    }

    /// Returns the full key of an entry. `suffix` must have at least one component.
    fn full_key(&self, suffix: &[u8]) -> Result<StateKey, HostError> {
        if suffix.is_empty() {
            return Err(Refusal::KeyInvalid.into());
        }
        self.with_contract_prefix(suffix)
    }

    /// Returns the full key of an entry to write. Fails if the key holds an entry of another kind.
    fn writable_key(&self, suffix: &[u8], kind: EntryKind) -> Result<StateKey, HostError> {
        let key = self.full_key(suffix)?;
        match self.overlay.kind(&key).map_err(fatal)? {
            Some(stored_kind) if stored_kind != kind => Err(Refusal::KindMismatch.into()),
            _ => Ok(key),
        }
    }

    /// Fails if `key` holds a plain value where the contract expects a record log. Called only
    /// after a read found nothing, so that a successful read costs one lookup.
    fn require_no_plain_value(&self, key: &StateKey) -> Result<(), HostError> {
        match self.overlay.get(key).map_err(fatal)? {
            Some(_) => Err(Refusal::KindMismatch.into()),
            None => Ok(()),
        }
    }

    fn record_log(&self, key: &StateKey) -> Result<Option<Frontier>, HostError> {
        self.overlay.record_log(key).map_err(fatal)
    }
}

fn fatal(error: ViewError) -> HostError {
    HostError::Fatal(error.to_string())
}

impl Host for CallHost<'_> {
    fn context(&self) -> &CallContext {
        &self.context
    }

    fn state_get(&mut self, key: &[u8]) -> Result<Option<Vec<u8>>, HostError> {
        let key = self.full_key(key)?;
        let value = self.overlay.get(&key).map_err(fatal)?;
        if value.is_none() && self.record_log(&key)?.is_some() {
            return Err(Refusal::KindMismatch.into());
        }
        Ok(value)
    }

    fn state_set(&mut self, key: &[u8], value: &[u8]) -> Result<(), HostError> {
        let key = self.writable_key(key, EntryKind::Plain)?;
        self.overlay.set(key, value.to_vec());
        Ok(())
    }

    fn state_remove(&mut self, key: &[u8]) -> Result<(), HostError> {
        let key = self.writable_key(key, EntryKind::Plain)?;
        self.overlay.remove(key);
        Ok(())
    }

    fn state_scan(
        &mut self,
        prefix: &[u8],
        after: &[u8],
        limit: u32,
    ) -> Result<Vec<StateItem>, HostError> {
        let prefix = self.with_contract_prefix(prefix)?;
        let after = if after.is_empty() { None } else { Some(self.with_contract_prefix(after)?) };
        let limit = limit.min(MAX_SCAN_ITEMS) as usize;
        let page = self.overlay.scan(&prefix, after.as_ref(), limit).map_err(fatal)?;
        let mut bytes = 0;
        let items = page
            .into_iter()
            .map(|(key, value)| StateItem { key: key.suffix().to_vec(), value })
            .take_while(|item| {
                let is_first = bytes == 0;
                bytes += item.key.len() + item.value.len();
                is_first || bytes <= MAX_SCAN_BYTES
            });
        Ok(items.collect())
    }

    fn log_append(&mut self, key: &[u8], payload: &[u8]) -> Result<u64, HostError> {
        let key = self.writable_key(key, EntryKind::RecordLog)?;
        let context = &self.context;
        let (Some(transaction), Some(author)) = (context.transaction, context.author()) else {
            return Err(Refusal::ReadOnly.into());
        };
        let entry = RecordLogEntry {
            height: context.height,
            index: context.index,
            time_ms: context.time_ms,
            transaction: transaction.0,
            member: author.member.clone(),
            payload: payload.to_vec(),
        };
        self.overlay.append(key, cbor::encode(&entry)).map_err(fatal)
    }

    fn log_read(&mut self, key: &[u8], index: u64) -> Result<Option<Vec<u8>>, HostError> {
        let key = self.full_key(key)?;
        let entry = self.overlay.record_log_entry(&key, index).map_err(fatal)?;
        if entry.is_none() {
            self.require_no_plain_value(&key)?;
        }
        Ok(entry)
    }

    fn log_len(&mut self, key: &[u8]) -> Result<u64, HostError> {
        let key = self.full_key(key)?;
        let Some(log) = self.record_log(&key)? else {
            self.require_no_plain_value(&key)?;
            return Ok(0);
        };
        Ok(log.size())
    }

    fn emit(&mut self, topic: &str, payload: &[u8]) -> Result<(), HostError> {
        self.events.push(Event {
            contract: self.contract.to_owned(),
            topic: topic.to_owned(),
            payload: payload.to_vec(),
        });
        Ok(())
    }
}
