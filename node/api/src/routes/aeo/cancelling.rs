//! Cancels a scheduled change, by recording a second change with the same effective time that
//! restores the earlier status or terms.

use std::sync::Arc;

use axum::extract::State;
use precinto_ports::{NodePort, OfficerCall};
use precinto_protocol::aeo::{
    Action, Amend, ChangeStatus, ReasonClass,
    schedule::{Phase, deciding_at, phases},
};
use serde::Deserialize;
use utoipa::ToSchema;

use super::{commands::ROLE, fields, forms::own_authorization, guarding, versions::History};
use crate::{
    access::auth::Caller,
    error::ApiError,
    http::extract::{ApiJson, ApiQuery},
    model::{ConsistencyParam, WaitParams},
    routes::common::calls::{CommandResult, Submitted, submit_and_wait},
};

/// A scheduled change to cancel.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct CancelScheduledForm {
    /// Authorization number.
    #[schema(example = "UY-OEC-0001")]
    number: String,
    /// The version that scheduled the change: see `/v1/aeo/numbers/{member}/{number}/versions`.
    #[schema(example = 2)]
    version: u32,
    /// The newest version that the caller has seen. If it is not the authorization's newest
    /// version, the request fails with `not-newest`.
    follows: Option<u32>,
}

/// Cancels a scheduled amendment, suspension or reinstatement of an authorization of the caller's
/// member.
///
/// The request calls `amend`, `reinstate` or `suspend`, under that method's policy. A scheduled
/// withdrawal or revocation cannot be cancelled.
#[utoipa::path(
    post, path = "/v1/aeo/authorizations/cancel", operation_id = "cancel_scheduled", tag = "aeo", params(WaitParams), request_body = CancelScheduledForm,
    responses(Submitted),
)]
pub(crate) async fn cancel(
    State(node): State<Arc<dyn NodePort>>,
    caller: Caller,
    ApiQuery(wait): ApiQuery<WaitParams>,
    ApiJson(form): ApiJson<CancelScheduledForm>,
) -> CommandResult {
    let officer = caller.acting_as(ROLE, &node.channel())?;
    submit_and_wait(&*node, officer, &wait, form.read(&*node).await?).await
}

impl CancelScheduledForm {
    /// Validates the request against the authorization's history, and builds the cancelling call.
    async fn read(self, node: &dyn NodePort) -> Result<OfficerCall, ApiError> {
        let number = fields::parse_number(&self.number)?;
        let operator =
            own_authorization(node, &number, None, ConsistencyParam::Linearizable).await?.operator;
        let history = History::read(node, operator, &node.member(), &number).await?;
        let mut guard =
            guarding::guard_for_version(self.follows.or(Some(history.entries.len() as u32)));
        guard
            .check_version(history.entries.len())
            .map_err(|detail| ApiError::new("not-newest", detail))?;
        guard.cancels = true;

        let index = self.version.saturating_sub(1) as usize;
        if phases(&history.entries, history.read_at.time_ms).get(index) != Some(&Phase::Scheduled) {
            let detail = format!("version {} of {number} is not a scheduled change", self.version);
            return Err(ApiError::new("not-scheduled", detail));
        }
        let scheduled = &history.entries[index].transition;
        let effective_ms = Some(scheduled.effective_ms);
        // Find the history entries that set the status and the terms in force just before the
        // scheduled change. The cancellation restores their values.
        let previous_indexes = deciding_at(&history.moments, scheduled.effective_ms - 1);
        let (action, class, reference) = match scheduled.action {
            Action::Amend => {
                let terms = history.terms(previous_indexes.terms).clone();
                return guarding::amendment_call(
                    node,
                    Amend { operator, number, effective_ms, terms },
                    guard,
                    false,
                )
                .await;
            }
            Action::Suspend => (Action::Reinstate, None, scheduled.reference.clone()),
            Action::Reinstate => {
                let suspension = &history.entries[previous_indexes.status].transition;
                (Action::Suspend, suspension.class, suspension.reference.clone())
            }
            Action::Certify | Action::Revoke | Action::Withdraw | Action::Annul => {
                let detail = "the end of an authorization is final, also while it is scheduled";
                return Err(ApiError::new("terminal-status", detail));
            }
        };
        let class = class.unwrap_or(ReasonClass::Correction);
        let args = ChangeStatus { operator, number, effective_ms, class, reference };
        guarding::status_change_call(node, action, args, guard).await
    }
}
