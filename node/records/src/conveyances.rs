//! Reads the vehicles, vessels, seal numbers, transport documents and named firms of a control
//! result, a scan or a declaration.
//!
//! Documents store these values as people typed them. This module alone normalizes them, for
//! validation, search, screening and lookouts. It removes separators, case and accents, and applies
//! no national format of plates.

use serde_json::Value;

use crate::{
    Fault, MatchKey, MatchKind, Problem,
    json_node::JsonNode,
    problem::quoted,
    spelling::{Spelling, fold},
};

/// The length of a plate, in letters and digits. The upper limit is below the length of two plates
/// of six characters.
const PLATE_CHARS: std::ops::RangeInclusive<usize> = 2..=11;

/// Maximum number of groups in which people write a plate, as in `AB 123 CD`.
const MAX_PLATE_WORDS: usize = 3;

/// Minimum length of each part of a text that counts as several numbers. Shorter parts belong to
/// one number, as in the plate `12/34567`.
const MIN_PART_CHARS: usize = 5;

/// The same minimum for a transport document, whose number often has long parts of its own, as in
/// `MVD/20260042`.
const MIN_DOCUMENT_PART_CHARS: usize = 9;

/// Abbreviations that people write before a vessel's name, after [`fold`]: motor vessel, motor
/// tanker and motonave.
const VESSEL_PREFIXES: [&str; 6] = ["m v ", "mv ", "m t ", "mt ", "m n ", "mn "];

/// Abbreviations that people write before a document's number, after [`compact`].
const DOCUMENT_LABELS: [&str; 6] = ["MAWB", "AWB", "MBL", "BL", "CRT", "CMR"];

/// Abbreviations of the word "number" that may follow such a label, after [`fold`].
const NUMBER_WORDS: [&str; 5] = ["n", "no", "nr", "nro", "num"];

/// Abbreviations of a tractor and a semi-trailer, which are also the codes of countries.
const VEHICLE_REMARKS: [&str; 2] = ["TR", "SR"];

/// Words that people write before a voyage's number, after [`fold`].
const VOYAGE_WORDS: [&str; 5] = ["v", "voy", "voyage", "viaje", "viagem"];

/// Minimum length of a plate beside a country's mark. A shorter rest belongs to a plate such as
/// `AB 123 CD`.
const MIN_MARKED_PLATE_CHARS: usize = 6;

/// Characters between several numbers in one text.
const SEPARATORS: [char; 4] = [',', ';', '|', '\n'];

/// Further characters between several plates or seals. A document's number can contain them.
const SHORT_NUMBER_SEPARATORS: [char; 5] = ['/', '+', '&', '(', ')'];

/// A text that is not a valid value.
struct Flaw {
    code: Fault,
    rule: &'static str,
    /// The values that the text probably means. A declaration matches by them, so that a trader
    /// gains nothing by mistyping.
    probable_values: Vec<String>,
}

/// A function that normalizes one kind of value.
type Reader = fn(&str) -> Result<String, Flaw>;

impl Flaw {
    fn wrong_form(rule: &'static str) -> Flaw {
        Flaw { code: Fault::WrongForm, rule, probable_values: Vec::new() }
    }

    fn problem(&self, pointer: String, text: &str) -> Problem {
        Problem { pointer, code: self.code, hint: format!("{} {}", quoted(text), self.rule) }
    }
}

/// Returns the letters and digits of a text, in upper case and without accents.
fn compact(text: &str) -> String {
    fold(text).replace(' ', "").to_uppercase()
}

/// Removes the remarks in brackets that have no digit, as in `SBA 1234 (trailer)`.
fn without_remarks(text: &str) -> String {
    let mut parts = text.split('(');
    let first = parts.next().unwrap_or_default().to_owned();
    parts.fold(first, |kept, part| match part.split_once(')') {
        Some((remark, rest)) if !remark.contains(char::is_numeric) => kept + " " + rest,
        _ => kept + "(" + part,
    })
}

/// Reads a number that may have letters. Placeholders such as `N/A` and `0000` are refused, because
/// they would match each other.
fn number(text: &str) -> Result<String, Flaw> {
    let value = compact(&without_remarks(text));
    if value.chars().any(|it| it.is_numeric() && it != '0') {
        return Ok(value);
    }
    Err(Flaw::wrong_form("has no digit from 1 to 9: omit a number that is unknown"))
}

/// Reads a number with `read_one`, and refuses a list of numbers.
fn single(text: &str, is_separator: fn(char) -> bool, read_one: Reader) -> Result<String, Flaw> {
    refuse_list(text.split(is_separator), MIN_PART_CHARS, read_one)?;
    read_one(text)
}

