//! Finds the columns of a workbook that a spreadsheet converted only in part.
//!
//! A spreadsheet that opens a text file of another locale converts the values that fit its own conventions, with the
//! wrong meaning, and leaves the others as text: `04/05/2026` becomes 5 April, but `14/03/2026` stays.

use serde::{Deserialize, Serialize};

use super::{
    Finding, Misread, ascii,
    evidence::{Witness, text_of},
    is_digits, number, typed_number,
};
use crate::{Cell, Error, Remedy};

/// The user's decision about typed dates in which day and month may be swapped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TypedDates {
    /// The dates are right.
    Keep,
    /// Day and month are swapped back, in each column that has no typed day above 12.
    Swap,
}

/// The user's decision about typed numbers whose decimal sign may have separated thousands.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TypedNumbers {
    /// The numbers are right.
    Keep,
    /// The number 24.5 is 24500, in each column that shows the conversion.
    Thousands,
}

/// The text and the typed cells of one column of dates or numbers.
#[derive(Clone, Debug, Default)]
pub struct Mixture {
    /// A text whose meaning depends on a convention: a date that ends with its year, or a number with a decimal sign.
    text: Option<Witness>,
    /// A typed value that has another meaning under the other convention.
    typed: Option<Witness>,
    /// A typed whole number, which may have been `12.000` or `1,250`.
    whole: Option<Witness>,
    /// The days of the month that typed dates have, as bits.
    days: u32,
    /// Whether a date that a spreadsheet would have converted is text.
    has_convertible_text: bool,
    /// A typed value that no conversion can have produced: a day above 12, or a number such as 0.5.
    genuine: Option<Witness>,
    /// Whether the typed cells are converted back.
    is_repaired: bool,
}

/// Returns the year, month, day and time of a typed date.
fn parts(cell: &Cell) -> Option<(&str, u8, u8, &str)> {
    let Cell::Time(text) = cell else { return None };
    Some((
        text.get(..4)?,
        text.get(5..7)?.parse().ok()?,
        text.get(8..10)?.parse().ok()?,
        text.get(10..)?,
    ))
}

/// Returns the stored value of a typed number that no format scales.
fn stored(cell: &Cell) -> Option<&str> {
    match cell {
        Cell::Number(value) => Some(value),
        Cell::Shown(it) if it.scale == 0 => Some(&it.value),
        _ => None,
    }
}

/// Returns a date that is text and ends with its year; whether it has two readings; and whether its year has four digits.
fn text_date(cell: &Cell) -> Option<(&str, bool, bool)> {
    let text = text_of(cell)?;
    let plain = ascii(text);
    let mut parts = plain.splitn(3, ['/', '.', '-']);
    let mut number =
        || parts.next().filter(|it| it.len() <= 2 && is_digits(it))?.parse::<u8>().ok();
    let (first, second, year) = (number()?, number()?, parts.next()?);
    Some((
        text,
        first <= 12 && second <= 12,
        year.split(' ').next().is_some_and(|it| it.len() == 4 && is_digits(it)),
    ))
}

/// Whether a number with decimals may have been one with a sign between its thousands.
fn may_be_thousands(value: &str) -> bool {
    let parts = value.trim_start_matches('-').split_once('.');
    parts.is_some_and(|(whole, decimals)| whole != "0" && whole.len() <= 3 && decimals.len() <= 3)
}

fn keep(witness: &mut Option<Witness>, text: &str, line: u64) {
    witness.get_or_insert_with(|| Witness(text.into(), line));
}

impl Mixture {
    /// Adds a cell of a column of dates or times.
    pub fn date(&mut self, cell: &Cell, line: u64) {
        if let Some((_, month, day, _)) = parts(cell) {
            self.days |= 1 << day.min(31);
            if day > 12 {
                keep(&mut self.genuine, cell.text(), line);
            }
            if month != day {
                keep(&mut self.typed, cell.text(), line);
            }
        }
        if let Some((text, is_convertible, _)) = text_date(cell) {
            keep(&mut self.text, text, line);
            self.has_convertible_text |= is_convertible;
        }
    }

    /// Adds a cell of a column that is not read as dates. A date that stayed text there shows a conversion too.
    pub fn other(&mut self, cell: &Cell, line: u64) {
        if text_date(cell).is_some_and(|(_, _, has_year)| has_year) {
            self.date(cell, line);
        }
    }

    /// Adds a cell of a column of numbers.
    pub fn number(&mut self, cell: &Cell, line: u64) {
        match stored(cell).map(|it| (it, it.split_once('.'))) {
            Some((value, Some((_, decimals)))) if decimals.len() <= 3 => {
                keep(&mut self.typed, value, line)
            }
            Some((value, None)) if value != "0" => keep(&mut self.whole, value, line),
            _ => {}
        }
        if let Some(value) = stored(cell).filter(|it| it.contains('.') && !may_be_thousands(it)) {
            keep(&mut self.genuine, value, line);
        }
        let Some(text) = text_of(cell) else { return };
        // Numbers with a decimal point are often stored as text, so such a text counts only if commas group it.
        let readings = number::readings(&ascii(text));
        if readings == [false, true] || (readings == [true, false] && text.contains(',')) {
            keep(&mut self.text, text, line);
        }
    }

