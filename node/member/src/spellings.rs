//! The spellings of company names that officers have confirmed. All accounts share them, and they
//! leave the member's nodes only in backups.
//!
//! The decisions are in the member store, which the erasure of a record does not change. A name
//! there would outlive the erasure, so the store holds names only as keyed hashes. A decision is
//! outdated once the operator's legal name has changed or been erased.

use std::collections::BTreeMap;

use precinto_ports::{NodeError, codes};
use precinto_protocol::aeo::verdict::Inquiry;
use precinto_register::{CheckedEntry, Checker, Entry};
use precinto_wire::spellings::ConfirmedSpelling;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::{
    check::RegisterReader,
    store::{Siblings, StoreError, Values, with_prefix},
};

/// The section of the member store. It has two kinds of keys, in which `<id>` is
/// `<spelling>/<operator>`.
///
/// `decision/<id>` holds a [`StoredSpelling`]. `verified/<id>/<node>` holds the decision's
/// `name_hash`, and means that the node `<node>` has seen the operator with that legal name.
pub(crate) const SECTION: &str = "spellings";

/// An officer's decision on a spelling, as the node stores it.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredSpelling {
    #[serde(flatten)]
    /// The decision.
    pub decision: ConfirmedSpelling,
    /// [`Checker::name_hash`] at the time of the decision, in hexadecimal.
    pub name_hash: String,
}

impl StoredSpelling {
    /// Whether the operator still has the legal name that the officer saw.
    pub fn is_current(&self, checker: &Checker<'_>) -> bool {
        let ConfirmedSpelling { spelling, member, number, .. } = &self.decision;
        let current_hash =
            spelling.parse().ok().and_then(|it| checker.name_hash(it, member, number));
        current_hash.is_some_and(|it| it.to_hex() == self.name_hash)
    }
}

/// The decisions, by the id of their spelling.
pub(crate) type Decisions = BTreeMap<String, StoredSpelling>;

pub(crate) fn to_values(decisions: &Decisions) -> Values {
    decisions.values().map(|stored| (decision_key(&stored.decision), json!(stored))).collect()
}

fn decision_key(ConfirmedSpelling { spelling, operator, .. }: &ConfirmedSpelling) -> String {
    format!("decision/{spelling}/{operator}")
}

/// Checks a name and its country without any confirmed spelling, to find the operators among which
/// an officer chooses.
pub fn candidates(
    checker: &Checker<'_>,
    name: &str,
    country: &str,
    inquiry: &Inquiry,
) -> CheckedEntry {
    checker.check(Entry { name, country, ..Entry::default() }, None, inquiry)
}

/// The confirmed spellings of one channel.
pub struct Spellings {
    siblings: Siblings,
}

impl Spellings {
    pub(crate) fn new(siblings: Siblings) -> Spellings {
        Spellings { siblings }
    }

    /// Returns the decisions that are not outdated.
    pub fn read(&self, checker: &Checker<'_>) -> Result<Decisions, NodeError> {
        let mut current = None;
        let write_result = self.change(checker, |decisions| {
            current = Some(decisions.clone());
            Ok(())
        });
        // A failed write, as on a full disk, is ignored. It only delays the deletion of outdated
        // decisions.
        current.map_or_else(|| write_result.map(|()| Decisions::new()), Ok)
    }

