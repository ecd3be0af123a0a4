//! Decoding and signature checks. They need no state, so a thread pool runs them ahead of the apply
//! thread.
//!
//! A key id is the hash of its key, so the validity of a signature *under a key id* does not depend
//! on the state. Whether that key may sign is checked later, against the state. A node therefore
//! verifies each signature once, at endorsement or admission, and reuses the result when the
//! signature appears in a block.

use std::{
    collections::{BTreeMap, BTreeSet},
    mem,
};

use minicbor::bytes::ByteVec;
use parking_lot::{Mutex, RwLock};
use precinto_protocol::{
    block::{Block, BlockContent},
    hash::{Hash, sha256},
    identity::KeyId,
    keys::{PublicKey, Signature, SigningKey},
    statement::Statement,
    transaction::{Transaction, TransactionError, TransactionId, endorsement_digest},
};

use crate::key_tables::KeyTables;

/// Maximum number of cached parsed keys. At about 250 bytes each, they take 4 MB. The limit exceeds
/// the number of identities that sign at the same time in any network.
pub const MAX_CACHED_KEYS: usize = 16_384;

/// Minimum number of recent valid signatures that the cache retains: one for each item that may be
/// pending at one node. The cache has two generations of this size, and stores each signature as a
/// 32-byte digest. That takes about 6 MB.
const MIN_KNOWN_SIGNATURES: usize = 65_536;

/// A cache of parsed public keys by id, precomputed tables for the most used keys, and verified
/// signatures. Parsing a key decompresses a curve point, which costs a fifth of a signature check.
#[derive(Default)]
pub struct KeyCache {
    keys: RwLock<BTreeMap<KeyId, PublicKey>>,
    tables: KeyTables,
    valid_signatures: Mutex<KnownSignatures>,
}

/// Digests of valid signatures, in two generations. A digest covers key, message and signature.
#[derive(Default)]
struct KnownSignatures {
    newest: BTreeSet<Hash>,
    previous: BTreeSet<Hash>,
}

impl KnownSignatures {
    fn contains(&self, digest: &Hash) -> bool {
        self.newest.contains(digest) || self.previous.contains(digest)
    }

    fn insert(&mut self, digest: Hash) {
        if self.newest.len() >= MIN_KNOWN_SIGNATURES {
            self.previous = mem::take(&mut self.newest);
        }
        self.newest.insert(digest);
    }
}

impl KeyCache {
    /// An empty cache.
    pub fn new() -> KeyCache {
        KeyCache::default()
    }

    /// Returns the key with this id, if it is cached.
    pub fn get(&self, id: &KeyId) -> Option<PublicKey> {
        self.keys.read().get(id).copied()
    }

    /// Returns the cached key with this id, or else parses `bytes` and caches the key. Returns
    /// `None` if the parsed bytes are not a valid Ed25519 key or have a different id.
    pub fn resolve(&self, id: &KeyId, bytes: &[u8; 32]) -> Option<PublicKey> {
        if let Some(key) = self.get(id) {
            return Some(key);
        }
        let key = PublicKey::from_bytes(bytes).ok().filter(|key| key.key_id() == *id)?;
        let mut keys = self.keys.write();
        if keys.len() >= MAX_CACHED_KEYS {
            // Evict all keys. Any key that is still in use is cached again at its next use.
            keys.clear();
        }
        keys.insert(*id, key);
        Some(key)
    }

    /// Returns the same result as [`PublicKey::verify`], but faster for a frequently used key or
    /// for a valid signature that was checked recently.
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

    /// Returns whether the author signed the statement with this id. Returns `None` if the
    /// signature is not cached and `key` does not return the author's key.
    fn verify_author(
        &self,
        statement: &Statement,
        id: &TransactionId,
        key: impl FnOnce() -> Option<PublicKey>,
    ) -> Option<bool> {
        // The transaction id is already a hash over the key id and the signed message. The cache's
        // digest therefore uses the id, which avoids hashing the statement again.
        let digest = sha256(&[b"s", id.0.as_bytes(), statement.signature()]);
        self.check_once(digest, || {
            let key = key()?;
            Some(statement.verify_with(&key.to_bytes(), &|_, message, signature| {
                self.tables.verify(&key, message, signature)
            }))
        })
    }

