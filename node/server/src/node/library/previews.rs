//! Rendering of previews, and the cache of thumbnails.

use std::{
    collections::VecDeque,
    panic::catch_unwind,
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use precinto_api::{NodeError, codes};
use precinto_exchange::CHUNK_BYTES;
use precinto_library::{MAX_FILE_BYTES, PreviewError, PreviewSize, preview};
use precinto_protocol::{agreements::RecordRef, hash::Hash, records::RecordId};
use tokio::time::timeout;

use super::Library;
use crate::node::{exchange::vault_error, owner};

/// Concurrent renders: each takes a core, and memory for the file and its pixels.
pub(super) const MAX_RENDERS: usize = 2;

/// Time for which a further render waits before it is refused.
const RENDER_WAIT: Duration = Duration::from_secs(30);

/// Widest preview that is cached, in pixels.
const MAX_THUMBNAIL_WIDTH: u32 = 512;

/// Number of cached thumbnails.
const MAX_THUMBNAILS: usize = 2_000;

/// Total size of the cached thumbnails, in bytes.
const MAX_CACHED_BYTES: usize = 32 * 1024 * 1024;

type Key = (RecordRef, Hash, PreviewSize);

/// Small previews, the most recently rendered first. They are never written to disk.
#[derive(Default)]
pub(super) struct Thumbnails(Mutex<VecDeque<(Key, Vec<u8>)>>);

impl Thumbnails {
    fn get(&self, key: &Key) -> Option<Vec<u8>> {
        self.lock().iter().find(|it| it.0 == *key).map(|it| it.1.clone())
    }

    fn insert(&self, key: Key, png: Vec<u8>) {
        let (mut cached, mut bytes) = (self.lock(), 0);
        cached.push_front((key, png));
        cached.truncate(MAX_THUMBNAILS);
        cached.retain(|(_, png)| {
            bytes += png.len();
            bytes <= MAX_CACHED_BYTES
        });
    }

    /// Drops the thumbnails of a record.
    pub(super) fn forget(&self, member: &str, id: RecordId) {
        self.lock().retain(|((record, ..), _)| record.id != id || record.owner != member);
    }

    fn lock(&self) -> MutexGuard<'_, VecDeque<(Key, Vec<u8>)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Library {
    /// Returns a preview. The cache has only files of scans that the member may use now.
    pub(super) async fn cached_preview(
        &self,
        record: RecordRef,
        file: Hash,
        size: PreviewSize,
    ) -> Result<Vec<u8>, NodeError> {
        self.exchange.check_caught_up().await?;
        if size.width > MAX_THUMBNAIL_WIDTH {
            return self.render(&record, file, size).await;
        }
        let key = (record, file, size);
        // The first chunk is subject to the same access rules as the preview.
        self.exchange.chunk(key.0.clone(), file, 0).await?;
        if let Some(png) = self.scans.latest().await?.0.thumbnails.get(&key) {
            return Ok(png);
        }
        let png = self.render(&key.0, file, size).await?;
        let (scans, _) = self.scans.latest().await?;
        if scans.catalogue.has(&key.0.owner, key.0.id) {
            scans.thumbnails.insert(key, png.clone());
        }
        Ok(png)
    }

    async fn render(
        &self,
        record: &RecordRef,
        file: Hash,
        size: PreviewSize,
    ) -> Result<Vec<u8>, NodeError> {
        let chunks = self.fetch(record, file).await?;
        let Ok(Ok(permit)) = timeout(RENDER_WAIT, self.renders.clone().acquire_owned()).await
        else {
            return Err(
                NodeError::new(codes::OVERLOADED, "too many concurrent previews").retryable()
            );
        };
        let mut content = Vec::new();
        for index in 0..chunks {
            content.extend(self.exchange.chunk(record.clone(), file, index).await?);
        }
        owner::blocking(move || {
            let _permit = permit;
            // A partner chose the file: a fault in a decoder must not end the node.
            let rendered = catch_unwind(|| preview(&content, size));
            rendered
                .map_err(|_| no_preview(&"the image decoder failed"))?
                .map_err(|it| no_preview(&it))
        })
        .await
    }

    /// Completes the file in the vault, so that a slow partner does not hold up other renders. Returns the
    /// number of chunks.
    async fn fetch(&self, record: &RecordRef, file: Hash) -> Result<u32, NodeError> {
        self.exchange.chunk(record.clone(), file, 0).await?;
        let exchange = self.exchange.clone();
        let state =
            owner::blocking(move || exchange.vault.file(&file)).await.map_err(vault_error)?;
        let state = state.ok_or_else(|| {
            NodeError::new(codes::UNKNOWN_FILE, format!("the file {file} was erased"))
        })?;
        if state.bytes > MAX_FILE_BYTES {
            return Err(no_preview(&PreviewError::TooLarge));
        }
        let chunks = state.bytes.div_ceil(CHUNK_BYTES as u64) as u32;
        for index in state.chunks..chunks {
            self.exchange.chunk(record.clone(), file, index).await?;
        }
        Ok(chunks)
    }
}

fn no_preview(cause: &dyn std::fmt::Display) -> NodeError {
    NodeError::new(codes::NO_PREVIEW, cause.to_string())
}
