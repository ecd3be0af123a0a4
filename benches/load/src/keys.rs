//! Selects the record for each query.

use precinto_bench_report::results::Keys;

/// Exponent of the Zipf distribution, as in YCSB.
const EXPONENT: f64 = 0.99;

/// A SplitMix64 generator, which gives the same sequence in every run.
#[derive(Clone, Debug)]
pub(crate) struct Random(u64);

impl Random {
    pub(crate) fn new(seed: u64) -> Random {
        Random(seed.wrapping_mul(0x9e37_79b9_7f4a_7c15))
    }

    fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = self.0;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    /// Returns a number in `0..end`. `end` must not be 0.
    pub(crate) fn below(&mut self, end: u64) -> u64 {
        ((u128::from(self.next()) * u128::from(end)) >> 64) as u64
    }

    /// Returns a number in `0.0..1.0`.
    fn fraction(&mut self) -> f64 {
        (self.next() >> 11) as f64 / (1u64 << 53) as f64
    }
}

/// The distribution of queries over records.
#[derive(Debug)]
pub(crate) enum Ranks {
    /// Uniform over this number of records.
    Uniform(u64),
    /// A Zipf distribution, stored as the cumulative weight of each rank.
    Zipf(Vec<f64>),
}

impl Ranks {
    /// Creates the distribution over `records` records.
    pub(crate) fn new(keys: Keys, records: u64) -> Ranks {
        match keys {
            Keys::Uniform => Ranks::Uniform(records),
            Keys::Zipf => {
                let mut sum = 0.0;
                let share = |rank: u64| {
                    sum += (rank as f64).powf(-EXPONENT);
                    sum
                };
                Ranks::Zipf((1..=records).map(share).collect())
            }
        }
    }

    /// Returns a random rank, counted from 0. Returns 0 if there are no records.
    pub(crate) fn draw(&self, random: &mut Random) -> u64 {
        match self {
            Ranks::Uniform(records) => random.below((*records).max(1)),
            Ranks::Zipf(sums) => {
                let at = random.fraction() * sums.last().copied().unwrap_or_default();
                sums.partition_point(|sum| *sum <= at) as u64
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the frequency of each of 100 records in 10,000 draws.
    fn counts(keys: Keys) -> Vec<u32> {
        let ranks = Ranks::new(keys, 100);
        let mut random = Random::new(7);
        let mut counts = vec![0; 100];
        for _ in 0..10_000 {
            counts[ranks.draw(&mut random) as usize] += 1;
        }
        counts
    }

    #[test]
    fn uniform_draws_fall_to_all_alike() {
        assert!(counts(Keys::Uniform).iter().all(|count| (50..150).contains(count)));
    }

    #[test]
    fn zipf_draws_follow_their_law() {
        let counts = counts(Keys::Zipf);
        // The first record has the probability 1 / (sum of rank^-0.99) = 0.189. The tenth record
        // has about a tenth of that.
        assert!((1_750..2_050).contains(&counts[0]), "{counts:?}");
        assert!((140..260).contains(&counts[9]), "{counts:?}");
    }
}
