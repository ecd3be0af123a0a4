//! `precinto network request`: the keys of a new member or node, and its request to join a running
//! network.

use std::{
    net::SocketAddr,
    path::{Path, PathBuf},
    slice,
};

use anyhow::{Context, ensure};
use minicbor::{Decode, Encode};
use precinto_protocol::{
    genesis::{Genesis, is_member_id},
    governance::{Action, Applicant, Configuration, NewNode},
    hash::Hash,
    identity::{MemberId, NodeId},
    keys::verify_signature,
    registry::{FIRST_ROOT_SIGNER, Member, NodeRole},
};
use precinto_server::{
    genesis::{GENESIS_FILE, read_genesis},
    network_config::{NodeEntry, default_listen_address},
};

use super::{
    directory::{self, member_key_file},
    envelope::Recipient,
    handover,
    keys::{check_addresses, read_or_create_key},
    offline::{KeyOptions, SuppliedKeys, check_keys},
};
use crate::member_key::{KeyArgument, MemberKey};

/// The kind of handover file that holds a request.
const KIND: &str = "request to join";

/// The options that describe the joining member and node.
#[derive(Debug, clap::Args)]
pub struct RequestOptions {
    /// The network's genesis.cbor, obtained from a member
    #[arg(long, value_name = "FILE")]
    pub genesis: PathBuf,
    /// Id of your member
    #[arg(long, value_name = "ID")]
    pub member: MemberId,
    /// Official name of a new member; omit it to add a node to an existing member
    #[arg(long, requires = "country", value_name = "TEXT")]
    pub name: Option<String>,
    /// ISO 3166-1 alpha-2 code of a new member
    #[arg(long, requires = "name", value_name = "CC")]
    pub country: Option<String>,
    /// Number of the new node; must be higher than every node number that the network has ever had
    #[arg(long)]
    pub node: NodeId,
    /// Role of the new node: voter or learner
    #[arg(long, value_parser = parse_role)]
    pub role: NodeRole,
    /// Address at which peers reach the node; may be repeated
    #[arg(long, required = true, value_name = "HOST:PORT")]
    pub address: Vec<String>,
    /// Address on which the node listens for peers; default: the first --address, or its port on
    /// all interfaces if it has a host name other than localhost
    #[arg(long, value_name = "IP:PORT")]
    pub listen: Option<SocketAddr>,
    /// Address on which the node listens for clients
    #[arg(long, value_name = "IP:PORT")]
    pub api: SocketAddr,
    #[command(flatten)]
    #[allow(missing_docs, reason = "a doc comment here would become the command's help")]
    pub keys: KeyOptions,
}

fn parse_role(text: &str) -> Result<NodeRole, &'static str> {
    match text {
        "voter" => Ok(NodeRole::Voter),
        "learner" => Ok(NodeRole::Learner),
        _ => Err("expected voter or learner"),
    }
}

impl RequestOptions {
    /// Checks the options against the genesis; the proposal later checks the request against the
    /// current configuration. Returns the new member, if there is one, without its root key.
    fn check(&self, genesis: &Genesis) -> anyhow::Result<Option<Member>> {
        let id = &self.member;
        let node = self.node;
        ensure!(
            is_member_id(id),
            "--member {id:?}: use 1 to 16 lower-case letters, digits and hyphens"
        );
        let highest_id = genesis.nodes.iter().map(|it| it.id).max().unwrap_or(0);
        ensure!(
            node > highest_id && node < FIRST_ROOT_SIGNER,
            "--node {node}: the number must be above {highest_id} and below {FIRST_ROOT_SIGNER}"
        );
        check_addresses(&self.address, [])?;
        let Some((name, country)) = self.name.clone().zip(self.country.clone()) else {
            return Ok(None);
        };
        let before = Configuration::of_genesis(genesis);
        ensure!(
            before.member(id).is_none(),
            "{id} is a founding member: omit --name and --country to add a node to it"
        );
        let member = Member { id: id.clone(), name, country, root_key: [0; 32] };
        let mut after = before.clone();
        after.members.push(member.clone());
        // Report only the problems that mention the new member. Comparing the problems before and
        // after would not work, because the text of an old problem can include the member count.
        let prefix = format!("member {id}:");
        let problems: Vec<_> =
            after.problems().into_iter().filter(|it| it.starts_with(&prefix)).collect();
        ensure!(problems.is_empty(), "{}", problems.join("; "));
        Ok(Some(member))
    }
}

/// A request to register a node, and also its member if that member is new. It contains only public
/// data.
#[derive(Encode, Decode)]
pub struct Request {
    #[n(0)]
    pub(super) channel: Hash,
    #[n(1)]
    pub(super) node: NewNode,
    /// The public key to which the welcome file's lookup key will be encrypted. Signed by the
    /// node's identity key.
    #[n(2)]
    pub(super) recipient: Recipient,
    #[n(3)]
    applicant: Option<Applicant>,
}

