//! The methods that add a version to a record. Only this module writes versions.

use alloc::{collections::BTreeSet, format, vec::Vec};

use precinto_contract::{
    CallContext, Host, Rejection, Result, author, bad_argument, check_member, decode_args,
    encode_result,
};
use precinto_protocol::{
    cbor,
    hash::Hash,
    identity::MemberId,
    records::{
        Agree, Correct, MAX_TAGS, Notarize, RecordId, Version, Withdraw, WithdrawNewest,
        WithdrawalReason,
    },
};

use crate::{Kind, code, keys};

/// What happened to a record.
#[derive(Clone, Copy)]
enum Change {
    /// Its first version.
    Notarized,
    /// Another version.
    Corrected,
    /// Another member agrees with it.
    Agreed,
    /// It no longer counts.
    Withdrawn,
    /// Its facts changed, under this name.
    Restated(&'static str),
}

impl Change {
    fn name(self) -> &'static str {
        match self {
            Change::Notarized => "notarized",
            Change::Corrected => "corrected",
            Change::Agreed => "agreed",
            Change::Withdrawn => "withdrawn",
            Change::Restated(name) => name,
        }
    }
}

/// Does what a call of a contract of notarized records asks for: `notarize`, `correct` or
/// `withdraw`.
///
/// # Errors
/// [`Rejection::UNKNOWN_METHOD`], or what the method says.
pub fn call<K: Kind>(host: &mut dyn Host, method: &str, args: &[u8]) -> Result<Vec<u8>> {
    match method {
        "notarize" => notarize::<K>(host, args),
        "correct" => correct::<K>(host, args),
        "withdraw" => withdraw::<K>(host, args),
        other => Err(Rejection::unknown_method(other)),
    }
}

/// `notarize`: the first version of a record.
///
/// # Errors
/// [`code::RECORD_EXISTS`], [`code::ALREADY_NOTARIZED`], [`code::RECORD_WITHDRAWN`],
/// [`code::SAME_PERSON`], or what is wrong with the arguments.
fn notarize<K: Kind>(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let args: Notarize<K::Facts> = decode_args(args)?;
    let context = host.context();
    let Some(present) = newest::<K>(host, &context, &args.id)? else {
        return add::<K>(host, &context, Change::Notarized, args, None);
    };
    check_new(&present, &args.commitment)?;
    Err(Rejection::new(
        code::RECORD_EXISTS,
        format!(
            "a record with this id already exists (version {}): correct it instead",
            present.number
        ),
    ))
}

/// `correct`: another version of a record.
///
/// # Errors
/// [`code::UNKNOWN_RECORD`], [`code::RECORD_WITHDRAWN`], [`code::ALREADY_NOTARIZED`],
/// [`code::NOT_NEWEST`], [`code::SAME_PERSON`], or what is wrong with the arguments.
fn correct<K: Kind>(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let Correct { supersedes, version } = decode_args::<Correct<K::Facts>>(args)?;
    let context = host.context();
    let present = existing::<K>(host, &context, &version.id)?;
    check_new(&present, &version.commitment)?;
    if present.number != supersedes {
        return Err(Rejection::new(
            code::NOT_NEWEST,
            format!(
                "version {} is the latest: review it before you correct the record",
                present.number
            ),
        ));
    }
    add::<K>(host, &context, Change::Corrected, version, Some(present))
}

