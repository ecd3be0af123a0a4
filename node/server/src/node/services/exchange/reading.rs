//! Access reports (*readings*): a node reports reads of partners' records, and collects the reports
//! about its own.
//!
//! After each period of ledger time, a node lists for every other member the reads of that member's
//! records, and notarizes the root hash of all lists ([`precinto_protocol::agreements::reading`]).
//! The owners' nodes see the root and request their lists. A node thus commits to its report before
//! any request, and an owner notices a withheld report.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use precinto_api::{NodeError, Told};
use precinto_exchange::{Heard, Teller};
use precinto_network::RequestLane;
use precinto_protocol::{
    agreements::{self, Reading, ToldList},
    cbor,
    identity::{MemberId, NodeId},
    transaction::TransactionId,
};
use tokio::time::interval;

use super::{Exchange, vault_error};
use crate::node::{
    health::clock::wall_clock_ms, messages::PeerRequest, owner, services::ledger_state::Notarized,
};

/// Interval at which the node checks whether a reporting period has ended, and whether another node
/// has notarized a new report.
const LOOK_EVERY: Duration = Duration::from_secs(3);

/// Timeout of a request for an access report.
const TOLD_WITHIN: Duration = Duration::from_secs(20);

/// An access report that a node has notarized but not yet delivered.
struct Unheard {
    member: MemberId,
    reading: Reading,
    transaction: TransactionId,
    teller: Teller,
}

impl Exchange {
    /// Notarizes this node's access reports and collects those of partners, for the life of the
    /// node.
    pub(in crate::node) async fn account_for_reading(self: Arc<Self>) {
        let mut timer = interval(LOOK_EVERY);
        let began_ms = wall_clock_ms();
        // While a new node catches up, it must not mistake old reports for new ones.
        while !self.is_up_to_date().await {
            timer.tick().await;
        }
        loop {
            timer.tick().await;
            if self.check_room().is_err() {
                continue;
            }
            let this = self.clone();
            let unheard = owner::blocking(move || {
                this.notarize_reading()?;
                this.unheard(began_ms)
            });
            match unheard.await {
                Ok(unheard) => {
                    for it in unheard {
                        self.ask_for_reading(it).await;
                    }
                }
                Err(error) => tracing::error!(%error, "failed to process access reports"),
            }
        }
    }

    /// Builds and notarizes this node's access report, if a period has ended.
    fn notarize_reading(&self) -> Result<(), NodeError> {
        let ledger = Notarized::newest(&self.ledger)?;
        let own = (&*self.member, self.node);
        let Some(notarized) = ledger.readings(own)? else { return Ok(()) };
        let last = match notarized.checked_sub(1) {
            None => None,
            Some(newest) => ledger.reading(own, newest)?,
        };
        let last_ms = last.map_or(self.created_ms, |(_, entry)| entry.time_ms);
        let now_ms = ledger.time_ms()?;
        let over_ms = now_ms - now_ms % ledger.reading_period_ms()?;
        if over_ms <= last_ms {
            return Ok(());
        }
        // A report that was built but is not on the ledger yet is submitted again, because the
        // transaction may have been lost.
        let listed = self.vault.newest_lists().map_err(vault_error)?;
        let (until_ms, root) = match listed.filter(|(until_ms, _)| *until_ms > last_ms) {
            Some(listed) => listed,
            None => {
                let owners = self.other_members();
                (over_ms, self.vault.list_reads(over_ms, &owners).map_err(vault_error)?)
            }
        };
        let args = cbor::encode(&Reading { node: self.node, until_ms, root });
        self.calls.submit(agreements::CONTRACT, "reading", args);
        Ok(())
    }

    /// Returns all other members, including those whose nodes are being replaced.
    fn other_members(&self) -> BTreeSet<MemberId> {
        let nodes = self.nodes.borrow();
        nodes.iter().map(|it| it.member.clone()).filter(|it| *it != self.member).collect()
    }

