//! Converts the words that a person searches for to search terms. In a control result, a word also
//! matches the coded fields that it names, in any language of the explorer.

use precinto_import::{codes_named, codes_with_word, country, tables::PlaceNames};
use precinto_ports::NodeError;
use precinto_protocol::records::ConsignmentScheme;
use precinto_records::{
    CodedField, MatchKey, MatchKind, RecordType, Schema, Terms, sharing::annexed_fields,
    spelling::fold,
};

use super::filter::{NAMED_CODE_LISTS, read_place};
use crate::{access::auth::Caller, state::AppState};

/// Maximum number of words in the name of a code.
const MAX_NAME_WORDS: usize = 8;

/// Maximum number of words in a text whose phrases are looked up in the table of places. Each
/// lookup reads the whole table, and a longer text is a quotation.
const MAX_WORDS_WITH_PLACES: usize = 24;

/// Minimum length, in characters, of a phrase that is looked up as the name of a code. This keeps a
/// preposition such as `on` from matching the name "On or in the body".
const MIN_NAME_CHARS: usize = 3;

/// Words that only join two names, as in `cocaína no contêiner`.
const CONNECTIVES: &str = "a at by from in inside of on the to al con de del dentro desde el en la \
                           para por un una com da do em na no o um uma au dans du le par sur une";

/// The words for a seizure. Measures are not indexed, so beside the name of a drug or a place these
/// words only say what the user is looking for. Each hit shows whether it is a seizure.
const SEIZURE_WORDS: &str = "seizure seized incautacion decomiso apreensao apreensoes saisie";

/// The words for each means of transport, with its mode of transport and its methods of
/// concealment. The labels of the modes name only the ways, such as the road.
const MEANS: [(&str, Option<&str>, &[&str]); 7] = [
    (
        "truck lorry trailer camion remolque caminhao caminhoes carreta remorque",
        Some("3"),
        &["vehicle"],
    ),
    (
        "ship vessel boat buque barco navio embarcacion embarcacao navire bateau",
        Some("1"),
        &["vessel"],
    ),
    ("barge barcaza barcaca balsa peniche", Some("8"), &["vessel"]),
    ("aircraft plane airplane avion aviao avioes aeronave", Some("4"), &[]),
    ("train wagon tren trem vagon vagao", Some("2"), &[]),
    ("mail correo correio courrier", Some("5"), &["mail"]),
    ("reefer", None, &["reefer-unit"]),
];

/// The words for a container, which is an identifier of the consignment, and not a mode.
const CONTAINER_WORDS: &str = "container contenedor conteiner contentor conteneur";
const CONTAINER_CONCEALMENTS: [&str; 3] = ["container-structure", "reefer-unit", "rip-on-rip-off"];

/// Restricts `terms` to the records that match all words of `text`.
pub(in crate::routes) async fn add_text(
    state: &AppState,
    caller: &Caller,
    record_type: RecordType,
    text: &str,
    terms: &mut Terms,
) -> Result<(), NodeError> {
    let may_name_place = record_type == RecordType::ControlResult
        && (1..=MAX_WORDS_WITH_PLACES).contains(&text.split_whitespace().count());
    let places = match may_name_place {
        true => state.records.place_names(caller.read_context()).await?,
        false => Default::default(),
    };
    add_words_or_number(record_type, text, &places, terms);
    Ok(())
}

fn add_words_or_number(
    record_type: RecordType,
    text: &str,
    places: &PlaceNames,
    terms: &mut Terms,
) {
    let add_words = |terms: &mut Terms| match record_type {
        RecordType::ControlResult => add_words_and_names(text, places, terms),
        _ => terms.add_words(text),
    };
    match annexed_fields(Schema::newest(record_type)).next() {
        Some(_) => add_number_or(text, add_words, terms),
        None => add_words(terms),
    }
}

