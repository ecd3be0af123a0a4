//! Benefit queries: whether an operator is eligible under a mutual recognition arrangement, and
//! why.

use alloc::{
    collections::BTreeSet,
    format,
    string::{String, ToString},
};

use minicbor::{Decode, Encode};

use super::{
    AeoType, AsOf, Date, Mra, Standing, StandingAuthorization, SupplyChainRole,
    withholding::Withholdings,
};
use crate::{
    governance::FormerMember, hash::Hash, identity::MemberId, names::named, proof::Removals,
};

/// Query `benefit`: whether `member` owes a benefit to an operator that `partner` authorized. The
/// result is [`BenefitAnswer`].
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct BenefitQuery {
    /// Id of the arrangement.
    #[n(0)]
    pub mra: String,
    /// The member that would grant the benefit: the administration at whose border the operator
    /// appears.
    #[n(1)]
    pub member: MemberId,
    /// The member that authorized the operator.
    #[n(2)]
    pub partner: MemberId,
    /// Lookup tag of the identifier under which the operator appears.
    #[n(3)]
    pub tag: Hash,
    /// The operator's role in this consignment.
    #[n(4)]
    pub role: SupplyChainRole,
    /// The type that the benefit requires.
    #[n(5)]
    pub aeo_type: AeoType,
    /// The effective and recorded times to query; `None` for the present.
    #[n(6)]
    pub as_of: Option<AsOf>,
}

named! {
    /// The reason why a benefit is due or not. If there are several authorizations, the one closest
    /// to eligibility decides. If several reasons apply to an authorization, the first in this
    /// order is reported.
    #[derive(PartialOrd, Ord)]
    pub enum BenefitReason {
        /// No arrangement has this id.
        UnknownMra = 0, "unknown-mra";
        /// The member that would grant the benefit is not a party.
        MemberNotParty = 1, "member-not-party";
        /// The partner is not a party.
        PartnerNotParty = 2, "partner-not-party";
        /// The member or the partner has not accepted the arrangement.
        MraNotAccepted = 3, "mra-not-accepted";
        /// The arrangement is not yet in force between the member and the partner.
        MraNotYetInForce = 4, "mra-not-yet-in-force";
        /// The arrangement is no longer in force between the member and the partner.
        MraEnded = 5, "mra-ended";
        /// The arrangement does not recognize the type.
        TypeNotRecognized = 6, "type-not-recognized";
        /// The arrangement grants no benefits to this role.
        RoleNotRecognized = 7, "role-not-recognized";
        /// The partner has not authorized an operator with this identifier.
        UnknownOperator = 8, "unknown-operator";
        /// The authorization is annulled: void from the beginning.
        Annulled = 9, "annulled";
        /// The authorization is revoked.
        Revoked = 10, "revoked";
        /// The authorization is withdrawn at its holder's request.
        Withdrawn = 11, "withdrawn";
        /// The authorization has expired.
        Expired = 12, "expired";
        /// The authorization is not yet valid.
        NotYetValid = 13, "not-yet-valid";
        /// The authorization is not of this type.
        TypeNotHeld = 14, "type-not-held";
        /// The authorization does not cover this role.
        RoleNotHeld = 15, "role-not-held";
        /// The holder did not consent.
        NoConsent = 16, "no-consent";
        /// The authorization is suspended; or it is valid, and the member withholds its holder's
        /// benefits.
        Suspended = 17, "suspended";
        /// The benefit is due.
        Due = 18, "due";
    }
}

/// The result of a [`BenefitQuery`]: whether a benefit is due, and why.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct BenefitAnswer {
    /// The reason for the result. The benefit is due only with [`BenefitReason::Due`].
    #[n(0)]
    pub reason: BenefitReason,
    /// The time since which the reason applies, if known, Unix time in milliseconds.
    #[n(1)]
    pub since_ms: Option<u64>,
    /// The authorization that decided the result, if any.
    #[n(2)]
    pub authorization: Option<StandingAuthorization>,
    /// The effective and recorded times to which the result applies.
    #[n(3)]
    pub as_of: AsOf,
}

impl BenefitAnswer {
    /// Whether a benefit is due.
    pub fn is_due(&self) -> bool {
        self.reason == BenefitReason::Due
    }

    /// Whether only the member's withholding keeps the benefit from being due. Such a result has
    /// the reason `Suspended`, although its authorization is valid.
    fn is_withheld(&self) -> bool {
        self.reason == BenefitReason::Suspended
            && self.authorization.as_ref().is_some_and(|it| it.standing == Standing::Valid)
    }

