//! Reports the members' retention periods, counts this member's records by age, and checks a
//! supervisor's change of a period or a hold.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::{Duration, Instant},
};

use precinto_ports::{
    ExpiryProgress, NodeError, OfficerCall, RecordAges, RetentionChange, RetentionState, codes,
};
use precinto_protocol::{
    agreements::{
        self,
        retention::{
            Cutoff, EXPIRING_TYPES, Hold, Retention, SET_HOLD, SET_PERIOD, SetHold, SetPeriod,
        },
    },
    cbor,
    records::WithdrawalReason,
};
use precinto_records::RecordType;
use tokio::sync::Mutex;

use super::{
    Inner, RecordService,
    approval::unknown_record,
    expiring::{expired_error, validity_end},
};
use crate::node::{
    health::clock::wall_clock_ms, port::internal, services::ledger_state::LedgerState,
};

/// A count that took longer than this is reused although new records may have been filed.
const SLOW_COUNT: Duration = Duration::from_secs(1);

/// Lifetime of a slow count, as a multiple of its duration.
const LIFETIME_FACTOR: u32 = 50;

/// The last count of each type.
#[derive(Default)]
pub(super) struct CountedAges(Arc<Mutex<BTreeMap<RecordType, Count>>>);

struct Count {
    ages: Arc<RecordAges>,
    ledger_ms: u64,
    cutoff_and_holds: (Option<Cutoff>, Vec<Hold>),
    /// The end of the count's lifetime, if it was slow.
    reused_until: Option<Instant>,
}

/// Omits the holds that protect nothing: an erasure or a cutoff reached the ledger just before the
/// hold, or an erasure followed its release.
fn without_gone_records(ledger: &LedgerState, holds: Vec<Hold>) -> Result<Vec<Hold>, NodeError> {
    let mut protecting = Vec::new();
    for hold in holds {
        if let Some(newest) = ledger.version(&hold.record)?
            && newest.withdrawn != Some(WithdrawalReason::Rights)
            && !ledger.has_expired(&newest.member, (hold.record.record_type, &newest))?
        {
            protecting.push(hold);
        }
    }
    Ok(protecting)
}

impl RecordService {
    /// Counts the member's records of a type. The count continues if the request is cancelled, so
    /// that a repeated request finds it.
    pub(super) async fn count_ages(
        &self,
        record_type: RecordType,
    ) -> Result<Arc<RecordAges>, NodeError> {
        self.0.exchange.check_can_show_own_records().await?;
        let mut counts = self.0.counted_ages.0.clone().lock_owned().await;
        let this = self.clone();
        let count =
            async move { this.blocking(move |it| it.recount(&mut counts, record_type)).await };
        tokio::spawn(count).await.map_err(|error| internal(&error.into()))?
    }
}

impl Inner {
    fn recount(
        &self,
        counts: &mut BTreeMap<RecordType, Count>,
        record_type: RecordType,
    ) -> Result<Arc<RecordAges>, NodeError> {
        let start = Instant::now();
        let ledger = self.ledger()?;
        let member = &self.exchange.member;
        let ledger_ms = ledger.time_ms()?;
        let cutoff_and_holds =
            (ledger.last_cutoff(member, record_type)?, ledger.holds(member, record_type)?);
        if let Some(last) = counts.get(&record_type)
            && last.cutoff_and_holds == cutoff_and_holds
            && (last.ledger_ms == ledger_ms || last.reused_until.is_some_and(|it| start < it))
        {
            return Ok(last.ages.clone());
        }
        let ages = Arc::new(self.count_by_age(&ledger, record_type, &cutoff_and_holds.1)?);
        let duration = start.elapsed();
        let reused_until = (duration > SLOW_COUNT).then(|| start + duration * LIFETIME_FACTOR);
        counts.insert(
            record_type,
            Count { ages: ages.clone(), ledger_ms, cutoff_and_holds, reused_until },
        );
        Ok(ages)
    }

    fn count_by_age(
        &self,
        ledger: &LedgerState,
        record_type: RecordType,
        holds: &[Hold],
    ) -> Result<RecordAges, NodeError> {
        let member = &self.exchange.member;
        let open_holds = holds.iter().filter(|it| it.released_ms.is_none());
        let held = BTreeSet::from_iter(open_holds.map(|it| it.record.id));
        let mut ages = RecordAges::default();
        ledger.each_record(record_type, member, |version| {
            let newest = (record_type, &version);
            if version.withdrawn == Some(WithdrawalReason::Rights) {
                return Ok(());
            }
            if ledger.has_expired(member, newest)? {
                ages.expired += 1;
                return Ok(());
            }
            let mut month = ledger.record_month(newest)?;
            if record_type == RecordType::Document
                && ledger.validity_end(member, &version.commitment)?.is_none()
                && let Some(document) = self.stored_document(&version.commitment)?
            {
                month = validity_end(ledger, &document)?.or(month);
            }
            *match month {
                Some(month) if held.contains(&version.id) => {
                    ages.held_by_month.entry(month).or_default()
                }
                Some(month) => ages.by_month.entry(month).or_default(),
                None => &mut ages.endless,
            } += 1;
            Ok(())
        })?;
        Ok(ages)
    }

