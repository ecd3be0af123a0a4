//! Validation rules for reference data (scans and spectra): its numbers must be usable in
//! computations, and its fields must be consistent.

use super::{annotations, check_times, check_unique, labels};
use crate::{
    decimal,
    json_node::JsonNode,
    problem::{Fault, Problems},
    tables::TablesInForce,
};

pub(super) fn check(
    record: &JsonNode<'_>,
    tables: &TablesInForce<'_>,
    now_ms: u64,
    problems: &mut Problems,
) {
    check_times(record, "captured", now_ms, problems);
    check_unique(record.entries("images").chain(record.entries("spectra")), "sha256", problems);
    for image in record.entries("images") {
        check_positive(&image, "resolution", problems);
    }
    for spectrum in record.entries("spectra") {
        let range = decimal_field(&spectrum, "from").zip(decimal_field(&spectrum, "to"));
        if range.is_some_and(|(from, to)| from >= to) {
            problems.add(
                spectrum.pointer_to("to"),
                Fault::OutOfRange,
                "must be greater than `from`",
            );
        }
    }
    if let Some(goods) = record.field("goods") {
        check_goods(&goods, problems);
    }
    annotations::check(record, now_ms, problems);
    labels::check(record, tables, problems);
}

/// Checks the weight and the consistency of `goods`. `found` must be empty if the contents are
/// known only from the declaration, and `concealment` requires an irregularity.
fn check_goods(goods: &JsonNode<'_>, problems: &mut Problems) {
    check_positive(goods, "weight", problems);
    let found_goods = goods.field("found").filter(|list| list.value.get(0).is_some());
    if let Some(found_goods) =
        found_goods.filter(|_| goods.text("confirmed") == Some("declared-only"))
    {
        let hint = "cannot list found goods when `confirmed` is declared-only";
        problems.add(found_goods.pointer, Fault::Contradiction, hint);
    }
    let has_irregularities = goods.entries("irregularities").next().is_some();
    if let Some(concealment) = goods.field("concealment").filter(|_| !has_irregularities) {
        let hint = "requires an entry in `irregularities` that states what was concealed";
        problems.add(concealment.pointer, Fault::Contradiction, hint);
    }
}

/// Checks that a length or a weight, if present, is not 0. It cannot be negative, because decimals
/// in records have no sign.
pub(super) fn check_positive(node: &JsonNode<'_>, name: &str, problems: &mut Problems) {
    if decimal_field(node, name) == Some(0) {
        problems.add(node.pointer_to(name), Fault::OutOfRange, "must be greater than 0");
    }
}

/// Returns the value of a decimal field, in billionths.
pub(super) fn decimal_field(node: &JsonNode<'_>, name: &str) -> Option<u128> {
    node.text(name).and_then(decimal::parse)
}
