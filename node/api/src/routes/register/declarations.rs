//! The eligibility of the operators in declarations, for risk systems.

use axum::{Json, extract::State};
use precinto_member::{
    as_of::AsOfExt,
    check::{Checked, FirmChecker},
    notices::results::record_shown_findings,
    withholdings::extender::NameRequirement,
};
use precinto_ports::{codes, limits::INDEX_WAIT};
use precinto_protocol::aeo::{self, SupplyChainRole, verdict::Inquiry};
use precinto_records::{MAX_PROBLEMS, Problem, RecordType, parse_time, read_declaration};
use precinto_register::{CheckedEntry, FindingMatch, Shipment};
use precinto_wire::{
    checks::OperatorEligibility,
    findings::{FindingGaps, MatchedFinding},
};
use serde::{Deserialize, Serialize};
use serde_json::{Value, value::RawValue};
use utoipa::{IntoParams, ToSchema};

use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    answers::{
        records::FaultAnswer,
        results::finding_answer,
        rows::{RowBuilder, audit_summary, authorizations_in_result},
    },
    error::ApiError,
    http::extract::{ApiJson, ApiQuery},
    model::AsOf,
    routes::{
        analytics::scoring::{ScoreForm, read_list},
        records::check_reader,
        transactions::check_count,
    },
    state::AppState,
};

/// Maximum number of findings that the response lists for one declaration.
const MAX_FINDINGS: usize = 5;

/// The optional parts of the response.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct DeclarationsParams {
    /// `true`: add recent serious findings, from this member and its partners, to each declaration.
    /// They never change a status or an eligibility, and are reported to their owners as reads.
    #[serde(default)]
    findings: bool,
}

/// The eligibility of the operators in declarations.
#[derive(Serialize, ToSchema)]
pub(crate) struct DeclarationsEligibility {
    /// One result for each declaration, in the order of the request.
    declarations: Vec<DeclarationEligibility>,
    /// Number of declarations that were refused.
    refused: usize,
    #[serde(flatten)]
    finding_gaps: FindingGaps,
    #[serde(flatten)]
    as_of: AsOf,
}

/// The result for one declaration.
#[serde_with::skip_serializing_none]
#[derive(Default, Serialize, ToSchema)]
struct DeclarationEligibility {
    /// The declaration's reference; absent if the declaration was refused.
    reference: Option<String>,
    /// The time at which the declaration was accepted, Unix time in milliseconds. The results apply
    /// to this time.
    effective_ms: Option<u64>,
    /// One result for each operator, in the same order as in the declaration.
    operators: Vec<OperatorEligibility>,
    /// With `findings=true`: up to five serious findings. A finding matches if it is from the last
    /// 90 days and names the exporter or the importer, or is from the last 30 days and names the
    /// container. Findings with the same HS subheading come first, then the newest.
    findings: Option<Vec<MatchedFinding>>,
    /// With `findings=true`: the number of such findings, including those beyond five.
    total_findings: Option<usize>,
    /// The validation errors of a refused declaration.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    faults: Vec<FaultAnswer>,
    /// Invalid values that did not prevent the check. An invalid identifier matches nothing.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    warnings: Vec<FaultAnswer>,
}

/// A valid declaration with the results for its operators.
struct CheckedDeclaration {
    reference: String,
    /// The time of acceptance.
    effective_ms: u64,
    operators: Vec<CheckedOperator>,
}

struct CheckedOperator {
    /// The operator's role in the declaration.
    role: String,
    /// `None` if the role or the identifier's scheme cannot be checked.
    checked: Option<(SupplyChainRole, CheckedEntry)>,
}

fn operator_results(
    checked_declarations: &[Result<CheckedDeclaration, Vec<Problem>>],
) -> impl Iterator<Item = &CheckedEntry> {
    let operators = checked_declarations.iter().flatten().flat_map(|it| &it.operators);
    operators.filter_map(|it| Some(&it.checked.as_ref()?.1))
}

