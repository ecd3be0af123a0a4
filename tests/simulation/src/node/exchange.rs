//! Requests and delivers private records, one step at a time. `precinto-exchange` makes the
//! decisions.

use std::{
    collections::{BTreeMap, BTreeSet},
    mem,
    time::Duration,
};

use precinto_checkers::exchange::{Extent, Held};
use precinto_consensus::{Input, ReadOutcome};
use precinto_exchange::{
    Ask, Clerk, Confirmed, Due, Given, Line, MAX_WANTED, Opening, Proven, Round, Store, Wanted,
    memory::MemoryStore,
};
use precinto_protocol::{
    commitment::RecordType,
    hash::Hash,
    identity::{MemberId, NodeId},
};

use super::{Process, agreed::Agreed, office::entry};
use crate::{
    event::{Body, Wake},
    parameters::SECOND,
    stage::{Stage, Step},
};

/// Time limit for a peer's reply. It is shorter than in a real node, so that runs converge quickly.
const ANSWER_WITHIN: u64 = SECOND;

/// Time for which a peer's request waits for this node to be up to date. Also the time limit for
/// the leader's confirmation.
const WAITS: u64 = 2 * SECOND;

/// The exchange state of one process.
#[derive(Default)]
pub(super) struct Exchange {
    lines: BTreeMap<MemberId, Line>,
    /// Open requests to owners, by request number.
    rounds: BTreeMap<u64, Asking>,
    /// Peers' requests that await a reply.
    questions: Vec<Question>,
    confirmed: Confirmed,
    /// The id and start time of the read that will confirm that this node is up to date.
    confirming: Option<(u64, Duration)>,
}

struct Asking {
    owner: MemberId,
    round: Round,
    /// The owner's nodes that have not been tried yet.
    left: Vec<NodeId>,
}

struct Question {
    from: NodeId,
    number: u64,
    ask: Ask,
    until: u64,
}

impl Process {
    /// Finds the missing records, and requests them.
    ///
    /// # Errors
    /// See [`crate::stage::Stop`].
    pub(super) fn look(&mut self, stage: &mut Stage) -> Step {
        let active = self.nodes.iter().filter(|node| node.is_active());
        let owners: BTreeSet<MemberId> = active.map(|node| node.member.clone()).collect();
        for owner in owners {
            let lacking = self.decide(stage, |clerk| {
                let mut lacking = Vec::new();
                for version in clerk.ledger.versions(&owner)? {
                    if let Due::Fetch(wanted) = clerk.due(RecordType::ControlResult, &version)? {
                        lacking.push(wanted);
                    }
                }
                Ok(lacking)
            })?;
            let lacking = lacking.unwrap_or_default();
            let height = self.height();
            self.exchange.lines.entry(owner.clone()).or_default().add(lacking, height);
            if !self.exchange.rounds.values().any(|asking| asking.owner == owner) {
                self.ask(owner, stage)?;
            }
        }
        self.give(stage)
    }

