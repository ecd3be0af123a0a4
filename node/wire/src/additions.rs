//! Fields that responses gained after the Rust client's types were frozen.
//!
//! Each type is a partial view of a response that `precinto-api` defines. The CLI decodes the same
//! JSON into the client's type and into the view. Item `n` of a list in the view therefore belongs
//! to item `n` of the same list in the client's type. Every field has a default, because an older
//! node omits it.
//!
//! Add each view to the test in the CLI's `output::received`, which compares the names of the
//! fields with the OpenAPI document.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::{
    agreements::TermChange,
    authorizations::{OwnStanding, WatchedFirm},
    checks::OperatorEligibility,
    findings::MatchedFinding,
    lookouts::MatchedLookout,
    screening::Screening,
    withholdings::WithholdingAnswer,
};

/// A list of sharing agreements.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Agreements {
    /// The agreements.
    pub agreements: Vec<Agreement>,
}

/// A sharing agreement.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Agreement {
    /// The terms.
    pub terms: Terms,
    /// `in-force` if the agreement binds all its parties now. Otherwise the reason why it does not,
    /// such as `not-signed`.
    pub among_all: Option<String>,
    /// Whether a purpose permits flags; absent unless the agreement shares control results.
    pub permits_flags: Option<bool>,
    /// The withheld fields that the shared photos may show nevertheless.
    pub shown_by_photos: Vec<String>,
    /// The withheld fields that other agreements share, by the id of each such agreement.
    pub shared_elsewhere: BTreeMap<String, Vec<String>>,
    /// The digest of the annex, if the agreement has one.
    pub annex: Option<String>,
    /// The clauses of the annex that the node does not know.
    pub unknown_clauses: Vec<String>,
    /// The fields that are withheld although the terms do not list them, by record type.
    pub also_withheld: BTreeMap<String, Vec<String>>,
    /// The differences from the agreement that this one replaces.
    pub changes: Option<Vec<TermChange>>,
}

/// The terms of a sharing agreement.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Terms {
    /// One entry for each shared record type.
    pub shares: Vec<Share>,
    /// The schemas that the annex accepts.
    pub schemas: Vec<String>,
}

/// The terms for one record type.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Share {
    /// Whether the photos of control results are shared.
    pub photos: bool,
}

/// The record types that one member shares with another.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Grants {
    /// The decisions on the record types.
    pub grants: Vec<Grant>,
}

/// The decision on sharing one record type.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Grant {
    /// The terms that apply.
    pub share: Option<Share>,
    /// The fields that are withheld although `share` does not list them.
    pub also_withheld: Vec<String>,
    /// The other agreements that share further records or fields.
    pub supplemented_by: Vec<String>,
}

/// The status of a file's upload.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Upload {
    /// The warnings about a photo whose control result is already filed.
    pub warnings: Vec<Warning>,
}

/// A warning about a record.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Warning {
    /// The explanation.
    pub hint: String,
}

/// A page of the audit trail. The type parameter `Gap` stands for the API's `Gap` type.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct AuditPage<Gap> {
    /// Sequence number of the oldest line that the node still stores.
    pub first_seq: Option<u64>,
    /// The periods for which lines may be missing.
    #[serde(default = "Vec::new")]
    pub gaps: Vec<Gap>,
    /// The node whose trail was searched.
    pub node: Option<u64>,
    /// The member's nodes whose trails were not searched.
    #[serde(default)]
    pub other_nodes: Vec<UnsearchedNode>,
}

/// Another node of the member, which has its own audit trail.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct UnsearchedNode {
    /// Id of the node.
    pub node: u64,
    /// Whether the node is retired. Its entries are then only in its files, unless an operator has
    /// copied them to its successor.
    pub retired: bool,
}

/// A page of authorizations, or the authorizations of one operator.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Authorizations {
    /// The authorizations.
    pub authorizations: Vec<Authorization>,
}

/// An authorization with its status.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Authorization {
    /// Authorization number.
    pub number: String,
    /// With the status `issuer-left`: the status that would apply if the issuer had not left.
    #[serde(flatten)]
    pub own: OwnStanding,
    /// The withholdings in force against the holder, by any party.
    pub withheld_by: Vec<WithholdingAnswer>,
}

/// The operators that match an identifier.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct FoundOperators {
    /// The authorizations of each operator.
    pub operators: Vec<Authorizations>,
    /// The kind of match, such as `ambiguous`.
    #[serde(rename = "match")]
    pub matched: Option<String>,
    /// The head office's identifier, if the request named a branch.
    pub head_office: Option<String>,
}

/// The decision on one benefit.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Benefit {
    /// This member's withholding of the operator's benefits, if one is in force.
    pub withheld: Option<WithholdingAnswer>,
    /// The head office's identifier, if the request named a branch.
    pub head_office: Option<String>,
    /// For a yes, the operator's other authorizations that are suspended or revoked.
    pub suspended_or_revoked: Vec<crate::authorizations::AuthorizationRow>,
}

/// The eligibility of one authorization.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Eligibility {
    /// For a yes, the holder's other authorizations that are suspended or revoked.
    pub suspended_or_revoked: Vec<crate::authorizations::AuthorizationRow>,
    /// This member's withholding of the operator's benefits, if one is in force.
    pub withheld: Option<WithholdingAnswer>,
}

