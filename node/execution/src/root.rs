//! Root statements: decisions that members sign with their offline root keys. Execution verifies
//! and applies them itself, because they must work when the governance contract does not.

use precinto_protocol::{
    cbor,
    governance::{
        CONTRACT, Configuration, Objection, ROOT_STATEMENT, RootAction, RootEvent, RootStatement,
        SignedStatement, SignersEvent, code,
    },
    hash::Hash,
    identity::{KeyId, Role},
    keys::verify_signature,
    limits::REPAIRABLE_VERSION,
    outcome::Event,
    registry::{Identity, IdentityStatus, NO_END_MS, RegistryKey, SystemKey},
    state::{RecordLogEntry, StateKey},
    statement::Call,
};

use crate::{
    overlay::Overlay,
    registry::Registry,
    view::{StateView, ViewError},
};

/// A signed root statement that was verified against the state.
pub struct VerifiedStatement {
    signed: SignedStatement,
    /// The writes to the configuration. Empty for a recovery, whose block has already applied them.
    writes: Vec<(StateKey, Option<Vec<u8>>)>,
}

/// Whether the call submits a root statement. Despite its name, this function does not test for the
/// governance contract's method `root-call`, with which a single member changes its own keys.
pub(crate) fn is_root_call(call: &Call) -> bool {
    call.contract == CONTRACT && call.method == ROOT_STATEMENT
}

/// Verifies an encoded [`SignedStatement`], with the checks that execution would run on `channel`
/// at ledger time `time_ms`. If the author is an admin, `admin_member` is the member that the
/// author belongs to.
///
/// # Errors
/// The outer error is a failure to read the state. The inner error rejects the statement.
pub fn verify_root_statement(
    args: &[u8],
    admin_member: Option<&str>,
    state: &dyn StateView,
    channel: &Hash,
    time_ms: u64,
) -> Result<Result<VerifiedStatement, Objection>, ViewError> {
    let registry = Registry::new(state);
    let configuration = registry.configuration()?;
    let epoch = registry.epoch()?;
    let awaited_recovery = registry.pending_recovery()?;
    let next_signer_set = registry.next_signer_set()?;
    let bad_statement =
        |message: &str| Objection { code: code::BAD_ROOT_STATEMENT, message: message.into() };
    let Ok(signed) = cbor::decode::<SignedStatement>(args) else {
        return Ok(Err(bad_statement("not a signed root statement")));
    };
    // A *repair* is a statement that replaces the governance module or a lost root key. It needs
    // the protocol version `REPAIRABLE_VERSION`.
    let is_repair = signed.statement.action.protocol() >= REPAIRABLE_VERSION;
    let verify = || {
        let statement = &signed.statement;
        if statement.checkpoint.genesis != *channel {
            return Err(bad_statement("the statement is for another channel"));
        }
        if is_repair
            && (awaited_recovery.is_some() || statement.checkpoint.epoch != u64::from(epoch))
        {
            return Err(bad_statement(
                "the statement was drafted before the last recovery was complete",
            ));
        }
        if let RootAction::ReplaceRoot { member, .. } = &statement.action
            && admin_member != Some(member)
        {
            return Err(bad_statement(&format!(
                "an admin of {member} must submit this statement, through a node of {member}"
            )));
        }
        let mut writes = Vec::new();
        if let RootAction::Recover(_) = statement.action {
            if awaited_recovery != Some(statement.digest()) {
                return Err(bad_statement(
                    "the ledger does not await this recovery: it is complete, or was not applied",
                ));
            }
            let current_epoch_seal =
                signed.seal.as_ref().filter(|seal| seal.head.block.epoch == epoch);
            if current_epoch_seal.map(|seal| &seal.next) != next_signer_set.as_ref() {
                return Err(bad_statement("the seal is not that of the recovered signer set"));
            }
        } else {
            writes = configuration.writes(&statement.effect(
                &configuration,
                time_ms,
                &verify_signature,
            )?);
        }
        signed.verify(&configuration, &verify_signature)?;
        Ok(VerifiedStatement { signed, writes })
    };
    // Until `REPAIRABLE_VERSION` is active, some nodes might run an older binary, which cannot
    // decode a repair. All nodes must return the same rejection code, so until then this binary
    // also rejects a repair with the code for an undecodable statement.
    let is_premature_repair = is_repair && configuration.protocol < REPAIRABLE_VERSION;
    Ok(verify().map_err(|objection| {
        if is_premature_repair { bad_statement(&objection.message) } else { objection }
    }))
}

