"""Formats a verified proof as text and as JSON.

A *tie* is the evidence that the identifier or list entry that an officer typed refers to an authorization.
"""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Iterable, Iterator
from dataclasses import asdict, dataclass, replace
from datetime import datetime
from typing import Any

from precinto.aeo_types import HistoryEntry, Mra
from precinto.decode import from_ms, write
from precinto.notation import to_json
from precinto.types import Status
from precinto.verify._answer_text import (
    answer_lines,
    benefit_lines,
    document_lines,
    document_verdict_line,
    row_lines,
    row_verdict_line,
    status_lines,
    transfer_lines,
    utc,
    verdict_line,
    withholding_line,
)
from precinto.verify._contract_states import (
    ContractState,
    contract_states,
    registry_prefix,
    states_by_prefix,
)
from precinto.verify._coverage import coverage_lines
from precinto.verify._documents import ProvenDocument, documents, is_part_of
from precinto.verify.answers import answer, benefit_question
from precinto.verify.arrangements import read_alias
from precinto.verify.authorizations import ProvenAuthorization
from precinto.verify.bundle import Proof
from precinto.verify.eligibility import (
    BenefitQuestion,
    ProvenBenefit,
    arrangements,
    benefits,
    subject,
)
from precinto.verify.former import removal_time
from precinto.verify.listings import Listing
from precinto.verify.lists import ProvenList
from precinto.verify.notarized import Disclosed, RecordVersion
from precinto.verify.question import Answer, Question
from precinto.verify.reader import ProofError
from precinto.verify.transactions import ProvenTransaction
from precinto.verify.trust import signer_name
from precinto.verify.unsupported import UnsupportedError

# The first key components in the state of the `aeo` contract.
_ARRANGEMENTS = b"m"
_HISTORIES = b"h"
_ALIASES = b"i"

CONTRACT_HINT = (
    "if members installed the contract after the genesis, use --trust with a current trust file"
    " from a node that you trust (GET /v1/trust)"
)


def epoch_lines(epoch: int) -> Iterator[str]:
    """Yields a notice if the channel has been recovered."""
    if epoch > 0:
        yield f"Epoch {epoch}: the members recovered this channel after a loss of nodes."
        yield "Transactions acknowledged just before a recovery may be missing."


def replacement_lines(*proofs: Proof) -> Iterator[str]:
    """Yields a notice if the signers of any of the proofs have been replaced."""
    if replacements := [it.signers_replaced for it in proofs if it.signers_replaced]:
        first = min(replacements, key=lambda it: it.height)
        yield f"The signers were replaced at {utc(first.time)}, in block {first.height}."
        yield "Retired keys could backdate a proof; request a new proof for the current state."


