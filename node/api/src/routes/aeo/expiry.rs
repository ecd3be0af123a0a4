//! The effects of a last day of validity that was recorded late: the true start of the expiry, and
//! the periods that keep their earlier status.

use precinto_protocol::aeo::{AsOf, Standing, StandingAuthorization, kept::KeptStatus, standing};
use serde::Serialize;
use utoipa::ToSchema;

use super::versions::History;
use crate::{error::ApiError, ports::port::NodePort};

/// Corrects `since_ms` in the results of the contract's queries, which can be wrong in two ways:
///
/// * Every contract module dates an expiry from the end of the last day of validity, even if the
///   change of that day took effect later.
/// * Modules before release 0.6 can date `not-yet-valid` from a time after the `requested` one.
pub(in crate::routes) async fn date_statuses(
    node: &dyn NodePort,
    found: Vec<&mut StandingAuthorization>,
    requested: Option<AsOf>,
) -> Result<(), ApiError> {
    for it in found {
        it.since_ms = it.since_ms.min(requested.map_or(u64::MAX, |it| it.effective_ms));
        if it.standing != Standing::Expired || it.terms_ms < it.since_ms {
            continue;
        }
        let authorization = &it.authorization;
        let history = History::read(
            node,
            authorization.operator,
            &authorization.member,
            &authorization.number,
        )
        .await?;
        // These times select the same terms as the query did, whatever the ledger has recorded
        // since.
        let as_of = AsOf { effective_ms: it.terms_ms, recorded_ms: authorization.recorded_ms };
        if let Some(actual) = standing(&history.all, as_of) {
            it.since_ms = actual.since_ms;
        }
    }
    Ok(())
}

/// A span of time whose status does not match the authorization's last day of validity, because the
/// change of that day took effect only later. A change reaches back at most 366 days.
#[derive(Serialize, ToSchema)]
pub(crate) struct KeptStatusAnswer {
    /// The status during the span: `valid` or `suspended` after the last day, or `expired` before
    /// it.
    standing: &'static str,
    /// Start of the span, Unix time in milliseconds.
    from_ms: u64,
    /// First time after the span, Unix time in milliseconds.
    until_ms: u64,
}

impl From<KeptStatus> for KeptStatusAnswer {
    fn from(KeptStatus { standing, from_ms, until_ms }: KeptStatus) -> KeptStatusAnswer {
        KeptStatusAnswer { standing: standing.name(), from_ms, until_ms }
    }
}
