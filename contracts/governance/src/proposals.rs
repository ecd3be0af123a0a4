//! Proposals and ballots. [`Proposal`] implements the rules, and this module stores the results.
//!
//! A proposal is *open* during the vote, and *accepted* while it waits to take effect. In both
//! states it is *pending*.

use alloc::{collections::BTreeSet, format, string::String, vec::Vec};

use precinto_contract::{
    Host, Key, Rejection, Result, author, bad_argument, decode_args, encode_result,
};
use precinto_protocol::{
    governance::{
        Action, Ballot, Configuration, InstallReport, Installed, MAX_OPEN_PER_MEMBER,
        MAX_PROBLEM_BYTES, Proposal, ProposalEvent, ProposalId, ProposalStatus, Propose, Vote,
        code,
    },
    identity::{KeyId, MemberId, NodeId, Role},
    registry::RegistryKey,
};

use crate::{
    configuration::{self, permanent_identity, rejection},
    identities, methods, signers,
};

/// `propose`: opens a proposal, and returns its number.
pub(crate) fn propose(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let mut terms: Propose = decode_args(args)?;
    let context = host.context();
    let member = author(&context)?.member.clone();
    let mut pending = pending_proposals(host)?;
    // Despite its name, `MAX_OPEN_PER_MEMBER` counts accepted proposals as well as open ones.
    if pending.iter().filter(|(_, proposer)| *proposer == member).count() >= MAX_OPEN_PER_MEMBER {
        let message = format!(
            "your administration has {MAX_OPEN_PER_MEMBER} undecided proposals: withdraw one first"
        );
        return Err(Rejection::new(code::TOO_MANY_PROPOSALS, message));
    }
    for target in terms.cancels() {
        terms.inherit_quorums(&load_proposal(host, target)?, context.time_ms).map_err(rejection)?;
    }
    let count_key = Key::from(&RegistryKey::proposal_count());
    let id = host.read::<ProposalId>(&count_key)?.unwrap_or(0) + 1;
    let verify_signature =
        |key: &_, message: &[u8], signature: &_| host.verify_signature(key, message, signature);
    let channel_and_time = (&context.channel, context.time_ms);
    let proposal = Proposal::new(
        (id, member.clone()),
        terms,
        channel_and_time,
        &configuration::read(host),
        &verify_signature,
    );
    let proposal = proposal.map_err(rejection)?;
    check_keys_are_new(host, &proposal)?;
    pending.push((id, member));
    host.write(&Key::from(&RegistryKey::pending_proposals()), &pending);
    host.write(&count_key, &id);
    store(host, &proposal, "propose")?;
    encode_result(&id)
}

/// `vote`: records the ballot of the author's member.
pub(crate) fn vote(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let Vote { proposal, approve } = decode_args(args)?;
    let context = host.context();
    let member = author(&context)?.member.clone();
    let mut proposal = load_proposal(host, proposal)?;
    if proposal.ballot(&member).is_some() {
        let message =
            format!("{member} has already voted on proposal {}; a ballot is final", proposal.id);
        return Err(Rejection::new(code::ALREADY_VOTED, message));
    }
    proposal.check_pending(context.time_ms).map_err(rejection)?;
    if proposal.removes() == Some(&member) {
        return Err(Rejection::new(
            code::NOT_ENTITLED,
            "a member does not vote on its own removal",
        ));
    }
    proposal.ballots.push(Ballot { member, approve, time_ms: context.time_ms });
    let configuration = configuration::read(host);
    advance_and_store(host, &mut proposal, &configuration, "vote")
}

/// `installed`: records the calling node's installation report for a proposal. Replaces any earlier
/// report from that node.
pub(crate) fn installed(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let Installed { proposal, problem } = decode_args(args)?;
    let context = host.context();
    let key = author(&context)?.key_id;
    let configuration = configuration::read(host);
    let node = configuration.active_nodes().find(|node| KeyId::of(&node.identity_key) == key);
    let node = node
        .ok_or_else(|| {
            Rejection::new(methods::code::UNKNOWN_NODE, "the author is not an active node")
        })?
        .id;
    let mut proposal = load_proposal(host, proposal)?;
    proposal.check_pending(context.time_ms).map_err(rejection)?;
    if !proposal.needs_installs() {
        return Err(bad_argument(
            "proposal",
            "installs no module and activates no protocol version",
        ));
    }
    if problem
        .as_ref()
        .is_some_and(|text| text.len() > MAX_PROBLEM_BYTES || text.chars().any(char::is_control))
    {
        return Err(bad_argument("problem", "must be one line of at most 160 bytes"));
    }
    let is_active = |id| configuration.active_nodes().any(|node| node.id == id);
    proposal.installs.retain(|report| report.node != node && is_active(report.node));
    proposal.installs.push(InstallReport { node, time_ms: context.time_ms, problem });
    advance_and_store(host, &mut proposal, &configuration, "installed")
}

/// `withdraw`: the proposer closes an open proposal.
pub(crate) fn withdraw(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let mut proposal = load_proposal(host, decode_args(args)?)?;
    let context = host.context();
    proposal.check_pending(context.time_ms).map_err(rejection)?;
    if proposal.proposer != author(&context)?.member || proposal.status != ProposalStatus::Open {
        let message = format!(
            "only {} can withdraw this proposal, and only before it is accepted; another proposal can cancel it",
            proposal.proposer
        );
        return Err(Rejection::new(code::NOT_ENTITLED, message));
    }
    proposal.close(ProposalStatus::Withdrawn, context.time_ms);
    store(host, &proposal, "withdraw")?;
    encode_result(&proposal.status)
}

