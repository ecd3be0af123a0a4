//! Rejection codes, in addition to the SDK's (`bad-arguments`, `unknown-method`, `corrupt-state`).
//! Clients depend on them, so a code never changes its meaning.

/// The table was made for another purpose.
pub const KIND_DIFFERS: &str = "kind-differs";
/// The same is in force from that day on already.
pub const ALREADY_PUBLISHED: &str = "already-published";
/// The owner's table has no version of this number.
pub const UNKNOWN_VERSION: &str = "unknown-version";
/// The version was withdrawn before.
pub const ALREADY_WITHDRAWN: &str = "already-withdrawn";
/// Too many versions up to that day were published after the time whose knowledge is asked for, or
/// withdrawn: an earlier day can be answered.
pub const TOO_MANY_CHANGES: &str = "too-many-changes";
