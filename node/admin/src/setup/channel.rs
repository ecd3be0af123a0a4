//! `precinto channel draft` and `precinto channel join`: members create an additional channel
//! together.
//!
//! A draft of the genesis passes from member to member as a file. Each node adds itself, with new
//! keys for this channel that never leave its machine. When the genesis is complete, each node
//! creates its storage. Nothing is written to the ledger of `main`, so other members do not learn
//! of the channel. The last node generates the lookup key and encrypts it to every node. A draft of
//! format 1, from an earlier release, carries that key in plaintext.
//!
//! While the draft circulates, the channel's `node.toml` and `keys/` are in
//! `<node>/channels/<name>.joining/`. The directory then gets `genesis.cbor` and `data/`, and is
//! renamed to `<node>/channels/<name>/`, where the running node finds it.

use std::{
    fs,
    net::SocketAddr,
    path::{Path, PathBuf},
};

use anyhow::{Context, bail, ensure};
use minicbor::{Decode, Encode};
use precinto_protocol::{
    cbor,
    genesis::Genesis,
    governance::Configuration,
    hash::{Hash, tagged},
    identity::{MemberId, NodeId, Role},
    registry::{ContractEntry, Identity, IdentityStatus, Node, NodeRole, parameter},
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
    node_config::{ADMINS_FILE, NODE_FILE, NodeConfig, is_channel_name},
};
use precinto_storage::StorageIdentity;
use zeroize::Zeroizing;

use super::{
    backup::create_private_directory,
    directory::{now_ms, write_lookup_key},
    envelope::{EncryptedLookupKey, Recipient, fingerprint},
    handover,
    keys::{NodeKeys, check_addresses},
    plan::{genesis_identity, newest_protocol_version, node_identity, sorted_genesis},
};
use crate::member_key::KeyArgument;

const FILE_KIND: &str = "channel draft";

/// Maximum size of a draft. Even a genesis with many members takes only tens of kilobytes.
const MAX_DRAFT_BYTES: u64 = 4 * 1024 * 1024;

/// An additional channel that its members are still creating.
#[derive(Encode, Decode)]
pub struct Draft {
    /// The number of nodes that each member must add.
    #[n(0)]
    nodes_each: u32,
    /// The genesis so far, with the nodes that have joined and their members' keys.
    #[n(1)]
    genesis: Genesis,
    /// Each node's encryption key. The node's identity key signs the encryption key and the draft's
    /// terms.
    #[n(2)]
    recipients: Vec<(NodeId, Recipient)>,
    /// The encrypted lookup key; present once all nodes have joined.
    #[n(3)]
    encrypted_key: Option<EncryptedLookupKey>,
    /// The plaintext lookup key. Present only in a format 1 draft.
    #[cbor(skip)]
    plaintext_key: Option<[u8; 32]>,
}

/// A draft in format 1. It is written back in the same format, because other members may still run
/// the release that created it.
#[derive(Encode, Decode)]
struct Format1Draft {
    #[n(0)]
    version: u32,
    #[n(1)]
    nodes_each: u32,
    #[n(2)]
    genesis: Genesis,
    #[cbor(n(3), with = "minicbor::bytes")]
    lookup_key: [u8; 32],
}

/// The options of a node that joins a draft.
#[derive(Debug, clap::Args)]
pub struct JoinOptions {
    /// Address on which the node listens for the channel's peers; the port must differ from that of
    /// `main`
    #[arg(long)]
    pub p2p: Option<SocketAddr>,
    /// Address at which peers reach the node (host:port), if different from the listen address; may
    /// be repeated
    #[arg(long, value_name = "HOST:PORT")]
    pub address: Vec<String>,
    /// Key of the member's admin, or its public file; required when the node first joins the draft.
    /// This key also enrols the member's keys in the new channel
    #[arg(long, value_name = "KEY")]
    pub admin_key: Option<PathBuf>,
}

/// The status of a draft after a node has joined.
#[derive(Debug, PartialEq, Eq)]
pub enum JoinStatus {
    /// These members still have to add nodes.
    Awaiting(Vec<MemberId>),
    /// The draft is complete, and the node has the channel.
    Open {
        /// The genesis hash.
        channel: Hash,
        /// The fingerprint of the lookup key.
        fingerprint: Hash,
    },
}

