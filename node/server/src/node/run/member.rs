//! Sets up the replication of the member store for a running channel.

use std::sync::Arc;

use anyhow::Context;
use precinto_member::{accounts::Accounts, store::Siblings};
use precinto_protocol::identity::NodeId;

use super::Shared;
use crate::{
    node::{
        host::Host,
        services::{exchange::Exchange, member::MemberService},
        start::KnownNodes,
    },
    node_config::NodeConfig,
};

/// Returns the accounts if the starting channel is `main`, which replicates them.
fn replicated_accounts(host: &Host) -> Option<Accounts> {
    // `host.main` links an additional channel to `main`, so it is `None` in `main` itself.
    host.main.is_none().then(|| host.accounts.clone())
}

pub(super) fn open_siblings(host: &Host, config: &NodeConfig) -> anyhow::Result<Siblings> {
    let store = match host.main {
        None => host.main_store.clone(),
        Some(_) => config.open_member_store()?,
    };
    store.migrate(&config.saved_dir, &config.webhooks, config.node).context("failed to move a file of an earlier release into the member store; repair or remove that file")?;
    Ok(Siblings::new(config.node, store, replicated_accounts(host), host.audit_trail.clone()))
}

/// Returns the siblings for which a starting node waits. A joining node takes them from its initial
/// contacts, because its ledger is not current yet. An additional channel skips the siblings that
/// the channel `main` has already failed to reach.
pub(super) fn expected_siblings(
    host: &Host,
    KnownNodes { node, nodes, contacts }: &KnownNodes<'_>,
) -> Vec<NodeId> {
    let is_joining = nodes.iter().all(|it| it.id != node.id);
    let mut known =
        if is_joining { Vec::from_iter(contacts.nodes()) } else { Vec::from_iter(*nodes) };
    known.retain(|other| other.is_active() && other.member == node.member && other.id != node.id);
    let unreached = host.channel_registry.unreached_siblings();
    known.iter().map(|it| it.id).filter(|it| !unreached.contains(it)).collect()
}

impl Shared {
    pub(super) fn start_replication(
        &self,
        config: &NodeConfig,
        exchange: Arc<Exchange>,
    ) -> anyhow::Result<()> {
        let profile = config.profile(replicated_accounts(&self.host).is_some())?;
        MemberService { exchange, profile, accounts: self.host.accounts.clone() }.start();
        Ok(())
    }
}
