//! Operators' names from private `aeo` records, added to public authorizations.

use std::collections::BTreeMap;

use precinto_protocol::{
    aeo::Authorization,
    agreements::{RecordRef, reading::Content},
    identity::MemberId,
    proof::Removals,
};
use precinto_records::RecordType;
use precinto_register::OperatorDetails;
use precinto_wire::{authorizations::IdentifierAnswer, ledger::AsKnown};
use serde::Serialize;
use utoipa::ToSchema;

use super::answers::{StandingAnswer, identifier_answer};
use crate::{
    access::auth::Caller, error::ApiError, ports::read_context::ReadContext,
    routes::records::check_reader, state::AppState,
};

/// The operator's name and identifiers, from the private `aeo` record of an authorization.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct OperatorDetailsAnswer {
    /// Id of the record. The member that granted the authorization owns the record.
    record: String,
    /// Legal name of the operator.
    name: String,
    /// Identifiers of the operator; empty if an agreement withholds them.
    identifiers: Vec<IdentifierAnswer>,
}

/// The operator details for one response, by member and authorization number.
#[derive(Default)]
pub(crate) struct Names {
    by_authorization: BTreeMap<(MemberId, String), OperatorDetails>,
}

impl FromIterator<OperatorDetails> for Names {
    fn from_iter<I: IntoIterator<Item = OperatorDetails>>(details: I) -> Names {
        let entries = details
            .into_iter()
            .map(|operator| ((operator.member.clone(), operator.number.clone()), operator));
        Names { by_authorization: entries.collect() }
    }
}

/// Returns the member and number of an authorization.
pub(in crate::routes) fn issuer_and_number(authorization: &Authorization) -> (MemberId, String) {
    (authorization.member.clone(), authorization.number.clone())
}

/// Whether the caller may read records of a type, and the node can serve them.
pub(in crate::routes) async fn may_read(
    state: &AppState,
    caller: &Caller,
    record_type: RecordType,
) -> bool {
    check_reader(caller, record_type).is_ok() && state.search.is_ready().await
}

impl Names {
    /// Reads the details of authorizations if they are `wanted` and the caller may read them.
    pub(in crate::routes) async fn read(
        state: &AppState,
        caller: &Caller,
        wanted: bool,
        keys: Vec<(MemberId, String)>,
    ) -> Names {
        if !wanted || keys.is_empty() || !may_read(state, caller, RecordType::Aeo).await {
            return Names::default();
        }
        // Ignore an error, which the node has logged, so that public data stays available when the
        // vault fails.
        state.search.details(keys).await.unwrap_or_default().into_iter().collect()
    }

    /// Adds the number of names to the description of a request in the audit trail.
    pub(in crate::routes) fn extend_audit_params(
        &self,
        mut audit_params: serde_json::Value,
    ) -> serde_json::Value {
        if !self.by_authorization.is_empty() {
            audit_params["names"] = self.by_authorization.len().into();
        }
        audit_params
    }

    /// Records the reads for the owners' access reports. If that fails, drops all names, because an
    /// unreported name must not be returned.
    pub(in crate::routes) async fn report_reads_or_clear(
        self,
        state: &AppState,
        caller: &Caller,
    ) -> Names {
        self.report_reads(state, caller).await.unwrap_or_default()
    }

    /// Records the reads for the owners' access reports, and fails if that is impossible. Use this
    /// for a result that depends on the names.
    pub(in crate::routes) async fn report_reads(
        self,
        state: &AppState,
        caller: &Caller,
    ) -> Result<Names, ApiError> {
        if self.by_authorization.is_empty() {
            return Ok(self);
        }
        let record = |details: &OperatorDetails| RecordRef {
            owner: details.member.clone(),
            record_type: RecordType::Aeo,
            id: details.id,
        };
        let records = self.by_authorization.values().map(record).collect();
        state
            .records
            .report_reads(ReadContext::for_caller(caller), Content::Document, records)
            .await?;
        Ok(self)
    }

    pub(in crate::routes) fn get(&self, member: &str, number: &str) -> Option<&OperatorDetails> {
        self.by_authorization.get(&(member.to_owned(), number.to_owned()))
    }

    pub(super) fn details_answer(
        &self,
        member: &str,
        number: &str,
    ) -> Option<OperatorDetailsAnswer> {
        self.get(member, number).map(|details| OperatorDetailsAnswer {
            record: details.id.to_string(),
            name: details.name.clone(),
            identifiers: details.identifiers.iter().cloned().map(identifier_answer).collect(),
        })
    }

    /// Returns an authorization with its details.
    pub(super) fn standing_answer(
        &self,
        standing: precinto_protocol::aeo::StandingAuthorization,
        removals: &Removals,
        as_of: AsKnown,
    ) -> StandingAnswer {
        let details =
            self.details_answer(&standing.authorization.member, &standing.authorization.number);
        let mut answer = StandingAnswer::new(standing, removals, as_of);
        answer.details = details;
        answer
    }
}
