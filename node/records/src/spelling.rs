//! Normalizes a company's name for comparison: removes case, accents and punctuation, and separates
//! the legal form.

use icu_normalizer::{ComposingNormalizerBorrowed, DecomposingNormalizerBorrowed};

/// Legal forms after [`fold`], without spaces. Each entry lists the spellings of one form.
const LEGAL_FORMS: &[&str] = &[
    "sa sociedadanonima sociedadeanonima societeanonyme",
    "sadecv sociedadanonimadecapitalvariable",
    "sabdecv",
    "sapidecv",
    "sac sociedadanonimacerrada",
    "saa sociedadanonimaabierta",
    "saci",
    "saic",
    "sau",
    "sas sociedadporaccionessimplificada societeparactionssimplifiee",
    "spa sociedadporacciones societaperazioni",
    "srl sderl sociedadderesponsabilidadlimitada",
    "sderldecv",
    "sarl societearesponsabilitelimitee",
    "sl sociedadlimitada",
    "ltda limitada",
    "cialtda cialimitada companialimitada",
    "eirl",
    "eireli",
    "ltd limited",
    "coltd companylimited colimited companyltd",
    "ptyltd",
    "pteltd",
    "pvtltd privatelimited",
    "sdnbhd",
    "inc incorporated",
    "corp corporation",
    "llc",
    "llp",
    "plc",
    "gmbh",
    "gmbhcokg gmbhundcokg",
    "ag aktiengesellschaft",
    "bv",
    "nv",
    "ооо",
    "ذمم",
    "شذمم",
    "شمم",
    "有限公司 有限责任公司 有限責任公司",
    "股份有限公司",
    "株式会社",
];

/// Pairs of a common abbreviation and its full word. Names that differ only by these abbreviations
/// are graded as similar, not as the same.
const ABBREVIATIONS: [(&str, &str); 7] = [
    ("hnos", "hermanos"),
    ("hnas", "hermanas"),
    ("cia", "compania"),
    ("companhia", "compania"),
    ("cie", "compagnie"),
    ("bros", "brothers"),
    ("intl", "international"),
];

/// Maximum number of words in a legal form, such as `S. de R. L. de C. V.`.
const MAX_FORM_WORDS: usize = 8;

/// A name in its comparable form.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Spelling {
    /// All words, normalized by [`fold`], with one space between them.
    pub folded: Box<str>,
    /// The words without the legal form, with initials joined: `j p morgan` becomes `jp morgan`.
    pub core: Box<str>,
    /// The legal form with which the name ends, as an index into the list of known forms.
    pub form: Option<usize>,
}

impl Spelling {
    /// Normalizes a name.
    pub fn of(name: &str) -> Spelling {
        let folded = fold(name);
        let (rest, form) =
            split_legal_form(&folded).map_or((&*folded, None), |(rest, form)| (rest, Some(form)));
        let mut core = String::new();
        let mut after_initial = false;
        for word in rest.split_whitespace() {
            let mut letters = word.chars();
            let is_initial =
                letters.next().is_some_and(char::is_alphabetic) && letters.next().is_none();
            let is_joined = (is_initial && after_initial)
                || (word.starts_with(is_unspaced) && core.ends_with(is_unspaced));
            if !core.is_empty() && !is_joined {
                core.push(' ');
            }
            core.push_str(word);
            after_initial = is_initial;
        }
        Spelling { core: core.into(), form, folded: folded.into() }
    }

    /// Returns the letters of the core without spaces, and with abbreviations written out.
    pub fn letters(&self) -> Vec<char> {
        self.core.split(' ').map(expand_abbreviation).flat_map(str::chars).collect()
    }
}

/// Returns the word that an abbreviation stands for, or else the word itself.
pub fn expand_abbreviation(word: &str) -> &str {
    ABBREVIATIONS
        .iter()
        .find(|(abbreviation, _)| *abbreviation == word)
        .map_or(word, |&(_, full_word)| full_word)
}

