//! [`Checker`], which validates documents, and [`Record`], the result of a successful validation.

use std::sync::{LazyLock, OnceLock};

use jsonschema::{PatternOptions, Validator};
use precinto_protocol::aeo::{Date, Scheme};
use serde_json::Value;

use crate::{
    MAX_PROBLEMS, Problem, Schema, Tables, codes::CodedFields, json_node::JsonNode, parsing,
    problem::Problems, rules, tables::TablesInForce, terms::EVENT_TIME_FIELDS, time, violation,
};

/// A record that satisfies its schema and the rules, or the [disclosed](Record::from_disclosure)
/// part of such a record.
#[derive(Debug, Clone, PartialEq)]
pub struct Record {
    schema: &'static Schema,
    value: Value,
}

impl Record {
    /// Returns the record's schema.
    pub fn schema(&self) -> &'static Schema {
        self.schema
    }

    /// Returns the record's fields.
    pub fn value(&self) -> &Value {
        &self.value
    }

    pub(crate) fn unchecked(schema: &'static Schema, value: Value) -> Record {
        Record { schema, value }
    }

    pub(crate) fn root(&self) -> JsonNode<'_> {
        JsonNode::root(&self.value)
    }
}

/// Validates records against their schemas, the rules and the code tables.
pub struct Checker {
    tables: Tables,
}

struct CompiledSchema {
    schema: Value,
    validator: Validator,
    coded_fields: CodedFields,
}

impl CompiledSchema {
    /// Returns the compiled form of a schema. A process compiles each schema once, on first use.
    fn of(schema: &Schema) -> &'static CompiledSchema {
        static ALL: [OnceLock<CompiledSchema>; Schema::ALL.len()] =
            [const { OnceLock::new() }; Schema::ALL.len()];
        ALL[schema.index()].get_or_init(|| CompiledSchema::new(schema.text))
    }

    fn new(text: &str) -> CompiledSchema {
        let schema = serde_json::from_str(text).expect("the built-in schemas are valid JSON");
        CompiledSchema {
            validator: compile(&schema),
            coded_fields: CodedFields::of(&schema),
            schema,
        }
    }

    fn check(&self, value: &Value, tables: &TablesInForce<'_>, problems: &mut Problems) {
        // Most records are valid, and `is_valid` is faster than collecting errors.
        if !self.validator.is_valid(value) {
            // Read more errors than are reported, because several errors about one value become a
            // single problem.
            for error in self.validator.iter_errors(value).take(10 * MAX_PROBLEMS) {
                violation::explain(&self.schema, &error, problems);
            }
        }
        self.coded_fields.check(value, tables, problems);
    }
}

/// Parses a customs declaration, and returns it with its validation errors. The value is null if
/// the text is not JSON. Codes of published tables are not checked: a declaration with an unknown
/// code still needs a score.
pub(crate) fn validate_declaration(text: &[u8]) -> (Value, Vec<Problem>) {
    static DECLARATION: LazyLock<(CompiledSchema, Tables)> =
        LazyLock::new(|| (CompiledSchema::new(crate::DECLARATION_SCHEMA), Tables::default()));
    let mut problems = Problems::default();
    let value = parsing::parse(text, &mut problems);
    if let Some(value) = &value {
        let (schema, default_tables) = &*DECLARATION;
        let tables = default_tables.in_force_on(Date::LAST);
        schema.check(value, &tables, &mut problems);
        rules::check_declaration(&JsonNode::root(value), &tables, &mut problems);
    }
    (value.unwrap_or_default(), problems.into_result(()).err().unwrap_or_default())
}

impl Checker {
    /// Creates a checker that validates codes against these tables.
    pub fn new(tables: Tables) -> Self {
        Checker { tables }
    }

    /// Returns the tables against which codes are checked.
    pub fn tables(&self) -> &Tables {
        &self.tables
    }

    /// Parses a record and validates it under `schema`. `now_ms` is the current Unix time in
    /// milliseconds: a record that describes a future event is refused.
    ///
    /// # Errors
    /// All validation errors, sorted by JSON pointer, up to [`MAX_PROBLEMS`].
    pub fn check(
        &self,
        schema: &'static Schema,
        text: &[u8],
        now_ms: u64,
    ) -> Result<Record, Vec<Problem>> {
        self.validate(schema, text, now_ms, Scheme::normalize_lenient)
    }

    /// Like [`Checker::check`], for a record that is already notarized: also accepts the spellings
    /// of identifiers that earlier releases allowed, and that this release refuses in new records.
    ///
    /// # Errors
    /// See [`Checker::check`].
    pub fn check_notarized(
        &self,
        schema: &'static Schema,
        text: &[u8],
        now_ms: u64,
    ) -> Result<Record, Vec<Problem>> {
        self.validate(schema, text, now_ms, Scheme::normalize_stored)
    }

    fn validate(
        &self,
        schema: &'static Schema,
        text: &[u8],
        now_ms: u64,
        normalize: rules::NormalizeIdentifier,
    ) -> Result<Record, Vec<Problem>> {
        let mut problems = Problems::default();
        let value = parsing::parse(text, &mut problems);
        if let Some(value) = &value {
            let record = JsonNode::root(value);
            let tables =
                self.tables.in_force_on(event_date(&record).unwrap_or(Date::of_ms(now_ms)));
            CompiledSchema::of(schema).check(value, &tables, &mut problems);
            rules::check(schema.record_type, record, &tables, now_ms, normalize, &mut problems);
        }
        problems.into_result(Record { schema, value: value.unwrap_or_default() })
    }
}

/// Returns the local date of the event that a record describes, or `None` if it states no date.
fn event_date(record: &JsonNode<'_>) -> Option<Date> {
    EVENT_TIME_FIELDS.into_iter().find_map(|name| Date::parse(record.text(name)?.get(..10)?))
}

fn compile(schema: &Value) -> Validator {
    jsonschema::draft202012::options()
        // This regex engine runs in linear time for any input.
        .with_pattern_options(PatternOptions::regex())
        .should_validate_formats(true)
        .with_format("date", |text: &str| Date::parse(text).is_some())
        .with_format("date-time", |text: &str| time::parse(text).is_some())
        .build(schema)
        .expect("the built-in schemas compile")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::RecordType;

    #[test]
    fn a_damaged_identifier_is_valid_only_in_a_notarized_record() {
        let example = include_str!("../../../schemas/records/aeo/examples/good/exporter.json");
        let text = example.replace("15-048-3782", "15048378.0");
        let checker = Checker::new(Tables::default());
        let schema = Schema::newest(RecordType::Aeo);
        let problems = checker.check(schema, text.as_bytes(), 0).unwrap_err();
        assert!(problems[0].hint.contains("decimals"), "{problems:?}");
        let record = checker.check_notarized(schema, text.as_bytes(), 0).unwrap();
        assert_eq!(
            record.operator_identifiers_for_tags()[1],
            (Scheme::Duns, "150483780".to_owned())
        );
    }
}
