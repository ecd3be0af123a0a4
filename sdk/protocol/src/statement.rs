//! Statements: signed contract calls, encoded as COSE_Sign1 (RFC 9052, EdDSA). Each has the issuer
//! and subject claims that RFC 9943 requires of an entry in a transparency log.

use alloc::{string::String, vec::Vec};

use minicbor::{Decode, Encode};

use crate::{
    cbor::{self, CborError},
    cose::{Claims, EDDSA, NoHeader, Sign1, sig_structure},
    hash::{Hash, tagged},
    identity::{KeyId, Role},
    limits::{MAX_NAME_BYTES, MAX_STATEMENT_BYTES},
    proof::CheckSignature,
    transaction::TransactionId,
};

/// Content type in the protected header.
pub const CONTENT_TYPE: &str = "application/precinto-call+cbor";

/// An officer for whom a member's node signs. The member vouches for the officer, and the signature
/// binds only that member.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct OnBehalf {
    /// Random pseudonym that only the member can resolve.
    #[cbor(n(0), with = "minicbor::bytes")]
    pub pseudonym: [u8; 16],
    /// The role in which the officer acts.
    #[n(1)]
    pub role: Role,
}

/// A contract call. Encoding: CBOR array in the order of the fields; the last is left out when
/// absent.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Call {
    /// Genesis hash of the channel, so that a statement is valid on only one channel.
    #[n(0)]
    pub channel: Hash,
    /// Name of the contract.
    #[n(1)]
    pub contract: String,
    /// The contract version that the author expects. The call is rejected if another version is
    /// active.
    #[n(2)]
    pub contract_version: u32,
    /// Name of the method.
    #[n(3)]
    pub method: String,
    /// Encoded arguments, defined by the method.
    #[cbor(n(4), with = "minicbor::bytes")]
    pub args: Vec<u8>,
    /// Makes two otherwise equal calls different transactions.
    #[cbor(n(5), with = "minicbor::bytes")]
    pub nonce: [u8; 16],
    /// Ledger time after which the call must not be executed, Unix time in milliseconds.
    #[n(6)]
    pub expires_ms: u64,
    /// The officer, if a node signs for an officer who is logged in at that node.
    #[n(7)]
    pub on_behalf: Option<OnBehalf>,
}

/// The reason why bytes are not a valid statement.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum StatementError {
    /// Larger than [`MAX_STATEMENT_BYTES`].
    #[error("statement larger than {MAX_STATEMENT_BYTES} bytes")]
    TooLarge,
    /// Not the deterministic encoding of a COSE_Sign1 with a call.
    #[error("statement: {0}")]
    Encoding(#[from] CborError),
    /// The protected header is not {alg: EdDSA, content type, key id, claims}.
    #[error(
        "statement header must be EdDSA, {CONTENT_TYPE:?}, a 32-byte key id, and claims with this id as \
         issuer and the contract as subject"
    )]
    Header,
    /// A contract or method name that is empty or longer than [`MAX_NAME_BYTES`].
    #[error("contract and method names must have 1 to {MAX_NAME_BYTES} bytes")]
    Name,
}

/// A signed call.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Statement {
    call: Call,
    /// Protected header, encoded: see [`Protected`].
    protected: Vec<u8>,
    payload: Vec<u8>,
    key_id: KeyId,
    signature: [u8; 64],
}

impl Statement {
    /// Signs `call` as its author.
    #[cfg(feature = "signatures")]
    pub fn sign(call: Call, key: &crate::keys::SigningKey) -> Statement {
        let sign = |message: &[u8]| Ok::<_, core::convert::Infallible>(key.sign(message));
        let Ok(statement) = Statement::sign_with(call, key.key_id(), sign);
        statement
    }

    /// Signs `call` with a key that is held elsewhere.
    #[doc(hidden)]
    pub fn sign_with<E>(
        call: Call,
        key_id: KeyId,
        sign: impl FnOnce(&[u8]) -> Result<[u8; 64], E>,
    ) -> Result<Statement, E> {
        let payload = cbor::encode(&call);
        let protected = protected_header(key_id, &call);
        let signature = sign(&sig_structure(&protected, &payload))?;
        Ok(Statement { call, protected, payload, key_id, signature })
    }

    /// Whether the author's `key` signed the statement.
    #[cfg(feature = "signatures")]
    pub fn verify(&self, key: &crate::keys::PublicKey) -> bool {
        key.verify(&self.signed_bytes(), &self.signature)
    }

    /// Whether the public key `key` signed the statement, as verified by `check`.
    pub fn verify_with(&self, key: &[u8; 32], check: CheckSignature<'_>) -> bool {
        check(key, &self.signed_bytes(), &self.signature)
    }

    /// Returns the bytes that the author has signed.
    #[doc(hidden)]
    pub fn signed_bytes(&self) -> Vec<u8> {
        sig_structure(&self.protected, &self.payload)
    }

    /// The signed call.
    pub fn call(&self) -> &Call {
        &self.call
    }

    /// The author's key id.
    pub fn key_id(&self) -> KeyId {
        self.key_id
    }

    /// The transaction id.
    pub fn id(&self) -> TransactionId {
        TransactionId(tagged("precinto/transaction", &[&self.signed_bytes()]))
    }

    /// Encodes the statement as a COSE_Sign1 with tag 18 and an empty unprotected header: its wire
    /// format and its log leaf.
    pub fn encode(&self) -> Vec<u8> {
        self.encode_with(NoHeader {})
    }

