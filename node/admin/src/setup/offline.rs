//! The options with which a new member or node keeps its keys out of plaintext files.

use std::path::PathBuf;

use anyhow::ensure;
use precinto_server::key_source::KeySource;

use crate::member_key::{MemberKey, Named};

/// Where the keys of a new member and its node are.
#[derive(Debug, Default, clap::Args)]
pub struct KeyOptions {
    /// Your member's root key from `precinto key create`: its public file, or the key itself;
    /// default: a new plaintext file in --dir
    #[arg(long, value_name = "KEY", requires = "admin_key")]
    pub root_key: Option<PathBuf>,
    /// Your member's admin key, in the same way
    #[arg(long, value_name = "KEY", requires = "root_key")]
    pub admin_key: Option<PathBuf>,
    /// Encrypt the node's keys with the key from "variable NAME" or "program PATH ARGUMENT..."
    #[arg(long, value_name = "SOURCE")]
    pub key_source: Option<KeySource>,
}

/// A member's root key and admin key, each of which may be on another machine.
pub(super) struct Given(pub(super) [Named; 2]);

impl KeyOptions {
    pub(super) fn given(&self) -> anyhow::Result<Option<Given>> {
        let Some((root, admin)) = self.root_key.as_ref().zip(self.admin_key.as_ref()) else {
            return Ok(None);
        };
        let given = Given([Named::open(root)?, Named::open(admin)?]);
        let [root, admin] = given.public();
        ensure!(root != admin, "--root-key and --admin-key must be different keys");
        Ok(Some(given))
    }
}

impl Given {
    pub(super) fn public(&self) -> [[u8; 32]; 2] {
        self.0.each_ref().map(Named::public)
    }

    /// Returns both keys, if they can sign on this machine.
    pub(super) fn secret(&self) -> Option<[&MemberKey; 2]> {
        let [Named::Secret(root), Named::Secret(admin)] = &self.0 else { return None };
        Some([root, admin])
    }
}

/// Refuses a root key and an admin key that are not the `expected` ones.
pub(super) fn check_keys(keys: [[u8; 32]; 2], expected: [[u8; 32]; 2]) -> anyhow::Result<()> {
    for (at, option) in ["--root-key", "--admin-key"].into_iter().enumerate() {
        ensure!(keys[at] == expected[at], "{option} is not the key whose public part the file has");
    }
    Ok(())
}
