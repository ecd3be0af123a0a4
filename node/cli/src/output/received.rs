//! Keeps the node's original JSON beside a typed response, so that `--json` prints every field that
//! the node sent.
//!
//! Fields cannot be added to the Rust client's released types. Serializing only the typed response
//! would therefore lose any newer fields.

use std::{mem, ops::Deref};

use precinto_client::{ClientError, with_json};
use serde::{Serialize, Serializer, de::DeserializeOwned, ser::Error};
use serde_json::Value;

/// A response, or a part of one. It serializes as `value` does, plus the fields of the node's JSON
/// that `value` lacks.
#[derive(Debug)]
pub struct Received<T> {
    /// The typed response.
    pub value: T,
    /// The response as the node sent it.
    pub json: Value,
}

/// Extends the futures that the client's methods return, so that a command can keep the response's
/// JSON.
pub trait Receive<T>: Future<Output = Result<T, ClientError>> + Sized {
    /// Awaits the call, and retains the node's JSON.
    fn keep_json(self) -> impl Future<Output = Result<Received<T>, ClientError>> {
        async { with_json(self).await.map(|(value, json)| Received { value, json }) }
    }
}

impl<T, F: Future<Output = Result<T, ClientError>>> Receive<T> for F {}

impl<T> Received<T> {
    /// Extracts one field of the response. `field` is its name in the JSON, and `extract` returns
    /// its typed value.
    pub fn part<U>(&self, field: &str, extract: impl FnOnce(&T) -> U) -> Received<U> {
        Received { value: extract(&self.value), json: self.json[field].clone() }
    }

    /// Splits the list in the response's field `field` into items, each with its own JSON. `items`
    /// returns the typed list.
    pub fn parts<U>(&self, field: &str, items: impl FnOnce(&T) -> Vec<U>) -> Vec<Received<U>> {
        let list = &self.json[field];
        let items = items(&self.value).into_iter().enumerate();
        items.map(|(index, value)| Received { value, json: list[index].clone() }).collect()
    }

    /// Decodes the node's JSON into a type of `precinto_wire`, which has the newer fields.
    ///
    /// # Errors
    /// If the JSON does not fit that type.
    pub fn decode<U: DeserializeOwned>(&self) -> serde_json::Result<U> {
        U::deserialize(&self.json)
    }
}

impl<T> Received<Vec<T>> {
    /// Creates an empty list.
    pub fn empty_list() -> Received<Vec<T>> {
        Received { value: Vec::new(), json: Value::Array(Vec::new()) }
    }

    /// Moves the items of a page into this list, and returns the rest of the page. `field` is the
    /// name of the items in the page's JSON.
    pub fn append_page<P>(
        &mut self,
        mut page: Received<P>,
        field: &str,
        items: impl FnOnce(&mut P) -> &mut Vec<T>,
    ) -> P {
        for (index, value) in mem::take(items(&mut page.value)).into_iter().enumerate() {
            let json = page.json.get_mut(field).and_then(|it| it.get_mut(index)).map(Value::take);
            self.push(Received { value, json: json.unwrap_or_default() });
        }
        page.value
    }

    /// Appends an item.
    pub fn push(&mut self, item: Received<T>) {
        self.value.push(item.value);
        match &mut self.json {
            Value::Array(items) => items.push(item.json),
            other => *other = Value::Array(vec![item.json]),
        }
    }
}

impl<T> Deref for Received<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.value
    }
}

impl<T: Serialize> Serialize for Received<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut typed = serde_json::to_value(&self.value).map_err(S::Error::custom)?;
        add_missing_fields(&mut typed, &self.json);
        typed.serialize(serializer)
    }
}

