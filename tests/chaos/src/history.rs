//! The history of the clients' operations and of the responses that they received.

use std::{collections::BTreeMap, fmt::Write as _, time::Instant};

use parking_lot::Mutex;
use precinto_checkers::{
    client::{ClientChecker, Execution, ReportedStatus},
    linear::{self, Interval, Register, RegisterCall},
};
use precinto_client::types::{Status, TransactionAnswer};
use precinto_protocol::transaction::TransactionId;

/// A client's operation on a register, with times from [`History::now`]. Each authorization serves
/// as a register, whose value is the optional record hash in its terms.
pub type RegisterOperation = Interval<RegisterCall<u64>>;

/// Records and checks every response that clients receive.
pub struct History {
    began: Instant,
    state: Mutex<HistoryState>,
}

#[derive(Default)]
struct HistoryState {
    statuses: ClientChecker,
    /// The number of restarts of each node.
    starts: BTreeMap<u64, u64>,
    history: BTreeMap<usize, Vec<RegisterOperation>>,
    committed: usize,
}

/// A request to a node that has not responded yet.
#[derive(Clone, Copy, Debug)]
pub struct PendingRequest {
    node: u64,
    starts: u64,
}

impl History {
    /// Creates an empty history.
    pub fn new() -> History {
        History { began: Instant::now(), state: Mutex::default() }
    }

    /// Returns the microseconds since the history was created.
    pub fn now(&self) -> u64 {
        u64::try_from(self.began.elapsed().as_micros()).expect("a run of less than an age")
    }

    /// Records the start of a request to `node`.
    pub fn begin_request(&self, node: u64) -> PendingRequest {
        PendingRequest {
            node,
            starts: self.state.lock().starts.get(&node).copied().unwrap_or_default(),
        }
    }

    /// Records a node's restart. Must be called before the old process ends.
    pub fn restarted(&self, node: u64) {
        let mut state = self.state.lock();
        *state.starts.entry(node).or_default() += 1;
        state.statuses.restarted(node);
    }

    /// Checks a status that a node returned. A transaction may have only one open request at a
    /// time.
    pub fn status(&self, request: PendingRequest, answer: &TransactionAnswer) {
        let mut state = self.state.lock();
        let PendingRequest { node, starts } = request;
        let reported = reported(answer);
        let verdict = state.statuses.status(node, answer.id, &reported);
        // The response came from a process that has ended since. The status stays final, but the
        // new process may not know it yet.
        if state.starts.get(&node).copied().unwrap_or_default() != starts {
            state.statuses.restarted(node);
        }
        state.committed += usize::from(answer.status == Status::Committed);
        drop(state);
        verdict.unwrap_or_else(|violation| panic!("{violation}"));
    }

    /// Checks the height of a local read. Only one local read may be open at a time.
    pub fn local_read(&self, request: PendingRequest, height: u64) {
        let mut state = self.state.lock();
        let PendingRequest { node, starts } = request;
        let current = state.starts.get(&node).copied().unwrap_or_default() == starts;
        let verdict = if current { state.statuses.local_read(node, height) } else { Ok(()) };
        drop(state);
        verdict.unwrap_or_else(|violation| panic!("{violation}"));
    }

    /// Records an operation on a register that has just completed. `invoked` comes from
    /// [`History::now`].
    pub fn record_operation(&self, key: usize, invoked: u64, call: RegisterCall<u64>) {
        let returned = Some(self.now());
        let done = Interval { invoked, returned, call };
        self.state.lock().history.entry(key).or_default().push(done);
    }

    /// Returns the number of responses that reported a commit.
    pub fn committed(&self) -> usize {
        self.state.lock().committed
    }

    /// Asserts that each register's history since the last call is linearizable, starting from an
    /// empty register. Returns the number of operations checked.
    pub fn assert_linearizable(&self) -> usize {
        let history = std::mem::take(&mut self.state.lock().history);
        let verdict = linear::check(&Register::default(), &history);
        let checked = verdict.unwrap_or_else(|violation| panic!("{violation}"));
        assert!(checked.undecided.is_empty(), "given up: registers {:?}", checked.undecided);
        checked.calls
    }

    /// Asserts that the ledger agrees with every response, and executed no transaction twice.
    pub fn assert_matches_ledger(
        &self,
        ledger: impl IntoIterator<Item = (TransactionId, Execution)>,
    ) {
        let verdict = self.state.lock().statuses.ledger(ledger);
        verdict.unwrap_or_else(|violation| panic!("{violation}"));
    }

