//! Stores sequences of consecutive items (*runs*) in pages.
//!
//! A database put costs about 3 us regardless of its size, and a block appends hundreds of leaves,
//! node hashes, outcomes and events. Consecutive items therefore share one value, a *page*, whose
//! key is the run's prefix and the index of the page's first item. Pages are immutable. To find an
//! item, take the last page that starts at or before the item's index: if pages start at 0, 40 and
//! 75, then item 50 is in the page that starts at 40.
//!
//! A page is a CBOR sequence (RFC 8742) of byte strings.

use minicbor::{Decoder, Encoder};

use crate::{
    engine::{Batch, Table, View},
    error::StorageError,
    keys,
};

/// Size at which a page is closed. A read must load and check a whole page (about 1 us per 2 KiB),
/// and each page written costs one put. At this size, both costs are negligible.
const PAGE_BYTES: usize = 2 * 1024;

/// An item with the prefix of its run and its index there.
pub(crate) struct Item {
    pub(crate) prefix: Vec<u8>,
    pub(crate) index: u64,
    pub(crate) bytes: Vec<u8>,
}

/// Appends `items` to the run `prefix`, from index `first` on.
pub(crate) fn put<T: AsRef<[u8]>>(
    batch: &mut Batch,
    table: Table,
    prefix: &[u8],
    first: u64,
    items: &[T],
) {
    let mut page = Vec::new();
    let mut page_first = first;
    for (index, item) in (first..).zip(items) {
        if page.len() >= PAGE_BYTES {
            batch.put(table, keys::page(prefix, page_first), &page);
            page.clear();
            page_first = index;
        }
        let is_encoded = Encoder::new(&mut page).bytes(item.as_ref()).is_ok();
        assert!(is_encoded, "encoding into a vector does not fail");
    }
    if !page.is_empty() {
        batch.put(table, keys::page(prefix, page_first), &page);
    }
}

/// The item at `index` of the run `prefix`.
pub(crate) fn get(
    view: &View,
    table: Table,
    prefix: &[u8],
    index: u64,
) -> Result<Option<Vec<u8>>, StorageError> {
    let Some((key, page)) = view.floor(table, &keys::page(prefix, index))? else {
        return Ok(None);
    };
    let (page_prefix, first) = parse_key(table, &key)?;
    if page_prefix != prefix {
        return Ok(None);
    }
    for (item_index, bytes) in (first..).zip(items(table, &key, &page)) {
        let bytes = bytes?;
        if item_index == index {
            return Ok(Some(bytes.to_vec()));
        }
    }
    Ok(None)
}

/// Returns up to `count` consecutive items of the run `prefix`, starting at `index`. Uses a single
/// seek, and is meant for a few items.
pub(crate) fn read_adjacent(
    view: &View,
    table: Table,
    prefix: &[u8],
    (index, count): (u64, u64),
) -> Result<Vec<Vec<u8>>, StorageError> {
    let index_range = index..index + count;
    let mut selected_items = Vec::new();
    for pair in view.descend(table, &keys::page(prefix, index_range.end - 1)) {
        let (key, page) = pair?;
        let (page_prefix, first) = parse_key(table, &key)?;
        if page_prefix != prefix {
            break;
        }
        for (index, bytes) in (first..index_range.end).zip(items(table, &key, &page)) {
            let bytes = bytes?;
            if index_range.contains(&index) {
                selected_items.push(Item { prefix: Vec::new(), index, bytes: bytes.to_vec() });
            }
        }
        if first <= index_range.start {
            break;
        }
    }
    selected_items.sort_unstable_by_key(|item| item.index);
    Ok(consecutive(selected_items, index).collect())
}

