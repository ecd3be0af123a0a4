//! Proof bundles: one file that answers a question, checked on a laptop without a network and
//! without believing any single node.
//!
//! # Mental model
//! ```text
//! genesis --> first signer set --seal--> ... --seal--> signer set in force
//!                                                          | signs
//!        [`Claim`]s --> log and state tree --> last block --> [`Head`] (a checkpoint)
//! ```
//! The [`Head`] is a checkpoint that stands at the end of a block, with that block's leaf. Members'
//! cosignatures make it believable; its log contains every transaction, and its last leaf names the
//! root of the state tree, which contains every record. A [`Claim`] is what is shown of either: that
//! a transaction was executed ([`TransactionClaim`]), or *all* records under a prefix of state keys
//! ([`Listing`]), perhaps none. Who may sign is the [`SignerSet`] in force, to which the
//! [`Seal`]s lead from the one of the genesis. A [`Disclosure`] adds fields of a private record whose
//! commitment is among what is listed. A [`Verifier`] that knows the seals also accepts bundles without them.
//!
//! # Invariants
//! * Nothing is stated twice: roots and checkpoints are computed from what is shown, never taken from
//!   the file. So every byte matters, and a changed one is refused.
//! * A bundle is refused whole if anything in it fails, repeats another part or is not needed.
//! * What is proven is what was the case at the head's block. Nothing here knows the present: whoever
//!   verifies compares times himself.
//!
//! Signatures are checked by a function that the caller gives: contracts ask their host.

#[cfg(feature = "signatures")]
mod attested;
mod chain;
mod claim;
mod contents;
pub mod details;
mod disclosed;
mod file;
mod former;
mod head;
pub mod list;
pub mod question;
mod seal;
pub mod trace;

#[cfg(feature = "signatures")]
pub use attested::Attested;
pub use chain::{ChainError, DatedSeal, Verifier};
pub use claim::{BlockInclusion, Claim, Found, Listing, Record, RecordValue, TransactionClaim};
pub(crate) use file::FileFormat;
pub use former::{ISSUER_LEFT, ISSUER_UNPROVEN, Removals};
pub(crate) use head::count_members;
pub use head::{Cosignature, Head};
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

/// A `.precinto` file, in bytes: the histories of an operator with hundreds of authorizations.
pub const MAX_BUNDLE_BYTES: usize = 4 * 1024 * 1024;

const FORMAT: FileFormat = FileFormat { label: "precinto/proof/1", tag: "precinto/proof" };

/// The same body, with a history that corrects a first day. A verifier before release 0.4 cannot decode that history, and
/// would take the operator for unknown, so it must refuse the whole file.
const CORRECTED: FileFormat = FileFormat { label: "precinto/proof/2", tag: "precinto/proof/2" };

/// Whether the Ed25519 public key made the signature over the message, by the strict rule.
pub type CheckSignature<'a> = &'a dyn Fn(&[u8; 32], &[u8], &[u8; 64]) -> bool;

/// What a verifier believes before it sees a bundle.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Trust {
    /// Genesis hash of the channel.
    pub channel: Hash,
    /// The signer set of the genesis.
    pub signers: SignerSet,
    /// How many members must have signed the head and every seal; more than half of them if absent.
    pub members: Option<usize>,
    /// What is known to have been the case: no history without it is accepted.
    pub pin: Option<Pin>,
}

/// A later state of the channel that a verifier knows, from a bundle that it verified before. So keys
/// that were retired since cannot be used to show it an older or another history.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Pin {
    /// Version of the signer set that was in force.
    pub version: u64,
    /// Its digest.
    pub signers: Hash,
    /// Size of the log.
    pub size: u64,
    /// Root of the log at that size; `None` in a pin of before it was kept.
    pub root: Option<Hash>,
}

impl Trust {
    /// Trust in a genesis alone.
    pub fn in_genesis(genesis: &Genesis) -> Trust {
        Trust { channel: genesis.hash(), signers: genesis.signer_set(), members: None, pin: None }
    }

    /// Members that must have signed what `signers` vouch for.
    fn needed(&self, signers: &SignerSet) -> usize {
        self.members.unwrap_or_else(|| signers.majority()).max(1)
    }
}

