//! Keeps expired records from being filed again, and raises the cutoffs of this member's records.

use std::{thread::sleep, time::Duration};

use precinto_exchange::IdKeys;
use precinto_ports::{Comparison, FilingError, NodeError, RecordVerdict, Submission, codes};
use precinto_protocol::{
    aeo::Date,
    agreements::{
        self, RecordRef,
        retention::{DATE_DOCUMENTS, EXPIRE, Expire, MAX_DATED, ValidityEnds},
    },
    cbor,
    limits::MAX_CLOCK_AHEAD_MS,
    records::{Month, RecordId, Version, WithdrawalReason},
};
use precinto_records::{Facts, Fault, Problem, Record, RecordType};
use serde_json::Value;

use super::Inner;
use crate::node::{
    health::clock::wall_clock_ms,
    services::ledger_state::{LedgerState, last_month},
};

/// Pause between two calls that date documents, so that users' transactions get their turn.
const DATING_PAUSE: Duration = Duration::from_millis(50);

/// Returns the last month of a trade document's validity: the later one of those in its record and
/// in the issued document.
pub(super) fn validity_end(
    ledger: &LedgerState,
    document: &Value,
) -> Result<Option<Month>, NodeError> {
    let digest = document["file"]["sha256"].as_str().and_then(|it| it.parse().ok());
    let issued = digest.map(|it| ledger.issued_document(&it)).transpose()?.flatten();
    let stated = document["valid_until"].as_str().and_then(Date::parse);
    Ok(stated.max(issued.and_then(|it| it.valid_until)).map(Month::of))
}

/// Returns the month from which a document's period counts, if the document states it.
fn stated_month(ledger: &LedgerState, record: &Record) -> Result<Option<Month>, NodeError> {
    match record.facts() {
        Some(Facts::Control(facts)) => Ok(Some(facts.month)),
        Some(Facts::Document(_)) => validity_end(ledger, record.value()),
        _ => Ok(None),
    }
}

/// Returns the refusal of a document whose verdict is [`RecordVerdict::Expired`].
pub(super) fn expired_error(id: RecordId) -> NodeError {
    let message = format!("the retention period of record {id} has ended");
    NodeError::new(codes::RECORD_EXPIRED, message)
}

/// Refuses to erase a record that is held, or any of its versions.
pub(super) fn check_not_held(ledger: &LedgerState, record: &RecordRef) -> Result<(), NodeError> {
    let message = "the record is held, so none of its versions may be erased";
    if ledger.is_held(record)? { Err(NodeError::new(codes::RECORD_HELD, message)) } else { Ok(()) }
}

impl Inner {
    /// Compares a document with the member's cutoff. Returns `None` if the cutoff does not concern
    /// the document. Refuses a document that must neither be filed nor skipped in silence.
    pub(super) fn compare_with_cutoff(
        &self,
        ledger: &LedgerState,
        record: &Record,
        current: Option<&Version<Facts>>,
        submitted: Option<&Submission>,
    ) -> Result<Option<Comparison>, FilingError> {
        let record_type = record.schema().record_type;
        let member = &self.exchange.member;
        let Some(cutoff) = ledger.last_cutoff(member, record_type)?.map(|it| it.month) else {
            return Ok(None);
        };
        let newest_version = current.map_or(0, |it| it.number);
        let verdict =
            |verdict| Ok(Some(Comparison { verdict, newest_version, ..Default::default() }));
        let refuse = |pointer: &str, hint| {
            let problem = Problem { pointer: pointer.into(), code: Fault::Contradiction, hint };
            Err(FilingError::Invalid(vec![problem]))
        };
        let is_old = stated_month(ledger, record)?.map(|it| it < cutoff);
        let Some(current) = current else {
            return if is_old == Some(true) { verdict(RecordVerdict::Expired) } else { Ok(None) };
        };
        let newest = (record_type, current);
        let is_covered = ledger.covering_cutoff(newest.into())?.is_some();
        if !is_covered && is_old != Some(true) {
            return Ok(None);
        }
        if let Facts::Details(details) = &current.facts
            && current.withdrawn.is_none()
            && let Some(authorization) = ledger.authorization(member, &details.number)?
            && last_month(&authorization).is_none_or(|it| it >= cutoff)
        {
            // The authorization was renewed, and needs its details again.
            return verdict(RecordVerdict::Correction);
        }
        let date_field =
            if record_type == RecordType::Document { "/valid_until" } else { "/controlled" };
        if ledger.has_expired(member, newest)? {
            if is_old != Some(false) {
                return verdict(RecordVerdict::Expired);
            }
            let hint = format!(
                "is not before {cutoff}, but the reference belongs to an expired record: file the \
                 document under another reference"
            );
            return refuse(date_field, hint);
        }
        let stored = self.stored_document(&current.commitment)?;
        let is_unchanged =
            stored.zip(submitted).is_some_and(|(it, new)| new.changes_from(&it).is_empty());
        match (is_unchanged || current.withdrawn.is_some(), is_covered) {
            (true, _) => Ok(None),
            (false, true) => refuse(
                "",
                "changes a record that is held beyond its retention period, and must stay as it is"
                    .into(),
            ),
            (false, false) => refuse(
                date_field,
                format!("is before {cutoff}, so the correction would make the record expire"),
            ),
        }
    }

