"""Writes the names with which a draft mapping translates headings and codes, into node/import/data.

labels.py [--check]      labels.tsv, from the explorer's language files
labels.py NAMES CORE     cldr/countries.tsv, from the npm packages cldr-localenames-full and cldr-core

A line has a list, a code and the code's names, separated by tabs. The English name is first.
"""

import json
import sys
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parent.parent
DATA = ROOT / "node/import/data"
LANGUAGES = ("en", "es", "pt", "fr")
# Regions of CLDR that are not countries of ISO 3166-1, except Kosovo, which customs systems write as XK.
NOT_COUNTRIES = {"AC", "CP", "CQ", "DG", "EA", "EU", "EZ", "IC", "QO", "TA", "UN", "XA", "XB", "ZZ"}


def read(file: Path) -> Any:
    """Returns the content of a JSON file."""
    return json.loads(file.read_bytes())


def line(name: str, code: str, names: list[str]) -> str:
    """Returns one line, with each name once."""
    return "\t".join([name, code, *dict.fromkeys(names)]) + "\n"


def labels() -> str:
    """Returns the explorer's names of the fields and codes of control results."""
    texts = [read(ROOT / f"explorer/locales/{it}.json") for it in LANGUAGES]
    lines = []
    for section in ("codes", "resultFields"):
        for key in texts[0][section]:
            name, _, code = key.partition(".")
            if code and name not in ("category", "entry"):
                lines.append(line(name, code, [it[section][key] for it in texts]))
    return "".join(lines)


def countries(names: Path, core: Path) -> str:
    """Returns the names of each country, with their variants, and its three-letter code."""
    texts = [
        read(names / f"main/{it}/territories.json")["main"][it]["localeDisplayNames"]["territories"]
        for it in LANGUAGES
    ]
    codes = read(core / "supplemental/codeMappings.json")["supplemental"]["codeMappings"]
    lines = []
    for code in sorted({key for key in texts[0] if key.isalpha()} - NOT_COUNTRIES):
        own = [text for it in texts for key, text in it.items() if key.partition("-")[0] == code]
        # An abbreviation of two letters, such as RU for the United Kingdom, may be another country's code.
        own = [it for it in own if it == "UK" or sum(map(str.isalpha, it)) > len(code)]
        lines.append(line("countries", code, [*own, codes[code]["_alpha3"]]))
    return "".join(lines)


if __name__ == "__main__":
    match sys.argv[1:]:
        case []:
            (DATA / "labels.tsv").write_text(labels(), "utf-8")
        case ["--check"]:
            if (DATA / "labels.tsv").read_text("utf-8") != labels():
                sys.exit("labels: node/import/data/labels.tsv is outdated; run scripts/labels.py")
        case [names, core]:
            (DATA / "cldr/countries.tsv").write_text(countries(Path(names), Path(core)), "utf-8")
        case _:
            sys.exit(__doc__)
