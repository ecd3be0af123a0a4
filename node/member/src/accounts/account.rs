//! An account and its API tokens.

use std::{collections::BTreeSet, fmt};

use precinto_protocol::{
    hash::{Hash, sha256, tagged},
    identity::Role,
    statement::OnBehalf,
};
use serde::{Deserialize, Serialize};

use super::{AccountError, Person, SsoIdentity, access::Field, shared::Claim};

/// Longest name of an account or token, in bytes.
pub const MAX_NAME_BYTES: usize = 64;

/// Maximum number of tokens of one account. Each application needs only one token.
const MAX_TOKENS: usize = 16;

/// The task to which a token without roles is limited.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Scope {
    /// Lets a partner replace a lost node. The partner may read the list of nodes, and submit
    /// `replace-node` and `promote-node` transactions signed with its own admin key.
    Restore,
    /// Lets a monitoring system read the node's metrics, status and problems.
    Monitoring,
}

/// Returns the SHA-256 of a bearer token, which the node stores instead of the token. A token has
/// 256 random bits, so no slow hash is needed.
pub fn token_digest(token: &str) -> Hash {
    sha256(&[token.as_bytes()])
}

/// A new bearer token: 256 random bits, as 64 hexadecimal characters.
pub(crate) fn new_token() -> String {
    hex::encode(random_bytes::<32>())
}

/// Returns bytes from the operating system's random generator.
pub fn random_bytes<const N: usize>() -> [u8; N] {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).expect("the operating system provides random bytes");
    bytes
}

/// A person or application that may use this node's HTTP API.
#[serde_with::skip_serializing_none]
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Account {
    pub(super) name: String,
    #[serde(with = "role_names")]
    pub(super) roles: BTreeSet<Role>,
    #[serde(default)]
    pub(super) disabled: bool,
    /// The Argon2id hash of the password, in PHC string format; absent if no password is set.
    #[serde(default)]
    pub(super) password: Option<String>,
    #[serde(default)]
    pub(super) tokens: Vec<ApiToken>,
    /// The secret from which the account's pseudonym in each channel is derived.
    #[serde(with = "hash_text")]
    pub(super) pseudonym_seed: Hash,
    /// Present if the account uses single sign-on.
    #[serde(default)]
    pub(super) sso: Option<SsoIdentity>,
    /// Present if the account is in the member store.
    #[serde(skip)]
    pub(super) claim: Option<Claim>,
    /// The pseudonym seeds of the accounts that this one has replaced.
    #[serde(skip)]
    pub(super) former_seeds: BTreeSet<Hash>,
    /// The fields that nodes have set to different values without seeing each other's change.
    #[serde(skip)]
    pub(super) conflicts: BTreeSet<Field>,
}

/// A long-lived bearer token of an account, for applications.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ApiToken {
    /// Human-readable name, unique within the account.
    pub name: String,
    #[serde(with = "hash_text")]
    pub(super) sha256: Hash,
    /// The token's roles: a subset of the account's roles. Empty if the token is limited to a
    /// [`Scope`] instead: restoring a node, or monitoring.
    #[serde(with = "role_names")]
    pub roles: BTreeSet<Role>,
    /// Time of creation, Unix time in milliseconds.
    pub created_ms: u64,
    /// Time of expiry, Unix time in milliseconds; `None` if the token never expires.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expires_ms: Option<u64>,
    /// Whether the token can read only the node's metrics, status and problems.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub monitoring: bool,
}

impl Account {
    /// Creates an account without a password or tokens.
    ///
    /// The seed of the account's pseudonyms is generated here and never changes. The member needs
    /// that seed to attribute past actions to the account.
    ///
    /// # Errors
    /// [`AccountError::Invalid`] if the name or the roles are invalid.
    pub fn new(name: &str, roles: BTreeSet<Role>) -> Result<Account, AccountError> {
        let account =
            Account { roles, ..Account::without_access(name.to_owned(), Hash(random_bytes())) };
        account.validate()?;
        Ok(account)
    }

