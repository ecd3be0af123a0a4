//! Adds the holders' private details to an export. Details are added only to the member's own
//! authorizations, and only if the holder has consented.

use std::collections::HashMap;

use precinto_client::{
    Client, ClientError,
    types::{RecordFilter, RecordScope, StandingAuthorization, WrittenIdentifier},
};
use precinto_import::aeo::Holder;
use precinto_protocol::{
    aeo::{Scheme, normalize_number},
    hash::Hash,
};
use precinto_wire::additions;
use serde_json::Value;

use crate::output;

const AEO_RECORD_TYPE: &str = "aeo";

/// The largest page size that the API allows.
const PAGE_SIZE: u32 = 100;

/// Maximum number of identifiers that the API accepts in one request for lookup tags.
const MAX_TAGS_PER_REQUEST: usize = 1000;

/// An authorization with the details that may be exported.
pub(super) struct ExportRow {
    /// The authorization and its status.
    pub(super) with_status: StandingAuthorization,
    /// The response fields that newer releases add to those in `with_status`.
    pub(super) newer_fields: additions::Authorization,
    /// The scheme and the identifier from which the operator's lookup tag derives.
    pub(super) identifier: Option<(String, String)>,
    pub(super) holder: Option<Holder>,
}

/// The member's `aeo` records by authorization number.
#[derive(Default)]
pub(super) struct Holders {
    by_number: HashMap<String, Holder>,
}

impl Holders {
    /// Reads the records of the node's own member.
    pub(super) async fn read(client: &Client, member: &str) -> Result<Holders, ClientError> {
        let sources = client.coverage(AEO_RECORD_TYPE, None).await?.sources;
        if sources.iter().any(|it| it.member == member && it.missing > 0) {
            output::notice(format_args!(
                "warning: this node lacks some of your aeo records, so names and identifiers may be missing; export later, or at another node"
            ));
        }
        let filter = RecordFilter { member: Some(member.to_owned()), ..RecordFilter::default() };
        let mut holders = HashMap::new();
        let mut cursor = None::<String>;
        loop {
            let query = (&filter, &RecordScope::default());
            let page = client
                .find_records_with(AEO_RECORD_TYPE, query, None, cursor.as_deref(), Some(PAGE_SIZE))
                .await?;
            let not_withdrawn = page.records.iter().filter(|it| it.withdrawn.is_none());
            holders.extend(not_withdrawn.filter_map(|stored| {
                let record: Value = serde_json::from_str(stored.record.as_ref()?.get()).ok()?;
                Some((normalize_number(record["number"].as_str()?)?, Holder::from_record(&record)))
            }));
            cursor = page.next;
            if cursor.is_none() {
                return Ok(Holders { by_number: holders });
            }
        }
    }

    /// Adds the holders' details to authorizations. If a record lists several identifiers, the
    /// export uses the identifier that matches the authorization's lookup tag.
    pub(super) async fn add_to(
        &mut self,
        client: &Client,
        authorizations: Vec<(StandingAuthorization, additions::Authorization)>,
    ) -> Result<Vec<ExportRow>, ClientError> {
        let mut rows = Vec::with_capacity(authorizations.len());
        let mut candidates: Vec<(usize, WrittenIdentifier)> = Vec::new();
        for (with_status, newer_fields) in authorizations {
            let terms = &with_status.authorization.terms;
            let holder =
                self.by_number.remove(&with_status.authorization.number).filter(|_| terms.consent);
            let identifier =
                terms.identifier.as_ref().map(|it| (it.scheme.clone(), it.value.clone()));
            if let (Some(holder), None) = (&holder, &identifier) {
                candidates.extend(
                    holder.identifiers.iter().map(|it| (rows.len(), to_written_identifier(it))),
                );
            }
            rows.push(ExportRow { with_status, newer_fields, identifier, holder });
        }
        for chunk in candidates.chunks(MAX_TAGS_PER_REQUEST) {
            let identifiers: Vec<WrittenIdentifier> =
                chunk.iter().map(|(_, identifier)| identifier.clone()).collect();
            for ((index, candidate), tag) in
                chunk.iter().zip(lookup_tags(client, &identifiers).await?)
            {
                let exported = &mut rows[*index];
                if tag.is_some_and(|it| it.to_hex() == exported.with_status.authorization.operator)
                {
                    exported.identifier =
                        Some((candidate.scheme.clone(), candidate.identifier.clone()));
                }
            }
        }
        Ok(rows)
    }
}

fn to_written_identifier((scheme, identifier): &(Scheme, String)) -> WrittenIdentifier {
    WrittenIdentifier { scheme: scheme.to_string(), identifier: identifier.clone() }
}

/// Returns the lookup tag of each identifier, or `None` for an identifier that the channel refuses,
/// such as a TIN that is too long.
async fn lookup_tags(
    client: &Client,
    identifiers: &[WrittenIdentifier],
) -> Result<Vec<Option<Hash>>, ClientError> {
    let is_refusal =
        |error: &ClientError| error.code() == Some(precinto_ports::codes::INVALID_FIELD);
    match client.aeo_tags(identifiers).await {
        Err(error) if is_refusal(&error) => {}
        response => return Ok(response?.into_iter().map(Some).collect()),
    }
    // One invalid identifier makes the node refuse the whole request, so request each tag
    // separately.
    let mut tags = Vec::with_capacity(identifiers.len());
    for single_identifier in identifiers.chunks(1) {
        match client.aeo_tags(single_identifier).await {
            Err(error) if is_refusal(&error) => tags.push(None),
            response => tags.push(response?.pop()),
        }
    }
    Ok(tags)
}
