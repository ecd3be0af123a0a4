//! The parameters of a record search, and their conversion to search terms.
//!
//! To add a search term (see `node/records/src/terms.rs`), handle it in `coded_terms` if its value
//! may appear in the audit trail, and otherwise in `add_texts`. Then list the record types that
//! support it in `check_fields`.

use precinto_import::{codes_named, country};
use precinto_protocol::records::{Category, Finding, RecordId};
use precinto_records::{CodeList, CodedField, MatchKind, RecordType, Terms};
use serde::Deserialize;
use utoipa::IntoParams;

use super::search::parse_parameter;
use crate::{
    error::{ApiError, Cause},
    routes::{
        common::fields::read_limit,
        filters::{check_known, unknown_value_message},
    },
};

/// Maximum page size of a list of outlines, which have no documents.
pub(super) const MAX_OUTLINES: u32 = 1000;

/// The code lists whose entries can be searched by name. Each list is paired with the field that
/// uses its codes.
pub(super) const NAMED_CODE_LISTS: [(&str, CodedField); 3] = [
    ("transport-modes", CodedField::TransportMode),
    ("drug-types", CodedField::Drug),
    ("concealment-methods", CodedField::Concealment),
];

/// The filters and the pagination of a search for records. All specified filters must match.
#[derive(Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct FindParams {
    /// Only records that this member owns. Default: all records at this node, including those
    /// received under agreements.
    pub(super) member: Option<String>,
    /// The administration's own reference.
    pub(super) reference: Option<String>,
    /// A scheme followed by an identifier. The identifier belongs to a consignment
    /// (`container CSQU3054383`, `mrn ...`, `ucr ...`, `parcel ...`) or, in control results and
    /// operator details, to an operator (`uy-rut ...`). Separate several operators with commas to
    /// find the records that mention any of them. A search for an operator also covers its
    /// equivalent TIN or tax number, its head office and its branches. For control results, it also
    /// covers the aliases and other identifiers that the node knows. Control results and scans are
    /// also found by `plate SBA 1234`, `vessel` with an IMO number or a name, `seal ...` and
    /// `transport-document ...`. Control results are found by `name ...`, for a firm that they know
    /// only by name.
    pub(super) identifier: Option<String>,
    /// Commodity code: 2, 4 or 6 digits.
    pub(super) hs: Option<String>,
    /// Only records with this finding: `conforming`, `minor`, `discrepancy` or `not-verified`.
    pub(super) finding: Option<String>,
    /// Code of a type of irregularity, such as `drugs`.
    pub(super) irregularity: Option<String>,
    /// Category of irregularities, such as `narcotics`.
    pub(super) category: Option<String>,
    /// A country anywhere on the route of a control result. Specify a code, or a name in English,
    /// Spanish, French or Portuguese. Codes and names are also accepted by `departure`,
    /// `destination`, `origin`, `transport_mode`, `drug` and `concealment`.
    country: Option<String>,
    /// Country of dispatch.
    departure: Option<String>,
    /// Country of destination.
    destination: Option<String>,
    /// A declared country of origin.
    origin: Option<String>,
    /// Place of the control (UN/LOCODE), such as `UYMVD`.
    place: Option<String>,
    /// Mode of transport, such as `1` or `sea`.
    transport_mode: Option<String>,
    /// A drug that was found, such as `cocaine`.
    drug: Option<String>,
    /// A method of concealment, such as `reefer-unit`.
    concealment: Option<String>,
    /// Id of the result that prompted the control.
    prompted_by: Option<String>,
    /// Words to search for in descriptions and remarks. In control results, the words also match
    /// coded fields. Countries, means of transport, irregularities, drugs, methods of concealment
    /// and the places of the table `places` match by name. Countries and places also match by code.
    pub(super) text: Option<String>,
    /// Earliest time of the control or image, not of its recording: a date (UTC), an RFC 3339 time
    /// or Unix time in milliseconds.
    pub(super) from: Option<String>,
    /// Latest time of the control or image, in the same formats as `from`. A date means the end of
    /// that day.
    pub(super) until: Option<String>,
    /// Only this member's records, and partners' records that an agreement in force shares for this
    /// purpose, such as `risk-model-training`. Fields that this agreement withholds are removed.
    pub(super) purpose: Option<String>,
    /// Only records that were filed, corrected, withdrawn or received since this point: the
    /// `resume` value of an earlier response, a date or a time. Records come in no particular
    /// order. If a record comes without a document, drop your copy: the record was erased, or its
    /// corrected version no longer matches or is no longer shared. No filter except `member`
    /// applies to erased records.
    pub(super) changed_since: Option<String>,
    /// Pagination cursor: `next` from the previous page. Omit for the first page.
    pub(super) cursor: Option<String>,
    /// `true`: omit the documents except for `reference` and `happened`, for example to show a
    /// list. Reads are then reported to the owners only if the search uses an operator's
    /// identifier, `text`, or one of the filters listed from `country` to `prompted_by`. The
    /// outline of a control result includes `subject` if this member owns the result, or if the
    /// read is reported.
    #[serde(default)]
    pub(super) outline: bool,
    /// With `outline`: `true` adds `subject` to partners' control results too, and reports the
    /// reads.
    #[serde(default)]
    pub(super) subjects: bool,
    /// Whether to list withdrawn records, which have the field `withdrawn`. Default: `false` with
    /// `finding`, `irregularity`, `category`, `drug`, `concealment` or `purpose`, and otherwise
    /// `true`. `changed_since` always lists withdrawals.
    pub(super) withdrawn: Option<bool>,
    /// `true`: list the oldest record first. Repeat this parameter with `cursor`.
    #[serde(default)]
    pub(super) oldest_first: bool,
    /// `true`: add `total`. The node reads up to 10,000 matching records for this, so request it
    /// only with the first page.
    #[serde(default)]
    pub(super) total: bool,
    /// For models: `true` also lists external models. A search by `reference` always finds them.
    #[serde(default)]
    pub(super) external: bool,
    /// Maximum page size: up to 100, default 50. With `outline`, up to 1000.
    pub(super) limit: Option<u32>,
}

