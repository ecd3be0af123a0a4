//! The possible interpretations (*readings*) of a typed text as identifiers or as an authorization
//! number.
//!
//! CNPJ (Brazil), NIT (Colombia), RFC (Mexico) and RUT are national tax numbers. A TIN is a trader
//! identification number, which starts with a country code.

use precinto_protocol::aeo::{
    Scheme,
    establishment::{CNPJ_ROOT_CHARS, of_root},
    identifier::IdentifierError,
    normalize_number,
};
use precinto_records::equivalent_identifier;

/// Maximum number of labels and country codes before an identifier, as in
/// `UY RUT No. 217770250014`.
const MAX_LABELS: usize = 3;

/// Words for "number" between a label and the identifier.
const NUMBER_WORDS: [&str; 7] = ["n", "no", "nº", "nr", "nro", "num", "number"];

/// The reason why a text that looks like an identifier is not a valid one.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Flaw {
    /// `wrong-check-digit`, or `damaged-identifier` for any other cause.
    pub code: &'static str,
    /// The schemes that the text seems to belong to; empty if the flaw applies to every scheme.
    pub schemes: Vec<Scheme>,
    /// The cause, in English.
    pub explanation: String,
}

/// All readings of a text.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Readings {
    /// The normalized identifiers. Each group holds equivalent identifiers of one company, such as
    /// a national tax number and its TIN form with the country prefix.
    pub identifiers: Vec<Vec<(Scheme, String)>>,
    /// The normalized authorization number.
    pub number: Option<String>,
    /// The one identifier that the text is most likely to be, by its label or its check digit.
    pub likely_identifier: Option<(Scheme, String)>,
    /// Present if the text seems to be a mistyped identifier.
    pub flaw: Option<Flaw>,
    /// The head office's complete CNPJ, if the text may be the start of a CNPJ without its check
    /// digits.
    pub head_office_cnpj: Option<String>,
    /// The complete NIT, if a text without a label may be a Colombian company's NIT that lacks its
    /// check digit.
    pub completed_nit: Option<String>,
}

impl Readings {
    /// Interprets a text in every scheme. If the text has no label, flaws are reported only for the
    /// schemes of `countries`, because most numbers have a wrong check digit in some scheme.
    pub fn of(text: &str, countries: &[String]) -> Readings {
        let text = &with_ascii_digits(text);
        let mut readings = Readings { number: normalize_number(text), ..Readings::default() };
        Scheme::ALL.iter().for_each(|scheme| readings.add(*scheme, text, false));
        let explicit_scheme = text.split_once([' ', ':']).and_then(|(scheme, rest)| {
            Some((vec![scheme.to_ascii_lowercase().parse().ok()?], rest.trim()))
        });
        // Require a digit after the scheme's name, because a company's name may begin with the same
        // word.
        let explicit_scheme =
            explicit_scheme.filter(|(_, rest)| rest.contains(|it: char| it.is_ascii_digit()));
        match split_labels(text).or(explicit_scheme) {
            Some((schemes, rest)) => {
                schemes.iter().for_each(|it| readings.add(*it, rest, true));
                readings.classify(&schemes, rest, true);
                readings.head_office_cnpj =
                    head_office_cnpj(rest).filter(|_| schemes.contains(&Scheme::BrCnpj));
            }
            None => {
                readings.head_office_cnpj = head_office_cnpj(text);
                readings.completed_nit = completed_nit(text);
                // Try no national scheme if the text begins with a plus sign: it is probably a
                // telephone number.
                let should_try_scheme = |it: &Scheme| {
                    !text.starts_with('+')
                        && countries.iter().any(|country| is_tax_register_of(*it, country))
                };
                readings.classify(
                    &Scheme::ALL.iter().copied().filter(should_try_scheme).collect::<Vec<_>>(),
                    text,
                    false,
                );
                // Strip the prefix `MX` here. An RFC begins with letters, so `split_labels` cannot
                // see where the prefix ends.
                if let Some(("MX" | "mx", rest)) = text.split_at_checked(2) {
                    readings.add(Scheme::MxRfc, rest, true);
                }
            }
        }
        readings
    }

    /// Interprets a text in one scheme. The scheme `aeo` also accepts an authorization number.
    pub fn in_scheme(text: &str, scheme: Scheme) -> Readings {
        let text = &with_ascii_digits(text);
        let number = normalize_number(text).filter(|_| scheme == Scheme::Aeo);
        let mut readings = Readings { number, ..Readings::default() };
        let without_labels = split_labels(text)
            .filter(|(schemes, _)| schemes.contains(&scheme))
            .map(|(_, rest)| rest);
        let text = without_labels.filter(|_| normalize(scheme, text).is_err()).unwrap_or(text);
        readings.add(scheme, text, true);
        readings.classify(&[scheme], text, true);
        readings.head_office_cnpj = head_office_cnpj(text).filter(|_| scheme == Scheme::BrCnpj);
        readings
    }

