//! The check of a list of operators, and its proof.

use std::collections::BTreeSet;

use axum::{
    extract::State,
    http::{HeaderValue, header::CONTENT_TYPE},
    response::{IntoResponse, Response},
};
use precinto_member::{
    as_of::AsKnownExt,
    check::{Checked, RegisterReader},
    names::{Names, issuer_and_number},
    screening::{Screened, ScreenedEntry},
    withholdings::{
        extender::NameRequirement,
        grounds::discloses_grounds,
        release::{provable_removals, unrecorded_extension_error},
    },
};
use precinto_ports::codes;
use precinto_protocol::{
    aeo::{Scheme, verdict::Inquiry},
    hash::Hash,
    proof::list::{ListProof, ListRow, ListSubject, MAX_LIST_BYTES, MAX_LIST_ROWS},
};
use precinto_records::{MatchKind, RecordType};
use precinto_register::{CheckedEntry, Entry, Match, Part, Register};
use precinto_wire::{
    checks::{CheckAnswer, CheckRow, Conveyance},
    ledger::AsKnown,
};
use serde::Deserialize;
use utoipa::{IntoParams, ToSchema};

use crate::{
    access::{auth::Caller, read_audit::ReadAudit},
    answers::rows::{RowBuilder, audit_summary, authorizations_in_result, public_identifier},
    error::ApiError,
    http::{
        extract::{ApiJson, ApiQuery},
        incomplete::note_findings,
    },
    proofs::{self, ProofParam},
    routes::{
        common::{fields, times},
        records::check_reader,
    },
    state::AppState,
};

/// Maximum number of rows in one part of a list proof. Each part has its own proof bundle. If that
/// bundle is too large, the part's row count is halved until the bundle fits.
const ROWS_PER_PART: usize = 500;

/// A list of operators.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct CheckForm {
    /// 1 to 10,000 identifiers, authorization numbers or names, in any mixture. An identifier may
    /// have its register or country in front, as in `RUT 217770250014`. An entry may have several
    /// parts, as in `Lanas S.A., RUT 217770250014`.
    #[serde(default)]
    entries: Vec<String>,
    /// In place of `entries`: 1 to 10,000 rows of a manifest.
    #[serde(default)]
    rows: Vec<EntryForm>,
    /// Read every entry, or the `identifier` of every row, as an identifier of this scheme only.
    scheme: Option<String>,
    /// The supply chain role that the operators have in the consignments; default: any role.
    role: Option<String>,
    /// The AEO type that the benefit requires: `AEOC` or `AEOS`; default: any type.
    #[serde(rename = "type")]
    aeo_type: Option<String>,
    /// Effective time: a date (its last millisecond in UTC), an RFC 3339 time or Unix time in
    /// milliseconds. Default: the value of `known`, or now if `known` is also absent.
    date: Option<String>,
    /// Recorded time, in the same formats: only data that the ledger had recorded by this time is
    /// used. Default: all recorded data.
    known: Option<String>,
}

/// One operator, as a row of a manifest describes it. The row gets a decision only if all its parts
/// match the same operator.
#[derive(Default, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct EntryForm {
    /// The operator's identifier.
    identifier: String,
    /// The authorization number.
    number: String,
    /// The company's name.
    name: String,
    /// The operator's country: an ISO 3166-1 code, a name in English, Spanish, Portuguese or
    /// French, or both.
    country: String,
}

/// The format of the response.
#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct CheckParams {
    /// Return one proof file for the whole list. To prove an earlier response, pass its
    /// `effective_ms` as `date`, and its `known_ms` as `known`.
    #[param(inline)]
    proof: Option<ProofParam>,
    /// `true`: the proof also discloses the holder's legal name and the identifier that the entry
    /// contains. Both come from a private `aeo` record: the one for the authorization on which the
    /// entry's decision is based. Applies only with `proof`. Verifiers before release 0.4 refuse
    /// such a file.
    #[serde(default)]
    names: bool,
    /// `true`: add `findings` and `lookouts` to the rows. An entry can then also be a container's
    /// number, or one of the words `plate`, `vessel`, `seal` and `transport-document` with a value.
    /// A proof never contains findings.
    #[serde(default)]
    findings: bool,
}

