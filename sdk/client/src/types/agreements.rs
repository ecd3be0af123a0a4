//! Agreements on sharing records.

use serde::{Deserialize, Serialize};

/// An agreement to propose.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct NewAgreement {
    /// A new id: 1 to 32 lower-case letters, digits and hyphens.
    pub id: String,
    /// Two or more members, the node's own among them.
    pub parties: Vec<String>,
    /// What is proposed.
    pub terms: SharingTerms,
}

/// What was agreed.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SharingTerms {
    /// The records that each party gives to the others.
    pub shares: Vec<Share>,
    /// What they may be used for.
    pub purposes: Vec<String>,
    /// First day (UTC).
    pub valid_from: String,
    /// Last day (UTC), if it ends by itself.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub valid_until: Option<String>,
    /// SHA-256 of the legal text.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub text: Option<String>,
    /// For how many days after it was recorded a receiver keeps a record; as long as its owner lets it if absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub keep_days: Option<u32>,
    /// Id of an agreement whose place this one takes between those who sign it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replaces: Option<String>,
    /// To whom a receiver may pass records on: `with-consent` of the owner, or to `national-authorities`; to nobody if absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub onward: Option<String>,
    /// Whether each party needs two supervisors: the first initials the agreement, another one signs it within seven days.
    #[serde(default)]
    pub two_persons: bool,
}

/// Records of one type that are shared.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Share {
    /// `aeo`, `control-result` or `reference-data`.
    #[serde(rename = "type")]
    pub record_type: String,
    /// Fields that are not shown, as JSON pointers; `*` stands for every entry of a list.
    #[serde(default)]
    pub withheld: Vec<String>,
    /// Only control results of goods of these HS chapters; of all if empty.
    #[serde(default)]
    pub chapters: Vec<u8>,
    /// Only records with an irregularity of one of these categories; all if empty.
    #[serde(default)]
    pub categories: Vec<String>,
    /// Only details of operators with an authorization of one of these types; all if empty.
    #[serde(default)]
    pub aeo_types: Vec<String>,
    /// Only details of operators with an authorization for one of these roles; all if empty.
    #[serde(default)]
    pub aeo_roles: Vec<String>,
}

/// All agreements.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct AgreementsAnswer {
    /// By id.
    pub agreements: Vec<Agreement>,
}

/// An agreement, and how its parties stand to it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Agreement {
    /// Its id.
    pub id: String,
    /// What was agreed.
    pub terms: SharingTerms,
    /// By member.
    pub parties: Vec<Party>,
}

/// How a member stands to an agreement. Times are ledger time.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Party {
    /// The member.
    pub member: String,
    /// When the first of two persons initialled it, until the second one signs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub initialled_ms: Option<u64>,
    /// Since when it is bound; absent before it signs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub signed_ms: Option<u64>,
    /// Since when it suspends the agreement, if it does.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub suspended_ms: Option<u64>,
    /// When it left, for ever.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub left_ms: Option<u64>,
}

/// What a member may have of another's records.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct GrantsAnswer {
    /// One for each type of record.
    pub grants: Vec<Grant>,
}

/// Whether records of one type are given, and why.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Grant {
    /// The type of record.
    #[serde(rename = "type")]
    pub record_type: String,
    /// `granted`, or why not.
    pub reason: String,
    /// The agreement under which they are given.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub agreement: Option<String>,
    /// What it says of them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub share: Option<Share>,
}
