//! `aeo check --declarations`: the eligibility of the operators in declarations.

use std::path::Path;

use precinto_client::{
    Client,
    types::{CheckedDeclaration, Fault},
};
use precinto_records::{Declaration, Problem};
use precinto_wire::{additions, findings::FindingGaps};
use serde_json::{json, value::RawValue};

use super::{
    changes::finding_cells,
    check::{eligible_cell, result_cells},
};
use crate::{
    commands::{
        lookout,
        record::{
            batches,
            documents::{self, Document},
            is_sendable,
        },
        score::screening,
    },
    exit::ProblemsFound,
    output::{
        self, Table,
        loading::OPERATOR_INDEX,
        received::{Receive, Received},
    },
};

/// Checks the declarations in a file. If any are invalid, reports them and exits with code 1.
pub(super) async fn run(
    file: &Path,
    with_findings: bool,
    client: &Client,
    json: bool,
) -> anyhow::Result<()> {
    let documents = documents::read(file)?;
    let mut checked = Received::empty_list();
    // Collects, from all batches, the members whose findings are not permitted or are incomplete.
    let mut finding_gaps = FindingGaps::default();
    for batch in batches(&documents) {
        // Invalid JSON would break the whole request. Send null instead, so that the node refuses
        // only this declaration.
        let to_raw_json = |document: &Document| {
            RawValue::from_string(if is_sendable(&document.text) {
                document.text.clone()
            } else {
                "null".into()
            })
        };
        let texts = batch.iter().map(to_raw_json).collect::<Result<Vec<_>, _>>()?;
        let response = OPERATOR_INDEX
            .with_progress(
                client,
                client.aeo_check_declarations_with(&texts, with_findings).keep_json(),
            )
            .await?;
        finding_gaps.merge(response.decode()?);
        checked.append_page(response, "declarations", |it| &mut it.declarations);
    }
    for (document, result) in
        documents.iter().zip(&mut checked.value).filter(|(_, result)| !result.faults.is_empty())
    {
        // The node may have received null instead of this declaration, so prefer the errors from
        // validating the original text here.
        let problems = Declaration::read(document.text.as_bytes()).problems();
        if !problems.is_empty() {
            let to_fault = |problem: Problem| Fault {
                pointer: problem.pointer,
                code: problem.code.code().into(),
                hint: problem.hint,
            };
            result.faults = problems.into_iter().map(to_fault).collect();
        }
        for Fault { pointer, code, hint } in &result.faults {
            output::notice(format_args!(
                "line {}: {pointer:?} {} [{code}]",
                document.place,
                output::plain(hint)
            ));
        }
    }
    let declarations: Vec<additions::Declaration<Fault>> = checked.decode()?;
    for (document, declaration) in documents.iter().zip(&declarations) {
        for Fault { pointer, code, hint } in &declaration.warnings {
            let line = &document.place;
            let hint = output::plain(hint);
            output::notice(format_args!("warning: line {line}: {pointer:?} {hint} [{code}]"));
        }
    }
    let lacks_findings_field =
        |it: &CheckedDeclaration| it.faults.is_empty() && it.findings.is_none();
    anyhow::ensure!(
        !(with_findings && checked.iter().any(lacks_findings_field)),
        "the node does not support --findings: upgrade it"
    );
    let invalid_count = checked.iter().filter(|it| !it.faults.is_empty()).count();
    super::changes::warn_of_missing_findings(&finding_gaps);
    if json {
        let mut document = json!(finding_gaps);
        document["declarations"] = json!(checked);
        document["refused"] = invalid_count.into();
        output::json(&document);
    } else {
        print(&declarations);
        if with_findings {
            print_findings(&declarations);
        }
    }
    if invalid_count > 0 {
        output::notice(format_args!("Invalid declarations that were not checked: {invalid_count}"));
        return Err(ProblemsFound.into());
    }
    Ok(())
}

fn print(checked: &[additions::Declaration<Fault>]) {
    let mut table = Table::new([
        "DECLARATION",
        "ROLE",
        "MATCH",
        "ELIGIBLE",
        "REASON",
        "ISSUED BY",
        "AUTHORIZATION NO.",
        "STATUS",
        "NAME",
    ]);
    for declaration in checked {
        let reference = output::plain(declaration.reference.as_deref().unwrap_or_default());
        for operator in &declaration.operators {
            let unchecked = || ["-", "-", "role-not-checked", "", "", "", ""].map(String::from);
            let [matched, eligible, reason, member, number, standing, name] =
                operator.result.as_ref().map_or_else(unchecked, result_cells);
            let eligible = operator.result.as_ref().map_or(eligible, eligible_cell);
            let role = operator.role.clone();
            let name = output::plain(&name);
            table.row([
                reference.clone(),
                role,
                matched,
                eligible,
                reason,
                member,
                number,
                standing,
                name,
            ]);
        }
    }
    output::table(&table);
    crate::cut_off::print_warning();
}

fn print_findings(checked: &[additions::Declaration<Fault>]) {
    let mut table =
        Table::new(["DECLARATION", "SAME", "CONTROLLED", "FINDING", "FOUND BY", "RESULT"]);
    let reference = |it: &additions::Declaration<Fault>| {
        output::plain(it.reference.as_deref().unwrap_or_default())
    };
    for declaration in checked {
        let flagging = declaration.findings.iter().flatten().map(|it| (it, ""));
        let related = declaration.related.iter().flatten().map(|it| (it, " (no flag)"));
        for (finding, suffix) in flagging.chain(related) {
            let same = screening::shared_parts(finding) + suffix;
            table.row(
                [reference(declaration), same].into_iter().chain(finding_cells(&finding.result)),
            );
        }
    }
    if !table.is_empty() {
        output::table(&table);
    }
    for declaration in checked {
        for found in declaration.lookouts.iter().flatten() {
            let description = lookout::describe(&found.lookout);
            output::line(format_args!("{}: LOOKOUT on {description}", reference(declaration)));
        }
    }
    let totals = checked.iter().filter_map(|it| it.total_findings.filter(|total| *total > 0));
    output::line(format_args!(
        "Declarations with recent serious findings, of which up to five are shown: {}",
        totals.count()
    ));
}
