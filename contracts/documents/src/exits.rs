//! Missing exits: a holder left a country without presenting the carnet, so its member recorded no
//! re-export.
//!
//! An *entry* is an import or a re-import. It takes the pieces that are en route. If those are too
//! few, and the others can have left only certain countries, the entry *infers* their exit: the
//! pieces leave those countries on the day of the entry. A re-export that the member records
//! afterwards is *matched* with the inferred exit. It brings that exit forward to its own day, and
//! so moves no piece a second time.

use alloc::{format, string::String, vec::Vec};

use precinto_contract::{Host, Rejection, Result};
use precinto_protocol::{
    aeo::Date,
    documents::{
        ItemQuantity, Move, Moved, MovementNote, Stock,
        carnet::ON_ITS_WAY,
        exits::{ExitNote, missing_exits},
        query::PlaceStock,
    },
    hash::Hash,
};

use crate::{
    keys,
    logs::{load_exit_notes, load_movement, load_notes},
    record,
    stock::{self, Shift, available_pieces, shortage_rejection},
};

/// The pieces of a re-export whose exit an entry had inferred.
pub(crate) struct MatchedExit {
    /// The carnet under which the entry was recorded. It may since have been replaced.
    carnet: Hash,
    pub(crate) entry_day: Date,
    pub(crate) note: ExitNote,
}

/// A country that an entry's pieces may have left.
struct Source {
    member: String,
    /// The pieces of each item that may leave on the day of the entry.
    available: Vec<u32>,
    taken: Vec<ItemQuantity>,
}

/// Puts en route the pieces that the entry with this `number` lacks, and notes their missing exits.
///
/// Pieces at home make the source of an import uncertain, but are never taken: the export is the
/// issuer's confirmation that the carnet covers the goods.
pub(crate) fn infer(host: &mut dyn Host, issuer: &str, entry: &Moved, number: u64) -> Result<()> {
    let args = &entry.movement;
    let Move { carnet, day, goods, .. } = args;
    let transit = host.read::<Stock>(&keys::stock(carnet, ON_ITS_WAY))?.ok_or_else(corrupt)?;
    let en_route = available_pieces(host, carnet, ON_ITS_WAY, &transit, *day, None)?;
    let index_of = |it: &ItemQuantity| (it.item as usize).wrapping_sub(1);
    // The movement itself refuses an unknown item.
    if goods.iter().any(|it| index_of(it) >= en_route.len())
        || goods.iter().all(|it| it.pieces <= en_route[index_of(it)])
    {
        return Ok(());
    }
    // If a later entry took pieces that were en route on this day, either entry may lack the exit.
    let next_day = Some(Date(day.0 + 1));
    let en_route_that_day = available_pieces(host, carnet, ON_ITS_WAY, &transit, *day, next_day)?;
    let mut sources = Vec::new();
    for PlaceStock { place, stock } in stock::places(host, carnet)? {
        if place != ON_ITS_WAY && place != entry.member && stock.pieces.iter().any(|it| *it > 0) {
            let available = available_pieces(host, carnet, &place, &stock, *day, None)?;
            sources.push(Source { member: place, available, taken: Vec::new() });
        }
    }
    for quantity @ &ItemQuantity { item, pieces } in goods {
        let index = index_of(quantity);
        let lacking = pieces.saturating_sub(en_route[index]);
        if lacking == 0 {
            continue;
        }
        let holders = || sources.iter().filter(|it| it.available[index] > 0);
        let total: u32 = holders().map(|it| it.available[index]).sum();
        let is_certain = (total == lacking || (total > lacking && holders().count() == 1))
            && holders().all(|it| it.member != issuer)
            && en_route_that_day[index] == en_route[index];
        if !is_certain {
            let mut rejection = shortage_rejection(args, item, pieces, en_route[index]);
            for Source { member, available, .. } in holders() {
                rejection.message += &format!(", {} in {member}", available[index]);
            }
            if total >= lacking {
                rejection.message += "; the member that the goods left must first record the exit";
            }
            return Err(rejection);
        }
        for source in sources.iter_mut().filter(|it| it.available[index] > 0) {
            source.taken.push(ItemQuantity { item, pieces: source.available[index].min(lacking) });
        }
    }
    for Source { member, taken, .. } in sources.into_iter().filter(|it| !it.taken.is_empty()) {
        let shift =
            Shift { carnet, from: &member, to: ON_ITS_WAY, day: *day, until: None, goods: &taken };
        shift.apply(host, &|_, _| corrupt())?;
        let note = ExitNote { entry: number, member, goods: taken, exit: None };
        host.append(&keys::exit_notes(carnet), &note);
    }
    Ok(())
}