    /// Whether the member's record with this reference has expired.
    pub(super) fn has_expired_reference(
        &self,
        keys: &IdKeys,
        record_type: RecordType,
        reference: &str,
    ) -> Result<bool, NodeError> {
        let ledger = self.ledger()?;
        let newest = self.exchange.locate((&ledger, keys), record_type, reference)?.version;
        newest.map_or(Ok(false), |it| ledger.has_expired(&it.member, (record_type, &it)))
    }

    /// Returns the cutoffs of this member that are due by this node's clock. The contract accepts
    /// each only if the ledger's time agrees.
    pub(super) fn due_cutoffs(&self) -> Result<Vec<(RecordType, Month)>, NodeError> {
        // Allow for a leader whose clock is slightly behind.
        let now_ms = wall_clock_ms().saturating_sub(MAX_CLOCK_AHEAD_MS);
        let retentions = self.ledger()?.retentions()?.into_iter();
        let own = retentions.filter(|it| it.owner == self.exchange.member);
        Ok(own.filter_map(|it| Some((it.record_type, it.due_cutoff(now_ms)?))).collect())
    }

    /// Returns those of the member's control results that a cutoff at `month` would erase.
    pub(super) fn expiring_results(
        &self,
        month: Month,
        ids: Vec<RecordId>,
    ) -> Result<Vec<RecordId>, NodeError> {
        let ledger = self.ledger()?;
        let mut expiring = Vec::new();
        for id in ids {
            let record = self.own_record_ref(RecordType::ControlResult, id);
            let Some(version) = ledger.version(&record)? else { continue };
            let newest = (record.record_type, &version);
            let would_expire = ledger.record_month(newest)?.is_some_and(|it| it < month)
                && version.withdrawn != Some(WithdrawalReason::Rights)
                && !ledger.is_held(&record)?
                && !ledger.has_expired(&record.owner, newest)?;
            expiring.extend(would_expire.then_some(id));
        }
        Ok(expiring)
    }

    /// Submits the next calls on the way to a cutoff. Trade documents are dated first, so the
    /// caller repeats this until the cutoff is on the ledger.
    pub(super) fn raise_cutoff(
        &self,
        record_type: RecordType,
        month: Month,
    ) -> Result<(), NodeError> {
        let submit = |method, args| self.exchange.calls.submit(agreements::CONTRACT, method, args);
        let ValidityEnds(undated) = match record_type {
            RecordType::Document => self.undated_documents(month)?,
            _ => ValidityEnds(Vec::new()),
        };
        if undated.is_empty() {
            submit(EXPIRE, cbor::encode(&Expire { record_type, month }));
        }
        for page in undated.chunks(MAX_DATED) {
            submit(DATE_DOCUMENTS, cbor::encode(&ValidityEnds(page.to_vec())));
            sleep(DATING_PAUSE);
        }
        Ok(())
    }

    /// Returns the trade documents that a cutoff at `month` would treat wrongly without the end of
    /// their validity. No other document's validity is published.
    fn undated_documents(&self, month: Month) -> Result<ValidityEnds, NodeError> {
        let ledger = self.ledger()?;
        let member = &self.exchange.member;
        let mut undated = Vec::new();
        ledger.each_record(RecordType::Document, member, |version| {
            let newest = (RecordType::Document, &version);
            let is_erased = version.withdrawn == Some(WithdrawalReason::Rights);
            if is_erased
                || ledger.covering_cutoff(newest.into())?.is_some()
                || ledger.validity_end(member, &version.commitment)?.is_some()
            {
                return Ok(());
            }
            let is_filed_before = ledger.record_month(newest)?.is_some_and(|it| it < month);
            let Some(document) = self.stored_document(&version.commitment)? else {
                let may_arrive =
                    version.withdrawn.is_none() && !self.exchange.is_lost(newest.0, &version);
                if is_filed_before && may_arrive {
                    let message = format!(
                        "this node lacks the document of record {}, and cannot tell whether it is still valid",
                        version.id
                    );
                    return Err(NodeError::new(codes::NOT_CAUGHT_UP, message).retryable());
                }
                return Ok(());
            };
            let end = validity_end(&ledger, &document)?.filter(|it| (*it < month) != is_filed_before);
            undated.extend(end.map(|it| (version.commitment, it)));
            Ok(())
        })?;
        Ok(ValidityEnds(undated))
    }
}
