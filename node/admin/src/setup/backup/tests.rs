use std::{
    assert_matches,
    os::unix::fs::{PermissionsExt, symlink},
    path::PathBuf,
    process::Command,
};

use age::{pq::Identity, secrecy::ExposeSecret};
use precinto_member::accounts::token_digest;
use precinto_protocol::{cbor, governance::ReplaceNode, hash::sha256, keys::PublicKey};
use precinto_server::{
    key_source::KeySource,
    node_config::{NODE_FILE, NodeConfig},
};
use tempfile::TempDir;

use super::*;
use crate::setup::{
    init::{local_nodes, node_dir, tests::development_network},
    protection::protect,
    successor::{self, NewNode, REQUEST_FILE, Successor},
};

const IMAGE: &[u8] = b"an image";

/// A stopped node with a file in its vault, and a path for its backup.
struct Fixture {
    root: TempDir,
    old_dir: PathBuf,
    file: PathBuf,
}

impl Fixture {
    fn new() -> Fixture {
        let root = tempfile::tempdir().unwrap();
        let old_dir = node_dir(&development_network(root.path()), 1);
        let config = NodeConfig::read(&old_dir.join(NODE_FILE)).unwrap();
        let vault = config.vault_key.open(&config.vault).unwrap();
        vault.add_chunk(&sha256(&[IMAGE]), IMAGE.len() as u64, 0, IMAGE).unwrap();
        Fixture { file: root.path().join("backup"), old_dir, root }
    }

    fn new_dir(&self) -> PathBuf {
        self.root.path().join("elsewhere/nodes/5")
    }

    fn restore(&self, identity: Option<&Path>, disable: &[&str]) -> anyhow::Result<Successor> {
        let disable: Vec<String> = disable.iter().map(|it| (*it).to_owned()).collect();
        successor::restore(&self.file, identity, None, &disable, &new_node(5), &self.new_dir())
    }

    fn check(&self, identity: Option<&Path>, keys: &VaultKeys) -> (Description, Vec<VaultCheck>) {
        let scratch = tempfile::tempdir().unwrap();
        let checked = check(&self.file, identity, keys, scratch.path()).unwrap();
        assert_eq!(fs::read_dir(scratch.path()).unwrap().count(), 0);
        checked
    }

    #[track_caller]
    fn assert_restore_fails(&self, identity: Option<&Path>, disable: &[&str], cause: &str) {
        let error = format!("{:#}", self.restore(identity, disable).unwrap_err());
        assert!(error.contains(cause), "{error}");
        assert!(
            !self.root.path().join("elsewhere").exists(),
            "a failed restore must leave no files"
        );
    }

    fn create_identity(&self, name: &str) -> (PathBuf, Recipient) {
        let identity = Identity::generate();
        let file = self.root.path().join(name);
        fs::write(&file, identity.to_string().expose_secret()).unwrap();
        (file, parse_recipients(&[identity.to_public().to_string()], &[]).unwrap().remove(0))
    }
}

fn new_node(node: NodeId) -> NewNode {
    NewNode { node, p2p: None, api: None, address: Vec::new(), key_source: None }
}

fn read_trimmed(file: PathBuf) -> String {
    fs::read_to_string(file).unwrap().trim().to_owned()
}

