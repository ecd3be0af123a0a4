//! The grounds for the member's decisions to withhold an operator's benefits: the class of reason,
//! the member's own reference for the decision, and the control result that led to it.
//!
//! Blocks and proofs are permanent, and proofs are given to traders and banks. The ledger entry
//! therefore contains only a placeholder. The grounds are in the member store, from which a
//! supervisor can erase them. The placeholder ends in a random number, which ties the grounds to
//! exactly one entry even if two supervisors decide at the same moment.

use std::sync::Arc;

use parking_lot::Mutex;
use precinto_ports::{NodeError, codes};
use precinto_protocol::{
    aeo::{
        CONTRACT, ReasonClass,
        withholding::{
            ChangeWithholding, RecordedWithholding, Withholding, Withholdings, read_log,
        },
    },
    cbor,
    hash::Hash,
    proof::{Claim, ProofBundle},
    records::RecordId,
    statement::Statement,
};
use serde::{Deserialize, Serialize};

use crate::{
    accounts::random_bytes,
    store::{MemberStore, Values, decode},
};

/// The section of the member store. Its keys are the placeholders.
pub(crate) const SECTION: &str = "grounds";

/// Prefix of the placeholder that the ledger stores instead of the real reference.
const PLACEHOLDER_PREFIX: &str = "not-published";

/// Prefix of a reference that [`Grounds::fill_placeholders`] has filled in. The prefix is
/// unambiguous, because no reference on the ledger can have a colon.
const PRIVATE_PREFIX: &str = "private:";

/// Maximum number of decisions whose grounds a node stores for one channel.
const MAX_DECISIONS: usize = 100_000;

/// The location of a decision's grounds.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum GroundsLocation {
    /// The grounds are in the ledger entry, because a node of release 0.5 recorded the decision.
    Ledger,
    /// The grounds are in the member store.
    Private,
    /// The grounds are at another member, or were erased.
    Unavailable,
}

/// Returns the location of a decision's grounds, and the reference to show.
pub fn locate(decision: &Withholding) -> (GroundsLocation, &str) {
    match decision.reference.strip_prefix(PRIVATE_PREFIX) {
        Some(reference) => (GroundsLocation::Private, reference),
        None if decision.reference.starts_with(PLACEHOLDER_PREFIX) => {
            (GroundsLocation::Unavailable, &decision.reference)
        }
        None => (GroundsLocation::Ledger, &decision.reference),
    }
}

/// Whether a proof would reveal the grounds for a withholding to its recipient.
pub fn discloses_grounds(bundle: &ProofBundle) -> bool {
    let logs = bundle.listings().flat_map(|it| it.records()).filter_map(read_log);
    let listed_references = logs.flatten().map(|it| it.decision.reference);
    let mut references =
        listed_references.chain(bundle.claims.iter().filter_map(reference_argument));
    references.any(|reference| !reference.starts_with(PLACEHOLDER_PREFIX))
}

/// If the claim proves a `withhold` or `lift` transaction, returns the `reference` argument of that
/// call.
fn reference_argument(claim: &Claim) -> Option<String> {
    let Claim::Transaction(claim) = claim else { return None };
    let statement = Statement::decode(&claim.statement).ok()?;
    let call = statement.call();
    let is_decision = call.contract == CONTRACT && ["withhold", "lift"].contains(&&*call.method);
    let args: ChangeWithholding = cbor::decode(&call.args).ok().filter(|_| is_decision)?;
    Some(args.reference)
}

/// The grounds for one decision.
#[derive(Clone, Serialize, Deserialize)]
struct StoredGrounds {
    /// Lookup tag of the operator, in hexadecimal.
    operator: String,
    class: String,
    reference: String,
    /// Record id of the control result.
    result: Option<String>,
}

impl StoredGrounds {
    /// Returns `decision` with these grounds in place of its placeholder; `None` if the stored
    /// grounds cannot be parsed.
    fn apply_to(&self, decision: &Withholding) -> Option<Withholding> {
        Some(Withholding {
            class: self.class.parse().ok()?,
            reference: format!("{PRIVATE_PREFIX}{}", self.reference),
            result: self.result.as_deref().map(str::parse).transpose().ok()?,
            ..decision.clone()
        })
    }
}

/// The store for the grounds of one channel's withholdings.
pub struct Grounds {
    store: MemberStore,
    cache: Mutex<Option<Cached>>,
}