/// Checks the MRA eligibility of every operator in declarations, at the time of their acceptance.
///
/// The request body is the same as for `/v1/analytics/score`, but no model is needed. The scheme
/// `tin` also accepts a national tax number with its country in front, and the scheme `aeo` accepts
/// an authorization number. A declarant is checked as a broker, and a courier as a parcel operator.
/// An invalid identifier or code causes only `warnings`. After any other validation error, a
/// declaration in a list gets `faults`, and a single declaration is refused with `invalid-field`.
/// The node stores no declaration.
#[utoipa::path(
    post, path = "/v1/aeo/eligibility", operation_id = "check_declarations", tag = "aeo", params(DeclarationsParams), request_body = ScoreForm,
    responses((status = 200, description = "The results", body = DeclarationsEligibility)),
)]
pub(crate) async fn check(
    State(state): State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    ApiQuery(params): ApiQuery<DeclarationsParams>,
    ApiJson(body): ApiJson<Box<RawValue>>,
) -> Result<Json<DeclarationsEligibility>, ApiError> {
    let list = read_list(body.get())?;
    let is_single = list.is_none();
    let texts = list.unwrap_or_else(|| vec![body]);
    check_count(texts.len())?;
    let (parsed, warnings): (Vec<_>, Vec<_>) = texts.iter().map(|text| parse(text.get())).unzip();
    if let (true, Some(Err(faults))) = (is_single, parsed.first()) {
        let faults: Vec<String> = faults.iter().map(ToString::to_string).collect();
        return Err(ApiError::new(codes::INVALID_FIELD, faults.join("; ")));
    }
    let _slot = state.check_slots.acquire().await;
    let matches = match params.findings {
        true => Some(matching_findings(&state, &caller, &parsed).await?),
        false => None,
    };
    let (matches, incomplete_owners) = matches.unzip();
    let incomplete_owners = incomplete_owners.unwrap_or_default();
    let party = state.node.member();
    let checking = state.member.check(
        &caller,
        NameRequirement::Required,
        None,
        &parsed,
        |firms, declaration| {
            let declaration = declaration.as_ref().map_err(Clone::clone);
            declaration.map(|it| check_declaration(firms, it, &party))
        },
    );
    let Checked { reader, results: checked_declarations, as_of: known, .. } = checking.await?;
    let AsOf { height, time_ms, .. } = known.as_of;
    let shown_authorizations =
        || operator_results(&checked_declarations).flat_map(authorizations_in_result);
    let (names, removals) = reader.finish(shown_authorizations());
    let refused = checked_declarations.iter().filter(|it| it.is_err()).count();
    let shown_findings = matches
        .iter()
        .flatten()
        .flat_map(|(_, listed_matches)| listed_matches)
        .map(|it| it.finding.clone());
    let shown_findings = Vec::from_iter(shown_findings);
    let mut audit_details = names.extend_audit_params(audit_summary(shown_authorizations()));
    if params.findings {
        audit_details["findings"] = shown_findings.len().into();
    }
    audit.record(audit_details, height, checked_declarations.len() - refused)?;
    if !shown_findings.is_empty() {
        record_shown_findings(&state.member, &caller, shown_findings).await?;
    }
    let as_of = aeo::AsOf { effective_ms: time_ms, recorded_ms: time_ms };
    let mut rows =
        RowBuilder { names: names.report_reads(&state.member, &caller).await?, removals, as_of };
    let answer = |declaration: Result<CheckedDeclaration, Vec<Problem>>| match declaration {
        Err(faults) => DeclarationEligibility {
            faults: faults.into_iter().map(Into::into).collect(),
            ..Default::default()
        },
        Ok(CheckedDeclaration { reference, effective_ms, operators }) => {
            rows.as_of.effective_ms = effective_ms;
            let operator = |CheckedOperator { role, checked }| {
                let (checked_as, result) = checked
                    .map(|(checked_role, entry)| {
                        (checked_role.name().to_owned(), rows.checked_answer(entry))
                    })
                    .unzip();
                OperatorEligibility { role, checked_as, result }
            };
            let operators = operators.into_iter().map(operator).collect();
            DeclarationEligibility {
                reference: Some(reference),
                effective_ms: Some(effective_ms),
                operators,
                ..Default::default()
            }
        }
    };
    let mut declarations: Vec<_> = checked_declarations.into_iter().map(answer).collect();
    for (declaration, warnings) in declarations.iter_mut().zip(warnings) {
        declaration.warnings = warnings.into_iter().map(Into::into).collect();
    }
    let pairs = declarations.iter_mut().zip(matches.into_iter().flatten());
    for (declaration, (total, finding_matches)) in
        pairs.filter(|(declaration, _)| declaration.faults.is_empty())
    {
        let answer = |FindingMatch { finding, matched }| MatchedFinding {
            result: finding_answer(&finding),
            matched: matched.into_iter().map(str::to_owned).collect(),
        };
        declaration.findings = Some(finding_matches.into_iter().map(answer).collect());
        declaration.total_findings = Some(total);
    }
    Ok(Json(DeclarationsEligibility {
        declarations,
        refused,
        finding_gaps: state
            .member
            .findings
            .omitted_owners(params.findings, incomplete_owners)
            .await?,
        as_of: AsOf::new(&*state.node, height, time_ms),
    }))
}

