//! The operators of the administrations: they replace nodes that are lost, one at a time, by
//! governance as `precinto node replace` and `precinto node promote` do. They also complete stuck
//! seals.

use precinto_checkers::Verdict;
use precinto_protocol::{
    cbor,
    governance::{CONTRACT, PromoteNode, ReplaceNode, Successor},
    hash::Hash,
    identity::NodeId,
    keys::SigningKey,
    membership::Membership,
    registry::{Node, NodeRole},
    transaction::Transaction,
};

use crate::{
    channel::{END_MS, KeyUse, address, key, storage_id},
    clients::{call, no_client},
    event::{Event, Request, RequestBody},
    guard::guarded,
    machine::{Machine, State},
    parameters::MS,
    simulation::Simulation,
};

/// Interval at which the operators check the nodes.
const CHECK_EVERY: u64 = 300 * MS;

/// Number of checks between two attempts of one step.
const CHECKS_PER_ATTEMPT: u64 = 4;

/// The operators' progress in replacing a node.
#[derive(Default)]
pub(crate) struct Operator {
    task: Option<Task>,
    checks: u64,
}

#[derive(Clone, Copy)]
struct Task {
    old: NodeId,
    new: NodeId,
}

impl Operator {
    /// Whether no replacement is in progress.
    pub(crate) fn is_idle(&self) -> bool {
        self.task.is_none()
    }
}

impl Simulation {
    /// Whether the network can afford to lose `node` now. No other node may be lost or changing its
    /// role, and a majority of the voters and a holder of the history must remain.
    pub(crate) fn may_lose(&self, node: NodeId) -> bool {
        let nodes = self.env.checkers.nodes();
        let listed = nodes.iter().find(|it| it.id == node && it.is_active());
        let wanted = Membership::wanted(nodes);
        let spare = |node: &Node| node.role == NodeRole::Learner || wanted.voters.len() >= 3;
        listed.is_some_and(spare)
            && !nodes.iter().any(|node| node.role == NodeRole::Joining && node.is_active())
            && self.has_no_lost_node()
            && !self.is_deciding()
            && *self.env.checkers.raft.group() == wanted
            && self.keeps_history(|other| other != node)
    }

    /// Whether a running node that `stays` holds the whole history, as the pre-flight check of a
    /// retirement demands.
    pub(crate) fn keeps_history(&self, stays: impl Fn(NodeId) -> bool) -> bool {
        let staying =
            self.machines.values().filter(|it| stays(it.node) && !self.is_replaced(it.node));
        staying.filter_map(|it| it.process.as_ref()).any(|it| it.holds_history())
    }

    /// Whether no node is lost or being replaced.
    pub(crate) fn has_no_lost_node(&self) -> bool {
        self.operator.is_idle()
            && self.machines.values().all(|it| !it.is_broken() || self.is_replaced(it.node))
    }

    /// Starts or continues the replacement of a lost node.
    pub(crate) fn replace_lost_nodes(&mut self) {
        self.env.after(CHECK_EVERY, Event::Operator);
        self.operator.checks += 1;
        if self.operator.is_idle() {
            self.detect_lost_node();
        }
        let Some(task) = self.operator.task else { return };
        let nodes = self.env.checkers.nodes();
        let find = |id| nodes.iter().find(|node| node.id == id);
        let (member, step) = match (find(task.old), find(task.new)) {
            (Some(old), None) => {
                let request = request(task.new, task.old, &self.env.channel.origin.channel);
                (member_number(&old.member), ("replace-node", cbor::encode(&request)))
            }
            (_, Some(new)) if new.role == NodeRole::Joining => {
                let promote = cbor::encode(&PromoteNode { node: task.new });
                (member_number(&new.member), ("promote-node", promote))
            }
            _ => {
                self.operator.task = None;
                self.env.count("nodes replaced");
                return;
            }
        };
        if self.operator.checks.is_multiple_of(CHECKS_PER_ATTEMPT) {
            self.submit(member, step);
        }
    }

