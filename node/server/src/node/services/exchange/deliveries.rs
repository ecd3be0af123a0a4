//! Counters of deliveries and of outstanding erasures.
//!
//! Records with the same status at every partner form a class. There are few classes, so a report
//! adds up classes instead of reading records.

use std::{collections::BTreeMap, sync::Arc};

use precinto_exchange::DeliveryEntry;
use precinto_ports::{Deliveries, NodeError, OutstandingErasures, Partner, UnerasedRecord};
use precinto_protocol::{
    agreements::Grant,
    identity::{MemberId, NodeId},
    records::{RecordId, Version, WithdrawalReason},
};
use precinto_records::{FILEABLE_TYPES, Facts, RecordType};

use super::{AgreementView, Exchange, holders::Erasures, vault_error};
use crate::node::services::{
    cursor::RecordKey,
    follower::{Recheck, Schedule, Tracker},
    record_map::RecordMap,
};

/// Maximum number of records listed per member when outstanding erasures or lost records are
/// reported.
pub(super) const MAX_LISTED: usize = 20;

/// The status of a record at one partner, under one agreement.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Delivery {
    partner: MemberId,
    agreement: String,
    state: State,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum State {
    /// This member's record, whose newest version has not been sent to the partner.
    Unsent,
    /// Sent, but not yet acknowledged.
    Sent,
    /// The partner acknowledged the delivery with an error code.
    Refused,
    /// The partner has received and verified the record.
    Verified,
    /// A partner's record that this node holds.
    Held,
    /// A partner's record that this node is entitled to, but does not hold.
    Missing,
}

/// The deliveries that the records of one class have in common. Every record stores one such
/// pointer, so its size matters: an `Arc<[Delivery]>` would be twice as large as this
/// `Arc<Vec<_>>`.
type Class = Arc<Vec<Delivery>>;

/// The key of a record among the records of one owner.
type Key = (RecordType, RecordId);

/// The records of one class.
#[derive(Default)]
struct Tally {
    count: u64,
    /// Number of records for each time at which the ledger recorded them. Filled only for a class
    /// with an outstanding delivery.
    counts_by_time: BTreeMap<u64, u64>,
}

#[derive(Default)]
pub(super) struct Counters {
    classes: BTreeMap<Class, Tally>,
    /// Class and recorded time of each shared record, by owner and type.
    records: BTreeMap<(MemberId, RecordType), RecordMap<(Class, u64)>>,
    /// Maps each partner to the records of this member that the partner still has to erase, and
    /// each record to the time at which its erasure became due.
    unerased: BTreeMap<MemberId, BTreeMap<Key, u64>>,
}

impl Tracker for Counters {
    const NAME: &str = "deliveries";
    const TYPES: &[RecordType] = &FILEABLE_TYPES;
    const FOLLOWS_DELIVERIES: bool = true;

    fn relevant_nodes(exchange: &Exchange) -> Vec<NodeId> {
        exchange.nodes.borrow().iter().filter(|it| it.is_active()).map(|it| it.id).collect()
    }

    fn reconsider(
        &mut self,
        exchange: &Exchange,
        agreement_view: &AgreementView,
        (record_type, versions): (RecordType, &[Version<Facts>]),
    ) -> Result<Schedule, NodeError> {
        let mut schedule = Schedule::new();
        for (index, version) in versions.iter().enumerate() {
            let end_ms = self.count_record(exchange, agreement_view, (record_type, version))?;
            schedule.extend(end_ms.map(|it| (index, Recheck::At(it))));
        }
        Ok(schedule)
    }
}

