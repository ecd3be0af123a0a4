//! Lookups across records, from in-memory indexes and the vault's own index.

mod alerts;
mod disclosing;
mod names;
mod register;
mod seizures;
mod summary;
mod transactions;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use precinto_exchange::Search;
use precinto_ports::{
    AwaitedQuery, BoxFuture, ControlSummary, IndexGuard, LoadProgress, NameMatches, NodeError,
    PortFuture, SearchPort, SummaryScope, TransactionFilter, TransactionPage, codes,
    limits::INDEX_WAIT,
};
use precinto_protocol::{
    agreements::Agreement, commitment::Disclosure, identity::MemberId, records::RecordId,
    registry::Node,
};
use precinto_records::{Facts, MatchKind, RecordType, Terms};
use precinto_register::{
    Finding, Findings, Grade, NameIndex, NameQuery, OperatorDetails, Register,
};
use serde_json::Value;
use tokio::{
    sync::OwnedRwLockReadGuard,
    time::{sleep, timeout},
};

use self::{
    alerts::Alerts,
    register::{LiveRegister, REGISTER},
};
pub(in crate::node) use self::{
    seizures::Seizures, summary::Counters, transactions::last_height_until,
};
use super::{
    controls::Controls,
    cursor::RecordKey,
    exchange::{AgreementView, Exchange, GapFiller, vault_error},
    follower,
    projection::{Live, Projection},
};
use crate::node::{owner, port::internal};

/// Interval at which the indexes are updated in the background.
const UPDATE_INTERVAL: Duration = Duration::from_millis(500);

/// Pause after a failed update, so that a damaged vault does not flood the log.
const RETRY_AFTER: Duration = Duration::from_secs(30);

/// Maximum number of index matches that one search checks against the vault and the agreements.
const MAX_CANDIDATES: usize = 500;

/// The indexes of one channel.
pub(in crate::node) struct Indexes {
    exchange: Arc<Exchange>,
    names: Live<NameIndex>,
    /// The projections of control results, built at the first request for a summary.
    controls: follower::Live<Controls>,
    /// The projection of findings, built at the first request or by [`Indexes::load_for_checks`].
    findings: follower::Live<Alerts>,
    register: LiveRegister,
    gap_filler: Arc<GapFiller>,
}

impl Indexes {
    /// Starts building the name index in the background.
    pub(in crate::node) fn start(exchange: Arc<Exchange>) -> Arc<Indexes> {
        let controls = follower::Live::new(exchange.clone());
        let names = Live::new(exchange.clone());
        let findings = follower::Live::new(exchange.clone());
        let indexes = Arc::new(Indexes {
            gap_filler: GapFiller::start(exchange.clone()),
            exchange,
            names,
            controls,
            findings,
            register: LiveRegister::default(),
        });
        owner::spawn_task("indexes", indexes.clone().keep_names_and_register_current());
        owner::spawn_task("counters", indexes.clone().keep_controls_current());
        indexes
    }

    /// Keeps the findings and the control counters current. This is a separate task, so that the
    /// name index does not wait for a pass over millions of control results.
    async fn keep_controls_current(self: Arc<Self>) {
        loop {
            sleep(UPDATE_INTERVAL).await;
            if self.findings.is_in_use().await
                && let Err(error) = self.findings.current().await
            {
                tracing::error!(%error, "failed to update the index of findings");
                sleep(RETRY_AFTER).await;
            }
            if self.controls.is_in_use().await
                && let Err(error) = self.controls.current().await
            {
                tracing::error!(%error, "failed to update the counts of control results");
                sleep(RETRY_AFTER).await;
            }
        }
    }

    async fn keep_names_and_register_current(self: Arc<Self>) {
        loop {
            sleep(UPDATE_INTERVAL).await;
            if self.exchange.is_ready().await
                && let Err(error) = self.names.current().await
            {
                tracing::error!(%error, "failed to update the index of operators' names");
                sleep(RETRY_AFTER).await;
            }
            if self.register.is_in_use().await
                && let Err(error) = self.register.current(&self.exchange).await
            {
                tracing::error!(%error, "failed to update the register of authorizations");
                sleep(RETRY_AFTER).await;
            }
        }
    }

    /// Builds the indexes that a list check needs. A member's only node builds the register and the
    /// findings at their first use instead, which saves memory if the member checks no lists.
    pub(in crate::node) async fn load_for_checks(&self) -> Result<(), NodeError> {
        self.names.current().await.map(drop)?;
        let member = &self.exchange.member;
        let is_own = |node: &&Node| node.member == *member && node.is_active();
        let has_siblings = self.exchange.nodes.borrow().iter().filter(is_own).count() > 1;
        if has_siblings {
            self.register.current(&self.exchange).await.map(drop)?;
            self.findings.current().await.map(drop)?;
        }
        Ok(())
    }

