//! The fields of a record type, derived from its schema, and the column heading for each field.

use std::{collections::BTreeMap, sync::Arc};

use precinto_records::{CodeList, RecordType, Schema};
use precinto_tabular::fold;
use serde_json::Value;

use super::value::Kind;
use crate::{mapping::code_key, steps::Class};

/// One step of the path to a field.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Step {
    /// A property of an object.
    Name(Arc<str>),
    /// An index into a list.
    Entry(usize),
}

/// Returns the name of a field, such as `lines/0/hs`.
pub(super) fn field_name(path: &[Step]) -> String {
    let text = |step: &Step| match step {
        Step::Name(name) => name.to_string(),
        Step::Entry(number) => number.to_string(),
    };
    path.iter().map(text).collect::<Vec<_>>().join("/")
}

/// The structure of a record, or of one of its fields.
pub(super) enum Shape {
    Object(Vec<Property>),
    List(Box<Shape>),
    Value(Kind),
}

pub(super) struct Property {
    name: Arc<str>,
    folded_name: String,
    is_required: bool,
    shape: Shape,
}

impl Shape {
    pub(super) fn of(record_type: RecordType) -> Shape {
        let root = serde_json::from_str(Schema::newest(record_type).text);
        let root: Value = root.expect("the built-in schemas are valid JSON");
        Shape::read(&root, &root)
    }

    /// Returns the shape of the subschema `schema` within the schema `root`.
    pub(super) fn read(root: &Value, schema: &Value) -> Shape {
        let definition =
            schema["$ref"].as_str().and_then(|it| it.strip_prefix("#/$defs/")).unwrap_or_default();
        // The definition that `$ref` points to, or `schema` itself if there is none.
        let resolved = root["$defs"].get(definition).unwrap_or(schema);
        if let Some(items) = resolved.get("items") {
            return Shape::List(Box::new(Shape::read(root, items)));
        }
        if let Some(properties) = resolved["properties"].as_object() {
            let property = |(name, resolved_property): (&String, &Value)| Property {
                name: name.as_str().into(),
                folded_name: fold(name),
                is_required: resolved["required"]
                    .as_array()
                    .is_some_and(|required| required.iter().any(|it| it == name)),
                // A schema with a `$ref` may narrow a property of the referenced definition.
                shape: Shape::read(
                    root,
                    schema["properties"].get(name).unwrap_or(resolved_property),
                )
                .with_numeric_found_property(name),
            };
            return Shape::Object(properties.iter().map(property).collect());
        }
        Shape::Value(match (definition, resolved["type"].as_str()) {
            (_, Some("integer")) => Kind::Integer,
            (_, Some("boolean")) => Kind::Boolean,
            ("decimal", _) => Kind::Decimal(Class::Number),
            ("percentage", _) => Kind::Decimal(Class::Percentage),
            ("share", _) => Kind::Decimal(Class::Share),
            ("reference", _) => Kind::Text(Class::Code),
            ("identifier", _) => Kind::Text(Class::Identifier),
            ("proper_name", _) => Kind::Text(Class::Name),
            ("time", _) => Kind::Time,
            ("date", _) => Kind::Date,
            ("hs", _) => Kind::Hs,
            ("national_code", _) => Kind::TariffLine,
            ("hs_edition", _) => Kind::Edition,
            ("country" | "currency" | "place" | "unit", _) => {
                Kind::UpperCaseCode(resolved["x-codes"].as_str().unwrap_or_default().into())
            }
            ("pseudonym" | "record_id" | "sha256", _) => Kind::Hex,
            ("authorization_number", _) => Kind::AuthorizationNumber,
            _ => choices(schema, resolved).map_or(Kind::Text(Class::Text), Kind::Choice),
        })
    }

    /// Changes the kind of this object's property `found` to [`Kind::NumericText`], if the object
    /// describes a number, as `quantity` does. `name` is the name of this object, and `found` is
    /// the value that the control found. The schema says only in prose that this value is numeric.
    fn with_numeric_found_property(mut self, name: &str) -> Shape {
        if let (Shape::Object(properties), "value" | "quantity" | "duty_rate" | "tax_rate") =
            (&mut self, name)
        {
            for property in properties.iter_mut().filter(|it| &*it.name == "found") {
                property.shape = Shape::Value(Kind::NumericText);
            }
        }
        self
    }

