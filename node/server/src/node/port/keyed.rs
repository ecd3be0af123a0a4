//! An index of this member's *keyed calls*: calls with an idempotency key. It covers the last day's
//! blocks, so that any of the member's nodes can recognize a repeated write. The index is in
//! memory, and catches up with the ledger when a request looks up a key.

use std::collections::{BTreeMap, VecDeque};

use anyhow::Context;
use precinto_ports::{
    codes,
    keyed::{KEY_BYTES, KeyedCalls, MARKER, Nonce},
    limits::KEY_RETENTION,
};
use precinto_protocol::{
    block::Block,
    cbor,
    outcome::{Outcome, OutcomeRecord},
    transaction::{Transaction, TransactionId},
};
use precinto_storage::{BlockSummary, LedgerView};

use crate::node::services::search::last_height_until;

/// Maximum number of calls in the index, which then takes about 30 MB.
const MAX_CALLS: usize = 250_000;

/// One call of [`KeyIndex::index_next`] stops after this many blocks and transactions, so that
/// other requests can run while the index loads.
const MAX_ITEMS_PER_STEP: u32 = 5_000;

const RETENTION_MS: u64 = KEY_RETENTION.as_millis() as u64;

/// The height and the ledger time of a block.
#[derive(Clone, Copy, Default)]
struct BlockMark {
    height: u64,
    time_ms: u64,
}

/// An executed transaction that carried a keyed call.
#[derive(Clone, Copy)]
struct Call {
    id: TransactionId,
    is_committed: bool,
}

/// The index of the member's recent keyed calls, by nonce.
#[derive(Default)]
pub(in crate::node) struct KeyIndex {
    /// The block of the snapshot from which the ledger starts; all later blocks are stored. The
    /// value is all zeros if the node has every block, and `None` before the first request.
    base: Option<BlockMark>,
    /// The last block that was examined.
    last_indexed: BlockMark,
    /// The call of each nonce. A committed call is never replaced.
    calls: BTreeMap<Nonce, Call>,
    /// The nonces with their ledger times, oldest first.
    eviction_queue: VecDeque<(u64, Nonce)>,
    /// Ledger time of the last call that was evicted, because it expired or the index was full.
    last_evicted_ms: u64,
}

impl KeyIndex {
    /// Indexes the next batch of blocks. Returns `true` once the index has caught up with `view`.
    pub(super) fn index_next(&mut self, view: &LedgerView, member: &str) -> anyhow::Result<bool> {
        let Some(head) = view.head()?.map(|it| it.block) else { return Ok(true) };
        if head.height <= self.last_indexed.height && self.base.is_some_and(|base| base.height == 0)
        {
            return Ok(true);
        }
        // Rebuild the index when the base changes. Installing a snapshot raises the base, and
        // fetching the earlier history lowers it.
        let base = view.base_height()?;
        if self.base.is_none_or(|known| known.height != base) {
            let base_ms = view.summary(base)?.filter(|_| base > 0).map_or(0, |it| it.time_ms);
            let start_height =
                last_height_until(view, base + 1, head.time_ms.saturating_sub(RETENTION_MS))?;
            let base = Some(BlockMark { height: base, time_ms: base_ms });
            let last_indexed = BlockMark { height: start_height, time_ms: head.time_ms };
            *self = KeyIndex { base, last_indexed, ..KeyIndex::default() };
        }
        let mut examined = 0;
        while self.last_indexed.height < head.height && examined < MAX_ITEMS_PER_STEP {
            let summary =
                view.summary(self.last_indexed.height + 1)?.context("a block is missing")?;
            if summary.outcome_count > 0 {
                self.index_block(view, &summary, member)?;
            }
            examined += 1 + summary.outcome_count;
            self.last_indexed = BlockMark { height: summary.height, time_ms: summary.time_ms };
        }
        Ok(self.last_indexed.height >= head.height)
    }

