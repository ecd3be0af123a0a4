//! The table of all settings of `node.toml`, each with its name, purpose and default. The parser's
//! defaults, the file that `precinto network init` writes, `precinto node config` and
//! docs/operating/CONFIGURATION.md all come from this table.
//!
//! A value in the file overrides the default. An additional channel's defaults are its node's
//! values. All errors are reported together ([`crate::fields`]).

use std::{collections::BTreeMap, fmt::Write};

use toml::{Table, Value};

/// The definition of one setting.
#[derive(Debug, Clone, Copy)]
pub struct Setting {
    /// The name, prefixed with its table (`log.format`).
    pub name: &'static str,
    /// The default value as TOML; `None` for a required setting.
    pub default: Option<&'static str>,
    /// The description, which generated files show as comment lines.
    pub about: &'static str,
}

impl Setting {
    /// Whether the setting still works, but is left out of new files and of the manual.
    fn is_deprecated(&self) -> bool {
        self.about.starts_with("Deprecated:")
    }
}

const fn required(name: &'static str, about: &'static str) -> Setting {
    Setting { name, default: None, about }
}

const fn with_default(name: &'static str, default: &'static str, about: &'static str) -> Setting {
    Setting { name, default: Some(default), about }
}

/// All settings of a node, grouped by table. Top-level settings come first.
#[rustfmt::skip]
pub const SETTINGS: &[Setting] = &[
    required("node", "Id of this node, as registered on the ledger."),
    required("genesis", "Genesis file of the channel; identical on every node."),
    required("data", "Directory of the Raft log and the ledger, preferably on a dedicated local disk.\nNever restore it from a copy: see docs/operating/DEPLOYMENT.md."),
    required("code", "Directory of the contract modules, <code hash>.wasm."),
    required("keys", "Directory of identity.key, network.key, attestation.key and lookup.key, mode 0600."),
    required("p2p", "Address and port on which to listen for peers."),
    required("api", "Address and port of the API and the explorer. Without [tls], use loopback or an address behind a TLS proxy."),
    with_default("key_source", "\"file\"", "Source of the key that encrypts all keys of the node and its channels: \"variable NAME\", or \"program PATH ARGUMENT...\",\nwhich prints 64 hexadecimal characters. With \"file\", they are plaintext. Change it with `precinto node protect-keys`."),
    with_default("public_url", "\"\"", "Address at which users reach the node, such as \"https://ledger.customs.example:8701\".\nSingle sign-on requires it, and with [tls] the option --at connects to it."),
    with_default("trusted_proxy", "\"\"", "Address of the reverse proxy whose X-Forwarded-For header is trusted; empty for none."),
    with_default("tls.certificate", "\"\"", "PEM file with the API's certificate, followed by any intermediate certificates; empty for plain HTTP.\nThe node reloads this file and the key when they change."),
    with_default("tls.key", "\"\"", "PEM file with the certificate's private key, not encrypted."),
    with_default("outbound.ca_file", "\"\"", "PEM file with CA certificates that the node trusts in addition to the system's, when it connects to\nthe identity provider, webhooks and witnesses."),
    with_default("sso.issuer", "\"\"", "Issuer URL of the OpenID Connect provider (docs/operating/SSO.md); empty for no single sign-on."),
    with_default("sso.client_id", "\"\"", "Client id under which the node is registered at the provider."),
    with_default("sso.client_secret_file", "\"\"", "File with the client secret; empty for a public client."),
    with_default("sso.name", "\"Single sign-on\"", "Name of the provider on the explorer's login page."),
    with_default("sso.scopes", "[\"profile\"]", "Scopes to request in addition to openid."),
    with_default("sso.name_claim", "\"preferred_username\"", "Claim from which a new account takes its name."),
    with_default("sso.groups_claim", "\"groups\"", "Claim that lists a person's groups; dots select a nested claim."),
    with_default("sso.reauthenticate", "false", "Whether the provider must ask for credentials at every login, also after a logout. Use it for shared desks."),
    with_default("sso.roles", "{}", "Roles of each group, such as { customs-officers = [\"officer\"] }. A person without a role cannot log in."),
    with_default("raft.heartbeat_ms", "100", "Interval between the leader's heartbeats, in milliseconds."),
    with_default("raft.election_timeout_ms", "1000", "Silence from the leader after which a voter starts an election, in milliseconds; each voter draws a value\nof up to twice this. Use at least five round trips of the slowest link, and the same value on all nodes."),
    with_default("sessions.idle_minutes", "30", "Minutes of inactivity after which a login session expires."),
    with_default("sessions.minutes", "720", "Maximum lifetime of a login session, in minutes."),
    with_default("endorsement.refuse", "[]", "Calls that this member refuses to endorse for other members: \"contract.method\" or\n\"contract.method of member\", where * matches anything. All nodes of the member apply these rules."),
    with_default("records.approval", "[]", "Record types (such as \"control-result\") that need four-eyes approval: one person files or withdraws\na record, and a different person, a supervisor, approves before anything is written to the ledger.\nAll nodes of the member apply this setting."),
    with_default("vault.key", "\"file\"", "Deprecated: key_source protects the vault key. To leave a variable or a program, set key_source,\nrename this setting to key_before, and restart the node."),
    with_default("vault.key_before", "\"\"", "Deprecated: source of the vault's previous key. Remove it once the node has started with it."),
    with_default("exchange.member_records_per_hour", "1000000", "Maximum number of records that the nodes of one other member may fetch per hour.\nFurther requests wait, and the node raises an alarm."),
    with_default("exchange.member_mib_per_hour", "32768", "Maximum MiB of records, including files, that the nodes of one other member may fetch per hour."),
    with_default("log.format", "\"text\"", "Log format: readable lines (\"text\") or one JSON object per line (\"json\").\nThe option --log-format overrides this setting."),
    with_default("log.level", "\"info,libp2p=warn,yamux=warn\"", "Log filter: a level (error, warn, info, debug, trace), or levels by module.\nThe environment variable PRECINTO_LOG overrides this setting."),
    with_default("cut_off.max_age_seconds", "0", "How long after a cut-off a check may still succeed, in seconds. Later answers are marked\nas stale, and --check fails unless the caller accepts their age."),
    with_default("backup.max_age_hours", "48", "Age of the last good backup at which the node lists the problem backup-overdue, in hours; 0 for never."),
    with_default("disk.reserve_mib", "256", "Free space to reserve on each disk that the node writes to, in MiB; with less, the node refuses writes.\nThe file `ballast` holds a quarter of the reserve, for writes in progress."),
    with_default("tlog.open", "false", "Whether anyone may read the log under /tlog/ without an account: checkpoints, hashes and every\nstatement. These reads are not recorded in the audit trail."),
    with_default("tlog.witnesses", "[]", "External witnesses that cosign checkpoints (C2SP tlog-witness): \"<verifier key> <URL>\"."),
    with_default("metrics.open_on_loopback", "true", "Whether clients on this machine may read /metrics without a token.\nA request with X-Forwarded-For, Forwarded or X-Real-IP always needs a token. Set to false behind a\nlocal proxy that adds none of these headers."),
];

