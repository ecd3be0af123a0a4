//! Decides which agreements cover a record now, and applies the consent rule. The owner's node and
//! the partner's node both use this code.
//!
//! An agreement with the purpose `mutual-recognition` covers an operator's details only if the
//! operator consents. No consent is needed if an arrangement between the two members waives it. If
//! the details have no authorization, the operator counts as not consenting.
//!
//! An operator's *details* are its private `aeo` record.

use precinto_execution::StateView;
use precinto_ports::NodeError;
use precinto_protocol::{
    aeo::{
        self, AsOf, Authorization, Date, Mra,
        standing::{Recorded, standing},
    },
    agreements::{Agreement, Asked, Grant, Obstacle, Purpose, covering, granted, retention_end},
    cbor,
    records::Version,
    state::RecordLogEntry,
};
use precinto_records::{Facts, RecordType};

use super::{LedgerState, SignedAgreements, key, or_internal};
use crate::node::health::clock::wall_clock_ms;

/// The authorization to which an operator's details belong.
#[derive(Default)]
struct CurrentAuthorization {
    /// The authorization with the terms that are in effect now.
    authorization: Option<Authorization>,
    /// Time of the next scheduled change, Unix time in milliseconds.
    next_ms: Option<u64>,
}

impl LedgerState {
    /// Returns the agreement under which `receiver` may receive a version now, with the combined
    /// terms of all covering agreements. Otherwise returns the [`Obstacle`] to the delivery.
    pub(in crate::node) fn grant<'a>(
        &self,
        signed: &'a SignedAgreements,
        receiver: &str,
        record_type: RecordType,
        version: &Version<Facts>,
    ) -> Result<Result<Grant<'a>, Obstacle>, NodeError> {
        let agreements = signed.for_version(version);
        let grants = self.grants(agreements, receiver, record_type, version)?;
        if let Some(grant) = signed.combine(grants.into_iter()) {
            return Ok(Ok(grant));
        }
        let rule = |query: &Asked<'_>| granted(agreements, query, wall_clock_ms());
        let refusal = self.apply_rule(agreements, receiver, record_type, version, rule)?;
        // If an agreement covers the version, only the operator's consent is missing.
        Ok(Err(refusal.err().unwrap_or(Obstacle::OutOfScope)))
    }

    /// Returns all agreements that cover a version of a record for another member now.
    pub(in crate::node) fn grants<'a>(
        &self,
        agreements: &'a [Agreement],
        receiver: &str,
        record_type: RecordType,
        version: &Version<Facts>,
    ) -> Result<Vec<Grant<'a>>, NodeError> {
        let rule = |query: &Asked<'_>| covering(agreements, query, wall_clock_ms());
        let mut grants = self.apply_rule(agreements, receiver, record_type, version, rule)?;
        if self.lacks_consent_since(agreements, receiver, version)?.is_some() {
            grants.retain(|it| !is_for_recognition(it.agreement));
        }
        Ok(grants)
    }

    /// Returns the end of the retention period that the agreements set for another member's copy of
    /// a version. The period begins when the document is filed, so that a withdrawal does not
    /// extend it.
    pub(in crate::node) fn retention_end(
        &self,
        agreements: &[Agreement],
        receiver: &str,
        record_type: RecordType,
        version: &Version<Facts>,
    ) -> Result<Option<u64>, NodeError> {
        if agreements.iter().all(|it| it.terms.keep_days.is_none()) {
            return Ok(None);
        }
        let rule = |query: &Asked<'_>| retention_end(agreements, query, wall_clock_ms());
        self.apply_rule(
            agreements,
            receiver,
            record_type,
            &self.filing_of(record_type, version)?,
            rule,
        )
    }

    /// If sharing an operator's details with `receiver` needs a consent that is missing, returns
    /// since when it has been missing. Suspended and ended agreements are considered too, because
    /// the receiver still has its copies.
    pub(in crate::node) fn lacks_consent_since(
        &self,
        agreements: &[Agreement],
        receiver: &str,
        version: &Version<Facts>,
    ) -> Result<Option<u64>, NodeError> {
        let pair = [version.member.as_str(), receiver];
        if !matches!(version.facts, Facts::Details(_)) || version.member == receiver {
            return Ok(None);
        }
        let both_signed_ms = |agreement: &Agreement| {
            let [one, other] = pair.map(|member| agreement.party(member)?.signed_ms);
            Some(one?.max(other?))
        };
        let signing_times =
            agreements.iter().filter(|it| is_for_recognition(it)).filter_map(both_signed_ms);
        let Some(both_signed_ms) = signing_times.min() else { return Ok(None) };
        let now_ms = wall_clock_ms();
        let Some(needed_since_ms) = needs_consent_since(self.arrangements()?, pair, now_ms) else {
            return Ok(None);
        };
        let needed_since_ms = needed_since_ms.max(both_signed_ms);
        Ok(match self.current_authorization(version)?.authorization {
            Some(authorization) if authorization.terms.consent => None,
            Some(authorization) => Some(needed_since_ms.max(authorization.terms_ms.min(now_ms))),
            None => Some(needed_since_ms),
        })
    }

    /// Returns the next time at which the sharing of an operator's details can change without a
    /// ledger event. That happens when an amendment, or a departure from an arrangement, takes
    /// effect.
    pub(in crate::node) fn next_change_ms(
        &self,
        version: &Version<Facts>,
    ) -> Result<Option<u64>, NodeError> {
        let now_ms = wall_clock_ms();
        let departures = self.arrangements()?.iter().flat_map(|it| &it.departures);
        // Arrangements also begin and end at midnight.
        let midnight_ms = Date::of_ms(now_ms).end_ms();
        let changes_at_midnight = |arrangement: &Mra| {
            let starts = arrangement
                .terms
                .activations
                .iter()
                .map(|it| it.from)
                .chain([arrangement.terms.valid_from]);
            let mut boundaries =
                starts.map(Date::start_ms).chain(arrangement.terms.valid_until.map(Date::end_ms));
            boundaries.any(|it| it == midnight_ms)
        };
        let boundary = self.arrangements()?.iter().any(changes_at_midnight).then_some(midnight_ms);
        let arrangement_changes =
            departures.map(|it| it.effective_ms).filter(|it| *it > now_ms).chain(boundary);
        Ok(arrangement_changes.chain(self.current_authorization(version)?.next_ms).min())
    }

    /// Builds the query that describes sharing `version` with `receiver`, and passes it to `rule`.
    fn apply_rule<T>(
        &self,
        agreements: &[Agreement],
        receiver: &str,
        record_type: RecordType,
        version: &Version<Facts>,
        rule: impl FnOnce(&Asked<'_>) -> T,
    ) -> Result<T, NodeError> {
        let authorization = match agreements.iter().any(is_limited_by_authorization) {
            true => self.current_authorization(version)?.authorization,
            false => None,
        };
        let mut facts = version.facts.scope(version.recorded_ms);
        if let Some(Authorization { terms, .. }) = &authorization {
            facts.aeo_types = &terms.types;
            facts.aeo_roles = &terms.roles;
        }
        let query = Asked { owner: &version.member, receiver, record_type, facts: Some(facts) };
        Ok(rule(&query))
    }

    fn current_authorization(
        &self,
        version: &Version<Facts>,
    ) -> Result<CurrentAuthorization, NodeError> {
        let Facts::Details(details) = &version.facts else {
            return Ok(CurrentAuthorization::default());
        };
        let Some(latest) = self.authorization(&version.member, &details.number)? else {
            return Ok(CurrentAuthorization::default());
        };
        // Use a time no earlier than the last recorded change: an immediate amendment is dated by
        // the leader's clock, which may be ahead of this node's.
        let now_ms = wall_clock_ms().max(latest.recorded_ms);
        if latest.is_settled(AsOf { effective_ms: now_ms, recorded_ms: u64::MAX }) {
            return Ok(CurrentAuthorization { authorization: Some(latest), next_ms: None });
        }
        let history = self.authorization_history(&latest)?;
        let times = history.iter().map(|it| it.transition.effective_ms);
        // If the authorization is not valid yet, use the first time in its history instead of now.
        // An amendment never takes effect before the authorization's first day of validity.
        let effective_ms = now_ms.max(times.clone().min().unwrap_or(0));
        let as_of = AsOf { effective_ms, recorded_ms: u64::MAX };
        Ok(CurrentAuthorization {
            authorization: standing(&history, as_of).map(|it| it.authorization),
            next_ms: times.filter(|it| *it > effective_ms).min(),
        })
    }

    /// Returns the changes of an authorization, oldest first.
    pub(super) fn authorization_history(
        &self,
        latest: &Authorization,
    ) -> Result<Vec<Recorded>, NodeError> {
        let member = latest.member.as_bytes();
        let number = latest.number.as_bytes();
        let contract = self.required_contract_id(aeo::CONTRACT)?;
        let log = key(contract, &[aeo::HISTORY, latest.operator.as_bytes(), member, number]);
        let mut history = Vec::new();
        while let Some(bytes) =
            or_internal(self.state.record_log_entry(&log, history.len() as u64))?
        {
            let entry: RecordLogEntry = or_internal(cbor::decode(&bytes))?;
            let transition = or_internal(cbor::decode(&entry.payload))?;
            history.push(Recorded { recorded_ms: entry.time_ms, transition });
        }
        Ok(history)
    }

    /// Returns all mutual recognition arrangements.
    pub(in crate::node) fn arrangements(&self) -> Result<&[Mra], NodeError> {
        if let Some(cached) = self.arrangements.get() {
            return Ok(cached);
        }
        let Some(contract) = self.contract_id(aeo::CONTRACT)? else { return Ok(&[]) };
        let arrangements = self.values_under(&key(contract, &[aeo::MRA]))?;
        Ok(self.arrangements.get_or_init(|| arrangements))
    }
}

