//! An entry of a list: the cells of a manifest's row, and the parts of a line of text.

use std::ops::Range;

use crate::readings::is_label;

/// Words within a line are looked up as an identifier only if they contain at least this many
/// digits.
const MIN_EMBEDDED_DIGITS: usize = 7;

/// Maximum number of lookups of identifiers or numbers within one line.
const MAX_LOOKUPS_PER_LINE: usize = 16;

/// Characters that divide the parts of a line.
const SEPARATORS: &str = ",;|()\t\n";

/// The cells of a row that describe one operator. Any cell may be empty. If only one is filled, it
/// may hold an identifier, a number, a name, or several of these.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Entry<'a> {
    /// An identifier.
    pub identifier: &'a str,
    /// An authorization number.
    pub number: &'a str,
    /// A company's name.
    pub name: &'a str,
    /// The operator's country, as a code or a name.
    pub country: &'a str,
}

impl<'a> From<&'a str> for Entry<'a> {
    fn from(text: &'a str) -> Entry<'a> {
        Entry { identifier: text, ..Entry::default() }
    }
}

impl<'a> Entry<'a> {
    /// Returns the cell that represents the entry in responses and proofs: the identifier or the
    /// number if it contains a digit, otherwise the name.
    pub fn text(&self) -> &'a str {
        let codes = [self.identifier, self.number];
        let first_filled_cell = [self.name].into_iter().chain(codes).find(|it| !it.is_empty());
        codes.into_iter().find(|it| has_digit(it)).or(first_filled_cell).unwrap_or_default()
    }
}

/// The country that an entry states.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum Country {
    #[default]
    Absent,
    /// A text that does not identify exactly one country.
    Unrecognized,
    /// An ISO 3166-1 code.
    Code(&'static str),
}

impl Country {
    /// Reads a name, a code, or a name beside its own code, as in `BRAZIL (BR)`.
    pub(crate) fn read(cell: &str, code_of: fn(&str) -> Option<&'static str>) -> Country {
        let is_separator = |it: char| !it.is_alphanumeric();
        let text = cell.trim_matches(is_separator);
        if text.is_empty() {
            return Country::Absent;
        }
        let common_code = |(first, second): (&str, &str)| {
            let code = code_of(first.trim_matches(is_separator))?;
            (code_of(second.trim_matches(is_separator)) == Some(code)).then_some(code)
        };
        let mut halves =
            text.rsplit_once(is_separator).into_iter().chain(text.split_once(is_separator));
        let code = code_of(text).or_else(|| halves.find_map(common_code));
        code.map_or(Country::Unrecognized, Country::Code)
    }
}

pub(crate) fn has_digit(text: &str) -> bool {
    text.contains(char::is_numeric)
}

/// Extracts the codes that `find` recognizes in a line. Returns the results of `find`, and the line
/// without those codes and their labels. A code is an identifier or an authorization number, and
/// its label is a preceding word such as `RUT` or `No.`.
pub(crate) fn take_codes<T>(line: &str, find: impl Fn(&str) -> Option<T>) -> (Vec<T>, String) {
    let mut words: Vec<Range<usize>> = Vec::new();
    for (index, character) in line.char_indices().filter(|&(_, character)| {
        !character.is_whitespace() && character != ':' && !SEPARATORS.contains(character)
    }) {
        match words.last_mut() {
            Some(word) if word.end == index => word.end += character.len_utf8(),
            _ => words.push(index..index + character.len_utf8()),
        }
    }
    // `words` holds byte ranges of `line`, and a span is a range of indexes into `words`.
    let text = |span: &Range<usize>| &line[words[span.start].start..words[span.end - 1].end];
    let word_has_digit = |index: usize| has_digit(&line[words[index].clone()]);
    let mut results = Vec::new();
    let mut rest = String::new();
    let mut consumed_end = 0;
    let mut lookup_count = 0;
    let mut index = 0;
    while index < words.len() && lookup_count < MAX_LOOKUPS_PER_LINE {
        // Try the whole run of words with digits, because an identifier may be written in groups.
        // Then try the first word alone, which may be an authorization number.
        let run = index..index + (index..words.len()).take_while(|it| word_has_digit(*it)).count();
        let may_be_code = |span: &Range<usize>| {
            text(span).chars().filter(char::is_ascii_digit).count() >= MIN_EMBEDDED_DIGITS
                || (span.len() == 1
                    && text(span).len() > 2
                    && text(span).contains(char::is_alphabetic))
        };
        let spans =
            [run.clone(), index..index + 1].into_iter().take(run.len().min(2)).filter(may_be_code);
        let hit =
            spans.inspect(|_| lookup_count += 1).find_map(|span| Some((find(text(&span))?, span)));
        index = match hit {
            None => index + 1,
            Some((result, span)) => {
                let labels = words[..index]
                    .iter()
                    .rev()
                    .take_while(|it| it.start >= consumed_end && is_label(&line[(*it).clone()]));
                rest += &line[consumed_end..labels.last().unwrap_or(&words[index]).start];
                consumed_end = words[span.end - 1].end;
                results.push(result);
                span.end
            }
        };
    }
    (results, rest + &line[consumed_end..])
}

/// Splits a line at its last separator. The last part may be a country.
pub(crate) fn split_last(line: &str) -> Option<(&str, &str)> {
    let line = line.trim_end_matches(|it: char| !it.is_alphanumeric());
    let (rest, last) =
        line.rsplit_once(|it| SEPARATORS.contains(it)).or_else(|| line.rsplit_once(" - "))?;
    Some((rest, last.trim()))
}
