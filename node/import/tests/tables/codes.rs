//! Tests of reading, refusing and loading reference tables.

use std::collections::BTreeSet;

use precinto_import::tables::{Table, codes_of_line, edition};
use precinto_records::Tables;

use super::*;

fn read(bytes: &[u8], kind: TableKind, name: &str, label: &str) -> Result<Table, Error> {
    prepare(bytes, (kind, name, label), &Choices::default()).map(|it| it.table)
}

fn table(name: &str, text: &str) -> Table {
    read(text.as_bytes(), TableKind::Codes, name, "2022").unwrap()
}

fn joined(codes: &BTreeSet<String>) -> String {
    codes.iter().map(String::as_str).collect::<Vec<_>>().join(" ")
}

fn loaded(list: List, label: &str, text: &str) -> Option<String> {
    load(text.as_bytes(), list, label, None).ok().map(|it| joined(&it.codes))
}

#[test]
fn codes_are_normalized_by_what_they_check() {
    for (name, text, expected) in [
        ("places", "code,name\nCL VAP,Valparaiso\nna wvb,Walvis Bay\n", "CLVAP NAWVB"),
        ("countries", "Countries\n\nName;Código\nNamibia;NA\nUruguay;uy\n", "NA UY"),
        ("countries", "FIFA,ISO3166-1-Alpha-2\nURU,UY\n", "UY"),
        ("currencies", "Code,Country\n\"PAB,USD\",Panama\n,Antarctica\n", "PAB USD"),
        ("units", r#"[{"code":"kgm"},{"code":"MTK"}]"#, "KGM MTK"),
        ("hs", "hscode,text\n08,a\n08.03,b\n0803 90,c\nTOTAL,d\n", "08 0803 080390"),
        ("hs", "code,text\n0803.90.11.00,a\n10063021,b\n8525.81-000,c\n", "080390 100630 852581"),
    ] {
        let table = table(name, text);
        assert!(table.refusal().is_none(), "{text}: {:?}", table.errors);
        assert_eq!(joined(&table.codes), expected);
    }
    assert!(Tables::PUBLISHED.iter().all(|name| List::of(TableKind::Codes, name).is_some()));
}

#[test]
fn a_label_has_the_description_under_a_known_heading() {
    for (text, expected) in [
        ("code,description\nT1,  hand   gun\nT2,\n", &[("T1", "hand gun")][..]),
        ("Nombre;Código;Descripción\nx;T1;billetes\n", &[("T1", "billetes")][..]),
        ("code,name\nT1,pistol\nT1,banknotes\n", &[("T1", "pistol; banknotes")][..]),
        // Equal colours or remarks must not make two labels the same class.
        ("code,colour\nT1,red\n", &[][..]),
    ] {
        let loaded = load(text.as_bytes(), List::Labels, "1", None).unwrap();
        let found = loaded.descriptions.iter().map(|(code, text)| (code.as_str(), text.as_str()));
        assert_eq!(Vec::from_iter(found), expected, "{text}");
    }
}

#[test]
fn codes_that_no_record_can_match_are_refused_with_their_lines() {
    for (name, good, bad) in [
        ("hs", "100630", &["80390", "803.9", "8525.8", "8039011", "8525-8526", "Rice"][..]),
        ("hs", "100630", &["852581 852589"][..]),
        ("countries", "UY", &["URY", "858"][..]),
        ("places", "UYMVD", &["MVD", "UYMV1"][..]),
        ("packagings", "CT", &["8"][..]),
    ] {
        for code in bad {
            let error = table(name, &format!("code,text\n{good},a\n{code},b\n")).refusal().unwrap();
            assert_eq!(error.code, "bad-codes", "{code}");
            assert!(error.message.ends_with(": line 3"), "{code}: {error}");
        }
    }
}

#[test]
fn a_table_without_codes_is_refused() {
    for text in ["name,text\nUruguay,a\n", "code,name\n", "code,name\n,Uruguay\n", "{}", ""] {
        let error = read(text.as_bytes(), TableKind::Codes, "countries", "1").unwrap_err();
        assert_eq!(error.code, "no-codes", "{text}");
    }
}

#[test]
fn other_tables_and_documents_are_only_counted() {
    assert_eq!(table("offices", "code;name\n1;\"a\nb\"\n2;c\n").rows, 2);
    assert_eq!(table("offices", r#"[{"id":1},{"id":2}]"#).rows, 2);
    assert_eq!(table("schema-aeo", "{\n \"type\": \"object\"\n}\n").rows, 0);
    assert_eq!(table("offices", "code,b\n1,2\n3,4,5\n").refusal().unwrap().code, "bad-rows");
}

#[test]
fn a_label_names_one_edition() {
    for label in ["2022", "HS2022", "HS 2022", "2022 edition", "HS2022 rev. 1", "SA 2022 (2025)"] {
        assert_eq!(edition(label).unwrap(), "2022", "{label}");
    }
    for label in ["1", "current", "2017-2022", "Tariff 2025", "20220"] {
        assert_eq!(edition(label).unwrap_err().code, "bad-label", "{label}");
    }
}

#[test]
fn tables_of_earlier_releases_keep_checking_and_block_no_good_record() {
    let short = "code,text\n80390,a\n1006.3,b\nnote,c\n";
    assert_eq!(loaded(List::Hs, "2022", short).unwrap(), "08 0803 080390 10 1006 100630");
    assert!(load(short.as_bytes(), List::Hs, "2022", None).unwrap().warning.is_some());
    assert_eq!(loaded(List::Hs, "HS2022", short), None, "this table never checked records");
    assert_eq!(loaded(List::Hs, "HS2022", "code\n080390\n").unwrap(), "08 0803 080390");
    assert_eq!(loaded(List::Hs, "2024", "code\n08\n").unwrap(), "08");
    let unclosed = "code,name\nBR,Brazil\nXXX,None\nUY,\"Uruguay\n";
    assert_eq!(loaded(List::Countries, "1", unclosed).unwrap(), "BR UY");
}

#[test]
fn codes_are_split_joined_and_ended_in_both_directions() {
    let text =
        b"From;To\nex 8525.80;8525.81\nEX8525 80;852589\n854370;ex 852589\n030111;\n;240411\n";
    let became = |backwards, code| {
        let (from, to) = if backwards { (2022, 2017) } else { (2017, 2022) };
        let correlation = Correlation::read(text, "", from, to).unwrap();
        correlation.look_up(code).map(|it| it.1.map(joined)).map_err(|it| it.code)
    };
    assert_eq!(became(false, "ex 8525 80"), Ok(Some("852581 852589".into())));
    assert_eq!(became(false, "0301.11"), Ok(Some(String::new())));
    assert_eq!(became(false, "100630"), Ok(None));
    assert_eq!(became(true, "852589"), Ok(Some("852580 854370".into())));
    assert_eq!(became(true, "240411"), Ok(Some(String::new())));
    for code in ["30111", "8525.8", "8525", "8525.80.10", "cameras", ""] {
        assert_eq!(became(false, code), Err("bad-code"), "{code}");
    }
    assert_eq!(codes_of_line(" ex 8525 80"), ["ex 8525 80"]);
    assert_eq!(codes_of_line("8525.80 080390"), ["8525.80", "080390"]);
}

#[test]
fn a_correlation_with_unread_lines_reports_no_code_as_unchanged() {
    let text = b"from,to\n8525.80,8525.81\n30510,30910\n";
    let refusal = read(text, TableKind::Correlation, "changes", "1").unwrap().refusal().unwrap();
    assert!(refusal.message.ends_with(": line 3"), "{refusal}");
    let published = Correlation::read(text, "", 2017, 2022).unwrap();
    assert_eq!(published.look_up("852580").unwrap().1.map(joined).unwrap(), "852581");
    assert_eq!(published.look_up("0305.10").unwrap_err().code, "bad-codes");
}
