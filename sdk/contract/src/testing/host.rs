//! The host's side of one call, in memory.

use alloc::{
    collections::BTreeMap,
    string::{String, ToString},
    vec::Vec,
};
use core::{cell::Cell, ops::Bound};

use precinto_protocol::{
    call::CallContext,
    cbor,
    hash::{Hash, sha256},
    host::{MAX_SCAN_BYTES, MAX_SCAN_ITEMS, Refusal, StateItem, is_topic},
    keys::PublicKey,
    limits::{MAX_EVENT_BYTES, MAX_EVENTS, MAX_STATE_VALUE_BYTES},
    state::{RecordLogEntry, StateKey},
};

use super::Failure;
use crate::{Host, Key, Rejection};

#[derive(Clone, PartialEq)]
enum Entry {
    Plain(Vec<u8>),
    Log(Vec<Vec<u8>>),
}

/// The state, context and events of one call, with the same limits and checks as on a node.
///
/// A contract uses this type through the [`Host`] trait, whose methods cannot return errors. A
/// refused operation therefore returns a default value, and the call fails once the contract
/// returns. Adapters for a WASM engine use the methods that are named after the module's imports,
/// such as [`MockHost::state_get`]. These methods return refusals directly.
#[derive(Clone)]
pub struct MockHost {
    context: CallContext,
    read_only: bool,
    entries: BTreeMap<Vec<u8>, Entry>,
    events: Vec<(String, Vec<u8>)>,
    first_refusal: Cell<Option<Refusal>>,
}

impl MockHost {
    /// Creates a host with an empty state.
    pub fn new(context: CallContext) -> MockHost {
        MockHost {
            context,
            read_only: false,
            entries: BTreeMap::new(),
            events: Vec::new(),
            first_refusal: Cell::new(None),
        }
    }

    /// Returns the host for another call, with a copy of this state and no events.
    #[must_use]
    pub fn next_call(&self, context: CallContext, read_only: bool) -> MockHost {
        MockHost {
            context,
            read_only,
            entries: self.entries.clone(),
            events: Vec::new(),
            first_refusal: Cell::new(None),
        }
    }

    /// Whether both hosts hold the same keys, values and record logs.
    pub fn has_state_of(&self, other: &MockHost) -> bool {
        self.entries == other.entries
    }

    /// Returns the events emitted in this call, as (topic, payload).
    pub fn events(&self) -> &[(String, Vec<u8>)] {
        &self.events
    }

    /// Returns the final result of the call: the contract's `result`, unless the host refused an
    /// operation.
    ///
    /// # Errors
    /// The first refusal, or the contract's rejection.
    pub fn finish(&self, result: Result<Vec<u8>, Rejection>) -> Result<Vec<u8>, Failure> {
        match self.first_refusal.get() {
            Some(refusal) => Err(refusal.into()),
            None => result.map_err(Failure::from),
        }
    }

    /// Returns the context of the call.
    pub fn call_context(&self) -> &CallContext {
        &self.context
    }

    /// Implements the import `state_get`.
    ///
    /// # Errors
    /// A [`Refusal`] if the host refuses the operation. The same applies to the other imports.
    pub fn state_get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, Refusal> {
        match self.entries.get(self.check_key(key)?) {
            None => Ok(None),
            Some(Entry::Plain(value)) => Ok(Some(value.clone())),
            Some(Entry::Log(_)) => Err(Refusal::KindMismatch),
        }
    }

    /// Implements the import `state_set`.
    pub fn state_set(&mut self, key: &[u8], value: &[u8]) -> Result<(), Refusal> {
        self.check_write(value.len())?;
        // This read fails if the key is invalid or holds a record log.
        self.state_get(key)?;
        self.entries.insert(key.into(), Entry::Plain(value.into()));
        Ok(())
    }

    /// Implements the import `state_remove`.
    pub fn state_remove(&mut self, key: &[u8]) -> Result<(), Refusal> {
        self.check_write(0)?;
        // This read fails if the key is invalid or holds a record log.
        self.state_get(key)?;
        self.entries.remove(key);
        Ok(())
    }

    /// Implements the import `state_scan`.
    pub fn state_scan(
        &self,
        prefix: &[u8],
        after: &[u8],
        limit: u32,
    ) -> Result<Vec<StateItem>, Refusal> {
        for key in [prefix, after] {
            if !key.is_empty() {
                self.check_key(key)?;
            }
        }
        let from = match after.is_empty() || after < prefix {
            true => Bound::Included(prefix),
            false => Bound::Excluded(after),
        };
        let mut page_bytes = 0;
        let page = self
            .entries
            .range::<[u8], _>((from, Bound::Unbounded))
            .take_while(|(key, _)| key.starts_with(prefix))
            .filter_map(|(key, entry)| match entry {
                Entry::Plain(value) => Some(StateItem { key: key.clone(), value: value.clone() }),
                Entry::Log(_) => None,
            })
            .take(limit.min(MAX_SCAN_ITEMS) as usize)
            .take_while(|item| {
                let is_first = page_bytes == 0;
                page_bytes += item.key.len() + item.value.len();
                is_first || page_bytes <= MAX_SCAN_BYTES
            });
        Ok(page.collect())
    }