/// A proof bundle. CBOR `[[seal, ...], head, [claim, ...], disclosure?]`, which a file wraps:
/// `["precinto/proof/1", these bytes, SHA-256(tag "precinto/proof", these bytes)]`. The hash shows
/// damage; it is no protection from lies.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ProofBundle {
    /// From the signer set of the genesis to the one that signed the head, without a gap; empty in a short proof.
    #[n(0)]
    pub seals: Vec<Seal>,
    /// What the claims are proven against.
    #[n(1)]
    pub head: Head,
    /// Ascending: transactions by their place in the log, then listings by their prefix. Without
    /// one, the bundle proves the state of the log alone.
    #[n(2)]
    pub claims: Vec<Claim>,
    /// Fields of a notarized record, one of whose versions a listing shows. Whoever owns the record, or was
    /// shown the fields, puts them in: a node that makes a proof does not know them.
    #[n(3)]
    pub disclosure: Option<Disclosure>,
}

/// What a verified bundle proves beside its claims.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Proven {
    /// The checkpoint that members signed.
    pub checkpoint: Checkpoint,
    /// The signer set that they belong to.
    pub signers: SignerSet,
}

impl Proven {
    /// What a verifier may demand of later bundles.
    pub fn pin(&self) -> Pin {
        Pin {
            version: self.signers.version,
            signers: self.signers.digest(),
            size: self.checkpoint.size,
            root: Some(self.checkpoint.root),
        }
    }
}

