//! Prints the results of a list check, or writes them to a file together with the manifest's
//! columns.

use std::{collections::BTreeMap, path::Path};

use precinto_client::types::{AsKnown, ListCheck};
use precinto_import::entries::Entry;
use precinto_protocol::aeo::Date;
use precinto_wire::{
    authorizations::AuthorizationRow,
    checks::{CheckAnswer, CheckRow, CheckedAnswer},
    ledger,
};

use super::{Manifest, spellings};
use crate::{
    commands::aeo::{changes::unpermitted_partners, show::print_as_known, withholding},
    output::{
        self, Table,
        table_writer::{Destination, TableWriter, is_xlsx},
    },
};

/// Maximum number of characters in a printed cell.
const MAX_SHOWN_CHARS: usize = 80;

/// Maximum number of a manifest's other columns that are printed beside the checked columns.
const MAX_SHOWN_COLUMNS: usize = 2;

/// Returns a row's number of findings as a table shows it, or `None` if the row has no number.
fn findings_cell(checked: &CheckAnswer, row: &CheckRow) -> Option<String> {
    let count = row.findings?;
    // A plain 0 would claim that the partners found nothing either.
    Some(match unpermitted_partners(&checked.unpermitted) {
        Some(partners) => format!("{count} (without {partners})"),
        None => count.to_string(),
    })
}

pub(in crate::commands::aeo) fn yes_or_no(yes: bool) -> String {
    String::from(if yes { "yes" } else { "no" })
}

/// Truncates a user's text for a printed table, so that one long cell does not widen every row.
pub(crate) fn clipped(text: &str) -> String {
    match text.char_indices().nth(MAX_SHOWN_CHARS) {
        Some((end, _)) => output::plain(&text[..end]) + "...",
        None => output::plain(text),
    }
}

