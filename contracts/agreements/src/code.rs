//! Rejection codes, in addition to the SDK's (`bad-arguments`, `no-author`, `unknown-method`,
//! `corrupt-state`). Clients depend on them, so a code never changes its meaning.

/// There is an agreement of this id.
pub const AGREEMENT_EXISTS: &str = "agreement-exists";
/// There is no agreement of this id.
pub const UNKNOWN_AGREEMENT: &str = "unknown-agreement";
/// The author's member is no party of the agreement.
pub const NOT_A_PARTY: &str = "not-a-party";
/// The member signed the agreement already.
pub const ALREADY_SIGNED: &str = "already-signed";
/// Who initialled the agreement cannot sign it.
pub const SAME_PERSON: &str = "same-person";
/// The member has not signed the agreement.
pub const NOT_SIGNED: &str = "not-signed";
/// The member suspends the agreement already.
pub const ALREADY_SUSPENDED: &str = "already-suspended";
/// The member does not suspend the agreement.
pub const NOT_SUSPENDED: &str = "not-suspended";
/// The member has left the agreement, for ever.
pub const ALREADY_LEFT: &str = "already-left";
/// The last day of the agreement has passed.
pub const AGREEMENT_ENDED: &str = "agreement-ended";
/// The period is not over, or began before the node's last reading was notarized.
pub const WRONG_PERIOD: &str = "wrong-period";