/// The result for one declaration. `Fault` is the client's type for a validation error.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Declaration<Fault> {
    /// The declaration's reference; absent if the reference is invalid.
    pub reference: Option<String>,
    /// One result for each operator.
    #[serde(default = "Vec::new")]
    pub operators: Vec<OperatorEligibility>,
    /// Up to five recent serious findings, if they were requested.
    pub findings: Option<Vec<MatchedFinding>>,
    /// Total number of recent serious findings, including those not listed.
    pub total_findings: Option<usize>,
    /// Up to five recent serious findings that match only through a firm such as a carrier.
    pub related: Option<Vec<MatchedFinding>>,
    /// The lookouts on the firms and containers, if findings were requested.
    pub lookouts: Option<Vec<MatchedLookout>>,
    /// The invalid values that did not prevent the check.
    #[serde(default = "Vec::new")]
    pub warnings: Vec<Fault>,
}

/// The score of one declaration. `Fault` is the client's type for a validation error.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Score<Fault> {
    /// The findings, lookouts and withholdings that apply to the declaration.
    pub screening: Option<Screening>,
    /// The invalid values that did not prevent the score.
    #[serde(default = "Vec::new")]
    pub warnings: Vec<Fault>,
}

/// The results of a search.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Search {
    /// The matching authorizations.
    pub operators: Vec<OperatorHit>,
    /// The authorizations of operators with similar names.
    pub similar: Vec<OperatorHit>,
}

/// An authorization that a search found.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct OperatorHit {
    /// Id of the member that granted the authorization.
    pub member: String,
    /// Authorization number.
    pub number: String,
    /// This member's withholding of the operator's benefits, if one is in force.
    pub withheld: Option<WithholdingAnswer>,
}

/// An account's watch list.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct WatchList {
    /// The firms that were added by their identifier.
    pub firms: Option<Vec<WatchedFirm>>,
}

/// A page of records.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct RecordPage {
    /// Whether the searched firm has an unpublished identifier that the node does not know. Records
    /// that contain only that identifier are missing from the results.
    pub unknown_identifiers: bool,
    /// The members whose records are incomplete at this node. Another node of this member may hold
    /// the missing records.
    pub incomplete: Vec<String>,
}

/// One version of a record.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Record {
    /// The state of the node's copy, such as `replaced` or `erased`.
    pub state: Option<String>,
    /// The owner's reference, in a response without the document.
    pub reference: Option<String>,
    /// Number of the last version that the node holds. Present only if the owner has corrected the
    /// record, and the node lacks the corrected document.
    pub replaces_held: Option<u32>,
    /// The fields that the owner does not share.
    pub withheld: Vec<String>,
    /// Whether the owner has put a hold on the record.
    pub on_hold: bool,
}

/// The public facts of a model's record. The Rust client exposes these facts only as untyped JSON.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ModelFacts {
    /// The status of the model.
    pub status: String,
}

/// A page of X-ray scans.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ScanPage {
    /// The scans.
    pub scans: Vec<Scan>,
}

/// An X-ray scan.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Scan {
    /// Name of the image file.
    pub file_name: Option<String>,
    /// Whether the scan is known to show no threat.
    pub clean: Option<bool>,
    /// Whether the cargo had a finding that nobody has linked or dismissed.
    pub open_finding: bool,
    /// A classifier's score.
    pub score: Option<ScanScore>,
}

/// A classifier's highest score of a scan.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ScanScore {
    /// The score, from 0 to 1.
    pub value: f64,
}

/// The report on the library of scans.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct LibraryReport {
    /// The agreed labels.
    pub labels: Vec<Label>,
}

/// An agreed label.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Label {
    /// The meaning of the label.
    pub description: Option<String>,
}

/// An account.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct User {
    /// Whether the account logs in through single sign-on.
    pub sso: bool,
    /// Time of the last recorded use, Unix time in milliseconds.
    pub last_used_ms: Option<u64>,
    /// Whether the account is not shared with the member's other nodes. False if the member has no
    /// other node.
    pub unshared: bool,
}

/// A new API token.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct NewToken {
    /// Whether the token's account is not shared with the member's other nodes. False if the member
    /// has no other node.
    pub unshared: bool,
}

/// A page of the proposals that await four-eyes approval.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct PendingRecords {
    /// The member's other nodes that hold such proposals.
    pub other_nodes: Vec<ProposalsAtNode>,
}

/// The proposals at another node of the member.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ProposalsAtNode {
    /// Id of the node.
    pub node: u64,
    /// The number of proposals that the node last reported.
    pub count: usize,
    /// Whether the node is unreachable, so that it may hold more proposals than `count`.
    pub unreachable: bool,
}

/// The member's webhooks.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Webhooks {
    /// The webhooks.
    pub webhooks: Vec<Webhook>,
}

/// A webhook.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Webhook {
    /// The node that delivers the webhook now.
    pub node: Option<u64>,
    /// The concerns by which a webhook of the feed selects findings.
    pub concerns: Vec<String>,
    /// The last attempts to deliver, newest first.
    pub attempts: Vec<crate::webhooks::WebhookAttempt>,
}
