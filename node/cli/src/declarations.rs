//! The input of commands that take declarations: JSON documents, or a table.

use std::{collections::BTreeMap, io::Cursor, path::Path};

use precinto_client::types::Fault;
use precinto_import::{
    Place, RowError,
    declarations::{self, Defaults},
};
use precinto_tabular::{MAX_DOCUMENT_BYTES, MAX_FILE_BYTES, json_documents};

use crate::{
    commands::record::documents::{self, Document},
    exit::Failure,
    input, output,
    reading::{self, ReadOptions},
};

/// Options for a table of declarations.
#[derive(Debug, Default, PartialEq, clap::Args)]
#[command(next_help_heading = "Fields that a table has no column for")]
pub(crate) struct TableOptions {
    /// Direction of the goods
    #[arg(long, value_parser = ["import", "export", "transit"])]
    direction: Option<String>,
    /// Mode of transport at the border: a code or a name, such as 1, sea, road or air
    #[arg(long, value_name = "MODE")]
    transport_mode: Option<String>,
    /// Edition of the Harmonized System, such as 2022
    #[arg(long, value_name = "YEAR")]
    hs_edition: Option<String>,
    /// Currency of the amounts, such as USD
    #[arg(long, value_name = "CODE")]
    currency: Option<String>,
    /// Scheme of the operators' identifiers, as in your control results: uy-rut for all roles, or
    /// exporter=br-cnpj for one; may be repeated
    #[arg(long, value_name = "[ROLE=]SCHEME")]
    operator_scheme: Vec<String>,
    #[command(flatten)]
    reading: ReadOptions,
}

/// The declarations in a file, in the order in which they appear.
#[derive(Default)]
pub(crate) struct Declarations {
    /// The declarations as JSON documents. They are already validated if they come from a table,
    /// but not if they come from a JSON file.
    pub(crate) documents: Vec<Document>,
    pub(crate) refused: Vec<InvalidDeclaration>,
    pub(crate) invalid_cells: InvalidCells,
}

/// The row and the column of each invalid value in a table's `documents`, by the place of its
/// declaration and its JSON pointer.
#[derive(Default)]
pub(crate) struct InvalidCells(BTreeMap<(Place, String), (Place, String)>);

impl InvalidCells {
    /// Replaces the JSON pointer in a warning about the declaration at `first_row` with the name of
    /// the column.
    pub(crate) fn name_column(&self, first_row: Place, warning: &mut Fault) {
        let Some((row, column)) = self.0.get(&(first_row, warning.pointer.clone())) else { return };
        warning.pointer.clone_from(column);
        if *row != first_row {
            warning.hint = format!("on line {row}: {}", warning.hint);
        }
    }
}

/// A declaration in a table that failed validation.
pub(crate) struct InvalidDeclaration {
    pub(crate) reference: Option<String>,
    /// Position of the declaration's first row.
    pub(crate) place: Place,
    pub(crate) faults: Vec<Fault>,
    /// The readable values, which the node screens but does not score.
    pub(crate) readable: Option<Document>,
}

