//! The firms, containers, vehicles and vessels that a member's officers want stopped. They leave
//! the member's nodes only in backups.
//!
//! Each lookout is one entry of the member store, under a random id. No id is written twice, so a
//! sibling cannot bring back a lookout that has ended. The target and the reason are encrypted with
//! the member's id keys, and the entry is deleted when the lookout expires.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use precinto_ports::{NodeError, NodePort, RecordsPort, codes};
use precinto_protocol::{
    aeo::{DAY_MS, Scheme},
    hash::Hash,
    records::RecordId,
};
use precinto_records::{MatchKey, MatchKind, firm::canonical};
use precinto_register::{LookoutTargets, Mention, Suspects};
use precinto_wire::lookouts::{Lookout, LookoutChange, MatchedLookout};
use serde::{Deserialize, Serialize};
use serde_json::json;
use tokio::sync::Mutex;

use crate::{
    accounts::random_bytes,
    store::{MemberStore, StoreError, Values, with_prefix},
};

/// The section of the member store. Each key is the id of a lookout.
const SECTION: &str = "lookouts";

/// Maximum number of lookouts in one channel.
pub const MAX_LOOKOUTS: usize = 10_000;

const DEFAULT_DURATION_MS: u64 = 90 * DAY_MS;

/// A lookout as the member store holds it.
#[derive(Serialize, Deserialize)]
struct Stored {
    /// The encrypted [`Note`], in hexadecimal.
    note: String,
    author: String,
    set_ms: u64,
    until_ms: u64,
}

/// The part of a lookout that can be personal data.
#[derive(Serialize, Deserialize)]
struct Note {
    scheme: String,
    identifier: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    country: Option<String>,
    reason: String,
}

/// The subject of a lookout.
pub enum Target {
    /// A firm's normalized identifier. The lookout covers all identifiers of that firm.
    Firm(Scheme, String),
    /// A container, a plate or a vessel. The key's qualifier is the country of a plate.
    Key(MatchKey),
}

/// A lookout to set.
pub struct NewLookout {
    /// The subject.
    pub target: Target,
    /// The reason.
    pub reason: String,
    /// The account that sets the lookout.
    pub author: String,
    /// The last moment at which the lookout applies. By default, the lookout lasts 90 days, and a
    /// renewal never ends earlier than the lookout that it replaces.
    pub until_ms: Option<u64>,
}

/// The lookouts in force at one time.
#[derive(Default)]
pub struct ActiveLookouts {
    /// The lookouts, the newest first.
    pub all: Vec<Lookout>,
    /// The ids of the entries that this node cannot read.
    pub unreadable: Vec<String>,
    pub(crate) targets: Arc<LookoutTargets>,
    /// The positions in `all`, by target.
    by_firm: BTreeMap<Hash, Vec<usize>>,
    by_key: BTreeMap<MatchKey, Vec<usize>>,
    /// The state of the section from which the lookouts were read.
    values: Arc<Values>,
    /// The earliest end of a lookout.
    first_end_ms: Option<u64>,
}

impl ActiveLookouts {
    /// Returns the lookouts on a consignment's firms and conveyances, the newest first.
    pub(crate) fn matching(&self, suspects: &Suspects) -> Vec<MatchedLookout> {
        let firms = suspects.firms.iter().flat_map(|(role, tags)| {
            tags.iter().filter_map(|tag| Some((role.as_str(), self.by_firm.get(tag)?)))
        });
        let conveyances = suspects.keys.iter().flat_map(|key| {
            let equal_values =
                self.by_key.range(key.bare()..).take_while(|(target, _)| target.value == key.value);
            let targets = equal_values.filter(|(target, _)| target.matches(key));
            targets.map(|(_, positions)| (key.kind.name(), positions))
        });
        let mut parts = BTreeMap::<usize, BTreeSet<&str>>::new();
        for (part, positions) in firms.chain(conveyances) {
            for position in positions {
                parts.entry(*position).or_default().extend((!part.is_empty()).then_some(part));
            }
        }
        let to_match = |(position, parts): (usize, BTreeSet<&str>)| MatchedLookout {
            lookout: self.all[position].clone(),
            matched: parts.into_iter().map(str::to_owned).collect(),
        };
        parts.into_iter().map(to_match).collect()
    }

