//! Prints the results of a list check, or writes them to a file together with the manifest's
//! columns.
//!
//! The *manifest* is the input: the list of operators to check, such as the rows of a cargo
//! manifest.

use std::{collections::BTreeMap, path::Path};

use precinto_client::types::{AsKnown, ListCheck};
use precinto_import::entries::Entry;
use precinto_protocol::aeo::Date;
use precinto_wire::{
    authorizations::AuthorizationRow,
    checks::{CheckAnswer, CheckRow, CheckedAnswer, Coverage},
    ledger,
};

use super::{Manifest, spellings};
use crate::{
    commands::{
        aeo::{changes::partners_without_alerts, show::print_as_known, withholding},
        lookout,
    },
    output::{
        self, Table,
        table_writer::{Destination, TableWriter, is_xlsx},
    },
};

/// Maximum number of characters in a printed cell.
const MAX_SHOWN_CHARS: usize = 80;

/// Maximum number of extra manifest columns that are printed beside the columns used for the check.
const MAX_SHOWN_COLUMNS: usize = 2;

/// Formats a row's count of findings for a table. Returns `None` if the node sent no count.
fn findings_cell(checked: &CheckAnswer, row: &CheckRow) -> Option<String> {
    let count = row.findings?;
    let count = match checked.finding_gaps.findings_incomplete.as_slice() {
        [] => count.to_string(),
        owners => format!("{count} (incomplete: {})", owners.join(", ")),
    };
    // Mention the partners whose findings are unavailable. A plain 0 would suggest that they found
    // nothing.
    Some(match partners_without_alerts(&checked.finding_gaps) {
        Some(partners) => format!("{count} (may lack findings of {partners})"),
        None => count,
    })
}

pub(in crate::commands::aeo) fn yes_or_no(yes: bool) -> String {
    String::from(if yes { "yes" } else { "no" })
}

/// Truncates a user's text for a printed table, so that one long cell does not widen every row.
pub(crate) fn truncate_cell(text: &str) -> String {
    match text.char_indices().nth(MAX_SHOWN_CHARS) {
        Some((end, _)) => output::plain(&text[..end]) + "...",
        None => output::plain(text),
    }
}

/// Returns the cells of a result: its match, eligibility, reason, issuer, number, status and name.
pub(in crate::commands::aeo) fn result_cells(result: &CheckedAnswer) -> [String; 7] {
    let authorization = result.authorization.clone();
    let authorization =
        authorization.map(|it| [it.member, it.number, it.standing, it.name.unwrap_or_default()]);
    let [member, number, standing, name] = authorization.unwrap_or_default();
    let decision = &result.decision;
    [
        result.matched.clone(),
        yes_or_no(decision.eligible),
        decision.reason.clone(),
        member,
        number,
        standing,
        name,
    ]
}

/// Returns the types and roles that a yes covers, with their authorizations if there are several.
pub(crate) fn describe_coverage(covers: &[Coverage]) -> String {
    let describe = |Coverage { number, types, roles, .. }: &Coverage| {
        let scope = format!("{} as {}", types.join("+"), roles.join("+"));
        if covers.len() > 1 { format!("{scope} ({number})") } else { scope }
    };
    Vec::from_iter(covers.iter().map(describe)).join("; ")
}

/// Describes each authorization with its status and its terms.
pub(in crate::commands::aeo) fn describe_statuses(rows: &[AuthorizationRow]) -> String {
    let describe = |AuthorizationRow { member, number, standing, types, roles, .. }: &_| {
        format!("{number} of {member} ({} as {}) is {standing}", types.join("+"), roles.join("+"))
    };
    Vec::from_iter(rows.iter().map(describe)).join("; ")
}

/// Returns the remark that must accompany a yes, or that explains why a branch has no decision.
pub(in crate::commands::aeo) fn related_note(result: &CheckedAnswer) -> Option<String> {
    match (&result.suspended_or_revoked[..], &result.head_office_only[..]) {
        ([], []) => None,
        (lost, []) => Some(format!("BUT {}", describe_statuses(lost))),
        (_, head_office) => Some(format!(
            "a branch, which its head office does not cover in this role: {}",
            describe_statuses(head_office)
        )),
    }
}

