//! Selects the documents and tables to export from a channel, and determines the status of each
//! document.

use precinto_exchange::{Entry, Vault, VaultError};
use precinto_protocol::{
    agreements::{CopyState, RecordRef},
    commitment::RecordType,
    records::{Version, WithdrawalReason},
    tables::{COMMON, TableVersion},
};
use precinto_server::node::{Duplicates, OfflineLedger};

use super::{
    ChannelReport,
    output::{Output, Status},
    source::Channel,
};

/// Exports all of the member's records and tables from one channel.
pub(super) fn export(channel: &Channel, mut output: Output) -> anyhow::Result<ChannelReport> {
    let member = &channel.member;
    let vault = channel.vault.as_ref();
    let ledger = channel.ledger.as_ref().map(|(ledger, _)| ledger);
    if let Some(ledger) = ledger {
        let duplicates = vault.map(|it| Duplicates::new(ledger.view(), it)).transpose()?;
        let vault = vault.zip(duplicates.as_ref());
        // Iterate over the ledger instead of the vault. This detects missing records, and damage
        // elsewhere in the vault cannot hide a current record.
        ledger.each_record(member, |record_type, newest| {
            let record = RecordRef { owner: member.clone(), record_type, id: newest.id };
            if !is_erased(&newest) && ledger.has_expired(&record)? {
                return output.list_without_document(record_type, &newest, Status::Expired);
            }
            export_current(vault, record_type, &newest, &mut output)
        })?;
    }
    if let Some(vault) = vault {
        export_other_documents(vault, ledger, member, &mut output)?;
    }
    if let Some(ledger) = ledger {
        for (kind, version) in ledger.published_by(member)? {
            let vault = vault.filter(|it| is_table_file(it, ledger, &version));
            output.write_table(vault, kind, &version)?;
        }
    }
    let report = output.finish()?;
    let mut warnings = channel.warnings.clone();
    if ledger.is_none() {
        warnings.push(
            "without a ledger, unverified/ may contain records that were withdrawn, erased or corrected, have expired, or never reached \
             the ledger: review them before you file them"
                .into(),
        );
    }
    if let Some(count) = report.statuses.get(Status::NotNotarized.name()) {
        warnings.push(format!(
            "documents that are not on this ledger, and therefore only in index.jsonl: {count}. If the ledger is out of \
             date, pass a newer one with --ledger-from DIR"
        ));
    }
    let genesis = channel.genesis.to_hex();
    let ledger = channel.ledger.as_ref().map(|(_, as_of)| *as_of);
    Ok(ChannelReport { genesis, member: member.clone(), ledger, warnings, ..report })
}

