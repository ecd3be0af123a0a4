//! Links findings to the operators of the register, for the explorer's Today page, the feed and
//! list checks.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use parking_lot::Mutex;
use precinto_protocol::{
    aeo::{self, Scheme},
    agreements::{RecordRef, reading::Content},
    hash::Hash,
    identity::Role,
};
use precinto_records::RecordType;
use precinto_register::{
    CheckedEntry, Checker, Finding, FindingLinks, Holder, LinkedFinding, NamedAuthorization,
    RegisterState, View,
};
use precinto_wire::findings::{FindingAnswer, Measures, Unpermitted};

use crate::{
    access::auth::Caller,
    error::ApiError,
    extender::Extender,
    http::limits::INDEX_WAIT,
    model::{AsOf, AsOfExt},
    ports::{port::NodePort, read_context::ReadContext, records::RecordsPort, search::SearchPort},
    routes::records::check_reader,
};

pub(crate) fn finding_answer(finding: &Finding) -> FindingAnswer {
    FindingAnswer {
        member: finding.key.0.clone(),
        id: finding.key.1.to_string(),
        version: finding.version,
        recorded_ms: finding.recorded_ms,
        controlled_ms: finding.controlled_ms,
        controlled_on: finding.controlled_on.to_string(),
        month_only: finding.is_month_only,
        serious: finding.is_serious,
        categories: finding.categories.iter().map(|it| it.name().to_owned()).collect(),
    }
}

pub(crate) fn measures_against(holder: &Holder) -> Measures {
    Measures {
        former: holder.is_former,
        suspended_ms: holder.suspended_ms,
        withheld_ms: holder.withheld_ms,
    }
}

/// Maintains the links between one channel's findings and its operators. All requests share these
/// links.
pub(crate) struct Linker {
    node: Arc<dyn NodePort>,
    search: Arc<dyn SearchPort>,
    records: Arc<dyn RecordsPort>,
    extender: Arc<Extender>,
    links: Mutex<FindingLinks>,
}

/// The links at one state of the ledger.
pub(crate) struct Linking<'a> {
    pub(crate) links: &'a FindingLinks,
    pub(crate) checker: &'a Checker<'a>,
    /// This node's member.
    pub(crate) party: &'a str,
    pub(crate) now: aeo::AsOf,
}

impl Linking<'_> {
    pub(crate) fn view(&self) -> View<'_> {
        View {
            register: self.checker.register,
            removals: self.checker.removals,
            party: self.party,
            now: self.now,
        }
    }

    /// Returns the authorizations that a finding names, if this member issued them or their
    /// operator is watched.
    pub(crate) fn concerned(
        &self,
        it: &LinkedFinding,
        watched: &BTreeSet<Hash>,
    ) -> Vec<NamedAuthorization> {
        let concerns =
            |it: &&NamedAuthorization| it.member == self.party || watched.contains(&it.operator);
        it.named.iter().filter(concerns).cloned().collect()
    }
}

impl Linker {
    pub(crate) fn new(
        node: Arc<dyn NodePort>,
        search: Arc<dyn SearchPort>,
        records: Arc<dyn RecordsPort>,
        extender: Arc<Extender>,
    ) -> Linker {
        Linker { node, search, records, extender, links: Mutex::default() }
    }

    /// Calls `read` with the current links. The caller must not hold a guard of the register or of
    /// the name index.
    ///
    /// # Errors
    /// `index-incomplete` if the findings or the names are still loading after the time `within`.
    pub(crate) async fn read<T>(
        &self,
        within: Duration,
        read: impl FnOnce(&Linking<'_>) -> T,
    ) -> Result<T, ApiError> {
        let party = self.node.member();
        let removals = self.extender.removals().await?;
        let findings = self.search.findings(within).await?;
        let names = self.search.names(within).await?;
        let register = self.search.register().await?;
        let RegisterState { height, time_ms } = register.state();
        let now = AsOf::new(&*self.node, height, time_ms).present();
        let checker = Checker {
            register: &register,
            names: Some(&names),
            removals: &removals,
            members: &[],
            countries: &[],
            tag: &|scheme: Scheme, identifier: &str| self.node.lookup_tag(scheme, identifier),
            country: precinto_import::country,
        };
        let mut links = self.links.lock();
        links.follow(&findings, &checker, &party);
        Ok(read(&Linking { links: &links, checker: &checker, party: &party, now }))
    }

    /// Counts the recent serious findings on the firm of each entry, and reports them as reads.
    pub(crate) async fn count(
        &self,
        caller: &Caller,
        entries: &[CheckedEntry],
    ) -> Result<Vec<Option<usize>>, ApiError> {
        check_reader(caller, RecordType::ControlResult)?;
        let mut read = Vec::new();
        let counts = self.read(INDEX_WAIT, |it| {
            let count = |entry: &CheckedEntry| {
                let mut tags = BTreeSet::new();
                for (tag, identifier) in &entry.subjects {
                    tags.extend(match identifier {
                        Some((scheme, identifier)) => {
                            it.checker.firm(*scheme, identifier, it.party).tags
                        }
                        None => it.checker.firm_of(*tag, it.party).tags,
                    });
                }
                let found = it.links.of_firm(&tags, it.now.effective_ms);
                read.extend(found.iter().copied().cloned());
                (!tags.is_empty()).then_some(found.len())
            };
            entries.iter().map(count).collect()
        });
        let counts = counts.await?;
        self.report(caller.roles().iter().copied().collect(), read).await?;
        Ok(counts)
    }

    /// Returns the partners whose results may not raise alerts. The list is empty unless
    /// `has_findings` is set.
    pub(crate) async fn unpermitted(&self, has_findings: bool) -> Result<Unpermitted, ApiError> {
        let findings_not_permitted =
            if has_findings { self.search.without_alerts().await? } else { Vec::new() };
        Ok(Unpermitted { findings_not_permitted })
    }

    /// Counts one read of each finding, by a reader with these roles, for its owner's access
    /// report.
    pub(crate) async fn report(
        &self,
        roles: Vec<Role>,
        findings: Vec<Arc<Finding>>,
    ) -> Result<(), ApiError> {
        let keys: BTreeSet<_> = findings.iter().map(|it| it.key.clone()).collect();
        let record = |(owner, id)| RecordRef { owner, record_type: RecordType::ControlResult, id };
        let records = keys.into_iter().map(record).collect();
        let reader = ReadContext { roles, purpose: None, trains: false, alerts: true };
        Ok(self.records.report_reads(reader, Content::Document, records).await?)
    }
}
