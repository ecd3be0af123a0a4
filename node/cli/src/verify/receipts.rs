//! Verification of a file of `tx receipt`: a statement with the COSE receipts of nodes.

use std::collections::BTreeSet;

use precinto_protocol::{
    identity::KeyId,
    proof::{ProofError, Trust},
    receipt::TransparentStatement,
    registry::Signer,
};
use serde_json::json;

use super::{print_epoch, refused};
use crate::{exit::Failure, output, receipt};

/// Checks the receipts against the signers of the genesis, and prints what they prove.
pub(super) fn verify(
    file: &TransparentStatement,
    trust: &Trust,
    json: bool,
) -> Result<(), Failure> {
    let bundle_hint = "a proof from `precinto tx show ID --proof FILE` also covers nodes that joined after the genesis";
    let invalid = |reason: String| {
        Failure::failed("proof-refused", format!("PROVES NOTHING: {reason}"), bundle_hint)
    };
    if trust.pin.is_some_and(|pin| pin.version > trust.signers.version) {
        return Err(invalid(
            "the signers have changed, and receipts cannot prove a change of signers".into(),
        ));
    }
    if let Some(other) = file.receipts.iter().find(|it| it.genesis != trust.channel) {
        return Err(refused(&ProofError::WrongChannel(other.genesis)));
    }
    let nodes: Vec<Signer> = trust.signers.nodes().cloned().collect();
    let (signed, unknown) = receipt::check(file, &nodes).map_err(|it| invalid(it.to_string()))?;
    let members: BTreeSet<&str> = signed.iter().map(|it| it.member.as_str()).collect();
    let needed = trust.members.unwrap_or_else(|| trust.signers.majority()).max(1);
    if members.len() < needed {
        let refusal = ProofError::TooFewMembers { found: members.len(), needed };
        return Err(match unknown {
            0 => refused(&refusal),
            _ => invalid(format!(
                "{refusal}; {unknown} receipts are by nodes that the genesis does not list"
            )),
        });
    }
    // The lowest epoch, so that no single node can claim a recovery.
    let verified =
        file.receipts.iter().filter(|it| nodes.iter().any(|by| KeyId::of(&by.key) == it.key_id));
    let epoch = verified.map(|it| it.epoch).min().unwrap_or(0);
    let (id, call) = (file.statement.id().to_string(), file.statement.call());
    let (count, all) = (members.len(), trust.signers.members());
    let names = Vec::from_iter(members).join(", ");
    output::result(
        json,
        &json!({
            "channel": trust.channel.to_hex(),
            "epoch": epoch,
            "signed_by": signed,
            "unknown_signers": unknown,
            "proves": [{
                "kind": "transaction", "id": id, "contract": call.contract, "method": call.method, "status": "committed",
            }],
        }),
        format_args!(
            "Proven by {count} of {all} members ({names})\n\
             {}.{} was committed: transaction {id}\n\
             Not proven: when it was committed; later changes; that the data recorded by members is true.",
            call.contract, call.method
        ),
    );
    if !json {
        print_epoch(epoch);
    }
    Ok(())
}
