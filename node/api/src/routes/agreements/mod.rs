//! Agreements on sharing records, and the access that they grant.

mod annexes;
mod changes;
mod forms;
mod overlap;

use std::{
    borrow::Cow,
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use axum::{Json, extract::State};
use precinto_member::clock::now_ms;
use precinto_ports::{Consistency, NodePort, OfficerCall, codes};
use precinto_protocol::{
    agreements::{
        Agreement, AgreementPage, AgreementQuery, Asked, CONTRACT, Change, Grant, ListQuery,
        Obstacle, Party, Share, Terms,
        annex::{ProposeWithAnnex, SignWithAnnex},
        binds_all, covering, granted,
    },
    cbor,
    commitment::RecordType,
    identity::Role,
};
use precinto_records::{
    FILEABLE_TYPES,
    sharing::{Combination, combine, includes_scope, shown_by_photos, withheld_count},
};
use precinto_register::ALERT_PURPOSES;
use precinto_wire::agreements::TermChange;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use self::{
    annexes::{Annexes, also_withheld, newest_share},
    changes::changes,
    forms::{AgreementForm, ShareForm, TermsForm},
};
use super::common::{
    calls::{CommandResult, Submitted, query_contract, submit_and_wait},
    fields::{FieldError, check_text_length, hash},
};
use crate::{
    access::auth::Caller,
    error::ApiError,
    http::extract::{ApiJson, ApiPath, ApiQuery},
    model::{ConsistencyParam, WaitFor, WaitParams},
};

/// The role in which a member concludes, suspends and leaves agreements.
const ROLE: Role = Role::Supervisor;

/// Number of agreements that one query of the contract returns.
const PAGE_SIZE: u32 = 100;

/// Proposes a data-sharing agreement.
///
/// The proposal also signs the agreement for the caller's member. Requires the role `supervisor`.
#[utoipa::path(
    post, path = "/v1/agreements", operation_id = "propose_agreement", tag = "agreements", params(WaitParams),
    request_body = AgreementForm,
    responses(Submitted),
)]
pub(crate) async fn propose(
    State(node): State<Arc<dyn NodePort>>,
    caller: Caller,
    ApiQuery(wait): ApiQuery<WaitParams>,
    ApiJson(form): ApiJson<AgreementForm>,
) -> CommandResult {
    let supervisor = caller.acting_as(ROLE, &node.channel())?;
    let (proposal, clauses) = form.read()?;
    super::filters::check_parties(&*node, &proposal.parties).await?;
    if clauses.is_empty() {
        return submit_and_wait(&*node, supervisor, &wait, call("propose", &proposal)).await;
    }
    if !Annexes::read(&*node).await?.is_supported {
        let detail = "this channel's contract `agreements` is too old for an annex";
        return Err(ApiError::new(codes::CONTRACT_OUTDATED, detail));
    }
    let call = call("propose", &ProposeWithAnnex { proposal, clauses });
    submit_and_wait(&*node, supervisor, &wait, call).await
}

/// The annex that a signature accepts, and the wait for its transaction.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ChangeParams {
    /// Status to wait for. `committed`: respond when the status is final. `attested`: respond when
    /// members have also attested the transaction. The node also responds when the timeout expires.
    #[param(inline)]
    wait: Option<WaitFor>,
    /// Maximum time to wait, in milliseconds: up to 30000, default 10000.
    timeout_ms: Option<u64>,
    /// For `sign`: the agreement's field `annex`, which is required if the agreement has one. It
    /// shows that the client knows the schemas that the signer accepts.
    annex: Option<String>,
}

