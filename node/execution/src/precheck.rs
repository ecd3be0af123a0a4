//! Decoding and signature checks. They need no state, so a thread pool runs them ahead of the apply thread.
//!
//! A key id is the hash of its key, so the validity of a signature *under a key id* does not depend on the state.
//! Whether that key may sign is checked later, against the state. A node therefore verifies each signature once, at
//! endorsement or admission, and reuses the result when the signature appears in a block.

use std::{
    collections::{BTreeMap, BTreeSet},
    mem,
    sync::{Mutex, PoisonError, RwLock},
};

use minicbor::bytes::ByteVec;
use precinto_protocol::{
    block::{Block, BlockContent},
    hash::{Hash, sha256},
    identity::KeyId,
    keys::{PublicKey, Signature, SigningKey},
    statement::Statement,
    transaction::{Transaction, TransactionError, TransactionId, endorsement_digest},
};

use crate::key_tables::KeyTables;

/// Parsed keys kept: at about 250 bytes each, four megabytes; more identities than sign at a time
/// in any network.
pub const MAX_CACHED_KEYS: usize = 16_384;

/// Minimum number of valid signatures remembered: one for each item that may wait for a block at one
/// node. At 32 bytes each, twice as many take some six megabytes.
const MIN_KNOWN_SIGNATURES: usize = 65_536;

/// Parsed public keys by id, tables for the most used keys, and the signatures that were found valid.
/// Parsing decompresses a curve point, which costs a fifth of a signature check.
#[derive(Default)]
pub struct KeyCache {
    keys: RwLock<BTreeMap<KeyId, PublicKey>>,
    tables: KeyTables,
    known: Mutex<KnownSignatures>,
}

/// Digests of valid signatures, in two generations. A digest covers key, message and signature.
#[derive(Default)]
struct KnownSignatures {
    newest: BTreeSet<Hash>,
    before: BTreeSet<Hash>,
}

impl KnownSignatures {
    fn contains(&self, digest: &Hash) -> bool {
        self.newest.contains(digest) || self.before.contains(digest)
    }

    fn insert(&mut self, digest: Hash) {
        if self.newest.len() >= MIN_KNOWN_SIGNATURES {
            self.before = mem::take(&mut self.newest);
        }
        self.newest.insert(digest);
    }
}

impl KeyCache {
    /// An empty cache.
    pub fn new() -> KeyCache {
        KeyCache::default()
    }

    /// The key with this id, if it is here.
    pub fn get(&self, id: &KeyId) -> Option<PublicKey> {
        self.keys.read().unwrap_or_else(PoisonError::into_inner).get(id).copied()
    }

    /// The key with this id, whose bytes are known. `None` if they are no sound Ed25519 key or
    /// have another id.
    pub fn resolve(&self, id: &KeyId, bytes: &[u8; 32]) -> Option<PublicKey> {
        if let Some(key) = self.get(id) {
            return Some(key);
        }
        let key = PublicKey::from_bytes(bytes).ok().filter(|key| key.key_id() == *id)?;
        let mut keys = self.keys.write().unwrap_or_else(PoisonError::into_inner);
        if keys.len() >= MAX_CACHED_KEYS {
            // Those in use come back at once.
            keys.clear();
        }
        keys.insert(*id, key);
        Some(key)
    }

    /// Returns the verdict of [`PublicKey::verify`], faster for a frequently used key or for a valid
    /// signature that was checked recently.
    pub fn verify(&self, key: &PublicKey, message: &[u8], signature: &Signature) -> bool {
        let digest = message_digest(key, message, signature);
        self.check_once(digest, || Some(self.tables.verify(key, message, signature))) == Some(true)
    }

    /// Signs with this node's own key, and remembers the signature as valid.
    pub fn sign(&self, key: &SigningKey, message: &[u8]) -> Signature {
        let signature = key.sign(message);
        self.check_once(message_digest(&key.public(), message, &signature), || Some(true));
        signature
    }

    /// Whether the author signed the statement with this id. `None` if the signature is not known and
    /// `key` does not return the author's key.
    fn verify_author(
        &self,
        statement: &Statement,
        id: &TransactionId,
        key: impl FnOnce() -> Option<PublicKey>,
    ) -> Option<bool> {
        // The id covers the key id and the message, so the statement is not hashed a second time.
        let digest = sha256(&[b"s", id.0.as_bytes(), statement.signature()]);
        self.check_once(digest, || {
            let key = key()?;
            Some(statement.verify_with(&key.to_bytes(), &|_, message, signature| {
                self.tables.verify(&key, message, signature)
            }))
        })
    }

    /// Runs `check` unless the signature with this digest is known, and remembers a valid signature.
    fn check_once(&self, digest: Hash, check: impl FnOnce() -> Option<bool>) -> Option<bool> {
        let known = || self.known.lock().unwrap_or_else(PoisonError::into_inner);
        if known().contains(&digest) {
            return Some(true);
        }
        let valid = check()?;
        if valid {
            known().insert(digest);
        }
        Some(valid)
    }
}

