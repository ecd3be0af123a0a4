//! Accounts: the users of this node's API, and their roles. The ledger knows officers only by
//! pseudonym.
//!
//! Each member manages its own accounts. A client authenticates with an API token, or with a
//! session token that it gets by password or single sign-on. Both are bearer tokens of 256 random
//! bits, and the node stores only their digests. A change takes effect once it is on disk. A
//! disabled account stays, so that its past actions are attributable, until an admin erases it.
//!
//! A *shared* account is in the member store, and works at all nodes of the member. A *local*
//! account is in this node's accounts file: it was created with the node (an *initial* account), or
//! dates from an earlier release. The manual calls a local account *unshared*. Sessions are always
//! local.

mod access;
mod account;
mod account_set;
mod copy;
mod erasure;
mod last_use;
mod password;
mod reading;
mod restore;
mod sessions;
mod shared;
mod sharing;
mod sso;
mod storage;
mod throttle;

use std::{
    collections::BTreeSet,
    io,
    net::IpAddr,
    path::{Path, PathBuf},
    sync::Arc,
    time::{Duration, Instant},
};

use parking_lot::{Mutex, RwLock};
use precinto_protocol::{hash::Hash, identity::Role};
use zeroize::Zeroizing;

use access::Field;
pub(crate) use account::role_names;
pub use account::{Account, ApiToken, token_digest};
pub use account::{MAX_NAME_BYTES, Scope, random_bytes};
use account_set::AccountSet;
pub(crate) use erasure::MARKER_PREFIX;
use last_use::LastUse;
use password::Hasher;
pub use reading::author_roles;
pub use restore::*;
pub use sessions::SessionLimits;
use sessions::Sessions;
pub(crate) use shared::{REVOCATION_PREFIX, SECTION, describe_changes};
pub use sso::{Person, SsoIdentity};
use storage::Storage;
use throttle::Throttle;

use crate::{
    clock::now_ms,
    json_file,
    store::{KeyedRequest, MemberStore, Values},
};

/// The reason why an account could not be used or changed.
#[derive(Debug, thiserror::Error)]
pub enum AccountError {
    /// There is no such account.
    #[error("account {0:?} does not exist")]
    Unknown(String),
    /// The name is taken.
    #[error("account {0:?} already exists")]
    Exists(String),
    /// The account has no such token.
    #[error("the account has no token {0:?}")]
    UnknownToken(String),
    /// An earlier request with the same idempotency key has created the token.
    #[error(
        "the first request with this key has created the token {token:?} of account {account:?}, whose secret the node does not store"
    )]
    TokenCreated {
        /// The account's name.
        account: String,
        /// The token's name.
        token: String,
    },
    /// The idempotency key belongs to another request.
    #[error("the idempotency key belongs to another request")]
    KeyReused,
    /// The change would leave no admin who can manage accounts.
    #[error("{0:?} is the last enabled local account with the role `admin`")]
    LastAdmin(String),
    /// A name or the roles are invalid.
    #[error("{0}")]
    Invalid(String),
    /// The account uses single sign-on, so the identity provider manages its credentials and roles.
    /// This is unrelated to the difference between local and shared accounts.
    #[error(
        "account {0:?} uses single sign-on: it has no password or tokens, and its groups set its roles"
    )]
    NotLocal(String),
    /// The password breaks a rule.
    #[error("{0}")]
    WeakPassword(String),
    /// Name or password is wrong, or the account cannot log in.
    #[error("name or password is wrong, or the account is disabled")]
    WrongPassword,
    /// Too many attempts failed: the next one is accepted after this time.
    #[error("too many failed login attempts; wait {} s", .0.as_secs() + 1)]
    Throttled(Duration),
    /// Too many logins are in progress.
    #[error("too many concurrent logins")]
    Busy,
    /// The accounts file could not be written: nothing changed.
    #[error("failed to write the accounts file: {0}")]
    File(#[source] io::Error),
}

/// The accounts file cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// The file cannot be read.
    #[error("cannot read {}: {error}", .file.display())]
    Unreadable {
        /// The file.
        file: PathBuf,
        /// The cause.
        error: io::Error,
    },
    /// The file's content is invalid.
    #[error("{}:\n  - {}", .file.display(), .problems.join("\n  - "))]
    Malformed {
        /// The file.
        file: PathBuf,
        /// All validation errors.
        problems: Vec<String>,
    },
}

/// The credential with which a request authenticated.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Credential {
    /// A session.
    Session {
        /// The digest of the session's token.
        digest: Hash,
        /// The session's maximum remaining lifetime.
        remaining: Duration,
    },
    /// An API token, identified by its digest.
    Token(Hash),
}

