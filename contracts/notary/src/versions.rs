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

/// The kind of change that adds a version. Determines the topic of the event.
#[derive(Clone, Copy)]
enum Change {
    /// The record was created.
    Notarized,
    /// The owner replaced the record's content.
    Corrected,
    /// Another member agreed with the record.
    Agreed,
    /// The owner withdrew the record.
    Withdrawn,
    /// Only the public facts changed, not the commitment. Holds the name of the event.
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

/// Dispatches a call of `notarize`, `correct` or `withdraw`.
///
/// # Errors
/// [`Rejection::UNKNOWN_METHOD`], or the method's rejection.
pub fn call<K: Kind>(host: &mut dyn Host, method: &str, args: &[u8]) -> Result<Vec<u8>> {
    match method {
        "notarize" => notarize::<K>(host, args),
        "correct" => correct::<K>(host, args),
        "withdraw" => withdraw::<K>(host, args),
        other => Err(Rejection::unknown_method(other)),
    }
}

/// `notarize`: adds the first version of a record.
///
/// # Errors
/// [`code::RECORD_EXISTS`], [`code::ALREADY_NOTARIZED`], [`code::RECORD_WITHDRAWN`],
/// [`code::SAME_PERSON`], or a validation error.
fn notarize<K: Kind>(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let args: Notarize<K::Facts> = decode_args(args)?;
    let context = host.context();
    let Some(current) = find_own_newest::<K>(host, &context, &args.id)? else {
        return add_version::<K>(host, &context, Change::Notarized, args, None);
    };
    check_not_repeated(&current, &args.commitment)?;
    Err(Rejection::new(
        code::RECORD_EXISTS,
        format!(
            "a record with this id already exists (version {}): correct it instead",
            current.number
        ),
    ))
}

/// `correct`: adds a version that supersedes the newest one.
///
/// # Errors
/// [`code::UNKNOWN_RECORD`], [`code::RECORD_WITHDRAWN`], [`code::ALREADY_NOTARIZED`],
/// [`code::NOT_NEWEST`], [`code::SAME_PERSON`], or a validation error.
fn correct<K: Kind>(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let Correct { supersedes, version } = decode_args::<Correct<K::Facts>>(args)?;
    let context = host.context();
    let current = require_own_newest::<K>(host, &context, &version.id)?;
    check_not_repeated(&current, &version.commitment)?;
    if current.number != supersedes {
        return Err(Rejection::new(
            code::NOT_NEWEST,
            format!(
                "version {} is the latest: review it before you correct the record",
                current.number
            ),
        ));
    }
    add_version::<K>(host, &context, Change::Corrected, version, Some(current))
}

/// `agree`: the author's member agrees with the newest version of another member's record. This is
/// unrelated to sharing agreements. `update_facts` changes the public facts accordingly.
///
/// # Errors
/// [`code::OWN_RECORD`], [`code::UNKNOWN_RECORD`], [`code::RECORD_WITHDRAWN`],
/// [`code::NOT_NEWEST`], [`code::ALREADY_AGREED`], or the error of `update_facts`.
pub fn agree<K: Kind>(
    host: &mut dyn Host,
    args: &[u8],
    update_facts: impl FnOnce(&mut K::Facts) -> Result<()>,
) -> Result<Vec<u8>> {
    let Agree { member, id, commitment } = decode_args(args)?;
    check_member("member", &member)?;
    let context = host.context();
    let agreeing_member = &author(&context)?.member;
    if *agreeing_member == member {
        let message = "only a member other than the owner can agree with a record";
        return Err(Rejection::new(code::OWN_RECORD, message));
    }
    let mut version = newest_of_member::<K>(host, &member, &id)?.ok_or_else(|| {
        Rejection::new(code::UNKNOWN_RECORD, "that member has no record with this id")
    })?;
    if version.commitment != commitment {
        let message = "the record was corrected: review the latest version before you agree";
        return Err(Rejection::new(code::NOT_NEWEST, message));
    }
    let Err(index) = version.endorsed_by.binary_search(agreeing_member) else {
        return Err(Rejection::new(
            code::ALREADY_AGREED,
            "your administration has already agreed with this record",
        ));
    };
    update_facts(&mut version.facts)?;
    version.endorsed_by.insert(index, agreeing_member.clone());
    version.number += 1;
    version.recorded_ms = context.time_ms;
    write::<K>(host, Change::Agreed, &version)
}

/// Adds a version that keeps the record's commitment but has new facts, which `edit` sets. The
/// author's member must own the record. Emits the event `<contract>.<event>`.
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
    let current = require_own_newest::<K>(host, &context, id)?;
    let mut version = Version {
        number: current.number + 1,
        endorsed_by: endorsing_members(&context),
        recorded_ms: context.time_ms,
        approved_by: None,
        ..current
    };
    edit(&mut version)?;
    write::<K>(host, Change::Restated(event), &version)
}

