//! `precinto network draft` and `precinto network join`: members found a network, and no private
//! key leaves its owner.
//!
//! A draft passes from member to member. Each member adds its public keys, and signs them together
//! with the terms. The last member generates the lookup key and encrypts it to all members. Each
//! member records the terms and the entries that it has seen in `founding.cbor`, and refuses a
//! draft that contradicts them. A member cannot authenticate an entry that it sees for the first
//! time, so the members finally compare the genesis hash out of band.
//!
//! If a member's root and admin keys are on another machine, the member adds an unsigned entry and
//! takes the draft to that machine for signing. Normally the root key signs the encrypted lookup
//! key, and the admin key decrypts it. If those two keys are on another machine, the identity key
//! of the member's first node does both instead.

use std::{fs, net::SocketAddr, path::Path};

use anyhow::{Context, bail, ensure};
use minicbor::{Decode, Encode};
use precinto_protocol::{
    cbor,
    genesis::Genesis,
    hash::{Hash, tagged},
    identity::{KeyId, MemberId, NodeId},
    keys::{SigningKey, verify_signature},
    registry::Member,
};
use precinto_server::{fields::Problems, keyfile};
use zeroize::Zeroizing;

use super::{
    directory::{self, member_key_file},
    envelope::{EncryptedLookupKey, Recipient, fingerprint},
    handover,
    init::node_dir,
    offline::{KeyOptions, SuppliedKeys, check_keys},
    plan::{Founder, Plan},
};
use crate::member_key::MemberKey;

/// The file type that a draft declares in its content.
const KIND: &str = "network draft";
const RECORD_KIND: &str = "founding record";
const RECORD_FILE: &str = "founding.cbor";

/// The options of a member that joins a draft.
#[derive(Debug, Default, clap::Args)]
pub struct JoinOptions {
    /// Id of your member; required for a draft
    #[arg(long, value_name = "ID")]
    pub member: Option<MemberId>,
    /// Address on which your node listens for peers, instead of the draft's default
    #[arg(long, value_name = "IP:PORT")]
    pub listen: Option<SocketAddr>,
    /// Address on which your node listens for clients, instead of the draft's default
    #[arg(long, value_name = "IP:PORT")]
    pub api: Option<SocketAddr>,
    #[command(flatten)]
    #[allow(missing_docs, reason = "a doc comment here would become the command's help")]
    pub keys: KeyOptions,
    /// Create only the account admin, instead of one account for each role
    #[arg(long)]
    pub admin_only: bool,
}

/// The result of a join.
#[derive(Debug, PartialEq, Eq)]
pub enum JoinStatus {
    /// The member's entry needs the signatures of keys that are on another machine.
    Unsigned,
    /// These members have not joined yet.
    Awaiting(Vec<MemberId>),
    /// The member's nodes can start.
    Ready(ReadyNodes),
}

/// The member's nodes that are ready to start. The members must compare `channel` and `fingerprint`
/// with each other.
#[derive(Debug, PartialEq, Eq)]
pub struct ReadyNodes {
    /// The network's name.
    pub network: String,
    /// The genesis hash.
    pub channel: Hash,
    /// The fingerprint of the lookup key.
    pub fingerprint: Hash,
    /// The nodes.
    pub nodes: Vec<NodeId>,
}

/// A network that is being founded.
#[derive(Clone, Encode, Decode)]
pub struct Draft {
    #[n(0)]
    plan: Plan,
    #[n(1)]
    entries: Vec<Entry>,
    /// The encrypted lookup key; present once all members have joined.
    #[n(2)]
    encrypted_key: Option<EncryptedLookupKey>,
    /// An entry that awaits its member's signatures.
    #[n(3)]
    unsigned: Option<Entry>,
}

