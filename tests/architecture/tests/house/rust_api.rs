//! Rust programs that were written against a release still compile. `tests/compat/surface` lists
//! the released API.

use std::{collections::BTreeSet, fs};

use precinto_architecture_tests::{Hidden, is_exhaustive_type, sdk_api};

use crate::cargo::root;

/// The public items that the next release will freeze, by the start of their lines. A comment names
/// the users of each.
const NEEDED: &[&str] = &[
    // A program that verifies a list proof reads both from each row.
    "precinto_protocol::proof::list::ProvenRow.covers",
    "precinto_protocol::proof::list::ProvenRow.suspended_or_revoked",
    // A program that checks a document at a border reads these from the node's response.
    "precinto_client::types::CarnetMovement.missing_exits",
    "precinto_client::types::DetailedDocument.later_holder",
    "precinto_client::types::MissingExit",
    // The node and the CLI read this field. The list of the API includes hidden fields.
    "precinto_protocol::documents::RecordedMovement.missing_exits",
];

type Api = BTreeSet<String>;

/// Returns all that any release offered.
fn released() -> Api {
    let read = |name: &str| {
        let file = root().join("tests/compat/surface").join(name);
        fs::read_to_string(&file).unwrap_or_else(|e| panic!("{}: {e}", file.display()))
    };
    let newest = read("rust.txt");
    let earlier = read("earlier.txt");
    let hidden = earlier.lines().filter_map(|line| line.strip_prefix("rust: "));
    newest.lines().chain(hidden).map(str::to_owned).collect()
}

fn new_exhaustive_types<'a>(released: &Api, now: &'a Api) -> Vec<&'a String> {
    let path = |line: &str| line.split(' ').next().map(str::to_owned);
    let known: BTreeSet<_> = released.iter().map(|line| path(line)).collect();
    now.iter().filter(|line| is_exhaustive_type(line) && !known.contains(&path(line))).collect()
}

#[test]
fn the_api_of_every_release_still_exists() {
    let now = sdk_api(&root(), Hidden::Included).unwrap();
    let released = released();
    let lost: Vec<&String> = released.difference(&now).collect();
    assert!(lost.is_empty(), "released, and now changed or missing: {lost:#?}");
}

#[test]
fn new_public_items_are_needed_and_can_grow() {
    let released = released();
    let now = sdk_api(&root(), Hidden::Omitted).unwrap();
    let is_needed = |line: &&String| NEEDED.iter().any(|start| line.starts_with(start));
    let unneeded: Vec<_> = now.difference(&released).filter(|line| !is_needed(line)).collect();
    assert!(
        unneeded.is_empty(),
        "mark these #[doc(hidden)], or list them in NEEDED: {unneeded:#?}"
    );
    let new = new_exhaustive_types(&released, &now);
    assert!(new.is_empty(), "these new types need #[non_exhaustive]: {new:#?}");
}

const SAMPLE: &str = r#"
    mod inner {
        pub struct Closed { pub a: u8 }
        pub struct Private { pub b: u8, c: u8 }
        #[derive(Clone, Debug)]
        pub enum Choice { One { d: u8 }, Two(u8) }
        #[non_exhaustive]
        pub enum Growing { First }
    }
    mod methods {
        use crate::Closed;
        impl Closed { pub fn get(&self, name: &str) -> core::primitive::u8 { 0 } fn own() {} }
    }
    pub mod codes { named! { pub enum Code { A = 0, "a"; } } }
    pub use inner::{Choice, Closed, Growing, Private};
    pub trait Port { fn read(&self); }
"#;

/// Returns the API of an SDK whose crates consist of `source`.
fn api_of(source: &str) -> anyhow::Result<Api> {
    api_with(source, Hidden::Omitted)
}

fn api_with(source: &str, hidden: Hidden) -> anyhow::Result<Api> {
    let checkout = tempfile::tempdir()?;
    for name in ["client", "contract", "protocol"] {
        let src = checkout.path().join("sdk").join(name).join("src");
        fs::create_dir_all(&src)?;
        fs::write(src.join("lib.rs"), source)?;
    }
    sdk_api(checkout.path(), hidden)
}

