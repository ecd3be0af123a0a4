//! Routes that list, open and withdraw proposals, and that cast ballots.

use axum::{Json, extract::State};
use precinto_member::{as_of::AsOfExt, clock::now_ms};
use precinto_ports::{GovernanceState, ProposalQuery, codes};
use precinto_protocol::{
    cbor,
    governance::{
        Action, CONTRACT, Proposal, ProposalId, ProposalStatus, START_SIGNING, Vote, code,
    },
    identity::Role,
    keys::verify_signature,
    limits::NEWEST_VERSION,
};
use precinto_wire::governance::AwaitedVote;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use super::{
    answers::{ProposalDetail, ProposalPreview},
    cautions::NodeContext,
    commit_governance_call,
    forms::GovernanceProposalForm,
    preflight, require_enabled,
};
use crate::{
    access::auth::Caller,
    error::ApiError,
    http::{
        extract::{ApiJson, ApiPath, ApiQuery},
        limits::{DEFAULT_PAGE, MAX_PAGE},
    },
    idempotency::{earlier_transaction, is_repetition},
    model::AsOf,
    state::{AppState, Shared},
};

/// The filter and the pagination of the list of proposals.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ProposalsParams {
    /// Only proposals with this status: `open`, `accepted`, `enacted`, `rejected`, `expired`,
    /// `failed` or `withdrawn`.
    status: Option<String>,
    /// Only proposals with a lower number: the `next` of the previous page.
    before: Option<u64>,
    /// Maximum number of proposals: 1 to 100, default 50.
    limit: Option<u32>,
}

/// A page of proposals.
#[derive(Serialize, ToSchema)]
pub(crate) struct ProposalsAnswer {
    /// The proposals, newest first.
    proposals: Vec<ProposalDetail>,
    /// Value of `before` for the next page; null on the last page. A filtered page can be empty and
    /// still have a next one.
    #[schema(required = true)]
    next: Option<u64>,
    #[serde(flatten)]
    as_of: AsOf,
}

/// One proposal.
#[derive(Serialize, ToSchema)]
pub(crate) struct ProposalAnswer {
    /// The proposal.
    proposal: ProposalDetail,
    #[serde(flatten)]
    as_of: AsOf,
}

/// A member's ballot.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct BallotForm {
    /// `true` for yes, `false` for no.
    approve: bool,
    /// Whether to vote yes despite warnings.
    #[serde(default)]
    force: bool,
}

/// Lists the channel's proposals, newest first.
#[utoipa::path(
    get, path = "/v1/proposals", operation_id = "list_proposals", tag = "governance", params(ProposalsParams),
    responses((status = 200, description = "A page of proposals", body = ProposalsAnswer)),
)]
pub(crate) async fn list(
    State(app): State<AppState>,
    ApiQuery(params): ApiQuery<ProposalsParams>,
) -> Result<Json<ProposalsAnswer>, ApiError> {
    let status = params.status.map(|it| it.parse::<ProposalStatus>()).transpose();
    let status = status.map_err(|error| ApiError::parameter("status", error))?;
    let limit = params.limit.unwrap_or(DEFAULT_PAGE);
    if !(1..=MAX_PAGE).contains(&limit) {
        return Err(ApiError::parameter("limit", format!("must be from 1 to {MAX_PAGE}")));
    }
    let query = ProposalQuery { status, before: params.before, limit: limit as usize };
    let page = app.governance.proposals(query).await?;
    let context = NodeContext::read_for_proposals(&app, &page.proposals, &page.state).await?;
    let proposals =
        page.proposals.iter().map(|it| ProposalDetail::new(it, &page.state, &context)).collect();
    let as_of = AsOf::new(&*app.node, page.state.height, page.state.time_ms);
    Ok(Json(ProposalsAnswer { proposals, next: page.next, as_of }))
}

/// Returns a proposal with its changes, ballots, installation reports and warnings.
#[utoipa::path(
    get, path = "/v1/proposals/{id}", operation_id = "show_proposal", tag = "governance",
    params(("id" = u64, Path, description = "Number of the proposal")),
    responses((status = 200, description = "The proposal", body = ProposalAnswer)),
)]
pub(crate) async fn show(
    State(app): State<AppState>,
    ApiPath(id): ApiPath<u64>,
) -> Result<Json<ProposalAnswer>, ApiError> {
    proposal_response(&app, id).await
}

