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

/// The properties of a sample document that are the same for every member.
struct Template {
    kind: DocumentKind,
    title: &'static str,
    number_prefix: &'static str,
    /// Days from the date of issue to the end of the sample's period.
    age_days: u32,
    /// `None` if the document does not expire.
    validity_days: Option<u32>,
}

const DOCUMENTS: [Template; 6] = [
    Template {
        kind: DocumentKind::CertificateOfOrigin,
        title: "Certificate of origin",
        number_prefix: "CO",
        age_days: 48,
        validity_days: Some(180),
    },
    Template {
        kind: DocumentKind::CertificateOfOrigin,
        title: "Certificate of origin",
        number_prefix: "CO",
        age_days: 33,
        validity_days: Some(180),
    },
    Template {
        kind: DocumentKind::AtaCarnet,
        title: "ATA carnet",
        number_prefix: "ATA",
        age_days: 26,
        validity_days: Some(364),
    },
    Template {
        kind: DocumentKind::Phytosanitary,
        title: "Phytosanitary certificate",
        number_prefix: "PHY",
        age_days: 12,
        validity_days: Some(60),
    },
    Template {
        kind: DocumentKind::BillOfLading,
        title: "Bill of lading",
        number_prefix: "BL",
        age_days: 9,
        validity_days: None,
    },
    Template {
        kind: DocumentKind::Other,
        title: "Export licence",
        number_prefix: "LIC",
        age_days: 4,
        validity_days: Some(90),
    },
];

/// The description and piece count of each item on the ATA carnet.
const EQUIPMENT: [(&str, u32); 2] = [("Film cameras", 2), ("Studio lights", 6)];

/// See [`Sample::documents`].
pub(crate) fn documents(sample: &Sample) -> Vec<TradeDocument> {
    let country = sample.country.code;
    let document = |(index, (template, holder)): (usize, (Template, String))| {
        let Template { kind, title, number_prefix, age_days, validity_days } = template;
        let number = format!("{country}-{number_prefix}-{:04}", index + 1);
        let issued = Date(sample.options.until.0.saturating_sub(age_days));
        let valid_until = validity_days.map(|days| Date(issued.0 + days));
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
        if let Some(last_day) = valid_until {
            record["valid_until"] = json!(last_day.to_string());
        }
        record["parties"] = json!([{ "role": role, "name": holder, "country": country }]);
        let digest = sha256(&[file.as_bytes()]).to_hex();
        record["file"] =
            json!({ "sha256": digest, "bytes": file.len(), "media_type": "text/plain" });
        let pieces = if is_carnet { EQUIPMENT.map(|(_, count)| count).into() } else { Vec::new() };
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
            "identifiers": [{ "scheme": "container", "value": sample.world.draw_container(&mut rng) }],
            "loading": sample.country.offices[0].locode(),
            "discharge": port,
        }),
        DocumentKind::Other => json!({ "items": goods("Sawn timber") }),
    };
    fields["destinations"] = json!([destination]);
    fields
}
