//! Webhooks of a node.

use reqwest::Method;
use serde::Serialize;

use crate::{
    client::{Client, accepted},
    error::ClientError,
    types::{NewWebhook, WebhookFilter, WebhookSecret, WebhooksAnswer},
};

/// Webhooks are the business of accounts with the role `admin`.
impl Client {
    /// Lets the node post events that pass `filter` to `url`, from a cursor on (the next block without one). The secret that
    /// deliveries are signed with is in the answer, and nowhere else.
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
        struct Form<'a> {
            url: &'a str,
            #[serde(flatten)]
            filter: &'a WebhookFilter,
            #[serde(skip_serializing_if = "Option::is_none")]
            from: Option<&'a str>,
        }
        self.post(&["v1", "webhooks"], &Form { url, filter, from }).await
    }

    /// Lets the node post the pages of its feed of current state to `url`. Empty `types` stand for all.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn add_feed_webhook(
        &self,
        url: &str,
        types: &[String],
        purpose: Option<&str>,
    ) -> Result<NewWebhook, ClientError> {
        let form =
            serde_json::json!({ "url": url, "feed": true, "topics": types, "purpose": purpose });
        self.post(&["v1", "webhooks"], &form).await
    }

    /// All webhooks of the node, and how their deliveries fare.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn webhooks(&self) -> Result<WebhooksAnswer, ClientError> {
        self.get(&["v1", "webhooks"], &()).await
    }

    /// Rotates the secret of a webhook. The replaced secret also signs for `overlap_hours`, by default 24.
    ///
    /// # Errors
    /// `unknown-webhook`, `invalid-field`.
    pub async fn rotate_webhook_secret(
        &self,
        id: &str,
        overlap_hours: Option<u32>,
    ) -> Result<WebhookSecret, ClientError> {
        let form = serde_json::json!({ "overlap_hours": overlap_hours });
        self.post(&["v1", "webhooks", id, "secret"], &form).await
    }

    /// Removes a webhook.
    ///
    /// # Errors
    /// `unknown-webhook` if there is none of this id.
    pub async fn remove_webhook(&self, id: &str) -> Result<(), ClientError> {
        let response = self.request(Method::DELETE, &["v1", "webhooks", id]).send().await?;
        accepted(response).await.map(drop)
    }
}
