//! Reads a list of operators to check, from a table or plain text. Each row is one *entry*, with up
//! to four *parts*: identifier, authorization number, name and country.
//!
//! Such a file often has no headings, and a name may contain commas. A line of text is therefore
//! split only at tabs, unless the file is evidently delimited text.

mod headings;
mod parties;

use std::{
    collections::{BTreeMap, BTreeSet},
    io::Cursor,
};

use precinto_protocol::aeo::SupplyChainRole;
use precinto_tabular::{Cell, Error, Format, Head, Options, Remedy, normalize_to_ascii};
use serde::{Deserialize, Serialize};

pub(crate) use self::headings::{Content, content, mentions_firm};
pub use self::parties::Party;
use self::{headings::is_country, parties::with_check_digit};
use crate::{
    Notice,
    mapping::{eq_folded, label},
    problem::{Examples, shortened},
    sheets,
};

/// Maximum number of entries of a file.
pub const MAX_ENTRIES: usize = 10_000;

/// Maximum number of lines above the headings.
const MAX_TITLES: usize = 20;

/// Maximum number of columns of a file.
const MAX_COLUMNS: usize = 512;

/// Maximum number of columns that an error lists.
const MAX_LISTED_COLUMNS: usize = 30;

/// The names of an entry's parts, as the API's list check spells them.
pub const PARTS: [&str; 4] = ["identifier", "number", "name", "country"];

/// Parts of an entry, each with the position of its column.
pub type Columns = Vec<(&'static str, usize)>;

/// One row of a file.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Entry {
    /// Line of the file, from 1.
    pub line: u64,
    /// The row's displayed value in the chosen column ([`Entries::column`]); empty if the row has
    /// values only in other columns.
    pub text: String,
    /// The row's values in the columns that are read, by part. Empty values are left out.
    pub parts: BTreeMap<String, String>,
    /// All values of the row, up to the last one that is not empty.
    pub cells: Vec<String>,
}

/// The entries of a file.
#[derive(Debug)]
pub struct Entries {
    /// One entry for each row that has a value, in the order of the file.
    pub entries: Vec<Entry>,
    /// The headings; empty if the file has none.
    pub headings: Vec<String>,
    /// Position, from 0, of the chosen column: the one that the user requested, or else the one
    /// that best identifies an operator.
    pub column: usize,
    /// The position of each part's column, in the order of [`PARTS`].
    pub columns: Columns,
    /// The party that these columns describe, such as the shipper, if the headings mention one.
    pub party: Option<Party>,
    /// The supply chain role for which to check the operators: the role that the user requested, or
    /// else the role of `party`.
    pub role: Option<SupplyChainRole>,
    /// Notices about how the file was read, which the user should check.
    pub notices: Vec<Notice>,
}

/// Reads the entries of a text or a table. `column` is a heading or a position from 1.
///
/// # Errors
/// See [`Sheet::read`] and [`Sheet::entries`].
pub fn read(file: &[u8], column: Option<&str>) -> Result<Entries, Error> {
    Sheet::read(file, column, &Options::default())?.entries(&BTreeMap::new(), None)
}

/// Whether a text is a code with many digits, and so cannot be a heading or a part of a name.
fn is_code(text: &str) -> bool {
    let text = normalize_to_ascii(text);
    let digits = text.bytes().filter(u8::is_ascii_digit).count();
    digits >= 5
        && digits >= text.bytes().filter(u8::is_ascii_alphabetic).count()
        && text.bytes().all(|it| it.is_ascii_alphanumeric() || b" .-/".contains(&it))
}

/// Returns the index that a position such as `2` or `#2` stands for.
fn position(column: &str) -> Option<usize> {
    column.trim().trim_start_matches('#').parse::<usize>().ok()?.checked_sub(1)
}

struct Line {
    number: u64,
    /// The values, up to the last one that is not empty.
    cells: Vec<String>,
    /// Number of cells, including empty ones at the end.
    width: usize,
}

impl Line {
    fn cell(&self, column_index: usize) -> &str {
        self.cells.get(column_index).map_or("", String::as_str)
    }

    fn values(&self) -> impl Iterator<Item = &str> {
        self.cells.iter().map(String::as_str).filter(|it| !it.is_empty())
    }
}

/// The rows of a file, before a column is chosen.
pub struct Sheet {
    /// The file's format and headings. A column without a heading gets its position instead, such
    /// as `#2`. `head.line` is 0 if the file has no heading row.
    pub head: Head,
    lines: Vec<Line>,
    /// Index of the line with the headings.
    heading_index: Option<usize>,
    /// The column that the user named.
    requested_column: Option<String>,
}

