//! Statuses outside the columns: in titles, notes, subheadings, comments, names and numbers.

use precinto_tabular::{Head, Row, RowKind};

use super::{
    Listed,
    unread::is_adverse,
    vocabulary::{ADVERSE, DOUBTFUL, FILLERS, LEGAL_FORMS, SINCE, words},
};
use crate::{Error, problem::shortened};

/// Most cells of a subheading or a note. An unquoted one is split at its commas.
const MAX_REMARK_CELLS: usize = 3;

/// Refuses a list without statuses if a text above its rows may give all of them one.
pub(super) fn check_titles(head: &Head) -> Result<(), Error> {
    let comments = head.comments.iter().filter(|it| it.0 <= head.line);
    let mut texts =
        head.titles.iter().map(|it| ("title", it)).chain(comments.map(|it| ("comment", it)));
    let Some((kind, (line, text))) = texts.find(|(_, it)| is_adverse(&it.1)) else { return Ok(()) };
    let hint = format!(
        "give the rows a status in a column or a mapping; if all are valid, you can remove the {kind}"
    );
    Err(Error { hint, ..refusal(kind, text, *line) })
}

/// Refuses the list if a note or an invalid row may give other rows a status. Skipping it would grant those rows.
pub(super) fn check_remark(row: &Row) -> Result<(), Error> {
    let filled =
        row.cells.iter().filter(|it| !it.is_empty()).count().saturating_sub(row.copies.len());
    let is_remark =
        row.kind != RowKind::Data || filled <= MAX_REMARK_CELLS.min(row.cells.len() / 2);
    if is_remark && row.cells.iter().any(|it| is_adverse(it.text())) {
        let kind = if row.kind == RowKind::Note { "note" } else { "subheading" };
        return Err(refusal(kind, &row.text(), row.line));
    }
    Ok(())
}

pub(super) fn refusal(kind: &str, text: &str, line: u64) -> Error {
    let message = format!("the {kind} {:?} may state a status", shortened(text.trim()));
    let hint = format!(
        "write the status of the rows that it concerns in a column named status, and remove the {kind}"
    );
    Error::new("bad-columns", message, hint).at(line)
}

/// Whether an authorization number includes a status. `BAJA-7` may be a region's number.
pub(super) fn marks_number(number: &str) -> bool {
    if number.contains(' ') {
        is_adverse(number)
    } else {
        words(number).any(|it| ADVERSE.finds(&it))
    }
}

/// Whether a name includes a status that punctuation, a legal form or capitals set apart.
pub(super) fn marks_name(name: &str) -> bool {
    let name = name.replace('.', "");
    let all = words(&name).collect::<Vec<_>>().join(" ");
    if !ADVERSE.finds(&all) && !DOUBTFUL.finds(&all) {
        return false;
    }
    let is_status = |(at, clause): (usize, &str)| {
        let all: Vec<String> = words(clause).collect();
        let after = all.iter().rposition(|it| LEGAL_FORMS.finds(it)).map_or(0, |it| it + 1);
        let rest = &all[after..];
        let rest = &rest[rest.iter().take_while(|it| FILLERS.finds(it)).count()..];
        let length = ADVERSE.leading(rest).or_else(|| DOUBTFUL.leading(rest).filter(|_| at > 0));
        length.is_some_and(|it| {
            rest[it..].iter().take_while(|it| !SINCE.finds(it)).all(|it| FILLERS.finds(it))
        })
    };
    let is_stressed = |word: &str| {
        word.chars().all(char::is_uppercase)
            && name.contains(char::is_lowercase)
            && Listed::read(word).is_some_and(|it| it != Listed::Valid)
    };
    let clauses = name.split(|it| "()[]（）*,;:/–—\n".contains(it)).flat_map(|it| it.split(" -"));
    clauses.enumerate().any(is_status) || name.split([' ', '-']).any(is_stressed)
}
