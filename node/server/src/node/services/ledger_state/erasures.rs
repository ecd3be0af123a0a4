//! Orders and declarations of erasure, and the versions to which they apply.

use precinto_execution::{Registry, StateView};
use precinto_ports::{NodeError, codes};
use precinto_protocol::{
    agreements::{
        self, COPIES, DESTROYED, Destruction, EraseCopies, EraseReplaced, REPLACED,
        REPLACED_DESTROYED, RecordRef, ReplacedDestroyed,
    },
    hash::Hash,
    records::{RecordId, Version},
    state::StateKey,
};
use precinto_records::{Facts, RecordType};

use super::{LedgerState, RecordKey, key, or_internal};

impl LedgerState {
    /// Whether the channel's `agreements` contract has `method`.
    pub(in crate::node) fn has_agreements_method(&self, method: &str) -> Result<bool, NodeError> {
        self.required_contract_id(agreements::CONTRACT)?;
        let contract = or_internal(Registry::new(&self.state).contract(agreements::CONTRACT))?;
        Ok(contract.is_some_and(|contract| contract.policies.iter().any(|it| it.method == method)))
    }

    /// Fails if the channel's `agreements` contract does not have `method`.
    pub(in crate::node) fn check_erasure_method(&self, method: &str) -> Result<(), NodeError> {
        if self.has_agreements_method(method)? {
            return Ok(());
        }
        let message = format!(
            "this channel's contract `agreements` has no method `{method}`, so it can erase only whole records, \
             by their withdrawal"
        );
        Err(NodeError::new(codes::CONTRACT_OUTDATED, message))
    }

    /// Returns the declarations that a whole record is erased.
    pub(in crate::node) fn erasure_declarations(
        &self,
        record: &RecordRef,
    ) -> Result<Vec<Destruction>, NodeError> {
        self.erasure_key(DESTROYED, record)?.map_or(Ok(Vec::new()), |it| self.values_under(&it))
    }

    /// Returns the owner's last order to erase a record's replaced versions.
    pub(in crate::node) fn erase_replaced_order(
        &self,
        record: &RecordRef,
    ) -> Result<Option<EraseReplaced>, NodeError> {
        self.erasure_key(REPLACED, record)?.map_or(Ok(None), |it| self.value(&it))
    }

    /// Returns the declarations of the nodes that have carried out an order.
    pub(in crate::node) fn declarations_for_order(
        &self,
        order: &EraseReplaced,
    ) -> Result<Vec<Destruction>, NodeError> {
        let prefix = self.erasure_key(REPLACED_DESTROYED, &order.record)?;
        let declarations: Vec<ReplacedDestroyed> =
            prefix.map_or(Ok(Vec::new()), |it| self.values_under(&it))?;
        Ok(declarations
            .into_iter()
            .filter(|it| it.before >= order.before)
            .map(|it| it.declaration)
            .collect())
    }

    /// Returns the time at which `holder` last ordered the erasure of its copies of `record`. If
    /// `record` is `None`, looks up the order that covers all records of `owner`.
    pub(in crate::node) fn copy_erasure_ordered_ms(
        &self,
        holder: &str,
        owner: &str,
        record: Option<(RecordType, RecordId)>,
    ) -> Result<Option<u64>, NodeError> {
        let Some(contract) = self.contract_id(agreements::CONTRACT)? else { return Ok(None) };
        // Cache whether the ledger has any order to erase copies. If it has none, skip the lookup.
        if self.has_copy_orders.get().is_none() {
            let first_order = or_internal(self.state.scan(&key(contract, &[COPIES]), None, 1))?;
            self.has_copy_orders.get_or_init(|| !first_order.is_empty());
        }
        if self.has_copy_orders.get() == Some(&false) {
            return Ok(None);
        }
        let last_component = EraseCopies::component(record);
        let key = key(contract, &[COPIES, holder.as_bytes(), owner.as_bytes(), &last_component]);
        Ok(self.value::<EraseCopies>(&key)?.map(|it| it.ordered_ms))
    }

    /// Returns the version with which the document of `version` was first filed. That can be an
    /// earlier one, because a withdrawal or a partner's endorsement creates a new version with the
    /// same commitment.
    pub(in crate::node) fn filing_of(
        &self,
        record_type: RecordType,
        version: &Version<Facts>,
    ) -> Result<Version<Facts>, NodeError> {
        let record = RecordKey::of(version).into_record_ref(record_type);
        let mut first = version.clone();
        while first.number > 1
            && let Some((previous, _)) = self.version_by_number(&record, first.number - 1)?
            && previous.commitment == version.commitment
        {
            first = previous;
        }
        Ok(first)
    }

    /// Returns the last version of a record with this commitment; `None` if the document was never
    /// notarized.
    pub(in crate::node) fn version_with_commitment(
        &self,
        (record_type, newest): (RecordType, &Version<Facts>),
        commitment: &Hash,
    ) -> Result<Option<Version<Facts>>, NodeError> {
        if newest.commitment == *commitment {
            return Ok(Some(newest.clone()));
        }
        let record = RecordKey::of(newest).into_record_ref(record_type);
        for number in (1..newest.number).rev() {
            let version = self.version_by_number(&record, number)?.map(|(version, _)| version);
            if version.as_ref().is_some_and(|it| it.commitment == *commitment) {
                return Ok(version);
            }
        }
        Ok(None)
    }

    /// Returns the state key of `record` under the prefix `kind`; `None` if the channel has no
    /// `agreements` contract.
    fn erasure_key(&self, kind: &[u8], record: &RecordRef) -> Result<Option<StateKey>, NodeError> {
        let RecordRef { owner, record_type, id } = record;
        let components = [kind, owner.as_bytes(), &[*record_type as u8], &id.0];
        Ok(self.contract_id(agreements::CONTRACT)?.map(|it| key(it, &components)))
    }
}
