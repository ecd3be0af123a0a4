//! Three members found a network from separate directories. The governance and recovery tests start
//! from that network.

use std::{
    fs,
    net::{Ipv4Addr, TcpListener},
    ops::Range,
    path::{Path, PathBuf},
    process::Output,
    sync::atomic::{AtomicU16, Ordering},
    time::Duration,
};

use precinto_cluster_tests::{Network, Program, contracts, eventually};
use precinto_protocol::hash::tagged;
use serde_json::Value;

pub(crate) const UY: &str = "uy-dna";
pub(crate) const BR: &str = "br-rfb";
pub(crate) const PE: &str = "pe-sunat";

/// The founders with their nodes. Each has a directory named after it.
const FOUNDERS: [(&str, u64); 3] = [(UY, 1), (BR, 2), (PE, 3)];

/// Long enough for a busy machine to compile a contract or to seal a signer set.
pub(crate) const WITHIN: Duration = Duration::from_secs(120);

/// Runs commands in one directory, so that all paths are relative.
#[derive(Clone, Copy)]
pub(crate) struct Shell<'a> {
    program: &'a Program,
    root: &'a Path,
}

pub(crate) fn shell(network: &Network) -> Shell<'_> {
    Shell { program: network.program(), root: network.root() }
}

impl Shell<'_> {
    /// Runs a command with the network directory `dir`. `␣` stands for a space within an argument.
    pub(crate) fn run(self, dir: &str, command: &str) -> Output {
        let mut program = self.program.command(["--json", "--dir", dir]);
        program.args(command.split_whitespace().map(|it| it.replace('␣', " ")));
        program.envs(crate::protection::environment(self.root));
        program.current_dir(self.root).output().unwrap()
    }

    /// Runs a command that must succeed.
    #[track_caller]
    pub(crate) fn ok(self, dir: &str, command: &str) -> Vec<u8> {
        let output = self.run(dir, command);
        assert!(output.status.success(), "{command}: {}", printed(&output));
        output.stdout
    }

    /// Runs a command that must succeed, and returns its JSON.
    #[track_caller]
    pub(crate) fn json(self, dir: &str, command: &str) -> Value {
        serde_json::from_slice(&self.ok(dir, command)).unwrap()
    }

    /// Runs a command that must fail, and name `cause`.
    #[track_caller]
    pub(crate) fn refused(self, dir: &str, command: &str, cause: &str) {
        let output = self.run(dir, command);
        let text = printed(&output);
        assert!(!output.status.success() && text.contains(cause), "{command}, {cause:?}: {text}");
    }

    /// Repeats a command until it succeeds with JSON that satisfies `is_done`, and returns that
    /// JSON.
    pub(crate) async fn until(
        self,
        dir: &str,
        command: &str,
        is_done: impl Fn(&Value) -> bool,
    ) -> Value {
        let deadline = tokio::time::Instant::now() + WITHIN;
        loop {
            let output = self.run(dir, command);
            let json = serde_json::from_slice::<Value>(&output.stdout).ok();
            if let Some(json) = json.filter(|json| output.status.success() && is_done(json)) {
                return json;
            }
            assert!(tokio::time::Instant::now() < deadline, "{command}: {}", printed(&output));
            tokio::time::sleep(Duration::from_millis(250)).await;
        }
    }

    /// Certifies an operator at Uruguay's node, and writes the proof of it to
    /// `<identifier>.precinto`.
    pub(crate) async fn certify_and_prove(self, identifier: &str) {
        self.ok(UY, &certify(identifier));
        let show = format!("aeo show aeo {identifier} --proof {identifier}.precinto");
        let deadline = tokio::time::Instant::now() + WITHIN;
        // A proof shows the newest state that enough members have signed, which may precede the
        // certification.
        loop {
            self.until(UY, &show, |_| true).await;
            let checked = self.run(UY, &verify(identifier));
            if checked.status.success() {
                return;
            }
            assert!(tokio::time::Instant::now() < deadline, "{}", printed(&checked));
        }
    }

    /// Audits the ledger of Uruguay's node into the directory `audited`; the audit must be clean.
    pub(crate) async fn audit(self, url: &str) -> Value {
        let files = format!("--genesis {UY}/genesis.cbor --token-file {UY}/nodes/1/tokens/auditor");
        let command = format!("audit --from {url} {files} --to audited");
        self.until(UY, &command, |summary| summary["verdict"] == "clean").await
    }
}

