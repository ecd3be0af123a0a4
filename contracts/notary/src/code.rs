//! Rejection codes, in addition to the SDK's (`bad-arguments`, `no-author`, `unknown-method`,
//! `corrupt-state`). Clients depend on them, so a code never changes its meaning.

/// The newest version of the record is this very one: the call was made before.
pub const ALREADY_NOTARIZED: &str = "already-notarized";
/// The member has another record of this id.
pub const RECORD_EXISTS: &str = "record-exists";
/// The author's member has no record of this id.
pub const UNKNOWN_RECORD: &str = "unknown-record";
/// Another version than the newest would be superseded.
pub const NOT_NEWEST: &str = "not-newest";
/// The record was withdrawn, for ever.
pub const RECORD_WITHDRAWN: &str = "record-withdrawn";
/// Who approves must be another person than the author.
pub const SAME_PERSON: &str = "same-person";
/// Who agrees must be of another member than the record's owner.
pub const OWN_RECORD: &str = "own-record";
/// The member agrees with this version already.
pub const ALREADY_AGREED: &str = "already-agreed";
