//! Request bodies for authorizations, and their conversion to the contract's arguments.

use minicbor::Encode;
use precinto_member::lookup::Operator;
use precinto_ports::{NodePort, OfficerCall, codes};
use precinto_protocol::{
    aeo::{
        Action, Amend, AsOf, Authorization, CONTRACT, Certify, ChangeStatus, PublicIdentifier,
        Terms, query::NumberQuery,
    },
    cbor,
};
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::{Map, Value};
use utoipa::ToSchema;

use super::{
    consent::{encode_with_stored_consent, fill_in_stored_consent},
    fields::{self, parse_operator, verify_check_digit},
    guarding,
    queries::find_by_number,
};
use crate::{
    error::{ApiError, Cause},
    idempotency::{Completion, PreparedCall},
    model::ConsistencyParam,
    routes::common::{
        fields::{FieldError, date, hash, parse_enum, parse_enum_set},
        times::{self, TimeForm},
    },
};

/// Maximum length of a member's reference for its decision, in bytes.
const MAX_REFERENCE_BYTES: usize = 64;

/// An authorization to grant.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct CertifyForm {
    /// Scheme of the operator's identifier.
    #[schema(example = "uy-rut")]
    scheme: String,
    /// The operator's identifier. Spaces, hyphens, dots and slashes are ignored.
    #[schema(example = "21 403302 0011")]
    identifier: String,
    /// Whether to accept a Mexican tax number (RFC) with a wrong check digit. Some such numbers
    /// have been issued, but most are typing errors.
    #[serde(default)]
    accept_irregular_rfc: bool,
    /// An authorization number that the member has never used: 1 to 24 letters, digits and hyphens.
    /// Letters are stored in upper case, and spaces and slashes as hyphens.
    #[schema(example = "UY-OEC-0001")]
    number: String,
    /// AEO types: `AEOC` (customs simplifications), `AEOS` (security and safety), or both (`AEOF`).
    #[schema(example = json!(["AEOC"]))]
    types: Vec<String>,
    /// The operator's roles in the supply chain.
    #[schema(example = json!(["importer", "exporter"]))]
    roles: Vec<String>,
    /// First day (UTC) of validity.
    #[schema(format = Date, example = "2026-01-01")]
    valid_from: String,
    /// Last day (UTC) of validity. If absent, the authorization has no end date.
    #[schema(format = Date, example = "2028-12-31")]
    valid_until: Option<String>,
    /// Whether the holder consents to benefits abroad, and therefore to being identified there.
    #[serde(default)]
    consent: bool,
    /// Whether the member's law makes the identifier public. If false, the identifier is never
    /// written to the ledger.
    #[serde(default)]
    publish: bool,
    /// Commitment of the private record, 64 hexadecimal characters, if there is one.
    record: Option<String>,
}

impl CertifyForm {
    /// Validates the request body, and builds the contract call `certify`.
    pub(super) fn into_call(self, node: &dyn NodePort) -> Result<OfficerCall, ApiError> {
        let operator = parse_operator(node, &self.scheme, &self.identifier)?;
        if !self.accept_irregular_rfc {
            verify_check_digit(&operator)?;
        }
        let valid_from = date("valid_from", &self.valid_from)?;
        let raw_terms = RawTerms {
            types: self.types,
            roles: self.roles,
            valid_until: self.valid_until,
            consent: self.consent,
            record: self.record,
        };
        let number = fields::parse_number(&self.number)?;
        let tag = operator.tag;
        let terms = raw_terms.read(operator.into_public_identifier(self.publish))?;
        if terms.valid_until.is_some_and(|until| until < valid_from) {
            return Err(FieldError::new("valid_until", "must not be before valid_from")
                .because(Cause::EndsBeforeStart)
                .into());
        }
        Ok(aeo_call("certify", &Certify { operator: tag, number, valid_from, terms }))
    }
}

