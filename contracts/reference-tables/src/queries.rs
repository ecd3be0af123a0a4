//! Queries: they only read.

use alloc::{string::String, vec::Vec};

use precinto_contract::{
    Host, MAX_PAGE, Rejection, Result, decode_args, decode_stored, encode_result, page_size, scan,
};
use precinto_protocol::{
    aeo::Date,
    tables::{
        DigestQuery, HistoryQuery, InForceQuery, ListQuery, TablePage, TableVersion, VersionPage,
        VersionsQuery,
    },
};

use crate::{code, fields, keys};

/// Versions that are looked at for the one in force, the latest day first: two thirds of a call's
/// fuel. Only those are passed over that were withdrawn, or published after the time whose
/// knowledge is asked for: a daily table can so be asked what it said about today more than two
/// years ago.
pub const MAX_LOOKED_AT: usize = 1_000;

/// Versions that are read at a time: every one that is asked for costs, and the first is nearly
/// always the right one.
const STEP: u32 = 4;

/// `in-force`: the version that counts on a day.
pub(crate) fn in_force(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let InForceQuery { owner, name, day, known_ms } = decode_args(args)?;
    check_table(&owner, &name)?;
    let now_ms = host.context().time_ms;
    let day = day.unwrap_or(Date::of_ms(now_ms));
    let known_ms = known_ms.unwrap_or(now_ms);
    let versions = keys::versions(&owner, &name);
    let mut after = keys::versions_of(&owner, &name, day);
    for _ in 0..MAX_LOOKED_AT / STEP as usize {
        let page = host.scan(&versions, Some(&after), STEP);
        let Some((last, _)) = page.last() else { return encode_result(&None::<TableVersion>) };
        after = last.clone();
        for (_, version) in &page {
            let version: TableVersion = decode_stored(version)?;
            if version.counted_at(known_ms) {
                return encode_result(&Some(version));
            }
        }
    }
    Err(Rejection::new(
        code::TOO_MANY_CHANGES,
        "the last 1000 versions up to this day were withdrawn or unpublished at that time: query an earlier day",
    ))
}

/// `versions`: all versions of a table, the latest day first.
pub(crate) fn versions(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let VersionsQuery { owner, name, after, limit } = decode_args(args)?;
    check_table(&owner, &name)?;
    let versions = keys::versions(&owner, &name);
    let (found, next) = scan::page(host, &versions, &after, page_size(limit)?)?;
    let items: Result<_> = found.iter().map(|(_, version)| decode_stored(version)).collect();
    encode_result(&VersionPage { items: items?, next })
}

/// `digest`: the versions that a file is.
pub(crate) fn digest(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let DigestQuery { digest, after, limit } = decode_args(args)?;
    let tables = keys::tables_with(&digest);
    let (found, next) = scan::page(host, &tables, &after, page_size(limit)?)?;
    let corrupt =
        || Rejection::new(Rejection::CORRUPT_STATE, "the index refers to an unknown version");
    let mut items = Vec::new();
    for (key, value) in found {
        let (day, number): (Date, u64) = decode_stored(&value)?;
        let mut table = key.components().skip(2).map(String::from_utf8);
        let (Some(Ok(owner)), Some(Ok(name))) = (table.next(), table.next()) else {
            return Err(corrupt());
        };
        let version = host.read(&keys::version(&owner, &name, day, number))?;
        items.push(version.ok_or_else(corrupt)?);
    }
    encode_result(&VersionPage { items, next })
}

/// `history`: what happened to a table, oldest first.
pub(crate) fn history(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let HistoryQuery { owner, name, from } = decode_args(args)?;
    check_table(&owner, &name)?;
    encode_result(&scan::log_page(host, &keys::history(&owner, &name), from, MAX_PAGE))
}

/// `list`: tables by owner and name.
pub(crate) fn list(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let ListQuery { owner, after, limit } = decode_args(args)?;
    let tables = match owner {
        None => keys::tables(),
        Some(owner) => {
            fields::check_owner(&owner)?;
            keys::tables().with(owner)
        }
    };
    let (found, next) = scan::page(host, &tables, &after, page_size(limit)?)?;
    let items: Result<_> = found.iter().map(|(_, table)| decode_stored(table)).collect();
    encode_result(&TablePage { items: items?, next })
}

fn check_table(owner: &str, name: &str) -> Result<()> {
    fields::check_owner(owner)?;
    fields::check_name(name)
}
