//! Searches records in the vault's index, and lists the records that changed since a point in time.
//!
//! An *arrival* is the vault's entry for the delivery of a partner's document. The vault numbers
//! its arrivals in sequence.

use std::{panic::resume_unwind, thread};

use precinto_exchange::{Entry, IndexPosition, MAX_PAGE_RECORDS, Opening, Search};
use precinto_ports::{
    ChangedSince, EarlierCopy, NodeError, RecordPage, RecordSearch, StoredRecord, codes,
};
use precinto_protocol::{
    agreements::{CopyState, Purpose, RecordRef},
    records::Version,
};
use precinto_records::{Facts, Record, RecordType, Terms};

use super::Inner;
use crate::node::{
    health::clock::wall_clock_ms,
    services::{
        cursor::{RecordKey, bad_cursor},
        exchange::{Access, AgreementView, Subject, terms_of, usable_entry, vault_error},
        ledger_state::RecordedVersion,
    },
};

/// Maximum number of vault pages that one search reads. Most vault entries are the newest version
/// of their record, so one page is enough unless corrections are very frequent.
const MAX_VAULT_PAGES: usize = 10;

/// Maximum number of records or arrivals that one page of changes examines: about a second of work.
const MAX_EXAMINED: usize = 5_000;

/// A page with at least this many records is read by two threads. Starting a thread takes as long
/// as reading a few records.
const MIN_PARALLEL_RECORDS: usize = 64;

/// A search assumes that a shared correction is still on its way for this many milliseconds after
/// it was recorded.
const ARRIVES_WITHIN_MS: u64 = 30_000;

/// A page that is being filled.
struct PageBuilder<'a> {
    inner: &'a Inner,
    agreement_view: AgreementView,
    search: Search,
    query_terms: Terms,
    record_type: RecordType,
    purpose: Option<Purpose>,
    /// Whether a search lists withdrawn records. A list of changes always includes them.
    includes_withdrawn: bool,
    records: Vec<StoredRecord>,
    /// Number of records that match, but are not shared for the search's purpose.
    excluded: u64,
}

impl Inner {
    pub(super) fn find(
        &self,
        record_type: RecordType,
        query: RecordSearch,
    ) -> Result<RecordPage, NodeError> {
        let RecordSearch {
            terms,
            from_ms,
            until_ms,
            after,
            limit,
            purpose,
            changed_since,
            oldest_first,
            includes_withdrawn,
        } = query;
        if terms.min_index_format() > self.exchange.vault.indexed_format().map_err(vault_error)? {
            let message = "this node is still indexing the records that an earlier release stored, \
                so a search by operator, code, route or text would be incomplete";
            return Err(NodeError::new(codes::INDEX_INCOMPLETE, message).retryable());
        }
        // Read the next arrival number before any record. A record that arrives too late for this
        // page then has that number or a higher one, so a client that resumes there gets it.
        let arrival = Some(self.exchange.vault.newest_arrival() + 1);
        let agreement_view = AgreementView::newest(&self.exchange.ledger, &self.exchange.member)?;
        let resume = ChangedSince { time_ms: agreement_view.ledger.time_ms()? + 1, arrival };
        let query_terms = terms.clone();
        let kind = record_type.name().into();
        let terms = terms.into_sorted();
        let limit = limit.min(MAX_PAGE_RECORDS);
        let search = Search { kind, terms, from_ms, until_ms, after: None, limit, oldest_first };
        let records = Vec::new();
        let excluded = 0;
        let mut page = PageBuilder {
            inner: self,
            agreement_view,
            search,
            query_terms,
            record_type,
            purpose,
            includes_withdrawn,
            records,
            excluded,
        };
        let next = match changed_since {
            None => page.fill_from_index(after.as_deref())?,
            Some(since) => page.fill_with_changes(since, after.as_deref())?,
        };
        let resume = after.is_none().then_some(resume);
        Ok(RecordPage { records: page.records, next, excluded_count: page.excluded, resume })
    }