impl Draft {
    /// Drafts a channel for some of the members of `main`. The channel inherits the current
    /// contracts and parameters of `main`.
    pub fn new(
        name: &str,
        members: &[MemberId],
        nodes_each: u32,
        main: &Configuration,
    ) -> anyhow::Result<Draft> {
        ensure!(
            is_channel_name(name),
            "{name:?} is not a valid name for an additional channel: use 1 to 16 lower-case letters, digits and \
             hyphens, and not \"main\""
        );
        if let Some(unknown) =
            members.iter().find(|id| !main.members.iter().any(|it| it.id == **id))
        {
            let known: Vec<&str> = main.members.iter().map(|it| it.id.as_str()).collect();
            bail!(
                "{unknown:?} is not a member of this network; the members are {}",
                known.join(", ")
            );
        }
        let members: Vec<_> =
            main.members.iter().filter(|it| members.contains(&it.id)).cloned().collect();
        let version = newest_protocol_version(&main.contracts).min(main.protocol);
        let mut parameters = main.parameters.clone();
        for setting in &mut parameters {
            match setting.name.as_str() {
                parameter::ATTEST_MEMBERS => {
                    setting.value = setting.value.min(members.len() as u64).max(1)
                }
                parameter::PROTOCOL_VERSION => setting.value = version.into(),
                _ => {}
            }
        }
        // Each contract keeps its current module, but its version number restarts at 1.
        let first_version = |it: &ContractEntry| ContractEntry { version: 1, ..it.clone() };
        let genesis = sorted_genesis(Genesis {
            version,
            name: name.to_owned(),
            created_ms: now_ms()?,
            members,
            nodes: Vec::new(),
            identities: Vec::new(),
            contracts: main.contracts.iter().map(first_version).collect(),
            parameters,
        });
        Ok(Draft {
            nodes_each,
            genesis,
            recipients: Vec::new(),
            encrypted_key: None,
            plaintext_key: None,
        })
    }

    /// Reads a draft's file.
    pub fn read(file: &Path) -> anyhow::Result<Draft> {
        let name = file.display();
        let size = fs::metadata(file).with_context(|| format!("cannot read {name}"))?.len();
        ensure!(size <= MAX_DRAFT_BYTES, "{name} is too large for a draft");
        let draft: Draft = match cbor::decode::<Format1Draft>(&files::read_small(file)?) {
            Ok(Format1Draft { version, nodes_each, genesis, lookup_key }) => {
                ensure!(version == 1, "{name} was created by another release");
                let plaintext_key = Some(lookup_key);
                Draft {
                    nodes_each,
                    genesis,
                    recipients: Vec::new(),
                    encrypted_key: None,
                    plaintext_key,
                }
            }
            Err(_) => handover::read(file, FILE_KIND)?,
        };
        ensure!(is_channel_name(&draft.genesis.name), "{name} has an invalid channel name");
        Ok(draft)
    }

    /// Writes the draft to `file`, replacing an earlier version.
    pub fn write(&self, file: &Path) -> anyhow::Result<()> {
        let Some(lookup_key) = self.plaintext_key else {
            return handover::write(file, FILE_KIND, self);
        };
        let nodes_each = self.nodes_each;
        let genesis = self.genesis.clone();
        let format1_draft = Format1Draft { version: 1, nodes_each, genesis, lookup_key };
        handover::replace_file(file, &cbor::encode(&format1_draft))
    }

    /// Whether the file contains the lookup key in plaintext, as format 1 does.
    pub fn has_plaintext_key(&self) -> bool {
        self.plaintext_key.is_some()
    }

    /// Returns warnings about the members, policies and parameters that the channel inherits from
    /// `main`. These problems do not prevent the channel's creation. For example, if a method's
    /// policy needs more members than the channel has, only that method is unavailable.
    pub fn warnings(&self) -> Vec<String> {
        let inherited = Configuration::of_genesis(&self.outline());
        // `outline` omits the nodes, and that alone causes some problems. To find them, check a
        // configuration that also inherits nothing from `main`. Report only the other problems.
        let empty_configuration = Configuration {
            members: Vec::new(),
            contracts: Vec::new(),
            parameters: Vec::new(),
            ..inherited.clone()
        };
        let baseline_problems = empty_configuration.problems();
        inherited.problems().into_iter().filter(|it| !baseline_problems.contains(it)).collect()
    }

    /// Returns the genesis without its nodes and identities.
    fn outline(&self) -> Genesis {
        Genesis { nodes: Vec::new(), identities: Vec::new(), ..self.genesis.clone() }
    }

    /// Hashes the draft's terms, which are the parts that do not change when a node joins.
    fn terms_hash(&self) -> Hash {
        tagged("precinto/channel-terms", &[&cbor::encode(&(self.nodes_each, self.outline()))])
    }

    /// Returns the channel's genesis, with the nodes that have joined so far.
    pub fn genesis(&self) -> &Genesis {
        &self.genesis
    }

    /// Returns the number of voters that the channel will have.
    pub fn voter_count(&self) -> usize {
        self.genesis.members.len() * self.nodes_each as usize
    }

