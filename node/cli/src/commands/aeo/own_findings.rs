//! Prints the member's own serious findings about partners' operators that are still eligible for
//! benefits. `aeo changes` shows this list to supervisors.

use precinto_wire::findings::FindingNotice;

use super::changes::finding_cells;
use crate::output::{self, Table};

pub(super) fn print(findings: &[FindingNotice]) {
    if findings.is_empty() {
        return;
    }
    output::line(format_args!(
        "Your own serious findings name these partner operators, which are still eligible:"
    ));
    let mut table =
        Table::new(["CONTROLLED", "FINDING", "RESULT", "ROLE", "ISSUER", "NUMBER", "NAME"]);
    for finding in findings {
        for operator in &finding.operators {
            let [control_date, summary, _, id] = finding_cells(&finding.result);
            let authorization = operator.authorization.clone();
            let name = output::plain(authorization.name.as_deref().unwrap_or("-"));
            table.row([
                control_date,
                summary,
                id,
                output::plain(&operator.role),
                authorization.member,
                authorization.number,
                name,
            ]);
        }
    }
    output::table(&table);
    output::line(format_args!(
        "To withhold the benefits, run: {} aeo withhold NUMBER --issuer ISSUER --result RESULT --reason REASON",
        output::program()
    ));
}
