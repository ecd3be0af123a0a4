//! Tables whose rows are the lines of declarations (`schemas/declaration/2.json`), for scoring.
//!
//! This module reuses the reader for records. Declarations are not stored, so the format is more
//! lenient and accepts an analyst's plain sheet: everyday headings, one column for each operator,
//! and full tariff codes. Unknown columns are only reported.

mod headings;
mod plan;
pub(super) mod strays;

use std::{
    collections::BTreeMap,
    io::{Read, Seek},
};

use precinto_records::Problem;
use precinto_tabular::Error;
use serde_json::{Value, json};

use self::headings::SHAPE;
pub(super) use self::headings::{ROLES, currency_of, is_part_of_heading};
pub use self::{headings::field, plan::Plan};
use super::{
    Record, RefusedRecord, Summary, conveyances, layout::MALFORMED_ROW, read_rows, shape::Step,
    tree::Tree,
};
use crate::{Mapping, Place, RowError, survey::Table};

/// Default values for all rows, keyed by field name. A default applies only if neither a column nor
/// the mapping supplies the field. `currency` stands for the currency of every amount, and
/// `operator_scheme` for the scheme of every operator.
pub type Defaults = BTreeMap<String, String>;

/// A declaration that can be scored. It may have invalid values that no model reads.
#[derive(Debug)]
pub struct Declaration {
    reference: Option<String>,
    /// Place of the first row.
    pub place: Place,
    /// Line numbers of the declaration's rows in the file. These are not its lines of goods.
    pub lines: Vec<u64>,
    /// The document, as JSON.
    pub text: String,
    /// The JSON pointer, the row and the column of each invalid value.
    pub invalid_cells: Vec<(String, Place, String)>,
}

/// Returns the fields of a declaration table. Each name is paired with `true` if the field is
/// required.
pub fn fields() -> Vec<(String, bool)> {
    // The required fields are those that a table without any columns would lack.
    let required = plan::missing(&[]);
    let names = SHAPE.field_names().into_iter().filter(|it| !it.starts_with("operators/"));
    names.map(|name| (name.clone(), required.contains(&name))).collect()
}

/// Returns the declarations of a table in the order of the file. Adjacent rows with one reference
/// are one declaration, which is refused as a whole if any of its rows is invalid.
///
/// # Errors
/// If the file cannot be read, its columns do not fit, it has no rows, or a default is invalid.
pub fn read(
    input: impl Read + Seek,
    mapping: &Mapping,
    defaults: &Defaults,
) -> Result<(Vec<Result<Declaration, RefusedRecord>>, Summary), Error> {
    let mut declarations = Vec::new();
    let mut plan = None;
    let mut summary = read_rows::<Error>(
        Table { input, mapping, field_for_heading: &field, parsed: None },
        |head| plan.insert(Plan::new(head, mapping, defaults)?).layout(head),
        |record| {
            declarations.push(record.and_then(validate).map_err(to_screenable));
            Ok(())
        },
    )?;
    let plan = plan.expect("read_rows succeeded, so it called the closure that sets the plan");
    for outcome in &mut declarations {
        match outcome {
            Ok(declaration) if summary.incomplete.contains(&declaration.place) => {
                let reason = "the declaration's reference appears again further down";
                let hint = "sort the table by reference: only adjacent rows are one declaration";
                let errors = vec![
                    RowError::for_row(declaration.place, reason, hint).coded("repeated-reference"),
                ];
                let reference = declaration.reference.take();
                let lines = declaration.lines.clone();
                let readable = serde_json::from_str(&declaration.text).ok().map(screenable_part);
                let place = declaration.place;
                *outcome = Err(RefusedRecord { reference, place, lines, errors, readable });
            }
            Ok(_) => {}
            Err(refused) => {
                for error in &mut refused.errors {
                    plan.check_default(error)?;
                    replace_path_with_heading(error, &summary.columns);
                }
            }
        }
    }
    summary.notices.extend(plan.notices);
    Ok((declarations, summary))
}

/// Replaces the readable rows of a refused declaration with the document that a node screens.
fn to_screenable(refused: RefusedRecord) -> RefusedRecord {
    let mut readable = refused.readable.map(screenable_part);
    // A shifted cell may put a firm in another role. Without the time of acceptance, the node finds
    // no operator eligible.
    if refused.errors.iter().any(|it| it.code == MALFORMED_ROW) {
        readable.as_mut().and_then(Value::as_object_mut).and_then(|it| it.remove("accepted"));
    }
    RefusedRecord { readable, ..refused }
}

/// Validates a declaration, and maps each validation error to its row and column.
fn validate(mut record: Record) -> Result<Declaration, RefusedRecord> {
    move_operators_to_list(&mut record.tree);
    let mut document = record.tree.value();
    move_containers_to_identifiers(&mut document);
    let place = record.place;
    let text = document.to_string();
    let reference = record.document["reference"].as_str().map(String::from);
    let declaration = precinto_records::Declaration::read(text.as_bytes());
    if declaration.is_scorable() {
        let invalid_cells = locate_warnings(&record, &document, declaration.warnings);
        return Ok(Declaration { reference, place, lines: record.lines, text, invalid_cells });
    }
    let origins = record.origins();
    let error = |problem: Problem| {
        RowError::from_validation_error(origins.locate(&problem.pointer), problem, &document)
    };
    let mut errors: Vec<_> = declaration.faults.into_iter().map(error).collect();
    errors.sort_by_key(RowError::place);
    Err(RefusedRecord { reference, place, lines: record.lines, errors, readable: Some(document) })
}