impl TableOptions {
    /// Reads a file of declarations. It is parsed as JSON, unless it is a table or a table option
    /// is specified. For a table, prints the detected format and columns on standard error.
    ///
    /// # Errors
    /// If the file cannot be read, its columns cannot be mapped, or it has no declarations.
    pub(crate) fn read(&self, file: &Path) -> anyhow::Result<Declarations> {
        let mapping = self.reading.mapping()?;
        let defaults = self.defaults()?;
        let bytes = input::read_with_line_limit(
            file,
            usize::try_from(MAX_FILE_BYTES)?,
            MAX_DOCUMENT_BYTES,
        )?;
        if *self == TableOptions::default() {
            match json_documents(&bytes) {
                Err(error) if error.code == "is-a-table" => {}
                parsed_json => {
                    let parsed_json = parsed_json.map_err(|it| reading::failure(file, it))?;
                    let documents = documents::with_positions(file, parsed_json)?;
                    return Ok(Declarations { documents, ..Declarations::default() });
                }
            }
        }
        let (parsed, summary) = declarations::read(Cursor::new(&bytes), &mapping, &defaults)
            .map_err(|error| {
                // Detect a table in an unsupported format, such as Parquet.
                match json_documents(&bytes) {
                    Err(json_error)
                        if error.code == "unsupported-file" && json_error.code == "is-a-table" =>
                    {
                        let message = format!("{}: {error}", file.display());
                        Failure::failed(json_error.code, message, "save the table as CSV or XLSX")
                            .into()
                    }
                    _ => reading::failure(file, error),
                }
            })?;
        let name = file.display().to_string();
        output::notice(format_args!("{name}: read as {}", reading::describe(&summary.head)));
        let renamed = summary.columns.iter().filter(|(field, heading)| field != heading);
        let renamed: Vec<_> =
            renamed.map(|(field, heading)| format!("{heading:?} as {field}")).collect();
        if !renamed.is_empty() {
            output::notice(format_args!("{name}: columns: {}", renamed.join(", ")));
        }
        for column in &summary.amounts {
            output::notice(format_args!("{name}: {}", column.detail));
        }
        reading::print_notices(&name, &summary.notices);
        if !summary.unread.is_empty() {
            output::notice(format_args!("{name}: not read: {}", summary.unread.join(", ")));
        }
        let mut result = Declarations::default();
        for declaration in parsed {
            match declaration {
                Ok(declarations::Declaration { place, text, invalid_cells, .. }) => {
                    result.documents.push(Document { place, text });
                    for (pointer, row, column) in invalid_cells {
                        result.invalid_cells.0.insert((place, pointer), (row, column));
                    }
                }
                Err(invalid) => {
                    let faults = invalid
                        .errors
                        .into_iter()
                        .map(|error| to_validation_error(invalid.place, error));
                    result.refused.push(InvalidDeclaration {
                        reference: invalid.reference,
                        place: invalid.place,
                        faults: faults.collect(),
                        readable: invalid
                            .readable
                            .map(|it| Document { place: invalid.place, text: it.to_string() }),
                    });
                }
            }
        }
        Ok(result)
    }

    fn defaults(&self) -> Result<Defaults, Failure> {
        let options = [
            ("direction", &self.direction),
            ("transport_mode", &self.transport_mode),
            ("hs_edition", &self.hs_edition),
            ("currency", &self.currency),
        ];
        let options = options.into_iter().filter_map(|(key, it)| Some((key.into(), it.clone()?)));
        let mut defaults: Defaults = options.collect();
        for text in &self.operator_scheme {
            let (key, scheme) = match text.split_once('=') {
                Some((role, scheme)) => (format!("{role}/scheme"), scheme),
                None => ("operator_scheme".into(), text.as_str()),
            };
            if defaults.insert(key, scheme.into()).is_some() {
                let message = format!("--operator-scheme {text} contradicts an earlier one");
                return Err(Failure::usage(
                    "bad-option",
                    message,
                    "name the role, as in exporter=br-cnpj",
                ));
            }
        }
        Ok(defaults)
    }
}

/// Converts a row error into a [`Fault`] of the declaration that starts at `first_row`. The fault's
/// `pointer` holds the column's name instead of a JSON pointer.
fn to_validation_error(first_row: Place, error: RowError) -> Fault {
    let row = (error.place() != first_row).then(|| format!("on line {}:", error.place()));
    let RowError { field, value, reason, hint, remedy, .. } = error;
    let hint = crate::remedy::with_flags(&hint, remedy.as_deref());
    // Include the value only if the error has a hint. An error without a hint is a validation
    // error, whose reason already describes the value.
    let value = (!value.is_empty() && !hint.is_empty()).then(|| format!("{value:?}"));
    let words = [row, value, Some(reason), (!hint.is_empty()).then(|| format!("({hint})"))];
    let hint = words.into_iter().flatten().collect::<Vec<_>>().join(" ");
    Fault { pointer: field, code: "bad-row".into(), hint }
}
