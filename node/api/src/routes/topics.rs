//! The topics that event streams and webhooks can deliver.

use precinto_ports::NodePort;
use precinto_protocol::host::is_topic;
use precinto_records::{FILEABLE_TYPES, contract};

use super::filters::{check_contract, check_known, unknown_value_message};
use crate::error::ApiError;

/// The built-in contracts with their events. A topic is `<contract>.<event>`.
const BUILT_IN: [(&str, &str); 11] = [
    (
        "aeo",
        "certified amended suspended reinstated revoked withdrawn annulled proposed declined \
         alias-declared alias-retired mra-proposed mra-accepted mra-left withheld lifted",
    ),
    ("aeo-details", "notarized corrected withdrawn"),
    (
        "agreements",
        "proposed initialled signed suspended resumed left destroyed erasure-ordered replaced-destroyed copies-erased \
         retention-changed records-expired hold-changed expired-destroyed",
    ),
    ("control-results", "notarized corrected withdrawn"),
    ("document-details", "notarized corrected withdrawn"),
    ("documents", "issued revoked replaced transferred surrendered moved movement-cancelled"),
    ("governance", "identity node misconduct proposal root signers"),
    ("models", "notarized activated retired withdrawn"),
    ("reference-data", "notarized corrected agreed withdrawn"),
    ("reference-tables", "published withdrawn"),
    ("table-details", "notarized corrected withdrawn"),
];

/// The topics of one event source.
pub(super) struct Topics {
    known_topics: Vec<String>,
    /// Whether the source has events of a contract that is not built in, whose topics the node
    /// cannot know.
    has_custom_contract: bool,
    /// A description of the valid topics, for error messages.
    expected: String,
}

impl Topics {
    /// Returns the topics of the ledger's events or, if `for_received_records` is set, of received
    /// records. `contract_filter` limits them to one contract.
    pub(super) async fn for_source(
        node: &dyn NodePort,
        for_received_records: bool,
        contract_filter: Option<&str>,
    ) -> Result<Topics, ApiError> {
        let is_wanted = |name: &str| contract_filter.is_none_or(|it| it == name);
        if for_received_records {
            let mut names: Vec<_> = FILEABLE_TYPES.into_iter().filter_map(contract).collect();
            if let Some(contract_filter) = contract_filter {
                check_known("contract", contract_filter, "a contract of shared records", &names)?;
            }
            names.retain(|it| is_wanted(it));
            let known_topics = names.iter().map(|it| format!("{it}.received")).collect();
            let expected = "a topic of received records".into();
            return Ok(Topics { known_topics, has_custom_contract: false, expected });
        }
        check_contract(node, contract_filter).await?;
        let expected = format!("a topic of {}", contract_filter.unwrap_or("this channel's ledger"));
        let mut known_topics = Vec::new();
        let mut has_custom_contract = false;
        for installed in node.contracts().await?.iter().filter(|it| is_wanted(&it.name)) {
            match BUILT_IN.iter().find(|(name, _)| *name == installed.name) {
                Some((name, events)) => {
                    known_topics.extend(events.split(' ').map(|event| format!("{name}.{event}")));
                }
                None => has_custom_contract = true,
            }
        }
        Ok(Topics { known_topics, has_custom_contract, expected })
    }

    /// Checks that `topic` can match an event. It may be a full topic, or a prefix that ends with a
    /// dot. The error explains why it cannot match.
    pub(super) fn check(&self, topic: &str) -> Result<(), String> {
        let is_known_prefix =
            |prefix: &str| self.known_topics.iter().any(|it| it.starts_with(prefix));
        let prefix = format!("{}.", topic.split('.').next().unwrap_or_default());
        let is_possible = match is_known_prefix(&prefix) {
            true => topic == prefix || self.known_topics.iter().any(|it| it == topic),
            false => self.has_custom_contract && is_topic(topic.as_bytes()),
        };
        if is_possible {
            Ok(())
        } else if is_known_prefix(&format!("{topic}.")) {
            Err(format!("{topic:?} is not a topic; a prefix ends with a dot: {prefix:?}"))
        } else if topic.ends_with(".received")
            && !self.known_topics.iter().any(|it| it.ends_with(".received"))
        {
            Err(format!("{topic:?} requires the option `received`"))
        } else {
            Err(unknown_value_message(topic, &self.expected, &self.known_topics))
        }
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn every_topic_literal_in_a_built_in_contract_is_listed() {
        for (name, events) in BUILT_IN {
            let directory = format!("{}/../../contracts/{name}/src", env!("CARGO_MANIFEST_DIR"));
            let files = fs::read_dir(directory).unwrap();
            let source: String =
                files.filter_map(|it| fs::read_to_string(it.unwrap().path()).ok()).collect();
            for rest in source.split(&format!("\"{name}.")).skip(1) {
                let event = rest.split('"').next().unwrap();
                let is_listed = events.split(' ').any(|it| it == event);
                assert!(is_listed || event.starts_with('{'), "add {name}.{event} to BUILT_IN");
            }
        }
    }

    #[test]
    fn a_custom_contract_may_have_any_topic_outside_the_built_in_prefixes() {
        let known_topics = vec!["aeo.suspended".into()];
        let topics = Topics { known_topics, has_custom_contract: true, expected: String::new() };
        let accepted = ["quota.drawn", "aeo.suspend", "Quota"].map(|it| topics.check(it).is_ok());
        assert_eq!(accepted, [true, false, false]);
    }
}
