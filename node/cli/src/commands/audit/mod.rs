//! `precinto audit`: re-executes a ledger to check what its members signed, or inspects a node's
//! audit trail.

pub mod ledger;
pub mod trail;

use clap::Args;

use crate::target::{Target, TargetArgs};

/// Arguments of `precinto audit`.
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true, subcommand_negates_reqs = true)]
#[command(override_usage = "\
    precinto audit [OPTIONS] --from <URL|DIR> --genesis <FILE> --output <DIR>
       precinto audit --check <SUMMARY>
       precinto audit <COMMAND>")]
pub struct AuditArgs {
    #[command(flatten)]
    ledger: ledger::LedgerArgs,
    #[command(subcommand)]
    trail: Option<trail::TrailCommand>,
}

/// Runs a ledger audit or an audit trail subcommand.
pub async fn run(args: AuditArgs, target: &TargetArgs, json: bool) -> anyhow::Result<()> {
    match args.trail {
        None => ledger::run(args.ledger, target, json).await,
        Some(trail::TrailCommand::Verify { files }) => trail::verify(&files, json),
        Some(command) => trail::run(command, &Target::from_args(target)?, json).await,
    }
}
