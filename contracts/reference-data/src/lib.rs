//! The contract `reference-data`: commitments to images and spectra for training, with the
//! reliability of their annotations.
//!
//! [`notary`] implements the versioning. A record's public facts are its [`ReferenceFacts`].
//! Methods: `notarize`, `correct`, `agree`, `withdraw`. Queries: `record`, `history`, `tagged`,
//! `list`.
//!
//! An owner cannot declare its annotations *agreed*. Only `agree` does that, called by an annotator
//! of another member who has seen them. Any later correction removes that status.
//!
//! # What this crate must never depend on
//! Anything but the contract SDK, the notary and the formats.
#![deny(clippy::float_arithmetic)]
#![cfg_attr(target_arch = "wasm32", no_std)]

extern crate alloc;

use alloc::vec::Vec;

use notary::Kind;
use precinto_contract::{CallContext, Contract, Host, Rejection, Result, bad_argument, check_set};
use precinto_protocol::records::{Annotation, ReferenceFacts, reference};

/// The contract.
pub struct ReferenceData;

impl Contract for ReferenceData {
    fn call(host: &mut dyn Host, method: &str, args: &[u8]) -> Result<Vec<u8>> {
        match method {
            "agree" => notary::agree::<Self>(host, args, mark_agreed),
            other => notary::call::<Self>(host, other, args),
        }
    }

    fn query(host: &dyn Host, method: &str, args: &[u8]) -> Result<Vec<u8>> {
        notary::query::<Self>(host, method, args)
    }
}

impl Kind for ReferenceData {
    const CONTRACT: &'static str = reference::CONTRACT;
    type Facts = ReferenceFacts;

    fn check(facts: &ReferenceFacts, _: &CallContext) -> Result<()> {
        if facts.images == 0 {
            return Err(bad_argument("facts.images", "must be at least 1"));
        }
        if facts.annotation == Annotation::Agreed {
            let rule = "becomes `agreed` only when another member calls `agree`";
            return Err(bad_argument("facts.annotation", rule));
        }
        check_set("facts.categories", 0, &facts.categories)
    }
}

fn mark_agreed(facts: &mut ReferenceFacts) -> Result<()> {
    if facts.annotation == Annotation::None {
        return Err(Rejection::new(NOT_ANNOTATED, "the record has no annotations to agree with"));
    }
    facts.annotation = Annotation::Agreed;
    Ok(())
}

/// Rejection code of `agree` for a record that has no annotations.
pub const NOT_ANNOTATED: &str = "not-annotated";

precinto_contract::export_contract!(ReferenceData);
