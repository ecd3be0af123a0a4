//! Reference tables.

use precinto_protocol::hash::Hash;
use serde::{Deserialize, Serialize};

use super::text::as_text;

/// A version to publish. The file itself is not sent.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct PublishRequest {
    /// The table's name: 1 to 32 lower-case letters, digits and hyphens.
    pub name: String,
    /// `codes`, `nomenclature`, `duties`, `exchange-rates`, `controls`, `labels`, `schema` or `correlation`.
    pub kind: String,
    /// What its keeper calls the version.
    pub label: String,
    /// First day on which it is in force.
    pub effective: String,
    /// SHA-256 of the file.
    #[serde(with = "as_text")]
    pub digest: Hash,
    /// Rows of the table; 0 where it has none.
    pub rows: u32,
    /// Where it comes from and under which licence.
    pub source: String,
    /// Whether it is a table of all members.
    pub common: bool,
}

/// A published version of a table.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct TableVersion {
    /// Its number in the table.
    pub number: u64,
    /// What its keeper calls it.
    pub label: String,
    /// First day on which it is in force.
    pub effective: String,
    /// SHA-256 of the file.
    #[serde(with = "as_text")]
    pub digest: Hash,
    /// Rows of the table.
    pub rows: u32,
    /// Where it comes from.
    pub source: String,
    /// When it was published.
    pub published_ms: u64,
    /// Why it was withdrawn.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub withdrawn: Option<String>,
}

/// A page of a table's versions.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct TableVersionsAnswer {
    /// The latest first day first, also withdrawn ones.
    pub versions: Vec<TableVersion>,
    /// `cursor` of the next page; absent on the last.
    pub next: Option<String>,
}

/// A page of tables.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct TablesAnswer {
    /// By owner and name, the common ones first.
    pub tables: Vec<Table>,
    /// `cursor` of the next page; absent on the last.
    pub next: Option<String>,
}

/// A table.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Table {
    /// The member that publishes it, or `common`.
    pub owner: String,
    /// Its name.
    pub name: String,
    /// What it is for.
    pub kind: String,
    /// When it was published last.
    pub changed_ms: u64,
}

/// The members that receive a table's file.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct TableReceivers {
    /// Ids of the other members that can fetch the file.
    pub members: Vec<String>,
    /// The reason why no member can: `no-agreement`, `awaits-approval`, `no-record`, `record-withdrawn`, `no-file`,
    /// `private-file` or `no-contract`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub obstacle: Option<String>,
}