impl Sheet {
    /// Reads the rows of a file. `column` is a heading or a position from 1.
    ///
    /// # Errors
    /// If the file is neither text nor a workbook, or is empty; `too-many-entries` beyond
    /// [`MAX_ENTRIES`].
    pub fn read(file: &[u8], column: Option<&str>, options: &Options) -> Result<Sheet, Error> {
        let first_attempt = Sheet::load(file, column, options);
        let may_have_other_separator = options.separator.is_none()
            && match &first_attempt {
                Ok(it) => {
                    let with_tabs = it.lines.iter().filter(|it| it.width > 1).count();
                    it.head.format == Format::Delimited(b'\t') && with_tabs * 2 <= it.lines.len()
                }
                Err(error) => error.code == "unclosed-quote",
            };
        for separator in b";|,".iter().filter(|_| may_have_other_separator) {
            let options = Options { separator: Some(*separator), ..options.clone() };
            if let Some(split) = Sheet::load(file, column, &options).ok().filter(Sheet::is_table) {
                return split.validate();
            }
        }
        first_attempt?.validate()
    }

    fn load(file: &[u8], column: Option<&str>, options: &Options) -> Result<Sheet, Error> {
        let mut lines = Vec::new();
        let is_known = |it: &str| {
            content(it).is_some() || column.is_some_and(|requested| eq_folded(requested, it))
        };
        let add = |number: u64, cells: Vec<Cell>| {
            let filled = cells.iter().rposition(|it| !it.is_empty()).map_or(0, |it| it + 1);
            if lines.len() > MAX_ENTRIES + MAX_TITLES {
                return Err(too_many());
            }
            if filled > MAX_COLUMNS {
                let message = format!("the row has more than {MAX_COLUMNS} columns");
                let hint =
                    "write one entry on each line, and remove the columns that are not needed";
                return Err(Error::new("too-large", message, hint).at_line(number));
            }
            let texts = cells[..filled].iter().map(|it| it.text().to_owned()).collect();
            lines.push(Line { number, cells: texts, width: cells.len() });
            Ok(())
        };
        let mut head = precinto_tabular::read_lines(Cursor::new(file), options, is_known, add)?;
        let heading_index = heading_row(&lines, column);
        let row = heading_index.map(|index| &lines[index]);
        let columns = lines.iter().map(|it| it.cells.len()).max().unwrap_or(0);
        head.headings =
            (0..columns).map(|index| label(index, row.map_or("", |it| it.cell(index)))).collect();
        head.line = row.map_or(0, |it| it.number);
        Ok(Sheet { head, lines, heading_index, requested_column: column.map(str::to_owned) })
    }

    fn rows(&self) -> &[Line] {
        &self.lines[self.heading_index.map_or(0, |index| index + 1)..]
    }

    /// Whether the separator really divides columns, instead of occurring inside names.
    fn is_table(&self) -> bool {
        let (rows, Some(first)) = (self.rows(), self.lines.get(self.heading_index.unwrap_or(0)))
        else {
            return false;
        };
        let same_width_count = rows.iter().filter(|it| it.width == first.width).count();
        if first.width < 2 {
            return false;
        }
        if self.heading_index.is_some() {
            let known_heading_count = first.values().filter(|it| content(it).is_some()).count();
            return known_heading_count > 1 || same_width_count * 2 > rows.len();
        }
        // Skip the first row, which may hold headings that were not recognized.
        let below = &rows[usize::from(rows.len() > 1)..];
        let has_codes = |column_index: usize| {
            below.iter().filter(|it| is_code(it.cell(column_index))).count() * 2 > below.len()
        };
        let requests_later_column = self
            .requested_column
            .as_deref()
            .and_then(position)
            .is_some_and(|column_index| column_index > 0);
        same_width_count * 2 > rows.len()
            && (requests_later_column || (0..self.head.headings.len()).any(has_codes))
    }