#[test]
fn a_restored_node_is_a_new_node_with_the_vault_accounts_and_files() {
    let fixture = Fixture::new();
    let old = &fixture.old_dir;
    let new = fixture.new_dir();
    fs::create_dir(old.join("audit")).unwrap();
    fs::write(old.join("audit/trail-1.jsonl"), "{}\n{\"half").unwrap();
    fs::write(fixture.root.path().join("chain.pem"), "chain").unwrap();
    symlink(fixture.root.path().join("chain.pem"), old.join("chain.pem")).unwrap();
    // The node listens on all interfaces, so only its registered address can be advertised.
    let settings = read_trimmed(old.join(NODE_FILE)).replace("127.0.0.1:7701", "0.0.0.0:7701");
    fs::write(old.join(NODE_FILE), settings).unwrap();
    create(old, &fixture.file, &[], false).unwrap();
    assert_eq!(fs::metadata(&fixture.file).unwrap().permissions().mode() & 0o777, 0o600);
    assert!(create(old, &fixture.file, &[], false).is_err(), "a backup is never overwritten");
    fixture.assert_restore_fails(None, &["nobody"], "does not exist");
    let too_low = successor::restore(&fixture.file, None, None, &[], &new_node(1), &new);
    assert!(format!("{:#}", too_low.unwrap_err()).contains("must be greater"));

    let enabled = fixture.restore(None, &["analyst"]).unwrap().enabled_accounts.unwrap();
    assert!(enabled.contains(&"officer".to_owned()) && !enabled.contains(&"analyst".to_owned()));
    assert!(!new.join("tokens/analyst").exists());
    let tokens = [old, &new].map(|dir| read_trimmed(dir.join("tokens/officer")));
    assert_ne!(tokens[0], tokens[1]);
    let users = read_trimmed(new.join("users.json"));
    assert!(tokens.iter().all(|token| users.contains(&token_digest(token).to_hex())));
    assert_eq!(fs::read(new.join("audit/trail-1.jsonl")).unwrap(), b"{}\n");
    assert_eq!(read_trimmed(new.join("chain.pem")), "chain");
    let config = NodeConfig::read(&new.join(NODE_FILE)).unwrap();
    let vault = config.vault_key.open(&config.vault).unwrap();
    assert_eq!(vault.chunk(&sha256(&[IMAGE]), 0).unwrap().unwrap(), IMAGE);
    local_nodes(&fixture.root.path().join("elsewhere"))
        .expect("the restore copies the genesis into the network directory");

    let request: ReplaceNode = cbor::decode(&fs::read(new.join(REQUEST_FILE)).unwrap()).unwrap();
    let genesis = ChannelFiles::read(&new).unwrap().genesis;
    let before = genesis.nodes.iter().find(|node| node.id == 1).unwrap();
    assert_eq!(request.successor.addresses, before.addresses);
    assert_ne!(request.successor.storage_id, before.storage_id);
    let message = request.successor.possession(&genesis.hash());
    for (key, signature) in request.successor.keys().into_iter().zip(request.possessions()) {
        assert!(PublicKey::from_bytes(key).unwrap().verify(message.as_bytes(), signature));
        assert!(![before.identity_key, before.network_key, before.attestation_key].contains(key));
    }
    assert!(fixture.restore(None, &[]).is_err(), "a restore must refuse an existing directory");
}

#[test]
fn a_backup_has_no_token_signing_key_or_earlier_backup() {
    let fixture = Fixture::new();
    let old = &fixture.old_dir;
    create(old, &old.join("earlier"), &[], false).unwrap();
    symlink(old.join("tokens/admin"), old.join("token")).unwrap();
    symlink(old.join("keys/network.key"), old.join("key")).unwrap();
    fs::create_dir_all(old.join("saved/idempotency")).unwrap();
    fs::write(old.join("saved/idempotency/current"), "1\n").unwrap();
    let (_, warnings) = create(old, &fixture.file, &[], false).unwrap();
    assert_eq!(warnings.len(), 3, "{warnings:?}");
    let archive = fs::read(&fixture.file).unwrap();
    let archive = String::from_utf8_lossy(&archive);
    assert!(archive.contains(&read_trimmed(old.join("keys/vault.key"))));
    assert!(!archive.contains("node/earlier") && !archive.contains("saved/idempotency"));
    let keys = ["keys/identity.key", "keys/network.key", "keys/attestation.key"];
    for secret in keys.into_iter().chain(["tokens/admin", "tokens/officer"]) {
        assert!(!archive.contains(&read_trimmed(old.join(secret))), "{secret}");
    }
}