/// New terms for an authorization. Specify all terms, including those that do not change. The
/// exception is `consent`, which stays unchanged if you omit it.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct AmendForm {
    /// Scheme of the operator's identifier. Omit both `scheme` and `identifier` to select the
    /// authorization by `number` alone.
    #[schema(example = "uy-rut")]
    scheme: Option<String>,
    /// The operator's identifier. Spaces, hyphens, dots and slashes are ignored.
    #[schema(example = "21 403302 0011")]
    identifier: Option<String>,
    /// Authorization number.
    #[schema(example = "UY-OEC-0001")]
    number: String,
    /// AEO types: `AEOC` (customs simplifications), `AEOS` (security and safety), or both (`AEOF`).
    #[schema(example = json!(["AEOC", "AEOS"]))]
    types: Vec<String>,
    /// The operator's roles in the supply chain.
    #[schema(example = json!(["importer", "exporter"]))]
    roles: Vec<String>,
    /// Last day (UTC) of validity. If absent, the authorization has no end date.
    #[schema(format = Date, example = "2030-12-31")]
    valid_until: Option<String>,
    /// Whether the holder consents to benefits abroad, and therefore to being identified there. If
    /// absent, the consent stays unchanged. The request then fails with `later-amendment` if it
    /// would overwrite a change of the consent that takes effect later.
    consent: Option<bool>,
    /// Whether the member's law makes the identifier public. Default: false; without `scheme` and
    /// `identifier`, the published identifier stays unchanged.
    publish: Option<bool>,
    /// Commitment of the private record, 64 hexadecimal characters, if there is one.
    record: Option<String>,
    /// Effective time of the new terms. Default: now. If the amendment changes `valid_until`, and
    /// the old or the new date is in the past, the default is the end of the earlier of those two
    /// days.
    effective: Option<TimeForm>,
    /// To renew the authorization: the first day (UTC) of the new period, from which the terms
    /// apply. Earlier days keep their status. Cannot be combined with `effective`.
    #[schema(format = Date)]
    renew_from: Option<String>,
    /// To correct a mistyped first day: the right first day (UTC) of the latest period of validity.
    /// Cannot be combined with `effective` or `renew_from`.
    #[schema(format = Date)]
    correct_from: Option<String>,
    /// The version that the caller saw: see `/v1/aeo/numbers/{member}/{number}/versions`. If the
    /// authorization has another version, the request fails with `not-newest`.
    follows: Option<u32>,
    /// The terms that this amendment may overwrite, even if an amendment with a later effective
    /// time has set them: `types`, `roles`, `valid_until`, `consent`, `publish` or `record`. If
    /// this amendment would overwrite a term that such an amendment has set, and the term is not in
    /// this list, the request fails with `later-amendment`.
    #[serde(default)]
    overwrite: Vec<String>,
}

impl AmendForm {
    /// Validates the request body, and builds the contract call `amend`.
    pub(super) async fn into_call(self, node: &dyn NodePort) -> Result<PreparedCall, ApiError> {
        let operator = specified_operator(node, self.scheme, self.identifier)?;
        let number = fields::parse_number(&self.number)?;
        let effective_ms = times::parse_effective_ms(self.effective.as_ref())?;
        // An omitted `consent` keeps its stored value, whether that is true or false.
        let keeps_consent = self.consent.is_none();
        let (operator, identifier) = match operator {
            Some(operator) => {
                if keeps_consent {
                    catch_up(node, &number).await?;
                }
                (operator.tag, operator.into_public_identifier(self.publish == Some(true)))
            }
            None => {
                // Use a linearizable read. With stale terms, the amendment could republish an
                // identifier that was just removed.
                let consistency = ConsistencyParam::Linearizable;
                let authorization =
                    own_authorization(node, &number, effective_ms, consistency).await?;
                if self.publish == Some(true) && authorization.terms.identifier.is_none() {
                    let rule = "requires `scheme` and `identifier`, because the identifier is not published";
                    return Err(FieldError::new("publish", rule).into());
                }
                (
                    authorization.operator,
                    authorization.terms.identifier.filter(|_| self.publish != Some(false)),
                )
            }
        };
        let raw_terms = RawTerms {
            types: self.types,
            roles: self.roles,
            valid_until: self.valid_until,
            consent: self.consent.unwrap_or_default(),
            record: self.record,
        };
        let mut args = Amend { operator, number, effective_ms, terms: raw_terms.read(identifier)? };
        let mut guard = guarding::guard_for_version(self.follows);
        guard.renews_from = self.renew_from.map(|it| date("renew_from", &it)).transpose()?;
        guard.corrected_from = self.correct_from.map(|it| date("correct_from", &it)).transpose()?;
        let time_field_count =
            [guard.renews_from.is_some(), guard.corrected_from.is_some(), effective_ms.is_some()]
                .iter()
                .filter(|is_set| **is_set)
                .count();
        if time_field_count > 1 {
            return Err(FieldError::new(
                "effective",
                "only one of `effective`, `renew_from` and `correct_from` is possible",
            )
            .into());
        }
        if !self.overwrite.is_empty() {
            guard.overwrite = parse_enum_set("overwrite", &self.overwrite)?;
        }
        if keeps_consent {
            fill_in_stored_consent(node, &mut args, &guard).await?;
        }
        let call = guarding::amendment_call(node, args, guard, keeps_consent).await?;
        let keep_consent: Completion =
            |node, args| Box::pin(encode_with_stored_consent(node, args));
        Ok(PreparedCall { call, completion: keeps_consent.then_some(keep_consent) })
    }
}

