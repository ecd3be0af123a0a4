//! Collects the distinct values of each column of a file.

use std::{
    collections::{BTreeMap, BTreeSet},
    io::{Read, Seek},
};

use precinto_tabular::{Cell, DayOrder, DecimalSign, Error, Format, Head, RowKind, Spelling};

use super::strays::StrayRows;
use crate::{
    Mapping,
    mapping::{eq_folded, label},
    placeholder::is_placeholder,
};

/// Maximum number of columns to examine. The draft mapping ignores any further columns.
const MAX_COLUMNS: usize = 256;

/// Maximum number of distinct values to store for a column. A column with more is not treated as a
/// column of codes.
const MAX_VALUES: usize = 1000;

/// Number of placeholders, such as `n/a`, that are stored beyond [`MAX_VALUES`]. A user who assigns
/// the column must decide about each of them, wherever it occurs.
const MAX_LATE_PLACEHOLDERS: usize = 25;

/// Numbers with this many different lengths are amounts, unless they count upwards.
const MIN_AMOUNT_LENGTHS: usize = 3;

/// Longest value that is kept, in bytes.
const MAX_VALUE_BYTES: usize = 200;

/// Maximum average number of rows for each value of a column that may identify records. A column
/// with larger groups, such as a year or an office, is more likely the table's sort key.
const MAX_ROWS_PER_RECORD: u64 = 10;

/// A column of the file.
pub(crate) struct Column {
    /// Position, from 0.
    pub index: usize,
    /// The heading, which may be empty.
    pub heading: String,
    /// The name by which a mapping refers to the column.
    pub name: String,
    /// The first distinct values in file order. Each is paired with the number of rows that contain
    /// it.
    pub values: Vec<(Cell, u64)>,
    /// The column's text in the first rows, for comparing columns row by row.
    pub first_texts: Vec<String>,
    /// Whether the column has values that are not stored in `values`.
    pub has_more_values: bool,
    /// Whether the column is empty in any row.
    pub has_empty_cells: bool,
    /// Whether a stored value occurs again after another value.
    has_scattered_values: bool,
    value_indexes: BTreeMap<String, usize>,
}

impl Column {
    fn new(head: &Head, index: usize) -> Column {
        let heading = head.headings[index].clone();
        let is_unique = head.headings.iter().filter(|it| eq_folded(it, &heading)).count() == 1;
        let name = label(index, if is_unique { &heading } else { "" });
        Column {
            index,
            heading,
            name,
            values: Vec::new(),
            first_texts: Vec::new(),
            has_more_values: false,
            has_empty_cells: false,
            has_scattered_values: false,
            value_indexes: BTreeMap::new(),
        }
    }

    fn add(&mut self, cell: Cell) {
        if self.first_texts.len() < MAX_VALUES {
            self.first_texts.push(cell.text().chars().take(MAX_VALUE_BYTES).collect());
        }
        if cell.is_empty() {
            self.has_empty_cells = true;
        } else if let Some(&index) = self.value_indexes.get(cell.text()) {
            self.values[index].1 += 1;
            self.has_scattered_values |= index + 1 < self.values.len();
        } else if self.has_room_for(cell.text()) {
            self.value_indexes.insert(cell.text().into(), self.values.len());
            self.values.push((cell, 1));
        } else {
            self.has_more_values = true;
        }
    }

    fn has_room_for(&self, text: &str) -> bool {
        let count = self.values.len();
        text.len() <= MAX_VALUE_BYTES
            && (count < MAX_VALUES
                || count < MAX_VALUES + MAX_LATE_PLACEHOLDERS && is_placeholder(text))
    }

    /// Returns the share of rows whose value passes `test`, among the rows counted in `values`.
    fn fraction_matching(&self, test: impl Fn(&Cell) -> bool) -> f64 {
        let total: u64 = self.values.iter().map(|(_, count)| count).sum();
        let passed: u64 =
            self.values.iter().filter(|(cell, _)| test(cell)).map(|(_, count)| count).sum();
        passed as f64 / total.max(1) as f64
    }

    /// Whether more than half of the values pass a test.
    pub(crate) fn is_mostly(&self, test: impl Fn(&str) -> bool) -> bool {
        self.fraction_matching(|it| test(it.text())) > 0.5
    }

    /// Whether each stored value occurs in exactly one row.
    pub(crate) fn is_unique(&self) -> bool {
        !self.values.is_empty() && self.values.iter().all(|(_, count)| *count == 1)
    }

    /// Whether each stored value occurs in one row or in a few adjacent rows.
    pub(crate) fn identifies_groups(&self) -> bool {
        let rows: u64 = self.values.iter().map(|(_, count)| count).sum();
        let groups = self.values.len() as u64;
        self.is_unique()
            || (!self.has_scattered_values && groups > 1 && rows <= groups * MAX_ROWS_PER_RECORD)
    }

