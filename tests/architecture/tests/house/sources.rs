//! The sources, as text.

use std::{
    fs,
    path::{Path, PathBuf},
};

use crate::cargo::root;

/// The directories with the Rust sources of the workspaces.
const HOMES: [&str; 5] = ["sdk", "node", "contracts", "tests", "benches"];

/// The other directories that hold sources.
const OTHER_HOMES: [&str; 7] = ["explorer", "examples", "scripts", "schemas", "fuzz", "ops", ".ci"];

/// Extensions of the sources in every language.
pub(crate) const LANGUAGES: [&str; 8] = ["rs", "ts", "tsx", "js", "css", "py", "sh", "sql"];

/// A source file.
pub(crate) struct Source {
    /// The path from the repository's root.
    pub(crate) path: PathBuf,
    pub(crate) text: String,
}

/// Every Rust source of the repository.
pub(crate) fn all() -> Vec<Source> {
    let mut sources = Vec::new();
    for home in HOMES {
        collect(&root().join(home), &["rs"], &mut sources);
    }
    assert!(sources.len() > 50, "the sources are not where this test looks");
    sources
}

/// Returns the sources in every language.
pub(crate) fn of_every_language() -> Vec<Source> {
    let mut sources = Vec::new();
    for home in HOMES.iter().chain(&OTHER_HOMES) {
        collect(&root().join(home), &LANGUAGES, &mut sources);
    }
    sources
}

fn collect(folder: &Path, extensions: &[&str], sources: &mut Vec<Source>) {
    let entries = fs::read_dir(folder).unwrap_or_else(|e| panic!("{}: {e}", folder.display()));
    for entry in entries {
        let path = entry.expect("a readable folder").path();
        if ["target", "node_modules", "dist", ".venv", "schema.d.ts"]
            .iter()
            .any(|built| path.ends_with(built))
        {
            continue;
        }
        if path.is_dir() {
            collect(&path, extensions, sources);
        } else if path.extension().is_some_and(|it| extensions.iter().any(|wanted| it == *wanted)) {
            let text = fs::read_to_string(&path).expect("sources are UTF-8");
            let path = path.strip_prefix(root()).expect("below the root").into();
            sources.push(Source { path, text });
        }
    }
}

impl Source {
    pub(crate) fn extension(&self) -> &str {
        self.path.extension().and_then(|it| it.to_str()).unwrap_or_default()
    }

    /// Whether the file is product code of the crate in `folder`, and not one of its tests.
    pub(crate) fn is_product_of(&self, folder: &str) -> bool {
        let test = self.path.ends_with("tests.rs") || self.path.iter().any(|part| part == "tests");
        self.path.starts_with(Path::new(folder).join("src")) && !test
    }

    /// Returns the numbered lines of product code, without comments and without the tests at the
    /// end of the file.
    pub(crate) fn product_lines(&self) -> impl Iterator<Item = (usize, &str)> {
        self.text
            .lines()
            .take_while(|line| {
                !line.starts_with("#[cfg(test)]") && !line.starts_with("#[cfg(all(test")
            })
            .enumerate()
            .map(|(index, line)| (index + 1, line.split("//").next().unwrap_or_default()))
    }
}