/// Returns the cells of a result: its match, eligibility, reason, issuer, number, status and name.
pub(in crate::commands::aeo) fn cells(result: &CheckedAnswer) -> [String; 7] {
    let found = result.authorization.clone();
    let found = found.map(|it| [it.member, it.number, it.standing, it.name.unwrap_or_default()]);
    let [member, number, standing, name] = found.unwrap_or_default();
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

/// Returns the flaw or the candidates of an entry that names no single operator; empty otherwise.
pub(in crate::commands::aeo) fn note(result: &CheckedAnswer) -> String {
    let candidate = |it: &AuthorizationRow| {
        let name = it.name.as_ref().map(|name| format!("{name}, ")).unwrap_or_default();
        format!("{name}{} of {} ({})", it.number, it.member, it.standing)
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

pub(super) fn print_rows(manifest: &Manifest, checked: &CheckAnswer, findings: bool) {
    let is_read = |at: &usize| manifest.columns.iter().any(|it| it.1 == *at);
    let (mut shown, others): (Vec<usize>, Vec<usize>) =
        (0..manifest.headings.len()).partition(is_read);
    shown.extend(others.iter().take(MAX_SHOWN_COLUMNS));
    shown.sort_unstable();
    let own = shown.iter().map(|at| clipped(&manifest.headings[*at]).to_uppercase());
    let own = own.chain(shown.is_empty().then(|| "ENTRY".into()));
    let results =
        ["MATCH", "ELIGIBLE", "REASON", "ISSUED BY", "AUTHORIZATION NO.", "STATUS", "NAME"];
    let results = results.into_iter().chain(findings.then_some("FINDINGS")).map(String::from);
    let mut table = Table::new(["LINE".into()].into_iter().chain(own).chain(results));
    let mut notes: Vec<(String, Vec<u64>)> = Vec::new();
    let mut positions = BTreeMap::new();
    for (entry, row) in manifest.entries.iter().zip(&checked.rows) {
        let own = shown.iter().map(|at| entry.cells.get(*at).map_or("", String::as_str));
        let own = own.chain(shown.is_empty().then_some(&*row.entry)).map(clipped);
        let mut results = cells(&row.result).map(|it| clipped(&it));
        if row.confirmed.is_some() {
            results[0] = "confirmed".into();
        } else if row.result.evidence == ["name"] {
            results[0] = "name only".into();
        }
        let count = findings.then(|| findings_cell(checked, row).unwrap_or_else(|| "-".into()));
        table.row([entry.line.to_string()].into_iter().chain(own).chain(results).chain(count));
        let note = row_note(entry, row);
        // Rows with the same spelling need only one confirmation, so they share one note.
        let key = row.spelling.as_ref().ok_or(entry.line);
        let at = *positions.entry(key).or_insert(notes.len());
        match notes.get_mut(at) {
            Some(shared) => shared.1.push(entry.line),
            None => notes.push((note, vec![entry.line])),
        }
    }
    output::table(&table);
    for (note, lines) in notes.iter().filter(|it| !it.0.is_empty()) {
        let more = (lines.len() > 1).then(|| format!(" and {} more", lines.len() - 1));
        let more = more.unwrap_or_default();
        output::line(format_args!("Line {}{more}: {}", lines[0], output::plain(note)));
    }
}

/// Returns the remarks on a row. An unidentified row gets its [`note`]. For an identified row, the
/// remarks list the withholdings, explain an indirect match, and name the parts that were not
/// compared.
fn row_note(entry: &Entry, row: &CheckRow) -> String {
    let result = &row.result;
    let unreadable = result.unreadable_country.then(|| "the country is unreadable".to_owned());
    let Some(found) = &result.authorization else {
        let note = Some(note(result)).filter(|it| !it.is_empty());
        return Vec::from_iter(unreadable.into_iter().chain(note)).join("; ");
    };
    let own = found.own.own_standing.as_ref().map(|it| format!("the issuer's last status: {it}"));
    let has = |part: &str| result.evidence.iter().any(|it| it == part);
    let is_skipped =
        |part: &&str| entry.parts.len() > 1 && entry.parts.contains_key(*part) && !has(part);
    let skipped = ["name", "country"]
        .into_iter()
        .filter(is_skipped)
        .filter(|it| *it != "country" || !result.unreadable_country)
        .map(|it| format!("the {it} could not be compared"));
    let branch =
        has("branch").then(|| "a branch, which its head office's authorization covers".to_owned());
    let confirmed = row.confirmed.as_ref().map(spellings::describe);
    let withholdings = result.decision.withheld.iter().chain(&result.decision.withheld_by);
    let notes = withholdings.map(withholding::describe).chain(confirmed).chain(own).chain(branch);
    let notes = notes.chain(skipped).chain(unreadable);
    Vec::from_iter(notes).join("; ")
}

pub(super) fn print_summary(manifest: &Manifest, checked: &CheckAnswer, as_of: &AsKnown) {
    let all = checked.rows.len();
    let eligible = checked.eligible;
    let open = checked.rows.iter().filter(|it| it.result.authorization.is_none()).count();
    let count = |counts: fn(&CheckedAnswer, bool) -> bool, text: &str| {
        let rows = checked.rows.iter();
        match rows.filter(|row| counts(&row.result, row.confirmed.is_some())).count() {
            0 => String::new(),
            count => format!(" ({count} {text})"),
        }
    };
    output::line(format_args!(
        "Of {all} entries: {eligible} eligible{}{}, {} not eligible, {open} not identified{}",
        count(
            |it, confirmed| it.decision.eligible && !confirmed && it.evidence == ["name"],
            "by name only"
        ),
        count(|it, confirmed| it.decision.eligible && confirmed, "by a confirmed spelling"),
        all - eligible - open,
        count(
            |it, _| it.authorization.is_none() && !it.others.is_empty(),
            "with candidates to confirm"
        )
    ));
    let party = manifest.party.as_ref().map(|it| format!("Party: {}. ", clipped(it)));
    let role = manifest.role.map_or("any", |it| it.name());
    output::line(format_args!("{}Role: {role}", party.unwrap_or_default()));
    print_as_known(as_of);
    if checked.rows.iter().any(|it| it.spelling.is_some() && it.confirmed.is_none()) {
        output::notice(format_args!(
            "To confirm a candidate for all rows with a name, run: precinto aeo spelling confirm NAME NUMBER [--country COUNTRY]"
        ));
    }
}

/// Whether an unmatched entry may be an operator's name that was not available to the search.
fn may_be_unnamed(checked: &CheckAnswer, row: &CheckRow) -> bool {
    checked.unnamed > 0
        && ["none", "similar"].contains(&row.result.matched.as_str())
        && row.result.read_as.is_none()
        && row.entry.contains(char::is_alphabetic)
}

pub(super) fn warn_of_missing_names(checked: &CheckAnswer) {
    if checked.rows.iter().any(|it| may_be_unnamed(checked, it)) {
        let cause = match checked.names {
            true => format!("this node lacks the names of {} authorizations", checked.unnamed),
            false if crate::cut_off::since().is_some() => {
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
    let question = [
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
    for mut own in manifest.headings.iter().cloned() {
        while headings.iter().any(|it| it.eq_ignore_ascii_case(&own)) {
            own.insert_str(0, "input_");
        }
        headings.push(own);
    }
    let mut table = TableWriter::new(
        out,
        is_xlsx(file),
        headings.iter().map(|it| (it.as_str(), it == "line")),
    )?;
    let read = manifest.describe();
    let rows = manifest.entries.iter().zip(&checked.rows);
    for (own, row @ CheckRow { entry, result, .. }) in rows {
        let unnamed = (list.scheme.is_none() && may_be_unnamed(checked, row)).then(|| {
            format!(
                "may still be an AEO: the names of {} authorizations were not available",
                checked.unnamed
            )
        });
        let found = result.authorization.as_ref();
        let due = result.decision.arrangements.iter().filter(|it| it.due);
        let identifier = result.read_as.as_ref().or_else(|| found?.identifier.as_ref());
        let details = [
            found.map(|it| time(it.since_ms)),
            found.and_then(|it| it.valid_until.clone()),
            Some(due.map(|it| it.mra.as_str()).collect::<Vec<_>>().join("+")),
            identifier.map(|it| it.scheme.clone()),
            identifier.map(|it| it.value.clone()),
            Some(row_note(own, row)).filter(|it| !it.is_empty()).or(unnamed),
        ];
        let count = list.findings.then(|| findings_cell(checked, row).unwrap_or_default());
        let row = [own.line.to_string(), entry.clone()].into_iter().chain(cells(result));
        let row = row.chain(details.map(Option::unwrap_or_default)).chain(question.clone());
        let kept =
            (0..manifest.headings.len()).map(|at| own.cells.get(at).cloned().unwrap_or_default());
        table.row(row.chain([result.evidence.join("+"), read.clone()]).chain(count).chain(kept))?;
    }
    table.finish()?;
    destination.publish()
}
