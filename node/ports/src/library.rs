//! The port for the X-ray library.

use std::sync::Arc;

use precinto_library::{
    LabelTables, LibraryReport, PreviewSize, ScanFilter, ScanKey, ScanPage, ScanResults, ScanScore,
};
use precinto_protocol::{agreements::RecordRef, hash::Hash, records::RecordId};

use crate::{StoredRecord, port::PortFuture};

/// The scans that the node's member may use now.
pub trait LibraryPort: Send + Sync + 'static {
    /// Returns up to `limit` matching scans, starting after the key `after`. `tables` maps the
    /// labels to their classes.
    fn scans(
        &self,
        tables: Arc<LabelTables>,
        filter: ScanFilter,
        after: Option<ScanKey>,
        limit: usize,
    ) -> PortFuture<'_, ScanPage>;

    /// Counts the scans. The report can list a label as a gap in the member's collection if the
    /// member owns fewer than `gap_threshold` images with that label.
    fn report(&self, tables: Arc<LabelTables>, gap_threshold: u64)
    -> PortFuture<'_, LibraryReport>;

    /// Returns each scan with the outcome of its join with the control results, and with its score.
    fn join(
        &self,
        scans: Vec<StoredRecord>,
    ) -> PortFuture<'_, Vec<(StoredRecord, ScanResults, Option<ScanScore>)>>;

    /// Stores scores of the member's own scans.
    fn store_scores(&self, scores: Vec<(RecordId, ScanScore)>) -> PortFuture<'_, ()>;

    /// Describes the obstacle, if the node cannot mark a scan that has an open finding.
    fn unmarked_scans(&self) -> Option<String>;

    /// Returns a PNG preview of a record's file, which the node fetches from the owner if
    /// necessary.
    fn preview(&self, record: RecordRef, file: Hash, size: PreviewSize) -> PortFuture<'_, Vec<u8>>;
}