/// Checks the status and the eligibility of up to 10,000 operators.
///
/// Every entry gets a row, even if it is unknown or invalid. The node stores no entry. The names in
/// the response are reported to their owners as reads.
#[utoipa::path(
    post, path = "/v1/aeo/check", operation_id = "check_list", tag = "aeo", params(CheckParams), request_body = CheckForm,
    responses(
        (status = 200, description = "The results, or their proof", content(
            (CheckAnswer = "application/json"), (Vec<u8> = "application/vnd.precinto.proof"),
        )),
    ),
)]
pub(crate) async fn check(
    State(state): State<AppState>,
    caller: Caller,
    audit: ReadAudit,
    ApiQuery(params): ApiQuery<CheckParams>,
    ApiJson(form): ApiJson<CheckForm>,
) -> Result<Response, ApiError> {
    let rows = form.rows.iter().map(|EntryForm { identifier, number, name, country }| Entry {
        identifier,
        number,
        name,
        country,
    });
    let entries: Vec<Entry<'_>> =
        form.entries.iter().map(|it| it.as_str().into()).chain(rows).collect();
    if entries.is_empty() {
        return Err(ApiError::field("entries", "at least one entry is required"));
    }
    if !form.entries.is_empty() && !form.rows.is_empty() {
        return Err(ApiError::field("rows", "cannot be combined with `entries`"));
    }
    if entries.len() > MAX_LIST_ROWS {
        let detail =
            format!("the list has {} entries, but the limit is {MAX_LIST_ROWS}", entries.len());
        return Err(
            ApiError::new(codes::TOO_MANY_ITEMS, detail).with_hint("Check the list in parts.")
        );
    }
    let scheme: Option<Scheme> = fields::parse_optional_enum("scheme", form.scheme.as_deref())?;
    let aeo_type = fields::parse_optional_enum("type", form.aeo_type.as_deref())?;
    let role = fields::parse_optional_enum("role", form.role.as_deref())?;
    let requested_times = times::parse_date_fields(form.date.as_deref(), form.known.as_deref())?;
    let _slot = state.check_slots.acquire().await;
    let party = state.node.member();
    let inquiry_at = |as_of: AsKnown| {
        let mut inquiry = Inquiry::new(party.clone(), as_of.times());
        inquiry.aeo_type = aeo_type;
        inquiry.role = role;
        inquiry
    };
    let checking = state.member.check(
        &caller,
        NameRequirement::Required,
        requested_times,
        &entries,
        |firms, entry| firms.check(*entry, scheme, &inquiry_at(firms.as_of)),
    );
    let Checked { reader, mut results, as_of, .. } = checking.await?;
    let inquiry = inquiry_at(as_of);
    let height = as_of.as_of.height;
    let (reader, confirmed_spellings) =
        state.member.spellings.apply(reader, &mut results, &inquiry).await?;
    let audit_details = audit_summary(results.iter().flat_map(authorizations_in_result));
    let texts = entries.iter().map(|it| it.text().to_owned());
    let texts: Vec<String> = texts.collect();
    if let Some(format) = params.proof {
        check_provable(&reader, &results, &inquiry)?;
        // A match through a private record reveals which operator the record describes. It
        // therefore counts as a read, even if the proof contains no names.
        let discloses_names = params.names && format != ProofParam::Bare;
        let private_matches = results
            .iter()
            .filter(|it| it.matched == Match::OtherIdentifier || it.evidence.contains(&Part::Name));
        let named_verdicts =
            results.iter().filter_map(|it| it.verdict.as_ref().filter(|_| discloses_names));
        let read_authorizations: Vec<_> = private_matches
            .flat_map(authorizations_in_result)
            .chain(named_verdicts.map(|it| &it.authorization))
            .cloned()
            .collect();
        let rows =
            texts.into_iter().zip(results).map(|it| proof_row(it, &reader.register)).collect();
        let (names, _) = reader.finish(read_authorizations.iter());
        audit.record(names.extend_audit_params(audit_details), height, None)?;
        let names = names.report_reads(&state.member, &caller).await?;
        let names = discloses_names.then_some(names);
        return prove(&state, format, inquiry, rows, &names.unwrap_or_default()).await;
    }
    let has_name_index = reader.names.is_some();
    let unnamed = reader.register.count_unnamed(reader.name_index());
    let (names, removals) = reader.finish(results.iter().flat_map(authorizations_in_result));
    audit.record(names.extend_audit_params(audit_details), height, results.len())?;
    let mut screened = Screened::default();
    if params.findings {
        check_reader(&caller, RecordType::ControlResult)?;
        screened = state.member.screen_entries(&caller, &texts, &results).await?;
    }
    let rows = RowBuilder {
        names: names.report_reads(&state.member, &caller).await?,
        removals,
        as_of: as_of.times(),
    };
    let eligible = results
        .iter()
        .filter(|result| result.verdict.as_ref().is_some_and(|verdict| verdict.is_due()))
        .count();
    let mut screened_entries = screened.results.into_iter();
    let row = |((entry, checked), confirmed): ((_, CheckedEntry), _)| {
        let ScreenedEntry { finding_count, roles, key, lookouts } =
            screened_entries.next().unwrap_or_default();
        let reading =
            key.map(|it| Conveyance { kind: it.kind.name().into(), value: it.value.into() });
        let is_container = |it: &Conveyance| it.kind == MatchKind::CONTAINER.name();
        CheckRow {
            entry,
            spelling: checked.confirmable_name.map(|it| it.spelling.to_hex()),
            result: rows.checked_answer(checked),
            findings: finding_count,
            finding_roles: roles.into_iter().collect(),
            container: reading.clone().filter(is_container).map(|it| it.value),
            conveyance: reading.filter(|it| !is_container(it)),
            lookouts,
            confirmed,
        }
    };
    let rows = texts.into_iter().zip(results).zip(confirmed_spellings).map(row).collect();
    let role = inquiry.role.map(|it| it.name().to_owned());
    let finding_gaps = note_findings(screened.gaps);
    let answer =
        CheckAnswer { rows, eligible, role, names: has_name_index, unnamed, finding_gaps, as_of };
    // Serializing a long list makes many small writes, which are faster into a `Vec` than into the
    // buffer of `axum::Json`.
    let body = serde_json::to_vec(&answer)
        .expect("the response serializes, because all its map keys are strings");
    Ok(([(CONTENT_TYPE, "application/json")], body).into_response())
}