    /// Returns the reason's name. If the member withholds the benefit, returns `withheld`, which
    /// has no [`BenefitReason`] variant.
    #[doc(hidden)]
    pub fn reason_name(&self) -> &'static str {
        if self.is_withheld() { "withheld" } else { self.reason.name() }
    }

    /// Returns the sort key of a result. A greater key is closer to eligibility.
    pub(crate) fn rank(&self) -> (BenefitReason, bool) {
        (self.reason, self.is_withheld())
    }

    /// Applies the member's withholdings to a benefit that is otherwise due. A withholding applies
    /// if it concerns the authorization's operator, the queried tag, or any operator to which that
    /// tag resolved (`resolved_operators`).
    fn after_withholdings(
        self,
        query: &BenefitQuery,
        resolved_operators: impl Iterator<Item = Hash>,
        withholdings: &Withholdings,
    ) -> BenefitAnswer {
        let due_authorization = self.authorization.as_ref().filter(|_| self.is_due());
        let governing_entry = due_authorization.and_then(|standing| {
            withholdings.governing(
                standing.authorization.operator,
                &[query.tag],
                resolved_operators,
                &query.member,
                self.as_of,
            )
        });
        let Some(decision) = governing_entry.map(|it| &it.decision) else { return self };
        let since_ms = Some(decision.effective_ms);
        match decision.is_withheld {
            true => BenefitAnswer { reason: BenefitReason::Suspended, since_ms, ..self },
            // The withholding was lifted. The benefit was not due until then, so `since_ms` must
            // not be earlier than the lifting.
            false => BenefitAnswer { since_ms: since_ms.max(self.since_ms), ..self },
        }
    }

    /// Adjusts the result for members that were removed from the network: a removal counts as
    /// leaving the arrangement. The contract cannot read the member registry, so nodes apply this
    /// function to the contract's results.
    #[must_use]
    pub fn after_removals(self, query: &BenefitQuery, former: &[FormerMember]) -> BenefitAnswer {
        let is_party = |removed: &&FormerMember| {
            removed.member.id == query.member || removed.member.id == query.partner
        };
        let removed_ms = former.iter().filter(is_party).map(|it| it.removed_ms).min();
        let cutoff_ms = self.as_of.effective_ms.min(self.as_of.recorded_ms);
        let Some(removed_ms) = removed_ms.filter(|it| *it <= cutoff_ms) else { return self };
        // A reason that sorts before `MraEnded` means that the arrangement has not come into force
        // between the two members, so a removal changes nothing.
        if self.reason < BenefitReason::MraEnded {
            return self;
        }
        let ended_ms = self.since_ms.filter(|_| self.reason == BenefitReason::MraEnded);
        BenefitAnswer {
            reason: BenefitReason::MraEnded,
            since_ms: Some(ended_ms.map_or(removed_ms, |it| it.min(removed_ms))),
            authorization: None,
            as_of: self.as_of,
        }
    }
}

/// A reason, and the time since which it applies (if known), Unix time in milliseconds.
type ReasonSince = (BenefitReason, Option<u64>);

/// Evaluates a benefit query against the arrangement and the operator's authorizations at `as_of`.
#[deprecated(note = "ignores withholdings; use `ProvenOperators::decide` or `Inquiry::verdict`")]
pub fn benefit(
    query: &BenefitQuery,
    as_of: AsOf,
    mra: Option<&Mra>,
    authorizations: &[StandingAuthorization],
) -> BenefitAnswer {
    benefit_with(query, as_of, mra, authorizations, &Withholdings::default())
}

/// Evaluates a benefit query against the arrangement, the operator's authorizations at `as_of`, and
/// the withholdings.
#[doc(hidden)]
pub fn benefit_with(
    query: &BenefitQuery,
    as_of: AsOf,
    mra: Option<&Mra>,
    authorizations: &[StandingAuthorization],
    withholdings: &Withholdings,
) -> BenefitAnswer {
    let answer = |(reason, since_ms), authorization| BenefitAnswer {
        reason,
        since_ms,
        authorization,
        as_of,
    };
    let in_force_ms = match in_force_since(query, as_of, mra) {
        Ok(since_ms) => since_ms,
        Err(reason_and_start) => return answer(reason_and_start, None),
    };
    let partner_authorizations =
        authorizations.iter().filter(|it| it.authorization.member == query.partner);
    let tags = partner_authorizations.clone().map(|it| it.authorization.operator);
    partner_authorizations
        .map(|standing| {
            answer(
                evaluate_authorization(query, mra, standing, in_force_ms),
                Some(standing.clone()),
            )
        })
        .map(|result| result.after_withholdings(query, tags.clone(), withholdings))
        .max_by_key(BenefitAnswer::rank)
        .unwrap_or_else(|| answer((BenefitReason::UnknownOperator, None), None))
}

