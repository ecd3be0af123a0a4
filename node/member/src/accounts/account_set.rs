//! The set of a node's accounts, and the permitted changes to it.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use precinto_protocol::hash::Hash;
use serde::{Deserialize, Serialize};

use super::{Account, AccountError, ApiToken, SsoIdentity, access::Field, erasure::ErasedAccounts};

/// Maximum number of accounts of a node: more than any customs administration needs.
const MAX_ACCOUNTS: usize = 10_000;

/// Version of the file's format.
const VERSION: u32 = 1;

/// The JSON structure of the accounts file.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct AccountsFile {
    version: u32,
    accounts: Vec<Account>,
}

/// The accounts by name, and their tokens by digest. A change is applied to a copy, which replaces
/// the original once the copy is on disk.
#[derive(Clone, Debug, Default)]
pub(super) struct AccountSet {
    accounts: BTreeMap<String, Arc<Account>>,
    /// The account name for each token digest. An attacker cannot choose a digest, so the timing of
    /// a lookup reveals nothing.
    tokens: BTreeMap<Hash, String>,
    pub(super) erased: ErasedAccounts,
    /// The account names and fields that a change has set explicitly, perhaps to the same values.
    pub(super) decided: BTreeSet<(String, Field)>,
}

impl AccountSet {
    /// Validates the accounts and indexes them.
    ///
    /// # Errors
    /// A message for each validation error.
    pub(super) fn new(accounts: Vec<Account>) -> Result<AccountSet, Vec<String>> {
        let mut problems = Vec::new();
        let mut account_set = AccountSet::default();
        let mut identities = BTreeSet::new();
        for account in accounts {
            if account.sso.clone().is_some_and(|identity| !identities.insert(identity)) {
                problems.push(format!("account {}: the subject is used twice", account.name));
            }
            if let Err(error) = account.validate() {
                problems.push(error.to_string());
            }
            for token in &account.tokens {
                if account_set.tokens.insert(token.sha256, account.name.clone()).is_some() {
                    problems.push(format!("account {}: a token is used twice", account.name));
                }
            }
            let name = account.name.clone();
            if account_set.accounts.insert(name.clone(), Arc::new(account)).is_some() {
                problems.push(format!("account {name}: the name is used twice"));
            }
        }
        if account_set.accounts.len() > MAX_ACCOUNTS {
            problems.push(format!("the file has more than {MAX_ACCOUNTS} accounts"));
        }
        if problems.is_empty() { Ok(account_set) } else { Err(problems) }
    }

    /// Indexes accounts that are known to be valid, and to have distinct names.
    pub(super) fn from_valid(accounts: impl IntoIterator<Item = Account>) -> AccountSet {
        let mut account_set = AccountSet::default();
        for account in accounts {
            account_set
                .tokens
                .extend(account.tokens.iter().map(|token| (token.sha256, account.name.clone())));
            account_set.accounts.insert(account.name.clone(), Arc::new(account));
        }
        account_set
    }

    /// Reads the text of an accounts file.
    pub(super) fn from_json(text: &str) -> Result<AccountSet, Vec<String>> {
        let file: AccountsFile =
            serde_json::from_str(text).map_err(|error| vec![error.to_string()])?;
        if file.version != VERSION {
            return Err(vec![format!(
                "unsupported file version {}; expected {VERSION}",
                file.version
            )]);
        }
        AccountSet::new(file.accounts)
    }

    /// Returns the text of the accounts file.
    pub(super) fn to_json(&self) -> String {
        let accounts = self.accounts.values().map(|account| Account::clone(account)).collect();
        let file = AccountsFile { version: VERSION, accounts };
        let mut text = serde_json::to_string_pretty(&file).expect("accounts serialize to JSON");
        text.push('\n');
        text
    }

    pub(super) fn get(&self, name: &str) -> Option<&Arc<Account>> {
        self.accounts.get(name)
    }

    /// The account of a single sign-on identity.
    pub(super) fn find_by_sso_identity(&self, identity: &SsoIdentity) -> Option<&Arc<Account>> {
        self.iter().find(|account| account.sso.as_ref() == Some(identity))
    }

    /// Returns all accounts, sorted by name.
    pub(super) fn iter(&self) -> impl Iterator<Item = &Arc<Account>> {
        self.accounts.values()
    }

    /// A token and its account, by the token's digest.
    pub(super) fn find_token(&self, digest: &Hash) -> Option<(&Arc<Account>, &ApiToken)> {
        let account = self.accounts.get(self.tokens.get(digest)?)?;
        let token = account.tokens.iter().find(|token| token.sha256 == *digest)?;
        Some((account, token))
    }

    /// Adds an account, unless its name is taken or the set is full.
    pub(super) fn add(&mut self, account: Account) -> Result<(), AccountError> {
        if self.accounts.contains_key(&account.name) {
            return Err(AccountError::Exists(account.name));
        }
        if self.erased.covers(&account) {
            let name = account.name;
            return Err(AccountError::Invalid(format!(
                "account {name:?} was erased, and the audit trail still has its name: choose another name"
            )));
        }
        if self.accounts.len() >= MAX_ACCOUNTS {
            return Err(AccountError::Invalid(format!(
                "a node can have at most {MAX_ACCOUNTS} accounts"
            )));
        }
        self.accounts.insert(account.name.clone(), Arc::new(account));
        Ok(())
    }