/// Signs, suspends, resumes or leaves an agreement for the caller's member.
///
/// The change takes effect immediately. Requires the role `supervisor`.
#[utoipa::path(
    post, path = "/v1/agreements/{id}/{change}", operation_id = "change_agreement", tag = "agreements",
    params(
        ("id" = String, Path, description = "Id of the agreement"),
        ("change" = String, Path, description = "Action: `sign`, `suspend`, `resume` or `leave` (permanent)"),
        ChangeParams,
    ),
    responses(Submitted),
)]
pub(crate) async fn change(
    State(node): State<Arc<dyn NodePort>>,
    caller: Caller,
    ApiPath((id, change)): ApiPath<(String, String)>,
    ApiQuery(ChangeParams { wait, timeout_ms, annex }): ApiQuery<ChangeParams>,
) -> CommandResult {
    let supervisor = caller.acting_as(ROLE, &node.channel())?;
    if !["sign", "suspend", "resume", "leave"].contains(&change.as_str()) {
        return Err(ApiError::parameter("change", "must be one of sign, suspend, resume, leave"));
    }
    let id = check_text_length("id", &id).map_err(FieldError::into_parameter_error)?.into();
    let call = match annex {
        None => call(&change, &Change { id }),
        Some(digest) if change == "sign" => annex_signature(&*node, id, &digest).await?,
        Some(_) => return Err(ApiError::parameter("annex", "applies only to `sign`")),
    };
    submit_and_wait(&*node, supervisor, &WaitParams { wait, timeout_ms }, call).await
}

/// Builds the call that signs an agreement with its annex. The node signs only an annex that it has
/// read, and whose clauses it can all apply.
async fn annex_signature(
    node: &dyn NodePort,
    id: String,
    digest: &str,
) -> Result<OfficerCall, ApiError> {
    let annex = hash("annex", digest).map_err(FieldError::into_parameter_error)?;
    // A partner may have proposed the agreement a moment ago, at another node.
    let annexes = Annexes::read_with(node, Consistency::Linearizable).await?;
    if annexes.digest(&id) != Some(annex) {
        let detail = format!("this node knows no agreement {id:?} with the quoted annex");
        return Err(ApiError::new(codes::ANNEX_NOT_QUOTED, detail));
    }
    let unknown_clauses = annexes.unknown_clauses(&id);
    if !unknown_clauses.is_empty() {
        let detail = format!("this node does not know the clauses: {}", unknown_clauses.join(", "));
        return Err(ApiError::new(codes::UNKNOWN_CLAUSE, detail));
    }
    Ok(call("sign", &SignWithAnnex { change: Change { id }, annex }))
}

fn call(method: &str, args: &impl minicbor::Encode<()>) -> OfficerCall {
    OfficerCall { contract: CONTRACT.into(), method: method.into(), args: cbor::encode(args) }
}

/// An agreement and the status of each party.
#[derive(Serialize, ToSchema)]
pub(crate) struct AgreementAnswer {
    /// Id of the agreement.
    id: String,
    terms: TermsForm,
    /// The digest of the annex, which a signature must quote; absent if there is no annex.
    #[serde(skip_serializing_if = "Option::is_none")]
    annex: Option<String>,
    /// The clauses of the annex that this release does not know. The node refuses to sign them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    unknown_clauses: Vec<String>,
    /// For each shared record type: the fields that the agreement withholds, although `withheld`
    /// does not list them. They are the photos and new fields that the parties have not accepted.
    #[schema(required = false, example = json!({"control-result": ["/photos"]}))]
    also_withheld: BTreeMap<String, Vec<String>>,
    /// The status of each party, sorted by member.
    parties: Vec<PartyAnswer>,
    /// `in-force` if the agreement binds all its parties now. Otherwise `not-signed`,
    /// `not-yet-valid`, `agreement-suspended` or `agreement-ended` (left, expired or replaced).
    /// Even then, the agreement can still be in force between some of the parties. Nodes before
    /// release 0.4 omit this field.
    #[schema(required = false)]
    among_all: &'static str,
    /// Whether a purpose of the agreement permits the parties to flag consignments with each
    /// other's findings. Absent unless the agreement shares control results.
    #[serde(skip_serializing_if = "Option::is_none")]
    permits_flags: Option<bool>,
    /// The withheld fields whose values the metadata of the shared photos may show: the place, the
    /// time and the officer. Only the explorer's form removes this metadata, since release 0.7.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false, example = json!(["/place"]))]
    shown_by_photos: Vec<&'static str>,
    /// The withheld fields that other agreements in force share between two of the parties, by the
    /// id of each such agreement. Absent if this agreement has ended.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schema(required = false, example = json!({"pool": ["/place"]}))]
    shared_elsewhere: BTreeMap<String, BTreeSet<String>>,
    /// The differences from the agreement that this one replaces; absent if it replaces none.
    #[serde(skip_serializing_if = "Option::is_none")]
    changes: Option<Vec<TermChange>>,
}

