"""Says what a proof bundle proves.

Exit status 0 if it is verified, 1 if it is refused, 2 if the question is wrong.
"""

from __future__ import annotations

import argparse
import json
import sys
from dataclasses import replace
from datetime import UTC, date, datetime, time
from pathlib import Path

from precinto.verify import MAX_BYTES, ProofError, Trust, verify
from precinto.verify.report import Report


def main(arguments: list[str]) -> int:
    """Runs the command."""
    parser = _parser()
    asked = parser.parse_args(arguments)
    try:
        trust = _trust(asked)
        with asked.file.open("rb") as file:
            bundle = file.read(MAX_BYTES + 1)
    except (OSError, ProofError) as error:
        parser.error(str(error))
    try:
        report = Report.of(verify(bundle, trust), asked.effective, asked.known)
        answer = json.dumps(report.json(), indent=2) + "\n" if asked.json else report.text()
    except ProofError as error:
        refusal = (
            json.dumps({"verified": False, "reason": str(error)}) if asked.json else f"REFUSED: {error}"
        )
        print(refusal)
        return 1
    print(answer, end="")
    return 0


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="python -m precinto.verify",
        description="Verify a proof bundle offline, and show what it proves.",
    )
    parser.add_argument("file", type=Path, help="proof bundle (.precinto)")
    trust = parser.add_mutually_exclusive_group(required=True)
    trust.add_argument("--trust", type=Path, metavar="FILE", help="trust file to verify against")
    trust.add_argument("--genesis", type=Path, metavar="FILE", help="channel genesis to verify against")
    parser.add_argument("--members", type=_count, metavar="N", help="required number of signing members")
    when = "a date (end of that day) or a time such as 2026-11-22T10:00:00Z (default: the bundle's time)"
    parser.add_argument(
        "--effective", type=_time, metavar="TIME", help=f"show authorization status at this time: {when}"
    )
    parser.add_argument(
        "--known", type=_time, metavar="TIME", help=f"use only data recorded by this time: {when}"
    )
    parser.add_argument("--json", action="store_true", help="print the full result as JSON")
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