/// Fails if several of `parts` are numbers of at least `min_chars` characters.
fn refuse_list<'a>(
    parts: impl Iterator<Item = &'a str>,
    min_chars: usize,
    read_one: Reader,
) -> Result<(), Flaw> {
    let numbers = parts.filter_map(|it| read_one(it).ok());
    let probable_values = Vec::from_iter(numbers.filter(|it| it.chars().count() >= min_chars));
    if probable_values.len() < 2 {
        return Ok(());
    }
    Err(Flaw { probable_values, ..Flaw::wrong_form("has several numbers: make an entry for each") })
}

fn separates_short_numbers(letter: char) -> bool {
    SEPARATORS.contains(&letter) || SHORT_NUMBER_SEPARATORS.contains(&letter)
}

fn one_plate(text: &str) -> Result<String, Flaw> {
    let value = number(text)?;
    if PLATE_CHARS.contains(&value.chars().count()) {
        return Ok(value);
    }
    Err(Flaw::wrong_form("is not one plate: expected 2 to 11 letters or digits"))
}

fn plate(text: &str) -> Result<String, Flaw> {
    let read = single(text, char::is_whitespace, one_plate)
        .and_then(|_| single(text, separates_short_numbers, one_plate));
    read.map_err(|mut flaw| {
        // A text may have a truck's and a trailer's plate, or words around a plate.
        let folded = fold(text);
        let words = Vec::from_iter(folded.split(' '));
        let runs = (1..=MAX_PLATE_WORDS).flat_map(|count| words.windows(count));
        let plates = runs.filter_map(|it| one_plate(&it.concat()).ok());
        flaw.probable_values.extend(plates.filter(|it| it.chars().count() >= MIN_PART_CHARS));
        flaw
    })
}

/// Reads a text such as `PY-HBT771` as a plate with its country's mark in front or behind. The two
/// letters may also belong to the plate, so a document gets both keys.
fn marked_plate(text: &str) -> Option<MatchKey> {
    let folded = fold(&without_remarks(text));
    let last = folded.rsplit_once(' ').map(|(rest, mark)| (mark, rest));
    folded.split_once(' ').into_iter().chain(last).find_map(|(mark, rest)| {
        let is_mark = mark.len() == 2 && mark.bytes().all(|it| it.is_ascii_alphabetic());
        let value = one_plate(rest).ok().filter(|it| it.len() >= MIN_MARKED_PLATE_CHARS)?;
        (is_mark && value.contains(char::is_alphabetic))
            .then(|| MatchKey::new(MatchKind::Plate, &value).qualified(Some(&mark.to_uppercase())))
    })
}

/// Returns the country that follows a plate in brackets, as in `HBT771 (PY)`.
fn bracketed_country(text: &str) -> Option<&str> {
    let (_, mark) = text.trim_end().strip_suffix(')')?.rsplit_once('(')?;
    Some(mark).filter(|it| is_country_code(it) && !VEHICLE_REMARKS.contains(it))
}

fn seal(text: &str) -> Result<String, Flaw> {
    single(text, separates_short_numbers, number)
}

/// Reads a document's number, without a label such as `B/L`.
fn one_document_number(text: &str) -> Result<String, Flaw> {
    let folded = fold(&without_remarks(text));
    let mut words = Vec::from_iter(folded.split(' '));
    let follows_label =
        |index: usize| DOCUMENT_LABELS.contains(&&*words[..index].concat().to_uppercase());
    if let Some(index) =
        words.iter().position(|it| NUMBER_WORDS.contains(it)).filter(|it| follows_label(*it))
    {
        words.remove(index);
    }
    let value = number(&words.concat())?;
    let rest = DOCUMENT_LABELS.iter().find_map(|it| value.strip_prefix(it));
    Ok(rest.filter(|it| it.len() >= MIN_PART_CHARS).unwrap_or(&value).to_owned())
}

fn document_number(text: &str) -> Result<String, Flaw> {
    let value = single(text, |it| SEPARATORS.contains(&it), one_document_number)?;
    refuse_list(text.split(" / "), MIN_PART_CHARS, one_document_number)?;
    let with_letters = text.split_whitespace().filter(|it| it.contains(char::is_alphabetic));
    refuse_list(with_letters, MIN_PART_CHARS + 1, one_document_number)?;
    for is_separator in [separates_short_numbers, char::is_whitespace, |it| it == '-'] {
        refuse_list(text.split(is_separator), MIN_DOCUMENT_PART_CHARS, one_document_number)?;
    }
    Ok(value)
}

