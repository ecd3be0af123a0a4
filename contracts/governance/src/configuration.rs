//! Reading the configuration from the registry, and writing a changed one.

use core::convert::Infallible;

use precinto_contract::{Host, Key, Rejection, Result};
use precinto_protocol::{
    governance::{Configuration, Objection},
    identity::Role,
    registry::{Identity, IdentityStatus, NO_END_MS, NodeRole},
};

use crate::{identities, nodes};

/// Returns the current configuration.
pub(crate) fn read(host: &dyn Host) -> Configuration {
    let Ok(configuration) = Configuration::read(|prefix| {
        let entries = precinto_contract::scan::all(host, &Key::from(prefix)).into_iter();
        let named_entries =
            entries.map(|(key, value)| (key.components().last().unwrap_or_default(), value));
        Ok::<_, Infallible>(named_entries.collect())
    });
    configuration
}

/// Writes the registry entries that differ between two configurations. Emits an event for each
/// changed node, enrols the keys of new nodes, and revokes the keys of retired nodes.
pub(crate) fn write(
    host: &mut dyn Host,
    before: &Configuration,
    after: &Configuration,
) -> Result<()> {
    let now_ms = host.context().time_ms;
    for (key, value) in before.writes(after) {
        match value {
            Some(value) => host.set(&Key::from(&key), &value),
            None => host.remove(&Key::from(&key)),
        }
    }
    for node in &after.nodes {
        let change = match before.node(node.id) {
            Some(old) if old == node => continue,
            None => {
                identities::add(
                    host,
                    &permanent_identity(node.identity_key, &node.member, Role::Node, now_ms),
                )?;
                "register"
            }
            Some(_) if !node.is_active() => {
                nodes::revoke_identity(host, node, now_ms)?;
                "retire"
            }
            Some(old) if old.role == node.role => "move",
            Some(_) if node.role == NodeRole::Voter => "promote",
            Some(_) => "demote",
        };
        nodes::publish_change(host, node, change);
    }
    Ok(())
}

/// Returns an identity that is valid from `now_ms` on, without an expiry date.
pub(crate) fn permanent_identity(
    public_key: [u8; 32],
    member: &str,
    role: Role,
    now_ms: u64,
) -> Identity {
    Identity {
        public_key,
        member: member.into(),
        roles: [role].into(),
        valid_from_ms: now_ms,
        valid_until_ms: NO_END_MS,
        status: IdentityStatus::Active,
    }
}

/// Converts a validation error of the protocol's governance rules into a rejection.
pub(crate) fn rejection(objection: Objection) -> Rejection {
    Rejection::new(objection.code, objection.message)
}
