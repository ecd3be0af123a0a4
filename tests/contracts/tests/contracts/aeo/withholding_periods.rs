//! After any backdated decisions on three linked operators, each log equals the union of the
//! supervisors' periods.

use std::ops::Range;

use precinto_contract::testing::{MockLedger, signer};
use precinto_protocol::{
    aeo::{DAY_MS, withholding::ExtendWithholding},
    identity::Role,
};
use proptest::prelude::*;

use super::{
    native, operator, supervisor,
    withholding::{args, arranged, grant, reason_at},
};

const TAGS: [u8; 3] = [1, 2, 3];
const DAYS: u64 = 12;
const OPEN: u64 = u64::MAX;

/// The days on which the decision on `source` withholds `operator`.
struct Period {
    operator: u8,
    source: u8,
    days: Range<u64>,
}

/// A ledger, with the periods that its decisions mean.
struct Firm {
    ledger: MockLedger,
    start_ms: u64,
    periods: Vec<Period>,
}

impl Firm {
    fn new() -> Firm {
        let mut ledger = arranged(native());
        TAGS[1..].iter().for_each(|tag| grant(&mut ledger, *tag));
        let start_ms = ledger.time_ms + DAY_MS;
        ledger.time_ms = start_ms + DAYS * DAY_MS;
        Firm { ledger, start_ms, periods: Vec::new() }
    }

    fn decide(&mut self, method: &str, tag: u8, day: u64) -> bool {
        self.ledger.time_ms += 1;
        let args = args(tag, Some(self.start_ms + day * DAY_MS));
        self.ledger.call(&supervisor("uy-dna"), method, &args).is_ok()
    }

    fn withhold(&mut self, source: u8, day: u64) {
        if !self.decide("withhold", source, day) {
            return;
        }
        for tag in TAGS {
            self.periods.push(Period { operator: tag, source, days: day..OPEN });
            let extends = |follows| {
                let args = ExtendWithholding {
                    operator: operator(tag),
                    source: operator(source),
                    mra: "mra".into(),
                    follows,
                    ended: None,
                };
                self.ledger.call(&[signer("uy-dna", &[Role::Node])], "extend", &args).is_ok()
            };
            assert!(tag == source || (0..1_000).any(extends));
        }
    }

    /// Lifts the operator's own withholding, or else releases the operator from its earliest
    /// extension.
    fn lift(&mut self, tag: u8, day: u64) {
        let open = self.periods.iter().filter(|it| it.operator == tag && it.days.end == OPEN);
        let extensions = self.periods.iter().filter(|it| it.operator == tag && it.source != tag);
        let ended = Vec::from_iter(extensions.filter(|it| it.days.end > day.max(it.days.start)));
        let first_ended = ended.iter().copied().min_by_key(|it| it.days.start);
        let deciding = open.min_by_key(|it| (it.source != tag, it.days.start)).or(first_ended);
        // The choice between two ended extensions from the same day is not specified.
        if let Some(first) = deciding.filter(|it| it.days.end != OPEN)
            && ended.iter().any(|it| it.days.start == first.days.start && it.source != first.source)
        {
            return;
        }
        let lifted =
            deciding.filter(|it| it.days.start <= day).map(|it| (it.source, it.days.start));
        assert_eq!(self.decide("lift", tag, day), lifted.is_some());
        for period in
            self.periods.iter_mut().filter(|it| Some((it.source, it.days.start)) == lifted)
        {
            if period.source == tag || period.operator == tag {
                period.days.end = period.days.end.min(day);
            }
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(100))]

    #[test]
    fn a_lifting_ends_only_its_own_withholding(
        steps in prop::collection::vec((any::<bool>(), 1..=3u8, 0..DAYS), 1..16),
    ) {
        let mut firm = Firm::new();
        for (is_lifting, tag, day) in steps {
            if is_lifting { firm.lift(tag, day) } else { firm.withhold(tag, day) }
        }
        for tag in TAGS {
            for day in 0..=DAYS {
                let is_withheld =
                    firm.periods.iter().any(|it| it.operator == tag && it.days.contains(&day));
                let reason = reason_at(&firm.ledger, tag, firm.start_ms + day * DAY_MS);
                prop_assert_eq!(reason == "withheld", is_withheld, "operator {}, day {}", tag, day);
            }
        }
    }
}