/// `advance`: applies a status change that is due but that no ballot or installation report
/// triggers, such as the proposal's expiry.
pub(crate) fn advance(host: &mut dyn Host, args: &[u8]) -> Result<Vec<u8>> {
    let mut proposal = load_proposal(host, decode_args(args)?)?;
    let context = host.context();
    let configuration = configuration::read(host);
    if !proposal.is_due(&configuration, context.time_ms, context.height) {
        return Err(Rejection::new(
            code::NOT_DUE,
            format!("proposal {} has no step to take", proposal.id),
        ));
    }
    advance_and_store(host, &mut proposal, &configuration, "advance")
}

/// Applies the status changes that are due, stores the proposal, and returns its status.
fn advance_and_store(
    host: &mut dyn Host,
    proposal: &mut Proposal,
    before: &Configuration,
    method: &str,
) -> Result<Vec<u8>> {
    let context = host.context();
    if let Some(after) = proposal.advance(before, context.time_ms, context.height) {
        match check_keys_are_new(host, proposal).and_then(|()| check_cancellable(host, proposal)) {
            Ok(()) => enact(host, proposal, before, &after)?,
            Err(conflict) => proposal.fail(&conflict.message, context.time_ms),
        }
    }
    store(host, proposal, method)?;
    encode_result(&proposal.status)
}

fn enact(
    host: &mut dyn Host,
    proposal: &Proposal,
    before: &Configuration,
    after: &Configuration,
) -> Result<()> {
    let now_ms = host.context().time_ms;
    for action in &proposal.terms.actions {
        if let Action::AddMember(new_member) = action {
            identities::add(
                host,
                &permanent_identity(
                    new_member.admin_key,
                    &new_member.member.id,
                    Role::Admin,
                    now_ms,
                ),
            )?;
        }
    }
    for target in proposal.terms.cancels() {
        let mut cancelled = load_proposal(host, target)?;
        cancelled.failure = Some(format!("cancelled by proposal {}", proposal.id));
        cancelled.close(ProposalStatus::Withdrawn, now_ms);
        store(host, &cancelled, "withdraw")?;
    }
    signers::mark_new_members_awaited(host, before, after)?;
    configuration::write(host, before, after)
}

/// Checks that every proposal which `proposal` cancels is still pending.
fn check_cancellable(host: &dyn Host, proposal: &Proposal) -> Result<()> {
    let now_ms = host.context().time_ms;
    let check = |target| load_proposal(host, target)?.check_pending(now_ms).map_err(rejection);
    proposal.terms.cancels().into_iter().try_for_each(check)
}

/// Refuses a proposal that would enrol a key a second time.
fn check_keys_are_new(host: &dyn Host, proposal: &Proposal) -> Result<()> {
    let mut seen = BTreeSet::new();
    for action in &proposal.terms.actions {
        let admin_key = if let Action::AddMember(new_member) = action {
            Some(&new_member.admin_key)
        } else {
            None
        };
        // `successor` describes the new node, whether or not it replaces another node.
        for key in action
            .new_nodes()
            .iter()
            .map(|node| &node.request.successor.identity_key)
            .chain(admin_key)
        {
            let id = KeyId::of(key);
            if !seen.insert(id) || identities::read(host, &id)?.is_some() {
                return Err(Rejection::new(
                    methods::code::ALREADY_ENROLLED,
                    format!("key {id} is already enrolled"),
                ));
            }
        }
    }
    Ok(())
}

/// Refuses a node id or an address that a pending proposal would register. Otherwise one member
/// could make that proposal fail.
pub(crate) fn check_unclaimed(host: &dyn Host, node: NodeId, addresses: &[String]) -> Result<()> {
    for (id, _) in pending_proposals(host)? {
        for new_node in load_proposal(host, id)?.terms.actions.iter().flat_map(Action::new_nodes) {
            let new_node = &new_node.request.successor;
            let is_claimed = |address: &String| {
                new_node.addresses.iter().any(|it| it.eq_ignore_ascii_case(address))
            };
            if new_node.id == node || addresses.iter().any(is_claimed) {
                let message = format!(
                    "proposal {id} would register node {} with this id or address: choose another",
                    new_node.id
                );
                return Err(Rejection::new(methods::code::ALREADY_REGISTERED, message));
            }
        }
    }
    Ok(())
}

fn load_proposal(host: &dyn Host, id: ProposalId) -> Result<Proposal> {
    let proposal = host.read(&Key::from(&RegistryKey::proposal(id)))?;
    proposal
        .ok_or_else(|| Rejection::new(code::UNKNOWN_PROPOSAL, format!("there is no proposal {id}")))
}

fn pending_proposals(host: &dyn Host) -> Result<Vec<(ProposalId, MemberId)>> {
    Ok(host.read(&Key::from(&RegistryKey::pending_proposals()))?.unwrap_or_default())
}

fn store(host: &mut dyn Host, proposal: &Proposal, method: &str) -> Result<()> {
    host.write(&Key::from(&RegistryKey::proposal(proposal.id)), proposal);
    if !proposal.is_pending() {
        let mut pending = pending_proposals(host)?;
        pending.retain(|(id, _)| *id != proposal.id);
        host.write(&Key::from(&RegistryKey::pending_proposals()), &pending);
    }
    let event =
        ProposalEvent { proposal: proposal.id, change: method.into(), status: proposal.status };
    host.publish("governance.proposal", &event);
    Ok(())
}
