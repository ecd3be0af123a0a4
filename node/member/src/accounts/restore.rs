//! Changes to the accounts of a restored node, before the node first starts.

use std::{collections::BTreeMap, path::Path};

use precinto_protocol::hash::Hash;

use super::{AccountError, ApiToken, access::Field, account_set::AccountSet, storage::Storage};
use crate::{clock::now_ms, store::MemberStore};

/// Result of [`restore_accounts`].
#[derive(Default)]
pub struct RestoredAccounts {
    /// Names of the enabled accounts.
    pub enabled: Vec<String>,
    /// New tokens, by account name.
    pub tokens: BTreeMap<String, String>,
    /// One message for each valid token that could not be reissued.
    pub warnings: Vec<String>,
}

/// Disables the accounts in `accounts_to_disable`, and issues replacement tokens.
///
/// `tokens_to_reissue` maps account names to token digests. For each of these tokens that is valid,
/// the account gets an additional token named `token_name`, with the same roles and expiry.
///
/// # Errors
/// If the file cannot be read or written, or an account to disable is unknown or the last admin.
pub fn restore_accounts(
    path: &Path,
    store: MemberStore,
    accounts_to_disable: &[String],
    tokens_to_reissue: &BTreeMap<String, Hash>,
    token_name: &str,
) -> Result<RestoredAccounts, AccountError> {
    let storage = Storage::open(path, store);
    let mut storage = storage.map_err(|error| AccountError::Invalid(error.to_string()))?;
    storage.change(|account_set, _| {
        disable_and_reissue(account_set, accounts_to_disable, tokens_to_reissue, token_name)
    })
}

fn disable_and_reissue(
    account_set: &mut AccountSet,
    accounts_to_disable: &[String],
    tokens_to_reissue: &BTreeMap<String, Hash>,
    token_name: &str,
) -> Result<RestoredAccounts, AccountError> {
    for name in accounts_to_disable {
        account_set.decide(name, &[Field::Disabled], |account| account.disabled = true)?;
    }
    let mut restored = RestoredAccounts::default();
    let now_ms = now_ms();
    for (name, digest) in tokens_to_reissue {
        let Some((account, old_token)) = account_set.find_token(digest) else { continue };
        let has_expired = old_token.expires_ms.is_some_and(|end_ms| end_ms <= now_ms);
        if account.name() != name || account.is_disabled() || has_expired {
            continue;
        }
        let lifetime_ms = old_token.expires_ms.map(|end_ms| end_ms - now_ms);
        let (secret, token) =
            ApiToken::new(token_name, old_token.roles.clone(), now_ms, lifetime_ms);
        let token = ApiToken { monitoring: old_token.monitoring, ..token };
        // Work on a copy, because a refused change can leave the set partly modified.
        let mut updated_set = account_set.clone();
        match updated_set.change(name, |account| account.add_token(token)) {
            Ok(()) => {
                *account_set = updated_set;
                restored.tokens.insert(name.clone(), secret);
            }
            Err(error) => restored.warnings.push(format!("tokens/{name} was not issued: {error}")),
        }
    }
    let enabled = account_set.iter().filter(|account| !account.is_disabled());
    restored.enabled = enabled.map(|account| account.name().to_owned()).collect();
    Ok(restored)
}
