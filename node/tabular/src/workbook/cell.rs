//! Converts the typed values of a workbook.

use calamine::{Data, ExcelDateTime, ExcelDateTimeType};

use crate::{Cell, values};

/// The smallest number that may have lost integer digits: spreadsheets keep only 15 significant
/// digits.
const FIRST_INEXACT: f64 = 1e15;

pub(super) const NO_RESULT: &str =
    "a formula without a result; open and save the workbook to calculate it";

/// Converts a value from the `calamine` library to a cell.
pub(super) fn from_data(value: &Data) -> Cell {
    match value {
        Data::Empty => Cell::Empty,
        Data::String(text) => Cell::from_text(text),
        Data::Bool(value) => Cell::Bool(*value),
        Data::Int(value) => number_cell(*value as f64),
        Data::Float(value) => number_cell(*value),
        Data::DateTime(value) => serial_date_cell(value),
        Data::DateTimeIso(text) if text.contains('-') => time_cell(text),
        Data::DateTimeIso(text) => Cell::from_text(text),
        Data::DurationIso(text) => match text.parse::<jiff::SignedDuration>() {
            Ok(value) => duration_cell(value.as_secs_f64()),
            Err(_) => Cell::from_text(text),
        },
        Data::Error(error) => Cell::Error(error.to_string()),
    }
}

fn number_cell(value: f64) -> Cell {
    if !value.is_finite() {
        return Cell::Error("#NUM!".into());
    }
    if value.abs() >= FIRST_INEXACT {
        return Cell::Error(format!(
            "{value:E} has lost its digits after the 15th; format the column as text and enter the value again"
        ));
    }
    // Round to 15 significant digits: one before the point, and 14 after it.
    match values::typed_number(&format!("{value:.14e}")) {
        Cell::Number(text) if text.contains('.') => Cell::Number(text.trim_end_matches('0').into()),
        other => other,
    }
}

/// Converts a date or duration that the workbook stores as a count of days (a serial number).
fn serial_date_cell(value: &ExcelDateTime) -> Cell {
    let days = value.as_f64();
    if value.is_duration() || (0.0..1.0).contains(&days) {
        return duration_cell(days * 86_400.0);
    }
    // Detect the 1904 date system by comparison, because calamine has no accessor for it. Convert
    // the date here, because calamine's conversion clamps values that are out of range.
    let is_1904 = *value == ExcelDateTime::new(days, ExcelDateTimeType::DateTime, true);
    match values::serial_date(days, is_1904) {
        Some(date) => time_cell(&date.to_string()),
        None => Cell::Error(format!("{days} is formatted as a date, but is not a valid date")),
    }
}

fn time_cell(text: &str) -> Cell {
    Cell::Time(text.strip_suffix("T00:00:00").unwrap_or(text).into())
}

fn duration_cell(seconds: f64) -> Cell {
    let sign = if seconds < 0.0 { "-" } else { "" };
    let seconds = seconds.abs().round() as u64;
    Cell::Text(format!("{sign}{:02}:{:02}:{:02}", seconds / 3600, seconds / 60 % 60, seconds % 60))
}
