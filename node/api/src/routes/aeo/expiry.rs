//! Handles a last day of validity that was changed retroactively. Finds when the authorization
//! really expired, and describes the periods that keep their earlier status.

use precinto_ports::NodePort;
use precinto_protocol::aeo::{AsOf, Standing, StandingAuthorization, kept::KeptStatus, standing};
use serde::Serialize;
use utoipa::ToSchema;

use super::versions::History;
use crate::error::ApiError;

/// Corrects `since_ms` in the results of the contract's queries, which can be wrong in two ways:
///
/// * For `expired`, every contract module returns the end of the last day of validity, even if the
///   amendment that set this day took effect later.
/// * For `not-yet-valid`, modules before release 0.6 can return a time after the `requested` one.
pub(in crate::routes) async fn correct_status_times(
    node: &dyn NodePort,
    results: Vec<&mut StandingAuthorization>,
    requested: Option<AsOf>,
) -> Result<(), ApiError> {
    for result in results {
        result.since_ms = result.since_ms.min(requested.map_or(u64::MAX, |it| it.effective_ms));
        // The reported expiry time (`since_ms`) can be wrong only if the terms took effect at or
        // after it.
        if result.standing != Standing::Expired || result.terms_ms < result.since_ms {
            continue;
        }
        let authorization = &result.authorization;
        let history = History::read(
            node,
            authorization.operator,
            &authorization.member,
            &authorization.number,
        )
        .await?;
        // These times select the same terms as the query did, whatever the ledger has recorded
        // since.
        let as_of = AsOf { effective_ms: result.terms_ms, recorded_ms: authorization.recorded_ms };
        if let Some(actual) = standing(&history.entries, as_of) {
            result.since_ms = actual.since_ms;
        }
    }
    Ok(())
}

/// A period that keeps its earlier status after the last day of validity was changed, because the
/// change took effect only after that period. A change applies retroactively for at most 366 days.
#[derive(Serialize, ToSchema)]
pub(crate) struct KeptStatusAnswer {
    /// The status during the period. It is `valid` or `suspended` if the period comes after the new
    /// last day of validity, and `expired` if the period comes before that day.
    standing: &'static str,
    /// Start of the period, Unix time in milliseconds.
    from_ms: u64,
    /// End of the period (exclusive), Unix time in milliseconds.
    until_ms: u64,
}

impl From<KeptStatus> for KeptStatusAnswer {
    fn from(KeptStatus { standing, from_ms, until_ms }: KeptStatus) -> KeptStatusAnswer {
        KeptStatusAnswer { standing: standing.name(), from_ms, until_ms }
    }
}
