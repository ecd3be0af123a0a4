//! The eligibility of the operators in declarations, for risk systems.

use axum::{Json, extract::State};
use precinto_member::{
    as_of::AsOfExt,
    check::Checked,
    notices::results::record_shown_findings,
    screening::{CheckedDeclaration, Screened},
};
use precinto_ports::limits::INDEX_WAIT;
use precinto_protocol::aeo;
use precinto_records::{Declaration, RecordType};
use precinto_wire::{
    checks::OperatorEligibility,
    findings::{FindingGaps, MatchedFinding},
    lookouts::MatchedLookout,
    screening::Screening,
};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use utoipa::{IntoParams, ToSchema};

use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    answers::{
        records::FaultAnswer,
        rows::{RowBuilder, audit_summary, authorizations_in_result},
        screening::{operator_answers, screening_answer},
    },
    error::ApiError,
    http::{
        extract::{ApiJson, ApiQuery},
        incomplete::note_findings,
    },
    model::AsOf,
    routes::{
        common::declarations::{Declarations, ScoreForm, refusal},
        records::check_reader,
    },
    state::AppState,
};

/// The optional parts of the response.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct DeclarationsParams {
    /// `true`: also screen each declaration, as `/v1/analytics/score` does. Findings never change a
    /// status or an eligibility, and are reported to their owners as reads.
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
    /// The declaration's reference; absent if the reference is invalid.
    reference: Option<String>,
    /// The time at which the declaration was accepted, Unix time in milliseconds. The results apply
    /// to this time.
    effective_ms: Option<u64>,
    /// One result for each operator, in the same order as in the declaration.
    operators: Vec<OperatorEligibility>,
    /// With `findings=true`: whether `findings`, `lookouts` or `withheld` has an entry.
    flagged: Option<bool>,
    /// With `findings=true`: up to five serious findings. A finding matches for 90 days after its
    /// control by a trader, a UCR, an MRN, a parcel, a plate or a transport document of the same
    /// issuer, and for 30 days by a container. Findings with the same HS subheading come first,
    /// then the newest.
    findings: Option<Vec<MatchedFinding>>,
    /// With `findings=true`: the number of such findings, including those beyond five.
    total_findings: Option<usize>,
    /// With `findings=true`: up to five serious findings that do not flag the declaration. They
    /// match only through a carrier, a courier, a declarant, a forwarder, a firm's name or a
    /// transport document's number (90 days), or through a vessel or a seal's number (30 days).
    related: Option<Vec<MatchedFinding>>,
    /// With `findings=true`: the number of such findings, including those beyond five.
    total_related: Option<usize>,
    /// With `findings=true`: this member's lookouts that apply to the declaration.
    lookouts: Option<Vec<MatchedLookout>>,
    /// With `findings=true`: the roles of the traders whose benefits this member withholds.
    withheld: Option<Vec<String>>,
    /// The validation errors of a refused declaration.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    faults: Vec<FaultAnswer>,
    /// Invalid values that did not prevent the check. An invalid identifier of a firm matches
    /// nothing. A container, a vessel and an air waybill match despite a wrong check digit.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    warnings: Vec<FaultAnswer>,
}

impl DeclarationEligibility {
    fn new(
        declaration: &Declaration,
        checked: Option<CheckedDeclaration>,
        rows: &mut RowBuilder,
    ) -> DeclarationEligibility {
        let reference = declaration.reference().map(str::to_owned);
        let problems = declaration.problems().into_iter().map(Into::into).collect();
        match checked {
            None => DeclarationEligibility { reference, faults: problems, ..Default::default() },
            Some(checked) => DeclarationEligibility {
                reference,
                effective_ms: Some(checked.effective_ms),
                operators: operator_answers(rows, checked),
                warnings: problems,
                ..Default::default()
            },
        }
    }

    fn add_screening(&mut self, screening: Screening) {
        self.flagged = Some(screening.flagged);
        self.findings = Some(screening.findings);
        self.total_findings = Some(screening.total_findings);
        self.related = Some(screening.related);
        self.total_related = Some(screening.total_related);
        self.lookouts = Some(screening.lookouts);
        self.withheld = Some(screening.withheld);
    }
}

/// Checks the MRA eligibility of every operator in declarations, at the time of their acceptance.
///
/// The request body is the same as for `/v1/analytics/score`, but no model is needed. The scheme
/// `tin` also accepts a national tax number with its country in front, and the scheme `aeo` accepts
/// an authorization number. A declarant is checked as a broker, and a courier as a parcel operator.
/// An invalid value causes only `warnings`. After an invalid time of acceptance or a wrong
/// structure, a declaration in a list gets `faults`, and a single declaration is refused with
/// `invalid-field`. The node stores no declaration.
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
    let Declarations { all: declarations, is_single } = Declarations::read(body).await?;
    if is_single && declarations[0].eligibility_time_ms().is_none() {
        return Err(refusal(&declarations[0].problems()));
    }
    let _slot = state.check_slots.acquire().await;
    let mut screened = Screened::default();
    if params.findings {
        check_reader(&caller, RecordType::ControlResult)?;
        screened = state.member.screen_declarations(INDEX_WAIT, &declarations).await?;
    }
    let Checked { reader, results: checked, as_of: known, .. } =
        state.member.check_declarations(&caller, &declarations).await?;
    screened.add_withholdings(&checked);
    let AsOf { height, time_ms, .. } = known.as_of;
    let shown_authorizations = || {
        let entries = checked.iter().flatten().flat_map(CheckedDeclaration::entries);
        entries.flat_map(authorizations_in_result)
    };
    let (names, removals) = reader.finish(shown_authorizations());
    let refused = checked.iter().filter(|it| it.is_none()).count();
    let listed = Vec::from_iter(screened.results.iter().flat_map(|it| it.listed_findings()));
    let mut audit_details = names.extend_audit_params(audit_summary(shown_authorizations()));
    if params.findings {
        audit_details["findings"] = listed.len().into();
    }
    audit.record(audit_details, height, checked.len() - refused)?;
    if !listed.is_empty() {
        record_shown_findings(&state.member, &caller, listed).await?;
    }
    let as_of = aeo::AsOf { effective_ms: time_ms, recorded_ms: time_ms };
    let mut rows =
        RowBuilder { names: names.report_reads(&state.member, &caller).await?, removals, as_of };
    let answers = declarations.iter().zip(checked);
    let answers = answers.map(|(it, checked)| DeclarationEligibility::new(it, checked, &mut rows));
    let mut declarations = Vec::from_iter(answers);
    for (answer, screened) in declarations.iter_mut().zip(screened.results) {
        answer.add_screening(screening_answer(screened));
    }
    Ok(Json(DeclarationsEligibility {
        declarations,
        refused,
        finding_gaps: note_findings(screened.gaps),
        as_of: AsOf::new(&*state.node, height, time_ms),
    }))
}
