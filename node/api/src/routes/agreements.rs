//! Agreements on sharing records, and the access that they grant.

use std::{collections::BTreeSet, str::FromStr, sync::Arc};

use axum::{Json, extract::State};
use precinto_member::clock::now_ms;
use precinto_ports::{NodePort, OfficerCall, codes};
use precinto_protocol::{
    agreements::{
        Agreement, AgreementPage, AgreementQuery, Asked, CONTRACT, Change, Grant, ListQuery, Party,
        Propose, Purpose, Share, Terms, binds_all, granted,
    },
    cbor,
    commitment::RecordType,
    identity::Role,
    names::UnknownName,
};
use precinto_records::{FILEABLE_TYPES, Schema};
use precinto_register::ALERT_PURPOSES;
use precinto_wire::agreements::TermChange;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use super::{
    agreement_changes::changes,
    common::{
        calls::{CommandResult, Submitted, query_contract, submit_and_wait},
        fields::{FieldError, check_text_length, date, hash, parse_enum, parse_enum_set},
    },
};
use crate::{
    access::auth::Caller,
    error::ApiError,
    http::extract::{ApiJson, ApiPath, ApiQuery},
    model::{ConsistencyParam, WaitParams},
};

/// The role in which a member concludes, suspends and leaves agreements.
const ROLE: Role = Role::Supervisor;

/// Number of agreements that one query of the contract returns.
const PAGE_SIZE: u32 = 100;

/// The terms of an agreement. The terms are immutable: different terms require a new agreement.
#[serde_with::skip_serializing_none]
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct TermsForm {
    /// The records that each party shares with the other parties. May be empty if `text` is set:
    /// the parties then approve only that text, such as the plan of a federated training run.
    shares: Vec<ShareForm>,
    /// Permitted purposes of use: `mutual-recognition`, `risk-model-training`, `operator-training`,
    /// `joint-operation`.
    #[schema(example = json!(["risk-model-training"]))]
    purposes: Vec<String>,
    /// First day (UTC) of validity.
    #[schema(format = Date, example = "2026-01-01")]
    valid_from: String,
    /// Last day (UTC) of validity; absent if the agreement has no end date.
    #[schema(format = Date)]
    #[serde(default)]
    valid_until: Option<String>,
    /// SHA-256 of the legal text, 64 hexadecimal characters.
    #[serde(default)]
    text: Option<String>,
    /// Retention period at a receiver, in days after the record was recorded. If absent, a receiver
    /// retains the record for as long as the owner allows.
    #[serde(default)]
    keep_days: Option<u32>,
    /// Id of an agreement that this agreement replaces between the parties that sign the new one.
    #[serde(default)]
    replaces: Option<String>,
    /// Rule for onward transfer of records by a receiver: `with-consent` (allowed with the owner's
    /// consent) or `national-authorities` (allowed to other authorities of the receiver's country).
    /// If absent, onward transfer is not allowed.
    #[serde(default)]
    onward: Option<String>,
    /// Whether each party needs four-eyes approval: one supervisor initials the agreement, and
    /// another supervisor signs within seven days.
    #[serde(default)]
    two_persons: bool,
}

/// The rule for sharing records of one type.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ShareForm {
    /// Record type: `aeo`, `control-result` or `reference-data`.
    #[serde(rename = "type")]
    #[schema(example = "control-result")]
    record_type: String,
    /// Fields that are not shared, as JSON pointers. A pointer includes all nested fields, and `*`
    /// matches every entry of an array.
    #[serde(default)]
    #[schema(example = json!(["/author", "/lines/*/value"]))]
    withheld: Vec<String>,
    /// Whether the photos of control results are shared. Photos are withheld unless this is `true`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    photos: bool,
    /// Only control results for goods in these HS chapters. If empty, all chapters.
    #[serde(default)]
    chapters: Vec<u8>,
    /// Only records with an irregularity in one of these categories. If empty, all records.
    #[serde(default)]
    categories: Vec<String>,
    /// Only details of operators with an authorization of one of these types. If empty, all types.
    #[serde(default)]
    #[schema(example = json!(["AEOS"]))]
    aeo_types: Vec<String>,
    /// Only details of operators with an authorization for one of these roles. If empty, all roles.
    #[serde(default)]
    aeo_roles: Vec<String>,
}