    /// Like [`AccountSet::change`], for a person's decision on `fields`. The decision is stored
    /// even if it repeats the present values, and it ends a conflict about them.
    pub(super) fn decide(
        &mut self,
        name: &str,
        fields: &[Field],
        set: impl FnOnce(&mut Account),
    ) -> Result<(), AccountError> {
        self.decided.extend(fields.iter().map(|field| (name.to_owned(), *field)));
        self.change(name, |account| {
            set(account);
            account.conflicts.retain(|field| !fields.contains(field));
            Ok(())
        })
    }

    /// Applies a change to one account. Fails if the change leaves no enabled admin who can log in
    /// without single sign-on.
    pub(super) fn change<T>(
        &mut self,
        name: &str,
        change: impl FnOnce(&mut Account) -> Result<T, AccountError>,
    ) -> Result<T, AccountError> {
        let account = self.accounts.get_mut(name);
        let account = account.ok_or_else(|| AccountError::Unknown(name.to_owned()))?;
        let account = Arc::make_mut(account);
        let was_admin = account.is_admin_without_sso();
        let output = change(account)?;
        account.validate()?;
        let lost_admin = was_admin && !account.is_admin_without_sso();
        self.tokens.retain(|_, owner| owner != name);
        let tokens = self.accounts[name].tokens.iter();
        self.tokens.extend(tokens.map(|token| (token.sha256, name.to_owned())));
        if lost_admin && !self.accounts.values().any(|account| account.is_admin_without_sso()) {
            return Err(AccountError::LastAdmin(name.to_owned()));
        }
        Ok(output)
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use precinto_protocol::identity::Role;

    use super::*;
    use crate::accounts::token_digest;

    fn account(name: &str, role: Role) -> (Account, String) {
        let mut account = Account::new(name, BTreeSet::from([role])).unwrap();
        let (token, stored) = ApiToken::new("first", account.roles.clone(), 5, None);
        account.add_token(stored).unwrap();
        (account, token)
    }

    #[test]
    fn a_file_round_trips_and_a_token_finds_its_account_and_no_other() {
        let (ana, _) = account("ana", Role::Officer);
        let (beto, token) = account("beto", Role::Admin);
        let account_set = AccountSet::new(vec![ana, beto]).unwrap();
        let reloaded = AccountSet::from_json(&account_set.to_json()).unwrap();
        let (owner, stored) = reloaded.find_token(&token_digest(&token)).unwrap();
        assert_eq!((owner.name(), stored.name.as_str()), ("beto", "first"));
        assert!(reloaded.find_token(&token_digest("")).is_none());
        assert!(!reloaded.to_json().contains(&token), "only digests are stored");
    }

    #[test]
    fn all_validation_errors_of_a_file_are_reported_together() {
        let (mut ana, _) = account("ana", Role::Officer);
        ana.roles.clear();
        let duplicate = ana.clone();
        let problems = AccountSet::new(vec![ana, duplicate]).unwrap_err().join("\n");
        for expected in ["at least one role", "name is used twice", "token is used twice"] {
            assert!(problems.contains(expected), "{expected} missing in {problems}");
        }
        assert!(AccountSet::from_json("{\"version\":2,\"accounts\":[]}").is_err());
        assert!(AccountSet::from_json("{\"version\":1,\"accounts\":[],\"more\":1}").is_err());
    }

    #[test]
    fn the_last_enabled_admin_cannot_be_disabled_or_demoted() {
        let (mut eva, _) = account("eva", Role::Admin);
        eva.disabled = true;
        let mut account_set = AccountSet::new(vec![account("ana", Role::Admin).0, eva]).unwrap();
        let disable = |account: &mut Account| {
            account.disabled = true;
            Ok(())
        };
        let demote = |account: &mut Account| {
            account.roles = BTreeSet::from([Role::Officer]);
            Ok(())
        };
        assert_matches!(
            account_set.clone().change("ana", disable),
            Err(AccountError::LastAdmin(_))
        );
        assert_matches!(account_set.clone().change("ana", demote), Err(AccountError::LastAdmin(_)));
        let enable = |account: &mut Account| {
            account.disabled = false;
            Ok(())
        };
        account_set.change("eva", enable).unwrap();
        account_set.change("ana", disable).unwrap();
    }

    #[test]
    fn a_revoked_token_finds_no_account() {
        let (ana, token) = account("ana", Role::Officer);
        let mut account_set = AccountSet::new(vec![ana]).unwrap();
        let revoke = |account: &mut Account| {
            account.tokens.clear();
            Ok(())
        };
        account_set.change("ana", revoke).unwrap();
        assert!(account_set.find_token(&token_digest(&token)).is_none());
    }

    #[test]
    fn a_set_has_at_most_ten_thousand_accounts() {
        let template = Account::new("a", [Role::Officer].into()).unwrap();
        let numbered = |number: usize| Account { name: number.to_string(), ..template.clone() };
        let mut account_set = AccountSet::from_valid((1..10_000).map(numbered));
        account_set.add(numbered(0)).unwrap();
        let error = account_set.add(numbered(10_000)).unwrap_err();
        assert_eq!(error.to_string(), "a node can have at most 10000 accounts");
    }
}
