//! Simulated clients. Each client has one call in flight, retries it with the same id at another
//! node after a timeout, and records the responses for the checkers.

use minicbor::bytes::ByteVec;
use precinto_checkers::linear::{AppendLogCall, Interval, RegisterCall};
use precinto_protocol::{
    cbor,
    governance::{CONTRACT, Enrol, Revoke, key_possession},
    identity::{NodeId, Role},
    keys::SigningKey,
    statement::{Call, Statement},
    transaction::{Transaction, TransactionId},
};

use crate::{
    channel::{END_MS, KeyUse, PROBE, key, member_id},
    environment::Environment,
    event::{ClientStep, Event, Request, RequestBody, Response, ResponseBody},
    history::ReportedStatus,
    parameters::{MS, SECOND},
};

/// Number of requests after which a client abandons a transaction during the fault phase.
const MAX_ATTEMPTS: u64 = 40;

/// Number of calls that each client makes after the fault phase: a write, then a read.
const LAST_CALLS: u64 = 2;

/// Bytes that each transaction of a flood writes. About ten such transactions fill a block.
const FLOOD_BYTES: usize = 30_000;

/// Returns a step that matches no client, for requests whose response is ignored.
pub(crate) fn no_client() -> ClientStep {
    ClientStep { client: usize::MAX, call: 0, attempt: 0 }
}

/// Signs a call of a contract's method. If `hasty`, the call expires within three seconds.
pub(crate) fn call(
    env: &mut Environment,
    (contract, method, args): (&str, &str, Vec<u8>),
    author: &SigningKey,
    hasty: bool,
) -> Transaction {
    let lifetime_ms = if hasty { env.random.between(50, 3_000) } else { 120_000 };
    let mut nonce = [0; 16];
    nonce[..8].copy_from_slice(&env.random.next().to_be_bytes());
    let active = env.checkers.registry.configuration.contract(contract);
    let call = Call {
        channel: env.channel.origin.channel,
        contract: contract.into(),
        contract_version: active.map_or(1, |it| it.version),
        method: method.into(),
        args,
        nonce,
        expires_ms: env.wall_ms() + lifetime_ms,
        on_behalf: None,
    };
    Transaction::new(Statement::sign(call, author))
}

/// Draws the number of a key. Each epoch has its own keys, because a recovery may cut off
/// acknowledged writes.
fn key_number(env: &mut Environment) -> u64 {
    let keys = env.parameters.keys;
    keys * u64::from(env.channel.origin.epoch) + env.random.below(keys)
}

/// Corrupts a transaction's signature, which is encoded just before the final, empty list of
/// endorsements.
fn forged(transaction: &[u8]) -> Vec<u8> {
    let mut forged = transaction.to_vec();
    let last = forged.len() - 2;
    forged[last] ^= 1;
    forged
}

/// An officer, identified by the numbers from which the keys are derived.
#[derive(Clone, Copy, Debug)]
struct Officer {
    member: u64,
    number: u64,
}

/// The intended effect of a transaction.
enum Purpose {
    /// Sets a key to this unique value.
    Set(Vec<u8>),
    /// Appends to a log.
    Append,
    /// An effect that no client reads.
    Other,
    /// Enrols this officer.
    Enrol(Officer),
}

