//! A member's agreements, with the fields that each one withholds from a given version of a record.
//!
//! The rules are those of [`precinto_records::sharing`]. This module applies them to the agreements
//! of one ledger state, and caches the results.

use std::sync::OnceLock;

use precinto_protocol::{
    agreements::{Agreement, Grant, Share, annex::Clause},
    records::Version,
};
use precinto_records::{
    Facts, RecordType, Schema,
    sharing::{Combination, accepted_version, combine, effective_share},
};

/// The agreements that a member has signed.
#[derive(Default)]
pub(in crate::node) struct SignedAgreements {
    signed: Vec<Agreement>,
    /// The annex of each agreement; empty if it has none.
    annexes: Vec<Vec<Clause>>,
    /// The agreements as they apply to each version of a schema.
    by_schema_version: Cache<(u32, Vec<Agreement>)>,
    /// The terms that [`SignedAgreements::combine`] has made of several agreements.
    combinations: Cache<Agreement>,
}

/// A list that only grows, so that references to its entries stay valid. It has a few entries.
struct Cache<T>(OnceLock<Box<(T, Cache<T>)>>);

impl<T> Default for Cache<T> {
    fn default() -> Self {
        Cache(OnceLock::new())
    }
}

impl<T> Cache<T> {
    /// Returns the entry that `is_wanted`. If there is none, `create` must return one.
    fn get_or_insert(&self, is_wanted: impl Fn(&T) -> bool, create: impl Fn() -> T) -> &T {
        let (entry, rest) = &**self.0.get_or_init(|| Box::new((create(), Cache::default())));
        if is_wanted(entry) { entry } else { rest.get_or_insert(is_wanted, create) }
    }
}

/// Whether a grant includes photos. The grant must come from the agreements that
/// [`SignedAgreements::for_version`] returned.
pub(in crate::node) fn shares_photos(grant: &Grant<'_>) -> bool {
    !grant.share.withholds(Share::PHOTOS)
}

impl SignedAgreements {
    pub(super) fn new(agreements: Vec<(Agreement, Vec<Clause>)>) -> SignedAgreements {
        let (signed, annexes) = agreements.into_iter().unzip();
        SignedAgreements { signed, annexes, ..SignedAgreements::default() }
    }

    /// Returns the agreements as the parties signed them, for their parties, periods and scope.
    /// Their `withheld` lists are incomplete: only [`SignedAgreements::for_version`] says which
    /// fields an agreement shares.
    pub(in crate::node) fn as_signed(&self) -> &[Agreement] {
        &self.signed
    }

    /// Returns the agreements, each with the fields that it withholds from `version`. Only their
    /// terms for the type of that record apply.
    pub(in crate::node) fn for_version(&self, version: &Version<Facts>) -> &[Agreement] {
        self.for_schema(Schema::find_by_hash(version.schema))
    }

    /// Like [`SignedAgreements::for_version`], for any record of a schema. `None` stands for an
    /// unknown schema, which may have every added field.
    pub(in crate::node) fn for_schema(&self, schema: Option<&Schema>) -> &[Agreement] {
        let schema_version = schema.map_or(u32::MAX, |it| it.version);
        let create = || {
            let mut agreements = self.signed.clone();
            for (agreement, annex) in agreements.iter_mut().zip(&self.annexes) {
                for share in &mut agreement.terms.shares {
                    *share = effective_share(share, annex, schema_version);
                }
            }
            (schema_version, agreements)
        };
        &self.by_schema_version.get_or_insert(|(key, _)| *key == schema_version, create).1
    }

    /// Selects the grant that applies, and adds the photos and annexed fields that the other grants
    /// share: see [`combine`]. The result has the shortest retention period of the agreements that
    /// contribute to it. When that period ends, the receiver fetches the remaining fields again.
    pub(in crate::node) fn combine<'a>(
        &'a self,
        grants: impl Iterator<Item = Grant<'a>> + Clone,
    ) -> Option<Grant<'a>> {
        let Combination { position, share, contributors } =
            combine(grants.clone().map(|it| it.share))?;
        let chosen = grants.clone().nth(position)?;
        if contributors.is_empty() {
            return Some(chosen);
        }
        let sources = contributors.into_iter().filter_map(|it| grants.clone().nth(it));
        let periods = sources.chain([chosen]).filter_map(|it| it.agreement.terms.keep_days);
        let mut combined = chosen.agreement.clone();
        combined.terms.keep_days = periods.min();
        combined.terms.shares = vec![share.into_owned()];
        let agreement = self.combinations.get_or_insert(|it| *it == combined, || combined.clone());
        Some(Grant { agreement, share: &agreement.terms.shares[0] })
    }

    /// Returns the newest version of a type's schema that an agreement's annex accepts, or 0.
    pub(in crate::node) fn accepted_version(&self, id: &str, record_type: RecordType) -> u32 {
        let mut annexes = self.signed.iter().zip(&self.annexes);
        let annex = annexes.find(|(agreement, _)| agreement.id == id);
        annex.map_or(0, |(_, clauses)| accepted_version(clauses, record_type))
    }
}
