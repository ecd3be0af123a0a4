//! A projection is an in-memory value computed from the records of one type. It includes only
//! records that the member may use now, and is never written to disk.
//!
//! An update has three steps: [`Projected::review`] finds the documents that are needed,
//! [`each_document`] reads them on several cores, and [`Projected::add`] includes them. Projections
//! of the same record type can share the reading step.

mod documents;

use std::{
    collections::BTreeMap,
    hash::{BuildHasher, RandomState},
    ops::{Deref, DerefMut},
    sync::LazyLock,
};

use precinto_exchange::Entry;
use precinto_ports::NodeError;
use precinto_protocol::{identity::MemberId, records::Version};
use precinto_records::{Facts, RecordType};
use serde_json::Value;

pub(in crate::node) use self::documents::each_document;
use super::{
    exchange::{AgreementView, Basis, Exchange, vault_error},
    follower::{self, Recheck, Schedule, Tracker},
    record_map::RecordMap,
};
use crate::node::health::clock::wall_clock_ms;

/// A value that is computed incrementally from documents.
pub(in crate::node) trait Projection: Default + Send + Sync + 'static {
    /// Name of the index in progress reports.
    const NAME: &str;

    /// Type of the records.
    const TYPE: RecordType;

    /// The data that is needed to include a record.
    type Read: Send;

    /// The data that is needed to remove a record again.
    type Item: Send + Sync;

    /// Returns the basis (ownership or an agreement) for including the newest version of a record;
    /// `None` if the record may not be used now.
    fn basis<'a>(
        exchange: &Exchange,
        agreement_view: &'a AgreementView,
        version: &Version<Facts>,
    ) -> Result<Option<Basis<'a>>, NodeError> {
        exchange.basis(agreement_view, (Self::TYPE, version), None)
    }

    /// Reads a document, on any thread. The fields that `basis` withholds are already removed.
    fn read(version: &Version<Facts>, document: &Value, basis: Basis<'_>) -> Self::Read;

    /// Adds a record.
    fn include(&mut self, version: &Version<Facts>, read: Self::Read) -> Self::Item;

    /// Removes a record of `owner`.
    fn exclude(&mut self, owner: &str, item: Self::Item);
}

/// A projection that is kept up to date with the ledger and the vault, and is shared between
/// requests.
pub(in crate::node) type Live<P> = follower::Live<Projected<P>>;

/// A test of whether a record's public facts are within the scope of a projection.
pub(in crate::node) type Scope<'a> = &'a dyn Fn(&Version<Facts>) -> bool;

/// The data that a projection stores for one included record.
struct IncludedRecord<T> {
    /// The digest that shows whether the record must be read again; see [`content_digest`].
    content_digest: u64,
    item: T,
    /// End of the copy's retention period; `u64::MAX` if it has none.
    keep_until_ms: u64,
}

/// A document that was read for a projection.
pub(in crate::node) struct ParsedDocument<P: Projection> {
    record: IncludedRecord<P::Read>,
    /// The time at which the record stops being usable; see [`IncludedRecord::ends_ms`].
    ends_ms: Option<u64>,
}

impl<P: Projection> ParsedDocument<P> {
    pub(in crate::node) fn new(
        basis: Basis<'_>,
        version: &Version<Facts>,
        (entry, document): (&Entry, &Value),
    ) -> Self {
        let included = IncludedRecord {
            content_digest: content_digest(version, &entry.withheld, basis),
            item: P::read(version, &basis.visible_document(document, &entry.withheld), basis),
            keep_until_ms: entry.keep_until_ms.unwrap_or(u64::MAX),
        };
        ParsedDocument { ends_ms: included.ends_ms(version, basis), record: included }
    }
}

impl<T> IncludedRecord<T> {
    /// Returns the end of the copy's retention period or of the agreement's, whichever comes first.
    fn ends_ms(&self, version: &Version<Facts>, basis: Basis<'_>) -> Option<u64> {
        let ends_ms = basis.keep_until_ms(version).unwrap_or(u64::MAX).min(self.keep_until_ms);
        (ends_ms < u64::MAX).then_some(ends_ms)
    }
}