/// Returns up to `limit` items, starting at `from` (a run's prefix and an index). Continues through
/// later runs, up to the exclusive key `upper` or the end of the table.
pub(crate) fn read(
    view: &View,
    table: Table,
    from: (&[u8], u64),
    upper: Option<Vec<u8>>,
    limit: usize,
) -> Result<Vec<Item>, StorageError> {
    let (start_prefix, start_index) = from;
    let start = keys::page(start_prefix, start_index);
    // Start the scan at the page that holds the first requested item. That page may begin at an
    // earlier index.
    let lower = match view.floor(table, &start)? {
        Some((key, _)) if parse_key(table, &key)?.0 == start_prefix => key,
        _ => start,
    };
    let mut selected_items = Vec::new();
    for pair in view.scan(table, lower, upper) {
        let (key, page) = pair?;
        let (prefix, first) = parse_key(table, &key)?;
        for (index, bytes) in (first..).zip(items(table, &key, &page)) {
            if selected_items.len() == limit {
                return Ok(selected_items);
            }
            let bytes = bytes?;
            if prefix != start_prefix || index >= start_index {
                selected_items.push(Item { prefix: prefix.to_vec(), index, bytes: bytes.to_vec() });
            }
        }
    }
    Ok(selected_items)
}

/// Returns the consecutive items that start at `index`, up to the first gap.
pub(crate) fn consecutive(items: Vec<Item>, index: u64) -> impl Iterator<Item = Vec<u8>> {
    let is_next = |(expected_index, item): &(u64, Item)| item.index == *expected_index;
    (index..).zip(items).take_while(is_next).map(|(_, item)| item.bytes)
}

/// All items of a page.
pub(crate) fn decode(table: Table, key: &[u8], page: &[u8]) -> Result<Vec<Vec<u8>>, StorageError> {
    items(table, key, page).map(|item| item.map(<[u8]>::to_vec)).collect()
}

fn parse_key(table: Table, key: &[u8]) -> Result<(&[u8], u64), StorageError> {
    keys::parse_page(key)
        .ok_or_else(|| StorageError::corrupt(table.name(), key, "invalid page key"))
}

fn items<'a>(
    table: Table,
    key: &'a [u8],
    page: &'a [u8],
) -> impl Iterator<Item = Result<&'a [u8], StorageError>> {
    let mut decoder = Decoder::new(page);
    std::iter::from_fn(move || {
        (decoder.position() < page.len()).then(|| {
            decoder.bytes().map_err(|_| {
                // Skip the rest of the page, because the start of the next item is unknown.
                decoder.set_position(page.len());
                StorageError::corrupt(table.name(), key, "not a page of byte strings")
            })
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        engine::{Durability, Store},
        memory::MemoryDisk,
    };
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn every_item_is_found_at_its_index(
            sizes in prop::collection::vec(prop_oneof![0usize..40, 3000usize..9000], 0..40),
            append_lengths in prop::collection::vec(1usize..12, 1..8),
            limit in 1usize..30,
        ) {
            let all: Vec<Vec<u8>> =
                sizes.iter().enumerate().map(|(i, size)| vec![i as u8; *size]).collect();
            let store = Store::new(MemoryDisk::new());
            let mut batch = Batch::default();
            let mut first = 0;
            for length in append_lengths.iter().cycle().take_while(|_| !all.is_empty()) {
                if first == all.len() {
                    break;
                }
                let end = (first + length).min(all.len());
                put(&mut batch, Table::Leaves, &[7], first as u64, &all[first..end]);
                first = end;
            }
            put(&mut batch, Table::Leaves, &[9], 0, &[b"of another run"]);
            store.write(batch, Durability::Buffered).unwrap();
            let view = store.view();
            for index in 0..all.len() + 3 {
                let item = get(&view, Table::Leaves, &[7], index as u64).unwrap();
                prop_assert_eq!(item.as_ref(), all.get(index), "index {}", index);
                let from = (&[7][..], index as u64);
                let scanned = read(&view, Table::Leaves, from, Some(vec![8]), limit).unwrap();
                let expected = all.iter().skip(index).take(limit);
                prop_assert!(scanned.iter().map(|item| &item.bytes).eq(expected.clone()));
                let nearby = read_adjacent(&view, Table::Leaves, &[7], (index as u64, limit as u64)).unwrap();
                prop_assert!(nearby.iter().eq(expected));
                prop_assert!(scanned.iter().map(|item| item.index).eq((index as u64..).take(scanned.len())));
            }
            prop_assert!(get(&view, Table::Leaves, &[8], 0).unwrap().is_none());
        }
    }
}
