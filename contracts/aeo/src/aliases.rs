//! Aliases: declarations that an additional identifier refers to an operator.

use alloc::{vec, vec::Vec};

use precinto_contract::{Host, Key, Rejection, Result, author, decode_args, encode_result};
use precinto_protocol::aeo::{Alias, AliasMode, DeclareAlias, Period, RetireAlias};

use crate::{code, fields, keys, withholding};

/// Maximum number of aliases that one member may ever declare for one operator; no operator has
/// that many identifiers. Bounds the result of the query `aliases`.
pub const MAX_ALIASES_PER_OPERATOR: u32 = 16;

/// Maximum number of operators to which one member may ever map one identifier. An administration
/// may translate one of its identifiers into those of several partners.
///
/// The limit applies per member, so no member can use up another's allowance or make an identifier
/// too costly to look up.
pub const MAX_OPERATORS_PER_ALIAS: u32 = 4;

/// Maximum number of times that the same alias may be declared.
pub const MAX_PERIODS: usize = 16;

/// `declare-alias`: the author's member declares that an identifier refers to an operator.
pub(crate) fn declare(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let args: DeclareAlias = decode_args(args)?;
    let context = host.context();
    let member = author(&context)?.member.clone();
    if args.alias == args.operator {
        return Err(Rejection::new(
            code::ALIAS_OF_ITSELF,
            "the alias must differ from the operator",
        ));
    }
    args.identifier.as_ref().map_or(Ok(()), fields::check_identifier)?;
    check_mode(host, &args, &member)?;
    let key = keys::alias(&args.alias, &member, &args.operator);
    let existing: Option<Alias> = host.read(&key)?;
    if existing.is_none() {
        check_limits(host, &args, &member)?;
    }
    let mut periods = match existing {
        Some(in_force) if in_force.is_open() => {
            return Err(Rejection::new(
                code::ALIAS_EXISTS,
                "this alias is already declared: retire it before you declare it again",
            ));
        }
        Some(retired) => retired.periods,
        None => vec![],
    };
    if periods.len() >= MAX_PERIODS {
        return Err(too_many("this alias has reached the limit of 16 declarations"));
    }
    periods.push(Period { from_ms: context.time_ms, until_ms: None, mode: args.mode });
    host.set(&keys::alias_index_entry(&args.operator, &member, &args.alias), &[]);
    let DeclareAlias { alias, operator, mode, identifier } = args;
    let declaration = Alias { alias, operator, member, mode, identifier, periods };
    let result = write(host, &key, "aeo.alias-declared", &declaration)?;
    withholding::mark_linked_to_withheld(host, alias)?;
    Ok(result)
}

/// `retire-alias`: ends an alias declaration of the author's member.
pub(crate) fn retire(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let RetireAlias { alias, operator } = decode_args(args)?;
    let context = host.context();
    let key = keys::alias(&alias, &author(&context)?.member, &operator);
    let declaration: Option<Alias> = host.read(&key)?;
    let mut declaration = declaration.filter(Alias::is_open).ok_or_else(|| {
        Rejection::new(code::UNKNOWN_ALIAS, "your administration has no such alias in force")
    })?;
    if let Some(period) = declaration.periods.last_mut() {
        period.until_ms = Some(context.time_ms);
    }
    write(host, &key, "aeo.alias-retired", &declaration)
}

fn write(host: &mut dyn Host, key: &Key, topic: &str, alias: &Alias) -> Result<Vec<u8>> {
    host.write(key, alias);
    host.publish(topic, alias);
    encode_result(&())
}

/// Checks that the member may use the alias mode. An alias of mode `Receiver` affects only the
/// member's own lookups, so any member may declare one. The other modes affect other members'
/// lookups too, so they require that the member has authorized the operator.
fn check_mode(host: &dyn Host, args: &DeclareAlias, member: &str) -> Result<()> {
    let authorizations_prefix = keys::authorizations_of(&args.operator).with(member);
    if args.mode == AliasMode::Receiver || !host.scan(&authorizations_prefix, None, 1).is_empty() {
        return Ok(());
    }
    Err(Rejection::new(
        code::NOT_YOUR_OPERATOR,
        "your administration has not authorized this operator, so it can only use mode `receiver`",
    ))
}

fn check_limits(host: &dyn Host, args: &DeclareAlias, member: &str) -> Result<()> {
    let is_full = |prefix: &Key, max: u32| host.scan(prefix, None, max).len() >= max as usize;
    if is_full(&keys::aliases_of(&args.operator).with(member), MAX_ALIASES_PER_OPERATOR) {
        return Err(too_many(
            "your administration has reached the limit of 16 aliases for this operator",
        ));
    }
    if is_full(&keys::alias_declarations(&args.alias).with(member), MAX_OPERATORS_PER_ALIAS) {
        return Err(too_many(
            "your administration has reached the limit of 4 operators for this alias",
        ));
    }
    Ok(())
}

fn too_many(message: &str) -> Rejection {
    Rejection::new(code::TOO_MANY_ALIASES, message)
}
