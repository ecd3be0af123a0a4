//! Lets an account dismiss the changes and findings that it has seen.

use axum::{
    extract::State,
    http::{StatusCode, request::Parts},
};
use precinto_member::{
    as_of::AsOfExt,
    audit::{Act, Kind},
    notices::{
        open::{agreement_key, cause_key, dismissal_key, mra_key, namesake_key},
        results::{finding_key, findings_list_key, open_results},
        watching::{MAX_WATCHED_OPERATORS, Watch},
    },
    withholdings::logs::log_key,
};
use precinto_ports::{codes, limits::INDEX_WAIT};
use precinto_protocol::{aeo, proof::Removals};
use precinto_register::{Cause, NOTIFICATION_PERIOD_MS, Notice};
use serde::Deserialize;
use serde_json::json;
use utoipa::ToSchema;

use crate::{
    access::{auth::Caller, read_audit::new_action},
    error::ApiError,
    http::{extract::ApiJson, limits::MAX_BATCH},
    model::AsOf,
    routes::{common::fields, lookouts::require_deciding_role},
    state::AppState,
};

/// A line of the audit trail has room for this many ids of results.
const HANDLED_PER_AUDIT_LINE: usize = 100;

/// The changes that the caller has seen. A later change of the same authorization is announced
/// again.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct DismissForm {
    /// Individual changes of authorizations to dismiss.
    #[serde(default)]
    changes: Vec<DismissedChange>,
    /// Individual changes of arrangements to dismiss.
    #[serde(default)]
    arrangements: Vec<DismissedArrangement>,
    /// Individual findings to dismiss. `/v1/aeo/changes` returns them in its lists `results`,
    /// `findings` and `own_findings`.
    findings: Option<Vec<DismissedFinding>>,
    /// Whether the caller has handled `findings` for the whole unit. They then leave the lists of
    /// every account, until their owners correct them. Requires the role `officer` or `supervisor`.
    #[serde(default)]
    unit: bool,
    /// With `until_ms`: dismiss every entry of `results` that was recorded by then.
    #[serde(default)]
    all_results: bool,
    /// Partners' changes of agreements. `until_ms` never dismisses them.
    #[serde(default)]
    agreements: Vec<DismissedAgreement>,
    /// Partners' decisions to withhold benefits or to lift a withholding. `until_ms` never
    /// dismisses them.
    #[serde(default)]
    withholdings: Vec<DismissedWithholding>,
    /// The lookup tags of operators that have the name of a withheld operator. `until_ms` never
    /// dismisses them.
    #[serde(default)]
    namesakes: Vec<String>,
    /// Dismiss every change up to this ledger time. Pass the `time_ms` of the response that the
    /// caller has seen. If this request omits `findings`, all findings up to this time are
    /// dismissed too. They disappear from the `findings` list of `/v1/aeo/changes`, but remain in
    /// its `results` list.
    until_ms: Option<u64>,
}

/// A change, as `/v1/aeo/changes` returned it.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct DismissedChange {
    /// Id of the member that granted the authorization.
    member: String,
    /// Authorization number.
    number: String,
    /// The cause of the change. If omitted, all earlier changes of the authorization are dismissed
    /// too, whatever their cause.
    cause: Option<String>,
    /// Time of the change, Unix time in milliseconds.
    changed_ms: u64,
}

/// A change of an arrangement, as `/v1/aeo/changes` returned it.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct DismissedArrangement {
    /// Id of the arrangement.
    mra: String,
    /// Id of the partner.
    partner: String,
    /// Time of the change, Unix time in milliseconds.
    changed_ms: u64,
}

/// A finding, as `/v1/aeo/changes` returned it. If the owner later corrects the result, the finding
/// is announced again.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct DismissedFinding {
    /// Id of the member that owns the result.
    member: String,
    /// Id of the record.
    id: String,
    /// Time at which the ledger recorded the version, Unix time in milliseconds.
    recorded_ms: u64,
    /// Whether the result's document had not arrived yet when the caller saw the notice. If so, the
    /// result is announced again when the document arrives.
    #[serde(default)]
    awaited: bool,
}

/// A partner's change of an agreement, as `/v1/aeo/changes` returned it.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct DismissedAgreement {
    /// Id of the agreement.
    agreement: String,
    /// Id of the partner.
    partner: String,
    /// Time of the change, Unix time in milliseconds.
    changed_ms: u64,
}

