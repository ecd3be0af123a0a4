//! The public facts, identifiers and search terms of the valid examples.

use std::fs;

use precinto_protocol::{
    aeo::Date,
    documents::DocumentKind,
    records::{
        Annotation, Category, ConsignmentScheme, ControlFacts, DocumentFacts, Finding, Licence,
        Modality, Nature, ReferenceFacts, TableFacts,
    },
    tables::TableKind,
};
use precinto_records::{MAX_TERMS, Record, RecordType, Schema, Terms};

use crate::{checker, examples::folder, now_ms};

fn good(record_type: RecordType, name: &str) -> Record {
    let file = folder(record_type).join("good").join(name).with_extension("json");
    let text = fs::read(&file).unwrap_or_else(|e| panic!("{}: {e}", file.display()));
    checker().check(Schema::newest(record_type), &text, now_ms()).expect("a good example")
}

#[test]
fn control_results() {
    let facts = |name| good(RecordType::ControlResult, name).control_facts();
    let cocaine = ControlFacts {
        month: "2026-03".parse().unwrap(),
        finding: Finding::Discrepancy,
        chapter: 8,
        categories: vec![Category::Narcotics],
    };
    assert_eq!(facts("cocaine-in-reefer"), Some(cocaine));
    let dismissed = ControlFacts {
        month: "2026-05".parse().unwrap(),
        finding: Finding::NotVerified,
        chapter: 85,
        categories: vec![],
    };
    assert_eq!(facts("dismissed-suspicion"), Some(dismissed));
    let categories = facts("found-after-clearance").unwrap().categories;
    assert_eq!(categories, [Category::Origin, Category::Revenue]);
}

#[test]
fn reference_data() {
    let scan = ReferenceFacts {
        modality: Modality::XRay,
        nature: Nature::Real,
        images: 2,
        categories: vec![Category::Narcotics],
        annotation: Annotation::Reviewed,
        licence: Licence::Customs,
    };
    let record = good(RecordType::ReferenceData, "drugs-in-bananas");
    assert_eq!(record.reference_facts(), Some(scan));
    assert_eq!(record.control_facts(), None);
    let spectrum = good(RecordType::ReferenceData, "raman-spectrum").reference_facts().unwrap();
    assert_eq!((spectrum.modality, spectrum.annotation), (Modality::Spectrum, Annotation::None));
}

/// Different issuers may use the same document number, so the file's digest is the reference.
#[test]
fn documents_and_tables_are_known_by_their_files() {
    let certificate = good(RecordType::Document, "certificate-of-origin");
    let kind = DocumentKind::CertificateOfOrigin;
    assert_eq!(certificate.document_facts(), Some(DocumentFacts { kind }));
    let file = "ee".repeat(32);
    assert_eq!(certificate.reference(), Some(file.as_str()));
    assert_eq!(certificate.file_digests(), [file.parse().unwrap()]);
    assert_eq!(certificate.time_ms(), Date::parse("2026-02-10").unwrap().start_ms());
    let terms = certificate.terms().into_sorted();
    for term in ["reference:CO-2026-5512", "word:5512", "word:arroz", "hs:1006"] {
        assert!(terms.iter().any(|it| it == term), "{term} in {terms:?}");
    }
    let table = good(RecordType::ReferenceTable, "hs-2022").table_facts();
    assert_eq!(table, Some(TableFacts { kind: TableKind::Nomenclature }));
}

/// Irregularities become search terms, although each record type writes them differently.
#[test]
fn irregularities_become_search_terms() {
    let examples = [
        // Coded values are indexed as words too: drug types, concealment methods and image labels.
        (RecordType::ControlResult, "cocaine-in-reefer", ["word:cocaine", "word:reefer"]),
        (RecordType::ReferenceData, "drugs-in-bananas", ["word:brick", "word:reefer"]),
    ];
    for (record_type, name, words) in examples {
        let terms = good(record_type, name).terms().into_sorted();
        for term in ["irregularity:drugs", "category:narcotics"].into_iter().chain(words) {
            assert!(terms.iter().any(|it| it == term), "{term} of {record_type} in {terms:?}");
        }
    }
}

/// The terms about goods never displace the reference and the member.
#[test]
fn a_long_record_is_found_by_its_reference_and_its_member() {
    let mut terms = Terms::default();
    for number in 0..MAX_TERMS {
        terms.add_hs(&format!("{number:06}"));
        terms.add_words(&format!("word{number}"));
    }
    terms.add_member("uy-dna");
    terms.add_reference("2026/1");
    terms.add_identifier(ConsignmentScheme::Ucr, "6EC1790012345001BAN2231");
    let terms = terms.into_sorted();
    assert!(terms.len() == MAX_TERMS && terms.is_sorted());
    for term in ["member:uy-dna", "reference:2026/1", "ucr:6EC1790012345001BAN2231", "hs:000000"] {
        assert!(terms.iter().any(|it| it == term), "{term}");
    }
}

/// The exporter's identifier is excluded, because it names an operator.
#[test]
fn identifiers_of_the_consignment_are_normalized() {
    let identifiers = good(RecordType::ControlResult, "cocaine-in-reefer").identifiers();
    let expected = [
        (ConsignmentScheme::Ucr, "6EC1790012345001BAN2231"),
        (ConsignmentScheme::Mrn, "99IT9876AB88901209"),
        (ConsignmentScheme::Container, "CSQU3054383"),
    ];
    assert_eq!(identifiers, expected.map(|(scheme, value)| (scheme, value.to_string())));
}