/// An agreement to propose.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct AgreementForm {
    /// A new id: 1 to 32 lower-case letters, digits and hyphens.
    #[schema(example = "seizures-2026")]
    id: String,
    /// Member ids of two or more parties, including this node's member.
    #[schema(example = json!(["br-rfb", "uy-dna"]))]
    parties: Vec<String>,
    terms: TermsForm,
}

impl AgreementForm {
    fn read(self) -> Result<Propose, FieldError> {
        let parties: BTreeSet<String> = self.parties.into_iter().collect();
        let id = check_text_length("id", &self.id)?.into();
        Ok(Propose { id, parties: parties.into_iter().collect(), terms: self.terms.read()? })
    }
}

impl TermsForm {
    fn read(self) -> Result<Terms, FieldError> {
        let shares = self.shares.into_iter().map(ShareForm::read);
        let mut shares = shares.collect::<Result<Vec<_>, _>>()?;
        shares.sort_by_key(|share| share.record_type);
        let until = self.valid_until.as_deref();
        let text = self.text.as_deref();
        Ok(Terms {
            shares,
            purposes: parse_enum_set::<Purpose>("purposes", &self.purposes)?,
            valid_from: date("valid_from", &self.valid_from)?,
            valid_until: until.map(|it| date("valid_until", it)).transpose()?,
            text: text.map(|it| hash("text", it)).transpose()?,
            keep_days: self.keep_days,
            replaces: self.replaces,
            onward: self.onward.map(|it| parse_enum("onward", &it)).transpose()?,
            two_persons: self.two_persons.then_some(true),
        })
    }
}

impl ShareForm {
    fn read(self) -> Result<Share, FieldError> {
        let record_type = parse_enum::<RecordType>("type", &self.record_type)?;
        if !FILEABLE_TYPES.contains(&record_type) {
            let known = FILEABLE_TYPES.map(RecordType::name).join(", ");
            return Err(FieldError::new("type", format!("must be one of {known}")));
        }
        // Refuse unknown fields, because a misspelled pointer would silently withhold nothing.
        let schema = Schema::newest(record_type);
        if let Some(unknown) = self.withheld.iter().find(|it| !schema.has_field(it)) {
            let rule = format!(
                "{unknown:?} is not a field of {record_type}; expected a path such as /author or /lines/*/hs"
            );
            return Err(FieldError::new("withheld", rule));
        }
        let mut withheld = BTreeSet::from_iter(self.withheld);
        if self.photos {
            if record_type != RecordType::ControlResult || withheld.contains(Share::PHOTOS) {
                return Err(FieldError::new(
                    "photos",
                    "needs a share of control results that does not withhold /photos",
                ));
            }
            // This entry withholds nothing: it is a marker which records that photos are shared.
            withheld.insert(Share::WITH_PHOTOS.into());
        }
        Ok(Share {
            record_type,
            withheld: withheld.into_iter().collect(),
            chapters: BTreeSet::from_iter(self.chapters).into_iter().collect(),
            categories: parse_filter("categories", &self.categories)?,
            aeo_types: parse_filter("aeo_types", &self.aeo_types)?,
            aeo_roles: parse_filter("aeo_roles", &self.aeo_roles)?,
        })
    }
}

/// Parses one filter list of a sharing rule, such as its categories. An empty list means no
/// restriction.
fn parse_filter<T: FromStr<Err = UnknownName> + Ord>(
    field: &'static str,
    names: &[String],
) -> Result<Vec<T>, FieldError> {
    if names.is_empty() { Ok(Vec::new()) } else { parse_enum_set(field, names) }
}

impl From<Terms> for TermsForm {
    fn from(terms: Terms) -> TermsForm {
        TermsForm {
            shares: terms.shares.into_iter().map(ShareForm::from).collect(),
            purposes: terms.purposes.iter().map(ToString::to_string).collect(),
            valid_from: terms.valid_from.to_string(),
            valid_until: terms.valid_until.map(|day| day.to_string()),
            text: terms.text.map(|hash| hash.to_hex()),
            keep_days: terms.keep_days,
            replaces: terms.replaces,
            onward: terms.onward.map(|it| it.to_string()),
            two_persons: terms.two_persons == Some(true),
        }
    }
}