/// A partner's decision, as `/v1/aeo/changes` returned it. The dismissal does not cover the
/// partner's next decision.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct DismissedWithholding {
    /// Id of the member that decided.
    party: String,
    /// Lookup tag of the operator.
    operator: String,
    /// Ledger time of recording, Unix time in milliseconds.
    recorded_ms: u64,
}

/// Dismisses changes for the caller's account, or findings for the whole unit.
#[utoipa::path(
    post, path = "/v1/aeo/changes/dismiss", operation_id = "dismiss_status_changes", tag = "aeo", request_body = DismissForm,
    responses((status = 204, description = "The changes are dismissed")),
)]
pub(crate) async fn dismiss(
    State(state): State<AppState>,
    caller: Caller,
    parts: Parts,
    ApiJson(form): ApiJson<DismissForm>,
) -> Result<StatusCode, ApiError> {
    let ledger_state = AsOf::newest(&*state.node).await?;
    // Refuse a future time, which would hide changes that the caller has not seen.
    let refuse_future = |name, time_ms, now_ms: u64| match time_ms <= now_ms {
        true => Ok(time_ms),
        false => Err(ApiError::field(name, format!("is after the ledger's time, {now_ms}"))),
    };
    let until_ms =
        form.until_ms.map(|it| refuse_future("until_ms", it, ledger_state.time_ms)).transpose()?;
    let mut dismissals = Vec::new();
    for DismissedFinding { member, id, recorded_ms, awaited } in form.findings.iter().flatten() {
        let key = dismissal_key(
            fields::check_text_length("member", member)?,
            fields::check_text_length("id", id)?,
        );
        dismissals.push((
            key,
            Notice::dismissal_stamp(
                refuse_future("recorded_ms", *recorded_ms, ledger_state.time_ms)?,
                *awaited,
            ),
        ));
    }
    let handled = if form.unit { dismissals.clone() } else { Vec::new() };
    if form.unit {
        check_handling(&state, &caller, form.findings.as_deref().unwrap_or_default()).await?;
    }
    for DismissedAgreement { agreement, partner, changed_ms } in &form.agreements {
        let key = agreement_key(
            fields::check_text_length("agreement", agreement)?,
            fields::check_text_length("partner", partner)?,
        );
        dismissals.push((key, refuse_future("changed_ms", *changed_ms, ledger_state.time_ms)?));
    }
    if form.all_results && until_ms.is_none() {
        return Err(ApiError::field("all_results", "requires until_ms"));
    }
    if let Some(until_ms) = until_ms.filter(|_| form.findings.is_none() || form.all_results) {
        // A control result is *open* until the account dismisses it.
        // If the node cannot list the findings, the caller has not seen them, so none is dismissed.
        let undismissed =
            open_results(&state.member, &caller, &state.member.watch_lists.read(caller.name()), 0)
                .await;
        let undismissed = undismissed.unwrap_or_default();
        if form.all_results {
            for (finding, is_awaited) in undismissed
                .newest_versions
                .iter()
                .filter(|(finding, _)| finding.recorded_ms <= until_ms)
            {
                dismissals.push((
                    finding_key(finding),
                    Notice::dismissal_stamp(finding.recorded_ms, *is_awaited),
                ));
            }
        } else {
            let shown = undismissed
                .authorization_findings
                .iter()
                .filter(|(finding, _)| finding.recorded_ms <= until_ms);
            dismissals.extend(
                shown.map(|(finding, _)| (findings_list_key(finding), finding.recorded_ms)),
            );
        }
    }
    let removals = match form.withholdings.is_empty() {
        true => Removals::default(),
        false => state.member.extender.removals().await?,
    };
    let withholdings = removals.withholdings();
    let mut namesake_keys = Vec::new();
    for text in &form.namesakes {
        let operator = fields::hash("namesakes", text)?;
        if !state.search.register().await?.has_operator(&operator) {
            return Err(ApiError::field("namesakes", "names no operator"));
        }
        namesake_keys.push(namesake_key(&operator));
    }
    state.member.watch_lists.change(caller.name(), |watch: &mut Watch| {
        watch.withholdings.extend(namesake_keys.into_iter().map(|it| (it, ledger_state.time_ms)));
        for &DismissedWithholding { ref party, ref operator, recorded_ms } in &form.withholdings {
            let as_of = aeo::AsOf { effective_ms: recorded_ms, recorded_ms };
            let operator = fields::hash("operator", operator)?;
            // Look for the decision on the ledger first. The notice may instead be about a
            // withholding that this node has extended to a linked operator, but has not yet
            // recorded on the ledger. `deciding` finds that entry too.
            let recorded = withholdings
                .log(&operator, party)
                .iter()
                .find(|entry| entry.recorded_ms == recorded_ms);
            let dismissed_entry =
                recorded.or_else(|| withholdings.deciding(&operator, party, as_of));
            let unknown_decision = || ApiError::field("withholdings", "names no recorded decision");
            let dismissed_entry = dismissed_entry.ok_or_else(unknown_decision)?;
            let seen_ms = watch.withholdings.entry(log_key(dismissed_entry)).or_default();
            *seen_ms = dismissed_entry.recorded_ms.max(*seen_ms);
        }
        for DismissedChange { member, number, cause, changed_ms } in &form.changes {
            let key = dismissal_key(
                fields::check_text_length("member", member)?,
                fields::check_text_length("number", number)?,
            );
            let key = match cause.as_deref() {
                None => key,
                Some(cause) if Cause::NAMES.contains(&cause) => cause_key(cause, &key),
                Some(_) => {
                    return Err(ApiError::field(
                        "cause",
                        format!("must be one of {}", Cause::NAMES.join(", ")),
                    ));
                }
            };
            let seen_ms = watch.dismissed.entry(key).or_default();
            *seen_ms =
                refuse_future("changed_ms", *changed_ms, ledger_state.now_ms())?.max(*seen_ms);
        }
        for DismissedArrangement { mra, partner, changed_ms } in &form.arrangements {
            let key = mra_key(
                fields::check_text_length("mra", mra)?,
                fields::check_text_length("partner", partner)?,
            );
            let seen_ms = watch.dismissed.entry(key).or_default();
            *seen_ms =
                refuse_future("changed_ms", *changed_ms, ledger_state.now_ms())?.max(*seen_ms);
        }
        // `watch.findings` also stores the dismissals of notices about agreements.
        for (key, recorded_ms) in dismissals {
            let seen_ms = watch.findings.entry(key).or_default();
            *seen_ms = recorded_ms.max(*seen_ms);
        }
        // Forget the dismissals of notices that are too old to be listed.
        watch.findings.retain(|_, dismissed_ms| {
            *dismissed_ms + NOTIFICATION_PERIOD_MS >= ledger_state.time_ms
        });
        watch.seen_ms = watch.seen_ms.max(until_ms);
        let seen_ms = watch.seen_ms;
        watch.dismissed.retain(|_, dismissed_ms| Some(*dismissed_ms) > seen_ms);
        let lists_findings_or_agreements =
            form.findings.iter().any(|it| !it.is_empty()) || !form.agreements.is_empty();
        let has_too_many_findings =
            lists_findings_or_agreements && watch.findings.len() > MAX_WATCHED_OPERATORS;
        if watch.dismissed.len() > MAX_WATCHED_OPERATORS || has_too_many_findings {
            let detail =
                format!("an account can dismiss up to {MAX_WATCHED_OPERATORS} single changes");
            return Err(ApiError::new(codes::TOO_MANY_ITEMS, detail)
                .with_hint("Dismiss all changes at once."));
        }
        Ok(())
    })?;
    if !handled.is_empty() {
        let ids = Vec::from_iter(form.findings.iter().flatten().map(|it| &it.id));
        for ids in ids.chunks(HANDLED_PER_AUDIT_LINE) {
            let asked = json!({ "handled": ids });
            state.trail.record(Act { asked, ..new_action(&parts, &caller, Kind::Account) })?;
        }
        state.member.handled.add(caller.name(), &handled, ledger_state.time_ms)?;
    }
    Ok(StatusCode::NO_CONTENT)
}

/// Refuses to handle findings for the whole unit, unless the caller may do so and each finding is a
/// version that this node has. An invented version could hide a correction that nobody has seen.
async fn check_handling(
    state: &AppState,
    caller: &Caller,
    findings: &[DismissedFinding],
) -> Result<(), ApiError> {
    require_deciding_role(caller)?;
    if !(1..=MAX_BATCH).contains(&findings.len()) {
        return Err(ApiError::field("unit", format!("requires 1 to {MAX_BATCH} `findings`")));
    }
    let unknown = state.member.findings.with_links(INDEX_WAIT, |index| {
        findings.iter().find(|DismissedFinding { member, id, recorded_ms, .. }| {
            let newest_ms =
                id.parse().ok().and_then(|id| index.findings.recorded_ms(&(member.clone(), id)));
            newest_ms < Some(*recorded_ms)
        })
    });
    match unknown.await? {
        None => Ok(()),
        Some(DismissedFinding { member, id, .. }) => {
            let rule = format!("this node has no such version of the finding {id} of {member}");
            Err(ApiError::field("findings", rule))
        }
    }
}