/// Waits until this node has every committed change of an authorization. An unknown authorization
/// is not an error.
async fn catch_up(node: &dyn NodePort, number: &str) -> Result<(), ApiError> {
    match own_authorization(node, number, None, ConsistencyParam::Linearizable).await {
        Err(error) if error.problem().code != codes::UNKNOWN_AUTHORIZATION => Err(error),
        _ => Ok(()),
    }
}

/// Parses the operator's identifier; `None` if the request specifies only the authorization number.
fn specified_operator(
    node: &dyn NodePort,
    scheme: Option<String>,
    identifier: Option<String>,
) -> Result<Option<Operator>, FieldError> {
    match (scheme, identifier) {
        (Some(scheme), Some(identifier)) => parse_operator(node, &scheme, &identifier).map(Some),
        (None, None) => Ok(None),
        (Some(_), None) => Err(FieldError::new("identifier", "is required together with `scheme`")
            .because(Cause::Required)),
        (None, Some(_)) => Err(FieldError::new("scheme", "is required together with `identifier`")
            .because(Cause::Required)),
    }
}

/// Returns an authorization of the node's member, with its terms at an effective time (default:
/// now).
pub(super) async fn own_authorization(
    node: &dyn NodePort,
    number: &str,
    effective_ms: Option<u64>,
    consistency: ConsistencyParam,
) -> Result<Authorization, ApiError> {
    let as_of = effective_ms.map(|effective_ms| AsOf { effective_ms, recorded_ms: u64::MAX });
    let query = NumberQuery { member: node.member(), number: number.into(), as_of };
    Ok(find_by_number(node, query, consistency).await?.0.authorization)
}

/// The fields of [`Terms`] as the client sent them, before validation.
struct RawTerms {
    types: Vec<String>,
    roles: Vec<String>,
    valid_until: Option<String>,
    consent: bool,
    /// Commitment of the private record, in hexadecimal.
    record: Option<String>,
}

impl RawTerms {
    fn read(self, identifier: Option<PublicIdentifier>) -> Result<Terms, FieldError> {
        let valid_until = self.valid_until.as_deref();
        let record = self.record.as_deref();
        Ok(Terms {
            types: fields::parse_aeo_types(&self.types)?,
            roles: fields::parse_roles(&self.roles)?,
            valid_until: valid_until.map(|it| date("valid_until", it)).transpose()?,
            consent: self.consent,
            identifier,
            record: record.map(|it| hash("record", it)).transpose()?,
        })
    }
}

/// A change of an authorization's status.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ChangeForm {
    /// Scheme of the operator's identifier. Omit both `scheme` and `identifier` to select the
    /// authorization by `number` alone.
    #[schema(example = "uy-rut")]
    scheme: Option<String>,
    /// The operator's identifier. Spaces, hyphens, dots and slashes are ignored.
    #[schema(example = "21 403302 0011")]
    identifier: Option<String>,
    /// Authorization number.
    #[schema(example = "UY-OEC-0001")]
    number: String,
    /// Reason class: `holder-request`, `criteria`, `infringement`, `criminal-procedure`,
    /// `solvency`, `security`, `examination`, `restructuring`, `correction` or `false-information`.
    #[schema(example = "examination")]
    class: String,
    /// The member's own reference for its decision: up to 64 letters, digits, dots, slashes and
    /// hyphens. Must not contain personal data.
    #[serde(default)]
    #[schema(example = "RES-2026/114")]
    reference: String,
    /// Effective time of the change. Default: now. An annulment ignores this value and takes effect
    /// from the start of validity.
    effective: Option<TimeForm>,
    /// The version that the caller saw: see `/v1/aeo/numbers/{member}/{number}/versions`. If the
    /// authorization has another version, the request fails with `not-newest`.
    follows: Option<u32>,
    /// For a revocation: also suspend the authorization from the effective time, so that it is not
    /// in force while the proposal awaits approval.
    #[serde(default)]
    suspend: bool,
}

