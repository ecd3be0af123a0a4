//! A member's own rules for refusing endorsements, in addition to the checks of contracts.

use std::{collections::BTreeSet, fmt, str::FromStr};

use toml::Table;

use crate::fields::Fields;

/// The calls that this node refuses to endorse. Without rules, it endorses every call that would
/// commit.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Rules {
    refuse: Vec<Rule>,
}

/// A pattern of calls: `contract.method`, or `contract.method of member`. `*` matches any name.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Rule {
    contract: Pattern,
    method: Pattern,
    member: Pattern,
}

/// An exact name, or the wildcard.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Pattern {
    Any,
    Name(String),
}

/// The text is not a valid rule.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("expected contract.method or contract.method of member, with * for any")]
pub(super) struct ParseRuleError;

impl Rules {
    /// Reads the table `[endorsement]` of a node's configuration.
    pub(crate) fn read(table: Table, problems: &mut Vec<String>) -> Rules {
        let mut fields = Fields::new(table, "endorsement", problems);
        let refuse = fields.parsed_list("refuse");
        fields.finish();
        Rules { refuse }
    }

    /// Returns the rules as they are written in the configuration.
    pub(crate) fn texts(&self) -> BTreeSet<String> {
        self.refuse.iter().map(Rule::to_string).collect()
    }

    /// Returns these rules together with those of the member's other nodes.
    pub(super) fn with_sibling_rules(&self, texts: &BTreeSet<String>) -> Rules {
        let sibling_rules = texts.iter().filter_map(|text| text.parse().ok());
        Rules { refuse: self.refuse.iter().cloned().chain(sibling_rules).collect() }
    }

    /// Whether these rules refuse every call that `other` refuses.
    pub(crate) fn covers(&self, other: &Rules) -> bool {
        let covers = |ours: &Pattern, other: &Pattern| *ours == Pattern::Any || ours == other;
        other.refuse.iter().all(|other| {
            self.refuse.iter().any(|ours| {
                covers(&ours.contract, &other.contract)
                    && covers(&ours.method, &other.method)
                    && covers(&ours.member, &other.member)
            })
        })
    }

    /// Returns the first rule that refuses this call by `member`, if any.
    pub(super) fn refusing_rule(
        &self,
        contract: &str,
        method: &str,
        member: &str,
    ) -> Option<String> {
        let applies = |rule: &&Rule| {
            rule.contract.matches(contract)
                && rule.method.matches(method)
                && rule.member.matches(member)
        };
        self.refuse.iter().find(applies).map(Rule::to_string)
    }
}

impl Pattern {
    fn new(text: &str) -> Result<Pattern, ParseRuleError> {
        let is_name_char =
            |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-' || c == '_';
        match text {
            "*" => Ok(Pattern::Any),
            text if !text.is_empty() && text.chars().all(is_name_char) => {
                Ok(Pattern::Name(text.into()))
            }
            _ => Err(ParseRuleError),
        }
    }

    fn matches(&self, name: &str) -> bool {
        match self {
            Pattern::Any => true,
            Pattern::Name(pattern) => pattern == name,
        }
    }
}

impl FromStr for Rule {
    type Err = ParseRuleError;

    fn from_str(text: &str) -> Result<Rule, ParseRuleError> {
        let (call, member) = text.split_once(" of ").unwrap_or((text, "*"));
        let (contract, method) = call.split_once('.').ok_or(ParseRuleError)?;
        let [contract, method, member] = [contract, method, member].map(Pattern::new);
        Ok(Rule { contract: contract?, method: method?, member: member? })
    }
}

impl fmt::Display for Pattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Pattern::Any => "*",
            Pattern::Name(name) => name,
        })
    }
}

impl fmt::Display for Rule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.contract, self.method)?;
        match &self.member {
            Pattern::Any => Ok(()),
            member => write!(f, " of {member}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rules(texts: &[&str]) -> Rules {
        Rules { refuse: texts.iter().map(|text| text.parse().unwrap()).collect() }
    }

    #[test]
    fn a_rule_refuses_only_matching_calls() {
        let rules = rules(&["aeo.annul", "aeo.* of br-rfb", "*.revoke of pe-sunat"]);
        let refused = |contract, method, member| rules.refusing_rule(contract, method, member);
        assert_eq!(refused("aeo", "annul", "uy-dna").as_deref(), Some("aeo.annul"));
        assert_eq!(refused("aeo", "certify", "br-rfb").as_deref(), Some("aeo.* of br-rfb"));
        assert_eq!(
            refused("governance", "revoke", "pe-sunat").as_deref(),
            Some("*.revoke of pe-sunat")
        );
        assert_eq!(refused("aeo", "certify", "uy-dna"), None);
        assert_eq!(refused("governance", "enrol", "br-rfb"), None);
        assert_eq!(Rules::default().refusing_rule("aeo", "annul", "uy-dna"), None);
    }

    #[test]
    fn malformed_rules_are_refused() {
        for bad in ["", "aeo", "aeo.", ".annul", "aeo.annul of ", "aeo.annul by br", "Aeo.annul"] {
            assert_eq!(bad.parse::<Rule>(), Err(ParseRuleError), "{bad}");
        }
    }
}