/// Fails if the proof would show a withheld operator as eligible. That happens when this node has
/// extended a withholding to another operator of the same firm, but the ledger has not recorded
/// that extension yet.
fn check_provable(
    reader: &RegisterReader,
    results: &[CheckedEntry],
    inquiry: &Inquiry,
) -> Result<(), ApiError> {
    let removals = provable_removals(&reader.removals);
    for checked in results.iter().filter(|it| it.reason() == "withheld") {
        let Some(verdict) = &checked.verdict else { continue };
        let queried_tags = Vec::from_iter(checked.subjects.iter().map(|(tag, _)| *tag));
        let authorizations_for = |tag: &Hash| {
            reader.register.resolve_authorizations(*tag, &inquiry.party, inquiry.as_of)
        };
        let authorizations = match checked.matched {
            Match::Number => vec![verdict.authorization.clone()],
            _ => queried_tags.iter().flat_map(authorizations_for).collect(),
        };
        let provable_verdict =
            inquiry.verdict_for(&queried_tags, &authorizations, reader.register.mras(), &removals);
        if let Some(eligible_verdict) = provable_verdict.filter(|it| it.is_due()) {
            return Err(unrecorded_extension_error(&eligible_verdict.authorization).into());
        }
    }
    Ok(())
}

/// A row of a list proof, with the keys of the data that proves it.
struct ProofRow {
    row: ListRow,
    /// For each of the row's subjects that is an alias, the operators that the alias stands for.
    alias_targets: Vec<Hash>,
    /// The issuer and the number of the authorization on which the decision is based.
    deciding_authorization: Option<(String, String)>,
}

