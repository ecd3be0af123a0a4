//! Lists of authorizations.

use precinto_import::aeo::{Ledger, Listed, Recorded, Verdict};
use precinto_protocol::{aeo::Standing, hash::Hash};

use crate::{assert_refused, list, list_of};

fn stops(heading: &str, cell: &str) -> bool {
    match list(&format!("number;{heading};consent\nA;{cell};yes"), "") {
        Ok(list) => {
            assert_eq!((list.rows.len(), &*list.unknown[0].samples[0]), (1, cell));
            false
        }
        Err(error) => error.message.contains("status"),
    }
}

#[test]
fn a_status_in_an_unread_cell_stops_the_import() {
    let adverse = "Suspendido desde 01/06/2026|Baja|De baja desde marzo|Baja (a pedido)|INACTIVO|Suspensión temporal|\
        certificate was revoked|under suspension|Agrément suspendu le 3 mai|Inativa|مُعلَّق|تم ايقاف الشهادة|\
        Действие приостановлено с 01.06|自6月起暂停适用|認定取消済み|6월부터 효력 정지|seit Juni ausgesetzt|sospesa dal 1/6|\
        ASKIYA ALINDI|İPTAL|dibekukan|निलंबित";
    for cell in adverse.split('|') {
        assert!(stops("Notes", cell) && stops("", cell), "{cell}");
    }
    let harmless = "Baja California|Av. Italia 12, planta baja|Tijuana, Baja California Sur|Baixada Santista|\
        Suspension parts|Suspensiones del Sur SA|El Retiro|Rua da Cancela 3|정지훈|+598 2915 0007|Activo|исключительно экспорт";
    for cell in harmless.split('|') {
        assert!(!stops("Notes", cell), "{cell}");
    }
    assert!(!stops("Nivel de riesgo", "Baja") && !stops("Condición de pago", "30 días"));
}

#[test]
fn below_the_heading_of_a_status_only_a_valid_one_passes() {
    for (heading, valid) in [
        ("Condición", "Activo"),
        ("Статус свидетельства", "действует"),
        ("认证状态", "有效"),
        ("状態", "有効"),
        ("상태", "유효"),
        ("الحالة", "ساري"),
        ("Durumu", "Geçerli"),
        ("Stato", "attivo"),
        ("Aktiv", "1"),
        ("Дата приостановления", "-"),
    ] {
        assert!(stops(heading, "Z9") && !stops(heading, valid), "{heading}");
    }
    for rows in ["A;x;yes\nB;;yes", "A;;yes\nB;x;yes"] {
        let error = list(&format!("number;Aktiv;consent\n{rows}"), "").unwrap_err();
        assert!(error.message.contains("only some rows"), "{error}");
    }
    let text = "number;Статус;Notes\nA;приостановлено;suspended in June";
    let mapped = list(text, "fields.status = 'Статус'").unwrap();
    assert_eq!(mapped.rows[0].status.as_ref().unwrap().listed, Listed::Suspended);
    assert_eq!(list(text, "ignore = ['#2', 'Notes']").unwrap().unknown, []);
}

#[test]
fn two_candidates_for_a_field_need_a_choice() {
    for (first, second) in [
        ("Nombre", "Razón social"),
        ("name", "Company"),
        ("Nombre", "Apellido"),
        ("Number", "Certificate number"),
        ("Number", "Nro. OEA"),
        ("valid_until", "Expiry date"),
    ] {
        let error = list(&format!("{first};{second}\n1;B"), "").unwrap_err();
        assert!(error.message.contains(first) && error.message.contains(second), "{error}");
    }
    for choice in ["ignore = ['Nombre']", "fields.name = 'Razón social'"] {
        let read = list("Nombre;Apellido;Razón social\nAna;Uno;Lanas SA", choice).unwrap();
        assert_eq!(read.rows[0].name.as_deref(), Some("Lanas SA"));
    }
    assert_eq!(list("number;City;Ciudad\nA;Rome;Roma", "").unwrap().unread, ["City", "Ciudad"]);
}

#[test]
fn placeholders_are_not_certified() {
    let text = "identifier,number,name,valid_until\nNULL,A,X,\npending,B,X,\nUY1,N/A,X,\nUY1,NA,X,\nUY1,C,#N/A,\nUY1,D,X,NULL";
    assert_refused(&list(text, "").unwrap().errors, &[2, 3, 4, 5, 6, 7], "placeholder");
    let read = list("name,city,country\nDune Ltd,Windhoek,NA", "").unwrap();
    assert_eq!(read.rows[0].address.as_ref().unwrap().country, "NA");
}

#[test]
fn a_prefix_does_not_hide_a_lost_zero() {
    let text = "number,INN\nA,274000111\nB,7700000111";
    let read = |step: &str| {
        list(text, &format!("fields.identifier = {{ column = 'INN', prefix = 'RU'{step} }}"))
            .unwrap()
    };
    assert_refused(&read("").errors, &[2], "lost a leading zero");
    assert_eq!(read(", pad = 10").rows[0].identifier.as_ref().unwrap().1, "RU0274000111");
}

#[test]
fn other_leading_zeros_do_not_give_a_second_authorization() {
    let is_new = |known: &str, listed: &str, operator: u8| {
        let row = list(&format!("number,consent\n{listed},yes"), "").unwrap().rows.remove(0);
        let recorded = Recorded {
            operator: Hash([1; 32]),
            valid_from: row.valid_from,
            terms: (*row.terms).clone(),
            later: None,
            versions: Vec::new(),
            record: None,
            standing: Standing::Suspended,
        };
        Verdict::of(
            &row,
            Some(Hash([operator; 32])),
            &Ledger::from_iter([(known.into(), recorded)]),
        ) == Verdict::New
    };
    for (known, listed) in [("0042", "42"), ("42", "0042"), ("A-007", "A-07"), ("77", "OEA-0077")] {
        assert!(!is_new(known, listed, 1) && is_new(known, listed, 2), "{listed}");
    }
    assert!(is_new("402", "42", 1) && is_new("420", "42", 1) && is_new("A-7", "B-7", 1));
    let read = list("identifier,number\nUY1,0042\nUY2,042\nUY1,42", "").unwrap();
    assert_refused(&read.errors, &[4], "leading zeros from 0042 on line 2");
}

#[test]
fn bad_rows_on_one_line_are_counted_separately() {
    let read = list_of(br#"[{"number":"A"},{"number":"A"},{"number":"?"}]"#, "number", "").unwrap();
    assert_eq!(
        (read.bad(), read.errors[0].position, read.errors[1].position),
        (2, Some(2), Some(3))
    );
}

#[test]
fn a_guessed_encoding_comes_with_decoded_names() {
    let file = b"number,name\nA,Plain SA\nB,Compa\xf1\xeda Le\xf3n";
    assert!(
        list_of(file, "number", "").unwrap().notices[0].detail.ends_with(": \"Compañía León\"")
    );
    assert_eq!(list_of(file, "number", "encoding = 'windows-1252'").unwrap().notices, []);
}
