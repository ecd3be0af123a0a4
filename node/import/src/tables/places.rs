//! The names in a table of places, by which a search finds the places' codes.

use std::collections::BTreeSet;

use precinto_records::spelling::fold;
use serde::{Deserialize, Serialize};

use super::{Contents, List, labels::HEADINGS};

/// Words in the heading of a column of names, apart from those for any description.
const PLACE_HEADINGS: &str = "place location port city office lugar localidad puerto ciudad aduana \
                              local localidade porto cidade unidade lieu localite ville bureau";

/// Maximum number of places that a part of their names selects. A word such as `San` is in too many
/// names to mean one of them.
const MAX_PARTIAL_MATCHES: usize = 20;

/// Each place's names, in a form that is cheap to retain and to search.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct PlaceNames {
    /// One line for each name: the folded name between two spaces, a tab, and the code.
    lines: String,
}

impl PlaceNames {
    /// Collects the names in the columns whose headings say so, or else in the first other column.
    pub fn new(table: &Contents) -> PlaceNames {
        let Some(&code_column) = table.code_columns.first() else { return PlaceNames::default() };
        let has_names = |column: &usize| {
            let is_known =
                |word| HEADINGS.contains(&word) || PLACE_HEADINGS.split(' ').any(|it| it == word);
            let heading = fold(&table.headings[*column]);
            heading.split(' ').any(is_known)
        };
        let other_columns = (0..table.headings.len()).filter(|it| *it != code_column);
        let mut columns = Vec::from_iter(other_columns.clone().filter(has_names));
        if columns.is_empty() {
            columns.extend(other_columns.take(1));
        }
        let mut lines = String::new();
        for row in table.rows(0) {
            let codes = List::Places.parse_codes(row[code_column]).unwrap_or_default();
            let Some(code) = codes.first() else { continue };
            // UN/LOCODE writes further names as in `Lisboa (Lisbon)` and `Ezeiza Apt/Buenos Aires`.
            let names = columns.iter().flat_map(|it| row[*it].split(['(', '/'])).map(fold);
            lines.extend(names.filter(|it| !it.is_empty()).map(|it| format!(" {it} \t{code}\n")));
        }
        PlaceNames { lines }
    }

    /// Returns the codes of the places that have this name, or these whole words in their name.
    pub fn codes(&self, name: &str) -> BTreeSet<&str> {
        let words = format!(" {} ", fold(name));
        let mut whole = BTreeSet::new();
        let mut all = BTreeSet::new();
        for (start, _) in self.lines.match_indices(&words) {
            let (before, rest) = self.lines.split_at(start);
            let Some((found, code)) = rest.lines().next().and_then(|it| it.split_once('\t')) else {
                continue;
            };
            if found == words && (before.is_empty() || before.ends_with('\n')) {
                whole.insert(code);
            }
            all.insert(code);
        }
        if all.len() <= MAX_PARTIAL_MATCHES { all } else { whole }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_or_its_rare_words_select_places() {
        let mut file = "pais,código,Nombre del lugar\nUruguay,UY MVD,Puerto de Montevideo\n\
                        Portugal,PTLIS,Lisboa (Lisbon)\nPeru,PESAN,San\n"
            .to_owned();
        file.extend(('A'..='U').map(|it| format!("Chile,CLSA{it},San {it}\n")));
        let names = PlaceNames::new(&Contents::read(file.as_bytes(), "places", "").unwrap());
        for (name, expected) in [
            ("MONTEVIDÉO", &["UYMVD"][..]),
            ("lisbon", &["PTLIS"]),
            ("san", &["PESAN"]),
            ("San B", &["CLSAB"]),
            ("monte", &[]),
            ("Uruguay", &[]),
        ] {
            assert_eq!(Vec::from_iter(names.codes(name)), expected, "{name}");
        }
    }
}