    /// Like [`Statement::encode`], but with the specified unprotected header.
    pub(crate) fn encode_with<U: Encode<()>>(&self, unprotected: U) -> Vec<u8> {
        let sign1 = Sign1 {
            protected: self.protected.as_slice().into(),
            unprotected,
            payload: Some(self.payload.as_slice().into()),
            signature: self.signature,
        };
        let mut bytes = Vec::with_capacity(self.protected.len() + self.payload.len() + 96);
        minicbor::encode(&sign1, &mut bytes).expect("encoding into a vector cannot fail");
        bytes
    }

    /// Decodes a statement, which must be canonical, within the limits, and have exactly Precinto's
    /// protected header. The caller must check the signature ([`Statement::verify`]).
    ///
    /// # Errors
    /// See [`StatementError`].
    pub fn decode(bytes: &[u8]) -> Result<Statement, StatementError> {
        if bytes.len() > MAX_STATEMENT_BYTES {
            return Err(StatementError::TooLarge);
        }
        let sign1: Sign1<'_, NoHeader> =
            minicbor::decode(bytes).map_err(|_| CborError::Malformed)?;
        let statement = Self::from_sign1(&sign1)?;
        if statement.encode() != bytes {
            return Err(CborError::NotCanonical.into());
        }
        Ok(statement)
    }

    /// Reads a statement from its envelope, and ignores the unprotected header. The caller must
    /// check that the whole encoding is canonical.
    pub(crate) fn from_sign1<U>(sign1: &Sign1<'_, U>) -> Result<Statement, StatementError> {
        let header: Protected<'_> =
            minicbor::decode(sign1.protected).map_err(|_| StatementError::Header)?;
        let payload = sign1.payload.ok_or(CborError::Malformed)?;
        let call: Call = cbor::decode(payload)?;
        for name in [&call.contract, &call.method] {
            if name.is_empty() || name.len() > MAX_NAME_BYTES {
                return Err(StatementError::Name);
            }
        }
        let key_id = header.key_id;
        let protected = protected_header(key_id, &call);
        if **sign1.protected != protected[..] {
            return Err(StatementError::Header);
        }
        let payload = payload.to_vec();
        let signature = sign1.signature;
        Ok(Statement { call, protected, payload, key_id, signature })
    }
}

/// Protected header of a statement. All of it follows from the key id and the call.
#[derive(Encode, Decode)]
#[cbor(map)]
struct Protected<'b> {
    #[n(1)]
    algorithm: i64,
    #[b(3)]
    content_type: &'b str,
    #[n(4)]
    key_id: KeyId,
    #[b(15)]
    claims: Claims<'b>,
}

fn protected_header(key_id: KeyId, call: &Call) -> Vec<u8> {
    let issuer = key_id.0.to_hex();
    let claims = Claims { issuer: &issuer, subject: &call.contract };
    cbor::encode(&Protected { algorithm: EDDSA, content_type: CONTENT_TYPE, key_id, claims })
}

#[cfg(feature = "signatures")]
impl Statement {
    /// Returns the author's signature, the only part of a statement that its id does not cover.
    pub fn signature(&self) -> &crate::keys::Signature {
        &self.signature
    }
}

#[cfg(all(test, feature = "signatures"))]
mod tests {
    use super::*;
    use crate::keys::SigningKey;
    use alloc::vec;

    fn call() -> Call {
        Call {
            channel: Hash([1; 32]),
            contract: "aeo".into(),
            contract_version: 1,
            method: "certify".into(),
            args: vec![0x80],
            nonce: [2; 16],
            expires_ms: 1000,
            on_behalf: None,
        }
    }

    #[test]
    fn a_statement_round_trips_and_verifies() {
        let key = SigningKey::from_seed(&[1; 32]);
        for on_behalf in [None, Some(OnBehalf { pseudonym: [9; 16], role: Role::Officer })] {
            let statement = Statement::sign(Call { on_behalf, ..call() }, &key);
            let decoded = Statement::decode(&statement.encode()).expect("valid");
            assert_eq!(decoded, statement);
            assert!(decoded.verify(&key.public()));
            assert!(!decoded.verify(&SigningKey::from_seed(&[2; 32]).public()));
        }
    }

    #[test]
    fn the_id_covers_the_author() {
        let one = Statement::sign(call(), &SigningKey::from_seed(&[1; 32]));
        let other = Statement::sign(call(), &SigningKey::from_seed(&[2; 32]));
        assert_ne!(one.id(), other.id());
    }

    #[test]
    fn every_changed_byte_is_refused_or_breaks_the_signature() {
        let key = SigningKey::from_seed(&[1; 32]);
        let statement = Statement::sign(call(), &key);
        let bytes = statement.encode();
        for position in 0..bytes.len() {
            let mut changed = bytes.clone();
            changed[position] ^= 1;
            if let Ok(decoded) = Statement::decode(&changed) {
                assert!(!decoded.verify(&key.public()), "byte {position}");
            }
        }
    }

    #[test]
    fn non_canonical_forms_are_refused() {
        let statement = Statement::sign(call(), &SigningKey::from_seed(&[1; 32]));
        let mut trailing = statement.encode();
        trailing.push(0);
        assert_eq!(
            Statement::decode(&trailing),
            Err(StatementError::Encoding(CborError::NotCanonical))
        );
        assert_eq!(
            Statement::decode(&vec![0; MAX_STATEMENT_BYTES + 1]),
            Err(StatementError::TooLarge)
        );
    }
}