    /// Checks a random node for a stuck seal, and completes the seal with the members' root keys.
    pub(crate) fn complete_stuck_seal(&mut self) -> Verdict {
        if !self.operator.checks.is_multiple_of(CHECKS_PER_ATTEMPT) {
            return Ok(());
        }
        let Some(node) = self.any_running() else { return Ok(()) };
        let up: Vec<NodeId> = self.in_state(State::Up).collect();
        let process = self.machines[&node].process.as_ref().expect("the node is up");
        let result = guarded(|| process.seal_with_root_keys(&up, &mut self.env));
        self.settle(node, result)
    }

    /// Starts replacing a lost node immediately, or a damaged but running node after a random
    /// delay.
    fn detect_lost_node(&mut self) {
        let lost = self.in_state(State::Lost).find(|node| !self.is_replaced(*node));
        let damaged = self.machines.values().filter(|it| it.damaged && it.state != State::Retired);
        let damaged = damaged.map(|machine| machine.node).find(|node| !self.is_replaced(*node));
        let seen = self.env.random.chance(150);
        if let Some(node) = lost.or(damaged.filter(|_| seen)) {
            self.replace(node);
        }
    }

    /// Starts replacing `node` with a new node.
    pub(crate) fn replace(&mut self, node: NodeId) {
        if self.machines[&node].damaged {
            self.kill_permanently(node);
        }
        let new = self.new_node_id();
        self.add_machine(new);
        self.operator.task = Some(Task { old: node, new });
    }

    /// Returns a node id that was never used or proposed.
    pub(crate) fn new_node_id(&mut self) -> NodeId {
        self.last_node += 1;
        self.last_node
    }

    /// Starts a node on a new machine.
    pub(crate) fn add_machine(&mut self, node: NodeId) {
        let machine = Machine::new(node, &self.env).expect("an empty disk works");
        self.machines.insert(node, machine);
        self.env.after(0, Event::Start(node));
    }

    /// Submits a governance call, signed by the member's admin, at a random running node.
    pub(crate) fn submit(&mut self, member: u64, (method, args): (&str, Vec<u8>)) {
        let Some(node) = self.any_running() else { return };
        let admin = key(KeyUse::Admin, member);
        let transaction = call(&mut self.env, (CONTRACT, method, args), &admin, false);
        self.send_to(node, &transaction);
    }

    /// Submits a transaction at any node that is up.
    pub(crate) fn send(&mut self, transaction: &Transaction) {
        if let Some(node) = self.any_running() {
            self.send_to(node, transaction);
        }
    }

    fn send_to(&mut self, node: NodeId, transaction: &Transaction) {
        let request =
            Request { step: no_client(), body: RequestBody::Submit(transaction.encode()) };
        self.env.after(MS, Event::Request(node, request));
    }

    fn any_running(&mut self) -> Option<NodeId> {
        let up: Vec<NodeId> = self.in_state(State::Up).collect();
        self.env.random.pick(&up).copied()
    }
}

/// Returns the keys of node `id` with their proofs of possession.
pub(crate) fn request(id: NodeId, replaces: NodeId, channel: &Hash) -> ReplaceNode {
    let keys = [KeyUse::Identity, KeyUse::Network, KeyUse::Attestation];
    let [identity, network, attestation] = keys.map(|usage| key(usage, id));
    let public = |key: &SigningKey| key.public().to_bytes();
    let successor = Successor {
        id,
        replaces,
        identity_key: public(&identity),
        network_key: public(&network),
        attestation_key: public(&attestation),
        addresses: vec![address(id)],
        storage_id: storage_id(id),
    };
    let message = successor.possession(channel);
    let proof = |key: &SigningKey| key.sign(message.as_bytes());
    ReplaceNode {
        identity_possession: proof(&identity),
        network_possession: proof(&network),
        attestation_possession: proof(&attestation),
        successor,
        valid_until_ms: END_MS,
    }
}

/// The number in a member's id.
pub(crate) fn member_number(member: &str) -> u64 {
    member.trim_start_matches('m').parse().expect("members are named by number")
}
