//! Goods that travel under an ATA carnet.
//!
//! At any time each piece is in one place: at home, on its way, or in a member's country. A movement
//! takes pieces from one place to another, and nothing can be taken from where it is not; all
//! consistency rules follow from that.
//!
//! ```text
//!          export                 import
//! home  ------------>  on its  ------------>  a member's
//!       <------------    way   <------------   country
//!         re-import               re-export
//! ```

use alloc::vec::Vec;

use minicbor::{Decode, Encode};

use crate::{aeo::Date, hash::Hash, identity::MemberId, names::named};

/// The place of goods that are on their way between two countries. No member has this id; every other
/// place is the id of the member whose country it is.
pub const ON_ITS_WAY: &str = "";

named! {
    /// How goods cross a border, as on the vouchers of a carnet.
    pub enum Movement {
        /// Out of the country of issue.
        Export = 0, "export";
        /// Into another country, for a time.
        Import = 1, "import";
        /// Out of it again.
        ReExport = 2, "re-export";
        /// Back into the country of issue.
        ReImport = 3, "re-import";
    }
}

/// Pieces of one item of the general list.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ItemQuantity {
    /// The item's number, from 1.
    #[n(0)]
    pub item: u32,
    /// Pieces, at least 1.
    #[n(1)]
    pub pieces: u32,
}

/// Method `move`: the caller's member saw goods cross its border. Arguments.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Move {
    /// The carnet.
    #[n(0)]
    pub carnet: Hash,
    /// How they crossed.
    #[n(1)]
    pub movement: Movement,
    /// The day on the voucher, within the carnet's validity; a re-export or re-import may be later. It may
    /// be recorded later, also after the carnet has expired.
    #[n(2)]
    pub day: Date,
    /// What crossed: by item, each once, not empty.
    #[n(3)]
    pub goods: Vec<ItemQuantity>,
}

/// An entry of a carnet's record log of movements. The host adds height, time, transaction and member.
/// Also the payload of the event `documents.moved`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Moved {
    /// Whose border was crossed.
    #[n(0)]
    pub member: MemberId,
    /// What was recorded.
    #[n(1)]
    pub movement: Move,
}

/// The goods of a carnet in one place.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Stock {
    /// The first day on which any came there, including by a movement that was later cancelled.
    #[n(0)]
    pub since: Date,
    /// Pieces of item 1, of item 2 and so on.
    #[n(1)]
    pub pieces: Vec<u32>,
}
