//! Proof bundles: self-contained files that a verifier checks offline, without trusting any single
//! node.
//!
//! # Mental model
//! ```text
//! genesis --> first signer set --seal--> ... --seal--> signer set in force
//!                                                          | signs
//!        [`Claim`]s --> log and state tree --> last block --> [`Head`] (a checkpoint)
//! ```
//! The [`Head`] is a checkpoint at the end of a block, with that block's leaf and the members'
//! cosignatures. Its log contains every transaction, and its last leaf holds the root of the state
//! tree, which contains every record. A [`Claim`] proves either that a transaction was executed
//! ([`TransactionClaim`]), or the *complete*, possibly empty, list of records under a prefix of
//! state keys ([`Listing`]). Only the [`SignerSet`] in force may sign the head; [`Seal`]s link it
//! to the signer set of the genesis. A [`Disclosure`] adds fields of a private record whose
//! commitment is listed. A [`Verifier`] that knows the seals also accepts bundles without them.
//!
//! In a listing, a [`Record`] is an entry of the public state, not a private record.
//!
//! # Invariants
//! * Nothing is stated twice: roots and checkpoints are computed from the bundle's contents, never
//!   read from the file. Every byte therefore matters, and any change is refused.
//! * The whole bundle is refused if any part is invalid, duplicated or unnecessary.
//! * A bundle proves the state at the head's block, not the current state. This module has no
//!   clock: the caller decides whether a proof is recent enough.
//!
//! The caller supplies the function that verifies signatures, so that a contract can pass the
//! function that its host provides.

#[cfg(feature = "signatures")]
mod attested;
mod chain;
mod claim;
mod contents;
pub mod details;
mod disclosed;
mod file;
mod head;
pub mod list;
mod overrides;
pub mod question;
mod seal;
pub mod trace;

#[cfg(feature = "signatures")]
pub use attested::Attested;
pub use chain::{ChainError, DatedSeal, Verifier};
pub use claim::{BlockInclusion, Claim, Found, Listing, Record, RecordValue, TransactionClaim};
pub(crate) use file::FileFormat;
pub(crate) use head::verify_and_count_members;
pub use head::{Cosignature, Head};
pub use overrides::{ISSUER_LEFT, ISSUER_UNPROVEN, Removals};
pub use seal::Seal;

use alloc::vec::Vec;

use minicbor::{Decode, Encode};

use crate::{
    cbor::CborError,
    checkpoint::Checkpoint,
    commitment::{Disclosure, DisclosureError},
    genesis::Genesis,
    hash::Hash,
    log::LogProofError,
    records::{AnyFacts, Version},
    registry::SignerSet,
    state::StateProofError,
};

/// Maximum size of a bundle's `.precinto` file in bytes: enough for an operator with hundreds of
/// authorizations.
pub const MAX_BUNDLE_BYTES: usize = 4 * 1024 * 1024;

const FORMAT: FileFormat = FileFormat { label: "precinto/proof/1", tag: "precinto/proof" };

/// The format for a bundle in which an authorization's first day of validity was corrected. The
/// body is encoded as in [`FORMAT`]. The new label makes verifiers older than release 0.4 refuse
/// the file: they cannot decode the correction, and would report the operator as unknown.
const CORRECTION_FORMAT: FileFormat =
    FileFormat { label: "precinto/proof/2", tag: "precinto/proof/2" };

/// The format for a bundle that lists a withholding. The body is encoded as in [`FORMAT`]. The new
/// label makes verifiers older than release 0.5 refuse the file, because they do not understand
/// withholdings.
const WITHHOLDING_FORMAT: FileFormat =
    FileFormat { label: "precinto/proof/3", tag: "precinto/proof/3" };

/// A function that returns whether a public key signed a message, under strict Ed25519:
/// `(key, message, signature)`.
pub type CheckSignature<'a> = &'a dyn Fn(&[u8; 32], &[u8], &[u8; 64]) -> bool;

/// The trust anchor against which a verifier checks bundles.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Trust {
    /// Genesis hash of the channel.
    pub channel: Hash,
    /// The signer set of the genesis.
    pub signers: SignerSet,
    /// Number of members that must have signed the head and every seal. `None` requires more than
    /// half of the members in the signer set.
    pub members: Option<usize>,
    /// A known state of the channel. A proof must be signed by the pinned signer set or one of its
    /// successors. The proof's log must not be shorter than the pinned log, or have the same size
    /// but a different root.
    pub pin: Option<Pin>,
}

/// A state of the channel that a verifier knows from a bundle that it verified earlier. A pin
/// prevents retired keys from being used to present an older or a different history.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Pin {
    /// Version of the signer set that was in force.
    pub version: u64,
    /// Digest of that signer set.
    pub signers: Hash,
    /// Size of the log.
    pub size: u64,
    /// Root of the log at that size; `None` in a pin that was stored without it.
    pub root: Option<Hash>,
}

impl Trust {
    /// Creates a trust anchor from a genesis alone, without a pin and with the default majority.
    pub fn in_genesis(genesis: &Genesis) -> Trust {
        Trust { channel: genesis.hash(), signers: genesis.signer_set(), members: None, pin: None }
    }

