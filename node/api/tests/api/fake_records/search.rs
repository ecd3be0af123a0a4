//! The indexes of the fake record service, which hold what a test has set.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use precinto_ports::{
    BoxFuture, ControlSummary, IndexGuard, NameMatches, NodeError, PortFuture, SearchPort,
    TransactionFilter, TransactionPage,
};
use precinto_protocol::{
    agreements::Agreement, commitment::Disclosure, hash::Hash, records::RecordId,
};
use precinto_records::RecordType;
use precinto_register::{Findings, NameIndex, OperatorDetails, Register};

use super::FakeRecords;

/// The private `aeo` record of an authorization.
pub(crate) struct OperatorRecord {
    pub(crate) member: &'static str,
    pub(crate) number: &'static str,
    pub(crate) id: RecordId,
    pub(crate) document: serde_json::Value,
}

/// The contents and the state of the indexes, and the requests that they received.
#[derive(Default)]
pub(crate) struct Indexes {
    pub(crate) operators: Vec<OperatorRecord>,
    pub(crate) findings: Arc<Findings>,
    pub(crate) agreements: Vec<Agreement>,
    pub(crate) partners_without_alerts: Vec<String>,
    /// The kinds for which those partners were last requested.
    pub(crate) screened_kinds: Vec<precinto_records::MatchKind>,
    /// Whether the node reports that it is not ready.
    pub(crate) is_catching_up: bool,
    /// The error of every request for names.
    pub(crate) names_error: Option<NodeError>,
    /// The timeout of each request for the name index.
    pub(crate) name_waits: Vec<Duration>,
    /// The texts of each request for disclosures, by record.
    pub(crate) disclosures: Vec<BTreeMap<(String, RecordId), Vec<String>>>,
}

/// The cluster test `searching` covers the real indexes.
impl SearchPort for FakeRecords {
    fn is_ready(&self) -> BoxFuture<'_, bool> {
        Box::pin(async { !self.indexes().is_catching_up })
    }

    fn has_loaded_indexes(&self) -> bool {
        true
    }

    fn loading(&self) -> Vec<precinto_ports::LoadProgress> {
        Vec::new()
    }

    fn register(&self) -> PortFuture<'_, IndexGuard<Register>> {
        Box::pin(async {
            Ok(Box::new(Box::new(crate::executing::register())) as IndexGuard<Register>)
        })
    }

    fn names(&self, wait: Duration) -> PortFuture<'_, IndexGuard<NameIndex>> {
        let mut indexes = self.indexes();
        indexes.name_waits.push(wait);
        if let Some(error) = indexes.names_error.clone() {
            return Box::pin(async { Err(error) });
        }
        let mut index = NameIndex::default();
        for (at, (number, name)) in (0..).zip(self.names.lock().unwrap().iter()) {
            let document = serde_json::json!({ "names": [{ "kind": "legal", "name": name }] });
            index.insert("uy-dna", number, RecordId([at; 16]), &document);
        }
        for it in &indexes.operators {
            index.insert(it.member, it.number, it.id, &it.document);
        }
        Box::pin(async { Ok(Box::new(Box::new(index)) as IndexGuard<NameIndex>) })
    }

    fn findings(&self, _: Duration) -> PortFuture<'_, IndexGuard<Findings>> {
        Box::pin(async { Ok(Box::new(self.indexes().findings.clone()) as IndexGuard<_>) })
    }

    fn alert_documents(
        &self,
        _: Vec<Arc<precinto_register::Finding>>,
    ) -> PortFuture<'_, Vec<serde_json::Value>> {
        Box::pin(async { Ok(Vec::new()) })
    }

    fn agreements(&self) -> PortFuture<'_, Vec<Agreement>> {
        Box::pin(async { Ok(self.indexes().agreements.clone()) })
    }

    fn partners_without_alerts(
        &self,
        kinds: Vec<precinto_records::MatchKind>,
    ) -> PortFuture<'_, Vec<String>> {
        self.indexes().screened_kinds = kinds;
        Box::pin(async { Ok(self.indexes().partners_without_alerts.clone()) })
    }

    fn incomplete_owners(&self, _: &[RecordType], _: Option<&str>) -> Vec<String> {
        Vec::new()
    }

    fn awaited_owners(
        &self,
        _: precinto_ports::AwaitedQuery,
    ) -> PortFuture<'_, Option<std::collections::BTreeSet<String>>> {
        Box::pin(async { Ok(Some([].into())) })
    }

    fn find_names(&self, _: String, _: usize) -> PortFuture<'_, NameMatches> {
        Box::pin(async { Ok(NameMatches::default()) })
    }

    fn disclose(
        &self,
        texts: BTreeMap<(String, RecordId), Vec<String>>,
    ) -> PortFuture<'_, BTreeMap<(String, RecordId), Disclosure>> {
        let mut indexes = self.indexes();
        let disclosure = Disclosure {
            record_type: RecordType::Aeo,
            schema: Hash::ZERO,
            leaves: 0,
            fields: Vec::new(),
            hashes: Vec::new(),
        };
        let keys = indexes.operators.iter().map(|it| (it.member.to_owned(), it.id));
        let requested = keys.filter(|it| texts.contains_key(it));
        let disclosures = requested.map(|it| (it, disclosure.clone())).collect();
        indexes.disclosures.push(texts);
        Box::pin(async { Ok(disclosures) })
    }

    fn details(&self, keys: Vec<(String, String)>) -> PortFuture<'_, Vec<OperatorDetails>> {
        let indexes = self.indexes();
        let is_requested =
            |it: &&OperatorRecord| keys.contains(&(it.member.into(), it.number.into()));
        let read =
            |it: &OperatorRecord| OperatorDetails::read(it.member, it.number, it.id, &it.document);
        let details = indexes.operators.iter().filter(is_requested).filter_map(read).collect();
        let result = indexes.names_error.clone().map_or(Ok(details), Err);
        Box::pin(async { result })
    }

    fn control_summary(&self, _: precinto_ports::SummaryScope) -> PortFuture<'_, ControlSummary> {
        Box::pin(async { Ok(ControlSummary::default()) })
    }

    fn transactions(&self, _: TransactionFilter) -> PortFuture<'_, TransactionPage> {
        Box::pin(async { Ok(TransactionPage::default()) })
    }
}
