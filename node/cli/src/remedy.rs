//! Formats the suggested fix of an import error as command-line flags.

use precinto_import::Remedy;

/// Returns a hint or a notice, followed by the flags of its remedy.
pub fn with_flags(text: &str, remedy: Option<&Remedy>) -> String {
    remedy.map_or_else(|| text.into(), |it| format!("{text}: {}", flags(it)))
}

/// Returns the flags of a remedy.
pub fn flags(remedy: &Remedy) -> String {
    let (flag, placeholder) = match &*remedy.option {
        "fields" => return "--mapping FILE".into(),
        "defaults" => return "--mapping FILE, --direction, --transport-mode, --hs-edition, --currency or --operator-scheme".into(),
        "column" | "columns" => ("column", " NAME"),
        "ignore" => ("ignore-column", " NAME"),
        "date_format" => ("date-format", " PATTERN"),
        "encoding" => ("encoding", " NAME"),
        "heading_row" => ("heading-row", " LINE"),
        "parts" => ("part", " PART=COLUMN"),
        "statuses" => ("statuses", " REASON"),
        "zone" => ("zone", " ZONE"),
        other => (other, ""),
    };
    let flag = format!("--{}", flag.replace('_', "-"));
    if remedy.values.is_empty() {
        return flag + placeholder;
    }
    let with_value = |value: &String| {
        format!("{flag}{}{}", if value.starts_with('-') { "=" } else { " " }, quoted(value))
    };
    remedy.values.iter().map(with_value).collect::<Vec<_>>().join(if remedy.is_list() {
        " "
    } else {
        " or "
    })
}

/// Quotes a value as a single POSIX shell word. The value comes from a file, so control characters
/// are replaced with spaces to protect the terminal.
pub fn quoted(value: &str) -> String {
    if !value.is_empty()
        && value.chars().all(|it| it.is_ascii_alphanumeric() || "%-./:_".contains(it))
    {
        return value.into();
    }
    format!("'{}'", value.replace(char::is_control, " ").replace('\'', "'\\''"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_remedy_becomes_flags_that_a_shell_passes_unchanged() {
        let cases = [
            (
                Remedy::new("days", &["day-first", "month-first"]),
                "--days day-first or --days month-first",
            ),
            (Remedy::new("empty", &["NA", "NULL"]), "--empty NA --empty NULL"),
            (Remedy::new("ignore", &["#11"]), "--ignore-column '#11'"),
            (Remedy::new("harmless", &["l'an $(date)\u{1b}"]), r"--harmless 'l'\''an $(date) '"),
            (Remedy::new("empty", &["-"]), "--empty=-"),
            (Remedy::without_choices("accept_irregular_rfc"), "--accept-irregular-rfc"),
        ];
        for (remedy, expected) in cases {
            assert_eq!(with_flags("decide", Some(&remedy)), format!("decide: {expected}"));
        }
    }
}
