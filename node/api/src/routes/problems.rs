//! The node's one list of present problems, which feeds `/readyz`, the metrics, `precinto status`
//! and the explorer.

use std::collections::BTreeMap;

use axum::{Json, extract::State};
use precinto_ports::{CutOff, problems::Code};
use precinto_wire::governance::AwaitedVote;
use serde::Serialize;
use utoipa::ToSchema;

use super::{
    differences,
    governance::{cautions::removal_commands, proposals::awaited_votes, upgrade::Upgrade},
    records::retention::preview::Previewer,
};
use crate::{
    error::ApiError,
    http::limits::MAX_READY_LAG,
    state::{AppState, Shared},
};

/// The present problems of a node.
#[derive(Serialize, ToSchema)]
pub(crate) struct ProblemsAnswer {
    /// The problems, the most urgent first.
    problems: Vec<NodeProblem>,
    /// The open proposals that await the vote of this node's member. They are not problems.
    awaited_votes: Vec<AwaitedVote>,
}

/// A condition that requires action by the people who run the node.
#[derive(Serialize, ToSchema)]
pub(crate) struct NodeProblem {
    #[serde(skip)]
    pub(super) kind: Code,
    /// Stable code; docs/operating/OPERATIONS.md lists the codes.
    #[schema(example = "cut-off")]
    code: &'static str,
    /// `critical` or `warning`.
    severity: &'static str,
    /// Whether `/readyz` fails because of the problem.
    stops_service: bool,
    /// The additional channel that has the problem; absent for the channel of the request.
    #[serde(skip_serializing_if = "Option::is_none")]
    channel: Option<String>,
    /// Description of the current situation.
    detail: String,
    /// The action that the people who run the node should take.
    action: &'static str,
    /// Commands that resolve the problem. Words in capitals stand for files, directories and
    /// numbers.
    commands: Vec<String>,
}

impl NodeProblem {
    fn new(
        kind: Code,
        channel: Option<&str>,
        detail: String,
        commands: Vec<String>,
    ) -> NodeProblem {
        NodeProblem {
            kind,
            code: kind.kind().name,
            severity: kind.severity(),
            stops_service: kind.stops_service(),
            channel: channel.map(str::to_owned),
            detail,
            action: kind.kind().action,
            commands,
        }
    }
}

/// Lists the node's present problems.
///
/// In the channel `main`, the list includes the problems of the node's additional channels.
#[utoipa::path(
    get, path = "/v1/problems", operation_id = "list_problems", tag = "operation",
    responses((status = 200, description = "The problems", body = ProblemsAnswer)),
)]
pub(crate) async fn list(State(app): State<AppState>) -> Json<ProblemsAnswer> {
    let mut problems = detect_all(&app).await;
    let awaited_votes = all_awaited_votes(&app).await.unwrap_or_else(|error| {
        if problems.iter().all(|it| it.kind != Code::NotChecked) {
            let detail = error.problem().detail.clone();
            problems.push(NodeProblem::new(Code::NotChecked, None, detail, Vec::new()));
        }
        Vec::new()
    });
    Json(ProblemsAnswer { problems, awaited_votes })
}

/// Returns the awaited votes of the request's channel and, in `main`, of the additional channels.
async fn all_awaited_votes(app: &AppState) -> Result<Vec<AwaitedVote>, ApiError> {
    let mut votes = awaited_votes(app, None).await?;
    if app.channel_registry.main().is_some_and(|it| it.node.channel() == app.node.channel()) {
        for (name, channel) in app.additional_channels() {
            let Some(channel) = channel else { continue };
            votes.extend(awaited_votes(&channel, Some(&name)).await?);
        }
    }
    Ok(votes)
}

