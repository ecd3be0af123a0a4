//! Detects statuses that are written outside the status column: in titles, notes, subheadings,
//! comments, names and numbers.

use precinto_tabular::{Head, Remedy, Row, RowKind};

use super::{
    StatedStatus,
    unread::suggests_not_valid,
    vocabulary::{ADVERSE, DOUBTFUL, FILLERS, LEGAL_FORMS, SINCE, words},
};
use crate::{
    Error, Mapping, Notice,
    binding::is_remark,
    problem::{Examples, shortened},
};

/// Maximum number of remarks listed in one error.
const MAX_LISTED_REMARKS: usize = 50;

/// The remarks in an import file that might state a status. Each remark stops the import until the
/// user declares it harmless.
pub(super) struct Remarks<'a> {
    mapping: &'a Mapping,
    /// The error message and line number for the first unresolved remark.
    first_error: Option<(String, Option<u64>)>,
    /// The unresolved remarks, spelled as the user must list them under `harmless`.
    unresolved: Vec<String>,
    harmless: Examples,
}

impl<'a> Remarks<'a> {
    /// Checks the sheet's name and the titles and comments above the rows. In a file without a
    /// status column, such a text might state the status of all rows.
    pub(super) fn new(head: &Head, mapping: &'a Mapping, has_status_column: bool) -> Remarks<'a> {
        let mut remarks = Remarks {
            mapping,
            first_error: None,
            unresolved: Vec::new(),
            harmless: Examples::default(),
        };
        if !has_status_column {
            let sheet = head.sheet.iter().map(|it| ("name of the sheet", None, it));
            let titles = head.titles.iter().map(|(line, text)| ("title", Some(*line), text));
            let comments = head.comments.iter().filter(|(line, _)| *line <= head.line);
            let texts = sheet
                .chain(titles)
                .chain(comments.map(|(line, text)| ("comment", Some(*line), text)));
            for (kind, line, text) in texts.filter(|(_, _, text)| suggests_not_valid(text)) {
                remarks.add(kind, line, text, None);
            }
        }
        remarks
    }

    /// Checks a note or an invalid row for status words. Such a row might state the status of other
    /// rows: for example, a subheading "Suspended" applies to the rows below it. If the import
    /// skipped the subheading, it would import those rows as valid.
    pub(super) fn add_row(&mut self, row: &Row) {
        if is_remark(row) && row.cells.iter().any(|it| suggests_not_valid(it.text())) {
            let kind = if row.kind == RowKind::Note { "note" } else { "subheading" };
            self.add(kind, Some(row.line), &row.text(), None);
        }
    }

    /// Adds a remark. For a cell comment, `number` is the row's authorization number. The error
    /// then asks the user to declare `NUMBER: text` harmless, not the text alone, because the same
    /// text might later appear on another row and state a real status there.
    pub(super) fn add(&mut self, kind: &str, line: Option<u64>, text: &str, number: Option<&str>) {
        let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
        let name = number.map_or(text.clone(), |it| format!("{it}: {text}"));
        if self.mapping.is_harmless(&name) || self.mapping.is_harmless(&text) {
            return self.harmless.add(format_args!("{:?}", shortened(&name)));
        }
        self.first_error.get_or_insert_with(|| {
            (format!("the {kind} {:?} may state a status", shortened(&text)), line)
        });
        if self.unresolved.len() < MAX_LISTED_REMARKS && !self.unresolved.contains(&name) {
            self.unresolved.push(name);
        }
    }

    /// Returns the notice about the harmless remarks.
    ///
    /// # Errors
    /// If a remark is not declared harmless.
    pub(super) fn finish(self) -> Result<Option<Notice>, Error> {
        let Some((mut message, line)) = self.first_error else {
            return Ok(self
                .harmless
                .notice("harmless-remarks", "remarks that are declared harmless"));
        };
        if self.unresolved.len() > 1 {
            message += ", and so may other remarks";
        }
        let hint = "if a remark concerns rows of the list, give them a status and remove it; otherwise declare it harmless";
        Err(Error {
            line,
            ..Error::new("bad-columns", message, hint)
                .with_remedy(Remedy::new("harmless", &self.unresolved))
        })
    }
}

/// Whether an authorization number contains a status word. Ambiguous words count only if the number
/// has a space: in `BAJA-7`, `BAJA` may be a region.
pub(super) fn number_contains_status(number: &str) -> bool {
    if number.contains(' ') {
        suggests_not_valid(number)
    } else {
        words(number).any(|it| ADVERSE.occurs_in(&it))
    }
}

/// Whether a company name contains a status, as in `Acme (suspended)`. The status must be set apart
/// by punctuation or capital letters, or come after a legal form such as `Ltd`.
pub(super) fn name_contains_status(name: &str) -> bool {
    let name = name.replace('.', "");
    let all_words = words(&name).collect::<Vec<_>>().join(" ");
    // `ADVERSE` words always suggest that an authorization is not valid. `DOUBTFUL` words also
    // occur in ordinary names, such as `Baja California`.
    if !ADVERSE.occurs_in(&all_words) && !DOUBTFUL.occurs_in(&all_words) {
        return false;
    }
    let is_status = |(clause_index, clause): (usize, &str)| {
        let clause_words: Vec<String> = words(clause).collect();
        let legal_form_end =
            clause_words.iter().rposition(|it| LEGAL_FORMS.occurs_in(it)).map_or(0, |it| it + 1);
        let rest = &clause_words[legal_form_end..];
        let rest = &rest[rest.iter().take_while(|it| FILLERS.occurs_in(it)).count()..];
        let status_length = ADVERSE
            .leading_match_len(rest)
            .or_else(|| DOUBTFUL.leading_match_len(rest).filter(|_| clause_index > 0));
        status_length.is_some_and(|word_count| {
            rest[word_count..]
                .iter()
                .take_while(|it| !SINCE.occurs_in(it))
                .all(|it| FILLERS.occurs_in(it))
        })
    };
    let is_uppercase_status = |word: &str| {
        word.chars().all(char::is_uppercase)
            && name.contains(char::is_lowercase)
            && StatedStatus::read(word).is_some_and(|it| it != StatedStatus::Valid)
    };
    let clauses = name.split(|it| "()[]（）*,;:/–—\n".contains(it)).flat_map(|it| it.split(" -"));
    clauses.enumerate().any(is_status) || name.split([' ', '-']).any(is_uppercase_status)
}