    /// Combines a version with the readable part of its document.
    pub(super) fn record_view(
        &self,
        agreement_view: &AgreementView,
        (record_type, newest): (RecordType, &Version<Facts>),
        (version, transaction): RecordedVersion,
        access: Option<Access>,
    ) -> Result<StoredRecord, NodeError> {
        let subject = Subject { record_type, version: &version, newest };
        let state = match &access {
            Some(access) => access.state,
            None => agreement_view.copy_terms(&self.exchange.member, subject, None)?.state,
        };
        let (entry, sharing) = access.map(|it| (it.entry, it.sharing)).unzip();
        let is_partial =
            |entry: &Entry| matches!(entry.opening, Opening::Part(_)) || !entry.withheld.is_empty();
        let lacks_partners_newest = entry.is_none()
            && version.number == newest.number
            && version.member != self.exchange.member;
        let earlier_copy = if lacks_partners_newest {
            self.earlier_copy(agreement_view, (record_type, newest))?
        } else {
            None
        };
        Ok(StoredRecord {
            filed_ms: agreement_view.ledger.filing_of(record_type, &version)?.recorded_ms,
            state,
            earlier_copy,
            withheld: entry.as_ref().map(|it| it.withheld.clone()).unwrap_or_default(),
            sharing: sharing.flatten(),
            partial: entry.as_ref().is_some_and(is_partial),
            lost: entry.is_none() && self.exchange.is_lost(record_type, &version),
            is_held: version.member == self.exchange.member
                && state.is_readable()
                && agreement_view.ledger.is_held(&self.own_record_ref(record_type, version.id))?,
            document: entry.map(|entry| entry.text),
            version,
            transaction,
        })
    }

    /// Returns the last replaced version of a record that this node may read.
    fn earlier_copy(
        &self,
        agreement_view: &AgreementView,
        (record_type, newest): (RecordType, &Version<Facts>),
    ) -> Result<Option<EarlierCopy>, NodeError> {
        for version in agreement_view.ledger.earlier_versions(record_type, newest) {
            let version = version?;
            let Some(copy) = self.exchange.copy_of(&version)? else { continue };
            let subject = Subject { record_type, version: &version, newest };
            let Some(Access { entry, .. }) =
                self.exchange.access(agreement_view, subject, copy, None)?
            else {
                continue;
            };
            let record = Record::from_stored(entry.schema, &entry.text);
            let reference = record.as_ref().and_then(Record::reference).map(str::to_owned);
            return Ok(Some(EarlierCopy {
                version: version.number,
                commitment: version.commitment,
                reference,
            }));
        }
        Ok(None)
    }
}

