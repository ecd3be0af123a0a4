"""Federated runs on given features, over TLS on loopback and without a ledger."""

from concurrent.futures import ThreadPoolExecutor

from network import new_address
from precinto.federation.keys import Key
from precinto.federation.plan import FORMAT, Plan, PlannedBackbone
from precinto.federation.rounds import Contributor, coordinate
from precinto.federation.sums import Counts, Sums

MEMBERS = ["br-rfb", "pe-sunat", "uy-dna"]
WAIT = 300


def plan_of(directory, labels, width, members=MEMBERS):
    """Returns a plan that the first member coordinates, and the keys."""
    keys = [Key.create(directory / it, it) for it in members]
    host = new_address()
    plan = Plan(
        format=FORMAT,
        name="run",
        participants=tuple(it.public for it in keys),
        labels=tuple(labels),
        min_scans=10,
        backbone=PlannedBackbone(
            name="given", is_from_hub=False, sha256="0" * 64, settings={}, features=width
        ),
        pixels=10_000,
        coordinator=members[0],
        address=f"{host}:8790",
        certificate=keys[0].certificate(host),
    )
    return plan, keys


def contributor(plan, features, truth):
    sums = Sums.of(features, truth)
    positives = tuple(truth.sum(axis=0).tolist())
    counts = Counts(scans=len(truth), natures=(len(truth), 0, 0), positives=positives)
    return Contributor(
        plan=plan, counts=counts, sums=sums, before_sending=lambda: None, before_accepting=lambda _: None
    )


def run_all(plan, keys, contributors, *, listen=None, check=lambda: None):
    """Returns the finished futures of the coordinator and of each participant."""
    with ThreadPoolExecutor(len(keys) + 1) as pool:
        first = pool.submit(
            coordinate, plan, keys[0], listen=listen or plan.address, wait=WAIT, check=check
        )
        return [
            first,
            *(pool.submit(it.run, key, WAIT) for it, key in zip(contributors, keys, strict=True)),
        ]
