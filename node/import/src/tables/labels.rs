//! The descriptions in a table of labels. They decide whether a code has the same meaning in two
//! tables.

use std::collections::BTreeMap;

use precinto_tabular::{Head, Row, fold};

/// Folded headings of the column of descriptions, the preferred one first.
const HEADINGS: [&str; 13] = [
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
pub(super) fn describe(
    descriptions: &mut BTreeMap<String, String>,
    label: &str,
    head: &Head,
    code_column: usize,
    row: &Row,
) {
    let others = || (0..head.headings.len()).filter(|at| *at != code_column);
    let column =
        HEADINGS.iter().find_map(|name| others().find(|at| fold(&head.headings[*at]) == *name));
    let Some(cell) = column.and_then(|at| row.cells.get(at)) else { return };
    let text = Vec::from_iter(cell.text().split_whitespace()).join(" ");
    if text.is_empty() {
        return;
    }
    let known = descriptions.entry(label.into()).or_insert_with(|| text.clone());
    if *known != text {
        known.push_str("; ");
        known.push_str(&text);
    }
}
