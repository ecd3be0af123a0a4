//! The *gaps* of a vault: the newest versions of records that this node is allowed to hold but
//! lacks, and that a sibling might have. There is at most one gap per record. A node without
//! siblings has no gaps.
//!
//! A sibling *denies* a version by replying that it does not have it. The sibling might still
//! receive it from the owner a moment later, so a denial is final only if the owner no longer
//! delivers the version. Any other gap stays open. A *sweep* is one pass that requests the open
//! gaps from the siblings.
//!
//! A *listing* is the phase in which the feed sends a consumer the full list of records. If there
//! are open gaps, the listing waits for a sweep that began after the listing began.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Bound::{Excluded, Unbounded},
    time::Instant,
};

use precinto_exchange::{MAX_REQUESTED, Store};
use precinto_ports::NodeError;
use precinto_protocol::{
    agreements::{Agreement, Asked, Obstacle, granted},
    identity::{MemberId, NodeId},
    records::{RecordId, Version},
};
use precinto_records::{Facts, RecordType};

use super::{AgreementView, Exchange, vault_error};
use crate::node::{
    health::clock::wall_clock_ms,
    services::{cursor::RecordKey, record_map::RecordMap},
};

/// The gaps by owner and record type.
pub(in crate::node) type Gaps = BTreeMap<(MemberId, RecordType), GapGroup>;

#[derive(Clone, Copy)]
struct Gap {
    /// Number of the missing version.
    version: u32,
    noticed: Instant,
    /// Whether the owner might still deliver the version to a sibling.
    is_deliverable: bool,
    /// Whether the missing document *replaces* one that a consumer of this node's feed might
    /// already have. That is the case if the version is a correction, or if the stored copy is
    /// damaged.
    is_replacement: bool,
}

/// The gaps among one owner's records of one type.
#[derive(Default)]
pub(in crate::node) struct GapGroup {
    open: BTreeMap<RecordId, Gap>,
    /// The open gaps that not all siblings have denied.
    undenied: BTreeSet<RecordId>,
    /// Whether the last sweep left a gap neither filled nor denied.
    pub(super) has_unfinished_sweep: bool,
    /// The gaps in `undenied` that are replacements; see [`Gap::is_replacement`].
    awaited_replacements: BTreeSet<RecordId>,
    /// For each record with a final denial, the version number that was denied.
    finally_denied: RecordMap<u32>,
    /// Start of the last sweep in which every gap was filled or denied.
    pub(super) swept: Option<Instant>,
}

impl GapGroup {
    fn add(&mut self, id: RecordId, gap: Gap) {
        if !gap.is_deliverable && self.finally_denied.get(id) == Some(&gap.version) {
            return;
        }
        let known = self.open.get(&id).copied();
        // The callers read different states of the ledger, so `gap` can refer to an older version
        // than the known gap.
        if known.is_some_and(|it| it.version > gap.version) {
            return;
        }
        if known.is_none_or(|it| it.version < gap.version) {
            self.undenied.insert(id);
            self.awaited_replacements.extend(gap.is_replacement.then_some(id));
        }
        self.finally_denied.remove(id);
        self.open.insert(id, Gap { noticed: known.unwrap_or(gap).noticed, ..gap });
    }

    /// Closes a record's gap, unless the missing version is newer than `version`. Returns whether a
    /// gap was closed.
    fn close(&mut self, id: RecordId, version: u32) -> bool {
        let closes_gap = self.open.get(&id).is_some_and(|it| it.version <= version);
        if closes_gap {
            self.open.remove(&id);
            self.undenied.remove(&id);
            self.awaited_replacements.remove(&id);
        }
        closes_gap
    }

    /// Records that all siblings have denied a version. Returns whether it was an awaited
    /// replacement.
    pub(super) fn deny(&mut self, id: RecordId, version: u32) -> bool {
        let Some(gap) = self.open.get(&id).filter(|it| it.version == version) else { return false };
        if !gap.is_deliverable {
            self.open.remove(&id);
            self.finally_denied.insert(id, version);
        }
        self.undenied.remove(&id);
        self.awaited_replacements.remove(&id)
    }