/// The status of one party to an agreement. Times are ledger time, Unix time in milliseconds.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
struct PartyAnswer {
    /// Member id of the party.
    member: String,
    /// Time at which the first of two supervisors initialled the agreement; present until the
    /// second supervisor signs.
    initialled_ms: Option<u64>,
    /// Time since which the party is bound; absent until the party signs.
    signed_ms: Option<u64>,
    /// Time at which the party suspended the agreement; present only during the suspension.
    suspended_ms: Option<u64>,
    /// Time at which the party left the agreement permanently, or was removed from the channel.
    left_ms: Option<u64>,
}

impl AgreementAnswer {
    fn new(
        agreement: Agreement,
        all_agreements: &[Agreement],
        annexes: &Annexes,
    ) -> AgreementAnswer {
        let party_answer = |party: Party| {
            let Party { member, initialled_ms, signed_ms, suspended_ms, left_ms } = party;
            PartyAnswer { member, initialled_ms, signed_ms, suspended_ms, left_ms }
        };
        let replaced =
            all_agreements.iter().find(|it| Some(&it.id) == agreement.terms.replaces.as_ref());
        let parties = Vec::from_iter(agreement.parties.iter().map(|it| it.member.clone()));
        let Terms { shares, purposes, .. } = &agreement.terms;
        let shares_results = shares.iter().any(|it| it.record_type == RecordType::ControlResult);
        let permits_flags = ALERT_PURPOSES.iter().any(|it| purposes.contains(it));
        let annex = annexes.clauses(&agreement.id);
        let unlisted_fields = |share: &Share| {
            (share.record_type.to_string(), also_withheld(share, &newest_share(share, annex)))
        };
        let among_all = binds_all(all_agreements, &agreement, now_ms());
        AgreementAnswer {
            annex: annexes.digest(&agreement.id).map(|it| it.to_hex()),
            unknown_clauses: annexes.unknown_clauses(&agreement.id),
            also_withheld: shares.iter().map(unlisted_fields).collect(),
            permits_flags: shares_results.then_some(permits_flags),
            shown_by_photos: shares
                .iter()
                .flat_map(|it| shown_by_photos(&newest_share(it, annex)))
                .collect(),
            shared_elsewhere: match among_all {
                Err(Obstacle::Ended) => BTreeMap::new(),
                _ => overlap::shared_elsewhere(&agreement, all_agreements, annexes, now_ms()),
            },
            changes: replaced.map(|old| {
                changes((old, annexes.clauses(&old.id)), &parties, (&agreement.terms, annex))
            }),
            among_all: among_all.map_or_else(|obstacle| obstacle.name(), |()| "in-force"),
            id: agreement.id,
            terms: TermsForm::new(agreement.terms, annex),
            parties: agreement.parties.into_iter().map(party_answer).collect(),
        }
    }
}

/// All agreements of the network.
#[derive(Serialize, ToSchema)]
pub(crate) struct AgreementsAnswer {
    /// The agreements, sorted by id.
    agreements: Vec<AgreementAnswer>,
}

/// Lists all agreements of the network.
#[utoipa::path(
    get, path = "/v1/agreements", operation_id = "list_agreements", tag = "agreements",
    responses((status = 200, description = "The agreements", body = AgreementsAnswer)),
)]
pub(crate) async fn list(
    State(node): State<Arc<dyn NodePort>>,
) -> Result<Json<AgreementsAnswer>, ApiError> {
    let all_agreements = read_all_agreements(&*node).await?;
    let annexes = Annexes::read(&*node).await?;
    let answer = |it: &Agreement| AgreementAnswer::new(it.clone(), &all_agreements, &annexes);
    Ok(Json(AgreementsAnswer { agreements: all_agreements.iter().map(answer).collect() }))
}

