//! Chooses the encoding of a text file.

mod latin;

use std::io::Read;

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Encoding, UTF_8, WINDOWS_1252};
use yore::code_pages::{CP437, CP850, CP852};

use crate::{
    Error, Options,
    text::{CHUNK_BYTES, Input, Lines, Source, encoding_error},
};

/// Maximum number of non-ASCII chunks to pass to the detector, which is slow.
const MAX_DETECTOR_CHUNKS: usize = 4;
/// Maximum number of bytes to examine in one run of non-ASCII bytes.
const MAX_RUN_BYTES: usize = 240;
/// Usual non-ASCII characters of Spanish, Portuguese, French and German text, in lower case.
const WESTERN_CHARACTERS: &str = "áàâãäçéèêëíîïñóôõöúùûüßœ¿¡ºª°«»‘’“”–—…€£§©®´·\u{a0}";

/// An encoding from `encoding_rs`, or a DOS code page, which that crate lacks.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Charset {
    Web(&'static Encoding),
    Dos437,
    Dos850,
    Dos852,
}

impl Charset {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Charset::Web(encoding) => encoding.name(),
            Charset::Dos437 => "IBM437",
            Charset::Dos850 => "IBM850",
            Charset::Dos852 => "IBM852",
        }
    }

    /// Decodes `bytes`, which must not end in the middle of a character. Invalid bytes become
    /// replacement characters. In a DOS code page, every byte is valid.
    pub(crate) fn decode(self, bytes: &[u8]) -> String {
        let text = match self {
            Charset::Web(encoding) => encoding.decode_without_bom_handling(bytes).0,
            Charset::Dos437 => CP437.decode(bytes),
            Charset::Dos850 => CP850.decode(bytes),
            Charset::Dos852 => CP852.decode(bytes),
        };
        text.into_owned()
    }
}

/// Returns an encoding in which the whole file is valid, and whether it is a guess.
/// `marked_encoding` is the encoding that the file's first bytes identify, such as by a byte order
/// mark.
pub(crate) fn choose(
    input: &mut dyn Input,
    marked_encoding: Option<&'static Encoding>,
    options: &Options,
) -> Result<(Charset, bool), Error> {
    let user_encoding = options.encoding.as_deref().map(charset_for_label).transpose()?;
    if let Some(encoding) = marked_encoding.map(Charset::Web).or(user_encoding) {
        return Ok((check_decodes(input, encoding)?, false));
    }
    if let Ok(encoding) = check_decodes(input, Charset::Web(UTF_8)) {
        return Ok((encoding, false));
    }
    let encoding = detect(input, options.as_stored)?;
    Ok((check_decodes(input, encoding)?, true))
}

fn charset_for_label(label: &str) -> Result<Charset, Error> {
    let find = |label: &str| Encoding::for_label_no_replacement(label.as_bytes());
    let folded_label = crate::fold(label);
    let code_page = ["cp", "ibm", "dos", "oem", "windows", "win"]
        .iter()
        .find_map(|it| folded_label.strip_prefix(it))
        .unwrap_or(&folded_label);
    match code_page {
        "437" => return Ok(Charset::Dos437),
        "850" => return Ok(Charset::Dos850),
        "852" => return Ok(Charset::Dos852),
        _ => {}
    }
    let alias = match folded_label.as_str() {
        "utf8sig" | "utf8bom" => "utf-8",
        "utf16le" => "utf-16le",
        "utf16be" => "utf-16be",
        "cp949" | "euckr" => "euc-kr",
        "cp932" => "shift_jis",
        "cp936" => "gbk",
        "cp950" => "big5",
        "macroman" | "macosroman" => "macintosh",
        other => other,
    };
    let encoding = find(label).or_else(|| find(alias)).or_else(|| find(&format!("cp{code_page}")));
    encoding
        .map(Charset::Web)
        .ok_or_else(|| encoding_error("bad-option", format!("the encoding {label:?} is unknown")))
}

/// Decodes the whole file, and returns `encoding` if every byte is valid in that encoding.
fn check_decodes(input: &mut dyn Input, encoding: Charset) -> Result<Charset, Error> {
    let mut source = Source { input, encoding };
    let mut text = source.read_from_start()?;
    loop {
        match text.chunk()?.len() {
            0 => return Ok(encoding),
            count => text.consume(count),
        }
    }
}