impl From<Share> for ShareForm {
    fn from(mut share: Share) -> ShareForm {
        let photos = share.take_photos();
        let Share { record_type, withheld, chapters, categories, aeo_types, aeo_roles } = share;
        ShareForm {
            record_type: record_type.to_string(),
            withheld,
            photos,
            chapters,
            categories: categories.iter().map(ToString::to_string).collect(),
            aeo_types: aeo_types.iter().map(ToString::to_string).collect(),
            aeo_roles: aeo_roles.iter().map(ToString::to_string).collect(),
        }
    }
}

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
    let proposal = form.read()?;
    super::filters::check_parties(&*node, &proposal.parties).await?;
    submit_and_wait(&*node, supervisor, &wait, call("propose", &proposal)).await
}

/// Signs, suspends, resumes or leaves an agreement for the caller's member.
///
/// The change takes effect immediately. Requires the role `supervisor`.
#[utoipa::path(
    post, path = "/v1/agreements/{id}/{change}", operation_id = "change_agreement", tag = "agreements",
    params(
        ("id" = String, Path, description = "Id of the agreement"),
        ("change" = String, Path, description = "Action: `sign`, `suspend`, `resume` or `leave` (permanent)"),
        WaitParams,
    ),
    responses(Submitted),
)]
pub(crate) async fn change(
    State(node): State<Arc<dyn NodePort>>,
    caller: Caller,
    ApiPath((id, change)): ApiPath<(String, String)>,
    ApiQuery(wait): ApiQuery<WaitParams>,
) -> CommandResult {
    let supervisor = caller.acting_as(ROLE, &node.channel())?;
    if !["sign", "suspend", "resume", "leave"].contains(&change.as_str()) {
        return Err(ApiError::parameter("change", "must be one of sign, suspend, resume, leave"));
    }
    let id = check_text_length("id", &id).map_err(FieldError::into_parameter_error)?.into();
    submit_and_wait(&*node, supervisor, &wait, call(&change, &Change { id })).await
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
    fn new(agreement: Agreement, all_agreements: &[Agreement]) -> AgreementAnswer {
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
        AgreementAnswer {
            permits_flags: shares_results.then_some(permits_flags),
            changes: replaced.map(|old| changes(old, &parties, &agreement.terms)),
            among_all: binds_all(all_agreements, &agreement, now_ms())
                .map_or_else(|obstacle| obstacle.name(), |()| "in-force"),
            id: agreement.id,
            terms: agreement.terms.into(),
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
    let agreements =
        all_agreements.iter().map(|it| AgreementAnswer::new(it.clone(), &all_agreements)).collect();
    Ok(Json(AgreementsAnswer { agreements }))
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
    Ok(Json(AgreementAnswer::new(agreement, &read_all_agreements(&*node).await?)))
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
    let terms = form.terms.read()?;
    let old = read_all_agreements(&*node)
        .await?
        .into_iter()
        .find(|it| it.id == id)
        .ok_or_else(|| unknown_agreement(id))?;
    Ok(Json(TermChanges { changes: changes(&old, &form.parties, &terms) }))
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
    /// The agreement's sharing rule for this record type.
    share: Option<ShareForm>,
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
    let receiver = params.receiver.unwrap_or_else(|| node.member());
    super::filters::check_member(&*node, "owner", Some(&params.owner)).await?;
    super::filters::check_member(&*node, "receiver", Some(&receiver)).await?;
    let grant = |record_type: RecordType| {
        let request = Asked { owner: &params.owner, receiver: &receiver, record_type, facts: None };
        let decision = granted(&agreements, &request, now_ms());
        let (agreement, share) = match decision {
            Ok(Grant { agreement, share }) => {
                (Some(agreement.id.clone()), Some(share.clone().into()))
            }
            Err(_) => (None, None),
        };
        let reason = decision.map_or_else(|obstacle| obstacle.name(), |_| "granted");
        GrantAnswer { record_type: record_type.name(), reason, agreement, share }
    };
    Ok(Json(GrantsAnswer { grants: FILEABLE_TYPES.map(grant).into() }))
}
