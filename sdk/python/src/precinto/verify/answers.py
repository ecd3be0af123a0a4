"""The answer to a question about a status, a benefit or a document, derived from a verified proof."""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

from precinto.aeo_types import Standing, StandingAuthorization
from precinto.verify._documents import documents
from precinto.verify.details import Holder
from precinto.verify.eligibility import BenefitQuestion, Inputs, arrangements
from precinto.verify.question import Answer, Question, Subject, check_tag
from precinto.verify.reader import ProofError

if TYPE_CHECKING:
    from precinto.verify.bundle import Proof

_UNPROVEN = Answer(yes=None, reason="unproven")


def answer(proof: Proof, question: Question, lookup_key: bytes | None = None) -> Answer | None:
    """Answers a question from the data of a proof.

    The question can be `proof.question`, or a changed copy of it. Returns `None` if the question is about a
    table.

    Raises:
        ProofError: the question's identifier does not match its tag under the lookup key. Without a key,
            the error means that the identifier differs from the one that the authorization publishes.

    """
    if lookup_key is not None and question.identifier:
        check_tag(lookup_key, question.identifier, question.tag)
    if (derive := _ANSWER_FUNCTIONS.get(question.subject)) is None:
        return None
    result = derive(proof, question)
    if (authorization := result.authorization) is None:
        return result
    # Without the lookup key, the question's identifier can only be compared with the one that the
    # authorization publishes. Skip that comparison if an alias led to the authorization, because it then
    # rightly has a different tag and identifier.
    must_match_published = lookup_key is None and authorization.operator == question.tag
    if must_match_published and authorization.identifier not in (None, question.identifier):
        raise ProofError("the question names another identifier than the authorization publishes")
    holder = next(
        (
            it
            for it in proof.holders
            if (it.member, it.number) == (authorization.member, authorization.number)
        ),
        None,
    )
    return replace(
        result,
        holder=holder,
        tie=_identity_evidence(question, authorization, holder, has_key=lookup_key is not None),
    )


def benefit_question(it: Question) -> BenefitQuestion:
    """Returns the parts of the question `it` that decide a benefit."""
    return BenefitQuestion(
        mra=it.mra, tag=it.tag, party=it.party, issuer=it.issuer, type=it.type, role=it.role
    )


def _answer_operator(proof: Proof, question: Question) -> Answer:
    inputs = Inputs.of(proof, BenefitQuestion(), question.effective, question.known)
    if question.tag is None or question.tag not in inputs.histories:
        return _UNPROVEN
    # Take the authorizations that the lookup tag resolves to, directly or through an alias.
    authorizations = inputs.reached(question.tag, question.party)
    return _status_answer(
        max(authorizations, key=lambda it: (it.in_force, it.valid_from, it.member, it.number), default=None)
    )


def _answer_authorization(proof: Proof, question: Question) -> Answer:
    authorizations = (it for listing in proof.listings for it in listing.authorizations or ())
    for authorization in authorizations:
        if (authorization.member, authorization.number) == (question.issuer, question.number):
            return _status_answer(authorization.standing(question.effective, question.known))
    return _UNPROVEN


def _answer_benefit(proof: Proof, question: Question) -> Answer:
    mras = arrangements(proof, question.known)
    if question.mra not in mras or question.tag is None:
        return _UNPROVEN
    inputs = Inputs.of(proof, benefit_question(question), question.effective, question.known)
    benefit = inputs.decide(question.mra, mras[question.mra], question.tag)
    # An incomplete proof can show that the operator is eligible (`due`). It cannot show the opposite,
    # because an authorization that it omits might be eligible.
    if not benefit.complete and not benefit.due:
        return _UNPROVEN
    authorizations = {(it.member, it.number): it for it in inputs.reached(question.tag, question.party)}
    deciding_result = next((it for it in reversed(benefit.results) if it.reason == benefit.reason), None)
    authorization = (
        authorizations[deciding_result.issuer, deciding_result.number]
        if deciding_result and deciding_result.number is not None
        else None
    )
    result = Answer(yes=benefit.due, reason=benefit.reason, authorization=authorization)
    if deciding_result and authorization and result.reason == "withheld":
        issuer_authorizations = [
            it for it in authorizations.values() if it.member == deciding_result.issuer
        ]
        # Find the lookup tags under which a withholding stops this authorization's benefits. Then report
        # the party's decision under these tags.
        tags = inputs.governing(authorization, deciding_result.party, [question.tag], issuer_authorizations)
        return replace(result, withheld=inputs.deciding(authorization, deciding_result.party, tags))
    return result


def _answer_document(proof: Proof, question: Question) -> Answer:
    for document in documents(proof.listings, question.effective, question.known):
        if document.document == question.document:
            return Answer(yes=document.in_force, reason=document.standing)
    return _UNPROVEN


_ANSWER_FUNCTIONS = {
    Subject.OPERATOR: _answer_operator,
    Subject.AUTHORIZATION: _answer_authorization,
    Subject.BENEFIT: _answer_benefit,
    Subject.DOCUMENT: _answer_document,
}


def _status_answer(authorization: StandingAuthorization | None) -> Answer:
    if authorization is None:
        return Answer(yes=False, reason="no-authorization")
    yes = None if authorization.standing is Standing.ISSUER_UNPROVEN else authorization.in_force
    return Answer(yes=yes, reason=authorization.standing.value, authorization=authorization)


def _identity_evidence(
    question: Question, authorization: StandingAuthorization, holder: Holder | None, *, has_key: bool
) -> str | None:
    """Returns the kind of evidence that links the question to `authorization` (`Answer.tie`)."""
    if question.subject is Subject.AUTHORIZATION:
        return "number"
    if (identifier := question.identifier) is None:
        return None
    if has_key:
        return "lookup-key"
    if (authorization.operator, authorization.identifier) == (question.tag, identifier):
        return "published"
    matching_identifiers = holder.spelt_by(identifier.value) if holder else ()
    return "issuer-record" if any(it.scheme == identifier.scheme for it in matching_identifiers) else None
