//! Granting or changing one authorization. The node signs on behalf of the officer.

use std::sync::Arc;

use axum::extract::State;
use precinto_ports::NodePort;
use precinto_protocol::{aeo::Action, identity::Role};

use super::forms::{AmendForm, CertifyForm, ChangeForm};
use crate::{
    access::auth::Caller,
    http::extract::{ApiJson, ApiQuery},
    model::WaitParams,
    routes::common::calls::{CommandResult, Submitted, submit_and_wait},
};

/// The role in which the officers of a member change its authorizations.
pub(super) const ROLE: Role = Role::Officer;

/// Grants an authorization to an operator, on behalf of the caller's member.
#[utoipa::path(
    post, path = "/v1/aeo/authorizations", tag = "aeo", params(WaitParams), request_body = CertifyForm,
    responses(Submitted),
)]
pub(crate) async fn certify(
    State(node): State<Arc<dyn NodePort>>,
    caller: Caller,
    ApiQuery(wait): ApiQuery<WaitParams>,
    ApiJson(form): ApiJson<CertifyForm>,
) -> CommandResult {
    let officer = caller.acting_as(ROLE, &node.channel())?;
    submit_and_wait(&*node, officer, &wait, form.into_call(&*node)?).await
}

/// Amends or renews an authorization of the caller's member.
///
/// An expired authorization can be extended or renewed. The holder's consent can be withdrawn in
/// every status. A change to the last day of validity applies retroactively for at most 366 days.
/// Days before that limit keep their status. The list of the authorization's versions shows those
/// days in `kept`.
#[utoipa::path(
    post, path = "/v1/aeo/authorizations/amend", tag = "aeo", params(WaitParams), request_body = AmendForm,
    responses(Submitted),
)]
pub(crate) async fn amend(
    State(node): State<Arc<dyn NodePort>>,
    caller: Caller,
    ApiQuery(wait): ApiQuery<WaitParams>,
    ApiJson(form): ApiJson<AmendForm>,
) -> CommandResult {
    let officer = caller.acting_as(ROLE, &node.channel())?;
    submit_and_wait(&*node, officer, &wait, form.into_call(&*node).await?).await
}

/// Defines a route that changes an authorization's status. The five routes differ only in name,
/// path, description and action.
macro_rules! change {
    ($(#[$doc:meta])* $name:ident, $path:tt, $action:expr) => {
        $(#[$doc])*
        #[utoipa::path(
            post, path = $path, tag = "aeo", params(WaitParams), request_body = ChangeForm,
            responses(Submitted),
        )]
        pub(crate) async fn $name(
            State(node): State<Arc<dyn NodePort>>,
            caller: Caller,
            ApiQuery(wait): ApiQuery<WaitParams>,
            ApiJson(form): ApiJson<ChangeForm>,
        ) -> CommandResult {
            let officer = caller.acting_as(ROLE, &node.channel())?;
            submit_and_wait(&*node, officer, &wait, form.into_call(&*node, $action).await?).await
        }
    };
}

change! {
    /// Suspends an authorization of the caller's member.
    suspend, "/v1/aeo/authorizations/suspend", Action::Suspend
}

change! {
    /// Reinstates a suspended authorization of the caller's member.
    reinstate, "/v1/aeo/authorizations/reinstate", Action::Reinstate
}

change! {
    /// Withdraws an authorization of the caller's member, because its holder has given it up.
    ///
    /// Withdrawal is permanent.
    withdraw, "/v1/aeo/authorizations/withdraw", Action::Withdraw
}

change! {
    /// Proposes to permanently revoke an authorization of the caller's member.
    ///
    /// The change takes effect when a second person approves it (four-eyes approval). The id of
    /// this transaction identifies the proposal.
    revoke, "/v1/aeo/authorizations/revoke", Action::Revoke
}

change! {
    /// Proposes to annul an authorization of the caller's member, making it void from the start.
    ///
    /// The change takes effect when a second person approves it (four-eyes approval). The id of
    /// this transaction identifies the proposal.
    annul, "/v1/aeo/authorizations/annul", Action::Annul
}
