//! Deliberate bugs, which exist only with the feature `mutations`.
//!
//! Mutation tests enable one bug by name, to check that the test suite detects it. `mutated(name)`
//! returns whether that bug is enabled.

#[cfg(feature = "mutations")]
pub(crate) use precinto_mutation::active as mutated;

/// Returns `false` without the feature, so the compiler removes the deliberate bugs.
#[cfg(not(feature = "mutations"))]
pub(crate) const fn mutated(_: &str) -> bool {
    false
}