/// Requires either a number such as a plate that `text` spells, or the terms of `add_words`.
fn add_number_or(text: &str, add_words: impl FnOnce(&mut Terms), terms: &mut Terms) {
    if !text.contains(char::is_numeric) {
        return add_words(terms);
    }
    let keys = MatchKind::PRIVATE.into_iter().filter_map(|it| MatchKey::parse(it, text).ok());
    let queries = keys.map(|key| build_query(|it| it.add_key(&key)));
    terms.require_any_of(queries.chain([build_query(add_words)]).collect());
}

/// Adds the words of `text` as search terms. A phrase that is the name of a code, such as "Costa
/// Rica", matches either as plain words or as that code. Longer phrases are tried first.
fn add_words_and_names(text: &str, places: &PlaceNames, terms: &mut Terms) {
    let words = Vec::from_iter(text.split_whitespace());
    let mut remaining_words = &words[..];
    let mut plain_words = Vec::new();
    while !remaining_words.is_empty() {
        let phrase_lengths = (1..=remaining_words.len().min(MAX_NAME_WORDS)).rev();
        let mut candidates = phrase_lengths.map(|word_count| {
            (word_count, code_queries(&remaining_words[..word_count].join(" "), places))
        });
        let (word_count, mut queries) =
            candidates.find(|(_, queries)| !queries.is_empty()).unwrap_or((1, Vec::new()));
        let phrase = remaining_words[..word_count].join(" ");
        if queries.is_empty() {
            plain_words.push(phrase);
        } else {
            queries.push(build_query(|it| it.add_words(&phrase)));
            terms.require_any_of(queries);
        }
        remaining_words = &remaining_words[word_count..];
    }
    let has_names = plain_words.len() < words.len();
    plain_words
        .retain(|it| !(has_names && (is_connective(it) || has_noun(SEIZURE_WORDS, &fold(it)))));
    // A number may be one of these words, or all of them, as in `cocaína SBA 1234`.
    let add_each = |terms: &mut Terms| {
        for word in &plain_words {
            add_number_or(word, |it| it.add_words(word), terms);
        }
    };
    match has_names && plain_words.len() > 1 {
        true => add_number_or(&plain_words.join(" "), add_each, terms),
        false => add_each(terms),
    }
}

fn is_connective(word: &str) -> bool {
    let word = fold(word);
    CONNECTIVES.split(' ').any(|it| it == word)
}

/// Whether `list` has `word`, in the singular or the plural.
fn has_noun(list: &str, word: &str) -> bool {
    list.split(' ')
        .any(|it| word.strip_prefix(it).is_some_and(|end| ["", "s", "es"].contains(&end)))
}

/// Returns a query for each code that a phrase can mean.
fn code_queries(phrase: &str, places: &PlaceNames) -> Vec<Terms> {
    let mut queries = Vec::new();
    // A short word, such as `de` or `and`, counts as a country code only if it is written in
    // capitals.
    let is_capitals = !phrase.contains(char::is_lowercase);
    let length = phrase.chars().count();
    if let Some(code) = country(phrase).filter(|_| is_capitals || length > MIN_NAME_CHARS) {
        queries.extend(Terms::queries_for_route_through(code));
        queries.push(coded(CodedField::Origin, code));
    }
    if let Some(code) = read_place(phrase).filter(|it| country(&it[..2]).is_some()) {
        queries.push(coded(CodedField::Place, &code));
    }
    if length < MIN_NAME_CHARS || is_connective(phrase) {
        return queries;
    }
    // `de Brasil` means the country, even if a place's name has these words.
    if !phrase.split(' ').next().is_some_and(is_connective) {
        queries.extend(places.codes(phrase).into_iter().map(|it| coded(CodedField::Place, it)));
    }
    for (list, field) in NAMED_CODE_LISTS {
        // One word of the label "Not hidden" would find the opposite of what it says.
        let by_word =
            codes_with_word(list, phrase).filter(|it| length > MIN_NAME_CHARS && *it != "none");
        let codes = codes_named(list, phrase).iter().copied().chain(by_word);
        queries.extend(codes.map(|it| coded(field, it)));
    }
    let irregularities = codes_named("irregularity-types", phrase).iter();
    queries.extend(irregularities.map(|code| build_query(|it| it.add_irregularity(code))));
    let word = fold(phrase);
    for (_, mode, concealments) in MEANS.iter().filter(|(names, ..)| has_noun(names, &word)) {
        queries.extend(mode.map(|it| coded(CodedField::TransportMode, it)));
        queries.extend(concealments.iter().map(|it| coded(CodedField::Concealment, it)));
    }
    if has_noun(CONTAINER_WORDS, &word) {
        queries.push(build_query(|it| it.add_scheme(ConsignmentScheme::Container)));
        queries.extend(CONTAINER_CONCEALMENTS.map(|it| coded(CodedField::Concealment, it)));
    }
    // Each query is one more lookup in the index.
    queries.into_iter().fold(Vec::new(), |mut distinct, query| {
        distinct.extend((!distinct.contains(&query)).then_some(query));
        distinct
    })
}

