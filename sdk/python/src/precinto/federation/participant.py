"""One member's part in a run, from its training set to its model directory."""

from __future__ import annotations

import os
from collections.abc import Sequence
from dataclasses import replace
from itertools import compress
from pathlib import Path
from typing import TYPE_CHECKING, Any

from precinto import Client
from precinto.federation import ledger
from precinto.federation.card import OwnData, baselines, card_of_run
from precinto.federation.hiding import History, hidden, summed
from precinto.federation.keys import Key
from precinto.federation.plan import Plan
from precinto.federation.rounds import Contributor, Outcome
from precinto.federation.sums import Counts, Sums
from precinto.training import TrainingError, cautions, say
from precinto.training.dataset import NATURES, Case, TrainingSet, read_set
from precinto.training.evaluation import truth_of
from precinto.training.train import check_empty, check_images, count, depths_of, features_of, write

if TYPE_CHECKING:
    from precinto.training.backbone import Backbone


def join(
    client: Client, plan: Plan, key: Key, *, root: Path, out: Path, source: str | None, wait: float
) -> dict[str, Any]:
    """Contributes the own scans of the set `root`, writes the model, and returns its card."""
    found = _own_part(read_set(root), plan, key.public.member)

    def check() -> None:
        ledger.check_approved(client, plan)
        ledger.check_scans(client, found.member, found.cases)
        check_empty(out)

    check()
    images = check_images(found.cases, plan.pixels)
    training, _ = images.split()
    if not training:
        raise TrainingError(f"the set has no usable training images of {found.member}")
    history = History.read(key.directory)
    chosen = hidden(training, plan.labels, history.earlier, plan.min_scans)
    contributed = list(compress(training, chosen))
    if left_out := list(compress(training, ~chosen)):
        message = _describe_left_out(plan, left_out)
        if not contributed:
            raise TrainingError(f"no scan can be contributed. {message}")
        say(f"warning: {message}")
        images.warnings.append(("scans-not-contributed", message))

    backbone = _load_backbone(plan, source)
    out.mkdir(parents=True, exist_ok=True)
    if not os.access(out, os.W_OK):
        raise TrainingError(f"{out}: is not writable")
    known, unseen = features_of(images, backbone, plan.pixels)
    sums = Sums.of(known[chosen], truth_of(contributed, plan.labels))
    say("Fitting the local classifier and the baseline")
    own = OwnData(found, images, contributed, unseen, baselines(images, plan.labels, known, unseen))
    card: dict[str, Any] = {}

    def before_sending() -> None:
        check()
        history.record(summed(contributed, plan.labels))

    def before_accepting(outcome: Outcome) -> None:
        card.update(card_of_run(plan, own, outcome))
        check()

    counts = Counts(
        scans=len({it.scan for it in contributed}),
        natures=tuple(sum(it.scan.nature == nature for it in contributed) for nature in NATURES),
        positives=tuple(count(contributed, it) for it in plan.labels),
        exponent=sums.exponent,
        bit_depths=tuple(depths_of(contributed)),
        unreviewed=found.unreviewed,
        research=found.research,
    )
    contributor = Contributor(
        plan=plan,
        counts=counts,
        sums=sums,
        before_sending=before_sending,
        before_accepting=before_accepting,
    )
    write(out, contributor.run(key, wait).model, contributed, card)
    return card


def _own_part(found: TrainingSet, plan: Plan, member: str) -> TrainingSet:
    """Drops the partners' scans, which their owners contribute or not."""
    if found.member != member:
        raise TrainingError(f"the set is of {found.member}, but the key is of {member}")
    if unknown := [it for it in plan.labels if it not in found.classes]:
        raise TrainingError(
            f"the set's label table {found.taxonomy['table']} lacks the plan's {cautions.listed(unknown)}"
        )
    own = [it for it in found.cases if it.scan.member == member]
    if len(own) < len(found.cases):
        say(f"Ignoring {len(found.cases) - len(own)} images of partners: a member contributes only its own")
    return replace(found, cases=own)


def _describe_left_out(plan: Plan, cases: Sequence[Case]) -> str:
    scans = {label: {it.scan for it in cases if label in it.labels} for label in plan.labels}
    scans["no label"] = {it.scan for it in cases if it.labels.isdisjoint(plan.labels)}
    kinds = cautions.listed([f"{len(it)} with {label}" for label, it in scans.items() if it])
    return (
        f"Scans left out: {kinds}. The sums must hide each scan among {plan.min_scans}"
        " with the same labels, and also each scan that was added or removed since an earlier run."
    )


def _load_backbone(plan: Plan, source: str | None) -> Backbone:
    planned = plan.backbone
    if not source and not planned.is_from_hub:
        raise TrainingError("the plan's backbone came from a directory; specify a copy with --backbone")
    from precinto.training.backbone import load_backbone  # noqa: PLC0415 - takes seconds

    say(f"Loading the backbone {source or planned.name}")
    backbone = load_backbone(source or planned.name, planned.sha256)
    if (backbone.settings, backbone.width) != (planned.settings, planned.features):
        raise TrainingError(
            f"the plan needs {planned.features} features, and a config.json with {planned.settings}"
        )
    return backbone
