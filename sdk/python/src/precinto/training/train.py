"""Trains and evaluates a classifier, and writes the model's directory."""

from __future__ import annotations

import json
import sys
from collections import Counter
from collections.abc import Sequence
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import numpy as np

from precinto.library.pixels import BYTE_BITS, WORD_BITS
from precinto.records.progress import shown
from precinto.records.staging import staged
from precinto.training import TrainingError, cautions
from precinto.training.dataset import NATURES, Case, TrainingSet, read_set
from precinto.training.evaluation import Comparison, compare, scans_of, truth_of
from precinto.training.fitting import baseline_scores, fit_head, learnable
from precinto.training.images import Floats, read_image
from precinto.training.model import FILE, Model

MAX_LABELS, MAX_RESULTS = 500, 2000
"""Limits of the card's schema."""


def train(root: Path, out: Path, source: str, pixels: int) -> dict[str, Any]:
    """Trains on the set `root` with the backbone `source`, writes the model, and returns its card."""
    found = read_set(root)
    _check_empty(out)
    histograms, unreadable, doubtful = _check_images(found.cases, pixels)
    training = [it for it in histograms if not it.scan.is_validation]
    validation = [it for it in histograms if it.scan.is_validation]
    labels = _labels(found, training)
    from precinto.training.backbone import ENGINE, load_backbone  # noqa: PLC0415 - takes seconds

    _say(f"Loading the backbone {source}")
    backbone = load_backbone(source)
    out.mkdir(parents=True, exist_ok=True)
    _say(f"Computing the features of {len(training)} training and {len(validation)} validation images")
    cases = [*training, *validation]
    decoded = (read_image(it.path, pixels, it.bit_depth) for it in shown("images", cases, len(cases)))
    features = np.stack([backbone.features(it.pixels) for it in decoded])
    known, unseen = features[: len(training)], features[len(training) :]

    _say("Fitting the classifier and its baselines")
    truth = truth_of(training, labels)
    head = fit_head(known, truth)
    own = np.array([it.scan.member == found.member for it in training])
    local = [it for it, is_learnt in zip(labels, learnable(truth[own]), strict=True) if is_learnt]
    comparisons = []
    if validation:
        scores = {"pooled": head.logits(unseen)}
        if local and not own.all():
            scores["local"] = fit_head(known[own], truth[own]).logits(unseen)
        seen, held_out = (np.stack([histograms[it] for it in part]) for part in (training, validation))
        scores["histogram"] = baseline_scores(seen, truth, scans_of(training), held_out)
        comparisons = compare(validation, found.member, labels, scores)

    results, omitted = _results(comparisons)
    warnings = [
        *cautions.of_baseline(comparisons),
        *cautions.of_pooling(comparisons, has_partners=not own.all(), labels=labels, local=local),
        *cautions.of_data(found, labels, training, validation),
    ]
    if unreadable:
        warnings.append(("unreadable-images", f"Images left out: {cautions.listed(unreadable, '; ', 10)}."))
    if doubtful:
        message = f"The values of {len(doubtful)} images do not match the recorded bit depth"
        warnings.append(("doubtful-bit-depth", f"{message}: {cautions.listed(doubtful, '; ', 5)}."))
    if omitted:
        warnings.append(
            ("results-omitted", f"The card has no room for {omitted} results of single labels.")
        )
    card = {
        "trained": datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%SZ"),
        "engine": f"precinto.training, {ENGINE}",
        "classifier": {
            "backbone": {"name": backbone.name, "sha256": backbone.sha256},
            "taxonomy": found.taxonomy,
            "sources": _sources(cases),
            "labels": [
                {"label": it, "train": _count(training, it), "validation": _count(validation, it)}
                for it in labels
            ],
            "results": results,
        },
        "warnings": [{"code": code, "message": message} for code, message in warnings],
    }
    model = Model(
        head=head,
        labels=labels,
        pixels=pixels,
        backbone=backbone.name if backbone.is_from_hub else None,
        backbone_sha256=backbone.sha256,
        backbone_settings=backbone.settings,
        bit_depths=sorted({it.bit_depth for it in training if BYTE_BITS < it.bit_depth <= WORD_BITS}),
    )
    _write(out, model, cases, card)
    return card