/// Returns the time since which the arrangement has been in force between the two members, or the
/// reason why it does not apply. The agreed start day must have begun by `as_of.effective_ms`, and
/// both members must have accepted by `as_of.recorded_ms`.
fn in_force_since(
    query: &BenefitQuery,
    as_of: AsOf,
    mra: Option<&Mra>,
) -> Result<u64, ReasonSince> {
    use BenefitReason::{
        MemberNotParty, MraEnded, MraNotAccepted, MraNotYetInForce, PartnerNotParty,
        RoleNotRecognized, TypeNotRecognized, UnknownMra,
    };
    let accepted_ms = |member: &str| mra?.accepted_ms(member, as_of);
    // The proposal is recorded as the proposer's acceptance. If that acceptance was not yet
    // recorded at `as_of`, the arrangement did not exist yet.
    let mra = mra.filter(|mra| accepted_ms(&mra.proposed_by).is_some());
    let mra = mra.ok_or((UnknownMra, None))?;
    let terms = &mra.terms;
    for (party, reason) in [(&query.member, MemberNotParty), (&query.partner, PartnerNotParty)] {
        if !terms.parties.contains(party) {
            return Err((reason, None));
        }
    }
    let acceptances = accepted_ms(&query.member).zip(accepted_ms(&query.partner));
    let (member_accepted_ms, partner_accepted_ms) = acceptances.ok_or((MraNotAccepted, None))?;
    let since_ms = agreed_start_ms(query, mra);
    if as_of.effective_ms < since_ms {
        return Err((MraNotYetInForce, None));
    }
    let departures = mra.departures.iter().filter(|departure| {
        (departure.member == query.member || departure.member == query.partner)
            && departure.recorded_ms <= as_of.recorded_ms
    });
    let left_ms = departures.map(|it| it.effective_ms).min();
    let end_times = left_ms.into_iter().chain(terms.valid_until.map(|it| it.end_ms()));
    if let Some(ended_ms) = end_times.min().filter(|&end| end <= as_of.effective_ms) {
        return Err((MraEnded, Some(ended_ms)));
    }
    // A party that left before the other accepted has withdrawn its offer, so the arrangement never
    // applied between them.
    if left_ms.is_some_and(|left_ms| left_ms <= member_accepted_ms.max(partner_accepted_ms)) {
        return Err((MraNotAccepted, None));
    }
    if !terms.types.contains(&query.aeo_type) {
        return Err((TypeNotRecognized, Some(since_ms)));
    }
    if !terms.roles.contains(&query.role) {
        return Err((RoleNotRecognized, Some(since_ms)));
    }
    Ok(since_ms)
}

/// Returns the agreed start time of the arrangement between the two members.
fn agreed_start_ms(query: &BenefitQuery, mra: &Mra) -> u64 {
    let mut pair = [&query.member, &query.partner];
    pair.sort();
    let activations = &mra.terms.activations;
    let pair_start = activations.iter().find(|it| [&it.a, &it.b] == pair).map(|it| it.from);
    pair_start.unwrap_or(mra.terms.valid_from).max(mra.terms.valid_from).start_ms()
}

/// Evaluates one authorization under an arrangement that has been in force since `in_force_ms`.
fn evaluate_authorization(
    query: &BenefitQuery,
    mra: Option<&Mra>,
    standing: &StandingAuthorization,
    in_force_ms: u64,
) -> ReasonSince {
    let since_status_change = |reason| (reason, Some(standing.since_ms));
    let terms_ms = Some(standing.terms_ms);
    let terms = &standing.authorization.terms;
    let needs_consent = mra.is_some_and(|mra| mra.terms.needs_consent);
    match standing.standing {
        Standing::Annulled => since_status_change(BenefitReason::Annulled),
        Standing::Revoked => since_status_change(BenefitReason::Revoked),
        Standing::Withdrawn => since_status_change(BenefitReason::Withdrawn),
        Standing::Expired => since_status_change(BenefitReason::Expired),
        Standing::NotYetValid => (BenefitReason::NotYetValid, None),
        _ if !terms.types.contains(&query.aeo_type) => (BenefitReason::TypeNotHeld, terms_ms),
        _ if !terms.roles.contains(&query.role) => (BenefitReason::RoleNotHeld, terms_ms),
        _ if needs_consent && !terms.consent => (BenefitReason::NoConsent, terms_ms),
        Standing::Suspended => since_status_change(BenefitReason::Suspended),
        Standing::Valid => {
            let since_ms = in_force_ms.max(standing.since_ms).max(standing.terms_ms);
            (BenefitReason::Due, Some(since_ms))
        }
    }
}

