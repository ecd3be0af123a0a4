//! The options that request a proof, and the writing of proof files.

use std::{
    path::PathBuf,
    time::{Duration, Instant},
};

use anyhow::Context;
use clap::Args;
use precinto_client::{Client, ClientError, ProofOf, ProofOptions, types::AsKnown};
use precinto_ports::codes::{INVALID_PARAMETER, NOT_ATTESTED};
use precinto_protocol::proof::{ProofBundle, question::ProofFile};
use tokio::time::sleep;

use super::{exit::Failure, output};
use crate::{commands::verify::current, output::qr};

/// Maximum wait for the members to sign the state from which a result was read.
const SIGNING_TIMEOUT: Duration = Duration::from_secs(5);

/// Pause before the request for a proof is repeated.
const RETRY_INTERVAL: Duration = Duration::from_millis(250);

/// Options for writing a proof of a command's result.
#[derive(Debug, Args)]
pub struct ProofArgs {
    /// Write a proof of the result to this file, which `precinto verify` checks offline
    #[arg(long, value_name = "FILE")]
    pub proof: Option<PathBuf>,
    /// Also write the proof as a QR code (an SVG image); `precinto verify` reads the scanned text.
    /// If the whole proof does not fit, the code holds the short proof
    #[arg(long, value_name = "FILE", requires = "proof")]
    pub qr: Option<PathBuf>,
    /// Write a short proof, which omits the changes of signers; the verifier needs the file from
    /// `precinto trust`
    #[arg(long, requires = "proof")]
    pub short: bool,
    /// Write a proof without the question and the operator's name, for verifiers before release 0.4
    #[arg(long, requires = "proof")]
    pub bare: bool,
}

impl ProofArgs {
    /// Returns the current ledger time, or 0 if no proof is requested. If a query's response does
    /// not include the ledger time, call this before the query, and pass the value to
    /// [`Self::write`] as `answered_ms`.
    pub async fn ledger_time_ms(&self, client: &Client) -> anyhow::Result<u64> {
        Ok(if self.proof.is_some() { client.status().await?.as_of.time_ms } else { 0 })
    }

    /// Writes a proof if the user requested one. `answered_ms` is the ledger time at which the
    /// result was read.
    pub async fn write(
        &self,
        client: &Client,
        subject: ProofOf<'_>,
        answered_ms: u64,
    ) -> anyhow::Result<()> {
        self.write_with(client, subject, answered_ms, None).await
    }

    /// Like [`Self::write`], but also stores the query in the proof, including the times
    /// `effective` and `known`.
    pub async fn write_at(
        &self,
        client: &Client,
        subject: ProofOf<'_>,
        answered_ms: u64,
        [effective, known]: [Option<&str>; 2],
    ) -> anyhow::Result<()> {
        let mut options = ProofOptions::default();
        options.effective = effective.map(Into::into);
        options.known = known.map(Into::into);
        options.names = true;
        self.write_with(client, subject, answered_ms, Some(options)).await
    }

    /// Like [`Self::write_at`], but takes all times from `as_of`, so that the proof matches the
    /// printed result.
    pub async fn write_answer(
        &self,
        client: &Client,
        subject: ProofOf<'_>,
        as_of: &AsKnown,
    ) -> anyhow::Result<()> {
        let [effective, known] = [as_of.effective_ms, as_of.known_ms].map(|it| it.to_string());
        self.write_at(client, subject, as_of.state.time_ms, [Some(&effective), Some(&known)]).await
    }

    async fn write_with(
        &self,
        client: &Client,
        subject: ProofOf<'_>,
        answered_ms: u64,
        question: Option<ProofOptions>,
    ) -> anyhow::Result<()> {
        if self.proof.is_none() {
            return Ok(());
        }
        let proof = match question.as_ref().filter(|_| !self.bare) {
            None => fetch(client, subject).await?.into(),
            Some(options) => match fetch_with(client, subject, options).await {
                // Retry without the query: a node before release 0.4 cannot store a query in a
                // proof.
                Err(error)
                    if error.downcast_ref().and_then(ClientError::code)
                        == Some(INVALID_PARAMETER) =>
                {
                    fetch(client, subject).await?.into()
                }
                fetched => fetched?,
            },
        };
        check_unchanged(&proof.clone().without_details().bundle, answered_ms)?;
        let lacks_question = question.is_some() && proof.question.is_none();
        self.save(proof)?;
        if lacks_question {
            output::notice(format_args!(
                "warning: the file does not store your question. Its verifier must repeat the question with options, \
                 or else gets the result for the time of the proof, and for any role and type"
            ));
        }
        Ok(())
    }

