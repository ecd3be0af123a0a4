//! Files that records refer to by digest, such as X-ray images.
//!
//! A file arrives in chunks, in order, and is stored under its SHA-256. Each chunk is encrypted
//! with the file's own key. The file is complete once all chunks are present and match the digest.
//! It is retained while a record refers to it.

use std::{
    collections::BTreeMap,
    fs::{self, File, OpenOptions},
    io::{self, Read, Seek, SeekFrom, Write},
    path::PathBuf,
    sync::Arc,
};

use minicbor::{Decode, Encode};
use parking_lot::Mutex;
use precinto_protocol::{cbor, hash::Hash};
use rocksdb::{Direction, IteratorMode, WriteBatch};
use sha2::{Digest, Sha256};

use super::{
    FILES, KEYS, REFERENCES, Synced, Vault, VaultError,
    cipher::{Cipher, OVERHEAD_BYTES, random},
    reference_key,
};

/// Size of a chunk's content, in bytes. The last chunk of a file may be shorter. Chunks are small
/// enough not to delay other peer messages on a slow link.
pub const CHUNK_BYTES: usize = 256 * 1024;

/// Maximum size of a file, in bytes: enough for a CT scan of a container.
pub const MAX_FILE_BYTES: u64 = 16 * 1024 * 1024 * 1024;

/// Key prefix in the default table, followed by a file's digest. The key is present if this node
/// received the file as a common table, which is a reference table published to all members (see
/// [`Vault::mark_common_table`]).
const COMMON: &[u8] = b"common/";

/// The digest of a file, and the commitment of a record that refers to it.
pub type Reference = (Hash, Hash);

/// The storage state of a file.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct FileState {
    /// Size of the whole file.
    pub bytes: u64,
    /// Number of stored chunks, counted from the first.
    pub chunks: u32,
    /// Whether all chunks are stored and match the file's digest.
    pub complete: bool,
}

/// A file's metadata, as stored in the `files` table.
#[derive(Encode, Decode)]
pub(super) struct FileRow {
    #[n(0)]
    bytes: u64,
    #[n(1)]
    pub(super) complete: bool,
    /// The member that delivered every chunk; `None` for an upload, or if the chunks came from
    /// several sources.
    #[n(2)]
    origin: Option<String>,
}

impl FileRow {
    /// Returns the number of chunks in the whole file.
    fn chunks(&self) -> u32 {
        chunk_count(self.bytes)
    }
}

fn chunk_count(bytes: u64) -> u32 {
    bytes.div_ceil(CHUNK_BYTES as u64) as u32
}

/// A file that is being written, with the running digest of the chunks so far.
struct FileWriter {
    file: File,
    chunks: u32,
    digest: Sha256,
}

impl FileWriter {
    fn add(&mut self, encrypted: &[u8], content: &[u8]) -> io::Result<()> {
        self.file.write_all(encrypted)?;
        self.digest.update(content);
        self.chunks += 1;
        Ok(())
    }
}

/// Files that are being written.
#[derive(Default)]
pub(super) struct OpenWriters(Mutex<BTreeMap<Hash, Arc<Mutex<Option<FileWriter>>>>>);

impl Vault {
    /// Returns the storage state of the file with this SHA-256.
    ///
    /// # Errors
    /// [`VaultError::Storage`], [`VaultError::File`].
    pub fn file_state(&self, digest: &Hash) -> Result<Option<FileState>, VaultError> {
        let Some(row) = self.row(digest)? else { return Ok(None) };
        if self.is_content_lost(digest, &row) {
            return Ok(Some(FileState { bytes: row.bytes, chunks: 0, complete: false }));
        }
        let bytes_on_disk = fs::metadata(self.content_path(digest)).map_or(0, |it| it.len());
        let chunks = match row.complete {
            true => row.chunks(),
            // While the file is incomplete, never count its final chunk: if the node stopped before
            // it verified the digest, that chunk must be requested again.
            false => ((bytes_on_disk / (CHUNK_BYTES + OVERHEAD_BYTES) as u64) as u32)
                .min(row.chunks() - 1),
        };
        Ok(Some(FileState { bytes: row.bytes, chunks, complete: row.complete }))
    }

    /// Adds a chunk to a file whose total size is `bytes`. Adding a stored chunk again has no
    /// effect.
    ///
    /// # Errors
    /// [`VaultError::Chunk`] if the chunk is not the next one or has the wrong length;
    /// [`VaultError::Digest`] if it is the last one and the file does not match `digest`, which
    /// deletes the whole file; [`VaultError::Full`].
    pub fn add_chunk(
        &self,
        digest: &Hash,
        bytes: u64,
        index: u32,
        content: &[u8],
    ) -> Result<FileState, VaultError> {
        self.add_chunk_from(digest, None, bytes, index, content)
    }

