//! The JSON of a response, for callers that need the fields which the client's types lack.

use std::cell::RefCell;

use serde_json::Value;

use crate::ClientError;

tokio::task_local! {
    static LAST_BODY: RefCell<Vec<u8>>;
}

/// Awaits a call of the [`Client`](crate::Client), and also returns the node's response as JSON,
/// with all its fields. A call that makes several requests yields the last response, and a call
/// without a JSON response yields `null`.
///
/// # Errors
/// Those of the call.
pub async fn with_json<T>(
    call: impl Future<Output = Result<T, ClientError>>,
) -> Result<(T, Value), ClientError> {
    let observed = async {
        let typed = call.await?;
        Ok((typed, serde_json::from_slice(&LAST_BODY.with(RefCell::take)).unwrap_or_default()))
    };
    LAST_BODY.scope(RefCell::default(), observed).await
}

/// Retains a response body, if the caller is within [`with_json`].
pub(crate) fn observe(body: &[u8]) {
    let _ = LAST_BODY.try_with(|it| it.replace(body.to_vec()));
}