fn proof_row((entry, mut checked): (String, CheckedEntry), register: &Register) -> ProofRow {
    checked.subjects.append(&mut checked.branch_subjects);
    let deciding_authorization =
        checked.verdict.as_ref().map(|it| issuer_and_number(&it.authorization.authorization));
    let alias_targets =
        checked.subjects.iter().flat_map(|(tag, _)| register.alias_targets(tag)).collect();
    let matched_by_number = checked
        .verdict
        .filter(|_| checked.matched == Match::Number)
        .map(|it| it.authorization.authorization);
    let mut row = ListRow::default();
    row.entry = entry;
    row.matched = checked.matched.name().into();
    row.subjects = checked
        .subjects
        .into_iter()
        .map(|(tag, identifier)| ListSubject::new(tag, identifier.map(public_identifier)))
        .collect();
    // If the entry matched an authorization number, the row covers only that authorization, and not
    // the holder's other authorizations.
    row.only = matched_by_number.map(|it| (it.member, it.number));
    ProofRow { row, alias_targets, deciding_authorization }
}

/// The response header that warns that a proof contains sensitive data, such as the grounds of a
/// withholding.
const DISCLOSES_HEADER: &str = "precinto-discloses";

/// Responds with the proof of a list.
async fn prove(
    state: &AppState,
    format: ProofParam,
    inquiry: Inquiry,
    mut rows: Vec<ProofRow>,
    names: &Names,
) -> Result<Response, ApiError> {
    let mut list = ListProof::new(inquiry);
    let mut rows_per_part = ROWS_PER_PART;
    while !rows.is_empty() {
        let part = &rows[..rows_per_part.min(rows.len())];
        let tags: BTreeSet<Hash> =
            part.iter().flat_map(|it| &it.row.subjects).map(|it| it.tag).collect();
        let alias_targets = part.iter().flat_map(|it| it.alias_targets.iter().copied());
        let selection = proofs::list_check_claims(&tags, alias_targets);
        let count = part.len();
        let disclosed_entries: Vec<_> = part
            .iter()
            .filter_map(|it| Some((it.deciding_authorization.as_ref()?, &*it.row.entry)))
            .collect();
        match proofs::prove_with_details(
            &*state.node,
            format,
            selection,
            names.disclose(&state.member, disclosed_entries).await?,
        )
        .await
        {
            Ok((bundle, details)) => list.push_with_details(
                rows.drain(..count).map(|it| it.row).collect(),
                bundle,
                details,
            ),
            Err(error) if error.problem().code == codes::PROOF_TOO_LARGE && count > 1 => {
                rows_per_part = count / 2
            }
            Err(error) => return Err(error),
        }
    }
    let file = list.encode();
    if file.len() > MAX_LIST_BYTES {
        let detail = format!("the proof of this list exceeds {MAX_LIST_BYTES} bytes");
        return Err(
            ApiError::new(codes::PROOF_TOO_LARGE, detail).with_hint("Check the list in parts.")
        );
    }
    let mut response = proofs::file_response("list", file);
    if list.parts.iter().any(|it| discloses_grounds(&it.bundle)) {
        response
            .headers_mut()
            .insert(DISCLOSES_HEADER, HeaderValue::from_static("withholding-grounds"));
    }
    Ok(response)
}
