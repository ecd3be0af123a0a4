//! Trade documents that are presented at a border, such as certificates of origin and ATA carnets.

use std::time::Duration;

use precinto_protocol::hash::Hash;
use serde::Serialize;

use crate::{
    client::{Client, Consistency},
    error::ClientError,
    types::{
        DetailedDocument, DocumentAnswer, DocumentFilter, DocumentsAnswer, IssueRequest,
        MovementRequest, TransactionAnswer, TransferRequest,
    },
};

/// A document is identified by the SHA-256 of its file. The file itself is never sent.
impl Client {
    /// Returns the ledger's entry for a document as of `at`: a date (the end of that day), an RFC
    /// 3339 time or Unix time in milliseconds. The default is now.
    ///
    /// # Errors
    /// `unknown-document` if no member has issued it.
    pub async fn document(
        &self,
        document: Hash,
        at: Option<&str>,
        consistency: Consistency,
    ) -> Result<DocumentAnswer, ClientError> {
        Ok(self.detailed_document(document, at, consistency).await?.document)
    }

    /// Like [`Client::document`], but also returns the movements of a carnet and any change of
    /// status after `at`.
    ///
    /// # Errors
    /// `unknown-document` if no member has issued it.
    pub async fn detailed_document(
        &self,
        document: Hash,
        at: Option<&str>,
        consistency: Consistency,
    ) -> Result<DetailedDocument, ClientError> {
        #[derive(Serialize)]
        struct Query<'a> {
            #[serde(skip_serializing_if = "Option::is_none")]
            at: Option<&'a str>,
            consistency: Consistency,
        }
        self.get(&["v1", "documents", &document.to_hex()], &Query { at, consistency }).await
    }

    /// Returns a page of documents. `cursor` is `next` of the previous page. A short or empty page
    /// does not mark the end.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn documents(
        &self,
        filter: &DocumentFilter,
        cursor: Option<&str>,
    ) -> Result<DocumentsAnswer, ClientError> {
        #[derive(Serialize)]
        struct Query<'a> {
            #[serde(flatten)]
            filter: &'a DocumentFilter,
            #[serde(skip_serializing_if = "Option::is_none")]
            cursor: Option<&'a str>,
        }
        self.get(&["v1", "documents"], &Query { filter, cursor }).await
    }

    /// Issues a document in the name of the node's member. Needs the role `officer`, like all
    /// changes to documents.
    ///
    /// # Errors
    /// `document-exists`; `title-outstanding` if the title of the replaced document has not been
    /// surrendered.
    pub async fn issue_document(
        &self,
        request: &IssueRequest,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        self.write(&["v1", "documents"], wait, request).await
    }

    /// Permanently revokes a document of the node's member. `reason` is `error`, `request`,
    /// `fraud`, `lost` or `order`. With `error` or `fraud`, the document was never valid. These two
    /// reasons may also follow a replacement, a surrender or another reason.
    ///
    /// # Errors
    /// `unknown-document`, `not-the-issuer`, `document-revoked`.
    pub async fn revoke_document(
        &self,
        document: Hash,
        reason: &str,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        let path = ["v1", "documents", &document.to_hex(), "revoke"];
        self.write(&path, wait, &serde_json::json!({ "reason": reason })).await
    }

    /// Transfers a document's title with the signatures of both holders, or surrenders the title to
    /// its issuer.
    ///
    /// # Errors
    /// `not-the-holder`, `hand-over-not-accepted`; `stale-transfer` if the title was transferred in
    /// the meantime.
    pub async fn transfer_document(
        &self,
        document: Hash,
        request: &TransferRequest,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        self.write(&["v1", "documents", &document.to_hex(), "transfer"], wait, request).await
    }

    /// Records that goods under an ATA carnet crossed the border of the node's member.
    ///
    /// # Errors
    /// Each kind of impossible movement has its own code, such as `import-before-export`.
    pub async fn move_goods(
        &self,
        carnet: Hash,
        request: &MovementRequest,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        self.write(&["v1", "documents", &carnet.to_hex(), "movements"], wait, request).await
    }

    /// Like [`Client::move_goods`], but also records the carnet's voucher number. The number is
    /// required if an earlier crossing has the same kind, day and goods.
    ///
    /// # Errors
    /// `movement-repeated` if the voucher is already recorded; `contract-outdated`.
    pub async fn move_goods_with_voucher(
        &self,
        carnet: Hash,
        request: &MovementRequest,
        voucher: u32,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        let mut body = serde_json::json!(request);
        body["voucher"] = voucher.into();
        self.write(&["v1", "documents", &carnet.to_hex(), "movements"], wait, &body).await
    }

    /// Cancels a movement that the node's member recorded. `number` is its position among the
    /// carnet's movements, not its voucher number.
    ///
    /// # Errors
    /// `unknown-movement`, `movement-not-cancellable`, `contract-outdated`.
    pub async fn cancel_movement(
        &self,
        carnet: Hash,
        number: u64,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        let path = ["v1", "documents", &carnet.to_hex(), "cancel-movement"];
        self.write(&path, wait, &serde_json::json!({ "number": number })).await
    }
}
