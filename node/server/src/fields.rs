//! Reads a TOML table field by field, and collects all errors so that they are reported together.

use std::{fmt, path::PathBuf, str::FromStr};

use toml::{Table, Value};

/// All validation errors of one file.
#[derive(Debug, thiserror::Error)]
pub struct Problems {
    file: PathBuf,
    problems: Vec<String>,
}

impl Problems {
    /// Creates a single error that concerns `file` as a whole.
    pub fn single(file: impl Into<PathBuf>, problem: impl Into<String>) -> Problems {
        Problems { file: file.into(), problems: vec![problem.into()] }
    }

    /// Returns `Err` unless `problems` is empty.
    pub fn check(file: impl Into<PathBuf>, problems: Vec<String>) -> Result<(), Problems> {
        if problems.is_empty() { Ok(()) } else { Err(Problems { file: file.into(), problems }) }
    }
}

impl fmt::Display for Problems {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let count = self.problems.len();
        let plural = if count == 1 { "" } else { "s" };
        write!(f, "{}: {count} problem{plural}", self.file.display())?;
        for problem in &self.problems {
            write!(f, "\n  - {problem}")?;
        }
        Ok(())
    }
}

/// A reader for one table. If a field is never read, `finish` reports it as unknown.
pub struct Fields<'a> {
    table: Table,
    location: String,
    problems: &'a mut Vec<String>,
    /// The names passed to `take`, from which `finish` suggests corrections.
    known_names: Vec<String>,
}

impl<'a> Fields<'a> {
    /// Creates a reader for `table`. `location` (such as `nodes[2]`) is the prefix of every error
    /// message, and may be empty.
    pub fn new(
        table: Table,
        location: impl Into<String>,
        problems: &'a mut Vec<String>,
    ) -> Fields<'a> {
        Fields { table, location: location.into(), problems, known_names: Vec::new() }
    }

    /// Records a validation error for `field`.
    pub fn add_problem(&mut self, field: &str, problem: impl fmt::Display) {
        let dot = if self.location.is_empty() { "" } else { "." };
        self.problems.push(format!("{}{dot}{field}: {problem}", self.location));
    }

    fn take(&mut self, field: &str) -> Option<Value> {
        self.known_names.push(field.to_owned());
        let value = self.table.remove(field);
        if value.is_none() {
            self.add_problem(field, "missing");
        }
        value
    }

    /// Whether the field is present and has not been read yet.
    pub fn has(&self, field: &str) -> bool {
        self.table.contains_key(field)
    }

    /// Reads a required string.
    pub fn text(&mut self, field: &str) -> Option<String> {
        match self.take(field)? {
            Value::String(text) => Some(text),
            other => {
                self.add_problem(
                    field,
                    format_args!("expected a string, found {}", other.type_str()),
                );
                None
            }
        }
    }

    /// Reads a required string, and parses it as `T`.
    pub fn parsed<T: FromStr<Err: fmt::Display>>(&mut self, field: &str) -> Option<T> {
        let text = self.text(field)?;
        match text.parse() {
            Ok(value) => Some(value),
            Err(error) => {
                self.add_problem(field, format_args!("{text:?}: {error}"));
                None
            }
        }
    }

    /// Reads a required integer that is at least `min`.
    pub fn number(&mut self, field: &str, min: u64) -> Option<u64> {
        let value = self.take(field)?;
        match value.as_integer().and_then(|n| u64::try_from(n).ok()) {
            Some(number) if number >= min => Some(number),
            _ => {
                self.add_problem(
                    field,
                    format_args!("expected a number of at least {min}, found {value}"),
                );
                None
            }
        }
    }

    /// Reads a required boolean.
    pub fn flag(&mut self, field: &str) -> Option<bool> {
        let value = self.take(field)?;
        let flag = value.as_bool();
        if flag.is_none() {
            self.add_problem(field, format_args!("expected true or false, found {value}"));
        }
        flag
    }

    /// Reads a list of strings, and parses each as `T`. An absent field is an empty list.
    pub fn parsed_list<T: FromStr<Err: fmt::Display>>(&mut self, field: &str) -> Vec<T> {
        let Some(value) = self.table.remove(field) else { return Vec::new() };
        let Value::Array(items) = value else {
            self.add_problem(field, "expected a list of strings");
            return Vec::new();
        };
        let mut parsed = Vec::new();
        for (index, item) in items.into_iter().enumerate() {
            let location = format!("{field}[{index}]");
            match item.as_str().map(str::parse) {
                Some(Ok(value)) => parsed.push(value),
                Some(Err(error)) => self.add_problem(&location, format_args!("{item}: {error}")),
                None => self.add_problem(&location, "expected a string"),
            }
        }
        parsed
    }

    /// Reads a required table.
    pub fn table(&mut self, field: &str) -> Option<Table> {
        match self.take(field)? {
            Value::Table(table) => Some(table),
            other => {
                self.add_problem(
                    field,
                    format_args!("expected a table, found {}", other.type_str()),
                );
                None
            }
        }
    }

    /// Reads a required array of tables (`[[field]]`).
    pub fn tables(&mut self, field: &str) -> Vec<Table> {
        let Some(value) = self.take(field) else { return Vec::new() };
        let tables: Option<Vec<Table>> = match value {
            Value::Array(items) => items
                .into_iter()
                .map(|item| if let Value::Table(table) = item { Some(table) } else { None })
                .collect(),
            _ => None,
        };
        tables.unwrap_or_else(|| {
            self.add_problem(field, "expected [[tables]]");
            Vec::new()
        })
    }

    /// Returns the names of the fields that have not been read, in order.
    pub fn unread_names(&self) -> Vec<String> {
        self.table.keys().cloned().collect()
    }

    /// Reports every unread field as unknown, and suggests a similar known name if there is one.
    pub fn finish(mut self) {
        for name in self.unread_names() {
            match closest(&name, &self.known_names).map(str::to_owned) {
                Some(suggestion) => self.add_problem(
                    &name,
                    format_args!("unknown field; did you mean `{suggestion}`?"),
                ),
                None => self.add_problem(&name, "unknown field"),
            }
        }
    }
}

