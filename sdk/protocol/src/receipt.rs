//! Receipts: signed inclusion and consistency proofs that standard tools can verify. They are COSE
//! Receipts (RFC 9942) over RFC9162_SHA256.
//!
//! A receipt is a signed [`Checkpoint`] in COSE format. Its protected header has the origin
//! (channel and epoch) as issuer and the log's size as subject. The signed payload is the log's
//! root. The Merkle proof in the receipt is not signed, so the signer vouches only for the
//! checkpoint.
//!
//! The payload is detached, which means that the receipt does not contain the root. The verifier
//! computes the root from the proof, starting at the leaf (inclusion) or at the older log's root
//! (consistency). The signature therefore cannot be checked without the proof.
//!
//! A statement with receipts of any number of nodes is a [`TransparentStatement`] (RFC 9943).

use alloc::{string::ToString, vec::Vec};

use minicbor::{Decode, Encode, bytes::ByteVec};

use crate::{
    cbor::{self, CborError},
    checkpoint::{Checkpoint, parse_origin},
    cose::{Claims, EDDSA, Sign1, sig_structure},
    hash::Hash,
    identity::KeyId,
    keys::{PublicKey, SigningKey},
    log::{
        LogProofError, consistency_path, leaf_hash, root_from_inclusion, roots_from_consistency,
    },
    proof::{MAX_BUNDLE_BYTES, Seal},
    statement::{Statement, StatementError},
};

/// Maximum number of receipts on a statement: many times the number of a network's nodes.
pub const MAX_RECEIPTS: usize = 256;

/// The id of RFC9162_SHA256 in the COSE registry of verifiable data structures.
const RFC9162_SHA256: u64 = 1;

/// The reason why a receipt was refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum ReceiptError {
    /// Not the deterministic encoding of a receipt of a Precinto log.
    #[error("receipt: {0}")]
    Encoding(#[from] CborError),
    /// The statement that carries the receipts is invalid.
    #[error(transparent)]
    Statement(#[from] StatementError),
    /// No receipt, or more than [`MAX_RECEIPTS`].
    #[error("a transparent statement must have 1 to {MAX_RECEIPTS} receipts")]
    Count,
    /// The receipt has a consistency proof where an inclusion proof is expected, or the reverse.
    #[error("the receipt has the wrong kind of proof")]
    WrongKind,
    /// The proof is invalid for its index, sizes or old root.
    #[error("invalid proof in the receipt: {0}")]
    Proof(#[from] LogProofError),
    /// The signature is not valid for the key and the root that the proof yields.
    #[error("the receipt's signature does not match the key and the proof")]
    Signature,
}

/// The proof in a receipt, for the log of the receipt's [`size`](Receipt::size). Paths are as in
/// [`log`](crate::log). This type is unrelated to evidence of misconduct.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Evidence {
    /// Proof that the log contains a leaf.
    Inclusion {
        /// The leaf's index.
        index: u64,
        /// The inclusion proof.
        path: Vec<Hash>,
    },
    /// Proof that an older log is a prefix of the log.
    Consistency {
        /// The older log's size.
        old: u64,
        /// The consistency proof.
        path: Vec<Hash>,
    },
}

/// A receipt. Its signature is not checked until it is verified.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Receipt {
    /// Hash of the channel's genesis.
    pub genesis: Hash,
    /// Number of quorum-loss recoveries the channel went through.
    pub epoch: u64,
    /// Number of leaves in the log.
    pub size: u64,
    /// The signer's key.
    pub key_id: KeyId,
    /// The inclusion or consistency proof.
    pub evidence: Evidence,
    /// Ed25519 signature.
    pub signature: [u8; 64],
}

impl Receipt {
    /// Signs `checkpoint` and attaches `evidence`, which must lead to the checkpoint's root. The
    /// node must already have cosigned and persisted this checkpoint.
    pub fn sign(checkpoint: &Checkpoint, evidence: Evidence, key: &SigningKey) -> Receipt {
        let Checkpoint { genesis, epoch, size, root } = *checkpoint;
        let key_id = key.key_id();
        let protected = protected_header(checkpoint, key_id);
        let signature = key.sign(&sig_structure(&protected, root.as_bytes()));
        Receipt { genesis, epoch, size, key_id, evidence, signature }
    }

