//! Trade documents that a member issues to its authorized operators.

use precinto_protocol::{aeo::Date, documents::DocumentKind, hash::sha256};
use serde_json::{Value, json};

use crate::sample::Sample;

/// A document with its file and its record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TradeDocument {
    /// Kind of document.
    pub kind: DocumentKind,
    /// The document number that the issuer assigned. It is safe to use as a file name.
    pub number: String,
    /// First day of validity.
    pub issued: Date,
    /// Last day of validity, if the document expires.
    pub valid_until: Option<Date>,
    /// For an ATA carnet: the number of pieces of each item.
    pub pieces: Vec<u32>,
    /// Content of the file: plain text.
    pub file: String,
    /// The `document` record: a JSON document without line breaks.
    pub record: String,
}

/// Kind, title, prefix of the number, age in days, and days of validity.
const DOCUMENTS: [(DocumentKind, &str, &str, u32, Option<u32>); 6] = [
    (DocumentKind::CertificateOfOrigin, "Certificate of origin", "CO", 48, Some(180)),
    (DocumentKind::CertificateOfOrigin, "Certificate of origin", "CO", 33, Some(180)),
    (DocumentKind::AtaCarnet, "ATA carnet", "ATA", 26, Some(364)),
    (DocumentKind::Phytosanitary, "Phytosanitary certificate", "PHY", 12, Some(60)),
    (DocumentKind::BillOfLading, "Bill of lading", "BL", 9, None),
    (DocumentKind::Other, "Export licence", "LIC", 4, Some(90)),
];

/// The description and piece count of each item on the ATA carnet.
const EQUIPMENT: [(&str, u32); 2] = [("Film cameras", 2), ("Studio lights", 6)];

/// See [`Sample::documents`].
pub(crate) fn documents(sample: &Sample) -> Vec<TradeDocument> {
    let country = sample.country.code;
    let document = |(index, ((kind, title, prefix, age, days), holder)): (usize, (_, String))| {
        let number = format!("{country}-{prefix}-{:04}", index + 1);
        let issued = Date(sample.options.until.0.saturating_sub(age));
        let valid_until = Option::map(days, |days: u32| Date(issued.0 + days));
        let issuer = format!("Sample issuing office ({country})");
        let file = format!(
            "{title} {number}\n\nIssued by: {issuer}\nIssued to: {holder}\nIssued on: {issued}\n\n\
             This document is synthetic sample data and has no legal effect.\n"
        );
        let is_carnet = kind == DocumentKind::AtaCarnet;
        let role = if is_carnet { "holder" } else { "exporter" };
        let mut record = fields_of_kind(sample, kind, index);
        record["kind"] = json!(kind.name());
        record["number"] = json!(number);
        record["issuer"] = json!(issuer);
        record["issued"] = json!(issued.to_string());
        if let Some(last) = valid_until {
            record["valid_until"] = json!(last.to_string());
        }
        record["parties"] = json!([{ "role": role, "name": holder, "country": country }]);
        let digest = sha256(&[file.as_bytes()]).to_hex();
        record["file"] =
            json!({ "sha256": digest, "bytes": file.len(), "media_type": "text/plain" });
        let pieces = if is_carnet { EQUIPMENT.map(|it| it.1).into() } else { Vec::new() };
        TradeDocument {
            kind,
            number,
            issued,
            valid_until,
            pieces,
            file,
            record: record.to_string(),
        }
    };
    let holders = sample.companies(0).into_iter().map(|it| it.name);
    DOCUMENTS.into_iter().zip(holders).enumerate().map(document).collect()
}

/// Returns the fields that depend on the kind of document.
fn fields_of_kind(sample: &Sample, kind: DocumentKind, index: usize) -> Value {
    let mut rng = sample.rng("trade-document", index as u64);
    let origin = sample.country.code;
    let (destination, port) = if origin == "BR" { ("UY", "UYMVD") } else { ("BR", "BRSSZ") };
    let kilograms = rng.between(40, 240) * 100;
    let goods = |description: &str| {
        json!([{
            "number": 1,
            "description": description,
            "quantity": { "amount": kilograms.to_string(), "unit": "KGM" },
            "value": { "amount": (kilograms * 3).to_string(), "currency": "USD" },
        }])
    };
    let mut fields = match kind {
        DocumentKind::CertificateOfOrigin => {
            json!({ "origin": origin, "items": goods("Cotton fabrics, dyed") })
        }
        DocumentKind::AtaCarnet => {
            let item = |(number, (description, pieces)): (u32, (&str, u32))| {
                let quantity = json!({ "amount": pieces.to_string(), "unit": "NAR" });
                json!({ "number": number, "description": description, "quantity": quantity })
            };
            json!({ "items": (1..).zip(EQUIPMENT).map(item).collect::<Vec<_>>() })
        }
        DocumentKind::Phytosanitary => json!({
            "origin": origin,
            "treatment": "Cold treatment, 1 degree Celsius, 15 days",
            "items": goods("Fresh blueberries"),
        }),
        DocumentKind::BillOfLading => json!({
            "identifiers": [{ "scheme": "container", "value": sample.world.any_container(&mut rng) }],
            "loading": sample.country.offices[0].0,
            "discharge": port,
        }),
        DocumentKind::Other => json!({ "items": goods("Sawn timber") }),
    };
    fields["destinations"] = json!([destination]);
    fields
}
