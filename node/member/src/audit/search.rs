//! Search in the audit trail. Each call reads a bounded part of it.

use std::{
    fmt,
    fs::File,
    io::{self, BufRead, BufReader, Read, Seek, SeekFrom},
    os::unix::fs::FileExt,
    path::Path,
    str::FromStr,
};

use precinto_protocol::aeo::normalize_number;
use serde_json::Value;

use super::{Entry, Kind, entry::MAX_LINE_BYTES, file_name, list_file_seqs};

/// Maximum number of lines scanned for one page. Scanning them takes a few hundred milliseconds.
const MAX_SCANNED_LINES: usize = 50_000;

/// A backward search reads this many bytes at a time, which is more than the longest line.
const WINDOW_BYTES: u64 = 4 * MAX_LINE_BYTES as u64;

/// The conditions of a search in the audit trail.
pub struct Search {
    /// The kind of entries to find.
    pub kind: Kind,
    /// The acting account; `None` for all accounts.
    pub account: Option<String>,
    /// Earliest time, inclusive, Unix time in milliseconds.
    pub from_ms: u64,
    /// Latest time, exclusive.
    pub to_ms: u64,
    /// Maximum number of entries on one page.
    pub limit: usize,
    /// Ids, lookup tags or authorizations (`member/number`). If the list is not empty, a line must
    /// mention one of them.
    pub subjects: Vec<String>,
}

/// A position in the trail: a file, identified by the number of its first line, and a byte offset.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct Position {
    first_seq: u64,
    offset: u64,
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.first_seq, self.offset)
    }
}

impl FromStr for Position {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Position, Self::Err> {
        let parts = text.split_once('-').filter(|_| !text.contains('+'));
        let parsed = parts.and_then(|(first_seq, offset)| {
            Some(Position { first_seq: first_seq.parse().ok()?, offset: offset.parse().ok()? })
        });
        parsed.ok_or("must be the `next` value of the previous page")
    }
}

/// A page of matching entries.
pub struct SearchPage {
    pub entries: Vec<Entry>,
    /// The position at which the next page starts; `None` at the end of the trail.
    pub next: Option<Position>,
}

impl Search {
    /// Searches from `position` on.
    ///
    /// # Errors
    /// If the files cannot be read.
    pub fn run(&self, directory: &Path, position: Position) -> io::Result<SearchPage> {
        let mut entries = Vec::new();
        let mut scanned_lines = 0;
        for first_seq in
            list_file_seqs(directory)?.into_iter().filter(|seq| *seq >= position.first_seq)
        {
            let mut cursor = Position { first_seq, offset: 0 };
            if first_seq == position.first_seq {
                cursor.offset = position.offset;
            }
            let mut file = BufReader::new(File::open(directory.join(file_name(first_seq)))?);
            file.seek(SeekFrom::Start(cursor.offset))?;
            let mut line = Vec::new();
            loop {
                line.clear();
                file.by_ref().take(MAX_LINE_BYTES as u64).read_until(b'\n', &mut line)?;
                // The file ends here, perhaps with a line that is still being written. A longer
                // text without a line feed is damage, and more lines can follow it.
                if line.last() != Some(&b'\n') && line.len() < MAX_LINE_BYTES {
                    break;
                }
                if entries.len() >= self.limit || scanned_lines >= MAX_SCANNED_LINES {
                    return Ok(SearchPage { entries, next: Some(cursor) });
                }
                scanned_lines += 1;
                cursor.offset += line.len() as u64;
                // A damaged line is skipped. Verification reports it.
                let entry = serde_json::from_slice::<Entry>(&line).ok();
                entries.extend(entry.filter(|entry| self.matches(entry)));
            }
        }
        Ok(SearchPage { entries, next: None })
    }

