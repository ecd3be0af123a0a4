//! Writes a draft mapping file for the user to complete. A mapping tells an import which column of
//! a table holds which field.

use std::{
    fmt::Write as _,
    fs::{File, OpenOptions},
    io::{self, BufReader, Seek, Write},
    os::unix::fs::OpenOptionsExt,
    path::{Path, PathBuf},
};

use anyhow::Context;
use precinto_import::{
    Mapping, Source,
    draft::{Draft, DraftColumn, DraftField, Kind, Question, State},
};
use serde_json::{Value, json};

use crate::{
    output, reading,
    remedy::{flags, quoted, with_flags},
};

/// Maximum number of values that the draft lists in detail. If a field allows more codes than this,
/// the draft lists the codes without their names.
const MAX_LISTED_VALUES: usize = 25;

/// Lists of allowed values are wrapped at this line length.
const MAX_LINE_LENGTH: usize = 110;

const INTRODUCTION: &str = "\
# A draft mapping. Nothing is imported with it until you confirm it.
#
# 1. Check each entry that is marked PROPOSED.
# 2. Complete each line that begins with \"#?\" and applies to your file: remove those two signs, and replace the question mark.
#    In place of value = \"...\", a field can have column = \"HEADING\". The translation \"\" leaves a field empty.
# 3. If the list below has codes for a column that you assign, check and copy them: { column = \"HEADING\", codes = { ... } }.
#    If the reference has a digest, add the column to it, unless it is private: operators, plates, seals, remarks and the like.
# 4. Remove the rows of totals and subtotals from the file: the import may file them as records.
# 5. Delete the line draft = true, and run the import again with --mapping. With --dry-run, you see the result first.
#    One invalid row stops the import, unless you pass --skip-bad.
draft = true
";

const STATED_UNITS: &str = "
# Each column of masses, quantities or money needs a scale, which states its unit. A mass has scale = 0 for kilograms,
# 3 for tonnes, 6 for thousands of tonnes, or -3 for grams. Other amounts have 0, 3 for thousands, or 6 for millions.
# A column needs no scale if its heading is the name of its field, or if another column has its units.
stated_units = true
";

const REFUSALS: &str = "
# CHECK: if you import one of these columns, values such as the following stop the import. Unless the line names a remedy,
# correct their rows in the file, or pass --skip-bad to file only the other rows.
";

const OTHER_UNIT: &str = "\
Another unit, such as pounds: choose no line, which stops the import, and convert the column in the file.
A quantity needs no conversion if its unit has a code, such as LBR.
For another power of ten, write that scale, such as 6 for thousands of tonnes.";

const DIGEST_EXPLANATION: &str = "\
A digest derives the reference from all imported columns. Partners see the reference, so leave out operators, remarks, notes,
plates, vessels, seal numbers and transport documents.
Add every other column that you assign to a field.
A row whose value in one of these columns changes becomes a new record. Keep the list as it is after the first import.";

/// The option with which a user asks for a draft.
#[derive(Debug, Default, clap::Args)]
pub struct DraftOptions {
    /// Write a draft mapping to this new file instead of importing. With --mapping, the draft
    /// extends that mapping [default: FILE.mapping.toml, written if the import needs a mapping and
    /// has none]
    #[arg(long, value_name = "FILE", help_heading = "Reading the file")]
    draft: Option<PathBuf>,
}

/// A table that is being imported.
pub struct ImportTable<'a> {
    /// The file name that the user specified.
    pub path: &'a Path,
    /// The content.
    pub input: &'a File,
    /// The kind of data in the table.
    pub kind: Kind,
    /// The user's options.
    pub mapping: &'a Mapping,
}

impl DraftOptions {
    /// Writes the draft if `--draft` is specified. Returns whether a draft was written.
    ///
    /// # Errors
    /// If the file is not a table, or the draft cannot be written.
    pub fn write_if_requested(&self, table: &ImportTable<'_>, json: bool) -> anyhow::Result<bool> {
        let Some(path) = &self.draft else { return Ok(false) };
        let draft = table.draft()?;
        create_private_file(path, &render_draft(&draft))
            .with_context(|| format!("cannot create {}", path.display()))?;
        let name = path.display().to_string();
        output::result(json, &json!({ "draft": name }), format_args!("{}", summary(&draft, &name)));
        Ok(true)
    }
}