async fn read_all_agreements(node: &dyn NodePort) -> Result<Vec<Agreement>, ApiError> {
    let former_members = node.former_members().await?;
    let mut all_agreements = Vec::new();
    let mut after = Vec::new();
    loop {
        let query = ListQuery { after, limit: PAGE_SIZE };
        let local = ConsistencyParam::default();
        let (page, _): (AgreementPage, _) =
            query_contract(node, (CONTRACT, "list"), &query, local).await?;
        all_agreements.extend(page.items.into_iter().map(|it| it.after_removals(&former_members)));
        after = page.next;
        if after.is_empty() {
            return Ok(all_agreements);
        }
    }
}

/// Options of the query for one agreement.
#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct ShowParams {
    /// With `linearizable`, the response reflects every change that was committed before the
    /// request.
    #[serde(default)]
    #[param(inline)]
    consistency: ConsistencyParam,
}

/// Returns an agreement.
#[utoipa::path(
    get, path = "/v1/agreements/{id}", operation_id = "show_agreement", tag = "agreements",
    params(("id" = String, Path, description = "Id of the agreement"), ShowParams),
    responses((status = 200, description = "The agreement", body = AgreementAnswer)),
)]
pub(crate) async fn show(
    State(node): State<Arc<dyn NodePort>>,
    ApiPath(id): ApiPath<String>,
    ApiQuery(params): ApiQuery<ShowParams>,
) -> Result<Json<AgreementAnswer>, ApiError> {
    let query = AgreementQuery {
        id: check_text_length("id", &id).map_err(FieldError::into_parameter_error)?.into(),
        from: 0,
    };
    let (agreement, _): (Option<Agreement>, _) =
        query_contract(&*node, (CONTRACT, "agreement"), &query, params.consistency).await?;
    let agreement = agreement
        .ok_or_else(|| unknown_agreement(&id))?
        .after_removals(&node.former_members().await?);
    let all_agreements = read_all_agreements(&*node).await?;
    Ok(Json(AgreementAnswer::new(agreement, &all_agreements, &Annexes::read(&*node).await?)))
}

fn unknown_agreement(id: &str) -> ApiError {
    ApiError::new(codes::UNKNOWN_AGREEMENT, format!("agreement {id:?} does not exist"))
}

/// The parties and the terms of a successor that is not yet proposed.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct SuccessorForm {
    /// Member ids of the parties.
    parties: Vec<String>,
    terms: TermsForm,
}

/// The differences between two agreements.
#[derive(Serialize, ToSchema)]
pub(crate) struct TermChanges {
    /// The terms that the successor adds, removes and changes.
    changes: Vec<TermChange>,
}

/// Compares an agreement with a successor that is not yet proposed.
///
/// Use this to review the differences first, because proposing an agreement also signs it. The
/// request changes nothing.
#[utoipa::path(
    post, path = "/v1/agreements/{id}/compare", operation_id = "compare_agreement", tag = "agreements",
    params(("id" = String, Path, description = "Id of the agreement that would be replaced")),
    request_body = SuccessorForm,
    responses((status = 200, description = "The differences", body = TermChanges)),
)]
pub(crate) async fn compare(
    State(node): State<Arc<dyn NodePort>>,
    ApiPath(id): ApiPath<String>,
    ApiJson(form): ApiJson<SuccessorForm>,
) -> Result<Json<TermChanges>, ApiError> {
    let id = check_text_length("id", &id).map_err(FieldError::into_parameter_error)?;
    let (terms, annex) = form.terms.read()?;
    let old = read_all_agreements(&*node)
        .await?
        .into_iter()
        .find(|it| it.id == id)
        .ok_or_else(|| unknown_agreement(id))?;
    let annexes = Annexes::read(&*node).await?;
    let changes = changes((&old, annexes.clauses(id)), &form.parties, (&terms, &annex));
    Ok(Json(TermChanges { changes }))
}

/// The owner and the receiver whose sharing is queried.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct GrantsParams {
    /// Id of the member that owns the records.
    owner: String,
    /// Id of the member that would receive the records. Default: this node's member.
    receiver: Option<String>,
}

/// The records of an owner that a member may receive now.
#[derive(Serialize, ToSchema)]
pub(crate) struct GrantsAnswer {
    /// One entry for each record type.
    grants: Vec<GrantAnswer>,
}