@dataclass(frozen=True, slots=True)
class Report:
    """A proof, with the effective time and the recorded time at which its authorizations are evaluated."""

    proof: Proof
    effective: datetime
    known: datetime
    """The recorded time: only data that the ledger had recorded by then counts."""
    benefits: tuple[ProvenBenefit, ...] = ()
    question: Question | None = None
    """The stored question, after command-line options have overridden parts of it."""
    answer: Answer | None = None
    tag: str | None = None
    """A lookup tag that restricts `is_yes` to one operator, if the proof stores no question."""

    @classmethod
    def of(
        cls,
        proof: Proof,
        effective: datetime | None,
        known: datetime | None,
        question: BenefitQuestion | None = None,
        lookup_key: bytes | None = None,
    ) -> Report:
        """Creates a report.

        If the proof stores a question, `effective`, `known` and the fields of `question` each override
        their part of it. Otherwise `effective` defaults to `known`, and `known` to the time of the proof.
        `known` is never later than the proof.
        """
        overrides = given_parts(question)
        if stored_question := proof.question:
            effective = effective or stored_question.effective
            known = known or stored_question.known
        effective = effective or known or proof.time
        known = min(known or proof.time, proof.time)
        shown_question = (
            replace(stored_question, effective=effective, known=known, **overrides)
            if stored_question
            else None
        )
        if stored_question and shown_question:
            shown_question = (
                shown_question
                if shown_question.tag == stored_question.tag
                else replace(shown_question, identifier=None)
            )
            question = benefit_question(shown_question)
        proven_benefits = benefits(proof, question, effective, known)
        tag = overrides.pop("tag", None)
        tags = {it.hex() for listing in proof.listings if (it := subject(listing, _HISTORIES))}
        needs_arrangement = "mra" in overrides if stored_question else bool(overrides)
        if (tag is not None and tag not in tags) or (needs_arrangement and not proven_benefits):
            raise ProofError(
                "the proof is genuine, but is not about this arrangement and operator"
                " (a lookup tag matches only in its own channel)"
            )
        result = answer(proof, shown_question, lookup_key) if shown_question else None
        return cls(proof, effective, known, proven_benefits, shown_question, result, tag)

    def is_yes(self) -> bool:
        """Whether the answer to the question is yes.

        If the proof stores no question, returns whether any operator in it is eligible for a benefit. If
        the proof has no arrangement either, returns whether any authorization in it is in force. Without
        authorizations, its documents decide.

        Raises:
            UnsupportedError: the proof is not about a status, a benefit or a document.

        """
        if self.answer:
            return self.answer.yes is True
        # `UnsupportedError` completes each message below with "is not supported by this verifier".
        if self.question:
            raise UnsupportedError(f"the proof is genuine, but the answer about a {self.question.subject}")
        if arrangements(self.proof, self.known):
            return any(it.due for it in self.benefits)
        groups = [it.authorizations for it in self.proof.listings if it.authorizations is not None]
        if not groups and (proven_documents := self._documents()):
            return any(it.in_force for it in proven_documents)
        if not groups:
            raise UnsupportedError(
                "the proof is genuine, but a check of anything but a status, a benefit or a document"
            )
        histories = (it for group in groups for it in group if self.tag in (None, it.operator))
        return any(
            authorization and authorization.in_force
            for authorization in (it.standing(self.effective, self.known) for it in histories)
        )

    def json(self) -> dict[str, Any]:
        """Returns the full report, with the field names and units of a node's responses."""
        listings = [
            write(it) | {"authorizations": self._authorizations(it), "versions": write(it.versions)}
            for it in self.proof.listings
        ]
        for listing_json, listing in zip(listings, self.proof.listings, strict=True):
            del listing_json["membership"]  # stated once, for the proof
            if listing.withholdings:
                listing_json["withholdings"] = write(listing.withholdings)
        times = {"effective_ms": write(self.effective), "known_ms": write(self.known)}
        benefit_fields = write(
            {"arrangements": arrangements(self.proof, self.known), "benefits": self.benefits}
        )
        question_fields = write(
            {"question": self.question, "answer": self.answer, "stored_question": self.proof.question}
        )
        return {
            "verified": True,
            **write(self.proof),
            **times,
            "transactions": [_transaction_json(it) for it in self.proof.transactions],
            "listings": listings,
            "documents": write(self._documents()),
            "contract_states": write(contract_states(self.proof)),
            **benefit_fields,
            **question_fields,
        }

    def text(self) -> str:
        """Returns the report as text: the proven facts, their signers and time, and the limits."""
        # Texts in a bundle are untrusted, so their control characters must not reach a terminal.
        return "".join(f"{_printable(line)}\n" for line in self._lines())

    def _documents(self) -> tuple[ProvenDocument, ...]:
        return tuple(documents(self.proof.listings, self.effective, self.known))

    def _authorizations(self, listing: Listing) -> list[dict[str, Any]] | None:
        if listing.authorizations is None:
            return None
        return [
            write(it) | {"stood": write(it.standing(self.effective, self.known))}
            for it in listing.authorizations
        ]

    def _lines(self) -> Iterator[str]:
        proof = self.proof
        yield from _head_lines(proof, self._question_lines())
        yield "Proven:"
        for transaction in proof.transactions:
            yield from _transaction_lines(transaction)
        states = states_by_prefix(proof)
        # The report shows a contract's registry entry together with the contract's state, so skip the
        # listing of that entry here.
        registry_prefixes = set(map(registry_prefix, states.values()))
        proven_documents = self._documents()
        yield from (f"  {line}" for it in proven_documents for line in document_lines(it))
        for listing in (it for it in proof.listings if it.prefix not in registry_prefixes):
            if any(is_part_of(listing, it) for it in proven_documents):
                continue
            if subject(listing, _ALIASES):
                yield from self._alias_lines(listing)
            elif subject(listing, _ARRANGEMENTS) is None:
                yield from self._listing_lines(listing, states.get(listing.prefix))
        for name, mra in arrangements(proof, self.known).items():
            yield from _arrangement_lines(mra) if mra else [f"  arrangement {name} does not exist"]
        if proof.disclosed:
            yield from _disclosed_lines(proof.disclosed)
        if not proof.transactions and not proof.listings:
            yield "  that the log had this size and content at that time; the bundle claims nothing else"
        yield ""
        yield from self._limit_lines()

    def _question_lines(self) -> Iterator[str]:
        proof = self.proof
        if proof.question:
            stored = answer_lines(
                "Question stored in the file (not signed)", proof, proof.question, proof.answer
            )
            if self.question and self.question != proof.question:
                yield from answer_lines("Question with your options", proof, self.question, self.answer)
                yield from self._answer_change_lines()
                yield f"The file's question: {next(stored)}"
                yield from stored
            else:
                yield from stored
                yield from self._answer_change_lines()
            return
        if self.benefits:
            yield from (line for it in self.benefits for line in benefit_lines(it))
        else:
            yield from status_lines(proof, self.tag, self.effective, self.known)
        yield from map(document_verdict_line, self._documents())
        yield from transfer_lines(self._documents())
        for transaction in proof.transactions:
            is_committed = transaction.status is Status.COMMITTED
            outcome = "COMMITTED" if is_committed else f"REJECTED [{transaction.code}]"
            yield f"{outcome}: transaction {transaction.id}"
        versions = (it for listing in proof.listings for it in listing.versions or ())
        newest = {(it.member, it.id): it for it in versions}.values()
        yield from (f"WITHDRAWN: record {it.id} of {it.member}" for it in newest if it.withdrawn)
        if any(it.contract in ("aeo", "documents", "reference-tables") for it in proof.listings):
            yield "This file stores no question, so it does not show what the officer asked."

    def _answer_change_lines(self) -> Iterator[str]:
        """Yields notices that the answer can still change, or has changed.

        It can still change if the question is about a time after the proof. It has changed if the same
        question has a different answer at the time of the proof.
        """
        question = self.question
        proof_time = self.proof.time
        if question is None:
            return
        if question.effective > proof_time:
            yield "The question is about a time after the proof, so the answer can still change."
        latest_answer = answer(self.proof, replace(question, effective=proof_time, known=proof_time))
        if latest_answer and self.answer and latest_answer.reason != self.answer.reason:
            yield f"At the time of the proof, the answer is: {verdict_line(question, latest_answer)}"
        yield from transfer_lines(it for it in self._documents() if it.document == question.document)

    def _limit_lines(self) -> Iterator[str]:
        proof = self.proof
        yield "Not proven:"
        yield f"  what happened after {utc(proof.time)}; request a newer bundle for later changes"
        yield "  that the recorded data is true (only that members recorded it)"
        if contract_states(proof):
            yield "  the contract's other keys, and the earlier values of these keys"
        if proof.disclosed:
            yield "  that the record is valid under its schema, and what its other fields contain"
        if (question := self.question) and question.identifier and not (self.answer and self.answer.tie):
            yield "  that the identifier in the question is this operator's: that is the officer's claim"
        elif not question and any(it.authorizations is not None for it in proof.listings):
            yield "  which company an operator tag identifies, and whether that company has other tags"
        members = {it.member for listing in proof.listings for it in listing.authorizations or ()}
        members.update(*(it.parties for it in arrangements(proof, self.known).values() if it))
        for member in sorted(it for it in members if proof.membership and proof.membership.is_unproven(it)):
            yield f"  that {member} is still a member of the network; request a new proof"
        if not all(it.complete for it in self.benefits):
            yield "  that no alias leads to another authorization, and that no omitted result is eligible"

    def _alias_lines(self, listing: Listing) -> Iterator[str]:
        yield f"  all aliases of {listing.components[1].hex()}: {len(listing.records) or 'none'}"
        for alias in map(read_alias, listing.records):
            for period in (period for period in alias.periods if period.start <= self.known):
                until = f" to {utc(period.end)}" if period.end and period.end <= self.known else ""
                yield (
                    f"    {alias.member} ({period.mode}): {alias.operator} from {utc(period.start)}{until}"
                )

    def _listing_lines(self, listing: Listing, state: ContractState | None) -> Iterator[str]:
        if (member := listing.former_member) is not None:
            removals = [f"left the network at {utc(removal_time(it))}" for it in listing.records]
            yield f"  {member} {removals[0] if removals else 'was not removed from the network'}"
            return
        authorizations = listing.authorizations
        versions = listing.versions
        if versions:
            yield from (line for it in versions for line in _version_lines(it))
            return
        if authorizations is None and state:
            yield from _state_lines(state)
            return
        if authorizations is None:
            key_text = ", ".join(_component(it) for it in listing.components) or "any key"
            contract = listing.contract or f"of state prefix {listing.prefix[:8]}"
            yield f"  contract {contract} has {len(listing.records)} records under {key_text}"
            if listing.contract is None:
                yield f"    not interpreted: {CONTRACT_HINT}"
            return
        yield f"  {_listing_scope(listing)}: {len(authorizations) or 'none'}"
        if authorizations:
            yield f"  status on {utc(self.effective)}, according to data recorded by {utc(self.known)}:"
        for it in authorizations:
            yield from self._authorization_lines(it)
        yield from (f"    {withholding_line(it)}" for it in listing.withholdings)

    def _authorization_lines(self, proven_authorization: ProvenAuthorization) -> Iterator[str]:
        authorization = proven_authorization.standing(self.effective, self.known)
        status_text = (
            f"{authorization.standing} since {utc(authorization.since)}"
            if authorization
            else "not recorded yet"
        )
        yield f"    {proven_authorization.member} {proven_authorization.number}: {status_text}"
        yield from (f"      {_history_line(entry)}" for entry in proven_authorization.history)


