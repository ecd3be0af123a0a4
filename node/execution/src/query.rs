//! Queries: calls of read-only contract methods, on the state at any height.

use std::sync::Arc;

use precinto_protocol::{
    call::{CallContext, ContractInput},
    hash::Hash,
    limits::CALL_FUEL as DEFAULT_CALL_FUEL,
    registry::parameter,
};
use precinto_vm::Failure;

use crate::{
    Fatal,
    registry::Registry,
    runtime::{ContractCall, Runtime},
    view::{StateView, ViewError},
};

/// A call of a read-only contract method.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Query {
    /// Name of the contract.
    pub contract: String,
    /// Name of the method.
    pub method: String,
    /// Encoded arguments, defined by the method.
    pub args: Vec<u8>,
}

/// The height and ledger time of the state that a query reads.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct QueryAt {
    /// Height of the state.
    pub height: u64,
    /// Ledger time of the state, as Unix time in milliseconds.
    pub time_ms: u64,
}

/// The reason why a query has no result.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum QueryError {
    /// No contract of this name is active.
    #[error("no contract {0:?} is active")]
    UnknownContract(String),
    /// The contract rejected the query.
    #[error("{message}")]
    Rejected {
        /// The contract's error code.
        code: String,
        /// Human-readable description.
        message: String,
    },
    /// The call failed: it trapped, ran out of fuel, or tried to write.
    #[error("the query failed: {message}")]
    Failed {
        /// The failure's stable code.
        code: String,
        /// Human-readable description.
        message: String,
    },
    /// The node cannot read its state or run contracts.
    #[error(transparent)]
    Fatal(#[from] Fatal),
}

impl From<ViewError> for QueryError {
    fn from(error: ViewError) -> QueryError {
        QueryError::Fatal(error.into())
    }
}

impl From<Failure> for QueryError {
    fn from(failure: Failure) -> QueryError {
        match failure {
            Failure::Rejected { code, message } => QueryError::Rejected { code, message },
            other => {
                QueryError::Failed { code: other.code().to_owned(), message: other.to_string() }
            }
        }
    }
}

/// Runs queries, from any number of threads.
#[derive(Clone)]
pub struct Queries {
    channel: Hash,
    runtime: Arc<Runtime>,
}

impl Queries {
    /// Creates a query runner for the channel with genesis hash `channel`.
    pub fn new(channel: Hash, runtime: Arc<Runtime>) -> Queries {
        Queries { channel, runtime }
    }

    /// Runs a query against `state` and returns the encoded result. `at` is the height and time of
    /// `state`.
    ///
    /// # Errors
    /// See [`QueryError`].
    pub fn query(
        &self,
        query: Query,
        state: &dyn StateView,
        at: QueryAt,
    ) -> Result<Vec<u8>, QueryError> {
        let registry = Registry::new(state);
        let Some(contract) = registry.contract(&query.contract)? else {
            return Err(QueryError::UnknownContract(query.contract));
        };
        let context = CallContext {
            channel: self.channel,
            height: at.height,
            index: 0,
            time_ms: at.time_ms,
            transaction: None,
            signers: Vec::new(),
            contract: contract.id,
        };
        let call = ContractCall {
            contract: &contract,
            context,
            input: ContractInput { method: query.method, args: query.args },
            fuel: registry.parameter(parameter::CALL_FUEL)?.unwrap_or(DEFAULT_CALL_FUEL),
        };
        Ok(self.runtime.query(call, state)?.output?)
    }
}
