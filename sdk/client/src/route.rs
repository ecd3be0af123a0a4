//! Generic requests, with types that the caller supplies. They let the CLI call a route without
//! adding to this crate's public API.

use reqwest::Method;
use serde::{Serialize, de::DeserializeOwned};

use crate::{
    client::{Client, fetch_json_with_retries},
    error::ClientError,
};

/// The kind of a request, which determines its HTTP method and its retries.
#[doc(hidden)]
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum Request<'a, B = ()> {
    /// A query without a body.
    Get,
    /// A query with a body, or a change that is local to the node. It is retried only after
    /// `overloaded`.
    Post(&'a B),
    /// A write that the node signs. It has an idempotency key, and is also repeated after a lost
    /// response.
    Signed(&'a B),
}

impl Client {
    /// Sends a request and decodes the JSON response. `path` lists the segments of the URL's path.
    ///
    /// # Errors
    /// `node-outdated` if the node lacks the route; see [`ClientError`].
    #[doc(hidden)]
    pub async fn call<B: Serialize, T: DeserializeOwned>(
        &self,
        request: Request<'_, B>,
        path: &[&str],
        query: &(impl Serialize + ?Sized),
    ) -> Result<T, ClientError> {
        let build_request = |method| self.request(method, path).query(query);
        let response = match request {
            Request::Get => self.get(path, query).await,
            Request::Post(body) => {
                fetch_json_with_retries(build_request(Method::POST).json(body)).await
            }
            Request::Signed(body) => self.send_write(build_request(Method::POST).json(body)).await,
        };
        response.map_err(ClientError::map_unknown_path_to_outdated)
    }
}
