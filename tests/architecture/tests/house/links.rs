//! The links of the Markdown files, and the pages that other files name.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::Path,
};

use crate::cargo::root;

/// The files of a repository by their paths from its root. A binary file has no text.
pub(crate) struct Repository(BTreeMap<String, String>);

impl Repository {
    /// Reads the files of the work tree, which need not be a Git clone, except ignored files and
    /// the caches of tools.
    pub(crate) fn read() -> Repository {
        let ignored = fs::read_to_string(root().join(".gitignore")).expect("a .gitignore");
        let ignored: Vec<_> = ignored.lines().filter_map(|line| line.strip_prefix('/')).collect();
        let mut repository = Repository(BTreeMap::new());
        let mut unread = vec![root()];
        while let Some(path) = unread.pop() {
            let name = path.strip_prefix(root()).expect("below the root").to_string_lossy();
            if name == ".git" || ignored.contains(&&*name) || path.join("CACHEDIR.TAG").exists() {
                continue;
            }
            if path.is_dir() {
                let entries = fs::read_dir(&path).unwrap_or_else(|e| panic!("{name}: {e}"));
                unread.extend(entries.map(|entry| entry.expect("a readable directory").path()));
            } else {
                let bytes = fs::read(&path).unwrap_or_else(|e| panic!("{name}: {e}"));
                repository.0.insert(name.into(), String::from_utf8(bytes).unwrap_or_default());
            }
        }
        assert!(repository.pages().count() > 30, "the pages are not where this test looks");
        repository
    }

    /// Returns the path and the text of each Markdown file.
    pub(crate) fn pages(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().filter(|it| is_page(it.0)).map(|it| (it.0.as_str(), it.1.as_str()))
    }

    /// Returns the cause if a relative link of `page` does not resolve.
    fn problem(&self, page: &str, link: &str) -> Option<&'static str> {
        let Some(path) = resolve(page, link) else { return Some("outside the repository") };
        let Some(text) = self.0.get(&path) else {
            let is_directory = self.0.keys().any(|file| Path::new(file).starts_with(&path));
            return (!is_directory).then_some("no such file");
        };
        let (_, anchor) = link.split_once('#')?;
        (is_page(&path) && !anchors(text).contains(anchor)).then_some("no such heading")
    }

    fn broken_links(&self) -> Vec<String> {
        let mut broken = Vec::new();
        for (page, text) in self.pages() {
            for link in links(text) {
                broken.extend(self.problem(page, &link).map(|it| format!("{page}: {link}: {it}")));
            }
        }
        broken
    }

    /// Returns the pages that a file other than a page names, and that do not exist.
    fn missing_pages(&self) -> Vec<String> {
        let mut missing = Vec::new();
        for (path, text) in self.0.iter().filter(|it| !is_page(it.0) && !is_recorded(it.0)) {
            for page in named_pages(text).filter(|page| !self.0.contains_key(*page)) {
                missing.push(format!("{path}: {page}"));
            }
        }
        missing
    }

    /// Returns the pages of the manual to which no index links. An index is a README under `docs`.
    fn unlisted_pages(&self) -> Vec<&str> {
        let is_index = |page: &str| page.starts_with("docs/") && page.ends_with("/README.md");
        let mut listed = BTreeSet::from([String::from("docs/README.md")]);
        for (index, text) in self.pages().filter(|it| is_index(it.0)) {
            listed.extend(links(text).iter().filter_map(|it| resolve(index, it)));
        }
        let pages = self.pages().map(|(page, _)| page);
        pages.filter(|page| page.starts_with("docs/") && !listed.contains(*page)).collect()
    }
}

fn is_page(path: &str) -> bool {
    path.ends_with(".md")
}

/// Whether the file records a release: it belongs to the surface, or to a kit, whose directory is
/// named after a commit.
fn is_recorded(path: &str) -> bool {
    let directory = path.strip_prefix("tests/compat/").and_then(|rest| rest.split_once('/'));
    directory
        .is_some_and(|(name, _)| name == "surface" || name.chars().all(|c| c.is_ascii_hexdigit()))
}

/// Returns the path from the root to which a link of `page` leads, or `None` if the link leaves the
/// repository.
fn resolve(page: &str, link: &str) -> Option<String> {
    let target = link.split('#').next().unwrap_or_default();
    if target.is_empty() {
        return Some(page.to_owned());
    }
    let mut parts: Vec<&str> = page.split('/').collect();
    parts.truncate(if target.starts_with('/') { 0 } else { parts.len() - 1 });
    for part in target.split('/').filter(|part| !matches!(*part, "" | ".")) {
        if part == ".." {
            parts.pop()?;
        } else {
            parts.push(part);
        }
    }
    Some(parts.join("/"))
}

/// Returns the lines of a page, with empty lines in place of its fenced code.
pub(crate) fn prose(text: &str) -> impl Iterator<Item = &str> {
    let mut fenced = false;
    text.lines().map(move |line| {
        let is_fence = line.trim_start().starts_with("```");
        fenced ^= is_fence;
        if fenced || is_fence { "" } else { line }
    })
}

