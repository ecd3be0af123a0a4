//! Scans a table in key order, and detects missing and surplus rows.

use std::{collections::VecDeque, iter::Peekable};

use super::{Findings, Problem};
use crate::{
    engine::{Row, Rows, Table, View},
    error::StorageError,
    keys, pages,
};

/// The result of looking for a row or item at its expected position.
pub(super) enum At<T> {
    /// The value was found.
    There(T),
    /// The value is damaged. `Check::Values` reports it.
    Unreadable,
    /// The value is missing.
    Absent,
}

/// An ascending scan of a table whose keys are heights or Raft indices. Rows that the caller does
/// not request are reported as surplus.
pub(super) struct Numbered<'a> {
    table: Table,
    rows: Peekable<Rows<'a>>,
}

impl<'a> Numbered<'a> {
    pub(super) fn new(view: &'a View, table: Table) -> Numbered<'a> {
        Numbered { table, rows: view.rows(table, Vec::new(), None).peekable() }
    }

    pub(super) fn at(
        &mut self,
        number: u64,
        found: &mut Findings,
    ) -> Result<At<Vec<u8>>, StorageError> {
        let key = keys::number(number);
        self.surplus_below(Some(&key), found)?;
        if !matches!(self.rows.peek(), Some(Ok(row)) if row.key == key) {
            return Ok(At::Absent);
        }
        match self.rows.next().transpose()? {
            Some(Row { body: Ok(body), .. }) => Ok(At::There(body)),
            _ => Ok(At::Unreadable),
        }
    }

    /// Reports all remaining rows as surplus.
    pub(super) fn finish(mut self, found: &mut Findings) -> Result<(), StorageError> {
        self.surplus_below(None, found)
    }

    fn surplus_below(
        &mut self,
        key: Option<&[u8]>,
        found: &mut Findings,
    ) -> Result<(), StorageError> {
        let below = |row: &Result<Row, StorageError>| match (row, key) {
            (Ok(row), Some(key)) => row.key.as_slice() < key,
            _ => true,
        };
        while let Some(row) = self.rows.next_if(below) {
            found.add(Problem::Surplus, self.table, &row?.key, "nothing refers to this item");
        }
        Ok(())
    }
}

/// An ascending scan of the items in a run of pages. Items that the caller does not request are
/// reported as surplus.
pub(super) struct Run<'a> {
    table: Table,
    rows: Rows<'a>,
    /// Items of the page being read, with their keys as if each were a page of its own.
    items: VecDeque<(Vec<u8>, Vec<u8>)>,
    /// Whether an unreadable page was skipped since the last item. An absent item may be in it.
    unreadable: bool,
    /// Number of items returned so far.
    pub(super) count: u64,
}

impl<'a> Run<'a> {
    /// Starts a scan of the keys that start with `prefix`.
    pub(super) fn new(view: &'a View, table: Table, prefix: &[u8]) -> Run<'a> {
        let rows = view.rows(table, prefix.to_vec(), keys::after_prefix(prefix));
        Run { table, rows, items: VecDeque::new(), unreadable: false, count: 0 }
    }

    /// The item at `index` of the run `prefix`.
    pub(super) fn at(
        &mut self,
        prefix: &[u8],
        index: u64,
        found: &mut Findings,
    ) -> Result<At<Vec<u8>>, StorageError> {
        let key = keys::page(prefix, index);
        while self.fill(found)? {
            match self.items.front() {
                Some((front, _)) if *front < key => self.drop_surplus(found),
                Some((front, _)) if *front == key => {
                    let (_, item) = self.items.pop_front().expect("it was just looked at");
                    self.unreadable = false;
                    self.count += 1;
                    return Ok(At::There(item));
                }
                _ => break,
            }
        }
        Ok(if self.unreadable { At::Unreadable } else { At::Absent })
    }

    /// Skips the items of `prefix`. Used when their expected number is unknown.
    pub(super) fn skip(&mut self, prefix: &[u8], found: &mut Findings) -> Result<(), StorageError> {
        while self.fill(found)? {
            match self.items.front() {
                Some((front, _)) if front.starts_with(prefix) => drop(self.items.pop_front()),
                Some((front, _)) if front.as_slice() < prefix => self.drop_surplus(found),
                _ => return Ok(()),
            }
        }
        Ok(())
    }

    /// Reports all remaining items as surplus.
    pub(super) fn finish(mut self, found: &mut Findings) -> Result<(), StorageError> {
        while self.fill(found)? {
            self.drop_surplus(found);
        }
        Ok(())
    }

    fn drop_surplus(&mut self, found: &mut Findings) {
        if let Some((key, _)) = self.items.pop_front() {
            self.unreadable = false;
            found.add(Problem::Surplus, self.table, &key, "nothing refers to this item");
        }
    }

    /// Reads pages until an item is available. Returns `false` at the end of the scan.
    fn fill(&mut self, found: &mut Findings) -> Result<bool, StorageError> {
        while self.items.is_empty() {
            let Some(row) = self.rows.next().transpose()? else { return Ok(false) };
            let Some((prefix, first)) = keys::parse_page(&row.key) else {
                found.add(Problem::BadKey, self.table, &row.key, "invalid page key");
                continue;
            };
            let page = row.body.map(|page| pages::decode(self.table, &row.key, &page));
            match page {
                Ok(Ok(items)) => {
                    let keys = (first..).map(|index| keys::page(prefix, index));
                    self.items.extend(keys.zip(items));
                }
                Ok(Err(_)) => {
                    found.add(Problem::Undecodable, self.table, &row.key, "not a page of items");
                    self.unreadable = true;
                }
                Err(_) => self.unreadable = true,
            }
        }
        Ok(true)
    }
}
