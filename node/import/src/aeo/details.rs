//! The private `aeo` record that holds the name of an operator from an import file.

use precinto_protocol::aeo::Scheme;
use precinto_tabular::normalize_nfc;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{row::Row, wco};

/// The registered address of an operator.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct Address {
    /// Name of the city.
    pub city: String,
    /// ISO 3166-1 code: two capital letters.
    pub country: String,
}

/// The fields of an operator's `aeo` record that an export includes. An absent value is empty.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Holder {
    /// The legal name.
    pub name: String,
    /// Street of the registered address.
    pub street: String,
    /// City of that address.
    pub city: String,
    /// Postcode of that address.
    pub postcode: String,
    /// Country of that address.
    pub country: String,
    /// The identifiers, normalized.
    pub identifiers: Vec<(Scheme, String)>,
}

impl Holder {
    /// Reads an `aeo` record.
    pub fn from_record(record: &Value) -> Holder {
        let text = |value: &Value| normalize_text(value.as_str().unwrap_or_default());
        let entries = |name: &str| record[name].as_array().into_iter().flatten();
        let address = entries("addresses").find(|it| it["kind"] == "registered");
        let address_field = |name: &str| address.map(|it| text(&it[name])).unwrap_or_default();
        let identifier = |entry: &Value| {
            let scheme: Scheme = entry["scheme"].as_str()?.parse().ok()?;
            Some((scheme, scheme.normalize_stored(entry["value"].as_str()?).ok()?))
        };
        Holder {
            name: text(&record["names"][0]["name"]),
            street: address_field("street"),
            city: address_field("city"),
            postcode: address_field("postcode"),
            country: address_field("country"),
            identifiers: entries("identifiers").filter_map(identifier).collect(),
        }
    }
}

/// Normalizes a text: composes Unicode accents, and leaves a single space between words.
pub(super) fn normalize_text(text: &str) -> String {
    normalize_nfc(text).split_whitespace().collect::<Vec<_>>().join(" ")
}

impl Row {
    /// Returns a new `aeo` record, if the row has a name and an identifier.
    pub fn details(&self) -> Option<Value> {
        let name = self.name.as_ref()?;
        let (scheme, identifier) = self.identifier.as_ref()?;
        let mut record = json!({
            "number": self.number,
            "names": [{ "kind": "legal", "name": name }],
            "identifiers": [{ "scheme": scheme.name(), "value": identifier }],
        });
        if let Some(Address { city, country }) = self.address.as_deref() {
            record["addresses"] =
                json!([{ "kind": "registered", "city": city, "country": country }]);
        }
        Some(record)
    }
}

/// Returns a copy of an `aeo` record with a new legal name, or `None` if the record already has
/// that name. If `may_be_truncated` is set, `name` also matches the recorded name truncated to the
/// length limit of a WCO message.
pub(super) fn with_legal_name(
    existing: &Value,
    name: &str,
    may_be_truncated: bool,
) -> Option<Value> {
    let mut record = existing.clone();
    let legal_name = record.pointer_mut("/names/0/name")?;
    let recorded_name = normalize_text(legal_name.as_str().unwrap_or_default());
    if recorded_name == name
        || (may_be_truncated && wco::truncate_chars(&recorded_name, wco::MAX_NAME_CHARS) == name)
    {
        return None;
    }
    *legal_name = name.into();
    Some(record)
}
