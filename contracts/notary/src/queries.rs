//! The read-only queries that all notary contracts share.

use alloc::vec::Vec;

use precinto_contract::{
    Host, MAX_PAGE, Rejection, Result, check_member, decode_args, decode_stored, encode_result,
    page_size, scan,
};
use precinto_protocol::{
    identity::MemberId,
    records::{
        HistoryQuery, ListQuery, RecordPage, RecordQuery, TaggedQuery, Version, WithdrawNewest,
    },
};

use crate::{Kind, keys};

/// Dispatches a query by its method name.
///
/// # Errors
/// [`Rejection::UNKNOWN_METHOD`], [`Rejection::BAD_ARGUMENTS`].
pub fn query<K: Kind>(host: &dyn Host, method: &str, args: &[u8]) -> Result<Vec<u8>> {
    match method {
        "record" => record::<K>(host, args),
        "history" => history(host, args),
        "tagged" => tagged::<K>(host, args),
        "list" => list::<K>(host, args),
        // A caller sends this query to learn whether the installed contract accepts
        // `WithdrawNewest` as the arguments of `withdraw`. Success means that it does.
        WithdrawNewest::QUERY => encode_result(&()),
        other => Err(Rejection::unknown_method(other)),
    }
}

/// `record`: the newest version of one record.
fn record<K: Kind>(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let RecordQuery { member, id } = decode_args(args)?;
    check_member("member", &member)?;
    encode_result(&host.read::<Version<K::Facts>>(&keys::record(&member, &id))?)
}

/// `history`: up to [`MAX_PAGE`] versions of one record, starting at index `from`, oldest first.
/// The page is empty past the end, or if the record does not exist.
fn history(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let HistoryQuery { member, id, from } = decode_args(args)?;
    check_member("member", &member)?;
    let key = keys::history(&member, &id);
    let end = host.log_len(&key).min(from.saturating_add(u64::from(MAX_PAGE)));
    let entries = (from..end).filter_map(|index| host.log_read(&key, index));
    encode_result(&entries.collect::<Vec<_>>())
}

/// `tagged`: a page of the records with a tag.
fn tagged<K: Kind>(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let TaggedQuery { tag, member, after, limit } = decode_args(args)?;
    check_member_filter(member.as_ref())?;
    let prefix = keys::tagged(&tag, member.as_ref());
    let (entries, next) = scan::page(host, &prefix, &after, page_size(limit)?)?;
    let newest = entries.iter().map(|(index_key, _)| {
        host.read::<Version<K::Facts>>(&keys::record_of(index_key))?.ok_or_else(|| {
            Rejection::new(Rejection::CORRUPT_STATE, "the tag index refers to an unknown record")
        })
    });
    encode_result(&RecordPage { items: newest.collect::<Result<_>>()?, next })
}

/// `list`: a page of all records, or of one member's.
fn list<K: Kind>(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let ListQuery { member, after, limit } = decode_args(args)?;
    check_member_filter(member.as_ref())?;
    let prefix = keys::records(member.as_ref());
    let (entries, next) = scan::page(host, &prefix, &after, page_size(limit)?)?;
    let items: Result<Vec<Version<K::Facts>>> =
        entries.iter().map(|(_, bytes)| decode_stored(bytes)).collect();
    encode_result(&RecordPage { items: items?, next })
}

fn check_member_filter(member: Option<&MemberId>) -> Result<()> {
    member.map_or(Ok(()), |member| check_member("member", member))
}
