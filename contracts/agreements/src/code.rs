//! Rejection codes, in addition to the SDK's (`bad-arguments`, `no-author`, `unknown-method`,
//! `corrupt-state`). Clients depend on them, so a code never changes its meaning.

/// An agreement with this id already exists.
pub const AGREEMENT_EXISTS: &str = "agreement-exists";
/// No agreement with this id exists.
pub const UNKNOWN_AGREEMENT: &str = "unknown-agreement";
/// The author's member is not a party to the agreement.
pub const NOT_A_PARTY: &str = "not-a-party";
/// The member signed the agreement already.
pub const ALREADY_SIGNED: &str = "already-signed";
/// Under four-eyes approval, the person who initialled the agreement (gave the first approval)
/// cannot also sign it. The same holds for the approval of an erasure or a retention period.
pub const SAME_PERSON: &str = "same-person";
/// The signature does not quote the digest of the agreement's annex.
pub const ANNEX_NOT_QUOTED: &str = "annex-not-quoted";
/// The member has not signed the agreement.
pub const NOT_SIGNED: &str = "not-signed";
/// The member has already suspended the agreement.
pub const ALREADY_SUSPENDED: &str = "already-suspended";
/// The member has not suspended the agreement.
pub const NOT_SUSPENDED: &str = "not-suspended";
/// The member has permanently left the agreement.
pub const ALREADY_LEFT: &str = "already-left";
/// The last day of the agreement has passed.
pub const AGREEMENT_ENDED: &str = "agreement-ended";
/// The period of an access report is invalid. It must end after the node's previous report was
/// notarized, and must not end in the future.
pub const WRONG_PERIOD: &str = "wrong-period";
/// The retention period does not allow the cutoff yet.
pub const NOT_DUE: &str = "cutoff-not-due";