    /// Returns the members that still have to add nodes.
    fn awaited_members(&self) -> Vec<MemberId> {
        let node_count =
            |id: &MemberId| self.genesis.nodes.iter().filter(|it| it.member == *id).count();
        let members = self.genesis.members.iter().map(|member| &member.id);
        members.filter(|id| node_count(id) < self.nodes_each as usize).cloned().collect()
    }

    /// Adds the node in `dir` to the draft, unless it has already joined. Once all nodes have
    /// joined, creates the channel in `dir`.
    ///
    /// The draft is written to `file` before the channel is created, so that an interrupted join
    /// can be repeated.
    pub fn join(
        &mut self,
        dir: &Path,
        options: &JoinOptions,
        file: &Path,
    ) -> anyhow::Result<JoinStatus> {
        let files = ChannelFiles::read(dir)?;
        let main = files.configuration()?;
        let member = self.check_can_join(&files, &main)?;
        let name = &self.genesis.name;
        let node = files.config.node;
        let channel_dir = files.config.channels.join(name);
        ensure!(
            !channel_dir.exists(),
            "node {node} is already in channel {name}: {}",
            channel_dir.display()
        );
        let joining_dir = channel_dir.with_extension("joining");
        for listed_identity in &self.genesis.identities {
            let advice = "the draft names it, so start with a new draft";
            check_admin(&files.config, &listed_identity.public_key, advice)?;
        }
        if !self.genesis.nodes.iter().any(|it| it.id == node) {
            ensure!(
                self.awaited_members().contains(&member),
                "the draft already has all nodes of {member}, and node {node} is not one of them"
            );
            self.add_node((&files.config, &main), member, options, &joining_dir)?;
            self.check_genesis()?;
            self.write(file)?;
        }
        let awaited_members = self.awaited_members();
        if !awaited_members.is_empty() {
            return Ok(JoinStatus::Awaiting(awaited_members));
        }
        self.check_genesis()?;
        let fingerprint = self.create_storage(node, &joining_dir)?;
        files::sync_and_rename(&joining_dir, &channel_dir)?;
        Ok(JoinStatus::Open { channel: self.genesis.hash(), fingerprint })
    }

    /// Fails if the genesis cannot found a channel. Tolerates the problems that are inherited from
    /// `main`, unless they make the genesis itself invalid.
    fn check_genesis(&self) -> anyhow::Result<()> {
        let fatal = self.genesis.problems();
        let tolerated = self.warnings();
        let mut problems = self.genesis.founding_problems();
        problems.retain(|it| fatal.contains(it) || !tolerated.contains(it));
        Ok(Problems::check(format!("the draft of {}", self.genesis.name), problems)?)
    }

