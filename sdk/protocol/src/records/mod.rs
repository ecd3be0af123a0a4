//! Calls, versions and events of the contracts of notarized records: `control-results` (findings of
//! controls), `reference-data` (images for training), `aeo-details` (identities of operators),
//! `document-details` (contents of documents) and `table-details` (descriptions of reference
//! tables).
//!
//! The record itself, a JSON document, stays with its owner. The ledger stores its salted
//! commitment, the hash of its schema, lookup tags ([`ConsignmentScheme::lookup_tag`]) and a few
//! public *facts*, chosen so that they identify nobody: [`ControlFacts`], [`ReferenceFacts`],
//! [`DetailFacts`], [`DocumentFacts`], [`TableFacts`]. The other types are shared by all kinds of
//! record, and are generic over the facts.
//!
//! # State
//! | key | value |
//! |---|---|
//! | ([`RECORD`], member, id) | the newest [`Version`] |
//! | ([`HISTORY`], member, id) | record log of all [`Version`]s |
//! | ([`TAG`], tag, member, id) | empty: one prefix proof covers all members' records with a tag |
//!
//! The owner of a record is the member that notarized it. No other member can change it.

pub mod consignment;
pub mod control;
pub mod details;
pub mod document;
pub mod id;
pub mod model;
pub mod month;
pub mod query;
pub mod reference;
pub mod table;
pub mod version;

pub use consignment::ConsignmentScheme;
pub use control::{ControlFacts, Finding};
pub use details::DetailFacts;
pub use document::DocumentFacts;
pub use id::RecordId;
pub use model::{ModelFacts, ModelStatus};
pub use month::Month;
pub use query::{HistoryQuery, ListQuery, RecordPage, RecordQuery, TaggedQuery};
pub use reference::{Annotation, Licence, Modality, Nature, ReferenceFacts};
pub use table::TableFacts;
pub use version::{
    Agree, AnyFacts, Correct, Notarize, Version, Withdraw, WithdrawNewest, WithdrawalReason,
};

use crate::names::named;

/// First component of the key that stores a record's newest [`Version`].
pub const RECORD: &[u8] = b"r";
/// First component of the keys of the record logs of [`Version`]s.
pub const HISTORY: &[u8] = b"h";
/// First component of the index of records by lookup tag.
pub const TAG: &[u8] = b"t";

/// Maximum number of lookup tags of one version (containers, declaration, parcel, or an operator's
/// identifiers). Each tag adds a key to the state.
pub const MAX_TAGS: usize = 8;

named! {
    /// A category of irregularity that administrations agree to share: false declarations (based on
    /// the kinds of errors in SISAM, Brazil's customs risk system), and illicit border crossings
    /// (based on the WCO's Customs Enforcement Network).
    #[derive(PartialOrd, Ord)]
    pub enum Category {
        /// The declared value.
        Valuation = 0, "valuation";
        /// The commodity code or the description of the goods.
        Classification = 1, "classification";
        /// The origin, or the preference that was claimed for it.
        Origin = 2, "origin";
        /// More, fewer or different goods than declared, or undeclared goods.
        Quantity = 3, "quantity";
        /// Other irregularities in duties and taxes: rate, exemption, procedure, anti-dumping.
        Revenue = 4, "revenue";
        /// A licence, permit or certificate is missing or not valid.
        Licence = 5, "licence";
        /// Tobacco, alcohol or fuel, evading excise.
        Excise = 6, "excise";
        /// Drugs and their precursors.
        Narcotics = 7, "narcotics";
        /// Weapons, ammunition, explosives.
        Weapons = 8, "weapons";
        /// Dual-use goods, or goods under sanctions.
        Strategic = 9, "strategic";
        /// Counterfeit or pirated goods.
        Ipr = 10, "ipr";
        /// Protected animals and plants, and products made from them.
        Cites = 11, "cites";
        /// Waste, and substances that harm the environment.
        Waste = 12, "waste";
        /// Cultural goods.
        Culture = 13, "culture";
        /// Cash and cash equivalents.
        Cash = 14, "cash";
        /// Goods that endanger health or safety: medicines, food, products, radiation.
        Safety = 15, "safety";
        /// Broken seals, hidden compartments, tampered means of transport.
        Transport = 16, "transport";
        /// Anything else.
        Other = 17, "other";
    }
}
