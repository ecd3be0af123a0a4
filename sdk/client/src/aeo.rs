//! Authorized Economic Operators.

use std::time::Duration;

use serde::Serialize;

use crate::{
    client::{Client, Consistency},
    error::ClientError,
    types::{
        AliasRequest, AliasesAnswer, AmendRequest, Asked, BatchAnswer, BatchMode, BatchRow,
        BenefitAnswer, BenefitQuestion, CertifyRequest, ChangeRequest, DecideRequest, FoundAnswer,
        HistoryAnswer, ListAnswer, ListFilter, MraAnswer, MrasAnswer, NewMra, NumberAnswer,
        PendingListAnswer, RetireRequest, TransactionAnswer,
    },
};

const AUTHORIZATIONS: [&str; 3] = ["v1", "aeo", "authorizations"];
const OPERATORS: [&str; 3] = ["v1", "aeo", "operators"];
const NUMBERS: [&str; 3] = ["v1", "aeo", "numbers"];
const MRAS: [&str; 3] = ["v1", "aeo", "mras"];

/// Adds the field `accept_irregular_rfc` to a request (an RFC is a Mexican tax id). Older nodes
/// refuse the field, so it is omitted when false.
#[derive(Serialize)]
struct WithRfcOption<'a, T> {
    #[serde(flatten)]
    request: &'a T,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    accept_irregular_rfc: bool,
}

/// The node signs commands on behalf of the account, which needs the role `officer` unless stated
/// otherwise. With `wait`, a command that the contract refuses returns a [`ClientError::Problem`]
/// that names its transaction.
impl Client {
    /// Makes [`Client::aeo_certify`] and [`Client::aeo_batch`] accept a Mexican tax id (RFC) with a
    /// wrong check digit. Some such RFCs have really been issued, but most are typing errors.
    #[must_use]
    pub fn accepting_irregular_rfc(mut self) -> Client {
        self.accept_irregular_rfc = true;
        self
    }

    /// Grants an authorization.
    ///
    /// # Errors
    /// `number-taken` if the member used the number before; see [`ClientError`].
    pub async fn aeo_certify(
        &self,
        request: &CertifyRequest,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        let body = WithRfcOption { request, accept_irregular_rfc: self.accept_irregular_rfc };
        self.write(&AUTHORIZATIONS, wait, &body).await
    }

    /// Amends the terms of an authorization.
    ///
    /// # Errors
    /// `nothing-to-amend` if the authorization already has these terms; see [`ClientError`].
    pub async fn aeo_amend(
        &self,
        request: &AmendRequest,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        self.write(&["v1", "aeo", "authorizations", "amend"], wait, request).await
    }

