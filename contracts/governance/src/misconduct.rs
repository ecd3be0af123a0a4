//! Evidence against nodes.

use alloc::{format, string::ToString, vec::Vec};

use precinto_contract::{Host, Key, Rejection, Result, decode_args, decode_stored, encode_result};
use precinto_protocol::{
    evidence::Evidence,
    governance::MisconductEvent,
    registry::{Node, RegistryKey},
};

use crate::{methods::code, scan};

/// `report`: records evidence against a node, once for each kind of misconduct. Any node may submit
/// the evidence, because the signatures in it prove the misconduct.
pub(crate) fn report(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let evidence: Evidence = decode_args(args)?;
    let log_key = Key::from(&RegistryKey::misconduct(evidence.node));
    let misconduct = evidence.misconduct.code();
    for entry in (0..host.log_len(&log_key)).filter_map(|index| host.log_read(&log_key, index)) {
        if decode_stored::<Evidence>(&entry.payload)?.misconduct.code() == misconduct {
            let message = format!("node {}: {misconduct} is already recorded", evidence.node);
            return Err(Rejection::new(code::ALREADY_REPORTED, message));
        }
    }
    let nodes = scan::entries(host, &RegistryKey::nodes());
    let nodes: Vec<Node> = nodes.map(|(_, node)| decode_stored(&node)).collect::<Result<_>>()?;
    let channel = host.context().channel;
    let verify_signature =
        |key: &_, message: &[u8], signature: &_| host.verify_signature(key, message, signature);
    let accused = evidence
        .verify_with(&channel, &nodes, &verify_signature)
        .map_err(|error| Rejection::new(code::BAD_EVIDENCE, error.to_string()))?;
    let accused = accused.ok_or_else(|| {
        Rejection::new(code::BAD_EVIDENCE, "the signing key belongs to no node of this channel")
    })?;
    host.append(&log_key, &evidence);
    let event = MisconductEvent {
        node: accused.id,
        member: accused.member.clone(),
        misconduct: misconduct.into(),
    };
    host.publish("governance.misconduct", &event);
    encode_result(&())
}