    /// Returns a local account that has no roles and no credentials yet.
    pub(super) fn without_access(name: String, pseudonym_seed: Hash) -> Account {
        Account {
            name,
            roles: BTreeSet::new(),
            disabled: false,
            password: None,
            tokens: Vec::new(),
            pseudonym_seed,
            sso: None,
            claim: None,
            former_seeds: BTreeSet::new(),
            conflicts: BTreeSet::new(),
        }
    }

    /// Returns a new account for a person whom the identity provider has authenticated.
    pub(super) fn for_person(name: &str, person: &Person) -> Result<Account, AccountError> {
        let account = Account {
            roles: person.roles.clone(),
            sso: Some(person.identity.clone()),
            ..Account::without_access(name.to_owned(), person.pseudonym_seed)
        };
        account.validate()?;
        Ok(account)
    }

    /// Whether the account logs in through the identity provider.
    pub fn uses_sso(&self) -> bool {
        self.sso.is_some()
    }

    /// Returns the account's name, which is unique at this node.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Adds a token to the account.
    ///
    /// # Errors
    /// [`AccountError::Invalid`] if the token's name is taken, its name or roles are invalid, or
    /// the account has too many tokens.
    pub fn add_token(&mut self, token: ApiToken) -> Result<(), AccountError> {
        if self.tokens.iter().any(|other| other.name == token.name) {
            let detail = format!(
                "the account already has a token {:?}: revoke that token first",
                token.name
            );
            return Err(AccountError::Invalid(detail));
        }
        if self.tokens.len() >= MAX_TOKENS {
            let detail =
                format!("account {}: an account can have at most {MAX_TOKENS} tokens", self.name);
            return Err(AccountError::Invalid(detail));
        }
        self.tokens.push(token);
        self.validate()
    }

    /// Returns the ledger identity of the account's holder when acting as `role`. The pseudonym
    /// differs between channels, so it cannot link a person's actions across channels.
    pub fn ledger_identity(&self, role: Role, channel: &Hash) -> OnBehalf {
        OnBehalf { pseudonym: self.pseudonym(channel), role }
    }

    /// Returns the account's pseudonym in a channel.
    pub fn pseudonym(&self, channel: &Hash) -> [u8; 16] {
        derive_pseudonym(&self.pseudonym_seed, channel)
    }

    /// Returns the account's pseudonym in a channel, followed by those of the accounts that it has
    /// replaced.
    pub fn all_pseudonyms(&self, channel: &Hash) -> Vec<[u8; 16]> {
        let seeds = std::iter::once(&self.pseudonym_seed).chain(&self.former_seeds);
        seeds.map(|seed| derive_pseudonym(seed, channel)).collect()
    }

    /// Whether the account was created together with its node. Such an account is recognized by
    /// being local and having the name of a role, such as `admin`.
    pub fn is_initial(&self) -> bool {
        !self.is_shared() && self.name.parse::<Role>().is_ok()
    }

    /// Whether all nodes of the member have the account.
    pub fn is_shared(&self) -> bool {
        self.claim.is_some()
    }

    /// Hashes `input` with the account's secret seed. Only nodes that store this account can
    /// compute the result.
    pub fn keyed_digest(&self, channel: &Hash, input: &Hash) -> Hash {
        let parts = [&self.pseudonym_seed, channel, input].map(|hash| &hash.as_bytes()[..]);
        tagged("precinto/keyed-call", &parts)
    }

    /// The account's roles.
    pub fn roles(&self) -> &BTreeSet<Role> {
        &self.roles
    }

    /// Whether the account is disabled.
    pub fn is_disabled(&self) -> bool {
        self.disabled
    }

    /// Whether the account can have a session: it is enabled, and has a role.
    pub(super) fn can_log_in(&self) -> bool {
        !self.disabled && !self.roles.is_empty()
    }

    /// Whether nodes have set different roles without seeing each other's change.
    pub fn has_conflicting_roles(&self) -> bool {
        self.conflicts.contains(&Field::Roles)
    }

    /// Whether the account can log in with a password.
    pub fn has_password(&self) -> bool {
        self.password.is_some()
    }

    /// The account's API tokens.
    pub fn tokens(&self) -> &[ApiToken] {
        &self.tokens
    }

