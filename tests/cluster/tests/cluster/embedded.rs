//! The binary creates networks in an empty directory, from the templates and contracts that it
//! contains.

use std::{collections::BTreeSet, fs, path::Path, process::Output};

use precinto_cluster_tests::{built, contracts};
use serde_json::Value;

const TEMPLATES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../network-configs");

/// Runs a command with `dir` as its working directory and its temporary directory.
fn run(dir: &Path, line: &str) -> Output {
    let mut command = built("precinto");
    command.args(line.split(' ')).current_dir(dir).env("TMPDIR", dir).env_remove("PRECINTO_DIR");
    command.output().expect("the binary starts")
}

fn printed(dir: &Path, line: &str) -> String {
    let output = run(dir, line);
    assert!(output.status.success(), "{line}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("text")
}

fn json(dir: &Path, line: &str) -> Value {
    serde_json::from_str(&printed(dir, &format!("--json {line}"))).expect("JSON")
}

fn names_in(dir: &Path) -> BTreeSet<String> {
    let entries = fs::read_dir(dir).expect("a directory");
    entries.map(|it| it.expect("an entry").file_name().to_string_lossy().into_owned()).collect()
}

#[test]
fn init_needs_no_file_and_installs_the_built_modules() {
    let temporary = tempfile::tempdir().unwrap();
    let dir = temporary.path();
    assert_eq!(json(dir, "network init")["network"], "dev");
    assert_eq!(names_in(dir), BTreeSet::from(["network".to_owned()]));

    // Modules are stored under their hashes. A file at the former default path takes precedence
    // over the template.
    fs::create_dir(dir.join("network-configs")).unwrap();
    let edited = printed(dir, "network template dev").replace("name = \"dev\"", "name = \"mine\"");
    fs::write(dir.join("network-configs/dev.toml"), edited).unwrap();
    std::os::unix::fs::symlink(contracts(), dir.join("built")).unwrap();
    assert_eq!(json(dir, "--dir other network init --contracts built")["network"], "mine");
    assert_eq!(names_in(&dir.join("network/code")), names_in(&dir.join("other/code")));
}

#[test]
fn every_network_file_is_a_template() {
    let temporary = tempfile::tempdir().unwrap();
    let dir = temporary.path();
    let mut files = BTreeSet::new();
    for template in json(dir, "network template")["templates"].as_array().unwrap() {
        let name = template["name"].as_str().unwrap();
        let file = fs::read_to_string(format!("{TEMPLATES}/{name}.toml")).unwrap();
        assert_eq!(printed(dir, &format!("network template {name}")), file);
        files.insert(format!("{name}.toml"));
    }
    assert_eq!(files, names_in(Path::new(TEMPLATES)));

    let unknown = run(dir, "network template prod");
    assert_eq!(unknown.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&unknown.stderr).contains("production"));
}

#[test]
fn the_production_template_becomes_a_draft_unless_a_contract_is_unknown() {
    let temporary = tempfile::tempdir().unwrap();
    let dir = temporary.path();
    let template = printed(dir, "network template production");
    let draft = "network draft --config network.toml --to network.draft";

    fs::write(dir.join("network.toml"), format!("{template}[contracts.example-quota]\n")).unwrap();
    let refused = run(dir, draft);
    let said = String::from_utf8_lossy(&refused.stderr);
    assert!(!refused.status.success());
    assert!(said.contains("example-quota") && said.contains("--contracts"), "{said}");
    assert_eq!(names_in(dir), BTreeSet::from(["network.toml".to_owned()]));

    fs::write(dir.join("network.toml"), template).unwrap();
    assert_eq!(json(dir, draft)["awaiting"].as_array().unwrap().len(), 3);
}

#[test]
fn the_version_names_the_commit_and_the_formats() {
    let version = printed(&std::env::temp_dir(), "--version");
    let start = concat!("precinto ", env!("CARGO_PKG_VERSION"), " (commit ");
    assert!(version.starts_with(start), "{version}");
    let protocol = format!("protocol 1 to {}", precinto_protocol::limits::NEWEST_VERSION);
    let vault = format!("vault {}", precinto_exchange::VAULT_FORMAT);
    // The tests are in the directory `build/PACKAGE/HASH/out` of their profile.
    let test = std::env::current_exe().unwrap();
    let profile = test.ancestors().nth(5).and_then(|it| it.file_name()).unwrap();
    for part in [&protocol, &vault, &format!("; profile {})", profile.display())] {
        assert!(version.contains(part.as_str()), "{version}");
    }
}
