//! JSON of findings, and of the notices about them.

use precinto_member::notices::results::OpenResult;
use precinto_protocol::aeo::verdict::Verdict;
use precinto_register::{Finding, Holder};
use precinto_wire::{
    findings::{FindingAnswer, Measures, NamedHolder, NoticedFinding, ResultNotice},
    results::ControlSubject,
};
use serde_json::Value;

use super::rows::RowBuilder;

pub(crate) fn finding_answer(finding: &Finding) -> FindingAnswer {
    let (owner, record_id) = &finding.key;
    FindingAnswer {
        member: owner.clone(),
        id: record_id.to_string(),
        version: finding.version,
        recorded_ms: finding.recorded_ms,
        controlled_ms: finding.controlled_ms,
        controlled_on: finding.controlled_on.to_string(),
        month_only: finding.is_month_only,
        serious: finding.is_serious,
        categories: finding.categories.iter().map(|it| it.name().to_owned()).collect(),
    }
}

/// Returns the actions that this member has taken against an authorization's holder, such as a
/// suspension, as the API shows them.
pub(crate) fn measures_against(holder: &Holder) -> Measures {
    Measures {
        former: holder.is_former,
        suspended_ms: holder.suspended_ms,
        withheld_ms: holder.withheld_ms,
    }
}

pub(crate) fn named_holder(
    rows: &RowBuilder,
    verdict: Verdict,
    holder: Holder,
    watched: bool,
) -> NamedHolder {
    let (authorization, decision) = rows.verdict(verdict);
    let measures = measures_against(&holder);
    NamedHolder { role: holder.authorization.role, authorization, decision, watched, measures }
}

/// Builds the notice for the response. Takes one document from `documents` for each version
/// that [`OpenResult::readable_versions`] returns.
pub(crate) fn result_notice(
    result: &OpenResult,
    operators: Vec<NamedHolder>,
    documents: &mut impl Iterator<Item = Value>,
) -> ResultNotice {
    let [finding, before] = result.findings().map(|version| {
        let version = version?;
        let document =
            if version.has_document { documents.next().unwrap_or_default() } else { Value::Null };
        Some(NoticedFinding {
            result: finding_answer(version),
            reference: document["reference"].as_str().map(str::to_owned),
            subject: (!document.is_null()).then(|| ControlSubject::from_document(&document)),
            prompted_by: version.prompted_by.as_ref().map(|(_, id)| id.to_string()),
        })
    });
    let (owner, id) = &result.newest.key;
    ResultNotice {
        member: owner.clone(),
        id: id.to_string(),
        version: result.newest.version,
        recorded_ms: result.newest.recorded_ms,
        change: result.change.name().into(),
        withdrawn: result.withdrawn.map(|it| it.name().to_owned()),
        awaited: result.is_awaited,
        concerns: result.concerns.iter().map(|it| it.name().to_owned()).collect(),
        handled_by: result.handled_by.clone(),
        finding,
        before,
        operators,
        unlinked_measures: result.unlinked.clone(),
    }
}
