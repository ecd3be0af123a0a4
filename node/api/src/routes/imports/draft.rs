//! The draft of a mapping, as a preview returns it.

use std::io::Cursor;

use precinto_import::{
    Mapping, Rule,
    draft::{Draft, DraftField, Kind},
};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use utoipa::ToSchema;

use super::answers::{ImportColumnAnswer, ImportProblemAnswer};

/// A mapping for the user to complete and confirm.
#[derive(Serialize, Deserialize, ToSchema)]
pub(crate) struct ImportDraftAnswer {
    /// The request's mapping, with the proposals and the known translations. It has `draft: true`,
    /// and no preview returns rows for it until the user has confirmed it and the client has
    /// removed that key.
    #[schema(value_type = Object)]
    mapping: Value,
    /// The columns of the file. Each `heading` is the name that a mapping uses, such as `#7` for a
    /// column without a heading.
    columns: Vec<ImportColumnAnswer>,
    /// The fields that have a source, and then those that need one.
    fields: Vec<ImportDraftFieldAnswer>,
    /// The open decisions, beginning with those about the whole file. Each has a `remedy`.
    questions: Vec<ImportProblemAnswer>,
}

/// A field of a draft.
#[serde_with::skip_serializing_none]
#[derive(Serialize, Deserialize, ToSchema)]
pub(crate) struct ImportDraftFieldAnswer {
    /// Name of the field, as a mapping writes it.
    name: String,
    /// `given` by the request's mapping or an exact heading; `proposed` by the draft, in its source
    /// or its translations; `required`, and without a source; or `conditional`: without a source,
    /// and required only under its `condition`.
    state: String,
    /// The column that supplies the field, if it is a single one.
    column: Option<String>,
    /// The allowed values; empty unless they are few.
    allowed: Vec<String>,
    /// The different values of a coded column, up to 1000; empty if the import understands all of
    /// them as they are.
    codes: Vec<ImportDraftCodeAnswer>,
    /// The other field whose values require this one.
    condition: Option<ImportDraftConditionAnswer>,
    /// The `when` condition to add if this field gets a constant. The field describes a column that
    /// some rows leave empty, and the constant must not apply to those rows.
    when: Option<String>,
    /// For a field without a source: the rules among which the user may choose, the most likely
    /// first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<Object>)]
    offers: Vec<Rule>,
}

/// A value of a coded column.
#[derive(Serialize, Deserialize, ToSchema)]
pub(crate) struct ImportDraftCodeAnswer {
    /// The value in the file.
    value: String,
    /// Its translation; absent if the user must supply one.
    #[serde(skip_serializing_if = "Option::is_none")]
    translation: Option<String>,
}

/// The values of one field that require another.
#[derive(Serialize, Deserialize, ToSchema)]
pub(crate) struct ImportDraftConditionAnswer {
    /// Name of the field.
    field: String,
    /// Its values.
    values: Vec<String>,
}

impl ImportDraftAnswer {
    /// Returns the draft for a file, unless the file is not a table, which the preview itself
    /// reports.
    pub(super) fn of(file: &[u8], kind: Kind, mapping: &Mapping) -> Option<ImportDraftAnswer> {
        let Draft { mapping, columns, fields, questions, .. } =
            Draft::new(Cursor::new(file), kind, mapping).ok()?;
        let field = |it: DraftField| ImportDraftFieldAnswer {
            name: it.name,
            state: it.state.name().into(),
            column: it.column,
            allowed: it.allowed.into_iter().map(|it| it.0).collect(),
            codes: it
                .codes
                .into_iter()
                .map(|(value, translation)| ImportDraftCodeAnswer { value, translation })
                .collect(),
            condition: it
                .condition
                .map(|(field, values)| ImportDraftConditionAnswer { field, values }),
            when: it.when,
            offers: it.offers,
        };
        Some(ImportDraftAnswer {
            mapping: json!(mapping),
            columns: columns
                .into_iter()
                .map(|it| ImportColumnAnswer { heading: it.name, samples: it.samples })
                .collect(),
            fields: fields.into_iter().map(field).collect(),
            questions: questions.into_iter().map(Into::into).collect(),
        })
    }
}
