//! Prefix scans and cursor-based pagination.

use alloc::vec::Vec;

use precinto_protocol::{
    host::{MAX_SCAN_BYTES, MAX_SCAN_ITEMS},
    state::StateKey,
};

use crate::{Host, Key, RecordLogEntry, Result, bad_argument};

/// The key-value pairs that a scan found.
pub type Found = Vec<(Key, Vec<u8>)>;

/// Returns every entry under `prefix`. Use it only if the contract bounds the number of those
/// entries.
pub fn all(host: &dyn Host, prefix: &Key) -> Found {
    first_entries(host, prefix, None, usize::MAX)
}

/// Size of the first page requested from the host. Each requested item costs fuel, and most
/// prefixes have few items.
const FIRST_PAGE_ITEMS: usize = 8;

/// Returns the first `max` entries under `prefix` after the key `after`, reading as many host pages
/// as needed.
fn first_entries(host: &dyn Host, prefix: &Key, mut after: Option<Key>, max: usize) -> Found {
    let mut entries = Found::new();
    while entries.len() < max {
        let page_limit =
            entries.len().clamp(FIRST_PAGE_ITEMS, MAX_SCAN_ITEMS as usize).min(max - entries.len());
        let page = host.scan(prefix, after.as_ref(), page_limit as u32);
        let page_bytes: usize =
            page.iter().map(|(key, value)| key.as_bytes().len() + value.len()).sum();
        // A page can have fewer items than requested for two reasons: no more entries exist, or the
        // host ended the page at `MAX_SCAN_BYTES`. The second reason is impossible if the page's
        // size is well below that limit, so only such a page is known to be the last.
        let is_last =
            page.is_empty() || (page.len() < page_limit && page_bytes < MAX_SCAN_BYTES / 2);
        after = page.last().map(|(last, _)| last.clone());
        entries.extend(page);
        if is_last {
            break;
        }
    }
    entries
}

/// Returns at most `max` entries under `prefix` after the cursor `after`, and the cursor of the
/// next page, which is empty if this page is the last.
///
/// # Errors
/// [`crate::Rejection::BAD_ARGUMENTS`] if `after` is not a valid cursor for this prefix.
pub fn page(host: &dyn Host, prefix: &Key, after: &[u8], max: usize) -> Result<(Found, Vec<u8>)> {
    // Read one extra entry to find out whether there is a next page.
    let mut entries =
        first_entries(host, prefix, decode_cursor(prefix, after)?, max.saturating_add(1));
    let has_more = entries.len() > max;
    entries.truncate(max);
    let next = entries.last().filter(|_| has_more).map(|(key, _)| key.as_bytes().to_vec());
    Ok((entries, next.unwrap_or_default()))
}

/// Returns at most `max` entries of a record log, starting at index `from`; empty if `from` is at
/// or past the end.
pub fn log_page(host: &dyn Host, key: &Key, from: u64, max: u32) -> Vec<RecordLogEntry> {
    let end = host.log_len(key).min(from.saturating_add(u64::from(max)));
    (from..end).filter_map(|index| host.log_read(key, index)).collect()
}

/// Decodes a cursor to a key; `None` for the empty cursor.
fn decode_cursor(prefix: &Key, after: &[u8]) -> Result<Option<Key>> {
    if after.is_empty() {
        return Ok(None);
    }
    // Parse the cursor as a state key to validate its components. The contract id 0 is a
    // placeholder, which the conversion to `Key` drops.
    let key = StateKey::from_suffix(0, after).ok();
    let key = key.filter(|_| after.starts_with(prefix.as_bytes()));
    key.map(|key| Some(Key::from(&key)))
        .ok_or_else(|| bad_argument("after", "not a valid cursor for this list"))
}
