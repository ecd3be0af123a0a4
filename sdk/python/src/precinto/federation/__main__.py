"""Trains one image classifier among members that share no scans.

The exit status is 0 on success, 1 on failure, 2 for a usage error, and 130 after an interruption.
"""

from __future__ import annotations

import argparse
import warnings
from collections.abc import Callable
from functools import partial
from importlib import import_module
from pathlib import Path

from precinto import CutOffWarning
from precinto._terminal import run_command
from precinto.federation import MIN_SCANS
from precinto.records.options import add_node, seconds
from precinto.training.__main__ import add_features, run

_DEFAULT_WAIT_SECONDS = 12 * 3600
"""Default wait for the other participants, in seconds. Computing their features can take hours."""


def main(arguments: list[str]) -> int:
    """Runs the command."""
    args = _parser().parse_args(arguments)

    def command() -> int:
        getattr(import_module("precinto.federation.commands"), args.command)(args)
        return 0

    # `run` first checks that Flower (`flwr`) is installed, and otherwise asks for the extra `federation`.
    return run(command, "federation", "flwr")


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="python -m precinto.federation",
        description="Train an X-ray classifier together, sharing no scan (docs/using/FEDERATION.md).",
    )
    commands = parser.add_subparsers(required=True, dest="command", metavar="COMMAND")

    def add_command(name: str, summary: str, *, reads_plan: bool = True) -> Callable[..., object]:
        """Adds a subcommand, and returns the function that adds arguments to it."""
        subparser = commands.add_parser(name, help=summary, description=f"{summary.capitalize()}.")
        if reads_plan:
            subparser.add_argument("plan", type=Path, metavar="PLAN", help="the plan of the run")
            add_node(subparser)
        return subparser.add_argument

    add = add_command("key", "create your member's key directory", reads_plan=False)
    add("directory", type=Path, metavar="DIR", help="new directory, which will also list your groups")
    add("--member", required=True, help="id of your member")

    add_to_plan = add = add_command(
        "plan", "write the plan of a run that your member coordinates", reads_plan=False
    )
    add("name", metavar="NAME", help="name of the run, and id of its agreement")
    add_list = partial(add, required=True, nargs="+", action="extend")
    add_list("--participants", type=Path, metavar="FILE", help="public.json of each partner")
    add_list("--labels", metavar="LABEL", help="codes of the label table")
    add("--address", required=True, metavar="HOST:PORT", help="where participants reach the coordinator")
    add("--output", required=True, type=Path, metavar="FILE", help="new file for the plan")
    add(
        "--min-scans",
        type=int,
        default=MIN_SCANS,
        metavar="N",
        help=f"smallest group of scans (default and minimum: {MIN_SCANS})",
    )
    add_features(add)

    add = add_command("review", "show a plan, and compare it with your key and with its agreement")
    add("--public-key", required=True, type=Path, metavar="FILE", help="public.json of your own member")

    add_to_coordinate = add_command("coordinate", "add the participants' sums, and fit the classifier")
    add_to_coordinate(
        "--listen", metavar="HOST:PORT", help="local address (default: the address in the plan)"
    )

    add_to_join = add = add_command("join", "contribute sums over your own scans, and write the model")
    add("set", type=Path, metavar="SET", help="directory that `python -m precinto.library build` wrote")
    add("--output", required=True, type=Path, metavar="DIR", help="new or empty directory for the model")
    add("--backbone", metavar="NAME|DIR", help="source of the backbone (default: the name in the plan)")
    add("--json", action="store_true", help="print the model card as JSON")

    add = add_command("verify", "check that all participants registered the same weights")
    add("proofs", type=Path, nargs="+", metavar="PROOF", help="files of `precinto model show --proof`")

    for add in (add_to_plan, add_to_coordinate, add_to_join):
        add("--key", required=True, type=Path, metavar="DIR", help="your member's key directory")
    for add in (add_to_coordinate, add_to_join):
        add(
            "--wait",
            type=seconds,
            default=_DEFAULT_WAIT_SECONDS,
            metavar="SECONDS",
            help="wait this long for the others to start (default: 12 hours)",
        )
    return parser


if __name__ == "__main__":
    # Suppress the warning: if the node is cut off, the agreement check fails with a clearer error.
    warnings.simplefilter("ignore", CutOffWarning)
    run_command(main)
