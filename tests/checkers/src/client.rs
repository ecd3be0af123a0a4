//! Checks the responses to clients against each other and against the final ledger.

use std::collections::BTreeMap;

use precinto_protocol::{identity::NodeId, transaction::TransactionId};

use crate::{Verdict, Violation, ensure};

const CHECKER: &str = "client";

/// A transaction's status, as a node reported it to a client.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ReportedStatus {
    /// The node has never seen the transaction.
    Unknown,
    /// Accepted, not yet final.
    Pending,
    /// Executed, with this outcome and position.
    Executed(Execution),
    /// The transaction expired without being executed.
    Expired,
}

impl ReportedStatus {
    fn is_final(&self) -> bool {
        matches!(self, ReportedStatus::Executed(_) | ReportedStatus::Expired)
    }
}

/// The position and outcome of an executed transaction.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Execution {
    /// Height of the block.
    pub height: u64,
    /// Index of the item in the block, if the response included it.
    pub index: Option<u32>,
    /// `None` if it was committed, else the code of its rejection.
    pub rejected: Option<String>,
}

impl Execution {
    /// Whether the two do not contradict each other.
    fn agrees(&self, other: &Execution) -> bool {
        let same_index = self.index.zip(other.index).is_none_or(|(a, b)| a == b);
        self.height == other.height && self.rejected == other.rejected && same_index
    }
}

/// The responses that clients received from all nodes.
#[derive(Default)]
pub struct ClientChecker {
    /// The first final status of each transaction, with the node that reported it.
    finals: BTreeMap<TransactionId, (NodeId, ReportedStatus)>,
    /// The final statuses that each node has reported since its last start.
    reported_by: BTreeMap<NodeId, BTreeMap<TransactionId, ReportedStatus>>,
    /// The height of each node's latest local read since its last start.
    heights: BTreeMap<NodeId, u64>,
}

impl ClientChecker {
    /// Creates an empty checker.
    pub fn new() -> ClientChecker {
        ClientChecker::default()
    }

    /// Records a status that a node reported to a client.
    ///
    /// # Errors
    /// The status contradicts an earlier final status from any node, or retracts a final status
    /// that this node reported since it started. Another node, or a restarted one, may be some
    /// blocks behind.
    pub fn status(
        &mut self,
        node: NodeId,
        id: TransactionId,
        reported: &ReportedStatus,
    ) -> Verdict {
        let reported_by = self.reported_by.entry(node).or_default();
        if !reported.is_final() {
            let before = reported_by.get(&id);
            return ensure(before.is_none(), CHECKER, || {
                format!("node {node} told {id} to be {reported:?} after {before:?}")
            });
        }
        reported_by.insert(id, reported.clone());
        let (other, known) = self.finals.entry(id).or_insert_with(|| (node, reported.clone()));
        let agrees = match (&*known, reported) {
            (ReportedStatus::Executed(a), ReportedStatus::Executed(b)) => a.agrees(b),
            (a, b) => a == b,
        };
        ensure(agrees, CHECKER, || {
            format!("{id}: node {other} told {known:?}, node {node} tells {reported:?}")
        })
    }

    /// Records the height at which a node served a local read.
    ///
    /// # Errors
    /// The node has served a read at a greater height since it started.
    pub fn local_read(&mut self, node: NodeId, height: u64) -> Verdict {
        let before = self.heights.insert(node, height).unwrap_or_default();
        ensure(before <= height, CHECKER, || {
            format!("node {node} answers from height {height} after {before}")
        })
    }

    /// Records a node's restart. The node must execute its unsynced blocks again, and until then
    /// may not know their outcomes. It must never report a different outcome.
    pub fn restarted(&mut self, node: NodeId) {
        self.reported_by.remove(&node);
        self.heights.remove(&node);
    }

    /// Records that a snapshot replaced a node's ledger. The node may now report earlier
    /// transactions as unknown, but the height of its reads must still not decrease.
    pub fn installed(&mut self, node: NodeId) {
        self.reported_by.remove(&node);
    }

    /// Compares the responses with `executed`, the complete list of executed transactions in order.
    ///
    /// # Errors
    /// A transaction was executed twice, was reported as executed but is missing or has another
    /// outcome, or was reported as expired but was executed.
    pub fn ledger(
        &self,
        executed: impl IntoIterator<Item = (TransactionId, Execution)>,
    ) -> Verdict {
        let mut ledger: BTreeMap<TransactionId, Execution> = BTreeMap::new();
        for (id, execution) in executed {
            if let Some(before) = ledger.insert(id, execution.clone()) {
                let what = format!("{id} was executed twice: {before:?}, {execution:?}");
                return Err(Violation::new(CHECKER, what));
            }
        }
        self.finals.iter().try_for_each(|(id, (node, reported))| {
            let executed = ledger.get(id);
            let kept = match reported {
                ReportedStatus::Executed(reported) => {
                    executed.is_some_and(|execution| execution.agrees(reported))
                }
                _ => executed.is_none(),
            };
            ensure(kept, CHECKER, || {
                format!(
                    "node {node} told {id} to be {reported:?}, in the ledger it is {executed:?}"
                )
            })
        })
    }

