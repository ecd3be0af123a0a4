"""Checks a run against the ledger: its approval, its scans, and the registrations of its model."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

from precinto import Client, PrecintoError
from precinto.federation.documents import read_file
from precinto.federation.plan import Plan
from precinto.library.types import Agreement
from precinto.training import TrainingError
from precinto.training.cautions import listed
from precinto.training.dataset import Case
from precinto.verify import MAX_BYTES, ProofError, Trust, verify

_RUN_POINTER = "/classifier/federation/"


def proposal(plan: Plan) -> str:
    """Returns the command with which a supervisor proposes the run."""
    parties = " ".join(f"--party {it}" for it in plan.members)
    return (
        f"precinto agreement propose {plan.name} {parties} --no-records --text {plan.digest}"
        f" --purpose risk-model-training --from {datetime.now(UTC).date()}"
    )


def agreement_of(client: Client, plan: Plan) -> Agreement | None:
    """Returns the plan's agreement, if it was proposed. Raises an error if it does not match the plan."""
    try:
        agreement = client.library.agreement(plan.name)
    except PrecintoError as error:
        if error.code == "unknown-agreement":
            return None
        raise
    if agreement.among_all is None:
        raise TrainingError("the node does not report an agreement's status; upgrade the node")
    if agreement.terms.text != plan.digest:
        raise TrainingError(
            f"agreement {plan.name} is not about this plan, whose digest is {plan.digest};"
            " a changed plan needs a new name"
        )
    if [it.member for it in agreement.parties] != plan.members:
        raise TrainingError(f"the parties of agreement {plan.name} are not the participants of the plan")
    if agreement.terms.shares:
        raise TrainingError(f"agreement {plan.name} also shares records; a run needs one with --no-records")
    return agreement


def obstacle(agreement: Agreement | None) -> str | None:
    """Returns the reason why the agreement is not in force among all parties; `None` if it is in force."""
    if agreement is None:
        return "no supervisor has proposed its agreement"
    if agreement.among_all == "in-force":
        return None
    parties = agreement.parties
    missing_signers = ", ".join(it.member for it in parties if not it.signed)
    suspending_parties = ", ".join(it.member for it in parties if it.suspended)
    former_parties = ", ".join(it.member for it in parties if it.left)
    return {
        "not-signed": f"its agreement lacks the signature of {missing_signers}",
        "not-yet-valid": "the first day of its agreement has not come",
        "agreement-suspended": f"{suspending_parties} suspended its agreement",
        "agreement-ended": f"{former_parties} left its agreement"
        if former_parties
        else "its agreement has expired or was replaced",
    }.get(agreement.among_all or "", f"its agreement is not in force ({agreement.among_all})")


def check_approved(client: Client, plan: Plan) -> None:
    """Refuses unless a supervisor of every participant approves the run now."""
    if cause := obstacle(agreement_of(client, plan)):
        raise TrainingError(f"the run {plan.name} is not approved: {cause}")


def check_scans(client: Client, member: str, cases: Sequence[Case]) -> None:
    """Refuses withdrawn or corrected scans, because feature sums cannot be taken back once sent."""
    records = client.reference_data.find(outline=True, member=member, purpose="risk-model-training")
    current_versions = {(it.id, it.commitment) for it in records if not it.withdrawn}
    if stale_ids := sorted(
        {it.scan.id for it in cases if (it.scan.id, it.scan.commitment) not in current_versions}
    ):
        raise TrainingError(
            f"scans of the set are withdrawn, corrected or not on the ledger: {listed(stale_ids, limit=3)};"
            " run `python -m precinto.library build` again"
        )


@dataclass(frozen=True, slots=True, kw_only=True)
class Registration:
    """A member's record of the model."""

    name: str
    sha256: str
    """SHA-256 of the model's file, which holds the weights."""
    status: str
    """The model's current status on the ledger."""
    run: dict[str, object]
    """The fields of the card that describe the run."""


def registrations(client: Client, plan: Plan, proofs: Sequence[Path]) -> dict[str, Registration]:
    """Verifies proofs of `precinto model show --proof`, and returns their models by member."""
    trust = Trust.from_json(client.trust_file())
    by_member = {}
    for path in proofs:
        try:
            disclosed_record = verify(read_file(path, MAX_BYTES), trust).disclosed
        except ProofError as error:
            raise TrainingError(f"{path}: {error}") from None
        fields = disclosed_record.disclosure.fields if disclosed_record else {}
        if (
            not disclosed_record
            or fields.get(f"{_RUN_POINTER}plan") != plan.digest
            or "/file/sha256" not in fields
        ):
            raise TrainingError(f"{path}: is not the proof of a model of the run {plan.name}")
        version = disclosed_record.version
        if version.member in by_member or version.member not in plan.members:
            raise TrainingError(f"{path}: is of {version.member}; specify one proof for each participant")
        newest = client.analytics.models.records.show(version.id, member=version.member)
        if newest.commitment != version.commitment:
            raise TrainingError(f"{path}: the ledger has another card for this model")
        by_member[version.member] = Registration(
            name="".join(filter(str.isprintable, str(fields.get("/reference", version.id)))),
            sha256=str(fields["/file/sha256"]),
            status="withdrawn" if newest.withdrawn else str(newest.status),
            run={name: it for name, it in fields.items() if name.startswith(_RUN_POINTER)},
        )
    return by_member


def check_same(plan: Plan, found: dict[str, Registration]) -> None:
    """Refuses unless every participant has registered the same model, and none has withdrawn it.

    `found` has the registration of each member, as `registrations` returns them.
    """
    if missing_members := [it for it in plan.members if it not in found]:
        raise TrainingError(f"there is no proof of {', '.join(missing_members)}")
    expected = found[plan.coordinator]
    if differing_members := [
        member for member, it in found.items() if (it.sha256, it.run) != (expected.sha256, expected.run)
    ]:
        raise TrainingError(
            f"{', '.join(differing_members)} registered other weights or counts than {plan.coordinator}"
        )
    if withdrawing_members := [member for member, it in found.items() if it.status == "withdrawn"]:
        raise TrainingError(
            f"all registered the same weights, but {', '.join(withdrawing_members)} withdrew the model"
        )
