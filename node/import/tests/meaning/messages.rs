//! XML messages, read and written. `message.xml` is our own sample.

use std::{assert_matches, io::Cursor};

use precinto_import::{
    Error,
    aeo::{
        DetailsRecordState, Holder, Ledger, List, ListedTerms, Naming, RecordedAuthorization, Row,
        Verdict, status_mismatch_error, wco::Writer,
    },
};
use precinto_protocol::{
    aeo::{AeoType, Date, Scheme, Standing, SupplyChainRole},
    hash::Hash,
};
use serde_json::json;

const MESSAGE: &str = include_str!("message.xml");
const TAG: Hash = Hash([7; 32]);

fn read_with(file: impl AsRef<[u8]>, mapping: &str) -> Result<List, Error> {
    List::read(Cursor::new(file.as_ref()), &toml::from_str(mapping).unwrap(), false)
}

#[track_caller]
fn only_row(file: impl AsRef<[u8]>, mapping: &str) -> Row {
    let mut list = read_with(file, mapping).unwrap();
    assert_eq!((&list.errors, list.rows.len()), (&Vec::new(), 1));
    list.rows.remove(0)
}

/// Returns the sample with one text replaced.
#[track_caller]
fn edited(from: &str, to: &str) -> String {
    assert!(MESSAGE.contains(from), "{from}");
    MESSAGE.replace(from, to)
}

/// Returns the sample with additional parties. Each is a copy of the sample's party with one list
/// of `edits` applied.
fn with_parties(edits: &[&[(&str, &str)]]) -> String {
    let party =
        &MESSAGE[MESSAGE.find("<MasterDataParty>").unwrap()..MESSAGE.find("</AIP>").unwrap()];
    let copy = |edits: &&[(&str, &str)]| {
        edits.iter().fold(party.to_owned(), |text, (from, to)| text.replace(from, to))
    };
    edited("</AIP>", &(edits.iter().map(copy).collect::<String>() + "</AIP>"))
}

fn recorded(row: &Row) -> RecordedAuthorization {
    RecordedAuthorization {
        operator: TAG,
        valid_from: row.valid_from,
        terms: ListedTerms { consent: true, publish: true, ..(*row.terms).clone() },
        pending_amendment: None,
        versions: Vec::new(),
        record: None,
        standing: Standing::Valid,
    }
}

/// Returns a message with these parties.
fn whole(parties: &str) -> String {
    Writer::start("UY", "BR", 1).unwrap() + parties + Writer::END
}

fn verdict(row: &Row, known: &RecordedAuthorization) -> Verdict {
    Verdict::for_row(
        row,
        Some(TAG),
        &Ledger::from_iter([(row.number.clone(), known.clone())]),
        None,
    )
}

#[test]
fn every_spelling_of_the_sample_gives_the_same_row() {
    let expected = json!({
        "identifier": "uy-rut 217770090017", "number": "WM-1", "name": "Ñandubay Supuesto & Hijos S.A.",
        "city": "Paysandú", "country": "UY", "types": "AEOS", "roles": "exporter", "status": "valid",
        "valid_from": "2026-02-01", "valid_until": "2029-01-31",
    });
    let texts = [
        MESSAGE.to_owned(),
        MESSAGE.replace('\n', ""),
        edited(
            "Ñandubay Supuesto &amp; H",
            "&#209;andubay <!-- c --><![CDATA[Supuesto & ]]>&#x48;",
        ),
        edited("AIP", "w:AIP")
            .replace("<Name>", "<w:Name>")
            .replace("</Name>", "</w:Name>")
            .replace("ds:", "x:"),
        edited("217770090017", "UY 217770090017"),
        edited("\"102\">20290131", "\"304\">20290131235959-03"),
        edited("UTF-8", "utf-16"),
    ];
    let latin: Vec<u8> = edited("UTF-8", "ISO-8859-1").chars().map(|it| it as u8).collect();
    let wide = format!("\u{feff}{MESSAGE}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    for file in texts.map(String::into_bytes).into_iter().chain([latin, wide]) {
        assert_eq!(
            json!(only_row(&file, "").parsed_values()),
            expected,
            "{}",
            String::from_utf8_lossy(&file)
        );
    }
}

