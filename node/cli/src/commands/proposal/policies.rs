//! Compares the policies that would be in force after a proposal with the policies in a contract's
//! manifest.

use precinto_client::types::ProposalChange;
use precinto_protocol::registry::ContractEntry;
use precinto_server::manifest::{Manifest, PolicyDifference};

/// The policies of a channel after a proposal.
pub(crate) struct ResultingPolicies<'a> {
    /// The channel's present contracts.
    pub(crate) installed: &'a [ContractEntry],
    /// The proposal's effect, as the node reports it.
    pub(crate) changes: &'a [ProposalChange],
}

impl ResultingPolicies<'_> {
    /// Returns the methods of `contract` whose policies will differ from its manifest.
    pub(crate) fn differences(&self, contract: &str, manifest: &Manifest) -> Vec<PolicyDifference> {
        manifest.policy_differences(contract, |method| self.policy(contract, method))
    }

    fn policy(&self, contract: &str, method: &str) -> Option<&str> {
        let name = format!("{contract}.{method}");
        match self.changes.iter().find(|it| it.subject == "policy" && it.name == name) {
            Some(change) => change.after.as_deref(),
            None => self.installed.iter().find(|it| it.name == contract)?.policy(method),
        }
    }
}

#[cfg(test)]
mod tests {
    use precinto_protocol::{hash::Hash, registry::MethodPolicy};

    use super::*;

    const STRICT: &str = "owner.supervisor and 1 of others";
    const WEAK: &str = "owner.officer";

    #[test]
    fn a_kept_or_a_proposed_policy_is_compared_with_the_manifest() {
        let text = format!("id = 1000\n[methods.open]\npolicy = {STRICT:?}\ndoes = \"x\"");
        let manifest = Manifest::from_text(&text).unwrap();
        for (present, proposed, differing) in [
            (WEAK, None, Some(WEAK)),
            (STRICT, Some(WEAK), Some(WEAK)),
            (WEAK, Some(STRICT), None),
            ("owner.supervisor  and 1 of others", None, None),
        ] {
            let installed = [ContractEntry {
                id: 1000,
                name: "quota".into(),
                version: 1,
                code_hash: Hash::ZERO,
                policies: vec![MethodPolicy { method: "open".into(), policy: present.into() }],
            }];
            let change = proposed.map(|policy| ProposalChange {
                subject: "policy".into(),
                name: "quota.open".into(),
                before: Some(present.into()),
                after: Some(policy.into()),
            });
            let policies = ResultingPolicies { installed: &installed, changes: change.as_slice() };
            let found = policies.differences("quota", &manifest);
            assert_eq!(found.first().map(|it| it.policy.as_str()), differing, "{present}");
        }
    }
}
