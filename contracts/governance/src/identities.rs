//! Reads and writes identities in the registry, and maintains their history, index and events.

use alloc::vec::Vec;

use precinto_contract::{Host, Key, Rejection, Result, decode_stored};
use precinto_protocol::{
    governance::IdentityEvent,
    hash::Hash,
    identity::{KeyId, Role},
    registry::{Identity, IdentityStatus, NO_END_MS, RegistryKey},
    state::StateKey,
};

use crate::{methods::code, scan};

/// Topic of the event that is emitted when an identity changes.
const TOPIC: &str = "governance.identity";

/// The identity of a key, if it was ever enrolled.
pub(crate) fn read(host: &dyn Host, id: &KeyId) -> Result<Option<Identity>> {
    host.read(&Key::from(&RegistryKey::identity(id)))
}

/// Stores a new identity, and adds it to its member's index.
pub(crate) fn add(host: &mut dyn Host, identity: &Identity) -> Result<()> {
    let id = KeyId::of(&identity.public_key);
    let index_key = key_or_rejection(RegistryKey::member_identity(&identity.member, &id))?;
    host.write(&Key::from(&index_key), &identity.roles);
    store_change(host, identity, "enrol");
    Ok(())
}

/// Stores an identity, appends it to its history and emits the event.
pub(crate) fn store_change(host: &mut dyn Host, identity: &Identity, change: &str) {
    let key_id = KeyId::of(&identity.public_key);
    host.write(&Key::from(&RegistryKey::identity(&key_id)), identity);
    host.append(&Key::from(&RegistryKey::identity_history(&key_id)), identity);
    let event = IdentityEvent { key_id, member: identity.member.clone(), change: change.into() };
    host.publish(TOPIC, &event);
}

/// Returns the ids and roles of all keys that `member` ever enrolled, sorted by id, starting after
/// the id `after`.
pub(crate) fn keys_of_member<'h>(
    host: &'h dyn Host,
    member: &str,
    after: Option<&KeyId>,
) -> Result<impl Iterator<Item = Result<(KeyId, Vec<Role>)>> + use<'h>> {
    let prefix = key_or_rejection(RegistryKey::member_identities(member))?;
    let after =
        after.map(|id| key_or_rejection(RegistryKey::member_identity(member, id))).transpose()?;
    let entries = scan::entries_after(host, &prefix, after.as_ref().map(Key::from));
    Ok(entries.map(|(key, roles)| Ok((key_id(&key)?, decode_stored(&roles)?))))
}

/// Checks that `member` has an admin key that is valid at `now_ms` and never expires. If the last
/// admin key expired, no admin could enrol another.
pub(crate) fn require_admin(host: &dyn Host, member: &str, now_ms: u64) -> Result<()> {
    for entry in keys_of_member(host, member, None)? {
        let (id, roles) = entry?;
        if roles.contains(&Role::Admin)
            && read(host, &id)?.is_some_and(|identity| is_permanently_valid(&identity, now_ms))
        {
            return Ok(());
        }
    }
    Err(Rejection::new(
        code::LAST_ADMIN,
        "the member would have no admin key without an expiry date: rotate this key instead",
    ))
}

fn is_permanently_valid(identity: &Identity, now_ms: u64) -> bool {
    identity.status == IdentityStatus::Active
        && identity.valid_from_ms <= now_ms
        && identity.valid_until_ms == NO_END_MS
}

/// Extracts the key id from the last component of an index key.
fn key_id(key: &Key) -> Result<KeyId> {
    let last = key.components().last().unwrap_or_default();
    let bytes: [u8; 32] = last
        .try_into()
        .map_err(|_| Rejection::new(Rejection::CORRUPT_STATE, "an index entry has no key id"))?;
    Ok(KeyId(Hash(bytes)))
}

/// Converts the failure to build a state key into a rejection. Building a key fails only if the
/// member id is too long to be valid.
fn key_or_rejection<E>(key: core::result::Result<StateKey, E>) -> Result<StateKey> {
    key.map_err(|_| Rejection::new(Rejection::BAD_ARGUMENTS, "member: too long for a member id"))
}