#[test]
fn the_scheme_follows_from_the_attribute_or_the_country() {
    let identifier = |id: &str, country: &str| {
        let text =
            edited("<ID>217770090017", id).replace("Code>UY</Id", &format!("Code>{country}</Id"));
        let list = read_with(text, "").unwrap();
        list.rows.first().map(|it| it.parsed_values()["identifier"].clone())
    };
    for (id, country, expected) in [
        ("<ID schemeID='duns'>150483782", "UY", "duns 150483782"),
        ("<ID schemeID='tin'>UY217770090017", "UY", "tin UY217770090017"),
        ("<ID schemeID='other'>11.222.333/0001-81", "BR", "br-cnpj 11222333000181"),
        ("<ID>MXA010101AB1", "MX", "mx-rfc MXA010101AB1"),
        ("<ID>1234567", "KR", "tin KR1234567"),
        ("<ID>KR1234567", "KR", "tin KR1234567"),
        ("<ID>UY217770090017", "", "uy-rut 217770090017"),
    ] {
        assert_eq!(identifier(id, country).as_deref(), Some(expected));
    }
    assert_eq!(identifier("<ID>SAT970701NN3", ""), None, "SA is not a country here");
}

#[test]
fn parties_of_one_authorization_are_merged_only_if_they_agree() {
    let importer = [(">EX<", ">IM<"), ("217770090017", "UY217770090017")];
    let list = read_with(with_parties(&[&[("WM-1", "WM-2")], &importer]), "").unwrap();
    let roles: Vec<String> =
        list.rows.iter().map(|it| it.parsed_values()["roles"].clone()).collect();
    assert_eq!(roles, ["importer+exporter", "exporter"]);
    for edit in [(">10<", ">40<"), ("20290131", "20300131"), (">878<", ">879<")] {
        let list = read_with(with_parties(&[&[edit]]), "").unwrap();
        assert_eq!((list.rows.len(), &*list.errors[0].code), (0, "contradiction"), "{edit:?}");
    }
}

#[test]
fn a_value_that_is_not_understood_makes_the_row_invalid() {
    for (from, to, field) in [
        (">EX<", ">DFW<", "roles"),
        ("<StatusCode>10", "<StatusCode>39", "status"),
        (">878<", ">1<", "types"),
        ("\"102\">20290131", "\"101\">290131", "valid_until"),
        ("\"102\">20290131", "\"304\">20290131120000UTC", "valid_until"),
        ("20290131", "20290231", "valid_until"),
        ("<ID>WM-1</ID>", "", "number"),
    ] {
        let list = read_with(edited(from, to), "").unwrap();
        assert_eq!((list.rows.len(), &*list.errors[0].field, list.errors[0].line), (0, field, 14));
    }
    let mapping =
        "[fields]\nroles = { codes = { DFW = 'port-operator' } }\nconsent = { value = 'yes' }";
    let row = only_row(with_parties(&[&[(">EX<", ">DFW<")]]), mapping);
    assert_eq!(
        (&*row.parsed_values()["roles"], row.terms.consent),
        ("exporter+port-operator", true)
    );
}

#[test]
fn a_message_that_could_be_misread_is_refused() {
    let nested = format!("{}{}", "<a>".repeat(40), "</a>".repeat(40));
    for (text, code) in [
        (edited("<AIP ", "<!DOCTYPE AIP [<!ENTITY a 'b'>]><AIP "), "bad-xml"),
        (edited("&amp;", "&a;"), "bad-xml"),
        (edited("</AIP>", ""), "bad-xml"),
        (edited("</AIP>", "</AIP><AIP/>"), "bad-xml"),
        (edited("Paysandú", &nested), "bad-xml"),
        (edited("Paysandú", &"x".repeat(3 << 20)), "too-large"),
        (edited("UTF-8", "ISO-8859-1"), "bad-encoding"),
        (edited("AIP", "Declaration"), "unsupported-file"),
        (edited("<FunctionCode>9", "<FunctionCode>1"), "bad-message"),
        (edited("<FunctionCode>9", "<FunctionCode>3"), "bad-message"),
        (edited("<StatusCode>", "<StatusCode>40</StatusCode><StatusCode>"), "bad-message"),
        (edited("ExpirationDateTime", "ExpiryDateTime"), "bad-message"),
    ] {
        assert_eq!(read_with(&text, "").unwrap_err().code, code, "{text:.900}");
    }
    let list = read_with(edited("ExpirationDateTime", "Other"), "ignore = ['Other']").unwrap();
    assert_eq!(list.notices[0].value.as_deref(), Some("AdditionalDocument/Other"));
}

