//! Validation rules for control results. The overall result must agree with the details, because
//! risk models are trained on it.

use std::collections::{BTreeMap, BTreeSet};

use precinto_protocol::records::{Category, Finding};

use super::{check_reference_exists, check_times, check_unique};
use crate::{
    facts::finding,
    json_node::JsonNode,
    problem::{Fault, Problems, quoted},
    tables::CATEGORIES,
};

/// Control types (EU code list CL716) that inspect the goods themselves.
const PHYSICAL_CONTROLS: &[&str] = &["40", "41", "42", "43", "44", "45"];

/// The control type that inspects images of the goods.
const NON_INTRUSIVE_CONTROLS: &[&str] = &["30"];

/// Actions that customs takes only after finding an irregularity, as codes of the field `measures`.
const MEASURES_AFTER_IRREGULARITY: [&str; 6] =
    ["corrected", "seized", "destroyed", "fined", "prosecuted", "authorization-suspended"];

/// Fields of a line whose declared value and `found` value have the same format, so that the two
/// can be compared.
const COMPARABLE_FIELDS: [&str; 5] = ["hs", "national_code", "description", "origin", "net_mass"];

pub(super) fn check(record: &JsonNode<'_>, now_ms: u64, problems: &mut Problems) {
    check_times(record, "controlled", now_ms, problems);
    // A `Finding` is any outcome of a control, including one without an irregularity.
    match record.text("result").and_then(finding) {
        Some(finding @ (Finding::Conforming | Finding::NotVerified)) => {
            check_no_irregularity(record, problems);
            if finding == Finding::Conforming {
                check_conforming(record, problems);
            }
        }
        Some(finding) => check_irregular(record, finding, problems),
        None => {}
    }
    check_method(record, problems);
    check_lines(record, problems);
    check_suspicions(record, problems);
    for irregularity in record.entries("irregularities") {
        let category = irregularity.text("type").and_then(|it| CATEGORIES.get(it));
        if let (Some(drug), Some(category)) = (irregularity.field("drug"), category)
            && *category != Category::Narcotics
        {
            let hint = "is allowed only for drug-related irregularities";
            problems.add(drug.pointer, Fault::Contradiction, hint);
        }
    }
}

/// Checks a result that reports a discrepancy: it lists at least one irregularity, and only minor
/// ones if the result is minor.
fn check_irregular(record: &JsonNode<'_>, finding: Finding, problems: &mut Problems) {
    let result = record.text("result").unwrap_or_default();
    if record.entries("irregularities").next().is_none() {
        let hint = format!("missing: result {result} requires at least one irregularity");
        problems.add(record.pointer_to("irregularities"), Fault::Missing, hint);
    }
    for irregularity in record.entries("irregularities") {
        let is_minor = irregularity.text("severity") == Some("minor");
        if finding == Finding::Minor && !is_minor {
            let hint = format!("result {result} allows only minor irregularities: use A5 or B1");
            problems.add(irregularity.pointer_to("severity"), Fault::Contradiction, hint);
        }
    }
}

/// Checks a result that reports no irregularity: no other field may state or imply one.
fn check_no_irregularity(record: &JsonNode<'_>, problems: &mut Problems) {
    let result = record.text("result").unwrap_or_default();
    let irregularities = record.field("irregularities");
    let irregularities =
        irregularities.filter(|field| field.value.as_array().is_some_and(|it| !it.is_empty()));
    let wrong_verdicts = verdicts(record).filter(|it| it.text("verdict") == Some("wrong"));
    let implies_irregularity = |measure: &JsonNode<'_>| {
        measure.value.as_str().is_some_and(|it| MEASURES_AFTER_IRREGULARITY.contains(&it))
    };
    let contradicting_pointers = irregularities
        .into_iter()
        .chain(record.entries("measures").filter(implies_irregularity))
        .chain(record.field("recovered"))
        .map(|it| it.pointer)
        .chain(wrong_verdicts.map(|it| it.pointer_to("verdict")));
    for pointer in contradicting_pointers {
        let hint =
            format!("result {result} means that no irregularity was found: use A4, A5 or B1");
        problems.add(pointer, Fault::Contradiction, hint);
    }
}

