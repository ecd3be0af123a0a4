//! `ApiError`, the error type of all handlers. Clients receive it as a problem document (RFC 9457).

use std::time::Duration;

use axum::{
    http::{HeaderValue, StatusCode, header},
    response::{IntoResponse, Response},
};
use precinto_import::Remedy;
use precinto_member::{accounts::AccountError, audit::Unavailable, store::StoreError};
use precinto_ports::{LoadProgress, NodeError, TransactionView, codes};
use precinto_protocol::{
    governance::Objection,
    identity::Role,
    outcome::{Outcome, Status},
};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Media type of problem documents.
pub(crate) const PROBLEM_JSON: &str = "application/problem+json";

/// The error of a failed request.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct ApiError {
    code: String,
    detail: String,
    hint: Option<Box<str>>,
    remedy: Option<Box<Remedy>>,
    retryable: bool,
    /// Value of `Retry-After` for a retryable error, in seconds.
    retry_after_s: u32,
    /// The id of the failed transaction. This field and the next two are boxed, because clippy
    /// refuses an error of 128 bytes or more in a `Result`.
    transaction: Option<Box<str>>,
    field: Option<Box<str>>,
    loading: Option<Box<LoadProgress>>,
    cause: Option<Cause>,
}

/// The reason why a field, a parameter or a file is invalid, for clients that translate errors. The
/// names are stable, and [`Problem::cause`] lists them.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Cause {
    Required,
    TooLong,
    OutOfRange,
    UnknownValue,
    BadIdentifier,
    WrongCheckDigit,
    /// An irregular Mexican tax identifier (RFC).
    IrregularRfc,
    BadAuthorizationNumber,
    BadHsCode,
    BadDate,
    BadTime,
    EndsBeforeStart,
    // The remaining causes are the codes with which an import refuses a whole file.
    UnsupportedFile,
    EmptyFile,
    TooLarge,
    Unreadable,
    BadEncoding,
    UnclosedQuote,
    BadWorkbook,
    NotJson,
    BadXml,
    BadMessage,
    WhichSheet,
    OtherSheets,
    NoHeadings,
    NoRows,
    BadRows,
    BadColumns,
    MixedCells,
    TooManyEntries,
    BadMapping,
    BadOption,
    NoCodes,
    BadLabel,
    BadArgument,
    AmbiguousTable,
}

impl ApiError {
    /// An error with the status, title and hint of `code`.
    pub(crate) fn new(code: impl Into<String>, detail: impl Into<String>) -> ApiError {
        NodeError::new(code, detail).into()
    }

    /// Creates the error for an invalid field of the request body.
    pub(crate) fn field(name: &str, rule: impl std::fmt::Display) -> ApiError {
        let base_error = ApiError::new(codes::INVALID_FIELD, format!("{name}: {rule}"));
        ApiError { field: Some(name.into()), ..base_error }
    }

    /// Creates the error for an invalid path or query parameter.
    pub(crate) fn parameter(name: &str, rule: impl std::fmt::Display) -> ApiError {
        ApiError { code: codes::INVALID_PARAMETER.into(), ..ApiError::field(name, rule) }
    }

    /// Sets the cause of an invalid field, parameter or file.
    pub(crate) fn with_cause(self, cause: impl Into<Option<Cause>>) -> ApiError {
        ApiError { cause: cause.into(), ..self }
    }

    /// Creates the error for an account that lacks `role`.
    pub(crate) fn role_required(account: &str, role: Role) -> ApiError {
        let detail = format!("account {account:?} does not have the role `{role}`");
        ApiError::new(codes::ROLE_REQUIRED, detail)
    }

    /// Replaces the default hint of the code.
    pub(crate) fn with_hint(self, hint: impl Into<String>) -> ApiError {
        let hint: String = hint.into();
        ApiError { hint: (!hint.is_empty()).then(|| hint.into()), ..self }
    }

    /// Sets the import option that would resolve the error.
    pub(crate) fn with_remedy(self, remedy: Option<Box<Remedy>>) -> ApiError {
        ApiError { remedy, ..self }
    }

    /// Marks the error as retryable.
    pub(crate) fn retryable(self) -> ApiError {
        ApiError { retryable: true, ..self }
    }

    /// Marks the error as retryable after `wait`.
    pub(crate) fn retryable_after(self, wait: Duration) -> ApiError {
        let retry_after_s = u32::try_from(wait.as_secs() + 1).unwrap_or(u32::MAX);
        ApiError { retryable: true, retry_after_s, ..self }
    }

    /// Like [`NodeError::undecodable`].
    pub(crate) fn undecodable(what: &str, error: impl std::fmt::Display) -> ApiError {
        NodeError::undecodable(what, error).into()
    }

