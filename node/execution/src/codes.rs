//! Human-readable explanations and remedies for rejected and void transactions.
//!
//! A *void* item of a block is skipped: it adds no leaf to the ledger's log, and does not use up
//! its transaction id.

use precinto_protocol::{
    governance,
    outcome::{VoidReason, code},
};

/// Explains a rejection code that comes from execution itself, not from a contract.
pub(crate) fn explain(rejection: &str) -> &'static str {
    match rejection {
        code::IDENTITY_REVOKED => "the author's identity is revoked",
        code::IDENTITY_EXPIRED => "the author's identity is not valid at this ledger time",
        code::NOT_A_NODE => "only a node may sign on behalf of an officer",
        code::UNKNOWN_CONTRACT => "no contract with this name is active",
        code::CONTRACT_CHANGED => "another version of the contract is active",
        code::UNKNOWN_METHOD => "the contract has no such method, or nobody may call it",
        governance::code::RECOVERY_PENDING => "the channel is completing a recovery",
        governance::code::BAD_ROOT_SIGNATURE => "the root statement lacks valid signatures",
        governance::code::BAD_ROOT_STATEMENT => {
            "the root statement does not fit this ledger, or was applied before"
        }
        _ => "the call was refused",
    }
}

/// Returns the remedy for a rejection code that comes from execution itself.
pub(crate) fn rejection_hint(rejection: &str) -> &'static str {
    match rejection {
        code::IDENTITY_REVOKED => "sign with another identity; your administrator can enrol one",
        code::IDENTITY_EXPIRED => {
            "check the key's validity period; if it has expired, ask your administrator to enrol a new key"
        }
        code::NOT_A_NODE => "omit `on_behalf`, or let your administration's node sign",
        code::UNKNOWN_CONTRACT => "check the name against the channel's list of contracts",
        code::CONTRACT_CHANGED => "check the call against the active version, then sign it again",
        code::UNKNOWN_METHOD => "check the name against the methods in the contract's policies",
        governance::code::RECOVERY_PENDING => "try again in a few seconds",
        _ => "correct the call and sign it again",
    }
}

/// Explains why an item is void.
pub(crate) fn void_reason(reason: VoidReason) -> &'static str {
    match reason {
        VoidReason::Malformed => "not a canonical transaction",
        VoidReason::WrongChannel => "the transaction is signed for another channel",
        VoidReason::UnknownIdentity => "the author's key is not enrolled",
        VoidReason::BadSignature => "the author's signature is invalid",
        VoidReason::ExpiryTooFar => "the transaction expires later than the channel allows",
        VoidReason::Endorsements => "the signatures are not exactly those that the policy requires",
    }
}

/// Returns the remedy for a void item.
pub(crate) fn void_hint(reason: VoidReason) -> &'static str {
    match reason {
        VoidReason::Malformed => "encode the transaction as specified in docs/assurance/FORMATS.md",
        VoidReason::WrongChannel => "put this channel's genesis hash in the call and sign again",
        VoidReason::UnknownIdentity => {
            "ask your administrator to enrol the key, or sign with another key"
        }
        VoidReason::BadSignature => {
            "sign with the key named in the header, and do not change the statement after signing"
        }
        VoidReason::ExpiryTooFar => "choose an earlier `expires_ms`; see parameter max-expiry-ms",
        VoidReason::Endorsements => {
            "check your role against the method's policy, and add exactly the required endorsements"
        }
    }
}
