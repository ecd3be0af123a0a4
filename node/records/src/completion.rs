//! Changes a document before validation: fills in the omitted fields of a control result, rounds
//! its score, and normalizes an authorization number.
//!
//! The changes are made directly in the JSON text, so that validation sees everything else as the
//! author wrote it.

use std::collections::BTreeMap;

use precinto_protocol::aeo::normalize_number;
use serde::{Deserialize, de::IgnoredAny};
use serde_json::{Value, value::RawValue};

use crate::{rules::HS_EDITIONS, time};

/// A control result that has all the fields that [`complete_control_result`] would add.
/// Deserializing into this type detects that case in a single pass.
#[derive(Deserialize)]
struct CompleteControlResult {
    #[serde(rename = "entered")]
    _entered: IgnoredAny,
    #[serde(rename = "hs_edition")]
    _hs_edition: IgnoredAny,
    #[serde(rename = "author")]
    _author: Author,
}

#[derive(Deserialize)]
struct Author {
    #[serde(rename = "pseudonym")]
    _pseudonym: IgnoredAny,
}

/// Adds `/entered`, `/author/pseudonym` and `/hs_edition` where a control result omits them. The
/// edition is not added to a result with an HS code, because only the author knows the edition of
/// that code. `entered` and `pseudonym` must not need escaping in JSON.
pub fn complete_control_result(document: &str, entered: &str, pseudonym: &str) -> String {
    if serde_json::from_str::<CompleteControlResult>(document).is_ok() {
        return document.to_owned();
    }
    let mut completed = with_replaced_field(document, "author", |author| {
        Some(with_default_field(author, "pseudonym", pseudonym))
    });
    if let Some(edition) = default_edition(document) {
        completed = with_default_field(&completed, "hs_edition", edition);
    }
    with_default_field(&completed, "entered", entered)
}

/// Rewrites the `/number` of an `aeo` record to the normal form that the ledger uses.
pub fn with_normalized_number(document: &str) -> String {
    with_replaced_field(document, "number", |json| {
        let original_number: String = serde_json::from_str(json).ok()?;
        normalize_number(&original_number)
            .filter(|it| *it != original_number)
            .map(|it| format!("\"{it}\""))
    })
}

/// Rounds `/selection/score` of a control result to the nine decimals that the schema allows. Also
/// rewrites a JSON number and a number with an exponent, such as `1e-05`, as decimal text.
pub fn with_rounded_score(document: &str) -> String {
    // Most results have no score, and are not parsed here.
    if !document.contains(r#""score""#) {
        return document.to_owned();
    }
    let round = |json: &str| {
        let text: Option<String> = serde_json::from_str(json).ok();
        let needs_rounding = |text: &str| {
            text.contains(['e', 'E']) || text.split_once('.').is_some_and(|it| it.1.len() > 9)
        };
        if !text.as_deref().is_none_or(needs_rounding) {
            return None;
        }
        let score: f64 = text.as_deref().unwrap_or(json).parse().ok()?;
        let rounded = format!("{:.9}", score.abs());
        let rounded = rounded.trim_end_matches('0').trim_end_matches('.');
        (0.0..=1.0).contains(&score).then(|| format!("\"{rounded}\""))
    };
    with_replaced_field(document, "selection", |it| Some(with_replaced_field(it, "score", round)))
}

/// Returns the HS edition in force at the time of the control. Returns `None` if the result
/// contains an HS code, because only the author knows which edition that code is from.
fn default_edition(document: &str) -> Option<&'static str> {
    let control_result =
        serde_json::from_str::<Value>(document).ok().filter(|it| !has_hs_code(it))?;
    match control_result["controlled"].as_str().filter(|it| time::parse(it).is_some()) {
        Some(control_time) => {
            HS_EDITIONS.into_iter().rfind(|edition| *edition <= &control_time[..4])
        }
        // Validation will refuse the invalid time. Fill in an arbitrary edition, so that the author
        // does not get a second error about `hs_edition`, a field that the author may omit.
        None => Some(HS_EDITIONS[0]),
    }
}

fn has_hs_code(value: &Value) -> bool {
    match value {
        Value::Object(fields) => fields.contains_key("hs") || fields.values().any(has_hs_code),
        Value::Array(entries) => entries.iter().any(has_hs_code),
        _ => false,
    }
}