    /// Returns the aliases that are in force for the node's member. Waits without a timeout until
    /// the register is loaded.
    pub(in crate::node) async fn links(
        &self,
        lookup_key: &[u8; 32],
    ) -> Result<Arc<precinto_register::Links>, NodeError> {
        let register = self.register.current(&self.exchange).await?;
        let tag = |scheme, identifier: &str| {
            precinto_protocol::aeo::lookup_tag(lookup_key, scheme, identifier)
        };
        Ok(register.links(&self.exchange.member, &tag))
    }

    fn still_loading_error(&self, index: &str, content: &str) -> NodeError {
        let message = format!("the node is still loading {content}");
        self.exchange.loading.error(index, codes::INDEX_INCOMPLETE, &message)
    }

    /// Runs `read` on a blocking thread, with the newest state of the sharing agreements. Fails if
    /// the node has not caught up with the ledger.
    async fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Exchange, &AgreementView) -> Result<T, NodeError> + Send + 'static,
    ) -> Result<T, NodeError> {
        self.exchange.check_caught_up().await?;
        let exchange = self.exchange.clone();
        owner::blocking(move || {
            read(&exchange, &AgreementView::newest(&exchange.ledger, &exchange.member)?)
        })
        .await
    }
}

impl SearchPort for Indexes {
    fn is_ready(&self) -> BoxFuture<'_, bool> {
        Box::pin(self.exchange.is_ready())
    }

    fn loading(&self) -> Vec<LoadProgress> {
        self.exchange.loading.all()
    }

    fn has_loaded_indexes(&self) -> bool {
        self.exchange.loading.has_started()
    }

    fn register(&self) -> PortFuture<'_, IndexGuard<Register>> {
        Box::pin(async move {
            let register = timeout(INDEX_WAIT, self.register.current(&self.exchange)).await;
            Ok(Box::new(register.map_err(|_| {
                self.still_loading_error(REGISTER, "the register of authorizations")
            })??) as IndexGuard<Register>)
        })
    }

    fn names(&self, max_wait: Duration) -> PortFuture<'_, IndexGuard<NameIndex>> {
        Box::pin(async move {
            self.exchange.check_caught_up().await?;
            let names = timeout(max_wait, self.names.current()).await;
            let names = names.map_err(|_| {
                self.still_loading_error(NameIndex::NAME, "the names of operators")
            })??;
            Ok(Box::new(OwnedRwLockReadGuard::map(names, |it| &**it)) as IndexGuard<NameIndex>)
        })
    }

    fn findings(&self, max_wait: Duration) -> PortFuture<'_, IndexGuard<Findings>> {
        Box::pin(async move {
            self.exchange.check_caught_up().await?;
            let alerts = timeout(max_wait, self.findings.current()).await;
            let alerts =
                alerts.map_err(|_| self.still_loading_error(Findings::NAME, "the findings"))??;
            Ok(Box::new(OwnedRwLockReadGuard::map(alerts, |it| &*it.0)) as IndexGuard<Findings>)
        })
    }

    fn alert_documents(&self, requested: Vec<Arc<Finding>>) -> PortFuture<'_, Vec<Value>> {
        Box::pin(self.read(move |exchange, agreements| {
            requested.iter().map(|it| alerts::document(exchange, agreements, it)).collect()
        }))
    }

    fn agreements(&self) -> PortFuture<'_, Vec<Agreement>> {
        let exchange = self.exchange.clone();
        Box::pin(owner::blocking(move || {
            Ok(AgreementView::newest(&exchange.ledger, &exchange.member)?
                .agreements
                .as_signed()
                .to_vec())
        }))
    }

    fn partners_without_alerts(&self, kinds: Vec<MatchKind>) -> PortFuture<'_, Vec<MemberId>> {
        Box::pin(self.read(move |exchange, agreements| {
            Ok(exchange.partners_without_alerts(agreements, &kinds))
        }))
    }

    fn incomplete_owners(&self, types: &[RecordType], owner: Option<&str>) -> Vec<MemberId> {
        let owners = self.gap_filler.incomplete_owners(types).into_iter();
        owners.filter(|it| owner.is_none_or(|selected| selected == it.as_str())).collect()
    }

    fn awaited_owners(&self, query: AwaitedQuery) -> PortFuture<'_, Option<BTreeSet<MemberId>>> {
        Box::pin(self.gap_filler.awaited_owners(query))
    }

    fn find_names(&self, text: String, limit: usize) -> PortFuture<'_, NameMatches> {
        Box::pin(async move {
            self.exchange.check_caught_up().await?;
            let (index, is_current) = self.names.latest().await?;
            let find = move |exchange: &Exchange, agreements: &AgreementView| {
                let query = NameQuery::new(&text);
                let mut matches = NameMatches { indexing: !is_current, ..NameMatches::default() };
                for (examined, (details, grade)) in index.find(&query).enumerate() {
                    if matches.authorizations.len() == limit || examined >= MAX_CANDIDATES {
                        matches.has_more = true;
                        break;
                    }
                    if grade == Grade::Similar && matches.similar.len() >= limit {
                        continue;
                    }
                    // Check the record itself, because the index may not yet reflect a withdrawal
                    // or a changed agreement.
                    let key = RecordKey { owner: details.member.clone(), id: details.id };
                    let Some((number, document)) = usable_document(exchange, agreements, &key)?
                    else {
                        continue;
                    };
                    match query.grade_document(&document) {
                        Some(Grade::Similar) => matches.similar.push((key.owner, number)),
                        Some(_) => matches.authorizations.push((key.owner, number)),
                        None => {}
                    }
                }
                Ok(matches)
            };
            self.read(find).await
        })
    }

    fn control_summary(&self, scope: SummaryScope) -> PortFuture<'_, ControlSummary> {
        Box::pin(async move {
            self.exchange.check_caught_up().await?;
            let first_month = *scope.months.start();
            self.controls.change(move |it| it.reach_back_to(first_month)).await;
            let (controls, is_current) = self.controls.latest().await?;
            let mut summary =
                ControlSummary { indexing: !is_current, ..controls.counters.summary(&scope) };
            controls.seizures.add_to(&mut summary, &scope);
            Ok(summary)
        })
    }

    fn transactions(&self, filter: TransactionFilter) -> PortFuture<'_, TransactionPage> {
        let view = self.exchange.ledger.view();
        Box::pin(owner::blocking(move || {
            transactions::page(&view, &filter).map_err(|error| internal(&error))
        }))
    }

    fn disclose(
        &self,
        entries_by_record: BTreeMap<(MemberId, RecordId), Vec<String>>,
    ) -> PortFuture<'_, BTreeMap<(MemberId, RecordId), Disclosure>> {
        Box::pin(self.read(move |exchange, agreements| {
            let mut disclosures = BTreeMap::new();
            for ((owner, id), entries) in entries_by_record {
                let record =
                    RecordKey { owner: owner.clone(), id }.into_record_ref(RecordType::Aeo);
                disclosures.extend(
                    disclosing::disclose_holder(exchange, agreements, &record, &entries)?
                        .map(|it| ((owner, id), it)),
                );
            }
            Ok(disclosures)
        }))
    }

    fn details(
        &self,
        authorizations: Vec<(MemberId, String)>,
    ) -> PortFuture<'_, Vec<OperatorDetails>> {
        Box::pin(self.read(move |exchange, agreements| {
            let lookups = authorizations
                .iter()
                .map(|(member, number)| details(exchange, agreements, member, number));
            lookups.filter_map(Result::transpose).collect()
        }))
    }
}

