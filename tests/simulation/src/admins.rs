//! The members' admins: they propose changes of the configuration, vote, and start the nodes that
//! were admitted.

use precinto_protocol::{
    cbor,
    genesis::Parameter,
    governance::{
        Action, Applicant, CONTRACT, Installation, NewNode, Proposal, ProposalStatus, Propose, Vote,
    },
    identity::{MemberId, NodeId},
    limits::{GOVERNED_VERSION, NEWEST_VERSION},
    registry::{Node, NodeRole},
    transaction::Transaction,
};

use crate::{
    channel::{KeyUse, PROBE, key, member, member_id, upgrade_hash},
    clients::call,
    event::Event,
    machine::State,
    operator::{member_number, request},
    parameters::MS,
    simulation::Simulation,
};

/// Interval at which the admins check the proposals.
pub(crate) const CHECK_EVERY: u64 = 150 * MS;

/// Maximum number of undecided proposals.
const MAX_UNDECIDED: usize = 3;

/// The admins propose no new node once this many are active.
const MAX_NODES: usize = 7;

/// Lifetime of an ordinary proposal: longer than any run.
const LIFETIME_MS: u64 = 100_000;

/// The proposals that are submitted but not executed yet.
#[derive(Default)]
pub(crate) struct Admins {
    unexecuted: Vec<Transaction>,
    /// The actions that were proposed last. Proposing them again causes a conflict.
    last: Vec<Action>,
    checks: u64,
}

impl Simulation {
    /// Whether a proposal may still change the configuration.
    pub(crate) fn is_deciding(&self) -> bool {
        !self.admins.unexecuted.is_empty() || !self.env.checkers.registry.pending.is_empty()
    }

    /// Lets the admins take their next steps.
    pub(crate) fn run_admins(&mut self) {
        self.env.after(CHECK_EVERY, Event::Admins);
        self.admins.checks += 1;
        self.start_new_nodes();
        let checkers = &self.env.checkers;
        let pending = checkers.registry.pending.clone();
        let model = &checkers.model;
        let members = &model.ballots().decided().members;
        // Intake refuses the keys of a removed member.
        let may_sign = |it: &Transaction| {
            let admin = |member: &MemberId| key(KeyUse::Admin, member_number(member)).key_id();
            members.iter().any(|member| admin(member) == it.statement.key_id())
        };
        self.admins.unexecuted.retain(|it| !model.has_executed(&it.id()) && may_sign(it));
        if self.admins.checks.is_multiple_of(4) {
            for transaction in self.admins.unexecuted.clone() {
                self.send(&transaction);
            }
            if self.env.is_healed && !pending.is_empty() {
                // Ledger time advances only with blocks.
                let args = cbor::encode(&(minicbor::bytes::ByteVec::from(b"idle".to_vec()),));
                let officer = key(KeyUse::Officer, 1);
                let transaction = call(&mut self.env, (PROBE, "remove", args), &officer, false);
                self.send(&transaction);
            }
        }
        pending.iter().for_each(|proposal| self.vote(proposal));
        let has_capacity = pending.len() + self.admins.unexecuted.len() < MAX_UNDECIDED;
        if has_capacity
            && !self.env.is_healed
            && self.has_no_lost_node()
            && self.env.random.chance(350)
        {
            self.propose();
        }
    }

    /// Starts a machine for each registered node that has none.
    pub(crate) fn start_new_nodes(&mut self) {
        let lacks = |node: &&Node| {
            node.is_active()
                && self.machines.get(&node.id).is_none_or(|it| it.state == State::Retired)
        };
        let new: Vec<NodeId> =
            self.env.checkers.nodes().iter().filter(lacks).map(|it| it.id).collect();
        for node in new {
            self.add_machine(node);
        }
    }

    fn vote(&mut self, proposal: &Proposal) {
        let silent = proposal.electorate.iter().filter(|it| proposal.ballot(it).is_none());
        for member in silent {
            if self.env.random.chance(400) {
                let vote = Vote { proposal: proposal.id, approve: !self.env.random.chance(70) };
                self.submit(member_number(member), ("vote", cbor::encode(&vote)));
            }
        }
        if proposal.status == ProposalStatus::Open && self.env.random.chance(10) {
            self.submit(
                member_number(&proposal.proposer),
                ("withdraw", cbor::encode(&proposal.id)),
            );
        }
    }

    fn propose(&mut self) {
        let Some(actions) = (0..8).find_map(|_| self.valid_actions()) else { return };
        self.admins.last.clone_from(&actions);
        let proposer = self.any_member();
        let env = &mut self.env;
        let now_ms = env.wall_ms();
        let random = &mut env.random;
        let (lifetime_ms, not_before_ms) = match random.below(10) {
            0 => (random.between(200, 800), 0),
            1 => (LIFETIME_MS, now_ms + random.below(3_000)),
            _ => (LIFETIME_MS, 0),
        };
        let terms = Propose {
            actions,
            reason: "simulation".into(),
            expires_ms: now_ms + lifetime_ms,
            not_before_ms,
            not_before_height: 0,
        };
        let admin = key(KeyUse::Admin, member_number(&proposer));
        let transaction = call(env, (CONTRACT, "propose", cbor::encode(&terms)), &admin, false);
        self.send(&transaction);
        self.admins.unexecuted.push(transaction);
    }

