//! `precinto proposal`: proposes changes to a channel, and votes on them.

mod new;
pub(super) mod policies;
mod show;
mod upgrade;

use std::path::{Path, PathBuf};

use clap::{Args, Subcommand, ValueEnum};
use precinto_admin::member_key::MemberKey;
use precinto_client::{
    Client, ClientError, Problem,
    types::{ProposalAnswer, ProposalWarning, Status, TransactionAnswer},
};
use precinto_ports::codes;
use precinto_protocol::{
    cbor,
    governance::{CONTRACT, ProposalStatus, Vote, code},
};
use serde::Serialize;

use crate::{
    commands::tx,
    named::EnumParser,
    output::{
        self,
        received::{Receive, Received},
    },
    statement,
    target::Target,
};

/// The subcommands of `precinto proposal`.
#[derive(Debug, Subcommand)]
pub enum ProposalCommand {
    /// Propose changes, which take effect together when enough members have voted yes. Proposing
    /// does not count as a vote
    New(Box<new::NewArgs>),
    /// List the proposals, newest first
    List {
        /// List only proposals with this status
        #[arg(long, value_parser = EnumParser(ProposalStatus::ALL, ProposalStatus::name))]
        status: Option<ProposalStatus>,
    },
    /// Show a proposal's changes, ballots, installation reports and warnings
    Show {
        /// Number of the proposal
        proposal: u64,
    },
    /// Cast your administration's ballot. A ballot is final
    Vote {
        /// Number of the proposal
        proposal: u64,
        /// Your administration's vote
        vote: Choice,
        /// Vote yes despite warnings
        #[arg(long)]
        force: bool,
        #[command(flatten)]
        #[allow(missing_docs, reason = "a doc comment here would become the command's help")]
        author: Author,
    },
    /// Withdraw an open proposal of your administration
    Withdraw {
        /// Number of the proposal
        proposal: u64,
        #[command(flatten)]
        #[allow(missing_docs, reason = "a doc comment here would become the command's help")]
        author: Author,
    },
}

/// A member's vote.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub enum Choice {
    /// Approve the proposal
    Yes,
    /// Reject the proposal
    No,
}

/// The option that selects the signer of a call.
#[derive(Debug, Args)]
pub struct Author {
    /// Sign with this admin key (a file or a PKCS#11 URI); default: the node signs for the account,
    /// which needs the role admin
    #[arg(long, value_name = "KEY")]
    admin_key: Option<PathBuf>,
}

/// Runs a `proposal` command.
pub async fn run(command: ProposalCommand, target: &Target, json: bool) -> anyhow::Result<()> {
    let client = target.client()?;
    let mut cautions = Vec::new();
    let response = match command {
        ProposalCommand::New(args) => {
            return new::run(*args, &client, target.channel(), json).await;
        }
        ProposalCommand::List { status } => return list(&client, status, json).await,
        ProposalCommand::Show { proposal } => {
            cautions = client.proposal_cautions(proposal).await?;
            client.proposal(proposal).keep_json().await?
        }
        ProposalCommand::Vote { proposal, vote, force, author } => {
            let approve = vote == Choice::Yes;
            // Read the cautions (warnings that do not block a vote) before voting. This ballot may
            // close the proposal, and a closed proposal has no cautions. An error is ignored here,
            // since the vote itself reports an unknown proposal.
            let cautions_before_vote = client.proposal_cautions(proposal).await;
            let response = match &author.admin_key {
                None => client.vote(proposal, approve, force).keep_json().await?,
                Some(key) => {
                    require_enabled(&client).await?;
                    if approve && !force {
                        refuse_warnings(&client.proposal(proposal).await?.proposal.warnings)?;
                    }
                    submit(&client, key, "vote", cbor::encode(&Vote { proposal, approve })).await?;
                    client.proposal(proposal).keep_json().await?
                }
            };
            cautions = cautions_before_vote.unwrap_or_default();
            response
        }
        ProposalCommand::Withdraw { proposal, author } => match &author.admin_key {
            None => client.withdraw_proposal(proposal).keep_json().await?,
            Some(key) => {
                require_enabled(&client).await?;
                submit(&client, key, "withdraw", cbor::encode(&proposal)).await?;
                client.proposal(proposal).keep_json().await?
            }
        },
    };
    print(&response, &cautions, target.channel(), json);
    Ok(())
}