    /// Returns the lookouts whose target or reason matches a data subject's request.
    pub fn mentioning(&self, query: &Mention) -> Vec<Lookout> {
        let is_mentioned = |Lookout { scheme, identifier, reason, .. }: &&Lookout| {
            let target = json!({ "scheme": scheme, "value": identifier });
            !query.matching_pointers(&json!({ "target": target, "reason": reason })).is_empty()
        };
        self.all.iter().filter(is_mentioned).cloned().collect()
    }

    /// Fails unless the node can read every lookout. A screening would otherwise miss one.
    pub(crate) fn check_readable(&self) -> Result<(), NodeError> {
        let Some(id) = self.unreadable.first() else { return Ok(()) };
        let detail = format!("this node cannot decrypt the lookout {id}");
        let hint = format!(
            "Start the member's other nodes, which have the key. If the key is lost, run \
             `precinto lookout set --end {id}`."
        );
        Err(NodeError::new(codes::NOT_CAUGHT_UP, detail).with_hint(hint).retryable())
    }
}

/// The lookouts of one channel.
pub struct Lookouts {
    store: MemberStore,
    node: Arc<dyn NodePort>,
    records: Arc<dyn RecordsPort>,
    cache: Mutex<Arc<ActiveLookouts>>,
    /// Held while a lookout is set, so that concurrent requests replace each other's lookouts.
    set_lock: Mutex<()>,
}

impl Lookouts {
    pub(crate) fn new(
        store: MemberStore,
        node: Arc<dyn NodePort>,
        records: Arc<dyn RecordsPort>,
    ) -> Lookouts {
        Lookouts { store, node, records, cache: Mutex::default(), set_lock: Mutex::default() }
    }

    /// Returns the lookouts that are in force at `now_ms`, and deletes the expired ones.
    pub async fn active(&self, now_ms: u64) -> Result<Arc<ActiveLookouts>, NodeError> {
        let mut cache = self.cache.lock().await;
        let values = self.store.read(SECTION);
        let is_current = Arc::ptr_eq(&cache.values, &values)
            && cache.unreadable.is_empty()
            && cache.first_end_ms.is_none_or(|end_ms| now_ms <= end_ms);
        if !is_current {
            *cache = Arc::new(self.read(values, now_ms).await?);
        }
        Ok(cache.clone())
    }

    async fn read(&self, values: Arc<Values>, now_ms: u64) -> Result<ActiveLookouts, NodeError> {
        let mut stored = with_prefix::<Stored>(&values, "");
        let mut active = ActiveLookouts::default();
        let mut expired = Vec::new();
        for id in values.keys() {
            match stored.remove(id) {
                Some(entry) if entry.until_ms < now_ms => expired.push(id),
                Some(entry) => match self.decrypt(id, entry).await? {
                    Some(lookout) => active.all.push(lookout),
                    None => active.unreadable.push(id.clone()),
                },
                None => active.unreadable.push(id.clone()),
            }
        }
        if !expired.is_empty() {
            let deletion = self.store.change(SECTION, |values| {
                expired.iter().for_each(|id| drop(values.remove(*id)));
                Ok::<_, StoreError>(())
            });
            // A full disk must not stop the screening. The next change repeats the deletion.
            if let Err(error) = deletion {
                tracing::warn!(%error, "failed to delete the expired lookouts");
            }
        }
        active.all.sort_by_key(|it| std::cmp::Reverse(it.set_ms));
        for (position, lookout) in active.all.iter().enumerate() {
            let Lookout { id, scheme, identifier, country, .. } = lookout;
            let key = MatchKind::named(scheme)
                .map(|kind| MatchKey::new(kind, identifier).qualified(country.as_deref()));
            match (scheme.parse::<Scheme>(), key) {
                (Ok(scheme), _) => {
                    let tag = self.node.lookup_tag(scheme, identifier);
                    active.by_firm.entry(tag).or_default().push(position);
                }
                (_, Some(key)) => active.by_key.entry(key).or_default().push(position),
                // A later release can add kinds of targets. No declaration that this release reads
                // has such a target.
                _ => tracing::debug!(id, "a lookout has an unknown kind of target"),
            }
        }
        active.targets = Arc::new(LookoutTargets {
            firms: active.by_firm.keys().copied().collect(),
            keys: active.by_key.keys().cloned().collect(),
        });
        active.first_end_ms = active.all.iter().map(|it| it.until_ms).min();
        Ok(ActiveLookouts { values, ..active })
    }

