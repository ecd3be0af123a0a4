//! Record search, using the vault's [`index`](super::index).
//! The index stores each search term as a keyed hash, called a *token*.

use precinto_protocol::{hash::Hash, records::RecordId};
use rocksdb::{DBIterator, Direction, IteratorMode, ReadOptions};

use super::{
    Entry, RECORDS, TERMS, Vault, VaultError,
    index::{self, IndexPosition, TOKEN_BYTES, record_term},
};

/// Maximum number of records in one page of results.
pub const MAX_PAGE_RECORDS: usize = 1000;

/// Maximum number of index rows that one search scans, which takes about a tenth of a second.
/// Without the limit, a rare combination of frequent terms would block a thread for a long time.
const MAX_SCANNED_ROWS: usize = 50_000;

/// A search query.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Search {
    /// Name of the record type.
    pub kind: String,
    /// A record matches only if it has all these terms. Put the rarest term first. An empty list
    /// matches all records.
    pub terms: Vec<String>,
    /// Earliest record time, inclusive, as Unix time in milliseconds.
    pub from_ms: u64,
    /// Latest record time, inclusive.
    pub until_ms: u64,
    /// Cursor: the search continues after this position.
    pub after: Option<IndexPosition>,
    /// Maximum number of results: 1 to [`MAX_PAGE_RECORDS`].
    pub limit: usize,
    /// Whether to return the oldest records first instead of the newest.
    pub oldest_first: bool,
}

/// A page of records, newest first unless the search reverses the order. It can include records
/// that are not on the ledger.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SearchPage {
    /// The commitments of the records.
    pub commitments: Vec<Hash>,
    /// Cursor for the next page; `None` if there are no more results.
    pub next: Option<IndexPosition>,
}

