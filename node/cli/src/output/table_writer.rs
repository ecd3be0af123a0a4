//! Writes a table as CSV or XLSX, in constant memory and without formulas.

use std::{
    fs::{self, File},
    io::{self, IsTerminal, Write},
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
};

use anyhow::{Context, ensure};
use precinto_server::{temporary::Temporary, terminal::Escaping};
use rust_xlsxwriter::{Format, Workbook};

use crate::{cut_off, exit::Failure, output::csv_writer::CsvWriter};

/// Maximum number of rows of a sheet, without the headings.
const MAX_ROWS: u32 = 1_048_575;
const MAX_COLUMNS: usize = 16_384;
/// Maximum length of a cell, in UTF-16 code units.
const MAX_CELL_LENGTH: usize = 32_767;

/// Whether the file name ends in `.xlsx`.
pub(crate) fn is_xlsx(file: &Path) -> bool {
    file.extension().is_some_and(|it| it.eq_ignore_ascii_case("xlsx"))
}

/// The target of an export: standard output, or a file that appears only when it is complete.
pub(crate) struct Destination(Option<(Temporary, PathBuf)>);

impl Destination {
    /// Opens the destination, and returns it with its writer.
    pub(crate) fn open(
        file: Option<&Path>,
        xlsx: bool,
    ) -> anyhow::Result<(Destination, Box<dyn Write + Send>)> {
        let refuse = |message: String| {
            Failure::usage("bad-file", message, "specify a file name with --output")
        };
        let Some(file) = file else {
            ensure!(
                !(xlsx && io::stdout().is_terminal()),
                refuse("a terminal cannot show a workbook".into())
            );
            // A pipe gets the exact text, because a program reads it.
            let out: Box<dyn Write + Send> = match io::stdout().is_terminal() {
                true => Box::new(Escaping::new(io::stdout())),
                false => Box::new(io::stdout()),
            };
            return Ok((Destination(None), out));
        };
        ensure!(
            file.file_name().is_some(),
            refuse(format!("{} is not a valid file name", file.display()))
        );
        let create = || {
            let directory = Temporary::directory_beside(file)?;
            let out = File::create(directory.path().join("table"))?;
            if let Ok(replaced) = fs::metadata(file) {
                out.set_permissions(replaced.permissions())?;
            }
            io::Result::Ok((directory, out))
        };
        let (directory, out) =
            create().with_context(|| format!("cannot write {}", file.display()))?;
        Ok((Destination(Some((directory, file.into()))), Box::new(out)))
    }

    /// Moves the finished file to its final path, readable only by the current user.
    pub(crate) fn publish_privately(self) -> anyhow::Result<()> {
        if let Some((directory, _)) = &self.0 {
            fs::set_permissions(directory.path().join("table"), fs::Permissions::from_mode(0o600))?;
        }
        self.publish()
    }

    /// Moves the finished file to its final path.
    pub(crate) fn publish(self) -> anyhow::Result<()> {
        let Some((directory, file)) = self.0 else { return Ok(()) };
        let table = Temporary::adopt(directory.path().join("table"));
        table.publish(&file).with_context(|| format!("cannot write {}", file.display()))
    }
}

/// Writes a table row by row. The output is complete only after [`TableWriter::finish`].
pub(crate) struct TableWriter<W: Write> {
    encoder: Encoder<W>,
    /// Extra cells at the end of every row. They say that the node is cut off, or that the result
    /// might be incomplete.
    caveats: Vec<String>,
}

enum Encoder<W: Write> {
    Csv(Box<CsvWriter<W>>),
    Xlsx(Box<Sheet>, W),
}