    /// Finds the field for a heading. Path segments are separated by `/` or `.`, and the list index
    /// 0 may be omitted.
    pub(super) fn find(&self, heading: &str) -> Option<(Vec<Step>, &Kind)> {
        let mut words = heading.trim_start_matches('/').split(['/', '.']).map(str::trim).peekable();
        let mut shape = self;
        let mut path = Vec::new();
        loop {
            match shape {
                Shape::Value(kind) => return words.next().is_none().then_some((path, kind)),
                Shape::List(entry) => {
                    let number = words.next_if(|word| word.bytes().all(|it| it.is_ascii_digit()));
                    path.push(Step::Entry(
                        number.map_or(Some(0), |it| it.parse::<u16>().ok())?.into(),
                    ));
                    shape = entry;
                }
                Shape::Object(properties) => {
                    let word = fold(words.next()?);
                    let property = properties.iter().find(|it| it.folded_name == word)?;
                    path.push(Step::Name(property.name.clone()));
                    shape = &property.shape;
                }
            }
        }
    }

    /// Returns the type of a field. `name` must omit list indices, as in `lines/hs`.
    pub(super) fn kind_mut(&mut self, name: &str) -> Option<&mut Kind> {
        let (first, rest) = name.split_once('/').unwrap_or((name, ""));
        match self {
            Shape::Value(kind) => Some(kind),
            Shape::List(entry) => entry.kind_mut(name),
            Shape::Object(properties) => {
                properties.iter_mut().find(|it| &*it.name == first)?.shape.kind_mut(rest)
            }
        }
    }

    /// Returns the name of every field, using the index 0 for lists, as in `lines/0/hs`.
    pub(super) fn field_names(&self) -> Vec<String> {
        let prefixed_names = |first: &str, shape: &Shape| -> Vec<String> {
            let join = |rest: String| format!("{first}/{rest}").trim_end_matches('/').to_owned();
            shape.field_names().into_iter().map(join).collect()
        };
        match self {
            Shape::Value(_) => vec![String::new()],
            Shape::List(entry) => prefixed_names("0", entry),
            Shape::Object(properties) => {
                properties.iter().flat_map(|it| prefixed_names(&it.name, &it.shape)).collect()
            }
        }
    }

    /// Appends to `missing` the name of each required field whose path is not in `present`. `path`
    /// leads to this shape, and the paths in `present` are relative to this shape.
    pub(super) fn collect_missing_fields(
        &self,
        path: &[Step],
        present: &[&[Step]],
        missing: &mut Vec<String>,
    ) {
        let mut paths_by_step: BTreeMap<Step, Vec<&[Step]>> = BTreeMap::new();
        for (first, rest) in present.iter().filter_map(|it| it.split_first()) {
            paths_by_step.entry(first.clone()).or_default().push(rest);
        }
        let mut descend = |step: Step, shape: &Shape| {
            let present = paths_by_step.get(&step).map_or(&[][..], Vec::as_slice);
            shape.collect_missing_fields(&[path, &[step]].concat(), present, missing);
        };
        match self {
            Shape::Value(_) if present.is_empty() => missing.push(field_name(path)),
            Shape::Value(_) => {}
            Shape::List(entry) if present.is_empty() => descend(Step::Entry(0), entry),
            Shape::List(entry) => {
                paths_by_step.keys().for_each(|step| descend(step.clone(), entry))
            }
            Shape::Object(properties) => {
                for property in properties {
                    let step = Step::Name(property.name.clone());
                    if property.is_required || paths_by_step.contains_key(&step) {
                        descend(step, &property.shape);
                    }
                }
            }
        }
    }
}

/// Builds the lookup table for an enumeration or a built-in code list. Each code can be found by
/// itself or by its label, both normalized with [`code_key`].
fn choices(schema: &Value, resolved: &Value) -> Option<BTreeMap<String, String>> {
    if let Some(values) = resolved["enum"].as_array() {
        let codes =
            values.iter().map(|code| Some((code_key(code.as_str()?), code.as_str()?.into())));
        return codes.collect();
    }
    let list = schema["x-codes"].as_str().or(resolved["x-codes"].as_str());
    let codes = CodeList::named(list.filter(|it| CodeList::NAMES.contains(it))?).codes;
    let is_unique = |text: &str| codes.iter().filter(|it| it.text == text).count() == 1;
    let texts = codes.iter().filter(|it| is_unique(&it.text)).map(|it| (&it.text, &it.code));
    let spellings = texts.chain(codes.iter().map(|it| (&it.code, &it.code)));
    Some(spellings.map(|(spelling, code)| (code_key(spelling), code.clone())).collect())
}
