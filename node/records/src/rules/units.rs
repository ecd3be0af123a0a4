//! Warns about unit symbols, such as `KG`, that are used instead of the codes of UN/ECE
//! Recommendation 20.
//!
//! Stored records and existing applications use such symbols, so the symbols are accepted until a
//! `units` table is published.

use crate::{Fault, Problem, Record, json_node::JsonNode};

/// Common symbols, with the code that is probably meant.
const SYMBOLS: [(&[&str], &str); 6] = [
    (&["KG", "KGS", "KILO"], "KGM (kilogram)"),
    (&["GR", "GRS"], "GRM (gram)"),
    (&["TN", "TON"], "TNE (tonne)"),
    (&["LT", "LTS"], "LTR (litre)"),
    (&["ML"], "MLT (millilitre)"),
    (&["PC", "PCS", "UN", "UND", "UNID"], "NAR (number of articles)"),
];

impl Record {
    /// Returns the values that are valid but probably mistaken, each with the pointer to its first
    /// occurrence.
    pub fn warnings(&self) -> Vec<Problem> {
        let mut warnings = Vec::new();
        collect_warnings(self.root(), &mut warnings);
        warnings
    }
}

fn collect_warnings(node: JsonNode<'_>, warnings: &mut Vec<Problem>) {
    if let (Some(_), Some(unit)) = (node.text("amount"), node.text("unit"))
        && let Some((_, intended_code)) =
            SYMBOLS.iter().find(|(symbols, _)| symbols.contains(&unit))
    {
        let hint = format!(
            "the unit {unit} is stored as written; you probably mean the code {intended_code}"
        );
        if warnings.iter().all(|it| it.hint != hint) {
            warnings.push(Problem {
                pointer: node.pointer_to("unit"),
                code: Fault::UnknownCode,
                hint,
            });
        }
    }
    let fields = node.value.as_object().into_iter().flatten();
    let nested = fields.filter(|(_, value)| value.is_object() || value.is_array());
    nested
        .filter_map(|(name, _)| node.field(name))
        .for_each(|child| collect_warnings(child, warnings));
    node.into_entries().for_each(|child| collect_warnings(child, warnings));
}
