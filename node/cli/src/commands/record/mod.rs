//! `precinto record`: commands for private records, which the member's node stores and notarizes.

mod approval;
mod codes;
mod delays;
pub(crate) mod documents;
mod erase;
pub(crate) mod export;
mod file;
mod files;
mod find;
mod history;
mod holders;
mod import;
mod mentions;
pub(super) mod outline;
mod retention;
mod table;
mod uploads;

pub use file::File;
pub(crate) use file::{batches, is_sendable};
pub use files::attach;
pub(crate) use files::{digest, download, upload};

use std::path::PathBuf;

use clap::Subcommand;
use precinto_client::ProofOf;
use precinto_protocol::{commitment::RecordType, records::WithdrawalReason};
use precinto_records::{CodeList, FILEABLE_TYPES, NOTARIZED_TYPES, Schema};
use precinto_wire::{
    additions,
    holders::{HoldersAnswer, ToldAnswer},
};

use super::tx;
use crate::{
    TRANSACTION_TIMEOUT,
    named::EnumParser,
    output::{self, received::Receive},
    proof::ProofArgs,
    target::{Target, TargetArgs},
};

/// The subcommands of `precinto record`. Records are control results, reference data, reference
/// tables, and details of documents and operators. The member's node stores them, and the ledger
/// has their commitments. docs/using/RECORDS.md describes their content.
#[derive(Debug, Subcommand)]
pub enum RecordCommand {
    /// Print an example record to use as a template, or the schema that defines its fields; needs
    /// no node
    Example {
        /// Type of the record
        #[arg(value_parser = EnumParser(&FILEABLE_TYPES, RecordType::name))]
        record_type: RecordType,
        /// Print the JSON Schema instead
        #[arg(long)]
        schema: bool,
    },
    /// Show the meaning of the codes in the built-in code lists; needs no node
    Codes {
        /// Code list to show; default: show the available lists
        #[arg(value_parser = EnumParser(CodeList::NAMES, |name| name))]
        list: Option<&'static str>,
    },
    /// Validate documents, except for codes from published tables; needs no node
    Check {
        /// Type of the records
        #[arg(value_parser = EnumParser(&FILEABLE_TYPES, RecordType::name))]
        record_type: RecordType,
        /// File with one JSON document, or with one document per line; - for standard input
        file: PathBuf,
    },
    /// Store and notarize documents as records. A document with a known reference becomes a new
    /// version. Filing the same document again changes nothing (idempotent), so you can repeat an
    /// interrupted run
    File(File),
    /// Import the rows of a table (CSV, XLSX, XLS, ODS or JSON) as records
    #[command(after_help = import::HELP)]
    Import(Box<import::Import>),
    /// Find records
    Find(find::Find),
    /// Show a record
    #[command(disable_version_flag = true)]
    Show {
        /// Type of the record
        #[arg(value_parser = EnumParser(&FILEABLE_TYPES, RecordType::name))]
        record_type: RecordType,
        /// Id of the record
        id: String,
        /// Id of the member that owns the record; default: your own member
        #[arg(long)]
        member: Option<String>,
        /// Version number; default: the newest version
        #[arg(long, value_name = "NUMBER")]
        version: Option<u32>,
        /// Print only the document
        #[arg(long)]
        document: bool,
        /// Field to disclose in the proof, as a JSON pointer such as /result or /lines/0/hs; all
        /// other fields stay hidden (selective disclosure). May be repeated
        #[arg(long = "field", value_name = "POINTER", requires = "proof")]
        fields: Vec<String>,
        /// Options for writing a proof
        #[command(flatten)]
        proof: ProofArgs,
    },
    /// Write one of your member's records, complete and with its proof, to a JSON file that
    /// `precinto verify` checks offline
    #[command(disable_version_flag = true)]
    Export(export::Export),
    /// Show all versions of a record, with the author, the method and the changed fields of each
    /// version
    History {
        /// Type of the record
        #[arg(value_parser = EnumParser(&FILEABLE_TYPES, RecordType::name))]
        record_type: RecordType,
        /// Id of the record
        id: String,
        /// Id of the member that owns the record; default: your own member
        #[arg(long)]
        member: Option<String>,
    },
    /// Show reporting delays: the time from a control until its record was entered, and until the
    /// record was on the ledger, where other members can see it
    Delays(delays::Delays),
    /// List your member's proposed records that are waiting for four-eyes approval, if your node
    /// requires it (`records.approval`)
    Pending {
        /// Type of the records
        #[arg(value_parser = EnumParser(&FILEABLE_TYPES, RecordType::name))]
        record_type: RecordType,
        /// Print the document of this proposal; a unique prefix is enough
        proposal: Option<String>,
    },
    /// Approve records that other people proposed. Needs the role `supervisor`
    Approve(approval::Decision),
    /// Decline records that you or other people proposed, and discard their documents
    Decline(approval::Decision),
    /// Upload files that your records list, such as X-ray images or tables; partners fetch the
    /// files from your node. Run the command again to resume an interrupted upload. A file that no
    /// record lists is erased after seven days
    Attach {
        /// Files to upload
        #[arg(required = true)]
        files: Vec<PathBuf>,
    },
    /// List the uploaded files that no record or table refers to; the node erases them after seven
    /// days. Needs the role `admin`
    Uploads {
        /// Erase this upload now; may be repeated
        #[arg(long, value_name = "SHA256")]
        remove: Vec<precinto_protocol::hash::Hash>,
    },
    /// Download a record's files into a directory, from your node or from the owner's node
    Fetch {
        /// Type of the record
        #[arg(value_parser = EnumParser(&FILEABLE_TYPES, RecordType::name))]
        record_type: RecordType,
        /// Id of the record
        id: String,
        /// Id of the member that owns the record; default: your own member
        #[arg(long)]
        member: Option<String>,
        /// Output directory
        #[arg(long = "output", short = 'o', alias = "to", value_name = "DIR")]
        to: PathBuf,
    },
    /// Declare that you agree with the current annotations of another member's images. Needs the
    /// role `annotator`
    Agree {
        /// Id of the record
        id: String,
        /// Member that owns the record
        #[arg(long)]
        member: String,
    },
    /// Show which members received a record, who read it at those members, and which members have
    /// erased it
    Holders {
        /// Type of the record
        #[arg(value_parser = EnumParser(&FILEABLE_TYPES, RecordType::name))]
        record_type: RecordType,
        /// Id of the record
        id: String,
    },
    /// Show a partner node's complete access report for one period. Specify the transaction that
    /// notarized the report, as listed by `record holders`. With --json, also print the proof for
    /// third parties
    Reading {
        /// Id of the transaction
        transaction: String,
    },
    /// Withdraw a record permanently: the record is no longer valid, but stays visible. With the
    /// reason `rights`, every holder also erases the document. Needs the role `supervisor`
    Withdraw {
        /// Type of the record
        #[arg(value_parser = EnumParser(&NOTARIZED_TYPES, RecordType::name))]
        record_type: RecordType,
        /// Id of the record
        id: String,
        /// Reason for the withdrawal
        #[arg(long, value_parser = EnumParser(WithdrawalReason::ALL, WithdrawalReason::name))]
        reason: WithdrawalReason,
        /// Withdraw only if this version is still the newest
        #[arg(long, value_name = "VERSION")]
        follows: Option<u32>,
    },
    /// List every record and version at this node that mentions a person or a firm, and show who
    /// holds and has read each. Use this to answer a data subject access request. Needs the role
    /// `supervisor` or `auditor`
    Mentions(mentions::Mentions),
    /// Erase the replaced versions of your record permanently, at your member and at all partners.
    /// The newest version stays. Needs the role `supervisor`
    EraseReplaced(erase::EraseReplacedArgs),
    /// Erase your member's copies of another member's records permanently. Needs the role
    /// `supervisor`
    EraseCopies(erase::EraseCopiesArgs),
    /// Show or set how long your member keeps its own records, or hold a record for a court case.
    /// Changes need the role `supervisor`
    Retention(retention::Retention),
}

