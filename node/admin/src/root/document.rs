//! Reading and writing the files of root statements and root calls.

use std::{fs, path::Path};

use anyhow::{Context, ensure};
use precinto_core::{recovery::StatementFile, root_seal::SealFile};
use precinto_protocol::{
    cbor,
    governance::{Objection, RootCall, code},
};
use precinto_server::{files, keyfile};

/// The content of a file that root keys sign.
#[allow(clippy::large_enum_variant, reason = "a command reads one file")]
pub enum Document {
    /// A decision of several members.
    Statement(StatementFile),
    /// A change that one member makes alone.
    Call(RootCall),
    /// A seal that needs root keys, because too few nodes can sign it.
    Seal(SealFile),
}

impl Document {
    /// Reads a file of any kind.
    pub fn read(file: &Path) -> anyhow::Result<Document> {
        let name = file.display();
        let bytes = files::read_small(file).with_context(|| format!("cannot read {name}"))?;
        let statement = cbor::decode(&bytes).map(Document::Statement);
        let document = statement.or_else(|_| cbor::decode(&bytes).map(Document::Call));
        let document = document.or_else(|_| cbor::decode(&bytes).map(Document::Seal));
        document.map_err(|_| {
            invalid_statement(format!(
                "{name} is damaged, or is not a root statement, a root call or a seal"
            ))
        })
    }
}

/// Builds the error that refuses a root statement.
pub(super) fn invalid_statement(message: impl Into<String>) -> anyhow::Error {
    Objection { code: code::BAD_ROOT_STATEMENT, message: message.into() }.into()
}

pub(super) fn read_statement(file: &Path) -> anyhow::Result<StatementFile> {
    match Document::read(file)? {
        Document::Statement(statement) => Ok(statement),
        Document::Seal(_) => Err(invalid_statement(format!(
            "{} is a seal: run `precinto root submit`",
            file.display()
        ))),
        Document::Call(_) => Err(invalid_statement(format!(
            "{} is a root call: run `precinto root submit`",
            file.display()
        ))),
    }
}

/// Refuses a path that exists: the file could be a key, or a statement with signatures.
pub fn check_absent(file: &Path) -> anyhow::Result<()> {
    ensure!(
        file.symlink_metadata().is_err(),
        "{} already exists and is not overwritten",
        file.display()
    );
    Ok(())
}

/// Writes a new file atomically.
pub fn write_new(file: &Path, bytes: &[u8]) -> anyhow::Result<()> {
    check_absent(file)?;
    write_atomically(file, bytes)
}

/// Creates or replaces a file atomically.
pub(crate) fn write_atomically(file: &Path, bytes: &[u8]) -> anyhow::Result<()> {
    let temp_path = file.with_extension(hex::encode(keyfile::random::<8>()));
    let result =
        fs::write(&temp_path, bytes).and_then(|()| files::sync_and_rename(&temp_path, file));
    if result.is_err() {
        // Ignore a failed cleanup: the temporary file may not exist, and the write error is the one
        // to report.
        let _ = fs::remove_file(&temp_path);
    }
    result.with_context(|| format!("cannot write {}", file.display()))
}

#[cfg(test)]
mod tests {
    use precinto_protocol::{governance::RootChange, hash::Hash, keys::SigningKey};

    use super::*;
    use crate::root::{NextKey, write_calls};

    #[test]
    fn a_root_call_is_read_back_and_overwrites_nothing() {
        let dir = tempfile::tempdir().unwrap();
        let [key, file, unused_path] =
            ["new.key", "call.cbor", "other"].map(|it| dir.path().join(it));
        let root = SigningKey::from_seed(&[1; 32]).into();
        let write_call = |key: &Path, to: &Path| {
            let next = NextKey::Generated(key);
            write_calls(&[(Hash::ZERO, to.into())], "uy", RootChange::RotateRoot, &root, next)
        };
        let written_call = write_call(&key, &file).unwrap().remove(0);
        assert!(matches!(Document::read(&file).unwrap(), Document::Call(it) if it == written_call));
        assert!(read_statement(&file).is_err());

        for (key, to) in [
            (&key, &unused_path),
            (&unused_path, &key),
            (&unused_path, &file),
            (&unused_path, &unused_path),
        ] {
            assert!(write_call(key, to).is_err());
            assert!(!unused_path.exists());
        }
        assert_eq!(
            keyfile::read_signing_key(&key).unwrap().public().to_bytes(),
            written_call.request.key
        );
        let refusal = Document::read(&key).err().unwrap();
        assert_eq!(refusal.downcast_ref::<Objection>().unwrap().code, code::BAD_ROOT_STATEMENT);
    }
}
