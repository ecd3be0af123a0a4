"""The options of `python -m precinto.annotations`."""

from __future__ import annotations

import argparse
from collections.abc import Sequence
from fractions import Fraction
from pathlib import Path

from precinto.annotations.adjudication import ROLES
from precinto.annotations.yolo import COLUMNS

_REPLACEMENT = "file the scans with `python -m precinto.library file`, and review them at the node"


def parse(arguments: Sequence[str]) -> argparse.Namespace:
    """Parses the arguments; `command` is the subcommand's name. Exits with a hint on a usage error."""
    parser = argparse.ArgumentParser(
        prog="python -m precinto.annotations",
        description="Convert annotations of X-ray images.",
        epilog="Run COMMAND --help for details. ANNOTATIONS are JSON files that these commands write,"
        " or reference data records.",
    )
    commands = parser.add_subparsers(required=True, dest="command", metavar="COMMAND")

    def command(name: str, help: str) -> argparse.ArgumentParser:
        return commands.add_parser(name, help=help, description=f"{help[0].upper()}{help[1:]}.")

    def deprecated(name: str, summary: str) -> argparse.ArgumentParser:
        # A command without `help` is not listed.
        subparser = commands.add_parser(name, description=f"{summary}. Deprecated: {_REPLACEMENT}.")
        subparser.set_defaults(deprecation=f"the command {name} is deprecated: {_REPLACEMENT}")
        return subparser

    parser.set_defaults(deprecation=None)
    _add_import_options(
        command("from-coco", "read a COCO file"),
        command("from-voc", "read a directory of Pascal VOC files"),
        command("from-yolo", "read a directory of YOLO files"),
    )
    _add_export_options(
        command("to-coco", "write a COCO file"),
        command("to-voc", "write a directory of Pascal VOC files"),
        command("to-yolo", "write a directory of YOLO files"),
    )
    _add_compare_and_annotate_options(
        deprecated("compare", "Measure agreement between annotators, and list their disagreements"),
        deprecated("annotate", "Add annotations to a reference data record"),
    )
    _add_adjudicate_options(deprecated("adjudicate", "Resolve disagreements between a record's annotators"))
    return parser.parse_args(arguments)


def _add_import_options(
    coco: argparse.ArgumentParser, voc: argparse.ArgumentParser, yolo: argparse.ArgumentParser
) -> None:
    _add_path(coco, "source", "FROM", "the COCO file (.json)")
    _add_path(voc, "source", "FROM", "the directory with the .xml files")
    _add_path(yolo, "source", "FROM", "the directory with the .txt files")
    _add_edges_option(voc)
    names_help = "name each image after its XML file, not after the <filename> in that file"
    voc.add_argument("--xml-names", action="store_true", help=names_help)
    classes_help = (
        "read the class names from this list or YAML file (default: the nearest classes.txt or data.yaml)"
    )
    yolo.add_argument("--classes", type=Path, metavar="FILE", help=classes_help)
    columns_help = (
        f"read the columns after the class as one of: {'; '.join(COLUMNS)}. Ignore others after a box"
    )
    yolo.add_argument("--columns", choices=COLUMNS, metavar="LAYOUT", help=columns_help)
    for parser in (coco, voc, yolo):
        images_help = "take sizes and EXIF orientations from this directory of images, or from ANNOTATIONS"
        parser.add_argument("--images", type=Path, required=parser is yolo, help=images_help)
        parser.add_argument("--clip", action="store_true", help="cut shapes at the edges of their image")
        skip_help = "omit invalid files, images and annotations, and list them"
        parser.add_argument("--skip-invalid", action="store_true", help=skip_help)
        _add_path(parser, "target", "ANNOTATIONS", "the file to write")
        author_help = "the annotator's pseudonym, which overrides the files; required for a record"
        parser.add_argument("--author", metavar="PSEUDONYM", help=author_help)
        parser.add_argument("--tool", help="name and version of the tool, for automatic annotations")
        taxonomy_help = (
            "CSV file of the agreed labels: a published table (`precinto table fetch`), or one label"
            " per line, followed by its other spellings"
        )
        parser.add_argument("--taxonomy", type=Path, metavar="FILE", help=taxonomy_help)
        parser.add_argument("--boxes", action="store_true", help="import only boxes, not outlines")


