//! Reads a published table version for a caller: fetches its file, checks access, and decodes it.

use std::sync::Arc;

use precinto_decoder::Job;
use precinto_exchange::CHUNK_BYTES;
use precinto_import::tables::PlaceNames;
use precinto_ports::{NodeError, ReadContext, RecordsPort, codes};
use precinto_protocol::{aeo::Date, tables::TableVersion};
use serde::de::DeserializeOwned;

use super::{RecordService, internal, tables};
use crate::{
    node::health::clock::wall_clock_ms,
    table_cache::{Cache, PLACE_NAMES, ReadContents, ReadPlaceNames},
};

/// Maximum size of a file that is decoded. The tables against which records are validated have the
/// same limit.
const MAX_FILE_BYTES: u64 = 64 << 20;

impl RecordService {
    /// Returns the names in the member's table of places. An unreadable table has no names.
    pub(super) async fn read_place_names(
        &self,
        reader: ReadContext,
    ) -> Result<Arc<PlaceNames>, NodeError> {
        let versions = self.blocking(|it| {
            tables::applicable_versions(&it.ledger()?, &it.exchange.member, "places")
        });
        let today = Date::of_ms(wall_clock_ms());
        let in_force = versions.await?.into_iter().find(|it| it.edition.effective <= today);
        let Some(version) = in_force else { return Ok(Arc::default()) };
        let table =
            ReadContents { name: version.name.clone(), source: version.edition.source.clone() };
        match self.decode_table(reader, &version, &PLACE_NAMES, ReadPlaceNames(table)).await {
            // Another attempt, or another node, may find the names.
            Err(error) if error.retryable || error.code == codes::FILE_NOT_HERE => Err(error),
            Err(error) => {
                tracing::warn!(%error, "failed to read the names in the table of places");
                Ok(Arc::default())
            }
            names => names,
        }
    }

    /// Runs a decoding job on a version's file, or returns the cached result. Every call checks and
    /// reports the access.
    pub(super) async fn decode_table<J, T>(
        &self,
        reader: ReadContext,
        version: &TableVersion,
        cache: &'static Cache<J, T>,
        job: J,
    ) -> Result<Arc<T>, NodeError>
    where
        J: Job + Clone + PartialEq + Sync,
        T: DeserializeOwned + Send + Sync + 'static,
    {
        let file = version.edition.digest;
        let mut chunk_index = 0;
        // Always read the first chunk, because that read performs the access check.
        for _ in 0..=MAX_FILE_BYTES / CHUNK_BYTES as u64 {
            self.published_chunk(reader.clone(), file, version.published_ms, chunk_index).await?;
            let Some(state) = self.file_state(file).await? else { break };
            if state.bytes > MAX_FILE_BYTES {
                let message = format!("the table's file exceeds {} MiB", MAX_FILE_BYTES >> 20);
                let hint = Some("Download the table's file instead.".into());
                return Err(NodeError { hint, ..NodeError::new(codes::TOO_MANY_ITEMS, message) });
            }
            if state.complete {
                let read_content = self.blocking(move |inner| {
                    let content = tables::read_vault_file(&inner.exchange.vault, &file)
                        .map_err(|it| internal(&it))?;
                    // Check the size: the file may have been erased while this call waited for a
                    // decoder.
                    if content.len() as u64 == state.bytes {
                        Ok(content)
                    } else {
                        Err(incomplete_file_error())
                    }
                });
                return cache.get_or_decode((file, job), read_content).await;
            }
            chunk_index = state.chunks;
        }
        Err(incomplete_file_error())
    }
}

fn incomplete_file_error() -> NodeError {
    NodeError::new(codes::FILE_NOT_HERE, "this node lacks a part of the table's file").retryable()
}
