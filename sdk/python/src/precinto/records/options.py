"""The options of `python -m precinto.records`."""

from __future__ import annotations

import argparse
import math
from collections.abc import Callable, Sequence
from contextlib import suppress
from datetime import date, datetime
from pathlib import Path
from typing import Any

from precinto import Client, Records
from precinto.records.arrival import ARRIVAL_WAIT
from precinto.records.exports import SUFFIXES
from precinto.records.sharing import Purpose
from precinto.records.tables import is_parquet

TYPES: dict[str, Callable[[Client], Records[Any]]] = {
    "control-result": lambda client: client.control_results,
    "reference-data": lambda client: client.reference_data,
    "document": lambda client: client.documents.records,
    "reference-table": lambda client: client.tables.records,
    "aeo": lambda client: client.aeo.records,
}
"""Maps each importable record type to a function that selects its `Records` from a client."""
READING = (
    "encoding",
    "separator",
    "sheet",
    "heading_row",
    "days",
    "date_format",
    "zone",
    "decimal",
    "typed_dates",
    "typed_numbers",
    "hidden_rows",
    "struck_rows",
    "equal_rows",
)
"""Options of an import that override the same keys of the mapping file."""
SEIZURE_FILTERS = {
    "country": "a country anywhere on the route: a code such as PY, or a name",
    "departure": "country of dispatch",
    "destination": "country of destination",
    "origin": "a declared country of origin",
    "place": "place of the control (UN/LOCODE), such as UYMVD",
    "transport_mode": "mode of transport: a code, or a name such as sea",
    "drug": "a drug that was found: a code or a name",
    "concealment": "a method of concealment: a code or a name",
    "prompted_by": "id of the result that prompted the control",
}
"""The filters on the route and the other codes of a control result, each with its help."""
FILTERS = (
    *SEIZURE_FILTERS,
    "member",
    "reference",
    "identifier",
    "hs",
    "finding",
    "irregularity",
    "category",
    "text",
    "since",
    "until",
    "purpose",
    "changed_since",
)


def parse(arguments: Sequence[str]) -> argparse.Namespace:
    """Parses the arguments; `command` is the subcommand's name. Exits with a hint on a usage error."""
    parser = argparse.ArgumentParser(
        prog="python -m precinto.records",
        description="Export control results as tables, and import Parquet files.",
        epilog="Run COMMAND --help for details. Exports are .csv, .xlsx or .parquet files.",
    )
    commands = parser.add_subparsers(required=True, dest="command", metavar="COMMAND")
    _add_import(commands.add_parser("import", help="file each row of a Parquet file as a record"))
    _add_export(commands.add_parser("export", help="write control results as a table"))
    _add_verify(commands.add_parser("verify", help="check an exported table against its proofs"))
    args = parser.parse_args(arguments)
    if args.command == "export" and args.state and args.state.resolve() == args.file.resolve():
        parser.error("--state names the table itself; use a separate file")
    if args.command == "export" and args.decimals and not is_parquet(args.file):
        parser.error("--decimals needs a .parquet file, because CSV and XLSX have no exact decimal type")
    if args.command == "export" and args.records:
        for name in ("lines", "withdrawn", "proofs", "member", "state"):
            if getattr(args, name):
                parser.error(f"--records cannot be combined with --{name}")
    return args


