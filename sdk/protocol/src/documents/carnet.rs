//! Movements of goods under an ATA carnet, the customs document for duty-free temporary admission.
//!
//! At any time each piece is in one location: at home, on its way, or in a member's country. A
//! movement takes pieces from one location to another, and can take only pieces that are there. All
//! consistency rules follow from this.
//!
//! ```text
//!          export                 import
//! home  ------------>  on its  ------------>  a member's
//!       <------------    way   <------------   country
//!         re-import               re-export
//! ```
//!
//! If a re-export was not recorded, the next entry into another country also takes the pieces out
//! of the country that they left.

use alloc::vec::Vec;

use minicbor::{Decode, Encode};

use crate::{aeo::Date, hash::Hash, identity::MemberId, names::named};

/// The location of goods that are on their way between two countries. No member has this id. Every
/// other location is the id of the member in whose country the goods are.
pub const ON_ITS_WAY: &str = "";

named! {
    /// The kind of border crossing, as named on the vouchers of a carnet.
    pub enum Movement {
        /// Export from the country of issue.
        Export = 0, "export";
        /// Temporary import into another country.
        Import = 1, "import";
        /// Re-export from the country of temporary import.
        ReExport = 2, "re-export";
        /// Re-import into the country of issue.
        ReImport = 3, "re-import";
    }
}

/// A quantity of one item of the carnet's general list.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ItemQuantity {
    /// The item's number, from 1.
    #[n(0)]
    pub item: u32,
    /// Number of pieces, at least 1.
    #[n(1)]
    pub pieces: u32,
}

/// Arguments of the method `move`: the caller's member records that goods crossed its border.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Move {
    /// Digest of the carnet.
    #[n(0)]
    pub carnet: Hash,
    /// The kind of crossing.
    #[n(1)]
    pub movement: Movement,
    /// The day on the voucher. It must be within the carnet's validity, except that a re-export or
    /// re-import may be later. The movement may be recorded after this day, even after the carnet
    /// has expired.
    #[n(2)]
    pub day: Date,
    /// The goods that crossed: sorted by item, each item once, not empty.
    #[n(3)]
    pub goods: Vec<ItemQuantity>,
}

/// An entry of a carnet's record log of movements. The executing node adds height, time,
/// transaction and member. Also the payload of the event `documents.moved`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Moved {
    /// The member whose border was crossed.
    #[n(0)]
    pub member: MemberId,
    /// The recorded movement.
    #[n(1)]
    pub movement: Move,
}

/// The goods of a carnet in one location.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Stock {
    /// The first day on which any goods arrived there, including by a movement that was later
    /// cancelled.
    #[n(0)]
    pub since: Date,
    /// Number of pieces of each item, starting with item 1.
    #[n(1)]
    pub pieces: Vec<u32>,
}