/// Reads a number of `length` digits, whose last digit is `check_digit` of the others.
fn with_check_digit(
    value: String,
    (length, rule): (usize, &'static str),
    check_digit: fn(&[u32]) -> u32,
) -> Result<String, Flaw> {
    let digits: Option<Vec<u32>> = value.chars().map(|it| it.to_digit(10)).collect();
    let Some(digits) = digits.filter(|it| it.len() == length) else {
        return Err(Flaw { probable_values: vec![value], ..Flaw::wrong_form(rule) });
    };
    let corrected = format!("{}{}", &value[..length - 1], check_digit(&digits[..length - 1]));
    if corrected == value {
        return Ok(value);
    }
    let rule = "is not valid: wrong check digit";
    Err(Flaw { code: Fault::CheckDigit, rule, probable_values: vec![corrected] })
}

/// Reads an IMO number. Its first six digits, weighted 7 to 2, give the seventh modulo 10.
fn imo(text: &str) -> Result<String, Flaw> {
    let value = number(text)?;
    let digits = value.strip_prefix("IMO").unwrap_or(&value).to_owned();
    with_check_digit(digits, (7, "is not an IMO number: expected 7 digits"), |body| {
        body.iter().zip((2..=7).rev()).map(|(digit, weight)| digit * weight).sum::<u32>() % 10
    })
}

/// Reads an airline's waybill number: the airline's three digits, a serial number of seven digits,
/// and that serial number modulo 7.
fn air_waybill(text: &str) -> Result<String, Flaw> {
    let rule = "is not an airline's waybill: expected 11 digits; a forwarder's or a courier's \
                waybill has the kind house-waybill";
    with_check_digit(document_number(text)?, (11, rule), |body| {
        body[3..].iter().fold(0, |remainder, digit| (10 * remainder + digit) % 7)
    })
}

fn not_empty(value: String) -> Result<String, Flaw> {
    if value.is_empty() { Err(Flaw::wrong_form("has no letter or digit")) } else { Ok(value) }
}

/// Splits a text such as `Ever Given (IMO 9811000)` into the folded name and the IMO number.
fn split_imo(text: &str) -> (String, Option<String>) {
    let name = fold(text);
    let split = format!(" {name}").rsplit_once(" imo").and_then(|(name, rest)| {
        let digits = rest.trim_start().split(' ').next()?;
        Some((name.trim_start().to_owned(), Some(imo(digits).ok()?)))
    });
    split.unwrap_or((name, None))
}

/// Reads a vessel's name without its IMO number, and without a voyage such as `V.123` or `047N`.
fn vessel_name(text: &str) -> Result<String, Flaw> {
    let (name, number) = split_imo(text);
    if name.is_empty() && number.is_some() {
        return Err(Flaw::wrong_form("is an IMO number, and not a name"));
    }
    let name = VESSEL_PREFIXES.iter().find_map(|it| name.strip_prefix(it)).unwrap_or(&name);
    let digit_count = |word: &str| word.bytes().filter(u8::is_ascii_digit).count();
    let words = Vec::from_iter(name.split(' '));
    let name_words = match &words[..] {
        [name @ .., sign, last]
            if !name.is_empty() && VOYAGE_WORDS.contains(sign) && digit_count(last) > 0 =>
        {
            name
        }
        [name @ .., last]
            if !name.is_empty()
                && digit_count(last) >= 3
                && last.ends_with(char::is_alphabetic) =>
        {
            name
        }
        all => all,
    };
    not_empty(name_words.concat().to_uppercase())
}

/// Reads a vessel that a person has typed: an IMO number if the text is a number, or else a name.
fn vessel(text: &str) -> Result<String, Flaw> {
    if compact(text).trim_start_matches("IMO").bytes().all(|it| it.is_ascii_digit()) {
        return imo(text);
    }
    let name = vessel_name(text)?;
    let (_, Some(number)) = split_imo(text) else { return Ok(name) };
    let flaw = Flaw::wrong_form("has a name and an IMO number: give only one of them");
    Err(Flaw { probable_values: vec![number, name], ..flaw })
}

/// Reads a firm's name without its legal form.
fn firm_name(text: &str) -> Result<String, Flaw> {
    not_empty(compact(&Spelling::of(text).core))
}

fn legal_form(name: &str) -> Option<u8> {
    Spelling::of(name).form.and_then(|it| it.try_into().ok())
}

/// Returns an entry's country. An invalid code counts as unknown, so that it prevents no match.
fn country<'a>(entry: &JsonNode<'a>) -> Option<&'a str> {
    entry.text("country").filter(|it| is_country_code(it))
}

fn is_country_code(text: &str) -> bool {
    text.len() == 2 && text.bytes().all(|it| it.is_ascii_uppercase())
}

/// Reads a value that a person has typed.
fn read_typed(kind: MatchKind, text: &str) -> Result<String, Flaw> {
    match kind {
        MatchKind::Consignment(scheme) => {
            scheme.normalize(text).map_err(|_| Flaw::wrong_form("is not a valid identifier"))
        }
        MatchKind::Plate => plate(text),
        MatchKind::Vessel => vessel(text),
        MatchKind::Seal => seal(text),
        MatchKind::TransportDocument => document_number(text),
        MatchKind::Name => firm_name(text),
    }
}

