//! The stocks of an ATA carnet. Each piece is in exactly one place: a member's country, or en
//! route. No place holds a negative number of pieces on any day.

use alloc::{format, string::String, vec, vec::Vec};

use precinto_contract::{Host, Rejection, Result, bad_argument, decode_stored, scan};
use precinto_protocol::{
    aeo::Date,
    documents::{
        Issue, ItemQuantity, Move, Movement, Stock, carnet::ON_ITS_WAY, query::PlaceStock,
    },
    hash::Hash,
};

use crate::{code, keys};

/// Maximum number of items in a carnet's general list, so that a movement of all items fits into an
/// event. Split a longer list into several carnets, or group its items.
pub const MAX_ITEMS: usize = 400;

/// Stores the goods of a new carnet, all located in the issuer's country.
pub(crate) fn create(host: &mut dyn Host, issuer: &str, issue: &Issue) -> Result<()> {
    let Issue { digest, valid_from, items, .. } = issue;
    if !(1..=MAX_ITEMS).contains(&items.len()) || items.contains(&0) {
        return Err(bad_argument(
            "items",
            "must list 1 to 400 items, each with at least one piece",
        ));
    }
    let home = Stock { since: *valid_from, pieces: items.clone() };
    host.write(&keys::stock(digest, issuer), &home);
    host.write(&keys::stock(digest, ON_ITS_WAY), &empty_stock(items.len()));
    Ok(())
}

/// Transfers the goods of a replaced carnet to its replacement. The goods keep their locations.
pub(crate) fn carry_over(host: &mut dyn Host, replaced: &Hash, replacement: &Issue) -> Result<()> {
    if !replacement.items.is_empty() {
        return Err(bad_argument(
            "items",
            "must be empty: the goods are carried over from the replaced carnet",
        ));
    }
    for (key, stock) in scan::all(host, &keys::stocks(replaced)) {
        let place = key.components().last().unwrap_or_default();
        host.set(&keys::stocks(&replacement.digest).with(place), &stock);
        host.remove(&key);
    }
    // Copy the daily stock changes too. A movement under the new carnet may be dated before the
    // replacement, and checking such a movement needs the stock on its day.
    for (key, change) in scan::all(host, &keys::daily_changes(replaced)) {
        let place_and_day = key.components().skip(2);
        let new_key = place_and_day
            .fold(keys::daily_changes(&replacement.digest), |key, next| key.with(next));
        host.set(&new_key, &change);
    }
    Ok(())
}

/// Returns the goods in every place where any are or have been, sorted by place.
pub(crate) fn places(host: &dyn Host, carnet: &Hash) -> Result<Vec<PlaceStock>> {
    let mut places = Vec::new();
    for (key, stock) in scan::all(host, &keys::stocks(carnet)) {
        let place = key.components().last().unwrap_or_default();
        let place = String::from_utf8(place)
            .map_err(|_| Rejection::new(Rejection::CORRUPT_STATE, "invalid stored location"))?;
        places.push(PlaceStock { place, stock: decode_stored(&stock)? });
    }
    Ok(places)
}

/// A change of place: from `day` on, `goods` are in the place `to` instead of `from`. One of the
/// two places is en route.
pub(crate) struct Shift<'a> {
    pub(crate) carnet: &'a Hash,
    pub(crate) from: &'a str,
    pub(crate) to: &'a str,
    pub(crate) day: Date,
    /// The first day that the shift leaves unchanged; `None` if it changes all later days.
    pub(crate) until: Option<Date>,
    pub(crate) goods: &'a [ItemQuantity],
}