/// The account, roles and credential of an authenticated request.
#[derive(Clone, Debug)]
pub struct Login {
    /// The account, as it was when the request was authenticated.
    pub account: Arc<Account>,
    /// The roles of this login: a subset of the account's roles.
    pub roles: BTreeSet<Role>,
    /// The session or the token that the request presented.
    pub credential: Credential,
}

/// A session that has begun.
pub struct NewSession {
    /// The session's bearer token.
    pub token: String,
    /// The login that the token stands for.
    pub login: Login,
}

impl NewSession {
    fn begin(sessions: &mut Sessions, account: Arc<Account>) -> NewSession {
        let (token, remaining) = sessions.begin(account.name(), Instant::now());
        let credential = Credential::Session { digest: token_digest(&token), remaining };
        NewSession { token, login: Login { roles: account.roles.clone(), account, credential } }
    }
}

/// All accounts of a node. Clones share the same state.
#[derive(Clone)]
pub struct Accounts(Arc<Shared>);

struct Shared {
    account_set: RwLock<Arc<AccountSet>>,
    /// Locked during a change of the accounts, so that changes run one at a time.
    storage: Mutex<Storage>,
    sessions: Mutex<Sessions>,
    throttle: Mutex<Throttle>,
    last_use: Mutex<LastUse>,
    hasher: Hasher,
    limits: SessionLimits,
}

impl Accounts {
    /// Writes a new accounts file (mode 0600), for a node that is being set up.
    ///
    /// # Errors
    /// If an account is invalid, or the file cannot be written.
    pub fn create(file: &Path, accounts: Vec<Account>) -> Result<(), AccountError> {
        let invalid = |problems: Vec<String>| AccountError::Invalid(problems.join("; "));
        let account_set = AccountSet::new(accounts).map_err(invalid)?;
        json_file::replace(file, &account_set.to_json()).map_err(AccountError::File)
    }

    /// Loads the accounts from `store` and from `file`, which this process owns from now on.
    ///
    /// # Errors
    /// If the file cannot be read or is invalid. The error lists all validation errors.
    pub fn open(
        file: &Path,
        store: MemberStore,
        limits: SessionLimits,
    ) -> Result<Accounts, OpenError> {
        let storage = Storage::open(file, store)?;
        Ok(Accounts(Arc::new(Shared {
            account_set: RwLock::new(Arc::new(storage.load())),
            storage: Mutex::new(storage),
            sessions: Mutex::new(Sessions::new(limits)),
            throttle: Mutex::default(),
            last_use: Mutex::new(LastUse::open(file.with_file_name(last_use::FILE))),
            hasher: Hasher::new(),
            limits,
        })))
    }

    /// Returns the login for a bearer token, if the token is valid. If `is_activity` is set, a
    /// session's idle timer restarts.
    pub fn authenticate(&self, token: &str, is_activity: bool) -> Option<Login> {
        let digest = token_digest(token);
        let now = Instant::now();
        let session = match is_activity {
            true => self.0.sessions.lock().get_and_refresh(&digest, now),
            false => self.0.sessions.lock().get(&digest, now),
        };
        self.resolve_login(digest, session).inspect(|login| self.record_use(login.account.name()))
    }

    /// Whether a credential is still valid. The check does not restart a session's idle timer.
    pub fn is_credential_valid(&self, credential: &Credential) -> bool {
        let (Credential::Session { digest, .. } | Credential::Token(digest)) = credential;
        let session = self.0.sessions.lock().get(digest, Instant::now());
        self.resolve_login(*digest, session).is_some()
    }

    /// Returns the login for the digest of a bearer token. If the digest belongs to a valid
    /// session, `session` holds its account name and remaining lifetime. Otherwise the digest is
    /// looked up among the API tokens.
    fn resolve_login(&self, digest: Hash, session: Option<(String, Duration)>) -> Option<Login> {
        let account_set = self.0.account_set();
        if let Some((name, remaining)) = session {
            let account = account_set.get(&name).filter(|account| account.can_log_in())?.clone();
            let roles = account.roles.clone();
            let credential = Credential::Session { digest, remaining };
            return Some(Login { account, roles, credential });
        }
        let (account, token) =
            account_set.find_token(&digest).filter(|(account, _)| !account.disabled)?;
        if token.expires_ms.is_some_and(|expires_ms| expires_ms <= now_ms()) {
            return None;
        }
        let roles: BTreeSet<_> = token.roles.intersection(&account.roles).copied().collect();
        let credential = Credential::Token(digest);
        (token.scope().is_some() || !roles.is_empty()).then(|| Login {
            account: account.clone(),
            roles,
            credential,
        })
    }