    fn has_open_gaps(&self) -> bool {
        !self.open.is_empty()
    }

    /// Whether a sibling might hold a version that this node lacks.
    pub(super) fn is_incomplete(&self) -> bool {
        !self.undenied.is_empty() || (self.has_unfinished_sweep && self.has_open_gaps())
    }

    /// Returns the next page of the gaps that were known at `known_at`.
    pub(super) fn page(&self, after: Option<RecordId>, known_at: Instant) -> Vec<RecordId> {
        let gaps = self.open.range((after.map_or(Unbounded, Excluded), Unbounded));
        let known = gaps.filter(|(_, gap)| gap.noticed <= known_at);
        known.map(|(id, _)| *id).take(MAX_REQUESTED).collect()
    }

    /// Whether the feed must wait for a sibling's copy, because a consumer might already have a
    /// record that this node lacks.
    pub(super) fn is_awaited(&self, listing_began: Option<Instant>) -> bool {
        let is_unswept = listing_began.is_some_and(|began| self.swept.is_none_or(|it| it < began));
        !self.awaited_replacements.is_empty() || (is_unswept && self.has_open_gaps())
    }
}

impl Exchange {
    /// Returns the member's other active nodes. Omits a node that runs an old release of the
    /// binary, because it cannot supply copies.
    pub(in crate::node) fn supplying_siblings(&self) -> Vec<NodeId> {
        let mut siblings: Vec<NodeId> = {
            let nodes = self.nodes.borrow();
            let own = nodes.iter().filter(|it| it.member == self.member && it.is_active());
            own.map(|it| it.id).filter(|it| *it != self.node).collect()
        };
        siblings.retain(|it| !self.siblings.is_outdated(*it));
        siblings
    }

    /// Opens or closes the gap of a record's newest version. Returns whether there is a gap.
    pub(super) fn review_gap(
        &self,
        agreement_view: &AgreementView,
        newest @ (record_type, version): (RecordType, &Version<Facts>),
    ) -> Result<bool, NodeError> {
        let key = (version.member.clone(), record_type);
        if self.vault.withheld_if_stored(&version.commitment).map_err(vault_error)?.is_none() {
            let state = agreement_view.copy_terms(&self.member, newest.into(), None)?.state;
            if state.is_usable()
                || (state.is_readable() && self.may_have_received(agreement_view, newest)?)
            {
                let gap = Gap {
                    version: version.number,
                    noticed: Instant::now(),
                    is_deliverable: state.is_usable() && !self.is_lost(record_type, version),
                    is_replacement: version.number > 1
                        || self.vault.has(&version.commitment).map_err(vault_error)?,
                };
                self.gaps.lock().entry(key).or_default().add(version.id, gap);
                return Ok(true);
            }
        }
        let mut gaps = self.gaps.lock();
        let closes_gap = gaps.get_mut(&key).is_some_and(|it| it.close(version.id, version.number));
        // The in-memory indexes learn of a partner's record from the vault's list of arrivals. This
        // member's own records are not in that list, so wake the indexes here. Do so while the lock
        // is held. Otherwise the feed could see no gap, and still omit the record.
        if closes_gap && version.member == self.member {
            self.wake_followers();
        }
        Ok(false)
    }

    /// Makes the in-memory indexes reconsider the records for which they await a delivery.
    pub(super) fn wake_followers(&self) {
        self.newest_arrival.send_modify(|_| {});
    }