/// Strips the longest matching legal form from the end of a folded name. Returns the rest of the
/// name and the form's index in [`LEGAL_FORMS`].
fn split_legal_form(folded: &str) -> Option<(&str, usize)> {
    let spaces = folded.rmatch_indices(' ').take(MAX_FORM_WORDS).map(|(offset, _)| offset);
    // Also try to split between letters, because Chinese and Japanese have no space before the
    // legal form.
    let unspaced = folded
        .char_indices()
        .rev()
        .take(MAX_FORM_WORDS)
        .filter(|&(offset, letter)| offset > 0 && is_unspaced(letter));
    let candidates = spaces.chain(unspaced.map(|(offset, _)| offset)).filter_map(|offset| {
        let suffix = || folded[offset..].chars().filter(|it| *it != ' ');
        let is_form = |spellings: &&str| spellings.split(' ').any(|it| it.chars().eq(suffix()));
        Some((folded[..offset].trim_end(), LEGAL_FORMS.iter().position(is_form)?))
    });
    candidates.min_by_key(|(rest, _)| rest.len())
}

/// Whether a letter is of a script that has no spaces between words: Thai, Japanese or Chinese.
fn is_unspaced(letter: char) -> bool {
    matches!(letter, '\u{e00}'..='\u{e7f}' | '\u{3040}'..='\u{30ff}' | '\u{3400}'..='\u{9fff}' | '\u{20000}'..='\u{323af}')
}

/// Whether a search may begin within a word at this letter. Arabic and Korean attach particles and
/// articles to words.
pub fn allows_match_inside_word(letter: char) -> bool {
    is_unspaced(letter) || matches!(letter, '\u{621}'..='\u{6d3}' | '\u{1100}'..='\u{1112}')
}

/// Whether a text has more characters than `limit`, as written or with its ligatures written out.
pub fn is_longer_than(text: &str, limit: usize) -> bool {
    let letter_past_limit =
        || ComposingNormalizerBorrowed::new_nfkc().normalize_iter(text.chars()).nth(limit);
    (text.len() > limit && text.chars().nth(limit).is_some())
        || (!text.is_ascii() && letter_past_limit().is_some())
}

/// Returns a text in lower case and without accents, with one space for each run of punctuation.
pub fn fold(text: &str) -> String {
    let mut folded = String::with_capacity(text.len());
    let decomposed = DecomposingNormalizerBorrowed::new_nfkd().normalize(text);
    for letter in decomposed.chars().flat_map(char::to_lowercase) {
        match letter {
            // Drop accents, Arabic vowel signs, the Arabic elongation stroke (tatweel) and
            // invisible characters.
            '\u{300}'..='\u{36f}' | '\u{64b}'..='\u{65f}' | '\u{670}' | '\u{640}' => {}
            '\u{ad}' | '\u{200b}'..='\u{200f}' | '\u{2060}' | '\u{feff}' => {}
            // Unicode has no decomposition for these letters.
            'ß' => folded.push_str("ss"),
            'æ' => folded.push_str("ae"),
            'œ' => folded.push_str("oe"),
            'ø' => folded.push('o'),
            'ł' => folded.push('l'),
            'đ' => folded.push('d'),
            'ς' => folded.push('σ'),
            'ı' => folded.push('i'),
            'ى' => folded.push('ي'),
            'ة' => folded.push('ه'),
            // Keep tone and voicing marks, because they distinguish words in Thai and Japanese.
            '\u{e47}'..='\u{e4e}' | '\u{3099}' | '\u{309a}' => folded.push(letter),
            _ if letter.is_alphanumeric() => folded.push(letter),
            _ if folded.is_empty() || folded.ends_with(' ') => {}
            _ => folded.push(' '),
        }
    }
    folded.truncate(folded.trim_end().len());
    folded
}
