//! Synchronizes the member's [`IdKeys`] between its nodes, and keeps a copy that survives the loss
//! of the vault. An *id key* is a secret with which a record's id is derived from its reference.
//!
//! A node without a key gets the keys from another node of its member. It creates a key only if no
//! older node can supply one. A new key derives different ids, so the node can then find the
//! existing records by their reference only through the vault's search index. Before it creates a
//! key, the node therefore waits until the member's records are recovered into the vault.

use std::{collections::BTreeMap, fs, path::PathBuf, sync::Arc, time::Duration};

use parking_lot::Mutex;
use precinto_exchange::{IdKeys, Vault};
use precinto_network::{RequestError, RequestLane};
use precinto_ports::{NodeError, codes};
use precinto_protocol::{cbor, identity::NodeId};
use tokio::{
    sync::watch,
    time::{Instant, sleep, timeout},
};
use zeroize::Zeroizing;

use super::Exchange;
use crate::{
    files,
    key_source::KeySource,
    keyfile,
    node::{health::clock::wall_clock_ms, messages::PeerRequest, owner},
    secrets::Secrets,
    vault_key::{ID_KEYS_FILE, VaultKey},
};

/// Interval at which a node looks for other nodes of its member.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Pause before the keys are exchanged with the same node again.
const REPEAT_AFTER: Duration = Duration::from_secs(300);

/// Maximum wait for a peer's reply. A client's request also waits this long for the first key.
const KEY_TIMEOUT: Duration = Duration::from_secs(10);

/// Maximum time that a node without a key waits for the recovery of its member's records before it
/// creates a key.
const MAX_RECOVERY_WAIT: Duration = Duration::from_mins(15);

/// The id keys of a running node.
pub(in crate::node) struct IdStore {
    keys: watch::Sender<IdKeys>,
    /// Path of the copy outside the vault. The lock is held while the keys change.
    file: Mutex<PathBuf>,
    /// Whether the copy is encrypted with the vault key. False if the vault key is a file in the
    /// same directory, where encryption would protect nothing.
    is_encrypted: bool,
    secrets: Secrets,
}

impl IdStore {
    /// Reads the keys from the vault and from their copy.
    pub(in crate::node) fn open(
        vault: &Vault,
        key: &VaultKey,
        node: NodeId,
    ) -> anyhow::Result<IdStore> {
        let file = key.keys.join(ID_KEYS_FILE);
        let mut keys = vault.id_keys()?.unwrap_or_else(|| vault.own_id_key(node, wall_clock_ms()));
        if file.exists() {
            let text = Zeroizing::new(files::read_small(&file)?);
            let text = key.secrets.decode(&String::from_utf8_lossy(&text)).unwrap_or_default();
            let bytes = Zeroizing::new(hex::decode(text.trim_ascii()).unwrap_or_default());
            match vault.decrypt_id_keys(&bytes).or_else(|| cbor::decode(&bytes).ok()) {
                Some(copy) => keys = keys.merged(&copy),
                None => {
                    tracing::warn!(file = %file.display(), "the copy of the id keys is damaged, or has another vault key")
                }
            }
        }
        let is_encrypted = key.source != KeySource::File;
        let store = IdStore {
            keys: watch::Sender::new(keys),
            file: Mutex::new(file),
            is_encrypted,
            secrets: key.secrets.clone(),
        };
        store.save(vault);
        Ok(store)
    }

    /// Returns the keys known now.
    pub(super) fn current_keys(&self) -> IdKeys {
        self.keys.borrow().clone()
    }

    /// Writes the keys again, with the current vault key. A failure is only logged, because a node
    /// with a full disk must still start.
    pub(in crate::node) fn save(&self, vault: &Vault) {
        self.add(vault, &IdKeys::default());
    }

    /// Stores additional keys in the vault, and only then starts to use them. Returns `false` if
    /// the vault could not store them.
    fn add(&self, vault: &Vault, new_keys: &IdKeys) -> bool {
        let file = self.file.lock();
        let keys = self.current_keys().merged(new_keys);
        if keys.is_empty() {
            return true;
        }
        if let Err(error) = vault.store_id_keys(&keys) {
            tracing::error!(%error, "failed to store the id keys");
            return false;
        }
        let copy =
            if self.is_encrypted { vault.encrypt_id_keys(&keys) } else { cbor::encode(&keys) };
        let temporary_path = file.with_added_extension("unfinished");
        let _ = fs::remove_file(&temporary_path);
        let encoded = self.secrets.encode(&Zeroizing::new(hex::encode(Zeroizing::new(copy))));
        let write_result = encoded.and_then(|it| keyfile::write_new(&temporary_path, &it));
        // A failure to write the copy causes only a warning, because the key directory might be
        // read-only.
        if let Err(error) =
            write_result.and_then(|()| Ok(files::sync_and_rename(&temporary_path, &file)?))
        {
            tracing::warn!(%error, "failed to write the copy of the id keys");
        }
        self.keys.send_replace(keys);
        true
    }
}

