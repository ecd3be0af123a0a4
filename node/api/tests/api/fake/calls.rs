//! The execution of transactions and officers' calls in the fake node.

use precinto_ports::{NodeError, OfficerCall, TransactionView, keyed::Nonce};
use precinto_protocol::{
    aeo::Certify,
    cbor,
    keys::SigningKey,
    outcome::{Outcome, OutcomeRecord, Status},
    statement::{Call, OnBehalf, Statement},
    transaction::{Transaction, TransactionId},
};

use super::{CHANNEL, DUPLICATE, FakeNode, HEIGHT, NEVER_FINAL, QUEUE_FULL, TIME_MS};

impl FakeNode {
    pub(super) fn execute(
        &self,
        transaction: Transaction,
        outcome: Option<Outcome>,
    ) -> TransactionId {
        let id = transaction.id();
        let call = transaction.statement.call();
        let proposes = call.contract == "governance" && call.method == "propose";
        let record = outcome.map(|outcome| OutcomeRecord {
            outcome,
            height: HEIGHT,
            index: 2,
            time_ms: TIME_MS,
            author: transaction.statement.key_id(),
            member: "uy-dna".into(),
            result: if proposes { cbor::encode(&1_u64) } else { vec![0x80] },
            message: "number used before".into(),
            leaf: 77,
            fuel: 1234,
        });
        let status = match record.as_ref().map(|record| &record.outcome) {
            None => Status::Pending,
            Some(Outcome::Committed) => Status::Committed,
            Some(Outcome::Rejected { .. }) => Status::Rejected,
        };
        let transaction = Some(transaction);
        let view = TransactionView { id, status, outcome: record, attested: false, transaction };
        self.seen().views.insert(id, view);
        id
    }

    /// Executes a call, and indexes its nonce as a node does.
    pub(crate) fn execute_keyed(
        &self,
        officer: OnBehalf,
        nonce: Nonce,
        call: OfficerCall,
    ) -> Result<TransactionId, NodeError> {
        // The node that executes a call may not be the one that signed it, so each attempt has
        // another id.
        let attempt = self.seen().calls.len() as u128;
        let id = self.call(officer, attempt.to_be_bytes(), call)?;
        let outcome = self.view(id).outcome.map(|it| it.outcome);
        if outcome.is_some_and(|it| it != Outcome::Rejected { code: "not-newest".into() }) {
            self.seen().keyed.entry(nonce).or_insert(id);
        }
        Ok(id)
    }

    pub(super) fn call(
        &self,
        officer: OnBehalf,
        nonce: Nonce,
        call: OfficerCall,
    ) -> Result<TransactionId, NodeError> {
        self.seen().calls.push((officer, call.clone()));
        if let Some(error) = self.seen().call_error.clone() {
            return Err(error);
        }
        let number = cbor::decode::<Certify>(&call.args).map(|args| args.number);
        let number = number.unwrap_or_default();
        if number == QUEUE_FULL {
            return Err(NodeError::new("queue-full", "the queue is full").retryable());
        }
        let outcome = match number.as_str() {
            NEVER_FINAL => None,
            DUPLICATE => Some(Outcome::Rejected { code: "number-taken".into() }),
            _ => crate::executing::call_as("uy-dna", Some(officer), &call)
                .or(Some(Outcome::Committed)),
        };
        let statement = Statement::sign(
            Call {
                channel: CHANNEL,
                contract: call.contract,
                contract_version: 1,
                method: call.method,
                args: call.args,
                nonce,
                expires_ms: TIME_MS + 1000,
                on_behalf: Some(officer),
            },
            &SigningKey::from_seed(&[5; 32]),
        );
        Ok(self.execute(Transaction::new(statement), outcome))
    }
}
