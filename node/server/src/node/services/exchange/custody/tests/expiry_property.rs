//! An owner, its sibling and a partner, against an oracle that only remembers which records have
//! expired.
//!
//! The ledger's time lies years before or after the wall clock, so every node's clock is wrong.

use std::collections::BTreeSet;

use precinto_exchange::Ledger;
use precinto_protocol::{
    aeo::{DAY_MS, Date},
    agreements::{
        CopyState,
        retention::{EXPIRE, Expire, SetPeriod},
    },
    hash::Hash,
    identity::Role,
    records::{Month, Version, WithdrawalReason},
};
use precinto_records::Facts;
use proptest::{collection::vec, prelude::*, sample::Index};

use super::world::*;
use crate::node::{health::clock::wall_clock_ms, services::exchange::each_expected_record};

const NODE_COUNT: usize = 3;

#[derive(Clone, Debug)]
enum Step {
    /// Files a control that is so many months old.
    File(u32),
    Correct(Index, u32),
    Withdraw(Index, WithdrawalReason),
    Hold(Index, bool),
    SetPeriod(Option<u32>),
    /// Lets days pass. An owner's node whose clock is so many months ahead then raises the cutoff.
    Pass(u64, u32),
    /// A node catches up and fetches, but does not get as far as its sweep.
    Fetch(usize),
    Settle(usize),
    Crash(usize),
    /// A node's vault gets back every version that it has ever stored.
    Restore(usize),
    /// A version arrives that a node requested long ago.
    Arrive(usize, Index),
    /// A node is told that the owner has lost a record.
    MarkLost(usize, Index),
}

fn step() -> impl Strategy<Value = Step> {
    let node = 0..NODE_COUNT;
    let reason = prop_oneof![Just(WithdrawalReason::Mistake), Just(WithdrawalReason::Rights)];
    prop_oneof![
        6 => (0..8u32).prop_map(Step::File),
        3 => (any::<Index>(), 0..8u32).prop_map(|(it, age)| Step::Correct(it, age)),
        1 => (any::<Index>(), reason).prop_map(|(it, reason)| Step::Withdraw(it, reason)),
        5 => (any::<Index>(), proptest::bool::weighted(0.6)).prop_map(|(it, held)| Step::Hold(it, held)),
        2 => proptest::option::weighted(0.9, 1..7u32).prop_map(Step::SetPeriod),
        6 => (0..45u64, prop_oneof![4 => Just(0), 1 => 1..30u32]).prop_map(|(days, ahead)| Step::Pass(days, ahead)),
        4 => node.clone().prop_map(Step::Fetch),
        2 => node.clone().prop_map(Step::Settle),
        1 => node.clone().prop_map(Step::Crash),
        1 => node.clone().prop_map(Step::Restore),
        1 => (node.clone(), any::<Index>()).prop_map(|(node, it)| Step::Arrive(node, it)),
        1 => (node, any::<Index>()).prop_map(|(node, it)| Step::MarkLost(node, it)),
    ]
}

/// The oracle's knowledge of a record.
struct Known {
    versions: Vec<Version<Facts>>,
    month: Month,
    is_held: bool,
    is_expired_at_partner: bool,
    is_expired_at_owner: bool,
}

impl Known {
    fn newest(&self) -> &Version<Facts> {
        self.versions.last().unwrap()
    }

    fn is_expired_at(&self, node: &World) -> bool {
        if node.member == OWN { self.is_expired_at_owner } else { self.is_expired_at_partner }
    }

    fn is_gone_at(&self, node: &World) -> bool {
        self.is_expired_at(node) || self.newest().withdrawn == Some(WithdrawalReason::Rights)
    }

    fn is_wanted_at(&self, node: &World) -> bool {
        !self.is_expired_at(node) && self.newest().withdrawn.is_none()
    }
}

struct Network {
    /// Orders the blocks. Its own vault stays empty.
    leader: World,
    nodes: Vec<World>,
    /// The versions that each node has ever stored.
    received: [BTreeSet<Hash>; NODE_COUNT],
    records: Vec<Known>,
    period: Option<u32>,
    /// A shorter period, with its start.
    coming: Option<(u32, u64)>,
    cutoff: Option<Month>,
}

impl Network {
    fn new(start_ms: u64) -> Network {
        let mut leader = World::new(&[agreement("a", RESULT)]);
        leader.register(&[(OWN, None), (PARTNER, None)]);
        leader.time_ms = Some(start_ms);
        let nodes = Vec::from_iter((NODE..).take(NODE_COUNT).map(|it| leader.peer(it)));
        let received = Default::default();
        Network {
            leader,
            nodes,
            received,
            records: Vec::new(),
            period: None,
            coming: None,
            cutoff: None,
        }
    }

