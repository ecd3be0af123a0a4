//! Accounts of people who log in through the identity provider.

use std::{collections::BTreeSet, net::IpAddr, sync::Arc, time::Instant};

use precinto_protocol::{hash::Hash, identity::Role};
use serde::{Deserialize, Serialize};

use super::{Account, AccountError, Accounts, NewSession, access::Field};

/// Identifies a person at an identity provider. It stays the same if the person's name changes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SsoIdentity {
    /// The provider's issuer URL.
    pub issuer: String,
    /// The provider's identifier of the person.
    pub subject: String,
}

/// A person whom the provider has authenticated.
pub struct Person {
    /// The person's identity at the provider.
    pub identity: SsoIdentity,
    /// Name for a new account.
    pub name: String,
    /// Name for a new account if `name` is taken.
    pub fallback_name: String,
    /// The secret from which the person's pseudonyms derive.
    pub pseudonym_seed: Hash,
    /// `None` if the provider did not send the groups claim.
    pub groups: Option<Vec<String>>,
    /// Whether the provider reports more groups than fit in a token.
    pub has_group_overage: bool,
    /// The roles that the person's groups grant.
    pub roles: BTreeSet<Role>,
}

impl Accounts {
    /// Begins a single sign-on attempt, and returns its start time. Fails if the address `source`
    /// is throttled. The attempt counts as failed until [`Accounts::record_sso_success`] is called
    /// with the returned time.
    pub fn begin_sso_attempt(&self, source: IpAddr) -> Result<Instant, AccountError> {
        let mut throttle = self.0.throttle.lock();
        let now = Instant::now();
        throttle.begin_sso(source, now).map(|()| now).map_err(AccountError::Throttled)
    }

    /// Stops counting an attempt as failed, after the provider has confirmed the login.
    pub fn record_sso_success(&self, source: IpAddr, started_at: Instant) {
        self.0.throttle.lock().record_sso_success(source, started_at);
    }

    /// Returns the account of an identity.
    pub fn find_by_sso_identity(&self, identity: &SsoIdentity) -> Option<Arc<Account>> {
        self.0.account_set().find_by_sso_identity(identity).cloned()
    }

    /// Returns the name for a person's new account. Names that differ only in case count as taken.
    pub fn new_account_name(&self, person: &Person) -> String {
        let account_set = self.0.account_set();
        let is_taken = account_set.erased.has_name(&person.name)
            || account_set.iter().any(|account| account.name.eq_ignore_ascii_case(&person.name));
        if is_taken { person.fallback_name.clone() } else { person.name.clone() }
    }

    /// Replaces the roles of a person's account, or creates the account as `name`. If the person
    /// has no roles, ends the account's sessions.
    pub async fn store_sso_account(&self, name: &str, person: &Person) -> Result<(), AccountError> {
        let identity = person.identity.clone();
        let new_account = Account::for_person(name, person)?;
        self.change(None, move |account_set, _| {
            let Some(name) =
                account_set.find_by_sso_identity(&identity).map(|account| account.name.clone())
            else {
                return account_set.add(new_account);
            };
            account_set.decide(&name, &[Field::Roles], |account| account.roles = new_account.roles)
        })
        .await
    }

    /// Begins a session, if the identity has an enabled account with a role.
    pub fn log_in_sso(&self, identity: &SsoIdentity) -> Option<NewSession> {
        // Lock the sessions before reading the account. A change to the account is stored before it
        // ends sessions, so a concurrent change is either visible here or ends this session
        // afterwards.
        let mut sessions = self.0.sessions.lock();
        let account = self.find_by_sso_identity(identity).filter(|account| account.can_log_in())?;
        Some(NewSession::begin(&mut sessions, account))
    }

    /// Returns an error if the account uses single sign-on. The identity provider manages such an
    /// account's credentials and roles.
    pub(super) fn refuse_sso_account(&self, name: &str) -> Result<(), AccountError> {
        match self.get(name)?.uses_sso() {
            true => Err(AccountError::NotLocal(name.to_owned())),
            false => Ok(()),
        }
    }
}
