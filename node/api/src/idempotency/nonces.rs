//! The nonces of calls that have an idempotency key. Each nonce contains a digest of the key, so
//! any node of the member can find an earlier attempt in the ledger.
//!
//! ```text
//! nonce = key (7 bytes) | request (3) | position (2) | MARKER (4)
//! ```
//! The first two parts are digests keyed with the account's secret seed, so other members cannot
//! confirm a guess of the key or the request.

use std::collections::BTreeMap;

use precinto_member::store::KeyedRequest;
use precinto_ports::{
    NodePort,
    keyed::{KEY_BYTES, MARKER, Nonce},
};
use precinto_protocol::transaction::TransactionId;

use crate::error::ApiError;

/// Combined length of the key digest and the request digest, in bytes.
const DIGEST_BYTES: usize = 10;

/// The special position that marks a command: a request with one call, whose response is that
/// call's transaction.
pub(super) const COMMAND_POSITION: u16 = u16::MAX;

/// The nonces of one request.
#[derive(Clone, Copy)]
pub(super) struct Nonces([u8; DIGEST_BYTES]);

/// The calls of one request that are in the blocks which this node has executed.
pub(super) struct ExecutedCalls {
    /// The transactions, by the positions of their calls.
    pub(super) calls: BTreeMap<u16, TransactionId>,
    /// The period that could not be searched, in ledger time. The node lacks those blocks because
    /// it started from a snapshot.
    pub(super) unsearched_period: Option<std::ops::RangeInclusive<u64>>,
}

impl Nonces {
    /// Derives the nonces from the digests of a request's key and content.
    pub(super) fn new(KeyedRequest { key, content }: &KeyedRequest) -> Nonces {
        Nonces(std::array::from_fn(
            |index| if index < KEY_BYTES { key.0[index] } else { content.0[index] },
        ))
    }

    /// Returns the nonce of the call at `position` within the request.
    pub(super) fn at(&self, position: u16) -> Nonce {
        let nonce = [&self.0[..], &position.to_be_bytes(), &MARKER].concat();
        nonce.try_into().expect("the parts have 16 bytes")
    }

    /// Looks the key up in the blocks that the node has executed.
    ///
    /// # Errors
    /// `idempotency-key-reused` if the key's transactions belong to another request.
    pub(super) async fn find_executed_calls(
        &self,
        node: &dyn NodePort,
    ) -> Result<ExecutedCalls, ApiError> {
        let lookup = node.keyed_calls(std::array::from_fn(|index| self.0[index])).await?;
        let mut calls = BTreeMap::new();
        for (nonce, id) in lookup.calls {
            if nonce[..DIGEST_BYTES] != self.0 {
                return Err(super::key_reused_error());
            }
            calls.insert(u16::from_be_bytes([nonce[DIGEST_BYTES], nonce[DIGEST_BYTES + 1]]), id);
        }
        Ok(ExecutedCalls { calls, unsearched_period: lookup.unsearched_ms })
    }
}
