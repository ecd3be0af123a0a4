"""Eligibility for the benefits of an arrangement, decided from a verified proof.

In this module, `effective` is the time that a query is about, and `known` is its recorded time: only data
that the ledger had recorded by then counts. A benefit is "due" if the operator is eligible for it.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, time, timedelta
from itertools import product
from typing import TYPE_CHECKING

from precinto.aeo_types import (
    AeoType,
    Alias,
    AliasMode,
    FormerParty,
    Mra,
    Role,
    Standing,
    StandingAuthorization,
)
from precinto.verify._withholdings import Withholding, has_exemption, is_joined_mark
from precinto.verify.arrangements import read_alias, read_arrangement
from precinto.verify.authorizations import ProvenAuthorization
from precinto.verify.former import Membership
from precinto.verify.listings import Listing

if TYPE_CHECKING:
    from precinto.verify.bundle import Proof

REASONS = {
    "unknown-mra": "the arrangement does not exist",
    "member-not-party": "this administration is not a party",
    "partner-not-party": "the issuer is not a party",
    "mra-not-accepted": "a party has not accepted the arrangement",
    "mra-not-yet-in-force": "the arrangement is not yet in force",
    "mra-ended": "the arrangement has ended",
    "type-not-recognized": "the arrangement does not recognize the type",
    "role-not-recognized": "the arrangement does not cover the role",
    "unknown-operator": "the identifier leads to no authorization",
    "annulled": "the authorization is annulled",
    "revoked": "the authorization is revoked",
    "withdrawn": "the holder gave up the authorization",
    "expired": "the authorization has expired",
    "not-yet-valid": "the authorization is not yet valid",
    "type-not-held": "the authorization is not of the type",
    "role-not-held": "the authorization does not cover the role",
    "no-consent": "the holder has not consented to benefits abroad",
    "suspended": "the authorization is suspended",
    "withheld": "this administration withholds the operator's benefits",
    "due": "the authorization is in force and recognized",
}
"""The reason codes with their meanings. The later a code is listed, the closer the operator is to being
eligible.
"""

_rank = list(REASONS).index
_ReasonAndTime = tuple[str, datetime | None]

# The first key components in the state of the `aeo` contract.
_ARRANGEMENTS = b"m"
_HISTORIES = b"h"
_ALIASES = b"i"


@dataclass(frozen=True, slots=True, kw_only=True)
class BenefitQuestion:
    """A question about benefits. `None` stands for any value."""

    mra: str | None = None
    """Id of the arrangement."""
    tag: str | None = None
    """Lookup tag of the operator's identifier."""
    party: str | None = None
    """The member that would grant the benefit."""
    issuer: str | None = None
    """The member that authorized the operator."""
    type: AeoType | None = None
    role: Role | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class Eligibility:
    """The eligibility of one authorization at one party."""

    party: str
    issuer: str
    number: str | None
    """`None` if the identifier leads to no authorization of this issuer."""
    consent: bool | None
    reason: str
    """`due` if eligible, otherwise the reason code."""
    since: datetime | None
    types: tuple[AeoType, ...]
    """The eligible types. Each is eligible in each of `roles`."""
    roles: tuple[Role, ...]


@dataclass(frozen=True, slots=True, kw_only=True)
class ProvenBenefit:
    """The decision about one identifier under one arrangement."""

    mra: str
    tag: str
    due: bool
    """Whether any result is eligible."""
    reason: str
    """The reason of the result that comes closest to eligibility."""
    complete: bool
    """Whether the proof has all inputs. If not, an omitted authorization might be eligible."""
    results: tuple[Eligibility, ...]


def subject(listing: Listing, kind: bytes) -> bytes | None:
    """If the listing covers all records of `kind` for one lookup tag or id, returns that tag or id."""
    return (
        listing.components[1] if listing.contract == "aeo" and listing.components[:-1] == (kind,) else None
    )


def arrangements(proof: Proof, known: datetime) -> dict[str, Mra | None]:
    """Returns the proof's arrangements by id, as the ledger had recorded them by the time `known`.

    The value is `None` for an arrangement that did not exist then.
    """
    by_id: dict[str, Mra | None] = {}
    removals = [it for it in proof.membership.removed.items() if it[1] <= known] if proof.membership else []
    for listing in proof.listings:
        if (name := subject(listing, _ARRANGEMENTS)) is not None:
            by_id[name.decode(errors="replace")] = None
            for mra in map(read_arrangement, listing.records):
                if known_mra := as_known(mra, known):
                    former_parties = tuple(
                        FormerParty(member=it, removed=removed_at)
                        for it, removed_at in removals
                        if it in mra.parties
                    )
                    by_id[mra.id] = replace(known_mra, former_parties=former_parties)
    return by_id