/// Whether an agreement shares operators' details for mutual recognition. It may have other
/// purposes too.
pub(in crate::node) fn is_for_recognition(Agreement { terms, .. }: &Agreement) -> bool {
    terms.purposes.contains(&Purpose::Recognition)
        && terms.shares.iter().any(|share| share.record_type == RecordType::Aeo)
}

/// Whether an agreement shares operators' details only for some AEO types or roles.
pub(in crate::node) fn is_limited_by_authorization(Agreement { terms, .. }: &Agreement) -> bool {
    terms.shares.iter().any(|share| !share.aeo_types.is_empty() || !share.aeo_roles.is_empty())
}

/// Returns the time since which sharing between two members has needed consent, or `None` if
/// consent is waived. An arrangement in force between them can waive consent. The waiver has no
/// effect while another of their arrangements requires consent and has not ended.
fn needs_consent_since(arrangements: &[Mra], mut pair: [&str; 2], now_ms: u64) -> Option<u64> {
    pair.sort_unstable();
    let mut required_since_ms = None::<u64>;
    let mut has_waiver_in_force = false;
    let mut waived_until_ms = 0;
    for mra in arrangements {
        let [one, other] = pair.map(|member| mra.acceptances.iter().find(|it| it.member == member));
        let Some(accepted_ms) =
            one.zip(other).map(|(one, other)| one.accepted_ms.max(other.accepted_ms))
        else {
            continue;
        };
        let activation = mra.terms.activations.iter().find(|it| [&*it.a, &*it.b] == pair);
        let first_day =
            activation.map_or(mra.terms.valid_from, |it| it.from.max(mra.terms.valid_from));
        let departures = mra.departures.iter().filter(|it| pair.contains(&it.member.as_str()));
        let ends =
            departures.map(|it| it.effective_ms).chain(mra.terms.valid_until.map(Date::end_ms));
        match (ends.min().filter(|it| *it <= now_ms), mra.terms.needs_consent) {
            (None, true) => {
                required_since_ms =
                    Some(required_since_ms.map_or(accepted_ms, |it| it.min(accepted_ms)))
            }
            (None, false) => has_waiver_in_force |= first_day.start_ms() <= now_ms,
            (Some(ended_ms), false) => waived_until_ms = waived_until_ms.max(ended_ms),
            (Some(_), true) => {}
        }
    }
    // Consent is needed by default. If no waiver is in force, consent has been needed since the
    // last waiver ended, or since time 0 if there never was a waiver.
    if has_waiver_in_force { required_since_ms } else { Some(waived_until_ms) }
}

