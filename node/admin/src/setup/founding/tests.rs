use std::{assert_matches, path::PathBuf};

use precinto_protocol::keys::SigningKey;
use precinto_server::node::ChannelFiles;
use tempfile::TempDir;

use super::*;
use crate::member_key::public_text;
use crate::setup::init::{
    local_nodes,
    tests::{contracts, small_network},
};

/// A network draft that the members `a`, `b` and `c` can join, in a temporary directory.
struct Ceremony {
    root: TempDir,
    file: PathBuf,
}

impl Ceremony {
    fn new() -> Ceremony {
        let root = tempfile::tempdir().unwrap();
        let config = root.path().join("network.toml");
        let file = root.path().join("draft");
        fs::write(&config, small_network()).unwrap();
        Draft::create(&config, &contracts(root.path()), &file).unwrap();
        Ceremony { root, file }
    }

    fn dir(&self, name: &str) -> PathBuf {
        self.root.path().join(name)
    }

    fn join_in(&self, member: &str, dir: &str) -> anyhow::Result<JoinStatus> {
        let options = JoinOptions { member: Some(member.into()), ..JoinOptions::default() };
        Draft::read(&self.file)?.join(&self.file, &options, &self.dir(dir))
    }

    fn join(&self, member: &str) -> JoinStatus {
        self.join_in(member, member).unwrap()
    }

    /// Applies `change` to the draft, and returns the error that member `a` then gets when it
    /// joins. Restores the draft afterwards.
    fn join_error_after(&self, change: impl FnOnce(&mut Draft)) -> String {
        let original = Draft::read(&self.file).unwrap();
        let mut changed = original.clone();
        change(&mut changed);
        handover::write(&self.file, KIND, &changed).unwrap();
        let error = self.join_in("a", "a").unwrap_err();
        handover::write(&self.file, KIND, &original).unwrap();
        format!("{error:#}")
    }
}

#[test]
fn three_members_create_one_network_and_the_draft_holds_no_secret() {
    let ceremony = Ceremony::new();
    assert_eq!(ceremony.join("a"), JoinStatus::Awaiting(vec!["b".into(), "c".into()]));
    let after_first_join = fs::read(&ceremony.file).unwrap();
    ceremony.join("a");
    assert_eq!(fs::read(&ceremony.file).unwrap(), after_first_join);
    ceremony.join("b");
    let JoinStatus::Ready(last) = ceremony.join("c") else {
        panic!("the last join should complete the draft")
    };
    let draft = fs::read(&ceremony.file).unwrap();
    for (node, member) in [(1, "a"), (2, "b"), (3, "c")] {
        let JoinStatus::Ready(ready) = ceremony.join(member) else {
            panic!("joining a complete draft should return `Ready`")
        };
        assert_eq!((ready.channel, ready.fingerprint), (last.channel, last.fingerprint));
        let dir = ceremony.dir(member);
        assert_eq!(local_nodes(&dir).unwrap().iter().map(|n| n.id).collect::<Vec<_>>(), [node]);
        assert_eq!(fs::read_dir(dir.join("members")).unwrap().count(), 1);
        let files = ChannelFiles::read(&node_dir(&dir, node)).unwrap();
        assert_eq!(files.genesis.hash(), last.channel);
        assert!(files.config.data.exists());
        let keys = fs::read_dir(&files.config.keys).unwrap().map(|key| key.unwrap().path());
        for file in keys.chain(["root", "admin"].map(|key| member_key_file(&dir, member, key))) {
            let secret = keyfile::read(&file).unwrap();
            assert!(!draft.windows(32).any(|bytes| bytes == secret.as_slice()), "{file:?}");
        }
    }
}

#[test]
fn an_interrupted_join_resumes_but_lost_storage_is_not_created_again() {
    let ceremony = Ceremony::new();
    ceremony.join("a");
    ceremony.join("b");
    let before = fs::read(&ceremony.file).unwrap();
    let ready = ceremony.join("c");
    let node_path = node_dir(&ceremony.dir("c"), 3);
    fs::write(&ceremony.file, before).unwrap();
    fs::rename(node_path.join("node.toml"), node_path.join(directory::PENDING_FILE)).unwrap();
    assert_eq!(ceremony.join("c"), ready);
    fs::remove_dir_all(node_path.join("data")).unwrap();
    assert_eq!(ceremony.join("c"), ready);
    assert!(!node_path.join("data").exists());
}