/// Detects the encoding of a file that is not valid UTF-8. With `as_stored` (see
/// [`Options::as_stored`]), the guess is not refined by examining the decoded words.
fn detect(input: &mut dyn Input, as_stored: bool) -> Result<Charset, Error> {
    input.rewind().map_err(Error::io)?;
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    let mut runs = Runs::default();
    let mut lines = Lines::default();
    let mut chunk = Vec::new();
    let mut run = Vec::new();
    let mut words = latin::Words::default();
    let mut chunks_fed = 0;
    let mut previous_ascii = b' ';
    loop {
        chunk.clear();
        if (&mut *input).take(CHUNK_BYTES).read_to_end(&mut chunk).map_err(Error::io)? == 0 {
            break;
        }
        if chunks_fed < MAX_DETECTOR_CHUNKS && !(chunk.is_ascii() && run.is_empty()) {
            detector.feed(&chunk, false);
            chunks_fed += 1;
        }
        for &byte in &chunk {
            if byte.is_ascii() {
                if !run.is_empty() {
                    let in_word =
                        previous_ascii.is_ascii_alphabetic() || byte.is_ascii_alphabetic();
                    runs.add(&run, in_word, lines.current());
                    run.clear();
                }
                previous_ascii = byte;
            } else if run.len() < MAX_RUN_BYTES {
                run.push(byte);
            }
            lines.feed(&[byte]);
            words.feed(byte);
        }
    }
    if !run.is_empty() {
        runs.add(&run, previous_ascii.is_ascii_alphabetic(), lines.current());
    }
    // A legacy run is a sequence of non-ASCII bytes that is not valid UTF-8. If at least three
    // quarters of these runs look Western European, assume windows-1252. Such a table has too few
    // accented letters for the detector to be reliable.
    let is_western = runs.western_count > 0 && runs.western_count * 4 >= runs.legacy_count * 3;
    let encoding =
        if is_western { WINDOWS_1252 } else { detector.guess(None, Utf8Detection::Deny) };
    // Refuse a file that mixes UTF-8 with another encoding. If the other encoding is a multi-byte
    // one, a single run of valid UTF-8 is usually not enough: short words in such an encoding are
    // sometimes valid UTF-8 by accident.
    if runs.utf8_count > 0
        && (encoding.is_single_byte() || runs.utf8_count >= runs.legacy_count || runs.has_long_utf8)
    {
        let message = format!(
            "the file mixes encodings: this line is not valid UTF-8, but line {} has UTF-8 text",
            runs.first_utf8_line.unwrap_or(1)
        );
        return Err(
            encoding_error("bad-encoding", message).at_line(runs.first_legacy_line.unwrap_or(1))
        );
    }
    let guess = Charset::Web(encoding);
    Ok(if as_stored || runs.utf8_count > 0 { guess } else { words.refine_guess(guess) })
}

/// Statistics about a file's *runs*: sequences of consecutive non-ASCII bytes. A *legacy* run is
/// one that is not valid UTF-8.
#[derive(Default)]
struct Runs {
    utf8_count: u64,
    /// Whether some run is too long to be valid UTF-8 by accident.
    has_long_utf8: bool,
    first_utf8_line: Option<u64>,
    legacy_count: u64,
    /// Number of legacy runs that look like accents or punctuation in windows-1252.
    western_count: u64,
    first_legacy_line: Option<u64>,
}

impl Runs {
    fn add(&mut self, run: &[u8], in_word: bool, line: u64) {
        match std::str::from_utf8(run) {
            // A two-byte sequence outside Latin-1 is no evidence of UTF-8. For example, `É`
            // followed by a no-break space in windows-1252 is also valid UTF-8.
            Ok(_) if run.len() == 2 && run[0] > 0xc3 => {}
            Ok(text) => {
                self.utf8_count += 1;
                self.has_long_utf8 |= text.chars().filter(|it| it.len_utf8() == 3).count() >= 3;
                self.first_utf8_line.get_or_insert(line);
            }
            // The run may be invalid only because it was truncated within a character.
            Err(_) if run.len() == MAX_RUN_BYTES => {}
            Err(_) => {
                self.legacy_count += 1;
                self.first_legacy_line.get_or_insert(line);
                if run.len() == 1 || (run.len() <= 3 && in_word) {
                    let text = WINDOWS_1252.decode_without_bom_handling(run).0.to_lowercase();
                    self.western_count +=
                        u64::from(text.chars().all(|it| WESTERN_CHARACTERS.contains(it)));
                }
            }
        }
    }
}
