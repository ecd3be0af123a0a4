//! Decides whether a partner's control result may raise an alert, or count against a firm that it
//! names. That depends on the purposes for which the partner shares the result.

use std::collections::BTreeSet;

use precinto_ports::NodeError;
use precinto_protocol::{
    agreements::{
        Agreement, Grant, Obstacle,
        grant::{Asked, covering, granted},
    },
    identity::MemberId,
    records::Version,
};
use precinto_records::{Facts, MatchKind, RecordType, Schema, sharing::includes_scope};
use precinto_register::{ALERT_PURPOSES, Shipment};
use serde_json::Value;

use super::{AgreementView, Basis, Exchange, Subject};
use crate::node::{
    health::clock::wall_clock_ms, port::internal, services::ledger_state::SignedAgreements,
};

/// The part of a partner's control result that may appear in an alert.
pub(in crate::node) struct AlertDocument {
    pub document: Value,
    /// The end of the retention period.
    pub ends_ms: Option<u64>,
    /// Whether an agreement withholds the fields that identify the operators.
    pub hides_operators: bool,
    /// Whether `document` lacks firms or identifiers that the stored copy has.
    pub hides_received_keys: bool,
}

impl Exchange {
    /// Returns the [`Basis`] that permits an alert from the newest version of a control result, or
    /// `None` if no alert is permitted now.
    pub(in crate::node) fn alert_basis<'a>(
        &self,
        agreement_view: &'a AgreementView,
        version: &Version<Facts>,
    ) -> Result<Option<Basis<'a>>, NodeError> {
        self.basis_chosen_by(agreement_view, (RecordType::ControlResult, version), |grants| {
            select_alert_basis(&agreement_view.agreements, grants)
        })
    }

    /// Returns the fields of a partner's version that may appear in an alert. Also accepts a
    /// replaced or withdrawn version, because an alert also reports findings that no longer hold.
    pub(in crate::node) fn alert_document(
        &self,
        agreement_view: &AgreementView,
        version: &Version<Facts>,
        newest: &Version<Facts>,
    ) -> Result<Option<AlertDocument>, NodeError> {
        let Some(copy) = self.copy_of(version)? else { return Ok(None) };
        let parse = |text: &str| serde_json::from_str(text).map_err(|it| internal(&it.into()));
        let received = Shipment::read(&parse(&copy.text)?);
        let subject = Subject { record_type: RecordType::ControlResult, version, newest };
        let terms = agreement_view.copy_terms(&self.member, subject, Some(&copy))?;
        let (basis, copy) = match select_alert_basis(&agreement_view.agreements, &terms.grants) {
            Some(basis) => (Some(basis), terms.state.is_readable().then_some(copy)),
            // No agreement in force permits an alert from this replaced version. Fall back to a
            // former agreement, so that the alert still shows which firm a retracted finding was
            // about. `access` limits the alert to the fields that an ordinary read of the result
            // returns.
            None if version.number != newest.number => (
                self.former_alert_basis(agreement_view, version),
                self.access(agreement_view, subject, copy, None)?.map(|it| it.entry),
            ),
            None => (None, None),
        };
        let Some((basis, copy)) = basis.zip(copy) else { return Ok(None) };
        let document = parse(&copy.text)?;
        let ends_ms = basis.keep_until_ms(version).into_iter().chain(terms.ends_ms).min();
        let hides_operators = basis.withheld().iter().chain(&copy.withheld).any(is_operator_field);
        let document = basis.visible_document(&document, &copy.withheld).into_owned();
        let hides_received_keys = !Shipment::read(&document).includes(&received);
        Ok(Some(AlertDocument { document, ends_ms, hides_operators, hides_received_keys }))
    }

    /// Returns an agreement that has shared a partner's version for alerts, even if it is no longer
    /// in force.
    pub(in crate::node) fn former_alert_basis<'a>(
        &self,
        agreement_view: &'a AgreementView,
        version: &Version<Facts>,
    ) -> Option<Basis<'a>> {
        let record_type = RecordType::ControlResult;
        let facts = Some(version.facts.scope(version.recorded_ms));
        let query = Asked { owner: &version.member, receiver: &self.member, record_type, facts };
        let agreements = agreement_view.agreements.for_version(version);
        agreements.iter().filter(|it| permits_alerts(it)).find_map(|agreement| {
            let signed_ms = agreement.party(query.owner)?.signed_ms?;
            let signed_ms = signed_ms.max(agreement.party(query.receiver)?.signed_ms?);
            let began_ms = signed_ms.max(agreement.terms.valid_from.start_ms());
            let first_shared_ms = began_ms.max(version.recorded_ms);
            let has_begun = agreement.terms.valid_from.start_ms() <= wall_clock_ms();
            let agreements_then = agreements_as_of(agreements, first_shared_ms);
            let mut grants = covering(&agreements_then, &query, first_shared_ms).into_iter();
            let share =
                agreement.terms.shares.iter().find(|share| share.record_type == record_type)?;
            (has_begun && grants.any(|it| it.agreement.id == agreement.id))
                .then(|| Basis::from_grant(Grant { agreement, share }))
        })
    }

    /// Returns the last version of a partner's control result that an agreement shares for alerts.
    /// Returns `newest` if there is no such version.
    pub(super) fn last_version_for_alerts(
        &self,
        agreement_view: &AgreementView,
        newest: Version<Facts>,
    ) -> Result<Version<Facts>, NodeError> {
        let record_type = RecordType::ControlResult;
        for version in [Ok(newest.clone())]
            .into_iter()
            .chain(agreement_view.ledger.earlier_versions(record_type, &newest))
        {
            let version = version?;
            let grants = agreement_view.ledger.grants(
                agreement_view.agreements.as_signed(),
                &self.member,
                record_type,
                &version,
            )?;
            if version.withdrawn.is_none() && grants.iter().any(|it| permits_alerts(it.agreement)) {
                return Ok(version);
            }
        }
        Ok(newest)
    }

    /// Returns the partners whose control results cannot raise an alert on a firm, because their
    /// sharing is suspended, has no purpose that permits alerts, or withholds the operators. Also
    /// returns those that withhold keys of one of the `kinds` in some results.
    pub(in crate::node) fn partners_without_alerts(
        &self,
        agreement_view: &AgreementView,
        kinds: &[MatchKind],
    ) -> Vec<MemberId> {
        let record_type = RecordType::ControlResult;
        let signed = &agreement_view.agreements;
        let agreements = signed.for_schema(Some(Schema::newest(record_type)));
        let cannot_alert = |owner: &&MemberId| {
            let query = Asked { owner, receiver: &self.member, record_type, facts: None };
            let now_ms = wall_clock_ms();
            let grants = covering(agreements, &query, now_ms);
            let Some(delivery_grant) = signed.combine(grants.iter().copied()) else {
                return granted(agreements, &query, now_ms).err() == Some(Obstacle::Suspended);
            };
            let alert_grant = select_alert_basis(signed, &grants).and_then(|it| it.grant);
            alert_grant.is_none_or(|it| hides_operators(&it))
                || hides_operators(&delivery_grant)
                || hides_keys(signed, &grants, kinds)
        };
        let parties = agreements.iter().flat_map(|it| &it.parties).map(|it| &it.member);
        BTreeSet::from_iter(parties)
            .into_iter()
            .filter(|it| **it != self.member)
            .filter(cannot_alert)
            .cloned()
            .collect()
    }
}

