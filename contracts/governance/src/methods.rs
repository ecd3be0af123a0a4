//! Methods that change identities of the author's member.

use alloc::{format, vec::Vec};

use precinto_contract::{
    Host, Rejection, Result, author, bad_argument, decode_args, encode_result,
};
use precinto_protocol::{
    call::CallContext,
    governance::{Enrol, Revoke, Rotate, key_possession},
    hash::Hash,
    host::is_code,
    identity::{KeyId, Role},
    registry::{Identity, IdentityStatus, NO_END_MS},
};

use crate::identities;

const DAY_MS: u64 = 86_400_000;

/// Maximum validity of a key with an expiry date, in milliseconds: five years, the period for which
/// national PKIs certify signature keys.
pub const MAX_VALIDITY_MS: u64 = 5 * 366 * DAY_MS;

/// Maximum time from ledger time to the start of a key's validity, in milliseconds: one year. A
/// later start is probably a typing error.
pub const MAX_START_AHEAD_MS: u64 = 366 * DAY_MS;

/// Codes of the contract's rejections, besides those of the SDK.
pub mod code {
    /// The key is, or was, enrolled.
    pub const ALREADY_ENROLLED: &str = "already-enrolled";
    /// The member has no such key.
    pub const UNKNOWN_IDENTITY: &str = "unknown-identity";
    /// The key is permanently revoked.
    pub const ALREADY_REVOKED: &str = "already-revoked";
    /// The key's validity is over.
    pub const IDENTITY_EXPIRED: &str = "identity-expired";
    /// A node's key is enrolled and changed only together with the node.
    pub const NODE_IDENTITY: &str = "node-identity";
    /// The member would have no admin key without an expiry date.
    pub const LAST_ADMIN: &str = "last-admin";
    /// The proof of possession is not signed by the new key.
    pub const NO_POSSESSION: &str = "no-possession";
    /// The member has no such active node.
    pub const UNKNOWN_NODE: &str = "unknown-node";
    /// The node id, storage id or key is, or was, used by another node.
    pub const ALREADY_REGISTERED: &str = "already-registered";
    /// The Raft group has not yet applied the previous change of nodes.
    pub const CHANGE_PENDING: &str = "change-pending";
    /// Too few voters would be left.
    pub const WOULD_LOSE_QUORUM: &str = "would-lose-quorum";
    /// The node cannot be promoted, because no voter slot is reserved for it.
    pub const NO_SEAT: &str = "no-seat";
    /// No change of the signer set is pending, or the seal is for a different set.
    pub const NOT_TO_BE_SEALED: &str = "not-to-be-sealed";
    /// The seal fails verification.
    pub const BAD_SEAL: &str = "bad-seal";
    /// The evidence does not prove misconduct by a node of this channel.
    pub const BAD_EVIDENCE: &str = "bad-evidence";
    /// This kind of misconduct is already recorded for the node.
    pub const ALREADY_REPORTED: &str = "already-reported";
}

/// `enrol`: the author's member enrols a key.
pub(crate) fn enrol(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let args: Enrol = decode_args(args)?;
    let context = host.context();
    check_roles(&args.roles)?;
    if args.valid_from_ms > context.time_ms.saturating_add(MAX_START_AHEAD_MS) {
        return Err(bad_argument("valid_from_ms", "must be at most a year from now"));
    }
    let identity = Identity {
        public_key: args.public_key,
        member: author(&context)?.member.clone(),
        roles: args.roles,
        valid_from_ms: args.valid_from_ms.max(context.time_ms),
        valid_until_ms: args.valid_until_ms,
        status: IdentityStatus::Active,
    };
    check_key_possession(host, &context, &identity, &args.possession)?;
    add_identity(host, &identity)?;
    encode_result(&())
}

/// `rotate`: a new key immediately takes over the roles of an old key, which expires at
/// `old_until_ms`.
///
/// If the old key has no expiry date, the new key gets none either, regardless of the arguments.
/// This rule keeps a member from replacing its permanent admin key with one that expires, and then
/// being locked out.
pub(crate) fn rotate(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let args: Rotate = decode_args(args)?;
    let context = host.context();
    let now_ms = context.time_ms;
    let mut old = load_unrevoked_identity(host, &context, &args.old)?;
    if old.roles.contains(&Role::Node) {
        return Err(Rejection::new(
            code::NODE_IDENTITY,
            "old: a node's key changes only when the node is replaced",
        ));
    }
    if old.valid_until_ms <= now_ms {
        return Err(Rejection::new(
            code::IDENTITY_EXPIRED,
            "old: the key has expired; enrol the new key instead",
        ));
    }
    if args.old_until_ms > old.valid_until_ms {
        return Err(bad_argument("old_until_ms", "must not be after the old key's current expiry"));
    }
    let new = Identity {
        public_key: args.public_key,
        member: old.member.clone(),
        roles: old.roles.clone(),
        valid_from_ms: now_ms,
        valid_until_ms: match old.valid_until_ms {
            NO_END_MS => NO_END_MS,
            _ => args.valid_until_ms,
        },
        status: IdentityStatus::Active,
    };
    old.valid_until_ms = args.old_until_ms.max(now_ms);
    if new.valid_until_ms <= old.valid_until_ms {
        return Err(bad_argument("valid_until_ms", "must be after the old key's expiry"));
    }
    check_key_possession(host, &context, &new, &args.possession)?;
    identities::store_change(host, &old, "rotate");
    add_identity(host, &new)?;
    encode_result(&())
}

