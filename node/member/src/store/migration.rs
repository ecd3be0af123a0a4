//! Moves the separate files of earlier releases into the store.

use std::{fs, path::Path};

use crate::webhooks;
use precinto_protocol::identity::NodeId;
use serde::de::DeserializeOwned;

use super::{
    MemberStore, StoreError, Values,
    files::{json_files, read_secret},
    section::Entry,
};
use crate::{json_file, mappings, notices::watching, spellings, withholdings::grounds};

impl MemberStore {
    /// Imports the files in which releases up to 0.5 kept the decisions of `node`, and removes
    /// them. An interrupted migration can be repeated. Accounts move separately: see
    /// [`Accounts::share_all`](crate::accounts::Accounts::share_all).
    ///
    /// # Errors
    /// If a file is damaged, or the store cannot be written.
    pub fn migrate(
        &self,
        saved_dir: &Path,
        webhooks_file: &Path,
        node: NodeId,
    ) -> Result<(), StoreError> {
        for (account_hex, path) in json_files(&saved_dir.join("watch"))? {
            let section = format!("{}{account_hex}", watching::SECTION_PREFIX);
            self.import_json(&path, &section, |watch: watching::Watch| watch.to_values())?;
        }
        for (kind, path) in json_files(&saved_dir.join("mappings"))? {
            self.import_json(
                &path,
                &mappings::section_name(&kind),
                mappings::OldFile::into_values,
            )?;
        }
        self.import_json(&saved_dir.join("spellings.json"), spellings::SECTION, |decisions| {
            spellings::to_values(&decisions)
        })?;
        self.import_json(&saved_dir.join("grounds.json"), grounds::SECTION, |values: Values| {
            values
        })?;
        for directory in ["watch", "mappings"] {
            // The removal fails if the directory is absent or has other files, which is harmless.
            fs::remove_dir(saved_dir.join(directory)).ok();
        }
        self.migrate_webhooks(webhooks_file, node)
    }

    /// Imports only the webhooks of `node`.
    ///
    /// # Errors
    /// See [`MemberStore::migrate`].
    pub fn migrate_webhooks(&self, webhooks_file: &Path, node: NodeId) -> Result<(), StoreError> {
        if webhooks_file.exists() {
            let text = read_secret(webhooks_file, self.file_key())?;
            let values = webhooks::convert_old_file(&text, node);
            let values = values.map_err(|problem| StoreError::new(webhooks_file, problem))?;
            self.import(webhooks_file, webhooks::SECTION, &values)?;
        }
        Ok(())
    }

    fn import_json<T: DeserializeOwned>(
        &self,
        path: &Path,
        section: &str,
        convert: impl FnOnce(T) -> Values,
    ) -> Result<(), StoreError> {
        let content = json_file::read(path).map_err(|error| StoreError::new(path, error))?;
        content.map_or(Ok(()), |content| self.import(path, section, &convert(content)))
    }

    /// Stores the values of an old file, and removes that file. The values get the timestamp 0, so
    /// every other write of the same key wins. An old backup or a late upgrade therefore cannot
    /// undo a later decision.
    fn import(&self, path: &Path, section: &str, values: &Values) -> Result<(), StoreError> {
        let entries = values.iter().map(|(key, value)| Entry::new(key, Some(value), 0));
        self.merge(section, entries.collect())?;
        fs::remove_file(path).map_err(|error| StoreError::new(path, error))
    }
}
