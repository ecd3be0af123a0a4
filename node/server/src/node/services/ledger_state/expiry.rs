//! Decides which records have expired under their owner's retention period.
//!
//! A cutoff *covers* a record if the record's month, as the ledger showed it at the time of the
//! cutoff, precedes the cutoff's month. Nothing that is recorded later changes that answer. An
//! expired record therefore never returns, and records expire only at cutoffs.
//!
//! | Type | The record's month |
//! |---|---|
//! | Control result | The month of the control |
//! | Scan | The month in which the newest document was filed |
//! | Trade document | The last month of its validity, or else as for a scan |
//! | Operator details | As for a scan, but no earlier than the end of the authorization |
//!
//! A cutoff also covers the versions that are filed after it, except those of operator details,
//! which a renewed authorization needs again.

use std::sync::Arc;

use precinto_execution::StateView;
use precinto_ports::NodeError;
use precinto_protocol::{
    aeo::{AeoStatus, Authorization, Date},
    agreements::{
        self, RecordRef,
        retention::{
            CUTOFF, Cutoff, DECLARED, DECLARED_EVER, ExpiryDeclaration, HOLD, Hold, RETENTION,
            Retention, VALIDITY, ValidityEnd,
        },
    },
    hash::Hash,
    identity::MemberId,
    records::{Month, Version},
    state::StateKey,
};
use precinto_records::{Facts, RecordType};

use super::{LedgerState, RecordKey, or_internal, try_key};
use crate::node::services::exchange::Subject;

/// The cutoffs of one owner and type.
pub(super) struct Cutoffs {
    owner: MemberId,
    record_type: RecordType,
    /// The cutoffs, oldest first.
    all: Vec<Cutoff>,
    /// Whether the owner has ever held a record of the type.
    has_holds: bool,
}

/// The facts from which a record's month follows, each with the ledger time of its recording.
struct Timeline {
    /// The record's documents, newest first.
    filings: Vec<Filing>,
    /// For operator details: the authorization's last month after each change, oldest first.
    authorization_ends: Vec<(u64, Option<Month>)>,
}

struct Filing {
    recorded_ms: u64,
    month: Month,
    validity_end: Option<ValidityEnd>,
}

impl Timeline {
    /// Returns the record's month as the ledger showed it at a time. Returns `None` if the record
    /// did not exist yet, or its authorization had no end.
    fn month_at(&self, time_ms: u64) -> Option<Month> {
        let filing = self.filings.iter().find(|it| it.recorded_ms <= time_ms)?;
        let validity_end = filing.validity_end.filter(|it| it.recorded_ms <= time_ms);
        let month = validity_end.map_or(filing.month, |it| it.month);
        match self.authorization_ends.iter().rfind(|(recorded_ms, _)| *recorded_ms <= time_ms) {
            Some((_, end)) => end.map(|end| end.max(month)),
            None => Some(month),
        }
    }
}

fn month_of(time_ms: u64) -> Month {
    Month::of(Date::of_ms(time_ms))
}

/// Returns the month in which an authorization ends or has ended, if it has an end.
pub(in crate::node) fn last_month(authorization: &Authorization) -> Option<Month> {
    let ended_ms = match authorization.status {
        AeoStatus::Valid | AeoStatus::Suspended => None,
        AeoStatus::Revoked | AeoStatus::Withdrawn => Some(authorization.effective_ms),
        // An annulment reaches back to the grant, but the case ends only with the decision.
        AeoStatus::Annulled => Some(authorization.recorded_ms),
    };
    authorization.terms.valid_until.map(Month::of).into_iter().chain(ended_ms.map(month_of)).min()
}

impl LedgerState {
    /// Returns the cutoff at which `holder`'s copy of a version expired. A hold delays that only
    /// for the owner.
    pub(in crate::node) fn expiry(
        &self,
        holder: &str,
        subject @ Subject { record_type, newest, .. }: Subject<'_>,
    ) -> Result<Option<Cutoff>, NodeError> {
        let Some(first) = self.covering_cutoff(subject)? else { return Ok(None) };
        let cutoffs = self.cutoffs(&newest.member, record_type)?;
        if holder != newest.member || !cutoffs.has_holds {
            return Ok(Some(first));
        }
        let hold = self.hold(&RecordKey::of(newest).into_record_ref(record_type))?;
        let mut later = cutoffs.all.iter().filter(|it| it.month >= first.month);
        Ok(later.find(|it| hold.as_ref().is_none_or(|hold| !hold.covers(it))).copied())
    }

