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
use precinto_register::{Checked, Checker, Finding, FindingLinks, Holder, Linked, Named, View};
use serde::Serialize;
use utoipa::ToSchema;

use crate::{
    access::auth::Caller,
    error::ApiError,
    extender::Extender,
    http::limits::INDEX_WAIT,
    model::AsOf,
    ports::{port::NodePort, reader::Reader, records::RecordsPort, search::SearchPort},
    routes::records::check_reader,
};

/// A control result with an irregularity.
#[derive(Serialize, ToSchema)]
pub(crate) struct FindingAnswer {
    /// Id of the member that owns the result.
    member: String,
    /// Id of the record of type `control-result`.
    id: String,
    /// Number of the version, which is the newest unless the finding is replaced.
    version: u32,
    /// Time at which the ledger recorded that version, Unix time in milliseconds.
    recorded_ms: u64,
    /// Time of the control, Unix time in milliseconds; the start of its month if the time is
    /// withheld.
    controlled_ms: u64,
    /// Day of that time where the control took place, `YYYY-MM-DD`.
    #[schema(required = false)]
    controlled_on: String,
    /// Present and true if the time is withheld. Only the month of `controlled_on` is then known.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[schema(required = false)]
    month_only: bool,
    /// Whether an irregularity has the severity `serious`.
    serious: bool,
    /// Categories of the irregularities, such as `narcotics`.
    categories: Vec<&'static str>,
}

impl From<&Finding> for FindingAnswer {
    fn from(it: &Finding) -> FindingAnswer {
        FindingAnswer {
            member: it.key.0.clone(),
            id: it.key.1.to_string(),
            version: it.version,
            recorded_ms: it.recorded_ms,
            controlled_ms: it.controlled_ms,
            controlled_on: it.controlled_on.to_string(),
            month_only: it.is_month_only,
            serious: it.is_serious,
            categories: it.categories.iter().map(|it| it.name()).collect(),
        }
    }
}

/// What became of a firm after a finding on it was replaced.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
pub(crate) struct Measures {
    /// Present and true if the result's findings no longer name this holder, as far as the node can
    /// read them.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[schema(required = false)]
    former: bool,
    /// With a replaced finding: the time at which this member suspended, revoked or annulled the
    /// authorization after the result was first recorded, if that decision stands. Unix time in
    /// milliseconds.
    suspended_ms: Option<u64>,
    /// The same for this member's withholding of the holder's benefits.
    withheld_ms: Option<u64>,
}

impl From<&Holder> for Measures {
    fn from(it: &Holder) -> Measures {
        Measures {
            former: it.is_former,
            suspended_ms: it.suspended_ms,
            withheld_ms: it.withheld_ms,
        }
    }
}

/// The partners whose results are never findings.
#[derive(Serialize, ToSchema)]
pub(crate) struct Unpermitted {
    /// Ids of the partners that share control results, but neither for `mutual-recognition` nor for
    /// `joint-operation`. Their results are not among the findings.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    findings_not_permitted: Vec<String>,
}

/// The links of one channel, shared between requests.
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

    /// Returns the own authorizations and those of watched operators that a finding names.
    pub(crate) fn concerned(&self, it: &Linked, watched: &BTreeSet<Hash>) -> Vec<Named> {
        let concerns = |it: &&Named| it.member == self.party || watched.contains(&it.operator);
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

    /// Reads the current links. The caller must hold neither the register nor the names.
    ///
    /// # Errors
    /// `index-incomplete` if the findings or the names are not current `within` that time.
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
        let (height, time_ms) = register.state();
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
        entries: &[Checked],
    ) -> Result<Vec<Option<usize>>, ApiError> {
        check_reader(caller, RecordType::ControlResult)?;
        let mut read = Vec::new();
        let counts = self.read(INDEX_WAIT, |it| {
            let count = |entry: &Checked| {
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

    /// Returns the partners whose results raise no alert, for a response that `has_findings`.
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
        let reader = Reader { roles, purpose: None, trains: false, alerts: true };
        Ok(self.records.note_reads(reader, Content::Document, records).await?)
    }
}
