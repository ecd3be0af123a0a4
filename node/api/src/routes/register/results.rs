//! The notices of partners' control results: new findings, and their corrections and withdrawals.

use std::{
    cmp::Reverse,
    hash::{DefaultHasher, Hash, Hasher},
    sync::Arc,
    time::Duration,
};

use precinto_protocol::{
    aeo::verdict::Verdict,
    identity::Role,
    records::{RecordId, WithdrawalReason},
};
use precinto_records::RecordType;
use precinto_register::{
    Audience, Concern, Finding, FindingKey, Holder, Measure, NamedAuthorization, Notice,
    ResultChange, View,
};
use precinto_wire::{
    findings::{
        MeasuredAuthorization, NamedHolder, NoticedFinding, ResultNotice, UnlinkedMeasures,
    },
    results::ControlSubject,
};
use serde_json::Value;

use super::{notices::dismissal_key, rows::RowBuilder, watch};
use crate::{
    access::auth::Caller,
    error::ApiError,
    feed::findings::{finding_answer, measures_against},
    http::limits::MAX_WATCHED_OPERATORS,
    routes::records::check_reader,
    state::AppState,
    watching::Watch,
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

pub(super) fn named_holder(
    rows: &RowBuilder,
    verdict: Verdict,
    holder: Holder,
    watched: bool,
) -> NamedHolder {
    let (authorization, decision) = rows.verdict(verdict);
    let measures = measures_against(&holder);
    NamedHolder { role: holder.authorization.role, authorization, decision, watched, measures }
}

/// A [`Notice`] that the account has not dismissed, copied out of the index of findings.
pub(super) struct OpenResult {
    newest: Arc<Finding>,
    /// The finding that the newest version replaced.
    before: Option<Arc<Finding>>,
    change: ResultChange,
    withdrawn: Option<WithdrawalReason>,
    /// Whether the document of the newest version has yet to arrive at this node.
    is_awaited: bool,
    concerns: Vec<Concern>,
    pub(super) holders: Vec<Holder>,
    /// The measures, such as suspensions, that this member has taken since the result was first
    /// recorded. Present only if the node cannot read which firms a replaced version named. Any of
    /// these measures might then be based on that version.
    unlinked: Option<UnlinkedMeasures>,
}

impl OpenResult {
    fn new(notice: &Notice<'_>, view: &View<'_>, audience: &Audience) -> OpenResult {
        OpenResult {
            newest: notice.newest.clone(),
            before: notice.replaced_finding().cloned(),
            change: notice.change(),
            withdrawn: notice.revision.and_then(|it| it.withdrawn),
            is_awaited: notice.awaits_document(),
            concerns: notice.concerns(view, audience).collect(),
            holders: notice.holders(view),
            unlinked: unlinked_measures(notice.unlinked_measures(view, audience)),
        }
    }

    /// Returns the current finding and the one that it replaced.
    fn findings(&self) -> [Option<&Arc<Finding>>; 2] {
        let is_current = !matches!(self.change, ResultChange::Cleared | ResultChange::Withdrawn);
        [is_current.then_some(&self.newest), self.before.as_ref()]
    }

    /// Returns the versions whose documents the notice shows.
    pub(super) fn readable_versions(&self) -> impl Iterator<Item = Arc<Finding>> {
        self.findings().into_iter().flatten().filter(|it| it.has_document).cloned()
    }

    /// Builds the notice for the response. Takes one document from `documents` for each version
    /// that [`OpenResult::readable_versions`] returns.
    pub(super) fn answer(
        &self,
        operators: Vec<NamedHolder>,
        documents: &mut impl Iterator<Item = Value>,
    ) -> ResultNotice {
        let [finding, before] = self.findings().map(|version| {
            let version = version?;
            let document = if version.has_document {
                documents.next().unwrap_or_default()
            } else {
                Value::Null
            };
            Some(NoticedFinding {
                result: finding_answer(version),
                reference: document["reference"].as_str().map(str::to_owned),
                subject: (!document.is_null()).then(|| ControlSubject::from_document(&document)),
                prompted_by: version.prompted_by.as_ref().map(|(_, id)| id.to_string()),
            })
        });
        let (owner, id) = &self.newest.key;
        ResultNotice {
            member: owner.clone(),
            id: id.to_string(),
            version: self.newest.version,
            recorded_ms: self.newest.recorded_ms,
            change: self.change.name().into(),
            withdrawn: self.withdrawn.map(|it| it.name().to_owned()),
            awaited: self.is_awaited,
            concerns: self.concerns.iter().map(|it| it.name().to_owned()).collect(),
            finding,
            before,
            operators,
            unlinked_measures: self.unlinked.clone(),
        }
    }
}

/// The results that an account has not dismissed.
#[derive(Default)]
pub(super) struct OpenResults {
    /// The members that own findings which this node lacks.
    pub(super) incomplete_owners: Vec<String>,
    /// The details of the first results, up to the requested limit.
    pub(super) detailed: Vec<OpenResult>,
    /// The newest version of every result, and whether its document has yet to arrive.
    pub(super) newest_versions: Vec<(Arc<Finding>, bool)>,
    /// The findings about one of this member's AEOs or a watched authorization. Serious findings
    /// come first, and each group is sorted newest first.
    pub(super) authorization_findings: Vec<(Arc<Finding>, Vec<NamedAuthorization>)>,
    /// For a supervisor: the member's own findings on eligible partner operators.
    pub(super) own_findings: Vec<(Arc<Finding>, Vec<NamedAuthorization>)>,
}

impl OpenResults {
    /// Returns a short digest of `newest_versions` and `own_findings`. A client polls the digest to
    /// detect that either list has changed.
    pub(super) fn digest(&self) -> String {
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

pub(super) fn finding_key(finding: &Finding) -> String {
    let (owner, id) = &finding.key;
    dismissal_key(owner, &id.to_string())
}

/// Returns the key that dismisses a finding from the list `findings` of `/v1/aeo/changes`, but not
/// from the list `results`. An older client shows only `findings`, and dismisses everything up to a
/// time. Such a dismissal must not hide entries of `results`, which that client never showed.
pub(super) fn findings_list_key(finding: &Finding) -> String {
    format!("findings:{}", finding_key(finding))
}

fn parse_finding_key(key: &str) -> Option<FindingKey> {
    let (member, id) = key.split_once('/')?;
    Some((member.into(), id.parse::<RecordId>().ok()?))
}

/// Returns an account's open results, the first `limit` of them in detail. Returns `None` while the
/// node cannot list them.
pub(super) async fn open_results(
    state: &AppState,
    caller: &Caller,
    watch: &Watch,
    limit: usize,
) -> Option<OpenResults> {
    if check_reader(caller, RecordType::ControlResult).is_err() {
        return Some(OpenResults::default());
    }
    state.search.is_ready().await.then_some(())?;
    let own_member =
        state.node.members().await.ok()?.into_iter().find(|it| it.id == state.node.member());
    let audience = Audience {
        country: own_member.map(|it| it.country).unwrap_or_default(),
        watched: watch::watched_tags(watch),
        dismissed: watch
            .findings
            .iter()
            .filter_map(|(key, dismissed_ms)| Some((parse_finding_key(key)?, *dismissed_ms)))
            .collect(),
        notified: watch
            .told
            .iter()
            .filter_map(|(key, shown_ms)| Some((parse_finding_key(key)?, *shown_ms)))
            .collect(),
        ..Audience::default()
    };
    let lookup = state.feed.findings.with_links(FINDINGS_WAIT, |index| {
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
        let is_supervisor = caller.roles().contains(&Role::Supervisor);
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
                .map(|it| OpenResult::new(it, &view, &audience))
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
pub(super) async fn record_shown_findings(
    state: &AppState,
    caller: &Caller,
    findings: Vec<Arc<Finding>>,
) -> Result<(), ApiError> {
    let member = state.node.member();
    let partner_findings = Vec::from_iter(findings.iter().filter(|it| it.key.0 != member));
    if !partner_findings.is_empty() {
        state.watch_lists.change(caller.name(), |watch| {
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
            Ok(())
        })?;
    }
    state.feed.findings.report_reads(caller.roles().iter().copied().collect(), findings).await
}
