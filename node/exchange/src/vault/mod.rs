//! The vault: documents and secrets by commitment.
//!
//! Each record has a key of its own, which the vault's wraps ([`ring`]). Three tables have the records: wrapped keys, sealed
//! records, and the index of [`index`]. Others have what belongs to records: their files ([`files`]), who read them
//! here ([`reads`]) and elsewhere ([`readers`]), what waits for approval ([`proposals`]), and what became of those that travel ([`trail`], [`arrivals`]).

mod arrivals;
mod database;
mod entry;
mod files;
mod format;
mod index;
mod proposals;
mod readers;
mod reads;
mod ring;
mod seal;
mod search;
#[cfg(test)]
mod tests;
mod trail;

use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
    sync::{Mutex, MutexGuard, PoisonError, RwLock},
};

use precinto_protocol::{cbor, hash::Hash};
use rocksdb::{ColumnFamily, ErrorKind, IteratorMode, Options, WriteBatch, WriteOptions};
use zeroize::Zeroize;

pub use self::{
    arrivals::Arrival,
    entry::{Entry, Opening},
    files::{CHUNK_BYTES, FileState, MAX_FILE_BYTES, Reference},
    index::Place,
    proposals::Proposal,
    readers::{Heard, ReadBy, Teller},
    search::{Found, MAX_FOUND, Search},
};
use self::{
    database::Database,
    entry::Packer,
    files::Unfinished,
    index::Index,
    ring::Ring,
    seal::{Sealer, random},
};

/// Terms of one record: what can be searched for in a long one.
pub const MAX_TERMS: usize = 512;

/// Unflushed writes, over all tables: a node that keeps few records stays small.
const WRITE_BUFFER_BYTES: usize = 16 * 1024 * 1024;

/// Open files; RocksDB reopens others on demand.
const OPEN_FILES: i32 = 256;

/// Wrapped keys, by the commitment of a record or the digest of a file.
const KEYS: &str = "keys";
const RECORDS: &str = "records";
const TERMS: &str = "terms";
/// [`crate::Release`]s by record and member.
const RELEASES: &str = "releases";
/// [`crate::Receipt`]s that owners have not heard yet.
const RECEIPTS: &str = "receipts";
/// Destroyed records, until that is declared.
const DESTROYED: &str = "destroyed";
/// Files by digest: [`files`].
const FILES: &str = "files";
/// Empty values by the digest of a file and the commitment of a record that refers to it.
const REFERENCES: &str = "references";
/// Reads of others' records here that are in no list yet.
const READS: &str = "reads";
/// What owners are told of the reading here, by period: [`reads`].
const LISTS: &str = "lists";
/// [`Teller`]s by node.
const TELLERS: &str = "tellers";
/// [`Heard`] by transaction.
const HEARD: &str = "heard";
/// [`ReadBy`] of own records at other members', as [`crate::Release`]s, the newest first.
const READERS: &str = "readers";
/// [`Entry::withheld`] of records that were given in part, by commitment.
const PARTS: &str = "parts";
/// Empty values by [`Entry::keep_until_ms`] and commitment.
const ENDS: &str = "ends";
/// [`Arrival`]s by number.
const ARRIVALS: &str = "arrivals";
/// [`Proposal`]s by record.
const PROPOSALS: &str = "proposals";
const TABLES: [&str; 17] = [
    KEYS, RECORDS, TERMS, RELEASES, RECEIPTS, DESTROYED, FILES, REFERENCES, READS, LISTS, TELLERS,
    HEARD, READERS, PARTS, ENDS, ARRIVALS, PROPOSALS,
];

/// Directory of the files' contents, in that of the vault.
const CONTENTS: &str = "files";