/// Returns the pointer, the row and the column of each warning about `document`.
fn locate_warnings(
    record: &Record,
    document: &Value,
    warnings: Vec<Problem>,
) -> Vec<(String, Place, String)> {
    if warnings.is_empty() {
        return Vec::new();
    }
    let origins = record.origins();
    let containers = record.document["containers"].as_array().map_or(&[][..], Vec::as_slice);
    let locate = |Problem { pointer, .. }| {
        let identifier =
            document.pointer(&pointer).filter(|_| pointer.starts_with("/identifiers/"));
        let (place, column) = match containers.iter().position(|it| it.get("number") == identifier)
        {
            Some(index) => origins.locate(&format!("/containers/{index}/number")),
            None => origins.locate(&pointer),
        };
        (pointer, place, column)
    };
    warnings.into_iter().map(locate).collect()
}

/// Moves the table's `containers` into the declaration's `identifiers`.
fn move_containers_to_identifiers(document: &mut Value) {
    let containers = document.as_object_mut().and_then(|it| it.remove("containers"));
    for container in containers.iter().filter_map(Value::as_array).flatten() {
        let identifier = json!({ "scheme": "container", "value": container["number"] });
        add_entry(document, "identifiers", identifier);
    }
}

/// Adds an entry to a list of an object, unless the list has that entry.
fn add_entry(document: &mut Value, list: &str, entry: Value) {
    match &mut document[list] {
        Value::Array(entries) if entries.contains(&entry) => {}
        Value::Array(entries) => entries.push(entry),
        absent => *absent = json!([entry]),
    }
}

/// Combines the readable rows of a refused declaration into a document that a node screens. The
/// document has the operators, identifiers and conveyance lists of all rows, even if the rows
/// contradict each other. It has no lines, because the node must not score what the table failed to
/// state.
fn screenable_part(readable: Value) -> Value {
    let rows = match readable {
        Value::Array(rows) => rows,
        document => vec![document],
    };
    let mut combined = json!({ "lines": [] });
    for mut row in rows {
        move_containers_to_identifiers(&mut row);
        let Value::Object(fields) = row else { continue };
        for (name, mut value) in fields {
            if ROLES.iter().any(|(role, _)| *role == name) {
                value["role"] = name.into();
                add_entry(&mut combined, "operators", value);
            } else if ["operators", "identifiers"].contains(&name.as_str())
                || conveyances::contains(&name)
            {
                let entries = value.as_array().into_iter().flatten();
                entries.for_each(|it| add_entry(&mut combined, &name, it.clone()));
            } else if combined.get(&name).is_none() {
                combined[name] = value;
            }
        }
    }
    combined
}

/// Whether no risk model reads a field, such as `lines/gross_mass`.
pub(super) fn is_unscored_field(name: &str) -> bool {
    let pointer = match name.split_once('/') {
        Some(("lines", rest)) if !rest.starts_with(char::is_numeric) => format!("/lines/0/{rest}"),
        Some(("operators", _)) => return false,
        Some(("containers", _)) => return true,
        _ => format!("/{name}"),
    };
    precinto_records::Declaration::is_unscored(&Value::Null, &pointer)
}

/// Moves the per-role objects, such as `importer`, into the declaration's `operators` list.
fn move_operators_to_list(tree: &mut Tree) {
    let Tree::Branch(fields) = tree else { return };
    for (role, _) in ROLES {
        let Some(mut operator) = fields.remove(&Step::Name(role.into())) else { continue };
        let Some(origin) = operator.origin() else { continue };
        operator.insert(&[Step::Name("role".into())], role.into(), origin);
        let list = fields.entry(Step::Name("operators".into())).or_insert_with(Tree::new);
        if let Tree::Branch(entries) = list {
            let next = match entries.last_key_value() {
                Some((Step::Entry(last), _)) => last + 1,
                _ => 0,
            };
            entries.insert(Step::Entry(next), operator);
        }
    }
}

/// Replaces the field path in an error, such as `lines/3/hs`, with the column's heading. The
/// validation error of an empty cell has only the path.
fn replace_path_with_heading(error: &mut RowError, columns: &[(String, String)]) {
    if columns.iter().any(|(_, heading)| *heading == error.field) {
        return;
    }
    let name = match error.field.splitn(3, '/').collect::<Vec<_>>()[..] {
        ["lines"] => "lines/0/hs".into(),
        ["lines", _, rest] => format!("lines/0/{rest}"),
        _ => error.field.clone(),
    };
    if let Some((_, heading)) = columns.iter().find(|it| it.0 == name) {
        error.field.clone_from(heading);
    }
}
