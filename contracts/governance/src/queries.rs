//! Queries of the current registry.

use alloc::{string::String, vec::Vec};

use minicbor::{Decode, Encode};
use precinto_contract::{
    Host, Key, Rejection, Result, decode_args, decode_stored, encode_result, page_size,
};
use precinto_protocol::{
    genesis::Parameter,
    governance::{FormerMember, IdentitiesQuery, IdentityPage},
    identity::KeyId,
    registry::{ContractEntry, Identity, IdentityStatus, Member, Node, RegistryKey},
    state::StateKey,
};

use crate::{identities, scan};

/// `members`: all members, sorted by id.
pub(crate) fn members(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    list_values::<Member>(host, args, &RegistryKey::members())
}

/// `nodes`: all nodes, sorted by id.
pub(crate) fn nodes(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    list_values::<Node>(host, args, &RegistryKey::nodes())
}

/// `contracts`: the active version of each contract, sorted by name.
pub(crate) fn contracts(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    list_values::<ContractEntry>(host, args, &RegistryKey::contracts())
}

/// `parameters`: all parameters, sorted by name.
pub(crate) fn parameters(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let () = decode_args(args)?;
    let parameters = scan::entries(host, &RegistryKey::parameters()).map(|(key, value)| {
        let name = key.components().last().unwrap_or_default();
        let name = String::from_utf8(name).map_err(|_| {
            Rejection::new(Rejection::CORRUPT_STATE, "a parameter's name is not text")
        })?;
        Ok(Parameter { name, value: decode_stored(&value)? })
    });
    encode_result(&parameters.collect::<Result<Vec<_>>>()?)
}

/// `identities`: a page of one member's identities, by key id; empty for an unknown member. A
/// removed member's keys count as revoked.
pub(crate) fn identities(host: &dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let IdentitiesQuery { member, after, limit } = decode_args(args)?;
    let limit = page_size(limit)?;
    let mut index = identities::keys_of_member(host, &member, after.as_ref())?;
    let mut items = index
        .by_ref()
        .take(limit)
        .filter_map(|entry| entry.and_then(|(id, _)| identities::read(host, &id)).transpose())
        .collect::<Result<Vec<Identity>>>()?;
    let former = RegistryKey::former_member(&member).ok().map(|key| host.read(&Key::from(&key)));
    if let Some(FormerMember { removed_ms, .. }) = former.transpose()?.flatten() {
        for identity in items.iter_mut().filter(|it| it.status == IdentityStatus::Active) {
            identity.status = IdentityStatus::Revoked { at_ms: removed_ms };
        }
    }
    let last = items.last().map(|identity| KeyId::of(&identity.public_key));
    let next = index.next().and(last);
    encode_result(&IdentityPage { items, next })
}

/// Returns all values under `prefix`, for a query that takes no arguments.
fn list_values<T>(host: &dyn Host, args: &[u8], prefix: &StateKey) -> Result<Vec<u8>>
where
    T: for<'b> Decode<'b, ()> + Encode<()>,
{
    let () = decode_args(args)?;
    let items = scan::entries(host, prefix).map(|(_, value)| decode_stored::<T>(&value));
    encode_result(&items.collect::<Result<Vec<_>>>()?)
}
