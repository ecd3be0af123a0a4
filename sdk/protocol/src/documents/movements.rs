//! Vouchers, late returns and cancellations of a carnet's movements.
//!
//! A movement's number is its position in the carnet's log of [`Moved`] entries, starting at 1.
//! Those entries never change, so further facts about them are stored in a second log, as
//! [`MovementNote`]s.

use alloc::vec::Vec;

use minicbor::{Decode, Encode};

use super::{ItemQuantity, Move, Moved, Movement, exits::ExitNote};
use crate::{
    aeo::Date,
    cbor::{self, CborError},
    hash::Hash,
    state::RecordLogEntry,
};

/// Arguments of the method `move`. Without a voucher, the encoding is that of [`Move`].
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
#[non_exhaustive]
pub struct MoveWithVoucher {
    #[n(0)]
    carnet: Hash,
    #[n(1)]
    movement: Movement,
    #[n(2)]
    day: Date,
    #[n(3)]
    goods: Vec<ItemQuantity>,
    #[n(4)]
    voucher: Option<u32>,
}

impl MoveWithVoucher {
    /// Combines a movement with the number on its voucher.
    pub fn new(movement: Move, voucher: Option<u32>) -> MoveWithVoucher {
        let Move { carnet, movement, day, goods } = movement;
        MoveWithVoucher { carnet, movement, day, goods, voucher }
    }

    /// Returns the movement and the number on its voucher.
    pub fn into_parts(self) -> (Move, Option<u32>) {
        let MoveWithVoucher { carnet, movement, day, goods, voucher } = self;
        (Move { carnet, movement, day, goods }, voucher)
    }
}

/// Arguments of the method `cancel-movement`: the caller's member cancels a movement that it
/// recorded.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
#[non_exhaustive]
pub struct CancelMovement {
    /// Digest of the carnet under which the movement was recorded.
    #[n(0)]
    pub carnet: Hash,
    /// The movement's number.
    #[n(1)]
    pub number: u64,
}

impl CancelMovement {
    /// Creates the arguments.
    pub fn new(carnet: Hash, number: u64) -> CancelMovement {
        CancelMovement { carnet, number }
    }
}

/// A fact about one movement. The first field is the movement's number.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
#[non_exhaustive]
pub enum MovementNote {
    /// The movement's number, and the number on its voucher.
    #[n(0)]
    Voucher(#[n(0)] u64, #[n(1)] u32),
    /// The goods crossed the border after the carnet's last day of validity.
    #[n(1)]
    Late(#[n(0)] u64),
    /// The movement was cancelled.
    #[n(2)]
    Cancelled(#[n(0)] u64),
}

/// A movement with its notes.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct RecordedMovement {
    /// The movement's number.
    pub number: u64,
    /// The member, and the crossing that it recorded.
    pub moved: Moved,
    /// Time of recording, Unix time in milliseconds.
    pub recorded_ms: u64,
    /// The number on the voucher, if one was specified.
    pub voucher: Option<u32>,
    /// Whether the goods crossed the border after the carnet's last day of validity.
    pub late: bool,
    /// Time of the cancellation, Unix time in milliseconds.
    pub cancelled_ms: Option<u64>,
    /// The re-exports that this entry lacks. Only `exits::movements_with_exits` sets this field.
    #[doc(hidden)]
    pub missing_exits: Vec<ExitNote>,
}

/// Returns a carnet's movements with their notes applied. Entries recorded after `known_ms` are
/// ignored.
///
/// # Errors
/// If an entry is malformed, or a note refers to an unknown movement.
pub fn movements(
    log: &[RecordLogEntry],
    notes: &[RecordLogEntry],
    known_ms: u64,
) -> Result<Vec<RecordedMovement>, CborError> {
    use MovementNote::{Cancelled, Late, Voucher};
    let mut recorded_movements = Vec::new();
    for (number, entry) in (1..).zip(log.iter().filter(|it| it.time_ms <= known_ms)) {
        recorded_movements.push(RecordedMovement {
            number,
            moved: cbor::decode(&entry.payload)?,
            recorded_ms: entry.time_ms,
            voucher: None,
            late: false,
            cancelled_ms: None,
            missing_exits: Vec::new(),
        });
    }
    for entry in notes.iter().filter(|it| it.time_ms <= known_ms) {
        let note: MovementNote = cbor::decode(&entry.payload)?;
        let (Voucher(number, _) | Late(number) | Cancelled(number)) = note;
        let index = recorded_movements.binary_search_by_key(&number, |it| it.number);
        let movement = &mut recorded_movements[index.map_err(|_| CborError::Malformed)?];
        match note {
            Voucher(_, voucher) => movement.voucher = Some(voucher),
            Late(_) => movement.late = true,
            Cancelled(_) => movement.cancelled_ms = Some(entry.time_ms),
        }
    }
    Ok(recorded_movements)
}
