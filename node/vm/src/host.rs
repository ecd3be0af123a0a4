//! The [`Host`] trait, through which a contract accesses its state, reads its context and emits
//! events. The execution layer implements the trait on an overlay of the state.
//!
//! A contract's state has two kinds of keys: a *plain key* holds one value, and a *record log*
//! holds an append-only list of entries.

use precinto_protocol::{
    call::CallContext,
    host::{Refusal, StateItem},
};

/// The reason why a host function ends the call instead of returning to the contract.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum HostError {
    /// The call fails in the same way on every node.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// This node cannot continue, because its storage failed. The call has no outcome.
    #[error("{0}")]
    Fatal(String),
}

/// The state of the called contract, its context and events.
///
/// A key is an encoded sequence of components. The host receives it exactly as the contract passed
/// it, so it is not yet prefixed with the contract's id. The implementation must refuse an invalid
/// key with [`Refusal::KeyInvalid`]. It must refuse a plain key that is used as a record log, or
/// the reverse, with [`Refusal::KindMismatch`]. The engine checks all other limits before it calls
/// the host: sizes, the number and format of events, and that queries do not write.
pub trait Host {
    /// Returns the call's context: the caller, the time and the channel.
    fn context(&self) -> &CallContext;

    /// Returns the value of a plain key.
    fn state_get(&mut self, key: &[u8]) -> Result<Option<Vec<u8>>, HostError>;

    /// Sets a plain key.
    fn state_set(&mut self, key: &[u8], value: &[u8]) -> Result<(), HostError>;

    /// Removes a plain key; no effect if it is absent.
    fn state_remove(&mut self, key: &[u8]) -> Result<(), HostError>;

    /// Returns at most `limit` plain keys with this prefix (which may be empty), in order. If
    /// `after` is not empty, the page starts strictly after it. The page ends early if the next
    /// item would make its keys and values exceed `MAX_SCAN_BYTES`, but the first item is always
    /// included.
    fn state_scan(
        &mut self,
        prefix: &[u8],
        after: &[u8],
        limit: u32,
    ) -> Result<Vec<StateItem>, HostError>;

    /// Appends an entry to a record log, and returns the new number of entries. The host stores the
    /// height, index, time, transaction id and member with the payload.
    fn log_append(&mut self, key: &[u8], payload: &[u8]) -> Result<u64, HostError>;

    /// The encoded `RecordLogEntry` with this index, if there is one.
    fn log_read(&mut self, key: &[u8], index: u64) -> Result<Option<Vec<u8>>, HostError>;

    /// The number of entries of a record log, 0 if there is none.
    fn log_len(&mut self, key: &[u8]) -> Result<u64, HostError>;

    /// Emits an event.
    fn emit(&mut self, topic: &str, payload: &[u8]) -> Result<(), HostError>;
}