    /// Returns the error of a rejected or expired transaction; `None` if it has committed or might
    /// still commit.
    pub(crate) fn from_failed_transaction(view: &TransactionView) -> Option<ApiError> {
        let error = match (view.status, &view.outcome) {
            (Status::Expired, _) => {
                ApiError::new("expired", "the transaction expired before it was executed")
            }
            (Status::Rejected, Some(result)) => match &result.outcome {
                Outcome::Rejected { code } => ApiError::new(code.clone(), result.message.clone()),
                Outcome::Committed => return None,
            },
            _ => return None,
        };
        Some(ApiError { transaction: Some(view.id.to_string().into()), ..error })
    }

    /// Adds an explanation if the `aeo` contract refused to publish an identifier. The node has
    /// already validated the identifier, so the contract must be older than the node. Returns any
    /// other error unchanged.
    pub(crate) fn explain_older_contract(self) -> ApiError {
        if self.code != "bad-arguments" || !self.detail.starts_with("identifier.value") {
            return self;
        }
        let detail = format!(
            "this network has an older aeo contract, which cannot publish irregular RFCs or long NITs; \
             submit the identifier without publishing it (the contract reported {})",
            self.detail
        );
        let hint = "Omit --publish (in the API and in import files: `publish`). Lookups still find the operator.";
        ApiError { detail, hint: Some(hint.into()), ..self }
    }

    /// Whether the error is caused by the node's current condition rather than by the request.
    pub(crate) fn is_caused_by_node(&self) -> bool {
        self.retryable || self.status().is_server_error()
    }

    fn status(&self) -> StatusCode {
        let status = codes::lookup(&self.code).status;
        StatusCode::from_u16(status).expect("the table of codes holds valid statuses")
    }

    /// Builds the problem document.
    pub(crate) fn problem(&self) -> Problem {
        let info = codes::lookup(&self.code);
        Problem {
            kind: format!("urn:precinto:error:{}", self.code),
            title: info.title.into(),
            status: info.status,
            detail: self.detail.clone(),
            code: self.code.clone(),
            hint: self.hint.as_deref().unwrap_or(info.hint).into(),
            remedy: self.remedy.clone().map(|it| Box::new(it.into())),
            retryable: self.retryable,
            transaction: self.transaction.as_deref().map(str::to_owned),
            field: self.field.as_deref().map(str::to_owned),
            cause: self.cause,
            loading: self.loading.as_deref().cloned().into_iter().collect(),
        }
    }
}

impl From<NodeError> for ApiError {
    fn from(error: NodeError) -> ApiError {
        ApiError {
            retryable: error.is_temporary(),
            code: error.code,
            detail: error.message,
            hint: error.hint.map(Into::into),
            remedy: None,
            retry_after_s: 1,
            transaction: None,
            field: None,
            loading: error.loading,
            cause: None,
        }
    }
}

impl From<StoreError> for ApiError {
    fn from(error: StoreError) -> ApiError {
        NodeError::from(error).into()
    }
}

impl From<Objection> for ApiError {
    fn from(objection: Objection) -> ApiError {
        ApiError::new(objection.code, objection.message)
    }
}

impl From<AccountError> for ApiError {
    fn from(error: AccountError) -> ApiError {
        let detail = error.to_string();
        match error {
            AccountError::Unknown(_) => ApiError::new(codes::UNKNOWN_USER, detail),
            AccountError::Exists(_) => ApiError::new(codes::USER_EXISTS, detail),
            AccountError::UnknownToken(_) => ApiError::new(codes::UNKNOWN_TOKEN, detail),
            AccountError::TokenCreated { .. } => ApiError::new(codes::TOKEN_CREATED, detail),
            AccountError::KeyReused => crate::idempotency::key_reused_error(),
            AccountError::LastAdmin(_) => ApiError::new(codes::LAST_ADMIN_ACCOUNT, detail),
            AccountError::Invalid(_) => ApiError::new(codes::INVALID_FIELD, detail),
            AccountError::NotLocal(_) => ApiError::new(codes::ACCOUNT_INVALID, detail),
            AccountError::WeakPassword(_) => ApiError::new(codes::WEAK_PASSWORD, detail),
            AccountError::WrongPassword => ApiError::new(codes::WRONG_PASSWORD, detail),
            AccountError::Throttled(wait) => {
                ApiError::new(codes::TOO_MANY_ATTEMPTS, detail).retryable_after(wait)
            }
            AccountError::Busy => ApiError::new(codes::OVERLOADED, detail).retryable(),
            AccountError::File(error) => {
                tracing::error!(%error, "failed to write the accounts file");
                let detail = "failed to write the accounts file; see the node's log for the cause";
                ApiError::new(codes::INTERNAL, detail)
            }
        }
    }
}

impl From<Unavailable> for ApiError {
    fn from(unavailable: Unavailable) -> ApiError {
        ApiError::new(codes::AUDIT_UNAVAILABLE, unavailable.to_string()).retryable()
    }
}

