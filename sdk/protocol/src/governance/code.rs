//! Codes with which the rules of governance refuse a change.

/// The change is malformed, has no effect, or would leave a configuration that cannot work.
pub const INVALID_CHANGE: &str = "invalid-change";
/// Too few Raft voters or checkpoint signers would remain.
pub const WOULD_LOSE_QUORUM: &str = "would-lose-quorum";
/// A new key did not sign its proof of possession.
pub const NO_POSSESSION: &str = "no-possession";
/// The change needs a later protocol version than the active one.
pub const PROTOCOL_TOO_OLD: &str = "protocol-too-old";
/// No proposal has this number.
pub const UNKNOWN_PROPOSAL: &str = "unknown-proposal";
/// The member has already voted.
pub const ALREADY_VOTED: &str = "already-voted";
/// The member is not allowed to vote on this proposal or to withdraw it.
pub const NOT_ENTITLED: &str = "not-entitled";
/// The proposal has expired.
pub const PROPOSAL_EXPIRED: &str = "proposal-expired";
/// The proposal is enacted, rejected, failed or withdrawn.
pub const PROPOSAL_CLOSED: &str = "proposal-closed";
/// A later change conflicts with the proposal.
pub const PROPOSAL_CONFLICT: &str = "proposal-conflict";
/// The member has the maximum number of undecided proposals.
pub const TOO_MANY_PROPOSALS: &str = "too-many-proposals";
/// The proposal cannot advance now.
pub const NOT_DUE: &str = "not-due";
/// A root key's signature is missing, invalid or expired.
pub const BAD_ROOT_SIGNATURE: &str = "bad-root-signature";
/// The root statement does not fit this ledger, or was applied before.
pub const BAD_ROOT_STATEMENT: &str = "bad-root-statement";
/// A recovery is in progress. The ledger refuses all other calls until the recovery's signatures
/// are recorded.
pub const RECOVERY_PENDING: &str = "recovery-pending";
