//! JSON types of authorizations and related data, for responses and events.

use precinto_member::{as_of::AsKnownExt, names::Names};
use precinto_protocol::{
    aeo::{
        self, Alias, Authorization, Mra, PendingAction, Person, Standing, Terms, Transition,
        withholding::RecordedWithholding,
    },
    cbor,
    outcome::Event,
    proof::{ISSUER_LEFT, Removals},
};
use precinto_wire::{
    authorizations::{IdentifierAnswer, OwnStanding},
    ledger::AsKnown,
    withholdings::WithholdingAnswer,
};
use serde::Serialize;
use utoipa::ToSchema;

use super::details::{OperatorDetailsAnswer, details_answer};
use crate::answers::withholdings;

/// The public part of an authorization as recorded.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct AuthorizationAnswer {
    /// The operator's lookup tag.
    operator: String,
    /// Id of the member that granted the authorization.
    member: String,
    /// The member's authorization number.
    number: String,
    /// First day (UTC) of validity. After a renewal, this is the first day of the renewed period.
    #[schema(format = Date)]
    valid_from: String,
    #[serde(flatten)]
    terms: TermsAnswer,
    /// Last recorded status: `valid`, `suspended`, `revoked`, `withdrawn` or `annulled`.
    status: String,
    /// Ledger time of the last transition, Unix time in milliseconds.
    recorded_ms: u64,
}

impl From<Authorization> for AuthorizationAnswer {
    fn from(authorization: Authorization) -> AuthorizationAnswer {
        AuthorizationAnswer {
            operator: authorization.operator.to_hex(),
            member: authorization.member,
            number: authorization.number,
            valid_from: authorization.valid_from.to_string(),
            terms: authorization.terms.into(),
            status: authorization.status.to_string(),
            recorded_ms: authorization.recorded_ms,
        }
    }
}

/// The terms of an authorization.
#[serde_with::skip_serializing_none]
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct TermsAnswer {
    /// AEO types: `AEOC`, `AEOS`, or both.
    types: Vec<String>,
    /// The operator's roles in the supply chain.
    roles: Vec<String>,
    /// Last day (UTC) of validity; absent if the authorization has no end date.
    #[schema(format = Date)]
    valid_until: Option<String>,
    /// Whether the holder consents to benefits abroad.
    consent: bool,
    /// The operator's identifier; present only if the member's law makes the identifier public.
    identifier: Option<IdentifierAnswer>,
    /// Commitment of the private record, if there is one.
    record: Option<String>,
}

impl From<Terms> for TermsAnswer {
    fn from(terms: Terms) -> TermsAnswer {
        TermsAnswer {
            types: names(&terms.types),
            roles: names(&terms.roles),
            valid_until: terms.valid_until.map(|date| date.to_string()),
            consent: terms.consent,
            identifier: terms.identifier.map(identifier_answer),
            record: terms.record.map(|hash| hash.to_hex()),
        }
    }
}

pub(crate) fn identifier_answer(identifier: aeo::PublicIdentifier) -> IdentifierAnswer {
    IdentifierAnswer { scheme: identifier.scheme, value: identifier.value }
}

/// Returns the status that the authorization would have if its issuer were still a member. The
/// result is empty unless `shown_status` is `issuer-left`, which hides that status.
pub(crate) fn own_standing(
    shown_status: &str,
    authorization: &aeo::StandingAuthorization,
) -> OwnStanding {
    if shown_status != ISSUER_LEFT {
        return OwnStanding::default();
    }
    OwnStanding {
        own_standing: Some(authorization.standing.name().into()),
        own_since_ms: Some(authorization.since_ms),
    }
}

/// An authorization with its status at the effective time.
#[serde_with::skip_serializing_none]
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct StandingAnswer {
    #[serde(flatten)]
    authorization: AuthorizationAnswer,
    /// Status at the effective time: `not-yet-valid`, `valid`, `suspended`, `expired`, `revoked`,
    /// `withdrawn` or `annulled`. Once the issuer is removed from the network, `issuer-left`
    /// replaces `not-yet-valid`, `valid` and `suspended`.
    standing: String,
    /// Whether the authorization was in force, that is, `standing` is `valid`.
    in_force: bool,
    /// Time since which the authorization had this status, Unix time in milliseconds.
    since_ms: u64,
    /// Time since which the authorization had these terms, Unix time in milliseconds.
    terms_since_ms: u64,
    /// Time at which the issuer was removed from the network, if it was, Unix time in milliseconds.
    issuer_left_ms: Option<u64>,
    #[serde(flatten)]
    own: OwnStanding,
    /// The decisions by any party to withhold the holder's benefits, if in force at the effective
    /// time. They do not change the status.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    withheld_by: Vec<WithholdingAnswer>,
    /// With `names=true`: the operator's name and identifiers, if this node holds a record that the
    /// caller may read.
    pub(crate) details: Option<OperatorDetailsAnswer>,
}

