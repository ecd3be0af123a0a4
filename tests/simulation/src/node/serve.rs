//! Clients and peers: submissions, forwarding, status, reads.

use std::collections::VecDeque;

use minicbor::bytes::ByteVec;
use precinto_consensus::{Input, ReadOutcome};
use precinto_core::{
    LocalStatus, StatePort,
    intake::{Batch, Due, ForwardReply, Route},
    look_up_statuses,
};
use precinto_execution::{Query, QueryAt};
use precinto_protocol::{cbor, identity::NodeId, transaction::TransactionId};

use super::Process;
use crate::{
    channel::PROBE,
    checkers::decode_outcome,
    environment::{Environment, Step},
    event::{Body, ClientStep, Event, Request, RequestBody, Response, ResponseBody, Timer},
    history::ReportedStatus,
    parameters::SECOND,
};

/// Time limit for the leader's reply to forwarded transactions, as in a real node.
const FORWARD_WITHIN: u64 = 2 * SECOND;

/// A client's read that has no response yet.
pub(crate) struct PendingRead {
    step: ClientStep,
    method: &'static str,
    key: Vec<u8>,
}

/// Transactions on their way to the leader.
pub(crate) struct Forward {
    leader: NodeId,
    ids: Vec<TransactionId>,
    /// Requests that follow, in order.
    rest: VecDeque<Batch>,
}

impl Process {
    /// Handles a client's request.
    ///
    /// # Errors
    /// See [`crate::environment::Stop`].
    pub(crate) fn request(&mut self, request: Request, env: &mut Environment) -> Step {
        let Request { step, body } = request;
        let body = match body {
            RequestBody::Submit(bytes) => {
                let now = self.now(env);
                let answer = self.intake.accept(vec![bytes], now).pop();
                self.route(Due::New, env);
                let answer = answer.expect("one answer for one transaction");
                if answer.is_ok() { ResponseBody::Accepted } else { ResponseBody::Refused }
            }
            RequestBody::Status(id) => self.transaction(id, env)?,
            RequestBody::Read { method, key, linearizable: false } => {
                self.query(&PendingRead { step, method, key }, Some(env))?
            }
            RequestBody::Read { method, key, linearizable: true } => {
                let read = self.number();
                env.checkers.raft.read_started(self.host.node, read);
                self.reads.insert(read, PendingRead { step, method, key });
                self.feed(Input::Read(read), env);
                return Ok(());
            }
        };
        self.answer(step, body, env);
        Ok(())
    }

    fn answer(&self, step: ClientStep, body: ResponseBody, env: &mut Environment) {
        let delay = env.random.around(500);
        env.after(delay, Event::Response(Response { step, body }));
    }

    fn transaction(&self, id: TransactionId, env: &mut Environment) -> Step<ResponseBody> {
        let Ok(lookup) = look_up_statuses(&self.pending, &self.ledger, &[id]) else {
            return Ok(ResponseBody::Unavailable);
        };
        let (status, result) = match &lookup.statuses[0] {
            LocalStatus::Unknown => (ReportedStatus::Unknown, Vec::new()),
            LocalStatus::Pending => (ReportedStatus::Pending, Vec::new()),
            LocalStatus::Expired => (ReportedStatus::Expired, Vec::new()),
            LocalStatus::Finished(outcome) => match decode_outcome(&outcome.bytes) {
                Ok(decode_outcome) => decode_outcome,
                Err(_) => return Ok(ResponseBody::Unavailable),
            },
        };
        env.checkers.client.status(self.host.node, id, &status)?;
        Ok(ResponseBody::Status(status, result))
    }

    pub(super) fn read_ready(&mut self, outcome: ReadOutcome, env: &mut Environment) -> Step {
        let Some(read) = self.reads.remove(&outcome.read_id) else {
            return self.confirmed(outcome, env);
        };
        let body = if outcome.is_ready { self.value(&read) } else { None };
        env.count(if body.is_some() { "reads answered" } else { "reads refused" });
        self.answer(
            read.step,
            body.map_or(ResponseBody::Unavailable, |(value, _)| ResponseBody::Value(value)),
            env,
        );
        Ok(())
    }

    /// Serves a local read, and reports its height to the checker.
    fn query(&self, read: &PendingRead, env: Option<&mut Environment>) -> Step<ResponseBody> {
        let Some((value, height)) = self.value(read) else { return Ok(ResponseBody::Unavailable) };
        if let Some(env) = env {
            env.checkers.client.local_read(self.host.node, height)?;
        }
        Ok(ResponseBody::Value(value))
    }

    fn value(&self, read: &PendingRead) -> Option<(Vec<u8>, u64)> {
        let view = self.ledger.view();
        let block = view.head().ok()??.block;
        let args = cbor::encode(&(ByteVec::from(read.key.clone()),));
        let query = Query { contract: PROBE.into(), method: read.method.into(), args };
        let at = QueryAt { height: block.height, time_ms: block.time_ms };
        let value = self.queries.query(query, &StatePort(view), at).ok()?;
        Some((value, block.height))
    }

    pub(super) fn resend(&mut self, env: &mut Environment) {
        self.route(Due::All, env);
    }

    fn route(&mut self, due: Due, env: &mut Environment) {
        let now = self.now(env);
        match self.intake.route(&self.replica.status(), due, now) {
            Route::Nowhere => {}
            Route::Queue(batch) => {
                for (_, bytes) in batch {
                    self.feed(Input::Submit(bytes), env);
                }
            }
            Route::Forward { leader, requests } => self.forward(leader, requests.into(), env),
        }
    }

    /// Forwards the next batch. Only one batch is in flight at a time, which preserves their order.
    fn forward(&mut self, leader: NodeId, mut requests: VecDeque<Batch>, env: &mut Environment) {
        let Some(batch) = requests.pop_front() else { return };
        let (ids, items): (Vec<_>, Vec<_>) = batch.into_iter().unzip();
        let number = self.number();
        self.forwards.insert(number, Forward { leader, ids, rest: requests });
        env.count("requests forwarded");
        env.send(self.host.node, leader, Body::Forward(number, items));
        self.set_timer(FORWARD_WITHIN, Timer::RequestTimeout(number), env);
    }

    pub(super) fn accept_forwarded(
        &mut self,
        (from, number): (NodeId, u64),
        items: Vec<Vec<u8>>,
        env: &mut Environment,
    ) {
        let now = self.now(env);
        let answer = self.intake.accept_forwarded(items, &self.replica.status(), now);
        self.route(Due::New, env);
        env.send(self.host.node, from, Body::Forwarded(number, answer));
    }

    pub(super) fn handle_forward_reply(
        &mut self,
        number: u64,
        answer: Option<ForwardReply>,
        env: &mut Environment,
    ) {
        let Some(Forward { leader, ids, rest }) = self.forwards.remove(&number) else { return };
        let now = self.now(env);
        self.intake.handle_forward_reply(&ids, answer, now);
        self.forward(leader, rest, env);
    }

    pub(super) fn give_up(&mut self, number: u64, env: &mut Environment) -> Step {
        self.handle_forward_reply(number, None, env);
        self.on_blocks(number, None, env);
        self.on_records(number, None, env)?;
        self.chunk_is_late(number, env)
    }
}
