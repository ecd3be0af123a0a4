//! Configuration of one node: `node.toml` in the node's directory.

mod access;
mod channel;
mod member;
mod permissions;
mod vault;

use std::{
    collections::BTreeSet,
    net::{IpAddr, SocketAddr},
    path::{Path, PathBuf},
    time::Duration,
};

use precinto_api::{SsoSettings, TlsFiles};
use precinto_consensus::Timing;
use precinto_member::accounts::SessionLimits;
use precinto_protocol::{genesis::is_member_id, identity::NodeId, keys::SigningKey};
use precinto_records::{FILEABLE_TYPES, RecordType};
use toml::Table;
use zeroize::Zeroizing;

use crate::{
    fields::{Fields, Problems},
    key_check::KeyCheck,
    logging::{LogFormat, LogLevel},
    node::{Quota, WitnessAddress, endorse::Rules},
    secrets::Secrets,
    vault_key::VaultKey,
};
pub use channel::{parent_node_dir, read_layered_settings};

/// Name of the configuration file in a node's directory.
pub const NODE_FILE: &str = "node.toml";

/// The accounts file, in a node's directory. The running node manages this file.
pub const USERS_FILE: &str = "users.json";

/// Directory of the audit trail in a node's directory.
pub const AUDIT_DIRECTORY: &str = "audit";
/// Subdirectory of a node or a channel that holds watch lists and saved import mappings. The
/// running node manages it.
pub const SAVED_DIRECTORY: &str = "saved";

/// The webhooks file, in a node's directory. The running node manages this file.
pub const WEBHOOKS_FILE: &str = "webhooks.json";

/// Key file in a node's directory. The pseudonyms of single sign-on accounts are derived from this
/// key.
pub const SSO_KEY_FILE: &str = "sso.key";

/// Directory of the private records in a node's directory.
pub const VAULT_DIRECTORY: &str = "vault";

/// Directory of the additional channels in a node's directory, with one subdirectory per channel;
/// need not exist.
pub const CHANNELS_DIRECTORY: &str = "channels";

/// Marker file in an additional channel's directory. If the file exists, the node is leaving that
/// channel.
pub const LEAVING_FILE: &str = "LEAVING";

/// File with the newest signed note that outside witnesses cosigned, in a node's directory.
pub const WITNESSED_FILE: &str = "witnessed.note";

/// File in a node's directory that lists the peers to contact when joining the channel.
pub const CONTACTS_FILE: &str = "nodes.cbor";

/// File in a node's directory that holds the epoch in which the node joined, as a decimal number. A
/// missing file means epoch 0.
pub const EPOCH_FILE: &str = "epoch";

/// File in a node's directory with the last recovery statement that its administrator applied.
pub const RECOVERY_FILE: &str = "recovery.cbor";

/// File in a node's data directory that holds the channel's configuration. The running node keeps
/// it up to date.
pub const CONFIGURATION_FILE: &str = "configuration.cbor";
/// File in a node's data directory with the admin identities of the node's member, including
/// revoked ones.
pub const ADMINS_FILE: &str = "admins.cbor";

/// The channel that every network has. Its files are directly in the node's directory.
pub const MAIN_CHANNEL: &str = "main";

/// Whether `name` is valid for an additional channel: it follows the rule for member ids, and is
/// not `main`.
pub fn is_channel_name(name: &str) -> bool {
    is_member_id(name) && name != MAIN_CHANNEL
}

