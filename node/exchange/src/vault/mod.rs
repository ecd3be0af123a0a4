//! The vault: an encrypted store of documents and their secrets, addressed by commitment.
//!
//! Each record has its own encryption key. That key is wrapped (encrypted) with a key from the
//! vault's [`ring`]. Three tables hold the records: wrapped keys, encrypted records, and the search
//! [`index`]. The other tables hold [`files`], accesses at this node ([`reads`]) and at partners
//! ([`readers`]), changes that await approval ([`proposals`]), and deliveries ([`deliveries`],
//! [`arrivals`]).

mod arrivals;
mod bulk;
mod check;
mod cipher;
mod copy;
mod database;
mod deliveries;
mod entry;
mod erasure;
mod files;
mod format;
mod id_keys;
mod index;
mod listing;
mod losses;
mod proposals;
mod readers;
mod reads;
mod reindex;
mod ring;
mod search;
#[cfg(test)]
mod tests;
mod uploads;

use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
    sync::atomic::AtomicU64,
};

use minicbor::{Decode, Encode};
use parking_lot::{Mutex, RwLock};
use precinto_durability::mark_damaged_headers;
use precinto_protocol::{agreements::RecordRef, cbor, hash::Hash};
use rocksdb::{ColumnFamily, ErrorKind, IteratorMode, WriteBatch};
use zeroize::Zeroize;

pub(crate) use self::cipher::{Cipher, hmac_with_key};
pub use self::{
    arrivals::Arrival,
    check::{Defect, DefectKind},
    entry::{Entry, Opening},
    files::{CHUNK_BYTES, FileState, MAX_FILE_BYTES, Reference},
    format::VERSION as VAULT_FORMAT,
    index::IndexPosition,
    proposals::Proposal,
    readers::{ReceivedReport, ReportProgress, ReportedReads},
    search::{MAX_PAGE_RECORDS, Search, SearchPage},
};
use self::{
    cipher::random,
    database::{Database, Durability::Synced},
    entry::Packer,
    files::OpenWriters,
    index::Index,
    ring::Ring,
};
pub use reads::REPORT_RETENTION_MS;

/// Maximum number of search terms per record. It limits how much of a long record is searchable.
pub const MAX_TERMS: usize = 512;

/// Wrapped keys, by the commitment of a record or the digest of a file.
const KEYS: &str = "keys";
/// Encrypted records, by commitment.
const RECORDS: &str = "records";
/// The search [`index`].
const TERMS: &str = "terms";
/// [`crate::DeliveryEntry`]s by record and member.
const DELIVERIES: &str = "releases";
/// [`crate::DeliveryAck`]s that the owners of the delivered records have not received yet.
const PENDING_ACKS: &str = "receipts";
/// Erased records whose erasure is not declared to their owners yet.
const UNDECLARED_ERASURES: &str = "destroyed";
/// Files by digest: [`files`].
const FILES: &str = "files";
/// The references from records to files. A key is a file's digest followed by a record's
/// commitment, and has no value.
const REFERENCES: &str = "references";
/// Local reads of other members' records that are not in an access report yet.
const READS: &str = "reads";
/// Access reports for the owners, by period: [`reads`].
const REPORTS: &str = "lists";
/// [`ReportProgress`]s by node.
const REPORT_PROGRESS: &str = "tellers";
/// [`ReceivedReport`] by transaction.
const RECEIVED_REPORTS: &str = "heard";
/// [`ReportedReads`] rows: reads of this member's records at other members. A key starts like the
/// key of a [`crate::DeliveryEntry`]. Rows with the same start sort newest first.
const READERS: &str = "readers";
/// [`Entry::withheld`] of partially delivered records, by commitment.
const WITHHELD_FIELDS: &str = "parts";
/// The ends of retention periods. A key is [`Entry::keep_until_ms`] followed by the commitment, and
/// has no value.
const EXPIRIES: &str = "ends";
/// [`Arrival`]s by sequence number.
const ARRIVALS: &str = "arrivals";
/// [`Proposal`]s by record.
const PROPOSALS: &str = "proposals";
const TABLES: [&str; 17] = [
    KEYS,
    RECORDS,
    TERMS,
    DELIVERIES,
    PENDING_ACKS,
    UNDECLARED_ERASURES,
    FILES,
    REFERENCES,
    READS,
    REPORTS,
    REPORT_PROGRESS,
    RECEIVED_REPORTS,
    READERS,
    WITHHELD_FIELDS,
    EXPIRIES,
    ARRIVALS,
    PROPOSALS,
];

/// Subdirectory of the vault that holds the contents of files.
const CONTENTS_DIRECTORY: &str = "files";

