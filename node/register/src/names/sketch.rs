//! A compact summary of a name. Comparing two summaries quickly rules out names that differ by more
//! than a few typing errors.

/// Maximum number of adjacent letter pairs that one typing error changes. Swapping two letters
/// changes three.
const PAIRS_PER_ERROR: u32 = 3;

/// Two Bloom filters of a name's letters.
#[derive(Clone, Copy, Default)]
pub(super) struct Sketch {
    /// Holds one item for each occurrence of a letter: the first `a`, the second `a`, and so on.
    /// One typing error removes at most one item.
    letters: u128,
    /// Holds one item for each pair of adjacent letters.
    pairs: u128,
}

impl Sketch {
    pub(super) fn of(letters: &[char]) -> Sketch {
        let mut sketch = Sketch::default();
        let mut sorted = letters.to_vec();
        sorted.sort_unstable();
        for run in sorted.chunk_by(|one, next| one == next) {
            (0..)
                .zip(run)
                .for_each(|(occurrence, letter)| sketch.letters |= bit(*letter, occurrence));
        }
        letters.windows(2).for_each(|pair| sketch.pairs |= bit(pair[0], pair[1].into()));
        sketch
    }

    /// Returns `false` only if the two names differ by more than this many typing errors.
    pub(super) fn may_be_within(&self, other: &Sketch, max_errors: u32) -> bool {
        let is_near = |a: u128, b: u128, limit| {
            (a & !b).count_ones() <= limit && (b & !a).count_ones() <= limit
        };
        is_near(self.letters, other.letters, max_errors)
            && is_near(self.pairs, other.pairs, PAIRS_PER_ERROR * max_errors)
    }
}

/// Hashes an item to one bit of a filter. `qualifier` is the number of the occurrence of `letter`,
/// or the letter that follows it.
fn bit(letter: char, qualifier: u32) -> u128 {
    1 << ((u32::from(letter).wrapping_mul(0x9e37_79b1) ^ qualifier).wrapping_mul(0x85eb_ca6b) >> 25)
}