@dataclass(frozen=True, slots=True)
class ListReport:
    """The results of a verified list."""

    proven: ProvenList

    def is_yes(self) -> bool:
        """Whether every row is proven and eligible."""
        return all(it.eligible for it in self.proven.rows)

    def json(self) -> dict[str, Any]:
        """Returns the head of the proof, the question and the rows."""
        head = replace(self.proven.proof, listings=(), transactions=(), disclosed=None)
        fields = write(replace(self.proven, proof=head))
        fields.pop("at_proof", None)
        claims = ("listings", "transactions", "disclosed", "membership", "question", "answer", "holders")
        return {
            "verified": True,
            **{name: it for name, it in fields.pop("proof").items() if name not in claims},
            **fields,
        }

    def text(self) -> str:
        """Returns what is proven of each row, and what is not."""
        return "".join(f"{_printable(line)}\n" for line in self._lines())

    def _answer_lines(self) -> Iterator[str]:
        proven_list = self.proven
        is_single = len(proven_list.rows) == 1
        if is_single:
            yield from row_lines(proven_list.rows[0])
        else:
            count = Counter(row.eligible for row in proven_list.rows)
            totals = f"{count[True]} eligible, {count[False]} not eligible, {count[None]} not proven"
            yield f"Of {len(proven_list.rows)} rows: {totals}"
        yield (
            f"Eligibility at {proven_list.party!r};"
            f" type: {proven_list.type or 'any'}; role: {proven_list.role or 'any'}"
        )
        yield (f"on {utc(proven_list.effective)}, according to data recorded by {utc(proven_list.known)}")
        if proven_list.at_proof:
            yield f"At the time of the proof, the answer is: {row_verdict_line(proven_list.at_proof)}"
        for number, row in enumerate(() if is_single else proven_list.rows, 1):
            verdict = "ELIGIBLE" if row.eligible else "NOT ELIGIBLE" if row.proven else "NOT PROVEN"
            parts = [f"{number}: {verdict} [{row.reason}]"]
            parts += coverage_lines(row.covers, row.suspended_or_revoked)
            if authorization := row.authorization:
                parts.append(f"{authorization.member} {authorization.number}: {authorization.standing}")
            parts += [withholding_line(row.withheld)] if row.withheld else []
            parts += [f"holder {row.name!r}"] if row.name else []
            parts += [f"tie: {row.tie}"] if row.tie else []
            parts += [f"for {it.scheme!r} {it.value!r}" for it in row.identifiers]
            # The entry comes last and in quotes, so that it cannot imitate the proven parts.
            yield f"  {'; '.join(parts)}; entry (not signed): {row.entry!r}"

    def _lines(self) -> Iterator[str]:
        proven_list = self.proven
        yield from _head_lines(proven_list.proof, self._answer_lines())
        yield "Not proven:"
        is_single = len(proven_list.rows) == 1
        untied_count = sum(1 for row in proven_list.rows if row.authorization and not row.tie)
        if untied_count and not is_single:
            yield f"  for {untied_count} rows without a tie, that the entry names the authorization shown."
            yield "    That link is the officer's claim: compare the entry with the holder's name."
            yield "    --lookup-key can tie an identifier that the issuer neither published nor disclosed."
        if is_single:
            yield "  that the entry has no other reading"
        else:
            yield "  that the list is complete, and that an entry has no other reading"
        yield f"  what happened after {utc(proven_list.proof.time)}, and that the recorded data is true"


