//! A statement sets one variable, unless it swaps values or takes one value apart.
//!
//! This module checks Rust and Python. `explorer/eslint.config.js` has the rule for TypeScript.

use std::{fs, path::PathBuf, process::Command};

use quote::ToTokens;
use syn::{Expr, Pat, Stmt};

use crate::{cargo::root, sources};

/// Returns the tokens of each element as text, with a space around every name.
fn spaced<T: ToTokens>(elements: impl IntoIterator<Item = T>) -> Vec<String> {
    let text =
        |element: T| element.to_token_stream().to_string().replace(['(', ')', '[', ']'], " ");
    elements.into_iter().map(|element| format!(" {} ", text(element))).collect()
}

/// Returns the parts of a tuple or slice pattern, and nothing for any other pattern.
fn pattern_parts(pattern: &Pat) -> Vec<String> {
    match pattern {
        Pat::Tuple(tuple) => spaced(&tuple.elems),
        Pat::Slice(slice) => spaced(&slice.elems),
        Pat::Type(typed) => pattern_parts(&typed.pat),
        _ => Vec::new(),
    }
}

/// Returns the elements of a tuple or array literal, and nothing for any other expression.
fn literal_parts(expression: &Expr) -> Vec<String> {
    match expression {
        Expr::Tuple(tuple) => spaced(&tuple.elems),
        Expr::Array(array) => spaced(&array.elems),
        _ => Vec::new(),
    }
}

fn is_packed(statement: &Stmt) -> bool {
    let (targets, values) = match statement {
        Stmt::Local(local) => match &local.init {
            None => return pattern_parts(&local.pat).len() > 1,
            // With `else`, the statement is one condition on several values.
            Some(init) if init.diverge.is_some() => return false,
            Some(init) => (pattern_parts(&local.pat), literal_parts(&init.expr)),
        },
        Stmt::Expr(Expr::Assign(assignment), _) => {
            (literal_parts(&assignment.left), literal_parts(&assignment.right))
        }
        _ => return false,
    };
    let is_swap = targets
        .iter()
        .zip(&values)
        .all(|(own, value)| targets.iter().any(|target| target != own && value.contains(target)));
    targets.len() > 1 && values.len() > 1 && !is_swap
}

/// Returns the line numbers of the packed statements. Parsing from the start of a line also finds
/// the statements inside macros.
fn packed_rust_lines(text: &str) -> Vec<usize> {
    let mut packed = Vec::new();
    let mut rest = text;
    for (index, line) in text.split_inclusive('\n').enumerate() {
        let code = line.trim();
        let is_assignment =
            code.starts_with('(') && (code.contains(") = ") || code.ends_with(") ="));
        if is_assignment || code.starts_with("let (") || code.starts_with("let [") {
            let mut candidates = rest.match_indices(';').map(|(end, _)| &rest[..=end]);
            let statement = candidates.find_map(|candidate| syn::parse_str(candidate).ok());
            if statement.as_ref().is_some_and(is_packed) {
                packed.push(index + 1);
            }
        }
        rest = &rest[line.len()..];
    }
    packed
}

/// Returns one line `path:line` for each packed statement of the Python files.
fn packed_python(paths: impl IntoIterator<Item = PathBuf>) -> String {
    let mut python = Command::new("python3");
    python.current_dir(root()).arg("scripts/packed_statements.py").args(paths);
    let output = python.output().expect("Python starts");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("the paths are UTF-8")
}

#[test]
fn a_statement_sets_one_variable() {
    let all = sources::of_every_language();
    let python = all.iter().filter(|source| source.extension() == "py");
    let mut packed = packed_python(python.map(|source| source.path.clone()));
    for source in all.iter().filter(|source| source.extension() == "rs") {
        for line in packed_rust_lines(&source.text) {
            packed += &format!("{}:{line}\n", source.path.display());
        }
    }
    assert!(packed.is_empty(), "write one statement for each variable:\n{packed}");
}

#[test]
fn swapping_and_destructuring_are_not_packing() {
    let rust = [
        "let (a, mut b): (u8, _) = (1, [0; 2]);",
        "let [a, b] = [1, 2];",
        "(self.a, self.b) = (a, b);",
        "let (a, b);",
        "(a, b) = (b, f(a));",
        "let (a, b) = (1..3).partition(f);",
        "let (Some(a), Some(b)) = (x, y) else { return };",
    ];
    assert_eq!(packed_rust_lines(&rust.join("\n")), [1, 2, 3, 4]);

    let file = tempfile::NamedTempFile::new().unwrap();
    fs::write(&file, "a, b = b, f(a)\na, b = 1, 2\na, b = f()\n").unwrap();
    assert_eq!(packed_python([file.path().into()]), format!("{}:2\n", file.path().display()));
}
