//! Each account's watch list and dismissed changes. They never leave the member's nodes, except in
//! backups.
//!
//! Each account has one section of the member store. Erasing a record does not change these
//! sections, so a name in them would outlive the erasure. They therefore identify operators only by
//! lookup tag. If an officer adds a firm by its identifier, that identifier is stored encrypted,
//! and only while the firm is watched.

use std::collections::{BTreeMap, BTreeSet};

use precinto_protocol::hash::Hash;
use serde::Deserialize;
use serde_json::json;

use crate::store::{MemberStore, StoreError, Values, apply_difference, decode, with_prefix};

/// The name of an account's section is this prefix and the account's name in hexadecimal. A
/// section's name is also used as a file name, where dots and letter case could cause conflicts.
pub(crate) const SECTION_PREFIX: &str = "watch-";

/// Maximum operators on an account's watch list: twice as many as one list check accepts.
pub const MAX_WATCHED_OPERATORS: usize = 20_000;

/// An account's watched operators, and the notices that it has seen or dismissed.
#[derive(Clone, PartialEq, Eq, Debug, Default, Deserialize)]
pub struct Watch {
    /// Lookup tags of the watched operators, in hexadecimal.
    pub operators: BTreeSet<String>,
    /// Maps a lookup tag to the operator's encrypted identifier, in hexadecimal. Contains only the
    /// operators that were added by identifier.
    #[serde(default)]
    pub firms: BTreeMap<String, String>,
    /// The ledger time up to which all changes are dismissed; `None` until the account first lists
    /// its changes.
    pub seen_ms: Option<u64>,
    /// The times of the dismissed changes after `seen_ms`. The key is `member/number` or
    /// `cause:member/number` for an authorization, and `mra:id/partner` for an arrangement.
    pub dismissed: BTreeMap<String, u64>,
    /// The recording times of the dismissed findings. `seen_ms` does not cover findings, because a
    /// record can reach this node long after the ledger recorded it. The keys are:
    ///
    /// * `member/id` for a finding;
    /// * `findings:member/id` for a dismissal that applies only to the list `findings`;
    /// * `agreement:id/partner` for a notice about an agreement.
    #[serde(default)]
    pub findings: BTreeMap<String, u64>,
    /// The recording times of the findings that the account was shown, keyed by `member/id`. The
    /// account is notified when one of these findings is cleared or withdrawn, even if the node can
    /// no longer read the finding.
    #[serde(default)]
    pub told: BTreeMap<String, u64>,
    /// The recording times of partners' withholding decisions that the account has dismissed, keyed
    /// by `party/operator`. `seen_ms` does not apply here. Otherwise a client that does not display
    /// withholdings could dismiss them before the user has seen them. The key `namesake:operator`
    /// has the time at which the account dismissed the notice of a namesake.
    #[serde(default)]
    pub withholdings: BTreeMap<String, u64>,
}

impl Watch {
    /// Returns the lookup tags of the watched operators.
    pub fn tags(&self) -> BTreeSet<Hash> {
        self.operators.iter().filter_map(|it| it.parse().ok()).collect()
    }

    fn from_values(values: &Values) -> Watch {
        let operators = with_prefix::<Option<String>>(values, "operator/");
        Watch {
            operators: operators.keys().cloned().collect(),
            firms: operators.into_iter().filter_map(|(tag, firm)| Some((tag, firm?))).collect(),
            seen_ms: decode(values, "seen")
                .or_else(|| with_prefix(values, "first-seen/").into_values().min()),
            dismissed: with_prefix(values, "dismissed/"),
            findings: with_prefix(values, "finding/"),
            told: with_prefix(values, "shown/"),
            withholdings: with_prefix(values, "withholding/"),
        }
    }

    /// Converts the watch list to entries of the member store, with one key for each operator and
    /// each notice. The store merges key by key, so two nodes can change different entries without
    /// overwriting each other.
    pub(crate) fn to_values(&self) -> Values {
        let mut values = Values::from_iter(self.seen_ms.map(|it| ("seen".into(), it.into())));
        for tag in &self.operators {
            values.insert(format!("operator/{tag}"), json!(self.firms.get(tag)));
        }
        for (prefix, times_ms) in [
            ("dismissed/", &self.dismissed),
            ("finding/", &self.findings),
            ("shown/", &self.told),
            ("withholding/", &self.withholdings),
        ] {
            values.extend(
                times_ms.iter().map(|(key, time_ms)| (format!("{prefix}{key}"), json!(time_ms))),
            );
        }
        values
    }
}

/// The watch lists of one channel.
pub struct WatchLists {
    store: MemberStore,
}

impl WatchLists {
    pub(crate) fn new(store: MemberStore) -> WatchLists {
        WatchLists { store }
    }

    /// Returns the names of the accounts that have a watch list, including the disabled ones.
    pub fn accounts(&self) -> Vec<String> {
        self.store.section_names().iter().filter_map(|it| account_of_section(it)).collect()
    }

    /// Returns an account's watch list.
    pub fn read(&self, account: &str) -> Watch {
        Watch::from_values(&self.store.read(&section_name(account)))
    }

    /// Returns one entry of an account's [`Watch::told`], without decoding the others.
    pub(crate) fn shown_ms(&self, account: &str, finding_key: &str) -> Option<u64> {
        decode(&self.store.read(&section_name(account)), &format!("shown/{finding_key}"))
    }

    /// Applies `change` to an account's watch list, and returns the list once it is on disk.
    pub fn change<E: From<StoreError>>(
        &self,
        account: &str,
        change: impl FnOnce(&mut Watch) -> Result<(), E>,
    ) -> Result<Watch, E> {
        self.change_operators(account, &[], change)
    }

    /// Like [`WatchLists::change`], for a change that adds or removes the operators with these
    /// lookup tags. Each of them is stored as a new decision, even if the list stays the same.
    pub fn change_operators<E: From<StoreError>>(
        &self,
        account: &str,
        tags: &[Hash],
        change: impl FnOnce(&mut Watch) -> Result<(), E>,
    ) -> Result<Watch, E> {
        self.store.change_and_rewrite(&section_name(account), |values, rewrites| {
            tags.iter().for_each(|tag| rewrites.insert(format!("operator/{}", tag.to_hex())));
            let before = Watch::from_values(values);
            let mut watch = before.clone();
            change(&mut watch)?;
            if watch != before {
                let is_seen_ms_default = !values.contains_key("seen")
                    && before.seen_ms.is_none_or(|seen_ms| Some(seen_ms) == watch.seen_ms);
                apply_difference(values, &before.to_values(), watch.to_values());
                // The first value of `seen_ms` is only a default, not a dismissal by the user.
                // Under the key `seen`, the default would overwrite a sibling's value, and could
                // hide notices that are still open there. The default therefore gets a key of its
                // own.
                if is_seen_ms_default && let Some(seen_ms) = values.remove("seen") {
                    values.insert(format!("first-seen/{seen_ms}"), seen_ms);
                }
            }
            Ok(watch)
        })
    }
}

fn section_name(account: &str) -> String {
    format!("{SECTION_PREFIX}{}", hex::encode(account))
}

/// Returns the account whose watch list a section of the member store is.
pub(crate) fn account_of_section(section: &str) -> Option<String> {
    String::from_utf8(hex::decode(section.strip_prefix(SECTION_PREFIX)?).ok()?).ok()
}
