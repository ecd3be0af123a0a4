//! Verification of a file of `tx receipt`: a statement with the COSE receipts of nodes.

use precinto_protocol::{proof::Verifier, receipt::SealedStatement, statement::Statement};
use serde_json::{Value, json};

use super::{
    Form,
    call::About,
    finding::Finding,
    signers::{self, refused_signatures},
};
use crate::{exit::Failure, output};

/// Checks the receipts against the chain of signer sets, and prints what they prove.
pub(super) fn verify(
    file: &SealedStatement,
    verifier: &Verifier,
    form: Form,
) -> Result<Finding, Failure> {
    let attested = verifier.receipts(file).map_err(refused_signatures)?;
    let (proves, text) = committed(&file.transparent.statement);
    if form == Form::Json {
        let mut report = signers::report(verifier, &attested);
        report["unknown_signers"] =
            (file.transparent.receipts.len() - attested.signed.len()).into();
        report["proves"] = json!([proves]);
        output::json(&report);
    } else if form == Form::Text {
        signers::print(verifier, &attested);
        output::line(format_args!(
            "{text}\nNot proven: when it was committed; later changes; that the data recorded by members is true."
        ));
    }
    Ok(describe(&file.transparent.statement, signers::attested(verifier, &attested)))
}

/// Adds a statement that is in the log to a finding.
pub(super) fn describe(statement: &Statement, finding: Finding) -> Finding {
    let (id, call) = (statement.id(), statement.call());
    let about = About::of(call);
    Finding {
        kind: "receipt",
        subject: about.as_ref().map_or_else(|| format!("transaction {id}"), ToString::to_string),
        answer: output::plain(&format!("COMMITTED: {}.{}", call.contract, call.method)),
        facts: Vec::from_iter(about.and_then(|it| it.fact(&call.contract))),
        ..finding
    }
}

/// Describes a statement that is in the log, for machines and for people.
pub(super) fn committed(statement: &Statement) -> (Value, String) {
    let (id, call) = (statement.id().to_string(), statement.call());
    let mut value = json!({ "kind": "transaction", "id": id, "contract": call.contract, "method": call.method, "status": "committed" });
    let mut text = format!("{}.{} was committed: transaction {id}", call.contract, call.method);
    if let Some(about) = About::of(call) {
        text = format!("{text}\n  About: {about}");
        value["about"] = json!(about);
    }
    (value, text)
}
