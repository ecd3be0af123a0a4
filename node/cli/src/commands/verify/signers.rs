//! Reports and refusals that concern the chain of signer sets.

use precinto_protocol::{
    proof::{Attested, ChainError, ProofBundle, ProofError, Verifier},
    registry::SignerSet,
};
use serde::Serialize;
use serde_json::{Value, json};

use super::{print_epoch, refused};
use crate::{commands::tx::receipt::Signed, exit::Failure, output};

const CURRENT_HINT: &str = "use --trust with a current trust file, which any member writes with `precinto trust --to \
     FILE` or downloads from the explorer";

/// The replacement of the set that signed. Only a trust file states its height and time.
#[derive(Clone, Copy, Default, Serialize)]
pub(super) struct Replaced {
    height: Option<u64>,
    time_ms: Option<u64>,
}

impl Replaced {
    pub(super) fn of(verifier: &Verifier, signers: &SignerSet) -> Option<Replaced> {
        let seal = verifier.replacement(signers)?;
        Some(Replaced { height: Some(seal.height), time_ms: Some(seal.time_ms) })
    }

    fn of_attested(verifier: &Verifier, attested: &Attested) -> Option<Replaced> {
        attested.replaced.then(|| Replaced::of(verifier, &attested.signers).unwrap_or_default())
    }

    pub(super) fn print(self, signers: &SignerSet) {
        let when = self.height.zip(self.time_ms);
        let when =
            when.map(|(height, ms)| format!(" at height {height}, {} UTC", output::time(ms)));
        output::line(format_args!(
            "These signers (set {}) were replaced{}. The file says nothing about later times.",
            signers.version,
            when.unwrap_or_default()
        ));
    }
}

/// Describes the signers of receipts or of a note for machines.
pub(super) fn report(verifier: &Verifier, attested: &Attested) -> Value {
    let signed: Vec<_> = attested.signed.iter().map(|(by, it)| Signed::new(by, it)).collect();
    let mut report = json!({
        "channel": verifier.trust.channel.to_hex(), "epoch": attested.epoch(),
        "signed_by": signed, "signer_set": attested.signers.version,
    });
    if let Some(replaced) = Replaced::of_attested(verifier, attested) {
        report["signers_replaced"] = json!(replaced);
    }
    report
}

/// Prints the signers of receipts or of a note.
pub(super) fn print(verifier: &Verifier, attested: &Attested) {
    let (members, all) = (Vec::from_iter(attested.members()), attested.signers.members());
    output::line(format_args!(
        "Proven by {} of {all} members ({})",
        members.len(),
        members.join(", ")
    ));
    print_epoch(attested.epoch());
    if let Some(replaced) = Replaced::of_attested(verifier, attested) {
        replaced.print(&attested.signers);
    }
}

/// Explains the refusal of a proof.
pub(super) fn refused_by_chain(error: ChainError) -> Failure {
    let hint = match error {
        ChainError::Proof(ProofError::WrongSigners) | ChainError::OtherSeals(_) => {
            "do not rely on this file; if the channel was recovered since the trust file was written, get a new one \
             with `precinto trust`"
        }
        ChainError::Proof(error) => return refused(&error),
        ChainError::NeedsSeals { .. } => {
            return Failure::failed(
                "proof-refused",
                format!("NOT VERIFIED: {error}"),
                CURRENT_HINT,
            );
        }
        _ => "do not rely on this file: request a new proof",
    };
    Failure::failed("proof-refused", format!("PROVES NOTHING: {error}"), hint)
}

/// Explains the refusal of receipts or of a note, whose signers may be unknown for lack of seals.
pub(super) fn refused_signatures(error: ChainError) -> Failure {
    if !matches!(error, ChainError::Proof(ProofError::TooFewMembers { .. })) {
        return refused_by_chain(error);
    }
    let hint = format!(
        "if the signers have changed, {CURRENT_HINT}; otherwise request the file again when more members are connected"
    );
    Failure::failed("proof-refused", format!("PROVES NOTHING: {error}"), hint)
}

/// Warns of each issuer or party of an older proof that is no longer among the trust file's newest signers.
pub(super) fn warn_of_departures(verifier: &Verifier, bundle: &ProofBundle, then: &SignerSet) {
    for member in bundle.named_members() {
        let signs = |set: &SignerSet| set.signers.iter().any(|it| it.member == member);
        let later = verifier
            .seals
            .iter()
            .rev()
            .take_while(|it| it.seal.next.version > then.version && !signs(&it.seal.next));
        if let Some(first) = later.last().filter(|_| signs(then)) {
            output::notice(format_args!(
                "warning: {member} has not been a signer since {} UTC, and may have left the network. Request a new proof",
                output::time(first.time_ms)
            ));
        }
    }
}
