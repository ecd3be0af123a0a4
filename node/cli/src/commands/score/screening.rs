//! Describes the findings, lookouts and withholdings that apply to a declaration.

use precinto_wire::{
    findings::{MatchedFinding, MatchedRoles},
    screening::Screening,
};

use crate::{
    commands::{aeo::changes::finding_cells, lookout},
    output,
};

/// Lists the parts that a declaration shares with a finding. If the finding names a firm in another
/// role, that role is added, as in `exporter as seller`.
pub(in crate::commands) fn shared_parts(finding: &MatchedFinding) -> String {
    let with_found_roles = |part: &String| {
        let roles = finding.roles.iter().filter(|it| it.declared == *part && !it.found.is_empty());
        let found = Vec::from_iter(roles.map(|MatchedRoles { found, .. }| found.as_str()));
        match found.iter().all(|it| it == part) {
            true => part.clone(),
            false => format!("{part} as {}", found.join(" and ")),
        }
    };
    output::plain(&Vec::from_iter(finding.matched.iter().map(with_found_roles)).join("+"))
}

fn describe_findings(findings: &[MatchedFinding], total: usize) -> Vec<String> {
    let describe = |finding: &MatchedFinding| {
        let [date, summary, owner, id] = finding_cells(&finding.result);
        format!("{summary} found by {owner} on {date}, same {}, result {id}", shared_parts(finding))
    };
    let unlisted_count = total.saturating_sub(findings.len());
    let rest = (unlisted_count > 0).then(|| format!("{unlisted_count} more of such findings"));
    findings.iter().map(describe).chain(rest).collect()
}

/// Describes each reason why the declaration is flagged.
pub(super) fn flags(screening: &Screening) -> Vec<String> {
    let lookouts = screening.lookouts.iter();
    let withheld = screening.withheld.iter();
    describe_findings(&screening.findings, screening.total_findings)
        .into_iter()
        .chain(lookouts.map(|it| format!("lookout on {}", lookout::describe(&it.lookout))))
        .chain(withheld.map(|role| format!("the {}'s benefits are withheld", output::plain(role))))
        .collect()
}

/// Describes the findings that match without flagging the declaration.
pub(super) fn related(screening: &Screening) -> Vec<String> {
    describe_findings(&screening.related, screening.total_related)
}

/// Lists the roles of the operators that are eligible for benefits.
pub(super) fn eligible_roles(screening: &Screening) -> Vec<String> {
    let operators = screening.operators.iter().flatten();
    let eligible = operators.filter(|it| it.result.as_ref().is_some_and(|it| it.decision.eligible));
    eligible.map(|it| output::plain(&it.role)).collect()
}