/// Replaces the JSON text of an object's field, if the field exists and `replace` returns a text.
fn with_replaced_field(
    object: &str,
    name: &str,
    replace: impl FnOnce(&str) -> Option<String>,
) -> String {
    let mut replaced = object.to_owned();
    if let Some(old) = fields(object).and_then(|by_name| by_name.get(name).map(|it| it.get()))
        && let Some(new) = replace(old)
    {
        // `old` is a slice of `object`.
        let start = old.as_ptr().addr() - object.as_ptr().addr();
        replaced.replace_range(start..start + old.len(), &new);
    }
    replaced
}

fn fields(object: &str) -> Option<BTreeMap<String, &RawValue>> {
    serde_json::from_str(object).ok()
}

/// Adds a string field to a JSON object that lacks it. Any other text stays unchanged.
fn with_default_field(object: &str, name: &str, value: &str) -> String {
    match fields(object) {
        Some(fields) if !fields.contains_key(name) => {
            let comma = if fields.is_empty() { "" } else { "," };
            object.replacen('{', &format!(r#"{{"{name}":"{value}"{comma}"#), 1)
        }
        _ => object.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_number_is_rewritten() {
        assert_eq!(
            with_normalized_number(r#"{"a":1.0, "number": "de 1/2"}"#),
            r#"{"a":1.0, "number": "DE-1-2"}"#
        );
        for unchanged in [r#"{"number":"A_1"}"#, r#"{"number":1}"#, "{"] {
            assert_eq!(with_normalized_number(unchanged), unchanged);
        }
    }

    #[test]
    fn a_score_is_rounded_unless_it_is_valid_or_no_score_at_all() {
        let result = |score: &str| format!(r#"{{"score":0.5,"selection": {{"score": {score}}}}}"#);
        for (written, rounded) in [
            (r#""0.12345678951234""#, r#""0.12345679""#),
            (r#""0.99999999999""#, r#""1""#),
            (r#""3.2e-05""#, r#""0.000032""#),
            ("1e-30", r#""0""#),
            ("0.25", r#""0.25""#),
        ] {
            assert_eq!(with_rounded_score(&result(written)), result(rounded));
        }
        for unchanged in [r#""0.500""#, r#""1.0000000001""#, r#""-1e-3""#, r#""none""#, "null", "7"]
        {
            assert_eq!(with_rounded_score(&result(unchanged)), result(unchanged));
        }
    }

    #[test]
    fn only_omitted_fields_are_added() {
        for (document, expected) in [
            ("{}", r#"{"entered":"T","hs_edition":"1988"}"#),
            (
                r#"{"hs":1.50, "author": {"method":"é"}}"#,
                r#"{"entered":"T","hs":1.50, "author": {"pseudonym":"P","method":"é"}}"#,
            ),
            (
                r#"{"hs":1,"entered":1,"author":{ }}"#,
                r#"{"hs":1,"entered":1,"author":{"pseudonym":"P" }}"#,
            ),
            (
                r#"{"hs":1,"author":{"pseudonym":0}}"#,
                r#"{"entered":"T","hs":1,"author":{"pseudonym":0}}"#,
            ),
            (
                r#"{"hs":1,"entered":null,"author":[{}]}"#,
                r#"{"hs":1,"entered":null,"author":[{}]}"#,
            ),
            ("[{}]", "[{}]"),
            (
                r#"{"entered":1,"hs_edition":1,"author":{}}"#,
                r#"{"entered":1,"hs_edition":1,"author":{"pseudonym":"P"}}"#,
            ),
            (
                r#"{"hs_edition":1,"author":{"pseudonym":0}}"#,
                r#"{"entered":"T","hs_edition":1,"author":{"pseudonym":0}}"#,
            ),
            (
                r#"{"entered":1,"author":{"pseudonym":0},"controlled":"2022-01-01T00:00:00Z"}"#,
                r#"{"hs_edition":"2022","entered":1,"author":{"pseudonym":0},"controlled":"2022-01-01T00:00:00Z"}"#,
            ),
            (
                r#"{"controlled":"2021-12-31T23:59:59Z"}"#,
                r#"{"entered":"T","hs_edition":"2017","controlled":"2021-12-31T23:59:59Z"}"#,
            ),
            (
                r#"{"controlled":"2026","lines":[{"hs":"08"}]}"#,
                r#"{"entered":"T","controlled":"2026","lines":[{"hs":"08"}]}"#,
            ),
        ] {
            assert_eq!(complete_control_result(document, "T", "P"), expected);
        }
    }
}
