//! Ed25519 verification with precomputed tables, for the few keys that sign most transactions.
//!
//! With the multiples of the base point B and of the key A in tables, `[s]B - [k]A` takes about 70
//! point additions and no doubling. The time depends on the inputs, all of which are public. The
//! result always equals that of [`PublicKey::verify`], so nodes agree whichever tables they have.

use std::{
    collections::BTreeMap,
    iter, mem,
    sync::{Arc, LazyLock, OnceLock},
};

use curve25519_dalek::{
    EdwardsPoint, Scalar, constants::ED25519_BASEPOINT_POINT, edwards::CompressedEdwardsY,
};
use parking_lot::Mutex;
use precinto_protocol::keys::{PublicKey, Signature};
use sha2::{Digest, Sha512};

/// Maximum number of keys with a table. Each table takes 379 kB, which makes 7.9 MB in total,
/// including [`BASE`].
const MAX_TABLES: usize = 19;

/// Number of verifications in a period. After each period, the tables go to its most used keys.
/// Building a table costs as much as ten plain verifications, and a period builds at most
/// [`MAX_TABLES`] tables. So even if the keys change constantly, building adds at most 5 % to the
/// cost.
const VERIFICATIONS_PER_PERIOD: usize = 4096;

/// A key qualifies for a table after this many verifications within one period.
const MIN_USES: usize = 32;

/// Multiples of the base point: 655 kB.
static BASE: LazyLock<Multiples<8>> = LazyLock::new(|| Multiples::new(ED25519_BASEPOINT_POINT));

/// Multiples of a point P for signed digits of `BITS` bits, at most 8. Row `i` holds
/// `[d * 2^(BITS * i)]P` for `d` from 1 to `2^(BITS - 1)`.
struct Multiples<const BITS: usize>(Vec<EdwardsPoint>);

impl<const BITS: usize> Multiples<BITS> {
    /// Number of rows needed for 254 bits: the 253 bits of a reduced scalar, and one for the last
    /// carry.
    const ROWS: usize = 254_usize.div_ceil(BITS);
    const COLUMNS: usize = 1 << (BITS - 1);

    fn new(mut point: EdwardsPoint) -> Self {
        let mut points = Vec::with_capacity(Self::ROWS * Self::COLUMNS);
        for _ in 0..Self::ROWS {
            points.extend(iter::successors(Some(point), |p| Some(p + point)).take(Self::COLUMNS));
            let last = points[points.len() - 1];
            point = last + last;
        }
        Multiples(points)
    }

    /// Appends the terms whose [`sum`] is `[scalar]P`.
    fn add_terms(&self, terms: &mut Vec<Term>, scalar: &Scalar) {
        let byte = |index: usize| scalar.as_bytes().get(index).map_or(0, |b| usize::from(*b));
        let radix = 1 << BITS;
        let mut carry = 0;
        #[expect(clippy::chunks_exact_to_as_chunks, reason = "the size depends on a generic")]
        for (index, row) in self.0.chunks_exact(Self::COLUMNS).enumerate() {
            let bit = index * BITS;
            let window = (byte(bit / 8) | (byte(bit / 8 + 1) << 8)) >> (bit % 8);
            let digit = window % radix + carry;
            // A digit in the upper half counts as `digit - radix`, and carries one into the next.
            carry = usize::from(digit > Self::COLUMNS);
            let magnitude = if carry == 1 { radix - digit } else { digit };
            if magnitude > 0 {
                terms.push(Term { is_negative: carry == 1, point: row[magnitude - 1] });
            }
        }
    }
}

/// A copy of a table's point. The tables seldom stay in the processor's cache, and copying all
/// points before the first addition lets their loads overlap.
struct Term {
    is_negative: bool,
    point: EdwardsPoint,
}

fn sum(terms: &[Term]) -> EdwardsPoint {
    let add = |sum, it: &Term| if it.is_negative { sum - it.point } else { sum + it.point };
    terms.iter().fold(EdwardsPoint::default(), add)
}

/// A public key A with the multiples of -A.
struct KeyTable {
    key: [u8; 32],
    negated: Multiples<7>,
}

