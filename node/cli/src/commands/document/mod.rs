//! `precinto document`: documents that are presented at a border, such as certificates, carnets and
//! bills of lading.

pub mod file;
pub(crate) mod goods;
mod issue;
mod list;
mod title;
mod verify;

use clap::Subcommand;
use precinto_protocol::documents::RevokeReason;

use self::file::FileArg;
use super::tx::report;
use crate::{
    TRANSACTION_TIMEOUT,
    named::EnumParser,
    output::received::Receive,
    target::{Target, TargetArgs},
};

/// Documents that are presented at a border. The ledger identifies a document by the SHA-256 of its
/// file. The hash is computed locally, so the file never leaves this machine.
#[derive(Debug, Subcommand)]
pub enum DocumentCommand {
    /// Issue a document in the name of your member
    Issue(issue::Issue),
    /// Verify that a document is genuine, unchanged and in force, and show its issuer and holder
    Verify(verify::Verify),
    /// Find documents by issuer, holder or content
    List(list::List),
    /// Permanently revoke a document of your member
    Revoke {
        #[command(flatten)]
        #[allow(missing_docs, reason = "a doc comment here would become the command's help")]
        document: FileArg,
        /// Reason for the revocation. With error or fraud, the document was never valid, even if it
        /// is already replaced, surrendered or revoked
        #[arg(long, value_parser = EnumParser(RevokeReason::ALL, RevokeReason::name))]
        reason: RevokeReason,
    },
    /// Transfer a title when you have the key files of both holders
    Transfer(title::Transfer),
    /// Offer a title to a new holder whose key file you do not have; prints the offer for
    /// `document accept`
    Offer(title::Offer),
    /// Accept a title that was offered
    Accept(title::Accept),
    /// Surrender a title to its issuer, for example when the goods are delivered
    Surrender(title::Surrender),
    /// Manage the keys of title holders
    #[command(subcommand)]
    Key(title::KeyCommand),
    /// Record that goods under an ATA carnet crossed your member's border
    Move(goods::Move),
    /// Cancel a movement that your member recorded under an ATA carnet
    CancelMovement {
        #[command(flatten)]
        #[allow(missing_docs, reason = "a doc comment here would become the command's help")]
        carnet: FileArg,
        /// Number of the movement, as listed by `document verify`
        number: u64,
    },
}

/// Runs a `document` subcommand.
pub async fn run(command: DocumentCommand, target: &TargetArgs, json: bool) -> anyhow::Result<()> {
    let client = || Target::from_args(target)?.client();
    let outcome = match command {
        // Key commands work offline, so create no client.
        DocumentCommand::Key(command) => return title::run_key_command(&command, json),
        DocumentCommand::Verify(verify) => return verify.run(&client()?, json).await,
        DocumentCommand::List(list) => return list.run(&client()?, json).await,
        DocumentCommand::Offer(offer) => return offer.run(&client()?).await,
        DocumentCommand::Issue(issue) => issue.run(&client()?).await?,
        DocumentCommand::Revoke { document, reason } => {
            client()?
                .revoke_document(document.digest()?, reason.name(), Some(TRANSACTION_TIMEOUT))
                .keep_json()
                .await?
        }
        DocumentCommand::Transfer(transfer) => transfer.run(&client()?).await?,
        DocumentCommand::Accept(accept) => accept.run(&client()?).await?,
        DocumentCommand::Surrender(surrender) => surrender.run(&client()?).await?,
        DocumentCommand::Move(movement) => movement.run(&client()?).await?,
        DocumentCommand::CancelMovement { carnet, number } => {
            client()?
                .cancel_movement(carnet.digest()?, number, Some(TRANSACTION_TIMEOUT))
                .keep_json()
                .await?
        }
    };
    report(&outcome, json)
}
