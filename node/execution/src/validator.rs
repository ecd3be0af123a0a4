//! [`Validator`] validates each item of a block before any contract runs. The order of the checks
//! is part of the protocol: the first check that fails decides the result.
//!
//! All checks use the block's time. Each is listed with the result of its failure:
//!
//! 1. The item is a canonical transaction within its limits: void, `malformed`.
//! 2. The transaction is signed for this channel: void, `wrong-channel`.
//! 3. The author's key id names an identity: void, `unknown-identity`.
//! 4. The author's signature is valid (strict Ed25519): void, `bad-signature`.
//! 5. `expires_ms` is not before the block's time: expired.
//! 6. `expires_ms` is at most `max-expiry-ms` ahead: void, `expiry-too-far`.
//! 7. The transaction id has no replay entry, which would mark it as executed: duplicate.
//! 8. The author's identity is not revoked: rejected, `identity-revoked`.
//! 9. The author's identity is within its validity period: rejected, `identity-expired`.
//! 10. If `on_behalf` is set, the author is a node: rejected, `not-a-node`.
//! 11. The contract exists: rejected, `unknown-contract`.
//! 12. The contract has the version that the author expects: rejected, `contract-changed`.
//! 13. The contract has a policy for the method: rejected, `unknown-method`.
//! 14. The endorsements come from identities in force, have valid signatures, and are exactly those
//!     that the policy requires: void, `endorsements-do-not-meet-policy`.
//! 15. The contract call succeeds: rejected, with the contract's or the runtime's code.
//!
//! A rejection consumes the transaction id. A void or expired item does not, and the id of a
//! duplicate is already consumed. The leader is to blame for an item that fails one of the checks 1
//! to 4.
//!
//! Between checks 10 and 11, execution accepts a valid root statement (`root.rs`), which therefore
//! needs no endorsement policy. Under protocol version 1, an invalid root statement continues with
//! check 11, as in releases without root statements. Later versions reject it with the code of the
//! failed verification. While a recovery awaits its signatures, every call except a root statement
//! is rejected with `recovery-pending`.
//!
//! Reasons for this order:
//! * Before check 4 passes, nothing proves that the author created the item, so the author's
//!   transaction id must not be consumed. A statement copied under another key has a different id.
//!   The author's statement with a forged signature, or with the wrong key, fails check 4.
//! * Endorsements are outside the signed statement, so any relay can remove or add some. An item
//!   that fails check 14 is therefore void too, so that a relay cannot consume the author's
//!   transaction id. The earlier checks depend only on the statement, so tampering with
//!   endorsements cannot select the outcome. An outcome leaf records an item's endorsements only if
//!   the item passed check 14.
//! * Check 5 precedes check 7, so an expired transaction never reaches the check of its replay
//!   entry. That entry can therefore be deleted.

use std::{collections::BTreeMap, sync::Arc};

use precinto_protocol::{
    call::Signer,
    governance,
    hash::Hash,
    identity::{KeyId, Role},
    limits::{CALL_FUEL, DEFAULT_MAX_EXPIRY_MS, GOVERNED_VERSION},
    outcome::{VoidReason, code},
    policy::Policy,
    registry::{ContractEntry, Identity, IdentityStatus, SystemKey, parameter},
    transaction::TransactionId,
};

use crate::{
    mutated::mutated,
    precheck::{CheckedTransaction, KeyCache, PrecheckedItem},
    registry::Registry,
    root::{VerifiedStatement, is_root_call, verify_root_statement},
    view::{StateView, ViewError},
};

/// The channel, time and parameters for validating items. The parameters are those in force before
/// the block.
pub(crate) struct BlockParameters {
    pub(crate) channel: Hash,
    pub(crate) time_ms: u64,
    pub(crate) max_expiry_ms: u64,
    pub(crate) call_fuel: u64,
    pub(crate) protocol: u32,
    /// Whether a recovery awaits its signatures.
    is_recovery_pending: bool,
}

impl BlockParameters {
    pub(crate) fn read(
        state: &dyn StateView,
        channel: Hash,
        time_ms: u64,
    ) -> Result<BlockParameters, ViewError> {
        let registry = Registry::new(state);
        let max_expiry_ms = registry.parameter(parameter::MAX_EXPIRY_MS)?;
        let call_fuel = registry.parameter(parameter::CALL_FUEL)?;
        Ok(BlockParameters {
            channel,
            time_ms,
            max_expiry_ms: max_expiry_ms.unwrap_or(DEFAULT_MAX_EXPIRY_MS),
            call_fuel: call_fuel.unwrap_or(CALL_FUEL),
            protocol: registry.protocol()?,
            is_recovery_pending: registry.pending_recovery()?.is_some(),
        })
    }
}

