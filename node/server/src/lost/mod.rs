//! The list of the transactions that a recovery has discarded, in a channel's directory.
//!
//! `lost-epoch-<n>.txt` lists the transactions that epoch n lacks. Until an admin acknowledges the
//! list, `lost-epoch-<n>.unacknowledged` holds its summary, and the node lists a problem.

mod words;

use std::{
    fs, io,
    path::{Path, PathBuf},
};

use anyhow::Context;
use precinto_core::cuts::Loss;

use crate::files;

const PREFIX: &str = "lost-epoch-";
const UNACKNOWLEDGED: &str = "unacknowledged";

/// Returns the path of the list for the recovery that started `epoch`.
pub fn list_file(directory: &Path, epoch: u64) -> PathBuf {
    directory.join(format!("{PREFIX}{epoch}.txt"))
}

/// Writes the list for the recovery that started `epoch`, unless nothing is lost. Returns its path.
///
/// # Errors
/// If a file cannot be written.
pub fn write_list(directory: &Path, epoch: u64, loss: &Loss) -> anyhow::Result<Option<PathBuf>> {
    let list = list_file(directory, epoch);
    if loss.transactions.is_empty() && loss.unknown_blocks == 0 {
        // A statement that the members have abandoned may have left a list.
        remove(directory, &list)?;
        remove(directory, &list.with_extension(UNACKNOWLEDGED))?;
        return Ok(None);
    }
    let (summary, text) = words::describe(epoch, loss);
    // The marker comes first, so that no crash leaves a list that looks acknowledged.
    for (file, content) in [(&list.with_extension(UNACKNOWLEDGED), summary), (&list, text)] {
        let temporary = file.with_added_extension("unfinished");
        fs::write(&temporary, content)
            .and_then(|()| files::sync_and_rename(&temporary, file))
            .with_context(|| format!("cannot write {}", file.display()))?;
    }
    Ok(Some(list))
}

/// Describes the lists that no admin has acknowledged.
pub(crate) fn problem(directory: &Path) -> io::Result<Option<String>> {
    let mut summaries = Vec::new();
    for marker in markers(directory)? {
        let summary = files::read_small_text(&marker)?;
        summaries
            .push(format!("{summary}. The list is {}", marker.with_extension("txt").display()));
    }
    Ok((!summaries.is_empty()).then(|| summaries.join("; ")))
}

/// Acknowledges all lists, which stay in the directory.
pub(crate) fn acknowledge(directory: &Path) -> io::Result<()> {
    markers(directory)?.iter().try_for_each(|marker| remove(directory, marker))
}

fn remove(directory: &Path, file: &Path) -> io::Result<()> {
    match fs::remove_file(file) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        removed => removed.and_then(|()| fs::File::open(directory)?.sync_all()),
    }
}

fn markers(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let mut markers = Vec::new();
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        let is_marker = entry.file_name().to_string_lossy().starts_with(PREFIX)
            && entry.path().extension().is_some_and(|it| it == UNACKNOWLEDGED);
        markers.extend(is_marker.then(|| entry.path()));
    }
    markers.sort();
    Ok(markers)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_is_a_problem_until_it_is_acknowledged_and_stays_afterwards() {
        let directory = tempfile::tempdir().unwrap();
        let directory = directory.path();
        assert_eq!(write_list(directory, 1, &Loss::default()).unwrap(), None);
        assert_eq!(problem(directory).unwrap(), None);

        let loss = Loss { unknown_blocks: 2, ..Loss::default() };
        let list = write_list(directory, 1, &loss).unwrap().unwrap();
        let detail = problem(directory).unwrap().unwrap();
        assert!(detail.contains("2 blocks") && detail.ends_with("lost-epoch-1.txt"), "{detail}");
        acknowledge(directory).unwrap();
        assert_eq!(problem(directory).unwrap(), None);
        assert!(list.exists());

        // A second statement for the epoch replaces the list of the first.
        write_list(directory, 1, &loss).unwrap();
        write_list(directory, 1, &Loss::default()).unwrap();
        assert_eq!((problem(directory).unwrap(), list.exists()), (None, false));
    }
}
