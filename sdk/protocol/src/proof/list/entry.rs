//! Rules that decide whether a list entry is a spelling of an identifier or an authorization number
//! (docs/assurance/FORMATS.md).
//!
//! The rules accept fewer spellings than a node does. This is safe: an unrecognized spelling only
//! leaves the link between the entry and its authorization unproven.

use alloc::{string::String, vec::Vec};

use crate::aeo::{PublicIdentifier, Scheme, normalize_number, spelling::normalize_pasted_char};

/// Words for "number" that may follow a label, as in `RUT NRO`.
const NUMBER_WORDS: [&str; 6] = ["N", "NO", "NR", "NRO", "NUM", "NUMBER"];

/// Maximum total length of the labels before an identifier, in characters.
const MAX_PREFIX_CHARS: usize = 24;

/// Returns the entry in upper case, with ASCII digits, and with spaces, hyphens and full stops as
/// its only separators.
fn normalize_entry(entry: &str) -> String {
    let normalize_char = |character: char| match character {
        '\t' | '/' | ':' | '#' | '°' | 'º' => ' ',
        ',' => '.',
        'ñ' => 'Ñ',
        // Arabic-Indic, Persian and full-width digits. Each range starts with its zero at a
        // multiple of 16, so the code point modulo 16 is the digit's value.
        '\u{660}'..='\u{669}' | '\u{6f0}'..='\u{6f9}' | '\u{ff10}'..='\u{ff19}' => {
            char::from_digit(u32::from(character) % 16, 10).unwrap_or(character)
        }
        _ => character.to_ascii_uppercase(),
    };
    let text: String =
        entry.chars().filter_map(normalize_pasted_char).map(normalize_char).collect();
    text.trim_matches(' ').into()
}

/// Whether an entry is the authorization number `number`.
pub(super) fn matches_authorization_number(entry: &str, number: &str) -> bool {
    let text = normalize_entry(entry);
    text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b" -".contains(&byte))
        && normalize_number(&text).is_some_and(|it| it == number)
}

/// Whether `entry` is a spelling of `identifier`. The entry may start with labels that name the
/// identifier's scheme and country, such as `UY RUT`.
pub fn spells(entry: &str, identifier: &PublicIdentifier) -> bool {
    let Ok(scheme) = identifier.scheme.parse::<Scheme>() else { return false };
    // A Trader Identification Number (TIN) may be a country code followed by a national tax
    // number. In that case, compare the entry with the national number.
    let as_national_number = |national_scheme: &Scheme| {
        Some((
            *national_scheme,
            identifier.value.strip_prefix(country(*national_scheme)?.as_str())?,
        ))
    };
    let national_number =
        Scheme::ALL.iter().filter(|_| scheme == Scheme::Tin).find_map(as_national_number);
    let (scheme, value) = national_number.unwrap_or((scheme, identifier.value.as_str()));

    let text = normalize_entry(entry);
    let is_national = country(scheme).is_some();
    // Leading zeros are not significant in a national tax number.
    let ignored_padding: &[char] = if is_national { &['0'] } else { &[] };
    let value = value.trim_start_matches(ignored_padding);
    let compact = text.replace([' ', '-', '.'], "");
    let Some(prefix) = compact.strip_suffix(value) else { return false };
    if value.is_empty() || (is_national && may_be_damaged(&text)) {
        return false;
    }
    let name = scheme.name().to_ascii_uppercase();
    let scheme_name_parts = name.split('-').filter(|_| scheme != Scheme::Aeo);
    let labels: Vec<&str> = scheme_name_parts.chain(is_national.then_some("TIN")).collect();
    let prefix = prefix.trim_end_matches(ignored_padding);
    prefix.len() <= MAX_PREFIX_CHARS && consists_of_labels(prefix, &labels, &[])
}

/// Returns `identifier` without its separators, if `entry` is a spelling of it. Unlike in
/// [`spells`], `identifier` may contain separators, as an issuer wrote them in its record.
pub fn spelt(entry: &str, identifier: &PublicIdentifier) -> Option<PublicIdentifier> {
    let value = normalize_entry(&identifier.value).replace([' ', '-', '.'], "");
    Some(PublicIdentifier { scheme: identifier.scheme.clone(), value })
        .filter(|it| spells(entry, it))
}

/// Returns the country of a national tax register, in upper case.
fn country(scheme: Scheme) -> Option<String> {
    let (country, _) = scheme.name().split_once('-').filter(|_| scheme != Scheme::UsMid)?;
    Some(country.to_ascii_uppercase())
}

/// Whether the text looks like a number that has lost its check digit (`12.345.678`, `12345678-`),
/// or to which a spreadsheet added decimals (`12345678.0`).
fn may_be_damaged(text: &str) -> bool {
    let ends_in_thousands = match text.as_bytes() {
        [.., before, b' ' | b'.' | b'-', a, b, c] => {
            [before, a, b, c].into_iter().all(u8::is_ascii_digit)
        }
        _ => false,
    };
    ends_in_thousands || text.ends_with('-') || text.trim_end_matches('0').ends_with('.')
}

/// Whether `text` is a concatenation of `labels` and [`NUMBER_WORDS`]. The first item must come
/// from `labels` or `extra_first_words`.
fn consists_of_labels(text: &str, labels: &[&str], extra_first_words: &[&str]) -> bool {
    let mut remainders =
        labels.iter().chain(extra_first_words).filter_map(|it| text.strip_prefix(*it));
    text.is_empty() || remainders.any(|rest| consists_of_labels(rest, labels, &NUMBER_WORDS))
}
