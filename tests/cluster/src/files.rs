//! Searches in a node's files.

use std::{
    fs,
    path::{Path, PathBuf},
};

use memchr::memmem;

/// Large files that are the same at every node: zeros, and compiled contracts.
const SKIPPED: [&str; 2] = ["ballast", "modules"];

/// Returns the files below `directory` that contain one of the traces.
pub fn files_with(directory: &Path, traces: &[&[u8]]) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(directory).expect("the directory is ours") {
        let path = entry.expect("the directory is ours").path();
        if SKIPPED.iter().any(|name| path.ends_with(name)) {
            continue;
        }
        if path.is_dir() {
            found.extend(files_with(&path, traces));
        } else if let Ok(bytes) = fs::read(&path) {
            // A file that RocksDB has just removed contains nothing.
            let within = |trace: &&[u8]| memmem::find(&bytes, trace).is_some();
            found.extend(traces.iter().any(within).then_some(path));
        }
    }
    found
}
