"""Verifies the proof of a checked list.

A checked list is a list of operators whose eligibility an officer has checked in bulk.
The file has unsigned rows, and signed bundles from which each row's result is derived.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from datetime import datetime

from precinto.aeo_types import AeoType, Identifier, Mra, Role, Standing, StandingAuthorization
from precinto.cbor import encode
from precinto.register_types import Coverage
from precinto.signer import tagged
from precinto.verify._branches import is_branch, reduced_for_branch
from precinto.verify._coverage import suspended_or_revoked
from precinto.verify._withholdings import Withholding
from precinto.verify.arrangements import read_arrangement
from precinto.verify.bundle import Proof, read_body
from precinto.verify.details import Holder, read_holders
from precinto.verify.eligibility import REASONS, BenefitQuestion, Eligibility, Inputs, as_known
from precinto.verify.entries import is_number, spells
from precinto.verify.question import LAST_MS, check_tag
from precinto.verify.reader import ProofError, Reader, moment, read_all
from precinto.verify.trust import Trust

MAX_LIST_BYTES = 128 * 1024 * 1024

_DETAILED_FORMAT = "precinto/list/2"
_DOMAIN_TAGS = {"precinto/list/1": "precinto/list", _DETAILED_FORMAT: _DETAILED_FORMAT}
"""Maps each format label to the domain tag of the file's hash. Only version 2 can disclose holders'
details.
"""
_MAX_ROWS = 10_000
_MAX_SUBJECTS = 8
_REQUIRED_PART_FIELDS = 2
"""Every part of the file has rows and a bundle. An optional third field has the holders' details."""
_RANKS = {reason: rank for rank, reason in enumerate(REASONS)}


