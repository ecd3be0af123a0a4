"""Formats a comparison of annotators as text.

A `Finding` is one object in an image, not the outcome of a control. Its field `said` holds each annotator's
annotation of the object, or `None` for an annotator who drew nothing there.
"""

from __future__ import annotations

from collections.abc import Mapping
from fractions import Fraction

from precinto.annotations.agreement import Comparison, Finding, aligned
from precinto.annotations.records import AnnotationSet
from precinto.annotations.shapes import Image


def report(comparison: Comparison, annotators: Mapping[str, AnnotationSet]) -> str:
    """Returns a report of the agreement, and of each contested object with each annotator's label."""
    omitted_count = len(omitted(comparison, annotators))
    contested_objects = [it for it in comparison.findings if it.is_contested]
    majority_count = sum(it.proposed is not None for it in comparison.findings)
    lines = [
        f"images common to all annotators: {len(comparison.images)}; omitted: {omitted_count}",
        f"objects: {len(comparison.findings)}; with a majority label: {majority_count}; "
        f"contested: {len(contested_objects)}",
        f"shape overlap (mean IoU; 0 where an annotator drew nothing): {_rounded(comparison.overlap)}",
        "agreement on which images show each label (kappa: 1 is full agreement, 0 is chance):",
        *(f"  {label}: {_rounded(kappa)}" for label, kappa in comparison.kappas.items()),
        *(["contested:"] if contested_objects else []),
        *(
            f"  {_location(it, comparison)}: {_labels_by_annotator(it, annotators)}"
            for it in contested_objects
        ),
    ]
    return "\n".join(lines)


def omitted(comparison: Comparison, annotators: Mapping[str, AnnotationSet]) -> dict[Image, list[str]]:
    """Maps each image that was not compared to the annotators whose sets contain it."""
    compared_images = set(comparison.images)
    annotators_by_image: dict[Image, list[str]] = {}
    for name, annotation_set in zip(annotators, aligned(list(annotators.values())), strict=True):
        for image in annotation_set.images:
            if image not in compared_images:
                annotators_by_image.setdefault(image, []).append(name)
    return annotators_by_image


def _rounded(share: Fraction | None) -> str:
    return "-" if share is None else f"{float(share):.2f}"


def _location(finding: Finding, comparison: Comparison) -> str:
    box = next(annotation for annotation in finding.said if annotation).shape.bounds
    image = comparison.images[finding.image].name
    return f"{image} at {box.x:.0f}, {box.y:.0f} ({box.width:.0f} x {box.height:.0f})"


def _labels_by_annotator(finding: Finding, annotators: Mapping[str, AnnotationSet]) -> str:
    pairs = zip(annotators, finding.said, strict=True)
    return "; ".join(
        f"{name} {annotation.label if annotation else 'nothing'}" for name, annotation in pairs
    )
