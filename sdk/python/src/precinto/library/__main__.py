"""Imports a directory of X-ray images, or builds a training set from the library.

The exit status is 0 on success, 1 if the result is incomplete, empty or failed, 2 for a usage error, and
130 after an interruption.
"""

from __future__ import annotations

import argparse
import json
import re
import sys
from decimal import Decimal
from pathlib import Path

from precinto import Client, PrecintoError
from precinto._terminal import run_command
from precinto.library.building import build
from precinto.library.intake import command as intake
from precinto.library.intake.options import DESCRIPTION, add_options
from precinto.library.plan import BuildError
from precinto.records.arrival import ARRIVAL_WAIT
from precinto.records.options import add_node, seconds


def main(arguments: list[str]) -> int:
    """Runs the command."""
    args = _parser().parse_args(arguments)
    try:
        with Client.from_token_file(args.node, args.token_file, ca_file=args.ca_file) as client:
            if args.command == "file":
                return intake.run(client, args)
            summary = build(client, args)
    except (PrecintoError, BuildError) as error:
        print(error, file=sys.stderr)
        return 1
    except OSError as error:
        print(f"{error.filename or args.directory}: {error.strerror or error}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        print("Interrupted. Run the same command again to resume.", file=sys.stderr)
        return 130
    print(json.dumps(summary.to_json()) if args.json else "\n".join(summary.lines()), flush=True)
    for it in summary.warnings:
        print(f"warning: {it}", file=sys.stderr)
    if failure := summary.failure():
        print(failure, file=sys.stderr)
    return 1 if failure else 0


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="python -m precinto.library", description="File X-ray images, and build training sets."
    )
    commands = parser.add_subparsers(required=True, dest="command", metavar="COMMAND")
    add_options(commands.add_parser("file", help="file a directory of images", description=DESCRIPTION))
    command = commands.add_parser(
        "build",
        help="write or update a training set",
        description="Write a training set of all own and partners' X-ray images that agreements and"
        " licences allow for training, with their consensus annotations. Run the command again to resume"
        " or update the set. The copies are outside the node's erasure (docs/using/XRAY.md).",
    )
    add = command.add_argument
    add("directory", type=Path, metavar="DIR", help="a new or empty directory, or an earlier set")
    add("--format", required=True, choices=("coco", "yolo"), help="format of the labels")
    add(
        "--table",
        metavar="OWNER/NAME",
        help="published label table that defines the classes; a scan's labels must mean the same there"
        " (default: the only common one, or else the only own one)",
    )
    add("--table-version", metavar="LABEL", help="version of that table (default: the one in force today)")
    add(
        "--validation",
        type=_parse_share,
        default="0.2",
        metavar="SHARE",
        help="expected share of the scans in the validation split (default: 0.2)",
    )
    add("--boxes", action="store_true", help="write the box around each polygon instead of the polygon")
    add(
        "--convert",
        action="store_true",
        help="write 8-bit PNG copies of the images that have more bits, or an ambiguous orientation tag",
    )
    add(
        "--unreviewed",
        action="store_true",
        help="include scans that only one person answered, with or without shapes",
    )
    add(
        "--unannotated",
        action="store_true",
        help="include unexamined scans as empty if their record states that nothing is irregular;"
        " scans that were reviewed as empty need no option",
    )
    add("--research", action="store_true", help="include records whose licence allows only research")
    add(
        "--wait",
        type=seconds,
        metavar="SECONDS",
        help=f"wait this long for missing records (default: {ARRIVAL_WAIT:g}; 0 with --incomplete)",
    )
    add(
        "--incomplete",
        dest="allow_incomplete",
        action="store_true",
        help="write the set even if records or files are missing",
    )
    add("--allow-incomplete", action="store_true", help=argparse.SUPPRESS)
    add("--json", action="store_true", help="print the summary as JSON")
    add_node(command)
    return parser


def _parse_share(text: str) -> Decimal:
    if not re.fullmatch(r"0|0?\.[0-9]{1,9}", text):
        raise argparse.ArgumentTypeError(f"{text}: expected a share from 0 to below 1, such as 0.2")
    return Decimal(text)


if __name__ == "__main__":
    run_command(main)
