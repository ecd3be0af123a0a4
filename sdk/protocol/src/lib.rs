//! Formats shared by every part of Precinto: nodes, contracts, clients, verifiers.
//!
//! # Mental model
//! An author signs a [`statement`], which forms a [`transaction`] together with its endorsements.
//! The leader orders transactions into a [`block`]. Every node executes the block and appends
//! leaves to the channel's RFC 6962 [`log`]; the block leaf also binds the root of the [`state`]
//! tree. A [`checkpoint`] is one node's signature over the log's size and root. A [`proof`] bundle
//! is a file that proves contents of the log and the state, under the checkpoints of several
//! members. An [`evidence`] file proves misconduct by a node. A [`receipt`] proves to standard COSE
//! tools that a statement is in the log. A [`commitment`] binds off-ledger data to the ledger. The
//! [`registry`] lists members, nodes, identities and contracts; it starts from the [`genesis`] and
//! changes through governance. Each method's endorsement [`policy`] defines the signatures that a
//! call needs.
//!
//! # Invariants
//! * Every encoding is deterministic CBOR (RFC 8949 section 4.2): decoding goes through
//!   [`cbor::decode`], which refuses any byte string that re-encodes differently.
//! * Every hash is SHA-256 with a domain tag ([`hash::tagged`]), except those of files, of C2SP key
//!   ids, and of the RFC 6962 log, whose 0x00/0x01 prefixes are its own domain separation.
//! * Every signature check gives the verdict of [`keys::PublicKey::verify`] (strict Ed25519).
//! * A new public item that neither contract authors nor verifiers need is marked `#[doc(hidden)]`,
//!   and is then outside the compatibility promise.
//!
//! # What this crate must never depend on
//! I/O, async, clocks, randomness, floats, threads, or any other crate of the workspace. It is
//! `no_std` + `alloc` and is compiled into contracts (without the `signatures` feature).
#![deny(clippy::float_arithmetic)]
#![no_std]
#![forbid(unsafe_code)]

extern crate alloc;
#[cfg(any(test, feature = "assembly"))]
extern crate std;

pub mod aeo;
pub mod agreements;
#[cfg(feature = "assembly")]
mod assembly;
pub mod block;
pub mod call;
pub mod cbor;
pub mod checkpoint;
pub mod commitment;
mod cose;
pub mod documents;
pub mod evidence;
pub mod genesis;
pub mod governance;
pub mod hash;
pub mod host;
pub mod identity;
#[cfg(feature = "signatures")]
pub mod keys;
pub mod leaf;
pub mod limits;
pub mod log;
pub mod membership;
pub mod names;
pub mod outcome;
pub mod policy;
pub mod proof;
#[cfg(feature = "signatures")]
pub mod receipt;
pub mod records;
pub mod registry;
pub mod state;
pub mod statement;
pub mod tables;
pub mod transaction;