#[test]
fn damage_truncation_and_a_wrong_identity_are_refused() {
    let fixture = Fixture::new();
    let (identity, recipient) = fixture.create_identity("own");
    let (wrong_identity, _) = fixture.create_identity("other");
    for recipients in [Vec::new(), vec![recipient]] {
        let _ = fs::remove_file(&fixture.file);
        create(&fixture.old_dir, &fixture.file, &recipients, false).unwrap();
        let intact = fs::read(&fixture.file).unwrap();
        let key = read_trimmed(fixture.old_dir.join("keys/vault.key"));
        let key_offset = intact.windows(key.len()).position(|it| it == key.as_bytes());
        assert_eq!(key_offset.is_some(), recipients.is_empty());
        let mut flipped = intact.clone();
        flipped[key_offset.unwrap_or(intact.len() / 2)] ^= 1;
        for bytes in [&flipped[..], &intact[..intact.len() / 2], &intact[..intact.len() - 1536]] {
            fs::write(&fixture.file, bytes).unwrap();
            fixture.assert_restore_fails(Some(&identity), &[], "failed to read the backup");
        }
        fs::write(&fixture.file, intact).unwrap();
        assert_eq!(fixture.check(Some(&identity), &[]).0.channels[0].vault_files, 1);
    }
    fixture.assert_restore_fails(None, &[], "--identity");
    fixture.assert_restore_fails(Some(&wrong_identity), &[], "does not decrypt");
    fixture.restore(Some(&identity), &[]).unwrap();
}

#[test]
fn a_check_passes_only_if_it_has_read_the_vault() {
    let fixture = Fixture::new();
    let back_up_and_check = |keys: &VaultKeys| {
        let _ = fs::remove_file(&fixture.file);
        create(&fixture.old_dir, &fixture.file, &[], false).unwrap();
        fixture.check(None, keys).1.remove(0)
    };
    let readable = VaultCheck::Readable { documents: 0 };
    assert_eq!(back_up_and_check(&[]), readable);
    let correct_key =
        precinto_server::keyfile::read(&fixture.old_dir.join("keys/vault.key")).unwrap();
    let keys = [[7; 32].into(), correct_key];
    let program_marker = fixture.root.path().join("ran");
    let settings = read_trimmed(fixture.old_dir.join(NODE_FILE));
    for source in
        ["variable PRECINTO_UNSET".into(), format!("program touch {}", program_marker.display())]
    {
        fs::write(
            fixture.old_dir.join(NODE_FILE),
            format!("{settings}\n[vault]\nkey = {source:?}"),
        )
        .unwrap();
        assert!(
            matches!(back_up_and_check(&[]), VaultCheck::NotChecked { .. })
                && !program_marker.exists()
        );
        assert_matches!(back_up_and_check(&keys[..1]), VaultCheck::Unreadable { .. });
        assert_eq!(back_up_and_check(&keys), readable);
    }
    fs::write(fixture.old_dir.join("vault/files").join(sha256(&[IMAGE]).to_hex()), "damaged")
        .unwrap();
    assert_matches!(back_up_and_check(&keys), VaultCheck::Unreadable { .. });
}

#[test]
fn only_regular_files_below_the_node_are_restored() {
    let fixture = Fixture::new();
    let description = br#"{"format":2,"node":1,"created_ms":1,"channels":[],"tokens":{}}"#;
    for (name, kind, cause) in [
        ("node/../../escaped", tar::EntryType::Regular, "outside"),
        ("node//escaped", tar::EntryType::Regular, "outside"),
        ("node/link", tar::EntryType::Symlink, "not a regular file"),
        ("node/keys/identity.key", tar::EntryType::Regular, "signing key"),
    ] {
        let mut archive = tar::Builder::new(Vec::new());
        let first = ("backup.json", tar::EntryType::Regular, &description[..]);
        for (name, kind, bytes) in [first, (name, kind, &b""[..])] {
            let mut header = tar::Header::new_gnu();
            header.as_old_mut().name[..name.len()].copy_from_slice(name.as_bytes());
            header.set_entry_type(kind);
            header.set_size(bytes.len() as u64);
            header.set_cksum();
            archive.append(&header, bytes).unwrap();
        }
        fs::write(&fixture.file, archive.into_inner().unwrap()).unwrap();
        fixture.assert_restore_fails(None, &[], cause);
    }
}

#[test]
fn a_backup_of_the_first_release_restores_with_a_warning() {
    let root = tempfile::tempdir().unwrap();
    let recording = "../../tests/compat/8103445/network.tar.xz";
    let mut extract = Command::new("tar");
    extract.arg("-xf").arg(Path::new(env!("CARGO_MANIFEST_DIR")).join(recording));
    extract.args(["--wildcards", "*node-1.backup"]).current_dir(root.path());
    assert!(extract.status().unwrap().success());
    let file = root.path().join("node-1.backup");
    let new_dir = root.path().join("new");
    assert!(Kind::detect(&file).unwrap() == Kind::Format1);
    let error = crate::export::export(&file, &new_dir, &Default::default()).unwrap_err();
    assert!(error.to_string().contains("holds no private records"), "{error}");
    let restored = successor::restore(&file, None, None, &[], &new_node(9), &new_dir).unwrap();
    assert!(restored.warnings.iter().any(|it| it.contains("no private records")));
    let digest = token_digest(&read_trimmed(new_dir.join("tokens/officer"))).to_hex();
    assert!(read_trimmed(new_dir.join("users.json")).contains(&digest));
}

