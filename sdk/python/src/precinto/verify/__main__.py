"""Verifies a proof bundle, and prints what it proves.

The exit status is 0 if the bundle is verified, 1 if it is refused, 2 for a usage error, 5 if --check finds
that the answer is no or unproven, and 6 if this verifier does not support the file or its check.
"""

from __future__ import annotations

import argparse
import json
from dataclasses import replace
from datetime import UTC, date, datetime, time
from pathlib import Path

from precinto._terminal import run_command
from precinto.aeo_types import AeoType, Role
from precinto.signer import read_secret
from precinto.verify import MAX_LIST_BYTES, BenefitQuestion, ProofError, Trust, verify, verify_list
from precinto.verify.lists import is_list
from precinto.verify.reader import OtherChannelError
from precinto.verify.report import ListReport, Report, given_parts
from precinto.verify.unsupported import UnsupportedError


def main(arguments: list[str]) -> int:
    """Runs the command."""
    parser = _parser()
    args = parser.parse_args(arguments)
    try:
        trust = _load_trust(args)
        with args.file.open("rb") as file:
            bundle = file.read(MAX_LIST_BYTES + 1)
        lookup_key = read_secret(args.lookup_key) if args.lookup_key else None
    except (OSError, ValueError, ProofError) as error:
        parser.error(str(error))
    question = BenefitQuestion(
        mra=args.mra,
        tag=args.tag,
        party=args.party,
        issuer=args.issuer,
        type=args.type,
        role=args.role,
    )
    if is_list(bundle) and (args.effective or args.known or given_parts(question)):
        parser.error("the proof of a list states its own times and question: leave out these options")
    report: Report | ListReport | None = None
    try:
        if is_list(bundle):
            report = ListReport(verify_list(bundle, trust, lookup_key))
        else:
            proof = verify(bundle, trust, lookup_key)
            if lookup_key and not proof.question:
                parser.error("--lookup-key applies only to the proof of a list, or a proof with a question")
            for name in given_parts(question):
                if proof.question and getattr(proof.question, name) is None:
                    parser.error(
                        f"--{name} is not a part of the stored question ({proof.question.subject})"
                    )
            report = Report.of(proof, args.effective, args.known, question, lookup_key)
        output = json.dumps(report.json(), indent=2) + "\n" if args.json else report.text()
        exit_status = 5 if args.check and not _passes(report, args, question, lookup_key) else 0
    except UnsupportedError as error:
        if args.json:
            partial_report = report.json() if report else {"verified": False}
            print(json.dumps({**partial_report, "code": error.code, "reason": str(error)}, indent=2))
        else:
            print(f"{report.text() if report else ''}NOT CHECKED: {error} [{error.code}]")
        return 6
    except ProofError as error:
        print(
            json.dumps({"verified": False, "reason": str(error)}) if args.json else _refusal_message(error)
        )
        return 1
    print(output, end="")
    return exit_status


def _passes(
    report: Report | ListReport,
    args: argparse.Namespace,
    question: BenefitQuestion,
    lookup_key: bytes | None,
) -> bool:
    """Whether the report satisfies `--check`. `question` has the parts from the command line."""
    if not report.is_yes():
        return False
    if isinstance(report, ListReport) or args.known or not (args.effective or given_parts(question)):
        return True
    # The user asked their own question, but `report` may have taken its times from the file. No member
    # signed those times, so anyone could set them back to hide a revocation. Therefore check again with all
    # data up to the time of the proof.
    effective = report.effective if args.effective else report.proof.time
    return Report.of(report.proof, effective, report.proof.time, question, lookup_key).is_yes()


def _refusal_message(error: ProofError) -> str:
    if isinstance(error, OtherChannelError):
        return (
            f"FILE OF ANOTHER NETWORK: {error}\n"
            "The file proves nothing here. If you trust that network, pass its genesis or trust file."
        )
    return f"REFUSED: {error}"


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="python -m precinto.verify",
        description="Verify a proof bundle offline, and show what it proves.",
    )
    parser.add_argument("file", type=Path, help="proof bundle, or proof of a checked list (.precinto)")
    trust = parser.add_mutually_exclusive_group(required=True)
    trust.add_argument("--trust", type=Path, metavar="FILE", help="trust file to verify against")
    trust.add_argument("--genesis", type=Path, metavar="FILE", help="channel genesis to verify against")
    parser.add_argument(
        "--members", type=_parse_count, metavar="N", help="required number of signing members"
    )
    time_help = "a date (end of that day) or a time such as 2026-11-22T10:00:00Z"
    parser.add_argument(
        "--effective",
        type=_parse_time,
        metavar="TIME",
        help=f"show authorization status at this time: {time_help} (default: as stored, or --known)",
    )
    parser.add_argument(
        "--known",
        type=_parse_time,
        metavar="TIME",
        help=f"use only data recorded by this time: {time_help} (default: as stored, or the bundle's time)",
    )
    parser.add_argument("--json", action="store_true", help="print the full result as JSON")
    parser.add_argument(
        "--lookup-key",
        type=Path,
        metavar="FILE",
        help="channel's lookup key, which ties the identifiers of a question or a list",
    )
    benefit = parser.add_argument_group(
        "the question",
        "An option replaces its part of the stored question."
        " If the file stores none, an omitted option stands for any value.",
    )
    benefit.add_argument(
        "--check",
        action="store_true",
        help="exit with 5 unless the status is valid, or the operator or every row of a list is eligible",
    )
    benefit.add_argument("--mra", metavar="ID", help="arrangement that the proof must be about")
    benefit.add_argument("--tag", type=str.lower, help="lookup tag of the operator in the proof's channel")
    benefit.add_argument("--party", metavar="MEMBER", help="member that would grant the benefit")
    benefit.add_argument("--issuer", metavar="MEMBER", help="member that authorized the operator")
    benefit.add_argument("--type", type=AeoType, help="type that the benefit requires: AEOC or AEOS")
    benefit.add_argument("--role", type=Role, help="role of the operator, such as exporter")
    return parser


def _load_trust(args: argparse.Namespace) -> Trust:
    if args.trust:
        trust = Trust.from_json(args.trust.read_bytes())
    else:
        trust = Trust.from_genesis(args.genesis.read_bytes())
    return replace(trust, members=args.members) if args.members else trust


def _parse_count(text: str) -> int:
    number = int(text)
    if number < 1:
        raise argparse.ArgumentTypeError("must be at least 1")
    return number


def _parse_time(text: str) -> datetime:
    try:
        return datetime.combine(date.fromisoformat(text), time.max, UTC)
    except ValueError:
        moment = datetime.fromisoformat(text)
    if moment.tzinfo is None:
        raise argparse.ArgumentTypeError("the time must include a time zone, such as Z")
    return moment


if __name__ == "__main__":
    run_command(main)
