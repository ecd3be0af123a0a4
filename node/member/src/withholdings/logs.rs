//! The logs of withholdings: each holds one party's decisions on one operator.

use std::{borrow::Cow, collections::BTreeMap};

use precinto_protocol::aeo::{
    AsOf,
    withholding::{RecordedWithholding, Withholdings},
};

/// A party's decisions on an operator, oldest first.
pub type WithholdingLog<'a> = Cow<'a, [RecordedWithholding]>;

/// Returns one log for each pair of party and operator. If an extension is in force but not yet on
/// the ledger, it is appended to its log.
pub fn logs(withholdings: &Withholdings) -> Vec<WithholdingLog<'_>> {
    let latest = AsOf { effective_ms: u64::MAX, recorded_ms: u64::MAX };
    let mut logs = BTreeMap::new();
    for log in withholdings.logs() {
        logs.insert((log[0].decision.operator, &log[0].decision.party), Cow::Borrowed(log));
    }
    for first_decision in withholdings.implied().map(|it| &it[0].decision) {
        let entry_in_force =
            withholdings.deciding(&first_decision.operator, &first_decision.party, latest);
        if let Some(implied_extension) =
            entry_in_force.filter(|it| it.is_implied && it.decision.is_withheld)
        {
            let log = [
                withholdings.log(&first_decision.operator, &first_decision.party),
                std::slice::from_ref(implied_extension),
            ]
            .concat();
            logs.insert((first_decision.operator, &first_decision.party), Cow::Owned(log));
        }
    }
    logs.into_values().collect()
}

/// Returns the key of a decision's log: `party/operator`.
pub fn log_key(entry: &RecordedWithholding) -> String {
    format!("{}/{}", entry.decision.party, entry.decision.operator.to_hex())
}
