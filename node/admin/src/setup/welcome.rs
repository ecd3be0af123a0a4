//! `precinto network welcome`: creates the *welcome* file, which holds the data that a newly
//! registered node needs to start. The existing member that creates the file is the *sponsor*.

use std::{iter::once, path::Path};

use anyhow::{Context, ensure};
use minicbor::{Decode, Encode, bytes::ByteVec};
use precinto_protocol::{
    cbor,
    hash::{Hash, sha256, tagged},
    identity::NodeId,
    registry::{ContractEntry, Node},
};
use precinto_server::{
    files,
    genesis::{GENESIS_FILE, read_genesis},
    node::{ChannelFiles, boot::CodeDirectory},
    node_config::NODE_FILE,
};

use super::{
    directory,
    envelope::{EncryptedLookupKey, fingerprint},
    founding::{JoinOptions, ReadyNodes},
    handover::{self, Handover},
    init::node_dir,
    keys::NodeKeys,
    request::Request,
};

/// The kind of [`Handover`] file that holds a welcome.
const KIND: &str = "welcome";

/// The state of a channel, as the sponsor's node reports it.
#[derive(Encode, Decode)]
pub struct Registry {
    /// Active and retired nodes.
    #[n(0)]
    pub nodes: Vec<Node>,
    /// The active contracts.
    #[n(1)]
    pub contracts: Vec<ContractEntry>,
    /// The number of recoveries so far.
    #[n(2)]
    pub epoch: u32,
}

#[derive(Encode, Decode)]
struct Welcome {
    #[n(0)]
    channel: Hash,
    #[n(1)]
    node: NodeId,
    #[n(2)]
    registry: Registry,
    /// The modules of the genesis and of the active contracts. The node fetches any others from its
    /// peers.
    #[n(3)]
    modules: Vec<ByteVec>,
    /// The encrypted lookup key. The sponsor's node signs it together with the hash from
    /// [`context_hash`].
    #[n(4)]
    encrypted_key: EncryptedLookupKey,
}

fn context_hash(channel: &Hash, registry: &Registry) -> Hash {
    tagged("precinto/welcome", &[channel.as_bytes(), cbor::encode(registry).as_slice()])
}

/// Creates the welcome for `request` and writes it to `file`, which must not exist. The lookup key
/// and the modules come from the node directory `sponsor`.
pub fn create(
    request: &Request,
    sponsor: &Path,
    registry: Registry,
    file: &Path,
) -> anyhow::Result<ReadyNodes> {
    ensure!(!file.exists(), "{} already exists", file.display());
    let sponsor_files = ChannelFiles::read(sponsor)?;
    let config = sponsor_files.config;
    let genesis = sponsor_files.genesis;
    let channel = genesis.hash();
    let requested = request.node.node();
    let node = requested.id;
    ensure!(request.channel == channel, "the request is for another network: {}", request.channel);
    let registered = registry.nodes.iter().find(|it| it.id == node).with_context(|| {
        format!("node {node} is not registered: a proposal with this request must be enacted first")
    })?;
    ensure!(
        (&registered.member, registered.identity_key)
            == (&requested.member, requested.identity_key),
        "node {node} is registered with another member or other keys than those of this request"
    );
    ensure!(registered.is_active(), "node {node} is retired");

    let code = CodeDirectory(config.code.clone());
    let mut hashes = Vec::new();
    let mut modules = Vec::new();
    for contract in genesis.contracts.iter().chain(&registry.contracts) {
        if hashes.contains(&contract.code_hash) {
            continue;
        }
        let path = code.file(&contract.code_hash);
        let name = path.display();
        let module = files::read_small(&path).with_context(|| format!("cannot read {name}"))?;
        ensure!(sha256(&[module.as_slice()]) == contract.code_hash, "{name} is damaged");
        hashes.push(contract.code_hash);
        modules.push(ByteVec::from(module));
    }
    let lookup_key = config.key("lookup.key")?;
    let sender = config.signing_key("identity.key")?;
    let signing_context = context_hash(&channel, &registry);
    let encrypted_key =
        EncryptedLookupKey::new(&lookup_key, once(&request.recipient), &sender, &signing_context)?;
    handover::write(file, KIND, &Welcome { channel, node, registry, modules, encrypted_key })?;
    let fingerprint = fingerprint(&lookup_key);
    Ok(ReadyNodes { network: genesis.name, channel, fingerprint, nodes: vec![node] })
}

/// Whether the file that was passed to `network join` is a welcome, and not a network draft.
pub fn is_welcome(file: &Path) -> anyhow::Result<bool> {
    Ok(Handover::read(file, "network draft or welcome")?.kind == KIND)
}

