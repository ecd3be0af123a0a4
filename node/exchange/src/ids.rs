//! The secret keys that a member's nodes use to derive record ids, to select declarations for
//! random inspection, and to encrypt notes for the ledger.
//!
//! A member usually has one key. Nodes of earlier releases each had their own, so the keys form a
//! set that only grows. Merging is commutative and idempotent, so nodes that exchange their sets
//! agree on which key comes first. New records and notes use that key.

use hmac::Mac;
use minicbor::{Decode, Encode};
use precinto_protocol::{commitment::RecordType, identity::NodeId, records::RecordId};
use zeroize::{Zeroize, Zeroizing};

use crate::vault::{Cipher, hmac_with_key};

/// Maximum number of keys per member. Further keys are dropped, and records whose ids were derived
/// from them are found through the vault's index.
const MAX_KEYS: usize = 64;

/// Padding unit of a note, which is a private text about a record. Before encryption, a note is
/// padded with spaces to a multiple of this size, which hides its length.
const NOTE_BLOCK_BYTES: usize = 512;

/// A key, ordered by the node that introduced it and then by time.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Encode, Decode)]
struct IdKey {
    #[n(0)]
    node: NodeId,
    #[n(1)]
    since_ms: u64,
    #[cbor(n(2), with = "minicbor::bytes")]
    secret: [u8; 32],
}

impl IdKey {
    fn digest<const N: usize>(&self, domain: &str, reference: &str) -> [u8; N] {
        let mac = hmac_with_key(&self.secret).chain_update(domain).chain_update([0]);
        let digest: [u8; 32] = mac.chain_update(reference).finalize().into_bytes().into();
        *digest.first_chunk().expect("N is at most 32, the length of the digest")
    }

    fn note_cipher(&self) -> Cipher {
        Cipher::new(&Zeroizing::new(self.digest::<32>("ledger-note", "")))
    }
}

impl Drop for IdKey {
    fn drop(&mut self) {
        self.secret.zeroize();
    }
}

/// The id keys that a node knows. The set is empty until a new node has received or created one.
#[derive(Clone, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(transparent)]
pub struct IdKeys(#[n(0)] Vec<IdKey>);

impl IdKeys {
    pub(crate) fn new(node: NodeId, since_ms: u64, secret: [u8; 32]) -> IdKeys {
        IdKeys(vec![IdKey { node, since_ms, secret }])
    }

    /// Whether there is no key yet.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the union of two sets.
    pub fn merged(&self, other: &IdKeys) -> IdKeys {
        let mut all = [&self.0[..], &other.0].concat();
        let mut keys = Vec::<IdKey>::new();
        all.sort_unstable();
        for key in all {
            if keys.len() < MAX_KEYS && keys.iter().all(|it| it.secret != key.secret) {
                keys.push(key);
            }
        }
        IdKeys(keys)
    }

    /// Derives one record id from `reference` with each key. A new record gets the first id.
    pub fn derive_ids(&self, record_type: RecordType, reference: &str) -> Vec<RecordId> {
        self.0.iter().map(|it| RecordId(it.digest(record_type.name(), reference))).collect()
    }

    /// Maps a declaration's reference to a pseudorandom value between 0 and 1, which decides
    /// whether customs selects the declaration for a random inspection (a *control*). Returns
    /// `None` if there is no key. The value depends on a secret key, so that a trader cannot choose
    /// a reference that avoids selection.
    pub fn random_control_value(&self, reference: &str) -> Option<f64> {
        let number = u32::from_be_bytes(self.0.first()?.digest("random-control", reference));
        Some(f64::from(number) / 2_f64.powi(32))
    }

    /// Encrypts a note about a record, so that the note can be stored on the ledger. Returns `None`
    /// if there is no key. Trailing spaces are not preserved.
    pub fn encrypt_note(&self, record: RecordId, text: &str) -> Option<Vec<u8>> {
        let mut padded = text.as_bytes().to_vec();
        padded.resize(text.len().next_multiple_of(NOTE_BLOCK_BYTES), b' ');
        Some(self.0.first()?.note_cipher().encrypt(&record.0, &padded))
    }

    /// Decrypts a note about this record, trying each key in turn.
    pub fn decrypt_note(&self, record: RecordId, note: &[u8]) -> Option<String> {
        let padded = self.0.iter().find_map(|it| it.note_cipher().decrypt(&record.0, note))?;
        Some(str::from_utf8(&padded).ok()?.trim_end_matches(' ').to_owned())
    }
}

impl std::fmt::Debug for IdKeys {
    /// Leaves out the secrets.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_list().entries(self.0.iter().map(|it| (it.node, it.since_ms))).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TYPE: RecordType = RecordType::ControlResult;

    #[test]
    fn nodes_agree_in_any_order_and_keep_every_earlier_id() {
        let [first, second, restored] = [(1, 9, 1), (6, 5, 2), (7, 20, 1)]
            .map(|(node, since_ms, secret_byte)| IdKeys::new(node, since_ms, [secret_byte; 32]));
        let all = restored.merged(&second).merged(&first);
        assert_eq!(all, first.merged(&second).merged(&restored));
        assert_eq!(
            all.derive_ids(TYPE, "UY/1"),
            [first.derive_ids(TYPE, "UY/1"), second.derive_ids(TYPE, "UY/1")].concat()
        );
        assert_eq!(all.random_control_value("UY/1"), first.random_control_value("UY/1"));
    }

    #[test]
    fn a_note_is_read_only_with_the_members_keys_and_for_its_record() {
        let [older, newer] = [1, 6].map(|node| IdKeys::new(node, 0, [node as u8; 32]));
        let record = RecordId([1; 16]);
        let text = "Más hallazgos";
        let note = newer.encrypt_note(record, text).unwrap();
        assert_eq!(newer.merged(&older).decrypt_note(record, &note).unwrap(), text);
        assert_eq!(older.decrypt_note(record, &note), None);
        assert_eq!(newer.decrypt_note(RecordId([2; 16]), &note), None);
        assert_eq!(newer.encrypt_note(record, &"a".repeat(500)).unwrap().len(), note.len());
    }

    #[test]
    fn record_ids_and_random_control_values_match_earlier_releases() {
        let keys = IdKeys::new(1, 0, [1; 32]);
        assert_eq!(
            keys.derive_ids(TYPE, "UY/1")[0].to_string(),
            "b0c3c40b7e7f4e8e79ef9188a83b24cc"
        );
        assert_eq!(keys.random_control_value("UY/1"), Some(2733273565.0 / 2_f64.powi(32)));
    }
}
