//! The methods with which parties propose, sign, suspend, resume and leave agreements.

use alloc::{format, vec::Vec};

use precinto_contract::{
    Host, Rejection, Result, author, bad_argument, decode_args, encode_result,
};
use precinto_protocol::{
    aeo::{Person, pending::PENDING_FOR_MS},
    agreements::{Agreement, Change, Party, Propose},
};

use crate::{code, fields, keys};

/// `propose`: the author's member proposes an agreement, and by that signs it.
pub(crate) fn propose(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let Propose { id, parties, terms } = decode_args(args)?;
    let context = host.context();
    fields::check_id("id", &id)?;
    fields::check_parties(&parties)?;
    fields::check_terms(&terms)?;
    if host.get(&keys::agreement(&id)).is_some() {
        return Err(Rejection::new(
            code::AGREEMENT_EXISTS,
            "an agreement with this id already exists",
        ));
    }
    if let Some(replaced) = &terms.replaces {
        let replaced = existing(host, replaced)?;
        if replaced.party(&author(&context)?.member).is_none() {
            return Err(bad_argument(
                "terms.replaces",
                "your administration is not a party to that agreement",
            ));
        }
    }
    let parties = parties.into_iter().map(Party::new).collect();
    let mut agreement = Agreement { id, terms, parties };
    sign_or_initial(host, &mut agreement)?;
    write(host, "proposed", &agreement)
}

/// `sign`: the author's member is bound from now on, or once a second person has signed.
pub(crate) fn sign(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let mut agreement = changeable(host, args)?;
    let what = sign_or_initial(host, &mut agreement)?;
    write(host, what, &agreement)
}

/// Puts the author's name under an agreement, and tells what that came to: `signed` or
/// `initialled`.
fn sign_or_initial(host: &mut dyn Host, agreement: &mut Agreement) -> Result<&'static str> {
    let context = host.context();
    let author = author(&context)?;
    let now_ms = context.time_ms;
    let initials = keys::initials(&agreement.id, &author.member);
    let needs_two = agreement.terms.two_persons == Some(true);
    let party = own(agreement, &author.member)?;
    check(
        party.signed_ms.is_none(),
        code::ALREADY_SIGNED,
        "your administration has already signed this agreement",
    )?;
    if needs_two {
        let waits =
            party.initialled_ms.is_some_and(|it| now_ms < it.saturating_add(PENDING_FOR_MS));
        let Some(first) = host.read::<Person>(&initials)?.filter(|_| waits) else {
            host.write(&initials, &Person::of(author));
            party.initialled_ms = Some(now_ms);
            return Ok("initialled");
        };
        let message =
            "you initialled this agreement: another person in your administration must sign it";
        check(Person::of(author).is_other_than(&first), code::SAME_PERSON, message)?;
    }
    party.initialled_ms = None;
    party.signed_ms = Some(now_ms);
    Ok("signed")
}

/// `suspend`: nothing is given or received by the author's member under this agreement.
pub(crate) fn suspend(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    change(host, "suspended", args, |party, now_ms| {
        check_signed(party)?;
        let free = party.suspended_ms.is_none();
        check(
            free,
            code::ALREADY_SUSPENDED,
            "your administration has already suspended this agreement",
        )?;
        party.suspended_ms = Some(now_ms);
        Ok(())
    })
}

/// `resume`: the end of a suspension.
pub(crate) fn resume(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    change(host, "resumed", args, |party, _| {
        let suspended = party.suspended_ms.take().is_some();
        check(
            suspended,
            code::NOT_SUSPENDED,
            "your administration has not suspended this agreement",
        )
    })
}

/// `leave`: the author's member is no longer bound.
pub(crate) fn leave(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    change(host, "left", args, |party, now_ms| {
        check_signed(party)?;
        party.left_ms = Some(now_ms);
        Ok(())
    })
}

/// Changes how the author's member stands to an agreement that it has not left.
fn change(
    host: &mut dyn Host,
    what: &str,
    args: &[u8],
    change: impl FnOnce(&mut Party, u64) -> Result<()>,
) -> Result<Vec<u8>> {
    let mut agreement = changeable(host, args)?;
    let context = host.context();
    change(own(&mut agreement, &author(&context)?.member)?, context.time_ms)?;
    write(host, what, &agreement)
}

/// The agreement that is named, unless it is over for the author's member.
fn changeable(host: &dyn Host, args: &[u8]) -> Result<Agreement> {
    let Change { id } = decode_args(args)?;
    let context = host.context();
    let mut agreement = existing(host, &id)?;
    let ended = agreement.terms.valid_until.is_some_and(|last| last.end_ms() <= context.time_ms);
    check(!ended, code::AGREEMENT_ENDED, "the agreement has expired")?;
    let party = own(&mut agreement, &author(&context)?.member)?;
    check(
        party.left_ms.is_none(),
        code::ALREADY_LEFT,
        "your administration has permanently left this agreement",
    )?;
    Ok(agreement)
}

fn check(good: bool, code: &'static str, message: &str) -> Result<()> {
    if good { Ok(()) } else { Err(Rejection::new(code, message)) }
}

fn check_signed(party: &Party) -> Result<()> {
    check(
        party.signed_ms.is_some(),
        code::NOT_SIGNED,
        "your administration has not signed this agreement",
    )
}

/// The agreement of this id.
fn existing(host: &dyn Host, id: &str) -> Result<Agreement> {
    fields::check_id("id", id)?;
    let agreement: Option<Agreement> = host.read(&keys::agreement(id))?;
    agreement.ok_or_else(|| {
        Rejection::new(code::UNKNOWN_AGREEMENT, format!("agreement {id} does not exist"))
    })
}

fn own<'a>(agreement: &'a mut Agreement, member: &str) -> Result<&'a mut Party> {
    let party = agreement.parties.iter_mut().find(|party| party.member == member);
    party.ok_or_else(|| {
        Rejection::new(code::NOT_A_PARTY, "your administration is not a party to this agreement")
    })
}

fn write(host: &mut dyn Host, what: &str, agreement: &Agreement) -> Result<Vec<u8>> {
    host.write(&keys::agreement(&agreement.id), agreement);
    host.append(&keys::history(&agreement.id), agreement);
    host.publish(&format!("agreements.{what}"), agreement);
    encode_result(&())
}
