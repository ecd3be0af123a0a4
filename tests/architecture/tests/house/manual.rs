//! The shape of the README and of the manual's guides.

use crate::links::{Repository, prose};

/// The stem of "machine translation" in Spanish, French and Portuguese.
const MACHINE_TRANSLATED: [&str; 2] = ["automátic", "automatique"];

fn words(text: &str) -> usize {
    text.split_whitespace().count()
}

fn is_translation(page: &str) -> bool {
    page.strip_prefix("docs/guides/").is_some_and(|name| name.contains('/'))
}

fn is_step(line: &str) -> bool {
    line.trim_start().split_once(". ").is_some_and(|(number, _)| number.parse::<u8>().is_ok())
}

#[test]
fn the_readme_has_under_750_words_and_links_to_the_index() {
    let repository = Repository::read();
    let (_, text) = repository.pages().find(|it| it.0 == "README.md").unwrap();
    assert!(words(text) < 750, "README.md has {} words", words(text));
    assert!(text.contains("](docs/README.md)"));
}

#[test]
fn a_guide_has_at_most_350_words_eight_steps_and_one_image() {
    let repository = Repository::read();
    let is_guide = |page: &str| {
        page.starts_with("docs/guides/") && !is_translation(page) && !page.ends_with("README.md")
    };
    let guides: Vec<_> = repository.pages().filter(|it| is_guide(it.0)).collect();
    assert!(!guides.is_empty(), "the guides are not where this test looks");
    let problems = guides.iter().filter_map(|(page, text)| {
        let words = words(text);
        let steps = prose(text).filter(|it| is_step(it)).count();
        let images = text.matches("![").count() + text.matches("<img ").count();
        let is_short = words <= 350 && (1..=8).contains(&steps) && images <= 1;
        (!is_short).then(|| format!("{page}: {words} words, {steps} steps, {images} images"))
    });
    assert_eq!(problems.collect::<Vec<_>>(), [""; 0]);
}

#[test]
fn a_translation_says_that_it_is_machine_translated() {
    let repository = Repository::read();
    let translations: Vec<_> = repository.pages().filter(|it| is_translation(it.0)).collect();
    assert!(!translations.is_empty(), "the translations are not where this test looks");
    let is_label = |line: &str| {
        line.to_lowercase().contains("tradu")
            && MACHINE_TRANSLATED.iter().any(|it| line.contains(it))
    };
    let unlabelled = translations.iter().filter(|it| !it.1.lines().any(is_label));
    assert_eq!(unlabelled.map(|it| it.0).collect::<Vec<_>>(), [""; 0]);
}