/// One member's part of the draft: its public keys, its nodes and its signatures.
#[derive(Clone, PartialEq, Eq, Encode, Decode)]
struct Entry {
    #[n(0)]
    founder: Founder,
    /// The member's public key for receiving the lookup key, signed by its admin key.
    #[n(1)]
    recipient: Recipient,
    /// The root key's signature over [`Entry::digest`]; all zeros while the entry is unsigned.
    #[cbor(n(2), with = "minicbor::bytes")]
    signature: [u8; 64],
}

impl Entry {
    fn member_id(&self) -> &str {
        &self.founder.member.id
    }

    fn digest(&self, terms: &Hash) -> Hash {
        let content = cbor::encode(&(&self.founder, &self.recipient));
        tagged("precinto/founder", &[terms.as_bytes(), content.as_slice()])
    }

    fn member_keys(&self) -> [[u8; 32]; 2] {
        [self.founder.member.root_key, self.founder.admin_key]
    }

    fn is_signed(&self) -> bool {
        self.signature != [0; 64]
    }

    fn has_keys_of(&self, other: &Entry) -> bool {
        self.founder == other.founder && self.recipient.has_key_of(&other.recipient)
    }

    fn sign(&mut self, [root, admin]: [&MemberKey; 2], terms: &Hash) -> anyhow::Result<()> {
        check_keys([root.public(), admin.public()], self.member_keys())?;
        self.recipient.sign(admin, terms)?;
        self.signature = root.sign(self.digest(terms).as_bytes())?;
        Ok(())
    }

    /// Loads the key that signs the lookup key (if `purpose` is `root`) or decrypts it (if
    /// `purpose` is `admin`). If the member's keys are held elsewhere, the identity key of its
    /// first node serves both purposes.
    fn local_key(&self, purpose: &str, dir: &Path) -> anyhow::Result<SigningKey> {
        if let Some(node) = self.founder.nodes.first() {
            let identity =
                directory::read_node_config(dir, node.id)?.signing_key("identity.key")?;
            if self.recipient.has_key_of(&Recipient::unsigned(&identity)) {
                return Ok(identity);
            }
        }
        keyfile::read_signing_key(&member_key_file(dir, self.member_id(), purpose))
    }
}

/// A member's local record of the draft that it joined, stored in `founding.cbor`.
#[derive(Encode, Decode)]
struct FoundingRecord {
    #[n(0)]
    terms: Hash,
    #[n(1)]
    member: MemberId,
    #[n(2)]
    seen_entries: Vec<Entry>,
}

impl FoundingRecord {
    fn remember(&mut self, entries: &[Entry], own_entry: &Entry) {
        for entry in entries.iter().chain([own_entry]) {
            self.seen_entries.retain(|it| it.member_id() != entry.member_id());
            self.seen_entries.push(entry.clone());
        }
    }
}

fn entry_of<'a>(entries: &'a [Entry], member: &str) -> Option<&'a Entry> {
    entries.iter().find(|entry| entry.member_id() == member)
}

impl Draft {
    /// Creates a draft from the network file `config` and the built contracts. Writes it to `file`,
    /// which must not exist.
    pub fn create(config: &Path, contracts: &Path, file: &Path) -> anyhow::Result<Draft> {
        ensure!(!file.exists(), "{} already exists", file.display());
        let plan = Plan::read(config, contracts)?;
        let draft = Draft { plan, entries: Vec::new(), encrypted_key: None, unsigned: None };
        handover::write(file, KIND, &draft)?;
        Ok(draft)
    }

    /// Reads a draft, and checks its terms, modules and signatures.
    pub fn read(file: &Path) -> anyhow::Result<Draft> {
        let draft: Draft = handover::read(file, KIND)?;
        draft.plan.check(file)?;
        let terms = draft.plan.terms_hash();
        for (index, entry) in draft.entries.iter().enumerate() {
            let founder = &entry.founder;
            let id = entry.member_id();
            let digest = entry.digest(&terms);
            ensure!(
                verify_signature(&founder.member.root_key, digest.as_bytes(), &entry.signature)
                    && entry.recipient.is_signed_by(&founder.admin_key, &terms),
                "the draft was modified after member {id:?} signed it: do not join"
            );
            ensure!(
                draft.plan.matches_founder(founder)
                    && entry_of(&draft.entries[..index], id).is_none(),
                "the entry of member {id:?} does not match the draft's terms: do not join"
            );
        }
        Ok(draft)
    }

