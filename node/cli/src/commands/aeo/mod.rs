//! `precinto aeo`: Authorized Economic Operators.

pub mod alias;
pub mod args;
pub mod change;
pub(super) mod changes;
pub mod check;
mod declarations;
pub mod export;
pub mod find;
pub mod import;
pub mod list;
pub mod mra;
mod own_findings;
mod results;
pub mod scheduled;
pub mod show;
pub mod watch;
mod withheld_firms;
pub mod withholding;

use std::path::PathBuf;

use clap::Subcommand;

use super::tx::report;
use crate::target::Target;

/// The subcommands of `aeo`.
#[derive(Debug, Subcommand)]
pub enum AeoCommand {
    /// Show whether an operator is an AEO, with its authorizations from all members
    Show(show::Show),
    /// Find authorizations by part of a name, an identifier without its scheme, or a number
    Find(find::Find),
    /// Check whether an operator is eligible for benefits under each arrangement between your
    /// member and the operator's issuer
    Eligibility(find::Eligibility),
    /// Check the status and the eligibility of a list of operators, or of the operators in
    /// declarations
    Check(check::Check),
    /// Manage confirmed spellings, which tell `aeo check` which operator a similar or ambiguous
    /// name means
    #[command(subcommand)]
    Spelling(check::SpellingCommand),
    /// List the notifications that you have not dismissed: changes of status and eligibility,
    /// partners' seizures and other findings with their corrections, withholdings, and changes of
    /// agreements
    Changes(changes::Changes),
    /// Manage your watch list; changes and findings about watched firms are listed first
    #[command(subcommand)]
    Watch(watch::WatchCommand),
    /// Show the history of an operator: which member recorded each change, and when
    History(show::History),
    /// Check whether an operator is eligible for benefits under a mutual recognition arrangement,
    /// and show the reason
    Benefit(show::Benefit),
    /// List the authorizations that match all filters
    List(list::List),
    /// Grant an authorization
    Certify(change::Certify),
    /// Change the terms of an authorization; terms that you do not specify stay unchanged
    Amend(change::Amend),
    /// Suspend an authorization
    Suspend(change::Change),
    /// Reinstate a suspended authorization
    Reinstate(change::Change),
    /// Cancel a scheduled amendment, suspension or reinstatement
    Cancel(scheduled::Cancel),
    /// Permanently end an authorization that its holder has given up
    Withdraw(change::Change),
    /// Propose to revoke an authorization permanently; another person must approve (four-eyes
    /// approval)
    Revoke(change::Change),
    /// Propose to declare an authorization void from the start; another person must approve
    /// (four-eyes approval)
    Annul(change::Change),
    /// Withhold benefits at your own border from a partner's operator. The withholding extends to
    /// the operators that your node knows to be linked with that operator. Needs the role
    /// supervisor
    #[command(after_help = withholding::DISCLOSURE_WARNING)]
    Withhold(withholding::Decision),
    /// Lift your member's withholding, including its extensions to linked operators, or release one
    /// linked operator; needs the role supervisor
    Lift(withholding::Decision),
    /// List the operators whose benefits a member withholds
    Withholdings(withholding::List),
    /// Permanently erase the grounds (reason, reference and control result id) on which your member
    /// withheld an operator's benefits. The decisions stay in force. Needs the role supervisor
    EraseGrounds(withholding::EraseGrounds),
    /// List your member's proposals that are waiting for approval by another person
    Pending,
    /// Approve another person's proposal
    Approve(change::Decide),
    /// Decline a proposal
    Decline(change::Decide),
    /// Manage aliases: other identifiers of an operator
    #[command(subcommand)]
    Alias(alias::AliasCommand),
    /// Manage mutual recognition arrangements (MRAs)
    #[command(subcommand)]
    Mra(mra::MraCommand),
    /// Import authorizations from a file
    #[command(after_long_help = import::HELP)]
    Import {
        /// Import file: CSV, TSV, XLSX, XLS, ODS, JSON, JSON Lines or XML; - for standard input
        file: PathBuf,
        #[command(flatten)]
        #[allow(missing_docs, reason = "a doc comment here would become the command's help")]
        options: import::Options,
    },
    /// Export a member's authorizations as CSV, XLSX, JSON Lines or XML, with their status; days
    /// are UTC
    Export(export::Export),
}

/// Runs a subcommand of `aeo`.
pub async fn run(command: AeoCommand, target: &Target, json: bool) -> anyhow::Result<()> {
    let client = target.client()?;
    match command {
        AeoCommand::Show(show) => show.run(&client, json).await,
        AeoCommand::Find(find) => find.run(&client, json).await,
        AeoCommand::Eligibility(eligibility) => eligibility.run(&client, json).await,
        AeoCommand::Check(check) => check.run(&client, json).await,
        AeoCommand::Spelling(command) => command.run(&client, json).await,
        AeoCommand::Changes(changes) => changes.run(&client, json).await,
        AeoCommand::Watch(command) => watch::run(command, &client, json).await,
        AeoCommand::History(history) => history.run(&client, json).await,
        AeoCommand::Benefit(benefit) => benefit.run(&client, json).await,
        AeoCommand::List(list) => list.run(&client, json).await,
        AeoCommand::Certify(certify) => certify.run(&client, json).await,
        AeoCommand::Amend(amend) => amend.run(&client, json).await,
        AeoCommand::Suspend(change) => change.run(&client, change::Kind::Suspend, json).await,
        AeoCommand::Reinstate(change) => change.run(&client, change::Kind::Reinstate, json).await,
        AeoCommand::Withdraw(change) => change.run(&client, change::Kind::Withdraw, json).await,
        AeoCommand::Revoke(change) => change.run(&client, change::Kind::Revoke, json).await,
        AeoCommand::Annul(change) => change.run(&client, change::Kind::Annul, json).await,
        AeoCommand::Cancel(cancel) => cancel.run(&client, json).await,
        AeoCommand::Withhold(decision) => decision.run(&client, true, json).await,
        AeoCommand::Lift(decision) => decision.run(&client, false, json).await,
        AeoCommand::Withholdings(list) => list.run(&client, json).await,
        AeoCommand::EraseGrounds(erase) => erase.run(&client, json).await,
        AeoCommand::Pending => change::list_pending(&client, json).await,
        AeoCommand::Approve(decide) => decide.run(&client, true, json).await,
        AeoCommand::Decline(decide) => decide.run(&client, false, json).await,
        AeoCommand::Alias(command) => alias::run(command, &client, json).await,
        AeoCommand::Mra(command) => mra::run(command, &client, json).await,
        AeoCommand::Import { file, options } => import::run(target, &file, &options, json).await,
        AeoCommand::Export(export) => export.run(&client, json).await,
    }
}
