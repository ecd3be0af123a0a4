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

/// Abbreviations that people write before a vessel's name, after [`fold`]: motor vessel, motor
/// tanker and motonave.
const VESSEL_PREFIXES: [&str; 6] = ["m v ", "mv ", "m t ", "mt ", "m n ", "mn "];

/// A text that is not a valid value.
struct Flaw {
    code: Fault,
    rule: &'static str,
    /// The values that the text probably means. A declaration matches by them, so that a trader
    /// gains nothing by mistyping.
    probable_values: Vec<String>,
}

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

/// Reads a number that may have letters. Placeholders such as `N/A` and `0000` are refused, because
/// they would match each other.
fn number(text: &str) -> Result<String, Flaw> {
    let value = compact(text);
    if value.chars().any(|it| it.is_numeric() && it != '0') {
        return Ok(value);
    }
    Err(Flaw::wrong_form("has no digit from 1 to 9: omit a number that is unknown"))
}

/// Reads a number with `read_one`, and refuses a list of numbers.
fn single(text: &str, read_one: fn(&str) -> Result<String, Flaw>) -> Result<String, Flaw> {
    let parts = text.split(['/', ',', ';', '+', '&', '|', '\n']).filter_map(|it| read_one(it).ok());
    let probable_values = Vec::from_iter(parts.filter(|it| it.chars().count() >= MIN_PART_CHARS));
    if probable_values.len() < 2 {
        return read_one(text);
    }
    Err(Flaw { probable_values, ..Flaw::wrong_form("has several numbers: make an entry for each") })
}

fn plate(text: &str) -> Result<String, Flaw> {
    single(text, |text| {
        let value = number(text)?;
        if PLATE_CHARS.contains(&value.chars().count()) {
            return Ok(value);
        }
        Err(Flaw::wrong_form("is not one plate: expected 2 to 11 letters or digits"))
    })
    .map_err(|mut flaw| {
        // A text may have a truck's and a trailer's plate, or words around a plate.
        let folded = fold(text);
        let words = Vec::from_iter(folded.split(' '));
        let runs = (1..=MAX_PLATE_WORDS).flat_map(|count| words.windows(count));
        let is_plate = |it: &String| (MIN_PART_CHARS..=*PLATE_CHARS.end()).contains(&it.len());
        flaw.probable_values
            .extend(runs.filter_map(|it| number(&it.concat()).ok()).filter(is_plate));
        flaw
    })
}

fn seal(text: &str) -> Result<String, Flaw> {
    single(text, number)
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
    with_check_digit(number(text)?, (11, rule), |body| {
        body[3..].iter().fold(0, |remainder, digit| (10 * remainder + digit) % 7)
    })
}

fn not_empty(value: String) -> Result<String, Flaw> {
    if value.is_empty() { Err(Flaw::wrong_form("has no letter or digit")) } else { Ok(value) }
}

fn vessel_name(text: &str) -> Result<String, Flaw> {
    let name = fold(text);
    not_empty(compact(VESSEL_PREFIXES.iter().find_map(|it| name.strip_prefix(it)).unwrap_or(&name)))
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
    let is_code = |text: &&str| text.len() == 2 && text.bytes().all(|it| it.is_ascii_uppercase());
    entry.text("country").filter(is_code)
}

impl MatchKey {
    /// Reads a value that a person has typed, for a search or a lookout. A vessel is read as an IMO
    /// number if the text is a number, and otherwise as a name.
    ///
    /// # Errors
    /// The explanation, if the text is not a valid value of this kind.
    pub fn parse(kind: MatchKind, text: &str) -> Result<MatchKey, String> {
        let is_number = || {
            let value = compact(text);
            value.trim_start_matches("IMO").bytes().all(|it| it.is_ascii_digit())
        };
        let value = match kind {
            MatchKind::Consignment(scheme) => {
                Ok(scheme.normalize(text).map_err(|it| it.to_string())?)
            }
            MatchKind::Plate => plate(text),
            MatchKind::Vessel if is_number() => imo(text),
            MatchKind::Vessel => vessel_name(text),
            MatchKind::Seal => seal(text),
            MatchKind::TransportDocument => number(text),
            MatchKind::Name => firm_name(text),
        };
        let value = value.map_err(|it| it.problem(String::new(), text.trim()).hint)?;
        Ok(MatchKey::new(kind, &value))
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
            for key in all.read_field(vehicle.field("plate"), MatchKind::Plate, plate) {
                all.keys.push(key.qualified(country(&vehicle)));
            }
        }
        for vessel in document.entries("vessels") {
            let mut numbers = all.read_field(vessel.field("imo"), MatchKind::Vessel, imo);
            numbers.retain(|it| imo(&it.value).is_ok());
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
            let read = if is_airline { air_waybill } else { number };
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
        read: fn(&str) -> Result<String, Flaw>,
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
