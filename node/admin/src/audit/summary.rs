//! The summary of an audit, and the auditor's signature of it.
//!
//! The signed form is a C2SP signed note whose text is JSON, so people, `jq` and signed-note tools
//! can read it.
//!
//! Here, a *finding* is a problem that the audit detected, not the outcome of a customs control.

use std::path::Path;

use anyhow::{Context, bail};
use precinto_protocol::{
    checkpoint::{Note, NoteSignature},
    hash::sha256,
    keys::{PublicKey, SigningKey},
};
use serde::{Deserialize, Serialize};

use super::findings::Finding;

/// First field of every summary.
const FORMAT: &str = "precinto/audit/1";

/// Type byte of plain Ed25519 signatures (C2SP signed-note).
const ED25519: u8 = 0x01;

/// The conclusion of an audit.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Verdict {
    /// Every block is valid, and a majority of the members signed the resulting log.
    Clean,
    /// There are no findings, but the source does not show that a majority of the members signed
    /// the newest blocks.
    Unconfirmed,
    /// There is at least one finding.
    Differs,
}

/// The result of an audit. Hashes and keys are lower-case hex, and times are Unix time in
/// milliseconds.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Summary {
    /// `precinto/audit/1`.
    pub format: String,
    /// The auditor's public key (Ed25519), if the summary is signed.
    pub auditor: Option<String>,
    /// The time at which the audit ended, by the auditor's clock.
    pub ended_ms: u64,
    /// Version of the binary that executed the blocks.
    pub program: String,
    /// The node or directory that supplied the newest blocks.
    pub source: String,
    /// Name of the network.
    pub network: String,
    /// Hash of the channel's genesis.
    pub channel: String,
    /// The verdict.
    pub verdict: Verdict,
    /// Height of the newest block that was executed.
    pub height: u64,
    /// Ledger time of that block.
    pub time_ms: u64,
    /// Number of transactions executed up to that block.
    pub transactions: u64,
    /// Number of leaves in the log.
    pub log_size: u64,
    /// Merkle root of the log.
    pub log_root: String,
    /// Root of the state tree.
    pub state_root: String,
    /// Height up to which a majority of the members signed the audited log.
    pub confirmed: u64,
    /// Number of members that form a majority.
    pub majority: usize,
    /// The nodes in the signer set, each with the height that it has confirmed.
    pub signers: Vec<SignerProgress>,
    /// The findings, sorted by height.
    pub findings: Vec<Finding>,
    /// The recoveries in the audited blocks. The signed note omits them, because earlier releases
    /// refuse unknown fields.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub recoveries: Vec<AuditedRecovery>,
}

/// A recovery from the loss of a majority of the voters.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct AuditedRecovery {
    /// The epoch that the recovery started.
    pub epoch: u32,
    /// Height of the recovery block.
    pub height: u64,
}

/// The height up to which one node's checkpoints match the audited log.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SignerProgress {
    /// The node.
    pub node: u64,
    /// The member that runs the node.
    pub member: String,
    /// Height of the newest block that the node's checkpoints cover; absent if no checkpoint
    /// matches.
    pub height: Option<u64>,
}

impl Summary {
    /// Returns the format identifier that this release writes.
    pub fn format() -> String {
        FORMAT.to_owned()
    }

    /// The summary as a note signed with `key`.
    pub fn sign(&self, key: &SigningKey) -> String {
        let public_key = key.public();
        let auditor = Some(hex::encode(public_key.to_bytes()));
        let signed = Summary { auditor, recoveries: Vec::new(), ..self.clone() };
        let text =
            serde_json::to_string_pretty(&signed).expect("a summary serializes to JSON") + "\n";
        let name = signer_name(&self.channel);
        let signature = key.sign(text.as_bytes()).to_vec();
        let line = NoteSignature { key_id: key_id(&name, &public_key), name, signature };
        Note { text, signatures: vec![line] }.to_string()
    }

    /// Returns the auditor's public key, if the summary is signed.
    pub fn auditor_key(&self) -> Option<PublicKey> {
        let mut key = [0; 32];
        hex::decode_to_slice(self.auditor.as_deref()?, &mut key).ok()?;
        PublicKey::from_bytes(&key).ok()
    }

