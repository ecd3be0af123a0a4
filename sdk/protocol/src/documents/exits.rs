//! Missing exits: carnet goods that entered a country, although the country that they left had
//! recorded no re-export.
//!
//! These facts have their own record log. The verifiers of release 0.6 would show none of a
//! carnet's movements if the key prefix of the movements held an unknown note.

use alloc::vec::Vec;

use minicbor::{Decode, Encode};

use super::{ItemQuantity, RecordedMovement, movements};
use crate::{
    cbor::{self, CborError},
    hash::Hash,
    identity::MemberId,
    state::RecordLogEntry,
};

/// First component of the keys of the record logs of [`ExitNote`]s.
pub const EXITS: &[u8] = b"x";

/// A change in the pieces for which an entry lacks a member's re-export. The query `exit-notes`
/// returns a page of these notes.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ExitNote {
    /// The movement number of the import or re-import.
    #[n(0)]
    pub entry: u64,
    /// The member whose country the pieces left.
    #[n(1)]
    pub member: MemberId,
    /// The pieces, sorted by item.
    #[n(2)]
    pub goods: Vec<ItemQuantity>,
    /// The carnet and the movement number of the re-export that the member has since recorded for
    /// these pieces. If absent, their exit is missing.
    #[n(3)]
    pub exit: Option<(Hash, u64)>,
}

/// Sums a carnet's notes. Returns one note for each entry and member whose exit is still missing,
/// even if the entry was cancelled.
///
/// # Errors
/// If a note accounts for pieces whose exit was not missing.
pub fn missing_exits(notes: Vec<ExitNote>) -> Result<Vec<ExitNote>, CborError> {
    let mut sums: Vec<ExitNote> = Vec::new();
    for note in notes {
        match sums.iter_mut().find(|it| it.entry == note.entry && it.member == note.member) {
            Some(sum) => add(sum, &note).ok_or(CborError::Malformed)?,
            None if note.exit.is_none() => sums.push(note),
            None => return Err(CborError::Malformed),
        }
    }
    sums.retain_mut(|sum| {
        sum.goods.retain(|it| it.pieces > 0);
        !sum.goods.is_empty()
    });
    Ok(sums)
}

/// Applies a note to the sum of the earlier ones. The first note of an entry lists every item.
fn add(sum: &mut ExitNote, note: &ExitNote) -> Option<()> {
    let change = if note.exit.is_some() { u32::checked_sub } else { u32::checked_add };
    for goods in &note.goods {
        let index = sum.goods.binary_search_by_key(&goods.item, |it| it.item).ok()?;
        sum.goods[index].pieces = change(sum.goods[index].pieces, goods.pieces)?;
    }
    Some(())
}

/// Like [`movements`], but also sets the missing exits of each entry that is not cancelled.
///
/// # Errors
/// If an entry of a log is malformed, or a note refers to an unknown movement.
pub fn movements_with_exits(
    log: &[RecordLogEntry],
    notes: &[RecordLogEntry],
    exit_notes: &[RecordLogEntry],
    known_ms: u64,
) -> Result<Vec<RecordedMovement>, CborError> {
    let mut recorded = movements(log, notes, known_ms)?;
    let known_notes = exit_notes.iter().filter(|it| it.time_ms <= known_ms);
    let known_notes = known_notes.map(|it| cbor::decode(&it.payload)).collect::<Result<_, _>>()?;
    for missing in missing_exits(known_notes)? {
        let index = recorded.binary_search_by_key(&missing.entry, |it| it.number);
        let entry = &mut recorded[index.map_err(|_| CborError::Malformed)?];
        if entry.cancelled_ms.is_none() {
            entry.missing_exits.push(missing);
        }
    }
    Ok(recorded)
}
