//! The options and the input of commands that read tabular files, such as CSV or XLSX.

use std::{
    fs::File,
    io::{self, BufReader, Read, Seek},
    path::{Path, PathBuf},
};

use anyhow::{Context, ensure};
use clap::builder::{PossibleValuesParser, TypedValueParser};
use precinto_import::{Decision, Error, Mapping, Notice};
use precinto_tabular::{DayOrder, DecimalSign, Head, MAX_FILE_BYTES, TypedDates, TypedNumbers};

use crate::{exit::Failure, output, remedy::with_flags};

/// Maximum size of a mapping file, in bytes.
const MAX_MAPPING_BYTES: u64 = 1024 * 1024;

/// Options that resolve ambiguities in a table file. They override the mapping file.
#[derive(Debug, Default, PartialEq, clap::Args)]
#[command(next_help_heading = "Reading the file")]
pub struct ReadOptions {
    /// Mapping file (TOML) with the field of each column, constants, code translations and the
    /// options below
    #[arg(long, value_name = "FILE")]
    mapping: Option<PathBuf>,
    /// Character encoding, such as windows-1252, macroman, cp850 or euc-kr [default: detected]
    #[arg(long, value_name = "NAME")]
    encoding: Option<String>,
    /// Separator between cells: one character, or tab [default: detected]
    #[arg(long, value_name = "CHARACTER")]
    separator: Option<String>,
    /// Read only this sheet of the workbook
    #[arg(long, value_name = "NAME")]
    sheet: Option<String>,
    /// Line that has the headings [default: detected]
    #[arg(long, value_name = "LINE")]
    heading_row: Option<u64>,
    /// Order of day and month in dates such as 04/05/2026
    #[arg(long, value_name = "ORDER", value_parser = by_name::<DayOrder>(&["year-first", "day-first", "month-first"]))]
    days: Option<DayOrder>,
    /// Format of dates and times as a strftime pattern, such as %d%m%y
    #[arg(long, value_name = "PATTERN")]
    date_format: Option<String>,
    /// Time zone of times without an offset, such as America/Montevideo or -03:00
    #[arg(long, allow_hyphen_values = true)]
    zone: Option<String>,
    /// Decimal sign of numbers such as 24.000
    #[arg(long, value_name = "SIGN", value_parser = by_name::<DecimalSign>(&["point", "comma"]))]
    decimal: Option<DecimalSign>,
    /// If a spreadsheet converted only some texts of a column to dates: keep these dates, or swap
    /// their day and month back
    #[arg(long, value_name = "DECISION", value_parser = by_name::<TypedDates>(&["keep", "swap"]))]
    typed_dates: Option<TypedDates>,
    /// If a spreadsheet converted only some texts of a column to numbers: keep these numbers, or
    /// read 24.5 as 24500
    #[arg(long, value_name = "DECISION", value_parser = by_name::<TypedNumbers>(&["keep", "thousands"]))]
    typed_numbers: Option<TypedNumbers>,
    /// Read or skip the rows that the sheet hides [default: they are invalid]
    #[arg(long, value_name = "DECISION", value_parser = by_name::<Decision>(&["read", "skip"]))]
    hidden_rows: Option<Decision>,
    /// Read or skip the rows with a value that is struck through [default: they are invalid]
    #[arg(long, value_name = "DECISION", value_parser = by_name::<Decision>(&["read", "skip"]))]
    struck_rows: Option<Decision>,
    /// Read or skip a row that repeats an amount from an earlier row of the same record [default:
    /// the record is invalid]
    #[arg(long, value_name = "DECISION", value_parser = by_name::<Decision>(&["read", "skip"]))]
    equal_rows: Option<Decision>,
    /// Read this text, such as NULL, as an empty cell; may be repeated
    #[arg(long, value_name = "TEXT", allow_hyphen_values = true)]
    empty: Vec<String>,
    /// Do not read this column, named by its heading or by a position such as '#7'; may be repeated
    #[arg(long, value_name = "NAME")]
    ignore_column: Vec<String>,
    /// Declare that the title, note, subheading or comment with this text says nothing about the
    /// rows; may be repeated
    #[arg(long, value_name = "TEXT", allow_hyphen_values = true)]
    harmless: Vec<String>,
}

