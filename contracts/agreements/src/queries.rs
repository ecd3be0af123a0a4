//! Read-only queries about agreements.

use alloc::vec::Vec;

use precinto_contract::{
    Host, MAX_PAGE, Result, decode_args, decode_stored, encode_result, page_size, scan,
};
use precinto_protocol::agreements::{Agreement, AgreementPage, AgreementQuery, ListQuery};

use crate::{fields, keys};

/// `agreement`: the current state of one agreement, or null.
pub(crate) fn agreement(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let AgreementQuery { id, .. } = decode_args(args)?;
    fields::check_id("id", &id)?;
    encode_result(&host.read::<Agreement>(&keys::agreement(&id))?)
}

/// `history`: a page of the states of one agreement, oldest first.
pub(crate) fn history(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let AgreementQuery { id, from } = decode_args(args)?;
    fields::check_id("id", &id)?;
    encode_result(&scan::log_page(host, &keys::history(&id), from, MAX_PAGE))
}

/// `list`: a page of all agreements.
pub(crate) fn list(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let ListQuery { after, limit } = decode_args(args)?;
    let (entries, next) = scan::page(host, &keys::agreements(), &after, page_size(limit)?)?;
    let items: Result<Vec<Agreement>> =
        entries.iter().map(|(_, bytes)| decode_stored(bytes)).collect();
    encode_result(&AgreementPage { items: items?, next })
}