@dataclass(frozen=True, slots=True, kw_only=True)
class ProvenRow:
    """The result for one row of a list."""

    entry: str
    """The officer's text. No member signed it."""
    match: str
    """The node's claim about how the entry matched. No member signed it."""
    proven: bool = False
    eligible: bool | None = None
    """`None` unless the row is proven."""
    reason: str
    """A benefit's reason, `own-authorization`, `no-arrangement` or `no-authorization`. A row that is not
    proven has `not-identified` or `unproven`."""
    authorization: StandingAuthorization | None = None
    """The authorization that decides the result."""
    tie: str | None = None
    """The evidence that the entry refers to `authorization`: `number`, `lookup-key`, `published` or
    `issuer-record`. If `None`, the link is only the officer's claim.
    """
    identifiers: tuple[Identifier, ...] = ()
    """The identifiers for which the result is proven, whatever the entry says."""
    name: str | None = None
    """The legal name of the authorization's holder, if the file discloses it from the issuer's record."""
    withheld: Withholding | None = None
    """The party's decision, if the reason is `withheld`."""
    covers: tuple[Coverage, ...] = ()
    """The types and roles for which the row is eligible."""
    suspended_or_revoked: tuple[StandingAuthorization, ...] = ()
    """For an eligible row, the operator's other authorizations that are suspended or revoked."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ProvenList:
    """The results of a verified list. The proof does not show that the list is complete."""

    proof: Proof
    """The oldest of the file's bundles. Its time counts as the time of the whole proof.

    Its `epoch` (number of recoveries) is replaced by the highest epoch of all bundles, so that a recovery
    between two bundles is reported too.
    """
    party: str
    """The member that would grant the benefits."""
    type: AeoType | None
    """The required type; `None` stands for any."""
    role: Role | None
    """The required role; `None` stands for any."""
    effective: datetime
    known: datetime
    rows: tuple[ProvenRow, ...]
    at_proof: ProvenRow | None = None
    """For a list of one row: the result at the time of the proof, if its reason differs."""


@dataclass(frozen=True, slots=True)
class _Row:
    """A row as the file claims it, before its result is decided."""

    entry: str
    match: str
    subjects: tuple[tuple[str, Identifier | None], ...]
    """The lookup tags to which the node matched the entry, each with its identifier if the file has it."""
    issuer_and_number: tuple[str, str] | None
    """Restricts the row to one authorization. The file format calls this field `only`."""


def is_list(file: bytes) -> bool:
    """Whether a file begins like the proof of a list."""
    # The format label starts at offset 1, after the header of the CBOR array.
    return file.startswith(tuple(map(encode, _DOMAIN_TAGS)), 1)


def verify_list(file: bytes, trust: Trust, lookup_key: bytes | None = None) -> ProvenList:
    """Verifies the proof of a list.

    With the channel's `lookup_key`, also checks that each identifier in the file belongs to its lookup tag.

    Raises:
        ProofError: the file proves nothing.

    """
    if len(file) > MAX_LIST_BYTES:
        raise ProofError(f"the proof of a list exceeds the limit of {MAX_LIST_BYTES} bytes")
    if "aeo" not in trust.contracts:
        raise ProofError("the genesis or trust file does not list the contract aeo")
    label, body = read_all(file, "proof of a list", _read_file)
    return read_all(body, "body of the list", lambda it: _read_list(it, label, trust, lookup_key))


def _read_file(reader: Reader) -> tuple[str, bytes]:
    reader.array(3)
    label = reader.text()
    if label not in _DOMAIN_TAGS:
        raise ProofError("the file is not the proof of a list of a supported version")
    body = reader.binary()
    if reader.hash() != tagged(_DOMAIN_TAGS[label], body):
        raise ProofError("the proof is damaged: request a new copy")
    return label, body


def _read_list(reader: Reader, label: str, trust: Trust, key: bytes | None) -> ProvenList:
    reader.array(5)
    party = reader.text()
    reader.array(2)
    effective_time = moment(reader.number(LAST_MS))
    recorded_time = moment(reader.number(LAST_MS))
    aeo_type = reader.optional(lambda it: it.choice(AeoType))
    role = reader.optional(lambda it: it.choice(Role))
    question = BenefitQuestion(type=aeo_type, role=role)
    rows: list[ProvenRow] = []
    oldest_proof = None
    highest_epoch = 0
    for _ in range(reader.array(1, _MAX_ROWS)):
        field_count = reader.array(2, 3 if label == _DETAILED_FORMAT else 2)
        claimed_rows = [_read_row(reader, key) for _ in range(reader.array(1, _MAX_ROWS))]
        if len(rows) + len(claimed_rows) > _MAX_ROWS:
            raise ProofError(f"the list has more than {_MAX_ROWS} rows")
        proof = read_body(reader, trust)
        details = read_holders(reader, proof.listings) if field_count > _REQUIRED_PART_FIELDS else ()
        holders = {(it.member, it.number): it for it in details}
        inputs = Inputs.of(proof, question, effective_time, min(recorded_time, proof.time))
        rows += map(
            _Part(party, inputs, _arrangements(proof), holders, key is not None).decide, claimed_rows
        )
        oldest_proof = min(oldest_proof or proof, proof, key=lambda it: it.time)
        highest_epoch = max(highest_epoch, proof.epoch)
    assert oldest_proof is not None  # noqa: S101 - for the type checker: the loop ran at least once
    recorded_time = min(recorded_time, oldest_proof.time)
    at_proof = None
    if len(rows) == 1:
        inputs = Inputs.of(proof, question, proof.time, proof.time)
        present = _Part(party, inputs, _arrangements(proof), holders, key is not None).decide(
            claimed_rows[0]
        )
        at_proof = present if present.reason != rows[0].reason else None
    return ProvenList(
        at_proof=at_proof,
        proof=replace(oldest_proof, epoch=highest_epoch),
        party=party,
        type=aeo_type,
        role=role,
        effective=effective_time,
        known=recorded_time,
        rows=tuple(rows),
    )


def _read_row(reader: Reader, key: bytes | None) -> _Row:
    field_count = reader.array(3, 4)
    entry = reader.text()
    match = reader.text()
    subjects = tuple(_read_subject(reader, key) for _ in range(reader.array(0, _MAX_SUBJECTS)))
    return _Row(entry, match, subjects, reader.trailing(4, field_count, _read_pair))


def _read_subject(reader: Reader, key: bytes | None) -> tuple[str, Identifier | None]:
    field_count = reader.array(1, 2)
    tag = reader.hash().hex()
    pair = reader.trailing(2, field_count, _read_pair)
    identifier = Identifier(scheme=pair[0], value=pair[1]) if pair else None
    if identifier and key is not None:
        check_tag(key, identifier, tag)
    return tag, identifier


def _read_pair(reader: Reader) -> tuple[str, str]:
    reader.array(2)
    return reader.text(), reader.text()


def _arrangements(proof: Proof) -> tuple[Mra, ...] | None:
    """Returns all arrangements, if the bundle lists them."""
    listings = (it for it in proof.listings if it.contract == "aeo" and it.components == (b"m",))
    return next((tuple(map(read_arrangement, it.records)) for it in listings), None)


@dataclass(frozen=True, slots=True)
class _Part:
    """The verified data of one part of the file. A part has some rows, and the bundle that proves them."""

    party: str
    inputs: Inputs
    mras: tuple[Mra, ...] | None
    holders: dict[tuple[str, str], Holder]
    has_key: bool
    """Whether the verifier has the lookup key, and has checked the identifiers against their tags."""

    def decide(self, row: _Row) -> ProvenRow:
        inputs = self.inputs
        tags = [tag for tag, _ in row.subjects]
        result = ProvenRow(
            entry=row.entry, match=row.match, reason="unproven" if tags else "not-identified"
        )
        if not tags or self.mras is None or any(it not in inputs.aliases for it in tags):
            return result
        operators = {*tags, *(alias.operator for it in tags for alias in inputs.aliases[it])}
        # Beside a branch, any other subject is the branch's head office.
        own_subjects = tuple(it for it in row.subjects if is_branch(it[1])) or row.subjects
        head_subjects = tuple(it for it in row.subjects if it not in own_subjects)
        # `reached` yields the authorizations that a tag resolves to, directly or through an alias.
        own = [it for tag, _ in own_subjects for it in inputs.reached(tag, self.party)]
        head = [it for tag, _ in head_subjects for it in inputs.reached(tag, self.party)]
        counted_own = [it for it in own if row.issuer_and_number in (None, (it.member, it.number))]
        counted_head = [it for it in head if row.issuer_and_number in (None, (it.member, it.number))]
        authorizations = counted_own + reduced_for_branch(counted_head, counted_own)
        involved_members = {it.member for it in authorizations} | {
            self.party for it in self.mras if self.party in it.parties
        }
        if not operators <= inputs.histories.keys() or any(
            map(inputs.membership.is_unproven, involved_members)
        ):
            return result
        result = replace(result, proven=True, eligible=False)
        if not authorizations:
            return replace(result, reason="no-authorization", identifiers=self._verified_identifiers(row))

        def withholding_tags_of(authorization: StandingAuthorization) -> set[str]:
            is_own = authorization in counted_own
            asked = [tag for tag, _ in (own_subjects if is_own else head_subjects)]
            reached = counted_own if is_own else counted_head
            return inputs.governing(authorization, party=self.party, asked=asked, reached=reached)

        reason, best_authorization = max(
            ((self._reason(it, withholding_tags_of(it)), it) for it in authorizations),
            key=_closeness_to_eligibility,
        )
        row = replace(row, subjects=own_subjects if best_authorization in own else head_subjects)
        result = replace(result, identifiers=self._verified_identifiers(row))
        if reason == "due":
            covers = (
                Coverage(member=it.member, number=it.number, types=found.types, roles=found.roles)
                for it in sorted(authorizations, key=lambda it: (it.member, it.number))
                for found in self._results(it, withholding_tags_of(it))
                if found.reason == "due"
            )
            lost = suspended_or_revoked(own + head)
            result = replace(result, covers=tuple(dict.fromkeys(covers)), suspended_or_revoked=lost)
        if reason == "withheld":
            result = replace(
                result,
                withheld=inputs.deciding(
                    best_authorization, self.party, withholding_tags_of(best_authorization)
                ),
            )
        tie = self._tie(row, best_authorization)
        if holder := self.holders.get((best_authorization.member, best_authorization.number)):
            result = replace(result, name=holder.name)
            if (
                not tie
                and not row.issuer_and_number
                and (matching_identifier := next(holder.spelt_by(row.entry), None))
            ):
                tie = "issuer-record"
                result = replace(result, identifiers=(matching_identifier,))
        if tie == "published" and best_authorization.identifier:
            result = replace(result, identifiers=(best_authorization.identifier,))
        return replace(
            result, eligible=reason == "due", reason=reason, authorization=best_authorization, tie=tie
        )

    def _verified_identifiers(self, row: _Row) -> tuple[Identifier, ...]:
        return tuple(it for _, it in row.subjects if it and self.has_key and not row.issuer_and_number)

    def _results(
        self, authorization: StandingAuthorization, withholding_tags: set[str]
    ) -> list[Eligibility]:
        """Returns the result under each arrangement between the party and a partner that is the issuer."""
        pair = {self.party, authorization.member}
        shared_mras = (it for it in self.mras or () if len(pair) > 1 and pair <= set(it.parties))
        return [
            self.inputs.evaluate(it, self.party, authorization.member, authorization, withholding_tags)
            for it in filter(None, (as_known(it, self.inputs.known) for it in shared_mras))
        ]

    def _reason(self, authorization: StandingAuthorization, withholding_tags: set[str]) -> str:
        if authorization.member == self.party:
            return "own-authorization"
        reasons = (it.reason for it in self._results(authorization, withholding_tags))
        return max(reasons, key=_RANKS.__getitem__, default="no-arrangement")

    def _tie(self, row: _Row, best_authorization: StandingAuthorization) -> str | None:
        """Returns the kind of evidence that links the row's entry to the authorization, if there is any."""
        if row.issuer_and_number:
            return "number" if is_number(row.entry, best_authorization.number) else None
        matching_subjects = [(tag, it) for tag, it in row.subjects if it and spells(row.entry, it)]
        if self.has_key and len(matching_subjects) == len(row.subjects):
            return "lookup-key"
        return (
            "published"
            if (best_authorization.operator, best_authorization.identifier) in matching_subjects
            else None
        )


def _closeness_to_eligibility(result: tuple[str, StandingAuthorization]) -> tuple[object, ...]:
    """Returns the sort key of a reason and its authorization. The highest key decides the row."""
    rank = _RANKS.get(result[0], -1)
    authorization = result[1]
    # `REASONS` lists first the reasons about the arrangement, then `unknown-operator`, then the reasons
    # about the authorization itself. The sort key first compares the reasons of that last group, and treats
    # all other reasons as equal and lower. It then prefers a valid authorization.
    authorization_rank = rank if rank > _RANKS["unknown-operator"] else -1
    return (
        authorization_rank,
        authorization.standing is Standing.VALID,
        rank,
        authorization.valid_from,
        authorization.member,
        authorization.number,
    )