/// States the result of a benefit query in one sentence.
pub fn explain(query: &BenefitQuery, answer: &BenefitAnswer) -> String {
    let BenefitQuery { mra, member, partner, role, aeo_type, .. } = query;
    let number = answer.authorization.as_ref().map(|it| it.authorization.number.as_str());
    let number = number.unwrap_or_default();
    let since =
        answer.since_ms.map(|since| format!(" since {}", format_time(since))).unwrap_or_default();
    let reason = match answer.reason {
        BenefitReason::Due => {
            return format!(
                "Eligible for MRA benefits{since}: {partner}'s authorization {number} is in force \
                 and {member} recognizes it under {mra}."
            );
        }
        BenefitReason::UnknownMra => format!("arrangement {mra} does not exist"),
        BenefitReason::MemberNotParty => format!("{member} is not a party to {mra}"),
        BenefitReason::PartnerNotParty => format!("{partner} is not a party to {mra}"),
        BenefitReason::MraNotAccepted => {
            format!("{member} and {partner} have not both accepted {mra}")
        }
        BenefitReason::MraNotYetInForce => {
            format!("{mra} is not yet in force between {member} and {partner}")
        }
        BenefitReason::MraEnded => {
            format!("{mra} is no longer in force between {member} and {partner}{since}")
        }
        BenefitReason::TypeNotRecognized => format!("{mra} does not recognize the type {aeo_type}"),
        BenefitReason::RoleNotRecognized => format!("{mra} grants no benefits to the role {role}"),
        BenefitReason::UnknownOperator => {
            format!("{partner} has not authorized an operator with this identifier")
        }
        BenefitReason::Annulled => {
            format!(
                "authorization {number} of {partner} was annulled: it is void from the beginning"
            )
        }
        BenefitReason::Revoked => format!("authorization {number} of {partner} is revoked{since}"),
        BenefitReason::Withdrawn => {
            format!(
                "authorization {number} of {partner} is withdrawn at its holder's request{since}"
            )
        }
        BenefitReason::Expired => format!("authorization {number} of {partner} is expired{since}"),
        BenefitReason::NotYetValid => {
            format!("authorization {number} of {partner} is not yet valid")
        }
        BenefitReason::TypeNotHeld => {
            format!("authorization {number} of {partner} is not of the type {aeo_type}")
        }
        BenefitReason::RoleNotHeld => {
            format!("authorization {number} of {partner} does not cover the role {role}")
        }
        BenefitReason::NoConsent => {
            format!("the holder of authorization {number} of {partner} did not consent")
        }
        BenefitReason::Suspended if answer.is_withheld() => format!(
            "{member} has withheld this operator's benefits{since}; authorization {number} of {partner} stays valid"
        ),
        BenefitReason::Suspended => {
            format!("authorization {number} of {partner} is suspended{since}")
        }
    };
    format!("Not eligible for MRA benefits: {reason}.")
}

/// Like [`explain`], but appends a sentence if the member or the partner is known to have left the
/// network.
pub fn explain_with(query: &BenefitQuery, answer: &BenefitAnswer, removals: &Removals) -> String {
    let mut text = explain(query, answer);
    for member in BTreeSet::from([&query.member, &query.partner]) {
        if let Some(removed_ms) = removals.removed_ms(member, answer.as_of.recorded_ms) {
            text += &format!(" {member} left the network on {}.", format_time(removed_ms));
        }
    }
    text
}

/// Formats a time for display, in UTC.
fn format_time(time_ms: u64) -> String {
    let minutes = time_ms / 60_000 % (24 * 60);
    match minutes {
        0 => Date::of_ms(time_ms).to_string(),
        _ => format!("{} {:02}:{:02} UTC", Date::of_ms(time_ms), minutes / 60, minutes % 60),
    }
}