/// Returns pieces to the countries from which a cancelled entry took them. `entry` names the carnet
/// that now has the goods, which the cancellation has already put en route.
pub(crate) fn restore_sources(
    host: &mut dyn Host,
    carnet: &Hash,
    number: u64,
    entry: &Move,
) -> Result<()> {
    let missing = missing_exits(load_exit_notes(host, carnet)?).map_err(|_| corrupt())?;
    let Move { carnet, day, .. } = entry;
    for ExitNote { member, goods, .. } in missing.iter().filter(|it| it.entry == number) {
        let shift = Shift { carnet, from: ON_ITS_WAY, to: member, day: *day, until: None, goods };
        shift.apply(host, &|_, _| corrupt())?;
    }
    Ok(())
}

/// Matches the re-export with this `number` with the member's missing exits, the earliest first.
/// Only an entry on the day of the re-export or later can lack it.
pub(crate) fn match_exit(
    host: &mut dyn Host,
    exit: &Moved,
    number: u64,
) -> Result<Vec<MatchedExit>> {
    let Move { carnet, day, goods, .. } = &exit.movement;
    let mut matched = find(host, carnet, &|notes| missing_exits(notes).map_err(|_| corrupt()))?;
    let mut unmatched = goods.clone();
    matched.retain(|it| it.note.member == exit.member && it.entry_day >= *day);
    matched.retain_mut(|it| {
        it.note.goods = stock::take(&mut unmatched, &it.note.goods);
        !it.note.goods.is_empty()
    });
    append_notes(host, &mut matched, Some((*carnet, number)));
    Ok(matched)
}

/// Notes that the exits with which a cancelled re-export was matched are missing again.
pub(crate) fn unmatch_exit(
    host: &mut dyn Host,
    carnet: &Hash,
    number: u64,
) -> Result<Vec<MatchedExit>> {
    let mut matched = find(host, carnet, &|mut notes| {
        notes.retain(|it| it.exit == Some((*carnet, number)));
        Ok(notes)
    })?;
    append_notes(host, &mut matched, None);
    Ok(matched)
}

fn append_notes(host: &mut dyn Host, matched: &mut [MatchedExit], exit: Option<(Hash, u64)>) {
    for MatchedExit { carnet, note, .. } in matched {
        note.exit = exit;
        host.append(&keys::exit_notes(carnet), note);
    }
}

/// Applies `select` to the notes of a carnet, and of each carnet that it replaced. Returns the
/// selected notes by the day of their entry, and omits those of cancelled entries.
fn find(
    host: &dyn Host,
    newest: &Hash,
    select: &dyn Fn(Vec<ExitNote>) -> Result<Vec<ExitNote>>,
) -> Result<Vec<MatchedExit>> {
    let mut found: Vec<MatchedExit> = Vec::new();
    let mut next = Some(*newest);
    while let Some(carnet) = next {
        next = record::load(host, &carnet)?.replaces;
        let selected = select(load_exit_notes(host, &carnet)?)?;
        if selected.is_empty() {
            continue;
        }
        let movement_notes = load_notes(host, &carnet)?;
        for note in selected {
            if !movement_notes.contains(&MovementNote::Cancelled(note.entry)) {
                let entry_day = load_movement(host, &carnet, note.entry)?.movement.day;
                let position = found.partition_point(|it| it.entry_day <= entry_day);
                found.insert(position, MatchedExit { carnet, entry_day, note });
            }
        }
    }
    Ok(found)
}

fn corrupt() -> Rejection {
    Rejection::new(Rejection::CORRUPT_STATE, "the carnet's stocks contradict its notes")
}
