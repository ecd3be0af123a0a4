//! `precinto identity`: the keys of a member.

mod revoke;
mod rotate;

use std::path::PathBuf;

use clap::{Args, Subcommand};
use precinto_admin::member_key::{KeyArgument, MemberKey};
use precinto_client::{
    Client, Consistency,
    types::{NodeStatus, TransactionAnswer},
};
use precinto_protocol::{
    aeo::DAY_MS,
    cbor,
    governance::{self, Enrol, IdentitiesQuery, IdentityPage},
    hash::Hash,
    identity::{KeyId, Role},
    registry::{Identity, IdentityStatus, NO_END_MS},
};
use precinto_server::genesis::read_genesis;
use serde::Serialize;

use super::{channel::reach, key::report_location, network::print_as_of, tx};
use crate::{
    exit::Failure,
    named::EnumParser,
    output::{self, Table, received::Received},
    statement,
    target::{Target, TargetArgs},
};

/// Number of identities per query; the contract's maximum.
const PAGE_SIZE: u32 = 100;

/// Minimum length of an abbreviated key id, in hexadecimal characters.
const MIN_PREFIX_CHARS: usize = 8;

/// The subcommands of `precinto identity`.
#[derive(Debug, Subcommand)]
pub enum IdentityCommand {
    /// List a member's keys, with their roles and validity
    List {
        /// Member whose keys to list; default: the target node's member
        #[arg(long)]
        member: Option<String>,
    },
    /// Show a key
    Show {
        /// Id of the key, or at least its first 8 characters
        key: String,
        /// Member that owns the key; default: the target node's member
        #[arg(long)]
        member: Option<String>,
    },
    /// Enrol a new key that may sign for your member in one channel
    Enrol {
        #[command(flatten)]
        #[allow(missing_docs, reason = "a doc comment here would become the command's help")]
        key: NewKey,
        /// Role of the key; may be repeated
        #[arg(long = "role", required = true, value_parser = EnumParser(&ASSIGNABLE_ROLES, Role::name))]
        roles: Vec<Role>,
        #[command(flatten)]
        #[allow(missing_docs, reason = "a doc comment here would become the command's help")]
        admin: Admin,
    },
    /// Prove possession of a key that was created elsewhere; prints the public key and the proof
    /// for `enrol` and `rotate`
    Prove {
        /// Key file or PKCS#11 URI
        key: PathBuf,
        /// The channel's genesis.cbor, to sign offline; default: the target node's channel
        #[arg(long, value_name = "FILE", requires = "member")]
        genesis: Option<PathBuf>,
        /// Your member's id, to sign offline
        #[arg(long, value_name = "ID", requires = "genesis")]
        member: Option<String>,
    },
    /// Replace a key with a new key that has the same roles. Applies to each of the node's channels
    /// that accepts the old key; both keys are valid during an overlap period
    Rotate {
        /// Id of the old key, or at least its first 8 characters
        old: String,
        #[command(flatten)]
        #[allow(missing_docs, reason = "a doc comment here would become the command's help")]
        key: NewKey,
        /// Number of days for which the old key stays valid
        #[arg(long, default_value_t = 7)]
        overlap_days: u32,
        #[command(flatten)]
        #[allow(missing_docs, reason = "a doc comment here would become the command's help")]
        admin: Admin,
    },
    /// Revoke a key immediately and permanently, in all channels of the node. If --channel selects
    /// a channel other than `main`, revoke the key only in that channel
    Revoke {
        /// Id of the key, or at least its first 8 characters
        key: String,
        /// Reason for the revocation: a short code of lower-case letters, digits and hyphens
        #[arg(long)]
        reason: String,
        #[command(flatten)]
        #[allow(missing_docs, reason = "a doc comment here would become the command's help")]
        admin: Admin,
    },
}

/// The roles that a member can assign to its keys. Keys of nodes are managed through governance.
const ASSIGNABLE_ROLES: [Role; 7] = [
    Role::Admin,
    Role::Officer,
    Role::Supervisor,
    Role::Inspector,
    Role::Annotator,
    Role::Analyst,
    Role::Auditor,
];

/// Options that specify the key to enrol.
#[derive(Debug, Args)]
pub struct NewKey {
    /// Deprecated: use `key create` and --key. Key file or PKCS#11 URI to create; an admin key's
    /// file gets a passphrase if --admin-key is itself protected
    #[arg(long, value_name = "FILE", conflicts_with_all = ["public_key", "proof"])]
    #[arg(hide = crate::help::hides_deprecated())]
    new_key: Option<PathBuf>,
    /// New key from `precinto key create`: its file or PKCS#11 URI, or its public file with --proof
    #[arg(long, value_name = "FILE", conflicts_with_all = ["new_key", "public_key"])]
    #[arg(required_unless_present_any = ["new_key", "public_key"])]
    key: Option<PathBuf>,
    /// Public key of a new key that was created elsewhere: 64 hexadecimal characters
    #[arg(long, value_name = "HEX", requires = "proof")]
    public_key: Option<String>,
    /// Proof of possession that `precinto identity prove` printed on the machine with the key: 128
    /// hexadecimal characters
    #[arg(long, value_name = "HEX")]
    proof: Option<String>,
}

