//! The journal of changes to the records' visible state. `follower` fills it; `precinto_api`'s
//! module `feed` reads it.

use parking_lot::Mutex;
use precinto_ports::{ChangesQuery, NodeError, RecordChanges, ShownRecord, StoredRecord};
use precinto_protocol::{
    agreements::{CopyState, Purpose, RecordRef},
    hash::{Hash, sha256},
    identity::NodeId,
    records::Version,
};
use precinto_records::{Facts, NOTARIZED_TYPES, RecordType};
use precinto_register::{Fingerprint, Journal, fingerprint};

use super::{Inner, RecordService};
use crate::node::{
    health::clock::wall_clock_ms,
    services::{
        cursor::RecordKey,
        exchange::{Access, AgreementView, Exchange},
        follower::{Recheck, Schedule, Tracker},
        ledger_state::RecordedVersion,
    },
};

/// Placeholder fingerprint of a record whose newest version this node lacks, but might still get
/// from a sibling.
const AWAITED: Fingerprint = [0; 16];

/// Placeholder fingerprint of an erased or expired record that a consumer of the feed might have
/// read from a sibling.
const REMOVED: Fingerprint = [1; 16];

/// The change journal of all records whose document is or was visible at this node.
#[derive(Default)]
pub(super) struct Changes {
    journal: Mutex<Journal<RecordRef>>,
}

/// The visible state of a record's newest version.
struct VisibleState {
    access: Access,
    /// A fingerprint that changes whenever the record's feed item changes, whichever purpose the
    /// reader specifies.
    content: Fingerprint,
    /// The next time at which one of the record's retention periods ends.
    ends_ms: Option<u64>,
}

/// Returns a digest of the fields that a reader gets.
fn visible_fields_digest(version: &Version<Facts>, access: &Access) -> Hash {
    let mut withheld = Vec::from_iter(&access.entry.withheld);
    withheld.sort_unstable();
    sha256(&[version.commitment.as_bytes(), format!("{withheld:?}").as_bytes()])
}

impl Exchange {
    /// Returns the readable part of a record's newest version.
    fn read_newest(
        &self,
        agreement_view: &AgreementView,
        newest @ (_, version): (RecordType, &Version<Facts>),
        purpose: Option<Purpose>,
    ) -> Result<Option<Access>, NodeError> {
        let Some(entry) = self.copy_of(version)? else { return Ok(None) };
        self.access(agreement_view, newest.into(), entry, purpose)
    }

    /// Returns the fingerprint that the journal stores for a record that this node does not show,
    /// and the time at which the record expires. Both matter only if a sibling might have shown the
    /// record.
    fn absent_state(
        &self,
        agreement_view: &AgreementView,
        newest @ (_, version): (RecordType, &Version<Facts>),
    ) -> Result<(Option<Fingerprint>, Option<u64>), NodeError> {
        if self.supplying_siblings().is_empty() {
            return Ok((None, None));
        }
        let terms = agreement_view.copy_terms(&self.member, newest.into(), None)?;
        if terms.state.is_readable() {
            let is_awaited = self.awaits_replacement(agreement_view, newest)?;
            return Ok((is_awaited.then_some(AWAITED), terms.ends_ms));
        }
        let consumer_may_have_copy =
            version.number > 1 || self.may_have_received(agreement_view, newest)?;
        Ok((consumer_may_have_copy.then_some(REMOVED), None))
    }

    fn visible_state(
        &self,
        agreement_view: &AgreementView,
        newest @ (record_type, version): (RecordType, &Version<Facts>),
    ) -> Result<Option<VisibleState>, NodeError> {
        let Some(access) = self.read_newest(agreement_view, newest, None)? else { return Ok(None) };
        let terms = agreement_view.copy_terms(&self.member, newest.into(), Some(&access.entry))?;
        let agreements = Vec::from_iter(terms.grants.iter().map(|it| &it.agreement.id));
        let mut end_times = Vec::from_iter(terms.ends_ms);
        for retention_ms in terms.grants.iter().filter_map(|it| it.agreement.terms.kept_ms()) {
            let filed_ms = agreement_view.ledger.filing_of(record_type, version)?.recorded_ms;
            end_times.extend([filed_ms + retention_ms, version.recorded_ms + retention_ms]);
        }
        let fields_digest = visible_fields_digest(version, &access).0;
        let content = fingerprint(&(
            version.number,
            fields_digest,
            access.state,
            &access.sharing,
            agreements,
        ));
        let now_ms = wall_clock_ms();
        let ends_ms = end_times.into_iter().filter(|it| *it > now_ms).min();
        Ok(Some(VisibleState { access, content, ends_ms }))
    }
}

impl Tracker for Changes {
    const NAME: &str = "feed";
    const TYPES: &[RecordType] = &NOTARIZED_TYPES;
    const FOLLOWS_DELIVERIES: bool = false;

    fn relevant_nodes(exchange: &Exchange) -> Vec<NodeId> {
        exchange.supplying_siblings()
    }

