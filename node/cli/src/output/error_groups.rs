//! The errors of an import's rows, with one entry for all errors of the same column and reason.

use precinto_import::RowError;
use serde::Serialize;

use crate::output;

/// Maximum number of different errors that a report lists. `--errors` writes all of them.
const MAX_GROUPS: usize = 50;

#[derive(Default, Serialize)]
pub(crate) struct ErrorGroups {
    /// The first error of each kind, in the order of the file.
    errors: Vec<ErrorGroup>,
    /// Number of errors that did not fit into `errors`.
    other_errors: usize,
}

#[derive(Serialize)]
struct ErrorGroup {
    #[serde(flatten)]
    first: RowError,
    /// Number of rows with the same column and reason.
    count: usize,
}

impl ErrorGroups {
    pub(crate) fn add(&mut self, error: &RowError) {
        let is_same_error = |group: &&mut ErrorGroup| {
            (&group.first.field, &group.first.reason) == (&error.field, &error.reason)
        };
        let has_capacity = self.errors.len() < MAX_GROUPS;
        match self.errors.iter_mut().find(is_same_error) {
            Some(group) => group.count += 1,
            None if has_capacity => {
                let index = self.errors.partition_point(|it| it.first.place() <= error.place());
                self.errors.insert(index, ErrorGroup { first: error.clone(), count: 1 });
            }
            None => self.other_errors += 1,
        }
    }

    pub(crate) fn print(&self, file: &str) {
        for ErrorGroup { first, count } in &self.errors {
            let rows = if *count > 1 { format!(" [{count} rows in all]") } else { String::new() };
            output::notice(format_args!("{}{rows}", describe(file, first)));
        }
        if self.other_errors > 0 {
            output::notice(format_args!("... and {} more errors", self.other_errors));
        }
        if self.other_errors > 0 || self.errors.iter().any(|it| it.count > 1) {
            output::notice(format_args!(
                "The option --errors FILE writes every error with its line."
            ));
        }
    }
}

/// Formats one error of `file` as a line.
pub(crate) fn describe(file: &str, error: &RowError) -> String {
    let RowError { field, value, reason, hint, remedy, .. } = error;
    let hint = crate::remedy::with_flags(hint, remedy.as_deref());
    let value = (!value.is_empty()).then(|| format!("{value:?}"));
    let hint = (!hint.is_empty()).then(|| format!("({hint})"));
    let words = [Some(field.clone()), value, Some(reason.clone()), hint];
    let words: Vec<String> = words.into_iter().flatten().filter(|it| !it.is_empty()).collect();
    format!("{file}:{}: {}", error.place(), words.join(" "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_repeated_error_does_not_hide_another() {
        let mut groups = ErrorGroups::default();
        (3..103).for_each(|line| groups.add(&RowError::for_row(line, "is ambiguous", "")));
        groups.add(&RowError::for_row(2, "is unknown", ""));
        let counts = groups.errors.iter().map(|it| (it.first.line, it.count));
        assert_eq!(Vec::from_iter(counts), [(2, 1), (3, 100)]);
        assert_eq!(groups.other_errors, 0);
    }
}