impl StandingAnswer {
    /// Like [`StandingAnswer::new`], and adds the holder's details from `names`.
    pub(crate) fn with_names(
        names: &Names,
        standing: aeo::StandingAuthorization,
        removals: &Removals,
        as_of: AsKnown,
    ) -> StandingAnswer {
        let Authorization { member, number, .. } = &standing.authorization;
        let details = details_answer(names, member, number);
        StandingAnswer { details, ..StandingAnswer::new(standing, removals, as_of) }
    }

    pub(crate) fn new(
        standing: aeo::StandingAuthorization,
        removals: &Removals,
        as_of: AsKnown,
    ) -> StandingAnswer {
        let (status, since_ms) = removals.authorization(&standing, as_of.times());
        StandingAnswer {
            issuer_left_ms: removals.removed_ms(&standing.authorization.member, as_of.known_ms),
            own: own_standing(status, &standing),
            withheld_by: withholdings::by_partners(removals, &standing, as_of.times()),
            authorization: standing.authorization.into(),
            standing: status.into(),
            in_force: status == Standing::Valid.name(),
            since_ms,
            terms_since_ms: standing.terms_ms,
            details: None,
        }
    }
}

/// The person who acted, as identified on the ledger.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct PersonAnswer {
    /// Id of the signing key.
    key_id: String,
    /// Pseudonym of the officer for whom a node signed. Only the member can resolve the pseudonym.
    #[serde(skip_serializing_if = "Option::is_none")]
    pseudonym: Option<String>,
}

impl From<Person> for PersonAnswer {
    fn from(person: Person) -> PersonAnswer {
        PersonAnswer {
            key_id: person.key_id.to_string(),
            pseudonym: person.pseudonym.map(hex::encode),
        }
    }
}

/// A change to an authorization.
#[serde_with::skip_serializing_none]
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct TransitionAnswer {
    /// Kind of change: `certify`, `amend`, `suspend`, `reinstate`, `revoke`, `withdraw` or `annul`.
    action: String,
    /// Effective time as stated by the member, Unix time in milliseconds.
    effective_ms: u64,
    /// Reason class. Absent for `certify`. For `amend`, present only if the amendment corrects the
    /// first day of validity.
    class: Option<String>,
    /// The member's reference for its decision; may be empty.
    reference: String,
    /// The proposer, if the change had four-eyes approval.
    proposed_by: Option<PersonAnswer>,
    /// The person who made or approved the change.
    by: PersonAnswer,
    /// The authorization as recorded with this change.
    authorization: AuthorizationAnswer,
}

impl From<Transition> for TransitionAnswer {
    fn from(transition: Transition) -> TransitionAnswer {
        TransitionAnswer {
            action: transition.action.to_string(),
            effective_ms: transition.effective_ms,
            class: transition.class.map(|class| class.to_string()),
            reference: transition.reference,
            proposed_by: transition.proposed_by.map(PersonAnswer::from),
            by: transition.by.into(),
            authorization: transition.authorization.into(),
        }
    }
}

/// A revocation or annulment that awaits four-eyes approval by a second person of the member.
#[serde_with::skip_serializing_none]
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct PendingAnswer {
    /// The operator's lookup tag.
    operator: String,
    /// Id of the member that granted the authorization.
    member: String,
    /// The authorization's number.
    number: String,
    /// Proposed action: `revoke` or `annul`.
    action: String,
    /// Proposed effective time, Unix time in milliseconds. If absent, the change takes effect on
    /// approval.
    effective_ms: Option<u64>,
    /// Reason class.
    class: String,
    /// The member's reference for its decision; may be empty.
    reference: String,
    /// The proposer, who may decline the proposal but may not approve it.
    proposed_by: PersonAnswer,
    /// Id of the proposing transaction. Use this id to approve or decline the proposal.
    proposal: String,
    /// Ledger time of the proposal, Unix time in milliseconds.
    proposed_ms: u64,
    /// Last ledger time at which the proposal can be approved, Unix time in milliseconds.
    expires_ms: u64,
    /// Whether `expires_ms` has passed.
    expired: bool,
    /// With `names=true`: the operator's name and identifiers, if this node holds a record that the
    /// caller may read.
    pub(crate) details: Option<OperatorDetailsAnswer>,
}