    /// Returns the access report for the member of the node `from`, for the period that ended at
    /// `until_ms`; `None` if this node does not have it.
    pub(in crate::node) fn tell(
        &self,
        from: NodeId,
        until_ms: u64,
    ) -> Result<Option<ToldList>, NodeError> {
        let Some(member) = self.member_of(from) else { return Ok(None) };
        self.vault.list(until_ms, &member).map_err(vault_error)
    }

    /// Returns, for each active node of another member, the first report that it has notarized but
    /// not delivered. For a node that was never asked, only reports notarized since this node
    /// started (`began_ms`) count.
    fn unheard(&self, began_ms: u64) -> Result<Vec<Unheard>, NodeError> {
        let ledger = Notarized::newest(&self.ledger)?;
        let nodes = self.nodes.borrow().clone();
        let mut unheard = Vec::new();
        for node in nodes.iter().filter(|it| it.is_active() && it.member != self.member) {
            let of = (&*node.member, node.id);
            let Some(mut before) = ledger.readings(of)? else { continue };
            let Some(teller) = self.vault.teller(node.id).map_err(vault_error)? else {
                while let Some(newest) = before.checked_sub(1)
                    && ledger.reading(of, newest)?.is_some_and(|(_, it)| it.time_ms >= began_ms)
                {
                    before = newest;
                }
                self.vault.set_teller(node.id, &Teller::new(before)).map_err(vault_error)?;
                continue;
            };
            if let Some((reading, entry)) = ledger.reading(of, teller.asked)? {
                let transaction = TransactionId(entry.transaction);
                unheard.push(Unheard { member: node.member.clone(), reading, transaction, teller });
            }
        }
        Ok(unheard)
    }

    /// Requests a notarized report from a node. If the node does not reply, a later round repeats
    /// the request.
    async fn ask_for_reading(self: &Arc<Self>, it: Unheard) {
        let body = cbor::encode(&PeerRequest::Reading(it.reading.until_ms));
        let answer = self.network.request(it.reading.node, RequestLane::Request, body, TOLD_WITHIN);
        let Ok(answer) = answer.await else { return };
        let this = self.clone();
        let heard = owner::blocking(move || this.hear(it, cbor::decode(&answer).ok().flatten()));
        if let Err(error) = heard.await {
            tracing::error!(%error, "failed to store an access report");
        }
    }

    /// Stores a delivered report if it matches the notarized root, and raises an alarm otherwise.
    fn hear(&self, it: Unheard, told: Option<ToldList>) -> Result<(), NodeError> {
        let Unheard { member, reading, transaction, mut teller } = it;
        let is_due = Notarized::newest(&self.ledger)?.ends_reading_period(reading.until_ms)?;
        // Accept a report only for the end of a period. Otherwise a node could notarize reports
        // constantly and fill this node's disk.
        let told = told.filter(|_| is_due);
        let opened = told.and_then(|told| told.open(&self.member, &reading.root).zip(Some(told)));
        let Some((read, list)) = opened else {
            teller.told_nothing();
            self.metrics.alarm("reading");
            tracing::error!(member, node = reading.node, %transaction, "a partner node did not deliver its notarized access report");
            return self.vault.set_teller(reading.node, &teller).map_err(vault_error);
        };
        if teller.told(reading.until_ms, &read.reads) {
            self.metrics.alarm("reading");
            tracing::warn!(member, node = reading.node, %transaction, "a partner node read far more of this member's records than usual");
        }
        let heard = Heard { member, reading, transaction, list };
        self.vault.hear(&teller, &heard, read.reads).map_err(vault_error)
    }

    /// Returns the access report that a transaction notarized, if its node has delivered it.
    pub(in crate::node) fn told(
        &self,
        transaction: &TransactionId,
    ) -> Result<Option<Told>, NodeError> {
        let heard = self.vault.heard(transaction).map_err(vault_error)?;
        let Some(Heard { member, reading, list, .. }) = heard else { return Ok(None) };
        let read = list.open(&self.member, &reading.root);
        Ok(read.map(|read| Told { member, reading, list, reads: read.reads }))
    }
}
