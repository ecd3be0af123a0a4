"""The order of a run's messages, for the coordinator and for a participant.

| Step | The coordinator sends | A participant replies |
|---|---|---|
| `counts` | the plan's digest, and the kind of sums | its `Counts` |
| `totals` | all participants' counts | nothing, after its last checks |
| | the messages of `aggregation` | its sums |
| `model` | each label's weights and bias (the heads) | the digest of its model file |
| `end` | nothing, or the cause of a failure | |

Only an `end` without a failure lets a participant keep the model. A participant that fails disconnects
without sending its error message, because the message might name a scan.
"""

from __future__ import annotations

import hashlib
from collections.abc import Callable, Iterable
from dataclasses import dataclass

import numpy as np
from flwr.app import ConfigRecord, Message, MessageType, RecordDict

from precinto.errors import PrecintoError
from precinto.federation._meanings import check_meanings
from precinto.federation.aggregation import Addend, add
from precinto.federation.connection import Connection, connect
from precinto.federation.documents import decode, encode
from precinto.federation.keys import Key
from precinto.federation.plan import Plan
from precinto.federation.server import STEP_SECONDS, Fleet, serve
from precinto.federation.sums import Counts, Sums, Totals, fit
from precinto.training import TrainingError, say
from precinto.training.fitting import Head
from precinto.training.model import Model

_CONFIG_RECORD_NAME = "precinto"
_DISCONNECT_SECONDS = 30
_DIGEST_SUFFIX = " squares"
"""A suffix of the plan's digest in the first message.

This release sends sums of squares, but release 0.4 would send sums of products for the same plan. The
suffix makes that release refuse the run.
"""


@dataclass(frozen=True, slots=True)
class Outcome:
    """The result of a run, which is the same for every participant."""

    model: Model
    totals: Totals

    @classmethod
    def of(cls, plan: Plan, totals: Totals, heads: bytes) -> Outcome:
        """Builds the outcome from `heads`, which has the weights and the bias of each label as float32."""
        labels = list(totals.learnt(plan.labels))
        backbone = plan.backbone
        values = np.frombuffer(heads, "<f4")
        if len(values) != len(labels) * (backbone.features + 1) or not np.isfinite(values).all():
            raise TrainingError("the coordinator's weights are not valid")
        rows = values.reshape(len(labels), -1)
        model = Model(
            head=Head(rows[:, :-1].copy(), rows[:, -1].copy()),
            labels=labels,
            pixels=plan.pixels,
            backbone=backbone.name if backbone.is_from_hub else None,
            backbone_sha256=backbone.sha256,
            backbone_settings=backbone.settings,
            bit_depths=sorted({depth for it in totals.counts.values() for depth in it.bit_depths}),
        )
        return cls(model, totals)

    @property
    def digest(self) -> str:
        """SHA-256 of the model file."""
        return hashlib.sha256(self.model.encode()).hexdigest()


def coordinate(plan: Plan, key: Key, *, listen: str, wait: float, check: Callable[[], None]) -> Outcome:
    """Leads one run. `check` raises an error if the run is no longer approved."""
    with serve(plan, key, listen) as fleet:
        # The participants get this message after an unexpected exception. An empty message means success.
        failure = "the coordinator stopped; the output of its command has the cause"
        try:
            fleet.await_all(wait)
            check()
            outcome = _run_coordinator_steps(fleet, plan)
            check()
            failure = ""
        except TrainingError as error:
            failure = str(error)
            raise TrainingError(f"the run ended without a model: {error}") from None
        finally:
            fleet.dismiss(_messages(fleet.online(), "end", failure.encode()), _DISCONNECT_SECONDS)
    return outcome