impl PageBuilder<'_> {
    /// Fills the page from the vault's index, in the order of the search. Returns the next cursor.
    fn fill_from_index(&mut self, cursor: Option<&str>) -> Result<Option<String>, NodeError> {
        let mut search =
            Search { after: cursor.map(parse_cursor).transpose()?, ..self.search.clone() };
        let vault = &self.inner.exchange.vault;
        let lookups = self.query_terms.lookups();
        for _ in 0..MAX_VAULT_PAGES {
            let (positions, next) =
                vault.positions_of_any(&search, &lookups).map_err(vault_error)?;
            let [first, second] = in_halves(&positions, |half| self.read_matches(half));
            for (recorded, entry) in first?.into_iter().chain(second?) {
                let (newest, _) = &recorded;
                if newest.commitment != entry.commitment {
                    self.add_corrected(recorded, &entry)?;
                } else if self.includes_withdrawn || newest.withdrawn.is_none() {
                    self.add(recorded, Some(entry))?;
                }
            }
            search.after = next;
            search.limit = self.remaining_capacity();
            if search.after.is_none() || search.limit == 0 {
                break;
            }
        }
        Ok(search.after.map(format_cursor))
    }

    /// Reads the entries at `positions` that match the search, each with its record's newest
    /// version. A replaced document is included only if the search is by reference and also lists
    /// withdrawn records.
    fn read_matches(
        &self,
        positions: &[IndexPosition],
    ) -> Result<Vec<(RecordedVersion, Entry)>, NodeError> {
        let mut matches = Vec::with_capacity(positions.len());
        for entry in self.inner.exchange.vault.entries_at(positions) {
            let entry = usable_entry(entry.map(Some))?;
            let Some(entry) = entry.filter(|it| self.is_match(it)) else { continue };
            let record = RecordKey { owner: entry.member.clone(), id: entry.id };
            let newest = self
                .agreement_view
                .ledger
                .newest_with_transaction(&record.into_record_ref(self.record_type))?;
            let includes_replaced = self.includes_withdrawn && self.query_terms.is_by_reference();
            if let Some(recorded) = newest
                .filter(|(version, _)| includes_replaced || version.commitment == entry.commitment)
            {
                matches.push((recorded, entry));
            }
        }
        Ok(matches)
    }

    /// Adds a partner's corrected record to the page, without a document. Applies when this node
    /// holds `copy`, an earlier version, but not the correction. A search for the copy's reference
    /// must still find the record, so that the reader learns that the copy is outdated.
    fn add_corrected(&mut self, recorded: RecordedVersion, copy: &Entry) -> Result<(), NodeError> {
        let exchange = &self.inner.exchange;
        let correction = &recorded.0.clone();
        let newest = (self.record_type, correction);
        let is_arriving = wall_clock_ms() < correction.recorded_ms + ARRIVES_WITHIN_MS
            && exchange.basis(&self.agreement_view, newest, None)?.is_some();
        if is_arriving || exchange.copy_of(correction)?.is_some() {
            return Ok(());
        }
        let view = self.inner.record_view(&self.agreement_view, newest, recorded, None)?;
        // List the record only if its reference is still readable: an agreement may now withhold
        // it.
        if view
            .earlier_copy
            .as_ref()
            .is_some_and(|it| it.commitment == copy.commitment && it.reference.is_some())
        {
            self.records.push(view);
        }
        Ok(())
    }

    /// Fills the page with changes, in two phases. First come the versions that the ledger recorded
    /// after `since`. Then come older versions whose documents reached this node after `since`. In
    /// the second phase, the cursor is an arrival number.
    fn fill_with_changes(
        &mut self,
        since: ChangedSince,
        cursor: Option<&str>,
    ) -> Result<Option<String>, NodeError> {
        if let Some(number) = cursor.and_then(|it| it.parse().ok()) {
            return self.fill_from_arrivals(since, number);
        }
        let after: Option<RecordKey> = cursor.map(str::parse).transpose()?;
        let mut changed = Vec::new();
        let mut examined = 0;
        let mut next = None;
        self.agreement_view.ledger.each_record_after(
            self.record_type,
            None,
            after.as_ref(),
            |version| {
                examined += 1;
                if examined == MAX_EXAMINED {
                    next = Some(RecordKey::of(&version));
                }
                changed.extend((version.recorded_ms >= since.time_ms).then_some(version));
                Ok(next.is_none())
            },
        )?;
        for version in changed {
            self.add_changed(&version)?;
            if self.remaining_capacity() == 0 {
                return Ok(Some(RecordKey::of(&version).to_string()));
            }
        }
        match next {
            Some(next) => Ok(Some(next.to_string())),
            None => {
                // If `since.arrival` is above the next arrival number, the client got it from an
                // earlier vault that was lost. All arrivals in this vault are then new to the
                // client.
                let next_arrival = self.inner.exchange.vault.newest_arrival() + 1;
                self.fill_from_arrivals(
                    since,
                    since.arrival.filter(|it| *it <= next_arrival).unwrap_or(0),
                )
            }
        }
    }

    fn fill_from_arrivals(
        &mut self,
        since: ChangedSince,
        from: u64,
    ) -> Result<Option<String>, NodeError> {
        let arrivals =
            self.inner.exchange.vault.arrivals(from, MAX_EXAMINED).map_err(vault_error)?;
        for (index, arrival) in arrivals.into_iter().enumerate() {
            let record_type = self.record_type;
            let arrived_version = arrival.record;
            let arrived_since = since.arrival.is_some() || arrival.arrived_ms >= since.time_ms;
            if arrived_since && arrived_version.record_type == record_type {
                let record =
                    RecordRef { owner: arrival.owner, record_type, id: arrived_version.id };
                let newest = self.agreement_view.ledger.version(&record)?;
                let was_recorded_before = |it: &Version<Facts>| it.recorded_ms < since.time_ms;
                if let Some(version) = newest.filter(|it| {
                    it.commitment == arrived_version.commitment && was_recorded_before(it)
                }) {
                    self.add_changed(&version)?;
                }
            }
            if self.remaining_capacity() == 0 || index + 1 == MAX_EXAMINED {
                return Ok(Some((arrival.number + 1).to_string()));
            }
        }
        Ok(None)
    }

    /// Adds a changed record if it matches the search. If only an earlier version matched, the
    /// record is added without its document, so that the client drops its copy.
    fn add_changed(&mut self, version: &Version<Facts>) -> Result<(), NodeError> {
        let exchange = &self.inner.exchange;
        let record = RecordKey::of(version).into_record_ref(self.record_type);
        let Some(recorded) = self.agreement_view.ledger.newest_with_transaction(&record)? else {
            return Ok(());
        };
        let entry = exchange.readable_entry(&version.commitment)?;
        let may_use_version = exchange
            .basis(&self.agreement_view, (self.record_type, version), self.purpose)?
            .is_some();
        if entry.is_none() && may_use_version {
            // The document has not arrived yet. It is listed when it arrives.
            return Ok(());
        }
        let entry = self.matching_part(version, entry.clone(), None)?.and(entry);
        let is_shown = entry.is_some() && (may_use_version || self.purpose.is_none());
        if !is_shown && self.matched_earlier(version)? {
            self.add(recorded, None)
        } else if entry.is_some() {
            self.add(recorded, entry)
        } else {
            Ok(())
        }
    }

    fn is_match(&self, entry: &Entry) -> bool {
        (self.search.from_ms..=self.search.until_ms).contains(&entry.time_ms)
            && (self.query_terms.matches_stored(&entry.terms)
                || self.query_terms.matches(&terms_of(entry)))
    }

    /// Whether an earlier version of a record may have been returned for this search.
    fn matched_earlier(&self, version: &Version<Facts>) -> Result<bool, NodeError> {
        if version.number == 1 {
            return Ok(false);
        }
        let exchange = &self.inner.exchange;
        let newest = (self.record_type, version);
        let is_erased =
            self.agreement_view.copy_terms(&exchange.member, newest.into(), None)?.state
                == CopyState::Erased;
        if is_erased
            || self
                .agreement_view
                .ledger
                .erase_replaced_order(&RecordKey::of(version).into_record_ref(self.record_type))?
                .is_some()
        {
            // The owner is the only search term that is still known for an erased version.
            let mut owners = self.search.terms.iter().filter_map(|it| it.strip_prefix("member:"));
            return Ok(owners.all(|owner| owner == version.member));
        }
        let commitments = exchange.vault.versions(&self.search.kind, &version.member, &version.id);
        for commitment in commitments.map_err(vault_error)? {
            if self.matching_part(version, exchange.readable_entry(&commitment)?, None)?.is_some() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns the readable part of a copy, if that part matches the search. Withheld fields are
    /// not searched, because a match would disclose their content.
    fn matching_part(
        &self,
        version: &Version<Facts>,
        entry: Option<Entry>,
        purpose: Option<Purpose>,
    ) -> Result<Option<Access>, NodeError> {
        let Some(entry) = entry else { return Ok(None) };
        let access = self.inner.exchange.access(
            &self.agreement_view,
            (self.record_type, version).into(),
            entry,
            purpose,
        )?;
        Ok(access.filter(|it| self.is_match(&it.entry)))
    }

    /// Adds a record with the fields that are shared for the search's purpose. If the record
    /// matches the search only when the purpose is ignored, counts it in `excluded` instead.
    fn add(&mut self, recorded: RecordedVersion, entry: Option<Entry>) -> Result<(), NodeError> {
        let (version, _) = &recorded;
        let has_document = entry.is_some();
        let copy = self.purpose.and_then(|_| entry.clone());
        let access = self.matching_part(version, entry, self.purpose)?;
        if has_document && access.is_none() {
            self.excluded += u64::from(self.matching_part(version, copy, None)?.is_some());
        } else {
            let newest = (self.record_type, &version.clone());
            self.records.push(self.inner.record_view(
                &self.agreement_view,
                newest,
                recorded,
                access,
            )?);
        }
        Ok(())
    }

    fn remaining_capacity(&self) -> usize {
        self.search.limit.saturating_sub(self.records.len())
    }
}

/// Applies `work` to the two halves of a list; on two threads if the list is long.
fn in_halves<T: Sync, R: Send>(items: &[T], work: impl Fn(&[T]) -> R + Sync) -> [R; 2] {
    let (first, second) = items.split_at(items.len() / 2);
    thread::scope(|scope| {
        let helper = match items.len() >= MIN_PARALLEL_RECORDS {
            true => thread::Builder::new().spawn_scoped(scope, || work(second)).ok(),
            false => None,
        };
        let first = work(first);
        match helper {
            Some(helper) => [first, helper.join().unwrap_or_else(|panic| resume_unwind(panic))],
            None => [first, work(second)],
        }
    })
}

fn format_cursor(IndexPosition { time_ms, commitment_prefix }: IndexPosition) -> String {
    format!("{time_ms}-{:016x}", u64::from_be_bytes(commitment_prefix))
}

fn parse_cursor(cursor: &str) -> Result<IndexPosition, NodeError> {
    let position = cursor.split_once('-').and_then(|(time_ms, prefix_hex)| {
        let commitment_prefix = u64::from_str_radix(prefix_hex, 16).ok()?.to_be_bytes();
        Some(IndexPosition { time_ms: time_ms.parse().ok()?, commitment_prefix })
    });
    position.ok_or_else(bad_cursor)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn in_halves_preserves_item_order() {
        for length in [0, 1, MIN_PARALLEL_RECORDS - 1, MIN_PARALLEL_RECORDS + 1] {
            let items: Vec<usize> = (0..length).collect();
            assert_eq!(in_halves(&items, |half| half.to_vec()).concat(), items);
        }
    }
}
