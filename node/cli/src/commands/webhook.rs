//! `precinto webhook`.

use clap::Subcommand;
use precinto_client::{Client, Request, types::WebhookFilter};
use precinto_wire::{additions, webhooks::WebhookAttempt};

use crate::{
    exit::ProblemsFound,
    output::{self, Table, received::Receive},
    target::Target,
};

/// The subcommands of `precinto webhook`. They need an account with the role `admin`.
#[derive(Debug, Subcommand)]
pub enum WebhookCommand {
    /// Add a webhook to which the node posts events, and print the secret with which deliveries are
    /// signed
    Add {
        /// URL to which events are posted (https://host/path)
        address: String,
        /// Topic to deliver, such as aeo.suspended, or a prefix that ends with a dot, such as
        /// "aeo."; may be repeated; default: all topics
        #[arg(long = "topic")]
        topics: Vec<String>,
        /// Deprecated: use --feed. Report partners' records as they arrive, but no erasures
        #[arg(long, hide = crate::help::hides_deprecated())]
        received: bool,
        /// Instead of events, post the current state of authorizations, records and findings;
        /// --topic then selects a type, such as authorization or control-result
        #[arg(long, conflicts_with_all = ["received", "from"])]
        feed: bool,
        /// With --feed, mark the records that may be used for this purpose, such as
        /// risk-model-training
        #[arg(long, requires = "feed")]
        purpose: Option<String>,
        /// With --feed, the findings to post: all, or any of own-aeo, route, answer, lookout and
        /// serious; may be repeated; default: own-aeo
        #[arg(long = "concern", value_name = "CONCERN", requires = "feed", value_delimiter = ',')]
        concerns: Vec<String>,
        /// First event to deliver: a height or HEIGHT-INDEX; default: start at the next block
        #[arg(long)]
        from: Option<String>,
    },
    /// List all webhooks, their delivery status, and this node's last attempts to deliver
    List,
    /// Send a signed delivery without events to a webhook, and print the receiver's status; exits
    /// with 1 unless the receiver accepts the delivery
    Test {
        /// Id of the webhook
        id: String,
    },
    /// Replace the secret of a webhook, and print the new secret; no event is lost
    Rotate {
        /// Id of the webhook
        id: String,
        /// Keep signing deliveries with the old secret too for this many hours, 0 to 720; default:
        /// 24
        #[arg(long, value_name = "HOURS")]
        overlap_hours: Option<u32>,
    },
    /// Remove a webhook
    Remove {
        /// Id of the webhook
        id: String,
    },
}

