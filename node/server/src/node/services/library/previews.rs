//! Rendering of previews, and the cache of thumbnails.

use std::{collections::VecDeque, sync::Arc, sync::atomic::Ordering, time::Duration};

use parking_lot::Mutex;
use precinto_exchange::CHUNK_BYTES;
use precinto_library::{MAX_FILE_BYTES, PreviewError, PreviewSize};
use precinto_ports::{NodeError, codes};
use precinto_protocol::{agreements::RecordRef, hash::Hash, records::RecordId};
use precinto_records::RecordType::{ControlResult, ReferenceData};
use serde_json::Value;
use tokio::time::{sleep, timeout};

use super::Library;
use crate::{
    decoding::{Picture, render_preview},
    node::{owner, services::exchange::vault_error},
};

/// Maximum number of concurrent renders. Each takes a core, and memory for the file and its pixels.
pub(super) const MAX_RENDERS: usize = 2;

/// Maximum time that a render waits for its turn before it is refused.
const RENDER_WAIT: Duration = Duration::from_secs(30);

/// Widest preview that is cached, in pixels.
const MAX_THUMBNAIL_WIDTH: u32 = 512;

/// Maximum number of cached thumbnails.
const MAX_THUMBNAILS: usize = 2_000;

/// Maximum total size of the cached thumbnails, in bytes.
const MAX_CACHED_BYTES: usize = 32 * 1024 * 1024;

/// The size that the explorer's gallery requests.
const GALLERY_SIZE: PreviewSize = PreviewSize { width: 320, keeps_16_bits: false };

/// Thumbnails are rendered in advance for this many of the newest scans: two pages of the gallery.
const PRERENDERED_SCANS: usize = 100;

/// Interval at which the node looks for thumbnails to render in advance.
const PRERENDER_INTERVAL: Duration = Duration::from_secs(5);

#[derive(PartialEq)]
struct ThumbnailKey {
    record: RecordRef,
    file: Hash,
    size: PreviewSize,
}

/// A cache of small previews, the most recently rendered first. They are never written to disk. An
/// empty preview marks a failed background render, so that the background task does not retry it.
#[derive(Default)]
pub(super) struct Thumbnails(Mutex<VecDeque<(ThumbnailKey, Vec<u8>)>>);

impl Thumbnails {
    fn get(&self, key: &ThumbnailKey) -> Option<Vec<u8>> {
        self.0.lock().iter().find(|(cached_key, _)| cached_key == key).map(|(_, png)| png.clone())
    }

    fn insert(&self, key: ThumbnailKey, png: Vec<u8>) {
        let mut cached = self.0.lock();
        let mut bytes = 0;
        cached.retain(|(cached_key, _)| *cached_key != key);
        cached.push_front((key, png));
        cached.truncate(MAX_THUMBNAILS);
        cached.retain(|(_, png)| {
            bytes += png.len();
            bytes <= MAX_CACHED_BYTES
        });
    }

    /// Drops the thumbnails of a record.
    pub(super) fn forget(&self, member: &str, id: RecordId) {
        self.0.lock().retain(|(key, _)| key.record.id != id || key.record.owner != member);
    }
}