    /// Whether a file is a draft.
    pub fn is_draft_file(file: &Path) -> anyhow::Result<bool> {
        Ok(handover::Handover::read(file, "network draft or request")?.kind == KIND)
    }

    /// Returns the member whose entry awaits its signatures, and the id of each of its nodes'
    /// identity keys.
    pub fn unsigned(&self) -> anyhow::Result<(&str, Vec<(NodeId, KeyId)>)> {
        let entry = self.unsigned.as_ref().context(
            "the draft has nothing to sign: it is signed already, or `precinto network join` has not added your public keys",
        )?;
        ensure!(
            self.plan.matches_founder(&entry.founder)
                && entry_of(&self.entries, entry.member_id()).is_none(),
            "the unsigned entry does not match the draft's terms: do not sign"
        );
        let nodes = entry.founder.nodes.iter().map(|it| (it.id, KeyId::of(&it.identity_key)));
        Ok((entry.member_id(), nodes.collect()))
    }

    /// Signs the unsigned entry with the root key and the admin key, and writes the draft to
    /// `file`.
    pub fn sign(&mut self, file: &Path, keys: [&MemberKey; 2]) -> anyhow::Result<()> {
        self.unsigned()?;
        let mut entry =
            self.unsigned.take().expect("the call above fails if there is no unsigned entry");
        entry.sign(keys, &self.plan.terms_hash())?;
        self.entries.push(entry);
        handover::write(file, KIND, &*self)
    }

    /// Returns the terms as a genesis whose keys are placeholders.
    pub fn outline(&self) -> &Genesis {
        &self.plan.outline
    }

    /// Returns the members that have not joined yet.
    pub fn pending_members(&self) -> Vec<MemberId> {
        let ids = self.outline().members.iter().map(|member| member.id.clone());
        ids.filter(|id| entry_of(&self.entries, id).is_none()).collect()
    }

