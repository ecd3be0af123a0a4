//! The names and identifiers that a proof discloses from issuers' `aeo` records
//! (docs/assurance/FORMATS.md).
//!
//! A lookup tag is a keyed hash, so a verifier without the key cannot link it to an identifier. The
//! issuer's notarized record provides the link instead: its public facts include the authorization
//! number, and a field that can be disclosed contains the identifier.

use alloc::{collections::BTreeMap, format, string::String, vec::Vec};

use super::{Listing, ProofBundle, ProofError, RecordValue};
use crate::{
    aeo::PublicIdentifier,
    cbor,
    commitment::{Disclosure, DisclosureError, RecordType, Value},
    hash::Hash,
    identity::MemberId,
    records::{DetailFacts, RECORD, Version},
};

/// JSON pointer of the legal name in an `aeo` record.
pub const LEGAL_NAME: &str = "/names/0/name";

/// The details that an issuer's record discloses about the holder of one authorization.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct Holder {
    /// The legal name, if it is disclosed.
    pub name: Option<String>,
    /// The disclosed identifiers, as the issuer wrote them.
    pub identifiers: Vec<PublicIdentifier>,
}

/// The disclosed holders, by issuer and authorization number.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct Details(BTreeMap<(MemberId, String), Holder>);

/// Decodes a listing whose only entry is the newest version of an `aeo` record; `None` for any
/// other listing.
fn newest_version(listing: &Listing) -> Option<Version<DetailFacts>> {
    let has_record_prefix = listing.prefix.components().next()? == RECORD;
    match listing.records() {
        [record] if has_record_prefix => match &record.value {
            RecordValue::Plain(value) => cbor::decode(value).ok(),
            RecordValue::Log(_) => None,
        },
        _ => None,
    }
}

/// Whether the listing contains only the newest version of an `aeo` record.
pub(super) fn is_details_listing(listing: &Listing) -> bool {
    newest_version(listing).is_some()
}

/// Groups the bundle's record versions by commitment, as (contract id, version) pairs. Withdrawn
/// versions are skipped. Several versions can share a commitment, because any member can notarize
/// the commitment of another member's record.
fn versions_by_commitment(
    bundle: &ProofBundle,
) -> BTreeMap<Hash, Vec<(u32, Version<DetailFacts>)>> {
    let mut by_commitment = BTreeMap::<_, Vec<_>>::new();
    for listing in bundle.listings() {
        if let Some(version) = newest_version(listing).filter(|it| it.withdrawn.is_none()) {
            by_commitment
                .entry(version.commitment)
                .or_default()
                .push((listing.prefix.contract(), version));
        }
    }
    by_commitment
}

impl Details {
    /// Checks disclosures against a verified bundle. `contract` is the id of the `aeo-details`
    /// contract; if it is `None`, the result contains no holders.
    ///
    /// # Errors
    /// [`ProofError::Disclosure`] if a disclosure does not belong to a record's newest version in
    /// the bundle.
    pub fn read(
        bundle: &ProofBundle,
        disclosures: &[Disclosure],
        contract: Option<u32>,
    ) -> Result<Details, ProofError> {
        let mut holders = BTreeMap::new();
        let listed_versions =
            if disclosures.is_empty() { BTreeMap::new() } else { versions_by_commitment(bundle) };
        for disclosure in disclosures {
            let matching_versions = listed_versions
                .get(&disclosure.commitment()?)
                .filter(|_| disclosure.record_type == RecordType::Aeo);
            for (listed_contract, version) in
                matching_versions.ok_or(DisclosureError::WrongCommitment)?
            {
                if Some(*listed_contract) == contract {
                    holders
                        .entry((version.member.clone(), version.facts.number.clone()))
                        .or_insert_with(|| Holder::from_disclosure(disclosure));
                }
            }
        }
        Ok(Details(holders))
    }

    /// Removes the disclosures that match no record version in the bundle, which [`Details::read`]
    /// would refuse. This happens if a record changes after the disclosure is created, but before
    /// the proof is generated.
    pub fn retain_listed(disclosures: &mut Vec<Disclosure>, bundle: &ProofBundle) {
        let listed_versions = versions_by_commitment(bundle);
        disclosures.retain(|disclosure| {
            disclosure.commitment().is_ok_and(|hash| listed_versions.contains_key(&hash))
        });
    }

    /// Returns the holder of an authorization, if the proof discloses anything about it.
    pub fn holder(&self, issuer: &str, number: &str) -> Option<&Holder> {
        self.0.get(&(issuer.into(), number.into()))
    }

    /// Returns the disclosed identifier of the authorization's holder that matches the text
    /// `entry`.
    #[cfg(feature = "signatures")]
    pub(super) fn matching_identifier(
        &self,
        authorization: &crate::aeo::Authorization,
        entry: &str,
    ) -> Option<PublicIdentifier> {
        self.holder(&authorization.member, &authorization.number)?
            .identifiers
            .iter()
            .find_map(|it| super::list::spelt(entry, it))
    }
}

impl Holder {
    fn from_disclosure(disclosure: &Disclosure) -> Holder {
        let text_at = |pointer: &str| {
            let position =
                disclosure.fields.binary_search_by(|it| (*it.field.pointer).cmp(pointer)).ok()?;
            match &disclosure.fields[position].field.value {
                Value::Text(text) => Some(text.clone()),
                _ => None,
            }
        };
        let identifier_at = |pointer: &str| {
            let index = pointer.strip_prefix("/identifiers/")?.strip_suffix("/value")?;
            let scheme = text_at(&format!("/identifiers/{index}/scheme"))
                .filter(|_| !index.contains('/'))?;
            Some(PublicIdentifier { scheme, value: text_at(pointer)? })
        };
        let identifiers =
            disclosure.fields.iter().filter_map(|it| identifier_at(&it.field.pointer));
        Holder { name: text_at(LEGAL_NAME), identifiers: identifiers.collect() }
    }
}
