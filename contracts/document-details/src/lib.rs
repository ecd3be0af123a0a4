//! The contract `document-details`: commitments to the private content of documents, against which
//! partners verify their copies. The status and the holder of a document are in the contract
//! `documents`.
//!
//! [`notary`] implements the versioning. A record's public data are its [`DocumentFacts`] and the
//! consignment's lookup tags. Methods: `notarize`, `correct`, `withdraw`. Queries: `record`,
//! `history`, `tagged`, `list`.
//!
//! # What this crate must never depend on
//! Anything but the contract SDK, the notary and the formats.
#![deny(clippy::float_arithmetic)]
#![cfg_attr(target_arch = "wasm32", no_std)]

extern crate alloc;

use alloc::vec::Vec;

use notary::Kind;
use precinto_contract::{CallContext, Contract, Host, Result};
use precinto_protocol::records::{DocumentFacts, document};

/// The contract.
pub struct DocumentDetails;

impl Contract for DocumentDetails {
    fn call(host: &mut dyn Host, method: &str, args: &[u8]) -> Result<Vec<u8>> {
        notary::call::<Self>(host, method, args)
    }

    fn query(host: &dyn Host, method: &str, args: &[u8]) -> Result<Vec<u8>> {
        notary::query::<Self>(host, method, args)
    }
}

impl Kind for DocumentDetails {
    const CONTRACT: &'static str = document::CONTRACT;
    type Facts = DocumentFacts;

    fn check(_: &DocumentFacts, _: &CallContext) -> Result<()> {
        Ok(())
    }
}

precinto_contract::export_contract!(DocumentDetails);