def given_parts(question: BenefitQuestion | None) -> dict[str, Any]:
    """Returns the parts of a question that have a value, by name."""
    return {name: it for name, it in asdict(question or BenefitQuestion()).items() if it is not None}


def _head_lines(proof: Proof, answers: Iterable[str]) -> Iterator[str]:
    if lines := list(answers):
        yield from lines
        yield ""
    yield f"The file is genuine as of {utc(proof.time)}, the ledger time of block {proof.height}."
    yield f"Channel {proof.channel}, log of {proof.size} leaves. Signed by:"
    for signer in proof.signed_by:
        yield f"  {signer.member} ({signer_name(signer.node)}) at {utc(signer.time)}"
    yield from epoch_lines(proof.epoch)
    yield from replacement_lines(proof)
    yield ""


def _arrangement_lines(mra: Mra) -> Iterator[str]:
    yield f"  arrangement {mra.id}, from {mra.valid_from} until {mra.valid_until or 'further notice'}"
    consent = "required" if mra.needs_consent else "not required"
    yield f"    {'+'.join(mra.types)} as {'+'.join(mra.roles)}; the holder's consent is {consent}"
    yield from (f"    starts between {it.a} and {it.b} on {it.start}" for it in mra.activations)
    for party in mra.parties:
        steps = [f"accepted at {utc(it.accepted)}" for it in mra.acceptances if it.member == party]
        steps += [f"leaves from {utc(it.effective)}" for it in mra.departures if it.member == party]
        yield f"    {party} {', '.join(steps) or 'has not accepted'}"