    /// Returns the scope of the account's token that has this digest.
    pub fn token_scope(&self, digest: &Hash) -> Option<Scope> {
        self.tokens.iter().find(|it| it.sha256 == *digest)?.scope()
    }

    /// Whether the account can use the role `admin` now, even if the identity provider is down.
    pub(super) fn is_admin_without_sso(&self) -> bool {
        !self.disabled && !self.uses_sso() && self.roles.contains(&Role::Admin)
    }

    pub(super) fn validate(&self) -> Result<(), AccountError> {
        let invalid = |detail: String| Err(AccountError::Invalid(detail));
        let name = &self.name;
        check_name(name)?;
        if self.uses_sso() && (self.has_password() || !self.tokens.is_empty()) {
            return Err(AccountError::NotLocal(name.clone()));
        }
        // A single sign-on account may have no roles: the person may have left every group that
        // grants one. Conflicting changes can leave no role either.
        if !(self.roles.is_empty() && (self.uses_sso() || self.has_conflicting_roles())) {
            check_roles(&self.roles).or_else(|rule| invalid(format!("account {name}: {rule}")))?;
        }
        for token in &self.tokens {
            check_name(&token.name)?;
            if token.scope().is_none() {
                check_roles(&token.roles)
                    .or_else(|rule| invalid(format!("token {}: {rule}", token.name)))?;
            }
        }
        Ok(())
    }
}

impl ApiToken {
    /// Generates a token. Returns the secret text, and the entry that the node stores. Without
    /// `lifetime_ms`, the token never expires.
    pub fn new(
        name: &str,
        roles: BTreeSet<Role>,
        now_ms: u64,
        lifetime_ms: Option<u64>,
    ) -> (String, ApiToken) {
        let token = new_token();
        let stored = ApiToken {
            name: name.to_owned(),
            sha256: token_digest(&token),
            roles,
            created_ms: now_ms,
            expires_ms: lifetime_ms.map(|lifetime| now_ms.saturating_add(lifetime)),
            monitoring: false,
        };
        (token, stored)
    }

    /// Returns the scope of a monitoring token or a restore token; `None` for an ordinary token. A
    /// restore token is recognized by having an expiry but no roles.
    pub fn scope(&self) -> Option<Scope> {
        let is_restore = self.roles.is_empty() && self.expires_ms.is_some();
        self.monitoring.then_some(Scope::Monitoring).or(is_restore.then_some(Scope::Restore))
    }
}

impl fmt::Debug for Account {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Account({}, {:?})", self.name, self.roles)
    }
}

pub(super) fn derive_pseudonym(seed: &Hash, channel: &Hash) -> [u8; 16] {
    let digest = tagged("precinto/pseudonym", &[&seed.as_bytes()[..], channel.as_bytes()]);
    std::array::from_fn(|index| digest.0[index])
}

/// Checks that a name has only letters, digits and `._-`, because names appear in paths, logs and
/// tables.
fn check_name(name: &str) -> Result<(), AccountError> {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"._-".contains(&byte);
    let is_empty_or_only_dots = name.bytes().all(|byte| byte == b'.');
    if name.len() > MAX_NAME_BYTES || is_empty_or_only_dots || !name.bytes().all(is_allowed) {
        let rule = format!(
            "a name must have 1 to {MAX_NAME_BYTES} letters, digits, dots, hyphens and underscores"
        );
        return Err(AccountError::Invalid(rule));
    }
    Ok(())
}

fn check_roles(roles: &BTreeSet<Role>) -> Result<(), &'static str> {
    if roles.is_empty() {
        return Err("at least one role is required");
    }
    if roles.contains(&Role::Node) {
        return Err("the role `node` is reserved for nodes");
    }
    Ok(())
}

/// Serializes a hash as 64 hexadecimal characters.
mod hash_text {
    use precinto_protocol::hash::Hash;
    use serde::{Deserialize, Deserializer, Serializer, de::Error};

    pub(super) fn serialize<S: Serializer>(hash: &Hash, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&hash.to_hex())
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<Hash, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(D::Error::custom)
    }
}