    /// Runs `check` unless the signature with this digest is cached as valid. Caches a valid
    /// signature.
    fn check_once(&self, digest: Hash, check: impl FnOnce() -> Option<bool>) -> Option<bool> {
        if self.valid_signatures.lock().contains(&digest) {
            return Some(true);
        }
        let valid = check()?;
        if valid {
            self.valid_signatures.lock().insert(digest);
        }
        Some(valid)
    }
}

fn message_digest(key: &PublicKey, message: &[u8], signature: &Signature) -> Hash {
    sha256(&[b"m", &key.to_bytes(), signature, message])
}

/// A decoded block item with the results of its signature checks. A check is deferred if the
/// signer's key is not cached.
pub struct PrecheckedItem {
    pub(crate) content: Result<CheckedTransaction, TransactionError>,
}

impl PrecheckedItem {
    /// Returns the transaction and its id, or `None` if the item is malformed. The transaction's
    /// signatures might be invalid.
    pub fn transaction(&self) -> Option<(&TransactionId, &Transaction)> {
        self.content.as_ref().ok().map(|checked| (&checked.id, &checked.transaction))
    }
}

/// A transaction and the results of its signature checks. A result is `None` if the key was not
/// cached.
pub(crate) struct CheckedTransaction {
    pub(crate) id: TransactionId,
    pub(crate) transaction: Transaction,
    author_signature_valid: Option<bool>,
    endorsements_valid: Vec<Option<bool>>,
}

/// Decodes an item and verifies the signatures whose keys are in `keys`, except those already
/// cached as valid. The result does not depend on the state, so this function may run on any thread
/// at any time before the block is executed.
pub fn precheck(item: &[u8], keys: &KeyCache) -> PrecheckedItem {
    let content = Transaction::decode(item)
        .map(|transaction| CheckedTransaction::new(transaction.id(), transaction, keys));
    PrecheckedItem { content }
}

/// Like [`precheck`], for a caller that has already decoded `item`.
///
/// The caller must compute `transaction` from `item` with [`Transaction::decode`], and `id` with
/// [`Transaction::id`]. Never take them from a peer or a client: valid signatures are cached by id,
/// so a false id could skip verification.
pub fn precheck_decoded(
    item: &[u8],
    transaction: Transaction,
    id: TransactionId,
    keys: &KeyCache,
) -> PrecheckedItem {
    debug_assert!(transaction.encode() == item && transaction.id() == id);
    PrecheckedItem { content: Ok(CheckedTransaction::new(id, transaction, keys)) }
}

impl CheckedTransaction {
    /// Checks the signatures whose keys are in `keys`.
    fn new(id: TransactionId, transaction: Transaction, keys: &KeyCache) -> CheckedTransaction {
        let statement = &transaction.statement;
        let author_signature_valid =
            keys.verify_author(statement, &id, || keys.get(&statement.key_id()));
        let digest = || endorsement_digest(&id, statement.call().contract_version);
        let endorsements_valid = transaction
            .endorsements
            .iter()
            .map(|endorsement| {
                let key = keys.get(&endorsement.key_id)?;
                Some(keys.verify(&key, digest().as_bytes(), &endorsement.signature))
            })
            .collect();
        CheckedTransaction { id, transaction, author_signature_valid, endorsements_valid }
    }

    /// Returns whether the author's signature is valid. `public_key` is the key that the state
    /// stores under the author's key id.
    pub(crate) fn is_signed(&self, public_key: &[u8; 32], keys: &KeyCache) -> bool {
        let statement = &self.transaction.statement;
        self.author_signature_valid.unwrap_or_else(|| {
            let key = || keys.resolve(&statement.key_id(), public_key);
            keys.verify_author(statement, &self.id, key) == Some(true)
        })
    }

