//! One request for records, sent to an owner's nodes in turn. Each node is asked for the records still missing.

use crate::{Ask, Given, LOST, NOT_HELD};

/// A question that goes from one node of an owner to the next, each being asked for what those before it did not have. All of
/// them hear what became of earlier records.
#[derive(Debug)]
pub struct Round {
    ask: Ask,
    given: Vec<Given>,
    asked: usize,
    answered: usize,
}

/// What the nodes of an owner said.
#[derive(Debug)]
pub struct Answered {
    /// The question.
    pub ask: Ask,
    /// In the order of its records.
    pub given: Vec<Given>,
    /// Whether all that were asked have heard what they were told.
    pub heard: bool,
}

impl Round {
    /// Nobody was asked yet.
    pub fn new(ask: Ask) -> Round {
        let given = vec![Given::Nothing(NOT_HELD.into()); ask.records.len()];
        Round { ask, given, asked: 0, answered: 0 }
    }

    /// What the next node is asked.
    pub fn question(&self) -> Ask {
        let records = self.open().map(|at| self.ask.records[at]).collect();
        Ask { records, ..self.ask.clone() }
    }

    /// The node that got the last [`question`](Round::question) answered, with as many as it was asked for; `None` if it did
    /// not.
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

    /// What came of it; `None` if nobody answered.
    pub fn end(self) -> Option<Answered> {
        let Round { ask, given, asked, answered } = self;
        (answered > 0).then_some(Answered { ask, given, heard: answered == asked })
    }

    /// Places of the records that nobody had so far.
    fn open(&self) -> impl Iterator<Item = usize> {
        let given = self.given.iter().enumerate();
        let open = given.filter(|(_, it)| it.is(NOT_HELD) || it.is(LOST));
        open.map(|(at, _)| at)
    }
}