#[test]
fn consent_and_publication_are_off_for_a_grant_and_stay_in_an_amendment() {
    let row = only_row(MESSAGE, "");
    let mut known = recorded(&row);
    assert_eq!(verdict(&row, &known), Verdict::Unchanged);
    known.terms.valid_until = None;
    assert_matches!(verdict(&row, &known), Verdict::Amend(changes, _) if changes.len() == 1);
    for (request, kept) in [
        (row.request(None), false),
        (row.request(Some((&known, precinto_import::aeo::Amendment::Terms))), true),
    ] {
        assert_eq!((&request["consent"], &request["publish"]), (&json!(kept), &json!(kept)));
    }
}

#[test]
fn a_written_message_is_read_as_unchanged() {
    let record = json!({
        "names": [{ "kind": "legal", "name": format!("<\"L'Été\" & ]]> {}", "Sociedad ".repeat(9)) }],
        "addresses": [{ "kind": "registered", "city": "Salto", "country": "UY", "street": "Calle 1" }],
        "identifiers": [{ "scheme": "duns", "value": "15-048-3782" }],
    });
    let identifiers =
        [(Scheme::MxRfc, "S&T970701NN4"), (Scheme::Tin, "UY217770090017"), (Scheme::Aeo, "007")];
    let types = [vec![AeoType::C], vec![AeoType::S], vec![AeoType::C, AeoType::S]];
    for (at, &standing) in Standing::ALL.iter().enumerate() {
        let identifier = (identifiers[at % 3].0, identifiers[at % 3].1.to_owned());
        let mut known = RecordedAuthorization { standing, ..recorded(&only_row(MESSAGE, "")) };
        known.terms.types = types[at % 3].clone();
        known.terms.roles = SupplyChainRole::ALL.to_vec();
        let mut writer = Writer::default();
        let parties = writer
            .parties("N-1", &known, &identifier, Some(&Holder::from_record(&record)))
            .unwrap();
        let row = only_row(whole(&parties), "");
        assert_eq!(
            (&row.identifier, verdict(&row, &known)),
            (&Some(identifier), Verdict::Unchanged)
        );
        assert_eq!(status_mismatch_error(&row, Some(standing), Date(0)), None);
        assert_eq!(row.name.as_ref().unwrap().chars().count(), 70);
        assert_eq!(
            Naming::for_row(&row, DetailsRecordState::Filed(&record)),
            Ok(Naming::Unchanged)
        );
        let codes: Vec<&str> = writer.notices().iter().map(|it| it.code).collect();
        let is_replaced = matches!(standing, Standing::Withdrawn | Standing::Annulled);
        assert_eq!(codes.contains(&"statuses-without-code"), is_replaced);
        assert!(codes.contains(&"roles-without-code") && codes.contains(&"shortened-values"));
    }
}

#[test]
fn the_sample_is_written_with_its_elements_in_order() {
    let row = only_row(MESSAGE, "");
    let mut holder = Holder::from_record(&row.details().unwrap());
    let write = |holder: &Holder| {
        Writer::default().parties(
            "WM-1",
            &recorded(&row),
            row.identifier.as_ref().unwrap(),
            Some(holder),
        )
    };
    let written = whole(&write(&holder).unwrap());
    let expected =
        edited("UY-2026-000001", "UY-BR-1").replace("<ID>217", "<ID schemeID=\"uy-rut\">217");
    assert_eq!(written, expected);
    for character in ['\u{1}', '\u{ffff}'] {
        holder.name = format!("A{character}");
        assert_eq!(write(&holder).unwrap_err().code, "bad-character");
    }
}

#[test]
fn an_irregular_rfc_of_a_message_is_not_granted_unasked() {
    let row = only_row(edited("<ID>217770090017", "<ID schemeID='mx-rfc'>SAT970701NN4"), "");
    assert_matches!(
        Verdict::for_row(&row, Some(TAG), &Ledger::new(), None),
        Verdict::Conflict { .. }
    );
}

#[test]
fn a_message_names_its_sender_and_whether_it_is_complete() {
    let read = |text: &str| List::read(Cursor::new(text), &Default::default(), false).unwrap();
    let whole = read(MESSAGE);
    let changes = read(&MESSAGE.replace("<FunctionCode>9", "<FunctionCode>4"));
    assert_eq!(
        (whole.sender.as_deref(), whole.is_partial, changes.is_partial),
        (Some("UY"), false, true)
    );
    let is_own = |sender| precinto_import::aeo::wco::is_sent_by(sender, "dna", "UY");
    assert_eq!(
        ["UY", "UY-DNA", "URY", "DNA", "BR", "UYX", "858"].map(is_own),
        [true, true, true, true, false, false, false]
    );
}