#[test]
fn a_modified_draft_is_refused() {
    let ceremony = Ceremony::new();
    let blank = fs::read(&ceremony.file).unwrap();
    ceremony.join_in("b", "impostor").unwrap();
    let impostor = Draft::read(&ceremony.file).unwrap().entries.remove(0);
    fs::write(&ceremony.file, blank).unwrap();
    for member in ["b", "a", "c"] {
        ceremony.join(member);
    }
    assert!(
        ceremony
            .join_error_after(|draft| draft.plan.outline.name.push('x'))
            .contains("modified after")
    );
    let unsigned = ceremony.join_error_after(|draft| {
        draft.plan.outline.name.push('x');
        draft.entries.clear();
    });
    assert!(unsigned.contains("other terms"));
    assert!(
        ceremony
            .join_error_after(|draft| draft.plan.modules[0].push(0))
            .contains("module of contract")
    );
    assert!(
        ceremony
            .join_error_after(|draft| draft.entries[1].founder.nodes[0].network_key[0] ^= 1)
            .contains("\"a\"")
    );
    assert!(
        ceremony
            .join_error_after(|draft| draft.entries[0] = impostor)
            .contains("member b was replaced")
    );
    assert!(
        ceremony.join_error_after(|draft| draft.encrypted_key = None).contains("no lookup key")
    );
    let swapped = ceremony.join_error_after(|draft| {
        let channel = draft.plan.genesis(draft.entries.iter().map(|entry| &entry.founder)).hash();
        let recipients = draft.entries.iter().map(|entry| &entry.recipient);
        let outsider_key = SigningKey::from_seed(&[1; 32]);
        draft.encrypted_key =
            Some(EncryptedLookupKey::new(&[2; 32], recipients, &outsider_key, &channel).unwrap());
    });
    assert!(swapped.contains("no valid signature"));
    assert_matches!(ceremony.join("a"), JoinStatus::Ready(_));
    let mut bytes = fs::read(&ceremony.file).unwrap();
    bytes[500] ^= 1;
    fs::write(&ceremony.file, bytes).unwrap();
    assert!(ceremony.join_in("a", "a").unwrap_err().to_string().contains("damaged"));
}

#[test]
fn a_wrong_member_or_directory_is_refused_without_changes() {
    let ceremony = Ceremony::new();
    ceremony.join("a");
    let draft = fs::read(&ceremony.file).unwrap();
    let join_error =
        |member: &str, dir: &str| ceremony.join_in(member, dir).unwrap_err().to_string();
    assert!(join_error("x", "new").contains("the members are a, b, c"));
    assert!(join_error("a", "new").contains("first join"));
    assert!(join_error("b", "a").contains("belongs to member a"));
    assert!(join_error("b", "contracts").contains("other files"));
    assert!(!ceremony.dir("new").exists() && !ceremony.dir("contracts/members").exists());
    assert_eq!(fs::read(&ceremony.file).unwrap(), draft);
}

impl Ceremony {
    /// Joins with only the public files of a root key and an admin key.
    fn join_offline(&self, member: &str, keys: &[MemberKey; 2]) -> anyhow::Result<JoinStatus> {
        let [root_key, admin_key] = [0, 1].map(|index| {
            let file = self.dir(&format!("{index}.pub"));
            fs::write(&file, public_text(&keys[index].public())).unwrap();
            Some(file)
        });
        let keys = KeyOptions { root_key, admin_key, key_source: None };
        let options = JoinOptions {
            member: Some(member.into()),
            keys,
            admin_only: true,
            ..JoinOptions::default()
        };
        Draft::read(&self.file)?.join(&self.file, &options, &self.dir(member))
    }

    fn sign(&self, keys: &[MemberKey; 2]) -> anyhow::Result<()> {
        Draft::read(&self.file)?.sign(&self.file, keys.each_ref())
    }
}

fn root_and_admin_keys(seed: u8) -> [MemberKey; 2] {
    [seed, seed + 1].map(|byte| SigningKey::from_seed(&[byte; 32]).into())
}

#[test]
fn members_create_a_network_while_their_root_and_admin_keys_stay_elsewhere() {
    let ceremony = Ceremony::new();
    let keys_of_a = root_and_admin_keys(1);
    let keys_of_c = root_and_admin_keys(3);
    assert_eq!(ceremony.join_offline("a", &keys_of_a).unwrap(), JoinStatus::Unsigned);
    assert!(ceremony.join_in("b", "b").unwrap_err().to_string().contains("signatures of a"));
    assert!(ceremony.sign(&keys_of_c).unwrap_err().to_string().contains("--root-key is not"));
    ceremony.sign(&keys_of_a).unwrap();
    // An attacker alters the draft in transit: the node's keys stay, but another root key signs
    // them.
    let replaced = ceremony.join_error_after(|draft| {
        let entry = &mut draft.entries[0];
        let attacker_keys = root_and_admin_keys(7);
        entry.founder.member.root_key = attacker_keys[0].public();
        entry.founder.admin_key = attacker_keys[1].public();
        entry.sign(attacker_keys.each_ref(), &draft.plan.terms_hash()).unwrap();
    });
    assert!(replaced.contains("member a was replaced"), "{replaced}");
    ceremony.join("b");
    ceremony.join_offline("c", &keys_of_c).unwrap();
    ceremony.sign(&keys_of_c).unwrap();
    assert!(ceremony.join_in("a", "a").unwrap_err().to_string().contains("c, which signed last"));

    let ready = ["c", "a", "b"].map(|member| match ceremony.join(member) {
        JoinStatus::Ready(ready) => (ready.channel, ready.fingerprint),
        other => panic!("{other:?}"),
    });
    assert_eq!(ready, [ready[0]; 3]);
    let genesis = ChannelFiles::read(&node_dir(&ceremony.dir("b"), 2)).unwrap().genesis;
    assert_eq!(genesis.members[2].root_key, keys_of_c[0].public());
    assert!(genesis.identities.iter().any(|identity| identity.public_key == keys_of_a[1].public()));
    assert!(!ceremony.dir("a/members").exists() && !ceremony.dir("c/members").exists());
    let tokens = ["a/nodes/1", "b/nodes/2"]
        .map(|node| fs::read_dir(ceremony.dir(node).join("tokens")).unwrap().count());
    assert_eq!(tokens, [1, 7]);
}
