//! Writes that the node signs: each has an idempotency key, and is repeated if its outcome is
//! unknown.

use std::time::{Duration, Instant};

use reqwest::{Method, RequestBuilder};
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use crate::{
    client::{Client, answer_with_retries, wait_params},
    error::{ClientError, Retry},
};

/// Maximum number of retries of a write with an unknown outcome.
const REPETITIONS: usize = 5;

/// Timeout of the request that checks how long the node remembers idempotency keys.
const PROBE_TIMEOUT: Duration = Duration::from_secs(5);

/// Longest pause before a repetition.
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

    /// Sends a write that the node signs. If no repetition determines the outcome, the error is
    /// that of the first attempt.
    pub(crate) async fn send_write<T: DeserializeOwned>(
        &self,
        request: RequestBuilder,
    ) -> Result<T, ClientError> {
        let mut key = [0; 16];
        // Without randomness, a key could be that of another write.
        let (Ok(()), Some(copy)) = (getrandom::fill(&mut key), request.try_clone()) else {
            return answer_with_retries(request).await;
        };
        let [request, copy] =
            [request, copy].map(|it| it.header("idempotency-key", hex::encode(key)));
        let started = Instant::now();
        let first = match answer_with_retries(request).await {
            Err(error) => error,
            done => return done,
        };
        let Some(pause) = pause_after(&first) else { return Err(first) };
        for attempt in std::iter::repeat_with(|| copy.try_clone()).take(REPETITIONS).flatten() {
            tokio::time::sleep(pause.min(LONGEST_PAUSE)).await;
            match self.remembered().await {
                Ok(period) if period > started.elapsed() => {}
                Err(error) if error.retryable() => continue,
                _ => break,
            }
            match answer_with_retries(attempt).await {
                Err(error) if error.retryable() => {}
                // The refusal of the account says nothing about the first attempt.
                Err(ClientError::Problem(it)) if matches!(it.status, 401 | 403) => break,
                done => return done,
            }
        }
        Err(first)
    }

    /// Returns the period for which the node remembers keys. Fails at an earlier release, which
    /// ignores them.
    async fn remembered(&self) -> Result<Duration, ClientError> {
        #[derive(Deserialize)]
        struct Period {
            remembered_ms: u64,
        }
        let request = self.request(Method::GET, &["v1", "idempotency"]).timeout(PROBE_TIMEOUT);
        // Not `answer`, which would report this response to the caller's `with_json`.
        let period: Period = crate::client::accepted(request.send().await?).await?.json().await?;
        Ok(Duration::from_millis(period.remembered_ms))
    }
}

/// Returns the pause before the repetition of a write that may have taken effect.
fn pause_after(error: &ClientError) -> Option<Duration> {
    match (error, error.retry()) {
        (ClientError::Problem(problem), _) if !problem.retryable => None,
        (_, Retry::AskFirst(pause)) => Some(pause),
        _ => None,
    }
}
