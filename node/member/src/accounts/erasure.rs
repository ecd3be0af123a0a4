//! Erases the account of a person who has left.
//!
//! A final marker `erased/<seed>` replaces the account in the member store. It has only hashes of
//! the name and of the single sign-on identity. Every node deletes whatever matches a marker, so
//! no sibling brings the account back, and neither the name nor the identity is used again.

use std::collections::BTreeSet;

use precinto_protocol::hash::{Hash, tagged};
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::{
    Account, AccountError, Accounts, SsoIdentity,
    account::derive_pseudonym,
    shared::{EMERGENCY_ACCOUNT, REVOCATION_PREFIX},
};
use crate::{
    notices::watching::account_of_section,
    store::{MemberStore, StoreError, Values, with_prefix},
};

pub(crate) const MARKER_PREFIX: &str = "erased/";

/// The value of a marker. Both hashes are in hexadecimal.
#[derive(Serialize, Deserialize)]
struct Marker {
    name: String,
    sso: Option<String>,
}

fn name_hash(name: &str) -> String {
    tagged("precinto/erased-name", &[name.as_bytes()]).to_hex()
}

fn identity_hash(SsoIdentity { issuer, subject }: &SsoIdentity) -> String {
    tagged("precinto/erased-identity", &[json!([issuer, subject]).to_string().as_bytes()]).to_hex()
}

/// The markers of all erased accounts.
#[derive(Clone, Debug, Default)]
pub(super) struct ErasedAccounts {
    seeds: BTreeSet<String>,
    names: BTreeSet<String>,
    identities: BTreeSet<String>,
}

impl ErasedAccounts {
    pub(super) fn read(values: &Values) -> ErasedAccounts {
        let mut erased = ErasedAccounts::default();
        for (seed, Marker { name, sso }) in with_prefix(values, MARKER_PREFIX) {
            erased.seeds.insert(seed);
            erased.names.insert(name);
            erased.identities.extend(sso);
        }
        erased
    }

    pub(super) fn has_name(&self, name: &str) -> bool {
        !self.names.is_empty() && self.names.contains(&name_hash(name))
    }

    /// Whether an account is erased, or has the name or the identity of an erased one.
    pub(super) fn covers(&self, account: &Account) -> bool {
        account.name != EMERGENCY_ACCOUNT
            && (self.has_name(&account.name)
                || self.seeds.contains(&account.pseudonym_seed.to_hex())
                || account
                    .sso
                    .as_ref()
                    .is_some_and(|it| self.identities.contains(&identity_hash(it))))
    }

    /// Deletes the keys of the erased accounts, and their names from revocations.
    pub(super) fn purge(&self, values: &mut Values) {
        let mut seeds = self.seeds.clone();
        for (key, value) in values.iter_mut() {
            let is_erased = |field: &str| value[field].as_str().is_some_and(|it| self.has_name(it));
            if let Some(seed) = key.strip_prefix("account/").filter(|_| is_erased("name")) {
                seeds.insert(seed.into());
            } else if key.starts_with(REVOCATION_PREFIX) && is_erased("user") {
                *value = json!({ "user": null, "revoked": null });
            }
        }
        values.retain(|key, _| {
            key.starts_with(MARKER_PREFIX)
                || key.split('/').nth(1).is_none_or(|it| !seeds.contains(it))
        });
    }
}

/// Writes the markers of an account, and of the accounts that it has replaced.
pub(super) fn write_markers(values: &mut Values, account: &Account) {
    let marker = json!(Marker {
        name: name_hash(&account.name),
        sso: account.sso.as_ref().map(identity_hash)
    });
    for seed in std::iter::once(&account.pseudonym_seed).chain(&account.former_seeds) {
        values.insert(format!("{MARKER_PREFIX}{}", seed.to_hex()), marker.clone());
    }
}

impl Accounts {
    /// Disables an account, and erases its name and its credentials permanently. Erasing it again
    /// has no effect. [`Accounts::erase_watch_lists`] does the rest in each channel.
    pub async fn erase(&self, name: &str) -> Result<(), AccountError> {
        if name == EMERGENCY_ACCOUNT {
            let detail =
                format!("each node keeps its account {EMERGENCY_ACCOUNT:?} for emergencies");
            return Err(AccountError::Invalid(detail));
        }
        if self.0.account_set().erased.has_name(name) {
            return Ok(());
        }
        self.set_disabled(name, true).await?;
        let account = self.get(name)?;
        let this = self.clone();
        let erase = move || {
            this.0.storage.lock().mark_erased(&account)?;
            this.reload()
        };
        tokio::task::spawn_blocking(erase).await.expect("erasing an account does not panic")
    }

    /// Deletes the watch lists of all erased accounts from a channel's store.
    ///
    /// # Errors
    /// If a file cannot be deleted.
    pub fn erase_watch_lists(&self, store: &MemberStore) -> Result<(), StoreError> {
        let accounts = self.0.account_set();
        let is_erased = |section: &&String| {
            account_of_section(section).is_some_and(|it| accounts.erased.has_name(&it))
        };
        store.section_names().iter().filter(is_erased).try_for_each(|it| store.remove_section(it))
    }

    /// Whether the account of a single sign-on identity was erased.
    pub fn is_erased_identity(&self, identity: &SsoIdentity) -> bool {
        self.0.account_set().erased.identities.contains(&identity_hash(identity))
    }

    /// Returns the pseudonyms that the erased accounts had in a channel.
    pub fn erased_pseudonyms(&self, channel: &Hash) -> Vec<[u8; 16]> {
        let accounts = self.0.account_set();
        let seeds = accounts.erased.seeds.iter().filter_map(|it| it.parse().ok());
        seeds.map(|seed| derive_pseudonym(&seed, channel)).collect()
    }
}