    /// Checks that `key` signed a log that contains `leaf`; for a receipt on a statement, `leaf` is
    /// the encoded statement. Returns the signed checkpoint. The caller must check that it belongs
    /// to the expected log.
    ///
    /// # Errors
    /// [`ReceiptError::WrongKind`], [`ReceiptError::Proof`] and [`ReceiptError::Signature`].
    pub fn verify_inclusion(
        &self,
        leaf: &[u8],
        key: &PublicKey,
    ) -> Result<Checkpoint, ReceiptError> {
        let Evidence::Inclusion { index, path } = &self.evidence else {
            return Err(ReceiptError::WrongKind);
        };
        let root = root_from_inclusion(&leaf_hash(leaf), *index, self.size, path)?;
        self.verify_root_signature(root, key)
    }

    /// Checks that `key` signed a log that begins with the older log, whose root the caller knows.
    /// Returns the signed checkpoint, as [`Receipt::verify_inclusion`] does.
    ///
    /// # Errors
    /// [`ReceiptError::WrongKind`], [`ReceiptError::Proof`] and [`ReceiptError::Signature`].
    pub fn verify_consistency(
        &self,
        old_root: &Hash,
        key: &PublicKey,
    ) -> Result<Checkpoint, ReceiptError> {
        let Evidence::Consistency { old, path } = &self.evidence else {
            return Err(ReceiptError::WrongKind);
        };
        let path = consistency_path(*old, old_root, path);
        let (computed_old_root, root) = roots_from_consistency(*old, self.size, &path)?;
        if computed_old_root != *old_root {
            return Err(LogProofError::WrongRoot.into());
        }
        self.verify_root_signature(root, key)
    }

    fn verify_root_signature(
        &self,
        root: Hash,
        key: &PublicKey,
    ) -> Result<Checkpoint, ReceiptError> {
        let Receipt { genesis, epoch, size, .. } = *self;
        let checkpoint = Checkpoint { genesis, epoch, size, root };
        let protected = protected_header(&checkpoint, self.key_id);
        let message = sig_structure(&protected, root.as_bytes());
        if key.verify(&message, &self.signature) {
            Ok(checkpoint)
        } else {
            Err(ReceiptError::Signature)
        }
    }

    /// Encodes the receipt as a COSE_Sign1 with tag 18 and a detached payload.
    pub fn encode(&self) -> Vec<u8> {
        let Receipt { genesis, epoch, size, .. } = *self;
        // A placeholder root is enough, because the header does not include the root.
        let checkpoint = Checkpoint { genesis, epoch, size, root: Hash::ZERO };
        let protected = protected_header(&checkpoint, self.key_id);
        let single_proof = |proof: Vec<u8>| Some([ByteVec::from(proof)]);
        let (inclusion, consistency) = match &self.evidence {
            Evidence::Inclusion { index, path } => {
                (single_proof(cbor::encode(&(size, index, path))), None)
            }
            Evidence::Consistency { old, path } => {
                (None, single_proof(cbor::encode(&(old, size, path))))
            }
        };
        cbor::encode(&Sign1 {
            protected: protected.as_slice().into(),
            unprotected: Unprotected { proofs: Proofs { inclusion, consistency } },
            payload: None,
            signature: self.signature,
        })
    }

    /// Decodes a receipt of a Precinto log with exactly one proof.
    ///
    /// # Errors
    /// [`ReceiptError::Encoding`].
    pub fn decode(bytes: &[u8]) -> Result<Receipt, ReceiptError> {
        let receipt = Self::decode_loosely(bytes).ok_or(CborError::Malformed)?;
        if receipt.encode() == bytes { Ok(receipt) } else { Err(CborError::NotCanonical.into()) }
    }

    /// Decodes a receipt without checking that the encoding is canonical; the caller checks that.
    fn decode_loosely(bytes: &[u8]) -> Option<Receipt> {
        let sign1: Sign1<'_, Unprotected> = minicbor::decode(bytes).ok()?;
        let header: Protected<'_> = minicbor::decode(sign1.protected).ok()?;
        let (genesis, epoch) = parse_origin(header.claims.issuer)?;
        let size = header.claims.subject.parse().ok()?;
        let evidence = match sign1.unprotected.proofs {
            Proofs { inclusion: Some([proof]), consistency: None } => {
                let (_, index, path): (u64, _, _) = minicbor::decode(&proof).ok()?;
                Evidence::Inclusion { index, path }
            }
            Proofs { inclusion: None, consistency: Some([proof]) } => {
                let (old, _, path): (_, u64, _) = minicbor::decode(&proof).ok()?;
                Evidence::Consistency { old, path }
            }
            _ => return None,
        };
        let key_id = header.key_id;
        let signature = sign1.signature;
        Some(Receipt { genesis, epoch, size, key_id, evidence, signature })
    }
}

/// A statement and the receipts of nodes whose logs contain it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TransparentStatement {
    /// The statement.
    pub statement: Statement,
    /// The receipts: at least one, at most [`MAX_RECEIPTS`].
    pub receipts: Vec<Receipt>,
}

