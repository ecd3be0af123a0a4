//! Verification of a signed note (`/tlog/checkpoint`) or a tlog-proof, with the cosignatures of
//! witnesses.
//!
//! Both are C2SP formats. A *signed note* is a checkpoint as text, with its signatures. A
//! *tlog-proof* adds a statement's inclusion proof. A *witness* cosigns a checkpoint only if it
//! extends the checkpoints that the witness cosigned before.

use base64ct::{Base64, Encoding};
use precinto_protocol::{
    checkpoint::{Checkpoint, KeyKind, Note, VerifierKey},
    hash::Hash,
    log::{leaf_hash, verify_inclusion},
    proof::Verifier,
    statement::Statement,
};
use serde::Serialize;
use serde_json::json;

use super::{
    description::{Conclusion, Description},
    receipts::describe_committed,
    refusal_failure,
    signers::{self, signatures_failure},
};
use crate::{exit::Failure, output};

const PROOF_HEADER: &str = "c2sp.org/tlog-proof@v1\n";

/// A note, perhaps with a statement's inclusion proof. Nothing is verified yet.
pub(super) struct NoteFile {
    pub(super) note: Note,
    inclusion_proof: Option<InclusionProof>,
}

struct InclusionProof {
    statement: Statement,
    index: u64,
    path: Vec<Hash>,
}

#[derive(Serialize)]
struct WitnessSignature<'a> {
    name: &'a str,
    time_s: u64,
}

/// Parses the value of `--witness`.
pub(super) fn witness_key(text: &str) -> Result<VerifierKey, String> {
    let key = text.parse::<VerifierKey>().map_err(|it| it.to_string())?;
    match key.kind {
        KeyKind::Cosigner => Ok(key),
        KeyKind::Log => Err("expected a cosignature key (type 0x04), not a log's key".into()),
    }
}

impl NoteFile {
    /// Reads a note or a tlog-proof; returns `None` for a file of another kind.
    pub(super) fn read(file: &[u8]) -> Result<Option<NoteFile>, Failure> {
        let Ok(text) = std::str::from_utf8(file) else { return Ok(None) };
        let malformed = |reason: String| {
            let hint = "save the node's response unchanged, with its final newline";
            Failure::failed("proof-refused", format!("PROVES NOTHING: {reason}"), hint)
        };
        let (inclusion_proof, text) = match text.strip_prefix(PROOF_HEADER) {
            Some(proof) => proof
                .split_once("\n\n")
                .and_then(|(lines, note)| Some((Some(InclusionProof::parse(lines)?), note)))
                .ok_or_else(|| malformed("the tlog-proof is malformed".into()))?,
            None if text.starts_with("precinto/") => (None, text),
            None => return Ok(None),
        };
        let note = Note::parse(text).map_err(|it| malformed(it.to_string()))?;
        Ok(Some(NoteFile { note, inclusion_proof }))
    }

    /// Checks the signatures of the members and of all `witnesses`.
    pub(super) fn verify(
        &self,
        verifier: &Verifier,
        witnesses: &[VerifierKey],
    ) -> Result<Description, Failure> {
        let (checkpoint, attested) = verifier.note(&self.note).map_err(signatures_failure)?;
        let Checkpoint { size, root, .. } = checkpoint;
        if let Some(InclusionProof { statement, index, path }) = &self.inclusion_proof {
            verify_inclusion(&leaf_hash(&statement.encode()), *index, size, path, &root)
                .map_err(|error| refusal_failure(&error.into()))?;
        }
        let witness_signatures =
            witnesses.iter().map(|key| self.verify_cosignature(&checkpoint, key));
        let witness_signatures = witness_signatures.collect::<Result<Vec<_>, _>>()?;
        let node_name_prefix = format!("precinto/{}/", checkpoint.genesis);
        let names = self.note.signatures.iter().map(|line| line.name.as_str());
        let unchecked_witnesses: Vec<_> = names
            .filter(|name| {
                !name.starts_with(&node_name_prefix) && witnesses.iter().all(|it| it.name != *name)
            })
            .collect();
        let log_summary = format!("{size} entries, with the root {root}");
        let (mut conclusion, proven_claims) = match &self.inclusion_proof {
            Some(proof) => {
                let (conclusion, claim_json) = describe_committed(&proof.statement);
                (
                    Conclusion { notes: vec![format!("The log had {log_summary}.")], ..conclusion },
                    vec![claim_json],
                )
            }
            None => {
                let subject = "the log".into();
                (
                    Conclusion {
                        kind: "checkpoint",
                        subject,
                        answer: log_summary,
                        ..Conclusion::default()
                    },
                    vec![],
                )
            }
        };
        conclusion.notes.extend(witness_signatures.iter().map(|WitnessSignature { name, time_s }| {
            format!(
                "Witness {name} states that this log existed by {} UTC, and extends every log of this channel and \
                 epoch that the witness cosigned before.",
                output::time(time_s.saturating_mul(1000))
            )
        }));
        conclusion.notes.extend(unchecked_witnesses.iter().map(|name| {
            let name = name.escape_debug();
            format!("Not checked: the signature of {name}; specify its key with --witness.")
        }));
        let mut description = signers::describe_attested(conclusion, verifier, &attested);
        description.json["log_size"] = size.into();
        description.json["log_root"] = root.to_hex().into();
        description.json["witnesses"] = json!(witness_signatures);
        description.json["unchecked_witnesses"] = json!(unchecked_witnesses);
        description.json["proves"] = proven_claims.into();
        description.not_proven_text = "the status of any authorization or record; that this is the newest log. Witnesses do not see or \
                     check the entries";
        Ok(description)
    }

