//! Scans the ledger for the records that this node must fetch or erase.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use precinto_exchange::{MAX_QUEUED, RequiredAction, VersionRef};
use precinto_ports::NodeError;
use precinto_protocol::{
    agreements::RecordRef,
    identity::MemberId,
    records::{RecordId, Version, WithdrawalReason},
};
use precinto_records::{Facts, NOTARIZED_TYPES, RecordType};
use precinto_storage::Position;

use super::Custody;
use crate::node::{
    health::clock::wall_clock_ms,
    port::internal,
    services::{
        cursor::RecordKey,
        exchange::{AgreementView, DetailsIndex, agreement_view::rules_error, vault_error},
        ledger_state::LedgerState,
    },
};

/// Minimum number of events in one scan for the ledger to count as busy.
const BUSY_THRESHOLD: usize = 8;

/// Interval at which scheduled records are checked while the ledger is idle.
pub(in super::super) const TICK: Duration = Duration::from_secs(1);

/// After a scheduled change of an authorization, a record is requested a second time with this
/// delay, in milliseconds. An owner whose clock is behind refuses the first request.
const SECOND_REQUEST_DELAY_MS: u64 = 5_000;

/// The partners' records that contain operator details. Their sharing can change without a new
/// version.
#[derive(Default)]
pub(in super::super) struct WatchedDetails {
    details: DetailsIndex,
    /// Records to check again, each with the time of the check as Unix time in milliseconds.
    scheduled_checks: BTreeSet<(u64, RecordRef)>,
}

impl WatchedDetails {
    /// Whether a record must be checked again even if the ledger stays idle.
    pub(in super::super) fn has_scheduled_checks(&self) -> bool {
        !self.scheduled_checks.is_empty()
    }

    fn check_at_next_tick(&mut self, record: RecordRef) {
        self.scheduled_checks.insert((wall_clock_ms() + TICK.as_millis() as u64, record));
    }
}

/// Missing records by owner. After a full scan, there is an entry for every member from whose nodes
/// this node can fetch.
type MissingRecords = BTreeMap<MemberId, Vec<VersionRef>>;

/// The result of a scan of the ledger.
pub(in super::super) struct ScanResult {
    pub missing: MissingRecords,
    /// Height of the scanned state.
    pub height: u64,
    /// Position of the event at which the next scan starts.
    pub next: Position,
    /// Whether there were many events, and nothing to fetch among them.
    pub is_busy: bool,
}

/// Calls `visit` with the newest version of each of an owner's records, in [`FetchQueue`] order.
/// Starts at `first`, and stops when `visit` returns false.
fn each_version_from(
    ledger: &LedgerState,
    owner: &MemberId,
    first: &VersionRef,
    mut visit: impl FnMut(RecordType, Version<Facts>) -> Result<bool, NodeError>,
) -> Result<(), NodeError> {
    let previous_id = u128::from_be_bytes(first.id.0).checked_sub(1);
    let mut after =
        previous_id.map(|it| RecordKey { owner: owner.clone(), id: RecordId(it.to_be_bytes()) });
    let mut should_continue = true;
    for record_type in NOTARIZED_TYPES.into_iter().filter(|it| *it >= first.record_type) {
        ledger.each_record_after(record_type, Some(owner), after.take().as_ref(), |version| {
            should_continue = visit(record_type, version)?;
            Ok(should_continue)
        })?;
        if !should_continue {
            break;
        }
    }
    Ok(())
}

