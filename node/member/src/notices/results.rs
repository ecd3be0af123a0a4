//! The notices of partners' control results: new findings, and their corrections and withdrawals.

use std::{
    cmp::Reverse,
    collections::BTreeMap,
    hash::{DefaultHasher, Hash, Hasher},
    sync::Arc,
    time::Duration,
};

use precinto_ports::NodeError;
use precinto_protocol::{
    identity::Role,
    records::{RecordId, WithdrawalReason},
};
use precinto_records::RecordType;
use precinto_register::{
    Audience, Concern, Finding, FindingKey, Holder, Measure, NamedAuthorization, Notice,
    ResultChange, View,
};
use precinto_wire::findings::{MeasuredAuthorization, UnlinkedMeasures};

use super::{handled::Handling, open::dismissal_key};
use crate::{
    Member,
    accounts::Login,
    notices::watching::{MAX_WATCHED_OPERATORS, Watch},
};

/// Maximum time to wait for the index of findings. After that, the response reports the findings as
/// unavailable.
const FINDINGS_WAIT: Duration = Duration::from_secs(1);

/// Maximum number of authorizations that [`UnlinkedMeasures`] lists.
const MAX_LISTED_MEASURES: usize = 10;

fn unlinked_measures(measures: &[Measure]) -> Option<UnlinkedMeasures> {
    let listed = measures.iter().take(MAX_LISTED_MEASURES).cloned();
    let authorizations =
        listed.map(|Measure { member, number, .. }| MeasuredAuthorization { member, number });
    (!measures.is_empty()).then(|| UnlinkedMeasures {
        total: measures.len(),
        authorizations: authorizations.collect(),
    })
}

/// A [`Notice`] that the account has not dismissed, copied out of the index of findings.
pub struct OpenResult {
    /// The newest version.
    pub newest: Arc<Finding>,
    /// The finding that the newest version replaced.
    pub before: Option<Arc<Finding>>,
    /// The way in which the newest version differs from the earlier ones.
    pub change: ResultChange,
    /// The reason, if the owner has withdrawn the result.
    pub withdrawn: Option<WithdrawalReason>,
    /// Whether the document of the newest version has yet to arrive at this node.
    pub is_awaited: bool,
    /// The reasons why the result concerns the account.
    pub concerns: Vec<Concern>,
    /// The account that handled an earlier version for the whole unit.
    pub handled_by: Option<String>,
    /// The authorizations whose holders the result names.
    pub holders: Vec<Holder>,
    /// The measures, such as suspensions, that this member has taken since the result was first
    /// recorded. Present only if the node cannot read which firms a replaced version named. Any of
    /// these measures might then be based on that version.
    pub unlinked: Option<UnlinkedMeasures>,
}

impl OpenResult {
    fn new(
        notice: &Notice<'_>,
        view: &View<'_>,
        audience: &Audience,
        handling: Option<&Handling>,
    ) -> OpenResult {
        OpenResult {
            newest: notice.newest.clone(),
            before: notice.replaced_finding().cloned(),
            change: notice.change(),
            withdrawn: notice.revision.and_then(|it| it.withdrawn),
            is_awaited: notice.awaits_document(),
            concerns: notice.concerns(view, audience).collect(),
            handled_by: handling.map(|it| it.account.clone()),
            holders: notice.holders(view),
            unlinked: unlinked_measures(notice.unlinked_measures(view, audience)),
        }
    }

    /// Returns the current finding and the one that it replaced.
    pub fn findings(&self) -> [Option<&Arc<Finding>>; 2] {
        let is_current = !matches!(self.change, ResultChange::Cleared | ResultChange::Withdrawn);
        [is_current.then_some(&self.newest), self.before.as_ref()]
    }

    /// Returns the versions whose documents the notice shows.
    pub fn readable_versions(&self) -> impl Iterator<Item = Arc<Finding>> {
        self.findings().into_iter().flatten().filter(|it| it.has_document).cloned()
    }
}

/// The results that an account has not dismissed.
#[derive(Default)]
pub struct OpenResults {
    /// The members that own findings which this node lacks.
    pub incomplete_owners: Vec<String>,
    /// The details of the first results, up to the requested limit.
    pub detailed: Vec<OpenResult>,
    /// The newest version of every result, and whether its document has yet to arrive.
    pub newest_versions: Vec<(Arc<Finding>, bool)>,
    /// The findings about one of this member's AEOs or a watched authorization. Serious findings
    /// come first, and each group is sorted newest first.
    pub authorization_findings: Vec<(Arc<Finding>, Vec<NamedAuthorization>)>,
    /// For a supervisor: the member's own findings on eligible partner operators.
    pub own_findings: Vec<(Arc<Finding>, Vec<NamedAuthorization>)>,
}

impl OpenResults {
    /// Returns a short digest of `newest_versions` and `own_findings`. A client polls the digest to
    /// detect that either list has changed.
    pub fn digest(&self) -> String {
        let mut hasher = DefaultHasher::new();
        for (finding, is_awaited) in &self.newest_versions {
            let (_, id) = &finding.key;
            (id.0, finding.version, is_awaited).hash(&mut hasher);
        }
        for (finding, authorizations) in &self.own_findings {
            let (_, id) = &finding.key;
            (id.0, finding.version, authorizations.len()).hash(&mut hasher);
        }
        format!("{:016x}", hasher.finish())
    }
}