    /// Whether `holder`'s copy of a record's newest version has expired.
    pub(in crate::node) fn has_expired(
        &self,
        holder: &str,
        newest: (RecordType, &Version<Facts>),
    ) -> Result<bool, NodeError> {
        Ok(self.expiry(holder, newest.into())?.is_some())
    }

    /// Returns the first cutoff that covers a version, whether or not the record is held.
    pub(in crate::node) fn covering_cutoff(
        &self,
        Subject { record_type, version, newest }: Subject<'_>,
    ) -> Result<Option<Cutoff>, NodeError> {
        let cutoffs = self.cutoffs(&newest.member, record_type)?;
        let Some(first) = cutoffs.all.first() else { return Ok(None) };
        let mut from_ms = first.time_ms;
        if record_type == RecordType::Aeo {
            from_ms = from_ms.max(self.filing_of(record_type, version)?.recorded_ms);
        }
        // The caller may have its version from an event, which a correction has since followed.
        let current = self.version(&RecordKey::of(newest).into_record_ref(record_type))?;
        let timeline = self.timeline(record_type, current.as_ref().unwrap_or(newest), from_ms)?;
        let covers = |cutoff: &&Cutoff| {
            cutoff.time_ms >= from_ms
                && timeline.month_at(cutoff.time_ms).is_some_and(|it| it < cutoff.month)
        };
        Ok(cutoffs.all.iter().find(covers).copied())
    }

    /// Returns the month with which the next cutoff would be compared; `None` for the details of an
    /// authorization without an end.
    pub(in crate::node) fn record_month(
        &self,
        (record_type, newest): (RecordType, &Version<Facts>),
    ) -> Result<Option<Month>, NodeError> {
        Ok(self.timeline(record_type, newest, u64::MAX)?.month_at(u64::MAX))
    }

    /// Reads the timeline of a record, which is complete from `from_ms` on.
    fn timeline(
        &self,
        record_type: RecordType,
        newest: &Version<Facts>,
        from_ms: u64,
    ) -> Result<Timeline, NodeError> {
        let mut filings = Vec::new();
        let mut version = self.filing_of(record_type, newest)?;
        loop {
            let Version { recorded_ms, number, commitment, .. } = version;
            let (month, validity_end) = match &version.facts {
                Facts::Control(facts) => (facts.month, None),
                Facts::Document(_) => {
                    (month_of(recorded_ms), self.validity_end(&newest.member, &commitment)?)
                }
                _ => (month_of(recorded_ms), None),
            };
            filings.push(Filing { recorded_ms, month, validity_end });
            if number == 1 || recorded_ms <= from_ms {
                break;
            }
            let record = RecordKey::of(newest).into_record_ref(record_type);
            let Some((previous, _)) = self.version_by_number(&record, number - 1)? else { break };
            version = self.filing_of(record_type, &previous)?;
        }
        let mut authorization_ends = Vec::new();
        if let Facts::Details(details) = &newest.facts
            && let Some(latest) = self.authorization(&newest.member, &details.number)?
        {
            authorization_ends = match latest.recorded_ms <= from_ms {
                true => vec![(latest.recorded_ms, last_month(&latest))],
                false => Vec::from_iter(
                    self.authorization_history(&latest)?
                        .iter()
                        .map(|it| (it.recorded_ms, last_month(&it.transition.authorization))),
                ),
            };
        }
        Ok(Timeline { filings, authorization_ends })
    }

    fn cutoffs(&self, owner: &str, record_type: RecordType) -> Result<Arc<Cutoffs>, NodeError> {
        let mut cache = self.cutoffs.lock();
        if let Some(cached) =
            cache.iter().find(|it| it.record_type == record_type && it.owner == owner)
        {
            return Ok(cached.clone());
        }
        let mut all: Vec<Cutoff> = self.retention_values(CUTOFF, owner, record_type)?;
        all.sort_unstable_by_key(|it| it.month);
        let mut has_holds = false;
        if let Some(holds) = self.retention_key(HOLD, owner, &[&[record_type as u8]])?
            && !all.is_empty()
        {
            has_holds = !or_internal(self.state.scan(&holds, None, 1))?.is_empty();
        }
        let cutoffs = Arc::new(Cutoffs { owner: owner.into(), record_type, all, has_holds });
        cache.push(cutoffs.clone());
        Ok(cutoffs)
    }

