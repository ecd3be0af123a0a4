"""Separates a program's proposals, which have no vote, from the people's work on a scan.

The rule is that of `node/library/src/proposals.rs`. The vectors in `schemas/vectors/consensus.json` check
that both agree.
"""

from __future__ import annotations

from typing import Any

from precinto.signer import tagged

Document = dict[str, Any]

_PREFIX = "proposal:"
_MIN_PEOPLE_FOR_MINORITY = 3


def split(scan: Document) -> tuple[Document, list[Document]]:
    """Returns a scan without its proposals, and those proposals."""
    annotations = scan.get("annotations") or []
    are_checked = _are_guesses_checked(scan)

    def is_proposal(annotation: Document) -> bool:
        return _has_prefix(annotation) or (not are_checked and _is_guess(scan, annotation))

    proposals = [it for it in annotations if is_proposal(it)]
    if not proposals:
        return scan, []
    drawn = [it for it in annotations if not is_proposal(it)]
    authors = {it.get("author") for it in proposals} - {it.get("author") for it in drawn} | {None}
    programs = {_program_of(it) for it in proposals if it.get("author") in authors}
    # `answers` lists the programs too, because earlier releases require every author in it.
    answers = list(scan.get("answers") or ())
    by_programs = [it for it in answers if it.get("author") in authors or it["author"][:8] in programs]
    for answer in by_programs[::-1][: len(programs)]:
        answers.remove(answer)
    answered = scan | {"annotations": drawn, "answers": answers}
    if not all(map(_has_prefix, proposals)):
        answered = _without_count(answered, len(programs))
    return {
        name: it for name, it in answered.items() if it or name not in ("annotations", "answers")
    }, proposals


def attach(scan: Document, proposals: list[Document]) -> Document:
    """Adds proposals to a scan that has none. Each program gets a pseudonym of its own."""
    entries = []
    for number, proposal in enumerate(sorted(proposals, key=lambda it: it["tool"]), 1):
        author = tagged("precinto/program", proposal["tool"].encode()).hex()[:32]
        entries.append(
            proposal | {"id": f"{_PREFIX}{author[:8]}:{number}", "author": author, "review": "proposed"}
        )
    if not entries:
        return scan
    scan = scan | {"annotations": [*scan.get("annotations", ()), *entries]}
    if "answers" in scan:
        scan["answers"] = [*scan["answers"], *_answers_of({it["author"] for it in entries})]
    return scan


def _answers_of(authors: set[str]) -> list[Document]:
    return [{"author": it, "review": "proposed"} for it in sorted(authors)]


def _has_prefix(annotation: Document) -> bool:
    return str(annotation.get("id")).startswith(_PREFIX)


def _program_of(proposal: Document) -> str | None:
    return (
        str(proposal["id"]).split(":")[1]
        if _has_prefix(proposal)
        else proposal.get("author") or proposal.get("tool")
    )


def _is_guess(scan: Document, annotation: Document) -> bool:
    """Whether a program guessed a shape. The program that drew a synthetic image knows its content."""
    device = " ".join((scan.get("device") or {}).get(it, "") for it in ("maker", "model"))
    tool = annotation.get("tool")
    # The device's name may continue with the kind of scanner that the program simulates.
    is_generator = scan.get("nature") == "synthetic" and f"{device} ".lower().startswith(f"{tool} ".lower())
    return (annotation.get("method") == "tool" or tool is not None) and not is_generator


def _are_guesses_checked(scan: Document) -> bool:
    unprefixed = [it for it in scan.get("annotations") or () if not _has_prefix(it)]
    guesses = [it for it in unprefixed if _is_guess(scan, it)]
    # Release 0.6.0 and earlier accepted a guess that people had drawn too. Such a review is no check.
    drawn = {(it.get("image"), it.get("label")) for it in unprefixed if not _is_guess(scan, it)}
    counted = drawn if "agreement" in scan else set()
    return "adjudication" in scan or any(
        it.get("review") == "rejected"
        or (it.get("review") == "accepted" and (it.get("image"), it.get("label")) not in counted)
        for it in guesses
    )


def _without_count(scan: Document, program_count: int) -> Document:
    """Removes the outcome of a count of votes that included programs."""
    agreement = scan.get("agreement")
    scan = {name: it for name, it in scan.items() if name not in ("agreement", "consensus")}
    if not agreement:
        return scan
    scan["annotations"] = [it | {"review": "proposed"} for it in scan["annotations"]]
    people = {it["author"] for it in (*scan["annotations"], *scan["answers"]) if "author" in it}
    person_count = agreement.get("annotators", 0) - program_count
    if person_count > max(len(people), 1) and scan["annotations"]:
        scan["agreement"] = agreement | {"annotators": person_count}
    elif len(people) >= _MIN_PEOPLE_FOR_MINORITY:
        scan["answers"] = _answers_of(people)
    return scan