/// Returns the relative targets of a page's links and images: inline, by reference, and in HTML.
fn links(text: &str) -> Vec<String> {
    let mut targets = Vec::new();
    for paragraph in prose(text).collect::<Vec<_>>().split(|line| line.is_empty()) {
        let without_code: String = paragraph.join("\n").split('`').step_by(2).collect();
        let definitions = without_code.lines().filter_map(|line| {
            let (label, rest) = line.strip_prefix('[')?.split_once(']')?;
            rest.strip_prefix(':').filter(|_| !label.starts_with('^'))
        });
        let inline = ["](", " src=\"", " href=\""].map(|start| without_code.split(start).skip(1));
        for rest in inline.into_iter().flatten().chain(definitions) {
            let target = rest.trim_start().split([')', '"', ' ', '\n']).next();
            targets.extend(target.filter(|it| !it.contains(':')).map(str::to_owned));
        }
    }
    targets
}

/// Returns the anchors that GitHub gives to the headings of a page.
fn anchors(text: &str) -> BTreeSet<String> {
    let mut anchors = BTreeSet::new();
    for line in prose(text).filter(|line| line.starts_with('#')) {
        let Some(heading) = line.trim_start_matches('#').strip_prefix(' ') else { continue };
        let mut parts = heading.trim().split("](");
        let mut shown = parts.next().unwrap_or_default().to_owned();
        shown.extend(parts.filter_map(|part| Some(part.split_once(')')?.1)));
        let mut slug = shown.to_lowercase().replace(' ', "-");
        slug.retain(|c| c.is_alphanumeric() || matches!(c, '-' | '_'));
        let mut anchor = slug.clone();
        let mut repeats = 0;
        while !anchors.insert(anchor) {
            repeats += 1;
            anchor = format!("{slug}-{repeats}");
        }
    }
    anchors
}

/// Returns the paths of the manual's pages in any text, except in URLs.
fn named_pages(text: &str) -> impl Iterator<Item = &str> {
    let is_boundary = |c: char| !c.is_ascii_alphanumeric() && !"/._-:".contains(c);
    let lines = text.lines().filter(|line| line.contains(".md"));
    let words = lines.flat_map(move |line| line.split(is_boundary));
    words.filter(|word| !word.contains("://")).filter_map(|word| {
        let path = &word[word.find("docs/")?..];
        Some(&path[..path.find(".md")? + ".md".len()])
    })
}

#[test]
fn every_relative_link_and_image_resolves() {
    let broken = Repository::read().broken_links();
    assert!(broken.is_empty(), "broken links:\n{}", broken.join("\n"));
}

#[test]
fn every_page_that_a_source_names_exists() {
    let missing = Repository::read().missing_pages();
    assert!(missing.is_empty(), "missing pages:\n{}", missing.join("\n"));
}

#[test]
fn an_index_links_to_every_page() {
    let repository = Repository::read();
    let unlisted = repository.unlisted_pages();
    assert!(unlisted.is_empty(), "no index under docs links to {unlisted:?}");
}

#[test]
fn the_checks_find_each_kind_of_mistake() {
    // These paths are assembled, because this file is checked too.
    let [listed, unlisted, gone] = ["A", "B", "GONE"].map(|name| format!("docs/{name}.md"));
    let readme = format!(
        "[a]({listed}#a-nodes-disk_2) [b]({listed}#usage-1) [c](docs) [d](https://example.org/x.md)\n\
         `[code](no.md)` [wrapped\ntext]({listed}#comment) ![e](no.png) <img src=\"no.svg\">\n\n\
         [f]: ../out.md\n"
    );
    let page = "# A [node's](../README.md) `disk_2`\n## Usage\n## Usage\n\
                ```sh\n# Comment\n[code](no.md)\n```\n[own](#usage-2) [case](b.md)";
    let source = format!("// See ../{listed}, {gone}. https://example.org/{gone}");
    let files = [
        ("README.md", readme.as_str()),
        ("docs/README.md", "[a](A.md)"),
        (&listed, page),
        (&unlisted, ""),
        ("main.rs", &source),
        ("tests/compat/surface/openapi.json", &source),
    ];
    let repository = Repository(files.map(|(path, text)| (path.into(), text.into())).into());
    let broken = [
        format!("README.md: {listed}#comment: no such heading"),
        "README.md: no.png: no such file".into(),
        "README.md: no.svg: no such file".into(),
        "README.md: ../out.md: outside the repository".into(),
        format!("{listed}: #usage-2: no such heading"),
        format!("{listed}: b.md: no such file"),
    ];
    assert_eq!(repository.broken_links(), broken);
    assert_eq!(repository.missing_pages(), [format!("main.rs: {gone}")]);
    assert_eq!(repository.unlisted_pages(), [unlisted]);
}