/// The admin key that signs a change, and the validity period of a new key.
#[derive(Debug, Args)]
pub struct Admin {
    /// Key file or PKCS#11 URI of an admin of the member; default: the admin key that
    /// `network init` created
    #[arg(long, value_name = "FILE")]
    admin_key: Option<PathBuf>,
    /// Number of days for which a new key is valid
    #[arg(long, default_value_t = 365, value_parser = clap::value_parser!(u32).range(1..))]
    valid_days: u32,
}

/// A key's fields in the output.
#[derive(Serialize)]
struct IdentityView {
    key_id: String,
    member: String,
    roles: Vec<&'static str>,
    public_key: String,
    valid_from_ms: u64,
    valid_until_ms: u64,
    status: &'static str,
}

/// Runs an `identity` subcommand.
pub async fn run(command: IdentityCommand, target: &TargetArgs, json: bool) -> anyhow::Result<()> {
    if let IdentityCommand::Prove { key, genesis: Some(genesis), member: Some(member) } = &command {
        let channel = read_genesis(genesis)?.hash();
        print_proof(&ProvenKey::prove(&MemberKey::open(key)?, &channel, member)?, json);
        return Ok(());
    }
    let target = Target::from_args(target)?;
    let client = target.client()?;
    match command {
        IdentityCommand::List { member } => {
            let member = member_or_own(&client, member).await?;
            list(&client, &member, json).await
        }
        IdentityCommand::Show { key, member } => {
            let member = member_or_own(&client, member).await?;
            let identity = find_identity(&client, &member, &key).await?;
            show(&identity, client.status().await?.as_of.time_ms, json);
            Ok(())
        }
        IdentityCommand::Prove { key, .. } => {
            let status = client.status().await?;
            let proven =
                ProvenKey::prove(&MemberKey::open(&key)?, &status.channel, &status.member)?;
            print_proof(&proven, json);
            Ok(())
        }
        change => submit_change(&client, change, &target, json).await,
    }
}

async fn submit_change(
    client: &Client,
    command: IdentityCommand,
    target: &Target,
    json: bool,
) -> anyhow::Result<()> {
    let status = client.status().await?;
    let now_ms = status.as_of.time_ms;
    let own_member = status.member.clone();
    let until_ms = |days: u32| now_ms + u64::from(days) * DAY_MS;
    match command {
        IdentityCommand::Enrol { key, mut roles, admin } => {
            roles.sort_unstable();
            roles.dedup();
            let valid_from_ms = now_ms;
            let valid_until_ms = until_ms(admin.valid_days);
            let admin = admin.open_key(target, &own_member)?;
            let with_passphrase = admin.is_protected() && roles.contains(&Role::Admin);
            let ProvenKey { public_key, possession } =
                key.open_or_generate(with_passphrase)?.proven_key(&status)?;
            let options: String = roles.iter().map(|it| format!(" --role {it}")).collect();
            let enrol = Enrol { public_key, roles, valid_from_ms, valid_until_ms, possession };
            let method = (governance::CONTRACT, "enrol");
            report(&statement::submit(client, &admin, method, cbor::encode(&enrol)).await?, json)?;
            reach::print_other_channel_commands(
                target,
                &format!("identity enrol --key FILE{options}"),
            )
            .await
        }
        IdentityCommand::Rotate { old, key, overlap_days, admin } => {
            let old = find_identity(client, &own_member, &old).await?;
            let valid_days = admin.valid_days;
            let admin = admin.open_key(target, &own_member)?;
            let new =
                key.open_or_generate(admin.is_protected() && old.roles.contains(&Role::Admin))?;
            let rotation = rotate::Rotation {
                old: KeyId::of(&old.public_key),
                new,
                overlap_days,
                valid_days,
                admin,
            };
            rotation.run(target, &own_member, json).await
        }
        IdentityCommand::Revoke { key, reason, admin } => {
            let admin = admin.open_key(target, &own_member)?;
            revoke::revoke(target, &own_member, (&key, reason), &admin, json).await
        }
        IdentityCommand::List { .. }
        | IdentityCommand::Show { .. }
        | IdentityCommand::Prove { .. } => Ok(()),
    }
}

