//! A validated row of an AEO import file.

use std::{borrow::Cow, collections::BTreeMap, sync::Arc};

use precinto_protocol::{
    aeo::{AeoType, Date, Scheme, SupplyChainRole},
    hash::Hash,
};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{
    details::Address,
    difference::{Amendment, RecordedAuthorization, format_terms},
    status::{Decision, Since, Status},
    wire::ListedRow,
};
use crate::Place;

/// The terms of an authorization, as an import file states them.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct ListedTerms {
    /// The authorization types: sorted, unique and not empty.
    pub types: Vec<AeoType>,
    /// The roles in the supply chain: sorted, unique and not empty.
    pub roles: Vec<SupplyChainRole>,
    /// Last day of validity, if it has one.
    pub valid_until: Option<Date>,
    /// Whether the holder consents to benefits abroad.
    pub consent: bool,
    /// Whether the identifier is on the ledger in plaintext.
    pub publish: bool,
}

/// The values that a file's format cannot express. When a row amends an authorization, these values
/// stay as they are recorded.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Omissions {
    /// Whether the format has no `consent` field. If so, `consent` is `false` in the row's terms.
    pub consent: bool,
    /// Whether the format has no `publish` field. If so, `publish` is `false` in the row's terms.
    pub publish: bool,
    /// Whether the format truncates long names.
    pub end_of_name: bool,
}

/// A valid row. A file may have a million rows, so to save memory, rows with the same terms point
/// to one `Arc`. Statuses and addresses are shared in the same way.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(into = "ListedRow", try_from = "ListedRow")]
pub struct Row {
    /// The position of the row in its file.
    pub place: Place,
    /// The operator's identifier, normalized. A row without an identifier has a lookup tag.
    pub identifier: Option<(Scheme, String)>,
    /// Whether the identifier is an RFC (Mexican tax id) with an irregular check digit, which the
    /// user accepted.
    pub accepts_irregular_rfc: bool,
    /// The operator's lookup tag, if the file has it.
    pub operator: Option<Hash>,
    /// Authorization number, normalized.
    pub number: String,
    /// First day of validity.
    pub valid_from: Date,
    /// The granted terms.
    pub terms: Arc<ListedTerms>,
    /// The status that the row states, if the file has a status column.
    pub status: Option<Arc<Status>>,
    /// The time since which that status applies.
    pub since: Since,
    /// The user's decision on the row's status.
    pub decision: Option<Decision>,
    /// The values that the file's format cannot express.
    pub omissions: Omissions,
    /// The operator's legal name.
    pub name: Option<String>,
    /// The operator's registered address.
    pub address: Option<Arc<Address>>,
}

impl Row {
    /// Returns the row's terms. Fields that the file's format cannot express are taken from
    /// `recorded`.
    pub(super) fn terms_with_fallback(&self, recorded: &ListedTerms) -> Cow<'_, ListedTerms> {
        let mut terms = Cow::Borrowed(&*self.terms);
        if self.omissions.consent {
            terms.to_mut().consent = recorded.consent;
        }
        if self.omissions.publish {
            terms.to_mut().publish = recorded.publish;
        }
        terms
    }

    /// Returns the batch request entry for this row: an amendment of `amends` if it is given, and
    /// otherwise a grant.
    pub fn request(&self, amends: Option<(&RecordedAuthorization, Amendment)>) -> Value {
        let terms = match amends {
            None => Cow::Borrowed(&*self.terms),
            Some((recorded, Amendment::Consent)) => {
                Cow::Owned(ListedTerms { consent: false, ..recorded.terms.clone() })
            }
            Some((recorded, _)) => self.terms_with_fallback(recorded.latest_version().1),
        };
        let mut request = json!({
            "action": if amends.is_some() { "amend" } else { "certify" },
            "number": self.number,
            "types": terms.types.iter().map(|it| it.name()).collect::<Vec<_>>(),
            "roles": terms.roles.iter().map(|it| it.name()).collect::<Vec<_>>(),
            "consent": terms.consent,
            "publish": terms.publish,
        });
        if let Some((scheme, identifier)) = &self.identifier {
            request["scheme"] = scheme.name().into();
            request["identifier"] = identifier.as_str().into();
        }
        if let Some(last_day) = terms.valid_until {
            request["valid_until"] = last_day.to_string().into();
        }
        match amends {
            Some((RecordedAuthorization { record, versions, .. }, amendment)) => {
                let date_field = match amendment {
                    Amendment::FuturePeriod => Some("effective"),
                    Amendment::Renewal => Some("renew_from"),
                    Amendment::Correction => Some("correct_from"),
                    Amendment::Terms | Amendment::Extension | Amendment::Consent => None,
                };
                if let Some(field) = date_field {
                    request[field] = self.valid_from.to_string().into();
                }
                if let Some(record) = record {
                    request["record"] = record.as_str().into();
                }
                if !versions.is_empty() {
                    request["follows"] = versions.len().into();
                }
            }
            None => {
                request["valid_from"] = self.valid_from.to_string().into();
                if self.accepts_irregular_rfc {
                    request["accept_irregular_rfc"] = true.into();
                }
            }
        }
        request
    }

    /// Returns the values of the row as the import understood them, by field. Empty and omitted
    /// values are left out.
    pub fn parsed_values(&self) -> BTreeMap<&'static str, String> {
        let identifier = self.identifier.as_ref().map(|(scheme, it)| format!("{scheme} {it}"));
        let address = self.address.as_deref();
        let basic_fields = [
            ("identifier", identifier),
            ("number", Some(self.number.clone())),
            ("name", self.name.clone()),
            ("city", address.map(|it| it.city.clone())),
            ("country", address.map(|it| it.country.clone())),
            ("valid_from", Some(self.valid_from.to_string())),
            ("status", self.status.as_ref().map(|it| it.listed.name().to_owned())),
        ];
        let basic_fields =
            basic_fields.into_iter().map(|(field, text)| (field, text.unwrap_or_default()));
        let is_omitted = |field: &str| {
            (field == "consent" && self.omissions.consent)
                || (field == "publish" && self.omissions.publish)
        };
        let all_fields = basic_fields.chain(format_terms(&self.terms));
        all_fields.filter(|(field, text)| !text.is_empty() && !is_omitted(field)).collect()
    }
}
