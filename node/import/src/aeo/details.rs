//! The private `aeo` record that holds the name of a listed operator.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::row::Row;

/// The registered address of an operator.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct Address {
    /// Name of the city.
    pub city: String,
    /// ISO 3166-1 code: two capital letters.
    pub country: String,
}

impl Row {
    /// Returns a new `aeo` record, if the row has a name and an identifier.
    pub fn details(&self) -> Option<Value> {
        let (name, (scheme, identifier)) = (self.name.as_ref()?, self.identifier.as_ref()?);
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

/// Returns an existing `aeo` record with another legal name and all its other fields, or `None` if the record
/// already has that name.
pub(super) fn renamed(existing: &Value, name: &str) -> Option<Value> {
    let mut record = existing.clone();
    let legal = record.pointer_mut("/names/0/name")?;
    if legal.as_str().is_some_and(|it| it.split_whitespace().eq(name.split_whitespace())) {
        return None;
    }
    *legal = name.into();
    Some(record)
}
