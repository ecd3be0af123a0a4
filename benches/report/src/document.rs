//! Regenerates the tables between the markers of a document.
//!
//! ```text
//! <!-- bench:NAME -->
//! (generated table)
//! <!-- /bench:NAME -->
//! ```

use anyhow::{Context, bail};

const BEGIN: &str = "<!-- bench:";
const END: &str = " -->";

/// Returns the document with the text between each pair of markers replaced by `render(name)`.
///
/// # Errors
/// If a marker is not closed, or `render` has no table of that name.
pub fn renew(document: &str, render: impl Fn(&str) -> Option<String>) -> anyhow::Result<String> {
    let mut renewed = String::with_capacity(document.len());
    let mut rest = document;
    while let Some(at) = rest.find(BEGIN) {
        let (before, marked) = rest.split_at(at);
        let name = &marked[BEGIN.len()..];
        let name = &name[..name.find(END).context("a marker without an end")?];
        if name.contains('\n') {
            bail!("a marker over several lines: {name:?}");
        }
        let close = format!("<!-- /bench:{name} -->");
        let after = marked.find(&close).with_context(|| format!("{name} is not closed"))?;
        let table = render(name).with_context(|| format!("there is no table {name:?}"))?;
        let table = table.trim();
        renewed += before;
        renewed += &format!("{BEGIN}{name}{END}\n{table}\n{close}");
        rest = &marked[after + close.len()..];
    }
    Ok(renewed + rest)
}

/// Returns the document with only the table `name` renewed.
///
/// # Errors
/// If the document has no such table, or as [`renew`].
pub fn renew_one(
    document: &str,
    name: &str,
    render: impl Fn(&str) -> Option<String>,
) -> anyhow::Result<String> {
    let begin = document.find(&format!("{BEGIN}{name}{END}"));
    let (before, marked) = document.split_at(begin.with_context(|| format!("no table {name:?}"))?);
    let next = marked[BEGIN.len()..].find(BEGIN).map_or(marked.len(), |at| at + BEGIN.len());
    let (table, after) = marked.split_at(next);
    Ok(format!("{before}{}{after}", renew(table, render)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    const DOCUMENT: &str = "a\n<!-- bench:x -->\nold\n<!-- /bench:x -->\nb\n<!-- bench:y -->\
                            <!-- /bench:y -->\nc\n";

    #[test]
    fn what_stands_between_markers_is_replaced_and_nothing_else() {
        let renewed = renew(DOCUMENT, |name| Some(format!("table {name}\n"))).unwrap();
        let expected = "a\n<!-- bench:x -->\ntable x\n<!-- /bench:x -->\nb\n<!-- bench:y -->\n\
                        table y\n<!-- /bench:y -->\nc\n";
        assert_eq!(renewed, expected);
        let again = renew(&renewed, |name| Some(format!("table {name}"))).unwrap();
        assert_eq!(again, renewed);
    }

    #[test]
    fn renewing_one_table_leaves_the_others() {
        let renewed = |name| renew_one(DOCUMENT, name, |_| Some("new".into()));
        assert_eq!(renewed("x").unwrap(), DOCUMENT.replace("old", "new"));
        assert_eq!(renewed("y").unwrap(), DOCUMENT.replace("--><!--", "-->\nnew\n<!--"));
        assert!(renewed("z").is_err());
    }

    #[test]
    fn markers_that_are_open_or_unknown_are_errors() {
        assert!(renew("<!-- bench:x -->\n", |_| Some(String::new())).is_err());
        assert!(renew("<!-- bench:x", |_| Some(String::new())).is_err());
        assert!(renew(DOCUMENT, |name| (name == "x").then(String::new)).is_err());
    }
}
