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
        parts.append(_results_table(classifier["results"]))
    else:
        parts.append("Not evaluated: no label has both positive and negative validation images.")
    if card["warnings"]:
        parts.append("\n".join(f"warning: {it['message']} [{it['code']}]" for it in card["warnings"]))
    parts.append(f"To register the model, run: precinto model register {shlex.quote(str(out))}")
    return "\n\n".join(parts)


def _results_table(results: list[dict[str, Any]]) -> str:
    rows: dict[tuple[str, ...], list[str]] = {}
    for result in results:
        # Show each mean over the labels (it has no "label"). Show a single label only for all natures
        # together: real, staged and synthetic images.
        if "label" not in result or result["nature"] == "all":
            label = result.get("label", "(mean)")
            key = (label, result["owner"], result["nature"], str(result["cases"]), str(result["positives"]))
            value, low, high = (float(result["auc"][name]) for name in ("value", "low", "high"))
            rows.setdefault(key, []).append(f"{value:.2f} ({low:.2f}-{high:.2f})")
    methods = dict.fromkeys(_METHODS[result["method"]] for result in results)
    headings = ["LABEL", "OWNER", "NATURE", "IMAGES", "POSITIVE", *methods]
    return _table([headings, *([*key, *cells] for key, cells in rows.items())])


def _table(rows: list[list[str]]) -> str:
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    return "\n".join("  ".join(map(str.ljust, row, widths)).rstrip() for row in rows)
