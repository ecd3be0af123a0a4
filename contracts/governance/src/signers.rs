//! The signer set (the members whose attestations count), and the seals that change it.

use alloc::{string::ToString, vec::Vec};

use precinto_contract::{Host, Key, Rejection, Result, author, decode_args, encode_result};
use precinto_protocol::{
    governance::{Configuration, SignersEvent},
    identity::{MemberId, NodeId},
    limits::REPAIRABLE_VERSION,
    proof::Seal,
    registry::{RegistryKey, SignerSet},
};

use crate::{configuration, methods::code};

/// `seal`: puts the pending signer set in force. Any node may submit the seal, which must be signed
/// by more than half of the current set's members.
pub(crate) fn seal(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let seal: Seal = decode_args(args)?;
    let signer_set_key = Key::from(&RegistryKey::signer_set());
    let current: Option<SignerSet> = host.read(&signer_set_key)?;
    let current = current.ok_or_else(|| {
        Rejection::new(Rejection::CORRUPT_STATE, "the registry has no signer set")
    })?;
    let next: Option<SignerSet> = host.read(&Key::from(&RegistryKey::next_signer_set()))?;
    if next.as_ref() != Some(&seal.next) {
        let message = "the seal does not match a pending change of the signer set";
        return Err(Rejection::new(code::NOT_TO_BE_SEALED, message));
    }
    let channel = host.context().channel;
    let verify_signature =
        |key: &_, message: &[u8], signature: &_| host.verify_signature(key, message, signature);
    seal.verify(&channel, &current, current.majority(), &verify_signature)
        .map_err(|error| Rejection::new(code::BAD_SEAL, error.to_string()))?;
    // The pending set need not be removed here. Block execution removes it once the current signer
    // set matches the registry.
    host.write(&signer_set_key, &seal.next);
    host.append(&Key::from(&RegistryKey::seals()), &seal);
    host.publish("governance.signers", &SignersEvent { version: seal.next.version });
    encode_result(&())
}

/// `start-signing`: reports that a new member's node is running, so that the member can enter the
/// signer set.
pub(crate) fn start(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    decode_args::<()>(args)?;
    let member = author(&host.context())?.member.clone();
    update_awaited_members(host, |awaited| awaited.retain(|it| *it != member))?;
    encode_result(&())
}

/// Adds each member that is getting its first node to the list of awaited members. An awaited
/// member stays outside the signer set until its node runs.
pub(crate) fn mark_new_members_awaited(
    host: &mut dyn Host,
    before: &Configuration,
    after: &Configuration,
) -> Result<()> {
    // In protocol versions below `REPAIRABLE_VERSION`, a new member enters the signer set without
    // waiting.
    if after.protocol < REPAIRABLE_VERSION {
        return Ok(());
    }
    update_awaited_members(host, |awaited| {
        awaited.retain(|id| after.member(id).is_some());
        let is_new = |id: &&MemberId| before.active_nodes().all(|node| node.member != **id);
        awaited.extend(after.operating_members().map(|it| &it.id).filter(is_new).cloned());
    })
}

fn update_awaited_members(
    host: &mut dyn Host,
    change: impl FnOnce(&mut Vec<MemberId>),
) -> Result<()> {
    let key = Key::from(&RegistryKey::awaited_members());
    let before: Vec<MemberId> = host.read(&key)?.unwrap_or_default();
    let mut after = before.clone();
    change(&mut after);
    if after != before {
        host.write(&key, &after);
    }
    Ok(())
}

/// Refuses to retire the node `leaving` while a pending seal needs its signature.
///
/// The retirement of a node changes the signer set, and a majority of the current set must seal
/// that change. If a second node retires before the seal is complete, too few signing nodes might
/// be left. The refusal is only temporary: the members can always complete the pending seal, with
/// their root keys if necessary.
pub(crate) fn check_sealable_without(host: &dyn Host, leaving: NodeId) -> Result<()> {
    let configuration = configuration::read(host);
    let signers = &configuration.signers;
    let sealing_count = configuration.sealing_members(|_| true).len();
    let remaining_count = configuration.sealing_members(|node| node != leaving).len();
    let is_needed_for_majority =
        remaining_count < sealing_count && remaining_count < signers.majority();
    let has_root_keys = signers.nodes().count() < signers.signers.len();
    let has_member_without_signing_node = sealing_count < signers.members();
    if has_root_keys && has_member_without_signing_node && is_needed_for_majority {
        let message = "the previous change of signers is not sealed yet, and its seal needs this node: see `precinto status`";
        return Err(Rejection::new(code::CHANGE_PENDING, message));
    }
    Ok(())
}
