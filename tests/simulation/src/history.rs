//! The clients' calls and results, for the linearizability check.

use std::collections::BTreeMap;

pub(crate) use precinto_checkers::client::ReportedStatus;
use precinto_checkers::{
    Violation,
    linear::{self, AppendLog, AppendLogCall, Interval, Register, RegisterCall},
};

/// Calls of one kind, by key.
type Calls<C> = BTreeMap<Vec<u8>, Vec<Interval<C>>>;

/// The calls of all clients.
#[derive(Default)]
pub(crate) struct History {
    /// Calls on keys that clients set and read.
    registers: Calls<RegisterCall<Vec<u8>>>,
    /// Calls on keys to which clients append, and whose length they read.
    logs: Calls<AppendLogCall>,
}

impl History {
    /// Records a call on a register.
    pub(crate) fn register(&mut self, key: &[u8], interval: Interval<RegisterCall<Vec<u8>>>) {
        self.registers.entry(key.to_vec()).or_default().push(interval);
    }

    /// Records a call on a log.
    pub(crate) fn log(&mut self, key: &[u8], interval: Interval<AppendLogCall>) {
        self.logs.entry(key.to_vec()).or_default().push(interval);
    }

    /// Checks linearizability. Returns the number of calls, and the number of keys for which the
    /// search reached its limit.
    ///
    /// # Errors
    /// A key's history is not linearizable.
    pub(crate) fn check(&self) -> Result<(usize, usize), Violation> {
        let registers = linear::check(&Register(None), &self.registers)?;
        let logs = linear::check(&AppendLog::default(), &self.logs)?;
        Ok((registers.calls + logs.calls, registers.undecided.len() + logs.undecided.len()))
    }
}