impl TransparentStatement {
    /// The statement's COSE_Sign1 with the receipts in its unprotected header.
    pub fn encode(&self) -> Vec<u8> {
        self.encode_with(&[])
    }

    fn encode_with(&self, seals: &[Seal]) -> Vec<u8> {
        let receipts = self.receipts.iter().map(|receipt| receipt.encode().into()).collect();
        let encode_seals = || seals.iter().map(|seal| cbor::encode(seal).into()).collect();
        self.statement
            .encode_with(Receipts { receipts, seals: (!seals.is_empty()).then(encode_seals) })
    }

    /// Decodes a transparent statement, canonical and within limits. Nothing is verified, and the
    /// seals of a [`SealedStatement`] are dropped.
    ///
    /// # Errors
    /// [`ReceiptError::Encoding`], [`ReceiptError::Statement`] and [`ReceiptError::Count`].
    pub fn decode(bytes: &[u8]) -> Result<TransparentStatement, ReceiptError> {
        Ok(SealedStatement::decode(bytes)?.transparent)
    }
}

/// A transparent statement with the seals that link its signers to the genesis.
/// [`Verifier::receipts`](crate::proof::Verifier::receipts) verifies it.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct SealedStatement {
    /// The statement and its receipts.
    pub transparent: TransparentStatement,
    /// All seals since the genesis, or none.
    pub seals: Vec<Seal>,
}

impl SealedStatement {
    /// Adds the seals to a transparent statement.
    pub fn new(transparent: TransparentStatement, seals: Vec<Seal>) -> SealedStatement {
        SealedStatement { transparent, seals }
    }

    /// Returns the statement's COSE_Sign1, with the receipts and the seals in its unprotected
    /// header.
    pub fn encode(&self) -> Vec<u8> {
        self.transparent.encode_with(&self.seals)
    }

    /// Decodes a transparent statement with or without seals. Nothing is verified.
    ///
    /// # Errors
    /// [`ReceiptError::Encoding`], [`ReceiptError::Statement`] and [`ReceiptError::Count`].
    pub fn decode(bytes: &[u8]) -> Result<SealedStatement, ReceiptError> {
        if bytes.len() > MAX_BUNDLE_BYTES {
            return Err(CborError::Malformed.into());
        }
        let sign1: Sign1<'_, Receipts> = cbor::decode(bytes)?;
        let Receipts { receipts, seals } = &sign1.unprotected;
        if receipts.is_empty() || receipts.len() > MAX_RECEIPTS {
            return Err(ReceiptError::Count);
        }
        if seals.as_ref().is_some_and(Vec::is_empty) {
            return Err(CborError::NotCanonical.into());
        }
        let receipts = receipts.iter().map(|it| Receipt::decode(it)).collect::<Result<_, _>>()?;
        let seals = seals.iter().flatten().map(|it| cbor::decode(it)).collect::<Result<_, _>>()?;
        let statement = Statement::from_sign1(&sign1)?;
        Ok(SealedStatement { transparent: TransparentStatement { statement, receipts }, seals })
    }
}

fn protected_header(checkpoint: &Checkpoint, key_id: KeyId) -> Vec<u8> {
    let origin = checkpoint.origin();
    let size = checkpoint.size.to_string();
    let claims = Claims { issuer: &origin, subject: &size };
    cbor::encode(&Protected { algorithm: EDDSA, key_id, claims, structure: RFC9162_SHA256 })
}

/// Protected header of a receipt.
#[derive(Encode, Decode)]
#[cbor(map)]
struct Protected<'b> {
    #[n(1)]
    algorithm: i64,
    #[n(4)]
    key_id: KeyId,
    #[b(15)]
    claims: Claims<'b>,
    #[n(395)]
    structure: u64,
}

/// Unprotected header of a receipt.
#[derive(Encode, Decode)]
#[cbor(map)]
struct Unprotected {
    #[n(396)]
    proofs: Proofs,
}

/// The proofs in a receipt, by kind. A Precinto receipt has exactly one proof.
#[derive(Encode, Decode)]
#[cbor(map)]
struct Proofs {
    #[n(-1)]
    inclusion: Option<[ByteVec; 1]>,
    #[n(-2)]
    consistency: Option<[ByteVec; 1]>,
}

/// Unprotected header of a transparent statement.
#[derive(Encode, Decode)]
#[cbor(map)]
struct Receipts {
    #[n(394)]
    receipts: Vec<ByteVec>,
    /// The encoded seals. Their header label is in the range that COSE reserves for private use
    /// (below -65536).
    #[n(-65537)]
    seals: Option<Vec<ByteVec>>,
}