    fn reconsider(
        &mut self,
        exchange: &Exchange,
        agreement_view: &AgreementView,
        (record_type, versions): (RecordType, &[Version<Facts>]),
    ) -> Result<Schedule, NodeError> {
        let mut schedule = Schedule::new();
        for (index, version) in versions.iter().enumerate() {
            let visible = exchange.visible_state(agreement_view, (record_type, version))?;
            let (content, ends_ms) = match &visible {
                Some(visible) => (Some(visible.content), visible.ends_ms),
                None => exchange.absent_state(agreement_view, (record_type, version))?,
            };
            schedule.extend(ends_ms.map(|it| (index, Recheck::At(it))));
            let lacks_own_document = visible.is_none()
                && version.member == exchange.member
                && version.withdrawn.is_none()
                && !agreement_view.ledger.has_expired(&exchange.member, (record_type, version))?;
            if lacks_own_document || content == Some(AWAITED) {
                schedule.push((index, Recheck::OnDelivery));
            }
            let record = RecordKey::of(version).into_record_ref(record_type);
            self.journal.lock().set(record, content);
        }
        Ok(schedule)
    }
}

impl RecordService {
    pub(super) async fn read_changes(
        &self,
        query: ChangesQuery,
    ) -> Result<RecordChanges, NodeError> {
        self.0.exchange.check_caught_up().await?;
        let (changes, is_current) = self.0.changes.latest_within(query.timeout).await?;
        self.blocking(move |inner| inner.changes_page(&changes, &query, is_current)).await
    }
}

impl Inner {
    fn changes_page(
        &self,
        changes: &Changes,
        query: &ChangesQuery,
        is_current: bool,
    ) -> Result<RecordChanges, NodeError> {
        let mut page = RecordChanges { next_after: query.after, is_current, changes: Vec::new() };
        let mut records = Vec::new();
        let journal = changes.journal.lock();
        // Skip a record that was already erased or expired when it entered the journal. A consumer
        // normally needs no notice of it: at the feed's marker `synced`, the consumer deletes every
        // record that this node has not listed. While that marker is delayed, the feed sets
        // `lists_removed`, and such records are listed too.
        let is_skipped_removal = |record: &RecordRef| {
            !query.lists_removed
                && journal.is_new(record)
                && journal.content(record) == Some(REMOVED)
        };
        for (number, record) in journal.changes_after(query.after) {
            if query.types.contains(&record.record_type) && !is_skipped_removal(record) {
                if records.len() == query.limit {
                    page.is_current = false;
                    break;
                }
                records.push(record.clone());
            }
            page.next_after = number;
        }
        drop(journal);
        let exchange = &self.exchange;
        let agreement_view = AgreementView::newest(&self.exchange.ledger, &self.exchange.member)?;
        for record in records {
            let Some(recorded) = agreement_view.ledger.newest_with_transaction(&record)? else {
                continue;
            };
            let (version, _) = &recorded;
            let visible = exchange.visible_state(&agreement_view, (record.record_type, version))?;
            let content = match &visible {
                Some(visible) => Some(visible.content),
                None => exchange.absent_state(&agreement_view, (record.record_type, version))?.0,
            };
            // Write this state to the journal, because the tracker may not have seen it. If the
            // record later reverts to its earlier state, that then counts as a change.
            changes.journal.lock().set(record.clone(), content);
            if content == Some(AWAITED) {
                // The record may arrive at any moment, so this page must not tell the consumer that
                // it has all records.
                page.is_current = false;
                continue;
            }
            let shown = match visible {
                Some(state) => Ok(self.feed_record(
                    &agreement_view,
                    (record.record_type, recorded),
                    state,
                    query.purpose,
                )?),
                None => {
                    let newest = (record.record_type, version).into();
                    Err(match agreement_view.copy_terms(&exchange.member, newest, None)?.state {
                        state @ (CopyState::Erased | CopyState::Expired) => state.name(),
                        _ => "not-held",
                    })
                }
            };
            page.changes.push((record, shown));
        }
        Ok(page)
    }

    fn feed_record(
        &self,
        agreement_view: &AgreementView,
        (record_type, recorded): (RecordType, RecordedVersion),
        VisibleState { access, .. }: VisibleState,
        purpose: Option<Purpose>,
    ) -> Result<ShownRecord, NodeError> {
        let version = &recorded.0.clone();
        let newest = (record_type, version);
        let access_for_purpose =
            purpose.map(|_| self.exchange.read_newest(agreement_view, newest, purpose));
        let permitted_use = access_for_purpose.transpose()?.flatten();
        let permitted_use = permitted_use.map(|access| {
            (
                visible_fields_digest(version, &access),
                access.sharing.and_then(|it| it.keep_until_ms),
            )
        });
        let digest = visible_fields_digest(version, &access);
        Ok(ShownRecord {
            stored: self.record_view(agreement_view, newest, recorded, Some(access))?,
            digest,
            permitted_use,
        })
    }

    /// Returns a record's newest version, if it may be used for a purpose.
    pub(super) fn show_for(
        &self,
        record: &RecordRef,
        purpose: Purpose,
    ) -> Result<Option<StoredRecord>, NodeError> {
        let agreement_view = AgreementView::newest(&self.exchange.ledger, &self.exchange.member)?;
        let Some(recorded) = agreement_view.ledger.newest_with_transaction(record)? else {
            return Ok(None);
        };
        let newest = (record.record_type, &recorded.0.clone());
        let access = self.exchange.read_newest(&agreement_view, newest, Some(purpose))?;
        access.map(|it| self.record_view(&agreement_view, newest, recorded, Some(it))).transpose()
    }
}
