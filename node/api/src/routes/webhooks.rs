//! Routes that manage this node's webhooks. Every change leaves a line in the audit trail.
//! `crate::webhooks` makes the deliveries.

use std::collections::BTreeSet;

use axum::{
    Json,
    extract::State,
    http::{StatusCode, request::Parts},
};
use precinto_member::{
    notices::selection::ConcernFilter,
    webhooks::{FeedOptions, Webhook},
};
use precinto_ports::{Cursor, codes};
use precinto_protocol::{agreements::Purpose, identity::Role};
use precinto_wire::webhooks::WebhookAttempt;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::{topics::Topics, users::run_audited};
use crate::{
    access::auth::Caller,
    error::ApiError,
    feed::Selection,
    http::extract::{ApiJson, ApiPath},
    idempotency::keyed_request,
    state::AppState,
    webhooks::{WebhookView, Webhooks},
};

/// Maximum length of a webhook's URL, in bytes.
const MAX_URL_BYTES: usize = 2_048;

/// Maximum topics of one webhook. A receiver that needs more can subscribe to all topics.
const MAX_TOPICS: usize = 32;

/// Maximum length of a topic, in bytes.
const MAX_TOPIC_BYTES: usize = 64;

/// Default overlap after a secret is rotated, in hours. During the overlap, deliveries are signed
/// with both the old and the new secret.
const DEFAULT_OVERLAP_HOURS: u32 = 24;
const MAX_OVERLAP_HOURS: u32 = 720;

/// A webhook to create.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct WebhookForm {
    /// URL to which events are posted: `https`, or `http` within your own network. Redirects are
    /// not followed.
    #[schema(example = "https://risk.example/precinto")]
    url: String,
    /// Topics such as `aeo.suspended`, or topic prefixes that end with a dot, such as `aeo.`.
    /// Default: all topics.
    #[serde(default)]
    topics: Vec<String>,
    /// Deprecated: use `feed`, which also reports erasures. If true, the webhook gets no ledger
    /// events. Instead it gets an event such as `control-results.received` whenever this node has
    /// received and verified a partner's record.
    #[serde(default)]
    #[schema(deprecated)]
    received: bool,
    /// Whether to deliver the pages of `/v1/feed` instead of events. The node first sends the
    /// complete state, and then each change. After 30 seconds without a change, it sends an empty
    /// page. `topics` then has the meaning of the feed's `types` parameter.
    #[serde(default)]
    feed: bool,
    /// With `feed`: the `purpose` parameter of `/v1/feed`.
    purpose: Option<String>,
    /// With `feed`: the values of the `concerns` parameter of `/v1/feed`, such as `all`.
    #[serde(default)]
    concerns: Vec<String>,
    /// First event to deliver: a block height or an event id, `<height>-<index>`. Default: the next
    /// block.
    from: Option<String>,
}

/// A new webhook.
#[derive(Serialize, ToSchema)]
pub(crate) struct NewWebhookAnswer {
    /// Id of the webhook.
    id: String,
    /// Secret with which deliveries are signed (Standard Webhooks, `v1`). Only a repetition of
    /// this request with its `Idempotency-Key` returns the secret again.
    secret: String,
    /// Position of the first event to be delivered.
    cursor: String,
}

/// All webhooks of this member.
#[derive(Serialize, ToSchema)]
pub(crate) struct WebhooksAnswer {
    /// The webhooks, sorted by id.
    webhooks: Vec<WebhookAnswer>,
}

