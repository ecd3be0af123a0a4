//! Whose checkpoints count.

use alloc::{string::ToString, vec::Vec};

use precinto_contract::{Host, Key, Rejection, Result, decode_args, encode_result};
use precinto_protocol::{
    governance::SignersEvent,
    proof::Seal,
    registry::{RegistryKey, SignerSet},
};

use crate::methods::code;

/// `seal`: puts the signer set in force that the registry asks for. Any node may bring the seal: what
/// counts are the signatures in it, of more than half of the members of the set in force.
pub(crate) fn seal(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let seal: Seal = decode_args(args)?;
    let in_force = Key::from(&RegistryKey::signer_set());
    let current: Option<SignerSet> = host.read(&in_force)?;
    let current = current.ok_or_else(|| {
        Rejection::new(Rejection::CORRUPT_STATE, "the registry has no signer set")
    })?;
    let next: Option<SignerSet> = host.read(&Key::from(&RegistryKey::next_signer_set()))?;
    if next.as_ref() != Some(&seal.next) {
        let message = "the seal does not match a pending change of the signer set";
        return Err(Rejection::new(code::NOT_TO_BE_SEALED, message));
    }
    let channel = host.context().channel;
    let check =
        |key: &_, message: &[u8], signature: &_| host.verify_signature(key, message, signature);
    seal.verify(&channel, &current, current.majority(), &check)
        .map_err(|error| Rejection::new(code::BAD_SEAL, error.to_string()))?;
    // Execution takes the next set back, since the one in force is what the registry asks for.
    host.write(&in_force, &seal.next);
    host.append(&Key::from(&RegistryKey::seals()), &seal);
    host.publish("governance.signers", &SignersEvent { version: seal.next.version });
    encode_result(&())
}