impl Counters {
    /// Counts the newest version of a record. Returns the time at which the shortest of its
    /// retention periods ends.
    fn count_record(
        &mut self,
        exchange: &Exchange,
        agreement_view: &AgreementView,
        (record_type, version): (RecordType, &Version<Facts>),
    ) -> Result<Option<u64>, NodeError> {
        let key = (record_type, version.id);
        let is_own = version.member == exchange.member;
        let grants = receiver_grants(exchange, agreement_view, record_type, version)?;
        let record = RecordKey::of(version).into_record_ref(record_type);
        // A partner can owe an erasure in three cases: the record holds an operator's details,
        // which can need the operator's consent; the record is withdrawn; or the erasure of its
        // replaced versions was ordered.
        let partners_may_owe_erasure = is_own
            && (record_type == RecordType::Aeo
                || version.withdrawn.is_some()
                || (version.number > 1
                    && agreement_view.ledger.erase_replaced_order(&record)?.is_some()));
        let mut holders = Vec::new();
        if partners_may_owe_erasure || (is_own && !grants.is_empty()) {
            holders =
                exchange.vault.deliveries_of(record_type, &version.id).map_err(vault_error)?;
        }
        if partners_may_owe_erasure && !holders.is_empty() {
            let erasures = Erasures::read_for(&agreement_view.ledger, &record)?;
            for records in self.unerased.values_mut() {
                records.remove(&key);
            }
            for holder in std::mem::take(&mut holders) {
                if erasures.fully_erased_ms(&agreement_view.ledger, &holder)?.is_some() {
                    continue;
                }
                let replaced = erasures.replaced(&holder).filter(|it| it.destroyed_ms.is_none());
                // A node that refused its copy has stored nothing.
                let erasure_due_ms = match delivery_state(Some(&holder)) {
                    State::Refused => None,
                    _ => must_erase_since(agreement_view, version, &holder)?,
                };
                if let Some(since_ms) = erasure_due_ms.or(replaced.map(|it| it.ordered_ms)) {
                    self.unerased.entry(holder.member.clone()).or_default().insert(key, since_ms);
                }
                holders.push(holder);
            }
        }
        let mut class = Vec::new();
        for (receiver, grant) in &grants {
            let (partner, state) = if is_own {
                let is_current = |delivery: &&DeliveryEntry| {
                    delivery.member == *receiver && delivery.record.commitment == version.commitment
                };
                // One verified copy at any of the partner's nodes is enough.
                let delivery = holders.iter().filter(is_current).max_by_key(|it| it.is_verified());
                (*receiver, delivery_state(delivery))
            } else {
                let is_stored = exchange.vault.has(&version.commitment).map_err(vault_error)?;
                (&*version.member, if is_stored { State::Held } else { State::Missing })
            };
            if matches!(state, State::Unsent | State::Sent | State::Missing)
                && exchange.is_lost(record_type, version)
            {
                continue;
            }
            let agreement = grant.agreement.id.clone();
            class.push(Delivery { partner: partner.into(), agreement, state });
        }
        self.set_class(&version.member, key, class, version.recorded_ms);
        let periods = grants.iter().filter_map(|(_, it)| it.agreement.terms.kept_ms());
        Ok(periods.min().map(|retention_ms| version.recorded_ms + retention_ms))
    }
}

/// Returns the time at which the holder of a delivered copy became obliged to erase it; `None` if
/// the holder may keep it.
fn must_erase_since(
    agreement_view: &AgreementView,
    version: &Version<Facts>,
    holder: &DeliveryEntry,
) -> Result<Option<u64>, NodeError> {
    if version.withdrawn == Some(WithdrawalReason::Rights) {
        return Ok(Some(version.recorded_ms));
    }
    let agreement = agreement_view
        .agreements
        .for_version(version)
        .iter()
        .filter(|it| it.id == holder.agreement);
    let mut shares = agreement.flat_map(|it| &it.terms.shares);
    let share = shares.find(|share| share.record_type == holder.record.record_type);
    if !agreement_view.forbids_copy(
        &holder.member,
        version,
        share.map_or(&[], |it| &it.withheld),
    )? {
        return Ok(None);
    }
    agreement_view.ledger.lacks_consent_since(
        agreement_view.agreements.as_signed(),
        &holder.member,
        version,
    )
}

/// Returns the receivers of a record, each with its grant. For a partner's record, only this member
/// is considered as a receiver.
fn receiver_grants<'a>(
    exchange: &'a Exchange,
    agreement_view: &'a AgreementView,
    record_type: RecordType,
    version: &Version<Facts>,
) -> Result<Vec<(&'a str, Grant<'a>)>, NodeError> {
    let agreements = agreement_view.agreements.as_signed().iter();
    let agreements = agreements
        .filter(|it| it.terms.shares.iter().any(|share| share.record_type == record_type));
    let is_receiver = |it: &&str| {
        *it != version.member && (version.member == exchange.member || *it == exchange.member)
    };
    let parties = agreements.flat_map(|it| &it.parties).map(|it| it.member.as_str());
    let mut receivers: Vec<&str> = parties.filter(is_receiver).collect();
    receivers.sort_unstable();
    receivers.dedup();
    let mut grants = Vec::new();
    for receiver in receivers {
        let terms = agreement_view.copy_terms(receiver, (record_type, version).into(), None)?;
        let grant = agreement_view.agreements.combine(terms.grants.into_iter());
        grants.extend(grant.filter(|_| terms.state.is_usable()).map(|grant| (receiver, grant)));
    }
    Ok(grants)
}

fn delivery_state(delivery: Option<&DeliveryEntry>) -> State {
    match delivery.map(|delivery| &delivery.ack) {
        Some(Some(ack)) if ack.error_code.is_none() => State::Verified,
        Some(Some(_)) => State::Refused,
        Some(None) => State::Sent,
        None => State::Unsent,
    }
}

