//! Agreements on sharing records.

use serde::{Deserialize, Serialize};

/// An agreement to propose.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct NewAgreement {
    /// A new id: 1 to 32 lower-case letters, digits and hyphens.
    pub id: String,
    /// Ids of two or more members, including the node's member.
    pub parties: Vec<String>,
    /// The proposed terms.
    pub terms: SharingTerms,
}

/// The terms of a sharing agreement.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SharingTerms {
    /// The records that each party shares with the others.
    pub shares: Vec<Share>,
    /// The purposes for which the records may be used.
    pub purposes: Vec<String>,
    /// First day (UTC).
    pub valid_from: String,
    /// Last day (UTC), if the agreement has an end date.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub valid_until: Option<String>,
    /// SHA-256 of the legal text.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub text: Option<String>,
    /// Number of days that a receiver may keep a record, counted from when the ledger recorded it.
    /// Default: as long as the owner allows.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub keep_days: Option<u32>,
    /// Id of an earlier agreement to replace. The replacement applies only between the parties that
    /// sign the new agreement.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replaces: Option<String>,
    /// The receiver's permission to pass records on: `with-consent` (if the owner consents) or
    /// `national-authorities` (to authorities of the receiver's country). If absent, onward
    /// transfer is forbidden.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub onward: Option<String>,
    /// Whether each party needs two supervisors: the first gives preliminary approval (initials the
    /// agreement), and the second signs within seven days.
    #[serde(default)]
    pub two_persons: bool,
}

/// Records of one type that are shared.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Share {
    /// `aeo`, `control-result` or `reference-data`.
    #[serde(rename = "type")]
    pub record_type: String,
    /// JSON pointers of the fields that are withheld; `*` matches every entry of a list.
    #[serde(default)]
    pub withheld: Vec<String>,
    /// Only control results for goods in these HS chapters; all if empty.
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
    /// The agreements, sorted by id.
    pub agreements: Vec<Agreement>,
}

/// An agreement with the status of each party.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Agreement {
    /// Id of the agreement.
    pub id: String,
    /// The agreed terms.
    pub terms: SharingTerms,
    /// The parties, sorted by member.
    pub parties: Vec<Party>,
}

/// The status of a member in an agreement. Times are ledger time.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Party {
    /// The member.
    pub member: String,
    /// Time at which the first of two supervisors gave preliminary approval; present until the
    /// second one signs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub initialled_ms: Option<u64>,
    /// Time since which the member is bound; absent until the member signs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub signed_ms: Option<u64>,
    /// Start of the member's suspension of the agreement; absent if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub suspended_ms: Option<u64>,
    /// Time at which the member left the agreement permanently.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub left_ms: Option<u64>,
}

/// The access of one member to another member's records.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct GrantsAnswer {
    /// One entry for each record type.
    pub grants: Vec<Grant>,
}

/// The decision whether records of one type are shared, with its reason.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Grant {
    /// The type of record.
    #[serde(rename = "type")]
    pub record_type: String,
    /// `granted`, or the reason why the records are not shared.
    pub reason: String,
    /// The agreement under which the records are shared.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub agreement: Option<String>,
    /// The terms of that agreement for this record type.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub share: Option<Share>,
}
