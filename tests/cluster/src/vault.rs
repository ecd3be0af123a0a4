//! Inspects and corrupts the files of a node's vault directly.

use std::{
    fs,
    path::{Path, PathBuf},
};

use memchr::memmem;
use rocksdb::{DB, IteratorMode, Options};

/// Byte strings that reveal a record's presence: its wrapped key, and the common suffix of its
/// search tokens.
#[derive(Debug)]
pub struct Traces {
    vault: PathBuf,
    needles: [Vec<u8>; 2],
}

impl Traces {
    /// Reads the traces of the record with this commitment from a node's directory. Returns `None`
    /// if the vault does not have the record, or changed during the read.
    pub fn read(node: &Path, commitment: &str) -> Option<Traces> {
        let vault = node.join("vault");
        let commitment = hex::decode(commitment).ok()?;
        let db = DB::open_cf_for_read_only(&Options::default(), &vault, ["keys", "terms"], false)
            .ok()?;
        let key = db.get_cf(db.cf_handle("keys")?, &commitment).ok()??;
        let mut tokens =
            db.iterator_cf(db.cf_handle("terms")?, IteratorMode::Start).map_while(Result::ok);
        let (token, _) = tokens.find(|(token, _)| token.ends_with(&commitment[..8]))?;
        Some(Traces { vault, needles: [key, token[8..].to_vec()] })
    }

    /// Returns the files of the vault that contain a trace.
    pub fn found_in(&self) -> Vec<PathBuf> {
        let has_trace = |file: &PathBuf| {
            let content = fs::read(file).unwrap_or_default();
            self.needles.iter().any(|needle| memmem::find(&content, needle).is_some())
        };
        database_files(&self.vault).into_iter().filter(has_trace).collect()
    }
}

/// Returns the files of a vault's database that are not empty, by name.
pub fn database_files(vault: &Path) -> Vec<PathBuf> {
    let files = fs::read_dir(vault).expect("the node has a vault").flatten().map(|it| it.path());
    let mut files: Vec<_> =
        files.filter(|it| it.metadata().is_ok_and(|it| it.is_file() && it.len() > 0)).collect();
    files.sort_unstable();
    files
}

/// Inverts one bit of a file; `bit` is taken modulo the file's length. A second call restores the
/// file.
pub fn flip_bit(file: &Path, bit: usize) {
    let mut bytes = fs::read(file).expect("the file exists");
    let at = bit / 8 % bytes.len();
    bytes[at] ^= 1 << (bit % 8);
    fs::write(file, bytes).expect("the file is ours");
}

/// Returns the number of keys, records and search tokens in a stopped node's vault; `None` if any
/// cannot be read.
pub fn count_rows(node: &Path) -> Option<usize> {
    let tables = ["keys", "records", "terms"];
    let db =
        DB::open_cf_for_read_only(&Options::default(), node.join("vault"), tables, false).ok()?;
    let count = |table| {
        db.iterator_cf(db.cf_handle(table)?, IteratorMode::Start)
            .map(|it| it.ok().map(|_| 1))
            .sum::<Option<usize>>()
    };
    tables.into_iter().map(count).sum()
}
