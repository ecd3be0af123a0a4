//! Compares random calls of several members with a naive model, which stores every accepted call
//! and scans them for each query.

use std::collections::BTreeMap;

use notary::code;
use precinto_contract::testing::MockLedger;
use precinto_protocol::{
    hash::Hash,
    records::{Notarize, RecordId},
};
use proptest::prelude::*;

use super::{correct, id, listed, native, newest, notarize, tag, tagged, version, wasm, withdraw};

const MEMBERS: [&str; 2] = ["br-rfb", "uy-dna"];
const TAGS: u8 = 4;

#[derive(Clone, Copy, Debug)]
enum Action {
    Notarize,
    /// Supersedes the version that is this many before the newest.
    Correct(u32),
    Withdraw,
}

#[derive(Clone, Debug)]
struct Step {
    member: usize,
    id: u8,
    action: Action,
    commitment: u8,
    /// A bit for each tag.
    tags: u8,
}

impl Step {
    fn tags(&self) -> Vec<Hash> {
        (0..TAGS).filter(|number| self.tags >> number & 1 == 1).map(tag).collect()
    }
}

/// The commitment and tags of each version. A withdrawal repeats those of the previous version.
#[derive(Default)]
struct Record {
    versions: Vec<(u8, Vec<Hash>)>,
    withdrawn: bool,
}

type Model = BTreeMap<(&'static str, RecordId), Record>;

/// The code of the refusal, if it is refused.
fn act(model: &mut Model, step: &Step) -> Option<&'static str> {
    let stated = (step.commitment, step.tags());
    let record = model.entry((MEMBERS[step.member], id(step.id))).or_default();
    let newest = record.versions.last().cloned();
    match (step.action, newest) {
        (Action::Notarize, None) => record.versions.push(stated),
        (_, None) => return Some(code::UNKNOWN_RECORD),
        _ if record.withdrawn => return Some(code::RECORD_WITHDRAWN),
        (Action::Withdraw, Some(newest)) => {
            record.withdrawn = true;
            record.versions.push(newest);
        }
        (_, Some(newest)) if newest.0 == stated.0 => return Some(code::ALREADY_NOTARIZED),
        (Action::Notarize, _) => return Some(code::RECORD_EXISTS),
        (Action::Correct(0), _) => record.versions.push(stated),
        _ => return Some(code::NOT_NEWEST),
    }
    None
}

fn call(ledger: &mut MockLedger, step: &Step) -> Option<String> {
    let member = MEMBERS[step.member];
    let id = id(step.id);
    let stated = Notarize { tags: step.tags(), ..version(id, step.commitment) };
    let result = match step.action {
        Action::Notarize => notarize(ledger, member, &stated),
        Action::Correct(behind) => {
            let newest = newest(ledger, member, id).map_or(0, |newest| newest.number);
            correct(ledger, member, newest.wrapping_sub(behind), stated)
        }
        Action::Withdraw => withdraw(ledger, member, id),
    };
    result.err().map(|failure| failure.code)
}

fn check(mut ledger: MockLedger, steps: Vec<Step>) -> Result<(), TestCaseError> {
    let mut model = Model::new();
    for step in &steps {
        let refusal = call(&mut ledger, step);
        prop_assert_eq!(refusal.as_deref(), act(&mut model, step), "{:?}", step);
    }
    model.retain(|_, record| !record.versions.is_empty());
    for ((member, id), record) in &model {
        let newest = newest(&ledger, member, *id).expect("it was notarized");
        let expected = record.versions.last().expect("at least one");
        prop_assert_eq!(newest.commitment, Hash([expected.0; 32]));
        prop_assert_eq!(newest.number as usize, record.versions.len());
        prop_assert_eq!(newest.withdrawn.is_some(), record.withdrawn);
    }
    let those = |meets: &dyn Fn(&Record) -> bool| -> Vec<(String, RecordId)> {
        let met = model.iter().filter(|(_, record)| meets(record));
        met.map(|((member, id), _)| (member.to_string(), *id)).collect()
    };
    prop_assert_eq!(listed(&ledger, None, 2), those(&|_| true));
    for tag in (0..TAGS).map(tag) {
        let has = |record: &Record| record.versions.last().is_some_and(|it| it.1.contains(&tag));
        prop_assert_eq!(tagged(&ledger, tag, None, 2), those(&has));
    }
    Ok(())
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let action = prop_oneof![
        3 => Just(Action::Notarize),
        5 => Just(Action::Correct(0)),
        1 => Just(Action::Correct(1)),
        1 => Just(Action::Withdraw),
    ];
    let step = (0usize..2, 0u8..3, action, 0u8..6, 0u8..1 << TAGS).prop_map(
        |(member, id, action, commitment, tags)| Step { member, id, action, commitment, tags },
    );
    prop::collection::vec(step, 0..40)
}

proptest! {
    #[test]
    fn the_native_contract_behaves_as_the_model(steps in steps()) {
        check(native(), steps)?;
    }
}

proptest! {
    // Each call creates a WASM instance, so use fewer cases.
    #![proptest_config(ProptestConfig::with_cases(24))]
    #[test]
    fn the_module_behaves_as_the_model(steps in steps()) {
        check(wasm(), steps)?;
    }
}
