//! Proofs as files.

use std::{
    path::PathBuf,
    time::{Duration, Instant},
};

use anyhow::Context;
use clap::Args;
use precinto_api::codes::NOT_ATTESTED;
use precinto_client::{
    Client, ProofOf,
    types::{BenefitAnswer, BenefitQuestion},
};
use precinto_protocol::proof::ProofBundle;
use precinto_server::node_config::MAIN_CHANNEL;
use tokio::time::sleep;

use super::{exit::Failure, output};
use crate::{commands::verify::current, cut_off, output::qr};

/// How long members may take to sign what the node has answered.
const SIGNED_WITHIN: Duration = Duration::from_secs(5);

/// Pause before the node is asked again.
const PAUSE: Duration = Duration::from_millis(250);

/// Where a proof of the answer goes.
#[derive(Debug, Args)]
pub struct ProofArgs {
    /// Write a proof of the result to this file, which `precinto verify` checks offline
    #[arg(long, value_name = "FILE")]
    pub proof: Option<PathBuf>,
    /// Also write the proof as a QR code (an SVG image); `precinto verify` reads the scanned text. If the whole proof does
    /// not fit, the code holds the short proof
    #[arg(long, value_name = "FILE", requires = "proof")]
    pub qr: Option<PathBuf>,
    /// Write a short proof, which omits the changes of signers; the verifier needs the file from `precinto trust`
    #[arg(long, requires = "proof")]
    pub short: bool,
}

impl ProofArgs {
    /// Returns the ledger time before a query whose result states none, or 0 if no proof is requested.
    pub async fn start(&self, client: &Client) -> anyhow::Result<u64> {
        Ok(if self.proof.is_some() { client.status().await?.as_of.time_ms } else { 0 })
    }

    /// Writes a proof, if requested, of a result that was read at the ledger time `answered_ms`.
    pub async fn write(
        &self,
        client: &Client,
        of: ProofOf<'_>,
        answered_ms: u64,
    ) -> anyhow::Result<()> {
        self.write_with(client, of, answered_ms, "").await
    }

    /// Writes a proof, if requested, and prints the command that verifies it for the effective and recorded `times`.
    pub async fn write_at(
        &self,
        client: &Client,
        of: ProofOf<'_>,
        answered_ms: u64,
        times: [Option<&str>; 2],
    ) -> anyhow::Result<()> {
        let present = cut_off::present().filter(|_| times == [None; 2]);
        let named =
            ["effective", "known"].into_iter().zip([times[0].or(present.as_deref()), times[1]]);
        let options: String =
            named.filter_map(|(name, time)| Some(format!(" --{name} {}", quoted(time?)))).collect();
        self.write_with(client, of, answered_ms, &options).await
    }

    /// Writes the proof of a benefit, if requested, and prints the command that repeats the question offline.
    pub async fn write_benefit(
        &self,
        client: &Client,
        channel: &str,
        mut question: BenefitQuestion,
        answer: &BenefitAnswer,
    ) -> anyhow::Result<()> {
        if self.proof.is_none() {
            return Ok(());
        }
        let (date, known) = (question.date.take(), question.known.take());
        let BenefitQuestion { scheme, identifier, mra, partner, role, aeo_type, .. } = &question;
        let party = match &question.member {
            Some(member) => member.clone(),
            None => client.status().await?.member,
        };
        let mut options = format!(
            " --check --operator {scheme} {} --mra {mra} --party {party} --issuer {partner} --role {role} --type {aeo_type}",
            quoted(identifier)
        );
        let present = cut_off::present();
        for (name, value) in [
            ("effective", date.as_deref().or(known.as_deref()).or(present.as_deref())),
            // A verifier refuses a recorded time after the proof, such as the end of today.
            (
                "known",
                known.as_deref().filter(|_| answer.as_of.known_ms < answer.as_of.state.time_ms),
            ),
            ("channel", Some(channel).filter(|it| *it != MAIN_CHANNEL)),
        ] {
            options.extend(value.map(|value| format!(" --{name} {}", quoted(value))));
        }
        self.write_with(client, ProofOf::Benefit(&question), answer.as_of.state.time_ms, &options)
            .await
    }

    async fn write_with(
        &self,
        client: &Client,
        of: ProofOf<'_>,
        answered_ms: u64,
        options: &str,
    ) -> anyhow::Result<()> {
        let Some(file) = &self.proof else { return Ok(()) };
        let bundle = fetch(client, of).await?;
        check_unchanged(&bundle, answered_ms)?;
        let trust = if self.short && !bundle.seals.is_empty() { " --trust FILE" } else { "" };
        let bundle = if self.short { bundle.short() } else { bundle };
        let (name, bytes) = (file.display(), bundle.encode());
        std::fs::write(file, &bytes).with_context(|| format!("cannot write {name}"))?;
        output::notice(format_args!(
            "Wrote {name} ({} bytes). To check it, run: precinto verify {name}{trust}{options}",
            bytes.len()
        ));
        self.qr.as_ref().map_or(Ok(()), |image| qr::write_proof(bundle, image))
    }
}

/// Quotes a valid identifier or time for a shell, if necessary.
fn quoted(word: &str) -> String {
    if word.contains([' ', '&']) { format!("'{word}'") } else { word.to_owned() }
}

/// Refuses a proof that may contradict the result of the ledger time `answered_ms`.
fn check_unchanged(bundle: &ProofBundle, answered_ms: u64) -> Result<(), Failure> {
    if bundle.may_differ(answered_ms, bundle.head.block.time_ms) {
        let message = "no proof was written: the data changed between the result and its proof";
        return Err(Failure::retry("result-changed", message, "run the command again"));
    }
    Ok(())
}

/// Returns a proof of the node's present state. If members do not sign in time, returns an older proof with the same
/// results and prints a notice, or fails.
pub async fn fetch(client: &Client, of: ProofOf<'_>) -> anyhow::Result<ProofBundle> {
    // The answer came before, so it is of no later state.
    let answered = client.status().await?.as_of.height;
    let deadline = Instant::now() + SIGNED_WITHIN;
    let older = loop {
        match client.proof(of).await {
            Err(error) if error.code() == Some(NOT_ATTESTED) && Instant::now() < deadline => {}
            file => {
                let bundle = ProofBundle::decode(&file?)?;
                if bundle.head.block.height >= answered {
                    return Ok(bundle);
                }
                if Instant::now() >= deadline {
                    break bundle;
                }
            }
        }
        sleep(PAUSE).await;
    };
    let proven = older.head.block.height;
    if older.listings().next().is_some() && !refuses_outdated_proofs(client).await {
        let message =
            format!("members have signed the state only up to height {proven}, not {answered}");
        let hint = "`precinto status` shows who does not sign";
        return Err(Failure::retry(NOT_ATTESTED, message, hint).into());
    }
    output::notice(format_args!(
        "This file proves the state at height {proven}, not {answered}: too few members have signed the later blocks, \
         which do not change the result. See `precinto status`"
    ));
    Ok(older)
}

/// Whether the node is known to refuse outdated proofs. It does since the release that added the current trust file.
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