/// Returns the authorization number and the document of an `aeo` record. The document contains only
/// the fields that the member may use now.
fn usable_document(
    exchange: &Exchange,
    agreements: &AgreementView,
    key: &RecordKey,
) -> Result<Option<(String, Value)>, NodeError> {
    let version = agreements.ledger.version(&key.clone().into_record_ref(RecordType::Aeo))?;
    let Some(version) = version else { return Ok(None) };
    // The basis determines which fields of the record this member may use.
    let Some(basis) = NameIndex::basis(exchange, agreements, &version)? else { return Ok(None) };
    let (Some(mut entry), Facts::Details(facts)) = (exchange.copy_of(&version)?, version.facts)
    else {
        return Ok(None);
    };
    basis.restrict(&mut entry)?;
    let document = serde_json::from_str(&entry.text).map_err(|it| internal(&it.into()))?;
    Ok(Some((facts.number, document)))
}

/// Looks up the details of an authorization in the vault's index, so that the lookup does not
/// depend on the name index.
fn details(
    exchange: &Exchange,
    agreements: &AgreementView,
    member: &str,
    number: &str,
) -> Result<Option<OperatorDetails>, NodeError> {
    let mut rare_terms = Terms::default();
    let mut frequent_terms = Terms::default();
    rare_terms.add_reference(number);
    frequent_terms.add_member(member);
    let search = Search {
        kind: RecordType::Aeo.name().into(),
        terms: [rare_terms.into_sorted(), frequent_terms.into_sorted()].concat(),
        from_ms: 0,
        until_ms: u64::MAX,
        after: None,
        limit: MAX_CANDIDATES,
        oldest_first: false,
    };
    let mut previous_record_id = None;
    for commitment in exchange.vault.find(&search).map_err(vault_error)?.commitments {
        let Some(entry) = exchange.readable_entry(&commitment)? else { continue };
        if previous_record_id.replace(entry.id) == Some(entry.id) {
            continue;
        }
        let key = RecordKey { owner: member.into(), id: entry.id };
        if let Some((number, document)) = usable_document(exchange, agreements, &key)?
            .filter(|(stored_number, _)| stored_number == number)
            && let Some(details) = OperatorDetails::read(member, &number, key.id, &document)
        {
            return Ok(Some(details));
        }
    }
    Ok(None)
}
