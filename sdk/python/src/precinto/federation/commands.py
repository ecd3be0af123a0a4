"""The subcommands of `python -m precinto.federation`.

Each public function runs the subcommand of the same name. Its parameter `asked` holds the parsed
command-line arguments.
"""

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
    new_key = Key.create(asked.directory, asked.member)
    print(f"Send {new_key.public_file} to the coordinator. Keep the directory for all runs.")


def plan(asked: Namespace) -> None:
    """Writes a plan."""
    member_key = Key.read(asked.key)
    participants = {member_key.public, *map(Participant.read, asked.participants)}
    from precinto.training.backbone import load_backbone  # noqa: PLC0415 - loading PyTorch is slow

    loaded_backbone = load_backbone(asked.backbone)
    backbone = PlannedBackbone(
        name=loaded_backbone.name,
        is_from_hub=loaded_backbone.is_from_hub,
        sha256=loaded_backbone.sha256,
        settings=loaded_backbone.settings,
        features=loaded_backbone.width,
    )
    try:
        new_plan = Plan(
            format=FORMAT,
            name=asked.name,
            participants=tuple(sorted(participants, key=lambda it: it.member)),
            labels=tuple(asked.labels),
            min_scans=asked.min_scans,
            backbone=backbone,
            pixels=round(asked.megapixels * 1e6),
            coordinator=member_key.public.member,
            address=asked.address,
            certificate=member_key.certificate(split_address(asked.address)[0]),
        )
    except ValueError as error:
        raise TrainingError(f"failed to write the plan: {error}") from None
    with asked.output.open("xb") as file:
        file.write(encode(new_plan))
    print(f"{new_plan.describe()}\n\nSend {asked.output} to the participants. One supervisor then runs:")
    print(ledger.proposal(new_plan))


def review(asked: Namespace) -> None:
    """Shows a plan to a supervisor."""
    run_plan = Plan.read(asked.plan)
    participant = Participant.read(asked.public_key)
    with _client(asked) as client:
        _check_member(client, run_plan, participant)
        agreement = ledger.agreement_of(client, run_plan)
    print(f"{run_plan.describe()}\n\n{_CAUTIONS.format(run_plan.min_scans)}\n")
    print(f"The plan has the key of {participant.member}.")
    cause = ledger.obstacle(agreement)
    print(f"The run is not approved: {cause}." if cause else "All participants have approved the run.")
    if agreement is None:
        print(f"To approve it, run:\n{ledger.proposal(run_plan)}")
    # `among_all` is the agreement's status among all its parties.
    elif agreement.among_all == "not-signed" and any(
        it.member == participant.member and not it.signed for it in agreement.parties
    ):
        print(f"To approve it, run:\nprecinto agreement sign {run_plan.name}")


def coordinate(asked: Namespace) -> None:
    """Coordinates a run: adds the participants' sums, and fits the classifier."""
    run_plan = Plan.read(asked.plan)
    member_key = Key.read(asked.key)
    if member_key.public.member != run_plan.coordinator:
        raise TrainingError(
            f"the coordinator of the run is {run_plan.coordinator},"
            f" but the key is of {member_key.public.member}"
        )
    with _client(asked) as client:
        _check_member(client, run_plan, member_key.public)
        ledger.check_approved(client, run_plan)
        from precinto.federation import rounds  # noqa: PLC0415 - loading Flower is slow

        outcome = rounds.coordinate(
            run_plan,
            member_key,
            listen=asked.listen or run_plan.address,
            wait=asked.wait,
            check=lambda: ledger.check_approved(client, run_plan),
        )
    print(f"All participants accepted the model file with the digest {outcome.digest}.")


def join(asked: Namespace) -> None:
    """Takes part in a run."""
    run_plan = Plan.read(asked.plan)
    member_key = Key.read(asked.key)
    with _client(asked) as client:
        _check_member(client, run_plan, member_key.public)
        from precinto.federation import participant  # noqa: PLC0415 - loading Flower is slow

        card = participant.join(
            client,
            run_plan,
            member_key,
            root=asked.set,
            out=asked.output,
            source=asked.backbone,
            wait=asked.wait,
        )
    print(json.dumps(card) if asked.json else report(card, asked.output))


def verify(asked: Namespace) -> None:
    """Checks that the participants' model records have the same weights and counts."""
    run_plan = Plan.read(asked.plan)
    with _client(asked) as client:
        # This query is linearizable: the node catches up with the ledger before it responds. The check of
        # the registrations below therefore sees every model that was withdrawn until now.
        if (agreement := ledger.agreement_of(client, run_plan)) is None:
            raise TrainingError(f"the ledger has no agreement {run_plan.name}")
        registrations = ledger.registrations(client, run_plan, asked.proofs)
    for member, registration in sorted(registrations.items()):
        print(f"{registration.sha256}  {member}, {registration.name} ({registration.status})", flush=True)
    ledger.check_same(run_plan, registrations)
    print(
        f"All {len(registrations)} participants of {run_plan.name} registered the same weights and counts."
    )
    if cause := ledger.obstacle(agreement):
        print(f"warning: the run is not approved now: {cause}")


def _client(args: Namespace) -> Client:
    return Client.from_token_file(args.node, args.token_file, ca_file=args.ca_file)


def _check_member(client: Client, run_plan: Plan, participant: Participant) -> None:
    if (member := client.status().member) != participant.member:
        raise TrainingError(f"the node is of {member}, but the key is of {participant.member}")
    run_plan.check_participant(participant)