/// The result of [`Grounds::fill_placeholders`], and the stored grounds from which it was built.
struct Cached {
    by_placeholder: Arc<Values>,
    withholdings: Arc<Withholdings>,
}

impl Grounds {
    pub(crate) fn new(store: MemberStore) -> Grounds {
        Grounds { store, cache: Mutex::default() }
    }

    /// Stores the grounds of a decision that is about to be submitted, and returns the placeholder
    /// to submit as the decision's reference.
    pub fn store(
        &self,
        operator: Hash,
        class: ReasonClass,
        reference: String,
        result: Option<RecordId>,
    ) -> Result<String, NodeError> {
        let placeholder = format!("{PLACEHOLDER_PREFIX}/{}", hex::encode(random_bytes::<8>()));
        let stored = StoredGrounds {
            operator: operator.to_hex(),
            class: class.to_string(),
            reference,
            result: result.map(|it| it.to_string()),
        };
        self.store.change(SECTION, |by_placeholder| {
            if by_placeholder.len() >= MAX_DECISIONS {
                let detail = format!("a node keeps the grounds of up to {MAX_DECISIONS} decisions");
                return Err(NodeError::new(codes::TOO_MANY_ITEMS, detail)
                    .with_hint("Erase the grounds of old withholdings first."));
            }
            by_placeholder.insert(placeholder.clone(), serde_json::json!(stored));
            Ok(())
        })?;
        Ok(placeholder)
    }

    /// Erases the grounds of a decision that was refused.
    pub fn discard(&self, placeholder: &str) -> Result<(), NodeError> {
        self.store.change(SECTION, |by_placeholder| {
            by_placeholder.remove(placeholder);
            Ok(())
        })
    }

    /// Erases the grounds of all decisions on an operator. `unavailable` lists the placeholders of
    /// the decisions whose grounds this node lacks. A sibling might hold those grounds, so they are
    /// marked as deleted too.
    pub fn erase(&self, operator: Hash, unavailable: &[&str]) -> Result<(), NodeError> {
        self.store.delete_permanently(SECTION, unavailable)?;
        let operator = operator.to_hex();
        self.store.change(SECTION, |by_placeholder| {
            by_placeholder.retain(|_, grounds| grounds["operator"] != operator);
            Ok(())
        })
    }

    /// Returns the ledger's decisions. In the decisions of `party`, the stored grounds replace the
    /// placeholders.
    pub(crate) fn fill_placeholders(
        &self,
        ledger: Arc<Withholdings>,
        party: &str,
    ) -> Arc<Withholdings> {
        let mut cache = self.cache.lock();
        let by_placeholder = self.store.read(SECTION);
        // The ledger's list only grows, so a cached list of at least the same length is current.
        if let Some(cached) = &*cache
            && (Arc::ptr_eq(&cached.by_placeholder, &by_placeholder)
                || cached.by_placeholder == by_placeholder)
            && cached.withholdings.recorded().len() >= ledger.recorded().len()
        {
            return cached.withholdings.clone();
        }
        let with_grounds = |entry: &RecordedWithholding| {
            let on_ledger = &entry.decision;
            let stored = decode::<StoredGrounds>(&by_placeholder, &on_ledger.reference);
            let stored = stored.filter(|stored| {
                on_ledger.party == party && stored.operator == on_ledger.operator.to_hex()
            });
            let decision = stored
                .and_then(|stored| stored.apply_to(on_ledger))
                .unwrap_or_else(|| on_ledger.clone());
            RecordedWithholding { decision, ..*entry }
        };
        let mut entries = Vec::from_iter(ledger.logs().flatten().map(with_grounds));
        entries.sort_by_key(|it| it.recorded_ms);
        let withholdings = Arc::new(entries.into_iter().collect());
        cache.insert(Cached { by_placeholder, withholdings }).withholdings.clone()
    }
}

#[cfg(test)]
mod tests {
    use base64ct::{Base64, Encoding};
    use precinto_protocol::proof::question::ProofFile;
    use serde_json::Value;

    use super::*;

    #[test]
    fn a_proof_with_an_entry_of_release_0_5_discloses_its_grounds() {
        let vectors = include_str!("../../../../schemas/vectors/withholding.json");
        let vectors: Value = serde_json::from_str(vectors).unwrap();
        let file = Base64::decode_vec(vectors["answers"][0]["file"].as_str().unwrap()).unwrap();
        assert!(discloses_grounds(&ProofFile::decode(&file).unwrap().bundle));
    }
}