/// Writes the newest version of a record, unless the record is withdrawn.
fn export_current(
    vault: Option<(&Vault, &Duplicates<'_>)>,
    record_type: RecordType,
    newest: &Version<()>,
    output: &mut Output,
) -> anyhow::Result<()> {
    if is_erased(newest) {
        return output.list_without_document(record_type, newest, Status::Erased);
    }
    if newest.withdrawn.is_some() {
        return Ok(());
    }
    let missing_reason = match vault
        .map(|(vault, duplicates)| ((vault, duplicates), vault.get_verified(&newest.commitment)))
    {
        // Check the entry's owner and id, because a member can notarize any commitment, including
        // that of a partner's record.
        Some(((vault, duplicates), Ok(Some(entry))))
            if (&entry.member, entry.id) == (&newest.member, newest.id) =>
        {
            let name = format!("{record_type} {}", entry.id);
            let mut status = Status::Current;
            match duplicates.describe_duplicate(record_type, &entry) {
                Ok(None) => {}
                // A duplicate has the same reference as another record. Keep it out of the
                // importable files: an import would treat one of the two records as a correction of
                // the other. If the other record was erased, an import would undo that erasure.
                Ok(Some(duplicate_message)) => {
                    status = Status::Duplicate;
                    output.report_problem(format!(
                        "{name} {duplicate_message}, and is only in index.jsonl"
                    ))?;
                }
                Err(error) => output
                    .report_problem(format!("{name}: cannot search for duplicates: {error}"))?,
            }
            return output.write_document(vault, record_type, &entry, Some(newest), status);
        }
        Some((_, Err(error))) => error.to_string(),
        _ => "the document is not in the vault".into(),
    };
    output.report_problem(format!(
        "{record_type} {}, version {}: {missing_reason}",
        newest.id, newest.number
    ))?;
    output.list_without_document(record_type, newest, Status::Missing)
}

/// Writes the member's documents that are not known to be current or erased.
fn export_other_documents(
    vault: &Vault,
    ledger: Option<&OfflineLedger>,
    member: &str,
    output: &mut Output,
) -> anyhow::Result<()> {
    for commitment in vault.commitments() {
        let entry =
            commitment.and_then(|hash| vault.get_verified(&hash)?.ok_or(VaultError::Damaged(hash)));
        let entry = match entry {
            Ok(entry) if entry.member == member => entry,
            Ok(_) => continue,
            Err(error) => {
                output.report_problem(format!(
                    "documents of unknown owner cannot be read: {error}"
                ))?;
                continue;
            }
        };
        let record = record_of(&entry)?;
        let mut version = None;
        let mut status = None;
        if let Some(ledger) = ledger
            && let Some(newest) = ledger.newest(&record)?
        {
            let withdrawn = newest.withdrawn;
            let ledger_version = ledger.version_with_commitment(&record, &entry.commitment)?;
            // A usable version is current, so `export_current` has already written it.
            // `is_readable` is false if nodes have to erase the version, and such a version is
            // never exported.
            let is_exported_or_erased =
                |(_, state): &(_, CopyState)| state.is_usable() || !state.is_readable();
            if is_erased(&newest)
                || ledger.has_expired(&record)?
                || ledger_version.as_ref().is_some_and(is_exported_or_erased)
            {
                continue;
            }
            version = ledger_version.map(|(version, _)| Version { withdrawn, ..version });
            status =
                version.as_ref().map(|_| withdrawn.map_or(Status::Replaced, |_| Status::Withdrawn));
        }
        let name = format!("{} {}", entry.kind, entry.id);
        let status = match status
            .map_or_else(|| status_from_vault(vault, &record, &entry, ledger.is_some()), Ok)
        {
            Ok(Status::Ambiguous) => {
                output.report_problem(format!(
                    "{name}: only a ledger shows whether the document {} is current",
                    entry.commitment
                ))?;
                Status::Ambiguous
            }
            Ok(status) => status,
            Err(error) => {
                output.report_problem(format!("{name}: {error}"))?;
                Status::Ambiguous
            }
        };
        output.write_document(vault, record.record_type, &entry, version.as_ref(), status)?;
    }
    Ok(())
}

/// Returns the status of a document that no available ledger lists.
fn status_from_vault(
    vault: &Vault,
    record: &RecordRef,
    entry: &Entry,
    has_ledger: bool,
) -> Result<Status, VaultError> {
    Ok(match vault.proposal(record.record_type, &record.id)? {
        Some(proposal)
            if proposal.record.commitment == entry.commitment
                && proposal.is_filing()
                && proposal.approved_ms.is_none() =>
        {
            Status::Unapproved
        }
        _ if has_ledger => Status::NotNotarized,
        Some(proposal) if proposal.withdrawal.is_some() => Status::Ambiguous,
        // With several versions, the current one is unknown: the vault does not store their order.
        _ if vault.versions(&entry.kind, &entry.member, &entry.id)? != [entry.commitment] => {
            Status::Ambiguous
        }
        _ => Status::Unverified,
    })
}

/// Whether the file with the digest in `version` may be exported as a table. That is allowed if no
/// record refers to the file, or if a reference table's record refers to it. Without this check, a
/// member could publish the digest of a partner's scanned image as a table, and then export the
/// image.
fn is_table_file(vault: &Vault, ledger: &OfflineLedger, version: &TableVersion) -> bool {
    let describes_table = |entry: Entry| {
        record_of(&entry).is_ok_and(|record| {
            record.record_type == RecordType::ReferenceTable
                && [COMMON, &record.owner].contains(&&*version.owner)
                && ledger
                    .newest(&record)
                    .is_ok_and(|newest| !newest.as_ref().is_some_and(is_erased))
        })
    };
    let mut records = vault.records_referring_to(&version.edition.digest).peekable();
    records.peek().is_none()
        || records.filter_map(|commitment| vault.get(&commitment.ok()?).ok()?).any(describes_table)
}

/// Whether the record was withdrawn for the reason `rights`, which makes every holder erase it.
fn is_erased(newest: &Version<()>) -> bool {
    newest.withdrawn == Some(WithdrawalReason::Rights)
}

fn record_of(entry: &Entry) -> anyhow::Result<RecordRef> {
    Ok(RecordRef { owner: entry.member.clone(), record_type: entry.kind.parse()?, id: entry.id })
}