    /// Searches backwards from `position`, or from the end of the trail.
    ///
    /// # Errors
    /// If the files cannot be read.
    pub fn run_backwards(
        &self,
        directory: &Path,
        position: Option<Position>,
    ) -> io::Result<SearchPage> {
        let position = position.unwrap_or(Position { first_seq: u64::MAX, offset: u64::MAX });
        let mut entries = Vec::new();
        let mut scanned_lines = 0;
        for first_seq in
            list_file_seqs(directory)?.into_iter().rev().filter(|seq| *seq <= position.first_seq)
        {
            let file = File::open(directory.join(file_name(first_seq)))?;
            let mut cursor = Position { first_seq, offset: file.metadata()?.len() };
            if first_seq == position.first_seq {
                cursor.offset = cursor.offset.min(position.offset);
            }
            while cursor.offset > 0 {
                let start = cursor.offset.saturating_sub(WINDOW_BYTES);
                let mut window = vec![0; (cursor.offset - start) as usize];
                file.read_exact_at(&mut window, start)?;
                for line in window.split_inclusive(|byte| *byte == b'\n').rev() {
                    // The window may start in the middle of its first line. Leave that line to the
                    // next window, which contains all of it.
                    let starts_window = cursor.offset == start + line.len() as u64;
                    if starts_window && start > 0 && line.len() < window.len() {
                        break;
                    }
                    if entries.len() >= self.limit || scanned_lines >= MAX_SCANNED_LINES {
                        return Ok(SearchPage { entries, next: Some(cursor) });
                    }
                    scanned_lines += 1;
                    cursor.offset -= line.len() as u64;
                    // Skip a line that does not parse: it is damaged, or still being written.
                    let entry = serde_json::from_slice::<Entry>(line).ok();
                    entries.extend(entry.filter(|entry| self.matches(entry)));
                }
            }
        }
        Ok(SearchPage { entries, next: None })
    }

    /// Whether one of the subjects occurs anywhere in a request's parameters.
    fn mentions_subject(&self, params: &Value) -> bool {
        let is_subject = |text: &str| self.subjects.iter().any(|it| it == text);
        match params {
            Value::String(text) => text.split(',').any(is_subject),
            Value::Array(items) => items.iter().any(|value| self.mentions_subject(value)),
            Value::Object(fields) => {
                let number = params["number"].as_str().and_then(normalize_number);
                let authorization = params["member"].as_str().zip(number);
                authorization
                    .is_some_and(|(member, number)| is_subject(&format!("{member}/{number}")))
                    || fields.values().any(|value| self.mentions_subject(value))
            }
            _ => false,
        }
    }

