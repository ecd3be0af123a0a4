//! The request id, which links a response to its log lines and its entry in the audit trail.

use axum::http::{HeaderName, HeaderValue};
use precinto_member::accounts::random_bytes;

/// The header that carries the id in every response.
pub(crate) const X_REQUEST_ID: HeaderName = HeaderName::from_static("x-request-id");

/// 64 random bits in hexadecimal. An id that the client sends is ignored, because a client could
/// send the id of another request.
#[derive(Clone)]
pub(crate) struct RequestId(pub(crate) String);

impl RequestId {
    /// A new id.
    pub(crate) fn new() -> RequestId {
        RequestId(hex::encode(random_bytes::<8>()))
    }

    /// Returns the id as a header value.
    pub(crate) fn header(&self) -> HeaderValue {
        HeaderValue::from_str(&self.0).expect("hexadecimal text is a valid header value")
    }
}
