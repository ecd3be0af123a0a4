//! Verifies a summary written by `precinto audit`. Only the auditor signs a summary; the members do
//! not.

use precinto_admin::audit::{Summary, Verdict};
use precinto_protocol::proof::ProofError;
use serde_json::json;

use super::{
    VerifyContext,
    description::{Conclusion, Description},
    refusal_failure,
};
use crate::{commands::audit::ledger, exit::Failure, output::plain};

/// Error code of a summary without a signature.
pub(super) const UNSIGNED: &str = "unsigned-summary";

/// Returns whether the file's first bytes identify it as an audit summary.
pub(super) fn is_summary(file: &[u8]) -> bool {
    let start = String::from_utf8_lossy(&file[..file.len().min(64)]);
    start.split_whitespace().collect::<String>().starts_with("{\"format\":\"precinto/audit/")
}

fn describe_outcome(summary: &Summary) -> String {
    let verdict = match summary.verdict {
        Verdict::Clean => "NO DIFFERENCES",
        Verdict::Unconfirmed => "NO DIFFERENCES, but the newest blocks are not confirmed,",
        Verdict::Differs => "DIFFERENCES FOUND",
    };
    format!("{verdict} in {} transactions up to height {}", summary.transactions, summary.height)
}

/// Checks the auditor's signature, and that the summary is about the trusted channel.
pub(super) fn verify(file: &[u8], ctx: &VerifyContext<'_>) -> Result<Description, Failure> {
    // An unsigned summary is plain JSON. Any other file must be a signed note, whose signature
    // `Summary::parse_and_verify` verifies.
    let unsigned_summary = serde_json::from_slice::<Summary>(file).ok();
    let summary = unsigned_summary
        .clone()
        .map_or_else(|| Summary::parse_and_verify(&String::from_utf8_lossy(file)), Ok)
        .map_err(|error| {
            Failure::failed(
                "proof-refused",
                format!("PROVES NOTHING: {error:#}"),
                "ask the auditor for the file summary.note",
            )
        })?;
    if summary.channel != ctx.trust_file.channel {
        return Err(refusal_failure(
            &summary.channel.parse().map_or(ProofError::Damaged, ProofError::WrongChannel),
        ));
    }
    let Some(key) = summary.auditor_key().filter(|_| unsigned_summary.is_none()) else {
        let message = format!(
            "nobody signed this audit summary, which states: {}",
            describe_outcome(&summary)
        );
        return Err(Failure::failed(
            UNSIGNED,
            message,
            "run the audit with --key, and verify summary.note",
        ));
    };
    let note = format!(
        "Signed by the key {}, and by no member: compare the key with the auditor's.",
        key.key_id()
    );
    let conclusion = Conclusion {
        kind: "audit summary",
        subject: plain(&format!("the ledger from {}", summary.source)),
        answer: describe_outcome(&summary),
        height: Some(summary.height),
        time_ms: Some(summary.time_ms),
        notes: vec![note],
        ..Conclusion::default()
    };
    Ok(Description {
        conclusion,
        json: json!(summary),
        print_details: Some(Box::new(move || ledger::print(&summary, false))),
        not_proven_text: "whose key this is",
        ..Description::default()
    })
}
