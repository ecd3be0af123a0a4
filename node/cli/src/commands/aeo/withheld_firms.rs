//! Prints this member's withholdings by firm, and the supervisor's notices about withheld firms.

use precinto_wire::withholdings::{
    ExtensionAnswer, NamesakeNotice, WithheldAuthorization, WithholdingRow,
};

use super::withholding::{describe, describe_authorization, describe_authorizations};
use crate::output;

fn with_name(text: String, authorizations: &[WithheldAuthorization]) -> String {
    match authorizations.iter().find_map(|it| it.name.as_deref()) {
        Some(name) => format!("{}, {text}", output::plain(name)),
        None => text,
    }
}

fn describe_operator(row: &WithholdingRow) -> String {
    with_name(describe_authorizations(&row.authorizations), &row.authorizations)
}

/// Says why an operator is linked, and which days the extension covers.
fn describe_extension(extension: &ExtensionAnswer) -> String {
    let ExtensionAnswer { source, effective_ms, until_ms, link, through } = extension;
    let other = &through.as_ref().unwrap_or(source).number;
    let why = match link.as_deref() {
        Some("branch") => format!("an establishment of the same company as {other}"),
        Some("tin") => format!("the same tax number as {other}"),
        Some("alias") => format!("linked with {other} by an alias"),
        Some("record") => format!("linked with {other} by the issuer's record"),
        Some("correction") => format!("the corrected number of {other}"),
        _ => format!("linked with {other} earlier"),
    };
    let until = until_ms.map(|it| format!(" until {} UTC", output::time(it))).unwrap_or_default();
    let since = output::time(*effective_ms);
    format!("{why}; withheld with {} from {since} UTC{until}", source.number)
}

/// Prints one paragraph for each firm: its decisions, and then its linked operators. Returns the
/// number of firms.
pub(super) fn print_firms(rows: &[WithholdingRow]) -> usize {
    let mut firms: Vec<Vec<&WithholdingRow>> = Vec::new();
    for row in rows {
        match firms.iter_mut().find(|it| it[0].firm == row.firm) {
            Some(firm) => firm.push(row),
            None => firms.push(vec![row]),
        }
    }
    for firm in &mut firms {
        firm.sort_by_key(|it| it.last.extends.is_some());
        for (index, row) in firm.iter().enumerate() {
            let open = row.extensions.iter().filter(|it| it.until_ms.is_none());
            let decision = row.last.extends.is_none().then(|| describe(&row.last));
            let reasons = decision.into_iter().chain(open.map(describe_extension));
            let indent = if index == 0 { "" } else { "  " };
            let reasons = Vec::from_iter(reasons).join(". Also ");
            output::line(format_args!("{indent}{}: {reasons}", describe_operator(row)));
        }
    }
    firms.len()
}

pub(super) fn print_extensions(rows: &[WithholdingRow]) {
    if rows.is_empty() {
        return;
    }
    output::line(format_args!(
        "Your withholdings have been extended to these operators, also for past days. If one is another firm, \
         release it with `precinto aeo lift`. For an extension that has ended, add --effective with its first day."
    ));
    for row in rows {
        let extensions = Vec::from_iter(row.extensions.iter().map(describe_extension));
        output::line(format_args!("  {}: {}", describe_operator(row), extensions.join(". Also ")));
    }
}

pub(super) fn print_namesakes(notices: &[NamesakeNotice]) {
    let precinto = output::program();
    for NamesakeNotice { authorization, withheld } in notices {
        output::line(format_args!(
            "{} has the legal name of the withheld {}, and keeps its benefits. If it is the same firm, run: \
             {precinto} aeo withhold {} --issuer {} --reason REASON",
            with_name(describe_authorization(authorization), std::slice::from_ref(authorization)),
            describe_authorization(withheld),
            authorization.number,
            authorization.member
        ));
    }
}
