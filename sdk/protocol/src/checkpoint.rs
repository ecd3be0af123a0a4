//! Checkpoints: a node's signature over the log's origin, size and root, in the formats of the
//! transparency-log community, so that existing witnesses and monitors can read and cosign them.
//!
//! A [`Checkpoint`] is the C2SP `tlog-checkpoint` body; a [`SignedCheckpoint`] is one node's C2SP
//! `cosignature/v1` over it, made with the node's attestation key. [`Note`] is the text that holds
//! a checkpoint with any number of signature lines.
//!
//! Two checkpoints of one node that [conflict](Checkpoint::conflicts_with) are portable evidence of
//! equivocation. A missing or invalid proof is never evidence.

mod note;
mod vkey;

pub use note::{MAX_NOTE_BYTES, MAX_NOTE_SIGNATURES, Note, NoteError, NoteSignature};
pub use vkey::{KeyKind, ParseKeyError, VerifierKey};

use alloc::{format, string::String};

use base64ct::{Base64, Encoding};
use minicbor::{Decode, Encode};

#[cfg(feature = "signatures")]
use crate::keys::{PublicKey, SigningKey};
use crate::{hash::Hash, identity::NodeId, log::roots_from_consistency, proof::CheckSignature};

/// Cosignature times stay below 2^63 (C2SP tlog-cosignature).
const MAX_TIME_S: u64 = (1 << 63) - 1;

/// The state of a log at one size. CBOR `[genesis, epoch, size, root]`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub struct Checkpoint {
    /// Hash of the channel's genesis.
    #[n(0)]
    pub genesis: Hash,
    /// Number of quorum-loss recoveries the channel went through.
    #[n(1)]
    pub epoch: u64,
    /// Number of leaves in the log.
    #[n(2)]
    pub size: u64,
    /// RFC 6962 root hash over those leaves.
    #[n(3)]
    pub root: Hash,
}

impl Checkpoint {
    /// The log's name: `precinto/<genesis hash>/<epoch>`.
    pub fn origin(&self) -> String {
        format!("precinto/{}/{}", self.genesis, self.epoch)
    }

    /// Returns the key that verifies the result of [`Checkpoint::log_signature`]. The log has no
    /// key of its own: each node that serves the log signs with its attestation key. All these keys
    /// have the same name, which is the log's origin.
    pub fn log_key(&self, attestation_key: &[u8; 32]) -> VerifierKey {
        VerifierKey { name: self.origin(), kind: KeyKind::Log, key: *attestation_key }
    }

    /// Returns the verifier key for a node's cosignatures: its attestation key, named
    /// `precinto/<genesis hash>/node/<id>`.
    pub fn cosigner_key(&self, node: NodeId, attestation_key: &[u8; 32]) -> VerifierKey {
        let name = format!("precinto/{}/node/{node}", self.genesis);
        VerifierKey { name, kind: KeyKind::Cosigner, key: *attestation_key }
    }

    /// The note text: origin, size and base64 root, one line each (C2SP tlog-checkpoint).
    pub fn body(&self) -> String {
        format!("{}\n{}\n{}\n", self.origin(), self.size, Base64::encode_string(&self.root.0))
    }

    /// Parses the text of a note. Accepts only the exact output of [`Checkpoint::body`]: no
    /// extension lines, and only the origin of a Precinto channel.
    ///
    /// # Errors
    /// [`NoteError::NotACheckpoint`].
    pub fn parse_body(text: &str) -> Result<Checkpoint, NoteError> {
        let checkpoint = parse_lines(text).ok_or(NoteError::NotACheckpoint)?;
        // The round trip rejects plus signs, leading zeros and other non-canonical spellings.
        if checkpoint.body() == text { Ok(checkpoint) } else { Err(NoteError::NotACheckpoint) }
    }

    /// Creates the log's signature line for a note, with the attestation key of the node that
    /// serves the log.
    #[cfg(feature = "signatures")]
    pub fn log_signature(&self, key: &SigningKey) -> NoteSignature {
        let log_key = self.log_key(&key.public().to_bytes());
        let signature = key.sign(self.body().as_bytes()).to_vec();
        NoteSignature { key_id: log_key.id(), name: log_key.name, signature }
    }

    /// Verifies the first signature line by `cosigner` in `note`, and returns the signing time as
    /// Unix time in seconds. Returns `None` if the line is missing or is not a valid cosignature of
    /// this checkpoint. The cosigner need not be a node.
    #[cfg(feature = "signatures")]
    pub fn cosigned(&self, cosigner: &VerifierKey, note: &Note) -> Option<u64> {
        let (time_s, signature) = parse_cosignature(cosigner.line(note)?)?;
        let message = self.cosigned_message(time_s);
        let key = PublicKey::from_bytes(&cosigner.key).ok()?;
        key.verify(message.as_bytes(), &signature).then_some(time_s)
    }

    /// Whether two checkpoints contradict each other: they have the same log and size, but
    /// different roots.
    pub fn conflicts_with(&self, other: &Checkpoint) -> bool {
        self.is_same_log(other) && self.size == other.size && self.root != other.root
    }

