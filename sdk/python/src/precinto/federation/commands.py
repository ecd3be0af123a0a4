"""The subcommands of `python -m precinto.federation`."""

from __future__ import annotations

import json
from argparse import Namespace

from precinto import Client
from precinto.federation import ledger
from precinto.federation.documents import encode
from precinto.federation.keys import Key, Participant
from precinto.federation.plan import FORMAT, Plan, PlannedBackbone, split_address
from precinto.training import TrainingError
from precinto.training.report import report

_CAUTIONS = """The sums cannot be recalled, and have no differential privacy (docs/using/FEDERATION.md):
- Every participant sees your counts, and digests of your label table and of its descriptions.
- The coordinator sees each label's average features.
- The coordinator can test whether an image that it already has was used.
- If the participants differ from another run's, the coordinator gets the sums of those who joined or left.
- A member contributes scans only if {0} or more have the same labels. A label with fewer is not learnt."""


def key(asked: Namespace) -> None:
    """Creates a key directory."""
    created = Key.create(asked.directory, asked.member)
    print(f"Send {created.public_file} to the coordinator. Keep the directory for all runs.")


def plan(asked: Namespace) -> None:
    """Writes a plan."""
    own = Key.read(asked.key)
    participants = {own.public, *map(Participant.read, asked.participants)}
    from precinto.training.backbone import load_backbone  # noqa: PLC0415 - slow to import

    it = load_backbone(asked.backbone)
    backbone = PlannedBackbone(
        name=it.name, is_from_hub=it.is_from_hub, sha256=it.sha256, settings=it.settings, features=it.width
    )
    try:
        written = Plan(
            format=FORMAT,
            name=asked.name,
            participants=tuple(sorted(participants, key=lambda it: it.member)),
            labels=tuple(asked.labels),
            min_scans=asked.min_scans,
            backbone=backbone,
            pixels=round(asked.megapixels * 1e6),
            coordinator=own.public.member,
            address=asked.address,
            certificate=own.certificate(split_address(asked.address)[0]),
        )
    except ValueError as error:
        raise TrainingError(f"failed to write the plan: {error}") from None
    with asked.output.open("xb") as file:
        file.write(encode(written))
    print(f"{written.describe()}\n\nSend {asked.output} to the participants. One supervisor then runs:")
    print(ledger.proposal(written))


def review(asked: Namespace) -> None:
    """Shows a plan to a supervisor."""
    run = Plan.read(asked.plan)
    own = Participant.read(asked.public_key)
    with _client(asked) as client:
        _check_member(client, run, own)
        agreement = ledger.agreement_of(client, run)
    print(f"{run.describe()}\n\n{_CAUTIONS.format(run.min_scans)}\n")
    print(f"The plan has the key of {own.member}.")
    cause = ledger.obstacle(agreement)
    print(f"The run is not approved: {cause}." if cause else "All participants have approved the run.")
    if agreement is None:
        print(f"To approve it, run:\n{ledger.proposal(run)}")
    elif agreement.among_all == "not-signed" and any(
        it.member == own.member and not it.signed for it in agreement.parties
    ):
        print(f"To approve it, run:\nprecinto agreement sign {run.name}")


def coordinate(asked: Namespace) -> None:
    """Leads a run."""
    run = Plan.read(asked.plan)
    own = Key.read(asked.key)
    if own.public.member != run.coordinator:
        raise TrainingError(
            f"the coordinator of the run is {run.coordinator}, but the key is of {own.public.member}"
        )
    with _client(asked) as client:
        _check_member(client, run, own.public)
        ledger.check_approved(client, run)
        from precinto.federation import rounds  # noqa: PLC0415 - slow to import

        outcome = rounds.coordinate(
            run,
            own,
            listen=asked.listen or run.address,
            wait=asked.wait,
            check=lambda: ledger.check_approved(client, run),
        )
    print(f"All participants accepted the model file with the digest {outcome.digest}.")


def join(asked: Namespace) -> None:
    """Takes part in a run."""
    run = Plan.read(asked.plan)
    own = Key.read(asked.key)
    with _client(asked) as client:
        _check_member(client, run, own.public)
        from precinto.federation import participant  # noqa: PLC0415 - slow to import

        card = participant.join(
            client, run, own, root=asked.set, out=asked.output, source=asked.backbone, wait=asked.wait
        )
    print(json.dumps(card) if asked.json else report(card, asked.output))


def verify(asked: Namespace) -> None:
    """Compares the participants' registrations."""
    run = Plan.read(asked.plan)
    with _client(asked) as client:
        # This query also ensures that the node knows every withdrawal.
        if (agreement := ledger.agreement_of(client, run)) is None:
            raise TrainingError(f"the ledger has no agreement {run.name}")
        found = ledger.registrations(client, run, asked.proofs)
    for member, it in sorted(found.items()):
        print(f"{it.sha256}  {member}, {it.name} ({it.status})", flush=True)
    ledger.check_same(run, found)
    print(f"All {len(found)} participants of {run.name} registered the same weights and counts.")
    if cause := ledger.obstacle(agreement):
        print(f"warning: the run is not approved now: {cause}")


def _client(asked: Namespace) -> Client:
    return Client.from_token_file(asked.node, asked.token_file, ca_file=asked.ca_file)


def _check_member(client: Client, run: Plan, own: Participant) -> None:
    if (member := client.status().member) != own.member:
        raise TrainingError(f"the node is of {member}, but the key is of {own.member}")
    run.check_participant(own)
