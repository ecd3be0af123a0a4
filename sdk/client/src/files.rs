//! Files that belong to records, chunk by chunk.

use precinto_protocol::hash::Hash;
use reqwest::Method;

use crate::{
    client::{Client, accepted, answer},
    error::ClientError,
    types::{FileAnswer, UploadsAnswer},
};

/// Content of a chunk, in bytes; the last one of a file has what is left.
pub const CHUNK_BYTES: usize = 256 * 1024;

impl Client {
    /// What the node has of a file: where to go on sending it.
    ///
    /// # Errors
    /// `unknown-file` if it has nothing of it.
    pub async fn file(&self, digest: &Hash) -> Result<FileAnswer, ClientError> {
        self.get(&["v1", "files", &digest.to_hex()], &()).await
    }

    /// Sends a chunk of a file of `bytes` bytes that belongs to a record of the node's member. They go in order; one that is
    /// there already changes nothing.
    ///
    /// # Errors
    /// `wrong-chunk`; `wrong-digest` after the last one, if the file is another: nothing is kept of it.
    pub async fn add_chunk(
        &self,
        digest: &Hash,
        bytes: u64,
        index: u32,
        content: Vec<u8>,
    ) -> Result<FileAnswer, ClientError> {
        let path = ["v1", "files", &digest.to_hex(), &index.to_string()];
        let request = self.request(Method::PUT, &path).query(&[("bytes", bytes)]).body(content);
        answer(request).await
    }

    /// Lists the uploads that no record or table names. Needs the role `admin`.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn uploads(&self, cursor: Option<&str>) -> Result<UploadsAnswer, ClientError> {
        self.get(&["v1", "uploads"], &[("cursor", cursor)]).await
    }

    /// Erases such an upload. Needs the role `admin`.
    ///
    /// # Errors
    /// `unknown-file` for any other file.
    pub async fn remove_upload(&self, digest: &Hash) -> Result<(), ClientError> {
        let response =
            self.request(Method::DELETE, &["v1", "uploads", &digest.to_hex()]).send().await?;
        accepted(response).await.map(drop)
    }

    /// A chunk of a file that a record of `member` lists. Ask for them in order, and check the whole file against its
    /// digest.
    ///
    /// # Errors
    /// `unknown-file`; `file-not-here` if its owner's node does not give it, which may pass.
    pub async fn chunk(
        &self,
        record_type: &str,
        id: &str,
        member: &str,
        (digest, index): (&Hash, u32),
    ) -> Result<Vec<u8>, ClientError> {
        let (digest, index) = (digest.to_hex(), index.to_string());
        let path = ["v1", "records", record_type, id, "files", &digest, &index];
        let request = self.request(Method::GET, &path).query(&[("member", member)]);
        Ok(accepted(request.send().await?).await?.bytes().await?.into())
    }
}
