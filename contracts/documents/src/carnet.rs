//! The methods that record and cancel movements of goods under ATA carnets.
//!
//! A carnet's *general list* names its items, and the number of pieces of each. A *voucher* is the
//! sheet of the carnet on which customs records one border crossing.

use alloc::{format, vec::Vec};

use precinto_contract::{
    Host, Rejection, Result, author, bad_argument, decode_args, encode_result,
};
use precinto_protocol::{
    aeo::Date,
    cbor,
    documents::{
        CancelMovement, Document, DocumentKind, Move, MoveWithVoucher, Moved, Movement,
        MovementNote, carnet::ON_ITS_WAY,
    },
};

use crate::{
    code,
    exits::{self, MatchedExit},
    keys,
    logs::{load_movement, load_notes},
    record,
    stock::{self, Shift, pieces_of, shortage_rejection},
};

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
    let number = host.append(&keys::movements(&carnet.digest), &moved);
    let matched = match moved.movement.movement {
        Movement::Export => Vec::new(),
        Movement::ReExport => exits::match_exit(host, &moved, number)?,
        Movement::Import | Movement::ReImport => {
            exits::infer(host, &carnet.issuer, &moved, number)?;
            Vec::new()
        }
    };
    move_pieces(host, from, to, &moved.movement, &matched, shortage_rejection)?;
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
    let matched = exits::unmatch_exit(host, &carnet, number)?;
    move_pieces(host, to, from, &goods, &matched, |_, item, pieces, available| {
        let missing_pieces = pieces - available;
        let message = format!(
            "item {item}: later movements depend on {missing_pieces} of the {pieces} piece(s)"
        );
        Rejection::new(code::MOVEMENT_NOT_CANCELLABLE, message)
    })?;
    exits::restore_sources(host, &carnet, number, &goods)?;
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

/// Moves the goods of `args` from one place to another. The pieces in `matched` move only until the
/// day of their entry, because that entry accounts for them from then on. If too few pieces are
/// available, `shortage` builds the rejection from the movement, the item number, and the requested
/// and available quantities.
fn move_pieces(
    host: &mut dyn Host,
    from: &str,
    to: &str,
    args: &Move,
    matched: &[MatchedExit],
    shortage: fn(&Move, u32, u32, u32) -> Rejection,
) -> Result<()> {
    let mut unmoved = args.goods.clone();
    let mut parts = matched.iter();
    loop {
        let part = parts.next();
        let goods = part.map_or(&unmoved, |it| &it.note.goods);
        let until = part.map(|it| it.entry_day);
        let shift = Shift { carnet: &args.carnet, from, to, day: args.day, until, goods };
        shift.apply(host, &|item, available| {
            let pieces = pieces_of(&args.goods, item);
            shortage(args, item, pieces, pieces - pieces_of(&unmoved, item) + available)
        })?;
        let Some(part) = part else { return Ok(()) };
        stock::take(&mut unmoved, &part.note.goods);
    }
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
