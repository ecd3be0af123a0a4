//! Titles: documents whose ownership can be transferred.
//!
//! A title has one holder at any time: the Ed25519 key of a trader. The trader needs no identity on
//! the ledger, because any member's node can submit their signature. Both sides sign a transfer, so
//! a title can be neither stolen nor sent to a key that nobody has. Each transfer has a number,
//! which prevents the replay of its signatures.

use minicbor::{Decode, Encode};

use crate::hash::{Hash, tagged};

/// The placeholder key of the issuer, who holds a title before the first holder and after the last.
/// Nobody can sign with this key (it is a point of small order).
pub const ISSUER: [u8; 32] = [0; 32];

/// The ownership of a transferable document.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Title {
    /// The holder's Ed25519 public key; [`ISSUER`] once the title is surrendered.
    #[cbor(n(0), with = "minicbor::bytes")]
    pub holder: [u8; 32],
    /// Sequence number of the transfer to this holder; 0 for the first holder.
    #[n(1)]
    pub number: u32,
    /// Ledger time of that transfer, Unix time in milliseconds.
    #[n(2)]
    pub since_ms: u64,
}

/// The message that both sides of a transfer sign.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct HandOver {
    /// Genesis hash of the channel.
    pub channel: Hash,
    /// Digest of the document.
    pub document: Hash,
    /// The current holder's key, or [`ISSUER`].
    pub from: [u8; 32],
    /// The next holder's key, or [`ISSUER`].
    pub to: [u8; 32],
    /// Sequence number of this transfer: [`Title::number`] plus one, or 0 when the document is
    /// issued.
    pub number: u32,
}

impl HandOver {
    /// Returns the hash that both sides sign.
    pub fn message(&self) -> Hash {
        let HandOver { channel, document, from, to, number } = self;
        let number = number.to_be_bytes();
        tagged(
            "precinto/title",
            &[channel.as_bytes(), document.as_bytes(), from, to, number.as_slice()],
        )
    }

    /// Signs the transfer with the key of one side.
    #[cfg(feature = "signatures")]
    pub fn sign(&self, key: &crate::keys::SigningKey) -> crate::keys::Signature {
        key.sign(self.message().as_bytes())
    }

    /// Whether `signature` is a valid signature of this transfer by the public key `key`.
    #[cfg(feature = "signatures")]
    pub fn is_signed_by(&self, key: &[u8; 32], signature: &crate::keys::Signature) -> bool {
        crate::keys::PublicKey::from_bytes(key)
            .is_ok_and(|key| key.verify(self.message().as_bytes(), signature))
    }
}

/// The first holder of a title.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct FirstHolder {
    /// The holder's Ed25519 public key.
    #[cbor(n(0), with = "minicbor::bytes")]
    pub key: [u8; 32],
    /// The holder's signature over the [`HandOver`] with number 0, from [`ISSUER`].
    #[cbor(n(1), with = "minicbor::bytes")]
    pub acceptance: [u8; 64],
}

/// Arguments of the method `transfer`: the current holder transfers the title. Any member may
/// submit the call.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Transfer {
    /// Digest of the document.
    #[n(0)]
    pub document: Hash,
    /// The next holder's Ed25519 public key.
    #[cbor(n(1), with = "minicbor::bytes")]
    pub to: [u8; 32],
    /// Sequence number of this transfer: [`Title::number`] plus one.
    #[n(2)]
    pub number: u32,
    /// The current holder's signature over the [`HandOver`].
    #[cbor(n(3), with = "minicbor::bytes")]
    pub signature: [u8; 64],
    /// The next holder's signature over the same [`HandOver`].
    #[cbor(n(4), with = "minicbor::bytes")]
    pub acceptance: [u8; 64],
}

/// Arguments of the method `surrender`: the holder permanently returns the title to the issuer. Any
/// member may submit the call.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Surrender {
    /// Digest of the document.
    #[n(0)]
    pub document: Hash,
    /// Sequence number of this transfer: [`Title::number`] plus one.
    #[n(1)]
    pub number: u32,
    /// The holder's signature over the [`HandOver`] to [`ISSUER`].
    #[cbor(n(2), with = "minicbor::bytes")]
    pub signature: [u8; 64],
}