impl ImportTable<'_> {
    fn draft(&self) -> anyhow::Result<Draft> {
        let mut input = self.input;
        input.rewind()?;
        Draft::new(BufReader::new(input), self.kind, self.mapping)
            .map_err(|it| reading::failure(self.path, it))
    }

    /// Suggests a next step after an import has refused the table. Without a mapping, writes a
    /// draft mapping beside the table, if a draft would help. With a mapping, prints the questions
    /// that the mapping leaves open.
    pub fn suggest_mapping(&self, has_mapping: bool) {
        let Ok(draft) = self.draft() else { return };
        if has_mapping {
            return print_open_questions(&draft, self.path);
        }
        if !draft.is_useful() {
            return;
        }
        let mut path = self.path.as_os_str().to_owned();
        path.push(".mapping.toml");
        let path = PathBuf::from(path);
        let text = render_draft(&draft);
        let name = path.display().to_string();
        let write_result = if self.path.is_file() {
            create_private_file(&path, &text)
        } else {
            Err(io::ErrorKind::NotFound.into())
        };
        output::notice(format_args!(
            "{}",
            match write_result {
                Ok(()) => summary(&draft, &name),
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {
                    format!(
                        "{name} exists, and stays as it is: pass it with --mapping, or write a new draft with --draft FILE."
                    )
                }
                Err(_) => "This table needs a mapping: write its draft with --draft FILE.".into(),
            }
        ));
    }
}

/// Prints the open questions, and the command that writes them into a mapping.
fn print_open_questions(draft: &Draft, table: &Path) {
    let question =
        |it: &Question| format!("{} ({})", it.detail, with_flags(&it.hint, Some(&it.remedy)));
    let mut open_questions: Vec<String> = draft.questions.iter().map(question).collect();
    for field in &draft.fields {
        if field.state == State::Required {
            open_questions.push(format!("{} needs a column or a value", field.name));
        }
        if field.state == State::Proposed && field.column.is_none() {
            open_questions.push(format!("{} has a proposal that you must confirm", field.name));
        }
        let untranslated_values: Vec<&String> = field
            .codes
            .iter()
            .filter(|(_, translation)| translation.is_none())
            .map(|(value, _)| value)
            .collect();
        if field.state == State::Proposed
            && untranslated_values.is_empty()
            && field.codes.iter().any(|(value, translation)| translation.as_ref() != Some(value))
        {
            open_questions.push(format!(
                "{} has values whose proposed translations you must confirm",
                field.name
            ));
        }
        if !untranslated_values.is_empty() {
            let listed_values =
                &untranslated_values[..untranslated_values.len().min(MAX_LISTED_VALUES)];
            open_questions.push(format!(
                "{} needs translations for {} values: {listed_values:?}",
                field.name,
                untranslated_values.len()
            ));
        }
    }
    if open_questions.is_empty() {
        return;
    }
    output::notice(format_args!("The mapping leaves these questions open:"));
    open_questions.iter().for_each(|it| output::notice(format_args!("  {}", output::plain(it))));
    let command: Vec<String> =
        std::env::args_os().map(|it| quoted(&it.to_string_lossy())).collect();
    let names = (2..100).map(|number| format!("{}.mapping-{number}.toml", table.display()));
    let name = names.into_iter().find(|it| !Path::new(it).exists()).unwrap_or("FILE".into());
    output::notice(format_args!(
        "To complete the mapping in a new file, run: {} --draft {}",
        command.join(" "),
        quoted(&name)
    ));
}

/// Creates a file that only the user can read, because a draft shows values of the table.
fn create_private_file(path: &Path, text: &str) -> io::Result<()> {
    OpenOptions::new()
        .write(true)
        .create_new(true)
        .mode(0o600)
        .open(path)?
        .write_all(text.as_bytes())
}

fn summary(draft: &Draft, name: &str) -> String {
    let count = |state| draft.fields.iter().filter(|it| it.state == state).count();
    let untranslated_count = draft
        .fields
        .iter()
        .flat_map(|it| &it.codes)
        .filter(|(_, translation)| translation.is_none())
        .count();
    format!(
        "Wrote the draft mapping {name}. Proposals to check: {}; fields to fill: {}; values to translate: {untranslated_count}; decisions: {}.\n\
         Complete and confirm the draft, and then pass it with --mapping.",
        count(State::Proposed),
        count(State::Required),
        draft.questions.len()
    )
}

