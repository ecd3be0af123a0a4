//! The search for data about a person or a firm: `/v1/mentions`. In this module, the *answer* is
//! the table that is sent to a data subject who has requested access.

use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use utoipa::{IntoParams, ToSchema};

use crate::{holders::HolderAnswer, lookouts::Lookout};

/// The person or firm to search for. A document matches if it contains all words of `text`, or any
/// of the identifiers.
#[derive(Clone, Debug, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct MentionParams {
    /// Up to 64 operators, separated by commas, each as a scheme and an identifier, such as
    /// `duns 271828182`.
    pub identifier: Option<String>,
    /// Words of a name, an address or a number plate: up to 200 characters. Case, accents and
    /// punctuation are ignored.
    pub text: Option<String>,
    /// Identifiers of unrelated firms that only have a similar name. Take them from `added` in an
    /// earlier response, and use the same format as for `identifier`. The search omits these firms
    /// and their `aeo` records.
    pub exclude: Option<String>,
    /// Comma-separated ids of partners. Their records are included in the answer to the data
    /// subject, which by default includes only this member's records.
    pub include_owners: Option<String>,
    /// Whether the answer to the data subject includes the reasons for which consignments were
    /// selected for control, and the grounds of withholdings.
    pub include_selection: Option<bool>,
    /// Pagination cursor: `next` from the previous page. Omit for the first page.
    pub cursor: Option<String>,
}

/// A page of documents, in no particular order.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct MentionsAnswer {
    /// The documents.
    pub mentions: Vec<MentionAnswer>,
    /// The identifiers that the search has added, such as `duns 271828182`, with one list for each
    /// matching firm. An erasure can remove the records that link these identifiers to the person.
    /// If you search again after an erasure, pass them as `identifier`.
    #[serde(default)]
    #[schema(required = false)]
    pub added: Vec<Vec<String>>,
    /// On the first page: the saved mappings that mention the person or firm. Erasing a record does
    /// not change them.
    #[serde(default)]
    #[schema(required = false)]
    pub mappings: Vec<MentioningMapping>,
    /// On the first page: this member's lookouts on the firm, and those whose reason mentions the
    /// person or firm. They are not part of the answer to the data subject.
    #[serde(default)]
    #[schema(required = false)]
    pub lookouts: Vec<Lookout>,
    /// On the first page: the watch lists that have the firm, including those of disabled accounts.
    /// They are not part of the answer to the data subject.
    #[serde(default)]
    #[schema(required = false)]
    pub watch_lists: Vec<MentioningWatchList>,
    /// On the first page: this member's withholding decisions, on any firm, whose reference
    /// mentions the person or firm. They are not part of the answer to the data subject. `ledger`
    /// has the decisions on the firm itself.
    #[serde(default)]
    #[schema(required = false)]
    pub grounds: Vec<MentioningGrounds>,
    /// On the first page: the ledger's entries on each firm that has one of the identifiers or the
    /// name.
    #[serde(default)]
    #[schema(required = false)]
    pub ledger: Vec<LedgerMention>,
    /// The column headings for the rows in each document's `answer`.
    #[serde(default)]
    #[schema(required = false)]
    pub columns: Vec<String>,
    /// Number of damaged documents that this page could not examine. If it is not 0, the result may
    /// be incomplete.
    pub damaged: u64,
    /// The members whose records are incomplete at this node. Another node of this member may hold
    /// the missing records. The result omits those records. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub incomplete: Vec<String>,
    /// The member's other nodes that hold drafts awaiting approval (proposals), or for which this
    /// is unknown. A search finds only the drafts at its own node, so repeat it at these nodes.
    /// Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub nodes_with_drafts: Vec<u64>,
    /// Value of `cursor` for the next page; absent on the last page. A page may be empty although
    /// more results follow.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
}

