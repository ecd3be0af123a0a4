//! `record erase-replaced` and `record erase-copies`.

use clap::{ArgGroup, Args};
use precinto_client::{Client, types::Filing};
use precinto_records::{FILEABLE_TYPES, NOTARIZED_TYPES, RecordType};

use crate::{
    TRANSACTION_TIMEOUT,
    commands::tx,
    named::EnumParser,
    output::{
        self,
        received::{Receive, Received},
    },
};

/// Arguments of `record erase-replaced`.
#[derive(Debug, Args)]
pub struct EraseReplacedArgs {
    /// Type of the record
    #[arg(value_parser = EnumParser(&NOTARIZED_TYPES, RecordType::name))]
    record_type: RecordType,
    /// Id of the record
    id: String,
    /// Erase only if this version is still the newest
    #[arg(long, value_name = "VERSION")]
    follows: Option<u32>,
}

/// Arguments of `record erase-copies`.
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("what").args(["record_type", "all"]).required(true))]
pub struct EraseCopiesArgs {
    /// Type of the record to erase
    #[arg(value_parser = EnumParser(&FILEABLE_TYPES, RecordType::name), requires = "id")]
    record_type: Option<RecordType>,
    /// Id of the record to erase. Your member will never receive this record again
    id: Option<String>,
    /// Id of the member or former member that owns the records
    #[arg(long)]
    member: String,
    /// Erase all of that member's records. Every agreement with the member must have ended
    #[arg(long)]
    all: bool,
}

/// Prints the result of a change: `success_message` if the change is final, or instructions if it
/// still needs four-eyes approval.
pub(super) fn report(
    record_type: &str,
    filing: &Received<Filing>,
    json: bool,
    success_message: &str,
) -> anyhow::Result<()> {
    if json {
        output::json(filing);
    }
    filing.transaction.as_ref().map_or(Ok(()), tx::check_final)?;
    match (&filing.transaction, &filing.proposal) {
        _ if json => {}
        (None, Some(proposal)) => output::line(format_args!(
            "This is a proposal. Another supervisor of your member approves it with:\n  {} record approve {record_type} {}",
            output::program(),
            output::short(proposal)
        )),
        _ => output::line(format_args!("{success_message}")),
    }
    Ok(())
}

impl EraseReplacedArgs {
    pub(super) async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let record_type = self.record_type.name();
        let id = self.id;
        let filing = client
            .erase_replaced_versions(record_type, &id, self.follows, Some(TRANSACTION_TIMEOUT))
            .keep_json()
            .await?;
        let success_message = format!(
            "The erasure of the replaced versions and drafts is ordered. To see which partners have declared it, run:\n  \
             precinto record holders {record_type} {id}"
        );
        report(record_type, &filing, json, &success_message)
    }
}

impl EraseCopiesArgs {
    pub(super) async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        let record = self.record_type.map(RecordType::name).zip(self.id.as_deref());
        let transaction = client
            .erase_copies(&self.member, record, Some(TRANSACTION_TIMEOUT))
            .keep_json()
            .await?;
        if json {
            return tx::report(&transaction, json);
        }
        tx::check_final(&transaction)?;
        let erased_records = record.map_or("any record".into(), |(_, id)| format!("record {id}"));
        output::line(format_args!(
            "Your member's nodes no longer show {erased_records} of {}. They now erase their copies, and declare that on the ledger",
            self.member
        ));
        Ok(())
    }
}
