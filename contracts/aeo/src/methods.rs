//! The grant of an authorization.

use alloc::{format, vec::Vec};

use precinto_contract::{Host, Rejection, Result, author, check_number, decode_args};
use precinto_protocol::aeo::{AeoStatus, Authorization, Certify};

use crate::{code, fields, keys, record};

/// Maximum number of authorizations that one member may ever grant to one operator.
///
/// The limit bounds the cost of a lookup, so no member can make an operator too costly to query. An
/// operator who receives two new authorizations every three years reaches the limit in 24 years.
pub const MAX_PER_OPERATOR: u32 = 16;

/// `certify`: the author's member grants an authorization. It takes effect at the beginning (UTC)
/// of its first day, which may be long past when an existing list is imported.
pub(crate) fn certify(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let Certify { operator, number, valid_from, terms } = decode_args(args)?;
    let context = host.context();
    let member = author(&context)?.member.clone();
    check_number("number", &number)?;
    fields::check_terms(valid_from, &terms)?;
    let starts_ms = valid_from.start_ms();
    fields::check_first_day(context.time_ms, valid_from)?;
    let number_key = keys::number(&member, &number);
    if host.get(&number_key).is_some() {
        return Err(Rejection::new(
            code::NUMBER_TAKEN,
            format!(
                "{member} has already used the number {number}: a new authorization needs a new number"
            ),
        ));
    }
    let authorizations_prefix = keys::authorizations_of(&operator).with(&member);
    if host.scan(&authorizations_prefix, None, MAX_PER_OPERATOR).len() >= MAX_PER_OPERATOR as usize
    {
        return Err(Rejection::new(
            code::TOO_MANY_AUTHORIZATIONS,
            "your administration has reached the limit of 16 authorizations for this operator",
        ));
    }
    host.write(&number_key, &operator);
    let authorization = Authorization {
        operator,
        member,
        number,
        valid_from,
        terms,
        status: AeoStatus::Valid,
        effective_ms: starts_ms,
        recorded_ms: context.time_ms,
        terms_ms: starts_ms,
    };
    record::grant(host, authorization)
}