    fn add(&mut self, scheme: Scheme, text: &str, is_scheme_stated: bool) {
        let Ok(value) = normalize_or_complete(scheme, text, is_scheme_stated) else { return };
        // A TIN might hold a Colombian tax number (NIT) that lacks its check digit. By chance, the
        // same digits can also be a shorter, complete NIT of someone else. Do not treat that
        // shorter NIT as equivalent to the TIN.
        let digits = || text.trim_start_matches(|it: char| !it.is_ascii_digit());
        let equivalent = equivalent_identifier(scheme, &value)
            .filter(|it| it.0 != Scheme::CoNit || completed_nit(digits()).is_none());
        let identifier = (scheme, value);
        if !self.identifiers.iter().any(|group| group.contains(&identifier)) {
            self.identifiers.push([identifier].into_iter().chain(equivalent).collect());
        }
    }

    /// Finds the likely identifier, or else the flaw, among `schemes`.
    fn classify(&mut self, schemes: &[Scheme], text: &str, is_scheme_stated: bool) {
        let length = text.chars().filter(|it| it.is_alphanumeric()).count();
        let mut valid = Vec::new();
        let mut mistyped = Vec::new();
        let mut damaged = None;
        // Without a label, do not assume that a short number is a CNPJ or NIT that lost its leading
        // zeros.
        let needs_padding = |it: Scheme| (it == Scheme::BrCnpj && length < 14) || length < 7;
        for &scheme in schemes.iter().filter(|it| is_scheme_stated || !needs_padding(**it)) {
            match normalize_or_complete(scheme, text, is_scheme_stated) {
                Ok(value) => valid.push((scheme, value)),
                Err(IdentifierError::CheckDigit { .. }) => mistyped.push(scheme),
                Err(error) if is_scheme_stated => {
                    damaged = damaged.or(Some((vec![scheme], error.to_string())))
                }
                Err(_) => {}
            }
        }
        // Detect a number that a spreadsheet damaged, such as `7.77E11` or `1027770011.0`. Every
        // scheme detects such damage; use `aeo`, which has no check digit. The error's `expected`
        // describes either the damage or the scheme's normal format. Ignore the second case.
        if let Err(IdentifierError::Shape { expected, .. }) = Scheme::Aeo.normalize_lenient(text)
            && expected != Scheme::Aeo.expected()
        {
            damaged =
                Some((Vec::new(), format!("{text:?} is not an identifier: expected {expected}")));
        }
        if text.strip_suffix('-').is_some_and(|it| it.ends_with(|it: char| it.is_ascii_digit())) {
            damaged = Some((Vec::new(), format!("{text:?} lacks its check digit")));
        }
        if !valid.is_empty() {
            // An identifier is likely only if the text is valid in exactly one scheme.
            self.likely_identifier = valid.pop().filter(|_| valid.is_empty());
        } else if !mistyped.is_empty() {
            let names: Vec<_> = mistyped.iter().map(|it| it.name()).collect();
            let explanation =
                format!("as {}, {text:?} has a wrong check digit", names.join(" or "));
            self.flaw = Some(Flaw { code: "wrong-check-digit", schemes: mistyped, explanation });
        } else {
            let flaw =
                |(schemes, explanation)| Flaw { code: "damaged-identifier", schemes, explanation };
            self.flaw = damaged.map(flaw);
        }
    }
}

fn normalize(scheme: Scheme, text: &str) -> Result<String, IdentifierError> {
    let is_other_punctuation = |it: char| !it.is_alphanumeric() && !" &-./".contains(it);
    scheme.normalize_lenient(text).or_else(|error| match text.contains(is_other_punctuation) {
        // Replace other punctuation with dots instead of removing it, because the grouping of the
        // digits shows whether an identifier is complete.
        true => scheme.normalize_lenient(&text.replace(is_other_punctuation, ".")),
        false => Err(error),
    })
}

/// Like [`normalize`], and also adds a NIT's missing check digit if a label or the caller states
/// the scheme.
fn normalize_or_complete(
    scheme: Scheme,
    text: &str,
    is_scheme_stated: bool,
) -> Result<String, IdentifierError> {
    let is_nit = is_scheme_stated && scheme == Scheme::CoNit;
    normalize(scheme, text)
        .or_else(|error| is_nit.then(|| completed_nit(text)).flatten().ok_or(error))
}

