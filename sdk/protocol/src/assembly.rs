//! SHA-256 in assembly, for x86 processors without the SHA extensions.
//!
//! On those processors `sha2` falls back to portable code, which takes 1.7 times as long as `ring`.
//! With the extensions, `sha2` uses them itself.

use ring::digest::{Context, SHA256};

use crate::hash::Hash;

/// Returns whether [`digest`] is faster than `sha2` on this processor.
pub(crate) fn is_faster() -> bool {
    #[cfg(target_arch = "x86_64")]
    return !std::is_x86_feature_detected!("sha");
    #[cfg(not(target_arch = "x86_64"))]
    false
}

/// Returns the SHA-256 digest of `prefix_parts` followed by `parts`.
pub(crate) fn digest(prefix_parts: &[&[u8]], parts: &[&[u8]]) -> Hash {
    let mut context = Context::new(&SHA256);
    for part in prefix_parts.iter().chain(parts) {
        context.update(part);
    }
    Hash(context.finish().as_ref().try_into().expect("a SHA-256 digest has 32 bytes"))
}

#[cfg(test)]
mod tests {
    use alloc::vec::Vec;

    use sha2::{Digest, Sha256};

    use super::*;

    #[test]
    fn the_digest_equals_that_of_sha2_for_every_split() {
        let bytes: Vec<u8> = (0..=200).collect();
        for length in 0..bytes.len() {
            let expected = Hash(Sha256::digest(&bytes[..length]).into());
            for split_index in 0..=length {
                assert_eq!(
                    digest(&[&bytes[..split_index]], &[&[], &bytes[split_index..length]]),
                    expected
                );
            }
        }
    }
}
