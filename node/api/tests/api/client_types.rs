//! The Rust client's response types against the OpenAPI document.
//!
//! Each type must read the smallest and the largest response that the document allows, and must
//! have no field that the document lacks.

use precinto_client::types::*;
use serde::{Serialize, de::DeserializeOwned};
use serde_json::{Value, json};

/// Returns a value of a schema, with all properties or only the required ones.
fn example(document: &Value, schema: &Value, name: &str, all: bool) -> Value {
    if let Some(reference) = schema["$ref"].as_str() {
        return example(document, document.pointer(&reference[1..]).unwrap(), name, all);
    }
    if let Some(parts) = schema["allOf"].as_array() {
        let parts = parts.iter().map(|it| example(document, it, name, all));
        return Value::Object(parts.flat_map(|it| it.as_object().unwrap().clone()).collect());
    }
    if let Some(choices) = schema["oneOf"].as_array() {
        let choice = choices.iter().find(|it| it["type"] != "null").unwrap();
        return example(document, choice, name, all);
    }
    if let Some(first) = schema["enum"].get(0) {
        return first.clone();
    }
    match schema["type"].get(0).unwrap_or(&schema["type"]).as_str() {
        // The client parses statuses, ids and hashes.
        Some("string") if name == "status" => json!("committed"),
        Some("string") => json!("ab".repeat(32)),
        Some("integer" | "number") => json!(1),
        Some("boolean") => json!(true),
        Some("array") => json!([example(document, &schema["items"], name, all)]),
        _ => {
            let required = schema["required"].as_array().cloned().unwrap_or_default();
            let properties = schema["properties"].as_object().into_iter().flatten();
            // A version in a history shares the schema of a record, and never has its document.
            let properties =
                properties.filter(|(field, _)| (name, field.as_str()) != ("versions", "record"));
            let wanted = properties.filter(|(name, _)| all || required.contains(&json!(name)));
            wanted.map(|(name, it)| (name.clone(), example(document, it, name, all))).collect()
        }
    }
}

/// Returns the fields of `read` that `documented` lacks.
fn undocumented(read: &Value, documented: &Value) -> Vec<String> {
    match read {
        Value::Array(items) => {
            items.iter().flat_map(|it| undocumented(it, &documented[0])).collect()
        }
        Value::Object(fields) => {
            let of_field = |(name, value): (&String, &Value)| match documented.get(name) {
                Some(documented) => undocumented(value, documented),
                None => vec![name.clone()],
            };
            fields.iter().flat_map(of_field).collect()
        }
        _ => Vec::new(),
    }
}

fn check<T: DeserializeOwned + Serialize>(
    document: &Value,
    method: &str,
    path: &str,
) -> Vec<String> {
    let responses = document["paths"][path][method]["responses"].as_object().unwrap();
    let (_, success) = responses.iter().find(|(status, _)| status.starts_with('2')).unwrap();
    let schema = &success["content"]["application/json"]["schema"];
    let problems = [false, true].into_iter().flat_map(|all| {
        let response = example(document, schema, "", all);
        match serde_json::from_str::<T>(&response.to_string()) {
            Err(error) => vec![error.to_string()],
            Ok(read) if all => undocumented(&serde_json::to_value(read).unwrap(), &response),
            Ok(_) => Vec::new(),
        }
    });
    problems.map(|it| format!("{method} {path}: {it}")).collect()
}

