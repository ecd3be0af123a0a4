//! Calls, state and events of the `reference-tables` contract, which records the version of a
//! table that is in force on each day.
//!
//! A table either belongs to one member (its tariff, offices or exchange rates) or is common to all
//! (editions of the Harmonized System, countries, the schemas of records). The file itself is not
//! on the ledger. A version holds the file's digest, so anyone who has the file can determine its
//! version.
//!
//! # State
//! The owner of a common table is the empty string ([`COMMON`]). In a version's key, the day and
//! the number are stored big-endian with all bits inverted. The keys therefore sort from the latest
//! day to the earliest, and within one day from the newest version to the oldest.
//!
//! The keys and their values:
//! * ([`TABLE`], owner, name): [`Table`].
//! * ([`VERSION`], owner, name, day, number): [`TableVersion`].
//! * ([`HISTORY`], owner, name): record log of [`TableVersion`]s, one entry per publication or
//!   withdrawal.
//! * ([`DIGEST`], digest, owner, name): day and number of the table's newest version with this
//!   digest.

pub mod query;

pub use query::{
    DigestQuery, HistoryQuery, InForceQuery, ListQuery, TablePage, VersionPage, VersionsQuery,
};

use alloc::string::String;

use minicbor::{Decode, Encode};

use crate::{aeo::Date, hash::Hash, identity::MemberId, names::named};

/// Name of the contract.
pub const CONTRACT: &str = "reference-tables";

/// First component of the keys of [`Table`]s.
pub const TABLE: &[u8] = b"t";
/// First component of the keys of [`TableVersion`]s.
pub const VERSION: &[u8] = b"v";
/// First component of the keys of record logs.
pub const HISTORY: &[u8] = b"h";
/// First component of the index of versions by the digest of their file.
pub const DIGEST: &[u8] = b"d";

/// The owner of a common table. No member has this id.
pub const COMMON: &str = "";

/// Maximum length of a table's name (`[a-z0-9-]`) in bytes, so that state keys stay within their
/// size limit.
pub const MAX_TABLE_NAME_BYTES: usize = 32;

named! {
    /// The kind of data that a table holds.
    #[derive(PartialOrd, Ord)]
    pub enum TableKind {
        /// Codes and their meanings: countries, offices, packages.
        Codes = 0, "codes";
        /// A nomenclature of goods: the Harmonized System, a tariff built on it.
        Nomenclature = 1, "nomenclature";
        /// Rates of duty or tax.
        Duties = 2, "duties";
        /// Rates of exchange.
        ExchangeRates = 3, "exchange-rates";
        /// Lists of prohibited, restricted or monitored goods.
        Controls = 4, "controls";
        /// Labels of images and findings.
        Labels = 5, "labels";
        /// The schema of a record type: its digest is the schema hash that commitments carry.
        Schema = 6, "schema";
        /// A mapping from the codes of one edition of a nomenclature to those of the next.
        Correlation = 7, "correlation";
    }
}

/// A reference table: the series of versions with the same owner and name.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Table {
    /// The member that publishes the table, or [`COMMON`].
    #[n(0)]
    pub owner: MemberId,
    /// The table's name, unique for the owner.
    #[n(1)]
    pub name: String,
    /// The kind of table; never changes.
    #[n(2)]
    pub kind: TableKind,
    /// Ledger time of the last publication or withdrawal, Unix time in milliseconds.
    #[n(3)]
    pub changed_ms: u64,
}

/// The content of a publication: a file, and the day on which it takes effect.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Edition {
    /// The maintainer's name for the edition, such as `2022` or `HS2022 rev. 1`: 1 to 32 printable
    /// ASCII characters.
    #[n(0)]
    pub label: String,
    /// First day on which the edition is in force. It stays in force until a later edition takes
    /// effect.
    #[n(1)]
    pub effective: Date,
    /// SHA-256 of the canonical file.
    #[n(2)]
    pub digest: Hash,
    /// Number of rows, used to detect a truncated file; 0 for a file without rows, such as a
    /// schema.
    #[n(3)]
    pub rows: u32,
    /// Human-readable origin and licence of the file: at most 200 bytes.
    #[n(4)]
    pub source: String,
}

/// The withdrawal of a version that was published by mistake.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Withdrawal {
    /// Ledger time of the withdrawal, Unix time in milliseconds. Queries for an earlier recorded
    /// time still treat the version as valid.
    #[n(0)]
    pub recorded_ms: u64,
    /// Human-readable reason: at most 200 bytes.
    #[n(1)]
    pub reason: String,
}

/// A published version of a table. It never changes, except that it may be withdrawn. Also the
/// payload of the events `reference-tables.published` and `reference-tables.withdrawn`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct TableVersion {
    /// The member that publishes the table, or [`COMMON`].
    #[n(0)]
    pub owner: MemberId,
    /// The table's name.
    #[n(1)]
    pub name: String,
    /// The version's number: the index of its publication in the table's record log.
    #[n(2)]
    pub number: u64,
    /// The published edition.
    #[n(3)]
    pub edition: Edition,
    /// Ledger time of the publication, Unix time in milliseconds.
    #[n(4)]
    pub published_ms: u64,
    /// The withdrawal, if the version was withdrawn.
    #[n(5)]
    pub withdrawn: Option<Withdrawal>,
}

impl TableVersion {
    /// Whether the version was published, and not yet withdrawn, at the ledger time `known_ms`.
    pub fn counted_at(&self, known_ms: u64) -> bool {
        let was_withdrawn =
            self.withdrawn.as_ref().is_some_and(|withdrawal| withdrawal.recorded_ms <= known_ms);
        self.published_ms <= known_ms && !was_withdrawn
    }
}

/// Arguments of the methods `publish` (a table of the caller's member) and `publish-common` (a
/// common table). The first publication creates the table. If several versions have the same
/// effective day, the last one published applies. The result is the version's number.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Publish {
    /// The table's name: `[a-z0-9-]{1,32}`.
    #[n(0)]
    pub name: String,
    /// The kind of table; must be the same for every version.
    #[n(1)]
    pub kind: TableKind,
    /// The edition to publish.
    #[n(2)]
    pub edition: Edition,
}

/// Arguments of the methods `withdraw` and `withdraw-common`, which withdraw a version that was
/// published by mistake. The preceding version then applies again.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Withdraw {
    /// The table's name.
    #[n(0)]
    pub name: String,
    /// The version's number.
    #[n(1)]
    pub number: u64,
    /// Human-readable reason: at most 200 bytes.
    #[n(2)]
    pub reason: String,
}
