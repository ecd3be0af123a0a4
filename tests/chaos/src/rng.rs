//! The seeded random number generator.

use std::{ops::RangeInclusive, time::Duration};

/// A SplitMix64 generator. The same seed gives the same sequence.
#[derive(Debug)]
pub struct Rng(u64);

impl Rng {
    /// Creates a generator from a seed.
    pub fn new(seed: u64) -> Rng {
        Rng(seed)
    }

    /// Returns a new generator whose sequence does not depend on later use of this generator.
    pub fn fork(&mut self) -> Rng {
        Rng(self.next())
    }

    fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9E37_79B9_7F4A_7C15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        mixed ^ (mixed >> 31)
    }

    /// Returns a number in `range`.
    pub fn within(&mut self, range: RangeInclusive<u64>) -> u64 {
        let (first, last) = range.into_inner();
        first + self.next() % (last - first + 1)
    }

    /// Returns a duration in `range`, which is in milliseconds.
    pub fn millis(&mut self, range: RangeInclusive<u64>) -> Duration {
        Duration::from_millis(self.within(range))
    }

    /// Returns true with a probability of `chance` in 1,000.
    pub fn per_mille(&mut self, chance: u64) -> bool {
        self.next() % 1000 < chance
    }

    /// Returns a random element of `from`, which must not be empty.
    pub fn pick<T: Copy>(&mut self, from: &[T]) -> T {
        let index = self.next() % from.len() as u64;
        from[index as usize]
    }

    /// Returns up to `count` distinct elements of `from`, in random order.
    pub fn some<T: Copy>(&mut self, from: &[T], count: usize) -> Vec<T> {
        let mut left = from.to_vec();
        let count = count.min(left.len());
        (0..count)
            .map(|_| left.swap_remove(self.within(0..=left.len() as u64 - 1) as usize))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_seed_is_a_sequence_and_a_fork_another() {
        let draw = |mut rng: Rng| -> Vec<u64> { (0..20).map(|_| rng.within(0..=999)).collect() };
        assert_eq!(draw(Rng::new(7)), draw(Rng::new(7)));
        assert_ne!(draw(Rng::new(7)), draw(Rng::new(8)));
        assert_ne!(draw(Rng::new(7)), draw(Rng::new(7).fork()));
    }

    #[test]
    fn draws_are_of_their_range_and_reach_all_of_it() {
        let mut rng = Rng::new(1);
        let mut seen = [false; 3];
        for _ in 0..100 {
            seen[usize::try_from(rng.within(0..=2)).unwrap()] = true;
            let some = rng.some(&[1, 2, 3], 2);
            assert!(some.len() == 2 && some[0] != some[1]);
        }
        assert_eq!(seen, [true; 3]);
        assert!(!rng.per_mille(0) && rng.per_mille(1000));
    }
}
