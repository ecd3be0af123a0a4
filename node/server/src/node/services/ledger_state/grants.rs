//! Which agreements cover a record now, and the rule of consent. The owner's node and the partner's node both decide here.
//!
//! If an arrangement between two members needs consent, an agreement that names the purpose `mutual-recognition` covers only
//! the details of holders who consent. Details without an authorization have no consent.

use precinto_api::NodeError;
use precinto_execution::StateView;
use precinto_protocol::{
    aeo::{
        self, AsOf, Authorization, Mra,
        standing::{Recorded, standing},
    },
    agreements::{Agreement, Asked, Grant, Obstacle, Purpose, covering, granted},
    cbor,
    records::Version,
    state::RecordLogEntry,
};
use precinto_records::{Facts, RecordType};

use super::{Notarized, key, read};
use crate::node::health::clock::wall_clock_ms;

/// The authorization to which an operator's details belong.
#[derive(Default)]
struct Current {
    /// The authorization with the terms that are in effect now.
    authorization: Option<Authorization>,
    /// Time of the next scheduled change, Unix time in milliseconds.
    next_ms: Option<u64>,
}

impl Notarized {
    /// Returns the agreement under which another member receives a version of a record now, or the obstacle.
    pub(in crate::node) fn grant<'a>(
        &self,
        agreements: &'a [Agreement],
        receiver: &str,
        record_type: RecordType,
        version: &Version<Facts>,
    ) -> Result<Result<Grant<'a>, Obstacle>, NodeError> {
        let rule = |it: &Asked<'_>| granted(agreements, it, wall_clock_ms());
        let grant = self.decide(agreements, receiver, record_type, version, rule)?;
        if !grant.is_ok_and(|it| is_for_recognition(it.agreement)) {
            return Ok(grant);
        }
        let grants = self.grants(agreements, receiver, record_type, version)?.into_iter();
        Ok(grants.min_by_key(|it| it.share.withheld.len()).ok_or(Obstacle::OutOfScope))
    }

    /// Returns all agreements that cover a version of a record for another member now.
    pub(in crate::node) fn grants<'a>(
        &self,
        agreements: &'a [Agreement],
        receiver: &str,
        record_type: RecordType,
        version: &Version<Facts>,
    ) -> Result<Vec<Grant<'a>>, NodeError> {
        let rule = |it: &Asked<'_>| covering(agreements, it, wall_clock_ms());
        let mut grants = self.decide(agreements, receiver, record_type, version, rule)?;
        if self.lacks_consent_since(agreements, receiver, version)?.is_some() {
            grants.retain(|it| !is_for_recognition(it.agreement));
        }
        Ok(grants)
    }

    /// Returns the time since which an operator's details lack a consent that sharing them with `receiver` needs. A suspended
    /// or ended agreement counts too, because the receiver still has its copies.
    pub(in crate::node) fn lacks_consent_since(
        &self,
        agreements: &[Agreement],
        receiver: &str,
        version: &Version<Facts>,
    ) -> Result<Option<u64>, NodeError> {
        let pair = [version.member.as_str(), receiver];
        let binds = |it: &Agreement| {
            let has_signed = |member| it.party(member).is_some_and(|it| it.signed_ms.is_some());
            is_for_recognition(it) && pair.into_iter().all(has_signed)
        };
        let is_partners = matches!(version.facts, Facts::Details(_)) && version.member != receiver;
        if !is_partners || !agreements.iter().any(binds) {
            return Ok(None);
        }
        let now_ms = wall_clock_ms();
        let Some(needed_ms) = needs_consent_since(self.arrangements()?, pair, now_ms) else {
            return Ok(None);
        };
        Ok(match self.current(version)?.authorization {
            Some(it) if it.terms.consent => None,
            Some(it) => Some(needed_ms.max(it.terms_ms.min(now_ms))),
            None => Some(needed_ms),
        })
    }

    /// Returns the next time at which an amendment or the end of an arrangement changes the grants of an operator's details
    /// without an event.
    pub(in crate::node) fn next_change_ms(
        &self,
        version: &Version<Facts>,
    ) -> Result<Option<u64>, NodeError> {
        let now_ms = wall_clock_ms();
        let departures = self.arrangements()?.iter().flat_map(|it| &it.departures);
        let ends = departures.map(|it| it.effective_ms).filter(|it| *it > now_ms);
        Ok(ends.chain(self.current(version)?.next_ms).min())
    }

    fn decide<T>(
        &self,
        agreements: &[Agreement],
        receiver: &str,
        record_type: RecordType,
        version: &Version<Facts>,
        rule: impl FnOnce(&Asked<'_>) -> T,
    ) -> Result<T, NodeError> {
        let authorization = match agreements.iter().any(is_limited_by_authorization) {
            true => self.current(version)?.authorization,
            false => None,
        };
        let mut facts = version.facts.scope(version.recorded_ms);
        if let Some(Authorization { terms, .. }) = &authorization {
            (facts.aeo_types, facts.aeo_roles) = (&terms.types, &terms.roles);
        }
        let asked = Asked { owner: &version.member, receiver, record_type, facts: Some(facts) };
        Ok(rule(&asked))
    }

    fn current(&self, version: &Version<Facts>) -> Result<Current, NodeError> {
        let Facts::Details(details) = &version.facts else { return Ok(Current::default()) };
        let Some(last) = self.authorization(&version.member, &details.number)? else {
            return Ok(Current::default());
        };
        // An immediate amendment is dated by the leader's clock, and never before the first day of the first period.
        let now_ms = wall_clock_ms().max(last.recorded_ms);
        if last.is_settled(AsOf { effective_ms: now_ms, recorded_ms: u64::MAX }) {
            return Ok(Current { authorization: Some(last), next_ms: None });
        }
        let (member, number) = (last.member.as_bytes(), last.number.as_bytes());
        let contract = self.contract(aeo::CONTRACT)?;
        let log = key(contract, &[aeo::HISTORY, last.operator.as_bytes(), member, number]);
        let mut history = Vec::new();
        while let Some(bytes) = read(self.state.record_log_entry(&log, history.len() as u64))? {
            let entry: RecordLogEntry = read(cbor::decode(&bytes))?;
            let transition = read(cbor::decode(&entry.payload))?;
            history.push(Recorded { recorded_ms: entry.time_ms, transition });
        }
        let times = history.iter().map(|it| it.transition.effective_ms);
        let effective_ms = now_ms.max(times.clone().min().unwrap_or(0));
        let as_of = AsOf { effective_ms, recorded_ms: u64::MAX };
        Ok(Current {
            authorization: standing(&history, as_of).map(|it| it.authorization),
            next_ms: times.filter(|it| *it > effective_ms).min(),
        })
    }

    fn arrangements(&self) -> Result<&[Mra], NodeError> {
        if let Some(known) = self.arrangements.get() {
            return Ok(known);
        }
        let Some(contract) = self.contract_id(aeo::CONTRACT)? else { return Ok(&[]) };
        let all = self.all(&key(contract, &[aeo::MRA]))?;
        Ok(self.arrangements.get_or_init(|| all))
    }
}