/// Returns the problems that can be detected without reading the ledger. Every problem that makes
/// `/readyz` fail is among them.
pub(super) fn detect_without_ledger(channel: &Shared) -> BTreeMap<Code, String> {
    let health = channel.node.health();
    let cut_off = channel.node.cut_off();
    let mut problems = health.problems;
    let mut add = |code, is_present: bool, detail: String| {
        if is_present {
            problems.entry(code).or_insert(detail);
        }
    };
    if let Some(CutOff { since_ms, .. }) = cut_off {
        let since = jiff::Timestamp::from_second((since_ms / 1000) as i64).unwrap_or_default();
        let cause =
            health.no_quorum_reason.as_deref().unwrap_or("it has not caught up with the leader");
        add(Code::CutOff, true, format!("this node is cut off since {since}: {cause}"));
    }
    let has_leader = health.leader_known && health.leader_serves_reads;
    add(
        Code::NoLeader,
        !has_leader && cut_off.is_none(),
        "no leader has committed a block in its term".into(),
    );
    add(
        Code::ExecutionBehind,
        health.lag > MAX_READY_LAG,
        format!("{} blocks await execution", health.lag),
    );
    add(Code::Halted, health.halt_reason.is_some(), health.halt_reason.unwrap_or_default());
    add(
        Code::Disputed,
        health.disputed,
        "half of the members, or the leader, have another history".into(),
    );
    add(Code::Convicted, health.convicted, "misconduct is proven for this node".into());
    add(Code::DiskFull, health.disk_full, "a disk has less than its reserve".into());
    add(Code::Clock, health.has_clock_skew, "this node's clock is wrong".into());
    add(
        Code::AuditUnavailable,
        channel.trail.is_failing(),
        "the audit trail cannot be written".into(),
    );
    // Misconduct by this node is reported above as `Convicted`. Add `Misconduct` only if the list
    // includes another node.
    let misbehaving_nodes: Vec<_> =
        health.misconduct.iter().map(|it| format!("node {it}")).collect();
    add(
        Code::Misconduct,
        misbehaving_nodes.len() > usize::from(health.convicted),
        format!("misconduct is proven for {}", misbehaving_nodes.join(", ")),
    );
    if let Some(detail) = channel.webhooks.problem() {
        add(Code::Webhook, true, detail);
    }
    if let Some(detail) = channel.webhooks.cut_problem() {
        add(Code::WebhookCut, true, detail);
    }
    if let Some(detail) = channel.webhooks.restored_problem() {
        add(Code::WebhookRestored, true, detail);
    }
    // All channels share the accounts, so only `main` lists their conflicts.
    if let Some(detail) =
        channel.accounts.conflicts().filter(|_| channel.additional_name().is_none())
    {
        add(Code::AccountConflict, true, detail);
    }
    let differences = channel.siblings.differences();
    add(Code::MemberDiffers, !differences.is_empty(), differences.join("; "));
    if let Some(detail) = channel.feed.problem() {
        add(Code::FeedWaiting, true, detail);
    }
    if let Some(detail) = channel.member.expirer.problem() {
        add(Code::ExpiryPostponed, true, detail);
    }
    if let Some(detail) = channel.library.unmarked_scans() {
        add(Code::UnmarkedScans, true, detail);
    }
    if let Some(detail) = channel.analytics.vanished_fields() {
        add(Code::VanishedFields, true, detail);
    }
    if let Some(seal) = channel.governance.pending_seal() {
        add(
            Code::Seal,
            seal.stuck,
            format!("signer set {} needs the signatures of {} members", seal.version, seal.needed),
        );
    }
    problems
}

/// Returns all problems of the request's channel and, in `main`, those of the additional channels.
pub(super) async fn detect_all(app: &AppState) -> Vec<NodeProblem> {
    let channel_problems = detect_without_ledger(app)
        .into_iter()
        .map(|(code, detail)| NodeProblem::new(code, None, detail, Vec::new()));
    let mut problems: Vec<_> = channel_problems.collect();
    if app.trail.has_recently_restarted_chain() {
        let detail = "the audit trail began again at line 1".into();
        problems.push(NodeProblem::new(Code::AuditRestarted, None, detail, Vec::new()));
    }
    if let Some(detail) = app.sso.as_ref().and_then(|it| it.problem()) {
        problems.push(NodeProblem::new(Code::SingleSignOn, None, detail, Vec::new()));
    }
    if let Err(error) = add_from_ledgers(app, &mut problems).await {
        problems.push(NodeProblem::new(
            Code::NotChecked,
            None,
            error.problem().detail.clone(),
            Vec::new(),
        ));
    }
    for problem in problems.iter_mut().filter(|it| it.kind.needs_acknowledgement()) {
        let channel = problem.channel.clone().or_else(|| app.additional_name());
        let option = channel.map(|name| format!(" --channel {name}")).unwrap_or_default();
        problem.commands.push(format!("precinto{option} node acknowledge {}", problem.code));
    }
    problems.sort_by_key(|it| it.kind);
    problems
}

