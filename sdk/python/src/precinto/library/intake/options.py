"""The options of the command `file`."""

from __future__ import annotations

import argparse
from pathlib import Path

from precinto.annotations.yolo import COLUMNS
from precinto.library.intake._conveyances import HEADINGS
from precinto.library.intake.listing import SCHEMES, TIME_EXAMPLE, record_time
from precinto.records import Licence, Nature
from precinto.records.options import add_node

DESCRIPTION = (
    "File each PNG, TIFF or JPEG image below a directory as a scan, with its labels and its file."
    " Nothing is filed if any image has a problem. Run the command again to resume."
)


def add_options(command: argparse.ArgumentParser) -> None:
    """Adds the arguments."""
    command.add_argument("directory", type=Path, metavar="DIR", help="the directory with the images")
    _add_labels(command)
    _add_facts(command)
    add = command.add_argument
    add("--dry-run", action="store_true", help="validate everything, and file nothing")
    add("--skip-invalid", action="store_true", help="file the other images if some have problems")
    add(
        "--correct",
        action="store_true",
        help="file a new version of each scan that differs from this input",
    )
    add(
        "--no-file-names",
        action="store_true",
        help="store no file names, because a node before 0.6 cannot receive a scan that has one;"
        " --correct removes stored names",
    )
    add("--report", type=Path, metavar="FILE", help="write each file's outcome and reference as JSON lines")
    add("--json", action="store_true", help="print the summary as JSON")
    add_node(command)


def _add_labels(command: argparse.ArgumentParser) -> None:
    group = command.add_argument_group("labels")
    add = group.add_mutually_exclusive_group().add_argument
    add("--coco", type=Path, nargs="+", action="extend", metavar="FILE", help="read these COCO files")
    add("--yolo", type=Path, metavar="DIR", help="read the YOLO label files below this directory")
    add(
        "--label-directories",
        type=int,
        nargs="?",
        const=1,
        choices=range(1, 10),
        metavar="LEVEL",
        help="take each image's label from its subdirectory at this level (default: 1)",
    )
    add = group.add_argument
    add(
        "--list",
        type=Path,
        metavar="FILE",
        help=f"read this CSV file; columns: file, label, captured, reference, {', '.join(SCHEMES)},"
        f" {', '.join(HEADINGS)}",
    )
    add(
        "--table",
        metavar="OWNER/NAME",
        help="published label table; optional if there is only one among your member's tables and the"
        " common ones. With --correct, filed scans switch to this table",
    )
    add("--table-version", metavar="LABEL", help="version of that table (default: the one in force today)")
    _add_pairs(group, "--rename", "LABEL=CODE", "file a label of the collection as this code of the table")
    add(
        "--redefine",
        action="append",
        default=[],
        metavar="CODE",
        help="with --correct, keep this code on filed scans, although the new table or version gives it"
        " another meaning; repeatable",
    )
    add(
        "--clean-label",
        action="append",
        default=[],
        metavar="LABEL",
        help="treat this label as the statement that an image shows no irregularity; repeatable",
    )
    add(
        "--without-annotations",
        choices=("clean", "unknown", "skip"),
        help="file images without annotations as showing no irregularity, or as not examined, or skip them",
    )
    add(
        "--orientation",
        choices=("displayed", "stored"),
        help="state whether the annotation tool applied the EXIF orientation (displayed) or not (stored)",
    )
    add(
        "--reviewed",
        action="store_true",
        help="state that a second person has checked the labels, and the images without any",
    )
    add(
        "--tool",
        help="add the labels to new and stored scans as the proposals of this program, with its version",
    )
    add("--boxes", action="store_true", help="file the box around each outline instead")
    add("--clip", action="store_true", help="cut shapes at the edges of their image")
    add("--classes", type=Path, metavar="FILE", help="read YOLO's class names from this list or YAML file")
    add(
        "--columns", choices=COLUMNS, metavar="LAYOUT", help=f"read YOLO's columns as: {'; '.join(COLUMNS)}"
    )


def _add_facts(command: argparse.ArgumentParser) -> None:
    group = command.add_argument_group("facts that each record asserts")
    add = group.add_argument
    add("--nature", required=True, choices=[it.value for it in Nature], help="origin of the images")
    add("--licence", required=True, choices=[it.value for it in Licence], help="permitted use")
    add("--licence-text", metavar="TEXT", help="name or address of the licence")
    add("--maker", required=True, help="maker of the scanner, or of the generating program")
    add("--model", required=True, help="model of the scanner, or name of the program")
    add(
        "--captured",
        type=_parse_time,
        metavar="TIME",
        help="time of capture, unless --list has it for each image",
    )
    for name, where in (("images", "in the images"), ("metadata", "in the files' metadata")):
        add(
            f"--personal-data-in-{name}",
            required=True,
            choices=("none-there", "removed"),
            help=f"attest, under your pseudonym, that no person can be recognized {where}",
        )
    add(
        "--bit-depth",
        type=int,
        choices=range(8, 17),
        metavar="BITS",
        help="bits that the scanner uses in 16-bit files; required if there are such files",
    )
    add(
        "--consignment-directories",
        choices=SCHEMES,
        help="take the name of each image's own directory as a consignment identifier of this scheme",
    )
    _add_pairs(
        group, "--irregularity", "CODE=TYPE", "state that a label shows an irregularity, such as firearms"
    )


def _add_pairs(group: argparse._ArgumentGroup, name: str, metavar: str, text: str) -> None:
    def pair(value: str) -> tuple[str, str]:
        left, _, right = value.rpartition("=")
        if not (left.strip() and right.strip()):
            raise argparse.ArgumentTypeError(f"{value}: expected {metavar}")
        return left.strip(), right.strip()

    group.add_argument(
        name, type=pair, action="append", default=[], metavar=metavar, help=f"{text}; repeatable"
    )


def _parse_time(text: str) -> str:
    if time := record_time(text):
        return time
    raise argparse.ArgumentTypeError(f"{text}: expected {TIME_EXAMPLE}")
