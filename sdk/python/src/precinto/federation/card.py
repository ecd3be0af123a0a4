"""Builds a participant's model card.

The card lists every contribution, and compares the model with baselines on the participant's validation
images.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from importlib.metadata import version
from itertools import compress
from typing import Any

import numpy as np

from precinto.federation.plan import Plan
from precinto.federation.rounds import Outcome
from precinto.training import cautions
from precinto.training.dataset import NATURES, Case, TrainingSet
from precinto.training.evaluation import compare, truth_of
from precinto.training.fitting import fit_head, learnable
from precinto.training.images import Floats
from precinto.training.train import CheckedImages, card_of, count, sources_of


@dataclass(frozen=True, slots=True)
class OwnData:
    """The data that a participant prepares before the run."""

    found: TrainingSet
    """The member's training set, without its partners' scans."""
    images: CheckedImages
    contributed: list[Case]
    """The images whose features are included in the member's sums."""
    unseen: Floats
    """The features of the validation images."""
    baselines: dict[str, Floats]
    """The scores of the validation images, by baseline method."""


def baselines(
    images: CheckedImages, labels: Sequence[str], known: Floats, unseen: Floats
) -> dict[str, Floats]:
    """Scores the validation images with baseline models that are trained only on the member's images.

    A label that cannot be learnt from these images gets a constant score, which equals guessing.

    `known` has the features of the training images, and `unseen` those of the validation images.
    """
    truth = truth_of(images.split()[0], labels)
    is_learnable = learnable(truth)
    histogram_scores = np.zeros((len(unseen), len(labels)), np.float32)
    if not (is_learnable.any() and len(unseen)):
        return {"histogram": histogram_scores}
    histogram_scores[:, is_learnable] = images.baseline(list(compress(labels, is_learnable)))
    return {"local": fit_head(known, truth).logits(unseen), "histogram": histogram_scores}


def card_of_run(plan: Plan, own: OwnData, outcome: Outcome) -> dict[str, Any]:
    """Evaluates the model on the participant's own data (`own`), and returns the model card."""
    training_cases, validation_cases = own.images.split()
    member = own.found.member
    labels = outcome.model.labels
    counts = outcome.totals.counts
    positives_by_learnt_label = outcome.totals.learnt(plan.labels)
    columns = [plan.labels.index(it) for it in labels]
    scores = {"pooled": outcome.model.head.logits(own.unseen)}
    scores |= {method: it[:, columns] for method, it in own.baselines.items()}
    comparisons = compare(validation_cases, member, labels, scores)
    locally_learnable_labels = list(compress(labels, learnable(truth_of(training_cases, labels))))
    declared_counts = counts.values()
    warnings = [
        *cautions.of_baseline(comparisons),
        *cautions.of_pooling(comparisons, has_partners=True, labels=labels, local=locally_learnable_labels),
        *cautions.of_counts(
            labels,
            [
                (positives_by_learnt_label, sum(it.images for it in declared_counts)),
                cautions.tally(validation_cases),
            ],
        ),
        *cautions.of_natures(
            validation_cases,
            trained_on_real=any(it.natures[NATURES.index("real")] for it in declared_counts),
        ),
        *cautions.of_terms(
            unreviewed=any(it.unreviewed for it in declared_counts),
            research=any(it.research for it in declared_counts),
        ),
        *cautions.of_meanings(own.found),
        *own.images.warnings,
    ]
    # `sizes[0]` counts all images. The other entries count the images with each label.
    positives = dict(zip(plan.labels, outcome.totals.sizes[1:], strict=True))
    # A label is not learnt if no image shows it, or if every image does.
    for quantifier, is_shown in (("No", False), ("Every", True)):
        if unlearnt_labels := [
            it for it in plan.labels if it not in labels and (positives[it] > 0) == is_shown
        ]:
            cause = f"{quantifier} contributed image shows {cautions.listed(unlearnt_labels)}"
            warnings.append(("labels-not-learnt", f"{cause}, so the classifier does not predict that."))
    partners = [
        {"member": name, "agreement": plan.name, **dict(zip(NATURES, it.natures, strict=True))}
        for name, it in counts.items()
        if name != member
    ]
    participants = [
        {
            "member": name,
            "scans": it.scans,
            "images": it.images,
            "labels": [
                {"label": label, "train": n}
                for label, n in zip(plan.labels, it.positives, strict=True)
                if n
            ],
        }
        for name, it in counts.items()
    ]
    classifier = {
        "backbone": {"name": plan.backbone.name, "sha256": plan.backbone.sha256},
        "taxonomy": own.found.taxonomy,
        "federation": {
            "agreement": plan.name,
            "plan": plan.digest,
            "secure_aggregation": plan.is_secure,
            "participants": participants,
        },
        "sources": [*sources_of(own.contributed), *partners],
        "labels": [
            {"label": it, "train": n, "validation": count(validation_cases, it)}
            for it, n in positives_by_learnt_label.items()
        ],
    }
    # Omit the comparisons on all members' images (`all`). Every validation image belongs to this member,
    # so they equal the comparisons on its own images (`own`).
    results = [it for it in comparisons if it.owner == "own"]
    return card_of(f"precinto.federation, flwr {version('flwr')}", classifier, results, warnings)