impl MatchKey {
    /// Reads a value that a person has typed, for a search or a lookout.
    ///
    /// # Errors
    /// The explanation, if the text is not a valid value of this kind.
    pub fn parse(kind: MatchKind, text: &str) -> Result<MatchKey, String> {
        let value =
            read_typed(kind, text).map_err(|it| it.problem(String::new(), text.trim()).hint)?;
        Ok(MatchKey::new(kind, &value))
    }

    /// Returns the keys by which a declaration with this text would match, even if the text is
    /// invalid. The most probable key comes first.
    pub fn probable(kind: MatchKind, text: &str) -> Vec<MatchKey> {
        let values =
            |read: Result<String, Flaw>| read.map_or_else(|it| it.probable_values, |it| vec![it]);
        let waybills = (kind == MatchKind::TransportDocument).then(|| values(air_waybill(text)));
        let all = values(read_typed(kind, text)).into_iter().chain(waybills.into_iter().flatten());
        let keys = all.map(|it| MatchKey::new(kind, &it));
        if kind != MatchKind::Plate {
            return keys.collect();
        }
        keys.map(|it| it.qualified(bracketed_country(text))).chain(marked_plate(text)).collect()
    }
}

/// The keys and the errors of a document.
#[derive(Default)]
pub(crate) struct Conveyances {
    keys: Vec<MatchKey>,
    pub(crate) problems: Vec<Problem>,
}

impl Conveyances {
    /// Reads a document, in which any field may be withheld or invalid.
    pub(crate) fn read(document: &JsonNode<'_>) -> Conveyances {
        let mut all = Conveyances::default();
        for vehicle in document.entries("vehicles") {
            let country = country(&vehicle).or(vehicle.text("plate").and_then(bracketed_country));
            for key in all.read_field(vehicle.field("plate"), MatchKind::Plate, plate) {
                all.keys.push(key.qualified(country));
            }
            all.keys.extend(vehicle.text("plate").and_then(marked_plate));
        }
        for vessel in document.entries("vessels") {
            let mut numbers = all.read_field(vessel.field("imo"), MatchKind::Vessel, imo);
            numbers.retain(|it| imo(&it.value).is_ok());
            let texts = ["imo", "name"].into_iter().filter_map(|it| vessel.text(it));
            let within_texts = texts.filter_map(|it| split_imo(it).1);
            numbers.extend(within_texts.map(|it| MatchKey::new(MatchKind::Vessel, &it)));
            numbers.dedup();
            for key in all.read_field(vessel.field("name"), MatchKind::Vessel, vessel_name) {
                all.keys.push(key.qualified(numbers.first().map(|it| &*it.value)));
            }
            all.keys.extend(numbers);
        }
        for entry in document.entries("seal_numbers") {
            let keys = all.read_field(Some(entry), MatchKind::Seal, seal);
            all.keys.extend(keys);
        }
        for entry in document.entries("transport_documents") {
            let is_airline = entry.text("kind") == Some("air-waybill");
            let read = if is_airline { air_waybill } else { document_number };
            let stated_issuer = entry.text("issuer").and_then(|it| firm_name(it).ok());
            for key in all.read_field(entry.field("number"), MatchKind::TransportDocument, read) {
                let airline = air_waybill(&key.value).ok().filter(|_| is_airline);
                let issuer = airline.as_ref().map(|it| &it[..3]).or(stated_issuer.as_deref());
                all.keys.push(key.qualified(issuer));
            }
        }
        for firm in document.entries("named_operators") {
            for key in all.read_field(firm.field("name"), MatchKind::Name, firm_name) {
                let legal_form = firm.text("name").and_then(legal_form);
                all.keys.push(MatchKey { legal_form, ..key.qualified(country(&firm)) });
            }
        }
        all
    }

    /// Returns the keys that a field means, and records its error, if it has one.
    fn read_field(
        &mut self,
        field: Option<JsonNode<'_>>,
        kind: MatchKind,
        read: Reader,
    ) -> Vec<MatchKey> {
        let Some(JsonNode { value: Value::String(text), pointer }) = field else {
            return Vec::new();
        };
        let values = read(text).map_or_else(
            |flaw| {
                self.problems.push(flaw.problem(pointer, text));
                flaw.probable_values
            },
            |value| vec![value],
        );
        values.iter().map(|it| MatchKey::new(kind, it)).collect()
    }
}

/// Returns the keys of a document's vehicles, vessels, seals, transport documents and named firms.
/// Any field may be withheld or invalid.
pub fn conveyance_keys(document: &Value) -> Vec<MatchKey> {
    Conveyances::read(&JsonNode::root(document)).keys
}
