//! The differences between an agreement and the one that it replaces.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// One difference between an agreement and the one that it replaces.
#[serde_with::skip_serializing_none]
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct TermChange {
    /// The kind of change: `adds` or `removes` for a list, and `changes` for a single value.
    /// `omits` lists the parties that are not in the new agreement. The earlier agreement still
    /// applies to those parties, so a member stops sharing with them only when it leaves the
    /// earlier agreement.
    #[schema(example = "adds")]
    pub effect: String,
    /// The term that changes. The lists are `parties`, `purposes`, `records` (the record types),
    /// and for one record type `fields`, `chapters`, `categories`, `aeo_types` and `aeo_roles`. The
    /// single values are `valid_until`, `keep_days`, `onward`, `two_persons` and `text`.
    #[schema(example = "fields")]
    pub term: String,
    /// The record type to which the list belongs.
    #[serde(rename = "type", default)]
    pub record_type: Option<String>,
    /// The entries that the agreement adds or removes. An added field is one that the agreement
    /// begins to share.
    #[serde(default)]
    #[schema(example = json!(["/photos"]))]
    pub values: Vec<String>,
    /// The nested fields that stay withheld, although the agreement adds the field that contains
    /// them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub staying: Vec<String>,
    /// If true, the agreement adds or removes all entries except `values`.
    #[serde(default)]
    pub except: bool,
    /// The earlier value; absent if the term was not set.
    #[serde(default)]
    pub before: Option<String>,
    /// The new value; absent if the term is not set.
    #[serde(default)]
    pub after: Option<String>,
}
