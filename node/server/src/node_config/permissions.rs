//! Checks the permissions of a node's directories, so that no later step takes an unreadable
//! directory for an absent or a damaged one.

use std::{
    fs::{self, ReadDir},
    io::ErrorKind,
    path::Path,
};

use anyhow::bail;

use super::NodeConfig;

impl NodeConfig {
    /// Checks that this process may read the channel's directories.
    ///
    /// # Errors
    /// If the permission for one of them is denied.
    pub fn check_permissions(&self) -> anyhow::Result<()> {
        // Each additional channel has its own check, so that it cannot stop the others.
        for directory in [&self.channels, &self.keys, &self.code, &self.audit] {
            open(directory)?;
        }
        for directory in [&self.data, &self.vault, &self.saved_dir] {
            for entry in open(directory)?.into_iter().flatten().flatten() {
                // A mounted file system has this directory, which only root may read.
                if entry.file_name() != "lost+found" && entry.path().is_dir() {
                    open(&entry.path())?;
                }
            }
        }
        Ok(())
    }
}

/// Opens a directory. Any other failure than a denied permission is left to the directory's user.
fn open(directory: &Path) -> anyhow::Result<Option<ReadDir>> {
    match fs::read_dir(directory) {
        Err(error) if error.kind() == ErrorKind::PermissionDenied => bail!(
            "this account has no permission to read the directory {}: correct its owner or its mode",
            directory.display()
        ),
        entries => Ok(entries.ok()),
    }
}

#[cfg(test)]
mod tests {
    use std::{fs::Permissions, os::unix::fs::PermissionsExt, thread};

    use rustix::thread::{CapabilitySet, capabilities, set_capabilities};

    use super::*;

    #[test]
    fn a_directory_without_permission_is_named_and_an_absent_one_is_accepted() {
        let parent = tempfile::tempdir().unwrap();
        let directory = parent.path().join("files");
        assert!(open(&directory).unwrap().is_none());
        fs::create_dir(&directory).unwrap();
        fs::set_permissions(&directory, Permissions::from_mode(0o000)).unwrap();
        let open_without_privileges = || {
            let mut sets = capabilities(None).unwrap();
            sets.effective = CapabilitySet::empty();
            set_capabilities(None, sets).unwrap();
            open(&directory).unwrap_err().to_string()
        };
        let error = thread::scope(|scope| scope.spawn(open_without_privileges).join().unwrap());
        assert!(error.contains("no permission") && error.contains("/files:"), "{error}");
        fs::remove_dir(&directory).unwrap();
    }
}
