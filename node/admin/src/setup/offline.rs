//! The options with which a new member or node keeps its keys out of plaintext files.

use std::path::PathBuf;

use anyhow::ensure;
use precinto_server::key_source::KeySource;

use crate::member_key::{KeyArgument, MemberKey};

/// The options that locate the keys of a new member and its node.
#[derive(Debug, Default, clap::Args)]
pub struct KeyOptions {
    /// Your member's root key from `precinto key create`: its public file, or the key itself;
    /// default: a new plaintext file in --dir
    #[arg(long, value_name = "KEY", requires = "admin_key")]
    pub root_key: Option<PathBuf>,
    /// Your member's admin key: its public file, or the key itself
    #[arg(long, value_name = "KEY", requires = "root_key")]
    pub admin_key: Option<PathBuf>,
    /// Encrypt the node's keys with the key from "variable NAME" or "program PATH ARGUMENT..."
    #[arg(long, value_name = "SOURCE")]
    pub key_source: Option<KeySource>,
}

/// A member's root key and admin key, in this order. Either may be only a public key, whose secret
/// stays on another machine.
pub(super) struct SuppliedKeys(pub(super) [KeyArgument; 2]);

impl KeyOptions {
    pub(super) fn supplied_keys(&self) -> anyhow::Result<Option<SuppliedKeys>> {
        let Some((root, admin)) = self.root_key.as_ref().zip(self.admin_key.as_ref()) else {
            return Ok(None);
        };
        let supplied = SuppliedKeys([KeyArgument::open(root)?, KeyArgument::open(admin)?]);
        let [root, admin] = supplied.public_keys();
        ensure!(root != admin, "--root-key and --admin-key must be different keys");
        Ok(Some(supplied))
    }
}

impl SuppliedKeys {
    pub(super) fn public_keys(&self) -> [[u8; 32]; 2] {
        self.0.each_ref().map(KeyArgument::public)
    }

    /// Returns both secret keys, or `None` if either key was supplied only as a public key.
    pub(super) fn secret_keys(&self) -> Option<[&MemberKey; 2]> {
        let [KeyArgument::Secret(root), KeyArgument::Secret(admin)] = &self.0 else { return None };
        Some([root, admin])
    }
}

/// Checks that the public root key and admin key, in this order, equal the `expected` ones.
pub(super) fn check_keys(keys: [[u8; 32]; 2], expected: [[u8; 32]; 2]) -> anyhow::Result<()> {
    for (index, option) in ["--root-key", "--admin-key"].into_iter().enumerate() {
        ensure!(
            keys[index] == expected[index],
            "{option} is not the key whose public part the file has"
        );
    }
    Ok(())
}