def _add_import(parser: argparse.ArgumentParser) -> None:
    parser.description = (
        "File each row of a Parquet file as a record, if all rows are valid. A column's name is the field's"
        " path in the record: reference, result, lines/0/hs (docs/using/IMPORT.md). The import is"
        " idempotent: rows that are already filed change nothing, so you can repeat an interrupted import."
    )
    parser.add_argument("type", choices=TYPES, help="record type of the rows")
    parser.add_argument("file", type=Path, help=".parquet file; otherwise use `precinto record import`")
    parser.add_argument("--check", action="store_true", help="only validate the rows; file nothing")
    parser.add_argument(
        "--skip-bad", action="store_true", help="file the valid rows and skip the invalid rows"
    )
    parser.add_argument(
        "--restore",
        action="store_true",
        help="also file rows that repeat an earlier version of their record",
    )
    parser.add_argument(
        "--dry-run", action="store_true", help="show how the table is understood; file nothing"
    )
    group = parser.add_argument_group("reading options")
    group.add_argument(
        "--mapping", type=Path, metavar="FILE", help="TOML file that maps columns and codes to fields"
    )
    group.add_argument(
        "--days", choices=("year-first", "day-first", "month-first"), help="order of the parts of dates"
    )
    group.add_argument("--date-format", metavar="PATTERN", help="strftime pattern, such as %%d/%%m/%%Y")
    group.add_argument(
        "--zone", help="zone of times without one: an IANA name, UTC, or as in --zone=-03:00"
    )
    group.add_argument("--decimal", choices=("point", "comma"), help="decimal sign of numbers")
    group.add_argument(
        "--ignore-column", action="append", metavar="HEADING", help="do not read this column; repeatable"
    )
    group.add_argument(
        "--empty",
        action="append",
        metavar="TEXT",
        help="text that means no value, such as NULL; repeatable",
    )
    group.add_argument(
        "--equal-rows",
        choices=("read", "skip"),
        help="read or skip the repeated rows of a record",
    )
    # Hidden options: they apply only to formats other than Parquet. Importing those formats with this
    # command is deprecated.
    group.add_argument("--encoding", help=argparse.SUPPRESS)
    group.add_argument("--separator", help=argparse.SUPPRESS)
    group.add_argument("--sheet", help=argparse.SUPPRESS)
    group.add_argument("--heading-row", type=int, help=argparse.SUPPRESS)
    group.add_argument("--harmless", action="append", help=argparse.SUPPRESS)
    group.add_argument("--typed-dates", choices=("keep", "swap"), help=argparse.SUPPRESS)
    group.add_argument("--typed-numbers", choices=("keep", "thousands"), help=argparse.SUPPRESS)
    group.add_argument("--hidden-rows", choices=("read", "skip"), help=argparse.SUPPRESS)
    group.add_argument("--struck-rows", choices=("read", "skip"), help=argparse.SUPPRESS)
    add_node(parser)


