//! The key files of a new member or node, and the addresses that a new node registers.

use std::{collections::BTreeSet, path::Path};

use anyhow::{bail, ensure};
use precinto_protocol::{
    governance::{MAX_ADDRESSES, ReplaceNode, Successor, address_problem},
    hash::{Hash, tagged},
    identity::NodeId,
    keys::SigningKey,
    registry::{NO_END_MS, Node},
};
use precinto_server::{network_config::NodeEntry, node_config::NodeConfig, secrets::Secrets};

const NODE_KEY_FILES: [&str; 3] = ["identity.key", "network.key", "attestation.key"];

/// Reads a member's plaintext key file, and creates it first if it is missing.
pub(super) fn read_or_create_key(file: &Path) -> anyhow::Result<SigningKey> {
    Ok(SigningKey::from_seed(&*Secrets::default().read_or_create(file)?))
}

/// The three signing keys of a node.
pub(super) struct NodeKeys {
    pub(super) identity: SigningKey,
    network: SigningKey,
    attestation: SigningKey,
}

impl NodeKeys {
    /// Reads the keys of a node, and creates those that are missing.
    pub(super) fn read_or_create(config: &NodeConfig) -> anyhow::Result<NodeKeys> {
        let [identity, network, attestation] = NODE_KEY_FILES.map(|name| {
            config
                .secrets
                .read_or_create(&config.keys.join(name))
                .map(|it| SigningKey::from_seed(&it))
        });
        Ok(NodeKeys { identity: identity?, network: network?, attestation: attestation? })
    }

    /// Reads a node's keys, and checks that they match the public keys in `node`.
    pub(super) fn read_and_verify(node: &Node, config: &NodeConfig) -> anyhow::Result<NodeKeys> {
        let expected_keys = [node.identity_key, node.network_key, node.attestation_key];
        for (name, expected_key) in NODE_KEY_FILES.into_iter().zip(expected_keys) {
            let file = config.keys.join(name);
            ensure!(
                config.signing_key(name)?.public().to_bytes() == expected_key,
                "{} is not the key listed for node {}: the list was modified, or belongs to another attempt to join",
                file.display(),
                node.id
            );
        }
        NodeKeys::read_or_create(config)
    }

    /// Derives the storage id from a secret key, so that the id is unique to the node and stays the
    /// same when a command is repeated.
    fn storage_id(&self) -> [u8; 16] {
        let hash = tagged("precinto/storage-id", &[self.identity.seed().as_slice()]);
        std::array::from_fn(|index| hash.0[index])
    }

    /// Returns the node's registry entry.
    pub(super) fn registry_entry(&self, entry: &NodeEntry) -> Node {
        Node {
            id: entry.id,
            member: entry.member.clone(),
            role: entry.role,
            identity_key: self.identity.public().to_bytes(),
            network_key: self.network.public().to_bytes(),
            attestation_key: self.attestation.public().to_bytes(),
            addresses: entry.addresses.clone(),
            storage_id: self.storage_id(),
            retired_ms: None,
        }
    }

    /// Builds the request that registers the node in a running channel. It includes a proof of
    /// possession for each key.
    pub(super) fn registration(
        &self,
        id: NodeId,
        replaces: NodeId,
        addresses: Vec<String>,
        channel: &Hash,
    ) -> ReplaceNode {
        let successor = Successor {
            id,
            replaces,
            identity_key: self.identity.public().to_bytes(),
            network_key: self.network.public().to_bytes(),
            attestation_key: self.attestation.public().to_bytes(),
            addresses,
            storage_id: self.storage_id(),
        };
        let message = successor.possession(channel);
        ReplaceNode {
            identity_possession: self.identity.sign(message.as_bytes()),
            network_possession: self.network.sign(message.as_bytes()),
            attestation_possession: self.attestation.sign(message.as_bytes()),
            valid_until_ms: NO_END_MS,
            successor,
        }
    }
}

/// Checks that each address is one that peers can dial, appears only once, and is not used by an
/// active node in `other_nodes`.
pub fn check_addresses<'a>(
    addresses: &[String],
    other_nodes: impl IntoIterator<Item = &'a Node>,
) -> anyhow::Result<()> {
    const HINT: &str = "specify the address at which peers reach the node with --address HOST:PORT";
    ensure!(
        (1..=MAX_ADDRESSES).contains(&addresses.len()),
        "a node must have 1 to {MAX_ADDRESSES} addresses"
    );
    let mut unique_addresses = BTreeSet::new();
    for address in addresses {
        if let Some(problem) = address_problem(address) {
            bail!("address {address:?}: {problem}; {HINT}");
        }
        ensure!(
            unique_addresses.insert(address.to_ascii_lowercase()),
            "address {address:?} is given twice"
        );
    }
    for node in other_nodes.into_iter().filter(|node| node.is_active()) {
        if let Some(used_address) =
            node.addresses.iter().find(|it| unique_addresses.contains(&it.to_ascii_lowercase()))
        {
            bail!("address {used_address:?} is already in use by node {}; {HINT}", node.id);
        }
    }
    Ok(())
}
