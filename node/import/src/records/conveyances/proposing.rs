//! Proposes the columns of conveyance lists for a [draft mapping](crate::draft).

use super::{
    ValueKind,
    headings::{Entry, Heading, entries},
};
use crate::{
    Rule,
    draft::{Sources, columns::Column},
    placeholder::is_placeholder,
};

/// The field for the state of the seals, whose heading may also stand above their numbers.
const SEAL_STATE: &str = "seals";

/// Number of digits in an airline's waybill number.
const AIR_WAYBILL_DIGITS: usize = 11;

/// Whether most values of a column pass a test, apart from its placeholders.
fn is_mostly(column: &Column, test: impl Fn(&str) -> bool) -> bool {
    let values = column.values.iter().filter(|(cell, _)| !is_placeholder(cell.text()));
    let (passed, failed): (Vec<_>, Vec<_>) = values.partition(|(cell, _)| test(cell.text()));
    let [passed, failed] = [passed, failed].map(|it| it.iter().map(|it| it.1).sum::<u64>());
    passed > failed
}

/// Returns the meaning of a column's heading, unless the heading is ambiguous and the values do not
/// confirm it.
fn confirmed_heading(column: &Column) -> Option<Heading> {
    let heading = Heading::read(&column.heading)?;
    let is_confirmed = |heading: &Heading| match ValueKind::of(&heading.first_field()) {
        Some(kind) if heading.is_ambiguous => is_mostly(column, |it| kind.resembles(it)),
        _ => true,
    };
    [Some(heading), heading.with_imo()].into_iter().flatten().find(is_confirmed)
}

/// Whether every row has an identifier for the firm in this role, which makes its name needless.
fn is_identified(sources: &Sources<'_>, role: &str) -> bool {
    sources.fields.iter().any(|(name, source)| {
        let entry = name.strip_suffix("/role").filter(|it| it.starts_with("operators/"));
        let identifier = entry.and_then(|it| sources.fields.get(&format!("{it}/value")));
        source.rule.value.as_ref().is_some_and(|it| it == role)
            && identifier.and_then(|it| it.column).is_some_and(|it| !it.has_empty_cells)
    })
}

/// Proposes the columns whose headings name vehicles, vessels, seals or transport documents.
pub(in crate::records) fn propose_conveyances(sources: &mut Sources<'_>) {
    sources.release_if(SEAL_STATE, |column| confirmed_heading(column).is_some());
    for (name, source) in &mut sources.fields {
        if source.column.is_some_and(|it| super::needs_mapping(sources.head, &it.heading, name)) {
            source.add_to_mapping(name);
        }
    }
    propose(sources, |_, heading| heading.role().is_none());
}

/// Proposes the columns with names of firms. Call this after the operators' identifiers have their
/// columns.
pub(in crate::records) fn propose_names(sources: &mut Sources<'_>) {
    propose(sources, |sources, heading| {
        heading.role().is_some_and(|role| !is_identified(sources, role))
    });
}

fn propose(sources: &mut Sources<'_>, is_wanted: impl Fn(&Sources<'_>, &Heading) -> bool) {
    let columns = sources.free_columns.iter();
    let columns = columns.filter_map(|it| Some((it.index, confirmed_heading(it)?)));
    let columns = Vec::from_iter(columns.filter(|(_, heading)| is_wanted(sources, heading)));
    let used_fields = Vec::from_iter(sources.fields.keys().map(String::as_str));
    let all_columns = sources.columns;
    for Entry { path, columns, implied } in entries(&columns, &used_fields) {
        for column in &columns {
            sources.assign(&column.field, &all_columns[column.index]);
        }
        // Couriers also call their own numbers an AWB. Without a proposal, the draft asks for the
        // kind.
        let is_doubtful = |kind: &str| {
            let has_airline_number = |text: &str| {
                text.bytes().filter(u8::is_ascii_digit).count() % AIR_WAYBILL_DIGITS == 0
            };
            kind == "air-waybill" && !is_mostly(&all_columns[columns[0].index], has_airline_number)
        };
        if let Some((field, value)) = implied.filter(|(_, value)| !is_doubtful(value)) {
            let rule = Rule { value: Some(value.into()), ..Rule::default() };
            sources.set_if_absent(&format!("{path}/{field}"), rule);
        }
    }
}