/// Checks a result that says the goods match the declaration: it needs a physical control, and no
/// customs seal may be broken or missing.
fn check_conforming(record: &JsonNode<'_>, problems: &mut Problems) {
    if !has_control(record, PHYSICAL_CONTROLS) {
        let hint = "result A1 requires a physical control (40 to 45); if the goods were not inspected, use A2";
        problems.add(record.pointer_to("controls"), Fault::Contradiction, hint);
    }
    if matches!(record.text("seals"), Some("broken" | "missing")) {
        let hint = "result A1 means that everything was as declared; for broken or missing seals, use A5 or B1";
        problems.add(record.pointer_to("seals"), Fault::Contradiction, hint);
    }
}

fn has_control(record: &JsonNode<'_>, types: &[&str]) -> bool {
    let mut controls = record.entries("controls").filter_map(|it| it.value.as_str());
    controls.any(|control| types.contains(&control))
}

/// Checks that `controls` includes the kind of inspection that `author.method` implies. For
/// example, the method `images` requires a non-intrusive inspection.
fn check_method(record: &JsonNode<'_>, problems: &mut Problems) {
    let Some(author) = record.field("author") else { return };
    let (required_types, description) = match author.text("method") {
        Some("goods" | "laboratory") => (PHYSICAL_CONTROLS, "a control of the goods (40 to 45)"),
        Some("images") => (NON_INTRUSIVE_CONTROLS, "a non-intrusive inspection (30)"),
        _ => return,
    };
    if !has_control(record, required_types) {
        let hint = format!("requires {description}, which is not among the controls");
        problems.add(author.pointer_to("method"), Fault::Contradiction, hint);
    }
}

/// Checks that line numbers are unique, and that irregularities and suspicions refer to existing
/// lines. Also checks that a value which the officer found differs from the declared value.
fn check_lines(record: &JsonNode<'_>, problems: &mut Problems) {
    let lines = check_unique(record.entries("lines"), "line", problems);
    let suspicions = record.field("selection").map(|it| it.entries("suspicions"));
    for entry in record.entries("irregularities").chain(suspicions.into_iter().flatten()) {
        check_reference_exists(entry.field("line"), &lines, "lines", problems);
    }
    for line in record.entries("lines") {
        let Some(checked) = line.field("checked") else { continue };
        for name in COMPARABLE_FIELDS {
            let found_value = checked.field(name).and_then(|field| field.field("found"));
            let equals_declared = |field: &JsonNode<'_>| line.value.get(name) == Some(field.value);
            if let Some(found_value) = found_value.filter(equals_declared) {
                let hint = "equals the declared value, so the declaration was correct";
                problems.add(found_value.pointer, Fault::Contradiction, hint);
            }
        }
    }
}

/// Returns the officer's verdict on each checked field of each line: the values under `checked`.
fn verdicts<'r>(record: &JsonNode<'r>) -> impl Iterator<Item = JsonNode<'r>> {
    let checked = record.entries("lines").filter_map(|line| line.field("checked"));
    checked.flat_map(|checked| {
        let names = checked.value.as_object().into_iter().flat_map(|fields| fields.keys());
        names.filter_map(|name| checked.field(name)).collect::<Vec<_>>()
    })
}

/// Checks that a suspicion is marked `right` if and only if the suspected type is among the
/// irregularities.
fn check_suspicions(record: &JsonNode<'_>, problems: &mut Problems) {
    // Line numbers by irregularity type. `None` means that an irregularity names no line.
    let mut irregularities = BTreeMap::<&str, BTreeSet<Option<u64>>>::new();
    for entry in record.entries("irregularities") {
        if let Some(kind) = entry.text("type") {
            irregularities.entry(kind).or_default().insert(entry.number("line"));
        }
    }
    let suspicions = record.field("selection").map(|it| it.entries("suspicions"));
    for suspicion in suspicions.into_iter().flatten() {
        let (Some(suspected), Some(verdict)) = (suspicion.text("type"), suspicion.text("verdict"))
        else {
            continue;
        };
        let line = suspicion.number("line");
        let was_found = irregularities
            .get(suspected)
            .is_some_and(|lines| line.is_none() || lines.contains(&line) || lines.contains(&None));
        if was_found != (verdict == "right") {
            let verb = if was_found { "is" } else { "is not" };
            let hint = format!("{} {verb} among the irregularities", quoted(suspected));
            problems.add(suspicion.pointer_to("verdict"), Fault::Contradiction, hint);
        }
    }
}
