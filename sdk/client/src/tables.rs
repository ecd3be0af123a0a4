//! Reference tables.

use std::time::Duration;

use precinto_protocol::hash::{Hash, sha256};
use reqwest::Method;
use serde::Serialize;

use crate::{
    CHUNK_BYTES,
    client::{Client, check_status},
    error::ClientError,
    types::{
        PublishRequest, TableReceivers, TableVersion, TableVersionsAnswer, TablesAnswer,
        TransactionAnswer,
    },
};

/// In these methods, `owner` is a member's id, or the text `"common"` for a *common table*: one
/// that all members own together.
impl Client {
    /// Publishes a version of a table. The member's own tables need the role `officer`. Common
    /// tables need the role `supervisor`, and the endorsements that the method's policy requires.
    /// Upload the file first with [`Client::add_chunk`]. The node then shares it with the members
    /// that [`Client::table_receivers`] returns.
    ///
    /// # Errors
    /// `already-published`; `kind-differs` if the kind differs from that of earlier versions.
    pub async fn publish_table(
        &self,
        request: &PublishRequest,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        self.write(&["v1", "tables"], wait, request).await
    }

    /// Returns the members that receive this file when the node's member publishes it as a table.
    /// Set `common` for a table that belongs to all members.
    ///
    /// # Errors
    /// `unknown-path` from a node of an earlier release.
    pub async fn table_receivers(
        &self,
        digest: &Hash,
        common: bool,
    ) -> Result<TableReceivers, ClientError> {
        self.get(&["v1", "table-files", &digest.to_hex(), "receivers"], &[("common", common)]).await
    }

    /// Withdraws a version that was published by mistake, so that the previous version applies
    /// again. Needs the same roles as [`Client::publish_table`].
    ///
    /// # Errors
    /// `unknown-version`, `already-withdrawn`.
    pub async fn withdraw_table(
        &self,
        name: &str,
        number: u64,
        reason: &str,
        common: bool,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        #[derive(Serialize)]
        struct RequestBody<'a> {
            name: &'a str,
            number: u64,
            reason: &'a str,
            common: bool,
        }
        let body = RequestBody { name, number, reason, common };
        self.write(&["v1", "tables", "withdraw"], wait, &body).await
    }

    /// Returns the version of a table in force on `day` (default: today), as recorded at the time
    /// `known` (default: now).
    ///
    /// # Errors
    /// `unknown-table` if there is none.
    pub async fn table_in_force(
        &self,
        owner: &str,
        name: &str,
        day: Option<&str>,
        known: Option<&str>,
    ) -> Result<TableVersion, ClientError> {
        self.get(&["v1", "tables", owner, name], &[("day", day), ("known", known)]).await
    }

    /// Downloads the file of a published version of a table, and checks the file against `digest`.
    ///
    /// # Errors
    /// `unknown-table` if no version has this digest; `file-not-here` if the node cannot get the
    /// file from any peer that it may query.
    pub async fn table_file(
        &self,
        owner: &str,
        name: &str,
        digest: &Hash,
    ) -> Result<Vec<u8>, ClientError> {
        let digest_hex = digest.to_hex();
        let mut file = Vec::new();
        for index in 0_u32.. {
            let path = ["v1", "tables", owner, name, "files", &digest_hex, &index.to_string()];
            let request = self.request(Method::GET, &path);
            let chunk = check_status(request.send().await?).await?.bytes().await?;
            file.extend_from_slice(&chunk);
            if chunk.len() < CHUNK_BYTES {
                break;
            }
        }
        match sha256(&[&file]) == *digest {
            true => Ok(file),
            false => {
                let reason = format!("the downloaded file does not match the digest {digest}");
                Err(ClientError::Unexpected { status: 200, reason })
            }
        }
    }

    /// Returns a page of a table's versions. `cursor` is `next` of the previous page.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn table_versions(
        &self,
        owner: &str,
        name: &str,
        cursor: Option<&str>,
    ) -> Result<TableVersionsAnswer, ClientError> {
        self.get(&["v1", "tables", owner, name, "versions"], &[("cursor", cursor)]).await
    }

    /// Returns a page of the list of all tables: each member's own tables, and the common tables.
    /// `cursor` is `next` of the previous page.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn tables(&self, cursor: Option<&str>) -> Result<TablesAnswer, ClientError> {
        self.get(&["v1", "tables"], &[("cursor", cursor)]).await
    }
}