/// Runs a `record` subcommand.
pub async fn run(command: RecordCommand, target: &TargetArgs, json: bool) -> anyhow::Result<()> {
    let client = || Target::from_args(target)?.client();
    match command {
        // Needs neither a node nor a network.
        RecordCommand::Example { record_type, schema } => {
            let newest = Schema::newest(record_type);
            let text = if schema { newest.text } else { newest.example };
            output::line(format_args!("{}", text.trim_end()));
            Ok(())
        }
        RecordCommand::Codes { list } => {
            codes::show(list, json);
            Ok(())
        }
        RecordCommand::Check { record_type, file } => file::check(record_type, &file, json),
        RecordCommand::Import(args) => args.run(&client()?, json).await,
        RecordCommand::File(args) => args.run(&client()?, json).await,
        RecordCommand::Find(find) => find.run(&client()?, json).await,
        RecordCommand::Show { record_type, id, member, version, document, fields, proof } => {
            let client = client()?;
            let record_type = record_type.name();
            let member = member.as_deref();
            let started_ms = proof.ledger_time_ms(&client).await?;
            let record = match version {
                None => client.record(record_type, &id, member).keep_json().await?,
                Some(number) => {
                    client.record_version(record_type, &id, member, number).keep_json().await?
                }
            };
            let fields = fields.join(",");
            proof
                .write(
                    &client,
                    ProofOf::Record {
                        record_type,
                        id: &id,
                        member: &record.member,
                        version,
                        fields: &fields,
                    },
                    started_ms,
                )
                .await?;
            let extra_fields: additions::Record = record.decode()?;
            let is_lost = client.is_lost(record_type, &record).await?;
            if document {
                documents::print_sharing_note(&record);
                if let Some(state) =
                    documents::state_suffix(&record, &extra_fields).strip_prefix(", ")
                {
                    output::notice(format_args!("note: this version is {state}"));
                }
                output::line(format_args!(
                    "{}",
                    documents::document_text(&record, &extra_fields, is_lost)?
                ));
            } else if json && is_lost {
                let mut record_json = serde_json::to_value(&record)?;
                record_json["lost"] = true.into();
                output::json(&record_json);
            } else if json {
                output::json(&record);
            } else {
                find::print(&record, &extra_fields);
                if is_lost {
                    output::line(format_args!(
                        "The owner has lost it, and no partner could return it."
                    ));
                }
            }
            Ok(())
        }
        RecordCommand::History { record_type, id, member } => {
            history::run(&client()?, (record_type, &id, member.as_deref()), json).await
        }
        RecordCommand::Delays(delays) => delays.run(&client()?, json).await,
        RecordCommand::Pending { record_type, proposal } => {
            approval::show_pending(&client()?, record_type, proposal, json).await
        }
        RecordCommand::Approve(decision) => decision.approve(&client()?, json).await,
        RecordCommand::Decline(decision) => decision.decline(&client()?, json).await,
        RecordCommand::Attach { files } => files::attach_all(&files, &client()?, json).await,
        RecordCommand::Uploads { remove } => uploads::run(&client()?, &remove, json).await,
        RecordCommand::Export(export) => export.run(&client()?, json).await,
        RecordCommand::Fetch { record_type, id, member, to } => {
            files::fetch(&client()?, (record_type, &id, member.as_deref()), &to, json).await
        }
        RecordCommand::Agree { id, member } => {
            let response = client()?
                .agree_with_annotations(&id, &member, Some(TRANSACTION_TIMEOUT))
                .keep_json()
                .await?;
            if json {
                return tx::report(&response, json);
            }
            tx::check_final(&response)?;
            output::line(format_args!("agreed with the annotations of {id}"));
            Ok(())
        }
        RecordCommand::Holders { record_type, id } => {
            // Before requesting the holders, check whether the node is still recovering its
            // records. In the opposite order, a recovery could end between the two requests, and a
            // holder could be missing without a warning.
            if client()?.exchange_report().await.is_ok_and(|it| it.recovery.is_some()) {
                output::notice(format_args!("{}", crate::commands::exchange::RECOVERING));
            }
            let response = client()?.holders(record_type.name(), &id).keep_json().await?;
            if json {
                output::json(&response)
            } else {
                holders::print(&response.decode::<HoldersAnswer>()?)
            }
            Ok(())
        }
        RecordCommand::Reading { transaction } => {
            let access_report = client()?.told_reading(&transaction).keep_json().await?;
            if json {
                output::json(&access_report)
            } else {
                holders::print_access_report(&access_report.decode::<ToldAnswer>()?)
            }
            Ok(())
        }
        RecordCommand::Withdraw { record_type, id, reason, follows } => {
            let client = client()?;
            let reason = reason.name();
            let kind = record_type.name();
            let filing = match follows {
                None => {
                    client
                        .withdraw_record(kind, &id, reason, Some(TRANSACTION_TIMEOUT))
                        .keep_json()
                        .await?
                }
                Some(version) => {
                    client
                        .withdraw_record_version(
                            kind,
                            &id,
                            version,
                            reason,
                            Some(TRANSACTION_TIMEOUT),
                        )
                        .keep_json()
                        .await?
                }
            };
            erase::report(kind, &filing, json, &format!("withdrawn: {id} ({reason})"))
        }
        RecordCommand::Mentions(mentions) => mentions.run(&client()?, json).await,
        RecordCommand::EraseReplaced(erase) => erase.run(&client()?, json).await,
        RecordCommand::EraseCopies(erase) => erase.run(&client()?, json).await,
        RecordCommand::Retention(retention) => retention.run(&client()?, json).await,
    }
}