/// Completes the node that `network request` prepared in `dir`. A node that is already complete is
/// not changed.
pub fn join(file: &Path, options: &JoinOptions, dir: &Path) -> anyhow::Result<ReadyNodes> {
    let member = options.member.as_deref();
    let Welcome { channel, node: id, registry, modules, encrypted_key } =
        handover::read(file, KIND)?;
    let node_path = node_dir(dir, id);
    ensure!(
        node_path.join("keys").exists(),
        "{} has no request for node {id}: use the --dir of `precinto network request`",
        dir.display()
    );
    let genesis = read_genesis(&dir.join(GENESIS_FILE))?;
    ensure!(genesis.hash() == channel, "the welcome is from another network: {channel}");
    let active_nodes = || registry.nodes.iter().filter(|it| it.is_active());
    let node =
        active_nodes().find(|it| it.id == id).context("the welcome does not list its node")?;
    ensure!(member.is_none_or(|it| it == node.member), "the welcome is for member {}", node.member);
    let config = directory::read_node_config(dir, id)?;
    directory::check_key_source(&config, options.keys.key_source.as_ref())?;
    let keys = NodeKeys::read_and_verify(node, &config)?;
    let senders = active_nodes().map(|it| it.identity_key);
    let lookup_key =
        encrypted_key.decrypt(&keys.identity, senders, &context_hash(&channel, &registry))?;
    directory::check_modules(&genesis.contracts, &modules)?;
    directory::check_modules(&registry.contracts, &modules)?;
    if !node_path.join(NODE_FILE).exists() {
        directory::write_modules(dir, &modules)?;
        directory::write_contacts(&node_path, &registry.nodes, registry.epoch)?;
    }
    if options.admin_only {
        directory::set_admin_only(dir, id)?;
    }
    directory::complete_node(dir, node, channel, &lookup_key)?;
    let fingerprint = fingerprint(&lookup_key);
    Ok(ReadyNodes { network: genesis.name, channel, fingerprint, nodes: vec![id] })
}

#[cfg(test)]
mod tests {
    use std::fs;

    use precinto_protocol::{governance::Action, keys::SigningKey, registry::NodeRole};

    use super::*;
    use crate::member_key::{MemberKey, public_text};
    use crate::setup::{
        KeyOptions,
        envelope::Recipient,
        init::{
            local_nodes,
            tests::{init_text, small_network},
        },
        request::RequestOptions,
    };

    #[test]
    fn a_registered_node_joins_in_a_new_or_an_existing_directory() {
        let root = tempfile::tempdir().unwrap();
        let genesis = init_text(root.path(), &small_network()).unwrap();
        let network = root.path().join("network");
        let sponsor = node_dir(&network, 1);
        for (node, member, dir) in [(4, "d", "d"), (5, "a", "network"), (6, "a", "second")] {
            let dir = root.path().join(dir);
            let is_new_member = member == "d";
            let [request_file, welcome_file] =
                ["request", "welcome"].map(|it| dir.with_extension(it));
            // The new member's root and admin keys are on another machine.
            let keys = [1, 2].map(|seed| MemberKey::from(SigningKey::from_seed(&[seed; 32])));
            let [root_key, admin_key] = [0, 1].map(|index| {
                let file = root.path().join(format!("{index}.pub"));
                fs::write(&file, public_text(&keys[index].public())).unwrap();
                is_new_member.then_some(file)
            });
            let options = RequestOptions {
                genesis: network.join(GENESIS_FILE),
                member: member.into(),
                name: is_new_member.then(|| "Customs d".into()),
                country: is_new_member.then(|| "PY".into()),
                node,
                role: NodeRole::Learner,
                address: vec![format!("localhost:770{node}")],
                listen: None,
                api: ([127, 0, 0, 1], 8700).into(),
                keys: KeyOptions { root_key, admin_key, key_source: None },
            };
            Request::create(&options, &dir, &request_file).unwrap();
            if is_new_member {
                assert!(
                    Request::read(&request_file)
                        .err()
                        .unwrap()
                        .to_string()
                        .contains("network sign")
                );
                Request::read_unsigned(&request_file)
                    .unwrap()
                    .sign(&request_file, keys.each_ref())
                    .unwrap();
                assert!(!dir.join("members").exists());
            }
            let mut request = Request::read(&request_file).unwrap();
            assert_eq!(matches!(request.action(), Action::AddMember(_)), is_new_member);
            let is_local = || local_nodes(&dir).unwrap().iter().any(|it| it.id == node);
            assert!(!is_local());

            let registry = |new: Option<Node>| Registry {
                nodes: genesis.nodes.iter().cloned().chain(new).collect(),
                contracts: genesis.contracts.clone(),
                epoch: 2,
            };
            let error = create(&request, &sponsor, registry(None), &welcome_file).unwrap_err();
            assert!(error.to_string().contains("not registered"));
            let registered = registry(Some(request.node.node()));
            let sponsor_result = create(&request, &sponsor, registered, &welcome_file).unwrap();
            assert_eq!(join(&welcome_file, &JoinOptions::default(), &dir).unwrap(), sponsor_result);
            let join_options =
                JoinOptions { member: Some(member.into()), ..JoinOptions::default() };
            assert_eq!(join(&welcome_file, &join_options, &dir).unwrap(), sponsor_result);
            assert!(is_local());
            assert_eq!(fs::read_to_string(node_dir(&dir, node).join("epoch")).unwrap(), "2\n");

            request.recipient = Recipient::new(&SigningKey::from_seed(&[1; 32]), &request.channel);
            handover::write(&request_file, "request to join", &request).unwrap();
            assert!(
                Request::read(&request_file).err().unwrap().to_string().contains("encryption key")
            );
        }
    }
}