impl Request {
    /// Creates the keys in the network directory `dir`, and writes the request to `file`, which
    /// must not exist. If the request is repeated before the node has joined, the same keys are
    /// used.
    pub fn create(options: &RequestOptions, dir: &Path, file: &Path) -> anyhow::Result<Request> {
        ensure!(!file.exists(), "{} already exists", file.display());
        let genesis = read_genesis(&options.genesis)?;
        let channel = genesis.hash();
        let member = options.check(&genesis)?;
        let supplied = options.keys.supplied_keys()?;
        ensure!(
            member.is_some() || supplied.is_none(),
            "--root-key and --admin-key apply only to a new member"
        );
        if dir.join(GENESIS_FILE).exists() {
            ensure!(
                read_genesis(&dir.join(GENESIS_FILE))?.hash() == channel,
                "{} belongs to another network: choose another --dir",
                dir.display()
            );
        } else {
            directory::check_unused(dir, GENESIS_FILE)?;
        }
        let p2p = options.listen.or_else(|| default_listen_address(&options.address[0]));
        let entry = NodeEntry {
            id: options.node,
            member: options.member.clone(),
            role: options.role,
            addresses: options.address.clone(),
            p2p: p2p.context("--listen is required")?,
            api: options.api,
        };
        directory::write_genesis(dir, &genesis)?;
        let keys = directory::prepare_node(dir, &entry, options.keys.key_source.as_ref())?;
        // The id 0 means that the new node replaces no other node.
        let request = keys.registration(entry.id, 0, entry.addresses, &channel);
        let node = NewNode { member: entry.member, role: entry.role, request };
        let applicant = member
            .map(|member| create_applicant(member, supplied, &node, &channel, dir))
            .transpose()?;
        let recipient = Recipient::new(&keys.identity, &channel);
        let request = Request { channel, node, recipient, applicant };
        handover::write(file, KIND, &request)?;
        Ok(request)
    }

    /// Reads a request and verifies its signatures.
    pub fn read(file: &Path) -> anyhow::Result<Request> {
        let request: Request = handover::read(file, KIND)?;
        ensure!(
            !request.is_unsigned(),
            "{} is not signed yet: its member must run `precinto network sign`",
            file.display()
        );
        request.verify(file)?;
        Ok(request)
    }

    /// Reads a request that awaits the signatures of its member's root and admin keys.
    pub fn read_unsigned(file: &Path) -> anyhow::Result<Request> {
        let request: Request = handover::read(file, KIND)?;
        ensure!(
            request.is_unsigned(),
            "{} is signed already, or needs no signature",
            file.display()
        );
        Ok(request)
    }

    /// Whether the request awaits the signatures of its member's root and admin keys.
    pub fn is_unsigned(&self) -> bool {
        self.applicant.as_ref().is_some_and(|it| it.root_signature == [0; 64])
    }

    /// Signs the request with the root key and the admin key, and writes it to `file`.
    pub fn sign(&mut self, file: &Path, keys: [&MemberKey; 2]) -> anyhow::Result<()> {
        sign_applicant(
            self.applicant.as_mut().context("the request needs no signature")?,
            keys,
            &self.channel,
        )?;
        self.verify(file)?;
        handover::write(file, KIND, &*self)
    }

    fn verify(&self, file: &Path) -> anyhow::Result<()> {
        // `node.request.successor` is the joining node, although that node replaces no other.
        let Request { channel, node, recipient, applicant } = self;
        let error_context = || format!("{} is not a valid request", file.display());
        node.verify(channel, &verify_signature).with_context(error_context)?;
        if let Some(applicant) = applicant {
            applicant.verify(channel, &verify_signature).with_context(error_context)?;
            let lists_only_this_node = applicant.nodes.as_slice() == slice::from_ref(node);
            ensure!(lists_only_this_node, "{}: the member did not sign this node", error_context());
        }
        ensure!(
            recipient.is_signed_by(&node.request.successor.identity_key, channel),
            "{}: the node did not sign the encryption key",
            error_context()
        );
        Ok(())
    }

    /// Returns the genesis hash of the network that the request is for.
    pub fn channel(&self) -> Hash {
        self.channel
    }

    /// Returns the action with which a proposal grants the request.
    pub fn action(&self) -> Action {
        match &self.applicant {
            Some(applicant) => Action::AddMember(applicant.clone()),
            None => Action::AddNode(self.node.clone()),
        }
    }
}

fn create_applicant(
    member: Member,
    supplied: Option<SuppliedKeys>,
    node: &NewNode,
    channel: &Hash,
    dir: &Path,
) -> anyhow::Result<Applicant> {
    let create = |purpose| {
        read_or_create_key(&member_key_file(dir, &member.id, purpose))
            .map(|it| KeyArgument::Secret(it.into()))
    };
    let keys = match supplied {
        Some(supplied) => supplied,
        None => SuppliedKeys([create("root")?, create("admin")?]),
    };
    let [root_key, admin_key] = keys.public_keys();
    let mut applicant = Applicant {
        member: Member { root_key, ..member },
        admin_key,
        nodes: vec![node.clone()],
        root_signature: [0; 64],
        admin_signature: [0; 64],
    };
    if let Some(keys) = keys.secret_keys() {
        sign_applicant(&mut applicant, keys, channel)?;
    }
    Ok(applicant)
}

fn sign_applicant(
    applicant: &mut Applicant,
    [root, admin]: [&MemberKey; 2],
    channel: &Hash,
) -> anyhow::Result<()> {
    check_keys([root.public(), admin.public()], [applicant.member.root_key, applicant.admin_key])?;
    let digest = applicant.digest(channel);
    applicant.root_signature = root.sign(digest.as_bytes())?;
    applicant.admin_signature = admin.sign(digest.as_bytes())?;
    Ok(())
}