    /// Whether `path` (a [`consistency_path`](crate::log::consistency_path)) proves that this log
    /// is not a prefix of the `larger` one: the path yields the larger root, but a different root
    /// for the smaller size.
    pub fn conflicts_along(&self, larger: &Checkpoint, path: &[Hash]) -> bool {
        self.is_same_log(larger)
            && roots_from_consistency(self.size, larger.size, path)
                .is_ok_and(|(smaller_root, root)| root == larger.root && smaller_root != self.root)
    }

    fn is_same_log(&self, other: &Checkpoint) -> bool {
        self.genesis == other.genesis && self.epoch == other.epoch
    }

    /// Returns the message that a cosignature signs (C2SP tlog-cosignature, `cosignature/v1`).
    #[doc(hidden)]
    pub fn cosigned_message(&self, time_s: u64) -> String {
        format!("cosignature/v1\ntime {time_s}\n{}", self.body())
    }
}

fn parse_lines(text: &str) -> Option<Checkpoint> {
    let mut lines = text.split('\n');
    let (genesis, epoch) = parse_origin(lines.next()?)?;
    let size = lines.next()?.parse().ok()?;
    let mut root = Hash::ZERO;
    let decoded = Base64::decode(lines.next()?, &mut root.0).ok()?;
    if decoded.len() != root.0.len() {
        return None;
    }
    Some(Checkpoint { genesis, epoch, size, root })
}

/// Parses the genesis hash and the epoch from a log's origin. Accepts non-canonical numbers, as
/// `u64::from_str` does.
pub(crate) fn parse_origin(origin: &str) -> Option<(Hash, u64)> {
    let (genesis, epoch) = origin.strip_prefix("precinto/")?.split_once('/')?;
    Some((genesis.parse().ok()?, epoch.parse().ok()?))
}

/// A node's cosignature of a checkpoint. CBOR `[checkpoint, node, time_s, signature]`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub struct SignedCheckpoint {
    /// The checkpoint that the node signed.
    #[n(0)]
    pub checkpoint: Checkpoint,
    /// The node that signed.
    #[n(1)]
    pub node: NodeId,
    /// Time of signing by the node's clock, Unix time in seconds.
    #[n(2)]
    pub time_s: u64,
    /// Ed25519 signature by the node's attestation key.
    #[cbor(n(3), with = "minicbor::bytes")]
    pub signature: [u8; 64],
}

impl SignedCheckpoint {
    /// Signs `checkpoint` with a node's attestation key, at `time_s` seconds since the Unix epoch.
    #[cfg(feature = "signatures")]
    pub fn sign(
        checkpoint: Checkpoint,
        node: NodeId,
        time_s: u64,
        key: &SigningKey,
    ) -> SignedCheckpoint {
        let signature = key.sign(checkpoint.cosigned_message(time_s).as_bytes());
        SignedCheckpoint { checkpoint, node, time_s, signature }
    }

    /// Whether `key` made the signature. The signed message does not include the node's id, so the
    /// caller must check that the key belongs to the node.
    #[cfg(feature = "signatures")]
    pub fn verify(&self, key: &PublicKey) -> bool {
        self.verify_with(&key.to_bytes(), &|_, message, signature| key.verify(message, signature))
    }

    /// Whether `key` made the signature, as verified by `check`. The caller must check that the key
    /// belongs to the node.
    pub fn verify_with(&self, key: &[u8; 32], check: CheckSignature<'_>) -> bool {
        let message = self.checkpoint.cosigned_message(self.time_s);
        self.time_s <= MAX_TIME_S && check(key, message.as_bytes(), &self.signature)
    }

    /// Returns the cosignature as a line of a note. `public_key` is the node's attestation key.
    pub fn note_signature(&self, public_key: &[u8; 32]) -> NoteSignature {
        let mut signature = self.time_s.to_be_bytes().to_vec();
        signature.extend_from_slice(&self.signature);
        let cosigner = self.checkpoint.cosigner_key(self.node, public_key);
        NoteSignature { key_id: cosigner.id(), name: cosigner.name, signature }
    }

    /// Extracts a node's cosignature from a note, without [verifying](SignedCheckpoint::verify) it:
    /// the first line with the node's name and the id of `public_key`. Returns `None` if there is
    /// no such line.
    ///
    /// # Errors
    /// [`NoteError::NotACheckpoint`] if the note's text is not a checkpoint,
    /// [`NoteError::NotACosignature`] if the line does not hold a time and an Ed25519 signature.
    pub fn from_note(
        note: &Note,
        node: NodeId,
        public_key: &[u8; 32],
    ) -> Result<Option<SignedCheckpoint>, NoteError> {
        let checkpoint = Checkpoint::parse_body(&note.text)?;
        let Some(line) = checkpoint.cosigner_key(node, public_key).line(note) else {
            return Ok(None);
        };
        let (time_s, signature) = parse_cosignature(line).ok_or(NoteError::NotACosignature)?;
        Ok(Some(SignedCheckpoint { checkpoint, node, time_s, signature }))
    }
}

/// Time and Ed25519 signature of a cosigner's line (C2SP tlog-cosignature).
fn parse_cosignature(line: &NoteSignature) -> Option<(u64, [u8; 64])> {
    let (time, signature) = line.signature.split_first_chunk()?;
    let time_s = u64::from_be_bytes(*time);
    (time_s <= MAX_TIME_S).then_some((time_s, signature.try_into().ok()?))
}
