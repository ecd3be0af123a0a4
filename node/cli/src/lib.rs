//! The `precinto` command line.
//!
//! clap parses the arguments into [`Cli`], which dispatches to a module in [`commands`]. The module
//! [`target`] selects the node to talk to. Commands reach a running node only through
//! `precinto-client`, and work on directories through `precinto-admin`. `node run` starts
//! `precinto-server`. The module [`exit`] maps errors to exit codes, and [`output`] prints results
//! as text or as JSON.
//!
//! This crate must never depend on a crate in `tests/` or `benches/`.
#![forbid(unsafe_code)]

pub mod commands;
pub mod coverage;
mod cut_off;
mod declarations;
pub mod draft;
pub mod embedded;
pub mod exit;
mod help;
mod incomplete;
pub mod input;
mod interrupt;
pub mod job;
pub mod members;
pub mod named;
pub mod output;
mod pages;
pub mod program;
pub mod proof;
pub mod reading;
#[cfg(test)]
mod reference;
pub mod remedy;
pub mod statement;
pub mod suggest;
pub mod target;
mod unconfirmed;

use std::time::Duration;

use clap::{Parser, Subcommand};
use precinto_server::logging::{self, LogFormat};

use commands::{
    aeo, agreement, audit, block, channel, completions, contract, document, events, evidence,
    exchange, fsck, identity, library, login, lookout, model, network, node, proposal, record,
    root, sample, score, table, tx, user, verify, webhook,
};
use target::{Target, TargetArgs};

/// Maximum time that a command waits for its transaction to become final.
const TRANSACTION_TIMEOUT: Duration = Duration::from_secs(20);

/// Precinto: a permissioned ledger with which customs administrations share verifiable data
#[derive(Debug, Parser)]
#[command(name = "precinto", version, propagate_version = true)]
pub struct Cli {
    #[command(flatten)]
    target: TargetArgs,
    /// Print one JSON document (one per line for streams), and print errors as JSON on standard
    /// error. `network run`, `node run` and `completions` always print text
    #[arg(long, global = true)]
    json: bool,
    /// Log format of `node run`; default: the setting in node.toml
    #[arg(long, global = true, value_name = "FORMAT")]
    log_format: Option<LogFormat>,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Create, found or join a network, run it on this machine, or show its details
    #[command(subcommand)]
    Network(network::NetworkCommand),
    /// Create, list and leave channels that only some members share; other commands select a
    /// channel with --channel
    #[command(subcommand)]
    Channel(channel::ChannelCommand),
    /// Run, inspect, back up, move or replace a node
    #[command(subcommand)]
    Node(node::NodeCommand),
    /// Call and query your own contracts, examine a proposal's modules, or export the built-in ones
    #[command(subcommand)]
    Contract(contract::ContractCommand),
    /// Use the members' root keys: enable or repair governance, complete a seal, recover a channel,
    /// or replace a root or admin key
    #[command(subcommand)]
    Root(root::RootCommand),
    /// Propose changes to members, nodes, parameters and contracts, and vote on them
    #[command(subcommand)]
    Proposal(proposal::ProposalCommand),
    /// Verify a proof offline and show what it proves
    Verify(verify::Verify),
    /// Write or update a trust file with the channel's current signers. `verify` needs it to detect
    /// replaced signers, and to accept proofs that omit the changes of signers (short proofs)
    Trust(verify::current::TrustArgs),
    /// List the evidence of node misconduct that the target node holds
    Evidence(evidence::EvidenceArgs),
    /// Check and repair the data of a stopped node
    Fsck(fsck::FsckArgs),
    /// Manage the members' keys
    #[command(subcommand)]
    Identity(identity::IdentityCommand),
    /// Create a key in a file or a hardware token; needs no node
    #[command(subcommand)]
    Key(commands::key::KeyCommand),
    /// Look up and manage Authorized Economic Operators (AEOs)
    #[command(subcommand)]
    Aeo(aeo::AeoCommand),
    /// Manage private records, such as control results, reference data and operator details.
    /// Records are stored at your administration and notarized on the ledger
    #[command(subcommand)]
    Record(record::RecordCommand),
    /// Manage the agreements that define which members share which records
    #[command(subcommand)]
    Agreement(agreement::AgreementCommand),
    /// Monitor the exchange of records between your member and its partners
    #[command(subcommand)]
    Exchange(exchange::ExchangeCommand),
    /// List the X-ray scans that your administration may use, and report on them
    #[command(subcommand)]
    Library(library::LibraryCommand),
    /// Train, inspect, approve and trace risk models, and register image classifiers
    #[command(subcommand)]
    Model(model::ModelCommand),
    /// Score declarations with a risk model, and flag those that match a seizure or a lookout
    Score(score::ScoreArgs),
    /// Keep lookouts on firms, containers, plates and vessels that you want stopped
    #[command(subcommand)]
    Lookout(lookout::LookoutCommand),
    /// Issue certificates, carnets and bills of lading, and verify their authenticity, status and
    /// holder
    #[command(subcommand)]
    Document(document::DocumentCommand),
    /// Publish reference tables, show the version in force on a date, and compare versions
    #[command(subcommand)]
    Table(table::TableCommand),
    /// Generate synthetic control results and X-ray images of an administration, for testing
    Sample(sample::SampleArgs),
    /// Submit and inspect transactions
    #[command(subcommand)]
    Tx(tx::TxCommand),
    /// Inspect blocks
    #[command(subcommand)]
    Block(block::BlockCommand),
    /// Show the target node's problems, and the status of all nodes as that node sees them
    Status {
        /// Exit with code 5 if the node has a problem
        #[arg(long)]
        check: bool,
    },
    /// Follow the events of committed transactions
    #[command(subcommand)]
    Events(events::EventsCommand),
    /// Log in to a node with a name and password; later commands use that account
    Login(login::LoginArgs),
    /// Log out of a node
    Logout,
    /// Manage your member's accounts
    #[command(subcommand)]
    User(user::UserCommand),
    /// Re-execute a whole ledger and compare the result with what its members signed, or inspect a
    /// node's audit trail of reads
    Audit(audit::AuditArgs),
    /// Manage the webhooks to which your member's nodes post events
    #[command(subcommand)]
    Webhook(webhook::WebhookCommand),
    /// Print a shell completion script
    Completions {
        /// Shell for which to print the script
        shell: completions::Shell,
    },
}

