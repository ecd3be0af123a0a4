"""Presents a model card as text."""

from __future__ import annotations

import shlex
from pathlib import Path
from typing import Any

_METHODS = {"pooled": "THIS MODEL", "local": "OWN IMAGES ONLY", "histogram": "HISTOGRAM"}


def report(card: dict[str, Any], out: Path) -> str:
    """Returns the results, the warnings and the next command."""
    classifier = card["classifier"]
    counts = [[it["label"], str(it["train"]), str(it["validation"])] for it in classifier["labels"]]
    parts = [
        f"Trained a classifier on the backbone {classifier['backbone']['name']}. Images by label:",
        _table([["LABEL", "TRAINING", "VALIDATION"], *counts]),
    ]
    if run := classifier.get("federation"):
        rows = [[it["member"], str(it["scans"]), str(it["images"])] for it in run["participants"]]
        parts.append(_table([["PARTICIPANT", "TRAINING SCANS", "IMAGES"], *rows]))
    if classifier["results"]:
        parts.append("AUC on validation images (95 % intervals; card.json has each label by nature):")
        parts.append(_results(classifier["results"]))
    else:
        parts.append("Not evaluated: no label has both positive and negative validation images.")
    if card["warnings"]:
        parts.append("\n".join(f"warning: {it['message']} [{it['code']}]" for it in card["warnings"]))
    parts.append(f"To register the model, run: precinto model register {shlex.quote(str(out))}")
    return "\n\n".join(parts)


def _results(results: list[dict[str, Any]]) -> str:
    rows: dict[tuple[str, ...], list[str]] = {}
    for it in results:
        if "label" not in it or it["nature"] == "all":
            label = it.get("label", "(mean)")
            key = (label, it["owner"], it["nature"], str(it["cases"]), str(it["positives"]))
            value, low, high = (float(it["auc"][name]) for name in ("value", "low", "high"))
            rows.setdefault(key, []).append(f"{value:.2f} ({low:.2f}-{high:.2f})")
    methods = dict.fromkeys(_METHODS[it["method"]] for it in results)
    headings = ["LABEL", "OWNER", "NATURE", "IMAGES", "POSITIVE", *methods]
    return _table([headings, *([*key, *cells] for key, cells in rows.items())])


def _table(rows: list[list[str]]) -> str:
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    return "\n".join("  ".join(map(str.ljust, row, widths)).rstrip() for row in rows)
