//! The member's own serious findings on eligible partner operators, which `aeo changes` lists for a
//! supervisor.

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
        for named in &finding.operators {
            let [controlled, found, _, id] = finding_cells(&finding.result);
            let it = named.authorization.clone();
            let name = output::plain(it.name.as_deref().unwrap_or("-"));
            table.row([
                controlled,
                found,
                id,
                output::plain(&named.role),
                it.member,
                it.number,
                name,
            ]);
        }
    }
    output::table(&table);
    output::line(format_args!(
        "To withhold the benefits, run: precinto aeo withhold NUMBER --issuer ISSUER --result RESULT --reason REASON"
    ));
}
