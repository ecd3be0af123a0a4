//! The network file: members, nodes, policies and parameters a network starts with.

use std::{
    net::{Ipv4Addr, SocketAddr},
    path::Path,
};

use precinto_protocol::{
    identity::{MemberId, NodeId},
    policy::Policy,
    registry::{MethodPolicy, NodeRole},
};
use toml::Table;

use crate::{
    fields::{Fields, Problems},
    manifest::Manifest,
};

/// The definition of a network that is to be created.
#[derive(Debug)]
pub struct NetworkConfig {
    /// The network's name.
    pub name: String,
    /// The initial members.
    pub members: Vec<MemberConfig>,
    /// The initial nodes.
    pub nodes: Vec<NodeEntry>,
    /// The initial contracts.
    pub contracts: Vec<ContractConfig>,
    /// The initial parameters, sorted by name.
    pub parameters: Vec<(String, u64)>,
}

/// A member of the network.
#[derive(Debug)]
pub struct MemberConfig {
    /// The member's id.
    pub id: MemberId,
    /// Official name.
    pub name: String,
    /// ISO 3166-1 alpha-2 code.
    pub country: String,
}

/// A node of the network.
#[derive(Debug)]
pub struct NodeEntry {
    /// The node's id.
    pub id: NodeId,
    /// The member that runs it.
    pub member: MemberId,
    /// Voter or learner.
    pub role: NodeRole,
    /// Addresses that peers dial: `host:port`.
    pub addresses: Vec<String>,
    /// Address on which the node listens for peers.
    pub p2p: SocketAddr,
    /// Address on which the node listens for clients.
    pub api: SocketAddr,
}

/// A contract of the network.
#[derive(Debug)]
pub struct ContractConfig {
    /// The contract's id.
    pub id: u32,
    /// Name; its module is `<name>.wasm`.
    pub name: String,
    /// Policies, sorted by method.
    pub policies: Vec<MethodPolicy>,
}

impl NetworkConfig {
    /// Reads `file` and validates its format. The genesis checks later whether the parts are
    /// consistent with each other. The contracts' manifests are beside their modules in the
    /// directory `modules`.
    ///
    /// # Errors
    /// All validation errors of the file, reported together.
    pub fn read(file: &Path, modules: &Path) -> Result<NetworkConfig, Problems> {
        let text = crate::files::read_small_text(file)
            .map_err(|e| Problems::single(file, e.to_string()))?;
        let table: Table =
            text.parse().map_err(|e: toml::de::Error| Problems::single(file, e.to_string()))?;
        let mut problems = Vec::new();
        let config = Self::parse(table, modules, &mut problems);
        Problems::check(file, problems)?;
        Ok(config.expect("a file without problems has every field"))
    }

    fn parse(table: Table, modules: &Path, problems: &mut Vec<String>) -> Option<NetworkConfig> {
        let mut fields = Fields::new(table, "", problems);
        let name = fields.text("name");
        let members = fields.tables("members");
        let nodes = fields.tables("nodes");
        let contracts = fields.table("contracts");
        let parameters = fields.table("parameters");
        fields.finish();
        let members = parse_tables(members, "members", problems, parse_member);
        let nodes = parse_tables(nodes, "nodes", problems, parse_node);
        let contracts = contracts?
            .into_iter()
            .filter_map(|(name, value)| parse_contract(name, value, modules, problems))
            .collect();
        let mut fields = Fields::new(parameters?, "parameters", problems);
        let parameters = fields
            .unread_names()
            .into_iter()
            .filter_map(|name| fields.number(&name, 0).map(|value| (name, value)))
            .collect();
        Some(NetworkConfig { name: name?, members, nodes, contracts, parameters })
    }
}

