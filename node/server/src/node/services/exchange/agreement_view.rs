//! The records and agreements of one ledger state, as the exchange rules read them.

use precinto_core::LedgerCell;
use precinto_exchange::{Entry, Ledger};
use precinto_ports::NodeError;
use precinto_protocol::{
    agreements::{Agreement, CopyState, Grant, Obstacle, RecordRef},
    outcome::code::UNKNOWN_CONTRACT,
    records::Version,
};
use precinto_records::{Facts, RecordType};

use crate::node::{
    port::internal,
    services::ledger_state::{
        LedgerState, SignedAgreements, is_for_recognition, is_limited_by_authorization,
    },
};

/// The records and one member's agreements, in one ledger state.
pub(in crate::node) struct AgreementView {
    pub ledger: LedgerState,
    pub agreements: SignedAgreements,
}

impl AgreementView {
    /// Reads the member's agreements from the newest state.
    pub(in crate::node) fn newest(
        ledger: &LedgerCell,
        member: &str,
    ) -> Result<AgreementView, NodeError> {
        let ledger = LedgerState::newest(ledger)?;
        Ok(AgreementView { agreements: ledger.agreements(member)?, ledger })
    }

    /// Returns the newest version of a record. If the type's contract is not installed, returns
    /// `None` instead of an error, because a peer may request any type.
    pub(in crate::node) fn version(
        &self,
        record: &RecordRef,
    ) -> Result<Option<Version<Facts>>, NodeError> {
        match self.ledger.version(record) {
            Err(error) if error.code == UNKNOWN_CONTRACT => Ok(None),
            version => version,
        }
    }

    /// Among the agreements that share `record_type`, returns the one that `partner` signed last,
    /// even if it is no longer in force.
    pub(super) fn last_signed_with(
        &self,
        partner: &str,
        record_type: RecordType,
    ) -> Option<&Agreement> {
        let shares_type = |agreement: &&Agreement| {
            agreement.terms.shares.iter().any(|share| share.record_type == record_type)
        };
        let signing_times = self
            .agreements
            .as_signed()
            .iter()
            .filter(shares_type)
            .filter_map(|agreement| Some((agreement.party(partner)?.signed_ms?, agreement)));
        signing_times.max_by_key(|(signed_ms, _)| *signed_ms).map(|(_, agreement)| agreement)
    }

    /// Whether a new version can change the delivery counters: it is a withdrawal, or an agreement
    /// shares its type.
    pub(in crate::node) fn affects_deliveries(
        &self,
        (record_type, version): &(RecordType, Version<Facts>),
    ) -> bool {
        let mut shares = self.agreements.as_signed().iter().flat_map(|it| &it.terms.shares);
        version.withdrawn.is_some() || shares.any(|share| share.record_type == *record_type)
    }

    /// Whether any agreement makes the sharing of an operator's details depend on the
    /// authorization: on its types, its roles or the operator's consent.
    pub(in crate::node) fn depends_on_authorizations(&self) -> bool {
        self.agreements
            .as_signed()
            .iter()
            .any(|it| is_limited_by_authorization(it) || is_for_recognition(it))
    }

    /// Whether `receiver` must neither use nor retain a copy. That is the case if sharing for
    /// mutual recognition needs the operator's consent, that consent is missing, and no agreement
    /// for a different purpose shares all fields of the copy. `withheld` lists the fields that the
    /// copy lacks.
    pub(in crate::node) fn forbids_copy(
        &self,
        receiver: &str,
        version: &Version<Facts>,
        withheld: &[String],
    ) -> Result<bool, NodeError> {
        if self
            .ledger
            .lacks_consent_since(self.agreements.as_signed(), receiver, version)?
            .is_none()
        {
            return Ok(false);
        }
        let agreements = self.agreements.for_version(version);
        let grants = self.ledger.grants(agreements, receiver, RecordType::Aeo, version)?;
        Ok(!grants
            .iter()
            .any(|grant| grant.share.withheld.iter().all(|field| withheld.contains(field))))
    }
}

impl Ledger for AgreementView {
    type Facts = Facts;
    type Error = anyhow::Error;

    fn newest_version(&self, record: &RecordRef) -> anyhow::Result<Option<Version<Facts>>> {
        Ok(AgreementView::version(self, record)?)
    }

    fn grant(
        &self,
        receiver: &str,
        record_type: RecordType,
        version: &Version<Facts>,
    ) -> anyhow::Result<Result<Grant<'_>, Obstacle>> {
        Ok(self.ledger.grant(&self.agreements, receiver, record_type, version)?)
    }

    fn copy_state(
        &self,
        holder: &str,
        newest: (RecordType, &Version<Facts>),
        copy: Option<&Entry>,
    ) -> anyhow::Result<CopyState> {
        Ok(match copy {
            Some(copy) => self
                .stored_copy_state(holder, newest, copy)?
                .map_or(CopyState::Replaced, |(_, state)| state),
            None => self.copy_terms(holder, newest.into(), None)?.state,
        })
    }
}

/// Converts an error of the exchange rules. A ledger error is returned unchanged, and any other
/// becomes an internal error.
pub(super) fn rules_error(error: anyhow::Error) -> NodeError {
    error.downcast().unwrap_or_else(|error| internal(&error))
}