    /// Draws actions, and returns them if they fit the newest configuration.
    fn valid_actions(&mut self) -> Option<Vec<Action>> {
        let mut actions = vec![self.action()?];
        match self.env.random.below(10) {
            0 if self.is_deciding() => actions.clone_from(&self.admins.last),
            1 => actions.extend(self.action()),
            _ => {}
        }
        let before = &self.env.checkers.registry.configuration;
        let after = before.after(&actions, self.env.wall_ms()).ok()?;
        let stays = |node| after.node(node).is_some_and(Node::is_active);
        let is_safe = before.active_nodes().all(|it| stays(it.id)) || self.keeps_history(stays);
        let cancels = actions.iter().any(|it| matches!(it, Action::CancelProposal { .. }));
        (is_safe && (cancels || after != *before)).then_some(actions)
    }

    fn action(&mut self) -> Option<Action> {
        let configuration = self.env.checkers.registry.configuration.clone();
        let protocol = configuration.protocol;
        let now_ms = self.env.wall_ms();
        let random = &mut self.env.random;
        if protocol < GOVERNED_VERSION || (protocol < NEWEST_VERSION && random.chance(200)) {
            return Some(Action::ActivateProtocol(protocol + 1));
        }
        // A cancellation usually comes too late, unless its target has a future start time.
        if let Some(target) = random.pick(&self.env.checkers.registry.pending)
            && random.chance(if target.terms.not_before_ms > now_ms { 400 } else { 30 })
        {
            return Some(Action::CancelProposal { proposal: target.id, quorums: Vec::new() });
        }
        let nodes: Vec<&Node> = configuration.active_nodes().collect();
        let leader = self.leader();
        let owner = self.any_member();
        let random = &mut self.env.random;
        let node = random.pick(&nodes)?.id;
        let role = if random.chance(600) { NodeRole::Voter } else { NodeRole::Learner };
        let grows = nodes.len() < MAX_NODES;
        Some(match random.below(20) {
            0..2 if grows => Action::AddNode(self.new_node(owner, role)),
            2..4 if grows => Action::AddMember(self.applicant(role)),
            4..9 => Action::SetRole { node, role: NodeRole::Voter },
            9..11 => Action::SetRole { node, role: NodeRole::Learner },
            11..13 => Action::SetRole { node: leader?, role: NodeRole::Learner },
            13..15 => Action::RetireNode(node),
            // The first member stays, because its officer makes the clients' last calls.
            15..17 if owner != member_id(1) => Action::RemoveMember(owner),
            17 => {
                let (name, value) = match random.below(3) {
                    0 => ("quorum-nodes", random.between(51, 100)),
                    1 => ("quorum-members", random.between(51, 100)),
                    _ => ("max-expiry-ms", random.between(360_000, 900_000)),
                };
                Action::SetParameter(Parameter { name: name.into(), value })
            }
            18.. if self.env.parameters.upgrades => {
                let probe = configuration.contract(PROBE)?.clone();
                let name = probe.name;
                let id = probe.id;
                let policies = probe.policies;
                Action::InstallContract(Installation {
                    name,
                    id,
                    code_hash: upgrade_hash(),
                    policies,
                })
            }
            _ => return None,
        })
    }

    fn any_member(&mut self) -> MemberId {
        let members = &self.env.checkers.registry.configuration.members;
        self.env.random.pick(members).expect("the first member stays").id.clone()
    }

    /// Returns the request for a node with a new id.
    pub(crate) fn new_node(&mut self, member: MemberId, role: NodeRole) -> NewNode {
        let id = self.new_node_id();
        NewNode { member, role, request: request(id, 0, &self.env.channel.origin.channel) }
    }

    fn applicant(&mut self, role: NodeRole) -> Applicant {
        // The number is above those of the founding members, and unique like the node's id.
        let number = self.env.parameters.members + self.last_node + 1;
        let root = key(KeyUse::Root, number);
        let admin = key(KeyUse::Admin, number);
        let mut applicant = Applicant {
            member: member(number),
            admin_key: admin.public().to_bytes(),
            nodes: vec![self.new_node(member_id(number), role)],
            root_signature: [0; 64],
            admin_signature: [0; 64],
        };
        let digest = applicant.digest(&self.env.channel.origin.channel);
        applicant.root_signature = root.sign(digest.as_bytes());
        applicant.admin_signature = admin.sign(digest.as_bytes());
        applicant
    }
}