    fn validate(self) -> Result<Sheet, Error> {
        let (Some(first), rows) = (self.lines.get(self.heading_index.unwrap_or(0)), self.rows())
        else {
            return Err(no_rows());
        };
        // Reject rows with extra cells. An unquoted separator inside a name shifts the later values
        // into the wrong columns.
        let cells_may_shift = matches!(self.head.format, Format::Delimited(it) if it != b'\t');
        if let Some(wide_row) =
            rows.iter().find(|it| cells_may_shift && it.cells.len() > first.width)
        {
            let count = wide_row.cells.len();
            let expected = first.width;
            let message =
                format!("the row has {count} cells, but line {} has {expected}", first.number);
            let hint = "put quotes around a cell that contains the separator";
            return Err(Error::new("bad-rows", message, hint).at_line(wide_row.number));
        }
        match rows.len() {
            0 => Err(no_rows()),
            1..=MAX_ENTRIES => Ok(self),
            _ => Err(too_many()),
        }
    }

    /// Returns the values of a column below the headings, without empty ones.
    pub fn values(&self, column: usize) -> impl Iterator<Item = &str> {
        self.rows().iter().map(move |it| it.cell(column)).filter(|it| !it.is_empty())
    }

    /// Returns one entry for each row. A row can describe several parties, such as a shipper and a
    /// consignee, but only one party's columns are read. That is the party of the column that the
    /// user requested, or else the file's only party, or else the party with `role`.
    ///
    /// `parts` maps a part to the column that the user chose for it; an empty string means that the
    /// part is not read.
    ///
    /// # Errors
    /// `bad-columns`, with the choices, if the named column does not exist, or no single party or
    /// column is best.
    pub fn entries(
        &self,
        parts: &BTreeMap<String, String>,
        role: Option<SupplyChainRole>,
    ) -> Result<Entries, Error> {
        // `PARTS[..3]` are the parts that can identify an operator: all except the country.
        let requested = PARTS[..3].iter().filter_map(|it| parts.get(*it)).find(|it| !it.is_empty());
        let requested = self.requested_column.as_ref().or(requested).map(String::as_str);
        let column_parties = self.party_by_column();
        let chosen_party = if requested.is_some() { None } else { self.choose_party(role)? };
        let column = self.choose_column(requested, |index| {
            chosen_party.is_none_or(|it| column_parties[index] == Some(it.word))
        })?;
        let (columns, ambiguous_headings) = self.assign_parts(column, parts)?;
        let party_word = column_parties[column]
            .or_else(|| columns.iter().find_map(|(_, index)| column_parties[*index]));
        let party = self.parties().into_iter().find(|it| Some(it.word) == party_word);
        let party_role = party_word.and_then(headings::role);
        let mut other_role = Examples::default();
        if let Some(heading_role) =
            party_role.filter(|heading_role| role.is_some_and(|it| it != *heading_role))
        {
            other_role.add(format_args!("{heading_role}"));
        }
        let headings =
            self.heading_index.map(|index| self.lines[index].cells.clone()).unwrap_or_default();
        let identifier_column =
            columns.iter().find(|(part, _)| *part == PARTS[0]).map(|(_, index)| *index);
        // The index of the identifier column, paired with the index of its check digit column.
        let check_digit_columns = identifier_column
            .filter(|index| self.values(*index).any(is_code))
            .and_then(|index| Some((index, self.check_digit_column(index)?)));
        let entry = |row: &Line| {
            let value = |index: usize| match check_digit_columns.filter(|it| it.0 == index) {
                Some((_, digit_column)) => {
                    with_check_digit(row.cell(index), row.cell(digit_column))
                }
                None => row.cell(index).to_owned(),
            };
            let parts = columns
                .iter()
                .map(|&(part, index)| (part.to_owned(), value(index)))
                .filter(|(_, text)| !text.is_empty());
            Entry {
                line: row.number,
                text: value(column),
                parts: parts.collect(),
                cells: row.cells.clone(),
            }
        };
        let entries: Vec<Entry> = self.rows().iter().map(entry).collect();
        let mut titles = Examples::default();
        for title in &self.lines[..self.heading_index.unwrap_or(0)] {
            let text = shortened(&title.values().collect::<Vec<_>>().join(" "));
            titles.add(format_args!("line {} {text:?}", title.number));
        }
        let mut encoding_samples = Examples::default();
        if let Some(sample) =
            self.values(column).find(|it| self.head.encoding_guessed && !it.is_ascii())
        {
            encoding_samples.add(format_args!("{:?}", shortened(sample)));
        }
        let encoding = self.head.encoding.unwrap_or_default();
        let guess = format!(
            "the encoding {encoding} is a guess; save the file as UTF-8 if this value looks wrong"
        );
        let notices = [
            sheets::notice(&self.head),
            titles.notice("titles", "skipped the lines above the headings"),
            encoding_samples.notice("guessed-encoding", &guess),
            other_role.notice("other-role", "the requested role is not that of the headings"),
            ambiguous_headings
                .notice(
                    "unclear-columns",
                    "did not compare columns that may describe another party",
                )
                .map(|it| Notice { remedy: Some(Remedy::without_choices("parts")), ..it }),
        ];
        Ok(Entries {
            entries,
            headings,
            column,
            columns,
            party,
            role: role.or(party_role),
            notices: notices.into_iter().flatten().collect(),
        })
    }