def _transaction_lines(transaction: ProvenTransaction) -> Iterator[str]:
    outcome = "committed" if transaction.status is Status.COMMITTED else f"rejected ({transaction.code})"
    author = f"{transaction.member} ({', '.join(transaction.roles)})"
    if transaction.on_behalf:
        author += f" on behalf of its {transaction.on_behalf}"
    yield f"  transaction {transaction.id}"
    yield f"    {transaction.contract} {transaction.method}, signed by {author}"
    yield f"    {outcome} in block {transaction.height} at {utc(transaction.time)}"
    if transaction.status is Status.COMMITTED:
        yield f"    arguments: {_json_line(to_json(transaction.args))}"


def _transaction_json(transaction: ProvenTransaction) -> dict[str, Any]:
    fields: dict[str, Any] = write(transaction)
    if transaction.status is Status.COMMITTED:
        fields["arguments"] = to_json(transaction.args)
    return fields


def _state_lines(state: ContractState) -> Iterator[str]:
    count = len(state.entries) or "none"
    yield f"  all keys of contract {state.contract} that begin with {_json_line(state.prefix)}: {count}"
    for entry in state.entries:
        content = "is a record log:" if "log" in entry else f"= {_json_line(entry['value'])}"
        yield f"    {_json_line(entry['key'])} {content}"
        for it in entry.get("log", ()):
            yield f"      {utc(from_ms(it['time_ms']))}, {it['member']}: {_json_line(it['value'])}"
    yield f"  {state.contract} has version {state.contract_version} and the module {state.code_hash}"


def _json_line(value: object) -> str:
    """Formats a value as JSON, and escapes control and invisible characters."""
    text = json.dumps(value, ensure_ascii=False, separators=(",", ":"))
    return "".join(it if it.isprintable() else json.dumps(it)[1:-1] for it in text)


def _version_lines(version: RecordVersion) -> Iterator[str]:
    withdrawal_text = f", withdrawn ({version.withdrawn})" if version.withdrawn else ""
    status_text = f"recorded at {utc(version.recorded)}{withdrawal_text}"
    yield f"  record {version.id} of {version.member}, version {version.number}, {status_text}"
    for name, fact in version.facts.items():
        yield f"    {name}: {', '.join(fact) if isinstance(fact, tuple) else fact}"


def _disclosed_lines(disclosed: Disclosed) -> Iterator[str]:
    yield (
        f"  fields of record {disclosed.version.id}, version {disclosed.version.number},"
        " as recorded by its owner:"
    )
    yield from (
        f"    {pointer}: {json.dumps(value)}" for pointer, value in disclosed.disclosure.fields.items()
    )


def _history_line(entry: HistoryEntry) -> str:
    reason = f" ({entry.reason})" if entry.reason else ""
    return f"{entry.action}{reason} as of {utc(entry.effective)}, recorded at {utc(entry.recorded)}"


def _listing_scope(listing: Listing) -> str:
    """Describes the authorizations that a listing of histories covers."""
    words = ("of operator", "issued by", "with the number")
    parts = zip(words, listing.components[1:], strict=False)
    return " ".join(["all authorizations", *(f"{word} {_component(it)}" for word, it in parts)])


def _component(component: bytes) -> str:
    return component.decode("ascii") if component.isascii() else component.hex()


def _printable(line: str) -> str:
    return "".join(it if it.isprintable() else "?" for it in line)
