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
    ExchangeRules, FetchQueue, FetchRequest, FetchRound, LastConfirmation, MAX_REQUESTED, Opening,
    RecordReply, RequiredAction, Store, VerifiedContent, VersionRef, memory::MemoryStore,
};
use precinto_protocol::{
    commitment::RecordType,
    hash::Hash,
    identity::{MemberId, NodeId},
};

use super::{Process, exchange_view::ExchangeView, users::entry};
use crate::{
    environment::{Environment, Step},
    event::{Body, Timer},
    parameters::SECOND,
};

/// Time limit for a peer's reply. It is shorter than in a real node, so that runs converge quickly.
const REPLY_TIMEOUT: u64 = SECOND;

/// Time for which a peer's request waits for this node to be up to date. Also the time limit for
/// the leader's confirmation.
const CONFIRM_TIMEOUT: u64 = 2 * SECOND;

/// The exchange state of one process.
#[derive(Default)]
pub(super) struct Exchange {
    fetch_queues: BTreeMap<MemberId, FetchQueue>,
    /// Open requests to owners, by request number.
    rounds: BTreeMap<u64, OutgoingRequest>,
    /// Peers' requests that await a reply.
    incoming: Vec<IncomingRequest>,
    confirmed: LastConfirmation,
    /// The id and start time of the read that will confirm that this node is up to date.
    confirming: Option<(u64, Duration)>,
}

struct OutgoingRequest {
    owner: MemberId,
    round: FetchRound,
    /// The owner's nodes that have not been tried yet.
    left: Vec<NodeId>,
}

struct IncomingRequest {
    from: NodeId,
    number: u64,
    ask: FetchRequest,
    until: u64,
}

impl Process {
    /// Finds the missing records, and requests them.
    ///
    /// # Errors
    /// See [`crate::environment::Stop`].
    pub(super) fn request_missing_records(&mut self, env: &mut Environment) -> Step {
        let active = self.nodes.iter().filter(|node| node.is_active());
        let owners: BTreeSet<MemberId> = active.map(|node| node.member.clone()).collect();
        for owner in owners {
            let missing = self.decide(env, |rules| {
                let mut missing = Vec::new();
                for version in rules.ledger.versions(&owner)? {
                    if let RequiredAction::Fetch(wanted) =
                        rules.required_action(RecordType::ControlResult, &version)?
                    {
                        missing.push(wanted);
                    }
                }
                Ok(missing)
            })?;
            let missing = missing.unwrap_or_default();
            let height = self.height();
            self.exchange.fetch_queues.entry(owner.clone()).or_default().add(missing, height);
            if !self.exchange.rounds.values().any(|outgoing| outgoing.owner == owner) {
                self.ask(owner, env)?;
            }
        }
        self.give(env)
    }

