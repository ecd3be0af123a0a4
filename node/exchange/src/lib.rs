//! Private records, which never enter the ledger: their encrypted storage, and the rules for
//! sharing them.
//!
//! # Mental model
//! The ledger holds only a record's commitment. The document and the commitment's secret are in the
//! [`Vault`] of the owner's node, addressed by the commitment. The vault encrypts each record with
//! a separate key.
//!
//! Only the ledger says whether a version is notarized, corrected or withdrawn, so the vault and
//! the ledger cannot disagree. A version is stored before its transaction is sent; if the
//! transaction never commits, the vault entry is merely unused.
//!
//! The vault also holds copies of partners' records. Delivery is pull-based: the ledger lists all
//! versions and agreements, so a receiver can determine at any time which records it is missing,
//! and request them ([`FetchRequest`], [`RecordReply`]). An owner needs no outbox, and records only
//! what it has delivered.
//!
//! ```text
//!  receiver                                                           owner
//!  ExchangeRules::required_action
//!    '------------------> FetchQueue --> FetchRound --FetchRequest--> ExchangeRules::deliver
//!                                                                       | logs the delivery
//!  ExchangeRules::receive <------------- FetchRound <--RecordReply------'
//! ```
//! [`ExchangeRules`] is the pure decision logic, over one state of a [`Ledger`] and a [`Store`]. A
//! [`FetchRound`] sends one request to each of an owner's nodes. The next request carries a
//! [`DeliveryAck`] for each delivered record. The simulator and `precinto-server`
//! (`node/services/exchange`) each supply threads, timeouts and a network.
//!
//! # Invariants
//! * No content of a record is on the disk in plaintext, not even its search terms.
//! * Sender and receiver both check a delivery against the agreements, each in its own copy of the
//!   ledger.
//! * A member's nodes pass a copy on to each other only while it is readable at both nodes
//!   ([`CopiesRequest`]). The copy keeps its retention period, and its list of the fields that the
//!   owner withheld.
//! * After [`Vault::erase_all`] and [`Vault::wipe`], no vault file contains the record's key or
//!   its entries in the search index.
//!
//! # What this crate must never depend on
//! Any other crate of ours but `precinto-protocol` and `precinto-durability`.
#![forbid(unsafe_code)]

mod fetch_queue;
mod ids;
pub mod memory;
mod messages;
mod ports;
mod round;
mod rules;
mod vault;

pub use fetch_queue::{FetchQueue, MAX_QUEUED};
pub use ids::IdKeys;
pub use messages::{
    ChunkReply, ChunkRequest, DeliveryAck, DeliveryEntry, FetchRequest, LATER, LOST,
    MAX_RECORD_REPLY_BYTES, MAX_REQUESTED, NOT_HELD, ReceivedAck, RecordReply, VersionRef,
};
pub use ports::{Ledger, Store};
pub use round::{FetchRound, RoundResult};
pub use rules::{
    CopiesOutcome, CopiesRequest, CopyReply, Delivery, ExchangeRules, LastConfirmation,
    ReceiveOutcome, Reclaim, ReclaimReply, RequiredAction, VerifiedContent,
};
pub use vault::{
    Arrival, CHUNK_BYTES, Defect, DefectKind, Entry, FileState, IndexPosition, MAX_FILE_BYTES,
    MAX_PAGE_RECORDS, MAX_TERMS, Opening, Proposal, REPORT_RETENTION_MS, ReceivedReport, Reference,
    ReportProgress, ReportedReads, Search, SearchPage, VAULT_FORMAT, Vault, VaultError,
};