/// Adds the problems that are found by reading the channels' ledgers. For a request to `main`, also
/// adds the results of [`detect_without_ledger`] for each additional channel.
async fn add_from_ledgers(app: &AppState, problems: &mut Vec<NodeProblem>) -> Result<(), ApiError> {
    let mut add = |code, channel: Option<&str>, detail, commands| {
        problems.push(NodeProblem::new(code, channel, detail, commands))
    };
    if let Some((detail, commands)) = unfinished_upgrade(app).await? {
        add(Code::UpgradeUnfinished, None, detail, commands);
    }
    let previewer = Previewer { app, channel: app, shows_cited: false };
    for (detail, command) in previewer.approved_periods().await? {
        add(Code::ExpiryComing, None, detail, vec![command]);
    }
    if app.governance.state().await?.recovery_pending {
        add(
            Code::RecoveryPending,
            None,
            "the recovery statement is not ordered yet".into(),
            Vec::new(),
        );
    }
    let Some(main) = app.channel_registry.main() else { return Ok(()) };
    let is_request_for_main = main.node.channel() == app.node.channel();
    for (name, channel) in app.additional_channels() {
        let Some(channel) = channel else {
            // A channel that is still opening has no result yet, and is not a problem.
            let start_result = app.channels.borrow().get(&name).cloned().flatten();
            if is_request_for_main && let Some(start_result) = start_result {
                add(
                    Code::ChannelStopped,
                    Some(&name),
                    start_result.err().unwrap_or_else(|| "the channel is closing".into()),
                    Vec::new(),
                );
            }
            continue;
        };
        if !is_request_for_main && channel.node.channel() != app.node.channel() {
            continue;
        }
        let channel_name = is_request_for_main.then_some(name.as_str());
        let configuration = channel.governance.state().await?.configuration;
        for former in main
            .node
            .former_members()
            .await?
            .iter()
            .filter(|it| configuration.member(&it.member.id).is_some())
        {
            let detail = format!("{} is still a member of channel {name}", former.member.id);
            add(
                Code::FormerMember,
                channel_name,
                detail,
                removal_commands(&name, &configuration, &former.member.id),
            );
        }
        if is_request_for_main {
            let mut channel_problems = detect_without_ledger(&channel);
            // All channels share one audit trail, so `main` has already listed this problem.
            channel_problems.remove(&Code::AuditUnavailable);
            if let Some((detail, commands)) = unfinished_upgrade(&channel).await? {
                add(Code::UpgradeUnfinished, channel_name, detail, commands);
            }
            let previewer = Previewer { channel: &channel, ..previewer };
            for (detail, command) in previewer.approved_periods().await? {
                add(Code::ExpiryComing, channel_name, detail, vec![command]);
            }
            for (code, detail) in channel_problems {
                add(
                    if code.stops_service() { Code::ChannelStopped } else { code },
                    channel_name,
                    detail,
                    Vec::new(),
                );
            }
        }
    }
    if is_request_for_main {
        let differences = differences::find_for_member(app, &main, &app.node.member()).await;
        for difference in differences.into_iter().filter(|it| it.code != differences::NOT_COMPARED)
        {
            add(
                Code::ChannelDiffers,
                Some(&difference.channel),
                difference.message,
                difference.commands,
            );
        }
    }
    Ok(())
}

/// Describes the upgrade steps that `channel` still needs to reach this node's release, and returns
/// the commands for those steps. Returns `None` if the channel is up to date.
async fn unfinished_upgrade(channel: &Shared) -> Result<Option<(String, Vec<String>)>, ApiError> {
    let state = channel.governance.state().await?;
    let upgrade = Upgrade::find(channel, &state).await?;
    let name = channel.additional_name();
    Ok(upgrade.detail().map(|detail| (detail, upgrade.commands(name.as_deref()))))
}