    /// Writes a fetched proof to the requested files.
    pub fn save(&self, mut proof: ProofFile) -> anyhow::Result<()> {
        let Some(file) = &self.proof else { return Ok(()) };
        let trust_option =
            if self.short && !proof.bundle.seals.is_empty() { " --trust FILE" } else { "" };
        if self.short {
            proof.bundle = proof.bundle.short();
        }
        let name = file.display();
        let bytes = proof.encode();
        std::fs::write(file, &bytes).with_context(|| format!("cannot write {name}"))?;
        output::notice(format_args!(
            "Wrote {name} ({} bytes). To check it, run: precinto verify {name}{trust_option}",
            bytes.len()
        ));
        warn_of_grounds([&proof.bundle]);
        self.qr.as_ref().map_or(Ok(()), |image| qr::write_proof(proof, image))
    }
}

/// Warns if the bundles of a written proof contain the grounds (reasons) of a withholding.
pub fn warn_of_grounds<'a>(bundles: impl IntoIterator<Item = &'a ProofBundle>) {
    if bundles.into_iter().any(precinto_member::withholdings::grounds::discloses_grounds) {
        output::notice(format_args!(
            "warning: the file tells its recipient why a member withheld an operator's benefits, because release 0.5 recorded \
             those grounds on the ledger. `precinto verify` shows them. The proof of a status by number has none"
        ));
    }
}

/// Fails if the data may have changed between the result and its proof. `answered_ms` is the ledger
/// time of the result.
fn check_unchanged(bundle: &ProofBundle, answered_ms: u64) -> Result<(), Failure> {
    if bundle.may_differ(answered_ms, bundle.head.block.time_ms) {
        let message = "no proof was written: the data changed between the result and its proof";
        return Err(Failure::retry("result-changed", message, "run the command again"));
    }
    Ok(())
}

/// Returns a proof of the node's present state. If members do not sign that state in time, returns
/// an older proof and prints a notice. Fails if the older proof might show other results.
pub async fn fetch(client: &Client, subject: ProofOf<'_>) -> anyhow::Result<ProofBundle> {
    Ok(fetch_with(client, subject, &ProofOptions::default()).await?.bundle)
}

async fn fetch_with(
    client: &Client,
    subject: ProofOf<'_>,
    options: &ProofOptions,
) -> anyhow::Result<ProofFile> {
    fetch_present(client, || client.proof_with(subject, options)).await
}

/// Like [`fetch`], for any `request` that returns a proof file.
pub async fn fetch_present<F: Future<Output = Result<Vec<u8>, ClientError>>>(
    client: &Client,
    request: impl Fn() -> F,
) -> anyhow::Result<ProofFile> {
    // The command read its result before this call, so the result comes from `result_height` or a
    // lower height. A proof at `result_height` is therefore not older than the result.
    let result_height = client.status().await?.as_of.height;
    let deadline = Instant::now() + SIGNING_TIMEOUT;
    let older_proof = loop {
        match request().await {
            Err(error) if error.code() == Some(NOT_ATTESTED) && Instant::now() < deadline => {}
            file => {
                let proof = ProofFile::decode(&file?)?;
                if proof.bundle.head.block.height >= result_height {
                    return Ok(proof);
                }
                if Instant::now() >= deadline {
                    break proof;
                }
            }
        }
        sleep(RETRY_INTERVAL).await;
    };
    let proven_height = older_proof.bundle.head.block.height;
    if older_proof.bundle.listings().next().is_some() && !refuses_outdated_proofs(client).await {
        let message = format!(
            "members have signed the state only up to height {proven_height}, not {result_height}"
        );
        let hint = "`precinto status` shows who does not sign";
        return Err(Failure::retry(NOT_ATTESTED, message, hint).into());
    }
    output::notice(format_args!(
        "This file proves the state at height {proven_height}, not {result_height}: too few members have signed the later blocks, \
         which do not change the result. See `precinto status`"
    ));
    Ok(older_proof)
}

/// Whether the node is known to refuse outdated proofs. The test is whether the node serves the
/// current trust file, because the same release added both features.
async fn refuses_outdated_proofs(client: &Client) -> bool {
    current::fetch(client).await.is_ok()
}

#[cfg(test)]
mod tests {
    use base64ct::{Base64, Encoding};
    use precinto_protocol::proof::RecordValue;

    use super::*;

    #[test]
    fn a_change_between_the_result_and_its_proof_is_an_error() {
        let vectors = include_str!("../../../schemas/vectors/proof.json");
        let vectors: serde_json::Value = serde_json::from_str(vectors).unwrap();
        let file = Base64::decode_vec(vectors["accepted"][0]["bundle"].as_str().unwrap()).unwrap();
        let mut bundle = ProofBundle::decode(&file).unwrap();
        let history = &bundle.listings().next().unwrap().records()[0].value;
        let RecordValue::Log(entries) = history else { panic!("no history") };
        let revoked_ms = entries[1].time_ms;
        bundle.head.block.time_ms = revoked_ms + 5;
        assert!(check_unchanged(&bundle, revoked_ms).is_ok());
        assert!(check_unchanged(&bundle, revoked_ms - 1).is_err());
    }
}
