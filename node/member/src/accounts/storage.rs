//! Stores each account in its place: the accounts file for a local account, and the member store
//! for a shared one.

use std::{
    path::{Path, PathBuf},
    sync::Arc,
};

use zeroize::Zeroizing;

use super::{
    Account, AccountError, OpenError,
    account_set::AccountSet,
    erasure,
    shared::{self, Claim, SECTION},
};
use crate::{
    clock::now_ms,
    json_file,
    store::{MemberStore, StoreError},
};

pub(super) struct Storage {
    file: PathBuf,
    /// The accounts in `file`, sorted by name.
    local: Vec<Account>,
    store: MemberStore,
}

impl From<StoreError> for AccountError {
    fn from(error: StoreError) -> AccountError {
        AccountError::File(std::io::Error::other(error))
    }
}

impl Storage {
    pub(super) fn open(file: &Path, store: MemberStore) -> Result<Storage, OpenError> {
        let text = std::fs::read_to_string(file).map(Zeroizing::new);
        let text = text.map_err(|error| OpenError::Unreadable { file: file.into(), error })?;
        let account_set = AccountSet::from_json(&text)
            .map_err(|problems| OpenError::Malformed { file: file.into(), problems })?;
        let local = account_set.iter().map(|account| Account::clone(account)).collect();
        Ok(Storage { file: file.into(), local, store })
    }

    /// Returns the accounts that are in force.
    pub(super) fn load(&self) -> AccountSet {
        shared::combine(&self.local, &self.store.read(SECTION))
    }

    /// Marks an account as erased. The next change deletes the account.
    pub(super) fn mark_erased(&self, account: &Account) -> Result<(), AccountError> {
        self.store.change(SECTION, |values| {
            erasure::write_markers(values, account);
            Ok(())
        })
    }

    /// Applies a change, and stores its effects. A new account always becomes a shared account, and
    /// every token that the change removes is revoked.
    ///
    /// The member store is written before the file. A crash between the two leaves only outdated
    /// local data that the store overrides.
    pub(super) fn change<T>(
        &mut self,
        change: impl FnOnce(&mut AccountSet) -> Result<T, AccountError>,
    ) -> Result<T, AccountError> {
        let mut local = Vec::new();
        let output = self.store.change(SECTION, |values| {
            let before = shared::combine(&self.local, values);
            let mut after = before.clone();
            let output = change(&mut after)?;
            for account in after.iter() {
                let Some(old) = before.get(&account.name) else {
                    let claim = Some(Claim { replaces_local: false, time_ms: now_ms() });
                    shared::write(values, &Account { claim, ..Account::clone(account) });
                    continue;
                };
                for token in old.tokens.iter().filter(|it| after.find_token(&it.sha256).is_none()) {
                    shared::revoke(values, account, token);
                }
                if account.disabled != old.disabled {
                    shared::write_disabled(values, account);
                }
                if !account.is_shared() {
                    local.push(Account::clone(account));
                } else if !Arc::ptr_eq(old, account) {
                    shared::write(values, account);
                }
            }
            // Keep the identity of each account that leaves the file, so that its past actions can
            // still be attributed.
            for account in &self.local {
                if after.get(&account.name).is_none_or(|it| it.is_shared()) {
                    shared::write_replaced(values, account);
                }
            }
            after.erased.purge(values);
            Ok::<T, AccountError>(output)
        })?;
        let to_json = |accounts: &[Account]| AccountSet::from_valid(accounts.to_vec()).to_json();
        let text = to_json(&local);
        if text != to_json(&self.local) {
            json_file::replace(&self.file, &text).map_err(AccountError::File)?;
            self.local = local;
        }
        Ok(output)
    }
}
