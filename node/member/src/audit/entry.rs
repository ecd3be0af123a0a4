//! An entry of the audit trail, and the hash chain that links the entries.

use std::{
    collections::BTreeSet,
    io::{BufRead, Read},
};

use precinto_protocol::{
    hash::{Hash, tagged},
    identity::Role,
};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

use super::Gap;
use crate::accounts::role_names;

/// Longest line, in bytes. Request parameters are truncated, so real lines are far shorter.
pub(super) const MAX_LINE_BYTES: usize = 16 * 1024;

/// The start of the last JSON field of every line. That field holds the hash of the line's
/// preceding bytes.
const HASH_FIELD: &str = ",\"hash\":\"";
/// Length of the hash field, including the hash and the closing brace of the line.
const HASH_FIELD_BYTES: usize = HASH_FIELD.len() + 64 + "\"}".len();

/// Kind of action that an audit trail entry records.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    /// Somebody read records.
    Read,
    /// Somebody logged in or out, or changed an account or a saved mapping.
    Account,
}

/// An audited action and the account that performed it.
#[serde_with::skip_serializing_none]
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Act {
    /// Time of the action by the node's clock, Unix time in milliseconds.
    pub time_ms: u64,
    /// Id of the request, as in the `x-request-id` response header.
    pub request: String,
    /// Kind of action.
    pub kind: Kind,
    /// Name of the account.
    pub account: String,
    /// Roles with which the account was used.
    #[serde(with = "role_names")]
    #[schema(value_type = Vec<String>)]
    pub roles: BTreeSet<Role>,
    /// HTTP method and path template. The first entry of a restored node has the route `restore`
    /// and no account.
    #[schema(example = "GET /v1/aeo/operators/{scheme}/{identifier}")]
    pub route: String,
    /// Parameters of the request. Operators appear by lookup tag, never by identifier. A search for
    /// text appears as the ids of its matches.
    #[schema(value_type = Object)]
    pub asked: Value,
    /// Height of the state that was read.
    #[serde(default)]
    pub height: Option<u64>,
    /// Number of recoveries before that state; absent before the first.
    #[serde(default)]
    pub epoch: Option<u32>,
    /// Number of records in the response; absent if the records are not counted.
    #[serde(default)]
    pub results: Option<u64>,
}

/// An entry (one line) of the audit trail.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Entry {
    /// Sequence number of the entry, starting at 1 and continuing across all files.
    pub seq: u64,
    /// The action and the account that performed it.
    #[serde(flatten)]
    pub act: Act,
    /// `hash` of the previous entry; all zeros in the first entry.
    pub previous: String,
    /// Hash of this entry: SHA-256(tag "precinto/audit-line", the line's bytes before `,"hash"`).
    pub hash: String,
}

/// The end of the hash chain, to which the next line links.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Head {
    /// Number of the last line; 0 if there is none.
    pub seq: u64,
    /// Hash of the last line; zeros if there is none.
    pub hash: Hash,
}

impl Head {
    /// The head of a trail that has no lines.
    pub const EMPTY: Head = Head { seq: 0, hash: Hash::ZERO };

    /// Encodes `act` as the next line, with its line feed, and advances the head to that line.
    pub(super) fn append(&mut self, act: &Act) -> Vec<u8> {
        #[derive(Serialize)]
        struct Unhashed<'a> {
            seq: u64,
            #[serde(flatten)]
            act: &'a Act,
            previous: String,
        }
        let seq = self.seq + 1;
        let line = Unhashed { seq, act, previous: self.hash.to_hex() };
        let mut line = serde_json::to_string(&line).expect("an audit entry serializes to JSON");
        // Remove the closing brace, so that the hash can be appended as the last field.
        line.pop();
        let hash = line_hash(line.as_bytes());
        line.push_str(HASH_FIELD);
        line.push_str(&hash.to_hex());
        line.push_str("\"}\n");
        *self = Head { seq, hash };
        line.into_bytes()
    }

    /// Checks the next line (without its line feed), and advances the head to that line.
    ///
    /// # Errors
    /// The reason why the line is invalid.
    pub(super) fn verify_next(&mut self, line: &[u8]) -> Result<Entry, &'static str> {
        let entry: Entry =
            serde_json::from_slice(line).map_err(|_| "not a valid audit trail entry")?;
        let hashed_bytes = line.len().checked_sub(HASH_FIELD_BYTES).map(|end| &line[..end]);
        let hash = hashed_bytes.map(line_hash).filter(|hash| hash.to_hex() == entry.hash);
        let hash = hash.ok_or("the line was changed: its hash does not match")?;
        if entry.seq != self.seq + 1 {
            return Err("earlier lines are missing or repeated");
        }
        if entry.previous != self.hash.to_hex() {
            return Err("the previous line was changed");
        }
        *self = Head { seq: entry.seq, hash };
        Ok(entry)
    }

    /// Returns the head of a chain that ends with `line`. Checks the line's own hash, but trusts
    /// its link to the previous line.
    pub(super) fn after(line: &[u8]) -> Result<Head, &'static str> {
        let mut head = Head::before(line)?;
        head.verify_next(line)?;
        Ok(head)
    }

    /// Returns the head that precedes a line, according to the line's own `seq` and `previous`.
    fn before(line: &[u8]) -> Result<Head, &'static str> {
        let entry: Entry =
            serde_json::from_slice(line).map_err(|_| "not a valid audit trail entry")?;
        let previous = entry.previous.parse().map_err(|_| "not a valid audit trail entry")?;
        let seq = entry.seq.checked_sub(1).ok_or("line numbers must start at 1")?;
        Ok(Head { seq, hash: previous })
    }
}

fn line_hash(bytes: &[u8]) -> Hash {
    tagged("precinto/audit-line", &[bytes])
}