impl FindParams {
    pub(super) fn limit(&self) -> Result<u32, ApiError> {
        match self.limit {
            Some(limit @ 1..=MAX_OUTLINES) if self.outline => Ok(limit),
            Some(_) if self.outline => {
                Err(ApiError::parameter("limit", format!("must be between 1 and {MAX_OUTLINES}")))
            }
            limit => read_limit(limit),
        }
    }

    /// Refuses a filter on a field that records of this type do not have.
    pub(super) fn check_fields(
        &self,
        record_type: RecordType,
        by_operator: bool,
        private_kind: Option<MatchKind>,
    ) -> Result<(), ApiError> {
        use RecordType::{Aeo, ControlResult, Document, ReferenceData};
        let has_operators = matches!(record_type, ControlResult | Aeo);
        let has_irregularities = matches!(record_type, ControlResult | ReferenceData);
        let has_goods = has_irregularities || record_type == Document;
        // `by_operator` is true if the filter `identifier` names operators, not a consignment.
        let identifiers = match private_kind {
            Some(MatchKind::Name) => (record_type == ControlResult, "firms known only by name"),
            Some(_) => (has_irregularities, "plates, vessels, seals or transport documents"),
            None if by_operator => (has_operators, "operator identifiers"),
            None => (has_goods, "consignment identifiers"),
        };
        for (name, value, (has_field, field)) in [
            ("identifier", &self.identifier, identifiers),
            ("hs", &self.hs, (has_goods, "commodity codes")),
            ("finding", &self.finding, (record_type == ControlResult, "finding")),
            ("irregularity", &self.irregularity, (has_irregularities, "irregularities")),
            ("category", &self.category, (has_irregularities, "irregularities")),
            ("from", &self.from, (record_type != Aeo, "date")),
            ("until", &self.until, (record_type != Aeo, "date")),
        ] {
            if value.is_some() && !has_field {
                return Err(ApiError::parameter(
                    name,
                    format!("{record_type} records have no {field}"),
                ));
            }
        }
        match self.first_control_result_filter() {
            Some(name) if record_type != ControlResult => {
                Err(ApiError::parameter(name, "applies only to control results"))
            }
            _ => Ok(()),
        }
    }

