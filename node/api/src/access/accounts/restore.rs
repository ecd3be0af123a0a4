//! Changes to the accounts file of a restored node, before the node first starts.

use std::{collections::BTreeMap, fs, path::Path};

use precinto_protocol::hash::Hash;

use super::{AccountError, ApiToken, account_set::AccountSet};
use crate::{clock::now_ms, json_file};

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

/// Disables the accounts in `disable`, and issues replacement tokens.
///
/// `reissue` maps account names to token digests. For each of these tokens that is valid, the
/// account gets an additional token named `token_name`, with the same roles and expiry. The file is
/// rewritten only if an account changes.
///
/// # Errors
/// If the file cannot be read or written, or an account to disable is unknown or the last admin.
pub fn restore_accounts(
    path: &Path,
    disable: &[String],
    reissue: &BTreeMap<String, Hash>,
    token_name: &str,
) -> Result<RestoredAccounts, AccountError> {
    let text = fs::read_to_string(path).map_err(|it| AccountError::Invalid(it.to_string()))?;
    let mut account_set =
        AccountSet::from_json(&text).map_err(|it| AccountError::Invalid(it.join("; ")))?;
    for name in disable {
        account_set.change(name, |account| {
            account.disabled = true;
            Ok(())
        })?;
    }
    let mut restored = RestoredAccounts::default();
    let now_ms = now_ms();
    for (name, digest) in reissue {
        let Some((account, old)) = account_set.token(digest) else { continue };
        let has_expired = old.expires_ms.is_some_and(|end_ms| end_ms <= now_ms);
        if account.name() != name || account.is_disabled() || has_expired {
            continue;
        }
        let lifetime_ms = old.expires_ms.map(|end_ms| end_ms - now_ms);
        let (text, token) = ApiToken::new(token_name, old.roles.clone(), now_ms, lifetime_ms);
        let token = ApiToken { monitoring: old.monitoring, ..token };
        // Work on a copy, because a refused change may be partly applied.
        let mut changed = account_set.clone();
        match changed.change(name, |account| account.add_token(token)) {
            Ok(()) => {
                account_set = changed;
                restored.tokens.insert(name.clone(), text);
            }
            Err(error) => restored.warnings.push(format!("tokens/{name} was not issued: {error}")),
        }
    }
    if !disable.is_empty() || !restored.tokens.is_empty() {
        json_file::replace(path, &account_set.to_json()).map_err(AccountError::File)?;
    }
    let enabled = account_set.iter().filter(|account| !account.is_disabled());
    restored.enabled = enabled.map(|account| account.name().to_owned()).collect();
    Ok(restored)
}
