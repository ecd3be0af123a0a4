//! The draft of a mapping, as a preview returns it.

use std::io::Cursor;

use precinto_import::{
    Mapping, Rule,
    draft::{Draft, DraftField, Kind},
};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use utoipa::ToSchema;

use super::{
    amounts::ImportUnitQuestionAnswer,
    answers::{ImportColumnAnswer, ImportProblemAnswer},
};

/// A mapping for the user to complete and confirm.
#[derive(Serialize, Deserialize, ToSchema)]
pub(crate) struct ImportDraftAnswer {
    /// The request's mapping, extended with the proposed sources and the known translations. It
    /// contains `draft: true`, so a preview that uses it returns no rows. The client removes that
    /// key after the user has confirmed the mapping. For records with amounts, the mapping also
    /// contains `stated_units: true`.
    #[schema(value_type = Object)]
    mapping: Value,
    /// The columns of the file. Each `heading` is the name that a mapping uses, such as `#7` for a
    /// column without a heading.
    columns: Vec<ImportColumnAnswer>,
    /// The fields that have a source, and then those that need one.
    fields: Vec<ImportDraftFieldAnswer>,
    /// The open decisions, beginning with those about the whole file. Each has a `remedy`.
    questions: Vec<ImportProblemAnswer>,
    /// The question about the unit of each column of masses, quantities or money in `mapping`. The
    /// open ones are in `questions` too.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    unit_questions: Vec<ImportUnitQuestionAnswer>,
}

/// A field of a draft.
#[serde_with::skip_serializing_none]
#[derive(Serialize, Deserialize, ToSchema)]
pub(crate) struct ImportDraftFieldAnswer {
    /// Name of the field, as a mapping writes it.
    name: String,
    /// One of:
    ///
    /// - `given`: the request's mapping or an exact heading supplies the field.
    /// - `proposed`: the draft proposes the field's source or translations.
    /// - `required`: the field has no source, but needs one.
    /// - `conditional`: the field has no source, and needs one only if its `condition` is met.
    state: String,
    /// The column that supplies the field, if exactly one column does.
    column: Option<String>,
    /// The allowed values. Listed only if there are few of them.
    allowed: Vec<String>,
    /// The distinct values of a column that holds codes, up to 1000; empty if the import
    /// understands all of them as they are.
    codes: Vec<ImportDraftCodeAnswer>,
    /// The condition under which this field is required.
    condition: Option<ImportDraftConditionAnswer>,
    /// The name of a related field that is empty in some rows. If the user sets the field `name` to
    /// a constant, put the related field in the `when` of that rule. The constant is then left out
    /// in the rows where the related field is empty.
    when: Option<String>,
    /// For a field without a source: the rules among which the user may choose, the most likely
    /// first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<Object>)]
    offers: Vec<Rule>,
}

/// A value of a column that holds codes.
#[derive(Serialize, Deserialize, ToSchema)]
pub(crate) struct ImportDraftCodeAnswer {
    /// The value in the file.
    value: String,
    /// Its translation; absent if the user must supply one.
    #[serde(skip_serializing_if = "Option::is_none")]
    translation: Option<String>,
}

/// A condition that makes a field required: another field has one of the listed values.
#[derive(Serialize, Deserialize, ToSchema)]
pub(crate) struct ImportDraftConditionAnswer {
    /// Name of the other field.
    field: String,
    /// The values that meet the condition.
    values: Vec<String>,
}

impl ImportDraftAnswer {
    /// Returns the draft for a file, or `None` if the file is not a table. The preview reports that
    /// error separately.
    pub(super) fn from_file(
        file: &[u8],
        kind: Kind,
        mapping: &Mapping,
    ) -> Option<ImportDraftAnswer> {
        let Draft { mapping, columns, fields, questions, unit_questions, .. } =
            Draft::new(Cursor::new(file), kind, mapping).ok()?;
        let describe_field = |draft_field: DraftField| ImportDraftFieldAnswer {
            name: draft_field.name,
            state: draft_field.state.name().into(),
            column: draft_field.column,
            allowed: draft_field.allowed.into_iter().map(|(value, _label)| value).collect(),
            codes: draft_field
                .codes
                .into_iter()
                .map(|(value, translation)| ImportDraftCodeAnswer { value, translation })
                .collect(),
            condition: draft_field
                .condition
                .map(|(field, values)| ImportDraftConditionAnswer { field, values }),
            when: draft_field.when,
            offers: draft_field.suggested_sources,
        };
        Some(ImportDraftAnswer {
            mapping: json!(mapping),
            columns: columns
                .into_iter()
                .map(|column| ImportColumnAnswer { heading: column.name, samples: column.samples })
                .collect(),
            fields: fields.into_iter().map(describe_field).collect(),
            questions: questions.into_iter().map(Into::into).collect(),
            unit_questions: unit_questions.into_iter().map(Into::into).collect(),
        })
    }
}
