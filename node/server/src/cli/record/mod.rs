//! `precinto record`: what stays with one's own administration and is notarized.

mod approval;
mod codes;
mod delays;
pub(super) mod documents;
pub(super) mod export;
mod file;
mod files;
mod find;
mod history;
mod holders;

pub use file::File;
pub(super) use file::{batches, is_fit};
pub use files::attach;
pub(super) use files::{digest, download, upload};

use std::path::PathBuf;

use clap::Subcommand;
use precinto_client::ProofOf;
use precinto_protocol::{commitment::RecordType, records::WithdrawalReason};
use precinto_records::{CodeList, FILED, NOTARIZED, Schema};

use super::{
    WAIT,
    named::Named,
    output,
    proof::ProofArgs,
    target::{Target, TargetArgs},
    tx,
};

/// Control results, reference data, reference tables, what documents say, and who authorized operators are. They stay at the
/// own administration's node; the ledger has their commitments. docs/RECORDS.md says what is in them.
#[derive(Debug, Subcommand)]
pub enum RecordCommand {
    /// Print a record to start from, or the schema that says which fields there are; needs no node
    Example {
        /// What it is
        #[arg(value_parser = Named(&FILED, RecordType::name))]
        record_type: RecordType,
        /// Print the JSON Schema instead
        #[arg(long)]
        schema: bool,
    },
    /// Say what codes mean, of the lists that are part of this program; needs no node
    Codes {
        /// The list; the lists that there are if not given
        #[arg(value_parser = Named(CodeList::NAMES, |name| name))]
        list: Option<&'static str>,
    },
    /// Say what is wrong with documents, but for codes of published tables; needs no node
    Check {
        /// What they are
        #[arg(value_parser = Named(&FILED, RecordType::name))]
        record_type: RecordType,
        /// A file with one JSON document, or with one on each line; - for standard input
        file: PathBuf,
    },
    /// Put documents on record. One whose reference is known becomes a new version; the same again changes
    /// nothing, so that what was interrupted is started again
    File(File),
    /// Find records
    Find(find::Find),
    /// One record
    #[command(disable_version_flag = true)]
    Show {
        /// What it is
        #[arg(value_parser = Named(&FILED, RecordType::name))]
        record_type: RecordType,
        /// Its id
        id: String,
        /// Whose: a member's id; your own member's if not given
        #[arg(long)]
        member: Option<String>,
        /// Number of the version; the newest if not given
        #[arg(long, value_name = "NUMBER")]
        version: Option<u32>,
        /// Write the document alone
        #[arg(long)]
        document: bool,
        /// Fields that the proof shows, as JSON pointers such as /result or /lines/0/hs; of all others it shows
        /// nothing. May be repeated
        #[arg(long = "field", value_name = "POINTER", requires = "proof")]
        fields: Vec<String>,
        /// Where a proof goes
        #[command(flatten)]
        proof: ProofArgs,
    },
    /// Write a whole record of your member with its proof to one JSON file, which `precinto verify` checks offline
    #[command(disable_version_flag = true)]
    Export(export::Export),
    /// All versions of a record: who judged and how, and what changed, field by field
    History {
        /// What it is
        #[arg(value_parser = Named(&FILED, RecordType::name))]
        record_type: RecordType,
        /// Its id
        id: String,
        /// Whose: a member's id; your own member's if not given
        #[arg(long)]
        member: Option<String>,
    },
    /// How late records are when others can know of them: from the control until it was entered, and until it was on
    /// the ledger
    Delays(delays::Delays),
    /// What waits for a second person of your member, where your node asks for one (`records.approval`)
    Pending {
        /// What the records are
        #[arg(value_parser = Named(&FILED, RecordType::name))]
        record_type: RecordType,
        /// Write the document of this proposal; its first letters are enough
        proposal: Option<String>,
    },
    /// Approve what others have proposed. Needs the role `supervisor`
    Approve(approval::Decision),
    /// Drop what you or others have proposed, with its document
    Decline(approval::Decision),
    /// Store files that your records list, such as X-ray images or tables; partners fetch them from your node. What was interrupted
    /// goes on
    Attach {
        /// The files
        #[arg(required = true)]
        files: Vec<PathBuf>,
    },
    /// Write the files that a record lists to a directory, from your node or from its owner's
    Fetch {
        /// What the record is
        #[arg(value_parser = Named(&FILED, RecordType::name))]
        record_type: RecordType,
        /// Its id
        id: String,
        /// Whose: a member's id; your own member's if not given
        #[arg(long)]
        member: Option<String>,
        /// The directory
        #[arg(long, value_name = "DIR")]
        to: PathBuf,
    },
    /// Agree with the annotations of another member's images, as they stand now. Needs the role `annotator`
    Agree {
        /// Id of the record
        id: String,
        /// Whose it is
        #[arg(long)]
        member: String,
    },
    /// To which members a record was given, who read it there, and which of them have destroyed it
    Holders {
        /// What it is
        #[arg(value_parser = Named(&FILED, RecordType::name))]
        record_type: RecordType,
        /// Its id
        id: String,
    },
    /// All that a partner's node has told of its reading in one period, as notarized in a transaction that `record holders`
    /// names. With --json also the proof, for others
    Reading {
        /// Id of the transaction
        transaction: String,
    },
    /// Declare that a record no longer counts, for ever; it stays visible. For the reason `rights` all who have the
    /// document destroy it, too. Needs the role `supervisor`
    Withdraw {
        /// What it is
        #[arg(value_parser = Named(&NOTARIZED, RecordType::name))]
        record_type: RecordType,
        /// Its id
        id: String,
        /// Why
        #[arg(long, value_parser = Named(WithdrawalReason::ALL, WithdrawalReason::name))]
        reason: WithdrawalReason,
    },
}