    /// Applies `change` to the decisions that are not outdated, writes them to disk, and returns
    /// the result of `change`.
    pub fn change<T, E: From<NodeError> + From<StoreError>>(
        &self,
        checker: &Checker<'_>,
        change: impl FnOnce(&mut Decisions) -> Result<T, E>,
    ) -> Result<T, E> {
        // Fail if the name index is unavailable. Otherwise every decision would look outdated.
        if checker.names.is_none() {
            let detail = "the node has no operators' names until it has caught up";
            return Err(NodeError::new(codes::NOT_CAUGHT_UP, detail).retryable().into());
        }
        self.siblings.store.change(SECTION, |values| {
            let before = undisputed(self.remove_outdated(values, checker));
            let mut decisions = before.clone();
            let result = change(&mut decisions)?;
            for spelling in before.keys().chain(decisions.keys()) {
                if before.get(spelling) != decisions.get(spelling) {
                    values.retain(|key, _| !key.contains(spelling));
                }
            }
            decisions.retain(|spelling, stored| before.get(spelling) != Some(stored));
            if !decisions.is_empty() {
                values.extend(to_values(&decisions));
                // Call `remove_outdated` for its side effect: it marks the new decisions as
                // verified by this node.
                self.remove_outdated(values, checker);
            }
            Ok(result)
        })
    }

    /// Stores a decision again, so that it also replaces a deletion that this node has not
    /// received.
    pub fn repeat(&self, decision: &ConfirmedSpelling) -> Result<(), StoreError> {
        self.siblings.store.change_and_rewrite(SECTION, |_, rewrites| {
            rewrites.insert(decision_key(decision));
            Ok(())
        })
    }

    /// Applies the confirmed spellings to `results`. If an officer has confirmed which operator a
    /// name means, the result for that name becomes a match with that operator. Returns the
    /// decision, if any, that applied to each result. The stored decisions are read only if some
    /// name is similar or ambiguous.
    pub async fn apply(
        &self,
        reader: RegisterReader,
        results: &mut [CheckedEntry],
        inquiry: &Inquiry,
    ) -> Result<(RegisterReader, Vec<Option<ConfirmedSpelling>>), NodeError> {
        if reader.names.is_none() || results.iter().all(|it| it.confirmable_name.is_none()) {
            return Ok((reader, vec![None; results.len()]));
        }
        let decisions = reader.with_checker(|checker| self.read(checker))?;
        let apply = |checker: &Checker<'_>, result: &mut CheckedEntry| {
            let stored = decisions.get(&result.confirmable_name?.spelling.to_hex())?;
            // Validate the decision again here, because the operator's legal name can change
            // whenever `check_all` releases the indexes.
            let decision = stored.is_current(checker).then_some(&stored.decision)?;
            *result =
                checker.apply_confirmation(result, &decision.member, &decision.number, inquiry)?;
            Some(decision.clone())
        };
        reader.for_each(results.iter_mut(), apply).await
    }

    /// Returns the current decisions, sorted by spelling, and deletes the outdated ones.
    ///
    /// If this node has siblings, a decision may look outdated just because the operator's name has
    /// not arrived here yet. The node then deletes a decision only if it has earlier seen the
    /// operator with the decision's legal name, which shows that the name has really changed. The
    /// other decisions that look outdated stay in the store, but are not returned.
    fn remove_outdated(&self, values: &mut Values, checker: &Checker<'_>) -> Vec<StoredSpelling> {
        let is_only_node = self.siblings.active().is_empty();
        let mut current = Vec::new();
        for (id, stored) in with_prefix::<StoredSpelling>(values, "decision/") {
            let verified_key = format!("verified/{id}/{}", self.siblings.node);
            let name_hash = json!(stored.name_hash);
            if stored.is_current(checker) {
                values.extend((!is_only_node).then_some((verified_key, name_hash)));
                current.push(stored);
            } else if is_only_node || values.get(&verified_key) == Some(&name_hash) {
                values.retain(|key, _| !key.contains(&id));
            }
        }
        current
    }
}

/// Omits each spelling that officers at two nodes have confirmed for different operators. Such a
/// spelling counts as unconfirmed. `decisions` must be sorted by spelling.
fn undisputed(decisions: Vec<StoredSpelling>) -> Decisions {
    let by_spelling =
        decisions.chunk_by(|one, other| one.decision.spelling == other.decision.spelling);
    let undisputed = by_spelling.filter(|group| group.len() == 1).flatten();
    undisputed.map(|stored| (stored.decision.spelling.clone(), stored.clone())).collect()
}
