//! Reads the descriptions in a table of annotation labels. Nodes compare the descriptions to decide
//! whether a label has the same meaning in two tables.

use std::collections::BTreeMap;

use precinto_tabular::{Head, Row, fold};

/// Accepted headings of the description column, normalized with [`fold`], in order of preference.
pub(super) const HEADINGS: [&str; 13] = [
    "description",
    "descripcion",
    "descricao",
    "title",
    "titulo",
    "titre",
    "name",
    "nombre",
    "nome",
    "nom",
    "libelle",
    "text",
    "texto",
];

/// Records a row's description for `label`. The descriptions of a repeated label are joined.
pub(super) fn record_description(
    descriptions: &mut BTreeMap<String, String>,
    label: &str,
    head: &Head,
    code_column: usize,
    row: &Row,
) {
    let other_columns = || (0..head.headings.len()).filter(|index| *index != code_column);
    let column = HEADINGS
        .iter()
        .find_map(|name| other_columns().find(|index| fold(&head.headings[*index]) == *name));
    let Some(cell) = column.and_then(|index| row.cells.get(index)) else { return };
    let text = Vec::from_iter(cell.text().split_whitespace()).join(" ");
    if text.is_empty() {
        return;
    }
    let description = descriptions.entry(label.into()).or_insert_with(|| text.clone());
    if *description != text {
        description.push_str("; ");
        description.push_str(&text);
    }
}