/// A node's configuration. Relative paths in `node.toml` start from the directory of that file.
#[derive(Debug, Clone)]
pub struct NodeConfig {
    /// The node's id in genesis.
    pub node: NodeId,
    /// The channel's genesis file.
    pub genesis: PathBuf,
    /// Directory of Raft log and ledger.
    pub data: PathBuf,
    /// Directory of contract modules (`<code hash>.wasm`).
    pub code: PathBuf,
    /// Directory of secret files: `identity.key`, `network.key`, `attestation.key`, `lookup.key`.
    pub keys: PathBuf,
    /// The encryption of the secret files (`key_source`).
    pub secrets: Secrets,
    /// File beside `node.toml` with the nodes that a joining node first contacts; need not exist.
    pub contacts: PathBuf,
    /// Address on which the node listens for peers.
    pub p2p: SocketAddr,
    /// Address on which the node listens for clients.
    pub api: SocketAddr,
    /// Address at which users reach the node, without a trailing slash.
    pub public_url: Option<String>,
    /// Certificate and key of the API; `None` for plain HTTP.
    pub tls: Option<TlsFiles>,
    /// Additional CA certificates that the node trusts for outbound requests.
    pub outbound_ca: Option<PathBuf>,
    /// The identity provider, if single sign-on is configured.
    pub sso: Option<SsoSettings>,
    /// Raft's time-outs.
    pub timing: Timing,
    /// File with the accounts of the administration's own staff.
    pub users: PathBuf,
    /// File with the webhooks that the node notifies.
    pub webhooks: PathBuf,
    /// Directory of the watch lists and saved import mappings.
    pub saved_dir: PathBuf,
    /// Directory of the private records.
    pub vault: PathBuf,
    /// The key that encrypts the private records (table `vault`).
    pub vault_key: VaultKey,
    /// Limits on the private records that another member may fetch (table `exchange`).
    pub quota: Quota,
    /// Directory of the additional channels; need not exist.
    pub channels: PathBuf,
    /// Directory of the audit trail.
    pub audit: PathBuf,
    /// Lifetimes of login sessions (table `sessions`).
    pub sessions: SessionLimits,
    /// Address of the reverse proxy whose `X-Forwarded-For` is trusted (`trusted_proxy`).
    pub trusted_proxy: Option<IpAddr>,
    /// Format of log lines.
    pub log_format: LogFormat,
    /// The log filter.
    pub log_level: LogLevel,
    /// Grace period after the node loses its quorum. After this period, responses are marked as
    /// stale.
    pub cut_off_max_age: Duration,
    /// The age at which a backup is overdue.
    pub backup_max_age: Option<Duration>,
    /// Free space to reserve on each disk, in bytes.
    pub disk_reserve_bytes: u64,
    /// Whether clients on this machine may read `/metrics` without a token.
    pub metrics_open_on_loopback: bool,
    /// Whether anybody may read the transparency log (`/tlog/`) without an account.
    pub tlog_open: bool,
    /// Outside witnesses that cosign checkpoints.
    pub witnesses: Vec<WitnessAddress>,
    /// File with the newest signed note that the witnesses cosigned; need not exist.
    pub witnessed_note_file: PathBuf,
    /// Rules for the calls that the node refuses to endorse.
    pub endorsement: Rules,
    /// Record types whose changes need four-eyes approval within the member.
    pub approval: BTreeSet<RecordType>,
    /// Names of the settings in which an additional channel is less strict than the main channel.
    pub weaker_settings: Vec<&'static str>,
}

/// The files that the directory `keys` can contain.
const KEY_FILES: [&str; 8] = [
    "identity.key",
    "network.key",
    "attestation.key",
    "lookup.key",
    "vault.key",
    "vault.key.before",
    "vault.key.next",
    "record-ids.key",
];

/// Bytes per MiB.
const MIB: u64 = 1024 * 1024;

/// Minimum free disk space to reserve, in MiB. The databases buffer this amount in memory, and may
/// have to flush all of it at one time.
const MIN_RESERVE_MIB: u64 = 64;

impl NodeConfig {
    /// Reads and checks `file`.
    ///
    /// # Errors
    /// All validation errors of the file, reported together.
    pub fn read(file: &Path) -> Result<NodeConfig, Problems> {
        let base = file.parent().unwrap_or(Path::new("."));
        let main_config =
            parent_node_dir(base).map(|it| NodeConfig::read(&it.join(NODE_FILE))).transpose()?;
        let config =
            Self::from_settings(read_layered_settings(file)?.table, base).map_err(|problems| {
                Problems::check(file, problems)
                    .expect_err("invalid settings yield at least one problem")
            })?;
        Ok(match main_config {
            Some(main_config) => config.with_process_settings(&main_config),
            None => config,
        })
    }

    /// Reads the key file `name` in the directory `keys`.
    ///
    /// # Errors
    /// If the file is unusable, or `key_source` does not supply its key.
    pub fn key(&self, name: &str) -> anyhow::Result<Zeroizing<[u8; 32]>> {
        self.secrets.read(&self.keys.join(name))
    }

