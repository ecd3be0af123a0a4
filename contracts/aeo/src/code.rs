//! Rejection codes, in addition to the SDK's (`bad-arguments`, `no-author`, `unknown-method`,
//! `corrupt-state`). Clients depend on them, so a code never changes its meaning.

/// The member has already used this authorization number, for any operator.
pub const NUMBER_TAKEN: &str = "number-taken";
/// The member has not granted this operator an authorization with this number.
pub const UNKNOWN_AUTHORIZATION: &str = "unknown-authorization";
/// The member has reached the limit of authorizations for this operator.
pub const TOO_MANY_AUTHORIZATIONS: &str = "too-many-authorizations";
/// The authorization has reached its limit of changes, and can only be suspended or ended.
pub const HISTORY_FULL: &str = "history-full";
/// The authorization is permanently revoked, withdrawn or annulled, or will be when the change
/// takes effect.
pub const TERMINAL_STATUS: &str = "terminal-status";
/// The authorization has expired. A change must either renew it or take effect before the expiry.
pub const EXPIRED: &str = "authorization-expired";
/// The authorization is suspended already.
pub const ALREADY_SUSPENDED: &str = "already-suspended";
/// Only a suspended authorization can be reinstated.
pub const NOT_SUSPENDED: &str = "not-suspended";
/// The new terms equal the current terms.
pub const NOTHING_TO_AMEND: &str = "nothing-to-amend";
/// The amendment would overwrite one that takes effect later.
pub const LATER_AMENDMENT: &str = "later-amendment";
/// The change is based on a version that is no longer the newest.
pub const NOT_NEWEST: &str = "not-newest";
/// A change would take effect before the authorization's first day.
pub const EFFECTIVE_BEFORE_GRANT: &str = "effective-before-grant";
/// A change would take effect too far from now.
pub const EFFECTIVE_TIME_OUT_OF_RANGE: &str = "effective-time-out-of-range";
/// A revocation or annulment of this authorization already awaits four-eyes approval.
pub const PENDING_EXISTS: &str = "pending-exists";
/// No such proposal awaits four-eyes approval.
pub const UNKNOWN_PROPOSAL: &str = "unknown-proposal";
/// The proposal has expired; the change must be proposed again.
pub const PENDING_EXPIRED: &str = "pending-expired";
/// The proposer cannot approve their own proposal.
pub const SAME_PERSON: &str = "same-person";
/// The alias equals the operator's own identifier.
pub const ALIAS_OF_ITSELF: &str = "alias-of-itself";
/// The alias declaration is in force already.
pub const ALIAS_EXISTS: &str = "alias-exists";
/// The member has no such alias declaration in force.
pub const UNKNOWN_ALIAS: &str = "unknown-alias";
/// The member has reached the limit of declarations for this operator or this alias.
pub const TOO_MANY_ALIASES: &str = "too-many-aliases";
/// The member has not authorized the operator, so it may only declare an alias that affects its own
/// lookups (the alias mode `receiver`).
pub const NOT_YOUR_OPERATOR: &str = "not-your-operator";
/// An arrangement with this id already exists.
pub const MRA_EXISTS: &str = "mra-exists";
/// No arrangement with this id exists.
pub const UNKNOWN_MRA: &str = "unknown-mra";
/// The author's member is not a party to the arrangement.
pub const NOT_A_PARTY: &str = "not-a-party";
/// The member accepted the arrangement already.
pub const ALREADY_ACCEPTED: &str = "already-accepted";
/// The member has not accepted the arrangement.
pub const NOT_ACCEPTED: &str = "not-accepted";
/// The member left the arrangement already.
pub const ALREADY_LEFT: &str = "already-left";
/// The member has accepted no arrangement with another member that authorized the operator.
pub const NO_ARRANGEMENT: &str = "no-arrangement";
/// The member already withholds the operator's benefits.
pub const ALREADY_WITHHELD: &str = "already-withheld";
/// The member did not withhold the operator's benefits at that time.
pub const NOT_WITHHELD: &str = "not-withheld";
