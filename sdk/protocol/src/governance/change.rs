//! The difference between two configurations, as members read it before they vote.

use alloc::{
    collections::BTreeMap,
    format,
    string::{String, ToString},
    vec::Vec,
};

use minicbor::{Decode, Encode};

use super::Configuration;
use crate::{names::named, registry::parameter};

named! {
    /// The kind of thing that a change concerns.
    #[derive(PartialOrd, Ord)]
    pub enum Subject {
        /// A member, by id. The value is its name and country.
        Member = 0, "member";
        /// An active node, by id. The value is its role and member.
        Node = 1, "node";
        /// A parameter, by name.
        Parameter = 2, "parameter";
        /// A contract, by name. The value is its version and code hash.
        Contract = 3, "contract";
        /// A method's policy, as `contract.method`.
        Policy = 4, "policy";
        /// The protocol version; the name is empty.
        Protocol = 5, "protocol";
    }
}

/// A configuration setting that a proposal changes, with its old and new values.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Change {
    /// The kind of thing that changes.
    #[n(0)]
    pub subject: Subject,
    /// The id or name of the subject that changes.
    #[n(1)]
    pub name: String,
    /// The old value; absent for something new.
    #[n(2)]
    pub before: Option<String>,
    /// The new value; absent for something removed.
    #[n(3)]
    pub after: Option<String>,
}

impl Configuration {
    /// Returns the values that differ in `after`. Addresses and root keys are left out: members
    /// change those without a vote.
    pub fn changes(&self, after: &Configuration) -> Vec<Change> {
        // Maps each setting to `[old value, new value]`. The first pass fills in the old values
        // (side 0), and the second pass fills in the new values (side 1).
        let mut values: BTreeMap<(Subject, String), [Option<String>; 2]> = BTreeMap::new();
        for (side, (this, other)) in [(self, after), (after, self)].into_iter().enumerate() {
            let mut set_value = |subject, name, value| {
                values.entry((subject, name)).or_default()[side] = Some(value)
            };
            for member in this.members.iter().filter(|member| other.member(&member.id).is_none()) {
                set_value(
                    Subject::Member,
                    member.id.clone(),
                    format!("{} ({})", member.name, member.country),
                );
            }
            for node in this.active_nodes().filter(|node| !other.nodes.contains(node)) {
                set_value(
                    Subject::Node,
                    node.id.to_string(),
                    format!("{}, {}", node.role, node.member),
                );
            }
            for setting in
                this.parameters.iter().filter(|setting| setting.name != parameter::PROTOCOL_VERSION)
            {
                set_value(Subject::Parameter, setting.name.clone(), setting.value.to_string());
            }
            for contract in
                this.contracts.iter().filter(|contract| !other.contracts.contains(contract))
            {
                set_value(
                    Subject::Contract,
                    contract.name.clone(),
                    format!("v{} {}", contract.version, contract.code_hash),
                );
                for method in &contract.policies {
                    set_value(
                        Subject::Policy,
                        format!("{}.{}", contract.name, method.method),
                        method.policy.clone(),
                    );
                }
            }
            set_value(Subject::Protocol, String::new(), this.protocol.to_string());
        }
        let differing = values.into_iter().filter(|(_, [before, after])| before != after);
        differing
            .map(|((subject, name), [before, after])| Change { subject, name, before, after })
            .collect()
    }
}