/// `withdraw`: withdraws a record permanently. A withdrawn record can be withdrawn again only to
/// change the reason to [`WithdrawalReason::Rights`].
///
/// # Errors
/// [`code::UNKNOWN_RECORD`], [`code::RECORD_WITHDRAWN`], [`code::NOT_NEWEST`],
/// [`code::SAME_PERSON`].
fn withdraw<K: Kind>(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let (Withdraw { id, reason, approved_by }, expected_version) = decode_withdrawal(args)?;
    let context = host.context();
    check_approval(&context, approved_by)?;
    let key = keys::record(&author(&context)?.member, &id);
    let current = match host.read::<Version<K::Facts>>(&key)? {
        Some(current)
            if reason == WithdrawalReason::Rights
                && current.withdrawn.is_some_and(|old_reason| old_reason != reason) =>
        {
            current
        }
        _ => require_own_newest::<K>(host, &context, &id)?,
    };
    if expected_version.is_some_and(|number| number != current.number) {
        let message = "the record has changed: review the latest version before you withdraw it";
        return Err(Rejection::new(code::NOT_NEWEST, message));
    }
    let withdrawn = Version {
        number: current.number + 1,
        endorsed_by: endorsing_members(&context),
        recorded_ms: context.time_ms,
        withdrawn: Some(reason),
        approved_by,
        ..current
    };
    write::<K>(host, Change::Withdrawn, &withdrawn)
}

/// Decodes the arguments of `withdraw`. Also returns the version that the caller expects to be the
/// newest, if specified.
///
/// # Errors
/// [`Rejection::BAD_ARGUMENTS`].
pub fn decode_withdrawal(args: &[u8]) -> Result<(Withdraw, Option<u32>)> {
    match cbor::decode::<WithdrawNewest>(args) {
        Ok(args) => Ok((args.withdrawal, Some(args.follows))),
        Err(_) => Ok((decode_args(args)?, None)),
    }
}

/// Like [`newest_of_member`], for the author's member.
fn find_own_newest<K: Kind>(
    host: &dyn Host,
    context: &CallContext,
    id: &RecordId,
) -> Result<Option<Version<K::Facts>>> {
    newest_of_member::<K>(host, &author(context)?.member, id)
}

/// Loads the newest version of a record, if the record exists. Rejects the call if the record is
/// withdrawn.
fn newest_of_member<K: Kind>(
    host: &dyn Host,
    member: &str,
    id: &RecordId,
) -> Result<Option<Version<K::Facts>>> {
    let current = host.read::<Version<K::Facts>>(&keys::record(member, id))?;
    match current.as_ref().and_then(|current| current.withdrawn) {
        None => Ok(current),
        Some(reason) => Err(Rejection::new(
            code::RECORD_WITHDRAWN,
            format!(
                "the record was permanently withdrawn ({reason}): notarize it under another id"
            ),
        )),
    }
}

fn require_own_newest<K: Kind>(
    host: &dyn Host,
    context: &CallContext,
    id: &RecordId,
) -> Result<Version<K::Facts>> {
    find_own_newest::<K>(host, context, id)?.ok_or_else(|| {
        Rejection::new(code::UNKNOWN_RECORD, "your administration has no record with this id")
    })
}

/// Rejects a repeated call. Every version has a fresh salt, so only a repetition has the same
/// commitment.
fn check_not_repeated<F>(current: &Version<F>, commitment: &Hash) -> Result<()> {
    if current.commitment != *commitment {
        return Ok(());
    }
    Err(Rejection::new(
        code::ALREADY_NOTARIZED,
        format!("version {} of the record already has this commitment", current.number),
    ))
}

/// Validates and stores a version with new content, and updates the tag index.
fn add_version<K: Kind>(
    host: &mut dyn Host,
    context: &CallContext,
    change: Change,
    args: Notarize<K::Facts>,
    previous: Option<Version<K::Facts>>,
) -> Result<Vec<u8>> {
    let Notarize { id, commitment, schema, tags, facts, approved_by } = args;
    check_tags(&tags)?;
    check_approval(context, approved_by)?;
    K::check(&facts, context)?;
    let member = &author(context)?.member;
    let (previous_number, old_tags) =
        previous.map_or((0, Vec::new()), |previous| (previous.number, previous.tags));
    for tag in old_tags.iter().filter(|tag| !tags.contains(tag)) {
        host.remove(&keys::tag(tag, member, &id));
    }
    for tag in tags.iter().filter(|tag| !old_tags.contains(tag)) {
        host.set(&keys::tag(tag, member, &id), &[]);
    }
    let version = Version {
        member: member.clone(),
        id,
        number: previous_number + 1,
        commitment,
        schema,
        tags,
        facts,
        endorsed_by: endorsing_members(context),
        recorded_ms: context.time_ms,
        withdrawn: None,
        approved_by,
    };
    write::<K>(host, change, &version)
}

/// Returns the members whose keys signed the call, except the author's member.
fn endorsing_members(context: &CallContext) -> Vec<MemberId> {
    let author = context.author().map(|author| &author.member);
    let members = context.signers.iter().map(|signer| &signer.member);
    let endorsers: BTreeSet<_> = members.filter(|member| Some(*member) != author).collect();
    endorsers.into_iter().cloned().collect()
}

/// Stores a version as the newest, appends it to the history and emits the event.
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

/// Checks that the approver is not the author, by comparing the pseudonyms that the signing node
/// supplies.
fn check_approval(context: &CallContext, approved_by: Option<[u8; 16]>) -> Result<()> {
    let Some(approver) = approved_by else { return Ok(()) };
    match author(context)?.pseudonym {
        None => Err(bad_argument("approved_by", "allowed only when a node signs for an officer")),
        Some(pseudonym) if pseudonym == approver => {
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
