//! Admission: checks a transaction before it is ordered, so that the sender gets an error early.
//! The checks are the same as in execution.
//!
//! Admission guarantees nothing, because the state can change before the transaction is executed.
//! It keeps a transaction out of blocks only if the transaction would be void, expired, a
//! duplicate, or rejected before the contract call.
//!
//! A *void* transaction, such as a malformed one, adds no leaf to the ledger's log and does not use
//! up its id.

use precinto_protocol::{
    hash::Hash,
    identity::{KeyId, MemberId},
    outcome::VoidReason,
    statement::StatementError,
    transaction::{Transaction, TransactionError, TransactionId},
};

use crate::{
    codes,
    precheck::{KeyCache, PrecheckedItem, precheck},
    validator::{AdmittedItem, BlockParameters, Validator, Verdict},
    view::{StateView, ViewError},
};

/// The reason why a transaction is not admitted.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum AdmissionError {
    /// Not a canonical transaction.
    #[error(transparent)]
    Malformed(#[from] TransactionError),
    /// The transaction would be void in a block.
    #[error("{}", codes::void_reason(*.0))]
    Void(VoidReason),
    /// The transaction has expired.
    #[error("the transaction has expired")]
    Expired,
    /// The transaction was already executed. The sender should query its status.
    #[error("transaction {0} has already been executed")]
    Duplicate(TransactionId),
    /// The transaction would be rejected in a block, with this code.
    #[error("{}", codes::explain(.0))]
    Rejected(&'static str),
    /// The node cannot read its state.
    #[error(transparent)]
    Unavailable(#[from] ViewError),
}

impl AdmissionError {
    /// Returns the stable kebab-case error code.
    pub fn code(&self) -> &'static str {
        match self {
            AdmissionError::Malformed(error) if is_too_large(error) => "statement-too-large",
            AdmissionError::Malformed(_) => VoidReason::Malformed.code(),
            AdmissionError::Void(reason) => reason.code(),
            AdmissionError::Expired => "expired",
            AdmissionError::Duplicate(_) => "duplicate",
            AdmissionError::Rejected(code) => code,
            AdmissionError::Unavailable(_) => "state-unavailable",
        }
    }

    /// Returns a remedy that the sender can apply.
    pub fn hint(&self) -> &'static str {
        match self {
            AdmissionError::Malformed(error) if is_too_large(error) => {
                "store large documents outside the ledger and notarize their hash"
            }
            AdmissionError::Malformed(_) => codes::void_hint(VoidReason::Malformed),
            AdmissionError::Void(reason) => codes::void_hint(*reason),
            AdmissionError::Expired => "sign the call again with a later `expires_ms`",
            AdmissionError::Duplicate(_) => "query the transaction's status",
            AdmissionError::Rejected(code) => codes::rejection_hint(code),
            AdmissionError::Unavailable(_) => "try again, or use another node",
        }
    }
}

fn is_too_large(error: &TransactionError) -> bool {
    matches!(error, TransactionError::Statement(StatementError::TooLarge))
}

/// Admits transactions against one state. Registry reads are cached, so use one instance for all
/// transactions of a request.
pub struct Admission<'a> {
    state: &'a dyn StateView,
    keys: &'a KeyCache,
    validator: Validator<'a>,
}

impl<'a> Admission<'a> {
    /// Creates an admission check for the channel with genesis hash `channel`. `time_ms` is the
    /// time that the next block would have: the later of the node's clock and one millisecond after
    /// the last block's time.
    ///
    /// # Errors
    /// If the state cannot be read.
    pub fn new(
        state: &'a dyn StateView,
        keys: &'a KeyCache,
        channel: Hash,
        time_ms: u64,
    ) -> Result<Admission<'a>, ViewError> {
        let parameters = BlockParameters::read(state, channel, time_ms)?;
        Ok(Admission { state, keys, validator: Validator::new(parameters, keys) })
    }

    /// Returns the member that an identity belongs to, even if the identity is revoked or expired.
    ///
    /// # Errors
    /// If the state cannot be read.
    pub fn member(&mut self, id: &KeyId) -> Result<Option<MemberId>, ViewError> {
        let identity = self.validator.identity(self.state, id)?;
        Ok(identity.map(|identity| identity.member.clone()))
    }

    /// Checks an encoded transaction as execution would in the next block.
    ///
    /// # Errors
    /// See [`AdmissionError`].
    pub fn admit(&mut self, bytes: &[u8]) -> Result<Transaction, AdmissionError> {
        self.admit_prechecked(precheck(bytes, self.keys))
    }

    /// Checks a transaction that [`precheck`] has decoded, as [`Admission::admit`] does.
    ///
    /// # Errors
    /// See [`AdmissionError`].
    pub fn admit_prechecked(
        &mut self,
        item: PrecheckedItem,
    ) -> Result<Transaction, AdmissionError> {
        let verdict = self.validator.validate(&item, self.state)?;
        require_admitted(verdict, &item)?;
        Ok(item.content?.transaction)
    }
}

/// Returns the admitted item with the results of its checks, or converts the verdict into an error.
pub(crate) fn require_admitted<'a>(
    verdict: Verdict<'a>,
    item: &PrecheckedItem,
) -> Result<AdmittedItem<'a>, AdmissionError> {
    let refusal = match verdict {
        Verdict::Void(reason) => AdmissionError::Void(reason),
        Verdict::Expired(_) => AdmissionError::Expired,
        Verdict::Duplicate(id) => AdmissionError::Duplicate(id),
        Verdict::Rejected(refused) => AdmissionError::Rejected(refused.code),
        Verdict::Call(admitted) => return Ok(admitted),
    };
    // For a malformed item, the decoding error is more precise than the verdict.
    match &item.content {
        Err(malformed) => Err(malformed.clone().into()),
        Ok(_) => Err(refusal),
    }
}
