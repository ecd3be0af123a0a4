//! One request for records, sent to an owner's nodes in turn.

use crate::{FetchRequest, LOST, NOT_HELD, RecordReply};

/// A request that is sent to an owner's nodes in turn. Each node is asked only for the records that
/// the previous nodes did not have, but every node gets all delivery acknowledgements.
#[derive(Debug)]
pub struct FetchRound {
    request: FetchRequest,
    replies: Vec<RecordReply>,
    nodes_queried: usize,
    nodes_replied: usize,
}

/// The combined replies of an owner's nodes.
#[derive(Debug)]
pub struct RoundResult {
    /// The original request.
    pub request: FetchRequest,
    /// One reply per record, in the order of the request.
    pub replies: Vec<RecordReply>,
    /// Whether every queried node replied, and so has received the delivery acknowledgements.
    pub all_replied: bool,
}

impl FetchRound {
    /// Starts a round in which no node has been queried yet.
    pub fn new(request: FetchRequest) -> FetchRound {
        let replies = vec![RecordReply::Nothing(NOT_HELD.into()); request.records.len()];
        FetchRound { request, replies, nodes_queried: 0, nodes_replied: 0 }
    }

    /// Returns the request for the next node, with only the records that are still missing.
    pub fn next_request(&self) -> FetchRequest {
        let records = self.missing_indices().map(|index| self.request.records[index]).collect();
        FetchRequest { records, ..self.request.clone() }
    }

    /// Records a node's reply to the last [`next_request`](FetchRound::next_request): one item per
    /// requested record, or `None` if the node did not reply.
    pub fn add_reply(&mut self, node_replies: Option<Vec<RecordReply>>) {
        self.nodes_queried += 1;
        let Some(node_replies) = node_replies else { return };
        self.nodes_replied += 1;
        let missing: Vec<usize> = self.missing_indices().collect();
        for (index, reply) in missing.into_iter().zip(node_replies) {
            // `NOT_HELD` is the default, and must not overwrite the `LOST` of an earlier node.
            if !reply.has_reason(NOT_HELD) {
                self.replies[index] = reply;
            }
        }
    }

    /// Ends the round and returns the combined replies; `None` if no node replied.
    pub fn end(self) -> Option<RoundResult> {
        let FetchRound { request, replies, nodes_queried, nodes_replied } = self;
        (nodes_replied > 0).then_some(RoundResult {
            request,
            replies,
            all_replied: nodes_replied == nodes_queried,
        })
    }

    /// Returns the indices of the records that no node has had so far.
    fn missing_indices(&self) -> impl Iterator<Item = usize> {
        let replies = self.replies.iter().enumerate();
        let missing =
            replies.filter(|(_, reply)| reply.has_reason(NOT_HELD) || reply.has_reason(LOST));
        missing.map(|(index, _)| index)
    }
}
