"""Formats the answer with which the text of a report starts."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from datetime import UTC, datetime

from precinto.aeo_types import Standing
from precinto.documents import ItemQuantity
from precinto.verify._coverage import coverage_lines, suspended_or_revoked
from precinto.verify._documents import ProvenDocument
from precinto.verify._withholdings import Withholding
from precinto.verify.bundle import Proof
from precinto.verify.eligibility import REASONS, BenefitQuestion, Inputs, ProvenBenefit
from precinto.verify.lists import ProvenRow
from precinto.verify.question import Answer, Question, Subject
from precinto.verify.unsupported import UnsupportedError


def answer_lines(title: str, proof: Proof, question: Question, result: Answer | None) -> Iterator[str]:
    """Yields the answer, then its question and its grounds."""
    withheld = result.withheld if result else None
    if result is None:
        yield f"NOT ANSWERED: {UnsupportedError(f'the answer about a {question.subject}')}"
    elif decision := _withholding_of_status(proof, question, result):
        withheld = decision
        yield f"BENEFITS WITHHELD by {decision.party}; status at the issuer: {result.reason}"
    else:
        yield verdict_line(question, result)
    yield f"  {title}: {_question_line(question)}"
    yield f"  on {utc(question.effective)}, according to data recorded by {utc(question.known)}"
    if result is None:
        return
    if withheld:
        yield f"  {withholding_line(withheld)}"
    if question.subject is Subject.BENEFIT and result.yes:
        # Beside the operator's authorizations, the file may have those of its branch.
        histories = (it for listing in proof.listings for it in listing.authorizations or ())
        statuses = (it.standing(question.effective, question.known) for it in histories)
        lost = suspended_or_revoked(filter(None, statuses))
        yield from (f"  {it}" for it in coverage_lines((), lost))
    if authorization := result.authorization:
        yield (
            f"  authorization {authorization.member} {authorization.number}:"
            f" {authorization.standing} since {utc(authorization.since)}"
        )
        if identifier := authorization.identifier:
            yield f"  published identifier: {identifier.scheme} {identifier.value}"
    if holder := result.holder:
        parts = [repr(holder.name)] if holder.name else []
        parts += [f"{it.scheme} {it.value}" for it in holder.identifiers]
        yield f"  holder, according to the issuer's record: {', '.join(parts)}"
    if result.tie:
        yield f"  tie between the question and the authorization: {result.tie}"


def _withholding_of_status(proof: Proof, question: Question, result: Answer) -> Withholding | None:
    """Returns the withholding in force at the party that asked for the status of a valid authorization."""
    is_valid_status = question.subject is Subject.OPERATOR and result.yes
    if not (is_valid_status and result.authorization and question.party and question.tag):
        return None
    inputs = Inputs.of(proof, BenefitQuestion(), question.effective, question.known)
    decision = inputs.deciding(result.authorization, question.party, [question.tag])
    return decision if decision and decision.action == "withhold" else None


def status_lines(proof: Proof, tag: str | None, effective: datetime, known: datetime) -> Iterator[str]:
    """Yields the status of each authorization in a proof that stores no question."""
    listings = [it for it in proof.listings if it.authorizations is not None]
    lines = []
    for listing in listings:
        decisions = (
            it for it in listing.withholdings if it.recorded <= known and it.effective <= effective
        )
        actions = {(it.operator, it.party): it.action for it in decisions}
        withheld = sorted(key for key, action in actions.items() if action == "withhold")
        for history in listing.authorizations or ():
            status = history.standing(effective, known)
            if status is None or tag not in (None, history.operator):
                continue
            parties = ", ".join(party for operator, party in withheld if operator == history.operator)
            if status.in_force:
                verdict = f"BENEFITS WITHHELD by {parties}" if parties else "IN FORCE"
            else:
                verdict = "NOT PROVEN" if status.standing is Standing.ISSUER_UNPROVEN else "NOT IN FORCE"
            lines.append(f"{verdict}: authorization {status.member} {status.number} [{status.standing}]")
    if listings:
        yield from lines or ["NO AUTHORIZATION in this file"]


def document_verdict_line(document: ProvenDocument) -> str:
    """Returns the status of a document in a proof that stores no question."""
    return f"{_verdict('IN FORCE', document.standing, yes=document.in_force)}: document {document.document}"


def transfer_lines(documents: Iterable[ProvenDocument]) -> Iterator[str]:
    """Yields a notice for each title that passed to another key after the time of the question."""
    for holder in filter(None, (it.later_holder for it in documents)):
        yield f"The title was TRANSFERRED later. At the time of the proof, its holder is {holder}"


def document_lines(document: ProvenDocument) -> Iterator[str]:
    """Yields a document's status, all of its changes, and the movements of its goods."""
    yield f"document with SHA-256 {document.document}: {document.standing}"
    for first in document.changes[:1]:
        until = f" to {first.valid_until}" if first.valid_until else ""
        yield f"  {first.kind} issued by {first.issuer}, valid from {first.valid_from}{until}"
    if document.holder:
        yield f"  held at that time by {document.holder}"
    if document.later_status:
        yield f"  {document.later_status.upper()} after that time"
    for change in document.changes:
        reason = f" ({change.reason})" if change.reason else ""
        holder = f", held by {change.holder}" if change.holder else ""
        yield f"  {utc(change.recorded)}: {change.action}{reason}{holder}"
    for it in document.movements:
        parts = [f"{it.number}. {it.day} {it.movement} at {it.member}: {_goods(it.goods)}"]
        parts += [f"voucher {it.voucher}"] if it.voucher is not None else []
        parts += ["LATE: after the carnet's last day"] if it.late else []
        parts += [f"CANCELLED at {utc(it.cancelled)}"] if it.cancelled else []
        parts += [f"NO EXIT recorded by {gap.member}: {_goods(gap.goods)}" for gap in it.missing_exits]
        yield f"  movement {'; '.join(parts)}"