impl KeyTable {
    fn new(key: &PublicKey) -> KeyTable {
        let key = key.to_bytes();
        let point = CompressedEdwardsY(key).decompress().expect("a parsed key is a curve point");
        // Negate the point, not the scalar: the two give different results if the key has a torsion
        // component.
        KeyTable { key, negated: Multiples::new(-point) }
    }

    /// Returns the point whose encoding must be the signature's R, or `None` if the signature
    /// already breaks a strict Ed25519 rule. The key A needs no check here, because [`PublicKey`]
    /// refuses a weak key when it is parsed.
    fn expected_r(&self, message: &[u8], signature: &Signature) -> Option<EdwardsPoint> {
        let (r, s) = signature.split_at(32);
        let s = s.try_into().expect("a signature has two halves of 32 bytes");
        let s = Scalar::from_canonical_bytes(s).into_option()?;
        let hash = Sha512::new().chain_update(r).chain_update(self.key).chain_update(message);
        let k = Scalar::from_bytes_mod_order_wide(&hash.finalize().into());
        let mut terms = Vec::with_capacity(Multiples::<8>::ROWS + Multiples::<7>::ROWS);
        BASE.add_terms(&mut terms, &s);
        self.negated.add_terms(&mut terms, &k);
        let point = sum(&terms);
        (!point.is_small_order()).then_some(point)
    }
}

/// A signature to verify.
pub struct SignedMessage {
    /// The signer's key.
    pub key: PublicKey,
    /// The signed bytes.
    pub message: Vec<u8>,
    /// The signature.
    pub signature: Signature,
}

/// A key's table, built at its first use and outside the lock of [`KeyTables`].
type Slot = Arc<OnceLock<KeyTable>>;

/// The tables of the most used keys.
#[derive(Default)]
pub(crate) struct KeyTables(Mutex<Usage>);

impl KeyTables {
    /// Returns the result of [`PublicKey::verify`] for each signature, using the key's table if it
    /// has one. The signatures share only a field inversion, so no result depends on another.
    pub(crate) fn verify_all(&self, signed: &[SignedMessage]) -> Vec<bool> {
        let mut results = vec![false; signed.len()];
        let mut indices = Vec::new();
        let mut points = Vec::new();
        for (index, SignedMessage { key, message, signature }) in signed.iter().enumerate() {
            let Some(slot) = self.0.lock().record_use(key.to_bytes()) else {
                results[index] = key.verify(message, signature);
                continue;
            };
            let table = slot.get_or_init(|| KeyTable::new(key));
            if let Some(point) = table.expected_r(message, signature) {
                indices.push(index);
                points.push(point);
            }
        }
        if !points.is_empty() {
            // Compression is canonical, so equal bytes also show that R is a canonical point.
            for (index, r) in indices.into_iter().zip(EdwardsPoint::compress_batch_alloc(&points)) {
                results[index] = r.as_bytes()[..] == signed[index].signature[..32];
            }
        }
        results
    }
}

#[derive(Default)]
struct Usage {
    /// Number of verifications in this period.
    total: usize,
    /// Number of verifications in this period, by key.
    uses: BTreeMap<[u8; 32], usize>,
    slots: BTreeMap<[u8; 32], Slot>,
}

impl Usage {
    /// Counts one verification, and returns the key's slot if the key has one.
    fn record_use(&mut self, key: [u8; 32]) -> Option<Slot> {
        if self.total == VERIFICATIONS_PER_PERIOD {
            self.reassign();
        }
        self.total += 1;
        let uses = self.uses.entry(key).or_default();
        *uses += 1;
        if *uses >= MIN_USES && self.slots.len() < MAX_TABLES {
            self.slots.entry(key).or_default();
        }
        self.slots.get(&key).cloned()
    }