#[test]
fn the_clients_types_are_those_of_the_document() {
    let document = serde_json::to_value(precinto_api::openapi()).unwrap();
    let problems = [
        check::<Readiness>(&document, "get", "/readyz"),
        check::<TransactionAnswer>(&document, "post", "/v1/aeo/authorizations"),
        check::<ListAnswer>(&document, "get", "/v1/aeo/authorizations"),
        check::<BatchAnswer>(&document, "post", "/v1/aeo/authorizations/batch"),
        check::<AuthorizationVersions>(
            &document,
            "get",
            "/v1/aeo/numbers/{member}/{number}/versions",
        ),
        check::<BenefitAnswer>(&document, "get", "/v1/aeo/benefit"),
        check::<MrasAnswer>(&document, "get", "/v1/aeo/mras"),
        check::<MraAnswer>(&document, "get", "/v1/aeo/mras/{id}"),
        check::<NumberAnswer>(&document, "get", "/v1/aeo/numbers/{member}/{number}"),
        check::<FoundAnswer>(&document, "get", "/v1/aeo/operators/{scheme}/{identifier}"),
        check::<AliasesAnswer>(&document, "get", "/v1/aeo/operators/{scheme}/{identifier}/aliases"),
        check::<HistoryAnswer>(&document, "get", "/v1/aeo/operators/{scheme}/{identifier}/history"),
        check::<PendingListAnswer>(&document, "get", "/v1/aeo/pending"),
        check::<DetailedPending>(&document, "get", "/v1/aeo/pending"),
        check::<DetailedList>(&document, "get", "/v1/aeo/authorizations"),
        check::<DetailedNumber>(&document, "get", "/v1/aeo/numbers/{member}/{number}"),
        check::<DetailedFound>(&document, "get", "/v1/aeo/operators/{scheme}/{identifier}"),
        check::<EligibilityAnswer>(
            &document,
            "get",
            "/v1/aeo/numbers/{member}/{number}/eligibility",
        ),
        check::<SearchAnswer>(&document, "get", "/v1/search"),
        check::<DetailedSearch>(&document, "get", "/v1/search"),
        check::<CheckedList>(&document, "post", "/v1/aeo/check"),
        check::<CheckedDeclarations>(&document, "post", "/v1/aeo/eligibility"),
        check::<RegisterPage>(&document, "get", "/v1/aeo/register"),
        check::<StatusChanges>(&document, "get", "/v1/aeo/changes"),
        check::<WatchList>(&document, "get", "/v1/aeo/watch"),
        check::<WatchList>(&document, "post", "/v1/aeo/watch"),
        check::<UploadsAnswer>(&document, "get", "/v1/uploads"),
        check::<ExchangeReport>(&document, "get", "/v1/exchange"),
        check::<AgreementsAnswer>(&document, "get", "/v1/agreements"),
        check::<Agreement>(&document, "get", "/v1/agreements/{id}"),
        check::<ResultsAnswer>(&document, "get", "/v1/analytics/results"),
        check::<ScoresAnswer>(&document, "post", "/v1/analytics/score"),
        check::<DetailedScores>(&document, "post", "/v1/analytics/score"),
        check::<ModelHealth>(&document, "get", "/v1/records/model/{id}/health"),
        check::<TrainingJob>(&document, "post", "/v1/analytics/training"),
        check::<ModelHistory>(&document, "get", "/v1/records/{type}/{id}/versions"),
        check::<AuditAnswer>(&document, "get", "/v1/audit/reads"),
        check::<BlocksAnswer>(&document, "get", "/v1/blocks"),
        check::<BlockDetail>(&document, "get", "/v1/blocks/{height}"),
        check::<ChannelsAnswer>(&document, "get", "/v1/channels"),
        check::<CheckpointsAnswer>(&document, "get", "/v1/checkpoints"),
        check::<ContractsAnswer>(&document, "get", "/v1/contracts"),
        check::<DocumentsAnswer>(&document, "get", "/v1/documents"),
        check::<DetailedDocument>(&document, "get", "/v1/documents/{document}"),
        check::<EvidenceAnswer>(&document, "get", "/v1/evidence"),
        check::<ExchangeAnswer>(&document, "get", "/v1/exchange"),
        check::<ToldReading>(&document, "get", "/v1/exchange/reading/{id}"),
        check::<FileAnswer>(&document, "get", "/v1/files/{sha256}"),
        check::<GovernanceAnswer>(&document, "get", "/v1/governance"),
        check::<RootAnswer>(&document, "post", "/v1/governance/root-calls"),
        check::<RootAnswer>(&document, "post", "/v1/governance/root-statements"),
        check::<ProposalsAnswer>(&document, "get", "/v1/proposals"),
        check::<ProposalAnswer>(&document, "post", "/v1/proposals"),
        check::<ProposalPreview>(&document, "post", "/v1/proposals/preview"),
        check::<ProposalAnswer>(&document, "get", "/v1/proposals/{id}"),
        check::<GrantsAnswer>(&document, "get", "/v1/grants"),
        check::<LibraryReport>(&document, "get", "/v1/library/report"),
        check::<ScanPage>(&document, "get", "/v1/library/scans"),
        check::<ScanAnswer>(&document, "get", "/v1/library/scans/{id}"),
        check::<Filing>(&document, "post", "/v1/library/scans/{id}/adjudication"),
        check::<Filing>(&document, "put", "/v1/library/scans/{id}/annotations"),
        check::<MembersAnswer>(&document, "get", "/v1/members"),
        check::<NodesAnswer>(&document, "get", "/v1/nodes"),
        check::<QueryAnswer>(&document, "post", "/v1/query"),
        check::<RecordsAnswer>(&document, "get", "/v1/records/{type}"),
        check::<FiledAnswer>(&document, "post", "/v1/records/{type}"),
        check::<CoverageReport>(&document, "get", "/v1/records/{type}/coverage"),
        check::<PendingRecords>(&document, "get", "/v1/records/{type}/pending"),
        check::<KeptRecord>(&document, "get", "/v1/records/{type}/{id}"),
        check::<HoldersAnswer>(&document, "get", "/v1/records/{type}/{id}/holders"),
        check::<RecordOpening>(&document, "get", "/v1/records/{type}/{id}/opening"),
        check::<VersionsAnswer>(&document, "get", "/v1/records/{type}/{id}/versions"),
        check::<Filing>(&document, "post", "/v1/records/{type}/{id}/withdraw"),
        check::<WhoAnswer>(&document, "get", "/v1/session"),
        check::<SessionAnswer>(&document, "post", "/v1/session"),
        check::<NodeStatus>(&document, "get", "/v1/status"),
        check::<Integrity>(&document, "get", "/v1/status"),
        check::<TablesAnswer>(&document, "get", "/v1/tables"),
        check::<TableVersion>(&document, "get", "/v1/tables/{owner}/{name}"),
        check::<TableVersionsAnswer>(&document, "get", "/v1/tables/{owner}/{name}/versions"),
        check::<UsersAnswer>(&document, "get", "/v1/users"),
        check::<NewTokenAnswer>(&document, "post", "/v1/users/{name}/tokens"),
        check::<WebhooksAnswer>(&document, "get", "/v1/webhooks"),
        check::<NewWebhook>(&document, "post", "/v1/webhooks"),
    ];
    assert_eq!(problems.concat(), [""; 0]);
}
