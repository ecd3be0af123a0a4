//! Scans a table in key order, and detects missing and surplus rows.
//!
//! [`Findings`] collects the storage problems that the scans detect.

use std::{collections::VecDeque, iter::Peekable};

use super::{Findings, Problem};
use crate::{
    engine::{Row, Rows, Table, View},
    error::StorageError,
    keys, pages,
};

/// The result of looking for a row or item at its expected position.
pub(super) enum Lookup<T> {
    /// The value was found.
    Present(T),
    /// The value is damaged. `Check::Values` reports it.
    Unreadable,
    /// The value is missing.
    Absent,
}

/// An ascending scan of a table whose keys are heights or Raft indices. The caller requests each
/// row that should exist. Any other row is reported as surplus.
pub(super) struct NumberedScan<'a> {
    table: Table,
    rows: Peekable<Rows<'a>>,
}

impl<'a> NumberedScan<'a> {
    pub(super) fn new(view: &'a View, table: Table) -> NumberedScan<'a> {
        NumberedScan { table, rows: view.rows(table, Vec::new(), None).peekable() }
    }

    /// Advances to the row whose key is `number`, and returns its value.
    pub(super) fn advance_to(
        &mut self,
        number: u64,
        findings: &mut Findings,
    ) -> Result<Lookup<Vec<u8>>, StorageError> {
        let key = keys::number(number);
        self.report_surplus_below(Some(&key), findings)?;
        if !matches!(self.rows.peek(), Some(Ok(row)) if row.key == key) {
            return Ok(Lookup::Absent);
        }
        match self.rows.next().transpose()? {
            Some(Row { body: Ok(body), .. }) => Ok(Lookup::Present(body)),
            _ => Ok(Lookup::Unreadable),
        }
    }

    /// Reports all remaining rows as surplus.
    pub(super) fn finish(mut self, findings: &mut Findings) -> Result<(), StorageError> {
        self.report_surplus_below(None, findings)
    }

    fn report_surplus_below(
        &mut self,
        key: Option<&[u8]>,
        findings: &mut Findings,
    ) -> Result<(), StorageError> {
        let is_below_key = |row: &Result<Row, StorageError>| match (row, key) {
            (Ok(row), Some(key)) => row.key.as_slice() < key,
            _ => true,
        };
        while let Some(row) = self.rows.next_if(is_below_key) {
            findings.add(Problem::Surplus, self.table, &row?.key, "nothing refers to this item");
        }
        Ok(())
    }
}

/// An ascending scan of a paged table. A *page* is a row that holds several consecutive items. The
/// caller requests each item that should exist. Any other item is reported as surplus.
pub(super) struct PageScan<'a> {
    table: Table,
    rows: Rows<'a>,
    /// The remaining items of the current page. Each is paired with a key that consists of the
    /// page's prefix and the item's index.
    items: VecDeque<(Vec<u8>, Vec<u8>)>,
    /// Whether an unreadable page was skipped since the last item. If so, an item that seems to be
    /// missing may be in that page.
    skipped_unreadable_page: bool,
    /// Number of items returned so far.
    pub(super) count: u64,
}

impl<'a> PageScan<'a> {
    /// Starts a scan of the keys that start with `prefix`.
    pub(super) fn new(view: &'a View, table: Table, prefix: &[u8]) -> PageScan<'a> {
        let rows = view.rows(table, prefix.to_vec(), keys::after_prefix(prefix));
        PageScan { table, rows, items: VecDeque::new(), skipped_unreadable_page: false, count: 0 }
    }

    /// Advances to the item with this `prefix` and `index`, and returns it.
    pub(super) fn advance_to(
        &mut self,
        prefix: &[u8],
        index: u64,
        findings: &mut Findings,
    ) -> Result<Lookup<Vec<u8>>, StorageError> {
        let key = keys::page(prefix, index);
        while self.load_items(findings)? {
            match self.items.front() {
                Some((next_key, _)) if *next_key < key => self.drop_surplus(findings),
                Some((next_key, _)) if *next_key == key => {
                    let (_, item) = self.items.pop_front().expect("`front` returned an item");
                    self.skipped_unreadable_page = false;
                    self.count += 1;
                    return Ok(Lookup::Present(item));
                }
                _ => break,
            }
        }
        Ok(if self.skipped_unreadable_page { Lookup::Unreadable } else { Lookup::Absent })
    }

    /// Skips all items with this `prefix`. Used when the caller does not know how many to expect.
    pub(super) fn skip(
        &mut self,
        prefix: &[u8],
        findings: &mut Findings,
    ) -> Result<(), StorageError> {
        while self.load_items(findings)? {
            match self.items.front() {
                Some((next_key, _)) if next_key.starts_with(prefix) => drop(self.items.pop_front()),
                Some((next_key, _)) if next_key.as_slice() < prefix => self.drop_surplus(findings),
                _ => return Ok(()),
            }
        }
        Ok(())
    }

    /// Reports all remaining items as surplus.
    pub(super) fn finish(mut self, findings: &mut Findings) -> Result<(), StorageError> {
        while self.load_items(findings)? {
            self.drop_surplus(findings);
        }
        Ok(())
    }

    fn drop_surplus(&mut self, findings: &mut Findings) {
        if let Some((key, _)) = self.items.pop_front() {
            self.skipped_unreadable_page = false;
            findings.add(Problem::Surplus, self.table, &key, "nothing refers to this item");
        }
    }

    /// Reads pages until an item is available. Returns `false` at the end of the scan.
    fn load_items(&mut self, findings: &mut Findings) -> Result<bool, StorageError> {
        while self.items.is_empty() {
            let Some(row) = self.rows.next().transpose()? else { return Ok(false) };
            let Some((prefix, first_index)) = keys::parse_page(&row.key) else {
                findings.add(Problem::BadKey, self.table, &row.key, "invalid page key");
                continue;
            };
            let page = row.body.map(|page| pages::decode(self.table, &row.key, &page));
            match page {
                Ok(Ok(items)) => {
                    let keys = (first_index..).map(|index| keys::page(prefix, index));
                    self.items.extend(keys.zip(items));
                }
                Ok(Err(_)) => {
                    findings.add(Problem::Undecodable, self.table, &row.key, "not a page of items");
                    self.skipped_unreadable_page = true;
                }
                // The row is damaged. `Check::Values` reports it, so it is not reported here.
                Err(_) => self.skipped_unreadable_page = true,
            }
        }
        Ok(true)
    }
}
