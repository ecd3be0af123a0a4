//! The contract `reference-data`: images and spectra that people and programs learn from, and how far
//! their annotations can be relied on.
//!
//! Its records are notarized as [`notary`] says; what everybody may know of one are its
//! [`ReferenceFacts`]. Methods: `notarize`, `correct`, `agree`, `withdraw`. Queries: `record`,
//! `history`, `tagged`, `list`.
//!
//! That annotations are *agreed* is no claim of their owner: only `agree` records it, called by an annotator of another
//! member who has seen them. Any later correction makes them less than that again.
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

/// The record has no annotations.
pub const NOT_ANNOTATED: &str = "not-annotated";

precinto_contract::export_contract!(ReferenceData);