def _say(line: str) -> None:
    print(line, file=sys.stderr, flush=True)


def _check_empty(out: Path) -> None:
    if out.exists() and any(out.iterdir()):
        raise TrainingError(f"{out}: is not empty; specify a new or empty directory with --output")


def _check_images(cases: Sequence[Case], pixels: int) -> tuple[dict[Case, Floats], list[str], list[str]]:
    """Returns the usable images' histograms, why the others cannot be decoded, and doubtful bit depths.

    An authentic file that cannot be decoded is left out, because only its owner can replace it.
    """
    _say(f"Checking {len(cases)} images")
    histograms, unreadable, doubtful = {}, [], []
    for case in shown("images", cases, len(cases)):
        case.check_digest()
        try:
            image = read_image(case.path, pixels, case.bit_depth)
        except TrainingError as error:
            _say(f"warning: left out {case.path}: {error}")
            unreadable.append(f"{case.sha256} of {case.scan.member} {str(error)[:200]}")
            continue
        histograms[case] = image.histogram
        if case.bit_depth and image.depth and (image.depth != case.bit_depth or image.is_dark):
            depths = f"recorded {case.bit_depth}, values of {image.estimate}, read as {image.depth} bits"
            doubtful.append(f"record {case.scan.id} of {case.scan.member} ({depths})")
    return histograms, unreadable, doubtful


def _labels(found: TrainingSet, training: Sequence[Case]) -> list[str]:
    """Returns the labels that can be learnt, in the order of the classes."""
    if not training:
        raise TrainingError("the set has no usable training images")
    counts = Counter(label for it in training for label in it.labels)
    labels = [it for it in found.classes if 0 < counts[it] < len(training)]
    if not labels:
        raise TrainingError(
            "no label can be learnt, because that needs training images with and without the label: "
            + cautions.unlearnt(found, training)
        )
    if len(labels) > MAX_LABELS:
        raise TrainingError(f"the training images show {len(labels)} labels; the limit is {MAX_LABELS}")
    return labels


def _count(cases: Sequence[Case], label: str) -> int:
    return sum(label in it.labels for it in cases)


def _sources(cases: Sequence[Case]) -> list[dict[str, Any]]:
    counts = Counter((it.scan.member, it.scan.agreement or "", it.scan.nature) for it in cases)
    return [
        {
            "member": member,
            **({"agreement": agreement} if agreement else {}),
            **{it: counts[member, agreement, it] for it in NATURES},
        }
        for member, agreement in sorted({it[:2] for it in counts})
    ]


def _results(comparisons: Sequence[Comparison]) -> tuple[list[dict[str, Any]], int]:
    """Returns the means and then the labels, as far as the card has room, and the number omitted."""
    ordered = sorted(comparisons, key=lambda it: it.label is not None)
    results = [result for it in ordered for result in it.results()]
    room = MAX_RESULTS - MAX_RESULTS % len(ordered[0].auc) if ordered else 0
    return results[:room], len(results[room:])


def _write(out: Path, model: Model, cases: Sequence[Case], card: dict[str, Any]) -> None:
    records = "".join(
        json.dumps({name: getattr(it, name) for name in ("member", "id", "version", "commitment")}) + "\n"
        for it in dict.fromkeys(case.scan for case in cases)
    )
    # The card comes last: without it, `model register` refuses the directory.
    files = {
        FILE: model.encode(),
        "records.jsonl": records.encode(),
        "card.json": json.dumps(card).encode(),
    }
    _check_empty(out)
    for name, content in files.items():
        with staged(out / name) as path:
            path.write_bytes(content)