/// The sharing decision for one record type, with the reason.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
struct GrantAnswer {
    /// Record type.
    #[serde(rename = "type")]
    record_type: &'static str,
    /// `granted`, or the reason why the records are not shared: `no-agreement`, `not-shared`,
    /// `not-signed`, `agreement-ended`, `not-yet-valid` or `agreement-suspended`.
    reason: &'static str,
    /// Id of the agreement under which the records are shared.
    agreement: Option<String>,
    /// The agreement's sharing rule for this record type. It includes the photos and new fields
    /// that another agreement between the two members shares.
    share: Option<ShareForm>,
    /// The fields that are withheld although `share` does not list them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    also_withheld: Vec<String>,
    /// The other agreements that share further records or fields. If such an agreement covers only
    /// some categories or chapters, `share` does not include its fields.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    supplemented_by: Vec<String>,
}

impl GrantAnswer {
    fn new(agreements: &[Agreement], annexes: &Annexes, request: &Asked<'_>) -> GrantAnswer {
        let now_ms = now_ms();
        let reason =
            granted(agreements, request, now_ms).map_or_else(|it| it.name(), |_| "granted");
        let mut answer = GrantAnswer {
            record_type: request.record_type.name(),
            reason,
            agreement: None,
            share: None,
            also_withheld: Vec::new(),
            supplemented_by: Vec::new(),
        };
        let grants = covering(agreements, request, now_ms);
        let effective = |it: &Grant<'_>| newest_share(it.share, annexes.clauses(&it.agreement.id));
        let shares = Vec::from_iter(grants.iter().map(effective));
        // An agreement on a part of the records would say nothing about the rest.
        let is_narrower = |share: &Share| {
            shares.iter().any(|other| includes_scope(other, share) && !includes_scope(share, other))
        };
        let best =
            grants.iter().zip(&shares).min_by_key(|(_, it)| (is_narrower(it), withheld_count(it)));
        let Some((&Grant { agreement, share }, chosen)) = best else { return answer };
        let supplements = |other: &Share| {
            let adds_fields = |it: Combination<'_>| it.position > 0 || !it.contributors.is_empty();
            !includes_scope(chosen, other)
                || combine([chosen, other].into_iter()).is_some_and(adds_fields)
        };
        let supplementing = grants.iter().zip(&shares).filter(|(_, it)| supplements(it));
        answer.supplemented_by = supplementing.map(|(it, _)| it.agreement.id.clone()).collect();
        let as_wide = shares.iter().filter(|it| includes_scope(it, chosen));
        let combined = combine(as_wide).map_or(Cow::Borrowed(chosen), |it| it.share);
        let mut share = share.clone();
        share.withheld.retain(|it| combined.withheld.contains(it));
        answer.also_withheld = also_withheld(&share, &combined);
        if share.record_type == RecordType::ControlResult && !combined.withholds(Share::PHOTOS) {
            share.withheld.push(Share::WITH_PHOTOS.into());
        }
        GrantAnswer { agreement: Some(agreement.id.clone()), share: Some(share.into()), ..answer }
    }
}

/// Shows which records of an owner a member may receive now.
///
/// For each record type that is not shared, the response gives the reason.
#[utoipa::path(
    get, path = "/v1/grants", operation_id = "list_grants", tag = "agreements", params(GrantsParams),
    responses((status = 200, description = "One result for each record type", body = GrantsAnswer)),
)]
pub(crate) async fn grants(
    State(node): State<Arc<dyn NodePort>>,
    ApiQuery(params): ApiQuery<GrantsParams>,
) -> Result<Json<GrantsAnswer>, ApiError> {
    let agreements = read_all_agreements(&*node).await?;
    let annexes = Annexes::read(&*node).await?;
    let receiver = params.receiver.unwrap_or_else(|| node.member());
    super::filters::check_member(&*node, "owner", Some(&params.owner)).await?;
    super::filters::check_member(&*node, "receiver", Some(&receiver)).await?;
    let grant = |record_type: RecordType| {
        let request = Asked { owner: &params.owner, receiver: &receiver, record_type, facts: None };
        GrantAnswer::new(&agreements, &annexes, &request)
    };
    Ok(Json(GrantsAnswer { grants: FILEABLE_TYPES.map(grant).into() }))
}