    /// Assigns `column` and the related columns to the parts of an entry. Also returns the headings
    /// that were too ambiguous to assign.
    fn assign_parts(
        &self,
        column: usize,
        requested_columns: &BTreeMap<String, String>,
    ) -> Result<(Columns, Examples), Error> {
        let headings = &self.head.headings;
        let mut ambiguous_headings = Examples::default();
        if let Some(other) = requested_columns.keys().find(|it| !PARTS.contains(&it.as_str())) {
            let message = format!("{:?} is not one of {}", shortened(other), PARTS.join(", "));
            return Err(Error::new("bad-columns", message, "name a part of an entry"));
        }
        let part_of = |column_index: usize| self.part_of(column_index);
        let mut columns = BTreeMap::new();
        for (part, name) in requested_columns.iter().filter(|it| !it.1.is_empty()) {
            columns.insert(part.as_str(), self.choose_column(Some(name), |_| true)?);
        }
        if !columns.values().any(|column_index| *column_index == column) {
            // Guess which part `column` holds. The guess matters only if other columns are read
            // too: if an entry has a single value, the list check tries it as an identifier, a
            // number and a name.
            let guessed_part = part_of(column).filter(|it| *it != "country");
            let guessed_part = guessed_part
                .or_else(|| self.values(column).next().filter(|it| !is_code(it)).map(|_| "name"));
            let mut free = guessed_part
                .into_iter()
                .chain(PARTS[..3].iter().copied())
                .filter(|it| !columns.contains_key(it));
            columns.extend(free.next().map(|it| (it, column)));
        }
        let recognized_columns: Vec<usize> =
            (0..headings.len()).filter(|column_index| part_of(*column_index).is_some()).collect();
        let column_parties = self.party_by_column();
        let parties: BTreeSet<&str> = recognized_columns
            .iter()
            .filter_map(|column_index| column_parties[*column_index])
            .collect();
        let party_word =
            column_parties[column].or(parties.first().copied().filter(|_| parties.len() == 1));
        for part in PARTS.into_iter().filter(|it| !requested_columns.contains_key(*it)) {
            let is_free = |column_index: &usize| {
                part_of(*column_index) == Some(part)
                    && !columns.values().any(|it| it == column_index)
            };
            let columns_of = |party| {
                Vec::from_iter(
                    recognized_columns
                        .iter()
                        .copied()
                        .filter(is_free)
                        .filter(|column_index| column_parties[*column_index] == party),
                )
            };
            let mut candidates = columns_of(party_word);
            let is_party_clear = party_word.is_some() || parties.is_empty();
            let party_has_column = !candidates.is_empty();
            if !party_has_column {
                candidates = if is_party_clear {
                    columns_of(None)
                } else {
                    recognized_columns.iter().copied().filter(is_free).collect()
                };
            }
            match candidates[..] {
                _ if columns.contains_key(part) => {}
                [only] if parties.len() <= 1 || (party_has_column && is_party_clear) => {
                    columns.extend([(part, only)]);
                }
                _ => candidates.iter().for_each(|column_index| {
                    ambiguous_headings
                        .add(format_args!("{:?}", shortened(&headings[*column_index])))
                }),
            }
        }
        let mut columns: Vec<_> =
            PARTS.into_iter().filter_map(|it| Some((it, *columns.get(it)?))).collect();
        // If only one column is read, always call its part `identifier`. The list check applies the
        // identifier scheme that the user requested only to that part.
        if let [only] = &mut columns[..] {
            only.0 = PARTS[0];
        }
        Ok((columns, ambiguous_headings))
    }

