//! Reference tables and their versions.

use precinto_protocol::{
    hash::{Hash, sha256},
    tables::{COMMON, CONTRACT, Edition, Publish, TABLE, Table, TableKind, TableVersion, Withdraw},
};

use super::channel::{Channel, OWNER, RECEIVER, THIRD};
use crate::node::services::ledger_state::{PAGE_SIZE, key};

fn digest(label: &str) -> Hash {
    sha256(&[label.as_bytes()])
}

/// Publishes an edition of the table `ncm` that takes effect on day `from`.
fn publish(channel: &mut Channel, member: &str, method: &str, label: &str, from: i32) {
    let edition = Edition {
        label: label.into(),
        effective: channel.day(from),
        digest: digest(label),
        rows: 10,
        source: String::new(),
    };
    let args = Publish { name: "ncm".into(), kind: TableKind::Nomenclature, edition };
    channel.call(CONTRACT, member, method, &args);
}

#[test]
fn a_channel_without_the_contract_has_no_tables() {
    let state = Channel::without_contracts().state();
    assert_eq!(state.tables(OWNER).unwrap(), []);
    assert_eq!(state.all_tables().unwrap(), []);
    assert_eq!(state.is_published(&digest("a")), Ok(false));
    assert_eq!(state.each_edition(OWNER, "ncm", |it| panic!("{it:?}")), Ok(()));
}

#[test]
fn tables_are_found_by_owner_and_by_digest() {
    let mut channel = Channel::new();
    publish(&mut channel, OWNER, "publish", "a", 0);
    publish(&mut channel, RECEIVER, "publish", "b", 0);
    let state = channel.state();
    let tables = [OWNER, RECEIVER].map(|owner| Table {
        owner: owner.into(),
        name: "ncm".into(),
        kind: TableKind::Nomenclature,
        changed_ms: channel.ms(-100),
    });
    assert_eq!(state.all_tables().unwrap(), tables);
    assert_eq!(state.tables(RECEIVER).unwrap(), tables[1..]);
    assert_eq!(state.tables(THIRD).unwrap(), []);
    assert_eq!(
        ["a", "b", "c"].map(|it| state.is_published(&digest(it)).unwrap()),
        [true, true, false]
    );
}

#[test]
fn each_version_of_a_common_table_has_its_own_publisher() {
    let mut channel = Channel::new();
    publish(&mut channel, OWNER, "publish-common", "a", 0);
    publish(&mut channel, RECEIVER, "publish-common", "b", 1);
    let state = channel.state();
    let mut publishers = Vec::new();
    let visit = |version| {
        publishers.push(state.publisher(&version).unwrap());
        true
    };
    state.each_edition(COMMON, "ncm", visit).unwrap();
    assert_eq!(publishers, [RECEIVER, OWNER]);
}

#[test]
fn editions_are_visited_latest_first_without_the_withdrawn_ones() {
    let mut channel = Channel::new();
    for (label, from) in [("b", -20), ("d", 10), ("a", -30), ("c", -10)] {
        publish(&mut channel, OWNER, "publish", label, from);
    }
    let withdrawal = Withdraw { name: "ncm".into(), number: 3, reason: "incomplete".into() };
    channel.call(CONTRACT, OWNER, "withdraw", &withdrawal);
    let state = channel.state();
    let labels = |with_withdrawn, limit| {
        let mut labels = String::new();
        let visit = |version: TableVersion| {
            labels += &version.edition.label;
            labels.len() < limit
        };
        match with_withdrawn {
            true => state.each_publication(OWNER, "ncm", visit).unwrap(),
            false => state.each_edition(OWNER, "ncm", visit).unwrap(),
        }
        labels
    };
    assert_eq!([labels(true, 9), labels(true, 2)], ["dcba", "dc"]);
    assert_eq!([labels(false, 9), labels(false, 2)], ["dba", "db"]);
    assert_eq!(state.is_published(&digest("c")), Ok(true));
}

#[test]
fn a_list_longer_than_one_page_is_read_whole() {
    for count in [PAGE_SIZE, PAGE_SIZE + 1] {
        let mut channel = Channel::new();
        let contract = channel.state().required_contract_id(CONTRACT).unwrap();
        let tables = Vec::from_iter((0..count).map(|number| Table {
            owner: OWNER.into(),
            name: format!("t{number:05}"),
            kind: TableKind::Nomenclature,
            changed_ms: 0,
        }));
        // The mock ledger copies its state for each call, so this many calls would be slow.
        for table in &tables {
            channel.put(key(contract, &[TABLE, OWNER.as_bytes(), table.name.as_bytes()]), table);
        }
        assert!(channel.state().tables(OWNER).unwrap() == tables, "{count} tables");
    }
}
