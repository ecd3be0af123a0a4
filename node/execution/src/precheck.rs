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
    transaction::{Endorsement, Transaction, TransactionError, TransactionId, endorsement_digest},
};

use crate::key_tables::{KeyTables, SignedMessage};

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
        let signed = SignedMessage { key: *key, message: message.into(), signature: *signature };
        self.verify_all([signed])[0]
    }

    /// Like [`KeyCache::verify`] for each signature, but faster than separate calls.
    pub fn verify_all(&self, signed: impl IntoIterator<Item = SignedMessage>) -> Vec<bool> {
        let mut checks = Checks::new(self);
        for it in signed {
            checks.add(message_digest(&it.key, &it.message, &it.signature), || Some(it));
        }
        checks.finish().into_iter().map(|it| it == Some(true)).collect()
    }

    /// Signs with this node's own key, and remembers the signature as valid.
    pub fn sign(&self, key: &SigningKey, message: &[u8]) -> Signature {
        let signature = key.sign(message);
        self.valid_signatures.lock().insert(message_digest(&key.public(), message, &signature));
        signature
    }
}

/// Collects signatures, and verifies together those that are not cached as valid.
struct Checks<'a> {
    keys: &'a KeyCache,
    /// The result of each signature; `None` if it is open, or if its key is unknown.
    results: Vec<Option<bool>>,
    open: Vec<SignedMessage>,
    /// For each open signature, its index in `results` and its digest.
    places: Vec<(usize, Hash)>,
}

impl<'a> Checks<'a> {
    fn new(keys: &'a KeyCache) -> Checks<'a> {
        Checks { keys, results: Vec::new(), open: Vec::new(), places: Vec::new() }
    }

    /// Adds the signature with this digest. Calls `signed` unless the signature is cached as valid.
    fn add(&mut self, digest: Hash, signed: impl FnOnce() -> Option<SignedMessage>) {
        let is_known = self.keys.valid_signatures.lock().contains(&digest);
        if !is_known && let Some(signed) = signed() {
            self.open.push(signed);
            self.places.push((self.results.len(), digest));
        }
        self.results.push(is_known.then_some(true));
    }

    /// Adds the author's signature of the statement with this id. `key` returns the author's key.
    fn add_author(
        &mut self,
        statement: &Statement,
        id: &TransactionId,
        key: impl FnOnce() -> Option<PublicKey>,
    ) {
        // The transaction id is already a hash over the key id and the signed message. The cache's
        // digest therefore uses the id, which avoids hashing the statement again.
        let signature = *statement.signature();
        self.add(sha256(&[b"s", id.0.as_bytes(), &signature]), || {
            Some(SignedMessage { key: key()?, message: statement.signed_bytes(), signature })
        });
    }

    /// Adds the author's signature, and then those of the endorsers.
    fn add_transaction(&mut self, id: &TransactionId, transaction: &Transaction) {
        let keys = self.keys;
        let statement = &transaction.statement;
        self.add_author(statement, id, || keys.get(&statement.key_id()));
        for Endorsement { key_id, signature } in &transaction.endorsements {
            let Some(key) = keys.get(key_id) else {
                self.results.push(None);
                continue;
            };
            let digest = endorsement_digest(id, statement.call().contract_version);
            let message = digest.as_bytes();
            self.add(message_digest(&key, message, signature), || {
                Some(SignedMessage { key, message: message.into(), signature: *signature })
            });
        }
    }

    /// Returns the results in the order of addition, and caches the valid signatures.
    fn finish(mut self) -> Vec<Option<bool>> {
        let verdicts = self.keys.tables.verify_all(&self.open);
        for ((index, digest), is_valid) in self.places.into_iter().zip(verdicts) {
            self.results[index] = Some(is_valid);
            if is_valid {
                self.keys.valid_signatures.lock().insert(digest);
            }
        }
        self.results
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
    precheck_all([item], keys).pop().expect("every item has a result")
}

/// Like [`precheck`] for each item, but faster than separate calls.
pub fn precheck_all<'a>(
    items: impl IntoIterator<Item = &'a [u8]>,
    keys: &KeyCache,
) -> Vec<PrecheckedItem> {
    let decode = |item| Transaction::decode(item).map(|it| (it.id(), it));
    let decoded = Vec::from_iter(items.into_iter().map(decode));
    let mut checks = Checks::new(keys);
    for (id, transaction) in decoded.iter().flatten() {
        checks.add_transaction(id, transaction);
    }
    let mut results = checks.finish().into_iter();
    let mut with_results =
        |(id, transaction)| CheckedTransaction::new(id, transaction, &mut results);
    decoded.into_iter().map(|it| PrecheckedItem { content: it.map(&mut with_results) }).collect()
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
    let mut checks = Checks::new(keys);
    checks.add_transaction(&id, &transaction);
    let mut results = checks.finish().into_iter();
    PrecheckedItem { content: Ok(CheckedTransaction::new(id, transaction, &mut results)) }
}

impl CheckedTransaction {
    /// Takes the results that [`Checks::add_transaction`] has added for this transaction.
    fn new(
        id: TransactionId,
        transaction: Transaction,
        results: &mut impl Iterator<Item = Option<bool>>,
    ) -> CheckedTransaction {
        let author_signature_valid = results.next().expect("the author's signature has a result");
        let endorsements_valid = results.take(transaction.endorsements.len()).collect();
        CheckedTransaction { id, transaction, author_signature_valid, endorsements_valid }
    }