/// The result of validating an item.
pub(crate) enum Verdict<'a> {
    /// The item is void and leaves nothing in the ledger.
    Void(VoidReason),
    /// The transaction has expired and leaves nothing in the ledger.
    Expired(TransactionId),
    /// The transaction was already executed. This copy leaves nothing in the ledger.
    Duplicate(TransactionId),
    /// The transaction is rejected before the contract is called.
    Rejected(RejectedItem<'a>),
    /// The checks passed, so execution calls the contract or applies the root statement.
    Call(AdmittedItem<'a>),
}

/// An item that was rejected before the contract call.
pub(crate) struct RejectedItem<'a> {
    pub(crate) item: &'a CheckedTransaction,
    pub(crate) author: Signer,
    pub(crate) code: &'static str,
}

/// An item that passed all checks.
pub(crate) struct AdmittedItem<'a> {
    pub(crate) item: &'a CheckedTransaction,
    /// The author, followed by the endorsers in key id order.
    pub(crate) signers: Vec<Signer>,
    pub(crate) contract: Arc<ContractEntry>,
    /// The endorsement policy of the called method.
    pub(crate) policy: Arc<Policy>,
    /// The root statement that execution applies in place of a call.
    pub(crate) root_statement: Option<Box<VerifiedStatement>>,
}

/// Validates items one by one against a state. Caches registry reads until
/// [`Validator::clear_cache`] is called.
pub(crate) struct Validator<'k> {
    pub(crate) parameters: BlockParameters,
    keys: &'k KeyCache,
    identities: BTreeMap<KeyId, Option<Arc<Identity>>>,
    contracts: BTreeMap<String, Option<Arc<ContractEntry>>>,
    /// Parsed policies by their text.
    policies: BTreeMap<String, Option<Arc<Policy>>>,
}

