//! [`Rng`], the seeded random number generator (SplitMix64) and this crate's only source of
//! randomness.

/// A SplitMix64 generator. It is implemented here, so that no library update can change its output.
#[derive(Debug, Clone)]
pub(crate) struct Rng(u64);

impl Rng {
    /// Creates the generator for one item of a sample. Each item has its own generator, so an item
    /// can be generated without generating the earlier items.
    pub(crate) fn for_item(seed: u64, item_kind: &str, index: u64) -> Rng {
        let parts = item_kind.bytes().map(u64::from).chain([index]);
        Rng(parts.fold(seed, |state, part| mix(state ^ part)))
    }

    /// Returns the next 64 random bits.
    pub(crate) fn bits(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        mix(self.0)
    }

    /// Returns a number below `end`, or 0 if `end` is 0.
    pub(crate) fn below(&mut self, end: u64) -> u64 {
        ((u128::from(self.bits()) * u128::from(end)) >> 64) as u64
    }

    /// Returns a number from `low` to `high`, both included.
    pub(crate) fn between(&mut self, low: u64, high: u64) -> u64 {
        low + self.below(high - low + 1)
    }

    /// Returns true with a probability of `per_mille` in 1,000.
    pub(crate) fn chance_per_mille(&mut self, per_mille: u64) -> bool {
        self.below(1_000) < per_mille
    }

    /// Picks one of `items`, which must not be empty.
    pub(crate) fn pick<'a, T>(&mut self, items: &'a [T]) -> &'a T {
        &items[self.below(items.len() as u64) as usize]
    }

    /// Picks one of `items`, with a probability proportional to its weight. At least one weight
    /// must be positive.
    pub(crate) fn pick_weighted<'a, T>(
        &mut self,
        items: &'a [T],
        weight: impl Fn(&T) -> u64,
    ) -> &'a T {
        let mut remaining_weight = self.below(items.iter().map(&weight).sum());
        let chosen = items.iter().find(|item| match remaining_weight.checked_sub(weight(item)) {
            Some(rest) => {
                remaining_weight = rest;
                false
            }
            None => true,
        });
        chosen.expect("the drawn number is less than the sum of the weights")
    }
}

fn mix(mut z: u64) -> u64 {
    z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    z ^ (z >> 31)
}