impl Library {
    /// Returns a preview, from the cache if possible. Only previews of scans that the member may
    /// currently use are cached.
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
        let key = ThumbnailKey { record, file, size };
        // Read the first chunk as an access check: it has the same access rules as the preview.
        self.exchange.read_or_fetch_chunk(key.record.clone(), file, 0).await?;
        let cached = self.scans.latest().await?.0.thumbnails.get(&key);
        if let Some(png) = cached.filter(|it| !it.is_empty()) {
            return Ok(png);
        }
        let png = self.render(&key.record, file, size).await?;
        self.cache_thumbnail(key, png.clone()).await?;
        Ok(png)
    }

    async fn cache_thumbnail(&self, key: ThumbnailKey, png: Vec<u8>) -> Result<(), NodeError> {
        let (scans, _) = self.scans.latest().await?;
        if scans.catalogue.has(&key.record.owner, key.record.id) {
            scans.thumbnails.insert(key, png);
        }
        Ok(())
    }

    /// Renders the thumbnails of the newest scans in advance, one at a time, once the library is in
    /// use.
    pub(super) async fn prerender_thumbnails(self: Arc<Self>) {
        loop {
            sleep(PRERENDER_INTERVAL).await;
            if self.is_listed.load(Ordering::Relaxed)
                && let Err(error) = self.prerender_newest().await
            {
                tracing::debug!(%error, "failed to render thumbnails in advance");
            }
        }
    }

    /// Renders the missing thumbnails of the newest scans. Uses only files that the node already
    /// has, because a partner would take a request for a file as a sign that a user wants to see
    /// the scan.
    async fn prerender_newest(&self) -> Result<(), NodeError> {
        let (scans, _) = self.scans.latest().await?;
        let exchange = self.exchange.clone();
        let missing = owner::blocking(move || {
            let keys =
                scans.catalogue.scans().take(PRERENDERED_SCANS).filter_map(|(scan, outline)| {
                    let file = outline
                        .cover
                        .as_ref()
                        .filter(|it| it.has_preview())?
                        .sha256
                        .parse()
                        .ok()?;
                    Some(ThumbnailKey {
                        record: RecordRef {
                            owner: scan.member.clone(),
                            record_type: ReferenceData,
                            id: scan.id,
                        },
                        file,
                        size: GALLERY_SIZE,
                    })
                });
            let is_stored = |file: &Hash| {
                exchange
                    .vault
                    .file_state(file)
                    .is_ok_and(|state| state.is_some_and(|it| it.complete))
            };
            Vec::from_iter(
                keys.filter(|key| scans.thumbnails.get(key).is_none() && is_stored(&key.file)),
            )
        });
        for key in missing.await {
            // Ignore a failure here. A reader who requests the preview gets the error.
            let png = self.render(&key.record, key.file, GALLERY_SIZE).await.unwrap_or_default();
            self.cache_thumbnail(key, png).await?;
        }
        Ok(())
    }

    async fn render(
        &self,
        record: &RecordRef,
        file: Hash,
        size: PreviewSize,
    ) -> Result<Vec<u8>, NodeError> {
        let chunk_count = self.fetch_file(record, file).await?;
        let Ok(Ok(_permit)) =
            timeout(RENDER_WAIT, self.render_permits.clone().acquire_owned()).await
        else {
            return Err(
                NodeError::new(codes::OVERLOADED, "too many concurrent previews").retryable()
            );
        };
        let mut content = Vec::new();
        for index in 0..chunk_count {
            content.extend(self.exchange.read_or_fetch_chunk(record.clone(), file, index).await?);
        }
        let picture = match record.record_type {
            ControlResult => Picture::Photo,
            _ => Picture::Scan(self.bit_depth(record, file).await?),
        };
        render_preview(content, size, picture).await
    }

    /// Returns the bit depth that a record states for a file; `None` if an agreement withholds the
    /// field.
    async fn bit_depth(&self, record: &RecordRef, file: Hash) -> Result<Option<u8>, NodeError> {
        let exchange = self.exchange.clone();
        let record = record.clone();
        owner::blocking(move || {
            let entry = exchange.entry_with_file(&record, file)?;
            let document: Value = serde_json::from_str(&entry.text).unwrap_or_default();
            let mut images = document["images"].as_array().into_iter().flatten();
            let image = images.find(|it| it["sha256"] == file.to_hex());
            Ok(image.and_then(|it| it["bit_depth"].as_u64()?.try_into().ok()))
        })
        .await
    }

    /// Fetches the rest of the file into the vault before a render starts, so that a slow partner
    /// does not hold up other renders. Returns the number of chunks.
    async fn fetch_file(&self, record: &RecordRef, file: Hash) -> Result<u32, NodeError> {
        self.exchange.read_or_fetch_chunk(record.clone(), file, 0).await?;
        let exchange = self.exchange.clone();
        let state =
            owner::blocking(move || exchange.vault.file_state(&file)).await.map_err(vault_error)?;
        let state = state.ok_or_else(|| {
            NodeError::new(codes::UNKNOWN_FILE, format!("the file {file} was erased"))
        })?;
        if state.bytes > MAX_FILE_BYTES {
            return Err(NodeError::new(codes::NO_PREVIEW, PreviewError::TooLarge.to_string()));
        }
        let chunk_count = state.bytes.div_ceil(CHUNK_BYTES as u64) as u32;
        for index in state.chunks..chunk_count {
            self.exchange.read_or_fetch_chunk(record.clone(), file, index).await?;
        }
        Ok(chunk_count)
    }
}
