//! The settings of an additional channel. A channel inherits its node's settings, and can override
//! them in its own file.

use std::path::{Path, PathBuf};

use toml::Table;

use super::{CHANNELS_DIRECTORY, NODE_FILE, NodeConfig};
use crate::{fields::Problems, files, key_source::KeySource, settings::Layered, vault_key};

/// If `dir` is an additional channel's directory, returns the directory of the node that runs the
/// channel.
pub fn parent_node_dir(dir: &Path) -> Option<PathBuf> {
    // Try the path without resolving symbolic links first, because the channel's directory may be a
    // link to another disk.
    let candidates = [std::path::absolute(dir.join(".")), dir.join(".").canonicalize()];
    candidates.into_iter().flatten().find_map(|dir| {
        let node = dir.parent().filter(|it| it.ends_with(CHANNELS_DIRECTORY))?.parent()?;
        node.join(NODE_FILE).exists().then(|| node.to_owned())
    })
}

/// Reads the effective settings of `file`, without validating them.
///
/// # Errors
/// If the file, or the parent node's `node.toml`, is unreadable or is not TOML.
pub fn read_layered_settings(file: &Path) -> Result<Layered, Problems> {
    let read = |file: &Path| {
        let text = files::read_small_text(file).map_err(|it| it.to_string());
        let table = text.and_then(|content| content.parse::<Table>().map_err(|it| it.to_string()));
        table.map_err(|problem| Problems::single(file, problem))
    };
    let dir = file.parent().unwrap_or(Path::new("."));
    let node = parent_node_dir(dir).map(|it| read(&it.join(NODE_FILE))).transpose()?;
    let mut settings = Layered::new(read(file)?, node.as_ref());
    // If the channel has its own vault key file, do not inherit the node's key source: the node's
    // key would not open the channel's vault.
    if settings.text("keys").is_some_and(|it| dir.join(it).join(vault_key::FILE).exists()) {
        settings.reset_if_inherited("vault.key");
    }
    Ok(settings)
}

impl NodeConfig {
    /// Completes an additional channel's configuration with the process-wide settings of `node`.
    pub fn with_process_settings(self, node: &NodeConfig) -> NodeConfig {
        NodeConfig {
            weaker_settings: self.settings_weaker_than(node),
            vault_key: vault_key::VaultKey { secrets: node.secrets.clone(), ..self.vault_key },
            secrets: node.secrets.clone(),
            api: node.api,
            public_url: node.public_url.clone(),
            tls: node.tls.clone(),
            outbound_ca: node.outbound_ca.clone(),
            sso: node.sso.clone(),
            // The node's backup includes its channels, so a channel needs no check for an overdue
            // backup.
            backup_max_age: None,
            audit: node.audit.clone(),
            code: node.code.clone(),
            trusted_proxy: node.trusted_proxy,
            metrics_open_on_loopback: node.metrics_open_on_loopback,
            ..self
        }
    }

    /// Returns the names of the settings in which this channel is less strict than its node.
    fn settings_weaker_than(&self, node: &NodeConfig) -> Vec<&'static str> {
        let has_plaintext_key =
            |it: &NodeConfig| it.vault_key.source == KeySource::File && !node.secrets.encrypts();
        let settings = [
            (!self.approval.is_superset(&node.approval), "records.approval"),
            (!self.endorsement.covers(&node.endorsement), "endorsement.refuse"),
            (self.quota.records > node.quota.records, "exchange.member_records_per_hour"),
            (self.quota.bytes > node.quota.bytes, "exchange.member_mib_per_hour"),
            (self.cut_off_max_age > node.cut_off_max_age, "cut_off.max_age_seconds"),
            (self.disk_reserve_bytes < node.disk_reserve_bytes, "disk.reserve_mib"),
            (
                has_plaintext_key(self) && !has_plaintext_key(node),
                "vault.key (a plaintext file: also stop the node, and rename the channel's keys/vault.key to vault.key.before)",
            ),
        ];
        settings.into_iter().filter_map(|(is_weaker, name)| is_weaker.then_some(name)).collect()
    }
}

#[cfg(test)]
mod tests {
    use std::{assert_matches, fs};

    use super::*;
    use crate::node_config::tests::GOOD;

    const NODE: &str = "[records]\napproval = [\"control-result\"]\n[vault]\nkey = \"variable KEY\"\n[tlog]\nopen = true\n\
                        [endorsement]\nrefuse = [\"aeo.annul\"]\n[exchange]\nmember_mib_per_hour = 5\n";

    fn channel(overrides: &str, has_key_file: bool) -> NodeConfig {
        let node = tempfile::tempdir().unwrap();
        let dir = node.path().join("channels/fraud");
        fs::create_dir_all(dir.join("keys")).unwrap();
        fs::write(node.path().join(NODE_FILE), format!("{GOOD}\n{NODE}")).unwrap();
        let channel_settings = GOOD.replace("8701", "1").replace("7701", "7711");
        fs::write(dir.join(NODE_FILE), format!("{channel_settings}\n{overrides}")).unwrap();
        if has_key_file {
            fs::write(dir.join("keys/vault.key"), "").unwrap();
        }
        NodeConfig::read(&dir.join(NODE_FILE)).unwrap()
    }

    #[test]
    fn a_channel_inherits_node_settings_except_tlog_open() {
        let config = channel("", false);
        assert_eq!((config.approval.len(), config.quota.bytes), (1, 5 << 20));
        assert_eq!(config.vault_key.source, KeySource::Variable("KEY".into()));
        assert_eq!((config.api.port(), config.p2p.port()), (8701, 7711));
        assert!(config.weaker_settings.is_empty() && !config.tlog_open);
    }

    #[test]
    fn an_override_applies_and_is_listed_if_it_is_weaker() {
        let stricter = channel(
            "[endorsement]\nrefuse = [\"aeo.*\"]\n[exchange]\nmember_mib_per_hour = 2",
            false,
        );
        assert_eq!((stricter.quota.bytes, stricter.weaker_settings.len()), (2 << 20, 0));
        let weaker = channel(
            "[records]\napproval = []\n[endorsement]\nrefuse = [\"aeo.annul of br\"]",
            false,
        );
        assert_eq!(weaker.weaker_settings, ["records.approval", "endorsement.refuse"]);
    }

    #[test]
    fn a_channel_uses_its_own_vault_key_file_and_reports_it_as_weaker() {
        let config = channel("", true);
        assert_eq!(config.vault_key.source, KeySource::File);
        assert_matches!(config.weaker_settings[..], [it] if it.starts_with("vault.key"));
    }
}
