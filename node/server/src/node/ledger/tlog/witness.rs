//! External witnesses (C2SP tlog-witness), which confirm that the log is append-only.
//!
//! Once a minute, every witness gets the newest checkpoint that a majority of the members signed,
//! with a consistency proof from the last checkpoint that the witness saw. A failing witness is
//! retried with growing pauses. No other task waits for a witness.

use std::{path::PathBuf, str::FromStr, sync::Arc, time::Duration};

use anyhow::{Context, bail, ensure};
use futures::future::join_all;
use precinto_api::Outbound;
use precinto_protocol::{
    checkpoint::{Checkpoint, KeyKind, Note, NoteSignature, VerifierKey},
    log::consistency_proof,
};
use prometheus::IntGauge;
use reqwest::{StatusCode, Url};
use tokio::{fs, sync::watch, task::spawn_blocking, time::sleep};

use super::{
    Tlog, merkle_path,
    notes::{CheckpointNote, hash_lines},
};
use crate::{node::health::clock::wall_clock_ms, node_config::NodeConfig};

/// Time between rounds. Cosignatures serve later audits, so no client waits for them.
const ROUND_INTERVAL: Duration = Duration::from_secs(60);

/// Time between checks for a first checkpoint.
const FIRST_CHECKPOINT_POLL: Duration = Duration::from_secs(1);

/// For this many seconds, a checkpoint that witnesses cosigned is served instead of newer ones. The
/// period allows for a few failed rounds.
const RECENT_S: u64 = 5 * 60;

/// Maximum size of a witness's response, in bytes. A response has only a few signature lines.
const MAX_RESPONSE_BYTES: usize = 16 * 1024;

/// The count of a witness's consecutive failures stops at this number. After `n` failures, the
/// witness is skipped for `2^n - 1` rounds, so for at most 31.
const MAX_FAILURES: u32 = 5;

/// The URL and verifier key of a witness. The text format is `<verifier key> <URL>`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WitnessAddress {
    key: VerifierKey,
    url: Url,
}

impl FromStr for WitnessAddress {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<WitnessAddress, &'static str> {
        let (key, url) = text.split_once(' ').ok_or("expected \"<verifier key> <URL>\"")?;
        let key: VerifierKey = key.parse().map_err(|_| "not an Ed25519 verifier key")?;
        if key.kind != KeyKind::Cosigner {
            return Err("the key is a log key, not a witness key");
        }
        let url = format!("{}/add-checkpoint", url.trim_end_matches('/')).parse().ok();
        let url = url.filter(|url: &Url| matches!(url.scheme(), "http" | "https"));
        Ok(WitnessAddress { key, url: url.ok_or("not an http or https URL")? })
    }
}

/// A checkpoint that external witnesses cosigned.
#[derive(Clone)]
pub(in crate::node) struct WitnessedCheckpoint {
    pub(super) signed_note: CheckpointNote,
    /// Time of the latest cosignature, by the witness's clock, as Unix time in seconds.
    time_s: u64,
}

impl WitnessedCheckpoint {
    /// Returns whether the latest cosignature is less than `RECENT_S` seconds old.
    pub(super) fn is_recent(&self) -> bool {
        self.time_s.saturating_add(RECENT_S) > wall_clock_ms() / 1000
    }

    /// Loads the checkpoint that an earlier run stored, if it belongs to `epoch` and at least one
    /// of its cosigners is still a configured witness.
    pub(in crate::node) fn load(config: &NodeConfig, epoch: u32) -> Option<WitnessedCheckpoint> {
        let witnessed = Self::read(
            &std::fs::read_to_string(&config.witnessed_note_file).ok()?,
            &config.witnesses,
        );
        witnessed.filter(|it| it.signed_note.checkpoint.epoch == u64::from(epoch))
    }

    /// Parses a signed note. Returns `None` unless one of `witnesses` cosigned it.
    fn read(note: &str, witnesses: &[WitnessAddress]) -> Option<WitnessedCheckpoint> {
        let note = Note::parse(note).ok()?;
        let checkpoint = Checkpoint::parse_body(&note.text).ok()?;
        let times = witnesses.iter().filter_map(|witness| checkpoint.cosigned(&witness.key, &note));
        Some(WitnessedCheckpoint {
            time_s: times.max()?,
            signed_note: CheckpointNote { checkpoint, note },
        })
    }
}

