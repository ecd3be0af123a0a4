//! The ledger itself, to be executed again.

use precinto_protocol::{block::BlockRange, cbor, genesis::Genesis, hash::Hash};
use reqwest::{Method, RequestBuilder};

use crate::{
    client::{Client, accepted},
    error::ClientError,
};

/// The longest answer that is read, in bytes: twice what a node sends.
const MAX_ANSWER: usize = 8 * 1024 * 1024;

/// Whole ledgers are the business of accounts with the role `auditor`. Nothing that comes back is
/// checked: modules have their hash to be checked by, blocks their signatures.
impl Client {
    /// The channel's genesis, as the node has it.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn genesis(&self) -> Result<Genesis, ClientError> {
        let body = read(self.request(Method::GET, &["v1", "ledger", "genesis"])).await?;
        decode(&body)
    }

    /// The contract module with this SHA-256.
    ///
    /// # Errors
    /// `unknown-module` if the node does not have it.
    pub async fn module(&self, hash: &Hash) -> Result<Vec<u8>, ClientError> {
        read(self.request(Method::GET, &["v1", "ledger", "modules", &hash.to_hex()])).await
    }

    /// Whole blocks from height `from` (at least 1) on, up to 4 MiB: go on after the last one.
    ///
    /// # Errors
    /// `history-not-held` if the node came by a snapshot and has only newer ones.
    pub async fn whole_blocks(&self, from: u64) -> Result<BlockRange, ClientError> {
        let request = self.request(Method::GET, &["v1", "ledger", "blocks"]);
        decode(&read(request.query(&[("from", from)])).await?)
    }
}

async fn read(request: RequestBuilder) -> Result<Vec<u8>, ClientError> {
    let mut response = accepted(request.send().await?).await?;
    let mut body = Vec::new();
    while let Some(chunk) = response.chunk().await? {
        if body.len() + chunk.len() > MAX_ANSWER {
            return Err(unexpected(format!("the body exceeds {MAX_ANSWER} bytes")));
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

fn unexpected(reason: String) -> ClientError {
    ClientError::Unexpected { status: 200, reason }
}
