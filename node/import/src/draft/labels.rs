//! Translated labels of fields, codes and countries, in the explorer's languages.
//! `scripts/labels.py` generates the data files.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::LazyLock,
};

use precinto_tabular::fold;

const DATA: [&str; 2] =
    [include_str!("../../data/labels.tsv"), include_str!("../../data/cldr/countries.tsv")];

/// Words and signs between the alternatives of a name, as in `Cocaine or crack` and
/// `MDMA (ecstasy)`.
const ALTERNATIVE_SEPARATORS: [&str; 5] = [" or ", " o ", " ou ", "(", ")"];

/// One code list, such as the countries or the units, with the labels of its codes.
#[derive(Default)]
pub(crate) struct Labels {
    /// Each code with its English name.
    pub codes: Vec<(&'static str, &'static str)>,
    /// Maps each label, normalized by `fold`, to the codes that have that label.
    by_name: BTreeMap<String, Vec<&'static str>>,
    /// The same for each word of a label.
    by_word: BTreeMap<String, BTreeSet<&'static str>>,
}

static LISTS: LazyLock<BTreeMap<&str, Labels>> = LazyLock::new(|| {
    let mut lists = BTreeMap::<&str, Labels>::new();
    for line in DATA.iter().flat_map(|it| it.lines()) {
        let cells: Vec<&str> = line.split('\t').collect();
        let [list, code, english, ..] = cells[..] else { continue };
        let labels = lists.entry(list).or_default();
        labels.codes.push((code, english));
        for name in &cells[2..] {
            for word in name.split(|it: char| !it.is_alphanumeric()) {
                labels.by_word.entry(fold(word)).or_default().insert(code);
            }
            let parts = ALTERNATIVE_SEPARATORS
                .iter()
                .fold((*name).to_owned(), |text, sign| text.replace(sign, "\t"));
            // Each alternative is also a label, except in the names of countries and fields.
            let parts = parts.split('\t').filter(|_| !matches!(list, "countries" | "field"));
            let is_hiding_place = list == "concealment-methods" && code != "none";
            let hiding_places = parts.clone().filter(|_| is_hiding_place).map(without_preposition);
            for name in
                parts.chain(hiding_places).chain([*name]).map(fold).filter(|it| !it.is_empty())
            {
                let codes = labels.by_name.entry(name).or_default();
                codes.extend((!codes.contains(&code)).then_some(code));
            }
        }
    }
    lists
});

/// Strips leading prepositions and articles: `In the cooling unit` becomes `cooling unit`.
fn without_preposition(mut name: &str) -> &str {
    while let Some((word, rest)) = name.split_once(' ')
        && (word.chars().count() <= 3 || word.eq_ignore_ascii_case("dans"))
    {
        name = rest;
    }
    name
}

impl Labels {
    /// Returns the list with this name, such as `countries`, `units` or `field`.
    pub(crate) fn named(name: &str) -> Option<&'static Labels> {
        LISTS.get(name)
    }

    /// Finds the code list that has the labels for `codes`: the longest list whose codes are all in
    /// `codes`.
    pub(crate) fn for_codes(codes: &[&str]) -> Option<&'static Labels> {
        let matching_lists =
            LISTS.values().filter(|list| list.codes.iter().all(|it| codes.contains(&it.0)));
        matching_lists.max_by_key(|it| it.codes.len())
    }

    /// Returns all codes with this name.
    pub(crate) fn codes_with_label(&self, name: &str) -> &[&'static str] {
        self.by_name.get(&fold(name)).map_or(&[], Vec::as_slice)
    }

    /// Returns the code with this name, in the singular or the plural; `None` unless exactly one
    /// code matches.
    pub(crate) fn code(&self, name: &str) -> Option<&'static str> {
        let forms =
            [name.to_owned(), format!("{name}s"), name.trim_end_matches(['s', 'S']).to_owned()];
        match forms.iter().map(|it| self.codes_with_label(it)).find(|it| !it.is_empty())? {
            [only] => Some(only),
            _ => None,
        }
    }
}

/// Returns the ISO 3166-1 code of a country that is named in English, Spanish, Portuguese or
/// French, or by a code.
pub fn country(text: &str) -> Option<&'static str> {
    let countries = Labels::named("countries")?;
    let by_code = countries.codes.iter().map(|it| it.0).find(|it| it.eq_ignore_ascii_case(text));
    let names = [text.to_owned(), text.replace(" and ", " & ").replace("Saint ", "St ")];
    by_code.or_else(|| {
        names.iter().find_map(|name| {
            if let [only] = countries.codes_with_label(name) { Some(*only) } else { None }
        })
    })
}

/// Looks up `text` in a code list, such as `drug-types`. Returns the codes that have this label in
/// English, Spanish, Portuguese or French.
pub fn codes_named(list: &str, text: &str) -> &'static [&'static str] {
    Labels::named(list).map_or(&[], |it| it.codes_with_label(text))
}

/// Like [`codes_named`], but returns the codes that have this word anywhere in a label.
pub fn codes_with_word(list: &str, word: &str) -> impl Iterator<Item = &'static str> + use<> {
    Labels::named(list).and_then(|it| it.by_word.get(&fold(word))).into_iter().flatten().copied()
}
