//! The methods with which parties propose, sign, suspend, resume and leave agreements.
//!
//! To *initial* an agreement is to give the first of the two signatures that four-eyes approval
//! requires.

use alloc::{format, vec::Vec};

use precinto_contract::{
    Host, Rejection, Result, author, bad_argument, decode_args, encode_result,
};
use precinto_protocol::{
    aeo::{Person, pending::PENDING_FOR_MS},
    agreements::{
        Agreement, Change, Party, Propose,
        annex::{ProposeWithAnnex, SignWithAnnex},
    },
    cbor,
};

use crate::{annex, code, fields, keys};

/// `propose`: proposes an agreement, and signs or initials it for the author's member.
pub(crate) fn propose(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let (Propose { id, parties, terms }, clauses) = match cbor::decode(args) {
        Ok(ProposeWithAnnex { proposal, clauses }) => (proposal, Some(clauses)),
        Err(_) => (decode_args(args)?, None),
    };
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
        let replaced = load_agreement(host, replaced)?;
        if replaced.party(&author(&context)?.member).is_none() {
            return Err(bad_argument(
                "terms.replaces",
                "your administration is not a party to that agreement",
            ));
        }
    }
    clauses.map_or(Ok(()), |it| annex::store(host, &id, it))?;
    let parties = parties.into_iter().map(Party::new).collect();
    let mut agreement = Agreement { id, terms, parties };
    sign_or_initial(host, &mut agreement)?;
    write(host, "proposed", &agreement)
}

/// `sign`: signs an agreement for the author's member. If the terms require four-eyes approval, the
/// member is bound only after a second person has signed.
pub(crate) fn sign(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let (change, quoted) = match cbor::decode(args) {
        Ok(SignWithAnnex { change, annex }) => (change, Some(annex)),
        Err(_) => (decode_args(args)?, None),
    };
    let mut agreement = load_for_change(host, change)?;
    annex::check_quoted(host, &agreement.id, quoted)?;
    let event = sign_or_initial(host, &mut agreement)?;
    write(host, event, &agreement)
}

/// Signs an agreement, or only initials it if a second person must still sign. Returns the name of
/// the event: `signed` or `initialled`.
fn sign_or_initial(host: &mut dyn Host, agreement: &mut Agreement) -> Result<&'static str> {
    let context = host.context();
    let author = author(&context)?;
    let now_ms = context.time_ms;
    let initials_key = keys::initials(&agreement.id, &author.member);
    let needs_four_eyes = agreement.terms.two_persons == Some(true);
    let party = party_mut(agreement, &author.member)?;
    check(
        party.signed_ms.is_none(),
        code::ALREADY_SIGNED,
        "your administration has already signed this agreement",
    )?;
    if needs_four_eyes {
        let has_unexpired_initials =
            party.initialled_ms.is_some_and(|it| now_ms < it.saturating_add(PENDING_FOR_MS));
        let Some(first_signer) =
            host.read::<Person>(&initials_key)?.filter(|_| has_unexpired_initials)
        else {
            host.write(&initials_key, &Person::of(author));
            party.initialled_ms = Some(now_ms);
            return Ok("initialled");
        };
        let message =
            "you initialled this agreement: another person in your administration must sign it";
        check(Person::of(author).is_other_than(&first_signer), code::SAME_PERSON, message)?;
    }
    party.initialled_ms = None;
    party.signed_ms = Some(now_ms);
    Ok("signed")
}

/// `suspend`: the author's member stops sharing and receiving records under the agreement.
pub(crate) fn suspend(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    change_own_status(host, "suspended", args, |party, now_ms| {
        check_signed(party)?;
        let is_active = party.suspended_ms.is_none();
        check(
            is_active,
            code::ALREADY_SUSPENDED,
            "your administration has already suspended this agreement",
        )?;
        party.suspended_ms = Some(now_ms);
        Ok(())
    })
}

/// `resume`: the author's member ends its suspension of the agreement.
pub(crate) fn resume(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    change_own_status(host, "resumed", args, |party, _| {
        let was_suspended = party.suspended_ms.take().is_some();
        check(
            was_suspended,
            code::NOT_SUSPENDED,
            "your administration has not suspended this agreement",
        )
    })
}

/// `leave`: the author's member leaves the agreement permanently.
pub(crate) fn leave(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    change_own_status(host, "left", args, |party, now_ms| {
        check_signed(party)?;
        party.left_ms = Some(now_ms);
        Ok(())
    })
}

/// Changes the status of the author's member in an agreement. Fails if the member has left the
/// agreement.
fn change_own_status(
    host: &mut dyn Host,
    event: &str,
    args: &[u8],
    change: impl FnOnce(&mut Party, u64) -> Result<()>,
) -> Result<Vec<u8>> {
    let mut agreement = load_for_change(host, decode_args(args)?)?;
    let context = host.context();
    change(party_mut(&mut agreement, &author(&context)?.member)?, context.time_ms)?;
    write(host, event, &agreement)
}

/// Loads the agreement that a call changes. Rejects the call if the agreement has expired or the
/// author's member has left it.
fn load_for_change(host: &dyn Host, Change { id }: Change) -> Result<Agreement> {
    let context = host.context();
    let mut agreement = load_agreement(host, &id)?;
    let has_expired =
        agreement.terms.valid_until.is_some_and(|last| last.end_ms() <= context.time_ms);
    check(!has_expired, code::AGREEMENT_ENDED, "the agreement has expired")?;
    let party = party_mut(&mut agreement, &author(&context)?.member)?;
    check(
        party.left_ms.is_none(),
        code::ALREADY_LEFT,
        "your administration has permanently left this agreement",
    )?;
    Ok(agreement)
}

fn check(condition: bool, code: &'static str, message: &str) -> Result<()> {
    if condition { Ok(()) } else { Err(Rejection::new(code, message)) }
}

fn check_signed(party: &Party) -> Result<()> {
    check(
        party.signed_ms.is_some(),
        code::NOT_SIGNED,
        "your administration has not signed this agreement",
    )
}

/// Loads an agreement, or rejects the call if the id is unknown.
fn load_agreement(host: &dyn Host, id: &str) -> Result<Agreement> {
    fields::check_id("id", id)?;
    let agreement: Option<Agreement> = host.read(&keys::agreement(id))?;
    agreement.ok_or_else(|| {
        Rejection::new(code::UNKNOWN_AGREEMENT, format!("agreement {id} does not exist"))
    })
}

fn party_mut<'a>(agreement: &'a mut Agreement, member: &str) -> Result<&'a mut Party> {
    let party = agreement.parties.iter_mut().find(|party| party.member == member);
    party.ok_or_else(|| {
        Rejection::new(code::NOT_A_PARTY, "your administration is not a party to this agreement")
    })
}

fn write(host: &mut dyn Host, event: &str, agreement: &Agreement) -> Result<Vec<u8>> {
    host.write(&keys::agreement(&agreement.id), agreement);
    host.append(&keys::history(&agreement.id), agreement);
    host.publish(&format!("agreements.{event}"), agreement);
    encode_result(&())
}
