//! Reference tables.

use precinto_protocol::hash::Hash;
use serde::{Deserialize, Serialize};

use super::text::as_text;

/// A version to publish. The file itself is not sent.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct PublishRequest {
    /// The table's name: 1 to 32 lower-case letters, digits and hyphens.
    pub name: String,
    /// `codes`, `nomenclature`, `duties`, `exchange-rates`, `controls`, `labels`, `schema` or
    /// `correlation`.
    pub kind: String,
    /// The name that the table's maintainer uses for this version.
    pub label: String,
    /// First day on which the version is in force.
    pub effective: String,
    /// SHA-256 of the file.
    #[serde(with = "as_text")]
    pub digest: Hash,
    /// Number of rows in the table; 0 if the file has no rows.
    pub rows: u32,
    /// The source and the licence of the table.
    pub source: String,
    /// Whether the table is common to all members.
    pub common: bool,
}

/// A published version of a table.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct TableVersion {
    /// Version number within the table.
    pub number: u64,
    /// The name that the table's maintainer uses for this version.
    pub label: String,
    /// First day on which the version is in force.
    pub effective: String,
    /// SHA-256 of the file.
    #[serde(with = "as_text")]
    pub digest: Hash,
    /// Number of rows in the table.
    pub rows: u32,
    /// The source of the table.
    pub source: String,
    /// Time of publication, Unix time in milliseconds.
    pub published_ms: u64,
    /// The reason for the withdrawal, if the version was withdrawn.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub withdrawn: Option<String>,
}

/// A page of a table's versions.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct TableVersionsAnswer {
    /// The versions, including withdrawn ones, the latest `effective` day first.
    pub versions: Vec<TableVersion>,
    /// Pass this as `cursor` to get the next page; absent on the last page.
    pub next: Option<String>,
}

/// A page of tables.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct TablesAnswer {
    /// The tables, sorted by owner and name, with the common tables first.
    pub tables: Vec<Table>,
    /// Pass this as `cursor` to get the next page; absent on the last page.
    pub next: Option<String>,
}

/// A table.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Table {
    /// The member that publishes the table, or `common`.
    pub owner: String,
    /// Name of the table.
    pub name: String,
    /// The kind of table, as [`PublishRequest::kind`].
    pub kind: String,
    /// Time of the last publication, Unix time in milliseconds.
    pub changed_ms: u64,
}

/// The members that receive a table's file.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct TableReceivers {
    /// Ids of the other members that can fetch the file.
    pub members: Vec<String>,
    /// The reason why `members` is empty: `no-agreement`, `awaits-approval`, `no-record`,
    /// `record-withdrawn`, `no-file`, `private-file` or `no-contract`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub obstacle: Option<String>,
}