    /// Starts a new period, with slots for the most used keys of the previous period. Only this
    /// function frees slots.
    fn reassign(&mut self) {
        let Usage { uses, mut slots, .. } = mem::take(self);
        let mut ranked: Vec<_> = uses.into_iter().filter(|(_, uses)| *uses >= MIN_USES).collect();
        ranked.sort_by_key(|(key, uses)| (*uses, slots.contains_key(key)));
        for (key, _) in ranked.into_iter().rev().take(MAX_TABLES) {
            self.slots.insert(key, slots.remove(&key).unwrap_or_default());
        }
    }
}

#[cfg(test)]
mod tests {
    use curve25519_dalek::constants::EIGHT_TORSION;
    use precinto_protocol::keys::SigningKey;

    use super::*;

    impl KeyTables {
        fn verify(&self, key: &PublicKey, message: &[u8], signature: &Signature) -> bool {
            let signed =
                SignedMessage { key: *key, message: message.into(), signature: *signature };
            self.verify_all(&[signed])[0]
        }
    }

    /// Returns tables that use a table for `key` from the first verification on.
    fn with_table(key: &PublicKey) -> KeyTables {
        let tables = KeyTables::default();
        tables.0.lock().slots.insert(key.to_bytes(), Slot::default());
        tables
    }

    fn scalar(parts: &[&[u8]]) -> Scalar {
        Scalar::from_bytes_mod_order_wide(&Sha512::digest(parts.concat()).into())
    }

    /// Returns the key `[secret]B + torsion`.
    fn key(secret: Scalar, torsion: EdwardsPoint) -> PublicKey {
        let point = EdwardsPoint::mul_base(&secret) + torsion;
        PublicKey::from_bytes(point.compress().as_bytes()).unwrap()
    }

    /// Signs with any bytes as R.
    fn sign(key: &PublicKey, secret: Scalar, nonce: Scalar, r: [u8; 32], text: &[u8]) -> Signature {
        let s = nonce + scalar(&[&r, &key.to_bytes(), text]) * secret;
        [r, s.to_bytes()].concat().try_into().unwrap()
    }

    /// Returns whether the signature is valid, after asserting that both verifiers agree.
    fn verify_both_ways(
        table: &KeyTables,
        key: &PublicKey,
        message: &[u8],
        signature: &Signature,
    ) -> bool {
        let expected = key.verify(message, signature);
        assert_eq!(
            table.verify(key, message, signature),
            expected,
            "{key:?} {message:?} {signature:?}"
        );
        expected
    }

    #[test]
    fn tables_multiply_with_every_digit_and_carry() {
        let point = EdwardsPoint::mul_base(&scalar(&[b"point"])) + EIGHT_TORSION[1];
        let table_7_bits = Multiples::<7>::new(point);
        let table_8_bits = Multiples::<8>::new(point);
        let repeated = (0..=255).map(|byte| {
            let mut bytes = [byte; 32];
            bytes[31] &= 0x0f;
            Scalar::from_bytes_mod_order(bytes)
        });
        for factor in repeated.chain([Scalar::ONE, -Scalar::ONE]) {
            let mut terms = [Vec::new(), Vec::new()];
            table_7_bits.add_terms(&mut terms[0], &factor);
            table_8_bits.add_terms(&mut terms[1], &factor);
            assert_eq!(terms.map(|it| sum(&it)), [point * factor; 2], "{factor:?}");
        }
        let bytes =
            (MAX_TABLES * table_7_bits.0.len() + table_8_bits.0.len()) * size_of::<EdwardsPoint>();
        assert!(bytes <= 8_000_000, "{bytes}");
    }

    #[test]
    fn honest_signatures_pass_and_corrupted_ones_fail() {
        let signer = SigningKey::from_seed(&[1; 32]);
        let key = signer.public();
        let table = with_table(&signer.public());
        for bit in 0..512 {
            let message = vec![7; bit];
            let mut signature = signer.sign(&message);
            assert!(verify_both_ways(&table, &key, &message, &signature));
            assert!(!table.verify(&key, b"another", &signature));
            signature[bit / 8] ^= 1 << (bit % 8);
            assert!(!verify_both_ways(&table, &key, &message, &signature));
        }
    }

