//! The one rule by which every route, command and table reads a customs declaration.
//!
//! A trader types most of a declaration's values, and must gain nothing by mistyping one. An error
//! therefore costs as little as possible:
//!
//! | Error | Score | Eligibility |
//! |---|---|---|
//! | An invalid value that no risk model reads | Yes | Yes |
//! | Any other invalid value, except the time of acceptance | No | Yes |
//! | A wrong structure, such as a missing or unknown field | No | No |
//!
//! The screening and the random draw use whatever is readable, in all three cases.

use serde_json::Value;

use crate::{Fault, MAX_PROBLEMS, Problem, checker::validate_declaration, parse_time};

/// The fields of a line that no risk model reads.
const UNSCORED_LINE_FIELDS: [&str; 9] = [
    "national_code",
    "description",
    "origin_mark",
    "quantity",
    "gross_mass",
    "price",
    "preference",
    "duty_rate",
    "taxes",
];

/// A customs declaration (`schemas/declaration/2.json`), which may be invalid.
#[derive(Clone, PartialEq, Debug)]
pub struct Declaration {
    /// The declaration as it was sent, with its invalid values; null if the text is not JSON.
    pub document: Value,
    /// The errors that leave the declaration without a score, sorted by JSON pointer.
    pub faults: Vec<Problem>,
    /// The invalid values that no risk model reads, sorted by JSON pointer.
    pub warnings: Vec<Problem>,
}

impl Declaration {
    /// Parses and validates a declaration. At most [`MAX_PROBLEMS`] errors are reported.
    pub fn read(text: &[u8]) -> Declaration {
        let (document, problems) = validate_declaration(text);
        // At the limit, an unreported error might be in a field that a model reads.
        let are_all_known = problems.len() < MAX_PROBLEMS;
        let (warnings, faults) = problems.into_iter().partition(|problem| {
            are_all_known
                && is_invalid_value(problem)
                && Declaration::is_unscored(&document, &problem.pointer)
        });
        Declaration { document, faults, warnings }
    }

    /// Whether no risk model reads the value at `pointer` in this document.
    pub fn is_unscored(document: &Value, pointer: &str) -> bool {
        let steps = Vec::from_iter(pointer.split('/').skip(1));
        match steps[..] {
            ["identifiers" | "procedure" | "payment", ..] => true,
            ["vehicles" | "vessels" | "seal_numbers", ..] => true,
            ["transport_documents" | "named_operators", ..] => true,
            ["route", "via" | "destination", ..] => true,
            ["lines", _, field, ..] => UNSCORED_LINE_FIELDS.contains(&field),
            ["operators", index, "value"] => {
                index.parse().is_ok_and(|index| !is_scored_operator(document, index))
            }
            _ => false,
        }
    }

    /// Whether a risk model can score the declaration.
    pub fn is_scorable(&self) -> bool {
        self.faults.is_empty()
    }

    /// Returns the reference, if it is valid.
    pub fn reference(&self) -> Option<&str> {
        let is_valid = self.faults.iter().all(|it| it.pointer != "/reference");
        self.document["reference"].as_str().filter(|_| is_valid)
    }

    /// Returns the time for which the operators' eligibility is checked, which is the time of
    /// acceptance. Returns `None` if the declaration's errors prevent that check.
    pub fn eligibility_time_ms(&self) -> Option<u64> {
        let is_harmless = |problem: &Problem| {
            is_invalid_value(problem) && !["", "/operators"].contains(&problem.pointer.as_str())
        };
        let is_checkable = self.faults.len() < MAX_PROBLEMS && self.faults.iter().all(is_harmless);
        self.document["accepted"].as_str().filter(|_| is_checkable).and_then(parse_time)
    }

    /// Returns the faults and the warnings together, sorted by JSON pointer.
    pub fn problems(&self) -> Vec<Problem> {
        let mut problems = [&self.faults[..], &self.warnings].concat();
        problems.sort_by(|one, other| one.pointer.cmp(&other.pointer));
        problems
    }
}

