//! `precinto channel draft` and `precinto channel join`: a further channel, made by its members together.
//!
//! A draft of its genesis goes from member to member as a file. Each node adds itself, with keys that are made for this
//! channel and never leave its machine. When all are in it, the genesis is whole, and each node makes its storage.
//! Nothing of it is on the ledger of `main`, so that nobody else hears of it.
//!
//! ```text
//! <node>/channels/<name>.joining/   while the draft is on its way: node.toml and keys/
//!        channels/<name>/           afterwards, with genesis.cbor and data/: the running node opens it
//! ```

use std::{
    fs,
    net::SocketAddr,
    path::{Path, PathBuf},
    time::{SystemTime, UNIX_EPOCH},
};

use anyhow::{Context, bail, ensure};
use minicbor::{Decode, Encode};
use precinto_protocol::{
    cbor,
    genesis::Genesis,
    hash::Hash,
    identity::{MemberId, Role},
    limits::PROTOCOL_VERSION,
    registry::{NO_END_MS, NodeRole},
};
use precinto_server::{
    fields::Problems,
    files,
    genesis::GENESIS_FILE,
    keyfile,
    network_config::NodeEntry,
    node::{
        ChannelFiles,
        boot::{self, CodeDirectory},
    },
    node_config::{NODE_FILE, NodeConfig, is_channel_name},
};
use precinto_storage::StorageIdentity;

use super::{
    backup::{create_private, private_directory},
    init::{identity, new_node, node_file, sorted},
};

/// Version of the file's format.
const VERSION: u32 = 1;

/// A draft, in bytes: a genesis of many members takes some ten kilobytes.
const MAX_DRAFT_BYTES: u64 = 4 * 1024 * 1024;

/// A channel in the making. CBOR `[version, nodes of each member, genesis, lookup key]`.
#[derive(Encode, Decode)]
pub struct Draft {
    #[n(0)]
    version: u32,
    #[n(1)]
    nodes_each: u32,
    /// With the nodes that are in it by now, and their members' keys.
    #[n(2)]
    genesis: Genesis,
    #[cbor(n(3), with = "minicbor::bytes")]
    lookup_key: [u8; 32],
}

/// What a node brings to a draft when it is added.
#[derive(Debug, clap::Args)]
pub struct Joining {
    /// Address on which the node listens for the channel's peers; the port must differ from that of `main`
    #[arg(long)]
    pub p2p: Option<SocketAddr>,
    /// Address at which peers reach the node (host:port), if different from the listen address; may be repeated
    #[arg(long, value_name = "HOST:PORT")]
    pub address: Vec<String>,
    /// Key file of the member's admin, required when the node first joins the draft; this key also enrols the member's
    /// keys in the new channel
    #[arg(long, value_name = "FILE")]
    pub admin_key: Option<PathBuf>,
}

/// How a draft stands after a node has joined.
#[derive(Debug, PartialEq, Eq)]
pub enum Joined {
    /// Nodes of these members are lacking.
    Awaiting(Vec<MemberId>),
    /// It is whole, and the channel of this genesis is at the node.
    Open(Hash),
}

impl Draft {
    /// Of a channel of some members of the network `main`, with the contracts and parameters that it began with.
    pub fn new(
        name: &str,
        members: &[MemberId],
        nodes_each: u32,
        main: &Genesis,
    ) -> anyhow::Result<Draft> {
        ensure!(
            is_channel_name(name),
            "{name:?} is not a valid name for an additional channel: use 1 to 16 lower-case letters, digits and \
             hyphens, and not \"main\""
        );
        if let Some(stranger) =
            members.iter().find(|id| !main.members.iter().any(|it| it.id == **id))
        {
            let known: Vec<&str> = main.members.iter().map(|it| it.id.as_str()).collect();
            bail!(
                "{stranger:?} is not a member of this network; the members are {}",
                known.join(", ")
            );
        }
        let created_ms = SystemTime::now().duration_since(UNIX_EPOCH)?.as_millis() as u64;
        let genesis = Genesis {
            version: PROTOCOL_VERSION,
            name: name.to_owned(),
            created_ms,
            members: main.members.iter().filter(|it| members.contains(&it.id)).cloned().collect(),
            nodes: Vec::new(),
            identities: Vec::new(),
            contracts: main.contracts.clone(),
            parameters: main.parameters.clone(),
        };
        Ok(Draft { version: VERSION, nodes_each, genesis, lookup_key: keyfile::random() })
    }