/// Runs a `webhook` subcommand.
pub async fn run(command: WebhookCommand, target: &Target, json: bool) -> anyhow::Result<()> {
    let client = target.client()?;
    match command {
        WebhookCommand::Add { address, topics, received, feed, purpose, concerns, from } => {
            let new_webhook = if !concerns.is_empty() {
                let body = serde_json::json!({
                    "url": address, "feed": true, "topics": topics, "purpose": purpose, "concerns": concerns,
                });
                client.call(Request::Post(&body), &["v1", "webhooks"], &()).keep_json().await?
            } else if feed {
                client.add_feed_webhook(&address, &topics, purpose.as_deref()).keep_json().await?
            } else {
                let filter = WebhookFilter { topics, received };
                client.add_webhook(&address, &filter, from.as_deref()).keep_json().await?
            };
            if json {
                output::json(&new_webhook);
                return Ok(());
            }
            let start = match feed {
                true => "with the whole current state".into(),
                false => format!("at event {}", new_webhook.cursor),
            };
            output::line(format_args!("added webhook {}, starting {start}", new_webhook.id));
            output::line(format_args!("secret: {}", new_webhook.secret));
            output::notice(format_args!(
                "The secret is shown only once. Configure it in the receiving application."
            ));
        }
        WebhookCommand::List => {
            let response = client.webhooks().keep_json().await?;
            if json {
                output::json(&response);
                return Ok(());
            }
            let extra_fields: additions::Webhooks = response.decode()?;
            let has_node_column = has_siblings(&client).await?;
            let headings = ["WEBHOOK", "URL", "TOPICS", "NEXT EVENT", "DELIVERED (UTC)", "PROBLEM"];
            let mut table =
                Table::new(headings.into_iter().chain(has_node_column.then_some("NODE")));
            let mut attempts =
                Table::new(["WEBHOOK", "ATTEMPT (UTC)", "KIND", "STATUS", "DURATION"]);
            for (webhook, extra_fields) in
                response.value.webhooks.into_iter().zip(extra_fields.webhooks)
            {
                for attempt in &extra_fields.attempts {
                    attempts.row([
                        webhook.id.clone(),
                        output::time(attempt.time_ms),
                        if attempt.test { "test" } else { "delivery" }.into(),
                        attempt.status.map_or("no response".into(), |it| it.to_string()),
                        format!("{} ms", attempt.duration_ms),
                    ]);
                }
                let problem = webhook.problem.map(|problem| match webhook.failures {
                    0 => problem,
                    failures => format!("{problem} ({failures}x)"),
                });
                let concerns = extra_fields.concerns.iter().map(|it| format!("concern:{it}"));
                let cells = [
                    webhook.id,
                    webhook.url,
                    Vec::from_iter(webhook.topics.into_iter().chain(concerns)).join(" "),
                    webhook.cursor,
                    webhook.delivered_ms.map(output::time).unwrap_or_default(),
                    problem.unwrap_or_default(),
                ];
                let node = extra_fields.node.map(|it| it.to_string()).unwrap_or_default();
                table.row(cells.into_iter().chain(has_node_column.then_some(node)));
            }
            output::table(&table);
            if !attempts.is_empty() {
                output::line(format_args!(""));
                output::table(&attempts);
            }
            if has_node_column && !table.is_empty() {
                output::notice(format_args!(
                    "Only the delivering node shows a webhook's last delivery and its receiver's failures."
                ));
            }
        }
        WebhookCommand::Test { id } => {
            let path = ["v1", "webhooks", &id, "test"];
            let attempt: WebhookAttempt =
                client.call(Request::Post(&serde_json::json!({})), &path, &()).await?;
            output::result(json, &attempt, format_args!("{}", describe_test(&attempt)));
            anyhow::ensure!(attempt.is_accepted(), ProblemsFound);
        }
        WebhookCommand::Rotate { id, overlap_hours } => {
            let rotated = client.rotate_webhook_secret(&id, overlap_hours).keep_json().await?;
            if json {
                output::json(&rotated);
                return Ok(());
            }
            output::line(format_args!("secret: {}", rotated.secret));
            output::notice(format_args!(
                "The secret is shown only once. Configure it in the receiving application: the replaced secret signs until {} UTC.",
                output::time(rotated.previous_until_ms)
            ));
        }
        WebhookCommand::Remove { id } => {
            client.remove_webhook(&id).await?;
            output::result(
                json,
                &serde_json::json!({ "removed": id }),
                format_args!("removed webhook {id}"),
            );
        }
    }
    Ok(())
}

fn describe_test(attempt: &WebhookAttempt) -> String {
    let WebhookAttempt { status, problem, duration_ms, .. } = attempt;
    let verb = if attempt.is_accepted() { "accepted" } else { "refused" };
    match status {
        Some(status) => {
            format!("The receiver {verb} the test: status {status} after {duration_ms} ms")
        }
        None => format!(
            "The receiver did not respond. The test failed after {duration_ms} ms: {}",
            output::plain(problem.as_deref().unwrap_or_default())
        ),
    }
}

/// Whether the node's member has other nodes.
async fn has_siblings(client: &Client) -> anyhow::Result<bool> {
    let status = client.status().await?;
    let nodes = client.nodes().await?.nodes;
    Ok(nodes
        .iter()
        .any(|it| it.member == status.member && it.id != status.node && it.retired_ms.is_none()))
}
