//! Turns local accounts into shared ones, and applies the changes that siblings make.
//!
//! Two nodes can hold different versions of a local account, and these are never merged: an admin
//! chooses the version to share. Release 0.5 deleted a revoked token without recording the
//! revocation, so a merge could bring that token back from the other node.

use precinto_protocol::hash::Hash;

use super::{
    Account, AccountError, Accounts,
    access::Field,
    shared::{Claim, EMERGENCY_ACCOUNT},
};
use crate::clock::now_ms;

/// Maximum number of conflicts that the problem names.
const MAX_NAMED_CONFLICTS: usize = 10;

impl Accounts {
    /// Shares this node's version of an account with all nodes of the member. Sharing it again has
    /// no effect.
    pub async fn share(&self, name: &str) -> Result<(), AccountError> {
        self.change_account(name, claim_name).await
    }

    /// Shares all accounts except the initial ones, which were created with the node. Call this
    /// only if the node has no sibling, because a sibling could hold other versions of the
    /// accounts.
    ///
    /// # Errors
    /// If the accounts cannot be written.
    pub fn share_all(&self) -> Result<(), AccountError> {
        let names = self.unshared_names();
        if names.is_empty() {
            return Ok(());
        }
        self.0.change(None, |account_set, _| {
            names.iter().try_for_each(|name| account_set.change(name, claim_name))
        })
    }

    /// Returns the names of the local accounts, except the initial ones, which are local by design.
    pub(crate) fn unshared_names(&self) -> Vec<String> {
        let mut accounts = self.list();
        accounts.retain(|account| !account.is_shared() && !account.is_initial());
        accounts.iter().map(|account| account.name.clone()).collect()
    }

    /// Applies the changes that a sibling has made to the member store.
    pub fn reload(&self) -> Result<(), AccountError> {
        // Every change, even an empty one, loads the accounts again.
        self.0.change(None, |_, _| Ok(()))
    }

    /// Describes the accounts that nodes have changed without seeing each other's change, if there
    /// are any.
    pub fn conflicts(&self) -> Option<String> {
        let describe = |account: &Account, field: &Field| {
            let roles = Vec::from_iter(account.roles.iter().map(|role| role.name())).join(", ");
            let outcome = match field {
                Field::Roles if roles.is_empty() => "has no role".into(),
                Field::Roles => format!("has only these roles: {roles}"),
                Field::Disabled => "is disabled".into(),
                Field::Password => "has no password".into(),
            };
            format!("account {} {outcome}", account.name)
        };
        let account_set = self.0.account_set();
        let mut all = account_set
            .iter()
            .flat_map(|account| account.conflicts.iter().map(move |it| describe(account, it)));
        let mut named = Vec::from_iter(all.by_ref().take(MAX_NAMED_CONFLICTS));
        named.extend(Some(all.count()).filter(|it| *it > 0).map(|it| format!("and {it} more")));
        (!named.is_empty()).then(|| format!("after conflicting changes, {}", named.join("; ")))
    }

    /// Whether two pseudonyms in a channel belong to one person. A person has several pseudonyms if
    /// they had separate accounts at two nodes, and one account was then shared and replaced the
    /// other.
    pub fn is_same_person(&self, channel: &Hash, pseudonyms: [[u8; 16]; 2]) -> bool {
        let has_both = |account: &Account| {
            !account.former_seeds.is_empty()
                && pseudonyms
                    .iter()
                    .all(|pseudonym| account.all_pseudonyms(channel).contains(pseudonym))
        };
        pseudonyms[0] == pseudonyms[1] || self.0.account_set().iter().any(|it| has_both(it))
    }
}

/// Marks an account as shared, so that it replaces the siblings' local accounts of the same name.
fn claim_name(account: &mut Account) -> Result<(), AccountError> {
    if account.name == EMERGENCY_ACCOUNT {
        return Err(AccountError::Invalid(format!(
            "each node keeps its own account {EMERGENCY_ACCOUNT:?} for emergencies: add a personal account with that role"
        )));
    }
    if account.claim.is_none_or(|claim| !claim.replaces_local) {
        account.claim = Some(Claim { replaces_local: true, time_ms: now_ms() });
    }
    Ok(())
}
