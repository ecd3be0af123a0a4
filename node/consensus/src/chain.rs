//! Tracks the chain of blocks alongside the Raft log, and checks that a new block is a valid
//! successor.

use std::collections::{BTreeMap, VecDeque};

use precinto_protocol::{
    block::{Block, BlockError, Origin},
    hash::Hash,
    identity::KeyId,
    keys::PublicKey,
    limits::MAX_CLOCK_AHEAD_MS,
};
use raft::eraftpb::Entry;

use crate::{log::SnapshotMark, mutated::mutated};

/// The position in the Raft log up to which a ledger has executed entries.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Applied {
    /// The index of the last executed entry, or 0 if there is none.
    pub index: u64,
    /// Term of the entry at that index; 0 at index 0.
    pub term: u64,
    /// Content hash of the last block at or before that index, or [`Hash::ZERO`] if there is none.
    pub content: Hash,
    /// That block's Unix time in milliseconds, or the genesis time if there is no block.
    pub time_ms: u64,
}

impl Applied {
    /// Returns the index and term of the applied entry.
    pub fn mark(&self) -> SnapshotMark {
        SnapshotMark { index: self.index, term: self.term }
    }

    fn link(&self) -> Link {
        Link { content: self.content, time_ms: self.time_ms }
    }
}

/// The reason why a block was not appended.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum BlockRefusal {
    /// The block cannot be decoded, or its signature is invalid.
    #[error(transparent)]
    Invalid(#[from] BlockError),
    /// The ledger, term or index in the block's signed header does not match the log entry.
    #[error("signed for a different ledger, term or log index")]
    WrongPosition,
    /// The block does not link to the previous block.
    #[error("does not link to the previous block")]
    BrokenChain,
    /// The block's time is not later than the previous block's time.
    #[error("time is not later than the previous block's time")]
    TimeNotIncreasing,
    /// The block's time is too far ahead of this node's clock, so one of the two clocks is wrong.
    #[error("time is {ahead_ms} ms ahead of this node's clock")]
    ClockAhead {
        /// Milliseconds by which the block is ahead of this node's clock.
        ahead_ms: u64,
    },
    /// The block's signing key does not belong to any node in this replica's registry.
    #[error("signed by {0}, which is not a voter's key")]
    UnknownLeader(KeyId),
}

/// A block's content hash and time, against which the next block is checked.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Link {
    pub(crate) content: Hash,
    pub(crate) time_ms: u64,
}

impl Link {
    pub(crate) fn from_block(block: &Block) -> Link {
        Link { content: block.header.content, time_ms: block.time_ms() }
    }
}

/// Maps each log index above the applied index to the last block at or before it.
pub(crate) struct Chain {
    /// The applied index.
    base_index: u64,
    /// The last block at or before `base_index`.
    base: Link,
    /// The entries above the applied index. Element `i` is for index `base_index + 1 + i`.
    entries: VecDeque<ChainEntry>,
}

/// The chain's state at one log index.
struct ChainEntry {
    /// The last block at or before this index.
    link: Link,
    /// Whether the entry at this index is itself a block.
    is_block: bool,
}

impl Chain {
    pub(crate) fn new(applied: &Applied) -> Chain {
        Chain { base_index: applied.index, base: applied.link(), entries: VecDeque::new() }
    }

    pub(crate) fn last_index(&self) -> u64 {
        self.base_index + self.entries.len() as u64
    }

    /// Returns the last block in the log.
    pub(crate) fn last_block(&self) -> Link {
        self.entries.back().map_or(self.base, |entry| entry.link)
    }

    /// Returns the last block at or before `index`, which must be between the applied index and the
    /// last index.
    pub(crate) fn last_block_at(&self, index: u64) -> Link {
        match index - self.base_index {
            0 => self.base,
            offset => self.entries[offset as usize - 1].link,
        }
    }