/// The reason why a trail failed verification.
#[derive(Debug, thiserror::Error)]
pub enum BrokenTrail {
    /// A line is invalid.
    #[error("line {line}: {reason}")]
    Line {
        /// Number of the line in the file, from 1.
        line: u64,
        /// The reason why the line is invalid.
        reason: &'static str,
    },
    /// The file cannot be read.
    #[error(transparent)]
    Unreadable(#[from] std::io::Error),
}

/// Verifies that the lines of one file continue the chain at `head`. Returns the number of lines.
///
/// Advances `head` over the valid lines. Any gap recorded in the file is appended to `gaps`. If
/// `head` is `None`, the first line's link to its predecessor is trusted, so a later file can be
/// verified alone.
///
/// # Errors
/// The first invalid line, or a read error.
pub fn verify(
    mut file: impl BufRead,
    head: &mut Option<Head>,
    gaps: &mut Vec<Gap>,
) -> Result<u64, BrokenTrail> {
    let mut line = Vec::new();
    for number in 1.. {
        line.clear();
        file.by_ref().take(MAX_LINE_BYTES as u64).read_until(b'\n', &mut line)?;
        let broken = |reason| BrokenTrail::Line { line: number, reason };
        match line.pop() {
            None => return Ok(number - 1),
            Some(b'\n') => {}
            Some(_) => return Err(broken("the line is incomplete")),
        }
        let head = match head {
            Some(head) => head,
            None => head.insert(Head::before(&line).map_err(broken)?),
        };
        gaps.extend(Gap::from_entry(&head.verify_next(&line).map_err(broken)?));
    }
    unreachable!("no file has 2^64 lines")
}

#[cfg(test)]
pub(super) mod tests {
    use serde_json::json;

    use super::*;

    pub(in crate::audit) fn act(account: &str, time_ms: u64) -> Act {
        Act {
            time_ms,
            request: "r".into(),
            kind: Kind::Read,
            account: account.into(),
            roles: BTreeSet::from([Role::Officer]),
            route: "GET /v1/x".into(),
            asked: json!({ "operator": "ab", "text": "a\"b,\"hash\":\"c" }),
            height: Some(7),
            epoch: None,
            results: None,
        }
    }

    fn trail(lines: u64) -> Vec<Vec<u8>> {
        let mut head = Head::EMPTY;
        (0..lines).map(|n| head.append(&act("ana", n))).collect()
    }

    fn check(lines: &[Vec<u8>]) -> Result<u64, BrokenTrail> {
        verify(&lines.concat()[..], &mut None, &mut Vec::new())
    }

    #[test]
    fn lines_are_read_back_as_they_were_written() {
        let mut head = Head::EMPTY;
        let line = head.append(&act("ana", 5));
        let mut reader_head = Head::EMPTY;
        let entry = reader_head.verify_next(&line[..line.len() - 1]).unwrap();
        assert_eq!((entry.seq, entry.act, reader_head), (1, act("ana", 5), head));
    }

    #[test]
    fn tampering_is_reported_with_the_line_number() {
        let intact = trail(5);
        assert_eq!(check(&intact).unwrap(), 5);
        assert_eq!(check(&intact[2..]).unwrap(), 3, "a later file can be verified alone");
        let assert_broken_at = |lines: &[Vec<u8>], at: u64| match check(lines) {
            Err(BrokenTrail::Line { line, .. }) => assert_eq!(line, at),
            other => panic!("{other:?}"),
        };
        let mut changed = intact.clone();
        let at = changed[2].windows(3).position(|w| w == b"ana").unwrap();
        changed[2][at] = b'e';
        assert_broken_at(&changed, 3);
        let mut removed = intact.clone();
        removed.remove(1);
        assert_broken_at(&removed, 2);
        let mut swapped = intact.clone();
        swapped.swap(3, 4);
        assert_broken_at(&swapped, 4);
        let mut torn = intact.clone();
        torn[4].pop();
        assert_broken_at(&torn, 5);
        // A forger who recomputes one hash must also recompute all later hashes.
        let mut forged = intact;
        forged[1] = trail(1)[0].clone();
        assert_broken_at(&forged, 2);
    }

    #[test]
    fn a_line_has_the_documented_format() {
        let mut head = Head::EMPTY;
        let line = head.append(&Act { asked: json!({}), ..act("ana", 5) });
        let expected = concat!(
            r#"{"seq":1,"time_ms":5,"request":"r","kind":"read","account":"ana","#,
            r#""roles":["officer"],"route":"GET /v1/x","asked":{},"height":7,"previous":"#,
            r#""0000000000000000000000000000000000000000000000000000000000000000","#,
            r#""hash":"67d61e339065a1c55302899ab6688f694921728f6d69b9c8f6c8d1ef62b31624"}"#,
            "\n"
        );
        assert_eq!(String::from_utf8(line).unwrap(), expected);
    }

    #[test]
    fn a_line_may_have_16_kibibytes() {
        let line = |padding: usize| {
            let mut head = Head::EMPTY;
            head.append(&act(&"a".repeat(padding), 0))
        };
        let padding = 16_384 - line(0).len();
        assert_eq!(check(&[line(padding)]).unwrap(), 1);
        let error = check(&[line(padding + 1)]).unwrap_err();
        assert_eq!(error.to_string(), "line 1: the line is incomplete");
    }

    #[test]
    fn a_replaced_line_with_a_valid_hash_is_noticed_at_the_next_line() {
        let mut lines = trail(2);
        let mut head = Head::EMPTY;
        lines[0] = head.append(&act("eva", 0));
        assert_eq!(check(&lines).unwrap_err().to_string(), "line 2: the previous line was changed");
    }
}
