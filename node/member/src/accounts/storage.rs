//! Stores each account in its place: the accounts file for a local account, and the member store
//! for a shared one.

use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
    sync::Arc,
};

use zeroize::Zeroizing;

use super::{
    Account, AccountError, OpenError,
    account_set::AccountSet,
    erasure, random_bytes,
    shared::{self, Claim, SECTION},
};
use crate::{
    clock::now_ms,
    json_file,
    store::{MemberStore, Rewrites, StoreError, Values},
};

pub(super) struct Storage {
    file: PathBuf,
    /// The accounts in `file`, sorted by name.
    local: Vec<Account>,
    store: MemberStore,
    /// The id of this process in its [decisions](super::access).
    writer: String,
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
        Ok(Storage { file: file.into(), local, store, writer: hex::encode(random_bytes::<8>()) })
    }

    /// Returns the accounts that are in force.
    pub(super) fn load(&self) -> AccountSet {
        let (values, written_ms) = self.store.read_with_times(SECTION);
        shared::combine(&self.local, &values, &written_ms)
    }

    /// Marks an account as erased. The next change deletes the account.
    pub(super) fn mark_erased(&self, account: &Account) -> Result<(), AccountError> {
        self.store.change(SECTION, |values| {
            erasure::write_markers(values, account);
            Ok(())
        })
    }

    /// Applies a change, and stores its effects. A new account always becomes a shared account, and
    /// every token that the change removes is revoked. The change also gets the section's values.
    ///
    /// The member store is written before the file. A crash between the two leaves only outdated
    /// local data that the store overrides.
    pub(super) fn change<T>(
        &mut self,
        change: impl FnOnce(&mut AccountSet, &mut Values) -> Result<T, AccountError>,
    ) -> Result<T, AccountError> {
        let mut local = Vec::new();
        let output = self.store.change_and_rewrite(SECTION, |values, rewrites| {
            let before = shared::combine(&self.local, values, &|key| rewrites.written_ms(key));
            let mut after = before.clone();
            let output = change(&mut after, values)?;
            for account in after.iter() {
                let Some(old) = before.get(&account.name) else {
                    let claim = Some(Claim { replaces_local: false, time_ms: now_ms() });
                    let account = Account { claim, ..Account::clone(account) };
                    shared::write(values, &account);
                    self.write_fields(values, rewrites, &account, &after);
                    continue;
                };
                for token in old.tokens.iter().filter(|it| after.find_token(&it.sha256).is_none()) {
                    shared::revoke(values, account, token);
                }
                if !Arc::ptr_eq(old, account) {
                    self.write_fields(values, rewrites, account, &after);
                }
                if !account.is_shared() {
                    local.push(Account { conflicts: BTreeSet::new(), ..Account::clone(account) });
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

    /// Stores each field of an account that was set explicitly, or that differs from the store.
    fn write_fields(
        &self,
        values: &mut Values,
        rewrites: &mut Rewrites<'_>,
        account: &Account,
        account_set: &AccountSet,
    ) {
        let seed = account.pseudonym_seed.to_hex();
        let initial = Account::without_access(String::new(), account.pseudonym_seed);
        for &field in shared::stored_fields(account) {
            let stored = field.resolve(values, &seed, &|key| rewrites.written_ms(key));
            let stored = stored.map_or_else(|| field.value_of(&initial), |it| it.value);
            if stored != field.value_of(account)
                || account_set.decided.contains(&(account.name.clone(), field))
            {
                field.decide(values, rewrites, account, &self.writer);
            }
        }
    }
}
