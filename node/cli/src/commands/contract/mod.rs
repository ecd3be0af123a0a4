//! `precinto contract`: calls and queries the members' own contracts, checks the contract modules
//! of a proposal, and exports the modules built into this binary.

mod calling;
mod check;
mod dry_run;

use std::path::PathBuf;

use clap::{Subcommand, value_parser};
use precinto_client::types::Proposal;

use crate::{
    commands::login::session_file,
    embedded,
    exit::Failure,
    target::{Target, TargetArgs},
};

/// The subcommands of `precinto contract`.
#[derive(Debug, Subcommand)]
pub enum ContractCommand {
    /// Replay the last blocks with a proposal's modules, and show what would have differed; the
    /// exit code is 0 even if there are differences, and 1 if nothing was compared. Needs the role
    /// auditor; the default account is auditor
    DryRun {
        /// Number of the proposal
        proposal: u64,
        /// Working directory, in which the ledger is audited up to the first replayed block; later
        /// dry runs continue there
        #[arg(long, value_name = "DIR")]
        audit: PathBuf,
        /// Number of blocks to replay, at most 10000
        #[arg(long, default_value_t = 1000, value_parser = value_parser!(u64).range(1..=10_000))]
        blocks: u64,
    },
    /// Compare built modules with a proposal: hash, contract id, methods and policies. The exit
    /// code is 1 if they differ
    Check {
        /// Number of the proposal
        proposal: u64,
        /// Directory with the built modules and their manifests
        #[arg(long, value_name = "DIR")]
        contracts: PathBuf,
    },
    /// Write the contract modules of this binary and their manifests to a directory, for --install
    /// and --contracts
    Export {
        /// Directory for the files; a file with other content is not overwritten
        #[arg(long = "output", short = 'o', alias = "to", value_name = "DIR")]
        to: PathBuf,
    },
    /// Call a method of a contract that is not built in, and print the result. The node signs for
    /// your account, and collects other members' endorsements
    Call(calling::CallArgs),
    /// Run a query of a contract that is not built in, or write a proof of its state
    Query(calling::QueryArgs),
}

/// Runs the command.
pub async fn run(command: ContractCommand, mut args: TargetArgs, json: bool) -> anyhow::Result<()> {
    match command {
        ContractCommand::DryRun { proposal, audit, blocks } => {
            let mut target = Target::from_args(&args)?;
            // Default to the account `auditor`, because only auditors may read whole blocks.
            if args.account.is_none() && args.url.is_none() && !session_file(target.url())?.exists()
            {
                args.account = Some("auditor".into());
                target = Target::from_args(&args)?;
            }
            let modules = proposal_with_modules(&target, proposal).await?.modules;
            dry_run::run(proposal, &modules, audit, blocks, &target, json).await
        }
        ContractCommand::Check { proposal, contracts } => {
            let target = Target::from_args(&args)?;
            let proposal = proposal_with_modules(&target, proposal).await?;
            let (configuration, _) = target.client()?.configuration().await?;
            check::run(&proposal, &configuration.contracts, &contracts, json)
        }
        ContractCommand::Export { to } => embedded::export_contracts(&to, json),
        ContractCommand::Call(call) => {
            calling::call(call, &Target::from_args(&args)?.client()?, json).await
        }
        ContractCommand::Query(query) => {
            calling::query(query, &Target::from_args(&args)?.client()?, json).await
        }
    }
}

async fn proposal_with_modules(target: &Target, proposal: u64) -> anyhow::Result<Proposal> {
    let found = target.client()?.proposal(proposal).await?.proposal;
    if found.modules.is_empty() {
        let message = format!("proposal {proposal} installs no contract");
        let hint = format!("run `precinto proposal show {proposal}` to see its changes");
        return Err(Failure::failed("no-modules", message, hint).into());
    }
    Ok(found)
}
