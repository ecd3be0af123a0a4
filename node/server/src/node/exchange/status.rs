//! What is owed, held and lacking.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use precinto_api::{Deliveries, ExchangeStatus, Holder, NodeError, Partner, ReadBy};
use precinto_exchange::Release;
use precinto_protocol::{
    agreements::{Agreement, RecordRef},
    identity::MemberId,
    records::RecordId,
};
use precinto_records::{FILED, RecordType};
use tokio::{
    sync::{Notify, watch},
    time::{Instant, sleep, timeout},
};

use super::{Exchange, agreed::Agreed, vault_error};
use crate::node::{clock::wall_clock_ms, ledger_state::Notarized, owner};

/// How far this node's clock may be ahead of ledger time.
const CLOCKS_DIFFER_MS: u64 = 30_000;

/// How often what is outstanding is counted for the metrics, at most.
const COUNT_EVERY: Duration = Duration::from_secs(5);

/// How many times as long as counting took it waits: it goes through all records, and may have a hundredth of a core.
const REST: u32 = 99;

/// The same factor while clients request counts: counting may then use a quarter of a core.
const REST_ON_DEMAND: u32 = 3;

/// Number of deliveries above which requests get the last count instead of a new one: about a second of work.
const MAX_COUNTED_PER_REQUEST: u64 = 10_000;

/// Duration of a count above which the same applies, for example with many records that are not shared.
const MAX_COUNT_TIME: Duration = Duration::from_secs(3);

/// The result of the last count, if counting is too slow to do for each request.
#[derive(Default)]
pub(in crate::node) struct LastCount {
    status: watch::Sender<Option<ExchangeStatus>>,
    /// Signals that a client wants a newer count.
    wanted: Notify,
}

impl Exchange {
    /// Keeps the metrics of what is outstanding up to date, for the life of the node.
    pub(in crate::node) async fn watch_outstanding(self: Arc<Self>) {
        self.caught_up().await;
        loop {
            let (this, start) = (self.clone(), Instant::now());
            match owner::blocking(move || this.count_and_store()).await {
                Ok(partners) => self.metrics.outstanding(&partners),
                Err(error) => {
                    tracing::error!(%error, "failed to determine the outstanding records")
                }
            }
            let took = start.elapsed();
            sleep(COUNT_EVERY.max(took * REST_ON_DEMAND)).await;
            let rest = (took * REST).saturating_sub(start.elapsed());
            // A request and the timeout both start the next count.
            let _ = timeout(rest, self.last_count.wanted.notified()).await;
        }
    }

    /// Returns the status of the exchange: counted now, or at a large node the last count.
    pub(in crate::node) fn status(&self) -> Result<ExchangeStatus, NodeError> {
        let stored = self.last_count.status.borrow().clone();
        if let Some(status) = stored {
            self.last_count.wanted.notify_one();
            return Ok(status);
        }
        Ok(ExchangeStatus { partners: self.count_and_store()?, counted_ms: None })
    }

    fn count_and_store(&self) -> Result<Vec<Partner>, NodeError> {
        let (counted_ms, start) = (Some(wall_clock_ms()), Instant::now());
        let partners = self.partners()?;
        let totals = partners.iter().map(|it| it.total);
        let counted: u64 = totals.map(|it| it.given + it.owed + it.held + it.lacking).sum();
        let is_slow = counted > MAX_COUNTED_PER_REQUEST || start.elapsed() > MAX_COUNT_TIME;
        let status = is_slow.then(|| ExchangeStatus { partners: partners.clone(), counted_ms });
        self.last_count.status.send_replace(status);
        Ok(partners)
    }

    /// How the exchange with each other member stands.
    fn partners(&self) -> Result<Vec<Partner>, NodeError> {
        let agreed = Agreed::newest(&self.ledger, &self.member)?;
        let nodes = self.nodes.borrow().clone();
        let others = nodes.iter().filter(|it| it.is_active() && it.member != self.member);
        let others: BTreeSet<&MemberId> = others.map(|it| &it.member).collect();
        let partner = |member: &MemberId| Partner { member: member.clone(), ..Partner::default() };
        let mut partners: Vec<Partner> = others.into_iter().map(partner).collect();
        let is_shared = |record_type: &RecordType| {
            let mut shares = agreed.agreements.iter().flat_map(|it| &it.terms.shares);
            shares.any(|it| it.record_type == *record_type)
        };
        for record_type in FILED.into_iter().filter(is_shared) {
            self.count_own(&agreed, record_type, &mut partners)?;
            for partner in &mut partners {
                self.count_theirs(&agreed, record_type, partner)?;
            }
        }
        for partner in &mut partners {
            self.count_told(&agreed.ledger, partner)?;
        }
        Ok(partners)
    }