impl ChangeForm {
    /// Validates the request body, and builds the contract call for `action`.
    pub(super) async fn into_call(
        self,
        node: &dyn NodePort,
        action: Action,
    ) -> Result<OfficerCall, ApiError> {
        let operator = specified_operator(node, self.scheme, self.identifier)?;
        let number = fields::parse_number(&self.number)?;
        let operator = match operator {
            Some(operator) => operator.tag,
            None => own_authorization(node, &number, None, ConsistencyParam::Local).await?.operator,
        };
        let args = ChangeStatus {
            operator,
            number,
            effective_ms: times::parse_effective_ms(self.effective.as_ref())?,
            class: parse_enum("class", &self.class)?,
            reference: validate_reference(self.reference)?,
        };
        if self.suspend && action != Action::Revoke {
            return Err(FieldError::new("suspend", "applies only to a revocation").into());
        }
        let mut guard = guarding::guard_for_version(self.follows);
        guard.suspends = self.suspend.then_some(true);
        guarding::status_change_call(node, action, args, guard).await
    }
}

/// Validates a member's reference for its decision.
fn validate_reference(text: String) -> Result<String, FieldError> {
    let allowed = |b: u8| b.is_ascii_alphanumeric() || matches!(b, b'.' | b'/' | b'-');
    if text.len() <= MAX_REFERENCE_BYTES && text.bytes().all(allowed) {
        return Ok(text);
    }
    let rule = format!(
        "must have at most {MAX_REFERENCE_BYTES} letters, digits, dots, slashes and hyphens"
    );
    Err(FieldError::new("reference", rule))
}

/// A row of a batch: an action, and the request body of the single operation for that action.
#[derive(ToSchema)]
#[serde(tag = "action", rename_all = "kebab-case")]
#[expect(dead_code, reason = "only describes the rows of a batch in the OpenAPI document")]
pub(crate) enum BatchRow {
    Certify(CertifyForm),
    Amend(AmendForm),
    Suspend(ChangeForm),
    Reinstate(ChangeForm),
    Withdraw(ChangeForm),
    Revoke(ChangeForm),
    Annul(ChangeForm),
}

/// Builds the contract call for a row of a batch. Each row is parsed separately, so a malformed row
/// does not fail the whole request.
pub(in crate::routes) async fn read_row(
    node: &dyn NodePort,
    row: Value,
) -> Result<PreparedCall, ApiError> {
    let Value::Object(mut row) = row else {
        return Err(FieldError::new("row", "expected an object").into());
    };
    let action = match row.remove("action") {
        None => Action::Certify,
        Some(Value::String(name)) => parse_enum("action", &name)?,
        Some(_) => return Err(FieldError::new("action", "expected a string").into()),
    };
    match action {
        Action::Certify => parse_form::<CertifyForm>(row)?.into_call(node).map(Into::into),
        Action::Amend => parse_form::<AmendForm>(row)?.into_call(node).await,
        Action::Suspend | Action::Reinstate | Action::Revoke | Action::Withdraw | Action::Annul => {
            parse_form::<ChangeForm>(row)?.into_call(node, action).await.map(Into::into)
        }
    }
}

fn parse_form<T: DeserializeOwned>(row: Map<String, Value>) -> Result<T, FieldError> {
    serde_json::from_value(Value::Object(row))
        .map_err(|error| FieldError::new("row", error.to_string()))
}

/// Builds a call of the `aeo` contract.
pub(super) fn aeo_call<T: Encode<()>>(method: &str, args: &T) -> OfficerCall {
    OfficerCall { contract: CONTRACT.into(), method: method.into(), args: cbor::encode(args) }
}
