//! Describes the values of each column for a draft, and translates those that are codes.

use std::collections::BTreeMap;

use precinto_tabular::{Spelling, fold};

use super::{DraftColumn, FieldSource, ImportTarget, Reading, Sources, State, columns::Column};
use crate::{Rule, mapping::code_key, placeholder::is_placeholder, problem::shortened};

/// Number of sample values that a draft shows for each column.
const MAX_SAMPLES: usize = 3;

/// Maximum number of values that a draft lists for an unread column. The limit does not apply if
/// most values are labels of known codes, such as the names of countries.
const MAX_LISTED_VALUES: usize = 25;

impl DraftColumn {
    /// Describes a column. `spelling` has the file's conventions, or provisional ones.
    pub(super) fn new(
        column: &Column,
        (target, sources): (&dyn ImportTarget, &Sources<'_>),
        unassigned_fields: &[&str],
        spelling: &Spelling,
    ) -> DraftColumn {
        let is_read = sources.free_columns.iter().all(|it| it.index != column.index);
        // A rule that rounds or translates the values may accept them.
        let is_plain_source = |FieldSource { rule, positions, .. }: &FieldSource<'_>| {
            *positions == [column.index] && rule.round.is_none() && rule.codes.is_empty()
        };
        let field = sources.fields.iter().find(|it| is_plain_source(it.1)).map(|it| it.0.as_str());
        let samples = column.values.iter().take(MAX_SAMPLES);
        DraftColumn {
            name: column.name.clone(),
            samples: samples.map(|(cell, _)| shortened(cell.text())).collect(),
            is_read,
            codes: match is_read {
                true => Vec::new(),
                false => suggest_codes(target, unassigned_fields, column),
            },
            refusals: match is_read && field.is_none() {
                true => Vec::new(),
                false => target.refusals(column, field, spelling),
            },
        }
    }
}

/// Returns the distinct values of a coded column with their translations, and adds the known ones
/// to the rule.
pub(super) fn translate(
    target: &dyn ImportTarget,
    name: &str,
    source: &mut FieldSource<'_>,
) -> Vec<(String, Option<String>)> {
    let Rule { codes, pad, take, prefix, .. } = &mut source.rule;
    let is_reshaped = pad.is_some() || take.is_some() || prefix.is_some();
    let Some(column) = source.column.filter(|it| !it.has_more_values && !is_reshaped) else {
        return Vec::new();
    };
    let by_key: BTreeMap<String, &String> =
        codes.iter().map(|(from, to)| (code_key(from), to)).collect();
    let mut translations = Vec::new();
    let mut new_codes = Vec::new();
    let mut needs_translation = !codes.is_empty();
    let mut by_spelling = BTreeMap::new();
    for value in column.values.iter().map(|(cell, _)| cell.text()) {
        let user_translation =
            codes.get(value).or(by_key.get(&code_key(value)).copied()).or(codes.get("*"));
        let mut translation = match (user_translation, target.read(name, value)) {
            (Some(user_translation), _) => Some(if user_translation == "*" {
                value.to_owned()
            } else {
                user_translation.clone()
            }),
            (None, None) if codes.is_empty() => return Vec::new(),
            (None, Some(Reading::Understood)) => Some(value.to_owned()),
            (None, Some(Reading::Translated(code))) => Some(code),
            (None, None | Some(Reading::Unknown)) => None,
        };
        needs_translation |= translation.as_deref() != Some(value);
        // Merge spellings of the same name, such as `BELEM` and `Belém`. Do not merge values with
        // digits: `A1-1` and `A-11` may be different offices.
        let is_name = value.contains(char::is_alphabetic) && !value.contains(char::is_numeric);
        if user_translation.is_none() && is_name {
            translation =
                translation.map(|it| by_spelling.entry(fold(value)).or_insert(it).clone());
        }
        new_codes.extend(
            translation
                .clone()
                .filter(|_| user_translation.is_none())
                .map(|it| (value.to_owned(), it)),
        );
        translations.push((value.to_owned(), translation));
    }
    if !needs_translation {
        return Vec::new();
    }
    if !new_codes.is_empty() {
        source.state = State::Proposed;
    }
    codes.extend(new_codes);
    source.key.get_or_insert(name.into());
    translations
}

/// Prepares the `codes` of an unread column, so that the user can assign the column without a
/// second draft.
///
/// Returns all values if they are few, or if most of them are code labels for one of the fields in
/// `unassigned_fields`. Otherwise returns only the column's placeholders, such as "unknown", each
/// translated to an empty value.
fn suggest_codes(
    target: &dyn ImportTarget,
    unassigned_fields: &[&str],
    column: &Column,
) -> Vec<(String, Option<String>)> {
    let code = |field: &str, value: &str| match target.read(field, value)? {
        Reading::Translated(code) => Some(code),
        Reading::Understood => Some(value.to_owned()),
        Reading::Unknown => None,
    };
    // Ignore single letters such as `T`, which are codes in too many lists.
    let is_code_label =
        |field, value: &str| value.len() > 1 && code(field, value).is_some_and(|it| it != value);
    // Leave out `*`: as a key of `codes`, it would match every value.
    let values = column.values.iter().map(|(cell, _)| cell.text()).filter(|it| *it != "*");
    // Test a few values first, which rules out most fields cheaply.
    let has_code_labels = |field| {
        values.clone().take(MAX_LISTED_VALUES).any(|it| is_code_label(field, it))
            && column.is_mostly(|it| is_code_label(field, it))
    };
    // Skip `office`: almost any text converts to an office code, so every column would match.
    let field = unassigned_fields.iter().copied().find(|it| *it != "office" && has_code_labels(it));
    if !column.has_more_values && (field.is_some() || column.values.len() <= MAX_LISTED_VALUES) {
        return values.map(|it| (it.into(), field.and_then(|field| code(field, it)))).collect();
    }
    let empty = values.filter(|it| is_placeholder(it)).map(|it| (it.into(), Some(String::new())));
    let mut codes: Vec<_> = empty.take(MAX_LISTED_VALUES).collect();
    codes.extend((!codes.is_empty()).then(|| ("*".into(), Some("*".into()))));
    codes
}
