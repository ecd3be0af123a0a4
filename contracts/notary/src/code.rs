//! Rejection codes, in addition to the SDK's (`bad-arguments`, `no-author`, `unknown-method`,
//! `corrupt-state`). Clients depend on them, so a code never changes its meaning.

/// The record's newest version already has this commitment, so the call is a repetition.
pub const ALREADY_NOTARIZED: &str = "already-notarized";
/// The member already has a different record with this id.
pub const RECORD_EXISTS: &str = "record-exists";
/// The author's member has no record with this id.
pub const UNKNOWN_RECORD: &str = "unknown-record";
/// The call refers to a version that is not the newest.
pub const NOT_NEWEST: &str = "not-newest";
/// The record was permanently withdrawn.
pub const RECORD_WITHDRAWN: &str = "record-withdrawn";
/// The author cannot approve their own request.
pub const SAME_PERSON: &str = "same-person";
/// Only a member other than the owner can agree with a record.
pub const OWN_RECORD: &str = "own-record";
/// The member agrees with this version already.
pub const ALREADY_AGREED: &str = "already-agreed";
