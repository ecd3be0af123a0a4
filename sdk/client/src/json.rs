//! The JSON of a response, for callers that need the fields which the client's types lack.

use std::cell::RefCell;

use serde_json::Value;

use crate::ClientError;

tokio::task_local! {
    static LAST_BODY: RefCell<Vec<u8>>;
}

/// Awaits a [`Client`](crate::Client) method, and returns its result together with the node's
/// complete JSON response. If the method makes several requests, the JSON is the last response. If
/// it receives no JSON, the value is `null`.
///
/// # Errors
/// Any error that `call` returns.
pub async fn with_json<T>(
    call: impl Future<Output = Result<T, ClientError>>,
) -> Result<(T, Value), ClientError> {
    let call_and_read_body = async {
        let result = call.await?;
        Ok((result, serde_json::from_slice(&LAST_BODY.with(RefCell::take)).unwrap_or_default()))
    };
    LAST_BODY.scope(RefCell::default(), call_and_read_body).await
}

/// Retains a response body, if the caller is within [`with_json`].
pub(crate) fn capture_body(body: &[u8]) {
    let _ = LAST_BODY.try_with(|last_body| last_body.replace(body.to_vec()));
}
