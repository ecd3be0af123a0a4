use std::{env, fmt::Write, fs, path::PathBuf};

use precinto_ports::codes;

const REGENERATE: &str = "UPDATE_DOCS=1 cargo test --workspace --test api errors";

fn reference() -> String {
    let mut page = format!(
        "# Error codes\n\n\
         Generated from `node/ports/src/codes.rs` by `{REGENERATE}`.\n\n\
         The table lists the codes that a node's [HTTP API](API.md#errors) returns, with their default hints. Codes are stable; \
         titles and hints\nmay change. A contract can reject a call with a code of its own, which has status 422. \
         [RECORDS.md](../using/RECORDS.md) lists the validation\nerrors of records, and [CLI.md](../using/CLI.md) the exit codes of commands.\n\n\
         | Code | Status | Title | Hint |\n|---|---|---|---|\n"
    );
    let mut known: Vec<_> = codes::all().collect();
    known.sort_by_key(|info| info.code);
    for codes::CodeInfo { code, status, title, hint } in known {
        writeln!(page, "| `{code}` | {status} | {title} | {hint} |").unwrap();
    }
    page
}

#[test]
fn the_error_reference_lists_the_codes() {
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../docs/integrating/ERRORS.md");
    if env::var_os("UPDATE_DOCS").is_some() {
        fs::write(&path, reference()).unwrap();
    }
    let committed = fs::read_to_string(&path).unwrap_or_default();
    assert!(
        committed == reference(),
        "docs/integrating/ERRORS.md is out of date: run {REGENERATE}"
    );
}