#[cfg(test)]
mod tests {
    use precinto_protocol::aeo::{MraTerms, mra::Acceptance};

    use super::*;

    #[test]
    fn a_waiver_of_consent_applies_only_while_its_arrangement_is_in_force() {
        let arrangement = |needs_consent, parties: &[&str]| Mra {
            id: "south".into(),
            terms: MraTerms {
                parties: vec!["br".into(), "uy".into()],
                types: Vec::new(),
                roles: Vec::new(),
                needs_consent,
                valid_from: Date(10),
                valid_until: Some(Date(20)),
                activations: Vec::new(),
                text: None,
            },
            proposed_by: "uy".into(),
            acceptances: parties
                .iter()
                .map(|it| Acceptance { member: (*it).into(), accepted_ms: 5 })
                .collect(),
            departures: Vec::new(),
        };
        let since = |arrangements: &[Mra], day| {
            needs_consent_since(arrangements, ["uy", "br"], Date(day).start_ms())
        };
        let both = [arrangement(false, &["br", "uy"]), arrangement(true, &["br", "uy"])];
        assert_eq!(since(&[], 15), Some(0));
        assert_eq!(
            since(&[arrangement(false, &["uy"])], 15),
            Some(0),
            "one party has not accepted the arrangement"
        );
        assert_eq!(
            [9, 10, 20, 21].map(|day| since(&both[..1], day)),
            [Some(0), None, None, Some(Date(20).end_ms())]
        );
        assert_eq!(since(&both, 15), Some(5));
    }
}