impl Vault {
    /// Returns the commitments of all stored versions of a record, including versions that never
    /// reached the ledger.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn versions(
        &self,
        kind: &str,
        member: &str,
        id: &RecordId,
    ) -> Result<Vec<Hash>, VaultError> {
        let token = self.index.token(kind, &record_term(member, id));
        let mut versions = Vec::new();
        for item in self.scan(&token, &token) {
            for commitment in self.commitments_at(index::position(&item?.0)?)? {
                // Skip other records that share the position: the caller might be about to erase
                // every version that this function returns.
                match self.get(&commitment) {
                    Ok(Some(entry)) if (&*entry.member, &entry.id) != (member, id) => {}
                    Ok(_) | Err(VaultError::Damaged(_)) => versions.push(commitment),
                    Err(error) => return Err(error),
                }
            }
        }
        Ok(versions)
    }

    /// Finds records by their terms and time.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn find(&self, search: &Search) -> Result<SearchPage, VaultError> {
        let mut commitments = Vec::new();
        let next = self.each_match(search, |position| {
            match self.commitments_at(position) {
                // Skip a position whose stored data is damaged, because its record cannot be
                // identified.
                Err(error) if error.is_damage() => {}
                result => commitments.extend(result?),
            }
            Ok(commitments.len())
        })?;
        Ok(SearchPage { commitments, next })
    }

    /// Like [`Vault::find`], but reads only the index. Returns the positions for
    /// [`Vault::entries_at`], and the position after which the search continues.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn positions(
        &self,
        search: &Search,
    ) -> Result<(Vec<IndexPosition>, Option<IndexPosition>), VaultError> {
        let mut positions = Vec::new();
        let next = self.each_match(search, |position| {
            positions.push(position);
            Ok(positions.len())
        })?;
        Ok((positions, next))
    }

    /// Like [`Vault::positions`], but uses `lookups` instead of [`Search::terms`]. Each lookup is a
    /// list of terms. A record matches if it has all the terms of at least one lookup.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn positions_of_any(
        &self,
        search: &Search,
        lookups: &[Vec<String>],
    ) -> Result<(Vec<IndexPosition>, Option<IndexPosition>), VaultError> {
        // `!` inverts the bits of a number, which reverses its sort order.
        let sort_key = |position: &IndexPosition| match search.oldest_first {
            true => (position.time_ms, !u64::from_be_bytes(position.commitment_prefix)),
            false => (!position.time_ms, u64::from_be_bytes(position.commitment_prefix)),
        };
        let mut positions = Vec::new();
        let mut stop_positions = Vec::new();
        for terms in lookups {
            let (matches, end) =
                self.positions(&Search { terms: terms.clone(), ..search.clone() })?;
            positions.extend(matches);
            stop_positions.extend(end);
        }
        positions.sort_unstable_by_key(sort_key);
        positions.dedup();
        // End the page at the result limit, or at the earliest position where a lookup stopped,
        // whichever comes first.
        stop_positions.extend(positions.get(search.limit.clamp(1, MAX_PAGE_RECORDS) - 1).copied());
        let next = stop_positions.into_iter().min_by_key(sort_key);
        positions.retain(|position| next.is_none_or(|end| sort_key(position) <= sort_key(&end)));
        Ok((positions, next))
    }

    /// Passes the matching positions to `visit`, which returns the number of results so far.
    /// Returns [`SearchPage::next`].
    fn each_match(
        &self,
        search: &Search,
        mut visit: impl FnMut(IndexPosition) -> Result<usize, VaultError>,
    ) -> Result<Option<IndexPosition>, VaultError> {
        let mut tokens: Vec<_> =
            search.terms.iter().map(|term| self.index.token(&search.kind, term)).collect();
        if tokens.is_empty() {
            // Every record is also indexed under the empty term.
            tokens.push(self.index.token(&search.kind, ""));
        }
        let (first_token, other_tokens) =
            tokens.split_first().expect("a search has at least one token");
        // A token's index rows are sorted newest first, so a backward scan starts with the oldest.
        let newest = IndexPosition { time_ms: search.until_ms, commitment_prefix: [0; 8] };
        let oldest = IndexPosition { time_ms: search.from_ms, commitment_prefix: [0xff; 8] };
        let rows = match (search.oldest_first, search.after) {
            (false, Some(after)) => self.scan(first_token, &index::key_after(first_token, &after)),
            (false, None) => self.scan(first_token, &index::key(first_token, &newest)),
            (true, Some(after)) => {
                self.scan_back(first_token, index::key(first_token, &after).to_vec())
            }
            (true, None) => self.scan_back(first_token, index::key_after(first_token, &oldest)),
        };
        for (step, item) in rows.enumerate() {
            let position = index::position(&item?.0)?;
            let is_past_end = match search.oldest_first {
                true => position.time_ms > search.until_ms,
                false => position.time_ms < search.from_ms,
            };
            if is_past_end {
                return Ok(None);
            }
            let mut has_all_terms = true;
            for token in other_tokens {
                let key = index::key(token, &position);
                has_all_terms =
                    has_all_terms && self.db.get_pinned_cf(self.table(TERMS), key)?.is_some();
            }
            let is_page_full =
                has_all_terms && visit(position)? >= search.limit.clamp(1, MAX_PAGE_RECORDS);
            if is_page_full || step + 1 >= MAX_SCANNED_ROWS {
                return Ok(Some(position));
            }
        }
        Ok(None)
    }

    /// Returns the commitments at a position: usually one, unless they collide as [`IndexPosition`]
    /// describes.
    pub(super) fn commitments_at(
        &self,
        IndexPosition { commitment_prefix, .. }: IndexPosition,
    ) -> Result<Vec<Hash>, VaultError> {
        let from = IteratorMode::From(&commitment_prefix, Direction::Forward);
        let mut commitments = Vec::new();
        for row in self.db.iterator_cf(self.table(RECORDS), from) {
            let (row_key, _) = row?;
            if !row_key.starts_with(&commitment_prefix) {
                break;
            }
            commitments.extend(row_key.first_chunk().copied().map(Hash));
        }
        Ok(commitments)
    }

    /// Returns all index keys of a record.
    pub(super) fn index_keys(&self, entry: &Entry) -> impl Iterator<Item = Vec<u8>> {
        self.index.keys(std::slice::from_ref(entry)).into_iter().map(Vec::from)
    }

    /// Iterates backwards over a token's index rows, from the last key that is smaller than
    /// `before`.
    fn scan_back(&self, token: &[u8; TOKEN_BYTES], before: Vec<u8>) -> DBIterator<'_> {
        let mut options = ReadOptions::default();
        options.set_iterate_lower_bound(token.to_vec());
        options.set_iterate_upper_bound(before);
        self.db.iterator_cf_opt(self.table(TERMS), options, IteratorMode::End)
    }

    /// Iterates over a token's index rows, starting at the key `from`.
    fn scan(&self, token: &[u8; TOKEN_BYTES], from: &[u8]) -> DBIterator<'_> {
        let mut options = ReadOptions::default();
        let last = IndexPosition { time_ms: 0, commitment_prefix: [0xff; 8] };
        options.set_iterate_upper_bound(index::key_after(token, &last));
        let mode = IteratorMode::From(from, Direction::Forward);
        self.db.iterator_cf_opt(self.table(TERMS), options, mode)
    }
}