/// Recursively copies into `typed` the fields that only `original` has.
fn add_missing_fields(typed: &mut Value, original: &Value) {
    match (typed, original) {
        (Value::Object(typed), Value::Object(original)) => {
            for (name, original) in original {
                typed
                    .entry(name)
                    .and_modify(|it| add_missing_fields(it, original))
                    .or_insert_with(|| original.clone());
            }
        }
        (Value::Array(typed), Value::Array(original)) if typed.len() == original.len() => {
            typed
                .iter_mut()
                .zip(original)
                .for_each(|(typed, original)| add_missing_fields(typed, original));
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use precinto_wire::additions;
    use serde::Deserialize;
    use serde_json::json;

    use super::*;

    #[derive(Serialize, Deserialize)]
    struct Page {
        items: Vec<Item>,
        next: Option<String>,
    }

    #[derive(Serialize, Deserialize)]
    struct Item {
        id: u32,
    }

    fn page(json: Value) -> Received<Page> {
        Received { value: serde_json::from_value(json.clone()).unwrap(), json }
    }

    #[test]
    fn serialization_keeps_unknown_fields_and_prints_absent_optional_fields_as_null() {
        let received = page(json!({ "items": [{ "id": 1, "sso": true }], "total": 1 }));
        let printed = json!({ "items": [{ "id": 1, "sso": true }], "total": 1, "next": null });
        assert_eq!(json!(received), printed);
    }

    #[test]
    fn the_items_of_several_pages_keep_their_own_fields() {
        let mut all = Received::empty_list();
        for items in [json!([{ "id": 1 }, { "id": 2, "new": 2 }]), json!([{ "id": 3, "new": 3 }])] {
            all.append_page(page(json!({ "items": items })), "items", |it| &mut it.items);
        }
        assert_eq!(json!(all), json!([{ "id": 1 }, { "id": 2, "new": 2 }, { "id": 3, "new": 3 }]));
    }

    fn has_field(document: &Value, schema: &Value, field: &str) -> bool {
        if let Some(reference) = schema["$ref"].as_str() {
            let target = document.pointer(reference.trim_start_matches('#')).unwrap();
            return has_field(document, target, field);
        }
        let mut parts =
            [&schema["allOf"], &schema["oneOf"]].into_iter().filter_map(Value::as_array).flatten();
        schema["properties"].get(field).is_some()
            || parts.any(|part| has_field(document, part, field))
    }

    #[test]
    fn every_field_of_a_partial_view_is_in_the_openapi_document() {
        let document: Value =
            serde_json::from_str(include_str!("../../../../schemas/openapi.json")).unwrap();
        let views = [
            ("AgreementsAnswer", json!(additions::Agreements::default())),
            ("AgreementAnswer", json!(additions::Agreement::default())),
            ("TermsForm", json!(additions::Terms::default())),
            ("ShareForm", json!(additions::Share::default())),
            ("GrantsAnswer", json!(additions::Grants::default())),
            ("GrantAnswer", json!(additions::Grant::default())),
            ("FileAnswer", json!(additions::Upload::default())),
            ("FaultAnswer", json!(additions::Warning::default())),
            ("AuditAnswer", json!(additions::AuditPage::<()>::default())),
            ("ListAnswer", json!(additions::Authorizations::default())),
            ("StandingAnswer", json!(additions::Authorization::default())),
            ("FoundOperatorsAnswer", json!(additions::FoundOperators::default())),
            ("BenefitAnswer", json!(additions::Benefit::default())),
            ("EligibilityAnswer", json!(additions::Eligibility::default())),
            ("DeclarationEligibility", json!(additions::Declaration::<()>::default())),
            ("ScoreAnswer", json!(additions::Score::<()>::default())),
            ("SearchAnswer", json!(additions::Search::default())),
            ("OperatorHit", json!(additions::OperatorHit::default())),
            ("WatchAnswer", json!(additions::WatchList::default())),
            ("FoundAnswer", json!(additions::RecordPage::default())),
            ("RecordAnswer", json!(additions::Record::default())),
            ("FactsAnswer", json!(additions::ModelFacts::default())),
            ("ScanPage", json!(additions::ScanPage::default())),
            ("ScanOutline", json!(additions::Scan::default())),
            ("LibraryReport", json!(additions::LibraryReport::default())),
            ("LabelCount", json!(additions::Label::default())),
            ("UserAnswer", json!(additions::User::default())),
            ("NewTokenAnswer", json!(additions::NewToken::default())),
            ("WaitingAnswer", json!(additions::PendingRecords::default())),
            ("ProposalsAtNode", json!(additions::ProposalsAtNode::default())),
            ("WebhooksAnswer", json!(additions::Webhooks::default())),
            ("WebhookAnswer", json!(additions::Webhook::default())),
        ];
        for (name, view) in views {
            let schema = &document["components"]["schemas"][name];
            for field in view.as_object().unwrap().keys() {
                assert!(has_field(&document, schema, field), "{name} has no field {field}");
            }
        }
    }
}
