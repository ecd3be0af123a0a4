//! Deliberate bugs, which exist only with the feature `mutations`.

#[cfg(feature = "mutations")]
pub(crate) use precinto_mutation::active as mutated;

/// Returns `false` without the feature, so the compiler removes the deliberate bugs.
#[cfg(not(feature = "mutations"))]
pub(crate) const fn mutated(_: &str) -> bool {
    false
}