/// A webhook and its delivery status.
#[serde_with::skip_serializing_none]
#[derive(Serialize, ToSchema)]
pub(crate) struct WebhookAnswer {
    /// Id of the webhook.
    id: String,
    /// URL to which events are posted.
    url: String,
    /// Subscribed topics; empty means all topics.
    topics: Vec<String>,
    /// Whether the webhook gets events for received records instead of ledger events.
    received: bool,
    /// Present and true if the webhook gets the pages of `/v1/feed`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    #[schema(required = false)]
    feed: bool,
    /// The concerns by which the webhook selects the feed's findings; absent for the default.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    concerns: Vec<String>,
    /// Creation time, Unix time in milliseconds.
    created_ms: u64,
    /// Delivery position: every earlier event was delivered or filtered out. If the webhook
    /// delivers the feed, the value is the string `feed`.
    cursor: String,
    /// Time of the last successful delivery since the node started, Unix time in milliseconds.
    delivered_ms: Option<u64>,
    /// Number of failed deliveries since the last successful delivery.
    failures: u32,
    /// Reason why the last delivery failed.
    problem: Option<String>,
    /// The member's node that delivers the webhook now; absent if none does. Only that node reports
    /// `delivered_ms` and the receiver's failures.
    node: Option<u64>,
    /// The responding node's last five attempts to deliver since its start, newest first. Tests are
    /// included.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    attempts: Vec<WebhookAttempt>,
}

/// Creates a webhook.
///
/// The node posts events as JSON: `{"channel", "events": [...]}`. Each event has the same format as
/// in the `/v1/events` stream, plus its `id`. After a recovery, a delivery has `cut` instead.
/// Events are delivered in order and at least once, and
/// are signed according to the Standard Webhooks specification. Requires the role `admin`.
#[utoipa::path(
    post, path = "/v1/webhooks", operation_id = "add_webhook", tag = "events", request_body = WebhookForm,
    responses((status = 201, description = "The webhook is created", body = NewWebhookAnswer)),
)]
pub(crate) async fn add(
    State(state): State<AppState>,
    caller: Caller,
    parts: Parts,
    ApiJson(form): ApiJson<WebhookForm>,
) -> Result<(StatusCode, Json<NewWebhookAnswer>), ApiError> {
    caller.require(Role::Admin)?;
    let url = read_url(&form.url)?;
    check_topics(&form.topics)?;
    if form.feed {
        check_feed(&form)?;
    } else if form.purpose.is_some() {
        return Err(ApiError::field("purpose", "requires `feed`"));
    } else if !form.concerns.is_empty() {
        return Err(ApiError::field("concerns", "requires `feed`"));
    } else {
        let topics = Topics::for_source(&*state.node, form.received, None).await?;
        for topic in &form.topics {
            topics.check(topic).map_err(|cause| ApiError::field("topics", cause))?;
        }
    }
    let concerns = BTreeSet::from_iter(form.concerns).into_iter().collect();
    let feed = form.feed.then_some(FeedOptions { purpose: form.purpose, concerns });
    let from = form.from.as_deref().map(str::parse::<Cursor>).transpose();
    let from = from.map_err(|error| ApiError::field("from", error))?;
    let request = keyed_request();
    let id = Webhooks::new_id(request);
    // The URL's path and query can contain a secret, so the audit trail gets only its origin.
    let audit_params = json!({ "webhook": id, "receiver": url.origin().ascii_serialization() });
    let shared = state.clone();
    let work = run_blocking(move || {
        shared.webhooks.add(id, url, (form.topics, form.received, feed), from, request)
    });
    let webhook = run_audited(&state, &parts, &caller, audit_params, work).await?;
    let answer =
        NewWebhookAnswer { cursor: cursor_text(&webhook), id: webhook.id, secret: webhook.secret };
    Ok((StatusCode::CREATED, Json(answer)))
}

/// Lists the webhooks of this member.
///
/// Requires the role `admin`.
#[utoipa::path(
    get, path = "/v1/webhooks", operation_id = "list_webhooks", tag = "events",
    responses((status = 200, description = "Webhooks", body = WebhooksAnswer)),
)]
pub(crate) async fn list(
    State(state): State<AppState>,
    caller: Caller,
) -> Result<Json<WebhooksAnswer>, ApiError> {
    caller.require(Role::Admin)?;
    let webhooks = state.webhooks.all().into_iter().map(WebhookAnswer::from).collect();
    Ok(Json(WebhooksAnswer { webhooks }))
}