fn coded(field: CodedField, code: &str) -> Terms {
    build_query(|it| it.add_coded_field(field, code))
}

fn build_query(add: impl FnOnce(&mut Terms)) -> Terms {
    let mut terms = Terms::default();
    add(&mut terms);
    terms
}

#[cfg(test)]
mod tests {
    use precinto_import::tables::Contents;
    use precinto_records::Record;

    use super::*;

    /// Asserts that each text of `found` matches the result, and that no text of `missed` does.
    fn check(result: &str, found: &str, missed: &str) {
        let table = b"code,name\nUYMVD,Montevideo\nBRSSZ,Santos\nPYXXX,Villa de Paraguay\n";
        let places =
            PlaceNames::new(&Contents::read(table, "places", "").expect("the table is valid"));
        let schema = Schema::newest(RecordType::ControlResult);
        let record =
            Record::from_stored(schema.hash(), result).expect("the schema is known").terms();
        for (texts, expected) in [(found, true), (missed, false)] {
            for text in texts.split(", ") {
                let query =
                    build_query(|it| add_words_or_number(schema.record_type, text, &places, it));
                assert_eq!(query.matches(&record), expected, "{text}");
            }
        }
    }

    #[test]
    fn a_plate_matches_in_any_spelling_and_words_still_match() {
        let result = r#"{"vehicles": [{"plate": "SBA-1234"}], "lines": [{"description": "500 bags"}],
            "irregularities": [{"drug": {"type": "cocaine"}}]}"#;
        let found = "sba 1234, bags 500, cocaine sba1234, cocaína no S.B.A. 1234, bags sba1234";
        check(result, found, "SBA 1235, bags de 500, heroin sba1234, cocaine sba1235");
    }

    #[test]
    fn coded_fields_match_by_name_in_every_language() {
        let seizure = r#"{"place": "UYMVD", "transport_mode": "1", "route": {"departure": "PY", "via": ["CR"]},
            "irregularities": [{"type": "drugs", "goods": "Pressed bricks", "drug": {"type": "cocaine"}, "concealment": "reefer-unit"}]}"#;
        let found = "cocaína, cocaine, Cocaïne, Paraguay, paraguai, PY, UYMVD, Costa Rica, marítimo, \
                     drogas, En el equipo de frío, groupe frigorifique, bricks cocaína Paraguay, \
                     cocaína contêiner, cocaína em contêineres, refrigeração, buque, \
                     cocaína en Montevideo, cocaína de Paraguay, apreensão de cocaína";
        let missed = "heroína, Brasil, py, BRSSZ, aéreo, equipaje, cocaína rice, cocaína caminhão, \
                      Santos, heroína contêiner";
        check(seizure, found, missed);
    }

    #[test]
    fn a_means_of_transport_matches_without_a_concealment() {
        let result = r#"{"transport_mode": "3", "identifiers": [{"scheme": "container", "value": "CSQU3054383"}],
            "irregularities": [{"drug": {"type": "cannabis-resin"}, "concealment": "none"}]}"#;
        check(result, "contenedor, cannabis camión, not hidden", "navio, hidden");
        check(r#"{"transport_mode": "3"}"#, "trucks", "container");
    }
}