    /// Reads a signing key in the directory `keys`.
    ///
    /// # Errors
    /// As [`NodeConfig::key`].
    pub fn signing_key(&self, name: &str) -> anyhow::Result<SigningKey> {
        Ok(SigningKey::from_seed(&*self.key(name)?))
    }

    /// Returns this channel's secret files, omitting any that do not exist. The TLS key and the
    /// client secret for single sign-on are included only if they are inside the node's directory.
    /// A file elsewhere may be shared with other applications.
    pub fn secret_files(&self) -> Vec<PathBuf> {
        let keys = KEY_FILES.iter().map(|it| self.keys.join(it));
        let other_files = [self.webhooks.clone(), self.users.with_file_name(SSO_KEY_FILE)];
        let dir = self.users.with_file_name(".").canonicalize();
        let is_in_node_dir = |file: &PathBuf| match (&dir, file.canonicalize()) {
            (Ok(dir), Ok(real)) => real.starts_with(dir) && !file.is_symlink(),
            _ => false,
        };
        let tls = self
            .tls
            .iter()
            .map(|it| it.key.clone())
            .filter(|key| self.tls.as_ref().is_some_and(|it| it.certificate != *key));
        let sso = self.sso.iter().filter_map(|it| it.client_secret_file.clone());
        keys.chain(other_files)
            .chain(
                precinto_member::store::MemberStore::files(&self.saved_dir).into_iter().flatten(),
            )
            .filter(|it| it.exists())
            .chain(tls.chain(sso).filter(is_in_node_dir))
            .collect()
    }

    /// Returns the secrets in the node's directory that are not encrypted, although `key_source` is
    /// set.
    pub fn unencrypted_secret_files(&self) -> Vec<PathBuf> {
        self.secrets
            .unencrypted_files(self.users.parent().unwrap_or(Path::new(".")), &self.secret_files())
    }

    /// Returns the URL at which a client on this machine reaches the API. With TLS, this is the
    /// public URL if one is set, because the certificate is valid for that name.
    pub fn url(&self) -> String {
        match (&self.tls, &self.public_url) {
            (None, _) => format!("http://{}", self.api),
            (Some(_), Some(url)) => url.clone(),
            (Some(_), None) => format!("https://{}", self.api),
        }
    }

