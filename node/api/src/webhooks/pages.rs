//! Delivery of the feed to a webhook. The cursor is not stored, because a restart of the node
//! invalidates all feed cursors.

use std::time::Duration;

use precinto_member::{
    accounts::random_bytes,
    audit::{Act, Kind, Trail},
    clock::now_ms,
    notices::selection::ConcernFilter,
};
use precinto_protocol::identity::Role;
use serde_json::json;
use tokio::{sync::watch, time::sleep};

use super::{
    delivery::{Delivery, Gone},
    receiver::Message,
};
use crate::{
    error::ApiError,
    feed::{FeedPage, Selection, StateFeed},
    http::{incomplete::header_value, limits::MAX_WAIT},
};

/// Maximum items in one delivery, which keeps a delivery under 1 MiB.
const MAX_DELIVERY_ITEMS: usize = 500;

/// Pause after the node could not read a page.
const RETRY_AFTER: Duration = Duration::from_secs(2);

impl Delivery {
    /// Posts each page of the feed. If nothing changes for [`MAX_WAIT`], posts an empty page.
    /// Returns when `heights` closes, which means that the node has stopped.
    pub(super) async fn post_pages(
        &self,
        feed: &StateFeed,
        trail: &Trail,
        heights: watch::Receiver<u64>,
    ) -> Result<(), Gone> {
        let mut cursor = None;
        // This tests only that `heights` is still open, not that the height has changed.
        while heights.has_changed().is_ok() {
            let delivery_id = format!("feed-{}", hex::encode(random_bytes::<16>()));
            match self.read_page(feed, trail, cursor.as_deref(), &delivery_id).await {
                Ok(page) => {
                    let mut message = Message::new(delivery_id, &page);
                    message.may_lack = header_value(&page.omissions);
                    self.send(&message).await?;
                    cursor = Some(page.next);
                }
                Err(error) => {
                    self.progress.record_failure(error.problem().detail);
                    sleep(RETRY_AFTER).await;
                }
            }
        }
        Ok(())
    }

    /// Reads a page. Unless the page is empty, records the read in the audit trail with the admin
    /// role, which is the role that adds webhooks.
    async fn read_page(
        &self,
        feed: &StateFeed,
        trail: &Trail,
        cursor: Option<&str>,
        delivery_id: &str,
    ) -> Result<FeedPage, ApiError> {
        let types = &self.webhook.topics;
        let options = self.webhook.feed.as_ref();
        let purpose = options.and_then(|it| it.purpose.as_deref());
        let parsed_purpose = purpose.map(str::parse).transpose();
        let parsed_purpose = parsed_purpose.map_err(|error| ApiError::field("purpose", error))?;
        let concerns = ConcernFilter::new(options.map_or(&[][..], |it| &it.concerns));
        let concerns = concerns.map_err(|rule| ApiError::field("concerns", rule))?;
        let selection = Selection::new(types, parsed_purpose, concerns, vec![Role::Admin]);
        let selection = selection.map_err(|rule| ApiError::field("topics", rule))?;
        let page = feed.page(&selection, cursor, MAX_DELIVERY_ITEMS, MAX_WAIT).await?;
        if !page.items.is_empty() {
            trail.record(Act {
                time_ms: now_ms(),
                request: delivery_id.into(),
                kind: Kind::Read,
                account: format!("webhook {}", self.webhook.id),
                roles: [Role::Admin].into(),
                route: "GET /v1/feed".into(),
                asked: json!({ "types": types.join(","), "purpose": purpose }),
                height: Some(page.as_of.height),
                epoch: Some(page.epoch).filter(|it| *it > 0),
                results: Some(page.items.len() as u64),
            })?;
        }
        Ok(page)
    }
}