fn report(response: &Received<TransactionAnswer>, json: bool) -> anyhow::Result<()> {
    tx::check_committed(response)?;
    if json {
        output::json(response);
    } else {
        let id = response.id;
        let height = response.height.unwrap_or_default();
        output::line(format_args!("committed at height {height}: transaction {id}"));
    }
    Ok(())
}

/// A public key with its proof of possession.
#[derive(Clone, Copy)]
struct ProvenKey {
    public_key: [u8; 32],
    possession: [u8; 64],
}

impl ProvenKey {
    /// Signs the proof of possession of `key`, which is valid for one channel and one member.
    fn prove(key: &MemberKey, channel: &Hash, member: &str) -> anyhow::Result<ProvenKey> {
        let public_key = key.public();
        let challenge = governance::key_possession(channel, member, &public_key);
        Ok(ProvenKey { public_key, possession: key.sign(challenge.as_bytes())? })
    }
}

/// A new key. If it is `Local`, this command has the secret key, and can sign a proof of possession
/// for any channel. If it is `Remote`, the command has only the public key, and a proof that is
/// valid for the target channel only.
enum NewKeySource {
    Local(MemberKey),
    Remote(ProvenKey),
}

impl NewKeySource {
    fn proven_key(&self, status: &NodeStatus) -> anyhow::Result<ProvenKey> {
        match self {
            NewKeySource::Local(key) => ProvenKey::prove(key, &status.channel, &status.member),
            NewKeySource::Remote(proven) => Ok(*proven),
        }
    }
}

impl NewKey {
    /// Returns the key that the options specify. With `--new-key`, generates and stores the key
    /// first.
    fn open_or_generate(&self, with_passphrase: bool) -> anyhow::Result<NewKeySource> {
        if let Some(name) = &self.new_key {
            let key = MemberKey::generate(name)?;
            key.store(name, with_passphrase)?;
            report_location(name, with_passphrase);
            return Ok(NewKeySource::Local(key));
        }
        let public_key = match self.key.as_deref().map(KeyArgument::open).transpose()? {
            None => parse_hex(self.public_key.as_deref(), "public key")?,
            Some(key) if self.proof.is_some() => key.public(),
            Some(KeyArgument::Secret(key)) => return Ok(NewKeySource::Local(key)),
            Some(KeyArgument::Public(_)) => {
                let message = "--key is a public file, so --proof is required";
                let hint = "on the machine with the key, run `precinto identity prove KEY --genesis FILE --member ID`";
                return Err(Failure::usage("invalid-key", message, hint).into());
            }
        };
        Ok(NewKeySource::Remote(ProvenKey {
            public_key,
            possession: parse_hex(self.proof.as_deref(), "proof")?,
        }))
    }
}

fn parse_hex<const N: usize>(text: Option<&str>, label: &str) -> anyhow::Result<[u8; N]> {
    let text = text.unwrap_or_default();
    let mut bytes = [0; N];
    hex::decode_to_slice(text, &mut bytes).map_err(|_| {
        let hint =
            format!("expected {N} bytes in hexadecimal, as printed by `precinto identity prove`");
        Failure::usage("invalid-key", format!("{text:?} is not a valid {label}"), hint)
    })?;
    Ok(bytes)
}

fn print_proof(proven: &ProvenKey, json: bool) {
    let key = hex::encode(proven.public_key);
    let proof = hex::encode(proven.possession);
    if json {
        output::json(&serde_json::json!({ "public_key": key, "proof": proof }));
    } else {
        output::line(format_args!("--public-key {key} --proof {proof}"));
    }
}

impl Admin {
    fn open_key(&self, target: &Target, member: &str) -> anyhow::Result<MemberKey> {
        match self.admin_key.clone().or_else(|| target.admin_key(member)) {
            Some(file) => MemberKey::open(&file),
            None => {
                let message = "this change must be signed with an admin key";
                let hint = "specify the key file with --admin-key";
                Err(Failure::usage("no-admin-key", message, hint).into())
            }
        }
    }
}

/// Returns `member` after checking that it exists, or the target node's member if it is `None`.
async fn member_or_own(client: &Client, member: Option<String>) -> anyhow::Result<String> {
    match member {
        Some(member) => crate::members::ensure_known_member(client, &member).await.map(|()| member),
        None => Ok(client.status().await?.member),
    }
}

/// Returns all keys of a member, sorted by id.
pub(crate) async fn identities(client: &Client, member: &str) -> anyhow::Result<Vec<Identity>> {
    let mut keys = Vec::new();
    let mut after = None;
    loop {
        let query = IdentitiesQuery { member: member.to_owned(), after, limit: PAGE_SIZE };
        let args = cbor::encode(&query);
        let local = Consistency::Local;
        let response = client.query(governance::CONTRACT, "identities", &args, local).await?;
        let page: IdentityPage = cbor::decode(&response.result)?;
        keys.extend(page.items);
        after = page.next;
        if after.is_none() {
            return Ok(keys);
        }
    }
}