/// Deletes a webhook.
///
/// Requires the role `admin`.
#[utoipa::path(
    delete, path = "/v1/webhooks/{id}", operation_id = "remove_webhook", tag = "events",
    params(("id" = String, Path, description = "Id of the webhook")),
    responses((status = 204, description = "The webhook is deleted")),
)]
pub(crate) async fn remove(
    State(state): State<AppState>,
    caller: Caller,
    parts: Parts,
    ApiPath(id): ApiPath<String>,
) -> Result<StatusCode, ApiError> {
    caller.require(Role::Admin)?;
    let audit_params = json!({ "webhook": id });
    let shared = state.clone();
    let work = run_blocking(move || shared.webhooks.remove(&id));
    run_audited(&state, &parts, &caller, audit_params, work).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// A rotation of a webhook's secret.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct WebhookSecretForm {
    /// Hours for which the replaced secret also signs deliveries: 0 to 720, default 24.
    #[schema(maximum = 720)]
    overlap_hours: Option<u32>,
}

/// The new secret of a webhook.
#[derive(Serialize, ToSchema)]
pub(crate) struct WebhookSecretAnswer {
    /// The new secret. Only a repetition of this request with its `Idempotency-Key` returns the
    /// secret again.
    secret: String,
    /// Time at which the replaced secret stops signing, Unix time in milliseconds.
    previous_until_ms: u64,
}

/// Rotates the secret of a webhook.
///
/// The webhook keeps its position. For `overlap_hours`, each delivery is signed with both the new
/// secret and the replaced secret. Requires the role `admin`.
#[utoipa::path(
    post, path = "/v1/webhooks/{id}/secret", operation_id = "rotate_webhook_secret", tag = "events", request_body = WebhookSecretForm,
    params(("id" = String, Path, description = "Id of the webhook")),
    responses((status = 200, description = "The new secret", body = WebhookSecretAnswer)),
)]
pub(crate) async fn rotate(
    State(state): State<AppState>,
    caller: Caller,
    parts: Parts,
    ApiPath(id): ApiPath<String>,
    ApiJson(form): ApiJson<WebhookSecretForm>,
) -> Result<Json<WebhookSecretAnswer>, ApiError> {
    caller.require(Role::Admin)?;
    let hours = form.overlap_hours.unwrap_or(DEFAULT_OVERLAP_HOURS);
    if hours > MAX_OVERLAP_HOURS {
        return Err(ApiError::field(
            "overlap_hours",
            format!("must be at most {MAX_OVERLAP_HOURS}"),
        ));
    }
    // A copy of the id, for the field `webhook` of the log line.
    let webhook = id.clone();
    let overlap_ms = u64::from(hours) * 3_600_000;
    let request = keyed_request();
    let audit_params = json!({ "webhook": id, "overlap_hours": hours });
    let shared = state.clone();
    let work = run_blocking(move || shared.webhooks.rotate_secret(&id, overlap_ms, request));
    let (secret, previous_until_ms) =
        run_audited(&state, &parts, &caller, audit_params, work).await?;
    tracing::info!(account = caller.name(), webhook, hours, "rotated the secret of a webhook");
    Ok(Json(WebhookSecretAnswer { secret, previous_until_ms }))
}

/// Sends a test delivery to a webhook.
///
/// The responding node posts one signed delivery that has the field `test`, and no events or items.
/// The test writes nothing to the ledger, moves no cursor, and disables no webhook. Requires the
/// role `admin`.
#[utoipa::path(
    post, path = "/v1/webhooks/{id}/test", operation_id = "test_webhook", tag = "events",
    params(("id" = String, Path, description = "Id of the webhook")),
    responses((status = 200, description = "The attempt, also if the receiver has refused the delivery", body = WebhookAttempt)),
)]
pub(crate) async fn test(
    State(state): State<AppState>,
    caller: Caller,
    parts: Parts,
    ApiPath(id): ApiPath<String>,
) -> Result<Json<WebhookAttempt>, ApiError> {
    caller.require(Role::Admin)?;
    let work = state.webhooks.test(&id);
    run_audited(&state, &parts, &caller, json!({ "webhook": id }), work).await.map(Json)
}

