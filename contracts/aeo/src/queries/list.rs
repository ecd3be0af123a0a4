//! Queries that look up one authorization by its number, or list the authorizations that match a
//! filter.

use alloc::vec::Vec;

use precinto_contract::{
    Host, Result, check_member, check_number, decode_args, decode_stored, encode_result, page_size,
    scan::{self, Found},
};
use precinto_protocol::{
    aeo::{
        Authorization, MraTerms, StandingAuthorization,
        query::{ListFilter, ListPage, ListQuery, NumberQuery},
    },
    hash::Hash,
};

use super::resolve_as_of;
use crate::{keys, mra, record};

/// Maximum number of keys that one call of `list` scans. A call's fuel suffices even if each
/// authorization must be rebuilt from a long history.
const MAX_SCANNED_KEYS: usize = 100;

/// `number`: looks up a member's authorization by its number.
pub(crate) fn number(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let NumberQuery { member, number, as_of } = decode_args(args)?;
    check_member("member", &member)?;
    check_number("number", &number)?;
    let operator: Option<Hash> = host.read(&keys::number(&member, &number))?;
    let authorization: Option<Authorization> = match operator {
        Some(operator) => host.read(&keys::authorization(&operator, &member, &number))?,
        None => None,
    };
    let as_of = resolve_as_of(host, as_of);
    let entry = authorization
        .map(|authorization| record::status_at(host, authorization, as_of))
        .transpose()?;
    encode_result(&entry.flatten())
}

/// `list`: returns a page of authorizations in key order. If the filter specifies a member, the
/// page is sorted by authorization number.
pub(crate) fn list(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let ListQuery { filter, as_of, after, limit } = decode_args(args)?;
    let limit = page_size(limit)?;
    let as_of = resolve_as_of(host, as_of);
    let mra = filter.mra.as_deref().map(|id| mra::load(host, id)).transpose()?;
    let mra = mra.map(|mra| mra.terms);
    let (scanned, mut next) = candidates(host, &filter, &after)?;
    let mut items = Vec::new();
    for (index, (key, authorization)) in scanned.iter().enumerate() {
        let entry = record::status_at(host, decode_stored(authorization)?, as_of)?;
        items.extend(entry.filter(|entry| matches_filter(&filter, mra.as_ref(), entry)));
        if items.len() == limit && index + 1 < scanned.len() {
            next = key.as_bytes().to_vec();
            break;
        }
    }
    encode_result(&ListPage { as_of, items, next })
}

/// Returns the candidates for one page, filtered only by member, and the cursor of the next page.
/// Each authorization is paired with the key at which the scan found it. If the page fills up
/// early, the caller uses that key as the cursor.
fn candidates(host: &dyn Host, filter: &ListFilter, after: &[u8]) -> Result<(Found, Vec<u8>)> {
    let Some(member) = &filter.member else {
        return scan::page(host, &keys::authorizations(), after, MAX_SCANNED_KEYS);
    };
    check_member("filter.member", member)?;
    let (numbers, next) = scan::page(host, &keys::numbers(member), after, MAX_SCANNED_KEYS)?;
    let mut authorizations = Found::new();
    for (key, operator) in numbers {
        let number = key.components().last().unwrap_or_default();
        let operator: Hash = decode_stored(&operator)?;
        let authorization_key = keys::authorizations_of(&operator).with(member).with(number);
        if let Some(value) = host.get(&authorization_key) {
            authorizations.push((key, value));
        }
    }
    Ok((authorizations, next))
}

/// Whether an authorization meets every condition that the filter sets.
fn matches_filter(
    filter: &ListFilter,
    mra: Option<&MraTerms>,
    entry: &StandingAuthorization,
) -> bool {
    let authorization = &entry.authorization;
    let terms = &authorization.terms;
    filter.member.as_ref().is_none_or(|member| member == &authorization.member)
        && filter.standing.is_none_or(|standing| standing == entry.standing)
        && filter.aeo_type.is_none_or(|aeo_type| terms.types.contains(&aeo_type))
        && filter.role.is_none_or(|role| terms.roles.contains(&role))
        && filter.ends_by.is_none_or(|day| terms.valid_until.is_some_and(|last| last <= day))
        && mra.is_none_or(|mra| mra.covers(authorization))
}