    /// Returns the number of members of `signers` that must sign.
    fn required_member_count(&self, signers: &SignerSet) -> usize {
        self.members.unwrap_or_else(|| signers.majority()).max(1)
    }
}

/// A proof bundle. CBOR `[[seal, ...], head, [claim, ...], disclosure?]`.
///
/// In a file, this encoding is the `body` of `["precinto/proof/1", body, SHA-256(tag
/// "precinto/proof", body)]`. The hash detects corruption; it does not protect against forgery.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ProofBundle {
    /// The unbroken chain of seals from the genesis signer set to the set that signed the head;
    /// empty in a short proof.
    #[n(0)]
    pub seals: Vec<Seal>,
    /// The signed checkpoint against which the claims are proven.
    #[n(1)]
    pub head: Head,
    /// The claims in ascending order: transactions by log index, then listings by prefix. A bundle
    /// without claims proves only the state of the log.
    #[n(2)]
    pub claims: Vec<Claim>,
    /// Disclosed fields of a notarized record. One of the listings must contain the matching
    /// version. The record's owner or a recipient adds the disclosure, because the node that
    /// generates a proof does not know the fields.
    #[n(3)]
    pub disclosure: Option<Disclosure>,
}

/// The checkpoint and the signer set of a verified bundle.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Proven {
    /// The checkpoint that members signed.
    pub checkpoint: Checkpoint,
    /// The signer set to which those members belong.
    pub signers: SignerSet,
}

impl Proven {
    /// Returns a pin of this state. Set it as [`Trust::pin`] to check later bundles against it.
    pub fn pin(&self) -> Pin {
        Pin {
            version: self.signers.version,
            signers: self.signers.digest(),
            size: self.checkpoint.size,
            root: Some(self.checkpoint.root),
        }
    }
}

