//! Reads a whole import file, checks every row, and ensures that no authorization number appears
//! twice.

use std::{
    collections::{BTreeMap, HashMap},
    io::{Read, Seek},
};

use precinto_tabular::{Cell, Head, RowKind};

use super::{
    StatedStatus,
    cells::Checker,
    columns::{AMBIGUOUS_NUMBER, Columns, field},
    ledger::without_leading_zeros,
    remarks::Remarks,
    row::Row,
    unread::{UnknownColumn, suggests_not_valid},
    wco::Message,
};
use crate::{
    Error, Mapping, Notice, RowError, binding::is_remark, problem::Examples, survey::Table,
};

/// A file with more errors than this is refused entirely, which limits memory use.
const MAX_ERRORS: usize = 500_000;

/// The checked content of a file.
#[derive(Debug)]
pub struct List {
    /// The format and the headings of the file.
    pub head: Head,
    /// Each field that the file has, with the heading of its column.
    pub columns: Vec<(String, String)>,
    /// The valid rows, in file order.
    pub rows: Vec<Row>,
    /// The errors of the invalid rows, in file order.
    pub errors: Vec<RowError>,
    /// Headings of the columns that are not read.
    pub unread: Vec<String>,
    /// The unread columns that the user should review before authorizations are granted.
    pub unknown_columns: Vec<UnknownColumn>,
    /// Notices about how the file was read, which the user should check.
    pub notices: Vec<Notice>,
    /// Numbers of the lines that have a name but an incomplete address. Their city and country are
    /// ignored.
    pub incomplete_address_lines: Vec<u64>,
    /// The sender of an XML message.
    pub sender: Option<String>,
    /// Whether the file is an XML message with only additions or changes.
    pub is_partial: bool,
}

impl List {
    /// Reads and checks a file. `accept_irregular_rfc` accepts a Mexican tax number (RFC) whose
    /// check digit is wrong.
    ///
    /// # Errors
    /// If the file is not a table of authorizations, or has no rows. An invalid row does not fail
    /// the call; it is reported in [`List::errors`].
    pub fn read(
        mut input: impl Read + Seek,
        mapping: &Mapping,
        accept_irregular_rfc: bool,
    ) -> Result<List, Error> {
        List::read_with_options(&mut input, mapping, accept_irregular_rfc, false)
    }

