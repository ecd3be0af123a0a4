//! `precinto network init`: genesis, keys, accounts and a directory per node.
//!
//! ```text
//! <dir>/genesis.cbor            the channel's genesis
//!       code/<hash>.wasm        contract modules by code hash
//!       members/<id>/root.key   kept offline in a real network
//!       members/<id>/admin.key  enrols the member's identities
//!       nodes/<id>/node.toml    configuration, with users.json, keys/, data/ and tokens/ beside it
//! ```

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::{Path, PathBuf},
};

use anyhow::bail;
use precinto_protocol::{cbor, genesis::Genesis, identity::NodeId, registry::Node};
use precinto_server::{
    genesis::{GENESIS_FILE, read_genesis},
    keyfile,
    node_config::{CHANNELS_DIRECTORY, CONTACTS_FILE, MAIN_CHANNEL, NODE_FILE},
    temporary::Temporary,
};

use super::{directory, plan::Plan};

/// Returns the directory of a node: `nodes/<id>`, or `<id>` in a flat layout, where each node has
/// its own genesis file.
pub fn node_dir(network: &Path, node: NodeId) -> PathBuf {
    let flat = network.join(node.to_string());
    if flat.join(NODE_FILE).exists() { flat } else { network.join("nodes").join(node.to_string()) }
}

/// Returns the directories that might belong to nodes, in either layout.
fn node_dirs(network: &Path) -> Vec<PathBuf> {
    let parent_dirs = [network.join("nodes"), network.to_owned()];
    let entries = parent_dirs.into_iter().flat_map(fs::read_dir).flatten().flatten();
    let ids: BTreeSet<NodeId> =
        entries.filter_map(|it| it.file_name().to_str()?.parse().ok()).collect();
    ids.into_iter().map(|id| node_dir(network, id)).collect()
}

/// Returns the genesis file of a network directory, or else a node's copy. The file may be missing.
pub fn genesis_file(network: &Path) -> PathBuf {
    let shared = network.join(GENESIS_FILE);
    if shared.exists() {
        return shared;
    }
    let mut copies = node_dirs(network).into_iter().map(|dir| dir.join(GENESIS_FILE));
    copies.find(|file| file.exists()).unwrap_or(shared)
}

/// Returns the directory of a node's channel. The channel `main` uses the node's own directory.
pub fn channel_dir(network: &Path, node: NodeId, channel: &str) -> PathBuf {
    let node = node_dir(network, node);
    if channel == MAIN_CHANNEL { node } else { node.join(CHANNELS_DIRECTORY).join(channel) }
}

/// Returns the nodes that have a directory in `network`, sorted by id. Includes nodes that joined
/// after the genesis, and omits nodes that any local directory lists as retired.
pub fn local_nodes(network: &Path) -> anyhow::Result<Vec<Node>> {
    let genesis = read_genesis(&genesis_file(network))?;
    let mut nodes: BTreeMap<NodeId, Node> =
        genesis.nodes.into_iter().map(|node| (node.id, node)).collect();
    for dir in node_dirs(network) {
        if let Ok(bytes) = fs::read(dir.join(CONTACTS_FILE)) {
            let contacts: Vec<Node> = cbor::decode(&bytes)?;
            for node in contacts {
                let is_retired = nodes.get(&node.id).is_some_and(|known| !known.is_active());
                if !is_retired {
                    nodes.insert(node.id, node);
                }
            }
        }
    }
    let is_local = |node: &Node| node_dir(network, node.id).join(NODE_FILE).exists();
    Ok(nodes.into_values().filter(|node| node.is_active() && is_local(node)).collect())
}

/// File with the bearer token of a node's account.
pub fn token_file(network: &Path, node: NodeId, account: &str) -> PathBuf {
    node_dir(network, node).join("tokens").join(account)
}

/// Returns the plaintext root and admin key files that a network directory has for `member`.
pub fn plaintext_member_keys(network: &Path, member: &str) -> Vec<PathBuf> {
    let files = ["root", "admin"].map(|it| directory::member_key_file(network, member, it));
    files.into_iter().filter(|it| keyfile::read(it).is_ok()).collect()
}

/// Creates the network that `config_file` describes, in the new directory `dir`. The directory
/// `contracts` supplies the modules (`<contract>.wasm`) and manifests (`<contract>.toml`).
///
/// The network is built under a temporary name and then renamed, so a failure leaves no partial
/// network.
pub fn init(config_file: &Path, contracts: &Path, dir: &Path) -> anyhow::Result<Genesis> {
    let plan = Plan::read(config_file, contracts)?;
    if dir.exists() {
        bail!("{} already exists: remove it or choose another --dir", dir.display());
    }
    let temp_dir = Temporary::at(dir.with_extension("unfinished"))?;
    let genesis = write_network(&plan, temp_dir.path())?;
    temp_dir.publish(dir)?;
    Ok(genesis)
}

fn write_network(plan: &Plan, dir: &Path) -> anyhow::Result<Genesis> {
    let founders =
        plan.outline.members.iter().map(|member| plan.create_founder(member, None, None, dir));
    let founders = founders.collect::<anyhow::Result<Vec<_>>>()?;
    let genesis = plan.genesis(founders.iter());
    let lookup_key = keyfile::random();
    directory::write_genesis(dir, &genesis)?;
    directory::write_modules(dir, &plan.modules)?;
    for node in &genesis.nodes {
        directory::complete_node(dir, node, genesis.hash(), &lookup_key)?;
    }
    Ok(genesis)
}

#[cfg(test)]
pub(super) mod tests {
    use precinto_protocol::registry::NO_END_MS;

    use super::*;

