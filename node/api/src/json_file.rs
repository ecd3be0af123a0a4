//! Small JSON files in a node's directory that only the node's user may read, replaced as a whole.

use std::{
    fs::{self, File, OpenOptions},
    io::{self, Write},
    os::unix::fs::OpenOptionsExt,
    path::Path,
};

use serde::{Serialize, de::DeserializeOwned};

use crate::{codes, error::ApiError};

/// Reads a file; `None` if it does not exist.
pub(crate) fn read<T: DeserializeOwned>(path: &Path) -> io::Result<Option<T>> {
    match fs::read(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        bytes => Ok(Some(serde_json::from_slice(&bytes?)?)),
    }
}

/// Replaces a file atomically with a value in JSON. See [`write_text`].
pub(crate) fn write(path: &Path, value: &impl Serialize) -> io::Result<()> {
    write_text(path, &serde_json::to_string_pretty(value)?)
}

/// Does the same with a text.
pub(crate) fn write_text(path: &Path, text: &str) -> io::Result<()> {
    let beside = path.with_extension("new");
    let mut file =
        OpenOptions::new().write(true).create(true).truncate(true).mode(0o600).open(&beside)?;
    file.write_all(text.as_bytes())?;
    file.sync_all()?;
    fs::rename(&beside, path)?;
    File::open(path.parent().unwrap_or(Path::new(".")))?.sync_all()
}

/// Logs the failure to read or write a file, and returns the error for the client.
pub(crate) fn failure(path: &Path, error: &io::Error) -> ApiError {
    tracing::error!(%error, file = %path.display(), "failed to use a file of the node");
    ApiError::new(codes::INTERNAL, "the node cannot read or write one of its files")
}
