//! Proofs about the ledger's Merkle log in standard formats (COSE receipts, C2SP), and evidence of
//! misconduct by nodes.

use precinto_protocol::{hash::Hash, transaction::TransactionId};
use reqwest::Method;

use crate::{
    client::{Client, check_status},
    error::ClientError,
    types::EvidenceAnswer,
};

impl Client {
    /// Returns the statement of a committed transaction with the node's receipt: an encoded
    /// [`TransparentStatement`](precinto_protocol::receipt::TransparentStatement).
    ///
    /// # Errors
    /// `no-checkpoint` until the node's checkpoint covers the transaction; `not-committed`,
    /// `history-not-held`.
    pub async fn receipt(&self, id: TransactionId) -> Result<Vec<u8>, ClientError> {
        self.get_bytes(&["v1", "transactions", &id.to_string(), "receipt"], &[]).await
    }

    /// Like [`Client::receipt`], but also includes the receipts of every other node that the
    /// responding node can reach.
    ///
    /// # Errors
    /// As [`Client::receipt`], if no node has a receipt.
    pub async fn receipts(&self, id: TransactionId) -> Result<Vec<u8>, ClientError> {
        self.get_bytes(&["v1", "transactions", &id.to_string(), "receipts"], &[]).await
    }

    /// Like [`Client::receipts`], but also includes the seals (the proofs of changes of signers),
    /// so that a verifier needs only the genesis. Returns an encoded
    /// [`SealedStatement`](precinto_protocol::receipt::SealedStatement).
    ///
    /// # Errors
    /// As [`Client::receipts`].
    pub async fn sealed_receipts(&self, id: TransactionId) -> Result<Vec<u8>, ClientError> {
        self.get_bytes(&["v1", "transactions", &id.to_string(), "receipts"], &[("seals", "true")])
            .await
    }

    /// Returns the current trust file, which is JSON. A node of an earlier release omits `seals`.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn trust_file(&self) -> Result<Vec<u8>, ClientError> {
        self.get_bytes(&["v1", "trust"], &[("seals", "true")]).await
    }

    /// Returns the consistency proof between two sizes of the log, for
    /// [`verify_consistency`](precinto_protocol::log::verify_consistency).
    ///
    /// # Errors
    /// `node-behind`, `history-not-held`.
    pub async fn consistency_proof(&self, from: u64, to: u64) -> Result<Vec<Hash>, ClientError> {
        #[derive(serde::Deserialize)]
        struct Hex(#[serde(with = "crate::types::text::as_text")] Hash);
        #[derive(serde::Deserialize)]
        struct ResponseBody {
            path: Vec<Hex>,
        }
        let parsed: ResponseBody =
            self.get(&["v1", "consistency-proof"], &[("from", from), ("to", to)]).await?;
        Ok(parsed.path.into_iter().map(|Hex(hash)| hash).collect())
    }

    /// Returns the statement of a committed transaction with its inclusion proof, as a C2SP
    /// tlog-proof.
    ///
    /// # Errors
    /// As [`Client::receipt`].
    pub async fn tlog_proof(&self, id: TransactionId) -> Result<String, ClientError> {
        self.get_text(&["v1", "transactions", &id.to_string(), "tlog-proof"]).await
    }

    /// Returns the C2SP tlog-policy, which lists the signatures that a checkpoint of the log must
    /// have.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn tlog_policy(&self) -> Result<String, ClientError> {
        self.get_text(&["tlog", "policy"]).await
    }

    /// Returns the node's consistency receipt. It proves that the log only grew by appending since
    /// it had `from` leaves. The result is an encoded
    /// [`Receipt`](precinto_protocol::receipt::Receipt).
    ///
    /// # Errors
    /// `no-checkpoint` until the node has a checkpoint that covers more than `from` leaves;
    /// `history-not-held`.
    pub async fn consistency(&self, from: u64) -> Result<Vec<u8>, ClientError> {
        self.get_bytes(&["v1", "consistency"], &[("from", &from.to_string())]).await
    }

    /// Lists the evidence of misconduct that the node stores.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn evidence(&self) -> Result<EvidenceAnswer, ClientError> {
        self.get(&["v1", "evidence"], &()).await
    }

    /// Returns the evidence entry with this number: an encoded
    /// [`Evidence`](precinto_protocol::evidence::Evidence).
    ///
    /// # Errors
    /// `unknown-evidence`.
    pub async fn evidence_file(&self, number: u64) -> Result<Vec<u8>, ClientError> {
        self.get_bytes(&["v1", "evidence", &number.to_string()], &[]).await
    }

    pub(crate) async fn get_text(&self, path: &[&str]) -> Result<String, ClientError> {
        Ok(check_status(self.request(Method::GET, path).send().await?).await?.text().await?)
    }

    async fn get_bytes(
        &self,
        path: &[&str],
        query: &[(&str, &str)],
    ) -> Result<Vec<u8>, ClientError> {
        let response = self.request(Method::GET, path).query(query).send().await?;
        Ok(check_status(response).await?.bytes().await?.into())
    }
}
