//! Movements of goods under ATA carnets. Each piece is in exactly one place: a member's country, or
//! en route.
//!
//! A carnet's *general list* names its items, and the number of pieces of each. A *voucher* is the
//! sheet of the carnet on which customs records one border crossing.

use alloc::{format, vec, vec::Vec};

use precinto_contract::{
    Host, Rejection, Result, author, bad_argument, decode_args, decode_stored, encode_result, scan,
};
use precinto_protocol::{
    aeo::Date,
    cbor,
    documents::{
        CancelMovement, Document, DocumentKind, Issue, ItemQuantity, Move, MoveWithVoucher, Moved,
        Movement, MovementNote, Stock, carnet::ON_ITS_WAY,
    },
    hash::Hash,
};

use crate::{code, keys, record};

/// Maximum number of items in a carnet's general list, so that a movement of all items fits into an
/// event. Split a longer list into several carnets, or group its items.
pub const MAX_ITEMS: usize = 400;

/// Stores the goods of a new carnet, all located in the issuer's country.
pub(crate) fn create_stocks(host: &mut dyn Host, issuer: &str, issue: &Issue) -> Result<()> {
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

/// `move`: records that goods crossed the border of the author's member.
pub(crate) fn record_movement(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let (args, voucher) = decode_args::<MoveWithVoucher>(args)?.into_parts();
    let member = author(&host.context())?.member.clone();
    let carnet = record::load(host, &args.carnet)?;
    check_movement(&carnet, &args, Date::of_ms(host.context().time_ms))?;
    let is_at_home_border = matches!(args.movement, Movement::Export | Movement::ReImport);
    if is_at_home_border != (member == carnet.issuer) {
        let message = format!(
            "only the issuer, {}, records export and re-import; only other members record import and re-export",
            carnet.issuer
        );
        return Err(Rejection::new(code::WRONG_COUNTRY, message));
    }
    let moved = Moved { member, movement: args };
    check_repetition(host, &carnet, &moved, voucher)?;
    let (from, to) = route(&moved);
    move_pieces(host, from, to, &moved.movement, shortage_rejection)?;
    let number = host.append(&keys::movements(&carnet.digest), &moved);
    if let Some(voucher) = voucher {
        host.append(&keys::notes(&carnet.digest), &MovementNote::Voucher(number, voucher));
    }
    if carnet.valid_until.is_some_and(|last| moved.movement.day > last) {
        host.append(&keys::notes(&carnet.digest), &MovementNote::Late(number));
    }
    host.publish("documents.moved", &moved);
    encode_result(&())
}

/// `cancel-movement`: undoes a movement that the author's member recorded. The goods go back to
/// their previous place, with effect from the day of the movement.
pub(crate) fn cancel(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let CancelMovement { carnet, number, .. } = decode_args(args)?;
    let mut newest_carnet = record::load(host, &carnet)?;
    let moved = load_movement(host, &carnet, number)?;
    if moved.member != author(&host.context())?.member {
        let message =
            format!("only {}, which recorded movement {number}, may cancel it", moved.member);
        return Err(Rejection::new(code::MOVEMENT_NOT_CANCELLABLE, message));
    }
    if load_notes(host, &carnet)?.contains(&MovementNote::Cancelled(number)) {
        let message = format!("movement {number} is already cancelled");
        return Err(Rejection::new(code::MOVEMENT_NOT_CANCELLABLE, message));
    }
    // If the carnet has been replaced, its goods are now stored under the newest replacement.
    while let Some(next) = newest_carnet.replaced_by {
        newest_carnet = record::load(host, &next)?;
    }
    let (from, to) = route(&moved);
    let goods = Move { carnet: newest_carnet.digest, ..moved.movement.clone() };
    move_pieces(host, to, from, &goods, |_, item, pieces, available| {
        let missing_pieces = pieces - available;
        let message = format!(
            "item {item}: later movements depend on {missing_pieces} of the {pieces} piece(s)"
        );
        Rejection::new(code::MOVEMENT_NOT_CANCELLABLE, message)
    })?;
    host.append(&keys::notes(&carnet), &MovementNote::Cancelled(number));
    host.publish("documents.movement-cancelled", &moved);
    encode_result(&())
}

/// The source and the destination of a movement.
fn route(moved: &Moved) -> (&str, &str) {
    match moved.movement.movement {
        Movement::Export | Movement::ReExport => (&moved.member, ON_ITS_WAY),
        Movement::Import | Movement::ReImport => (ON_ITS_WAY, &moved.member),
    }
}

fn load_movement(host: &dyn Host, carnet: &Hash, number: u64) -> Result<Moved> {
    let entry =
        number.checked_sub(1).and_then(|index| host.log_read(&keys::movements(carnet), index));
    let entry = entry.ok_or_else(|| {
        Rejection::new(code::UNKNOWN_MOVEMENT, format!("the document has no movement {number}"))
    })?;
    decode_stored(&entry.payload)
}

fn load_notes(host: &dyn Host, carnet: &Hash) -> Result<Vec<MovementNote>> {
    let log = scan::log_page(host, &keys::notes(carnet), 0, u32::MAX);
    log.iter().map(|entry| decode_stored(&entry.payload)).collect()
}

/// Refuses a duplicate movement. With a voucher number, a movement is a duplicate if the member has
/// already used that voucher for the same kind of movement. Without one, it is a duplicate if it
/// equals an earlier movement. Cancelled movements are ignored.
fn check_repetition(
    host: &dyn Host,
    carnet: &Document,
    moved: &Moved,
    voucher: Option<u32>,
) -> Result<()> {
    let Move { movement, day, .. } = moved.movement;
    // If the member has no stock change on this day, no earlier movement can equal this one. The
    // search is then needed only to find a reused voucher number.
    if voucher.is_none()
        && host.get(&keys::daily_change(&carnet.digest, &moved.member, day)).is_none()
    {
        return Ok(());
    }
    // Search this carnet, then each carnet that it replaced. `as_recorded` is the new movement as
    // the searched carnet would have recorded it.
    let mut as_recorded = moved.clone();
    let mut next = Some(carnet.digest);
    while let Some(digest) = next {
        as_recorded.movement.carnet = digest;
        let log = keys::movements(&digest);
        let payload = cbor::encode(&as_recorded);
        let notes = load_notes(host, &digest)?;
        let movement_using_voucher = |note: &MovementNote| match *note {
            MovementNote::Voucher(number, used) if Some(used) == voucher => Some(number),
            _ => None,
        };
        let candidates: Vec<u64> = match voucher {
            Some(_) => notes.iter().filter_map(movement_using_voucher).collect(),
            None => (1..=host.log_len(&log)).collect(),
        };
        for number in candidates {
            // A replacement carnet may use the same voucher numbers as the carnet that it replaced.
            // On a replaced carnet, an equal number is therefore not enough: the whole movement
            // must match.
            let is_duplicate = if voucher.is_some() && digest == carnet.digest {
                let earlier_movement = load_movement(host, &digest, number)?;
                earlier_movement.member == moved.member
                    && earlier_movement.movement.movement == movement
            } else {
                host.log_read(&log, number - 1).is_some_and(|it| it.payload == payload)
            };
            if is_duplicate && !notes.contains(&MovementNote::Cancelled(number)) {
                let suffix = if digest == carnet.digest { "" } else { " of a replaced carnet" };
                let message = format!(
                    "this {movement} voucher is already recorded as movement {number}{suffix}"
                );
                return Err(Rejection::new(code::MOVEMENT_REPEATED, message));
            }
        }
        next = record::load(host, &digest)?.replaces;
    }
    Ok(())
}

/// Validates a movement's day and goods, and checks that the carnet is in force. `today` is the
/// date by ledger time.
fn check_movement(carnet: &Document, args: &Move, today: Date) -> Result<()> {
    if carnet.kind != DocumentKind::AtaCarnet {
        let message = format!("the document is of kind {}, not an ATA carnet", carnet.kind);
        return Err(Rejection::new(code::NOT_A_CARNET, message));
    }
    record::check_in_force(carnet)?;
    // Allow one extra day, because the date in eastern time zones can be ahead of UTC.
    if args.day.0 > today.0 + 1 {
        return Err(bad_argument("day", "must not be in the future"));
    }
    let last_day = carnet.valid_until.unwrap_or(Date::LAST);
    let is_return = matches!(args.movement, Movement::ReExport | Movement::ReImport);
    if args.day < carnet.valid_from || (args.day > last_day && !is_return) {
        let message = format!("day: the carnet is valid from {} to {last_day}", carnet.valid_from);
        return Err(Rejection::new(code::OUTSIDE_VALIDITY, message));
    }
    let is_sorted = args.goods.is_sorted_by(|one, next| one.item < next.item);
    if args.goods.is_empty() || !is_sorted || args.goods.iter().any(|it| it.pieces == 0) {
        return Err(bad_argument(
            "goods",
            "must list at least one item, sorted by number, without duplicates, each with at least one piece",
        ));
    }
    Ok(())
}

/// Moves goods from one place to another. If too few pieces are available, `shortage` builds the
/// rejection from the movement, the item number, and the requested and available quantities.
fn move_pieces(
    host: &mut dyn Host,
    from: &str,
    to: &str,
    args: &Move,
    shortage: fn(&Move, u32, u32, u32) -> Rejection,
) -> Result<()> {
    let key = |place: &str| keys::stock(&args.carnet, place);
    let source = host.read::<Stock>(&key(from))?;
    let target = host.read::<Stock>(&key(to))?;
    // At least one of the two stocks exists: every movement starts or ends en route, and the
    // en-route stock is created with the carnet.
    let item_count = source.as_ref().or(target.as_ref()).map_or(0, |stock| stock.pieces.len());
    let mut source = source.unwrap_or_else(|| empty_stock(item_count));
    let mut target = target.unwrap_or_else(|| empty_stock(item_count));
    let available = available_pieces(host, from, &source, args)?;
    for &ItemQuantity { item, pieces } in &args.goods {
        let index = (item as usize).wrapping_sub(1);
        let (Some(in_source), Some(in_target)) =
            (source.pieces.get_mut(index), target.pieces.get_mut(index))
        else {
            let message = format!("item {item}: the general list has items 1 to {item_count}");
            return Err(Rejection::new(code::UNKNOWN_ITEM, message));
        };
        if pieces > available[index] {
            return Err(shortage(args, item, pieces, available[index]));
        }
        *in_source -= pieces;
        *in_target += pieces;
    }
    target.since = target.since.min(args.day);
    host.write(&key(from), &source);
    host.write(&key(to), &target);
    record_daily_change(host, from, item_count, args, u32::wrapping_sub)?;
    record_daily_change(host, to, item_count, args, u32::wrapping_add)
}

/// Returns, for each item, the number of pieces that may leave `place` on the movement's day. A
/// movement can be backdated, and must not take pieces that a later movement has used. The result
/// is therefore the lowest stock at the end of that day or of any later day.
fn available_pieces(host: &dyn Host, place: &str, stock: &Stock, args: &Move) -> Result<Vec<u32>> {
    let day_key = keys::daily_change(&args.carnet, place, args.day);
    let changes = scan::all(host, &keys::daily_changes(&args.carnet).with(place));
    let mut in_stock = stock.pieces.clone();
    let mut available = stock.pieces.clone();
    // Undo the daily changes, newest first.
    for (_, change) in changes.iter().rev().take_while(|(later, _)| *later > day_key) {
        let change: Vec<u32> = decode_stored(change)?;
        for ((in_stock, available), change) in in_stock.iter_mut().zip(&mut available).zip(change) {
            *in_stock = in_stock.wrapping_sub(change);
            *available = (*available).min(*in_stock);
        }
    }
    Ok(available)
}

/// Adds a movement to the net change of the stock in `place` on the movement's day. A negative
/// change is stored modulo 2^32, which is unambiguous because no place holds that many pieces.
fn record_daily_change(
    host: &mut dyn Host,
    place: &str,
    item_count: usize,
    args: &Move,
    change: fn(u32, u32) -> u32,
) -> Result<()> {
    let key = keys::daily_change(&args.carnet, place, args.day);
    let mut changes = host.read::<Vec<u32>>(&key)?.unwrap_or_else(|| vec![0; item_count]);
    for &ItemQuantity { item, pieces } in &args.goods {
        let item_change = &mut changes[item as usize - 1];
        *item_change = change(*item_change, pieces);
    }
    host.write(&key, &changes);
    Ok(())
}

/// Returns the stock of a place that no goods have reached yet.
fn empty_stock(item_count: usize) -> Stock {
    Stock { since: Date::LAST, pieces: vec![0; item_count] }
}

/// Builds the rejection of a movement that needs more pieces than its source holds.
fn shortage_rejection(args: &Move, item: u32, pieces: u32, available: u32) -> Rejection {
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
