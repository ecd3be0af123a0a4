//! Checks that the columns which an import does not read contain no status.

use precinto_tabular::{Cell, Head, Remedy, Spelling, fold};

use super::{
    StatedStatus, status,
    vocabulary::{ADVERSE, DOUBTFUL, FILLERS, HEADINGS, LEVELS, Phrases, SINCE, words},
};
use crate::{Error, mapping::label, placeholder::is_marker, problem::shortened};

/// Maximum number of distinct sample values for an unknown column.
const MAX_SAMPLES: usize = 5;

/// A non-empty column that the import does not recognize. The user has neither mapped nor ignored
/// it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnknownColumn {
    /// The heading, or the position if there is none.
    pub heading: String,
    /// The first distinct values, shortened.
    pub samples: Vec<String>,
}

/// The kind of column that a heading suggests.
#[derive(Clone, Copy, PartialEq)]
enum ColumnKind {
    /// A status, such as `Condición`.
    Status,
    /// A flag or a date for a suspension or a revocation.
    Flag,
    /// A column such as a risk level or a city. There, the Spanish `Baja` means "low" or is a place
    /// name, and does not mean "deregistered".
    Level,
    Other,
}

/// A column that is not imported, but is scanned for statuses.
pub(super) struct UnreadColumn {
    pub index: usize,
    pub column: UnknownColumn,
    kind: ColumnKind,
    has_empty_cell: bool,
}

impl UnreadColumn {
    pub(super) fn new(head: &Head, at: usize) -> UnreadColumn {
        let heading = head.headings[at].as_str();
        let group = head.groups.get(at).map_or("", String::as_str);
        let kind = if [heading, group]
            .into_iter()
            .any(|it| suggests_not_valid(it) || status::is_flag_heading(it))
        {
            ColumnKind::Flag
        } else if has_only_words_from(&HEADINGS, words(heading)) {
            ColumnKind::Status
        } else if words(heading).any(|it| LEVELS.occurs_in(&it)) {
            ColumnKind::Level
        } else {
            ColumnKind::Other
        };
        UnreadColumn {
            index: at,
            column: UnknownColumn { heading: label(at, heading), samples: Vec::new() },
            kind,
            has_empty_cell: false,
        }
    }

    /// Checks this column's cell in a row that would be imported as valid.
    ///
    /// # Errors
    /// If the cell suggests that the authorization is not valid.
    pub(super) fn check(&mut self, cell: &Cell, spelling: &Spelling) -> Result<(), Error> {
        let text = cell.text();
        let samples = &mut self.column.samples;
        self.has_empty_cell |= cell.is_empty();
        let has_any_filled_cell = !cell.is_empty() || !samples.is_empty();
        if self.kind == ColumnKind::Status && self.has_empty_cell && has_any_filled_cell {
            return Err(status_error(&self.column.heading, "has a status in only some rows"));
        }
        if cell.is_empty() || samples.iter().any(|it| it == text) {
            return Ok(());
        }
        let may_mean_not_valid = match self.kind {
            ColumnKind::Status => {
                StatedStatus::read(text) != Some(StatedStatus::Valid)
                    && spelling.boolean(cell) != Ok(true)
            }
            // `is_marker` matches the null or error texts that software writes in place of a value.
            ColumnKind::Flag => {
                spelling.boolean(cell) != Ok(false) && text != "-" && !is_marker(text)
            }
            ColumnKind::Level if fold(text) == "baja" => false,
            ColumnKind::Level | ColumnKind::Other => suggests_not_valid(text),
        };
        if may_mean_not_valid {
            return Err(status_error(
                &self.column.heading,
                &format!("may hold a status: {:?}", shortened(text)),
            ));
        }
        if samples.len() < MAX_SAMPLES && !samples.contains(&shortened(text)) {
            samples.push(shortened(text));
        }
        Ok(())
    }
}

/// Whether a text suggests that an authorization is not valid.
pub(super) fn suggests_not_valid(text: &str) -> bool {
    let normalized = words(text).collect::<Vec<_>>().join(" ");
    let is_status = |clause: &str| {
        has_only_words_from(&DOUBTFUL, words(clause).take_while(|it| !SINCE.occurs_in(it)))
    };
    ADVERSE.occurs_in(&normalized)
        || StatedStatus::read(text).is_some_and(|it| it != StatedStatus::Valid)
        // A comma does not end a clause, because it also separates the parts of an address.
        || (DOUBTFUL.occurs_in(&normalized) && text.split([';', ':', '(', ')', '\n']).flat_map(|it| it.split(" - ")).any(is_status))
}

/// Whether all `words` are in `list`, ignoring filler words such as "the". Returns `false` if only
/// filler words are present.
fn has_only_words_from(list: &Phrases, words: impl Iterator<Item = String>) -> bool {
    let mut words = words.filter(|it| !FILLERS.occurs_in(it)).peekable();
    words.peek().is_some() && words.all(|it| list.occurs_in(&it))
}

pub(super) fn status_error(heading: &str, problem: &str) -> Error {
    let hint = "assign one column with all statuses to the field status; without it, every row counts as valid, also if you ignore this column";
    Error::new("bad-columns", format!("the column {heading:?} {problem}"), hint)
        .with_remedy(Remedy::new("ignore", &[heading]))
}