impl<W: Write + Send> TableWriter<W> {
    /// Starts a table. Each item of `columns` is `(heading, is_number)`. With `is_number`, a
    /// workbook stores the column's cells as numbers.
    pub(crate) fn new<'a>(
        out: W,
        xlsx: bool,
        columns: impl IntoIterator<Item = (&'a str, bool)>,
    ) -> anyhow::Result<TableWriter<W>> {
        let mut columns: Vec<_> = columns
            .into_iter()
            .map(|(heading, is_number)| (heading.to_owned(), is_number))
            .collect();
        let mut caveats = Vec::new();
        for (heading, value) in [
            (cut_off::COLUMN, cut_off::column_value()),
            (precinto_import::INCOMPLETE_COLUMN, crate::incomplete::column_value()),
        ] {
            if let Some(value) = value {
                columns.push((heading.to_owned(), false));
                caveats.push(value);
            }
        }
        if xlsx {
            return Ok(TableWriter {
                encoder: Encoder::Xlsx(Box::new(Sheet::new(columns)?), out),
                caveats,
            });
        }
        let mut encoder = Encoder::Csv(Box::new(CsvWriter::new(out)));
        encoder.row(columns.iter().map(|(heading, _)| heading))?;
        Ok(TableWriter { encoder, caveats })
    }

    pub(crate) fn row(
        &mut self,
        cells: impl IntoIterator<Item = impl AsRef<str>>,
    ) -> anyhow::Result<()> {
        if self.caveats.is_empty() {
            return self.encoder.row(cells);
        }
        let cells = cells.into_iter().map(|it| it.as_ref().to_owned());
        self.encoder.row(cells.chain(self.caveats.iter().cloned()))
    }

    /// Adds a sheet of names and values to a workbook. Fails for CSV, which has no sheets.
    pub(crate) fn add_sheet(
        &mut self,
        name: &str,
        rows: impl IntoIterator<Item = (&'static str, String)>,
    ) -> anyhow::Result<()> {
        let Encoder::Xlsx(sheet, _) = &mut self.encoder else {
            anyhow::bail!("only a workbook has sheets")
        };
        let worksheet = sheet.book.add_worksheet().set_name(name)?.set_column_width(0, 22)?;
        for (row, (name, value)) in (0..).zip(rows) {
            worksheet.write_string(row, 0, name)?.write_string(row, 1, value)?;
        }
        Ok(())
    }

    pub(crate) fn finish(self) -> anyhow::Result<()> {
        self.encoder.finish()
    }
}

impl<W: Write + Send> Encoder<W> {
    fn row(&mut self, cells: impl IntoIterator<Item = impl AsRef<str>>) -> anyhow::Result<()> {
        match self {
            // Return the inner I/O error, so that the caller can recognize a closed pipe.
            Encoder::Csv(csv) => csv.write_record(cells).map_err(|it| match it.into_kind() {
                csv::ErrorKind::Io(error) => {
                    anyhow::Error::new(error).context("cannot write the table")
                }
                other => anyhow::anyhow!("cannot write the table: {other:?}"),
            }),
            Encoder::Xlsx(sheet, _) => sheet.row(cells),
        }
    }

    fn finish(self) -> anyhow::Result<()> {
        let flushed = match self {
            Encoder::Csv(mut csv) => csv.flush(),
            Encoder::Xlsx(mut sheet, mut out) => {
                sheet.book.save_to_writer(&mut out).context("cannot write the workbook")?;
                out.flush()
            }
        };
        flushed.context("cannot write the table")
    }
}

/// A workbook with one sheet. Its rows are buffered in an anonymous temporary file, which
/// disappears when the process ends.
pub(crate) struct Sheet {
    book: Workbook,
    /// Each column's heading, and whether its cells are numbers.
    columns: Vec<(String, bool)>,
    text_format: Format,
    row_count: u32,
}

fn too_large(message: String) -> Failure {
    Failure::failed("too-large", message, "export less, or use CSV")
}

impl Sheet {
    fn new(columns: Vec<(String, bool)>) -> anyhow::Result<Sheet> {
        ensure!(
            columns.len() <= MAX_COLUMNS,
            too_large(format!("a sheet holds at most {MAX_COLUMNS} columns"))
        );
        let mut book = Workbook::new();
        let text_format = Format::new().set_num_format("@");
        let sheet = book.add_worksheet_with_constant_memory()?;
        let bold = text_format.clone().set_bold();
        sheet.set_freeze_panes(1, 0)?;
        for (column, (heading, is_number)) in (0..).zip(&columns) {
            sheet.set_column_width(column, (heading.len() + 2).clamp(18, 60) as f64)?;
            if !is_number {
                // Format the whole column as text, so that codes which a user adds later keep their
                // leading zeros.
                sheet.set_column_format(column, &text_format)?;
            }
            sheet.write_string_with_format(0, column, heading, &bold)?;
        }
        Ok(Sheet { book, columns, text_format, row_count: 0 })
    }

