//! Small JSON files in a node's directory. Only the node's system user may read them, and each
//! write replaces the whole file.

use std::{
    fs::{self, File, OpenOptions},
    io::{self, Write},
    os::unix::fs::{DirBuilderExt, OpenOptionsExt},
    path::Path,
};

use serde::{Serialize, de::DeserializeOwned};

/// Creates a directory and its parents, unless they exist.
pub(crate) fn create_private_directory(path: &Path) -> io::Result<()> {
    fs::DirBuilder::new().recursive(true).mode(0o700).create(path)
}

/// Reads a file; `None` if it does not exist.
pub(crate) fn read<T: DeserializeOwned>(path: &Path) -> io::Result<Option<T>> {
    match fs::read(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        bytes => Ok(Some(serde_json::from_slice(&bytes?)?)),
    }
}

/// Replaces a file atomically with a value in JSON. See [`replace`].
pub(crate) fn write(path: &Path, value: &impl Serialize) -> io::Result<()> {
    replace(path, &serde_json::to_string_pretty(value)?)
}

/// Replaces a file atomically: a crash leaves either the old file or the new one.
///
/// Writes `text` to a temporary file (mode 0600), syncs it, and renames it to `path`.
pub(crate) fn replace(path: &Path, text: &str) -> io::Result<()> {
    let temporary = path.with_extension("new");
    // A crash may have left the temporary file behind. Reusing it would keep its permissions.
    match fs::remove_file(&temporary) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
        _ => {}
    }
    let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(&temporary)?;
    file.write_all(text.as_bytes())?;
    file.sync_all()?;
    fs::rename(&temporary, path)?;
    let directory = path.parent().filter(|parent| !parent.as_os_str().is_empty());
    File::open(directory.unwrap_or(Path::new(".")))?.sync_all()
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[test]
    fn only_a_missing_file_is_read_as_none() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("list.json");
        assert_eq!(read::<Vec<u8>>(&path).unwrap(), None);
        write(&path, &[1, 2]).unwrap();
        assert_eq!(read::<Vec<u8>>(&path).unwrap(), Some(vec![1, 2]));
        assert_eq!(read::<String>(&path).unwrap_err().kind(), io::ErrorKind::InvalidData);
        assert_eq!(
            read::<String>(directory.path()).unwrap_err().kind(),
            io::ErrorKind::IsADirectory
        );
    }

    #[test]
    fn a_leftover_temporary_file_does_not_pass_on_its_permissions() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("list.json");
        let temporary = directory.path().join("list.new");
        fs::write(&temporary, "left by a crash").unwrap();
        fs::set_permissions(&temporary, fs::Permissions::from_mode(0o644)).unwrap();
        replace(&path, "new").unwrap();
        assert_eq!(fs::read_to_string(&path).unwrap(), "new");
        assert_eq!(path.metadata().unwrap().permissions().mode() & 0o777, 0o600);
        assert!(!temporary.exists());
    }

    #[test]
    fn a_failed_replacement_reports_its_cause_and_keeps_the_old_file() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("list.json");
        replace(&path, "old").unwrap();
        let temporary = directory.path().join("list.new");
        fs::create_dir(&temporary).unwrap();
        let cause = fs::remove_file(&temporary).unwrap_err().kind();
        assert_eq!(replace(&path, "new").unwrap_err().kind(), cause);
        assert_eq!(fs::read_to_string(&path).unwrap(), "old");
    }
}