/// Checks a proposal and returns its effect, without submitting it.
#[utoipa::path(
    post, path = "/v1/proposals/preview", operation_id = "preview_proposal", tag = "governance",
    request_body = GovernanceProposalForm,
    responses((status = 200, description = "The effect and the quorum", body = ProposalPreview)),
)]
pub(crate) async fn preview(
    State(app): State<AppState>,
    ApiJson(form): ApiJson<GovernanceProposalForm>,
) -> Result<Json<ProposalPreview>, ApiError> {
    let (proposal, state) = draft_proposal(&app, form).await?;
    let context =
        NodeContext::read_for_proposals(&app, std::slice::from_ref(&proposal), &state).await?;
    let as_of = AsOf::new(&*app.node, state.height, state.time_ms);
    Ok(Json(ProposalPreview::new(&proposal, &state, &context, as_of)))
}

/// Opens a proposal, and waits for the commit.
///
/// Proposing does not count as a vote. Without `force`, the node refuses a proposal that has a
/// warning, or whose module is missing at this node. Even with `force`, the node refuses a proposal
/// that names a method which the module lacks. Requires the role `admin`.
#[utoipa::path(
    post, path = "/v1/proposals", operation_id = "create_proposal", tag = "governance",
    request_body = GovernanceProposalForm,
    responses((status = 200, description = "The new proposal", body = ProposalAnswer)),
)]
pub(crate) async fn propose(
    State(app): State<AppState>,
    caller: Caller,
    ApiJson(form): ApiJson<GovernanceProposalForm>,
) -> Result<Json<ProposalAnswer>, ApiError> {
    let admin = caller.acting_as(Role::Admin, &app.node.channel())?;
    // If the client repeats a request with the same idempotency key, wait for the transaction of
    // the first attempt instead of opening a second proposal.
    let (_, outcome) = match earlier_transaction() {
        Some(id) => super::wait_for_commit(&*app.node, id).await?,
        None => {
            commit_governance_call(
                &*app.node,
                admin,
                "propose",
                check_and_encode_terms(&app, form).await?,
            )
            .await?
        }
    };
    let id: ProposalId = cbor::decode(&outcome.result)
        .map_err(|error| ApiError::undecodable("the proposal's number", error))?;
    proposal_response(&app, id).await
}

/// Checks a new proposal, and returns its encoded terms.
async fn check_and_encode_terms(
    app: &AppState,
    form: GovernanceProposalForm,
) -> Result<Vec<u8>, ApiError> {
    let force = form.force;
    let (proposal, state) = draft_proposal(app, form).await?;
    for action in &proposal.terms.actions {
        let Action::InstallContract(installation) = action else { continue };
        let hash = installation.code_hash;
        if app.node.module(hash).await?.is_some() {
            app.governance.check_methods(installation.clone()).await?;
        } else if !force {
            let detail = format!("this node has no module {hash}");
            let hint = "Upload the module first (POST /v1/governance/modules).";
            return Err(ApiError::new(codes::UNKNOWN_MODULE, detail).with_hint(hint));
        }
    }
    if !force {
        preflight::check(app, &proposal, &state).await?;
    }
    Ok(cbor::encode(&proposal.terms))
}

/// Casts the ballot of the caller's member, and waits for the commit.
///
/// A ballot is final. Without `force`, the node refuses a yes vote on a proposal that has a
/// warning. Requires the role `admin`.
#[utoipa::path(
    post, path = "/v1/proposals/{id}/ballot", operation_id = "cast_ballot", tag = "governance",
    params(("id" = u64, Path, description = "Number of the proposal")),
    request_body = BallotForm,
    responses((status = 200, description = "The proposal after the ballot", body = ProposalAnswer)),
)]
pub(crate) async fn vote(
    State(app): State<AppState>,
    caller: Caller,
    ApiPath(id): ApiPath<u64>,
    ApiJson(form): ApiJson<BallotForm>,
) -> Result<Json<ProposalAnswer>, ApiError> {
    let admin = caller.acting_as(Role::Admin, &app.node.channel())?;
    require_enabled(&app.governance.state().await?.configuration)?;
    let (proposal, state) = find_proposal(&app, id).await?;
    let is_repeated_ballot = is_repetition() || proposal.ballot(&app.node.member()).is_some();
    if form.approve && !form.force && !is_repeated_ballot {
        preflight::check(&app, &proposal, &state).await?;
    }
    let args = cbor::encode(&Vote { proposal: id, approve: form.approve });
    commit_governance_call(&*app.node, admin, "vote", args).await?;
    proposal_response(&app, id).await
}