/// The settings that an additional channel never inherits from its node: its identity and paths,
/// and the settings that publish its transparency log.
const PER_CHANNEL: [&str; 7] =
    ["node", "genesis", "data", "keys", "p2p", "tlog.open", "tlog.witnesses"];

/// The settings and tables that apply to the whole process. An additional channel cannot override
/// them.
pub const PROCESS_WIDE: [&str; 12] = [
    "api",
    "code",
    "key_source",
    "public_url",
    "trusted_proxy",
    "tls",
    "outbound",
    "sso",
    "sessions",
    "log",
    "backup",
    "metrics",
];

/// The origin of a setting's value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Origin {
    /// The value is set in the file itself.
    File,
    /// An additional channel inherits the value from its node's file.
    Node,
    /// [`Setting::default`].
    Default,
}

/// The settings of a file, merged with inherited values and defaults.
#[derive(Debug)]
pub struct Layered {
    /// All values, including those of unknown settings.
    pub table: Table,
    origins: BTreeMap<&'static str, Origin>,
}

impl Layered {
    /// Fills in the settings that `file` omits. An additional channel inherits them from `node`,
    /// and the rest take their defaults. If a section is not a TOML table, it is left unchanged so
    /// that the parser rejects it.
    pub fn new(mut file: Table, node: Option<&Table>) -> Layered {
        // `node` is set only for an additional channel, whose file cannot set process-wide values.
        file.retain(|name, _| node.is_none() || !PROCESS_WIDE.contains(&name));
        let mut layered = Layered { table: file, origins: BTreeMap::new() };
        for &Setting { name, default, .. } in SETTINGS {
            let inherited =
                node.filter(|_| !PER_CHANNEL.contains(&name)).and_then(|it| get(it, name));
            if get(&layered.table, name).is_some() {
                layered.origins.insert(name, Origin::File);
            } else if let Some(value) = inherited {
                layered.put(name, value.clone(), Origin::Node);
            } else if let Some(default) = default {
                layered.put(name, parse(default), Origin::Default);
            }
        }
        layered
    }

