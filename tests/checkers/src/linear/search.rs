//! Searches for a linearization of one key's history.

use std::collections::BTreeSet;

use super::{Interval, Object};

/// Maximum number of points to visit, which takes about a second. A linearizable history needs
/// little more than one point per call.
const MAX_POINTS: usize = 200_000;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum SearchResult {
    Linearizable,
    Violated,
    Undecided,
}

/// A point of the search: the calls that are linearized so far, and the resulting state.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Point<O> {
    /// All answered calls before this index are linearized.
    done: usize,
    /// Sorted indices of the other answered calls that are linearized.
    ahead: Vec<usize>,
    /// Sorted indices of the unanswered calls that are linearized.
    pending: Vec<usize>,
    state: O,
}

/// One key's calls, sorted by start time.
struct Calls<C> {
    answered: Vec<Interval<C>>,
    pending: Vec<Interval<C>>,
}

impl<C: Clone + PartialEq> Calls<C> {
    fn of(history: &[Interval<C>]) -> Calls<C> {
        let mut history = history.to_vec();
        history.sort_by_key(|interval| interval.invoked);
        let (answered, pending) =
            history.into_iter().partition(|interval| interval.returned.is_some());
        Calls { answered, pending }
    }

    /// Returns the answered calls that may come next, sorted by response time. Also returns the
    /// latest start time with which an unanswered call may come next.
    fn next_answered<O>(&self, point: &Point<O>) -> (Vec<usize>, u64) {
        let mut first_return = u64::MAX;
        let mut next = Vec::new();
        for (index, interval) in self.answered.iter().enumerate().skip(point.done) {
            if interval.invoked > first_return {
                break;
            }
            if point.ahead.binary_search(&index).is_err() {
                first_return = first_return.min(self.returned(index));
                next.push(index);
            }
        }
        next.retain(|index| self.answered[*index].invoked <= first_return);
        next.sort_by_key(|index| self.returned(*index));
        (next, first_return)
    }

    /// Returns the unanswered calls that started by `until` and could make one of the `mismatches`
    /// valid. Among equal calls, only the earliest is returned.
    fn next_pending<O>(&self, point: &Point<O>, until: u64, mismatches: &[usize]) -> Vec<usize>
    where
        O: Object<Call = C>,
    {
        let mut next: Vec<usize> = Vec::new();
        for (index, interval) in self.pending.iter().enumerate() {
            let is_free = interval.invoked <= until && point.pending.binary_search(&index).is_err();
            let explains =
                |mismatch: &usize| O::explains(&interval.call, &self.answered[*mismatch].call);
            let is_twin = |other: &usize| self.pending[*other].call == interval.call;
            if is_free && mismatches.iter().any(explains) && !next.iter().any(is_twin) {
                next.push(index);
            }
        }
        next
    }

    fn returned(&self, index: usize) -> u64 {
        self.answered[index].returned.expect("an answered call has returned")
    }

    fn is_complete<O>(&self, point: &Point<O>) -> bool {
        point.done == self.answered.len()
    }

    /// Returns the points that linearize one more call, with the most promising point last.
    fn successors<O: Object<Call = C>>(&self, point: &Point<O>) -> Vec<Point<O>> {
        let (answered, until) = self.next_answered(point);
        let mut successors = Vec::new();
        let mut mismatches = Vec::new();
        for index in answered {
            let call = &self.answered[index].call;
            match point.state.after(call) {
                // A valid read changes no state, so linearizing it now excludes no solution.
                Some(state) if O::only_reads(call) => return vec![self.take(point, index, state)],
                Some(state) => successors.push(self.take(point, index, state)),
                None => mismatches.push(index),
            }
        }
        for index in self.next_pending(point, until, &mismatches) {
            if let Some(state) = point.state.after(&self.pending[index].call) {
                let mut next = Point { state, ..point.clone() };
                insert(&mut next.pending, index);
                successors.push(next);
            }
        }
        successors.reverse();
        successors
    }

    fn take<O: Object<Call = C>>(&self, point: &Point<O>, index: usize, state: O) -> Point<O> {
        let mut next = Point { state, ..point.clone() };
        insert(&mut next.ahead, index);
        let passed = next.ahead.iter().zip(next.done..).take_while(|(a, b)| **a == *b).count();
        next.ahead.drain(..passed);
        next.done += passed;
        next
    }
}

/// Inserts `index` into a sorted vector that does not contain it yet.
fn insert(ordered: &mut Vec<usize>, index: usize) {
    let at = ordered.partition_point(|other| *other < index);
    ordered.insert(at, index);
}

pub(super) fn search<O: Object>(initial: &O, history: &[Interval<O::Call>]) -> SearchResult {
    let calls = Calls::of(history);
    let start = Point { done: 0, ahead: Vec::new(), pending: Vec::new(), state: initial.clone() };
    let mut open = vec![start];
    let mut seen = BTreeSet::new();
    while let Some(point) = open.pop() {
        if calls.is_complete(&point) {
            return SearchResult::Linearizable;
        }
        if seen.len() == MAX_POINTS {
            return SearchResult::Undecided;
        }
        let successors = calls.successors(&point);
        if seen.insert(point) {
            open.extend(successors);
        }
    }
    SearchResult::Violated
}