/// The task that periodically submits a checkpoint to the witnesses.
pub(in crate::node) struct WitnessTask {
    tlog: Arc<Tlog>,
    witnesses: Vec<WitnessAddress>,
    http: Outbound,
    /// The file that stores the newest cosigned note.
    file: PathBuf,
    /// Gauge of the time of the latest cosignature.
    time_gauge: IntGauge,
    /// Gauge of the witnesses that did not cosign in the latest round. Before the first round, it
    /// counts all witnesses.
    missing_gauge: IntGauge,
}

impl WitnessTask {
    /// Creates the task for the configured witnesses, and initializes the two gauges.
    pub(in crate::node) fn new(
        tlog: &Arc<Tlog>,
        config: &NodeConfig,
        time_gauge: IntGauge,
        missing_gauge: IntGauge,
        http: Outbound,
    ) -> anyhow::Result<WitnessTask> {
        if let Some(witnessed) = &*tlog.witnessed.borrow() {
            time_gauge.set(witnessed.time_s as i64);
        }
        missing_gauge.set(config.witnesses.len() as i64);
        Ok(WitnessTask {
            tlog: tlog.clone(),
            witnesses: config.witnesses.clone(),
            http,
            file: config.witnessed_note_file.clone(),
            time_gauge,
            missing_gauge,
        })
    }

    pub(in crate::node) async fn run(self, mut heights: watch::Receiver<u64>) {
        let mut sessions: Vec<Session<'_>> = self.witnesses.iter().map(Session::new).collect();
        loop {
            while let Err(error) = self.run_round(&mut sessions).await {
                tracing::debug!(error = format!("{error:#}"), "nothing to be witnessed yet");
                sleep(FIRST_CHECKPOINT_POLL).await;
            }
            sleep(ROUND_INTERVAL).await;
            // Wait for a new block before the next round. Even an idle network produces one a
            // minute.
            if heights.changed().await.is_err() {
                return;
            }
        }
    }

    /// Requests a cosignature from every witness. Fails if there is no checkpoint that a majority
    /// of the members signed.
    async fn run_round(&self, sessions: &mut [Session<'_>]) -> anyhow::Result<()> {
        let tlog = self.tlog.clone();
        let signed = spawn_blocking(move || tlog.signed_by_majority(0)).await??;
        let CheckpointNote { checkpoint, mut note } =
            signed.context("too few members have signed")?;
        let requests = sessions
            .iter_mut()
            .map(|session| session.request_cosignature(self, &checkpoint, &note));
        let cosignatures = join_all(requests).await;
        self.missing_gauge.set(cosignatures.iter().filter(|it| it.is_none()).count() as i64);
        note.signatures.extend(cosignatures.into_iter().flatten());
        let note = note.to_string();
        if let Some(witnessed) = WitnessedCheckpoint::read(&note, &self.witnesses) {
            self.time_gauge.set(witnessed.time_s as i64);
            self.tlog.witnessed.send_replace(Some(witnessed));
            if let Err(error) = self.store(&note).await {
                tracing::warn!(%error, "failed to store the cosigned checkpoint");
            }
        }
        Ok(())
    }

    async fn store(&self, note: &str) -> std::io::Result<()> {
        let temporary = self.file.with_extension("new");
        fs::write(&temporary, note).await?;
        fs::rename(&temporary, &self.file).await
    }
}

/// The in-memory state of the exchange with one witness.
struct Session<'a> {
    witness: &'a WitnessAddress,
    /// Log size that the witness last cosigned, as far as this node knows.
    last_seen_size: u64,
    /// Number of consecutive failures, up to [`MAX_FAILURES`].
    failures: u32,
    /// Number of rounds for which the witness is still skipped.
    rounds_to_skip: u32,
}

