//! Keys of a contract's state.

use alloc::vec::Vec;
use core::iter::from_fn;

use precinto_protocol::state::{StateKey, escape_component};

/// A key of the contract's own state, or a prefix of keys: a sequence of components.
///
/// Components are arbitrary bytes. Keys sort like their sequences of components, so a prefix of
/// components is a prefix of keys. The encoded key, including the contract's id, has at most 128
/// bytes; the host refuses a longer key. Encoding adds a two-byte terminator to each component, and
/// one escape byte for each zero byte in it.
///
/// ```
/// use precinto_contract::Key;
/// let operators = Key::new("operator");
/// let operator = operators.with("uy-dna").with_u64(17);
/// assert_eq!(operator.components().count(), 3);
/// ```
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub struct Key(Vec<u8>);

impl Key {
    /// The prefix of every key: no components. No value can be stored under it.
    pub const ALL: Key = Key(Vec::new());

    /// Creates a key with one component.
    pub fn new(component: impl AsRef<[u8]>) -> Key {
        Key::ALL.with(component)
    }

    /// Returns this key with `component` appended.
    #[must_use]
    pub fn with(&self, component: impl AsRef<[u8]>) -> Key {
        let mut bytes = self.0.clone();
        escape_component(component.as_ref(), &mut bytes);
        Key(bytes)
    }

    /// Returns this key with `number` appended as a component: eight bytes, big-endian, so that
    /// keys sort numerically.
    #[must_use]
    pub fn with_u64(&self, number: u64) -> Key {
        self.with(number.to_be_bytes())
    }

    /// Returns the unescaped components.
    pub fn components(&self) -> impl Iterator<Item = Vec<u8>> + '_ {
        let mut rest = self.0.iter();
        from_fn(move || {
            let mut component = Vec::new();
            loop {
                match rest.next()? {
                    // `00 01` ends the component; `00 FF` is an escaped zero byte.
                    // The `if` consumes the second byte in both cases, so the next arm pushes only
                    // the zero.
                    0x00 if rest.next() == Some(&0x01) => return Some(component),
                    byte => component.push(*byte),
                }
            }
        })
    }

    /// Returns the encoded components without the contract's id, which is the format that the host
    /// expects.
    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }

    /// Creates a key from encoded components that the host returned.
    #[cfg(any(target_arch = "wasm32", feature = "testing"))]
    pub(crate) fn from_encoded(bytes: Vec<u8>) -> Key {
        Key(bytes)
    }
}

/// Converts a state key by dropping the contract's id.
impl From<&StateKey> for Key {
    fn from(key: &StateKey) -> Key {
        Key(key.suffix().to_vec())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn key(components: &[Vec<u8>]) -> Key {
        components.iter().fold(Key::ALL, |key, component| key.with(component))
    }

    fn components() -> impl Strategy<Value = Vec<Vec<u8>>> {
        // Few byte values, so that zeros, escapes and common prefixes are frequent.
        let byte = prop::sample::select(alloc::vec![0u8, 1, 2, 0xff]);
        prop::collection::vec(prop::collection::vec(byte, 0..4), 0..4)
    }

    proptest! {
        #[test]
        fn components_round_trip(components in components()) {
            let key = key(&components);
            let decoded: Vec<Vec<u8>> = key.components().collect();
            prop_assert_eq!(decoded, components);
        }

        #[test]
        fn keys_order_as_their_components(a in components(), b in components()) {
            prop_assert_eq!(key(&a).cmp(&key(&b)), a.cmp(&b));
        }
    }
}
