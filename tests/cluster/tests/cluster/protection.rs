//! A member without a key in plaintext: root and admin keys in SoftHSM, and node keys under a key
//! from a program.

use std::{fs, path::Path, process::Command};

use precinto_cluster_tests::skip;

use crate::founding::{BR, Shell, UY, files};

pub(crate) const MODULE: &str = "/usr/lib/softhsm/libsofthsm2.so";
pub(crate) const PIN: &str = "471108";

pub(crate) fn environment(root: &Path) -> [(&'static str, String); 4] {
    [
        ("SOFTHSM2_CONF", root.join("softhsm2.conf").display().to_string()),
        ("PRECINTO_PKCS11_MODULE", MODULE.into()),
        ("PRECINTO_PKCS11_PIN", PIN.into()),
        ("PRECINTO_KEY_PASSPHRASE", "a long passphrase".into()),
    ]
}

pub(crate) fn has_softhsm() -> bool {
    Path::new(MODULE).exists()
}

/// Returns the name of Brazil's `root` or `admin` key.
pub(crate) fn key(purpose: &str) -> String {
    if has_softhsm() {
        format!("pkcs11:token=br;object={purpose}")
    } else {
        format!("br.{purpose}")
    }
}

/// Creates Brazil's keys, and adds Brazil to the draft. The node's side sees only the public files.
pub(crate) fn join_as_brazil(shell: Shell<'_>, root: &Path) {
    if has_softhsm() {
        fs::create_dir(root.join("token")).unwrap();
        let settings = format!("directories.tokendir = {}\n", root.join("token").display());
        fs::write(root.join("softhsm2.conf"), settings).unwrap();
        let mut create = Command::new("softhsm2-util");
        create.args(["--init-token", "--free", "--label", "br", "--pin", PIN, "--so-pin", PIN]);
        assert!(create.envs(environment(root)).output().unwrap().status.success());
    } else {
        skip(
            "protection::token",
            "SoftHSM is not installed, so the keys are files with a passphrase",
        );
    }
    for purpose in ["root", "admin"] {
        let create = format!(
            "key create {} {}",
            key(purpose),
            if has_softhsm() { "" } else { "--passphrase" }
        );
        let public = shell.json(BR, &create)["public_key"].as_str().unwrap().to_owned();
        fs::write(root.join(format!("{purpose}.pub")), format!("ed25519-public:{public}\n"))
            .unwrap();
        shell.refused(BR, &create, "already");
    }
    if has_softhsm() {
        shell.refused(
            BR,
            &format!("key show {}?pin-value=999999", key("root")),
            "the PIN is wrong",
        );
    }
    fs::write(root.join("outside"), "5a".repeat(32)).unwrap();
    let source = format!("program␣cat␣{}", root.join("outside").display());
    let join = format!(
        "network join network.draft --member {BR} --root-key root.pub --admin-key admin.pub"
    );
    assert_eq!(shell.json(BR, &format!("{join} --key-source {source}"))["unsigned"], true);
    shell.ok(
        BR,
        &format!(
            "network sign network.draft --root-key {} --admin-key {}",
            key("root"),
            key("admin")
        ),
    );
}

/// Asserts that Brazil's key files in `dirs` are encrypted, and that its backup lacks the lookup
/// key in plaintext.
pub(crate) fn assert_no_plaintext_key(root: &Path, dirs: &[&str]) {
    let all = dirs.iter().flat_map(|it| files(&root.join(it)));
    let keys = Vec::from_iter(all.filter(|it| it.extension().is_some_and(|it| it == "key")));
    assert_eq!(keys.len(), 6 * dirs.len(), "{keys:?}");
    for key in keys {
        assert!(fs::read(&key).unwrap().starts_with(b"precinto/encrypted/1 "), "{key:?}");
    }
    let lookup_key = fs::read_to_string(root.join(UY).join("nodes/1/keys/lookup.key")).unwrap();
    let backup = fs::read(root.join(format!("{BR}.backup"))).unwrap();
    assert!(!String::from_utf8_lossy(&backup).contains(lookup_key.trim()));
}
