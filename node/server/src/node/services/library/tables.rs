//! Fetches partners' label tables as soon as an agreement shares them. The descriptions in these
//! tables determine which labels of different members count as the same label.

use std::sync::Arc;

use precinto_exchange::CHUNK_BYTES;
use precinto_import::tables::List;
use precinto_ports::NodeError;
use precinto_protocol::{agreements::RecordRef, hash::Hash};
use tokio::time::sleep;

use super::{RETRY_AFTER, UPDATE_INTERVAL};
use crate::node::{
    owner,
    services::{exchange::Exchange, ledger_state::LedgerState, records::tables::taxonomies},
};

/// Fetches the missing files for the life of the node.
pub(super) async fn follow(exchange: Arc<Exchange>) {
    loop {
        sleep(UPDATE_INTERVAL).await;
        let missing = owner::blocking({
            let exchange = exchange.clone();
            move || missing_files(&exchange)
        });
        let mut has_failed = false;
        for (record, file) in missing.await.unwrap_or_default() {
            if let Err(error) = fetch(&exchange, record, file).await {
                tracing::debug!(%error, %file, "failed to fetch a partner's table of labels");
                has_failed = true;
            }
        }
        if has_failed {
            sleep(RETRY_AFTER).await;
        }
    }
}

/// Returns the missing files that the member may read, each with the partner's record that shares
/// it.
fn missing_files(exchange: &Exchange) -> Result<Vec<(RecordRef, Hash)>, NodeError> {
    // A taxonomy is a label table.
    let versions = taxonomies(&LedgerState::newest(&exchange.ledger)?, &exchange.member)?;
    let needs_fetch = |file: &Hash| {
        let state = exchange.vault.file_state(file).ok().flatten();
        state.is_none_or(|it| !it.complete && it.bytes <= List::Labels.max_bytes())
    };
    let files = versions.iter().map(|it| it.edition.digest).filter(needs_fetch);
    Ok(files.filter_map(|file| Some((exchange.sharing_record(&file)?, file))).collect())
}

/// Fetches a file, unless its first chunk shows that it is too large for a table of labels.
async fn fetch(exchange: &Arc<Exchange>, record: RecordRef, file: Hash) -> Result<(), NodeError> {
    for index in 0..=(List::Labels.max_bytes() / CHUNK_BYTES as u64) as u32 {
        exchange.read_or_fetch_chunk(record.clone(), file, index).await?;
        let state = exchange.vault.file_state(&file).ok().flatten();
        if state.is_none_or(|it| it.complete || it.bytes > List::Labels.max_bytes()) {
            break;
        }
    }
    Ok(())
}
