//! `precinto trust`: downloads a channel's current trust file from a node, or checks an existing
//! one.
//!
//! A trust file can have a *pin*: a checkpoint that the user verified earlier. The verifier then
//! refuses proofs that contradict the pin. It also refuses a proof that is older than the pin,
//! unless `--link` has checked that the pinned log extends the log of that proof.

use std::{
    mem,
    path::{Path, PathBuf},
};

use anyhow::Context;
use clap::{ArgGroup, Args};
use precinto_api::trust::LinkEntry;
use precinto_client::Client;
use precinto_protocol::{
    checkpoint::Checkpoint,
    log::verify_consistency,
    proof::{DatedSeal, Pin, ProofBundle, ProofError, Verifier, list::ListProof, trace::Trace},
    receipt::SealedStatement,
};
use precinto_server::genesis::read_genesis;
use serde_json::json;

use super::{
    exported,
    note::NoteFile,
    read, refusal_failure,
    signers::{chain_failure, signatures_failure},
    trust::{self, TrustFile},
};
use crate::{
    exit::Failure,
    output,
    target::{Target, TargetArgs},
};

/// Arguments of `precinto trust`.
#[derive(Debug, Args)]
#[command(group(ArgGroup::new("trust_file").required(true)))]
pub struct TrustArgs {
    /// File to write. If it is already a trust file, it must agree with the node's trust file. Its
    /// pin and its required number of members are kept
    #[arg(long = "output", short = 'o', alias = "to", value_name = "FILE", group = "trust_file")]
    to: Option<PathBuf>,
    /// Make a pinned trust file accept this proof or receipt, although it is older than the pin.
    /// First checks that the pinned log extends the older log; can be repeated
    #[arg(long, value_name = "FILE", conflicts_with = "show")]
    link: Vec<PathBuf>,
    /// Check this trust file or genesis offline, and print its trust fingerprint
    #[arg(long, value_name = "FILE", group = "trust_file")]
    show: Option<PathBuf>,
}

impl TrustArgs {
    /// Writes or shows the trust file.
    pub async fn run(self, target: &TargetArgs, json: bool) -> anyhow::Result<()> {
        let file = self.to.as_ref().or(self.show.as_ref()).context("specify --output or --show")?;
        let trust_file = match self.to {
            Some(_) => self.updated_trust_file(&Target::from_args(target)?.client()?, file).await?,
            None if read_genesis(file).is_ok() => TrustFile::from(&read_genesis(file)?),
            None => trust::read(file, &target.genesis_and_keys().0, false)?,
        };
        let verifier = trust::parse(&trust_file)?;
        let signer_sets = verifier.signer_sets().context("the trust file has an invalid seal")?;
        let newest = signer_sets[signer_sets.len() - 1];
        if self.to.is_some() {
            trust::write(&trust_file, file)?;
        }
        let fingerprint = verifier.fingerprint(&trust_file.contracts).to_hex();
        let name = file.display().to_string();
        let channel = &trust_file.channel;
        let version = newest.version;
        let since_ms = verifier.seals.last().map(|it| it.time_ms);
        let since = since_ms.map_or("the genesis".into(), |it| output::time(it) + " UTC");
        let requirement_note =
            trust_file.members.map(|it| format!(" (includes the requirement of {it} members)"));
        let pin = verifier.trust.pin.map_or("none".into(), |pin| {
            format!(
                "{} leaves; older checkpoints linked to it: {}",
                pin.size,
                trust_file.linked.len()
            )
        });
        output::result(
            json,
            &json!({
                "file": name, "channel": channel, "signer_set": version, "since_ms": since_ms,
                "fingerprint": fingerprint, "linked": trust_file.linked,
            }),
            format_args!(
                "trust file         {name}\n\
                 signer set         {version}, with {} members, since {since}\n\
                 pin                {pin}\n\
                 trust fingerprint  {fingerprint}{}\n\
                 Compare the trust fingerprint with another member's before you rely on this file.",
                newest.members(),
                requirement_note.unwrap_or_default()
            ),
        );
        Ok(())
    }

    async fn updated_trust_file(&self, client: &Client, file: &Path) -> anyhow::Result<TrustFile> {
        let mut trust_file = fetch(client).await?;
        if file.is_file() && file.metadata()?.len() > 0 {
            trust_file = extend(trust::read_file(file)?, trust_file)?;
        }
        for older_file in &self.link {
            link_to_pin(client, &mut trust_file, &read(older_file)?).await?;
        }
        Ok(trust_file)
    }
}

/// Fetches the node's current trust file. Discards any pin or required number of members in it,
/// because the user must choose these settings, not the node.
pub(crate) async fn fetch(client: &Client) -> anyhow::Result<TrustFile> {
    let served: TrustFile = serde_json::from_slice(&client.trust_file().await?)
        .context("cannot read the node's trust file")?;
    if served.seals.is_none() {
        let message = "the node's release does not serve current trust files";
        return Err(Failure::failed("node-too-old", message, "use a node of this release").into());
    }
    Ok(TrustFile { members: None, pin: None, linked: Vec::new(), ..served })
}