/// Formats a value as one line of TOML. Strings use JSON escaping, which TOML accepts, except that
/// TOML also requires DEL to be escaped.
fn toml_value(value: &Value) -> String {
    match value {
        Value::Array(items) => {
            format!("[{}]", items.iter().map(toml_value).collect::<Vec<_>>().join(", "))
        }
        Value::Object(items) => {
            format!(
                "{{ {} }}",
                items
                    .iter()
                    .map(|(name, it)| format!("{} = {}", toml_key(name), toml_value(it)))
                    .collect::<Vec<_>>()
                    .join(", ")
            )
        }
        other => other.to_string().replace('\u{7f}', "\\u007f"),
    }
}

fn toml_key(name: &str) -> String {
    let is_bare =
        !name.is_empty() && name.bytes().all(|it| it.is_ascii_alphanumeric() || it == b'_');
    if is_bare { name.into() } else { toml_value(&name.into()) }
}

fn write_comment(out: &mut String, text: &str) {
    let _ = writeln!(out, "# {}", text.replace(char::is_control, " "));
}

fn render_draft(draft: &Draft) -> String {
    let mut out = INTRODUCTION.to_owned();
    if draft.mapping.stated_units {
        out += STATED_UNITS;
        if !draft.titles.is_empty() {
            write_comment(
                &mut out,
                &format!("The file says: {}", toml_value(&json!(draft.titles))),
            );
        }
    }
    let mut options = json!(draft.mapping);
    // A question about a unit stands at its field.
    for question in draft.questions.iter().filter(|it| it.scaled_field().is_none()) {
        write_question(&mut out, question, &draft.questions, &mut options);
    }
    let options = options.as_object().into_iter().flatten().filter(|(name, _)| {
        !["draft", "stated_units", "fields"].contains(&name.as_str()) && !is_for_one_run(name)
    });
    for (index, (name, value)) in options.enumerate() {
        let _ =
            writeln!(out, "{}{name} = {}", if index == 0 { "\n" } else { "" }, toml_value(value));
    }
    write_columns_read_by_heading(&mut out, draft);
    let unread = draft.columns.iter().filter(|it| !it.is_read && !it.samples.is_empty());
    for (index, column) in unread.enumerate() {
        out += if index == 0 { "\n# Columns that are not read:\n" } else { "" };
        write_unread_column(&mut out, column);
    }
    for sentence in &draft.stray_rows {
        out.push('\n');
        write_comment(&mut out, &format!("CHECK: {sentence}"));
    }
    write_refusals(&mut out, draft);
    if !draft.optional.is_empty() {
        out.push('\n');
        write_comment(&mut out, "Optional fields that you can add below:");
        for field in &draft.optional {
            let note = field.note.map(|it| format!(" ({it})")).unwrap_or_default();
            write_comment(&mut out, &format!("  {}{note}", field.name));
            write_allowed_values(&mut out, field, "    ");
        }
    }
    out += "\n[fields]\n";
    // TOML requires subtables to come after the plain keys.
    let (subtables, plain): (Vec<_>, Vec<_>) =
        draft.fields.iter().partition(|it| is_subtable(draft, it));
    plain.into_iter().chain(subtables).for_each(|it| write_field(&mut out, draft, it));
    out
}

fn unit_question<'a>(draft: &'a Draft, field: &DraftField) -> Option<&'a Question> {
    draft.questions.iter().find(|it| it.scaled_field() == Some(field.name.as_str()))
}

/// Whether a field needs several lines, because the user may have to complete one of them.
fn is_subtable(draft: &Draft, field: &DraftField) -> bool {
    !field.codes.is_empty() || unit_question(draft, field).is_some()
}

/// Names the columns that need no entry in the mapping, because their headings are fields.
fn write_columns_read_by_heading(out: &mut String, draft: &Draft) {
    let fields = draft.fields.iter().filter(|it| it.state == State::Given && it.key.is_none());
    for (index, field) in fields.enumerate() {
        if index == 0 {
            out.push_str("\n# Columns that are read because their headings are fields. To leave one out, list it in ignore = [...].\n");
        }
        // A draft examines only the first columns of a wide file.
        let text = column_of(draft, field).map_or(field.name.clone(), |column| {
            let name = toml_value(&json!(column.name));
            format!("{name} as {}: first values {}", field.name, toml_value(&json!(column.samples)))
        });
        write_comment(out, &format!("  {text}"));
    }
}