    fn verify_cosignature<'k>(
        &self,
        checkpoint: &Checkpoint,
        key: &'k VerifierKey,
    ) -> Result<WitnessSignature<'k>, Failure> {
        let name = &key.name;
        let time_s = checkpoint.cosigned(key, &self.note).ok_or_else(|| {
            let reason = match key.line(&self.note) {
                Some(_) => format!("the cosignature of {name} is invalid"),
                None => format!("the note has no cosignature by this key of {name}"),
            };
            let hint = "check the key, and request a new note from a node that uses this witness";
            Failure::failed("proof-refused", format!("NOT WITNESSED: {reason}"), hint)
        })?;
        Ok(WitnessSignature { name, time_s })
    }
}

impl InclusionProof {
    fn parse(text: &str) -> Option<InclusionProof> {
        let mut lines = text.split('\n');
        // The `extra` line holds the log's leaf, which is the encoded statement.
        let leaf = Base64::decode_vec(lines.next()?.strip_prefix("extra ")?).ok()?;
        let index = lines.next()?.strip_prefix("index ")?.parse().ok()?;
        let hash = |line| Some(Hash(Base64::decode_vec(line).ok()?.try_into().ok()?));
        let path = lines.map(hash).collect::<Option<_>>()?;
        Some(InclusionProof { statement: Statement::decode(&leaf).ok()?, index, path })
    }
}

#[cfg(test)]
mod tests {
    use precinto_protocol::{
        checkpoint::{NoteSignature, SignedCheckpoint},
        keys::SigningKey,
        proof::Trust,
        registry::{Signer, SignerSet},
    };

    use super::*;

    #[test]
    fn a_note_needs_signatures_from_the_members_and_from_every_specified_witness() {
        let key = |seed| SigningKey::from_seed(&[seed; 32]);
        let public_key = |seed| key(seed).public().to_bytes();
        let signers = vec![Signer { node: 1, member: "uy-dna".into(), key: public_key(1) }];
        let signers = SignerSet { version: 1, attest_members: None, signers };
        let verifier =
            Verifier::new(Trust { channel: Hash::ZERO, signers, members: None, pin: None });
        let checkpoint = Checkpoint { genesis: Hash::ZERO, epoch: 0, size: 3, root: Hash::ZERO };
        let node_signature = |seed| {
            SignedCheckpoint::sign(checkpoint, 1, 9, &key(seed)).note_signature(&public_key(seed))
        };
        let witness =
            |seed| VerifierKey { name: "w".into(), kind: KeyKind::Cosigner, key: public_key(seed) };
        let witness_signature = |seed| NoteSignature {
            name: "w".into(),
            key_id: witness(2).id(),
            ..node_signature(seed)
        };
        let verify = |signatures, witnesses: &[VerifierKey]| {
            let text = Note { text: checkpoint.body(), signatures }.to_string();
            let file = NoteFile::read(text.as_bytes()).unwrap().unwrap();
            file.verify(&verifier, witnesses).map(drop).map_err(|it| it.to_string())
        };
        assert_eq!(verify(vec![node_signature(1), witness_signature(2)], &[witness(2)]), Ok(()));
        for (signatures, witnesses, cause) in [
            (
                vec![node_signature(1), witness_signature(2)],
                &[witness(2), witness(3)][..],
                "no cosignature",
            ),
            (vec![node_signature(1), witness_signature(3)], &[witness(2)], "is invalid"),
            (vec![witness_signature(2)], &[witness(2)], "too few members"),
        ] {
            assert!(verify(signatures, witnesses).unwrap_err().contains(cause), "{cause}");
        }
    }
}
