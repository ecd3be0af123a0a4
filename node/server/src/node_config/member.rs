//! The parts of a node's configuration that concern the other nodes of its member.

use std::{collections::BTreeMap, fmt::Debug};

use anyhow::Context;
use precinto_member::store::{MemberStore, Profile, Safeguards};
use precinto_protocol::hash::tagged;

use super::{NodeConfig, SSO_KEY_FILE};

impl NodeConfig {
    /// Opens the channel's member store.
    ///
    /// # Errors
    /// If a file is damaged, or cannot be decrypted.
    pub fn open_member_store(&self) -> anyhow::Result<MemberStore> {
        let store = MemberStore::open(&self.saved_dir, self.secrets.key()?.cloned());
        store.context("failed to open the member store")
    }

    /// Returns the node's safeguards, and the settings that clients would notice if they differed
    /// between nodes. Only the channel `main` compares the settings of accounts.
    pub(crate) fn profile(&self, is_main: bool) -> anyhow::Result<Profile> {
        let safeguards = Safeguards {
            approval: self.approval.iter().map(|it| it.name().to_owned()).collect(),
            refuse: self.endorsement.texts(),
        };
        let mut settings = BTreeMap::new();
        let mut add = |name: &str, value: &dyn Debug| {
            settings.insert(name.to_owned(), format!("{value:?}"));
        };
        add("records.approval", &safeguards.approval);
        add("endorsement.refuse", &safeguards.refuse);
        add("exchange.member_records_per_hour", &self.quota.records);
        add("exchange.member_mib_per_hour", &self.quota.bytes);
        add("cut_off.max_age_seconds", &self.cut_off_max_age.as_secs());
        add("tlog.open", &self.tlog_open);
        if is_main {
            // Compare only whether `key_source` is set. Nodes may use different sources, but a node
            // without one stores the shared secrets unencrypted.
            add("key_source", &self.secrets.encrypts());
            add("sessions", &self.sessions);
            add("sso.issuer", &self.sso.as_ref().map(|it| &it.issuer));
        }
        if let Some(sso) = self.sso.as_ref().filter(|_| is_main) {
            let key = self.secrets.read(&self.users.with_file_name(SSO_KEY_FILE))?;
            add(SSO_KEY_FILE, &tagged("precinto/compared-key", &[&key[..]]).to_hex());
            add("sso.name_claim", &sso.name_claim);
            add("sso.groups_claim", &sso.groups_claim);
            add("sso.reauthenticate", &sso.reauthenticate);
            add("sso.roles", &sso.roles);
        }
        Ok(Profile { safeguards, settings, proposals: BTreeMap::new() })
    }
}