impl Counters {
    /// Moves a record to a class. A record that is shared with nobody is not stored.
    fn set_class(&mut self, owner: &MemberId, key: Key, class: Vec<Delivery>, time_ms: u64) {
        let (record_type, id) = key;
        let records = self.records.entry((owner.clone(), record_type)).or_default();
        if let Some((class, time_ms)) = records.remove(id)
            && let Some(tally) = self.classes.get_mut(&class)
        {
            if let Some(count @ 2..) = tally.counts_by_time.remove(&time_ms) {
                tally.counts_by_time.insert(time_ms, count - 1);
            }
            tally.count -= 1;
            if tally.count == 0 {
                self.classes.remove(&class);
            }
        }
        if class.is_empty() {
            return;
        }
        let existing_class = self.classes.get_key_value(&class).map(|(shared, _)| shared.clone());
        let class = existing_class.unwrap_or_else(|| class.into());
        let tally = self.classes.entry(class.clone()).or_default();
        tally.count += 1;
        if class.iter().any(|it| !matches!(it.state, State::Verified | State::Held)) {
            *tally.counts_by_time.entry(time_ms).or_default() += 1;
        }
        records.insert(id, (class, time_ms));
    }

    /// Returns the delivery counts for one partner.
    pub(super) fn partner(&self, member: &MemberId) -> Partner {
        let mut partner = Partner { member: member.clone(), ..Partner::default() };
        for (class, tally) in &self.classes {
            for Delivery { agreement, state, .. } in class.iter().filter(|it| it.partner == *member)
            {
                tally.add_to(partner.agreements.entry(agreement.clone()).or_default(), *state);
                tally.add_to(&mut partner.total, *state);
            }
        }
        partner
    }

    /// Returns the outstanding erasures of each partner that has any.
    pub(super) fn erasures(&self) -> Vec<OutstandingErasures> {
        let record = |((record_type, id), since_ms): (&Key, &u64)| UnerasedRecord {
            record_type: record_type.name(),
            id: id.to_string(),
            since_ms: *since_ms,
        };
        let partners = self.unerased.iter().filter(|(_, records)| !records.is_empty());
        let report = |(member, records): (&MemberId, &BTreeMap<_, _>)| OutstandingErasures {
            member: member.clone(),
            count: records.len() as u64,
            records: records.iter().take(MAX_LISTED).map(record).collect(),
        };
        partners.map(report).collect()
    }
}

impl Tally {
    fn add_to(&self, deliveries: &mut Deliveries, state: State) {
        let oldest_ms = |current_ms: Option<u64>| {
            current_ms.into_iter().chain(self.counts_by_time.keys().next().copied()).min()
        };
        // In the API, `given` counts the verified deliveries, and `owed` the outstanding ones.
        // `held` and `lacking` count the partner's records that this node has and does not have.
        match state {
            State::Verified => deliveries.given += self.count,
            State::Held => deliveries.held += self.count,
            State::Missing => {
                deliveries.lacking += self.count;
                deliveries.lacking_since_ms = oldest_ms(deliveries.lacking_since_ms);
            }
            State::Unsent | State::Sent | State::Refused => {
                deliveries.owed += self.count;
                deliveries.owed_since_ms = oldest_ms(deliveries.owed_since_ms);
                deliveries.sent += if state == State::Sent { self.count } else { 0 };
                deliveries.refused += if state == State::Refused { self.count } else { 0 };
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_record_counts_once_and_the_oldest_outstanding_time_advances() {
        let mut counters = Counters::default();
        let partner = MemberId::from("br-rfb");
        let mut set = |id: u8, state: Option<State>, time_ms| {
            let delivery =
                |state| Delivery { partner: partner.clone(), agreement: "pool".into(), state };
            let key = (RecordType::ControlResult, RecordId([id; 16]));
            counters.set_class(
                &"uy-dna".into(),
                key,
                state.map(delivery).into_iter().collect(),
                time_ms,
            );
            let total = counters.partner(&partner).total;
            (total.given, total.owed, total.sent, total.owed_since_ms, counters.classes.len())
        };
        assert_eq!(set(1, Some(State::Unsent), 10), (0, 1, 0, Some(10), 1));
        assert_eq!(set(2, Some(State::Unsent), 10), (0, 2, 0, Some(10), 1));
        assert_eq!(set(3, Some(State::Sent), 20), (0, 3, 1, Some(10), 2));
        assert_eq!(set(1, Some(State::Verified), 10), (1, 2, 1, Some(10), 3));
        assert_eq!(set(2, None, 10), (1, 1, 1, Some(20), 2));
        assert_eq!(set(3, Some(State::Verified), 20), (2, 0, 0, None, 1));
    }
}