    /// Sets the entry at `index`, and drops all later entries. `None` is an entry without a block.
    pub(crate) fn set(&mut self, index: u64, block: Option<Link>) {
        assert!(
            self.base_index < index && index <= self.last_index() + 1,
            "a new entry must be above the applied index and leave no gap"
        );
        self.entries.truncate((index - self.base_index - 1) as usize);
        let link = block.unwrap_or(self.last_block());
        self.entries.push_back(ChainEntry { link, is_block: block.is_some() });
    }

    /// Drops the entries up to `applied`, which have been executed.
    pub(crate) fn drop_applied(&mut self, applied: &Applied) {
        assert!(
            self.last_block_at(applied.index) == applied.link(),
            "the ledger executed another block at index {} than the log holds",
            applied.index,
        );
        self.entries.drain(..(applied.index - self.base_index) as usize);
        self.base_index = applied.index;
        self.base = applied.link();
    }

    /// Returns the number of blocks above `index`.
    pub(crate) fn blocks_above(&self, index: u64) -> usize {
        let skip = index.saturating_sub(self.base_index) as usize;
        self.entries.iter().skip(skip).filter(|entry| entry.is_block).count()
    }
}

/// The replica state that is needed to verify a block.
pub(crate) struct Verifier<'a> {
    /// The channel and epoch for which a block must be signed.
    pub(crate) origin: Origin,
    pub(crate) keys: &'a BTreeMap<KeyId, PublicKey>,
    pub(crate) now_ms: u64,
    /// A quorum is assumed to have accepted the blocks up to this index, so their times are not
    /// compared with this node's clock.
    pub(crate) quorum_accepted_index: u64,
}

