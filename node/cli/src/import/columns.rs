//! The names of the columns of a list.

use super::row::{COLUMNS, OPERATOR, WIDTH};
use crate::suggest;

/// Column of each place of [`super::row::RawRow::values`]; `None` where the list has no such one.
pub type Places = [Option<usize>; WIDTH];

fn all() -> impl Iterator<Item = &'static str> {
    COLUMNS.into_iter().chain([OPERATOR])
}

/// Place of a column's name among a row's values.
pub fn place(name: &str) -> Option<usize> {
    all().position(|known| known == name)
}

/// Where each column of a list is, and the names of those that mean nothing here: lists that people keep have more.
///
/// # Errors
/// Every name that is missing or there twice; with one missing, also those that are unknown.
pub fn places(headings: &[&str]) -> Result<(Places, Vec<String>), Vec<String>> {
    let mut places = Places::default();
    let (mut twice, mut others) = (Vec::new(), Vec::new());
    for (at, heading) in headings.iter().enumerate() {
        // `Valid from` is `valid_from`.
        match place(&heading.to_lowercase().replace([' ', '-'], "_")) {
            Some(place) if places[place].is_some() => {
                twice.push(format!("column {heading:?} appears twice"));
            }
            Some(place) => places[place] = Some(at),
            // Spreadsheets write columns that were emptied.
            None if heading.is_empty() => {}
            None => others.push((*heading).to_owned()),
        }
    }
    let missing = COLUMNS.iter().zip(places).filter(|(_, place)| place.is_none());
    let missing: Vec<String> =
        missing.map(|(name, _)| format!("column {name:?} is missing")).collect();
    if twice.is_empty() && missing.is_empty() {
        return Ok((places, others));
    }
    // One of them may be the missing one.
    let unknown = if missing.is_empty() { Vec::new() } else { others };
    let unknown = unknown.iter().map(|name| self::unknown(name));
    Err(unknown.chain(twice).chain(missing).collect())
}

/// What to say about a name that is no column's.
pub fn unknown(name: &str) -> String {
    format!("column {name:?} is unknown: {}", suggest::hint(name, &all().collect::<Vec<_>>()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_come_in_any_order() {
        let mut headings = COLUMNS.to_vec();
        headings.reverse();
        let (places, others) = places(&headings).unwrap();
        assert_eq!(places[..9], [8, 7, 6, 5, 4, 3, 2, 1, 0].map(Some));
        assert_eq!((places[9], others.len()), (None, 0));
    }

    #[test]
    fn names_may_be_written_as_people_do_and_others_are_told() {
        let mut headings = COLUMNS.map(|it| it.to_uppercase().replace('_', " "));
        headings[0] = "Scheme".into();
        let names = headings.iter().map(String::as_str).chain(["Razón social", "", ""]);
        let (places, others) = places(&names.collect::<Vec<_>>()).unwrap();
        assert_eq!((places[8], others), (Some(8), vec!["Razón social".to_owned()]));
    }

    #[test]
    fn unknown_missing_and_repeated_columns_are_named_at_once() {
        let mut headings = COLUMNS.to_vec();
        headings[0] = "shceme";
        headings[8] = "consent";
        let problems = places(&headings).unwrap_err().join("\n");
        assert!(problems.contains("\"shceme\" is unknown: did you mean \"scheme\"?"), "{problems}");
        assert!(problems.contains("\"scheme\" is missing"), "{problems}");
        assert!(problems.contains("\"consent\" appears twice"), "{problems}");
        assert!(problems.contains("\"publish\" is missing"), "{problems}");
    }
}