#[test]
fn a_prepared_node_keeps_its_tokens_and_needs_an_address_that_peers_can_dial() {
    let fixture = Fixture::new();
    let old = &fixture.old_dir;
    let new_dir = fixture.new_dir();
    fs::remove_dir_all(old.join("data")).unwrap();
    let mut new = NewNode { p2p: Some("0.0.0.0:7705".parse().unwrap()), ..new_node(5) };
    assert!(successor::prepare(old, &new, &new_dir).unwrap_err().to_string().contains("--address"));
    assert!(!fixture.root.path().join("elsewhere").exists());
    new.address.push("node.example:7705".into());
    assert!(successor::prepare(old, &new, &new_dir).unwrap().warnings[0].contains("copy vault/"));
    assert_eq!(read_trimmed(new_dir.join("tokens/admin")), read_trimmed(old.join("tokens/admin")));
}

#[test]
fn an_archive_has_no_secrets_and_the_old_storage_id_is_never_reused() {
    let fixture = Fixture::new();
    let without_ledger = fixture.root.path().join("plain");
    let archive = fixture.root.path().join("archive");
    create(&fixture.old_dir, &without_ledger, &[], false).unwrap();
    let error = extract_archive(&without_ledger, None, &archive).unwrap_err();
    assert!(format!("{error:#}").contains("--ledger") && !archive.exists());

    create(&fixture.old_dir, &fixture.file, &[], true).unwrap();
    assert!(fixture.check(None, &[]).0.channels[0].ledger.is_some());
    extract_archive(&fixture.file, None, &archive).unwrap();
    let mut names: Vec<_> =
        fs::read_dir(&archive).unwrap().map(|it| it.unwrap().file_name()).collect();
    names.sort();
    assert_eq!(names, ["code", "data", "genesis.cbor", "node.toml"]);
    fixture.restore(None, &[]).unwrap();
    let [old, archived, restored] = [&fixture.old_dir, &archive, &fixture.new_dir()].map(|dir| {
        let files = ChannelFiles::read(dir).unwrap();
        let data = precinto_storage::ChannelDirectory::new(&files.config.data);
        (
            data.open(files.config.node, &files.genesis.hash()).unwrap().0.storage_id(),
            data.has_archive(),
        )
    });
    assert_eq!(archived, ([0; 16], false));
    assert!(restored.0 != old.0 && restored.1);
}

#[test]
#[expect(deprecated, reason = "the age-keygen of Debian 12 creates only X25519 keys")]
fn only_a_verified_backup_is_recorded_and_replaces_older_backups() {
    let fixture = Fixture::new();
    let backup_dir = fixture.root.path().join("backups");
    let data = fixture.old_dir.join("data");
    fs::create_dir(&backup_dir).unwrap();
    let old = [
        "node-1-20200101T000000Z.backup",
        "node-1-20210101T000000Z.backup",
        "node-1-mine.backup",
        "node-11-20200101T000000Z.backup",
    ];
    let run = |recipient: Recipient| {
        old.iter().for_each(|it| fs::write(backup_dir.join(it), "").unwrap());
        let target = Target::Directory(&backup_dir, Some(2));
        let result = BackupJob {
            target,
            recipients: vec![recipient],
            with_ledger: true,
            verification_dir: Some(fixture.root.path()),
        }
        .run(&fixture.old_dir);
        (result, old.map(|it| backup_dir.join(it).exists()))
    };
    let (identity, post_quantum_recipient) = fixture.create_identity("own");
    let (result, still_exist) = run(post_quantum_recipient);
    let (file, saved, _) = result.unwrap();
    assert_eq!(
        (still_exist, precinto_server::last_backup::read(&data)),
        ([false, true, true, true], saved.created_ms)
    );
    fs::rename(file, &fixture.file).unwrap();
    assert_eq!(fixture.check(Some(&identity), &[]).1, [VaultCheck::Readable { documents: 0 }]);

    let image = fixture.old_dir.join("vault/files").join(sha256(&[IMAGE]).to_hex());
    let mut bytes = fs::read(&image).unwrap();
    *bytes.last_mut().unwrap() ^= 1;
    fs::write(image, bytes).unwrap();
    let (result, still_exist) = run(Box::new(age::x25519::Identity::generate().to_public()));
    let error = format!("{:#}", result.unwrap_err());
    assert!(
        error.contains("node-1-failed.backup") && error.contains("defects in the vault"),
        "{error}"
    );
    assert_eq!(
        (still_exist, precinto_server::last_backup::read(&data)),
        ([true; 4], saved.created_ms)
    );
}