/// Finds a member's key by its id, or by a unique prefix of its id.
async fn find_identity(client: &Client, member: &str, key: &str) -> anyhow::Result<Identity> {
    let failure = |problem: &str| {
        let hint = format!("run `precinto identity list --member {member}` to see all keys");
        Failure::failed("unknown-identity", format!("key id {key:?} of {member} {problem}"), hint)
    };
    if key.len() < MIN_PREFIX_CHARS {
        return Err(failure("is too short").into());
    }
    let mut matches = identities(client, member).await?;
    matches.retain(|it| KeyId::of(&it.public_key).to_string().starts_with(&key.to_lowercase()));
    match matches.len() {
        1 => Ok(matches.remove(0)),
        0 => Err(failure("was not found").into()),
        _ => Err(failure("matches more than one key").into()),
    }
}

async fn list(client: &Client, member: &str, json: bool) -> anyhow::Result<()> {
    let identities = identities(client, member).await?;
    let as_of = client.status().await?.as_of;
    if json {
        let views: Vec<IdentityView> = identities.iter().map(to_view).collect();
        output::json(&serde_json::json!({ "member": member, "identities": views }));
        return Ok(());
    }
    let mut table = Table::new(["KEY", "ROLES", "FROM (UTC)", "UNTIL (UTC)", "STATUS"]);
    for identity in &identities {
        let view = to_view(identity);
        table.row([
            view.key_id,
            view.roles.join("+"),
            output::time(identity.valid_from_ms),
            output::time(identity.valid_until_ms),
            describe_validity(identity, as_of.time_ms),
        ]);
    }
    output::table(&table);
    print_as_of(&as_of);
    Ok(())
}

fn show(identity: &Identity, now_ms: u64, json: bool) {
    let view = to_view(identity);
    if json {
        return output::json(&view);
    }
    let mut table = Table::new(["KEY", &view.key_id]);
    let rows = [
        ("member", view.member),
        ("roles", view.roles.join("+")),
        ("public key", view.public_key),
        ("from (UTC)", output::time(identity.valid_from_ms)),
        ("until (UTC)", output::time(identity.valid_until_ms)),
        ("status", describe_validity(identity, now_ms)),
    ];
    for (name, value) in rows {
        table.row([name.to_owned(), value]);
    }
    output::table(&table);
}

fn to_view(identity: &Identity) -> IdentityView {
    IdentityView {
        key_id: KeyId::of(&identity.public_key).to_string(),
        member: identity.member.clone(),
        roles: identity.roles.iter().map(|role| role.name()).collect(),
        public_key: hex::encode(identity.public_key),
        valid_from_ms: identity.valid_from_ms,
        valid_until_ms: identity.valid_until_ms,
        status: match identity.status {
            IdentityStatus::Active => "active",
            IdentityStatus::Revoked { .. } => "revoked",
        },
    }
}

/// Describes a key's validity at `now_ms`.
fn describe_validity(identity: &Identity, now_ms: u64) -> String {
    let days = |from: u64, to: u64| to.saturating_sub(from) / DAY_MS;
    match &identity.status {
        IdentityStatus::Revoked { at_ms, .. } => {
            format!("revoked {} days ago", days(*at_ms, now_ms))
        }
        _ if now_ms >= identity.valid_until_ms => {
            format!("expired {} days ago", days(identity.valid_until_ms, now_ms))
        }
        _ if now_ms < identity.valid_from_ms => {
            format!("begins in {} days", days(now_ms, identity.valid_from_ms))
        }
        _ if identity.valid_until_ms == NO_END_MS => "valid, no expiry".into(),
        _ => format!("valid, {} days left", days(now_ms, identity.valid_until_ms)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn validity_is_described_in_days() {
        let mut identity = Identity {
            public_key: [1; 32],
            member: "uy-dna".into(),
            roles: vec![Role::Officer],
            valid_from_ms: 10 * DAY_MS,
            valid_until_ms: 20 * DAY_MS,
            status: IdentityStatus::Active,
        };
        assert_eq!(describe_validity(&identity, 8 * DAY_MS), "begins in 2 days");
        assert_eq!(describe_validity(&identity, 10 * DAY_MS), "valid, 10 days left");
        assert_eq!(describe_validity(&identity, 20 * DAY_MS), "expired 0 days ago");
        identity.status = IdentityStatus::Revoked { at_ms: 7 * DAY_MS };
        assert_eq!(describe_validity(&identity, 10 * DAY_MS), "revoked 3 days ago");
    }
}