fn message_digest(key: &PublicKey, message: &[u8], signature: &Signature) -> Hash {
    sha256(&[b"m", &key.to_bytes(), signature, message])
}

/// A block's item, decoded and with its signatures checked as far as their keys were known.
pub struct Prechecked {
    pub(crate) content: Result<Checked, TransactionError>,
}

impl Prechecked {
    /// Returns the transaction and its id, or `None` if the item is malformed. Its signatures may be invalid.
    pub fn transaction(&self) -> Option<(&TransactionId, &Transaction)> {
        self.content.as_ref().ok().map(|checked| (&checked.id, &checked.transaction))
    }
}

/// A transaction and what is known about its signatures: `None` where the key was not cached.
pub(crate) struct Checked {
    pub(crate) id: TransactionId,
    pub(crate) transaction: Transaction,
    author: Option<bool>,
    endorsers: Vec<Option<bool>>,
}

/// Decodes an item and checks the signatures whose keys are in `keys`, except those known to be
/// valid. The same for every state, so it may run on any thread at any time before the block is
/// executed.
pub fn precheck(item: &[u8], keys: &KeyCache) -> Prechecked {
    let content = Transaction::decode(item)
        .map(|transaction| Checked::new(transaction.id(), transaction, keys));
    Prechecked { content }
}

/// Does the work of [`precheck`] for a caller that has already decoded `item`.
///
/// `transaction` must come from [`Transaction::decode`] of `item`, and `id` from [`Transaction::id`],
/// never from a peer or a client: valid signatures are remembered by id.
pub fn precheck_decoded(
    item: &[u8],
    transaction: Transaction,
    id: TransactionId,
    keys: &KeyCache,
) -> Prechecked {
    debug_assert!(transaction.encode() == item && transaction.id() == id);
    Prechecked { content: Ok(Checked::new(id, transaction, keys)) }
}

impl Checked {
    /// Checks the signatures whose keys are in `keys`.
    fn new(id: TransactionId, transaction: Transaction, keys: &KeyCache) -> Checked {
        let statement = &transaction.statement;
        let author = keys.verify_author(statement, &id, || keys.get(&statement.key_id()));
        let digest = || endorsement_digest(&id, statement.call().contract_version);
        let endorsers = transaction
            .endorsements
            .iter()
            .map(|e| Some(keys.verify(&keys.get(&e.key_id)?, digest().as_bytes(), &e.signature)))
            .collect();
        Checked { id, transaction, author, endorsers }
    }

    /// Whether the author signed, given the public key that the state has under its key id.
    pub(crate) fn is_signed(&self, public_key: &[u8; 32], keys: &KeyCache) -> bool {
        let statement = &self.transaction.statement;
        self.author.unwrap_or_else(|| {
            let key = || keys.resolve(&statement.key_id(), public_key);
            keys.verify_author(statement, &self.id, key) == Some(true)
        })
    }

    /// Whether endorser `index` signed, given the public key that the state has under its key id.
    pub(crate) fn is_endorsed(&self, index: usize, public_key: &[u8; 32], keys: &KeyCache) -> bool {
        self.endorsers[index].unwrap_or_else(|| {
            let endorsement = &self.transaction.endorsements[index];
            let version = self.transaction.statement.call().contract_version;
            let digest = endorsement_digest(&self.id, version);
            let signature: &Signature = &endorsement.signature;
            keys.resolve(&endorsement.key_id, public_key)
                .is_some_and(|key| keys.verify(&key, digest.as_bytes(), signature))
        })
    }
}

/// A block ready to be executed.
pub struct PreparedBlock {
    pub(crate) block: Block,
    pub(crate) content: BlockContent,
    pub(crate) items: Vec<Prechecked>,
}

impl PreparedBlock {
    /// Prechecks every item on this thread.
    pub fn new(block: Block, keys: &KeyCache) -> PreparedBlock {
        let each = |items: &[ByteVec]| items.iter().map(|item| precheck(item, keys)).collect();
        PreparedBlock::prechecked_by(block, each)
    }

    /// Has the block's items prechecked by `check`, which may use several threads: it answers for
    /// each of them with [`precheck`], in their order.
    ///
    /// # Panics
    /// If it does not answer for all of them.
    pub fn prechecked_by(
        block: Block,
        check: impl FnOnce(&[ByteVec]) -> Vec<Prechecked>,
    ) -> PreparedBlock {
        let content = block.content();
        let items = check(&content.items);
        assert_eq!(items.len(), content.items.len(), "every item of a block is prechecked");
        PreparedBlock { block, content, items }
    }