fn parse_tables<T>(
    tables: Vec<Table>,
    location: &str,
    problems: &mut Vec<String>,
    read: impl Fn(&mut Fields<'_>) -> Option<T>,
) -> Vec<T> {
    let mut items = Vec::new();
    for (index, table) in tables.into_iter().enumerate() {
        let mut fields = Fields::new(table, format!("{location}[{index}]"), problems);
        items.extend(read(&mut fields));
        fields.finish();
    }
    items
}

fn parse_member(fields: &mut Fields<'_>) -> Option<MemberConfig> {
    let id = fields.text("id");
    let name = fields.text("name");
    let country = fields.text("country");
    Some(MemberConfig { id: id?, name: name?, country: country? })
}

fn parse_node(fields: &mut Fields<'_>) -> Option<NodeEntry> {
    let id = fields.number("id", 1);
    let member = fields.text("member");
    let role = fields.text("role");
    let role = role.and_then(|role| match role.as_str() {
        "voter" => Some(NodeRole::Voter),
        "learner" => Some(NodeRole::Learner),
        other => {
            fields.add_problem("role", format_args!("{other:?}: expected voter or learner"));
            None
        }
    });
    // The file's `p2p` is the address that peers dial. `NodeEntry::p2p` is the listen address.
    let address = fields.text("p2p");
    let default_listen = address.as_deref().and_then(|address| {
        let derived = default_listen_address(address);
        if derived.is_none() {
            fields.add_problem("p2p", format_args!("{address:?}: expected host:port"));
        }
        derived
    });
    let p2p = if fields.has("listen") { fields.parsed("listen") } else { default_listen };
    let api = fields.parsed("api");
    let addresses = vec![address?];
    Some(NodeEntry { id: id?, member: member?, role: role?, addresses, p2p: p2p?, api: api? })
}

/// Derives a node's default listen address from the `address` that its peers dial. An IP address is
/// used as it is, `localhost` becomes the loopback address, and any other host name becomes
/// `0.0.0.0`. Returns `None` unless `address` is `host:port`.
pub fn default_listen_address(address: &str) -> Option<SocketAddr> {
    if let Ok(socket) = address.parse() {
        return Some(socket);
    }
    let (host, port) = address.rsplit_once(':')?;
    let is_local = host.trim_end_matches('.').eq_ignore_ascii_case("localhost");
    let ip = if is_local { Ipv4Addr::LOCALHOST } else { Ipv4Addr::UNSPECIFIED };
    Some(SocketAddr::new(ip.into(), port.parse().ok()?))
}

/// Reads a contract's manifest, and applies the policy overrides of the network file.
fn parse_contract(
    name: String,
    value: toml::Value,
    modules: &Path,
    problems: &mut Vec<String>,
) -> Option<ContractConfig> {
    let toml::Value::Table(table) = value else {
        problems.push(format!("contracts.{name}: expected a table"));
        return None;
    };
    let manifest = Manifest::read(&name, modules)
        .map_err(|manifest_problems| {
            problems.extend(
                manifest_problems.iter().map(|problem| format!("contracts.{name}: {problem}")),
            );
        })
        .ok()?;
    let mut policies = manifest.policies;
    let methods = policies.keys().cloned().collect::<Vec<_>>().join(", ");
    let mut fields = Fields::new(table, format!("contracts.{name}"), problems);
    for method in fields.unread_names() {
        let policy: Option<Policy> = fields.parsed(&method);
        match (policies.get_mut(&method), policy) {
            (Some(default), Some(policy)) => *default = policy,
            (Some(_), None) => {}
            (None, _) => {
                fields.add_problem(
                    &method,
                    format_args!("unknown method; expected one of {methods}"),
                );
            }
        }
    }
    let policies = policies
        .into_iter()
        .map(|(method, policy)| MethodPolicy { method, policy: policy.to_string() })
        .collect();
    Some(ContractConfig { id: manifest.id, name, policies })
}

/// Returns the name and the manifest path of every shipped contract.
#[cfg(test)]
pub(crate) fn shipped_manifests() -> Vec<(String, std::path::PathBuf)> {
    let folders = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../contracts");
    let folders = std::fs::read_dir(folders).unwrap().map(|folder| folder.unwrap());
    let shipped = folders.map(|it| (it.file_name(), it.path().join("manifest.toml")));
    let shipped = shipped.filter(|(_, manifest)| manifest.exists());
    shipped.map(|(name, manifest)| (name.into_string().unwrap(), manifest)).collect()
}

#[cfg(test)]
mod tests {
    use std::sync::LazyLock;

    use proptest::prelude::*;

    use super::*;
    use crate::fields::damage::mutated;

    const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");

    /// Copies the shipped contracts' manifests to a directory, under their installed names.
    fn manifests() -> tempfile::TempDir {
        let modules = tempfile::tempdir().unwrap();
        for (contract, manifest) in shipped_manifests() {
            std::fs::copy(manifest, modules.path().join(format!("{contract}.toml"))).unwrap();
        }
        modules
    }

    fn parse(text: &str) -> (Option<NetworkConfig>, Vec<String>) {
        let mut problems = Vec::new();
        let modules = manifests();
        let config = NetworkConfig::parse(text.parse().unwrap(), modules.path(), &mut problems);
        (config, problems)
    }

    #[test]
    fn the_networks_that_ship_are_well_formed() {
        let modules = manifests();
        let mut file_count = 0;
        for entry in std::fs::read_dir(Path::new(ROOT).join("network-configs")).unwrap() {
            let path = entry.unwrap().path();
            if path.extension().is_some_and(|e| e == "toml") {
                NetworkConfig::read(&path, modules.path()).unwrap();
                file_count += 1;
            }
        }
        assert_eq!(file_count, 4);
    }

    proptest! {
        /// An invalid file causes a reported error, never a panic.
        #[test]
        fn a_mutated_file_is_parsed_or_reports_errors(text in mutated(DEV)) {
            let modules = &*MODULES;
            let Ok(table) = text.parse() else { return Ok(()) };
            let mut problems = Vec::new();
            let config = NetworkConfig::parse(table, modules.path(), &mut problems);
            prop_assert!(config.is_some() || !problems.is_empty());
        }
    }

    const DEV: &str =
        include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/../../network-configs/dev.toml"));

    static MODULES: LazyLock<tempfile::TempDir> = LazyLock::new(manifests);

    #[test]
    fn every_problem_is_reported() {
        let (_, problems) = parse(
            r#"
            name = 1
            members = [{ id = "a", name = "A", land = "UY" }]
            nodes = [{ id = 0, member = "a", role = "boss", p2p = "x", api = "127.0.0.1:1" }]
            [contracts.aeo]
            certify = "3 of parties"
            certfy = "owner"
            [contracts.tariffs]
            [parameters]
            call-fuel = "much"
            "#,
        );
        assert_eq!(problems.len(), 10, "{problems:#?}");
        let is_reported = |text: &str| problems.iter().any(|problem| problem.contains(text));
        assert!(
            is_reported("contracts.aeo.certfy: unknown method; expected one of"),
            "{problems:#?}"
        );
        assert!(is_reported("contracts.aeo.certify: \"3 of parties\""), "{problems:#?}");
        assert!(is_reported("contracts.tariffs: "), "{problems:#?}");
    }

    #[test]
    fn the_network_file_overrides_the_policies_of_manifests() {
        let (config, problems) = parse(
            r#"
            name = "x"
            members = []
            nodes = []
            [contracts.aeo]
            certify = "2 of members"
            [contracts.governance]
            [parameters]
            "#,
        );
        assert!(problems.is_empty(), "{problems:?}");
        let contracts = config.unwrap().contracts;
        let policy = |contract: usize, method: &str| {
            let policies = &contracts[contract].policies;
            policies.iter().find(|it| it.method == method).map(|it| it.policy.clone())
        };
        assert_eq!((contracts[0].id, contracts[1].id), (2, 1));
        assert_eq!(policy(0, "certify").as_deref(), Some("2 of members"));
        assert_eq!(policy(0, "suspend").as_deref(), Some("owner.officer"));
        assert_eq!(policy(1, "enrol").as_deref(), Some("owner.admin"));
        assert!(
            contracts[0].policies.is_sorted_by_key(|it| &it.method),
            "the genesis requires policies sorted by method"
        );
    }
}