impl VerifiedStatement {
    /// Applies the statement, and returns its events. Each new record log entry is a copy of
    /// `entry_template` with its own payload.
    pub(crate) fn apply(
        &self,
        state: &mut Overlay<'_>,
        entry_template: &RecordLogEntry,
    ) -> Result<Vec<Event>, ViewError> {
        let event = |topic: &str, payload| Event {
            contract: CONTRACT.into(),
            topic: topic.into(),
            payload,
        };
        apply_writes(state, self.writes.clone());
        append_to_record_log(
            state,
            RegistryKey::root_statements(),
            entry_template,
            cbor::encode(&self.signed),
        )?;
        let action = self.signed.statement.action.name();
        let root = RootEvent { action: action.into(), members: self.signed.signers() };
        let mut events = vec![event("governance.root", cbor::encode(&root))];
        if let Some(seal) = &self.signed.seal {
            state.remove(SystemKey::recovery());
            state.set(RegistryKey::signer_set(), cbor::encode(&seal.next));
            append_to_record_log(state, RegistryKey::seals(), entry_template, cbor::encode(seal))?;
            events.push(event(
                "governance.signers",
                cbor::encode(&SignersEvent { version: seal.next.version }),
            ));
        }
        Ok(events)
    }
}

/// Writes the changes of a recovery block: the nodes, their identities and the epoch. New record
/// log entries are built from `entry_template`. Returns `false` if the recovery adds a node whose
/// identity key is already enrolled.
pub(crate) fn recover(
    state: &mut Overlay<'_>,
    statement: &RootStatement,
    (before, after): (&Configuration, &Configuration),
    entry_template: &RecordLogEntry,
) -> Result<bool, ViewError> {
    apply_writes(state, before.writes(after));
    state.set(SystemKey::epoch(), cbor::encode(&(statement.checkpoint.epoch + 1)));
    state.set(SystemKey::recovery(), cbor::encode(&statement.digest()));
    // Clear the list of members that are waiting to become signers. The recovery statement lists
    // every node, so all nodes become signers now.
    if !Registry::new(state).awaited_members()?.is_empty() {
        state.remove(RegistryKey::awaited_members());
    }
    for node in &after.nodes {
        let id = KeyId::of(&node.identity_key);
        let identity = match (before.node(node.id), Registry::new(state).identity(&id)?) {
            (None, Some(_)) => return Ok(false),
            (None, None) => Identity {
                public_key: node.identity_key,
                member: node.member.clone(),
                roles: vec![Role::Node],
                valid_from_ms: entry_template.time_ms,
                valid_until_ms: NO_END_MS,
                status: IdentityStatus::Active,
            },
            (Some(_), Some(enrolled))
                if !node.is_active() && enrolled.status == IdentityStatus::Active =>
            {
                Identity {
                    status: IdentityStatus::Revoked { at_ms: entry_template.time_ms },
                    ..enrolled
                }
            }
            (Some(_), _) => continue,
        };
        let member_index_key = RegistryKey::member_identity(&node.member, &id)
            .expect("a member's id fits in a state key");
        state.set(member_index_key, cbor::encode(&identity.roles));
        state.set(RegistryKey::identity(&id), cbor::encode(&identity));
        let entry_template =
            RecordLogEntry { member: node.member.clone(), ..entry_template.clone() };
        append_to_record_log(
            state,
            RegistryKey::identity_history(&id),
            &entry_template,
            cbor::encode(&identity),
        )?;
    }
    Ok(true)
}

fn apply_writes(state: &mut Overlay<'_>, writes: Vec<(StateKey, Option<Vec<u8>>)>) {
    for (key, value) in writes {
        match value {
            Some(value) => state.set(key, value),
            None => state.remove(key),
        }
    }
}

fn append_to_record_log(
    state: &mut Overlay<'_>,
    key: StateKey,
    entry_template: &RecordLogEntry,
    payload: Vec<u8>,
) -> Result<(), ViewError> {
    state.append(key, cbor::encode(&RecordLogEntry { payload, ..entry_template.clone() })).map(drop)
}