def _add_export_options(
    coco: argparse.ArgumentParser, voc: argparse.ArgumentParser, yolo: argparse.ArgumentParser
) -> None:
    for parser in (coco, voc, yolo):
        _add_path(parser, "source", "ANNOTATIONS", "the file to read")
        parser.add_argument(
            "--boxes", action="store_true", help="write the box around each outline instead"
        )
        taxonomy_help = "use the labels of this CSV file, and number all of them in its order"
        parser.add_argument("--taxonomy", type=Path, metavar="FILE", help=taxonomy_help)
        images_help = "take the EXIF orientations from this directory of images"
        parser.add_argument("--images", type=Path, metavar="FOLDER", help=images_help)
        rejected_help = (
            "write all images and every annotator's annotations, also rejected and contested ones"
        )
        parser.add_argument("--rejected", action="store_true", help=rejected_help)
    _add_path(coco, "target", "TO", "the COCO file to write")
    _add_path(voc, "target", "TO", "the directory to write; must be new or empty")
    _add_path(yolo, "target", "TO", "the directory to write; must be new or empty")
    _add_edges_option(voc)


def _add_edges_option(voc: argparse.ArgumentParser) -> None:
    edges_help = "coordinates start at 0 (the image's edge), not at pixel 1 as in the original Pascal VOC"
    voc.add_argument("--edges", action="store_true", help=edges_help)


def _add_compare_and_annotate_options(
    compare: argparse.ArgumentParser, annotate: argparse.ArgumentParser
) -> None:
    _add_path(annotate, "record", "RECORD", "the record's JSON file; modified in place")
    images_help = "the directory with the images; the record identifies them by digest"
    annotate.add_argument("--images", type=Path, metavar="FOLDER", help=images_help)
    partial_help = "continue if annotations are left out while an image of the record is unmatched"
    annotate.add_argument("--partial", action="store_true", help=partial_help)
    for parser in (compare, annotate):
        files_help = "one file per annotator, or one file with the work of several annotators"
        parser.add_argument("annotations", type=Path, nargs="+", metavar="ANNOTATIONS", help=files_help)
    overlap_help = "minimum overlap (0 to 1) for two shapes to count as the same object (default: 0.5)"
    compare.add_argument("--overlap", type=_parse_overlap, default="0.5", help=overlap_help)
    consensus_help = "write the majority's annotations to this file"
    compare.add_argument("--consensus", type=Path, metavar="FILE", help=consensus_help)


def _add_adjudicate_options(adjudicate: argparse.ArgumentParser) -> None:
    _add_path(adjudicate, "record", "RECORD", "the record's JSON file; modified in place")
    adjudicate.add_argument("--by", metavar="PSEUDONYM", required=True, help="the adjudicator's pseudonym")
    role_help = "the adjudicator's role (default: supervisor)"
    adjudicate.add_argument("--role", choices=ROLES, default="supervisor", help=role_help)
    holds_help = "annotations to accept; if none are specified, the contested objects are listed"
    adjudicate.add_argument("--holds", nargs="+", metavar="ID", default=[], help=holds_help)
    nothing_help = "annotations that mark a position with no object"
    adjudicate.add_argument("--nothing", nargs="+", metavar="ID", default=[], help=nothing_help)
    adjudicate.add_argument("--reason", metavar="TEXT", help="reason for the decision")


def _add_path(parser: argparse.ArgumentParser, name: str, metavar: str, help: str) -> None:
    parser.add_argument(name, type=Path, metavar=metavar, help=help)


def _parse_overlap(text: str) -> Fraction:
    try:
        share = Fraction(text)
    except (ValueError, ZeroDivisionError):
        share = Fraction(0)
    if not 0 < share <= 1:
        raise argparse.ArgumentTypeError("expected a number above 0 and at most 1")
    return share