/// An error of a vault operation.
#[derive(Debug, thiserror::Error)]
pub enum VaultError {
    /// The disk or the database failed.
    #[error("failed to read or write the vault: {0}")]
    Storage(#[from] rocksdb::Error),
    /// The disk is full. Nothing was written, and the operation can be retried.
    #[error("the vault's disk is full: writes are refused until disk space is freed")]
    Full,
    /// The vault was encrypted with a different key.
    #[error("the vault is encrypted with a different key: use the key that belongs to this vault")]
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
    /// The new key of a rotation is the same as the current key.
    #[error("the vault already uses this key")]
    SameKey,
    /// The previous key rotation has not finished yet.
    #[error("the previous key rotation is still re-wrapping the record keys")]
    Rewrapping,
    /// The stored data of a record or file has been altered.
    #[error("the vault's data for {0} is damaged")]
    Damaged(Hash),
    /// The database has lost synced writes or a table, or its metadata is damaged.
    #[error("failed to open the damaged vault: {0}")]
    DamagedDatabase(String),
    /// A row does not have the encoding of its table.
    #[error("the vault is damaged: a row of the table {0} cannot be decoded")]
    Undecodable(&'static str),
    /// The content of a completely stored file is gone, truncated or damaged.
    #[error("the content of the file {0} is missing from the vault, or damaged")]
    MissingFile(Hash),
    /// Files of the database might still contain erased keys. The wipe must be repeated.
    #[error("failed to wipe erased keys from the vault: {0}")]
    NotWiped(String),
    /// A file of a record cannot be read or written.
    #[error("failed to read or write a file of the vault: {0}")]
    File(#[from] std::io::Error),
    /// A chunk is out of order or has the wrong length, or the file's size is invalid.
    #[error("{0}")]
    Chunk(&'static str),
    /// The content of a file does not match its digest.
    #[error("the file does not match the digest {0}")]
    Digest(Hash),
}

impl VaultError {
    /// Whether the error means that stored data differs from what was written.
    pub fn is_damage(&self) -> bool {
        match self {
            VaultError::Damaged(_)
            | VaultError::DamagedFormat
            | VaultError::DamagedDatabase(_)
            | VaultError::Undecodable(_)
            | VaultError::MissingFile(_) => true,
            VaultError::Storage(error) => error.kind() == ErrorKind::Corruption,
            _ => false,
        }
    }
}

/// Private records on this node's disk.
pub struct Vault {
    db: Database,
    /// The key ring. A caller that adds or removes wrapped keys holds the read lock until its batch
    /// is written, so that a rotation neither misses a new key nor restores an erased one.
    ring: RwLock<Ring>,
    index: Index,
    /// Directory of the files' contents.
    contents_directory: PathBuf,
    open_writers: OpenWriters,
    /// Held while records with files are added and while records are erased, so that a file is
    /// never removed while a record refers to it.
    references: Mutex<()>,
    /// Number of writes that deleted or replaced secrets. Each requires a *wipe*, which removes the
    /// old secrets from the database's files. The first stands for the writes of earlier runs.
    erasure_count: AtomicU64,
    /// The value of `erasure_count` up to which a wipe is urgent.
    urgent_count: AtomicU64,
    /// The value of `erasure_count` up to which the files are wiped.
    wiped_count: AtomicU64,
    /// Held during a wipe.
    wipe_lock: Mutex<()>,
    /// Records and files that were found damaged since the vault opened, and not replaced yet.
    damaged: Mutex<BTreeSet<Hash>>,
    /// Maps each lost record to the commitment of its lost version; see [`losses`].
    losses: Mutex<BTreeMap<RecordRef, Hash>>,
    /// Held while reads are counted or compiled into access reports.
    reads_lock: Mutex<()>,
    /// Sequence number of the newest arrival.
    last_arrival: Mutex<u64>,
}

impl Vault {
    /// Opens the vault in a directory, or creates one if there is none.
    ///
    /// # Errors
    /// [`VaultError::WrongKey`], [`VaultError::NewerFormat`], [`VaultError::DamagedFormat`],
    /// [`VaultError::DamagedDatabase`]; [`VaultError::Storage`], also while another process has the
    /// vault open.
    pub fn open(directory: &Path, key: &[u8; 32]) -> Result<Vault, VaultError> {
        mark_damaged_headers(directory)?;
        format::check(directory)?;
        let vault = Vault::from_database(Database::open(directory)?, key)?;
        format::write_marker(&vault.db)?;
        vault.remove_orphans()?;
        vault.load_losses()?;
        Ok(vault)
    }

    /// Opens the vault of a stopped node without changing a file. Returns `None` if the directory
    /// has no vault yet.
    ///
    /// # Errors
    /// As [`Vault::open`].
    pub fn open_read_only(directory: &Path, key: &[u8; 32]) -> Result<Option<Vault>, VaultError> {
        let exists = format::check(directory)?;
        exists.then(|| Vault::from_database(Database::open_read_only(directory)?, key)).transpose()
    }

    /// Discards the write-ahead log from its first damaged write on, so that a vault that has lost
    /// writes opens again. Returns false, and changes nothing, if the vault has not lost any.
    ///
    /// # Errors
    /// [`VaultError::Storage`] if the database is damaged in another way.
    pub fn accept_lost_writes(directory: &Path) -> Result<bool, VaultError> {
        mark_damaged_headers(directory)?;
        let has_lost_writes = format::has_lost_writes(directory)?;
        if has_lost_writes {
            Database::open(directory)?;
        }
        Ok(has_lost_writes)
    }

    fn from_database(db: Database, key: &[u8; 32]) -> Result<Vault, VaultError> {
        let ring = ring::open(&db, key)?;
        Ok(Vault {
            last_arrival: Mutex::new(arrivals::newest_number(&db)?),
            contents_directory: db.path().join(CONTENTS_DIRECTORY),
            db,
            index: Index::new(ring.search_term_key()),
            ring: RwLock::new(ring),
            open_writers: OpenWriters::default(),
            references: Mutex::default(),
            erasure_count: AtomicU64::new(1),
            urgent_count: AtomicU64::new(1),
            wiped_count: AtomicU64::default(),
            wipe_lock: Mutex::default(),
            damaged: Mutex::default(),
            losses: Mutex::default(),
            reads_lock: Mutex::default(),
        })
    }

    /// Stores records atomically. They are on disk when the call returns.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    ///
    /// # Panics
    /// If an entry has more than [`MAX_TERMS`] terms.
    pub fn put(&self, entries: &[Entry]) -> Result<(), VaultError> {
        self.write(entries, WriteBatch::default())
    }

    /// Stores records atomically with the other writes in `batch`.
    fn write(&self, entries: &[Entry], mut batch: WriteBatch) -> Result<(), VaultError> {
        let has_files = entries.iter().any(|entry| !entry.files.is_empty());
        let _guard = has_files.then(|| self.references.lock());
        let ring = self.ring.read();
        self.add_to_batch(entries, &ring, &mut batch);
        self.db.write_opt(batch, Synced)?;
        for entry in entries {
            self.damaged.lock().remove(&entry.commitment);
            // If this version was marked as lost, clear the mark.
            self.unmark_arrived(entry)?;
        }
        Ok(())
    }

    fn add_to_batch(&self, entries: &[Entry], ring: &Ring, batch: &mut WriteBatch) {
        let mut packer = Packer::new();
        for entry in entries {
            assert!(
                entry.terms.len() <= MAX_TERMS,
                "an entry has more than MAX_TERMS search terms"
            );
            let row_key = entry.commitment.as_bytes();
            let mut encryption_key = random::<32>();
            batch.put_cf(self.table(KEYS), row_key, ring.wrap_key(row_key, &encryption_key));
            let encrypted = Cipher::new(&encryption_key).encrypt(row_key, &packer.pack(entry));
            batch.put_cf(self.table(RECORDS), row_key, encrypted);
            for file in &entry.files {
                batch.put_cf(self.table(REFERENCES), reference_key(file, &entry.commitment), []);
            }
            match entry.withheld.is_empty() {
                true => batch.delete_cf(self.table(WITHHELD_FIELDS), row_key),
                false => batch.put_cf(
                    self.table(WITHHELD_FIELDS),
                    row_key,
                    cbor::encode(&entry.withheld),
                ),
            }
            if let Some(end_ms) = entry.keep_until_ms {
                batch.put_cf(self.table(EXPIRIES), expiry_key(end_ms, &entry.commitment), []);
            }
            encryption_key.zeroize();
        }
        // Records of one batch share many terms. In sorted order, RocksDB inserts each key next to
        // the previous one and need not search for its position.
        let mut terms = self.index.keys(entries);
        let table = self.table(TERMS);
        terms.sort_unstable();
        terms.iter().for_each(|key| batch.put_cf(table, key, []));
    }

    /// Whether there is a record with this commitment.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn has(&self, commitment: &Hash) -> Result<bool, VaultError> {
        Ok(self.db.get_pinned_cf(self.table(KEYS), commitment.as_bytes())?.is_some())
    }

    /// Returns the withheld fields of a stored record; empty if the record is whole or absent.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn withheld_fields(&self, commitment: &Hash) -> Result<Vec<String>, VaultError> {
        Ok(self.read(WITHHELD_FIELDS, commitment.as_bytes())?.unwrap_or_default())
    }

    /// Calls `visit` for at most `limit` records whose retention period has ended. The caller must
    /// erase them before it calls this method again. A damaged record cannot be passed to `visit`,
    /// so this method erases it instead.
    ///
    /// # Errors
    /// [`VaultError::Storage`], [`VaultError::File`].
    pub fn for_each_expired(
        &self,
        now_ms: u64,
        limit: usize,
        mut visit: impl FnMut(Entry),
    ) -> Result<(), VaultError> {
        let mut visited_count = 0;
        for item in self.db.iterator_cf(self.table(EXPIRIES), IteratorMode::Start) {
            let (key, _) = item?;
            let (end_ms, commitment) =
                parse_expiry_key(&key).ok_or(VaultError::Undecodable(EXPIRIES))?;
            if end_ms > now_ms || visited_count == limit {
                break;
            }
            match self.get(&commitment) {
                Ok(Some(entry)) if entry.keep_until_ms == Some(end_ms) => {
                    visited_count += 1;
                    visit(entry);
                    continue;
                }
                // Stale row: the record is gone, or was stored again with a different end time.
                Ok(_) => {}
                Err(VaultError::Damaged(_)) => drop(self.erase(&commitment)?),
                Err(error) => return Err(error),
            }
            self.db.delete_cf(self.table(EXPIRIES), key)?;
        }
        Ok(())
    }

    /// Returns the record with this commitment.
    ///
    /// # Errors
    /// [`VaultError::Storage`], [`VaultError::Damaged`].
    pub fn get(&self, commitment: &Hash) -> Result<Option<Entry>, VaultError> {
        let result = self.decrypt_record(commitment);
        if !result.as_ref().is_err_and(VaultError::is_damage) {
            return result;
        }
        self.damaged.lock().insert(*commitment);
        Err(VaultError::Damaged(*commitment))
    }

    fn decrypt_record(&self, commitment: &Hash) -> Result<Option<Entry>, VaultError> {
        let row_key = commitment.as_bytes();
        let uncached = bulk::uncached_read_options();
        let Some(cipher) = self.cipher_for(commitment)? else { return Ok(None) };
        let encrypted = self.db.get_pinned_cf_opt(self.table(RECORDS), row_key, &uncached)?;
        let decrypt = || Entry::unpack(&cipher.decrypt(row_key, &encrypted?)?);
        decrypt().map(Some).ok_or(VaultError::Damaged(*commitment))
    }

    /// Whether a record or a file was found damaged. It then counts as missing, and can be fetched
    /// again. For a file, `commitment` is the file's digest.
    pub(crate) fn is_damaged(&self, commitment: &Hash) -> bool {
        self.damaged.lock().contains(commitment)
    }

    /// Returns the number of records and files that were found damaged since the vault opened, and
    /// not replaced yet.
    pub fn damaged_count(&self) -> usize {
        self.damaged.lock().len()
    }

    /// Reads and decodes a row.
    fn read<T: CborRow>(
        &self,
        table: &'static str,
        key: impl AsRef<[u8]>,
    ) -> Result<Option<T>, VaultError> {
        self.db.get_pinned_cf(self.table(table), key)?.map(|it| decode(table, &it)).transpose()
    }

    fn table(&self, name: &str) -> &ColumnFamily {
        self.db.cf_handle(name).expect("the vault is opened with all of its tables")
    }
}

fn expiry_key(end_ms: u64, commitment: &Hash) -> Vec<u8> {
    [&end_ms.to_be_bytes()[..], commitment.as_bytes()].concat()
}

fn parse_expiry_key(key: &[u8]) -> Option<(u64, Hash)> {
    let (end_ms, commitment) = key.split_first_chunk()?;
    Some((u64::from_be_bytes(*end_ms), Hash(commitment.try_into().ok()?)))
}

fn reference_key(file: &Hash, commitment: &Hash) -> Vec<u8> {
    [*file.as_bytes(), *commitment.as_bytes()].concat()
}

/// A type that is stored in a row as CBOR.
trait CborRow: for<'b> Decode<'b, ()> + Encode<()> {}

impl<T: for<'b> Decode<'b, ()> + Encode<()>> CborRow for T {}

fn decode<T: CborRow>(table: &'static str, bytes: &[u8]) -> Result<T, VaultError> {
    cbor::decode(bytes).map_err(|_| VaultError::Undecodable(table))
}
