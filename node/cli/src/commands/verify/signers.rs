//! Describes who signed a file, and explains errors in the chain of signer sets.

use precinto_protocol::{
    leaf::BlockLeaf,
    proof::{Attested, ChainError, ProofBundle, ProofError, Proven, Verifier, list::WRONG_TAG},
    registry::SignerSet,
};
use serde::Serialize;
use serde_json::json;

use super::{
    description::{Conclusion, Description},
    refusal_failure, signed_by,
};
use crate::{commands::tx::receipt::ReceiptSigner, exit::Failure, output};

const CURRENT_TRUST_FILE_HINT: &str = "use --trust with a current trust file, which any member writes with `precinto trust --output \
     FILE` or downloads from the explorer";

/// The point at which a file's signer set was replaced. The height and the time are known only from
/// a trust file.
#[derive(Clone, Copy, Default, Serialize)]
pub(super) struct SignerReplacement {
    height: Option<u64>,
    time_ms: Option<u64>,
}

impl SignerReplacement {
    pub(super) fn find(verifier: &Verifier, signers: &SignerSet) -> Option<SignerReplacement> {
        let seal = verifier.replacement(signers)?;
        Some(SignerReplacement { height: Some(seal.height), time_ms: Some(seal.time_ms) })
    }

    fn sentence(self, signers: &SignerSet) -> String {
        let when = self.height.zip(self.time_ms);
        let when =
            when.map(|(height, ms)| format!(" at height {height}, {} UTC", output::time(ms)));
        format!(
            "These signers (set {}) were replaced{}. The file says nothing about later times.",
            signers.version,
            when.unwrap_or_default()
        )
    }
}

/// Explains the consequences of the recovery that began `epoch`.
pub(super) fn recovery_note(epoch: u64) -> String {
    format!(
        "Epoch {epoch}: the members recovered this channel after a loss of nodes. Transactions acknowledged just \
         before a recovery may be missing."
    )
}

/// Builds the description of a verification result. `members` are the members that signed the
/// file, using the signer set `signers` in `epoch`.
fn describe(
    mut conclusion: Conclusion,
    members: Vec<String>,
    (signers, epoch): (&SignerSet, u64),
    replacement: Option<SignerReplacement>,
) -> Description {
    if epoch > 0 {
        conclusion.notes.push(recovery_note(epoch));
    }
    if let Some(replacement) = replacement {
        conclusion.notes.push(replacement.sentence(signers));
        conclusion.cast_doubt();
    }
    let count = members.len();
    let total = signers.members();
    let signers_line =
        Some(format!("Proven by {count} of {total} members ({})", members.join(", ")));
    Description {
        conclusion: Conclusion { signers: members, ..conclusion },
        signers_line,
        ..Description::default()
    }
}

/// Builds the description of a verified receipts file or signed note.
pub(super) fn describe_attested(
    conclusion: Conclusion,
    verifier: &Verifier,
    attested: &Attested,
) -> Description {
    let receipt_signers: Vec<_> =
        attested.signed.iter().map(|(signer, it)| ReceiptSigner::new(signer, it)).collect();
    let mut json = json!({
        "channel": verifier.trust.channel.to_hex(), "epoch": attested.epoch(),
        "signed_by": receipt_signers, "signer_set": attested.signers.version,
    });
    let replacement = attested
        .replaced
        .then(|| SignerReplacement::find(verifier, &attested.signers).unwrap_or_default());
    if let Some(replacement) = replacement {
        json["signers_replaced"] = json!(replacement);
    }
    let members = attested.members().into_iter().map(Into::into).collect();
    Description {
        json,
        ..describe(conclusion, members, (&attested.signers, attested.epoch()), replacement)
    }
}

/// Like [`chain_failure`], but also explains the error that occurs if an identifier's tag does
/// not match the lookup key.
pub(super) fn chain_or_lookup_key_failure(error: ChainError) -> Failure {
    match error {
        ChainError::Proof(error) if error == WRONG_TAG => {
            let hint = "the file is forged, unless the lookup key belongs to another channel: see --lookup-key";
            Failure::failed("proof-refused", format!("PROVES NOTHING: {error}"), hint)
        }
        error => chain_failure(error),
    }
}

/// Explains the refusal of a proof.
pub(super) fn chain_failure(error: ChainError) -> Failure {
    let hint = match error {
        ChainError::Proof(ProofError::WrongSigners) | ChainError::OtherSeals(_) => {
            "do not rely on this file; if the channel was recovered since the trust file was written, get a new one \
             with `precinto trust`"
        }
        ChainError::Proof(error) => return refusal_failure(&error),
        ChainError::NeedsSeals { .. } => {
            return Failure::failed(
                "proof-refused",
                format!("NOT VERIFIED: {error}"),
                CURRENT_TRUST_FILE_HINT,
            );
        }
        _ => "do not rely on this file: request a new proof",
    };
    Failure::failed("proof-refused", format!("PROVES NOTHING: {error}"), hint)
}

/// Explains why receipts or a signed note were refused. If there are too few signatures, the file
/// might still be genuine: an outdated trust file lacks the seals that introduce newer signers, so
/// their signatures do not count.
pub(super) fn signatures_failure(error: ChainError) -> Failure {
    if !matches!(error, ChainError::Proof(ProofError::TooFewMembers { .. })) {
        return chain_failure(error);
    }
    let hint = format!(
        "if the signers have changed, {CURRENT_TRUST_FILE_HINT}; otherwise request the file again when more members are connected"
    );
    Failure::failed("proof-refused", format!("PROVES NOTHING: {error}"), hint)
}

/// Builds the description of a verified bundle. Warns about each issuer or party that was a signer
/// when the proof was signed, but is no longer a signer according to the trust file.
pub(super) fn describe_proven(
    conclusion: Conclusion,
    verifier: &Verifier,
    bundle: &ProofBundle,
    proven: &Proven,
) -> Description {
    let proof_signers = &proven.signers;
    let mut warnings = Vec::new();
    for member in bundle.named_members() {
        let is_signer_in = |set: &SignerSet| set.signers.iter().any(|it| it.member == member);
        // Walk back through the seals, newest first, as long as a seal's new signer set lacks the
        // member. The last seal of this walk is the one that removed the member.
        let seals_without_member = verifier.seals.iter().rev().take_while(|dated_seal| {
            dated_seal.seal.next.version > proof_signers.version
                && !is_signer_in(&dated_seal.seal.next)
        });
        if let Some(removing_seal) =
            seals_without_member.last().filter(|_| is_signer_in(proof_signers))
        {
            warnings.push(format!(
                "{member} has not been a signer since {} UTC, and may have left the network. Request a new proof",
                output::time(removing_seal.time_ms)
            ));
        }
    }
    let BlockLeaf { height, time_ms, .. } = bundle.head.block;
    let conclusion = Conclusion { height: Some(height), time_ms: Some(time_ms), ..conclusion };
    let members = signed_by(bundle, proven).map(|it| it.member.into()).collect();
    let replacement = SignerReplacement::find(verifier, proof_signers);
    let mut description =
        describe(conclusion, members, (proof_signers, proven.checkpoint.epoch), replacement);
    description.signers_line = description.signers_line.map(|signed_line| {
        format!("{signed_line}, as of height {height}, {} UTC", output::time(time_ms))
    });
    Description { warnings, pin: Some(proven.pin()), ..description }
}