/// Returns a key source whose key is `byte`, repeated 32 times.
fn write_key_source(fixture: &Fixture, name: &str, byte: &str) -> KeySource {
    let file = fixture.root.path().join(name);
    fs::write(&file, byte.repeat(32)).unwrap();
    format!("program cat {}", file.display()).parse().unwrap()
}

#[test]
fn protected_keys_are_in_no_file_or_backup_and_a_restore_needs_their_source() {
    let fixture = Fixture::new();
    let config = |dir: &Path| NodeConfig::read(&dir.join(NODE_FILE)).unwrap();
    let settings = read_trimmed(fixture.old_dir.join(NODE_FILE))
        .replace("\n[tls]", "\n[tls]\ncertificate = \"a.pem\"\nkey = \"b.pem\"");
    fs::write(fixture.old_dir.join(NODE_FILE), settings).unwrap();
    fs::write(fixture.old_dir.join("b.pem"), "the key of TLS").unwrap();
    let files = config(&fixture.old_dir).secret_files();
    let plain = Vec::from_iter(files.iter().cloned().map(read_trimmed));
    assert_eq!(files.len(), 6);

    let random = "program openssl rand -hex 32".parse().unwrap();
    assert!(
        protect(&fixture.old_dir, Some(&random), None)
            .unwrap_err()
            .to_string()
            .contains("another key each time")
    );
    let first = write_key_source(&fixture, "first", "01");
    assert_eq!(protect(&fixture.old_dir, Some(&first), None).unwrap(), files);
    assert!(protect(&fixture.old_dir, None, None).unwrap().is_empty());
    // A certificate renewal leaves a plaintext key, which the backup encrypts.
    fs::write(fixture.old_dir.join("b.pem"), "the key of TLS").unwrap();
    create(&fixture.old_dir, &fixture.file, &[], false).unwrap();
    assert_eq!(protect(&fixture.old_dir, None, None).unwrap(), files[5..]);
    for file in files.iter().chain([&fixture.file]) {
        let stored = String::from_utf8_lossy(&fs::read(file).unwrap()).into_owned();
        assert!(plain.iter().all(|it| !stored.contains(it)), "{file:?}");
    }
    assert_matches!(fixture.check(None, &[]).1[0], VaultCheck::NotChecked { .. });
    assert_matches!(fixture.check(None, &[[2; 32].into()]).1[0], VaultCheck::Unreadable { .. });
    assert_matches!(fixture.check(None, &[[1; 32].into()]).1[0], VaultCheck::Readable { .. });

    protect(&fixture.old_dir, Some(&write_key_source(&fixture, "second", "02")), None).unwrap();
    protect(&fixture.old_dir, Some(&KeySource::File), None).unwrap();
    assert_eq!(Vec::from_iter(files.iter().cloned().map(read_trimmed)), plain);

    write_key_source(&fixture, "first", "03");
    fixture.assert_restore_fails(None, &[], "another key");
    fs::remove_file(fixture.root.path().join("first")).unwrap();
    let new =
        NewNode { key_source: Some(write_key_source(&fixture, "moved", "01")), ..new_node(5) };
    successor::restore(&fixture.file, None, None, &[], &new, &fixture.new_dir()).unwrap();
    let restored = config(&fixture.new_dir());
    assert!(
        restored
            .secret_files()
            .into_iter()
            .all(|it| precinto_member::FileKey::is_encrypted(&read_trimmed(it)))
    );
    let vault = restored.vault_key.open(&restored.vault).unwrap();
    assert_eq!(vault.chunk(&sha256(&[IMAGE]), 0).unwrap().unwrap(), IMAGE);
}