    fn add_chunk_from(
        &self,
        digest: &Hash,
        origin: Option<&str>,
        bytes: u64,
        index: u32,
        content: &[u8],
    ) -> Result<FileState, VaultError> {
        if !(1..=MAX_FILE_BYTES).contains(&bytes) {
            return Err(VaultError::Chunk("a file's size must be between 1 byte and 16 GiB"));
        }
        if let Some(state) = self.file_state(digest)?.filter(|state| state.complete) {
            return Ok(state);
        }
        self.db.check_space()?;
        let writer = {
            let mut open_writers = self.open_writers.0.lock();
            open_writers.entry(*digest).or_default().clone()
        };
        // A concurrent writer of the same file waits here, and then finds the chunk already stored.
        let mut writer = writer.lock();
        let mut row = self.prepare_row(digest, origin, bytes, &mut writer)?;
        if row.complete {
            return Ok(FileState { bytes, chunks: row.chunks(), complete: true });
        }
        // Clear the stored origin if this chunk comes from a different source.
        if row.origin.take_if(|it| Some(it.as_str()) != origin).is_some() {
            self.db.put_cf_opt(self.table(FILES), digest.as_bytes(), cbor::encode(&row), Synced)?;
        }
        let cipher = self.file_cipher(digest)?;
        if writer.is_none() {
            *writer = Some(self.reopen_file(digest, &cipher)?);
        }
        let open_writer = writer.as_mut().expect("the writer was opened above");
        if index >= open_writer.chunks && open_writer.chunks < row.chunks() {
            let remaining_bytes = bytes - u64::from(open_writer.chunks) * CHUNK_BYTES as u64;
            if index != open_writer.chunks
                || content.len() as u64 != remaining_bytes.min(CHUNK_BYTES as u64)
            {
                return Err(VaultError::Chunk(
                    "chunks must be sent in order, and every chunk except the last must have 262144 bytes",
                ));
            }
            if let Err(error) =
                open_writer.add(&cipher.encrypt(&associated_data(digest, index), content), content)
            {
                // The chunk might be partly written. The next attempt reopens the file at the end
                // of its last whole chunk.
                *writer = None;
                return Err(error.into());
            }
        }
        let state = FileState {
            bytes,
            chunks: open_writer.chunks,
            complete: open_writer.chunks == row.chunks(),
        };
        if state.complete {
            let finished_writer = writer.take().expect("the writer was opened above");
            self.verify_and_complete(digest, row, finished_writer)?;
        }
        Ok(state)
    }

    /// Returns a decrypted chunk; `None` if it is not stored.
    ///
    /// # Errors
    /// [`VaultError::File`], [`VaultError::Damaged`] or [`VaultError::MissingFile`]. After
    /// `MissingFile`, the file counts as not stored, and can be added again from its first chunk.
    pub fn chunk(&self, digest: &Hash, index: u32) -> Result<Option<Vec<u8>>, VaultError> {
        let mark_damaged = || {
            self.damaged.lock().insert(*digest);
            VaultError::MissingFile(*digest)
        };
        if self.row(digest)?.is_some_and(|row| self.is_content_lost(digest, &row)) {
            return Err(mark_damaged());
        }
        let Some(state) = self.file_state(digest)?.filter(|state| index < state.chunks) else {
            return Ok(None);
        };
        let cipher = self.file_cipher(digest)?;
        let mut file = File::open(self.content_path(digest))?;
        let offset = u64::from(index) * CHUNK_BYTES as u64;
        let length = (state.bytes - offset).min(CHUNK_BYTES as u64) as usize;
        file.seek(SeekFrom::Start(u64::from(index) * (CHUNK_BYTES + OVERHEAD_BYTES) as u64))?;
        let mut encrypted = vec![0; length + OVERHEAD_BYTES];
        file.read_exact(&mut encrypted)?;
        Ok(Some(
            cipher
                .decrypt(&associated_data(digest, index), &encrypted)
                .ok_or_else(mark_damaged)?
                .to_vec(),
        ))
    }