    /// Returns the number of transactions for which a client received a final status.
    pub fn acknowledged(&self) -> usize {
        self.finals.len()
    }
}

#[cfg(test)]
mod tests {
    use precinto_protocol::hash::Hash;

    use super::*;

    const ID: TransactionId = TransactionId(Hash([7; 32]));

    fn at(height: u64) -> Execution {
        Execution { height, index: Some(0), rejected: None }
    }

    fn rejected(height: u64) -> Execution {
        Execution { rejected: Some("on-purpose".to_owned()), ..at(height) }
    }

    fn reported(statuses: &[(NodeId, ReportedStatus)]) -> Result<ClientChecker, Violation> {
        let mut checker = ClientChecker::new();
        statuses.iter().try_for_each(|(node, reported)| checker.status(*node, ID, reported))?;
        Ok(checker)
    }

    #[test]
    fn statuses_may_rise_and_another_node_may_be_behind() {
        let history = [
            (1, ReportedStatus::Unknown),
            (1, ReportedStatus::Pending),
            (1, ReportedStatus::Unknown),
            (1, ReportedStatus::Executed(at(3))),
            (2, ReportedStatus::Pending),
            (2, ReportedStatus::Executed(Execution { index: None, ..at(3) })),
        ];
        let mut checker = reported(&history).expect("a good history");
        checker.restarted(1);
        checker.status(1, ID, &ReportedStatus::Unknown).expect("it has to catch up");
        assert_eq!(checker.ledger([(ID, at(3))]), Ok(()));
        assert_eq!(checker.acknowledged(), 1);
    }

    #[test]
    fn a_contradiction_is_found_across_nodes_and_restarts() {
        let finals = [
            ReportedStatus::Executed(at(3)),
            ReportedStatus::Executed(at(4)),
            ReportedStatus::Executed(rejected(3)),
            ReportedStatus::Expired,
        ];
        for (a, first) in finals.iter().enumerate() {
            for (b, second) in finals.iter().enumerate() {
                let history = [(1, first.clone()), (2, second.clone())];
                assert_eq!(reported(&history).is_ok(), a == b, "{history:?}");
                let mut checker = reported(&history[..1]).expect("the first");
                checker.restarted(1);
                assert_eq!(checker.status(1, ID, second).is_ok(), a == b, "{history:?}");
            }
        }
    }

    #[test]
    fn a_node_that_takes_a_status_back_is_found() {
        for less in [ReportedStatus::Unknown, ReportedStatus::Pending] {
            assert!(reported(&[(1, ReportedStatus::Executed(at(3))), (1, less.clone())]).is_err());
            assert!(reported(&[(1, ReportedStatus::Expired), (1, less)]).is_err());
        }
    }

    #[test]
    fn after_a_snapshot_a_node_may_know_less_but_not_otherwise_nor_of_earlier() {
        let mut checker = reported(&[(1, ReportedStatus::Executed(at(3)))]).expect("one status");
        checker.local_read(1, 5).expect("the first answer");
        checker.installed(1);
        checker.status(1, ID, &ReportedStatus::Unknown).expect("it does not hold the outcome");
        assert!(checker.status(1, ID, &ReportedStatus::Expired).is_err());
        assert!(checker.local_read(1, 4).is_err());
    }

    #[test]
    fn what_was_acknowledged_must_be_in_the_ledger_as_told() {
        let checker = reported(&[(1, ReportedStatus::Executed(at(3)))]).expect("one status");
        assert!(checker.ledger([]).is_err(), "lost");
        assert!(checker.ledger([(ID, at(4))]).is_err(), "elsewhere");
        assert!(checker.ledger([(ID, rejected(3))]).is_err(), "otherwise");
        assert!(checker.ledger([(ID, at(3)), (ID, at(5))]).is_err(), "twice");
        let expired = reported(&[(1, ReportedStatus::Expired)]).expect("one status");
        assert_eq!(expired.ledger([]), Ok(()));
        assert!(expired.ledger([(ID, at(3))]).is_err(), "executed though expired");
    }

    #[test]
    fn a_local_answer_never_goes_back() {
        let mut checker = ClientChecker::new();
        for height in [3, 3, 5] {
            checker.local_read(1, height).expect("forward");
        }
        checker.local_read(2, 1).expect("another node");
        assert!(checker.local_read(1, 4).is_err());
        checker.restarted(1);
        assert_eq!(checker.local_read(1, 2), Ok(()));
    }
}
