"""Training of risk models at a node."""

from __future__ import annotations

from typing import Unpack

from precinto.analytics.types import TrainingJob, TrainingOptions
from precinto.decode import read
from precinto.transport import Transport

_PATH = ("v1", "analytics", "training")


class Training:
    """The node's training job, which runs `precinto model train` for an analyst."""

    def __init__(self, transport: Transport) -> None:
        self._transport = transport

    def start(self, **options: Unpack[TrainingOptions]) -> TrainingJob:
        """Starts a job (role `analyst`); raises `training-running` if the node already runs one."""
        return read(TrainingJob, self._transport.post(*_PATH, form=options))

    def job(self) -> TrainingJob | None:
        """Returns the running or latest job; `None` if there was none since the node started."""
        return _read_job(self._transport.get(*_PATH).get("job"))

    def cancel(self) -> TrainingJob | None:
        """Cancels the running job (role `analyst`), and returns the job.

        A job that is already registering its model is not cancelled.
        """
        return _read_job(self._transport.request("DELETE", _PATH, repeatable=False).get("job"))


def _read_job(job: object) -> TrainingJob | None:
    return None if job is None else read(TrainingJob, job)
