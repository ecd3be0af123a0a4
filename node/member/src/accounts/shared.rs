//! The accounts in the member store, and their combination with this node's local accounts.
//!
//! | Key | Value |
//! |---|---|
//! | `account/<seed>` | The name, the single sign-on identity and the [`Claim`] |
//! | `roles/<seed>`, `password/<seed>` | The roles; the hash of the password |
//! | `disabled/<seed>` | Whether the account is disabled; absent if it never was |
//! | `access/<seed>/<field>/<writer>` | A [decision](super::access) on one of those three fields |
//! | `token/<seed>/<digest>` | An API token |
//! | `revoked/<digest>` | The names of a revoked token and of its account |
//! | `erased/<seed>` | The final marker of an [erased](super::erasure) account |
//! | `request/<digest>` | A [request](crate::store::requests) that has created a token |
//!
//! The keys identify an account by its pseudonym seed, not by its name. If two admins create
//! accounts of the same name at two nodes, one account wins. The two are not merged, so the winner
//! never gets the other account's roles or password.
//!
//! A `revoked` key is never deleted, and applies to the tokens of local accounts too. A revocation
//! therefore wins over every copy of the token.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{
    Account, ApiToken, SsoIdentity, access::Field, account_set::AccountSet,
    erasure::ErasedAccounts, role_names,
};
use crate::store::{Values, apply_difference, decode, requests, with_prefix};

/// The section of the member store.
pub(crate) const SECTION: &str = "accounts";

pub(crate) const REVOCATION_PREFIX: &str = "revoked/";

/// The local account that is created with the node, and that no shared account can replace. The
/// node's operator therefore always keeps access.
pub(super) const EMERGENCY_ACCOUNT: &str = "admin";

/// A shared account's claim to its name. If several shared accounts have the same name, one with
/// `replaces_local` wins over one without. Otherwise the later claim wins.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Claim {
    /// Whether the account also replaces local accounts of its name. This is true for an account
    /// that was local until it was shared, and false for a newly created account.
    pub(super) replaces_local: bool,
    pub(super) time_ms: u64,
}

/// The value of the key `account/<seed>`.
#[derive(Serialize, Deserialize)]
struct Header {
    name: String,
    sso: Option<SsoIdentity>,
    claim: Claim,
}

/// Returns a shared account without its roles, its status and its password.
fn read(values: &Values, seed: &str) -> Option<Account> {
    let Header { name, sso, claim } = decode(values, &format!("account/{seed}"))?;
    let mut tokens =
        Vec::from_iter(with_prefix::<ApiToken>(values, &format!("token/{seed}/")).into_values());
    tokens.sort_by_key(|token| token.created_ms);
    Some(Account {
        tokens,
        sso,
        claim: Some(claim),
        ..Account::without_access(name, seed.parse().ok()?)
    })
}

/// Returns the fields of an account that the store holds. For a local account, that is only the
/// status, which also applies to its copies at other nodes.
pub(super) fn stored_fields(account: &Account) -> &'static [Field] {
    match account.is_shared() {
        true => &Field::ALL,
        false if account.name == EMERGENCY_ACCOUNT => &[],
        false => &[Field::Disabled],
    }
}

/// Sets the fields that the store holds to the values that are in force.
fn apply_decisions(account: &mut Account, values: &Values, written_ms: &dyn Fn(&str) -> u64) {
    let seed = account.pseudonym_seed.to_hex();
    for &field in stored_fields(account) {
        let Some(resolved) = field.resolve(values, &seed, written_ms) else { continue };
        match field {
            Field::Roles => {
                account.roles = role_names::deserialize(&resolved.value).unwrap_or_default()
            }
            Field::Disabled => account.disabled = resolved.value != false,
            Field::Password => account.password = resolved.value.as_str().map(str::to_owned),
        }
        account.conflicts.extend(resolved.is_conflict.then_some(field));
    }
}

fn header_entry(account: &Account) -> (String, Value) {
    let header = Header {
        name: account.name.clone(),
        sso: account.sso.clone(),
        claim: account.claim.unwrap_or_default(),
    };
    (format!("account/{}", account.pseudonym_seed.to_hex()), json!(header))
}

