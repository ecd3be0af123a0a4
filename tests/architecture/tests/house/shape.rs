//! Checks that files are short, and that each crate starts with an overview.

use crate::sources::{self, Source};

/// Maximum length of a source file. A longer file must be split.
const MAX_LINES: usize = 600;

#[test]
fn no_file_is_too_long() {
    let all = sources::of_every_language();
    for language in sources::LANGUAGES {
        let is_read = all.iter().any(|it| it.extension() == language);
        assert!(is_read, "the test found no .{language} file");
    }
    let too_long = all.iter().filter(|it| it.text.lines().count() > MAX_LINES);
    let too_long: Vec<_> = too_long.map(|it| &it.path).collect();
    assert!(too_long.is_empty(), "more than {MAX_LINES} lines: {too_long:?}");
}

#[test]
fn every_crate_opens_with_its_overview() {
    let without = paths(|source| {
        let opens = source.path.ends_with("src/lib.rs") || source.path.ends_with("src/main.rs");
        opens && !source.text.starts_with("//!")
    });
    assert!(without.is_empty(), "no overview (`//!`) at the top: {without:?}");
}

/// This rule applies to the product's libraries.
#[test]
fn an_overview_says_what_its_crate_must_never_depend_on() {
    let silent = paths(|source| {
        let ours = ["sdk", "node"].iter().any(|home| source.path.starts_with(home));
        let library = source.path.ends_with("src/lib.rs");
        let mut overview = source.text.lines().take_while(|line| line.starts_with("//!"));
        ours && library && !overview.any(|line| line.contains("must never depend on"))
    });
    assert!(silent.is_empty(), "not said what it must never depend on: {silent:?}");
}

#[test]
fn csv_is_written_only_by_the_writer_that_escapes_formulas() {
    let writers = paths(|it| it.path.starts_with("node") && it.text.contains("csv::Writer"));
    assert_eq!(writers, ["node/cli/src/output/csv_writer.rs"]);
}

#[test]
fn the_ledger_of_a_node_does_not_import_its_services() {
    let ledger = |it: &Source| it.path.starts_with("node/server/src/node/ledger");
    assert!(!paths(ledger).is_empty(), "the test found no file of the ledger");
    let importers = paths(|it| ledger(it) && it.text.contains("services::"));
    assert!(importers.is_empty(), "these files import `services`: {importers:?}");
}

#[test]
fn the_services_of_a_node_do_not_import_the_http_crate() {
    let services = |it: &Source| it.path.starts_with("node/server/src/node/services");
    assert!(!paths(services).is_empty(), "the test found no file of the services");
    let importers = paths(|it| services(it) && has_code(it, "precinto_api"));
    assert!(importers.is_empty(), "these files import `precinto_api`: {importers:?}");
}

#[test]
fn only_routes_import_a_route() {
    let importers = paths(|it| {
        it.path.starts_with("node/api/src")
            && !it.path.starts_with("node/api/src/routes")
            && has_code(it, "routes::")
    });
    assert_eq!(importers, ["node/api/src/lib.rs"]);
}

/// A handler with its own checker would not learn the links between operators, and could call a
/// withheld firm eligible.
#[test]
fn no_handler_checks_a_firm_itself() {
    let checks = |it: &Source| has_code(it, "checker.check(") || has_code(it, "checker.identify(");
    assert!(paths(checks).contains(&"node/member/src/check.rs".into()), "the test finds no check");
    let handlers = paths(|it| it.path.starts_with("node/api/src") && checks(it));
    assert!(handlers.is_empty(), "these files must call `Member::check`: {handlers:?}");
}

/// Whether a line outside tests and comments contains `text`.
fn has_code(source: &Source, text: &str) -> bool {
    let mut lines = source.product_lines().map(|(_, line)| line.trim_start());
    lines.any(|line| !line.starts_with("//") && line.contains(text))
}

fn paths(concerned: impl Fn(&Source) -> bool) -> Vec<String> {
    let all = sources::all();
    let concerned = all.iter().filter(|source| concerned(source));
    concerned.map(|source| source.path.display().to_string()).collect()
}