def _add_export(parser: argparse.ArgumentParser) -> None:
    parser.description = (
        "Export the control results that match all filters as a table. In the columns finding and"
        " category_... an empty cell means that nothing is known, not that nothing was found. The export"
        " waits for partners' records that have not arrived yet, and fails if any are still missing. Prefer"
        " Parquet, which keeps the types, and XLSX for spreadsheets; precinto.records.read_export reads"
        " all formats. To import the table again, use --records."
    )
    parser.add_argument("file", type=_table_path, help="table to write: .csv, .xlsx or .parquet")
    parser.add_argument(
        "--records",
        action="store_true",
        help="write your own results with all their fields, private remarks too, ready to import again",
    )
    parser.add_argument(
        "--lines",
        action="store_true",
        help="write a row for each line of the declarations, and one for a result without lines",
    )
    parser.add_argument(
        "--decimals",
        action="store_true",
        help="write amounts as exact decimal columns (Parquet only); otherwise amounts are text, which"
        " sorts 9.5 after 100.25",
    )
    parser.add_argument(
        "--withdrawn", action="store_true", help="include withdrawn results, as rows without labels"
    )
    parser.add_argument(
        "--proofs",
        action="store_true",
        help="write proofs for `verify` beside the table; they contain the table's private values",
    )
    parser.add_argument("--member", help="owner of the results (default: all members, including partners)")
    parser.add_argument("--reference", help="the administration's own reference")
    parser.add_argument(
        "--identifier",
        nargs=2,
        metavar=("KIND", "NUMBER"),
        help="identifier of a consignment (container, mrn, ucr, parcel) or of an operator (such as eori);"
        " KIND can also be plate, vessel, seal, transport-document or name (of a firm)",
    )
    parser.add_argument("--hs", metavar="CODE", help="commodity code: 2, 4 or 6 digits")
    parser.add_argument("--finding", help="conforming, minor, discrepancy or not-verified")
    parser.add_argument("--irregularity", metavar="CODE", help="type of irregularity, such as drugs")
    parser.add_argument("--category", help="category of irregularities, such as narcotics")
    for name, description in SEIZURE_FILTERS.items():
        parser.add_argument(f"--{name.replace('_', '-')}", help=description)
    parser.add_argument("--text", help="words to search for in descriptions and remarks")
    parser.add_argument(
        "--since",
        type=date.fromisoformat,
        metavar="DAY",
        help="first day of the control in UTC, YYYY-MM-DD",
    )
    parser.add_argument(
        "--until", type=date.fromisoformat, metavar="DAY", help="last day of the control in UTC, inclusive"
    )
    parser.add_argument(
        "--purpose",
        choices=[it.value for it in Purpose],
        help="omit, and count, partners' results that no agreement in force shares for this purpose",
    )
    changes = parser.add_mutually_exclusive_group()
    changes.add_argument("--changed-since", type=_parse_day_or_time, help=argparse.SUPPRESS)
    changes.add_argument(
        "--state",
        type=Path,
        metavar="FILE",
        help="write only the changes since the last export with this file (all results the first time);"
        " the file is updated after the table is written. Delete your copy of a result whose column usable"
        " is False",
    )
    parser.add_argument(
        "--wait",
        type=seconds,
        metavar="SECONDS",
        help=f"wait this long for missing records (default {ARRIVAL_WAIT:g}; 0 with --incomplete)",
    )
    parser.add_argument(
        "--incomplete",
        dest="allow_incomplete",
        action="store_true",
        help="write the table even if records are missing, and report how many",
    )
    parser.add_argument("--allow-incomplete", action="store_true", help=argparse.SUPPRESS)
    add_node(parser)


def _add_verify(parser: argparse.ArgumentParser) -> None:
    parser.description = (
        "Compare each cell of a table from `export --proofs` with the proofs beside it. This works"
        " offline. Exit status 1 reports altered cells, and missing, repeated or unknown rows. The last"
        " lines of the output name the columns and rows that the proofs do not cover."
    )
    parser.add_argument("file", type=_table_path, help="table to verify")
    trust = parser.add_mutually_exclusive_group(required=True)
    trust.add_argument("--trust", type=Path, metavar="FILE", help="trust file to verify against")
    trust.add_argument("--genesis", type=Path, metavar="FILE", help="channel genesis to verify against")


def add_node(parser: argparse.ArgumentParser) -> None:
    """Adds the options that select the node and the account."""
    parser.add_argument("--node", required=True, metavar="URL", help="address of the administration's node")
    parser.add_argument("--token-file", required=True, type=Path, help="file with the account's token")
    parser.add_argument("--ca-file", help="PEM file of the node's CA (default: $PRECINTO_CA_FILE)")


def _table_path(text: str) -> Path:
    path = Path(text)
    if path.suffix.lower() not in SUFFIXES:
        raise argparse.ArgumentTypeError(f"{text}: expected a name that ends with .xlsx, .csv or .parquet")
    return path


def _parse_day_or_time(text: str) -> date:
    with suppress(ValueError):
        return date.fromisoformat(text)
    with suppress(ValueError):
        if (time := datetime.fromisoformat(text)).tzinfo:
            return time
    raise argparse.ArgumentTypeError(f"{text}: expected 2026-03-14 or 2026-03-14T09:30:00-03:00")


def seconds(text: str) -> float:
    """Parses the value of an option that is a duration."""
    with suppress(ValueError):
        if 0 <= float(text) < math.inf:
            return float(text)
    raise argparse.ArgumentTypeError(f"{text}: expected a number of seconds, 0 or more")