    /// Reads a file. `is_trial` is set when a draft mapping is being tested. The unread columns are
    /// then checked in invalid rows too, because those rows might become valid in a later run.
    pub(super) fn read_with_options(
        mut input: impl Read + Seek,
        mapping: &Mapping,
        accept_irregular_rfc: bool,
        is_trial: bool,
    ) -> Result<List, Error> {
        let mut rows = Vec::new();
        let mut errors = Vec::<RowError>::new();
        let message = Message::read(&mut input, mapping)?;
        let mapping = message.as_ref().map_or(mapping, |it| &it.mapping);
        let parsed = message.as_ref().map(|it| (&it.head, &it.rows[..]));
        let mut table = Table { input, mapping, field_for_heading: &field, parsed };
        let (head, columns, mut notices) = table.survey(|head| Columns::bind(head, mapping))?;
        if let Some(message) = &message {
            errors.extend_from_slice(&message.errors);
            notices.extend_from_slice(&message.notices);
        }
        let mut remarks =
            Remarks::new(&head, mapping, columns.cell_indexes("status").next().is_some());
        let mut checker = Checker::new(columns, accept_irregular_rfc);
        // Collect, by line, the cell comments which suggest that an authorization is not valid.
        let status_comments = head
            .comments
            .iter()
            .filter(|(line, text)| *line > head.line && suggests_not_valid(text));
        let mut comments = BTreeMap::<u64, Vec<&str>>::new();
        status_comments.for_each(|(line, text)| comments.entry(*line).or_default().push(text));
        table.for_each_row(&head, |row| {
            let columns = &checker.columns;
            let place = checker.columns.binding.place(&row);
            if columns.binding.skips(&row) {
                comments.remove(&row.line);
                return Ok(());
            }
            if row.kind == RowKind::Note {
                remarks.add_row(&row);
                return Ok(());
            }
            let mut row_comments = comments.remove(&row.line).unwrap_or_default();
            let number = row_comments.first().and_then(|_| {
                columns.binding.cell(&row, columns.cell_indexes("number").next()?).ok()
            });
            let cells = columns.binding.cells(&row).and_then(|cells| {
                columns.check_keys(&row)?;
                columns.check_former_member_row(&row, &cells).map(|()| cells)
            });
            match cells.and_then(|cells| checker.check(place, &cells)) {
                Ok(checked_row) => {
                    // Search the unread columns for a status only if the row states no status, or
                    // the status `valid`. With any other status, the row's remarks probably just
                    // explain that status.
                    if checked_row.status.as_ref().is_none_or(|it| it.listed == StatedStatus::Valid)
                    {
                        checker.columns.check_unread(&row)?;
                    } else {
                        row_comments.clear();
                    }
                    rows.push(checked_row);
                }
                Err(row_errors) => {
                    if !checker.columns.is_json && !checker.columns.is_xml_message {
                        remarks.add_row(&row);
                    }
                    if is_trial && !is_remark(&row) && row.problem.is_none() {
                        checker.columns.check_unread(&row)?;
                    }
                    errors.extend(row_errors);
                }
            }
            let number = number.as_ref().map(Cell::text).filter(|it| !it.is_empty());
            row_comments
                .iter()
                .for_each(|text| remarks.add("comment", Some(row.line), text, number));
            check_error_limit(&errors)
        })?;
        for (line, texts) in comments {
            texts.iter().for_each(|text| remarks.add("comment", Some(line), text, None));
        }
        notices.extend(remarks.finish()?);
        if rows.is_empty() && errors.is_empty() {
            let hint = "write one row for each authorization below the headings";
            return Err(Error::new("no-rows", "the file has no rows", hint));
        }
        // If the authorization numbers are 1, 2, 3 and so on, the column may be a row counter.
        if errors.is_empty()
            && (1..).zip(&rows).all(|(count, row): (u64, &Row)| row.number == count.to_string())
        {
            checker
                .columns
                .check_ambiguous(&AMBIGUOUS_NUMBER)
                .map_err(|error| error.at_line(head.line))?;
        }
        notices.extend(remove_repeated(&mut rows, &mut errors)?);
        errors.sort_by_key(RowError::place);
        let Checker {
            columns: Columns { binding, unread_headings: mut unread, scanned_columns, .. },
            incomplete_address_lines,
            ..
        } = checker;
        let mut columns: Vec<(String, String)> =
            binding.fields.into_iter().map(|it| (it.name, it.column)).collect();
        if columns.iter().all(|(field, _)| field != "name") {
            // Without a name column, report city and country as unread: an address is stored only
            // together with a name.
            let address =
                columns.extract_if(.., |(field, _)| field == "city" || field == "country");
            unread.extend(address.map(|(_, heading)| heading));
        }
        let scanned_columns =
            scanned_columns.into_iter().filter(|it| !it.column.samples.is_empty());
        let mut unknown_columns = Vec::new();
        for unread_column in scanned_columns {
            unread.extend(
                head.headings[unread_column.index]
                    .is_empty()
                    .then(|| unread_column.column.heading.clone()),
            );
            unknown_columns.push(unread_column.column);
        }
        let mut lines = Examples::default();
        incomplete_address_lines.iter().for_each(|line| lines.add(format_args!("line {line}")));
        let notice_text = "ignored addresses, because an address needs a city and a two-letter country code, such as UY";
        notices.extend(lines.notice("ignored-address", notice_text));
        let (sender, is_partial) =
            message.as_ref().map_or((None, false), |it| (it.sender.clone(), it.is_partial));
        Ok(List {
            head,
            columns,
            rows,
            errors,
            unread,
            unknown_columns,
            notices,
            incomplete_address_lines,
            sender,
            is_partial,
        })
    }