fn changed(from: &str, to: &str) -> Api {
    assert!(SAMPLE.contains(from), "{from}");
    api_of(&SAMPLE.replace(from, to)).expect("the changed sample is valid Rust")
}

#[test]
fn a_breaking_change_removes_a_line() {
    let released = api_of(SAMPLE).unwrap();
    for (from, to) in [
        ("pub a: u8", "pub a: u8, pub z: u8"),
        ("pub a: u8", "pub a: u8, z: u8"),
        ("pub a: u8", "pub a: u16"),
        ("pub b: u8, ", ""),
        ("pub struct Closed", "#[non_exhaustive] pub struct Closed"),
        ("Two(u8)", "Two(u8), Three"),
        (", Two(u8)", ""),
        ("Two(u8)", "Two(u8, u8)"),
        ("d: u8", "d: u8, z: u8"),
        ("First", "Second"),
        (r#""a";"#, r#""a"; B = 1, "b";"#),
        ("Clone, ", ""),
        ("pub fn get", "pub(crate) fn get"),
        ("name: &str", "name: &str, more: u8"),
        ("Choice, Closed", "Closed"),
        ("pub mod codes", "mod codes"),
        ("fn read(&self);", "fn read(&self); fn write(&self);"),
    ] {
        assert!(!released.is_subset(&changed(from, to)), "{from} -> {to}");
    }
}

#[test]
fn a_compatible_change_removes_no_line() {
    let released = api_of(SAMPLE).unwrap();
    for (from, to) in [
        ("c: u8", "c: u16, pub z: u8"),
        ("First", "First, Second"),
        ("fn own() {}", "pub fn other() {}"),
        ("name: &str", "renamed: &str,"),
        ("core::primitive::u8", "u8"),
        ("inner", "moved"),
        ("fn read(&self);", "fn read(&self); fn write(&self) {}"),
    ] {
        assert!(released.is_subset(&changed(from, to)), "{from} -> {to}");
    }
}

#[test]
fn only_a_new_type_that_cannot_grow_is_reported() {
    let released = api_of(SAMPLE).unwrap();
    for (added, reported) in [
        ("pub struct New { pub a: u8 }", true),
        ("pub struct New<T>(pub T);", true),
        ("pub enum New { A }", true),
        (r#"named! { pub enum New { A = 0, "a"; } }"#, true),
        (r#"named! { #[non_exhaustive] pub enum New { A = 0, "a"; } }"#, false),
        ("#[non_exhaustive] pub struct New { pub a: u8 }", false),
        ("pub struct New { a: u8 }", false),
        ("pub(crate) enum New { A }", false),
    ] {
        let now = api_of(&format!("{SAMPLE} {added}")).unwrap();
        assert_eq!(!new_exhaustive_types(&released, &now).is_empty(), reported, "{added}");
    }
}

#[test]
fn a_hidden_item_is_not_recorded_but_can_be_checked() {
    let released = api_of(SAMPLE).unwrap();
    for added in [
        "#[doc(hidden)] pub fn new() {}",
        "#[doc(hidden)] pub mod new { pub struct New; }",
        "mod new { #[doc(hidden)] pub struct New; impl New { pub fn get() {} } } pub use new::New;",
        "mod new { pub struct New; } #[doc(hidden)] pub mod macros { pub use crate::new::New; }",
        "impl Closed { #[doc(hidden)] pub fn new() {} }",
        "#[doc(hidden)] impl Closed { pub fn new() {} }",
    ] {
        let source = format!("{SAMPLE} {added}");
        assert_eq!(api_of(&source).unwrap(), released, "{added}");
        assert!(api_with(&source, Hidden::Included).unwrap().len() > released.len(), "{added}");
    }
}

#[test]
fn names_that_cannot_be_listed_are_an_error() {
    for hidden in ["mod inner {} pub use inner::*;", "define! { Name }"] {
        assert!(api_of(hidden).unwrap_err().to_string().contains("cannot list"), "{hidden}");
    }
}
