//! Copies an application's account to or from a node of release 0.5, which has no member store.
//!
//! A copy includes the seed of the account's pseudonyms. With different seeds, the account would
//! have a different pseudonym at each node, and would count as two people in a four-eyes approval.
//! The nodes would also not recognize each other's idempotency keys.

use super::{Account, AccountError, Accounts, access::Field};
use crate::accounts::Scope;

impl Accounts {
    /// Returns an account without its password and its restore tokens.
    pub fn export(&self, name: &str) -> Result<Account, AccountError> {
        self.refuse_sso_account(name)?;
        let mut copy = Account::clone(&*self.get(name)?);
        copy.password = None;
        copy.tokens.retain(|it| it.scope() != Some(Scope::Restore));
        Ok(copy)
    }

    /// Adds a copy of an account. If the node has an earlier copy, updates that copy's roles,
    /// tokens and status instead. A revoked token stays revoked.
    pub async fn import(&self, copy: Account) -> Result<(), AccountError> {
        let invalid = |detail: String| Err(AccountError::Invalid(detail));
        if copy.uses_sso() || copy.has_password() {
            return invalid(
                "the copy has a password or uses single sign-on: export it again".into(),
            );
        }
        self.change(None, move |account_set, _| {
            for existing in account_set.iter() {
                let is_in_copy = |token: &super::ApiToken| {
                    copy.tokens.iter().any(|copied_token| copied_token.sha256 == token.sha256)
                };
                if existing.name == copy.name && existing.pseudonym_seed != copy.pseudonym_seed {
                    return invalid(format!(
                        "this node has another account named {:?}: give the application an account with a new name",
                        copy.name
                    ));
                }
                if existing.name != copy.name
                    && (existing.pseudonym_seed == copy.pseudonym_seed || existing.tokens.iter().any(is_in_copy))
                {
                    return invalid(format!("this is a copy of the account {:?}", existing.name));
                }
            }
            if account_set.get(&copy.name).is_none() {
                account_set.add(copy.clone())?;
            }
            account_set.decide(&copy.name, &[Field::Roles, Field::Disabled], |account| {
                account.roles = copy.roles;
                account.disabled = copy.disabled;
            })?;
            account_set.change(&copy.name, |account| {
                account.tokens.clear();
                copy.tokens.into_iter().try_for_each(|token| account.add_token(token))
            })
        })
        .await
    }
}