    /// Returns the number of transactions for which a client received a final status.
    pub fn acknowledged(&self) -> usize {
        self.state.lock().statuses.acknowledged()
    }

    /// Formats the history since the last check, one operation per line. Also works after a client
    /// has panicked.
    pub fn text(&self) -> String {
        let state = self.state.lock();
        let mut text = String::from("key invoked_us returned_us call\n");
        for (key, operations) in &state.history {
            for Interval { invoked, returned, call } in operations {
                let returned = returned.unwrap_or(u64::MAX);
                let _ = writeln!(text, "{key} {invoked} {returned} {call:?}");
            }
        }
        text
    }
}

impl Default for History {
    fn default() -> History {
        History::new()
    }
}

fn reported(answer: &TransactionAnswer) -> ReportedStatus {
    match answer.status {
        Status::Unknown => ReportedStatus::Unknown,
        Status::Pending => ReportedStatus::Pending,
        Status::Expired => ReportedStatus::Expired,
        Status::Committed | Status::Rejected => ReportedStatus::Executed(Execution {
            height: answer.height.expect("what was executed has a height"),
            index: answer.index,
            rejected: rejected(answer.status, answer.code.as_deref()),
        }),
    }
}

/// Returns the rejection code of a rejected transaction. All nodes must report the same code.
pub(crate) fn rejected(status: Status, code: Option<&str>) -> Option<String> {
    (status == Status::Rejected).then(|| code.unwrap_or_default().to_owned())
}

#[cfg(test)]
mod tests {
    use std::panic::catch_unwind;

    use precinto_protocol::hash::Hash;

    use super::*;

    const ID: TransactionId = TransactionId(Hash([7; 32]));

    fn answer(status: Status) -> TransactionAnswer {
        let height = status.is_final().then_some(5);
        TransactionAnswer {
            attested: None,
            id: ID,
            status,
            code: None,
            message: None,
            height,
            index: None,
            time_ms: None,
            leaf: None,
            fuel: None,
            result: None,
            author: None,
            member: None,
            call: None,
        }
    }

    fn panics(work: impl FnOnce() + std::panic::UnwindSafe) -> bool {
        catch_unwind(work).is_err()
    }

    #[test]
    fn a_status_that_is_taken_back_is_found_unless_the_node_has_started_again() {
        let reported = |restart: Option<bool>| {
            let history = History::new();
            let request = history.begin_request(1);
            if restart == Some(false) {
                history.restarted(1);
            }
            history.status(request, &answer(Status::Committed));
            if restart == Some(true) {
                history.restarted(1);
            }
            history.status(history.begin_request(1), &answer(Status::Pending));
        };
        assert!(panics(|| reported(None)));
        reported(Some(true));
        // The response was in transit when the node restarted.
        reported(Some(false));
    }

    #[test]
    fn an_acknowledged_transaction_that_is_not_in_the_ledger_is_found() {
        let history = History::new();
        history.status(history.begin_request(1), &answer(Status::Committed));
        let there = Execution { height: 5, index: Some(0), rejected: None };
        history.assert_matches_ledger([(ID, there)]);
        assert!(panics(std::panic::AssertUnwindSafe(|| history.assert_matches_ledger([]))));
    }

    #[test]
    fn a_stale_read_is_found_and_concurrent_ones_are_not_held_against_anybody() {
        let history = |late: bool| {
            let history = History::new();
            let began = history.now();
            history.record_operation(0, began, RegisterCall::Write(Some(1)));
            let invoked = if late { history.now() + 1 } else { began };
            while history.now() <= invoked {}
            history.record_operation(0, invoked, RegisterCall::Read(None));
            history.assert_linearizable()
        };
        assert_eq!(history(false), 2);
        assert!(panics(|| {
            history(true);
        }));
    }

    #[test]
    fn local_answers_of_one_process_go_forward() {
        let history = History::new();
        history.local_read(history.begin_request(1), 9);
        let request = history.begin_request(1);
        history.restarted(1);
        history.local_read(request, 9);
        history.local_read(history.begin_request(1), 3);
        assert!(panics(std::panic::AssertUnwindSafe(
            || history.local_read(history.begin_request(1), 2)
        )));
    }
}
