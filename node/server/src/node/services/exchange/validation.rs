//! Validates a delivered record after its commitment has been verified, and builds its vault entry.

use precinto_exchange::{Entry, Opening, VerifiedContent, VersionRef};
use precinto_protocol::{identity::MemberId, records::Version};
use precinto_records::{Checker, Facts, Record, Schema};

/// Error code for a schema that is newer than this binary.
const UNKNOWN_SCHEMA: &str = "unknown-schema";
/// Error code for a record that is invalid under the schema that its owner stated.
const INVALID_RECORD: &str = "invalid-record";

/// Builds the vault entry of a delivered record. `now_ms` is the current time.
///
/// # Errors
/// `UNKNOWN_SCHEMA` or `INVALID_RECORD`.
pub(super) fn validated_entry(
    checker: &Checker,
    (version_ref, version): (&VersionRef, &Version<Facts>),
    verified: VerifiedContent,
    now_ms: u64,
) -> Result<Entry, &'static str> {
    let (record, opening, text) = match verified {
        VerifiedContent::Whole { text, secret } => {
            let schema = Schema::find_by_hash(version.schema).ok_or(UNKNOWN_SCHEMA)?;
            if schema.record_type != version_ref.record_type {
                return Err(INVALID_RECORD);
            }
            let record = checker.check_notarized(schema, text.as_bytes(), now_ms);
            (record.map_err(|_| INVALID_RECORD)?, Opening::Secret(secret), text)
        }
        VerifiedContent::Part(part) => {
            let record = Record::from_disclosure(&part).ok_or(UNKNOWN_SCHEMA)?;
            let text = record.value().to_string();
            (record, Opening::Part(part), text)
        }
    };
    Ok(build_vault_entry(&version.member, version_ref, &record, opening, text))
}

/// Builds the vault entry of a record, with its search terms.
pub(in crate::node) fn build_vault_entry(
    owner: &MemberId,
    version_ref: &VersionRef,
    record: &Record,
    opening: Opening,
    text: String,
) -> Entry {
    let mut terms = record.terms();
    terms.add_member(owner);
    Entry {
        commitment: version_ref.commitment,
        kind: version_ref.record_type.name().into(),
        member: owner.clone(),
        id: version_ref.id,
        opening,
        schema: record.schema().hash(),
        text,
        time_ms: record.time_ms(),
        terms: terms.into_sorted(),
        files: record.file_digests(),
        withheld: Vec::new(),
        keep_until_ms: None,
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use precinto_exchange::Vault;
    use precinto_protocol::{
        aeo::{DAY_MS, Date},
        hash::sha256,
        records::RecordId,
    };
    use precinto_records::{RecordType, Tables};
    use precinto_sample::{Options, Sample};

    use super::*;

    const RECORDS: u64 = 2000;

    /// Returns the disk space that the vault may use: `document_bytes` plus 20 %, plus 350 bytes
    /// per record, mostly for search terms.
    const fn disk_budget(document_bytes: u64) -> u64 {
        document_bytes + document_bytes / 5 + RECORDS * 350
    }

    #[test]
    fn the_vault_size_stays_within_the_disk_budget() {
        let until = Date(20_800);
        let sample = Sample::new(Options {
            seed: 1,
            member: "uy-dna".into(),
            from: Date(until.0 - 365),
            until,
            declarations: 10 * RECORDS,
            control_results: RECORDS,
            images: 0,
        });
        let record_type = RecordType::ControlResult;
        let checker = Checker::new(Tables::default());
        let schema = Schema::newest(record_type);
        let entry = |text: String| {
            let record = checker.check(schema, text.as_bytes(), u64::from(until.0) * DAY_MS);
            let commitment = sha256(&[text.as_bytes()]);
            let id = RecordId(*commitment.as_bytes().last_chunk().unwrap());
            let version_ref = VersionRef { record_type, id, commitment };
            let secret = Opening::Secret(*sha256(&[commitment.as_bytes()]).as_bytes());
            build_vault_entry(
                &MemberId::from("uy-dna"),
                &version_ref,
                &record.unwrap(),
                secret,
                text,
            )
        };
        let entries: Vec<Entry> = sample.unwrap().control_results().map(entry).collect();
        let document_bytes = entries.iter().map(|it| it.text.len() as u64).sum();

        let directory = tempfile::tempdir().unwrap();
        Vault::open(directory.path(), &[7; 32]).unwrap().put(&entries).unwrap();
        // The vault writes its SST files when it is reopened.
        drop(Vault::open(directory.path(), &[7; 32]).unwrap());
        let files = fs::read_dir(directory.path()).unwrap().map(Result::unwrap);
        let tables = files.filter(|it| it.path().extension().is_some_and(|it| it == "sst"));
        let disk_bytes: u64 = tables.map(|it| it.metadata().unwrap().len()).sum();
        assert!(
            (document_bytes / 2..disk_budget(document_bytes)).contains(&disk_bytes),
            "the vault uses {disk_bytes} bytes for {document_bytes} bytes of documents"
        );
    }
}
