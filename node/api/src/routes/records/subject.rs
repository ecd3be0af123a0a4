//! The operators, the goods, the route and the irregularities of a control result, as a list shows
//! them.

use precinto_wire::results::ResultOutline;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

/// The operators, the goods, the route and the irregularities of a control result. Withheld fields
/// are left out.
#[derive(Serialize, ToSchema)]
pub(crate) struct ControlSubject {
    /// The operators, as the document has them.
    operators: Vec<ControlledOperator>,
    /// The declared HS codes, each once, in the order of the lines.
    hs: Vec<String>,
    /// The declared countries of origin, each once, in the order of the lines.
    origins: Vec<String>,
    /// The description of the goods of the first line.
    #[serde(skip_serializing_if = "Option::is_none")]
    description: Option<String>,
    #[serde(flatten)]
    outline: ResultOutline,
}

/// An operator that a control result names.
#[derive(Serialize, Deserialize, ToSchema)]
struct ControlledOperator {
    /// Role in the consignment, such as `exporter`.
    role: Option<String>,
    /// Identifier scheme.
    scheme: Option<String>,
    /// The identifier.
    value: String,
}

impl ControlSubject {
    /// Reads the part of a document that the caller may read.
    pub(crate) fn of(document: &Value) -> ControlSubject {
        let entries = |list: &str| document[list].as_array().into_iter().flatten();
        let distinct = |field: &str| {
            let mut seen = std::collections::BTreeSet::new();
            let values = entries("lines").filter_map(|line| line[field].as_str());
            values.filter(|it| seen.insert(*it)).map(str::to_owned).collect()
        };
        let operators =
            entries("operators").filter_map(|it| ControlledOperator::deserialize(it).ok());
        let description = document["lines"][0]["description"].as_str().map(str::to_owned);
        ControlSubject {
            operators: operators.collect(),
            hs: distinct("hs"),
            origins: distinct("origin"),
            description,
            outline: ResultOutline::of(document),
        }
    }
}