/// Returns the key that dismisses a finding from all lists.
pub fn finding_key(finding: &Finding) -> String {
    let (owner, id) = &finding.key;
    dismissal_key(owner, &id.to_string())
}

/// Returns the key that dismisses a finding from the list `findings` of `/v1/aeo/changes`, but not
/// from the list `results`. An older client shows only `findings`, and dismisses everything up to a
/// time. Such a dismissal must not hide entries of `results`, which that client never showed.
pub fn findings_list_key(finding: &Finding) -> String {
    format!("findings:{}", finding_key(finding))
}

fn parse_finding_key(key: &str) -> Option<FindingKey> {
    let (member, id) = key.split_once('/')?;
    Some((member.into(), id.parse::<RecordId>().ok()?))
}

/// Returns an account's open results, the first `limit` of them in detail. Returns `None` while the
/// node cannot list them.
pub async fn open_results(
    member: &Member,
    caller: &Login,
    watch: &Watch,
    limit: usize,
) -> Option<OpenResults> {
    if !caller.may_read(RecordType::ControlResult) {
        return Some(OpenResults::default());
    }
    member.search.is_ready().await.then_some(())?;
    let handled = member.handled.read();
    let unit_stamps = handled.iter().map(|(key, handling)| (key, &handling.stamp));
    let mut dismissed = BTreeMap::<FindingKey, u64>::new();
    for (key, stamp) in watch.findings.iter().chain(unit_stamps) {
        if let Some(key) = parse_finding_key(key) {
            let latest = dismissed.entry(key).or_default();
            *latest = (*stamp).max(*latest);
        }
    }
    let audience = Audience {
        country: member.country().await.ok()?,
        watched: watch.tags(),
        dismissed,
        notified: watch
            .told
            .iter()
            .filter_map(|(key, shown_ms)| Some((parse_finding_key(key)?, *shown_ms)))
            .collect(),
        ..Audience::default()
    };
    let lookup = member.findings.with_links(FINDINGS_WAIT, |index| {
        let view = index.view();
        let notices = index.links.notices(&view, &audience);
        let mut authorization_findings = Vec::new();
        for linked in notices
            .iter()
            .filter_map(|it| it.usable_finding)
            .filter(|it| !it.authorizations.is_empty())
        {
            // A member *monitors* the authorizations that it issued and that have not ended. They
            // sort before the ones that are only watched.
            let mut authorizations = index.affected_authorizations(linked, &audience.watched);
            authorizations
                .retain(|it| audience.watched.contains(&it.operator) || view.monitors(it));
            authorizations.sort_by_key(|it| !view.monitors(it));
            authorization_findings.extend(
                (!authorizations.is_empty()).then(|| (linked.finding.clone(), authorizations)),
            );
        }
        authorization_findings.retain(|(finding, _)| {
            watch
                .findings
                .get(&findings_list_key(finding))
                .is_none_or(|it| *it < finding.recorded_ms)
        });
        authorization_findings
            .sort_by_key(|(finding, _)| Reverse((finding.is_serious, finding.recorded_ms)));
        let is_supervisor = caller.roles.contains(&Role::Supervisor);
        let mut own_findings =
            if is_supervisor { index.links.awaiting_decision(&view) } else { Vec::new() };
        own_findings.retain(|(finding, _)| {
            audience.dismissed.get(&finding.key).is_none_or(|it| *it < finding.recorded_ms)
        });
        OpenResults {
            incomplete_owners: index.findings.incomplete_owners(),
            own_findings,
            detailed: notices
                .iter()
                .take(limit)
                .map(|it| {
                    OpenResult::new(it, &view, &audience, handled.get(&finding_key(it.newest)))
                })
                .collect(),
            newest_versions: notices
                .iter()
                .map(|it| (it.newest.clone(), it.awaits_document()))
                .collect(),
            authorization_findings,
        }
    });
    lookup.await.ok()
}

/// Records that the caller is shown these findings. Their owners get an access report, and the
/// account is notified if a finding is later corrected or withdrawn.
pub async fn record_shown_findings(
    member: &Member,
    caller: &Login,
    findings: Vec<Arc<Finding>>,
) -> Result<(), NodeError> {
    let party = member.node.member();
    // A risk system is shown the same findings all day, and a change rewrites the whole section.
    let is_new = |finding: &&Arc<Finding>| {
        let shown_ms = member.watch_lists.shown_ms(caller.account.name(), &finding_key(finding));
        finding.key.0 != party && shown_ms.is_none_or(|it| finding.recorded_ms < it)
    };
    let partner_findings = Vec::from_iter(findings.iter().filter(is_new));
    if !partner_findings.is_empty() {
        member.watch_lists.change(caller.account.name(), |watch| {
            // `told` holds the findings that the account has been shown.
            for finding in partner_findings {
                let earliest_ms = watch.told.entry(finding_key(finding)).or_insert(u64::MAX);
                *earliest_ms = finding.recorded_ms.min(*earliest_ms);
            }
            // The size limit of a watch list also serves as the limit for these findings.
            if watch.told.len() > MAX_WATCHED_OPERATORS {
                let mut newest = Vec::from_iter(std::mem::take(&mut watch.told));
                newest.sort_unstable_by_key(|(_, recorded_ms)| Reverse(*recorded_ms));
                watch.told = newest.into_iter().take(MAX_WATCHED_OPERATORS).collect();
            }
            Ok::<_, NodeError>(())
        })?;
    }
    member.findings.report_reads(caller.roles.iter().copied().collect(), findings).await
}
