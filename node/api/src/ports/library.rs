//! The port for the X-ray library.

use precinto_library::{LibraryReport, PreviewSize, ScanFilter, ScanKey, ScanPage};
use precinto_protocol::{agreements::RecordRef, hash::Hash};

use crate::ports::port::PortFuture;

/// The scans that the node's member may use now.
pub trait LibraryPort: Send + Sync + 'static {
    /// Returns up to `limit` matching scans that follow `after`.
    fn scans(
        &self,
        filter: ScanFilter,
        after: Option<ScanKey>,
        limit: usize,
    ) -> PortFuture<'_, ScanPage>;

    /// Counts the scans. A label with fewer than `few` own images can be a gap.
    fn report(&self, few: u64) -> PortFuture<'_, LibraryReport>;

    /// Returns a PNG preview of a record's file, which the node fetches from the owner if necessary.
    fn preview(&self, record: RecordRef, file: Hash, size: PreviewSize) -> PortFuture<'_, Vec<u8>>;
}