/// Does what was asked.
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
        RecordCommand::File(args) => args.run(&client()?, json).await,
        RecordCommand::Find(find) => find.run(&client()?, json).await,
        RecordCommand::Show { record_type, id, member, version, document, fields, proof } => {
            let (client, record_type) = (client()?, record_type.name());
            let member = member.as_deref();
            let found = match version {
                None => client.record(record_type, &id, member).await?,
                Some(number) => client.record_version(record_type, &id, member, number).await?,
            };
            let fields = fields.join(",");
            proof
                .write(
                    &client,
                    ProofOf::Record {
                        record_type,
                        id: &id,
                        member: &found.member,
                        version,
                        fields: &fields,
                    },
                )
                .await?;
            if document {
                output::line(format_args!("{}", documents::of(&found)?));
            } else if json {
                output::json(&found);
            } else {
                find::print(&found);
            }
            Ok(())
        }
        RecordCommand::History { record_type, id, member } => {
            history::run(&client()?, (record_type, &id, member.as_deref()), json).await
        }
        RecordCommand::Delays(delays) => delays.run(&client()?, json).await,
        RecordCommand::Pending { record_type, proposal } => {
            approval::pending(&client()?, record_type, proposal, json).await
        }
        RecordCommand::Approve(decision) => decision.approve(&client()?, json).await,
        RecordCommand::Decline(decision) => decision.decline(&client()?, json).await,
        RecordCommand::Attach { files } => files::attach_all(&files, &client()?, json).await,
        RecordCommand::Export(export) => export.run(&client()?, json).await,
        RecordCommand::Fetch { record_type, id, member, to } => {
            files::fetch(&client()?, (record_type, &id, member.as_deref()), &to, json).await
        }
        RecordCommand::Agree { id, member } => {
            let answer = client()?.agree_with_annotations(&id, &member, Some(WAIT)).await?;
            if json {
                return tx::report(&answer, json);
            }
            tx::check_final(&answer)?;
            output::line(format_args!("agreed with the annotations of {id}"));
            Ok(())
        }
        RecordCommand::Holders { record_type, id } => {
            let answer = client()?.holders(record_type.name(), &id).await?;
            if json {
                output::json(&answer)
            } else {
                holders::print(&answer.holders)
            }
            Ok(())
        }
        RecordCommand::Reading { transaction } => {
            let told = client()?.told_reading(&transaction).await?;
            if json {
                output::json(&told)
            } else {
                holders::print_reading(&told)
            }
            Ok(())
        }
        RecordCommand::Withdraw { record_type, id, reason } => {
            let (client, reason) = (client()?, reason.name());
            let kind = record_type.name();
            let filing = client.withdraw_record(kind, &id, reason, Some(WAIT)).await?;
            if json {
                output::json(&filing);
            }
            match (&filing.transaction, &filing.proposal) {
                (Some(transaction), _) => tx::check_final(transaction)?,
                (None, Some(proposal)) if !json => {
                    let proposal = output::short(proposal);
                    output::line(format_args!(
                        "This is a proposal. Another supervisor of your member approves it with:\n  \
                         precinto record approve {kind} {proposal}"
                    ));
                }
                (None, _) => {}
            }
            if !json && filing.transaction.is_some() {
                output::line(format_args!("withdrawn: {id} ({reason})"));
            }
            Ok(())
        }
    }
}