    /// Reads a signed summary, and verifies the signature with the public key in its `auditor`
    /// field.
    ///
    /// # Errors
    /// If the file is unreadable, or is not a validly signed summary.
    pub fn read(file: &Path) -> anyhow::Result<Summary> {
        let name = file.display();
        let note = precinto_server::files::read_small_text(file)
            .with_context(|| format!("cannot read {name}"))?;
        Summary::parse_and_verify(&note)
            .with_context(|| format!("{name} is not a valid signed audit summary"))
    }

    /// Parses a signed summary and verifies its signature.
    ///
    /// # Errors
    /// If the text is malformed, has another format, or has no valid signature.
    pub fn parse_and_verify(note: &str) -> anyhow::Result<Summary> {
        let note = Note::parse(note)?;
        let summary: Summary = serde_json::from_str(&note.text)?;
        if summary.format != FORMAT {
            bail!("the format is {:?}, expected {FORMAT:?}", summary.format);
        }
        let key = summary.auditor_key().context("the summary has no valid auditor key")?;
        let name = signer_name(&summary.channel);
        let id = key_id(&name, &key);
        let has_valid_signature = note.signatures.iter().any(|line| {
            (&line.name, line.key_id) == (&name, id)
                && line
                    .signature
                    .as_slice()
                    .try_into()
                    .is_ok_and(|signature| key.verify(note.text.as_bytes(), signature))
        });
        if !has_valid_signature {
            bail!("the auditor's signature does not match the content");
        }
        Ok(summary)
    }
}

fn signer_name(channel: &str) -> String {
    format!("precinto/{channel}/auditor")
}

fn key_id(name: &str, key: &PublicKey) -> [u8; 4] {
    let hash = sha256(&[name.as_bytes(), b"\n", &[ED25519], &key.to_bytes()]);
    let [a, b, c, d, ..] = hash.0;
    [a, b, c, d]
}

#[cfg(test)]
mod tests {
    use super::*;

    fn summary() -> Summary {
        Summary {
            format: Summary::format(),
            auditor: None,
            ended_ms: 5,
            program: "precinto".into(),
            source: "http://node".into(),
            network: "Aduanas\n\n— a name".into(),
            channel: "07".repeat(32),
            verdict: Verdict::Differs,
            height: 9,
            time_ms: 4,
            transactions: 30,
            log_size: 69,
            log_root: "01".repeat(32),
            state_root: "02".repeat(32),
            confirmed: 8,
            majority: 3,
            signers: vec![SignerProgress { node: 1, member: "uy".into(), height: None }],
            findings: vec![],
            recoveries: vec![],
        }
    }

    #[test]
    fn a_recovery_adds_no_field_to_the_signed_note() {
        let key = SigningKey::from_seed(&[1; 32]);
        let recovered =
            Summary { recoveries: vec![AuditedRecovery { epoch: 1, height: 7 }], ..summary() };
        assert!(serde_json::to_string(&recovered).unwrap().contains("recoveries"));
        assert!(!recovered.sign(&key).contains("recoveries"));
    }

    #[test]
    fn a_signed_summary_round_trips_and_a_modified_one_is_refused() {
        let key = SigningKey::from_seed(&[1; 32]);
        let note = summary().sign(&key);
        let auditor = Some(hex::encode(key.public().to_bytes()));
        assert_eq!(Summary::parse_and_verify(&note).unwrap(), Summary { auditor, ..summary() });

        let other_key = SigningKey::from_seed(&[2; 32]).public().to_bytes();
        let forgeries = [
            note.replace("\"height\": 9", "\"height\": 8"),
            note.replace("\"verdict\": \"differs\"", "\"verdict\": \"clean\""),
            note.replace(&hex::encode(key.public().to_bytes()), &hex::encode(other_key)),
            note.replace("audit/1", "audit/2"),
            note.replace("/auditor ", "/node/1 "),
            note.lines().next().unwrap().to_owned(),
            summary().sign(&key).replace("}\n\n", "}\n"),
        ];
        for forged in forgeries {
            assert!(forged != note && Summary::parse_and_verify(&forged).is_err(), "{forged}");
        }
    }
}