def _goods(goods: Iterable[ItemQuantity]) -> str:
    return ", ".join(f"{it.pieces} of item {it.item}" for it in goods)


def row_lines(row: ProvenRow) -> Iterator[str]:
    """Yields the answer of a list that has only this row."""
    yield row_verdict_line(row)
    yield from (f"  {it}" for it in coverage_lines(row.covers, row.suspended_or_revoked))
    if row.name:
        yield f"  holder, according to the issuer's record: {row.name!r}"
    if row.withheld:
        yield f"  {withholding_line(row.withheld)}"
    if authorization := row.authorization:
        yield f"  authorization {authorization.member} {authorization.number}: {authorization.standing}"
    yield from (f"  for {it.scheme!r} {it.value!r}" for it in row.identifiers)
    yield f"  entry (not signed): {row.entry!r}"
    if row.tie:
        yield f"  tie between the entry and the authorization: {row.tie}"
    elif row.proven:
        yield "  the officer's claim, not proven: that the answer is about this entry"


def row_verdict_line(row: ProvenRow) -> str:
    """Returns a row's answer with its reason."""
    return _verdict("ELIGIBLE", row.reason, yes=row.eligible)


def verdict_line(question: Question, result: Answer) -> str:
    """Returns an answer with its reason."""
    word = "ELIGIBLE" if question.subject is Subject.BENEFIT else "IN FORCE"
    verdict = _verdict(word, result.reason, yes=result.yes)
    # A document shares some reason codes with authorizations.
    return verdict.replace("the authorization", "the document") if question.document else verdict


def _verdict(word: str, reason: str, *, yes: bool | None) -> str:
    verdict = {True: word, False: f"NOT {word}", None: "NOT PROVEN"}[yes]
    meaning = f": {REASONS[reason]}" if reason in REASONS else ""
    return f"{verdict}{meaning} [{reason}]"


def _question_line(question: Question) -> str:
    """Returns a question in words. Its texts are in quotes, so that they cannot imitate proven parts."""
    operator = (
        f"{question.identifier.scheme!r} {question.identifier.value!r}"
        if question.identifier
        else question.tag
    )
    return {
        Subject.OPERATOR: f"status of operator {operator} at {question.party!r}",
        Subject.AUTHORIZATION: f"status of authorization {question.number!r} of {question.issuer!r}",
        Subject.BENEFIT: f"eligibility of operator {operator} of {question.issuer!r} at {question.party!r}"
        f" under {question.mra!r}, for {question.type} as {question.role}",
        Subject.DOCUMENT: f"status of document {question.document}",
        Subject.TABLE: f"version in force of table {question.table!r} of {question.owner!r}",
    }[question.subject]


def benefit_lines(benefit: ProvenBenefit) -> Iterator[str]:
    verdict = "ELIGIBLE" if benefit.due else "NOT ELIGIBLE"
    yield f"{verdict} under {benefit.mra}: operator {benefit.tag} [{benefit.reason}]"
    for eligibility in benefit.results:
        result = (
            f"eligible for {'+'.join(eligibility.types)} as {'+'.join(eligibility.roles)}"
            if eligibility.types
            else "not eligible"
        )
        yield f"  at {eligibility.party}: {result}: {REASONS[eligibility.reason]} [{eligibility.reason}]"
        consent = "consents" if eligibility.consent else "does not consent"
        yield f"    issuer {eligibility.issuer}" + (
            f", {eligibility.number}: the holder {consent}" if eligibility.number else ""
        )


def withholding_line(withholding: Withholding) -> str:
    verb = "withheld the benefits" if withholding.action == "withhold" else "lifted its withholding"
    grounds = ", ".join(
        filter(
            None,
            (
                withholding.reason,
                withholding.reference,
                withholding.result and f"control result {withholding.result}",
            ),
        )
    )
    if withholding.reference.startswith("not-published"):
        grounds = "grounds not published"
    times = f"from {utc(withholding.effective)}, recorded at {utc(withholding.recorded)}"
    return f"{withholding.party} {verb} at its own border {times} ({grounds})"


def utc(time: datetime) -> str:
    return f"{time.astimezone(UTC):%Y-%m-%d %H:%M:%S} UTC"