/// Maximum edit distance between a misspelt name and the suggested name.
const MAX_EDIT_DISTANCE: usize = 2;

/// Returns the known name that is closest to `name`, if it is close enough.
fn closest<'a>(name: &str, known: &'a [String]) -> Option<&'a str> {
    let distances = known.iter().map(|known| (strsim::levenshtein(name, known), known.as_str()));
    let (distance, known) = distances.min()?;
    // Allow a smaller distance for short names, because any two short names are only a few edits
    // apart.
    (distance <= MAX_EDIT_DISTANCE.min(known.len() / 2)).then_some(known)
}

/// Generates corrupted configuration files for property tests.
#[cfg(test)]
pub(crate) mod damage {
    use proptest::prelude::*;

    /// Replacement values: every TOML type, and extreme values.
    const VALUES: &[&str] = &[
        "",
        "\"\"",
        "-1",
        "0",
        "99999999999999999999",
        "9223372036854775807",
        "1.5",
        "nan",
        "true",
        "[]",
        "[[]]",
        "{}",
        "\"x\"",
        "\"127.0.0.1:0\"",
        "[{ id = \"x\" }]",
        "1979-05-27",
    ];

    /// A mutation of one line.
    #[derive(Debug, Clone)]
    enum Mutation {
        Remove,
        Repeat,
        Value(&'static str),
        DropFirstChars(usize),
        Move(usize),
    }

    /// Returns a strategy that mutates some lines of `text`.
    pub(crate) fn mutated(text: &str) -> impl Strategy<Value = String> + use<> {
        let lines: Vec<String> = text.lines().map(str::to_owned).collect();
        let mutation = prop_oneof![
            Just(Mutation::Remove),
            Just(Mutation::Repeat),
            prop::sample::select(VALUES).prop_map(Mutation::Value),
            (0..40_usize).prop_map(Mutation::DropFirstChars),
            (0..lines.len()).prop_map(Mutation::Move),
        ];
        prop::collection::vec((any::<prop::sample::Index>(), mutation), 1..6).prop_map(
            move |mutations| {
                let mut lines = lines.clone();
                for (position, mutation) in mutations {
                    if !lines.is_empty() {
                        let position = position.index(lines.len());
                        apply(&mut lines, position, mutation);
                    }
                }
                lines.join("\n")
            },
        )
    }

    fn apply(lines: &mut Vec<String>, index: usize, mutation: Mutation) {
        match mutation {
            Mutation::Remove => drop(lines.remove(index)),
            Mutation::Repeat => lines.insert(index, lines[index].clone()),
            Mutation::Value(value) => {
                let name = lines[index].split('=').next().unwrap_or_default();
                lines[index] = format!("{name}= {value}");
            }
            Mutation::DropFirstChars(from) => {
                lines[index] = lines[index].chars().skip(from).collect()
            }
            Mutation::Move(to) => {
                let line = lines.remove(index);
                lines.insert(to.min(lines.len()), line);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_similar_name_is_suggested() {
        let known = ["genesis", "data", "p2p", "api"].map(str::to_owned);
        assert_eq!(closest("genessis", &known), Some("genesis"));
        assert_eq!(closest("date", &known), Some("data"));
        assert_eq!(closest("apy", &known), Some("api"));
        assert_eq!(closest("ipa", &known), None, "a short name allows only one edit");
        assert_eq!(closest("colour", &known), None);
    }
}