#[test]
fn the_old_key_changes_the_key_of_a_source_and_opens_an_earlier_backup() {
    let fixture = Fixture::new();
    let dir = &fixture.old_dir;
    let assert_vault_opens = |dir: &Path| {
        let config = NodeConfig::read(&dir.join(NODE_FILE)).unwrap();
        config.secrets.verify_source().unwrap();
        let vault = config.vault_key.open(&config.vault).unwrap();
        assert_eq!(vault.chunk(&sha256(&[IMAGE]), 0).unwrap().unwrap(), IMAGE);
    };
    let files = protect(dir, Some(&write_key_source(&fixture, "credential", "01")), None).unwrap();
    create(dir, &fixture.file, &[], false).unwrap();
    let vault_key = dir.join("keys/vault.key");
    let earlier_vault_key = fs::read(&vault_key).unwrap();

    write_key_source(&fixture, "credential", "02");
    let wrong = write_key_source(&fixture, "wrong", "03");
    for old_source in [None, Some(&wrong)] {
        let error = format!("{:#}", protect(dir, None, old_source).unwrap_err());
        assert!(error.contains("--old-key-source"), "{error}");
    }
    let old = write_key_source(&fixture, "old", "01");
    assert_eq!(protect(dir, None, Some(&old)).unwrap(), files);
    assert_vault_opens(dir);

    // An interrupted change and a restored vault both leave some files with the old key.
    fs::write(&vault_key, earlier_vault_key).unwrap();
    assert_eq!(protect(dir, None, Some(&old)).unwrap(), [vault_key]);
    assert_vault_opens(dir);

    fixture.assert_restore_fails(None, &[], "`node restore` with --old-key-source");
    successor::restore(&fixture.file, None, Some(&old), &[], &new_node(5), &fixture.new_dir())
        .unwrap();
    assert_vault_opens(&fixture.new_dir());
}

#[test]
fn an_unverified_backup_does_not_replace_the_last_verified_backup() {
    let fixture = Fixture::new();
    let backup_dir = fixture.root.path().join("backups");
    fs::create_dir(&backup_dir).unwrap();
    let old = ["node-1-20200101T000000Z.backup", "node-1-20210101T000000Z.backup"]
        .map(|it| backup_dir.join(it));
    old.iter().for_each(|it| fs::write(it, "").unwrap());
    let run = || {
        let target = Target::Directory(&backup_dir, Some(1));
        BackupJob { target, recipients: Vec::new(), with_ledger: false, verification_dir: None }
            .run(&fixture.old_dir)
    };
    // One second after the time in the later backup's name.
    precinto_server::last_backup::record(&fixture.old_dir.join("data"), 1_609_459_201_000).unwrap();
    fs::remove_file(run().unwrap().0).unwrap();
    assert_eq!(old.each_ref().map(|it| it.exists()), [false, true]);

    fs::create_dir(fixture.old_dir.join("data/joined")).unwrap();
    fs::write(fixture.old_dir.join("data/joined/lost"), "").unwrap();
    assert!(run().unwrap_err().to_string().contains("channels/lost is missing"));
}

#[test]
fn a_backup_respects_the_disk_reserve_and_is_recorded_only_if_full_and_verified() {
    let fixture = Fixture::new();
    for (with_ledger, verification_dir) in [(true, None), (false, Some(fixture.root.path()))] {
        let target = Target::File(&fixture.file);
        BackupJob { target, recipients: Vec::new(), with_ledger, verification_dir }
            .run(&fixture.old_dir)
            .unwrap();
        assert_eq!(precinto_server::last_backup::read(&fixture.old_dir.join("data")), None);
        fs::remove_file(&fixture.file).unwrap();
    }
    let settings = read_trimmed(fixture.old_dir.join(NODE_FILE))
        .replace("\n[disk]", "\n[disk]\nreserve_mib = 999999999999");
    fs::write(fixture.old_dir.join(NODE_FILE), settings).unwrap();
    let error = create(&fixture.old_dir, &fixture.file, &[], false).unwrap_err().to_string();
    assert!(error.contains("is on the node's disk") && !fixture.file.exists(), "{error}");
}