impl PendingAnswer {
    /// Converts a proposal. The ledger time `time_ms` determines whether it has expired.
    pub(crate) fn at(pending: PendingAction, time_ms: u64) -> PendingAnswer {
        PendingAnswer {
            operator: pending.operator.to_hex(),
            member: pending.member,
            number: pending.number,
            action: pending.action.to_string(),
            effective_ms: pending.effective_ms,
            class: pending.class.to_string(),
            reference: pending.reference,
            proposed_by: pending.proposed_by.into(),
            proposal: pending.proposal.to_string(),
            proposed_ms: pending.proposed_ms,
            expires_ms: pending.expires_ms,
            expired: pending.expires_ms < time_ms,
            details: None,
        }
    }
}

/// An alias declaration: a statement that another identifier refers to an operator.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct AliasAnswer {
    /// Lookup tag of the alias.
    alias: String,
    /// Lookup tag of the operator that the alias refers to.
    operator: String,
    /// Id of the member that declared the alias.
    member: String,
    /// Alias mode, as last declared: `receiver`, `sender`, `adopted` or `common`.
    mode: String,
    /// The alias in plaintext; present only if the member's law makes the alias public.
    #[serde(skip_serializing_if = "Option::is_none")]
    identifier: Option<IdentifierAnswer>,
    /// Periods in which the declaration was in force, in ledger time, oldest first.
    periods: Vec<PeriodAnswer>,
    /// Whether the declaration was in force.
    in_force: bool,
}

/// A period in which an alias declaration was in force.
#[derive(Debug, Serialize, ToSchema)]
struct PeriodAnswer {
    /// Start of the period, Unix time in milliseconds.
    from_ms: u64,
    /// Time at which the declaration was retired, Unix time in milliseconds; absent while the
    /// declaration is in force.
    #[serde(skip_serializing_if = "Option::is_none")]
    until_ms: Option<u64>,
    /// Alias mode: `receiver`, `sender`, `adopted` or `common`.
    mode: String,
}

impl AliasAnswer {
    /// Converts an alias as the ledger knew it at `at_ms`. Returns `None` if the alias was not
    /// declared yet.
    pub(crate) fn as_known(alias: Alias, at_ms: u64) -> Option<AliasAnswer> {
        let in_force = alias.mode_at(at_ms).is_some();
        let known_periods = alias.periods.into_iter().filter(|period| period.from_ms <= at_ms);
        let periods: Vec<_> = known_periods
            .map(|period| PeriodAnswer {
                from_ms: period.from_ms,
                until_ms: period.until_ms.filter(|until| *until <= at_ms),
                mode: period.mode.to_string(),
            })
            .collect();
        let mode = periods.last()?.mode.clone();
        Some(AliasAnswer {
            alias: alias.alias.to_hex(),
            operator: alias.operator.to_hex(),
            member: alias.member,
            mode,
            identifier: alias.identifier.map(identifier_answer),
            periods,
            in_force,
        })
    }
}

/// A mutual recognition arrangement (MRA) with its history.
#[serde_with::skip_serializing_none]
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct MraAnswer {
    /// Id of the arrangement.
    id: String,
    /// Member ids of the parties.
    parties: Vec<String>,
    /// AEO types that the arrangement recognizes.
    types: Vec<String>,
    /// Supply chain roles that are eligible for benefits.
    roles: Vec<String>,
    /// Whether benefits require the consent of the authorization's holder.
    needs_consent: bool,
    /// First day (UTC) of validity.
    #[schema(format = Date)]
    valid_from: String,
    /// Last day (UTC) of validity; absent if the arrangement has no end date.
    #[schema(format = Date)]
    valid_until: Option<String>,
    /// Pairs of parties for which the arrangement starts later than `valid_from`.
    activations: Vec<ActivationAnswer>,
    /// SHA-256 of the legal text.
    text: Option<String>,
    /// Id of the member that proposed the arrangement, and thereby accepted it.
    proposed_by: String,
    /// Acceptances by the parties, in chronological order.
    acceptances: Vec<AcceptanceAnswer>,
    /// Departures of parties, in chronological order.
    departures: Vec<DepartureAnswer>,
    /// The parties that were removed from the network; absent if there is none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub(crate) former_parties: Vec<FormerPartyAnswer>,
}

/// A party that was removed from the network.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct FormerPartyAnswer {
    /// Member id of the party.
    pub(crate) member: String,
    /// Ledger time of the removal, Unix time in milliseconds.
    pub(crate) removed_ms: u64,
}

/// The start date of a multilateral arrangement between two of its parties.
#[derive(Debug, Serialize, ToSchema)]
struct ActivationAnswer {
    /// Member id of one party.
    a: String,
    /// Member id of the other party.
    b: String,
    /// First day (UTC) on which the arrangement applies between the two parties.
    #[schema(format = Date)]
    from: String,
}

