"""What the command `python -m precinto.annotations` can be asked."""

from __future__ import annotations

import argparse
from collections.abc import Sequence
from fractions import Fraction
from pathlib import Path

from precinto.annotations.adjudication import ROLES


def parse(arguments: Sequence[str]) -> argparse.Namespace:
    """What is asked: `command` is its name. A wrong question ends the program with a hint."""
    parser = argparse.ArgumentParser(
        prog="python -m precinto.annotations",
        description="Converts annotations of X-ray images, and compares those of several annotators.",
        epilog="COMMAND --help tells more. ANNOTATIONS are JSON files that these commands write, or records"
        " on reference data.",
    )
    commands = parser.add_subparsers(required=True, dest="command", metavar="COMMAND")

    def command(name: str, help: str) -> argparse.ArgumentParser:
        return commands.add_parser(name, help=help, description=f"{help[0].upper()}{help[1:]}.")

    _add_imports(
        command("from-coco", "read a COCO file"),
        command("from-voc", "read a folder of Pascal VOC files"),
        command("from-yolo", "read a folder of YOLO files"),
    )
    _add_exports(
        command("to-coco", "write a COCO file"),
        command("to-voc", "write a folder of Pascal VOC files"),
        command("to-yolo", "write a folder of YOLO files"),
    )
    _add_annotators(
        command("compare", "tell how far annotators agree, and on what they do not"),
        command("annotate", "put annotations into a record on reference data"),
    )
    _add_adjudicator(command("adjudicate", "decide, in a record, where its annotators disagree"))
    return parser.parse_args(arguments)


def _add_imports(
    coco: argparse.ArgumentParser, voc: argparse.ArgumentParser, yolo: argparse.ArgumentParser
) -> None:
    _path(coco, "source", "FROM", "the COCO file (.json)")
    _path(voc, "source", "FROM", "the folder with the .xml files")
    _path(yolo, "source", "FROM", "the folder with the .txt files, classes.txt among them")
    _add_edges(voc)
    images = "the folder with the images (PNG, JPEG), or ANNOTATIONS that list them"
    yolo.add_argument("--images", type=Path, required=True, help=images)
    for it in (coco, voc, yolo):
        _path(it, "target", "ANNOTATIONS", "the file to write")
        author = "who annotated, whatever the files say; a record must tell it"
        it.add_argument("--author", metavar="PSEUDONYM", help=author)
        it.add_argument("--tool", help="name and version of the program that annotated, if no person did")
        labels = (
            "CSV file of the agreed labels: a published table (`precinto table fetch`), or lines with a"
            " label each and other spellings behind it"
        )
        it.add_argument("--taxonomy", type=Path, metavar="FILE", help=labels)
        it.add_argument("--boxes", action="store_true", help="take boxes alone, no outlines")


def _add_exports(
    coco: argparse.ArgumentParser, voc: argparse.ArgumentParser, yolo: argparse.ArgumentParser
) -> None:
    for it in (coco, voc, yolo):
        _path(it, "source", "ANNOTATIONS", "the file to read")
        it.add_argument("--boxes", action="store_true", help="write the box around each outline instead")
        rejected = (
            "write all that was drawn: also what was rejected, and each annotator's shape of one object"
        )
        it.add_argument("--rejected", action="store_true", help=rejected)
    _path(coco, "target", "TO", "the COCO file to write")
    _path(voc, "target", "TO", "the folder to write: a new or an empty one")
    _path(yolo, "target", "TO", "the folder to write: a new or an empty one")
    _add_edges(voc)


def _add_edges(voc: argparse.ArgumentParser) -> None:
    edges = "the files count from the image's edge (0), not pixels from 1 as the original does"
    voc.add_argument("--edges", action="store_true", help=edges)


def _add_annotators(compare: argparse.ArgumentParser, annotate: argparse.ArgumentParser) -> None:
    _path(annotate, "record", "RECORD", "the record's JSON file, which is changed")
    images = "the folder with the images, which the record knows by their digests"
    annotate.add_argument("--images", type=Path, metavar="FOLDER", help=images)
    for it in (compare, annotate):
        files = "a file of each annotator, or one with the work of several"
        it.add_argument("annotations", type=Path, nargs="+", metavar="ANNOTATIONS", help=files)
    overlap = "from which overlap (0 to 1) two shapes are the same object; 0.5 if not given"
    compare.add_argument("--overlap", type=_share, default="0.5", help=overlap)
    consensus = "write there what most annotators say"
    compare.add_argument("--consensus", type=Path, metavar="FILE", help=consensus)


def _add_adjudicator(adjudicate: argparse.ArgumentParser) -> None:
    _path(adjudicate, "record", "RECORD", "the record's JSON file, which is changed")
    adjudicate.add_argument("--by", metavar="PSEUDONYM", required=True, help="who decides")
    role = "in which role; supervisor if not given"
    adjudicate.add_argument("--role", choices=ROLES, default="supervisor", help=role)
    holds = "annotations that hold; without any, the contested places are listed"
    adjudicate.add_argument("--holds", nargs="+", metavar="ID", default=[], help=holds)
    nothing = "annotations in whose place there is nothing"
    adjudicate.add_argument("--nothing", nargs="+", metavar="ID", default=[], help=nothing)
    adjudicate.add_argument("--reason", metavar="TEXT", help="why")


def _path(parser: argparse.ArgumentParser, name: str, shown: str, help: str) -> None:
    parser.add_argument(name, type=Path, metavar=shown, help=help)


def _share(text: str) -> Fraction:
    try:
        share = Fraction(text)
    except (ValueError, ZeroDivisionError):
        share = Fraction(0)
    if not 0 < share <= 1:
        raise argparse.ArgumentTypeError("a number above 0, and at most 1")
    return share
