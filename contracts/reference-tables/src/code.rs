//! Rejection codes, in addition to the SDK's (`bad-arguments`, `unknown-method`, `corrupt-state`).
//! Clients depend on them, so a code never changes its meaning.

/// The table already exists with a different kind.
pub const KIND_DIFFERS: &str = "kind-differs";
/// The same edition is already published with the same first day.
pub const ALREADY_PUBLISHED: &str = "already-published";
/// The table has no version with this number.
pub const UNKNOWN_VERSION: &str = "unknown-version";
/// The version is already withdrawn.
pub const ALREADY_WITHDRAWN: &str = "already-withdrawn";
/// The query `in-force` reached its scan limit. It had to skip too many versions that were
/// withdrawn, or not yet published, at the requested recorded time. A query for an earlier day can
/// succeed.
pub const TOO_MANY_CHANGES: &str = "too-many-changes";
