"""Adds the participants' vectors: with Flower's SecAgg+ among three or more, and directly between two."""

from __future__ import annotations

import hashlib
import math
from collections.abc import Mapping, Sequence
from importlib import import_module
from typing import TYPE_CHECKING, Any

import numpy as np
from flwr.app import ArrayRecord, ConfigRecord, Context, Message, MessageType, RecordDict
from flwr.client.mod import secaggplus_mod
from flwr.common import Code, FitRes, Status, ndarrays_to_parameters, parameters_to_ndarrays
from flwr.common.secure_aggregation.secaggplus_constants import RECORD_KEY_CONFIGS, Key, Stage
from flwr.compat.common import recorddict_compat as compat
from flwr.server import LegacyContext
from flwr.server.compat.grid_client_proxy import GridClientProxy
from flwr.server.strategy import FedAvg
from flwr.server.workflow import SecAggPlusWorkflow, constant
from flwr.server.workflow.default_workflows import default_fit_workflow

from precinto.federation.plan import MAX_PARTICIPANTS, Plan
from precinto.federation.sums import Vector, length
from precinto.training import TrainingError
from precinto.training.fitting import Numbers

if TYPE_CHECKING:
    from precinto.federation.server import Fleet

_QUANTIZATION_STEPS = 1 << 30
"""Number of quantization steps. Flower rounds the values to signed 32-bit integers."""
_MODULUS = 2 * MAX_PARTICIPANTS * _QUANTIZATION_STEPS


def _expand_masks(seed: bytes, modulus: int, shapes: Sequence[tuple[int, ...]]) -> list[Numbers]:
    """Expands a seed into masks.

    Flower's own function uses only 32 bits of the seed, which allows a brute-force search.
    """
    streams = (
        hashlib.shake_256(n.to_bytes(4) + seed).digest(8 * math.prod(it)) for n, it in enumerate(shapes)
    )
    return [
        np.frombuffer(it, "<i8").reshape(shape) % modulus for it, shape in zip(streams, shapes, strict=True)
    ]


# Replace Flower's mask generator in the modules that use it: the participant's and the coordinator's.
for _flower_component in (secaggplus_mod, SecAggPlusWorkflow):
    vars(import_module(_flower_component.__module__))["pseudo_rand_gen"] = _expand_masks


def _context() -> Context:
    return Context(run_id=0, node_id=0, node_config={}, state=RecordDict(), run_config={})


def _matches_plan(config: Mapping[str, Any], plan: Plan) -> bool:
    """Whether the coordinator's settings leave all masks in place, and weight all participants equally."""
    count = len(plan.members)
    match config.get(Key.STAGE):
        case Stage.SETUP:
            counts = dict.fromkeys([Key.SAMPLE_NUMBER, Key.SHARE_NUMBER, Key.THRESHOLD], count)
            ranges = {
                Key.TARGET_RANGE: _QUANTIZATION_STEPS,
                Key.MOD_RANGE: _MODULUS,
                Key.CLIPPING_RANGE: 1.0,
            }
            return dict(config) == {Key.STAGE: Stage.SETUP, Key.MAX_WEIGHT: 1.0, **counts, **ranges}
        case Stage.COLLECT_MASKED_VECTORS:
            # Reject duplicates. Flower checks only the list's length, so a duplicate could replace another
            # partner's mask.
            partners = config.get(Key.SOURCE_LIST, ())
            return len(set(partners)) == len(partners) == count - 1
    # Refuse to treat any participant as dropped out: revealing its key shares would remove its masks.
    return bool(config) and not config.get(Key.DEAD_NODE_ID_LIST)


class Addend:
    """A participant's side of `add`. Holds the participant's vector, whose values are between -1 and 1."""

    def __init__(self, plan: Plan, vector: Vector) -> None:
        self._plan = plan
        self._context = _context()
        self._unsent = [vector]

    def reply(self, message: Message) -> Message:
        """Returns the reply. The plan, not the coordinator, decides whether it is masked."""
        if not self._plan.is_secure:
            return self._unmasked_reply(message, self._context)
        config = message.content.config_records.get(RECORD_KEY_CONFIGS, {})
        if message.metadata.message_type != MessageType.TRAIN or not _matches_plan(config, self._plan):
            raise TrainingError("the coordinator asked for sums without secure aggregation as planned")
        return secaggplus_mod(message, self._context, self._unmasked_reply)

    def _unmasked_reply(self, message: Message, _: Context) -> Message:
        if not self._unsent:
            raise TrainingError("the coordinator asked for the sums twice")
        result = FitRes(Status(Code.OK, ""), ndarrays_to_parameters([self._unsent.pop()]), 1, {})
        return Message(compat.fitres_to_recorddict(result, keep_input=False), reply_to=message)


def add(fleet: Fleet, plan: Plan) -> Vector:
    """Returns the sum of all participants' vectors."""
    count = len(plan.members)
    context = LegacyContext(_context(), strategy=FedAvg(min_fit_clients=count, min_available_clients=count))
    for node in fleet.members:
        context.client_manager.register(GridClientProxy(node, fleet, fleet.run_id))
    # Every participant shares keys with all others, and all are needed to unmask the total.
    secure_workflow = SecAggPlusWorkflow(
        1.0,  # the number of key shares, as a fraction of the participants
        1.0,  # the fraction of those shares that reconstructs a key
        max_weight=1.0,
        clipping_range=1.0,
        quantization_range=_QUANTIZATION_STEPS,
        modulus_range=_MODULUS,
    )
    workflow = secure_workflow if plan.is_secure else default_fit_workflow
    context.state[constant.MAIN_CONFIGS_RECORD] = ConfigRecord({constant.Key.CURRENT_ROUND: 1})
    context.state[constant.MAIN_PARAMS_RECORD] = ArrayRecord()
    workflow(fleet, context)
    mean = compat.arrayrecord_to_parameters(context.state[constant.MAIN_PARAMS_RECORD], keep_input=True)
    total = np.concatenate([np.zeros(0), *parameters_to_ndarrays(mean)]) * count
    # Masks that do not cancel leave values far outside the range.
    if total.shape != (length(plan),) or not (np.abs(total) <= 1 + 1e-6).all():
        raise TrainingError("the participants' sums do not add up; all must use the same release")
    return total