pub(crate) fn printed(output: &Output) -> String {
    String::from_utf8_lossy(&[&output.stdout[..], &output.stderr[..]].concat()).into_owned()
}

/// Returns the command that certifies an operator.
pub(crate) fn certify(identifier: &str) -> String {
    format!(
        "aeo certify aeo {identifier} N-{identifier} --types AEOC --roles exporter --from 2026-01-01"
    )
}

/// Returns the command that checks an operator's proof against the genesis.
pub(crate) fn verify(identifier: &str) -> String {
    format!(
        "verify {identifier}.precinto --genesis {UY}/genesis.cbor --operator aeo {identifier} --check"
    )
}

/// Waits until exactly these nodes vote, as node 1 sees it.
pub(crate) async fn voters(network: &Network, expected: &[u64]) {
    let client = network.client(1);
    eventually(&format!("{expected:?} are the voters"), WITHIN, async || {
        let nodes = client.nodes().await.ok()?.nodes;
        let voters: Vec<u64> = nodes.iter().filter(|it| it.votes).map(|it| it.id).collect();
        (voters == expected).then_some(())
    })
    .await;
}

/// Waits until the signer set in force has at least this version at node 1.
pub(crate) async fn sealed(network: &Network, version: u64) {
    let client = network.client(1);
    eventually(&format!("signer set {version} is sealed"), WITHIN, async || {
        let newest = client.blocks(None, Some(1)).await.ok()?.blocks.pop()?;
        (newest.signer_set_version >= version).then_some(())
    })
    .await;
}

/// Adds the node in `<dir>/nodes/<id>` to the network, without starting it.
pub(crate) fn adopt(network: &mut Network, dir: &str, id: u64) {
    let directory = network.root().join(format!("{dir}/nodes/{id}"));
    network.adopt(id, directory);
}

/// Returns a free port of `localhost`, which all networks share. The port is below those of
/// outgoing connections.
pub(crate) fn localhost_port() -> u16 {
    const PORTS: Range<u16> = 20_000..30_000;
    static TRIED: AtomicU16 = AtomicU16::new(0);
    let first = u16::try_from(std::process::id() % 900).unwrap() * 10;
    loop {
        let port = PORTS.start + first + TRIED.fetch_add(1, Ordering::Relaxed);
        assert!(PORTS.contains(&port), "no free port in {PORTS:?}");
        if TcpListener::bind((Ipv4Addr::LOCALHOST, port)).is_ok() {
            return port;
        }
    }
}

fn network_file(api: Ipv4Addr, installed: &[&str]) -> String {
    let mut text = String::from("name = \"founded\"\n");
    for (member, node) in FOUNDERS {
        let country = member[..2].to_uppercase();
        let port = localhost_port();
        text += &format!(
            "[[members]]\nid = \"{member}\"\nname = \"Customs of {country}\"\ncountry = \"{country}\"\n\
             [[nodes]]\nid = {node}\nmember = \"{member}\"\nrole = \"voter\"\n\
             p2p = \"localhost:{port}\"\napi = \"{api}:870{node}\"\n"
        );
    }
    for contract in installed {
        text += &format!("[contracts.{contract}]\n");
    }
    text + "[parameters]\nattest-members = 2\ncall-fuel = 20000000\nmax-expiry-ms = 600000\n"
}

/// Changes a member's name in the draft that Uruguay has signed, first without and then with a
/// matching checksum.
fn a_tampered_draft_is_refused(shell: Shell<'_>) {
    // The file is the CBOR array ["network draft", checksum, content].
    const CHECKSUM: Range<usize> = 17..49;
    const CONTENT: usize = 54;
    let checksum = |draft: &[u8]| tagged("precinto/handover", &[&draft[CONTENT..]]);
    let mut draft = fs::read(shell.root.join("network.draft")).unwrap();
    assert_eq!(draft[CHECKSUM], checksum(&draft).as_bytes()[..]);
    let join = format!("network join tampered.draft --member {BR}");

    let name = draft.windows(13).position(|it| it == b"Customs of PE").unwrap();
    draft[name] = b'K';
    fs::write(shell.root.join("tampered.draft"), &draft).unwrap();
    shell.refused(BR, &join, "is damaged");

    let matching = checksum(&draft);
    draft[CHECKSUM].copy_from_slice(matching.as_bytes());
    fs::write(shell.root.join("tampered.draft"), &draft).unwrap();
    shell.refused(BR, &join, "the draft was modified");
}