    /// Settles the columns of dates of one file, each with its heading. `others` has the file's other cells. Returns what the
    /// user should check.
    ///
    /// # Errors
    /// `mixed-cells`, if typed dates may be swapped and the user has not decided, or if only some of them can be swapped.
    pub fn settle_dates(
        columns: &mut [(&str, &mut Mixture)],
        others: &Mixture,
        decision: Option<TypedDates>,
    ) -> Result<Vec<Finding>, Error> {
        // First days of months are all converted, while their last days all stay text in the next column.
        let all = columns.iter().map(|it| &*it.1).chain([others]);
        let left_over = all.filter(|it| !it.has_convertible_text).find_map(|it| it.text.clone());
        let mut findings = Vec::new();
        for (heading, column) in columns {
            let Some(typed) = &column.typed else { continue };
            let elsewhere = left_over.as_ref().filter(|_| column.days.count_ones() > 1);
            match (decision, &column.genuine, column.text.as_ref().or(elsewhere)) {
                (None, None, Some(text)) => {
                    let message = format!(
                        "the column {heading:?} has the typed date {typed} and no typed day above 12, but {text} is text: a \
                     spreadsheet may have swapped day and month"
                    );
                    return Err(undecided(message, "typed_dates", &["keep", "swap"]));
                }
                (Some(TypedDates::Swap), None, _) => {
                    let detail = format!(
                        "day and month are swapped in the typed dates of {heading:?}, such as {typed}"
                    );
                    findings.push(typed.finding("swapped-dates", detail));
                    column.is_repaired = true;
                }
                (Some(TypedDates::Swap), Some(genuine), _) => {
                    let detail = format!(
                        "the typed dates of {heading:?} cannot be swapped, because {genuine} has a day above 12"
                    );
                    if column.text.is_some() {
                        return Err(undecided(detail, "typed_dates", &["keep"]));
                    }
                    findings.push(genuine.finding("kept-dates", detail));
                }
                _ => {}
            }
        }
        Ok(findings)
    }

    /// Settles the columns of numbers of one file, each with its heading. Returns what the user should check.
    ///
    /// # Errors
    /// `mixed-cells`, if typed numbers may have lost their thousands and the user has not decided.
    pub fn settle_numbers(
        columns: &mut [(&str, &mut Mixture)],
        decision: Option<TypedNumbers>,
    ) -> Result<Vec<Finding>, Error> {
        let (left_over, mut findings) =
            (columns.iter().find_map(|it| it.1.text.clone()), Vec::new());
        for (heading, column) in columns {
            let elsewhere =
                left_over.as_ref().filter(|_| column.typed.is_some() && column.genuine.is_none());
            let Some(typed) = column.typed.as_ref().or(column.whole.as_ref()) else { continue };
            match (decision, column.text.as_ref().or(elsewhere)) {
                (None, Some(text)) => {
                    let message = format!(
                        "the column {heading:?} has the typed number {typed}, but {text} is text: a spreadsheet may have confused \
                     the decimal sign with the sign between thousands"
                    );
                    let choices: &[&str] =
                        if column.typed.is_some() { &["keep", "thousands"] } else { &["keep"] };
                    return Err(undecided(message, "typed_numbers", choices));
                }
                (Some(TypedNumbers::Thousands), Some(_)) => {
                    let detail = format!(
                        "the typed numbers of {heading:?}, such as {typed}, are multiplied by 1000"
                    );
                    findings.push(typed.finding("restored-thousands", detail));
                    column.is_repaired = true;
                }
                (Some(TypedNumbers::Thousands), None) if column.typed.is_some() => {
                    let detail = format!(
                        "the typed numbers of {heading:?}, such as {typed}, stay as they are: nothing shows a conversion"
                    );
                    findings.push(typed.finding("kept-numbers", detail));
                }
                _ => {}
            }
        }
        Ok(findings)
    }

    /// Returns the value that a cell had before the spreadsheet converted it, or `None` if the cell stays as it is.
    ///
    /// # Errors
    /// If the conversion of a number cannot be undone: 12 may have been `12` or `12.000`.
    pub fn original(&self, cell: &Cell) -> Result<Option<Cell>, Misread> {
        if !self.is_repaired {
            return Ok(None);
        }
        if let Some((year, month, day, time)) = parts(cell).filter(|_| self.days != 0) {
            return Ok(Some(Cell::Time(format!("{year}-{day:02}-{month:02}{time}"))));
        }
        let Some(value) = stored(cell).filter(|it| self.days == 0 && *it != "0") else {
            return Ok(None);
        };
        if may_be_thousands(value) {
            return Ok(Some(typed_number(&format!("{value}e3"))));
        }
        let hint = "import the original text file, or enter the value again as text";
        Err(Misread::new("is a typed number whose original text is unknown", hint)
            .coded("changed-by-spreadsheet"))
    }
}

fn undecided(message: String, option: &'static str, choices: &[&str]) -> Error {
    let hint =
        "import the original text file, or compare the typed cells with their source and decide";
    Error::new("mixed-cells", message, hint).with(Remedy::new(option, choices))
}
