//! Stores the links between lookup tags that queries have revealed ([`LinkedTags`]).
//!
//! The ledger may hold only the tags of a firm's branches, which look unrelated. A query with a
//! branch's identifier shows the link. The links are in the member store, so that a withholding
//! reaches the same operators after a restart and at every node of the member.

use std::sync::Arc;

use precinto_ports::{NodeError, codes};
use precinto_protocol::hash::Hash;
use precinto_register::LinkedTags;
use serde::{Deserialize, Serialize};

use crate::store::{MemberStore, StoreError, Values, decode};

/// The section of the member store. Its keys are the queried tags in hexadecimal. A value follows
/// from its identifier alone, so it never changes.
const SECTION: &str = "links";

/// The tags that are linked to a queried tag, in hexadecimal.
#[derive(Serialize, Deserialize)]
struct StoredLink {
    equivalent: Vec<String>,
    head_office: Vec<String>,
}

/// The stored links at one moment.
#[derive(Clone, Default)]
pub(crate) struct LearnedLinks(Arc<Values>);

impl LearnedLinks {
    pub(crate) fn read(store: &MemberStore) -> LearnedLinks {
        LearnedLinks(store.read(SECTION))
    }

    pub(crate) fn contains(&self, link: &LinkedTags) -> bool {
        self.0.contains_key(&link.queried.to_hex())
    }

    /// Returns the links that `earlier` lacks.
    pub(crate) fn since(&self, earlier: &LearnedLinks) -> Vec<LinkedTags> {
        if Arc::ptr_eq(&self.0, &earlier.0) {
            return Vec::new();
        }
        let new_keys = self.0.keys().filter(|key| !earlier.0.contains_key(*key));
        new_keys.filter_map(|key| self.get(key)).collect()
    }

    fn get(&self, key: &str) -> Option<LinkedTags> {
        let stored: StoredLink = decode(&self.0, key)?;
        let parse = |tags: &[String]| tags.iter().filter_map(|it| it.parse().ok()).collect();
        Some(LinkedTags {
            queried: key.parse().ok()?,
            equivalent: parse(&stored.equivalent),
            head_office: parse(&stored.head_office),
        })
    }
}

/// Adds links to the store, and returns once they are on disk.
pub(crate) async fn store(store: &MemberStore, links: Vec<LinkedTags>) -> Result<(), NodeError> {
    let store = store.clone();
    let insert = move |values: &mut Values| {
        let to_hex = |tags: &[Hash]| tags.iter().map(Hash::to_hex).collect();
        for link in links {
            let stored = StoredLink {
                equivalent: to_hex(&link.equivalent),
                head_office: to_hex(&link.head_office),
            };
            values.insert(link.queried.to_hex(), serde_json::json!(stored));
        }
        Ok::<_, StoreError>(())
    };
    let written = tokio::task::spawn_blocking(move || store.change(SECTION, insert)).await;
    Ok(written.map_err(|error| NodeError::new(codes::INTERNAL, error.to_string()))??)
}