    /// Resets a setting to its default, if its value was inherited from the node.
    pub fn reset_if_inherited(&mut self, name: &'static str) {
        let default = SETTINGS.iter().find(|it| it.name == name).and_then(|it| it.default);
        if let Some(default) = default.filter(|_| self.origins.get(name) == Some(&Origin::Node)) {
            self.put(name, parse(default), Origin::Default);
        }
    }

    /// Returns a setting's value, if it is a string.
    pub fn text(&self, name: &'static str) -> Option<&str> {
        get(&self.table, name)?.as_str()
    }

    fn put(&mut self, name: &'static str, value: Value, origin: Origin) {
        let (section, key) = split(name);
        let table = match section {
            None => &mut self.table,
            Some(section) => {
                let entry = self.table.entry(section).or_insert_with(|| Table::new().into());
                let Some(table) = entry.as_table_mut() else { return };
                table
            }
        };
        table.insert(key.to_owned(), value);
        self.origins.insert(name, origin);
    }

    /// Renders the effective configuration as a file with every setting, its comment and its
    /// origin.
    pub fn explain(&self, file: &str) -> String {
        render(|setting| {
            let value = get(&self.table, setting.name)?;
            let origin = match self.origins.get(setting.name)? {
                Origin::File => file,
                Origin::Node => "the node's file",
                Origin::Default => "default",
            };
            Some(format!("{} = {value}  # {origin}\n", split(setting.name).1))
        })
    }
}

/// Renders a new file that sets the settings in `values` (TOML). The other settings appear as
/// comments with their defaults.
pub fn template(values: &BTreeMap<&str, String>) -> String {
    render(|setting| {
        let key = split(setting.name).1;
        if let Some(value) = values.get(setting.name) {
            return Some(format!("{key} = {value}\n"));
        }
        if setting.is_deprecated() {
            return None;
        }
        Some(setting.default.map_or_else(String::new, |default| format!("# {key} = {default}\n")))
    })
}

fn render(line: impl Fn(&Setting) -> Option<String>) -> String {
    let mut text = String::new();
    let mut current_section = None;
    for setting in SETTINGS {
        let (section, _) = split(setting.name);
        let Some(line) = line(setting) else { continue };
        if section != current_section {
            current_section = section;
            let _ = write!(text, "\n[{}]", section.unwrap_or_default());
        }
        text.push('\n');
        for about in setting.about.lines() {
            let _ = writeln!(text, "# {about}");
        }
        text += &line;
    }
    text.trim_start().to_owned()
}

