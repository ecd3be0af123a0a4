//! Mutual recognition arrangements. One party proposes an arrangement, each party accepts it, and
//! any party may leave it.

use alloc::{vec, vec::Vec};

use precinto_contract::{
    Host, Key, Rejection, Result, author, bad_argument, check_member, check_name, check_set,
    check_validity, decode_args, encode_result,
};
use precinto_protocol::{
    aeo::{
        AcceptMra, LeaveMra, Mra, MraTerms, ProposeMra,
        mra::{Acceptance, Departure, MAX_MRA_ID_BYTES},
    },
    identity::MemberId,
};

use crate::{code, fields, keys};

/// Maximum number of parties to one arrangement. It is twice the number of members of CADENA, the
/// largest network in `network-configs/`.
pub const MAX_PARTIES: usize = 16;

/// Maximum number of activations in one arrangement. An activation sets a later start date for one
/// pair of parties. The limit keeps the arrangement small enough to fit into an event.
pub const MAX_ACTIVATIONS: usize = 56;

/// `propose-mra`: proposes an arrangement, which also accepts it for the author's member.
pub(crate) fn propose(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let ProposeMra { id, terms } = decode_args(args)?;
    let context = host.context();
    let member = author(&context)?.member.clone();
    check_id(&id)?;
    check_terms(&terms)?;
    check_party(&terms, &member)?;
    let key = keys::mra(&id);
    if host.get(&key).is_some() {
        return Err(Rejection::new(code::MRA_EXISTS, "an MRA with this id already exists"));
    }
    let acceptance = Acceptance { member: member.clone(), accepted_ms: context.time_ms };
    let mra =
        Mra { id, terms, proposed_by: member, acceptances: vec![acceptance], departures: vec![] };
    write(host, &key, "aeo.mra-proposed", &mra)
}

/// `accept-mra`: accepts an arrangement for the author's member.
pub(crate) fn accept(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let AcceptMra { id } = decode_args(args)?;
    let PartyCall { key, mut mra, member, now_ms } = load_as_party(host, &id)?;
    if mra.acceptances.iter().any(|it| it.member == member) {
        return Err(Rejection::new(
            code::ALREADY_ACCEPTED,
            "your administration has already accepted this MRA",
        ));
    }
    mra.acceptances.push(Acceptance { member, accepted_ms: now_ms });
    write(host, &key, "aeo.mra-accepted", &mra)
}

/// `leave-mra`: the author's member leaves an arrangement permanently.
pub(crate) fn leave(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let LeaveMra { id, effective_ms } = decode_args(args)?;
    let PartyCall { key, mut mra, member, now_ms } = load_as_party(host, &id)?;
    if !mra.acceptances.iter().any(|it| it.member == member) {
        return Err(Rejection::new(
            code::NOT_ACCEPTED,
            "your administration has not accepted this MRA",
        ));
    }
    if mra.departures.iter().any(|it| it.member == member) {
        return Err(Rejection::new(
            code::ALREADY_LEFT,
            "your administration has already left this MRA",
        ));
    }
    // A departure cannot be backdated, or scheduled too far ahead.
    let effective_ms = effective_ms.max(now_ms);
    fields::check_distance(now_ms, effective_ms)?;
    mra.departures.push(Departure { member, effective_ms, recorded_ms: now_ms });
    write(host, &key, "aeo.mra-left", &mra)
}

/// An arrangement, with the calling party and the ledger time of the call.
struct PartyCall {
    key: Key,
    mra: Mra,
    member: MemberId,
    now_ms: u64,
}

/// Loads an arrangement, and checks that the author's member is a party to it.
fn load_as_party(host: &dyn Host, id: &str) -> Result<PartyCall> {
    let context = host.context();
    let member = author(&context)?.member.clone();
    let mra = load(host, id)?;
    check_party(&mra.terms, &member)?;
    Ok(PartyCall { key: keys::mra(id), mra, member, now_ms: context.time_ms })
}

/// Loads an arrangement, or rejects the call if the id is unknown.
pub(crate) fn load(host: &dyn Host, id: &str) -> Result<Mra> {
    check_id(id)?;
    let mra: Option<Mra> = host.read(&keys::mra(id))?;
    mra.ok_or_else(|| Rejection::new(code::UNKNOWN_MRA, "no MRA with this id exists"))
}

fn write(host: &mut dyn Host, key: &Key, topic: &str, mra: &Mra) -> Result<Vec<u8>> {
    host.write(key, mra);
    host.publish(topic, mra);
    encode_result(&())
}

pub(crate) fn check_id(id: &str) -> Result<()> {
    check_name("id", id, MAX_MRA_ID_BYTES)
}

fn check_party(terms: &MraTerms, member: &MemberId) -> Result<()> {
    match terms.parties.contains(member) {
        true => Ok(()),
        false => {
            Err(Rejection::new(code::NOT_A_PARTY, "your administration is not a party to this MRA"))
        }
    }
}

fn check_terms(terms: &MraTerms) -> Result<()> {
    if !(2..=MAX_PARTIES).contains(&terms.parties.len()) {
        return Err(bad_argument("parties", "must list 2 to 16 members"));
    }
    check_set("parties", 2, &terms.parties)?;
    terms.parties.iter().try_for_each(|party| check_member("parties", party))?;
    check_set("types", 1, &terms.types)?;
    check_set("roles", 1, &terms.roles)?;
    check_validity("", terms.valid_from, terms.valid_until)?;
    check_activations(terms)
}

fn check_activations(terms: &MraTerms) -> Result<()> {
    let activations = &terms.activations;
    if activations.len() > MAX_ACTIVATIONS {
        return Err(bad_argument("activations", "must have at most 56 entries"));
    }
    if !activations.is_sorted_by(|one, next| (&one.a, &one.b) < (&next.a, &next.b)) {
        return Err(bad_argument("activations", "must be sorted by pair, without duplicates"));
    }
    for activation in activations {
        if activation.a >= activation.b {
            return Err(bad_argument("activations", "`a` must sort before `b`"));
        }
        if ![&activation.a, &activation.b].iter().all(|it| terms.parties.contains(it)) {
            return Err(bad_argument("activations", "`a` and `b` must be parties"));
        }
        let last_day = terms.valid_until.unwrap_or(precinto_protocol::aeo::Date::LAST);
        if activation.from <= terms.valid_from || activation.from > last_day {
            return Err(bad_argument(
                "activations",
                "`from` must be after valid_from and not after valid_until",
            ));
        }
    }
    Ok(())
}