impl Session<'_> {
    fn new(witness: &WitnessAddress) -> Session<'_> {
        Session { witness, last_seen_size: 0, failures: 0, rounds_to_skip: 0 }
    }

    /// Requests the witness's cosignature, and backs off after a failure.
    async fn request_cosignature(
        &mut self,
        task: &WitnessTask,
        checkpoint: &Checkpoint,
        note: &Note,
    ) -> Option<NoteSignature> {
        if self.rounds_to_skip > 0 {
            self.rounds_to_skip -= 1;
            return None;
        }
        match self.submit(task, checkpoint, note).await {
            Ok(cosignature) => {
                self.failures = 0;
                cosignature
            }
            Err(error) => {
                self.failures = (self.failures + 1).min(MAX_FAILURES);
                self.rounds_to_skip = (1 << self.failures) - 1;
                let witness = &self.witness.key.name;
                let error = format!("{error:#}");
                tracing::warn!(
                    witness,
                    error,
                    rest = self.rounds_to_skip,
                    "a witness did not cosign"
                );
                None
            }
        }
    }

    /// Submits the checkpoint. Returns `None` if the witness has already seen a larger log from
    /// another node.
    async fn submit(
        &mut self,
        task: &WitnessTask,
        checkpoint: &Checkpoint,
        note: &Note,
    ) -> anyhow::Result<Option<NoteSignature>> {
        // If `last_seen_size` is out of date, the witness responds with `409 Conflict` and the log
        // size that it last saw. Retry once with that size.
        for _ in 0..2 {
            if self.last_seen_size > checkpoint.size {
                return Ok(None);
            }
            let proof =
                consistency_lines(task.tlog.clone(), self.last_seen_size, checkpoint.size).await?;
            let body = format!("old {}\n{proof}\n{note}", self.last_seen_size);
            let (status, response_body) = post(&task.http, &self.witness.url, body).await?;
            match status {
                StatusCode::OK => {
                    let cosigned_note = Note::parse(&format!("{}\n{response_body}", note.text))?;
                    let cosigned_time = checkpoint.cosigned(&self.witness.key, &cosigned_note);
                    ensure!(
                        cosigned_time.is_some(),
                        "the witness's response has no valid signature by its key"
                    );
                    self.last_seen_size = checkpoint.size;
                    return Ok(self.witness.key.line(&cosigned_note).cloned());
                }
                StatusCode::CONFLICT => {
                    let size = response_body.trim_end().parse();
                    self.last_seen_size =
                        size.context("the witness did not report the last size that it saw")?;
                }
                status => bail!("the witness responded with {status}"),
            }
        }
        bail!("the witness reports a different size each time")
    }
}

/// Returns the consistency proof from the log of `old` leaves to the log of `new` leaves, as text
/// lines.
async fn consistency_lines(tlog: Arc<Tlog>, old: u64, new: u64) -> anyhow::Result<String> {
    let prove = move || merkle_path(&tlog.ledger.view(), |node| consistency_proof(old, new, node));
    Ok(hash_lines(&spawn_blocking(prove).await??))
}

async fn post(http: &Outbound, url: &Url, body: String) -> anyhow::Result<(StatusCode, String)> {
    let mut response = http.post(url.as_str()).body(body).send().await?;
    let mut response_body = Vec::new();
    while let Some(chunk) = response.chunk().await? {
        response_body.extend_from_slice(&chunk);
        ensure!(
            response_body.len() <= MAX_RESPONSE_BYTES,
            "the witness's response exceeds {MAX_RESPONSE_BYTES} bytes"
        );
    }
    Ok((response.status(), String::from_utf8(response_body)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_is_a_cosigners_key_and_a_url() {
        let key = |kind| VerifierKey { name: "witness.example/w1".into(), kind, key: [7; 32] };
        let text = format!("{} https://witness.example/w1/", key(KeyKind::Cosigner));
        let address: WitnessAddress = text.parse().unwrap();
        assert_eq!(address.url.as_str(), "https://witness.example/w1/add-checkpoint");
        for bad in [
            key(KeyKind::Cosigner).to_string(),
            format!("{} https://witness.example", key(KeyKind::Log)),
            format!("{} witness.example", key(KeyKind::Cosigner)),
            format!("{} file:///etc", key(KeyKind::Cosigner)),
            "witness.example/w1+00000000+BAcH https://witness.example".into(),
        ] {
            assert!(bad.parse::<WitnessAddress>().is_err(), "{bad}");
        }
    }
}