/// Serializes roles as a list of their names.
pub(crate) mod role_names {
    use std::collections::BTreeSet;

    use precinto_protocol::identity::Role;
    use serde::{Deserialize, Deserializer, Serializer, de::Error};

    pub(crate) fn serialize<S: Serializer>(
        roles: &BTreeSet<Role>,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(roles.iter().map(|role| role.name()))
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<BTreeSet<Role>, D::Error> {
        let names = Vec::<String>::deserialize(deserializer)?;
        names.iter().map(|name| name.parse().map_err(D::Error::custom)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn account(name: &str) -> Account {
        Account::new(name, BTreeSet::from([Role::Officer])).unwrap()
    }

    #[test]
    fn pseudonyms_differ_between_accounts_and_channels() {
        let one = Hash([1; 32]);
        let two = Hash([2; 32]);
        let ana = account("ana");
        let beto = account("beto");
        assert_eq!(
            ana.ledger_identity(Role::Officer, &one),
            ana.ledger_identity(Role::Officer, &one)
        );
        assert_ne!(
            ana.ledger_identity(Role::Officer, &one),
            ana.ledger_identity(Role::Officer, &two)
        );
        assert_ne!(
            ana.ledger_identity(Role::Officer, &one),
            beto.ledger_identity(Role::Officer, &one)
        );
    }

    #[test]
    fn names_that_would_break_paths_or_logs_are_refused() {
        let long = "a".repeat(MAX_NAME_BYTES + 1);
        for bad in ["", ".", "..", "a b", "a/b", "a\nb", "ñ", &long] {
            assert!(Account::new(bad, BTreeSet::from([Role::Officer])).is_err(), "{bad:?}");
        }
        account("ana.perez_2-b");
    }

    #[test]
    fn an_account_needs_a_role_and_cannot_have_the_node_role() {
        assert!(Account::new("ana", BTreeSet::new()).is_err());
        assert!(Account::new("ana", BTreeSet::from([Role::Officer, Role::Node])).is_err());
    }

    #[test]
    fn pseudonyms_and_keyed_digests_never_change() {
        let ana = Account { pseudonym_seed: Hash([1; 32]), ..account("ana") };
        let channel = Hash([2; 32]);
        assert_eq!(hex::encode(ana.pseudonym(&channel)), "6f6e1b75a2096340ba52d0c7f281967a");
        assert_eq!(
            ana.keyed_digest(&channel, &Hash([3; 32])).to_hex(),
            "8fe6a414cdd1ac0e2204cab7eb79d50e22a14c8b8a5f5f507c38c9b3f181baac"
        );
    }

    #[test]
    fn the_longest_name_has_64_bytes() {
        assert_eq!(account(&"a".repeat(64)).name().len(), 64);
        assert!(Account::new(&"a".repeat(65), [Role::Officer].into()).is_err());
    }

    #[test]
    fn an_account_has_at_most_16_tokens_with_distinct_names() {
        let mut ana = account("ana");
        let mut add = |name: &str| {
            let (_, token) = ApiToken::new(name, [Role::Officer].into(), 0, None);
            ana.add_token(token).map_err(|error| error.to_string())
        };
        for number in 0..16 {
            add(&number.to_string()).unwrap();
        }
        assert_eq!(
            add("0").unwrap_err(),
            r#"the account already has a token "0": revoke that token first"#
        );
        assert_eq!(add("16").unwrap_err(), "account ana: an account can have at most 16 tokens");
    }

    #[test]
    fn a_token_needs_a_valid_name_and_either_roles_or_a_scope() {
        let token = |name, roles: &[Role], lifetime_ms| {
            ApiToken::new(name, roles.iter().copied().collect(), 0, lifetime_ms).1
        };
        assert!(token("a", &[], Some(1)).scope() == Some(Scope::Restore));
        assert!(token("a", &[Role::Officer], Some(1)).scope().is_none());
        let error = account("ana").add_token(token("a", &[], None)).unwrap_err();
        assert_eq!(error.to_string(), "token a: at least one role is required");
        assert!(account("ana").add_token(token("a b", &[Role::Officer], None)).is_err());
    }
}