    fn months_ago(&self, months: u32) -> Month {
        Month(Month::of(Date::of_ms(self.leader.now_ms())).0 - months)
    }

    fn pick(&self, index: Index) -> usize {
        index.index(self.records.len())
    }

    fn apply(&mut self, step: Step) {
        if let Some((months, _)) = self.coming.take_if(|it| it.1 <= self.leader.now_ms()) {
            self.period = Some(months);
        }
        let recorded_ms = self.leader.now_ms();
        match step {
            Step::File(age) => {
                let month = self.months_ago(age);
                let version = self.leader.file_facts(OWN, (RESULT, control_in(month)), recorded_ms);
                self.records.push(Known {
                    versions: vec![version],
                    month,
                    is_held: false,
                    is_expired_at_partner: false,
                    is_expired_at_owner: false,
                });
            }
            Step::Correct(index, age) => {
                let month = self.months_ago(age);
                let record = index.get_mut(&mut self.records);
                if record.newest().withdrawn.is_none() {
                    let facts = control_in(month);
                    let correction =
                        Version { facts, recorded_ms, ..correction_of(record.newest()) };
                    record.versions.push(self.leader.record(correction));
                    record.month = month;
                }
            }
            Step::Withdraw(index, reason) => {
                let record = index.get_mut(&mut self.records);
                if record.newest().withdrawn.is_none() {
                    record.versions.push(self.leader.withdraw(record.newest(), reason));
                }
            }
            Step::Hold(index, is_held) => {
                let record = index.get_mut(&mut self.records);
                self.leader.hold(record.newest(), is_held);
                record.is_held = is_held;
            }
            Step::SetPeriod(months) => self.set_period(months),
            Step::Pass(days, months_ahead) => {
                self.leader.time_ms = Some(recorded_ms + days * DAY_MS);
                self.raise_cutoff(months_ahead);
            }
            Step::Fetch(node) => self.fetch(node, false),
            Step::Settle(node) => self.settle(node),
            Step::Crash(node) => self.restart(node),
            Step::Restore(node) => {
                let versions = self.records.iter().flat_map(|it| &it.versions);
                let received = versions.filter(|it| self.received[node].contains(&it.commitment));
                self.nodes[node].vault.put(&Vec::from_iter(received.map(copy_of))).unwrap();
                self.restart(node);
            }
            Step::Arrive(node, index) => {
                self.nodes[node].follow(&self.leader);
                let first = self.records[self.pick(index)].versions[0].clone();
                self.deliver(node, &first);
            }
            Step::MarkLost(node, index) => {
                let record = &self.records[self.pick(index)];
                if record.is_wanted_at(&self.nodes[node]) {
                    let lost = [reference_of(record.newest())];
                    self.nodes[node].vault.mark_lost(&OWN.into(), &lost).unwrap();
                }
            }
        }
    }

    fn set_period(&mut self, months: Option<u32>) {
        self.leader.set_period(OWN, SetPeriod { record_type: RESULT, months });
        let approved_ms = self.leader.now_ms() - 1;
        match (months, self.coming) {
            (Some(months), _) if self.period.is_some_and(|it| it <= months) => {
                self.period = Some(months);
                self.coming = None;
            }
            (Some(months), Some((coming, start_ms))) if coming <= months => {
                self.coming = Some((months, start_ms));
            }
            (Some(months), _) => self.coming = Some((months, approved_ms + 14 * DAY_MS)),
            (None, _) => {
                self.period = None;
                self.coming = None;
            }
        }
    }

    fn raise_cutoff(&mut self, months_ahead: u32) {
        let started = self.coming.filter(|it| it.1 <= self.leader.now_ms()).map(|it| it.0);
        let period = started.or(self.period);
        let month = Month(self.months_ago(period.unwrap_or(1)).0 + months_ahead);
        let call = Expire { record_type: RESULT, month };
        let result = self.leader.call((OWN, &[Role::Node]), EXPIRE, &call);
        if Some(month) <= self.cutoff {
            return assert_eq!(result, Ok(()));
        }
        if period.is_none() || months_ahead > 0 {
            return assert_eq!(result, Err("cutoff-not-due".into()));
        }
        assert_eq!(result, Ok(()));
        self.cutoff = Some(month);
        for record in &mut self.records {
            record.is_expired_at_partner |= record.month < month;
            record.is_expired_at_owner |= record.is_expired_at_partner && !record.is_held;
        }
    }

    fn restart(&mut self, node: usize) {
        let restarted = self.nodes.remove(node).restart();
        self.nodes.insert(node, restarted);
        self.fetch(node, true);
    }

    fn deliver(&mut self, node: usize, version: &Version<Facts>) {
        self.nodes[node].store(version);
        self.nodes[node].custody().repeat_erasures(&[record_of(version)]).unwrap();
        self.received[node].insert(version.commitment);
    }