/// Why the vault did not do what was asked.
#[derive(Debug, thiserror::Error)]
pub enum VaultError {
    /// The disk, or the database on it.
    #[error("the vault cannot be read or written: {0}")]
    Storage(#[from] rocksdb::Error),
    /// There is no room for more on its disk. Nothing was written; it can be tried again.
    #[error("the disk of the vault is full: it takes nothing until there is room")]
    Full,
    /// It was made under another key.
    #[error("the vault is sealed under another key: give it the one that belongs to it")]
    WrongKey,
    /// A newer release wrote the vault.
    #[error(
        "failed to open the vault: the vault has format {found}, but this release supports up to format {supported}; install a newer release"
    )]
    NewerFormat {
        /// Format of the vault.
        found: u32,
        /// Newest format that this release supports.
        supported: u32,
    },
    /// The format marker is not a valid version.
    #[error(
        "failed to open the vault: the format marker is damaged; restore the vault from a backup"
    )]
    DamagedFormat,
    /// The key that is to take the place of the present one is the present one.
    #[error("this is the key that the vault has already")]
    SameKey,
    /// The key was replaced a moment ago.
    #[error("the keys of records are still being wrapped anew since the last time")]
    Rewrapping,
    /// Somebody or something changed what is on the disk.
    #[error("what the vault has under {0} is damaged")]
    Damaged(Hash),
    /// A file of a record cannot be read or written.
    #[error("a file of the vault cannot be read or written: {0}")]
    File(#[from] std::io::Error),
    /// A chunk is not the one that a file needs next.
    #[error("{0}")]
    Chunk(&'static str),
    /// A file is not the one that it should be.
    #[error("the file does not have the digest {0}")]
    Digest(Hash),
}

impl VaultError {
    /// Whether something is not what was written. Most of it the database notices first.
    fn is_damage(&self) -> bool {
        match self {
            VaultError::Damaged(_) => true,
            VaultError::Storage(error) => error.kind() == ErrorKind::Corruption,
            _ => false,
        }
    }
}

/// Private records on this node's disk.
pub struct Vault {
    db: Database,
    ring: RwLock<Ring>,
    index: Index,
    /// Where contents of files lie.
    files: PathBuf,
    unfinished: Unfinished,
    /// Held while records come or go that have files, so that none is removed that another one refers to.
    references: Mutex<()>,
    /// Records that were found damaged since the start, and have not come again.
    damaged: Mutex<BTreeSet<Hash>>,
    /// Held while reads are counted, or listed for their owners.
    reading: Mutex<()>,
    /// Number of the newest arrival.
    last_arrival: Mutex<u64>,
}

impl Vault {
    /// Opens the vault in a directory, or makes one if there is none.
    ///
    /// # Errors
    /// [`VaultError::WrongKey`], [`VaultError::NewerFormat`], [`VaultError::DamagedFormat`]; [`VaultError::Storage`], also
    /// while another process has it open.
    pub fn open(directory: &Path, key: &[u8; 32]) -> Result<Vault, VaultError> {
        let mut options = Options::default();
        options.set_db_write_buffer_size(WRITE_BUFFER_BYTES);
        options.set_max_open_files(OPEN_FILES);
        options.set_keep_log_file_num(2);
        format::check(&options, directory)?;
        options.create_if_missing(true);
        options.create_missing_column_families(true);
        let db = Database::open(&options, directory)?;
        let ring = ring::open(&db, key)?;
        format::mark(&db)?;
        let vault = Vault {
            last_arrival: Mutex::new(arrivals::newest(&db)?),
            db,
            index: Index::new(ring.terms()),
            ring: RwLock::new(ring),
            files: directory.join(CONTENTS),
            unfinished: Unfinished::default(),
            references: Mutex::default(),
            damaged: Mutex::default(),
            reading: Mutex::default(),
        };
        vault.remove_orphans()?;
        Ok(vault)
    }

    /// Puts records in, all or none. They are on disk afterwards.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    ///
    /// # Panics
    /// If an entry has more than [`MAX_TERMS`] terms.
    pub fn put(&self, entries: &[Entry]) -> Result<(), VaultError> {
        self.write(entries, WriteBatch::default())
    }

    /// Puts records in, with what else is in the batch.
    fn write(&self, entries: &[Entry], mut batch: WriteBatch) -> Result<(), VaultError> {
        let with_files = entries.iter().any(|entry| !entry.files.is_empty());
        let _held =
            with_files.then(|| self.references.lock().unwrap_or_else(PoisonError::into_inner));
        let ring = self.ring();
        self.add(entries, &ring, &mut batch);
        self.db.write_opt(batch, &synced())?;
        let mut damaged = self.damaged();
        for entry in entries {
            damaged.remove(&entry.commitment);
        }
        Ok(())
    }

    fn add(&self, entries: &[Entry], ring: &Ring, batch: &mut WriteBatch) {
        let mut packer = Packer::new();
        for entry in entries {
            assert!(entry.terms.len() <= MAX_TERMS, "callers bound the terms");
            let (name, mut key) = (entry.commitment.as_bytes(), random::<32>());
            batch.put_cf(self.table(KEYS), name, ring.wrap(name, &key));
            let sealed = Sealer::new(&key).seal(name, &packer.pack(entry));
            batch.put_cf(self.table(RECORDS), name, sealed);
            for file in &entry.files {
                batch.put_cf(self.table(REFERENCES), reference(file, &entry.commitment), []);
            }
            match entry.withheld.is_empty() {
                true => batch.delete_cf(self.table(PARTS), name),
                false => batch.put_cf(self.table(PARTS), name, cbor::encode(&entry.withheld)),
            }
            if let Some(end_ms) = entry.keep_until_ms {
                batch.put_cf(self.table(ENDS), end(end_ms, &entry.commitment), []);
            }
            key.zeroize();
        }
        // Records that come together have many terms in common. In order, each key is put beside the last one, not looked
        // for in all there is.
        let mut terms: Vec<_> = entries.iter().flat_map(|entry| self.index_keys(entry)).collect();
        terms.sort_unstable();
        terms.iter().for_each(|key| batch.put_cf(self.table(TERMS), key, []));
    }

    /// Whether there is a record with this commitment.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn has(&self, commitment: &Hash) -> Result<bool, VaultError> {
        Ok(self.db.get_pinned_cf(self.table(KEYS), commitment.as_bytes())?.is_some())
    }

    /// Which fields a record lacks here; none if it is whole, or not here.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn withheld(&self, commitment: &Hash) -> Result<Vec<String>, VaultError> {
        let row = self.db.get_cf(self.table(PARTS), commitment.as_bytes())?;
        Ok(row.and_then(|bytes| cbor::decode(&bytes).ok()).unwrap_or_default())
    }

    /// Hands records whose time is over to `see`, at most `limit`. Who asks destroys them before asking for more.
    ///
    /// # Errors
    /// [`VaultError::Storage`], [`VaultError::File`].
    pub fn each_ended(
        &self,
        now_ms: u64,
        limit: usize,
        mut see: impl FnMut(Entry),
    ) -> Result<(), VaultError> {
        let mut seen = 0;
        for item in self.db.iterator_cf(self.table(ENDS), IteratorMode::Start) {
            let (key, _) = item?;
            let ended = read_end(&key).filter(|(end_ms, _)| *end_ms <= now_ms && seen < limit);
            let Some((end_ms, commitment)) = ended else { break };
            match self.get(&commitment) {
                Ok(Some(entry)) if entry.keep_until_ms == Some(end_ms) => {
                    seen += 1;
                    see(entry);
                    continue;
                }
                // It came again since, with another end.
                Ok(_) => {}
                Err(VaultError::Damaged(_)) => drop(self.destroy(&commitment)?),
                Err(error) => return Err(error),
            }
            self.db.delete_cf(self.table(ENDS), key)?;
        }
        Ok(())
    }

    /// The record with this commitment.
    ///
    /// # Errors
    /// [`VaultError::Storage`], [`VaultError::Damaged`].
    pub fn get(&self, commitment: &Hash) -> Result<Option<Entry>, VaultError> {
        let found = self.open_record(commitment);
        if !found.as_ref().is_err_and(VaultError::is_damage) {
            return found;
        }
        self.damaged().insert(*commitment);
        Err(VaultError::Damaged(*commitment))
    }

    fn open_record(&self, commitment: &Hash) -> Result<Option<Entry>, VaultError> {
        let name = commitment.as_bytes();
        let Some(key) = self.key(commitment)? else { return Ok(None) };
        let sealed = self.db.get_cf(self.table(RECORDS), name)?;
        let open = || Entry::unpack(&key.open(name, &sealed?)?);
        open().map(Some).ok_or(VaultError::Damaged(*commitment))
    }

    /// Whether a record was found damaged: then all of it is lacking, and it can come again.
    pub(crate) fn is_damaged(&self, commitment: &Hash) -> bool {
        self.damaged().contains(commitment)
    }

    fn damaged(&self) -> MutexGuard<'_, BTreeSet<Hash>> {
        self.damaged.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Destroys a record as [`Vault::destroy_all`] does. Whether there was one.
    ///
    /// # Errors
    /// [`VaultError::Storage`], [`VaultError::File`].
    pub fn destroy(&self, commitment: &Hash) -> Result<bool, VaultError> {
        Ok(self.destroy_all(std::slice::from_ref(commitment))? > 0)
    }

    /// Destroys records, and the files that belong to no other ones: first the keys, without which nothing can be
    /// read any more, here or in a copy of the disk. How many there were.
    ///
    /// # Errors
    /// [`VaultError::Storage`], [`VaultError::File`].
    pub fn destroy_all(&self, commitments: &[Hash]) -> Result<usize, VaultError> {
        let held = self.references.lock().unwrap_or_else(PoisonError::into_inner);
        let (mut batch, mut names, mut files) =
            (WriteBatch::default(), Vec::new(), BTreeSet::new());
        for commitment in commitments {
            if self.has(commitment)? {
                files.extend(self.remove(commitment, &mut batch)?);
                names.push(*commitment);
            }
        }
        let count = names.len();
        if count == 0 {
            return Ok(0);
        }
        for file in files {
            if !self.is_referred_to(&file, commitments)? {
                batch.delete_cf(self.table(FILES), file.as_bytes());
                batch.delete_cf(self.table(KEYS), file.as_bytes());
                names.push(file);
            }
        }
        {
            let _ring = self.ring();
            self.db.write_opt(batch, &synced())?;
        }
        drop(held);
        self.wipe(&names)?;
        names[count..].iter().try_for_each(|file| self.remove_content(file))?;
        Ok(count)
    }

    /// Removes all rows of a record with a batch; says which files it referred to.
    fn remove(&self, commitment: &Hash, batch: &mut WriteBatch) -> Result<Vec<Hash>, VaultError> {
        for table in [KEYS, RECORDS, PARTS] {
            batch.delete_cf(self.table(table), commitment.as_bytes());
        }
        let entry = match self.get(commitment) {
            // Nobody can tell what it was; the little that is left leads to nothing.
            Err(VaultError::Damaged(_)) => None,
            entry => entry?,
        };
        let Some(entry) = entry else { return Ok(Vec::new()) };
        for key in self.index_keys(&entry) {
            batch.delete_cf(self.table(TERMS), key);
        }
        if let Some(end_ms) = entry.keep_until_ms {
            batch.delete_cf(self.table(ENDS), end(end_ms, commitment));
        }
        for file in &entry.files {
            batch.delete_cf(self.table(REFERENCES), reference(file, commitment));
        }
        Ok(entry.files)
    }

    /// Rewrites the files of the database that had these wrapped keys: deleted values stay in them until then.
    fn wipe(&self, names: &[Hash]) -> Result<(), VaultError> {
        self.flush()?;
        let first = names.iter().min().map(Hash::as_bytes);
        let last = names.iter().max().map(Hash::as_bytes);
        self.db.compact_range_cf(self.table(KEYS), first, last);
        Ok(())
    }

    /// Ends the log of what was written, in which deleted and replaced values stand, too: it is of all tables, and goes when
    /// each of them is in files.
    fn flush(&self) -> Result<(), VaultError> {
        self.db.flush()?;
        for table in TABLES {
            self.db.flush_cf(self.table(table))?;
        }
        Ok(())
    }

    fn table(&self, name: &str) -> &ColumnFamily {
        self.db.cf_handle(name).expect("the vault is opened with all of its tables")
    }
}

fn end(end_ms: u64, commitment: &Hash) -> Vec<u8> {
    [&end_ms.to_be_bytes()[..], commitment.as_bytes()].concat()
}

fn read_end(key: &[u8]) -> Option<(u64, Hash)> {
    let (end_ms, commitment) = key.split_first_chunk()?;
    Some((u64::from_be_bytes(*end_ms), Hash(commitment.try_into().ok()?)))
}

fn reference(file: &Hash, commitment: &Hash) -> Vec<u8> {
    [*file.as_bytes(), *commitment.as_bytes()].concat()
}

fn synced() -> WriteOptions {
    let mut options = WriteOptions::default();
    options.set_sync(true);
    options
}
