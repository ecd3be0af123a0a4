//! Verification of a file of `tx receipt`: a statement with the COSE receipts of nodes.

use precinto_protocol::{proof::Verifier, receipt::SealedStatement, statement::Statement};
use serde_json::{Value, json};

use super::signers::{self, refused_signatures};
use crate::{exit::Failure, output};

/// Checks the receipts against the chain of signer sets, and prints what they prove.
pub(super) fn verify(
    file: &SealedStatement,
    verifier: &Verifier,
    json: bool,
) -> Result<(), Failure> {
    let attested = verifier.receipts(file).map_err(refused_signatures)?;
    let (proves, text) = committed(&file.transparent.statement);
    if json {
        let mut report = signers::report(verifier, &attested);
        report["unknown_signers"] =
            (file.transparent.receipts.len() - attested.signed.len()).into();
        report["proves"] = json!([proves]);
        output::json(&report);
    } else {
        signers::print(verifier, &attested);
        output::line(format_args!(
            "{text}\nNot proven: when it was committed; later changes; that the data recorded by members is true."
        ));
    }
    Ok(())
}

/// Describes a statement that is in the log, for machines and for people.
pub(super) fn committed(statement: &Statement) -> (Value, String) {
    let (id, call) = (statement.id().to_string(), statement.call());
    (
        json!({ "kind": "transaction", "id": id, "contract": call.contract, "method": call.method, "status": "committed" }),
        format!("{}.{} was committed: transaction {id}", call.contract, call.method),
    )
}