/// Whether an agreement shares operators' details for mutual recognition, whatever other purposes it names.
pub(in crate::node) fn is_for_recognition(Agreement { terms, .. }: &Agreement) -> bool {
    terms.purposes.contains(&Purpose::Recognition)
        && terms.shares.iter().any(|it| it.record_type == RecordType::Aeo)
}

/// Whether an agreement shares operators' details only for some AEO types or roles.
pub(in crate::node) fn is_limited_by_authorization(Agreement { terms, .. }: &Agreement) -> bool {
    terms.shares.iter().any(|it| !it.aeo_types.is_empty() || !it.aeo_roles.is_empty())
}

/// Returns the time at which two members had both accepted an arrangement that needs consent. The end of an arrangement must
/// not disclose the holders who refused, so an ended arrangement counts unless the two have another one that has not ended.
fn needs_consent_since(arrangements: &[Mra], pair: [&str; 2], now_ms: u64) -> Option<u64> {
    let accepted_ms = |mra: &Mra| {
        let [one, other] = pair.map(|member| mra.acceptances.iter().find(|it| it.member == member));
        Some(one?.accepted_ms.max(other?.accepted_ms))
    };
    let has_ended = |mra: &Mra| {
        let departures = mra.departures.iter().filter(|it| pair.contains(&it.member.as_str()));
        let last_ms = mra.terms.valid_until.map(|it| it.end_ms());
        departures.map(|it| it.effective_ms).chain(last_ms).any(|it| it <= now_ms)
    };
    let all_ended = arrangements.iter().filter(|it| accepted_ms(it).is_some()).all(has_ended);
    let counts = |it: &&Mra| it.terms.needs_consent && (all_ended || !has_ended(it));
    arrangements.iter().filter(counts).filter_map(accepted_ms).min()
}