/// Returns a parser that accepts the same value names as the mapping file.
fn by_name<T>(names: &'static [&'static str]) -> impl TypedValueParser<Value = T>
where
    T: serde::de::DeserializeOwned + Clone + Send + Sync + 'static,
{
    PossibleValuesParser::new(names).try_map(|name| serde_json::from_value(name.into()))
}

impl ReadOptions {
    /// Whether the user passed a mapping file.
    pub fn has_mapping(&self) -> bool {
        self.mapping.is_some()
    }

    /// Returns the mapping file with the options applied.
    ///
    /// # Errors
    /// If the mapping file cannot be read or is invalid.
    pub fn mapping(&self) -> anyhow::Result<Mapping> {
        let file = self.mapping.as_deref().map(read_mapping).transpose()?.unwrap_or_default();
        Ok(Mapping {
            draft: file.draft,
            stated_units: file.stated_units,
            // These options apply to one input file only, so a mapping file cannot set them.
            typed_dates: self.typed_dates,
            typed_numbers: self.typed_numbers,
            harmless: [file.harmless, self.harmless.clone()].concat(),
            encoding: self.encoding.clone().or(file.encoding),
            separator: self.separator.clone().or(file.separator),
            sheet: self.sheet.clone().or(file.sheet),
            heading_row: self.heading_row.or(file.heading_row),
            days: self.days.or(file.days),
            date_format: self.date_format.clone().or(file.date_format),
            zone: self.zone.clone().or(file.zone),
            decimal: self.decimal.or(file.decimal),
            hidden_rows: self.hidden_rows.or(file.hidden_rows),
            struck_rows: self.struck_rows.or(file.struck_rows),
            equal_rows: self.equal_rows.or(file.equal_rows),
            empty: [file.empty, self.empty.clone()].concat(),
            ignore: [file.ignore, self.ignore_column.clone()].concat(),
            fields: file.fields,
        })
    }
}

fn read_mapping(file: &Path) -> anyhow::Result<Mapping> {
    let bytes = precinto_server::files::read_at_most(file, MAX_MAPPING_BYTES)
        .with_context(|| format!("cannot read {}", file.display()))?;
    toml::from_slice(&bytes).map_err(|error| {
        let message = format!("{} is not a valid mapping: {error}", file.display());
        Failure::failed(
            "bad-mapping",
            message.trim_end(),
            "docs/reference/IMPORTS.md describes the format",
        )
        .into()
    })
}

/// Opens a table. Standard input (`-`) and pipes are copied to an unnamed temporary file, because a
/// table is read several times.
///
/// # Errors
/// If the file cannot be read, or a pipe exceeds the size limit.
pub fn open(file: &Path) -> anyhow::Result<BufReader<File>> {
    let spool = |stream: &mut dyn Read| {
        let mut copy = tempfile::tempfile()?;
        let bytes = io::copy(&mut stream.take(MAX_FILE_BYTES + 1), &mut copy)?;
        ensure!(
            bytes <= MAX_FILE_BYTES,
            "the input exceeds {MAX_FILE_BYTES} bytes: import it in parts"
        );
        copy.rewind()?;
        Ok(copy)
    };
    let open = || {
        if file == Path::new("-") {
            return spool(&mut io::stdin().lock());
        }
        let mut opened = File::open(file)?;
        if opened.metadata()?.is_file() { Ok(opened) } else { spool(&mut opened) }
    };
    open().map(BufReader::new).with_context(|| format!("cannot read {}", file.display()))
}

/// Converts an error from reading `file` into a command failure with a hint.
pub fn failure(file: &Path, error: Error) -> anyhow::Error {
    Failure::failed(
        error.code,
        format!("{}: {error}", file.display()),
        with_flags(&error.hint, error.remedy.as_deref()),
    )
    .into()
}

/// Prints the notices about how a file was interpreted, which the user should check.
pub fn print_notices(file: &str, notices: &[Notice]) {
    notices.iter().for_each(|it| {
        output::notice(format_args!("{file}: {}", with_flags(&it.detail, it.remedy.as_deref())))
    });
}

/// Describes how a file was read: its format, encoding, sheet and line of headings.
pub fn describe(head: &Head) -> String {
    let sheet = head.sheet.as_ref().map(|it| format!(", sheet {it:?}")).unwrap_or_default();
    let encoding = head.encoding.map(|it| format!(", {it}")).unwrap_or_default();
    format!("{}{encoding}{sheet}, headings on line {}", head.format, head.line)
}