/// The JSON output for a proposal or a preview. Cautions are warnings that do not block a vote.
#[derive(Serialize)]
struct WithCautions<'a, T> {
    #[serde(flatten)]
    subject: &'a T,
    cautions: &'a [ProposalWarning],
}

impl<T: Serialize> WithCautions<'_, T> {
    /// Prints the JSON. The cautions replace those in the node's response.
    fn print(&self) {
        output::json(&serde_json::to_value(self).expect("a proposal is always serializable"));
    }
}

fn print(
    response: &Received<ProposalAnswer>,
    cautions: &[ProposalWarning],
    channel: &str,
    json: bool,
) {
    let subject = &response.part("proposal", |it| it.proposal.clone());
    if json {
        WithCautions { subject, cautions }.print()
    } else {
        show::proposal(subject, cautions, channel)
    }
}

async fn list(client: &Client, status: Option<ProposalStatus>, json: bool) -> anyhow::Result<()> {
    let mut proposals = Received::empty_list();
    let mut before = None;
    let last_page = loop {
        let page = client.proposals(status, before, None).keep_json().await?;
        let page = proposals.append_page(page, "proposals", |it| &mut it.proposals);
        anyhow::ensure!(
            before.is_none() || page.next < before,
            "the node repeated a page of proposals"
        );
        before = page.next;
        if before.is_none() {
            break page;
        }
    };
    if json {
        let mut document = serde_json::to_value(last_page)?;
        document["proposals"] = serde_json::to_value(proposals)?;
        output::json(&document);
    } else {
        show::list(&proposals);
    }
    Ok(())
}

/// Signs a call with an admin's own key, and waits for its commit.
async fn submit(
    client: &Client,
    key: &Path,
    method: &str,
    args: Vec<u8>,
) -> anyhow::Result<TransactionAnswer> {
    let key = MemberKey::open(key)?;
    let response = statement::submit(client, &key, (CONTRACT, method), args).await?.value;
    if let (Status::Rejected, Some(code)) = (response.status, &response.code) {
        return Err(refusal(code, response.message.as_deref().unwrap_or_default()));
    }
    tx::check_committed(&response)?;
    Ok(response)
}

/// Fails unless the channel's governance is enabled, which proposals require.
async fn require_enabled(client: &Client) -> anyhow::Result<()> {
    if client.governance().await?.enabled {
        return Ok(());
    }
    let detail = "this channel's governance contract predates proposals";
    Err(refusal(codes::GOVERNANCE_NOT_ENABLED, detail))
}

/// Refuses a change that has warnings. The error lists every warning, because `--force` overrides
/// all of them together.
pub(crate) fn refuse_warnings(warnings: &[ProposalWarning]) -> anyhow::Result<()> {
    let messages: Vec<&str> = warnings.iter().map(|it| it.message.as_str()).collect();
    warnings.first().map_or(Ok(()), |it| Err(refusal(&it.code, &messages.join(". Also, "))))
}

/// Builds the error that the node would return. Error codes and exit codes are then the same
/// whether the node or the admin signs.
fn refusal(error_code: &str, detail: &str) -> anyhow::Error {
    let info = codes::lookup(error_code);
    let problem = Problem {
        title: info.title.into(),
        status: info.status,
        detail: output::plain(detail),
        code: error_code.into(),
        hint: info.hint.into(),
        retryable: error_code == code::RECOVERY_PENDING,
        retry_after: None,
        transaction: None,
    };
    ClientError::from(Box::new(problem)).into()
}
