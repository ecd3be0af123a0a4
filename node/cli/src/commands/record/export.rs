//! `record export`: a whole record with its proof, as one JSON file (docs/assurance/FORMATS.md,
//! "Exported record").

use std::path::PathBuf;

use anyhow::Context;
use base64ct::{Base64, Encoding};
use clap::Args;
use precinto_client::{Client, ProofOf};
use precinto_protocol::commitment::{Record, RecordType, Secret};
use precinto_records::NOTARIZED_TYPES;
use precinto_server::keyfile;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use crate::{named::EnumParser, output, proof};

/// Value of the field `format`.
pub(crate) const FORMAT: &str = "precinto/record/1";

/// The JSON content of an exported record file.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ExportedRecord {
    pub format: String,
    #[serde(rename = "type")]
    pub record_type: String,
    pub member: String,
    pub id: String,
    pub version: u32,
    /// The document as its author wrote it.
    pub record: Box<RawValue>,
    /// The secret of the commitment, in hexadecimal. It proves that no field is left out.
    pub secret: String,
    /// A disclosure of all fields, in base64. If someone alters `record`, a verifier uses this to
    /// identify the altered fields.
    pub disclosure: String,
    /// A proof bundle of all versions of the record, in base64.
    pub proof: String,
}

/// Arguments of `record export`.
#[derive(Debug, Args)]
pub struct Export {
    /// Type of the record
    #[arg(value_parser = EnumParser(&NOTARIZED_TYPES, RecordType::name))]
    record_type: RecordType,
    /// Id of the record
    id: String,
    /// Version number; default: the newest version
    #[arg(long, value_name = "NUMBER")]
    version: Option<u32>,
    /// File to create (mode 0600); it contains the private document, unencrypted
    #[arg(long = "output", short = 'o', alias = "to", value_name = "FILE")]
    to: PathBuf,
}

impl Export {
    pub(super) async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let record_type = self.record_type.name();
        let id = self.id.as_str();
        // The opening holds the document and the secret from which its commitment was computed.
        let opening = client.record_opening(record_type, id, self.version).await?;
        let member = opening.member.as_str();
        let version = opening.version;
        let subject =
            ProofOf::Record { record_type, member, id, version: Some(version), fields: "" };
        let bundle = proof::fetch(client, subject).await?.encode();
        let record = Record::read(self.record_type, opening.schema.parse()?, opening.record.get())?;
        // Disclose every field.
        let disclosure = record.show(&Secret::new(*keyfile::parse(&opening.secret)?), |_| true);
        let exported = ExportedRecord {
            format: FORMAT.into(),
            record_type: record_type.into(),
            member: member.into(),
            id: id.to_lowercase(),
            version,
            record: opening.record,
            secret: opening.secret,
            disclosure: Base64::encode_string(&disclosure.encode()),
            proof: Base64::encode_string(&bundle),
        };
        let file = self.to.display().to_string();
        let text = serde_json::to_string_pretty(&exported)? + "\n";
        precinto_admin::setup::backup::create_private(&self.to, text.as_bytes())
            .context("failed to export the record")?;
        output::result(
            json,
            &serde_json::json!({ "id": id, "version": version, "file": file }),
            format_args!(
                "Wrote record {id}, version {version}, to {file}; check it with: precinto verify {file}"
            ),
        );
        Ok(())
    }
}