/// The reason why a bundle, or [evidence](crate::evidence), was refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ProofError {
    /// The file is larger than [`MAX_BUNDLE_BYTES`].
    #[error("the file is larger than {MAX_BUNDLE_BYTES} bytes")]
    TooLarge,
    /// The file has another format, or an unsupported version.
    #[error("not a Precinto proof, or its version is not supported")]
    UnknownFormat,
    /// The file is truncated, or is not canonically encoded.
    #[error("the proof cannot be read: {0}")]
    Encoding(#[from] CborError),
    /// The file's content does not match its hash.
    #[error("the file was damaged or altered")]
    Damaged,
    /// The file belongs to a different channel than the trusted one.
    #[error("the proof is for another channel: {0}")]
    WrongChannel(Hash),
    /// The head or a seal is not signed by the signer set in force at its block.
    #[error("the proof does not link its signers to the genesis")]
    WrongSigners,
    /// A cosignature by a node that is not in the set.
    #[error("node {0} is not an authorized signer")]
    UnknownSigner(u64),
    /// The signatures are out of order, or two are from the same member.
    #[error("the signatures are out of order, or two are from the same member")]
    RepeatedSigner,
    /// A cosignature is invalid.
    #[error("the signature of node {0} is invalid")]
    BadSignature(u64),
    /// Fewer members signed than the verifier requires.
    #[error("too few members signed: {found} of {needed} required")]
    TooFewMembers {
        /// Number of members that signed.
        found: usize,
        /// Number of members that the verifier requires.
        needed: usize,
    },
    /// Fewer members signed a seal (a change of the signer set) than the verifier requires. A seal
    /// needs as many members as a head. Otherwise, a few members could replace the other members'
    /// keys with their own, and then sign in the name of all.
    #[error(
        "{found} members signed the change to signer set {version}, but {needed} are required: the required \
         number of signatures also applies to every change of the signer set"
    )]
    WeakSeal {
        /// Version of the set that was put in force.
        version: u64,
        /// Number of members that signed.
        found: usize,
        /// Number of members that the verifier requires.
        needed: usize,
    },
    /// The proof is older than the verifier's pin, or belongs to a different history.
    #[error("the proof contradicts, or is older than, the channel's known history")]
    BehindPin,
    /// An inclusion proof in the log is invalid.
    #[error("the log does not contain what is claimed: {0}")]
    Log(#[from] LogProofError),
    /// A proof in the state tree is invalid.
    #[error("the state does not contain what is claimed: {0}")]
    State(#[from] StateProofError),
    /// Parts of a transaction or of a [trace](trace::Trace) that do not belong together.
    #[error("the parts of the proof do not belong together: {0}")]
    Mismatch(&'static str),
    /// The claims are out of order, repeated, or contained in each other.
    #[error("the proof has parts that are not needed")]
    Unneeded,
    /// The disclosed fields do not belong to any listed record.
    #[error("the disclosed fields are not proven: {0}")]
    Disclosure(#[from] DisclosureError),
    /// The evidence shows only behaviour that is possible for an honest node.
    #[error("the evidence does not prove misconduct by the node: {0}")]
    Innocent(&'static str),
}

impl ProofBundle {
    /// Creates a bundle, and sorts its claims.
    pub fn new(seals: Vec<Seal>, head: Head, mut claims: Vec<Claim>) -> ProofBundle {
        claims.sort_by(|a, b| a.sort_key().cmp(&b.sort_key()));
        ProofBundle { seals, head, claims, disclosure: None }
    }

    /// Encodes the bundle as a `.precinto` file.
    pub fn encode(&self) -> Vec<u8> {
        if self.lists_withholding() {
            WITHHOLDING_FORMAT.encode(self)
        } else if self.corrects_first_day() {
            CORRECTION_FORMAT.encode(self)
        } else {
            FORMAT.encode(self)
        }
    }

    fn lists_withholding(&self) -> bool {
        let mut records = self.listings().flat_map(Listing::records);
        records.any(crate::aeo::withholding::concerns_withholding)
    }

    fn corrects_first_day(&self) -> bool {
        let has_correction = |record: &Record| match &record.value {
            RecordValue::Log(entries) => {
                entries.iter().any(|it| crate::aeo::Transition::is_correction(&it.payload))
            }
            RecordValue::Plain(_) => false,
        };
        self.listings().flat_map(Listing::records).any(has_correction)
    }

    /// Reads a file. Nothing is verified yet. [`question::ProofFile`] also returns the query that
    /// the proof answers.
    ///
    /// # Errors
    /// [`ProofError::TooLarge`], [`ProofError::UnknownFormat`], [`ProofError::Encoding`] and
    /// [`ProofError::Damaged`].
    pub fn decode(bytes: &[u8]) -> Result<ProofBundle, ProofError> {
        question::ProofFile::decode(bytes).map(|it| it.without_details().bundle)
    }

    fn decode_without_question(bytes: &[u8]) -> Result<ProofBundle, ProofError> {
        FileFormat::decode_any(&[FORMAT, CORRECTION_FORMAT, WITHHOLDING_FORMAT], bytes)
    }

    /// Verifies the whole bundle, with strict Ed25519 for signatures. On success, every claim was
    /// true at the head's block.
    ///
    /// # Errors
    /// Any [`ProofError`] except those that [`ProofBundle::decode`] returns.
    #[cfg(feature = "signatures")]
    pub fn verify(&self, trust: &Trust) -> Result<Proven, ProofError> {
        self.verify_with(trust, &crate::keys::verify_signature)
    }

    /// Like [`ProofBundle::verify`], but verifies signatures with `check`.
    ///
    /// # Errors
    /// See [`ProofBundle::verify`].
    pub fn verify_with(
        &self,
        trust: &Trust,
        check: CheckSignature<'_>,
    ) -> Result<Proven, ProofError> {
        Verifier::new(trust.clone()).verify_bundle_with(self, check).map_err(|error| match error {
            ChainError::Proof(error) => error,
            _ => ProofError::WrongSigners,
        })
    }

    /// Returns the short proof: the bundle without its seals, for a [`Verifier`] that knows them.
    #[must_use]
    pub fn short(self) -> ProofBundle {
        ProofBundle { seals: Vec::new(), ..self }
    }

    fn verify_claims(
        &self,
        checkpoint: &Checkpoint,
        check: CheckSignature<'_>,
    ) -> Result<(), ProofError> {
        self.check_order()?;
        self.claims.iter().try_for_each(|claim| claim.verify(&self.head, checkpoint, check))?;
        self.disclosed().map(drop)
    }

    /// Returns the record version to which the disclosed fields belong; `None` if the bundle has no
    /// disclosure.
    ///
    /// # Errors
    /// [`ProofError::Disclosure`], which cannot occur for a verified bundle.
    pub fn disclosed(&self) -> Result<Option<Version<AnyFacts>>, ProofError> {
        let disclosure = self.disclosure.as_ref();
        disclosure.map(|it| disclosed::find_disclosed_version(it, &self.claims)).transpose()
    }

    /// Checks that the claims ascend, and that none contains another.
    fn check_order(&self) -> Result<(), ProofError> {
        let is_ordered_and_disjoint = |pair: &[Claim]| {
            let is_contained = match (&pair[0], &pair[1]) {
                (Claim::Listing(a), Claim::Listing(b)) => a.prefix.is_prefix_of(&b.prefix),
                _ => false,
            };
            pair[0].sort_key() < pair[1].sort_key() && !is_contained
        };
        if self.claims.windows(2).all(is_ordered_and_disjoint) {
            Ok(())
        } else {
            Err(ProofError::Unneeded)
        }
    }
}

impl Pin {
    fn matches_signer_set(&self, signers: &SignerSet) -> bool {
        self.version == signers.version && self.signers == signers.digest()
    }

    /// Whether a log is shorter than the pinned one, or has the same size and a different root. A
    /// longer log is never refused: its root alone does not show whether it extends the pinned log.
    fn refuses(&self, checkpoint: &Checkpoint) -> bool {
        let has_different_root = self.root.is_some_and(|root| root != checkpoint.root);
        checkpoint.size < self.size || (checkpoint.size == self.size && has_different_root)
    }
}