/// Why a bundle, or [evidence](crate::evidence), was refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ProofError {
    /// More than [`MAX_BUNDLE_BYTES`].
    #[error("the file is larger than {MAX_BUNDLE_BYTES} bytes")]
    TooLarge,
    /// Something else, or of another version.
    #[error("not a Precinto proof, or its version is not supported")]
    UnknownFormat,
    /// Truncated, or not in the one form that is allowed.
    #[error("the proof cannot be read: {0}")]
    Encoding(#[from] CborError),
    /// Some of its bytes are not what they were.
    #[error("the file was damaged or altered")]
    Damaged,
    /// Of another channel than the one that is trusted.
    #[error("the proof is for another channel: {0}")]
    WrongChannel(Hash),
    /// The head or a seal is not signed by the set that is in force there.
    #[error("the proof does not link its signers to the genesis")]
    WrongSigners,
    /// A cosignature by a node that is not in the set.
    #[error("node {0} is not an authorized signer")]
    UnknownSigner(u64),
    /// Signers out of order, or two of one member.
    #[error("the signatures are out of order, or two are from the same member")]
    RepeatedSigner,
    /// A cosignature is invalid.
    #[error("the signature of node {0} is invalid")]
    BadSignature(u64),
    /// Fewer members than demanded.
    #[error("too few members signed: {found} of {needed} required")]
    TooFewMembers {
        /// Members that signed.
        found: usize,
        /// Members that the verifier demands.
        needed: usize,
    },
    /// Fewer members than demanded signed a change of the signers: with fewer, those who sealed it could have put
    /// anybody in the others' place.
    #[error(
        "{found} members signed the change to signer set {version}, but {needed} are required: the required \
         number of signatures also applies to every change of the signer set"
    )]
    WeakSeal {
        /// Version of the set that was put in force.
        version: u64,
        /// Members that signed.
        found: usize,
        /// Members that the verifier demands.
        needed: usize,
    },
    /// Older than what the verifier knows, or another history.
    #[error("the proof contradicts, or is older than, the channel's known history")]
    BehindPin,
    /// A path in the log leads elsewhere.
    #[error("the log does not contain what is claimed: {0}")]
    Log(#[from] LogProofError),
    /// A path in the state tree leads elsewhere.
    #[error("the state does not contain what is claimed: {0}")]
    State(#[from] StateProofError),
    /// Parts of a transaction or of a [trace](trace::Trace) that do not belong together.
    #[error("the parts of the proof do not belong together: {0}")]
    Mismatch(&'static str),
    /// Claims out of order, repeated, or contained in each other.
    #[error("the proof has parts that are not needed")]
    Unneeded,
    /// The disclosed fields are of none of the records that are shown.
    #[error("the disclosed fields are not proven: {0}")]
    Disclosure(#[from] DisclosureError),
    /// Evidence of nothing that an honest node would not do.
    #[error("the evidence does not prove misconduct by the node: {0}")]
    Innocent(&'static str),
}

impl ProofBundle {
    /// A bundle of these parts; the claims are put in order.
    pub fn new(seals: Vec<Seal>, head: Head, mut claims: Vec<Claim>) -> ProofBundle {
        claims.sort_by(|a, b| a.place().cmp(&b.place()));
        ProofBundle { seals, head, claims, disclosure: None }
    }

    /// Its bytes: the content of a `.precinto` file.
    pub fn encode(&self) -> Vec<u8> {
        if self.corrects_first_day() { CORRECTED.encode(self) } else { FORMAT.encode(self) }
    }

    fn corrects_first_day(&self) -> bool {
        let corrects = |record: &Record| match &record.value {
            RecordValue::Log(entries) => {
                entries.iter().any(|it| crate::aeo::Transition::is_correction(&it.payload))
            }
            RecordValue::Plain(_) => false,
        };
        self.listings().flat_map(Listing::records).any(corrects)
    }

    /// Reads a file. Nothing is verified yet. [`question::ProofFile`] also returns the file's question.
    ///
    /// # Errors
    /// [`ProofError::TooLarge`], [`ProofError::UnknownFormat`], [`ProofError::Encoding`] and
    /// [`ProofError::Damaged`].
    pub fn decode(bytes: &[u8]) -> Result<ProofBundle, ProofError> {
        question::ProofFile::decode(bytes).map(|it| it.without_details().bundle)
    }

    fn decode_bare(bytes: &[u8]) -> Result<ProofBundle, ProofError> {
        match FORMAT.decode(bytes) {
            Err(ProofError::UnknownFormat) => CORRECTED.decode(bytes),
            read => read,
        }
    }

    /// Checks everything in the bundle, signatures by the strict rule. If it succeeds, each claim
    /// was the case at the head's block.
    ///
    /// # Errors
    /// Every [`ProofError`] but those of [`ProofBundle::decode`].
    #[cfg(feature = "signatures")]
    pub fn verify(&self, trust: &Trust) -> Result<Proven, ProofError> {
        self.verify_with(trust, &crate::keys::verify_signature)
    }

    /// The same with the caller's check of signatures.
    ///
    /// # Errors
    /// See [`ProofBundle::verify`].
    pub fn verify_with(
        &self,
        trust: &Trust,
        check: CheckSignature<'_>,
    ) -> Result<Proven, ProofError> {
        Verifier::new(trust.clone()).bundle_with(self, check).map_err(|error| match error {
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

    /// The version of a record that the disclosed fields are of, if there are any.
    ///
    /// # Errors
    /// [`ProofError::Disclosure`]; none if the bundle is verified.
    pub fn disclosed(&self) -> Result<Option<Version<AnyFacts>>, ProofError> {
        let disclosure = self.disclosure.as_ref();
        disclosure.map(|it| disclosed::disclosed(it, &self.claims)).transpose()
    }

    /// Claims ascend, and none is part of another.
    fn check_order(&self) -> Result<(), ProofError> {
        let apart = |pair: &[Claim]| {
            let contained = match (&pair[0], &pair[1]) {
                (Claim::Listing(a), Claim::Listing(b)) => a.prefix.is_prefix_of(&b.prefix),
                _ => false,
            };
            pair[0].place() < pair[1].place() && !contained
        };
        if self.claims.windows(2).all(apart) { Ok(()) } else { Err(ProofError::Unneeded) }
    }
}

impl Pin {
    fn fits(&self, signers: &SignerSet) -> bool {
        self.version == signers.version && self.signers == signers.digest()
    }

    /// Whether a log is older than the known one, or another one of the same size. Of a longer one nobody can tell without
    /// the leaves.
    fn refuses(&self, checkpoint: &Checkpoint) -> bool {
        let is_other = self.root.is_some_and(|root| root != checkpoint.root);
        checkpoint.size < self.size || (checkpoint.size == self.size && is_other)
    }
}
