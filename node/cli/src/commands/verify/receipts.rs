//! Verifies a file written by `tx receipt`, which holds a transaction's statement and the nodes'
//! COSE receipts.

use precinto_protocol::{proof::Verifier, receipt::SealedStatement, statement::Statement};
use precinto_wire::notation;
use serde_json::{Value, json};

use super::{
    call::CallSubject,
    description::{Conclusion, Description},
    signers::{self, signatures_failure},
};
use crate::{exit::Failure, output};

/// Checks the receipts against the chain of signer sets.
pub(super) fn verify(file: &SealedStatement, verifier: &Verifier) -> Result<Description, Failure> {
    let attested = verifier.receipts(file).map_err(signatures_failure)?;
    let (conclusion, claim_json) = describe_committed(&file.transparent.statement);
    let mut description = signers::describe_attested(conclusion, verifier, &attested);
    description.json["unknown_signers"] =
        (file.transparent.receipts.len() - attested.signed.len()).into();
    description.json["proves"] = json!([claim_json]);
    description.not_proven_text =
        "when it was committed; later changes; that the data recorded by members is true";
    Ok(description)
}

/// Describes a statement that is in the log, for the text and the JSON output.
pub(super) fn describe_committed(statement: &Statement) -> (Conclusion, Value) {
    let id = statement.id().to_string();
    let call = statement.call();
    let mut value = json!({ "kind": "transaction", "id": id, "contract": call.contract, "method": call.method, "status": "committed" });
    value["arguments"] = notation::to_json(&call.args);
    let mut subject = format!("transaction {id}");
    if let Some(call_subject) = CallSubject::from_call(call) {
        subject = format!("{call_subject}, in {subject}");
        value["about"] = json!(call_subject);
    }
    let answer = output::plain(&format!("COMMITTED: {}.{}", call.contract, call.method));
    (Conclusion { kind: "receipt", subject, answer, ..Conclusion::default() }, value)
}