fn permits_alerts(agreement: &Agreement) -> bool {
    ALERT_PURPOSES.iter().any(|it| agreement.terms.purposes.contains(it))
}

/// Returns the agreements as they were at `time_ms`, without later suspensions and departures.
fn agreements_as_of(agreements: &[Agreement], time_ms: u64) -> Vec<Agreement> {
    let mut agreements = agreements.to_vec();
    for party in agreements.iter_mut().flat_map(|it| &mut it.parties) {
        party.suspended_ms.take_if(|it| *it > time_ms);
        party.left_ms.take_if(|it| *it > time_ms);
    }
    agreements
}

/// Selects among the agreements that permit alerts: see [`SignedAgreements::combine`].
fn select_alert_basis<'a>(signed: &'a SignedAgreements, grants: &[Grant<'a>]) -> Option<Basis<'a>> {
    let permitting = grants.iter().copied().filter(|it| permits_alerts(it.agreement));
    signed.combine(permitting).map(Basis::from_grant)
}

/// Whether some results may raise alerts, but not by keys of one of the `kinds`. Each agreement's
/// results are considered separately, because another agreement may share the keys only for some
/// categories or chapters.
fn hides_keys(signed: &SignedAgreements, grants: &[Grant<'_>], kinds: &[MatchKind]) -> bool {
    let withholds_keys = |grant: Option<Grant<'_>>| {
        let mut fields = kinds.iter().flat_map(|it| it.fields());
        fields.any(|field| grant.is_none_or(|it| it.share.withholds(field)))
    };
    grants.iter().filter(|it| permits_alerts(it.agreement)).any(|scope| {
        let covering = grants.iter().copied().filter(|it| includes_scope(it.share, scope.share));
        let permitting = covering.clone().filter(|it| permits_alerts(it.agreement));
        withholds_keys(signed.combine(covering)) || withholds_keys(signed.combine(permitting))
    })
}

/// Whether an agreement withholds the operators, or a field that is needed to attribute a finding
/// to an operator.
fn hides_operators(grant: &Grant<'_>) -> bool {
    grant.share.withheld.iter().any(is_operator_field)
}

fn is_operator_field(field: impl AsRef<str>) -> bool {
    field.as_ref().split('/').nth(1) == Some("operators")
}