/// Announces the values that would stop the import, if it reads their columns.
fn write_refusals(out: &mut String, draft: &Draft) {
    let columns = Vec::from_iter(draft.columns.iter().filter(|it| !it.refusals.is_empty()));
    if !columns.is_empty() {
        out.push_str(REFUSALS);
    }
    for DraftColumn { name, refusals, .. } in columns {
        write_comment(out, &format!("  {}: {}", toml_value(&json!(name)), refusals.join("; ")));
    }
}

fn column_of<'a>(draft: &'a Draft, field: &DraftField) -> Option<&'a DraftColumn> {
    draft.columns.iter().find(|it| Some(&it.name) == field.column.as_ref())
}

/// Writes the question about a column's unit, with one line for each usual answer.
fn write_unit_question(out: &mut String, draft: &Draft, question: &Question) {
    let mut units = draft.unit_questions.iter();
    let Some(unit) = units.find(|it| question.scaled_field() == Some(it.field.as_str())) else {
        return;
    };
    // The question arose from an error, such as a heading that contradicts an earlier answer.
    if question.detail != unit.describe() {
        write_comment(out, &question.detail);
        write_comment(out, &format!("({})", question.hint));
    }
    write_comment(out, &format!("Choose one line: {}", unit.describe()));
    for choice in &unit.choices {
        let _ = write!(out, "#? scale = {:<2} ", choice.scale);
        write_comment(out, &choice.describe(&unit.sample));
    }
    OTHER_UNIT.lines().for_each(|it| write_comment(out, it));
}

/// Writes a comment about a column that the mapping does not use. It shows the column's values, and
/// the code translations needed to map it to a field.
fn write_unread_column(out: &mut String, column: &DraftColumn) {
    let has_codes = column.codes.iter().any(|(_, translation)| translation.is_some());
    let lists_all_values = !has_codes && !column.codes.is_empty();
    let values = match lists_all_values {
        true => format!(
            "all values {}",
            toml_value(&column.codes.iter().map(|(value, _)| value.as_str()).collect())
        ),
        false => format!("first values {}", toml_value(&json!(column.samples))),
    };
    write_comment(out, &format!("  {}: {values}", toml_value(&json!(column.name))));
    if has_codes {
        let code = |(from, to): &(String, Option<String>)| {
            (from.clone(), to.clone().unwrap_or("?".into()))
        };
        write_comment(
            out,
            &format!("    codes = {}", toml_value(&column.codes.iter().map(code).collect())),
        );
    }
}

/// Whether an option applies to one input file only, so that a mapping file cannot set it.
fn is_for_one_run(option: &str) -> bool {
    option.starts_with("typed_")
}

/// Writes a question for the user to answer. If several questions concern the same list option, the
/// list is written once, after the last of them, with the user's entries and all suggested entries.
fn write_question(
    out: &mut String,
    question: &Question,
    all_questions: &[Question],
    options: &mut Value,
) {
    let Question { detail, hint, remedy, .. } = question;
    out.push('\n');
    write_comment(out, detail);
    write_comment(out, &format!("({hint})"));
    let related_questions: Vec<&Question> =
        all_questions.iter().filter(|it| it.remedy.option == remedy.option).collect();
    if is_for_one_run(&remedy.option) {
        write_comment(out, &format!("Pass your answer to the import: {}", flags(remedy)));
    } else if !remedy.is_list() {
        if !remedy.values.is_empty() {
            write_comment(out, &format!("One of: {}", toml_value(&json!(remedy.values))));
        }
        let _ = writeln!(out, "#? {} = \"?\"", remedy.option);
    } else if related_questions.last() == Some(&question) {
        let user_value = options.as_object_mut().and_then(|it| it.remove(&*remedy.option));
        let entries = user_value.and_then(|it| it.as_array().cloned()).unwrap_or_default();
        let _ = writeln!(out, "{} = [", remedy.option);
        out.extend(entries.iter().map(|it| format!("  {},\n", toml_value(it))));
        out.extend(
            related_questions
                .iter()
                .flat_map(|it| &it.remedy.values)
                .map(|it| format!("#? {},\n", toml_value(&json!(it)))),
        );
        out.push_str("]\n");
    }
}

