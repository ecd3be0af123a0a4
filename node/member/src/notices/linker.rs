//! Links findings to the operators of the register, for the explorer's Today page, the feed and
//! screening. A finding is a control result with an irregularity.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use parking_lot::Mutex;
use precinto_ports::{NodeError, NodePort, ReadContext, RecordsPort, SearchPort};
use precinto_protocol::{
    aeo::{self, Scheme},
    agreements::{RecordRef, reading::Content},
    hash::Hash,
    identity::{MemberId, Role},
    proof::Removals,
};
use precinto_records::{MatchKind, RecordType};
use precinto_register::{
    Checker, Finding, FindingLinks, Findings, LinkedFinding, NamedAuthorization, RegisterState,
    View,
};
use precinto_wire::findings::FindingGaps;
use precinto_wire::ledger::AsOf;

use crate::{
    as_of::AsOfExt,
    clock::now_ms,
    lookouts::{ActiveLookouts, Lookouts},
    withholdings::extender::Extender,
};

/// Maintains the links between one channel's findings and its operators. All requests share these
/// links.
pub struct FindingLinker {
    node: Arc<dyn NodePort>,
    search: Arc<dyn SearchPort>,
    records: Arc<dyn RecordsPort>,
    extender: Arc<Extender>,
    lookouts: Arc<Lookouts>,
    links: Mutex<FindingLinks>,
}

/// The links at one state of the ledger.
pub struct LinkSnapshot<'a> {
    /// The links from findings to firms and containers.
    pub links: &'a FindingLinks,
    /// The findings.
    pub findings: &'a Findings,
    /// The member's lookouts.
    pub lookouts: &'a ActiveLookouts,
    /// The checker of the register's state.
    pub checker: &'a Checker<'a>,
    /// This node's member.
    pub party: &'a str,
    /// The present effective and recorded times.
    pub now: aeo::AsOf,
}

impl LinkSnapshot<'_> {
    /// Returns the register as this member sees it now.
    pub fn view(&self) -> View<'_> {
        View {
            register: self.checker.register,
            removals: self.checker.removals,
            party: self.party,
            now: self.now,
        }
    }

    /// Returns the authorizations whose holders appear in a finding. Includes only those that this
    /// member issued or whose operator is in `watched`.
    pub fn affected_authorizations(
        &self,
        finding: &LinkedFinding,
        watched: &BTreeSet<Hash>,
    ) -> Vec<NamedAuthorization> {
        let is_relevant = |authorization: &&NamedAuthorization| {
            authorization.member == self.party || watched.contains(&authorization.operator)
        };
        finding.authorizations.iter().filter(is_relevant).cloned().collect()
    }
}

impl FindingLinker {
    pub(crate) fn new(
        node: Arc<dyn NodePort>,
        search: Arc<dyn SearchPort>,
        records: Arc<dyn RecordsPort>,
        extender: Arc<Extender>,
        lookouts: Arc<Lookouts>,
    ) -> FindingLinker {
        FindingLinker { node, search, records, extender, lookouts, links: Mutex::default() }
    }

    /// Calls `read` with the current links. The caller must not hold a lock on the register or the
    /// name index.
    ///
    /// # Errors
    /// `index-incomplete` if the findings or the names are still loading after `max_wait`.
    pub async fn with_links<T>(
        &self,
        max_wait: Duration,
        read: impl FnOnce(&LinkSnapshot<'_>) -> T,
    ) -> Result<T, NodeError> {
        self.read_links(self.extender.removals().await?, max_wait, true, read).await
    }

    /// Like [`FindingLinker::with_links`], for a screening. This method never records an extension
    /// on the ledger, and omits the work that only the feed needs.
    pub(crate) async fn with_links_for_screening<T>(
        &self,
        max_wait: Duration,
        read: impl FnOnce(&LinkSnapshot<'_>) -> T,
    ) -> Result<T, NodeError> {
        self.read_links(self.extender.recorded_removals().await?, max_wait, false, read).await
    }

    async fn read_links<T>(
        &self,
        removals: Removals,
        max_wait: Duration,
        updates_concerns: bool,
        read: impl FnOnce(&LinkSnapshot<'_>) -> T,
    ) -> Result<T, NodeError> {
        let party = self.node.member();
        let findings = self.search.findings(max_wait).await?;
        let names = self.search.names(max_wait).await?;
        let register = self.search.register().await?;
        // Read the lookouts after the waits, so that they are as recent as the indexes.
        let lookouts = self.lookouts.active(now_ms()).await?;
        let RegisterState { height, time_ms } = register.state();
        let now = AsOf::new(&*self.node, height, time_ms).current_times();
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
        links.set_lookouts(&lookouts.targets, &party);
        links.update(&findings, &checker, &party, time_ms);
        if updates_concerns {
            let view = View { register: &register, removals: &removals, party: &party, now };
            links.update_ended_authorizations(&view);
        }
        Ok(read(&LinkSnapshot {
            links: &links,
            findings: &findings,
            lookouts: &lookouts,
            checker: &checker,
            party: &party,
            now,
        }))
    }

    /// Returns the members whose findings a response omits; none unless `includes_findings` is set.
    /// `findings_incomplete` lists the owners of findings that the node lacks. It must come from
    /// the same [`LinkSnapshot`] as the response's findings. `kinds` lists the kinds of keys that
    /// were compared, apart from firms.
    pub async fn omitted_owners(
        &self,
        includes_findings: bool,
        findings_incomplete: Vec<MemberId>,
        kinds: Vec<MatchKind>,
    ) -> Result<FindingGaps, NodeError> {
        if !includes_findings {
            return Ok(FindingGaps::default());
        }
        let findings_not_permitted = self.search.partners_without_alerts(kinds).await?;
        Ok(FindingGaps { findings_not_permitted, findings_incomplete })
    }

    /// Records that a user with `roles` has read each finding. The reads appear in the access
    /// report for the finding's owner.
    pub async fn report_reads(
        &self,
        roles: Vec<Role>,
        findings: Vec<Arc<Finding>>,
    ) -> Result<(), NodeError> {
        let keys: BTreeSet<_> = findings.iter().map(|it| it.key.clone()).collect();
        let record = |(owner, id)| RecordRef { owner, record_type: RecordType::ControlResult, id };
        let records = keys.into_iter().map(record).collect();
        let reader = ReadContext { roles, purpose: None, is_training: false, is_alert: true };
        self.records.report_reads(reader, Content::Document, records).await
    }
}