    fn matches(&self, Entry { act, .. }: &Entry) -> bool {
        // `act` is the audited request, and `act.asked` holds its parameters.
        act.kind == self.kind
            && (self.from_ms..self.to_ms).contains(&act.time_ms)
            && self.account.as_ref().is_none_or(|account| *account == act.account)
            && (self.subjects.is_empty() || self.mentions_subject(&act.asked))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::audit::{Head, entry::tests::act};

    fn search(subjects: &[&str]) -> Search {
        let subjects = subjects.iter().map(|it| (*it).to_owned()).collect();
        Search {
            kind: Kind::Read,
            account: None,
            from_ms: 0,
            to_ms: u64::MAX,
            limit: 350,
            subjects,
        }
    }

    #[test]
    fn backward_pages_list_every_whole_line_once() {
        let directory = tempfile::tempdir().unwrap();
        let mut head = Head::EMPTY;
        let mut lines = |count: u64| -> Vec<u8> {
            (0..count).flat_map(|time_ms| head.append(&act("ana", time_ms))).collect()
        };
        // Damage that is longer than a window, and a line that is being written.
        let damage = [vec![b'x'; 2 * WINDOW_BYTES as usize], vec![b'\n']].concat();
        let older = [lines(300), damage, lines(200)].concat();
        let newer = [lines(500), b"{\"seq\":1001,".to_vec()].concat();
        assert!(newer.len() as u64 > 2 * WINDOW_BYTES);
        std::fs::write(directory.path().join(file_name(1)), older).unwrap();
        std::fs::write(directory.path().join(file_name(501)), newer).unwrap();
        let mut numbers = Vec::new();
        let mut position = None;
        for size in [350, 350, 300] {
            let page = search(&[]).run_backwards(directory.path(), position).unwrap();
            assert_eq!(page.entries.len(), size);
            numbers.extend(page.entries.iter().map(|it| it.seq));
            position = page.next;
        }
        assert_eq!((numbers, position), ((1..=1000).rev().collect::<Vec<u64>>(), None));
    }

    #[test]
    fn a_subject_is_found_in_each_way_that_routes_record_it() {
        let search = search(&["ab12", "uy-dna/UY-1"]);
        for (params, is_mentioned) in [
            (json!({ "id": "ab12" }), true),
            (json!({ "records": ["cd34", "ab12"] }), true),
            (json!({ "operator": "cd34,ab12" }), true),
            (json!({ "authorizations": ["uy-dna/UY-1"] }), true),
            (json!({ "member": "uy-dna", "number": "uy 1" }), true),
            (json!({ "member": "br-rfb", "number": "UY-1" }), false),
            (json!({ "id": "ab123", "authorizations": ["uy-dna/UY-10"] }), false),
        ] {
            assert_eq!(search.mentions_subject(&params), is_mentioned, "{params}");
        }
    }

    fn seqs(page: &SearchPage) -> Vec<u64> {
        page.entries.iter().map(|entry| entry.seq).collect()
    }

    #[test]
    fn a_forward_search_continues_after_damage_that_is_longer_than_a_line() {
        let directory = tempfile::tempdir().unwrap();
        let mut head = Head::EMPTY;
        let mut line = || head.append(&act("ana", 0));
        let text = [line(), vec![b'x'; 2 * MAX_LINE_BYTES], vec![b'\n'], line()].concat();
        std::fs::write(directory.path().join(file_name(1)), text).unwrap();
        let page = search(&[]).run(directory.path(), Position { first_seq: 1, offset: 0 }).unwrap();
        assert_eq!(seqs(&page), [1, 2]);
    }

    #[test]
    fn forward_pages_list_every_whole_line_once() {
        let directory = tempfile::tempdir().unwrap();
        let mut head = Head::EMPTY;
        let mut lines =
            |count| Vec::from_iter((0..count).flat_map(|_| head.append(&act("ana", 0))));
        let older = [lines(1), b"damage\n".to_vec(), lines(2)].concat();
        let mut newer = lines(5);
        // The last line is still being written.
        newer.pop();
        std::fs::write(directory.path().join(file_name(1)), older).unwrap();
        std::fs::write(directory.path().join(file_name(4)), newer).unwrap();
        let mut next = Some(Position::default());
        for expected in [&[1, 2][..], &[3, 4], &[5, 6], &[7]] {
            let position = next.unwrap().to_string().parse().unwrap();
            let page = Search { limit: 2, ..search(&[]) }.run(directory.path(), position).unwrap();
            assert_eq!(seqs(&page), expected);
            next = page.next;
        }
        assert_eq!(next, None);
    }

    #[test]
    fn a_page_ends_after_fifty_thousand_lines_without_a_match() {
        let directory = tempfile::tempdir().unwrap();
        std::fs::write(directory.path().join(file_name(1)), "\n".repeat(50_003)).unwrap();
        let forwards = search(&[]).run(directory.path(), Position::default()).unwrap();
        assert_eq!(forwards.next.unwrap().to_string(), "1-50000");
        let backwards = search(&[]).run_backwards(directory.path(), None).unwrap();
        assert_eq!(backwards.next.unwrap().to_string(), "1-3");
    }

    #[test]
    fn a_backward_search_finds_lines_of_the_greatest_length() {
        let directory = tempfile::tempdir().unwrap();
        let mut head = Head::EMPTY;
        let lines = Vec::from_iter((0..6).flat_map(|_| head.append(&act(&"a".repeat(16_000), 0))));
        std::fs::write(directory.path().join(file_name(1)), lines).unwrap();
        assert_eq!(
            seqs(&search(&[]).run_backwards(directory.path(), None).unwrap()),
            [6, 5, 4, 3, 2, 1]
        );
    }

    #[test]
    fn an_entry_must_meet_every_condition() {
        let entry =
            Entry { seq: 1, act: act("ana", 5), previous: String::new(), hash: String::new() };
        let exact =
            || Search { account: Some("ana".into()), from_ms: 5, to_ms: 6, ..search(&["ab"]) };
        assert!(exact().matches(&entry));
        for different in [
            Search { kind: Kind::Account, ..exact() },
            Search { account: Some("eva".into()), ..exact() },
            Search { from_ms: 6, to_ms: 7, ..exact() },
            Search { from_ms: 4, to_ms: 5, ..exact() },
            Search { subjects: vec!["cd".into()], ..exact() },
        ] {
            assert!(!different.matches(&entry));
        }
    }

    #[test]
    fn a_position_is_two_numbers_without_signs() {
        assert_eq!("3-40".parse(), Ok(Position { first_seq: 3, offset: 40 }));
        for invalid in ["", "3", "3-", "+3-40", "3-+40", "3--40", "a-b"] {
            assert!(invalid.parse::<Position>().is_err(), "{invalid}");
        }
    }
}
