//! JSON of a declaration's screening, and of its operators' eligibility.

use precinto_member::screening::{CheckedDeclaration, CheckedOperator, ScreenedDeclaration};
use precinto_register::FindingMatch;
use precinto_wire::{
    checks::OperatorEligibility,
    findings::{MatchedFinding, MatchedRoles},
    screening::Screening,
};

use super::{results::finding_answer, rows::RowBuilder};

fn matched_finding(found: FindingMatch) -> MatchedFinding {
    let FindingMatch { finding, roles, kinds, has_same_goods, .. } = found;
    let declared_roles = roles.iter().map(|(declared, _)| declared.as_str());
    let parts = declared_roles
        .chain(kinds.iter().map(|it| it.name()))
        .chain(has_same_goods.then_some("subheading"));
    let mut matched = Vec::from_iter(parts.map(str::to_owned));
    matched.sort_unstable();
    matched.dedup();
    let roles = roles.into_iter().map(|(declared, found)| MatchedRoles { declared, found });
    MatchedFinding { result: finding_answer(&finding), matched, roles: roles.collect() }
}

/// Converts a screening, and leaves its `operators` absent.
pub(crate) fn screening_answer(screened: ScreenedDeclaration) -> Screening {
    Screening {
        flagged: screened.is_flagged(),
        findings: screened.findings.into_iter().map(matched_finding).collect(),
        total_findings: screened.total_findings,
        related: screened.related.into_iter().map(matched_finding).collect(),
        total_related: screened.total_related,
        lookouts: screened.lookouts,
        withheld: screened.withheld_roles.into_iter().collect(),
        operators: None,
    }
}

/// Converts the eligibility of a declaration's operators, and sets the effective time of `rows` to
/// the declaration's acceptance.
pub(crate) fn operator_answers(
    rows: &mut RowBuilder,
    CheckedDeclaration { effective_ms, operators }: CheckedDeclaration,
) -> Vec<OperatorEligibility> {
    rows.as_of.effective_ms = effective_ms;
    let answer = |CheckedOperator { role, checked }| {
        let checked = checked.map(|(role, entry)| (role.name().into(), rows.checked_answer(entry)));
        let (checked_as, result) = checked.unzip();
        OperatorEligibility { role, checked_as, result }
    };
    operators.into_iter().map(answer).collect()
}