    /// Checks that the draft is meant for this node, and that the node can run the channel. Returns
    /// the node's member.
    fn check_can_join(
        &self,
        files: &ChannelFiles,
        main: &Configuration,
    ) -> anyhow::Result<MemberId> {
        let name = &self.genesis.name;
        let node = files.config.node;
        let member = files.member().with_context(|| format!("node {node} is not registered"))?;
        ensure!(
            self.genesis.members.iter().any(|it| it.id == *member),
            "{member} is not a member of channel {name}"
        );
        for draft_member in &self.genesis.members {
            ensure!(
                main.members.contains(draft_member)
                    || (self.has_plaintext_key() && files.genesis.members.contains(draft_member)),
                "the draft's entry for {} differs from the network's current members: do not join",
                draft_member.id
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
        if !self.has_plaintext_key() {
            let terms = self.terms_hash();
            let nodes = &self.genesis.nodes;
            let has_signed = |node: &Node| {
                let mut node_recipients = self.recipients.iter().filter(|(id, _)| *id == node.id);
                node_recipients
                    .any(|(_, recipient)| recipient.is_signed_by(&node.identity_key, &terms))
            };
            ensure!(
                self.recipients.len() == nodes.len() && nodes.iter().all(has_signed),
                "the draft was modified after a node signed it: do not join"
            );
        }
        Ok(member.clone())
    }

    /// Creates the node's keys and configuration in the directory `dir`, and adds the node to the
    /// draft.
    fn add_node(
        &mut self,
        (config, main): (&NodeConfig, &Configuration),
        member: MemberId,
        options: &JoinOptions,
        dir: &Path,
    ) -> anyhow::Result<()> {
        let p2p = options
            .p2p
            .context("--p2p is required: the address on which to listen for the channel's peers")?;
        ensure!(p2p != config.p2p, "--p2p {p2p}: channel main already uses this address");
        let admin = options
            .admin_key
            .as_ref()
            .context("--admin-key is required: the member's admin key")?;
        let admin = KeyArgument::open(admin)?.public();
        check_admin(config, &admin, "pass the current key with --admin-key")?;
        let addresses = match options.address.is_empty() {
            true => vec![p2p.to_string()],
            false => options.address.clone(),
        };
        check_addresses(&addresses, self.genesis.nodes.iter().chain(&main.nodes))?;
        if dir.exists() {
            // The directory is left over from an abandoned draft.
            fs::remove_dir_all(dir)?;
        }
        let id = config.node;
        let role = NodeRole::Voter;
        let api = config.api;
        let entry = NodeEntry { id, member, role, addresses, p2p, api };
        create_private_directory(&dir.join("keys"))?;
        let settings = format!(
            "# Node {id} of {} in channel {}. The settings of ../../node.toml apply, unless this file overrides them.
\
             # `precinto node config` shows the effective values.
\
             node = {id}
genesis = \"{GENESIS_FILE}\"
data = \"data\"
keys = \"keys\"
p2p = \"{p2p}\"
",
            entry.member, self.genesis.name
        );
        fs::write(dir.join(NODE_FILE), settings)?;
        let channel_config = NodeConfig::read(&dir.join(NODE_FILE))?;
        let keys = NodeKeys::read_or_create(&channel_config)?;
        let node = keys.registry_entry(&entry);
        if let Some(lookup_key) = &self.plaintext_key {
            // Write the key now. The node may later complete the join with an earlier release of
            // Precinto, and that release expects the key file to exist.
            write_lookup_key(&channel_config, lookup_key)?;
        }

        let genesis = &mut self.genesis;
        let from_ms = genesis.created_ms;
        genesis.identities.push(node_identity(&node, from_ms));
        genesis.nodes.push(node);
        let admin = genesis_identity(admin, &entry.member, Role::Admin, from_ms);
        if !genesis.identities.contains(&admin) {
            genesis.identities.push(admin);
        }
        *genesis = sorted_genesis(genesis.clone());
        if self.has_plaintext_key() {
            return Ok(());
        }
        let recipient = Recipient::new(&keys.identity, &self.terms_hash());
        self.recipients.push((id, recipient));
        if self.awaited_members().is_empty() {
            let lookup_key = Zeroizing::new(keyfile::random::<32>());
            let recipients = self.recipients.iter().map(|(_, recipient)| recipient);
            let channel = self.genesis.hash();
            self.encrypted_key =
                Some(EncryptedLookupKey::new(&lookup_key, recipients, &keys.identity, &channel)?);
        }
        Ok(())
    }

    /// Creates the genesis file and the storage in `dir`, which already holds the node's keys.
    /// Returns the lookup key's fingerprint.
    fn create_storage(&self, id: u64, dir: &Path) -> anyhow::Result<Hash> {
        let genesis = &self.genesis;
        let config = NodeConfig::read(&dir.join(NODE_FILE)).context(
            "the draft lists this node, but the node's keys for the channel are missing",
        )?;
        let node = genesis
            .nodes
            .iter()
            .find(|it| it.id == id)
            .expect("`join` has added this node to the draft");
        let keys = NodeKeys::read_and_verify(node, &config)?;
        if !self.has_plaintext_key() {
            let encrypted_key =
                self.encrypted_key.as_ref().context("the draft has no lookup key")?;
            let senders = genesis.nodes.iter().map(|it| it.identity_key);
            let lookup_key = encrypted_key.decrypt(&keys.identity, senders, &genesis.hash())?;
            write_lookup_key(&config, &lookup_key)?;
        }
        let lookup_key = config.key("lookup.key")?;
        if config.data.exists() {
            // An interrupted attempt left this storage. It is unused, because a node opens a
            // channel's directory only under its final name.
            fs::remove_dir_all(&config.data)?;
        }
        fs::write(dir.join(GENESIS_FILE), cbor::encode(genesis))?;
        let storage_id = node.storage_id;
        let identity = StorageIdentity { storage_id, node: id, genesis: genesis.hash() };
        boot::create_storage(&config.data, identity)?;
        Ok(fingerprint(&lookup_key))
    }
}

/// Refuses an admin key that is revoked or expired in `main`, because the new channel's genesis
/// would enrol the key again, without an expiry date.
fn check_admin(main: &NodeConfig, key: &[u8; 32], advice: &str) -> anyhow::Result<()> {
    let file = main.data.join(ADMINS_FILE);
    if !file.exists() {
        // A running node writes this file, but earlier releases did not. Without the file, skip the
        // check. Once the node runs this release, its status reports a revoked or expired admin
        // key.
        return Ok(());
    }
    let admins: Vec<Identity> = cbor::decode(&files::read_small(&file)?)
        .with_context(|| format!("{} is damaged; restart the node", file.display()))?;
    if let Some(admin) = admins.iter().find(|it| it.public_key == *key) {
        ensure!(
            admin.status == IdentityStatus::Active && now_ms()? < admin.valid_until_ms,
            "the admin key is revoked or expired in channel main: {advice}"
        );
    }
    Ok(())
}

#[cfg(test)]
mod tests;
