//! Hints for clients that have no command line. The hints of this crate and of the table reader name the CLI's flags.

/// Phrases that name no single option, with their replacements.
const PHRASES: [(&str, &str); 9] = [
    (" file (--mapping)", ""),
    ("with --mapping", "in a mapping"),
    (
        "with --direction, --transport-mode, --hs-edition, --currency or --operator-scheme",
        "in the option `defaults`",
    ),
    (" or use --restore", ""),
    ("`table publish --dry-run`", "its preview"),
    (
        "write whole records with `python -m precinto.records export --records` or `precinto record find --export --output`",
        "import an export of whole records instead",
    ),
    ("with `aeo certify`", "separately"),
    ("see `aeo history`", "see the authorization's history"),
    ("use `aeo amend`", "amend the authorization separately"),
];

/// Each flag with its key in a mapping or in the request of a preview.
const OPTIONS: [(&str, &str); 16] = [
    ("--accept-irregular-rfc", "accept_irregular_rfc"),
    ("--column", "columns"),
    ("--date-format", "date_format"),
    ("--days", "days"),
    ("--decimal", "decimal"),
    ("--empty", "empty"),
    ("--encoding", "encoding"),
    ("--equal-rows", "equal_rows"),
    ("--heading-row", "heading_row"),
    ("--hidden-rows", "hidden_rows"),
    ("--ignore-column", "ignore"),
    ("--separator", "separator"),
    ("--sheet", "sheet"),
    ("--statuses", "statuses"),
    ("--struck-rows", "struck_rows"),
    ("--zone", "zone"),
];

/// Words that are the value of the flag before them.
const VALUES: [&str; 10] = [
    "day-first",
    "month-first",
    "point",
    "comma",
    "read",
    "skip",
    "excel",
    "%d/%m/%y",
    "TEXT",
    "REASON",
];

/// Returns a hint or a notice with options in place of flags: `--days day-first` becomes "the option `days = day-first`".
/// Text in double quotes comes from the user's file, and stays as it is.
pub fn without_flags(text: &str) -> String {
    let (mut result, mut rest) = (String::with_capacity(text.len()), text);
    while let Some(first) = rest.chars().next() {
        let length = if first == '"' { quoted(rest) } else { first.len_utf8() };
        if let Some((phrase, new)) = PHRASES.iter().find(|it| rest.starts_with(it.0)) {
            result += new;
            rest = &rest[phrase.len()..];
        } else if let Some((flag, key)) = OPTIONS.iter().find(|it| rest.starts_with(it.0)) {
            rest = &rest[flag.len()..];
            result += "the option `";
            result += key;
            let value = rest.strip_prefix(' ').map_or("", value);
            if !value.is_empty() {
                result += " = ";
                result += value;
                rest = &rest[1 + value.len()..];
            }
            result.push('`');
        } else {
            result += &rest[..length];
            rest = &rest[length..];
        }
    }
    result
}

/// Returns the value with which a text starts, or an empty text.
fn value(text: &str) -> &str {
    if text.starts_with('"') {
        return &text[..quoted(text)];
    }
    let word = text.split([' ', ',', ';', ')']).next().unwrap_or_default();
    if VALUES.contains(&word) { word } else { "" }
}

/// Returns the length of the quoted string with which a text starts.
fn quoted(text: &str) -> usize {
    let mut is_escaped = false;
    for (at, byte) in text.bytes().enumerate().skip(1) {
        if byte == b'"' && !is_escaped {
            return at + 1;
        }
        is_escaped = byte == b'\\' && !is_escaped;
    }
    text.len()
}

#[cfg(test)]
mod tests {
    use std::{fs, path::Path};

    use super::*;

    #[test]
    fn flags_become_options_and_quoted_text_stays() {
        for (hint, expected) in [
            (
                "pass --days day-first to read 4 May, or --zone, such as UTC",
                "pass the option `days = day-first` to read 4 May, or the option `zone`, such as UTC",
            ),
            (
                r#"use --ignore-column "é\" --sheet"; see "--days""#,
                r#"use the option `ignore = "é\" --sheet"`; see "--days""#,
            ),
            ("describe them in a mapping file (--mapping)", "describe them in a mapping"),
        ] {
            assert_eq!(without_flags(hint), expected);
        }
    }

    /// Checks the messages in the source files below a directory, and returns the number of those with a flag.
    fn check(directory: &Path) -> usize {
        let has_flag = |text: &str| {
            text.split("--").skip(1).any(|it| it.starts_with(|it: char| it.is_ascii_lowercase()))
        };
        let mut count = 0;
        for path in fs::read_dir(directory).unwrap().map(|it| it.unwrap().path()) {
            if path.is_dir() {
                count += check(&path);
            } else if !path.ends_with("wording.rs") {
                let source = fs::read_to_string(&path).unwrap().replace('"', "");
                let code = source.lines().filter(|it| !it.trim_start().starts_with("//"));
                for line in code.filter(|it| has_flag(it)) {
                    assert!(!has_flag(&without_flags(line)), "{}: {line}", path.display());
                    count += 1;
                }
            }
        }
        count
    }

    #[test]
    fn every_flag_in_a_message_has_a_replacement() {
        for directory in ["src", "../tabular/src"] {
            assert!(check(&Path::new(env!("CARGO_MANIFEST_DIR")).join(directory)) > 10);
        }
    }
}