    #[test]
    fn an_unreduced_s_fails() {
        let signer = SigningKey::from_seed(&[1; 32]);
        let mut signature = signer.sign(b"message");
        // Adds the group order, as (order - 1) + 1.
        let mut carry = 1;
        for (byte, addend) in signature[32..].iter_mut().zip((-Scalar::ONE).to_bytes()) {
            let sum = u16::from(*byte) + u16::from(addend) + carry;
            *byte = sum as u8;
            carry = sum >> 8;
        }
        let key = signer.public();
        assert!(!verify_both_ways(&with_table(&key), &key, b"message", &signature));
    }

    #[test]
    fn keys_and_nonces_of_mixed_order_get_the_same_verdict() {
        let secret = scalar(&[b"secret"]);
        let nonce = scalar(&[b"nonce"]);
        for torsion in EIGHT_TORSION {
            let key = key(secret, torsion);
            let table = with_table(&key);
            let mut valid = 0;
            for (message, torsion) in (0..64).zip(EIGHT_TORSION.iter().cycle()) {
                let r = (EdwardsPoint::mul_base(&nonce) + torsion).compress().to_bytes();
                let signature = sign(&key, secret, nonce, r, &[message]);
                valid += usize::from(verify_both_ways(&table, &key, &[message], &signature));
            }
            // The equation holds only where the torsion components cancel.
            assert!((1..32).contains(&valid), "{valid}");
        }
    }

    #[test]
    fn an_r_of_small_order_fails_in_every_encoding() {
        let secret = scalar(&[b"secret"]);
        let key = key(secret, EIGHT_TORSION[1]);
        let table = with_table(&key);
        // y = p and y = p + 1 are non-canonical encodings of y = 0 and y = 1.
        let unreduced = [0xed, 0xee].map(|low| {
            let mut y = [0xff; 32];
            y[0] = low;
            y
        });
        let canonical = EIGHT_TORSION.map(|point| point.compress().to_bytes());
        for mut r in canonical.into_iter().chain(unreduced) {
            // With a nonce of zero, the equation holds for one message in eight.
            for message in 0..64 {
                r[31] ^= 0x80;
                let signature = sign(&key, secret, Scalar::ZERO, r, &[message]);
                assert!(!verify_both_ways(&table, &key, &[message], &signature));
            }
        }
    }

    #[test]
    fn each_frequent_key_gets_its_own_table() {
        let signers = [1, 2].map(|seed| SigningKey::from_seed(&[seed; 32]));
        let tables = KeyTables::default();
        let signature = signers[0].sign(b"message");
        let built = || tables.0.lock().slots.values().filter_map(|it| it.get()).count();
        for uses in 1..=MIN_USES + 1 {
            assert!(tables.verify(&signers[0].public(), b"message", &signature));
            assert!(!tables.verify(&signers[1].public(), b"message", &signature));
            assert_eq!(built(), if uses < MIN_USES { 0 } else { 2 });
        }
    }

    #[test]
    fn keys_in_rotation_build_few_tables_and_yield_to_a_frequent_key() {
        let mut usage = Usage::default();
        for _ in 0..3 {
            // `used` counts the slots by address. It also holds each slot, so that a new slot
            // cannot reuse the address of a freed one.
            let mut used = BTreeMap::new();
            for n in 0..VERIFICATIONS_PER_PERIOD {
                let slot = usage.record_use([(n / MIN_USES) as u8; 32]);
                used.extend(slot.map(|slot| (Arc::as_ptr(&slot), slot)));
            }
            assert_eq!((used.len(), usage.slots.len()), (MAX_TABLES, MAX_TABLES));
        }
        let frequent = [255; 32];
        assert!((0..VERIFICATIONS_PER_PERIOD).all(|_| usage.record_use(frequent).is_none()));
        let slot = usage.record_use(frequent).unwrap();
        assert_eq!((usage.slots.len(), usage.uses.len()), (1, 1));
        assert!(
            (0..2 * VERIFICATIONS_PER_PERIOD)
                .all(|_| Arc::ptr_eq(&usage.record_use(frequent).unwrap(), &slot))
        );
    }
}