    /// Suspends an authorization.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn aeo_suspend(
        &self,
        request: &ChangeRequest,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        self.write(&["v1", "aeo", "authorizations", "suspend"], wait, request).await
    }

    /// Reinstates a suspended authorization.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn aeo_reinstate(
        &self,
        request: &ChangeRequest,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        self.write(&["v1", "aeo", "authorizations", "reinstate"], wait, request).await
    }

    /// Permanently ends an authorization that its holder gave up.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn aeo_withdraw(
        &self,
        request: &ChangeRequest,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        self.write(&["v1", "aeo", "authorizations", "withdraw"], wait, request).await
    }

    /// Proposes to revoke an authorization permanently (four-eyes approval). The transaction id
    /// identifies the proposal.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn aeo_revoke(
        &self,
        request: &ChangeRequest,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        self.write(&["v1", "aeo", "authorizations", "revoke"], wait, request).await
    }

    /// Proposes to annul an authorization from its start (four-eyes approval). The transaction id
    /// identifies the proposal.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn aeo_annul(
        &self,
        request: &ChangeRequest,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        self.write(&["v1", "aeo", "authorizations", "annul"], wait, request).await
    }

    /// Approves a revocation or annulment that another person of the member proposed. Needs the
    /// role `supervisor`.
    ///
    /// # Errors
    /// `same-person` if the caller is the proposer; see [`ClientError`].
    pub async fn aeo_approve(
        &self,
        request: &DecideRequest,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        self.write(&["v1", "aeo", "authorizations", "approve"], wait, request).await
    }

    /// Declines a proposed revocation or annulment of the member. Needs the role `officer` or
    /// `supervisor`.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn aeo_decline(
        &self,
        request: &DecideRequest,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        self.write(&["v1", "aeo", "authorizations", "decline"], wait, request).await
    }

    /// Grants and changes up to 1000 authorizations, each with its own result.
    ///
    /// # Errors
    /// If the request as a whole was refused.
    pub async fn aeo_batch(
        &self,
        rows: &[BatchRow],
        mode: BatchMode,
        wait: Option<Duration>,
    ) -> Result<BatchAnswer, ClientError> {
        let rows = rows.iter().map(|request| WithRfcOption {
            request,
            accept_irregular_rfc: self.accept_irregular_rfc
                && matches!(request, BatchRow::Certify(_)),
        });
        self.aeo_batch_of(&rows.collect::<Vec<_>>(), mode, wait).await
    }

    /// Like [`Client::aeo_batch`], but accepts any type that serializes to the API's row format.
    /// Use it for fields that [`BatchRow`] lacks, such as `follows` (the version on which a change
    /// is based).
    ///
    /// # Errors
    /// If the request as a whole was refused.
    pub async fn aeo_batch_of(
        &self,
        rows: &[impl Serialize],
        mode: BatchMode,
        wait: Option<Duration>,
    ) -> Result<BatchAnswer, ClientError> {
        let body = serde_json::json!({ "rows": rows, "mode": mode });
        self.write(&["v1", "aeo", "authorizations", "batch"], wait, &body).await
    }

    /// Returns the operators that an identifier resolves to, directly or by aliases, with all their
    /// authorizations.
    ///
    /// # Errors
    /// See [`ClientError`]. An identifier without a match gives an empty result, not an error.
    pub async fn aeo_find(
        &self,
        scheme: &str,
        identifier: &str,
        options: impl Into<Asked>,
    ) -> Result<FoundAnswer, ClientError> {
        self.get(&[&OPERATORS[..], &[scheme, identifier]].concat(), &options.into()).await
    }

    /// Returns the authorization that `member` granted under `number`.
    ///
    /// # Errors
    /// `unknown-authorization` if there is none.
    pub async fn aeo_number(
        &self,
        member: &str,
        number: &str,
        options: impl Into<Asked>,
    ) -> Result<NumberAnswer, ClientError> {
        self.get(&[&NUMBERS[..], &[member, number]].concat(), &options.into()).await
    }

    /// Returns a page of the history of the authorization that `member` granted under `number`,
    /// starting at index `from`. The last page is empty. `known` is a recorded time: if it is set,
    /// only the changes that the ledger had recorded by then are returned.
    ///
    /// # Errors
    /// `unknown-authorization` if there is none.
    pub async fn aeo_history(
        &self,
        member: &str,
        number: &str,
        from: u64,
        known: Option<&str>,
    ) -> Result<HistoryAnswer, ClientError> {
        let from = from.to_string();
        let path = [&NUMBERS[..], &[member, number, "history"]].concat();
        self.get(&path, &[("from", Some(from.as_str())), ("known", known)]).await
    }

    /// Returns all alias declarations that map another identifier to this operator.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn aeo_aliases(
        &self,
        scheme: &str,
        identifier: &str,
        consistency: Consistency,
    ) -> Result<AliasesAnswer, ClientError> {
        let path = [&OPERATORS[..], &[scheme, identifier, "aliases"]].concat();
        self.get(&path, &[("consistency", consistency)]).await
    }

    /// Returns a page of up to `limit` authorizations (at most 100). Pass the page's `next` as
    /// `cursor` until `next` is absent: a short or empty page does not mark the end.
    ///
    /// # Errors
    /// The temporary `node-behind` if the cursor comes from another node that is ahead of this
    /// node.
    pub async fn aeo_list(
        &self,
        filter: &ListFilter,
        cursor: Option<&str>,
        limit: Option<u32>,
    ) -> Result<ListAnswer, ClientError> {
        #[derive(Serialize)]
        struct Page<'a> {
            #[serde(flatten)]
            filter: &'a ListFilter,
            #[serde(skip_serializing_if = "Option::is_none")]
            cursor: Option<&'a str>,
            #[serde(skip_serializing_if = "Option::is_none")]
            limit: Option<u32>,
        }
        self.get(&AUTHORIZATIONS, &Page { filter, cursor, limit }).await
    }

    /// Checks whether a member owes a benefit to an operator that a partner authorized, and returns
    /// the reason.
    ///
    /// # Errors
    /// See [`ClientError`]. A benefit that is not owed is a result, not an error.
    pub async fn aeo_benefit(
        &self,
        question: &BenefitQuestion,
    ) -> Result<BenefitAnswer, ClientError> {
        self.get(&["v1", "aeo", "benefit"], question).await
    }

    /// Returns a page of the revocations and annulments of the node's member that await four-eyes
    /// approval.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn aeo_pending(
        &self,
        cursor: Option<&str>,
        limit: Option<u32>,
    ) -> Result<PendingListAnswer, ClientError> {
        self.get(&["v1", "aeo", "pending"], &page_query(cursor, limit)).await
    }

    /// Declares an identifier as an alias of an operator.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn aeo_declare_alias(
        &self,
        request: &AliasRequest,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        self.write(&["v1", "aeo", "aliases"], wait, request).await
    }

    /// Retires an alias declaration.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn aeo_retire_alias(
        &self,
        request: &RetireRequest,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        self.write(&["v1", "aeo", "aliases", "retire"], wait, request).await
    }

    /// Proposes an arrangement, which also accepts it for the node's member. Needs the role
    /// `supervisor`.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn aeo_propose_mra(
        &self,
        request: &NewMra,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        self.write(&MRAS, wait, request).await
    }

    /// Accepts an arrangement. Needs the role `supervisor`.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn aeo_accept_mra(
        &self,
        id: &str,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        self.write(&[&MRAS[..], &[id, "accept"]].concat(), wait, &()).await
    }

    /// Leaves an arrangement permanently, now or at the time `effective`, which has the format of
    /// [`AmendRequest::effective`]. Needs the role `supervisor`.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn aeo_leave_mra(
        &self,
        id: &str,
        effective: Option<&str>,
        wait: Option<Duration>,
    ) -> Result<TransactionAnswer, ClientError> {
        #[derive(Serialize)]
        struct RequestBody<'a> {
            #[serde(skip_serializing_if = "Option::is_none")]
            effective: Option<&'a str>,
        }
        self.write(&[&MRAS[..], &[id, "leave"]].concat(), wait, &RequestBody { effective }).await
    }

    /// Returns a page of all mutual recognition arrangements.
    ///
    /// # Errors
    /// See [`ClientError`].
    pub async fn aeo_mras(
        &self,
        cursor: Option<&str>,
        limit: Option<u32>,
    ) -> Result<MrasAnswer, ClientError> {
        self.get(&MRAS, &page_query(cursor, limit)).await
    }

    /// Returns the mutual recognition arrangement with this id.
    ///
    /// # Errors
    /// `unknown-mra` if there is none.
    pub async fn aeo_mra(&self, id: &str) -> Result<MraAnswer, ClientError> {
        self.get(&[&MRAS[..], &[id]].concat(), &()).await
    }
}

/// Builds the query parameters for pagination.
fn page_query(cursor: Option<&str>, limit: Option<u32>) -> [(&'static str, Option<String>); 2] {
    [("cursor", cursor.map(str::to_owned)), ("limit", limit.map(|limit| limit.to_string()))]
}