/// Returns a verifier with the node's current trust file.
pub(crate) async fn verifier(client: &Client) -> anyhow::Result<Verifier> {
    trust::parse(&fetch(client).await?)
}

/// Updates the trust file `old` with the seals and contracts in `new`, which comes from a node.
/// Fails if `new` contradicts `old`.
pub(super) fn extend(old: TrustFile, new: TrustFile) -> anyhow::Result<TrustFile> {
    let old_verifier = trust::parse(&old)?;
    let new_verifier = trust::parse(&new)?;
    let mut signer_sets =
        new_verifier.seals.iter().map(|it| &it.seal.next).chain([&new_verifier.trust.signers]);
    let has_pinned_signer_set =
        |pin: Pin| signer_sets.any(|it| (it.version, it.digest()) == (pin.version, pin.signers));
    let problem = if old_verifier.trust.channel != new_verifier.trust.channel
        || old_verifier.trust.signers != new_verifier.trust.signers
    {
        "is for another channel, or has other first signers"
    } else if !new_verifier.seals.starts_with(&old_verifier.seals)
        || !old_verifier.trust.pin.is_none_or(has_pinned_signer_set)
    {
        "has a signer set that the node does not know"
    } else if old_verifier.trust.pin.is_some_and(|pin| was_lost_in_recovery(&pin, &new_verifier)) {
        "pins a part of the log that the members abandoned in a recovery"
    } else if old.contracts.iter().any(|(name, id)| new.contracts.get(name) != Some(id)) {
        "has a contract that the node does not list with the same id"
    } else {
        return Ok(TrustFile { seals: new.seals, contracts: new.contracts, ..old });
    };
    let hint = "check --channel, or try another member's node; after a recovery, write a new file and compare its fingerprint";
    Err(Failure::failed("trust-conflict", format!("the existing trust file {problem}"), hint)
        .into())
}

/// Whether a recovery removed the pinned checkpoint from the log. A recovery's seal shows where the
/// log was truncated: `seal.head` describes the first block after that point.
fn was_lost_in_recovery(pin: &Pin, served: &Verifier) -> bool {
    let mut epoch = 0;
    served.seals.iter().any(|DatedSeal { seal, .. }| {
        let previous_epoch = mem::replace(&mut epoch, seal.head.block.epoch);
        let is_recovery = previous_epoch < epoch;
        is_recovery && seal.next.version > pin.version && seal.head.size <= pin.size
    })
}

/// Adds the checkpoints of `file`, a proof or receipt that is older than the pin, to
/// `trust_file.linked`. For each checkpoint, first verifies that the pinned log extends it.
async fn link_to_pin(
    client: &Client,
    trust_file: &mut TrustFile,
    file: &[u8],
) -> anyhow::Result<()> {
    let mut unpinned = trust::parse(trust_file)?;
    let Some(Pin { size, root: Some(root), .. }) = unpinned.trust.pin.take() else {
        let hint = "pin a new proof first: precinto verify PROOF --trust FILE --remember FILE";
        return Err(Failure::usage("no-pin", "the trust file pins no log to link to", hint).into());
    };
    for checkpoint in
        verified_checkpoints(file, &unpinned)?.into_iter().filter(|it| it.size <= size)
    {
        let path = client.consistency_proof(checkpoint.size, size).await?;
        verify_consistency(checkpoint.size, &checkpoint.root, size, &root, &path).map_err(|_| {
            let message = "the node cannot show that the pinned log extends the log of the older file";
            let hint = "try another member's node; if that also fails, the file or the pinned proof is false";
            Failure::failed("proof-refused", message, hint)
        })?;
        let entry = LinkEntry { size: checkpoint.size, root: checkpoint.root.to_hex() };
        if !trust_file.linked.contains(&entry) {
            trust_file.linked.push(entry);
        }
    }
    verified_checkpoints(file, &trust::parse(trust_file)?).map(drop)
}

/// Verifies the members' signatures in a file of any kind, and returns the signed checkpoints.
fn verified_checkpoints(file: &[u8], verifier: &Verifier) -> anyhow::Result<Vec<Checkpoint>> {
    if let Ok(receipts) = SealedStatement::decode(file) {
        let attested = verifier.receipts(&receipts).map_err(signatures_failure)?;
        return Ok(attested.signed.into_iter().map(|(_, checkpoint)| checkpoint).collect());
    }
    if let Some(file) = NoteFile::read(file)? {
        return Ok(vec![verifier.note(&file.note).map_err(signatures_failure)?.0]);
    }
    let bundles = match (exported::read(file)?, Trace::decode(file)) {
        (Some((_, bundle)), _) => Ok(vec![bundle]),
        _ if ListProof::has_label(file) => {
            ListProof::decode(file).map(|it| it.parts.into_iter().map(|part| part.bundle).collect())
        }
        (None, Err(ProofError::UnknownFormat)) => ProofBundle::decode(file).map(|it| vec![it]),
        (None, trace) => trace.map(|it| vec![it.model, it.record]),
    };
    let verify = |bundle| Ok(verifier.bundle(&bundle).map_err(chain_failure)?.checkpoint);
    bundles.map_err(|error| refusal_failure(&error))?.into_iter().map(verify).collect()
}