/// Returns a digest of the version, the fields that the copy lacks, and the restrictions of the
/// basis. The digest has only 64 bits, so a partner could search for a collision. The hash uses a
/// secret key to prevent that.
fn content_digest(version: &Version<Facts>, absent_fields: &[String], basis: Basis<'_>) -> u64 {
    static KEY: LazyLock<RandomState> = LazyLock::new(RandomState::new);
    KEY.hash_one((
        version.number,
        version.commitment,
        absent_fields,
        basis.withheld(),
        basis.findings_only(),
    ))
}

/// A projection with the records that it includes.
pub(in crate::node) struct Projected<P: Projection> {
    projection: P,
    included_records: BTreeMap<MemberId, RecordMap<IncludedRecord<P::Item>>>,
}

impl<P: Projection> Default for Projected<P> {
    fn default() -> Self {
        Projected { projection: P::default(), included_records: BTreeMap::new() }
    }
}

impl<P: Projection> Projected<P> {
    /// Removes the records that have changed, are out of scope or may no longer be used, and
    /// schedules a recheck of the others. Returns one item per version: its basis if its document
    /// must be read, or else `None`.
    pub(in crate::node) fn review<'a>(
        &mut self,
        exchange: &Exchange,
        agreement_view: &'a AgreementView,
        (versions, covers): (&[Version<Facts>], Scope<'_>),
        schedule: &mut Schedule,
    ) -> Result<Vec<Option<Basis<'a>>>, NodeError> {
        let review = |(index, version): (usize, &Version<Facts>)| {
            let basis = match covers(version) {
                true => P::basis(exchange, agreement_view, version)?,
                false => None,
            };
            let included =
                self.included_records.get(&version.member).and_then(|it| it.get(version.id));
            if let (Some(basis), Some(included)) = (basis, included) {
                let absent_fields =
                    exchange.vault.withheld_fields(&version.commitment).map_err(vault_error)?;
                if included.content_digest == content_digest(version, &absent_fields, basis)
                    && wall_clock_ms() < included.keep_until_ms
                {
                    schedule.extend(
                        included.ends_ms(version, basis).map(|it| (index, Recheck::At(it))),
                    );
                    return Ok(None);
                }
            }
            if let Some(removed) =
                self.included_records.get_mut(&version.member).and_then(|it| it.remove(version.id))
            {
                self.projection.exclude(&version.member, removed.item);
            }
            Ok(basis)
        };
        versions.iter().enumerate().map(review).collect()
    }

    /// Includes a record that [`Projected::review`] asked for. Returns the time at which to
    /// reconsider the record.
    pub(in crate::node) fn add(
        &mut self,
        version: &Version<Facts>,
        parsed: ParsedDocument<P>,
    ) -> Option<u64> {
        let IncludedRecord { content_digest, item, keep_until_ms } = parsed.record;
        let item = self.projection.include(version, item);
        let records = self.included_records.entry(version.member.clone()).or_default();
        records.insert(version.id, IncludedRecord { content_digest, item, keep_until_ms });
        parsed.ends_ms
    }

    /// Does all three steps of an update.
    pub(in crate::node) fn update(
        &mut self,
        exchange: &Exchange,
        agreement_view: &AgreementView,
        (versions, covers): (&[Version<Facts>], Scope<'_>),
    ) -> Result<Schedule, NodeError> {
        let mut schedule = Schedule::new();
        let bases = self.review(exchange, agreement_view, (versions, covers), &mut schedule)?;
        schedule.extend(each_document(
            exchange,
            versions,
            |index| bases[index].is_some(),
            |index, copy| {
                bases[index].map(|basis| ParsedDocument::new(basis, &versions[index], copy))
            },
            |index, parsed| self.add(&versions[index], parsed?),
        )?);
        Ok(schedule)
    }
}

impl<P: Projection> Deref for Projected<P> {
    type Target = P;

    fn deref(&self) -> &P {
        &self.projection
    }
}

impl<P: Projection> DerefMut for Projected<P> {
    fn deref_mut(&mut self) -> &mut P {
        &mut self.projection
    }
}

impl<P: Projection> Tracker for Projected<P> {
    const NAME: &str = P::NAME;
    const TYPES: &[RecordType] = &[P::TYPE];
    const FOLLOWS_DELIVERIES: bool = false;

    fn reconsider(
        &mut self,
        exchange: &Exchange,
        agreement_view: &AgreementView,
        (_, versions): (RecordType, &[Version<Facts>]),
    ) -> Result<Schedule, NodeError> {
        self.update(exchange, agreement_view, (versions, &|_| true))
    }
}
