//! Replicates the files of the member's records between its nodes, and fetches lost files back from
//! partners.
//!
//! The vault lists the files that its records refer to. The node scans that list when records
//! arrive from another node of the member, and again while a file is missing, because the other
//! node may get the file later than the record. A client's request for a file does not wait for the
//! scan, but fetches the file directly.

use std::{sync::Arc, time::Duration};

use precinto_exchange::{Reference, VaultError};
use precinto_ports::{NodeError, codes};
use precinto_protocol::{agreements::RecordRef, hash::Hash};
use precinto_records::NOTARIZED_TYPES;
use tokio::time::{Instant, sleep, timeout};

use super::{Exchange, vault_error};
use crate::node::owner;

/// Pause before a file that could not be fetched is requested again.
const REPEAT_AFTER: Duration = Duration::from_secs(60);

/// Pause after a scan of the vault, as a multiple of the scan's duration. A scan takes seconds with
/// a million files.
const PAUSE_FACTOR: u32 = 9;

/// Number of missing files to copy before the scan continues.
const BATCH_SIZE: usize = 100;

/// A missing file, and the record that refers to it.
struct MissingFile {
    /// The file's digest, and the commitment of the version that refers to the file.
    reference: Reference,
    record: RecordRef,
}

/// Copies missing files, for the life of the node.
pub(super) async fn copy_missing_files(exchange: Arc<Exchange>) {
    loop {
        let (scan_time, is_finished) = exchange.copy_files().await;
        sleep(scan_time * PAUSE_FACTOR).await;
        let scan_request = exchange.file_scan_needed.notified();
        match is_finished {
            true => scan_request.await,
            false => drop(timeout(REPEAT_AFTER, scan_request).await),
        }
    }
}

impl Exchange {
    /// Copies the missing files one by one. Returns the time spent on finding them, and whether no
    /// file is left to retry.
    async fn copy_files(self: &Arc<Self>) -> (Duration, bool) {
        let mut scan_time = Duration::ZERO;
        let mut is_finished = true;
        let mut after = (Hash::ZERO, Hash::ZERO);
        loop {
            let this = self.clone();
            let start = Instant::now();
            let missing = owner::blocking(move || this.missing_files(&after)).await;
            scan_time += start.elapsed();
            let missing = missing.unwrap_or_else(|error| {
                tracing::error!(%error, "failed to determine which files to copy");
                is_finished = false;
                Vec::new()
            });
            let Some(last) = missing.last() else { return (scan_time, is_finished) };
            after = last.reference;
            for missing_file in missing {
                match self.copy_file(&missing_file).await {
                    Ok(()) => {}
                    // The record was withdrawn, or replaced by a version without this file.
                    Err(error) if error.code == codes::UNKNOWN_FILE => {}
                    // Retry if the member has another node, which may still get the file.
                    Err(error) if error.code == codes::FILE_LOST => {
                        is_finished &= self.other_nodes_of(&self.member).is_empty()
                    }
                    Err(error) => {
                        let (file, _) = missing_file.reference;
                        tracing::debug!(%error, %file, "a file is not copied yet");
                        is_finished = false;
                    }
                }
            }
        }
    }

    /// Returns the next batch of files that this member's records refer to but the vault lacks.
    fn missing_files(&self, after: &Reference) -> Result<Vec<MissingFile>, VaultError> {
        let mut missing = Vec::new();
        for reference in self.vault.references_after(after) {
            let reference = reference?;
            missing.extend(self.missing_file(reference));
            if missing.len() == BATCH_SIZE {
                break;
            }
        }
        Ok(missing)
    }

    /// Returns the file to copy for a reference, if the file is missing and this member owns the
    /// record. Returns `None` if the vault's entry is damaged: the damage is reported when a client
    /// reads the entry.
    fn missing_file(&self, reference: Reference) -> Option<MissingFile> {
        let (file, commitment) = &reference;
        if self.vault.file_state(file).ok()?.is_some_and(|it| it.complete) {
            return None;
        }
        let entry = self.vault.get(commitment).ok()??;
        let record_type = entry.kind.parse().ok().filter(|it| NOTARIZED_TYPES.contains(it))?;
        let record = RecordRef { owner: entry.member, record_type, id: entry.id };
        (record.owner == self.member).then_some(MissingFile { reference, record })
    }

    /// Copies a file chunk by chunk. No user has requested the file, so copying stops when disk
    /// space is low, to leave space for writes by this member's users.
    async fn copy_file(self: &Arc<Self>, missing: &MissingFile) -> Result<(), NodeError> {
        let (file, _) = missing.reference;
        loop {
            let this = self.clone();
            let file_state = owner::blocking(move || this.vault.file_state(&file)).await;
            let file_state = file_state.map_err(vault_error)?;
            if file_state.is_some_and(|it| it.complete) {
                return Ok(());
            }
            self.check_spare_space()?;
            self.read_or_fetch_chunk(
                missing.record.clone(),
                file,
                file_state.map_or(0, |it| it.chunks),
            )
            .await?;
        }
    }
}
