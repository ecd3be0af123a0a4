//! The contract's read-only queries.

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

/// Maximum number of versions that the query `in-force` scans, latest day first. A full scan uses
/// two thirds of a call's fuel.
///
/// The scan skips only versions that were withdrawn or not yet published at the requested recorded
/// time. Even if a table gets a new version every day, the limit allows more than two years of
/// versions to be skipped.
pub const MAX_SCANNED_VERSIONS: usize = 1_000;

/// Number of versions per call of `Host::scan`. Small, because each requested entry costs fuel and
/// the first entry is nearly always the version in force.
const SCAN_PAGE_SIZE: u32 = 4;

/// `in-force`: the version that is in force on a day.
pub(crate) fn in_force(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let InForceQuery { owner, name, day, known_ms } = decode_args(args)?;
    check_table(&owner, &name)?;
    let now_ms = host.context().time_ms;
    let day = day.unwrap_or(Date::of_ms(now_ms));
    let known_ms = known_ms.unwrap_or(now_ms);
    let versions = keys::versions(&owner, &name);
    // Keys sort by day, latest first, so the scan starts at `day` and moves to earlier days.
    let mut after = keys::versions_on_day(&owner, &name, day);
    for _ in 0..MAX_SCANNED_VERSIONS / SCAN_PAGE_SIZE as usize {
        let page = host.scan(&versions, Some(&after), SCAN_PAGE_SIZE);
        let Some((last, _)) = page.last() else { return encode_result(&None::<TableVersion>) };
        after = last.clone();
        for (_, version) in &page {
            let version: TableVersion = decode_stored(version)?;
            let was_published_and_not_withdrawn = version.counted_at(known_ms);
            if was_published_and_not_withdrawn {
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
    let (entries, next) = scan::page(host, &versions, &after, page_size(limit)?)?;
    let items: Result<_> = entries.iter().map(|(_, version)| decode_stored(version)).collect();
    encode_result(&VersionPage { items: items?, next })
}

/// `digest`: a page of the versions whose file has this digest.
pub(crate) fn digest(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let DigestQuery { digest, after, limit } = decode_args(args)?;
    let tables = keys::tables_with_digest(&digest);
    let (entries, next) = scan::page(host, &tables, &after, page_size(limit)?)?;
    let corrupt_index_error =
        || Rejection::new(Rejection::CORRUPT_STATE, "the index refers to an unknown version");
    let mut items = Vec::new();
    for (key, value) in entries {
        let (day, number): (Date, u64) = decode_stored(&value)?;
        let mut components = key.components().skip(2).map(String::from_utf8);
        let (Some(Ok(owner)), Some(Ok(name))) = (components.next(), components.next()) else {
            return Err(corrupt_index_error());
        };
        let version = host.read(&keys::version(&owner, &name, day, number))?;
        items.push(version.ok_or_else(corrupt_index_error)?);
    }
    encode_result(&VersionPage { items, next })
}

/// `history`: a page of a table's publications and withdrawals, oldest first.
pub(crate) fn history(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let HistoryQuery { owner, name, from } = decode_args(args)?;
    check_table(&owner, &name)?;
    encode_result(&scan::log_page(host, &keys::history(&owner, &name), from, MAX_PAGE))
}

/// `list`: a page of tables, sorted by owner and name.
pub(crate) fn list(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let ListQuery { owner, after, limit } = decode_args(args)?;
    let tables = match owner {
        None => keys::tables(),
        Some(owner) => {
            fields::check_owner(&owner)?;
            keys::tables().with(owner)
        }
    };
    let (entries, next) = scan::page(host, &tables, &after, page_size(limit)?)?;
    let items: Result<_> = entries.iter().map(|(_, table)| decode_stored(table)).collect();
    encode_result(&TablePage { items: items?, next })
}

fn check_table(owner: &str, name: &str) -> Result<()> {
    fields::check_owner(owner)?;
    fields::check_name(name)
}