impl Exchange {
    /// Returns the member's id keys, of which there is at least one.
    pub(in crate::node) async fn id_keys(&self) -> Result<IdKeys, NodeError> {
        let mut keys = self.id_key_store.keys.subscribe();
        if let Ok(Ok(keys)) = timeout(KEY_TIMEOUT, keys.wait_for(|it| !it.is_empty())).await {
            return Ok(keys.clone());
        }
        let message = "this node cannot recognize its member's references yet";
        let mut error = NodeError::new(codes::NOT_CAUGHT_UP, message).retryable();
        if let Some(node) = self.other_nodes_of(&self.member).into_iter().find(|it| *it < self.node)
        {
            error.hint = Some(format!(
                "A new node must reach an older node of its member once. Start node {node}, or retire it if it is lost."
            ));
        } else if self.recovery.borrow().is_some() {
            error.hint = Some("The node is fetching its own records. `precinto exchange status` shows the progress.".into());
        }
        Err(error)
    }

    /// Adds the keys of a sibling, and returns all keys. Returns `None` if `from` belongs to
    /// another member, or if the keys cannot be stored.
    pub(in crate::node) fn merge_id_keys(&self, from: NodeId, new_keys: &IdKeys) -> Option<IdKeys> {
        self.member_of(from).filter(|it| *it == self.member)?;
        let known_keys = self.id_key_store.current_keys();
        (known_keys.merged(new_keys) == known_keys || self.id_key_store.add(&self.vault, new_keys))
            .then(|| self.id_key_store.current_keys())
    }

    /// Exchanges the keys with the member's other nodes, for the life of the node.
    pub(in crate::node) async fn share_id_keys(self: Arc<Self>) {
        let start = Instant::now();
        // The keys that each node was last offered, and when.
        let mut last_offers: BTreeMap<NodeId, (IdKeys, Instant)> = BTreeMap::new();
        // The time at which each node first refused the request. A node of an earlier release
        // always refuses, but a busy or lagging node refuses only briefly.
        let mut refusing_since: BTreeMap<NodeId, Instant> = BTreeMap::new();
        loop {
            // Read the recovery status before the list of nodes. Once there is a status, this node
            // has caught up with the ledger, so the list is complete.
            let mut may_create_key = self
                .recovery
                .borrow()
                .as_ref()
                .is_some_and(|it| it.missing == 0 || start.elapsed() > MAX_RECOVERY_WAIT);
            for node in self.other_nodes_of(&self.member) {
                let known_keys = self.id_key_store.current_keys();
                if last_offers.get(&node).is_some_and(|(keys, offered_at)| {
                    *keys == known_keys && offered_at.elapsed() < REPEAT_AFTER
                }) {
                    continue;
                }
                // The exchange is done once both nodes have keys, or once the sibling has refused
                // for so long that it counts as a node of an earlier release.
                let is_done = match self.offer_id_keys(node, known_keys.clone()).await {
                    Ok(has_keys) => has_keys,
                    Err(RequestError::Refused) => {
                        refusing_since.entry(node).or_insert_with(Instant::now).elapsed()
                            > KEY_TIMEOUT / 2
                    }
                    Err(_) => false,
                };
                if is_done {
                    last_offers.insert(node, (known_keys, Instant::now()));
                }
                // Only an older node, which has a lower id, can delay the creation of a key.
                may_create_key &= is_done || node > self.node;
            }
            if may_create_key && self.id_key_store.current_keys().is_empty() {
                let this = self.clone();
                let key = self.vault.own_id_key(self.node, wall_clock_ms());
                if !owner::blocking(move || this.id_key_store.add(&this.vault, &key)).await {
                    sleep(KEY_TIMEOUT).await;
                }
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Exchanges keys with one node. Returns whether both nodes have keys afterwards.
    async fn offer_id_keys(
        self: &Arc<Self>,
        node: NodeId,
        known_keys: IdKeys,
    ) -> Result<bool, RequestError> {
        let this = self.clone();
        let body = cbor::encode(&PeerRequest::IdKeys(known_keys));
        let reply = self.network.request(node, RequestLane::Request, body, KEY_TIMEOUT).await?;
        let merged_keys =
            owner::blocking(move || this.merge_id_keys(node, &cbor::decode(&reply).ok()?));
        Ok(merged_keys.await.is_some_and(|it| !it.is_empty()))
    }
}