    /// Adds a member to the draft in `file`, and stores the member's new keys in the network
    /// directory `dir`. Once all members have joined, creates the member's nodes. The call is safe
    /// to repeat.
    pub fn join(
        &mut self,
        file: &Path,
        options: &JoinOptions,
        dir: &Path,
    ) -> anyhow::Result<JoinStatus> {
        let member = self.joining_member(options)?;
        let id = member.id.as_str();
        let mut planned_nodes = self.plan.nodes_of(&member.id)?;
        let overrides_addresses = options.listen.is_some() || options.api.is_some();
        ensure!(
            !overrides_addresses || planned_nodes.len() == 1,
            "--listen and --api apply to one node, but {id} has {}: edit each node.toml after the founding",
            planned_nodes.len()
        );
        if let Some(other) = self.unsigned.as_ref().filter(|it| it.member_id() != id) {
            bail!(
                "the draft awaits the signatures of {}, which must run `precinto network sign` first",
                other.member_id()
            );
        }
        let mut record = self.load_record(id, dir)?;
        let own_entry = self.find_or_create_own_entry(&member, &options.keys, &record, dir)?;
        for node in own_entry.founder.nodes.iter().filter(|_| options.admin_only) {
            directory::set_admin_only(dir, node.id)?;
        }
        if let Some(planned_node) = planned_nodes.pop().filter(|_| overrides_addresses) {
            directory::set_listen_addresses(dir, planned_node, options.listen, options.api)?;
        }
        // Whether this call changes the draft: by adding the member's entry, or further below by
        // adding the lookup key.
        let mut is_changed = entry_of(&self.entries, id).is_none();
        if !own_entry.is_signed() {
            record.remember(&self.entries, &own_entry);
            handover::write(&dir.join(RECORD_FILE), RECORD_KIND, &record)?;
            self.unsigned = Some(own_entry);
            return handover::write(file, KIND, &*self).map(|()| JoinStatus::Unsigned);
        }
        if is_changed {
            self.entries.push(own_entry.clone());
            self.unsigned = None;
        }
        let awaiting = self.pending_members();
        let genesis = self.plan.genesis(self.entries.iter().map(|entry| &entry.founder));
        let mut lookup_key = None;
        if awaiting.is_empty() {
            Problems::check(file, genesis.founding_problems())?;
            let last_signer = self.entries.last().map_or(id, Entry::member_id).to_owned();
            if is_changed || (self.encrypted_key.is_none() && last_signer == id) {
                self.encrypted_key =
                    Some(self.encrypt_lookup_key(&own_entry, &genesis.hash(), dir)?);
                is_changed = true;
            }
            let encrypted_key = self.encrypted_key.as_ref().with_context(|| {
                format!("the draft has no lookup key: {last_signer}, which signed last, must run `precinto network join` again")
            })?;
            let roots = genesis.members.iter().map(|it| it.root_key);
            let senders = roots.chain(genesis.nodes.iter().map(|it| it.identity_key));
            lookup_key = Some(encrypted_key.decrypt(
                &own_entry.local_key("admin", dir)?,
                senders,
                &genesis.hash(),
            )?);
        }
        record.remember(&self.entries, &own_entry);
        handover::write(&dir.join(RECORD_FILE), RECORD_KIND, &record)?;
        if is_changed {
            handover::write(file, KIND, &*self)?;
        }
        let Some(lookup_key) = lookup_key else { return Ok(JoinStatus::Awaiting(awaiting)) };
        let channel = genesis.hash();
        directory::write_modules(dir, &self.plan.modules)?;
        fs::create_dir_all(dir.join("nodes"))?;
        directory::write_genesis(dir, &genesis)?;
        for node in &own_entry.founder.nodes {
            directory::complete_node(dir, node, channel, &lookup_key)?;
        }
        let nodes = own_entry.founder.nodes.iter().map(|node| node.id).collect();
        let fingerprint = fingerprint(&lookup_key);
        Ok(JoinStatus::Ready(ReadyNodes { network: genesis.name, channel, fingerprint, nodes }))
    }

    fn joining_member(&self, options: &JoinOptions) -> anyhow::Result<Member> {
        let members = &self.outline().members;
        let member_list = members.iter().map(|it| it.id.as_str()).collect::<Vec<_>>().join(", ");
        let Some(id) = &options.member else {
            bail!("--member is required to join a draft; the members are {member_list}");
        };
        let member = members.iter().find(|it| it.id == *id).cloned();
        member.with_context(|| {
            format!("{id:?} is not a member of this draft; the members are {member_list}")
        })
    }

    /// Loads the founding record from `dir`, or returns an empty one if the directory is unused.
    /// Fails if the draft contradicts the record.
    fn load_record(&self, member: &str, dir: &Path) -> anyhow::Result<FoundingRecord> {
        let file = dir.join(RECORD_FILE);
        let terms = self.plan.terms_hash();
        let name = dir.display();
        let record: FoundingRecord = if file.exists() {
            handover::read(&file, RECORD_KIND)?
        } else {
            directory::check_unused(dir, RECORD_FILE)?;
            FoundingRecord { terms, member: member.into(), seen_entries: Vec::new() }
        };
        ensure!(
            record.terms == terms,
            "{name} has joined a draft with other terms: this draft was modified, or is a new one that needs another --dir"
        );
        ensure!(
            record.member == member,
            "{name} belongs to member {}: each member needs its own --dir",
            record.member
        );
        for entry in &self.entries {
            let id = entry.member_id();
            match entry_of(&record.seen_entries, id) {
                Some(seen_entry) => ensure!(
                    seen_entry.has_keys_of(entry),
                    "the entry of member {id} was replaced since your last join: do not use this draft"
                ),
                None => ensure!(
                    id != member,
                    "the draft has keys of {id} that are not in {name}: use the --dir of your first join. If you \
                     have not joined before, do not use this draft"
                ),
            }
        }
        Ok(record)
    }

