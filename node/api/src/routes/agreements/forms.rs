//! The JSON form of an agreement's terms, in requests and responses.

use std::{collections::BTreeSet, str::FromStr};

use precinto_protocol::{
    agreements::{Propose, Purpose, Share, Terms, annex::Clause},
    commitment::RecordType,
    names::UnknownName,
};
use precinto_records::{FILEABLE_TYPES, Schema, sharing::annexed_fields};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::routes::common::fields::{
    FieldError, check_text_length, date, hash, parse_enum, parse_enum_set,
};

/// The terms of an agreement. The terms are immutable: different terms require a new agreement.
#[serde_with::skip_serializing_none]
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct TermsForm {
    /// The records that each party shares with the other parties. May be empty if `text` is set:
    /// the parties then approve only that text, such as the plan of a federated training run.
    shares: Vec<ShareForm>,
    /// The annex: the schemas whose new fields the parties accept. Without it, the agreement
    /// withholds `/vehicles`, `/vessels`, `/seal_numbers`, `/transport_documents` and
    /// `/named_operators`. A node before release 0.7 cannot sign an agreement with an annex.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(example = json!(["control-result/3"]))]
    schemas: Vec<String>,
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
    /// Returns the proposal and the clauses of its annex.
    pub(super) fn read(self) -> Result<(Propose, Vec<Clause>), FieldError> {
        let parties: BTreeSet<String> = self.parties.into_iter().collect();
        let id = check_text_length("id", &self.id)?.into();
        let (terms, annex) = self.terms.read()?;
        Ok((Propose { id, parties: parties.into_iter().collect(), terms }, annex))
    }
}

/// Reads the schemas that an annex names. Refuses a schema that would accept no field, because its
/// clause would only prevent older nodes from signing.
fn read_annex(schemas: Vec<String>, shares: &[Share]) -> Result<Vec<Clause>, FieldError> {
    let needs_annex = |schema: &&Schema| annexed_fields(schema).next().is_some();
    let read = |name: String| {
        let Some(schema) = Schema::find_by_name(&name).filter(needs_annex) else {
            let known = Vec::from_iter(Schema::ALL.iter().filter(needs_annex).map(Schema::name));
            let rule = format!("an annex can name only these schemas: {}", known.join(", "));
            return Err(FieldError::new("schemas", rule));
        };
        if shares.iter().all(|it| it.record_type != schema.record_type) {
            let rule = format!("{name} needs a share of the type {}", schema.record_type);
            return Err(FieldError::new("schemas", rule));
        }
        Ok(Clause::schema(name))
    };
    BTreeSet::from_iter(schemas).into_iter().map(read).collect()
}

impl TermsForm {
    /// Returns the terms and the clauses of the annex.
    pub(super) fn read(self) -> Result<(Terms, Vec<Clause>), FieldError> {
        let shares = self.shares.into_iter().map(ShareForm::read);
        let mut shares = shares.collect::<Result<Vec<_>, _>>()?;
        shares.sort_by_key(|share| share.record_type);
        let until = self.valid_until.as_deref();
        let text = self.text.as_deref();
        let annex = read_annex(self.schemas, &shares)?;
        let terms = Terms {
            shares,
            purposes: parse_enum_set::<Purpose>("purposes", &self.purposes)?,
            valid_from: date("valid_from", &self.valid_from)?,
            valid_until: until.map(|it| date("valid_until", it)).transpose()?,
            text: text.map(|it| hash("text", it)).transpose()?,
            keep_days: self.keep_days,
            replaces: self.replaces,
            onward: self.onward.map(|it| parse_enum("onward", &it)).transpose()?,
            two_persons: self.two_persons.then_some(true),
        };
        Ok((terms, annex))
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

impl TermsForm {
    pub(super) fn new(terms: Terms, annex: &[Clause]) -> TermsForm {
        TermsForm {
            schemas: annex.iter().filter_map(Clause::schema_name).map(Into::into).collect(),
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