/// Returns the cell `ELIGIBLE` of a printed table, in which a yes says what it covers.
pub(in crate::commands::aeo) fn eligible_cell(result: &CheckedAnswer) -> String {
    let lost =
        result.suspended_or_revoked.iter().map(|it| format!("{} {}", it.number, it.standing));
    let but = Some(Vec::from_iter(lost).join(", ")).filter(|it| !it.is_empty());
    let but = but.map(|it| format!(", BUT {it}")).unwrap_or_default();
    match result.covers.is_empty() {
        true => yes_or_no(result.decision.eligible),
        false => format!("yes: {}{but}", describe_coverage(&result.covers)),
    }
}

/// Explains why an entry does not identify one operator: returns the error in the entry, or the
/// possible matches. Returns an empty string if there are neither.
pub(in crate::commands::aeo) fn unidentified_note(result: &CheckedAnswer) -> String {
    let candidate = |row: &AuthorizationRow| {
        let name = row.name.as_ref().map(|name| format!("{name}, ")).unwrap_or_default();
        let is_withheld = result.withheld_candidates.contains(&row.operator);
        let status = withholding::marked_status(&row.standing, is_withheld);
        format!("{name}{} of {} ({status})", row.number, row.member)
    };
    match &result.flaw {
        Some(flaw) => flaw.explanation.clone(),
        None if result.authorization.is_some() || result.others.is_empty() => String::new(),
        None => format!(
            "candidates: {}",
            result.others.iter().map(candidate).collect::<Vec<_>>().join("; ")
        ),
    }
}

pub(super) fn print_rows(manifest: &Manifest, checked: &CheckAnswer, with_findings: bool) {
    let is_used_by_check =
        |index: &usize| manifest.columns.iter().any(|(_, column)| column == index);
    let (mut shown_columns, unused_columns): (Vec<usize>, Vec<usize>) =
        (0..manifest.headings.len()).partition(is_used_by_check);
    shown_columns.extend(unused_columns.iter().take(MAX_SHOWN_COLUMNS));
    shown_columns.sort_unstable();
    let input_headings =
        shown_columns.iter().map(|index| truncate_cell(&manifest.headings[*index]).to_uppercase());
    let input_headings = input_headings.chain(shown_columns.is_empty().then(|| "ENTRY".into()));
    let result_headings =
        ["MATCH", "ELIGIBLE", "REASON", "ISSUED BY", "AUTHORIZATION NO.", "STATUS", "NAME"];
    let result_headings =
        result_headings.into_iter().chain(with_findings.then_some("FINDINGS")).map(String::from);
    let mut table =
        Table::new(["LINE".into()].into_iter().chain(input_headings).chain(result_headings));
    let mut notes: Vec<(String, Vec<u64>)> = Vec::new();
    let mut note_indexes = BTreeMap::new();
    for (entry, row) in manifest.entries.iter().zip(&checked.rows) {
        let input_cells =
            shown_columns.iter().map(|index| entry.cells.get(*index).map_or("", String::as_str));
        let input_cells =
            input_cells.chain(shown_columns.is_empty().then_some(&*row.entry)).map(truncate_cell);
        let mut results = result_cells(&row.result).map(|it| truncate_cell(&it));
        results[1] = eligible_cell(&row.result);
        if let Some((kind, _)) = conveyance(row) {
            results[..3].clone_from_slice(&[kind, "-", "-"].map(String::from));
        } else if row.confirmed.is_some() {
            results[0] = "confirmed".into();
        } else if row.result.evidence == ["name"] {
            results[0] = "name only".into();
        }
        let count =
            with_findings.then(|| findings_cell(checked, row).unwrap_or_else(|| "-".into()));
        table.row(
            [entry.line.to_string()].into_iter().chain(input_cells).chain(results).chain(count),
        );
        let note = row_note(entry, row);
        // Rows with the same spelling need only one confirmation, so they share one note.
        // A row without a spelling gets its own note: `Err(line)` is only a key, not a failure.
        let note_key = row.spelling.as_ref().ok_or(entry.line);
        let index = *note_indexes.entry(note_key).or_insert(notes.len());
        match notes.get_mut(index) {
            Some((_, lines)) => lines.push(entry.line),
            None => notes.push((note, vec![entry.line])),
        }
    }
    output::table(&table);
    for (note, lines) in notes.iter().filter(|(note, _)| !note.is_empty()) {
        let more = (lines.len() > 1).then(|| format!(" and {} more", lines.len() - 1));
        let more = more.unwrap_or_default();
        output::line(format_args!("Line {}{more}: {}", lines[0], output::plain(note)));
    }
}

