//! Matching of disclosed fields to a notarized version of a record.

use minicbor::bytes::ByteVec;

use super::{Claim, ProofError, Record, RecordValue};
use crate::{
    commitment::{Disclosure, DisclosureError},
    records::{AnyFacts, Version},
    state::RecordLogEntry,
};

/// Searches the claims for the record version to which the disclosure belongs. A withdrawal repeats
/// the commitment of the previous version, so two versions can match; the first is returned.
///
/// # Errors
/// [`ProofError::Disclosure`].
pub(super) fn find_disclosed_version(
    disclosure: &Disclosure,
    claims: &[Claim],
) -> Result<Version<AnyFacts>, ProofError> {
    let commitment = disclosure.commitment()?;
    let state_entries = claims.iter().flat_map(|claim| match claim {
        Claim::Transaction(_) => &[],
        Claim::Listing(listing) => listing.records(),
    });
    let mut versions = state_entries.flat_map(stored_versions);
    versions
        .find(|version| version.commitment == commitment && version.schema == disclosure.schema)
        .ok_or(ProofError::Disclosure(DisclosureError::WrongCommitment))
}

/// Returns all versions stored under a key; none if the key is not that of a notarized record.
/// The type [`Record`] here is a state key with its value, not a private record.
fn stored_versions(state_entry: &Record) -> impl Iterator<Item = Version<AnyFacts>> {
    let (plain, log): (Option<&ByteVec>, &[RecordLogEntry]) = match &state_entry.value {
        RecordValue::Plain(value) => (Some(value), &[]),
        RecordValue::Log(entries) => (None, entries),
    };
    let payloads = log.iter().map(|entry| entry.payload.as_slice());
    let values = plain.map(|value| value.as_slice()).into_iter().chain(payloads);
    values.filter_map(|value| minicbor::decode(value).ok())
}