    /// Returns the member's own period for a type, as it is now.
    pub(super) fn own_retention(
        &self,
        ledger: &LedgerState,
        record_type: RecordType,
    ) -> Result<Retention, NodeError> {
        let member = &self.exchange.member;
        let mut stored = ledger.retentions()?.into_iter();
        let own = stored.find(|it| it.owner == *member && it.record_type == record_type);
        let own = own.unwrap_or_else(|| Retention::new(member.clone(), record_type));
        Ok(own.settled(ledger.time_ms()?.max(wall_clock_ms())))
    }

    /// Returns the member's own periods, and then those that other members have ever proposed.
    pub(super) fn retention_states(&self) -> Result<Vec<RetentionState>, NodeError> {
        let ledger = self.ledger()?;
        let now_ms = ledger.time_ms()?.max(wall_clock_ms());
        let others = ledger.retentions()?.into_iter().filter(|it| it.owner != self.exchange.member);
        let state = |retention: Retention| {
            let mut holds = ledger.holds(&retention.owner, retention.record_type)?;
            holds.retain(|hold| {
                hold.released_ms.is_none() || retention.cutoff.is_some_and(|it| hold.covers(&it))
            });
            let holds = without_gone_records(&ledger, holds)?;
            Ok(RetentionState {
                nodes: self.expiry_progress(&ledger, &retention)?,
                holds,
                retention,
            })
        };
        let own = EXPIRING_TYPES.into_iter().map(|it| self.own_retention(&ledger, it));
        own.chain(others.map(|it| Ok(it.settled(now_ms)))).map(|it| state(it?)).collect()
    }

    /// Returns the nodes that have declared a cutoff, and those that may hold records: the
    /// owner's, and those of each member that has signed an agreement with the owner for the type.
    fn expiry_progress(
        &self,
        ledger: &LedgerState,
        Retention { owner, record_type, cutoff, .. }: &Retention,
    ) -> Result<Vec<ExpiryProgress>, NodeError> {
        if cutoff.is_none() {
            return Ok(Vec::new());
        }
        let signed = ledger.agreements(owner)?;
        let sharing = signed.as_signed().iter().filter(|agreement| {
            agreement.terms.shares.iter().any(|it| it.record_type == *record_type)
        });
        let signers = sharing.flat_map(|it| &it.parties).filter(|it| it.signed_ms.is_some());
        let holders = BTreeSet::from_iter(signers.map(|it| &it.member).chain([owner]));
        let declarations = ledger.expiry_declarations(owner, *record_type)?;
        let nodes = self.exchange.nodes.borrow().clone();
        let progress = nodes.iter().filter_map(|node| {
            let declaration =
                declarations.iter().find(|it| it.holder == node.member && it.node == node.id);
            (holders.contains(&node.member) || declaration.is_some()).then(|| ExpiryProgress {
                member: node.member.clone(),
                node: node.id,
                is_retired: !node.is_active(),
                declaration: declaration.cloned(),
            })
        });
        Ok(progress.collect())
    }

    /// Checks a supervisor's change, and returns its call.
    pub(super) fn retention_call(&self, change: RetentionChange) -> Result<OfficerCall, NodeError> {
        let ledger = self.ledger()?;
        if !ledger.has_agreements_method(SET_PERIOD)? {
            let message = "this channel's contract `agreements` has no retention periods yet";
            return Err(NodeError::new(codes::CONTRACT_OUTDATED, message));
        }
        let (method, args) = match change {
            RetentionChange::Period(period) => {
                self.check_period(&ledger, period)?;
                (SET_PERIOD, cbor::encode(&period))
            }
            RetentionChange::Hold(hold) => {
                self.check_hold(&ledger, hold)?;
                (SET_HOLD, cbor::encode(&hold))
            }
        };
        Ok(OfficerCall { contract: agreements::CONTRACT.into(), method: method.into(), args })
    }

    /// Refuses a new or shorter period while a sibling would keep and show the expired records.
    fn check_period(
        &self,
        ledger: &LedgerState,
        SetPeriod { record_type, months }: SetPeriod,
    ) -> Result<(), NodeError> {
        let retention = self.own_retention(ledger, record_type)?;
        match months.is_some_and(|it| retention.is_shortened_by(it)) {
            true => self.exchange.siblings.check_release("would keep expired records"),
            false => Ok(()),
        }
    }

    fn check_hold(&self, ledger: &LedgerState, hold: SetHold) -> Result<(), NodeError> {
        let SetHold { record_type, id, is_held } = hold;
        let record = self.own_record_ref(record_type, id);
        let hint = "Check the id and the type. A member can hold only its own records.";
        let newest = ledger.version(&record)?.ok_or_else(|| unknown_record(id).with_hint(hint))?;
        if !is_held {
            let message = format!("record {id} was never held");
            let never_held = || NodeError::new(codes::UNKNOWN_RECORD, message);
            return ledger.hold(&record)?.map(drop).ok_or_else(never_held);
        }
        if ledger.has_expired(&record.owner, (record_type, &newest))? {
            return Err(expired_error(id).with_hint("A hold cannot bring an expired record back."));
        }
        if newest.withdrawn == Some(WithdrawalReason::Rights) {
            let message = format!("record {id} was withdrawn (rights), and is erased");
            return Err(NodeError::new("record-withdrawn", message));
        }
        Ok(())
    }
}