/// A stored document that mentions the person or firm.
#[serde_with::skip_serializing_none]
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct MentionAnswer {
    /// Record type.
    #[serde(rename = "type")]
    pub record_type: String,
    /// Id of the member that owns the record.
    pub member: String,
    /// Id of the record.
    pub id: String,
    /// `current`, `uncovered`, `withdrawn` or `replaced`, as for a record; `draft` for one of this
    /// member's documents that awaits approval or never reached the ledger.
    #[schema(example = "replaced")]
    pub state: String,
    /// The record version that contains this document; absent for a draft.
    pub version: Option<u32>,
    /// Time at which the ledger recorded that version, Unix time in milliseconds.
    pub recorded_ms: Option<u64>,
    /// Number of the record's newest version; absent if the ledger does not have the record.
    pub newest_version: Option<u32>,
    /// Reason for which the record was withdrawn, if it was.
    pub withdrawn: Option<String>,
    /// JSON pointers of the fields that match.
    pub places: Vec<String>,
    /// The document, without the fields that an agreement withholds.
    #[schema(value_type = Object)]
    pub record: Box<RawValue>,
    /// Terms of use of a partner's record; absent for this member's records.
    pub sharing: Option<Sharing>,
    /// If this member owns the record: the nodes that might have received the matching fields of
    /// this version, with their reads of the record. For a partner's record, only that partner
    /// knows the holders.
    pub holders: Vec<HolderAnswer>,
    /// Present if this node lacks access reports that may list reads of the record: the time since
    /// which the node has every report, Unix time in milliseconds.
    pub reports_since_ms: Option<u64>,
    /// The rows that this document contributes to the answer to the data subject.
    pub answer: AnswerPart,
}

/// The terms under which a partner's record may be used now.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct Sharing {
    /// Agreements in force that cover the record with all fields shown here. Photos and the fields
    /// of an annex can come from one of them, and the rest from another. Empty if there is none.
    pub agreements: Vec<String>,
    /// The purposes for which all fields shown here may be used. If there is none although an
    /// agreement covers the record, read the record with the parameter `purpose`.
    pub purposes: Vec<String>,
    /// End of the retention period, Unix time in milliseconds; absent if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub keep_until_ms: Option<u64>,
}

/// One member's ledger entries about an operator. Ledger entries cannot be erased.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct LedgerMention {
    /// `authorization`, with its changes; or `withholding`, for a member's decisions on the
    /// operator's benefits.
    #[schema(example = "withholding")]
    pub kind: String,
    /// Id of the member that recorded the entries.
    pub member: String,
    /// Id of the member that granted the authorization.
    pub issuer: String,
    /// Number of the authorization. For a withholding, it is one of the operator's authorizations.
    pub number: String,
    /// Number of entries.
    pub entries: usize,
    /// Time at which the ledger recorded the last entry, Unix time in milliseconds.
    pub recorded_ms: u64,
    /// Whether this node keeps grounds of the decisions outside the ledger. A supervisor can erase
    /// such grounds.
    pub erasable_grounds: bool,
    /// Whether grounds of the decisions are stored on the ledger itself, as release 0.5 stored
    /// them.
    pub permanent_grounds: bool,
    /// The rows that these entries contribute to the answer to the data subject.
    pub answer: AnswerPart,
}

/// A saved import mapping that mentions a person or a firm.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct MentioningMapping {
    /// The kind of import.
    pub kind: String,
    /// Name of the mapping.
    pub name: String,
}

/// An account's watch list that has a firm.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct MentioningWatchList {
    /// Name of the account.
    pub account: String,
    /// Lookup tags of the matching operators.
    pub operators: Vec<String>,
    /// The identifiers that the list stores for them, such as `duns 271828182`.
    pub identifiers: Vec<String>,
}

/// The grounds of a withholding decision, whose reference mentions a person or a firm.
#[serde_with::skip_serializing_none]
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct MentioningGrounds {
    /// Lookup tag of the operator on which the member decided.
    pub operator: String,
    /// Id of the member that granted one of the operator's authorizations.
    pub issuer: Option<String>,
    /// Number of that authorization.
    pub number: Option<String>,
    /// The reference of the decision.
    pub reference: String,
    /// Time at which the ledger recorded the decision, Unix time in milliseconds.
    pub recorded_ms: u64,
    /// Whether a supervisor can erase the grounds. Release 0.5 stored them on the ledger.
    pub erasable: bool,
}

/// The part of the answer that one document contributes.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct AnswerPart {
    /// The rows, each with one cell for each heading in `columns`. Rows about holders are repeated
    /// for each version of a record, so remove the duplicates.
    pub rows: Vec<Vec<String>>,
    /// The data that the rows omit: `record` (a partner's whole record) or `selection` (the reasons
    /// for a control or a withholding).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub left_out: Option<String>,
    /// For a partner's record: the onward transfers that its agreements permit, `with-consent` or
    /// `national-authorities`. Empty if they permit none.
    pub onward: Vec<String>,
}