    /// What became of this member's records of a type.
    fn count_own(
        &self,
        Agreed { ledger, agreements }: &Agreed,
        record_type: RecordType,
        partners: &mut [Partner],
    ) -> Result<(), NodeError> {
        ledger.each(record_type, &self.member, |version| {
            let given = self.vault.holders(record_type, &version.id).map_err(vault_error)?;
            for partner in &mut *partners {
                let grant = ledger.grant(agreements, &partner.member, record_type, &version)?;
                let (Ok(grant), None) = (grant, version.withdrawn) else { continue };
                let to = |it: &&Release| {
                    it.member == partner.member && it.record.commitment == version.commitment
                };
                // Of several nodes of a member, one that has it is enough.
                let release = given.iter().filter(to).max_by_key(|it| it.is_verified());
                count(partner, grant.agreement, |it| count_given(it, release, version.recorded_ms));
            }
            Ok(())
        })
    }

    /// Which of a partner's records of a type are here.
    fn count_theirs(
        &self,
        Agreed { ledger, agreements }: &Agreed,
        record_type: RecordType,
        partner: &mut Partner,
    ) -> Result<(), NodeError> {
        ledger.each(record_type, &partner.member.clone(), |version| {
            let grant = ledger.grant(agreements, &self.member, record_type, &version)?;
            if let (Ok(grant), None) = (grant, version.withdrawn) {
                let here = self.vault.has(&version.commitment).map_err(vault_error)?;
                count(partner, grant.agreement, |it| count_received(it, here, version.recorded_ms));
            }
            Ok(())
        })
    }

    /// How far a partner's nodes have told who reads this member's records there.
    fn count_told(&self, ledger: &Notarized, partner: &mut Partner) -> Result<(), NodeError> {
        let mut told_ms = Vec::new();
        for node in self.nodes_of(&partner.member) {
            let notarized = ledger.readings((&partner.member, node))?.unwrap_or(0);
            let teller = self.vault.teller(node).map_err(vault_error)?.unwrap_or_default();
            partner.untold += teller.untold + notarized.saturating_sub(teller.asked);
            told_ms.push(teller.told_ms);
        }
        partner.told_ms = told_ms.into_iter().min().filter(|it| *it > 0);
        Ok(())
    }

    /// To which nodes a record of this node's member was given, and whether they have destroyed it.
    pub(in crate::node) fn holders(
        &self,
        record_type: RecordType,
        id: RecordId,
    ) -> Result<Vec<Holder>, NodeError> {
        let record = RecordRef { owner: self.member.clone(), record_type, id };
        let destructions = Notarized::newest(&self.ledger)?.destructions(&record)?;
        let read_by = |it: precinto_exchange::ReadBy| {
            let precinto_exchange::ReadBy { reads, until_ms, transaction } = it;
            ReadBy { reads, until_ms, transaction }
        };
        let holder = |it: Release| {
            let readers = self.vault.readers(record_type, &id, (&it.member, it.node));
            Ok(Holder {
                readers: readers.map_err(vault_error)?.into_iter().map(read_by).collect(),
                destroyed_ms: destructions
                    .iter()
                    .find(|destruction| {
                        // An older one is of an earlier time that it had the record.
                        (&destruction.holder, destruction.node) == (&it.member, it.node)
                            && destruction.declared_ms + CLOCKS_DIFFER_MS >= it.given_ms
                    })
                    .map(|destruction| destruction.declared_ms),
                verified: it.is_verified(),
                member: it.member,
                node: it.node,
                agreement: it.agreement,
                given_ms: it.given_ms,
            })
        };
        let releases = self.vault.holders(record_type, &id).map_err(vault_error)?;
        releases.into_iter().map(holder).collect()
    }
}

/// Counts a record under its agreement, and among all.
fn count(partner: &mut Partner, agreement: &Agreement, add: impl Fn(&mut Deliveries)) {
    add(partner.agreements.entry(agreement.id.clone()).or_default());
    add(&mut partner.total);
}

fn count_given(deliveries: &mut Deliveries, release: Option<&Release>, recorded_ms: u64) {
    match release.map(|release| &release.answer) {
        Some(Some(answer)) if answer.fault.is_none() => return deliveries.given += 1,
        Some(Some(_)) => deliveries.refused += 1,
        Some(None) => deliveries.sent += 1,
        None => {}
    }
    deliveries.owed += 1;
    deliveries.owed_since_ms = earliest(deliveries.owed_since_ms, recorded_ms);
}

fn count_received(deliveries: &mut Deliveries, here: bool, recorded_ms: u64) {
    if here {
        return deliveries.held += 1;
    }
    deliveries.lacking += 1;
    deliveries.lacking_since_ms = earliest(deliveries.lacking_since_ms, recorded_ms);
}

fn earliest(before: Option<u64>, time_ms: u64) -> Option<u64> {
    Some(before.map_or(time_ms, |before| before.min(time_ms)))
}