impl IntoResponse for ApiError {
    fn into_response(self) -> Response {
        let status = self.status();
        let body =
            serde_json::to_string(&self.problem()).expect("a problem document serializes to JSON");
        let mut response = (status, [(header::CONTENT_TYPE, PROBLEM_JSON)], body).into_response();
        let headers = response.headers_mut();
        if status == StatusCode::UNAUTHORIZED {
            let scheme = HeaderValue::from_static("Bearer realm=\"precinto\"");
            headers.insert(header::WWW_AUTHENTICATE, scheme);
        }
        if self.retryable {
            headers.insert(header::RETRY_AFTER, HeaderValue::from(self.retry_after_s));
        }
        response
    }
}

/// The import option that resolves an error. A client should show it as the corresponding flag or
/// form field.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize, ToSchema)]
pub(crate) struct RemedyAnswer {
    /// Key of the option in the mapping or in the request. If the key is `fields` or `defaults`,
    /// each field listed in `values` needs a source column or a default value.
    #[schema(example = "days")]
    option: String,
    /// The values to choose from. If `all` is true, the entries to add instead. Empty if the user
    /// supplies the value.
    values: Vec<String>,
    /// Whether the option is a list or a table that takes all `values`.
    all: bool,
}

impl From<Box<Remedy>> for RemedyAnswer {
    fn from(remedy: Box<Remedy>) -> RemedyAnswer {
        RemedyAnswer { all: remedy.is_list(), option: remedy.option.into(), values: remedy.values }
    }
}

/// A problem document (RFC 9457).
#[serde_with::skip_serializing_none]
#[derive(Clone, PartialEq, Eq, Debug, Serialize, ToSchema)]
pub(crate) struct Problem {
    /// Problem type: `urn:precinto:error:<code>`.
    #[serde(rename = "type")]
    pub(crate) kind: String,
    /// Short summary of the problem type.
    pub(crate) title: String,
    /// HTTP status code.
    pub(crate) status: u16,
    /// Explanation of this occurrence of the problem.
    pub(crate) detail: String,
    /// Stable error code in kebab-case.
    #[schema(example = "number-taken")]
    pub(crate) code: String,
    /// Suggested action to resolve the problem.
    pub(crate) hint: String,
    /// For the code `bad-file`: the import option to which `hint` refers.
    #[schema(value_type = Option<RemedyAnswer>)]
    pub(crate) remedy: Option<Box<RemedyAnswer>>,
    /// Whether the same request may succeed later unchanged.
    pub(crate) retryable: bool,
    /// Id of the transaction, if the transaction was executed and refused, or expired.
    pub(crate) transaction: Option<String>,
    /// With `invalid-field` and `invalid-parameter`: the name of the field or parameter, if the
    /// error concerns one.
    pub(crate) field: Option<String>,
    /// A stable name for the mistake in `field`. Present only for common mistakes: `required`,
    /// `too-long`, `out-of-range`, `unknown-value`, `bad-identifier`, `wrong-check-digit`,
    /// `irregular-rfc`, `bad-authorization-number`, `bad-hs-code`, `bad-date`, `bad-time` and
    /// `ends-before-start`. With `bad-file`, the kind of error in the file: `unsupported-file`,
    /// `empty-file`, `too-large`, `unreadable`, `bad-encoding`, `unclosed-quote`, `bad-workbook`,
    /// `not-json`, `bad-xml`, `bad-message`, `which-sheet`, `other-sheets`, `no-headings`,
    /// `no-rows`, `bad-rows`, `bad-columns`, `mixed-cells`, `too-many-entries`, `bad-mapping`,
    /// `bad-option`, `no-codes`, `bad-label`, `bad-argument` or `ambiguous-table`. Later releases
    /// may add causes.
    #[schema(value_type = Option<String>)]
    pub(crate) cause: Option<Cause>,
    /// The progress of the indexes that the node is loading, if the request failed for that reason.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub(crate) loading: Vec<LoadProgress>,
}

#[cfg(test)]
mod tests {
    use precinto_protocol::governance::code::RECOVERY_PENDING;

    use super::*;

    #[test]
    fn a_pending_recovery_is_retryable() {
        assert!(ApiError::from(NodeError::new(RECOVERY_PENDING, "")).retryable);
        assert!(!ApiError::from(NodeError::new("proposal-closed", "")).retryable);
    }

    #[test]
    fn a_refused_identifier_is_attributed_to_the_older_contract() {
        let refusal = |detail: &str| ApiError::new("bad-arguments", detail);
        let explained = refusal("identifier.value: wrong check digit").explain_older_contract();
        assert!(explained.detail.contains("older aeo contract"), "{explained:?}");
        assert_eq!(refusal("roles: empty").explain_older_contract(), refusal("roles: empty"));
    }
}