    /// Returns `None` if none of the node's keys fits.
    async fn decrypt(&self, id: &str, stored: Stored) -> Result<Option<Lookout>, NodeError> {
        let Stored { note, author, set_ms, until_ms } = stored;
        let (Ok(note_id), Ok(note)) = (id.parse(), hex::decode(note)) else { return Ok(None) };
        let text = self.records.decrypt_note(note_id, note).await?;
        let note = text.and_then(|it| serde_json::from_str(&it).ok());
        Ok(note.map(|Note { scheme, identifier, country, reason }| Lookout {
            id: id.into(),
            scheme,
            identifier,
            country,
            reason,
            author,
            set_ms,
            until_ms,
        }))
    }

    /// Sets a lookout. It replaces the same author's lookout on the same target, so that a repeated
    /// request renews the lookout. Other authors' lookouts stay.
    ///
    /// `audit` is called with the change before it is stored, and can refuse it.
    pub async fn set<E: From<NodeError> + From<StoreError>>(
        &self,
        NewLookout { target, reason, author, until_ms }: NewLookout,
        now_ms: u64,
        audit: impl FnOnce(&LookoutChange) -> Result<(), E>,
    ) -> Result<LookoutChange, E> {
        let (scheme, identifier, country) = match target {
            Target::Firm(scheme, identifier) => {
                let (scheme, identifier) = canonical(scheme, &identifier);
                (scheme.name().to_owned(), identifier, None)
            }
            Target::Key(MatchKey { kind, value, qualifier, .. }) => {
                (kind.name().to_owned(), value.into(), qualifier.map(String::from))
            }
        };
        let _guard = self.set_lock.lock().await;
        let active = self.active(now_ms).await?;
        let replaced = active.all.iter().filter(|it| {
            (&it.scheme, &it.identifier, &it.country, &it.author)
                == (&scheme, &identifier, &country, &author)
        });
        let replaced_ends_ms = replaced.clone().map(|it| it.until_ms);
        let until_ms = until_ms
            .unwrap_or_else(|| replaced_ends_ms.fold(now_ms + DEFAULT_DURATION_MS, u64::max));
        let ended = replaced.map(|it| it.id.clone()).collect();
        let note_id = RecordId(random_bytes());
        let note = Note { scheme, identifier, country, reason };
        let ciphertext = self.records.encrypt_note(note_id, json!(note).to_string()).await?;
        let set_ms = now_ms;
        let stored = json!(Stored {
            note: hex::encode(ciphertext),
            author: author.clone(),
            set_ms,
            until_ms
        });
        let Note { scheme, identifier, country, reason } = note;
        let id = note_id.to_string();
        let lookout = Lookout {
            id: id.clone(),
            scheme,
            identifier,
            country,
            reason,
            author,
            set_ms,
            until_ms,
        };
        let change = LookoutChange { lookout: Some(lookout), ended };
        self.store.change(SECTION, |values| {
            values.retain(|id, _| !change.ended.contains(id));
            if values.len() >= MAX_LOOKOUTS {
                let detail = format!("the member already has {MAX_LOOKOUTS} lookouts");
                let hint = "End a lookout that is no longer needed.";
                return Err(NodeError::new(codes::TOO_MANY_ITEMS, detail).with_hint(hint).into());
            }
            values.insert(id, stored);
            audit(&change)
        })?;
        Ok(change)
    }

    /// Ends a lookout, and returns `None` if no lookout has this id. `audit` works as in
    /// [`Lookouts::set`].
    pub fn end<E: From<StoreError>>(
        &self,
        id: &str,
        audit: impl FnOnce(&LookoutChange) -> Result<(), E>,
    ) -> Result<Option<LookoutChange>, E> {
        self.store.change(SECTION, |values| {
            let Some((id, _)) = values.remove_entry(id) else { return Ok(None) };
            let change = LookoutChange { lookout: None, ended: vec![id] };
            audit(&change)?;
            Ok(Some(change))
        })
    }
}