/// `revoke`: revokes a key of the author's member, with immediate effect.
pub(crate) fn revoke(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let args: Revoke = decode_args(args)?;
    let context = host.context();
    if !is_code(args.reason.as_bytes()) {
        return Err(bad_argument(
            "reason",
            "must be a code of 1 to 64 lower-case letters, digits and hyphens",
        ));
    }
    let mut identity = load_unrevoked_identity(host, &context, &args.key_id)?;
    identity.status = IdentityStatus::Revoked { at_ms: context.time_ms };
    identities::store_change(host, &identity, "revoke");
    if identity.roles.contains(&Role::Admin) {
        identities::require_admin(host, &identity.member, context.time_ms)?;
    }
    encode_result(&())
}

/// Verifies the proof of possession of a new identity's key.
fn check_key_possession(
    host: &dyn Host,
    context: &CallContext,
    identity: &Identity,
    possession: &[u8; 64],
) -> Result<()> {
    let Identity { public_key, member, .. } = identity;
    let message = key_possession(&context.channel, member, public_key);
    check_possession(host, "public_key", public_key, &message, possession)
}

/// Refuses a key that did not sign `message`.
pub(crate) fn check_possession(
    host: &dyn Host,
    field: &str,
    key: &[u8; 32],
    message: &Hash,
    signature: &[u8; 64],
) -> Result<()> {
    if host.verify_signature(key, message.as_bytes(), signature) {
        return Ok(());
    }
    let message = format!("{field}: the proof of possession is not signed by this key");
    Err(Rejection::new(code::NO_POSSESSION, message))
}

/// Stores a new identity, if its key was never enrolled and its validity period is within the
/// limits.
pub(crate) fn add_identity(host: &mut dyn Host, identity: &Identity) -> Result<()> {
    if identity.valid_until_ms <= identity.valid_from_ms {
        return Err(bad_argument(
            "valid_until_ms",
            "must be in the future and after valid_from_ms",
        ));
    }
    let is_permanent_admin_or_node_key = identity.valid_until_ms == NO_END_MS
        && identity.roles.iter().any(|role| matches!(role, Role::Admin | Role::Node));
    if !is_permanent_admin_or_node_key
        && identity.valid_until_ms - identity.valid_from_ms > MAX_VALIDITY_MS
    {
        return Err(bad_argument(
            "valid_until_ms",
            "must be at most five years after the start of validity",
        ));
    }
    if identities::read(host, &KeyId::of(&identity.public_key))?.is_some() {
        return Err(Rejection::new(
            code::ALREADY_ENROLLED,
            "public_key: already enrolled; every enrolment needs a new key",
        ));
    }
    identities::add(host, identity)
}

/// Loads the identity of a key, which must belong to the author's member and must not be revoked.
fn load_unrevoked_identity(host: &dyn Host, context: &CallContext, id: &KeyId) -> Result<Identity> {
    let member = &author(context)?.member;
    let identity = identities::read(host, id)?.filter(|identity| identity.member == *member);
    let identity = identity.ok_or_else(|| {
        Rejection::new(code::UNKNOWN_IDENTITY, "your administration has no such key")
    })?;
    if identity.status != IdentityStatus::Active {
        return Err(Rejection::new(code::ALREADY_REVOKED, "the key is permanently revoked"));
    }
    Ok(identity)
}

fn check_roles(roles: &[Role]) -> Result<()> {
    if roles.is_empty() || !roles.is_sorted_by(|a, b| a < b) {
        return Err(bad_argument(
            "roles",
            "must list at least one role, sorted, without duplicates",
        ));
    }
    if roles.contains(&Role::Node) {
        return Err(Rejection::new(
            code::NODE_IDENTITY,
            "roles: a node's key is enrolled only when the node is registered",
        ));
    }
    Ok(())
}