/// `agree`: the author's member agrees with the newest version of another member's record. `mark`
/// notes it in the facts.
///
/// # Errors
/// [`code::OWN_RECORD`], [`code::UNKNOWN_RECORD`], [`code::RECORD_WITHDRAWN`],
/// [`code::NOT_NEWEST`], [`code::ALREADY_AGREED`], or what `mark` says.
pub fn agree<K: Kind>(
    host: &mut dyn Host,
    args: &[u8],
    mark: impl FnOnce(&mut K::Facts) -> Result<()>,
) -> Result<Vec<u8>> {
    let Agree { member, id, commitment } = decode_args(args)?;
    check_member("member", &member)?;
    let context = host.context();
    let agreeing = &author(&context)?.member;
    if *agreeing == member {
        let message = "only a member other than the owner can agree with a record";
        return Err(Rejection::new(code::OWN_RECORD, message));
    }
    let mut version = standing::<K>(host, &member, &id)?.ok_or_else(|| {
        Rejection::new(code::UNKNOWN_RECORD, "that member has no record with this id")
    })?;
    if version.commitment != commitment {
        let message = "the record was corrected: review the latest version before you agree";
        return Err(Rejection::new(code::NOT_NEWEST, message));
    }
    let Err(place) = version.endorsed_by.binary_search(agreeing) else {
        return Err(Rejection::new(
            code::ALREADY_AGREED,
            "your administration has already agreed with this record",
        ));
    };
    mark(&mut version.facts)?;
    version.endorsed_by.insert(place, agreeing.clone());
    version.number += 1;
    version.recorded_ms = context.time_ms;
    write::<K>(host, Change::Agreed, &version)
}

/// Adds a version with the same commitment to a record of the author's member, and emits the event
/// `<contract>.<event>`. `edit` changes the facts.
///
/// # Errors
/// [`code::UNKNOWN_RECORD`], [`code::RECORD_WITHDRAWN`], or the error of `edit`.
pub fn restate<K: Kind>(
    host: &mut dyn Host,
    id: &RecordId,
    event: &'static str,
    edit: impl FnOnce(&mut Version<K::Facts>) -> Result<()>,
) -> Result<Vec<u8>> {
    let context = host.context();
    let present = existing::<K>(host, &context, id)?;
    let mut version = Version {
        number: present.number + 1,
        endorsed_by: endorsing(&context),
        recorded_ms: context.time_ms,
        approved_by: None,
        ..present
    };
    edit(&mut version)?;
    write::<K>(host, Change::Restated(event), &version)
}

/// `withdraw`: the record no longer counts. One that was withdrawn for another reason can still be
/// taken back for [`WithdrawalReason::Rights`].
///
/// # Errors
/// [`code::UNKNOWN_RECORD`], [`code::RECORD_WITHDRAWN`], [`code::NOT_NEWEST`],
/// [`code::SAME_PERSON`].
fn withdraw<K: Kind>(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let (Withdraw { id, reason, approved_by }, follows) = decode_withdrawal(args)?;
    let context = host.context();
    check_approval(&context, approved_by)?;
    let key = keys::record(&author(&context)?.member, &id);
    let present = match host.read::<Version<K::Facts>>(&key)? {
        Some(present)
            if reason == WithdrawalReason::Rights
                && present.withdrawn.is_some_and(|before| before != reason) =>
        {
            present
        }
        _ => existing::<K>(host, &context, &id)?,
    };
    if follows.is_some_and(|number| number != present.number) {
        let message = "the record has changed: review the latest version before you withdraw it";
        return Err(Rejection::new(code::NOT_NEWEST, message));
    }
    let withdrawn = Version {
        number: present.number + 1,
        endorsed_by: endorsing(&context),
        recorded_ms: context.time_ms,
        withdrawn: Some(reason),
        approved_by,
        ..present
    };
    write::<K>(host, Change::Withdrawn, &withdrawn)
}

/// Decodes the arguments of `withdraw`, with the version that the withdrawal follows if they name
/// one.
///
/// # Errors
/// [`Rejection::BAD_ARGUMENTS`].
pub fn decode_withdrawal(args: &[u8]) -> Result<(Withdraw, Option<u32>)> {
    match cbor::decode::<WithdrawNewest>(args) {
        Ok(args) => Ok((args.withdrawal, Some(args.follows))),
        Err(_) => Ok((decode_args(args)?, None)),
    }
}

/// The newest version of a record of the author's member, if there is one; it must stand.
fn newest<K: Kind>(
    host: &dyn Host,
    context: &CallContext,
    id: &RecordId,
) -> Result<Option<Version<K::Facts>>> {
    standing::<K>(host, &author(context)?.member, id)
}