impl Custody<'_> {
    /// Finds the missing records in the events from `next` on. Also refills each queue that
    /// overflowed, starting at its entry in `refills`. With `is_full_scan`, scans all records
    /// instead. Erases the copies that this node may no longer hold.
    pub(in super::super) fn scan(
        &self,
        mut next: Position,
        mut is_full_scan: bool,
        refills: &[(MemberId, VersionRef)],
        watched_details: &mut WatchedDetails,
    ) -> Result<ScanResult, NodeError> {
        let ledger = LedgerState::newest(self.ledger)?;
        let mut changed = Vec::new();
        let view = ledger.view();
        let head = view.head().map_err(|error| internal(&error.into()))?;
        let height = head.map_or(0, |head| head.block.height);
        // Scan everything if an installed snapshot has left a gap in the events. A missing block
        // summary shows such a gap. Check the block before `next`, because `next` might be in the
        // snapshot's own block, which has a summary although its events are missing.
        is_full_scan |= next.height <= height
            && view
                .summary(next.height.saturating_sub(1))
                .map_err(|error| internal(&error.into()))?
                .is_none();
        let mut event_count = 0;
        while !is_full_scan
            && let Some(page) = self.events.read(view, next, &watched_details.details)?
        {
            next = Position { height: page.last.height, index: page.last.index + 1 };
            is_full_scan = page.agreements_changed;
            event_count += page.count;
            changed.extend(page.versions);
            watched_details
                .scheduled_checks
                .extend(page.records_to_recheck.into_iter().map(|record| (0, record)));
            if !page.has_more {
                break;
            }
        }
        while watched_details
            .scheduled_checks
            .first()
            .is_some_and(|(due_ms, _)| *due_ms <= wall_clock_ms())
            && let Some((_, record)) = watched_details.scheduled_checks.pop_first()
        {
            // Skip a type whose contract is not installed: an erasure order can refer to any type.
            if ledger.records_prefix(record.record_type, None)?.is_some() {
                changed.extend(ledger.version(&record)?.map(|it| (record.record_type, it)));
            }
        }
        let is_busy = event_count >= BUSY_THRESHOLD;
        if !is_full_scan && changed.is_empty() && refills.is_empty() {
            return Ok(ScanResult { missing: MissingRecords::new(), height, next, is_busy });
        }
        let agreements = ledger.agreements(self.member)?;
        let agreement_view = AgreementView { ledger, agreements };
        let nodes = self.nodes.borrow().clone();
        // Removed members are included: copies of their records must still be erased.
        let members: BTreeSet<MemberId> = nodes.iter().map(|it| it.member.clone()).collect();
        let other_nodes = nodes.iter().filter(|it| it.is_active() && it.id != self.node);
        let mut missing: MissingRecords =
            other_nodes.map(|it| (it.member.clone(), Vec::new())).collect();
        let mut to_erase = Vec::new();
        let mut plan_fetch_or_erasure =
            |record_type, version: Version<Facts>, missing: &mut MissingRecords| {
                let newest = (record_type, &version);
                self.clear_stale_lost_mark(&agreement_view.ledger, newest);
                if version.withdrawn == Some(WithdrawalReason::Rights) {
                    // The record may have expired already, and still await its wipe.
                    self.vault.hasten_wipe();
                    self.undeclared.forget(&RecordKey::of(&version).into_record_ref(record_type));
                }
                match self.erase_if_expired(&agreement_view, newest, is_full_scan) {
                    Ok(false) => {}
                    Ok(true) => return Ok(()),
                    // A later scan retries the erasure. Other records must not wait for it.
                    Err(error) => {
                        tracing::error!(%error, record = %version.id, "failed to erase an expired record");
                        return Ok(());
                    }
                }
                self.plan_fetch_or_erasure(
                    &agreement_view,
                    record_type,
                    &version,
                    watched_details,
                    (missing, &mut to_erase),
                )
            };
        if is_full_scan {
            next = next.max(Position { height: height + 1, index: 0 });
            for (record_type, member) in NOTARIZED_TYPES
                .iter()
                .flat_map(|it| members.iter().map(move |member| (*it, member)))
            {
                agreement_view.ledger.each_record(record_type, member, |it| {
                    plan_fetch_or_erasure(record_type, it, &mut missing)
                })?;
            }
        } else {
            for (owner, first) in refills {
                each_version_from(&agreement_view.ledger, owner, first, |record_type, version| {
                    plan_fetch_or_erasure(record_type, version, &mut missing)?;
                    // Collect one record more than the queue can hold. The queue drops that record,
                    // and the next refill starts at it.
                    Ok(missing.get(owner).is_some_and(|it| it.len() <= MAX_QUEUED))
                })?;
            }
            changed.into_iter().try_for_each(|(record_type, version)| {
                plan_fetch_or_erasure(record_type, version, &mut missing)
            })?;
        }
        if let Err(error) = self.erase(&agreement_view, &to_erase) {
            // A later scan retries the erasure. Fetching must not wait for it.
            tracing::error!(%error, "failed to erase records");
        }
        missing.retain(|_, records| is_full_scan || !records.is_empty());
        Ok(ScanResult { is_busy: is_busy && missing.is_empty(), missing, height, next })
    }

    /// Decides whether to fetch or erase a partner's record of operator details, and schedules the
    /// next check.
    fn action_for_details(
        &self,
        agreement_view: &AgreementView,
        version: &Version<Facts>,
        watched_details: &mut WatchedDetails,
    ) -> Result<RequiredAction, NodeError> {
        let record = RecordKey::of(version).into_record_ref(RecordType::Aeo);
        if let Some(time_ms) = watched_details.details.watch(agreement_view, version)? {
            let times = [time_ms, time_ms.saturating_add(SECOND_REQUEST_DELAY_MS)];
            watched_details.scheduled_checks.extend(times.map(|it| (it, record.clone())));
        }
        // If even a complete copy is allowed, so is every partial copy. The stored copies therefore
        // need a check only if a complete copy is forbidden.
        if agreement_view.forbids_copy(self.member, version, &[])? {
            for commitment in self.stored_commitments(&record)? {
                let withheld = self.vault.withheld_fields(&commitment).map_err(vault_error)?;
                if agreement_view.forbids_copy(self.member, version, &withheld)? {
                    // Check again soon after the erasure. Another agreement might still share a
                    // part of the record, and the node must then fetch that part.
                    watched_details.check_at_next_tick(record);
                    return Ok(RequiredAction::Destroy);
                }
            }
        }
        self.rules(agreement_view).required_action(RecordType::Aeo, version).map_err(rules_error)
    }

    /// Adds a record to `missing` if it must be fetched, or to `to_erase` if it must be erased.
    /// Immediately erases the replaced versions that this node may no longer hold.
    fn plan_fetch_or_erasure(
        &self,
        agreement_view: &AgreementView,
        record_type: RecordType,
        version: &Version<Facts>,
        watched_details: &mut WatchedDetails,
        (missing, to_erase): (&mut MissingRecords, &mut Vec<RecordRef>),
    ) -> Result<(), NodeError> {
        // This member's records can only be fetched from another of its nodes. If the member has no
        // other node, a record at version 1 needs no action: it cannot be fetched, and it has no
        // replaced version to erase.
        let is_own = version.member == *self.member;
        if is_own && version.number == 1 && !missing.contains_key(self.member) {
            return Ok(());
        }
        let action = if record_type == RecordType::Aeo && !is_own {
            self.action_for_details(agreement_view, version, watched_details)?
        } else {
            self.rules(agreement_view).required_action(record_type, version).map_err(rules_error)?
        };
        let record = || RecordKey::of(version).into_record_ref(record_type);
        if action != RequiredAction::Destroy {
            match self.erase_replaced(agreement_view, (record_type, version)) {
                Ok(all_expired) => to_erase.extend(all_expired.then(record)),
                // A later scan retries the erasure. Other records must not wait for it.
                Err(error) => {
                    tracing::error!(%error, record = %version.id, "failed to erase replaced versions");
                }
            }
        }
        match action {
            RequiredAction::Nothing => {}
            // Postpone the fetch until this node has declared the record's last erasure on the
            // ledger. A new copy that arrived before the declaration would be erased too.
            RequiredAction::Fetch(_)
                if self.vault.has_undeclared_erasure(&record()).map_err(vault_error)? =>
            {
                watched_details.check_at_next_tick(record());
            }
            // Request even a record that is marked as lost: the owner may have recovered it.
            RequiredAction::Fetch(wanted) => {
                if let Some(missing) = missing.get_mut(&version.member) {
                    missing.push(wanted);
                }
            }
            RequiredAction::Destroy => {
                let Version { member: owner, id, .. } = version;
                let record = record();
                match self.stored_commitments(&record) {
                    Ok(stored) if stored.is_empty() => {}
                    Ok(_) => to_erase.push(record),
                    // A later scan retries the erasure. Other records must not wait for it.
                    Err(error) => {
                        tracing::error!(%error, owner, record = %id, "failed to erase a record");
                    }
                }
            }
        }
        Ok(())
    }

    /// Removes the lost mark from a record that was filed again, was withdrawn, or has expired.
    pub(in super::super) fn clear_stale_lost_mark(
        &self,
        ledger: &LedgerState,
        (record_type, newest): (RecordType, &Version<Facts>),
    ) {
        let record = RecordKey::of(newest).into_record_ref(record_type);
        let result = self.vault.unmark_lost(&record, |lost_commitment| {
            *lost_commitment != newest.commitment
                || newest.withdrawn.is_some()
                || ledger.has_expired(self.member, (record_type, newest)).is_ok_and(|it| it)
        });
        if let Err(error) = result {
            tracing::error!(%error, record = %record.id, "failed to remove the mark of a lost record");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_postponed_check_is_due_after_one_tick() {
        let mut watched = WatchedDetails::default();
        let record =
            RecordRef { owner: "br".into(), record_type: RecordType::Aeo, id: RecordId([1; 16]) };
        let before_ms = wall_clock_ms();
        watched.check_at_next_tick(record);
        let (due_ms, _) = watched.scheduled_checks.pop_first().unwrap();
        assert!((before_ms + 1000..=wall_clock_ms() + 1000).contains(&due_ms));
    }
}