    fn from_settings(settings: Table, base: &Path) -> Result<NodeConfig, Vec<String>> {
        let mut problems = Vec::new();
        let mut fields = Fields::new(settings, "", &mut problems);
        let node = fields.number("node", 1);
        let mut path = |name| fields.text(name).map(|text| base.join(text));
        let genesis = path("genesis");
        let data = path("data");
        let code = path("code");
        let keys = path("keys");
        let p2p = fields.parsed("p2p");
        let api = fields.parsed("api");
        let secrets = fields.parsed("key_source").map(Secrets::new);
        let sections = [
            "sessions",
            "endorsement",
            "records",
            "vault",
            "exchange",
            "log",
            "disk",
            "metrics",
            "tlog",
        ]
        .map(|name| fields.table(name).unwrap_or_default());
        let [tls, outbound, sso, raft] =
            ["tls", "outbound", "sso", "raft"].map(|name| fields.table(name).unwrap_or_default());
        let [cut_off, backup] =
            ["cut_off", "backup"].map(|name| fields.table(name).unwrap_or_default());
        let trusted_proxy = trusted_proxy(&mut fields);
        let public_url = access::public_url(&mut fields);
        fields.finish();
        let tls = access::tls(Fields::new(tls, "tls", &mut problems), base);
        let outbound_ca =
            access::outbound_ca(Fields::new(outbound, "outbound", &mut problems), base);
        let sso = access::sso(Fields::new(sso, "sso", &mut problems), base, public_url.as_deref());
        let timing = timing(Fields::new(raft, "raft", &mut problems));
        let [sessions, endorsement, records, vault, exchange, log, disk, metrics, tlog] = sections;
        let sessions = session_limits(Fields::new(sessions, "sessions", &mut problems));
        let vault_key = vault::vault_key(Fields::new(vault, "vault", &mut problems));
        let quota = quota(Fields::new(exchange, "exchange", &mut problems));
        let mut fields = Fields::new(log, "log", &mut problems);
        let log_format = fields.parsed("format");
        let log_level = fields.parsed("level");
        fields.finish();
        let mut fields = Fields::new(disk, "disk", &mut problems);
        let reserve_mib = fields.number("reserve_mib", MIN_RESERVE_MIB);
        fields.finish();
        let mut fields = Fields::new(cut_off, "cut_off", &mut problems);
        let cut_off_max_age = fields.number("max_age_seconds", 0).map(Duration::from_secs);
        fields.finish();
        let mut fields = Fields::new(backup, "backup", &mut problems);
        let backup_hours = fields.number("max_age_hours", 0);
        fields.finish();
        let mut fields = Fields::new(metrics, "metrics", &mut problems);
        let open_on_loopback = fields.flag("open_on_loopback");
        fields.finish();
        let mut fields = Fields::new(tlog, "tlog", &mut problems);
        let tlog_open = fields.flag("open");
        let witnesses = fields.parsed_list("witnesses");
        fields.finish();
        let endorsement = Rules::read(endorsement, &mut problems);
        let approval = approval(Fields::new(records, "records", &mut problems));
        let config = (|| {
            let check = KeyCheck { keys: keys.clone()?, data: data.clone()? };
            let secrets = secrets?.with_key_check(check);
            Some(NodeConfig {
                node: node?,
                genesis: genesis?,
                data: data?,
                code: code?,
                vault_key: VaultKey { keys: keys.clone()?, secrets: secrets.clone(), ..vault_key? },
                secrets,
                keys: keys?,
                quota: quota?,
                contacts: base.join(CONTACTS_FILE),
                p2p: p2p?,
                api: api?,
                public_url,
                tls,
                outbound_ca,
                sso,
                timing: timing?,
                users: base.join(USERS_FILE),
                webhooks: base.join(WEBHOOKS_FILE),
                saved_dir: base.join(SAVED_DIRECTORY),
                vault: base.join(VAULT_DIRECTORY),
                channels: base.join(CHANNELS_DIRECTORY),
                audit: base.join(AUDIT_DIRECTORY),
                sessions: sessions?,
                trusted_proxy: trusted_proxy?,
                log_format: log_format?,
                log_level: log_level?,
                cut_off_max_age: cut_off_max_age?,
                backup_max_age: Some(Duration::from_secs(backup_hours?.saturating_mul(3600)))
                    .filter(|it| !it.is_zero()),
                disk_reserve_bytes: reserve_mib?.saturating_mul(MIB),
                metrics_open_on_loopback: open_on_loopback?,
                tlog_open: tlog_open?,
                witnesses,
                witnessed_note_file: base.join(WITNESSED_FILE),
                endorsement,
                approval,
                weaker_settings: Vec::new(),
            })
        })();
        config.filter(|_| problems.is_empty()).ok_or(problems)
    }
}

/// Returns the effective configuration of `file`, with the meaning and origin of each setting.
///
/// # Errors
/// As [`NodeConfig::read`].
pub fn explain(file: &Path) -> Result<String, Problems> {
    NodeConfig::read(file)?;
    Ok(read_layered_settings(file)?.explain(NODE_FILE))
}

fn session_limits(mut fields: Fields<'_>) -> Option<SessionLimits> {
    let mut minutes = |name| Some(Duration::from_secs(fields.number(name, 1)?.saturating_mul(60)));
    let idle = minutes("idle_minutes");
    let absolute = minutes("minutes");
    fields.finish();
    Some(SessionLimits { idle: idle?, absolute: absolute? })
}

fn timing(mut fields: Fields<'_>) -> Option<Timing> {
    let values = fields.number("heartbeat_ms", 1).zip(fields.number("election_timeout_ms", 1));
    let timing = values.and_then(|(heartbeat, election)| {
        let timing = Timing::from_millis(heartbeat, election);
        let invalid_field = match heartbeat.is_multiple_of(precinto_consensus::settings::TICK_MS) {
            true => "election_timeout_ms",
            false => "heartbeat_ms",
        };
        timing.map_err(|error| fields.add_problem(invalid_field, error)).ok()
    });
    fields.finish();
    timing
}