    /// Returns the member's entry. The entry is signed if the draft already has its signatures, or
    /// if the secret keys are on this machine.
    fn find_or_create_own_entry(
        &self,
        member: &Member,
        keys: &KeyOptions,
        record: &FoundingRecord,
        dir: &Path,
    ) -> anyhow::Result<Entry> {
        let supplied = keys.supplied_keys()?;
        let existing_entry =
            entry_of(&self.entries, &member.id).or(entry_of(&record.seen_entries, &member.id));
        let mut entry = match existing_entry {
            Some(entry) => entry.clone(),
            None => {
                // Write the record before the keys, because it marks the directory as belonging to
                // this draft.
                fs::create_dir_all(dir)?;
                handover::write(&dir.join(RECORD_FILE), RECORD_KIND, record)?;
                self.create_entry(member, supplied.as_ref(), keys, dir)?
            }
        };
        for node in &entry.founder.nodes {
            directory::check_key_source(
                &directory::read_node_config(dir, node.id)?,
                keys.key_source.as_ref(),
            )?;
        }
        if let Some(supplied) = &supplied {
            check_keys(supplied.public_keys(), entry.member_keys())?;
            if let Some(keys) = supplied.secret_keys().filter(|_| !entry.is_signed()) {
                entry.sign(keys, &record.terms)?;
            }
        }
        Ok(entry)
    }

    fn create_entry(
        &self,
        member: &Member,
        supplied: Option<&SuppliedKeys>,
        keys: &KeyOptions,
        dir: &Path,
    ) -> anyhow::Result<Entry> {
        let founder = self.plan.create_founder(
            member,
            supplied.map(SuppliedKeys::public_keys),
            keys.key_source.as_ref(),
            dir,
        )?;
        if supplied.is_some() {
            let node =
                founder.nodes.first().context("--root-key needs a member that has a node")?;
            let identity =
                directory::read_node_config(dir, node.id)?.signing_key("identity.key")?;
            return Ok(Entry {
                founder,
                recipient: Recipient::unsigned(&identity),
                signature: [0; 64],
            });
        }
        let key =
            |purpose: &str| keyfile::read_signing_key(&member_key_file(dir, &member.id, purpose));
        let admin = key("admin")?;
        let mut entry =
            Entry { founder, recipient: Recipient::unsigned(&admin), signature: [0; 64] };
        entry.sign([&key("root")?.into(), &admin.into()], &self.plan.terms_hash())?;
        Ok(entry)
    }

    /// Generates the lookup key and encrypts it to all members. If this member has already
    /// completed another copy of the draft, reuses the lookup key that its nodes have.
    fn encrypt_lookup_key(
        &self,
        own_entry: &Entry,
        channel: &Hash,
        dir: &Path,
    ) -> anyhow::Result<EncryptedLookupKey> {
        let mut nodes = own_entry.founder.nodes.iter();
        let lookup_key =
            match nodes.find(|it| node_dir(dir, it.id).join("keys/lookup.key").exists()) {
                Some(node) => directory::read_node_config(dir, node.id)?.key("lookup.key")?,
                None => Zeroizing::new(keyfile::random::<32>()),
            };
        let signing_key = own_entry.local_key("root", dir)?;
        EncryptedLookupKey::new(
            &lookup_key,
            self.entries.iter().map(|it| &it.recipient),
            &signing_key,
            channel,
        )
    }
}

#[cfg(test)]
mod tests;