/// A client's current operation.
enum Operation {
    Transaction { id: TransactionId, bytes: Vec<u8>, purpose: Purpose, key: Vec<u8> },
    Read { method: &'static str, key: Vec<u8>, linearizable: bool },
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Phase {
    /// The client awaits the response to a submission or a read.
    Submitted,
    /// The client pauses before it requests the status.
    Waiting,
    /// The client awaits the status.
    AwaitingStatus,
}

struct CallInFlight {
    operation: Operation,
    invoked: u64,
    node: NodeId,
    phase: Phase,
    /// Whether some node may have accepted the transaction.
    uncertain: bool,
    /// Whether a node refused a retry. The transaction may then have expired without any node
    /// knowing its final status.
    refused: bool,
    attempts: u64,
}

#[derive(Default)]
struct Client {
    step: Option<ClientStep>,
    in_flight: Option<CallInFlight>,
    last_calls: u64,
}

/// All clients.
pub(crate) struct Clients {
    clients: Vec<Client>,
    /// The officers that may sign.
    officers: Vec<Officer>,
    next_officer: u64,
    values: u64,
}

impl Clients {
    /// Creates the clients, and schedules their first calls at random times.
    pub(crate) fn new(env: &mut Environment) -> Clients {
        let members = env.parameters.members;
        let count = env.parameters.clients as usize;
        let mut clients = Clients {
            clients: (0..count).map(|_| Client::default()).collect(),
            officers: (1..=members).map(|number| Officer { member: number, number }).collect(),
            next_officer: members + 1,
            values: 0,
        };
        for client in 0..count {
            clients.schedule_next_call(client, env);
        }
        clients
    }

    /// Describes the first unfinished client, or returns `None` if all have finished.
    pub(crate) fn waiting(&self) -> Option<String> {
        let waits = |client: &&Client| client.in_flight.is_some() || client.last_calls < LAST_CALLS;
        let client = self.clients.iter().find(waits)?;
        let calls = client.last_calls;
        Some(match &client.in_flight {
            None => format!("{:?} waits for its next call, {calls} last calls", client.step),
            Some(it) => {
                format!("{:?} waits for node {} since {}", client.step, it.node, it.invoked)
            }
        })
    }

    /// Ends all calls in flight as unanswered.
    pub(crate) fn give_up(&mut self, env: &mut Environment) {
        for client in 0..self.clients.len() {
            self.finish(client, None, env);
        }
    }

    /// Submits enough transactions to fill several blocks, and ignores the responses.
    pub(crate) fn flood(&self, node: NodeId, env: &mut Environment) {
        let officer = env.random.pick(&self.officers).expect("one is left").number;
        let author = key(KeyUse::Officer, officer);
        let args =
            cbor::encode(&(ByteVec::from(b"flood".to_vec()), ByteVec::from(vec![7; FLOOD_BYTES])));
        for _ in 0..env.random.between(10, 50) {
            let transaction = call(env, (PROBE, "set", args.clone()), &author, false);
            let request =
                Request { step: no_client(), body: RequestBody::Submit(transaction.encode()) };
            env.after(0, Event::Request(node, request));
        }
    }

    fn schedule_next_call(&mut self, client: usize, env: &mut Environment) {
        let calls = self.clients[client].step.map_or(0, |step| step.call);
        let step = ClientStep { client, call: calls + 1, attempt: 0 };
        self.clients[client].step = Some(step);
        let think = env.random.around(env.parameters.think);
        env.after(think.min(5 * SECOND), Event::Client(step));
    }

    /// Starts the next attempt. The client acts again after `delay`, unless a response arrives
    /// first.
    fn next_step(&mut self, client: usize, delay: u64, env: &mut Environment) -> ClientStep {
        let step = self.clients[client].step.as_mut().expect("it began");
        step.attempt += 1;
        env.after(delay, Event::Client(*step));
        *step
    }

    /// Handles a client's timer, unless the client has moved past `step`.
    pub(crate) fn act(&mut self, step: ClientStep, nodes: &[NodeId], env: &mut Environment) {
        let client = step.client;
        if self.clients[client].step != Some(step) {
            return;
        }
        let Some(in_flight) = &mut self.clients[client].in_flight else {
            return self.begin(client, nodes, env);
        };
        let elsewhere = env.random.pick(nodes).copied().unwrap_or(in_flight.node);
        match (&in_flight.operation, in_flight.phase) {
            (Operation::Read { .. }, _) => self.finish(client, None, env),
            (Operation::Transaction { id, .. }, Phase::Waiting) => {
                let node = if env.random.chance(250) { elsewhere } else { in_flight.node };
                in_flight.phase = Phase::AwaitingStatus;
                in_flight.attempts += 1;
                let id = *id;
                if in_flight.attempts > MAX_ATTEMPTS && (!env.is_healed || in_flight.refused) {
                    return self.finish(client, None, env);
                }
                self.send_request((client, node), RequestBody::Status(id), env);
            }
            (Operation::Transaction { .. }, Phase::Submitted | Phase::AwaitingStatus) => {
                self.submit(client, elsewhere, env);
            }
        }
    }

    fn begin(&mut self, client: usize, nodes: &[NodeId], env: &mut Environment) {
        let Some(node) = env.random.pick(nodes).copied() else {
            return self.schedule_next_call(client, env);
        };
        let last_calls = self.clients[client].last_calls;
        let operation = match (env.is_healed, last_calls) {
            (true, LAST_CALLS) => return,
            (true, 0) => self.transaction(0, env),
            (true, _) => self.read(true, env),
            (false, _) => match env.random.below(1_000) {
                0..500 => {
                    let kind = env.random.below(1_000);
                    self.transaction(kind, env)
                }
                500..850 => self.read(true, env),
                _ => self.read(false, env),
            },
        };
        if env.is_healed {
            self.clients[client].last_calls += 1;
        }
        let read = match &operation {
            Operation::Read { method, key, linearizable } => {
                Some(RequestBody::Read { method, key: key.clone(), linearizable: *linearizable })
            }
            Operation::Transaction { .. } => None,
        };
        self.clients[client].in_flight = Some(CallInFlight {
            operation,
            invoked: env.now,
            node,
            phase: Phase::Submitted,
            uncertain: false,
            refused: false,
            attempts: 0,
        });
        match read {
            Some(body) => self.send_request((client, node), body, env),
            None => self.submit(client, node, env),
        }
    }

    /// Generates a transaction. `kind`, from 0 to 999, selects the method.
    fn transaction(&mut self, kind: u64, env: &mut Environment) -> Operation {
        let governance = env.parameters.governance;
        if kind >= 1_000 - governance {
            return self.change_identities(env);
        }
        let number = key_number(env);
        let register = format!("r{number}").into_bytes();
        let (method, purpose, key) = match kind {
            0..550 => {
                self.values += 1;
                let value = self.values.to_be_bytes().to_vec();
                ("set", Purpose::Set(value), register)
            }
            550..900 => ("append", Purpose::Append, format!("l{number}").into_bytes()),
            _ => ("set-then-reject", Purpose::Other, register),
        };
        let bytes = |bytes: &[u8]| ByteVec::from(bytes.to_vec());
        let args = match &purpose {
            Purpose::Set(value) => cbor::encode(&(bytes(&key), bytes(value))),
            Purpose::Append => cbor::encode(&(bytes(&key), bytes(b"entry"))),
            _ => cbor::encode(&(bytes(&key),)),
        };
        let officer = env.random.pick(&self.officers).expect("one is left").number;
        // Other officers may belong to a removed member, or their enrolment may have been cut off.
        let officer = if env.is_healed && env.parameters.is_governed() { 1 } else { officer };
        let hasty = !env.is_healed && env.random.chance(env.parameters.hasty);
        let author = crate::channel::key(KeyUse::Officer, officer);
        let transaction = call(env, (PROBE, method, args), &author, hasty);
        Operation::Transaction { id: transaction.id(), bytes: transaction.encode(), purpose, key }
    }

    /// Enrols or revokes an officer. A revoked officer sometimes continues to sign.
    fn change_identities(&mut self, env: &mut Environment) -> Operation {
        let at = env.random.below(self.officers.len() as u64) as usize;
        let Officer { member, number: officer } = self.officers[at];
        let may_revoke = self.officers.len() > 2 && (officer != 1 || !env.parameters.is_governed());
        let (method, args, purpose) = if may_revoke && env.random.chance(500) {
            if env.random.chance(700) {
                self.officers.remove(at);
            }
            let key_id = key(KeyUse::Officer, officer).key_id();
            ("revoke", cbor::encode(&Revoke { key_id, reason: "left".into() }), Purpose::Other)
        } else {
            let new = self.next_officer;
            let id = member_id(member);
            self.next_officer += 1;
            let officer = key(KeyUse::Officer, new);
            let public_key = officer.public().to_bytes();
            let message = key_possession(&env.channel.origin.channel, &id, &public_key);
            let enrol = Enrol {
                public_key,
                roles: vec![Role::Officer],
                valid_from_ms: 0,
                valid_until_ms: END_MS,
                possession: officer.sign(message.as_bytes()),
            };
            ("enrol", cbor::encode(&enrol), Purpose::Enrol(Officer { member, number: new }))
        };
        env.count("identity changes asked");
        let admin = key(KeyUse::Admin, member);
        let transaction = call(env, (CONTRACT, method, args), &admin, false);
        let id = transaction.id();
        let bytes = transaction.encode();
        Operation::Transaction { id, bytes, purpose, key: Vec::new() }
    }

    fn read(&mut self, linearizable: bool, env: &mut Environment) -> Operation {
        let number = key_number(env);
        let (method, key) = match env.random.chance(600) {
            true => ("get", format!("r{number}")),
            false => ("len", format!("l{number}")),
        };
        Operation::Read { method, key: key.into_bytes(), linearizable }
    }

    /// Submits the client's current transaction. Sometimes also sends a duplicate, or a copy with a
    /// forged signature, which must not use up the transaction's id.
    fn submit(&mut self, client: usize, node: NodeId, env: &mut Environment) {
        let Some(in_flight) = &mut self.clients[client].in_flight else { return };
        let Operation::Transaction { bytes, .. } = &in_flight.operation else { return };
        let body = RequestBody::Submit(bytes.clone());
        in_flight.uncertain |= in_flight.attempts > 0;
        in_flight.attempts += 1;
        in_flight.phase = Phase::Submitted;
        if env.random.chance(100) {
            in_flight.uncertain = true;
            let request = Request { step: no_client(), body: body.clone() };
            let delay = env.random.around(MS);
            env.after(delay, Event::Request(in_flight.node, request));
        }
        if env.random.chance(50) {
            let request = Request { step: no_client(), body: RequestBody::Submit(forged(bytes)) };
            env.after(0, Event::Request(node, request));
            env.count("forged submissions");
        }
        in_flight.node = node;
        self.send_request((client, node), body, env);
    }

    fn send_request(
        &mut self,
        (client, node): (usize, NodeId),
        body: RequestBody,
        env: &mut Environment,
    ) {
        let timeout = env.random.between(200 * MS, 2 * SECOND);
        let step = self.next_step(client, timeout, env);
        let delay = env.random.around(500);
        env.after(delay, Event::Request(node, Request { step, body }));
    }

    /// Handles a node's response.
    pub(crate) fn on_response(&mut self, answer: Response, env: &mut Environment) {
        let Response { step, body } = answer;
        let Some(client) = self.clients.get_mut(step.client) else { return };
        let Some(in_flight) = client.in_flight.as_mut().filter(|_| client.step == Some(step))
        else {
            return;
        };
        match body {
            ResponseBody::Refused if !in_flight.uncertain && in_flight.attempts <= 1 => {
                env.count("submissions refused");
                client.in_flight = None;
                self.schedule_after_failure(step.client, env);
            }
            ResponseBody::Status(
                reported @ (ReportedStatus::Executed(_) | ReportedStatus::Expired),
                result,
            ) => {
                self.finish(step.client, Some((reported, result)), env);
            }
            ResponseBody::Value(value) => self.finish_read(step.client, &value, env),
            ResponseBody::Unavailable if matches!(in_flight.operation, Operation::Read { .. }) => {
                self.finish(step.client, None, env);
            }
            ResponseBody::Status(ReportedStatus::Unknown, _) if env.random.chance(500) => {
                in_flight.phase = Phase::Submitted;
                self.next_step(step.client, 10 * MS, env);
            }
            ResponseBody::Accepted
            | ResponseBody::Refused
            | ResponseBody::Status(..)
            | ResponseBody::Unavailable => {
                in_flight.refused |= matches!(body, ResponseBody::Refused);
                in_flight.phase = Phase::Waiting;
                let delay = env.random.around(25 * MS).min(SECOND);
                self.next_step(step.client, delay, env);
            }
        }
    }

    /// Schedules the next call after a failed one. After the fault phase, the failed call does not
    /// count towards [`LAST_CALLS`].
    fn schedule_after_failure(&mut self, client: usize, env: &mut Environment) {
        if env.is_healed {
            let last_calls = &mut self.clients[client].last_calls;
            *last_calls = last_calls.saturating_sub(1);
        }
        self.schedule_next_call(client, env);
    }

    fn finish_read(&mut self, client: usize, value: &[u8], env: &mut Environment) {
        let Some(in_flight) = self.clients[client].in_flight.take() else { return };
        let CallInFlight {
            operation: Operation::Read { method, key, linearizable }, invoked, ..
        } = in_flight
        else {
            return;
        };
        let returned = Some(env.now);
        if linearizable && method == "get" {
            let read: Option<ByteVec> = cbor::decode(value).unwrap_or_default();
            let call = RegisterCall::Read(read.map(Vec::from));
            env.checkers.history.register(&key, Interval { invoked, returned, call });
        } else if linearizable {
            let length: u64 = cbor::decode(value).unwrap_or_default();
            let call = AppendLogCall::Length(length);
            env.checkers.history.log(&key, Interval { invoked, returned, call });
        }
        self.schedule_next_call(client, env);
    }

    /// Ends the client's current call. `reported` has the final status and result, if the client
    /// received them.
    fn finish(
        &mut self,
        client: usize,
        reported: Option<(ReportedStatus, Vec<u8>)>,
        env: &mut Environment,
    ) {
        let Some(in_flight) = self.clients[client].in_flight.take() else { return };
        let CallInFlight { operation, invoked, .. } = in_flight;
        let Operation::Transaction { purpose, key, .. } = operation else {
            return self.schedule_after_failure(client, env);
        };
        let committed = match &reported {
            None => None,
            Some((ReportedStatus::Executed(execution), result)) if execution.rejected.is_none() => {
                Some(cbor::decode::<u64>(result).ok())
            }
            Some(_) => {
                env.count("transactions that came to nothing");
                return self.schedule_next_call(client, env);
            }
        };
        let returned = committed.map(|_| env.now);
        match purpose {
            Purpose::Set(value) => {
                let call = RegisterCall::Write(Some(value));
                env.checkers.history.register(&key, Interval { invoked, returned, call });
            }
            Purpose::Append => {
                let call = AppendLogCall::Append(committed.flatten());
                env.checkers.history.log(&key, Interval { invoked, returned, call });
            }
            Purpose::Enrol(officer) if committed.is_some() => {
                self.officers.push(officer);
            }
            Purpose::Enrol(..) | Purpose::Other => {}
        }
        env.count(if returned.is_some() { "transactions committed" } else { "given up" });
        self.schedule_next_call(client, env);
    }
}