/// Withdraws an open proposal of the caller's member, and waits for the commit.
///
/// Requires the role `admin`.
#[utoipa::path(
    post, path = "/v1/proposals/{id}/withdraw", operation_id = "withdraw_proposal", tag = "governance",
    params(("id" = u64, Path, description = "Number of the proposal")),
    responses((status = 200, description = "The withdrawn proposal", body = ProposalAnswer)),
)]
pub(crate) async fn withdraw(
    State(app): State<AppState>,
    caller: Caller,
    ApiPath(id): ApiPath<u64>,
) -> Result<Json<ProposalAnswer>, ApiError> {
    let admin = caller.acting_as(Role::Admin, &app.node.channel())?;
    require_enabled(&app.governance.state().await?.configuration)?;
    find_proposal(&app, id).await?;
    commit_governance_call(&*app.node, admin, "withdraw", cbor::encode(&id)).await?;
    proposal_response(&app, id).await
}

/// Checks a request body by the contract's rules, and returns the proposal that it would open.
async fn draft_proposal(
    app: &AppState,
    form: GovernanceProposalForm,
) -> Result<(Proposal, GovernanceState), ApiError> {
    let state = app.governance.state().await?;
    require_enabled(&state.configuration)?;
    // Use the clock if it is later than the ledger time: the newest block of an idle ledger can be
    // a minute old.
    let time_ms = state.time_ms.max(now_ms());
    let mut terms = form.into_terms(time_ms)?;
    check_protocol_versions(&terms.actions, state.configuration.protocol)?;
    for cancelled_id in terms.cancels() {
        // A contract supports cancellations if it has the method `START_SIGNING`: both were added
        // in the same version.
        if state.configuration.contract(CONTRACT).and_then(|it| it.policy(START_SIGNING)).is_none()
        {
            let detail = "this channel's governance contract cannot cancel proposals";
            return Err(ApiError::new(codes::CONTRACT_OUTDATED, detail));
        }
        let (cancelled_proposal, _) = find_proposal(app, cancelled_id).await?;
        terms.inherit_quorums(&cancelled_proposal, time_ms)?;
    }
    // The id 0 is a placeholder: the contract assigns the real id.
    let proposal = Proposal::new(
        (0, app.node.member()),
        terms,
        (&app.node.channel(), time_ms),
        &state.configuration,
        &verify_signature,
    )?;
    Ok((proposal, state))
}

/// Refuses a protocol version that the channel has reached, or that this binary cannot execute. The
/// contract checks only that the version is the next one, not that any binary can execute it.
fn check_protocol_versions(actions: &[Action], active: u32) -> Result<(), ApiError> {
    for action in actions {
        let detail = match action {
            Action::ActivateProtocol(version) if *version <= active => {
                format!("the channel already has protocol version {active}")
            }
            Action::ActivateProtocol(version) if *version > NEWEST_VERSION => {
                format!(
                    "this node executes protocol versions up to {NEWEST_VERSION}, not {version}"
                )
            }
            _ => continue,
        };
        let hint = "`precinto proposal new --upgrade` proposes what this node's release needs.";
        return Err(ApiError::new(code::INVALID_CHANGE, detail).with_hint(hint));
    }
    Ok(())
}

/// Returns the open proposals of a channel on which this node's member has yet to vote.
pub(in crate::routes) async fn awaited_votes(
    channel: &Shared,
    channel_name: Option<&str>,
) -> Result<Vec<AwaitedVote>, ApiError> {
    let member = channel.node.member();
    let mut proposals = channel.governance.pending_proposals().await?;
    proposals.retain(|it| {
        it.status == ProposalStatus::Open
            && it.electorate.contains(&member)
            && it.ballot(&member).is_none()
    });
    let votes = proposals.into_iter().map(|it| AwaitedVote {
        channel: channel_name.map(str::to_owned),
        proposal: it.id,
        expires_ms: it.terms.expires_ms,
    });
    Ok(votes.collect())
}

async fn find_proposal(
    app: &AppState,
    id: ProposalId,
) -> Result<(Proposal, GovernanceState), ApiError> {
    let query = ProposalQuery { status: None, before: id.checked_add(1), limit: 1 };
    let mut page = app.governance.proposals(query).await?;
    match page.proposals.pop().filter(|it| it.id == id) {
        Some(proposal) => Ok((proposal, page.state)),
        None => Err(ApiError::new(code::UNKNOWN_PROPOSAL, format!("there is no proposal {id}"))
            .with_hint("List the proposals (`precinto proposal list`, GET /v1/proposals).")),
    }
}

async fn proposal_response(
    app: &AppState,
    id: ProposalId,
) -> Result<Json<ProposalAnswer>, ApiError> {
    let (proposal, state) = find_proposal(app, id).await?;
    let context =
        NodeContext::read_for_proposals(app, std::slice::from_ref(&proposal), &state).await?;
    Ok(Json(ProposalAnswer {
        proposal: ProposalDetail::new(&proposal, &state, &context),
        as_of: AsOf::new(&*app.node, state.height, state.time_ms),
    }))
}
