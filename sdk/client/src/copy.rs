//! Download of the ledger's genesis, modules and blocks, for re-execution.

use precinto_protocol::{block::BlockRange, cbor, genesis::Genesis, hash::Hash};
use reqwest::{Method, RequestBuilder};

use crate::{
    client::{Client, check_status},
    error::ClientError,
};

/// Maximum size of a response body, in bytes: twice the size that a node sends.
const MAX_RESPONSE_BYTES: usize = 8 * 1024 * 1024;

/// These methods need the role `auditor`. They do not verify the downloaded data: the caller can
/// check modules by their hash, and blocks by their signatures.
impl Client {
    /// Returns the channel's genesis, as stored at the node.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn genesis(&self) -> Result<Genesis, ClientError> {
        let body = fetch_body(self.request(Method::GET, &["v1", "ledger", "genesis"])).await?;
        decode(&body)
    }

    /// Returns the contract module with this SHA-256.
    ///
    /// # Errors
    /// `unknown-module` if the node does not have it.
    pub async fn module(&self, hash: &Hash) -> Result<Vec<u8>, ClientError> {
        fetch_body(self.request(Method::GET, &["v1", "ledger", "modules", &hash.to_hex()])).await
    }

    /// Returns up to 4 MiB of complete blocks, starting at height `from` (at least 1). To get more,
    /// call again with the height after the last returned block.
    ///
    /// # Errors
    /// `history-not-held` if the node started from a snapshot and holds only newer blocks.
    pub async fn whole_blocks(&self, from: u64) -> Result<BlockRange, ClientError> {
        let request = self.request(Method::GET, &["v1", "ledger", "blocks"]);
        decode(&fetch_body(request.query(&[("from", from)])).await?)
    }
}

async fn fetch_body(request: RequestBuilder) -> Result<Vec<u8>, ClientError> {
    let mut response = check_status(request.send().await?).await?;
    let mut body = Vec::new();
    while let Some(chunk) = response.chunk().await? {
        if body.len() + chunk.len() > MAX_RESPONSE_BYTES {
            return Err(unexpected(format!("the body exceeds {MAX_RESPONSE_BYTES} bytes")));
        }
        body.extend_from_slice(&chunk);
    }
    Ok(body)
}

fn decode<T>(body: &[u8]) -> Result<T, ClientError>
where
    T: for<'b> minicbor::Decode<'b, ()> + minicbor::Encode<()>,
{
    cbor::decode(body).map_err(|error| unexpected(error.to_string()))
}

/// Returns the error for a successful response whose body cannot be used.
fn unexpected(reason: String) -> ClientError {
    ClientError::Unexpected { status: 200, reason }
}
