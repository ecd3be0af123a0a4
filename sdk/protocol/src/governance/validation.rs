//! The conditions that a configuration must meet at founding and after every change.

use alloc::{collections::BTreeSet, format, string::String, vec::Vec};
use core::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use super::{CONTRACT, Configuration, Objection, Quorum, START_SIGNING};
use crate::{
    genesis::is_member_id,
    host::is_code,
    limits::{GOVERNED_VERSION, MAX_STATEMENT_BYTES},
    policy::Policy,
    registry::{ContractEntry, FIRST_ROOT_SIGNER, NodeRole, parameter},
};

/// Maximum number of addresses of a node.
pub const MAX_ADDRESSES: usize = 8;
/// Maximum length of an address in bytes: a domain name, a colon and a port.
pub const MAX_ADDRESS_BYTES: usize = 260;
/// A new node's id may exceed the highest existing id by at most this much. Without a limit, one
/// member could take the largest possible id and leave none for later nodes.
pub const MAX_ID_STEP: u64 = 1000;
/// Maximum number of members, and of active nodes. It bounds the size of a proposal, which holds a
/// ballot for each member and an installation report for each node.
const MAX_MEMBERS_OR_NODES: usize = 64;
const MAX_MEMBER_NAME_BYTES: usize = 256;
/// Methods of the governance contract that nodes call automatically.
const NODE_METHODS: [&str; 5] = ["advance", "installed", "report", "seal", START_SIGNING];
/// Methods that every governance module must have. Without them, members could never pass another
/// proposal.
pub(super) const REQUIRED_GOVERNANCE_METHODS: [&str; 5] =
    ["advance", "installed", "propose", "seal", "vote"];

/// Returns why peers cannot dial `address`, which must be `host:port` with a DNS name or an IP
/// address.
pub fn address_problem(address: &str) -> Option<&'static str> {
    let Some((host, port)) = address.rsplit_once(':') else { return Some("expected host:port") };
    if !port.bytes().all(|b| b.is_ascii_digit()) || !port.parse::<u16>().is_ok_and(|it| it != 0) {
        return Some("expected a port from 1 to 65535");
    }
    let ip = match host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
        Some(bracketed) => bracketed.parse::<Ipv6Addr>().ok().map(|ip| ip.to_canonical()),
        None => host.parse::<Ipv4Addr>().ok().map(IpAddr::V4),
    };
    let is_dns_label = |label: &str| {
        (1..=63).contains(&label.len())
            && label.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'-' || b == b'_')
    };
    let name = host.strip_suffix('.').unwrap_or(host);
    // Reject numeric host names such as "0": resolvers read them as IP addresses.
    let is_host_name = name.split('.').all(is_dns_label)
        && !name.bytes().all(|b| b.is_ascii_digit() || b == b'.')
        && address.len() <= MAX_ADDRESS_BYTES;
    match ip {
        Some(ip) if ip.is_unspecified() => {
            Some("peers cannot reach a node at an unspecified address")
        }
        None if !is_host_name => {
            Some("expected a host name, an IPv4 address or a bracketed IPv6 address")
        }
        _ => None,
    }
}

impl Configuration {
    /// Returns a message for each problem that would keep the channel from working.
    pub fn problems(&self) -> Vec<String> {
        let mut problems = Vec::new();
        self.check_members(&mut problems);
        self.check_nodes(&mut problems);
        for contract in &self.contracts {
            self.check_contract(contract, &mut problems);
        }
        for setting in &self.parameters {
            match self.parameter_range(&setting.name) {
                None => {
                    problems.push(format!("parameter {:?} is not a known parameter", setting.name))
                }
                Some((min, max)) if !(min..=max).contains(&setting.value) => {
                    let max =
                        if max == u64::MAX { String::new() } else { format!(" and at most {max}") };
                    problems.push(format!(
                        "parameter {} = {}: must be at least {min}{max}",
                        setting.name, setting.value
                    ));
                }
                Some(_) => {}
            }
        }
        problems
    }

    /// Refuses `after` if it has problems that this configuration does not have. Existing problems
    /// are tolerated: an earlier release accepted some invalid genesis files, and those channels
    /// must still be able to change.
    ///
    /// # Errors
    /// [`super::code::INVALID_CHANGE`].
    pub fn check_change(&self, after: &Configuration) -> Result<(), Objection> {
        let mut problems = after.problems();
        if !problems.is_empty() {
            let existing_problems = self.problems();
            problems.retain(|problem| !existing_problems.contains(problem));
        }
        if problems.is_empty() { Ok(()) } else { Err(Objection::invalid(problems.join("; "))) }
    }

