//! `precinto network draft` and `precinto network join`: members found a network, and no private key leaves its owner.
//!
//! A draft passes from member to member. Each member adds its public keys, and signs them together with the terms. The
//! last member generates the lookup key and encrypts it to all members. Each member records the terms and the entries
//! that it has seen in `founding.cbor`, and refuses a draft that contradicts them. A member cannot authenticate an entry
//! that it sees for the first time, so the members finally compare the genesis hash over another medium.

use std::{fs, net::SocketAddr, path::Path};

use anyhow::{Context, bail, ensure};
use minicbor::{Decode, Encode};
use precinto_protocol::{
    cbor,
    genesis::Genesis,
    hash::{Hash, tagged},
    identity::{MemberId, NodeId},
    keys::verify_signature,
    registry::Member,
};
use precinto_server::{fields::Problems, keyfile};
use zeroize::Zeroizing;

use super::{
    directory::{self, member_key},
    envelope::{Recipient, SealedKey, fingerprint},
    handover,
    init::node_dir,
    plan::{Founder, Plan},
};

const KIND: &str = "network draft";
const RECORD_KIND: &str = "founding record";
const RECORD_FILE: &str = "founding.cbor";

/// The options of a member that joins a draft.
#[derive(Debug, Default, clap::Args)]
pub struct Joining {
    /// Id of your member; required for a draft
    #[arg(long, value_name = "ID")]
    pub member: Option<MemberId>,
    /// Address on which your node listens for peers, instead of the draft's default
    #[arg(long, value_name = "IP:PORT")]
    pub listen: Option<SocketAddr>,
    /// Address on which your node listens for clients, instead of the draft's default
    #[arg(long, value_name = "IP:PORT")]
    pub api: Option<SocketAddr>,
}

/// The result of a join.
#[derive(Debug, PartialEq, Eq)]
pub enum Joined {
    /// These members have not joined yet.
    Awaiting(Vec<MemberId>),
    /// The member's nodes can start.
    Ready(Ready),
}

/// Nodes that can start, with the values that their member must compare with the other members.
#[derive(Debug, PartialEq, Eq)]
pub struct Ready {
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
    /// Present once all members have joined.
    #[n(2)]
    sealed: Option<SealedKey>,
}

#[derive(Clone, PartialEq, Eq, Encode, Decode)]
struct Entry {
    #[n(0)]
    founder: Founder,
    /// The encryption key of the member's admin.
    #[n(1)]
    recipient: Recipient,
    /// The root key's signature over [`Entry::digest`].
    #[cbor(n(2), with = "minicbor::bytes")]
    signature: [u8; 64],
}

impl Entry {
    fn id(&self) -> &str {
        &self.founder.member.id
    }

    fn digest(&self, terms: &Hash) -> Hash {
        let content = cbor::encode(&(&self.founder, &self.recipient));
        tagged("precinto/founder", &[terms.as_bytes(), content.as_slice()])
    }
}

/// What a member has joined.
#[derive(Encode, Decode)]
struct Record {
    #[n(0)]
    terms: Hash,
    #[n(1)]
    member: MemberId,
    #[n(2)]
    seen: Vec<Entry>,
}

fn entry_of<'a>(entries: &'a [Entry], member: &str) -> Option<&'a Entry> {
    entries.iter().find(|entry| entry.id() == member)
}

impl Draft {
    /// Creates the new draft `file` from a network file and the built contracts.
    pub fn create(config: &Path, contracts: &Path, file: &Path) -> anyhow::Result<Draft> {
        ensure!(!file.exists(), "{} already exists", file.display());
        let draft =
            Draft { plan: Plan::read(config, contracts)?, entries: Vec::new(), sealed: None };
        handover::write(file, KIND, &draft)?;
        Ok(draft)
    }

    /// Reads a draft, and checks its terms, modules and signatures.
    pub fn read(file: &Path) -> anyhow::Result<Draft> {
        let draft: Draft = handover::read(file, KIND)?;
        draft.plan.check(file)?;
        let terms = draft.plan.terms();
        for (index, entry) in draft.entries.iter().enumerate() {
            let (founder, id) = (&entry.founder, entry.id());
            let digest = entry.digest(&terms);
            ensure!(
                verify_signature(&founder.member.root_key, digest.as_bytes(), &entry.signature)
                    && entry.recipient.is_of(&founder.admin_key, &terms),
                "the draft was modified after member {id:?} signed it: do not join"
            );
            ensure!(
                draft.plan.admits(founder) && entry_of(&draft.entries[..index], id).is_none(),
                "the entry of member {id:?} does not match the draft's terms: do not join"
            );
        }
        Ok(draft)
    }

    /// Returns the terms as a genesis whose keys are placeholders.
    pub fn outline(&self) -> &Genesis {
        &self.plan.outline
    }

    /// Returns the members that have not joined yet.
    pub fn awaiting(&self) -> Vec<MemberId> {
        let ids = self.outline().members.iter().map(|member| member.id.clone());
        ids.filter(|id| entry_of(&self.entries, id).is_none()).collect()
    }

