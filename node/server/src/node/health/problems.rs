//! Collects the operational problems that a channel's components report. `precinto_ports::problems`
//! documents each problem code, and adds the problems that the API detects.

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

use parking_lot::Mutex;
use precinto_ports::problems::Code;

/// Time for which an event counts as a problem after its last occurrence.
const EVENT_LIFETIME: Duration = Duration::from_secs(600);

/// Time for which a missing module counts as a problem. While the module is missing, the node
/// reports it again every few seconds.
const MISSING_MODULE_LIFETIME: Duration = Duration::from_secs(30);

/// The conditions and the recent events of one channel.
#[derive(Default)]
pub(in crate::node) struct Problems(Mutex<State>);

#[derive(Default)]
struct State {
    conditions: BTreeMap<Code, Condition>,
    events: BTreeMap<Code, Event>,
}

/// A lasting state, such as a full disk. It counts as a problem until it is cleared.
struct Condition {
    detail: String,
    active_from: Instant,
}

/// A single occurrence, such as an invalid message. It counts as a problem for a limited time.
struct Event {
    detail: String,
    active_until: Instant,
}

impl Problems {
    /// Reports a condition, or clears it if `detail` is `None`.
    pub(in crate::node) fn set(&self, code: Code, detail: Option<String>) {
        self.set_with_grace(code, detail, Duration::ZERO);
    }

    /// Reports a condition that is a problem only once it has lasted for `delay`.
    pub(in crate::node) fn set_with_grace(
        &self,
        code: Code,
        detail: Option<String>,
        delay: Duration,
    ) {
        let conditions = &mut self.0.lock().conditions;
        let active_from = conditions
            .remove(&code)
            .map_or_else(|| Instant::now() + delay, |previous| previous.active_from);
        conditions.extend(detail.map(|detail| (code, Condition { detail, active_from })));
    }

    /// Reports an alarm as an event. Ignores the kinds of alarm that have a condition of their own.
    pub(super) fn record_alarm(&self, kind: &str) {
        let code = match kind {
            "split" | "misconduct" | "seal" | "disk-full" | "clock" => return,
            "raft-message" | "bad-checkpoint" | "checkpoint-within-block" | "malformed-gossip" => {
                Code::PeerMessage
            }
            other => {
                Code::from_name(other).expect("every other kind of alarm is the code of a problem")
            }
        };
        // A node whose own clock is wrong refuses valid blocks, so report only the clock.
        if matches!(code, Code::Block | Code::Stalled)
            && self.0.lock().conditions.contains_key(&Code::Clock)
        {
            return;
        }
        let lifetime =
            if code == Code::MissingModule { MISSING_MODULE_LIFETIME } else { EVENT_LIFETIME };
        let detail = format!("the node raised the alarm {kind}; its log has the details");
        self.0
            .lock()
            .events
            .insert(code, Event { detail, active_until: Instant::now() + lifetime });
    }

    /// Returns the problems that are active at `now`, with their details.
    pub(in crate::node) fn active_at(&self, now: Instant) -> BTreeMap<Code, String> {
        let State { conditions, events } = &*self.0.lock();
        let events = events
            .iter()
            .filter(|(_, event)| now < event.active_until)
            .map(|(code, event)| (*code, event.detail.clone()));
        let conditions = conditions
            .iter()
            .filter(|(_, condition)| now >= condition.active_from)
            .map(|(code, condition)| (*code, condition.detail.clone()));
        events.chain(conditions).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::{super::metrics::ALARMS, *};

    #[test]
    fn alarms_are_expiring_problems_unless_a_condition_covers_them() {
        let listed = ALARMS.iter().filter(|kind| {
            let problems = Problems::default();
            problems.record_alarm(kind);
            assert!(problems.active_at(Instant::now() + EVENT_LIFETIME).is_empty(), "{kind}");
            problems.active_at(Instant::now()).values().any(|it| it.contains(**kind))
        });
        // `record_alarm` ignores five kinds.
        assert_eq!(listed.count(), ALARMS.len() - 5);
    }

    #[test]
    fn a_delay_counts_from_the_first_report_of_a_condition() {
        let problems = Problems::default();
        let minute = Duration::from_secs(60);
        problems.set_with_grace(Code::PeerOffline, Some("first".into()), minute);
        let due = Instant::now() + minute;
        problems.set_with_grace(Code::PeerOffline, Some("second".into()), minute * 9);
        assert!(problems.active_at(Instant::now()).is_empty());
        assert_eq!(problems.active_at(due)[&Code::PeerOffline], "second");
        problems.set(Code::PeerOffline, None);
        assert!(problems.active_at(due).is_empty());
    }
}
