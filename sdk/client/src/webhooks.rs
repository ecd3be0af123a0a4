//! Webhooks of a node.

use reqwest::Method;
use serde::Serialize;

use crate::{
    client::{Client, check_status},
    error::ClientError,
    types::{NewWebhook, WebhookFilter, WebhookSecret, WebhooksAnswer},
};

/// Managing webhooks needs the role `admin`.
impl Client {
    /// Adds a webhook that posts the events matching `filter` to `url`, starting at the cursor
    /// `from` (default: the next block). Only this response contains the secret with which the node
    /// signs deliveries.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn add_webhook(
        &self,
        url: &str,
        filter: &WebhookFilter,
        from: Option<&str>,
    ) -> Result<NewWebhook, ClientError> {
        #[derive(Serialize)]
        struct RequestBody<'a> {
            url: &'a str,
            #[serde(flatten)]
            filter: &'a WebhookFilter,
            #[serde(skip_serializing_if = "Option::is_none")]
            from: Option<&'a str>,
        }
        self.post(&["v1", "webhooks"], &RequestBody { url, filter, from }).await
    }

    /// Adds a webhook that posts the feed to `url`, page by page. The feed holds the current state
    /// of each authorization and record that changed. Empty `types` means all types.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn add_feed_webhook(
        &self,
        url: &str,
        types: &[String],
        purpose: Option<&str>,
    ) -> Result<NewWebhook, ClientError> {
        let body =
            serde_json::json!({ "url": url, "feed": true, "topics": types, "purpose": purpose });
        self.post(&["v1", "webhooks"], &body).await
    }

    /// Returns all webhooks of the node, with their delivery status.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn webhooks(&self) -> Result<WebhooksAnswer, ClientError> {
        self.get(&["v1", "webhooks"], &()).await
    }

    /// Rotates the secret of a webhook. For `overlap_hours` (default: 24), the node signs with both
    /// the old and the new secret.
    ///
    /// # Errors
    /// `unknown-webhook`, `invalid-field`.
    pub async fn rotate_webhook_secret(
        &self,
        id: &str,
        overlap_hours: Option<u32>,
    ) -> Result<WebhookSecret, ClientError> {
        let body = serde_json::json!({ "overlap_hours": overlap_hours });
        self.post(&["v1", "webhooks", id, "secret"], &body).await
    }

    /// Removes a webhook.
    ///
    /// # Errors
    /// `unknown-webhook` if no webhook has this id.
    pub async fn remove_webhook(&self, id: &str) -> Result<(), ClientError> {
        let response = self.request(Method::DELETE, &["v1", "webhooks", id]).send().await?;
        check_status(response).await.map(drop)
    }
}
