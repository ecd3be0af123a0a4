//! Checks linearizability: whether the calls can be ordered, each between its start and its end, so
//! that one sequential object returns every observed result.
//!
//! The search is Wing and Gong's algorithm with Lowe's memoization. Each step picks a call that no
//! remaining call must precede, and no pair of picked calls and state is visited twice. Keys are
//! checked separately, because linearizability is local. A call without a response may take effect
//! at any time after its start, or never.

mod search;
#[cfg(test)]
mod tests;

use std::{collections::BTreeMap, fmt::Debug};

use self::search::{SearchResult, search};
use crate::Violation;

const CHECKER: &str = "linear";

/// Maximum number of calls that a violation's message lists.
const MAX_SHOWN: usize = 200;

/// A sequential object, which executes one call at a time.
pub trait Object: Clone + Ord + Debug {
    /// A call with its observed result.
    type Call: Clone + PartialEq + Debug;

    /// Returns the state after a call, or `None` if the call would have a different result in this
    /// state.
    fn after(&self, call: &Self::Call) -> Option<Self>;

    /// Whether a call never changes the state.
    fn only_reads(call: &Self::Call) -> bool;

    /// Whether applying an unanswered call directly before `next` could make the result of `next`
    /// valid. Returning `true` is always correct, but slows the search.
    fn explains(unanswered: &Self::Call, next: &Self::Call) -> bool;
}

/// A call with its start and end times. A history should omit calls that certainly had neither an
/// effect nor a result: refused calls and unanswered reads.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Interval<C> {
    /// Start time, in any unit.
    pub invoked: u64,
    /// Time of the response, which is not before `invoked`; `None` if there was no response.
    pub returned: Option<u64>,
    /// The call, with its result.
    pub call: C,
}

/// A register that holds an optional value.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub struct Register<V>(pub Option<V>);

/// A call of a [`Register`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum RegisterCall<V> {
    /// Sets or removes the value. Values should be written once each: the search is then short.
    Write(Option<V>),
    /// A read that returned this value.
    Read(Option<V>),
}

impl<V: Clone + Ord + Debug> Object for Register<V> {
    type Call = RegisterCall<V>;

    fn after(&self, call: &RegisterCall<V>) -> Option<Register<V>> {
        match call {
            RegisterCall::Write(value) => Some(Register(value.clone())),
            RegisterCall::Read(value) => (*value == self.0).then(|| self.clone()),
        }
    }

    fn only_reads(call: &RegisterCall<V>) -> bool {
        matches!(call, RegisterCall::Read(_))
    }

    /// An unanswered write matters only if a read returns its value before it is overwritten.
    fn explains(unanswered: &RegisterCall<V>, next: &RegisterCall<V>) -> bool {
        match (unanswered, next) {
            (RegisterCall::Write(value), RegisterCall::Read(read)) => value == read,
            _ => false,
        }
    }
}

/// An append-only log, modelled by its length.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub struct AppendLog(pub u64);

/// A call of a [`AppendLog`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum AppendLogCall {
    /// Adds an entry. Holds the new length, if a response reported it.
    Append(Option<u64>),
    /// A read that returned this length.
    Length(u64),
}

impl Object for AppendLog {
    type Call = AppendLogCall;

    fn after(&self, call: &AppendLogCall) -> Option<AppendLog> {
        match call {
            AppendLogCall::Append(length) => {
                let after = self.0 + 1;
                length.is_none_or(|length| length == after).then_some(AppendLog(after))
            }
            AppendLogCall::Length(length) => (*length == self.0).then_some(*self),
        }
    }

    fn only_reads(call: &AppendLogCall) -> bool {
        matches!(call, AppendLogCall::Length(_))
    }

    fn explains(unanswered: &AppendLogCall, _: &AppendLogCall) -> bool {
        matches!(unanswered, AppendLogCall::Append(_))
    }
}

/// The result of a check that found no violation.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CheckSummary<K> {
    /// Total number of calls.
    pub calls: usize,
    /// Keys for which the search reached its limit without a result.
    pub undecided: Vec<K>,
}

/// Checks each key's history against an object that begins as `initial`.
///
/// # Errors
/// A key's history is not linearizable. The violation names the first such key.
pub fn check<K: Clone + Ord + Debug, O: Object>(
    initial: &O,
    histories: &BTreeMap<K, Vec<Interval<O::Call>>>,
) -> Result<CheckSummary<K>, Violation> {
    let mut checked = CheckSummary { calls: 0, undecided: Vec::new() };
    for (key, history) in histories {
        checked.calls += history.len();
        match search(initial, history) {
            SearchResult::Linearizable => {}
            SearchResult::Undecided => checked.undecided.push(key.clone()),
            SearchResult::Violated => return Err(violation(key, history)),
        }
    }
    Ok(checked)
}

fn violation<K: Debug, C: Debug + Clone>(key: &K, history: &[Interval<C>]) -> Violation {
    let mut calls: Vec<_> = history.iter().collect();
    calls.sort_by_key(|interval| interval.invoked);
    let lines = calls.iter().take(MAX_SHOWN).map(|Interval { invoked, returned, call }| {
        let returned = returned.map_or("-".to_owned(), |at| at.to_string());
        format!("\n  {invoked}..{returned} {call:?}")
    });
    let lines: String = lines.collect();
    Violation::new(CHECKER, format!("key {key:?}: no order explains {} calls{lines}", calls.len()))
}
