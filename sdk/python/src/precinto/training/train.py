"""Trains and evaluates a classifier, and writes the model's directory.

A `Case` is one image of a scan. "The card" is the model card, and its results are test metrics.
"""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from typing import TYPE_CHECKING, Any

import numpy as np

from precinto.library.pixels import BYTE_BITS, WORD_BITS
from precinto.records.progress import shown
from precinto.records.staging import staged
from precinto.training import TrainingError, cautions, say
from precinto.training.dataset import NATURES, Case, TrainingSet, read_set
from precinto.training.evaluation import Comparison, compare, scans_of, truth_of
from precinto.training.fitting import baseline_scores, fit_head, learnable
from precinto.training.images import Floats, read_image
from precinto.training.model import FILE, Model

if TYPE_CHECKING:
    from precinto.training.backbone import Backbone

MAX_LABELS = 500
"""Maximum number of labels that the schema of a model card allows."""
MAX_RESULTS = 2000
"""Maximum number of results that the schema of a model card allows."""


@dataclass(frozen=True, slots=True)
class CheckedImages:
    """The images that can be decoded, and the card's warnings about the files."""

    histograms: dict[Case, Floats]
    warnings: list[tuple[str, str]]

    def split(self) -> tuple[list[Case], list[Case]]:
        """Returns the training images and the validation images."""
        training_cases = [case for case in self.histograms if not case.scan.is_validation]
        validation_cases = [case for case in self.histograms if case.scan.is_validation]
        return training_cases, validation_cases

    def baseline(self, labels: Sequence[str]) -> Floats:
        """Scores the validation images with the histogram baseline. All `labels` must be learnable."""
        training_cases, validation_cases = self.split()
        training_histograms, validation_histograms = (
            np.stack([self.histograms[it] for it in part]) for part in (training_cases, validation_cases)
        )
        return baseline_scores(
            training_histograms,
            truth_of(training_cases, labels),
            scans_of(training_cases),
            validation_histograms,
        )


def train(root: Path, out: Path, source: str, pixels: int) -> dict[str, Any]:
    """Trains a classifier, writes it to the directory `out`, and returns its model card.

    `root` is the directory of the training set, and `source` is the name or directory of the backbone.
    Images with more than `pixels` pixels are shrunk to about that number.
    """
    training_set = read_set(root)
    check_empty(out)
    images = check_images(training_set.cases, pixels)
    training_cases, validation_cases = images.split()
    labels = _learnable_labels(training_set, training_cases)
    from precinto.training.backbone import load_backbone  # noqa: PLC0415 - loading PyTorch is slow

    say(f"Loading the backbone {source}")
    backbone = load_backbone(source)
    out.mkdir(parents=True, exist_ok=True)
    training_features, validation_features = features_of(images, backbone, pixels)

    say("Fitting the classifier and its baselines")
    truth = truth_of(training_cases, labels)
    head = fit_head(training_features, truth)
    is_own = np.array([it.scan.member == training_set.member for it in training_cases])
    # The labels that can be learnt from the member's own images alone.
    local_labels = [it for it, is_learnt in zip(labels, learnable(truth[is_own]), strict=True) if is_learnt]
    comparisons = []
    if validation_cases:
        scores = {"pooled": head.logits(validation_features)}
        if local_labels and not is_own.all():
            scores["local"] = fit_head(training_features[is_own], truth[is_own]).logits(validation_features)
        scores["histogram"] = images.baseline(labels)
        comparisons = compare(validation_cases, training_set.member, labels, scores)

    warnings = [
        *cautions.of_baseline(comparisons),
        *cautions.of_pooling(comparisons, has_partners=not is_own.all(), labels=labels, local=local_labels),
        *cautions.of_data(training_set, labels, training_cases, validation_cases),
        *cautions.of_meanings(training_set),
        *images.warnings,
    ]
    cases = [*training_cases, *validation_cases]
    classifier = {
        "backbone": {"name": backbone.name, "sha256": backbone.sha256},
        "taxonomy": training_set.taxonomy,
        "sources": sources_of(cases),
        "labels": [
            {"label": it, "train": count(training_cases, it), "validation": count(validation_cases, it)}
            for it in labels
        ],
    }
    card = card_of("precinto.training", classifier, comparisons, warnings)
    model = Model(
        head=head,
        labels=labels,
        pixels=pixels,
        backbone=backbone.name if backbone.is_from_hub else None,
        backbone_sha256=backbone.sha256,
        backbone_settings=backbone.settings,
        bit_depths=depths_of(training_cases),
    )
    write(out, model, cases, card)
    return card