    /// Returns the lowest and the highest value of a known parameter.
    fn parameter_range(&self, name: &str) -> Option<(u64, u64)> {
        Some(match name {
            parameter::ATTEST_MEMBERS => (1, self.members.len() as u64),
            // Below the minimum, the governance contract would run out of fuel, so members could
            // never raise the limit again. At the maximum, one call takes about a second.
            parameter::CALL_FUEL => (10_000_000, 2_000_000_000),
            // The minimum is six minutes, because nodes sign calls that expire after five minutes
            // and clocks can differ.
            parameter::MAX_EXPIRY_MS => (360_000, 86_400_000),
            parameter::PROTOCOL_VERSION => (self.protocol.into(), self.protocol.into()),
            parameter::MEMBER_TX_PER_SECOND | parameter::MEMBER_PENDING_MAX => (1, u64::MAX),
            parameter::MEMBER_BYTES_PER_SECOND => (MAX_STATEMENT_BYTES as u64, u64::MAX),
            parameter::TIN_MAX_LENGTH => (1, 35),
            parameter::READING_PERIOD_MS => (1_000, u64::MAX),
            // A quorum is a percentage of the members.
            _ => name.parse::<Quorum>().ok().map(|_| (51, 100))?,
        })
    }

    fn check_members(&self, problems: &mut Vec<String>) {
        if self.members.len() > MAX_MEMBERS_OR_NODES {
            problems.push(format!("a channel can have at most {MAX_MEMBERS_OR_NODES} members"));
        }
        for member in &self.members {
            let id = &member.id;
            let name = &member.name;
            let country = &member.country;
            if !is_member_id(id) {
                problems.push(format!(
                    "member {id:?}: id must be 1 to 16 lower-case letters, digits and hyphens"
                ));
            }
            if name.trim().is_empty()
                || name.len() > MAX_MEMBER_NAME_BYTES
                || name.chars().any(char::is_control)
            {
                problems.push(format!(
                    "member {id}: name must be one line of 1 to {MAX_MEMBER_NAME_BYTES} bytes"
                ));
            }
            if country.len() != 2 || !country.bytes().all(|b| b.is_ascii_uppercase()) {
                problems.push(format!(
                    "member {id}: country {country:?} is not a valid ISO 3166-1 alpha-2 code"
                ));
            }
        }
    }

    fn check_nodes(&self, problems: &mut Vec<String>) {
        if self.active_nodes().count() > MAX_MEMBERS_OR_NODES {
            problems
                .push(format!("a channel can have at most {MAX_MEMBERS_OR_NODES} active nodes"));
        }
        if !self.active_nodes().any(|node| node.role == NodeRole::Voter) {
            problems.push("a channel needs at least one voter".into());
        }
        let mut used_keys = BTreeSet::new();
        for node in &self.nodes {
            let id = node.id;
            if self.protocol >= GOVERNED_VERSION && id >= FIRST_ROOT_SIGNER {
                problems.push(format!("node {id}: the id must be below {FIRST_ROOT_SIGNER}"));
            }
            if ![&node.identity_key, &node.network_key, &node.attestation_key]
                .iter()
                .all(|key| used_keys.insert(*key))
            {
                problems.push(format!("node {id}: one of its keys is already in use"));
            }
        }
        for member in self.members.iter().filter(|member| !used_keys.insert(&member.root_key)) {
            problems.push(format!("member {}: its root key is already in use", member.id));
        }
        let mut used_addresses = BTreeSet::new();
        for node in self.active_nodes() {
            let id = node.id;
            if !(1..=MAX_ADDRESSES).contains(&node.addresses.len()) {
                problems.push(format!("node {id}: must have 1 to {MAX_ADDRESSES} addresses"));
            }
            for address in &node.addresses {
                if let Some(problem) = address_problem(address) {
                    problems.push(format!("node {id}: address {address:?}: {problem}"));
                } else if !used_addresses.insert(address.to_ascii_lowercase()) {
                    problems.push(format!("node {id}: address {address:?} is already in use"));
                }
            }
        }
    }

    fn check_contract(&self, contract: &ContractEntry, problems: &mut Vec<String>) {
        let name = &contract.name;
        if !is_code(name.as_bytes()) {
            problems.push(format!(
                "contract {name:?}: name must be 1 to 64 lower-case letters, digits and hyphens"
            ));
        }
        if !contract.policies.is_sorted_by(|a, b| a.method < b.method) {
            problems.push(format!("contract {name}: policies must be sorted by method and unique"));
        }
        let member_count = self.members.len();
        for method_policy in &contract.policies {
            let method = &method_policy.method;
            let text = &method_policy.policy;
            let problem = match text.parse::<Policy>().map(|policy| policy.fewest_members()) {
                _ if name == CONTRACT
                    && NODE_METHODS.contains(&method.as_str())
                    && text != "owner.node" =>
                {
                    "nodes call this method automatically, so its policy must be \"owner.node\""
                        .into()
                }
                Err(error) => format!("{error}"),
                Ok(None) => {
                    format!("no author can satisfy {text:?}: the policy needs a term for the owner")
                }
                Ok(Some(fewest)) if fewest > member_count => {
                    format!("{member_count} members cannot satisfy {text:?}, which needs {fewest}")
                }
                Ok(Some(_)) => continue,
            };
            problems.push(format!("contract {name}, method {method}: {problem}"));
        }
    }
}
