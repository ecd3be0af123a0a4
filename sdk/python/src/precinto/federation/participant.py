"""One member's part in a federated training run, from its training set to its model directory."""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

from precinto import Client
from precinto.federation import ledger
from precinto.federation._known import identities
from precinto.federation._meanings import declared_meanings
from precinto.federation._registered import groupable
from precinto.federation.card import OwnData, baselines, card_of_run
from precinto.federation.hiding import History, grouped
from precinto.federation.keys import Key
from precinto.federation.plan import Plan
from precinto.federation.rounds import Contributor, Outcome
from precinto.federation.sums import Counts, Sums
from precinto.training import TrainingError, cautions, say
from precinto.training._contents import check_original, content_of, stored_features
from precinto.training.dataset import NATURES, REBUILD, Case, TrainingSet, read_set
from precinto.training.evaluation import truth_of
from precinto.training.train import CheckedImages, check_empty, check_images, count, depths_of, write

if TYPE_CHECKING:
    from precinto.training.backbone import Backbone


def join(
    client: Client, plan: Plan, key: Key, *, root: Path, out: Path, source: str | None, wait: float
) -> dict[str, Any]:
    """Takes part in a run, writes the model to the directory `out`, and returns the model card.

    `root` is the directory of the member's training set. `source` is the name or directory of the backbone,
    by default the name in the plan. `wait` is the time, in seconds, to wait for the others to start.
    """
    training_set = _without_partner_scans(read_set(root), plan, key.public.member)
    for case in training_set.cases:
        check_original(case)

    def check_preconditions() -> None:
        ledger.check_approved(client, plan)
        ledger.check_scans(client, training_set.member, training_set.cases)
        check_empty(out)

    check_preconditions()
    images = check_images(training_set.cases, plan.pixels)
    # The keys of `histograms` are the images (cases) that could be decoded.
    pixel_digests = {it.sha256: content_of(it) for it in images.histograms}
    # Scans are contributed in fixed groups, so that the sums reveal no single scan (see `hiding`).
    # `history` lists the groups of earlier runs.
    history = History.read(key.directory)
    contents = identities(images.histograms, pixel_digests, history.earlier)
    cases = groupable(client, training_set.member, history, images.histograms, contents)
    contributed_files, new_groups, ungrouped_scans = grouped(
        cases, plan.labels, history.earlier, plan.min_scans, contents
    )
    images = _move_to_training_split(images, contributed_files)
    training_cases, validation_cases = images.split()
    if not training_cases:
        raise TrainingError(f"the set has no usable training images of {training_set.member}")
    contributed_cases = [it for it in training_cases if it.sha256 in contributed_files]
    if omitted_scans := {it.scan for it in training_cases if it.sha256 not in contributed_files}:
        message = _describe_left_out(
            plan, [it for it in training_cases if it.scan in ungrouped_scans], len(omitted_scans)
        )
        if not contributed_cases:
            raise TrainingError(f"no scan can be contributed. {message}")
        say(f"warning: {message}")
        images.warnings.append(("scans-not-contributed", message))

    backbone = _load_backbone(plan, source)
    out.mkdir(parents=True, exist_ok=True)
    if not os.access(out, os.W_OK):
        raise TrainingError(f"{out}: is not writable")
    keyed_cases = [(pixel_digests[it.sha256], it) for it in (*training_cases, *validation_cases)]
    features = stored_features(key.directory / "features.npz", keyed_cases, backbone, plan.pixels)
    training_features = features[: len(training_cases)]
    validation_features = features[len(training_cases) :]
    sums = Sums.of(
        training_features[[it.sha256 in contributed_files for it in training_cases]],
        truth_of(contributed_cases, plan.labels),
    )
    say("Fitting the local classifier and the baseline")
    own_data = OwnData(
        training_set,
        images,
        contributed_cases,
        validation_features,
        baselines(images, plan.labels, training_features, validation_features),
    )
    card: dict[str, Any] = {}

    def check_and_store_groups() -> None:
        check_preconditions()
        history.record(new_groups)

    def evaluate(outcome: Outcome) -> None:
        card.update(card_of_run(plan, own_data, outcome))
        check_preconditions()

    counts = Counts(
        scans=len({it.scan for it in contributed_cases}),
        natures=tuple(sum(it.scan.nature == nature for it in contributed_cases) for nature in NATURES),
        positives=tuple(count(contributed_cases, it) for it in plan.labels),
        bit_depths=tuple(depths_of(contributed_cases)),
        unreviewed=training_set.unreviewed,
        research=training_set.research,
        table=training_set.table_sha256,
        meanings=declared_meanings(training_set, plan),
    )
    contributor = Contributor(
        plan=plan,
        counts=counts,
        sums=sums,
        before_sending=check_and_store_groups,
        before_accepting=evaluate,
    )
    write(out, contributor.run(key, wait).model, contributed_cases, card)
    return card