def _run_coordinator_steps(fleet: Fleet, plan: Plan) -> Outcome:
    def request_all(step: str, body: bytes) -> dict[str, bytes]:
        replies = fleet.send_and_receive(_messages(fleet.members, step, body))
        return dict(sorted((fleet.members[it.metadata.src_node_id], _expect_body(it)) for it in replies))

    count_replies = request_all("counts", (plan.digest + _DIGEST_SUFFIX).encode()).items()
    totals = Totals(
        counts={member: decode(Counts, it, f"{member} sent invalid counts") for member, it in count_replies}
    )
    _check_totals(plan, totals)
    request_all("totals", encode(totals))
    say(f"Adding the sums of {totals.sizes[0]:.0f} images")
    head = fit(add(fleet, plan), totals, plan.backbone.features)
    heads = np.column_stack([head.weight, head.bias]).astype("<f4").tobytes()
    outcome = Outcome.of(plan, totals, heads)
    if differing_members := [
        member for member, it in request_all("model", heads).items() if it != outcome.digest.encode()
    ]:
        raise TrainingError(
            f"{', '.join(differing_members)} would write another model file; use the same releases"
        )
    return outcome


def _check_totals(plan: Plan, totals: Totals) -> None:
    if list(totals.counts) != plan.members:
        raise TrainingError("the counts are not those of the plan's participants")
    if invalid_members := [member for member, it in totals.counts.items() if not it.fits(plan)]:
        raise TrainingError(f"the counts of {', '.join(invalid_members)} do not fit the plan")
    check_meanings(plan, totals)
    if not totals.learnt(plan.labels):
        raise TrainingError(
            "no label can be learnt: the participants must contribute scans with and without it"
        )


@dataclass(slots=True, kw_only=True)
class Contributor:
    """A participant's side of one run. An error of either callback ends the run for everyone."""

    plan: Plan
    counts: Counts
    sums: Sums
    before_sending: Callable[[], None]
    before_accepting: Callable[[Outcome], None]

    def run(self, key: Key, wait: float) -> Outcome:
        """Takes part, and returns the outcome once every participant has accepted it."""
        with connect(self.plan, key, wait) as connection:
            say("Connected; waiting for the other participants")
            try:
                return self._run_participant_steps(connection, key.public.member, wait)
            except (TrainingError, PrecintoError) as error:
                raise TrainingError(f"the run ended without a model: {error}") from None

    def _run_participant_steps(self, connection: Connection, member: str, wait: float) -> Outcome:
        message = _receive(connection, wait)

        def reply_and_receive(body: bytes) -> Message:
            connection.send(Message(_content("reply", body), reply_to=message))
            return _receive(connection)

        if _expect_body(message, "counts") != (self.plan.digest + _DIGEST_SUFFIX).encode():
            raise TrainingError("the coordinator runs another plan, or another release of Precinto")
        message = reply_and_receive(encode(self.counts))
        totals = decode(Totals, _expect_body(message, "totals"), "the coordinator sent invalid counts")
        _check_totals(self.plan, totals)
        if totals.counts[member] != self.counts:
            raise TrainingError("the coordinator has changed the counts")
        self.before_sending()
        say(f"Sending the sums of {self.counts.scans} scans")
        encoded_sums = self.sums.share()
        addend = Addend(self.plan, encoded_sums)
        message = reply_and_receive(b"")
        while message.metadata.message_type == MessageType.TRAIN:
            connection.send(addend.reply(message))
            message = _receive(connection)
        outcome = Outcome.of(self.plan, totals, _expect_body(message, "model"))
        self.before_accepting(outcome)
        _expect_body(reply_and_receive(outcome.digest.encode()), "end")
        return outcome


def _receive(connection: Connection, seconds: float = STEP_SECONDS + _DISCONNECT_SECONDS) -> Message:
    message = connection.receive(seconds)
    if failure := message.content.config_records.get(_CONFIG_RECORD_NAME, {}).get("end"):
        raise TrainingError("".join(filter(str.isprintable, failure[:1000].decode(errors="replace"))))
    return message


def _content(step: str, body: bytes) -> RecordDict:
    return RecordDict({_CONFIG_RECORD_NAME: ConfigRecord({step: body})})


def _messages(nodes: Iterable[int], step: str, body: bytes) -> list[Message]:
    return [Message(_content(step, body), it, MessageType.QUERY) for it in nodes]


def _expect_body(message: Message, step: str = "reply") -> bytes:
    if not isinstance(body := message.content.config_records.get(_CONFIG_RECORD_NAME, {}).get(step), bytes):
        raise TrainingError(f"expected the message `{step}`; all must use the same release of Precinto")
    return body
