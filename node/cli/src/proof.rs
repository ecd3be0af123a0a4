//! Proofs as files.

use std::{
    path::PathBuf,
    time::{Duration, Instant},
};

use anyhow::Context;
use clap::Args;
use precinto_client::{
    Client, ProofOf,
    types::{BenefitAnswer, BenefitQuestion},
};
use precinto_protocol::proof::ProofBundle;
use precinto_server::node_config::MAIN_CHANNEL;
use tokio::time::sleep;

use super::{output, qr};

/// How long members may take to sign what the node has answered, before an older state has to do.
const SIGNED_WITHIN: Duration = Duration::from_secs(5);

/// Pause before the node is asked again.
const PAUSE: Duration = Duration::from_millis(250);

/// Where a proof of the answer goes.
#[derive(Debug, Args)]
pub struct ProofArgs {
    /// Write a proof of the result to this file, which `precinto verify` checks offline
    #[arg(long, value_name = "FILE")]
    pub proof: Option<PathBuf>,
    /// Also write the proof as a QR code (an SVG image); `precinto verify` reads the scanned text
    #[arg(long, value_name = "FILE", requires = "proof")]
    pub qr: Option<PathBuf>,
}

impl ProofArgs {
    /// Writes it, if that was asked for, after the answer that it is to prove.
    pub async fn write(&self, client: &Client, of: ProofOf<'_>) -> anyhow::Result<()> {
        self.write_with(client, of, "").await
    }

    /// Writes a proof, if requested, and prints the command that verifies it for the effective and recorded `times`.
    pub async fn write_at(
        &self,
        client: &Client,
        of: ProofOf<'_>,
        times: [Option<&str>; 2],
    ) -> anyhow::Result<()> {
        let named = ["effective", "known"].into_iter().zip(times);
        let options: String =
            named.filter_map(|(name, time)| Some(format!(" --{name} {}", quoted(time?)))).collect();
        self.write_with(client, of, &options).await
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
        for (name, value) in [
            ("effective", date.as_deref().or(known.as_deref())),
            // A verifier refuses a recorded time after the proof, such as the end of today.
            (
                "known",
                known.as_deref().filter(|_| answer.as_of.known_ms < answer.as_of.state.time_ms),
            ),
            ("channel", Some(channel).filter(|it| *it != MAIN_CHANNEL)),
        ] {
            options.extend(value.map(|value| format!(" --{name} {}", quoted(value))));
        }
        self.write_with(client, ProofOf::Benefit(&question), &options).await
    }

    async fn write_with(
        &self,
        client: &Client,
        of: ProofOf<'_>,
        options: &str,
    ) -> anyhow::Result<()> {
        let Some(file) = &self.proof else { return Ok(()) };
        let bundle = fetch(client, of).await?;
        let name = file.display();
        std::fs::write(file, &bundle).with_context(|| format!("cannot write {name}"))?;
        output::notice(format_args!(
            "Wrote {name} ({} bytes). To check it, run: precinto verify {name}{options}",
            bundle.len()
        ));
        self.qr.as_ref().map_or(Ok(()), |image| qr::write(&bundle, image))
    }
}

/// Quotes a valid identifier or time for a shell, if necessary.
fn quoted(word: &str) -> String {
    if word.contains([' ', '&']) { format!("'{word}'") } else { word.to_owned() }
}

/// Returns a proof of the node's present state, or with a notice an older one if members do not sign in time.
pub async fn fetch(client: &Client, of: ProofOf<'_>) -> anyhow::Result<Vec<u8>> {
    // The answer came before, so it is of no later state.
    let answered = client.status().await?.as_of.height;
    let asked = Instant::now();
    loop {
        let bundle = client.proof(of).await?;
        let proven = ProofBundle::decode(&bundle)?.head.block.height;
        if proven >= answered {
            return Ok(bundle);
        }
        if asked.elapsed() > SIGNED_WITHIN {
            output::notice(format_args!(
                "This file proves the state at height {proven}, not {answered}: too few members have signed the \
                 later blocks"
            ));
            return Ok(bundle);
        }
        sleep(PAUSE).await;
    }
}
