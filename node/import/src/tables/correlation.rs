//! Correlation tables: the codes of a newer HS edition that replace those of an older edition.

use std::collections::{BTreeMap, BTreeSet};

use precinto_tabular::{Error, Head, Misread};

use super::{Table, find_column, hs, name_lines, scan};

/// A correlation table, read in one direction.
#[derive(Debug)]
pub struct Correlation {
    became: BTreeMap<String, BTreeSet<String>>,
    /// Lines that were not understood.
    pub unread: Vec<u64>,
}

impl Correlation {
    /// Reads a published table from `from` to `to`, or `backwards`.
    ///
    /// # Errors
    /// If the file is unreadable, lacks one of the two columns or has no rows.
    pub fn read(bytes: &[u8], backwards: bool) -> Result<Correlation, Error> {
        let table = read(bytes)?;
        let mut became: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        for [from, to] in table.pairs {
            let (from, to) = if backwards { (to, from) } else { (from, to) };
            if !from.is_empty() {
                became.entry(from).or_default().extend(Some(to).filter(|code| !code.is_empty()));
            }
        }
        let mut unread: Vec<u64> = table.errors.iter().map(|error| error.line).collect();
        unread.dedup();
        Ok(Correlation { became, unread })
    }

    /// Returns the digits of a code, and the codes that replace it: an empty set if the code
    /// ended, and `None` if it did not change.
    ///
    /// # Errors
    /// If the code is not understood (`bad-code`), or is not listed but may have changed.
    pub fn of(&self, text: &str) -> Result<(String, Option<&BTreeSet<String>>), Error> {
        let code = code(text)
            .map_err(|it| Error::new("bad-code", format!("{text:?} {}", it.reason), it.hint))?;
        if let Some(became) = self.became.get(&code) {
            return Ok((code, Some(became)));
        }
        let longer = self.became.range(code.clone()..).next().map(|it| it.0.as_str());
        let mut shorter = (2..code.len()).map(|length| &code[..length]);
        let related = longer.filter(|it| it.starts_with(&code));
        if let Some(listed) = related.or_else(|| shorter.find(|it| self.became.contains_key(*it))) {
            let message = format!("{code} is not listed, but the table lists {listed} as changed");
            let hint = format!("write codes with {} digits, as the table does", listed.len());
            return Err(Error::new("bad-code", message, hint));
        }
        if !self.unread.is_empty() {
            let lines = name_lines(self.unread.iter().copied());
            let message = format!("{code} may have changed: cannot read {lines} of the table");
            let hint = "publish a corrected version; `table publish --dry-run` shows the errors";
            return Err(Error::new("bad-codes", message, hint));
        }
        Ok((code, None))
    }
}

/// Splits a line of input into codes. The line has one code, which may have spaces, or several.
pub fn codes_of_line(line: &str) -> Vec<&str> {
    let words: Vec<&str> = line.split_whitespace().collect();
    let are_codes = words.iter().all(|word| code(word).is_ok_and(|it| it.len() >= 6));
    if are_codes { words } else { vec![line.trim()] }
}

/// Reads the columns `from` and `to`.
pub(super) fn read(bytes: &[u8]) -> Result<Table, Error> {
    let start = |head: Head| {
        let column = |name| find_column(&head.headings, &[name]);
        let positions = vec![column("from")?, column("to")?];
        Ok(Table::new(head, None, positions))
    };
    let cell = |text: &str| Ok(vec![if text.is_empty() { String::new() } else { code(text)? }]);
    let table = scan(bytes, None, start, |table, row| {
        let pair = table.add(&row, cell).and_then(|codes| <[String; 2]>::try_from(codes).ok());
        table.pairs.extend(pair);
        Ok(())
    })?;
    if table.pairs.is_empty() && table.errors.is_empty() {
        let hint = "add a row for each pair of an old and a new code";
        return Err(Error::new("no-codes", "the correlation table has no codes", hint));
    }
    Ok(table)
}

/// Returns the digits of a code. The prefix `ex` means that only part of the code is affected.
fn code(text: &str) -> Result<String, Misread> {
    let text = text.trim().to_ascii_lowercase();
    hs::digits(text.strip_prefix("ex").unwrap_or(&text))
}