fn to_values(account: &Account) -> Values {
    let seed = account.pseudonym_seed.to_hex();
    let mut values = Values::from([header_entry(account)]);
    for token in &account.tokens {
        values.insert(format!("token/{seed}/{}", token.sha256.to_hex()), json!(token));
    }
    values
}

/// Stores a shared account, except for its [fields](Field).
pub(super) fn write(values: &mut Values, account: &Account) {
    let stored = read(values, &account.pseudonym_seed.to_hex());
    apply_difference(
        values,
        &stored.as_ref().map(to_values).unwrap_or_default(),
        to_values(account),
    );
}

/// Stores the name and the seed of a local account that a shared one has replaced, so that every
/// node can attribute its past actions.
pub(super) fn write_replaced(values: &mut Values, account: &Account) {
    let (key, header) = header_entry(account);
    values.entry(key).or_insert(header);
}

pub(super) fn revoke(values: &mut Values, account: &Account, token: &ApiToken) {
    values.insert(revocation_key(token), json!({ "user": account.name, "revoked": token.name }));
}

fn revocation_key(token: &ApiToken) -> String {
    format!("{REVOCATION_PREFIX}{}", token.sha256.to_hex())
}

/// Returns the accounts that are in force at a node with these local accounts.
/// `written_ms` returns the time of a key's last write.
pub(super) fn combine(
    local: &[Account],
    values: &Values,
    written_ms: &dyn Fn(&str) -> u64,
) -> AccountSet {
    let seeds = values.keys().filter_map(|key| key.strip_prefix("account/"));
    let mut candidates = Vec::from_iter(seeds.filter_map(|seed| read(values, seed)));
    candidates.extend_from_slice(local);
    candidates.iter_mut().for_each(|it| apply_decisions(it, values, written_ms));
    let erased = ErasedAccounts::read(values);
    candidates.retain(|it| !erased.covers(it));
    // Sort by precedence, highest first. The first valid account of each name wins.
    candidates.sort_by_key(|account| {
        let is_local = account.claim.is_none();
        let is_emergency = is_local && account.name == EMERGENCY_ACCOUNT;
        let replaces_local = account.claim.is_some_and(|it| it.replaces_local);
        Reverse((is_emergency, replaces_local, is_local, account.claim, account.pseudonym_seed))
    });
    let mut winners = BTreeMap::<String, Account>::new();
    let mut names_by_identity = BTreeMap::<SsoIdentity, String>::new();
    for mut account in candidates {
        let name_of_person = account.sso.as_ref().and_then(|it| names_by_identity.get(it));
        if let Some(winner) = winners.get_mut(name_of_person.unwrap_or(&account.name)) {
            // The winner inherits the losing account's seed, so that the loser's past actions can
            // still be attributed. The exception is two different people who have the same name at
            // the identity provider. The person whose account lost gets an account with another
            // name at their next login.
            let is_other_person =
                winner.uses_sso() && account.uses_sso() && winner.sso != account.sso;
            if !is_other_person && winner.pseudonym_seed != account.pseudonym_seed {
                winner.former_seeds.insert(account.pseudonym_seed);
            }
        } else if account.validate().is_ok() {
            account.tokens.retain(|token| !values.contains_key(&revocation_key(token)));
            names_by_identity.extend(account.sso.clone().map(|it| (it, account.name.clone())));
            winners.insert(account.name.clone(), account);
        }
    }
    let mut account_set = AccountSet::from_valid(winners.into_values());
    account_set.erased = erased;
    account_set
}

