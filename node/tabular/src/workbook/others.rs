//! Describes a sheet that is not read, so that the caller can tell whether rows would be lost.

use crate::{Cell, OtherSheet, grid::Line};

/// Maximum number of lines of a sheet that holds only prose.
const MAX_PROSE_LINES: usize = 50;

/// Maximum length of a line of prose, in bytes.
const MAX_PROSE_BYTES: usize = 2048;

/// Minimum number of words of a sentence. Most names of companies and goods are shorter.
const MIN_WORDS: usize = 7;

impl OtherSheet {
    pub(super) fn new(name: &str) -> OtherSheet {
        OtherSheet { name: name.into(), rows: 0, prose: Some(Vec::new()) }
    }

    /// Counts a line. A sheet is prose while each line is one sentence, except for a title without
    /// digits.
    pub(super) fn add(&mut self, line: &Line) {
        self.rows += 1;
        let is_title = |text: &str| self.rows == 1 && !text.contains(char::is_numeric);
        let text = match line.cells.iter().find(|it| !it.is_empty()) {
            Some(Cell::Text(text)) if line.filled() == 1 && text.len() <= MAX_PROSE_BYTES => {
                Some(text).filter(|it| is_title(it) || is_sentence(it))
            }
            _ => None,
        };
        match (&mut self.prose, text) {
            (Some(lines), Some(text)) if lines.len() < MAX_PROSE_LINES => lines.push(text.clone()),
            _ => self.prose = None,
        }
    }

    /// Ends the description. Returns `None` for a sheet without values.
    pub(super) fn finish(mut self, is_readable: bool) -> Option<OtherSheet> {
        // A sheet with only a title is not prose, because that line may be a company's name.
        self.prose.take_if(|lines| !is_readable || !lines.iter().any(|it| is_sentence(it)));
        (self.rows > 0 || !is_readable).then_some(self)
    }
}

fn is_sentence(text: &str) -> bool {
    let words = || text.split_whitespace();
    // A name has mostly capitalized words.
    let plain = words().filter(|it| it.starts_with(char::is_lowercase)).count();
    words().count() >= MIN_WORDS && plain * 2 > words().count()
}
