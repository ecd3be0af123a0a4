use std::assert_matches;

use super::*;
use crate::setup::init::{node_dir, tests::development_network};

fn join_options(network: &Path, member: &str, port: u16) -> JoinOptions {
    JoinOptions {
        p2p: Some(([127, 0, 0, 1], port).into()),
        address: Vec::new(),
        admin_key: Some(network.join("members").join(member).join("admin.key")),
    }
}

fn no_options() -> JoinOptions {
    JoinOptions { p2p: None, address: Vec::new(), admin_key: None }
}

fn draft(network: &Path) -> Draft {
    let main = ChannelFiles::read(&node_dir(network, 1)).unwrap().configuration().unwrap();
    let members = ["uy-dna", "br-rfb"].map(MemberId::from);
    Draft::new("drugs", &members, 1, &main).unwrap()
}

fn error_text(joined: anyhow::Result<JoinStatus>) -> String {
    format!("{:#}", joined.unwrap_err())
}

#[test]
fn members_that_join_a_draft_get_the_same_channel_and_lookup_key() {
    let root = tempfile::tempdir().unwrap();
    let network = development_network(root.path());
    let [uruguay, brazil, peru] = [1, 2, 3].map(|node| node_dir(&network, node));
    let file = root.path().join("drugs.draft");
    draft(&network).write(&file).unwrap();

    let mut first = Draft::read(&file).unwrap();
    assert!(error_text(first.join(&uruguay, &no_options(), &file)).contains("--p2p"));
    let status = first.join(&uruguay, &join_options(&network, "uy-dna", 7801), &file).unwrap();
    assert_eq!(status, JoinStatus::Awaiting(vec!["br-rfb".into()]));
    let non_member_join = first.join(&peru, &join_options(&network, "pe-sunat", 7803), &file);
    assert!(error_text(non_member_join).contains("pe-sunat is not a member of channel drugs"));

    let mut second = Draft::read(&file).unwrap();
    let open = second.join(&brazil, &join_options(&network, "br-rfb", 7802), &file).unwrap();
    let JoinStatus::Open { channel, fingerprint: expected_fingerprint } = open else {
        panic!("{open:?}")
    };
    assert_eq!(channel, second.genesis().hash());
    assert_eq!(Draft::read(&file).unwrap().join(&uruguay, &no_options(), &file).unwrap(), open);
    for dir in [&uruguay, &brazil] {
        let files = ChannelFiles::read(&dir.join("channels/drugs")).unwrap();
        assert_eq!((files.genesis.hash(), files.genesis.version), (channel, 3));
        let key = keyfile::read(&files.config.keys.join("lookup.key")).unwrap();
        assert_eq!(fingerprint(&key), expected_fingerprint);
        assert!(!fs::read(&file).unwrap().windows(32).any(|it| it == key.as_slice()));
        assert!(files.config.data.exists() && files.config.code.exists());
    }
    assert!(!peru.join("channels").exists());
    assert!(error_text(second.join(&uruguay, &no_options(), &file)).contains("already"));
}

#[test]
fn a_draft_that_was_modified_in_transit_is_refused() {
    let root = tempfile::tempdir().unwrap();
    let network = development_network(root.path());
    let [uruguay, brazil] = [1, 2].map(|node| node_dir(&network, node));
    let mut draft = draft(&network);
    let file = root.path().join("drugs.draft");
    draft.join(&uruguay, &join_options(&network, "uy-dna", 7801), &file).unwrap();
    draft.genesis.nodes[0].attestation_key = [7; 32];
    draft.join(&brazil, &join_options(&network, "br-rfb", 7802), &file).unwrap();
    assert!(error_text(draft.join(&uruguay, &no_options(), &file)).contains("attestation.key"));
    draft.genesis.members[0].root_key = [7; 32];
    assert!(error_text(draft.join(&uruguay, &no_options(), &file)).contains("do not join"));
}

#[test]
fn invalid_names_and_unknown_members_are_reported() {
    let root = tempfile::tempdir().unwrap();
    let network = development_network(root.path());
    let main = ChannelFiles::read(&node_dir(&network, 1)).unwrap().configuration().unwrap();
    let error_text = |name: &str, member: &str| {
        let drafted = Draft::new(name, &[member.into()], 1, &main);
        drafted.err().map(|error| error.to_string()).unwrap_or_default()
    };
    assert!(error_text("main", "uy-dna").contains("not a valid name for an additional channel"));
    assert!(error_text("../x", "uy-dna").contains("not a valid name for an additional channel"));
    assert!(error_text("drugs", "uy-dn").contains("the members are br-rfb, "));
    assert_eq!(error_text("drugs", "uy-dna"), "");
}

#[test]
fn a_draft_of_format_1_keeps_its_format_and_its_key() {
    let root = tempfile::tempdir().unwrap();
    let network = development_network(root.path());
    let file = root.path().join("drugs.draft");
    let genesis = draft(&network).genesis;
    let old_draft = Format1Draft { version: 1, nodes_each: 1, genesis, lookup_key: [5; 32] };
    fs::write(&file, cbor::encode(&old_draft)).unwrap();
    let join = |node: u64, options: JoinOptions| {
        Draft::read(&file).unwrap().join(&node_dir(&network, node), &options, &file).unwrap()
    };
    join(1, join_options(&network, "uy-dna", 7801));
    let open = join(2, join_options(&network, "br-rfb", 7802));
    let channel = cbor::decode::<Format1Draft>(&fs::read(&file).unwrap()).unwrap().genesis.hash();
    assert_eq!(open, JoinStatus::Open { channel, fingerprint: fingerprint(&[5; 32]) });
    assert_eq!(join(1, no_options()), open);
}

#[test]
fn inherited_problems_are_warnings_and_addresses_are_checked() {
    let root = tempfile::tempdir().unwrap();
    let network = development_network(root.path());
    let dir = node_dir(&network, 1);
    let file = root.path().join("solo.draft");
    let mut main = ChannelFiles::read(&dir).unwrap().configuration().unwrap();
    main.parameters.iter_mut().find(|it| it.name == parameter::CALL_FUEL).unwrap().value = 20;
    main.contracts[0].policies[0].policy = "owner and 2 of others".into();
    main.contracts[0].version = 3;
    let mut draft = Draft::new("solo", &["uy-dna".into()], 1, &main).unwrap();
    let warnings = draft.warnings().join("; ");
    assert!(warnings.contains("call-fuel") && warnings.contains("2 of others"), "{warnings}");
    assert!(!warnings.contains("attest-members") && !warnings.contains("voter"), "{warnings}");
    assert_eq!(draft.genesis.contracts[0].version, 1);
    let mut options = join_options(&network, "uy-dna", 7801);
    options.p2p = Some(([0, 0, 0, 0], 7801).into());
    assert!(error_text(draft.join(&dir, &options, &file)).contains("--address"));
    options.address = vec!["127.0.0.1:7702".into()];
    assert!(error_text(draft.join(&dir, &options, &file)).contains("in use by node 2"));
    options.address = vec!["uy.example:7801".into()];
    assert_matches!(draft.join(&dir, &options, &file).unwrap(), JoinStatus::Open { .. });
}
