//! Lists of authorizations.

use std::io::{Cursor, Write};

use precinto_import::aeo::{Ledger, RecordedAuthorization, StatedStatus, Verdict};
use precinto_protocol::{aeo::Standing, hash::Hash};
use zip::{ZipWriter, write::SimpleFileOptions};

use crate::{assert_refused, list, list_of};

fn stops(heading: &str, cell: &str) -> bool {
    match list(&format!("number;{heading};consent\nA;{cell};yes"), "") {
        Ok(list) => {
            assert_eq!((list.rows.len(), &*list.unknown_columns[0].samples[0]), (1, cell));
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
        ASKIYA ALINDI|İPTAL|dibekukan|निलंबित|2026.06.01-től felfüggesztve|Excluído do programa a pedido|Excluída a pedido|\
        pozastaveno od června|suspendată|σε αναστολή|återkallat";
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
    assert_eq!(mapped.rows[0].status.as_ref().unwrap().listed, StatedStatus::Suspended);
    assert_eq!(list(text, "ignore = ['#2', 'Notes']").unwrap().unknown_columns, []);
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
        let recorded = RecordedAuthorization {
            operator: Hash([1; 32]),
            valid_from: row.valid_from,
            terms: (*row.terms).clone(),
            pending_amendment: None,
            versions: Vec::new(),
            record: None,
            standing: Standing::Suspended,
        };
        Verdict::for_row(
            &row,
            Some(Hash([operator; 32])),
            &Ledger::from_iter([(known.into(), recorded)]),
            None,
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
    let read = list_of(br#"[{"number":"A"},{"number":"!"},{"number":"?"}]"#, "number", "").unwrap();
    assert_eq!(
        (read.invalid_row_count(), read.errors[0].position, read.errors[1].position),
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

#[test]
fn a_title_with_a_status_needs_a_status_column() {
    let read = |title: &str, options| {
        list_of(
            format!("{title}\n\n\n\nnumber;consent\nA;yes").as_bytes(),
            "number;consent",
            options,
        )
    };
    for title in ["Liste des OEA suspendus au 01/12/2026", "Lista de operadores suspensos"] {
        for options in ["", "heading_row = 5"] {
            assert!(read(title, options).unwrap_err().message.contains(title));
        }
        assert_eq!(read(title, "fields.status = { value = 'valid' }").unwrap().rows.len(), 1);
    }
    assert_eq!(read("Lista de OEA de Baja California", "").unwrap().rows.len(), 1);
}

#[test]
fn a_status_in_a_name_or_a_number_makes_the_row_invalid() {
    let marked = "78 suspendu;X|78-REVOKED;X|A;Dupont SA (SUSPENDU)|A;Dupont S.A. suspendu depuis juin|A;Dupont SUSPENDU|\
        A;Lanas - dada de baja|A;[on hold] Acme|A;Lanas (baja)|A;华为公司（已暂停）";
    for row in marked.split('|') {
        assert_refused(&list(&format!("number;name\n{row}"), "").unwrap().errors, &[2], "a status");
        assert_eq!(list(&format!("number;name;status\n{row};valid"), "").unwrap().errors, []);
    }
    let names = "Suspensiones del Sur SA|Suspended Ceilings Ltd|SUSPENDED CEILINGS|Techos Suspendidos, S.A.|Suspensiones, S.A.|\
        Acme (Suspended Ceilings) Ltd|SARL Plafonds Suspendus|Frutas (Baja California)";
    for name in names.split('|') {
        assert_eq!(list(&format!("number;name\nBAJA-7;{name}"), "").unwrap().errors, []);
    }
}

#[test]
fn a_remark_with_a_status_cannot_be_skipped() {
    let read =
        |rest: &str| list(&format!("number;consent;publish;types\nA;yes;yes;AEOS\n{rest}"), "");
    for rest in
        ["* A suspendu depuis juin", "SUSPENDED\nB;yes;yes;AEOS", "II;Bajas;;\nB;yes;yes;AEOS"]
    {
        assert_eq!(read(rest).unwrap_err().line, Some(3), "{rest}");
    }
    assert_eq!(read("NORTH\nB;yes;yes;AEOS").unwrap().invalid_row_count(), 1);
}

/// Returns an XLSX and an ODS list with a comment on its only row.
fn commented(comment: &str) -> [Vec<u8>; 2] {
    let zip = |parts: &[(&str, &str)]| {
        let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
        for (name, content) in parts {
            zip.start_file(*name, SimpleFileOptions::default()).unwrap();
            zip.write_all(content.as_bytes()).unwrap();
        }
        zip.finish().unwrap().into_inner()
    };
    let link = |kind: &str, target: &str| {
        let kind =
            format!("http://schemas.openxmlformats.org/officeDocument/2006/relationships/{kind}");
        format!(
            r#"<Relationships><Relationship Id="r" Type="{kind}" Target="{target}"/></Relationships>"#
        )
    };
    let rows = ["number", "A"]
        .map(|it| format!(r#"<row><c t="inlineStr"><is><t>{it}</t></is></c></row>"#));
    let xlsx = zip(&[
        ("_rels/.rels", &link("officeDocument", "xl/workbook.xml")),
        ("xl/workbook.xml", r#"<workbook><sheets><sheet name="A" r:id="r"/></sheets></workbook>"#),
        ("xl/_rels/workbook.xml.rels", &link("worksheet", "worksheets/1.xml")),
        (
            "xl/worksheets/1.xml",
            &format!("<worksheet><sheetData>{}</sheetData></worksheet>", rows.concat()),
        ),
        ("xl/worksheets/_rels/1.xml.rels", &link("comments", "../comments1.xml")),
        (
            "xl/comments1.xml",
            &format!(r#"<comment ref="A2"><text><t>{comment}</t></text></comment>"#),
        ),
    ]);
    let note = format!(
        "<office:annotation><dc:creator>Ana</dc:creator><text:p>{comment}</text:p></office:annotation>"
    );
    let rows = [("", "number"), (&note, "A")].map(|(note, text)| {
        let cell = format!(r#"office:value-type="string">{note}<text:p>{text}</text:p>"#);
        format!("<table:table-row><table:table-cell {cell}</table:table-cell></table:table-row>")
    });
    let ods = zip(&[
        ("mimetype", "application/vnd.oasis.opendocument.spreadsheet"),
        ("META-INF/manifest.xml", "<x/>"),
        (
            "content.xml",
            &format!(r#"<x><table:table table:name="A">{}</table:table></x>"#, rows.concat()),
        ),
    ]);
    [xlsx, ods]
}

#[test]
fn a_comment_with_a_status_stops_a_valid_row() {
    for file in commented("Suspendu depuis le 01/06/2026") {
        let error = list_of(&file, "number", "").unwrap_err();
        assert!(error.to_string().starts_with("line 2: the comment"), "{error}");
        list_of(&file, "number", "fields.status = { value = 'suspended' }").unwrap();
    }
    for file in commented("Vérifié en juin") {
        assert_eq!(list_of(&file, "number", "").unwrap().rows[0].number, "A");
    }
}

#[test]
fn labels_name_the_fields_that_no_other_heading_names() {
    let fields = "number;roles;valid_from;valid_until;consent;publish";
    let plain =
        list(&format!("{fields}\nA;importer+broker;2026-05-14;2029-11-14;yes;no"), "").unwrap();
    let text = "N° d'autorisation;Rôles;Validité;;Consentement;Publication\n;;Du;Au;;\n\
        A;Importateur, représentant en douane;14 Mayıs 2026;14 ноября 2029;oui;non";
    let read = list_of(text.as_bytes(), fields, "").unwrap();
    let row = &read.rows[0];
    let plain = &plain.rows[0];
    assert_eq!((row.valid_from, &row.terms), (plain.valid_from, &plain.terms));
    assert!(list_of(text.replace("Validité", "Audit").as_bytes(), fields, "").is_err());
    assert_eq!(list("Publication;publish\nJO 12;yes", "").unwrap().unread, ["Publication"]);
}