def _without_partner_scans(training_set: TrainingSet, plan: Plan, member: str) -> TrainingSet:
    """Returns the set without the partners' scans. Only a scan's owner may contribute it."""
    if training_set.member != member:
        raise TrainingError(f"the set is of {training_set.member}, but the key is of {member}")
    if unknown_labels := [it for it in plan.labels if it not in training_set.classes]:
        raise TrainingError(
            f"the set's label table {training_set.taxonomy['table']}"
            f" lacks the plan's {cautions.listed(unknown_labels)}"
        )
    if not training_set.table_sha256:
        raise TrainingError(f"the set does not state the SHA-256 digest of its label table; {REBUILD}")
    own_cases = [it for it in training_set.cases if it.scan.member == member]
    if len(own_cases) < len(training_set.cases):
        say(
            f"Ignoring {len(training_set.cases) - len(own_cases)} images of partners:"
            " a member contributes only its own"
        )
    return replace(training_set, cases=own_cases)


def _move_to_training_split(images: CheckedImages, files: set[str]) -> CheckedImages:
    """Moves the scans of the contributed `files` from the validation split to the training split."""
    histograms = images.histograms
    moved_scans = {
        it.scan: replace(it.scan, is_validation=False) for it in histograms if it.sha256 in files
    }
    if moved_count := sum(it.is_validation for it in moved_scans):
        say(
            f"warning: {moved_count} validation scans stay in training,"
            " because an earlier run contributed them"
        )
    cases = [replace(it, scan=moved_scans.get(it.scan, it.scan)) for it in histograms]
    return replace(images, histograms=dict(zip(cases, histograms.values(), strict=True)))


def _describe_left_out(plan: Plan, ungrouped_cases: Sequence[Case], omitted_count: int) -> str:
    scans = {
        it.scan: "+".join(sorted(it.labels.intersection(plan.labels))) or "no label"
        for it in ungrouped_cases
    }
    kinds = cautions.listed([f"{n} with {kind}" for kind, n in Counter(scans.values()).most_common()])
    causes = {
        f"waiting for a group of {plan.min_scans} with the same labels ({kinds})": len(scans),
        "to protect a withdrawn, changed, copied or earlier contributed scan": omitted_count - len(scans),
    }
    return f"Scans left out: {'; '.join(f'{n} {cause}' for cause, n in causes.items() if n)}."


def _load_backbone(plan: Plan, source: str | None) -> Backbone:
    specification = plan.backbone
    if not source and not specification.is_from_hub:
        raise TrainingError("the plan's backbone came from a directory; specify a copy with --backbone")
    from precinto.training.backbone import load_backbone  # noqa: PLC0415 - loading PyTorch is slow

    say(f"Loading the backbone {source or specification.name}")
    backbone = load_backbone(source or specification.name, specification.sha256)
    if (backbone.settings, backbone.width) != (specification.settings, specification.features):
        raise TrainingError(
            f"the plan needs {specification.features} features,"
            f" and a config.json with {specification.settings}"
        )
    return backbone
