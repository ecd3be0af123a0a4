//! An auditor who has only the genesis, and requests the history, receipts and proofs from every
//! node of a settled run.

use precinto_checkers::{Violation, history, proofs, receipts};
use precinto_core::prove::dated_seals;
use precinto_protocol::{
    proof::Seal, receipt::SealedStatement, registry::FIRST_ROOT_SIGNER, transaction::TransactionId,
};

use crate::{
    environment::{Environment, Step},
    node::Process,
};

/// Number of intervals into which the audited transactions divide the history.
const INTERVALS: usize = 4;

/// Whether some block was only on nodes that are gone. `nodes` are the active ones.
pub(crate) fn is_history_lost(nodes: &[&Process], env: &Environment) -> Step<bool> {
    let ledgers = nodes.iter().map(|it| Ok((it.host.node, it.heights()?))).collect::<Step<_>>()?;
    Ok(nodes.len() < env.checkers.nodes().len() && env.checkers.held.is_lost(&ledgers))
}

/// Checks the active `nodes`, and counts each check and each exemption.
pub(crate) fn audit(nodes: &[&Process], env: &mut Environment) -> Step {
    let first = check_history(nodes, env)?;
    if nodes[0].is_unsealable()? {
        env.count("exempt: runs with a stuck seal and no root keys among the signers");
        // A node may refuse a proof, but must not issue an outdated one.
        return nodes.iter().try_for_each(|node| node.check_lagging_proof(env));
    }
    let seals: Vec<Seal> = dated_seals(&nodes[0].view())?.into_iter().map(|it| it.seal).collect();
    count_root_seals(&seals, env);
    let transactions = sample(first, env);
    for id in &transactions {
        check_receipts(*id, nodes, &seals, env)?;
    }
    for node in nodes {
        if !node.check_proof(&transactions, env)? {
            let what = format!("node {} has no current proof", node.host.node);
            return Err(Violation::new(proofs::CHECKER, what).into());
        }
        env.count("checked: final proofs");
    }
    Ok(())
}

/// Returns the height from which all nodes have the blocks.
fn check_history(nodes: &[&Process], env: &mut Environment) -> Step<u64> {
    if is_history_lost(nodes, env)? {
        env.count("exempt: runs that lost every holder of a block");
        return nodes.iter().try_fold(1, |first, it| Ok(u64::max(first, *it.heights()?.start())));
    }
    let executed: Vec<_> = env.checkers.ledger.blocks().skip(1).collect();
    for node in nodes {
        history::expect_complete(node.host.node, &node.blocks(1, usize::MAX)?, &executed)?;
        env.count("checked: whole histories");
    }
    Ok(1)
}

/// Returns committed transactions from the height `first` on: the oldest, the newest, and some in
/// between.
fn sample(first: u64, env: &Environment) -> Vec<TransactionId> {
    let executions = env.checkers.model.executions();
    let all: Vec<_> =
        executions.filter(|it| it.1.rejected.is_none() && it.1.height >= first).collect();
    let at = |step: usize| all.get(all.len().saturating_sub(1) * step / INTERVALS).map(|it| it.0);
    let mut sample: Vec<_> = (0..=INTERVALS).filter_map(at).collect();
    sample.dedup();
    sample
}

/// Collects the file of `precinto tx receipt`, and passes it to the checker.
fn check_receipts(
    id: TransactionId,
    nodes: &[&Process],
    seals: &[Seal],
    env: &mut Environment,
) -> Step {
    let replies: Vec<_> = nodes.iter().map(|it| it.receipt(id)).collect::<Step<_>>()?;
    let mut replies = replies.into_iter().flatten();
    let none = || Violation::new(receipts::CHECKER, format!("no node has a receipt for {id}"));
    let mut all = replies.next().ok_or_else(none)?;
    all.receipts.extend(replies.flat_map(|it| it.receipts));
    let file = SealedStatement::new(all, seals.to_vec()).encode();
    let active = nodes.iter().map(|it| it.host.node).collect();
    receipts::expect_valid(id, &env.channel.trust, &file, &active)?;
    env.count(match seals {
        [] => "checked: receipts of the first signers",
        _ => "checked: receipts of later signers",
    });
    Ok(())
}

/// Counts the seals with a root key's cosignature, except those with which a recovery began an
/// epoch.
fn count_root_seals(seals: &[Seal], env: &mut Environment) {
    let mut epoch = 0;
    for Seal { head, .. } in seals {
        let by_root = head.cosignatures.iter().any(|it| it.node >= FIRST_ROOT_SIGNER);
        if by_root && head.block.epoch == epoch {
            env.count("seals completed by root keys");
        }
        epoch = head.block.epoch;
    }
}