    /// Reads a draft's file.
    pub fn read(file: &Path) -> anyhow::Result<Draft> {
        let name = file.display();
        let size = fs::metadata(file).with_context(|| format!("cannot read {name}"))?.len();
        ensure!(size <= MAX_DRAFT_BYTES, "{name} is too large for a draft");
        let draft: Draft = cbor::decode(&files::read_small(file)?).with_context(|| {
            format!("{name} is not a channel draft, or was created by another release")
        })?;
        ensure!(draft.version == VERSION, "{name} was created by another release");
        ensure!(is_channel_name(&draft.genesis.name), "{name} has an invalid channel name");
        Ok(draft)
    }

    /// Writes the file, in the place of the one that was read.
    pub fn write(&self, file: &Path) -> anyhow::Result<()> {
        let unfinished = file.with_extension("unfinished");
        let _ = fs::remove_file(&unfinished);
        create_private(&unfinished, &cbor::encode(self))?;
        Ok(fs::rename(&unfinished, file)?)
    }

    /// What will be the channel's genesis.
    pub fn genesis(&self) -> &Genesis {
        &self.genesis
    }

    /// Members with fewer nodes than they must have.
    fn lacking(&self) -> Vec<MemberId> {
        let nodes = |id: &MemberId| self.genesis.nodes.iter().filter(|it| it.member == *id).count();
        let members = self.genesis.members.iter().map(|member| &member.id);
        members.filter(|id| nodes(id) < self.nodes_each as usize).cloned().collect()
    }

    /// Adds the node in `dir`, unless it is in the draft already; makes the channel there once all nodes are.
    pub fn join(&mut self, dir: &Path, joining: &Joining) -> anyhow::Result<Joined> {
        let files = ChannelFiles::read(dir)?;
        let member = self.check(&files)?;
        let (name, node) = (&self.genesis.name, files.config.node);
        let place = files.config.channels.join(name);
        ensure!(!place.exists(), "node {node} is already in channel {name}: {}", place.display());
        let unfinished = place.with_extension("joining");
        if !self.genesis.nodes.iter().any(|it| it.id == node) {
            ensure!(
                self.lacking().contains(&member),
                "the draft already has all nodes of {member}, and node {node} is not one of them"
            );
            self.add((dir, &files.config), member, joining, &unfinished)?;
        }
        let lacking = self.lacking();
        if !lacking.is_empty() {
            return Ok(Joined::Awaiting(lacking));
        }
        self.make(node, &unfinished)?;
        files::publish(&unfinished, &place)?;
        Ok(Joined::Open(self.genesis.hash()))
    }

    /// Refuses a draft that is not for this node, or that its node could not run; says whose the node is.
    fn check(&self, files: &ChannelFiles) -> anyhow::Result<MemberId> {
        let (name, node) = (&self.genesis.name, files.config.node);
        let member = files.member().with_context(|| format!("node {node} is not registered"))?;
        ensure!(
            self.genesis.members.iter().any(|it| it.id == *member),
            "{member} is not a member of channel {name}"
        );
        for known in &self.genesis.members {
            ensure!(
                files.genesis.members.contains(known),
                "the draft's entry for {} differs from the network's genesis: do not join",
                known.id
            );
        }
        let code = CodeDirectory(files.config.code.clone());
        for contract in &self.genesis.contracts {
            let module = code.file(&contract.code_hash);
            ensure!(
                module.exists(),
                "the module of contract {} is missing: {}",
                contract.name,
                module.display()
            );
        }
        Ok(member.clone())
    }