    /// Begins a session.
    ///
    /// # Errors
    /// `WrongPassword`, `Throttled` or `Busy`. Unknown names, disabled accounts and accounts
    /// without a password get the same error as a wrong password, after the same time.
    pub async fn log_in(
        &self,
        name: &str,
        password: Zeroizing<String>,
        source: IpAddr,
    ) -> Result<NewSession, AccountError> {
        let password_hash = self.0.verify_password(name, password, source).await?;
        let mut sessions = self.0.sessions.lock();
        // Check that the account has not been disabled or given another password meanwhile. Either
        // change is stored before it ends sessions, so a concurrent change is either visible here
        // or ends this session afterwards.
        let account_set = self.0.account_set();
        let account = account_set.get(name).filter(|account| {
            account.can_log_in() && account.password.as_deref() == Some(password_hash.as_str())
        });
        let account = account.ok_or(AccountError::WrongPassword)?.clone();
        Ok(NewSession::begin(&mut sessions, account))
    }

    /// Ends a session.
    pub fn log_out(&self, session: &Hash) {
        self.0.sessions.lock().end(session);
    }

    /// Returns the maximum idle time of a session.
    pub fn idle_limit(&self) -> Duration {
        self.0.limits.idle
    }

    /// Whether there is an account of this name.
    pub fn exists(&self, name: &str) -> bool {
        self.0.account_set().get(name).is_some()
    }

    /// Returns all accounts, sorted by name.
    pub fn list(&self) -> Vec<Arc<Account>> {
        self.0.account_set().iter().cloned().collect()
    }

    /// Returns the account with this name.
    pub fn get(&self, name: &str) -> Result<Arc<Account>, AccountError> {
        let account = self.0.account_set().get(name).cloned();
        account.ok_or_else(|| AccountError::Unknown(name.to_owned()))
    }

    /// Creates an account.
    pub async fn add(
        &self,
        name: &str,
        roles: BTreeSet<Role>,
        password: Option<Zeroizing<String>>,
    ) -> Result<(), AccountError> {
        let mut account = Account::new(name, roles)?;
        if let Some(password) = password {
            account.password = Some(self.0.validate_and_hash_password(name, password).await?);
        }
        self.change(None, move |account_set, _| account_set.add(account)).await
    }

    /// Replaces the roles of an account that does not use single sign-on.
    pub async fn set_roles(&self, name: &str, roles: BTreeSet<Role>) -> Result<(), AccountError> {
        self.refuse_sso_account(name)?;
        self.decide(name, Field::Roles, None, |account| account.roles = roles).await
    }

    /// Disables an account, which ends its sessions, or enables it again.
    pub async fn set_disabled(&self, name: &str, disabled: bool) -> Result<(), AccountError> {
        self.decide(name, Field::Disabled, None, move |account| account.disabled = disabled).await
    }

    /// Replaces an account's password, and ends the account's sessions.
    pub async fn reset_password(
        &self,
        name: &str,
        password: Zeroizing<String>,
    ) -> Result<(), AccountError> {
        self.refuse_sso_account(name)?;
        self.store_password(name, password, None).await
    }

    /// Changes the caller's password after verifying the old one, and ends the account's other
    /// sessions.
    pub async fn change_password(
        &self,
        login: &Login,
        source: IpAddr,
        old_password: Zeroizing<String>,
        new_password: Zeroizing<String>,
    ) -> Result<(), AccountError> {
        let name = login.account.name();
        self.refuse_sso_account(name)?;
        password::check(name, &new_password)?;
        self.0.verify_password(name, old_password, source).await?;
        let kept_session = match &login.credential {
            Credential::Session { digest, .. } => Some(*digest),
            Credential::Token(_) => None,
        };
        self.store_password(name, new_password, kept_session).await
    }

    async fn store_password(
        &self,
        name: &str,
        password: Zeroizing<String>,
        kept_session: Option<Hash>,
    ) -> Result<(), AccountError> {
        let hash = self.0.validate_and_hash_password(name, password).await?;
        self.decide(name, Field::Password, kept_session, |account| account.password = Some(hash))
            .await
    }

    /// Adds a token to an account. Returns the token's secret text, which cannot be retrieved
    /// later. Without a `lifetime`, the token never expires. A repetition of `request` fails.
    pub async fn add_token(
        &self,
        account: &str,
        name: &str,
        roles: BTreeSet<Role>,
        monitoring: bool,
        lifetime: Option<Duration>,
        request: Option<KeyedRequest>,
    ) -> Result<(String, ApiToken), AccountError> {
        self.refuse_sso_account(account)?;
        let lifetime_ms = lifetime.map(|lifetime| lifetime.as_millis() as u64);
        let (token, stored) = ApiToken::new(name, roles, now_ms(), lifetime_ms);
        let stored = ApiToken { monitoring, ..stored };
        let account = account.to_owned();
        self.change(None, move |account_set, values| {
            let first_attempt = request.map_or(Ok(None), |it| it.record(values));
            if first_attempt.map_err(|_| AccountError::KeyReused)?.is_some() {
                return Err(AccountError::TokenCreated { account, token: stored.name });
            }
            account_set.change(&account, |account| {
                if !stored.roles.is_subset(&account.roles) {
                    let rule = "a token's roles must be among the account's".to_owned();
                    return Err(AccountError::Invalid(rule));
                }
                account.add_token(stored.clone())?;
                Ok((token, stored))
            })
        })
        .await
    }