fn write_field(out: &mut String, draft: &Draft, field: &DraftField) {
    let name = toml_key(field.key.as_ref().unwrap_or(&field.name));
    let source = field.key.as_ref().and_then(|it| draft.mapping.fields.get(it));
    // A field needs no entry in the mapping if the import recognizes its column by the heading
    // alone.
    if field.state == State::Given && source.is_none() {
        return;
    }
    out.push('\n');
    match (field.state, &field.condition, column_of(draft, field)) {
        (State::Proposed, _, Some(column)) => write_comment(
            out,
            &format!("PROPOSED. First values: {}", toml_value(&json!(column.samples))),
        ),
        (State::Proposed, ..) if source.is_some_and(|Source(rule)| !rule.digest.is_empty()) => {
            write_comment(out, "PROPOSED");
            DIGEST_EXPLANATION.lines().for_each(|it| write_comment(out, it));
        }
        (State::Proposed, ..) => write_comment(out, "PROPOSED"),
        (State::Conditional, Some((other, values)), _) => {
            write_comment(out, &format!("Required only if {other} is {}", values.join(" or ")))
        }
        (State::Required, ..) => write_comment(out, "Required"),
        _ => {}
    }
    if let Some(note) = field.note {
        write_comment(out, &format!("({note})"));
    }
    if source.is_none() || field.codes.iter().any(|(_, translation)| translation.is_none()) {
        write_allowed_values(out, field, "");
    }
    let is_unmapped_reference = field.name == "reference" && source.is_none();
    if is_unmapped_reference {
        write_comment(
            out,
            "Choose one line. Partners see the reference, so never choose a person's number.",
        );
    }
    for offer in &field.suggested_sources {
        if !offer.digest.is_empty() {
            DIGEST_EXPLANATION.lines().for_each(|it| write_comment(out, it));
        }
        let _ = writeln!(out, "#? {name} = {}", toml_value(&json!(offer)));
    }
    let Some(Source(rule)) = source else {
        if is_unmapped_reference && field.suggested_sources.iter().all(|it| it.digest.is_empty()) {
            if field.suggested_sources.is_empty() {
                let _ = writeln!(out, "#? {name} = {{ column = \"?\" }}");
            }
            DIGEST_EXPLANATION.lines().for_each(|it| write_comment(out, it));
            let _ = writeln!(out, "#? {name} = {{ digest = [\"?\"] }}");
            return;
        }
        if !field.suggested_sources.is_empty() {
            return;
        }
        let when = field
            .when
            .as_ref()
            .map(|it| format!(", when = {}", toml_value(&json!(it))))
            .unwrap_or_default();
        let _ = writeln!(out, "#? {name} = {{ value = \"?\"{when} }}");
        return;
    };
    let mut steps = json!(rule);
    if !is_subtable(draft, field) {
        let has_only_column =
            steps.as_object().is_some_and(|it| it.len() == 1 && rule.column.is_some());
        let _ = writeln!(
            out,
            "{name} = {}",
            toml_value(if has_only_column { &steps["column"] } else { &steps })
        );
        return;
    }
    let _ = writeln!(out, "[fields.{name}]");
    steps.as_object_mut().and_then(|it| it.remove("codes"));
    if let Some(question) = unit_question(draft, field) {
        steps.as_object_mut().and_then(|it| it.remove("scale"));
        write_unit_question(out, draft, question);
    }
    out.extend(
        steps
            .as_object()
            .into_iter()
            .flatten()
            .map(|(step, it)| format!("{step} = {}\n", toml_value(it))),
    );
    for (from, to) in &rule.codes {
        let _ = writeln!(out, "codes.{} = {}", toml_value(&json!(from)), toml_value(&json!(to)));
    }
    for (from, _) in field.codes.iter().filter(|(_, translation)| translation.is_none()) {
        let _ = writeln!(out, "#? codes.{} = \"?\"", toml_value(&json!(from)));
    }
}

fn write_allowed_values(out: &mut String, field: &DraftField, indent: &str) {
    let is_short = field.allowed.len() <= MAX_LISTED_VALUES;
    let mut line = format!("{indent}One of:");
    for (index, (code, name)) in field.allowed.iter().enumerate() {
        let name = if is_short && !name.is_empty() { format!(" ({name})") } else { String::new() };
        let entry =
            format!(" {code}{name}{}", if index + 1 < field.allowed.len() { "," } else { "" });
        if line.len() + entry.len() > MAX_LINE_LENGTH {
            write_comment(out, &std::mem::replace(&mut line, format!("{indent} ")));
        }
        line += &entry;
    }
    if !field.allowed.is_empty() {
        write_comment(out, &line);
    }
}