    /// Whether consumers of the feed must keep their copy of a record although this node cannot
    /// show the record. That is the case while a sibling might still supply the newest version.
    /// Returns false if the owner has ordered the erasure of the previous version, because
    /// consumers must then delete their copy of it.
    pub(in crate::node) fn awaits_replacement(
        &self,
        agreement_view: &AgreementView,
        newest @ (record_type, version): (RecordType, &Version<Facts>),
    ) -> Result<bool, NodeError> {
        if self.supplying_siblings().is_empty() {
            return Ok(false);
        }
        if !self.review_gap(agreement_view, newest)? {
            // There is no gap, but the document might have arrived since the caller looked for it.
            // Consumers must then keep their copy too, provided that the document is readable.
            let Some(copy) = self.copy_of(version)? else { return Ok(false) };
            return Ok(self.access(agreement_view, newest.into(), copy, None)?.is_some());
        }
        let key = (version.member.clone(), record_type);
        let is_awaited = |group: &GapGroup| group.awaited_replacements.contains(&version.id);
        if !self.gaps.lock().get(&key).is_some_and(is_awaited) {
            return Ok(false);
        }
        let record = RecordKey::of(version).into_record_ref(record_type);
        let order = agreement_view.ledger.erase_replaced_order(&record)?;
        Ok(order.is_none_or(|it| it.before < version.number))
    }

    /// Whether the member owns a record, or an agreement covers or once covered this document.
    pub(in crate::node) fn may_have_received(
        &self,
        agreement_view: &AgreementView,
        (record_type, version): (RecordType, &Version<Facts>),
    ) -> Result<bool, NodeError> {
        if version.member == self.member {
            return Ok(true);
        }
        let filing = agreement_view.ledger.filing_of(record_type, version)?;
        // Pass no facts for an `aeo` record, so that the agreements' limits on types and roles are
        // ignored. Those limits depend on the authorization, which might have changed since the
        // record was delivered.
        let facts =
            (record_type != RecordType::Aeo).then(|| filing.facts.scope(filing.recorded_ms));
        let query = Asked { owner: &version.member, receiver: &self.member, record_type, facts };
        let has_covered = |agreement: &Agreement| {
            use Obstacle::{Ended, RetentionOver, Suspended};
            let left_ms = [query.owner, query.receiver].map(|it| agreement.party(it)?.left_ms);
            let expiry_ms = agreement.terms.valid_until.map(|it| it.end_ms());
            let grant = granted(std::slice::from_ref(agreement), &query, wall_clock_ms());
            matches!(grant, Ok(_) | Err(Suspended | Ended | RetentionOver))
                && left_ms.into_iter().flatten().chain(expiry_ms).all(|it| it > filing.recorded_ms)
        };
        Ok(agreement_view.agreements.as_signed().iter().any(has_covered))
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    const ID: RecordId = RecordId([1; 16]);

    fn gap(version: u32, is_deliverable: bool) -> Gap {
        Gap { version, noticed: Instant::now(), is_deliverable, is_replacement: version > 1 }
    }

    #[test]
    fn a_denial_serves_later_listings_only_if_the_owner_no_longer_delivers() {
        for is_deliverable in [false, true] {
            let began = Instant::now();
            let later = began + Duration::from_secs(1);
            let mut group = GapGroup::default();
            group.add(ID, gap(1, is_deliverable));
            assert!(group.is_awaited(Some(began)) && !group.is_awaited(None));
            assert!(group.is_incomplete());
            group.deny(ID, 1);
            group.swept = Some(began);
            group.add(ID, gap(1, is_deliverable));
            assert!(!group.is_awaited(Some(began)));
            assert!(!group.is_incomplete());
            group.has_unfinished_sweep = true;
            assert_eq!(group.is_incomplete(), is_deliverable);
            assert_eq!(group.is_awaited(Some(later)), is_deliverable);
            group.add(ID, gap(1, true));
            assert!(group.is_awaited(Some(later)), "a new agreement reopens the gap");
        }
    }

    #[test]
    fn a_correction_is_awaited_until_its_own_version_is_denied_or_arrives() {
        let mut group = GapGroup::default();
        group.add(ID, gap(3, true));
        group.add(ID, gap(2, true));
        assert!(!group.deny(ID, 2) && !group.close(ID, 2) && group.is_awaited(None));
        assert!(group.deny(ID, 3));
        group.add(ID, gap(3, true));
        assert!(!group.is_awaited(None));
        group.add(ID, gap(4, true));
        assert!(group.is_awaited(None));
        assert!(group.close(ID, 4) && !group.is_awaited(Some(Instant::now())));
        assert!(!group.is_incomplete());
    }
}