/// Reads the record types that need four-eyes approval. Each must be in `FILEABLE_TYPES`.
fn approval(mut fields: Fields<'_>) -> BTreeSet<RecordType> {
    let types: Vec<RecordType> = fields.parsed_list("approval");
    for unsupported_type in types.iter().filter(|it| !FILEABLE_TYPES.contains(it)) {
        fields.add_problem(
            "approval",
            format_args!("records of type {unsupported_type} are not filed at a node"),
        );
    }
    fields.finish();
    types.into_iter().collect()
}

fn quota(mut fields: Fields<'_>) -> Option<Quota> {
    let records = fields.number("member_records_per_hour", 1);
    let mib = fields.number("member_mib_per_hour", 1);
    fields.finish();
    Some(Quota { records: records?, bytes: mib?.saturating_mul(MIB) })
}

/// Reads `trusted_proxy`. Returns `Some(None)` for an empty string, and `None` for an invalid
/// value.
fn trusted_proxy(fields: &mut Fields<'_>) -> Option<Option<IpAddr>> {
    let text = fields.text("trusted_proxy")?;
    if text.is_empty() {
        return Some(None);
    }
    match text.parse() {
        Ok(address) => Some(Some(address)),
        Err(error) => {
            fields.add_problem("trusted_proxy", format_args!("{text:?}: {error}"));
            None
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::{fields::damage::mutated, settings::Layered};

    impl NodeConfig {
        pub(super) fn parse(text: &str, base: &Path) -> Result<NodeConfig, Vec<String>> {
            let table = text.parse().map_err(|it: toml::de::Error| vec![it.to_string()])?;
            NodeConfig::from_settings(Layered::new(table, None).table, base)
        }
    }

    pub(super) const GOOD: &str = r#"
        node = 1
        genesis = "genesis.cbor"
        data = "data"
        code = "code"
        keys = "keys"
        p2p = "127.0.0.1:7701"
        api = "127.0.0.1:8701"
    "#;

    proptest! {
        /// An invalid file causes a reported error, never a panic.
        #[test]
        fn a_mutated_file_is_parsed_or_reports_errors(text in mutated(&every_setting())) {
            if let Err(problems) = NodeConfig::parse(&text, Path::new("/x")) {
                prop_assert!(!problems.is_empty());
            }
        }
    }

    fn every_setting() -> String {
        let tables = "trusted_proxy = \"127.0.0.1\"\n[sessions]\nidle_minutes = 5\nminutes = 60\n[log]\n\
                      format = \"json\"\nlevel = \"info\"\n[disk]\nreserve_mib = 64\n[metrics]\n\
                      open_on_loopback = true\n[endorsement]\nrefuse = [\"aeo.annul\"]\n[tlog]\nopen = true\n\
                      [records]\napproval = [\"aeo\"]\n[vault]\nkey = \"program kms get\"\nkey_before = \"file\"\n[exchange]\n\
                      member_records_per_hour = 5\nmember_mib_per_hour = 5\n";
        let access = "[tls]\ncertificate = \"a\"\nkey = \"b\"\n[sso]\nissuer = \"https://id.example\"\nclient_id = \"c\"\n\
                      roles = { staff = [\"officer\"] }\n[raft]\nelection_timeout_ms = 2000\n";
        format!("{GOOD}\npublic_url = \"https://node.example\"\n{tables}{access}")
    }

    #[test]
    fn a_good_file_is_read() {
        let config = NodeConfig::parse(GOOD, Path::new("/x")).unwrap();
        assert_eq!(config.data, Path::new("/x/data"));
        assert_eq!(config.api.port(), 8701);
        assert_eq!(config.users, Path::new("/x/users.json"));
        assert_eq!((config.sessions, config.trusted_proxy), (SessionLimits::default(), None));
        let more = format!("{GOOD}\ntrusted_proxy = \"127.0.0.1\"\n[sessions]\nidle_minutes = 5");
        let config = NodeConfig::parse(&more, Path::new("/x")).unwrap();
        assert_eq!(config.sessions.idle, Duration::from_secs(300));
        assert!(config.trusted_proxy.is_some_and(|proxy| proxy.is_loopback()));
    }

    #[test]
    fn omitted_settings_get_their_defaults() {
        let config = NodeConfig::parse(GOOD, Path::new("")).unwrap();
        assert_eq!((config.log_format, config.disk_reserve_bytes), (LogFormat::Text, 256 * MIB));
        let text = GOOD.to_owned() + "[disk]\nreserve_mib = 64\n[log]\nformat = \"json\"\n";
        let config = NodeConfig::parse(&text, Path::new("")).unwrap();
        assert_eq!((config.log_format, config.disk_reserve_bytes), (LogFormat::Json, 64 * MIB));
    }

    #[test]
    fn errors_in_tables_name_the_path_of_the_setting() {
        let bad = "[log]\nformat = \"xml\"\nlevel = \"loud=very\"\nlevle = 1\n[disk]\nreserve_mib = 1\n\
                   [metrics]\nopen_on_loopback = \"yes\"\n";
        let problems = NodeConfig::parse(&(GOOD.to_owned() + bad), Path::new("")).unwrap_err();
        let prefixes = [
            "log.format: \"xml\"",
            "log.level: \"loud=very\"",
            "log.levle: unknown field; did you mean `level`?",
            "disk.reserve_mib: expected a number of at least 64",
            "metrics.open_on_loopback: expected true or false",
        ];
        assert_eq!(problems.len(), prefixes.len(), "{problems:?}");
        for (problem, prefix) in problems.iter().zip(prefixes) {
            assert!(problem.starts_with(prefix), "{problem}");
        }
    }

    #[test]
    fn raft_time_outs_are_read_and_checked() {
        let read = |raft: &str| {
            NodeConfig::parse(&format!("{GOOD}\n[raft]\n{raft}"), Path::new("")).map(|it| it.timing)
        };
        assert_eq!(read(""), Ok(Timing::default()));
        assert_eq!(read("election_timeout_ms = 3000").ok(), Timing::from_millis(100, 3000).ok());
        assert!(read("heartbeat_ms = 1000").unwrap_err()[0].starts_with("raft."));
        assert!(read("heartbeat_ms = 70").unwrap_err()[0].starts_with("raft.heartbeat_ms"));
    }

    #[test]
    fn each_invalid_setting_is_reported_separately() {
        let bad = GOOD.replace("node = 1", "node = 0").replace("127.0.0.1:8701", "localhost")
            + "[sessions]\nminutes = 0";
        let problems = NodeConfig::parse(&bad, Path::new("")).unwrap_err();
        assert_eq!(problems.len(), 3, "{problems:?}");
        assert!(problems[0].starts_with("node: expected a number"));
        assert!(problems[1].starts_with("api: \"localhost\""));
        assert!(problems[2].starts_with("sessions.minutes: expected"), "{}", problems[2]);
    }

    #[test]
    fn invalid_endorsement_rules_are_reported() {
        let rules = "[endorsement]\nrefuse = [\"aeo.annul\", \"aeo\", 3]\nallow = []\n";
        let problems = NodeConfig::parse(&(GOOD.to_owned() + rules), Path::new("")).unwrap_err();
        assert_eq!(problems.len(), 3, "{problems:?}");
        assert!(problems[0].starts_with("endorsement.refuse[1]: \"aeo\": expected contract"));
        assert_eq!(problems[1], "endorsement.refuse[2]: expected a string");
        assert_eq!(problems[2], "endorsement.allow: unknown field");
    }

    #[test]
    fn approval_accepts_only_record_types_that_can_be_filed() {
        let read = |types: &str| {
            let text = format!("{GOOD}\n[records]\napproval = [{types}]\n");
            NodeConfig::parse(&text, Path::new("")).map(|config| config.approval)
        };
        assert_eq!(read("\"control-result\""), Ok([RecordType::ControlResult].into()));
        let problems = read("\"model\", \"result\"").unwrap_err();
        assert!(problems[0].starts_with("records.approval[1]: \"result\""), "{problems:?}");
        assert!(problems[1].contains("model are not filed"), "{problems:?}");
    }

    #[test]
    fn missing_and_unknown_fields_are_named() {
        let bad = GOOD.replace("data = ", "date = ");
        let problems = NodeConfig::parse(&bad, Path::new("")).unwrap_err();
        assert_eq!(problems, ["data: missing", "date: unknown field; did you mean `data`?"]);
    }
}
