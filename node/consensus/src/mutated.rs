//! Deliberate bugs for mutation testing. They exist only with the `mutations` feature.

#[cfg(feature = "mutations")]
pub(crate) use precinto_mutation::active as mutated;

/// Always returns false without the feature, so the compiler removes the deliberate bugs.
#[cfg(not(feature = "mutations"))]
pub(crate) const fn mutated(_: &str) -> bool {
    false
}
