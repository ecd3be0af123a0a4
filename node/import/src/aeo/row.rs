//! A checked row of a list.

use std::{collections::BTreeMap, sync::Arc};

use precinto_protocol::{
    aeo::{AeoType, Date, Scheme, SupplyChainRole},
    hash::Hash,
};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{
    details::Address,
    difference::{Recorded, texts},
    status::Status,
    wire::Wire,
};
use crate::Place;

/// The terms of an authorization, as a list states them.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct ListedTerms {
    /// Sorted, unique, not empty.
    pub types: Vec<AeoType>,
    /// Sorted, unique, not empty.
    pub roles: Vec<SupplyChainRole>,
    /// Last day of validity, if it has one.
    pub valid_until: Option<Date>,
    /// Whether the holder consents to benefits abroad.
    pub consent: bool,
    /// Whether the identifier is on the ledger in plaintext.
    pub publish: bool,
}

/// A valid row. Rows share equal terms, statuses and addresses, because a list may have a million rows.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(into = "Wire", try_from = "Wire")]
pub struct Row {
    /// Place of the row in its file.
    pub place: Place,
    /// The operator's identifier, normalized. A row without an identifier has a lookup tag.
    pub identifier: Option<(Scheme, String)>,
    /// Whether the identifier is an RFC with an irregular check digit, which the user accepted.
    pub accepts_irregular_rfc: bool,
    /// The operator's lookup tag, if the list has it.
    pub operator: Option<Hash>,
    /// Authorization number, normalized.
    pub number: String,
    /// First day of validity.
    pub valid_from: Date,
    /// The granted terms.
    pub terms: Arc<ListedTerms>,
    /// The status that the row states, if the list has a status column.
    pub status: Option<Arc<Status>>,
    /// The operator's legal name.
    pub name: Option<String>,
    /// The operator's registered address.
    pub address: Option<Arc<Address>>,
}

impl Row {
    /// Returns the row of the batch route that amends `amends`, or grants the authorization if there is none.
    pub fn request(&self, amends: Option<&Recorded>) -> Value {
        // Rows without an identifier are only compared, never written.
        let (scheme, identifier) =
            self.identifier.as_ref().map_or(("", ""), |(scheme, it)| (scheme.name(), it.as_str()));
        let terms = &self.terms;
        let mut request = json!({
            "action": if amends.is_some() { "amend" } else { "certify" },
            "scheme": scheme,
            "identifier": identifier,
            "number": self.number,
            "types": terms.types.iter().map(|it| it.name()).collect::<Vec<_>>(),
            "roles": terms.roles.iter().map(|it| it.name()).collect::<Vec<_>>(),
            "consent": terms.consent,
            "publish": terms.publish,
        });
        if let Some(last) = terms.valid_until {
            request["valid_until"] = last.to_string().into();
        }
        match amends {
            Some(Recorded { record, versions, .. }) => {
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

    /// Returns the values of the row as the import understood them, by field. Empty values are left out.
    pub fn understood(&self) -> BTreeMap<&'static str, String> {
        let identifier = self.identifier.as_ref().map(|(scheme, it)| format!("{scheme} {it}"));
        let address = self.address.as_deref();
        let others = [
            ("identifier", identifier),
            ("number", Some(self.number.clone())),
            ("name", self.name.clone()),
            ("city", address.map(|it| it.city.clone())),
            ("country", address.map(|it| it.country.clone())),
            ("valid_from", Some(self.valid_from.to_string())),
            ("status", self.status.as_ref().map(|it| it.listed.name().to_owned())),
        ];
        let others = others.into_iter().map(|(field, text)| (field, text.unwrap_or_default()));
        others.chain(texts(&self.terms)).filter(|(_, text)| !text.is_empty()).collect()
    }
}