    /// Whether the content of a file was found damaged, or was complete and now has the wrong
    /// length.
    fn is_content_lost(&self, digest: &Hash, row: &FileRow) -> bool {
        let expected_length = row.bytes + u64::from(row.chunks()) * OVERHEAD_BYTES as u64;
        let has_expected_length =
            || fs::metadata(self.content_path(digest)).is_ok_and(|it| it.len() == expected_length);
        self.is_damaged(digest) || (row.complete && !has_expected_length())
    }

    /// Adds a chunk of a file that was fetched for a record of `owner`. Discards the chunk if no
    /// record refers to the file any more: the record may have been erased during the transfer.
    ///
    /// # Errors
    /// As [`Vault::add_chunk`].
    pub fn add_fetched_chunk(
        &self,
        digest: &Hash,
        owner: &str,
        bytes: u64,
        index: u32,
        content: &[u8],
    ) -> Result<(), VaultError> {
        let _guard = self.references.lock();
        if self.is_referred_to(digest, &[])? {
            self.add_chunk_from(digest, Some(owner), bytes, index, content)?;
        }
        Ok(())
    }

    /// Whether `owner` delivered every chunk of a file. A reference from one of the owner's records
    /// is no proof of delivery, because a record can list any digest.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn was_delivered_by(&self, digest: &Hash, owner: &str) -> Result<bool, VaultError> {
        Ok(self.row(digest)?.is_some_and(|it| it.complete && it.origin.as_deref() == Some(owner)))
    }

    /// Marks a file as a common table (a reference table published to all members) that another
    /// node delivered whole. This node may then pass the file on.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn mark_common_table(&self, digest: &Hash) -> Result<(), VaultError> {
        Ok(self.db.put_opt([COMMON, digest.as_bytes()].concat(), [], Synced)?)
    }

    /// Whether [`Vault::mark_common_table`] was called for a file.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn is_common_table(&self, digest: &Hash) -> Result<bool, VaultError> {
        Ok(self.db.get([COMMON, digest.as_bytes()].concat())?.is_some())
    }

    /// Whether a record refers to a file. The records in `except` do not count.
    pub(super) fn is_referred_to(&self, file: &Hash, except: &[Hash]) -> Result<bool, VaultError> {
        for commitment in self.records_referring_to(file) {
            if !except.contains(&commitment?) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns the commitments of the records that refer to a file. An item may be a
    /// [`VaultError::Storage`].
    pub fn records_referring_to(
        &self,
        file: &Hash,
    ) -> impl Iterator<Item = Result<Hash, VaultError>> {
        let file = *file;
        let is_same_file = move |row: &Result<Reference, _>| {
            row.as_ref().map_or(true, |(digest, _)| *digest == file)
        };
        self.references_from(file.as_bytes())
            .take_while(is_same_file)
            .map(|row| row.map(|(_, commitment)| commitment))
    }

    /// Returns the references that are greater than the specified one, in ascending order. An item
    /// may be a [`VaultError::Storage`].
    pub fn references_after(
        &self,
        (file, commitment): &Reference,
    ) -> impl Iterator<Item = Result<Reference, VaultError>> + use<'_> {
        self.references_from(&[&reference_key(file, commitment)[..], &[0]].concat())
    }

    fn references_from(
        &self,
        key: &[u8],
    ) -> impl Iterator<Item = Result<Reference, VaultError>> + use<'_> {
        let mode = IteratorMode::From(key, Direction::Forward);
        self.db.iterator_cf(self.table(REFERENCES), mode).map(|item| {
            let (key, _) = item?;
            match key.as_chunks() {
                ([file, commitment], []) => Ok((Hash(*file), Hash(*commitment))),
                _ => Err(VaultError::Undecodable(REFERENCES)),
            }
        })
    }

    /// Removes the content of a file whose row is deleted. If the file is still being written, its
    /// sender must start again from the first chunk.
    pub(super) fn remove_content(&self, digest: &Hash) -> Result<(), VaultError> {
        let writer = self.open_writers.0.lock().remove(digest);
        let mut writer = writer.as_ref().map(|it| it.lock());
        if let Some(writer) = &mut writer {
            **writer = None;
        }
        self.unlink(digest)
    }

    /// Removes content files that have no database row. A crash can leave such files behind.
    pub(super) fn remove_orphans(&self) -> Result<(), VaultError> {
        if !self.contents_directory.exists() {
            return Ok(());
        }
        for file in fs::read_dir(&self.contents_directory)? {
            let name = file?.file_name();
            let digest = name.to_str().and_then(|name| name.parse::<Hash>().ok());
            if let Some(digest) = digest
                && self.row(&digest)?.is_none()
            {
                self.unlink(&digest)?;
            }
        }
        Ok(())
    }

    fn unlink(&self, digest: &Hash) -> Result<(), VaultError> {
        match fs::remove_file(self.content_path(digest)) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error.into()),
            _ => Ok(()),
        }
    }

    /// Returns the file's row, creating it if necessary. Discards the stored chunks if the stored
    /// size differs from `bytes` or the content is lost.
    fn prepare_row(
        &self,
        digest: &Hash,
        origin: Option<&str>,
        bytes: u64,
        writer: &mut Option<FileWriter>,
    ) -> Result<FileRow, VaultError> {
        match self.row(digest)? {
            Some(row) if row.bytes == bytes && !self.is_content_lost(digest, &row) => Ok(row),
            // Either the content is lost, or two senders disagree about the size. The digest will
            // show whether the new size is right.
            Some(_) => {
                *writer = None;
                self.unlink(digest)?;
                self.create_file_row(digest, origin, bytes)
            }
            None => self.create_file_row(digest, origin, bytes),
        }
    }

    fn create_file_row(
        &self,
        digest: &Hash,
        origin: Option<&str>,
        bytes: u64,
    ) -> Result<FileRow, VaultError> {
        fs::create_dir_all(&self.contents_directory)?;
        let name = digest.as_bytes();
        let row = FileRow { bytes, complete: false, origin: origin.map(Into::into) };
        let ring = self.ring.read();
        let mut batch = WriteBatch::default();
        batch.put_cf(self.table(KEYS), name, ring.wrap_key(name, &random()));
        batch.put_cf(self.table(FILES), name, cbor::encode(&row));
        self.db.write(batch)?;
        self.damaged.lock().remove(digest);
        Ok(row)
    }

    /// Opens a file at the end of its last whole chunk.
    fn reopen_file(&self, digest: &Hash, cipher: &Cipher) -> Result<FileWriter, VaultError> {
        // Create the directory: a restored vault might lack it, but still have the row of an
        // unfinished file.
        fs::create_dir_all(&self.contents_directory)?;
        let path = self.content_path(digest);
        let file =
            OpenOptions::new().create(true).truncate(false).read(true).write(true).open(path)?;
        let mut writer = FileWriter { file, chunks: 0, digest: Sha256::new() };
        let mut encrypted = vec![0; CHUNK_BYTES + OVERHEAD_BYTES];
        while writer.file.read_exact(&mut encrypted).is_ok() {
            let Some(content) = cipher.decrypt(&associated_data(digest, writer.chunks), &encrypted)
            else {
                break;
            };
            writer.digest.update(&content);
            writer.chunks += 1;
        }
        let end = u64::from(writer.chunks) * encrypted.len() as u64;
        writer.file.set_len(end)?;
        writer.file.seek(SeekFrom::Start(end))?;
        Ok(writer)
    }

    fn verify_and_complete(
        &self,
        digest: &Hash,
        row: FileRow,
        writer: FileWriter,
    ) -> Result<(), VaultError> {
        let mut open_writers = self.open_writers.0.lock();
        open_writers.remove(digest);
        let actual_digest: [u8; 32] = writer.digest.finalize().into();
        if actual_digest != *digest.as_bytes() {
            let ring = self.ring.read();
            let mut batch = WriteBatch::default();
            batch.delete_cf(self.table(FILES), digest.as_bytes());
            batch.delete_cf(self.table(KEYS), digest.as_bytes());
            self.db.write_opt(batch, Synced)?;
            drop(ring);
            self.unlink(digest)?;
            return Err(VaultError::Digest(*digest));
        }
        writer.file.sync_all()?;
        File::open(&self.contents_directory)?.sync_all()?;
        let row = FileRow { complete: true, ..row };
        Ok(self.db.put_cf_opt(self.table(FILES), digest.as_bytes(), cbor::encode(&row), Synced)?)
    }

    fn row(&self, digest: &Hash) -> Result<Option<FileRow>, VaultError> {
        self.read(FILES, digest.as_bytes())
    }

    fn file_cipher(&self, digest: &Hash) -> Result<Cipher, VaultError> {
        self.cipher_for(digest)?.ok_or(VaultError::Damaged(*digest))
    }

    pub(super) fn content_path(&self, digest: &Hash) -> PathBuf {
        self.contents_directory.join(digest.to_hex())
    }
}

/// Returns the associated data of a chunk's encryption, which binds it to its file and index.
fn associated_data(digest: &Hash, index: u32) -> Vec<u8> {
    [&digest.as_bytes()[..], &index.to_be_bytes()].concat()
}