/// Describes received changes for the audit trail, without seeds or hashes. Each change is a key
/// with its new value.
pub(crate) fn describe_changes(stored: &Values, changes: &[(&str, Option<&Value>)]) -> Vec<Value> {
    let received = BTreeMap::from_iter(changes.iter().copied());
    let describe = |&(key, value): &(&str, Option<&Value>)| {
        let mut parts = key.split('/');
        let field = parts.next().unwrap_or_default();
        let header_key = format!("account/{}", parts.next().unwrap_or_default());
        let header =
            received.get(header_key.as_str()).copied().flatten().or(stored.get(&header_key));
        let user = header.map(|it| &it["name"]);
        let (field, value) = match field {
            "access" => (parts.next().unwrap_or_default(), value.map(|it| &it["value"])),
            _ => (field, value),
        };
        match (field, value) {
            ("revoked", Some(names)) => names.clone(),
            ("roles", _) => json!({ "user": user, "roles": value }),
            ("disabled", _) => json!({ "user": user, "disabled": value }),
            ("token", Some(token)) => {
                json!({ "user": user, "token": token["name"], "roles": token["roles"] })
            }
            (_, Some(_)) => json!({ "user": user, "set": field }),
            (_, None) => json!({ "user": user, "removed": field }),
        }
    };
    let changes = changes.iter().filter(|(key, _)| !key.starts_with(requests::PREFIX));
    // A decision and its plain key have the same description.
    let mut described = BTreeSet::new();
    let is_first = |(key, description): &(&str, Value)| {
        described.insert((key.split('/').nth(1).map(str::to_owned), description.to_string()))
    };
    changes.map(|it| (it.0, describe(it))).filter(is_first).map(|(_, it)| it).collect()
}

#[cfg(test)]
mod tests {
    use precinto_protocol::{hash::Hash, identity::Role};

    use super::*;

    /// Stores a shared account as release 0.6 does.
    fn write_plain(values: &mut Values, account: &Account) {
        write(values, account);
        let key = Field::Roles.plain_key(&account.pseudonym_seed.to_hex());
        values.insert(key, Field::Roles.value_of(account));
    }

    fn local(name: &str, seed: u8) -> Account {
        Account {
            pseudonym_seed: Hash([seed; 32]),
            ..Account::new(name, [Role::Officer].into()).unwrap()
        }
    }

    fn shared(name: &str, seed: u8, replaces_local: bool, time_ms: u64) -> Account {
        Account { claim: Some(Claim { replaces_local, time_ms }), ..local(name, seed) }
    }

    fn person(name: &str, seed: u8, subject: &str) -> Account {
        let sso = Some(SsoIdentity { issuer: "issuer".into(), subject: subject.into() });
        Account { sso, ..shared(name, seed, false, seed.into()) }
    }

    /// Returns the name, the seed and the former seeds of each account that is in force.
    fn winners(accounts: &[Account]) -> String {
        let mut values = Values::new();
        accounts.iter().filter(|it| it.is_shared()).for_each(|it| write_plain(&mut values, it));
        let local = Vec::from_iter(accounts.iter().filter(|it| !it.is_shared()).cloned());
        let describe = |it: &Account| {
            let former = Vec::from_iter(it.former_seeds.iter().map(|seed| seed.0[0]));
            format!("{} {} {former:?}", it.name, it.pseudonym_seed.0[0])
        };
        Vec::from_iter(combine(&local, &values, &|_| 0).iter().map(|it| describe(it))).join(", ")
    }

    #[test]
    fn one_account_wins_each_name_and_inherits_the_seeds_of_the_others() {
        let invalid = Account { roles: BTreeSet::new(), ..shared("ana", 2, true, 9) };
        for (accounts, expected) in [
            ([local("ana", 1), shared("ana", 2, false, 9)], "ana 1 [2]"),
            ([local("ana", 2), shared("ana", 1, true, 9)], "ana 1 [2]"),
            ([local("ana", 1), shared("ana", 1, true, 9)], "ana 1 []"),
            ([local("admin", 1), shared("admin", 2, true, 9)], "admin 1 [2]"),
            ([shared("ana", 1, true, 5), shared("ana", 2, false, 9)], "ana 1 [2]"),
            ([shared("ana", 1, false, 9), shared("ana", 2, false, 5)], "ana 1 [2]"),
            ([shared("ana", 1, false, 5), shared("ana", 2, false, 5)], "ana 2 [1]"),
            ([local("ana", 1), invalid], "ana 1 []"),
        ] {
            assert_eq!(winners(&accounts), expected);
        }
    }

