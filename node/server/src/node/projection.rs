//! In-memory projections of the records of one type that the member may use now. They are never
//! written to disk.

use std::{
    collections::BTreeMap,
    ops::{Deref, DerefMut},
};

use precinto_api::NodeError;
use precinto_protocol::{
    hash::{Hash, sha256},
    records::Version,
};
use precinto_records::{Facts, RecordType};
use serde_json::Value;

use super::{
    clock::wall_clock_ms,
    cursor::RecordKey,
    exchange::{Agreed, Basis, Exchange, vault_error},
    follower::{self, Again, Tracker},
    port::internal,
};

/// A value that is computed incrementally from documents.
pub(super) trait Projection: Default + Send + Sync + 'static {
    /// Type of the records.
    const TYPE: RecordType;

    /// The data that is needed to take a record out again.
    type Item: Send + Sync;

    /// Returns the basis for including the newest version of a record, if there is one now.
    fn basis<'a>(
        exchange: &Exchange,
        agreed: &'a Agreed,
        version: &Version<Facts>,
    ) -> Result<Option<Basis<'a>>, NodeError> {
        match version.withdrawn {
            Some(_) => Ok(None),
            None => exchange.basis(agreed, (Self::TYPE, version), None),
        }
    }

    /// Adds a record. The document lacks the fields that the agreement withholds.
    fn include(&mut self, version: &Version<Facts>, document: &Value) -> Self::Item;

    /// Takes a record out.
    fn exclude(&mut self, item: Self::Item);
}

/// A projection that follows the ledger and the vault, shared between requests.
pub(super) type Live<P> = follower::Live<Projected<P>>;

/// A record that is in the projection.
struct Counted<T> {
    /// Digest of the commitment, the fields that the copy lacks, and those that the agreement withholds.
    content: Hash,
    item: T,
    /// End of the copy's retention period.
    keep_until_ms: Option<u64>,
}

/// A projection with the records that it includes.
pub(super) struct Projected<P: Projection> {
    projection: P,
    counted: BTreeMap<RecordKey, Counted<P::Item>>,
}

impl<P: Projection> Default for Projected<P> {
    fn default() -> Self {
        Projected { projection: P::default(), counted: BTreeMap::new() }
    }
}

impl<P: Projection> Projected<P> {
    fn remove(&mut self, key: &RecordKey) {
        if let Some(before) = self.counted.remove(key) {
            self.projection.exclude(before.item);
        }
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
    const TYPES: &[RecordType] = &[P::TYPE];
    const FOLLOWS_DELIVERIES: bool = false;

    /// Puts the newest version of a record into the projection, or takes the record out.
    fn reconsider(
        &mut self,
        exchange: &Exchange,
        agreed: &Agreed,
        (_, version): (RecordType, &Version<Facts>),
    ) -> Result<Again, NodeError> {
        let key = RecordKey::of(version);
        let Some(basis) = P::basis(exchange, agreed, version)? else {
            self.remove(&key);
            return Ok(Again::Never);
        };
        let lacking = exchange.vault.withheld(&version.commitment).map_err(vault_error)?;
        let fields = format!("{lacking:?}{:?}", basis.withheld());
        let content = sha256(&[version.commitment.as_bytes(), fields.as_bytes()]);
        let is_kept =
            |it: &Counted<_>| it.keep_until_ms.is_none_or(|end_ms| wall_clock_ms() < end_ms);
        if !self.counted.get(&key).is_some_and(|it| it.content == content && is_kept(it)) {
            self.remove(&key);
            let Some(mut entry) = exchange.readable(&version.commitment)? else {
                let is_own = key.owner == exchange.member;
                return Ok(if is_own { Again::OnDelivery } else { Again::Never });
            };
            basis.restrict(&mut entry)?;
            let document = serde_json::from_str(&entry.text).map_err(|it| internal(&it.into()))?;
            let item = self.projection.include(version, &document);
            let counted = Counted { content, item, keep_until_ms: entry.keep_until_ms };
            self.counted.insert(key.clone(), counted);
        }
        let ends = self.counted[&key].keep_until_ms.into_iter().chain(basis.keep_until_ms(version));
        Ok(ends.min().map_or(Again::Never, Again::At))
    }
}