/// Appends the check digit to a Colombian company's NIT, which has nine digits and begins with 8
/// or 9. Other NITs vary in length, so their text does not show whether the digit is missing.
fn completed_nit(text: &str) -> Option<String> {
    let text = text.starts_with(['8', '9']).then(|| text.trim_end_matches('-'))?;
    let groups = || text.split(['.', ',', ' ']);
    let body: String = groups().collect();
    let is_body = body.len() == 9
        && body.bytes().all(|it| it.is_ascii_digit())
        && groups().all(|it| it.len() % 3 == 0);
    let complete = |digit| Scheme::CoNit.normalize_stored(&format!("{body}{digit}")).ok();
    is_body.then(|| (0..10).find_map(complete))?
}

/// If `text` is the root of a CNPJ (the part that all of a company's branches share), optionally
/// followed by a branch number, returns the complete CNPJ of the head office.
fn head_office_cnpj(text: &str) -> Option<String> {
    let (root, branch) = text.split_once('/').unwrap_or((text, "0001"));
    let root = root.replace('.', "").to_ascii_uppercase();
    let is_root = root.len() == CNPJ_ROOT_CHARS
        && root.starts_with(|it: char| it.is_ascii_digit())
        && branch.len() == 4;
    is_root.then(|| of_root(&root))?
}

/// Whether a word is a label, such as `RUT` or `No.`, that may precede an identifier or an
/// authorization number.
pub(crate) fn is_label(word: &str) -> bool {
    let word = word.replace(['.', '#', '°'], "").to_lowercase();
    NUMBER_WORDS.iter().chain(&["oea", "tax", "id"]).any(|it| *it == word)
        || Scheme::ALL
            .iter()
            .any(|it| it.name() == word || it.name().rsplit('-').next() == Some(&word))
}

/// Whether a scheme is a national tax register of a country.
fn is_tax_register_of(scheme: Scheme, country: &str) -> bool {
    let national = scheme.name().split_once('-').filter(|_| scheme != Scheme::UsMid);
    national.is_some_and(|(prefix, _)| prefix.eq_ignore_ascii_case(country))
}

/// Splits leading labels, such as `UY RUT`, from an identifier. Returns the schemes that match the
/// labels, and the rest of the text.
fn split_labels(text: &str) -> Option<(Vec<Scheme>, &str)> {
    let mut schemes = Scheme::ALL.to_vec();
    let mut rest = text;
    let mut is_labelled = false;
    for _ in 0..MAX_LABELS {
        let start = rest.trim_start_matches(|it: char| !it.is_alphanumeric());
        let end = start.find(|it: char| !it.is_alphabetic() && it != '.').unwrap_or(start.len());
        let word = start[..end].replace('.', "").to_lowercase();
        // `aeo` is not treated as a label, because authorization numbers begin with it.
        let matches_label =
            |it: &Scheme| *it != Scheme::Aeo && it.name().split('-').any(|part| part == word);
        if schemes.iter().any(matches_label) {
            schemes.retain(matches_label);
        } else if !(is_labelled && NUMBER_WORDS.contains(&&*word)) {
            break;
        }
        rest = &start[end..];
        is_labelled = true;
    }
    let rest = rest.trim_start_matches(|it: char| !it.is_alphanumeric());
    // `UY-OEA-0029` (a number) and `Ruc Hermanos` (a name) begin like labels, so check that an
    // identifier follows.
    let allows_letters = schemes.iter().any(|it| {
        matches!(it, Scheme::Eori | Scheme::Tin | Scheme::UsMid | Scheme::MxRfc | Scheme::BrCnpj)
    });
    let letters = rest.chars().filter(|it| it.is_alphabetic()).count();
    let digits = rest.chars().filter(char::is_ascii_digit).count();
    let is_identifier = (digits >= 5 && letters <= 1)
        || (allows_letters && digits > 0 && schemes.iter().any(|it| normalize(*it, rest).is_ok()));
    (is_labelled && is_identifier).then_some((schemes, rest))
}

/// Converts Arabic-Indic, Persian and full-width digits to ASCII digits, and trims the text.
fn with_ascii_digits(text: &str) -> String {
    let digit = |character: char| {
        let zero = [0x660, 0x6f0, 0xff10]
            .into_iter()
            .find(|zero| (*zero..zero + 10).contains(&u32::from(character)));
        zero.and_then(|zero| char::from_digit(u32::from(character) - zero, 10)).unwrap_or(character)
    };
    text.trim().chars().map(digit).collect()
}