/// A party's acceptance of an arrangement.
#[derive(Debug, Serialize, ToSchema)]
struct AcceptanceAnswer {
    /// Member id of the party.
    member: String,
    /// Ledger time of the acceptance, Unix time in milliseconds.
    accepted_ms: u64,
}

/// A party's departure from an arrangement.
#[derive(Debug, Serialize, ToSchema)]
struct DepartureAnswer {
    /// Member id of the party.
    member: String,
    /// Effective time of the departure, Unix time in milliseconds.
    effective_ms: u64,
    /// Ledger time at which the departure was recorded, Unix time in milliseconds.
    recorded_ms: u64,
}

impl From<Mra> for MraAnswer {
    fn from(mra: Mra) -> MraAnswer {
        let terms = mra.terms;
        let activations = terms.activations.into_iter().map(|pair| ActivationAnswer {
            a: pair.a,
            b: pair.b,
            from: pair.from.to_string(),
        });
        let acceptances = mra.acceptances.into_iter().map(|acceptance| AcceptanceAnswer {
            member: acceptance.member,
            accepted_ms: acceptance.accepted_ms,
        });
        let departures = mra.departures.into_iter().map(|departure| DepartureAnswer {
            member: departure.member,
            effective_ms: departure.effective_ms,
            recorded_ms: departure.recorded_ms,
        });
        MraAnswer {
            id: mra.id,
            parties: terms.parties,
            types: names(&terms.types),
            roles: names(&terms.roles),
            needs_consent: terms.needs_consent,
            valid_from: terms.valid_from.to_string(),
            valid_until: terms.valid_until.map(|date| date.to_string()),
            activations: activations.collect(),
            text: terms.text.map(|hash| hash.to_hex()),
            proposed_by: mra.proposed_by,
            acceptances: acceptances.collect(),
            departures: departures.collect(),
            former_parties: Vec::new(),
        }
    }
}

/// The decoded payload of an event of the `aeo` contract. The event's topic determines which one of
/// the fields is present.
#[serde_with::skip_serializing_none]
#[derive(Debug, Default, Serialize, ToSchema)]
pub(crate) struct AeoPayload {
    /// Payload of `aeo.certified`, `aeo.amended`, `aeo.suspended`, `aeo.reinstated`, `aeo.revoked`,
    /// `aeo.withdrawn` and `aeo.annulled`.
    transition: Option<TransitionAnswer>,
    /// Payload of `aeo.proposed` and `aeo.declined`.
    pending: Option<PendingAnswer>,
    /// Payload of `aeo.alias-declared` and `aeo.alias-retired`.
    alias: Option<AliasAnswer>,
    /// Payload of `aeo.mra-proposed`, `aeo.mra-accepted` and `aeo.mra-left`.
    mra: Option<MraAnswer>,
    /// Payload of `aeo.withheld` and `aeo.lifted`.
    withholding: Option<WithholdingAnswer>,
}

impl AeoPayload {
    /// Decodes an event from a block with the ledger time `time_ms`. The payload is empty if the
    /// event comes from another contract, or from a contract version that this node does not know.
    pub(crate) fn decode(event: &Event, time_ms: u64) -> AeoPayload {
        let mut payload = AeoPayload::default();
        if event.contract != aeo::CONTRACT {
            return payload;
        }
        let bytes = &event.payload;
        match event.topic.as_str() {
            "aeo.proposed" | "aeo.declined" => {
                let pending = cbor::decode(bytes).ok();
                payload.pending = pending.map(|pending| PendingAnswer::at(pending, time_ms));
            }
            "aeo.alias-declared" | "aeo.alias-retired" => {
                let alias = cbor::decode(bytes).ok();
                payload.alias = alias.and_then(|alias| AliasAnswer::as_known(alias, time_ms));
            }
            "aeo.mra-proposed" | "aeo.mra-accepted" | "aeo.mra-left" => {
                payload.mra = cbor::decode::<Mra>(bytes).ok().map(MraAnswer::from);
            }
            "aeo.withheld" | "aeo.lifted" => {
                let recorded = |decision| RecordedWithholding {
                    recorded_ms: time_ms,
                    decision,
                    is_implied: false,
                };
                payload.withholding = cbor::decode(bytes)
                    .ok()
                    .map(|decision| withholdings::answer(&recorded(decision)));
            }
            _ => {
                let transition = cbor::decode::<Transition>(bytes).ok();
                payload.transition = transition.map(TransitionAnswer::from);
            }
        }
        payload
    }
}

fn names<T: ToString>(values: &[T]) -> Vec<String> {
    values.iter().map(ToString::to_string).collect()
}