    /// Revokes the token `name` of an account.
    pub async fn revoke_token(&self, account: &str, name: &str) -> Result<(), AccountError> {
        let name = name.to_owned();
        self.change_account(account, move |account| {
            let count_before = account.tokens.len();
            account.tokens.retain(|token| token.name != name);
            if account.tokens.len() == count_before {
                return Err(AccountError::UnknownToken(name));
            }
            Ok(())
        })
        .await
    }

    /// Runs [`AccountSet::decide`] for one field.
    async fn decide(
        &self,
        name: &str,
        field: Field,
        kept_session: Option<Hash>,
        set: impl FnOnce(&mut Account) + Send + 'static,
    ) -> Result<(), AccountError> {
        let name = name.to_owned();
        self.change(kept_session, move |account_set, _| account_set.decide(&name, &[field], set))
            .await
    }

    async fn change_account<T: Send + 'static>(
        &self,
        name: &str,
        change: impl FnOnce(&mut Account) -> Result<T, AccountError> + Send + 'static,
    ) -> Result<T, AccountError> {
        let name = name.to_owned();
        self.change(None, move |account_set, _| account_set.change(&name, change)).await
    }

    /// Runs [`Shared::change`], which completes even if the client disconnects.
    async fn change<T: Send + 'static>(
        &self,
        kept_session: Option<Hash>,
        change: impl FnOnce(&mut AccountSet, &mut Values) -> Result<T, AccountError> + Send + 'static,
    ) -> Result<T, AccountError> {
        let shared = self.0.clone();
        let work = move || shared.change(kept_session, change);
        tokio::task::spawn_blocking(work).await.expect("changing accounts does not panic")
    }
}

impl Shared {
    /// Stores a change, updates the accounts in memory, and then ends the sessions that the change
    /// has invalidated, except `kept_session`.
    fn change<T>(
        &self,
        kept_session: Option<Hash>,
        change: impl FnOnce(&mut AccountSet, &mut Values) -> Result<T, AccountError>,
    ) -> Result<T, AccountError> {
        let mut storage = self.storage.lock();
        let result = storage.change(change);
        // Load the accounts even after a failure, because the member store may have changed.
        let after = Arc::new(storage.load());
        let before = std::mem::replace(&mut *self.account_set.write(), after.clone());
        self.last_use.lock().forget(|name| after.erased.has_name(name));
        for old in before.iter() {
            let keeps_sessions = after.get(&old.name).is_some_and(|new| {
                new.can_log_in()
                    && new.password == old.password
                    && new.pseudonym_seed == old.pseudonym_seed
            });
            if !keeps_sessions && !old.disabled {
                self.sessions.lock().end_all_except(&old.name, kept_session.as_ref());
            }
        }
        result
    }

    fn account_set(&self) -> Arc<AccountSet> {
        self.account_set.read().clone()
    }

    async fn validate_and_hash_password(
        &self,
        name: &str,
        password: Zeroizing<String>,
    ) -> Result<String, AccountError> {
        password::check(name, &password)?;
        Ok(self.hasher.reserve()?.hash(password).await)
    }

    /// Checks an account's password, subject to throttling, and returns the stored hash.
    async fn verify_password(
        &self,
        name: &str,
        password: Zeroizing<String>,
        source: IpAddr,
    ) -> Result<String, AccountError> {
        // Reserve a slot first: an attempt that is refused as `Busy` must not count as failed.
        let reservation = self.hasher.reserve()?;
        let attempt = self.throttle.lock().begin(name, source, Instant::now());
        attempt.map_err(AccountError::Throttled)?;
        let account_set = self.account_set();
        let account = account_set.get(name).filter(|account| !account.disabled);
        let password_hash = account.and_then(|account| account.password.clone());
        if !reservation.matches(password, password_hash.clone()).await {
            return Err(AccountError::WrongPassword);
        }
        self.throttle.lock().record_success(name, source);
        self.throttle.lock().clear_misspelled_attempts(name, source, |tried_name| {
            account_set.get(tried_name).is_some()
        });
        password_hash.ok_or(AccountError::WrongPassword)
    }
}

#[cfg(test)]
mod tests;
