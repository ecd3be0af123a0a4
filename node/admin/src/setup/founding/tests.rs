use std::path::PathBuf;

use precinto_protocol::keys::SigningKey;
use precinto_server::node::ChannelFiles;
use tempfile::TempDir;

use super::*;
use crate::member_key::public_text;
use crate::setup::init::{
    local_nodes,
    tests::{contracts, small_network},
};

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
        let joining = JoinOptions { member: Some(member.into()), ..JoinOptions::default() };
        Draft::read(&self.file)?.join(&self.file, &joining, &self.dir(dir))
    }

    fn join(&self, member: &str) -> JoinStatus {
        self.join_in(member, member).unwrap()
    }

    /// Returns the error of member `a` for a changed draft, and restores the draft.
    fn refusal(&self, change: impl FnOnce(&mut Draft)) -> String {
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
fn three_members_found_one_network_and_the_draft_holds_no_secret() {
    let it = Ceremony::new();
    assert_eq!(it.join("a"), JoinStatus::Awaiting(vec!["b".into(), "c".into()]));
    let once = fs::read(&it.file).unwrap();
    it.join("a");
    assert_eq!(fs::read(&it.file).unwrap(), once);
    it.join("b");
    let JoinStatus::Ready(last) = it.join("c") else { panic!("all members have joined") };
    let draft = fs::read(&it.file).unwrap();
    for (node, member) in [(1, "a"), (2, "b"), (3, "c")] {
        let JoinStatus::Ready(ready) = it.join(member) else { panic!("the draft is complete") };
        assert_eq!((ready.channel, ready.fingerprint), (last.channel, last.fingerprint));
        let dir = it.dir(member);
        assert_eq!(local_nodes(&dir).unwrap().iter().map(|n| n.id).collect::<Vec<_>>(), [node]);
        assert_eq!(fs::read_dir(dir.join("members")).unwrap().count(), 1);
        let files = ChannelFiles::read(&node_dir(&dir, node)).unwrap();
        assert_eq!(files.genesis.hash(), last.channel);
        assert!(files.config.data.exists());
        let keys = fs::read_dir(&files.config.keys).unwrap().map(|key| key.unwrap().path());
        for file in keys.chain(["root", "admin"].map(|key| member_key(&dir, member, key))) {
            let secret = keyfile::read(&file).unwrap();
            assert!(!draft.windows(32).any(|bytes| bytes == secret.as_slice()), "{file:?}");
        }
    }
}

#[test]
fn an_interrupted_join_resumes_but_lost_storage_is_not_created_again() {
    let it = Ceremony::new();
    it.join("a");
    it.join("b");
    let before = fs::read(&it.file).unwrap();
    let ready = it.join("c");
    let place = node_dir(&it.dir("c"), 3);
    fs::write(&it.file, before).unwrap();
    fs::rename(place.join("node.toml"), place.join(directory::PENDING_FILE)).unwrap();
    assert_eq!(it.join("c"), ready);
    fs::remove_dir_all(place.join("data")).unwrap();
    assert_eq!(it.join("c"), ready);
    assert!(!place.join("data").exists());
}

#[test]
fn a_modified_draft_is_refused() {
    let it = Ceremony::new();
    let blank = fs::read(&it.file).unwrap();
    it.join_in("b", "impostor").unwrap();
    let impostor = Draft::read(&it.file).unwrap().entries.remove(0);
    fs::write(&it.file, blank).unwrap();
    for member in ["b", "a", "c"] {
        it.join(member);
    }
    assert!(it.refusal(|d| d.plan.outline.name.push('x')).contains("modified after"));
    let unsigned = it.refusal(|d| {
        d.plan.outline.name.push('x');
        d.entries.clear();
    });
    assert!(unsigned.contains("other terms"));
    assert!(it.refusal(|d| d.plan.modules[0].push(0)).contains("module of contract"));
    assert!(it.refusal(|d| d.entries[1].founder.nodes[0].network_key[0] ^= 1).contains("\"a\""));
    assert!(it.refusal(|d| d.entries[0] = impostor).contains("member b was replaced"));
    assert!(it.refusal(|d| d.sealed = None).contains("no lookup key"));
    let swapped = it.refusal(|d| {
        let channel = d.plan.genesis(d.entries.iter().map(|e| &e.founder)).hash();
        let recipients = d.entries.iter().map(|e| &e.recipient);
        let stranger = SigningKey::from_seed(&[1; 32]);
        d.sealed = Some(SealedKey::new(&[2; 32], recipients, &stranger, &channel).unwrap());
    });
    assert!(swapped.contains("no valid signature"));
    assert!(matches!(it.join("a"), JoinStatus::Ready(_)));
    let mut bytes = fs::read(&it.file).unwrap();
    bytes[500] ^= 1;
    fs::write(&it.file, bytes).unwrap();
    assert!(it.join_in("a", "a").unwrap_err().to_string().contains("damaged"));
}

#[test]
fn a_wrong_member_or_directory_is_refused_without_changes() {
    let it = Ceremony::new();
    it.join("a");
    let draft = fs::read(&it.file).unwrap();
    let refusal = |member: &str, dir: &str| it.join_in(member, dir).unwrap_err().to_string();
    assert!(refusal("x", "new").contains("the members are a, b, c"));
    assert!(refusal("a", "new").contains("first join"));
    assert!(refusal("b", "a").contains("belongs to member a"));
    assert!(refusal("b", "contracts").contains("other files"));
    assert!(!it.dir("new").exists() && !it.dir("contracts/members").exists());
    assert_eq!(fs::read(&it.file).unwrap(), draft);
}

impl Ceremony {
    /// Joins with only the public files of a root key and an admin key.
    fn join_offline(&self, member: &str, keys: &[MemberKey; 2]) -> anyhow::Result<JoinStatus> {
        let [root_key, admin_key] = [0, 1].map(|at| {
            let file = self.dir(&format!("{at}.pub"));
            fs::write(&file, public_text(&keys[at].public())).unwrap();
            Some(file)
        });
        let keys = KeyOptions { root_key, admin_key, key_source: None };
        let joining = JoinOptions {
            member: Some(member.into()),
            keys,
            admin_only: true,
            ..JoinOptions::default()
        };
        Draft::read(&self.file)?.join(&self.file, &joining, &self.dir(member))
    }

    fn sign(&self, keys: &[MemberKey; 2]) -> anyhow::Result<()> {
        Draft::read(&self.file)?.sign(&self.file, keys.each_ref())
    }
}

fn pair(seed: u8) -> [MemberKey; 2] {
    [seed, seed + 1].map(|it| SigningKey::from_seed(&[it; 32]).into())
}

#[test]
fn members_found_a_network_while_their_root_and_admin_keys_stay_elsewhere() {
    let it = Ceremony::new();
    let first = pair(1);
    let last = pair(3);
    assert_eq!(it.join_offline("a", &first).unwrap(), JoinStatus::Unsigned);
    assert!(it.join_in("b", "b").unwrap_err().to_string().contains("signatures of a"));
    assert!(it.sign(&last).unwrap_err().to_string().contains("--root-key is not"));
    it.sign(&first).unwrap();
    // An attacker alters the draft in transit: the node's keys stay, but another root key signs
    // them.
    let replaced = it.refusal(|draft| {
        let entry = &mut draft.entries[0];
        let stranger = pair(7);
        entry.founder.member.root_key = stranger[0].public();
        entry.founder.admin_key = stranger[1].public();
        entry.sign(stranger.each_ref(), &draft.plan.terms()).unwrap();
    });
    assert!(replaced.contains("member a was replaced"), "{replaced}");
    it.join("b");
    it.join_offline("c", &last).unwrap();
    it.sign(&last).unwrap();
    assert!(it.join_in("a", "a").unwrap_err().to_string().contains("c, which signed last"));

    let ready = ["c", "a", "b"].map(|member| match it.join(member) {
        JoinStatus::Ready(ready) => (ready.channel, ready.fingerprint),
        other => panic!("{other:?}"),
    });
    assert_eq!(ready, [ready[0]; 3]);
    let genesis = ChannelFiles::read(&node_dir(&it.dir("b"), 2)).unwrap().genesis;
    assert_eq!(genesis.members[2].root_key, last[0].public());
    assert!(genesis.identities.iter().any(|it| it.public_key == first[1].public()));
    assert!(!it.dir("a/members").exists() && !it.dir("c/members").exists());
    let tokens = ["a/nodes/1", "b/nodes/2"]
        .map(|node| fs::read_dir(it.dir(node).join("tokens")).unwrap().count());
    assert_eq!(tokens, [1, 7]);
}