/// Parses a declaration, and returns the result with its warnings. If every validation error
/// concerns only a single value, the declaration is accepted and the errors become warnings. For
/// example, one operator's invalid identifier cannot affect the results for the other operators.
fn parse(text: &str) -> (Result<Value, Vec<Problem>>, Vec<Problem>) {
    use precinto_records::Fault::{CheckDigit, EntryTwice, TooLong, UnknownCode, WrongForm};
    let affects_one_value = |error: &Problem| {
        [CheckDigit, EntryTwice, TooLong, UnknownCode, WrongForm].contains(&error.code)
            && !["", "/accepted", "/operators"].contains(&error.pointer.as_str())
    };
    match read_declaration(text.as_bytes()) {
        Err(faults) if faults.len() < MAX_PROBLEMS && faults.iter().all(affects_one_value) => {
            match serde_json::from_str(text) {
                Ok(declaration) => (Ok(declaration), faults),
                Err(_) => (Err(faults), Vec::new()),
            }
        }
        result => (result, Vec::new()),
    }
}

/// Returns, for each declaration, the number of matching findings and the first [`MAX_FINDINGS`] of
/// them. Also returns the members whose findings are incomplete at this node.
async fn matching_findings(
    state: &AppState,
    caller: &Caller,
    declarations: &[Result<Value, Vec<Problem>>],
) -> Result<(Vec<(usize, Vec<FindingMatch>)>, Vec<String>), ApiError> {
    check_reader(caller, RecordType::ControlResult)?;
    let lookup = state.member.findings.with_links(INDEX_WAIT, |index| {
        let match_declaration = |declaration: &Result<Value, _>| {
            let shipment = declaration.as_ref().map(Shipment::read).unwrap_or_default();
            let finding_matches =
                index.links.matching(&shipment, index.checker, index.party, index.now);
            (finding_matches.len(), finding_matches.into_iter().take(MAX_FINDINGS).collect())
        };
        (declarations.iter().map(match_declaration).collect(), index.findings.incomplete_owners())
    });
    Ok(lookup.await?)
}

/// Checks whether the operators of a valid declaration are eligible at the border of `party`.
fn check_declaration(
    firms: &mut FirmChecker<'_>,
    declaration: &Value,
    party: &str,
) -> CheckedDeclaration {
    let recorded_ms = firms.as_of.known_ms;
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let effective_ms = parse_time(&text(&declaration["accepted"]))
        .expect("schema validation has checked the time in `accepted`");
    let mut inquiry = Inquiry::new(party.into(), aeo::AsOf { effective_ms, recorded_ms });
    let operator = |operator: &Value| {
        let role = text(&operator["role"]);
        inquiry.role = match &*role {
            "declarant" => Some(SupplyChainRole::Broker),
            "courier" => Some(SupplyChainRole::ParcelOperator),
            other => other.parse().ok(),
        };
        let role_and_scheme = inquiry.role.zip(text(&operator["scheme"]).parse().ok());
        let checked = role_and_scheme.map(|(role, scheme)| {
            let identifier = text(&operator["value"]);
            (role, firms.check(identifier.as_str().into(), Some(scheme), &inquiry))
        });
        CheckedOperator { role, checked }
    };
    let operators =
        declaration["operators"].as_array().into_iter().flatten().map(operator).collect();
    CheckedDeclaration { reference: text(&declaration["reference"]), effective_ms, operators }
}