    /// Implements the import `log_append`.
    pub fn log_append(&mut self, key: &[u8], payload: &[u8]) -> Result<u64, Refusal> {
        self.check_write(payload.len())?;
        // This read fails if the key is invalid or holds a plain value.
        self.log_len(key)?;
        let entry = cbor::encode(&self.record_log_entry(payload));
        let log = self.entries.entry(key.into()).or_insert_with(|| Entry::Log(Vec::new()));
        match log {
            Entry::Log(entries) => {
                entries.push(entry);
                Ok(entries.len() as u64)
            }
            Entry::Plain(_) => Err(Refusal::KindMismatch),
        }
    }

    /// Implements the import `log_read`: returns the encoded entry.
    pub fn log_read(&self, key: &[u8], index: u64) -> Result<Option<Vec<u8>>, Refusal> {
        let entries = self.log_entries(key)?;
        Ok(usize::try_from(index).ok().and_then(|index| entries.get(index)).cloned())
    }

    /// Implements the import `log_len`.
    pub fn log_len(&self, key: &[u8]) -> Result<u64, Refusal> {
        self.log_entries(key).map(|entries| entries.len() as u64)
    }

    /// Implements the import `emit`.
    pub fn emit_event(&mut self, topic: &str, payload: &[u8]) -> Result<(), Refusal> {
        self.check_write(0)?;
        if !is_topic(topic.as_bytes()) {
            return Err(Refusal::TopicInvalid);
        }
        if payload.len() > MAX_EVENT_BYTES {
            return Err(Refusal::EventTooLarge);
        }
        if self.events.len() >= MAX_EVENTS {
            return Err(Refusal::TooManyEvents);
        }
        self.events.push((topic.to_string(), payload.into()));
        Ok(())
    }

    fn log_entries(&self, key: &[u8]) -> Result<&[Vec<u8>], Refusal> {
        match self.entries.get(self.check_key(key)?) {
            None => Ok(&[]),
            Some(Entry::Log(entries)) => Ok(entries),
            Some(Entry::Plain(_)) => Err(Refusal::KindMismatch),
        }
    }

    fn record_log_entry(&self, payload: &[u8]) -> RecordLogEntry {
        let author = self.context.author();
        RecordLogEntry {
            height: self.context.height,
            index: self.context.index,
            time_ms: self.context.time_ms,
            transaction: self.context.transaction.map(|id| id.0).unwrap_or_default(),
            member: author.map(|signer| signer.member.clone()).unwrap_or_default(),
            payload: payload.into(),
        }
    }

    fn check_key<'k>(&self, key: &'k [u8]) -> Result<&'k [u8], Refusal> {
        if key.is_empty() {
            return Err(Refusal::KeyInvalid);
        }
        StateKey::from_suffix(self.context.contract, key).map_err(|_| Refusal::KeyInvalid)?;
        Ok(key)
    }

    /// Refuses a write in a read-only call, and a value that is too large. `value_bytes` is 0 for
    /// an operation that stores no value in the state.
    fn check_write(&self, value_bytes: usize) -> Result<(), Refusal> {
        if self.read_only {
            return Err(Refusal::ReadOnly);
        }
        if value_bytes > MAX_STATE_VALUE_BYTES {
            return Err(Refusal::ValueTooLarge);
        }
        Ok(())
    }

    /// Returns the value, or the default after a refusal. The call's first refusal is recorded.
    fn or_record_refusal<T: Default>(&self, result: Result<T, Refusal>) -> T {
        result.unwrap_or_else(|refusal| {
            self.first_refusal.set(self.first_refusal.get().or(Some(refusal)));
            T::default()
        })
    }
}

impl Host for MockHost {
    fn context(&self) -> CallContext {
        self.context.clone()
    }

    fn get(&self, key: &Key) -> Option<Vec<u8>> {
        self.or_record_refusal(self.state_get(key.as_bytes()))
    }

    fn set(&mut self, key: &Key, value: &[u8]) {
        let result = self.state_set(key.as_bytes(), value);
        self.or_record_refusal(result);
    }

    fn remove(&mut self, key: &Key) {
        let result = self.state_remove(key.as_bytes());
        self.or_record_refusal(result);
    }

    fn scan(&self, prefix: &Key, after: Option<&Key>, limit: u32) -> Vec<(Key, Vec<u8>)> {
        let after = after.map_or(&[][..], Key::as_bytes);
        let page = self.or_record_refusal(self.state_scan(prefix.as_bytes(), after, limit));
        page.into_iter().map(|item| (Key::from_encoded(item.key), item.value)).collect()
    }

    fn log_append(&mut self, key: &Key, payload: &[u8]) -> u64 {
        let result = MockHost::log_append(self, key.as_bytes(), payload);
        self.or_record_refusal(result)
    }

    fn log_read(&self, key: &Key, index: u64) -> Option<RecordLogEntry> {
        let entry = self.or_record_refusal(MockHost::log_read(self, key.as_bytes(), index))?;
        Some(cbor::decode(&entry).expect("encoded by this host"))
    }

    fn log_len(&self, key: &Key) -> u64 {
        self.or_record_refusal(MockHost::log_len(self, key.as_bytes()))
    }

    fn emit(&mut self, topic: &str, payload: &[u8]) {
        let result = self.emit_event(topic, payload);
        self.or_record_refusal(result);
    }

    fn sha256(&self, data: &[u8]) -> Hash {
        sha256(&[data])
    }

    fn verify_signature(&self, key: &[u8; 32], message: &[u8], signature: &[u8; 64]) -> bool {
        PublicKey::from_bytes(key).is_ok_and(|key| key.verify(message, signature))
    }
}
