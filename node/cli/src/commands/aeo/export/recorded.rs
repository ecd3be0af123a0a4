//! Converts an authorization from the API's response type to the protocol's types.

use precinto_client::{ClientError, types::StandingAuthorization};
use precinto_import::aeo::{ListedTerms, RecordedAuthorization};
use precinto_protocol::aeo::Date;

/// Returns the error for an authorization that contains a value unknown to this release.
pub(super) fn unknown_value_error(number: &str) -> ClientError {
    let reason = format!(
        "authorization {number} has a value that this release does not know; upgrade precinto"
    );
    ClientError::Unexpected { status: 200, reason }
}

/// Converts an authorization; `None` if it has a value that this release does not know.
pub(super) fn to_recorded(response: &StandingAuthorization) -> Option<RecordedAuthorization> {
    let authorization = &response.authorization;
    let terms = &response.authorization.terms;
    Some(RecordedAuthorization {
        operator: authorization.operator.parse().ok()?,
        valid_from: Date::parse(&authorization.valid_from)?,
        terms: ListedTerms {
            types: terms.types.iter().map(|it| it.parse().ok()).collect::<Option<_>>()?,
            roles: terms.roles.iter().map(|it| it.parse().ok()).collect::<Option<_>>()?,
            valid_until: match &terms.valid_until {
                Some(date) => Some(Date::parse(date)?),
                None => None,
            },
            consent: terms.consent,
            publish: terms.identifier.is_some(),
        },
        pending_amendment: None,
        versions: Vec::new(),
        record: terms.record.clone(),
        standing: response.standing.parse().ok()?,
    })
}