impl Cli {
    /// Whether `--json` is specified.
    pub fn json(&self) -> bool {
        self.json
    }

    /// Runs the command.
    pub async fn run(self) -> anyhow::Result<()> {
        output::set_channel(&self.target.channel);
        match self.command {
            // These commands need no cut-off warning: they wait for the nodes, or report an outage
            // themselves.
            Command::Network(network::NetworkCommand::Run(_)) | Command::Status { .. } => {
                self.dispatch().await
            }
            _ => {
                let has_max_age = self.target.max_age.is_some();
                // Warn if the member's other nodes have not stored a change yet, or if the target
                // node is cut off.
                let command = unconfirmed::run_and_warn(Box::pin(self.dispatch()));
                let result = cut_off::run_and_warn(has_max_age, command).await;
                incomplete::warn();
                result
            }
        }
    }

    async fn dispatch(self) -> anyhow::Result<()> {
        let Cli { target, json, log_format, command } = self;
        // A node sets up its own logging from its configuration.
        if !matches!(command, Command::Node(node::NodeCommand::Run { .. })) {
            logging::init_for_command();
            // Like a node, a development network handles signals itself.
            if !matches!(command, Command::Network(network::NetworkCommand::Run(_))) {
                interrupt::clean_up_on_signals()?;
            }
        }
        let resolve = Target::from_args;
        match command {
            Command::Network(command) => network::run(command, &target, json).await,
            Command::Channel(command) => channel::run(command, &target, json).await,
            Command::Node(command) => node::run(command, &target, json, log_format).await,
            Command::Contract(command) => contract::run(command, target, json).await,
            Command::Root(command) => root::run(command, &target, json).await,
            Command::Key(command) => commands::key::run(command, json),
            Command::Fsck(args) => fsck::run(&args, json),
            Command::Verify(verify) => verify.run(&target, json),
            Command::Trust(args) => args.run(&target, json).await,
            Command::Evidence(args) => evidence::run(args, &resolve(&target)?, json).await,
            Command::Identity(command) => identity::run(command, &target, json).await,
            Command::Proposal(command) => proposal::run(command, &resolve(&target)?, json).await,
            Command::Aeo(command) => aeo::run(command, &resolve(&target)?, json).await,
            Command::Sample(args) => args.run(json),
            Command::Record(command) => record::run(command, &target, json).await,
            Command::Agreement(command) => agreement::run(command, &resolve(&target)?, json).await,
            Command::Exchange(command) => exchange::run(command, &resolve(&target)?, json).await,
            Command::Library(command) => {
                library::run(command, &resolve(&target)?.client()?, json).await
            }
            // If this process runs as a job of the node, it acts for the analyst who started it.
            Command::Model(command) => match job::client() {
                Some(client) => model::run(command, client, json).await,
                None => model::run(command, &resolve(&target)?.client()?, json).await,
            },
            Command::Score(args) => args.run(&resolve(&target)?.client()?, json).await,
            Command::Document(command) => document::run(command, &target, json).await,
            Command::Table(command) => table::run(command, &resolve(&target)?, json).await,
            Command::Tx(command) => tx::run(command, &resolve(&target)?, json).await,
            Command::Block(command) => block::run(command, &resolve(&target)?, json).await,
            Command::Status { check } => network::status(&resolve(&target)?, check, json).await,
            Command::Events(command) => events::run(command, &resolve(&target)?, json).await,
            Command::Lookout(command) => lookout::run(command, &resolve(&target)?, json).await,
            Command::Webhook(command) => webhook::run(command, &resolve(&target)?, json).await,
            Command::Completions { shell } => {
                completions::print(shell);
                Ok(())
            }
            Command::Login(args) => login::log_in(args, &resolve(&target)?, json).await,
            Command::Logout => login::log_out(&resolve(&target)?, json).await,
            Command::User(command) => user::run(command, &Target::from_args(&target)?, json).await,
            Command::Audit(args) => audit::run(args, &target, json).await,
        }
    }
}

#[cfg(test)]
mod tests {
    use clap::{CommandFactory, Id};

    use super::*;

    /// Returns the subcommands, at any depth, that have an argument with one of `ids`.
    fn commands_with_arguments(command: &clap::Command, ids: &[Id]) -> Vec<String> {
        let search = |command: &clap::Command| {
            let mut found = commands_with_arguments(command, ids);
            let has_argument = command.get_arguments().any(|it| ids.contains(it.get_id()));
            found.extend(has_argument.then(|| command.get_name().to_owned()));
            found
        };
        command.get_subcommands().flat_map(search).collect()
    }

    /// An argument with the id of a global option would silently receive that option's value.
    #[test]
    fn no_argument_has_the_name_of_a_global_one() {
        let cli = Cli::command();
        let global = cli.get_arguments().filter(|it| it.is_global_set());
        let ids: Vec<Id> = global.map(|it| it.get_id().clone()).collect();
        assert!(!ids.is_empty());
        assert_eq!(commands_with_arguments(&cli, &ids), [""; 0]);
    }
}
