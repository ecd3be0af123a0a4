//! The library of the fake node.

use std::sync::Arc;

use precinto_library::{
    LabelTables, LibraryReport, PreviewSize, ScanFilter, ScanKey, ScanPage, ScanResults, ScanScore,
};
use precinto_ports::{LibraryPort, NodeError, PortFuture, StoredRecord};
use precinto_protocol::{agreements::RecordRef, hash::Hash, records::RecordId};

use crate::fake_records::FakeRecords;

type Joined = (StoredRecord, ScanResults, Option<ScanScore>);

/// An empty library: the cluster test `library` covers the real one.
impl LibraryPort for FakeRecords {
    fn scans(
        &self,
        _: Arc<LabelTables>,
        _: ScanFilter,
        _: Option<ScanKey>,
        _: usize,
    ) -> PortFuture<'_, ScanPage> {
        Box::pin(async { Ok(ScanPage::default()) })
    }

    fn report(&self, _: Arc<LabelTables>, _: u64) -> PortFuture<'_, LibraryReport> {
        Box::pin(async { Ok(LibraryReport::default()) })
    }

    fn join(&self, scans: Vec<StoredRecord>) -> PortFuture<'_, Vec<Joined>> {
        Box::pin(async {
            Ok(scans.into_iter().map(|it| (it, ScanResults::default(), None)).collect())
        })
    }

    fn store_scores(&self, _: Vec<(RecordId, ScanScore)>) -> PortFuture<'_, ()> {
        Box::pin(async { Ok(()) })
    }

    fn unmarked_scans(&self) -> Option<String> {
        None
    }

    fn preview(&self, _: RecordRef, _: Hash, _: PreviewSize) -> PortFuture<'_, Vec<u8>> {
        Box::pin(async {
            Err(NodeError::new(precinto_ports::codes::NO_PREVIEW, "the library is empty"))
        })
    }
}
