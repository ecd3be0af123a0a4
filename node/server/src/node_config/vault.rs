//! The deprecated table `vault`, which names an external source of the vault key.

use std::path::PathBuf;

use crate::{fields::Fields, key_source::KeySource, secrets::Secrets, vault_key::VaultKey};

/// Reads the table `vault`. The caller fills in `keys` and `secrets`.
pub(super) fn vault_key(mut fields: Fields<'_>) -> Option<VaultKey> {
    let source = fields.parsed("key");
    // An empty string means that there is no previous key.
    let previous_source = match fields.text("key_before").as_deref() {
        None | Some("") => None,
        Some(text) => match text.parse::<KeySource>() {
            Ok(previous) => Some(previous),
            Err(error) => {
                fields.add_problem("key_before", format_args!("{text:?}: {error}"));
                None
            }
        },
    };
    fields.finish();
    Some(VaultKey {
        source: source?,
        previous_source,
        keys: PathBuf::new(),
        secrets: Secrets::default(),
    })
}