    /// The block.
    pub fn block(&self) -> &Block {
        &self.block
    }
}

#[cfg(test)]
mod tests {
    use precinto_protocol::{statement::Call, transaction::Endorsement};

    use super::*;

    fn item(key: &SigningKey, nonce: u8) -> Vec<u8> {
        let call = Call {
            channel: Hash::ZERO,
            contract: "aeo".into(),
            contract_version: 1,
            method: "certify".into(),
            args: vec![],
            nonce: [nonce; 16],
            expires_ms: 0,
            on_behalf: None,
        };
        Transaction::new(Statement::sign(call, key)).encode()
    }

    fn author(item: &[u8], keys: &KeyCache) -> Option<bool> {
        precheck(item, keys).content.unwrap().author
    }

    #[test]
    fn an_item_is_known_again_by_every_byte_of_it() {
        let (key, keys) = (SigningKey::from_seed(&[1; 32]), KeyCache::new());
        let good = item(&key, 1);
        assert_eq!(author(&good, &keys), None, "nothing is known without the key");
        keys.resolve(&key.key_id(), &key.public().to_bytes());
        assert_eq!(author(&good, &keys), Some(true));
        // Now without the key: only what was found good is known.
        keys.keys.write().unwrap().clear();
        assert_eq!(author(&good, &keys), Some(true));
        assert_eq!(author(&item(&key, 2), &keys), None);
        let mut forged = good.clone();
        // The statement's signature stands before the empty array of endorsements.
        let last = forged.len() - 2;
        forged[last] ^= 1;
        assert_eq!(author(&forged, &keys), None);
        keys.resolve(&key.key_id(), &key.public().to_bytes());
        assert_eq!(author(&forged, &keys), Some(false));
        assert_eq!(author(&forged, &keys), Some(false), "a bad one is never remembered");
    }

    #[test]
    fn a_known_signature_vouches_for_no_other_key_message_or_endorsement() {
        let [author, endorser] = [1, 2].map(|seed| SigningKey::from_seed(&[seed; 32]));
        let keys = KeyCache::new();
        for key in [&author, &endorser] {
            keys.resolve(&key.key_id(), &key.public().to_bytes());
        }
        let id = Transaction::decode(&item(&author, 1)).unwrap().id();
        let digest = endorsement_digest(&id, 1);
        let good = keys.sign(&endorser, digest.as_bytes());
        let remembered = message_digest(&endorser.public(), digest.as_bytes(), &good);
        assert!(keys.known.lock().unwrap().contains(&remembered));
        assert!(endorser.public().verify(digest.as_bytes(), &good));
        assert!(keys.verify(&endorser.public(), digest.as_bytes(), &good));
        assert!(!keys.verify(&author.public(), digest.as_bytes(), &good));
        let mut forged = good;
        forged[40] ^= 1;
        for (nonce, signature, valid) in [(1, good, true), (1, forged, false), (2, good, false)] {
            let mut transaction = Transaction::decode(&item(&author, nonce)).unwrap();
            transaction.endorsements.push(Endorsement { key_id: endorser.key_id(), signature });
            let (bytes, id) = (transaction.encode(), transaction.id());
            let decoded = precheck_decoded(&bytes, transaction.clone(), id, &keys);
            for item in [decoded, precheck(&bytes, &keys)] {
                assert_eq!(item.transaction(), Some((&id, &transaction)));
                let checked = item.content.unwrap();
                assert_eq!((checked.author, checked.endorsers), (Some(true), vec![Some(valid)]));
            }
        }
        assert_eq!(precheck(&[0x80], &keys).transaction(), None);
    }

    #[test]
    fn the_newest_signatures_are_remembered_and_memory_is_bounded() {
        let mut known = KnownSignatures::default();
        let digest = |n: usize| sha256(&[&n.to_be_bytes()]);
        let count = 3 * MIN_KNOWN_SIGNATURES;
        for n in 0..count {
            known.insert(digest(n));
        }
        assert!((count - MIN_KNOWN_SIGNATURES..count).all(|n| known.contains(&digest(n))));
        assert!(known.newest.len() + known.before.len() <= 2 * MIN_KNOWN_SIGNATURES);
        assert!(!known.contains(&digest(0)));
    }

    /// Otherwise a wrong entry of the registry would decide what a precheck finds.
    #[test]
    fn a_key_is_kept_only_under_its_own_id() {
        let [mine, other] = [1, 2].map(|seed| SigningKey::from_seed(&[seed; 32]).public());
        let keys = KeyCache::new();
        assert_eq!(keys.resolve(&mine.key_id(), &other.to_bytes()), None);
        assert_eq!(keys.get(&mine.key_id()), None);
        assert_eq!(keys.resolve(&mine.key_id(), &mine.to_bytes()), Some(mine));
        assert_eq!(keys.get(&mine.key_id()), Some(mine));
    }
}
