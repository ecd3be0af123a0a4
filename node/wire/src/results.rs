//! Summaries of control results for the rows of a list: the operators, the goods, the
//! irregularities and the route.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

/// Maximum number of irregularities that an outline lists.
const MAX_LISTED_IRREGULARITIES: usize = 5;

/// The severities, the highest first.
const SEVERITIES: [&str; 3] = ["serious", "major", "minor"];

/// The route and the irregularities of a control result. Withheld fields are left out.
#[serde_with::skip_serializing_none]
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct ResultOutline {
    /// The place of the control (UN/LOCODE).
    #[serde(default)]
    pub place: Option<String>,
    /// The country of dispatch.
    #[serde(default)]
    pub departure: Option<String>,
    /// The countries en route.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub via: Vec<String>,
    /// The country of destination.
    #[serde(default)]
    pub destination: Option<String>,
    /// Up to five irregularities, the most severe first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub found: Vec<FoundIrregularity>,
    /// Total number of irregularities, including those not listed in `found`.
    #[serde(default)]
    pub irregularities: usize,
}

/// One irregularity of a control result, without its note.
#[serde_with::skip_serializing_none]
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
pub struct FoundIrregularity {
    /// A code from the list `irregularity-types`.
    #[serde(rename = "type", default)]
    pub irregularity: Option<String>,
    /// `minor`, `major` or `serious`.
    #[serde(default)]
    pub severity: Option<String>,
    /// A code from the list `drug-types`.
    #[serde(default)]
    pub drug: Option<String>,
    /// The description of the goods that were found.
    #[serde(default)]
    pub goods: Option<String>,
    /// The quantity that was found, as a decimal number.
    #[serde(default)]
    pub amount: Option<String>,
    /// The unit of that quantity (UN/ECE Recommendation 20).
    #[serde(default)]
    pub unit: Option<String>,
    /// A code from the list `concealment-methods`.
    #[serde(default)]
    pub concealment: Option<String>,
}

fn text(value: &Value) -> Option<String> {
    value.as_str().map(str::to_owned)
}

impl ResultOutline {
    /// Summarizes a control result. `document` must contain only fields that the reader may see.
    pub fn from_document(document: &Value) -> ResultOutline {
        let route = &document["route"];
        let mut irregularities =
            Vec::from_iter(document["irregularities"].as_array().into_iter().flatten());
        let severity_index =
            |entry: &&Value| SEVERITIES.iter().position(|severity| entry["severity"] == *severity);
        irregularities.sort_by_key(|entry| severity_index(entry).unwrap_or(SEVERITIES.len()));
        ResultOutline {
            place: text(&document["place"]),
            departure: text(&route["departure"]),
            via: route["via"].as_array().into_iter().flatten().filter_map(text).collect(),
            destination: text(&route["destination"]),
            found: irregularities
                .iter()
                .copied()
                .take(MAX_LISTED_IRREGULARITIES)
                .map(FoundIrregularity::of)
                .collect(),
            irregularities: irregularities.len(),
        }
    }
}

impl FoundIrregularity {
    fn of(entry: &Value) -> FoundIrregularity {
        FoundIrregularity {
            irregularity: text(&entry["type"]),
            severity: text(&entry["severity"]),
            drug: text(&entry["drug"]["type"]),
            goods: text(&entry["goods"]),
            amount: text(&entry["quantity"]["amount"]),
            unit: text(&entry["quantity"]["unit"]),
            concealment: text(&entry["concealment"]),
        }
    }
}

/// The operators, the goods, the route and the irregularities of a control result. Withheld fields
/// are left out.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ControlSubject {
    /// The operators, as written in the document.
    pub operators: Vec<ControlledOperator>,
    /// The distinct declared HS codes, in the order of the goods lines.
    pub hs: Vec<String>,
    /// The distinct declared countries of origin, in the order of the goods lines.
    pub origins: Vec<String>,
    /// The description of the goods of the first line.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub description: Option<String>,
    /// The route and the irregularities.
    #[serde(flatten)]
    pub outline: ResultOutline,
}

/// An operator that appears in a control result.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ControlledOperator {
    /// Role in the consignment, such as `exporter`.
    pub role: Option<String>,
    /// Identifier scheme.
    pub scheme: Option<String>,
    /// The identifier.
    pub value: String,
}

impl ControlSubject {
    /// Summarizes a control result. `document` must contain only fields that the reader may see.
    pub fn from_document(document: &Value) -> ControlSubject {
        let entries = |list: &str| document[list].as_array().into_iter().flatten();
        let distinct = |field: &str| {
            let mut seen = std::collections::BTreeSet::new();
            let values = entries("lines").filter_map(|line| line[field].as_str());
            values.filter(|entry| seen.insert(*entry)).map(str::to_owned).collect()
        };
        let operators =
            entries("operators").filter_map(|entry| ControlledOperator::deserialize(entry).ok());
        let description = document["lines"][0]["description"].as_str().map(str::to_owned);
        ControlSubject {
            operators: operators.collect(),
            hs: distinct("hs"),
            origins: distinct("origin"),
            description,
            outline: ResultOutline::from_document(document),
        }
    }
}