    /// Whether most values are times of day without a date, such as `17:45`, `17h45` or `1745`.
    pub(crate) fn has_hours(&self) -> bool {
        let is_below = |text: &str, limit: u8| text.parse().is_ok_and(|it: u8| it < limit);
        let compact_hour = |(cell, _): &(Cell, u64)| {
            let number: u16 = cell.text().parse().ok()?;
            (cell.text().len() <= 4 && number < 2400 && number % 100 < 60).then_some(number / 100)
        };
        // Serial numbers that span several hundreds would include some that end in 60 to 99.
        let hours: Option<BTreeSet<u16>> = self.values.iter().map(compact_hour).collect();
        if hours.is_some_and(|it| it.len() > 1) {
            return true;
        }
        self.is_mostly(|text| {
            text.split_once([':', '.', 'h', 'H']).is_some_and(|(hour, rest)| {
                let minute = rest.split(|it: char| !it.is_ascii_digit()).next().unwrap_or_default();
                is_below(hour, 25) && minute.len() == 2 && is_below(minute, 60)
            })
        })
    }

    /// Whether the values are 1, 2, 3 and so on.
    pub(crate) fn is_row_counter(&self) -> bool {
        self.values
            .iter()
            .zip(1_u64..)
            .all(|((cell, _), row_number)| cell.text() == row_number.to_string())
    }

    /// Whether most values look like dates or times, with either order of day and month.
    pub(crate) fn has_dates(&self) -> bool {
        let spelling = spelling(None);
        let fits_pattern = |cell: &Cell, pattern: &str| {
            Spelling::new(Format::default(), DayOrder::default(), Some(pattern), Some("UTC"), None)
                .is_ok_and(|it| it.time(cell).is_ok())
        };
        let is_date = |cell: &Cell| {
            spelling.time(cell).err().is_none_or(|error| match error.code {
                "bad-date" | "bad-time" | "serial-date" => false,
                // A code such as `61JDA09` has this error too.
                "two-digit-year" => {
                    error.remedy.iter().flat_map(|it| &it.values).any(|it| fits_pattern(cell, it))
                }
                _ => true,
            })
        };
        self.fraction_matching(is_date) > 0.5
    }

    /// Whether most values are numbers, with either a decimal point or a decimal comma.
    pub(crate) fn has_numbers(&self) -> bool {
        let spellings = [DecimalSign::Point, DecimalSign::Comma].map(|it| spelling(Some(it)));
        self.fraction_matching(|cell| spellings.iter().any(|it| it.decimal(cell).is_ok())) > 0.5
    }

    /// Whether the values are numbers that vary in size as masses and prices do.
    pub(crate) fn has_amounts(&self) -> bool {
        let texts = || self.values.iter().map(|(cell, _)| cell.text());
        let serial_numbers = texts().map(|it| it.parse::<u64>().ok()).collect::<Option<Vec<_>>>();
        self.has_numbers()
            && BTreeSet::from_iter(texts().map(str::len)).len() >= MIN_AMOUNT_LENGTHS
            && !serial_numbers.is_some_and(|it| it.is_sorted())
    }
}

/// Returns the default rules for parsing dates, times and numbers. The zone is set to UTC, so that
/// a time without an offset is accepted.
pub(crate) fn spelling(decimal: Option<DecimalSign>) -> Spelling {
    Spelling::new(Format::default(), DayOrder::default(), None, Some("UTC"), decimal)
        .expect("UTC is a zone")
}

/// Reads the columns of a file. `field` resolves a heading to a field name.
pub(super) fn read(
    input: &mut (impl Read + Seek),
    mapping: &Mapping,
    field: &dyn Fn(&str) -> Option<String>,
) -> Result<(Head, Vec<Column>, StrayRows), Error> {
    let start = |head: Head| {
        let columns = (0..head.headings.len().min(MAX_COLUMNS))
            .map(|index| Column::new(&head, index))
            .collect();
        Ok((head, columns, StrayRows::default()))
    };
    let is_known = |heading: &str| mapping.is_known(heading, field);
    precinto_tabular::read(
        input,
        &mapping.options()?,
        is_known,
        start,
        |(_, columns, strays): &mut (Head, Vec<Column>, StrayRows), row| {
            if row.kind == RowKind::Data && row.problem.is_none() {
                strays.add(&row);
                for (column, cell) in columns.iter_mut().zip(row.cells) {
                    let is_empty_marker = mapping.empty.iter().any(|it| it == cell.text());
                    column.add(if is_empty_marker { Cell::Empty } else { cell });
                }
            }
            Ok(())
        },
    )
}
