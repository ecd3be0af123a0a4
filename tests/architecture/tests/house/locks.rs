//! A statement takes a read lock only once.
//!
//! A temporary guard lives until the end of its statement. If a writer arrives between two reads,
//! the second read waits for the writer, and the writer waits for the first guard. The `borrow` of
//! a Tokio watch channel takes such a lock too.

use std::collections::BTreeSet;

use crate::sources;

/// Returns the locks that one statement of `code` reads twice.
fn locks_read_twice(code: &str) -> Vec<String> {
    let code = Vec::from_iter(code.split_whitespace()).join(" ").replace(" .", ".");
    let is_in_path = |it: char| it.is_alphanumeric() || "._".contains(it);
    let mut repeated = Vec::new();
    for statement in code.split(';').flat_map(|it| it.split(" fn ")) {
        let mut seen = BTreeSet::new();
        let reads = statement.match_indices(".borrow()").chain(statement.match_indices(".read()"));
        let locks = reads.filter_map(|(at, _)| statement[..at].rsplit(|it| !is_in_path(it)).next());
        repeated.extend(locks.filter(|it| !seen.insert(*it)).map(str::to_owned));
    }
    repeated
}

#[test]
fn no_statement_of_the_node_reads_a_lock_twice() {
    assert_eq!(locks_read_twice("Pair { a: it.x.borrow().a, b: it\n.x.borrow().b }"), ["it.x"]);
    for source in sources::all().iter().filter(|it| it.path.starts_with("node")) {
        let code = Vec::from_iter(source.product_lines().map(|(_, line)| line)).join("\n");
        assert_eq!(locks_read_twice(&code), [""; 0], "{}", source.path.display());
    }
}