    #[test]
    fn a_node_is_found_in_a_flat_layout() {
        let root = tempfile::tempdir().unwrap();
        let flat = tempfile::tempdir().unwrap();
        let network = development_network(root.path());
        let flat = flat.path();
        fs::rename(node_dir(&network, 2), flat.join("2")).unwrap();
        fs::copy(network.join(GENESIS_FILE), flat.join("2").join(GENESIS_FILE)).unwrap();
        let node_ids: Vec<NodeId> = local_nodes(flat).unwrap().iter().map(|node| node.id).collect();
        assert_eq!(node_ids, [2]);
        assert!(token_file(flat, 2, "officer").exists());
    }

    #[test]
    fn no_identity_of_a_new_network_expires() {
        let root = tempfile::tempdir().unwrap();
        let network = development_network(root.path());
        let genesis = read_genesis(&network.join(GENESIS_FILE)).unwrap();
        assert!(genesis.identities.iter().all(|identity| identity.valid_until_ms == NO_END_MS));
    }

    /// Returns a network file with the members `a`, `b` and `c`, each with one voter. The text ends
    /// with `[parameters]`, so a test can append parameters.
    pub(in crate::setup) fn small_network() -> String {
        let mut text = String::from("name = \"small\"\n");
        for (node, id) in [(1, "a"), (2, "b"), (3, "c")] {
            text += &format!(
                "[[members]]\nid = \"{id}\"\nname = \"Customs {id}\"\ncountry = \"UY\"\n\
                 [[nodes]]\nid = {node}\nmember = \"{id}\"\nrole = \"voter\"\n\
                 p2p = \"127.0.0.1:770{node}\"\napi = \"127.0.0.1:870{node}\"\n"
            );
        }
        text + "[contracts.governance]\n[contracts.aeo]\n[parameters]\n"
    }

    pub(in crate::setup) fn init_text(root: &Path, text: &str) -> anyhow::Result<Genesis> {
        fs::write(root.join("network.toml"), text).unwrap();
        init(&root.join("network.toml"), &contracts(root), &root.join("network"))
    }

    fn init_error(text: &str) -> String {
        let root = tempfile::tempdir().unwrap();
        let error = init_text(root.path(), text).unwrap_err();
        assert_eq!(fs::read_dir(root.path()).unwrap().count(), 2, "only the inputs remain");
        error.to_string()
    }

    #[test]
    fn parameters_and_policies_that_cannot_work_are_refused_together() {
        let policy = "[contracts.aeo]\ncertify = \"owner and 7 of others\"\n";
        let text = small_network().replace("[contracts.aeo]\n", policy);
        let error = init_error(&(text + "atest-members = 2\ncall-fuel = 20\nmax-expiry-ms = 0\n"));
        for part in ["4 problems", "atest-members", "call-fuel", "max-expiry-ms", "7 of others"] {
            assert!(error.contains(part), "{error}");
        }
        assert!(init_error(&(small_network() + "attest-members = 9\n")).contains("at most 3"));
    }

    #[test]
    fn empty_member_names_and_unreachable_or_duplicate_addresses_are_refused() {
        let error_after_replacing =
            |from: &str, to: &str| init_error(&small_network().replace(from, to));
        assert!(error_after_replacing("Customs b", "").contains("member b: name"));
        assert!(error_after_replacing("127.0.0.1:7701", "0.0.0.0:7701").contains("unspecified"));
        assert!(error_after_replacing(":7702", ":7701").contains("already in use"));
    }

    #[test]
    fn a_host_name_is_advertised_and_the_listen_address_is_separate() {
        let root = tempfile::tempdir().unwrap();
        let text = small_network()
            .replace("127.0.0.1:7701", "localhost:7701")
            .replace("127.0.0.1:7702", "b.example:7702")
            .replace("127.0.0.1:7703\"", "c.example:443\"\nlisten = \"127.0.0.3:7703\"");
        let genesis = init_text(root.path(), &text).unwrap();
        assert_eq!(genesis.nodes[0].addresses, ["localhost:7701"]);
        assert_eq!(genesis.version, 3);
        for (node, listen) in [(1, "127.0.0.1:7701"), (2, "0.0.0.0:7702"), (3, "127.0.0.3:7703")] {
            let file = node_dir(&root.path().join("network"), node).join(NODE_FILE);
            let config = precinto_server::node_config::NodeConfig::read(&file).unwrap();
            assert_eq!(config.p2p.to_string(), listen);
        }
    }

    #[test]
    fn a_network_file_can_ask_for_an_earlier_version() {
        for version in [1, 2] {
            let root = tempfile::tempdir().unwrap();
            let text = format!("{}protocol-version = {version}\n", small_network());
            assert_eq!(init_text(root.path(), &text).unwrap().version, version);
        }
    }

    /// Creates a directory with the manifests of all contracts and with placeholder modules.
    /// Returns the directory's path.
    pub(in crate::setup) fn contracts(root: &Path) -> PathBuf {
        let contracts = root.join("contracts");
        fs::create_dir(&contracts).unwrap();
        let sources = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../contracts");
        for source in fs::read_dir(sources).unwrap().map(Result::unwrap) {
            let name = source.file_name().into_string().unwrap();
            let manifest = source.path().join("manifest.toml");
            if !manifest.exists() {
                continue;
            }
            fs::write(contracts.join(format!("{name}.wasm")), &name).unwrap();
            fs::copy(manifest, contracts.join(format!("{name}.toml"))).unwrap();
        }
        contracts
    }

    /// Creates the development network below `root`.
    pub(in crate::setup) fn development_network(root: &Path) -> PathBuf {
        let contracts = contracts(root);
        let config = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../network-configs/dev.toml");
        let dir = root.join("network");
        init(&config, &contracts, &dir).unwrap();
        dir
    }
}