    /// Calls `decide` with the exchange rules for the newest state. Returns `None` if this node is
    /// not registered.
    fn decide<T>(
        &self,
        env: &mut Environment,
        decide: impl FnOnce(&ExchangeRules<'_, ExchangeView, MemoryStore>) -> Step<T>,
    ) -> Step<Option<T>> {
        let Some(member) = self.member_of(self.host.node) else { return Ok(None) };
        let now_ms = self.now(env).wall_ms;
        let view = ExchangeView::new(self.view(), now_ms)?;
        let store = &self.host.store;
        let is_sole_node = self.nodes.iter().filter(|it| it.member == member).count() == 1;
        decide(&ExchangeRules { member: &member, ledger: &view, store, now_ms, is_sole_node })
            .map(Some)
    }

    /// The member of an active node.
    pub(super) fn member_of(&self, node: NodeId) -> Option<MemberId> {
        let listed = self.nodes.iter().find(|it| it.id == node && it.is_active());
        listed.map(|it| it.member.clone())
    }

    fn ask(&mut self, owner: MemberId, env: &mut Environment) -> Step {
        let receipts = self.host.store.pending_acks(&owner, MAX_REQUESTED)?;
        let ask =
            self.exchange.fetch_queues.entry(owner.clone()).or_default().next_request(receipts);
        if ask.records.is_empty() && ask.acks.is_empty() {
            return Ok(());
        }
        let others = self.nodes.iter().filter(|it| it.is_active() && it.id != self.host.node);
        let left = others.filter(|it| it.member == owner).map(|it| it.id).collect();
        self.ask_next(OutgoingRequest { owner, round: FetchRound::new(ask), left }, env)
    }

    fn ask_next(&mut self, mut outgoing: OutgoingRequest, env: &mut Environment) -> Step {
        let Some(node) = outgoing.left.pop() else { return self.take(outgoing, env) };
        let number = self.number();
        let question = outgoing.round.next_request();
        self.exchange.rounds.insert(number, outgoing);
        env.send(self.host.node, node, Body::RequestRecords(number, question));
        self.set_timer(REPLY_TIMEOUT, Timer::RequestTimeout(number), env);
        Ok(())
    }

    /// Handles a peer's reply. `given` is `None` after a timeout.
    pub(super) fn on_records(
        &mut self,
        number: u64,
        given: Option<Vec<RecordReply>>,
        env: &mut Environment,
    ) -> Step {
        let Some(mut outgoing) = self.exchange.rounds.remove(&number) else { return Ok(()) };
        outgoing.round.add_reply(given);
        self.ask_next(outgoing, env)
    }

    fn take(
        &mut self,
        OutgoingRequest { owner, round, .. }: OutgoingRequest,
        env: &mut Environment,
    ) -> Step {
        let Some(answered) = round.end() else { return Ok(()) };
        let taken = self.decide(env, |rules| {
            rules.receive(&owner, answered, |wanted, version, proven| {
                let (opening, text) = match proven {
                    VerifiedContent::Whole { text, secret } => (Opening::Secret(secret), text),
                    VerifiedContent::Part(part) => (Opening::Part(part), String::new()),
                };
                Ok(entry(&version.member, wanted, opening, text))
            })
        })?;
        let Some(taken) = taken else { return Ok(()) };
        for receipt in &taken.check_results {
            let commitment = &receipt.record.commitment;
            env.trace.event(env.now, self.host.node, "takes", 0, commitment.as_bytes());
            if receipt.error_code.is_some() {
                env.count("records refused");
                continue;
            }
            env.count("records taken");
            let extent = extent(&self.host.store, commitment);
            let held = self.held(&owner, self.host.node, (&receipt.record, extent));
            env.checkers.exchange.accepted(&held, self.height())?;
        }
        self.exchange
            .fetch_queues
            .entry(owner.clone())
            .or_default()
            .mark_done(&taken.finished_records);
        // Request again: more records may be missing, and the owner needs the delivery
        // acknowledgements.
        if taken.made_progress { self.ask(owner, env) } else { Ok(()) }
    }

    /// Describes a node's copy of a record for the checker.
    fn held(&self, owner: &str, node: NodeId, (record, extent): (&VersionRef, Extent)) -> Held {
        let holder = self.member_of(node).unwrap_or_default();
        let VersionRef { id, commitment, .. } = *record;
        Held { owner: owner.into(), holder, id, commitment, extent }
    }

    /// Handles a peer's request for records.
    pub(super) fn on_records_request(
        &mut self,
        (from, number): (NodeId, u64),
        ask: FetchRequest,
        env: &mut Environment,
    ) -> Step {
        let until = env.now + CONFIRM_TIMEOUT;
        self.exchange.incoming.push(IncomingRequest { from, number, ask, until });
        self.give(env)
    }

    /// Replies to the waiting requests, if this node is up to date.
    fn give(&mut self, env: &mut Environment) -> Step {
        let now = Duration::from_micros(env.now);
        let height = self.height();
        self.exchange.incoming.retain(|question| question.until > env.now);
        if self.exchange.incoming.is_empty() {
            return Ok(());
        }
        if !self.exchange.confirmed.is_recent(now) {
            self.confirm(now, env);
            return Ok(());
        }
        for question in mem::take(&mut self.exchange.incoming) {
            if question.ask.height > height {
                self.exchange.incoming.push(question);
            } else {
                self.reply_to(question, env)?;
            }
        }
        Ok(())
    }

    fn confirm(&mut self, now: Duration, env: &mut Environment) {
        let waits = |(_, asked)| now.saturating_sub(asked) < Duration::from_micros(CONFIRM_TIMEOUT);
        if !self.exchange.confirming.is_some_and(waits) {
            let read = self.number();
            env.checkers.raft.read_started(self.host.node, read);
            self.exchange.confirming = Some((read, now));
            self.feed(Input::Read(read), env);
        }
    }

    /// Handles the result of the read that confirms that this node is up to date.
    pub(super) fn confirmed(&mut self, outcome: ReadOutcome, env: &mut Environment) -> Step {
        let this = |(read, _): &mut (u64, Duration)| *read == outcome.read_id;
        match self.exchange.confirming.take_if(this) {
            Some((_, asked)) if outcome.is_ready => {
                self.exchange.confirmed = LastConfirmation::at(asked);
                self.give(env)
            }
            _ => Ok(()),
        }
    }

    fn reply_to(&mut self, question: IncomingRequest, env: &mut Environment) -> Step {
        let IncomingRequest { from, number, ask, .. } = question;
        let Some(member) = self.member_of(from) else { return Ok(()) };
        let records = ask.records.clone();
        let delivery = self.decide(env, |rules| rules.deliver((&member, from), ask, true))?;
        let (Some(delivery), Some(own)) = (delivery, self.member_of(self.host.node)) else {
            return Ok(());
        };
        for (record, given) in records.iter().zip(&delivery.replies) {
            let extent = match given {
                RecordReply::Whole { .. } => Extent::Whole,
                RecordReply::Part { .. } => Extent::Part,
                RecordReply::Nothing(_) | RecordReply::InChunks => continue,
            };
            env.count("records given");
            let held = self.held(&own, from, (record, extent));
            env.checkers.exchange.delivered(&held, self.height(), env.now)?;
        }
        env.send(self.host.node, from, Body::Records(number, delivery.replies));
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