    fn index_block(
        &mut self,
        view: &LedgerView,
        summary: &BlockSummary,
        member: &str,
    ) -> anyhow::Result<()> {
        // The nonce of a keyed call ends with `MARKER`. Encoded data that does not contain the
        // marker therefore holds no keyed call, and need not be decoded.
        let has_marker = |bytes: &[u8]| memchr::memmem::find(bytes, &MARKER).is_some();
        let block = view.shared_block(summary.height)?.context("a block is missing")?;
        if !has_marker(&block) {
            return Ok(());
        }
        let items = Block::decode(&block)?.content().items;
        for stored in view.outcomes(summary.height, 0, summary.outcome_count as usize)? {
            let record: OutcomeRecord = cbor::decode(&stored.bytes)?;
            let item = items.get(record.index as usize).context("a block lacks an item")?;
            let is_version_conflict =
                matches!(&record.outcome, Outcome::Rejected { code } if code == codes::NOT_NEWEST);
            if record.member != member || is_version_conflict || !has_marker(item) {
                continue;
            }
            let nonce = Transaction::decode(item)?.statement.call().nonce;
            if nonce.ends_with(&MARKER) {
                let is_committed = record.outcome == Outcome::Committed;
                let call = Call { id: TransactionId(stored.id), is_committed };
                self.add(summary.time_ms, nonce, call);
            }
        }
        Ok(())
    }

    fn add(&mut self, time_ms: u64, nonce: Nonce, call: Call) {
        while let Some(&(oldest_ms, oldest)) = self.eviction_queue.front()
            && (oldest_ms + RETENTION_MS < time_ms || self.eviction_queue.len() >= MAX_CALLS)
        {
            self.eviction_queue.pop_front();
            self.calls.remove(&oldest);
            self.last_evicted_ms = oldest_ms;
        }
        let indexed_call = self.calls.entry(nonce).or_insert_with(|| {
            self.eviction_queue.push_back((time_ms, nonce));
            call
        });
        if !indexed_call.is_committed {
            *indexed_call = call;
        }
    }

    /// Returns the calls whose nonces start with `key`, which is derived from an idempotency key.
    pub(super) fn find(&self, key: [u8; KEY_BYTES]) -> KeyedCalls {
        let first: Nonce = std::array::from_fn(|position| key.get(position).copied().unwrap_or(0));
        let calls = self.calls.range(first..).take_while(|(nonce, _)| nonce.starts_with(&key));
        let start_ms = self.last_indexed.time_ms.saturating_sub(RETENTION_MS);
        let base_ms = self.base.map_or(0, |base| base.time_ms);
        KeyedCalls {
            calls: calls.map(|(nonce, call)| (*nonce, call.id)).collect(),
            since_ms: start_ms.max(base_ms).max(self.last_evicted_ms),
            unsearched_ms: (base_ms > start_ms).then_some(start_ms..=base_ms),
        }
    }
}

#[cfg(test)]
mod tests {
    use precinto_protocol::hash::Hash;

    use super::*;

    fn id(number: u8) -> TransactionId {
        TransactionId(Hash([number; 32]))
    }

    #[test]
    fn a_key_maps_to_its_committed_transaction_for_the_retention_period() {
        let mut index = KeyIndex::default();
        for (time_ms, key, call) in [
            (5, 1, Call { id: id(1), is_committed: false }),
            (6, 1, Call { id: id(2), is_committed: true }),
            (7, 1, Call { id: id(3), is_committed: false }),
            (8, 2, Call { id: id(4), is_committed: true }),
        ] {
            index.add(time_ms, [key; 16], call);
        }
        index.add(5 + RETENTION_MS, [3; 16], Call { id: id(5), is_committed: true });
        assert_eq!(index.find([1; KEY_BYTES]).calls, [([1; 16], id(2))]);
        index.add(6 + RETENTION_MS, [4; 16], Call { id: id(6), is_committed: true });
        let found = [1, 2].map(|key| index.find([key; KEY_BYTES]));
        assert_eq!((found[0].calls.len(), found[1].calls.len(), found[1].since_ms), (0, 1, 5));
    }
}