/// Returns the kind and the value of an entry that names a container or a conveyance, and no firm.
fn conveyance(row: &CheckRow) -> Option<(&str, &str)> {
    let container = row.container.as_deref().map(|number| ("container", number));
    let other = row.conveyance.as_ref().map(|it| (&*it.kind, &*it.value));
    container.or(other).filter(|_| row.result.authorization.is_none())
}

/// Returns the remarks on a row: the roles in its findings, its lookouts, and the [`check_note`].
fn row_note(entry: &Entry, row: &CheckRow) -> String {
    let roles = (!row.finding_roles.is_empty())
        .then(|| format!("named in findings as {}", row.finding_roles.join(", ")));
    let lookouts = row.lookouts.iter().map(|it| format!("LOOKOUT on {}", lookout::describe(it)));
    let note = match conveyance(row) {
        Some((kind, value)) => format!("read as the {kind} {value}"),
        None => check_note(entry, row),
    };
    Vec::from_iter(lookouts.chain(roles).chain((!note.is_empty()).then_some(note))).join("; ")
}

/// Returns the remarks on a row's check. If no operator was identified, they come from
/// [`unidentified_note`]. Otherwise they list the withholdings, explain an indirect match, and say
/// whether the name or the country could not be compared.
fn check_note(entry: &Entry, row: &CheckRow) -> String {
    let result = &row.result;
    let unreadable = result.unreadable_country.then(|| "the country is unreadable".to_owned());
    let Some(authorization) = &result.authorization else {
        let note = Some(unidentified_note(result)).filter(|it| !it.is_empty());
        return Vec::from_iter(unreadable.into_iter().chain(related_note(result)).chain(note))
            .join("; ");
    };
    let issuer_status =
        authorization.own.own_standing.as_ref().map(|it| format!("the issuer's last status: {it}"));
    let matched_on = |part: &str| result.evidence.iter().any(|it| it == part);
    let is_skipped =
        |part: &&str| entry.parts.len() > 1 && entry.parts.contains_key(*part) && !matched_on(part);
    let skipped = ["name", "country"]
        .into_iter()
        .filter(is_skipped)
        .filter(|it| *it != "country" || !result.unreadable_country)
        .map(|it| format!("the {it} could not be compared"));
    let branch = matched_on("branch")
        .then(|| "a branch, for which its head office's authorization decides".to_owned());
    let confirmed = row.confirmed.as_ref().map(spellings::describe);
    let withholdings = result.decision.withheld.iter().chain(&result.decision.withheld_by);
    let notes =
        withholdings.map(withholding::describe).chain(confirmed).chain(issuer_status).chain(branch);
    let notes = related_note(result).into_iter().chain(notes).chain(skipped).chain(unreadable);
    Vec::from_iter(notes).join("; ")
}

pub(super) fn print_summary(manifest: &Manifest, checked: &CheckAnswer, as_of: &AsKnown) {
    let total = checked.rows.len();
    let eligible = checked.eligible;
    let unidentified = checked.rows.iter().filter(|it| it.result.authorization.is_none()).count();
    let count_suffix = |predicate: fn(&CheckedAnswer, bool) -> bool, text: &str| {
        let rows = checked.rows.iter();
        match rows.filter(|row| predicate(&row.result, row.confirmed.is_some())).count() {
            0 => String::new(),
            count => format!(" ({count} {text})"),
        }
    };
    output::line(format_args!(
        "Of {total} entries: {eligible} eligible{}{}, {} not eligible, {unidentified} not identified{}",
        count_suffix(
            |result, is_confirmed| result.decision.eligible
                && !is_confirmed
                && result.evidence == ["name"],
            "by name only"
        ),
        count_suffix(
            |result, is_confirmed| result.decision.eligible && is_confirmed,
            "by a confirmed spelling"
        ),
        total - eligible - unidentified,
        count_suffix(
            |result, _| result.authorization.is_none() && !result.others.is_empty(),
            "with candidates to confirm"
        )
    ));
    let party = manifest.party.as_ref().map(|it| format!("Party: {}. ", truncate_cell(it)));
    let role = manifest.role.map_or("any", |it| it.name());
    output::line(format_args!("{}Role: {role}", party.unwrap_or_default()));
    print_as_known(as_of);
    if checked.rows.iter().any(|it| it.spelling.is_some() && it.confirmed.is_none()) {
        output::notice(format_args!(
            "To confirm a candidate for all rows with a name, run: {} aeo spelling confirm NAME NUMBER [--country COUNTRY]",
            output::program()
        ));
    }
}