    /// Returns the number of invalid rows.
    pub fn invalid_row_count(&self) -> usize {
        self.errors.chunk_by(|one, next| one.place() == next.place()).count()
    }
}

fn check_error_limit(errors: &[RowError]) -> Result<(), Error> {
    let Some(first) = errors.first().filter(|_| errors.len() > MAX_ERRORS) else { return Ok(()) };
    let RowError { field, value, reason, hint, .. } = first;
    let line = first.place();
    let message = format!(
        "the file has more than {MAX_ERRORS} errors; the first is on line {line}: {field} {value:?} {reason}"
    );
    Err(Error::new("bad-rows", message, hint.as_str()))
}

/// Removes the rows that repeat an earlier row's number. For the same operator, numbers that differ
/// only by leading zeros count as equal.
///
/// An exact duplicate is dropped with a notice. Any other repeating row is an error. If the two
/// rows differ in more than the spelling of the number, the earlier row becomes an error too.
fn remove_repeated(
    rows: &mut Vec<Row>,
    errors: &mut Vec<RowError>,
) -> Result<Option<Notice>, Error> {
    // Group the rows by operator by sorting their indexes. This takes far less memory than one map
    // of all authorization numbers.
    let operator_of = |index: usize| (&rows[index].identifier, rows[index].operator);
    let mut order: Vec<usize> = (0..rows.len()).collect();
    order.sort_by_key(|index| operator_of(*index));
    let mut equivalent_rows = HashMap::new();
    for operator_rows in order
        .chunk_by(|one, next| operator_of(*one) == operator_of(*next))
        .filter(|it| it.len() > 1)
    {
        let mut first_by_number = HashMap::new();
        for &index in operator_rows {
            let first =
                *first_by_number.entry(without_leading_zeros(&rows[index].number)).or_insert(index);
            equivalent_rows.extend((first != index).then_some((index, first)));
        }
    }
    let mut first_by_number: HashMap<&str, usize> = HashMap::with_capacity(rows.len());
    let mut keep_row = Vec::with_capacity(rows.len());
    let mut exact_duplicates = Examples::default();
    for (index, row) in rows.iter().enumerate() {
        let first = *first_by_number.entry(&row.number).or_insert(index);
        // In a row with a lookup tag, leading zeros are significant. Such a row comes from an
        // export, and the ledger might really hold both spellings of the number.
        let first =
            equivalent_rows.get(&index).filter(|_| row.operator.is_none()).map_or(first, |it| *it);
        keep_row.push(first == index);
        if first == index {
            continue;
        }
        let Row { place, number, .. } = &rows[first];
        if (Row { place: *place, ..row.clone() }) == rows[first] {
            exact_duplicates.add(row.place);
            continue;
        }
        let reason = match *number == row.number {
            true => format!("is already used on line {place}"),
            false => format!("differs only by leading zeros from {number} on line {place}"),
        };
        let hint = "remove one of the two rows; authorization numbers must be unique";
        // If the two rows contradict each other, reject the earlier row too: neither can be
        // trusted.
        if keep_row[first]
            && (Row { place: *place, number: number.clone(), ..row.clone() }) != rows[first]
        {
            keep_row[first] = false;
            let error = RowError::for_row(
                *place,
                format!("is also on line {}, with other values", row.place),
                hint,
            );
            errors.push(RowError {
                field: "number".into(),
                value: number.clone(),
                ..error.coded("repeated-number")
            });
        }
        let error = RowError::for_row(row.place, reason, hint).coded("repeated-number");
        errors.push(RowError { field: "number".into(), value: row.number.clone(), ..error });
        check_error_limit(errors)?;
    }
    let mut keep_row = keep_row.into_iter();
    rows.retain(|_| keep_row.next() == Some(true));
    Ok(exact_duplicates.notice("equal-rows", "these lines repeat an earlier row, and count once"))
}
