"""Says what a proof bundle proves.

Exit status 0 if it is verified, 1 if it is refused, 2 if the question is wrong, 5 if --check finds the
operator, or a row of a list, not eligible.
"""

from __future__ import annotations

import argparse
import json
import sys
from dataclasses import replace
from datetime import UTC, date, datetime, time
from pathlib import Path

from precinto.aeo_types import AeoType, Role
from precinto.signer import read_secret
from precinto.verify import MAX_LIST_BYTES, BenefitQuestion, ProofError, Trust, verify, verify_list
from precinto.verify.lists import is_list
from precinto.verify.report import ListReport, Report


def main(arguments: list[str]) -> int:
    """Runs the command."""
    parser = _parser()
    asked = parser.parse_args(arguments)
    try:
        trust = _trust(asked)
        with asked.file.open("rb") as file:
            bundle = file.read(MAX_LIST_BYTES + 1)
        key = read_secret(asked.lookup_key) if asked.lookup_key else None
    except (OSError, ValueError, ProofError) as error:
        parser.error(str(error))
    if is_list(bundle) and (
        asked.effective or asked.known or _question(asked) not in (None, BenefitQuestion())
    ):
        parser.error("the proof of a list states its own times and question: leave out these options")
    if key and not is_list(bundle):
        parser.error("--lookup-key applies only to the proof of a list")
    report: Report | ListReport
    try:
        if is_list(bundle):
            report = ListReport(verify_list(bundle, trust, key))
            is_due = all(it.eligible for it in report.proven.rows)
        else:
            report = Report.of(verify(bundle, trust), asked.effective, asked.known, _question(asked))
            is_due = any(it.due for it in report.benefits)
        answer = json.dumps(report.json(), indent=2) + "\n" if asked.json else report.text()
    except ProofError as error:
        refusal = (
            json.dumps({"verified": False, "reason": str(error)}) if asked.json else f"REFUSED: {error}"
        )
        print(refusal)
        return 1
    print(answer, end="")
    return 5 if asked.check and not is_due else 0


def _question(asked: argparse.Namespace) -> BenefitQuestion | None:
    question = BenefitQuestion(
        mra=asked.mra,
        tag=asked.tag,
        party=asked.party,
        issuer=asked.issuer,
        type=asked.type,
        role=asked.role,
    )
    return question if asked.check or question != BenefitQuestion() else None


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="python -m precinto.verify",
        description="Verify a proof bundle offline, and show what it proves.",
    )
    parser.add_argument("file", type=Path, help="proof bundle, or proof of a checked list (.precinto)")
    trust = parser.add_mutually_exclusive_group(required=True)
    trust.add_argument("--trust", type=Path, metavar="FILE", help="trust file to verify against")
    trust.add_argument("--genesis", type=Path, metavar="FILE", help="channel genesis to verify against")
    parser.add_argument("--members", type=_count, metavar="N", help="required number of signing members")
    when = "a date (end of that day) or a time such as 2026-11-22T10:00:00Z"
    parser.add_argument(
        "--effective",
        type=_time,
        metavar="TIME",
        help=f"show authorization status at this time: {when} (default: --known)",
    )
    parser.add_argument(
        "--known",
        type=_time,
        metavar="TIME",
        help=f"use only data recorded by this time: {when} (default: the bundle's time)",
    )
    parser.add_argument("--json", action="store_true", help="print the full result as JSON")
    parser.add_argument(
        "--lookup-key",
        type=Path,
        metavar="FILE",
        help="channel's lookup key, which ties a list's identifiers",
    )
    benefit = parser.add_argument_group("proofs of a benefit", "An omitted option stands for any value.")
    benefit.add_argument(
        "--check",
        action="store_true",
        help="exit with 5 unless the operator, or every row of a list, is eligible",
    )
    benefit.add_argument("--mra", metavar="ID", help="arrangement that the proof must be about")
    benefit.add_argument("--tag", type=str.lower, help="lookup tag of the operator in the proof's channel")
    benefit.add_argument("--party", metavar="MEMBER", help="member that would grant the benefit")
    benefit.add_argument("--issuer", metavar="MEMBER", help="member that authorized the operator")
    benefit.add_argument("--type", type=AeoType, help="type that the benefit requires: AEOC or AEOS")
    benefit.add_argument("--role", type=Role, help="role of the operator, such as exporter")
    return parser


def _trust(asked: argparse.Namespace) -> Trust:
    if asked.trust:
        trust = Trust.from_json(asked.trust.read_bytes())
    else:
        trust = Trust.from_genesis(asked.genesis.read_bytes())
    return replace(trust, members=asked.members) if asked.members else trust


def _count(text: str) -> int:
    number = int(text)
    if number < 1:
        raise argparse.ArgumentTypeError("must be at least 1")
    return number


def _time(text: str) -> datetime:
    try:
        return datetime.combine(date.fromisoformat(text), time.max, UTC)
    except ValueError:
        moment = datetime.fromisoformat(text)
    if moment.tzinfo is None:
        raise argparse.ArgumentTypeError("the time must include a time zone, such as Z")
    return moment


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
