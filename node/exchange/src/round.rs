//! One request for records, sent to an owner's nodes in turn.

use crate::{Ask, Given, LOST, NOT_HELD};

/// A request that is sent to an owner's nodes in turn. Each node is asked only for the records that
/// the previous nodes did not have, but every node gets all delivery acknowledgements.
#[derive(Debug)]
pub struct Round {
    ask: Ask,
    given: Vec<Given>,
    asked: usize,
    answered: usize,
}

/// The combined replies of an owner's nodes.
#[derive(Debug)]
pub struct Answered {
    /// The original request.
    pub ask: Ask,
    /// One reply per record, in the order of the request.
    pub given: Vec<Given>,
    /// Whether every queried node replied, and so has received the delivery acknowledgements.
    pub heard: bool,
}

impl Round {
    /// Starts a round in which no node has been queried yet.
    pub fn new(ask: Ask) -> Round {
        let given = vec![Given::Nothing(NOT_HELD.into()); ask.records.len()];
        Round { ask, given, asked: 0, answered: 0 }
    }

    /// Returns the request for the next node, with only the records that are still missing.
    pub fn question(&self) -> Ask {
        let records = self.open().map(|at| self.ask.records[at]).collect();
        Ask { records, ..self.ask.clone() }
    }

    /// Records a node's reply to the last [`question`](Round::question): one item per requested
    /// record, or `None` if the node did not reply.
    pub fn hear(&mut self, answer: Option<Vec<Given>>) {
        self.asked += 1;
        let Some(answer) = answer else { return };
        self.answered += 1;
        let open: Vec<usize> = self.open().collect();
        for (at, given) in open.into_iter().zip(answer) {
            if !given.is(NOT_HELD) {
                self.given[at] = given;
            }
        }
    }

    /// Ends the round and returns the combined replies; `None` if no node replied.
    pub fn end(self) -> Option<Answered> {
        let Round { ask, given, asked, answered } = self;
        (answered > 0).then_some(Answered { ask, given, heard: answered == asked })
    }

    /// Returns the indices of the records that no node has had so far.
    fn open(&self) -> impl Iterator<Item = usize> {
        let given = self.given.iter().enumerate();
        let open = given.filter(|(_, it)| it.is(NOT_HELD) || it.is(LOST));
        open.map(|(at, _)| at)
    }
}