def features_of(images: CheckedImages, backbone: Backbone, pixels: int) -> tuple[Floats, Floats]:
    """Returns the features of the training images, and those of the validation images."""
    training_cases, validation_cases = images.split()
    say(
        f"Computing the features of {len(training_cases)} training"
        f" and {len(validation_cases)} validation images"
    )
    cases = [*training_cases, *validation_cases]
    decoded_images = (
        read_image(it.path, pixels, it.bit_depth) for it in shown("images", cases, len(cases))
    )
    features = np.stack([backbone.features(it.pixels) for it in decoded_images])
    return features[: len(training_cases)], features[len(training_cases) :]


def card_of(
    trainer: str,
    classifier: dict[str, Any],
    comparisons: Sequence[Comparison],
    warnings: Sequence[tuple[str, str]],
) -> dict[str, Any]:
    """Returns a card, with as many results as its schema allows."""
    from precinto.training.backbone import ENGINE  # noqa: PLC0415 - loading PyTorch is slow

    results, omitted_count = _results(comparisons)
    if omitted_count:
        message = f"The card has no room for {omitted_count} results of single labels."
        warnings = [*warnings, ("results-omitted", message)]
    return {
        "trained": datetime.now(UTC).strftime("%Y-%m-%dT%H:%M:%SZ"),
        "engine": f"{trainer}, {ENGINE}",
        "classifier": {**classifier, "results": results},
        "warnings": [{"code": code, "message": message} for code, message in warnings],
    }


def depths_of(cases: Sequence[Case]) -> list[int]:
    """Returns the recorded bit depths above 8."""
    return sorted({it.bit_depth for it in cases if BYTE_BITS < it.bit_depth <= WORD_BITS})


def check_empty(out: Path) -> None:
    """Refuses an output directory that has files."""
    if out.exists() and any(out.iterdir()):
        raise TrainingError(f"{out}: is not empty; specify a new or empty directory with --output")


def check_images(cases: Sequence[Case], pixels: int) -> CheckedImages:
    """Verifies and decodes each file.

    A file that matches its digest but cannot be decoded is left out, because only its owner can replace it.
    """
    say(f"Checking {len(cases)} images")
    histograms = {}
    read_errors = []
    depth_mismatches = []
    for case in shown("images", cases, len(cases)):
        case.check_digest()
        try:
            image = read_image(case.path, pixels, case.bit_depth)
        except TrainingError as error:
            say(f"warning: left out {case.path}: {error}")
            read_errors.append(f"{case.sha256} of {case.scan.member} {str(error)[:200]}")
            continue
        histograms[case] = image.histogram
        if case.bit_depth and image.depth and (image.depth != case.bit_depth or image.is_dark):
            depths = f"recorded {case.bit_depth}, values of {image.estimate}, read as {image.depth} bits"
            depth_mismatches.append(f"record {case.scan.id} of {case.scan.member} ({depths})")
    warnings = []
    if read_errors:
        warnings.append(
            ("unreadable-images", f"Images left out: {cautions.listed(read_errors, '; ', 10)}.")
        )
    if depth_mismatches:
        message = f"The values of {len(depth_mismatches)} images do not match the recorded bit depth"
        warnings.append(("doubtful-bit-depth", f"{message}: {cautions.listed(depth_mismatches, '; ', 5)}."))
    return CheckedImages(histograms, warnings)


def _learnable_labels(training_set: TrainingSet, training_cases: Sequence[Case]) -> list[str]:
    """Returns the labels that can be learnt, in the order of the classes."""
    if not training_cases:
        raise TrainingError("the set has no usable training images")
    counts = Counter(label for it in training_cases for label in it.labels)
    labels = [it for it in training_set.classes if 0 < counts[it] < len(training_cases)]
    if not labels:
        raise TrainingError(
            "no label can be learnt, because that needs training images with and without the label: "
            + cautions.unlearnt(training_set, training_cases)
        )
    if len(labels) > MAX_LABELS:
        raise TrainingError(f"the training images show {len(labels)} labels; the limit is {MAX_LABELS}")
    return labels


def count(cases: Sequence[Case], label: str) -> int:
    """Returns the number of images that show a label."""
    return sum(label in it.labels for it in cases)


def sources_of(cases: Sequence[Case]) -> list[dict[str, Any]]:
    """Counts the real, staged and synthetic images by member and agreement, for the model card."""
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
    """Returns the results that fit into the card, and the number of omitted results.

    The averages over the labels, whose `label` is `None`, come before the results of single labels.
    """
    sorted_comparisons = sorted(comparisons, key=lambda it: it.label is not None)
    results = [result for it in sorted_comparisons for result in it.results()]
    # Round down to a multiple of the number of methods, so that no comparison is included in part.
    capacity = MAX_RESULTS - MAX_RESULTS % len(sorted_comparisons[0].auc) if sorted_comparisons else 0
    return results[:capacity], len(results[capacity:])


def write(out: Path, model: Model, cases: Sequence[Case], card: dict[str, Any]) -> None:
    """Writes the model's directory."""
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
    check_empty(out)
    for name, content in files.items():
        with staged(out / name) as path:
            path.write_bytes(content)