/// The newest version of a record, if there is one; it must stand.
fn standing<K: Kind>(
    host: &dyn Host,
    member: &str,
    id: &RecordId,
) -> Result<Option<Version<K::Facts>>> {
    let present = host.read::<Version<K::Facts>>(&keys::record(member, id))?;
    match present.as_ref().and_then(|present| present.withdrawn) {
        None => Ok(present),
        Some(reason) => Err(Rejection::new(
            code::RECORD_WITHDRAWN,
            format!(
                "the record was permanently withdrawn ({reason}): notarize it under another id"
            ),
        )),
    }
}

fn existing<K: Kind>(
    host: &dyn Host,
    context: &CallContext,
    id: &RecordId,
) -> Result<Version<K::Facts>> {
    newest::<K>(host, context, id)?.ok_or_else(|| {
        Rejection::new(code::UNKNOWN_RECORD, "your administration has no record with this id")
    })
}

/// A commitment is salted anew for every version: the same one is the same call again.
fn check_new<F>(present: &Version<F>, commitment: &Hash) -> Result<()> {
    if present.commitment != *commitment {
        return Ok(());
    }
    Err(Rejection::new(
        code::ALREADY_NOTARIZED,
        format!("version {} of the record already has this commitment", present.number),
    ))
}

/// Adds a version that its author states in full.
fn add<K: Kind>(
    host: &mut dyn Host,
    context: &CallContext,
    change: Change,
    stated: Notarize<K::Facts>,
    before: Option<Version<K::Facts>>,
) -> Result<Vec<u8>> {
    let Notarize { id, commitment, schema, tags, facts, approved_by } = stated;
    check_tags(&tags)?;
    check_approval(context, approved_by)?;
    K::check(&facts, context)?;
    let member = &author(context)?.member;
    let (number, old_tags) = before.map_or((0, Vec::new()), |before| (before.number, before.tags));
    for tag in old_tags.iter().filter(|tag| !tags.contains(tag)) {
        host.remove(&keys::tag(tag, member, &id));
    }
    for tag in tags.iter().filter(|tag| !old_tags.contains(tag)) {
        host.set(&keys::tag(tag, member, &id), &[]);
    }
    let version = Version {
        member: member.clone(),
        id,
        number: number + 1,
        commitment,
        schema,
        tags,
        facts,
        endorsed_by: endorsing(context),
        recorded_ms: context.time_ms,
        withdrawn: None,
        approved_by,
    };
    write::<K>(host, change, &version)
}

/// The members other than the author's whose people signed the call.
fn endorsing(context: &CallContext) -> Vec<MemberId> {
    let author = context.author().map(|author| &author.member);
    let members = context.signers.iter().map(|signer| &signer.member);
    let others: BTreeSet<_> = members.filter(|member| Some(*member) != author).collect();
    others.into_iter().cloned().collect()
}

/// Writes a version as the newest, to the history and to the feed.
fn write<K: Kind>(
    host: &mut dyn Host,
    change: Change,
    version: &Version<K::Facts>,
) -> Result<Vec<u8>> {
    let encoded = cbor::encode(version);
    host.set(&keys::record(&version.member, &version.id), &encoded);
    host.log_append(&keys::history(&version.member, &version.id), &encoded);
    host.emit(&format!("{}.{}", K::CONTRACT, change.name()), &encoded);
    encode_result(&())
}

/// Two persons are told apart by their pseudonyms, which a node states of both.
fn check_approval(context: &CallContext, approved_by: Option<[u8; 16]>) -> Result<()> {
    let Some(approver) = approved_by else { return Ok(()) };
    match author(context)?.pseudonym {
        None => Err(bad_argument("approved_by", "allowed only when a node signs for an officer")),
        Some(first) if first == approver => {
            let message = "you cannot approve your own request: another person in your administration must approve it";
            Err(Rejection::new(code::SAME_PERSON, message))
        }
        Some(_) => Ok(()),
    }
}

fn check_tags(tags: &[Hash]) -> Result<()> {
    match tags.len() <= MAX_TAGS && tags.is_sorted_by(|a, b| a < b) {
        true => Ok(()),
        false => Err(bad_argument("tags", "must list at most 8 tags, sorted, without duplicates")),
    }
}
