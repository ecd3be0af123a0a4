//! Chunked upload and download of files that belong to records.

use precinto_protocol::hash::Hash;
use reqwest::Method;

use crate::{
    client::{Client, check_status, fetch_json},
    error::ClientError,
    types::{FileAnswer, UploadsAnswer},
};

/// Size of a chunk, in bytes. The last chunk of a file holds the remainder.
pub const CHUNK_BYTES: usize = 256 * 1024;

impl Client {
    /// Returns the upload progress of a file, including the index of the next chunk to send.
    ///
    /// # Errors
    /// `unknown-file` if the node has no part of the file.
    pub async fn file(&self, digest: &Hash) -> Result<FileAnswer, ClientError> {
        self.get(&["v1", "files", &digest.to_hex()], &()).await
    }

    /// Uploads one chunk of a file that belongs to a record of the node's member. `bytes` is the
    /// size of the whole file. Send chunks in order. Repeating a stored chunk has no effect.
    ///
    /// # Errors
    /// `wrong-chunk`; `wrong-digest` after the last chunk if the file does not match `digest`,
    /// which discards the file.
    pub async fn add_chunk(
        &self,
        digest: &Hash,
        bytes: u64,
        index: u32,
        content: Vec<u8>,
    ) -> Result<FileAnswer, ClientError> {
        let path = ["v1", "files", &digest.to_hex(), &index.to_string()];
        let request = self.request(Method::PUT, &path).query(&[("bytes", bytes)]).body(content);
        fetch_json(request).await
    }

    /// Lists the uploads that no record or table refers to. Needs the role `admin`.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn uploads(&self, cursor: Option<&str>) -> Result<UploadsAnswer, ClientError> {
        self.get(&["v1", "uploads"], &[("cursor", cursor)]).await
    }

    /// Erases an upload that no record or table refers to. Needs the role `admin`.
    ///
    /// # Errors
    /// `unknown-file` for any other file.
    pub async fn remove_upload(&self, digest: &Hash) -> Result<(), ClientError> {
        let response =
            self.request(Method::DELETE, &["v1", "uploads", &digest.to_hex()]).send().await?;
        check_status(response).await.map(drop)
    }

    /// Downloads one chunk of a file that is attached to a record. `member` is the record's owner.
    /// Request the chunks in order, and check the whole file against its digest.
    ///
    /// # Errors
    /// `unknown-file`; `file-not-here` if the owner's node does not deliver the file, which may be
    /// temporary.
    pub async fn chunk(
        &self,
        record_type: &str,
        id: &str,
        member: &str,
        (digest, index): (&Hash, u32),
    ) -> Result<Vec<u8>, ClientError> {
        let digest = digest.to_hex();
        let index = index.to_string();
        let path = ["v1", "records", record_type, id, "files", &digest, &index];
        let request = self.request(Method::GET, &path).query(&[("member", member)]);
        Ok(check_status(request.send().await?).await?.bytes().await?.into())
    }
}
