//! Queries for histories, aliases, pending proposals and arrangements.

use alloc::{string::String, vec::Vec};

use precinto_contract::{
    Host, MAX_PAGE, Rejection, Result, check_member, check_number, decode_args, decode_stored,
    encode_result, page_size, scan,
};
use precinto_protocol::{
    aeo::{
        Alias, Mra, PendingAction,
        query::{
            AliasesQuery, HistoryQuery, MraPage, MraQuery, MrasQuery, PendingPage, PendingQuery,
        },
    },
    hash::Hash,
};

use crate::{keys, mra::check_id};

/// Maximum number of arrangements in one page. More arrangements of the largest size would exceed a
/// call's fuel.
pub const MAX_MRA_PAGE: usize = 32;

/// `history`: up to [`MAX_PAGE`] transitions of one authorization, starting at index `from`, oldest
/// first. The page is empty past the end, or if the authorization does not exist.
pub(crate) fn history(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let HistoryQuery { operator, member, number, from } = decode_args(args)?;
    check_member("member", &member)?;
    check_number("number", &number)?;
    let key = keys::history(&operator, &member, &number);
    encode_result(&scan::log_page(host, &key, from, MAX_PAGE))
}

/// `aliases`: the alias declarations for one operator, sorted by member and alias.
pub(crate) fn aliases(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let AliasesQuery { operator } = decode_args(args)?;
    let mut declarations: Vec<Alias> = Vec::new();
    for (key, _) in scan::all(host, &keys::aliases_of(&operator)) {
        // Skip the scanned prefix: the index's name and the operator.
        let mut components = key.components().skip(2);
        let member = components.next();
        let alias = components.next();
        let alias_key = member.zip(alias).and_then(|(member, alias)| {
            let member = String::from_utf8(member).ok()?;
            Some(keys::alias(&Hash(alias.try_into().ok()?), &member, &operator))
        });
        let encoded = alias_key.and_then(|key| host.get(&key)).ok_or_else(|| {
            Rejection::new(Rejection::CORRUPT_STATE, "the alias index refers to an unknown alias")
        })?;
        declarations.push(decode_stored(&encoded)?);
    }
    encode_result(&declarations)
}

/// `pending`: a page of a member's actions that await four-eyes approval.
pub(crate) fn pending(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let PendingQuery { member, after, limit } = decode_args(args)?;
    check_member("member", &member)?;
    let (entries, next) = scan::page(host, &keys::pending_of(&member), &after, page_size(limit)?)?;
    let items: Result<Vec<PendingAction>> =
        entries.iter().map(|(_, bytes)| decode_stored(bytes)).collect();
    encode_result(&PendingPage { items: items?, next })
}

/// `mra`: one arrangement.
pub(crate) fn mra(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let MraQuery { id } = decode_args(args)?;
    check_id(&id)?;
    encode_result(&host.read::<Mra>(&keys::mra(&id))?)
}

/// `mras`: a page of arrangements, sorted by id.
pub(crate) fn mras(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let MrasQuery { after, limit } = decode_args(args)?;
    let after = match after.as_str() {
        "" => Vec::new(),
        id => {
            check_id(id)?;
            keys::mra(id).as_bytes().to_vec()
        }
    };
    let max = page_size(limit)?.min(MAX_MRA_PAGE);
    let (entries, next) = scan::page(host, &keys::mras(), &after, max)?;
    let items: Result<Vec<Mra>> = entries.iter().map(|(_, bytes)| decode_stored(bytes)).collect();
    encode_result(&MraPage { items: items?, more: !next.is_empty() })
}