    /// Makes the node's keys and configuration in the directory `to`, and adds it to the draft.
    fn add(
        &mut self,
        (dir, config): (&Path, &NodeConfig),
        member: MemberId,
        joining: &Joining,
        to: &Path,
    ) -> anyhow::Result<()> {
        let p2p = joining
            .p2p
            .context("--p2p is required: the address on which to listen for the channel's peers")?;
        ensure!(p2p != config.p2p, "--p2p {p2p}: channel main already uses this address");
        let admin = joining
            .admin_key
            .as_ref()
            .context("--admin-key is required: the member's admin key")?;
        let admin = keyfile::read_signing_key(admin)?;
        if to.exists() {
            // Of a draft that came to nothing.
            fs::remove_dir_all(to)?;
        }
        let entry =
            NodeEntry { id: config.node, member, role: NodeRole::Voter, p2p, api: config.api };
        private_directory(&to.join("keys"))?;
        let (mut node, key) = new_node(&entry, &to.join("keys"))?;
        if !joining.address.is_empty() {
            node.addresses.clone_from(&joining.address);
        }
        keyfile::create(&to.join("keys/lookup.key"), &self.lookup_key)?;
        let about = format!(
            "Node {} of {} in channel {}. The settings api, code, trusted_proxy, sessions, log and metrics are\n\
             # ignored here: the values in ../../node.toml apply.",
            entry.id, entry.member, self.genesis.name
        );
        let code = match config.code.strip_prefix(dir) {
            Ok(below) => Path::new("../..").join(below),
            Err(_) => config.code.clone(),
        };
        fs::write(to.join(NODE_FILE), node_file(&entry, &about, Path::new(GENESIS_FILE), &code))?;

        let genesis = &mut self.genesis;
        let validity = (genesis.created_ms, NO_END_MS);
        genesis.nodes.push(node);
        genesis.identities.push(identity(&key, &entry.member, Role::Node, validity));
        let admin = identity(&admin, &entry.member, Role::Admin, validity);
        if !genesis.identities.contains(&admin) {
            genesis.identities.push(admin);
        }
        *genesis = sorted(genesis.clone());
        Ok(())
    }

