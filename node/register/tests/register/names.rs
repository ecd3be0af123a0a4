//! Names as invoices write them.

use precinto_protocol::records::RecordId;
use precinto_register::{
    Grade::{self, Same, Similar, Words},
    NameIndex, NameQuery,
};
use serde_json::json;

fn add(index: &mut NameIndex, id: u8, names: &[(&str, &str)]) -> Vec<u32> {
    let names: Vec<_> = names.iter().map(|it| json!({"kind": it.0, "name": it.1})).collect();
    index.insert("uy-dna", &id.to_string(), RecordId([id; 16]), &json!({ "names": names }))
}

fn find(index: &NameIndex, text: &str) -> Vec<u8> {
    index.find(&NameQuery::new(text)).map(|it| it.0.id.0[0]).collect()
}

fn grade(recorded: &str, typed: &str) -> Option<Grade> {
    let mut index = NameIndex::default();
    add(&mut index, 1, &[("legal", recorded)]);
    let query = NameQuery::new(typed);
    let found = index.find(&query).next().map(|it| it.1);
    // The node checks each match of the index against the vault's document.
    assert_eq!(
        query.grade_document(&json!({ "names": [{ "kind": "legal", "name": recorded }] })),
        found,
        "{typed}"
    );
    found
}

#[test]
fn every_word_must_start_a_word_of_one_name() {
    let mut index = NameIndex::default();
    let names = [("legal", "Frigorífico Peñarol S.A."), ("trading", "Carnes"), ("former", "Old")];
    let first = add(&mut index, 1, &names);
    add(&mut index, 2, &[("legal", "Frigorifique Frigo-Sørensen")]);
    for (text, expected) in [
        ("PENA frigorífico", &[1][..]),
        ("pen\u{303}a", &[1]),
        ("carn", &[1]),
        ("fri", &[2, 1]),
        ("frigorifiq", &[2]),
        ("soren", &[2]),
        ("arol", &[]),
        ("pena carnes", &[]),
        ("old", &[]),
        ("--", &[]),
    ] {
        assert_eq!(find(&index, text), expected, "{text}");
    }
    index.remove(&first);
    assert_eq!((find(&index, "fri"), find(&index, "carnez")), (vec![2], vec![]));
    assert!(index.details("uy-dna", "1").is_none());
    add(&mut index, 3, &[("legal", "Carnes")]);
    assert_eq!(find(&index, "carnes"), [3]);
}

#[test]
fn a_name_is_the_same_only_with_its_words_and_its_legal_form() {
    for (recorded, typed, expected) in [
        ("Lanas del Este S.A.", "Lanas del Este SA", Some(Same)),
        ("Lanas del Este S.A.", "LANAS DEL ESTE, SOCIEDAD ANÓNIMA", Some(Same)),
        ("Cueros del Norte SA", "Cueros del Norte S.A.", Some(Same)),
        ("Cueros del Norte S/A", "Cueros  del\u{a0}Norte S. A.", Some(Same)),
        ("Aceros S. de R.L. de C.V.", "ACEROS S DE RL DE CV", Some(Same)),
        ("J.P. Navieras Ltda.", "JP Navieras Limitada", Some(Same)),
        ("JP Navieras Ltda.", "J. P. Navieras Ltda", Some(Same)),
        ("Grupo A S.A.", "Grupo A SA", Some(Same)),
        ("Lanas del Este S.A.", "Lanas del Este", Some(Words)),
        ("Lanas del Este S.A.", "Lanas SA", Some(Words)),
        ("Frigorífico Santa Fe Ltda", "frigo sa", Some(Words)),
        ("Lanas del Este S.A.", "Lanas del Este Ltda", Some(Similar)),
        ("Lanas del Este S.A.", "Lanas del Este S.A.S.", Some(Similar)),
        ("Lanas del Este S.A.", "lanaz del este", Some(Similar)),
        ("Lanas del Este S.A.", "Lansa del Estee S.A.", Some(Similar)),
        ("Trans Andina S.A.", "TransAndina S.A.", Some(Similar)),
        ("Pérez Hermanos S.A.", "Perez Hnos. S.A.", Some(Similar)),
        ("Cia. Têxtil do Sul Ltda", "Companhia Textil do Sul Ltda", Some(Similar)),
        ("Lanas del Este S.A.", "Lanas del Norte S.A.", None),
        ("Lanas del Este S.A.", "Lanas del Este S.A., Ruta 8", Some(Similar)),
        ("Alfa Ltd", "Alfa Ltd. Tax Id 642830", Some(Similar)),
        ("Tres Ombúes Sanayi ve Ticaret A.S.", "Tres Ombues San. Tic. AS Izmir", Some(Similar)),
        ("Salto Alfa Trading Ltd", "Salto Beta Trading Ltd", None),
        ("Alfa S.A.", "Alba S.A.", None),
        ("上海远洋国际货运代理有限公司", "远洋国际货运", Some(Words)),
        ("上海远洋国际货运代理有限公司", "上海远洋国际货运代理 有限责任公司", Some(Same)),
        ("上海远洋国际货运代理有限公司", "上海远洋国际货运代理股份有限公司", Some(Similar)),
        ("上海远洋国际货运代理有限公司", "北京", None),
        ("شركة الأهرام للتجارة ذ.م.م", "اهرام", Some(Words)),
        ("شركة الأهرام للتجارة ذ.م.م", "شَرِكَة الاهرام للتجاره ذ م م", Some(Same)),
    ] {
        assert_eq!(grade(recorded, typed), expected, "{typed}");
    }
}

#[test]
fn the_index_finds_every_name_with_two_typing_errors() {
    let name = "pesqueraaustral";
    let mistakes = |text: &str| -> Vec<String> {
        let at_each = (0..text.len() - 1).flat_map(|at| {
            let start = &text[..at];
            let a = &text[at..=at];
            let b = &text[at + 1..at + 2];
            let end = &text[at + 2..];
            [format!("{b}{a}"), b.to_owned(), format!("a{b}"), format!("{a}x{b}")]
                .map(|middle| format!("{start}{middle}{end}"))
        });
        at_each.collect()
    };
    let typed: Vec<_> = mistakes(name).iter().flat_map(|it| mistakes(it)).collect();
    // `grade` compares the index with a comparison that has no filter.
    let found = typed.iter().filter(|it| grade(name, it).is_some()).count();
    assert!(found * 10 > typed.len() * 9, "{found} of {}", typed.len());
}