def as_known(mra: Mra, known: datetime) -> Mra | None:
    """Returns an arrangement as it was recorded at a time; `None` before its proposal."""
    acceptances = tuple(it for it in mra.acceptances if it.accepted <= known)
    departures = tuple(it for it in mra.departures if it.recorded <= known)
    return replace(mra, acceptances=acceptances, departures=departures) if acceptances else None


def benefits(
    proof: Proof,
    question: BenefitQuestion | None = None,
    effective: datetime | None = None,
    known: datetime | None = None,
) -> tuple[ProvenBenefit, ...]:
    """Decides the question for each arrangement and identifier in the proof that matches it.

    The result is empty if there is no match.

    `effective` defaults to `known`, and `known` to the time of the proof. A question that the file stores
    does not count here: `proof.answer` has its answer.
    """
    query = question or BenefitQuestion()
    known = known or proof.time
    inputs = Inputs.of(proof, query, effective or known, known)
    histories = inputs.histories
    aliases = inputs.aliases
    tags = list(aliases or histories) if query.tag is None else [it for it in histories if it == query.tag]
    matching_mras = [it for it in arrangements(proof, known).items() if query.mra in (None, it[0])]
    return tuple(inputs.decide(name, mra, it) for name, mra in matching_mras for it in tags)


@dataclass(frozen=True, slots=True)
class Inputs:
    """The histories and aliases of a proof by lookup tag, with the question about them."""

    histories: Mapping[str, tuple[ProvenAuthorization, ...]]
    aliases: Mapping[str, tuple[Alias, ...]]
    asked: BenefitQuestion
    effective: datetime
    known: datetime
    membership: Membership
    withholdings: Mapping[str, tuple[Withholding, ...]] = field(default_factory=dict)
    is_joined: bool = False
    """Whether an alias links an operator in the proof to another whose benefits are withheld."""

    @classmethod
    def of(cls, proof: Proof, asked: BenefitQuestion, effective: datetime, known: datetime) -> Inputs:
        """Collects the inputs for the question `asked` from the listings of a proof."""
        histories = {}
        aliases = {}
        withholdings = {}
        is_joined = False
        for listing in proof.listings:
            if tag := subject(listing, _HISTORIES):
                histories[tag.hex()] = listing.authorizations or ()
                withholdings[tag.hex()] = listing.withholdings
                is_joined |= any(map(is_joined_mark, listing.records))
            elif tag := subject(listing, _ALIASES):
                aliases[tag.hex()] = tuple(map(read_alias, listing.records))
        membership = proof.membership or Membership(tuple(it.member for it in proof.signed_by), {})
        return cls(histories, aliases, asked, effective, known, membership, withholdings, is_joined)

    def decide(self, name: str, mra: Mra | None, tag: str) -> ProvenBenefit:
        """Decides the question about one identifier under one arrangement."""
        if mra is None:
            return ProvenBenefit(
                mra=name, tag=tag, due=False, reason="unknown-mra", complete=True, results=()
            )
        unproven_parties = set(filter(self.membership.is_unproven, mra.parties))
        needed_tags = {tag, *(it.operator for it in self.aliases.get(tag, ()) if it.member in mra.parties)}
        has_all_listings = tag in self.aliases and needed_tags <= self.histories.keys()
        # If an alias links to an operator whose benefits are withheld, the withholding might be in a
        # listing that the proof omits. So in that case, only a proof with all listings can show `due`.
        may_be_due = has_all_listings or not self.is_joined
        candidates = [it for it in self._results(mra, tag) if it.reason != "due" or may_be_due]
        # Omit a result if the proof does not show whether its party and its issuer are still members. But
        # keep it if the arrangement is not in force between them (`REASONS` up to `mra-ended`), because
        # their membership then makes no difference.
        results = tuple(
            it
            for it in candidates
            if _rank(it.reason) <= _rank("mra-ended") or not unproven_parties & {it.party, it.issuer}
        )
        reason = max((it.reason for it in results), key=_rank, default="unknown-operator")
        complete = has_all_listings and len(results) == len(candidates)
        return ProvenBenefit(
            mra=name, tag=tag, due=reason == "due", reason=reason, complete=complete, results=results
        )

    def _results(self, mra: Mra, tag: str) -> Iterator[Eligibility]:
        query = self.asked
        issuers = sorted({it.member for it in self.reached(tag, None)} or mra.parties)
        for party in mra.parties if query.party is None else [query.party]:
            authorizations = list(self.reached(tag, party))
            for issuer in issuers if query.issuer is None else [query.issuer]:
                if party != issuer or None not in (query.party, query.issuer):
                    issuer_authorizations = [it for it in authorizations if it.member == issuer]
                    for authorization in issuer_authorizations:
                        withholding_tags = self.governing(
                            authorization, party, [tag], issuer_authorizations
                        )
                        yield self.evaluate(mra, party, issuer, authorization, withholding_tags)
                    if not issuer_authorizations:
                        yield self.evaluate(mra, party, issuer, None)

    def reached(self, tag: str, party: str | None) -> Iterator[StandingAuthorization]:
        """Yields the authorizations that a tag resolves to, for `party` or, if `None`, for any member."""
        aliases = self.aliases.get(tag, ())
        for operator in sorted({tag, *(it.operator for it in aliases)}):
            for history in self.histories.get(operator, ()):
                is_reached = operator == tag or any(
                    self._alias_resolves_to(it, party, history) for it in aliases
                )
                if is_reached and (authorization := history.standing(self.effective, self.known)):
                    yield authorization

    def _alias_resolves_to(self, alias: Alias, party: str | None, target: ProvenAuthorization) -> bool:
        # An alias in the mode `RECEIVER` applies only to lookups by the member that declared it. In any
        # other mode, it applies to the lookups of every party, but leads only to authorizations that the
        # declaring member issued.
        return alias.operator == target.operator and any(
            party in (None, alias.member)
            if it.mode is AliasMode.RECEIVER
            else alias.member == target.member
            for it in alias.periods
            if it.start <= self.known and (it.end is None or self.known < it.end)
        )

    def evaluate(
        self,
        mra: Mra,
        party: str,
        issuer: str,
        stood: StandingAuthorization | None,
        governing: Collection[str] = (),
    ) -> Eligibility:
        """Evaluates an authorization of `issuer`, or the lack of one, at `party`.

        `stood` is the authorization with its status at the effective time. `governing` has the lookup tags
        under which a withholding stops the authorization's benefits.
        """
        authorization = stood  # The parameter keeps its name for compatibility.
        query = self.asked
        terms = authorization or mra
        pair = {party, issuer}
        day = next((it.start for it in mra.activations if {it.a, it.b} == pair), mra.valid_from)
        start = datetime.combine(day, time(), UTC)
        refusal = self._refusal(mra, party, issuer, start)
        type_role_pairs = product(
            [query.type] if query.type else terms.types, [query.role] if query.role else terms.roles
        )
        answers = {
            it: refusal or _check_authorization(mra, start, authorization, *it) for it in type_role_pairs
        }
        reason, since = max(answers.values(), key=lambda it: _rank(it[0]))
        queried_values = {"type-not-recognized": query.type, "role-not-recognized": query.role}
        if authorization and reason in queried_values and not queried_values[reason]:
            # The type or role that the arrangement does not recognize came from the authorization's terms,
            # not from the query. The operator might have been eligible under earlier terms, so `since` must
            # not be before the current terms took effect.
            since = (
                max(start, authorization.terms_since)
                if authorization.terms_since <= self.effective
                else None
            )
        eligible_pairs = [kind for kind, answer in answers.items() if answer[0] == "due"]
        if (
            eligible_pairs
            and authorization
            and (decision := self.deciding(authorization, party, governing))
        ):
            if decision.action == "withhold":
                reason = "withheld"
                since = decision.effective
                eligible_pairs = []
            else:
                since = max(filter(None, (since, decision.effective)))
        return Eligibility(
            party=party,
            issuer=issuer,
            number=authorization.number if authorization else None,
            consent=authorization.consent if authorization else None,
            reason=reason,
            since=since,
            types=tuple(dict.fromkeys(it for it, _ in eligible_pairs)),
            roles=tuple(dict.fromkeys(it for _, it in eligible_pairs)),
        )

    def governing(
        self,
        stood: StandingAuthorization,
        party: str,
        asked: Collection[str],
        reached: Collection[StandingAuthorization],
    ) -> set[str]:
        """Returns the tags under which a withholding stops an authorization's benefits.

        `stood` is the authorization, `asked` has the queried tags, and `reached` has the authorizations
        that those tags resolve to. An alias must not bypass a withholding, so the tags of the holders in
        `reached` apply too. They do not apply if a supervisor has exempted this holder, by lifting a
        withholding that was automatically extended from a linked operator (`has_exemption`).
        """
        log = self.withholdings.get(stood.operator, ())
        if has_exemption(it for it in log if it.party == party and it.recorded <= self.known):
            return set(asked)
        return {*asked, *(it.operator for it in reached)}

    def deciding(
        self, stood: StandingAuthorization, party: str, governing: Collection[str]
    ) -> Withholding | None:
        """Returns the withholding decision of `party` that applies to the authorization `stood`.

        A withholding under the holder's own tag takes precedence. Next come the tags in `governing`, in
        sorted order. If no withholding is in force, the result is the latest decision to lift one.
        """
        last_decisions = [self._last_decision(it, party) for it in (stood.operator, *sorted(governing))]
        latest = max(filter(None, last_decisions), key=lambda it: it.effective, default=None)
        return next((it for it in last_decisions if it and it.action == "withhold"), latest)

    def _last_decision(self, tag: str, party: str) -> Withholding | None:
        """Returns the party's last decision under a tag, as of the query's recorded and effective times."""
        party_decisions = (it for it in reversed(self.withholdings.get(tag, ())) if it.party == party)
        return next(
            (it for it in party_decisions if it.recorded <= self.known and it.effective <= self.effective),
            None,
        )

    def _refusal(self, mra: Mra, party: str, issuer: str, start: datetime) -> _ReasonAndTime | None:
        """Returns why the arrangement does not apply between two members, if it does not."""
        pair = {party, issuer}
        acceptance_times = [it.accepted for it in mra.acceptances if it.member in pair]
        departure_times = [it.effective for it in mra.departures if it.member in pair]
        ends = [it for it in departure_times if it <= self.effective]
        if mra.valid_until and mra.valid_until < self.effective.astimezone(UTC).date():
            ends.append(datetime.combine(mra.valid_until + timedelta(days=1), time(), UTC))
        until = min(self.effective, self.known)
        removal_times = [
            it for member, it in self.membership.removed.items() if member in pair and it <= until
        ]
        return _first_matching_rule(
            (party not in mra.parties, "member-not-party", None),
            (issuer not in mra.parties, "partner-not-party", None),
            (len(acceptance_times) < len(pair), "mra-not-accepted", None),
            (self.effective < start, "mra-not-yet-in-force", None),
            (bool(ends), "mra-ended", min(ends + removal_times, default=None)),
            # One member left before the other accepted, so the two were never bound at the same time.
            (
                any(departed_at <= it for departed_at in departure_times for it in acceptance_times),
                "mra-not-accepted",
                None,
            ),
            (bool(removal_times), "mra-ended", min(removal_times, default=None)),
        )