    /// Returns the part that a column holds, judged by its heading.
    fn part_of(&self, column_index: usize) -> Option<&'static str> {
        let heading = &self.head.headings[column_index];
        match content(heading) {
            _ if is_country(heading) => Some("country"),
            Some(Content::Identifier) => Some("identifier"),
            Some(Content::Number) if !self.is_row_counter(column_index) => Some("number"),
            Some(Content::Name) => Some("name"),
            _ => None,
        }
    }

    /// Whether a column is a row counter (1, 2, 3 and so on), or is empty.
    fn is_row_counter(&self, column_index: usize) -> bool {
        self.values(column_index)
            .zip(1_u64..)
            .all(|(text, row_number)| text == row_number.to_string())
    }

    /// Returns the column that the user requested. If the user requested none, returns the
    /// `eligible` column that best identifies an operator.
    fn choose_column(
        &self,
        requested: Option<&str>,
        eligible: impl Fn(usize) -> bool,
    ) -> Result<usize, Error> {
        let headings = &self.head.headings;
        let used = used_columns(&self.lines[self.heading_index.unwrap_or(0)..]);
        let (candidates, cause): (Vec<usize>, String) = match requested {
            Some(requested) => {
                let is_match = |column_index: &usize| match position(requested) {
                    Some(index) => index == *column_index,
                    None => eq_folded(requested, &headings[*column_index]),
                };
                let cause = format!("{:?} does not name exactly one column", shortened(requested));
                (used.iter().copied().filter(is_match).collect(), cause)
            }
            None if used.len() == 1 => return Ok(used[0]),
            None => {
                let rank = |column_index: usize| {
                    content(&headings[column_index]).filter(|it| {
                        *it != Content::Vague
                            && eligible(column_index)
                            && !self.is_row_counter(column_index)
                    })
                };
                let best = used.iter().filter_map(|column_index| rank(*column_index)).min();
                let candidates = used
                    .iter()
                    .copied()
                    .filter(|column_index| best.is_some() && rank(*column_index) == best);
                (candidates.collect(), "several columns could hold the entries".to_owned())
            }
        };
        if let [only] = candidates[..] {
            return Ok(only);
        }
        let choice = |&column_index: &usize| {
            let text = if self.heading_index.is_some() {
                Some(&*headings[column_index])
            } else {
                self.values(column_index).next()
            };
            format!("{} {:?}", column_index + 1, shortened(text.unwrap_or_default()))
        };
        let choices: Vec<String> = used.iter().take(MAX_LISTED_COLUMNS).map(choice).collect();
        let message = format!("{cause}; the columns are {}", choices.join(", "));
        Err(Error::new("bad-columns", message, "choose a column by its heading or its position")
            .with_remedy(Remedy::without_choices("column")))
    }
}

/// Returns the columns in which any line has a value.
fn used_columns(lines: &[Line]) -> Vec<usize> {
    let columns = lines.iter().map(|it| it.cells.len()).max().unwrap_or(0);
    (0..columns)
        .filter(|column_index| lines.iter().any(|it| !it.cell(*column_index).is_empty()))
        .collect()
}

/// Finds the heading row: the line that contains a known heading, or the `requested` heading. Any
/// lines above it must look like titles, which have fewer values than the heading row.
fn heading_row(lines: &[Line], requested: Option<&str>) -> Option<usize> {
    let requested = requested.filter(|it| position(it).is_none());
    let has_headings = |index: usize| {
        let line = &lines[index];
        let next = lines.get(index + 1);
        // Count a known word as a heading only if the cell below holds no known word. Otherwise it
        // may be a value: a column of roles has words such as "importer" in every row.
        let is_known = |column_index: usize| {
            content(line.cell(column_index)).is_some()
                && next.is_none_or(|it| content(it.cell(column_index)).is_none())
        };
        line.values().any(|it| requested.is_some_and(|requested| eq_folded(requested, it)))
            || (!line.values().any(is_code) && (0..line.cells.len()).any(is_known))
    };
    let value_count = |line: &Line| line.values().count();
    let is_below_titles = |index: &usize| {
        let count = value_count(&lines[*index]);
        count > 1
            && lines[..*index].iter().all(|it| value_count(it) < count && !it.values().any(is_code))
    };
    let candidate_lines = (0..lines.len().min(MAX_TITLES + 1)).filter(is_below_titles);
    candidate_lines.chain((!lines.is_empty()).then_some(0)).find(|index| has_headings(*index))
}

fn too_many() -> Error {
    let message = format!("the list has more than {MAX_ENTRIES} entries");
    Error::new("too-many-entries", message, "split the list")
}

fn no_rows() -> Error {
    let hint = "write one identifier, authorization number or name on each line";
    Error::new("no-rows", "the list has no entries", hint)
}
