"""A comparison of annotators in words."""

from __future__ import annotations

from collections.abc import Mapping
from fractions import Fraction

from precinto.annotations.agreement import Comparison, Finding
from precinto.annotations.records import AnnotationSet


def report(comparison: Comparison, annotators: Mapping[str, AnnotationSet]) -> str:
    """How far they agree, and every contested place with what each says."""
    left_out = len({it for drawn in annotators.values() for it in drawn.images}) - len(comparison.images)
    contested = [it for it in comparison.findings if it.is_contested]
    proposed = sum(it.proposed is not None for it in comparison.findings)
    lines = [
        f"images common to all annotators: {len(comparison.images)}; omitted: {left_out}",
        f"objects: {len(comparison.findings)}; with a majority label: {proposed}; "
        f"contested: {len(contested)}",
        f"shape overlap (mean IoU; 0 where an annotator drew nothing): {_rounded(comparison.overlap)}",
        "agreement on which images show each label (kappa: 1 is full agreement, 0 is chance):",
        *(f"  {label}: {_rounded(kappa)}" for label, kappa in comparison.kappas.items()),
        *(["contested:"] if contested else []),
        *(f"  {_place(it, comparison)}: {_said(it, annotators)}" for it in contested),
    ]
    return "\n".join(lines)


def _rounded(share: Fraction | None) -> str:
    return "-" if share is None else f"{float(share):.2f}"


def _place(finding: Finding, comparison: Comparison) -> str:
    box = next(it for it in finding.said if it).shape.bounds
    image = comparison.images[finding.image].name
    return f"{image} at {box.x:.0f}, {box.y:.0f} ({box.width:.0f} x {box.height:.0f})"


def _said(finding: Finding, annotators: Mapping[str, AnnotationSet]) -> str:
    said = zip(annotators, finding.said, strict=True)
    return "; ".join(f"{name} {it.label if it else 'nothing'}" for name, it in said)