    /// Adds a member to the draft in `file`, with keys in the network directory `dir`. Once all members have joined,
    /// creates the member's nodes. Repeating the call changes nothing that exists.
    pub fn join(&mut self, file: &Path, joining: &Joining, dir: &Path) -> anyhow::Result<Joined> {
        let member = self.member(joining)?;
        let (id, mut slots) = (member.id.as_str(), self.plan.nodes_of(&member.id)?);
        let has_sockets = joining.listen.is_some() || joining.api.is_some();
        ensure!(
            !has_sockets || slots.len() == 1,
            "--listen and --api apply to one node, but {id} has {}: edit each node.toml after the founding",
            slots.len()
        );
        let mut record = self.record(id, dir)?;
        let own = match entry_of(&record.seen, id) {
            Some(own) => own.clone(),
            None => {
                // The record comes first: it marks the directory as belonging to this draft.
                fs::create_dir_all(dir)?;
                handover::write(&dir.join(RECORD_FILE), RECORD_KIND, &record)?;
                self.create_entry(&member, dir)?
            }
        };
        if let Some(slot) = slots.pop().filter(|_| has_sockets) {
            directory::set_sockets(dir, slot, joining.listen, joining.api)?;
        }
        let is_new = entry_of(&self.entries, id).is_none();
        if is_new {
            self.entries.push(own.clone());
        }
        let awaiting = self.awaiting();
        let genesis = self.plan.genesis(self.entries.iter().map(|entry| &entry.founder));
        let mut lookup_key = None;
        if awaiting.is_empty() {
            Problems::check(file, genesis.founding_problems())?;
            if is_new {
                self.sealed = Some(self.seal(&own, &genesis.hash(), dir)?);
            }
            let sealed = self.sealed.as_ref();
            let sealed = sealed.context("the draft has no lookup key: the file was modified")?;
            let admin = keyfile::read_signing_key(&member_key(dir, id, "admin"))?;
            let senders = genesis.members.iter().map(|it| it.root_key);
            lookup_key = Some(sealed.open(&admin, senders, &genesis.hash())?);
        }
        for entry in &self.entries {
            if !record.seen.contains(entry) {
                record.seen.push(entry.clone());
            }
        }
        handover::write(&dir.join(RECORD_FILE), RECORD_KIND, &record)?;
        if is_new {
            handover::write(file, KIND, &*self)?;
        }
        let Some(lookup_key) = lookup_key else { return Ok(Joined::Awaiting(awaiting)) };
        let channel = genesis.hash();
        directory::write_modules(dir, &self.plan.modules)?;
        fs::create_dir_all(dir.join("nodes"))?;
        directory::write_genesis(dir, &genesis)?;
        for node in &own.founder.nodes {
            directory::complete_node(dir, node, channel, &lookup_key)?;
        }
        let nodes = own.founder.nodes.iter().map(|node| node.id).collect();
        let fingerprint = fingerprint(&lookup_key);
        Ok(Joined::Ready(Ready { network: genesis.name, channel, fingerprint, nodes }))
    }

    fn member(&self, joining: &Joining) -> anyhow::Result<Member> {
        let members = &self.outline().members;
        let known = members.iter().map(|it| it.id.as_str()).collect::<Vec<_>>().join(", ");
        let Some(id) = &joining.member else {
            bail!("--member is required to join a draft; the members are {known}");
        };
        let member = members.iter().find(|it| it.id == *id).cloned();
        member.with_context(|| {
            format!("{id:?} is not a member of this draft; the members are {known}")
        })
    }

    /// Returns the record of `dir`, which is empty for an unused directory. Refuses a draft that contradicts it.
    fn record(&self, member: &str, dir: &Path) -> anyhow::Result<Record> {
        let (file, terms, name) = (dir.join(RECORD_FILE), self.plan.terms(), dir.display());
        let record: Record = if file.exists() {
            handover::read(&file, RECORD_KIND)?
        } else {
            directory::check_unused(dir, RECORD_FILE)?;
            Record { terms, member: member.into(), seen: Vec::new() }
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
            let id = entry.id();
            match entry_of(&record.seen, id) {
                Some(seen) => ensure!(
                    seen == entry,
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

    fn create_entry(&self, member: &Member, dir: &Path) -> anyhow::Result<Entry> {
        let (founder, terms) = (self.plan.create_founder(member, dir)?, self.plan.terms());
        let key = |purpose: &str| keyfile::read_signing_key(&member_key(dir, &member.id, purpose));
        let recipient = Recipient::new(&key("admin")?, &terms);
        let mut entry = Entry { founder, recipient, signature: [0; 64] };
        entry.signature = key("root")?.sign(entry.digest(&terms).as_bytes());
        Ok(entry)
    }

    /// Generates the lookup key and encrypts it to all members. A member that completes a second copy of the draft
    /// uses the key that its nodes already have.
    fn seal(&self, own: &Entry, channel: &Hash, dir: &Path) -> anyhow::Result<SealedKey> {
        let nodes = own.founder.nodes.iter();
        let mut files = nodes.map(|node| node_dir(dir, node.id).join("keys/lookup.key"));
        let lookup_key = match files.find(|file| file.exists()) {
            Some(file) => keyfile::read(&file)?,
            None => Zeroizing::new(keyfile::random::<32>()),
        };
        let root = keyfile::read_signing_key(&member_key(dir, own.id(), "root"))?;
        SealedKey::new(&lookup_key, self.entries.iter().map(|it| &it.recipient), &root, channel)
    }
}

#[cfg(test)]
mod tests;
