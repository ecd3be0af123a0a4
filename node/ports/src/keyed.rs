//! Types for looking up calls by idempotency key in a node's blocks. The lookup covers calls signed
//! by any node of the member.

use std::ops::RangeInclusive;

use precinto_protocol::transaction::TransactionId;

/// The nonce of a call. For a call with an idempotency key, it is derived from that key.
pub type Nonce = [u8; 16];

/// Length of the nonce prefix that identifies the account and the idempotency key, in bytes.
pub const KEY_BYTES: usize = 7;

/// The nonce suffix that marks a keyed call, which is a call made with an idempotency key.
pub const MARKER: [u8; 4] = *b"\xF7key";

/// The executed calls that share one idempotency key.
#[derive(Debug, Default)]
pub struct KeyedCalls {
    /// For each nonce, the committed transaction, or else the last rejected one. A rejection with
    /// `not-newest` does not count, because the node may sign that call again.
    pub calls: Vec<(Nonce, TransactionId)>,
    /// The ledger time from which the node knows every keyed call.
    pub since_ms: u64,
    /// The part of the retention period that could not be searched, in ledger time. The node lacks
    /// those blocks because it started from a snapshot.
    pub unsearched_ms: Option<RangeInclusive<u64>>,
}