/// Whether a person can cause the error by typing a wrong value. The other errors show that the
/// sending system builds its documents wrongly, so that even valid fields might be misplaced.
fn is_invalid_value(problem: &Problem) -> bool {
    use Fault::{
        CheckDigit, EntryTwice, Invisible, OutOfRange, TooLong, TooShort, UnknownCode, WrongForm,
    };
    [CheckDigit, EntryTwice, Invisible, OutOfRange, TooLong, TooShort, UnknownCode, WrongForm]
        .contains(&problem.code)
}

/// Whether a risk model reads the operator at `index`. A model reads the first importer, exporter
/// and declarant. The first seller stands in for an absent exporter.
fn is_scored_operator(document: &Value, index: usize) -> bool {
    let first =
        |role: &str| document["operators"].as_array()?.iter().position(|it| it["role"] == role);
    [first("importer"), first("exporter").or_else(|| first("seller")), first("declarant")]
        .contains(&Some(index))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn read_with(changes: &[(&str, Value)]) -> Declaration {
        let operator = |role| json!({ "role": role, "scheme": "uy-rut", "value": "214033020011" });
        let mut document = json!({
            "reference": "D-1", "accepted": "1970-01-02T00:00:00Z", "direction": "import",
            "transport_mode": "1", "hs_edition": "2022", "route": { "departure": "UY", "destination": "BR" },
            "identifiers": [{ "scheme": "container", "value": "CSQU3054383" }],
            "operators": (["seller", "exporter", "carrier", "importer", "importer"].map(operator)),
            "lines": [{ "line": 1, "hs": "080390", "description": "Bananas", "net_mass": "10" }],
        });
        for (pointer, value) in changes {
            *document.pointer_mut(pointer).unwrap() = value.clone();
        }
        Declaration::read(document.to_string().as_bytes())
    }

    #[test]
    fn each_error_costs_only_what_depends_on_the_value() {
        let mistyped = || json!("214033020012");
        for (pointer, value, is_scorable, is_checkable) in [
            ("/identifiers/0/value", json!("CSQU3054384"), true, true),
            ("/identifiers/0/value", json!("AKE12345XX"), true, true),
            ("/route/destination", json!("Brazil"), true, true),
            ("/lines/0/description", json!(""), true, true),
            ("/operators/0/value", mistyped(), true, true),
            ("/operators/2/value", mistyped(), true, true),
            ("/operators/4/value", mistyped(), true, true),
            ("/operators/1/value", mistyped(), false, true),
            ("/operators/3/value", mistyped(), false, true),
            ("/route/departure", json!("Uruguay"), false, true),
            ("/lines/0/net_mass", json!("1,5"), false, true),
            ("/accepted", json!("1970-02-30T00:00:00Z"), false, false),
            ("/operators/2/role", json!("shipper"), false, false),
            ("/identifiers/0/value", json!(3_054_383), false, false),
        ] {
            let declaration = read_with(&[(pointer, value)]);
            let pointers = Vec::from_iter(declaration.problems().into_iter().map(|it| it.pointer));
            assert_eq!(pointers, [pointer]);
            assert_eq!(declaration.is_scorable(), is_scorable, "{pointer}");
            let time_ms = is_checkable.then_some(86_400_000);
            assert_eq!(declaration.eligibility_time_ms(), time_ms, "{pointer}");
            assert_eq!(declaration.reference(), Some("D-1"));
        }
    }

    #[test]
    fn a_mistyped_seller_prevents_a_score_if_there_is_no_exporter() {
        let changes = [("/operators/0/value", json!("1")), ("/operators/1/role", json!("buyer"))];
        assert!(!read_with(&changes).is_scorable());
    }

    #[test]
    fn an_invalid_reference_is_not_returned() {
        assert_eq!(read_with(&[("/reference", json!("D 1"))]).reference(), None);
        assert_eq!(Declaration::read(b"{").reference(), None);
    }

    #[test]
    fn unreported_errors_prevent_a_score() {
        let line = |number| json!({ "line": number, "hs": "080390", "description": "" });
        let with_lines = |count| read_with(&[("/lines", (1..=count).map(line).collect())]);
        assert!(with_lines(MAX_PROBLEMS - 1).is_scorable());
        assert!(!with_lines(MAX_PROBLEMS).is_scorable());
    }
}
