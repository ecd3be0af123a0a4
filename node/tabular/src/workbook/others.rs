//! Summarizes the sheets that are not imported, so that the caller can determine whether they
//! contain table rows.

use crate::{Cell, OtherSheet, grid::Line};

/// A sheet with more lines than this does not count as prose.
const MAX_PROSE_LINES: usize = 50;

/// Maximum length of a line of prose, in bytes.
const MAX_PROSE_BYTES: usize = 2048;

/// Text needs at least this many words to count as a sentence. Most names of companies and goods
/// are shorter.
const MIN_SENTENCE_WORDS: usize = 7;

impl OtherSheet {
    pub(super) fn new(name: &str) -> OtherSheet {
        OtherSheet { name: name.into(), rows: 0, prose: Some(Vec::new()) }
    }

    /// Adds a line to the summary. The sheet counts as prose as long as every line is a single cell
    /// with a sentence. The first line may instead be a title without digits.
    pub(super) fn add(&mut self, line: &Line) {
        self.rows += 1;
        let is_title = |text: &str| self.rows == 1 && !text.contains(char::is_numeric);
        let text = match line.cells.iter().find(|it| !it.is_empty()) {
            Some(Cell::Text(text)) if line.value_count() == 1 && text.len() <= MAX_PROSE_BYTES => {
                Some(text).filter(|text| is_title(text) || is_sentence(text))
            }
            _ => None,
        };
        match (&mut self.prose, text) {
            (Some(lines), Some(text)) if lines.len() < MAX_PROSE_LINES => lines.push(text.clone()),
            _ => self.prose = None,
        }
    }

    /// Completes the summary. Returns `None` if the sheet is readable and empty.
    pub(super) fn finish(mut self, is_readable: bool) -> Option<OtherSheet> {
        // A sheet with only a title is not prose, because that line may be a company's name.
        self.prose.take_if(|lines| !is_readable || !lines.iter().any(|it| is_sentence(it)));
        (self.rows > 0 || !is_readable).then_some(self)
    }
}

fn is_sentence(text: &str) -> bool {
    let words = || text.split_whitespace();
    // Require mostly lower-case words, to distinguish a sentence from a long name.
    let lowercase_words = words().filter(|it| it.starts_with(char::is_lowercase)).count();
    words().count() >= MIN_SENTENCE_WORDS && lowercase_words * 2 > words().count()
}