/// Whether an entry may have failed to match only because the node could not search all operators'
/// names.
fn may_match_missing_name(checked: &CheckAnswer, row: &CheckRow) -> bool {
    checked.unnamed > 0
        && ["none", "similar"].contains(&row.result.matched.as_str())
        && row.result.read_as.is_none()
        && row.entry.contains(char::is_alphabetic)
}

pub(super) fn warn_of_missing_names(checked: &CheckAnswer) {
    if checked.rows.iter().any(|it| may_match_missing_name(checked, it)) {
        let can_read_names = checked.names;
        let cause = match can_read_names {
            true => format!("this node lacks the names of {} authorizations", checked.unnamed),
            false if crate::cut_off::column_value().is_some() => {
                "this node shows no names until it has caught up, or not to your account".into()
            }
            false => "your account may not read names".into(),
        };
        output::notice(format_args!(
            "warning: {cause}, so a name that was not found may be that of an AEO. Check its identifier or number"
        ));
    }
}

pub(super) fn write_table(
    file: &Path,
    manifest: &Manifest,
    checked: &CheckAnswer,
    list: &ListCheck,
) -> anyhow::Result<()> {
    const HEADINGS: &str = "line entry match eligible reason issuer number status name status_since valid_until arrangements \
        scheme identifier note required_type required_role day_checked effective_at recorded_by checked_at evidence columns_read";
    let time = |time_ms: u64| output::time(time_ms).replace(' ', "T") + "Z";
    let ledger::AsKnown { as_of: state, effective_ms, known_ms } = checked.as_of;
    let [aeo_type, role] =
        [&list.aeo_type, &list.role].map(|it| it.clone().unwrap_or_else(|| "any".into()));
    let day = Date::of_ms(effective_ms).to_string();
    let query_cells = [
        aeo_type,
        role,
        day,
        time(effective_ms),
        time(known_ms),
        time(state.time_ms + state.age_ms),
    ];

    let (destination, out) = Destination::open(Some(file), is_xlsx(file))?;
    let mut headings: Vec<String> = HEADINGS.split(' ').map(Into::into).collect();
    headings.extend(list.findings.then(|| "findings".into()));
    // The newest columns follow the input's, whose positions and names programs may rely on.
    let input_headings = manifest.headings.iter().map(|it| (it.as_str(), "input_"));
    let last_headings = [("covers", "result_"), ("suspended_or_revoked", "result_")];
    for (heading, prefix) in input_headings.chain(last_headings) {
        let mut heading = heading.to_owned();
        while headings.iter().any(|it| it.eq_ignore_ascii_case(&heading)) {
            heading.insert_str(0, prefix);
        }
        headings.push(heading);
    }
    let mut table = TableWriter::new(
        out,
        is_xlsx(file),
        headings.iter().map(|it| (it.as_str(), it == "line")),
    )?;
    let columns_read = manifest.describe_columns();
    let rows = manifest.entries.iter().zip(&checked.rows);
    for (input, row @ CheckRow { entry, result, .. }) in rows {
        let missing_names_note = (list.scheme.is_none() && may_match_missing_name(checked, row))
            .then(|| {
                format!(
                    "may still be an AEO: the names of {} authorizations were not available",
                    checked.unnamed
                )
            });
        let authorization = result.authorization.as_ref();
        let eligible_arrangements = result.decision.arrangements.iter().filter(|it| it.due);
        let identifier = result.read_as.as_ref().or_else(|| authorization?.identifier.as_ref());
        let details = [
            authorization.map(|it| time(it.since_ms)),
            authorization.and_then(|it| it.valid_until.clone()),
            Some(eligible_arrangements.map(|it| it.mra.as_str()).collect::<Vec<_>>().join("+")),
            identifier.map(|it| it.scheme.clone()),
            identifier.map(|it| it.value.clone()),
            Some(row_note(input, row)).filter(|it| !it.is_empty()).or(missing_names_note),
        ];
        let count = list.findings.then(|| findings_cell(checked, row).unwrap_or_default());
        let row = [input.line.to_string(), entry.clone()].into_iter().chain(result_cells(result));
        let row = row.chain(details.map(Option::unwrap_or_default)).chain(query_cells.clone());
        let input_cells = (0..manifest.headings.len())
            .map(|index| input.cells.get(index).cloned().unwrap_or_default());
        table.row(
            row.chain([result.evidence.join("+"), columns_read.clone()])
                .chain(count)
                .chain(input_cells)
                .chain([
                    describe_coverage(&result.covers),
                    describe_statuses(&result.suspended_or_revoked),
                ]),
        )?;
    }
    table.finish()?;
    destination.publish()
}
