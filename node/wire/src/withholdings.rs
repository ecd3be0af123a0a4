//! Parties' decisions to withhold operators' benefits: `/v1/aeo/withholdings`.
//!
//! The *grounds* of a decision are its reason class, its reference and its control result. An
//! *extension* applies a withholding to a linked operator of the same firm.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A decision to withhold a partner operator's benefits, or to lift the withholding.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct WithholdingForm {
    /// Number of one of the operator's authorizations. The decision covers all authorizations of
    /// the operator.
    #[schema(example = "UY-OEC-0001")]
    pub number: String,
    /// Id of the member that granted the authorization. Required if several partners have the
    /// number.
    pub member: Option<String>,
    /// Reason class, as for a suspension: `security`, `infringement`, `examination`, `correction`
    /// and others.
    #[schema(example = "security")]
    pub class: String,
    /// The member's own reference for its decision: one line of up to 64 characters.
    #[serde(default)]
    pub reference: String,
    /// Id of the member's own control result on which the decision rests. The result must name the
    /// operator's firm.
    pub result: Option<String>,
    /// Effective time, up to 366 days ago: a date (its first millisecond in UTC) or an RFC 3339
    /// time. Default: now. When an extension is lifted, the default is the extension's start.
    pub effective: Option<String>,
    /// For a lifting: the lookup tag of the operator whose withholding is meant. That is this
    /// operator's own tag to lift its withholding, and the source's tag to release it from an
    /// extension. The node refuses with `decision-changed` if the lifting would end another
    /// withholding, for example because a colleague was faster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ends: Option<String>,
}

/// A party's decision on one operator's benefits at its own border.
#[serde_with::skip_serializing_none]
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
pub struct WithholdingAnswer {
    /// Lookup tag of the operator.
    pub operator: String,
    /// Id of the member that decided.
    pub party: String,
    /// `withhold` or `lift`.
    pub action: String,
    /// Effective time, Unix time in milliseconds.
    pub effective_ms: u64,
    /// Ledger time of recording, Unix time in milliseconds.
    pub recorded_ms: u64,
    /// Reason class. It is only a placeholder if `grounds` is `unavailable`.
    pub class: String,
    /// The party's reference for its decision; may be empty.
    pub reference: String,
    /// Id of the party's control result on which the decision rests.
    pub result: Option<String>,
    /// The location of the grounds (`class`, `reference` and `result`). `private`: only this node
    /// stores them. `unavailable`: another node stores them, or they are erased; `reference` then
    /// begins with `not-published`. Absent if they are on the ledger, where release 0.5 put them.
    #[serde(default)]
    pub grounds: Option<String>,
    /// A withholding also applies to the linked operators of the same firm, which is called an
    /// extension. This field is the lookup tag of the operator whose benefits a supervisor
    /// originally withheld. Present if this entry starts an extension, or ends it because the
    /// original withholding was lifted. Such an entry has no grounds of its own.
    #[serde(default)]
    pub extends: Option<String>,
    /// Whether only this node knows the extension, because the ledger had no entry for it at the
    /// requested times.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[schema(required = false)]
    pub unrecorded: bool,
}

/// A request to erase the grounds of this member's decisions on one operator.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct GroundsForm {
    /// Number of one of the operator's authorizations.
    #[schema(example = "UY-OEC-0001")]
    pub number: String,
    /// Id of the member that granted the authorization. Required if several partners have the
    /// number.
    pub member: Option<String>,
}

/// The result of an erasure of grounds.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct GroundsErased {
    /// Number of decisions whose grounds this node has erased.
    pub erased: usize,
    /// Number of decisions whose grounds cannot be erased, because release 0.5 put them on the
    /// ledger.
    pub permanent: usize,
    /// Number of decisions whose grounds this node did not hold. Any other node of the member that
    /// still holds them erases them too. Absent if there are none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub not_held: Option<usize>,
}

/// An authorization that a withholding concerns.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct WithheldAuthorization {
    /// Id of the member that granted the authorization.
    pub member: String,
    /// Authorization number.
    pub number: String,
    /// Lookup tag of the operator.
    pub operator: String,
    /// The authorization's present status at its issuer.
    pub standing: String,
    /// Legal name, if this node holds a record that the caller may read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
}

/// A party's last decision on an operator.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct WithholdingRow {
    /// The decision.
    #[serde(flatten)]
    pub last: WithholdingAnswer,
    /// The party's earlier decisions on the operator, oldest first.
    pub earlier: Vec<WithholdingAnswer>,
    /// The operator's authorizations, valid ones first, without those that the party granted.
    pub authorizations: Vec<WithheldAuthorization>,
    /// An authorization of the operator that `extends` refers to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source: Option<WithheldAuthorization>,
    /// For this member's withholding that is in force: a key that all withheld operators of one
    /// firm share. The key can change with any decision.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub firm: Option<String>,
    /// For this member's decisions: the withholdings of other operators that cover this operator,
    /// or have covered it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub extensions: Vec<ExtensionAnswer>,
    /// Always empty. A withholding extends to the firm's other identifiers, so it leaves none of
    /// the firm's authorizations uncovered.
    #[schema(deprecated)]
    pub uncovered: Vec<WithheldAuthorization>,
}

/// The extension of one withholding to a linked operator.
#[serde_with::skip_serializing_none]
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ExtensionAnswer {
    /// An authorization of the operator whose benefits a supervisor withheld.
    pub source: WithheldAuthorization,
    /// Effective time, Unix time in milliseconds.
    pub effective_ms: u64,
    /// End of the extension, Unix time in milliseconds; absent while it is in force.
    pub until_ms: Option<u64>,
    /// The reason for the link: `branch` (establishments of one company), `tin` (a tax number and
    /// its TIN), `alias`, `record` (an `aeo` record lists both identifiers), `correction` (an
    /// annulled authorization and its successor) or `earlier-extension`. Absent if the node no
    /// longer knows the link.
    pub link: Option<String>,
    /// An authorization of the operator to which `link` leads, unless that is the source.
    pub through: Option<WithheldAuthorization>,
}

/// An operator that has the legal name of a withheld operator. Equal names link nothing, so this
/// operator keeps its benefits until a supervisor withholds them.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct NamesakeNotice {
    /// An authorization of the operator.
    pub authorization: WithheldAuthorization,
    /// An authorization of the withheld operator.
    pub withheld: WithheldAuthorization,
}

/// A page of withholdings.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct WithholdingsAnswer {
    /// One row for each party and operator, in the order of their first decisions.
    pub withholdings: Vec<WithholdingRow>,
    /// Number of matching rows in all pages.
    pub total: usize,
    /// Value of `after` for the next page; absent on the last page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
}