    /// Returns whether the author's signature is valid. `public_key` is the key that the state
    /// stores under the author's key id.
    pub(crate) fn is_signed(&self, public_key: &[u8; 32], keys: &KeyCache) -> bool {
        let statement = &self.transaction.statement;
        self.author_signature_valid.unwrap_or_else(|| {
            let key = || keys.resolve(&statement.key_id(), public_key);
            let mut checks = Checks::new(keys);
            checks.add_author(statement, &self.id, key);
            checks.finish() == [Some(true)]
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
        PreparedBlock::prechecked_by(block, |items| {
            precheck_all(items.iter().map(|it| it.as_slice()), keys)
        })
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
    use precinto_protocol::statement::Call;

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
    fn each_item_of_a_batch_gets_its_own_results() {
        let [author, endorser, unknown, other_unknown] =
            [1, 2, 3, 4].map(|seed| SigningKey::from_seed(&[seed; 32]));
        let keys = KeyCache::new();
        for key in [&author, &endorser] {
            keys.resolve(&key.key_id(), &key.public().to_bytes());
        }
        let mut items = Vec::new();
        let mut expected = Vec::new();
        // The keys get their tables in the middle of the batch.
        for nonce in 0..90 {
            let mut bytes = item(if nonce % 7 == 0 { &unknown } else { &author }, nonce);
            let last = bytes.len() - 4;
            bytes[last] ^= u8::from(nonce % 5 == 0);
            let mut transaction = Transaction::decode(&bytes).unwrap();
            let signer = if nonce % 4 == 0 { &other_unknown } else { &endorser };
            let digest = endorsement_digest(&transaction.id(), 1 + u32::from(nonce % 3 == 0));
            let signature = signer.sign(digest.as_bytes());
            transaction.endorsements.push(Endorsement { key_id: signer.key_id(), signature });
            items.extend([transaction.encode(), vec![0x80]]);
            let is_signed = (nonce % 7 != 0).then_some(nonce % 5 != 0);
            let is_endorsed = (nonce % 4 != 0).then_some(nonce % 3 != 0);
            expected.extend([Some((is_signed, vec![is_endorsed])), None]);
        }
        for round in ["verified", "cached"] {
            let checked = precheck_all(items.iter().map(Vec::as_slice), &keys).into_iter();
            let results = checked.map(|it| {
                it.content.ok().map(|it| (it.author_signature_valid, it.endorsements_valid))
            });
            assert_eq!(Vec::from_iter(results), expected, "{round}");
        }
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