    /// Calls `decide` with the exchange rules for the newest state. Returns `None` if this node is
    /// not registered.
    fn decide<T>(
        &self,
        stage: &mut Stage,
        decide: impl FnOnce(&Clerk<'_, Agreed, MemoryStore>) -> Step<T>,
    ) -> Step<Option<T>> {
        let Some(member) = self.member_of(self.host.node) else { return Ok(None) };
        let now_ms = self.now(stage).wall_ms;
        let agreed = Agreed::new(self.view(), now_ms)?;
        let store = &self.host.store;
        decide(&Clerk { member: &member, ledger: &agreed, store, now_ms }).map(Some)
    }

    /// The member of an active node.
    pub(super) fn member_of(&self, node: NodeId) -> Option<MemberId> {
        let listed = self.nodes.iter().find(|it| it.id == node && it.is_active());
        listed.map(|it| it.member.clone())
    }

    fn ask(&mut self, owner: MemberId, stage: &mut Stage) -> Step {
        let receipts = self.host.store.receipts(&owner, MAX_WANTED)?;
        let ask = self.exchange.lines.entry(owner.clone()).or_default().ask(receipts);
        if ask.records.is_empty() && ask.receipts.is_empty() {
            return Ok(());
        }
        let others = self.nodes.iter().filter(|it| it.is_active() && it.id != self.host.node);
        let left = others.filter(|it| it.member == owner).map(|it| it.id).collect();
        self.ask_next(Asking { owner, round: Round::new(ask), left }, stage)
    }

    fn ask_next(&mut self, mut asking: Asking, stage: &mut Stage) -> Step {
        let Some(node) = asking.left.pop() else { return self.take(asking, stage) };
        let number = self.number();
        let question = asking.round.question();
        self.exchange.rounds.insert(number, asking);
        stage.send(self.host.node, node, Body::AskRecords(number, question));
        self.wake(ANSWER_WITHIN, Wake::GiveUp(number), stage);
        Ok(())
    }

    /// Handles a peer's reply. `given` is `None` after a timeout.
    pub(super) fn hear_records(
        &mut self,
        number: u64,
        given: Option<Vec<Given>>,
        stage: &mut Stage,
    ) -> Step {
        let Some(mut asking) = self.exchange.rounds.remove(&number) else { return Ok(()) };
        asking.round.hear(given);
        self.ask_next(asking, stage)
    }

    fn take(&mut self, Asking { owner, round, .. }: Asking, stage: &mut Stage) -> Step {
        let Some(answered) = round.end() else { return Ok(()) };
        let taken = self.decide(stage, |clerk| {
            clerk.take(&owner, answered, |wanted, version, proven| {
                let (opening, text) = match proven {
                    Proven::Whole { text, secret } => (Opening::Secret(secret), text),
                    Proven::Part(part) => (Opening::Part(part), String::new()),
                };
                Ok(entry(&version.member, wanted, opening, text))
            })
        })?;
        let Some(taken) = taken else { return Ok(()) };
        for receipt in &taken.checked {
            let commitment = &receipt.record.commitment;
            stage.trace.event(stage.now, self.host.node, "takes", 0, commitment.as_bytes());
            if receipt.fault.is_some() {
                stage.count("records refused");
                continue;
            }
            stage.count("records taken");
            let extent = extent(&self.host.store, commitment);
            let held = self.held(&owner, self.host.node, (&receipt.record, extent));
            stage.watch.exchange.taken(&held, self.height())?;
        }
        self.exchange.lines.entry(owner.clone()).or_default().done(&taken.done);
        // Request again: more records may be missing, and the owner needs the delivery
        // acknowledgements.
        if taken.useful { self.ask(owner, stage) } else { Ok(()) }
    }

    /// Describes a node's copy of a record for the checker.
    fn held(&self, owner: &str, node: NodeId, (record, extent): (&Wanted, Extent)) -> Held {
        let holder = self.member_of(node).unwrap_or_default();
        let Wanted { id, commitment, .. } = *record;
        Held { owner: owner.into(), holder, id, commitment, extent }
    }

    /// Handles a peer's request for records.
    pub(super) fn asked(
        &mut self,
        (from, number): (NodeId, u64),
        ask: Ask,
        stage: &mut Stage,
    ) -> Step {
        let until = stage.now + WAITS;
        self.exchange.questions.push(Question { from, number, ask, until });
        self.give(stage)
    }

    /// Replies to the waiting requests, if this node is up to date.
    fn give(&mut self, stage: &mut Stage) -> Step {
        let now = Duration::from_micros(stage.now);
        let height = self.height();
        self.exchange.questions.retain(|question| question.until > stage.now);
        if self.exchange.questions.is_empty() {
            return Ok(());
        }
        if !self.exchange.confirmed.is_recent(now) {
            self.confirm(now, stage);
            return Ok(());
        }
        for question in mem::take(&mut self.exchange.questions) {
            if question.ask.height > height {
                self.exchange.questions.push(question);
            } else {
                self.answer_question(question, stage)?;
            }
        }
        Ok(())
    }

    fn confirm(&mut self, now: Duration, stage: &mut Stage) {
        let waits = |(_, asked)| now.saturating_sub(asked) < Duration::from_micros(WAITS);
        if !self.exchange.confirming.is_some_and(waits) {
            let read = self.number();
            stage.watch.raft.read_asked(self.host.node, read);
            self.exchange.confirming = Some((read, now));
            self.feed(Input::Read(read), stage);
        }
    }

    /// Handles the result of the read that confirms that this node is up to date.
    pub(super) fn confirmed(&mut self, outcome: ReadOutcome, stage: &mut Stage) -> Step {
        let this = |(read, _): &mut (u64, Duration)| *read == outcome.read;
        match self.exchange.confirming.take_if(this) {
            Some((_, asked)) if outcome.ready => {
                self.exchange.confirmed = Confirmed::at(asked);
                self.give(stage)
            }
            _ => Ok(()),
        }
    }

    fn answer_question(&mut self, question: Question, stage: &mut Stage) -> Step {
        let Question { from, number, ask, .. } = question;
        let Some(member) = self.member_of(from) else { return Ok(()) };
        let records = ask.records.clone();
        let delivery = self.decide(stage, |clerk| clerk.give((&member, from), ask, true))?;
        let (Some(delivery), Some(own)) = (delivery, self.member_of(self.host.node)) else {
            return Ok(());
        };
        for (record, given) in records.iter().zip(&delivery.given) {
            let extent = match given {
                Given::Whole { .. } => Extent::Whole,
                Given::Part { .. } => Extent::Part,
                Given::Nothing(_) | Given::InChunks => continue,
            };
            stage.count("records given");
            let held = self.held(&own, from, (record, extent));
            stage.watch.exchange.given(&held, self.height(), stage.now)?;
        }
        stage.send(self.host.node, from, Body::Records(number, delivery.given));
        Ok(())
    }
}

/// Returns the part of a record that `store` holds.
pub(crate) fn extent(store: &MemoryStore, commitment: &Hash) -> Extent {
    match store.get(commitment) {
        Ok(Some(entry)) => match entry.opening {
            Opening::Secret(_) => Extent::Whole,
            Opening::Part(_) => Extent::Part,
        },
        _ => Extent::Nothing,
    }
}