    /// Returns the newest cutoff of an owner's records of a type.
    pub(in crate::node) fn last_cutoff(
        &self,
        owner: &str,
        record_type: RecordType,
    ) -> Result<Option<Cutoff>, NodeError> {
        Ok(self.cutoffs(owner, record_type)?.all.last().copied())
    }

    /// Returns every retention period that a member has ever proposed, as it was last stored.
    pub(in crate::node) fn retentions(&self) -> Result<Vec<Retention>, NodeError> {
        let contract = self.contract_id(agreements::CONTRACT)?;
        let prefix = contract.and_then(|it| try_key(it, &[RETENTION]));
        prefix.map_or(Ok(Vec::new()), |it| self.values_under(&it))
    }

    /// Returns a record's last hold, which may be released.
    pub(in crate::node) fn hold(&self, record: &RecordRef) -> Result<Option<Hold>, NodeError> {
        let RecordRef { owner, record_type, id } = record;
        let key = self.retention_key(HOLD, owner, &[&[*record_type as u8], &id.0])?;
        key.map_or(Ok(None), |it| self.value(&it))
    }

    /// Whether a record has a hold that is not released.
    pub(in crate::node) fn is_held(&self, record: &RecordRef) -> Result<bool, NodeError> {
        Ok(self.hold(record)?.is_some_and(|it| it.released_ms.is_none()))
    }

    /// Returns the holds of an owner's records of a type, including the released ones.
    pub(in crate::node) fn holds(
        &self,
        owner: &str,
        record_type: RecordType,
    ) -> Result<Vec<Hold>, NodeError> {
        self.retention_values(HOLD, owner, record_type)
    }

    /// Returns each node's newest declaration for the cutoffs of an owner and type.
    pub(in crate::node) fn expiry_declarations(
        &self,
        owner: &str,
        record_type: RecordType,
    ) -> Result<Vec<ExpiryDeclaration>, NodeError> {
        self.retention_values(DECLARED, owner, record_type)
    }

    /// Returns each node's first declaration of a cutoff at which its copy of a record had expired.
    pub(in crate::node) fn declarations_of_expiry(
        &self,
        newest @ (record_type, version): (RecordType, &Version<Facts>),
    ) -> Result<Vec<ExpiryDeclaration>, NodeError> {
        let mut first = Vec::new();
        for ExpiryDeclaration { owner, holder, node, .. } in
            self.expiry_declarations(&version.member, record_type)?
        {
            let Some(cutoff) = self.expiry(&holder, newest.into())? else { continue };
            let of_node: [&[u8]; 3] =
                [&[record_type as u8], holder.as_bytes(), &node.to_be_bytes()];
            let Some(prefix) = self.retention_key(DECLARED_EVER, &owner, &of_node)? else {
                continue;
            };
            let all: Vec<ExpiryDeclaration> = self.values_under(&prefix)?;
            first.extend(
                all.into_iter().filter(|it| it.cutoff >= cutoff.month).min_by_key(|it| it.cutoff),
            );
        }
        Ok(first)
    }

    /// Returns the end of a trade document's validity, if its owner has recorded it.
    pub(in crate::node) fn validity_end(
        &self,
        owner: &str,
        commitment: &Hash,
    ) -> Result<Option<ValidityEnd>, NodeError> {
        let key = self.retention_key(VALIDITY, owner, &[commitment.as_bytes()])?;
        key.map_or(Ok(None), |it| self.value(&it))
    }

    fn retention_values<T: minicbor::Encode<()> + for<'b> minicbor::Decode<'b, ()>>(
        &self,
        kind: &[u8],
        owner: &str,
        record_type: RecordType,
    ) -> Result<Vec<T>, NodeError> {
        let prefix = self.retention_key(kind, owner, &[&[record_type as u8]])?;
        prefix.map_or(Ok(Vec::new()), |it| self.values_under(&it))
    }

    fn retention_key(
        &self,
        kind: &[u8],
        owner: &str,
        rest: &[&[u8]],
    ) -> Result<Option<StateKey>, NodeError> {
        let components = [&[kind, owner.as_bytes()], rest].concat();
        Ok(self.contract_id(agreements::CONTRACT)?.and_then(|it| try_key(it, &components)))
    }
}