impl<'k> Validator<'k> {
    pub(crate) fn new(parameters: BlockParameters, keys: &'k KeyCache) -> Validator<'k> {
        Validator {
            parameters,
            keys,
            identities: BTreeMap::new(),
            contracts: BTreeMap::new(),
            policies: BTreeMap::new(),
        }
    }

    /// Clears the cached registry reads. Must be called whenever the registry changes.
    pub(crate) fn clear_cache(&mut self) {
        self.identities.clear();
        self.contracts.clear();
        self.policies.clear();
    }

    /// Runs checks 1 to 14 of the list in the module's documentation.
    pub(crate) fn validate<'a>(
        &mut self,
        item: &'a PrecheckedItem,
        state: &dyn StateView,
    ) -> Result<Verdict<'a>, ViewError> {
        Ok(match self.validate_without_policy(item, state)? {
            Verdict::Call(admitted) if !admitted.policy.is_met_by(&admitted.signers) => {
                Verdict::Void(VoidReason::Endorsements)
            }
            verdict => verdict,
        })
    }

    /// Runs the checks of `validate` on a transaction that may still lack endorsements. The
    /// endorsements that are present must be valid.
    pub(crate) fn validate_without_policy<'a>(
        &mut self,
        item: &'a PrecheckedItem,
        state: &dyn StateView,
    ) -> Result<Verdict<'a>, ViewError> {
        let Ok(item) = &item.content else {
            return Ok(Verdict::Void(VoidReason::Malformed));
        };
        let statement = &item.transaction.statement;
        let call = statement.call();
        if call.channel != self.parameters.channel {
            return Ok(Verdict::Void(VoidReason::WrongChannel));
        }
        let Some(identity) = self.identity(state, &statement.key_id())? else {
            return Ok(Verdict::Void(VoidReason::UnknownIdentity));
        };
        // `mutated` is true only in mutation tests, where it enables a deliberate bug.
        if !item.is_signed(&identity.public_key, self.keys) && !mutated("apply-void") {
            return Ok(Verdict::Void(VoidReason::BadSignature));
        }
        if call.expires_ms < self.parameters.time_ms && !mutated("execute-expired") {
            return Ok(Verdict::Expired(item.id));
        }
        if call.expires_ms.saturating_sub(self.parameters.time_ms) > self.parameters.max_expiry_ms {
            return Ok(Verdict::Void(VoidReason::ExpiryTooFar));
        }
        let replay_key = SystemKey::replay(call.expires_ms, &item.id);
        if state.get(&replay_key)?.is_some() && !mutated("execute-twice") {
            return Ok(Verdict::Duplicate(item.id));
        }
        self.validate_author_and_call(item, &identity, state)
    }

    /// Runs checks 8 to 14, except the check that the signers satisfy the policy.
    fn validate_author_and_call<'a>(
        &mut self,
        item: &'a CheckedTransaction,
        identity: &Identity,
        state: &dyn StateView,
    ) -> Result<Verdict<'a>, ViewError> {
        let statement = &item.transaction.statement;
        let call = statement.call();
        let mut author = signer(statement.key_id(), identity);
        let is_node = identity.roles.contains(&Role::Node);
        if let Some(on_behalf) = call.on_behalf.filter(|_| is_node) {
            author.roles = vec![on_behalf.role];
            author.pseudonym = Some(on_behalf.pseudonym);
        }
        let rejected = |author, code| Ok(Verdict::Rejected(RejectedItem { item, author, code }));
        if let Err(code) = check_in_force(identity, self.parameters.time_ms) {
            return rejected(author, code);
        }
        if call.on_behalf.is_some() && !is_node {
            return rejected(author, code::NOT_A_NODE);
        }
        let mut root_statement = None;
        if is_root_call(call) {
            let admin_member =
                author.roles.contains(&Role::Admin).then_some(author.member.as_str());
            match verify_root_statement(
                &call.args,
                admin_member,
                state,
                &call.channel,
                self.parameters.time_ms,
            )? {
                Ok(verified) => root_statement = Some(Box::new(verified)),
                Err(objection) if self.parameters.protocol >= GOVERNED_VERSION => {
                    return rejected(author, objection.code);
                }
                // Protocol version 1 treats an invalid root statement as an ordinary call.
                Err(_) => {}
            }
        } else if self.parameters.is_recovery_pending {
            return rejected(author, governance::code::RECOVERY_PENDING);
        }
        let Some(contract) = self.contract(state, &call.contract)? else {
            return rejected(author, code::UNKNOWN_CONTRACT);
        };
        if contract.version != call.contract_version {
            return rejected(author, code::CONTRACT_CHANGED);
        }
        let policy_text =
            if root_statement.is_some() { Some("anyone") } else { contract.policy(&call.method) };
        let Some(policy) = policy_text.and_then(|text| self.policy(text)) else {
            return rejected(author, code::UNKNOWN_METHOD);
        };
        Ok(match self.signers(item, author, state)? {
            Some(signers) => {
                Verdict::Call(AdmittedItem { item, signers, contract, policy, root_statement })
            }
            None => Verdict::Void(VoidReason::Endorsements),
        })
    }

    /// Returns the author and the endorsers, or `None` if an endorsement is invalid.
    fn signers(
        &mut self,
        item: &CheckedTransaction,
        author: Signer,
        state: &dyn StateView,
    ) -> Result<Option<Vec<Signer>>, ViewError> {
        let mut signers = vec![author];
        for (index, endorsement) in item.transaction.endorsements.iter().enumerate() {
            let Some(identity) = self.identity_in_force(state, &endorsement.key_id)? else {
                return Ok(None);
            };
            let valid = item.is_endorsed(index, &identity.public_key, self.keys);
            if !valid {
                return Ok(None);
            }
            signers.push(signer(endorsement.key_id, &identity));
        }
        Ok(Some(signers))
    }

    /// The identity with this key id, if it may sign now.
    pub(crate) fn identity_in_force(
        &mut self,
        state: &dyn StateView,
        id: &KeyId,
    ) -> Result<Option<Arc<Identity>>, ViewError> {
        let identity = self.identity(state, id)?;
        Ok(identity.filter(|identity| check_in_force(identity, self.parameters.time_ms).is_ok()))
    }

    pub(crate) fn identity(
        &mut self,
        state: &dyn StateView,
        id: &KeyId,
    ) -> Result<Option<Arc<Identity>>, ViewError> {
        if let Some(cached) = self.identities.get(id) {
            return Ok(cached.clone());
        }
        let identity = Registry::new(state).identity(id)?.map(Arc::new);
        self.identities.insert(*id, identity.clone());
        Ok(identity)
    }

    fn contract(
        &mut self,
        state: &dyn StateView,
        name: &str,
    ) -> Result<Option<Arc<ContractEntry>>, ViewError> {
        if let Some(cached) = self.contracts.get(name) {
            return Ok(cached.clone());
        }
        let contract = Registry::new(state).contract(name)?.map(Arc::new);
        self.contracts.insert(name.to_owned(), contract.clone());
        Ok(contract)
    }

    /// Parses and caches a policy. A policy that does not parse permits no calls.
    fn policy(&mut self, text: &str) -> Option<Arc<Policy>> {
        if let Some(cached) = self.policies.get(text) {
            return cached.clone();
        }
        let policy = text.parse::<Policy>().ok().map(Arc::new);
        self.policies.insert(text.to_owned(), policy.clone());
        policy
    }
}

/// Checks that an identity may sign at `time_ms`. The error is the rejection code.
fn check_in_force(identity: &Identity, time_ms: u64) -> Result<(), &'static str> {
    if identity.status != IdentityStatus::Active && !mutated("ignore-revocation") {
        return Err(code::IDENTITY_REVOKED);
    }
    if !(identity.valid_from_ms..identity.valid_until_ms).contains(&time_ms) {
        return Err(code::IDENTITY_EXPIRED);
    }
    Ok(())
}

/// Returns the signer for an identity, with the identity's own roles and no pseudonym.
pub(crate) fn signer(key_id: KeyId, identity: &Identity) -> Signer {
    Signer {
        key_id,
        member: identity.member.clone(),
        roles: identity.roles.clone(),
        pseudonym: None,
    }
}
