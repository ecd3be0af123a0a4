//! Compares random publications and withdrawals with a naive model.

use precinto_contract::testing::MockLedger;
use precinto_protocol::{
    aeo::Date,
    tables::{Edition, Publish},
};
use proptest::prelude::*;
use reference_tables::code;

use super::{UY, date, native, officer, publish, version_on, wasm, withdraw};

#[derive(Clone, Debug)]
enum Step {
    /// Publishes one of a few files, effective from one of a few days.
    Publish { file: u8, day: u32 },
    /// Withdraws the history entry with this index, if it exists.
    Withdraw { index: u64 },
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let step = prop_oneof![
        3 => (0..4_u8, 0..6_u32).prop_map(|(file, day)| Step::Publish { file, day }),
        1 => (0..12_u64).prop_map(|index| Step::Withdraw { index }),
    ];
    prop::collection::vec(step, 0..24)
}

/// A publication, with its index in the history and the times of its recording and withdrawal.
struct Publication {
    number: u64,
    file: u8,
    day: Date,
    at_ms: u64,
    withdrawn_ms: Option<u64>,
}

#[derive(Default)]
struct Model {
    entries: u64,
    published: Vec<Publication>,
}

impl Model {
    /// The code of the refusal, if it is refused.
    fn publish(&mut self, file: u8, day: Date, at_ms: u64) -> Option<&'static str> {
        let newest = self.published.iter().rev().find(|it| it.day == day);
        if newest.is_some_and(|it| it.withdrawn_ms.is_none() && it.file == file) {
            return Some(code::ALREADY_PUBLISHED);
        }
        let number = self.entries;
        self.published.push(Publication { number, file, day, at_ms, withdrawn_ms: None });
        self.entries += 1;
        None
    }

    fn withdraw(&mut self, number: u64, at_ms: u64) -> Option<&'static str> {
        let Some(version) = self.published.iter_mut().find(|it| it.number == number) else {
            return Some(code::UNKNOWN_VERSION);
        };
        if version.withdrawn_ms.is_some() {
            return Some(code::ALREADY_WITHDRAWN);
        }
        version.withdrawn_ms = Some(at_ms);
        self.entries += 1;
        None
    }

    /// Returns the number of the version in force.
    fn version_on(&self, day: Date, known_ms: u64) -> Option<u64> {
        let counts = |it: &&Publication| {
            it.day <= day
                && it.at_ms <= known_ms
                && it.withdrawn_ms.is_none_or(|withdrawn_ms| withdrawn_ms > known_ms)
        };
        let latest = self.published.iter().filter(counts).max_by_key(|it| (it.day, it.number));
        latest.map(|it| it.number)
    }
}

fn check(mut ledger: MockLedger, steps: Vec<Step>) -> Result<(), TestCaseError> {
    let first = date("2026-01-01");
    let start_ms = ledger.time_ms;
    let mut model = Model::default();
    for step in steps {
        let now_ms = ledger.time_ms;
        let (expected, result) = match step {
            Step::Publish { file, day } => {
                let day = Date(first.0 + day);
                let args = publish(&format!("{file}"), "2026-01-01");
                let edition = Edition { effective: day, ..args.edition };
                let args = Publish { edition, ..args };
                let expected = model.publish(file, day, now_ms);
                (expected, ledger.call(&officer(UY), "publish", &args))
            }
            Step::Withdraw { index } => {
                let expected = model.withdraw(index, now_ms);
                (expected, ledger.call(&officer(UY), "withdraw", &withdraw(index)))
            }
        };
        let refusal = result.err().map(|it| it.code);
        prop_assert_eq!(refusal.as_deref(), expected);
    }
    for known_ms in (start_ms - 1_000..=ledger.time_ms).step_by(3_000) {
        for day in first.0 - 1..first.0 + 7 {
            let found = version_on(&ledger, UY, Some(Date(day)), Some(known_ms));
            let found = found.map(|it| it.number);
            prop_assert_eq!(found, model.version_on(Date(day), known_ms), "{} {}", day, known_ms);
        }
    }
    Ok(())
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
