"""Ensures that all participants of a run mean the same by each label of the plan."""

from __future__ import annotations

import hashlib
from itertools import combinations

from precinto.federation.plan import Plan
from precinto.federation.sums import Counts, Totals
from precinto.training import TrainingError
from precinto.training.cautions import listed
from precinto.training.dataset import TrainingSet


def declared_meanings(training_set: TrainingSet, plan: Plan) -> tuple[str, ...]:
    """Returns the digest of each planned label's description, for `Counts.meanings`.

    Only digests of the descriptions are sent, because the run's agreement does not share the label table.
    """
    if training_set.meanings is None:
        return ()
    descriptions = (training_set.meanings.get(it) for it in plan.labels)
    return tuple(hashlib.sha256(it.encode()).hexdigest() if it else "" for it in descriptions)


def check_meanings(plan: Plan, totals: Totals) -> None:
    """Checks that each pair of participants has the same label table, or equal label descriptions."""
    for member, other_member in combinations(totals.counts, 2):
        if totals.counts[member].table != totals.counts[other_member].table:
            _check_pair(plan, {it: totals.counts[it] for it in (member, other_member)})


def _check_pair(plan: Plan, pair: dict[str, Counts]) -> None:
    members = " and ".join(pair)
    if outdated_members := [member for member, it in pair.items() if not it.meanings]:
        raise TrainingError(
            f"{members} may have different label tables, and a release before 0.6 built the set of"
            f" {' and '.join(outdated_members)}; upgrade, and build that set again"
        )
    rows = zip(plan.labels, *(it.meanings for it in pair.values()), strict=True)
    meanings = {label: set(digests) for label, *digests in rows}
    remedy = "all participants must build their sets with one common table (--table)"
    # An empty digest means that a participant's table does not describe the label.
    if undescribed_labels := [label for label, it in meanings.items() if "" in it]:
        raise TrainingError(
            f"{members} have different label tables, which do not both describe"
            f" {listed(undescribed_labels, limit=5)}; {remedy}"
        )
    if conflicting_labels := [label for label, it in meanings.items() if len(it) > 1]:
        raise TrainingError(
            f"the label tables of {members} give {listed(conflicting_labels, limit=5)}"
            f" different meanings; {remedy}"
        )