    /// Makes genesis and storage beside the keys that the node has in `dir`.
    fn make(&self, id: u64, dir: &Path) -> anyhow::Result<()> {
        let genesis = &self.genesis;
        Problems::check(format!("the draft of {}", genesis.name), genesis.problems())?;
        let config = NodeConfig::read(&dir.join(NODE_FILE)).context(
            "the draft lists this node, but the node's keys for the channel are missing",
        )?;
        let node = genesis.nodes.iter().find(|it| it.id == id).expect("it was added");
        for (file, listed) in [
            ("identity.key", node.identity_key),
            ("network.key", node.network_key),
            ("attestation.key", node.attestation_key),
        ] {
            let key = keyfile::read_signing_key(&config.keys.join(file))?;
            ensure!(
                key.public().to_bytes() == listed,
                "{file} does not match the key of node {id} in the draft: the draft was modified, or the node \
                 later joined another draft with this name"
            );
        }
        if config.data.exists() {
            // Left by an attempt that was interrupted. No node has used it: it is opened under its final name alone.
            fs::remove_dir_all(&config.data)?;
        }
        fs::write(dir.join(GENESIS_FILE), cbor::encode(genesis))?;
        let storage_id = node.storage_id;
        let identity = StorageIdentity { storage_id, node: id, genesis: genesis.hash() };
        boot::create_storage(&config.data, identity)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::setup::init::{node_dir, tests::development_network};

    fn joining(network: &Path, member: &str, port: u16) -> Joining {
        Joining {
            p2p: Some(([127, 0, 0, 1], port).into()),
            address: Vec::new(),
            admin_key: Some(network.join("members").join(member).join("admin.key")),
        }
    }

    fn again() -> Joining {
        Joining { p2p: None, address: Vec::new(), admin_key: None }
    }

    fn draft(network: &Path) -> Draft {
        let main = ChannelFiles::read(&node_dir(network, 1)).unwrap().genesis;
        let members = ["uy-dna", "br-rfb"].map(MemberId::from);
        Draft::new("drugs", &members, 1, &main).unwrap()
    }

    fn refusal(joined: anyhow::Result<Joined>) -> String {
        format!("{:#}", joined.unwrap_err())
    }

    #[test]
    fn a_draft_goes_round_until_every_member_has_the_same_channel() {
        let root = tempfile::tempdir().unwrap();
        let network = development_network(root.path());
        let [uruguay, brazil, peru] = [1, 2, 3].map(|node| node_dir(&network, node));
        let file = root.path().join("drugs.draft");
        draft(&network).write(&file).unwrap();

        let mut first = Draft::read(&file).unwrap();
        assert!(refusal(first.join(&uruguay, &again())).contains("--p2p"));
        let waits = first.join(&uruguay, &joining(&network, "uy-dna", 7801)).unwrap();
        assert_eq!(waits, Joined::Awaiting(vec!["br-rfb".into()]));
        first.write(&file).unwrap();
        let stranger = first.join(&peru, &joining(&network, "pe-sunat", 7803));
        assert!(refusal(stranger).contains("pe-sunat is not a member of channel drugs"));

        let mut second = Draft::read(&file).unwrap();
        let open = second.join(&brazil, &joining(&network, "br-rfb", 7802)).unwrap();
        assert_eq!(open, Joined::Open(second.genesis().hash()));
        second.write(&file).unwrap();
        assert_eq!(Draft::read(&file).unwrap().join(&uruguay, &again()).unwrap(), open);
        for dir in [&uruguay, &brazil] {
            let files = ChannelFiles::read(&dir.join("channels/drugs")).unwrap();
            assert_eq!(Joined::Open(files.genesis.hash()), open);
            assert!(files.config.data.exists() && files.config.code.exists());
        }
        assert!(!peru.join("channels").exists());
        assert!(refusal(second.join(&uruguay, &again())).contains("already"));
    }

    #[test]
    fn a_draft_that_was_changed_on_its_way_is_refused() {
        let root = tempfile::tempdir().unwrap();
        let network = development_network(root.path());
        let [uruguay, brazil] = [1, 2].map(|node| node_dir(&network, node));
        let mut draft = draft(&network);
        draft.join(&uruguay, &joining(&network, "uy-dna", 7801)).unwrap();
        draft.genesis.nodes[0].attestation_key = [7; 32];
        draft.join(&brazil, &joining(&network, "br-rfb", 7802)).unwrap();
        assert!(refusal(draft.join(&uruguay, &again())).contains("attestation.key"));
        draft.genesis.members[0].root_key = [7; 32];
        assert!(refusal(draft.join(&uruguay, &again())).contains("do not join"));
    }

    #[test]
    fn names_and_members_that_cannot_be_are_told() {
        let root = tempfile::tempdir().unwrap();
        let network = development_network(root.path());
        let main = ChannelFiles::read(&node_dir(&network, 1)).unwrap().genesis;
        let refusal = |name: &str, member: &str| {
            let drafted = Draft::new(name, &[member.into()], 1, &main);
            drafted.err().map(|error| error.to_string()).unwrap_or_default()
        };
        assert!(refusal("main", "uy-dna").contains("not a valid name for an additional channel"));
        assert!(refusal("../x", "uy-dna").contains("not a valid name for an additional channel"));
        assert!(refusal("drugs", "uy-dn").contains("the members are br-rfb, "));
        assert_eq!(refusal("drugs", "uy-dna"), "");
    }
}
