//! Encodings, and files that are not tables.

use encoding_rs::{EUC_KR, GBK, MACINTOSH, SHIFT_JIS, WINDOWS_1250, WINDOWS_1251, WINDOWS_1252};
use precinto_tabular::{MAX_FILE_BYTES, Options};

use crate::{read, read_with, refusal, writing::zip};

#[test]
fn legacy_encodings_are_detected() {
    for (encoding, name) in [
        (WINDOWS_1252, "Peña"),
        (WINDOWS_1252, "é"),
        (WINDOWS_1252, "AÇÃO"),
        (WINDOWS_1252, "Nº 5 – Façade"),
        (WINDOWS_1252, "JOSÉ\u{a0}MUÑOZ"),
        (WINDOWS_1250, "Przedsiębiorstwo Handlowe Łódź spółka z ograniczoną odpowiedzialnością"),
        (WINDOWS_1252, "Córdoba São Paulo Québec Zürich Tromsø"),
        (WINDOWS_1250, "Česká společnost pro přepravu zboží a těžkých nákladů"),
        (WINDOWS_1252, "MUñOZ Macy’s import–export Acme™"),
        (WINDOWS_1252, "Põllu OÜ; Muñoz García; Crème"),
        (WINDOWS_1250, "Győri Szállító Művek"),
        (MACINTOSH, "José Peña Logística"),
        (MACINTOSH, "Importações São João"),
        (WINDOWS_1251, "Общество с ограниченной ответственностью Ромашка"),
        (EUC_KR, "주식회사 한국무역 수입 신고 번호"),
        (SHIFT_JIS, "株式会社さくら貿易 東京都のコンテナ"),
        (GBK, "上海国际贸易有限公司 进口货物申报"),
    ] {
        let table = read(encoding.encode(&format!("code,name\nA,{name}\n")).0);
        assert_eq!(
            (table.head.encoding, table.rows[0].cells[1].text()),
            (Some(encoding.name()), name)
        );
    }
}

#[test]
fn dos_code_pages_are_guessed_or_named() {
    for (bytes, label, name, text) in [
        (&b"code\nJos\x82 Pe\xa4a"[..], None, "IBM850", "José Peña"),
        (b"code\nGy\x8bri M\xfbvek", None, "IBM852", "Győri Művek"),
        (b"code\n\x9d", Some("DOS 850"), "IBM850", "Ø"),
        (b"code\n\x9d", Some("cp437"), "IBM437", "¥"),
        (b"code\n\x9d", Some("IBM852"), "IBM852", "Ł"),
        (b"code\n\x9d", Some("Mac Roman"), "macintosh", "ù"),
        (b"code\n\x9d", Some("Windows 1250"), "windows-1250", "ť"),
    ] {
        let options = Options { encoding: label.map(String::from), ..Options::default() };
        let table = read_with(bytes, &options).unwrap();
        assert_eq!((table.head.encoding, &*table.rows[0].text()), (Some(name), text));
        assert_eq!(table.head.encoding_guessed, label.is_none());
    }
    assert!(!read("code\nñ").head.encoding_guessed);
}

#[test]
fn undecodable_and_mixed_text_is_refused_at_its_line() {
    for bytes in [
        &b"code,name\r\nA,Pe\xc3\xb1a\r\nB,Pe\xf1a\r\nC,Mu\xf1oz\r\n"[..],
        b"\xef\xbb\xbfcode,name\rA,x\rB,Pe\xf1a",
        b"\xff\xfea\0\n\0b\0\n\0\x00\xd8c\0",
    ] {
        let error = refusal(bytes);
        assert_eq!((error.code, error.line), ("bad-encoding", Some(3)), "{error}");
        assert_eq!(error.remedy.unwrap().option, "encoding");
    }
    let named = |name: &str| Options { encoding: Some(name.into()), ..Options::default() };
    assert_eq!(read_with(b"code\n\xf1", &named("cp1251")).unwrap().shown(), ["2: \u{441}"]);
    assert_eq!(read_with(b"code\n\x81", &named("Latin-1")).unwrap_err().line, Some(2));
    assert_eq!(read_with("code", &named("ebcdic")).unwrap_err().code, "bad-option");
}

#[test]
fn characters_and_line_ends_can_straddle_chunks() {
    let table =
        read(format!("code,name\r\n{}", "한,ñ\r\n".repeat(9000) + &"한,ñ.\r\n".repeat(20_000)));
    assert_eq!(table.shown().last().unwrap(), "29001: 한|ñ.");
    assert!(table.rows.iter().all(|it| it.cells[0].text() == "한"));
}

#[test]
fn other_files_are_named() {
    for (bytes, name) in [
        (b"%PDF-1.7\n%\xe2\xe3".to_vec(), "a PDF document"),
        (b"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1".to_vec(), "XLS"),
        (zip(&[("word/document.xml", "")]), "a Word document"),
        (zip(&[("list.csv", "code")]), "a ZIP archive"),
        (b"PK\x03\x04\x14\0".to_vec(), "incomplete"),
        (b"\x1f\x8b\x08".to_vec(), "gzip"),
        (b"PAR1\x15\x04".to_vec(), "Parquet"),
        (b"\x89PNG\r\n".to_vec(), "image"),
        (b"SQLite format 3\0".to_vec(), "SQLite"),
        (b"\xef\xbb\xbf\n<!DOCTYPE html>".to_vec(), "HTML"),
        (b"<?xml version='1.0'?>".to_vec(), "XML"),
        ((0..=255).collect(), "binary"),
        (vec![0; 100], "binary"),
    ] {
        let error = refusal(bytes);
        assert!(error.message.contains(name), "{error}");
        assert!(error.message.bytes().all(|it| matches!(it, b' '..=b'~')), "{error}");
    }
    assert!(refusal(b"PAR1\x15").hint.contains("python -m precinto.records import"));
}

#[test]
fn a_large_file_is_refused_before_it_is_read() {
    struct Large;
    impl std::io::Read for Large {
        fn read(&mut self, _: &mut [u8]) -> std::io::Result<usize> {
            panic!("the file was read");
        }
    }
    impl std::io::Seek for Large {
        fn seek(&mut self, _: std::io::SeekFrom) -> std::io::Result<u64> {
            Ok(MAX_FILE_BYTES + 1)
        }
    }
    let result: Result<(), precinto_tabular::Error> =
        precinto_tabular::read(Large, &Options::default(), |_| true, |_| Ok(()), |(), _| Ok(()));
    assert_eq!(result.unwrap_err().code, "too-large");
}