/// Runs `work` on a blocking thread, so that its file writes do not delay other requests.
pub(super) async fn run_blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, ApiError> + Send + 'static,
) -> Result<T, ApiError> {
    tokio::task::spawn_blocking(work)
        .await
        .map_err(|error| ApiError::new(codes::INTERNAL, error.to_string()))?
}

fn check_feed(form: &WebhookForm) -> Result<(), ApiError> {
    if form.received || form.from.is_some() {
        return Err(ApiError::field("feed", "cannot be combined with `received` or `from`"));
    }
    let purpose = form.purpose.as_deref().map(str::parse::<Purpose>).transpose();
    let purpose = purpose.map_err(|error| ApiError::field("purpose", error))?;
    let concerns =
        ConcernFilter::new(&form.concerns).map_err(|rule| ApiError::field("concerns", rule))?;
    let selection = Selection::new(&form.topics, purpose, concerns, Vec::new());
    let selection = selection.map_err(|rule| ApiError::field("topics", rule))?;
    if !form.concerns.is_empty() && !selection.includes_findings {
        return Err(ApiError::field("concerns", "requires the topic `finding`"));
    }
    Ok(())
}

fn cursor_text(webhook: &Webhook) -> String {
    if webhook.feed.is_some() { "feed".into() } else { webhook.cursor.to_string() }
}

fn read_url(text: &str) -> Result<reqwest::Url, ApiError> {
    let url_error = |rule: &str| ApiError::field("url", rule);
    if text.len() > MAX_URL_BYTES {
        return Err(url_error("must have at most 2048 bytes"));
    }
    let url: reqwest::Url = text.parse().map_err(|error| ApiError::field("url", error))?;
    if !matches!(url.scheme(), "http" | "https") || !url.has_host() {
        return Err(url_error("expected https://host/path or http://host/path"));
    }
    if !url.username().is_empty() || url.password().is_some() {
        return Err(url_error(
            "must not contain a user name or password: receivers verify the signature instead",
        ));
    }
    Ok(url)
}

fn check_topics(topics: &[String]) -> Result<(), ApiError> {
    let is_allowed_byte =
        |b: u8| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-' || b == b'.';
    let is_valid_topic = |topic: &String| {
        (1..=MAX_TOPIC_BYTES).contains(&topic.len()) && topic.bytes().all(is_allowed_byte)
    };
    if topics.len() > MAX_TOPICS {
        return Err(ApiError::field("topics", "at most 32 topics are allowed"));
    }
    match topics.iter().find(|topic| !is_valid_topic(topic)) {
        Some(bad) => Err(ApiError::field(
            "topics",
            format!("{bad:?} must have 1 to 64 lower-case letters, digits, hyphens and dots"),
        )),
        None => Ok(()),
    }
}

impl From<WebhookView> for WebhookAnswer {
    fn from(WebhookView { webhook, state, sender, attempts }: WebhookView) -> WebhookAnswer {
        WebhookAnswer {
            cursor: cursor_text(&webhook),
            feed: webhook.feed.is_some(),
            concerns: webhook.feed.map(|it| it.concerns).unwrap_or_default(),
            id: webhook.id,
            url: webhook.url,
            topics: webhook.topics,
            received: webhook.received,
            created_ms: webhook.created_ms,
            delivered_ms: state.delivered_ms,
            failures: state.failures,
            problem: state.problem,
            node: sender,
            attempts,
        }
    }
}