fn ceremony(shell: Shell<'_>, api: Ipv4Addr, installed: &[&str], is_protected: bool) {
    fs::write(shell.root.join("network.toml"), network_file(api, installed)).unwrap();
    std::os::unix::fs::symlink(contracts(), shell.root.join("contracts")).unwrap();
    shell.ok(UY, "network draft --config network.toml --contracts contracts --to network.draft");
    let join =
        |member| shell.json(member, &format!("network join network.draft --member {member}"));
    let first = shell.run(UY, &format!("network join network.draft --member {UY}"));
    let text = printed(&first);
    assert_eq!(text.matches("in a PLAINTEXT file").count(), 2, "{text}");
    assert!(text.contains("contract governance") && !text.contains("owner.admin"), "{text}");
    let first: Value = serde_json::from_slice(&first.stdout).unwrap();
    assert_eq!(first["awaiting"], serde_json::json!([BR, PE]));

    a_tampered_draft_is_refused(shell);
    if is_protected {
        crate::protection::join_as_brazil(shell, shell.root);
    }
    assert_eq!(join(BR)["awaiting"], serde_json::json!([PE]));
    let joined = [PE, UY, BR].map(join);
    for field in ["channel", "lookup_key_fingerprint"] {
        assert!(joined[0][field].is_string(), "{joined:?}");
        assert!(joined.iter().all(|it| it[field] == joined[0][field]), "{joined:?}");
    }
}

/// Founds a network with these contracts. Its nodes are not running yet.
pub(crate) async fn found(installed: &[&str]) -> Network {
    found_with(installed, false).await
}

/// Like [`found`]. If `is_protected`, Brazil has no key in a plaintext file.
pub(crate) async fn found_with(installed: &[&str], is_protected: bool) -> Network {
    let mut network = Network::founded_by(|program, root, address| {
        ceremony(Shell { program, root }, address, installed, is_protected);
        root.join(UY)
    })
    .await;
    adopt(&mut network, BR, 2);
    adopt(&mut network, PE, 3);
    network
}

/// Returns the regular files under `directory`, without the reserved disk space of nodes.
pub(crate) fn files(directory: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(directory).unwrap().map(Result::unwrap) {
        let kind = entry.file_type().unwrap();
        if kind.is_dir() {
            found.extend(files(&entry.path()));
        } else if kind.is_file() && entry.file_name() != "ballast" {
            found.push(entry.path());
        }
    }
    found
}

/// Asserts that each member's private keys occur only in that member's directory, as text or as
/// bytes, and that the shared lookup key occurs in no file that travels between members. No node
/// may run.
pub(crate) fn assert_keys_stay_with_their_members(root: &Path, members: &[&str]) {
    let all = files(root);
    // Every encoding of every key, with the key's file and its member's directory, indexed by the
    // first byte.
    let mut secrets: Vec<Vec<(Vec<u8>, &PathBuf, PathBuf)>> = vec![Vec::new(); 256];
    for member in members {
        let own = root.join(member);
        let is_key = |file: &&PathBuf| {
            file.starts_with(&own) && file.extension().is_some_and(|it| it == "key")
        };
        let keys: Vec<&PathBuf> = all.iter().filter(is_key).collect();
        assert!(keys.len() >= 6, "{member} has root, admin, lookup and three node keys");
        for key in keys {
            let text = fs::read(key).unwrap().trim_ascii().to_vec();
            for secret in [hex::decode(&text).unwrap(), text] {
                let first = usize::from(secret[0]);
                secrets[first].push((secret, key, own.clone()));
            }
        }
    }
    for file in &all {
        let bytes = fs::read(file).unwrap();
        let travels = file.parent() == Some(root);
        for (at, byte) in bytes.iter().enumerate() {
            for (secret, key, own) in &secrets[usize::from(*byte)] {
                if bytes[at..].starts_with(secret) {
                    let is_shared = key.ends_with("lookup.key") && !travels;
                    let key = key.display();
                    let place = file.display();
                    assert!(is_shared || file.starts_with(own), "{key} is in {place}");
                }
            }
        }
    }
}
