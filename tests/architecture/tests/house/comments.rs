//! A comment is no wider than the code, and a doc comment opens with a noun phrase or a verb.

use crate::sources;

/// Opening words that describe a thing without naming it.
const VAGUE_OPENINGS: [&str; 12] = [
    "How", "Of", "Those", "What", "Whatever", "Where", "Which", "Who", "Whoever", "Whom", "Whose",
    "Why",
];

/// The comment syntax of a language.
struct Language {
    extensions: &'static [&'static str],
    /// The line width of the language's formatter.
    width: usize,
    /// The markers with which a line of a comment starts.
    comment_markers: &'static [&'static str],
    /// The markers with which a doc comment starts.
    doc_markers: &'static [&'static str],
}

const RUST: Language = Language {
    extensions: &["rs"],
    width: 100,
    comment_markers: &["//"],
    doc_markers: &["///", "//!"],
};

const TYPESCRIPT: Language = Language {
    extensions: &["ts", "tsx", "js"],
    width: 120,
    comment_markers: &["//", "/*", "{/*", "* "],
    doc_markers: &["/**"],
};

/// Ruff checks the width of a docstring's further lines.
const PYTHON: Language = Language {
    extensions: &["py"],
    width: 108,
    comment_markers: &["#", "\"\"\""],
    doc_markers: &["\"\"\"", "r\"\"\"", "#:"],
};

/// Returns the numbers of the comment lines that are too wide.
fn wide_lines(language: &Language, text: &str) -> Vec<usize> {
    let is_wide_comment = |line: &str| {
        line.chars().count() > language.width
            && language.comment_markers.iter().any(|marker| line.trim().starts_with(marker))
    };
    let lines = (1..).zip(text.lines());
    lines.filter(|(_, line)| is_wide_comment(line)).map(|(number, _)| number).collect()
}

/// Returns the numbers of the lines on which a doc comment opens with one of [`VAGUE_OPENINGS`].
fn vague_lines(language: &Language, text: &str) -> Vec<usize> {
    let mut vague = Vec::new();
    let mut previous = "";
    for (number, line) in (1..).zip(text.lines().map(str::trim)) {
        let opening = language.doc_markers.iter().find_map(|marker| match previous {
            "/**" => line.strip_prefix('*'),
            _ if previous.starts_with(marker) => None,
            _ => line.strip_prefix(marker),
        });
        let word = opening.and_then(|text| text.trim().split([' ', ',', ':', '.']).next());
        if word.is_some_and(|word| VAGUE_OPENINGS.contains(&word)) {
            vague.push(number);
        }
        previous = line;
    }
    vague
}

/// Returns `path:line` for each line of the repository that `check` reports.
fn violations(check: fn(&Language, &str) -> Vec<usize>) -> Vec<String> {
    let all = sources::of_every_language();
    let mut violations = Vec::new();
    for language in [RUST, TYPESCRIPT, PYTHON] {
        for source in all.iter().filter(|source| language.extensions.contains(&source.extension()))
        {
            let lines = check(&language, &source.text).into_iter();
            violations.extend(lines.map(|line| format!("{}:{line}", source.path.display())));
        }
    }
    violations
}

#[test]
fn a_comment_is_no_wider_than_the_code() {
    let example = format!("// {0}\n // {0}\nlet text = \"{0}\";", "é".repeat(97));
    assert_eq!(wide_lines(&RUST, &example), [2]);

    let wide = violations(wide_lines);
    assert!(wide.is_empty(), "wrap these comments: {wide:#?}");
}

#[test]
fn a_doc_comment_opens_with_a_noun_phrase_or_a_verb() {
    assert_eq!(vague_lines(&RUST, "/// Offset.\n/// Of two\n\n  /// Of two"), [4]);
    assert_eq!(vague_lines(&TYPESCRIPT, "/** Who asks. */\n\n/**\n * What it is.\n */"), [1, 4]);
    assert_eq!(vague_lines(&PYTHON, "def f():\n    \"\"\"How many.\"\"\""), [2]);

    let vague = violations(vague_lines);
    assert!(vague.is_empty(), "name the subject, or start with a verb: {vague:#?}");
}