/// Renders the settings reference, docs/operating/CONFIGURATION.md.
pub fn reference() -> String {
    let mut text = String::from(
        "# Node configuration\n\n\
         Generated from `node/server/src/settings.rs` by `UPDATE_DOCS=1 cargo test --workspace --lib settings`.\n\n\
         A node reads `node.toml` in its directory. Relative paths are relative to that file, and omitted settings\n\
         have their defaults. The node reports all errors together, and suggests the closest name for an unknown\n\
         setting. `precinto node config <dir>` prints each effective value and its origin.\n\n\
         An additional channel has its node's settings, except `tlog`. The channel's own `node.toml` can override `tlog`, `raft`,\n\
         `endorsement`, `records`, `exchange`, `cut_off` and `disk`.\n\n\
         | Setting | Default | Meaning |\n|---|---|---|\n",
    );
    for Setting { name, default, about } in SETTINGS.iter().filter(|it| !it.is_deprecated()) {
        let default = default.map_or("required".to_owned(), |default| format!("`{default}`"));
        let _ = writeln!(text, "| `{name}` | {default} | {} |", about.replace('\n', " "));
    }
    text
}

/// Splits a setting's name into its section and its key.
fn split(name: &'static str) -> (Option<&'static str>, &'static str) {
    name.split_once('.').map_or((None, name), |(section, key)| (Some(section), key))
}

fn get<'a>(table: &'a Table, name: &'static str) -> Option<&'a Value> {
    match split(name) {
        (None, key) => table.get(key),
        (Some(section), key) => table.get(section)?.as_table()?.get(key),
    }
}

fn parse(default: &str) -> Value {
    let table: Table = format!("value = {default}").parse().expect("defaults are TOML");
    table["value"].clone()
}

#[cfg(test)]
mod tests {
    use std::{collections::BTreeSet, path::Path};

    use super::*;

    const DOCUMENT: &str =
        concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/operating/CONFIGURATION.md");

    #[test]
    fn settings_are_unique_described_and_grouped_by_table() {
        let names: BTreeSet<_> = SETTINGS.iter().map(|setting| setting.name).collect();
        assert_eq!(names.len(), SETTINGS.len());
        let mut sections: Vec<_> = SETTINGS.iter().map(|setting| split(setting.name).0).collect();
        sections.dedup();
        assert_eq!(sections.iter().collect::<BTreeSet<_>>().len(), sections.len());
        assert_eq!(sections[0], None);
        assert!(SETTINGS.iter().all(|setting| setting.about.ends_with('.')));
    }

    #[test]
    fn the_settings_reference_is_up_to_date() {
        if std::env::var_os("UPDATE_DOCS").is_some() {
            std::fs::write(DOCUMENT, reference()).unwrap();
        }
        let document = std::fs::read_to_string(Path::new(DOCUMENT)).unwrap_or_default();
        assert!(document == reference(), "run UPDATE_DOCS=1 cargo test --workspace --lib settings");
    }

    #[test]
    fn effective_values_are_shown_with_their_origin() {
        let file = "node = 7\n[log]\nlevel = \"debug\"\n";
        let layered = Layered::new(file.parse().unwrap(), None);
        let text = layered.explain("node.toml");
        assert!(text.contains("node = 7  # node.toml\n"), "{text}");
        assert!(text.contains("level = \"debug\"  # node.toml\n"), "{text}");
        assert!(text.contains("format = \"text\"  # default\n"), "{text}");
        let reparsed: Table = text.parse().unwrap();
        assert_eq!(get(&reparsed, "disk.reserve_mib"), Some(&Value::Integer(256)));
    }

    #[test]
    fn the_template_sets_specified_values_and_comments_out_defaults() {
        let text = template(&[("node", "3".to_owned())].into());
        assert!(
            text.contains("\nnode = 3\n") && text.contains("\n# format = \"text\"\n"),
            "{text}"
        );
        let table: Table = text.parse().unwrap();
        assert_eq!(
            table.keys().collect::<Vec<_>>(),
            [
                "backup",
                "cut_off",
                "disk",
                "endorsement",
                "exchange",
                "log",
                "metrics",
                "node",
                "outbound",
                "raft",
                "records",
                "sessions",
                "sso",
                "tlog",
                "tls"
            ]
        );
        assert_eq!(table["log"].as_table().map(Table::len), Some(0), "{text}");
    }
}