def _first_matching_rule(*rules: tuple[bool, str, datetime | None]) -> _ReasonAndTime | None:
    return next(((reason, since) for applies, reason, since in rules if applies), None)


def _check_authorization(
    mra: Mra, start: datetime, authorization: StandingAuthorization | None, kind: AeoType, role: Role
) -> _ReasonAndTime:
    if kind not in mra.types:
        return "type-not-recognized", start
    if role not in mra.roles:
        return "role-not-recognized", start
    # If the issuer's membership is unproven, `unknown-operator` is only a placeholder, because
    # `Inputs.decide` discards the result.
    if authorization is None or authorization.standing is Standing.ISSUER_UNPROVEN:
        return "unknown-operator", None
    return _first_matching_rule(
        (authorization.standing is Standing.NOT_YET_VALID, "not-yet-valid", None),
        (
            authorization.standing not in (Standing.VALID, Standing.SUSPENDED),
            authorization.standing.value,
            authorization.since,
        ),
        (kind not in authorization.types, "type-not-held", authorization.terms_since),
        (role not in authorization.roles, "role-not-held", authorization.terms_since),
        (mra.needs_consent and not authorization.consent, "no-consent", authorization.terms_since),
        (authorization.standing is Standing.SUSPENDED, "suspended", authorization.since),
    ) or ("due", max(start, authorization.since, authorization.terms_since))