    /// Returns whether the signature of endorser `index` is valid. `public_key` is the key that the
    /// state stores under that endorser's key id.
    pub(crate) fn is_endorsed(&self, index: usize, public_key: &[u8; 32], keys: &KeyCache) -> bool {
        self.endorsements_valid[index].unwrap_or_else(|| {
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
    pub(crate) items: Vec<PrecheckedItem>,
}

impl PreparedBlock {
    /// Prechecks every item on this thread.
    pub fn new(block: Block, keys: &KeyCache) -> PreparedBlock {
        let precheck_all =
            |items: &[ByteVec]| items.iter().map(|item| precheck(item, keys)).collect();
        PreparedBlock::prechecked_by(block, precheck_all)
    }

    /// Prechecks the block's items with `check`, which may use several threads. `check` must return
    /// the result of [`precheck`] for each item, in the order of the items.
    ///
    /// # Panics
    /// If `check` does not return exactly one result for each item.
    pub fn prechecked_by(
        block: Block,
        check: impl FnOnce(&[ByteVec]) -> Vec<PrecheckedItem>,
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

    fn precheck_author(item: &[u8], keys: &KeyCache) -> Option<bool> {
        precheck(item, keys).content.unwrap().author_signature_valid
    }

    #[test]
    fn a_cached_signature_matches_only_the_identical_item() {
        let key = SigningKey::from_seed(&[1; 32]);
        let keys = KeyCache::new();
        let good = item(&key, 1);
        assert_eq!(precheck_author(&good, &keys), None, "the check needs a cached key");
        keys.resolve(&key.key_id(), &key.public().to_bytes());
        assert_eq!(precheck_author(&good, &keys), Some(true));
        // Without the key, only a signature that was already verified has a result.
        keys.keys.write().clear();
        assert_eq!(precheck_author(&good, &keys), Some(true));
        assert_eq!(precheck_author(&item(&key, 2), &keys), None);
        let mut forged = good.clone();
        // The statement's signature is directly before the empty array of endorsements.
        let last = forged.len() - 2;
        forged[last] ^= 1;
        assert_eq!(precheck_author(&forged, &keys), None);
        keys.resolve(&key.key_id(), &key.public().to_bytes());
        assert_eq!(precheck_author(&forged, &keys), Some(false));
        assert_eq!(
            precheck_author(&forged, &keys),
            Some(false),
            "an invalid signature is never cached"
        );
    }

    #[test]
    fn a_cached_signature_matches_no_other_key_message_or_endorsement() {
        let [author, endorser] = [1, 2].map(|seed| SigningKey::from_seed(&[seed; 32]));
        let keys = KeyCache::new();
        for key in [&author, &endorser] {
            keys.resolve(&key.key_id(), &key.public().to_bytes());
        }
        let id = Transaction::decode(&item(&author, 1)).unwrap().id();
        let digest = endorsement_digest(&id, 1);
        let good = keys.sign(&endorser, digest.as_bytes());
        let remembered = message_digest(&endorser.public(), digest.as_bytes(), &good);
        assert!(keys.valid_signatures.lock().contains(&remembered));
        assert!(endorser.public().verify(digest.as_bytes(), &good));
        assert!(keys.verify(&endorser.public(), digest.as_bytes(), &good));
        assert!(!keys.verify(&author.public(), digest.as_bytes(), &good));
        let mut forged = good;
        forged[40] ^= 1;
        for (nonce, signature, valid) in [(1, good, true), (1, forged, false), (2, good, false)] {
            let mut transaction = Transaction::decode(&item(&author, nonce)).unwrap();
            transaction.endorsements.push(Endorsement { key_id: endorser.key_id(), signature });
            let bytes = transaction.encode();
            let id = transaction.id();
            let decoded = precheck_decoded(&bytes, transaction.clone(), id, &keys);
            for item in [decoded, precheck(&bytes, &keys)] {
                assert_eq!(item.transaction(), Some((&id, &transaction)));
                let checked = item.content.unwrap();
                assert_eq!(
                    (checked.author_signature_valid, checked.endorsements_valid),
                    (Some(true), vec![Some(valid)])
                );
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
        assert!(known.newest.len() + known.previous.len() <= 2 * MIN_KNOWN_SIGNATURES);
        assert!(!known.contains(&digest(0)));
    }

    /// If a key were cached under another id, a wrong registry entry could decide the result of a
    /// precheck.
    #[test]
    fn a_key_is_cached_only_under_its_own_id() {
        let [key, other] = [1, 2].map(|seed| SigningKey::from_seed(&[seed; 32]).public());
        let keys = KeyCache::new();
        assert_eq!(keys.resolve(&key.key_id(), &other.to_bytes()), None);
        assert_eq!(keys.get(&key.key_id()), None);
        assert_eq!(keys.resolve(&key.key_id(), &key.to_bytes()), Some(key));
        assert_eq!(keys.get(&key.key_id()), Some(key));
    }
}
