//! Writes that the node signs: each has an idempotency key, and is repeated if its outcome is
//! unknown.

use std::time::{Duration, Instant};

use reqwest::{Method, RequestBuilder};
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use crate::{
    client::{Client, fetch_json_with_retries, wait_params},
    error::{ClientError, Retry},
};

/// Maximum number of retries of a write with an unknown outcome.
const MAX_RETRIES: usize = 5;

/// Timeout of the request that checks how long the node remembers idempotency keys.
const PROBE_TIMEOUT: Duration = Duration::from_secs(5);

/// Longest pause before a retry.
const LONGEST_PAUSE: Duration = Duration::from_secs(5);

impl Client {
    /// Posts a write that the node signs.
    pub(crate) async fn write<T: DeserializeOwned>(
        &self,
        path: &[&str],
        wait: Option<Duration>,
        body: &impl Serialize,
    ) -> Result<T, ClientError> {
        self.send_write(self.request(Method::POST, path).query(&wait_params(wait)).json(body)).await
    }

    /// Sends a write that the node signs, and retries if its outcome is unknown. If the outcome
    /// stays unknown, returns the first attempt's error.
    pub(crate) async fn send_write<T: DeserializeOwned>(
        &self,
        request: RequestBuilder,
    ) -> Result<T, ClientError> {
        let mut key = [0; 16];
        // If no random key is available, send none: a predictable key could collide with another
        // write's.
        let (Ok(()), Some(retry_request)) = (getrandom::fill(&mut key), request.try_clone()) else {
            return fetch_json_with_retries(request).await;
        };
        let [request, retry_request] = [request, retry_request]
            .map(|builder| builder.header("idempotency-key", hex::encode(key)));
        let started = Instant::now();
        let first_error = match fetch_json_with_retries(request).await {
            Err(error) => error,
            result => return result,
        };
        let Some(pause) = retry_pause(&first_error) else { return Err(first_error) };
        for attempt in
            std::iter::repeat_with(|| retry_request.try_clone()).take(MAX_RETRIES).flatten()
        {
            tokio::time::sleep(pause.min(LONGEST_PAUSE)).await;
            // Retry only while the node still remembers the idempotency key. After that, the node
            // could execute the write twice.
            match self.key_retention().await {
                Ok(retention) if retention > started.elapsed() => {}
                Err(error) if error.retryable() => continue,
                _ => break,
            }
            match fetch_json_with_retries(attempt).await {
                Err(error) if error.retryable() => {}
                // Stop and return the first error: an authentication or permission error does not
                // reveal the outcome of the first attempt.
                Err(ClientError::Problem(problem)) if matches!(problem.status, 401 | 403) => break,
                result => return result,
            }
        }
        Err(first_error)
    }

    /// Returns the period for which the node retains idempotency keys. Fails at a node of an
    /// earlier release, which ignores the keys.
    async fn key_retention(&self) -> Result<Duration, ClientError> {
        #[derive(Deserialize)]
        struct KeyRetention {
            remembered_ms: u64,
        }
        let request = self.request(Method::GET, &["v1", "idempotency"]).timeout(PROBE_TIMEOUT);
        // Decode the response here instead of using `fetch_json`. That function saves each response
        // for `with_json`, which could then return this probe's response as the response to the
        // write.
        let retention: KeyRetention =
            crate::client::check_status(request.send().await?).await?.json().await?;
        Ok(Duration::from_millis(retention.remembered_ms))
    }
}

/// Returns how long to wait before retrying a write whose outcome is unknown. Returns `None` for
/// any other error.
fn retry_pause(error: &ClientError) -> Option<Duration> {
    match (error, error.retry()) {
        (ClientError::Problem(problem), _) if !problem.retryable => None,
        // `AskFirst` means that the write might have been executed.
        (_, Retry::AskFirst(pause)) => Some(pause),
        _ => None,
    }
}
