//! The decisions on an account's access: its roles, its status and its password.
//!
//! A clock cannot order the decisions of two nodes, so each decision names those that it replaces.
//! If several decisions are not replaced, they did not see each other, and the account gets only
//! the access that all of them grant.
//!
//! A decision has the key `access/<seed>/<field>/<writer>`. The *writer* is a random id of the
//! deciding process, so no restored node can overwrite a decision that it has forgotten.
//!
//! Each decision also writes the *plain key* `<field>/<seed>`, which is all that release 0.6 reads
//! and writes. If the plain key is newer than every decision, that release has written it, and the
//! plain key wins. A decision sorts before its plain key, and therefore reaches a sibling first.

use std::collections::BTreeMap;

use precinto_protocol::hash::tagged;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::Account;
use crate::store::{Rewrites, Values, with_prefix};

/// A part of an account that grants access.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Field {
    Roles,
    Disabled,
    Password,
}

/// The last decision of one writer on one field.
#[derive(Serialize, Deserialize)]
struct Decision {
    /// The field's value. For a password, only a digest of its hash, because replaced decisions
    /// stay in the store.
    value: Value,
    /// Time of the decision's write of the plain key. It grows with each decision of the writer.
    time_ms: u64,
    /// For other writers, the time up to which this decision replaces their decisions.
    replaces: BTreeMap<String, u64>,
}

/// The value of a field that is in force.
pub(super) struct Resolved {
    pub(super) value: Value,
    /// Whether decisions that did not see each other had different values.
    pub(super) is_conflict: bool,
}

impl Field {
    pub(super) const ALL: [Field; 3] = [Field::Roles, Field::Disabled, Field::Password];

    pub(super) fn name(self) -> &'static str {
        match self {
            Field::Roles => "roles",
            Field::Disabled => "disabled",
            Field::Password => "password",
        }
    }

    /// Returns an account's value, as the plain key holds it.
    pub(super) fn value_of(self, account: &Account) -> Value {
        match self {
            Field::Roles => account.roles.iter().map(|role| role.name()).collect(),
            Field::Disabled => account.disabled.into(),
            Field::Password => json!(account.password),
        }
    }

    /// Returns the access that two different values both grant.
    fn lesser(self, one: Value, other: Value) -> Value {
        match self {
            Field::Roles => {
                let is_common =
                    |role: &&Value| other.as_array().is_some_and(|it| it.contains(role));
                one.as_array().into_iter().flatten().filter(is_common).cloned().collect()
            }
            Field::Disabled => true.into(),
            Field::Password => Value::Null,
        }
    }

    pub(super) fn plain_key(self, seed: &str) -> String {
        format!("{}/{seed}", self.name())
    }

    fn prefix(self, seed: &str) -> String {
        format!("access/{seed}/{}/", self.name())
    }

    /// Returns the field of the account with this seed; `None` if the store has no value.
    /// `written_ms` returns the time of a key's last write.
    pub(super) fn resolve(
        self,
        values: &Values,
        seed: &str,
        written_ms: &dyn Fn(&str) -> u64,
    ) -> Option<Resolved> {
        let plain_key = self.plain_key(seed);
        let decisions = with_prefix::<Decision>(values, &self.prefix(seed));
        let plain =
            || Some(Resolved { value: values.get(&plain_key)?.clone(), is_conflict: false });
        let plain_ms = written_ms(&plain_key);
        if decisions.values().all(|it| it.time_ms < plain_ms) {
            return plain();
        }
        let mut open = Vec::from_iter(unreplaced(&decisions).map(|(_, it)| it.value.clone()));
        open.dedup();
        let is_conflict = open.len() > 1;
        if self == Field::Password && !is_conflict {
            return plain();
        }
        let value = open.into_iter().reduce(|one, other| self.lesser(one, other))?;
        Some(Resolved { value, is_conflict })
    }

    /// Stores an account's value as a decision that replaces all those in `values`.
    pub(super) fn decide(
        self,
        values: &mut Values,
        rewrites: &mut Rewrites<'_>,
        account: &Account,
        writer: &str,
    ) {
        let seed = account.pseudonym_seed.to_hex();
        let prefix = self.prefix(&seed);
        let decisions = with_prefix::<Decision>(values, &prefix);
        let mut replaces = decisions.get(writer).map(|it| it.replaces.clone()).unwrap_or_default();
        let others = unreplaced(&decisions).filter(|(other, _)| *other != writer);
        replaces.extend(others.map(|(other, it)| (other.clone(), it.time_ms)));
        let newest_ms = decisions.values().map(|it| it.time_ms).max().unwrap_or(0);
        let time_ms = rewrites.insert_after(self.plain_key(&seed), newest_ms);
        let plain = self.value_of(account);
        let value = match self {
            Field::Password => {
                tagged("precinto/password-hash", &[plain.to_string().as_bytes()]).to_hex().into()
            }
            _ => plain.clone(),
        };
        values.insert(format!("{prefix}{writer}"), json!(Decision { value, time_ms, replaces }));
        values.insert(self.plain_key(&seed), plain);
    }
}

/// Returns the decisions that no other decision replaces, with their writers.
fn unreplaced(
    decisions: &BTreeMap<String, Decision>,
) -> impl Iterator<Item = (&String, &Decision)> {
    let mut replaced_ms = BTreeMap::<&String, u64>::new();
    for (writer, time_ms) in decisions.values().flat_map(|it| &it.replaces) {
        let latest_ms = replaced_ms.entry(writer).or_default();
        *latest_ms = (*latest_ms).max(*time_ms);
    }
    decisions.iter().filter(move |(writer, it)| replaced_ms.get(writer) < Some(&it.time_ms))
}