    #[test]
    fn a_person_has_one_account_and_never_inherits_the_seed_of_another_person() {
        for (accounts, expected) in [
            ([person("ana", 1, "a"), person("ana-2", 2, "a")], "ana-2 2 [1]"),
            ([person("ana", 1, "a"), person("ana", 2, "b")], "ana 2 []"),
            ([person("ana", 1, "a"), person("eva", 2, "b")], "ana 1 [], eva 2 []"),
            ([person("ana", 1, "a"), local("ana", 2)], "ana 2 [1]"),
            ([person("ana", 2, "a"), shared("ana", 1, false, 1)], "ana 2 [1]"),
        ] {
            assert_eq!(winners(&accounts), expected);
        }
    }

    #[test]
    fn a_sibling_can_disable_any_local_account_except_the_emergency_account() {
        let accounts = [local("admin", 1), local("ana", 2), local("eva", 3)];
        let mut values = Values::new();
        for account in &accounts[..2] {
            values.insert(Field::Disabled.plain_key(&account.pseudonym_seed.to_hex()), true.into());
        }
        let disabled =
            Vec::from_iter(combine(&accounts, &values, &|_| 0).iter().map(|it| it.disabled));
        assert_eq!(disabled, [false, true, false]);
    }

    #[test]
    fn a_write_removes_what_the_account_no_longer_has() {
        let plain = shared("ana", 1, false, 1);
        let tokens =
            [3, 1, 2].map(|time_ms| ApiToken::new("t", plain.roles.clone(), time_ms, None).1);
        let mut values = Values::new();
        write(&mut values, &Account { tokens: tokens.into(), ..plain.clone() });
        let seed = "01".repeat(32);
        let stored = read(&values, &seed).unwrap();
        assert_eq!(Vec::from_iter(stored.tokens.iter().map(|it| it.created_ms)), [1, 2, 3]);
        write(&mut values, &plain);
        assert_eq!(Vec::from_iter(values.into_keys()), [format!("account/{seed}")]);
    }

    #[test]
    fn a_decision_is_described_once_and_a_request_never() {
        let stored = Values::from([("account/1".into(), json!({ "name": "ana" }))]);
        let decision = json!({ "value": true, "time_ms": 1, "replaces": {} });
        let plain = json!(true);
        let changes = [
            ("access/1/disabled/w", Some(&decision)),
            ("disabled/1", Some(&plain)),
            ("request/2", Some(&plain)),
        ];
        for count in [1, 3] {
            let described = describe_changes(&stored, &changes[..count]);
            assert_eq!(described, [json!({ "user": "ana", "disabled": true })]);
        }
    }

    #[test]
    fn descriptions_name_the_account_but_no_seed_or_hash() {
        let stored = Values::from([("account/1".into(), json!({ "name": "ana" }))]);
        let token = json!({ "name": "t", "roles": ["officer"], "sha256": "secret" });
        let revocation = json!({ "user": "ana", "revoked": "t" });
        let cases = [
            (
                "account/2",
                Some(json!({ "name": "eva" })),
                json!({ "user": "eva", "set": "account" }),
            ),
            ("password/2", Some(json!("secret")), json!({ "user": "eva", "set": "password" })),
            ("roles/1", Some(json!(["admin"])), json!({ "user": "ana", "roles": ["admin"] })),
            ("disabled/1", Some(json!(true)), json!({ "user": "ana", "disabled": true })),
            (
                "token/1/ab",
                Some(token),
                json!({ "user": "ana", "token": "t", "roles": ["officer"] }),
            ),
            ("token/1/cd", None, json!({ "user": "ana", "removed": "token" })),
            ("revoked/cd", Some(revocation.clone()), revocation),
        ];
        let changes = cases.each_ref().map(|(key, value, _)| (*key, value.as_ref()));
        assert_eq!(describe_changes(&stored, &changes), cases.each_ref().map(|it| it.2.clone()));
    }
}