    /// Returns the name of the first specified filter that applies only to control results.
    pub(super) fn first_control_result_filter(&self) -> Option<&'static str> {
        let filters = [
            ("country", &self.country),
            ("departure", &self.departure),
            ("destination", &self.destination),
            ("origin", &self.origin),
            ("place", &self.place),
            ("transport_mode", &self.transport_mode),
            ("drug", &self.drug),
            ("concealment", &self.concealment),
            ("prompted_by", &self.prompted_by),
        ];
        filters.into_iter().find(|(_, value)| value.is_some()).map(|(name, _)| name)
    }

    /// Whether the search filters by what a control found, or by purpose. Such a search omits
    /// withdrawn records by default.
    pub(super) fn is_for_findings(&self) -> bool {
        let filters = [
            &self.finding,
            &self.irregularity,
            &self.category,
            &self.drug,
            &self.concealment,
            &self.purpose,
        ];
        filters.iter().any(|it| it.is_some())
    }

    /// Returns the code of the country that must appear somewhere on the consignment's route.
    pub(super) fn country(&self) -> Result<Option<&'static str>, ApiError> {
        read_country("country", &self.country)
    }

    /// Adds the search terms for `reference` and `place`. These values may identify a person, so
    /// they stay out of the audit trail.
    pub(super) fn add_texts(&self, terms: &mut Terms) -> Result<(), ApiError> {
        if let Some(reference) = &self.reference {
            if reference.is_empty() {
                return Err(ApiError::parameter("reference", "must not be empty"));
            }
            terms.add_reference(reference);
        }
        if let Some(place) = &self.place {
            let rule = "must be a UN/LOCODE: two letters of a country and three letters or digits, such as UYMVD";
            let code = read_place(&place.replace(' ', ""))
                .ok_or_else(|| ApiError::parameter("place", rule))?;
            terms.add_coded_field(CodedField::Place, &code);
        }
        Ok(())
    }

    /// Returns the filters whose values come from fixed lists. The audit trail records only these.
    pub(super) fn coded_terms(&self) -> Result<Terms, ApiError> {
        let mut terms = Terms::default();
        if let Some(member) = &self.member {
            terms.add_member(member);
        }
        if let Some(code) = &self.hs {
            if ![2, 4, 6].contains(&code.len()) || !code.bytes().all(|it| it.is_ascii_digit()) {
                let rule = "must be 2, 4 or 6 digits, without dots";
                return Err(ApiError::parameter("hs", rule).with_cause(Cause::BadHsCode));
            }
            if !CodeList::named("hs-chapters").codes.iter().any(|it| code.starts_with(&it.code)) {
                let cause = format!("the Harmonized System has no chapter {}", &code[..2]);
                return Err(ApiError::parameter("hs", cause).with_cause(Cause::UnknownValue));
            }
            terms.add_hs(code);
        }
        if let Some(finding) = &self.finding {
            terms.add_finding(parse_parameter::<Finding>("finding", finding)?);
        }
        if let Some(category) = &self.category {
            terms.add_category(parse_parameter::<Category>("category", category)?);
        }
        if let Some(code) = &self.irregularity {
            let mut list = CodeList::named("irregularity-types").codes;
            list.retain(|it| self.category.is_none() || it.category == self.category);
            let codes: Vec<_> = list.into_iter().map(|it| it.code).collect();
            let expected = match &self.category {
                Some(category) => format!("an irregularity of the category {category}"),
                None => "in the code list irregularity-types".into(),
            };
            check_known("irregularity", code, &expected, &codes)?;
            terms.add_irregularity(code);
        }
        terms.add_route(
            read_country("departure", &self.departure)?,
            read_country("destination", &self.destination)?,
        );
        if let Some(country) = self.country()? {
            terms.require_any_of(Terms::queries_for_route_through(country));
        }
        if let Some(country) = read_country("origin", &self.origin)? {
            terms.add_coded_field(CodedField::Origin, country);
        }
        let coded = [
            ("transport_mode", &self.transport_mode),
            ("drug", &self.drug),
            ("concealment", &self.concealment),
        ];
        for ((name, text), (list, field)) in coded.into_iter().zip(NAMED_CODE_LISTS) {
            if let Some(text) = text {
                terms.add_coded_field(field, &read_code(name, list, text)?);
            }
        }
        if let Some(id) = &self.prompted_by {
            terms.add_coded_field(
                CodedField::PromptedBy,
                &parse_parameter::<RecordId>("prompted_by", id)?.to_string(),
            );
        }
        Ok(terms)
    }
}

fn read_country(name: &str, text: &Option<String>) -> Result<Option<&'static str>, ApiError> {
    let unknown_country = || {
        let rule = "must be the ISO 3166-1 code or the name of a country, such as PY or Paraguay";
        ApiError::parameter(name, rule).with_cause(Cause::UnknownValue)
    };
    text.as_deref().map(|it| country(it.trim()).ok_or_else(unknown_country)).transpose()
}

/// Parses an entry of a code list. Accepts the code, its text in the list, or one of its common
/// names.
fn read_code(name: &str, list: &str, text: &str) -> Result<String, ApiError> {
    let codes = CodeList::named(list).codes;
    let listed = codes.iter().find(|it| it.code == text || it.text.eq_ignore_ascii_case(text));
    match (listed, codes_named(list, text)) {
        (Some(listed), _) => Ok(listed.code.clone()),
        (None, [only]) => Ok((*only).into()),
        _ => {
            // For numeric codes, such as modes of transport, suggest the texts instead.
            let is_number = |code: &str| code.bytes().all(|it| it.is_ascii_digit());
            let suggestions =
                codes.iter().map(|it| if is_number(&it.code) { &it.text } else { &it.code });
            let message = unknown_value_message(
                text,
                &format!("in the code list {list}"),
                &Vec::from_iter(suggestions),
            );
            Err(ApiError::parameter(name, message).with_cause(Cause::UnknownValue))
        }
    }
}

pub(super) fn read_place(text: &str) -> Option<String> {
    let is_code = text.len() == 5 && text.bytes().all(|it| it.is_ascii_alphanumeric());
    (is_code && text.bytes().take(2).all(|it| it.is_ascii_alphabetic()))
        .then(|| text.to_ascii_uppercase())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_filter_takes_a_code_its_listed_text_or_a_common_name() {
        let read = |text| read_code("drug", "drug-types", text).ok();
        for text in ["cannabis-herb", "Cannabis herb (marijuana)", "marijuana", "maconha"] {
            assert_eq!(read(text).as_deref(), Some("cannabis-herb"), "{text}");
        }
        let codes = ["hashish", "fentanilo", "LSD", "cocaine and crack", "aspirin"].map(read);
        let expected = ["cannabis-resin", "opioids", "hallucinogens", "cocaine", ""];
        assert_eq!(codes.map(Option::unwrap_or_default), expected);
    }
}