impl Verifier<'_> {
    /// Checks that the block in `entry` may follow `previous`. Cheap checks come first.
    pub(crate) fn check(&self, entry: &Entry, previous: Link) -> Result<Link, BlockRefusal> {
        let block = Block::decode(&entry.data)?;
        let header = &block.header;
        if (header.origin, header.term, header.raft_index) != (self.origin, entry.term, entry.index)
        {
            return Err(BlockRefusal::WrongPosition);
        }
        if header.previous != previous.content {
            return Err(BlockRefusal::BrokenChain);
        }
        let link = Link::from_block(&block);
        if link.time_ms <= previous.time_ms {
            return Err(BlockRefusal::TimeNotIncreasing);
        }
        let ahead_ms = link.time_ms.saturating_sub(self.now_ms);
        let is_too_far_ahead = ahead_ms > MAX_CLOCK_AHEAD_MS && !mutated("accept-far-time");
        if entry.index > self.quorum_accepted_index && is_too_far_ahead {
            return Err(BlockRefusal::ClockAhead { ahead_ms });
        }
        let key = self.keys.get(&header.leader);
        block.verify(key.ok_or(BlockRefusal::UnknownLeader(header.leader))?)?;
        Ok(link)
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;
    use precinto_protocol::{
        block::{BlockContent, BlockPlace},
        keys::SigningKey,
    };

    const PREVIOUS: Link = Link { content: Hash([5; 32]), time_ms: 1_000 };
    const ORIGIN: Origin = Origin { channel: Hash([1; 32]), epoch: 0 };

    fn applied(index: u64, link: Link) -> Applied {
        Applied { index, term: 1, content: link.content, time_ms: link.time_ms }
    }

    fn link(n: u8) -> Link {
        Link { content: Hash([n; 32]), time_ms: u64::from(n) }
    }

    fn key() -> SigningKey {
        SigningKey::from_seed(&[1; 32])
    }

    fn place() -> BlockPlace {
        BlockPlace { origin: ORIGIN, term: 2, raft_index: 7, previous: PREVIOUS.content }
    }

    fn check(place: BlockPlace, time_ms: u64, key: &SigningKey) -> Result<Link, BlockRefusal> {
        let data = Block::sign(&BlockContent::new(time_ms, vec![]), place, key).encode();
        check_bytes(data, 6)
    }

    fn check_bytes(data: Vec<u8>, quorum_accepted_index: u64) -> Result<Link, BlockRefusal> {
        let public_key = key().public();
        let keys = BTreeMap::from([(public_key.key_id(), public_key)]);
        let verifier =
            Verifier { origin: ORIGIN, keys: &keys, now_ms: 2_000, quorum_accepted_index };
        verifier.check(&Entry { index: 7, term: 2, data, ..Entry::default() }, PREVIOUS)
    }

    #[test]
    fn a_block_is_valid_only_at_its_signed_position() {
        assert!(check(place(), 1_001, &key()).is_ok());
        let wrong_positions = [
            BlockPlace { term: 1, ..place() },
            BlockPlace { raft_index: 8, ..place() },
            BlockPlace { origin: Origin { epoch: 1, ..ORIGIN }, ..place() },
        ];
        for place in wrong_positions {
            assert_eq!(check(place, 1_001, &key()), Err(BlockRefusal::WrongPosition));
        }
        let other_chain = BlockPlace { previous: Hash::ZERO, ..place() };
        assert_eq!(check(other_chain, 1_001, &key()), Err(BlockRefusal::BrokenChain));
    }

    #[test]
    fn time_increases_and_stays_near_this_clock() {
        assert_eq!(check(place(), 1_000, &key()), Err(BlockRefusal::TimeNotIncreasing));
        let latest = 2_000 + MAX_CLOCK_AHEAD_MS;
        assert!(check(place(), latest, &key()).is_ok());
        let refusal = BlockRefusal::ClockAhead { ahead_ms: MAX_CLOCK_AHEAD_MS + 1 };
        assert_eq!(check(place(), latest + 1, &key()), Err(refusal));
        let block = Block::sign(&BlockContent::new(latest + 1, vec![]), place(), &key());
        assert!(check_bytes(block.encode(), 7).is_ok(), "a quorum accepted it already");
    }

    #[test]
    fn only_a_voters_signature_counts() {
        let unknown_key = SigningKey::from_seed(&[2; 32]);
        let refusal = BlockRefusal::UnknownLeader(unknown_key.key_id());
        assert_eq!(check(place(), 1_001, &unknown_key), Err(refusal));
        let mut forged = Block::sign(&BlockContent::new(1_001, vec![]), place(), &key());
        forged.signature[0] ^= 1;
        let refusal = BlockRefusal::Invalid(BlockError::BadSignature);
        assert_eq!(check_bytes(forged.encode(), 6), Err(refusal));
        assert_matches!(check_bytes(vec![0x80], 6), Err(BlockRefusal::Invalid(_)));
    }

    #[test]
    fn an_empty_entry_maps_to_the_previous_block() {
        let mut chain = Chain::new(&applied(3, link(1)));
        chain.set(4, None);
        chain.set(5, Some(link(2)));
        chain.set(6, None);
        assert_eq!(
            (chain.last_block_at(3), chain.last_block_at(4), chain.last_block_at(5)),
            (link(1), link(1), link(2))
        );
        assert_eq!((chain.last_block(), chain.last_index()), (link(2), 6));
        assert_eq!(
            (chain.blocks_above(0), chain.blocks_above(4), chain.blocks_above(5)),
            (1, 1, 0)
        );
    }

    #[test]
    fn dropping_applied_and_replaced_entries_retains_the_entries_between() {
        let mut chain = Chain::new(&applied(0, link(0)));
        for n in 1..=4 {
            chain.set(n, Some(link(n as u8)));
        }
        chain.drop_applied(&applied(1, link(1)));
        chain.set(3, Some(link(9)));
        assert_eq!(
            (chain.last_index(), chain.last_block(), chain.last_block_at(2)),
            (3, link(9), link(2))
        );
    }

    #[test]
    #[should_panic(expected = "another block")]
    fn executing_another_block_stops_the_node() {
        let mut chain = Chain::new(&applied(0, link(0)));
        chain.set(1, Some(link(1)));
        chain.drop_applied(&applied(1, link(2)));
    }
}