impl Shift<'_> {
    /// Updates both stocks. If too few pieces are available, `shortage` builds the rejection from
    /// the item number and the available quantity.
    pub(crate) fn apply(
        &self,
        host: &mut dyn Host,
        shortage: &dyn Fn(u32, u32) -> Rejection,
    ) -> Result<()> {
        let &Shift { carnet, from, to, day, until, goods } = self;
        if until == Some(day) {
            return Ok(());
        }
        let source = host.read::<Stock>(&keys::stock(carnet, from))?;
        let target = host.read::<Stock>(&keys::stock(carnet, to))?;
        // At least one of the two stocks exists, because the en-route stock is created with the
        // carnet.
        let item_count = source.as_ref().or(target.as_ref()).map_or(0, |stock| stock.pieces.len());
        let mut source = source.unwrap_or_else(|| empty_stock(item_count));
        let mut target = target.unwrap_or_else(|| empty_stock(item_count));
        let available = available_pieces(host, carnet, from, &source, day, until)?;
        for &ItemQuantity { item, pieces } in goods {
            let index = (item as usize).wrapping_sub(1);
            let Some(&available) = available.get(index) else {
                let message = format!("item {item}: the general list has items 1 to {item_count}");
                return Err(Rejection::new(code::UNKNOWN_ITEM, message));
            };
            if pieces > available {
                return Err(shortage(item, available));
            }
            if until.is_none() {
                source.pieces[index] -= pieces;
                target.pieces[index] += pieces;
            }
        }
        target.since = target.since.min(day);
        host.write(&keys::stock(carnet, from), &source);
        host.write(&keys::stock(carnet, to), &target);
        self.record_daily_change(host, from, day, item_count, u32::wrapping_sub)?;
        self.record_daily_change(host, to, day, item_count, u32::wrapping_add)?;
        if let Some(until) = until {
            self.record_daily_change(host, from, until, item_count, u32::wrapping_add)?;
            self.record_daily_change(host, to, until, item_count, u32::wrapping_sub)?;
        }
        Ok(())
    }

    /// Adds the goods to the net change of the stock in `place` on `day`. A negative change is
    /// stored modulo 2^32, which is unambiguous because no place holds that many pieces.
    fn record_daily_change(
        &self,
        host: &mut dyn Host,
        place: &str,
        day: Date,
        item_count: usize,
        change: fn(u32, u32) -> u32,
    ) -> Result<()> {
        let key = keys::daily_change(self.carnet, place, day);
        let mut changes = host.read::<Vec<u32>>(&key)?.unwrap_or_else(|| vec![0; item_count]);
        for &ItemQuantity { item, pieces } in self.goods {
            let item_change = &mut changes[item as usize - 1];
            *item_change = change(*item_change, pieces);
        }
        host.write(&key, &changes);
        Ok(())
    }
}

/// Returns, for each item, the number of pieces that may leave `place` on `day`. A movement can be
/// backdated, and must not take pieces that a later movement has used. The result is therefore the
/// lowest stock at the end of that day, or of any later day before `until`.
pub(crate) fn available_pieces(
    host: &dyn Host,
    carnet: &Hash,
    place: &str,
    stock: &Stock,
    day: Date,
    until: Option<Date>,
) -> Result<Vec<u32>> {
    let day_key = keys::daily_change(carnet, place, day);
    let until_key = until.map(|until| keys::daily_change(carnet, place, until));
    let changes = scan::all(host, &keys::daily_changes(carnet).with(place));
    let mut in_stock = stock.pieces.clone();
    let mut available = stock.pieces.clone();
    // Undo the daily changes, newest first.
    for (key, change) in changes.iter().rev().take_while(|(later, _)| *later > day_key) {
        let change: Vec<u32> = decode_stored(change)?;
        let later_days_count = until_key.as_ref().is_none_or(|until| key < until);
        for ((in_stock, available), change) in in_stock.iter_mut().zip(&mut available).zip(change) {
            *in_stock = in_stock.wrapping_sub(change);
            *available = if later_days_count { (*available).min(*in_stock) } else { *in_stock };
        }
    }
    Ok(available)
}

/// Returns the pieces of one item in `goods`, which are sorted by item.
pub(crate) fn pieces_of(goods: &[ItemQuantity], item: u32) -> u32 {
    goods.binary_search_by_key(&item, |it| it.item).map_or(0, |index| goods[index].pieces)
}

/// Subtracts as many of the `wanted` pieces from `goods` as possible, and returns those pieces.
pub(crate) fn take(goods: &mut [ItemQuantity], wanted: &[ItemQuantity]) -> Vec<ItemQuantity> {
    let mut taken = Vec::new();
    for quantity in goods {
        let pieces = quantity.pieces.min(pieces_of(wanted, quantity.item));
        if pieces > 0 {
            quantity.pieces -= pieces;
            taken.push(ItemQuantity { item: quantity.item, pieces });
        }
    }
    taken
}

/// Returns the stock of a place that no goods have reached yet.
fn empty_stock(item_count: usize) -> Stock {
    Stock { since: Date::LAST, pieces: vec![0; item_count] }
}

/// Builds the rejection of a movement that needs more pieces than its source holds.
pub(crate) fn shortage_rejection(args: &Move, item: u32, pieces: u32, available: u32) -> Rejection {
    let (code, place) = match (args.movement, available) {
        (Movement::Export, _) => (code::EXPORT_EXCEEDS_LIST, "in the home country"),
        (Movement::Import, 0) => (code::IMPORT_BEFORE_EXPORT, "en route"),
        (Movement::Import, _) => (code::IMPORT_EXCEEDS_EXPORT, "en route"),
        (Movement::ReExport, 0) => (code::RE_EXPORT_BEFORE_IMPORT, "in the country"),
        (Movement::ReExport, _) => (code::RE_EXPORT_EXCEEDS_IMPORT, "in the country"),
        (Movement::ReImport, 0) => (code::RE_IMPORT_BEFORE_EXPORT, "en route home"),
        (Movement::ReImport, _) => (code::RE_IMPORT_EXCEEDS_EXPORT, "en route home"),
    };
    let Move { movement, day, .. } = args;
    let message =
        format!("item {item}: cannot {movement} {pieces} piece(s) on {day}: {available} {place}");
    Rejection::new(code, message)
}
