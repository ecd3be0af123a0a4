//! Unfiled uploads: files that no record, proposed record or published table refers to. No
//! withdrawal can erase them, so they expire.

use std::{sync::Arc, time::Duration};

use precinto_ports::{NodeError, Upload, codes};
use precinto_protocol::{aeo::DAY_MS, hash::Hash};
use tokio::time::sleep;

use super::{Exchange, vault_error};
use crate::node::{health::clock::wall_clock_ms, owner, services::ledger_state::LedgerState};

/// Retention period of an unfiled upload, in milliseconds.
const RETENTION_MS: u64 = 7 * DAY_MS;

/// Interval at which expired uploads are erased.
const SWEEP_INTERVAL_MS: u64 = 60 * 60 * 1000;

/// Interval at which the node checks whether expired uploads should be erased now.
const POLL_INTERVAL: Duration = Duration::from_secs(2);

/// Maximum number of uploads that a sweep holds in memory.
const PAGE_SIZE: usize = 1000;

impl Exchange {
    /// Returns up to `limit` unfiled uploads in digest order, starting after the digest `after`.
    pub(in crate::node) fn uploads(
        &self,
        after: Option<Hash>,
        limit: usize,
    ) -> Result<Vec<Upload>, NodeError> {
        let ledger = LedgerState::newest(&self.ledger)?;
        let mut uploads = Vec::new();
        // `enable_upload_expiry` stores the time of its first call, and always returns it. For a
        // file that was uploaded before that time, the retention period starts at that time instead
        // of at the upload.
        let expiry_enabled_ms =
            self.vault.enable_upload_expiry(wall_clock_ms()).map_err(vault_error)?;
        for file in self.vault.unreferenced_files(after) {
            let sha256 = file.map_err(vault_error)?;
            if !ledger.is_published(&sha256)?
                && let Some(state) = self.vault.file_state(&sha256).map_err(vault_error)?
            {
                let uploaded_ms = self.vault.uploaded_ms(&sha256);
                let expires_ms = uploaded_ms.max(expiry_enabled_ms) + RETENTION_MS;
                uploads.push(Upload {
                    sha256,
                    bytes: state.bytes,
                    complete: state.complete,
                    uploaded_ms,
                    expires_ms,
                });
            }
            if uploads.len() == limit {
                break;
            }
        }
        Ok(uploads)
    }

    /// Erases an unfiled upload.
    pub(in crate::node) fn remove_upload(&self, file: &Hash) -> Result<(), NodeError> {
        if LedgerState::newest(&self.ledger)?.is_published(file)?
            || !self.vault.remove_file_if_unreferenced(file).map_err(vault_error)?
        {
            let hint = "`precinto record uploads` lists the unfiled uploads. The file of a record is erased with that record.";
            let error = NodeError::new(
                codes::UNKNOWN_FILE,
                format!("this node has no unfiled upload {file}"),
            );
            return Err(NodeError { hint: Some(hint.into()), ..error });
        }
        tracing::info!("erased an upload that no record names");
        Ok(())
    }

    /// Erases expired uploads, for the life of the node.
    pub(in crate::node) async fn expire_uploads(self: Arc<Self>) {
        let mut last_sweep_ms = 0;
        loop {
            sleep(POLL_INTERVAL).await;
            // Erase nothing until the vault has all of the member's records and the ledger is up to
            // date. Before that, an upload may belong to a record or a table that this node does
            // not know yet.
            let is_recovered = self.recovery.borrow().as_ref().is_some_and(|it| it.missing == 0);
            if is_recovered
                && wall_clock_ms().abs_diff(last_sweep_ms) > SWEEP_INTERVAL_MS
                && self.leader_confirms_up_to_date().await
            {
                last_sweep_ms = wall_clock_ms();
                let this = self.clone();
                if let Err(error) = owner::blocking(move || this.erase_expired_uploads()).await {
                    tracing::error!(%error, "failed to erase expired uploads");
                }
            }
        }
    }

    fn erase_expired_uploads(&self) -> Result<(), NodeError> {
        let mut after = None;
        loop {
            let page = self.uploads(after, PAGE_SIZE)?;
            let Some(last) = page.last() else { return Ok(()) };
            after = Some(last.sha256);
            for upload in page.iter().filter(|it| it.expires_ms <= wall_clock_ms()) {
                match self.remove_upload(&upload.sha256) {
                    // A record or a table has started to refer to the upload in the meantime.
                    Err(error) if error.code == codes::UNKNOWN_FILE => {}
                    result => result?,
                }
            }
        }
    }
}