    fn fetch(&mut self, index: usize, is_full_scan: bool) {
        self.nodes[index].follow(&self.leader);
        let missing = self.nodes[index].scan_with(is_full_scan, &[]).missing;
        for wanted in missing.into_values().flatten() {
            let record = self.records.iter().find(|it| it.newest().id == wanted.id).unwrap();
            assert!(!record.is_expired_at(&self.nodes[index]), "an expired record is requested");
            let version = record.versions.iter().find(|it| it.commitment == wanted.commitment);
            self.deliver(index, &version.unwrap().clone());
        }
        self.check_states(&self.nodes[index]);
    }

    /// Checks what a node that has caught up shows, expects and still stores.
    fn check_states(&self, node: &World) {
        let view = node.view();
        for record in &self.records {
            for version in &record.versions {
                let copy = copy_of(version);
                let state = view.copy_state(&node.member, (RESULT, record.newest()), Some(&copy));
                let state = state.unwrap();
                assert_eq!(state.is_readable(), !record.is_gone_at(node), "{state:?}");
                if record.newest().withdrawn != Some(WithdrawalReason::Rights) {
                    assert_eq!(state == CopyState::Expired, record.is_expired_at(node));
                }
            }
        }
        let mut expected = Vec::new();
        each_expected_record(node.ledger.view(), OWN, |it| {
            expected.push(it.record.id);
            Ok(())
        })
        .unwrap();
        let wanted = self.records.iter().filter(|it| it.is_wanted_at(&self.leader));
        assert_eq!(expected, Vec::from_iter(wanted.map(|it| it.newest().id)));
    }

    /// Lets a node finish its work, and compares its vault with the oracle.
    fn settle(&mut self, index: usize) {
        self.fetch(index, false);
        self.nodes[index].sweep();
        // A wipe for expiry waits until the node has seen its urgent declarations on the ledger.
        (0..3).for_each(|_| self.declare(index));
        let node = &self.nodes[index];
        for record in &self.records {
            let newest = record.newest();
            assert!(node.holds(newest) || !record.is_wanted_at(node), "a record is missing");
            for version in &record.versions {
                let must_stay =
                    self.received[index].contains(&version.commitment) && !record.is_gone_at(node);
                assert_eq!(node.holds(version), must_stay, "version {}", version.number);
            }
            if record.is_gone_at(node) {
                assert!(!node.vault.is_lost(&record_of(newest), &newest.commitment));
            }
        }
        assert!(node.vault.has_wiped(node.vault.erasure_count()));
        let declared = self.leader.view().ledger.expiry_declarations(OWN, RESULT).unwrap();
        let own_declaration = declared.iter().find(|it| it.node == node.node);
        assert_eq!(own_declaration.map(|it| it.cutoff), self.cutoff);
    }

    /// Runs a round of erasures, and records the node's declarations.
    fn declare(&mut self, index: usize) {
        self.nodes[index].follow(&self.leader);
        let node = &self.nodes[index];
        let declarations = node.erase_and_declare();
        let holder = (node.member.as_str(), node.node);
        for declared in declarations {
            match declared {
                Declared::Cutoff(owner, record_type, month) => {
                    // The mark of a lost version has only its public commitment, and needs no wipe.
                    let expired = self.records.iter().filter(|it| it.is_expired_at(node));
                    let was_stored =
                        |it: &&Version<Facts>| self.received[index].contains(&it.commitment);
                    let mut stored = expired.map(Known::newest).filter(was_stored);
                    assert!(!stored.any(|it| node.has_traces(it)), "the wipe is missing");
                    self.leader.declare_cutoff((&owner, record_type, month), holder);
                }
                Declared::Record(record) => {
                    let known = self.records.iter().find(|it| it.newest().id == record.id).unwrap();
                    assert_eq!(known.newest().withdrawn, Some(WithdrawalReason::Rights));
                    self.leader.declare(known.newest(), holder);
                }
                Declared::VersionsBefore(..) => panic!("nobody has ordered that erasure"),
            }
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(8))]

    #[test]
    fn every_settled_vault_holds_exactly_the_records_that_have_not_expired(
        is_ledger_ahead: bool,
        steps in vec(step(), 80),
    ) {
        let years_ms = 3000 * DAY_MS;
        let now_ms = wall_clock_ms();
        let mut network = Network::new(if is_ledger_ahead { now_ms + years_ms } else { now_ms - years_ms });
        let start = [Step::File(7), Step::File(2), Step::SetPeriod(Some(3))];
        let end = (0..NODE_COUNT).map(Step::Settle);
        start.into_iter().chain(steps).chain(end).for_each(|it| network.apply(it));
    }
}