    fn row(&mut self, cells: impl IntoIterator<Item = impl AsRef<str>>) -> anyhow::Result<()> {
        ensure!(
            self.row_count < MAX_ROWS,
            too_large(format!("a sheet holds at most {MAX_ROWS} rows below its headings"))
        );
        self.row_count += 1;
        let sheet = self.book.worksheet_from_index(0)?;
        for ((column, (heading, is_number)), cell) in (0..).zip(&self.columns).zip(cells) {
            let cell = cell.as_ref();
            let line = self.row_count + 1;
            ensure!(
                cell.len() <= MAX_CELL_LENGTH || cell.encode_utf16().count() <= MAX_CELL_LENGTH,
                too_large(format!(
                    "row {line}, {heading}: a cell holds at most {MAX_CELL_LENGTH} characters"
                ))
            );
            match is_number {
                _ if cell.is_empty() => continue,
                true => sheet.write_number(self.row_count, column, cell.parse::<f64>()?)?,
                false => sheet.write_string_with_format(
                    self.row_count,
                    column,
                    cell,
                    &self.text_format,
                )?,
            };
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use precinto_tabular::{Cell, Error, Options, read};

    use super::*;

    #[test]
    fn text_stays_text_in_a_workbook() {
        let texts = ["0077", "=1+1", "'=1", "1E5", "<r><t>a</t></r>", "_x000D_", "a\r\nb"];
        let mut file = io::Cursor::new(Vec::new());
        let mut table =
            TableWriter::new(&mut file, true, [("code", false), ("mass", true)]).unwrap();
        texts.iter().for_each(|it| table.row([it, "1.5"]).unwrap());
        table.finish().unwrap();
        let is_known = |it: &str| ["code", "mass"].contains(&it);
        let rows = read::<_, Error>(
            file,
            &Options::default(),
            is_known,
            |_| Ok(Vec::new()),
            |rows, row| {
                rows.push(row.cells);
                Ok(())
            },
        );
        assert_eq!(
            rows.unwrap(),
            texts.map(|it| [Cell::Text(it.into()), Cell::Number("1.5".into())])
        );
    }

    #[test]
    fn a_workbook_is_never_truncated() {
        let mut sheet = Sheet::new(vec![("note".into(), false)]).unwrap();
        sheet.row(["é".repeat(MAX_CELL_LENGTH)]).unwrap();
        let error = sheet.row(["\u{1f34c}".repeat(MAX_CELL_LENGTH / 2 + 1)]).unwrap_err();
        assert!(error.to_string().contains("row 3, note"), "{error}");
        sheet.row_count = MAX_ROWS;
        assert!(sheet.row(["a"]).unwrap_err().to_string().contains("1048575 rows"));
    }

    #[test]
    fn an_unfinished_export_leaves_no_file() {
        let directory = tempfile::tempdir().unwrap();
        drop(Destination::open(Some(&directory.path().join("t.xlsx")), true).unwrap());
        assert_eq!(fs::read_dir(&directory).unwrap().count(), 0);
    }
}
